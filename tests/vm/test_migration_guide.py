# SPDX-License-Identifier: BSD-3-Clause
"""Follows docs/howto/migrate.md there and back, for an arbiter that has a drop-in and runs without TLS."""
import shutil

from lab.guides import blocks
from vm.machines import NODES, check, debian_trees, reboot, wait_three_votes
from vm.terminal import APT, paste
from vm.test_packages import first_cluster, quorum_throughout
from vm.test_readme import follow
from vm.trees import PACKAGES, say

DROP_IN = "/etc/systemd/system/corosync-qnetd.service.d/network.conf"
RESTART_ARBITER = "systemctl daemon-reload; systemctl restart corosync-qnetd"


def set_options(arbiter, options):
    arbiter.must(f"echo COROSYNC_QNETD_OPTIONS='{options}' >/etc/default/corosync-qnetd")


def edit_and_reload(nodes, expression):
    for node in nodes:
        node.must(f"sed -i '{expression}' /etc/corosync/corosync.conf")
    nodes[0].must("corosync-cfgtool -R")
    wait_three_votes(nodes, "after the reload")


def migrate_arbiter(arbiter, guide):
    output = paste(arbiter, guide["sh", "migrate-arbiter"], {APT: "y"}, status=1)
    check("Job for corosync-qnetd.service failed" in output, "ip fails in the sandbox", output)
    arbiter.must(f"sed -i s/Pre=/Pre=+/ {DROP_IN}; {RESTART_ARBITER}")


def migrate_node(node, guide):
    output = paste(node, guide["sh", "migrate-node"], {APT: "y"}, status=None)  # the doctor may warn
    check("Cluster mycluster" in output, "the block reaches the doctor", output)
    check("is not running. Start it" not in output, "the installation starts the device", output)
    node.says("corosync-qdevice-tool -s --format=json", "weight")
    node.must("! dpkg --status corosync-qdevice")


def test_migration_guide__leads_to_our_arbiter_and_back(make_machines):
    guide = blocks("docs/howto/migrate.md")
    machines = make_machines(debian_trees())
    arbiter, nodes = machines["arbiter.example"], [machines[name] for name in NODES]
    reboot(machines.values())
    first_cluster(machines)
    set_options(arbiter, "-s off")
    arbiter.must(f"printf '[Service]\\nExecStartPre=ip address\\n' | install -D -m 644 /dev/stdin {DROP_IN}")
    arbiter.must(RESTART_ARBITER)
    wait_three_votes(nodes, "without TLS")
    for machine in machines.values():
        shutil.copytree(PACKAGES, machine.tree / "root", dirs_exist_ok=True)

    with quorum_throughout(nodes, "the cluster migrates, and goes back"):
        edit_and_reload(nodes, "s/tls: .*/tls: off/")
        migrate_arbiter(arbiter, guide)
        for node in nodes:
            migrate_node(node, guide)
            wait_three_votes(nodes, f"with our device on {node.name}")
        edit_and_reload(nodes, "/tls: off/a without_arbiter: always")
        set_options(arbiter, "-s off -S vote_lease=upstream")

        say("and back")
        edit_and_reload(nodes, "/without_arbiter/d")
        for node in nodes:
            follow(node, guide["sh", "back"])
            wait_three_votes(nodes, f"with upstream's device on {node.name}")
        arbiter.run("apt-get install -y -o Dpkg::Options::=--force-confold corosync-qnetd")
        check(arbiter.run(RESTART_ARBITER)[0] != 0, "upstream's arbiter does not start with a setting of ours")
        set_options(arbiter, "-s off")
        arbiter.must(f"systemctl reset-failed; {RESTART_ARBITER}")
        wait_three_votes(nodes, "with upstream's arbiter")
