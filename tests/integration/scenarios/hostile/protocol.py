# SPDX-License-Identifier: BSD-3-Clause
"""Peers that break the protocol: wrong order, wrong lengths, damaged bytes, excessive lists. Each may harm only
itself; a good client is served all the while, and afterwards the arbiter is as before."""

import random
import struct

import pytest

from lab import qnet
from lab.qnet import Error, Option, Type
from lab.flood import FloodTarget, sanitized

pytestmark = pytest.mark.busy

_MIB = 1 << 20


@pytest.mark.sanitized
def test_hostile_plain_text_where_tls_is_required__is_refused(lab):
    """Arbiter -s req: every message type in plain text, before and after PREINIT, is refused with TLS_REQUIRED (or an
    error that comes first); the connection stays open and may still start TLS."""
    target = FloodTarget(lab)
    for introduced in (False, True):
        for kind, data in qnet.every_request().items():
            if kind in (Type.PREINIT, Type.STARTTLS):
                continue
            with target.probe() as probe:
                if introduced:
                    probe.introduce("alpha")
                probe.send(data)
                probe.expect_error(Error.TLS_REQUIRED)
    for kind in Type:
        with target.probe() as probe:
            probe.introduce("alpha")
            probe.send(qnet.message(kind, qnet.u32(Option.SEQ, 5)) * 3)
            if kind == Type.STARTTLS:
                probe.expect_closed("STARTTLS and then plain text")
                continue
            for _ in range(3):
                assert probe.receive().type == Type.SERVER_ERROR, f"answer to {kind.name}"
    with target.probe("alpha") as probe:
        probe.send(qnet.init(1))
        probe.expect_error(Error.TLS_REQUIRED)
        probe.join("alpha", 1).echo()
    assert target.arbiter.nodes_connected("alpha") == [], "nodes after the attack"
    target.unharmed()


@pytest.mark.sanitized
def test_hostile_second_introduction__repeated_init_changes_nothing(lab):
    """PREINIT, STARTTLS or INIT a second time, at any point, changes nothing for the sender or for others (P2, P3)."""
    target = FloodTarget(lab)
    with target.member(2) as other, target.member(1) as member:
        other.send(qnet.lists([1, 2]))
        member.send(qnet.lists([1, 2]))
        other.wait_vote(qnet.ACK)
        before = target.arbiter.listing("alpha", "-v")
        for data, error in (
            (qnet.preinit("beta"), Error.UNEXPECTED),
            (qnet.preinit("alpha"), Error.UNEXPECTED),
            (qnet.starttls(), Error.UNEXPECTED),
        ):
            member.send(data)
            assert member.receive_until(Type.SERVER_ERROR).error == error, "error"
        for options in ({"algorithm": 3}, {"algorithm": 0}, {"tie_breaker": (2, 0)}, {"heartbeat_ms": 1000}, {}):
            for node_id in (1, 2, 77):
                member.send(qnet.init(node_id, ring=(9, 9), **options))
                assert member.receive_until(Type.INIT_REPLY).error == Error.DUPLICATE_NODE_ID, "error of INIT"
        member.send(qnet.node_list(qnet.MEMBERSHIP, [1, 2], 40))
        assert member.receive_until(Type.NODE_LIST_REPLY).number(Option.SEQ) == 40, "list after that"
        member.echo()
        other.echo()
        assert target.arbiter.listing("alpha", "-v") == before, "what the arbiter knows"
        target.served("with such a member")
    for stage in ("introduced", "secured"):
        with target.probe("alpha") as probe:
            probe.introduce("alpha") if stage == "introduced" else probe.secure("alpha")
            probe.send(qnet.preinit("beta"))
            probe.expect_error(Error.UNEXPECTED)
            if stage == "secured":
                probe.send(qnet.starttls())
                probe.expect_error(Error.UNEXPECTED)
                assert probe.init(5).error == Error.NONE, "INIT after the refused ones"
                assert target.arbiter.nodes_connected("alpha") == [5], "nodes of the cluster of the first PREINIT"
                assert target.arbiter.nodes_connected("beta") == [], "nodes of the cluster of the second PREINIT"
    target.unharmed()


