#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs seeded random accidents on real daemons, upstream's and ours, and compares them. Needs root and Q_BUILD.

Each round starts a fresh cluster with default timeouts and a CPG application on every node, causes a few accidents,
repairs them, and waits for the cluster to heal. All mixes run the same seed at the same time, each in its own sandbox.
README.md explains the table.
"""

import argparse
import functools
import itertools
import os
import random
import shutil
import signal
import sys
import time

sys.dont_write_bytecode = True

from lab import isolate, runner
from lab.disk import Disk
from lab.programs import ALL_OURS, ALL_UPSTREAM, QUICK_START, UPSTREAM_DEVICE
from lab.wait import Failure
from soak import accounting, plan, rounds

MIXES = {mix.name: mix for mix in (ALL_UPSTREAM, QUICK_START, ALL_OURS, UPSTREAM_DEVICE)}
_ROUND_S = 600
say = functools.partial(print, flush=True)


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--minutes", type=float, default=60, help="start rounds for this long (default %(default)s)")
    parser.add_argument(
        "--seed", type=int, default=random.randrange(10**6), help="seed of the first round (default: random)"
    )
    parser.add_argument("--rounds", type=int, nargs="+", metavar="SEED", help="run exactly these seeds instead")
    parser.add_argument("--mix", choices=MIXES, action="append", help="only this mix; may be repeated")
    parser.add_argument("--jobs", type=int, default=2, help="seeds at a time (default %(default)s)")
    parser.add_argument("--disk", action="store_true", help="give our arbiter a disk for its records, as on a NAS")
    parser.add_argument("--plan", action="store_true", help="print the accidents of --rounds, and run nothing")
    parser.add_argument("--keep", action="store_true", help="keep the logs of all rounds, each with its timeline")
    arguments = parser.parse_args()
    if arguments.plan and not arguments.rounds:
        parser.error("--plan needs --rounds")
    if arguments.jobs < 1 or arguments.minutes <= 0:
        parser.error("--jobs and --minutes must be positive")
    return arguments


def findings(record):
    """(time, text) of everything in a round that counts in the table."""

    def nodes(period):
        return ",".join(map(plan.host_name, period.nodes))

    return (
        [
            (one.start_ns, f"SPLIT BRAIN of {nodes(one)} for {accounting.seconds([one]):.1f} s: {one.case}")
            for one in accounting.split_brain(record)
        ]
        + [
            (one.start_ns, f"QUORUM OWED to {nodes(one)} for {accounting.seconds([one]):.1f} s: {one.case}")
            for one in accounting.owed(record)
        ]
        + ([(record.end_ns, f"NOT HEALED {record.not_healed}")] if record.not_healed else [])
    )


class Round:
    """One seed with one mix, in a sandbox of its own. It leaves its timeline in a file."""

    def __init__(self, seed, mix_name, scratch, on_disk):
        self.on_disk = on_disk
        self.seed = seed
        self.mix_name = mix_name
        self.lab = runner.make_lab(scratch, f"{seed}-{mix_name}", MIXES[mix_name])
        self.timeline = self.lab.scratch / "timeline"
        self.job = isolate.Job(self._run, _ROUND_S)

    def _run(self):
        with self.lab as lab:
            try:
                options = []
                if self.on_disk and lab.arbiter_flavour == "ours":
                    options = Disk(lab.scratch / "disk").arbiter_options  # the mount ends with the sandbox
                record = rounds.run(lab, plan.draw(self.seed), lab.arbiter_flavour, options)
                for at_ns, text in findings(record):
                    lab.timeline.add(at_ns, text)
                for host in lab.hosts:
                    host.check_no_crash()
                return record
            finally:
                self.timeline.write_text(lab.report(), encoding="utf-8")


def run_all(seeds, mix_names, scratch, arguments):
    """Yields each `Round` when it is over. The mixes of a seed start together."""
    active = []
    try:
        while True:
            if len({one.seed for one in active}) < arguments.jobs and (seed := next(seeds, None)) is not None:
                active += [Round(seed, name, scratch, arguments.disk) for name in mix_names]
            if not active:
                return
            for one in [one for one in active if one.job.is_over()]:
                active.remove(one)
                yield one
            time.sleep(0.2)
    finally:
        for one in active:
            one.job.kill()


def report(one, row, owed, arguments):
    """Add a round to its mix's `row` and `owed` ({seed: Row}) and print a line; for a failed round also its
    timeline. Returns whether it has passed."""
    record, problem, found = None, "", accounting.Row()
    try:
        record = one.job.result()
    except Failure as failure:
        problem = str(failure)
    good = bool(record) and accounting.passes(record)
    if record:
        row.add(record)
        found.add(record)
        owed[one.seed] = found
    figures = {
        "s of split brain": found.split_brain_s,
        "s in named cases": sum(found.named_s.values()),
        "s owed": found.owed_s,
        "s of lease wait": found.lease_wait_s,
        "s of ring wait": found.ring_wait_s,
        "exited": found.exits,
        "not healed": found.not_healed,
    }
    say(
        f"{'ok' if good else 'not ok'} - seed {one.seed}, {one.mix_name} # {one.job.seconds:.0f} s"
        + "".join(f", {round(value, 1):g} {what}" for what, value in figures.items() if value)
    )
    if not good:
        for line in [
            *str(plan.draw(one.seed)).splitlines(),
            *problem.splitlines(),
            *(one.timeline.read_text(encoding="utf-8").splitlines() if one.timeline.exists() else ()),
            f"logs: {one.lab.scratch}",
            f"replay: sudo Q_BUILD={os.environ['Q_BUILD']} {sys.argv[0]} --rounds {one.seed} --mix {one.mix_name}"
            + (" --disk" if one.on_disk else ""),
        ]:
            say(f"# {line}")
    elif not arguments.keep and not found.owed_s:  # the final comparison may still blame this round
        shutil.rmtree(one.lab.scratch)
    return good


def print_table(rows):
    line = "{:<16}{:>13}{:>13}{:>13}{:>12}{:>11}{:>9}{:>12}{:>8}".format
    durations = ("split brain", "named cases", "owed quorum", "lease wait", "ring wait")
    say("\n" + line("mix", *durations, "exited", "not healed", "rounds"))
    for name, row in rows.items():
        say(
            line(
                name,
                f"{row.split_brain_s:.1f} s",
                f"{sum(row.named_s.values()):.1f} s",
                f"{row.owed_s:.1f} s",
                f"{row.lease_wait_s:.1f} s",
                f"{row.ring_wait_s:.1f} s",
                row.exits,
                row.not_healed,
                row.rounds,
            )
        )
    say("")
    for case in accounting.NAMED_CASES:
        if shares := [f"{name} {row.named_s[case]:.1f} s" for name, row in rows.items() if row.named_s[case]]:
            say(f"named case, {case}: {', '.join(shares)}")


def compare_with_upstream(owed):
    """Check that no mix with our device owes more quorum than upstream. Prints a line for each, and returns the
    outcomes."""
    outcomes = []
    for name in [name for name in owed if MIXES[name].device == "ours" and owed.get(ALL_UPSTREAM.name)]:
        good, seeds = accounting.compare_owed(owed[name], owed[ALL_UPSTREAM.name], MIXES[name].core)
        say(
            f"{'ok' if good else 'not ok'} - {name} owes no more quorum than upstream"
            + (f" # it owes more in these seeds: {' '.join(map(str, seeds))}" if seeds else "")
        )
        outcomes.append(good)
    return outcomes


def soak(scratch, arguments):
    """Returns how many rounds and comparisons passed, and how many failed."""
    isolate.call(lambda: runner.prepare(scratch), _ROUND_S)
    end = time.monotonic() + 60 * arguments.minutes
    seeds = (
        dict.fromkeys(arguments.rounds)
        if arguments.rounds
        else itertools.takewhile(lambda _: time.monotonic() < end, itertools.count(arguments.seed))
    )
    rows = {name: accounting.Row() for name in arguments.mix or MIXES}
    owed = {name: {} for name in rows}
    passed = failed = 0
    try:
        for one in run_all(iter(seeds), rows, scratch, arguments):
            good = report(one, rows[one.mix_name], owed[one.mix_name], arguments)
            passed += good and one.mix_name != ALL_UPSTREAM.name
            failed += not good
    except KeyboardInterrupt:
        say("Interrupted; this counts as a failure. The table shows the rounds that had finished.")
        failed += 1
    print_table(rows)
    outcomes = compare_with_upstream(owed)
    return passed + outcomes.count(True), failed + outcomes.count(False)


def main():
    arguments = parse_arguments()
    if arguments.plan:
        say("\n".join(str(plan.draw(seed)) for seed in arguments.rounds))
        return 0
    lacking = runner.missing() if "Q_BUILD" in os.environ else "Q_BUILD, the directory in which our programs were built"
    if lacking:
        say(f"The soak needs {lacking}\n0 passed, 1 failed")
        return 1
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    scratch = runner.make_scratch()
    passed, failed = soak(scratch, arguments)
    if failed or arguments.keep:
        say(f"The logs are in {scratch}")
    else:
        shutil.rmtree(scratch)
    say(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
