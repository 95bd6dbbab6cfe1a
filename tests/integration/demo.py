#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""The demo: the quick start on three simulated hosts, with Debian's corosync and Pacemaker, and then three accidents.

It takes about a minute, and leaves nothing behind unless it fails. Q_BUILD is our build directory (default: build/).
On a machine that cannot run a cluster, demo_arbiter.py takes its place. That is decided before the cluster starts, so
that it never hides a failure.
"""

import argparse
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
sys.dont_write_bytecode = True

import demo_arbiter
import demo_timeline
from lab import admin, doctor, isolate, runner
from lab.pacemaker import Pacemaker
from lab.programs import QUICK_START, Mix
from lab.services import wait_says
from lab.wait import Failure, check, pause_ms

_COMPLAINT = re.compile(r"\b(?:crit|err|error|fatal|denied)\b", re.IGNORECASE)
_LINES_PER_LOG = 4


class Story:
    """Everything after a prompt is the command's real output, or a part of it."""

    def __init__(self, lab, screen):
        self.screen = screen
        screen.line("Starting two nodes with corosync and Pacemaker, and a service called db on n2 ...")
        self.site = admin.Site(lab)
        self.cluster, (self.one, self.two) = self.site.cluster, self.site.nodes
        for node in self.site.nodes:
            node.host.path("log", "units").mkdir()  # so that the device's log outlives the sandbox
            doctor.own_etc(node)
            node.host.run(["/usr/bin/mount", "-t", "tmpfs", "none", "/etc/systemd/system"], ok=True)
            check(admin.systemctl(node, "enable", "corosync"), "corosync starts at boot")
            for name in doctor.OF_THE_MACHINE:
                admin.quorate(node, "silence", name)
        self.pacemaker = Pacemaker(self.cluster, on=2)

    def chapter(self, text):
        self.screen.line()
        self.screen.line(text, "head")

    def show(self, machine, words, lines, style=""):
        self.screen.line(f"  {machine.host.name}# quorate {' '.join(words)}".rstrip(), "why")
        for number, line in enumerate(lines):
            self.screen.line(f"  {line}", "" if number else style)

    def ask(self, machine, expected, paragraphs, style):
        """The first paragraphs of the status, once it has these words."""
        wait_says(machine, expected)
        text = admin.quorate(machine, status=None).out
        self.show(machine, [], "\n".join(text.split("\n\n")[:paragraphs]).splitlines(), style)

    def join(self):
        self.chapter("1. Add an arbiter: one command on each machine.")
        arbiter = self.site.arbiter
        words = ["invite", "alpha", "n1", "n2", f"--host={arbiter.address}"]
        invitations = admin.quorate(arbiter, *words).out.splitlines()
        self.show(arbiter, words, invitations)
        for node, line, status in zip(self.site.nodes, invitations, (admin.WAITING, 0)):
            result = admin.quorate(node, *self.site.joining, "--yes", stdin=line.split()[-1] + "\n", status=status)
            lines = (result.out + result.err).splitlines()
            self.show(
                node,
                self.site.joining,
                [one for one in lines if one.startswith(("Waiting for", "The cluster has"))][-1:],
            )
        wait_says(self.one, "only n2 keeps quorum")
        self.ask(self.one, "is healthy", 4, "good")
        pause_ms(self.cluster.config.token_timeout_ms)  # the arbiter goes by where services ran before a partition

    def partition(self):
        self.chapter("2. The link between the nodes fails. Only one of them may go on.")
        self.cluster.partition([1], [2])
        self.cluster.wait_quorate([2], not_quorate=[1])
        self.ask(self.one, "because it runs the services", 1, "bad")
        self.chapter("3. The link is repaired. Then n1 loses power.")
        self.cluster.heal()
        admin.wait_votes(self.site.nodes, 3)
        self.pacemaker.wait_settled(2)
        self.site.lose(1)
        wait_says(self.two, "for 5 minutes")
        self.ask(self.two, "n1 is missing", 2, "event")
        self.show(self.two, ["can-stop"], admin.quorate(self.two, "can-stop", status=1).out.splitlines())

    def arbiter_away(self):
        self.chapter("4. Now the arbiter loses power too. With upstream's daemons, db would stop.")
        self.site.arbiter.power_off()
        self.ask(self.two, "loses quorum in 4 min", 2, "bad")
        self.chapter("5. The arbiter is back in time.")
        self.site.arbiter.boot()
        self.ask(self.two, "has quorum", 2, "event")


