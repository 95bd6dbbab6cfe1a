# SPDX-License-Identifier: BSD-3-Clause
"""Under lms, a side that has the vote and works keeps it against larger sides that did not have it."""

import pytest

from lab import pacemaker
from lab.cluster import QUORATE_S
from lab.programs import OUR_ARBITER, UPSTREAM_DEVICE
from lab.services import wait_says
from lab.wait import now_ns, wait_for

from .. import ANY_CORE, ANY_NODES

_LONGER_THAN_ARRIVAL_S = 12
"""A node that has just connected is refused for 5 s in any case. The vote must not move after that either."""


def _leave_n3_alone(cluster):
    for i in (1, 2):
        cluster.nodes[i].power_off()
    cluster.wait_quorate([3])
    cluster.wait_votes({3: "ACK"})


def _boot_without_link_to_n3(cluster, ids):
    for i in ids:
        cluster.lab.wires.plug_in(cluster.nodes[i].host.name)
    cluster.partition([1, 2], [3])
    for i in ids:
        cluster.nodes[i].restart_watcher()
        cluster.nodes[i].start()


def _boot_others_without_link_to_n3(cluster):
    _boot_without_link_to_n3(cluster, [1, 2])
    _wait_refused_together(cluster, [1, 2])


def _wait_refused_together(cluster, ids):
    watches = [cluster.nodes[i].watch for i in ids]
    wait_for(f"a ring of {ids}", lambda: all(watch.update().members == frozenset(ids) for watch in watches), QUORATE_S)
    cluster.wait_votes({i: "NACK" for i in ids})


def _let_losers_find_each_other(lab, **options):
    """Reboot the switch of three nodes. n1 wins while all are alone, and then n2 and n3 form a ring."""
    lab.arbiter()
    cluster = lab.cluster(algorithm="lms", nodes=3, **options)
    cluster.partition([1], [2], [3])
    cluster.wait_quorate([1], not_quorate=[2, 3])
    cluster.wait_votes({1: "ACK"})
    start = now_ns()
    cluster.partition([1], [2, 3])
    _wait_refused_together(cluster, [2, 3])
    cluster.hold("the losers have found each other", [1], _LONGER_THAN_ARRIVAL_S)
    cluster.check_quorate_since([1], start)
    return cluster


@pytest.mark.mixes(*ANY_NODES)
def test_lms_peers_return_apart__last_node_keeps_the_vote(lab):
    """n1 and n2 lose power, and return without their link to n3. Stopping Corosync on n3 then moves the vote."""
    lab.arbiter()
    cluster = lab.cluster(algorithm="lms", nodes=3)
    _leave_n3_alone(cluster)
    start = now_ns()
    _boot_others_without_link_to_n3(cluster)
    cluster.hold("the others are back", [3], _LONGER_THAN_ARRIVAL_S)
    cluster.check_quorate_since([3], start)
    cluster.nodes[3].stop()
    cluster.wait_quorate([1, 2])


@pytest.mark.mixes(*ANY_NODES)
def test_lms_old_refusal__makes_no_heir_of_a_node_that_was_off(lab):
    """While n3 is off, n1 reboots, and its ring of one is refused. Later n3 runs alone, with a lower ring number."""
    lab.arbiter()
    cluster = lab.cluster(algorithm="lms", nodes=3)
    one, two, three = cluster.nodes.values()
    three.stop()
    one.stop()
    cluster.wait_belief(2, [2])
    cluster.partition([1], [2], [3])
    one.start()
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    cluster.partition([1, 2], [3])
    cluster.wait_quorate([1, 2])
    cluster.wait_votes({1: "ACK", 2: "ACK"})
    one.stop()
    two.stop()
    three.start()
    cluster.wait_quorate([3])
    start = now_ns()
    one.start()
    two.start()
    _wait_refused_together(cluster, [1, 2])
    cluster.hold("the others are back", [3], _LONGER_THAN_ARRIVAL_S)
    cluster.check_quorate_since([3], start)


def test_lms_peers_return_under_pacemaker__service_stays_on_the_last_node(lab):
    """The same with a service on n3, which must neither stop there nor start elsewhere."""
    lab.arbiter()
    cluster = lab.cluster(algorithm="lms", nodes=3)
    manager = pacemaker.Pacemaker(cluster, on=3)
    _leave_n3_alone(cluster)
    manager.wait_settled(3, [3])
    _boot_others_without_link_to_n3(cluster)
    for i in (1, 2):
        pacemaker.start(cluster.nodes[i])
    wait_for("Pacemaker idle on n1 and n2", lambda: manager.is_idle([1, 2]), pacemaker.WAIT_S)
    cluster.hold("the others are back", [3], _LONGER_THAN_ARRIVAL_S)
    assert [i for i in cluster.nodes if manager.runs_on(i)] == [3]
    assert manager.interruptions(3) == 0


