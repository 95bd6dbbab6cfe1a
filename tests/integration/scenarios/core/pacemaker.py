# SPDX-License-Identifier: BSD-3-Clause
"""Debian's Pacemaker, unmodified, on three nodes with our core: it elects, runs a service with its address, moves it
away from a node that dies, and stops it where there is no quorum."""

import re

import pytest

from lab import pacemaker
from lab.doctor import wait_finding
from lab.wait import wait_for

from .. import OUR_CORE

ADDRESS = "10.29.199.77"
ONLINE_S = 90  # it waits 20 s for others before it elects
MOVE_S = 60
RESOURCES = f"""
<group id="service">
  <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="address-attributes">
      <nvpair id="address-ip" name="ip" value="{ADDRESS}"/>
      <nvpair id="address-mask" name="cidr_netmask" value="32"/>
      <nvpair id="address-nic" name="nic" value="lo"/>
    </instance_attributes>
  </primitive>
  <primitive id="dummy" class="ocf" provider="pacemaker" type="Dummy"/>
</group>"""


def _online(node):
    """The names of the nodes that this one considers online, and whether there is an elected node."""
    out = node.host.run(["/usr/sbin/crm_mon", "-1", "-n"]).out
    names = re.findall(r"Node (n\d): online", out)
    return sorted(names), bool(re.search(r"Current DC: n\d", out))


def _holders(nodes):
    """The nodes whose host has the address."""
    return [i for i, node in nodes.items() if f" {ADDRESS}/" in node.host.run(["/usr/sbin/ip", "-o", "address"]).out]


def _runs_dummy(node):
    return node.host.run(["/usr/sbin/crm_resource", "-r", "dummy", "-W"]).out


def _is_idle(nodes):
    """Whether Pacemaker has finished its election and all its actions on these nodes."""
    shown = "".join(
        node.host.run(["/usr/sbin/crmadmin", "--timeout=5s", "--status", node.host.name]).out for node in nodes
    )
    return sorted(re.findall(r"\bS_\w+", shown)) == ["S_IDLE"] + ["S_NOT_DC"] * (len(nodes) - 1)


def _wait_running(nodes, among):
    """The one node of these that runs the service, once Pacemaker is idle there."""

    def found():
        holders = _holders(nodes)
        if len(holders) != 1 or holders[0] not in among or not _is_idle([nodes[i] for i in among]):
            return None
        name = nodes[holders[0]].host.name
        return holders[0] if f"running on: {name}" in _runs_dummy(nodes[holders[0]]) else None

    return wait_for(f"the service on one of {among}", found, MOVE_S)


def _stop(node, daemon):
    """Shut Pacemaker down, and check that it has stopped the service.

    It must be idle. If SIGTERM reaches a newly elected Pacemaker 2.1.5 while it connects to its scheduler, it logs
    "Cannot shut down gracefully without the scheduler" and leaves its resources running, over upstream's corosync
    too."""
    log = node.host.path("log", "pacemaker", "pacemaker.log")
    offset = log.stat().st_size
    status = daemon.stop(MOVE_S)
    lines = re.findall(
        r"(?:warning:|error:|crit:|State transition|Result of) [^|\n]*",
        log.read_bytes()[offset:].decode(errors="replace"),
    )
    holders = _holders({node.id: node})
    assert not holders, f"Pacemaker on n{node.id} ended with status {status} and left the address: {lines}"


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_pacemaker__service_moves_from_a_dead_node_and_stops_without_quorum(lab):
    """Pacemaker elects, runs a service, moves it from a dead node, stops it without quorum."""
    cluster = lab.cluster(
        nodes=3,
        device=False,
        cores={i: "ours" for i in (1, 2, 3)},
        transport="knet",
        totem={"crypto_cipher": "none", "crypto_hash": "none"},
    )
    nodes = cluster.nodes
    daemons = {i: pacemaker.start(node) for i, node in nodes.items()}
    everybody = ["n1", "n2", "n3"]
    wait_for(
        "all nodes online with one elected",
        lambda: all(_online(node) == (everybody, True) for node in nodes.values()),
        ONLINE_S,
    )
    lab.note("Pacemaker has elected")

    first = nodes[1].host
    first.run(["/usr/sbin/crm_attribute", "-n", "stonith-enabled", "-v", "false"], ok=True)
    first.run(["/usr/sbin/crm_attribute", "-n", "no-quorum-policy", "-v", "stop"], ok=True)
    first.run(["/usr/sbin/cibadmin", "-C", "-o", "resources", "-X", RESOURCES], ok=True)
    holder = _wait_running(nodes, [1, 2, 3])
    wait_finding(nodes[1], "no_fencing", "-enabled=true")  # the name depends on Pacemaker's version
    lab.note(f"the service runs on node {holder}")

    # A host loses its network: the others have quorum and take over; it has none and stops its service.
    rest = [i for i in nodes if i != holder]
    cluster.partition([holder], rest)
    cluster.wait_quorate(rest, not_quorate=[holder])
    wait_for("the partition without quorum to stop the service", lambda: holder not in _holders(nodes), MOVE_S)
    second = _wait_running(nodes, rest)
    lab.note(f"it has moved to node {second}")
    cluster.heal()
    cluster.wait_quorate(list(nodes))
    wait_for(
        "all nodes online again", lambda: all(_online(node) == (everybody, True) for node in nodes.values()), ONLINE_S
    )

    # A node dies: its core and Pacemaker are killed, and nothing is heard from it any more.
    second = _wait_running(nodes, list(nodes))
    rest = [i for i in nodes if i != second]
    nodes[second].kill_corosync()
    cluster.partition([second], rest)
    daemons[second].kill()
    cluster.wait_quorate(rest, not_quorate=[second])
    third = _wait_running({i: nodes[i] for i in rest}, rest)
    lab.note(f"it has moved to node {third}")

    # Pacemaker is shut down on one node after the other. The cores keep running, so the last node has quorum and takes
    # over.
    (last,) = (i for i in rest if i != third)
    _stop(nodes[third], daemons[third])
    _wait_running({i: nodes[i] for i in rest}, [last])
    _stop(nodes[last], daemons[last])
