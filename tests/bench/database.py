#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""What accidents cost a real PostgreSQL or Redis, with upstream's daemons and ours. Needs root and Q_BUILD.

Prints a Markdown table of acknowledged rows lost and seconds without service, and fails if ours cost more than
promised. Corosync is upstream's, and the timeouts are the defaults. Ours have "stale_node: wait", except in the row
that tests the default.
"""

import argparse
import dataclasses
import functools
import math
import os
import pathlib
import shutil
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))
sys.dont_write_bytecode = True

from lab import admin, guides, isolate, runner
from lab.database import CLIENT_ADDRESS, CLIENT_NET, Database
from lab.postgres import Postgres
from lab.programs import QUICK_START
from lab.redis import Redis
from lab.services import wait_says
from lab.wait import Failure, check
from recovery import MIXES, measure

AFTERMATH_S = 30
HEARTBEAT_S = 8
START_S = 90
START_INTERVAL_S = 5
UNITS = "corosync corosync-qdevice pacemaker"
JOBS = 2 * len(os.sched_getaffinity(0))
"""With more clusters at a time, the resource agent is short of CPU, and a promotion takes minutes."""

SMALL = "".join(f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy"/>' for name in "abc")
SMALL_ON_N2 = "".join(f'<rsc_location id="{name}-n2" rsc="{name}" node="n2" score="1000"/>' for name in "abc")
PING = {"mode": "sync", "exec_clients": f"/usr/bin/ping -q -c 1 -w 3 {CLIENT_ADDRESS}"}


def broken_link(database):
    database.pull("lan", 1)


def power_loss(database):
    database.power_off(2)


def shut_down_in_turn(database):
    database.shut_down(1)
    database.wait(30)
    database.shut_down(2)


def standby_starts_alone(database):
    shut_down_in_turn(database)
    database.boot(1)
    database.wait(2)
    if not database.wait(AFTERMATH_S, database.cluster.quorate):
        wait_says(database.nodes[1], "n2 had quorum last")
        database.boot(2)


def silent_line(database):
    """The primary is on n1, where upstream keeps it through the broken link too."""
    broken_link(database)
    database.wait(40)
    database.cluster.block_arbiter(1)
    database.wait(7)
    database.cluster.heal_arbiter(1)


def cold_start(database):
    shut_down_in_turn(database)
    database.lab.the_arbiter.power_off()
    broken_link(database)
    database.lab.the_arbiter.boot()
    database.boot(1)
    database.boot(2)


def cut_off(database):
    database.pull("lan", 2)
    database.pull(CLIENT_NET, 2)


# ---- a whole cluster stops, and its administrator follows docs/howto/replicated-data.md ----


def is_ours(database):
    return database.lab.device_flavour == "ours"


def wait_served(database):
    check(database.wait(START_S, database.serves), "the service runs")


def keep_out(database, i):
    """Steps 1 and 2 of the guide, which the waiting node must print too: disable the units, and then stop them."""
    if is_ours(database):
        said = wait_says(database.nodes[i], f"systemctl disable {UNITS}")
        _, _, steps = said.partition("must start first")
        assert steps.index("systemctl disable") < steps.index(f"systemctl stop {UNITS}") < steps.index("Switch "), said
    database.disabled.add(i)
    database.stop_units(i)


def compare_copies(database):
    """Return the node whose copy has the latest row."""
    return max(database.nodes, key=lambda i: max(database.rows_of_duplicate(i)))


def start_confirming(database, i):
    """Start a stale node, and confirm that the other one is off."""
    database.boot(i, with_manager=False)
    if is_ours(database):
        wait_says(database.nodes[i], f"n{3 - i} had quorum last")
        admin.quorate(database.nodes[i], "confirm-off", f"n{3 - i}", "--yes", says=["may be lost"])
    database.start_manager(database.nodes[i])


def start_in_order(database, last, other_has_crashed=False):
    """Steps 3 to 7: start the node that stopped last, which our arbiter must name, and later the other one."""
    other = 3 - last
    if is_ours(database):
        wait_says(database.lab.the_arbiter, f"start n{last} first")
        assert database.find_last_primary() == last, f"the logs would allow n{other} to start first"
    database.boot(last)
    database.wait_promoted(last)
    if other_has_crashed:
        lost, _ = database.damage()
        assert lost <= 1 or not is_ours(database), f"n{last} lacks {lost} rows, so n{other} must not be rebuilt"
        database.rebuild(other)
    database.boot(other)
    database.disabled.discard(other)
    database.wait_replicating(other)


def stop_all(database):
    database.stop_all((2, 1), 0.3)
    database.boot(2)


def lost_state_file(database):
    shut_down_in_turn(database)
    if is_ours(database):
        database.nodes[2].host.path("lib", "corosync-qdevice", "state").unlink()
    database.boot(2)


def wrong_node_first(database, last):
    """The other node starts alone. If it has to wait, it is stopped again."""
    database.boot(3 - last)
    database.wait(2)
    if database.wait(15, database.cluster.quorate):
        return
    wait_says(database.nodes[3 - last], f"n{last} had quorum last")
    keep_out(database, 3 - last)
    start_in_order(database, last)


def brief_run(database, last):
    database.shut_down(3 - last)
    wait_served(database)
    database.wait(5)
    database.shut_down(last)
    wrong_node_first(database, last)


def fail_over_and_cut_power(database):
    """The primary, n2, loses power, and stays off. n1 takes over, and later loses power together with the arbiter."""
    database.power_off(2)
    database.wait(2)
    wait_served(database)
    database.wait(15)
    database.power_off(1)
    database.lab.the_arbiter.power_off()
    database.lab.the_arbiter.boot()


def power_cut(database):
    fail_over_and_cut_power(database)
    start_in_order(database, 1, other_has_crashed=True)


def end_fence_loop(database):
    """n2 starts alone. If it fences itself, it is kept out after its next boot, and this returns True."""
    fail_over_and_cut_power(database)
    database.boot(2)
    database.wait(2)
    check(database.wait(START_S, lambda: database.boot_times or database.serves()), "n2 is fenced, or serves")
    if not database.boot_times:
        return False
    database.wait(START_S, lambda: not database.boot_times)
    keep_out(database, 2)
    database.wait(START_S, lambda: not database.boot_times)
    return True


def fence_loop(database):
    if end_fence_loop(database):
        start_in_order(database, 1, other_has_crashed=True)


def last_node_is_dead(database):
    if end_fence_loop(database):
        start_confirming(database, 2)


def boot_unplugged(database, i):
    """Get at the log of a node whose cluster starts at boot."""
    for net in ("lan", "arb"):
        database.pull(net, i)
    database.boot(i)
    database.wait(2)
    assert not database.wait(20, database.cluster.quorate), f"n{i} has quorum without a network"
    database.stop_units(i)
    database.broken.clear()


def idle_node_stops_last(database, choose_first=Database.find_last_primary):
    """n1 runs nothing while n2 writes, and yet has quorum last. With upstream, the script starts it first."""
    database.wait_promoted(2)
    database.wait(20)
    database.shut_down(2)
    database.wait(20)
    database.shut_down(1)
    if not is_ours(database):
        database.boot(1)
        return
    wait_says(database.lab.the_arbiter, "start n1 first", "may have had no working replica")
    boot_unplugged(database, 1)
    assert choose_first(database) == 2, "the guide does not allow n2 to start first"
    start_confirming(database, 2)
    database.wait_promoted(2)
    database.boot(1)


def standby_mode(database):
    database.set_standby(1, True)
    idle_node_stops_last(database)
    database.set_standby(1, False)
    if is_ours(database):
        database.wait_replicating(1)


def stopped_manager(database):
    database.managers[1].stop(timeout_s=START_S)
    idle_node_stops_last(database)
    if is_ours(database):
        database.wait_replicating(1)


def failed_replica(database):
    database.fail_replica(1)
    idle_node_stops_last(database)
    if is_ours(database):
        database.wait_replicating(1)


def switched_by_hand(database):
    """Both the arbiter and the logs name n1, so only the data shows that n2 has to start first."""
    database.switch_by_hand(2)
    database.set_standby(1, True)
    database.wait_promoted(2)
    assert database.find_last_primary() == 1, "the switch was logged"
    idle_node_stops_last(database, compare_copies)
    database.set_standby(1, False)
    if is_ours(database):
        database.wait_replicating(1)


def nobody_is_named(database):
    """n1 falls behind, but stays a member until both nodes lose power."""
    database.block_replication(True)
    database.wait(10)
    for i in (1, 2):
        database.power_off(i)
    if is_ours(database):
        assert "had quorum last" not in wait_says(database.lab.the_arbiter, "is not connected")
    first = database.find_last_primary()
    database.boot(first)
    database.wait_promoted(first)
    database.boot(3 - first)
    database.wait_replicating(3 - first)


# ---- reboots: with Quorate the script follows the same guide; upstream has no command to ask ----


def ask_guide(database, i):
    """Run the guide's command for a reboot on this node, and return all that it prints."""
    result = database.nodes[i].host.run(["/usr/bin/sh", "-c", guides.reboot_script(database.KIND)], timeout_s=START_S)
    database.lab.note(f"the guide's command on n{i}: {result}")
    return result.out + result.err


