# SPDX-License-Identifier: BSD-3-Clause
"""Debian's crm (crmsh) adds, shows and removes the device of a cluster with our installed packages, and creates a
cluster."""
from lab.guides import blocks
from vm.machines import CONFIG, HOSTS, allow_ssh, check
from vm.managers import check_device, check_no_device, install, invite, join, service_history
from vm.terminal import paste_in_turn

GUIDE = "docs/howto/crmsh.md"
# crm distributes corosync.conf with csync2. `crm cluster join` would set that up, but on Debian 12 it uses the wrong
# paths.
CSYNC2 = "nossl * *;\ngroup ha_group { key /etc/csync2.key; host n1; host n2; include /etc/corosync/corosync.conf; }\n"


def start_cluster(nodes):
    first, second = nodes
    for node in nodes:
        node.must(blocks(GUIDE)["sh", "crm-node"])
        (node.tree / "etc/csync2.cfg").write_text(CSYNC2)
        (node.tree / "etc/csync2.key").write_text("secret" * 10 + "\n")
        (node.tree / "etc/corosync/corosync.conf").write_text(CONFIG)
        node.must("systemctl start csync2.socket; crm cluster start")
    first.wait_says("crm_mon -1", r"Online: \[ n1 n2 \]")
    first.must("crm configure property stonith-enabled=false")
    first.must("crm configure primitive dummy ocf:pacemaker:Dummy state=/run/dummy.state")
    second.wait_says("crm_mon -1", "dummy.*Started")


def test_crm_after_quick_start__guide_removes_the_device(make_machines):
    """The guide's command also finishes what `crm cluster remove --qdevice` has left half done."""
    arbiter, nodes = install(make_machines, "pacemaker crmsh")
    allow_ssh(nodes)
    start_cluster(nodes)
    before = service_history(nodes)
    for is_half_removed in (False, True):
        join(nodes, "sudo quorate join arbiter.example", invite(arbiter, "quorate invite mycluster n1 n2"), 3)
        if is_half_removed:
            nodes[0].must("! crm cluster remove -y --qdevice")
            nodes[0].wait_says("corosync-quorumtool -s", "Expected votes: +3$", "Total votes: +2$")
        paste_in_turn(nodes, blocks(GUIDE)["sh", "leave"])
        check_no_device(arbiter, nodes)
    check(service_history(nodes) == before, "the resource ran throughout", (before, service_history(nodes)))


def test_crm__adds_shows_and_removes_the_device(make_machines):
    arbiter, nodes = install(make_machines, "pacemaker crmsh")
    first, second = nodes
    allow_ssh([arbiter, *nodes])
    page = blocks(GUIDE)
    arbiter.must(page["sh", "crm-arbiter"])
    start_cluster(nodes)
    check_no_device(arbiter, nodes)

    first.must(page["sh", "crm-init"])
    check_device(arbiter, nodes)
    first.says("crm corosync status ring", HOSTS["n1"], r"\sconnected")
    first.says("crm corosync status quorum", "Flags: +Quorate.* Qdevice")
    first.says("crm corosync status qdevice", r"State:\s+Connected", r"TLS active:\s+Yes")
    first.says("crm corosync status qnetd", 'Cluster "mycluster"', "Node ID 1:", "Node ID 2:")
    second.wait_says("crm_mon -1", r"Online: \[ n1 n2 \]", "dummy.*Started")

    first.must("crm cluster remove -y --qdevice")
    check_no_device(arbiter, nodes)

    for node in nodes:
        node.must("systemctl stop corosync; rm /etc/corosync/corosync.conf /var/lib/pacemaker/cib/*")
    first.must(
        "install -d -m 700 -o hacluster ~hacluster/.ssh"
    )  # crm 4.4 cannot: Debian gives this home directory to root
    first.must("crm cluster init -y -n another -i host0")
    first.says("crm corosync status quorum", "Nodes: +1$", "Quorate: +Yes")
