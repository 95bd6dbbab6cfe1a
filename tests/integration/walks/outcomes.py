# SPDX-License-Identifier: BSD-3-Clause
"""Judges who has quorum once things have settled, whatever the hosts say. Pure.

Each rule gets the record and the index of a look, and answers like the rules of judge.py.
"""

from .plan import ARBITER


def _side(look, nodes):
    """The whole side of these nodes, of which some may lack the vote."""
    return frozenset().union(*map(look.world.reached_by, nodes))


def _heard(look, nodes):
    return nodes & look.world.reached_by(ARBITER)


def _last_vote(record, index):
    """The latest earlier look at which somebody had the vote, or None."""
    return next((look for look in reversed(record.looks[:index]) if look.casting), None)


def _one_side(record, index):
    look = record.looks[index]
    return sum(bool(side & look.quorate) for side in look.world.sides()) <= 1


def _may_hold_lease(record, index):
    """Whether the awaited node has been in a half, and has had no chance since to give an extended lease back."""
    look = record.looks[index]
    for world in reversed(record.worlds_between(0, look.time)):
        if world.reaches(look.awaited, ARBITER):
            is_clean = look.world.parted.get((ARBITER, look.awaited)) == "stop" and look.awaited in look.world.off
            return 2 * len(world.reached_by(look.awaited)) == record.plan.nodes and not is_clean
    return False


def _progress(record, index):
    """A side that needs no vote has quorum. Otherwise one that could use the vote gets it, unless it must wait."""
    look, plan = record.looks[index], record.plan
    for side in look.world.sides():
        if not plan.needs_vote(side):
            return side == look.quorate
    able = [side for side in look.world.sides() if plan.can_use_vote(side) and _heard(look, side)]
    if look.quorate:
        side = _side(look, look.quorate)
        return plan.can_use_vote(side) and look.quorate == look.casting and _heard(look, side) <= look.quorate
    if look.current:
        able = [side for side in able if side & look.current]
    if not able:
        return None
    if plan.algorithm == "ffsplit" and look.awaited and _may_hold_lease(record, index):
        return None
    if look.current and not any(_heard(look, side) & look.current for side in able):
        return "a side's current nodes do not reach the arbiter"
    return False


def _larger_part(record, index):
    """When the side with the vote splits, the part with the most connected nodes keeps it."""
    look, before = record.looks[index], record.looks[max(index - 1, 0)]
    if index == 0 or {act.verb for act in record.plan.steps[index - 1]} != {"split"}:
        return None
    parts = [side for side in look.world.sides() if side <= _side(before, before.casting)]
    scores = sorted(len(_heard(look, side)) for side in parts)
    if record.plan.algorithm != "lms" or len(parts) < 2 or scores[-1] == scores[-2]:
        return None
    return len(look.casting) == scores[-1] and _side(look, look.casting) in parts


def _takeover(record, index):
    """Under lms without "wait": if a minority had the vote last, and took it over from other nodes, the index of its
    first look with the vote. Otherwise None."""
    before = _last_vote(record, index)
    if record.plan.algorithm != "lms" or record.plan.stale_node == "wait" or not before:
        return None
    holders, first = _side(before, before.casting), None
    for i in reversed(range(index)):
        side = _side(record.looks[i], record.looks[i].casting)
        if side == holders:
            first = i
        elif side:
            return first if 2 * len(holders) < record.plan.nodes and not side & holders else None
    return None


def _is_heir(record, first):
    """Whether the side with the vote at that look had been refused, and has kept its ring since."""
    look, before = record.looks[first], _last_vote(record, first)
    side = _side(look, look.casting)
    lasts = all(side in world.sides() for world in record.worlds_between(before.time, look.time))
    return lasts and bool(_heard(before, side))


def _larger_rivals(record, index):
    """The sides with more connected nodes than the side that had the vote last, if that side has not changed."""
    look, before = record.looks[index], _last_vote(record, index)
    holders = _side(before, before.casting)
    if holders not in look.world.sides():
        return []
    return [side for side in look.world.sides() if len(_heard(look, side)) > len(_heard(look, holders))]


def _reboots(record, start, end):
    return any(ARBITER in world.off for world in record.worlds_between(start, end))


def _heir_yields(record, index):
    """Under lms, a refused minority that got the vote because the holders went away loses it to a larger side."""
    look, first = record.looks[index], _takeover(record, index)
    if first is None or not _is_heir(record, first) or not (rivals := _larger_rivals(record, index)):
        return None
    if _side(look, look.casting) in rivals:
        return True
    return _reboots(record, _last_vote(record, first).time, look.time) and "a rebooted arbiter may not know the heir"


def _holder_keeps_vote(record, index):
    """Under lms, the vote stays among the nodes that had it last, if one of them has kept running and has its line."""
    look, before = record.looks[index], _last_vote(record, index)
    if record.plan.algorithm != "lms" or not before or ARBITER in look.world.off or _heir_yields(record, index):
        return None
    worlds = record.worlds_between(before.time, look.time)
    if not any(
        all(node not in world.off and node not in world.lineless for world in worlds) for node in before.casting
    ):
        return None
    if look.casting & before.casting:
        return True
    if _takeover(record, index) is not None and _side(look, look.casting) in _larger_rivals(record, index):
        return "the arbiter may take a minority for an heir, by its ring number or after a reboot"
    is_forgotten = record.plan.devices == "upstream" and _reboots(record, before.time, look.time)
    return is_forgotten and "upstream's device does not tell a rebooted arbiter that it had the vote"


def _current_nodes(record, index):
    """Under "wait", the arbiter records a side that has run for a while as the only current one."""
    look = record.looks[index]
    if record.plan.stale_node != "wait" or not _heard(look, look.quorate):
        return None
    return look.current == _side(look, look.quorate)


def _stale_side_waits(record, index):
    """Under "wait", a side gets quorum by the vote only if it has met the nodes that the arbiter last saw running."""
    look = record.looks[index]
    before = next((one for one in reversed(record.looks[:index]) if _heard(one, one.quorate)), None)
    if record.plan.stale_node != "wait" or not before:
        return None
    latest = _side(before, before.quorate)
    for world in record.worlds_between(before.time, look.time):
        latest = latest.union(*(side for side in world.sides() if side & latest or not record.plan.needs_vote(side)))
    stale = [side for side in look.world.sides() if _heard(look, side) and not side & latest]
    return not any(side & look.quorate for side in stale) if stale else None


RULES = {
    "one_side": _one_side,
    "progress": _progress,
    "larger_part": _larger_part,
    "holder": _holder_keeps_vote,
    "heir": _heir_yields,
    "current": _current_nodes,
    "stale": _stale_side_waits,
}
