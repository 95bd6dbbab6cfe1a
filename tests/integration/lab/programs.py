# SPDX-License-Identifier: BSD-3-Clause
"""Whose programs run. A flavour is "ours", from the directory that Q_BUILD names, or "upstream"."""

from __future__ import annotations

import os
import pathlib
import typing
from collections.abc import Sequence

from .wait import Failure


class Mix(typing.NamedTuple):
    """The flavour of each daemon."""

    name: str
    arbiter: str
    device: str
    core: str


QUICK_START = Mix("quick_start", arbiter="ours", device="ours", core="upstream")
"""The README's setup."""
ALL_OURS = Mix("all_ours", arbiter="ours", device="ours", core="ours")
OUR_ARBITER = Mix("our_arbiter", arbiter="ours", device="upstream", core="upstream")
OUR_DEVICE = Mix("our_device", arbiter="upstream", device="ours", core="upstream")
UPSTREAM_DEVICE = Mix("upstream_device", arbiter="ours", device="upstream", core="ours")
ALL_UPSTREAM = Mix("all_upstream", arbiter="upstream", device="upstream", core="upstream")

UPSTREAM = {
    "corosync-qnetd": "/usr/bin/corosync-qnetd",
    "corosync-qnetd-tool": "/usr/bin/corosync-qnetd-tool",
    "corosync-qdevice": "/usr/sbin/corosync-qdevice",
    "corosync-qdevice-tool": "/usr/sbin/corosync-qdevice-tool",
    "corosync-core": "/usr/sbin/corosync",
    "corosync-qnetd-certutil": "/usr/bin/corosync-qnetd-certutil",
    "corosync-qdevice-net-certutil": "/usr/sbin/corosync-qdevice-net-certutil",
}


def program(name: str, flavour: str) -> str:
    """Path of a program; flavour is "ours" or "upstream"."""
    if flavour == "upstream":
        return UPSTREAM[name]
    build = os.environ.get("Q_BUILD")
    if not build:
        raise Failure("Q_BUILD does not name the directory of our build")
    path = pathlib.Path(build, name).resolve()
    if not os.access(path, os.X_OK):
        raise Failure(f"no {name} in {build}")
    return str(path)


def is_ours(argv: Sequence[object]) -> bool:
    """Whether this command line runs a program of our build, perhaps through a wrapper such as setpriv."""
    build = pathlib.Path(os.environ["Q_BUILD"]).resolve()
    return any(str(word).startswith(f"{build}/") for word in argv)
