# SPDX-License-Identifier: BSD-3-Clause
"""The qnet protocol for a peer that may misbehave: a codec and a probe client.

    probe = Probe(address, context=identity.context())     TCP connection
    probe.join("alpha", 1)                                  PREINIT, STARTTLS, handshake, INIT; checks INIT_REPLY
    probe.echo()                                            one echo there and back

A `Probe` sends whatever bytes it is given. TLS runs over memory, so the test decides what leaves in one segment,
and can damage records on their way.
"""

from __future__ import annotations

import enum
import socket
import ssl
import struct
from collections.abc import Collection
from typing import Any

from .wait import Failure, check_equal

PORT = 5403
HEADER_SIZE = 6
TIMEOUT_S = 10
"""For any single answer; tests that care about speed measure it themselves."""


class Type(enum.IntEnum):
    """Message types."""

    PREINIT = 0
    PREINIT_REPLY = 1
    STARTTLS = 2
    INIT = 3
    INIT_REPLY = 4
    SERVER_ERROR = 5
    SET_OPTION = 6
    SET_OPTION_REPLY = 7
    ECHO_REQUEST = 8
    ECHO_REPLY = 9
    NODE_LIST = 10
    NODE_LIST_REPLY = 11
    ASK_FOR_VOTE = 12
    ASK_FOR_VOTE_REPLY = 13
    VOTE_INFO = 14
    VOTE_INFO_REPLY = 15
    HEURISTICS_CHANGE = 16
    HEURISTICS_CHANGE_REPLY = 17


class Option(enum.IntEnum):
    """TLV types."""

    SEQ = 0
    CLUSTER_NAME = 1
    SUPPORTED_MESSAGES = 4
    SUPPORTED_OPTIONS = 5
    ERROR = 6
    NODE_ID = 9
    ALGORITHM = 11
    HEARTBEAT = 12
    RING_ID = 13
    CONFIG_VERSION = 14
    NODE_STATE = 16
    NODE_INFO = 17
    LIST_TYPE = 18
    VOTE = 19
    QUORATE = 20
    TIE_BREAKER = 21
    HEURISTICS = 22
    KEEP_ACTIVE_PARTITION = 23


class Error(enum.IntEnum):
    """Error codes."""

    NONE = 0
    TLS_REQUIRED = 3
    UNSUPPORTED_MESSAGE = 4
    TOO_LONG = 5
    PREINIT_REQUIRED = 6
    MISSING_OPTION = 7
    UNEXPECTED = 8
    DECODING = 9
    INIT_REQUIRED = 11
    DUPLICATE_NODE_ID = 17
    INVALID_CONFIG_LIST = 18
    INVALID_MEMBERSHIP_LIST = 19


ACK, NACK = 1, 2
FFSPLIT, LMS = 1, 3
CONFIG, CHANGED_CONFIG, MEMBERSHIP, QUORUM = range(4)


def tlv(option: int, value: bytes) -> bytes:
    """One TLV; the value as bytes."""
    return struct.pack(">HH", option, len(value)) + value


def u8(option: int, value: int) -> bytes:
    return tlv(option, struct.pack(">B", value))


def u16(option: int, value: int) -> bytes:
    return tlv(option, struct.pack(">H", value))


def u32(option: int, value: int) -> bytes:
    return tlv(option, struct.pack(">I", value))


def message(kind: int, *tlvs: bytes) -> bytes:
    """A message of these TLVs."""
    body = b"".join(tlvs)
    return struct.pack(">HI", kind, len(body)) + body


def ring_id(node_id: int, number: int) -> bytes:
    return tlv(Option.RING_ID, struct.pack(">IQ", node_id, number))


def preinit(cluster: str, seq: int = 1, can_wait: bool = False) -> bytes:
    return message(
        Type.PREINIT,
        u32(Option.SEQ, seq),
        tlv(Option.CLUSTER_NAME, cluster.encode()),
        tlv(0x5105, b"") if can_wait else b"",
    )


def starttls(seq: int = 2) -> bytes:
    return message(Type.STARTTLS, u32(Option.SEQ, seq))


def init(
    node_id: int,
    seq: int = 3,
    algorithm: int = FFSPLIT,
    heartbeat_ms: int = 8000,
    ring: tuple[int, int] = (1, 1),
    tie_breaker: tuple[int, int] = (1, 0),
) -> bytes:
    """INIT as the upstream device sends it."""
    return message(
        Type.INIT,
        u32(Option.SEQ, seq),
        tlv(Option.SUPPORTED_MESSAGES, struct.pack(">18H", *range(18))),
        tlv(Option.SUPPORTED_OPTIONS, struct.pack(">24H", *range(24))),
        u32(Option.NODE_ID, node_id),
        u16(Option.ALGORITHM, algorithm),
        u32(Option.HEARTBEAT, heartbeat_ms),
        tlv(Option.TIE_BREAKER, struct.pack(">BI", *tie_breaker)),
        ring_id(*ring),
    )


