# SPDX-License-Identifier: BSD-3-Clause
"""Each option of votequorum side by side: a cluster of upstream cores and one of ours go through the same events; the
upstream tools and clients must say the same about both at every step (lab/twins.py says what is compared, and how steps
are written)."""

import pytest

from lab.twins import Twins

from .. import OUR_CORE

pytestmark = [pytest.mark.busy, pytest.mark.mixes(*OUR_CORE)]


def _compare(lab, steps, **config):
    Twins(lab, device=False, **config).run(steps)


@pytest.mark.ci
def test_core_options_two_node__behaves_like_upstream(lab):
    """two_node, which implies wait_for_all: a start alone, a crash, a partition, clean exits, a restart alone."""
    _compare(
        lab,
        (
            ("boot 1", "1: no 2 1 1"),
            ("boot 2", "1,2: yes 2 2 1"),
            ("kill 2", "1: yes 2 1 1"),
            ("boot 2", "1,2: yes 2 2 1"),
            ("partition 1 | 2", "1,2: yes 2 1 1"),
            ("heal", "1,2: yes 2 2 1"),
            ("leave 1", "2: yes 2 1 1"),
            ("leave 2", ""),
            ("boot 1", "1: no 2 1 1"),
            ("boot 2", "1,2: yes 2 2 1"),
        ),
        nodes=2,
        quorum={"two_node": 1},
    )


def test_core_options_two_node_alone__behaves_like_upstream_without_wait_for_all(lab):
    """two_node that does not wait for all; two_node switched off and on again by reload."""
    _compare(
        lab,
        (
            ("boot 1", "1: yes 2 1 1"),
            ("boot 2", "1,2: yes 2 2 1"),
            ("reload 2: two_node: 1 -> two_node: 0", "1,2: yes 2 2 2"),
            ("kill 1", "2: no 2 1 2"),
            ("reload 2: two_node: 0 -> two_node: 1", "2: yes 2 1 1"),
            ("boot 1", "1,2: yes 2 2 1"),
        ),
        nodes=2,
        quorum={"two_node": 1, "wait_for_all": 0},
    )


def test_core_options_wait_for_all__behaves_like_upstream(lab):
    """wait_for_all: the first start, fewer than all after quorum was lost, a restart of all, a node that joins a
    quorate partition."""
    _compare(
        lab,
        (
            ("boot 1", "1: no 3 1 2"),
            ("boot 2", "1,2: no 3 2 2"),
            ("boot 3", "1,2,3: yes 3 3 2"),
            ("kill 3", "1,2: yes 3 2 2"),
            ("boot 3", "1,2,3: yes 3 3 2"),
            ("leave 3", "1,2: yes 3 2 2"),
            ("partition 1 | 2", "1,2: no 3 1 2"),
            ("heal", "1,2: no 3 2 2"),
            ("boot 3", "1,2,3: yes 3 3 2"),
            ("kill 1 2 3", ""),
            ("boot 2 3", "2,3: no 3 2 2"),
        ),
        nodes=3,
        quorum={"wait_for_all": 1},
    )


def test_core_options_wait_for_all_cancelled__applies_again_after_quorum_is_lost(lab):
    """Waiting for all is cancelled by a key on one node; it begins again when quorum is lost."""
    _compare(
        lab,
        (
            ("boot 1", "1: no 3 1 2"),
            ("boot 2", "1,2: no 3 2 2"),
            ("key 2: quorum.cancel_wait_for_all u8 1", "1,2: yes 3 2 2"),
            ("boot 3", "1,2,3: yes 3 3 2"),
            ("leave 2", "1,3: yes 3 2 2"),
            ("leave 1", "3: no 3 1 2"),
            ("boot 1", "1,3: no 3 2 2"),
            ("tool 1: -e 4", "1,3: no 4 2 3"),
            ("key 3: quorum.cancel_wait_for_all u8 1", "1,3: yes 3 2 2"),
        ),
        nodes=3,
        quorum={"wait_for_all": 1},
    )


_WINDOW = {"last_man_standing": 1, "last_man_standing_window": 3000}


