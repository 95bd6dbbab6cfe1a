# SPDX-License-Identifier: BSD-3-Clause
"""quorate notify: what is reported and how soon, and targets that fail."""

import types

from lab.admin import FAILED, command, quorate, root
from lab.doctor import OF_THE_MACHINE, add_hook, healthy_cluster, leave_alone, own_etc, wait_finding, wait_gone
from lab.inbox import Inbox
from lab.wait import check, check_equal, now_ns, pause_ms, wait_for

from .. import scenario
from .serve import CrowdedArbiter

_GUEST = 99
_LIMIT_MS = 30000
_QUIET_MS = 17000
"""Longer than a message is held back."""


def _inbox(lab, directory=None):
    lab.wires.attach("arb", _GUEST)
    return Inbox(lab.wires.address("arb", _GUEST), directory, lab.note)


def _start_sender(machine, inbox):
    """Also after a boot, because the lab's /etc/quorate does not survive one."""
    own_etc(machine)
    for name in OF_THE_MACHINE:
        quorate(machine, "silence", name)
    sender = machine.host.start(command("notify", "--run"), log="sender")
    quorate(machine, "notify", inbox.url, says=["Sent a test message"])
    return sender


def _within_limit(lab, inbox, accident, words):
    start_ns = now_ns()
    accident()
    message = inbox.wait(words)
    lab.check_took(words, (now_ns() - start_ns) / 1e6, _LIMIT_MS, start_ns)
    return message


@scenario()
def notify_last_node(lab):
    """The last node loses the arbiter. Later it is reset, and boots without quorum."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    one, two = healthy_cluster(lab, links=1).nodes.values()
    _start_sender(one, inbox)
    leave_alone(one, two)
    check("n2 is missing" in inbox.wait("[n1] Cluster alpha").body, "who is missing")
    _within_limit(lab, inbox, arbiter.power_off, "[n1] n1 loses quorum in 4 min")
    one.power_off()
    message = _within_limit(lab, inbox, lambda: (one.boot(), _start_sender(one, inbox)), "[n1] n1 has no quorum")
    check("lost power" in message.body, message.body)


@scenario()
def notify_both_nodes_die(lab):
    """Only the arbiter can tell."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    nodes = lab.cluster().nodes.values()
    _start_sender(arbiter, inbox)
    _within_limit(lab, inbox, lambda: [node.power_off() for node in nodes], "[arbiter] Cluster alpha has vanished")


@scenario()
def notify_planned_reboots(lab):
    """A node reboots, and then the arbiter: each time two messages from each other machine, and none from itself."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    machines = [*healthy_cluster(lab, links=1).nodes.values(), arbiter]
    senders = {machine: _start_sender(machine, inbox) for machine in machines}
    machines[0].host.start(command("notify", "--run"), log="second-sender")
    for machine in machines[1:]:
        others = [f"[{other.host.name}]" for other in machines if other is not machine]
        inbox.messages.clear()
        senders[machine].stop()
        machine.stop()
        machine.power_off()
        for other in others:
            inbox.wait(other)
        pause_ms(_QUIET_MS)
        machine.boot()
        _start_sender(machine, inbox)
        for other in others:
            inbox.wait(f"{other} Cluster alpha is healthy")
        pause_ms(_QUIET_MS)
        told = [message.title.split()[0] for message in inbox.messages if "Test" not in message.title]
        check_equal(sorted(told), sorted(2 * others), "who has sent messages")


@scenario()
def notify_several_clusters(lab):
    """While one cluster stays away, the title of a message names the cluster that has changed."""
    machine = types.SimpleNamespace(host=lab.host("arbiter", {"arb": 254}))
    arbiter, inbox = CrowdedArbiter(machine.host, 2), _inbox(lab)
    _start_sender(machine, inbox)
    arbiter.vanish(0)
    inbox.wait("Cluster cluster-0000 has vanished")
    arbiter.lose_node(1)
    body = inbox.wait("cluster-0001: n2.site1 is not connected").body
    check("cluster-0000 has vanished" in body, body)


@scenario()
def notify_after_restart(lab):
    """The sender is stopped before it could deliver the all-clear. The next one makes up for it."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    sender = _start_sender(arbiter, inbox)
    arbiter.stop()
    inbox.wait("is not running")
    inbox.status = 503
    arbiter.start()
    wait_for("a failed attempt", lambda: "HTTP status 503" in sender.text(), 90)
    sender.stop()
    inbox.status = 200
    arbiter.host.start(command("notify", "--run"), log="second-sender")
    inbox.wait("No cluster is connected")


@scenario()
def notify_targets(lab):
    """ntfy over TLS, mail and a hook. What fails or is ignored is a finding, and no output has the URL."""
    arbiter, inbox = lab.arbiter(), _inbox(lab, lab.scratch)
    url = "ntfy+" + inbox.url.replace("//", "//me:secret@")
    own_etc(arbiter)
    shown = [quorate(arbiter, "notify", url, status=FAILED, says=["unknown CA", "not saved"])]
    arbiter.host.run(["/usr/bin/install", "-D", inbox.ca, "/etc/ssl/certs/ca-certificates.crt"], ok=True)
    add_hook(arbiter, "note.sh", 'echo "$1 $3" >>/var/log/hooked')
    wait_finding(arbiter, "notify_ignored", "note.sh may have only letters")
    hooks = root(arbiter, "/etc/quorate/hooks.d")
    (hooks / "note.sh").rename(hooks / "note")
    wait_finding(arbiter, "notify_sender", "not running")
    sender = arbiter.host.start(command("notify", "--run"), log="sender")
    shown += [quorate(arbiter, "notify", "-", stdin=url), quorate(arbiter, "notify", url, says=["already"])]
    check_equal([one.headers["Authorization"] for one in inbox.messages], ["Basic bWU6c2VjcmV0"], "the test message")
    check_equal([path.stat().st_mode & 0o77 for path in hooks.parent.glob("notify.d/*")], [0], "others' access")

    arbiter.host.run(["/usr/bin/mount", "-t", "tmpfs", "none", "/usr/sbin"], ok=True)
    quorate(arbiter, "notify", "mailto:root", status=FAILED, says=["sendmail", "not installed"])
    root(arbiter, "/usr/sbin/sendmail").write_text("#!/bin/sh\ncat >>/var/log/mail\n")
    root(arbiter, "/usr/sbin/sendmail").chmod(0o755)
    quorate(arbiter, "notify", "mailto:root")

    inbox.status = 503
    arbiter.stop()
    for name, words in (("mail", "To: root\nSubject: [arbiter]"), ("hooked", "state_changed")):
        path = arbiter.host.path("log", name)
        wait_for(name, lambda: path.exists() and f"{words} The arbiter is not running" in path.read_text(), 60)
    shown += [wait_finding(arbiter, "notify_failing", "HTTP status 503"), quorate(arbiter, "notify", says=["ntfy at"])]
    inbox.status = 200
    check_equal(inbox.wait("is not running").headers["Priority"], "5", "the priority of the retried message")
    wait_gone(arbiter, "notify_failing")
    shown += [quorate(arbiter, "notify", "--test"), quorate(arbiter, "notify", "--remove", url), sender.text()]
    shown += [quorate(arbiter, "notify", "--remove", url, status=FAILED)]
    check("secret" not in str(shown), f"the URL in {shown}")
