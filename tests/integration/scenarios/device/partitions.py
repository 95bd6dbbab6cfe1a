# SPDX-License-Identifier: BSD-3-Clause
"""Our device: nodes that lose LAN and arbiter at once, or the arbiter after a partition, with our arbiter and with
upstream's. (LAN partitions alone: arbiter/partitions.py, with either device.)"""

import pytest

from lab.our_device import check_no_overlap, our_cluster
from lab.wait import now_ns

from .. import ANY_CORE

_SLACK_MS = 1500


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "arbiter, algorithm",
    [
        pytest.param("ours", "ffsplit", marks=pytest.mark.check),
        ("ours", "lms"),
        ("upstream", "ffsplit"),
        ("upstream", "lms"),
    ],
)
def test_device_isolated__other_node_takes_over_within_seconds(lab, arbiter, algorithm):
    """At default timeouts, the favourite loses LAN and arbiter at once. The other node takes over in seconds, and the
    two never both believe in quorum."""
    the_arbiter, cluster = our_cluster(lab, arbiter, algorithm=algorithm)
    the_arbiter.wait_all_known()
    start = now_ns()
    cluster.isolate_host(1)
    cluster.wait_quorate([2], not_quorate=[1])
    took_ms = (now_ns() - start) / 1e6
    lab.note(f"settled after {took_ms:.0f} ms")
    check_no_overlap(lab)
    # With our arbiter the lease ends before the ring has formed. Upstream's waits for 1.5 H with the granularity of its
    # timer.
    limit_ms = _SLACK_MS + (cluster.config.ring_change_ms if arbiter == "ours" else 12000)
    lab.check_took("time to settle", took_ms, limit_ms, start)
    cluster.heal()
    cluster.wait_all()
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("arbiter", [pytest.param("ours", marks=pytest.mark.ci), "upstream"])
def test_device_holder_loses_arbiter__vote_moves_after_the_holder_gives_up(lab, arbiter):
    """Two nodes are split, and then packets between holder and arbiter vanish. The vote moves only when the holder has
    given it up."""
    _, cluster = our_cluster(lab, arbiter)
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.block_arbiter(1)
    cluster.wait_quorate([2], not_quorate=[1])
    check_no_overlap(lab)
    cluster.heal_arbiter(1)
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    cluster.heal()
    cluster.wait_all()
    check_no_overlap(lab)
