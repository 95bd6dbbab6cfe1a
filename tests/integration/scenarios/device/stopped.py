# SPDX-License-Identifier: BSD-3-Clause
"""Our device's processes are frozen (SIGSTOP) around a membership change, with default timeouts.

Votequorum keeps its old answer until it gets a vote for the new ring, for up to sync_timeout (30 s). This must neither
block the other nodes nor cause split brain.
"""

import os
import signal

import pytest

from lab import hold
from lab.our_device import check_no_overlap, helper, lost_after_ms, our_cluster, split, status, wait_cast
from lab.wait import now_ns, pause_ms, wait_for

from .. import ANY_CORE

_VOTER = "qdevice-voter"


def _goes_on(lab, cluster):
    """The stopped device continues: it finds that the other has the vote, and all is well after healing."""
    check_no_overlap(lab)
    cluster.nodes[1].device.signal(signal.SIGCONT)
    lab.note("device of node 1 goes on (SIGCONT)")
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    cluster.hold("the device goes on", [2], 1)
    check_no_overlap(lab)
    cluster.heal()
    cluster.wait_all()
    check_no_overlap(lab)


def _stop_agent(lab, cluster):
    cluster.nodes[1].device.signal(signal.SIGSTOP)
    lab.note("device of node 1 stopped (SIGSTOP)")


@pytest.mark.mixes(*ANY_CORE)
def test_device_stopped_before_partition__other_node_wins(lab):
    """The favourite's device is stopped, then the LAN is partitioned: its voter, which knows when the lease ends and
    sees the new ring itself, answers votequorum; the other node wins."""
    _, cluster = our_cluster(lab)
    wait_cast(cluster.nodes[1], "yes")
    _stop_agent(lab, cluster)
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    _goes_on(lab, cluster)


@pytest.mark.mixes(*ANY_CORE)
def test_device_stopped_after_partition__other_node_wins(lab):
    """The same, with the device stopped between the partition and the new ring."""
    _, cluster = our_cluster(lab)
    wait_cast(cluster.nodes[1], "yes")
    cluster.partition([1], [2])
    cluster.hold("the LAN is partitioned, Totem has not noticed", [1, 2], 1)
    _stop_agent(lab, cluster)
    cluster.wait_quorate([2], not_quorate=[1])
    _goes_on(lab, cluster)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("when", [pytest.param("in_split", marks=pytest.mark.ci), "before_split", "as_lease_ends"])
def test_device_stopped_with_its_voter__vote_still_ends_with_the_lease(lab, when):
    """A signal stops both the agent and the voter of the favourite. The kernel resumes the voter, which casts NO."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    wait_cast(node, "yes")
    if when != "before_split":
        split(cluster, 1, 2)
    if when == "as_lease_ends":
        cluster.block_arbiter(1)
        wait_for("the lease to be nearly over", lambda: status(node)["vote"]["lease_left_ms"] < 400, 10)
    voter = helper(node, _VOTER)
    _stop_agent(lab, cluster)
    os.kill(voter, signal.SIGSTOP)
    if when == "before_split":
        cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_orphaned_voter_stopped__still_answers_the_next_ring(lab):
    """The favourite's agent is killed, its voter is stopped after its NO, and the LAN is partitioned. Votequorum
    would show its old quorum for 30 s if the voter did not answer for the new ring."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    wait_cast(node, "yes")
    voter = helper(node, _VOTER)
    node.device.kill()
    cluster.wait_votes({2: "ACK"})
    cluster.hold("the agent is dead", [1, 2], 1)
    os.kill(voter, signal.SIGSTOP)
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    check_no_overlap(lab)


def _with_heuristics(lab):
    """A settled cluster at default times, and the path of each node's heuristics command, which passes."""
    _, cluster = our_cluster(
        lab,
        wait=False,
        start=False,
        heuristics={"mode": "sync", "timeout": 1000, "sync_timeout": 20000, "exec_flag": "/etc/corosync/flag"},
    )
    flags = {i: node.host.path("etc", "flag") for i, node in cluster.nodes.items()}
    for path in flags.values():
        path.write_text("#!/bin/sh\nexit 0\n", encoding="ascii")
        path.chmod(0o755)
    cluster.start()
    cluster.wait_all()
    wait_cast(cluster.nodes[1], "yes")
    return cluster, flags


@pytest.mark.mixes(*ANY_CORE)
def test_device_stopped_in_sync__voter_does_not_wait_for_ever(lab):
    """The favourite's device is stopped while it waits for its verdict on the new ring (its heuristics are slow): it
    had told its voter to cast nothing yet, and even that expires."""
    cluster, flags = _with_heuristics(lab)
    flags[1].write_text("#!/bin/sh\nexec /usr/bin/sleep 864215\n", encoding="ascii")
    cluster.partition([1], [2])
    wait_for("node 1 to synchronise", lambda: status(cluster.nodes[1]).get("synchronising"), 20)
    _stop_agent(lab, cluster)
    cluster.wait_quorate([2], not_quorate=[1])
    check_no_overlap(lab)


