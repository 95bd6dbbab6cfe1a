# SPDX-License-Identifier: BSD-3-Clause
"""Compares what quorate has said during a day with what a client has seen. It knows no check by name.

All times are seconds since the day began.
"""

import collections
import dataclasses
import re
import typing

ROLES = {"db": "promoted", "web": "started", "disk": "started", "vm": "started"}
"""The role in which each service works. Most days have only the first two."""
PROBE_S = 15
CALM_S = 120
_START_S = 2 * PROBE_S
"""A start that has lasted this long must not be called running. No monitor is needed to know that."""
BRIEF_S = 10
"""A service that dies again within this time has not worked."""
_BAD_NEWS = re.compile(r"No services run|runs nowhere|promoted nowhere|(is|are) down|is (start|promot)ing|keeps fail")
_REPLICA = "a replica of "
_SERVICE = rf"(?:{_REPLICA})?(?:{'|'.join(ROLES)})(?: \([a-z ]+\))?"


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
    roles: frozenset = frozenset()
    """(node, service, role) of each instance. The roles are "starting", "started" and "promoted"."""
    recorders: frozenset = frozenset()
    """The nodes that have quorum and run Pacemaker, and so must keep the services' history."""
    stopping: frozenset = frozenset()
    """(node, service) of each instance whose stop has begun, but has not succeeded."""
    is_split: bool = False


class Claim(typing.NamedTuple):
    """A statement that a node runs a service."""

    asked: float
    answered: float
    source: str
    node: str
    service: str
    is_promoted: bool


class Outage(typing.NamedTuple):
    """An outage according to a node's history. Its end is infinite while it lasts."""

    service: str
    start: float
    end: float


class Answer(typing.NamedTuple):
    """An answer of plain `quorate`."""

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
    body: str = ""


@dataclasses.dataclass
class Record:
    """Everything that was seen and said during a day."""

    monitor_s: int
    samples: list = dataclasses.field(default_factory=list)
    answers: list = dataclasses.field(default_factory=list)
    claims: list = dataclasses.field(default_factory=list)
    messages: list = dataclasses.field(default_factory=list)
    boots: list = dataclasses.field(default_factory=list)
    """(time, host) of each boot."""
    noticed: list = dataclasses.field(default_factory=list)
    """(time, service) of each failure that a monitor has reported to Pacemaker."""
    histories: dict = dataclasses.field(default_factory=dict)
    """{node: its outages} at the end of the day."""
    entries: dict = dataclasses.field(default_factory=dict)
    """{node: its events about services} at the end of the day."""
    read_times: dict = dataclasses.field(default_factory=dict)
    """{node: when its history was read}"""
    failures: list = dataclasses.field(default_factory=list)
    """(time, node, service) of the failures in `noticed`."""
    failed_actions: list = dataclasses.field(default_factory=list)
    """(time, node, service) of each start, promotion, demotion and stop that has failed."""
    fencings: list = dataclasses.field(default_factory=list)
    """(time, victim) of each fencing that has succeeded."""
    stops: list = dataclasses.field(default_factory=list)
    """(time, service) of each stop and demotion. The client misses a restart that takes less than a second."""
    cleanups: list = dataclasses.field(default_factory=list)
    """The time of each cleanup."""
    excuses: collections.Counter = dataclasses.field(default_factory=collections.Counter)

    @property
    def notice_s(self):
        """After a service has not worked for this long, there must be no good news."""
        return 30 + self.monitor_s + PROBE_S

    @property
    def alarm_s(self):
        """After this time there must be an alarm. A service that keeps dying shows that only at its next monitor."""
        return self.notice_s + 170 + self.monitor_s

    def between(self, first, last):
        return [sample for sample in self.samples if first <= sample.time <= last]


