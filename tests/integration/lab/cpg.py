# SPDX-License-Identifier: BSD-3-Clause
"""Checks the promises of process groups against the logs of their members (cpg-client.c).

A client's log is cut into views: what it received between two rings. Of two clients of a group:
  - that went from one ring to the same next ring: they received the same in between, in the same order;
  - that parted: what both received, they received in the same order;
  - that entered a ring as members: they see the same members of the group there.
And of each one: no sender's message twice or out of order, nothing damaged, and its own messages complete.

There are two exceptions. A message whose beginning was sent in one ring is not delivered to nodes that were not in that
ring. And upstream nodes that join upstream senders may miss what follows it, too (docs/spec/observed.md): in the ring
that they join, the first messages of all processes of that node, but none after the first one received.
"""

from __future__ import annotations

import pathlib
import signal
from collections.abc import Collection, Sequence

from . import runner
from .cluster import Cluster, Node
from .wait import Failure, check, check_equal, wait_for

START_S = 10
SETTLE_S = 40
TALK_S = 60


class Client:
    """A cpg-client on a host; survives the core, and reads its own log."""

    def __init__(
        self, node: Node, path: pathlib.Path, group: str, size_max: int, interval_us: int, seed: int, pace: int = 0
    ) -> None:
        self.node_id = node.id
        self.is_upstream = node.core_flavour == "upstream"
        self.group = group
        self.process = node.host.start([path, group, size_max, interval_us, seed, pace], log=f"cpg-{group}-{seed}")
        self.name = self.process.name
        self.is_there = True
        self.hushes = 0
        self._lines = []
        self._read = 0
        wait_for(f"{self.name} to be ready", self.lines, START_S)

    def talk(self) -> None:
        self.process.signal(signal.SIGUSR1)

    def burst(self) -> None:
        """Make it send 64 KiB messages until its core refuses them."""
        self.process.signal(signal.SIGHUP)

    def be_quiet(self) -> None:
        """Ask it to be quiet; on a busy machine it goes on for a while. `is_settled` tells when it is."""
        self.hushes += 1
        self.process.signal(signal.SIGUSR2)

    def leave(self) -> None:
        """End it cleanly."""
        self.is_there = False
        check_equal(self.process.stop(), 0, f"{self.name}: exit status")

    def kill(self) -> None:
        """Kill it; its last output may be lost."""
        self.is_there = False
        self.process.kill()

    def lines(self) -> list[str]:
        """Its complete lines so far."""
        with open(self.process.log, "rb") as log:
            log.seek(self._read)
            written = log.read()
        written = written[: written.rfind(b"\n") + 1]
        self._read += len(written)
        self._lines += written.decode("ascii", "replace").splitlines()
        return self._lines

    def lives(self) -> list[Life]:
        return lives(self.lines(), self.name)

    def is_settled(self) -> bool:
        """Whether it is quiet, a member, and has received all that it sent."""
        if self.lines().count("quiet") < self.hushes:
            return False
        last = self.lives()[-1:]
        return bool(last) and last[0].end is None and last[0].is_member() and not last[0].missing()

    def sent_count(self) -> int:
        return sum(line.startswith("sent ") for line in self.lines())


