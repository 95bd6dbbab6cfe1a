# SPDX-License-Identifier: BSD-3-Clause
"""Nights on which one node runs corosync without Pacemaker. An administrator who obeys must lose no write, must stop
no primary that serves, and must get all services back."""

import pytest

from lab import pacemaker
from lab.services import wait_says

from .idle import boot_from_units, fail_over, lose_node, withdraw, write_for_a_while
from .rescuer import BLOCKED, Rescuer
from .site import PostgresSite, RedisSite

pytestmark = [
    pytest.mark.soak,
    pytest.mark.parametrize("make_site", [RedisSite, PostgresSite], ids=["redis", "paf"]),
]

ACCEPT_TIE = "quorate silence no_takeover report"
"""Only at the end of a night, because the service would otherwise not count as down."""


def tie_service(site, to):
    bans = "".join(pacemaker.location("report", f"n{i}", "-INFINITY") for i in site.nodes if i != to)
    additions = f"<resources>{pacemaker.dummy('report')}</resources><constraints>{bans}</constraints>"
    site.run(to, f"cibadmin --modify --xml-text '<configuration>{additions}</configuration>' && crm_resource --wait")


def boot_both_from_units(site):
    """Afterwards, n2 is the primary."""
    boot_from_units(site, 2)
    boot_from_units(site, 1)
    assert site.is_promoted(2)


def test_pair_whose_primary_stops_pacemaker__nothing_is_blocked(lab, make_site):
    site = make_site(lab, 2)
    boot_both_from_units(site)
    tie_service(site, to=2)
    withdraw(site, 2, "stopped")
    rescuer = Rescuer(site, 1, fail_over(site, 1))
    wait_says(site.nodes[1], "report is down")
    assert site.may_stop(1, 2)
    # For 30 s after n1's boot, the advice is that n2 may still be joining.
    assert site.wait(45, lambda: "`systemctl start pacemaker` on n2" in site.ask(1)["node_unavailable n2"])
    site.run(1, ACCEPT_TIE)
    rescuer.finish_night()
    assert BLOCKED.format(2) not in str(rescuer.heard)


@pytest.mark.parametrize("nodes", [2, 4], ids=["pair", "four"])
def test_crashed_primary_boots_without_pacemaker__its_successor_keeps_serving(lab, make_site, nodes):
    site = make_site(lab, nodes)
    for i in range(3, nodes + 1):
        site.shut_down(i)
        site.boot(i)
    boot_from_units(site, 2)
    tie_service(site, to=1)
    site.run(1, "systemctl disable pacemaker")
    site.power_off(1)
    in_flight = fail_over(site, 2)
    site.boot(1)
    rescuer = Rescuer(site, 2, in_flight)
    rescuer.unblock(idle=1, crashed=1)
    site.run(1, ACCEPT_TIE)
    rescuer.finish_night()


def test_pair_whose_primary_restarts_pacemaker__it_is_promoted_again(lab, make_site):
    site = make_site(lab, 2)
    boot_both_from_units(site)
    withdraw(site, 1, "stopped")
    write_for_a_while(site)
    site.run(2, "systemctl restart pacemaker")
    rescuer = Rescuer(site, 2)
    rescuer.unblock(idle=1)
    rescuer.finish_night()


@pytest.mark.parametrize("has_crashed", [True, False], ids=["crash", "reboot"])
@pytest.mark.parametrize(
    "edit", ["crm_standby -N n2 -v on", "crm_attribute -n cluster-delay -v 61s"], ids=["standby", "edited"]
)
def test_pair_whose_idle_node_was_the_last_primary__it_starts_first(lab, make_site, edit, has_crashed):
    """The idle node has the newer configuration, which replaces that of n1 when they meet."""
    site = make_site(lab, 2)
    boot_from_units(site, 2)
    lose_node(site, 1, has_crashed)
    in_flight = fail_over(site, 2)
    site.run(2, f"{edit} && crm_resource --wait")
    withdraw(site, 2, "stopped")
    site.boot(1)
    rescuer = Rescuer(site, 2, in_flight)
    rescuer.unblock(idle=2, crashed=1 if has_crashed else None)
    rescuer.finish_night()
