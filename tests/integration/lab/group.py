# SPDX-License-Identifier: BSD-3-Clause
"""Several arbiters on a real etcd, each arbiter and each etcd member on a host of its own.

    group = Group(lab).start()      three members and two arbiters; they talk over the net "arb2"
    cluster = group.cluster()       our devices get a name for all arbiters, upstream ones an address that moves
    group.serving()                 the arbiter that the cluster's nodes are connected to

The group takes the place of the lab's one arbiter, so `Cluster.wait_all` and `Lab.verdict` work as usual.
"""

from __future__ import annotations

import json
import os
import zlib
from typing import Any

from . import certs
from .arbiter import ARBITER_NUMBER, Arbiter
from .cluster import Cluster, Lab, Node
from .host import PROMPT, Process, Result
from .net import Wires
from .wait import check, wait_for

_READY_S = 20
_SETTINGS = ["--heartbeat-interval=25", "--election-timeout=500", "--auto-compaction-retention=5m", "--pre-vote"]
"""As in docs/howto/several-arbiters.md."""


class Member:
    """One member of etcd."""

    def __init__(self, group: Group, index: int) -> None:
        self.group = group
        self.host = group.lab.host(f"e{index}", {"arb2": 230 + index})
        self.address = Wires.address("arb2", 230 + index)
        self.url = f"{group.scheme}://{self.address}:2379"
        self.peer_url = f"http://{self.address}:2380"
        self.options = []
        self.process: Process | None = None

    def start(self) -> None:
        cluster = ",".join(f"{one.host.name}={one.peer_url}" for one in self.group.members)
        self.process = self.host.start(
            [
                *PROMPT,
                "/usr/bin/etcd",
                f"--name={self.host.name}",
                f"--data-dir={self.group.data_dir}",
                f"--initial-cluster={cluster}",
                f"--listen-client-urls={self.url}",
                f"--advertise-client-urls={self.url}",
                f"--listen-peer-urls={self.peer_url}",
                f"--initial-advertise-peer-urls={self.peer_url}",
                *_SETTINGS,
                *self.options,
            ],
            log="etcd",
        )

    def ctl(self, *words: str, ok: bool = True) -> Result:
        """Run etcdctl against this member."""
        return self.host.run(["/usr/bin/etcdctl", f"--endpoints={self.url}", *self.group.ctl_options, *words], ok=ok)

    def is_leader(self) -> bool:
        status = json.loads(self.ctl("endpoint", "status", "-w", "json").out)[0]["Status"]
        return status.get("leader") == status["header"]["member_id"]


class GroupArbiter(Arbiter):
    """One of several arbiters."""

    def __init__(self, group: Group, index: int) -> None:
        self.number = 240 + index
        host = group.lab.host(f"a{index}", {"arb": self.number, "arb2": self.number})
        certs.install_arbiter(host, group.lab.certificates)
        super().__init__(group.lab, host, "ours", ["-S", "etcd=" + "+".join(one.url for one in group.members)])
        self.wrapper = list(PROMPT)

    @property
    def address(self) -> str:
        return Wires.address("arb", self.number)

    def view(self) -> dict[str, Any]:
        """The object "group" of its status."""
        return json.loads(self.tool("-s", "--format=json").out)["group"]


