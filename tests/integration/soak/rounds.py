# SPDX-License-Identifier: BSD-3-Clause
"""Runs a plan in a lab and records what was really done, and when.

Accidents overlap, so nothing here may block for long. Each accident is a generator that yields whenever it has to wait,
and `_Round.step` resumes them all in turn. The same step does the work of systemd: it starts each daemon that should be
running.
"""

import itertools
import re
import signal
import time

from lab import stalls
from lab.cluster import STALLS
from lab.cpg import Groups
from lab.wait import now_ns, poll_pause

from .accounting import SECOND, Outage, Record
from .plan import ARBITER, host_name

HEAL_S = 90
"""Time to recover after the last repair: three times votequorum's sync_timeout."""
_RESTART_S = 1
_STOP_S = 15
"""A daemon that ignores SIGTERM for this long is killed."""
_MESSAGE_SIZE_MAX = 8192
_MESSAGE_INTERVAL_US = 250_000
_MESSAGES_PER_INTERVAL = 10


def _sleep(seconds):
    end = now_ns() + seconds * SECOND
    while now_ns() < end:
        yield


class _Unit:
    """A daemon on a host, and whether it should be running."""

    def __init__(self, host, daemon, process):
        self.host = host
        self.daemon = daemon
        self.process = process
        self.wanted = True
        self.outage = None
        """Set while the daemon is not running."""
        self.not_before_ns = 0
        self.core_process = None
        """For a device: the core beside which it was started."""

    def __str__(self):
        return f"{self.daemon} on {host_name(self.host)}"


