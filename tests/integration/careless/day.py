# SPDX-License-Identifier: BSD-3-Clause
"""A site with Pacemaker, a promotable service db, a plain one, web, and fencing. It records what judge.py needs."""

import datetime
import json
import math
import pathlib
import shutil
import signal
import threading
import time

from lab import admin, pacemaker
from lab.inbox import Inbox
from lab.net import Wires
from lab.wait import check

from . import history, judge
from .judge import ROLES
from .site import Site

PHONE_NET = "arb2"
BOOT_S = 15
_ASK_S = 20
_STOP_S = 150
LIFE_S = 40

_OPERATIONS = "".join(
    f'<op id="{{0}}-{action}" name="{action}" interval="0" timeout="60s"/>' for action in ("start", "stop", "promote")
)
_PRIMITIVE = f"""<primitive id="{{0}}" class="ocf" provider="lab" type="service"><operations>{_OPERATIONS}
<op id="{{0}}-monitor" name="monitor" interval="{{1}}s"/>{{2}}</operations>{{3}}</primitive>"""
_FENCE_MONITOR = '<operations><op id="fence-monitor" name="monitor" interval="30s"/></operations></primitive>'
_WEB_NEEDS_DB = '<rsc_colocation id="c" rsc="web" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>'


def _resources(monitor_s, meta, has_all_services):
    """With all services, web follows disk in the group site, and vm can migrate."""
    primary = f'<op id="db-primary" name="monitor" interval="{monitor_s - 1}s" role="Promoted"/>'
    clone_meta = pacemaker.meta("db-clone", promotable="true", **meta)
    plain = _PRIMITIVE.format("web", monitor_s, "", pacemaker.meta("web", **meta))
    if has_all_services:
        plain = f'<group id="site">{_PRIMITIVE.format("disk", monitor_s, "", "")}{plain}</group>'
        plain += _PRIMITIVE.format("vm", monitor_s, "", pacemaker.meta("vm", **{"allow-migrate": "true"}))
    return (
        f'<clone id="db-clone">{clone_meta}{_PRIMITIVE.format("db", monitor_s, primary, "")}</clone>'
        + plain
        + pacemaker.FENCE_DEVICE.replace("</primitive>", _FENCE_MONITOR)
    )


def _install_agents():
    """Into the sandbox's overlays, for all of its hosts."""
    pathlib.Path("/usr/lib/ocf/resource.d/lab").mkdir(parents=True)
    for path in ("/usr/lib/ocf/resource.d/lab/service", "/usr/sbin/fence_lab", "/usr/sbin/fence_kdump"):
        shutil.copy(pathlib.Path(__file__).with_name("agent.sh"), path)


