# SPDX-License-Identifier: BSD-3-Clause
"""Nights on which the primary goes down while its peer runs no replica. The arbiter takes that peer for the current
node. An administrator who obeys must lose no write, and must get all services back."""

import pytest

from lab import guides
from lab.services import wait_says

from .idle import boot_from_units, lose_node, withdraw, write_for_a_while
from .rescuer import FIND_PRIMARY, Rescuer
from .site import PostgresSite, RedisSite

pytestmark = [
    pytest.mark.soak,
    pytest.mark.parametrize("has_crashed", [True, False], ids=["crash", "reboot"]),
    pytest.mark.parametrize("make_site", [RedisSite, PostgresSite], ids=["redis", "paf"]),
]


def begin_night(site, how, has_crashed):
    """n2 runs no replica, n1 takes more writes and goes down, and n2 gets the vote."""
    boot_from_units(site, 2)
    withdraw(site, 2, how)
    write_for_a_while(site)
    lose_node(site, 1, has_crashed)
    wait_says(site.nodes[2], "Other nodes get no vote until they have rejoined")
    site.wait(2)  # the lab carries out a fencing only while it waits
    return Rescuer(site, 1)


def test_pair_in_standby__primary_comes_back_first(lab, make_site, has_crashed):
    begin_night(make_site(lab, 2), "standby", has_crashed).finish_night()


def test_pair_without_pacemaker__primary_asks_for_its_peer(lab, make_site, has_crashed):
    rescuer = begin_night(make_site(lab, 2), "stopped", has_crashed)
    rescuer.wait_until("n1 is on", lambda: rescuer.site.is_on(1))
    rescuer.unblock(idle=2)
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
