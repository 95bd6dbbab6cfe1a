# SPDX-License-Identifier: BSD-3-Clause
"""Peers that misuse TLS: wrong certificates, bytes in the wrong place, floods of handshakes and key updates, and the
holder of one cluster's certificate who wants to act in another (defect P3)."""

import contextlib
import select
import socket
import ssl
import struct
import tempfile
import threading
import time

import pytest

from lab import attackers, costly, libssl, qnet
from lab.qnet import Error, Option, Type
from lab.flood import GOOD_NUMBER, FloodTarget
from lab.wait import Failure, wait_for

pytestmark = pytest.mark.busy

_HANDSHAKES = 2000
_HANDSHAKES_KEPT = 510
"""About half of max_handshakes."""
_KEY_UPDATES_AT_ONCE = 40000
_KEY_UPDATES = 400000
"""Far more than fit into the buffers of two sockets: if all can be sent, the other side is reading them."""


def _refused(target, who, cluster, version):
    """Check that this certificate is not accepted: the connection ends without a message."""
    with target.probe(who, version) as probe:
        probe.introduce(cluster)
        probe.send_raw(qnet.starttls() + probe.client_hello())
        with contextlib.suppress(qnet.Closed):
            probe.handshake()
            # With TLS 1.3 a client has finished before the server has checked its certificate.
            probe.send(qnet.init(1), qnet.lists([1]))
        probe.expect_closed(f"certificate {who or 'none'} for cluster {cluster}")


@pytest.mark.sanitized
def test_hostile_certificates__missing_foreign_and_expired_ones_are_refused(lab):
    """No certificate, one from a foreign CA of the same name, expired, for another cluster; with TLS 1.2 and 1.3; 1.1
    and below are not supported. One that is not yet valid is accepted, with a warning about the clock."""
    target = FloodTarget(lab)
    with target.member(1) as member:
        member.send(qnet.lists([1]))
        member.wait_vote(qnet.ACK)
        before = target.arbiter.listing("alpha")
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            for who in ("", "foreign", "expired", "beta"):
                for _ in range(20):
                    _refused(target, who, "alpha", version)
                target.served(f"with certificate {who or 'none'}")
            target.probe("alpha", version).join("alpha", 2).close()
            target.probe("not-yet-valid", version).join("alpha", 3).close()
        with target.probe("alpha") as probe:
            probe.introduce("alpha")
            hello = bytearray(probe.client_hello())
            hello[1:3] = hello[9:11] = b"\3\2"
            at = hello.find(b"\0\x2b\0")
            hello[at : at + 2] = b"\xff\x2b"
            probe.send_raw(qnet.starttls() + bytes(hello))
            try:
                probe.handshake()
            except qnet.Closed:
                pass
            else:
                raise Failure("TLS 1.1 was accepted")
        for words in ("certificate has expired", "clock is behind", "peer did not return a certificate"):
            assert words in target.arbiter.log, f"the log says: {words}"
        member.echo()
        listing = target.arbiter.listing("alpha")
        assert {key: listing.get(key) for key in before} == before, "what the arbiter knows of the member"
    target.unharmed()


@pytest.mark.ci
def test_hostile_costly_certificates__are_refused(lab):
    """Certificates outside the limits are refused: with TLS 1.2, with 1.3, and at enrolment."""
    target = FloodTarget(lab)
    for words, certificates in (
        ("explicit parameters", [costly.own_curve()] * 10),
        ("relative name", [costly.relative_points()]),
        ("too many", [costly.named_curve()] * 11),
        ("excessive message size", [bytes(16400)]),
        ("too many name attributes", [costly.long_name()]),
        ("cannot be decoded", [b"x", costly.own_curve()]),
    ):
        with target.probe("", ssl.TLSVersion.TLSv1_2) as probe:
            probe.introduce("alpha")
            probe.send_raw(qnet.starttls() + probe.client_hello() + costly.records(certificates))
            with contextlib.suppress(ConnectionResetError):
                probe.socket.makefile("rb").read()
        wait_for(f"the log to say: {words}", lambda words=words: words in target.arbiter.log, 10)

    # TLS 1.3 encrypts the message, so OpenSSL has to send it: behind a good certificate.
    good = lab.certificates / "probe" / "alpha.pem"
    with tempfile.NamedTemporaryFile("w", encoding="ascii") as chain:
        print(
            good.read_text(encoding="ascii"),
            ssl.DER_cert_to_PEM_cert(costly.own_curve()),
            sep="\n",
            file=chain,
            flush=True,
        )
        target.contexts["costly", None] = attackers.trusting_context(chain.name)
        _refused(target, "costly", "alpha", None)
        answer = attackers.say(target.address, b"", certificate=good)
        assert "granted" in answer, "enrolment does not accept the good certificate"
        assert attackers.say(target.address, b"", certificate=chain.name) == "", "the answer of enrolment"
    target.served("after costly certificates")


