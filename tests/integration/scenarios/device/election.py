# SPDX-License-Identifier: BSD-3-Clause
"""Pre-election (without_arbiter: always): the arbiter fails first, and then a node. Quorum must survive where
docs/howto/waiting.md says so, and there must never be split brain."""

import os
import signal

import pytest

from lab.doctor import quorate
from lab.our_device import (
    check_no_overlap,
    helper,
    our_cluster,
    reload,
    status,
    wait_agreed,
    wait_cast,
    wait_extended,
    zombies,
)
from lab.wait import now_ns, wait_for

from .. import ANY_CORE

_MIXED = {1: "upstream", 2: "ours"}
_REFUSED = 3


def _cluster(lab, start=True, **config):
    arbiter, cluster = our_cluster(lab, start=False, net={"without_arbiter": "always"}, **config)
    for node in cluster.nodes.values():
        node.device_options = ["-S", "election_delay=1000"]
    if start:
        _start(cluster)
    return arbiter, cluster


def _start(cluster):
    cluster.start()
    cluster.wait_all()
    for node in cluster.nodes.values():
        wait_cast(node, "yes")


def _role(node):
    """ "elected", "promised" or "free"; None while the device does not answer."""
    found = status(node).get("without_arbiter")
    return found and ("elected" if found["elected"] else "promised" if found["promised"] else "free")


def _wait_roles(cluster, *roles):
    wait_for(f"the nodes to be {roles}", lambda: tuple(_role(node) for node in cluster.nodes.values()) == roles, 30)
    cluster.lab.note(f"the nodes are {' and '.join(roles)}")


def _wait_says(node, words):
    wait_for(f"'{words}' in the status of node {node.id}", lambda: words in node.device_tool("-s", "-v").out, 20)


def _state_file(node):
    return node.host.path("lib", "corosync-qdevice", "state")


def _survives(cluster, survivor, accident):
    start = now_ns()
    accident()
    cluster.wait_quorate([survivor])
    cluster.hold("it is alone", [survivor], 1)
    cluster.check_quorate_since([survivor], start)


def _bring_back(cluster, node_id, *roles):
    cluster.nodes[node_id].start()
    cluster.wait_quorate([1, 2])
    _wait_roles(cluster, *roles)
    wait_for(
        "the devices to hear each other",
        lambda: helper(cluster.nodes[node_id], "qdevice-group")
        and all("No pre-election" not in node.device_tool("-s", "-v").out for node in cluster.nodes.values()),
        20,
    )


def _confirm_off(node, node_id):
    return quorate(node, "confirm-off", str(node_id), "--force")


def _make_read_only(node):
    directory = "/var/lib/corosync-qdevice"
    node.host.run(["/usr/bin/mkdir", "-p", directory], ok=True)
    node.host.run(["/usr/bin/mount", "--bind", "-o", "ro", directory, directory], ok=True)


def _make_writable(node):
    node.host.run(["/usr/bin/umount", "/var/lib/corosync-qdevice"], ok=True)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("core", ["ours", "upstream"])
def test_device_election_node_leaves__other_node_keeps_quorum_without_the_arbiter(lab, core):
    """The arbiter is gone. Each node is shut down in turn, then the one that has promised crashes: the other never
    loses quorum. The election ends when the arbiter is back."""
    arbiter, cluster = _cluster(lab, cores={1: core, 2: core})
    arbiter.kill()
    _wait_roles(cluster, "elected", "promised")
    _survives(cluster, 1, cluster.nodes[2].stop)
    _bring_back(cluster, 2, "elected", "promised")
    _survives(cluster, 2, cluster.nodes[1].stop)
    _bring_back(cluster, 1, "promised", "elected")
    _survives(cluster, 2, cluster.nodes[1].kill)
    _bring_back(cluster, 1, "promised", "elected")
    start = now_ns()
    arbiter.start()
    _wait_roles(cluster, "free", "free")
    cluster.check_quorate_since([1, 2], start)
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("core", [pytest.param("ours", marks=pytest.mark.ci), "upstream"])
def test_device_election_partition__node_that_has_promised_gets_no_quorum(lab, core):
    """The LAN is partitioned after an election, and only the node that has promised reaches the arbiter. It has no
    quorum, even while its device is stopped, and after a restart."""
    _, cluster = _cluster(lab, cores={1: core, 2: core}, tie_breaker="highest")
    loser = cluster.nodes[1]
    cluster.block_arbiter(1, 2)
    _wait_roles(cluster, "promised", "elected")
    assert _confirm_off(loser, 2).status == _REFUSED, "the override for a member of the ring"
    loser.freeze_device()
    start = now_ns()
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.heal_arbiter(1)
    loser.thaw_device()
    loser.kill()
    loser.start()
    _wait_says(loser, "quorate confirm-off 2")
    wait_for("node 1 to reach the arbiter", loser.connected, 20)
    cluster.hold("only node 1 reaches the arbiter", [2], 2)
    cluster.check_quorate_since([2], start)
    cluster.heal()
    _wait_roles(cluster, "free", "free")
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_election_override__survivor_waits_until_the_elected_node_is_confirmed_off(lab):
    """The elected node crashes. The other one has no quorum, even with the arbiter, until an administrator confirms
    that the elected node is off. An override that cannot be written to disk is reported as failed."""
    arbiter, cluster = _cluster(lab, cores=_MIXED)
    survivor = cluster.nodes[2]
    assert _confirm_off(survivor, 1).status == _REFUSED, "the override without a promise"
    arbiter.kill()
    _wait_roles(cluster, "elected", "promised")
    cluster.nodes[1].kill()
    cluster.wait_quorate([], not_quorate=[2])
    _make_read_only(survivor)
    result = _confirm_off(survivor, 1)
    assert result.status == _REFUSED and "cannot be written" in result.err, f"{result}"
    assert survivor.device.stop() == 0, "the device's exit status"
    _make_writable(survivor)
    survivor.start_device()
    arbiter.start()
    wait_for("node 2 to reach the arbiter", survivor.connected, 20)
    _wait_says(survivor, "quorate confirm-off 1")
    wait_for("the arbiter to show the wait", lambda: "n2 has promised the vote" in quorate(arbiter).out, 20)
    for where in (survivor, arbiter):
        shown = " ".join(quorate(where).out.split())
        assert "does not end by itself" in shown and "quorate confirm-off" in shown, shown
    assert _confirm_off(survivor, 3).status == _REFUSED, "the override for an unknown node"
    cluster.hold("the promise stands", [], 1)
    assert _confirm_off(survivor, 1).status == 0, "the override"
    stored = _state_file(survivor).read_text(encoding="ascii")
    assert "promise 0000000000000000" in stored, "the promise is still on disk"
    assert "an administrator has confirmed that node 1 is off" in survivor.device.text(), "the override is not logged"
    cluster.wait_quorate([2])


