# SPDX-License-Identifier: BSD-3-Clause
"""Usage: plant_journal.py DIRECTORY. As the owner of the arbiter's database: have the next reader create a file in that directory.
SQLite makes NAME-shm beside a database in WAL mode, even if it only reads, and gives it to the database's owner."""

import fcntl
import os
import shutil
import signal
import sqlite3
import sys

os.chdir("/etc/corosync/qnetd/nssdb")
os.mkdir("../x")
shutil.move("cert9.db", "../x/planted")
os.symlink("../x/planted", "cert9.db")
os.chdir("..")
database = sqlite3.connect("x/planted")
database.execute("pragma journal_mode=wal").fetchall()
database.close()

# The lease holds the reader up after it has resolved the database's path.
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
journal = os.open("x/planted-wal", os.O_RDONLY | os.O_CREAT)
fcntl.fcntl(journal, fcntl.F_SETLEASE, fcntl.F_RDLCK)
print("ready", flush=True)
signal.sigwait([signal.SIGIO])
os.rename("x", "y")
os.symlink(sys.argv[1], "x")
