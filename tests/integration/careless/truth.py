# SPDX-License-Identifier: BSD-3-Clause
"""Plays one random day, takes quorate's last answer at its word, and asks the judge."""

import random

from lab.wait import check

from . import administration, history, judge
from .day import BOOT_S, Day
from .steps import STEPS, break_agent, crash_slowly

_PAUSES_S = (5, 30, 60)
_SLOW_CRASHES = ["db", "web"] + [None] * 12
"""The service that is in a slow crash loop all day, on one day in seven."""
_EVENING_S = judge.CALM_S + 30
_FAILOVER_S = 240
"""Enough for slow fencing, and for a slow stop, start and promotion."""
_EXCUSED_DAYS_BY_CHANCE = 3
HIDDEN_FAULTS = "no planted fault has shown itself"
RANDOM_FAULTS = "a random day has ended with a planted fault"
"""This is counted along with the excuses, because it is the limit of HIDDEN_FAULTS."""


def _play(day, chance):
    undos = []
    for number in range(chance.randint(2, 3)):
        day.wait(chance.choice(_PAUSES_S) if number else 0)
        if undos and chance.random() < 0.3:
            undos.pop(chance.randrange(len(undos)))()
        elif undo := chance.choice(STEPS)(day, chance):
            undos.append(undo)
    _wait_for_evening(day)


def _wait_for_evening(day):
    """Waits until all has been well for a while, or an alarm is overdue."""
    day.wait(_EVENING_S + day.record.monitor_s)
    day.wait(day.record.alarm_s, lambda: not 0 < day.down_s() < day.record.alarm_s + 5)


def _crash_with_slow_start(day):
    victim = next(node for node in day.nodes if day.role(node, "web"))
    break_agent(day, [day.site.other(victim)], ["web.start"], "is slow")
    day.tell(f"the power fails on {victim.name}")
    day.power_off(victim)
    day.wait(4 * BOOT_S)
    _wait_for_evening(day)
    day.read_history(day.site.other(victim))
    check(not any(day.record.histories.values()), f"a good recovery is logged as an outage: {day.record.histories}")
    check(all(one.urgency != "urgent" for one in day.messages()), "a good recovery has brought an urgent message")


def _crash_loop(day):
    break_agent(day, day.nodes, ["web.start"], "does not last")
    day.crash("web")
    _wait_for_evening(day)


def _slow_crash_loop(day):
    def is_reported():
        return any("db has failed" in one.title and not one.is_good_news for one in day.messages())

    crash_slowly(day, "db")
    check(day.wait(2 * _FAILOVER_S, lambda: len(day.crash_times) == 3), "db crashes three times")
    check(day.wait(day.record.alarm_s, is_reported), "no message, although db has crashed three times")


def _power_cut(day):
    day.tell("the power fails everywhere")
    for machine in day.site.machines:
        day.power_off(machine)
    day.wait(BOOT_S)
    day.tell("the power returns")
    for machine in reversed(day.site.machines):
        day.boot(machine)
    day.wait(4 * BOOT_S)
    _wait_for_evening(day)


def _patch(day):
    """Reboots each machine in turn, as the guides say. Nothing may be louder than the default priority."""
    for machine in day.site.machines:
        day.tell(f"{machine.name} is rebooted")
        check(
            day.wait(_FAILOVER_S, lambda m=machine: m.quorate("can-stop", "--replication-ok").status == 0),
            f'"Yes" on {machine.name}',
        )
        check(day.shut_down(machine), f"{machine.name} shuts down")
        day.wait(4 * BOOT_S)
        day.boot(machine)
        day.wait(4 * BOOT_S)
    loud = [one.title for one in day.messages() if one.urgency not in ("low", "default")]
    check(not loud, f"a patch day has sent {loud}")


FIXED_DAYS = {
    "day-of-administration": administration.run,
    "day-of-patches": _patch,
    "day-of-a-slow-start": _crash_with_slow_start,
    "day-of-a-crash-loop": _crash_loop,
    "day-of-a-slow-crash-loop": _slow_crash_loop,
    "day-of-a-power-cut": _power_cut,
}
"""The days that are not random, by their seeds."""


def _draw_settings(seed):
    """Returns the monitors' interval in seconds, and the services' meta attributes. A limit of 0 is none."""
    if seed in FIXED_DAYS:
        return 10, {"failure-timeout": 60, "migration-threshold": 3}
    chance = random.Random(f"settings of {seed}")
    # As the probe's reference advises, a failure-timeout is longer than the slowest action.
    meta = {"failure-timeout": chance.choice([0, 0, 90, 60]), "migration-threshold": chance.choice([0, 0, 1, 3])}
    return chance.choice([5, 10, 10, 30, 60]), meta


