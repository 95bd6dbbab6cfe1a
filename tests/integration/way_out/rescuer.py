# SPDX-License-Identifier: BSD-3-Clause
"""An administrator who also follows the advice that has a condition, and the guide that it refers to."""

import re

from build_info import SRC
from lab import guides, pacemaker, systemctl

from .administrator import Administrator

FIND_PRIMARY = '"Find the last primary"'
BLOCKED = "Pacemaker starts nothing until n{} has joined it"


def _commands(begin, end):
    """The calls of systemctl in a part of the guide."""
    guide = " ".join((SRC / guides.REPLICATED_DATA).read_text(encoding="utf-8").split())
    return re.findall(r"`(systemctl [^`]*)`", guide[guide.index(begin) : guide.index(end)])


class Rescuer(Administrator):
    """Only the judge knows beforehand which node has the latest data, and which rows were in flight in a crash."""

    def __init__(self, site, primary, in_flight=0):
        super().__init__(site)
        self.primary, self.replica, self.in_flight = primary, 3 - primary, in_flight
        self.demotions = self._count_demotions() if site.has_address(primary) else None
        """None unless the primary serves. It must then go on serving."""

    def _count_demotions(self):
        return pacemaker.log(self.site.nodes[self.primary]).count("Requesting local execution of demote")

    def check_order(self, cause):
        assert not self.site.has_address(self.replica), f"n{self.replica} serves, after {cause}"
        if self.demotions is not None:
            is_undisturbed = self.site.has_address(self.primary) and self._count_demotions() == self.demotions
            assert is_undisturbed, f"the primary was stopped, after {cause}"
        if self.site.has_address(self.primary):
            self.site.prefer(self.primary)

    def obey(self):
        super().obey()
        self.check_order("a while")
        for who, remedy in self.heard:
            calls_latest_old = re.search(rf"n{self.primary} (may have missed writes|must stay out)", remedy)
            assert not calls_latest_old, f"{who} says: {remedy}"
        return True

    def unblock(self, idle, crashed=None):
        """Follow the advice of the node that waits, while the idle one runs corosync without Pacemaker."""
        advice = self.advice(3 - idle, BLOCKED.format(idle))
        assert FIND_PRIMARY in advice and f"Do not reboot n{idle}" in advice
        self.advice(idle, "do not reboot this node")
        for here in (1, 2):
            assert not self.site.may_stop(here, idle)
        self.take_main_list(self.site.find_last_primary(), crashed)

    def follow_guide(self):
        """Follow "Find the last primary" in a cluster that has to be kept down first."""
        site = self.site
        disable, stop, *_ = _commands("1. On n1, run `systemctl disable", "### Find")
        for i in site.nodes:
            if not site.is_on(i):
                site.boot(i, is_cabled_to_peer=True)
            site.run(i, f"{disable} && {stop} && rm -f {systemctl.OFFLINE}")
            self.obey()
        self.advice(None, "first read")
        self.take_main_list(site.find_last_primary())

    def _start_last_primary(self, first, start):
        """Step 4, or what replaces it."""
        site, other = self.site, 3 - first
        if f"n{other} had quorum last" not in str(self.said[None]):
            assert f"n{other} was the last primary" not in str(self.said[first])
            site.run(first, start)
            return
        start_quorum, start_pacemaker = _commands("### Find", "### In doubt")
        site.power_off(other)
        site.run(first, start_quorum)
        self.confirm_off(self.advice(first, "confirm-off"))
        site.run(first, start_pacemaker)

    def _wait_for_services(self, first):
        """Step 5."""

        def find_obstacle():
            return re.search("`(crm_(?:standby -D|attribute -D)[^`]*)`", " ".join(self.said[first].values()))

        self.wait_until("a primary, or advice", lambda: self.site.is_promoted(first) or find_obstacle())
        if find_obstacle():
            self.site.run(first, find_obstacle()[1])
        self.wait_until("the services have started", lambda: self.site.has_all_services(first))

    def take_main_list(self, first, crashed=None):
        """With four nodes, the last primary keeps one other for quorum. `crashed` has crashed as the primary."""
        site = self.site
        others = [i for i in site.nodes if i % 2 != first % 2]
        disable, stop, start, _, enable = _commands("1. On n1, run `systemctl disable", "### Find")
        for command in (disable, stop):
            for i in others:
                site.run(i, command)
                self.obey()
        self._start_last_primary(first, start)
        self._wait_for_services(first)
        assert not [i for i in others if site.runs_corosync(i)], "some advice has skipped step 6"
        assert site.damage()[0] == self.in_flight
        if crashed in others:
            site.rebuild(crashed)
        for i in others:
            self.switch_on(i)
            site.run(i, start)
        for i in site.nodes:
            site.run(i, enable)

    def finish_night(self):
        site = self.site
        self.wait_until("all is back", lambda: site.has_all_services(self.primary) and not any(self.said.values()))
        site.wait_replicating(self.replica)
        assert site.damage()[0] == self.in_flight
