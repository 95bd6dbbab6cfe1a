# SPDX-License-Identifier: BSD-3-Clause
"""Nights on which a node of a Redis cluster returns, and the site has constraints of its own. An administrator who
obeys must lose no write, and must keep both copies running."""

import re

import pytest

from lab import guides, pacemaker
from lab.services import wait_says

from .idle import boot_from_units, fail_over, withdraw, write_for_a_while
from .site import UNITS, RedisSite

pytestmark = pytest.mark.soak

_ADDRESS_LEADS = """<rsc_colocation id="db-with-ip" rsc="db-clone" rsc-role="Promoted" with-rsc="ip" score="INFINITY"/>
<rsc_location id="site" rsc="ip" node="n1" score="INFINITY"/>"""
_NOT_N2 = """<rsc_location id="by-rule" rsc="db-clone"><rule id="site" role="Promoted" score="5000">
<expression id="e" attribute="#uname" operation="ne" value="n2"/></rule></rsc_location>"""


class OwnSite(RedisSite):
    """Both nodes have booted from their units, n1 is the primary, and the lab's constraint is gone."""

    def __init__(self, lab, nodes=2):
        super().__init__(lab, nodes)
        boot_from_units(self, 1)
        self.delete("rsc_location", "prefer")
        boot_from_units(self, 2)
        # The agent's scores depend on the number of clients, so either node may be the primary by now.
        self.change("crm_attribute -l reboot -n master-db -v 1000")
        self.wait_promoted(1)
        self.wait_replicating(2)

    def prefer(self, i):
        """That would be another constraint."""

    def change(self, command):
        self.run(1 if self.is_on(1) else 2, f"{command} && crm_resource --wait")

    def delete(self, kind, name):
        self.change(f"cibadmin --delete --xml-text '<{kind} id=\"{name}\"/>'")

    def add(self, constraints):
        self.change(f"cibadmin --modify --xml-text '<constraints>{constraints}</constraints>'")

    def set_to_zero(self, name, kind="rsc_location"):
        self.change(f'cibadmin --modify --xml-text \'<{kind} id="{name}" score="0"/>\'')

    def obey_warning(self, i):
        """Does what the warning about a constraint says. Returns whether it has asked for a change."""
        text = self.run(i, "quorate --timeout=10 doctor || true")
        warning = re.search(r"WARNING +The constraint (\S+) can lose(.*?)check +replication db", text, re.DOTALL)
        advice = " ".join(warning[2].split()) if warning else ""
        if command := re.search("cibadmin .*?/>'", advice):
            self.change(command[0])
        elif "set its score to 0" in advice:
            self.set_to_zero(warning[1])
        return bool(command) or "set its score to 0" in advice

    def count_stops(self):
        return sum(pacemaker.log(self.nodes[i]).count("execution of stop operation for db ") for i in (1, 2))

    def rejoin(self, i):
        self.boot(i)
        wait_says(self.nodes[i], "is healthy")
        self.run(i, "crm_resource --wait")


@pytest.mark.parametrize("nodes, scores", [(2, (5000, 100)), (4, (5000, 5000))], ids=["pair", "two_of_four"])
def test_opt_in_cluster__both_copies_run_until_no_constraint_is_named(lab, nodes, scores):
    site = OwnSite(lab, nodes)
    allowed = {"db-clone": scores, "ip": (0, 0), "fence": (0, 0)}
    site.add("".join(pacemaker.location(name, f"n{i}", allowed[name][i - 1]) for name in allowed for i in (1, 2)))
    site.change("crm_attribute -n symmetric-cluster -v false")
    for i in range(3, nodes + 1):
        site.delete("rsc_location", f"ban-{i}")
    stops = site.count_stops()
    for _ in range(3):
        if not site.obey_warning(1):
            break
    assert "replication db" not in site.ask(1)
    assert site.count_stops() == stops
    assert site.wait(60, lambda: site.may_stop(1, 1))
    site.shut_down(1)
    fail_over(site, 2)
    site.rejoin(1)
    assert site.damage()[0] == 0


@pytest.mark.parametrize("away", [1, 2])
def test_pair_with_two_preferences__weaker_one_goes_first_while_its_node_reboots(lab, away):
    """The node returns after the first piece of advice."""
    site, here = OwnSite(lab), 3 - away
    site.shut_down(away)
    fail_over(site, here)
    site.add(
        "".join(
            f'<rsc_location id="for-n{i}" rsc="db-clone" role="Promoted" node="n{i}" score="{score}"/>'
            for i, score in ((here, 10000), (away, 5000))
        )
    )
    assert site.wait(60, lambda: site.obey_warning(here))
    write_for_a_while(site)
    site.boot(away)
    site.wait_replicating(away)
    assert site.wait(60, lambda: site.obey_warning(here))
    wait_says(site.nodes[here], "is healthy")
    assert site.damage()[0] == 0


@pytest.mark.parametrize("case", ["address_leads", "rule"])
def test_pair_whose_preference_we_cannot_read__recipe_loses_no_write(lab, case):
    site = OwnSite(lab)
    if case == "address_leads":
        site.delete("rsc_order", "ip-after-db")
        site.delete("rsc_colocation", "ip-with-db")
    site.add(_ADDRESS_LEADS if case == "address_leads" else _NOT_N2)

    def run_recipe():
        return " ".join(site.run(1, guides.reboot_script("redis")).split())

    assert site.wait(60, lambda: site.may_stop(2, 2))
    if guides.REBOOTS not in (refusal := run_recipe()):
        assert "No. When n1 returns, Pacemaker would demote db" in refusal
        site.set_to_zero("site", "rsc_location" if case == "address_leads" else "rule")
        site.change("crm_attribute -t rsc_defaults -n resource-stickiness -v 100")
        assert site.wait(120, lambda: guides.REBOOTS in run_recipe()), "the recipe still refuses"
    site.shut_down(1)
    fail_over(site, 2)
    site.rejoin(1)
    assert site.damage()[0] == 0


@pytest.mark.parametrize("units", ["pacemaker", UNITS], ids=["pacemaker", "corosync_too"])
def test_pair_whose_replica_is_stopped__only_a_running_primary_allows_its_reboot(lab, units):
    site = OwnSite(lab)
    site.run(2, f"systemctl stop {units}")
    assert site.wait(60, lambda: site.may_stop(1, 2))
    assert not site.may_stop(2, 2)
    site.add(_NOT_N2.replace("n2", "n1"))
    wait_says(site.nodes[1], "No. When n2 returns", command="can-stop --replication-ok n2")
    site.set_to_zero("site", "rule")
    assert site.may_stop(1, 2)

    withdraw(site, 1, "standby")
    wait_says(site.nodes[1], "Unknown. No primary is known to run", command="can-stop --replication-ok n2")
    withdraw(site, 1, "stopped")
    assert not [i for i in (1, 2) if site.may_stop(i, 2)]
