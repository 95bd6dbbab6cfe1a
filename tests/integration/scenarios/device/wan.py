# SPDX-License-Identifier: BSD-3-Clause
"""Our device, default times, with a distant arbiter: a round trip of 50 ms, and a line that loses frames. The nodes
share a LAN."""

import pytest

from lab.our_device import check_no_overlap, leases_ended, reconnections, split, wan
from lab.wait import now_ns, pause_ms, wait_for

from .. import ANY_CORE

FAILOVER_MS = 8500
BLACKOUT_MS = 1500


def _check_round_trip(cluster):
    """Check that TCP itself has measured 50 ms."""
    for node in cluster.nodes.values():
        fastest_ms = min(node.round_trips_ms())
        assert fastest_ms >= 50, f"the fastest round trip of node {node.id} was {fastest_ms} ms"


def _isolated(cluster):
    """The favourite loses LAN and arbiter; returns how long it takes from then until the other partition is quorate."""
    start = now_ns()
    cluster.isolate_host(1)
    cluster.wait_quorate([2], not_quorate=[1])
    took_ms = (now_ns() - start) / 1e6
    cluster.lab.note(f"settled after {took_ms:.0f} ms")
    cluster.lab.check_took("time to settle", took_ms, FAILOVER_MS, start)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("flavour", [pytest.param("ours", marks=pytest.mark.ci), "upstream"])
def test_device_wan__distant_arbiter_decides_splits_in_time(lab, flavour):
    """At default timeouts, with the arbiter 50 ms away, a LAN partition leaves the favourite quorate without a gap.
    When it loses LAN and arbiter, the other node takes over within 8.5 s, and the two never both believe in quorum."""
    arbiter, cluster, _ = wan(lab, flavour)
    _check_round_trip(cluster)
    start = split(cluster, 1, 2)
    cluster.heal()
    cluster.wait_all()
    cluster.check_quorate_since([1], start)
    arbiter.wait_all_known()
    _isolated(cluster)
    check_no_overlap(lab)


@pytest.mark.parametrize("nodes", [2, 4])
def test_device_slow_line__reconnects_after_the_arbiter_has_restarted(lab, nodes):
    """The round trip grows to 800 ms, which is longer than the device's first attempts to connect."""
    arbiter, cluster, lines = wan(lab, seeds=range(nodes), nodes=nodes)
    for line in lines.values():
        line.delay(400)
    arbiter.stop()
    arbiter.start()
    cluster.wait_votes(dict.fromkeys(cluster.nodes, "ACK"), 45)


def _after_next_echo(line, delay_ms):
    """Return this long after the device has sent an echo, which is the first frame after a silence."""
    carried, since = line.carried, now_ns()
    while True:
        pause_ms(2)
        if line.carried != carried:
            if now_ns() - since > 150e6:
                pause_ms(delay_ms)
                return
            carried, since = line.carried, now_ns()


def _conversation(line):
    """Wait until echoes and answers go over the line again."""
    carried = line.carried
    wait_for("echoes and answers", lambda: line.carried > carried + 6, 20)


def _check_no_alarm(cluster, start_ns):
    """Check that since then node 1 was always quorate, and no device lost its arbiter or its lease."""
    cluster.check_quorate_since([1], start_ns)
    for node in cluster.nodes.values():
        assert leases_ended(node) == 0, f"false alarms of node {node.id}"
        assert reconnections(node) == 0, f"reconnections of node {node.id}"


@pytest.mark.mixes(*ANY_CORE)
def test_device_lossy__packet_loss_does_not_cost_the_vote(lab):
    """Our device, default times, arbiter 50 ms away. 2 % of the frames are lost in each direction while node 1 depends
    on the arbiter's vote: no false alarm. Then node 1 loses the arbiter for good: the other takes over, over the same
    line."""
    # With these seeds three of the first 60 frames of each node are lost, in both directions.
    arbiter, cluster, lines = wan(lab, seeds=(26, 71))
    start = split(cluster, 1, 2)
    for line in lines.values():
        line.lose(2)
    wait_for("three lost frames in each line", lambda: all(line.lost > 2 for line in lines.values()), 30)
    lab.note(f"lost {[line.lost for line in lines.values()]} of {[line.carried for line in lines.values()]} frames")
    arbiter.wait_all_known()
    _check_no_alarm(cluster, start)
    failover = now_ns()
    cluster.block_arbiter(1)
    cluster.wait_quorate([2], not_quorate=[1])
    took_ms = (now_ns() - failover) / 1e6
    lab.check_took("time to settle", took_ms, FAILOVER_MS, failover)
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_blackout__short_loss_of_the_line_does_not_cost_the_vote(lab):
    """Our device, default times, arbiter 50 ms away. The line of a node that depends on the arbiter's vote is dead for
    1.5 s, twice: from just before an echo leaves, and from just before its answer does. The vote stays. (By default TCP
    would wait for 1 s after four lost attempts, and be too late for the lease.)"""
    _, cluster, lines = wan(lab)
    start = split(cluster, 1, 2)
    for moment_ms in (430, 10):
        _after_next_echo(lines[1], moment_ms)
        lines[1].lose(100)
        pause_ms(BLACKOUT_MS)
        lines[1].lose(0)
        lab.note(f"node 1 had no line to the arbiter for {BLACKOUT_MS} ms")
        _conversation(lines[1])
    _check_no_alarm(cluster, start)
