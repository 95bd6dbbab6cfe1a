#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""The CPU time of the probe, its forecasts and the status, with many resources. Needs root.

Pacemaker's tools read a state file. Only the part "status" runs daemons: two nodes and their arbiter.
"""

import argparse
import ctypes
import json
import math
import os
import pathlib
import shutil
import statistics
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "integration"))
sys.dont_write_bytecode = True

from lab import admin, doctor, isolate, runner, state_file
from lab.cluster import Lab
from lab.host import Host
from lab.programs import program

PROBE = "/usr/libexec/quorate-services"
CAN_STOP_WAIT_S = 120
PART_TIMEOUT_S = 3600
TIMED_OUT = 124
PR_SET_CHILD_SUBREAPER = 36
STATUS_RESOURCES = 150
STATUS_CALLS = 10


def children_cpu_s():
    return os.times().children_user + os.times().children_system


def probe_cpu_s(host, question=None):
    """Runs the probe with no saved forecast. Returns infinity if it takes longer than can-stop would wait."""
    variables = ["QUORATE_NODE_ID=1", "QUORATE_FORECAST_NODE_ID=2"]
    if question:
        variables.append(f"QUORATE_FORECAST={question}")
    host.run(["/usr/bin/rm", "-f", "/run/quorate/forecast"], ok=True)
    before = children_cpu_s()
    result = host.run(["/usr/bin/timeout", CAN_STOP_WAIT_S, "env", *variables, PROBE], PART_TIMEOUT_S)
    if result.status == TIMED_OUT:
        return math.inf
    answer = json.loads(result.out)
    assert answer["services"] and not answer["issues"] and "forecast_problem" not in answer, answer
    assert question is None or answer["forecast"] == "current"
    return children_cpu_s() - before


def measure_sizes(scratch, arguments):
    host = Host("sizes", scratch)
    state_file.install(host)
    print("| nodes | resources | probe | forecast | `can-stop` |\n|---|---|---|---|---|")
    limits = {}
    for nodes in arguments.nodes:
        used = {None: 0, "failure": 0, "shutdown": 0}
        for resources in sorted(arguments.resources):
            state_file.write(host, state_file.settled(nodes, resources))
            for question in used:
                if used[question] < math.inf:
                    used[question] = probe_cpu_s(host, question)
            cells = [f"{one:.1f} s" if one < math.inf else f"over {CAN_STOP_WAIT_S} s" for one in used.values()]
            print(f"| {nodes} | {resources} | {' | '.join(cells)} |", flush=True)
            if used["shutdown"] < math.inf:
                limits[nodes] = resources * math.sqrt(CAN_STOP_WAIT_S / used["shutdown"])
    for nodes, limit in limits.items():
        print(f"On {nodes} nodes, can-stop gives up at about {limit:.0f} resources (extrapolated by the square).")
    return True


def measure_priorities(scratch, _arguments):
    host = Host("priorities", scratch)
    state_file.install(host)

    def median_s(**meta):
        state_file.write(host, state_file.settled(2, 1000, **meta))
        return statistics.median(probe_cpu_s(host) for _ in range(5))

    plain, prioritised = median_s(), median_s(priority=1)
    print(f"The probe with 1,000 resources: {plain:.2f} s, and {prioritised:.2f} s with priorities (at most twice).")
    return prioritised <= 2 * plain


def measure_preferences(scratch, _arguments):
    host = Host("preferences", scratch)
    state_file.install(host)

    def median_s(preferred, question=None, runs=5):
        state_file.write(host, state_file.replicated(16, 40, preferred))
        return statistics.median(probe_cpu_s(host, question) for _ in range(runs))

    plain, constrained = median_s(0), median_s(6)
    print(
        f"The probe with 16 nodes and 40 clones of Redis: {plain:.2f} s, and {constrained:.2f} s with 240 constraints "
        f"(at most twice). With these, can-stop takes {median_s(6, 'shutdown', runs=1):.0f} s."
    )
    return constrained <= 2 * plain


def run_status(node):
    """Returns the result and the CPU time of the status, including what it leaves running in the background."""
    children = pathlib.Path("/proc/thread-self/children")
    known, before = set(children.read_text().split()), children_cpu_s()
    result = node.host.run([program("quorate/quorate", "ours")])
    for orphan in set(children.read_text().split()) - known:
        os.waitpid(int(orphan), 0)
    return result, children_cpu_s() - before


def measure_status(scratch, _arguments):
    runner.prepare(scratch)
    with Lab(scratch / "status", runner.certificates_path(scratch), watcher=runner.watcher_path(scratch)) as lab:
        lab.arbiter()
        one = doctor.healthy_cluster(lab).nodes[1]
        doctor.own_etc(one)
        for check in doctor.OF_THE_MACHINE:
            admin.quorate(one, "silence", check, status=None)
        state_file.install(one.host)
        state_file.write(one.host, state_file.settled(2, STATUS_RESOURCES))
        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
        _, first_s = run_status(one)
        results, later_s = zip(*(run_status(one) for _ in range(STATUS_CALLS)))
    unhealthy = [result.out for result in results if result.status != 0]
    print(
        f"The status of a pair with {STATUS_RESOURCES} resources: {first_s:.1f} s with its forecast, and then at most "
        f"{max(later_s):.2f} s (under a tenth). {len(unhealthy)} of {STATUS_CALLS} calls did not exit with 0.",
        *unhealthy[:1],
        sep="\n",
    )
    return not unhealthy and max(later_s) < first_s / 10


# Each part prints its figures, and returns whether they meet the target.
PARTS = {
    "status": measure_status,
    "priorities": measure_priorities,
    "preferences": measure_preferences,
    "sizes": measure_sizes,
}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=list(PARTS))
    parser.add_argument("--nodes", nargs="+", type=int, default=[2, 16], help="default %(default)s")
    parser.add_argument("--resources", nargs="+", type=int, default=[50, 150, 300], help="default %(default)s")
    arguments = parser.parse_args()
    if runner.missing():
        return f"this needs {runner.missing()}"
    scratch = runner.make_scratch()
    try:
        met = [isolate.call(lambda: PARTS[name](scratch, arguments), PART_TIMEOUT_S) for name in arguments.only]
    finally:
        shutil.rmtree(scratch, ignore_errors=True)
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
