# SPDX-License-Identifier: BSD-3-Clause
"""What quorate says on an arbiter's host about clusters that are split, or have vanished."""

import json

import pytest

from lab.doctor import own_etc, quorate
from lab.group import Group
from lab.our_device import our_cluster, wait_agreed, wait_extended
from lab.programs import OUR_ARBITER
from lab.wait import Failure, wait_for

from .. import ANY_MIX, ANY_NODES

_NOTICED_S = 15
_REFUSED = 3


def _served(arbiter):
    return json.loads(quorate(arbiter, "--format=json").out)["served_clusters"]


def _wait_state(arbiter, state):
    """Wait until its only cluster is in this state, and return the cluster."""
    seen = []

    def reached():
        seen[:] = _served(arbiter)
        return [cluster["state"] for cluster in seen] == [state]

    try:
        wait_for(f"the arbiter's cluster to be {state}", reached, _NOTICED_S)
    except Failure as failure:
        raise Failure(f"{failure}; it has {seen}") from None
    return seen[0]


def _words(arbiter):
    """The first screen, on one line."""
    return " ".join(quorate(arbiter).out.split())


def _forget(arbiter):
    return quorate(arbiter, "forget", "alpha")


def _wait_written(arbiter, what, condition):
    """Wait until the text of the roster's files meets the condition."""
    directory = arbiter.host.path("lib", "corosync-qnetd")

    def written():
        try:
            return condition("".join(path.read_text(encoding="utf-8") for path in directory.glob("seen-*")))
        except FileNotFoundError:
            return False

    wait_for(f"the arbiter's disk to {what}", written, _NOTICED_S)


@pytest.mark.mixes(*ANY_MIX)
def test_arbiter_sees_split(lab):
    """The arbiter's host says that a cluster is split, and who has the vote; by name, if device and arbiter are
    ours."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    one, two = ("n1", "n2") if lab.arbiter_flavour == lab.device_flavour == "ours" else ("node 1", "node 2")
    nodes = _wait_state(arbiter, "healthy")["nodes"]
    assert [node["name"] for node in nodes] == [one, two], "names"
    assert all(
        cluster.nodes[node["node_id"]].host.run(["/usr/sbin/ip", "-o", "address"]).out.count(f" {node['address']}/")
        == 1
        for node in nodes
    ), f"addresses: {nodes}"
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    wait_for(
        "the split in words",
        lambda: f"alpha is split: {one} has the arbiter's vote, and {two} does not." in _words(arbiter),
        _NOTICED_S,
    )
    assert [(node["partition"], node["vote"]) for node in _wait_state(arbiter, "split")["nodes"]] == [
        (1, True),
        (2, False),
    ], "the two sides"
    assert quorate(arbiter).status == 1, "exit status"


@pytest.mark.ci
@pytest.mark.mixes(*ANY_NODES)
def test_arbiter_misses_cluster__reports_it_until_it_is_forgotten(lab):
    """A cluster that has vanished is reported, also after a reboot of the arbiter, until it is forgotten."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    refusal = _forget(arbiter)
    assert (
        refusal.status == _REFUSED and "are connected" in refusal.err
    ), f"forgetting a cluster that is there: {refusal}"
    for node in cluster.nodes.values():
        node.kill()
    vanished = _wait_state(arbiter, "vanished")
    assert all(node["certificate_expires"] and node["address"] for node in vanished["nodes"]), f"{vanished}"
    _wait_written(arbiter, "know that all have left", lambda text: text.count('"connected":false') == 2)

    arbiter.power_off()
    arbiter.boot()
    assert _wait_state(arbiter, "vanished")["last_seen"] == vanished["last_seen"], "last seen, after a reboot"
    assert f"{vanished['last_seen'][11:16]}." in _words(arbiter).split("alpha: last seen ")[1][:18], _words(arbiter)
    assert quorate(arbiter).status == 2, "exit status"
    assert 'quorate_arbiter_clusters{state="vanished"} 1\n' in quorate(arbiter, "metrics").out, "the metric"
    assert "alpha, last seen" in arbiter.tool("-s", "-v").out, "the arbiter's own status"

    for node in cluster.nodes.values():
        node.start()
    cluster.wait_all()
    _wait_state(arbiter, "healthy")
    _wait_written(arbiter, "know that all are back", lambda text: text.count('"connected":true') == 2)
    arbiter.kill()
    cluster.block_arbiter(1, 2)
    arbiter.start()
    assert "alpha: last seen before the arbiter restarted" in _words(arbiter)

    assert _forget(arbiter).status == 0, "exit status of quorate forget"
    assert _served(arbiter) == [], "clusters after quorate forget"
    assert _forget(arbiter).status == _REFUSED, "forgetting it twice"
    arbiter.stop()
    arbiter.start()
    assert _served(arbiter) == [], "clusters after quorate forget and a restart"


