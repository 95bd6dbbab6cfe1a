#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""How fast a two-node cluster fails over, and for how long split brain lasts.

Our arbiter and device are compared with the upstream pair, on the same corosync, in the same run.
Needs root. Prints a Markdown table.

Each case is measured on a fresh cluster in separate namespaces (tests/integration/lab), at default timeouts, token 1000
ms, two nodes, knet, ffsplit, TLS. The pairs take turns, so that other load on the machine affects both alike.
"""

import argparse
import os
import pathlib
import statistics
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
sys.dont_write_bytecode = True

import side_by_side
from lab import isolate, runner
from lab.cluster import Lab
from lab.programs import Mix
from lab.wait import now_ns, pause_ms, wait_for
from lab.watch import quorate_ms

RUN_TIMEOUT_S = 150
SETTLE_S = 60


def became_quorate_ns(cluster, node_id, members, after_ns):
    """Waits until the node is quorate with exactly these members; returns when that began."""
    watch = cluster.nodes[node_id].watch

    def found():
        for belief in watch.update().beliefs:
            if belief.since_ns > after_ns and belief.quorate and belief.members == frozenset(members):
                return belief.since_ns
        return None

    return wait_for(f"node {node_id} quorate with {members}", found, SETTLE_S)


def both_quorate_ms(lab):
    """The longest time for which the partitions contradicted each other (relapses of votequorum apart)."""
    return max((overlap.ms for overlap in lab.contradictions(relapses=False)), default=0.0)


def observe(lab):
    """Long enough for both sides to give up their beliefs: the upstream device takes 2 H."""
    pause_ms(3000 if lab.device_flavour == "ours" else 8000)
    return both_quorate_ms(lab)


def favourite_isolated(lab, cluster):
    """Favourite partition loses LAN and arbiter: the other one quorate."""
    start = now_ns()
    cluster.isolate_host(1)
    took = (became_quorate_ns(cluster, 2, [2], start) - start) / 1e6
    return took, observe(lab)


def favourite_killed(lab, cluster):
    """Agent and core of the favourite killed with -9: the survivor settled."""
    start = now_ns()
    cluster.nodes[1].kill()
    return (became_quorate_ns(cluster, 2, [2], start) - start) / 1e6, both_quorate_ms(lab)


def lan_partition(lab, cluster):
    """LAN partition: winner settled, beyond the core's own detection."""
    start = now_ns()
    cluster.partition([1], [2])
    settled = became_quorate_ns(cluster, 1, [1], start)
    ring = max(at for at, members in cluster.nodes[1].watch.rings if members == frozenset([1]) and at > start)
    return (settled - ring) / 1e6, both_quorate_ms(lab)


def lan_partition_short_hold(lab, cluster):
    """LAN partition with a core that does not hold the token for long when it is alone."""
    return lan_partition(lab, cluster)


def arbiter_restarted_under_last_node(lab, cluster):
    """Arbiter killed and back within 0.5 s while one node depends on its vote: time without quorum."""
    start = now_ns()
    cluster.nodes[2].stop()
    became_quorate_ns(cluster, 1, [1], start)
    cluster.wait_votes({1: "ACK"})
    pause_ms(1000)
    start = now_ns()
    lab.the_arbiter.kill()
    lab.the_arbiter.start()
    away = (now_ns() - start) / 1e6
    cluster.wait_votes({1: "ACK"}, SETTLE_S)
    pause_ms(1000)
    end = now_ns()
    lost = (end - start) / 1e6 - quorate_ms(cluster.nodes[1].watch.update(), start, end)
    return max(0.0, lost), away


def arbiter_restarted(lab, cluster):
    """Arbiter killed and restarted: votes back, from its return."""
    lab.the_arbiter.kill()
    pause_ms(2000)
    lab.the_arbiter.start()
    back = now_ns()
    cluster.wait_votes({1: "ACK", 2: "ACK"}, SETTLE_S)
    return (now_ns() - back) / 1e6, both_quorate_ms(lab)


