# SPDX-License-Identifier: BSD-3-Clause
"""Votequorum must count the vote that our device casts. When it does not, the device notices, says so, and recovers."""

import re

import pytest

from lab.programs import program
from lab.cpg import Groups
from lab.our_device import our_cluster, reload, split, wait_cast
from lab.wait import wait_for

from .. import ANY_CORE

_QUORUMTOOL = "/usr/sbin/corosync-quorumtool"


def _flags(node):
    """The device's flags on this node as quorumtool shows them, such as "A,V,NMW" or "NR"."""
    found = re.search(r"(\S+) +\S+ \(local\)", node.host.run([_QUORUMTOOL, "-s"]).out)
    return found[1] if found else ""


def _vote(node):
    """The device's own account of its vote."""
    return node.device_tool("-s").out.rpartition("Vote:")[2].strip()


def _restart_in_ring_change(cluster, node, members):
    """Isolate the last node, and restart the device before the others have formed their new ring."""
    wait_cast(node, "yes")
    cluster.partition(members, [cluster.config.nodes])
    cluster.hold("the partition is not detected yet", cluster.config.node_ids, 0.5)
    assert node.device.stop() == 0, "exit status"
    node.start_device_alone()
    cluster.lab.note(f"device of node {node.id} restarted")
    wait_for("the new ring", lambda: node.watch.update().members == frozenset(members), 20)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("algorithm", [pytest.param("ffsplit", marks=pytest.mark.ci), "lms"])
def test_device_restarted_in_ring_change__vote_counts_again(lab, algorithm):
    """Four nodes with upstream corosync, which delivers the old device's unregistration after the new device's
    registration. The vote counts again, and the node survives the next failure."""
    lab.core_flavour = "upstream"
    _, cluster = our_cluster(lab, nodes=4, algorithm=algorithm)
    node = cluster.nodes[2]
    _restart_in_ring_change(cluster, node, [1, 2, 3])
    wait_for("the vote to count", lambda: _vote(node).startswith("Yes") and _flags(node).startswith("A,V"), 10)
    cluster.nodes[3].kill()
    cluster.wait_quorate([1, 2], not_quorate=[4], deadline_s=20)


def _queue_is_full(node):
    """Whether upstream's corosync holds back its CPG clients. If the queue fills while corosync-cmapctl is asking, the
    tool gets no answer until the next ring has formed, so its silence means the same."""
    asked = node.host.run(
        ["/usr/bin/timeout", "3", "/usr/sbin/corosync-cmapctl", "-m", "stats", "stats.ipcs.service2."]
    )
    return asked.status == 124 or "flow_control (u32) = 2" in asked.out


@pytest.mark.mixes(*ANY_CORE)
def test_device_restarted_behind_full_queue__registers_again(lab):
    """The old device's last messages wait behind those of a busy application while the new device starts. Upstream
    corosync would never answer a registration that it delivers after them."""
    lab.core_flavour = "upstream"
    _, cluster = our_cluster(lab, nodes=4, real_time=False, totem={"netmtu": 1400})
    lab.bad_line("lan", "n3", delay_ms=10)  # with a slow token and small frames, the queue takes seconds to drain
    node = cluster.nodes[1]
    groups = Groups(cluster)
    client = groups.add(1, "load", 65536, 200)
    groups.settle()
    wait_cast(node, "yes")
    cluster.partition([1, 2, 3], [4])
    client.talk()
    wait_for("the queue to be full", lambda: _queue_is_full(node), 10)
    client.be_quiet()
    assert node.device.stop() == 0, "exit status"
    wait_for("the new ring", lambda: node.watch.update().members == {1, 2, 3}, 20)
    node.start_device_alone()
    wait_for("the device to register", lambda: "Connected to corosync" in node.device.text(), 20)
    wait_for("the vote to count", lambda: _vote(node).startswith("Yes") and _flags(node).startswith("A,V"), 10)
    lab.safety_demanded = False  # upstream's core does not read the device's polls while its queue is full


@pytest.mark.mixes(*ANY_CORE)
def test_device_restarted_in_ring_change_alone__gets_the_vote_later(lab):
    """The same on a node that ends up alone, where upstream corosync also forgets the device's name. The device blames
    no other device, and gets the vote when the other node fails."""
    lab.core_flavour = "upstream"
    # While node 1's device is away, node 2 could get an extended lease, for which node 1 would rightly wait after the
    # crash.
    _, cluster = our_cluster(lab, net={"without_arbiter": 0})
    node = cluster.nodes[1]
    _restart_in_ring_change(cluster, node, [1])
    cluster.nodes[2].kill()
    cluster.wait_quorate([1], deadline_s=20)
    assert "already registered" not in node.device.text(), "another device is blamed"


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("core", ["ours", "upstream"])
def test_device_unregistered__warns_and_registers_again(lab, core):
    """The device is unregistered behind its back (corosync-quorumtool -f): it warns and registers again. A device with
    another name is refused, and told which one is in its way."""
    lab.core_flavour = core
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    split(cluster, 1, 2)
    node.host.run([_QUORUMTOOL, "-f"])
    wait_for("a warning", lambda: "the device is no longer registered" in node.device.text(), 10)
    cluster.wait_quorate([1], not_quorate=[2], deadline_s=10)

    assert node.device.stop() == 0, "exit status"
    cluster.heal()
    cluster.wait_quorate([1, 2])
    other = node.host.run([program("corosync-qdevice", "ours"), "-f", "-S", "votequorum_device_name=Other"])
    assert other.status == 1 and 'the quorum device "Qdevice" is already registered' in other.err, f"{other}"


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("core", ["ours", "upstream"])
def test_device_without_votes__tool_stops_claiming_the_vote(lab, core):
    """A reload removes the device section while the device runs: its tool stops saying that the node has the vote,
    until the section is back."""
    lab.core_flavour = core
    _, cluster = our_cluster(lab, algorithm="lms")
    node = cluster.nodes[1]
    wait_for("the vote", lambda: _vote(node).startswith("Yes"), 10)
    cluster.config.device = False
    cluster.config.real_time = True  # the system section cannot change at a reload
    reload(cluster, 1)
    wait_for("the tool to say No", lambda: _vote(node).startswith("No"), 10)
    cluster.config.device = True
    reload(cluster, 1)
    wait_for("the vote again", lambda: _vote(node).startswith("Yes") and _flags(node).startswith("A,V"), 10)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("core", ["ours", "upstream"])
def test_device_unequal_votes__are_an_error_under_ffsplit(lab, core):
    """Under ffsplit a node gets more than one vote. A running device logs an error, and one that starts exits; both
    name the node."""
    lab.core_flavour = core
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    node.host.run([_QUORUMTOOL, "-v", "3", "-n", "2"], ok=True)
    wait_for("an error after quorumtool -v", lambda: "3 votes for node 2" in node.device.text(), 10)
    cluster.config.votes = {2: 2}
    reload(cluster, 1)
    wait_for("an error after a reload", lambda: "node 2 (n2) has 2 votes" in node.device.text(), 10)
    assert "keeping the previous one" not in node.device.text(), "the device ignores the rest of the new configuration"
    assert node.device.stop() == 0, "exit status of the device that kept running"
    node.start_device()
    assert node.device.wait(10) == 1, "exit status at the start"
    assert "node 2 (n2) has 2 votes" in node.device.text(), f"the node is named: {node.device.text()[-400:]}"
