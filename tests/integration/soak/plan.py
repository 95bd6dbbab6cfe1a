# SPDX-License-Identifier: BSD-3-Clause
"""Draws a round from a seed: the cluster, its site, its accidents, and their timing. Nothing else influences the plan.

Any change here gives every seed another meaning. Choose the seeds in .ci/run again afterwards (`soak_accidents.py
--plan`).
"""

import dataclasses
import random

from lab import untidy
from lab.conf import ClusterConfig

ARBITER = 0
"""The number of the arbiter's host; a node's host has the node's ID."""

_SHAPES = ((2, "ffsplit"), (4, "ffsplit"), (2, "lms"), (4, "lms"))
_LIVE_ADDRESSES = (untidy.LIVE_4, untidy.LIVE_6)
_DEAD_ADDRESSES = (untidy.SILENT_4, untidy.SILENT_6, untidy.NO_ROUTE_6, untidy.ABSENT_4, untidy.CLOSED_4)
_NETWORK_WEIGHTS = {"partition": 9, "isolate": 2, "one-way loss": 2, "unplug": 3}
_HOST_WEIGHTS = {"kill": 4, "restart": 4, "pause": 4, "pause host": 3, "power loss": 3, "reboot": 2}
_DURATIONS_S = ((0.2, 3), (3, 12), (12, 25), (25, 40))
"""Shorter than the token timeout; around a ring change; around upstream's leases; around votequorum's sync_timeout."""


@dataclasses.dataclass(frozen=True)
class Accident:
    """Begins `at_s` after the start of the round and is repaired `lasts_s` later.

    kind          hosts                  what
    partition     one side               "lan"
    isolate       one node               ""; the node loses both networks
    one-way loss  (sender, receiver)     "lan" or "arb"
    unplug        one host               "arb"
    kill, restart, pause  one host       "core", "device" or "arbiter"
    pause host, power loss, reboot       ""
    burst         nodes                  ""; their applications send 64 KiB messages until they are refused

    A network accident with `flaps_s` = (broken, working) comes and goes at these intervals."""

    at_s: float
    lasts_s: float
    kind: str
    hosts: tuple
    what: str = ""
    flaps_s: tuple = ()

    @property
    def end_s(self):
        return self.at_s + self.lasts_s

    @property
    def on_network(self):
        return self.kind in _NETWORK_WEIGHTS

    def __str__(self):
        hosts = (" to " if self.kind == "one-way loss" else ",").join(map(host_name, self.hosts))
        return (
            f"{self.kind}: {hosts}"
            + (f" ({self.what})" if self.what else "")
            + (f" for {self.lasts_s:.1f} s" if self.lasts_s else "")
            + (", flapping: {:.1f} s broken, {:.1f} s working".format(*self.flaps_s) if self.flaps_s else "")
        )


@dataclasses.dataclass(frozen=True)
class Plan:
    """One round."""

    seed: int
    config: ClusterConfig
    accidents: tuple
    site: untidy.Site

    def __str__(self):
        return "\n".join(
            [
                f"seed {self.seed}: {self.config.nodes} nodes, {self.config.algorithm}, {self.site}",
                *(f"{accident.at_s:8.1f}  {accident}" for accident in self.accidents),
            ]
        )


def host_name(host):
    return "arbiter" if host == ARBITER else f"n{host}"


def draw(seed):
    """The plan of this seed: one to four accidents, most of which overlap or follow each other closely."""
    rng = random.Random(seed)
    nodes, algorithm = _SHAPES[seed % len(_SHAPES)]
    config = ClusterConfig(nodes=nodes, algorithm=algorithm, real_time=False)
    ring_change_s = (config.token_timeout_ms + config.consensus_ms) / 1000
    accidents, bursts = [], []
    count = rng.choice((1, 2, 2, 3, 3, 4))
    while len(accidents) < count:
        at_s = _next_start_s(rng, accidents[-1], ring_change_s) if accidents else 1
        accident = _accident(rng, config.node_ids, at_s)
        if any(_collide(accident, earlier) for earlier in accidents):
            continue
        accidents.append(accident)
        if rng.random() < 0.6:
            senders = rng.choice(
                ([nodes], [rng.choice(config.node_ids)], config.node_ids)
            )  # the last node tends to lose a tie
            bursts.append(Accident(at_s + rng.uniform(0, 1), 0, "burst", tuple(senders)))
    return Plan(seed, config, tuple(sorted(accidents + bursts, key=lambda accident: accident.at_s)), _site(seed))


def _site(seed):
    """Draws the way to the arbiter. It has a generator of its own, so that it does not affect the accidents."""
    rng = random.Random(f"site {seed}")
    round_trip_ms = rng.choice((0, rng.randint(1, 100), rng.randint(100, 300), 300))
    if rng.random() < 0.25:
        return untidy.Site((), round_trip_ms)
    addresses = rng.sample(_LIVE_ADDRESSES, rng.choice((1, 2))) + rng.sample(_DEAD_ADDRESSES, rng.choice((0, 1, 1, 2)))
    rng.shuffle(addresses)
    return untidy.Site(tuple(addresses), round_trip_ms)


def _next_start_s(rng, previous, ring_change_s):
    """At nearly the same time as the previous accident, during its ring change, once that has settled, or during the
    recovery."""
    return rng.choice(
        (
            previous.at_s + rng.uniform(0, 1),
            previous.at_s + rng.uniform(1, ring_change_s + 1),
            previous.at_s + ring_change_s + rng.uniform(1, 8),
            previous.end_s + rng.uniform(0, 4),
        )
    )


def _accident(rng, nodes, at_s):
    weights = _NETWORK_WEIGHTS | _HOST_WEIGHTS
    kind = rng.choices(list(weights), list(weights.values()))[0]
    lasts_s = rng.uniform(*rng.choices(_DURATIONS_S, (1, 2, 2, 2))[0])
    host = rng.choice([ARBITER, *nodes]) if rng.random() < 0.5 else rng.choice(nodes)
    if kind in _NETWORK_WEIGHTS:
        flaps_s = (rng.uniform(0.3, 6), rng.uniform(0.3, 4)) if lasts_s > 8 and rng.random() < 0.3 else ()
        return Accident(at_s, lasts_s, kind, *_network_target(rng, kind, nodes, host), flaps_s)
    if kind in ("pause host", "power loss", "reboot"):
        return Accident(at_s, lasts_s, kind, (host,))
    daemon = "arbiter" if host == ARBITER else rng.choice(("core", "device"))
    if kind == "restart":
        lasts_s = 0
    elif kind == "kill" and rng.random() < 0.5:
        lasts_s = 1  # systemd restarts it
    return Accident(at_s, lasts_s, kind, (host,), daemon)


def _network_target(rng, kind, nodes, host):
    """(hosts, what) of a network accident."""
    if kind == "partition":
        return tuple(sorted(rng.sample(nodes, rng.choice((1, len(nodes) // 2, len(nodes) // 2))))), "lan"
    if kind == "isolate":
        return (rng.choice(nodes),), ""
    if kind == "unplug":
        return (host,), "arb"
    pair = rng.sample([ARBITER, rng.choice(nodes)] if host == ARBITER else nodes, 2)
    return tuple(pair), "arb" if host == ARBITER else "lan"


def _collide(accident, earlier):
    """A host's programs have one accident at a time, as docs/design/safety.md assumes. Network accidents combine with
    anything."""
    return (
        not accident.on_network
        and not earlier.on_network
        and accident.hosts == earlier.hosts
        and accident.at_s < earlier.end_s
    )
