# SPDX-License-Identifier: BSD-3-Clause
"""quorate notify: what is reported and how soon, and targets that fail."""

import contextlib
import os
import pathlib
import re
import signal
import time
import types

import pytest

from lab import doctor
from lab.admin import FAILED, command, quorate, root
from lab.doctor import OF_THE_MACHINE, add_hook, healthy_cluster, leave_alone, own_etc, wait_finding, wait_gone
from lab.inbox import Inbox
from lab.wait import now_ns, pause_ms, wait_for

from .. import ANY_NODES
from .serve import CrowdedArbiter

_GUEST = 99
_LIMIT_MS = 30000
_QUIET_MS = 17000
"""Longer than a message is held back."""


def _inbox(lab, directory=None):
    lab.wires.attach("arb", _GUEST)
    return Inbox(lab.wires.address("arb", _GUEST), directory, lab.note)


def _run_sender(machine, env=None):
    sender = machine.host.start(command("notify", "--run"), log="sender", env=env)
    wait_for("the sender", lambda: "notify/socket" in machine.host.run(["/usr/bin/ss", "-xl"]).out, 30)
    return sender


def _start_sender(machine, inbox, env=None):
    """Also after a boot, because the lab's /etc/quorate does not survive one."""
    own_etc(machine)
    for name in OF_THE_MACHINE:
        quorate(machine, "silence", name)
    sender = _run_sender(machine, env)
    quorate(machine, "notify", inbox.url, says=["Sent a test message"])
    return sender


def _within_limit(lab, inbox, accident, words):
    start_ns = now_ns()
    accident()
    message = inbox.wait(words)
    lab.check_took(words, (now_ns() - start_ns) / 1e6, _LIMIT_MS, start_ns)
    return message


def test_notify_last_node__reports_the_loss_of_arbiter_and_quorum(lab):
    """The last node loses the arbiter. Later it is reset, and boots without quorum."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    one, two = healthy_cluster(lab, links=1).nodes.values()
    _start_sender(one, inbox)
    leave_alone(one, two)
    assert inbox.wait("[n1] n2 was shut down").json["urgency"] == "low", "the priority"
    _within_limit(lab, inbox, arbiter.power_off, "[n1] n1 has lost the arbiter, and quorum is about to end")
    one.power_off()
    message = _within_limit(lab, inbox, lambda: (one.boot(), _start_sender(one, inbox)), "[n1] n1 has no quorum")
    assert "lost power" in message.body


def test_notify_expiry__warning_reaches_the_phone(lab):
    """The clock of each machine's sender is so far ahead that the certificates expire in a few days."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    one = healthy_cluster(lab).nodes[1]
    expiry_s = int(re.search(r'expiry_timestamp_seconds{of="node"} (\d+)', doctor.quorate(one, "metrics").out)[1])
    for machine in (one, arbiter):
        _start_sender(machine, inbox, doctor.shifted(lab, expiry_s - int(time.time()) - 9 * 86400))

    def warned():
        return {message.json["host"] for message in inbox.messages if "expires in" in message.title}

    wait_for("a warning from each machine", lambda: warned() == {"n1", "arbiter"}, 240)


@pytest.mark.ci
@pytest.mark.sanitized
def test_notify_both_nodes_die__arbiter_reports_the_vanished_cluster(lab):
    """Only the arbiter can tell."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    nodes = lab.cluster().nodes.values()
    _start_sender(arbiter, inbox)
    _within_limit(lab, inbox, lambda: [node.power_off() for node in nodes], "[arbiter] Cluster alpha is not connected")


def test_notify_planned_reboots__send_only_quiet_messages(lab):
    """A node reboots, and then the arbiter: two quiet messages from each other machine, and none from itself."""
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
        wait_for(
            "two all-clears",
            lambda: sum("back" in one.title or "again" in one.title for one in inbox.messages) == 2,
            90,
        )
        pause_ms(_QUIET_MS)
        told = [(one.title.split()[0], one.json["urgency"]) for one in inbox.messages if "Test" not in one.title]
        assert sorted(told) == sorted((other, "low") for other in 2 * others), "who has sent messages"


def test_notify_several_clusters__title_names_the_cluster_that_changed(lab):
    """While one cluster stays away, the title of a message names the cluster that has changed."""
    machine = types.SimpleNamespace(host=lab.host("arbiter", {"arb": 254}))
    arbiter, inbox = CrowdedArbiter(machine.host, 2), _inbox(lab)
    _start_sender(machine, inbox)
    arbiter.vanish(0)
    inbox.wait("Cluster cluster-0000 is not connected")
    arbiter.lose_node(1)
    body = inbox.wait("n2.site1 of cluster-0001 is not connected").body
    assert "cluster-0000 is not connected" in body


def test_notify_after_restart__waiting_messages_are_delivered_once(lab):
    """The sender is killed while two messages wait. The next one delivers both, once, and survives its children."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    sender = _start_sender(arbiter, inbox)
    told = root(arbiter, "/var/lib/quorate/notified")
    wait_for("the first look", told.exists, 90)
    inbox.status = 503
    arbiter.stop()
    wait_for("the alert", lambda: "arbiter_daemon" in told.read_text(), 90)
    arbiter.start()
    wait_for("its end", lambda: "arbiter_daemon" not in told.read_text(), 90)
    sender.kill()
    inbox.status = 200
    sender = _run_sender(arbiter)
    wait_for("an empty outbox", lambda: not os.listdir(told.parent / "outbox"), 90)
    quorate(arbiter, "notify", "--test")  # so it has had its first look
    for child in pathlib.Path(f"/proc/{sender.pid}/task/{sender.pid}/children").read_text().split():
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(child), signal.SIGKILL)
    arbiter.kill()
    inbox.wait("is not running")
    titles = [one.title.removeprefix("[arbiter] The arbiter ") for one in inbox.messages if "Test" not in one.title]
    assert titles == ["was shut down", "is back", "is not running"], "the messages"


