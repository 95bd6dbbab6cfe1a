# SPDX-License-Identifier: BSD-3-Clause
"""The demo shows the arbiter alone where no cluster can run, and never hides a failure."""

import os
import subprocess
import sys

import pytest

from build_info import BUILD, SRC
from lab import runner

pytestmark = pytest.mark.ci

ALONE = "This shows the arbiter alone"
CONTAINER = ["setpriv", "--bounding-set=-sys_admin"]


@pytest.fixture(name="demo")
def demo_fixture(tmp_path):
    """Runs the demo behind a wrapper, perhaps with a shell script in place of the arbiter."""
    if lacking := runner.missing(also_unpacked=["usr/sbin/pacemakerd"]):
        pytest.skip(f"needs {lacking}")

    def run(wrapper, arbiter=None):
        build = tmp_path / "build"
        build.mkdir()
        for path in BUILD.iterdir():
            if arbiter and path.name == "corosync-qnetd":
                (build / path.name).write_text(f"#!/bin/sh\n{arbiter}\n")
                (build / path.name).chmod(0o755)
            else:
                (build / path.name).symlink_to(path)
        command = [*wrapper, sys.executable, SRC / "tests/integration/demo.py"]
        environment = {**os.environ, "Q_BUILD": str(build), "TMPDIR": os.environ["Q_SCRATCH"]}
        return subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True, check=False)

    return run


@pytest.mark.parametrize("capability", ["sys_admin", "net_admin"])
def test_without_privileges_it_says_why_and_shows_the_arbiter(demo, capability):
    done = demo(["setpriv", f"--bounding-set=-{capability}"])
    first_line = done.stdout.splitlines()[0]
    assert done.returncode == 0, done.stdout
    assert ALONE in first_line and "--privileged" in first_line
    assert "Fifty-Fifty split" in done.stdout and "LMS" in done.stdout


def test_arbiter_that_moves_the_vote_too_soon_fails_the_demo(demo):
    done = demo(CONTAINER, arbiter=f'exec "{BUILD}/corosync-qnetd" "$@" -S vote_lease=upstream')
    assert done.returncode == 1
    assert "node 2 got the vote while node 1 could still use it" in done.stdout


def test_failed_cluster_shows_the_log_and_does_not_fall_back(demo):
    done = demo([], arbiter="echo 'error: planted'; exit 1")
    assert done.returncode == 1
    assert "\n  error: planted" in done.stdout
    assert ALONE not in done.stdout
