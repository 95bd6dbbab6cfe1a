#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""How quickly our device finds its arbiter again. Needs root, Q_BUILD, and etcd (`.ci/packages daemons`).

Two nodes are split, so that n1 depends on the arbiter's vote, and then something happens to its way to the arbiter.
Prints a Markdown table after a few minutes. Use --build to compare with an earlier version.
"""

import argparse
import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))
sys.dont_write_bytecode = True

import parallel
from lab.arbiter import ARBITER_NUMBER
from lab.group import Group
from lab.names import Names
from lab.net import Wires
from lab.our_device import DEFAULT_LEASE_MS, reconnections, split
from lab.outages import Row
from lab.programs import QUICK_START
from lab.untidy import LIVE_4, MOVED_4, NO_ROUTE_6, SILENT_6, Site
from lab.wait import now_ns, pause_ms, wait_for
from lab.watch import quorate_ms

_MUTE_PROXY = "import signal, socket; s = socket.create_server(('::1', 5403), family=socket.AF_INET6); signal.pause()"


def build(lab, addresses, round_trip_ms=0):
    lab.arbiter().know_all()
    return Site(addresses, round_trip_ms).build(lab)[0]


def start(cluster):
    cluster.start()
    cluster.wait_all()
    return cluster


def measure(cluster, phase, accident, prelude=None):
    """Returns the seconds from the accident until n1 has a new session, and for how long nobody has had quorum."""
    node = cluster.nodes[1]
    split(cluster, 1, 2)
    pause_ms(1000 + 500 * phase)  # spreads the runs over the echo interval
    if prelude:
        prelude()
    before, start_ns = reconnections(node), now_ns()
    accident()
    wait_for("a new session", lambda: reconnections(node) > before, 60)
    session_s = (now_ns() - start_ns) / 1e9
    pause_ms(DEFAULT_LEASE_MS)
    cluster.wait_one_quorate()
    end_ns = now_ns()
    kept_s = sum(quorate_ms(watch, start_ns, end_ns) for watch in cluster.watches()) / 1000
    return session_s, max(0, round((end_ns - start_ns) / 1e9 - kept_s, 6))


def restart(lab, phase, addresses):
    def accident():
        lab.the_arbiter.kill()
        pause_ms(1000 + 1000 * phase)
        lab.the_arbiter.start()

    return measure(start(build(lab, addresses)), phase, accident)


def mute_proxy(lab, phase):
    cluster = start(build(lab, ("::1", LIVE_4)))
    for node in cluster.nodes.values():
        node.host.start(["/usr/bin/python3", "-c", _MUTE_PROXY])

    def accident():
        lab.the_arbiter.kill()
        lab.the_arbiter.start()

    return measure(cluster, phase, accident)


def two_networks(lab, phase, round_trip_ms):
    cluster = build(lab, (LIVE_4, Wires.address("arb2", ARBITER_NUMBER)), round_trip_ms)
    lab.wires.plug(lab.the_arbiter.host, "arb2", ARBITER_NUMBER)
    for node in cluster.nodes.values():
        lab.wires.plug(node.host, "arb2", node.id)
        lab.bad_line("arb2", node.host.name, round_trip_ms / 2)
    return measure(start(cluster), phase, lambda: cluster.block_arbiter(1, 2))


def dynamic_dns(lab, phase, others):
    cluster = start(build(lab, (LIVE_4, *others)))
    for node in cluster.nodes.values():
        Names(node.host, " ".join([MOVED_4, *others]))
    move = f"addr del {LIVE_4}/24 dev arb\naddr add {MOVED_4}/24 dev arb\n"
    return measure(cluster, phase, lambda: lab.the_arbiter.host.run(["/usr/sbin/ip", "-b", "-"], stdin=move, ok=True))


def dark_line(lab, phase, addresses):
    cluster = start(build(lab, addresses))
    servers = [Names(node.host, "silent") for node in cluster.nodes.values()]

    def accident():
        cluster.block_arbiter(1, 2)
        pause_ms(7000)
        cluster.heal_arbiter(1, 2)
        for server in servers:
            server.say(LIVE_4)

    return measure(cluster, phase, accident)


def etcd_group(lab, phase, is_listed, freezes):
    group = Group(lab, arbiters=3, members=1).start()
    cluster = group.cluster(host=group.host_list) if is_listed else group.cluster()
    serving = group.serving()
    return measure(cluster, phase, serving.freeze if freezes else lambda: group.power_off(serving))


def after_slow_echo(lab, phase):
    group = Group(lab, arbiters=3, members=1).start()
    cluster = group.cluster(host=group.host_list)
    serving = group.serving()
    line = lab.bad_line("arb", cluster.nodes[1].host.name, 1)

    def delay_an_echo():
        line.delay(500)
        pause_ms(1000)
        line.delay(1)
        pause_ms(500)

    return measure(cluster, phase, lambda: group.power_off(serving), delay_an_echo)


CASES = {
    "the arbiter restarts after 1 to 2 s": (restart, ()),
    "the same, behind a dead address": (restart, (SILENT_6, LIVE_4)),
    "it restarts behind a mute proxy's address": (mute_proxy,),
    "one of two networks fails": (two_networks, 1),
    "the same, 300 ms away": (two_networks, 300),
    "the same, 500 ms away": (two_networks, 500),
    "it moves, and dynamic DNS follows": (dynamic_dns, ()),
    "the same, with a dead second address": (dynamic_dns, (NO_ROUTE_6,)),
    "the line is dark for 7 s": (dark_line, ()),
    "the same, by name, and DNS is dark too": (dark_line, (LIVE_4,)),
    "a listed etcd group: a member dies": (etcd_group, True, False),
    "the same, just after an echo that took 1 s": (after_slow_echo,),
    "a listed etcd group: a member freezes": (etcd_group, True, True),
    "a group behind one name: a member dies": (etcd_group, False, False),
    "a group behind one name: a member freezes": (etcd_group, False, True),
}


def cell(results, index):
    return "not measured" if None in results else parallel.span([result[index] for result in results])


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--runs", type=int, default=4, help="of each case (default %(default)s)")
    parallel.add_options(parser)
    arguments = parser.parse_args()
    if lacking := parallel.missing(arguments):
        print(f"reconnect.py needs {lacking}", file=sys.stderr)
        return 1
    rows = [
        Row(f"{run.__name__}-{number}", title, run, [(i / arguments.runs, *details) for i in range(arguments.runs)])
        for number, (title, (run, *details)) in enumerate(CASES.items())
    ]
    columns = [parallel.Column("Quorate", QUICK_START, os.environ["Q_BUILD"])]
    columns += [parallel.Column(other, QUICK_START, other) for other in arguments.build]
    results = parallel.measure(rows, columns, arguments)
    titles = " | ".join(column.title for column in columns)
    print(f"| seconds | until a new session: {titles} | without quorum: {titles} |")
    print("|---" * (1 + 2 * len(columns)) + "|")
    for row in rows:
        cells = [cell(results[row.name, column], index) for index in (0, 1) for column in columns]
        print(f"| {row.title} | {' | '.join(cells)} |")
    return 1 if any(None in some for some in results.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
