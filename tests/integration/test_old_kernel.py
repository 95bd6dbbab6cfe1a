# SPDX-License-Identifier: BSD-3-Clause
"""The arbiter, its tools and `quorate` on a simulated Linux 3.10 (lab/old-kernel.c), as on older NAS models.

Each test runs on the loopback interface of a sandbox. `make soak NAME=static` runs them with the static executable.
"""

import errno
import functools
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request

import pytest

from build_info import BUILD
from lab import attackers, isolate, qnet, runner
from lab.inbox import Inbox
from lab.wait import wait_for

WORK = pathlib.Path("/run/work")
DATA, LOG = WORK / "data", WORK / "log"
SUSPENDED_S = 1_000_000
OLD_KERNEL = [WORK / "old-kernel", str(SUSPENDED_S)]
USER = 5403
HOST = "127.0.0.1"
TIMEOUT_S = 120
PROGRAMS = ("quorate/quorate", "corosync-qnetd", "corosync-qnetd-tool", "corosync-qnetd-certutil")
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64", "armv7l": "armv7"}
NODE_CONF = """\
totem {
    version: 2
    cluster_name: alpha
}
nodelist {
    node {
        name: n1
        nodeid: 1
        ring0_addr: 127.0.0.1
    }
}
"""

both_builds = pytest.mark.parametrize(
    "build", [pytest.param("ordinary", marks=pytest.mark.ci), pytest.param("static", marks=pytest.mark.soak)]
)


def sandboxed(test):
    """Runs the test on a host without an arbiter or systemd. All its processes end with it."""

    def inside(arguments):
        for path in ("/run", "/var/lib"):
            isolate.mount("tmpfs", path, "tmpfs", 0, "mode=755")
        DATA.mkdir(parents=True)
        os.chown(DATA, USER, USER)
        os.chdir(WORK)
        LOG.touch()
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        runner.compile_c("old-kernel.c", OLD_KERNEL[0])
        try:
            test(**arguments)
        finally:
            print(LOG.read_text())

    @functools.wraps(test)
    def outside(**arguments):
        if lacking := runner.missing():
            pytest.skip("needs " + lacking)
        if not os.path.exists("/proc/self/ns/time"):
            pytest.skip("needs a kernel with time namespaces")
        isolate.call(lambda: inside(arguments), 600)

    return outside


def install(build):
    """Copies the programs into the sandbox's /usr/bin."""
    for name in PROGRAMS:
        source = f"static/quorate-{ARCHITECTURES[os.uname().machine]}" if build == "static" else name
        target = pathlib.Path("/usr/bin", os.path.basename(name))
        shutil.copyfile(BUILD / source, target)
        target.chmod(0o755)


def on_old_kernel(argv):
    as_user = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups"]
    return [*OLD_KERNEL, *as_user, "env", f"QUORATE_DATA={DATA}", *argv]


def run(*argv, stdin="", status=0):
    """Runs a command on the old kernel, and returns its standard output. A `status` of None allows any."""
    done = subprocess.run(
        on_old_kernel(argv), input=stdin, capture_output=True, text=True, check=False, timeout=TIMEOUT_S
    )
    assert status in (None, done.returncode), str(done)
    return done.stdout