@pytest.mark.ci
def test_hostile_costly_hellos__get_an_alert(lab):
    """A ClientHello outside the limits gets an alert; one of the size that post-quantum keys need gets an answer."""
    target = FloodTarget(lab)
    x25519, ffdhe8192, unknown = (29, b"\x09" + bytes(31)), (260, bytes(1023) + b"\4"), (0x7778, b"x")
    for words, hello in (
        ("", costly.hello([0x7778, 29], [(0x7778, bytes(4500)), x25519])),
        ("ClientHello is too long", costly.hello([0x7777] * 800 + [29], [x25519])),
        ("ClientHello is too long", costly.hello([29], [x25519], ca_certs=1000)),
        ("ClientHello is too long", costly.hello([0x7778, 29], [(0x7778, bytes(6200)), x25519])),
        ("finite-field", costly.hello([0x7778, 260, 23], [unknown, ffdhe8192])),
    ):
        with target.probe() as probe:
            probe.introduce("alpha")
            probe.send_raw(qnet.starttls() + hello)
            assert probe.socket.recv(1) == (
                b"\x15" if words else b"\x16"
            ), f"the type of the answer ({words or 'a good hello'})"
        wait_for(f"the log to say: {words}", lambda words=words: words in target.arbiter.log, 10)
    target.served("after costly hellos")


@pytest.mark.sanitized
def test_hostile_bytes_behind_starttls__plain_text_ends_the_connection(lab):
    """Plain messages after STARTTLS, in the same segment or later, alone or around a ClientHello, end the connection
    unanswered; a ClientHello in the same segment works, and so does one that comes byte by byte."""
    target = FloodTarget(lab)
    for kind, data in qnet.every_request().items():
        for begin in (qnet.preinit("alpha") + qnet.starttls(), None):
            with target.probe() as probe:
                if begin is None:
                    probe.introduce("alpha")
                    probe.send(qnet.starttls())
                    probe.send(data * 3)
                else:
                    probe.send(begin + data * 3)
                    probe.expect(Type.PREINIT_REPLY)
                probe.expect_closed(f"{kind.name} behind STARTTLS")
    for before, after in ((qnet.init(1), b""), (b"", qnet.init(1)), (b"\0", b""), (b"", b"\0" * 40)):
        with target.probe("alpha") as probe:
            probe.introduce("alpha")
            probe.send_raw(qnet.starttls() + before + probe.client_hello() + after)
            with contextlib.suppress(qnet.Closed):
                probe.handshake()
                probe.send(qnet.init(1))
            probe.expect_closed("a ClientHello among plain text")
    target.served("after plain text after STARTTLS")
    with target.probe("alpha") as probe:
        probe.send_raw(qnet.preinit("alpha") + qnet.starttls() + probe.client_hello())
        size = len(qnet.message(Type.PREINIT_REPLY, qnet.u32(0, 1), qnet.u8(2, 2), qnet.u8(3, 1)))
        assert probe.socket.recv(size, socket.MSG_WAITALL)[1] == Type.PREINIT_REPLY, "answer in plain text"
        probe.handshake()
        probe.send(qnet.init(1), qnet.lists([1]))
        probe.wait_vote(qnet.ACK)
    with target.probe("alpha") as probe:
        probe.introduce("alpha")
        for byte in qnet.starttls() + probe.client_hello():
            probe.send_raw(bytes([byte]))
        probe.handshake()
        assert probe.init(1).error == Error.NONE, "INIT after a handshake in single bytes"
        for byte in probe.seal(qnet.lists([1]) + qnet.echo()):
            probe.send_raw(bytes([byte]))
        probe.receive_until(Type.ECHO_REPLY)
    target.unharmed()


