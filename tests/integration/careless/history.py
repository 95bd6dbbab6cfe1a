# SPDX-License-Identifier: BSD-3-Clause
"""The judge's rules for `quorate log`: it has every interruption, move and failure, and invents none."""

import itertools
import math
import typing

from . import judge
from .judge import PROBE_S, ROLES

_LAG_S = 2 * PROBE_S
"""The time in which a change that needs no monitor must reach the history."""
_PLACING = ("service_up", "service_restarted", "service_started", "service_moved")


class Entry(typing.NamedTuple):
    """An event in a node's history. If it is about a node, `service` is that node."""

    time: float
    name: str
    service: str
    node: str = None
    since: float = None
    """When the interruption began, if the event ends one."""
    unknown_s: int = 0


class Interruption(typing.NamedTuple):
    """An interruption according to a node's history. Its end is infinite while it lasts."""

    start: float
    end: float
    last_entry: Entry


def _told(record, host, service):
    found, ongoing = [], []
    for entry in (one for one in record.entries[host] if one.service == service):
        if entry.since is not None:
            found.append(Interruption(entry.since, entry.time, entry))
            ongoing = []
        elif entry.name in ("service_down", "service_stopped"):
            ongoing = [Interruption(entry.time, math.inf, entry)]
    return found + ongoing


def _places(sample, service):
    return {node for node, name, role in sample.roles if (name, role) == (service, ROLES[service])}


def _undisturbed_places(sample, host, service):
    """Returns where the service works, is in the host's reach, and is not being stopped."""
    places = {node for node in _places(sample, service) if (node, service) not in sample.stopping}
    return places & {host} if sample.is_split else places


def _visible_places(sample, host, service):
    """Returns where the host can know the service to work. For that, the service must also be managed."""
    return set() if service in sample.explained else _undisturbed_places(sample, host, service)


def _watches(sample, host, service):
    return host in sample.recorders and service not in sample.explained


def _has_watched(record, host, service, start, end):
    return end <= record.read_times[host] and all(_watches(one, host, service) for one in record.between(start, end))


def _stretches(samples, key):
    """Yields (value, start, end) for each run of samples with the same true value of `key`."""
    for value, run in itertools.groupby(samples, key):
        times = [sample.time for sample in run]
        if value:
            yield value, times[0], times[-1]


def _notice_s(record, service, start, end):
    """Returns the time for noticing a spell. A restart before the first monitor can double it."""
    has_restarted = any(_places(sample, service) for sample in record.between(start, end))
    return record.notice_s * (2 if has_restarted else 1)


def _missing_interruptions(record, host, service):
    samples = record.between(0, record.read_times[host])
    for start, end in judge.spells(samples, service):
        notice_s, words = _notice_s(record, service, start, end), f"{service} from {start:.0f} s to {end:.0f} s"
        watched = _stretches(record.between(start, end), lambda sample: _watches(sample, host, service))
        if all(last - first <= notice_s for _, first, last in watched):
            continue
        # The start of a service that has just been enabled is no interruption.
        if not any(_places(one, service) for one in record.between(start - judge.BRIEF_S, start)):
            continue
        told = [one for one in _told(record, host, service) if one.start <= end and one.end >= start]
        if judge.is_only_restarted(record, service, start, end):
            record.excuses["a service that is restarted along with another"] += 1
        elif not told:
            yield f"lacks the interruption of {words}"
        elif _has_watched(record, host, service, start, end + _LAG_S):
            if told[0].start > start + notice_s or told[-1].end < end - PROBE_S:
                yield f"shortens the interruption of {words} to {told}"


def _invented_interruptions(record, host, service):
    for start, end, entry in _told(record, host, service):
        first, last = start - _LAG_S, min(end, start + _LAG_S) if entry.since is None else end
        samples = record.between(first, last + 2)
        stops = [when for when, name in record.stops if name == service and first <= when <= last + 2]
        if not stops and all(_places(one, service) for one in samples):
            if all(_undisturbed_places(one, host, service) for one in samples):
                yield f"invents an interruption of {service} at {start:.0f} s"
            else:
                record.excuses["an interruption of a service that is cut off or stopping"] += 1
        # After a failure or an outage, a service is known to work only once it has outlived a monitor.
        has_failed = any(name == service and first <= when <= last for when, name in record.noticed)
        has_failed |= any(one.service == service and one.end == end for one in record.histories[host])
        allowed_s = entry.unknown_s + (record.notice_s if has_failed else _LAG_S)
        worked = _stretches(record.between(start, last), lambda sample: bool(_visible_places(sample, host, service)))
        if any(until - since > allowed_s for _, since, until in worked):
            yield f"prolongs the interruption of {service} from {start:.0f} s to {end:.0f} s"


