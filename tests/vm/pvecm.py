# SPDX-License-Identifier: BSD-3-Clause
"""The commands that Proxmox's `pvecm qdevice setup` and `remove` run (pve-cluster 8 and 9) over ssh.

Debian has neither pvecm nor pmxcfs, the file system that all nodes share as /etc/pve: share() and configure() do the
work of pmxcfs.
"""
import re
import shutil

from vm.machines import HOSTS

ARBITER = HOSTS["arbiter.example"]
ARBITER_DB = "/etc/corosync/qnetd/nssdb"
NODE_DB = "/etc/corosync/qdevice/net/nssdb"
QUORUM = "quorum {\n%s  provider: corosync_votequorum\n}\n"
DEVICE = (
    """  device {
    model: net
    net {
      algorithm: ffsplit
      host: %s
      tls: on
    }
    votes: 1
  }
"""
    % ARBITER
)


def with_section(config, section):
    return re.sub(rf"^{section.split()[0]} \{{.*?^\}}\n", lambda _: section, config, flags=re.M | re.S)


def share(nodes, path):
    for node in nodes[1:]:
        shutil.copy(f"{nodes[0].tree}{path}", f"{node.tree}{path}")


def configure(nodes, device):
    for node in nodes:
        path = node.tree / "etc/corosync/corosync.conf"
        config = with_section(path.read_text(), QUORUM % device)
        path.write_text(re.sub(r"(?<=config_version: )\d+", lambda version: str(int(version[0]) + 1), config))
    nodes[0].must("corosync-cfgtool -R")


def on_each(nodes, *commands):
    for node in nodes:
        for command in commands:
            nodes[0].must(f"ssh {node.name} {command}")


def set_up(nodes):
    """`pvecm qdevice setup ARBITER` on the first node; needs allow_ssh()."""
    first = nodes[0]
    for node in nodes:
        (node.tree / "etc/pve").mkdir(exist_ok=True)
    first.must(f"test ! -d {NODE_DB}")
    first.must(
        f"! ssh {ARBITER} corosync-qnetd-certutil -i"
    )  # the installation has made certificates; pvecm ignores the status
    first.must(f"scp {ARBITER}:{ARBITER_DB}/qnetd-cacert.crt /etc/pve/")
    share(nodes, "/etc/pve/qnetd-cacert.crt")
    on_each(nodes, "corosync-qdevice-net-certutil -i -c /etc/pve/qnetd-cacert.crt", "rm /etc/pve/qnetd-cacert.crt")
    first.must("corosync-qdevice-net-certutil -r -n mycluster")
    first.must(f"scp {NODE_DB}/qdevice-net-node.crq {ARBITER}:/tmp")
    first.must(f"ssh {ARBITER} corosync-qnetd-certutil -s -c /tmp/qdevice-net-node.crq -n mycluster")
    first.must(f"scp {ARBITER}:{ARBITER_DB}/cluster-mycluster.crt {NODE_DB}")
    first.must(f"corosync-qdevice-net-certutil -M -c {NODE_DB}/cluster-mycluster.crt")
    first.must(f"scp {NODE_DB}/qdevice-net-node.p12 /etc/pve/")
    share(nodes, "/etc/pve/qdevice-net-node.p12")
    on_each(
        nodes, "corosync-qdevice-net-certutil -m -c /etc/pve/qdevice-net-node.p12", "rm /etc/pve/qdevice-net-node.p12"
    )
    for node in nodes:
        (node.tree / "etc/pve").rmdir()  # an empty one means that pmxcfs has stopped
    configure(nodes, DEVICE)
    on_each(nodes, "systemctl start corosync-qdevice", "systemctl enable corosync-qdevice")
    first.must("corosync-cfgtool -R")


def remove(nodes):
    """`pvecm qdevice remove` deletes configuration and certificates while the devices are running."""
    configure(nodes, "")
    on_each(nodes, "rm -rf /etc/corosync/qdevice")
    on_each(nodes, "systemctl stop corosync-qdevice", "systemctl disable corosync-qdevice")
    nodes[0].must("corosync-cfgtool -R")
