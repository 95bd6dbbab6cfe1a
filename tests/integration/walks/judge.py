# SPDX-License-Identifier: BSD-3-Clause
"""Compares what the hosts have said with what was really done. Pure.

A status is judged by the world as it has settled. A log entry or a message is judged as of its time: it must be true of
some moment since things last settled. A rule returns True, False, the name of an excuse, or None if it does not
apply. `review` then demands of a whole soak that every rule has applied, and that excuses are rare.
"""

import collections
import dataclasses
import typing

from . import outcomes
from .plan import ARBITER, FIXED_WALKS, Plan, World, names

_HELD_BACK_S = 10
"""A message may tell of what was so this much earlier."""
_IN_FLIGHT_S = 3
"""How long a vote may take from the arbiter to votequorum's clients."""
FULL_SOAK = 60
"""So many walks must bring every rule to apply."""
_IN_EVERY_WALK = ("one_side", "progress", "quorum", "connected", "has_vote", "reason")
_EXCUSES_BY_CHANCE = 6
_WALKS_PER_EXCUSE = 3


class Look(typing.NamedTuple):
    """The truth once things have settled."""

    time: float
    world: World
    quorate: frozenset
    casting: frozenset
    current: frozenset = frozenset()
    """The nodes that the arbiter records as current, under "stale_node: wait"."""
    awaited: int = 0
    """The absent node for which the arbiter withholds its vote, if any."""


@dataclasses.dataclass
class Record:
    """`worlds`, and the values of `beliefs` (lab/watch.py) and `rings`, are lists of (since when, value)."""

    plan: Plan
    worlds: list
    looks: list = dataclasses.field(default_factory=list)
    """One before the first step, and one after each."""
    claims: set = dataclasses.field(default_factory=set)
    beliefs: dict = dataclasses.field(default_factory=dict)
    rings: dict = dataclasses.field(default_factory=dict)

    def look_at(self, time):
        """The latest look until then, or one that stands for the cluster's first start."""
        start = self.looks[0]._replace(time=0)
        return [start, *(look for look in self.looks if look.time <= time)][-1]

    def span(self, claim):
        """The time that the claim may be about."""
        held_s = _HELD_BACK_S if claim.source == "message" else 0
        return self.look_at(claim.time - held_s).time, claim.time

    def worlds_between(self, start, end):
        return _between(self.worlds, start, end)

    def worlds_of(self, claim):
        return self.worlds_between(*self.span(claim))

    def decisions(self):
        return [claim for claim in self.claims if (claim.kind, claim.source) == ("reason", "log")]

    def had_quorum(self, node, start, end):
        return any(belief.quorate for belief in _between(self.beliefs[node], start, end))

    def was_synchronising(self, node, time):
        """Whether the node had formed a ring, about whose quorum its clients had not been told yet."""
        return _between(self.rings[node], time, time) != [_between(self.beliefs[node], time, time)[0].members]


def _between(changes, start, end):
    """The values that were in force at some time from `start` to `end`."""
    first = [value for since, value in changes if since <= min(start, end)][-1:]
    return first + [value for since, value in changes if start < since <= end]


def _went_down(record, claim, is_so, partings, excuse):
    worlds, excused = record.worlds_of(claim), False
    for host in claim.hosts:
        if not any(is_so(world, host) for world in worlds):
            if not any(world.parted.get((claim.host, host)) in partings for world in worlds):
                return False
            excused = True
    return excuse if excused else True


def _shut_down(record, claim):
    def is_so(world, host):
        return world.off.get(host) == "stop"

    return _went_down(record, claim, is_so, ["stop"], "was shut down, and has started since, out of this host's sight")


def _crashed(record, claim):
    def is_so(world, host):
        return world.off.get(host) != "stop" and not world.reaches(claim.host, host)

    return _went_down(record, claim, is_so, ["crash", "cut"], "was lost, and shut down later, out of this host's sight")


