# SPDX-License-Identifier: BSD-3-Clause
"""Several arbiters that act as one, on a real etcd (docs/howto/several-arbiters.md)."""

import contextlib
import os
import random
import select
import signal
import ssl

import pytest

from lab import doctor, qnet
from lab.group import Group
from lab.our_device import check_no_overlap, reconnections, split, status
from lab.wait import now_ns, pause_ms, wait_for
from lab.watch import overlaps

_CHAOS_S = int(os.environ.get("Q_CHAOS_S", "1"))
_CHAOS_SEED = int(os.environ.get("Q_CHAOS_SEED", "1"))
_PAUSES_MS = (0, 100, 400, 900, 1500, 3000, 5000)


def _wait_serves(arbiter, votes):
    wait_for(f"{arbiter.host.name} to give the votes {votes}", lambda: arbiter.votes("alpha") == votes, 30)


def _probe(lab, arbiter, name="alpha"):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(lab.certificates / "qnetd-pem" / "ca.pem")
    context.load_cert_chain(lab.certificates / "probe" / f"{name}.pem")
    return qnet.Probe(arbiter.address, context)


@pytest.mark.ci
def test_several_failover__next_arbiter_takes_over_and_the_node_keeps_quorum(lab):
    """One node depends on the arbiter's vote. The arbiter in charge is stopped; the next one stands still; then a host
    dies, with etcd's leader. Each time the other arbiter takes over, the node keeps its quorum, and its rival never
    gets it."""
    group = Group(lab).start()
    cluster = group.cluster(host=group.host_list)
    names = [one["name"] for one in doctor.findings(cluster.nodes[1])]
    assert "second_arbiter" not in names, "the doctor takes a group for one arbiter"
    start = split(cluster, 1, 2)
    lost = now_ns()
    votes = {1: "ACK", 2: "NACK"}
    first = group.serving()
    second = group.other(first)
    wait_for(
        "status to show who serves", lambda: f"{first.host.name}, clusters: 1, clients: 2" in second.tool("-s").out, 10
    )
    first.stop()
    _wait_serves(second, votes)
    group.repair()
    second.freeze()
    _wait_serves(first, votes)
    second.thaw()
    wait_for("it to register again", lambda: second.view()["rejoined"] > 0, 10)
    group.wait_complete()
    group.power_off(group.leader())
    group.power_off(first)
    _wait_serves(second, votes)
    cluster.check_quorate_since([1], start)
    cluster.check_not_quorate_since([2], lost)
    check_no_overlap(lab)


