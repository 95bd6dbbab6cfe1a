# SPDX-License-Identifier: BSD-3-Clause
"""Nodes, devices and paths that fail: killed, stopped, cut off, or failing their heuristics."""

import pytest

from lab.cluster import TOLERANCE_MS
from lab.programs import OUR_ARBITER, UPSTREAM_DEVICE
from lab.wait import now_ns, wait_for
from lab.watch import quorate_ms

from .. import ANY_MIX, ANY_NODES

_HEALTHY = "healthy"
_HEURISTICS = {
    "mode": "on",
    "interval": 1000,
    "timeout": 1000,
    "sync_timeout": 1000,
    "exec_healthy": f"/usr/bin/test -e /etc/corosync/{_HEALTHY}",
}


def _set_health(cluster, node_id, healthy):
    """Make a node's heuristics pass or fail."""
    path = cluster.nodes[node_id].host.path("etc", _HEALTHY)
    if healthy:
        path.touch()
    else:
        path.unlink(missing_ok=True)


def _wait_heuristics(lab, cluster, results):
    """Wait until the arbiter shows these heuristics: {node id: "Pass" or "Fail"}."""

    def shown():
        nodes = lab.the_arbiter.listing(cluster.config.name)
        return all(nodes.get(i, {}).get("Heuristics") == result for i, result in results.items())

    wait_for(f"heuristics {results} at the arbiter", shown, 20)


def _heuristics(lab, groups, failing, winner, **config):
    """The nodes in `failing` fail their heuristics; then the LAN is partitioned and group `winner` must win."""
    lab.arbiter()
    cluster = lab.cluster(wait=False, start=False, heuristics=_HEURISTICS, **config)
    for i in cluster.nodes:
        _set_health(cluster, i, i not in failing)
    cluster.start()
    cluster.wait_all()
    _wait_heuristics(lab, cluster, {i: "Fail" if i in failing else "Pass" for i in cluster.nodes})
    cluster.partition(*groups)
    losers = [i for index, group in enumerate(groups) if index != winner for i in group]
    cluster.wait_quorate(groups[winner], not_quorate=losers)
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize("algorithm", [pytest.param("ffsplit", marks=pytest.mark.ci), "lms"])
def test_heuristics_two__favourite_that_fails_them_loses_the_split(lab, algorithm):
    """Two nodes, heuristics fail on the favourite: the other node wins."""
    _heuristics(lab, ([1], [2]), {1}, 1, algorithm=algorithm)


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize("algorithm", ["ffsplit", "lms"])
def test_heuristics_four__partition_with_a_failing_node_loses_the_split(lab, algorithm):
    """Four nodes, heuristics fail on one node of the favourite partition: the other partition wins."""
    _heuristics(lab, ([1, 2], [3, 4]), {2}, 1, nodes=4, algorithm=algorithm)


@pytest.mark.mixes(*ANY_MIX)
def test_heuristics_move_the_vote(lab):
    """Two nodes split: when the holder's heuristics begin to fail, the vote moves; when they pass again, it stays
    where it is (keep-active-partition)."""
    lab.arbiter()
    cluster = lab.cluster(wait=False, start=False, heuristics=_HEURISTICS)
    for i in cluster.nodes:
        _set_health(cluster, i, True)
    cluster.start()
    cluster.wait_all()
    _wait_heuristics(lab, cluster, {1: "Pass", 2: "Pass"})
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    _set_health(cluster, 1, False)
    lab.note("heuristics of node 1 fail from here")
    cluster.wait_quorate([2], not_quorate=[1])
    _set_health(cluster, 1, True)
    lab.note("heuristics of node 1 pass from here")
    _wait_heuristics(lab, cluster, {1: "Pass", 2: "Pass"})
    cluster.hold("scores are equal again", [2], 1.5)


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize("algorithm", [pytest.param("ffsplit", marks=pytest.mark.ci), "lms"])
def test_favourite_killed__other_node_takes_over(lab, algorithm):
    """The core and the device of the favourite are killed, and the other node takes over. When they are back, both
    nodes are quorate."""
    lab.arbiter()
    cluster = lab.cluster(algorithm=algorithm)
    start = now_ns()
    cluster.nodes[1].kill()
    cluster.wait_quorate([2])
    cluster.check_quorate_since([2], start)
    cluster.nodes[1].start()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize("algorithm", ["ffsplit", "lms"])
