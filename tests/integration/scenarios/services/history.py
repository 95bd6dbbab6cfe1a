# SPDX-License-Identifier: BSD-3-Clause
"""The history of the services: who writes it, what survives a reboot, and how the page shows it."""

import json

import pytest

from lab import admin, doctor
from lab.our_device import our_cluster, split
from lab.programs import program
from lab.services import WAIT_S, set_probe, wait_says
from lab.wait import wait_for


def _set_services(node, running=(), failed=()):
    """Lets the node's probe say that these services run on n1, and that the manager has given up on those."""
    answer = {
        "manager": "Pacemaker",
        "nodes": [{"name": "n1"}, {"name": "n2"}],
        "services": [{"name": name, "node": "n1"} for name in running],
        "issues": [{"name": name, "cause": "failed"} for name in failed],
    }
    set_probe(node, f"echo '{json.dumps(answer)}'")


def _events(node, name):
    events = map(json.loads, admin.quorate(node, "log", "--format=json").out.splitlines())
    return [event for event in events if event["name"] == name]


def _wait_events(node, name, count):
    wait_for(f"{count} events {name}", lambda: len(_events(node, name)) == count, WAIT_S)


@pytest.mark.ci
def test_history_of_200_guests_survives_a_power_cut(lab):
    """With only the device running, 600 events of guests reach the disk, and push out no loss of quorum."""
    _, cluster = our_cluster(lab)
    two, guests = cluster.nodes[2], [f"vm:{100 + i}" for i in range(200)]
    doctor.own_etc(two)
    split(cluster, 1, 2)
    cluster.heal()
    cluster.wait_all()
    _set_services(two, failed=guests)
    _wait_events(two, "service_down", 200)
    _set_services(two, running=guests)
    _wait_events(two, "service_up", 200)
    _set_services(two, failed=guests)
    saved = admin.root(two, "/var/lib/quorate/service-events")
    wait_for("the lines on the disk", lambda: saved.read_text().count(" down\t") == 400, WAIT_S)
    two.power_off()
    two.boot()
    assert len(_events(two, "service_down")) == 400
    assert len(_events(two, "service_up")) == 200
    assert "Interruptions of the services are on record only since" in admin.quorate(two, "log").err
    wait_says(two, "n2 lost quorum.", "and 194 more run again on n1", "crashed or lost power", command="log")


def test_slow_answer_does_not_bring_back_an_old_failure(lab):
    """One status's probe sees db fail, but answers only after another has seen db run again."""
    one = lab.cluster(nodes=3, device=False).nodes[1]
    doctor.own_etc(one)
    old = {
        "manager": "Pacemaker",
        "nodes": [{"name": "n1"}],
        "services": [{"name": "db", "node": "n1", "failed": True}],
        "issues": [{"name": "db", "cause": "starting"}],
    }
    set_probe(one, f"touch /run/held; while [ -e /run/held ]; do sleep 0.1; done; echo '{json.dumps(old)}'; exit")
    slow = one.host.start([program("quorate/quorate", "ours"), "status", "--timeout=60"], log="slow")
    wait_for("the slow probe", admin.root(one, "/run/held").exists, WAIT_S)
    _set_services(one, running=["db"])
    wait_says(one, "runs db")
    admin.root(one, "/run/held").unlink()
    wait_for("the slow answer", lambda: "db has failed" in slow.text(), WAIT_S)
    assert "db has failed" not in doctor.quorate(one, "status").out


def test_history_is_written_by_the_sender_without_our_device(lab):
    """A cluster without a device has a history too, if it sends notifications. It runs no hooks."""
    one = lab.cluster(nodes=3, device=False).nodes[1]
    doctor.own_etc(one)
    _set_services(one, failed=["db"])
    assert "The services have not been recorded." in admin.quorate(one, "log").err
    hook = admin.root(one, "/etc/quorate/hooks.d/record")
    hook.parent.mkdir(exist_ok=True)
    hook.write_text('#!/bin/sh\necho "$1" >>/run/hook-events\n')
    hook.chmod(0o755)
    sender = one.host.start([program("quorate/quorate", "ours"), "notify", "--run"])
    _wait_events(one, "service_down", 1)
    calls = admin.root(one, "/run/hook-events")
    wait_for("the alarm", lambda: calls.exists() and calls.read_text().strip(), WAIT_S)
    assert "service_" not in calls.read_text()
    sender.kill()
    assert "The state of the services has been unknown since" in admin.quorate(one, "log").err


@pytest.mark.ci
def test_history_tells_a_split_from_a_crash_and_a_shutdown(lab):
    """The device records why the other node has left, and the arbiter says since when it has a record."""
    arbiter, cluster = our_cluster(lab)
    one, two = cluster.nodes.values()

    def wait_cause(words):
        wait_for(words, lambda: any(words in str(left["cause"]) for left in _events(one, "node_left")[-1:]), WAIT_S)

    split(cluster, 1, 2)
    wait_cause("Both sides still reached the arbiter")
    wait_says(two, "Both sides still reached the arbiter", command="log")
    cluster.heal()
    cluster.wait_all()
    two.power_off()
    wait_cause("It crashed")
    two.boot()
    cluster.wait_all()
    wait_says(two, "It was last known to run at", command="log")
    two.stop()
    wait_cause("It was shut down.")
    assert "The arbiter has kept this record since" in admin.quorate(arbiter, "log").err