def start(*argv, is_ready):
    with LOG.open("a") as log:
        process = subprocess.Popen(on_old_kernel(argv), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    wait_for(" ".join(argv), lambda: process.poll() is not None or is_ready(), TIMEOUT_S)
    assert process.poll() is None
    return process


def start_arbiter():
    return start("quorate", "arbiter", is_ready=lambda: run("corosync-qnetd-tool", "-s", status=None))


def connect_two_nodes(second_heartbeat_ms=120000):
    """Returns the connections of two stand-in nodes, which have the vote."""
    request = "openssl req -new -newkey rsa:2048 -nodes -keyout key -subj /CN=alpha -out request"
    subprocess.run(request.split(), check=True, capture_output=True)
    run("corosync-qnetd-certutil", "-s", "-c", WORK / "request", "-n", "alpha")
    context = attackers.trusting_context()
    context.load_cert_chain(DATA / "certificates/pem/cluster-alpha.pem", "key")
    nodes = []
    for node_id, heartbeat_ms in ((1, 120000), (2, second_heartbeat_ms)):
        node = qnet.Probe(HOST, context, timeout_s=60).join("alpha", node_id, heartbeat_ms=heartbeat_ms)
        node.send(qnet.lists([1, 2]))
        node.wait_vote(qnet.ACK)
        nodes.append(node)
    return nodes


def fetch_status():
    try:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{HOST}:5480/status.json", timeout=TIMEOUT_S) as answer:
            return answer.read().decode()
    except (urllib.error.URLError, ConnectionError):
        return ""


@sandboxed
def test_the_simulation_refuses_what_is_newer():
    for call, error in (
        ("os.getrandom(1)", errno.ENOSYS),
        ("os.pidfd_open(1)", errno.ENOSYS),
        ("os.open('.', os.O_TMPFILE | os.O_RDWR)", errno.EISDIR),
        ("fcntl.fcntl(1, fcntl.F_OFD_GETLK, bytes(32))", errno.EINVAL),
        ("socket.socket().setsockopt(socket.IPPROTO_TCP, socket.TCP_NOTSENT_LOWAT, 1)", errno.ENOPROTOOPT),
    ):
        argv = [*OLD_KERNEL, sys.executable, "-c", f"import fcntl, os, socket; {call}"]
        assert f"[Errno {error}]" in subprocess.run(argv, capture_output=True, text=True, check=False).stderr


@sandboxed
def test_the_device_does_not_start_with_timers_that_stop_in_a_suspend():
    argv = ["strace", "-f", "-e", "trace=timerfd_create", *OLD_KERNEL, BUILD / "corosync-qdevice", "-f"]
    os.mkdir("/run/corosync-qdevice")
    done = subprocess.run(argv, capture_output=True, text=True, check=False, timeout=TIMEOUT_S)
    assert done.returncode != 0
    assert set(re.findall(r"timerfd_create\((\w+)", done.stderr)) == {"CLOCK_BOOTTIME"}


@both_builds
@sandboxed
def test_a_timer_moves_the_vote_when_the_lease_has_ended(build):
    install(build)
    arbiter = start_arbiter()
    timers = subprocess.getoutput(f"cat /proc/{arbiter.pid}/fdinfo/*")
    assert set(re.findall(r"clockid: (\d+)", timers)) == {str(time.CLOCK_MONOTONIC)}
    alive_ms = int(re.search(r"alive (\d+)", (DATA / "run/state/marker").read_text())[1])
    assert alive_ms / 1000 > time.monotonic() + SUSPENDED_S / 2, "the arbiter reads CLOCK_BOOTTIME"

    survivor, lost = connect_two_nodes(second_heartbeat_ms=2000)
    last_heard_s = time.monotonic()
    lost.echo()
    lost.close()
    survivor.send(qnet.node_list(qnet.MEMBERSHIP, [1], ring=(1, 2)))
    survivor.wait_vote(qnet.ACK)  # nothing is sent meanwhile, so only a timer can wake the arbiter
    assert time.monotonic() - last_heard_s > 5.49, "the lease is 2.25 heartbeats and a second"


@both_builds
@sandboxed
def test_an_invited_node_gets_its_certificate(build):
    install(build)
    start_arbiter()
    code = re.search(r"code (\S+)$", run("quorate", "invite", "alpha", "n1", f"--host={HOST}"), re.M)[1]
    pathlib.Path("/etc/corosync/corosync.conf").write_text(NODE_CONF, encoding="ascii")
    socket.sethostname("n1")
    enrol = [BUILD / "quorate/quorate", "--timeout=60", "enrol", HOST]
    subprocess.run(enrol, input=code + "\n", text=True, check=True, timeout=TIMEOUT_S)


@both_builds
@sandboxed
def test_status_page_and_notifications_show_a_split(build):
    install(build)
    start_arbiter()
    inbox = Inbox(HOST)
    run("quorate", "notify", inbox.url.replace(HOST, "localhost"))
    nodes = connect_two_nodes()
    for node_id, node in enumerate(nodes, 1):
        node.send(qnet.node_list(qnet.MEMBERSHIP, [node_id], ring=(node_id, 2)))
    nodes[1].wait_vote(qnet.NACK)

    assert "NACK" in run("corosync-qnetd-tool", "-l")
    assert "split" in run("quorate", "--timeout=60", "status", status=None)
    assert "split" in run("quorate", "--timeout=60", "doctor", status=None)
    start("quorate", "serve", f"--listen={HOST}:5480", is_ready=lambda: '"alpha"' in fetch_status())
    inbox.wait("Cluster alpha is split")


@both_builds
@sandboxed
def test_an_arbiter_restored_from_its_backup_votes(build):
    install(build)
    arbiter = start_arbiter()
    ca_key = DATA / "certificates/pem/ca.key"
    before = ca_key.read_bytes()
    backup = run("quorate", "backup", "-")
    arbiter.terminate()
    assert arbiter.wait(TIMEOUT_S) == 0
    run("quorate", "restore", "-", "--replace", "--yes", stdin=backup)
    start_arbiter()
    assert ca_key.read_bytes() == before
    connect_two_nodes()
