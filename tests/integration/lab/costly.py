# SPDX-License-Identifier: BSD-3-Clause
"""Certificates and ClientHellos that exceed the limits of common/tls/vetting.h. The certificates are not signed."""

from __future__ import annotations

import struct
from collections.abc import Iterable, Sequence
from typing import Any

_PRIME = 2**256 - 2**224 + 2**192 + 2**96 - 1  # that of P-256
_X = 0
"""Of a point on the curve y^2 = x^3 + x + 1."""


def _der(tag: int, *parts: bytes) -> bytes:
    body = b"".join(parts)
    if len(body) < 128:
        return bytes([tag, len(body)]) + body
    width = 1 if len(body) < 256 else 2
    return bytes([tag, 0x80 + width]) + len(body).to_bytes(width, "big") + body


def _sequence(*parts: bytes) -> bytes:
    return _der(0x30, *parts)


def _integer(value: int) -> bytes:
    return _der(2, value.to_bytes(value.bit_length() // 8 + 1, "big"))


def _x962(*arcs: int) -> bytes:
    """An object identifier of ANSI X9.62."""
    return _der(6, b"\x2a\x86\x48\xce\x3d", bytes(arcs))


def _certificate(curve: bytes, point: bytes, issuer: bytes = b"", extensions: bytes = b"") -> bytes:
    key = _sequence(_sequence(_x962(2, 1), curve), _der(3, b"\0", point))
    algorithm, validity = _sequence(_x962(4, 3, 2)), _sequence(_der(0x17, b"260101000000Z") * 2)
    signed = _sequence(
        _der(0xA0, _integer(2)), _integer(1), algorithm, _sequence(issuer), validity, _sequence(), key, extensions
    )
    return _sequence(signed, algorithm, _der(3, b"\0"))


def own_curve() -> bytes:
    """A key with explicit curve parameters."""
    point = b"\2" + _X.to_bytes((_PRIME.bit_length() + 7) // 8, "big")
    field = _sequence(_x962(1, 1), _integer(_PRIME))
    return _certificate(
        _sequence(_integer(1), field, _sequence(_der(4, b"\1") * 2), _der(4, point), _integer(_PRIME)), point
    )


def named_curve(**parts: Any) -> bytes:
    """A key on P-256, which is within the limits."""
    return _certificate(_x962(3, 1, 7), b"\2" + bytes(32), **parts)


def relative_points() -> bytes:
    """A CRL distribution point that is relative to the issuer."""
    issuer = _der(0x31, _sequence(_der(6, b"\x55\4\3"), _der(12, b"x")))
    points = _sequence(_sequence(_der(0xA0, _der(0xA1))))
    return named_curve(
        issuer=issuer, extensions=_der(0xA3, _sequence(_sequence(_der(6, b"\x55\x1d\x1f"), _der(4, points))))
    )


def long_name() -> bytes:
    """One name attribute more than the limit."""
    return named_curve(issuer=_der(0x31, _sequence(_der(6, b"\x01"), _der(12, b""))) * 201)


def _sized(data: bytes) -> bytes:
    return len(data).to_bytes(3, "big") + data


def records(certificates: Iterable[bytes]) -> bytes:
    """The message Certificate of TLS 1.2, which is not encrypted."""
    return _in_records(b"\x0b" + _sized(_sized(b"".join(_sized(one) for one in certificates))))


def hello(groups: Sequence[int], shares: Sequence[tuple[int, bytes]], ca_certs: int = 1) -> bytes:
    """A ClientHello of TLS 1.3 with these supported groups and (group, key share), which names so many CAs."""

    def vector(data):
        return struct.pack(">H", len(data)) + data

    def tagged(pairs):
        return vector(b"".join(struct.pack(">H", tag) + vector(data) for tag, data in pairs))

    extensions = tagged(
        [
            (10, vector(struct.pack(f">{len(groups)}H", *groups))),
            (13, vector(b"\4\3\x08\4")),
            (43, b"\2\3\4"),
            (47, vector(vector(_sequence()) * ca_certs)),
            (51, tagged(shares)),
        ]
    )
    return _in_records(b"\1" + _sized(b"\3\3" + bytes(33) + vector(b"\x13\1") + b"\1\0" + extensions))


def _in_records(message: bytes) -> bytes:
    pieces = [message[at : at + 16000] for at in range(0, len(message), 16000)]
    return b"".join(struct.pack(">BHH", 22, 0x0303, len(piece)) + piece for piece in pieces)
