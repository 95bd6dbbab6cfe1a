# SPDX-License-Identifier: BSD-3-Clause
"""The demo's story: a cluster with a service on n2 loses its link, a node and its arbiter.

`Story` has the accidents. Its two subclasses set up the cluster: `PacemakerStory` in namespaces, and `LoopbackStory`
without them. Everything after a prompt is the command's real output, or a part of it.
"""

import json

from lab import admin, doctor
from lab.pacemaker import Pacemaker
from lab.services import wait_says
from lab.wait import check, now_ns, pause_ms


class Story:
    """A subclass provides `begin`, `wait_repaired` and `end`."""

    def __init__(self, cluster, screen):
        self.screen = screen
        self.cluster = cluster
        self.arbiter = cluster.lab.the_arbiter
        self.one, self.two = cluster.nodes.values()

    def chapter(self, text):
        self.screen.line()
        self.screen.line(text, "head")

    def show(self, machine, words, lines, style=""):
        self.screen.line(f"  {machine.host.name}# quorate {' '.join(words)}".rstrip(), "why")
        for number, line in enumerate(lines):
            self.screen.line(f"  {line}", "" if number else style)

    def ask(self, machine, expected, paragraphs, style):
        """Show the first paragraphs of the status, once it has these words."""
        wait_says(machine, expected)
        text = admin.quorate(machine, status=None).out
        self.show(machine, [], "\n".join(text.split("\n\n")[:paragraphs]).splitlines(), style)

    def silence_findings_of_this_machine(self):
        for node in (self.one, self.two):
            for name in doctor.OF_THE_MACHINE:
                admin.quorate(node, "silence", name)

    def healthy(self):
        wait_says(self.one, "only n2 keeps quorum")
        self.ask(self.one, "is healthy", 4, "good")
        pause_ms(self.cluster.config.token_timeout_ms)  # the arbiter goes by where services ran before a partition

    def partition(self):
        self.chapter("2. The link between the nodes fails. Only one of them may go on.")
        self.cluster.partition([1], [2])
        self.cluster.wait_quorate([2], not_quorate=[1])
        self.ask(self.one, "because it runs the services", 1, "bad")

    def node_lost(self):
        self.chapter("3. The link is repaired. Then n1 loses power.")
        self.cluster.heal()
        self.wait_repaired()
        self.one.power_off()
        self.cluster.wait_quorate([2])
        wait_says(self.two, "for 5 minutes")
        self.ask(self.two, "n1 is missing", 2, "event")
        self.show(self.two, ["can-stop"], admin.quorate(self.two, "can-stop", status=1).out.splitlines())

    def arbiter_away(self):
        self.chapter("4. Now the arbiter loses power too. With upstream's daemons, db would stop.")
        self.arbiter.power_off()
        self.ask(self.two, "loses quorum in 4 min", 2, "bad")
        self.chapter("5. The arbiter is back in time.")
        self.arbiter.boot()
        self.ask(self.two, "has quorum", 2, "event")

    def tell(self):
        """Run the whole story. Raises `Failure` if anything that it says is not true."""
        self.begin()
        self.healthy()
        self.partition()
        self.node_lost()
        self.arbiter_away()
        self.cluster.lab.verdict()
        self.screen.line()
        self.end()


class PacemakerStory(Story):
    """The quick start, on Debian's corosync and Pacemaker."""

    def __init__(self, lab, screen):
        screen.line("Starting two nodes with corosync and Pacemaker, and a service called db on n2 ...")
        self.site = admin.Site(lab)
        super().__init__(self.site.cluster, screen)
        for node in self.site.nodes:
            node.host.path("log", "units").mkdir()  # so that the device's log outlives the sandbox
            doctor.own_etc(node)
            node.host.run(["/usr/bin/mount", "-t", "tmpfs", "none", "/etc/systemd/system"], ok=True)
            check(admin.systemctl(node, "enable", "corosync"), "corosync starts at boot")
        self.silence_findings_of_this_machine()
        self.pacemaker = Pacemaker(self.cluster, on=2)

    def begin(self):
        self.chapter("1. Add an arbiter: one command on each machine.")
        words = ["invite", "alpha", "n1", "n2", f"--host={self.arbiter.address}"]
        invitations = admin.quorate(self.arbiter, *words).out.splitlines()
        self.show(self.arbiter, words, invitations)
        for node, line, status in zip(self.site.nodes, invitations, (admin.WAITING, 0)):
            result = admin.quorate(node, *self.site.joining, "--yes", stdin=line.split()[-1] + "\n", status=status)
            lines = (result.out + result.err).splitlines()
            self.show(
                node,
                self.site.joining,
                [one for one in lines if one.startswith(("Waiting for", "The cluster has"))][-1:],
            )

    def wait_repaired(self):
        admin.wait_votes(self.site.nodes, 3)
        self.pacemaker.wait_settled(2)

    def end(self):
        check(self.pacemaker.runs_on(2) and self.pacemaker.interruptions(2) == 0, "db was stopped")
        self.screen.line("db ran on n2 all the time, and there was no split brain.", "good")
        self.screen.line("To watch the daemons at work, run sudo make demo TIMELINE=ours, or TIMELINE=upstream.")


class LoopbackStory(Story):
    """Our three daemons in a `LoopbackLab`. The arbiter listens on `port`."""

    def __init__(self, lab, screen, port):
        screen.line("The daemons are real, and the nodes run Quorate's core in place of Debian's corosync. There is")
        screen.line("no Pacemaker: a script reports that a service called db runs on n2. A host that loses power")
        screen.line("only has its programs killed.")
        super().__init__(lab.two_nodes(port), screen)
        self.quorate_since_ns = None
        self.add_probe(self.one, weight=1)
        self.add_probe(self.two, weight=1001)
        self.silence_findings_of_this_machine()

    @staticmethod
    def add_probe(node, weight):
        """Install the script that reports the service (docs/reference/services-probe.md)."""
        report = {
            "manager": "the demo's script",
            "weight": weight,
            "without_quorum": "stop",
            "nodes": [{"name": "n1", "id": 1}, {"name": "n2", "id": 2}],
            "services": [{"name": "db", "node": "n2"}],
        }
        path = node.host.root / "etc/quorate/services-probe"
        path.write_text(f"#!/bin/sh\ncat <<END\n{json.dumps(report)}\nEND\n", encoding="ascii")
        path.chmod(0o755)

    def begin(self):
        self.chapter("1. Two nodes start, and connect to their arbiter over TLS.")
        self.cluster.start()
        self.cluster.wait_all()
        self.quorate_since_ns = now_ns()

    def wait_repaired(self):
        self.cluster.wait_all()
        wait_says(self.two, "is healthy", "only n2 keeps quorum")

    def end(self):
        self.cluster.check_quorate_since([2], self.quorate_since_ns)
        self.screen.line("n2 had quorum all the time, and there was no split brain.", "good")
