# SPDX-License-Identifier: BSD-3-Clause
"""corosync.conf of a cluster under test."""

from __future__ import annotations

import dataclasses
from typing import Any

from .net import Wires


@dataclasses.dataclass
class ClusterConfig:
    """What a scenario may vary. Times are in milliseconds. A timeout of 0 is left out of the file, so that the programs
    use their default."""

    nodes: int = 2
    algorithm: str = "ffsplit"
    tie_breaker: str = "lowest"
    name: str = "alpha"
    transport: str = "knet"
    tls: str = "on"
    host: str = ""
    timeout_ms: int = 0
    sync_timeout_ms: int = 0
    token_ms: int = 0
    wait_for_all: bool = False
    keep_active_partition: bool = True
    heuristics: dict = dataclasses.field(default_factory=dict)
    """Options of the heuristics section, e.g. {"mode": "on", "interval": 1000, "exec_a": "/bin/true"}."""
    totem: dict = dataclasses.field(default_factory=dict)
    """More options of the totem section."""
    net: dict = dataclasses.field(default_factory=dict)
    """More options of the device's net section."""
    device: bool = True
    """False: no quorum device, and no arbiter."""
    real_time: bool | None = None
    """Run the cores at real-time priority, their default; None: only with a device. When clients flood a ring, such
    cores starve all scenarios that run beside them."""
    quorum: dict = dataclasses.field(default_factory=dict)
    """More options of the quorum section."""
    votes: dict = dataclasses.field(default_factory=dict)
    """{node id: its votes}, where configured."""
    cores: dict = dataclasses.field(default_factory=dict)
    """{node id: "ours" or "upstream"}, where it differs from the lab's."""
    links: int = 1
    """2: the nodes also reach each other over the arbiter's net (knet only)."""
    family: int = 4
    ids: tuple = ()
    """The node IDs, unless they are 1 to `nodes`."""
    addresses: dict = dataclasses.field(default_factory=dict)
    """{node id: its address}, for nodes that are not on the lab's nets."""
    first_host: int = 0
    """Added to a node id, this gives the number of the node's host, so that two clusters can share a lab."""

    @property
    def device_timeout_ms(self) -> int:
        """The quorum.device.timeout in force."""
        return self.timeout_ms or 10000

    @property
    def heartbeat_ms(self) -> int:
        """The heartbeat interval of upstream's device."""
        return max(1000, self.device_timeout_ms * 8 // 10)

    @property
    def token_timeout_ms(self) -> int:
        """The token timeout in force."""
        return self.token_ms or 3000 + 650 * max(0, self.nodes - 2)

    @property
    def consensus_ms(self) -> int:
        """How long a node waits for others to agree on the members of a ring."""
        return self.totem.get("consensus", self.token_timeout_ms * 6 // 5)

    @property
    def ring_change_ms(self) -> int:
        """The time from a failure until the nodes have formed a new ring."""
        return self.token_timeout_ms + self.consensus_ms

    @property
    def device_votes(self) -> int:
        """One vote for ffsplit, as many as all other nodes together for the last-man-standing algorithms."""
        return 1 if self.algorithm in ("ffsplit", "test") else self.nodes - 1

    @property
    def node_ids(self) -> list[int]:
        return list(self.ids or range(1, self.nodes + 1))

    def host_number(self, node_id: int) -> int:
        return self.first_host + node_id

    def text(self, arbiter_address: str) -> str:
        """The file; the same on every node."""
        net = {
            "host": self.host or arbiter_address,
            "algorithm": self.algorithm,
            "tie_breaker": self.tie_breaker,
            "tls": self.tls,
            "keep_active_partition_tie_breaker": "on" if self.keep_active_partition else "off",
            **self.net,
        }
        device = {"model": "net", "votes": self.device_votes}
        if self.timeout_ms:
            device["timeout"] = self.timeout_ms
        if self.sync_timeout_ms:
            device["sync_timeout"] = self.sync_timeout_ms
        device["net"] = net
        if self.heuristics:
            device["heuristics"] = self.heuristics
        quorum = {"provider": "corosync_votequorum", **self.quorum}
        if self.device:
            quorum["device"] = device
        if self.wait_for_all:
            quorum["wait_for_all"] = 1
        nodes = [
            (
                "node",
                {
                    **{
                        f"ring{link}_addr": self.addresses.get(i)
                        or Wires.address(net, self.host_number(i), self.family)
                        for link, net in list(enumerate(Wires.NETS))[: self.links]
                    },
                    "nodeid": i,
                    "name": f"n{i}",
                    **({"quorum_votes": self.votes[i]} if i in self.votes else {}),
                },
            )
            for i in self.node_ids
        ]
        token = {"token": self.token_ms, "token_coefficient": 0} if self.token_ms else {}
        totem = {"version": 2, "cluster_name": self.name, "transport": self.transport, **token, **self.totem}
        logging = {"to_stderr": "yes", "to_syslog": "no", "to_logfile": "no"}
        sections = [("totem", totem), ("nodelist", nodes), ("quorum", quorum), ("logging", logging)]
        if not (self.device if self.real_time is None else self.real_time):
            sections.append(("system", {"sched_rr": "no", "priority": -10}))
        lines = []
        for name, content in sections:
            _section(lines, name, content, "")
        return "\n".join(lines) + "\n"


def _section(lines: list[str], name: str, content: dict[str, Any], indent: str) -> None:
    lines.append(f"{indent}{name} {{")
    for key, value in content.items() if isinstance(content, dict) else content:
        if isinstance(value, dict):
            _section(lines, key, value, indent + "    ")
        else:
            lines.append(f"{indent}    {key}: {value}")
    lines.append(f"{indent}}}")
