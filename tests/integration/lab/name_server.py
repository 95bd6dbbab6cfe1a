#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""name_server.py FILE: a name server on 127.0.0.1 that gives the same answer for every name, read from FILE each time:
IP addresses, "unknown" (there is no such name), or "silent" (no answer). With "no-aaaa " before the addresses, it
ignores questions for AAAA records, as some routers do. Prints a line for each question."""

from __future__ import annotations

import ipaddress
import pathlib
import socket
import struct
import sys

_TYPES = {4: 1, 6: 28}
"""The record types A and AAAA, by IP version."""
_CLASS_IN, _TTL_S = 1, 0
_ANSWER, _NO_SUCH_NAME = 0x8180, 0x8183


def _question(datagram: bytes) -> tuple[bytes, int]:
    """(the question's bytes, its type)."""
    end = 12
    while datagram[end]:
        end += 1 + datagram[end]
    return datagram[12 : end + 5], struct.unpack_from(">H", datagram, end + 1)[0]


def _reply(datagram: bytes, says: str) -> bytes:
    question, kind = _question(datagram)
    flags = _NO_SUCH_NAME if says == "unknown" else _ANSWER
    addresses = map(ipaddress.ip_address, says.split() if flags == _ANSWER else [])
    answers = [
        struct.pack(">HHHIH", 0xC00C, kind, _CLASS_IN, _TTL_S, len(address.packed)) + address.packed
        for address in addresses
        if _TYPES[address.version] == kind
    ]
    return datagram[:2] + struct.pack(">HHHHH", flags, 1, len(answers), 0, 0) + question + b"".join(answers)


def main() -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 53))
        print("ready", flush=True)
        while True:
            datagram, client = server.recvfrom(512)
            says = pathlib.Path(sys.argv[1]).read_text(encoding="ascii").strip()
            print(f"asked: {says}", flush=True)
            if says == "silent" or (says.startswith("no-aaaa ") and _question(datagram)[1] == _TYPES[6]):
                continue
            server.sendto(_reply(datagram, says.removeprefix("no-aaaa ")), client)


if __name__ == "__main__":
    main()
