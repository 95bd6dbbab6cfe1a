# SPDX-License-Identifier: BSD-3-Clause
"""PostgreSQL on two nodes under Pacemaker and PAF, with asynchronous replication, fencing, and a client that writes.

The client has a network of its own. Fencing is a real power cycle, which the lab carries out only during
`Database.wait`.
"""

from __future__ import annotations

import glob
import itertools
import pathlib
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from typing import Any

from . import our_device, pacemaker
from .cluster import Cluster, Node
from .host import Result
from .net import Wires
from .services import PRIMARY, WAIT_S
from .wait import check, pause_ms, wait_for

CLIENT_NET = "arb2"
CLIENT_ADDRESS = Wires.address(CLIENT_NET, 100)

_HOME = "/var/lib/postgresql"
_BOOT_S = 5
_GAP_S = 1
"""A longer time between two acknowledged rows counts as an outage."""

_RESOURCE = """<clone id="db-clone"><meta_attributes id="db-meta">
<nvpair id="db-promotable" name="promotable" value="true"/><nvpair id="db-notify" name="notify" value="true"/>
</meta_attributes><primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms">
<instance_attributes id="db-attributes"><nvpair id="db-bindir" name="bindir" value="{programs}"/>
<nvpair id="db-pgdata" name="pgdata" value="{home}/data"/><nvpair id="db-pghost" name="pghost" value="{home}"/>
</instance_attributes><operations>
<op id="db-primary" name="monitor" interval="15s" role="Promoted"/>
<op id="db-standby" name="monitor" interval="16s" role="Unpromoted"/>
</operations></primitive></clone>"""

_SETTINGS = """
listen_addresses = '*'
unix_socket_directories = '{home}'
primary_conninfo = 'host=n{other} application_name=n{own}'
shared_buffers = 16MB
fsync = off # a host that loses power here keeps its page cache
"""

_ASK_FOR_FENCING = """sed -n s/^nodename=n//p /run/fence_lab.log | tail -n 1 >/var/log/victim
mv /var/log/victim /var/log/fence; while [ -e /var/log/fence ]; do sleep 0.1; done"""


