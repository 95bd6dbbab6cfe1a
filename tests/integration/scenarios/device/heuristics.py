# SPDX-License-Identifier: BSD-3-Clause
"""Our device and heuristics that hang, fail, fork, print for ever or do not exist; the worker killed and stopped."""

import os
import signal

import pytest

from lab.our_device import check_no_overlap, helper, our_cluster, processes, running_with, status, wait_cast, zombies
from lab.programs import ALL_OURS, QUICK_START
from lab.wait import now_ns, pause_ms, wait_for

from .. import ANY_CORE

_TIMES = {"mode": "on", "interval": 1000, "timeout": 1000, "sync_timeout": 1000}
_WORKER = "qdevice-heur"

# Unusual sleep times, to find these processes again.
_HANG, _CHILD, _DAEMON = "864211", "864212", "864213"

_SCRIPT = f"""#!/bin/sh
# Leaves behind a child in the background, one in a session of its own, and an orphan; then hangs.
/usr/bin/sleep {_CHILD} &
/usr/bin/setsid /usr/bin/sleep {_DAEMON} &
(/usr/bin/sleep {_CHILD} &)
(trap '' TERM; exec /usr/bin/sleep {_CHILD}) &
exec /usr/bin/sleep {_HANG}
"""

_BRIEF_SCRIPT = f"""#!/bin/sh
# Passes, and leaves a daemon behind.
/usr/bin/setsid /usr/bin/sleep {_DAEMON} >/dev/null 2>&1 &
/usr/bin/sleep {_CHILD} >/dev/null 2>&1 &
exit 0
"""


def _script(cluster, name, text):
    for node in cluster.nodes.values():
        path = node.host.path("etc", name)
        path.write_text(text, encoding="ascii")
        path.chmod(0o755)


def _left_behind():
    return [pid for marker in (_HANG, _CHILD, _DAEMON) for pid in running_with(marker)]


def _begin(lab, commands, arbiter="ours", **config):
    """Start a cluster with these commands on both nodes."""
    _, cluster = our_cluster(lab, arbiter, wait=False, start=False, heuristics={**_TIMES, **commands}, **config)
    _script(cluster, "forks", _SCRIPT)
    _script(cluster, "brief", _BRIEF_SCRIPT)
    _script(cluster, "crlf", "#!/bin/sh\r\nexit 0\r\n")
    return cluster


def _wait_result(cluster, result):
    wait_for(f"heuristics {result}", lambda: status(cluster.nodes[1]).get("heuristics", {}).get("result") == result, 15)


def _none_survive(cluster):
    """The devices exit cleanly; no process that they started is left."""
    for node in cluster.nodes.values():
        assert node.device.stop() == 0, "exit status of the device"
    wait_for("no process left behind", lambda: not _left_behind(), 10)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "command, words",
    [
        pytest.param(f"/usr/bin/sleep {_HANG}", "did not finish in time", id="hang", marks=pytest.mark.ci),
        pytest.param("/usr/bin/ls /nonexistent-864210", "cannot access", id="fail"),
        pytest.param("/nonexistent/program", "cannot be executed", id="missing"),
        pytest.param("/etc/corosync/crlf", "ends with a carriage return", id="crlf"),
        pytest.param("/usr/bin/yes 864214", "did not finish in time", id="print"),
        pytest.param("/etc/corosync/forks", "did not finish in time", id="fork"),
    ],
)
def test_device_heuristics_misbehave__each_run_fails_in_time_and_leaves_nothing(lab, command, words):
    """Heuristics hang, fail, do not exist, print for ever, or fork grandchildren in sessions of their own. Each run
    fails in time and the log says why. Votes are not affected, memory and log stay small, and no process is left."""
    cluster = _begin(lab, {"exec_good": "/usr/bin/true", "exec_bad": command})
    cluster.start()
    cluster.wait_all()
    _wait_result(cluster, "fail")
    wait_for(f"{words!r} in the log", lambda: words in cluster.nodes[1].device.text(), 10)
    before_kib = cluster.nodes[1].device.rss_kib()
    count = cluster.nodes[1].device.text().count("Heuristics failed: exec_bad")
    wait_for(
        "three more runs",
        lambda: cluster.nodes[1].device.text().count("Heuristics failed: exec_bad") >= count + 3,
        20,
    )
    grown_kib = cluster.nodes[1].device.rss_kib() - before_kib
    assert grown_kib < 1024, f"the device grew by {grown_kib} KiB"
    assert len(cluster.nodes[1].device.text()) < 200000, "what a command prints does not fill the log"
    assert len(_left_behind()) < 30, f"left behind while running: {len(_left_behind())}"
    cluster.hold("heuristics misbehave", [1, 2], 0.5)
    _none_survive(cluster)


