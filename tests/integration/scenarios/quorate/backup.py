# SPDX-License-Identifier: BSD-3-Clause
"""`quorate backup` and `restore` on an arbiter that serves a cluster."""

import pathlib

import pytest

from lab import isolate
from lab.certs_by_hand import run
from lab.programs import program
from lab.wait import now_ns, wait_for

from .. import ANY_NODES

_BACKUP = "/var/log/arbiter.backup"


def _quorate(host, *words, status=0):
    """Returns all of its output, as one line."""
    result = host.run([program("quorate/quorate", "ours"), *words], timeout_s=180)
    assert result.status == status, f"status of quorate {' '.join(words)}: {result}"
    return " ".join((result.out + result.err).split())


def _reinstall(arbiter):
    arbiter.stop()
    run(
        arbiter.host,
        "/usr/bin/rm",
        "-rf",
        "/etc/corosync/qnetd",
        "/var/lib/corosync-qnetd",
        "/run/corosync-qnetd/state",
    )
    run(arbiter.host, program("corosync-qnetd-certutil", "ours"), "-i")


@pytest.mark.check
@pytest.mark.mixes(*ANY_NODES)
def test_backup_and_restore__nodes_reconnect_without_any_change(lab):
    """Nodes return untouched to an arbiter that was restored from a backup, which has no record of any grant."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(tls="required")
    host, since_ns = arbiter.host, now_ns()
    if lab.device_flavour == "ours":
        wait_for("the agreement", lambda: list(host.path("lib", "corosync-qnetd").glob("agreement-*")), 30)
    _quorate(host, "backup", _BACKUP)
    assert host.path("log", "arbiter.backup").stat().st_mode & 0o777 == 0o600, "mode of the backup"
    assert "exists" in _quorate(host, "backup", _BACKUP, status=3), "a backup is not overwritten"

    _reinstall(arbiter)
    arbiter.start()
    run(host, "/usr/bin/mount", "--bind", "/usr/bin/false", "/usr/bin/systemctl")
    assert "--replace" in _quorate(host, "restore", _BACKUP, status=3), "nothing is overwritten silently"
    restore = ("restore", _BACKUP, "--replace", "--yes")
    assert "is running" in _quorate(host, *restore, status=3), "an arbiter without a unit is left alone"
    arbiter.stop()
    _quorate(host, *restore)
    arbiter.start()
    assert "not known for certain" in arbiter.log, f"the restored arbiter is careful: {arbiter.log}"
    cluster.wait_votes({1: "ACK", 2: "ACK"}, 60)
    cluster.check_quorate_since([1, 2], since_ns)


def test_restore_under_running_cluster__takes_no_vote_away_unless_forced(lab):
    """A restore restarts the unit of an arbiter whose cluster is healthy. With --yes alone, it neither cuts off a
    cluster nor takes the vote from a node that depends on it."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(tls="required")
    host, since_ns = arbiter.host, now_ns()
    arbiter.stop()
    unit = pathlib.Path(f"/proc/{host.pid}/root/run/systemd/system/corosync-qnetd.service")
    unit.parent.mkdir(parents=True, exist_ok=True)
    unit.write_text(f"[Service]\nExecStart='{program('corosync-qnetd', 'ours')}' -f\n", encoding="utf-8")
    run(host, "/usr/bin/mount", "-t", "tmpfs", "none", "/lib/systemd/system")
    run(
        host, "/usr/bin/mount", "--bind", pathlib.Path(isolate.__file__).with_name("systemctl.py"), "/usr/bin/systemctl"
    )
    _quorate(host, "backup", _BACKUP)
    for verb in ("be started", "be restarted"):
        assert verb in _quorate(host, "restore", _BACKUP, "--replace", "--yes"), f"the arbiter will {verb}"
        cluster.wait_votes({1: "ACK", 2: "ACK"}, 60)

    host.run([program("corosync-qnetd-certutil", "ours"), "-i"], env={"QUORATE_DATA": "/var/lib/other"}, ok=True)
    _quorate(host, "--data=/var/lib/other", "backup", "/var/log/other")
    refusal = _quorate(host, "restore", "/var/log/other", "--replace", "--yes", status=3)
    assert "alpha is connected, and will be cut off" in refusal

    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.wait_votes({1: "ACK", 2: "NACK"})
    refusal = _quorate(host, "restore", _BACKUP, "--replace", "--yes", status=3)
    assert "can lose quorum" in refusal and "--force" in refusal, refusal
    cluster.check_quorate_since([1], since_ns)
