# SPDX-License-Identifier: BSD-3-Clause
"""The script of the release gate, with stages that take no time."""

import pathlib
import shutil
import subprocess

import pytest

pytestmark = pytest.mark.quick

_SCRIPT = pathlib.Path(__file__).parents[2] / ".ci/release-check"

# The script asks git only for the commit and for changes. A release's tarball is tested on machines without git.
_GIT = """#!/bin/sh
case $* in *rev-parse*) cat commit ;; *) cat changes ;; esac
"""


@pytest.fixture(name="gate")
def gate_fixture(tmp_path):
    """Gives a function that runs the gate with these commands as its stages."""
    (tmp_path / ".ci").mkdir()
    shutil.copy(_SCRIPT, tmp_path / ".ci")
    (tmp_path / "git").write_text(_GIT)

    def run(*commands, commit="1111", changes=""):
        (tmp_path / "commit").write_text(commit)
        (tmp_path / "changes").write_text(changes)
        (tmp_path / ".ci/release-stages").write_text("".join(f"s{i} {one}\n" for i, one in enumerate(commands)))
        script = 'git() { sh ./git "$@"; }; export -f git; exec bash .ci/release-check'
        return subprocess.run(["bash", "-c", script], cwd=tmp_path, capture_output=True, text=True, check=False)

    return run


def test_interrupted_gate_resumes_at_the_interrupted_stage(gate):
    assert gate("true", "kill $PPID; false").returncode == 130
    resumed = gate("false", "true")
    assert (resumed.returncode, resumed.stdout.splitlines()[-1]) == (0, "2 passed, 0 failed")


def test_failed_stage_stays_failed_until_the_next_commit(gate):
    assert gate("false", "true").stdout.splitlines()[-1] == "1 passed, 1 failed"
    assert gate("true", "true").returncode == 1
    assert gate("true", "true", commit="2222").returncode == 0


def test_no_result_is_kept_if_the_tree_changes(gate):
    assert "differs from commit" in gate("true", changes="M README.md").stderr
    assert "differs from commit" in gate("echo 2222 >commit").stderr
    assert gate("false").stdout.splitlines()[-1] == "0 passed, 1 failed"
