# SPDX-License-Identifier: BSD-3-Clause
"""Our device's processes killed while one node depends on the vote; the core restarted under the device. (SIGSTOP:
failures.py, with either device.)"""

import os
import re
import signal

import pytest

from lab.our_device import (
    HOLD_MS,
    NOISE_MS,
    always_quorate,
    check_no_overlap,
    helper,
    leases_ended,
    lost_after_ms,
    our_cluster,
    running_with,
    split,
    status,
    wait_cast,
    watch_for,
    zombies,
)
from lab.wait import now_ns, wait_for

from .. import ANY_CORE

_VOTER = "qdevice-voter"
_WORKER = "qdevice-heur"

_BUSY_PROCESSES = 50
_STARVED_S = int(os.environ.get("Q_STARVED_S", "15"))
"""Several times the lease."""

# Linux divides the processors among sessions first, so the load runs in the device's. It has the lowest priority, and
# the device starts below even that, so that scenarios beside this one are not affected. The load is nobody's child,
# since the device kills strange children.
_BUSY = "while :; do : busy; done"
_BUSY_BESIDE = f"""
    ( (read go < /run/go; for i in $(seq {_BUSY_PROCESSES}); do nice -n 19 sh -c "{_BUSY}" & done) & )
    exec chrt --idle 0 "$@"
"""


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("arbiter", ["ours", pytest.param("upstream", marks=pytest.mark.ci)])
def test_device_killed__voter_withdraws_the_vote_within_a_second(lab, arbiter):
    """Two nodes are split, and the holder's device is killed (SIGKILL). Its voter withdraws the vote within a second,
    whereas the upstream device's vote lasts for quorum.device.timeout. Restarted, the device gets the vote back from
    our arbiter; upstream's has given it to the other node. That arbiter does so as soon as the connection closes, so
    its ACK races with the voter's NO (docs/design/safety.md)."""
    _, cluster = our_cluster(lab, arbiter)
    split(cluster, 1, 2)
    start = now_ns()
    cluster.nodes[1].kill_device()
    wait_for("node 1 to lose quorum", lambda: 1 not in cluster.quorate(), 10)
    lost_ms = lost_after_ms(cluster, 1, start)
    lab.check_took("the vote outlived the device", lost_ms, 1000, start)
    if arbiter == "ours":
        # Back before the arbiter could give the vote away, since the lease binds it: the node has the vote again.
        cluster.nodes[1].start_device()
        cluster.wait_quorate([1], not_quorate=[2])
        cluster.check_not_quorate_since([2], start)
    else:
        cluster.wait_quorate([2], not_quorate=[1])
        cluster.nodes[1].start_device()
        cluster.wait_votes({1: "NACK", 2: "ACK"})
    healed = now_ns()
    cluster.heal()
    cluster.wait_all()
    overlaps = [one for one in lab.contradictions(relapses=False) if one.ms > NOISE_MS]
    assert len(overlaps) <= (1 if arbiter == "upstream" else 0), f"both quorate apart: {list(map(str, overlaps))}"
    for overlap in overlaps:
        assert start <= overlap.start_ns < healed and overlap.ms <= HOLD_MS, f"both quorate apart: {overlap}"


