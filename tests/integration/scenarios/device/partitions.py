# SPDX-License-Identifier: BSD-3-Clause
"""Our device: nodes that lose LAN and arbiter at once, or the arbiter after a partition, with our arbiter and with upstream's.
(LAN partitions alone: arbiter/partitions.py, with either device.)"""

from lab.our_device import check_no_overlap, our_cluster
from lab.wait import now_ns

from .. import ANY_CORE, register

_SLACK_MS = 1500


def _isolated(arbiter, **config):
    """The favourite loses LAN and arbiter; all times are defaults."""

    def run(lab):
        the_arbiter, cluster = our_cluster(lab, arbiter, **config)
        the_arbiter.wait_all_known()
        start = now_ns()
        cluster.isolate_host(1)
        cluster.wait_quorate([2], not_quorate=[1])
        took_ms = (now_ns() - start) / 1e6
        lab.note(f"settled after {took_ms:.0f} ms")
        check_no_overlap(lab)
        # With our arbiter the lease ends before the ring has formed. Upstream's waits for 1.5 H with the granularity of its timer.
        limit_ms = _SLACK_MS + (cluster.config.ring_change_ms if arbiter == "ours" else 12000)
        lab.check_took("time to settle", took_ms, limit_ms, start)
        cluster.heal()
        cluster.wait_all()
        check_no_overlap(lab)

    return run


for _arbiter in ("ours", "upstream"):
    for _algorithm in ("ffsplit", "lms"):
        register(
            f"device_isolated_{_arbiter}_{_algorithm}",
            f"Our device, {_arbiter} arbiter, {_algorithm}, default times: the favourite loses LAN and arbiter at "
            "once; the other takes over in seconds, and the two never both believe in quorum.",
            _isolated(_arbiter, algorithm=_algorithm),
            ANY_CORE,
        )


def _holder_isolated(arbiter):
    def run(lab):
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

    return run


for _arbiter in ("ours", "upstream"):
    register(
        f"device_holder_loses_{_arbiter}",
        f"Our device, {_arbiter} arbiter: two nodes split, then packets between holder and arbiter vanish; the vote "
        "moves only when the holder has given it up.",
        _holder_isolated(_arbiter),
        ANY_CORE,
    )
