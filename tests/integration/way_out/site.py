# SPDX-License-Identifier: BSD-3-Clause
"""PostgreSQL on n1 and n2, whose nodes boot from their enabled units, with lab/systemctl.py in place of systemd."""

import json
import shutil

from build_info import UPSTREAM
from careless import site
from lab import pacemaker, systemctl
from lab.postgres import Postgres
from lab.wait import check

UNITS = "corosync corosync-qdevice pacemaker"
_ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin", "LC_ALL": "C"}
_COMMAND_S = 180


class Site(Postgres):
    """The first boot is the lab's usual one, with the primary on n1. Further nodes only vote."""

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
        super().__init__(lab.cluster(nodes=nodes), 1, constraints=bans)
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

    def runs_corosync(self, i):
        return self.is_on(i) and self.nodes[i].host.run(["/usr/bin/systemctl", "is-active", "corosync"]).status == 0

    def run(self, i, command):
        """Run a command as it was printed, and again after the boot if the node is fenced meanwhile. Returns its
        output."""
        while True:
            check(self.wait(_COMMAND_S, lambda: self.is_on(i)), f"n{i} is on")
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

    def is_promoted(self, i):
        return self.is_on(i) and f"Promoted: [ n{i} ]" in self.nodes[i].host.run(["/usr/sbin/crm_mon", "-1"]).out
