# SPDX-License-Identifier: BSD-3-Clause
"""The arbiter is killed, stopped or restarted, or is swapped between ours and upstream's."""

import pytest

from lab.cluster import TOLERANCE_MS
from lab.programs import OUR_ARBITER, QUICK_START
from lab.wait import now_ns, pause_ms

from .. import ANY_MIX, ANY_NODES


def _end(arbiter, how):
    """End the arbiter: "killed", "stopped" (SIGTERM) or "shut_down" (by its tool)."""
    if how == "killed":
        arbiter.kill()
    elif how == "stopped":
        arbiter.stop()
    else:
        arbiter.shut_down()


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize("algorithm", ["ffsplit", "lms"])
@pytest.mark.parametrize("how", ["killed", "stopped", "shut_down"])
def test_arbiter_restarted_outside_split__nobody_loses_quorum(lab, how, algorithm):
    """The arbiter is restarted outside a split: nobody loses quorum, and the next split is decided as usual."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(algorithm=algorithm)
    start = now_ns()
    _end(arbiter, how)
    cluster.hold("the arbiter is away", [1, 2], 1.5)
    arbiter.start()
    cluster.wait_all()
    cluster.check_quorate_since([1, 2], start)
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])


def _in_split(lab, how, **config):
    arbiter = lab.arbiter()
    cluster = lab.cluster(**config)
    ids = list(cluster.nodes)
    half = len(ids) // 2
    winners, losers = ids[:half], ids[half:]
    cluster.partition(winners, losers)
    cluster.wait_quorate(winners, not_quorate=losers)
    start = now_ns()
    _end(arbiter, how)
    cluster.wait_quorate([], not_quorate=ids)
    arbiter.start()
    cluster.wait_quorate(winners, not_quorate=losers)
    cluster.check_not_quorate_since(losers, start)
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_NODES)
@pytest.mark.parametrize(
    "how, algorithm",
    [
        pytest.param("killed", "ffsplit", marks=[pytest.mark.check, pytest.mark.sanitized]),
        ("killed", "lms"),
        pytest.param("stopped", "ffsplit", marks=pytest.mark.threads),
        ("stopped", "lms"),
        ("shut_down", "ffsplit"),
        ("shut_down", "lms"),
    ],
)
def test_arbiter_restarted_in_split__same_partition_wins_again(lab, how, algorithm):
    """The arbiter is restarted during a split: the same partition is quorate again, the other never."""
    _in_split(lab, how, algorithm=algorithm)


@pytest.mark.mixes(*ANY_NODES)
def test_arbiter_killed_in_split_four__same_partition_wins_again(lab):
    """Four nodes, two and two: as with two nodes."""
    _in_split(lab, "killed", nodes=4)


@pytest.mark.ci
@pytest.mark.mixes(*ANY_NODES)
def test_restart_serves_the_old_holder_at_once(lab):
    """The holder of the vote is not the tie-breaker's choice. The arbiter is killed and restarted: it knows the holder,
    gives it the vote again without waiting for old leases to end, and does not give it to the favourite."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    lab.frozen_allowed_ms = cluster.disconnected_frozen_ms
    cluster.block_arbiter(1)
    cluster.wait_listed([2])
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.heal_arbiter(1)
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    start = now_ns()
    arbiter.kill()
    arbiter.start()
    cluster.wait_quorate([2], not_quorate=[1], deadline_s=6)
    cluster.hold("after the restart", [2], 2)
    cluster.check_not_quorate_since([1], start)


@pytest.mark.mixes(*ANY_NODES)
def test_restart_with_the_holder_gone__vote_moves_only_after_the_old_lease(lab):
    """The arbiter is killed during a split and the holder vanishes with it. After a restart it gives the vote to the
    other partition, but only when the vanished holder must have given up."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.block_arbiter(1)
    arbiter.kill()
    arbiter.start()
    cluster.wait_quorate([2], not_quorate=[1])


@pytest.mark.mixes(*ANY_MIX)
def test_frozen_arbiter_briefly__holder_keeps_quorum(lab):
    """The arbiter is stopped (SIGSTOP) during a split for less than the lease, or the device's timeout: nobody
    notices."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    start = now_ns()
    arbiter.freeze()
    cluster.hold("the arbiter is stopped", [1], 1.5)
    arbiter.thaw()
    cluster.hold("the arbiter goes on", [1], 1.5)
    cluster.check_quorate_since([1], start)
    cluster.wait_votes({1: "ACK", 2: "NACK"})


