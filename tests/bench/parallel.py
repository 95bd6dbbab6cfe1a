# SPDX-License-Identifier: BSD-3-Clause
"""Runs the cases of a table side by side, each on a fresh cluster in its own sandbox.

That suits benchmarks in which the daemons mostly sleep. A row is a `lab.outages.Row`.
"""

import dataclasses
import os
import shutil
import signal
import sys
import time

from lab import isolate, runner
from lab.outages import FOR_GOOD
from lab.programs import Mix
from lab.wait import Failure

START_INTERVAL_S = 0.7
"""Starting a cluster is the only step that needs much processor time."""
_CASE_S = 600


@dataclasses.dataclass(frozen=True)
class Column:
    """Whose daemons run, and which build of ours."""

    title: str
    mix: Mix
    build: str


class Measurement:
    """One case of a row for one column, in a sandbox of its own. It leaves its timeline in a file."""

    def __init__(self, number, row, case, column, scratch):
        self.row, self.case, self.column = row, case, column
        mix = column.mix._replace(device=row.device or column.mix.device)
        self.lab = runner.make_lab(scratch, f"{number}-{row.name}", mix)
        self.job = isolate.Job(self._run, _CASE_S)

    def _run(self):
        os.environ["Q_BUILD"] = self.column.build
        with self.lab as lab:
            try:
                return self.row.run(lab, *self.case)
            finally:
                (lab.scratch / "timeline").write_text(lab.report(), encoding="utf-8")

    def result(self):
        """None if the case has failed."""
        try:
            return self.job.result()
        except Failure as failure:
            print(failure, file=sys.stderr)
            return None


def add_options(parser):
    parser.add_argument("--jobs", type=int, default=24, help="clusters at a time (default %(default)s)")
    parser.add_argument("--keep", action="store_true", help="keep the logs and timelines")
    parser.add_argument(
        "--build",
        action="append",
        default=[],
        type=os.path.abspath,
        metavar="DIR",
        help="add a column for the device and arbiter of another build; may be repeated",
    )


def missing(options):
    """Returns what the machine or one of the builds lacks, in words that follow "needs"; empty if nothing."""
    if "Q_BUILD" not in os.environ:
        return "Q_BUILD, the directory of our build"
    return runner.missing() or next(filter(None, map(runner.foreign_paths, options.build)), "")


def measure(rows, columns, options):
    """Runs the rows in this order. Returns {(row's name, column): [each case's result, or None if it has failed]}."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    waiting = [(row, case, column) for row in rows for case in row.cases for column in columns]
    results, active = {}, []
    scratch = runner.make_scratch()
    try:
        isolate.call(lambda: runner.prepare(scratch), _CASE_S)
        while waiting or active:
            if waiting and len(active) < options.jobs:
                active.append(Measurement(len(waiting), *waiting.pop(0), scratch))
            for one in [one for one in active if one.job.is_over()]:
                active.remove(one)
                result = one.result()
                results.setdefault((one.row.name, one.column), []).append(result)
                print(f"{one.lab.scratch.name} {one.case}, {one.column.title}: {result}", file=sys.stderr)
            time.sleep(START_INTERVAL_S)
    finally:
        for one in active:
            one.job.kill()
        if options.keep:
            print(f"The logs are in {scratch}", file=sys.stderr)
        else:
            shutil.rmtree(scratch, ignore_errors=True)
    return results


def _figure(seconds):
    if seconds == FOR_GOOD:
        return "for good"
    if 0 < seconds < 0.05:
        return "<0.1"
    return f"{round(seconds, 1 if seconds < 10 else 0):g}"


def span(seconds):
    """Formats the range of these durations."""
    return " to ".join(dict.fromkeys(map(_figure, (min(seconds), max(seconds)))))
