# SPDX-License-Identifier: BSD-3-Clause
"""LAN partitions, healed again: every algorithm and tie-breaker, two and four nodes."""

import pytest

from lab.programs import ALL_OURS, OUR_DEVICE
from lab.wait import now_ns

from .. import ANY_MIX, ANY_NODES


def _partition_and_heal(lab, groups, winner, **config):
    """Partition the LAN into `groups`, expect the one at index `winner` to stay quorate, heal."""
    lab.arbiter()
    cluster = lab.cluster(**config)
    start = now_ns()
    cluster.partition(*groups)
    losers = [i for index, group in enumerate(groups) if index != winner for i in group]
    cluster.wait_quorate(groups[winner] if winner is not None else [], not_quorate=losers)
    if winner is not None:
        cluster.wait_votes({i: "ACK" for i in groups[winner]} | {i: "NACK" for i in losers})
        cluster.check_quorate_since(groups[winner], start)
    cluster.heal()
    cluster.wait_all()


_ONE = ([1], [2])
_TWO = ([1, 2], [3, 4])


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize(
    "algorithm, tie_breaker",
    [
        pytest.param("ffsplit", "lowest", marks=[pytest.mark.check, pytest.mark.sanitized(mix=ALL_OURS)]),
        pytest.param("ffsplit", "highest", marks=pytest.mark.ci(mix=OUR_DEVICE)),
        ("ffsplit", 2),
        ("lms", "lowest"),
        pytest.param("lms", "highest", marks=pytest.mark.check(mix=ALL_OURS)),
        ("lms", 2),
    ],
)
def test_two_nodes_split__tie_breaker_picks_the_winner(lab, algorithm, tie_breaker):
    """After a LAN partition, only the node that the tie-breaker prefers is quorate; healed, both are."""
    winner = 0 if tie_breaker == "lowest" else 1
    _partition_and_heal(lab, _ONE, winner, algorithm=algorithm, tie_breaker=tie_breaker)


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize(
    "algorithm, tie_breaker",
    [
        pytest.param("ffsplit", "lowest", marks=pytest.mark.check),
        ("ffsplit", "highest"),
        ("ffsplit", 2),
        ("ffsplit", 3),
        ("lms", "lowest"),
        ("lms", "highest"),
    ],
)
def test_four_nodes_split__tie_breaker_picks_the_winner(lab, algorithm, tie_breaker):
    """Four nodes split two and two: the partition with the node that the tie-breaker prefers is quorate."""
    winner = 0 if tie_breaker in ("lowest", 2) else 1
    _partition_and_heal(lab, _TWO, winner, nodes=4, algorithm=algorithm, tie_breaker=tie_breaker)


@pytest.mark.mixes(*ANY_NODES)
@pytest.mark.parametrize("tie_breaker", [pytest.param(2, marks=pytest.mark.ci), 3])
def test_four_lms_node_id__partition_of_the_named_node_wins(lab, tie_breaker):
    """The same with lms and a node ID as tie-breaker. Upstream's arbiter would send ACK only to the named node."""
    winner = 0 if tie_breaker == 2 else 1
    _partition_and_heal(lab, _TWO, winner, nodes=4, algorithm="lms", tie_breaker=tie_breaker)


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_two_2nodelms_lowest__lowest_node_wins_the_split(lab):
    """Two nodes, 2nodelms, tie-breaker lowest: as lms."""
    _partition_and_heal(lab, _ONE, 0, algorithm="2nodelms")


@pytest.mark.mixes(*ANY_MIX)
def test_two_2nodelms_highest__highest_node_wins_the_split(lab):
    """Two nodes, 2nodelms, tie-breaker highest: as lms."""
    _partition_and_heal(lab, _ONE, 1, algorithm="2nodelms", tie_breaker="highest")


