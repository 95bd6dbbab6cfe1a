# SPDX-License-Identifier: BSD-3-Clause
"""Nights on which the primary goes down while its peer runs no replica. The arbiter takes that peer for the current
node. An administrator who obeys must lose no write, and must get all services back."""

import datetime
import re

import pytest

from build_info import SRC
from lab import guides, systemctl
from lab.services import wait_says

from .administrator import WAIT_S, Administrator
from .idle import boot_from_units, withdraw, write_for_a_while
from .site import PostgresSite, RedisSite

pytestmark = [
    pytest.mark.soak,
    pytest.mark.parametrize("has_crashed", [True, False], ids=["crash", "reboot"]),
    pytest.mark.parametrize("make_site", [RedisSite, PostgresSite], ids=["redis", "paf"]),
]

FIND_PRIMARY = '"Find the last primary"'
BLOCKED = "Pacemaker starts nothing until n2 has joined it"


def _commands(begin, end, program):
    """The commands with this program in a part of the guide."""
    guide = " ".join((SRC / guides.REPLICATED_DATA).read_text(encoding="utf-8").split())
    return re.findall(rf"`({program} [^`]*)`", guide[guide.index(begin) : guide.index(end)])


class Rescuer(Administrator):
    """Follows the advice that has a condition, too. Only the judge knows beforehand which node has the latest data."""

    def __init__(self, site, primary):
        super().__init__(site)
        self.primary, self.replica = primary, 3 - primary
        self.began = datetime.datetime.now()

    def check_order(self, cause):
        assert not self.site.has_address(self.replica), f"n{self.replica} serves, after {cause}"
        if self.site.has_address(self.primary):
            self.site.prefer(self.primary)

    def obey(self):
        super().obey()
        self.check_order("a while")
        for who, remedy in self.heard:
            calls_latest_old = re.search(rf"n{self.primary} (may have missed writes|must stay out)", remedy)
            assert not calls_latest_old, f"{who} says: {remedy}"
        return True

    def unblock(self, has_old_primary_crashed=False):
        """Take the steps that n1 prints while n2 runs corosync without Pacemaker."""
        site = self.site
        advice = self.advice(1, BLOCKED)
        is_named = any(who == "n2" and "n1 was the last primary" in remedy for who, remedy in self.heard)
        last = 1 if is_named else site.find_last_primary(before=self.began)
        standby, start, _ = re.findall(r"`((?:crm_|systemctl)[^`]*)`", advice)
        site.run(1, standby.replace("NODE", f"n{3 - last}"))
        assert self.advice(1, BLOCKED) == advice, "the steps have changed"
        site.run(2, start)
        if has_old_primary_crashed and isinstance(site, PostgresSite):
            self.wait_until("n2 is a replica", lambda: "Unpromoted: [ n2 ]" in site.run(2, "crm_mon -1 || true"))
            (score,) = _commands("### If Pacemaker waits", "### In doubt", "crm_attribute")
            site.run(2, score.replace("NODE", "n2"))
            assert site.wait(WAIT_S, lambda: site.has_all_services(2)), "n2 is not promoted"
            site.rebuild(1)

    def follow_guide(self):
        """Follow "Find the last primary", and then the steps from 4 on."""
        site = self.site
        disable, stop, start, _, enable = _commands("1. On n1, run `systemctl disable", "### Find", "systemctl")
        for i in site.nodes:
            if not site.is_on(i):
                site.boot(i, is_cabled_to_peer=True)
            site.run(i, f"{disable} && {stop} && rm -f {systemctl.OFFLINE}")
            self.obey()
        first = site.find_last_primary()
        other = 3 - first

        self.advice(None, "first read")
        if f"n{other} had quorum last" in str(self.said[None]):
            start_quorum, start_pacemaker = _commands("### Find", "### If Pacemaker waits", "systemctl")
            site.power_off(other)
            site.run(first, start_quorum)
            self.confirm_off(self.advice(first, "confirm-off"))
            site.run(first, start_pacemaker)
        else:
            site.run(first, start)
        self.wait_until("a primary, or advice", lambda: site.is_promoted(first) or "maintenance" in self.said[first])
        if "maintenance" in self.said[first]:
            self.do([first], self.said[first]["maintenance"], "crm_attribute -D")
        self.wait_until("the services have started", lambda: site.has_all_services(first))
        self.switch_on(other)
        site.run(other, start)
        for i in site.nodes:
            site.run(i, enable)

    def finish_night(self, in_flight=0):
        site = self.site
        self.wait_until("all is back", lambda: site.has_all_services(self.primary) and not any(self.said.values()))
        site.wait_replicating(self.replica)
        assert site.damage()[0] == in_flight


def lose_primary(site, has_crashed):
    (site.power_off if has_crashed else site.shut_down)(1)


def begin_night(site, how, has_crashed):
    """n2 runs no replica, n1 takes more writes and goes down, and n2 gets the vote."""
    boot_from_units(site, 2)
    withdraw(site, 2, how)
    write_for_a_while(site)
    lose_primary(site, has_crashed)
    wait_says(site.nodes[2], "Other nodes get no vote until they have rejoined")
    site.wait(2)  # the lab carries out a fencing only while it waits
    return Rescuer(site, 1)


def test_pair_in_standby__primary_comes_back_first(lab, make_site, has_crashed):
    begin_night(make_site(lab, 2), "standby", has_crashed).finish_night()


def test_pair_without_pacemaker__primary_asks_for_its_peer(lab, make_site, has_crashed):
    rescuer = begin_night(make_site(lab, 2), "stopped", has_crashed)
    rescuer.wait_until("n1 is on", lambda: rescuer.site.is_on(1))
    rescuer.unblock()
    rescuer.finish_night()


@pytest.mark.parametrize("how", ["failed", "maintenance"])
def test_pair_without_replica__last_primary_is_found_first(lab, make_site, has_crashed, how):
    rescuer = begin_night(make_site(lab, 2), how, has_crashed)
    rescuer.advice(2, {"failed": "crm_resource --cleanup", "maintenance": "maintenance-mode"}[how])
    rescuer.advice(2, FIND_PRIMARY)
    if not has_crashed:
        rescuer.site.boot(1)
    if has_crashed or how == "maintenance":
        rescuer.advice(2, guides.REPLICATED_DATA.removeprefix("docs"))
        rescuer.follow_guide()
    rescuer.finish_night()


def test_pair_whose_idle_node_was_the_last_primary__old_copy_goes_into_standby(lab, make_site, has_crashed):
    site = make_site(lab, 2)
    boot_from_units(site, 2)
    lose_primary(site, has_crashed)
    site.wait_promoted(2)
    write_for_a_while(site)
    in_flight, _ = site.damage()
    assert in_flight <= has_crashed
    withdraw(site, 2, "stopped")
    rescuer = Rescuer(site, 2)
    site.boot(1)
    rescuer.unblock(has_crashed)
    rescuer.finish_night(in_flight)