@pytest.mark.ci
@pytest.mark.mixes(*ANY_NODES)
def test_frozen_arbiter__resumes_without_causing_split_brain(lab):
    """During a split the arbiter is stopped (SIGSTOP) for longer than every lease, then continues: whatever it does
    then, there is no split brain, and the split is decided again."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    arbiter.freeze()
    cluster.wait_quorate([], not_quorate=[1, 2])
    arbiter.thaw()
    cluster.wait_one_quorate()


@pytest.mark.mixes(*ANY_MIX)
def test_swapped_outside_split__change_of_arbiter_costs_no_quorum(lab):
    """Upstream arbiter, ours, upstream again, with a running cluster: nobody loses quorum, and each decides a split
    alike."""
    arbiter = lab.arbiter("upstream")
    cluster = lab.cluster()
    for flavour in (lab.arbiter_flavour, "upstream"):
        start = now_ns()
        arbiter.stop()
        arbiter.start(flavour)
        cluster.wait_all()
        cluster.check_quorate_since([1, 2], start)
        cluster.partition([1], [2])
        cluster.wait_quorate([1], not_quorate=[2])
        cluster.heal()
        cluster.wait_all()


@pytest.mark.check(mix=OUR_ARBITER)
@pytest.mark.mixes(*ANY_NODES)
def test_swapped_in_split__our_arbiter_picks_the_same_winner_as_upstreams(lab):
    """The upstream arbiter is replaced by ours during a split: the same partition is quorate again, the other never."""
    arbiter = lab.arbiter("upstream")
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    start = now_ns()
    arbiter.stop()
    arbiter.start(lab.arbiter_flavour)
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.check_not_quorate_since([2], start)
    cluster.heal()
    cluster.wait_all()
    arbiter.stop()
    arbiter.start("upstream")
    cluster.wait_all()


@pytest.mark.mixes(*ANY_NODES)
def test_killed_again_and_again__arbiter_never_votes_for_the_other_partition(lab):
    """During a split the arbiter is killed ever sooner after its start, in the middle of connecting, deciding and
    recording. When it is finally left alone, it serves the partition that had the vote; the other never had it."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    start = now_ns()
    for life_ms in (700, 500, 350, 250, 180, 120, 80, 50, 30, 20, 10, 5):
        arbiter.kill()
        arbiter.start(expect_ready=False)
        pause_ms(life_ms)
    arbiter.kill()
    arbiter.start()
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.check_not_quorate_since([2], start)


@pytest.mark.ci
@pytest.mark.mixes(OUR_ARBITER, QUICK_START)
def test_relapse_repaired__arbiter_repeats_its_nack_when_a_withdrawn_vote_returns(lab):
    """The devices cast ACK after the LAN was partitioned but before the nodes notice: the loser's votequorum then turns
    its withdrawn vote on again (docs/spec/observed.md). The arbiter sees this and repeats its NACK: the relapse ends at
    once, not at the device's next poll."""
    arbiter = lab.arbiter()
    # The devices have to be back before the new rings form, which takes 13 s. Upstream's first sleeps for up to 4.5 s.
    cluster = lab.cluster(token_ms=6000)
    arbiter.stop()
    cluster.partition([1], [2])
    arbiter.start()
    cluster.wait_votes({1: "ACK", 2: "ACK"})
    lab.note("both devices have ACK for the old ring")
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.hold("the loser keeps quiet", [1], 3)
    for lasted in cluster.relapses_ms([2]):
        assert lasted <= TOLERANCE_MS, f"votequorum relapsed for {lasted:.0f} ms"


@pytest.mark.mixes(*ANY_MIX)
def test_two_clusters_apart__split_of_one_does_not_affect_the_other(lab):
    """Two clusters with different algorithms and tie-breakers use one arbiter: each is decided by its own rules, and a
    split of one does not affect the other."""
    lab.arbiter(options=["-s", "req"])
    alpha = lab.cluster(wait=False)
    beta = lab.cluster(wait=False, name="beta", first_host=10, algorithm="lms", tie_breaker="highest")
    alpha.wait_all()
    beta.wait_all()
    start = now_ns()
    alpha.partition([1], [2])
    alpha.wait_quorate([1], not_quorate=[2])
    beta.check_quorate_since([1, 2], start)
    beta.partition([1], [2])
    beta.wait_quorate([2], not_quorate=[1])
    alpha.heal()
    alpha.wait_all()
    beta.heal()
    beta.wait_all()
