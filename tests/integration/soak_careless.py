#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""A careless administrator changes the README's setup, and what quorate then says is tested. Needs root and Q_BUILD.

By default it runs each kind of change once, and then random rounds until the time is up. With --days, it plays random
days under Pacemaker instead. See README.md.
"""

import argparse
import collections
import functools
import itertools
import os
import random
import shutil
import signal
import sys
import time

sys.dont_write_bytecode = True
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from careless import rounds, site, truth
from careless.kinds import KINDS
from lab import isolate, runner
from lab.cluster import Lab
from lab.wait import Failure

_ROUND_S = 1500
say = functools.partial(print, flush=True)


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument(
        "--minutes", type=float, default=120, help="start random rounds until then (default %(default)s)"
    )
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="the first one (default: random)")
    parser.add_argument("--only-random", action="store_true", help="do not begin with each kind")
    parser.add_argument("--days", type=int, help="play this many days under Pacemaker, and no other rounds")
    parser.add_argument(
        "--rounds", nargs="+", metavar="SEED", help="run exactly these, such as 7, key_deleted:1 or day7"
    )
    parser.add_argument("--jobs", type=int, default=12, help="labs at a time (default %(default)s)")
    return parser.parse_args()


def seeds_of(arguments):
    if arguments.rounds:
        return iter(dict.fromkeys(arguments.rounds))
    if arguments.days:
        return iter([*truth.FIXED_DAYS, *(f"day{arguments.seed + number}" for number in range(arguments.days))])
    end = time.monotonic() + 60 * arguments.minutes
    each = [] if arguments.only_random else [f"{name}:{arguments.seed | 1}" for name in KINDS]
    numbers = itertools.takewhile(lambda _: time.monotonic() < end, itertools.count(arguments.seed))
    return itertools.chain(each, map(str, numbers))


def run_round(scratch, seed):
    is_day = seed.startswith("day")
    witness = None if is_day else runner.witness_path(scratch)
    with Lab(scratch / seed, watcher=runner.watcher_path(scratch), witness=witness) as lab:
        try:
            if is_day:
                return truth.run(lab, scratch / "programs", seed)
            return rounds.run(site.Site(lab, scratch / "programs"), seed), ()
        finally:
            (lab.scratch / "timeline").write_text(lab.report())


def report(scratch, counts, seed, job):
    """Whether the round has passed. Adds to the counts for `truth.too_common`."""
    changes = ["with Pacemaker"] if seed.startswith("day") else rounds.draw(seed)
    title = f"{seed} ({'; '.join(map(str, changes))}; {job.seconds:.0f} s)"
    try:
        words, counted = job.result()
    except Failure as failure:
        say(f"not ok - {title} # {str(failure).splitlines()[0]}")
        (scratch / f"{seed}.failure").write_text(str(failure))
        return False
    say(f"ok - {title} # {words}")
    counts.update(counted)
    shutil.rmtree(scratch / seed)
    return True


def main():
    arguments, start = parse_arguments(), time.monotonic()
    if lacking := runner.missing() if "Q_BUILD" in os.environ else "Q_BUILD, the directory of the build":
        say(f"The soak needs {lacking}\n0 passed, 1 failed")
        return 1
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    scratch = runner.make_scratch()
    site.copy_programs(scratch / "programs")
    isolate.call(lambda: runner.prepare(scratch), _ROUND_S)
    say(f"The logs of failed rounds are kept in {scratch}")
    counts = collections.Counter()
    play, tell = functools.partial(run_round, scratch), functools.partial(report, scratch, counts)
    outcomes, lab_s = runner.run_rounds(seeds_of(arguments), play, tell, arguments.jobs, _ROUND_S)
    failed = [seed for seed, has_passed in outcomes.items() if not has_passed]
    say(
        f"{len(outcomes)} rounds in {(time.monotonic() - start) / 60:.1f} minutes; {lab_s / 60:.1f} minutes of lab time"
    )
    flaws = truth.too_common(counts, len(outcomes))
    for flaw in flaws:
        say(f"not ok - {flaw}")
    if failed:
        say(f"To replay: --rounds {' '.join(failed)}")
    else:
        shutil.rmtree(scratch)
    say(f"{len(outcomes) - len(failed)} passed, {len(failed) + len(flaws)} failed")
    return 1 if failed or flaws else 0


if __name__ == "__main__":
    sys.exit(main())
