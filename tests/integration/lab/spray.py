#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""spray.py INTERFACE ADDRESS PORT SECONDS GO KIND...: sends unwanted datagrams to one node's port.

First it says "listening" and, until the file GO exists, records what this host sends to this port. Then it sends for that long, a few
thousand each second, of these kinds: rubbish; headed, ring headers followed by rubbish; altered, truncated and altered copies of
what it has recorded; replayed, unchanged copies in any order; repeated, all of them in their order.
Prints how many of each, as JSON.
"""

import itertools
import json
import os
import random
import select
import socket
import sys
import time

_ETHERTYPE_IPV4 = 0x0800
_ETHERTYPE_ALL = 3
"""Packet sockets of other types do not see outgoing frames."""
_SO_RCVBUFFORCE = 33
_UDP = 17
_OUTGOING = 4
_HEARD_MAX = 4000
_BATCH = 50
_PAUSE_S = 0.01
_LOOK_S = 0.02


def _payload(packet, port):
    """UDP payload of an IPv4 packet to that port, else None. Fragments are left out."""
    header = (packet[0] & 15) * 4
    if packet[9] != _UDP or packet[6] & 0x3f or packet[7]:
        return None
    if int.from_bytes(packet[header + 2:header + 4], "big") != port:
        return None
    return packet[header + 8:]


def listen(interface, port, go):
    """Record what is sent to the port until the file exists."""
    heard = []
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(_ETHERTYPE_ALL)) as tap:
        tap.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, 8 << 20)
        tap.bind((interface, _ETHERTYPE_ALL))
        print("listening", flush=True)
        while not os.path.exists(go):
            if not select.select([tap], [], [], _LOOK_S)[0]:
                continue
            packet, source = tap.recvfrom(65536)
            payload = _payload(packet, port) if source[1] == _ETHERTYPE_IPV4 and source[2] == _OUTGOING else None
            if payload and len(heard) < _HEARD_MAX:
                heard.append(payload)
    return heard


class Spray:
    """Generates datagrams."""

    def __init__(self, heard, seed):
        self.heard = heard
        self.in_order = itertools.cycle(heard)
        self.random = random.Random(seed)

    def rubbish(self):
        return self.random.randbytes(self.random.choice((0, 1, 12, 13, 45, 57, 200, 1400)))

    def headed(self):
        kind = self.random.randrange(7)
        sender = self.random.choice((0, 1, 2, 3, 9)).to_bytes(4, "little")
        return b"\x70\xc0\x03" + bytes((kind, self.random.randrange(3))) + sender + self.rubbish()

    def altered(self):
        copy = bytearray(self.random.choice(self.heard))
        for _ in range(self.random.randrange(1, 4)):
            copy[self.random.randrange(len(copy))] = self.random.randrange(256)
        return bytes(copy[:self.random.randrange(1, len(copy) + 1)] if self.random.random() < 0.3 else copy)

    def replayed(self):
        return self.random.choice(self.heard)

    def repeated(self):
        return next(self.in_order)


def main():
    interface, text, port, seconds, go, *kinds = sys.argv[1:]
    port, seconds = int(port), float(seconds)
    spray = Spray(listen(interface, port, go), 1)
    draws = [getattr(spray, kind) for kind in kinds]
    counts = {draw.__name__: 0 for draw in draws}
    counts["heard"] = len(spray.heard)
    end = time.monotonic() + seconds
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as out:
        while time.monotonic() < end or 0 < counts.get("repeated", 0) < len(spray.heard):
            for _ in range(_BATCH):
                draw = spray.random.choice(draws)
                try:
                    out.sendto(draw(), (text, port))
                    counts[draw.__name__] += 1
                except (BlockingIOError, ConnectionRefusedError):
                    pass
            time.sleep(_PAUSE_S)
    print(json.dumps(counts))


main()
