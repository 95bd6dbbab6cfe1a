# SPDX-License-Identifier: BSD-3-Clause
"""Puts the calling process into its own namespaces.

`enter()` returns in a new process that has its own process ids, network, mounts, host name and IPC. Everything it
starts, daemons included, dies with it, and it dies with the process that called `enter()`: however a test ends, the
kernel cleans up. The caller itself stays outside and only passes on the exit status.

Inside, process 1 only reaps children, so that daemons that detach do not remain as zombies.

Upstream's daemons are not installed on the machine: .ci/packages unpacks them below build/. Inside, overlay mounts show
them at their usual paths, and hide the machine's own cluster software and its configuration. They also show the build's
helpers where `make` would install them, because our programs look nowhere else.
"""

from __future__ import annotations

import ctypes
import os
import pathlib
import pickle
import shutil
import signal
import stat
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from typing import IO, Any

from build_info import BUILD, UPSTREAM

from .wait import POLL_S, check

CLONE_NEWNS = 0x00020000
CLONE_NEWUTS = 0x04000000
CLONE_NEWIPC = 0x08000000
CLONE_NEWPID = 0x20000000
CLONE_NEWNET = 0x40000000

MS_BIND = 4096
MS_REC = 16384
MS_PRIVATE = 1 << 18

_MNT_DETACH = 2
_PR_SET_PDEATHSIG = 1

_OVERLAID = ("etc", "usr/bin", "usr/sbin", "usr/lib", "usr/libexec", "usr/share", "usr/local/bin", "usr/local/sbin")
"""Not /usr as a whole, because the source tree may be in /usr/src."""
_SEARCHED = (
    "etc",
    "etc/default",
    "etc/systemd/system",
    "etc/systemd/system/multi-user.target.wants",
    "usr/bin",
    "usr/sbin",
    "usr/libexec",
    "usr/local/bin",
    "usr/local/sbin",
)
"""Where the machine's files are hidden if their names start with one of `_HIDDEN`."""
_HIDDEN = ("corosync", "quorate", "pacemaker", "pve", "sbd")
_ACCOUNTS = (("coroqnetd", "coroqnetd", 64998), ("hacluster", "haclient", 64999), ("postgres", "postgres", 64997))
"""The users that the packages' maintainer scripts would create: name, group, and the ID of both."""
_LAYERS = pathlib.Path("/sys")
"""A tmpfs for the overlays' upper layers is mounted here for a moment. This directory exists, and holds no clone."""

HELPERS = {
    "corosync-qnetd-enrol": "usr/libexec",
    "probe/quorate-services": "usr/libexec",
    "quorate/quorate-http": "usr/libexec",
    "quorate/quorate-report": "usr/bin",
}
"""The programs that our other programs run: the path in the build, and the directory that is compiled in."""

_libc = ctypes.CDLL(None, use_errno=True)


def _check(result: int, what: str) -> None:
    if result != 0:
        err = ctypes.get_errno()
        raise OSError(err, f"{what}: {os.strerror(err)}")


def unshare(flags: int) -> None:
    """unshare(2)."""
    _check(_libc.unshare(flags), "unshare")


def mount(
    source: str | pathlib.Path,
    target: str | pathlib.Path,
    fstype: str | None = None,
    flags: int = 0,
    data: str | None = None,
) -> None:
    """mount(2)."""

    def text(value):
        return None if value is None else os.fsencode(value)

    _check(
        _libc.mount(text(source), text(target), text(fstype), ctypes.c_ulong(flags), text(data)), f"mount on {target}"
    )


def die_with_parent() -> None:
    """SIGKILL for this process when the one that created it ends."""
    _check(_libc.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0), "prctl")


def _hide_cluster_software(upper: pathlib.Path) -> None:
    """Hide the machine's own cluster software, except where an unpacked program covers the file anyway."""
    for directory in _SEARCHED:
        (upper / directory).mkdir(parents=True, exist_ok=True)
        unpacked = _names(UPSTREAM / directory)
        for name in _names(f"/{directory}") - unpacked:
            if name.startswith(_HIDDEN):
                os.mknod(upper / directory / name, stat.S_IFCHR, 0)  # a whiteout


def _install_helpers(upper: pathlib.Path) -> None:
    """These are copies, because an unprivileged user may not be able to reach the build directory."""
    for name, directory in HELPERS.items():
        if (BUILD / name).exists():
            target = upper / directory / os.path.basename(name)
            target.unlink(missing_ok=True)  # a whiteout
            shutil.copyfile(BUILD / name, target)
            target.chmod(0o755)


def _names(directory: str | pathlib.Path) -> set[str]:
    return set(os.listdir(directory)) if os.path.isdir(directory) else set()


def _add_accounts(upper: pathlib.Path) -> None:
    """Write copies of /etc/passwd and /etc/group that have `_ACCOUNTS`, and not the user of our own packages."""
    users = [f"{user}:x:{number}:{number}::/nonexistent:/usr/sbin/nologin" for user, _, number in _ACCOUNTS]
    groups = [f"{group}:x:{number}:" for _, group, number in _ACCOUNTS]
    for name, added in (("passwd", users), ("group", groups)):
        dropped = {"quorate", *(line.split(":")[0] for line in added)}
        lines = pathlib.Path("/etc", name).read_text(encoding="latin-1").splitlines()
        kept = [line for line in lines if line.split(":")[0] not in dropped]
        (upper / "etc" / name).write_text("\n".join([*kept, *added, ""]), encoding="latin-1")


def _is_in_container() -> bool:
    """Whether the root directory is an overlay already, as under Docker."""
    with open("/proc/self/mounts", encoding="latin-1") as mounts:
        return any(line.split()[1:3] == ["/", "overlay"] for line in mounts)