class Groups:
    """The clients of a cluster's nodes."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.clients: list[Client] = []

    def add(self, node_id: int, group: str, size_max: int, interval_us: int, pace: int = 0) -> Client:
        """Start a client on that node, quiet at first. With `pace` it sends only so many messages per interval."""
        path = runner.cpg_client_path(self.cluster.lab.scratch.parent)
        client = Client(self.cluster.nodes[node_id], path, group, size_max, interval_us, len(self.clients) + 1, pace)
        self.clients.append(client)
        return client

    def present(self) -> list[Client]:
        """Clients that were not told to leave."""
        return [client for client in self.clients if client.is_there]

    def talk(self, count: int) -> None:
        """Let all present clients send until each has sent so many more messages; they go on sending."""
        goals = {client: client.sent_count() + count for client in self.present()}
        for client in goals:
            client.talk()

        def reached():
            return all(client.sent_count() >= goal for client, goal in goals.items())

        wait_for(f"{count} messages of each client", reached, TALK_S)

    def settle(self) -> None:
        """Wait until all are quiet, members, and have received what they sent."""
        for client in self.present():
            client.be_quiet()
        wait_for(
            "all that was sent to come back", lambda: all(client.is_settled() for client in self.present()), SETTLE_S
        )

    def check(self) -> int:
        """Check the promises; returns how many messages and changes were compared."""
        compared = check_promises(self.clients)
        for client in self.clients:
            check_complete(client)
            check_farewells(client)
        self.cluster.lab.note(f"{compared} messages and changes compared")
        return compared


class View:
    """What was received in one ring: `items` are messages and changes by processes, `members` those of the group at its
    start."""

    def __init__(self, ring: str | None, members: Collection[str], first: str | None) -> None:
        self.ring = ring
        self.members = members
        self.first = first  # the change that made the client a member, if it became one in this ring
        self.items = []
        self.next_ring = None


class Life:
    """One connection to the core."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.views: list[View] = []
        self.sent = []
        self.end: str | None = None  # "down" or "left"
        self.members = []

    def is_member(self) -> bool:
        return self.address in self.members

    def missing(self) -> list[int]:
        """Its own messages that have not come back."""
        return sorted(set(self.sent) - self.own_numbers())

    def own_numbers(self) -> set[int]:
        start = f"message {self.address} "
        return {int(item.split()[2]) for view in self.views for item in view.items if item.startswith(start)}


def _of_nodes(fields: Sequence[str]) -> bool:
    """Whether nodes that joined or left caused the change: each node reports this from its own point of view."""
    return any(entry.endswith(("/3", "/4")) for part in (fields[3], fields[5]) for entry in part.split(","))


def lives(lines: Sequence[str], name: str) -> list[Life]:
    """The log as connections to the core, each with its views."""
    found = []
    life = None
    view = None
    pending = None
    ring = None
    for line in lines:
        fields = line.split()
        word = fields[0]
        if word == "up":
            life = Life(fields[1])
            view = None
            pending = None  # the change that made it a member, until the ring is reported
            ring = None
            found.append(life)
        elif word in ("down", "left"):
            if life is not None and life.end is None:
                life.end = word
        elif word == "sent":
            life.sent.append(int(fields[1]))
        elif word == "ring":
            if fields[1] == ring:
                continue  # repeated for a client that has just joined
            ring = fields[1]  # reported to all connections, members or not
            if view is not None:
                view.next_ring = ring
            if life.is_member():
                view = View(ring, life.members, pending)
                life.views.append(view)
                pending = None
        elif word == "change":
            life.members = [] if fields[1] == "-" else fields[1].split(",")
            if view is None and ring is None:
                pending = line
            elif view is None:
                view = View(ring, life.members, line)
                life.views.append(view)
            elif not _of_nodes(fields):
                view.items.append(line)
        elif word == "message":
            if fields[-1] == "damaged":
                raise Failure(f"{name}: {line}")
            if view is None:
                raise Failure(f"{name}: a message before the first ring: {line}")
            view.items.append(line)
        elif word == "error":
            raise Failure(f"{name}: {line}")
    return found


def _since(items: list[str], first: str, name: str) -> list[str]:
    """What follows a change of processes, which must be present."""
    if first not in items:
        raise Failure(f"{name} was not told: {first}")
    return items[items.index(first) + 1 :]


def _without_torn(items: list[str], others: list[str], unheard: set[int]) -> list[str]:
    """The items without messages whose beginning the other member did not see, because it joined the ring or the group
    after it. Per sender only the first message can be affected: one cut by libcpg, or by a ring that changes between
    two frames. From the nodes `unheard`, it can be several, up to the first one received."""
    known = set(others)
    begun = set()
    told = set()
    kept = []
    for item in items:
        fields = item.split()
        if fields[0] == "message":
            sender = fields[1]
            may_miss = sender not in begun or sender not in told and int(sender.split(":")[0]) in unheard
            begun.add(sender)
            if item in known:
                told.add(sender)
            elif may_miss:
                continue
        kept.append(item)
    return kept


