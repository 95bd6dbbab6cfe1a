# SPDX-License-Identifier: BSD-3-Clause
"""The guide's check of DRBD, with a stand-in for drbdadm. tests/kernels has a real DRBD, but only version 8.4."""
import subprocess

import pytest

from lab import guides

pytestmark = pytest.mark.quick

# Each resource is a file with one line for each volume. The file is empty if the resource is down.
# awk finds no mounts, so that the check writes nothing on a machine that really has DRBD.
STAND_INS = """
awk() { :; }
drbdadm() (
    [ "$1" != sh-resources ] || exec ls
    [ "$2" != all ] || set -- "$1" '*'
    for name in $2; do
        [ -s "$name" ] || { echo "$name: No such resource" >&2; exit 10; }
        case $1 in
        dstate) cat "$name" ;;
        cstate) sed 's/.*DUnknown.*/Connecting/; t; s/.*/Connected/' "$name" ;;
        esac
    done
)
"""
GOOD = "UpToDate/UpToDate"
SAFE = {
    "two resources": [[GOOD], [GOOD, GOOD]],
    "a tiebreaker before the peer": [["UpToDate/Diskless/UpToDate"]],
    "a tiebreaker after the peer": [["UpToDate/UpToDate/Diskless"]],
    "four copies": [[f"{GOOD}/{GOOD}"]],
}
UNSAFE = {
    "no resource": [],
    "the first resource is down": [[], [GOOD]],
    "the second resource is down": [[GOOD], []],
    "the peer has no disk": [["UpToDate/Diskless"]],
    "this node has no disk": [["Diskless/UpToDate/UpToDate"]],
    "one volume is behind": [[GOOD, "UpToDate/Inconsistent", GOOD]],
    "the peer is behind, beside a tiebreaker": [["UpToDate/Diskless/Outdated"]],
    "the tiebreaker is missing": [["UpToDate/DUnknown/UpToDate"]],
}


def run_check(resources, directory):
    """Return the exit status of the check."""
    for number, volumes in enumerate(resources):
        (directory / f"r{number}").write_text("".join(f"{states}\n" for states in volumes))
    script = STAND_INS + guides.blocks(guides.REPLICATED_DATA)["sh", "drbd"]
    return subprocess.run(["sh", "-c", script], cwd=directory, check=False).returncode


@pytest.mark.parametrize("name", SAFE)
def test_check_passes_if_each_volume_is_current_here_and_on_a_peer(name, tmp_path):
    assert run_check(SAFE[name], tmp_path) == 0


@pytest.mark.parametrize("name", UNSAFE)
def test_check_fails_if_a_copy_or_a_connection_is_missing(name, tmp_path):
    assert run_check(UNSAFE[name], tmp_path) == 1
