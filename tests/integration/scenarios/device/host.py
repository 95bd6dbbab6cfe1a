# SPDX-License-Identifier: BSD-3-Clause
"""Our device on hosts that are less than ideal: busy, or without permission for real-time scheduling."""

import os
import signal

import pytest

from lab import hold
from lab.our_device import check_no_overlap, helper, leases_ended, our_cluster, split, wait_cast
from lab.serve import Serve
from lab.wait import now_ns, pause_ms, wait_for

from .. import ANY_CORE

_READ_CMAP_FOR_EVER = """
import ctypes, time
cmap, handle, value = ctypes.CDLL("libcmap.so.4"), ctypes.c_uint64(), ctypes.c_uint32()
assert cmap.cmap_initialize(ctypes.byref(handle)) == 1
print("connected", flush=True)
while True:
    cmap.cmap_get_uint32(handle, b"totem.version", ctypes.byref(value))
    time.sleep(0.001)
"""


@pytest.mark.mixes(*ANY_CORE)
def test_device_stays_in_its_cgroup(lab):
    """Real-time scheduling is refused. The device says so and stays in its control group."""
    _, cluster = our_cluster(lab, start=False)
    node = cluster.nodes[1]
    node.host.run(["/usr/bin/mount", "-t", "tmpfs", "none", "/sys/fs/cgroup"], ok=True)
    node.host.run(["/usr/bin/touch", "/sys/fs/cgroup/cgroup.procs"], ok=True)
    node.device_wrapper = ["/usr/bin/prlimit", "--rtprio=0", "/usr/bin/setpriv", "--bounding-set=-sys_nice"]
    node.start_device_alone()
    node.wait_device_answers()
    assert "(SCHED_RR) was denied" in node.device.text(), f"a warning: {node.device.text()}"
    assert (
        node.host.run(["/usr/bin/cat", "/sys/fs/cgroup/cgroup.procs"], ok=True).out == ""
    ), "moves into the root group"


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_device_rides_out_stalls(lab):
    """The core or the voter gets no processor for 400 ms, again and again. The device neither complains nor starts
    another voter."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    wait_cast(node, "yes")
    voter, before = helper(node, "qdevice-voter"), len(node.device.text())
    for pid in (node.corosync.pid, voter) * 3:
        os.kill(pid, signal.SIGSTOP)
        pause_ms(400)
        os.kill(pid, signal.SIGCONT)
        assert "The voter" not in node.device.text()[before:], f"a complaint: {node.device.text()[before:]}"
        pause_ms(100)
    assert helper(node, "qdevice-voter") == voter, "the voter"
    assert leases_ended(node) == 0, "leases that ended"


@pytest.mark.busy
@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "role, nodes",
    [pytest.param("winner", 2, marks=pytest.mark.ci), ("loser", 2), ("isolated", 2), ("winner", 4), ("isolated", 4)],
)
def test_device_one_cpu__votes_beside_a_spinning_core(lab, role, nodes):
    """A client's request makes upstream's core spin until the device has voted for the new ring."""
    _, cluster = our_cluster(lab, nodes=nodes)
    ids = list(cluster.nodes)
    winners, losers = ids[: nodes // 2], ids[nodes // 2 :]
    node = cluster.nodes[winners[0] if role == "winner" else losers[0]]
    client = node.host.start(["/usr/bin/python3", "-c", _READ_CMAP_FOR_EVER])
    wait_for("the client", lambda: "connected" in client.text(), 30)
    cluster.wait_votes(dict.fromkeys(ids, "ACK"))
    for pid in (node.corosync.pid, node.device.pid, helper(node, "qdevice-voter")):
        os.sched_setaffinity(pid, {min(os.sched_getaffinity(0))})
    start = now_ns()
    if role == "isolated":
        cluster.block_arbiter(node.id)
    cluster.partition(winners, losers)
    cluster.wait_quorate(winners, not_quorate=losers, deadline_s=25)
    cluster.check_quorate_since(winners, start)


def test_device_core_stalls_on_survivor__no_needless_no_on_waking(lab):
    """The core stalls for longer than the lease that the voter knew of, but the agent has renewed that meanwhile."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    cluster.nodes[2].power_off()
    cluster.wait_quorate([1])
    start = now_ns()
    node.corosync.signal(signal.SIGSTOP)
    pause_ms(7000)
    node.corosync.signal(signal.SIGCONT)
    cluster.hold("the core has stalled", [1], 3)
    assert all(belief.quorate for belief in node.watch.update().beliefs if belief.since_ns > start)


def _fail_forks(node):
    calls = "clone,clone3"
    tracer = node.host.start(
        [
            "/usr/bin/chrt",
            "1",
            "/usr/bin/strace",
            f"--trace={calls}",
            f"--inject={calls}:error=EAGAIN",
            "-p",
            node.device.pid,
        ]
    )
    wait_for("strace", lambda: "attached" in tracer.text(), 20)


@pytest.mark.mixes(*ANY_CORE)
def test_device_fork_fails_in_stall__old_voter_goes_on(lab):
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    start = split(cluster, 1, 2)
    voter = helper(node, "qdevice-voter")
    _fail_forks(node)
    node.corosync.signal(signal.SIGSTOP)
    wait_for("the failed fork", lambda: "voter cannot be started" in node.device.text(), 10)
    node.corosync.signal(signal.SIGCONT)
    cluster.hold("the core has stalled", [1], 3)
    cluster.check_quorate_since([1], start)
    assert helper(node, "qdevice-voter") == voter


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "fate, is_split_first, nodes",
    [
        pytest.param("hangs", True, 2, marks=pytest.mark.ci),
        ("hangs", False, 2),
        ("dies", True, 2),
        ("hangs", True, 4),
    ],
)
def test_device_fork_fails_without_voter__vote_does_not_outlive_the_lease(lab, fate, is_split_first, nodes):
    _, cluster = our_cluster(lab, nodes=nodes)
    ids, node = list(cluster.nodes), cluster.nodes[1]
    holders, rivals = ids[: nodes // 2], ids[nodes // 2 :]
    wait_cast(node, "yes")
    _fail_forks(node)
    cluster.partition(holders, rivals)
    if is_split_first:
        cluster.wait_quorate(holders, not_quorate=rivals)
    voter = helper(node, "qdevice-voter")
    if fate == "hangs":
        hold.hold(voter)
    else:
        os.kill(voter, signal.SIGKILL)
    cluster.block_arbiter(*holders)
    cluster.wait_quorate(rivals, not_quorate=holders)
    check_no_overlap(lab)
    hold.release(voter)
    assert node.device.wait(20) == 1


def test_device_ring_waits_beside_page__core_does_not_spin(lab):
    """A heuristic keeps the new ring waiting. On one CPU, a spinning core would starve that heuristic."""
    heuristics = {"mode": "sync", "sync_timeout": 15000, "exec_slow": "/usr/bin/sleep 6"}
    _, cluster = our_cluster(lab, heuristics=heuristics, real_time=False)
    node = cluster.nodes[1]
    page = Serve(lab, node.host, "arb", 1)
    before_s = node.corosync.cpu_s()
    cluster.partition([1], [2])
    wait_for("the new ring", lambda: node.watch.update().rings[-1][1] == {1}, 30)
    wait_for("the vote", lambda: page.status() and node.watch.update().members == {1}, 30)
    assert node.corosync.cpu_s() - before_s < 0.4