def test_arbiter_accepts_shutdown__remembers_it_as_clean_after_a_reboot(lab):
    """A clean shutdown of all nodes is still one after a reboot of the arbiter. Its silence covers no crash."""
    arbiter, cluster = our_cluster(lab)
    one, two = cluster.nodes.values()
    two.stop()
    one.stop()
    _wait_written(arbiter, "know that all have stopped", lambda text: text.count('"stopped":true') == 2)
    arbiter.power_off()
    arbiter.boot()
    assert _wait_state(arbiter, "shut_down")["last_seen"]
    assert "Was shut down, or has left:\talpha" in arbiter.tool("-s", "-v").out
    own_etc(arbiter)
    assert quorate(arbiter, "silence", "clusters_vanished", "alpha").status == 0
    assert "Silenced: clusters_vanished alpha" in quorate(arbiter, "doctor").out
    one.start()
    _wait_state(arbiter, "degraded")
    one.kill()
    _wait_state(arbiter, "vanished")
    assert quorate(arbiter).status == 2


@pytest.mark.mixes(OUR_ARBITER)
@pytest.mark.parametrize("tls", [pytest.param("on", marks=pytest.mark.ci), "off"])
def test_arbiter_sees_upstream_stop__says_only_that_nodes_have_disconnected(lab, tls):
    """Upstream's device does not say why it closes its connection, so the arbiter claims neither a loss nor a stop."""
    arbiter = lab.arbiter(options=["-s", "on"])
    for node in lab.cluster(tls=tls).nodes.values():
        node.stop()
    _wait_state(arbiter, "vanished")
    log = quorate(arbiter, "log").out
    assert log.count("disconnected from the arbiter, without saying why.") == 2 and "lost" not in log, log
    assert _words(arbiter).startswith("Cluster alpha is not connected."), _words(arbiter)


def test_arbiter_forget_keeps_lease(lab):
    """Forgetting a cluster does not end the extended lease of a node that is cut off, not even after a reboot of the
    arbiter."""
    arbiter, cluster = our_cluster(lab, net={"without_arbiter": 3600})
    wait_agreed(cluster)
    cluster.nodes[1].stop()
    wait_extended(cluster.nodes[2])
    cluster.block_arbiter(2)
    _wait_state(arbiter, "vanished")
    assert "stays in force" in _forget(arbiter).out, "what quorate forget says about the lease"
    _wait_written(arbiter, "forget the cluster", lambda text: not text)
    arbiter.power_off()
    arbiter.boot()
    (listed,) = json.loads(arbiter.tool("-l", "--format=json").out)["clusters"]
    assert [(node["node_id"], node["extended_lease"]) for node in listed["nodes"]] == [(2, 3600)], "extended leases"


def test_several_moved_cluster__is_not_reported_as_vanished(lab):
    """A cluster that moved to another arbiter of the group has not vanished. When it does vanish, the arbiter that
    served it last says so."""
    group = Group(lab, members=1).start()
    cluster = group.cluster()
    first = group.serving()
    second = group.other(first)
    _wait_state(first, "healthy")
    _wait_written(first, "know the cluster", bool)
    first.stop()
    _wait_state(second, "healthy")
    first.start()
    assert _served(first) == [], "clusters of the first arbiter, before it has asked etcd"
    _wait_written(first, "forget the cluster", lambda text: not text)
    assert _served(first) == [], "clusters of the first arbiter"
    for node in cluster.nodes.values():
        node.kill()
    _wait_state(second, "vanished")
