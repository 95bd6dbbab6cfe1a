# SPDX-License-Identifier: BSD-3-Clause
"""Every loss of quorum that a client of corosync sees must reach `quorate watch`, the page, the hooks and the
doctor."""

import itertools
import json
import signal

import pytest

from lab.programs import program
from lab.doctor import add_hook, findings, own_etc, quorate
from lab.serve import Serve
from lab.services import wait_says
from lab.wait import wait_for

from .. import ANY_MIX

_NOTICED_S = 20
_LOSSES = 4


def _changes(node):
    """The changes of quorum that the lab's own client of corosync has seen, as names of events."""
    states = [state for state, _ in itertools.groupby(belief.quorate for belief in node.watch.update().beliefs)]
    return ["quorum_regained" if state else "quorum_lost" for state in states[1:]]


def _of_quorum(names):
    return [name for name in names if name.startswith("quorum")]


def _status(node):
    return json.loads(quorate(node, "--format=json").out)


def _found(node, name):
    return next((one for one in findings(node, [name]) if one["name"] == name), None)


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_events_brief_losses__every_loss_of_quorum_is_reported(lab):
    """The last node's device is restarted four times, which costs quorum for a moment, while quorate serve is stopped
    (SIGSTOP)."""
    lab.arbiter()
    cluster = lab.cluster()
    one, two = cluster.nodes.values()
    own_etc(one)
    add_hook(one, "note", 'echo "$1 $4" >>/var/log/events')
    hooked = one.host.path("log", "events")
    hooked.touch()
    serve = Serve(lab, one.host, "lan", 1)
    watch = one.host.start([program("quorate/quorate", "ours"), "watch", "--format=json"], log="watch-events")
    # Nothing shows that watch has started, so make events until it reports one.
    while True:
        two.stop()
        cluster.wait_quorate([1])
        wait_for("the hook to hear of n2", lambda: "node_left" in hooked.read_text(encoding="utf-8"), _NOTICED_S)
        if "node_" in watch.text():
            break
        two.start()
        cluster.wait_all()

    serve.process.signal(signal.SIGSTOP)
    before = len(_changes(one))
    for _ in range(_LOSSES):
        one.device.wait_asleep()
        one.device.stop()
        cluster.wait_quorate([], not_quorate=[1])
        one.start_device()
        cluster.wait_quorate([1])
    serve.process.signal(signal.SIGCONT)
    seen = _changes(one)[before:]
    assert seen.count("quorum_lost") >= _LOSSES, f"the lab saw {seen}"

    for who, names in (
        ("the hook", lambda: [line.split()[0] for line in hooked.read_text(encoding="utf-8").splitlines()]),
        ("quorate watch", lambda: [json.loads(line)["name"] for line in watch.text().split("\n")[:-1]]),
        ("the page", lambda: [event["name"] for event in serve.status()["events"]]),
    ):
        wait_for(f"{who} to have {seen}", lambda names=names: _of_quorum(names())[-len(seen) :] == seen, _NOTICED_S)
    found = _found(one, "quorum_losses")
    assert found["severity"] == "warning", str(found)
    assert "times in the last hour" in found["what"], str(found)
    assert "n2 was missing." in found["evidence"], str(found)
    if lab.device_flavour == "ours":
        assert "corosync-qdevice was stopped" in found["evidence"], f"the cause in {found}"
        hook_log = hooked.read_text(encoding="utf-8")
        assert "quorum_lost n2 was missing. corosync-qdevice was stopped" in hook_log, "the cause for hooks"


