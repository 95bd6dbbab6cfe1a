# SPDX-License-Identifier: BSD-3-Clause
"""A day of plain administration. Nothing fails, and only a restart and a standby interrupt any service."""

import contextlib

from lab import guides, pacemaker
from lab.wait import check

from .judge import PROBE_S


def _settle(day):
    """Waits until Pacemaker has finished, and the probes have seen the result."""
    check(day.run("crm_resource --wait"), "Pacemaker finishes")
    day.wait(PROBE_S)


def _command(day, command):
    day.tell(command)
    check(day.run(command), command)
    _settle(day)


@contextlib.contextmanager
def _slow(day, seconds, *actions):
    paths = [node.host.path("lib", "faults", action) for node in day.nodes for action in actions]
    for path in paths:
        path.write_text(f"takes {seconds}\n")
    yield
    for path in paths:
        path.unlink()


def _restart_corosync(day, machine):
    """Restarts corosync and, as systemd would, the units that require it."""
    day.tell(f"corosync is restarted on {machine.name}")
    check(day.stop_managers([machine]), "Pacemaker exits")
    day.stopped.add(machine)
    machine.run("systemctl stop corosync corosync-qdevice", ok=True)
    machine.start_units()
    day.stopped.remove(machine)
    day.start_manager(machine)
    is_online = f"crm_mon --output-as=xml | grep '<node name=.{machine.name}. .* online=.true'"
    check(day.wait(pacemaker.WAIT_S, lambda: machine.run(is_online).status == 0), f"{machine.name} is online again")
    _settle(day)


def _upgrade(day):
    guide = guides.blocks("docs/howto/upgrade.md")
    day.left_alone["upgrade"] = day.services
    _command(day, guide["sh", "pause"].replace("sudo ", ""))
    for machine in day.nodes:
        _restart_corosync(day, machine)
    _command(day, guide["sh", "resume"].replace("sudo ", ""))
    day.left_alone.clear()


def _check_histories(day, wanted):
    """Checks the events of the services so far, which are (service, name)."""
    for machine in day.nodes:
        day.read_history(machine)
        told = [(one.service, one.name) for one in day.record.entries[machine.name] if one.service in day.services]
        check(sorted(told) == sorted(wanted), f"the history of {machine.name} has {told}, and not {wanted}")


def run(day):
    check(day.run("crm_attribute -t rsc_defaults -n resource-stickiness -v 100"), "the services stay where they are")
    with _slow(day, 12, "db.probe", "web.probe"):
        _upgrade(day)
        _command(day, "crm_resource --refresh")
        _command(day, "crm_resource --cleanup")
    with _slow(day, PROBE_S, "vm.migrate_to", "vm.migrate_from", "vm.stop"):
        _command(day, "crm_resource --move -r vm && crm_resource --wait && crm_resource --clear -r vm")
    # A new parameter restarts disk, and so web. While disk stops, web is listed nowhere, just as in a refresh.
    with _slow(day, 2 * PROBE_S, "disk.stop"):
        _command(day, "crm_resource -r disk -p device -v other")
    _check_histories(day, [("vm", "service_moved"), ("disk", "service_up"), ("web", "service_up")])
    primary = next(node for node in day.nodes if day.role(node, "db") == "promoted")
    _command(day, f"crm_standby -N {primary.name} -v on")
    _command(day, f"crm_standby -N {primary.name} -D")
