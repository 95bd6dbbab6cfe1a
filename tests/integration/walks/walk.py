# SPDX-License-Identifier: BSD-3-Clause
"""Plays a walk on real daemons, with a sender of notifications on every host, and records what the hosts say."""

import json
import time

from lab import admin, doctor
from lab.inbox import Inbox
from lab.wait import Failure, pause_ms

from . import claims, judge
from .plan import ARBITER, names

_QUIET_S = 12
"""Things have settled when nothing has changed for this long. By then the arbiter has recorded who is stale, and the
senders have stopped holding their messages back."""
_SETTLE_S = 150
_SHORT_LEASE_S = 30
_PHONE_NET = "arb2"


class Walk:
    def __init__(self, lab, plan):
        self.lab, self.plan, self.senders = lab, plan, {}
        self.record = judge.Record(plan, [(0, plan.first_world())])
        self.arbiter = lab.arbiter(quiet=True)
        self.arbiter.know_all()
        net = {"stale_node": "wait"} if plan.stale_node == "wait" else {}
        # Upstream's corosync spins while a ring waits for the vote. At real-time priority, that starves other walks.
        self.cluster = lab.cluster(
            nodes=plan.nodes, algorithm=plan.algorithm, tie_breaker=plan.tie_breaker, net=net, real_time=False
        )
        if plan.devices == "upstream":
            lab.frozen_allowed_ms = self.cluster.disconnected_frozen_ms
        self.machines = {ARBITER: self.arbiter, **self.cluster.nodes}
        for machine in self.machines.values():
            lab.wires.plug(machine.host, _PHONE_NET, lab.wires.numbers[machine.host.name])
        lab.wires.attach(_PHONE_NET, 100)
        self.inbox = Inbox(lab.wires.address(_PHONE_NET, 100), note=lab.note)
        for host, machine in self.machines.items():
            doctor.own_etc(machine)
            self._start_sender(host)

    @property
    def world(self):
        return self.record.worlds[-1][1]

    def play(self):
        """Returns the record."""
        self._settle()
        for number, step in enumerate(self.plan.steps, 1):
            for act in step:
                pause_ms(1000 * act.pause_s)
                self.lab.note(f"STEP {number}: {act}")
                self._do(act)
            self._settle()
        for message in self.inbox.messages:
            self.record.claims.update(claims.of_message(message.json))
        wall_s = time.time() - time.monotonic()
        for watch in self.cluster.watches():
            self.record.beliefs[watch.node_id] = [(wall_s + one.since_ns / 1e9, one) for one in watch.beliefs]
            self.record.rings[watch.node_id] = [(wall_s + at_ns / 1e9, ring) for at_ns, ring in watch.rings]
        return self.record

    def _start_sender(self, host):
        machine = self.machines[host]
        admin.root(machine, "/etc/quorate/notify.d").mkdir()
        admin.root(machine, "/etc/quorate/notify.d/phone").write_text(self.inbox.url + "\n")
        self.senders[host] = machine.host.start(["/usr/bin/nice", *admin.command("notify", "--run")], log="sender")

    def _do(self, act):
        self.record.worlds.append((time.time(), self.world.after(act)))
        if act.verb == "crash":
            self.lab.wires.pull_out(*(self.machines[host].host.name for host in act.hosts))
        for host in act.hosts if act.verb in ("crash", "stop") else ():
            if act.verb == "stop":
                self.senders[host].stop()
                self.machines[host].stop()
            self.machines[host].power_off()
        for host in act.hosts if act.verb == "start" else ():
            self._lay_cables(host)
            doctor.own_etc(self.machines[host])
            if host == ARBITER:
                self.arbiter.start()
            else:
                self.machines[host].restart_watcher()
                self.machines[host].start()
            self._start_sender(host)
        if act.verb not in ("crash", "stop", "start"):
            self._lay_cables(*(node for node in act.hosts if node not in self.world.off))

    def _lay_cables(self, *hosts):
        """Connect these hosts as the world says."""
        wires, lans = self.lab.wires, self.world.lans
        lan_numbers = range(max(lans.values()) + 1)
        wires.split("lan", [[f"n{host}" for host in hosts if lans.get(host) == lan] for lan in lan_numbers])
        for host in hosts:
            wires.heal(_PHONE_NET, names([host]))
            (wires.unplug if host in self.world.lineless else wires.heal)("arb", names([host]))

    def _ask(self, host, *words):
        return doctor.quorate(self.machines[host], *words, "--format=json").out

    def _listing(self):
        """The cluster as the arbiter lists it, or {}."""
        if ARBITER in self.world.off:
            return {}
        return next(iter(json.loads(self.arbiter.tool("-l", "--format=json").out)["clusters"]), {})

    def _state(self):
        """Returns what must stay the same for things to settle, or None while a change is under way."""
        listing, watches = self._listing(), self.cluster.watches()
        connected = {node["node_id"]: node["last_verdict"] for node in listing.get("nodes", ()) if node["connected"]}
        if connected and listing["phase"] != "settled" and not listing["waits_for_node"]:
            self.record.claims.update(claims.of_waiting_arbiter(time.time(), json.loads(self._ask(ARBITER))))
            return None
        if connected.keys() != self.world.reached_by(ARBITER) or None in connected.values():
            return None
        if any(watch.members != self.world.reached_by(watch.node_id) for watch in watches):
            return None
        return connected, listing.get("current_nodes"), [(watch.ring, len(watch.beliefs)) for watch in watches]

    def _has_noticed(self, node, status):
        """Whether the node knows that it has the arbiter, or else has no vote that is about to end."""
        device = status["arbiter"]
        if not status["cluster"] or not device or device["connected"] != self.world.reaches(node, ARBITER):
            return False
        lasts_s = device["vote_lasts_s"] or 0
        return device["connected"] or not device["vote"] or lasts_s == "always" or lasts_s > _SHORT_LEASE_S

    def _settle(self):
        """Wait until things have settled, and record what every host says then."""
        end, state, since = time.time() + _SETTLE_S, None, 0
        while time.time() < end:
            pause_ms(1500)
            before, state = state, self._state()
            if state is None or state != before:
                since = time.time()
            if time.time() < since + _QUIET_S:
                continue
            statuses = {host: json.loads(self._ask(host)) for host in self.machines if host not in self.world.off}
            nodes = [host for host in statuses if host != ARBITER]
            if all(self._has_noticed(node, statuses[node]) for node in nodes) and self._state() == state:
                self._look(statuses)
                return
            state = None
        raise Failure(f"things do not settle after step {len(self.record.looks)}; the arbiter has {self._listing()}")

    def _look(self, statuses):
        now, listing = time.time(), self._listing()
        (self.lab.scratch / f"after-{len(self.record.looks)}.json").write_text(json.dumps(statuses, indent=1))
        casting = frozenset(host for host, status in statuses.items() if host != ARBITER and claims.casts(status))
        current = frozenset(listing["current_nodes"] if listing.get("stale_node") == "wait" else ())
        quorate, awaited = frozenset(self.cluster.quorate()), listing.get("waits_for_node") or 0
        self.record.looks.append(judge.Look(now, self.world, quorate, casting, current, awaited))
        self.lab.note(f"settled: the vote is cast by {names(casting)}")
        for host, status in statuses.items():
            self.record.claims.update(claims.of_status(now, host, status))
            if host != ARBITER and self.plan.devices == "ours":
                cause = json.loads(self.machines[host].device_tool("-s", "--format=json").out)["vote"]["cause"]
                self.record.claims.update(claims.of_device(now, host, cause))
        for line in self._ask(ARBITER, "log").splitlines() if ARBITER in statuses else ():
            self.record.claims.update(claims.of_decision(json.loads(line)))