def echo(seq: int = 1, padding: int = 0) -> bytes:
    """ECHO_REQUEST, with an unknown TLV of that many bytes if not 0."""
    return message(Type.ECHO_REQUEST, u32(Option.SEQ, seq), *([tlv(1000, bytes(padding))] if padding else []))


def node(node_id: int, state: int | None = None) -> bytes:
    return tlv(
        Option.NODE_INFO, u32(Option.NODE_ID, node_id) + (b"" if state is None else u8(Option.NODE_STATE, state))
    )


def node_list(kind: int, ids: Collection[int], seq: int = 4, ring: tuple[int, int] = (1, 1)) -> bytes:
    """NODE_LIST of any kind."""
    extra = [ring_id(*ring)] if kind == MEMBERSHIP else [u8(Option.QUORATE, 1)] if kind == QUORUM else []
    states = 1 if kind == QUORUM else None
    return message(
        Type.NODE_LIST, u32(Option.SEQ, seq), u8(Option.LIST_TYPE, kind), *extra, *[node(i, states) for i in ids]
    )


def lists(ids: Collection[int], ring: tuple[int, int] = (1, 1)) -> bytes:
    """What a device sends after INIT_REPLY."""
    return node_list(CONFIG, ids, 4) + node_list(MEMBERSHIP, ids, 5, ring) + node_list(QUORUM, ids, 6)


def every_request(cluster: str = "alpha", node_id: int = 1) -> dict[Type, bytes]:
    """One good message of every type a client sends: {type: bytes}."""
    return {
        Type.PREINIT: preinit(cluster),
        Type.STARTTLS: starttls(),
        Type.INIT: init(node_id),
        Type.SET_OPTION: message(
            Type.SET_OPTION, u32(Option.SEQ, 7), u32(Option.HEARTBEAT, 8000), u8(Option.KEEP_ACTIVE_PARTITION, 1)
        ),
        Type.ECHO_REQUEST: echo(),
        Type.NODE_LIST: message(
            Type.NODE_LIST,
            u32(Option.SEQ, 8),
            u8(Option.LIST_TYPE, MEMBERSHIP),
            ring_id(1, 1),
            tlv(Option.CONFIG_VERSION, struct.pack(">Q", 7)),
            node(1, 1),
            node(2),
            u8(Option.HEURISTICS, 1),
        ),
        Type.ASK_FOR_VOTE: message(Type.ASK_FOR_VOTE, u32(Option.SEQ, 9)),
        Type.VOTE_INFO_REPLY: message(Type.VOTE_INFO_REPLY, u32(Option.SEQ, 1)),
        Type.HEURISTICS_CHANGE: message(Type.HEURISTICS_CHANGE, u32(Option.SEQ, 10), u8(Option.HEURISTICS, 1)),
    }


class Message:
    """A message received: `type`, `raw`, and the last value of each TLV as bytes in `options`."""

    def __init__(self, raw: bytes) -> None:
        self.raw = raw
        self.type = Type(struct.unpack_from(">H", raw)[0])
        self.options = {}
        at = HEADER_SIZE
        while at < len(raw):
            option, size = struct.unpack_from(">HH", raw, at)
            self.options[option] = raw[at + 4 : at + 4 + size]
            at += 4 + size

    def number(self, option: int) -> int | None:
        """An integer value, None if it is not there."""
        value = self.options.get(option)
        return None if value is None else int.from_bytes(value, "big")

    @property
    def error(self) -> int | None:
        return self.number(Option.ERROR)

    @property
    def vote(self) -> int | None:
        return self.number(Option.VOTE)

    def __repr__(self) -> str:
        return f"{self.type.name}({self.raw[HEADER_SIZE:HEADER_SIZE + 60].hex(' ')})"


class Closed(Failure):
    """The arbiter has closed the connection."""