class Day:
    """Fencing is a real power cycle. It happens only during `wait`, as do the boots that follow."""

    def __init__(self, lab, programs, web_needs_db, monitor_s, meta, has_all_services=False):
        """`meta` has the meta attributes of db and web."""
        self.services = set(ROLES) if has_all_services else {"db", "web"}
        self.lab, self.web_needs_db = lab, web_needs_db
        self.on, self.managers, self.boot_times = set(), {}, {}
        self.stopped, self.manual = set(), set()
        """The nodes whose cluster software the administrator has stopped; those that boot without Pacemaker."""
        self.pulled = set()
        """(net, machine's name) of each cable that is pulled."""
        self.disabled, self.left_alone = {}, {}
        """{command: the services that it has disabled, or keeps Pacemaker from running}"""
        self.record, self.steps = judge.Record(monitor_s), []
        self.short_lived, self.crash_times = set(), []
        """The services that crash whenever they have worked for LIFE_S, and when they did."""
        self._resources = _resources(monitor_s, meta, has_all_services)
        self._failure_timeout_s = meta["failure-timeout"] or math.inf
        self._next_question, self._question_count = 0, 0
        self._quorate = frozenset()
        self._began = time.monotonic()

        _install_agents()
        self.site = Site(lab, programs, before_join=self._start_managers)
        self.nodes, self.arbiter = self.site.nodes, self.site.arbiter
        self.on.update(self.site.machines)
        self.run("crm_attribute -n startup-fencing -D; crm_attribute -n dc-deadtime -D")
        lab.wires.attach(PHONE_NET, 100)
        self.inbox = Inbox(Wires.address(PHONE_NET, 100), note=lambda text: ": None:" in text or lab.note(text))
        for machine, number in zip(self.site.machines, (1, 2, 254)):
            lab.wires.plug(machine.host, PHONE_NET, number)
            machine.run(f"quorate notify {self.inbox.url}; quorate notify ntfy+{self.inbox.url}", ok=True)
        check(self.wait(pacemaker.WAIT_S, self._have_histories_begun), "both nodes record the services")
        self.inbox.messages.clear()
        threading.Thread(target=self._watch, daemon=True).start()
        check(self.wait(pacemaker.WAIT_S, lambda: self.record.samples), "the client watches")

    def _start_managers(self, site):
        cib = pacemaker.cib([1, 2], self._resources, _WEB_NEEDS_DB * self.web_needs_db, {"stonith-enabled": "true"})
        self.nodes = site.nodes
        for machine in site.nodes:
            machine.host.path("lib", "faults").mkdir()
            self.start_manager(machine, cib)
        check(self.wait(pacemaker.WAIT_S, lambda: self.working() == self.services), "the services start")

    # ---- what is seen ----

    def now(self):
        return time.monotonic() - self._began

    def role(self, machine, service):
        try:
            return admin.root(machine, f"/run/service-{service}").read_text().strip()
        except OSError:
            return None

    def _have_histories_begun(self):
        paths = [admin.root(node, "/var/lib/quorate/service-events") for node in self.nodes]
        return all(
            path.exists() and f" running\t{name}\t" in path.read_text() for path in paths for name in self.services
        )

    def working(self):
        return {name for name, role in ROLES.items() if any(self.role(node, name) == role for node in self.nodes)}

    def _with_dependents(self, commands):
        services = set().union(*list(commands.values()))
        return frozenset(services | {"web"} if self.web_needs_db and "db" in services else services)

    def enabled(self):
        return self.services - self._with_dependents(self.disabled)

    def down(self):
        return frozenset(self.enabled() - self.working())

    def _is_split(self):
        return any(net == "lan" for net, _ in list(self.pulled))

    def _at_risk(self):
        """Nodes that are apart depend on the arbiter. That sees no vote if it reaches no node."""
        running = {node.name for node in self.nodes if node in self.on and node not in self.stopped}
        connected = {name for name in running if self.arbiter in self.on and ("arb", name) not in self.pulled}
        are_together = len(running) == 2 and not self._is_split()
        return frozenset((set() if are_together else running - connected) | (set() if connected else {"arbiter"}))

    def has_shown(self, machine, fault):
        """Returns whether the fault has shown itself, even if Pacemaker's failure-timeout has passed since."""
        return admin.root(machine, f"/run/shown/{fault}").exists()

    def shown_faults(self, machine):
        """Returns the names of the faults that have shown themselves, and that Pacemaker will remember for a while."""
        return {
            path.name
            for path in admin.root(machine, "/run/shown").glob("*")
            if path.stem == "fence" or time.time() - path.stat().st_mtime < self._failure_timeout_s - judge.PROBE_S
        }

    def _roles(self):
        for node in self.nodes:
            for service in ROLES:
                if role := self.role(node, service):
                    yield node.name, service, role
                elif admin.root(node, f"/run/starting-{service}").exists():
                    yield node.name, service, "starting"

    def _marks(self, kind):
        """Yields (node, service, path) of each file of this kind that the agent has left."""
        for node in self.nodes:
            for service in ROLES:
                if (path := admin.root(node, f"/run/{kind}-{service}")).exists():
                    yield node.name, service, path

    def _collect_marks(self):
        for node, service, path in self._marks("noticed"):
            self.lab.note(f"a monitor on {node} misses {service}")
            self.record.noticed.append((self.now(), service))
            self.record.failures.append((self.now(), node, service))
            path.unlink(missing_ok=True)
        for _, service, path in self._marks("stopped"):
            self.record.stops.append((self.now(), service))
            path.unlink(missing_ok=True)

    def _watch(self):
        samples = self.record.samples
        while True:
            witnesses = frozenset(node.name for node in self.nodes if node in self.on and node not in self.stopped)
            sample = judge.Sample(
                self.now(),
                down=self.down(),
                explained=self._with_dependents(self.left_alone),
                witnesses=witnesses,
                at_risk=self._at_risk(),
                roles=frozenset(self._roles()),
                recorders=witnesses & self._quorate & {node.name for node in self.nodes if self.has_manager(node)},
                stopping=frozenset((node, service) for node, service, _ in self._marks("stopping")),
                is_split=self._is_split(),
            )
            if samples and samples[-1].down != sample.down:
                self.lab.note(f"the client misses {' and '.join(sorted(sample.down)) or 'nothing'}")
            samples.append(sample)
            self._collect_marks()
            time.sleep(1)

    def messages(self):
        """Each one arrives twice: the webhook gets the state, and ntfy a check mark for good news."""
        good_news = {one.title for one in self.inbox.messages if one.headers["Tags"] == "white_check_mark"}
        return [
            judge.Message(
                time=one.time - self._began,
                title=one.title,
                body=one.body,
                is_good_news=one.title in good_news,
                **{key: one.json[key] for key in ("host", "urgency", "state")},
            )
            for one in self.inbox.messages
            if one.json
        ]

    def down_s(self):
        """For how long a service has not worked by now."""
        latest = [found[-1] for name in ROLES if (found := judge.spells(self.record.samples, name))]
        return max((self.now() - start for start, end in latest if end > self.now() - judge.BRIEF_S), default=0)

    def _note_answer(self, machine, asked, source, is_healthy, claims):
        self.record.answers.append(judge.Answer(asked, self.now(), machine.name, is_healthy))
        self.record.claims += [judge.Claim(asked, self.now(), f"{source} of {machine.name}", *one) for one in claims]

    def says_healthy(self, machine):
        asked, result = self.now(), machine.quorate()
        self.lab.note(f"{machine.name}: status {result.status}: {' '.join(result.out.split()[:70])}")
        is_healthy = result.status == 0 or "healthy" in result.out.partition("\n")[0]
        claims = judge.read_claims(result.out.replace("This node", machine.name))
        self._note_answer(machine, asked, "the status", is_healthy, claims)
        return is_healthy

    def read_page(self, machine):
        """Reads the JSON status, from which the page takes all that it says about services."""
        asked, status = self.now(), json.loads(machine.quorate("--format=json").out)
        rows, claims = status["services"].get("list", []), []
        for node in status["services"]["nodes"]:
            claims += judge.read_claims(f"n{node['node_id']} {node['text']}")
            claims += [(f"n{node['node_id']}", service, False) for service in node["running"]]
        for row in rows:
            if row["state"] == "running":
                claims += [(node, row["name"], ROLES[row["name"]] == "promoted") for node in row["nodes"]]
        states = [(row["name"], row["state"], *row["nodes"]) for row in rows]
        self.lab.note(f"{machine.name}: page: {status['headline']['text']}: {states}")
        self._note_answer(machine, asked, "the page", status["headline"]["state"] == "ok", claims)

    def _time_of(self, text):
        return text and datetime.datetime.fromisoformat(text).timestamp() - time.time() + self.now()

    def read_history(self, machine):
        entries, outages = [], []
        self.record.read_times[machine.name] = self.now()
        for event in map(json.loads, machine.quorate("--format=json", "log").out.splitlines()):
            when, name, service = self._time_of(event["time"]), event["name"], event["node"]
            self.lab.note(f"{machine.name}: history: {when:.0f} s: {event['text']} {event['cause'] or ''}")
            since = self._time_of(event.get("since"))
            entries.append(history.Entry(when, name, service, event.get("on"), since, event.get("unknown_s", 0)))
            if name == "service_down":
                outages.append(judge.Outage(service, when, math.inf))
            elif name in ("service_up", "service_disabled"):
                outages = [one._replace(end=min(one.end, when)) if one.service == service else one for one in outages]
        self.record.histories[machine.name], self.record.entries[machine.name] = outages, entries

    def failed_actions(self):
        """Yields (time, node, service) of each change of role that has failed."""
        for node in self.nodes:
            if (path := node.host.path("lib", "failed")).exists():
                for when, service in map(str.split, path.read_text().splitlines()):
                    yield self._time_of(when), node.name, service

    def _ask(self):
        """Asks one node for its status and the other for its page. They take turns."""
        self._question_count += 1
        for number, machine in enumerate(self.nodes, self._question_count):
            if machine in self.on:
                (self.says_healthy if number % 2 else self.read_page)(machine)
        self._next_question = self.now() + _ASK_S

    # ---- what happens ----

    def tell(self, text):
        """Record that a step begins."""
        self.steps.append((self.now(), " ".join(text.split())[:80]))
        self.lab.note(f"STEP: {self.steps[-1][1]}")

    def run(self, script):
        """On a node that runs Pacemaker. Returns whether that has worked, which Pacemaker refuses without quorum."""
        node = next((node for node in self.nodes if self.has_manager(node)), None)
        return node is not None and node.run(script).status == 0

    def has_manager(self, machine):
        return machine in self.managers and self.managers[machine].running

    def start_manager(self, machine, cib=None):
        machine.run("rm -rf /run/shown; mkdir /run/shown", ok=True)
        if not self.has_manager(machine):
            self.managers[machine] = pacemaker.start(machine.node, cib)

    def stop_managers(self, machines):
        """Returns whether they have exited. Pacemaker waits for ever if it cannot stop a service."""
        for machine in filter(self.has_manager, machines):
            self.managers[machine].signal(signal.SIGTERM)
        return self.wait(_STOP_S, lambda: not any(map(self.has_manager, machines)))

    def power_off(self, machine):
        if machine in self.on:
            self.on.remove(machine)
            self.stopped.discard(machine)
            machine.power_off()

    def shut_down(self, machine):
        """Returns whether it has finished. The sender stops first, as under systemd."""
        self.stopped.add(machine)
        machine.run("systemctl stop quorate-notify")
        if not self.stop_managers([machine]):
            return False
        if machine in self.on:
            machine.run("systemctl stop corosync corosync-qdevice corosync-qnetd")
        self.power_off(machine)
        return True

    def boot(self, machine):
        self.boot_times.pop(machine, None)
        if machine in self.on:
            return
        machine.boot(without=[net for net, name in self.pulled if name == machine.name])
        self.on.add(machine)
        self.record.boots.append((self.now(), machine.name))
        if machine.node and machine not in self.manual:
            self.start_manager(machine)

    def crash(self, service):
        for machine in self.nodes:
            if self.role(machine, service) == ROLES[service]:
                machine.run(f"rm -f /run/service-{service}")

    def _crash_short_lived(self):
        first = self.now() - LIFE_S
        for service in self.short_lived & self.working():
            has_worked = all(service not in one.down for one in self.record.between(first, self.now()))
            if has_worked and all(when < first for when in self.crash_times):
                self.lab.note(f"{service} crashes")
                self.crash_times.append(self.now())
                self.crash(service)

    def _fence(self):
        """A node that is off stays off."""
        for machine in self.nodes:
            request = admin.root(machine, "/run/victim")
            if request.exists():
                victim = next(node for node in self.nodes if node.name == request.read_text().strip())
                self.lab.note(f"{machine.name} fences {victim.name}")
                self.record.fencings.append((self.now(), victim.name))
                if victim in self.on:
                    self.power_off(victim)
                    self.boot_times[victim] = self.now() + BOOT_S
                request.unlink(missing_ok=True)

    def wait(self, seconds, condition=lambda: False):
        """Let this time pass, or less if the condition comes true. Returns whether it has."""
        end = self.now() + seconds
        while not condition():
            if self.now() >= end:
                return False
            self._fence()
            self._crash_short_lived()
            for machine in [machine for machine, due in self.boot_times.items() if due <= self.now()]:
                self.boot(machine)
            self._quorate = frozenset(one.name for one in self.nodes if one.node.watch.update().quorate)
            if self.down_s() > _ASK_S and self.now() >= self._next_question:
                self._ask()
            time.sleep(1)
        return True
