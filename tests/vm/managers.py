# SPDX-License-Identifier: BSD-3-Clause
"""What the scenarios of pcs, crm and pvecm share: machines that have our packages, and never had Debian's core, device
or arbiter."""
import re

from vm.machines import (
    BOOT,
    HOSTS,
    NODES,
    SSH,
    check,
    copy_packages,
    debians_left,
    isolate,
    reboot,
    wait_three_votes,
)
from vm.terminal import paste_in_turn
from vm.trees import PACKAGES, base, ours_depend


def tree():
    """Pacemaker and crmsh depend on a core, so they are only downloaded."""
    return base("managers", BOOT + SSH + ours_depend() + ["pcs", "csync2", "resource-agents"], ["pacemaker", "crmsh"])


def install(make_machines, on_nodes="", pcsd=False):
    """Boots the machines and installs our packages, on the nodes with these of Debian; there is no cluster yet. Returns
    the arbiter and the nodes."""
    machines = make_machines(dict.fromkeys(HOSTS, tree()), config=None)
    if not pcsd:
        for machine in machines.values():
            machine.at_boot("disable", "pcsd", "pcsd-ruby")
    reboot(machines.values())
    copy_packages(PACKAGES, machines)
    for name, machine in machines.items():
        machine.must(
            "apt-get install -y --no-install-recommends ./packages/*.deb " + (on_nodes if name in NODES else "")
        )
        check(not debians_left(machine), f"{name} has no program of Debian's packages", debians_left(machine))
        machine.says("systemctl show -p ActiveState pacemaker", "=inactive")
    return machines["arbiter.example"], [machines[name] for name in NODES]


def check_device(arbiter, nodes):
    """The certificates are in order, and the device decides a split."""
    wait_three_votes(nodes, "after the set-up")
    for machine in (arbiter, *nodes):
        machine.must("set -o pipefail; quorate silence pauses; quorate doctor --format=json | tee /tmp/found")
        machine.must("""! grep -E '"(\\w+_store|\\w+_boot|arbiter_access|private_keys|test_connection)"' /tmp/found""")
    for node in nodes:
        node.must("systemctl is-enabled corosync-qdevice")
    isolate(nodes, True)
    for node, answer in zip(nodes, ("Yes", "No")):
        node.wait_says("corosync-quorumtool -s", r"Nodes: +1$", f"Quorate: +{answer}")
    isolate(nodes, False)
    wait_three_votes(nodes, "when the link is back")


def check_no_device(arbiter, nodes):
    """The nodes have quorum with their own two votes."""
    for node in nodes:
        node.wait_says("corosync-quorumtool -s", "Quorate: +Yes", "Expected votes: +2$", "Total votes: +2$")
        node.wait_says("systemctl is-active corosync-qdevice", "^inactive")
    arbiter.wait_says("corosync-qnetd-tool -s", r"Connected clients:\s+0$")


def invite(arbiter, command):
    return re.findall(r"code (\S+)$", arbiter.must(command), re.M)


def wait_votes(nodes, votes):
    for node in nodes:
        node.wait_says("corosync-quorumtool -s", f"Expected votes: +{votes}$", f"Total votes: +{votes}$")


def join(nodes, command, codes, votes):
    text = paste_in_turn(nodes, command, codes)
    check(f"The cluster has {votes} of {votes} votes.\n" in text, "the last node counts the votes", text)
    wait_votes(nodes, votes)


def service_history(nodes):
    """What changes if a daemon restarts, or the resource is stopped or moved."""
    return [
        node.run("systemctl show -p MainPID corosync pacemaker; stat -c %i,%z /run/dummy.state")[1] for node in nodes
    ]