def test_favourite_stopped__other_node_keeps_quorum(lab, algorithm):
    """The favourite is stopped cleanly; the other node stays quorate."""
    lab.arbiter()
    cluster = lab.cluster(algorithm=algorithm)
    start = now_ns()
    cluster.nodes[1].stop()
    cluster.wait_quorate([2])
    cluster.check_quorate_since([2], start)
    cluster.nodes[1].start()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize("algorithm", ["ffsplit", pytest.param("lms", marks=pytest.mark.ci(mix=UPSTREAM_DEVICE))])
def test_favourite_isolated__other_node_takes_over_without_split_brain(lab, algorithm):
    """The favourite loses LAN and arbiter at once, as in a power failure, but keeps running and considers itself
    quorate. The other node takes over, but never while the favourite is still quorate."""
    lab.arbiter()
    cluster = lab.cluster(algorithm=algorithm)
    start = now_ns()
    cluster.isolate_host(1)
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.check_quorate_since([2], start)
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
def test_favourite_partition_isolated__other_partition_takes_over(lab):
    """Four nodes: the favourite partition is cut off from the other partition and from the arbiter; the other partition
    takes over."""
    lab.arbiter()
    cluster = lab.cluster(nodes=4)
    cluster.block_arbiter(1, 2)
    cluster.partition([1, 2], [3, 4])
    cluster.wait_quorate([3, 4], not_quorate=[1, 2])
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
def test_one_of_four_isolated__only_the_majority_keeps_quorum(lab):
    """Four nodes: one is cut off from everything. The majority goes on without the arbiter; the single node gives up
    when its device notices, at most two heartbeat intervals later."""
    lab.arbiter()
    cluster = lab.cluster(nodes=4)
    lab.frozen_allowed_ms = 2 * cluster.config.heartbeat_ms + TOLERANCE_MS
    cluster.isolate_host(1)
    cluster.wait_quorate([2, 3, 4], not_quorate=[1])
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
def test_device_killed_in_split__vote_moves_only_after_it_has_ended(lab):
    """Two nodes split, the holder's device is killed: corosync keeps its vote until the device's timeout, so the
    other node may get it only after that."""
    lab.arbiter()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.nodes[1].kill_device()
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.nodes[1].start_device()
    cluster.wait_listed([1, 2])
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
def test_device_frozen_briefly_in_split__vote_stays(lab):
    """Two nodes split, SIGSTOP of the holder's device for less than its lease, or its heartbeat interval: nobody
    notices."""
    lab.arbiter()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    start = now_ns()
    cluster.nodes[1].freeze_device()
    cluster.hold("the device is stopped", [1], 1.5)
    cluster.nodes[1].thaw_device()
    cluster.hold("the device goes on", [1], 1.5)
    cluster.check_quorate_since([1], start)
    cluster.wait_votes({1: "ACK", 2: "NACK"})


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_device_frozen_in_split__vote_moves_and_does_not_come_back(lab):
    """Two nodes split, SIGSTOP of the holder's device for more than its lease: the vote ends although the device cannot
    end it, moves, and does not come back with SIGCONT. (The upstream device's vote ends quorum.device.timeout after its
    last poll; with ours, the voter casts NO when the lease has ended.)"""
    lab.arbiter()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    start = now_ns()
    cluster.nodes[1].freeze_device()
    cluster.wait_quorate([2], not_quorate=[1])
    lost_ms = quorate_ms(cluster.nodes[1].watch.update(), start, now_ns())
    lab.check_took("life of a stopped device's vote", lost_ms, cluster.config.device_timeout_ms + TOLERANCE_MS, start)
    cluster.nodes[1].thaw_device()
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    cluster.hold("the device goes on", [2], 1)
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
def test_device_killed_outside_split__other_node_wins_the_next_split(lab):
    """Two nodes, one device is killed: the two nodes are a majority without it; a split then goes to the other."""
    lab.arbiter()
    cluster = lab.cluster()
    cluster.nodes[1].kill_device()
    cluster.wait_listed([2])
    cluster.hold("a device is dead", [1, 2], 2)
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.heal()
    cluster.wait_quorate([1, 2])