def test_core_options_last_man_standing__expected_votes_follow_the_membership(lab):
    """last_man_standing: expected votes fall after the window, and rise when nodes return."""
    _compare(
        lab,
        (
            ("boot 1 2 3 4", "1,2,3,4: yes 4 4 3"),
            ("leave 4", "1,2,3: yes 3 3 2"),
            ("kill 3", "1,2: yes 2 2 2"),
            ("boot 3", "1,2,3: yes 3 3 2"),
            ("leave 3", "1,2: yes 2 2 2"),
            ("leave 2", "1: no 2 1 2"),
        ),
        nodes=4,
        quorum=_WINDOW,
    )


def test_core_options_last_man_standing_window__delays_the_fall_of_expected_votes(lab):
    """last_man_standing: within the window expected votes do not change."""
    _compare(
        lab,
        (
            ("boot 1 2 3 4", "1,2,3,4: yes 4 4 3"),
            ("leave 4", "1,2,3: yes 4 3 3"),
        ),
        nodes=4,
        quorum={**_WINDOW, "last_man_standing_window": 60000},
    )


def test_core_options_last_man_standing_tie__last_node_keeps_quorum(lab):
    """last_man_standing with auto_tie_breaker and wait_for_all: down to the last one."""
    _compare(
        lab,
        (
            ("boot 1 2 3 4", "1,2,3,4: yes 4 4 3"),
            ("leave 4", "1,2,3: yes 3 3 2"),
            ("leave 3", "1,2: yes 2 2 2"),
            ("leave 2", "1: yes 1 1 1"),
            ("boot 2", "1,2: yes 2 2 2"),
        ),
        nodes=4,
        quorum={**_WINDOW, "wait_for_all": 1, "auto_tie_breaker": 1},
    )


def test_core_options_last_man_standing_votes__is_off_if_a_node_has_several_votes(lab):
    """last_man_standing is switched off where a node has more than one vote."""
    _compare(
        lab,
        (
            ("boot 1 2 3", "1,2,3: yes 4 4 3"),
            ("leave 3", "1,2: yes 4 3 3"),
            ("hold 4", "1,2: yes 4 3 3"),
        ),
        nodes=3,
        votes={1: 2},
        quorum=_WINDOW,
    )


def test_core_options_tie_breaker_lowest__lowest_node_wins_an_even_split(lab):
    """auto_tie_breaker, lowest: an even split, less than half, the favourites crash."""
    _compare(
        lab,
        (
            ("boot 1 2 3 4", "1,2,3,4: yes 4 4 3"),
            ("partition 1 2 | 3 4", "1,2: yes 4 2 3; 3,4: no 4 2 3"),
            ("heal", "1,2,3,4: yes 4 4 3"),
            ("partition 1 | 2 3 4", "1: no 4 1 3; 2,3,4: yes 4 3 3"),
            ("heal", "1,2,3,4: yes 4 4 3"),
            ("kill 1 2", "3,4: no 4 2 3"),
        ),
        nodes=4,
        quorum={"auto_tie_breaker": 1},
    )


def test_core_options_tie_breaker_highest__highest_node_wins_an_even_split(lab):
    """auto_tie_breaker, highest: two nodes, a partition, crashes, restarts alone."""
    _compare(
        lab,
        (
            ("boot 1", "1: no 2 1 2"),
            ("boot 2", "1,2: yes 2 2 2"),
            ("partition 1 | 2", "1: no 2 1 2; 2: yes 2 1 2"),
            ("heal", "1,2: yes 2 2 2"),
            ("kill 1", "2: yes 2 1 2"),
            ("boot 1", "1,2: yes 2 2 2"),
            ("kill 2", "1: no 2 1 2"),
        ),
        nodes=2,
        quorum={"auto_tie_breaker": 1, "auto_tie_breaker_node": "highest"},
    )


def test_core_options_tie_breaker_list__first_listed_member_wins_an_even_split(lab):
    """auto_tie_breaker with a list of nodes: the first listed node that was present decides."""
    _compare(
        lab,
        (
            ("boot 1 2 3 4", "1,2,3,4: yes 4 4 3"),
            ("partition 1 2 | 3 4", "1,2: yes 4 2 3; 3,4: no 4 2 3"),
            ("heal", "1,2,3,4: yes 4 4 3"),
            ("partition 1 3 | 2 4", "1,3: no 4 2 3; 2,4: yes 4 2 3"),
            ("heal", "1,2,3,4: yes 4 4 3"),
            ("leave 2", "1,3,4: yes 4 3 3"),
            ("partition 1 | 3 4", "1: no 4 1 3; 3,4: yes 4 2 3"),
        ),
        nodes=4,
        quorum={"auto_tie_breaker": 1, "auto_tie_breaker_node": "2 3"},
    )