@pytest.mark.sanitized
def test_hostile_duplicate_node_ids__are_refused_and_the_first_node_keeps_its_vote(lab):
    """Hundreds of connections that claim the id of a live node: refused, the first one keeps its vote."""
    target = FloodTarget(lab)
    with target.member(1) as member:
        member.send(qnet.lists([1]))
        member.wait_vote(qnet.ACK)
        before = target.arbiter.listing("alpha")
        for i in range(200):
            with target.probe("alpha") as probe:
                probe.secure("alpha")
                assert probe.init(1).error == Error.DUPLICATE_NODE_ID, "INIT of a duplicate"
                probe.send(qnet.lists([1]))
                probe.expect_error(Error.INIT_REQUIRED)
                if i == 100:
                    target.served("with duplicates")
        member.echo()
        assert target.arbiter.listing("alpha") == before, "what the arbiter knows"
    target.unharmed()


@pytest.mark.check
@pytest.mark.sanitized
def test_hostile_truncated_messages__do_not_harm_the_arbiter(lab):
    """Every message type truncated after every byte, then closed: in plain text before anything else and after PREINIT,
    and inside TLS by a member."""
    target = FloodTarget(lab)
    for data in qnet.every_request().values():
        for size in range(1, len(data)):
            with target.probe() as probe:
                probe.send(data[:size])
        target.served("after truncated messages")
    for kind, data in qnet.every_request().items():
        for size in range(1, len(data), 1 if len(data) < 40 else 7):
            with target.probe("alpha") as probe:
                probe.join("alpha", 1 if kind != Type.INIT else 3)
                probe.send(data[:size])
    assert target.arbiter.nodes_connected("alpha") == [], "nodes after the attack"
    target.unharmed()


@pytest.mark.sanitized
def test_hostile_shortened_bodies__each_gets_an_answer_or_an_error(lab):
    """Every message type from a member with the body truncated at every byte and the length adjusted: an answer or
    an error to each, in order, and the connection stays open."""
    target = FloodTarget(lab)
    with target.member(1) as member, target.member(2) as other:
        for data in qnet.every_request().values():
            for size in range(len(data) - qnet.HEADER_SIZE):
                member.send(data[:2], struct.pack(">I", size), data[qnet.HEADER_SIZE : qnet.HEADER_SIZE + size])
            member.echo()
        other.echo()
        target.served("after shortened bodies")
    target.unharmed()


@pytest.mark.sanitized
def test_hostile_corrupted_bytes__harm_only_the_sender(lab):
    """Each byte of each message set to other values, sent by a member and followed by an echo; if the length is
    damaged, the connection is just closed."""
    target = FloodTarget(lab)
    chance = random.Random(1)
    node_id = 10
    member = target.member(node_id)
    for data in qnet.every_request(node_id=10).values():
        for at in range(len(data)):
            for value in {0, 0xFF, data[at] ^ 1, data[at] ^ 0x80, chance.randrange(256)} - {data[at]}:
                member.send(data[:at] + bytes([value]) + data[at + 1 :])
                if 2 <= at < qnet.HEADER_SIZE:
                    member.close()
                    member = target.probe("alpha")
                    member.secure("alpha")
                    member.init(node_id)
            if not 2 <= at < qnet.HEADER_SIZE:
                member.echo()
    target.served("during corruption")
    member.close()
    target.unharmed()