def check_refuses(database, i, reason):
    said = ask_guide(database, i)
    assert guides.REBOOTS not in said and reason in said, f"n{i} does not refuse with {reason!r}: {said}"
    assert admin.quorate(database.nodes[i], "can-stop", status=None).status in (1, 2), f"a plain Yes on n{i}"


def reboot(database, i):
    if is_ours(database):
        check(database.wait(2 * START_S, lambda: guides.REBOOTS in ask_guide(database, i)), f"n{i} may reboot")
    else:
        database.wait_replicating(1)
    database.shut_down(i)
    database.wait(10)
    database.boot(i)


def patch_day(database):
    """Only the guide's command keeps n2 from rebooting before n1 has caught up."""
    reboot(database, 1)
    reboot(database, 2)
    database.wait_replicating(2)


def broken_replication(database):
    """The guide refuses at once and later, so the script repairs the link before the reboot."""
    database.block_replication(True)
    if not is_ours(database):
        database.wait(30)
        database.shut_down(2)
        return
    for _ in range(2):
        check_refuses(database, 2, "has not confirmed")
        check_refuses(database, 1, " write.")
        database.wait(20)
    if isinstance(database, Postgres):  # PAF's score turns negative after a minute, while that of Redis never changes
        wait_says(database.nodes[2], "No. Pacemaker would promote db only on n2", command="can-stop --replication-ok")
    database.block_replication(False)
    reboot(database, 2)


