#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""How slow and lossy the line to the arbiter may be, with upstream's daemons and ours. Needs root and Q_BUILD.

Two nodes with default timeouts connect over such a line. Then n1 loses power, or the LAN is split, and one node depends
on the arbiter's vote for three minutes. Prints a Markdown table for each accident, after about 20 minutes.
"""

import argparse
import dataclasses
import itertools
import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))
sys.dont_write_bytecode = True

import parallel
from lab import runner
from lab.outages import FOR_GOOD, Row
from lab.programs import ALL_UPSTREAM, QUICK_START
from lab.wait import now_ns, pause_ms
from lab.watch import quorate_ms

ROUND_TRIPS_MS = (50, 300, 1000)
LOSSES_PERCENT = (0, 1, 5)
"""In each direction."""
ACCIDENTS = ("crash", "split")
MIXES = {"upstream": ALL_UPSTREAM, "Quorate": QUICK_START}
CONNECT_S = 120
HEALTHY_S = 15
ALONE_S = 180
HEARTBEAT_S = 8
"""Upstream's. The runs spread the accident over this interval."""


@dataclasses.dataclass(frozen=True)
class Result:
    """`vote_s` counts from the accident until a node is quorate by itself. `lost_s` is how long that node has been
    without quorum since the accident, whether or not the other node has taken over."""

    vote_s: float
    lost_s: float
    split_brain_s: float


def observe(lab, cluster, start_ns):
    pause_ms(ALONE_S * 1000)
    end_ns = now_ns()
    votes = [
        (belief.since_ns, node.id)
        for node in cluster.nodes.values()
        for belief in node.watch.update().beliefs
        if belief.since_ns > start_ns and belief.quorate and belief.members == {node.id}
    ]
    if not votes:
        return Result(FOR_GOOD, FOR_GOOD, lab.worst_ms() / 1000)
    vote_ns, winner = min(votes)
    kept_s = quorate_ms(cluster.nodes[winner].watch, start_ns, end_ns, relapses=True) / 1000
    lost_s = max(0, round((end_ns - start_ns) / 1e9 - kept_s, 6))
    return Result((vote_ns - start_ns) / 1e9, lost_s, lab.worst_ms() / 1000)


def run_case(lab, accident, round_trip_ms, loss_percent, run, runs):
    lab.arbiter().know_all()
    cluster = lab.cluster(start=False)
    for line in cluster.bad_lines(round_trip_ms / 2, seeds=(2 * run, 2 * run + 1)).values():
        line.lose(loss_percent)
    cluster.start()
    cluster.wait_votes({1: "ACK", 2: "ACK"}, CONNECT_S)
    pause_ms((HEALTHY_S + HEARTBEAT_S * run / runs) * 1000)
    start_ns = now_ns()
    if accident == "crash":
        cluster.nodes[1].power_off()
    else:
        cluster.partition([1], [2])
    return observe(lab, cluster, start_ns)


def make_rows(accident, runs):
    return [
        Row(
            f"{accident}-{round_trip_ms}-{loss_percent}",
            f"{round_trip_ms:,} ms, {loss_percent} %",
            run_case,
            [(accident, round_trip_ms, loss_percent, run, runs) for run in range(runs)],
        )
        for round_trip_ms, loss_percent in itertools.product(ROUND_TRIPS_MS, LOSSES_PERCENT)
    ]


def cell(results, field):
    if None in results:
        return "not measured"
    return parallel.span([getattr(result, field) for result in results])


def print_table(accident, rows, columns, results):
    figures = {"vote_s": "until the vote", "lost_s": "without quorum"}
    if accident == "split":
        figures["split_brain_s"] = "split brain"
    headings = [f"{title}: {' | '.join(MIXES)}" for title in figures.values()]
    print(f"\n| a {accident}; seconds | {' | '.join(headings)} |")
    print("|---" * (1 + len(figures) * len(columns)) + "|")
    for row in rows:
        cells = [cell(results[row.name, column], field) for field in figures for column in columns]
        print(f"| {row.title} | {' | '.join(cells)} |")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--runs", type=int, default=3, help="of each line and accident (default %(default)s)")
    parallel.add_options(parser)
    arguments = parser.parse_args()
    lacking = runner.missing() if "Q_BUILD" in os.environ else "Q_BUILD, the directory of our build"
    if lacking:
        print(f"slow_line.py needs {lacking}", file=sys.stderr)
        return 1
    tables = {accident: make_rows(accident, arguments.runs) for accident in ACCIDENTS}
    columns = [parallel.Column(title, mix, os.environ["Q_BUILD"]) for title, mix in MIXES.items()]
    results = parallel.measure(itertools.chain(*tables.values()), columns, arguments)
    for accident, rows in tables.items():
        print_table(accident, rows, columns, results)
    return 1 if any(None in some for some in results.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
