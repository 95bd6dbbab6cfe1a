# SPDX-License-Identifier: BSD-3-Clause
"""Copies of the nodes, with the same name and certificate, reach the arbiter (qnetd/logic/protocol/copies.c)."""

import json
import struct

import pytest

from lab.net import Wires
from lab.programs import OUR_ARBITER, QUICK_START
from lab.wait import now_ns, wait_for

pytestmark = pytest.mark.mixes(QUICK_START, OUR_ARBITER)

_FIRST_COPY = 10
_ALARM = "Two machines claim"


def _alarm(arbiter):
    conditions = json.loads(arbiter.tool("-s", "--format=json").out)["conditions"]
    return any(one["code"] == "duplicate_node" for one in conditions)


def _real_and_copies(lab):
    arbiter = lab.arbiter()
    arbiter.know_all()
    return arbiter, lab.cluster(start=False), lab.cluster(start=False, first_host=_FIRST_COPY)


def _start(cluster):
    cluster.start()
    cluster.wait_quorate([1, 2])


def _wait_connected(arbiter, *nodes):
    """Wait until these machines, and no others, are connected and have the vote."""
    wanted = {node.id: Wires.address("arb", node.cluster.config.host_number(node.id)) for node in nodes}

    def connected():
        return {i: address.split(":")[-2] for i, address in arbiter.client_addresses("alpha").items()}

    wait_for(f"{wanted} at the arbiter", lambda: connected() == wanted, 40)
    nodes[0].cluster.wait_votes(dict.fromkeys(wanted, "ACK"))
    arbiter.lab.note(f"connected: {wanted}")


@pytest.mark.parametrize(
    ("away", "back", "ring_seq"),
    [pytest.param("stop", "start", 100, marks=pytest.mark.ci), ("power_off", "boot", 100), ("power_off", "boot", 0)],
)
def test_copies_wait_for_a_reboot__survivor_keeps_the_vote(lab, away, back, ring_seq):
    """Copies of both nodes are being refused when the real favourite reboots. They stay out, and it gets back in.
    The copies' ring is newer than the real one, or has the same ID if both clusters are new."""
    arbiter, real, copies = _real_and_copies(lab)
    _start(real)
    _wait_connected(arbiter, *real.nodes.values())
    for i, node in copies.nodes.items():
        node.host.path("lib", "corosync", f"ringid_{i}").write_bytes(struct.pack("=Q", ring_seq))
    _start(copies)
    wait_for("the alarm", lambda: _alarm(arbiter), 30)
    copies.hold("both copies are refused", [1, 2], 10)
    start = now_ns()
    getattr(real.nodes[1], away)()
    real.wait_quorate([2], deadline_s=30)
    real.hold("node 1 is away", [2], 22 if away == "power_off" else 5)
    assert _alarm(arbiter), "the alarm, while a copy is kept out"
    getattr(real.nodes[1], back)()
    _wait_connected(arbiter, *real.nodes.values())
    real.check_quorate_since([2], start)


def test_copies_come_first__real_nodes_get_in_when_they_are_off(lab):
    """The copies connect before the real nodes, which the arbiter therefore takes for the copies."""
    arbiter, real, copies = _real_and_copies(lab)
    _start(copies)
    _wait_connected(arbiter, *copies.nodes.values())
    _start(real)
    wait_for("the alarm", lambda: _alarm(arbiter), 30)
    for node in copies.nodes.values():
        node.stop()
    _wait_connected(arbiter, *real.nodes.values())


def test_copy_comes_first_alone__real_node_gets_in_when_it_is_off(lab):
    """A lone copy of node 2 connects while that node's device is stopped."""
    arbiter, real, copies = _real_and_copies(lab)
    _start(real)
    _wait_connected(arbiter, *real.nodes.values())
    real.nodes[2].device.wait_asleep()
    real.nodes[2].device.stop()
    copies.nodes[2].start()
    real.wait_listed([1, 2])
    real.nodes[2].start_device()
    wait_for("the alarm", lambda: _alarm(arbiter), 30)
    copies.nodes[2].stop()
    _wait_connected(arbiter, *real.nodes.values())


def test_copy_replaces_its_node__is_admitted_with_the_new_ring(lab):
    """A copy of node 2 is tried out, and is refused. Then the node is retired, and the copy gets its LAN address."""
    arbiter, real, copies = _real_and_copies(lab)
    _start(real)
    _wait_connected(arbiter, *real.nodes.values())
    old, new = real.nodes[2], copies.nodes[2]
    new.start()
    wait_for("the alarm", lambda: _alarm(arbiter), 30)
    old.stop()
    new.stop()
    lab.wires.pull_out(old.host.name)
    new.host.run(["/usr/sbin/ip", "addr", "add", f"{Wires.address('lan', 2)}/24", "dev", "lan"], ok=True)
    real.write_config(new)
    new.start()
    _wait_connected(arbiter, real.nodes[1], new)
    lab.clusters.remove(copies)
    wait_for("the end of the alarm", lambda: not _alarm(arbiter), 30)


def test_quick_reboots__raises_no_alarm(lab):
    """Each time, the node is back before its old connection has timed out. The second time it has a new address."""
    arbiter = lab.arbiter()
    arbiter.know_all()
    cluster = lab.cluster()
    node = cluster.nodes[2]
    for number in (2, 77):
        node.power_off()
        for change in (("flush", "dev", "arb"), ("add", f"{Wires.address('arb', number)}/24", "dev", "arb")):
            node.host.run(["/usr/sbin/ip", "addr", *change], ok=True)
        node.boot()
        wait_for("the node to connect", node.connected, 40)
        cluster.wait_all()
    assert "duplicate node id" in arbiter.log, "the old connection was in the way"
    assert _ALARM not in arbiter.log + cluster.nodes[1].device.text()
    assert "taken for a copy" not in arbiter.log