@pytest.mark.mixes(*ANY_MIX)
def test_two_ffsplit_udpu__split_is_decided_as_over_knet(lab):
    """Two nodes over udpu instead of knet: the transport makes no difference."""
    _partition_and_heal(lab, _ONE, 0, transport="udpu")


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_four_ffsplit_three_way__pair_wins_over_single_nodes(lab):
    """Four nodes split into {1} {2} {3,4}: the exact half wins over the single nodes."""
    _partition_and_heal(lab, ([1], [2], [3, 4]), 2, nodes=4)


@pytest.mark.mixes(*ANY_MIX)
def test_four_lms_three_way__largest_partition_wins(lab):
    """Four nodes, lms, split into {1} {2} {3,4}: the largest part wins, not the tie-breaker."""
    _partition_and_heal(lab, ([1], [2], [3, 4]), 2, nodes=4, algorithm="lms")


@pytest.mark.mixes(*ANY_MIX)
def test_four_lms_one_three__larger_partition_beats_the_tie_breaker(lab):
    """Four nodes, lms, split into {1} {2,3,4}: size beats the tie-breaker."""
    _partition_and_heal(lab, ([1], [2, 3, 4]), 1, nodes=4, algorithm="lms")


@pytest.mark.mixes(*ANY_MIX)
def test_three_lms_single__tie_breaker_picks_one_of_three_isolated_nodes(lab):
    """Three nodes, lms, split into single ones: the tie-breaker decides, one node goes on."""
    _partition_and_heal(lab, ([1], [2], [3]), 0, nodes=3, algorithm="lms")


@pytest.mark.mixes(*ANY_MIX)
def test_three_lms_one_two__larger_partition_beats_the_tie_breaker(lab):
    """Three nodes, lms, split into {1} {2,3}: size beats the tie-breaker."""
    _partition_and_heal(lab, ([1], [2, 3]), 1, nodes=3, algorithm="lms")


@pytest.mark.mixes(*ANY_MIX)
def test_three_ffsplit_one_two__larger_partition_gets_the_vote(lab):
    """Three nodes, ffsplit (odd, not recommended): two of three need the arbiter's vote and get it."""
    _partition_and_heal(lab, ([1], [2, 3]), 1, nodes=3)


@pytest.mark.mixes(*ANY_MIX)
def test_two_lms_wait_for_all__split_is_decided_as_usual(lab):
    """Two nodes, lms with wait_for_all: a LAN partition is decided as without it."""
    _partition_and_heal(lab, _ONE, 0, algorithm="lms", wait_for_all=True)


@pytest.mark.mixes(*ANY_MIX)
def test_four_ffsplit_nobody__no_isolated_node_has_quorum(lab):
    """Four nodes split into single ones: nobody holds half, nobody is quorate."""
    _partition_and_heal(lab, ([1], [2], [3], [4]), None, nodes=4)


@pytest.mark.mixes(*ANY_MIX)
def test_four_ffsplit_one_three__majority_beats_the_tie_breaker(lab):
    """Four nodes, ffsplit, split into {1} {2,3,4}: the majority wins although the tie-breaker is in the other part."""
    lab.arbiter()
    cluster = lab.cluster(nodes=4)
    cluster.partition([1], [2, 3, 4])
    cluster.wait_quorate([2, 3, 4], not_quorate=[1])
    cluster.heal()
    cluster.wait_all()


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_keep_active_partition__holder_keeps_the_vote_when_scores_become_equal(lab):
    """With keep-active-partition, a partition that won by score keeps the vote when scores are equal again, even
    against the tie-breaker."""
    lab.arbiter()
    cluster = lab.cluster(nodes=2, tie_breaker="lowest")
    lab.frozen_allowed_ms = cluster.disconnected_frozen_ms
    cluster.block_arbiter(1)
    cluster.wait_listed([2])
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.heal_arbiter(1)
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    cluster.hold("node 1 is back at the arbiter", [2], 2)
    cluster.heal()
    cluster.wait_all()
