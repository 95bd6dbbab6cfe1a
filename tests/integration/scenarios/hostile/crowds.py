# SPDX-License-Identifier: BSD-3-Clause
"""Large numbers of peers that are slow, silent, not reading, half-closed or reset, that use thousands of cluster names,
or that all reconnect at once.
"""

import contextlib
import json
import os
import re
import resource
import socket
import time

import pytest

from lab import qnet
from lab.programs import program
from lab.our_device import watch_for
from lab.qnet import Error, Option, Type
from lab.flood import FloodTarget, sanitized
from lab.wait import now_ns, wait_for

pytestmark = pytest.mark.busy

_CROWD = 3200
_DEAF = 16
_CLUSTERS_OF_ONE_ADDRESS = 256
_RUSH = int(os.environ.get("Q_CLIENTS", "1000"))
_VOTERS = 10
_PROVOKING = (Type.PREINIT_REPLY, Type.STARTTLS, Type.INIT, Type.ECHO_REQUEST, Type.NODE_LIST, 18, 0xFFFF)


@pytest.mark.ci
def test_hostile_silent_crowd__good_client_is_still_served(lab):
    """3200 connections that say nothing, half of a header, or half of a message, all at once, twice."""
    target = FloodTarget(lab)
    begins = (
        b"",
        b"\0",
        qnet.preinit("alpha")[:9],
        qnet.preinit("alpha"),
        qnet.preinit("alpha") + qnet.starttls(),
        qnet.preinit("alpha") + qnet.starttls() + b"\x16\3\1\2",
        b"\0\x0a\0\0\x70\0" + bytes(100),
    )
    number = 0

    def begin(probe):
        nonlocal number
        number += 1
        probe.send_raw(begins[number % len(begins)])

    def attack():
        with target.crowd(_CROWD, begin):
            target.served("with 3200 silent peers")
            target.idle()

    target.rounds(attack, 2)
    target.unharmed()


@pytest.mark.ci
def test_hostile_socket_memory__unread_answers_use_little_kernel_memory(lab):
    """An unauthenticated client sends requests and never reads the answers: its socket holds little of the arbiter's
    kernel memory."""
    target = FloodTarget(lab)
    with socket.socket() as unauthenticated:
        unauthenticated.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
        unauthenticated.connect((target.address, 5403))
        unauthenticated.settimeout(1)
        with contextlib.suppress(TimeoutError):
            for _ in range(1000):
                unauthenticated.sendall(qnet.message(Type.ECHO_REQUEST) * 4000)
        sockets = target.arbiter.host.run(["/usr/bin/ss", "-tmn"], ok=True).out
        most = max(
            int(received) + int(unsent) for received, unsent in re.findall(r"skmem:\(r(\d+),.*?,w(\d+),", sockets)
        )
        assert most < 100000, f"a socket holds {most} bytes"
    target.unharmed()


def test_hostile_members_crowd__connections_without_init_are_limited_per_cluster(lab):
    """A member completes handshake after handshake, and never sends INIT: the arbiter keeps as many of these
    connections as a cluster may have nodes. Another cluster's node, which has waited longer than all of them, still
    joins."""
    target = FloodTarget(lab)
    with target.probe("beta") as other, contextlib.ExitStack() as crowd:
        other.secure("beta")
        for _ in range(300):
            crowd.enter_context(target.probe("alpha")).secure("alpha")
        wait_for("at most 128 of them", lambda: target.open_files() <= target.files + 1 + 128, 10)
        assert other.init(1).error == qnet.Error.NONE, "error in the other cluster's INIT_REPLY"
    target.served("after the crowd")


def test_hostile_member_comes_and_goes__log_stays_rate_limited(lab):
    """A cluster that ends and begins again with each connection does not get a new budget for the log each time."""
    target = FloodTarget(lab)
    for _ in range(2000):
        target.member(1, "beta").close()
        if "lines were suppressed" in target.arbiter.log:
            return
    assert False, f"{target.arbiter.log.count('beta')} lines about one cluster"


