# SPDX-License-Identifier: BSD-3-Clause
"""Our device at untidy sites: a name with dead addresses, a slow line, a name server that fails or changes its answer.

These lines have a fixed delay, and lose packets only when told to. tests/bench/slow_line.py has real uploads and random
loss, whose outcome is a matter of chance.
"""

import pytest

from lab import doctor, untidy
from lab.names import Names
from lab.our_device import (
    DEFAULT_LEASE_MS,
    check_no_overlap,
    reconnections,
    split,
    status,
    wait_attached,
    wait_cast,
    zombies,
)
from lab.untidy import ABSENT_4, CLOSED_4, LIVE_4, LIVE_6, MOVED_4, NO_ROUTE_6, SILENT_4, SILENT_6, Site
from lab.wait import now_ns, wait_for


def _start(lab, site, **config):
    lab.arbiter().know_all()
    cluster, lines = site.build(lab, **config)
    cluster.start()
    cluster.wait_all()
    return cluster, lines


def _split_in_halves(cluster):
    """Returns the winners."""
    ids = list(cluster.nodes)
    winners, losers = ids[: len(ids) // 2], ids[len(ids) // 2 :]
    cluster.partition(winners, losers)
    cluster.wait_quorate(winners, not_quorate=losers)
    return winners


@pytest.mark.parametrize(
    "other, nodes", [pytest.param(NO_ROUTE_6, 2, marks=pytest.mark.ci), (SILENT_6, 2), (LIVE_6, 2), (NO_ROUTE_6, 4)]
)
def test_device_slow_session__is_kept_although_the_name_has_another_address(lab, other, nodes):
    """Answers take more than half of the lease, as after a lost packet behind a full queue."""
    cluster, lines = _start(lab, Site((LIVE_4, other), 20), nodes=nodes)
    winners = _split_in_halves(cluster)
    lease_ms = status(cluster.nodes[1])["vote"]["lease_left_ms"]
    before = reconnections(cluster.nodes[1])
    lines[1].delay(0.17 * lease_ms)  # TCP suspects a loss, so that an echo can take two round trips
    cluster.hold("the line is slow", winners, 1.5 * lease_ms / 1000)
    assert reconnections(cluster.nodes[1]) == before


def test_device_short_lease__rides_out_lost_packets_although_the_name_has_another_address(lab):
    """With SBD's timeouts and a round trip of 300 ms, half of the lease is too short for a new connection."""
    cluster, lines = _start(lab, Site((LIVE_4, NO_ROUTE_6), 300), sync_timeout_ms=untidy.SBD_SYNC_TIMEOUT_MS)
    split(cluster, 1, 2)
    for _ in range(3):
        lines[1].delay(550)  # about what a retransmission costs
        cluster.hold("answers are late", [1], 2)
        lines[1].delay(150)
        cluster.hold("the line has recovered", [1], 2)
    assert reconnections(cluster.nodes[1]) == 0


@pytest.mark.parametrize("host", [LIVE_4, f"{SILENT_4},{LIVE_4}"], ids=["address", "list"])
def test_device_very_slow_line__reconnects(lab, host):
    cluster, lines = _start(lab, Site((), 20), host=host)
    lines[1].delay(1250)
    lab.the_arbiter.stop()
    lab.the_arbiter.start()
    wait_cast(cluster.nodes[1], "no")
    wait_cast(cluster.nodes[1], "yes", 40)


def test_device_dead_addresses__cost_no_quorum_when_the_arbiter_restarts(lab):
    cluster, _ = _start(lab, Site((SILENT_6, NO_ROUTE_6, SILENT_4, ABSENT_4, CLOSED_4, LIVE_4), 100))
    start = split(cluster, 1, 2)
    lab.the_arbiter.kill()
    lab.the_arbiter.start()
    cluster.hold("the lease from before the restart runs out", [1], DEFAULT_LEASE_MS / 1000)
    cluster.check_quorate_since([1], start)
    check_no_overlap(lab)


def test_device_dark_line_and_dns__does_not_wait_for_the_lookup(lab):
    """The line returns just after a lookup has begun, which the resolver would repeat only after 5 s."""
    cluster, _ = _start(lab, Site((LIVE_4,)))
    node = cluster.nodes[1]
    names = Names(node.host, "silent")
    split(cluster, 1, 2)
    cluster.block_arbiter(1, 2)
    wait_cast(node, "no")
    cluster.hold("the line is dark", [], 1.5)
    start = now_ns()
    cluster.heal_arbiter(1)
    names.say(LIVE_4)
    wait_for("the connection", lambda: reconnections(node), 20)
    lab.check_took("reconnecting", (now_ns() - start) / 1e6, 2000, start)
    cluster.wait_quorate([1], not_quorate=[2])


def test_device_router_ignores_aaaa__votes_after_the_slow_lookup(lab):
    """glibc then needs 15 s, which is longer than connect_timeout."""
    lab.arbiter().know_all()
    cluster, _ = Site((LIVE_4,)).build(lab)
    for node in cluster.nodes.values():
        Names(node.host, f"no-aaaa {LIVE_4}")
    cluster.start()
    for node in cluster.nodes.values():
        wait_attached(node)
        wait_cast(node, "yes", 45)
        assert "the name service does not answer" in node.device.text(), "the lookup was not slow"
    wait_for("all lookups to be reaped", lambda: not any(map(zombies, cluster.nodes.values())), 10)


@pytest.mark.parametrize("nodes", [2, 4])
def test_device_moved_by_dns__all_nodes_leave_the_old_arbiter_that_still_runs(lab, nodes):
    """The record changes while attempts at the old address are open. When the line returns, none of them may win."""
    cluster, _ = _start(lab, Site((LIVE_4, LIVE_6)), nodes=nodes)
    new = untidy.second_arbiter(lab)
    servers = [Names(node.host, f"{LIVE_4} {LIVE_6}") for node in cluster.nodes.values()]
    cluster.block_arbiter(*cluster.nodes)
    for node in cluster.nodes.values():
        wait_cast(node, "no")
    for server in servers:
        server.say(MOVED_4)
    wait_for("a whole lookup on each node", lambda: all(server.asked(MOVED_4) > 3 for server in servers), 20)
    for node in cluster.nodes.values():
        attempts = node.host.run(["/usr/bin/ss", "-tn", "state", "syn-sent"], ok=True).out
        assert LIVE_4 not in attempts and LIVE_6 not in attempts
    cluster.heal_arbiter(*cluster.nodes)
    wait_for("all nodes at the new arbiter", lambda: new.nodes_connected("alpha") == list(cluster.nodes), 20)
    assert all(status(node)["arbiter"]["address"].startswith(MOVED_4) for node in cluster.nodes.values())


def test_device_two_arbiters_behind_a_name__doctor_finds_both_beside_a_dead_address(lab):
    cluster, _ = _start(lab, Site((SILENT_6, LIVE_4, MOVED_4)))
    untidy.second_arbiter(lab)
    wait_attached(cluster.nodes[1])
    doctor.wait_finding(cluster.nodes[1], "second_arbiter", MOVED_4)
