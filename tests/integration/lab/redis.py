# SPDX-License-Identifier: BSD-3-Clause
"""Redis under the resource agent ocf:heartbeat:redis."""

from __future__ import annotations

from . import pacemaker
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

    def __init__(self, cluster: Cluster, primary: int) -> None:
        super().__init__(cluster, primary, constraints=_PREFERENCE.format(primary))
        # The primary gets the agent's score for a former primary. Once it has stopped, the other node keeps the role.
        pacemaker.tool(self.nodes[primary], "crm_attribute", "-l", "reboot", "-n", "master-db", "-v", "1000")
        pacemaker.tool(self.nodes[primary], "crm_resource", "--wait")
        pacemaker.tool(self.nodes[primary], "cibadmin", "--modify", "--xml-text", _PREFERENCE.format(3 - primary))

    def _create(self, primary: Node, standby: Node) -> str:
        for node in (primary, standby):
            node.host.path("lib", "redis").mkdir()
            node.host.path("lib", "redis", "redis.conf").write_text(_SETTINGS)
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