@pytest.mark.parametrize("nodes", [2, 4])
def test_several_slow_line__node_stays_with_its_arbiter(lab, nodes):
    """A queue fills up until answers take more than half of the lease. No other arbiter could do better."""
    group = Group(lab, arbiters=3, members=1).start()
    cluster = group.cluster(host=group.host_list, nodes=nodes)
    line = lab.bad_line("arb", cluster.nodes[1].host.name, 10)
    winners, losers = list(cluster.nodes)[: nodes // 2], list(cluster.nodes)[nodes // 2 :]
    cluster.partition(winners, losers)
    cluster.wait_quorate(winners, not_quorate=losers)
    lease_ms = status(cluster.nodes[1])["vote"]["lease_left_ms"]
    before = reconnections(cluster.nodes[1])
    for share in (0.07, 0.15, 0.26):
        line.delay(share * lease_ms)
        cluster.hold(f"a round trip takes {2 * share:.0%} of the lease", winners, lease_ms / 1000)
    assert reconnections(cluster.nodes[1]) == before
    check_no_overlap(lab)


def test_several_rivals__two_arbiters_never_vote_for_both_partitions(lab):
    """The partitions of a cluster reach different arbiters. The second arbiter turns its node away while the first one
    lives. When the first loses etcd but not its node, the vote moves, and the two partitions never have it at once."""
    group = Group(lab, members=1).start()
    cluster = group.cluster()
    split(cluster, 1, 2)
    first = group.serving()
    second = group.other(first)
    group.set_path(second, cluster.nodes[1], False)
    group.set_path(first, cluster.nodes[2], False)
    wait_for("node 2 to be turned away", lambda: "another arbiter serves its cluster" in second.log, 30)
    lab.wires.unplug("arb2", first.host.name)
    cluster.wait_quorate([2], not_quorate=[1])
    wait_for("the problem in its status", lambda: "cannot write to etcd" in first.tool("-s").out, 10)
    doctor.wait_first(first, "arbiter_etcd", group.members[0].url)
    assert "arbiter_group" in [
        one["name"] for one in doctor.findings(second)
    ], "the doctor finds an arbiter that is alone"
    check_no_overlap(lab)


def test_several_etcd_problems__arbiter_answers_only_while_it_can_rely_on_etcd(lab):
    """While etcd stands still, no answer leaves, a client cannot pile answers up, and new connections are sent on. A
    key of an unknown format stops only its cluster. After etcd has lost its data, the arbiter distrusts every
    cluster."""
    group = Group(lab, arbiters=1, members=1).start()
    arbiter, member = group.arbiters[0], group.members[0]
    lab.wires.attach("arb", 200)
    group.know("alpha")
    member.ctl("put", "/quorate/arbiters/stray", "key")
    modest, greedy = (_probe(lab, arbiter).join("alpha", node, heartbeat_ms=60000) for node in (1, 2))
    member.process.signal(signal.SIGSTOP)
    wait_for("the problem in its status", lambda: arbiter.view()["problem"], 10)
    modest.send(qnet.echo(1), qnet.echo(2))
    greedy.send(*map(qnet.echo, range(33)))
    greedy.expect_closed("33 echoes without etcd")
    _probe(lab, arbiter).expect_closed("a new connection without etcd")
    member.process.signal(signal.SIGCONT)
    assert [modest.expect(qnet.Type.ECHO_REPLY).number(qnet.Option.SEQ) for _ in range(2)] == [
        1,
        2,
    ], "answers that waited"

    member.ctl("put", "/quorate/clusters/beta", "written by a later version of the arbiter")
    beta = _probe(lab, arbiter, "beta")
    beta.secure("beta")
    beta.send(qnet.init(1))
    wait_for("the key to be named", lambda: "unknown format: beta" in (arbiter.view()["problem"] or ""), 10)
    modest.echo()
    assert "before this start are not known" not in arbiter.tool("-s", "-v").out, "a cluster on record is trusted"

    member.ctl("del", "--prefix", "/quorate/")
    modest.expect_closed("after etcd lost its data")
    beta.expect_closed("after etcd lost its data")
    group.wait_complete()
    with _probe(lab, arbiter).join("alpha", 1):
        assert (
            "before this start are not known" in arbiter.tool("-s", "-v").out
        ), "a cluster without a record is distrusted"

    arbiter.stop()
    wait_for("its key to be deleted", lambda: not member.ctl("get", "--prefix", "/quorate/arbiters/").out, 10)
    arbiter.start(options=[])
    assert (
        "are not known for certain" in arbiter.log
    ), "a single arbiter distrusts the state directory that one of several left"


def test_several_secured__arbiters_log_in_to_etcd_and_report_wrong_credentials(lab):
    """etcd demands TLS, a client certificate and a password. Status names a wrong CA, a wrong password, and an arbiter
    with other settings. Arbiters log in again when etcd has revoked their tokens."""
    group = Group(lab, members=1, scheme="https")
    member, (good, other) = group.members[0], group.arbiters
    cert, key, password, wrong = (lab.scratch / name for name in ("etcd.pem", "etcd.key", "password", "wrong"))
    member.host.run(
        [
            "/usr/bin/openssl",
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-nodes",
            "-subj",
            "/O=etcd",
            "-addext",
            f"subjectAltName=IP:{member.address}",
            "-keyout",
            key,
            "-out",
            cert,
        ],
        ok=True,
    )
    password.write_text("secret\n", encoding="ascii")
    wrong.write_text("guess\n", encoding="ascii")
    member.options = [
        f"--cert-file={cert}",
        f"--key-file={key}",
        f"--trusted-ca-file={cert}",
        "--client-cert-auth",
        "--bcrypt-cost=4",
    ]
    group.ctl_options = [f"--cacert={cert}", f"--cert={cert}", f"--key={key}"]
    group.start_etcd()
    for command in (
        "user add root:top",
        "user add quorate:secret",
        "role add quorate",
        "user grant-role quorate quorate",
        "role grant-permission quorate --prefix readwrite /quorate/",
        "auth enable",
    ):
        member.ctl(*command.split())
    group.ctl_options.append("--user=root:top")
    options = [
        *good.options,
        "-S",
        f"etcd_ca_file={cert},etcd_cert_file={cert},etcd_key_file={key},etcd_user=quorate,etcd_password_file={password}"
        "",
    ]
    good.start(options=[*options, "-S", f"etcd_ca_file={lab.certificates}/qnetd-pem/ca.pem"])
    other.start(options=[*options, "-S", f"etcd_password_file={wrong}"])
    wait_for("the wrong CA to be named", lambda: "SSL certificate" in good.tool("-s").out, 10)
    wait_for("the wrong password to be named", lambda: "invalid user ID or password" in other.tool("-s").out, 10)
    for arbiter, more in ((good, []), (other, ["-S", "lease_margin=2000"])):
        arbiter.stop()
        arbiter.start(options=options + more)
    group.wait_complete()
    doctor.wait_first(good, "arbiter_group", "a2 has different voting settings")
    other.stop()
    member.ctl("user", "delete", "quorate")
    wait_for("its token to be refused", lambda: "invalid user ID or password" in good.log, 10)
    member.ctl("user", "add", "quorate:secret")
    member.ctl("user", "grant-role", "quorate", "quorate")
    member.ctl("del", "--prefix", "/quorate/")
    wait_for(
        "it to register again",
        lambda: member.ctl("get", "--prefix", "/quorate/arbiters/").out and not good.view()["problem"],
        10,
    )
    lab.wires.attach("arb", 200)
    _probe(lab, good).join("alpha", 1).echo()


def test_several_unauthenticated__clients_cannot_pile_up_answers(lab):
    """Clients outside any cluster cannot pile up answers that wait for a keep-alive: sending them all at once would
    hold up every vote."""
    group = Group(lab, arbiters=1, members=1).start()
    lab.wires.attach("arb", 200)
    unauthenticated, refused = (_probe(lab, group.arbiters[0]) for _ in range(2))
    unauthenticated.introduce("alpha")
    refused.secure("alpha")
    group.members[0].process.signal(signal.SIGSTOP)
    unauthenticated.send(qnet.init(1), qnet.message(99))
    unauthenticated.expect_error(qnet.Error.TLS_REQUIRED)
    unauthenticated.expect_error(qnet.Error.UNSUPPORTED_MESSAGE)
    refused.send(qnet.init(1, heartbeat_ms=1), qnet.message(99))
    refused.expect_closed("a request before the refusal of INIT was sent")


def test_several_spellings__certificate_is_valid_only_for_its_exact_cluster_name(lab):
    """A certificate is good only for its own spelling of the name. Another spelling would leave a key in etcd for ever,
    and could be the name of a cluster whose nodes are connected to another arbiter."""
    group = Group(lab, arbiters=1, members=1).start()
    lab.wires.attach("arb", 200)
    for name in ("Alpha", "ALPHA"):
        with _probe(lab, group.arbiters[0]) as probe:
            probe.secure(name)
            probe.send(qnet.init(1))
            probe.expect_closed(f"INIT for {name} with alpha's certificate")
    with _probe(lab, group.arbiters[0]).join("alpha", 1):
        keys = group.members[0].ctl("get", "--prefix", "--keys-only", "/quorate/clusters/").out.split()
    assert keys == ["/quorate/clusters/alpha"], "the clusters in etcd"


def test_several_priority__node_that_depends_on_the_vote_is_served_first(lab):
    """A node that depends on the vote overtakes the handshakes of nodes that can wait."""
    arbiter = Group(lab, arbiters=1, members=1).start().arbiters[0]
    lab.wires.attach("arb", 200)
    *_, urgent = probes = [_probe(lab, arbiter) for _ in range(14)]
    for probe in probes:
        probe.send(qnet.preinit("alpha", can_wait=probe is not urgent))
        probe.expect(qnet.Type.PREINIT_REPLY)
        probe.send(qnet.starttls())
    _probe(lab, arbiter).introduce("alpha")  # so the arbiter has read all that
    arbiter.freeze()
    with select.epoll() as answers:  # reports sockets in the order in which they became readable
        for probe in probes:
            answers.register(probe.socket, select.EPOLLIN)
            probe.send_raw(probe.client_hello())
        arbiter.thaw()
        wait_for("all to be answered", lambda: all(select.select([probe.socket], [], [], 0)[0] for probe in probes), 30)
        place = [fd for fd, _ in answers.poll(0)].index(urgent.socket.fileno())
    assert place < len(probes) // 2, f"{place} nodes were answered before the one that depends on the vote"


class _Chaos:
    """Faults that overlap. Each is a context manager, whose end repairs it."""

    def __init__(self, group, seed):
        self.group = group
        self.lab = group.lab
        self.random = random.Random(seed)
        self.active = {}
        self.count = 0

    @contextlib.contextmanager
    def kill(self, one):
        (one if one in self.group.arbiters else one.process).kill()
        yield
        one.start()

    @contextlib.contextmanager
    def stop(self, one):
        if one in self.group.arbiters:
            one.stop()
        else:
            one.process.signal(signal.SIGTERM)  # without a majority, a member may never finish
        yield
        one.process.kill()
        one.start()

    @contextlib.contextmanager
    def pause(self, one):
        one.process.signal(signal.SIGSTOP)
        yield
        one.process.signal(signal.SIGCONT)

    @contextlib.contextmanager
    def block_etcd(self, one):
        self.lab.wires.unplug("arb2", one.host.name)
        yield
        self.lab.wires.heal("arb2", one.host.name)

    @contextlib.contextmanager
    def divide(self, cluster):
        """Usually split the cluster, and let each node reach only some of the arbiters."""
        paths = [
            (arbiter, node)
            for node in cluster.nodes.values()
            for arbiter in self.random.sample(self.group.arbiters, self.random.randrange(len(self.group.arbiters)))
        ]
        if self.random.random() < 0.85:
            cluster.partition([1], [2])
        for arbiter, node in paths:
            self.group.set_path(arbiter, node, False)
            self.lab.note(f"{arbiter.host.name} does not reach {node.host.name}")
        yield
        for arbiter, node in paths:
            self.group.set_path(arbiter, node, True)
        cluster.heal()

    def repair(self, one):
        self.active.pop(one).close()
        self.lab.note(f"repaired: {one.host.name}")

    def step(self):
        one = self.random.choice(self.group.arbiters * 2 + self.group.members)
        for broken in [broken for broken in self.active if broken is one or self.random.random() < 0.4]:
            self.repair(broken)
        assert one.process.running, f"{one.process.name} has ended by itself"
        fault = self.random.choice((self.kill, self.stop, self.pause, self.block_etcd))
        self.lab.note(f"{fault.__name__}: {one.host.name}")
        self.active[one] = contextlib.ExitStack()
        self.active[one].enter_context(fault(one))
        self.count += 1
        if one is self.group.floating_at:
            self.group.move_address(self.group.other(one))
        pause_ms(self.random.choice(_PAUSES_MS))

    def round(self, steps):
        with self.divide(self.lab.clusters[0]), self.divide(self.lab.clusters[1]):
            for _ in range(steps):
                self.step()
            for one in list(self.active):
                self.repair(one)


def test_several_chaos__random_faults_of_arbiters_and_etcd_cause_no_split_brain(lab):
    """Three arbiters and three members of etcd are killed, stopped, paused and cut off at random, while the partitions
    of two clusters reach different arbiters. One cluster has our devices, the other upstream ones and an address that
    moves. Two partitions are never quorate, and after each round all recover. One short round; an hour of them in `make
    soak NAME=etcd`."""
    group = Group(lab, arbiters=3).start()
    ours = group.cluster(host=group.host_list)
    upstream = group.cluster("upstream", name="beta", first_host=2)
    lab.frozen_allowed_ms = 60000  # upstream devices without an arbiter, as in chaos.py
    chaos = _Chaos(group, _CHAOS_SEED)
    lab.note(f"Q_CHAOS_SEED={_CHAOS_SEED}")
    end = now_ns() + _CHAOS_S * 10**9
    while now_ns() < end:
        chaos.round(16 if _CHAOS_S > 60 else 5)
        group.wait_complete()
        for cluster in (ours, upstream):
            cluster.wait_all()
        worst_ms = max((one.ms for one in overlaps(ours.watches(), now_ns())), default=0)
        assert worst_ms <= ours.tolerance_ms, f"with our devices, split brain lasted {worst_ms:.0f} ms"
        lab.verdict()
    changes = sum(len(watch.beliefs) for cluster in lab.clusters for watch in cluster.watches())
    print(
        f"seed {_CHAOS_SEED}: {chaos.count} faults, {changes} changes of quorum; with our devices, split brain for "
        f"{worst_ms:.0f} ms"
    )
