#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Debian's pcs and pcsd create, show, change and destroy an arbiter, a cluster and its device, all from our installed packages."""
from machines import run_scenario, wait_three_votes
from managers import check_device, check_no_device, install, tree


def scenario(machines):
    arbiter, nodes = install(machines, "pcs", "pacemaker pacemaker-cli-utils")
    first, second = nodes
    for machine in machines.values():
        machine.must("echo hacluster:secret | chpasswd")
    arbiter.must("pcs qdevice destroy net")  # the installation has set one up, as that of Debian's package does
    arbiter.must("pcs qdevice setup model net --enable --start")
    first.must("pcs host auth n1 n2 arbiter.example -u hacluster -p secret")
    first.must("pcs cluster setup mycluster n1 n2 --enable --start --wait=300")
    first.must("pcs property set stonith-enabled=false; pcs resource create dummy ocf:pacemaker:Dummy")
    second.wait_says("crm_mon -1", "dummy.*Started")
    check_no_device(arbiter, nodes)

    first.must("pcs quorum device add model net host=arbiter.example algorithm=ffsplit")
    check_device(arbiter, nodes)
    second.says("pcs quorum status", "Flags: +Quorate.* Qdevice")
    second.says("pcs quorum device status --full", r"State:\s+Connected", r"TLS active:\s+Yes")
    arbiter.says("pcs qdevice status net --full mycluster", "Node ID 1:", "Node ID 2:")
    arbiter.says("! pcs qdevice stop net", "currently being used.*mycluster")
    arbiter.must("pcs qdevice kill net; pcs qdevice start net")
    first.must("pcs quorum device update model tie_breaker=highest heuristics mode=on exec_true=/bin/true")
    arbiter.wait_says("corosync-qnetd-tool -l", "highest", r"(?s)(Heuristics:\s+Pass.*){2}")
    wait_three_votes(nodes, "after the update")

    first.must("pcs cluster stop n2")
    first.wait_says("corosync-quorumtool -s", "Nodes: +1$", "Quorate: +Yes")
    first.says("! pcs cluster stop n1", "loss of the quorum")
    first.must("pcs cluster start n2 --wait=300")
    wait_three_votes(nodes, "when n2 is back")
    second.wait_says("crm_mon -1", "dummy.*Started")

    first.must("pcs quorum device remove")
    check_no_device(arbiter, nodes)
    first.must("pcs quorum device add model net host=arbiter.example algorithm=lms")
    wait_three_votes(nodes, "with lms")
    first.must("pcs cluster destroy --all --force")
    arbiter.must("pcs qdevice destroy net")
    for machine in machines.values():
        machine.wait_says("pgrep --count corosync", "^0$")


run_scenario(tree, scenario)