@pytest.mark.ci
def test_hostile_init_overtakes_hangup__reconnecting_node_is_no_duplicate(lab):
    """A busy arbiter finds a node's new INIT before the hang-up of its previous connection: the node is not a
    duplicate."""
    target = FloodTarget(lab)
    for _ in range(10):
        previous = target.member(1, "beta")
        with target.probe("beta") as node:
            node.secure("beta")
            target.arbiter.freeze()
            node.send(qnet.init(1))
            previous.close()
            target.arbiter.thaw()
            assert node.expect(Type.INIT_REPLY).error == Error.NONE, "error in INIT_REPLY"


def test_hostile_member_resets__log_stays_rate_limited(lab):
    """A line about a connection counts towards the log's budget even if that connection has just been lost."""
    start, target = time.monotonic(), FloodTarget(lab)
    for _ in range(400):
        probe = target.probe("alpha")
        probe.secure("alpha")
        probe.send(qnet.message(Type.INIT, qnet.u32(Option.SEQ, 1)) * 40)
        probe.reset()
    lines = target.arbiter.log.count("INIT of")
    assert 0 < lines <= 101 + 10 * (time.monotonic() - start), f"{lines} lines about refused INITs"


def test_hostile_slow_crowd__good_client_is_still_served(lab):
    """3200 connections that send one byte per second each, of messages and of a ClientHello."""
    target = FloodTarget(lab)
    with target.probe("alpha") as probe:
        hello = probe.client_hello()
    slow = (qnet.preinit("alpha"), qnet.preinit("alpha") + qnet.starttls() + hello)

    def attack():
        with target.crowd(_CROWD, lambda probe: None) as peers:
            start = time.monotonic()
            for second in range(4):
                for index, peer in enumerate(peers):
                    text = slow[index % 2]
                    # The second half of the crowd is in the middle of its ClientHello.
                    at = second + (0 if index % 2 == 0 else len(slow[0]) + 14 + 9)
                    peer.send_raw(text[: at + 1] if second == 0 else text[at : at + 1])
                target.served(f"with 3200 slow peers, byte {second + 1}")
                while time.monotonic() < start + second + 1:
                    time.sleep(0.02)

    target.rounds(attack, 2)
    target.unharmed()


def test_hostile_slow_crowd_runs_out_of_time(lab):
    """Peers that do not introduce themselves in time are closed, however many bytes they trickle: init_timeout ends
    them all."""
    target = FloodTarget(lab, "-s", "req", "-S", "init_timeout=3000")
    text = qnet.preinit("alpha") + qnet.preinit("alpha") * 100
    with target.probe("alpha") as probe:
        hello = qnet.preinit("alpha") + qnet.starttls() + probe.client_hello()
    with target.crowd(100, lambda probe: None) as peers:
        start = time.monotonic()
        at = 0

        def ended():
            nonlocal at
            for index, peer in enumerate(peers):
                peer.send_raw((text if index % 2 else hello)[at : at + 1])
            at += 1
            return target.open_files() <= target.files

        wait_for("all of them to be closed", ended, 3 + target.warm_s + 7)
        assert time.monotonic() - start > 2.5, "they were closed too early"
    target.unharmed()


def _ask_and_never_read(peer, count, padding):
    """Send echo requests until `count` are sent or the arbiter closes."""
    data = peer.seal(qnet.echo(1, padding))
    peer.socket.settimeout(0.2)
    try:
        for _ in range(count):
            peer.socket.sendall(data)
            if peer.tls:
                data = peer.seal(qnet.echo(1, padding))
    except OSError:
        return


