#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the integration scenarios and prints TAP. Needs root.

Each scenario runs in its own process and its own sandbox (lab/isolate.py); several run at the same time,
since they mostly wait. Q_BUILD names the directory in which our programs were built.

The cast says whose arbiter, device and core are used (CASTS, plays() below; the table in README.md). `make check-all` has two builds
and runs each scenario in one or both of them; --mix all (`make soak-mixes`) runs each with every cast.

With Q_SHORT=1 (`make check`) it runs only SHORT, the scenarios that would notice most breakage.

A scenario that fails while the whole machine stood still (lab/stalls.py) runs again, and the output says so; any other failure counts.
"""

import argparse
import dataclasses
import os
import pathlib
import re
import shutil
import signal
import sys
import time
import traceback
import zlib

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
sys.dont_write_bytecode = True

# pylint: disable=wrong-import-position
import scenarios  # noqa: E402
from lab import isolate, runner, stalls  # noqa: E402
from lab.cluster import STALLS, Lab  # noqa: E402

DEFAULT_JOBS = 8
CHAOS_S = int(os.environ.get("Q_CHAOS_S", "0"))
SCENARIO_TIMEOUT_S = (
    600 + CHAOS_S + int(os.environ.get("Q_STARVED_S", "0")) + int(os.environ.get("Q_CLIENTS", "0")) // 20
)
"""Anything that runs for this long hangs."""
RUNS_MAX = 1 if CHAOS_S else 3
"""How often a scenario runs if its failures are void (lab/stalls.py). In an hour of faults, some stall would excuse every failure."""


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--list", action="store_true", help="list the scenarios and what they show")
    parser.add_argument("--only", action="append", default=[], metavar="TEXT", help="only names containing TEXT")
    parser.add_argument(
        "--mix",
        choices=("all", "check"),
        default="check",
        help="every cast, or those that make check-all plays in this build (default)",
    )
    parser.add_argument(
        "--arbiter",
        choices=("ours", "upstream"),
        help="only this arbiter (with the upstream device, safety " "is reported, not demanded)",
    )
    parser.add_argument("--device", choices=("ours", "upstream"), help="only this device")
    parser.add_argument(
        "--core", choices=("ours", "upstream"), help="only this core, on the nodes of scenarios that do not choose"
    )
    parser.add_argument("--unsettled", action="store_true", help="run also what cannot pass yet")
    parser.add_argument(
        "--soak", action="store_true", help="run also the scenarios that are too long for make check-all"
    )
    parser.add_argument("--jobs", type=int, default=DEFAULT_JOBS, help="scenarios at a time (default %(default)s)")
    parser.add_argument("--repeat", type=int, default=1, help="run everything this often")
    parser.add_argument("--keep", action="store_true", help="keep the logs of successful scenarios too")
    parser.add_argument("--timeline", action="store_true", help="print every scenario's timeline")
    return parser.parse_args()


def work_inside(work, cast, scratch, timeline):
    """In the child: one scenario, or the preparation. The exit status is the outcome."""
    isolate.enter()
    if work == "prepare":
        runner.prepare(scratch)
        return 0
    with Lab(
        scratch / work,
        runner.certificates_path(scratch),
        device_flavour=cast.device,
        core_flavour=cast.core,
        watcher=runner.watcher_path(scratch),
        witness=runner.witness_path(scratch),
    ) as lab:
        lab.flavour = cast.arbiter
        try:
            scenarios.load()[re.split("[+@]", work)[0]].function(lab)
            if "ours" in (cast.arbiter, cast.device):
                lab.verdict()
            print(lab.measured())
            failed = False
        except Exception:  # pylint: disable=broad-except
            traceback.print_exc(file=sys.stdout)
            failed = True
        if failed or timeline:
            print(lab.report())
    return 1 if failed else 0


@dataclasses.dataclass(frozen=True)
class Cast:
    """Whose arbiter, device and core are used; `tail` distinguishes the scenario's name from the same one with another cast."""

    arbiter: str
    device: str
    core: str
    tail: str = ""


PLAIN = Cast("ours", "upstream", "ours")
ALL_OURS = Cast("ours", "ours", "ours", "+all_ours")
ONLY_DEVICE = Cast("upstream", "ours", "upstream", "+only_our_device")
UPSTREAM_CORE = Cast("ours", "upstream", "upstream", "+upstream_core")
CASTS = (PLAIN, ALL_OURS, ONLY_DEVICE, UPSTREAM_CORE)
SANITIZED = os.environ.get("Q_SANITIZED") == "1"

