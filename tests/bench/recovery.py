#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""What a failure costs a service under a real Pacemaker, with upstream's daemons and ours. Needs root and Q_BUILD.

Prints two Markdown tables: the time from a power loss until the service runs on the other node, and how many network
partitions interrupt it. Corosync is upstream's. Clusters run side by side, each in its own sandbox, for twelve minutes.
"""

import argparse
import functools
import itertools
import math
import multiprocessing
import os
import pathlib
import random
import shutil
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
sys.dont_write_bytecode = True

from lab import isolate, pacemaker, runner
from lab.programs import ALL_UPSTREAM, QUICK_START
from lab.wait import Failure, now_ns, pause_ms, wait_for

MIXES = (ALL_UPSTREAM, QUICK_START)
PHASES = 4
PARTITIONS_PER_CLUSTER = 5
RUNS_BEFORE_MS = 30000
START_INTERVAL_S = 1
"""Starting Pacemaker is the only step that needs much processor time."""
PARTITIONS_INTERVAL_S = 10
"""These clusters have up to four nodes, and go on at once instead of waiting for the others."""
TURN_MS = 2500
"""Between power losses. Upstream's corosync keeps a processor busy while it waits for a vote."""
_LAB_S = 900

SETTINGS = {
    "defaults": ({}, {}),
    "`token: 1000`": ({"token_ms": 1000},) * 2,
    "device `timeout: 3000`": ({"timeout_ms": 3000},) * 2,
    "`token: 1000`, device `timeout: 1500`": ({"token_ms": 1000, "timeout_ms": 1500},) * 2,
    "the waits of diskless SBD": ({"sync_timeout_ms": 7000, "fence_s": 22}, {"sync_timeout_ms": 4000, "fence_s": 16}),
}
"""For upstream, and for ours."""


def power_loss(lab, all_ready, turn, phase, fence_s=0, **config):
    """Seconds until n2 has quorum, counted from its new ring, and until it runs db, counted from the power loss."""
    lab.arbiter(quiet=True).know_all()
    cluster = lab.cluster(**config)
    connected_ns, heartbeat_ms = now_ns(), cluster.config.heartbeat_ms
    for node in cluster.nodes.values():
        pacemaker.add_fence_agent(node, fence_s)
    manager = pacemaker.Pacemaker(cluster, 1, pacemaker.PLAIN + pacemaker.FENCE_DEVICE, {"stonith-enabled": "true"})
    lab.the_arbiter.wait_all_known()
    all_ready.wait(_LAB_S)
    pause_ms(turn * TURN_MS)
    pause_ms((phase * heartbeat_ms - (now_ns() - connected_ns) / 1e6) % heartbeat_ms)
    off_ns = now_ns()
    cluster.nodes[1].power_off()
    wait_for("db on n2", lambda: manager.runs_on(2), pacemaker.WAIT_S)
    running_ns, watch = now_ns(), cluster.nodes[2].watch.update()
    ring_ns = next(at for at, _ in watch.rings if at > off_ns)
    quorum_ns = next(
        one.since_ns for one in watch.beliefs if one.since_ns > off_ns and one.quorate and one.members == {2}
    )
    return (quorum_ns - ring_ns) / 1e9, (running_ns - off_ns) / 1e9


