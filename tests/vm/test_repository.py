# SPDX-License-Identifier: BSD-3-Clause
"""Installs and upgrades from an apt repository with a throwaway key, which is served on the machines' own network."""
import functools
import http.server
import json
import re
import shutil
import socketserver
import subprocess
import threading
import time

import pytest

from build_info import SRC
from lab.guides import blocks, front_page_commands
from lab.inbox import Inbox
from lab.pacemaker import PLAIN
from vm.machines import (
    HOSTS,
    NODES,
    allow_ssh,
    check,
    debian_trees,
    debians_left,
    holds,
    reboot,
    wait_quorate,
    wait_three_votes,
)
from vm.test_packages import newer
from vm.test_readme import CODE, follow, join, read_pages
from vm.trees import PACKAGES, RELEASE, call, need

ADDRESS = "10.75.0.254"
URL = f"http://{ADDRESS}"
RELEASED = SRC / "build/release/apt"


def publish(directory, packages):
    call(
        SRC / "debian/repository",
        directory / "apt",
        "Throwaway",
        RELEASE,
        *packages.rglob("*.deb"),
        log=directory / "log",
    )


@pytest.fixture
def machines(make_machines, tmp_path, monkeypatch):
    """They are booted, and the nodes have quorum. Debian's mirror is out of reach, so its sources are set aside."""
    need("apt-ftparchive", "apt-utils")
    made = make_machines(debian_trees())
    call("ip", "address", "add", f"{ADDRESS}/24", "dev", "br0")
    call("ip", "link", "set", "br0", "address", "02:71:72:ff:ff:ff")  # or it would change with each reboot
    monkeypatch.setenv("GNUPGHOME", str(tmp_path))
    call("gpg", "--batch", "--passphrase=", "--quick-generate-key", "Throwaway", "ed25519", "sign")
    publish(tmp_path, PACKAGES)
    reboot(made.values())
    wait_quorate([made[name] for name in NODES])
    for machine in made.values():
        machine.must("mv /etc/apt/sources.list .; cp -a /var/lib/apt/lists .")
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path / "apt")
    with socketserver.ThreadingTCPServer((ADDRESS, 80), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield made
        server.shutdown()
    call("gpgconf", "--kill", "gpg-agent")


def quick_start(machines):
    """The README's, with the repository in place of copied packages."""
    arbiter, nodes = machines["arbiter.example"], [machines[name] for name in NODES]
    readme = {
        key: text.replace("./arbiter/*.deb", "quorate-arbiter").replace("./node/*.deb", "quorate-device")
        for key, text in read_pages().items()
    }
    for machine in machines.values():
        follow(machine, f"URL={URL}\n" + blocks("docs/howto/install.md")["sh", "repository"])
    join(readme, nodes, re.findall(r"code (\S+)$", follow(arbiter, readme["sh", "arbiter"]), re.M))


@pytest.mark.skipif(not RELEASED.exists(), reason="needs the result of make release")
def test_release__quick_start_works_with_the_published_files(machines, tmp_path):
    shutil.rmtree(tmp_path / "apt")
    shutil.copytree(RELEASED, tmp_path / "apt")
    add_repository, on_arbiter, on_node = front_page_commands(RELEASED, URL)
    for machine in machines.values():
        follow(machine, add_repository)
    codes = re.findall(r"code (\S+)$", follow(machines["arbiter.example"], on_arbiter), re.M)
    join({("sh", "join"): on_node}, [machines[name] for name in NODES], codes)


def test_repository__apt_installs_and_upgrades_from_it(machines, tmp_path):
    quick_start(machines)
    nodes = [machines[name] for name in NODES]
    publish(tmp_path, newer(tmp_path))
    for machine in machines.values():
        machine.says("apt-get update && apt-get upgrade -y", "^2 upgraded")
        wait_three_votes(nodes, f"after {machine.name} is upgraded")


def reboot_in_turn(machines, inbox):
    """Each machine stays off until the others have reported that."""

    def wait_two(words):
        holds(
            f"two say {words}",
            lambda: sum(bool(re.search(words, one.title)) for one in inbox.messages) == 2,
            lambda: inbox.messages,
        )

    for machine in machines.values():
        machine.shut_down()
        wait_two("was shut down")
        reboot([machine])
        wait_two("is back|have the vote again")
        machine.wait_says("quorate", "is healthy|has the vote")
        check([one.json["urgency"] for one in inbox.messages] == ["low"] * 4, "four quiet messages", inbox.messages)
        inbox.messages.clear()


def test_alerts__arrive_when_a_node_and_the_arbiter_lose_power(machines):
    quick_start(machines)
    inbox, (arbiter, one, two) = Inbox(ADDRESS), machines.values()
    one.wait_says("crm_mon -1", "Current DC: n")
    one.must(f"crm_attribute -n stonith-enabled -v false; cibadmin --create -o resources --xml-text '{PLAIN}'")
    one.says(f"! http_proxy={inbox.url} quorate notify http://127.0.0.1:1/", "/etc/default/quorate", "not saved")
    one.must("! systemctl is-active quorate-notify")
    for machine in machines.values():
        machine.must("quorate silence pauses")  # the host may be busy
        machine.wait_says("quorate", "is healthy|has the vote")
        machine.says(f"quorate notify {inbox.url}", "Sent a test message")
        check("quorate" not in machine.must("ss -ltnp"), "the sender has no port")
    inbox.messages.clear()
    reboot_in_turn(machines, inbox)

    def arrives(title, urgency):
        start = time.monotonic()
        message = inbox.wait(title)
        took = time.monotonic() - start
        check(took < 30 and message.json["urgency"] == urgency, f"{title}: {urgency}, after {took:.0f} s", message)

    one.must("crm_resource -r db --set-parameter state --parameter-value /nowhere/state")
    arrives("[n1] db runs nowhere", "urgent")
    # The change makes Pacemaker start db. A cleanup during that start can make it fail, which bans db from n1.
    one.must("crm_resource -r db --delete-parameter state; crm_resource --wait; crm_resource --cleanup")
    inbox.wait("[n1] db runs again")
    two.power_off()
    arrives("[n1] n2 has crashed", "high")
    one.wait_says("corosync-qdevice-tool -s -v", "Extended lease left")
    arbiter.power_off()
    arrives("[n1] n1 has lost the arbiter, and quorum is about to end", "urgent")


def test_ansible__playbooks_work_with_our_packages(machines, tmp_path):
    need("ansible-playbook", "ansible-core")
    allow_ssh(machines.values())
    inbox, node = Inbox(ADDRESS), machines["n1"]
    (tmp_path / "hosts").write_text("".join(f"{name} ansible_host={address}\n" for name, address in HOSTS.items()))
    variables = {
        "url": URL,
        "quorate_stale_node": "wait",
        "quorate_notify": [inbox.url],
        "ansible_python_interpreter": "/usr/bin/python3",
    }
    environment = {
        "PATH": "/usr/bin",
        "LC_ALL": "C.UTF-8",
        "HOME": str(tmp_path),
        "ANSIBLE_ROLES_PATH": str(SRC / "packaging/ansible"),
        "ANSIBLE_PIPELINING": "1",
        "ANSIBLE_TIMEOUT": "60",
        "ANSIBLE_SSH_ARGS": (
            f"-F none -i {node.tree}/root/.ssh/id_rsa -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null"
        ),
    }

    def play(text):
        (tmp_path / "play.yml").write_text(text)
        command = ["ansible-playbook", "-vvv", "-i", "hosts", "-e", json.dumps(variables), "play.yml"]
        return subprocess.run(
            command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=False
        )

    playbook = blocks("docs/howto/install.md")["yaml", "playbook"]
    done = play(playbook + "      quorate_arbiter_address: no/host\n")
    check(done.returncode != 0 and "Use --host" in done.stdout, "the role says why it fails", done.stdout)
    for what, unchanged in (("sets up the nodes", 1), ("changes nothing the second time", len(machines))):
        done = play(playbook)
        check(
            done.returncode == 0 and done.stdout.count("changed=0") == unchanged,
            f"the role {what}",
            done.stdout + done.stderr,
        )
        wait_three_votes([machines[name] for name in NODES], "afterwards")
        logs = done.stdout + done.stderr + "".join(one.must("journalctl -o cat") for one in machines.values())
        secrets = re.findall(rf"{CODE}|{re.escape(inbox.url)}", logs)
        check(not secrets, "no log has a code or a URL", secrets)
    node.wait_says("quorate", "gets no vote")
    check(sum("Test" in one.title for one in inbox.messages) == len(machines), "one test message each", inbox.messages)

    for machine, package in ((node, "corosync-qdevice"), (machines["arbiter.example"], "corosync-qnetd")):
        machine.must("mv sources.list /etc/apt; cp -a lists /var/lib/apt; mv /etc/apt/preferences.d/quorate pin")
        machine.says(f"apt-get install --simulate {package}", "^Remv quorate-")
        follow(machine, blocks("docs/howto/migrate.md")["sh", "pin"])
        machine.must("cmp pin /etc/apt/preferences.d/quorate")
        machine.says(f"apt-get install -y {package}", "0 newly installed, 0 to remove")
    done = play("- {hosts: n1, gather_facts: false, tasks: [apt: {name: corosync-qdevice}]}")
    check(debians_left(node) == ["corosync"], "an old playbook removes nothing", done.stdout)