class Group:
    """See the module. By default etcd's data is in memory, so that other users of the disk do not stall it."""

    def __init__(
        self, lab: Lab, arbiters: int = 2, members: int = 3, scheme: str = "http", data_dir: str = "/run/etcd"
    ) -> None:
        check(
            os.path.exists("/usr/bin/etcd") and os.path.exists("/usr/bin/etcdctl"),
            "etcd is missing: run `.ci/packages daemons`",
        )
        self.lab = lab
        self.scheme = scheme
        self.data_dir = data_dir
        self.ctl_options = []
        self.members = [Member(self, i + 1) for i in range(members)]
        self.arbiters = [GroupArbiter(self, i + 1) for i in range(arbiters)]
        self.floating_at: GroupArbiter | None = None
        lab.the_arbiter = self

    def start_etcd(self) -> None:
        for member in self.members:
            member.start()
        wait_for(
            "etcd", lambda: all(one.ctl("endpoint", "health", ok=False).status == 0 for one in self.members), _READY_S
        )

    def start(self) -> Group:
        self.start_etcd()
        for arbiter in self.arbiters:
            arbiter.start()
        self.wait_complete()
        return self

    def wait_complete(self) -> None:
        """Wait until each arbiter lists exactly all of them."""

        def complete():
            views = [one.view() for one in self.arbiters]
            return all(
                not view["problem"] and {one["id"] for one in view["arbiters"]} == {one["id"] for one in views}
                for view in views
            )

        wait_for("all arbiters to know each other", complete, _READY_S)

    def leader(self) -> Member:
        return wait_for("etcd's leader", lambda: next(filter(Member.is_leader, self.members), None), _READY_S)

    def know(self, name: str) -> None:
        """Leave the record of a cluster that was served before: it is spared the 19 s startup grace period for a new
        one."""
        record = f"quorate-grants 1\ncluster {name.encode().hex()}\nactive -\nconfig -\n"
        self.members[0].ctl(
            "put", f"/quorate/clusters/{name}", f"owner {0:016x}\n{record}end {zlib.crc32(record.encode()):08x}\n"
        )

    def cluster(self, device: str = "ours", **config: Any) -> Cluster:
        """A settled cluster, at default times unless told otherwise."""
        self.lab.device_flavour = device
        cluster = self.lab.cluster(start=False, **{"host": "arbiters" if device == "ours" else "", **config})
        self.know(cluster.config.name)
        if device == "upstream":
            self.move_address(self.arbiters[0])
        for node in cluster.nodes.values():
            with open(node.host.hosts_file, "a", encoding="ascii") as names:
                names.writelines(f"{one.address} arbiters\n" for one in self.arbiters)
        cluster.start()
        cluster.wait_all()
        return cluster

    @property
    def host_list(self) -> str:
        """For `host=`, instead of the one name."""
        return ",".join(one.address for one in self.arbiters)

    def move_address(self, arbiter: GroupArbiter) -> None:
        """Do what keepalived does with the address that upstream devices know."""
        address = Wires.address("arb", ARBITER_NUMBER)
        for verb, one in (("del", self.floating_at), ("add", arbiter)):
            if one:
                one.host.run(["/usr/sbin/ip", "addr", verb, f"{address}/32", "dev", "arb"], ok=True)
        self.floating_at = arbiter
        for cluster in self.lab.clusters:
            for node in cluster.nodes.values():
                node.host.run(["/usr/sbin/ip", "neigh", "flush", "to", address], ok=True)

    @staticmethod
    def set_path(arbiter: GroupArbiter, node: Node, works: bool) -> None:
        """Cut or repair the path between one arbiter and one node, silently."""
        address = Wires.address("arb", node.cluster.config.host_number(node.id))
        arbiter.host.run(["/usr/sbin/ip", "route", "del" if works else "add", "blackhole", address], ok=True)

    def power_off(self, one: GroupArbiter | Member) -> None:
        """The host of an arbiter or a member dies without a word."""
        for net in ("arb2", "arb") if one in self.arbiters else ("arb2",):
            self.lab.wires.unplug(net, one.host.name)
        (one if one in self.arbiters else one.process).kill()
        self.lab.note(f"host {one.host.name} died")

    def repair(self) -> None:
        """Plug all cables between nodes, arbiters and members in, and start what does not run."""
        self.check_health()
        self.lab.wires.heal("arb")
        self.lab.wires.heal("arb2")
        for one in (*self.members, *self.arbiters):
            if not one.process.running:
                one.start()
        self.wait_complete()

    def serving(self, name: str = "alpha") -> GroupArbiter:
        return wait_for(
            f"an arbiter to serve {name}",
            lambda: next((one for one in self.arbiters if one.votes(name)), None),
            _READY_S,
        )

    def other(self, arbiter: GroupArbiter) -> GroupArbiter:
        return next(one for one in self.arbiters if one is not arbiter)

    # ---- as the lab's one arbiter ----

    @property
    def process(self) -> Process:
        return self.arbiters[0].process

    def votes(self, name: str) -> dict[int, str | None]:
        return {node: vote for one in self.arbiters for node, vote in one.votes(name).items()}

    def check_health(self) -> None:
        for one in self.arbiters:
            one.check_health()