def read_claims(text):
    """Yields (node, service, is_promoted) for each "runs" in the text. Its subject is the last node before it.

    To a reader, a node that "runs db" has the primary, unless the text speaks of a replica.
    """
    for node, services in re.findall(
        rf"\b(n\d)\b(?:(?!\bn\d\b).)*? runs ({_SERVICE}(?:(?:,| and) {_SERVICE})*)", " ".join(text.split())
    ):
        for service in re.split(", | and ", services):
            name = service.removeprefix(_REPLICA).split()[0]
            if "(failed)" not in service:
                yield node, name, ROLES[name] == "promoted" and not service.startswith(_REPLICA)


def spells(samples, service):
    """Returns [start, end] of each time without the service."""
    found = []
    for sample in samples:
        if service not in sample.down:
            continue
        if found and sample.time - found[-1][1] < BRIEF_S:
            found[-1][1] = sample.time
        else:
            found.append([sample.time, sample.time])
    return found


def _all_spells(samples):
    services = sorted(set().union(*(sample.down for sample in samples)))
    return [(service, start, end) for service in services for start, end in spells(samples, service)]


def _excuse_for_good_news(record, host, service, spell_start, time):
    """Returns why the host cannot know of a failure yet, or None. Each excuse lasts for one monitor interval."""
    worked = [one.time for one in record.between(spell_start, time) if service not in one.down]
    earliest = time - record.monitor_s - PROBE_S
    boot = max((when for when, name in record.boots if name == host and spell_start <= when <= time), default=time)
    if next((when for when in worked if when > boot), earliest) > earliest:
        return "the first start after a boot"
    is_noticed = any(name == service and spell_start <= when <= time - PROBE_S for when, name in record.noticed)
    if not is_noticed and worked and worked[-1] > earliest:
        return "a restart before any monitor had seen the failure"
    return None


def false_good_news(record):
    news = [(one.asked, one.answered, one.host, 'says "healthy"') for one in record.answers if one.is_healthy]
    # The arbiter knows only votes.
    all_clears = [one for one in record.messages if one.state == "ok" and one.host != "arbiter"]
    news += [(one.time, one.time, one.host, f'sends "{one.title}"') for one in all_clears]
    for service, start, end in _all_spells(record.samples):
        for first, last, host, words in news:
            if first < start + record.notice_s or last > end:
                continue
            if excuse := _excuse_for_good_news(record, host, service, start, first):
                record.excuses[excuse] += 1
            else:
                yield f"{host} {words}, although {service} has not worked for {first - start:.0f} s"


def false_claims(record):
    """A node that is said to run a service must have run it within the time for noticing a failure."""
    sent = [
        Claim(one.time, one.time, f"a message of {one.host}", *found)
        for one in record.messages
        for found in read_claims(one.body)
    ]
    for claim in record.claims + sent:
        roles = ["promoted"] if claim.is_promoted else ["started", "promoted"]
        wanted = {(claim.node, claim.service, role) for role in roles}
        starting = (claim.node, claim.service, "starting")
        words = f"at {claim.asked:.0f} s, {claim.source} says that {claim.node} runs {claim.service}"
        # The client looks once a second.
        if not any(wanted & one.roles for one in record.between(claim.asked - record.notice_s, claim.answered + 2)):
            yield f"{words}, which it does not"
        elif all(starting in one.roles for one in record.between(claim.asked - _START_S, claim.answered)):
            yield f"{words}, which it is only starting"


def false_last_words(record, evening):
    """If all has been well for a while at that time, no host's last message may say otherwise."""
    recent = record.between(evening - CALM_S - record.monitor_s, evening)
    if any(one.down or one.at_risk or one.explained for one in recent):
        return
    hosts = frozenset.intersection(*(one.recorders for one in recent)) | {"arbiter"}
    for host in sorted(hosts):
        sent = [one for one in record.messages if one.host == host and one.time <= evening]
        if not sent or (sent[-1].state != "down" and not _says_bad_news(sent[-1])):
            continue
        if any("more news waits" in one.body for one in sent):
            record.excuses["the end of a flapping alert is still held back"] += 1
        else:
            yield f'the last word of {host} is "{sent[-1].title}: {sent[-1].body}", although all services work'


