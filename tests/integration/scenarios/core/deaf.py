# SPDX-License-Identifier: BSD-3-Clause
"""Networks that are half broken: some nodes do not hear others, or only large datagrams are lost
(docs/design/ring.md)."""

import pytest

from lab.cpg import Groups
from lab.wait import now_ns, wait_for

from .. import OUR_CORE

_LETTERS = {"o": "ours", "p": "upstream"}

SETTLE_S = 60
_LONGEST_BACKOFF = 32
"""In consensus timeouts."""


def _start(lab, letters, transport, **options):
    """A cluster with a client on each node that keeps sending."""
    cores = {i + 1: _LETTERS[letter] for i, letter in enumerate(letters)}
    cluster = lab.cluster(nodes=len(letters), device=False, cores=cores, transport=transport, **options)
    groups = Groups(cluster)
    for node_id in cluster.nodes:
        groups.add(node_id, "deaf", 8000, 50000)
    groups.talk(3)
    return cluster, groups


def _wait_served(client):
    """A message that the client has not sent yet comes back."""
    count = client.sent_count()
    wait_for(f"a new message of {client.name}", lambda: len(client.lives()[-1].own_numbers()) > count, SETTLE_S)


def _wait_calm(cluster, groups, node_id, size):
    """Waits until this node is in a ring of that size that lasts and serves its clients; returns the members."""
    node = cluster.nodes[node_id]
    first_seen_ns = {}
    calm_ms = 1.5 * cluster.config.ring_change_ms  # a ring that does not settle changes sooner

    def calm():
        at_ns = first_seen_ns.setdefault(node.rings_formed(), now_ns())
        members = node.watch.update().rings[-1][1]
        return len(members) == size and now_ns() - at_ns > calm_ms * 1e6 and sorted(members)

    members = wait_for(f"a lasting ring of {size} nodes", calm, SETTLE_S)
    for member in members:
        _wait_served(groups.clients[member - 1])
    return members


def _wait_said(node, words):
    wait_for(f"node {node.id} to log {words!r}", lambda: words in node.corosync.text(), SETTLE_S)


def _finish(cluster, groups):
    # A node that the repair finds in a failing attempt backs off once more (core/totem/backoff.c).
    cluster.wait_all(SETTLE_S + _LONGEST_BACKOFF * cluster.config.consensus_ms / 1000)
    groups.settle()
    groups.check()


_PAIR = ((1, 2), (2, 1))


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize(
    "letters, transport, pairs, stay",
    [
        pytest.param("ooo", "knet", _PAIR, [1, 3], id="ooo-knet", marks=pytest.mark.ci),
        pytest.param("ooo", "udpu", ((2, 1),), [1, 3], id="ooo-udpu"),
        pytest.param("ooooo", "udpu", ((1, 2), (2, 1), (1, 3), (3, 1), (1, 4)), [2, 3, 4, 5], id="ooooo-udpu"),
        pytest.param("oop", "knet", _PAIR, [3], id="oop-knet"),
        pytest.param("poo", "udpu", ((2, 3), (3, 2)), [1], id="poo-udpu"),
        pytest.param("ppo", "knet", _PAIR, [3], id="ppo-knet"),
        pytest.param("ppo", "udpu", ((3, 2),), [1, 2], id="ppo-udpu"),  # our core makes way
        pytest.param("opo", "udpu", _PAIR, [3], id="opo-udpu"),
    ],
)
def test_core_half_deaf__one_way_loss_removes_exactly_one_node(lab, letters, transport, pairs, stay):
    """In each of `pairs`, the first node does not hear the second. Exactly one node goes, and the nodes in `stay` keep
    their quorum. Their ring lasts and serves its clients, and all merge after the repair. In `letters`, o is our core
    and p is upstream's."""
    cluster, groups = _start(lab, letters, transport)
    start = now_ns()
    cluster.deafen(*pairs)
    if "p" in letters:
        wait_for(
            "a node to back off",
            lambda: any("trying less often" in node.corosync.text() for node in cluster.nodes.values()),
            SETTLE_S,
        )
    members = _wait_calm(cluster, groups, stay[0], len(letters) - 1)
    (gone,) = set(cluster.nodes) - set(members)
    if "p" not in letters:
        assert members == stay, "members"
        for node_id in stay:
            _wait_said(cluster.nodes[node_id], f"continuing without node {gone}")
    if letters[gone - 1] == "p":
        # The upstream core may go on showing its former quorum, among its own kind too (docs/design/ring.md).
        lab.safety_demanded = False
    else:
        cluster.wait_quorate(members, not_quorate=[gone])
    cluster.undeafen(*pairs)
    _finish(cluster, groups)
    cluster.check_quorate_since(stay, start)


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("cancel", ["yes", "no"])
def test_core_large_lost_briefly__ring_survives_a_short_loss_of_large_datagrams(lab, cancel):
    """A switch port loses large datagrams for 5 s, with and without cancel_token_hold_on_retransmit. The ring survives.
    Even on a slow machine the token makes this many visits in time."""
    cluster, groups = _start(
        lab, "ooo", "udpu", totem={"cancel_token_hold_on_retransmit": cancel, "fail_recv_const": 250}
    )
    start = now_ns()
    lab.wires.set_port_mtu("lan", cluster.nodes[2].host.name, 1000)
    cluster.hold("all nodes quorate", [1, 2, 3], 5)
    lab.wires.set_port_mtu("lan", cluster.nodes[2].host.name, 1500)
    _finish(cluster, groups)
    assert [ring for at_ns, ring in cluster.nodes[1].watch.update().rings if at_ns > start] == [], "new rings"


@pytest.mark.mixes(*OUR_CORE)
def test_core_large_lost_for_good__node_that_loses_large_datagrams_is_removed(lab):
    """A switch port keeps losing large datagrams: its node goes, and the others serve their clients."""
    cluster, groups = _start(lab, "ooo", "udpu")
    start = now_ns()
    lab.wires.set_port_mtu("lan", cluster.nodes[2].host.name, 1000)
    assert _wait_calm(cluster, groups, 1, 2) == [1, 3], "members"
    _wait_calm(cluster, groups, 2, 1)
    _wait_said(cluster.nodes[1], "large datagrams from node 2: continuing without node 2")
    lab.wires.set_port_mtu("lan", cluster.nodes[2].host.name, 1500)
    _finish(cluster, groups)
    cluster.check_quorate_since([1, 3], start)
