# SPDX-License-Identifier: BSD-3-Clause
"""A database on n1 and n2, and an address that follows its primary. The nodes boot from their enabled units, with
lab/systemctl.py in place of systemd."""

import functools
import json
import shutil

from build_info import UPSTREAM
from careless import site
from lab import pacemaker, systemctl
from lab.database import CLIENT_NET, Database
from lab.net import Wires
from lab.postgres import Postgres
from lab.redis import Redis
from lab.wait import check

UNITS = "corosync corosync-qdevice pacemaker"
_ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin", "LC_ALL": "C"}
_COMMAND_S = 180

_ADDRESS = Wires.address(CLIENT_NET, 50)
_ADDRESS_RESOURCE = f"""<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="ip-attributes"><nvpair id="ip-ip" name="ip" value="{_ADDRESS}"/></instance_attributes>
</primitive>"""
_ADDRESS_FOLLOWS = """<rsc_colocation id="ip-with-db" rsc="ip" with-rsc="db-clone" with-rsc-role="Promoted"
score="INFINITY"/><rsc_order id="ip-after-db" first="db-clone" first-action="promote" then="ip" then-action="start"/>"""


class Site(Database):
    """The first boot is the lab's usual one, with the primary on n1. Further nodes only vote."""

    ADDRESS = _ADDRESS

    def __init__(self, lab, nodes):
        programs = lab.scratch / "programs"
        site.copy_programs(programs)
        shutil.copy(next(UPSTREAM.glob("**/system/pacemaker.service")), programs)
        site.install(programs)
        self.arbiter = lab.arbiter()
        self.arbiter.know_all()
        bans = "".join(
            f'<rsc_location id="ban-{i}" rsc="db-clone" node="n{i}" score="-INFINITY" resource-discovery="never"/>'
            for i in range(3, nodes + 1)
        )
        super().__init__(lab.cluster(nodes=nodes), 1, _ADDRESS_RESOURCE, _ADDRESS_FOLLOWS + bans)
        for name in site.OF_THE_LAB:  # the hosts share /etc/quorate
            self.nodes[1].host.run(["/usr/bin/quorate", "silence", name], ok=True)
        for node in self.nodes.values():
            node.host.path("units").mkdir()
            self._mount_units(node)
            node.host.run(["/usr/bin/systemctl", "enable", *UNITS.split()], ok=True)

    @staticmethod
    def _mount_units(node):
        script = f"mount --bind {node.host.path('units')} /etc/systemd/system; mkdir -p /run/systemd/system"
        node.host.run(["/usr/bin/sh", "-ec", f"{script} /var/log/units"], ok=True)

    def is_on(self, i):
        return i in self.managers

    def boot(self, i, is_cabled_to_peer=False):
        """With a cable to the peer, the network is online, and the units start, only once the peer is on too."""
        node = self.nodes[i]
        self.lab.note(f"n{i} boots")
        self.boot_times.pop(i, None)
        self._plug_in(i)
        self._mount_units(node)
        self.prepare_manager(node)
        pacemaker.install(node)
        node.restart_watcher()
        self.managers[i] = None
        for other in self.managers:
            self.nodes[other].host.run(["/usr/bin/rm", "-f", systemctl.OFFLINE], ok=True)
        if is_cabled_to_peer:
            node.host.run(["/usr/bin/touch", systemctl.OFFLINE], ok=True)
        if enabled := sorted(link.stem for link in node.host.path("units").glob("*.wants/*")):
            node.host.run(["/usr/bin/systemctl", "start", "--no-block", *enabled], ok=True)

    def shut_down(self, i):
        if self.managers[i] is not None:
            super().shut_down(i)
            return
        self.run(i, f"systemctl stop {UNITS}")
        self.power_off(i)

    def runs_corosync(self, i):
        return self.is_on(i) and self.nodes[i].host.run(["/usr/bin/systemctl", "is-active", "corosync"]).status == 0

    def _has_controller(self, i):
        lookup = ["/usr/sbin/crmadmin", "--timeout=1s", "--dc_lookup"]
        return self.is_on(i) and self.nodes[i].host.run(lookup).status == 0

    def run(self, i, command):
        """Run a command as it was printed, and again after the boot if the node is fenced meanwhile. Returns its
        output. After that boot, Pacemaker's tools have to wait until it has started."""
        while True:
            if not self.is_on(i):
                is_ready = self._has_controller if "crm_" in command else self.is_on
                check(self.wait(_COMMAND_S, functools.partial(is_ready, i)), f"n{i} is ready for {command}")
            self.lab.note(f"n{i}: {command}")
            process = self.nodes[i].host.start(["/usr/bin/bash", "-c", command], log="typed", env=_ENVIRONMENT)
            check(self.wait(_COMMAND_S, lambda: not process.running), f"{command} ends on n{i}")
            if self.is_on(i):
                check(process.wait(0) == 0, f"{command} on n{i}: {process.text()}")
                return process.text()

    def ask(self, i):
        """The unsilenced problems and warnings of a node, or with None of the arbiter, as {name: remedy}. Commands are
        in backticks."""
        host = self.arbiter.host if i is None else self.nodes[i].host
        answer = host.run(["/usr/bin/quorate", "--timeout=10", "--format=json", "doctor"], env=_ENVIRONMENT)
        return {
            one["id"]: "`".join(one["remedy_parts"])
            for one in json.loads(answer.out)["findings"]
            if one["severity"] != "advice" and not one["silenced"]
        }

    def may_stop(self, here, i):
        return self.run(here, f"quorate --timeout=60 can-stop --replication-ok n{i} || true").startswith("Yes")

    def is_promoted(self, i):
        return self.is_on(i) and f"Promoted: [ n{i} ]" in self.nodes[i].host.run(["/usr/sbin/crm_mon", "-1"]).out

    def prefer(self, i):
        """From now on, Pacemaker leaves the primary on this node. Only Redis has a preference for the other one."""

    def has_address(self, i):
        return self.is_on(i) and f"{_ADDRESS}/" in self.nodes[i].host.run(["/usr/sbin/ip", "address"]).out

    def has_all_services(self, i):
        return self.is_promoted(i) and self.has_address(i) and self.serves()


class PostgresSite(Site, Postgres):
    BREAK_START = "echo nonsense >>/var/lib/postgresql/data/pg_hba.conf"
    REPAIR_START = "sed -i /^nonsense/d /var/lib/postgresql/data/pg_hba.conf"

    def stop_replica(self, i):
        self._run(self.nodes[i], "pg_ctl", "stop", "-D", "/var/lib/postgresql/data", ok=True)


class RedisSite(Site, Redis):
    """Its agent waits for a start until that times out."""

    _SET_TIMEOUT = """cibadmin --modify --xml-text '<op id="db-start" timeout="{}s"/>'"""
    BREAK_START = f"echo nonsense >>/var/lib/redis/redis.conf && {_SET_TIMEOUT.format(3)}"
    REPAIR_START = f"sed -i /^nonsense/d /var/lib/redis/redis.conf && {_SET_TIMEOUT.format(120)}"
    MORE_SETTINGS = "appendonly yes\nappendfsync no\n"  # a host that loses power here keeps its page cache

    def prefer(self, i):
        if i != self.preferred:
            self.set_preference(i)

    def stop_replica(self, i):
        self._ask(i, "SHUTDOWN")

    def rebuild(self, i):
        """A replica of Redis does that by itself when it starts."""