def _record(kind, data, version=0x0301):
    return struct.pack(">BHH", kind, version, len(data)) + data


_NOT_HELLOS = (
    b"GET / HTTP/1.1\r\n\r\n",
    b"\x16",
    b"\x16\3\1",
    b"\x16\3\1\xff\xff",
    b"\x16\3\1\0\0" * 5000,
    _record(22, b"\x01\xff\xff\xff"),
    _record(22, b"\x01"),
    _record(21, b"\2\x28"),
    _record(21, b"\1\x5a") * 5000,
    _record(20, b"\1") * 5000,
    _record(23, bytes(16000)),
    _record(22, b"\x01\0\0\0"),
    _record(22, b"\0\0\0\0") * 5000,
    b"\x80\x2e\1\0\2" + bytes(60),
    bytes(100000),
    _record(22, b"\x01\xff\xff\xff" + bytes(16000)) + _record(22, bytes(16384)) * 64,
    b"".join(_record(22, bytes([byte])) for byte in b"\x01\0\xff\xff" + bytes(65535)),
)


@pytest.mark.sanitized
def test_hostile_not_a_handshake__garbage_after_starttls_does_not_harm_the_arbiter(lab):
    """STARTTLS is followed by anything but a ClientHello: text, alerts, thousands of empty and tiny records, hellos of
    16 MiB, hellos truncated or damaged in any byte."""
    target = FloodTarget(lab)

    def garbage(data):
        with target.probe() as probe:
            probe.introduce("alpha")
            probe.send_raw(qnet.starttls() + data)

    def attack():
        for data in _NOT_HELLOS:
            for _ in range(5):
                garbage(data)
            target.served(f"after {data[:8]!r}... instead of a ClientHello")
        with target.crowd(50, lambda probe: probe.send_raw(qnet.preinit("alpha") + qnet.starttls() + _NOT_HELLOS[-2])):
            target.served("while 50 peers send endless hellos")

    attack()
    with target.probe("alpha") as probe:
        hello = probe.client_hello()
    for at in range(len(hello)):
        garbage(hello[:at])
        garbage(hello[:at] + bytes([hello[at] ^ 0xFF]) + hello[at + 1 :])
    target.settle()
    target.rounds(attack, 2)
    target.unharmed()


@pytest.mark.sanitized
def test_hostile_damaged_records__end_only_the_senders_connection(lab):
    """A member whose TLS records are damaged on the way, truncated, or repeated: only its own connection ends."""
    target = FloodTarget(lab)
    with target.member(1) as other:
        for at in range(0, 60, 3):
            with target.member(2) as member:
                record = bytearray(member.seal(qnet.echo()))
                record[at % len(record)] ^= 0x10
                member.send_raw(bytes(record) + member.seal(qnet.echo()) * 2 + bytes(66000))
                member.expect_closed("a damaged record")
            with target.member(2) as member:
                member.send_raw(member.seal(qnet.echo())[: at % 30])
        with target.member(2) as member:
            record = member.seal(qnet.echo())
            member.send_raw(record * 2)
            member.receive_until(Type.ECHO_REPLY)
            member.expect_closed("a record played again")
        other.echo()
    target.unharmed()


def test_hostile_handshake_flood__good_client_is_still_served(lab):
    """Thousands of ClientHellos, and then silence: a good client is served all the while, during the flood and
    afterwards, and the arbiter keeps only some of the handshakes."""
    target = FloodTarget(lab)
    with target.probe("alpha") as probe:
        begin = qnet.preinit("alpha") + qnet.starttls() + probe.client_hello()

    def attack():
        count = 0

        def hello(probe):
            nonlocal count
            count += 1
            probe.send_raw(begin)
            if count % 600 == 0:
                target.served(f"after {count} ClientHellos")

        with target.crowd(_HANDSHAKES, hello):
            target.served("with the whole flood waiting")
            target.idle()
            target.served("with all of them silent")
            wait_for(
                "stalled handshakes to make room", lambda: target.open_files() - target.files <= _HANDSHAKES_KEPT, 40
            )

    target.rounds(attack, 2)
    target.unharmed()