class _Round:
    """A running cluster with its applications, and the accidents that are in progress."""

    def __init__(self, lab, cluster, record):
        self.lab = lab
        self.cluster = cluster
        self.record = record
        self.hosts = {ARBITER: lab.the_arbiter.host} | {i: node.host for i, node in cluster.nodes.items()}
        self.units = {ARBITER: {"arbiter": _Unit(ARBITER, "arbiter", lab.the_arbiter.process)}}
        self.groups = Groups(cluster)
        self.applications = {}
        for i, node in cluster.nodes.items():
            self.units[i] = {
                "device": _Unit(i, "device", node.device),
                "core": _Unit(i, "core", node.corosync),
            }  # in the order of stopping
            self.units[i]["device"].core_process = node.corosync
            self._start_application(i)
        self.tasks = []
        self.busy = set()
        """Hosts whose programs are having an accident."""
        self.dark = set()
        """Hosts that are paused or switched off."""
        self.broken = []
        """The network accidents in force."""
        self.one_way = set()
        """The (net, sender, receiver) that are blocked by `Wires.deafen`."""

    def step(self):
        self.tasks = [task for task in self.tasks if next(task, "done") != "done"]
        for host, units in self.units.items():
            if host not in self.dark:
                for unit in units.values():
                    self._supervise(unit)

    def _begin(self, kind, *subject):
        outage = Outage(kind, subject, now_ns())
        self.record.outages.append(outage)
        return outage

    # ---- what systemd would do ----

    def _supervise(self, unit):
        if not unit.outage and not unit.process.running:
            self._exited(unit)
        if (
            unit.outage
            and unit.wanted
            and now_ns() >= unit.not_before_ns
            and (unit.daemon != "device" or self._core_answers(unit.host))
        ):
            self._start(unit)

    def _core_answers(self, host):
        return self.units[host]["core"].process.running and self.cluster.nodes[host].watch.update().connected

    def _exited(self, unit):
        unit.outage = self._begin("exited", unit.host, unit.daemon)
        unit.not_before_ns = now_ns() + _RESTART_S * SECOND
        if unit.daemon == "device" and self.record.device != "ours" and not unit.core_process.running:
            self.lab.note(f"{unit} exits with its core, by design")
        else:
            self._count_exit(unit)

    def _count_exit(self, unit):
        self.record.exits.append((unit.host, unit.daemon, unit.process.popen.returncode))
        self.lab.note(f"{unit} EXITED with status {unit.process.popen.returncode}; see {unit.process.log}")

    def _start(self, unit):
        node = self.cluster.nodes.get(unit.host)
        if unit.daemon == "arbiter":
            unit.process = self.lab.the_arbiter.start(expect_ready=False).process
        elif unit.daemon == "core":
            node.start_corosync()
            unit.process = node.corosync
        else:
            node.start_device_alone()
            unit.process, unit.core_process = node.device, node.corosync
        unit.outage.end_ns = now_ns()
        unit.outage = None
        self.lab.note(f"{unit} started")

    def _take_down(self, unit, kind):
        unit.wanted = False
        unit.outage = unit.outage or self._begin(kind, unit.host, unit.daemon)

    def _stop(self, unit):
        was_running = unit.process.running
        self._take_down(unit, "stopped")
        unit.process.signal(signal.SIGTERM)
        end = now_ns() + _STOP_S * SECOND
        while unit.process.running and now_ns() < end:
            yield
        if unit.process.running:
            unit.process.kill()
            self.lab.note(f"{unit} ignored SIGTERM for {_STOP_S} s and was killed")
        elif was_running and unit.process.popen.returncode < 0 and unit.process.popen.returncode != -signal.SIGTERM:
            self._count_exit(unit)
        else:
            self.lab.note(f"{unit} stopped")

    def _start_application(self, node_id):
        self.applications[node_id] = self.groups.add(
            node_id, "soak", _MESSAGE_SIZE_MAX, _MESSAGE_INTERVAL_US, _MESSAGES_PER_INTERVAL
        )
        self.applications[node_id].talk()

    # ---- the network ----

    def _rewire(self):
        """Make the cables match the accidents in force. Several may affect the same cable."""
        wires = self.lab.wires
        unplugged = {
            "lan": self.dark | {one.hosts[0] for one in self.broken if one.kind == "isolate"},
            "arb": self.dark | {one.hosts[0] for one in self.broken if one.kind in ("isolate", "unplug")},
        }
        sides = {}
        for i in self.cluster.nodes.keys() - unplugged["lan"]:
            sides.setdefault(tuple(i in one.hosts for one in self.broken if one.kind == "partition"), []).append(
                host_name(i)
            )
        wires.unplug("lan", *map(host_name, unplugged["lan"] - {ARBITER}))
        wires.unplug("arb", *map(host_name, unplugged["arb"]))
        wires.split("lan", sides.values())
        wires.split("arb", [map(host_name, self.hosts.keys() - unplugged["arb"])])
        one_way = {(one.what, *one.hosts) for one in self.broken if one.kind == "one-way loss"}
        for change, paths in ((wires.deafen, one_way - self.one_way), (wires.undeafen, self.one_way - one_way)):
            for net, sender, receiver in paths:
                change(net, host_name(receiver), host_name(sender))
        self.one_way = one_way

    def _lost_paths(self, accident):
        """The (sender, receiver) that a network accident blocks."""
        if accident.kind == "one-way loss":
            return [accident.hosts]
        paths = [
            path
            for path in itertools.permutations(self.hosts, 2)
            if (path[0] in accident.hosts) != (path[1] in accident.hosts)
        ]
        return [path for path in paths if accident.what in ("", "arb" if ARBITER in path else "lan")]

    def _break_network(self, accident):
        end = now_ns() + accident.lasts_s * SECOND
        broken_s, working_s = accident.flaps_s or (accident.lasts_s, 0)
        while True:
            self.broken.append(accident)
            self._rewire()
            outages = [self._begin("loss", *path) for path in self._lost_paths(accident)]
            yield from _sleep(min(broken_s, (end - now_ns()) / SECOND))
            self.broken.remove(accident)
            self._rewire()
            for outage in outages:
                outage.end_ns = now_ns()
            if now_ns() + working_s * SECOND >= end:
                return
            self.lab.note("the flapping link works")
            yield from _sleep(working_s)
            self.lab.note("the flapping link fails")

    # ---- accidents of programs and hosts ----

    def _kill(self, accident, host):
        unit = self.units[host][accident.what]
        self._take_down(unit, "killed")
        unit.process.kill()
        yield from _sleep(accident.lasts_s)

    def _restart(self, accident, host):
        if accident.what == "core":  # the device's unit requires the core's
            yield from self._stop(self.units[host]["device"])
        yield from self._stop(self.units[host][accident.what])

    def _pause(self, accident, host):
        process = self.units[host][accident.what].process
        outage = self._begin("paused", host, accident.what)
        process.signal(signal.SIGSTOP)
        yield from _sleep(accident.lasts_s)
        process.signal(signal.SIGCONT)
        outage.end_ns = now_ns()

    def _pause_host(self, accident, host):
        """As a hypervisor does it: the host's kernel does not answer either. Its monotonic clock goes on."""
        outages = [self._begin("paused", host, daemon) for daemon in self.units[host]]
        self.hosts[host].pause()
        self.dark.add(host)
        self._rewire()
        yield from _sleep(accident.lasts_s)
        self.dark.remove(host)
        self._rewire()
        self.hosts[host].resume()
        for outage in outages:
            outage.end_ns = now_ns()

    def _power_loss(self, accident, host):
        node = self.cluster.nodes.get(host)
        for unit in self.units[host].values():
            self._take_down(unit, "off")
        off_ns = now_ns()
        self.dark.add(host)
        self.lab.wires.cut_power(host_name(host))
        if node:
            node.watch.update().died(max(off_ns, node.watch.beliefs[-1].since_ns))
        self.one_way = {path for path in self.one_way if path[1] != host}
        yield from _sleep(accident.lasts_s)
        self.dark.remove(host)
        self._rewire()
        if node:
            node.restart_watcher()
            self._start_application(host)

    def _reboot(self, accident, host):
        for unit in self.units[host].values():
            yield from self._stop(unit)
        yield from self._power_loss(accident, host)

    def happen(self, accident):
        """The task that waits for the accident's time, causes it and repairs it."""
        yield from _sleep(accident.at_s)
        host = accident.hosts[0]
        if accident.kind == "burst":
            self.lab.note(str(accident))
            for i in accident.hosts:
                self.applications[i].burst()
            return
        if accident.on_network:
            self.lab.note(str(accident))
            yield from self._break_network(accident)
        else:
            while host in self.busy:  # a slow shutdown has delayed the previous accident
                yield
            self.busy.add(host)
            self.lab.note(str(accident))
            causes = {
                "kill": self._kill,
                "restart": self._restart,
                "pause": self._pause,
                "pause host": self._pause_host,
                "power loss": self._power_loss,
                "reboot": self._reboot,
            }
            yield from causes[accident.kind](accident, host)
            self.busy.remove(host)
            for unit in self.units[host].values():
                unit.wanted = True
        self.lab.note(f"end of {accident}")

    # ---- health ----

    def wait_healthy(self):
        """Wait until all nodes are quorate together, each counts its device's vote, and each application hears all
        others. Returns what is still wrong after HEAL_S; empty if nothing."""
        read = {i: len(application.lines()) for i, application in self.applications.items()}
        start_ns = now_ns()
        while problem := self._problem(read):
            late_ms = stalls.late_ms(stalls.read(self.lab.scratch / STALLS), start_ns)
            if now_ns() - start_ns > (HEAL_S + late_ms / 1000) * SECOND:
                return f"after {HEAL_S} s, {problem}"
            for _ in _sleep(0.5):
                self.step()
                poll_pause()
        self.lab.note("healthy")
        return ""

    def _problem(self, read):
        nodes, config = self.cluster.nodes, self.cluster.config
        for unit in (unit for units in self.units.values() for unit in units.values()):
            if unit.outage:
                return f"the {unit} is not running"
        for watch in self.cluster.watches():
            if not watch.quorate or watch.members != set(nodes):
                return f"n{watch.node_id} is not quorate with all nodes"
        for i, application in self.applications.items():
            heard = {
                int(re.split("[ :]", line)[1]) for line in application.lines()[read[i] :] if line.startswith("message ")
            }
            if heard != set(nodes):
                return f"the application on n{i} hears only nodes {sorted(heard)}"
        for i, node in nodes.items():
            status = node.host.run(["/usr/bin/timeout", "10", "/usr/sbin/corosync-quorumtool", "-s"]).out
            if not re.search(rf"Total votes: +{config.nodes + config.device_votes}\b", status):
                return f"n{i} does not count its device's vote:\n{status}"
        return ""


