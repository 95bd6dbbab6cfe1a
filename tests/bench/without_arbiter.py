#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""What outages of the arbiter cost a cluster, with upstream's daemons and ours. Needs root and Q_BUILD.

Prints a Markdown table. The rows are in tests/integration/lab/outages.py. Each case of each row runs on a fresh cluster
in its own sandbox. Many run at the same time, because the daemons mostly sleep; the whole table takes about fifteen
minutes.
"""

import argparse
import os
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
sys.dont_write_bytecode = True

import parallel
from lab.outages import ROWS
from lab.programs import ALL_OURS, ALL_UPSTREAM, QUICK_START
from parallel import Column

MIXES = {"upstream": ALL_UPSTREAM, "ours": QUICK_START, "ours with our core": ALL_OURS}
LONGEST = ("for_good", "long_silence", "site_silence", "after_ups", "election", "pause")
"""These rows start first, so that the run does not end waiting for them."""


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
    parallel.add_options(parser)
    return parser.parse_args()


def cell(row, results):
    """The range of the figures, and how often the row's mishap happened."""
    if None in results:
        return "not measured"
    figures = sorted(result.seconds for result in results if result.seconds is not None)
    mishaps = f"{sum(result.happened for result in results)} of {len(results)}"
    if not figures:
        return mishaps
    span = parallel.span(figures)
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
    lacking = parallel.missing(arguments)
    if lacking:
        print(f"without_arbiter.py needs {lacking}", file=sys.stderr)
        return 1
    rows = [row for row in ROWS if not arguments.only or row.name in arguments.only]
    columns = [Column(title, MIXES[title], os.environ["Q_BUILD"]) for title in dict.fromkeys(arguments.column or MIXES)]
    columns += [Column(build, MIXES["ours"], build) for build in arguments.build]
    results = parallel.measure(sorted(rows, key=lambda row: row.name not in LONGEST), columns, arguments)
    print_table(rows, columns, results)
    return 1 if any(None in some for some in results.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
