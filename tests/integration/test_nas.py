# SPDX-License-Identifier: BSD-3-Clause
"""`quorate arbiter --data` with all its files and its log on a real file system, and stand-ins for the nodes.

Each test runs on the loopback interface of a sandbox. scenarios/arbiter/disk.py has the same faults with real nodes.
"""

import functools
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import time

import pytest

from build_info import BUILD
from lab import isolate, qnet
from lab.wait import pause_ms, wait_for

pytestmark = pytest.mark.ci

HOST = "127.0.0.1"
TIMEOUT_S = 60
TICK_MS = 6000
"""Longer than the interval at which the arbiter notes that it is alive."""


def sandboxed(test):
    """Runs the test on a host where our arbiter is installed. All its processes end with it."""

    def inside(arguments):
        isolate.mount("tmpfs", "/run", "tmpfs", 0, "mode=755")
        shutil.copy(BUILD / "corosync-qnetd", "/usr/bin")
        ip("link set lo up")
        try:
            test(**arguments)
        finally:
            print((arguments["disk"].path / "log").read_text())

    @functools.wraps(test)
    def outside(**arguments):
        isolate.call(lambda: inside(arguments), 600)

    return outside


def ip(*commands):
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


class Nas:
    """A running arbiter that knows all earlier grants, as if it had been up for long and then been restarted."""

    def __init__(self, disk):
        self.data, self.log = disk.path / "data", disk.path / "log"
        self.state = self.data / "run/state"
        os.environ["QUORATE_DATA"] = str(self.data)
        self.start()
        self.know_all()

    def know_all(self, *options):
        # If the sender of notifications made its directory at the next start, that would look like another arbiter.
        wait_for("the sender's directory", (self.data / "run/notify").exists, TIMEOUT_S)
        self.stop()
        marker = self.state / "marker"
        marker.write_text(re.sub(r"(?m)^unknown \d+$", f"unknown {0:020}", marker.read_text()))
        assert self.start(*options) is None

    def start(self, *options):
        """Returns why the arbiter has a grace period, or None."""
        with self.log.open("w") as log:
            argv = [BUILD / "quorate/quorate", "arbiter", "--", "-d", "-s", "on", *options]
            self.process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return wait_for("the arbiter to answer", self.status, TIMEOUT_S)["state"]["incomplete_because"]

    def status(self):
        assert self.process.poll() is None, self.log.read_text()
        argv = [BUILD / "corosync-qnetd-tool", "-s", "--format=json"]
        done = subprocess.run(argv, capture_output=True, check=False)
        return done.returncode == 0 and json.loads(done.stdout)

    def stop(self, number=signal.SIGTERM):
        """Returns the exit status."""
        self.process.send_signal(number)
        return self.process.wait(TIMEOUT_S)

    def records(self):
        return sorted(path.name for path in self.state.glob("cluster-*"))


def quorate(*words):
    return subprocess.run([BUILD / "quorate/quorate", *words], stdout=subprocess.PIPE, text=True, check=True).stdout


def join(node_id, members, count=2, cluster="alpha", heartbeat_ms=120000, algorithm=qnet.LMS):
    """Connects a node of a cluster of `count` nodes, which reports a ring of `members`."""
    ring = (min(members), 1)
    node = qnet.Probe(HOST, timeout_s=TIMEOUT_S)
    node.join(cluster, node_id, algorithm=algorithm, heartbeat_ms=heartbeat_ms, ring=ring)
    node.send(qnet.node_list(qnet.CONFIG, range(1, count + 1)), qnet.node_list(qnet.MEMBERSHIP, members, ring=ring))
    return node


def holder(*arguments, **options):
    node = join(*arguments, **options)
    node.wait_vote(qnet.ACK)
    return node