SHORT = tuple(
    """
    core_options_device_ffsplit core_groups_opo_udpu core_life_opp_knet device_core_restarted_ours device_reload_tie_breaker
    certs_join_from_nothing certs_ours_for_upstream_daemons hostile_certificates
    two_ffsplit_lowest two_ffsplit_highest+all_ours two_lms_highest+upstream_core four_ffsplit_lowest+all_ours four_lms_2
    arbiter_killed_in_split_ffsplit+all_ours swapped_in_split frozen_arbiter
    device_core_hung_ffsplit_2 device_frozen_in_split+all_ours device_killed_ours device_isolated_ours_ffsplit
    core_reload_token hostile_truncated_messages tls_req_device_required tools_crossed
""".split()
)
"""What `make check` runs, the longest first: each algorithm, each of our programs alone and together, killed, frozen and replaced;
groups and votes compared with the upstream core; certificates; hostile peers."""

LONGEST = (
    "hostile_rush",
    "hostile_handshake_flood",
    "hostile_key_updates_at_once",
    "core_group_pauses",
    "doctor_unstable_link",
    "metrics_and_alerts",
    "predict_ffsplit_four",
    "predict_master_wins",
)
"""These take a minute or more. They start first, so that the run does not end waiting for them."""

PREDICTIONS = "predict_"
"""These wait even more than the others, so three of them count as two jobs."""


def casts(arguments):
    """The casts asked for, in order."""
    if arguments.arbiter or arguments.device or arguments.core:
        return (Cast(arguments.arbiter or "ours", arguments.device or "upstream", arguments.core or "ours"),)
    return CASTS


def possible(scenario, cast):
    """Whether a scenario proves anything with this cast. (PLAIN, or what the command line asks for, always does.)"""
    return (
        not cast.tail
        or cast is UPSTREAM_CORE
        and scenario.either_core
        or cast is not UPSTREAM_CORE
        and scenario.either_device
    )


def plays(scenario, cast):
    """Whether `make check-all` runs a scenario with this cast in this build. Each runs once: attacks, half of the others and a quarter
    of the core's under sanitizers, with all programs ours if possible; the rest in the plain build, half of those about votes
    and rings with the upstream core. The predictions choose their own programs, and run in the plain build."""
    number = zlib.crc32(scenario.name.encode())
    under_sanitizers = (
        scenario.name.startswith("hostile_") or number % (4 if scenario.name.startswith("core_") else 2) == 1
    )
    if SANITIZED != (under_sanitizers and not scenario.name.startswith(PREDICTIONS)):
        return False
    if SANITIZED and scenario.either_device:
        return cast is ALL_OURS
    return cast is (UPSTREAM_CORE if scenario.either_core and number % 4 > 1 else PLAIN)


class Running:
    """A running child; `run` counts from 1 (RUNS_MAX)."""

    def __init__(self, work, cast, run, scratch, arguments):
        self.work = work
        self.cast = cast
        self.run = run
        self.scratch = scratch / work
        self.output_path = scratch / f"{work}.output"
        self.status = None
        self.cpu_s = 0.0
        self.started = time.monotonic()
        self.pid = os.fork()  # a new interpreter would spend half a second on reading the scenarios
        if self.pid == 0:
            status = 1
            try:
                os.setsid()
                with open(os.devnull, "rb") as nothing, open(self.output_path, "wb") as output:
                    for number, file in enumerate((nothing, output, output)):
                        os.dup2(file.fileno(), number)
                status = self.play(scratch, arguments)
            except BaseException:  # pylint: disable=broad-except
                traceback.print_exc()
            finally:
                sys.stdout.flush()
                os._exit(status)

    def play(self, scratch, arguments):
        """What the child does; returns its exit status."""
        return work_inside(self.work, self.cast, scratch, arguments.timeline)

    def wait(self, options=0):
        """Collect its status and its processor time once it has ended."""
        pid, status, usage = os.wait4(self.pid, options)
        if pid:
            self.status, self.cpu_s = status, usage.ru_utime + usage.ru_stime

    def kill(self):
        if self.status is None:
            os.kill(self.pid, signal.SIGKILL)
            self.wait()

    def over(self):
        """True once it has ended; kills it if it takes too long."""
        self.wait(os.WNOHANG)
        if self.status is None and self.seconds > SCENARIO_TIMEOUT_S:
            self.kill()
            with open(self.output_path, "a", encoding="utf-8") as output:
                output.write(f"took longer than {SCENARIO_TIMEOUT_S} s\n")
        return self.status is not None

    @property
    def good(self):
        return self.status == 0

    @property
    def void(self):
        """Why it must run again although it failed; empty if it need not."""
        return stalls.excuse(stalls.read(self.scratch / STALLS)) if not self.good and self.run < RUNS_MAX else ""

    @property
    def seconds(self):
        return time.monotonic() - self.started

    def output(self):
        return self.output_path.read_text(errors="replace")