@pytest.mark.ci
@pytest.mark.mixes(*ANY_NODES)
def test_lms_switch_reboots__winner_keeps_the_vote_until_its_corosync_hangs(lab):
    """The losers find each other first, and stay without quorum. They take over when the winner's core hangs."""
    cluster = _let_losers_find_each_other(lab)
    cluster.nodes[1].hang_corosync()
    cluster.wait_quorate([2, 3])


@pytest.mark.mixes(*ANY_CORE)
def test_lms_arbiter_reboots_in_a_split__smaller_side_gets_the_vote_back(lab):
    """The arbiter forgets who had the vote, and goes by its record of the current nodes."""
    cluster = _let_losers_find_each_other(lab)
    lab.the_arbiter.power_off()
    cluster.wait_quorate([], not_quorate=[1, 2, 3])
    lab.the_arbiter.boot()
    cluster.wait_quorate([1], not_quorate=[2, 3])
    cluster.hold("the arbiter is back", [1], _LONGER_THAN_ARRIVAL_S)


@pytest.mark.mixes(*ANY_CORE)
def test_lms_arbiter_loses_its_record__side_that_claims_the_vote_keeps_it(lab):
    """n3 is off, and n4 ran last. The stale n1 and n2 are back, without their link to n4."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(algorithm="lms", nodes=4)
    for i in (1, 2, 3):
        cluster.nodes[i].stop()
    cluster.hold("the last node", [4], _LONGER_THAN_ARRIVAL_S)
    cluster.partition([1, 2], [3], [4])
    for i in (1, 2):
        cluster.nodes[i].start()
    _wait_refused_together(cluster, [1, 2])
    arbiter.power_off()
    records = list(arbiter.host.path("lib", "corosync-qnetd").glob("agreement-*"))
    assert records
    for path in records:
        path.unlink()
    cluster.wait_quorate([], not_quorate=[1, 2, 4])
    start = now_ns()
    arbiter.boot()
    cluster.wait_quorate([4], not_quorate=[1, 2])
    cluster.hold("the arbiter is back", [4], _LONGER_THAN_ARRIVAL_S)
    cluster.check_not_quorate_since([1, 2], start)


@pytest.mark.mixes(*ANY_CORE)
def test_lms_holder_waits_for_all__vote_moves_to_the_larger_side(lab):
    """n1 loses quorum while the arbiter is off. It gets the vote back, but wait_for_all keeps it from using it."""
    cluster = _let_losers_find_each_other(lab, wait_for_all=True)
    lab.the_arbiter.stop()
    cluster.wait_quorate([], not_quorate=[1, 2, 3])
    start = now_ns()
    lab.the_arbiter.start()
    cluster.wait_votes({1: "ACK"})
    cluster.wait_votes({1: "NACK", 2: "ACK", 3: "ACK"})
    cluster.check_not_quorate_since([1], start)


@pytest.mark.mixes(OUR_ARBITER, UPSTREAM_DEVICE)
def test_lms_upstream_holder_waits_for_all__vote_moves_to_the_larger_side(lab):
    """The nodes split while the arbiter is off, so wait_for_all blocks them all. n1 reaches the arbiter first, and gets
    a vote that it cannot use."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(algorithm="lms", nodes=3, wait_for_all=True)
    arbiter.stop()
    cluster.partition([1], [2, 3])
    cluster.wait_quorate([], not_quorate=[1, 2, 3])
    cluster.block_arbiter(2, 3)
    arbiter.start()
    cluster.wait_votes({1: "ACK"})
    cluster.heal_arbiter(2, 3)
    cluster.wait_votes({1: "NACK", 2: "ACK", 3: "ACK"})
    assert cluster.quorate() == []


def _refuse_n3(lab):
    lab.arbiter()
    cluster = lab.cluster(algorithm="lms", nodes=3)
    cluster.partition([1, 2], [3])
    cluster.wait_quorate([1, 2], not_quorate=[3])
    cluster.wait_votes({1: "ACK", 2: "ACK", 3: "NACK"})
    return cluster


def _wait_all_gone(lab):
    wait_for("all grants to end", lambda: "alpha" not in lab.the_arbiter.tool("-l").out, QUORATE_S)


def _check_vote_returns(cluster):
    cluster.wait_quorate([1, 2], not_quorate=[3])
    cluster.hold("the majority is back", [1, 2], _LONGER_THAN_ARRIVAL_S)


@pytest.mark.ci
@pytest.mark.mixes(*ANY_NODES)
def test_lms_majority_restarts_its_devices__gets_the_vote_back(lab):
    """n3 has a dead network port. It gets the vote only while the others' devices are stopped."""
    cluster = _refuse_n3(lab)
    for i in (1, 2):
        cluster.nodes[i].device.stop()
    cluster.wait_quorate([3], not_quorate=[1, 2])
    for i in (1, 2):
        cluster.nodes[i].start_device()
    _check_vote_returns(cluster)


@pytest.mark.mixes(*ANY_NODES)
def test_lms_all_lose_the_arbiter__majority_gets_the_vote_back(lab):
    """The refused n3 reconnects first, after the arbiter has seen all nodes go."""
    cluster = _refuse_n3(lab)
    cluster.block_arbiter(1, 2, 3)
    cluster.wait_quorate([], not_quorate=[1, 2, 3])
    _wait_all_gone(lab)
    cluster.heal_arbiter(3)
    cluster.wait_quorate([3])
    cluster.heal_arbiter(1, 2)
    _check_vote_returns(cluster)


