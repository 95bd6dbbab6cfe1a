# SPDX-License-Identifier: BSD-3-Clause
"""The steps of Proxmox's `pvecm qdevice setup` and `remove` work with our installed packages."""
from vm.machines import CONFIG, HOSTS, allow_ssh, reboot, wait_three_votes
from vm.managers import check_device, check_no_device, install
from vm.pvecm import QUORUM, remove, set_up, share, with_section

TOTEM = """totem {
  cluster_name: mycluster
  config_version: 2
  interface {
    linknumber: 0
  }
  ip_version: ipv4-6
  link_mode: passive
  secauth: on
  version: 2
}
"""


def test_pvecm__sets_up_and_removes_the_device(make_machines):
    arbiter, nodes = install(make_machines)
    allow_ssh([arbiter, *nodes])
    nodes[0].must("corosync-keygen -l -k /etc/corosync/authkey")
    share(nodes, "/etc/corosync/authkey")
    for node in nodes:
        (node.tree / "etc/corosync/corosync.conf").write_text(with_section(with_section(CONFIG, TOTEM), QUORUM % ""))
        node.must("systemctl restart corosync")
    check_no_device(arbiter, nodes)
    set_up(nodes)
    check_device(arbiter, nodes)
    nodes[0].says("corosync-quorumtool -siH", rf"^0x00000002 +1 +A,V,NMW {HOSTS['n2']}$")  # pvecm status
    remove(nodes)
    check_no_device(arbiter, nodes)
    set_up(nodes)
    wait_three_votes(nodes, "after the second set-up")
    reboot([arbiter, *nodes])
    wait_three_votes(nodes, "after a reboot")