@pytest.mark.mixes(*ANY_MIX)
def test_arbiter_unreachable_from_favourite__other_node_wins_the_split(lab):
    """The favourite loses the arbiter silently: both stay quorate while the LAN holds; after a partition, the other
    wins."""
    lab.arbiter()
    cluster = lab.cluster()
    lab.frozen_allowed_ms = cluster.disconnected_frozen_ms
    cluster.block_arbiter(1)
    cluster.wait_listed([2])
    cluster.hold("one node without arbiter", [1, 2], 2)
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
def test_arbiter_refused_to_favourite__other_node_wins_the_split(lab):
    """The same with "no route to host" instead of silence."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    lab.frozen_allowed_ms = cluster.disconnected_frozen_ms
    lab.wires.refuse("n1", [arbiter.address])
    lab.note("arbiter unreachable from 1 (refused)")
    cluster.wait_listed([2])
    cluster.hold("one node without arbiter", [1, 2], 2)
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    lab.wires.accept("n1", [arbiter.address])
    cluster.heal()
    cluster.wait_all()


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_holder_loses_arbiter_in_split__vote_moves_after_the_holder_gives_up(lab):
    """Two nodes split, then the holder loses the arbiter: the vote moves, but not before the holder has given up."""
    lab.arbiter()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.block_arbiter(1)
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.heal_arbiter(1)
    cluster.wait_listed([1, 2])
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
def test_short_arbiter_outage_in_split__vote_stays(lab):
    """Two nodes split, the holder's path to the arbiter is silent for less than the device's timeout: nothing moves."""
    lab.arbiter()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    start = now_ns()
    cluster.block_arbiter(1)
    cluster.hold("a short outage", [1], 2)
    cluster.heal_arbiter(1)
    cluster.hold("after a short outage", [1], 3)
    cluster.check_quorate_since([1], start)


@pytest.mark.ci
@pytest.mark.mixes(OUR_ARBITER, UPSTREAM_DEVICE)
def test_upstream_timing_on_request__vote_moves_without_waiting_for_the_lease(lab):
    """With -S vote_lease=upstream, for clusters with fencing, the other node need not wait until the vote of a silent
    node must have ended. (Not checked for safety, which this setting gives up.)"""
    lab.safety_demanded = False
    arbiter = lab.arbiter(options=["-S", "vote_lease=upstream"])
    cluster = lab.cluster()
    cluster.isolate_host(1)
    start = now_ns()
    cluster.wait_belief(2, {2})
    took_ms = (now_ns() - start) / 1e6
    limit_ms = 1.5 * cluster.config.heartbeat_ms + 1000
    lab.check_took("node 2's wait", took_ms, limit_ms, start)
    assert "vote_lease=upstream" in arbiter.log, "the log says which timing is in force"


@pytest.mark.mixes(*ANY_NODES)
def test_corosync_crashes_beside_holder__vote_moves_to_the_other_partition(lab):
    """Four nodes split two and two; in the partition that holds the vote one corosync crashes. Its device shuts down
    cleanly, and the vote moves to the other partition. The node left behind casts NACK at once, but its votequorum
    learns of that only when the ring, which has just lost a member, has re-formed: until then it goes on, and the other
    partition has to wait.
    """
    lab.arbiter()
    cluster = lab.cluster(nodes=4)
    cluster.partition([1, 2], [3, 4])
    cluster.wait_quorate([1, 2], not_quorate=[3, 4])
    cluster.hold("settled", [1, 2], 1)
    cluster.nodes[2].crash_corosync()
    cluster.wait_quorate([3, 4], not_quorate=[1])