def tell_story(lab, screen):
    story = Story(lab, screen)
    story.join()
    story.partition()
    story.arbiter_away()
    lab.verdict()
    check(story.pacemaker.runs_on(2) and story.pacemaker.interruptions(2) == 0, "db was stopped")
    screen.line()
    screen.line("db ran on n2 all the time, and there was no split brain.", "good")
    screen.line("To watch the daemons at work, run sudo make demo TIMELINE=ours, or TIMELINE=upstream.")


def show_logs(scratch):
    """Print the first errors in each daemon's log, since later ones follow from those, or else the end of the log."""
    for path in sorted([*scratch.glob("*.log"), *scratch.glob("lab/*/output/*"), *scratch.glob("lab/*/log/**/*.log")]):
        lines = path.read_text(errors="replace").splitlines()
        errors = [line for line in lines if _COMPLAINT.search(line)]
        if lines and path.stem != "watch":  # the lab's own record of quorum
            print(f"\n{path.relative_to(scratch)}:", *(errors[:_LINES_PER_LOG] or lines[-_LINES_PER_LOG:]), sep="\n  ")


def attempt(scratch, demo):
    """Call `demo(screen)`, and return the exit status. A failure is shown with the logs."""
    screen = demo_timeline.Screen()
    try:
        demo(screen)
    except (Failure, OSError) as failure:
        show_logs(scratch)
        screen.line(f"\nThe demo has failed: {failure}", "bad")
        screen.line(f"The whole logs are in {scratch}")
        return 1
    return 0


def inside(scratch, flavour):
    """Run the cluster's demo in a sandbox, and return the exit status."""
    isolate.enter()
    # The lab outlives the attempt, because killing its daemons would fill their logs with misleading errors.
    with contextlib.ExitStack() as stack:

        def demo(screen):
            runner.prepare(scratch, flavour or "ours")
            mix = Mix("demo", flavour, flavour, flavour) if flavour else QUICK_START
            lab = stack.enter_context(runner.make_lab(scratch, "lab", mix))
            if flavour:
                demo_timeline.perform(lab, screen, flavour)
            else:
                tell_story(lab, screen)

        return attempt(scratch, demo)


def cluster_lacks(build):
    """Return what the cluster's demo needs and cannot have here, in words; empty if nothing."""
    if 'S["BUILD_DEVICE_TRUE"]="#"' in (build / "config.status").read_text(errors="replace"):
        return "corosync-qdevice, which this build leaves out"
    return runner.missing(also_unpacked=["usr/sbin/pacemakerd"])


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--timeline", choices=("ours", "upstream"), help="show what these daemons do instead")
    parser.add_argument("--inside", metavar="SCRATCH", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    build = pathlib.Path(os.environ.setdefault("Q_BUILD", str(HERE.parent.parent / "build")))
    if arguments.inside:
        return inside(pathlib.Path(arguments.inside), arguments.timeline)
    lacking = cluster_lacks(build)
    if lacking and arguments.timeline:
        return f"The timeline needs {lacking}."
    # The arbiter alone runs no program from this directory, and needs a short path for its socket.
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="qr-")) if lacking else runner.make_scratch()
    try:
        if lacking:
            print(f"This shows the arbiter alone, because a real cluster needs {lacking}.")
            status = attempt(scratch, lambda screen: demo_arbiter.run(scratch, screen))
        else:
            status = subprocess.call([sys.executable, __file__, *sys.argv[1:], "--inside", scratch])
    except KeyboardInterrupt:
        shutil.rmtree(scratch, ignore_errors=True)
        print("\nInterrupted; everything is removed.")
        return 130
    if status == 0:
        shutil.rmtree(scratch)
    return status


if __name__ == "__main__":
    sys.exit(main())
