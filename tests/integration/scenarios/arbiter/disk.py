# SPDX-License-Identifier: BSD-3-Clause
"""The arbiter has its records on a disk, as on a NAS. The disk freezes or fills up, or the arbiter is killed."""

import itertools
import json
import signal

import pytest

from lab import doctor, qnet
from lab.arbiter import RUN_DIR
from lab.our_device import DEFAULT_LEASE_MS, check_no_overlap, leases_ended, split, wait_agreed
from lab.services import wait_says
from lab.wait import now_ns, wait_for

from .. import ANY_CORE

_ALGORITHMS = ["ffsplit", "lms"]


def _start(lab, disk, **config):
    """Returns an arbiter that has just been restarted cleanly and knows all grants, and its cluster."""
    arbiter = lab.arbiter(options=disk.arbiter_options)
    arbiter.know_all(disk.path / "run")
    assert _trusted_its_records(arbiter), arbiter.log
    return arbiter, lab.cluster(**config)


def _trusted_its_records(arbiter):
    return json.loads(arbiter.tool("-s", "--format=json").out)["state"]["complete_at_start"]


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "algorithm, nodes, frozen_s, dies_after_s",
    [
        pytest.param("ffsplit", 2, 20, 0, marks=[pytest.mark.ci, pytest.mark.threads]),
        ("lms", 2, 20, 0),
        ("ffsplit", 2, 25, 6),
        ("lms", 2, 25, 6),
        ("ffsplit", 4, 25, 6),
        ("lms", 4, 25, 6),
    ],
)
def test_disk_frozen__survivors_keep_quorum(lab, disk, algorithm, nodes, frozen_s, dies_after_s):
    """The arbiter's file system is frozen, and the favoured half of the nodes loses power meanwhile."""
    _, cluster = _start(lab, disk, algorithm=algorithm, nodes=nodes)
    ids = list(cluster.nodes)
    lost, survivors = ids[: nodes // 2], ids[nodes // 2 :]
    if nodes == 2:
        wait_agreed(cluster)  # so that the arbiter also tries to record an extended lease
    with disk.frozen():
        start = now_ns()
        lab.note("the arbiter's disk is frozen")
        cluster.hold("the disk is frozen", ids, dies_after_s)
        for i in lost:
            cluster.nodes[i].power_off()
        cluster.wait_quorate(survivors)
        cluster.hold("the disk is still frozen", survivors, frozen_s - (now_ns() - start) / 1e9)
    cluster.hold("the disk is thawed", survivors, 2)
    cluster.check_quorate_since(survivors, start)
    assert not any(leases_ended(cluster.nodes[i]) for i in survivors), "no lease has ended"


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("algorithm", _ALGORITHMS)
def test_disk_idle__nothing_is_written(lab, disk, algorithm):
    """Once the agreement is stored, no sector is written, also after the roster's first minute."""
    _, cluster = _start(lab, disk, algorithm=algorithm)
    wait_agreed(cluster)
    wait_for("the first writes to end", lambda: disk.is_idle_during(lambda: cluster.hold("idle", [1, 2], 6)), 30)
    assert disk.is_idle_during(lambda: cluster.hold("idle", [1, 2], 70))


@pytest.mark.mixes(*ANY_CORE)
def test_disk_clean_restart__last_node_under_lms_keeps_quorum(lab, disk):
    """The last of three nodes has no extended lease, so a grace period would cost it quorum."""
    arbiter, cluster = _start(lab, disk, algorithm="lms", nodes=3)
    cluster.nodes[1].stop()
    cluster.wait_quorate([2, 3])
    cluster.nodes[2].stop()
    cluster.wait_quorate([3])
    cluster.wait_votes({3: "ACK"})
    start = now_ns()
    for _ in range(2):
        arbiter.stop()
        arbiter.start()
        assert _trusted_its_records(arbiter), arbiter.log
        cluster.hold("the arbiter is back", [3], 10)
    cluster.check_quorate_since([3], start)


def test_disk_frozen_for_a_minute__warns_and_still_knows_the_stale_node(lab, disk):
    """n1 goes off while the disk is frozen, so the arbiter cannot record that n1 is stale."""
    arbiter, cluster = _start(lab, disk, net={"stale_node": "wait"})
    wait_agreed(cluster)
    with disk.frozen():
        cluster.nodes[1].stop()
        cluster.hold("the disk is frozen", [2], 45)
        assert "has been waiting" not in arbiter.log
        wait_for("the warning", lambda: "has been waiting" in arbiter.log, 60)
        assert doctor.wait_finding(arbiter, "qnetd.disk_stalled", "may forget")["severity"] == "warning"
        cluster.nodes[2].stop()
        cluster.nodes[1].start()
        wait_says(cluster.nodes[1], "n1 has no quorum", "n2 had quorum last")
    doctor.wait_gone(arbiter, "qnetd.disk_stalled")


def _attach_killer(arbiter, call):
    """Has the arbiter killed on entry to its next such system call."""
    argv = ["/usr/bin/strace", f"--trace={call}", f"--inject={call}:signal=KILL", "-p", arbiter.process.pid]
    tracer = arbiter.host.start(argv)
    wait_for("strace to attach", lambda: "attached" in tracer.text(), 20)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("algorithm", _ALGORITHMS)
@pytest.mark.parametrize("how", ["killed", "killed_after_restart", "killed_at_record", "killed_at_marker", "full"])
def test_disk_records_lost_in_split__grace_period_prevents_split_brain(lab, disk, how, algorithm):
    """The arbiter ends in a split without leaving complete records, and only the loser reaches the next one. The holder
    still casts its vote for the rest of its lease, so the loser has to wait."""
    arbiter, cluster = _start(lab, disk, algorithm=algorithm, net={"without_arbiter": 0})
    split(cluster, 1, 2)
    if how == "killed_after_restart":
        arbiter.stop()
        arbiter.start()
        assert _trusted_its_records(arbiter), arbiter.log
    cluster.wait_votes({1: "ACK", 2: "NACK"})

    if how == "full":
        with disk.full():
            arbiter.stop()
    elif how.startswith("killed_at"):
        _attach_killer(arbiter, "/^rename" if how == "killed_at_record" else "pwrite64")
        arbiter.meant_to_run = False
        assert arbiter.process.stop() == -signal.SIGKILL
    else:
        arbiter.kill()
    cluster.block_arbiter(1)
    start = now_ns()
    arbiter.start()
    assert not _trusted_its_records(arbiter), arbiter.log
    cluster.wait_quorate([2], not_quorate=[1])
    assert (now_ns() - start) / 1e6 > DEFAULT_LEASE_MS, "the loser has waited for a whole lease"
    check_no_overlap(lab)
    cluster.heal()
    cluster.wait_all()


@pytest.mark.ci
@pytest.mark.parametrize("call", ["openat", "getdents64", "read"])
def test_disk_read_error_at_start__grant_is_restored_or_a_grace_period_follows(lab, call):
    """Each such call on the state directory fails in turn, in a start that finds the record of a vote."""
    arbiter = lab.arbiter(options=["-s", "off"])
    state, trace = f"{RUN_DIR}/state", arbiter.host.path("log", "trace")
    strace = ["/usr/bin/strace", "-D", "-o", "/var/log/trace", f"--trace={call}"]
    strace += [f"--trace-path={state}{name}" for name in ("", "/marker", "/cluster-alpha.grants")]
    lab.wires.attach("arb", 100)
    for number in itertools.count(1):
        with qnet.Probe(arbiter.address) as node:
            node.join("alpha", 1, algorithm=qnet.LMS, heartbeat_ms=120000)
            node.send(qnet.lists([1]))
            node.wait_vote(qnet.ACK)
            arbiter.kill()
        arbiter.wrapper = [*strace, f"--inject={call}:error=EIO:when={number}"]
        arbiter.start()
        is_trusted, calls = _trusted_its_records(arbiter), trace.read_text()
        assert not is_trusted or '"expiring"' in arbiter.tool("-l", "--format=json").out, calls
        arbiter.wrapper = []
        arbiter.kill()
        arbiter.start()
        arbiter.know_all()
        if "INJECTED" not in calls:
            break
    assert number > 2 and is_trusted, "errors were injected, and only they cost the trust"