def arbiter_vanished(lab, cluster):
    """Arbiter host vanished for 20 s and back: votes back."""
    cluster.block_arbiter(1, 2)
    pause_ms(20000)
    wait_for("the arbiter to have noticed", lambda: not lab.the_arbiter.nodes_connected("alpha"), SETTLE_S)
    cluster.heal_arbiter(1, 2)
    back = now_ns()
    cluster.wait_votes({1: "ACK", 2: "ACK"}, SETTLE_S)
    return (now_ns() - back) / 1e6, both_quorate_ms(lab)


CASES = {
    "favourite partition loses LAN and arbiter: the other one quorate": favourite_isolated,
    "agent and core of the favourite killed with -9: the survivor settled": favourite_killed,
    "LAN partition: winner settled, beyond the core's own detection": lan_partition,
    "the same with totem.hold 30 ms instead of 180": lan_partition_short_hold,
    "arbiter killed and back at once, one node depends on its vote: time without quorum": (
        arbiter_restarted_under_last_node
    ),
    "arbiter killed and restarted 2 s later: votes back, from its return": arbiter_restarted,
    "arbiter's host vanished for 20 s and back: votes back": arbiter_vanished,
}


def measure_inside(index, flavour, scratch, core):
    """In the sandbox: one case, once; prints its two numbers."""
    isolate.enter()
    case = list(CASES.values())[index]
    with Lab(
        scratch / f"{index}-{flavour}-{os.getpid()}-{time.monotonic_ns()}",
        runner.certificates_path(scratch),
        Mix(flavour, arbiter=flavour, device=flavour, core=core),
        watcher=runner.watcher_path(scratch),
    ) as lab:
        arbiter = lab.arbiter(flavour, quiet=True)
        arbiter.know_all()
        cluster = lab.cluster(
            start=False, token_ms=1000, totem={"hold": 30} if case is lan_partition_short_hold else {}
        )
        cluster.start()
        cluster.wait_all()
        arbiter.wait_all_known()
        print("measured %.1f %.1f" % case(lab, cluster))


def cell(values):
    if not values:
        return "not measured"
    return f"{statistics.median(values):,.0f} ms ({min(values):,.0f} to {max(values):,.0f})"


def table(results, runs):
    print(
        f"| case (median, least to most of {runs} runs) | ours with ours | upstream pair | split brain, ours "
        "| upstream |"
    )
    print("|---|---|---|---|---|")
    for index, name in enumerate(CASES):
        columns = []
        for which in (0, 1):
            for flavour in ("ours", "upstream"):
                values = [pair[which] for pair in results.get((index, flavour), [])]
                counts = which == 0 or CASES[name] is not arbiter_restarted_under_last_node
                columns.append(cell(values) if counts else "-")
        print(f"| {name} | " + " | ".join(columns) + " |")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--runs", type=int, default=5, help="of each case and pair (default %(default)s)")
    parser.add_argument("--only", default="", help="only cases containing this text")
    parser.add_argument("--flavour", choices=("ours", "upstream"), help="only this pair")
    parser.add_argument(
        "--core", choices=("ours", "upstream"), default="upstream", help="under both (default %(default)s)"
    )
    parser.add_argument("--inside", nargs=3, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.inside:
        measure_inside(int(arguments.inside[0]), arguments.inside[1], pathlib.Path(arguments.inside[2]), arguments.core)
        return 0

    def measure_one(index, flavour, scratch, _):
        return side_by_side.measure(
            [
                __file__,
                "--inside",
                str(index),
                flavour,
                str(scratch),
                "--core",
                arguments.core,
            ],
            RUN_TIMEOUT_S,
        )

    results = side_by_side.run(CASES, arguments, measure_one)
    if results is None:
        return 1
    table(results, arguments.runs)
    return 0


if __name__ == "__main__":
    sys.exit(main())
