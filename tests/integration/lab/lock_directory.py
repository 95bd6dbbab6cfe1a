# SPDX-License-Identifier: BSD-3-Clause
"""Usage: lock_directory.py DIRECTORY. As the user nobody, keep a directory locked until this process is killed: list it into memory
that is mapped from a FUSE file, and never answer the kernel's request to read that file. Root only does what fusermount would do."""

import ctypes
import errno
import mmap
import os
import pathlib
import signal
import struct
import sys

_NOBODY = 65534
_FILE = b"/run/slow-%d" % os.getpid()
_GETATTR, _OPEN, _READ, _INIT = 3, 14, 15, 26  # fuse(4)
_ANSWERS = {_INIT: struct.pack("IIIIHHI", 7, 22, 0, 0, 0, 0, 4096),
            _GETATTR: struct.pack("QII6Q10I", 99, 0, 0, 1, 4096, 8, 0, 0, 0, 0, 0, 0, 0o100666, 1, _NOBODY, _NOBODY, 0, 0, 0),
            _OPEN: bytes(16)}


def main():
    """See above."""
    libc = ctypes.CDLL(None)
    pathlib.Path(_FILE.decode()).touch()
    fuse = os.open("/dev/fuse", os.O_RDWR)
    if libc.mount(b"slow", _FILE, b"fuse", 0, b"fd=%d,rootmode=100000,user_id=%d,group_id=%d" % (fuse, _NOBODY, _NOBODY)) != 0:
        sys.exit("cannot mount a FUSE file system")
    os.setgroups([])
    os.setgid(_NOBODY)
    os.setuid(_NOBODY)
    directory = os.open(sys.argv[1], os.O_RDONLY)
    if os.fork() == 0:
        os.close(fuse)
        memory = mmap.mmap(os.open(_FILE, os.O_RDONLY), 4096, mmap.MAP_PRIVATE)
        libc.getdents64(directory, ctypes.byref(ctypes.c_char.from_buffer(memory)), len(memory))
        return
    while True:
        _, operation, serial = struct.unpack_from("IIQ", os.read(fuse, 1 << 20))
        if operation == _READ:
            break
        answer = _ANSWERS.get(operation, b"")
        os.write(fuse, struct.pack("IiQ", 16 + len(answer), 0 if answer else -errno.ENOSYS, serial) + answer)
    print("locked", flush=True)
    signal.pause()


if __name__ == "__main__":
    main()
