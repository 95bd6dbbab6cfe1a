#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Counts how often our device mistakes a lossy line for a dead arbiter. Needs root. Prints a Markdown table.

Two nodes with default timeouts each have a slow, lossy line to our arbiter (tests/integration/lab/bad_line.py). The LAN
is partitioned, so one node depends on the arbiter's vote, and a false alarm moves the vote to the other.
"""

import argparse
import os
import pathlib
import shutil
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
sys.dont_write_bytecode = True

from lab import isolate, runner
from lab.cluster import Lab
from lab.our_device import leases_ended, leases_left_ms, reconnections, split, wan, watch_lease
from lab.wait import now_ns, pause_ms
from lab.watch import quorate_ms

LEFT_MS = (1900, 1500, 1000, 500)
"""Thresholds for the rest of the lease: the table shows the share of samples below each."""


def observe(lab, arguments):
    """One row of the table."""
    _, cluster, lines = wan(lab, token_ms=1000, delay_ms=arguments.delay_ms, seeds=(arguments.seed, arguments.seed + 1))
    split(cluster, 1, 2)
    for line in lines.values():
        line.lose(arguments.loss_percent)
    before = sum(line.carried for line in lines.values())
    watching = [watch_lease(node) for node in cluster.nodes.values()]
    start = now_ns()
    pause_ms(arguments.minutes * 60000)
    end = now_ns()
    left_ms = [left for one in watching for left in leases_left_ms(one)]
    below = [f"{100 * sum(left < limit for left in left_ms) / len(left_ms):.2g} %" for limit in LEFT_MS]
    nodes = cluster.nodes.values()
    without_ms = max(0.0, (end - start) / 1e6 - sum(quorate_ms(node.watch.update(), start, end) for node in nodes))
    lost, carried = sum(line.lost for line in lines.values()), sum(line.carried for line in lines.values()) - before
    return [
        f"{2 * arguments.delay_ms:g} ms",
        f"{arguments.loss_percent:g} %",
        f"{arguments.minutes:g} min",
        f"{lost:,} of {lost + carried:,}",
        f"{min(left_ms):,} ms",
        *below,
        str(sum(map(leases_ended, nodes))),
        str(sum(map(reconnections, nodes))),
        f"{without_ms:,.0f} ms",
    ]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--minutes", type=float, default=10)
    parser.add_argument("--loss-percent", type=float, default=2, help="in each direction (default %(default)s)")
    parser.add_argument("--delay-ms", type=float, default=25, help="one way (default %(default)s)")
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_args()
    lacking = runner.missing() or ("" if "Q_BUILD" in os.environ else "Q_BUILD, the directory of our build")
    if lacking:
        print(f"false_alarms.py needs {lacking}", file=sys.stderr)
        return 1
    isolate.enter()
    scratch = runner.make_scratch()
    try:
        runner.prepare(scratch)
        with Lab(
            scratch / "lab",
            runner.certificates_path(scratch),
            watcher=runner.watcher_path(scratch),
        ) as lab:
            row = observe(lab, arguments)
        columns = [
            "round trip",
            "loss each way",
            "time",
            "frames lost",
            "least of the lease left",
            *[f"below {limit / 1000:g} s" for limit in LEFT_MS],
            "leases ended",
            "reconnections",
            "nobody quorate",
        ]
        for line in (columns, ["---"] * len(columns), row):
            print(f"| {' | '.join(line)} |")
    finally:
        shutil.rmtree(scratch, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
