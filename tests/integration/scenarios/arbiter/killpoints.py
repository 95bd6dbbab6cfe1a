# SPDX-License-Identifier: BSD-3-Clause
"""Kills the arbiter at every point of a decision: before the nth message or file that it writes after a partition.

strace attaches to the idle arbiter, and delivers SIGKILL on entry to that system call. The token timeout is short
and the devices are upstream's, whose echoes are too rare to interfere. Together the scenarios cover one decision, from
its first reply to its last vote.
"""

import pytest

from lab.programs import OUR_ARBITER, UPSTREAM_DEVICE
from lab.wait import Failure, wait_for

_CALLS = "write,writev,sendto,sendmsg,rename,renameat,renameat2,fsync,fdatasync,unlink,unlinkat"
_ATTACHED_S = 20
_DECISION_S = 8


@pytest.mark.mixes(OUR_ARBITER, UPSTREAM_DEVICE)
@pytest.mark.parametrize("number", [1, 2, 3, 4, pytest.param(5, marks=pytest.mark.ci), 6, 7, 8, 9, 10])
def test_killed_before_call__restarted_arbiter_causes_no_split_brain(lab, number):
    """Two nodes are partitioned. The arbiter is killed on entry to its `number`th system call after that, and
    restarted: there is no split brain, and the favourite wins."""
    arbiter = lab.arbiter(quiet=True)
    cluster = lab.cluster(token_ms=1000)
    tracer = arbiter.host.start(
        [
            "/usr/bin/strace",
            "-o",
            "/var/log/trace",
            "-e",
            f"trace={_CALLS}",
            "-e",
            f"inject={_CALLS}:signal=KILL:when={number}",
            "-p",
            arbiter.process.pid,
        ]
    )
    wait_for("strace to attach", lambda: "attached" in tracer.text(), _ATTACHED_S)
    arbiter.meant_to_run = False
    cluster.partition([1], [2])
    try:
        wait_for("the arbiter to reach its end", lambda: not arbiter.process.running, _DECISION_S)
        lab.note(f"arbiter killed before call {number}")
    except Failure:
        lab.note(f"the decision has fewer than {number} calls")
        tracer.stop()
        arbiter.kill()
    calls = arbiter.host.path("log", "trace").read_text(errors="replace").splitlines()
    lab.note("its last calls: " + "; ".join(line[:60] for line in calls[-3:]))
    arbiter.start()
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.wait_votes({1: "ACK", 2: "NACK"})
    cluster.heal()
    cluster.wait_all()