class Database:
    """Returns when the primary is on node `primary`, and the other node could take over."""

    def __init__(self, cluster: Cluster, primary: int, resources: str = "", constraints: str = "") -> None:
        self.lab, self.cluster, self.nodes = cluster.lab, cluster, cluster.nodes
        self.programs = max(glob.glob("/usr/lib/postgresql/*/bin"))
        self.managers = {}
        """pacemakerd of each node that is on."""
        self.boot_times = {}
        """When each node that has just been fenced starts the cluster again."""
        self.disabled = set()
        """The nodes that do not start the cluster when they boot after fencing."""
        self.broken = set()
        """(net, node ID) of each cable that is pulled."""
        self._create(self.nodes[primary], self.nodes[3 - primary])
        resources += _RESOURCE.format(programs=self.programs, home=_HOME) + pacemaker.FENCE_DEVICE
        cib = pacemaker.cib(self.nodes, resources, constraints, {"stonith-enabled": "true"})
        for node in self.nodes.values():
            self.lab.wires.plug(node.host, CLIENT_NET, node.id)
            self.start_manager(node, cib)
        script = pathlib.Path(__file__).with_name("postgres_client.py")
        hosts = ",".join(Wires.address(CLIENT_NET, i) for i in self.nodes)
        self.client = self.lab.host("client", {CLIENT_NET: 100}).start(["/usr/bin/python3", "-I", script, hosts])
        score = 'name="master-db" value="1000"'
        saved = self.nodes[3 - primary].host.path("lib", "pacemaker", "cib", "cib.xml")
        check(self.wait(pacemaker.WAIT_S, lambda: score in saved.read_text() and self.serves()), "the standby is ready")
        pacemaker.tool(self.nodes[primary], "crm_attribute", "-n", "startup-fencing", "-v", "true")
        if self.lab.device_flavour == "ours":
            wait_for("the weight", lambda: (our_device.status(self.nodes[primary])["weight"] or 0) > PRIMARY, WAIT_S)
        self.wait(2)
        self.start_s = time.monotonic()

    def _run(self, node: Node, program: str, *words: str, **options: Any) -> Result:
        user = ["/usr/bin/setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        return node.host.run([*user, f"{self.programs}/{program}", *words], **options)

    def _create(self, primary: Node, standby: Node) -> None:
        primary.host.run(["/usr/bin/install", "-d", "-o", "postgres", _HOME], ok=True)
        self._run(primary, "initdb", "--no-sync", "--no-locale", f"{_HOME}/data", ok=True)
        self._run(
            primary, "postgres", "--single", "-F", "-D", f"{_HOME}/data", stdin="CREATE TABLE written (id int)", ok=True
        )
        subprocess.run(["cp", "-a", primary.host.path("lib", "postgresql"), standby.host.path("lib")], check=True)
        for node in (primary, standby):
            self._configure(node)
        self._run_as_standby(standby)

    @staticmethod
    def _configure(node: Node) -> None:
        data = node.host.path("lib", "postgresql", "data")
        (data / "postgresql.conf").write_text(_SETTINGS.format(home=_HOME, own=node.id, other=3 - node.id))
        (data / "pg_hba.conf").write_text("local all all trust\nhost all,replication all all trust\n")

    def _run_as_standby(self, standby: Node) -> None:
        """Start and stop the database once, because PAF takes one that has never run as a standby for a primary."""
        standby.host.run(["/usr/bin/install", "-o", "postgres", "/dev/null", f"{_HOME}/data/standby.signal"], ok=True)
        for verb in ("start", "stop"):
            self._run(standby, "pg_ctl", verb, "-D", f"{_HOME}/data", "-l", f"{_HOME}/log", ok=True)

    def start_manager(self, node: Node, cib: str | None = None) -> None:
        node.host.path("log", "fence").unlink(missing_ok=True)
        node.host.run(["/usr/bin/mkdir", "/run/resource-agents"], ok=True)
        pacemaker.add_fence_agent(node, 0, _ASK_FOR_FENCING)
        self.managers[node.id] = pacemaker.start(node, cib)

    # ---- what happens to the nodes ----

    def pull(self, net: str, i: int) -> None:
        """For good: the cable stays out when the node reboots."""
        self.broken.add((net, i))
        self.lab.wires.unplug(net, f"n{i}")

    def power_off(self, i: int) -> None:
        del self.managers[i]
        self.nodes[i].power_off()

    def shut_down(self, i: int) -> None:
        self.managers[i].stop()
        self.nodes[i].stop()
        self.power_off(i)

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

    def rebuild(self, i: int) -> None:
        """Save the data of a node on which the cluster is stopped, and replace it with a copy of the other node's."""
        node = self.nodes[i]
        self._plug_in(i)
        node.host.run(["/usr/bin/mv", f"{_HOME}/data", f"{_HOME}/saved"], ok=True)
        options = ["--no-sync", "--checkpoint=fast", "-h", f"n{3 - i}", "-D", f"{_HOME}/data"]
        self._run(node, "pg_basebackup", *options, ok=True)
        self._configure(node)
        self._run_as_standby(node)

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

    # ---- what the client has seen ----

    def _acknowledged(self) -> dict[int, float]:
        return {int(row): float(at) for row, at in map(str.split, self.client.text().splitlines())}

    def serves(self) -> bool:
        return max(self._acknowledged().values(), default=0) > time.monotonic() - _GAP_S

    def wait_replicating(self, i: int) -> None:
        """Wait until this standby has every row that has been acknowledged so far."""
        query = ["-h", _HOME, "-Atc", f"SELECT pg_is_in_recovery() FROM written WHERE id = {max(self._acknowledged())}"]
        has_row = self.wait(pacemaker.WAIT_S, lambda: self._run(self.nodes[i], "psql", *query).out == "t\n")
        assert has_row, f"n{i} does not follow the primary"

    def damage(self) -> tuple[int, float | None]:
        """How many acknowledged rows the primary lacks, and the seconds without service; None if it has not
        returned."""
        has_returned = self.wait(45, self.serves)
        acknowledged = self._acknowledged()
        query = ["-h", _HOME, "-Atc", "SELECT id FROM written WHERE NOT pg_is_in_recovery()"]
        tables = [rows for i in self.managers if (rows := self._run(self.nodes[i], "psql", *query).out.split())]
        check(len(tables) == 1, f"{len(tables)} primaries")
        gaps = [after - before for before, after in itertools.pairwise(acknowledged.values()) if after > self.start_s]
        outage_s = round(sum(gap for gap in gaps if gap > _GAP_S)) if has_returned else None
        return len(acknowledged.keys() - set(map(int, tables[0]))), outage_s