def _wrong_places(record, host, service):
    entries = [one for one in record.entries[host] if one.service == service and one.name in _PLACING]
    for entry in entries:
        recent = record.between(entry.time - record.notice_s, entry.time + 2)
        is_explained = any(service in one.explained for one in recent)
        places = [_places(one, service) for one in recent]
        is_right = any(entry.node in nodes if entry.node else len(nodes) > 1 for nodes in places)
        if not is_explained and not is_right:
            yield f"puts {service} on {entry.node} at {entry.time:.0f} s, where it does not run"

    def watched_places(sample):
        return _watches(sample, host, service) and _visible_places(sample, host, service)

    for places, start, end in _stretches(record.between(0, record.read_times[host]), watched_places):
        told = [*_places(record.samples[0], service), *(one.node for one in entries if one.time <= end)]
        if end - start > record.notice_s and len(places) == 1 and told[-1] not in places:
            yield f"lacks the move of {service} to {min(places)} at {start:.0f} s"


def _is_repeated(record, time, node, service):
    """Returns whether a monitor has only found the same dead instance again. Pacemaker is not told of that.

    This excuses neither the first failure nor the interruption, and it ends when the instance stops or works.
    """
    earlier = [when for when, *where in record.failures if where == [node, service] and when < time]
    if not earlier or any(name == service and earlier[-1] - 2 <= when <= time - 2 for when, name in record.stops):
        return False
    return not any(node in _places(one, service) for one in record.between(earlier[-1], time))


def _missing_failures(record, host, service):
    logged = [one for one in record.entries[host] if (one.name, one.service) == ("service_failed", service)]
    for time, node, name in record.failures:
        if name != service or not _has_watched(record, host, service, time - _LAG_S, time + _LAG_S):
            continue
        # Pacemaker lists only the latest failure on each node.
        if any(one.node == node and time - PROBE_S <= one.time <= time + _LAG_S for one in logged):
            continue
        # During an outage, one failure a minute is logged.
        is_down = any(one.service == service and one.start <= time <= one.end for one in record.histories[host])
        if is_down and any(one.node == node and abs(one.time - time) <= 60 + PROBE_S for one in logged):
            continue
        soon = record.between(time - 2, time + PROBE_S)
        is_gone = any(node not in one.recorders or (one.is_split and node != host) for one in soon)
        if is_gone or any(abs(when - time) <= PROBE_S for when in record.cleanups):
            record.excuses["a failure that Pacemaker forgot before the next probe"] += 1
        elif _is_repeated(record, time, node, service):
            record.excuses["a failure that a monitor has found again"] += 1
        else:
            yield f"lacks the failure of {service} on {node} at {time:.0f} s"


def _invented_failures(record, host, service):
    failures = record.failures + record.failed_actions
    for entry in record.entries[host]:
        if (entry.name, entry.service) != ("service_failed", service):
            continue
        if not any(where == [entry.node, service] and abs(when - entry.time) <= _LAG_S for when, *where in failures):
            yield f"invents a failure of {service} on {entry.node} at {entry.time:.0f} s"


def _invented_fencings(record, host):
    for time, name, node, *_ in record.entries[host]:
        is_true = any(victim == node and abs(when - time) <= _LAG_S for when, victim in record.fencings)
        if name == "node_fenced" and not is_true:
            yield f"the history of {host} invents a fencing of {node} at {time:.0f} s"


def wrong_entries(record):
    for host in record.entries:
        yield from _invented_fencings(record, host)
    rules = (_missing_interruptions, _invented_interruptions, _wrong_places, _missing_failures, _invented_failures)
    for host, service, rule in itertools.product(record.entries, ROLES, rules):
        for wrong in rule(record, host, service):
            yield f"the history of {host} {wrong}"
