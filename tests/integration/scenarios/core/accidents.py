# SPDX-License-Identifier: BSD-3-Clause
"""Everyday accidents of a core, with the default timeouts: a partition under load, and a long pause."""

import pytest

from lab.cpg import Groups
from lab.wait import now_ns, wait_for

from .. import OUR_CORE


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("device, busy", [("upstream", 2), ("upstream", 1), ("ours", 2)])
def test_core_busy_partition__full_send_queue_does_not_delay_the_decision(lab, device, busy):
    """Right after a partition, an application on node `busy` fills the send queue. The device and the tools are still
    served, and the partition is decided as quickly as in an idle cluster."""
    lab.device_flavour = device
    lab.arbiter("ours").know_all()
    cluster = lab.cluster(cores={1: "ours", 2: "ours"})
    groups = Groups(cluster)
    client = groups.add(busy, "load", 65536, 200)
    groups.settle()
    start = now_ns()
    cluster.partition([1], [2])
    client.talk()
    host = cluster.nodes[busy].host
    wait_for(
        "the application to be refused",
        lambda: "flow_control (u32) = 2"
        in host.run(["/usr/sbin/corosync-cmapctl", "-m", "stats", "stats.ipcs.service2."]).out,
        10,
    )
    cluster.wait_quorate([1], not_quorate=[2])
    lab.check_took("the decision", (now_ns() - start) / 1e6, 3000 + 3600 + 3000, start)
    cluster.check_quorate_since([1], start)
    groups.settle()
    groups.check()


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_long_pause__first_answer_afterwards_is_not_quorate(lab):
    """A core is paused until the other node has taken over. Its first answer afterwards is "not quorate"."""
    lab.device_flavour = "ours"
    lab.arbiter("ours").know_all()
    cluster = lab.cluster(cores={1: "ours", 2: "ours"})
    paused = cluster.nodes[1]
    paused.hang_corosync()
    cluster.wait_quorate([2])
    cluster.partition([1], [2])
    tool = paused.host.start(["/usr/sbin/corosync-quorumtool", "-s"])
    paused.wake_corosync()
    wait_for("quorumtool to get an answer", lambda: not tool.running, 20)
    assert "Quorate:          No" in tool.text(), f"the first answer after the pause: {tool.text()}"
    cluster.heal()
    cluster.wait_all()