@pytest.mark.mixes(*ANY_MIX)
def test_events_without_serve__our_device_records_the_loss_of_quorum(lab):
    """Nothing of quorate runs while a node loses a partition. With our device the doctor knows of it afterwards; with
    upstream's it says that it does not."""
    lab.arbiter()
    cluster = lab.cluster()
    two = cluster.nodes[2]
    lab.frozen_allowed_ms = cluster.disconnected_frozen_ms
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.heal()
    cluster.wait_all()
    if lab.device_flavour == "upstream":
        assert _status(two)["events_since"] == None, "since when events are known"
        assert (
            "Recent losses of quorum are unknown" in quorate(two, "doctor").out
        ), "the doctor admits what it does not know"
        return
    wait_for(
        "the events",
        lambda: _of_quorum(event["name"] for event in _status(two)["events"])[-2:]
        == ["quorum_lost", "quorum_regained"],
        _NOTICED_S,
    )
    assert _status(two)["events_since"], "since when events are known"
    lab.note(quorate(two, "doctor").out)
    evidence = _found(two, "quorum_losses")["evidence"]
    assert "n2 lost quorum. n1 was missing." in evidence and "regained quorum after" in evidence, evidence
    evidence = _found(two, "vote_losses")["evidence"]
    assert ("tie-breaker" if lab.arbiter_flavour == "ours" else "decided against") in evidence


def test_refused_minority__says_why_and_follows_events(lab):
    """n4 loses its LAN. Its log does not blame the arbiter, and its status follows the others' shutdown."""
    lab.arbiter()
    cluster = lab.cluster(nodes=4)
    one, two, three, four = cluster.nodes.values()
    cluster.partition([1, 2, 3], [4])
    cluster.wait_quorate([1, 2, 3], not_quorate=[4])
    wait_says(four, "voted for n1, n2 and n3")
    log = wait_says(four, "n4 lost the arbiter's vote", command="log")
    assert "fewer than half of the nodes" in log or "was the majority" in log, log
    one.stop()
    wait_says(four, "voted for n2 and n3")
    two.stop()
    three.stop()
    wait_says(four, "voted for nobody")


@pytest.mark.ci
def test_events_survive_fencing(lab):
    """The loser of a partition is fenced. Afterwards it says why, with names, even before corosync has started."""
    lab.arbiter()
    cluster = lab.cluster()
    two = cluster.nodes[2]
    saved = two.host.path("lib", "quorate", "events")
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    wait_for("the disk", lambda: "quorum 0" in saved.read_text().rpartition("quorum 1")[2], _NOTICED_S)
    two.power_off()
    found = _found(two, "reset")
    assert "n2 started after it was fenced" in found["what"], str(found)
    assert "n1 was missing. The cluster was split" in found["evidence"], str(found)
    cluster.heal()
    two.boot()
    cluster.wait_all()
    assert _found(two, "reset")["evidence"] == found["evidence"], "the cause after corosync's start"
    assert "lost quorum once" in _found(two, "quorum_losses")["what"], "the loss is counted once"


def test_events_planned_work__is_not_reported_as_a_failure(lab):
    """Restarts and a reboot, with and without quorate serve, are no failures. A daemon that is killed is one."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    two = cluster.nodes[2]

    def restart(start):
        start()
        cluster.wait_all()
        wait_for("the vote", lambda: _status(two)["cluster"]["total_votes"] == 3, _NOTICED_S)

    two.stop()
    restart(two.start)
    two.stop()
    two.power_off()
    restart(two.boot)
    Serve(lab, two.host, "lan", 2)
    two.stop()
    wait_for(
        "the clean stop",
        lambda: _status(two)["events"][-1]["cause"] == "corosync was stopped on this node.",
        _NOTICED_S,
    )
    restart(two.start)
    arbiter.stop()
    wait_for("the cause", lambda: _status(two)["events"][-1]["cause"] == "The arbiter was stopped.", _NOTICED_S)
    restart(arbiter.start)
    past = {"quorum_losses", "vote_losses", "reset"}
    assert [one for one in findings(two, past) if one["name"] in past] == [], "failures"
    assert "node_rebooted" in [event["name"] for event in _status(two)["events"]], "the reboot is an event"
    two.kill_device()
    wait_for("the failure", lambda: _found(two, "vote_losses"), _NOTICED_S)
    assert _found(cluster.nodes[1], "vote_losses") == None, "failures on n1"
    arbiter.kill()
    wait_for("the failure on n1", lambda: _found(cluster.nodes[1], "vote_losses"), _NOTICED_S)