def _split_off(record, claim):
    def is_so(world):
        sides = {world.reached_by(node) for node in (claim.host, *claim.hosts)}
        return len(sides) == 2 and all(side & world.reached_by(ARBITER) for side in sides)

    return any(map(is_so, record.worlds_of(claim)))


def _may_run(record, claim):
    """A host that saw nodes shut down, and can ask the arbiter, does not say that they may be running."""

    def knows_better(world):
        hosts = claim.hosts or world.lans.keys() - world.reached_by(claim.host)
        saw_stop = all(world.off.get(host) == world.parted.get((claim.host, host)) == "stop" for host in hosts)
        return saw_stop and world.reaches(claim.host, ARBITER)

    return not all(map(knows_better, record.worlds_of(claim)))


def _own_network(record, claim):
    return any(world.parted.get((claim.host, ARBITER)) != "stop" for world in record.worlds_of(claim))


def _casts_vote(look, nodes):
    lacking, casting = nodes - look.casting, nodes & look.casting
    if lacking and casting and lacking <= look.world.lineless & look.world.reached_by(min(casting)):
        return "names the whole winning side, although a node of it has lost the arbiter"
    return not lacking


def _has_vote(record, claim):
    start, end = record.span(claim)
    if not claim.hosts:
        return None
    if claim.source == "status":
        return _casts_vote(record.look_at(claim.time), claim.hosts)
    nodes = claim.hosts
    if claim.source == "early status":
        start = claim.time - _IN_FLIGHT_S
        nodes = nodes & _between(record.worlds, end, end)[0].reached_by(ARBITER)
    if lacking := [node for node in nodes if not record.had_quorum(node, start, end + _IN_FLIGHT_S)]:
        is_hidden = all(record.was_synchronising(node, end) for node in lacking)
        return is_hidden and "the judge cannot see a vote while the ring synchronises"
    return nodes == claim.hosts or "the arbiter has not yet noticed that a node is gone"


def _only_on(record, claim):
    start, end = record.span(claim)
    others = record.beliefs.keys() - claim.hosts
    moments = [
        end,
        *(since for node in others for since, _ in record.beliefs[node] if start < since <= end + _IN_FLIGHT_S),
    ]
    return any(not any(record.had_quorum(node, moment, moment) for node in others) for moment in moments)


def _quorum(record, claim):
    look = record.look_at(claim.time)
    return claim.detail == (claim.host in look.quorate, claim.host in look.casting)


def _connected(record, claim):
    return claim.hosts == record.look_at(claim.time).world.reached_by(ARBITER)


def _undecided(record, claim):
    """A node whom the arbiter has refused at that moment does not say that there was no decision."""
    if any(claim.host in one.detail[1] and abs(one.time - claim.time) < 1 for one in record.decisions()):
        return not claim.detail
    return None


def _reason(record, claim):
    """The rule that is named must be true against every loser."""
    (rule, losers), winners, (start, end) = claim.detail, claim.hosts, record.span(claim)
    if claim.source == "status" and claim.host in winners:
        # The winners are not told what becomes of the losers, so they speak of the past.
        start = max(since for since, _ in record.rings[claim.host] if since <= end) - _IN_FLIGHT_S
    elif claim.source == "status" and winners:
        look = record.look_at(claim.time)
        if not look.casting or not winners & look.world.reached_by(ARBITER) <= look.casting <= winners:
            return False

    def rings(node):
        return _between(record.rings[node], start, end + _IN_FLIGHT_S)

    def had_quorum_last():
        """Whether a winner had quorum at the last look at which anybody had it, or has had it or the vote since."""
        since = max((look.time for look in record.looks if look.quorate and look.time <= start), default=0)
        has_won = any(since < one.time < end and one.hosts & winners for one in record.decisions())
        return has_won or any(record.had_quorum(node, since, end) for node in winners)

    if rule == "majority":
        return any(2 * len(ring) > record.plan.nodes for node in winners for ring in rings(node))
    if rule == "no_half":
        return all(any(2 * len(ring) < record.plan.nodes for ring in rings(node)) for node in losers)
    if rule in ("score", "more_connected"):
        counted = [losers & world.reached_by(ARBITER) for world in _between(record.worlds, start, end)]
        return all(any(len(ring & one) < len(winners) for ring in rings(node) for one in counted) for node in losers)
    if rule in ("lowest_id", "highest_id"):
        best = min if rule == "lowest_id" else max
        return rule.startswith(record.plan.tie_breaker) and best(winners | losers) in winners
    if rule in ("held_before", "incumbent", "ran_last"):
        return had_quorum_last()
    return rule in (
        "no_rival",
        "several",
        "disputed",
    )  # these give no reason, or one that a ring in the making can have


