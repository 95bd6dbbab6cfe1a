# SPDX-License-Identifier: BSD-3-Clause
"""What pcs, crm and corosync's tools write to a running corosync, while our device and `quorate serve` listen."""

import pytest

from lab.our_device import our_cluster, reload, status, wait_cast
from lab.serve import Serve
from lab.wait import wait_for

from .. import ANY_CORE

_UNBLOCK = "cmapctl -s quorum.cancel_wait_for_all u8 1"  # pcs quorum unblock

_KEYS = """
    quorum.cancel_wait_for_all u8 1
    quorum.expected_votes u32 3
    quorum.two_node u8 0
    quorum.wait_for_all u8 1
    quorum.last_man_standing_window u32 10000
    quorum.device.votes u32 1
    quorum.device.timeout u32 9000
    quorum.device.sync_timeout u32 20000
    quorum.device.net.tie_breaker str lowest
    quorum.device.heuristics.mode str off
    nodelist.local_node_pos u32 0
    nodelist.node.1.quorum_votes u32 1
    nodelist.node.1.name str n2
    totem.config_version u64 1
    totem.token u32 4000
    totem.consensus u32 5000
    totem.interface.0.knet_link_priority u8 2
    runtime.config.totem.token u32 4000
    runtime.force_gather str yes
    runtime.blackbox.dump_state str 1
    runtime.blackbox.dump_flight_data str 1
    logging.debug str off
    uidgid.uid.4711 u8 1
    config.totemconfig_reload_in_progress u8 0
"""
"""Each is set and deleted. The two in runtime.blackbox are what corosync-blackbox writes."""

_COMMANDS = """
    cmapctl -C all
    cmapctl -D logging.
    cmapctl -D quorum.device.heuristics.
    cmapctl -D quorum.device.net.
    quorumtool -e 3
    quorumtool -v 1 -n 1
    quorumtool -f
    cfgtool -L
    cfgtool -R
"""


def _write(node, command):
    """Corosync may refuse the command, but has to live through it."""
    result = node.host.run(f"/usr/sbin/corosync-{command}".split())
    node.lab.note(f"{command}: status {result.status}")
    assert node.corosync.running and "CS_ERR_LIBRARY" not in result.err, f"corosync died of {command}: {result}"


def _wait_timeout(node, timeout_ms):
    wait_for(
        f"the device to notice the timeout of {timeout_ms} ms",
        lambda: status(node)["timing"]["device_timeout_ms"] == timeout_ms,
        20,
    )


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_device_beside_every_write__corosync_survives_and_settings_are_followed(lab):
    """A lone node is unblocked as by pcs. Corosync survives that and all other writes, and the device still follows
    its settings, whether they are written to cmap, or added and removed by a reload."""
    _, cluster = our_cluster(lab, start=False, wait_for_all=True)
    node = cluster.nodes[1]
    node.start()
    serve = Serve(lab, node.host, "lan", 1)
    wait_for("the device's status", lambda: status(node), 20)
    _write(node, _UNBLOCK)
    cluster.wait_quorate([1])

    cluster.nodes[2].start()
    cluster.wait_all()
    _write(node, "cmapctl -s quorum.device.timeout u32 8000")
    _wait_timeout(node, 8000)
    for line in _KEYS.strip().splitlines():
        _write(node, f"cmapctl -s {line.strip()}")
        _write(node, f"cmapctl -d {line.split()[0]}")
    reload(cluster)
    for line in _COMMANDS.strip().splitlines():
        _write(node, line.strip())

    config = cluster.config
    config.timeout_ms, config.quorum = 7000, {"cancel_wait_for_all": 1}
    config.heuristics, config.totem = {"mode": "on", "exec_a": "/usr/bin/true"}, {"token": 4000}
    reload(cluster)
    _wait_timeout(node, 7000)
    config.timeout_ms, config.quorum, config.heuristics, config.totem = 0, {}, {}, {}
    reload(cluster)
    _wait_timeout(node, 10000)
    cluster.wait_all()
    wait_cast(node, "yes")

    _write(node, "cfgtool -k 2")
    cluster.nodes[2].corosync.wait(20)
    cluster.wait_quorate([1])
    assert serve.ask("metrics")[0] == 200, "quorate serve still answers"