def count_faults(day, seed):
    """Returns RANDOM_FAULTS if that applies. Makes the excuse HIDDEN_FAULTS if no planted fault has shown itself.

    A fault is often planted on both nodes, and met on only one. Such a day has tested it, and needs no excuse."""
    planted = [(node, path.name) for node in day.nodes for path in node.host.path("lib", "faults").iterdir()]
    if planted and not any(day.has_shown(node, name) for node, name in planted):
        day.record.excuses[HIDDEN_FAULTS] = 1
    return {RANDOM_FAULTS} if planted and seed not in FIXED_DAYS else set()


def _remove_hidden_faults(day):
    """A fault counts only if it has shown itself since the last cleanup. Both nodes use the same fence device.

    A failure-timeout is a cleanup by the clock."""
    shown = {node: day.shown_faults(node) for node in day.nodes}
    has_fencing_failed = any("fence.monitor" in names for names in shown.values())
    for node in day.nodes:
        for path in node.host.path("lib", "faults").iterdir():
            if path.name not in shown[node] and not (path.stem == "fence" and has_fencing_failed):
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
    elif victim := next((node for node in nodes if node.quorate("can-stop", "--replication-ok").status == 0), None):
        promise = f'a shutdown of {victim.name} after "Yes"'
        day.tell(promise)
        check(day.shut_down(victim), f"{promise} hangs")
    else:
        return "nothing"
    day.wait(20)  # until the survivor has acted on it
    check(day.wait(_FAILOVER_S, lambda: wanted <= day.working()), f"{sorted(wanted - day.working())} lost in {promise}")
    return promise


def run(lab, programs, seed):
    """Raises `Failure`, or returns what has happened, in a few words, and what `too_common` counts."""
    chance, (monitor_s, meta) = random.Random(seed), _draw_settings(seed)
    has_all_services = FIXED_DAYS.get(seed) is administration.run
    web_needs_db = chance.random() < 0.3 and not has_all_services
    day = Day(lab, programs, web_needs_db, monitor_s, meta, has_all_services)
    if seed in FIXED_DAYS:
        FIXED_DAYS[seed](day)
    else:
        if service := random.Random(f"slow crashes of {seed}").choice(_SLOW_CRASHES):
            crash_slowly(day, service)
        _play(day, chance)
    day.short_lived.clear()
    record, evening = day.record, day.now()
    counted = count_faults(day, seed)
    _remove_hidden_faults(day)
    settings = " ".join(f"{name}={value}" for name, value in {"interval": monitor_s, **meta}.items())
    summary = "; ".join([settings, *(text for _, text in day.steps)])
    try:
        tested, wrongs = _take_at_its_word(day, chance), []
    except AssertionError as failure:
        tested, wrongs = None, [str(failure)]
    for node in day.on.intersection(day.nodes):
        day.read_page(node)
        day.read_history(node)
    day.wait(2)  # for the client to see what the last answers describe
    record.messages, record.failed_actions = day.messages(), list(day.failed_actions())
    wrongs += [
        *judge.false_good_news(record),
        *judge.false_claims(record),
        *judge.false_last_words(record, evening),
        *judge.missing_alarms(record),
        *judge.false_alarms(record),
        *judge.wrong_histories(record),
        *history.wrong_entries(record),
        *judge.floods([time for time, _ in day.steps], record.messages),
    ]
    check(not wrongs, "\n".join([f"{summary}: {''.join(wrongs[:1])}", *wrongs[1:]]))
    check(record.samples[-1].time > day.now() - judge.BRIEF_S, "the client has watched until the end")
    for host in lab.hosts:
        host.check_no_crash()
    excused = "".join(f"; excused: {name}" for name in record.excuses.elements())
    words = f"{summary}; {len(record.messages)} messages; {len(record.claims)} claims; tested: {tested}{excused}"
    return words, counted | set(record.excuses)


def _excuse_limit(name, counts, days):
    """The seed decides whether a random day plants a fault, and whether the broken action then runs. About every second
    day plants one, so no fixed share of a few days is both safe from chance and within reach.

    Instead, each random day that has planted a fault may be excused for it. The three fixed days that plant one make
    the broken action run, and add nothing to the limit. So chance cannot exceed the limit, but a soak
    in which no fault shows itself always does.
    """
    return counts[RANDOM_FAULTS] if name == HIDDEN_FAULTS else _EXCUSED_DAYS_BY_CHANCE + days // 4


def too_common(counts, days):
    """Names the excuses that were made on too many of the days. `counts` has the days for each, from `run`."""
    limits = {name: _excuse_limit(name, counts, days) for name in counts if name != RANDOM_FAULTS}
    return [
        f'"{name}" was excused on {counts[name]} days; the limit is {limit}'
        for name, limit in limits.items()
        if counts[name] > limit
    ]
