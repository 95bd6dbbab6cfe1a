# SPDX-License-Identifier: BSD-3-Clause
"""Migrates a running cluster from Debian's packages to ours, machine by machine, upgrades ours, and goes back.

The cluster must keep quorum throughout, and our packages must not start a service that was stopped.
"""
import contextlib
import itertools
import re
import shutil

from vm import pvecm
from vm.machines import (
    NODES,
    OURS,
    allow_ssh,
    check,
    copy_packages,
    debian_trees,
    debians_left,
    holds,
    reboot,
    wait_quorate,
    wait_three_votes,
)
from vm.pvecm import ARBITER_DB
from vm.trees import PACKAGES, call, say

DEBIANS = {"arbiter.example": ["corosync-qnetd"], "n1": ["corosync", "corosync-qdevice"]}
DEBIANS["n2"] = DEBIANS["n1"]
_WATCHES = itertools.count()


@contextlib.contextmanager
def quorum_throughout(nodes, what):
    """These nodes have quorum meanwhile, according to every notification of votequorum."""
    unit = f"watch{next(_WATCHES)}"  # systemd may keep a stopped unit loaded
    for node in nodes:
        node.must(
            f"rm -f /srv/watch; systemd-run -q --unit={unit} -p StandardOutput=file:/srv/watch stdbuf -oL "
            "corosync-quorumtool -m"
        )
        node.wait_says("cat /srv/watch", "^Quorate:")
    yield
    for node in nodes:
        status, _ = node.run(f"systemctl is-active {unit} && systemctl stop {unit}")
        text = (node.tree / "srv/watch").read_text()
        answers = re.findall(r"^Quorate:\s+(\w+)", text, re.M)
        check(
            status == 0 and answers and set(answers) == {"Yes"},
            f"{node.name} has quorum while {what}",
            f"status {status}\n{text}",
        )


def runs_all(node):
    """Pacemaker and its resource, too."""
    return (
        "partition with quorum" in (text := node.run("crm_mon -1")[1])
        and re.search(r"dummy.*Started", text) is not None
    )


def settle(nodes, when):
    wait_three_votes(nodes, when)
    for node in nodes:
        holds(
            f"{node.name}: Pacemaker runs its resource {when}",
            lambda: runs_all(node),
            lambda: node.run("crm_mon -1; systemctl status --no-pager pacemaker corosync")[1],
        )


def services(machine):
    return DEBIANS[machine.name] + (["pacemaker"] if machine.name in NODES else [])


def check_stopped(machine, when):
    text = machine.run("systemctl is-active " + " ".join(services(machine)))[1]
    check(set(text.split()) <= {"inactive", "failed"}, f"{machine.name} runs nothing {when}", text)


def install_ours(machine):
    """As the migration guide says. On n1 the administrator does not stop the services first; elsewhere they were
    stopped a moment ago."""
    if machine.name != "n1":
        machine.must("systemctl stop " + " ".join(services(machine)))
    machine.says("apt-get install -y --purge ./packages/*.deb", "is not running. Start it", "^Purging configuration")
    check_stopped(machine, "after the installation")


def install_debians(machine):
    machine.must("apt-get install -y -o Dpkg::Options::=--force-confold " + " ".join(DEBIANS[machine.name]))


def replace(machines, what, change):
    """Call change(machine) for each machine in turn and start its services, while the other nodes keep quorum."""
    nodes = [machines[name] for name in NODES]
    for name, machine in machines.items():
        with quorum_throughout([node for node in nodes if node is not machine], f"{name} {what}"):
            change(machine)
            machine.must("systemctl start " + " ".join(services(machine)))
            settle(nodes, f"after {name} {what}")


