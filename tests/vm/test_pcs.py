# SPDX-License-Identifier: BSD-3-Clause
"""Debian's pcs and pcsd create, show, change and destroy an arbiter, a cluster and its device, all from our installed
packages."""
from vm.machines import wait_three_votes
from vm.managers import check_device, check_no_device, install


def test_pcs__creates_changes_and_destroys_cluster_and_arbiter(make_machines):
    arbiter, nodes = install(make_machines, "pacemaker pacemaker-cli-utils", pcsd=True)
    first, second = nodes
    for machine in (arbiter, *nodes):
        machine.must("echo hacluster:secret | chpasswd")
    arbiter.must("pcs qdevice destroy net")  # the installation has set one up, as that of Debian's package does
    arbiter.must("pcs qdevice setup model net --enable --start")
    arbiter.must("! pcs qdevice setup model net")
    first.must("pcs host auth n1 n2 arbiter.example -u hacluster -p secret")
    first.must("pcs cluster setup mycluster n1 n2 --enable --start --wait=300")
    first.must("pcs property set stonith-enabled=false; pcs resource create dummy ocf:pacemaker:Dummy")
    second.wait_says("crm_mon -1", "dummy.*Started")
    check_no_device(arbiter, nodes)

    first.must("pcs quorum device add model net host=arbiter.example algorithm=ffsplit")
    check_device(arbiter, nodes)
    first.says("pcs quorum config", "Model: net", "algorithm: ffsplit")
    second.says("pcs quorum status", "Flags: +Quorate.* Qdevice")
    second.says("pcs quorum device status --full", r"State:\s+Connected", r"TLS active:\s+Yes")
    arbiter.says("pcs qdevice status net --full mycluster", "Node ID 1:", "Node ID 2:")
    arbiter.says("! pcs qdevice stop net", "currently being used.*mycluster")
    arbiter.must("! pcs qdevice destroy net")
    arbiter.must("pcs qdevice kill net; pcs qdevice start net")
    first.must("pcs quorum device update model tie_breaker=highest heuristics mode=on exec_true=/bin/true")
    arbiter.wait_says("corosync-qnetd-tool -l", "highest", r"(?s)(Heuristics:\s+Pass.*){2}")
    first.must("pcs quorum device heuristics remove; pcs quorum device update sync_timeout=20000")
    wait_three_votes(nodes, "after the updates")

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
    for machine in (arbiter, *nodes):
        machine.wait_says("pgrep --count corosync", "^0$")
