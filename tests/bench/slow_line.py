#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""How slow and lossy the line to the arbiter may be, with upstream's daemons and ours. Needs root and Q_BUILD.

Two nodes connect over such a line. Then n1 loses power or is shut down, or the LAN is split, and one node depends on
the arbiter's vote for three minutes. Prints Markdown tables, after about half an hour: "crash" and "split" for idle
lines and default timeouts, and "sites" for names, full uplinks and SBD's timeouts.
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
from lab.outages import FOR_GOOD, Row
from lab.programs import ALL_UPSTREAM, QUICK_START
from lab.untidy import LIVE_4, NO_ROUTE_6, SBD_SYNC_TIMEOUT_MS, Site, fill_uplinks
from lab.wait import now_ns, pause_ms
from lab.watch import quorate_ms

ROUND_TRIPS_MS = (50, 300, 1000)
LOSSES_PERCENT = (0, 1, 5)
"""In each direction."""
MIXES = {"upstream": ALL_UPSTREAM, "Quorate": QUICK_START}
UPSTREAM_SYNC_TIMEOUT_MS = 7000
CONNECT_S = 120
HEALTHY_S = 15
ALONE_S = 180
HEARTBEAT_S = 8
"""Upstream's. The runs spread the accident over this interval."""


@dataclasses.dataclass(frozen=True)
class Case:
    accident: str
    round_trip_ms: int = 30
    loss_percent: float = 0
    queue_ms: int = 0
    """Uploads keep a queue of this length full."""
    by_name: bool = False
    """The name also has an IPv6 address, to which there is no route."""
    sync_timeout_ms: int = 0
    """For SBD. Upstream's device gets UPSTREAM_SYNC_TIMEOUT_MS instead."""
    heartbeat_ms: int = 0
    """net_heartbeat_interval_min, for our device."""
    has_extended_lease: bool = True
    """Without one, our survivor has quorum only while it has the ordinary vote, as in a split."""


def idle_lines(accident):
    return {
        f"{round_trip_ms:,} ms, {loss_percent} %": Case(accident, round_trip_ms, loss_percent)
        for round_trip_ms, loss_percent in itertools.product(ROUND_TRIPS_MS, LOSSES_PERCENT)
    }


TABLES = {
    "crash": idle_lines("crash"),
    "split": idle_lines("split"),
    "sites": {
        "a queue of 1.2 s; a crash": Case("crash", queue_ms=1200),
        "the same, by name": Case("crash", queue_ms=1200, by_name=True),
        "the same, by name; a shutdown": Case("shutdown", queue_ms=1200, by_name=True),
        "a queue of 2.5 s; a crash": Case("crash", queue_ms=2500),
        "the same, without an extended lease": Case("crash", queue_ms=2500, has_extended_lease=False),
        "that, with a heartbeat of 8 s": Case("crash", queue_ms=2500, has_extended_lease=False, heartbeat_ms=8000),
        "an idle line, with that heartbeat": Case("crash", heartbeat_ms=8000),
        "SBD; 300 ms, 5 %; a split": Case("split", 300, 5, sync_timeout_ms=SBD_SYNC_TIMEOUT_MS),
        "the same split, by name": Case("split", 300, 5, sync_timeout_ms=SBD_SYNC_TIMEOUT_MS, by_name=True),
        "SBD; a queue of 1.2 s; a crash": Case("crash", queue_ms=1200, sync_timeout_ms=SBD_SYNC_TIMEOUT_MS),
        "the same, with `sync_timeout: 7000`": Case("crash", queue_ms=1200, sync_timeout_ms=7000),
    },
}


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


def run_case(lab, case, run, runs):
    is_ours = lab.device_flavour == "ours"
    sync_timeout_ms = case.sync_timeout_ms
    if sync_timeout_ms and not is_ours:
        sync_timeout_ms = UPSTREAM_SYNC_TIMEOUT_MS
    if is_ours and not case.has_extended_lease:
        lab.net_options["without_arbiter"] = 0
    lab.arbiter().know_all()
    site = Site((LIVE_4, NO_ROUTE_6) if case.by_name else (), case.round_trip_ms)
    cluster, lines = site.build(lab, seed=run, sync_timeout_ms=sync_timeout_ms)
    for node in cluster.nodes.values():
        lines[node.id].lose(case.loss_percent)
        if case.heartbeat_ms and is_ours:
            node.device_options = ["-S", f"net_heartbeat_interval_min={case.heartbeat_ms}"]
    cluster.start()
    cluster.wait_votes({1: "ACK", 2: "ACK"}, CONNECT_S)
    if case.queue_ms:
        fill_uplinks(cluster, lines, case.queue_ms)
    pause_ms((HEALTHY_S + HEARTBEAT_S * run / runs) * 1000)
    start_ns = now_ns()
    if case.accident == "crash":
        cluster.nodes[1].power_off()
    elif case.accident == "shutdown":
        cluster.nodes[1].stop()
    else:
        cluster.partition([1], [2])
    return observe(lab, cluster, start_ns)


def make_rows(table, runs):
    return [
        Row(f"{table}-{number}", title, run_case, [(case, run, runs) for run in range(runs)])
        for number, (title, case) in enumerate(TABLES[table].items())
    ]


def cell(results, field):
    if None in results:
        return "not measured"
    figures = [getattr(result, field) for result in results]
    if 0 < figures.count(0) < len(figures):
        return (
            f"{parallel.span([one for one in figures if one])}, in {len(figures) - figures.count(0)} of {len(figures)}"
        )
    return parallel.span(figures)


def print_table(table, rows, columns, results):
    figures = {"vote_s": "until the vote", "lost_s": "without quorum"}
    if table != "crash":
        figures["split_brain_s"] = "split brain"
    headings = [f"{title}: {' | '.join(column.title for column in columns)}" for title in figures.values()]
    print(f"\n| {table}; seconds | {' | '.join(headings)} |")
    print("|---" * (1 + len(figures) * len(columns)) + "|")
    for row in rows:
        cells = [cell(results[row.name, column], field) for field in figures for column in columns]
        print(f"| {row.title} | {' | '.join(cells)} |")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--runs", type=int, default=3, help="of each line and accident (default %(default)s)")
    parser.add_argument("--only", nargs="+", choices=TABLES, default=TABLES, help="print only these tables")
    parallel.add_options(parser)
    arguments = parser.parse_args()
    lacking = parallel.missing(arguments)
    if lacking:
        print(f"slow_line.py needs {lacking}", file=sys.stderr)
        return 1
    tables = {table: make_rows(table, arguments.runs) for table in arguments.only}
    columns = [parallel.Column(title, mix, os.environ["Q_BUILD"]) for title, mix in MIXES.items()]
    columns += [parallel.Column(build, QUICK_START, build) for build in arguments.build]
    results = parallel.measure(itertools.chain(*tables.values()), columns, arguments)
    for table, rows in tables.items():
        print_table(table, rows, columns, results)
    return 1 if any(None in some for some in results.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
