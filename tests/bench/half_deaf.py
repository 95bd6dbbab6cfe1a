#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Our core and upstream's in a half-deaf network. Needs root. Prints a Markdown table.

Three nodes, knet, token 1000 ms. Nodes 1 and 2 do not hear each other for a minute, while a client on each node sends
every 100 ms. All figures are those of node 3, which hears both.
"""

import argparse
import json
import pathlib
import statistics
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "integration"))
sys.dont_write_bytecode = True

import ring
import side_by_side
from lab import isolate, runner
from lab.cluster import Lab
from lab.programs import ALL_OURS
from lab.wait import now_ns, pause_ms, wait_for

PAIR = ((1, 2), (2, 1))
PERIOD_S = 20
TIMEOUT_S = 180
# Name: the upstream nodes.
CASES = {"ours": (), "upstream": (1, 2, 3), "upstream in the middle": (3,), "upstream at both ends": (1, 2)}
FIGURES = (
    "new rings in the second 20 s",
    "CPG sends refused there, %",
    "a message comes back there (median), ms",
    "new rings in the first minute",
    "one ring after healing, ms",
)


def measure(lab, upstream):
    cluster = lab.cluster(nodes=3, device=False, real_time=True, token_ms=1000, cores={i: "upstream" for i in upstream})
    loads = [
        node.host.start(["chrt", "-r", "1", str(ring.LOAD), "paced", "64", str(PERIOD_S), "3"], log="load")
        for node in cluster.nodes.values()
    ]
    wait_for("the clients to join", lambda: all("joined" in load.text() for load in loads), PERIOD_S)
    rings = [cluster.nodes[3].rings_formed()]
    began = now_ns()
    cluster.deafen(*PAIR)
    for _ in range(3):
        pause_ms(1000 * PERIOD_S)
        rings.append(cluster.nodes[3].rings_formed())
    cluster.undeafen(*PAIR)
    healed = now_ns()
    whole = ring.ring_of(cluster, 3, list(cluster.nodes), began)
    loads[2].wait(PERIOD_S)
    said = json.loads(loads[2].text().splitlines()[-1])
    return (
        rings[2] - rings[1],
        100 * said["refused"] / said["tries"],
        said["p50_us"] / 1000 or float("nan"),
        rings[3] - rings[0],
        (whole - healed) / 1e6,
    )


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--runs", type=int, default=1, help="of each case (default %(default)s)")
    parser.add_argument("--only", default="", help="only cases containing this text")
    parser.add_argument("--inside", nargs=3, help=argparse.SUPPRESS)
    parser.set_defaults(flavour="ours")
    arguments = parser.parse_args()
    if arguments.inside:
        index, run, scratch = int(arguments.inside[0]), arguments.inside[1], pathlib.Path(arguments.inside[2])
        isolate.enter()
        with Lab(
            scratch / f"{index}-{run}",
            runner.certificates_path(scratch),
            ALL_OURS,
            watcher=runner.watcher_path(scratch),
        ) as lab:
            print("measured", *measure(lab, list(CASES.values())[index]))
        return 0

    def measure_one(index, _flavour, scratch, run):
        return side_by_side.measure([__file__, "--inside", str(index), str(run), str(scratch)], TIMEOUT_S)

    results = side_by_side.run(CASES, arguments, measure_one)
    if not results:
        return 1
    print("| figure |", " | ".join(list(CASES)[index] for index, _ in results), "|")
    print("|---" * (len(results) + 1) + "|")
    for row, name in enumerate(FIGURES):
        print(
            f"| {name} |",
            " | ".join(f"{statistics.median(run[row] for run in runs):.1f}" for runs in results.values()),
            "|",
        )
    return 0


if __name__ == "__main__":
    sys.exit(main())