def say(line):
    print(line, flush=True)


def report(number, running, arguments):
    """One TAP line, and on failure what happened; returns True if it passed."""
    good = running.good
    say(f"{'ok' if good else 'not ok'} {number} - {running.work} # {running.seconds:.1f} s, CPU {running.cpu_s:.1f} s")
    if not good or arguments.timeline:
        for line in running.output().splitlines():
            say(f"# {line}")
    if not good:
        say(f"# logs: {running.scratch}")
    elif not arguments.keep:
        shutil.rmtree(running.scratch, ignore_errors=True)
        running.output_path.unlink()
    return good


def run_all(works, scratch, arguments):
    """Run these (name, cast), `jobs` at a time; returns the number of failures."""
    waiting, active, number, failures = [(*work, 1) for work in works], [], 0, 0
    try:
        while waiting or active:
            while waiting and sum(2 / 3 if one.work.startswith(PREDICTIONS) else 1 for one in active) < arguments.jobs:
                active.append(Running(*waiting.pop(0), scratch, arguments))
            for running in [one for one in active if one.over()]:
                active.remove(running)
                if why := running.void:
                    say(
                        f"# {running.work} failed after {running.seconds:.1f} s, but {why}: it says nothing, and runs again"
                    )
                    shutil.rmtree(running.scratch, ignore_errors=True)
                    waiting.append((running.work, running.cast, running.run + 1))
                    continue
                number += 1
                failures += not report(number, running, arguments)
            time.sleep(0.05)
    finally:
        for running in active:
            running.kill()
    return failures


def selected(arguments):
    """([(name, cast) to run], {name skipped: why})."""
    known = scenarios.load()
    if os.environ.get("Q_SHORT") == "1" and not arguments.only:
        tails = {cast.tail: cast for cast in CASTS}
        return [
            (label, tails["".join(re.findall(r"\+.*", label))]) for label in SHORT if known[label.split("+")[0]]
        ], {}
    works, skipped = [], {}
    for cast in casts(arguments):
        for name, one in known.items():
            label = name + cast.tail
            if arguments.only and not any(text in label for text in arguments.only) or not possible(one, cast):
                continue
            if (
                cast in CASTS
                and arguments.mix == "check"
                and not (arguments.only and cast is PLAIN)
                and not plays(one, cast)
            ):
                continue
            if cast.tail and one.ours_only and cast.arbiter == "upstream" or one.soak and not arguments.soak:
                continue
            if one.ours_only and cast.arbiter == "upstream":
                skipped[label] = "not what the upstream arbiter does"
            elif one.unsettled and not arguments.unsettled:
                skipped[label] = f"not settled yet: {one.unsettled}"
            else:
                works.append((label, cast))
    works.sort(key=lambda work: not work[0].startswith(LONGEST))
    if arguments.repeat > 1:
        works = [(f"{label}@{i}", cast) for i in range(arguments.repeat) for label, cast in works]
    return works, skipped


def main():
    arguments = parse_arguments()
    if arguments.list:
        for name, one in scenarios.load().items():
            say(f"{name}\n    {one.doc}")
        return 0
    lacking = runner.missing()
    if (
        any("ours" in (cast.arbiter, cast.device, cast.core) for cast in casts(arguments))
        and "Q_BUILD" not in os.environ
    ):
        lacking = "Q_BUILD, the directory in which our programs were built"
    if lacking:
        say(f"1..0 # SKIP needs {lacking}")
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    signal.signal(signal.SIGHUP, lambda *_: sys.exit(129))
    works, skipped = selected(arguments)
    scratch = runner.make_scratch()
    failures = 1
    try:
        say("TAP version 13")
        say(f"1..{len(works) + len(skipped)}")
        preparing = Running("prepare", PLAIN, RUNS_MAX, scratch, arguments)
        preparing.wait()
        if not preparing.good:
            say(f"Bail out! {preparing.output()}")
            return 1
        failures = run_all(works, scratch, arguments)
        for index, (name, why) in enumerate(skipped.items()):
            say(f"ok {len(works) + index + 1} - {name} # SKIP {why}")
        return 1 if failures else 0
    except KeyboardInterrupt:
        return 130
    finally:
        if failures == 0 and not arguments.keep:
            shutil.rmtree(scratch, ignore_errors=True)
        else:
            say(f"# everything kept in {scratch}")


if __name__ == "__main__":
    os.umask(0o022)
    sys.exit(main())
