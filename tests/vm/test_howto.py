# SPDX-License-Identifier: BSD-3-Clause
"""The commands of docs/howto/nodes.md and docs/howto/replace-arbiter.md, taken from their text. pcs manages the nodes,
which have Debian's corosync and Pacemaker. The arbiter runs no pcsd."""
import shutil

from lab.guides import blocks
from vm.machines import ADDRESSES, check, reboot
from vm.managers import invite, join, service_history, tree, wait_votes
from vm.terminal import CONFIRM, paste
from vm.trees import PACKAGES

JOIN = "sudo quorate join arbiter.example"
NEW_CA = """systemctl stop corosync-qnetd
rm -r /etc/corosync/qnetd/* /var/lib/corosync-qnetd/*
corosync-qnetd-certutil -i
systemctl start corosync-qnetd"""


def install(machines):
    arbiter, *nodes = machines.values()
    arbiter.at_boot("disable", "pcsd", "pcsd-ruby")
    reboot(machines.values())
    for machine in machines.values():
        shutil.copytree(PACKAGES, machine.tree / "root", dirs_exist_ok=True)
    arbiter.must("apt-get install -y --no-install-recommends ./arbiter/*.deb")
    for node in nodes:
        node.must("apt-get install -y --no-install-recommends corosync pacemaker pacemaker-cli-utils ./node/*.deb")
        node.must(
            "echo hacluster:secret | chpasswd; pcs cluster destroy --force"
        )  # Debian installs a cluster of one node
    nodes[0].must(
        "pcs host auth n1 n2 n3 -u hacluster -p secret; pcs cluster setup mycluster n1 n2 --enable --start --wait=300"
    )
    nodes[0].must("pcs property set stonith-enabled=false; pcs resource defaults update resource-stickiness=100")
    nodes[0].must("pcs resource create dummy ocf:pacemaker:Dummy state=/run/dummy.state --wait=300")
    return arbiter, nodes


def grow_to_three(nodes):
    page = blocks("docs/howto/nodes.md")
    first, _, third = nodes
    first.says("! pcs cluster node add n3", "Error: .*arbiter.example")
    join(nodes[:2], page["sh", "leave"], None, 2)
    paste(first, page["sh", "pcs-add"])
    wait_votes(nodes, 3)
    first.says("quorate || true", "counts 3 of 3 votes, and needs 2")
    third.must("pcs cluster stop")
    first.wait_says("corosync-quorumtool -s", "Total votes: +2$", "Flags: +Quorate *$")
    third.must("pcs cluster start --wait=300")


def shrink_from_lms(arbiter, nodes):
    """The three nodes first get an arbiter again, for which only the new one needs a code."""
    page = blocks("docs/howto/nodes.md")
    first = nodes[0]
    join(nodes, JOIN, [None, None, *invite(arbiter, "quorate invite mycluster n3")], 5)
    arbiter.says("corosync-qnetd-tool -l", r"Algorithm:\s+LMS", "Node ID 3:")
    paste(first, page["sh", "pcs-remove"])
    first.says(JOIN, "needs no change")
    join(nodes[:2], page["sh", "algorithm"], None, 3)
    paste(arbiter, page["sh", "revoke"], {CONFIRM: "y"})
    arbiter.says("corosync-qnetd-tool -l", r"Algorithm:\s+Fifty-Fifty", "Node ID 1:", "Node ID 2:")


def lose_arbiter(arbiter, nodes):
    """The arbiter is as if it had just been installed."""
    arbiter.must(NEW_CA)
    for node in nodes:
        node.wait_says("corosync-quorumtool -s", "Total votes: +2$")


def restore_and_replace(arbiter, nodes):
    page = blocks("docs/howto/replace-arbiter.md")
    paste(arbiter, page["sh", "backup"])
    lose_arbiter(arbiter, nodes)
    arbiter.must("systemctl disable corosync-qnetd")
    paste(arbiter, page["sh", "restore"], {CONFIRM: "y"})
    arbiter.must("systemctl is-enabled corosync-qnetd")
    wait_votes(nodes, 3)
    join(nodes, page["sh", "replace"].replace(arbiter.name, ADDRESSES[arbiter.name]), None, 3)
    lose_arbiter(arbiter, nodes)
    join(nodes, page["sh", "replace"], invite(arbiter, page["sh", "invite"]), 3)


def test_howto__changing_nodes_and_arbiter_keeps_the_service_running(make_machines):
    arbiter, nodes = install(make_machines(dict.fromkeys(ADDRESSES, tree()), config=None))
    pair = nodes[:2]
    before = service_history(pair)
    join(pair, JOIN, invite(arbiter, "quorate invite mycluster n1 n2"), 3)
    grow_to_three(nodes)
    shrink_from_lms(arbiter, nodes)
    restore_and_replace(arbiter, pair)
    check(
        service_history(pair) == before,
        "the resource, corosync and Pacemaker ran throughout",
        (before, service_history(pair)),
    )