def _says_bad_news(message):
    return _BAD_NEWS.search(re.sub(r"(Resolved|No longer reported): [^.]*", "", f"{message.title}. {message.body}"))


def _watched_until(record, service, start, end, watchers):
    """Returns when one of `watchers(sample)` has seen the spell for long enough to call it an outage, or None."""
    watching = {}
    for sample in record.between(start, end):
        hosts = () if service in sample.explained else watchers(sample)
        watching = {host: watching.get(host, sample.time) for host in hosts}
        if sample.time - min(watching.values(), default=end) >= record.alarm_s:
            return sample.time
    return None


def _works(sample, service):
    return any((name, role) == (service, ROLES[service]) for _, name, role in sample.roles)


def is_only_restarted(record, service, start, end):
    """Returns whether the service works on and off without failing, because it needs another that keeps dying."""
    has_failed = any(name == service and start <= when <= end for when, name in record.noticed)
    return not has_failed and any(_works(sample, service) for sample in record.between(start, end))


def _wrong_dates(record, host, seen, due):
    """Compares an outage that the host has watched throughout with the one that its history has at the time `due`."""
    for one in record.histories[host]:
        if not due or one.service != seen.service or not one.start <= due <= one.end:
            continue
        # A restart before the first monitor can double the time for noticing.
        if one.start > seen.start + 2 * record.notice_s or one.end < seen.end - PROBE_S:
            yield f"the history of {host} shortens the outage {seen} to {one}"


def wrong_histories(record):
    """A node's history has each outage that the node has watched, invents none, and ends none too early or late."""
    for host, outages in record.histories.items():
        for service, start, end in _all_spells(record.samples):
            due = _watched_until(record, service, start, end, lambda sample: sample.recorders & {host})
            named = [one.service for one in outages if due and one.start <= due <= one.end]
            if due and service not in named and not (named and is_only_restarted(record, service, start, end)):
                yield f"the history of {host} lacks the outage of {service} from {start:.0f} s to {end:.0f} s"
            if all(host in one.recorders and service not in one.explained for one in record.between(start, end)):
                yield from _wrong_dates(record, host, Outage(service, start, end), due)
        for service, start, end in outages:
            name = "db" if service == "Pacemaker" else service
            if all(_works(one, name) for one in record.between(start - record.notice_s, start + record.notice_s)):
                yield f"the history of {host} invents an outage of {service} at {start:.0f} s"
            well_since = start
            for sample in record.between(start, end):
                if not _works(sample, name) or host not in sample.recorders or name in sample.explained:
                    well_since = sample.time
                if sample.time - well_since > CALM_S + record.monitor_s:
                    yield f"the history of {host} does not end the outage of {service} at {well_since:.0f} s"
                    break


def _has_alarm(messages, start, end):
    """Whether an urgent message has arrived in that time, or one from before was still open."""
    states = {one.host: one.state for one in messages if one.time < start}
    return "down" in states.values() or any(one.urgency == "urgent" and start <= one.time <= end for one in messages)


def missing_alarms(record):
    for service, start, end in _all_spells(record.samples):
        due = _watched_until(record, service, start, end, lambda sample: sample.witnesses)
        if due and not _has_alarm(record.messages, start, due):
            yield f"no urgent message, although {service} has not worked for {due - start:.0f} s"


def false_alarms(record):
    """A host that has lost the vote is excused, because it cannot know that the services go on."""
    for message in (one for one in record.messages if one.urgency == "urgent"):
        recent = record.between(message.time - CALM_S, message.time)
        if any(sample.down for sample in recent):
            continue
        if any(message.host in sample.at_risk for sample in recent[-20:]):
            record.excuses["an alarm without the vote"] += 1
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
