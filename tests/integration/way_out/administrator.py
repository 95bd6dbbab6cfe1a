# SPDX-License-Identifier: BSD-3-Clause
"""An administrator who asks every host after each step, and obeys at once."""

import re

from build_info import SRC
from lab import guides
from lab.services import wait_says

from . import orders
from .site import UNITS, PostgresSite

WAIT_S = 240


class Administrator:
    """The odd nodes are stale, and the even ones current. n1 was the primary first, and n2 last."""

    def __init__(self, site):
        self.site = site
        self.stale, self.current = [[i for i in site.nodes if i % 2 == rest] for rest in (1, 0)]
        self.dead = []
        self.stopped = []
        """The stale nodes that were taken out of the cluster, and must stay out."""
        self.said = {}
        """Each host's latest answer."""
        self.heard = set()

    def switch_on(self, i):
        if not self.site.is_on(i):
            self.site.boot(i)

    def _start(self, i, command):
        if i in self.dead:
            return
        self.switch_on(i)
        if command or not self.site.runs_corosync(i):
            self.site.run(i, command or f"systemctl start {UNITS}")

    def check_order(self, cause):
        """Until n2 is the primary, no stale node runs beside a current one, or after it has been stopped."""
        running = [i for i in self.site.nodes if self.site.runs_corosync(i)]
        forbidden = self.stale if set(running) & set(self.current) else self.stopped
        assert self.site.is_promoted(2) or not set(running) & set(forbidden), f"{running} run too soon, after {cause}"

    def obey(self):
        """Returns True, so that it can be part of a condition."""
        for here in [None, *self.site.nodes]:
            self.said[here] = self.site.ask(here) if here is None or self.site.is_on(here) else {}
            for name, remedy in self.said[here].items():
                who = f"n{here}" if here else "the arbiter"
                if (who, remedy) not in self.heard:
                    self.site.lab.note(f"{who} says, for {name}: {remedy}")
                self.heard.add((who, remedy))
                for order in orders.read(remedy, here, self.site.nodes):
                    for i in sorted(order.nodes):
                        self._start(i, order.command)
                    self.check_order(f"{who} has said: {order.sentence}")
        return True

    def wait_until(self, what, condition):
        assert self.site.wait(WAIT_S, lambda: self.obey() and condition()), f"{what}; the hosts say {self.said}"

    def advice(self, here, phrase):
        """Wait until that host has a remedy with this phrase, and return the remedy."""

        def find():
            return next((remedy for remedy in self.said[here].values() if phrase in remedy), None)

        self.wait_until(f"n{here} says {phrase!r}", find)
        return find()

    def do(self, nodes, advice, beginning):
        """Run the next command of the advice that begins like this. Returns the advice after that command."""
        match = re.search(rf"`({re.escape(beginning)}[^`]*)`", advice)
        assert match, f"no step with {beginning!r} is left in: {advice}"
        for i in nodes:
            self.site.run(i, match[1])
            if "systemctl stop corosync" in match[1]:
                self.stopped.append(i)
            self.obey()
        return advice[match.end() :]

    def take_out_stale_nodes(self):
        """The first steps, and then a reboot. Returns what n1 says after that."""
        advice = self.advice(1, "systemctl disable")
        advice = self.do(self.stale, advice, "systemctl disable")
        self.do(self.stale, advice, "systemctl stop")
        self.site.wait(WAIT_S, lambda: self.site.is_on(1))
        self.site.power_off(1)
        self.site.boot(1)
        self.check_order("a reboot")
        return self.advice(1, f"{' and '.join(f'n{i}' for i in self.current)} may have newer data")

    def finish(self, advice, has_crashed, in_flight):
        """The steps after the current nodes have started. No write may be lost, and all hosts must end healthy."""
        site = self.site
        self.advice(2, "n1 may start")
        assert site.is_promoted(2)
        if has_crashed:
            assert site.damage()[0] == in_flight, "the data on n2 is good"
            site.rebuild(1)
        self.do(self.stale, advice, "systemctl start")
        self.do(self.stale, advice, "systemctl enable")
        self.wait_until("all is back", lambda: site.has_all_services(2) and not any(self.said.values()))
        site.wait_replicating(1)
        lost, outage_s = site.damage()
        assert lost == in_flight and outage_s is not None

    def confirm_off(self, advice):
        match = re.search(r"`(quorate confirm-off [^`]*)`", advice)
        self.stopped.clear()
        assert "may be lost" in " ".join(self.site.run(1, f"{match[1]} --yes").split())
        self.obey()
        return advice[match.end() :]

    def help_agent(self):
        """PAF does not promote a standby that had not connected yet when it stopped. The guide says what to do."""

        def is_refused():
            return any("If the other node is dead" in remedy for remedy in self.said[1].values())

        self.wait_until("n1 is promoted, or says why not", lambda: self.site.is_promoted(1) or is_refused())
        if is_refused():
            guide = (SRC / guides.REPLICATED_DATA).read_text(encoding="utf-8")
            self.site.run(1, re.search(r"For\s+PAF, run `([^`]*)`", guide)[1])


def make_stale(lab, nodes, has_crashed, **boot):
    """The odd nodes leave, and n2 takes over. Then all lose power, and only the stale nodes boot. Returns the
    administrator, and how many rows n2 has lacked since the failover, because they were in flight."""
    site = PostgresSite(lab, nodes)
    administrator = Administrator(site)
    wait_says(site.nodes[1], "gets no vote until it has rejoined")
    for i in administrator.stale:
        (site.power_off if has_crashed else site.shut_down)(i)
    site.wait_promoted(2)
    wait_says(site.nodes[2], "Other nodes get no vote until they have rejoined")
    in_flight, _ = site.damage()
    assert in_flight <= has_crashed
    for i in administrator.current:
        site.power_off(i)
    site.arbiter.power_off()
    site.arbiter.boot()
    for i in administrator.stale:
        site.boot(i, **boot)
    return administrator, in_flight
