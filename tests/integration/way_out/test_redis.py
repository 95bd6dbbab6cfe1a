# SPDX-License-Identifier: BSD-3-Clause
"""Nights on which Redis loses writes that PostgreSQL would keep. An administrator who obeys must lose none."""

import re

import pytest

from build_info import SRC
from lab import guides
from lab.services import wait_says

from .idle import boot_from_units, fail_over, write_for_a_while
from .rescuer import FIND_PRIMARY, Rescuer
from .site import RedisSite

pytestmark = pytest.mark.soak

MOVE = "cli-prefer-db-clone"


class SnapshotSite(RedisSite):
    """As on Debian by default, Redis writes only snapshots."""

    MORE_SETTINGS = ""


class MovedSite(RedisSite):
    """The primary has been moved to n2, and the constraint of that move is the only one."""

    def __init__(self, lab, options):
        super().__init__(lab, 2)
        boot_from_units(self, 2)
        self.run(1, "cibadmin --delete --xml-text '<rsc_location id=\"prefer\"/>'")
        self.run(1, f"crm_resource --move -r db-clone -N n2 --promoted {options} && crm_resource --wait")
        self.wait_promoted(2)
        self.wait_replicating(1)

    def prefer(self, i):
        """That would be a second constraint."""

    def run_recipe(self, i):
        return " ".join(self.run(i, guides.reboot_script("redis")).split())

    def clear(self, i, advice):
        self.run(i, re.search("cibadmin .*?/>'", advice)[0])
        self.run(i, "crm_resource --wait")


@pytest.mark.parametrize("options", ["", "--lifetime PT1H"], ids=["for_ever", "lifetime"])
def test_pair_with_a_forgotten_move__recipe_loses_no_write(lab, options):
    site = MovedSite(lab, options)
    is_warned = MOVE in site.ask(1).get("replication db", "")
    assert site.may_stop(1, 1)
    refusal = site.run_recipe(2)
    if guides.REBOOTS not in refusal:
        site.clear(2, refusal)
        assert site.wait(120, lambda: guides.REBOOTS in site.run_recipe(2)), "the recipe still refuses"
    site.shut_down(2)
    fail_over(site, 1)
    site.boot(2)
    wait_says(site.nodes[2], "is healthy")
    site.run(2, "crm_resource --wait")
    assert site.damage()[0] == 0
    assert is_warned == (MOVE in refusal)
    assert is_warned or options, "only a move with a lifetime may be harmless, as it is with Pacemaker 3.0"


def test_pair_whose_preferred_node_crashes__move_is_cleared_before_it_returns(lab):
    site = MovedSite(lab, "")
    site.run(2, "systemctl disable corosync corosync-qdevice pacemaker")
    site.power_off(2)
    rescuer = Rescuer(site, 1, fail_over(site, 1))
    site.boot(2)
    assert MOVE in rescuer.advice(2, "systemctl start"), "n2 would let its old copy start"
    advice = site.ask(1)["node_missing n2"]
    assert "may start" not in advice
    site.clear(1, advice)
    rescuer.advice(1, "n2 may start")
    site.run(2, "systemctl enable --now corosync corosync-qdevice pacemaker")
    site.wait_replicating(2)
    assert site.damage()[0] == rescuer.in_flight


def test_pair_with_only_snapshots__running_replica_takes_over(lab):
    """The primary crashes in maintenance mode, so Pacemaker promotes nothing."""
    site = SnapshotSite(lab, 2)
    boot_from_units(site, 2)
    site.run(2, "crm_attribute -n maintenance-mode -v true && crm_resource --wait")
    write_for_a_while(site)
    site.power_off(1)
    wait_says(site.nodes[2], "Other nodes get no vote until they have rejoined")
    rescuer = Rescuer(site, 2)
    rescuer.advice(2, FIND_PRIMARY)
    guide = " ".join((SRC / guides.REPLICATED_DATA).read_text(encoding="utf-8").split())
    if "treat it as dead" in guide[guide.index("### Find the last") : guide.index("Do not trust")]:
        advice = rescuer.advice(2, "maintenance-mode")
        rescuer.do([2], advice[advice.index("known to be dead") :], "crm_attribute -D")
        rescuer.in_flight = fail_over(site, 2)
        rescuer.advice(2, "n1 may start")
        site.boot(1)
    else:
        rescuer.primary, rescuer.replica = 1, 2
        rescuer.follow_guide()
    rescuer.finish_night()