@pytest.mark.parametrize("count", [2, 4])
@pytest.mark.parametrize("algorithm", [qnet.FFSPLIT, qnet.LMS], ids=["ffsplit", "lms"])
@sandboxed
def test_the_vote_moves_while_the_disk_is_frozen(disk, algorithm, count):
    nas = Nas(disk)
    ids = range(1, count + 1)
    lost_ids, surviving_ids = ids[: count // 2], ids[count // 2 :]
    with disk.frozen():
        survivors = [holder(i, ids, count, algorithm=algorithm) for i in surviving_ids]
        for i in lost_ids:  # their leases last for longer than TICK_MS
            holder(i, ids, count, algorithm=algorithm, heartbeat_ms=2500).close()
        nas.process.send_signal(signal.SIGHUP)
        for node in survivors:
            node.echo()
        for node in survivors:
            node.send(qnet.node_list(qnet.MEMBERSHIP, surviving_ids, ring=(count, 2)))
        for node in survivors:
            node.wait_vote(qnet.ACK)
        assert nas.status()["state"]["status"] == "working"


@sandboxed
def test_an_idle_arbiter_writes_nothing(disk):
    nas = Nas(disk)
    nodes = [holder(i, [1, 2]) for i in (1, 2)]

    def idle():
        pause_ms(TICK_MS)
        nodes[0].echo()
        assert nas.status()

    wait_for("a tick without a write", lambda: disk.is_idle_during(idle), TIMEOUT_S)


@sandboxed
def test_a_clean_restart_keeps_the_grants_but_a_kill_costs_the_grace_period(disk):
    nas = Nas(disk)
    with holder(2, [1, 2]):
        assert nas.records() == []
        assert nas.stop() == 0
    assert nas.start() is None
    assert nas.stop() == 0
    assert "holder 2 " in (nas.state / "cluster-alpha.grants").read_text()

    assert nas.start() is None
    nas.stop(signal.SIGKILL)
    assert nas.records() == []
    killed_s = time.monotonic()
    assert "ended before it could record everything" in nas.start()
    nas.stop()
    assert "did not know them either" in nas.start(), "a clean restart does not end the grace period"
    node = join(1, [1], heartbeat_ms=8000)
    while node.receive().vote != qnet.ACK:
        pause_ms(200)
        node.send(qnet.echo())
    assert time.monotonic() - killed_s > 18.9


@pytest.mark.parametrize("call", ["/^unlink", "/^rename", "pwrite64"])
@pytest.mark.parametrize("fault", ["signal=KILL", "error=EROFS"])
@sandboxed
def test_a_fault_at_any_step_of_the_exit_leaves_no_incomplete_records_trusted(disk, fault, call):
    nas = Nas(disk)
    for number in itertools.count(1):
        nodes = [holder(1, [1, 2], cluster=name) for name in ("alpha", "beta")]
        argv = ["strace", f"--trace={call}", f"--inject={call}:{fault}:when={number}+", f"-p{nas.process.pid}"]
        with subprocess.Popen(argv, stderr=subprocess.PIPE, text=True) as tracer:
            assert "attached" in tracer.stderr.readline()
            nas.stop()
            trace = tracer.stderr.read()
        records, reason = nas.records(), nas.start()
        if not re.search("INJECTED|killed by SIGKILL", trace):
            break
        assert reason is not None, trace
        nas.know_all()
    assert number > 1 and reason is None and len(records) == len(nodes)


@sandboxed
def test_a_full_disk_at_the_exit_costs_the_grace_period(disk):
    nas = Nas(disk)
    with holder(1, [1, 2]):
        wait_for("the cluster's other files", lambda: disk.is_idle_during(lambda: pause_ms(2000)), TIMEOUT_S)
        with disk.full():
            assert nas.stop() == 0
    assert "could not record everything" in nas.start()


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL], ids=["stopped", "killed"])
@sandboxed
def test_a_marker_that_cannot_be_changed_is_trusted_only_once(disk, number):
    nas = Nas(disk)
    nas.stop()
    subprocess.run(["chattr", "+i", nas.state, nas.state / "marker"], check=True)
    assert nas.start() is None
    with holder(1, [1, 2]):
        nas.stop(number)
    assert nas.start() is not None


@pytest.mark.parametrize("place", ["tmpfs", "state_dir"])
@sandboxed
def test_grants_survive_a_kill_in_a_tmpfs_or_an_explicit_directory(disk, place):
    nas = Nas(disk)
    options = ["-S", f"state_dir={nas.state}"] if place == "state_dir" else []
    nas.stop()
    if place == "tmpfs":
        isolate.mount("tmpfs", nas.data / "run", "tmpfs", 0, "mode=700")
    nas.start(*options)
    nas.know_all(*options)
    with holder(1, [1, 2]):
        nas.stop(signal.SIGKILL)
    assert nas.records() == ["cluster-alpha.grants"]
    assert nas.start() is None


@sandboxed
def test_invite_prints_a_lasting_address_of_either_family(disk):
    def printed_host():
        return re.search(r"quorate join (\S+)", quorate("invite", "alpha", "n1"))[1]

    Nas(disk)
    ip("link add qr-lan type veth peer name qr-router")
    subprocess.run(["sysctl", "net.ipv6.conf.qr-lan.accept_dad=0", "net.ipv6.conf.qr-lan.use_tempaddr=2"], check=True)
    ip("link set qr-lan up", "link set qr-router up", "address add fe80::5/64 dev qr-lan nodad")
    ip("route add ::/0 via fe80::1 dev qr-lan")
    assert printed_host() == os.uname().nodename, "a link-local address is of no use to the nodes"
    ip("address add fd00::5/64 dev qr-lan nodad mngtmpaddr")
    wait_for("a temporary address", lambda: subprocess.getoutput("ip -6 address show temporary -tentative"), TIMEOUT_S)
    assert printed_host() == "fd00::5"
    ip("address add 10.0.0.5/24 dev qr-lan", "route add default via 10.0.0.1")
    assert printed_host() == "10.0.0.5"