class _Neighbours:
    """Connections that send a ClientHello and then nothing; each that is closed is replaced at once."""

    def __init__(self, target, count, source=""):
        self.target = target
        self.source = source
        with target.probe("alpha") as probe:
            self.begin = qnet.preinit("alpha") + qnet.starttls() + probe.client_hello()
        self.poll = select.poll()
        self.peers = {}
        self.ended = False
        for _ in range(count):
            self._add()
        self.thread = threading.Thread(target=self._run, daemon=True)

    def _add(self):
        peer = qnet.Probe(self.target.address, source=self.source)
        peer.send_raw(self.begin)
        self.peers[peer.socket.fileno()] = peer
        self.poll.register(peer.socket, select.POLLRDHUP)

    def _run(self):
        while not self.ended:
            for number, _ in self.poll.poll(100):
                self.poll.unregister(number)
                self.peers.pop(number).close()
                self._add()

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended = True
        self.thread.join()
        for peer in self.peers.values():
            peer.close()


def _gets_in(target, timeout_s):
    """Whether a client with the attacker's address is served before it gives up."""
    with contextlib.suppress(Failure), qnet.Probe(target.address, target.context("beta"), timeout_s=timeout_s) as probe:
        probe.join("beta", 1)
        return True
    return False


def test_hostile_neighbour__flood_from_a_nodes_address_does_not_lock_it_out(lab):
    """Handshakes from a node's own address, always more than are served within the node's timeout: the node still gets
    in."""
    target = FloodTarget(lab, "-s", "req", "-S", "max_handshakes=60")
    with _Neighbours(target, 400):
        target.served("while the flood comes from another address")
        assert any(
            _gets_in(target, timeout_s=3) for _ in range(5)
        ), "a node that shares the flood's address is not served"
    target.unharmed()


@pytest.mark.ci
def test_hostile_line__queued_client_is_served_when_another_handshake_stalls(lab):
    """More than half of the room for handshakes is always taken by silent ones from elsewhere, and a client from a
    crowded address has been queued since before they came: it is served as soon as one of them has stalled."""
    target = FloodTarget(lab, "-s", "req", "-S", "max_handshakes=20")
    with target.crowd(20, lambda probe: None), target.probe("alpha") as waiting:
        waiting.introduce("alpha")
        waiting.send(qnet.starttls())
        with _Neighbours(target, 14, lab.wires.address("arb", GOOD_NUMBER)):
            time.sleep(0.5)
            waiting.send_raw(waiting.client_hello())
            waiting.handshake()
            assert waiting.init(1).error == Error.NONE, "INIT after waiting in the queue"
    target.unharmed()


@pytest.mark.ci
def test_hostile_key_updates__endless_updates_delay_nobody_else(lab):
    """Members that update their keys for ever, with and without asking for an answer, or want to renegotiate: they are
    disconnected or refused, and nobody else waits."""
    target = FloodTarget(lab)
    certificate = lab.certificates / "probe" / "alpha.pem"

    def repeat(renegotiates, act):
        with target.probe() as probe:
            probe.introduce("alpha")
            probe.send(qnet.starttls())
            peer = libssl.Peer(probe.socket, certificate, renegotiates)
            assert peer.write(qnet.init(1) + qnet.lists([1])), "INIT over libssl"
            done = 0
            while done < _KEY_UPDATES and act(peer):
                done += 1
            target.served("during key updates")
            peer.close()
            return done

    def attack():
        for answer in (False, True):
            done = repeat(False, lambda peer, answer=answer: peer.update_keys(answer))
            assert done < _KEY_UPDATES, f"{_KEY_UPDATES} key updates in a row were taken"
        for _ in range(20):
            assert repeat(True, lambda peer: peer.renegotiate()) == 0, "renegotiations"
        # With messages between them they are legal, and must cost no more than messages.
        repeat(False, lambda peer: peer.update_keys(False) and peer.write(qnet.echo()) and False)

    target.rounds(attack, 2)
    target.unharmed()


