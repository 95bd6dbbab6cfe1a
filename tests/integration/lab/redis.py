# SPDX-License-Identifier: BSD-3-Clause
"""Redis under the resource agent ocf:heartbeat:redis."""

from __future__ import annotations

from . import guides, pacemaker
from .cluster import Cluster, Node
from .database import Database
from .wait import check

_RESOURCE = f"""<clone id="db-clone">{pacemaker.meta("db", promotable="true", notify="true")}
<primitive id="db" class="ocf" provider="heartbeat" type="redis">
<instance_attributes id="db-attributes"><nvpair id="db-user" name="user" value="root"/>
<nvpair id="db-config" name="config" value="/var/lib/redis/redis.conf"/></instance_attributes><operations>
<op id="db-start" name="start" interval="0" timeout="120s"/>
<op id="db-primary" name="monitor" interval="20s" timeout="60s" role="Promoted"/>
<op id="db-standby" name="monitor" interval="60s" timeout="60s" role="Unpromoted"/>
</operations></primitive></clone>"""

# Without replicaof, Redis starts as a primary, and accepts writes until the agent has demoted it.
_SETTINGS = """protected-mode no
dir /var/lib/redis
replicaof no-such-master 6379
"""
_PREFERENCE = '<rsc_location id="prefer" rsc="db-clone" role="Promoted" node="n{}" score="100"/>'


class Redis(Database):
    """The agent's promotion scores depend on the number of clients, so a constraint makes the roles predictable."""

    KIND = "redis"
    MORE_SETTINGS = ""

    def __init__(self, cluster: Cluster, primary: int, resources: str = "", constraints: str = "") -> None:
        super().__init__(cluster, primary, resources, constraints + _PREFERENCE.format(primary))
        # The primary gets the agent's score for a former primary. Once it has stopped, the other node keeps the role.
        pacemaker.tool(self.nodes[primary], "crm_attribute", "-l", "reboot", "-n", "master-db", "-v", "1000")
        pacemaker.tool(self.nodes[primary], "crm_resource", "--wait")
        self.set_preference(3 - primary)

    def set_preference(self, i: int) -> None:
        """Pacemaker promotes this node if both have the same score."""
        self.preferred = i
        pacemaker.tool(self.nodes[i], "cibadmin", "--modify", "--xml-text", _PREFERENCE.format(i))

    def _create(self, primary: Node, standby: Node) -> str:
        for node in (primary, standby):
            node.host.path("lib", "redis").mkdir()
            node.host.path("lib", "redis", "redis.conf").write_text(_SETTINGS + self.MORE_SETTINGS)
        return _RESOURCE

    def _wait_ready(self, primary: Node, standby: Node) -> None:
        self.wait_promoted(primary.id)
        check(self.wait(pacemaker.WAIT_S, self.serves), "the primary serves")
        self.wait_replicating(standby.id)

    def _ask(self, i: int, command: str) -> list[str]:
        return self.nodes[i].host.run(["/usr/bin/redis-cli", *command.split()]).out.split()

    def _rows(self, i: int, as_primary: bool) -> set[int]:
        if self._ask(i, "ROLE")[:1] != ["master" if as_primary else "slave"]:
            return set()
        return {int(word) for word in self._ask(i, "LRANGE written 0 -1") if word.isdigit()}

    def require_replica(self, i: int, is_required: bool) -> None:
        assert self._ask(i, f"CONFIG SET min-replicas-to-write {int(is_required)}") == ["OK"]

    def fail_replica(self, i: int) -> None:
        """Redis exits on this node, and Pacemaker gives up on it until the node has rebooted."""
        node = self.nodes[i]
        pacemaker.tool(node, "crm_resource", "-r", "db", "--meta", "-p", "migration-threshold", "-v", "1")
        self._ask(i, "SHUTDOWN SAVE")
        status = ["/usr/sbin/crm_mon", "-1r"]
        is_noticed = self.wait(2 * pacemaker.WAIT_S, lambda: f"Stopped: [ n{i} ]" in node.host.run(status).out)
        check(is_noticed, f"crm_mon shows the replica on n{i} as stopped")

    def switch_by_hand(self, primary: int) -> None:
        """Make this node the primary in maintenance mode, so that Pacemaker logs no promotion."""
        node = self.nodes[primary]
        pacemaker.tool(node, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
        pacemaker.tool(node, "crm_resource", "--wait")
        assert self._ask(3 - primary, "FAILOVER") == ["OK"]
        check(self.wait(pacemaker.WAIT_S, lambda: self._rows(primary, as_primary=True)), f"n{primary} is the primary")
        pacemaker.tool(node, "crm_attribute", "-l", "reboot", "-n", "master-db", "-v", "1000")
        pacemaker.tool(node, "crm_resource", "--refresh")
        pacemaker.tool(node, "crm_resource", "--wait")
        pacemaker.tool(node, "crm_attribute", "-n", "maintenance-mode", "--delete")

    def rows_of_duplicate(self, i: int) -> set[int]:
        """Read the rows of a stopped node with the guide's command, which must leave the original alone."""
        host = self.nodes[i].host
        original = host.path("lib", "redis", "dump.rdb")
        before = original.read_bytes()
        script = guides.duplicate_script().replace("/etc/redis/", "/var/lib/redis/")
        result = host.run(["/usr/bin/sh", "-c", script], stdin="LRANGE written 0 -1\nSAVE\n", ok=True)
        assert original.read_bytes() == before, f"the data of n{i} has changed"
        return {int(line) for line in result.out.splitlines() if line.isdigit()}