def _voter_stopped(lab, partition_first):
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    split(cluster, 1, 2)
    voter, start = helper(node, _VOTER), now_ns()
    if partition_first:
        cluster.block_arbiter(1)
    os.kill(voter, signal.SIGSTOP)
    lab.note("voter of node 1 stopped (SIGSTOP)")
    wait_for("another voter", lambda: helper(node, _VOTER) not in (None, voter), 3)
    assert "The voter has not answered" in node.device.text(), "the log says so"
    if not partition_first:
        wait_cast(node, "yes")
        cluster.hold("the voter was stopped", [1], 1)
        cluster.check_quorate_since([1], start)
        cluster.block_arbiter(1)
    cluster.wait_quorate([2], not_quorate=[1])
    assert status(node)["vote"]["cast"] == "no", "status tells what was carried out"
    check_no_overlap(lab)


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_device_voter_stopped__is_replaced_and_the_vote_is_kept(lab):
    """The holder's voter is stopped (SIGSTOP): it is replaced in time, the vote is kept; then the path to the arbiter
    goes silent, and the vote ends with the lease."""
    _voter_stopped(lab, False)


@pytest.mark.mixes(*ANY_CORE)
def test_device_voter_stopped_in_silence__vote_ends_with_the_lease(lab):
    """The same, but the path goes silent first: the vote ends with the lease."""
    _voter_stopped(lab, True)


@pytest.mark.mixes(*ANY_CORE)
def test_device_voter_stopped_as_lease_ends__is_replaced_when_a_no_is_due(lab):
    """The holder loses the arbiter, and its voter is stopped just before the lease ends. The voter is replaced as soon
    as a NO is due, not only when its silence has lasted long."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    split(cluster, 1, 2)
    voter = helper(node, _VOTER)
    cluster.block_arbiter(1)
    wait_for("the lease to be nearly over", lambda: status(node)["vote"]["lease_left_ms"] < 400, 10)
    os.kill(voter, signal.SIGSTOP)
    lab.note("voter of node 1 stopped (SIGSTOP)")
    cluster.wait_quorate([2], not_quorate=[1])
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_voter_stopped_before_partition__favourite_keeps_quorum(lab):
    """The favourite's voter is stopped in a healthy cluster, and the LAN is partitioned at once: the favourite still
    keeps quorum, and the other never has it."""
    _, cluster = our_cluster(lab)
    wait_cast(cluster.nodes[1], "yes")
    start = now_ns()
    os.kill(helper(cluster.nodes[1], _VOTER), signal.SIGSTOP)
    lab.note("voter of node 1 stopped (SIGSTOP)")
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.check_quorate_since([1], start)
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_voter_stopped_in_sync__new_voter_answers_in_time(lab):
    """The favourite's voter is stopped while votequorum waits for its device: another voter gets the verdict in
    time."""
    cluster, flags = _with_heuristics(lab)
    node, start = cluster.nodes[1], now_ns()
    flags[1].write_text("#!/bin/sh\nexec /usr/bin/sleep 2\n", encoding="ascii")
    voter = helper(node, _VOTER)
    cluster.partition([1], [2])
    wait_for("node 1 to synchronise", lambda: status(node).get("synchronising"), 20)
    os.kill(voter, signal.SIGSTOP)
    lab.note("voter of node 1 stopped (SIGSTOP)")
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.check_quorate_since([1], start)
    assert helper(node, _VOTER) not in (None, voter), "another voter"
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_voter_without_successor__is_not_killed(lab):
    """The holder's /dev/shm is full, so its core accepts no new clients, and then the core pauses for longer than the
    voter may be silent. The voter must not be killed: nobody else could cast NO when the node is cut off."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    split(cluster, 1, 2)
    voter = helper(node, _VOTER)
    node.host.run(["/usr/bin/mount", "-t", "tmpfs", "-o", "size=4k", "none", "/dev/shm"], ok=True)
    node.corosync.signal(signal.SIGSTOP)
    wait_for("the voter's silence", lambda: "The voter has not answered" in node.device.text(), 10)
    node.corosync.signal(signal.SIGCONT)
    cluster.hold("the core has paused", [1], 1)
    cluster.block_arbiter(1)
    cluster.wait_quorate([2], not_quorate=[1])
    check_no_overlap(lab)
    assert helper(node, _VOTER) == voter, "the voter was replaced"


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_device_late_no_wakes_the_ring(lab):
    """A device that already casts NO answers a new ring only after the ring has become idle, as it may on a busy
    machine. The node loses quorum at once, and not when corosync has held the token for totem.hold (561 ms)."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    cluster.block_arbiter(1, 2)
    wait_cast(node, "no")
    voter = helper(node, _VOTER)
    node.device.signal(signal.SIGSTOP)
    hold.hold(voter)
    cluster.partition([1], [2])
    wait_for("the new ring", lambda: set(node.watch.update().rings[-1][1]) == {1}, 30)
    pause_ms(50)
    start = now_ns()
    hold.release(voter)
    node.device.signal(signal.SIGCONT)
    cluster.wait_quorate([], not_quorate=[1, 2])
    lab.check_took("losing quorum", lost_after_ms(cluster, 1, start), 300, start)