@pytest.mark.mixes(*ANY_CORE)
def test_device_voter_killed__is_replaced_and_the_vote_is_kept(lab):
    """The holder's voter is killed: the device starts another, and the vote is kept."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    split(cluster, 1, 2)
    for _ in range(2):
        voter = helper(node, _VOTER)
        os.kill(voter, signal.SIGKILL)
        lab.note("voter of node 1 killed")
        always_quorate(cluster, 1, "another voter", lambda: helper(node, _VOTER) not in (None, voter))
        wait_cast(node, "yes")
        cluster.hold("the voter was killed", [1], 1)
        wait_for("all processes to be reaped", lambda: zombies(node) == [], 10)
    assert "The voter has died" in node.device.text(), "the log says so"
    # The new voter can do everything the old one did.
    start = now_ns()
    node.kill_device()
    wait_for("node 1 to lose quorum", lambda: 1 not in cluster.quorate(), 10)
    lab.check_took("the vote outlived the device with its new voter", lost_after_ms(cluster, 1, start), 1000, start)
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_and_voter_killed__vote_times_out_and_moves(lab):
    """Agent and voter are killed at once, which takes two SIGKILLs by pid: votequorum drops the vote after its timeout,
    and the other node gets it. (Here the vote outlives the device, docs/design/safety.md; not checked for overlap.)"""
    _, cluster = our_cluster(lab)
    lab.safety_demanded = False
    node = cluster.nodes[1]
    split(cluster, 1, 2)
    # Stopped first, so that it cannot start another voter between the two kills.
    node.device.signal(signal.SIGSTOP)
    os.kill(helper(node, _VOTER), signal.SIGKILL)
    start = now_ns()
    node.kill_device()
    wait_for("node 1 to lose quorum", lambda: 1 not in cluster.quorate(), 20)
    lost_ms = lost_after_ms(cluster, 1, start)
    # The newest poll was up to half a timeout earlier.
    assert (
        cluster.config.device_timeout_ms / 2 - 100 < lost_ms
    ), f"the vote lived for {lost_ms:.0f} ms only: somebody withdrew it"
    lab.check_took("votequorum dropped the vote", lost_ms, cluster.config.device_timeout_ms + 500, start)
    cluster.wait_quorate([2], not_quorate=[1])


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("arbiter", [pytest.param("ours", marks=pytest.mark.ci), "upstream"])
def test_device_core_restarted__device_attaches_again_and_votes(lab, arbiter):
    """corosync is killed and restarted under the device, twice: the same process attaches again and votes, while the
    other node depends on the arbiter's vote."""
    _, cluster = our_cluster(lab, arbiter)
    node = cluster.nodes[1]
    for _ in range(2):
        pid, start = node.device.pid, now_ns()
        node.corosync.kill()
        node.watch.update().died(now_ns())
        lab.note("corosync of node 1 killed")
        cluster.wait_quorate([2])
        assert "Lost the connection to corosync" in node.device.text(), "the log says so"
        node.start_corosync()
        cluster.wait_all()
        cluster.check_quorate_since([2], start)
        wait_cast(node, "yes")
        assert node.device.running and node.device.pid == pid, "the device lived through it"
    check_no_overlap(lab)
    assert status(node)["members"] == [1, 2], "members as the device sees them"


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "algorithm, nodes", [pytest.param("ffsplit", 2, marks=pytest.mark.check), ("lms", 2), ("lms", 3)]
)
def test_device_core_hung__device_leaves_the_arbiter_until_the_core_resumes(lab, algorithm, nodes):
    """At default timeouts, the favourite's core hangs (SIGSTOP). Its device leaves the arbiter and stays away until the
    core continues; the others keep their quorum."""
    _, cluster = our_cluster(lab, algorithm=algorithm, nodes=nodes)
    node, others, start = cluster.nodes[1], [i for i in cluster.nodes if i != 1], now_ns()
    node.hang_corosync()
    cluster.wait_quorate(others)
    cluster.wait_listed(others)
    assert "corosync does not answer" in node.device.text(), "the log says so"
    cluster.hold("a core hangs", others, 3)
    cluster.check_quorate_since(others, start)
    cluster.wait_listed(others)
    node.wake_corosync()
    cluster.wait_all()
    assert "corosync answers again" in node.device.text(), "the log says so"
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_ends_beside_hung_core(lab):
    """The core hangs: its device can still be stopped cleanly."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    node.hang_corosync()
    wait_for("the device to notice", lambda: "corosync does not answer" in node.device.text(), 20)
    assert node.device.stop() == 0, "exit status of the device"
    cluster.wait_quorate([2])


@pytest.mark.mixes(*ANY_CORE)
def test_device_core_ended__arbiter_does_not_wait_for_the_lease(lab):
    """The favourite's corosync is killed, its device keeps running: there is no vote left to wait for, and the arbiter
    knows it."""
    arbiter, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    node.corosync.kill()
    node.watch.update().died(now_ns())
    lab.note("corosync of node 1 killed")
    cluster.wait_quorate([2])
    assert re.search(
        r" node 1\b.*: disconnected with a TLS close_notify", arbiter.log
    ), "the device has shut down cleanly"
    assert "waiting for node 1 (disconnected" not in arbiter.log, "nobody waits for its lease"
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_before_core__waits_for_corosync_and_then_votes(lab):
    """The device is started before corosync: it waits for it, answers its tool meanwhile, and then votes."""
    lab.device_flavour = "ours"
    lab.arbiter("ours")
    cluster = lab.cluster(start=False)
    for node in cluster.nodes.values():
        node.start_device_alone()
    cluster.nodes[1].wait_device_answers()
    watch_for("a device that waits for the core ends", lambda: not cluster.nodes[1].device.running, 1)
    for node in cluster.nodes.values():
        node.start_corosync()
    cluster.wait_all()
    wait_cast(cluster.nodes[1], "yes")


@pytest.mark.mixes(*ANY_CORE)
def test_device_second_instance__exits_and_the_first_keeps_its_vote(lab):
    """A second device on the same node says so, ends with status 1, and does not affect the first one's vote."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    split(cluster, 1, 2)
    start, first = now_ns(), node.device
    second = node.start_second_device()
    assert second.wait(10) == 1, "exit status of the second device"
    cluster.hold("a second device was started", [1], 1)
    cluster.check_quorate_since([1], start)
    assert first.running and helper(node, _VOTER), "the first device and its voter live"


def _policy(pid):
    return os.sched_getscheduler(pid) & ~os.SCHED_RESET_ON_FORK


@pytest.mark.busy
@pytest.mark.mixes(*ANY_CORE)
def test_device_starved__keeps_the_vote_under_cpu_load(lab):
    """Fifty processes keep the processors busy beside the device of a node that depends on the arbiter's vote: the vote
    is kept, because device and voter run in real time. `make soak NAME=starved` does it for ten minutes."""
    _, cluster = our_cluster(lab, start=False)
    node = cluster.nodes[1]
    node.host.run(["/usr/bin/mkfifo", "/run/go"], ok=True)
    node.device_wrapper = ["/bin/sh", "-c", _BUSY_BESIDE, "sh"]
    cluster.start()
    cluster.wait_all()
    split(cluster, 1, 2)
    node.host.run(["/bin/sh", "-c", "echo > /run/go"], ok=True)
    wait_for("the load", lambda: len(running_with(_BUSY)) >= _BUSY_PROCESSES, 60)
    lab.note(f"{_BUSY_PROCESSES} busy processes")
    cluster.hold("device and voter get their time", [1], _STARVED_S)
    assert leases_ended(node) == 0, "leases that have ended"
    assert _policy(node.device.pid) == os.SCHED_RR, "scheduling policy of the device"
    assert _policy(helper(node, _VOTER)) == os.SCHED_RR, "scheduling policy of the voter"
    worker = helper(node, _WORKER)
    os.kill(worker, signal.SIGKILL)
    wait_for("another heuristics worker", lambda: helper(node, _WORKER) not in (None, worker), 60)
    assert (
        _policy(helper(node, _WORKER)) == os.SCHED_OTHER
    ), "scheduling policy of a heuristics worker that the device has started"
    check_no_overlap(lab)
