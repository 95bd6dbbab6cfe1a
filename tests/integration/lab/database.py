# SPDX-License-Identifier: BSD-3-Clause
"""A database on two nodes under Pacemaker, with asynchronous replication, fencing, and a client that writes.

The client has a network of its own. Fencing is a real power cycle, which the lab carries out only during
`Database.wait`.
"""

from __future__ import annotations

import abc
import datetime
import itertools
import pathlib
import re
import signal
import time
from collections.abc import Callable, Sequence

from . import guides, our_device, pacemaker
from .cluster import Cluster, Node
from .net import Wires
from .services import PRIMARY, WAIT_S
from .wait import check, pause_ms, wait_for

CLIENT_NET = "arb2"
CLIENT_ADDRESS = Wires.address(CLIENT_NET, 100)

_BOOT_S = 5
_GAP_S = 1
"""A longer time between two acknowledged rows counts as an outage."""

_ASK_FOR_FENCING = """sed -n s/^nodename=n//p /run/fence_lab.log | tail -n 1 >/var/log/victim
mv /var/log/victim /var/log/fence; while [ -e /var/log/fence ]; do sleep 0.1; done"""


def _logged_at(line: str) -> datetime.datetime:
    """The time of a line of Pacemaker's log, which has no year."""
    now = datetime.datetime.now()
    year = now.year - 1 if line.startswith("Dec") and now.month == 1 else now.year
    return datetime.datetime.strptime(f"{year} {' '.join(line.split()[:3])}", "%Y %b %d %H:%M:%S.%f")


