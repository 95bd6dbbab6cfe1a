# SPDX-License-Identifier: BSD-3-Clause
"""The commands of the README, the tutorial and some how-to guides, taken from their text, on three machines with a
booted systemd: two nodes with Debian's corosync and Pacemaker, and an arbiter.

A code block that begins with ```sh NAME is found by that name.
"""
import re
import shutil

from lab.guides import blocks
from vm.machines import HOSTS, NODES, check, debian_trees, holds, quorate, reboot, wait_quorate, wait_three_votes
from vm.terminal import APT, paste, paste_in_turn
from vm.trees import PACKAGES, call, say

# Like Proxmox's pmxcfs, this copies the shared file to the node and has corosync reload it.
PMXCFS = (
    "cd /etc/corosync; while sleep 0.2; do cmp -s /etc/pve/corosync.conf corosync.conf || "
    "{ cp /etc/pve/corosync.conf new && mv new corosync.conf && corosync-cfgtool -R; }; done"
)
CODE = r"\b(?:[0-9A-Z]{5}-){2,}[0-9A-Z]{5}\b"
PAGES = ("README.md", "docs/tutorial.md", "docs/howto/migrate.md", "docs/howto/upgrade.md", "docs/howto/monitoring.md")


def read_pages():
    """The named code blocks of all pages, with this network's addresses. Blocks of the same name must be equal."""
    found = {}
    for page in PAGES:
        for (language, name), text in blocks(page).items():
            text = text.replace("192.0.2.1", HOSTS["n1"]).replace("192.0.2.2", HOSTS["n2"])
            if name and (language, name) in found:
                check(found[language, name] == text, f"{page} repeats the block {name} exactly", text)
            found[language, name] = text
    return found


def follow(machine, commands):
    """Paste a page's block, and say yes if apt asks."""
    return paste(machine, commands, {APT: "y"})


def wait_shows(node, command, sample):
    """Wait until the command prints each line of the sample, however it wraps them."""
    holds(
        f"{node.name} says: {sample.splitlines()[0]}",
        lambda: all(map(" ".join(node.run(command)[1].split()).__contains__, sample.splitlines())),
        lambda: node.run(command)[1],
    )


def service_history(nodes):
    """What changes if a daemon restarts, or the resource is stopped or moved."""
    return [
        node.run(
            "systemctl show -p MainPID corosync pacemaker; stat -c %i,%z /run/resource-agents/Dummy-service.state"
        )[1]
        for node in nodes
    ]


def start_service(nodes):
    nodes[0].must(
        "crm_attribute -n stonith-enabled -v false && cibadmin -C -o resources -X "
        """'<primitive id="service" class="ocf" provider="pacemaker" type="Dummy"><instance_attributes id="a">"""
        """<nvpair id="b" name="state" value="/run/resource-agents/Dummy-service.state"/>"""
        "</instance_attributes></primitive>'"
    )
    # crm_resource --locate would not do, because it says "is running" as soon as the start has begun.
    nodes[0].wait_says("crm_mon -1", "service.*Started")


def join(readme, nodes, codes=None, after_su=False):
    text = paste_in_turn(nodes, readme["sh", "join"], codes, after_su)
    check("The cluster has 3 of 3 votes.\n" in text, "the last node counts the votes", text)
    wait_three_votes(nodes, "after joining")


def leave(readme, nodes):
    text = paste_in_turn(nodes, readme["sh", "leave"])
    check("The cluster has 2 of 2 votes.\n" in text, "after leaving there are two votes", text)


def share_directory(nodes):
    """Before they boot, give the nodes a common directory, which can become /etc/pve."""
    shared = nodes[0].directory / "pve"
    shared.mkdir()
    for node in nodes:
        call("mount", "--mkdir", "--bind", shared, node.tree / "srv/pve")


def with_shared_file(readme, nodes):
    """Join and leave as on Proxmox, whose file has a config_version and no two_node."""
    for node in nodes:
        node.must("ln -s /srv/pve /etc/pve")
    nodes[0].must(
        "sed -e /two_node/d -e '/cluster_name/a config_version: 1' /etc/corosync/corosync.conf >/etc/pve/corosync.conf"
    )
    for node in nodes:
        node.must(f"cp /etc/pve/corosync.conf /etc/corosync; systemd-run --unit=pmxcfs sh -c '{PMXCFS}'")
    nodes[0].must("corosync-cfgtool -R")
    join(readme, nodes)
    nodes[1].says("cat /etc/pve/corosync.conf", "config_version: 2$", "host: arbiter.example$")
    leave(readme, nodes)
    for node in nodes:
        node.says("systemctl stop pmxcfs; corosync-cmapctl totem.config_version", "= 3$")
        node.must("rm /etc/pve")


