# SPDX-License-Identifier: BSD-3-Clause
"""Ordinary nights of a pair, on which the state of a host, or the arbiter's record, is not what it seems."""

import re

import pytest

from lab.services import wait_says

from .administrator import make_stale
from .idle import boot_from_units, withdraw, write_for_a_while
from .site import UNITS, PostgresSite

pytestmark = pytest.mark.soak


@pytest.mark.parametrize("has_waited", [True, False], ids=["second_boot", "first_boot"])
def test_pair_with_queued_start__stale_node_stays_out(lab, has_waited):
    """n1 has booted, and systemd holds its cluster back until n2 is on. At its first boot, n1 cannot know that it is
    stale, and the administrator learns from the arbiter that n2 has to start first."""
    administrator, in_flight = make_stale(lab, 2, has_crashed=False, is_cabled_to_peer=not has_waited)
    site = administrator.site
    if has_waited:
        administrator.advice(1, "systemctl disable")
        site.power_off(1)
        site.boot(1, is_cabled_to_peer=True)
    administrator.advice(None, "start n2 first")
    advice = administrator.advice(1, "systemctl start")
    for command in re.findall(r"`(systemctl (?:disable|stop) [^`]*)`", advice):
        site.run(1, command)
    administrator.switch_on(2)
    administrator.wait_until("n2 is promoted", lambda: administrator.check_order("n2 is on") or site.is_promoted(2))
    administrator.finish(advice, False, in_flight)


def test_pair_whose_node_is_fenced_during_a_command__administrator_repeats_it(lab):
    """Otherwise, this happens only by chance: a crashed primary fences itself if it boots long before it has quorum."""
    site = PostgresSite(lab, 2)
    fence_once = "if mkdir /var/log/was-fenced; then echo 2 >/var/log/fence; sleep infinity; fi"
    assert "Cleaned up db" in site.run(2, f"{fence_once}; crm_resource --cleanup -r db")


def current_node_has_booted(site):
    site.shut_down(1)
    site.wait_promoted(2)
    wait_says(site.nodes[2], "The services have fully started")
    write_for_a_while(site)
    site.run(2, f"systemctl disable {UNITS}")
    site.power_off(2)
    site.boot(2)
    site.run(2, "systemctl start corosync corosync-qdevice")
    return 2


def replica_loses_power_after_both_stops(site):
    withdraw(site, 2, "stopped")
    write_for_a_while(site)
    site.managers[1].stop(timeout_s=60)
    wait_says(site.nodes[1], "Pacemaker is not running")
    site.wait(10)
    site.power_off(2)
    return 1


def successor_dies(site):
    withdraw(site, 1, "standby")
    site.wait_promoted(2)
    write_for_a_while(site)
    site.wait(10)
    site.power_off(2)
    return 1


def all_stop_and_replica_starts(site):
    site.run(2, f"systemctl disable {UNITS}")
    stop = site.nodes[2].host.start(["/usr/bin/systemctl", "stop", "pacemaker"])
    site.managers[1].stop(timeout_s=60)
    stop.wait(60)
    site.nodes[1].stop()
    site.run(2, f"systemctl stop {UNITS}")
    site.power_off(1)
    site.run(2, "systemctl start corosync corosync-qdevice")
    return 2


@pytest.mark.parametrize(
    "happen, first",
    [
        (current_node_has_booted, "n1 may have missed writes"),
        (replica_loses_power_after_both_stops, "It is unknown which node has the latest data"),
        (successor_dies, "n2 was the last primary"),
        (all_stop_and_replica_starts, "n1 was the last primary"),
    ],
    ids=lambda value: getattr(value, "__name__", "says"),
)
def test_last_primary__decides_what_comes_first(lab, happen, first):
    site = PostgresSite(lab, 2)
    boot_from_units(site, 2)
    here = happen(site)
    wait_says(site.nodes[here], "Other nodes get no vote until they have rejoined")
    remedy = site.ask(here)[f"node_missing n{3 - here}"]
    assert remedy.startswith(first), remedy
