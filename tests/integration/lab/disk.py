# SPDX-License-Identifier: BSD-3-Clause
"""A small ext4 file system on a loop device, which a test may freeze or fill. Needs root.

A process that waits for a frozen file system cannot be killed. So tests take the fixture `disk`, which thaws it from
outside their sandbox, however they end.
"""

from __future__ import annotations

import contextlib
import errno
import os
import pathlib
import subprocess
from collections.abc import Callable, Iterator

from .wait import check

_SIZE = 16 << 20


def missing() -> str:
    """Return what this machine lacks, in words that follow "needs"; empty if nothing."""
    if not os.path.exists("/usr/sbin/mkfs.ext4"):
        return "Debian packages: apt-get install e2fsprogs"
    return "" if os.geteuid() == 0 and os.path.exists("/dev/loop-control") else "root and loop devices"


class Disk:
    """Mounts a new file system on `path`, with its image beside it. Hosts that are made afterwards see it too."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.image = path.with_suffix(".ext4")
        path.mkdir(parents=True, exist_ok=True)
        with open(self.image, "wb") as image:
            image.truncate(_SIZE)
        # With lazy initialisation, the kernel would write in the background.
        subprocess.run(["/usr/sbin/mkfs.ext4", "-q", "-m0", "-Elazy_itable_init=0", self.image], check=True)
        subprocess.run(["/usr/bin/mount", "-o", "loop,noatime", self.image, path], check=True)

    def close(self) -> None:
        """Thaw and remove the file system."""
        subprocess.run(["/usr/sbin/fsfreeze", "--unfreeze", self.path], check=False, capture_output=True)
        subprocess.run(["/usr/bin/umount", "--lazy", self.path], check=True)
        self.image.unlink()

    @property
    def arbiter_options(self) -> list[str]:
        """The options that put all records of our arbiter here. Its default state_dir is beside the lock file."""
        return ["-S", f"lock_file={self.path}/run/pid,durable_dir={self.path}/lib"]

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        """Block every write, as a backup does for its snapshot."""
        check(self.path.is_mount(), f"{self.path} is not mounted, and the machine's own disk must not be frozen")
        subprocess.run(["/usr/sbin/fsfreeze", "--freeze", self.path], check=True)
        try:
            yield
        finally:
            subprocess.run(["/usr/sbin/fsfreeze", "--unfreeze", self.path], check=True)

    @contextlib.contextmanager
    def full(self) -> Iterator[None]:
        """Leave no free block."""
        with open(self.path / "filler", "wb", buffering=0) as filler:
            for _ in range(2):  # a flush releases the blocks that were only reserved
                try:
                    while True:
                        filler.write(bytes(1024))
                except OSError as error:
                    check(error.errno == errno.ENOSPC, f"filling the disk: {error}")
                self._flush()
        yield
        (self.path / "filler").unlink()
        self._flush()

    def _flush(self) -> None:
        subprocess.run(["/usr/bin/sync", "--file-system", self.path], check=True)

    def sectors_written(self) -> int:
        """Flush the file system, and return how many sectors the device has been given so far."""
        self._flush()
        device = self.path.stat().st_dev
        return int(pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()[6])

    def is_idle_during(self, action: Callable[[], object]) -> bool:
        """Return whether nothing is written while `action` runs."""
        before = self.sectors_written()
        action()
        return self.sectors_written() == before