def partitions(lab, nodes, resource, places):
    """Splits the cluster into halves once with db on each of `places`. Returns how often that interrupted db."""
    lab.arbiter(quiet=True)
    cluster = lab.cluster(nodes=nodes)
    manager = pacemaker.Pacemaker(cluster, places[0], resource)
    halves, count = [list(cluster.nodes)[: nodes // 2], list(cluster.nodes)[nodes // 2 :]], 0
    for place in places:
        cluster.heal()
        cluster.wait_all()
        wait_for("one coordinator", lambda: manager.is_idle(cluster.nodes), pacemaker.WAIT_S)
        manager.move(place)
        pause_ms(RUNS_BEFORE_MS)
        before = manager.interruptions(place)
        cluster.partition(*halves)
        wait_for("a winner", lambda: cluster.quorate() in halves, pacemaker.WAIT_S)
        winners = cluster.quorate()
        cluster.wait_quorate(winners)
        wait_for(
            "db on the winning side only",
            lambda: [i in winners for i in cluster.nodes if manager.runs_on(i)] == [True]
            and all(map(manager.is_idle, halves)),
            pacemaker.WAIT_S,
        )
        count += manager.interruptions(place) > before
    return count


def in_lab(lab, function):
    with lab:
        return function(lab)


def measure(cases, scratch, interval_s=START_INTERVAL_S, jobs=math.inf):
    """`cases` are (row, mix, function). Returns {(row, mix): [results]}, and raises `Failure` if one has failed."""
    results, active = {}, {}
    try:
        while cases or active:
            if cases and len(active) < jobs:
                row, mix, function = cases.pop()
                lab = runner.make_lab(scratch, f"{function.func.__name__}-{mix.name}-{len(cases)}", mix)
                active[isolate.Job(functools.partial(in_lab, lab, function), _LAB_S)] = row, mix, lab.scratch.name
            for job in [job for job in active if job.is_over()]:
                row, mix, name = active.pop(job)
                print(f"{name}, {row}, {mix.name}:", end=" ", file=sys.stderr)
                results.setdefault((row, mix), []).append(job.result())
                print(results[row, mix][-1], file=sys.stderr)
            time.sleep(interval_s)
    finally:
        for job in active:
            job.kill()
    return results


def span(values):
    return " to ".join(dict.fromkeys(f"{value:.1f}" for value in (min(values), max(values))))


def power_loss_table(scratch):
    """No cluster loses power while others are still starting."""
    results = {}
    for column, mix in enumerate(MIXES):
        all_ready, cases = multiprocessing.get_context("fork").Barrier(PHASES * len(SETTINGS)), []
        for turn, (phase, row) in enumerate(itertools.product(range(PHASES), reversed(SETTINGS))):
            when = {"all_ready": all_ready, "turn": turn, "phase": phase / PHASES}
            cases.append((row, mix, functools.partial(power_loss, **when, **SETTINGS[row][column])))
        results |= measure(cases, scratch)
    print("| seconds | until the service runs: upstream | Quorate | of that, for the vote: upstream | Quorate |")
    print("|---|---|---|---|---|")
    for row in SETTINGS:
        cells = [span([one[which] for one in results[row, mix]]) for which in (1, 0) for mix in MIXES]
        print(f"| {row} | {' | '.join(cells)} |")


def partition_table(scratch):
    """Both mixes get the same places."""
    dice, cases, resources = random.Random(1), [], (pacemaker.PLAIN, pacemaker.PROMOTABLE) * 2
    for nodes in (2, 4):
        for resource in resources:
            places = [dice.randint(1, nodes) for _ in range(PARTITIONS_PER_CLUSTER)]
            cases += [
                (nodes, mix, functools.partial(partitions, nodes=nodes, resource=resource, places=places))
                for mix in MIXES
            ]
    results = measure(cases, scratch, PARTITIONS_INTERVAL_S)
    print("| partitions that interrupt the service | upstream | Quorate |\n|---|---|---|")
    for nodes in (2, 4):
        cells = [f"{sum(results[nodes, mix])} of {len(resources) * PARTITIONS_PER_CLUSTER}" for mix in MIXES]
        print(f"| {nodes} nodes | {' | '.join(cells)} |")


def main():
    tables = {"power": power_loss_table, "partitions": partition_table}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", choices=tables, help="only this table")
    arguments = parser.parse_args()
    if lacking := runner.missing() if "Q_BUILD" in os.environ else "Q_BUILD, the directory of our build":
        return f"recovery.py needs {lacking}"
    scratch = runner.make_scratch()
    try:
        isolate.call(lambda: runner.prepare(scratch), _LAB_S)
        for name in [arguments.only] if arguments.only else tables:
            tables[name](scratch)
            print(flush=True)
    except Failure as failure:
        return f"{failure}\nThe logs are in {scratch}"
    shutil.rmtree(scratch)
    return 0


if __name__ == "__main__":
    sys.exit(main())
