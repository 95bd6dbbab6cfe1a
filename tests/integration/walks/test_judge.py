# SPDX-License-Identifier: BSD-3-Clause
"""Each rule of the judge catches a lie, and lets the truth pass."""

import collections
import datetime
import re

import pytest

from build_info import SRC
from lab.watch import Belief

from . import claims, judge, plan
from .plan import ARBITER, Act

pytestmark = pytest.mark.quick

_SPLIT, _STOP, _CRASH = Act("split", (1,)), Act("stop", (4,)), Act("crash", (4,))


def _judge(acts, casting, said=(), algorithm="ffsplit", current=None, awaited=0):
    """Four nodes do one act every 100 s. After each, the nodes in `casting` have the vote and quorum. With `current`,
    stale nodes wait, and those are the current ones while nobody has the vote."""
    walk = plan.Plan(4, algorithm, "ours", "vote" if current is None else "wait", "lowest", [[act] for act in acts])
    record = judge.Record(walk, [(0, walk.first_world())], claims=set(said))
    for number, act in enumerate(acts, 1):
        record.worlds.append((100 * number, record.worlds[-1][1].after(act)))
    for (time, world), nodes in zip(record.worlds, map(frozenset, [range(1, 5), *casting]), strict=True):
        recorded = frozenset(() if current is None else nodes or current)
        record.looks.append(judge.Look(time + 50, world, nodes, nodes, recorded, awaited))
        for node in world.lans:
            record.beliefs.setdefault(node, []).append((time, Belief(0, node in nodes, world.reached_by(node))))
            record.rings.setdefault(node, []).append((time, world.reached_by(node)))
    return judge.judge(record)


def _findings(*arguments, **options):
    """Returns the kinds of what the judge finds."""
    return list(dict(_judge(*arguments, **options)[0]))


def _iso(time):
    return datetime.datetime.fromtimestamp(time, datetime.timezone.utc).isoformat()


def _status(time, host, remedy="", vote=False, holders=None, events=(), what_if=(), quorate=None):
    """Unless `quorate` is given, this leaves out the claim about the node's own state."""
    status = {
        "cluster": {"quorate": quorate},
        "headline": {"text": "", "cause": None},
        "findings": [{"name": "no_quorum", "what": "", "evidence": None, "remedy": remedy}],
        "arbiter": {"vote": vote, "vote_holders": holders},
        "served_clusters": None,
        "events": events,
        "what_if": what_if,
    }
    return [one for one in claims.of_status(time, host, status) if one.kind != "quorum" or quorate is not None]


def _message(time, title, host="n1"):
    return list(claims.of_message({"time": _iso(time), "host": host, "title": title, "message": ""}))


def _decision(time, cause):
    return list(claims.of_decision({"time": _iso(time), "cause": cause}))


def _event(name, node, cause, planned=False):
    event = {"time": _iso(105), "name": name, "node": node, "text": "", "cause": cause, "planned": planned}
    return _status(150, 1, events=[event])


def _early_vote(node):
    cluster = {"nodes": [{"node_id": node, "connected": True, "vote": True}]}
    return list(claims.of_waiting_arbiter(120, {"served_clusters": [cluster]}))


def _arbiter_status(connected):
    nodes = [{"node_id": node, "connected": True, "vote": True} for node in connected]
    status = {"headline": {"text": "", "cause": None}, "findings": []}
    return list(claims.of_status(150, ARBITER, status | {"served_clusters": [{"state": "", "nodes": nodes}]}))


def _forecast(outcome, nodes):
    one = {"failure": "node", "node": "n4", "cut_off": None, "outcome": outcome, "quorate_nodes": nodes, "text": ""}
    return _status(50, 1, what_if=[one])


_UNDECIDED = _event("vote_lost", "n1", "The arbiter had not decided yet.")
_BOTH_SIDES = "The network between the nodes had failed. Both sides still reached the arbiter."


