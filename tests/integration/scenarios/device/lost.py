# SPDX-License-Identifier: BSD-3-Clause
"""Whole nodes lost with our device: killed without a clean shutdown, partitions cut off, our device beside
upstream's."""

import pytest

from lab.our_device import check_no_overlap, lost_after_ms, our_cluster, wait_cast
from lab.wait import now_ns, wait_for

from .. import ANY_CORE

_SLACK_MS = 1500


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("arbiter", [pytest.param("ours", marks=pytest.mark.ci), "upstream"])
def test_device_node_killed__survivor_has_quorum_within_seconds(lab, arbiter):
    """Default times: device and core of the favourite are killed, no clean shutdown; the survivor is settled in
    seconds."""
    the_arbiter, cluster = our_cluster(lab, arbiter)
    the_arbiter.wait_all_known()
    start = now_ns()
    cluster.nodes[1].kill()
    cluster.wait_quorate([2])
    took_ms = (now_ns() - start) / 1e6
    limit_ms = cluster.config.ring_change_ms + _SLACK_MS
    lab.check_took("time until the survivor was settled", took_ms, limit_ms, start)
    cluster.nodes[1].start()
    cluster.wait_all()
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_two_of_four_isolated__other_partition_takes_over_within_seconds(lab):
    """Four nodes, default times: the favourite partition loses the other partition and the arbiter; the other partition
    takes over in seconds, and the two never both believe in quorum."""
    arbiter, cluster = our_cluster(lab, nodes=4)
    arbiter.wait_all_known()
    start = now_ns()
    cluster.block_arbiter(1, 2)
    cluster.partition([1, 2], [3, 4])
    cluster.wait_quorate([3, 4], not_quorate=[1, 2])
    took_ms = (now_ns() - start) / 1e6
    limit_ms = cluster.config.ring_change_ms + _SLACK_MS
    lab.check_took("time to settle", took_ms, limit_ms, start)
    cluster.heal()
    cluster.wait_all()
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_killed_before_partition__voter_answers_the_new_ring_at_once(lab):
    """The favourite's device is killed right before the LAN is partitioned: its voter, which outlives it, answers for
    the new ring at once, whereas the upstream device leaves the node frozen and quorate for sync_timeout."""
    _, cluster = our_cluster(lab)
    wait_cast(cluster.nodes[1], "yes")
    cluster.nodes[1].kill_device()
    start = now_ns()
    cluster.partition([1], [2])
    wait_for("node 1 to lose quorum", lambda: 1 not in cluster.quorate(), 20)
    lost_ms = lost_after_ms(cluster, 1, start)
    lab.check_took("node 1 stayed quorate", lost_ms, cluster.config.ring_change_ms + _SLACK_MS, start)
    cluster.wait_quorate([2], not_quorate=[1])
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("arbiter", ["ours", pytest.param("upstream", marks=pytest.mark.ci)])
def test_device_mixed__ours_beside_upstreams_causes_no_split_brain(lab, arbiter):
    """Our device on the favourite, upstream's on the other: a LAN partition, then the favourite loses everything; the
    two are never both quorate."""
    lab.arbiter(arbiter)
    cluster = lab.cluster(start=False)
    for node in cluster.nodes.values():
        node.start_corosync()
    for i, flavour in ((1, "ours"), (2, "upstream")):
        lab.device_flavour = flavour
        cluster.nodes[i].start_device()
    cluster.wait_all()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.heal()
    cluster.wait_all()
    cluster.isolate_host(1)
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.heal()
    cluster.wait_all()
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_corosync_crashes_default_token__other_partition_waits_for_the_new_ring(lab):
    """Four nodes, default times, also for the token, split two and two; in the partition that holds the vote one
    corosync crashes. The node left behind goes on until its ring has re-formed, which takes longer than our device's
    lease: the other partition waits for it."""
    arbiter, cluster = our_cluster(lab, nodes=4)
    arbiter.wait_all_known()
    cluster.partition([1, 2], [3, 4])
    cluster.wait_quorate([1, 2], not_quorate=[3, 4])
    cluster.hold("settled", [1, 2], 1)
    cluster.nodes[2].corosync.kill()  # its device waits for the next one
    cluster.nodes[2].watch.update().died(now_ns())
    lab.note("corosync of node 2 killed")
    cluster.wait_quorate([3, 4], not_quorate=[1])
    check_no_overlap(lab)
