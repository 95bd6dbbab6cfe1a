# SPDX-License-Identifier: BSD-3-Clause
"""Stops a process so that SIGCONT does not resume it, as in a paused machine.

Our device's voter has the kernel send it SIGCONT, so SIGSTOP pauses it for only a few seconds. A process that a
debugger has stopped stays stopped. Unlike the freezer, that needs no control groups.
"""

import ctypes
import errno
import os

_PTRACE_DETACH, _PTRACE_SEIZE, _PTRACE_INTERRUPT = 17, 0x4206, 0x4207
_WAIT_ALL = 0x40000000

_libc = ctypes.CDLL(None, use_errno=True)


def _ptrace(request: int, pid: int) -> bool:
    """Returns False if the process has ended."""
    if _libc.ptrace(ctypes.c_long(request), ctypes.c_long(pid), None, None) == 0:
        return True
    if (error := ctypes.get_errno()) != errno.ESRCH:
        raise OSError(error, f"ptrace of process {pid}: {os.strerror(error)}")
    return False


def hold(pid: int) -> None:
    """Stop a process that has one thread, and is not our child, until this thread calls `release`."""
    if _ptrace(_PTRACE_SEIZE, pid) and _ptrace(_PTRACE_INTERRUPT, pid):
        os.waitpid(pid, _WAIT_ALL)


def release(pid: int) -> None:
    """Undo `hold`. A process that has also had SIGSTOP still needs SIGCONT."""
    _ptrace(_PTRACE_DETACH, pid)
