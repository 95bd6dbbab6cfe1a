# SPDX-License-Identifier: BSD-3-Clause
"""The demo for machines that cannot run a cluster: the real arbiter on loopback, and two stand-ins for nodes.

It needs no privileges, and besides the build only Python and the openssl command.
"""

import contextlib
import os
import shlex
import socket
import ssl
import subprocess
import textwrap
import time

from lab import qnet
from lab.programs import program
from lab.wait import check, check_equal, wait_for

_LOOPBACK = "127.0.0.1"
_WAIT_S = 60
_HEARTBEAT_MS = 2000
"""The stand-ins behave like upstream's device, whose vote the arbiter honours for over a heartbeat after a crash."""
_VOTES = {qnet.ACK: "ACK", qnet.NACK: "NACK"}


def free_port():
    with socket.socket() as unused:
        unused.bind((_LOOPBACK, 0))
        return unused.getsockname()[1]


class Arbiter:
    """Our corosync-qnetd with a fresh CA, and all its files below `scratch`. It runs inside a `with` block."""

    def __init__(self, scratch):
        self.scratch = scratch
        self.certificates = scratch / "arbiter/certificates/pem"
        self.environment = {**os.environ, "QUORATE_DATA": str(scratch / "arbiter")}
        self.port = free_port()
        self.options = ["-f", "-l", _LOOPBACK, "-p", str(self.port)]
        self.log = scratch / "corosync-qnetd.log"
        self.process = None

    def __enter__(self):
        self.tool("corosync-qnetd-certutil", "-i")
        with open(self.log, "wb") as log:
            command = [program("corosync-qnetd", "ours"), *self.options]
            self.process = subprocess.Popen(command, env=self.environment, stdout=log, stderr=log)
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def wait_started(self):
        wait_for("the arbiter's start", lambda: "started" in self.log.read_text() or self.has_exited(), _WAIT_S)
        check(not self.has_exited(), "the arbiter did not start")

    def has_exited(self):
        return self.process.poll() is not None

    def _run(self, *argv):
        done = subprocess.run(argv, cwd=self.scratch, env=self.environment, capture_output=True, text=True, check=False)
        check(done.returncode == 0, f"{shlex.join(argv)}: {done.stderr}")
        return done.stdout

    def tool(self, name, *options):
        """Run one of the arbiter's tools, and return its output."""
        return self._run(program(name, "ours"), *options)

    def certify(self, cluster):
        """Return a TLS context for the nodes of a cluster, with a certificate that the arbiter's CA has signed."""
        self._run(*f"openssl req -new -newkey rsa:2048 -nodes -subj /CN={cluster} -keyout key -out request".split())
        self.tool("corosync-qnetd-certutil", "-s", "-c", "request", "-n", cluster)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False  # the arbiter's certificate names no loopback address
        context.load_verify_locations(self.certificates / "ca.pem")
        context.load_cert_chain(self.certificates / f"cluster-{cluster}.pem", self.scratch / "key")
        return context


class StandIn:
    """Tells the arbiter what the device on one of two nodes would. `vote` is the answer for its present ring."""

    def __init__(self, arbiter, context, cluster, node_id, algorithm):
        self.id = node_id
        self.vote = None
        self.ring = (1, 1)
        self.probe = qnet.Probe(_LOOPBACK, context, port=arbiter.port)
        self.probe.join(cluster, node_id, algorithm=algorithm, heartbeat_ms=_HEARTBEAT_MS)
        self.probe.send(qnet.node_list(qnet.CONFIG, [1, 2]), qnet.node_list(qnet.MEMBERSHIP, [1, 2], ring=self.ring))

    def report_alone(self):
        """Report a new ring that has only this node."""
        self.vote = None
        self.ring = (self.id, self.ring[1] + 1)
        self.probe.send(qnet.node_list(qnet.MEMBERSHIP, [self.id], ring=self.ring))

    def poll(self):
        """Send a heartbeat, and take and confirm the votes that arrive before its answer."""
        self.probe.send(qnet.echo())
        while (answer := self.probe.receive()).type != qnet.Type.ECHO_REPLY:
            if answer.vote in _VOTES and qnet.ring_id(*self.ring) in answer.raw:
                self.vote = _VOTES[answer.vote]
            if answer.type == qnet.Type.VOTE_INFO:
                self.probe.confirm(answer)


def expect_votes(wanted):
    """Wait until each stand-in has its first answer for its ring, and check that against `wanted`: {stand-in: vote}."""

    def all_have_an_answer():
        for node in wanted:
            node.poll()
        return all(node.vote for node in wanted)

    wait_for("the arbiter's votes", all_have_an_answer, _WAIT_S)
    for node, vote in wanted.items():
        check_equal(node.vote, vote, f"the vote for stand-in node {node.id}")


@contextlib.contextmanager
def two_stand_ins(arbiter, cluster, algorithm):
    """Yield two stand-ins that are in one ring, and have the vote."""
    context = arbiter.certify(cluster)
    one, two = (StandIn(arbiter, context, cluster, node_id, algorithm) for node_id in (1, 2))
    with one.probe, two.probe:
        expect_votes({one: "ACK", two: "ACK"})
        yield one, two


def show_listing(screen, arbiter, cluster):
    screen.line(f"  $ corosync-qnetd-tool -l -c {cluster}", "why")
    screen.line(textwrap.indent(arbiter.tool("corosync-qnetd-tool", "-l", "-c", cluster).expandtabs().rstrip(), "  "))


def perform(screen, arbiter):
    screen.line("\n1. The real arbiter starts with a fresh CA. Its clients are stand-in nodes: they speak", "head")
    screen.line("   the device's protocol over TLS, but run no corosync.", "head")
    screen.line("  $ corosync-qnetd-certutil -i", "why")
    screen.line(f"  $ corosync-qnetd {shlex.join(arbiter.options)}", "why")
    arbiter.wait_started()

    screen.line("\n2. ffsplit: two stand-in nodes lose each other. Only one of them may get the vote (ACK).", "head")
    with two_stand_ins(arbiter, "alpha", qnet.FFSPLIT) as (one, two):
        one.report_alone()
        two.report_alone()
        expect_votes({one: "ACK", two: "NACK"})
        show_listing(screen, arbiter, "alpha")

    screen.line("\n3. lms: stand-in node 1 crashes. Once its vote has expired, the last node gets the vote.", "head")
    with two_stand_ins(arbiter, "beta", qnet.LMS) as (one, two):
        crash_s = time.monotonic()
        one.probe.reset()
        two.report_alone()
        expect_votes({two: "ACK"})
        check(time.monotonic() - crash_s > _HEARTBEAT_MS / 1000, "node 2 got the vote while node 1 could still use it")
        show_listing(screen, arbiter, "beta")

    screen.line("\nThe votes were right: only node 1 had the vote in the split, and node 2 as the last node.", "good")


def run(scratch, screen):
    """Run the demo with its files in `scratch`. Raises `Failure` if a vote is wrong."""
    with Arbiter(scratch) as arbiter:
        perform(screen, arbiter)
