# SPDX-License-Identifier: BSD-3-Clause
"""Usage: forge_icmp.py NODE PEER. Until it is killed, sends NODE all kinds of ICMP or ICMPv6 errors about the ring's datagrams to PEER."""

import ipaddress
import itertools
import socket
import struct
import sys
import time

_PORT = 5405
_MTU = 1280
_KINDS = {4: [*((3, code) for code in range(16)), (11, 0), (12, 0)], 6: [*((1, code) for code in range(7)), (2, 0), (3, 0), (4, 0)]}
"""Type and code, by IP version."""


def _error(kind, node, peer, port):
    if node.version == 4:
        header = struct.pack(">BBHHHBBH", 0x45, 0, 1500, 1, 0x4000, 64, socket.IPPROTO_UDP, 0)
    else:
        header = struct.pack(">IHBB", 6 << 28, 1460, socket.IPPROTO_UDP, 64)
    packet = struct.pack(">BBHI", *kind, 0, _MTU) + header + node.packed + peer.packed + struct.pack(">4H", _PORT, port, 1460, 0)
    return packet[:2] + struct.pack(">H", -int.from_bytes(packet, "big") % 0xffff) + packet[4:]


def main():
    """See above."""
    node, peer = map(ipaddress.ip_address, sys.argv[1:])
    family, protocol = (socket.AF_INET, socket.IPPROTO_ICMP) if node.version == 4 else (socket.AF_INET6, socket.IPPROTO_ICMPV6)
    with socket.socket(family, socket.SOCK_RAW, protocol) as out:
        print("sending", flush=True)
        for kind, port in itertools.cycle(itertools.product(_KINDS[node.version], (_PORT, 9))):
            out.sendto(_error(kind, node, peer, port), (str(node), 0))
            time.sleep(0.01)


if __name__ == "__main__":
    main()
