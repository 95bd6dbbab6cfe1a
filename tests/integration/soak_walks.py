#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Clusters of three to six nodes walk through ordinary events, and what they say is tested. Needs root and Q_BUILD."""

import argparse
import collections
import functools
import os
import pickle
import random
import shutil
import signal
import sys

sys.dont_write_bytecode = True
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from lab import isolate, runner
from lab.programs import OUR_ARBITER, QUICK_START
from lab.wait import Failure
from walks import judge, plan
from walks.walk import Walk

_WALK_S = 900
_SHOWN_MAX = 3
say = functools.partial(print, flush=True)


def play(scratch, seed):
    walk = plan.draw(int(seed))
    with runner.make_lab(scratch, seed, QUICK_START if walk.devices == "ours" else OUR_ARBITER) as lab:
        try:
            record = Walk(lab, walk).play()
        finally:
            (lab.scratch / "timeline").write_text(lab.report())
        lab.verdict()
        (lab.scratch / "record.pickle").write_bytes(pickle.dumps(record))
        return record


def report(scratch, totals, seed, job):
    """Whether the walk has passed."""
    try:
        wrong, counts = judge.judge(job.result())
    except Failure as failure:
        wrong, counts = [("walk", str(failure))], {}
    totals.update(counts)
    totals.update({f"walks with a finding: {kind}" for kind, _ in wrong})
    say(f"{'not ok' if wrong else 'ok'} - {seed} ({job.seconds:.0f} s): {plan.draw(int(seed))}")
    for kind in dict(wrong):
        sentences = [sentence for other, sentence in wrong if other == kind]
        for number, sentence in enumerate(sentences[:_SHOWN_MAX], 1):
            say(f"  WRONG ({kind}, {number} of {len(sentences)}) {sentence}")
    if not wrong:
        shutil.rmtree(scratch / seed)
    return not wrong


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--walks", type=int, default=60, help="how many random ones (default %(default)s)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="the first one (default: random)")
    parser.add_argument("--rounds", nargs="+", metavar="SEED", help="run exactly these")
    parser.add_argument("--jobs", type=int, default=16, help="labs at a time (default %(default)s)")
    arguments, totals = parser.parse_args(), collections.Counter()
    if lacking := runner.missing() if "Q_BUILD" in os.environ else "Q_BUILD, the directory of the build":
        say(f"The soak needs {lacking}\n0 passed, 1 failed")
        return 1
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    scratch = runner.make_scratch()
    isolate.call(lambda: runner.prepare(scratch), _WALK_S)
    say(f"The logs of failed walks are kept in {scratch}")
    numbers = [*plan.FIXED_WALKS.values(), *range(arguments.seed, arguments.seed + arguments.walks)]
    seeds = dict.fromkeys(arguments.rounds or map(str, numbers))
    play_one, report_one = functools.partial(play, scratch), functools.partial(report, scratch, totals)
    outcomes, _ = runner.run_rounds(iter(seeds), play_one, report_one, arguments.jobs, _WALK_S)
    for what, count in sorted(totals.items()):
        say(f"{count:6} {what}")
    failed = [seed for seed, has_passed in outcomes.items() if not has_passed]
    flaws = judge.review(totals, [int(seed) for seed in outcomes])
    for flaw in flaws:
        say(f"not ok - {flaw}")
    if failed:
        say(f"To replay: sudo make soak NAME=walks ROUNDS='{' '.join(failed)}'")
    else:
        shutil.rmtree(scratch)
    say(f"{len(outcomes) - len(failed)} passed, {len(failed) + len(flaws)} failed")
    return 1 if failed or flaws else 0


if __name__ == "__main__":
    sys.exit(main())