def test_hostile_key_updates_at_once__other_cluster_is_still_served(lab):
    """Members who have prepared tens of thousands of key updates, with a byte of a message now and then, send them as
    fast as they can: another cluster is served."""
    target = FloodTarget(
        lab, "-s", "req", "-S", "init_timeout=3600000"
    )  # on a busy machine the preparation takes over a minute

    def prepare(probe):
        probe.introduce("alpha")
        probe.send(qnet.starttls())
        peer = libssl.Peer(probe.socket, lab.certificates / "probe" / "alpha.pem")
        peer.hold_back()
        for number in range(_KEY_UPDATES_AT_ONCE):
            assert (number % 30 > 0 or peer.write(b"\xff")) and peer.update_keys(), "libssl does not update its keys"
        return peer.held_back()

    with target.crowd(10, lambda probe: None) as probes:
        threads = [threading.Thread(target=probe.send_raw, args=(prepare(probe),)) for probe in probes]
        for thread in threads:
            thread.start()
        time.sleep(0.1)
        target.served("while they send")
        for thread in threads:
            thread.join()
    target.unharmed()


@pytest.mark.sanitized
def test_hostile_other_cluster__certificate_gives_no_access_to_it(lab):
    """The holder of alpha's certificate tries every trick to act in cluster beta; beta's members do not notice (P3)."""
    target = FloodTarget(lab)
    context = target.context("alpha")
    with target.member(1, "beta") as victim, target.member(2, "beta") as second:
        for member in (victim, second):
            member.send(qnet.lists([1, 2]))
            member.wait_vote(qnet.ACK)
        before = target.arbiter.listing("beta")
        # The other name from the start, and names that look like one or the other.
        for name in (
            "beta",
            "BETA",
            "beta\0alpha",
            "alpha\0beta",
            "alpha\0",
            "alpha.",
            "alpha ",
            " alpha",
            "*",
            "",
            "alph",
            "alphaa",
            "CN=alpha",
            "a" * 300,
        ):
            with target.probe("alpha") as probe:
                with contextlib.suppress(qnet.Closed):
                    probe.secure(name)
                    probe.send(qnet.init(1), qnet.lists([1]))
                probe.expect_closed(f"PREINIT for {name!r} with alpha's certificate")
        # One name for the certificate, another for INIT, at every point where PREINIT can be sent.
        with target.probe("alpha") as probe:
            probe.introduce("alpha")
            probe.send(qnet.preinit("beta"))
            probe.expect_error(Error.UNEXPECTED)
            probe.send_raw(qnet.starttls() + probe.client_hello())
            probe.handshake()
            probe.send(qnet.preinit("beta"))
            probe.expect_error(Error.UNEXPECTED)
            init = qnet.init(1)
            probe.send(qnet.message(Type.INIT, init[qnet.HEADER_SIZE :], qnet.tlv(Option.CLUSTER_NAME, b"beta")))
            assert probe.expect(Type.INIT_REPLY).error == Error.NONE, "INIT into alpha"
            probe.send(qnet.preinit("beta"))
            probe.expect_error(Error.UNEXPECTED)
            probe.send(qnet.lists([1, 2], ring=(1, 99)))
            for seq in range(1, 20):
                probe.send(qnet.message(Type.VOTE_INFO_REPLY, qnet.u32(Option.SEQ, seq)))
            probe.echo()
            assert target.arbiter.nodes_connected("alpha") == [1], "nodes of alpha"
        # A TLS session of alpha's, resumed for beta.
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            context = target.context("alpha", version)
            with target.probe("alpha", version) as probe:
                probe.join("alpha", 1).echo()
                session = probe.tls.session
            with target.probe("alpha", version) as probe:
                probe.introduce("beta")
                probe.tls = context.wrap_bio(probe.incoming, probe.outgoing, session=session)
                probe.send_raw(qnet.starttls())
                with contextlib.suppress(qnet.Closed):
                    probe.handshake()
                    probe.send(qnet.init(1))
                probe.expect_closed("a session of alpha's used for beta")
        for member in (victim, second):
            member.echo()
        assert target.arbiter.listing("beta") == before, "what the arbiter knows of beta"
    target.unharmed()