def overlay_upstream() -> None:
    """Show the unpacked packages at their usual paths. Call it only in a private mount namespace, as `enter()` does.

    The linker's cache does not list the unpacked libraries, but the linker also searches its default directories. The
    kernel reads the layers with root's rights, so unprivileged users can run the programs wherever the clone is."""
    os.umask(0o022)  # for good: daemons that run as other users must be able to read what the tests create
    in_container = _is_in_container()
    mount("tmpfs", _LAYERS, "tmpfs", 0, "mode=755")
    # Overlayfs would split a path at commas and colons, and the path of the clone may contain them.
    unpacked, upper, work = _LAYERS / "unpacked", _LAYERS / "upper", _LAYERS / "work"
    unpacked.symlink_to(UPSTREAM)
    _hide_cluster_software(upper)
    _install_helpers(upper)
    _add_accounts(upper)
    for directory in _OVERLAID:
        if not os.path.isdir(f"/{directory}"):
            continue
        lower = ":".join(str(layer) for layer in (unpacked / directory, f"/{directory}") if os.path.isdir(layer))
        for layer in (upper, work):
            (layer / directory).mkdir(parents=True, exist_ok=True)
        options = f"lowerdir={lower},upperdir={upper / directory},workdir={work / directory}"
        mount("overlay", f"/{directory}", "overlay", 0, options)
    if in_container:
        # Some scenarios put an overlay of their own on /etc, and the kernel stacks at most two.
        subprocess.run(["cp", "-a", "/etc", _LAYERS], check=True)
        mount(_LAYERS / "etc", "/etc", None, MS_BIND)
    os.makedirs("/etc/corosync", exist_ok=True)
    mount("tmpfs", "/etc/corosync", "tmpfs", 0, "mode=755")
    _check(_libc.umount2(os.fsencode(_LAYERS), _MNT_DETACH), f"umount of {_LAYERS}")


def _exit_like(status: int) -> None:
    """End as the child did."""
    code = os.waitstatus_to_exitcode(status)
    os._exit(code if code >= 0 else 128 - code)


def _wait_for(pid: int) -> int:
    """Reap everything until `pid` has ended; return its status."""
    while True:
        try:
            ended, status = os.wait()
        except InterruptedError:
            continue
        if ended == pid:
            return status


def enter() -> None:
    """Continue in a sandbox; returns only there. Needs root. Call it before any thread exists."""
    if os.geteuid() != 0:
        raise PermissionError("namespaces need root")
    sys.stdout.flush()
    sys.stderr.flush()
    # From here a signal's default action is what we want: the process ends and the kernel takes the rest with it.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_DFL)
    unshare(CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC)
    reaper = os.fork()
    if reaper != 0:
        _exit_like(_wait_for(reaper))
    die_with_parent()
    mount(None, "/", None, MS_REC | MS_PRIVATE)
    mount("proc", "/proc", "proc")
    overlay_upstream()
    for name in list(os.environ):
        if name.lower().endswith("_proxy") or name == "SSL_CERT_FILE":  # these describe the real machine's network
            del os.environ[name]
    worker = os.fork()
    if worker != 0:
        _exit_like(_wait_for(worker))
    os.setsid()
    # Ctrl-C reaches the process outside; SIGTERM from inside unwinds normally.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))


class Job:
    """Calls `function()` in a sandbox of its own, in the background, for at most `timeout_s`. Needs root."""

    def __init__(self, function: Callable[[], Any], timeout_s: float) -> None:
        self.timeout_s = timeout_s
        self.started = time.monotonic()
        self._outcome = tempfile.TemporaryFile()
        sys.stdout.flush()
        sys.stderr.flush()
        self._pid = os.fork()
        if self._pid == 0:
            _call_inside(function, self._outcome)
        self._status = None

    def _has_ended(self) -> bool:
        """Ask without reaping the process. A pidfd would save the polling, but not every machine allows one."""
        return os.waitid(os.P_PID, self._pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None

    @property
    def seconds(self) -> float:
        return time.monotonic() - self.started

    def is_over(self) -> bool:
        """Whether `result` would return at once."""
        return self._has_ended() or self.seconds >= self.timeout_s

    def kill(self) -> None:
        """End the call, and every process that it has started."""
        if self._status is None:
            os.kill(self._pid, signal.SIGKILL)
            self._status = os.waitstatus_to_exitcode(os.waitpid(self._pid, 0)[1])

    def result(self) -> Any:
        """Wait for the function, and return its result, which must be picklable. Call this only once.

        Raises `Failure` if the function has raised anything, with its traceback, or has run out of time."""
        with self._outcome:
            try:
                while not self.is_over():
                    time.sleep(POLL_S)
                check(self._has_ended(), f"took longer than {self.timeout_s:g} s")
            finally:
                self.kill()
            check(self._status == 0, f"the sandbox ended with status {self._status}")
            self._outcome.seek(0)
            result, error = pickle.load(self._outcome)
        check(not error, error)
        return result


def call(function: Callable[[], Any], timeout_s: float) -> Any:
    """Run a `Job`, and return its result."""
    return Job(function, timeout_s).result()


def _call_inside(function: Callable[[], Any], outcome: IO[bytes]) -> None:
    """In the child: write (result, None) or (None, what went wrong) to the file `outcome`, and exit."""
    status = 1
    try:
        try:
            die_with_parent()
            enter()
            answer = pickle.dumps((function(), None))
        except BaseException as error:
            answer = pickle.dumps(
                (None, f"{error}\n\n{''.join(traceback.format_tb(error.__traceback__))}{type(error).__name__}")
            )
        outcome.write(answer)
        for file in (outcome, sys.stdout, sys.stderr):
            file.flush()
        status = 0
    finally:
        os._exit(status)
