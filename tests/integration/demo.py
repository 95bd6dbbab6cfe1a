#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""The demo: the quick start on three simulated hosts, with Debian's corosync and Pacemaker, and then three accidents.

It takes about a minute, and leaves nothing behind unless it fails. Q_BUILD is our build directory (default: build/).
Without namespaces, the same accidents happen to a cluster on loopback addresses (demo_story.py has both). If that is
not possible either, demo_arbiter.py shows the arbiter alone. The choice is made before anything starts, so that it
never hides a failure.
"""

import argparse
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
sys.dont_write_bytecode = True

import demo_arbiter
import demo_story
import demo_timeline
from demo_timeline import OutputClosed, write
from lab import isolate, loopback, runner
from lab.programs import QUICK_START, Mix
from lab.wait import Failure

_COMPLAINT = re.compile(r"\b(?:crit|err|error|fatal|denied)\b", re.IGNORECASE)
_LINES_PER_LOG = 4
_STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def show_logs(scratch):
    """Print the first errors in each daemon's log, since later ones follow from those, or else the end of the log."""
    for path in sorted([*scratch.glob("*.log"), *scratch.glob("lab/*/output/*"), *scratch.glob("lab/*/log/**/*.log")]):
        lines = path.read_text(errors="replace").splitlines()
        errors = [line for line in lines if _COMPLAINT.search(line)]
        if lines and path.stem != "watch":  # the lab's own record of quorum
            shown = errors[:_LINES_PER_LOG] or lines[-_LINES_PER_LOG:]
            write("\n  ".join([f"\n{path.relative_to(scratch)}:", *shown]))


def attempt(scratch, demo):
    """Call `demo(screen)`, and return the exit status. A failure is shown with the logs."""
    screen = demo_timeline.Screen()
    try:
        demo(screen)
    except OutputClosed:
        return 0
    except (Failure, OSError) as failure:
        try:
            show_logs(scratch)
            screen.line(f"\nThe demo has failed: {failure}", "bad")
            screen.line(f"The whole logs are in {scratch}")
        except OutputClosed:
            print(f"The demo has failed. The logs are in {scratch}", file=sys.stderr)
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
                demo_story.PacemakerStory(lab, screen).tell()

        return attempt(scratch, demo)


def on_loopback(scratch):
    """Run the demo of a cluster without namespaces, and return the exit status."""
    with contextlib.ExitStack() as stack:

        def demo(screen):
            lab = stack.enter_context(loopback.LoopbackLab(scratch))
            demo_story.LoopbackStory(lab, screen, demo_arbiter.free_port()).tell()

        return attempt(scratch, demo)


def interrupt(*_):
    """Handle a signal like Ctrl-C. Further signals are ignored, so that they cannot interrupt the cleanup."""
    for number in _STOP_SIGNALS:
        signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt


def full_demo_lacks(build):
    """Return what the full demo needs and cannot have here, in words; empty if nothing."""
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
    lacking = full_demo_lacks(build)
    if lacking and arguments.timeline:
        return f"The timeline needs {lacking}."
    loopback_lacking = lacking and loopback.missing()
    for number in _STOP_SIGNALS:
        signal.signal(number, interrupt)
    # The arbiter alone runs no program from this directory, and needs a short path for its socket.
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="qr-")) if loopback_lacking else runner.make_scratch()
    try:
        if not lacking:
            status = subprocess.call([sys.executable, __file__, *sys.argv[1:], "--inside", scratch])
        elif not loopback_lacking:
            write(f"This cluster runs on loopback addresses, because the full demo needs {lacking}.")
            status = on_loopback(scratch)
        else:
            write(f"This shows the arbiter alone, because the full demo needs {lacking}.")
            if os.geteuid() == 0:
                write(f"A cluster on loopback addresses needs {loopback_lacking}.")
            status = attempt(scratch, lambda screen: demo_arbiter.run(scratch, screen))
    except OutputClosed:
        status = 0
    except KeyboardInterrupt:
        shutil.rmtree(scratch, ignore_errors=True)
        with contextlib.suppress(OutputClosed):  # Ctrl-C also ends the other commands of a pipeline
            write("\nInterrupted; everything is removed.")
        return 130
    if status == 0:
        shutil.rmtree(scratch)
    return status


if __name__ == "__main__":
    sys.exit(main())