def test_core_options_tie_breaker_odd__is_off_with_an_odd_number_of_votes(lab):
    """auto_tie_breaker is switched off where the sum of the votes is odd."""
    _compare(
        lab,
        (
            ("boot 1 2 3", "1,2,3: yes 3 3 2"),
            ("leave 3", "1,2: yes 3 2 2"),
            ("leave 2", "1: no 3 1 2"),
        ),
        nodes=3,
        quorum={"auto_tie_breaker": 1},
    )


def test_core_options_tie_breaker_and_two_node__two_node_is_switched_off(lab):
    """auto_tie_breaker switches two_node off."""
    _compare(
        lab,
        (
            ("boot 1 2", "1,2: yes 2 2 2"),
            ("kill 2", "1: yes 2 1 2"),
            ("boot 2", "1,2: yes 2 2 2"),
            ("leave 1", "2: no 2 1 2"),
            ("boot 1", "1,2: yes 2 2 2"),
            ("reload 1: token: 1000 -> token: 1100", "1,2: yes 2 2 2"),
            ("reload 1: two_node: 1 -> two_node: 0", "1,2: yes 2 2 2"),
            ("reload 1: two_node: 0 -> two_node: 1", "1,2: yes 2 2 2"),
        ),
        nodes=2,
        quorum={"auto_tie_breaker": 1, "two_node": 1},
    )


def test_core_options_downscale__only_a_clean_shutdown_lowers_expected_votes(lab):
    """allow_downscale: a node that leaves cleanly is no longer expected, one that crashes is."""
    _compare(
        lab,
        (
            ("boot 1 2 3 4", "1,2,3,4: yes 4 4 3"),
            ("leave 4", "1,2,3: yes 3 3 3"),
            ("boot 4", "1,2,3,4: yes 4 4 3"),
            ("shutdown 2", "1,3,4: yes 3 3 3"),
            ("kill 4", "1,3: no 3 2 3"),
        ),
        nodes=4,
        quorum={"allow_downscale": 1},
    )


def test_core_options_expected__votes_set_at_run_time_act_as_with_upstream(lab):
    """Expected votes set at run time: too many, too few, fewer, more; they rise when nodes return."""
    _compare(
        lab,
        (
            ("boot 1 2 3", "1,2,3: yes 3 3 2"),
            ("tool 1: -e 6", "1,2,3: yes 3 3 2"),
            ("tool 1: -e 5", "1,2,3: yes 5 3 3"),
            ("leave 3", "1,2: no 5 2 3"),
            ("tool 2: -e 1", "1,2: no 5 2 3"),
            ("tool 2: -e 2", "1,2: yes 2 2 2"),
            ("boot 3", "1,2,3: yes 3 3 2"),
            ("kill 3", "1,2: yes 3 2 2"),
        ),
        nodes=3,
    )


def test_core_options_expected_configured__reload_lowers_expected_votes(lab):
    """expected_votes in the configuration: more than there are nodes, then as many, by reload."""
    _compare(
        lab,
        (
            ("boot 1 2", "1,2: no 5 2 3"),
            ("boot 3", "1,2,3: yes 5 3 3"),
            ("reload 1: expected_votes: 5 -> expected_votes: 3", "1,2,3: yes 3 3 2"),
            ("leave 3", "1,2: yes 3 2 2"),
        ),
        nodes=3,
        quorum={"expected_votes": 5},
    )


def test_core_options_expected_late__staggered_reload_lowers_the_votes_on_all_nodes(lab):
    """expected_votes lowered by a reload that one node reads before the others: in the end all nodes have the lower
    value."""
    _compare(
        lab,
        (
            ("boot 1 2 3", "1,2,3: yes 5 3 3"),
            ("reload-late 1 by 3: expected_votes: 5 -> expected_votes: 3", "1,2,3: yes 3 3 2"),
            ("leave 2", "1,3: yes 3 2 2"),
        ),
        nodes=3,
        quorum={"expected_votes": 5},
    )