@pytest.mark.mixes(*ANY_CORE)
def test_device_election_after_extended_lease__old_lease_does_not_cost_quorum(lab):
    """Node 2 holds an endless extended lease when node 1 returns, and is elected instead. It is shut down, and the
    arbiter comes back with its record of that lease: node 1 keeps quorum."""
    arbiter, cluster = _cluster(lab, cores=_MIXED)
    wait_agreed(cluster)
    cluster.nodes[1].stop()
    wait_extended(cluster.nodes[2])
    arbiter.kill()
    cluster.nodes[1].device_options = []
    _bring_back(cluster, 1, "promised", "elected")
    start = now_ns()
    _survives(cluster, 1, cluster.nodes[2].stop)
    arbiter.start()
    wait_for("node 1 to reach the arbiter", cluster.nodes[1].connected, 20)
    cluster.hold("the arbiter is back", [1], 2)
    _bring_back(cluster, 2, "free", "free")
    cluster.check_quorate_since([1], start)
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_election_bad_disk__unwritten_promise_elects_nobody(lab):
    """A promise that cannot be written elects nobody. A damaged file counts as a promise until the other node releases
    it."""
    arbiter, cluster = _cluster(lab, cores=_MIXED)
    node = cluster.nodes[2]
    _make_read_only(node)
    arbiter.kill()
    wait_for("the error", lambda: "cannot be written to disk, so no node is elected" in node.device.text(), 20)
    _wait_says(node, "No pre-election: this node cannot write its promise")
    _wait_says(cluster.nodes[1], "No pre-election: the other node has not stored its promise")
    cluster.partition([1], [2])
    cluster.wait_quorate([], not_quorate=[1, 2])
    cluster.nodes[1].stop()
    node.stop()
    _make_writable(node)
    _state_file(node).write_text("quorate-device 1\n", encoding="ascii")
    arbiter.start()
    node.start()
    wait_for("node 2 to reach the arbiter", node.connected, 20)
    _wait_says(node, "quorate confirm-off 1")
    assert "it is damaged" in node.device.text(), "the damage is not logged"
    cluster.heal()
    _bring_back(cluster, 1, "free", "free")


@pytest.mark.threads
@pytest.mark.mixes(*ANY_CORE)
def test_device_election_setting__follows_reloads_and_survives_restarts(lab):
    """The setting changes by reload, and the helper process and a core are restarted under the running device."""
    arbiter, cluster = _cluster(lab, start=False, cores=_MIXED)
    first, second = cluster.nodes[1], cluster.nodes[2]
    cluster.config.net["without_arbiter"] = 300
    cluster.write_config(second)
    _start(cluster)
    wait_agreed(cluster)
    arbiter.kill()
    _wait_says(first, "No pre-election: the other node has a different")
    cluster.config.net["without_arbiter"] = "always"
    reload(cluster, 1)
    _wait_roles(cluster, "elected", "promised")
    os.kill(helper(second, "qdevice-group"), signal.SIGKILL)
    first.crash_corosync()
    first.start_corosync()
    wait_for("a second election", lambda: first.device.text().count("this node is elected") == 2, 30)
    wait_for("all processes to be reaped", lambda: zombies(first) + zombies(second) == [], 10)
    cluster.config.net["without_arbiter"] = 300
    reload(cluster, 1)
    _wait_roles(cluster, "free", "free")


@pytest.mark.mixes(*ANY_CORE)
def test_device_election_beside_upstream_device__ends_when_that_device_votes(lab):
    """The node that has promised is given upstream's device. The election ends when that casts the arbiter's vote."""
    _, cluster = _cluster(lab)
    cluster.block_arbiter(1)
    wait_cast(cluster.nodes[1], "no")
    cluster.nodes[2].device.stop()
    assert _role(cluster.nodes[1]) == "elected", "node 1 after the hand-over"
    cluster.nodes[2].device_options = []
    lab.device_flavour = "upstream"
    cluster.nodes[2].start_device()
    lab.device_flavour = "ours"
    wait_for("the end of the election", lambda: _role(cluster.nodes[1]) == "free", 20)


def test_device_election_beyond_two_nodes__damaged_file_is_no_promise(lab):
    """Three nodes hold no pre-election, so the last one gets the vote although its state file is damaged."""
    lab.arbiter()
    cluster = lab.cluster(nodes=3, algorithm="lms", net={"without_arbiter": "always"})
    one, two, three = cluster.nodes.values()
    wait_for("the agreement", _state_file(three).exists, 30)
    three.stop()
    _state_file(three).write_text("quorate-device 1\n", encoding="ascii")
    one.stop()
    three.start()
    cluster.wait_quorate([2, 3])