class Database(abc.ABC):
    """Returns when the primary is on node `primary`, and the other node could take over."""

    KIND: str
    """The name of the database for database_client.py, and of its code block in the guide."""
    ADDRESS = ""
    """The client connects to this address. Without one, it tries all nodes."""

    def __init__(self, cluster: Cluster, primary: int, resources: str = "", constraints: str = "") -> None:
        self.lab, self.cluster, self.nodes = cluster.lab, cluster, cluster.nodes
        self.managers = {}
        """pacemakerd of each node that is on."""
        self.boot_times = {}
        """When each node that has just been fenced starts the cluster again."""
        self.disabled = set()
        """The nodes that do not start the cluster when they boot after fencing."""
        self.broken = set()
        """(net, node ID) of each cable that is pulled."""
        fence_device = pacemaker.FENCE_DEVICE.replace("n1 n2", " ".join(f"n{i}" for i in self.nodes))
        resources += self._create(self.nodes[primary], self.nodes[3 - primary]) + fence_device
        cib = pacemaker.cib(self.nodes, resources, constraints, {"stonith-enabled": "true"})
        for node in self.nodes.values():
            self.lab.wires.plug(node.host, CLIENT_NET, node.id)
            self.start_manager(node, cib)
        script = pathlib.Path(__file__).with_name("database_client.py")
        hosts = self.ADDRESS or ",".join(Wires.address(CLIENT_NET, i) for i in self.nodes)
        self.client = self.lab.host("client", {CLIENT_NET: 100}).start(
            ["/usr/bin/python3", "-I", script, self.KIND, hosts]
        )
        self._wait_ready(self.nodes[primary], self.nodes[3 - primary])
        pacemaker.tool(self.nodes[primary], "crm_attribute", "-n", "startup-fencing", "-v", "true")
        if self.lab.device_flavour == "ours":
            wait_for("the weight", lambda: (our_device.status(self.nodes[primary])["weight"] or 0) > PRIMARY, WAIT_S)
        self.wait(2)
        self.start_s = time.monotonic()

    # ---- what depends on the kind of database ----

    @abc.abstractmethod
    def _create(self, primary: Node, standby: Node) -> str:
        """Prepare the data on both nodes. Returns the resource db-clone for Pacemaker."""

    @abc.abstractmethod
    def _wait_ready(self, primary: Node, standby: Node) -> None:
        """Wait until the primary serves, and the standby could take over."""

    @abc.abstractmethod
    def _rows(self, i: int, as_primary: bool) -> set[int]:
        """The rows that this node has. There are none if it does not run in that role."""

    @abc.abstractmethod
    def require_replica(self, i: int, is_required: bool) -> None:
        """Set whether this node, as the primary, acknowledges a write only while it has a replica."""

    # ---- what happens to the nodes ----

    @staticmethod
    def prepare_manager(node: Node) -> None:
        """Do for Pacemaker what a boot does."""
        node.host.path("log", "fence").unlink(missing_ok=True)
        node.host.run(["/usr/bin/mkdir", "/run/resource-agents"], ok=True)
        pacemaker.add_fence_agent(node, 0, _ASK_FOR_FENCING)

    def start_manager(self, node: Node, cib: str | None = None) -> None:
        self.prepare_manager(node)
        self.managers[node.id] = pacemaker.start(node, cib)

    def pull(self, net: str, i: int) -> None:
        """For good: the cable stays out when the node reboots."""
        self.broken.add((net, i))
        self.lab.wires.unplug(net, f"n{i}")

    def block_replication(self, is_blocked: bool) -> None:
        """Drop TCP between the nodes, or let it pass again. Corosync uses UDP, and notices nothing."""
        rule = ["-A" if is_blocked else "-D", "INPUT", "-i", "lan", "-p", "tcp", "-j", "DROP"]
        for node in self.nodes.values():
            node.host.run(["/usr/sbin/iptables", *rule], ok=True)

    def power_off(self, i: int) -> None:
        del self.managers[i]
        self.nodes[i].power_off()

    def shut_down(self, i: int) -> None:
        self.managers[i].stop(timeout_s=pacemaker.WAIT_S)
        self.nodes[i].stop()
        self.power_off(i)

    def set_standby(self, i: int, is_on: bool) -> None:
        """Put this node into Pacemaker's standby mode, or end that. Waits until its Pacemaker answers."""
        command = ["/usr/sbin/crm_attribute", "-N", f"n{i}", "-n", "standby", "-v", "on" if is_on else "off"]
        check(self.wait(pacemaker.WAIT_S, lambda: self.nodes[i].host.run(command).status == 0), "standby is set")

    def stop_all(self, order: Sequence[int], interval_s: float) -> None:
        """As `pcs cluster stop --all` does it: first Pacemaker on all nodes, and then corosync."""
        for manager in self.managers.values():
            manager.signal(signal.SIGTERM)
        for manager in self.managers.values():
            manager.stop()
        for i in order:
            self.nodes[i].stop()
            pause_ms(1000 * interval_s)
        for i in order:
            self.power_off(i)

    def stop_units(self, i: int) -> None:
        """Stop the cluster as systemd would. If Pacemaker cannot stop the database, it fences the node meanwhile."""
        manager = self.managers[i]
        manager.signal(signal.SIGTERM)
        assert self.wait(pacemaker.WAIT_S, lambda: not manager.running), f"Pacemaker does not stop on n{i}"
        if i in self.managers:
            self.shut_down(i)

    def _plug_in(self, i: int) -> None:
        for net in Wires.NETS:
            if (net, i) not in self.broken:
                self.lab.wires.heal(net, f"n{i}")

    def boot(self, i: int, with_manager: bool = True) -> None:
        self._plug_in(i)
        self.nodes[i].restart_watcher()
        self.nodes[i].start()
        if with_manager:
            self.start_manager(self.nodes[i])

    def _fence(self) -> None:
        """A node that is off stays off. Even without quorum, a node fences itself if it cannot stop the database."""
        for i, node in self.nodes.items():
            request = node.host.path("log", "fence")
            if i in self.managers and request.exists():
                victim = int(request.read_text())
                if victim in self.managers:
                    self.power_off(victim)
                    self.boot_times[victim] = time.monotonic() + _BOOT_S
                request.unlink()
            if i in self.boot_times and self.boot_times[i] < time.monotonic():
                del self.boot_times[i]
                if i not in self.disabled:
                    self.boot(i)

    def wait(self, seconds: float, condition: Callable[[], object] = lambda: False) -> bool:
        """Let this time pass, or less if the condition comes true. Returns whether it has."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            if condition():
                return True
            self._fence()
            pause_ms(200)
        return False

    def wait_promoted(self, i: int) -> None:
        """Until Pacemaker says so, and has nothing left to do. A crashed primary serves for a moment before that."""
        host = self.nodes[i].host
        is_shown = self.wait(
            pacemaker.WAIT_S, lambda: f"Promoted: [ n{i} ]" in host.run(["/usr/sbin/crm_mon", "-1"]).out
        )
        check(is_shown, f"crm_mon shows n{i} as promoted")
        host.run(["/usr/sbin/crm_resource", "--wait"], timeout_s=pacemaker.WAIT_S, ok=True)

    def find_last_primary(self) -> int:
        """Run the guide's command on both nodes, and return the one with the latest promotion. There must be no
        doubt."""
        starts, promotions = [], []
        for i, node in self.nodes.items():
            first, *lines = node.host.run(["/usr/bin/sh", "-c", guides.promotions_script()], ok=True).out.splitlines()
            starts.append(_logged_at(first))
            promotions += [(_logged_at(line), i, line) for line in lines]
        at, i, line = max(promotions)
        is_ok = re.search(f"on n{i}: (ok|OK)", line)
        assert is_ok and max(starts) < at, f"the logs begin at {starts}, and have {promotions}"
        return i

    # ---- what the client has seen ----

    def _acknowledged(self) -> dict[int, float]:
        """When each row was acknowledged. The client's output may also have a server's notice, which libpq prints."""
        return {int(row): float(at) for row, at in re.findall(r"^(\d+) (\S+)$", self.client.text(), re.M)}

    def serves(self) -> bool:
        return max(self._acknowledged().values(), default=0) > time.monotonic() - _GAP_S

    def wait_replicating(self, i: int) -> None:
        """Wait until this standby has every row that has been acknowledged so far."""
        row = max(self._acknowledged())
        has_row = self.wait(pacemaker.WAIT_S, lambda: row in self._rows(i, as_primary=False))
        assert has_row, f"n{i} does not follow the primary"

    def damage(self) -> tuple[int, float | None]:
        """How many acknowledged rows the primary lacks, and the seconds without service; None if it has not
        returned. Without a primary, all rows count as lacking."""
        has_returned = self.wait(45, self.serves)
        acknowledged = self._acknowledged()
        tables = [rows for i in self.managers if (rows := self._rows(i, as_primary=True))]
        if not tables and not has_returned:
            return len(acknowledged), None
        check(len(tables) == 1, f"{len(tables)} primaries")
        gaps = [after - before for before, after in itertools.pairwise(acknowledged.values()) if after > self.start_s]
        outage_s = round(sum(gap for gap in gaps if gap > _GAP_S)) if has_returned else None
        return len(acknowledged.keys() - tables[0]), outage_s