@pytest.mark.sanitized
def test_hostile_lengths_and_unknown_types__are_skipped_without_being_stored(lab):
    """Announced lengths of up to 4 GiB, for known and unknown types, and up to megabytes of such bodies: nothing is
    kept, and the message after a skipped one is answered."""
    target = FloodTarget(lab)
    zeros = bytes(65536)
    for kind in (*Type, 18, 99, 0xFFFF):
        for size in (0x7FFFFFFF, 0xFFFFFFFF, 0xFFFFFFFA, 32763):
            with target.probe() as probe:
                probe.send_raw(struct.pack(">HI", kind, size) + zeros[:1000])
    with target.crowd(50, lambda probe: probe.send_raw(struct.pack(">HI", 10, 0xFFFFFFFF))) as peers:
        for _ in range(16):
            for peer in peers:
                peer.send_raw(zeros)
        target.served("while 50 peers send endless messages")
    with target.probe() as probe:
        for kind, size, error in (
            (99, 0, Error.UNSUPPORTED_MESSAGE),
            (99, 16 * _MIB, Error.UNSUPPORTED_MESSAGE),
            (18, 1, Error.UNSUPPORTED_MESSAGE),
            (10, 32763, Error.TOO_LONG),
            (0, 4 * _MIB, Error.TOO_LONG),
        ):
            probe.send_raw(struct.pack(">HI", kind, size) + bytes(size))
            probe.expect_error(error)
        probe.introduce("alpha")
    with target.member(1) as member:
        for kind in (18, 99, 0xFFFF):
            member.send(struct.pack(">HI", kind, _MIB) + bytes(_MIB))
            assert member.receive_until(Type.SERVER_ERROR).error == Error.UNSUPPORTED_MESSAGE, "error"
        member.send(struct.pack(">HI", Type.ECHO_REQUEST, 0xFFFFFFFF) + bytes(_MIB))
        target.served("while a member sends an endless message")
    target.unharmed()


_BAD_TLVS = (
    b"",
    b"\0",
    b"\0\0\0",
    b"\0\0\0\4",
    b"\0\0\xff\xff\0\0\0\1",
    b"\0\x11\0\0",
    b"\0\x11\0\3\0\x09\0",
    qnet.tlv(Option.SEQ, b"\0" * 3),
    qnet.tlv(Option.SEQ, b"\0" * 5),
    qnet.tlv(Option.RING_ID, b"\0" * 11),
    qnet.u8(Option.LIST_TYPE, 4),
    qnet.u8(Option.VOTE, 0),
    qnet.u8(Option.QUORATE, 2),
    qnet.u8(Option.HEURISTICS, 3),
    qnet.u8(Option.KEEP_ACTIVE_PARTITION, 2),
    qnet.tlv(Option.TIE_BREAKER, b"\0\0\0\0\0"),
    qnet.tlv(Option.SUPPORTED_MESSAGES, b"\0"),
    qnet.node(0),
    qnet.tlv(Option.NODE_INFO, qnet.u8(Option.NODE_STATE, 9)),
    qnet.tlv(Option.NODE_INFO, qnet.node(1)),
    qnet.tlv(Option.NODE_INFO, qnet.u32(Option.NODE_ID, 1) + b"\0"),
)


@pytest.mark.sanitized
def test_hostile_malformed_tlvs__get_errors_and_cost_no_vote(lab):
    """Members whose TLVs are malformed, nested wrongly, missing or too many: an error for each message, and no vote is
    lost."""
    target = FloodTarget(lab)
    with target.member(1) as member, target.member(2) as other:
        for peer in (member, other):
            peer.send(qnet.lists([1, 2]))
            peer.wait_vote(qnet.ACK)
        before = target.arbiter.votes("alpha")
        requests = [kind for kind in qnet.every_request() if kind not in (Type.PREINIT, Type.STARTTLS, Type.INIT)]
        for kind in requests:
            for bad in _BAD_TLVS:
                member.send(qnet.message(kind, bad))
                assert member.receive_until(Type.SERVER_ERROR).error == Error.DECODING, f"{kind.name} with {bad.hex()}"
            for lacking in (qnet.u32(1000, 1), qnet.u32(Option.NODE_ID, 1)):
                member.send(qnet.message(kind, lacking))
            member.send(qnet.message(kind, *[qnet.tlv(2000 + i, b"") for i in range(2000)]))
            member.send(qnet.message(kind, qnet.u32(Option.SEQ, 1) * 3000))
            member.echo()
        other.echo()
        assert target.arbiter.votes("alpha") == before, "votes"
        target.served("after malformed TLVs")
    target.unharmed()


