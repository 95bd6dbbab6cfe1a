# SPDX-License-Identifier: BSD-3-Clause
"""The commands of docs/howto/replace-node.md and docs/howto/uninstall.md, taken from their text."""
import re
import shutil

from lab.admin import FAILED
from lab.guides import blocks
from vm import pvecm
from vm.machines import HOSTS, NODES, allow_ssh, check, debian_trees, reboot, wait_three_votes
from vm.terminal import APT, CONFIRM, paste, paste_in_turn
from vm.test_readme import CODE, follow, join, leave, read_pages, service_history, start_service
from vm.trees import PACKAGES

LEFTOVERS = "find /etc /run /var/lib /var/backups -name '*quorate*' -o -name '*qdevice*' -o -name '*qnetd*'"


def quick_start(arbiter, nodes):
    readme = read_pages()
    for machine in (arbiter, *nodes):
        shutil.copytree(PACKAGES, machine.tree / "root", dirs_exist_ok=True)
    nodes[0].wait_says("crm_mon -1", r"Online: \[ n1 n2 \]")
    start_service(nodes)
    join(readme, nodes, re.findall(CODE, follow(arbiter, readme["sh", "arbiter"])))


def replace_node(arbiter, nodes, tree):
    page, (survivor, new) = blocks("docs/howto/replace-node.md"), nodes
    new.replace(tree)
    shutil.copytree(PACKAGES / "node", new.tree / "root/node")
    allow_ssh([arbiter, *nodes])
    arbiter.wait_says("corosync-qnetd-tool -s", r"Connected clients:\s+1$")
    survivor.says(page["sh", "host"], "= arbiter.example$")
    paste(arbiter, page["sh", "revoke"], {CONFIRM: "y"})
    invitation = paste(arbiter, page["sh", "invite"])
    check(page["sh", "join"].splitlines()[-1] in invitation, "invite prints the guide's command", invitation)
    follow(new, page["sh", "install"])
    text = paste(new, page["sh", "join"].replace(arbiter.name, HOSTS[arbiter.name]), status=FAILED)
    check("run: quorate join arbiter.example\n" in text, "an address is refused", text)
    text = paste_in_turn([new], page["sh", "join"], re.findall(CODE, invitation))
    check("The cluster has 3 of 3 votes." in text, "the new node counts the votes", text)
    new.wait_says("quorate", "has never run on this one")
    new.must(page["sh", "start"])
    new.wait_says("crm_mon -1", r"Online: \[ n1 n2 \]", "service.*Started n1")
    new.must("systemctl is-enabled corosync-qdevice")
    wait_three_votes(nodes, "with the new node")


def uninstall(arbiter, nodes):
    page = blocks("docs/howto/uninstall.md")
    for machine in (arbiter, *nodes):
        machine.must("quorate silence pauses; systemctl enable --now quorate quorate-notify")
    leave(page, nodes)
    for machine in (*nodes, arbiter):
        purge = page["sh", "arbiter" if machine is arbiter else "node"]
        for is_bracketed in (False, True):
            paste(machine, purge, {APT: "n"}, status=1, is_bracketed=is_bracketed)
            machine.says("find /etc/corosync", "/key4.db$")
        paste(machine, purge, {APT: "y"}, after_su=machine is arbiter)
        paste(machine, page["sh", "rest"])
        left = [path for path in machine.must(LEFTOVERS).split() if not path.startswith("/run/systemd/")]
        check(not left, f"no file is left on {machine.name}", left)
        machine.must("! pgrep -a 'quorate|corosync-q'")


def test_replace_and_uninstall__guides_keep_the_service_running(make_machines):
    trees = debian_trees()
    machines = make_machines(trees)
    arbiter, nodes = machines["arbiter.example"], [machines[name] for name in NODES]
    reboot(machines.values())
    quick_start(arbiter, nodes)
    before = service_history(nodes[:1])
    replace_node(arbiter, nodes, trees["n2"])
    uninstall(arbiter, nodes)

    arbiter.must("apt-get install -y corosync-qnetd")
    for node in nodes:
        node.must("apt-get install -y corosync-qdevice; systemctl stop corosync-qdevice; systemctl reset-failed")
    pvecm.set_up(nodes)
    wait_three_votes(nodes, "with upstream's arbiter")
    check(service_history(nodes[:1]) == before, "the resource, corosync and Pacemaker ran on n1 throughout")
