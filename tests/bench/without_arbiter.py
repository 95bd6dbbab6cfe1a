#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""What outages of the arbiter cost a two-node cluster, with upstream's daemons and ours. Needs root and Q_BUILD.

Prints a Markdown table. The rows are in tests/integration/lab/outages.py. Each case of each row runs on a fresh cluster in its
own sandbox. Many run at the same time, because the daemons mostly sleep; the whole table takes about seven minutes.
"""

import argparse
import dataclasses
import os
import pathlib
import pickle
import shutil
import signal
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
sys.dont_write_bytecode = True

# pylint: disable=wrong-import-position
from lab import isolate, runner  # noqa: E402
from lab.cluster import Lab  # noqa: E402
from lab.outages import FOR_GOOD, ROWS  # noqa: E402
from run import PLAIN, Cast, Running  # noqa: E402

CASTS = {
    "upstream": Cast(arbiter="upstream", device="upstream", core="upstream"),
    "ours": Cast(arbiter="ours", device="ours", core="upstream"),
    "ours with our core": Cast(arbiter="ours", device="ours", core="ours"),
}
LONGEST = ("for_good", "long_silence", "election", "pause")
"""These rows start first, so that the run does not end waiting for them."""
START_INTERVAL_S = 0.7
"""Starting a cluster is the only step that needs much processor time."""
_RESULT = "result.pickle"


@dataclasses.dataclass(frozen=True)
class Column:
    """Whose daemons run, and which build of ours."""

    title: str
    cast: Cast
    build: str


class Measurement(Running):
    """One case of a row for one column, in a child process. The child prints the timeline and leaves the result in a file."""

    def __init__(self, number, row, case, column, scratch):
        self.row, self.case, self.column = row, case, column
        super().__init__(f"{number}-{row.name}", column.cast, 1, scratch, None)

    def play(self, scratch, arguments):
        os.environ["Q_BUILD"] = self.column.build
        isolate.enter()
        with Lab(
            self.scratch,
            runner.certificates_path(scratch),
            device_flavour=self.row.device or self.cast.device,
            core_flavour=self.cast.core,
            watcher=runner.watcher_path(scratch),
        ) as lab:
            lab.flavour = self.cast.arbiter
            try:
                (self.scratch / _RESULT).write_bytes(pickle.dumps(self.row.play(lab, *self.case)))
            finally:
                print(lab.report())
        return 0

    def result(self):
        """None if the case could not be played."""
        return pickle.loads((self.scratch / _RESULT).read_bytes()) if self.good else None


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument(
        "--only",
        action="append",
        choices=[row.name for row in ROWS],
        metavar="ROW",
        help="only this row; may be repeated: %(choices)s",
    )
    parser.add_argument("--column", action="append", choices=CASTS, help="only this column; may be repeated")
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
            for one in [one for one in active if one.over()]:
                active.remove(one)
                results.setdefault((one.row.name, one.column), []).append(one.result())
                print(f"{one.work} {one.case}, {one.column.title}: {cell(one.row, [one.result()])}", file=sys.stderr)
                if not one.good:
                    print(one.output(), file=sys.stderr)
            time.sleep(START_INTERVAL_S)
    finally:
        for one in active:
            one.kill()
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
    columns = [Column(title, CASTS[title], os.environ["Q_BUILD"]) for title in dict.fromkeys(arguments.column or CASTS)]
    columns += [Column(build, CASTS["ours"], build) for build in arguments.build]
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    scratch = runner.make_scratch()
    try:
        preparing = Running("prepare", PLAIN, 1, scratch, argparse.Namespace(timeline=False))
        preparing.wait()
        if not preparing.good:
            print(f"Cannot prepare the lab: {preparing.output()}", file=sys.stderr)
            return 1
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
    os.umask(0o022)
    sys.exit(main())