def test_notify_loses_no_alarm(lab):
    """A hook's receiver is away: its messages are retried in order, and its events are run once, without a delay.
    A webhook refuses one message for good, and gets the next at once."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    _start_sender(arbiter, inbox)
    # The receiver returns after the first attempt of the second message.
    script = """cd /var/log; echo $1 >>runs; test $1 = state_changed || exit 1
        test -e up && echo "$3" >>got && exit
        case $3 in *back) touch up; esac; exit 1"""
    runs, got = (arbiter.host.path("log", name) for name in ("runs", "got"))
    runs.touch()
    got.touch()
    add_hook(arbiter, "relay", script)
    wait_for("the first look", root(arbiter, "/var/lib/quorate/notified").exists, 90)
    inbox.refused = "was shut down"
    arbiter.stop()
    wait_for("a retry", lambda: runs.read_text().count("state_changed") > 1, 90)
    arbiter.start()
    wait_for("the next event", lambda: "arbiter_started" in runs.read_text(), 30)
    inbox.wait("is back")
    wait_for("both messages", lambda: len(got.read_text().splitlines()) > 1, 90)
    assert got.read_text().splitlines() == ["The arbiter was shut down", "The arbiter is back"], "the hook's messages"
    assert [name for name in runs.read_text().split() if "arbiter" in name] == [
        "arbiter_stopped",
        "arbiter_started",
    ], "events"
    wait_for("an empty outbox", lambda: not os.listdir(root(arbiter, "/var/lib/quorate/outbox")), 30)


def test_notify_retries_slow_down(lab):
    """A hook delivers and then fails, and a webhook never answers. Both are reported before a fourth attempt."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    _start_sender(arbiter, inbox)
    add_hook(arbiter, "relay", "test $1 = state_changed && echo $1 >>/var/log/got; exit 1")
    wait_for("the first look", root(arbiter, "/var/lib/quorate/notified").exists, 90)
    inbox.is_mute = True
    arbiter.kill()
    inbox.wait("is not running")
    wait_finding(arbiter, "notify_failing", "exited with status 1")
    wait_finding(arbiter, "notify_failing", "the webhook")
    assert len(arbiter.host.path("log", "got").read_text().split()) < 4
    assert sum("is not running" in one.title for one in inbox.messages) < 4


@pytest.mark.mixes(*ANY_NODES)
def test_notify_node_kept_off__silence_covers_a_shutdown_but_no_crash(lab):
    """The silence of a node that was shut down holds, also after the other node has restarted; not after a crash."""
    lab.arbiter()
    cluster = healthy_cluster(lab, links=1)
    one, two = cluster.nodes.values()
    own_etc(one)
    quorate(one, "silence", "node_missing", "n2", says=["A crash is still a problem"])
    two.stop()
    wait_for("the silence", lambda: "Silenced: node_missing n2" in one.host.run(command("doctor")).out, 60)
    one.stop()
    one.start()
    wait_for("the silence", lambda: "Silenced: node_missing n2" in one.host.run(command("doctor")).out, 90)
    two.start()
    cluster.wait_all()
    two.power_off()
    wait_for("the problem", lambda: "PROBLEM  n2 is missing" in one.host.run(command("doctor")).out, 90)