def test_core_options_expected_too_few__expected_votes_rise_as_nodes_join(lab):
    """expected_votes in the configuration, fewer than the nodes: they rise."""
    _compare(
        lab,
        (
            ("boot 1", "1: no 2 1 2"),
            ("boot 2", "1,2: yes 2 2 2"),
            ("boot 3", "1,2,3: yes 3 3 2"),
            ("leave 1", "2,3: yes 3 2 2"),
        ),
        nodes=3,
        quorum={"expected_votes": 2},
    )


def test_core_options_expected_tracking__expected_votes_never_fall(lab):
    """expected_votes_tracking: expected votes rise and never fall. (On disk: docs/spec/votequorum.md section 8.)"""
    _compare(
        lab,
        (
            ("boot 1", "1: no 3 1 2"),
            ("boot 2 3", "1,2,3: yes 3 3 2"),
            ("tool 1: -e 5", "1,2,3: yes 5 3 3"),
            ("tool 1: -e 4", "1,2,3: yes 5 3 3"),
            ("leave 3", "1,2: no 5 2 3"),
            ("tool 2: -e 2", "1,2: no 5 2 3"),
        ),
        nodes=3,
        quorum={"expected_votes_tracking": 1},
    )


def test_core_options_votes__configured_votes_count_as_with_upstream(lab):
    """Votes in the configuration, also none; changed by reload."""
    _compare(
        lab,
        (
            ("boot 1 2", "1,2: yes 5 4 3"),
            ("boot 3", "1,2,3: yes 5 5 3"),
            ("boot 4", "1,2,3,4: yes 5 5 3"),
            ("partition 1 | 2 3 4", "1: yes 5 3 3; 2,3,4: no 5 2 3"),
            ("heal", "1,2,3,4: yes 5 5 3"),
            ("reload 4: quorum_votes: 0 -> quorum_votes: 2", "1,2,3,4: yes 7 7 4"),
            ("leave 1", "2,3,4: yes 7 4 4"),
        ),
        nodes=4,
        votes={1: 3, 4: 0},
    )


def test_core_options_votes_set__run_time_votes_last_until_a_restart(lab):
    """A node's votes set at run time, locally, remotely, and for no node; a node forgets them when it restarts."""
    _compare(
        lab,
        (
            ("boot 1 2 3", "1,2,3: yes 3 3 2"),
            ("tool 1: -v 3 -n 2", "1,2,3: yes 5 5 3"),
            ("tool 1: -v 2 -n 1", "1,2,3: yes 6 6 4"),
            ("tool 1: -v 2 -n 7", "1,2,3: yes 6 6 4"),
            ("kill 3", "1,2: yes 6 5 4"),
            ("boot 3", "1,2,3: yes 6 6 4"),
            ("leave 2", "1,3: no 6 3 4"),
        ),
        nodes=3,
    )


def test_core_options_ends__crashes_and_shutdowns_count_as_with_upstream(lab):
    """All ways to end: crash, SIGTERM, corosync-cfgtool -H and -k; and how the others see them."""
    _compare(
        lab,
        (
            ("boot 1 2 3 4", "1,2,3,4: yes 4 4 3"),
            ("order 4 from 1", "1,2,3: yes 4 3 3"),
            ("boot 4", "1,2,3,4: yes 4 4 3"),
            ("shutdown 3", "1,2,4: yes 4 3 3"),
            ("leave 2", "1,4: no 4 2 3"),
            ("boot 2", "1,2,4: yes 4 3 3"),
            ("kill 1 2", "4: no 4 1 3"),
        ),
        nodes=4,
    )


def test_core_options_keys__run_time_changes_act_as_with_upstream(lab):
    """Configuration that clients may change at run time, on one node."""
    _compare(
        lab,
        (
            ("boot 1 2 3", "1,2,3: yes 3 3 2"),
            ("key 1: nodelist.node.1.quorum_votes u32 3", "1,2,3: yes 3 3 2"),
            ("key 2: nodelist.node.1.quorum_votes u32 3", "1,2,3: yes 3 3 2"),
            ("key 1: quorum.expected_votes u32 5", "1,2,3: yes 5 3 3"),
            ("key 1: quorum.two_node u8 1", "1,2,3: yes 5 3 3"),
            ("key 1: quorum.wait_for_all u8 1", "1,2,3: yes 5 3 3"),
            ("key 1: quorum.votes u32 4", "1,2,3: yes 5 3 3"),
        ),
        nodes=3,
    )
