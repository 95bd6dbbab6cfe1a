# SPDX-License-Identifier: BSD-3-Clause
"""What a user's site has, and a tidy lab lacks: a name with dead addresses, a distant arbiter, a full uplink.

Usage:
    site = Site((SILENT_6, LIVE_4), round_trip_ms=300)
    cluster, lines = site.build(lab, nodes=4)      not started yet
    fill_uplinks(cluster, lines, queue_ms=1200)
"""

from __future__ import annotations

import dataclasses
from collections.abc import Sequence
from typing import Any

from . import certs
from .arbiter import ARBITER_NUMBER, Arbiter
from .bad_line import BadLine
from .cluster import Cluster, Lab
from .host import Host
from .net import SILENT, Wires
from .wait import wait_for

NAME = "arbiter.test"
LIVE_4, LIVE_6 = (Wires.address("arb", ARBITER_NUMBER, family) for family in (4, 6))
SILENT_4, SILENT_6 = (Wires.address("arb", SILENT, family) for family in (4, 6))
NO_ROUTE_6 = "fd09::1"
ABSENT_4 = Wires.address("arb", 250)
"""Nobody answers ARP, so an attempt fails after three seconds."""
CLOSED_4 = "127.0.0.9"
"""The port is closed."""
MOVED_4 = Wires.address("arb", 253)
"""The address of `second_arbiter`."""

SBD_SYNC_TIMEOUT_MS = 4000
"""As in docs/howto/sbd.md. It shortens the lease to 3.1 s."""

_UPLOADS = 2
_SINK = """
import socket, threading
def drain(connection):
    while connection.recv(65536):
        pass
server = socket.create_server(("", 9))
print("ready", flush=True)
while True:
    threading.Thread(target=drain, args=[server.accept()[0]]).start()
"""
_UPLOAD = f"""
import socket, threading
def upload():
    connection = socket.socket()
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic")
    connection.connect(("{LIVE_4}", 9))
    for _ in range(2000):
        connection.sendall(bytes(65536))
for _ in range({_UPLOADS}):
    threading.Thread(target=upload).start()
"""


def give_name(host: Host, addresses: Sequence[str]) -> None:
    """Lets NAME have these addresses on a host. The resolver puts IPv6 first, unless it has no route."""
    lines = [line for line in host.hosts_file.read_text(encoding="ascii").splitlines() if NAME not in line]
    lines += [f"{address} {NAME}" for address in addresses]
    host.hosts_file.write_text("\n".join(lines) + "\n", encoding="ascii")


@dataclasses.dataclass(frozen=True)
class Site:
    """How the nodes reach the arbiter: by a name with these addresses or, if there are none, by its address."""

    addresses: tuple = ()
    round_trip_ms: int = 0

    def __str__(self) -> str:
        how = f"by a name for {', '.join(self.addresses)}" if self.addresses else "by address"
        return f"the arbiter {how}, {self.round_trip_ms} ms away"

    def build(self, lab: Lab, seed: int = 0, **config: Any) -> tuple[Cluster, dict[int, BadLine]]:
        """Returns a cluster that is not started yet, and each node's line if the site has a round trip. Upstream's
        device gets only the live addresses, because it cannot cope with a dead one."""
        addresses = [one for one in self.addresses if lab.device_flavour == "ours" or one in (LIVE_4, LIVE_6)]
        if addresses:
            config["host"] = NAME
        cluster = lab.cluster(start=False, **config)
        for node in cluster.nodes.values():
            give_name(node.host, addresses)
        if not self.round_trip_ms:
            return cluster, {}
        count = len(cluster.nodes)
        return cluster, cluster.bad_lines(self.round_trip_ms / 2, range(seed * count, (seed + 1) * count))


def fill_uplinks(cluster: Cluster, lines: dict[int, BadLine], queue_ms: float) -> None:
    """Starts TCP uploads that keep a queue of this length full on each line. Returns when all have overflowed."""
    sink = cluster.lab.the_arbiter.host.start(["/usr/bin/python3", "-c", _SINK], log="sink")
    wait_for("the uploads' server", lambda: "ready" in sink.text(), 30)
    for node_id, line in lines.items():
        line.queue(queue_ms)
        cluster.nodes[node_id].host.start(["/usr/bin/python3", "-c", _UPLOAD], log="upload")
    wait_for("full queues", lambda: all(line.lost for line in lines.values()), 120)
    cluster.lab.note(f"uploads have filled a queue of {queue_ms} ms")


def second_arbiter(lab: Lab) -> Arbiter:
    """Starts an independent arbiter with the same CA, at MOVED_4."""
    host = lab.host("moved", {"arb": 253})
    certs.install_arbiter(host, lab.certificates)
    return Arbiter(lab, host, "ours", []).start()
