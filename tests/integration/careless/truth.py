# SPDX-License-Identifier: BSD-3-Clause
"""Plays one random day, takes quorate's last answer at its word, and asks the judge."""

import collections
import random

from lab import admin
from lab.wait import check

from . import judge
from .day import BOOT_S, Day
from .steps import STEPS

PATCH_DAY = "day-of-patches"
"""The seed of the one day that is not random."""

_PAUSES_S = (5, 30, 60)
_EVENING_S = judge.CALM_S + 30
_FAILOVER_S = 240
"""Enough for slow fencing, and for a slow stop, start and promotion."""


def _play(day, chance):
    undos = []
    for number in range(chance.randint(2, 3)):
        day.wait(chance.choice(_PAUSES_S) if number else 0)
        if undos and chance.random() < 0.3:
            undos.pop(chance.randrange(len(undos)))()
        elif undo := chance.choice(STEPS)(day, chance):
            undos.append(undo)
    day.wait(_EVENING_S)
    day.wait(judge.ALARM_S, lambda: not 0 < day.down_s() < judge.ALARM_S + 5)


def _patch(day):
    """Reboots each machine in turn, as the guides say. Nothing may be louder than the default priority."""
    for machine in day.site.machines:
        day.tell(f"{machine.name} is rebooted")
        check(day.wait(_FAILOVER_S, lambda m=machine: m.quorate("can-stop").status == 0), f'"Yes" on {machine.name}')
        check(day.shut_down(machine), f"{machine.name} shuts down")
        day.wait(4 * BOOT_S)
        day.boot(machine)
        day.wait(4 * BOOT_S)
    loud = [one.title for one in day.messages() if one.urgency not in ("low", "default")]
    check(not loud, f"a patch day has sent {loud}")


def _remove_hidden_faults(day, excuses):
    """A fault counts only if it has shown itself since the last cleanup. Both nodes use the same fence device."""
    shown = {node: {path.name for path in admin.root(node, "/run/shown").glob("*")} for node in day.nodes}
    has_fencing_failed = any("fence.monitor" in names for names in shown.values())
    for node in day.nodes:
        for path in node.host.path("lib", "faults").iterdir():
            if path.name not in shown[node] and not (path.stem == "fence" and has_fencing_failed):
                excuses["a fault that nothing has shown"] = 1
                path.unlink()


def _take_at_its_word(day, chance):
    """Tests one "healthy" or "Yes", and returns which. Raises `Failure` if a service does not survive."""
    nodes = [node for node in chance.sample(day.nodes, 2) if node in day.on]
    healthy = [node for node in nodes if day.says_healthy(node)]
    wanted = day.working() & day.enabled()
    if healthy and chance.random() < 0.7:
        victim = max(nodes, key=lambda node: day.role(node, "db") == "promoted" and chance.random() < 0.5)
        promise = f'a power cut of {victim.name} after "healthy" on {healthy[0].name}'
        day.tell(promise)
        day.power_off(victim)
    elif victim := next((node for node in nodes if node.quorate("can-stop").status == 0), None):
        promise = f'a shutdown of {victim.name} after "Yes"'
        day.tell(promise)
        check(day.shut_down(victim), f"{promise} hangs")
    else:
        return "nothing"
    day.wait(20)  # until the survivor has acted on it
    check(day.wait(_FAILOVER_S, lambda: wanted <= day.working()), f"{sorted(wanted - day.working())} lost in {promise}")
    return promise


def run(lab, programs, seed):
    """Raises `Failure`, or returns what has happened, in a few words."""
    chance, excuses = random.Random(seed), collections.Counter()
    day = Day(lab, programs, web_needs_db=chance.random() < 0.3)
    if seed == PATCH_DAY:
        _patch(day)
    else:
        _play(day, chance)
    _remove_hidden_faults(day, excuses)
    story = "; ".join(text for _, text in day.steps)
    try:
        tested, wrongs = _take_at_its_word(day, chance), []
    except AssertionError as failure:
        tested, wrongs = None, [str(failure)]
    messages = day.messages()
    wrongs += [
        *judge.false_good_news(day.samples, day.answers, messages, day.wipes, excuses),
        *judge.missing_alarms(day.samples, messages),
        *judge.false_alarms(day.samples, messages, excuses),
        *judge.floods([time for time, _ in day.steps], messages),
    ]
    check(not wrongs, "\n".join([f"{story}: {''.join(wrongs[:1])}", *wrongs[1:]]))
    for host in lab.hosts:
        host.check_no_crash()
    excused = "".join(f"; excused: {name}" for name in excuses.elements())
    return f"{story}; {len(messages)} messages; tested: {tested}{excused}"