def _logged_votes(cluster):
    """From the copy of the event log that outlasts a power loss (common/os/event_log.h)."""
    offset_ns = now_ns() - time.time_ns()
    votes = []
    for i, node in cluster.nodes.items():
        path = node.host.path("lib", "quorate", "events")
        for at_ms, vote in re.findall(r"^\d+ (\d+) vote ([01])", path.read_text() if path.exists() else "", re.M):
            votes.append((int(at_ms) * 10**6 + offset_ns, i, vote == "1"))
    return votes


def run(lab, plan, arbiter, arbiter_options=()):
    """Start a cluster, run the plan's accidents, and wait for the cluster to heal. Returns the `Record`."""
    lab.note(
        f"seed {plan.seed}; in the daemons' logs it is {time.strftime('%H:%M:%S')}.{time.time_ns() // 10**6 % 1000:03}"
    )
    lab.arbiter(arbiter, arbiter_options)
    cluster, _ = plan.site.build(lab, **vars(plan.config))
    cluster.start()
    record = Record(plan.config, lab.core_flavour, lab.device_flavour)
    round_ = _Round(lab, cluster, record)
    record.not_healed = round_.wait_healthy()
    record.start_ns = now_ns()
    if not record.not_healed:
        round_.tasks = [round_.happen(accident) for accident in plan.accidents]
        while round_.tasks:
            round_.step()
            poll_pause()
        record.not_healed = round_.wait_healthy()
    record.end_ns = now_ns()
    record.watches = cluster.watches()
    record.votes = _logged_votes(cluster)
    record.stalls = stalls.read(lab.scratch / STALLS)
    return record
