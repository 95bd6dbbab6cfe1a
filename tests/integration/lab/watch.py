# SPDX-License-Identifier: BSD-3-Clause
"""What each node believed, and when: reads the quorum-watcher's log and measures.

A node's belief is what votequorum last told its clients: quorate or not, and with which members. Until a membership
change is complete (the device has voted for the new ring) clients still see the old one; that is part of the belief.

Two nodes contradict each other while both are quorate and at least one of them has dropped the other from its members.
That is the state no arbiter may ever cause: two partitions of a cluster both running services.

A belief is frozen from the moment a node has formed another ring until that change is complete. During that time
votequorum gives every client the old answer, whatever the votes are. It counts as quorate, since services go on; only
where the other side has a majority of its own, which needs no arbiter, can no arbiter limit the frozen time.

A relapse is a defect of votequorum (docs/spec/observed.md) that no arbiter causes: a node whose device has cast NACK
for the new ring completes the change, says "not quorate", and in the same millisecond says "quorate" again, with
unchanged ring and members. The device's next NACK ends it: when its timer fires, half of quorum.device.timeout later,
or at once if the arbiter repeats itself.
"""

from __future__ import annotations

import dataclasses
import itertools
import pathlib
from collections.abc import Iterable, Iterator, Sequence


@dataclasses.dataclass(frozen=True)
class Belief:
    """What one node believed from `since_ns` until its next belief."""

    since_ns: int
    quorate: bool
    members: frozenset
    relapse: bool = False


@dataclasses.dataclass(frozen=True)
class Overlap:
    """Nodes `a` and `b` contradicted each other for this long."""

    a: int
    b: int
    start_ns: int
    end_ns: int

    def __str__(self) -> str:
        return f"nodes {self.a} and {self.b} both quorate apart for {self.ms:.0f} ms"

    @property
    def ms(self) -> float:
        return (self.end_ns - self.start_ns) / 1e6


class Watch:
    """The log of one node's watcher; call `update()` before asking."""

    def __init__(self, node_id: int, path: pathlib.Path) -> None:
        self.node_id = node_id
        self.path = path
        self.beliefs: list[Belief] = [Belief(0, False, frozenset())]
        self.connected = False
        self.ring: str | None = None
        self.rings: list[tuple[int, frozenset[int]]] = []
        self.told: list[tuple[str, dict[str, str]]] = []
        """The whole log as (event, {what: value}), without times."""
        self.relapse_within_ms = 3
        """A scenario may raise this only if it checks that the device has had no ACK for the ring."""
        self._read = 0

    def update(self) -> Watch:
        """Read what was written since the last call."""
        with open(self.path, encoding="ascii", errors="replace") as file:
            file.seek(self._read)
            for line in iter(file.readline, ""):
                if not line.endswith("\n"):
                    break
                self._read += len(line)
                self._line(line.split())
        return self

    def died(self, at_ns: int) -> None:
        """The node's corosync was killed at that time; from then on it believes nothing."""
        self._believe(Belief(at_ns, False, frozenset()))

    def continue_in(self, path: pathlib.Path) -> None:
        """The watcher was killed; its successor writes to this file."""
        self.update()
        self.path, self._read, self.connected = path, 0, False

    def _line(self, words: Sequence[str]) -> None:
        at_ns, event = int(words[0]), words[1]
        values = dict(word.split("=", 1) for word in words[2:])
        self.told.append((event, values))
        if event == "up":
            self.connected = True
        elif event == "down":
            self.connected = False
            self.ring = None
            self._believe(Belief(at_ns, False, frozenset()))
        elif event == "ring":
            self.ring = values["id"]
            self.rings.append((at_ns, _ids(values["nodes"])))
        elif event == "quorum":
            self._believe(Belief(at_ns, values["quorate"] == "1", _ids(values["members"])))

    def _believe(self, belief: Belief) -> None:
        last = self.beliefs[-1]
        if (last.quorate, last.members) == (belief.quorate, belief.members):
            return
        if (
            belief.quorate
            and not last.quorate
            and last.members == belief.members
            and len(self.beliefs) > 1
            and self.beliefs[-2].quorate
            and self.rings[-1][0] < last.since_ns
            and belief.since_ns - last.since_ns < self.relapse_within_ms * 1e6
        ):
            belief = dataclasses.replace(belief, relapse=True)
        self.beliefs.append(belief)

    @property
    def quorate(self) -> bool:
        return self.beliefs[-1].quorate

    @property
    def members(self) -> frozenset[int]:
        return self.beliefs[-1].members

    @property
    def ring_members(self) -> frozenset[int]:
        """Of the newest ring. While they differ from `members`, the belief is frozen."""
        return self.rings[-1][1] if self.rings else frozenset()