def test_hostile_deaf_members__only_those_that_never_read_are_disconnected(lab):
    """Members that ask for megabytes of echoes and never read: only they are disconnected, each at a bounded cost;
    another member of the same cluster is served meanwhile."""
    target = FloodTarget(lab)

    def attack():
        with target.member(1) as good:
            peers = [target.probe("alpha") for _ in range(_DEAF)]
            for node_id, peer in enumerate(peers, 2):
                peer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
                peer.join("alpha", node_id)
            for index, peer in enumerate(peers):
                _ask_and_never_read(peer, 20000 if index % 2 else 150, 0 if index % 2 else 30000)
                if index % 10 == 0:
                    good.echo()
                    target.served(f"with {index + 1} deaf members")
            good.echo()
            target.idle()
            target.served("with deaf members")
            resident_kib = target.arbiter.process.rss_kib()
            assert (
                resident_kib < target.rss_kib + _DEAF * 1200 + 300000 * sanitized()
            ), f"{_DEAF} deaf members cost {resident_kib - target.rss_kib} KiB"
            for peer in peers:
                peer.close()

    target.rounds(attack, 2)
    target.unharmed()


def test_hostile_clients_that_never_read__good_client_is_still_served(lab):
    """Peers without INIT that provoke tens of thousands of error replies and never read them."""
    target = FloodTarget(lab)

    def attack():
        with target.crowd(_DEAF, lambda probe: probe.socket.settimeout(0.2)) as peers:
            for index, peer in enumerate(peers):
                data = qnet.message(_PROVOKING[index % len(_PROVOKING)], qnet.u32(Option.SEQ, 1)) * 1000
                try:
                    for _ in range(10):
                        peer.socket.sendall(data)
                except OSError:
                    continue
            target.served("with deaf unauthenticated clients")
            target.idle()

    target.rounds(attack, 2)
    target.unharmed()


@pytest.mark.sanitized
def test_hostile_half_closed_and_reset__connections_do_not_harm_the_arbiter(lab):
    """Thousands of connections that are half-closed or reset at every stage, including those of members."""
    target = FloodTarget(lab)
    stages = (
        b"",
        qnet.preinit("alpha"),
        qnet.preinit("alpha") + qnet.starttls(),
        qnet.preinit("alpha")[:7],
        qnet.init(1),
        qnet.preinit("alpha") + qnet.starttls() + b"\x16\3\1",
    )

    def attack():
        for i in range(1200):
            peer = target.probe()
            peer.send_raw(stages[i % len(stages)])
            peer.reset()
        half = []
        for i in range(1200):
            peer = target.probe()
            peer.send_raw(stages[i % len(stages)])
            peer.socket.shutdown(socket.SHUT_WR)
            half.append(peer)
        target.served("with half-closed peers")
        wait_for("half-closed peers to be closed", lambda: target.open_files() <= target.files, 10)
        for peer in half:
            peer.close()
        for i in range(40):
            peer = target.member(1 + i % 20)
            if i % 3 == 0:
                peer.send(qnet.lists([1, 2]))
            if i % 2:
                peer.reset()
            else:
                peer.socket.shutdown(socket.SHUT_WR)
                wait_for("the arbiter to close a half-closed member", lambda one=peer: _ended(one), 10)
                peer.close()
        target.served("after half-closed and reset members")

    target.rounds(attack, 2)
    target.unharmed()


def _ended(peer):
    try:
        peer.receive()
    except qnet.Closed:
        return True
    return False


