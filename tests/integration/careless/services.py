# SPDX-License-Identifier: BSD-3-Clause
"""Rounds in which the nodes also run Pacemaker, and the administrator breaks db, which runs on n2, or the fencing."""

from lab import pacemaker
from lab.wait import check_equal, pause_ms, wait_for

_MONITORED = pacemaker.PLAIN.replace(
    "/>", '><operations><op id="m" name="monitor" interval="2s"/></operations></primitive>'
)
_NOTICE_S = 6


def _parameter(resource, name, value, before=None):
    command = f"crm_resource -r {resource}"
    return (
        f"{command} -p {name} -v '{value}'",
        f"{command} -p {name} -v '{before}'" if before else f"{command} -d {name}",
    )


def _ban(resource, *nodes):
    return (
        "; ".join(f"crm_resource -r {resource} --ban -N {node}" for node in nodes),
        f"crm_resource -r {resource} --clear",
    )


KINDS = {
    "service_misconfigured": _parameter("db", "state", "/missing/state"),
    "service_reconfigured": _parameter("db", "fake", "harmless"),
    "service_ban_forgotten": _ban("db", "n1"),
    "service_banned_twice": _ban("db", "n1", "n2"),
    "fence_password_wrong": _parameter("fence", "password", "wrong"),
    "fence_host_misspelt": _parameter("fence", "pcmk_host_list", "n1 node2", "n1 n2"),
    "fence_disabled": _parameter("fence --meta", "target-role", "Stopped"),
    "fence_banned_from_survivor": _ban("fence", "n1"),
}
"""The change, and how to undo it."""


def run(site, name):
    """Raises `Failure`, or returns what was found and tested, in a few words."""
    (change, undo), (one, two) = KINDS[name], site.nodes
    for machine in site.nodes:
        pacemaker.add_fence_agent(machine.node, 0)
    manager = pacemaker.Pacemaker(site.cluster, 2, _MONITORED + pacemaker.FENCE_DEVICE, {"stonith-enabled": "true"})
    site.wait_healthy("with Pacemaker")
    one.run(change, ok=True)
    pause_ms(1000 * _NOTICE_S)
    wait_for("Pacemaker to settle", lambda: manager.is_idle([1, 2]), pacemaker.WAIT_S)

    problems, runs = site.problems(), manager.runs_on(1) or manager.runs_on(2)
    for machine in site.nodes:
        check_equal("service_down" in problems.get(machine.name, ()), not runs, f"an outage in {problems}")
    if can_stop := runs and two.quorate("can-stop").status == 0:
        one.run("crm_attribute -N n2 -n standby -v on", ok=True)
        wait_for('db to move after a "Yes"', lambda: manager.runs_on(1), pacemaker.WAIT_S)
        one.run("crm_attribute -N n2 -n standby -D", ok=True)
    if problems:
        one.run(f"{undo}; crm_resource --cleanup", ok=True)
    manager.wait_settled(2)
    site.wait_healthy("in the end")
    two.power_off()
    wait_for("db to fail over in a healthy cluster", lambda: manager.runs_on(1), pacemaker.WAIT_S)
    found = "; ".join(f"{machine}: {' '.join(names)}" for machine, names in problems.items())
    return f"{found or 'healthy'}; tested: {'move, ' * can_stop}power cut"
