# SPDX-License-Identifier: BSD-3-Clause
"""The five commands of docs/howto/several-arbiters.md, taken from its text: each of the three machines gets a member of
etcd and an arbiter."""
import concurrent.futures
import shutil

from lab.guides import blocks
from vm.machines import BOOT, HOSTS, SSH, allow_ssh, reboot
from vm.trees import PACKAGES, base, ours_depend


def tree():
    return base("etcd", BOOT + SSH + ours_depend(), ["etcd-server", "etcd-client", "openssl", "rsync"])


def follow(machine, step):
    """Run that step of the document, with the addresses of these machines."""
    commands = blocks("docs/howto/several-arbiters.md")["sh", step].replace("ME=10.0.0.1", f"ME={HOSTS[machine.name]}")
    for number, address in enumerate(HOSTS.values(), 1):
        commands = commands.replace(f"10.0.0.{number}", address)
    machine.must(commands.replace("apt install", "apt install -y --no-install-recommends"))  # there is no network


def wait_group(hosts):
    """Each of these arbiters lists exactly these, and has no warning."""
    for host in hosts:
        host.wait_says(
            "corosync-qnetd-tool -s",
            r"^etcd:.*answers in",
            rf"^etcd:.*\n(Arbiter .*\n){{{len(hosts)}}}(?!Arbiter)",
            r"(?s)\A(?!.*Warning)",
        )


def test_several__guide_gives_a_group_of_arbiters_that_survives_reboots(make_machines):
    hosts = list(make_machines(dict.fromkeys(HOSTS, tree()), config=None).values())
    for host in hosts:
        shutil.copytree(PACKAGES / "arbiter", host.tree / "root/arbiter")
    reboot(hosts)
    allow_ssh(hosts)
    for host in hosts:
        follow(host, "install")
    follow(hosts[0], "certificate")
    follow(hosts[0], "copy")
    with concurrent.futures.ThreadPoolExecutor(len(hosts)) as pool:  # the first member waits for the second
        list(pool.map(lambda host: follow(host, "etcd"), hosts))
    for host in hosts:
        follow(host, "arbiter")
    wait_group(hosts)
    reboot(hosts)
    wait_group(hosts)
    hosts[0].shut_down()
    wait_group(hosts[1:])