@pytest.mark.mixes(*ANY_NODES)
def test_notify_shutdown_or_crash__are_told_apart(lab):
    """Of four nodes, one is shut down. Then corosync crashes on another, whose device still disconnects cleanly."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    nodes = healthy_cluster(lab, links=1, nodes=4).nodes
    for machine in (arbiter, nodes[1]):
        _start_sender(machine, inbox)
    nodes[4].stop()
    assert inbox.wait("[n1] n4 was shut down").json["urgency"] == "low", "a shutdown"
    inbox.wait(f"[arbiter] n4 of alpha {'was shut down' if lab.device_flavour == 'ours' else 'is not connected'}")
    nodes[3].kill_corosync()
    for words in ("[n1] n3 has crashed", "not connected"):
        assert inbox.wait(words).json["urgency"] == "high", words


@pytest.mark.ci
def test_notify_test_message__comes_from_the_sender_in_each_targets_format(lab):
    """It comes from the sender, whatever proxy the shell has. Discord and Gotify get the members that they need."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    _start_sender(arbiter, inbox)
    base = inbox.url.removesuffix("/secret")
    result = arbiter.host.run(command("notify", "http://127.0.0.1:1/"), env={"http_proxy": base})
    assert result.status == FAILED and "not saved" in result.err, f"a URL that only the shell can reach: {result}"
    quorate(arbiter, "notify", f"{base}/api/webhooks/1/secret", says=["Discord"])
    quorate(arbiter, "notify", f"{base}/message?token=secret", says=["Gotify"])
    plain, discord, gotify = (one.json for one in inbox.messages)
    assert "Test message" in discord["content"] and gotify["priority"] == 5 and "priority" not in plain, inbox.messages
    inbox.status = 400
    quorate(arbiter, "notify", f"{base}/other", status=FAILED, says=["400: No room for /*****.", "Apprise"])
    assert len(os.listdir(root(arbiter, "/etc/quorate/notify.d"))) == 3, "saved URLs"


def test_notify_sending_is_left_to_the_sender_by_a_read_only_page(lab):
    """As with Compose: a page that starts first, and cannot write the sender's files, leaves the sending to that."""
    arbiter, inbox = lab.arbiter(), _inbox(lab)
    _start_sender(arbiter, inbox).stop()
    script = 'for d in /run/quorate /var/lib/quorate; do mount -o bind,ro $d $d; done; exec "$@"'
    arbiter.host.start(
        ["/usr/bin/unshare", "-m", "/usr/bin/sh", "-ec", script, "-", *command("serve", "--user=nobody")]
    )
    wait_for("the port", lambda: arbiter.host.run(["/usr/bin/ss", "-Hltn", "sport = :5480"]).out, 30)
    _run_sender(arbiter)
    arbiter.kill()
    inbox.wait("is not running")
    arbiter.start()
    inbox.wait("is back")
    assert sum("is not running" in one.title for one in inbox.messages) == 1, "alarms"


def test_notify_targets__failures_are_reported_without_the_url(lab):
    """ntfy over TLS, mail and a hook. What fails or is ignored is a finding, and no output has the URL."""
    arbiter, inbox = lab.arbiter(), _inbox(lab, lab.scratch)
    url = "ntfy+" + inbox.url.replace("//", "//me:secret@")
    own_etc(arbiter)
    shown = [quorate(arbiter, "notify", url, status=FAILED, says=["No sender is running", "unknown CA", "not saved"])]
    arbiter.host.run(["/usr/bin/install", "-D", inbox.ca, "/etc/ssl/certs/ca-certificates.crt"], ok=True)
    add_hook(arbiter, "note.sh", 'echo "$1 $3" >>/var/log/hooked')
    wait_finding(arbiter, "notify_ignored", "note.sh may have only letters")
    hooks = root(arbiter, "/etc/quorate/hooks.d")
    (hooks / "note.sh").rename(hooks / "note")
    wait_finding(arbiter, "notify_sender", "not running")
    sender = _run_sender(arbiter)
    shown += [quorate(arbiter, "notify", "-", stdin=url), quorate(arbiter, "notify", url, says=["already"])]
    assert [one.headers["Authorization"] for one in inbox.messages] == ["Basic bWU6c2VjcmV0"], "the test message"
    assert [path.stat().st_mode & 0o77 for path in hooks.parent.glob("notify.d/*")] == [0], "others' access"

    arbiter.host.run(["/usr/bin/mount", "-t", "tmpfs", "none", "/usr/sbin"], ok=True)
    quorate(arbiter, "notify", "mailto:root", status=FAILED, says=["sendmail", "not installed"])
    root(arbiter, "/usr/sbin/sendmail").write_text("#!/bin/sh\ncat >>/var/log/mail\n")
    root(arbiter, "/usr/sbin/sendmail").chmod(0o755)
    quorate(arbiter, "notify", "mailto:root")

    inbox.status = 503
    arbiter.kill()
    for name, words in (("mail", "To: root\nSubject: [arbiter]"), ("hooked", "state_changed")):
        path = arbiter.host.path("log", name)
        wait_for(name, lambda: path.exists() and f"{words} The arbiter is not running" in path.read_text(), 60)
    shown += [
        wait_finding(arbiter, "notify_failing", "HTTP status 503: No room for"),
        quorate(arbiter, "notify", says=["ntfy at"]),
    ]
    inbox.status = 200
    assert inbox.wait("is not running").headers["Priority"] == "4", "the priority of the retried message"
    wait_gone(arbiter, "notify_failing")
    inbox.breaks_off = True  # the status has said that the message arrived
    shown += [quorate(arbiter, "notify", "--test"), quorate(arbiter, "notify", "--remove", url), sender.text()]
    shown += [quorate(arbiter, "notify", "--remove", url, status=FAILED)]
    assert "secret" not in str(shown), f"the URL in {shown}"
