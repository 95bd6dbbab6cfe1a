# SPDX-License-Identifier: BSD-3-Clause
"""Everyday accidents of a core, with the default timeouts: a partition under load, and a long pause."""

from lab.cpg import Groups
from lab.wait import check, now_ns, wait_for

from .. import OUR_CORE, register


def _busy_partition(device, busy):
    def run(lab):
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

    return run


for _device, _busy in (("upstream", 2), ("upstream", 1), ("ours", 2)):
    register(
        f"core_busy_partition_{_device}_{_busy}",
        f"Right after a partition, an application on node {_busy} fills the send queue. The device ({_device}) and the tools are still "
        "served, and the partition is decided as quickly as in an idle cluster.",
        _busy_partition(_device, _busy),
        OUR_CORE,
    )


def _long_pause(lab):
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
    check("Quorate:          No" in tool.text(), f"the first answer after the pause: {tool.text()}")
    cluster.heal()
    cluster.wait_all()


register(
    "core_long_pause",
    'A core is paused until the other node has taken over. Its first answer afterwards is "not quorate".',
    _long_pause,
    OUR_CORE,
)