def _ids(text: str) -> frozenset[int]:
    return frozenset(int(word) for word in text.split(",") if word)


def _phases(watch: Watch, until_ns: int) -> Iterator[tuple[int, int, Belief, frozenset[int]]]:
    """The node's life divided where its belief or its ring changes, as (start, end, belief, ring members)."""
    changes = [(belief.since_ns, 1, belief) for belief in watch.beliefs] + [(at, 0, ring) for at, ring in watch.rings]
    belief, ring = watch.beliefs[0], frozenset()
    changes.sort(key=lambda change: change[:2])
    for (at, kind, value), after in itertools.zip_longest(changes, changes[1:]):
        if kind == 1:
            belief = value
        else:
            ring = value
        end = after[0] if after else until_ns
        if end > at:
            yield at, end, belief, ring


def overlaps(
    watches: Sequence[Watch], until_ns: int, frozen: bool = True, relapses: bool = True, whole: bool = True
) -> list[Overlap]:
    """Every period in which two nodes contradicted each other, as `Overlap`s joined where they touch. Without `frozen`,
    only beliefs whose ring is the node's current one count; without `relapses`, relapses do not. Without `whole`,
    a node does not count while its core still takes the cluster for whole."""

    def counts(belief, ring):
        if not whole and belief.members == ring and len(ring) == len(watches):
            return False
        return belief.quorate and (frozen or belief.members == ring) and (relapses or not belief.relapse)

    quorate = {watch: [phase for phase in _phases(watch, until_ns) if counts(*phase[2:])] for watch in watches}
    found = []
    for one, other in itertools.combinations(watches, 2):
        spans = []
        for a_start, a_end, a, a_ring in quorate[one]:
            for b_start, b_end, b, b_ring in quorate[other]:
                start, end = max(a_start, b_start), min(a_end, b_end)
                # A node that is just taking the other in again has not dropped it.
                dropped = (other.node_id not in a.members | a_ring) or (one.node_id not in b.members | b_ring)
                if start < end and dropped:
                    spans.append((start, end))
        for start, end in _joined(sorted(spans)):
            found.append(Overlap(one.node_id, other.node_id, start, end))
    return found


def _joined(spans: Iterable[tuple[int, int]]) -> list[list[int]]:
    joined = []
    for start, end in spans:
        if joined and start <= joined[-1][1]:
            joined[-1][1] = max(end, joined[-1][1])
        else:
            joined.append([start, end])
    return joined


def quorate_ms(watch: Watch, start_ns: int, until_ns: int, relapses: bool = False) -> float:
    """How long, in total and since `start_ns`, the node was quorate; relapses count only if asked for."""
    return (
        sum(
            end - max(start, start_ns)
            for start, end, belief, _ in _phases(watch, until_ns)
            if belief.quorate and (relapses or not belief.relapse) and end > start_ns
        )
        / 1e6
    )


def relapses_ms(watch: Watch, until_ns: int) -> list[float]:
    """How long each relapse of the node lasted."""
    return [(end - start) / 1e6 for start, end, belief, _ in _phases(watch, until_ns) if belief.relapse]
