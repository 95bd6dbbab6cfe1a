# SPDX-License-Identifier: BSD-3-Clause
"""Signals: our daemons and their helper processes survive every signal that one of upstream's daemons survives."""

import os
import pathlib
import signal

import pytest

from lab.our_device import processes
from lab.serve import start as start_serve
from lab.wait import now_ns, wait_for

from .. import OUR_CORE

_HARMLESS = {signal.SIGCHLD, signal.SIGCONT, signal.SIGURG, signal.SIGWINCH}
"""The kernel ignores these by default. Any other signal ends or pauses a process that neither catches nor ignores
it."""

# For each upstream daemon: other signals that it survives, signals that stop it cleanly, and signals that it catches to
# record a crash.
_TABLE = {
    "core": ({signal.SIGUSR2}, {signal.SIGINT, signal.SIGTERM, signal.SIGQUIT}, {signal.SIGABRT, signal.SIGSEGV}),
    "device": ({signal.SIGPIPE}, {signal.SIGINT, signal.SIGTERM}, set()),
    "arbiter": ({signal.SIGPIPE}, {signal.SIGINT, signal.SIGTERM}, set()),
}
_SURVIVED = _HARMLESS.union(*(row[0] for row in _TABLE.values()))


def _signals(pid, *fields):
    """The signals in these masks of /proc/PID/status."""
    status = dict(line.split(":", 1) for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines())
    return {
        number for number in signal.valid_signals() for field in fields if int(status[field], 16) >> (number - 1) & 1
    }


def _send(pid, number):
    """Send a signal, and check that the process has taken it and still runs."""
    name = processes()[pid][0]

    def state():
        return processes().get(pid, (name, "Z"))[1]

    os.kill(pid, number)
    wait_for(
        f"{name} to take {number.name}", lambda: state() == "Z" or state() == "S" and not _signals(pid, "ShdPnd"), 10
    )
    assert state() != "Z", f"{number.name} has ended {name}"


def _start(lab, flavour):
    """An arbiter and two nodes; (cluster, {row of _TABLE: process})."""
    # A background job or nohup ignores some signals, and the daemons would inherit that. (subprocess restores Python's
    # two.)
    for number in _signals(os.getpid(), "SigIgn") - {signal.SIGPIPE, signal.SIGXFSZ}:
        signal.signal(number, signal.SIG_DFL)
    lab.device_flavour = lab.core_flavour = flavour
    arbiter = lab.arbiter(flavour)
    cluster = lab.cluster(heuristics={"mode": "sync", "exec_true": "/bin/true"})
    return cluster, {"core": cluster.nodes[1].corosync, "device": cluster.nodes[1].device, "arbiter": arbiter.process}


def _check_clean_stops(lab, cluster):
    node, arbiter = cluster.nodes[1], lab.the_arbiter

    def stop(name, process, number):
        process.wait_asleep()
        process.signal(number)
        assert process.wait(20) == 0, f"exit status of the {name} after {number.name}"

    for number in _TABLE["arbiter"][1]:
        stop("arbiter", arbiter.process, number)
        arbiter.start()
    for number in _TABLE["device"][1]:
        cluster.wait_all()
        stop("device", node.device, number)
        node.start_device()
        node.wait_device_answers()
    arbiter.kill()  # upstream's can crash if the nodes vanish while one of them connects
    node.kill_device()
    cluster.nodes[2].kill()
    for number in _TABLE["core"][1]:
        stop("core", node.corosync, number)
        node.start_corosync()
        wait_for(
            "the core", lambda: node.host.run(["/usr/sbin/corosync-cmapctl", "-g", "totem.version"]).status == 0, 20
        )


@pytest.mark.mixes(*OUR_CORE)
def test_core_signals_upstream__daemons_handle_exactly_the_listed_signals(lab):
    """The table of signals is true and complete for upstream's three daemons."""
    lab.safety_demanded = False
    cluster, daemons = _start(lab, "upstream")
    for name, process in daemons.items():
        assert (
            _signals(process.pid, "SigCgt", "SigIgn") - _SURVIVED == _TABLE[name][1] | _TABLE[name][2]
        ), f"what else the {name} handles"
        for number in _HARMLESS | _TABLE[name][0]:
            _send(process.pid, number)
    _check_clean_stops(lab, cluster)


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_signals_ours__daemons_survive_the_same_signals_as_upstreams(lab):
    """Our daemons, quorate serve and all their helpers survive those signals, and the cluster keeps its quorum. The
    core logs its state after SIGUSR2, which sos sends. The same signals as upstream's stop the daemons cleanly."""
    cluster, daemons = _start(lab, "ours")
    node = cluster.nodes[1]
    serve = start_serve(node.host)
    wait_for("the HTTP server", lambda: ":5480" in node.host.run(["/usr/bin/ss", "-ltn"]).out, 10)
    parents = [process.pid for process in (*daemons.values(), serve)]
    helpers = [
        pid for pid, (name, _, parent) in processes().items() if parent in parents and name != "quorate"
    ]  # not its queries
    assert len(helpers) >= 3, f"the voter, the heuristics worker and the HTTP server are not among {helpers}"
    start = now_ns()
    for number in _SURVIVED:
        for pid in parents + helpers:
            _send(pid, number)
    wait_for("the core's state in its log", lambda: "members: 1,2; quorate: yes" in node.corosync.text(), 10)
    cluster.wait_all()
    assert [
        pid for pid in parents + helpers if processes().get(pid, (None, "Z"))[1] == "Z"
    ] == [], "processes that have ended"
    cluster.check_quorate_since([1, 2], start)
    serve.kill()
    _check_clean_stops(lab, cluster)