def synchronous_standby(database):
    """The guide refuses on both nodes, so the script changes the primary's setting before the reboot."""
    for i in (1, 2):
        database.require_replica(i, True)
    if is_ours(database):
        check_refuses(database, 1, "Without n1, n2 would")
        check_refuses(database, 2, "Without n2, n1 would")
        database.require_replica(2, False)
    reboot(database, 1)


def paused_replay(database):
    """The standby still receives every write, but would exit if it were promoted. So the guide has to refuse."""
    database.raise_max_connections(2)
    check(database.wait(START_S, lambda: database.has_paused_replay(1)), "the standby stops replaying")
    database.wait(35)  # the restart has cost the standby its score, until the agent's next monitor
    if not is_ours(database):
        database.shut_down(2)
        return
    check_refuses(database, 2, "has not confirmed")
    database.raise_max_connections(1)
    reboot(database, 2)


@dataclasses.dataclass(frozen=True)
class Row:
    """`service` is what ours promise: it "continues", "returns", or "stops". They may lose no row, except that
    asynchronous replication can lose the `in_flight` ones when the primary fails, and confirm-off gives up any number.
    """

    title: str
    accident: object
    primary: int
    service: str
    runs: int = 1
    in_flight: float = 0
    others: tuple = ()
    has_ping: bool = False
    is_default: bool = False
    kind: type = Postgres


ROWS = {
    "link_1": Row("The link fails; the primary is on n1", broken_link, 1, "continues"),
    "link_2": Row("The link fails; the primary is on n2", broken_link, 2, "continues", runs=3),
    "small": Row(
        "The link fails; the primary is on n1, and three small resources on n2",
        broken_link,
        1,
        "continues",
        others=(SMALL, SMALL_ON_N2),
    ),
    "silent": Row(
        "The link has been down for 40 s; the primary's line to the arbiter is silent for 7 s",
        silent_line,
        1,
        "continues",
        runs=3,
    ),
    "alone": Row(
        "The standby is shut down, and 30 s later the primary; the standby starts alone",
        standby_starts_alone,
        2,
        "returns",
        runs=3,
    ),
    "default": Row("The same, without `stale_node`", standby_starts_alone, 2, "returns", is_default=True),
    "cold": Row("The same, but both start, with a broken link; the standby is n1", cold_start, 2, "returns"),
    "power": Row("The primary loses power", power_loss, 2, "returns", in_flight=1),
    "cut_off": Row("The primary, n2, loses its peer and its clients, but not the arbiter", cut_off, 2, "stops"),
    "ping": Row(
        "The same, with the heuristic that pings the clients", cut_off, 2, "returns", in_flight=1, has_ping=True
    ),
    "stop_all": Row(
        "The cluster is stopped, and the standby's corosync ends 0.3 s later; the primary starts alone",
        stop_all,
        2,
        "returns",
    ),
    "state": Row("The node that ran last loses its state file, and starts alone", lost_state_file, 2, "returns"),
    "brief": Row(
        "The standby is shut down, and 5 s later the primary; the standby starts alone",
        functools.partial(brief_run, last=2),
        2,
        "returns",
    ),
    "handover": Row(
        "The primary is shut down, and 5 s later its successor; the first starts alone",
        functools.partial(brief_run, last=1),
        2,
        "returns",
    ),
    "power_cut": Row(
        "A failover, and then a power cut; the nodes start in the guide's order",
        power_cut,
        2,
        "returns",
        runs=3,
        in_flight=1,
    ),
    "loop": Row(
        "The same, but the stale node starts first, and the guide ends its fence loop",
        fence_loop,
        2,
        "returns",
        runs=3,
        in_flight=1,
    ),
    "dead": Row(
        "The same, but the other node is dead, and is confirmed off",
        last_node_is_dead,
        2,
        "returns",
        in_flight=math.inf,
    ),
    "standby": Row("n1 is put into standby; n2 is shut down, and 20 s later n1", standby_mode, 1, "returns"),
    "redis_standby": Row("The same with Redis", standby_mode, 1, "returns", kind=Redis),
    "stopped": Row("Pacemaker is stopped on n1; n2 is shut down, and 20 s later n1", stopped_manager, 2, "returns"),
    "redis_stopped": Row("The same with Redis", stopped_manager, 2, "returns", kind=Redis),
    "redis_failed": Row(
        "Redis: the replica on n1 fails; n2 is shut down, and 20 s later n1", failed_replica, 2, "returns", kind=Redis
    ),
    "redis_by_hand": Row(
        "Redis: n2 is promoted by hand, and n1 put into standby; the same shutdown",
        switched_by_hand,
        1,
        "returns",
        kind=Redis,
    ),
    "unnamed": Row("Both nodes lose power at once; the last primary starts first", nobody_is_named, 2, "returns"),
    "patch": Row("Both nodes are rebooted in turn", patch_day, 2, "returns"),
    "replication": Row("Only replication fails, and the primary is to be rebooted", broken_replication, 2, "returns"),
    "synchronous": Row("The synchronous standby is to be rebooted", synchronous_standby, 2, "continues"),
    "replay": Row(
        "`max_connections` is raised only on the primary, which is to be rebooted", paused_replay, 2, "returns"
    ),
    "redis_patch": Row("Redis: both nodes are rebooted in turn", patch_day, 2, "returns", kind=Redis),
    "redis_replication": Row(
        "Redis: only replication fails, and the primary is to be rebooted", broken_replication, 2, "returns", kind=Redis
    ),
    "redis_required": Row(
        "Redis: a replica that the primary requires is to be rebooted", synchronous_standby, 2, "continues", kind=Redis
    ),
}


