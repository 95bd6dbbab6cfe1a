#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Plays seeded random accidents on real daemons, upstream's and ours, and compares them. Needs root and Q_BUILD.

Each round starts a fresh cluster with default timeouts and a CPG application on every node, causes a few accidents, repairs them,
and waits for the cluster to heal. All casts play the same seed at the same time, each in its own sandbox. README.md explains the table.
"""

import argparse
import itertools
import os
import pickle
import random
import shutil
import signal
import sys
import time

sys.dont_write_bytecode = True

# pylint: disable=wrong-import-position
from lab import isolate, runner  # noqa: E402
from lab.cluster import Lab  # noqa: E402
from run import PLAIN, Cast, Running, say  # noqa: E402
from soak import accounting, plan, play  # noqa: E402

CASTS = {
    "upstream": Cast(arbiter="upstream", device="upstream", core="upstream"),
    "ours": Cast(arbiter="ours", device="ours", core="ours"),
    "our-core": Cast(arbiter="ours", device="upstream", core="ours"),
    "our-device": Cast(arbiter="ours", device="ours", core="upstream"),
}
_RECORD = "record.pickle"


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--minutes", type=float, default=60, help="start rounds for this long (default %(default)s)")
    parser.add_argument(
        "--seed", type=int, default=random.randrange(10**6), help="seed of the first round (default: random)"
    )
    parser.add_argument("--rounds", type=int, nargs="+", metavar="SEED", help="play exactly these seeds instead")
    parser.add_argument("--cast", choices=CASTS, action="append", help="only this cast; may be repeated")
    parser.add_argument("--jobs", type=int, default=2, help="seeds at a time (default %(default)s)")
    parser.add_argument("--plan", action="store_true", help="print the accidents of --rounds, and play nothing")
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


class Round(Running):
    """One seed with one cast, in a child process. The child prints the timeline and leaves the record in a file."""

    def __init__(self, seed, cast_name, run, scratch, arguments):
        self.seed = seed
        self.cast_name = cast_name
        super().__init__(f"{seed}-{cast_name}", CASTS[cast_name], run, scratch, arguments)

    def play(self, scratch, arguments):
        isolate.enter()
        with Lab(
            self.scratch,
            runner.certificates_path(scratch),
            device_flavour=self.cast.device,
            core_flavour=self.cast.core,
            watcher=runner.watcher_path(scratch),
            witness=runner.witness_path(scratch),
        ) as lab:
            record = play.play(lab, plan.draw(self.seed), self.cast.arbiter)
            for at_ns, text in findings(record):
                lab.timeline.add(at_ns, text)
            print(lab.report())
        (self.scratch / _RECORD).write_bytes(pickle.dumps(record))
        return 0 if accounting.passes(record) else 1

    def record(self):
        """None if the lab itself failed."""
        path = self.scratch / _RECORD
        return pickle.loads(path.read_bytes()) if path.exists() else None


def play_all(seeds, cast_names, scratch, arguments):
    """Yields each `Round` when it is over. The casts of a seed start together."""
    active = []
    try:
        while True:
            if len({one.seed for one in active}) < arguments.jobs and (seed := next(seeds, None)) is not None:
                active += [Round(seed, name, 1, scratch, arguments) for name in cast_names]
            if not active:
                return
            for one in [one for one in active if one.over()]:
                active.remove(one)
                if why := one.void:
                    say(f"# seed {one.seed}, {one.cast_name} failed, but {why}; playing it again")
                    shutil.rmtree(one.scratch)
                    active.append(Round(one.seed, one.cast_name, one.run + 1, scratch, arguments))
                else:
                    yield one
            time.sleep(0.2)
    finally:
        for one in active:
            one.kill()


def report(one, row, owed, arguments):
    """Add a round to its cast's `row` and `owed` ({seed: seconds}) and print a line; for a failed round also its timeline."""
    record, found = one.record(), accounting.Row()
    if record:
        row.add(record)
        found.add(record)
        owed[one.seed] = found.owed_s
    figures = {
        "s of split brain": found.split_brain_s,
        "s in named cases": sum(found.named_s.values()),
        "s owed": found.owed_s,
        "s of lease wait": found.lease_wait_s,
        "exited": found.exits,
        "not healed": found.not_healed,
    }
    say(
        f"{'ok' if one.good else 'not ok'} - seed {one.seed}, {one.cast_name} # {one.seconds:.0f} s"
        + "".join(f", {round(value, 1):g} {what}" for what, value in figures.items() if value)
    )
    if not one.good:
        for line in [
            *str(plan.draw(one.seed)).splitlines(),
            *one.output().splitlines(),
            f"logs: {one.scratch}",
            f"replay: sudo Q_BUILD={os.environ['Q_BUILD']} {sys.argv[0]} --rounds {one.seed} --cast {one.cast_name}",
        ]:
            say(f"# {line}")
    elif not arguments.keep:
        shutil.rmtree(one.scratch)
        one.output_path.unlink()


def print_table(rows):
    line = "{:<12}{:>13}{:>13}{:>13}{:>12}{:>9}{:>12}{:>8}".format
    say(
        "\n" + line("cast", "split brain", "named cases", "owed quorum", "lease wait", "exited", "not healed", "rounds")
    )
    for name, row in rows.items():
        say(
            line(
                name,
                f"{row.split_brain_s:.1f} s",
                f"{sum(row.named_s.values()):.1f} s",
                f"{row.owed_s:.1f} s",
                f"{row.lease_wait_s:.1f} s",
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
    """Check that no cast with our device owes more quorum than upstream. Prints a line for each, and returns the outcomes."""
    outcomes = []
    for name in [name for name in owed if CASTS[name].device == "ours" and owed.get("upstream")]:
        good, seeds = accounting.compare_owed(owed[name], owed["upstream"])
        say(
            f"{'ok' if good else 'not ok'} - {name} owes no more quorum than upstream"
            + (f" # it owes more in these seeds: {' '.join(map(str, seeds))}" if seeds else "")
        )
        outcomes.append(good)
    return outcomes


def soak(scratch, arguments):
    """Returns how many rounds and comparisons passed, and how many failed."""
    preparing = Running("prepare", PLAIN, 1, scratch, argparse.Namespace(timeline=False))
    preparing.wait()
    if not preparing.good:
        say(f"Cannot prepare the lab: {preparing.output()}")
        return 0, 1
    end = time.monotonic() + 60 * arguments.minutes
    seeds = (
        dict.fromkeys(arguments.rounds)
        if arguments.rounds
        else itertools.takewhile(lambda _: time.monotonic() < end, itertools.count(arguments.seed))
    )
    rows = {name: accounting.Row() for name in arguments.cast or CASTS}
    owed = {name: {} for name in rows}
    passed = failed = 0
    try:
        for one in play_all(iter(seeds), rows, scratch, arguments):
            report(one, rows[one.cast_name], owed[one.cast_name], arguments)
            passed += one.good and one.cast_name != "upstream"
            failed += not one.good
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
    os.umask(0o022)
    sys.exit(main())
