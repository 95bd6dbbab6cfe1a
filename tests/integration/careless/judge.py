# SPDX-License-Identifier: BSD-3-Clause
"""Compares what quorate has said during a day with what a client has seen. It knows no check by name.

All times are seconds since the day began.
"""

import collections
import typing

MONITOR_S = 10
PROBE_S = 15
NOTICE_S = 30 + MONITOR_S + PROBE_S
"""After a service has not worked for this long, there must be no good news."""
ALARM_S = NOTICE_S + 180
CALM_S = 120


class Sample(typing.NamedTuple):
    time: float
    down: frozenset
    """The enabled services that do not work."""
    explained: frozenset
    """The services that a command of the administrator keeps Pacemaker from running."""
    witnesses: frozenset
    """The nodes that have a sender, and whose corosync the administrator has not stopped."""
    at_risk: frozenset
    """The hosts that see no vote for their side: they have none, or a countdown runs."""


class Answer(typing.NamedTuple):
    """Of plain `quorate`."""

    asked: float
    answered: float
    host: str
    is_healthy: bool


class Message(typing.NamedTuple):
    time: float
    host: str
    urgency: str
    state: str
    """The worst of the host's alerts: "ok" is an all-clear, and "down" means that an urgent one is open."""
    is_good_news: bool
    title: str


def spells(samples, service):
    """[start, end] of each time without the service. A service that dies again before its monitor runs has not worked."""
    found = []
    for sample in samples:
        if service not in sample.down:
            continue
        if found and sample.time - found[-1][1] < MONITOR_S:
            found[-1][1] = sample.time
        else:
            found.append([sample.time, sample.time])
    return found


def _all_spells(samples):
    services = sorted(set().union(*(sample.down for sample in samples)))
    return [(service, start, end) for service in services for start, end in spells(samples, service)]


def _awaits_first_monitor(samples, service, wipes, time):
    """Whether the service has been started once since its failures were forgotten, and no monitor has run since."""
    wipe = max((wipe for wipe in wipes if wipe <= time), default=time)
    started = next((one.time for one in samples if one.time > wipe and service not in one.down), time + 1)
    return started <= time <= started + MONITOR_S


def false_good_news(samples, answers, messages, wipes, excuses):
    """`wipes` are the times of each cleanup and start of Pacemaker. Counts in `excuses` the good news that follows."""
    claims = [(one.asked, one.answered, f'{one.host} says "healthy"') for one in answers if one.is_healthy]
    all_clears = [one for one in messages if one.state == "ok" and one.host != "arbiter"]  # which knows only votes
    claims += [(one.time, one.time, f'{one.host} sends "{one.title}"') for one in all_clears]
    for service, start, end in _all_spells(samples):
        for first, last, claim in claims:
            if first < start + NOTICE_S or last > end:
                continue
            if _awaits_first_monitor(samples, service, wipes, first):
                excuses["good news before the first monitor"] += 1
            else:
                yield f"{claim}, although {service} has not worked for {first - start:.0f} s"


def _has_alarm(messages, start, end):
    """Whether an urgent message has arrived in that time, or one from before was still open."""
    states = {one.host: one.state for one in messages if one.time < start}
    return "down" in states.values() or any(one.urgency == "urgent" and start <= one.time <= end for one in messages)


def missing_alarms(samples, messages):
    for service, start, end in _all_spells(samples):
        watching = {}
        for sample in (one for one in samples if start <= one.time <= end):
            witnesses = () if service in sample.explained else sample.witnesses
            watching = {host: watching.get(host, sample.time) for host in witnesses}
            if sample.time - min(watching.values(), default=end) < ALARM_S:
                continue
            if not _has_alarm(messages, start, sample.time):
                yield f"no urgent message, although {service} has not worked for {sample.time - start:.0f} s"
            break


def false_alarms(samples, messages, excuses):
    """Counts in `excuses` the alarms of hosts that have lost the vote. They cannot know that the services go on."""
    for message in (one for one in messages if one.urgency == "urgent"):
        recent = [one for one in samples if message.time - CALM_S <= one.time <= message.time]
        if any(sample.down for sample in recent):
            continue
        if any(message.host in sample.at_risk for sample in recent[-20:]):
            excuses["an alarm without the vote"] += 1
        else:
            yield f'{message.host} sends "{message.title}" as urgent, although all services work'


def floods(steps, messages):
    """`steps` are their times. Each may bring one alert for each host and priority, and each alert may have an end."""
    alerts, ends = collections.Counter(), collections.Counter()
    for message in messages:
        host, so_far = message.host, sum(step <= message.time for step in steps)
        if message.is_good_news:
            ends[host] += 1
            if ends[host] > so_far + sum(count for (sender, _), count in alerts.items() if sender == host):
                yield f'{host} sends more good news than alerts and steps: "{message.title}"'
        else:
            alerts[host, message.urgency] += 1
            if alerts[host, message.urgency] > so_far:
                yield f'{host} sends more {message.urgency} alerts than the {so_far} steps: "{message.title}"'