def first_cluster(machines):
    """With Debian's packages. On n2 the administrator starts it by hand, never at boot."""
    nodes = [machines[name] for name in NODES]
    for name, machine in machines.items():
        machine.must("apt-get install -y " + " ".join(DEBIANS[name]))
    nodes[1].must("systemctl disable corosync pacemaker")
    nodes[1].must("systemctl start pacemaker")
    wait_quorate(nodes)
    allow_ssh(machines.values())
    pvecm.set_up(nodes)
    nodes[1].must("systemctl disable corosync-qdevice")
    wait_three_votes(nodes, "with Debian's packages")
    nodes[0].must(
        """crm_attribute -n stonith-enabled -v false
        cibadmin --create -o resources -X '<primitive id="dummy" class="ocf" provider="pacemaker" type="Dummy"/>'"""
    )
    settle(nodes, "with Debian's packages")
    for node in nodes:
        node.must("systemd-run -q --unit=load bash -c 'for ((i = 0; ; i++)); do attrd_updater -n load -U $i; done'")


def newer(parent):
    """Repack our packages with a higher version, also in their dependencies on each other. Returns their directory."""
    directory = parent / "newer"
    directory.mkdir()
    for path in PACKAGES.rglob("*.deb"):
        call("dpkg-deb", "-R", path, directory / "tree")
        control = directory / "tree/DEBIAN/control"
        text = control.read_text()
        version = re.search(r"^Version: (.*)", text, re.M)[1]
        control.write_text(text.replace(version, version + "+newer"))
        call("dpkg-deb", "--root-owner-group", "-b", directory / "tree", directory)
        shutil.rmtree(directory / "tree")
    return directory


def daemons(machine):
    """{unit: pid} of those that are running."""
    pids = {unit: int(machine.run(f"systemctl show -p MainPID --value {unit}")[1]) for unit in DEBIANS[machine.name]}
    return {unit: pid for unit, pid in pids.items() if pid}


def test_packages__migration_upgrade_and_return_keep_quorum(make_machines, tmp_path):
    machines = make_machines(debian_trees())
    arbiter, nodes = machines["arbiter.example"], [machines[name] for name in NODES]
    reboot(machines.values())
    first_cluster(machines)
    ca = arbiter.must(f"cat {ARBITER_DB}/qnetd-cacert.crt")

    say("our packages take the place of Debian's")
    copy_packages(PACKAGES, machines)
    replace(machines, "gets our packages", install_ours)
    for machine in machines.values():
        check(not debians_left(machine), f"{machine.name} has no program of Debian's packages", debians_left(machine))
    for node in nodes:
        node.must("killall -0 corosync")

    say("a newer version")
    nodes[1].must("systemctl stop corosync-qdevice")
    copy_packages(newer(tmp_path), machines)
    for name, machine in machines.items():
        with quorum_throughout([nodes[0]] if name != "n1" else [], f"{name} is upgraded"):
            before = daemons(machine)
            machine.must("apt-get install -y ./packages/*.deb")
            if name in NODES:
                check(daemons(machine)["corosync"] == before["corosync"], f"{name} has not restarted its core")
                machine.must("systemctl restart corosync")
            holds(
                f"{name} has restarted " + ", ".join(before),
                lambda: all(daemons(machine).get(unit, pid) != pid for unit, pid in before.items()),
                lambda: (before, daemons(machine)),
            )
            wait_three_votes(nodes[:1], f"after {name} is upgraded")
    check(
        nodes[1].run("systemctl is-active corosync-qdevice")[1].strip() == "inactive",
        "a device that was stopped stays so",
    )
    nodes[1].must("systemctl start corosync-qdevice")
    settle(nodes, "after the upgrade")
    check(nodes[1].run("systemctl is-enabled corosync")[1].strip() == "disabled", "a core that was disabled stays so")

    say("all are rebooted")
    nodes[1].must("systemctl enable corosync corosync-qdevice pacemaker")
    reboot(machines.values())
    settle(nodes, "after a reboot")

    say("and back")
    replace(machines, "gets Debian's packages", install_debians)
    for name, machine in machines.items():
        check(set(DEBIANS[name]) <= set(debians_left(machine)), f"{name} has Debian's packages", debians_left(machine))
        machine.must("dpkg --purge " + " ".join(OURS[name]))
    reboot(machines.values())
    settle(nodes, "after a reboot")
    check(arbiter.must(f"cat {ARBITER_DB}/qnetd-cacert.crt") == ca, "the CA is the first one")