@pytest.mark.parametrize(
    "kind, act, truth, lie",
    [
        ("has_vote", _SPLIT, _status(150, 1, holders=["n2", "n3"]), _status(150, 1, vote=True)),
        ("has_vote", _CRASH, _status(150, 1, "Its vote went to n2."), _status(150, 1, "Its vote went to n2 and n4.")),
        ("has_vote", _SPLIT, _early_vote(2), _early_vote(1)),
        ("has_vote", _SPLIT, _message(120, "n2 has the vote"), _message(170, "n1 has the vote")),
        ("crashed", _STOP, _message(120, "n4 was shut down"), _message(120, "n4 has crashed, or is cut off")),
        ("crashed", _STOP, _decision(101, "decided=disconnected node=4"), _decision(101, "decided=lost node=4")),
        ("shut_down", _CRASH, _decision(110, "decided=lost node=4"), _decision(110, "decided=stopped node=4")),
        ("shut_down", _CRASH, _event("node_left", "n4", "It crashed."), _event("node_left", "n4", None, True)),
        ("shut_down", _STOP, _message(101, "n4 was shut down"), _message(99, "n4 was shut down")),
        (
            "split_off",
            Act("split", (4,)),
            _event("node_left", "n4", _BOTH_SIDES),
            _event("node_left", "n3", _BOTH_SIDES),
        ),
        ("may_run", _STOP, _status(150, 1, "Start n4."), _status(150, 1, "The services may be running on n4.")),
        (
            "only_on",
            _SPLIT,
            _message(120, "Services can run only on n2, n3 and n4"),
            _message(170, "Services can run only on n1"),
        ),
        ("quorum", _SPLIT, _status(150, 2, vote=True, quorate=True), _status(150, 2, quorate=False)),
        ("connected", _STOP, _arbiter_status([1, 2, 3]), _arbiter_status([])),
        ("own_network", Act("stop", (ARBITER,)), [], _status(150, 1, "So check its own network first.")),
        ("undecided", _SPLIT, _UNDECIDED, _UNDECIDED + _decision(105, "rule=majority winners=2,3,4 losers=1")),
        ("forecast", _CRASH, _forecast("continues", ["n1", "n2", "n3"]), _forecast("continues", ["n1", "n2"])),
        ("forecast", _CRASH, _forecast("unknown", None), _forecast("stops", [])),
    ],
)
def test_claims_after_one_act(kind, act, truth, lie):
    casting = [{1, 2, 3, 4} - set(act.hosts)]
    assert _findings([act], casting, truth) == []
    assert _findings([act], casting, lie) == [kind]


@pytest.mark.parametrize(
    "truth, lie",
    [
        ("rule=majority winners=2,3,4 losers=1", "rule=majority winners=1 losers=2,3,4"),
        ("rule=score winners=2,3,4 losers=1", "rule=score winners=1 losers=2,3,4"),
        ("rule=lowest_id winners=1 losers=2,3", "rule=lowest_id winners=2 losers=1,3"),
        ("rule=no_half losers=1", "rule=no_half losers=1,2,3,4"),
        ("rule=held_before winners=2,3,4 losers=1", "rule=held_before winners=1 losers=2,3,4"),
        ("rule=several winners=2,3,4 losers=1", "rule=services winners=2,3,4 losers=1"),
    ],
)
def test_reasons_in_a_split(truth, lie):
    assert _findings([_SPLIT], [{2, 3, 4}], _decision(160, truth)) == []
    assert _findings([_SPLIT], [{2, 3, 4}], _decision(160, lie)) == ["reason"]


def test_a_host_is_excused_only_for_what_it_could_not_see():
    said = _message(220, "n4 has crashed, or is cut off")
    assert _findings([Act("split", (4,)), _STOP], [{1, 2, 3}] * 2, _message(270, "n4 has crashed, or is cut off")) == []
    assert _findings([_STOP, Act("crash", (3,))], [{1, 2, 3}, {1, 2}], said) == ["crashed"]


def test_a_stale_node_names_the_current_ones():
    acts, casting = [Act("stop", (2, 3, 4))], [()]
    assert _findings(acts, casting, _status(150, 1, "Start n3 and n4 first."), current=[3, 4]) == []
    assert _findings(acts, casting, _status(150, 1, "Start n2, n3 and n4."), current=[3, 4]) == ["advice"]


def test_two_sides_never_have_quorum():
    assert "one_side" in _findings([_SPLIT], [{1, 2, 3, 4}])


@pytest.mark.parametrize(
    "act, algorithm, right, wrong, kind",
    [
        (_SPLIT, "ffsplit", {2, 3, 4}, (), "progress"),
        (_SPLIT, "ffsplit", {2, 3, 4}, {1}, "progress"),
        (Act("split", (1, 2)), "ffsplit", {3, 4}, (), "progress"),
        (Act("split", (1, 2)), "ffsplit", {1, 2}, {1}, "progress"),
        (Act("stop", (2, 3, 4)), "ffsplit", (), {1}, "progress"),
        (Act("stop", (2, 3, 4)), "lms", {1}, (), "progress"),
        (_SPLIT, "lms", {2, 3, 4}, {1}, "larger_part"),
    ],
)
def test_the_right_side_must_have_quorum(act, algorithm, right, wrong, kind):
    assert _findings([act], [right], algorithm=algorithm) == []
    assert kind in _findings([act], [wrong], algorithm=algorithm)


