#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""What outages of the arbiter cost a cluster, with upstream's daemons and ours. Needs root and Q_BUILD.

Prints a Markdown table. The rows are in tests/integration/lab/outages.py. Each case of each row runs on a fresh cluster
in its own sandbox. Many run at the same time, because the daemons mostly sleep; the whole table takes about fifteen
minutes.
"""

import argparse
import dataclasses
import os
import pathlib
import shutil
import signal
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
sys.dont_write_bytecode = True

from lab import isolate, runner
from lab.outages import FOR_GOOD, ROWS
from lab.programs import ALL_OURS, ALL_UPSTREAM, QUICK_START, Mix
from lab.wait import Failure

MIXES = {"upstream": ALL_UPSTREAM, "ours": QUICK_START, "ours with our core": ALL_OURS}
LONGEST = ("for_good", "long_silence", "site_silence", "after_ups", "election", "pause")
"""These rows start first, so that the run does not end waiting for them."""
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


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument(
        "--only",
        action="append",
        choices=[row.name for row in ROWS],
        metavar="ROW",
        help="only this row; may be repeated: %(choices)s",
    )
    parser.add_argument("--column", action="append", choices=MIXES, help="only this column; may be repeated")
    parser.add_argument(
        "--build",
        action="append",
        default=[],
        metavar="DIR",
        help="add a column for the device and arbiter of another build; may be repeated",
    )
    parser.add_argument("--jobs", type=int, default=24, help="clusters at a time (default %(default)s)")
    parser.add_argument("--keep", action="store_true", help="keep the logs and timelines")
    return parser.parse_args()


def measure(rows, columns, scratch, jobs):
    """Returns {(row's name, column): [Result or None]}."""
    waiting = [
        (row, case, column)
        for row in sorted(rows, key=lambda row: row.name not in LONGEST)
        for case in row.cases
        for column in columns
    ]
    results, active = {}, []
    try:
        while waiting or active:
            if waiting and len(active) < jobs:
                active.append(Measurement(len(waiting), *waiting.pop(0), scratch))
            for one in [one for one in active if one.job.is_over()]:
                active.remove(one)
                result = one.result()
                results.setdefault((one.row.name, one.column), []).append(result)
                print(
                    f"{one.lab.scratch.name} {one.case}, {one.column.title}: {cell(one.row, [result])}", file=sys.stderr
                )
            time.sleep(START_INTERVAL_S)
    finally:
        for one in active:
            one.job.kill()
    return results


def figure(seconds):
    if seconds == FOR_GOOD:
        return "for good"
    if 0 < seconds < 0.05:
        return "<0.1"
    return f"{round(seconds, 1 if seconds < 10 else 0):g}"


def cell(row, results):
    """The range of the figures, and how often the row's mishap happened."""
    if None in results:
        return "not measured"
    figures = sorted(result.seconds for result in results if result.seconds is not None)
    mishaps = f"{sum(result.happened for result in results)} of {len(results)}"
    if not figures:
        return mishaps
    span = " to ".join(dict.fromkeys(map(figure, (figures[0], figures[-1]))))
    return f"{span}; {row.mishap} in {mishaps}" if any(result.happened for result in results) else span


def print_table(rows, columns, results):
    lines = [
        ["two nodes, defaults; seconds without quorum", *(column.title for column in columns)],
        ["---"] * (1 + len(columns)),
    ]
    lines += [[row.title, *(cell(row, results[row.name, column]) for column in columns)] for row in rows]
    for line in lines:
        print(f"| {' | '.join(line)} |")


def main():
    arguments = parse_arguments()
    lacking = runner.missing() if "Q_BUILD" in os.environ else "Q_BUILD, the directory of our build"
    lacking = lacking or next(filter(None, map(runner.foreign_paths, arguments.build)), "")
    if lacking:
        print(f"without_arbiter.py needs {lacking}", file=sys.stderr)
        return 1
    rows = [row for row in ROWS if not arguments.only or row.name in arguments.only]
    columns = [Column(title, MIXES[title], os.environ["Q_BUILD"]) for title in dict.fromkeys(arguments.column or MIXES)]
    columns += [Column(build, MIXES["ours"], build) for build in arguments.build]
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    scratch = runner.make_scratch()
    try:
        isolate.call(lambda: runner.prepare(scratch), _CASE_S)
        results = measure(rows, columns, scratch, arguments.jobs)
        print_table(rows, columns, results)
        return 1 if any(None in some for some in results.values()) else 0
    except KeyboardInterrupt:
        return 130
    finally:
        if arguments.keep:
            print(f"The logs are in {scratch}", file=sys.stderr)
        else:
            shutil.rmtree(scratch, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
