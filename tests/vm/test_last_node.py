# SPDX-License-Identifier: BSD-3-Clause
"""Our packages and units do no harm to a node that runs alone, over Debian's corosync and Pacemaker."""
import shutil

from vm import pvecm
from vm.machines import (
    NODES,
    allow_ssh,
    check,
    copy_packages,
    debian_trees,
    quorate,
    reboot,
    wait_quorate,
    wait_three_votes,
)
from vm.trees import PACKAGES

DEVICE, ARBITER = "corosync-qdevice", "corosync-qnetd"
INSTALL_DEVICE = "apt-get install -y --reinstall ./packages/quorate{,-device}_*.deb"
INSTALL_ARBITER = "apt-get install -y --reinstall ./packages/quorate{,-arbiter}_*.deb"
PURGE = "apt-get purge -y '?config-files ?name(^corosync)'"

SERVICES = ("pacemaker", "dlm", "pve-ha-crm", "pve-ha-lrm", "pve-guests")
STAND_INS = {
    **dict.fromkeys(SERVICES[1:], "After=corosync.service"),
    "pve-cluster": "Before=corosync.service",
    "sbd": "Before=pacemaker.service dlm.service corosync.service",  # the last is from a common drop-in
}
STAND_IN = """[Unit]
%s
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=true
[Install]
WantedBy=multi-user.target
"""
SLOW_STOP = """[Service]
ExecStopPost=-sh -c 'sleep 2; { corosync-quorumtool -s; corosync-qnetd-tool -s; } >/srv/%N'
"""
"""The service takes a while to stop, and then notes whether it still has quorum, and this host its arbiter."""


def invocations(machine, *units):
    """Changes when one of the units is stopped or restarted."""
    return machine.run("systemctl show -p InvocationID -p ActiveState " + " ".join(units))[1]


def migrate_and_purge(arbiter, nodes):
    """Debian's packages are replaced, and purged without any precaution."""
    checksums = "find /etc/corosync/q* -type f | sort | xargs sha256sum"
    for machine, unit, install in [(arbiter, ARBITER, INSTALL_ARBITER), *((n, DEVICE, INSTALL_DEVICE) for n in nodes)]:
        before = machine.must(checksums)
        machine.must(f"{install}; systemctl start {unit}")
        machine.says(f"stat -c %a /var/backups/{unit}-before-quorate.tar", "^600$")
        machine.must(f"{PURGE}; systemctl is-enabled {unit}")
        check(machine.must(checksums) == before, f"{machine.name} has its certificates")
    wait_three_votes(nodes, "after the purge")


def install_on_busy_port(node):
    shutil.copy(next(PACKAGES.rglob("quorate-arbiter_*.deb")), node.tree / "root/packages")
    node.must("systemd-run --unit=busy --socket-property=ListenStream=5403 sleep infinity")
    node.says(INSTALL_ARBITER, "is installed, but did not start")
    node.says(f"systemctl show -p ActiveState {ARBITER}", "=(inactive|failed)")
    node.must(f"systemctl stop busy.socket; systemctl start {ARBITER}")


def add_services(node):
    units = node.tree / "etc/systemd/system"
    for name, order in STAND_INS.items():
        (units / f"{name}.service").write_text(STAND_IN % order)
    for name in SERVICES:
        (units / f"{name}.service.d").mkdir()
        (units / f"{name}.service.d/slow.conf").write_text(SLOW_STOP)
    node.must("systemctl enable --now " + " ".join(STAND_INS))
    node.says(f"systemctl show -p Before {DEVICE}", *SERVICES)


def upgrade(arbiter, node, restarts):
    services = invocations(node, "corosync", "pacemaker", *STAND_INS)
    for machine, unit, install in (arbiter, ARBITER, INSTALL_ARBITER), (node, DEVICE, INSTALL_DEVICE):
        before = invocations(machine, unit)
        output = machine.must(install)
        check((invocations(machine, unit) != before) == restarts, f"{unit} is restarted: {restarts}", output)
        check(("was not restarted" in output) != restarts, "the package says what it has left undone", output)
        check(quorate(node), f"{node.name} has quorum")
    check(invocations(node, "corosync", "pacemaker", *STAND_INS) == services, "the services have kept running")


def boots_promptly(node, when):
    reboot([node])
    node.must("systemctl is-active " + " ".join(STAND_INS))
    journal = node.must("journalctl -b -o cat _PID=1")
    check("ordering cycle" not in journal, "the units have no cycle", journal)
    check(f"{DEVICE}.service: start operation timed out" not in journal, f"the boot does not wait {when}", journal)


def test_last_node__packages_and_units_do_not_harm_a_lone_node(make_machines):
    machines = make_machines(debian_trees())
    arbiter, nodes = machines["arbiter.example"], [machines[name] for name in NODES]
    last, other = nodes
    reboot(machines.values())
    wait_quorate(nodes)
    for machine in machines.values():
        machine.must(f"apt-get install -y {ARBITER if machine is arbiter else DEVICE}")
    allow_ssh(machines.values())
    pvecm.set_up(nodes)
    last.must("crm_attribute -n stonith-enabled -v false")
    copy_packages(PACKAGES, machines)
    migrate_and_purge(arbiter, nodes)
    install_on_busy_port(last)
    add_services(last)

    upgrade(arbiter, last, restarts=True)
    wait_three_votes(nodes, "after the upgrade")
    other.shut_down()
    last.wait_says("corosync-quorumtool -s", "Nodes: +1$", "Quorate: +Yes")
    upgrade(arbiter, last, restarts=False)

    last.must("sed -i 's/ffsplit/unknown/' /etc/corosync/corosync.conf")
    boots_promptly(last, "for a device that fails")
    last.must(f"systemctl is-active pacemaker; ! systemctl is-active {DEVICE}")
    for name in SERVICES:
        last.says(f"cat /srv/{name}", "Quorate: +Yes", "QNetd address")

    last.must("sed -i '/provider:/d' /etc/corosync/corosync.conf; systemctl disable pacemaker")
    boots_promptly(last, "for a device that finds no votequorum")
