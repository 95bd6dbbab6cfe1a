# SPDX-License-Identifier: BSD-3-Clause
"""Proxmox' `pvecm qdevice`, command by command as in pve-cluster 8 and 9, with ssh and scp replaced by copying."""

import pytest

from lab import doctor
from lab.certs_by_hand import ARBITER_DB, NODE_DB, Hands, run, seen_from_outside

pytestmark = pytest.mark.busy

SHARED = "/etc/corosync/pve"
"""Replaces /etc/pve, which all nodes share."""


class _Pvecm:
    """`setup` and `remove`, run on the first node."""

    def __init__(self, hands):
        self.hands = hands
        self.cluster = hands.cluster
        for node in hands.nodes:
            node.path("etc", "pve").mkdir()

    def _share(self, source, path, name):
        """scp to /etc/pve/NAME."""
        for node in self.hands.nodes:
            self.hands.carry(source, path, node, f"{SHARED}/{name}")

    def _unlink(self, name):
        for node in self.hands.nodes:
            seen_from_outside(node, f"{SHARED}/{name}").unlink()

    def _configure(self, device):
        """/etc/pve/corosync.conf with a new version: pmxcfs copies it to /etc/corosync on each node, and makes corosync
        read it."""
        self.cluster.config.device = device
        version = self.cluster.config.totem.get("config_version", 1) + 1
        self.cluster.config.totem["config_version"] = version
        for node in self.cluster.nodes.values():
            self.cluster.write_config(node)
        self.cluster.nodes[1].reload()

    def setup(self):
        """`pvecm qdevice setup ARBITER`"""
        hands, name = self.hands, self.hands.name
        arbiter, first = hands.arbiter.host, hands.nodes[0]
        hands.qnetd("ours", "-i", status=1)  # its certificates were made at installation; pvecm goes on
        self._share(arbiter, f"{ARBITER_DB}/qnetd-cacert.crt", "qnetd-cacert.crt")
        for node in hands.nodes:
            hands.device(node, "ours", "-i", "-c", f"{SHARED}/qnetd-cacert.crt")
        self._unlink("qnetd-cacert.crt")
        hands.device(first, "ours", "-r", "-n", name)
        hands.carry(first, f"{NODE_DB}/qdevice-net-node.crq", arbiter, "/etc/corosync/qdevice-net-node.crq")
        hands.qnetd("ours", "-s", "-c", "/etc/corosync/qdevice-net-node.crq", "-n", name)
        hands.carry(arbiter, f"{ARBITER_DB}/cluster-{name}.crt", first, f"{NODE_DB}/cluster-{name}.crt")
        hands.device(first, "ours", "-M", "-c", f"{NODE_DB}/cluster-{name}.crt")
        self._share(first, f"{NODE_DB}/qdevice-net-node.p12", "qdevice-net-node.p12")
        for node in hands.nodes:
            hands.device(node, "ours", "-m", "-c", f"{SHARED}/qdevice-net-node.p12")
        self._unlink("qdevice-net-node.p12")
        self._configure(device=True)
        for node in self.cluster.nodes.values():
            node.start_device()
        self.cluster.nodes[1].reload()

    def remove(self):
        """`pvecm qdevice remove`: configuration and certificates are deleted while the devices are running."""
        self._configure(device=False)
        for node in self.hands.nodes:
            run(node, "/usr/bin/rm", "-rf", "/etc/corosync/qdevice")
        for node in self.cluster.nodes.values():
            assert node.device.stop() == 0, "exit status of the device"
        self.cluster.nodes[1].reload()


@pytest.mark.ci
def test_certs_pvecm__setup_adds_the_third_vote_and_remove_takes_it_away(lab):
    """`pvecm qdevice setup` gives a running two-node cluster its third vote, with which one node stays quorate without
    the other; `remove` takes it away again, and `setup` brings it back."""
    hands = Hands(lab, device="ours")
    cluster = hands.cluster
    hands.qnetd("ours", "-i")
    hands.arbiter.start().know_all()
    cluster.config.device = False
    for node in cluster.nodes.values():
        cluster.write_config(node)
        node.start_corosync()
    cluster.wait_quorate([1, 2])
    pvecm = _Pvecm(hands)
    pvecm.setup()
    cluster.wait_all()
    for node in cluster.nodes.values():
        doctor.wait_certificates_fine(node)
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.heal()
    cluster.wait_all()
    pvecm.remove()
    cluster.wait_quorate([1, 2])
    assert hands.arbiter.nodes_connected(hands.name) == [], "nodes at the arbiter after the removal"
    quorum = run(hands.nodes[0], "/usr/sbin/corosync-quorumtool", "-s").out
    assert "Qdevice" not in quorum.split("Membership information")[0], f"no device: {quorum}"
    pvecm.setup()
    cluster.wait_all()
