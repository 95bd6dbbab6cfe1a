#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""What a fault of one of several arbiters, or of etcd, costs a node that depends on the arbiter's vote. Needs root.
Prints Markdown tables.

Two nodes that have lost each other, two arbiters and three members of etcd, each in its own namespaces
(tests/integration/lab), at default timeouts. Upstream devices have one address, which moves as soon as the arbiter has
failed for good.
"""

import argparse
import json
import os
import pathlib
import random
import shutil
import statistics
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "integration"))
sys.dont_write_bytecode = True

import side_by_side
from lab import isolate, runner
from lab.cluster import Lab
from lab.programs import ALL_OURS, program
from lab.group import Group
from lab.wait import check, now_ns, pause_ms, wait_for
from lab.watch import quorate_ms

RUN_TIMEOUT_S = 900
NOTICED_MS = {"ours": 3500, "upstream": 18000}
"""By then a device has given up a vote that was not renewed."""


def for_good(fault):
    def run(group, arbiter):
        fault(group, arbiter)
        if group.floating_at:
            group.move_address(group.other(arbiter))

    return run


def dies_with_leader(group, arbiter):
    group.power_off(group.leader())
    group.power_off(arbiter)


def stands_still(duration_ms):
    def run(_, arbiter):
        arbiter.freeze()
        pause_ms(duration_ms)
        arbiter.thaw()

    return run


def loses_majority(group, _):
    """Returns the time from which the loss of quorum is counted."""
    for member in group.members[:2]:
        member.process.kill()
    pause_ms(NOTICED_MS[group.lab.device_flavour] + 1500)
    check(not group.lab.clusters[0].quorate(), "the vote has ended")
    for member in group.members[:2]:
        member.start()
    return now_ns()


CASES = {
    "the host of the arbiter in charge dies silently": for_good(Group.power_off),
    "the same, together with etcd's leader": for_good(dies_with_leader),
    "the arbiter is killed with -9": for_good(lambda _, arbiter: arbiter.kill()),
    "it is shut down cleanly": for_good(lambda _, arbiter: arbiter.stop()),
    "it loses etcd": for_good(lambda group, arbiter: group.lab.wires.unplug("arb2", arbiter.host.name)),
    "it stands still for 0.4 s": stands_still(400),
    "it stands still for 0.9 s": stands_still(900),
    "it stands still for 5 s": stands_still(5000),
    "it loses only its nodes": for_good(lambda group, arbiter: group.lab.wires.unplug("arb", arbiter.host.name)),
    "etcd loses its leader": lambda group, _: group.power_off(group.leader()),
    "etcd loses its majority; counted from the restart of its members": loses_majority,
}
CROWD = (
    "nodes that depend on the vote and keep it",
    "the slowest of those that depend on it is served after (s)",
    "all are served after (s)",
    "the arbiter's CPU for it (s)",
    "etcd's CPU for it, all members (s)",
    "wrong votes",
    "CPU of an idle arbiter (% of a core)",
    "CPU of etcd for two idle arbiters, all members (% of a core)",
)


def measure_fault(group, fault, flavour):
    """(time in which no node was quorate, time in which both were)"""
    cluster = group.start().cluster(flavour, token_ms=1000, **({"host": group.host_list} if flavour == "ours" else {}))
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    arbiter = group.serving()
    pause_ms(1000 + random.randrange(500 if flavour == "ours" else 8000))  # anywhere between two echoes
    start = now_ns()
    start = fault(group, arbiter) or start
    pause_ms(NOTICED_MS[flavour])
    wait_for("a quorate node", cluster.quorate, 90)
    end = now_ns()
    group.check_health()
    # If the vote has moved to node 2, only the gap counts.
    return (
        max(0, (end - start) / 1e6 - sum(quorate_ms(watch, start, end) for watch in cluster.watches())),
        group.lab.worst_ms(),
    )


def measure_crowd(group, count, split, key):
    """The figures of CROWD. One process simulates all nodes; with RSA keys it would be slower than the arbiter."""
    first, second = group.arbiters
    files = group.lab.scratch / "bench"
    files.mkdir()
    first.host.run(
        [program("tests/bench/bench-credentials", "ours"), files, count, key, "P-256"], timeout_s=RUN_TIMEOUT_S, ok=True
    )
    for arbiter in group.arbiters:
        arbiter.quiet = True
        arbiter.options += [
            "-S",
            f"tls_cert_file={files}/server.pem,tls_key_file={files}/server-key.pem,tls_ca_file={files}/ca.pem",
        ]
        arbiter.options += ["-S", "dpd_enabled=off"]  # the load generator sends few echoes
    group.start()

    def start_load(arbiter, *phases):
        load = arbiter.host.start(
            [
                *arbiter.wrapper,
                program("tests/bench/bench-load", "ours"),
                "-p",
                5403,
                "-s",
                arbiter.process.pid,
                "-c",
                count,
                "-d",
                files,
                "-H",
                8000,
                "-e",
                22,
                *phases,
            ],
            log="load",
        )
        wait_for("the crowd", lambda: "\n" in load.text(), 120)
        check(load.text().startswith("{"), f"the load generator says: {load.text()}")
        return load

    def etcd_s():
        return sum(member.process.cpu_s() for member in group.members)

    before = second.process.cpu_s(), etcd_s()
    pause_ms(10000)
    idle = 10 * (second.process.cpu_s() - before[0]), 10 * (etcd_s() - before[1])
    load = start_load(first, f"takeover={split}", "echo=100", "echo=100")
    pause_ms(22000)  # the startup grace period for new clusters
    first.kill()
    load.kill()
    os.sched_setscheduler(second.process.pid, os.SCHED_RR, os.sched_param(1))  # as if it had a host of its own
    pause_ms(750)  # the first devices turn
    before = etcd_s()
    arrival = json.loads(start_load(second, f"takeover={split}", "echo=1").text())
    check(arrival["ready"] == 2 * count, "all are served")
    return (
        arrival["kept"],
        arrival["slowest_s"],
        arrival["wall_s"],
        arrival["cpu_s"],
        etcd_s() - before,
        arrival["wrong"],
        *idle,
    )


def measure_inside(arguments):
    index, flavour, scratch = int(arguments.inside[0]), arguments.inside[1], pathlib.Path(arguments.inside[2])
    isolate.enter()
    with Lab(
        scratch / f"{os.getpid()}-{time.monotonic_ns()}",
        runner.certificates_path(scratch),
        ALL_OURS,
        watcher=runner.watcher_path(scratch),
    ) as lab:
        group = Group(lab, data_dir="/var/lib/etcd" if arguments.disk else "/run/etcd")
        if arguments.crowd:
            print("measured", *measure_crowd(group, arguments.crowd, arguments.split, arguments.key))
        else:
            print("measured", *measure_fault(group, list(CASES.values())[index], flavour))
    shutil.rmtree(lab.scratch, ignore_errors=True)


def cell(runs):
    if not runs:
        return "not measured"
    lost = [ms for ms, _ in runs if ms >= 1]
    kept = f"0 ms in {len(runs) - len(lost)} of {len(runs)}"
    if not lost:
        return kept
    spread = f"{statistics.median(lost):,.0f} ms ({min(lost):,.0f} to {max(lost):,.0f})"
    return spread if len(lost) == len(runs) else f"{kept}, else {spread}"


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--runs", type=int, default=5, help="of each case and device (default %(default)s)")
    parser.add_argument("--only", default="", help="only cases containing this text")
    parser.add_argument("--flavour", choices=side_by_side.FLAVOURS, help="only this device")
    parser.add_argument(
        "--crowd", type=int, metavar="CLUSTERS", help="instead: so many clusters of a dead arbiter arrive at another"
    )
    parser.add_argument(
        "--split", type=int, default=800, help="so many clusters of the crowd depend on the vote (default %(default)s)"
    )
    parser.add_argument(
        "--key",
        choices=("P-256", "RSA"),
        default="P-256",
        help="the arbiter's key for the crowd: as our tool makes it (default), or as upstream's does",
    )
    parser.add_argument("--disk", action="store_true", help="etcd's data is on disk, not in memory")
    parser.add_argument("--inside", nargs=3, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.inside:
        measure_inside(arguments)
        return 0
    failed = []

    def measure_one(index, flavour, scratch, _):
        numbers = side_by_side.measure(
            [__file__, *sys.argv[1:], "--inside", str(index), flavour, str(scratch)], RUN_TIMEOUT_S
        )
        failed.append(numbers is None)
        return numbers

    if arguments.crowd:
        arguments.flavour = "ours"
    results = side_by_side.run(["crowd"] if arguments.crowd else CASES, arguments, measure_one)
    if not results:
        return 1
    if arguments.crowd:
        print(f"| {arguments.crowd:,} clusters | median (least to most) |\n|---|---|")
        for name, values in zip(CROWD, zip(*results[0, "ours"])):
            print(f"| {name} | {statistics.median(values):.3g} ({min(values):.3g} to {max(values):.3g}) |")
    else:
        print("| what happens | without quorum: our device | upstream device | split brain |\n|---|---|---|---|")
        for index, name in enumerate(CASES):
            ours, upstream = (results.get((index, flavour), []) for flavour in side_by_side.FLAVOURS)
            if ours or upstream:
                print(
                    f"| {name} | {cell(ours)} | {cell(upstream)} | {max(both for _, both in ours + upstream):.0f} ms |"
                )
    if any(failed):
        print(f"\n{sum(failed)} of {len(failed)} runs failed and are not counted.")
    return int(any(failed))


if __name__ == "__main__":
    sys.exit(main())
