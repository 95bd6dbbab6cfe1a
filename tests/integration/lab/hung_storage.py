# SPDX-License-Identifier: BSD-3-Clause
"""Usage: hung_storage.py DIRECTORY. Simulates storage that has stopped responding.

Mounts a FUSE file system on the directory and prints "mounted". It accepts requests, prints "waiting" for
each, and never answers. The callers cannot even be killed until this process has exited."""

import ctypes
import os
import struct
import sys

_INIT = 26  # fuse(4)
_INIT_ANSWER = struct.pack("IIIIHHI", 7, 22, 0, 0, 0, 0, 4096)


def main() -> None:
    """See above."""
    fuse = os.open("/dev/fuse", os.O_RDWR)
    options = b"fd=%d,rootmode=40000,user_id=0,group_id=0" % fuse
    if ctypes.CDLL(None).mount(b"hung", os.fsencode(sys.argv[1]), b"fuse", 0, options) != 0:
        sys.exit("cannot mount a FUSE file system")
    while True:
        _, operation, serial = struct.unpack_from("IIQ", os.read(fuse, 1 << 20))
        if operation == _INIT:
            os.write(fuse, struct.pack("IiQ", 16 + len(_INIT_ANSWER), 0, serial) + _INIT_ANSWER)
        print("mounted" if operation == _INIT else "waiting", flush=True)


if __name__ == "__main__":
    main()