@pytest.mark.sanitized
def test_hostile_cluster_names__new_clusters_are_limited_per_address(lab):
    """Arbiter -s on: plain-text clients try to create thousands of clusters, with names of any bytes; each address gets
    only so many. Members of other clusters do not notice, and everything is forgotten when its time is over."""
    target = FloodTarget(lab, "-s", "on", "-S", "lease_margin=0")
    with target.probe() as other:
        other.join("gamma", 1)

        def attack():
            with target.probe() as probe:
                probe.send(qnet.preinit("x" * 300))
                probe.expect_closed("a name no certificate can have")
            founders = []
            for i in range(_CLUSTERS_OF_ONE_ADDRESS - 1):
                founders.append(target.probe())
                founders[-1].send(
                    qnet.preinit(f"c{i}" if i % 20 else f"\0/../{i}\n" + "x" * 200),
                    qnet.init(1, heartbeat_ms=4000),
                    qnet.lists([1]),
                )
                founders[-1].expect(Type.PREINIT_REPLY)
                founders[-1].expect(Type.INIT_REPLY)
                if i % 50 == 0:
                    other.echo()
            for i in range(50):
                with target.probe() as probe:
                    probe.send(qnet.preinit(f"d{i}"), qnet.init(1, heartbeat_ms=1000))
                    probe.expect(Type.PREINIT_REPLY)
                    probe.expect_closed("one cluster too many")
            target.probe("alpha").join("alpha", 1).close()
            other.echo()
            target.served("with hundreds of clusters")
            for founder in founders:
                founder.close()
            wait_for("the clusters to be forgotten", lambda: target.arbiter.status()["Connected clusters"] == "1", 20)

        target.rounds(attack, 2)
        other.echo()
    target.unharmed()


