# SPDX-License-Identifier: BSD-3-Clause
"""For tests that need one host with a loopback interface, but no cluster. The build is in `BIN`."""

from __future__ import annotations

import functools
import os
import pathlib
import subprocess
from collections.abc import Callable
from typing import Any

import pytest

from build_info import BUILD

from . import isolate, runner

BIN, WORK = pathlib.Path("/run/build"), pathlib.Path("/run/work")
ROOTS = ("/etc/corosync", "/etc/default", "/var/lib")
"""These directories start out empty."""


def run(*argv: str | pathlib.Path, status: int | None = 0, **options: Any) -> int | str:
    """Returns the exit status if `status` is None, or else all output as one line."""
    done = subprocess.run(
        list(map(str, argv)), input="", capture_output=True, text=True, check=False, timeout=300, **options
    )
    assert status in (None, done.returncode), str(done)
    return done.returncode if status is None else " ".join((done.stdout + done.stderr).split())


def sandboxed(test: Callable[..., object]) -> Callable[..., None]:
    """Runs the test on a host without an arbiter or systemd."""

    def inside(arguments):
        for path in (*ROOTS, "/run"):
            isolate.mount("tmpfs", path, "tmpfs", 0, "mode=755")
        BIN.mkdir()
        WORK.mkdir()
        isolate.mount(BUILD, BIN, None, isolate.MS_BIND)
        os.chdir(WORK)
        run("ip", "link", "set", "lo", "up")
        test(**arguments)

    @functools.wraps(test)
    def outside(**arguments):
        if lacking := runner.missing():
            pytest.skip("needs " + lacking)
        isolate.call(lambda: inside(arguments), 3600)

    return outside