def _advice(record, claim):
    """A stale node without quorum names the current nodes, and so does an arbiter that has only such nodes."""
    look = record.look_at(claim.time)
    nodes = look.world.reached_by(claim.host)
    if not look.current or not nodes or nodes & (look.current | look.quorate):
        return None
    if not look.world.reaches(claim.host, ARBITER):
        return "a stale node cannot ask the arbiter who is current"
    return look.current in claim.detail or (look.casting in claim.detail and bool(look.casting))


def _forecast(record, claim):
    (verb, outcome, quorate), index = claim.detail, record.looks.index(record.look_at(claim.time))
    step = record.plan.steps[index] if index + 1 < len(record.looks) else []
    hit = [claim.hosts]
    if verb == "split":
        hit.append(record.looks[index].world.reached_by(claim.host) - claim.hosts)
    if len(step) != 1 or step[0].verb != verb or set(step[0].hosts) not in hit or outcome == "unknown":
        return None
    really = record.looks[index + 1].quorate
    if outcome == "stops":
        return not really
    return outcome != "split_brain" and bool(really) and quorate in (None, really)


_RULES = {
    "shut_down": _shut_down,
    "crashed": _crashed,
    "split_off": _split_off,
    "may_run": _may_run,
    "own_network": _own_network,
    "has_vote": _has_vote,
    "only_on": _only_on,
    "quorum": _quorum,
    "connected": _connected,
    "undecided": _undecided,
    "reason": _reason,
    "advice": _advice,
    "forecast": _forecast,
}


def judge(record):
    """Returns what was wrong, as (kind, sentence), and how often each rule was applied and each excuse was made."""
    wrong, counts = [], collections.Counter()

    def note(kind, verdict, sentence):
        if verdict is False:
            wrong.append((kind, sentence))
        elif verdict is not None:
            counts[kind if verdict is True else f"excused: {verdict}"] += 1

    for index, look in enumerate(record.looks):
        sentence = f"after step {index}, {names(look.quorate)} had quorum, and {names(look.casting)} the vote"
        for kind, rule in outcomes.RULES.items():
            note(kind, rule(record, index), sentence)
    for claim in sorted(record.claims, key=lambda claim: claim[:4]):
        step = sum(look.time < claim.time for look in record.looks)
        sentence = f"in step {step}, the {claim.source} of {names([claim.host])} about {names(claim.hosts)}"
        note(claim.kind, _RULES[claim.kind](record, claim), f"{sentence}: {claim.words}")
    return list(dict.fromkeys(wrong)), counts


def review(counts, seeds):
    """Returns what is wrong with a soak of the walks with these seeds, whose `counts` come from `judge`."""
    certain = [*_IN_EVERY_WALK, *(kind for kind, seed in FIXED_WALKS.items() if seed in seeds)]
    demanded = [*_RULES, *outcomes.RULES] if len(seeds) >= FULL_SOAK else certain
    limit = _EXCUSES_BY_CHANCE + len(seeds) // _WALKS_PER_EXCUSE
    wrong = [f'the rule "{kind}" has never applied' for kind in demanded if not counts[kind]]
    excuses = {what: count for what, count in counts.items() if what.startswith("excused")}
    return wrong + [f"{count} times {what}; the limit is {limit}" for what, count in excuses.items() if count > limit]