@pytest.mark.mixes(*ANY_CORE)
def test_device_heuristics_leave__leftover_daemons_are_killed(lab):
    """A command that passes but leaves daemons behind: they are gone after the run."""
    cluster = _begin(lab, {"exec_brief": "/etc/corosync/brief"})
    cluster.start()
    cluster.wait_all()
    _wait_result(cluster, "pass")
    pause_ms(4000)
    most = len(_left_behind())
    assert most <= 8, f"{most} processes left behind"
    _none_survive(cluster)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("arbiter", ["ours", "upstream"])
def test_device_heuristics_slow_split__node_whose_heuristics_hang_loses(lab, arbiter):
    """Heuristics hang on the favourite when the LAN is partitioned: they fail after their sync_timeout, the other node
    wins, well within votequorum's own wait."""
    cluster = _begin(lab, {"exec_flag": "/etc/corosync/flag"}, arbiter=arbiter)
    _script(cluster, "flag", "#!/bin/sh\nexit 0\n")
    cluster.start()
    cluster.wait_all()
    _wait_result(cluster, "pass")
    cluster.nodes[1].host.path("etc", "flag").write_text(f"#!/bin/sh\nexec /usr/bin/sleep {_HANG}\n", encoding="ascii")
    start = now_ns()
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    took_ms = (now_ns() - start) / 1e6
    lab.check_took("time to settle", took_ms, cluster.config.ring_change_ms + 6000, start)
    check_no_overlap(lab)
    _none_survive(cluster)


@pytest.mark.mixes(ALL_OURS, QUICK_START)  # upstream's two cores spin at real-time priority while they wait
def test_device_heuristics_slow_winner__late_pass_beats_an_early_failure(lab):
    """A split at default timeouts. The favourite's heuristic fails at once, and the other node's passes after 10 s."""
    _, cluster = our_cluster(lab, start=False, heuristics={"mode": "sync", "exec_flag": "/etc/corosync/flag"})
    _script(cluster, "flag", "#!/bin/sh\nexit 0\n")
    cluster.start()
    cluster.wait_all()
    _wait_result(cluster, "pass")
    for node_id, command in ((1, "exit 1"), (2, "exec /usr/bin/sleep 10")):
        cluster.nodes[node_id].host.path("etc", "flag").write_text(f"#!/bin/sh\n{command}\n", encoding="ascii")
    start = now_ns()
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1], deadline_s=45)
    cluster.check_quorate_since([2], start)
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_heuristics_worker__is_replaced_when_killed_or_frozen(lab):
    """The worker is killed, then stopped for good (SIGSTOP): another takes over, the device keeps running, results keep
    coming. (A run in progress fails, which may cost the node the vote in a split: not shown here.)"""
    cluster = _begin(lab, {"exec_good": "/usr/bin/test -e /etc/corosync/corosync.conf"})
    cluster.start()
    cluster.wait_all()
    _wait_result(cluster, "pass")
    start = now_ns()
    node = cluster.nodes[1]
    for number in (signal.SIGKILL, signal.SIGSTOP):
        worker = helper(node, _WORKER)
        os.kill(worker, number)
        lab.note(f"worker of node 1: {number.name}")
        wait_for("another worker", lambda: helper(node, _WORKER) not in (None, worker), 10)
        _wait_result(cluster, "pass")
        wait_for("all processes to be reaped", lambda: zombies(node) == [], 10)
    wait_cast(node, "yes")
    cluster.check_quorate_since([1, 2], start)
    assert (
        sum(name == _WORKER for name, _, parent in processes().values() if parent == node.device.pid) == 1
    ), "one worker"


@pytest.mark.mixes(*ANY_CORE)
def test_device_heuristics_device_killed__worker_and_commands_die_too(lab):
    """The device is killed while commands hang: worker and commands die with it."""
    cluster = _begin(lab, {"exec_bad": "/etc/corosync/forks"})
    cluster.start()
    cluster.wait_all()
    wait_for("commands at work", _left_behind, 15)
    for node in cluster.nodes.values():
        node.kill_device()
    wait_for("no process left behind", lambda: not _left_behind(), 10)