class Probe:
    """One connection. Without `context` it can only speak plain text. `close` or `reset` ends it."""

    def __init__(
        self,
        address: str,
        context: ssl.SSLContext | None = None,
        source: str = "",
        port: int = PORT,
        timeout_s: float = TIMEOUT_S,
    ) -> None:
        self.context = context
        self.tls: ssl.SSLObject | None = None
        self.incoming = ssl.MemoryBIO()
        self.outgoing = ssl.MemoryBIO()
        self.received = b""
        self.timeout_s = timeout_s
        self.echoes = 0xEC000000
        self.socket = socket.create_connection((address, port), timeout_s, (source, 0) if source else None)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def __enter__(self) -> Probe:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """FIN, without close_notify."""
        self.socket.close()

    def reset(self) -> None:
        """RST."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.socket.close()

    # ---- bytes ----

    def send_raw(self, data: bytes) -> None:
        """Send bytes as they are on the wire; a lost connection is noticed when reading."""
        try:
            self.socket.sendall(data)
        except (BrokenPipeError, ConnectionResetError):
            pass

    def seal(self, data: bytes) -> bytes:
        """Send bytes as TLS records (in plain text: unchanged)."""
        if self.tls is None:
            return data
        self.tls.write(data)
        return self.outgoing.read()

    def send(self, *data: bytes) -> None:
        self.send_raw(self.seal(b"".join(data)))

    def _receive_raw(self) -> bytes:
        """Bytes from the socket; `Closed` at their end."""
        try:
            data = self.socket.recv(65536)
        except ConnectionResetError:
            data = b""
        except TimeoutError:
            raise Failure(f"no answer within {self.timeout_s} s") from None
        if not data:
            raise Closed("the arbiter closed the connection")
        return data

    def _receive_more(self) -> None:
        if self.tls is None:
            self.received += self._receive_raw()
            return
        while True:
            try:
                data = self.tls.read(65536)
            except ssl.SSLWantReadError:
                self.incoming.write(self._receive_raw())
                continue
            except ssl.SSLError as error:
                raise Closed(f"the arbiter has ended TLS: {error}") from None
            if not data:
                raise Closed("the arbiter has sent close_notify")
            self.received += data
            return

    def receive(self) -> Message:
        """The next message."""
        size = None
        while size is None or len(self.received) < size:
            if size is None and len(self.received) >= HEADER_SIZE:
                size = HEADER_SIZE + struct.unpack_from(">HI", self.received)[1]
                continue
            self._receive_more()
        raw, self.received = self.received[:size], self.received[size:]
        return Message(raw)

    def receive_until(self, kind: int) -> Message:
        """The next message of that type; the others before it are dropped."""
        while True:
            answer = self.receive()
            if answer.type == kind:
                return answer

    def expect(self, kind: int) -> Message:
        answer = self.receive()
        check_equal(answer.type, kind, f"type of the answer {answer}")
        return answer

    def expect_error(self, error: int) -> Message:
        """A SERVER_ERROR with that code."""
        answer = self.receive()
        check_equal((answer.type, answer.error), (Type.SERVER_ERROR, error), f"answer {answer}")
        return answer

    def expect_closed(self, what: str) -> str:
        """Check that no further message comes and the connection ends. Returns how, in words."""
        try:
            answer = self.receive()
        except Closed as closed:
            return str(closed)
        raise Failure(f"{what}: the arbiter answered {answer} instead of closing")

    # ---- conversations ----

    def client_hello(self) -> bytes:
        """Begin TLS on this side; returns the ClientHello, which the caller must send."""
        self.tls = self.context.wrap_bio(self.incoming, self.outgoing, server_side=False)
        try:
            self.tls.do_handshake()
        except ssl.SSLWantReadError:
            pass
        return self.outgoing.read()

    def handshake(self) -> None:
        """Continue until TLS is complete on this side; `Closed` if it fails."""
        while True:
            try:
                self.tls.do_handshake()
                break
            except ssl.SSLWantReadError:
                self.send_raw(self.outgoing.read())
                self.incoming.write(self._receive_raw())
            except ssl.SSLError as error:
                self.send_raw(self.outgoing.read())
                raise Closed(f"TLS handshake: {error}") from None
        self.send_raw(self.outgoing.read())

    def introduce(self, cluster: str) -> Message:
        """PREINIT and its reply."""
        self.send(preinit(cluster))
        return self.expect(Type.PREINIT_REPLY)

    def secure(self, cluster: str) -> None:
        """PREINIT, STARTTLS, handshake."""
        self.introduce(cluster)
        self.send_raw(starttls() + self.client_hello())
        self.handshake()

    def init(self, node_id: int, **options: Any) -> Message:
        """INIT; returns its reply."""
        self.send(init(node_id, **options))
        return self.expect(Type.INIT_REPLY)

    def join(self, cluster: str, node_id: int, **options: Any) -> Probe:
        """Everything up to a good INIT_REPLY."""
        if self.context is None:
            self.introduce(cluster)
        else:
            self.secure(cluster)
        check_equal(self.init(node_id, **options).error, Error.NONE, "error in INIT_REPLY")
        return self

    def echo(self) -> None:
        """One echo there and back, with its own number; whatever comes before it is dropped."""
        self.echoes += 1
        self.send(echo(self.echoes))
        while self.receive_until(Type.ECHO_REPLY).number(Option.SEQ) != self.echoes:
            pass

    def confirm(self, vote_info: Message) -> None:
        """Tell the arbiter that this VOTE_INFO has taken effect."""
        self.send(message(Type.VOTE_INFO_REPLY, u32(Option.SEQ, vote_info.number(Option.SEQ))))

    def wait_vote(self, vote: int) -> Message:
        """Wait for VOTE_INFO with this vote, and confirm each one."""
        while True:
            answer = self.receive_until(Type.VOTE_INFO)
            self.confirm(answer)
            if answer.vote == vote:
                return answer