def _start_crowded(lab):
    """Start an arbiter for the crowd; returns it, and the command that simulates the crowd, without its phases."""
    arbiter = lab.arbiter("ours", start=False, quiet=True)
    files = "/etc/corosync/bench"
    arbiter.host.path("etc", "bench").mkdir()
    arbiter.host.run([program("tests/bench/bench-credentials", "ours"), files, _RUSH // 2], timeout_s=600, ok=True)
    arbiter.host.path("etc", "bench", "server-key.pem").chmod(0o600)
    arbiter.wrapper = ["/usr/bin/prlimit", f"--nofile={_RUSH + 1000}"]
    certificates = f"tls_cert_file={files}/server.pem,tls_key_file={files}/server-key.pem,tls_ca_file={files}/ca.pem"
    # Nothing may depend on the clock: neither the arbiter's timeouts, nor TCP's retransmission of a SYN that found the
    # backlog full.
    arbiter.host.run(["/bin/sh", "-c", f"echo {2 * _RUSH} >/proc/sys/net/core/somaxconn"], ok=True)
    timeouts = f"init_timeout=3600000,dpd_enabled=off,listen_backlog={2 * _RUSH}"
    arbiter.start(options=["-S", f"{timeouts},{certificates}"])
    return arbiter, [
        *arbiter.wrapper,
        program("tests/bench/bench-load", "ours"),
        "-p",
        5403,
        "-s",
        arbiter.process.pid,
        "-c",
        _RUSH // 2,
        "-d",
        files,
        "-T",
        600,
    ]


def test_hostile_rush_seen__status_of_many_clusters_takes_under_a_cpu_second(lab):
    """`quorate` on an arbiter with 500 clusters, or 9000 in `make soak NAME=rush`, needs less than a second of CPU
    time, including the arbiter's. The time on the clock is only reported, because it depends on what else runs here."""

    def used_s():
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        return children.ru_utime + children.ru_stime + arbiter.process.cpu_s()

    arbiter, command = _start_crowded(lab)
    crowd = arbiter.host.start([*command, "-e", 600, "connect", "echo=50"])
    wait_for("the crowd", lambda: "\n" in crowd.text(), 600)
    for words in ([], ["metrics"]):
        start_ns, before_s = now_ns(), used_s()
        seen = arbiter.host.run([program("quorate/quorate", "ours"), "--timeout=60", *words], timeout_s=120)
        took_ms, cpu_ms = (now_ns() - start_ns) / 1e6, (used_s() - before_s) * 1000
        lab.note(f"quorate {' '.join(words)} took {took_ms:.0f} ms, and {cpu_ms:.0f} ms of CPU time")
        assert str(_RUSH // 2) in seen.out, f"{_RUSH // 2} clusters in {seen}"
        assert sanitized() or cpu_ms < 1000, f"quorate needs less than a second of CPU time, not {cpu_ms:.0f} ms"
    crowd.kill()


def test_hostile_rush__mass_reconnect_does_not_delay_other_clusters_votes(lab):
    """All clients except ten clusters lose their connections and return at once: 1000, or 18,000 in `make soak
    NAME=rush`. The ten clusters keep voting: no vote waits for more than a few of the crowd, nor for a second. Then the
    crowd returns from a single address: neither votes nor new connections from elsewhere wait for its handshakes."""
    arbiter, command = _start_crowded(lab)
    done = arbiter.host.run([*command, "connect", f"rush={_VOTERS}", f"flood={_VOTERS}"], timeout_s=1800, ok=True)
    lab.note(done.out + done.err)
    first, *results = map(json.loads, done.out.splitlines())
    assert first["ready"] == _RUSH, "clients connected"
    for crowd, voters in (results[:2], results[2:]):
        assert crowd["ready"] == _RUSH, f"clients that got their vote: {crowd}"
        assert (voters["decided"], voters["wrong"], voters["early"]) == (2 * voters["tried"], 0, 0), f"votes: {voters}"
        # The arbiter's own time: how long a vote takes on the clock depends on what else runs here.
        limit_ms = min(1000, 150 * crowd["cpu_s"])
        for what in ("vote", "return"):
            assert (
                voters[f"{what}_cpu_max_ms"] <= limit_ms
            ), f"{what}: the arbiter worked at most {limit_ms:.0f} ms before it: {voters}"
    assert voters["returned"] == voters["tried"], "new connections served during the flood"
    # The first one arrives behind the whole crowd. Handshakes are most of the crowd's cost, and it must not wait for
    # those.
    assert (
        voters["first_return_cpu_max_ms"] <= 1000 * crowd["cpu_s"] / 3
    ), f"the first new connection waited for {crowd}: {voters}"


@pytest.mark.ci
def test_hostile_no_descriptors_for_new_connections__arbiter_sleeps_until_one_is_free(lab):
    """The arbiter serves only members and has no descriptor left when another client comes: it sleeps until there is
    something to do, and admits the client as soon as a member has left."""
    target = FloodTarget(lab, "-s", "req")
    process = target.arbiter.process
    with target.member(1), target.member(2) as second:
        used = {int(fd) for fd in os.listdir(f"/proc/{process.pid}/fd")}
        next_free = min(set(range(len(used) + 1)) - used)
        former = resource.prlimit(process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(process.pid, resource.RLIMIT_NOFILE, (next_free, former[1]))
        with target.probe("beta") as new_client:
            new_client.send(qnet.preinit("beta"))
            wait_for("a word about it in the log", lambda: "Clients are refused" in target.arbiter.log, 10)
            woken = process.times_woken()
            watch_for(
                "the arbiter wakes up for a client that it cannot serve", lambda: process.times_woken() - woken > 50, 2
            )
            second.close()
            new_client.expect(Type.PREINIT_REPLY)
        resource.prlimit(process.pid, resource.RLIMIT_NOFILE, former)
    target.unharmed()


def test_hostile_no_descriptors_left__unauthenticated_clients_are_closed_first(lab):
    """More connections than the arbiter may have descriptors: unauthenticated clients are closed, members stay, a good
    client gets in."""
    target = FloodTarget(lab, "-s", "req")
    target.arbiter.stop()
    target.arbiter.wrapper = ["/usr/bin/prlimit", "--nofile=600:600"]
    target.arbiter.start()
    target.settle()
    with target.member(1) as member:
        member.send(qnet.lists([1]))
        member.wait_vote(qnet.ACK)
        with target.crowd(1500, lambda probe: None):
            target.served("with more unauthenticated clients than descriptors")
            member.echo()
            target.idle()
            assert target.arbiter.votes("alpha") == {1: "ACK"}, "votes"
            with target.probe("alpha") as probe:
                probe.secure("alpha")
                assert probe.init(1).error == Error.DUPLICATE_NODE_ID, "the member is still there"
    target.unharmed()