def _first_difference(one: list[str], two: list[str]) -> tuple[int, str, str]:
    for index, (a, b) in enumerate(zip(one, two)):
        if a != b:
            return index, a, b
    index = min(len(one), len(two))
    return index, (one + ["nothing"])[index], (two + ["nothing"])[index]


class Origins:
    """Which ring each node was in before a given ring, as reported to clients."""

    def __init__(self, clients: Sequence[Client]) -> None:
        self.upstream = {client.node_id for client in clients if client.is_upstream}
        self.former = {}
        for client in clients:
            for life in client.lives():
                for before, view in zip(life.views, life.views[1:]):
                    if before.next_ring == view.ring:
                        self.former[client.node_id, view.ring] = before.ring

    def unheard(self, node_id: int, ring: str | None) -> set[int]:
        """Upstream nodes that were not with this upstream one before that ring: it may miss their first messages."""
        if node_id not in self.upstream:
            return set()
        own = self.former.get((node_id, ring))
        return {other for other in self.upstream - {node_id} if own is None or self.former.get((other, ring)) != own}


def _compare_views(one: View, two: View, names: Sequence[str], unheard: Sequence[set[int]]) -> int:
    a, b = one.items, two.items
    if one.first != two.first:
        # The one that joined later determines where the common part begins.
        if one.first is not None and (two.first is None or one.first in b):
            b = _since(b, one.first, names[1])
        elif two.first is not None:
            a = _since(a, two.first, names[0])
    else:
        check_equal(one.members, two.members, f"members of the group in ring {one.ring} of {names[0]} and {names[1]}")
    if one.next_ring is not None and one.next_ring == two.next_ring:
        a, b = _without_torn(a, b, unheard[1]), _without_torn(b, a, unheard[0])
        if a != b:
            index, x, y = _first_difference(a, b)
            raise Failure(f"ring {one.ring}: message {index} of {names[0]}: {x}; of {names[1]}: {y}")
    else:
        common = set(a) & set(b)
        a = [item for item in a if item in common]
        b = [item for item in b if item in common]
        if a != b:
            index, x, y = _first_difference(a, b)
            raise Failure(f"ring {one.ring}, parted: message {index} of {names[0]}: {x}; of {names[1]}: {y}")
    return len(a)


def _check_senders(client: Client) -> None:
    for life in client.lives():
        last = {}
        for view in life.views:
            for item in view.items:
                fields = item.split()
                if fields[0] != "message":
                    continue
                check(last.get(fields[1], -1) < int(fields[2]), f"{client.name}: out of order or twice: {item}")
                last[fields[1]] = int(fields[2])


def check_promises(clients: Sequence[Client]) -> int:
    """Check all of the above; returns how many messages and changes were compared."""
    compared = 0
    for client in clients:
        _check_senders(client)
    views = [(client, view) for client in clients for life in client.lives() for view in life.views]
    by_ring = {}
    for client, view in views:
        by_ring.setdefault((client.group, view.ring), []).append((client, view))
    origins = Origins(clients)
    for (_, ring), same in by_ring.items():
        first_client, first = same[0]
        for client, view in same[1:]:
            unheard = [origins.unheard(one.node_id, ring) for one in (first_client, client)]
            compared += _compare_views(first, view, (first_client.name, client.name), unheard)
    return compared


def check_complete(client: Client) -> None:
    """All messages that the core accepted have come back, unless the client was killed or lost its core."""
    for life in client.lives():
        if life.end == "left" or (life.end is None and client.is_there):
            check(not life.missing(), f"{client.name}: sent and never told: {life.missing()[:5]}")


def check_farewells(client: Client) -> None:
    """A client that left cleanly was told so itself, as the last thing."""
    for life in client.lives():
        if life.end == "left":
            changes = [item for item in life.views[-1].items if item.startswith("change ")]
            # The upstream core keeps telling a connection that has left (docs/spec/corosync-ipc.md section 6.3).
            told = changes if client.is_upstream else changes[-1:]
            check(
                any(f" left {life.address}/2 " in change for change in told) and not life.is_member(),
                f"{client.name}: left, and was told: {told}",
            )
