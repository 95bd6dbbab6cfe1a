# SPDX-License-Identifier: BSD-3-Clause
"""The ways in which a node comes to run no replica."""

from lab import pacemaker
from lab.services import wait_says


def boot_from_units(site, i):
    """Afterwards, systemctl controls this node's cluster, it is the replica, and its service log has the primary."""
    site.shut_down(i)
    site.wait_promoted(3 - i)
    site.boot(i)
    site.wait_replicating(i)
    site.run(i, "crm_resource --wait")
    wait_says(site.nodes[i], "is healthy")


def _let_start_fail(site, i):
    """The cause is gone afterwards, so a cleanup is all that the replica needs to start."""
    withdraw(site, i, "standby")
    site.run(i, f"{site.BREAK_START} && crm_standby -D -N n{i}")
    assert site.wait(pacemaker.WAIT_S, lambda: "service_failing db" in site.ask(i)), "the replica has not failed"
    site.run(i, f"crm_resource --wait && {site.REPAIR_START}")


def withdraw(site, i, how):
    if how == "stopped":
        site.run(i, "systemctl stop pacemaker")
    elif how == "standby":
        site.run(i, f"crm_standby -N n{i} -v on && crm_resource --wait")
    elif how == "maintenance":
        site.run(i, "crm_attribute -n maintenance-mode -v true && crm_resource --wait")
        site.stop_replica(i)
    else:
        _let_start_fail(site, i)


def write_for_a_while(site):
    assert site.wait(45, site.serves)
    site.wait(3)


def lose_node(site, i, has_crashed):
    (site.power_off if has_crashed else site.shut_down)(i)


def fail_over(site, i):
    """Waits until this node serves as the new primary. Returns how many rows were in flight."""
    site.wait_promoted(i)
    write_for_a_while(site)
    in_flight, _ = site.damage()
    assert in_flight <= 1
    return in_flight