def test_a_half_may_wait_only_for_a_node_that_can_have_a_lease():
    def findings(verb):
        acts = [Act("stop", (1, 2)), Act(verb, (3, 4)), Act("start", (1, 2))]
        return _findings(acts, [{3, 4}, (), ()], awaited=3)

    assert (findings("crash"), findings("stop")) == ([], ["progress"])


def test_a_stale_side_waits_and_a_current_one_does_not():
    acts = [Act("stop", (1, 2, 3)), Act("stop", (4,))]
    stale, current = [*acts, Act("start", (1, 2, 3))], [*acts, Act("start", (4,))]
    assert _findings(stale, [{4}, (), ()], algorithm="lms", current=[4]) == []
    assert _findings(stale, [{4}, (), {1, 2, 3}], algorithm="lms", current=[4]) == ["stale"]
    assert _findings(current, [{4}, (), ()], algorithm="lms", current=[4]) == ["progress"]


@pytest.mark.parametrize("away, back", [("lose", "regain"), ("crash", "start")])
def test_under_lms_an_heir_yields_to_the_majority(away, back):
    acts = [_SPLIT, Act(away, (2, 3, 4)), Act(back, (2, 3, 4))]
    assert _findings(acts, [{2, 3, 4}, {1}, {2, 3, 4}], algorithm="lms") == []
    assert _findings(acts, [{2, 3, 4}, {1}, {1}], algorithm="lms") == ["heir"]


def test_a_status_that_says_nothing_passes_no_check():
    assert _judge([_SPLIT], [{2, 3, 4}], _status(150, 1))[1] == _judge([_SPLIT], [{2, 3, 4}])[1]


def test_a_soak_fails_if_a_rule_never_applies_or_an_excuse_is_common():
    counts = collections.Counter(["one_side", "progress", "quorum", "connected", "has_vote", "reason"])
    assert judge.review(counts, [1]) == []
    assert 'the rule "undecided" has never applied' in judge.review(counts, range(judge.FULL_SOAK))
    assert len(judge.review(counts - collections.Counter(["quorum"]), [1])) == 1
    assert len(judge.review(counts + collections.Counter({"excused: for ever": 100}), [1])) == 1


@pytest.mark.parametrize("kind", ["heir", "stale"])
def test_a_short_soak_fails_if_the_rule_of_a_fixed_walk_never_applies(kind):
    counts = collections.Counter(["one_side", "progress", "quorum", "connected", "has_vote", "reason", "heir", "stale"])
    seeds = [*plan.FIXED_WALKS.values(), *range(1000, 1012)]
    assert judge.review(counts, seeds) == []
    assert judge.review(counts - collections.Counter([kind]), seeds) == [f'the rule "{kind}" has never applied']


@pytest.mark.parametrize(
    "kind, stale_node, opening",
    [
        ("heir", "vote", ["split n3", "lose n1,n2", "regain n1,n2"]),
        ("stale", "wait", ["split n3", "stop n2", "1 s later stop n1"]),
    ],
)
def test_a_fixed_walk_still_leads_to_its_rule(kind, stale_node, opening):
    """A change to `plan.draw` gives the seeds other walks. Then choose new seeds."""
    walk = plan.draw(plan.FIXED_WALKS[kind])
    assert (walk.nodes, walk.algorithm, walk.stale_node) == (3, "lms", stale_node)
    assert [str(act) for step in walk.steps for act in step][: len(opening)] == opening


@pytest.mark.parametrize(
    "phrase", [*(phrase for _, phrase in claims.PHRASES), *claims.CAUSES_OF_EVENTS, claims.UNDECIDED]
)
def test_quorate_still_says_the_phrase(phrase):
    """The cases have what the product prints now."""
    printed = " ".join(word for path in (SRC / "tests/cases").glob("*.cases") for word in path.read_text().split())
    assert re.search(phrase, printed)


def test_under_lms_the_holder_keeps_the_vote():
    acts = [Act("crash", (2, 3, 4)), Act("split", (2, 3, 4)), Act("start", (2, 3, 4))]
    assert _findings(acts, [{1}, {1}, {1}], algorithm="lms") == []
    assert _findings(acts, [{1}, {1}, {2, 3, 4}], algorithm="lms") == ["holder"]
