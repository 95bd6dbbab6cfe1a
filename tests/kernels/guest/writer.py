#!/usr/bin/python3 -BS
# SPDX-License-Identifier: BSD-3-Clause
"""Appends numbered records to a shared file, and acknowledges each on standard output after fsync.

The number is the record's position in the file, as seen under the lock. If two nodes ever hold the
lock together, they use the same number or overwrite each other's record. The lock is a POSIX lock,
which dlm_controld passes through the core; GFS2's own locks go through the kernel's dlm.
"""
import fcntl
import os
import sys
import time

RECORD_SIZE = 64

file = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
while not os.path.exists("/run/stop-writing"):
    fcntl.lockf(file, fcntl.LOCK_EX)
    end = os.fstat(file).st_size
    record = f"{end // RECORD_SIZE} {os.uname().nodename} {os.urandom(8).hex()}"
    os.pwrite(file, f"{record:{RECORD_SIZE - 1}}\n".encode(), end)
    os.fsync(file)
    os.write(1, f"writer: wrote {record}\n".encode())
    fcntl.lockf(file, fcntl.LOCK_UN)
    time.sleep(0.1)
os.close(file)
os.write(1, b"writer: finished\n")
