# SPDX-License-Identifier: BSD-3-Clause
"""How long the core and the device may hang before a watchdog kills them: at least as long as the ring waits for a
node."""

import contextlib
import ctypes
import os
import pathlib
import re
import signal
import socket

import pytest

from lab.programs import program
from lab.our_device import our_cluster, reload
from lab.wait import pause_ms, wait_for

from .. import OUR_CORE

_HUNG_STORAGE = pathlib.Path(__file__).resolve().parents[2] / "lab" / "hung_storage.py"
_UNIT_LIMIT_MS = 2000
_PTRACE_DETACH, _PTRACE_SEIZE, _PTRACE_INTERRUPT = 17, 0x4206, 0x4207


class _Manager:
    """Starts one daemon with the environment that systemd gives it for WatchdogSec, and reads its notifications."""

    def __init__(self, host, name):
        path = host.path("etc", f"{name}.notify")
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self.socket.bind(
            f"/proc/{host.pid}/root/etc/corosync/{path.name}"
        )  # the path outside may be too long for a socket
        self.told = ""
        self.process = host.start(
            [program(name, "ours"), "-f"],
            env={
                **os.environ,
                "NOTIFY_SOCKET": f"/etc/corosync/{path.name}",
                "WATCHDOG_USEC": str(_UNIT_LIMIT_MS * 1000),
            },
        )

    def limit_ms(self):
        """The limit that systemd would apply now."""
        with contextlib.suppress(BlockingIOError):
            while True:
                self.told += self.socket.recv(4096).decode() + "\n"
        asked = re.findall(r"^WATCHDOG_USEC=(\d+)$", self.told, re.M)
        return int(asked[-1]) // 1000 if asked else _UNIT_LIMIT_MS


@contextlib.contextmanager
def _loop_stopped(process):
    """Stop only the main thread, as a system call that does not return would."""

    def ptrace(request):
        return ctypes.CDLL(None).ptrace(request, process.pid, None, None)

    assert ptrace(_PTRACE_SEIZE) == 0 and ptrace(_PTRACE_INTERRUPT) == 0, "cannot stop the core's main thread"
    os.waitid(os.P_PID, process.pid, os.WSTOPPED)
    yield
    ptrace(_PTRACE_DETACH)


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_watchdog_follows_token(lab):
    """Core and device ask systemd for a limit above token + consensus, also after a reload. The core's own watchdog
    tolerates a hang that the ring tolerates, and ends a longer one."""
    _, cluster = our_cluster(lab, start=False)
    node = cluster.nodes[1]
    managers = [_Manager(node.host, name) for name in ("corosync-core", "corosync-qdevice")]
    node.corosync, node.device = (manager.process for manager in managers)
    cluster.nodes[2].start()
    cluster.wait_all()
    for token_ms in (30000, 3000):
        cluster.config.token_ms = token_ms
        reload(cluster)
        ring_ms = token_ms + cluster.config.consensus_ms
        wait_for(
            f"limits a little above {ring_ms} ms",
            lambda ring_ms=ring_ms: all(
                0 < manager.limit_ms() - least_ms <= 10000
                for manager, least_ms in zip(managers, (ring_ms, max(ring_ms, 30000)))
            ),
            10,
        )

    lab.safety_demanded = False  # the clients of a core that hangs keep its last answer
    with _loop_stopped(node.corosync):
        pause_ms(2 * _UNIT_LIMIT_MS)
    assert (
        node.host.run(["/usr/sbin/corosync-quorumtool", "-l"]).status == 0
    ), "the core did not survive a hang that the ring tolerates"
    with _loop_stopped(node.corosync):
        assert node.corosync.wait(30) == 15, "exit status of a core that hangs for good"


@pytest.mark.mixes(*OUR_CORE)
def test_core_hung_storage__clients_still_learn_that_quorum_is_lost(lab):
    """The log's storage hangs during a rotation, so the core cannot finish exiting. Its clients still learn
    that it is no longer quorate, without help from systemd."""
    assert os.path.exists("/dev/fuse"), "this machine has no /dev/fuse"
    cluster = lab.cluster(nodes=1, device=False, cores={1: "ours"}, start=False)
    node = cluster.nodes[1]
    node.corosync = node.host.start(
        [program("corosync-core", "ours"), "-f"], env={**os.environ, "WATCHDOG_USEC": "4000000"}
    )
    cluster.wait_quorate([1])
    node.host.path("etc", "log").mkdir()
    for key, value in (("logging.logfile", "/etc/corosync/log/core"), ("logging.to_logfile", "yes")):
        node.host.run(["/usr/sbin/corosync-cmapctl", "-s", key, "str", value], ok=True)
    wait_for("the log file", node.host.path("etc", "log", "core").exists, 30)
    storage = node.host.start(["/usr/bin/python3", _HUNG_STORAGE, "/etc/corosync/log"], log="storage")
    try:
        wait_for("the mount", lambda: "mounted" in storage.text(), 30)
        node.corosync.signal(signal.SIGHUP)
        wait_for("the core to hang", lambda: "waiting" in storage.text(), 30)
        cluster.wait_quorate([], not_quorate=[1], deadline_s=30)
        assert node.corosync.running, "the core could exit, so the storage did not hang"
    finally:
        storage.kill()
    assert node.corosync.wait(30) == 15, "exit status of the core"