@pytest.mark.sanitized
def test_hostile_node_lists__are_limited_and_affect_nobody_else(lab):
    """Huge, empty and absurd node lists, and thousands of node ids in one cluster: lists and cluster have a limit, and
    neither affects the other members or another cluster."""
    target = FloodTarget(lab)
    with target.member(1) as good, target.member(2) as evil:
        for peer in (good, evil):
            peer.send(qnet.lists([1, 2]))
            peer.wait_vote(qnet.ACK)
        most = [i + 1 for i in range(2700)]
        kinds = (qnet.CONFIG, qnet.CHANGED_CONFIG, qnet.MEMBERSHIP, qnet.QUORUM)
        for _ in range(20):
            for kind in kinds:
                for ids in (most[:1600], [], [2] * 1600, [0xFFFFFFFF, 2], most[2:129]):
                    evil.send(qnet.node_list(kind, ids, ring=(1, 1)))
            evil.echo()
        good.echo()
        target.served("during absurd lists")
    # A lone member, so that it gets what it asks for: as many ids as are allowed, again and again.
    with target.member(1) as member:
        for i in range(50):
            member.send(qnet.lists(range(1, 129), ring=(1, 10 + i)))
            member.echo()
    target.rounds(lambda: _overfill(target), 2)
    target.unharmed()


def _overfill(target):
    """More nodes in one cluster than it may have."""
    peers = [target.probe("alpha") for _ in range(136)]
    refused = 0
    for node_id, peer in enumerate(peers, 1):
        peer.secure("alpha")
        peer.send(qnet.init(node_id))
        try:
            assert peer.receive().error == Error.NONE, "INIT"
            peer.send(qnet.lists(range(1, 129)))
        except qnet.Closed:
            refused += 1
    assert refused == 8, "nodes beyond max_nodes_per_cluster"
    target.served("with a cluster that is full")
    for peer in peers:
        peer.close()


def test_hostile_expensive_decisions__do_not_delay_other_clusters(lab):
    """A whole cluster of members whose lists have nothing in common, each as long as allowed, and keep changing:
    the arbiter decides on every change, and nobody else waits for it."""
    target = FloodTarget(lab, growth_kib=4096)  # the reports of 128 nodes
    victim = target.member(1, "beta")
    members = []
    for node_id in range(1, 129):
        members.append(target.probe("alpha").join("alpha", node_id, algorithm=qnet.LMS, heartbeat_ms=120000))
        members[-1].send(qnet.lists([node_id] + [1000 * node_id + i for i in range(1, 128)], ring=(node_id, 1)))
        members[-1].send(qnet.node_list(qnet.MEMBERSHIP, [node_id, 1000 * node_id], ring=(node_id, 2)))
    target.served("with lists that have nothing in common")
    changes = [
        qnet.message(Type.HEURISTICS_CHANGE, qnet.u32(Option.SEQ, 9), qnet.u8(Option.HEURISTICS, 1 + i % 2))
        for i in range(100)
    ]
    for member in members:
        member.send(*changes)
    before_s = target.arbiter.process.cpu_s()
    victim.echo()
    worked_s = target.arbiter.process.cpu_s() - before_s
    assert worked_s < (
        2.5 if sanitized() else 0.5
    ), f"the arbiter worked for {worked_s:.2f} s before it answered a member of another cluster"
    log_size = len(target.arbiter.log)
    assert log_size < 1000000, f"{log_size} bytes of log"
    for member in [victim, *members]:
        member.close()
    target.idle()
    target.unharmed()


@pytest.mark.sanitized
def test_hostile_incomplete_sessions__do_not_harm_the_arbiter(lab):
    """Clients that have not reported yet, or that repeat INIT, do not disturb the arbiter."""
    target = FloodTarget(lab)
    for tie_breaker in ((1, 0), (2, 0), (3, 1)):
        for leaver_has_lists in (False, True):
            with target.member(1, tie_breaker=tie_breaker) as stays:
                with target.member(2, tie_breaker=tie_breaker) as leaves:
                    if leaver_has_lists:
                        leaves.send(qnet.lists([1, 2]))
                    leaves.echo()
                stays.echo()
                stays.echo()
    for first in range(4):
        for second in range(4):
            with target.member(1, algorithm=first) as member:
                assert member.init(1, algorithm=second).error == Error.DUPLICATE_NODE_ID, "second INIT"
                member.send(qnet.lists([1, 2]))
                member.send(
                    qnet.message(Type.HEURISTICS_CHANGE, qnet.u32(Option.SEQ, 9), qnet.u8(Option.HEURISTICS, 1))
                )
                member.echo()
    target.unharmed()
