# SPDX-License-Identifier: BSD-3-Clause
"""PostgreSQL under the resource agent PAF."""

from __future__ import annotations

import glob
import subprocess
from typing import Any

from . import pacemaker
from .cluster import Node
from .database import Database
from .host import Result
from .wait import check

_HOME = "/var/lib/postgresql"

_RESOURCE = """<clone id="db-clone"><meta_attributes id="db-meta">
<nvpair id="db-promotable" name="promotable" value="true"/><nvpair id="db-notify" name="notify" value="true"/>
</meta_attributes><primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms">
<instance_attributes id="db-attributes"><nvpair id="db-bindir" name="bindir" value="{programs}"/>
<nvpair id="db-pgdata" name="pgdata" value="{home}/data"/><nvpair id="db-pghost" name="pghost" value="{home}"/>
</instance_attributes><operations>
<op id="db-demote" name="demote" interval="0" timeout="120s"/>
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


def _programs() -> str:
    return max(glob.glob("/usr/lib/postgresql/*/bin"))


class Postgres(Database):
    KIND = "postgresql"

    def _run(self, node: Node, program: str, *words: str, **options: Any) -> Result:
        user = ["/usr/bin/setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        return node.host.run([*user, f"{_programs()}/{program}", *words], **options)

    def _create(self, primary: Node, standby: Node) -> str:
        primary.host.run(["/usr/bin/install", "-d", "-o", "postgres", _HOME], ok=True)
        self._run(primary, "initdb", "--no-sync", "--no-locale", f"{_HOME}/data", ok=True)
        self._run(
            primary, "postgres", "--single", "-F", "-D", f"{_HOME}/data", stdin="CREATE TABLE written (id int)", ok=True
        )
        subprocess.run(["cp", "-a", primary.host.path("lib", "postgresql"), standby.host.path("lib")], check=True)
        for node in (primary, standby):
            self._configure(node)
        self._run_as_standby(standby)
        return _RESOURCE.format(programs=_programs(), home=_HOME)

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

    def _wait_ready(self, primary: Node, standby: Node) -> None:
        score = 'name="master-db" value="1000"'
        saved = standby.host.path("lib", "pacemaker", "cib", "cib.xml")
        check(self.wait(pacemaker.WAIT_S, lambda: score in saved.read_text() and self.serves()), "the standby is ready")

    def _ask(self, i: int, statement: str, **options: Any) -> str:
        return self._run(self.nodes[i], "psql", "-h", _HOME, "-Atc", statement, **options).out

    def _rows(self, i: int, as_primary: bool) -> set[int]:
        return set(map(int, self._ask(i, f"SELECT id FROM written WHERE pg_is_in_recovery() != {as_primary}").split()))

    def require_replica(self, i: int, is_required: bool) -> None:
        self._ask(i, f"ALTER SYSTEM SET synchronous_standby_names = '{'*' if is_required else ''}'", ok=True)
        self._ask(i, "SELECT pg_reload_conf()", ok=True)

    def raise_max_connections(self, i: int) -> None:
        """Raise the setting on this node only. That takes a restart, during which Pacemaker leaves the roles alone."""
        node = self.nodes[i]
        self._ask(i, "ALTER SYSTEM SET max_connections = 200", ok=True)
        pacemaker.tool(node, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
        pacemaker.tool(node, "crm_resource", "--wait")
        self._run(node, "pg_ctl", "restart", "-D", f"{_HOME}/data", "-l", f"{_HOME}/log", ok=True)
        pacemaker.tool(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
        pacemaker.tool(node, "crm_resource", "--wait")

    def has_paused_replay(self, i: int) -> bool:
        return self._ask(i, "SELECT pg_get_wal_replay_pause_state()").strip() == "paused"

    def rebuild(self, i: int) -> None:
        """Save the data of a node on which the cluster is stopped, and replace it with a copy of the other node's."""
        node = self.nodes[i]
        self._plug_in(i)
        node.host.run(["/usr/bin/mv", f"{_HOME}/data", f"{_HOME}/saved"], ok=True)
        options = ["--no-sync", "--checkpoint=fast", "-h", f"n{3 - i}", "-D", f"{_HOME}/data"]
        self._run(node, "pg_basebackup", *options, ok=True)
        self._configure(node)
        self._run_as_standby(node)