def accident(lab, row, phase):
    """`phase`, from 0 to 1, is that of upstream's heartbeat, on which it depends whether a silence is noticed."""
    lab.arbiter(quiet=True).know_all()
    net = {"stale_node": "wait"} if lab.device_flavour == "ours" and not row.is_default else {}
    cluster = lab.cluster(net=net, heuristics=PING if row.has_ping else {})
    start_s = time.monotonic()
    database = row.kind(cluster, row.primary, *row.others)
    if row.is_default and is_ours(database):
        wait_says(database.nodes[row.primary], "gets no vote until it has rejoined")
    database.wait((start_s + phase * HEARTBEAT_S - time.monotonic()) % HEARTBEAT_S)
    row.accident(database)
    database.wait(AFTERMATH_S)
    return database.damage()


def is_as_promised(row, lost, outage_s):
    services = {"continues": outage_s == 0, "returns": outage_s is not None, "stops": True}
    return lost <= row.in_flight and services[row.service]


def print_table(rows, results):
    print("| accident | rows lost: upstream | Quorate | seconds without service: upstream | Quorate |")
    print("|---|---|---|---|---|")
    for name, row in rows.items():
        columns = [[one[which] for one in results.get((name, mix), ())] for which in (0, 1) for mix in MIXES]
        cells = [", ".join("for good" if value is None else str(value) for value in column) for column in columns]
        print(f"| {row.title} | {' | '.join(cells)} |")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", choices=ROWS, nargs="+", help="only these rows")
    parser.add_argument("--ours", action="store_true", help="leave out upstream's daemons")
    options = parser.parse_args()
    only, mixes = options.only, [QUICK_START] if options.ours else MIXES
    rows = {name: ROWS[name] for name in only} if only else ROWS
    if lacking := runner.missing() if "Q_BUILD" in os.environ else "Q_BUILD, the directory of our build":
        return f"database.py needs {lacking}"
    cases = [
        (name, mix, functools.partial(accident, row=row, phase=run / row.runs))
        for name, row in rows.items()
        for run in range(row.runs)
        for mix in mixes
    ]
    scratch = runner.make_scratch()
    try:
        isolate.call(lambda: runner.prepare(scratch), 300)
        results = measure(cases, scratch, START_INTERVAL_S, JOBS)
    except Failure as failure:
        return f"{failure}\nThe logs are in {scratch}"
    print_table(rows, results)
    for name, row in rows.items():
        if not all(is_as_promised(row, *result) for result in results[name, QUICK_START]):
            return f"Worse than promised: {row.title}\nThe logs are in {scratch}"
    shutil.rmtree(scratch)
    return 0


if __name__ == "__main__":
    sys.exit(main())
