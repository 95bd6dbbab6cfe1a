# SPDX-License-Identifier: BSD-3-Clause
"""The commands and a forecast that is slow, fails or hangs. Pacemaker's tools read a state file."""

import json
import os
import signal

import pytest

from lab import admin, doctor, state_file
from lab.pacemaker import location
from lab.programs import program
from lab.services import WAIT_S, set_probe
from lab.wait import wait_for

_PROBE = "/usr/libexec/quorate-services"
_SAVED = "/run/quorate/forecast"
# Notes the process ID of the probe, and waits for as long as /run/hold exists.
_SIMULATOR = """#!/bin/sh
echo $PPID >>/run/simulations
while [ -e /run/hold ]; do sleep 0.2; done
[ ! -e /run/fail ] && exec /run/tools/crm_simulate "$@"
"""
_INSTALL = """
touch /run/simulations
cp /usr/sbin/crm_simulate /run/tools
install /dev/stdin /run/tools/simulator
mount --bind /run/tools/simulator /usr/sbin/crm_simulate
"""


def _start(lab, nodes=1, constraints=""):
    """Returns n1, the only node that has Pacemaker's tools. One node is enough to see when a forecast is made."""
    if nodes > 1:
        lab.arbiter()
    one = lab.cluster(nodes=nodes, device=nodes > 1).nodes[1]
    doctor.own_etc(one)
    state_file.install(one.host)
    state_file.write(one.host, state_file.settled(nodes, 2, constraints))
    one.host.run(["/usr/bin/sh", "-ec", _INSTALL], stdin=_SIMULATOR, ok=True)
    return one


def _status(node):
    """Returns the findings about failover, and the sentence on the forecast's age. The output is a pipe."""
    status = json.loads(node.host.run([program("quorate/quorate", "ours"), "--timeout=10", "--format=json"]).out)
    assert status["services"]["problem"] is None
    return [one["name"] for one in status["findings"] if "takeover" in one["name"]], status["services"].get("forecast")


def _count_forecasts(node):
    return len(set(admin.root(node, "/run/simulations").read_text().split()))


def _finish(node):
    """Lets the simulator go on, and waits until the background process has exited."""
    admin.root(node, "/run/hold").unlink(missing_ok=True)
    node.host.run(["/usr/bin/flock", f"{_SAVED}.lock", "true"], timeout_s=WAIT_S, ok=True)


def _expire(node, timer):
    """Moves a time in the saved forecast into the past."""
    path = admin.root(node, _SAVED)
    saved = json.loads(path.read_text())
    assert timer in saved
    path.write_text(json.dumps(saved | {timer: 1}))


@pytest.mark.ci
def test_slow_forecast__finishes_once_in_the_background(lab):
    """No sender runs, the probe is a wrapper, and the first caller is killed with its process group."""
    one = _start(lab)
    set_probe(one, f"{_PROBE} | cat")
    admin.root(one, "/run/hold").touch()
    first = one.host.start(admin.command("status"), log="first")
    wait_for("the simulation", lambda: _count_forecasts(one) == 1, WAIT_S)
    os.killpg(first.pid, signal.SIGKILL)
    queued = [one.host.start(admin.command(name, "--timeout=60"), log=name) for name in ("status", "doctor")]
    assert _status(one) == (["takeover_pending"], None)
    _finish(one)
    wait_for("the other callers", lambda: not any(caller.running for caller in queued), WAIT_S)
    for caller in queued:
        assert "Cluster alpha" in caller.text() and "simulation" not in caller.text()
    assert _status(one) == ([], None)
    assert _count_forecasts(one) == 1

    _finish(one)
    admin.root(one, "/run/hold").touch()
    state_file.write(one.host, state_file.settled(1, 3), epoch=2)
    assert "last simulated" in _status(one)[1]
    _finish(one)  # a forecast that was wrongly started would hold the lock by now
    assert _count_forecasts(one) == 1, "a slow forecast is followed by a pause"
    admin.root(one, "/run/hold").touch()
    _expire(one, "due_ms")
    findings, age = _status(one)
    assert findings == [] and "last simulated" in age
    _finish(one)
    assert _status(one) == ([], None)
    assert _count_forecasts(one) == 2


def test_forecast_hangs__status_gives_the_age_and_later_warns(lab):
    one = _start(lab)
    assert _status(one) == ([], None)
    admin.root(one, "/run/hold").touch()
    state_file.write(one.host, state_file.settled(1, 3), epoch=2)
    findings, age = _status(one)
    assert findings == [] and "last simulated" in age
    _expire(one, "deadline_ms")
    assert _status(one)[0] == ["takeover_unknown"]
    _finish(one)
    assert _status(one) == ([], None)


def test_forecast_fails_in_the_background__status_warns(lab):
    one = _start(lab)
    for name in ("hold", "fail"):
        admin.root(one, f"/run/{name}").touch()
    assert _status(one)[0] == ["takeover_pending"]
    _finish(one)
    assert _status(one)[0] == ["takeover_unknown"]


@pytest.mark.parametrize("prefix", ["env -i", '[ -z "$QUORATE_FORECAST" ] &&'], ids=["ignores_it", "fails"])
def test_wrapper_makes_no_forecast__status_warns(lab, prefix):
    one = _start(lab)
    set_probe(one, f"{prefix} {_PROBE}")
    assert _status(one)[0] == ["takeover_unknown"]


@pytest.mark.ci
def test_can_stop_another_node__simulates_only_that_node_and_saves_nothing(lab):
    """r1 can move, but r2 is tied to n2. All commands run on n1."""
    one = _start(lab, 2, location("r2", "n1", "-INFINITY"))
    set_probe(one, f'{_PROBE} | tee "/run/answer-$QUORATE_FORECAST"')
    admin.quorate(one, "can-stop", "arbiter", status=None)
    assert _count_forecasts(one) == 0
    for name in ("n2", "2"):
        admin.quorate(one, "can-stop", name, status=1, says=["r2 would have nowhere to run"])
    admin.quorate(one, "can-stop", says=["Another node can take r1"])
    assert json.loads(admin.root(one, "/run/answer-shutdown").read_text())["issues"] == []
    assert not admin.root(one, _SAVED).exists()
    assert _status(one)[0] == ["no_takeover"]
    admin.quorate(one, "can-stop")
    assert _status(one)[0] == ["no_takeover"]
    assert _count_forecasts(one) == 5, "one for each can-stop of a node, and one for the status"