def install(readme, machines):
    arbiter, nodes = machines["arbiter.example"], [machines[name] for name in NODES]
    for machine in machines.values():
        shutil.copytree(PACKAGES, machine.tree / "root", dirs_exist_ok=True)
    holds(
        "Pacemaker runs",
        lambda: "Current DC: n" in nodes[0].run("crm_mon -1")[1],
        lambda: nodes[0].run("crm_mon -1")[1],
    )
    start_service(nodes)
    before = service_history(nodes)
    codes = re.findall(CODE, follow(arbiter, readme["sh", "arbiter"]))
    check(len(codes) == len(nodes), "a code for each node", codes)
    join(readme, nodes, codes, after_su=True)
    leave(readme, nodes)
    with_shared_file(readme, nodes)
    join(readme, nodes)
    arbiter.must("quorate backup /tmp/arbiter.backup && quorate restore /tmp/arbiter.backup --replace --yes")
    wait_three_votes(nodes, "with a restored arbiter")
    check(
        service_history(nodes) == before,
        "the resource, corosync and Pacemaker ran throughout",
        (before, service_history(nodes)),
    )


def replace_core(readme, nodes):
    """In maintenance mode, the resource outlives corosync and Pacemaker."""

    def resource():
        return [history.splitlines()[-1] for history in service_history(nodes)]

    before = resource()
    follow(nodes[0], readme["sh", "pause"])
    for node in nodes:
        follow(node, readme["sh", "core"])
        wait_three_votes(nodes, f"with our core on {node.name}")
        node.wait_says("crm_mon -1", r"Online: \[ n1 n2 \]")
    follow(nodes[0], readme["sh", "resume"])
    check(resource() == before, "the resource was neither stopped nor moved", (before, resource()))


def look(readme, machines):
    """The tutorial's partition: the nodes say what it says they will."""
    arbiter, (first, second) = machines["arbiter.example"], [machines[name] for name in NODES]
    # Unlike the tutorial's cluster, this one has a service.
    first.wait_says("crm_mon -1", r"Online: \[ n1 n2 \]")
    first.must("""cibadmin -M -c -o constraints -X '<rsc_location id="prefer" rsc="service" node="n1" score="100"/>'""")
    first.wait_says("corosync-qdevice-tool -s --format=json", '"weight": 1001,')
    second.wait_says("corosync-qdevice-tool -s --format=json", '"weight": 1,')
    wait_shows(first, readme["sh", "status"], readme["text", "healthy"])
    follow(second, readme["sh", "break"])
    wait_shows(
        second, readme["sh", "status"], readme["text", "split"].replace("has the lowest node ID", "runs the services")
    )
    holds("n1 keeps quorum", lambda: quorate(first), lambda: first.run("corosync-quorumtool -s")[1])
    arbiter.says(readme["sh", "decisions"], "voted for n1, because .* It refused n2")
    follow(second, readme["sh", "repair"])
    wait_three_votes((first, second), "when the network is repaired")
    second.wait_says(readme["sh", "can-stop"], "^Yes")
    first.wait_says("crm_mon -1", r"Online: \[ n1 n2 \]", "service.*Started")
    first.must("crm_resource --wait")


def monitor(readme, node):
    follow(node, readme["sh", "serve"])
    holds(
        "/health answers", lambda: node.run(readme["sh", "health"])[0] == 0, lambda: node.run(readme["sh", "health"])[1]
    )


def back(readme, nodes):
    """To Debian's packages on one node."""
    paste(nodes[1], readme["sh", "back"], {APT: "y", r"corosync\.conf \(Y/I/N/O": "n"})
    check("/usr/sbin/corosync " in nodes[1].run("systemctl show -p ExecStart corosync")[1], "the upstream core is back")
    wait_three_votes(nodes, "with it")


def test_readme__commands_work_as_written(make_machines):
    readme = read_pages()
    check(
        readme["sh", "build"] == "sudo make packages\n",
        "the packages were built with the README's command",
        readme["sh", "build"],
    )
    machines = make_machines(debian_trees(), readme["conf", "cluster"])
    share_directory([machines[name] for name in NODES])
    reboot(machines.values())
    wait_quorate([machines[name] for name in NODES])
    install(readme, machines)
    look(readme, machines)
    replace_core(readme, [machines[name] for name in NODES])
    say("all three are rebooted")
    reboot(machines.values())
    wait_three_votes([machines[name] for name in NODES], "after the reboot")
    look(readme, machines)
    monitor(readme, machines["n1"])
    back(readme, [machines[name] for name in NODES])