def _let_n3_inherit(lab):
    cluster = _refuse_n3(lab)
    cluster.block_arbiter(1, 2)
    cluster.wait_quorate([3], not_quorate=[1, 2])
    return cluster


@pytest.mark.mixes(*ANY_NODES)
def test_lms_switch_of_the_majority_fails__majority_gets_the_vote_back(lab):
    """n1 and n2 lose the arbiter and each other, so they return as a new ring."""
    cluster = _let_n3_inherit(lab)
    cluster.partition([1], [2], [3])
    for i in (1, 2):
        watch = cluster.nodes[i].watch
        wait_for(f"n{i} to be alone", lambda: watch.update().members == {i}, QUORATE_S)
    cluster.partition([1, 2], [3])
    cluster.heal_arbiter(1, 2)
    _check_vote_returns(cluster)


@pytest.mark.mixes(*ANY_NODES)
@pytest.mark.parametrize("fenced", [[1], [1, 2]], ids=["one", "both"])
def test_lms_majority_reboots__gets_the_vote_back(lab, fenced):
    """While n3 has the vote, it fences the others, or one of them."""
    cluster = _let_n3_inherit(lab)
    for i in fenced:
        cluster.nodes[i].power_off()
    _boot_without_link_to_n3(cluster, fenced)
    cluster.heal_arbiter(1, 2)
    _check_vote_returns(cluster)


@pytest.mark.mixes(*ANY_NODES)
def test_lms_majority_is_shut_down_in_turn__gets_the_vote_back(lab):
    """The last holder is a single node, like the heir."""
    cluster = _refuse_n3(lab)
    cluster.nodes[1].stop()
    wait_for("n2 to be alone", lambda: cluster.nodes[2].watch.update().members == {2}, QUORATE_S)
    cluster.wait_quorate([2], not_quorate=[3])
    cluster.nodes[2].stop()
    cluster.wait_quorate([3])
    for i in (1, 2):
        cluster.nodes[i].start()
    _check_vote_returns(cluster)


@pytest.mark.mixes(*ANY_NODES)
def test_lms_all_links_return__holder_keeps_quorum_until_the_rings_merge(lab):
    """n1 and n2 reach the arbiter a moment before they reach n3."""
    cluster = _let_n3_inherit(lab)
    start = now_ns()
    cluster.heal_arbiter(1, 2)
    wait_for("n1 and n2 to connect", lambda: lab.the_arbiter.tool("-l").out.count("Node ID") == 3, QUORATE_S)
    cluster.heal()
    cluster.wait_all()
    cluster.check_quorate_since([3], start)


@pytest.mark.mixes(*ANY_CORE)
def test_lms_arbiter_line_goes_dark__stale_majority_gets_no_vote(lab):
    """The holder's connection times out first. The others are silent too, and must not become current."""
    cluster = _let_losers_find_each_other(lab)
    cluster.block_arbiter(1)
    cluster.hold("the holder's lease", [1], 1.5)
    cluster.block_arbiter(2, 3)
    _wait_all_gone(lab)
    start = now_ns()
    cluster.heal_arbiter(1, 2, 3)
    cluster.wait_quorate([1], not_quorate=[2, 3])
    cluster.hold("the line is back", [1], _LONGER_THAN_ARRIVAL_S)
    cluster.check_not_quorate_since([2, 3], start)


def test_lms_majority_returns_to_a_lone_starter__is_told_that_the_winner_is_stale(lab):
    """n3 starts alone after the others have run without it. It was never refused, so it keeps the vote. The advice
    then moves it."""
    lab.arbiter()
    cluster = lab.cluster(algorithm="lms", nodes=3)
    cluster.nodes[3].stop()
    cluster.wait_quorate([1, 2])
    cluster.hold("the majority", [1, 2], _LONGER_THAN_ARRIVAL_S)
    for i in (1, 2):
        cluster.nodes[i].stop()
    cluster.partition([1, 2], [3])
    cluster.nodes[3].start()
    cluster.wait_quorate([3])
    for i in (1, 2):
        cluster.nodes[i].start()
    _wait_refused_together(cluster, [1, 2])
    cluster.hold("the others are back", [3], _LONGER_THAN_ARRIVAL_S)
    for where in (cluster.nodes[1], lab.the_arbiter):
        wait_says(where, "n3 may be stale", "shut n3 down")
    cluster.nodes[3].stop()
    cluster.wait_quorate([1, 2])


def test_lms_with_wait_for_all__is_healthy(lab):
    lab.arbiter()
    cluster = lab.cluster(algorithm="lms", nodes=3, wait_for_all=True)
    wait_says(cluster.nodes[1], "If any one node or the arbiter fails, the others keep quorum.")
    wait_says(cluster.nodes[1], "Yes.", command="can-stop")
