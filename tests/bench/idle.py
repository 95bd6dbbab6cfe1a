#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""What watching costs on an idle node with ten resources, beside what is watched. Needs root and Pacemaker.

n1 has our device, the sender and the page. n2, in the same cluster, has only upstream's device.
"""

import argparse
import ctypes
import os
import pathlib
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "integration"))
sys.dont_write_bytecode = True

import side_by_side
from lab import isolate, runner
from lab.admin import command
from lab.cluster import Lab
from lab.doctor import add_hook, healthy_cluster, own_etc, wait_gone
from lab.pacemaker import Pacemaker

PR_SET_CHILD_SUBREAPER = 36
SETTLE_S = 10
RESOURCES = "".join(
    f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy">'
    f'<operations><op id="{name}-monitor" name="monitor" interval="10s"/></operations></primitive>'
    for name in ["db", *(f"web{i}" for i in range(9))]
)


def cpu_s(pid):
    """Of a process and all its descendants, living or dead."""
    try:
        ticks = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]
        children = " ".join(path.read_text() for path in pathlib.Path(f"/proc/{pid}/task").glob("*/children"))
    except (FileNotFoundError, ProcessLookupError):
        return 0
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(map(cpu_s, children.split()))


def adopt_orphans():
    """So that cpu_s() also finds what a program has put into the background."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def measure(lab, seconds):
    """Percent of a core for each of `processes`."""
    lab.arbiter()
    cluster = healthy_cluster(lab, links=1)
    one, two = cluster.nodes.values()
    for node, lab.device_flavour in ((one, "ours"), (two, "upstream")):
        node.device.stop()
        node.device_wrapper = ["/usr/bin/sh", "-c", 'exec "$0" -f']  # without the lab's debug log
        node.start_device()
    cluster.wait_all()
    managers = Pacemaker(cluster, 1, RESOURCES).daemons
    own_etc(one)
    add_hook(one, "nothing", "")
    sender = one.host.start(command("notify", "--run"), preexec_fn=adopt_orphans)
    wait_gone(one, "notify_sender")
    page = one.host.start(command("serve", "--user=nobody"), preexec_fn=adopt_orphans)
    processes = [one.device, sender, page, one.corosync, managers[1], two.device, two.corosync, managers[2]]
    time.sleep(SETTLE_S)
    before = [cpu_s(process.pid) for process in processes]
    time.sleep(seconds)
    assert all(process.running for process in processes)
    return [100 * (cpu_s(process.pid) - used) / seconds for process, used in zip(processes, before)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=1, help="default %(default)s")
    parser.add_argument("--seconds", type=int, default=120, help="of each run; default %(default)s")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    parser.set_defaults(flavour="ours", only="")
    arguments = parser.parse_args()
    if arguments.inside:
        run, scratch = arguments.inside[0], pathlib.Path(arguments.inside[1])
        isolate.enter()
        with Lab(scratch / run, runner.certificates_path(scratch), watcher=runner.watcher_path(scratch)) as lab:
            print("measured", *measure(lab, arguments.seconds))
        return 0

    def measure_one(_index, _flavour, scratch, run):
        argv = [__file__, f"--seconds={arguments.seconds}", "--inside", str(run), str(scratch)]
        return side_by_side.measure(argv, arguments.seconds + 300)

    results = side_by_side.run(["idle"], arguments, measure_one)
    if not results:
        return 1
    used = [statistics.median(column) for column in zip(*results[0, "ours"])]
    print("| % of a core | device | sender | page | together | corosync and Pacemaker |\n|---|---|---|---|---|---|")
    print("| Quorate", *(f"{one:.2f}" for one in (*used[:3], sum(used[:3]), sum(used[3:5]))), sep=" | ", end=" |\n")
    print(f"| upstream | {used[5]:.2f} | | | {used[5]:.2f} | {sum(used[6:]):.2f} |")
    return int(sum(used[:3]) > sum(used[3:5]))


if __name__ == "__main__":
    sys.exit(main())
