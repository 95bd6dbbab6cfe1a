# SPDX-License-Identifier: BSD-3-Clause
"""Outages of a two-node cluster and its arbiter, at default timeouts and with certificates.

Each `Row` of `ROWS` causes one kind of outage in a fresh lab and measures what it costs. tests/bench/without_arbiter.py prints
the results for upstream's daemons and ours; scenarios/device/outages.py checks ours. So the rows must work with any daemons,
including builds of ours that have no extended lease.

Unless a row says otherwise, the node that remains is node 2, which the tie-breaker does not favour.
"""

import dataclasses
import math
import signal

from .our_device import wait_agreed, wait_extended, without_arbiter
from .wait import Failure, now_ns, pause_ms, wait_for
from .watch import quorate_ms

FOR_GOOD = math.inf
"""The result if quorum has not returned `_RETURN_S` after the last event."""

_RETURN_S = 45
"""Longer than votequorum's sync_timeout, and than the arbiter's startup grace period."""
_AFTERMATH_S = 12
"""An outage may cost quorum after it has ended: an upstream device notices a dead connection only after 8 s or more."""
_ALWAYS = {"without_arbiter": "always"}


@dataclasses.dataclass(frozen=True)
class Result:
    """`seconds` is the row's figure; `happened` says whether the row's `mishap` did."""

    seconds: float
    happened: bool = False


@dataclasses.dataclass(frozen=True)
class Row:
    """`run(lab, *case)` returns a `Result` for each of `cases`. Ours must stay within `wanted_s`, and avoid the `mishap`.
    `device` is the flavour of the devices, if the row determines it."""

    name: str
    title: str
    run: object
    cases: list
    wanted_s: float = 0
    mishap: str = ""
    device: str = ""


# ---- steps ----


def _has_extended_lease(lab, node):
    """Whether the daemons of this lab have the feature."""
    return lab.arbiter_flavour == lab.device_flavour == "ours" and bool(without_arbiter(node))


def _healthy(lab, **config):
    """A cluster that has been running for a while."""
    lab.arbiter().know_all()
    cluster = lab.cluster(**config)
    cluster.wait_votes({1: "ACK", 2: "ACK"})
    if _has_extended_lease(lab, cluster.nodes[1]):
        wait_agreed(cluster)
    cluster.hold("a healthy cluster", [1, 2], 6)  # until the arbiter no longer treats the nodes as new
    return cluster


def _shut_down(node):
    node.stop()
    node.power_off()


def _one_node_off(lab, **config):
    """A cluster in which node 1 has been shut down."""
    cluster = _healthy(lab, **config)
    _shut_down(cluster.nodes[1])
    cluster.wait_quorate([2])
    if _has_extended_lease(lab, cluster.nodes[2]):
        wait_extended(cluster.nodes[2])
    cluster.hold("one node off", [2], 1)
    return cluster


def _comes_true(condition):
    try:
        return wait_for("quorum", condition, _RETURN_S)
    except Failure:
        return False


def _lost_s(cluster, ids, start_ns):
    """Watch the aftermath. Returns for how long since `start_ns` none of these nodes, which are not in one ring, was quorate."""
    watches = [cluster.nodes[i].watch for i in ids]
    pause_ms(_AFTERMATH_S * 1000)
    if not _comes_true(
        lambda: any(watch.update().quorate and watch.ring_members == watch.members for watch in watches)
    ):
        return FOR_GOOD
    end_ns = now_ns()
    # After a pause the device says NO and YES within a millisecond, which looks like a relapse of votequorum.
    kept_ms = sum(quorate_ms(watch.update(), start_ns, end_ns, relapses=True) for watch in watches)
    return max(0, round((end_ns - start_ns) / 1e9 - kept_ms / 1000, 6))


def _quorate_alone_ns(node, start_ns):
    """When the node first became quorate by itself after `start_ns`; None if it has not."""
    return next(
        (
            belief.since_ns
            for belief in node.watch.update().beliefs
            if belief.since_ns > start_ns and belief.quorate and belief.members == {node.id}
        ),
        None,
    )


def _unplug(lab, seconds, *hosts, net=None):
    """Cut these hosts off for a while, from one net or from all. Returns when that began."""
    start_ns = now_ns()
    if net:
        lab.wires.unplug(net, *hosts)
    else:
        lab.wires.pull_out(*hosts)
    lab.note(f"{', '.join(hosts)} cut off from {net or 'everything'}")
    pause_ms(seconds * 1000 - (now_ns() - start_ns) / 1e6)
    if net:
        lab.wires.heal(net, *hosts)
    else:
        lab.wires.plug_in(*hosts)
    lab.note("connected again")
    return start_ns


# ---- the rows ----


def _silence(lab, seconds, algorithm="ffsplit"):
    cluster = _one_node_off(lab, algorithm=algorithm)
    return Result(_lost_s(cluster, [2], _unplug(lab, seconds, "arbiter")))


def _reboot(lab, how, seconds=20):
    cluster = _one_node_off(lab)
    start_ns = now_ns()
    if how == "clean":
        lab.the_arbiter.stop()
    lab.the_arbiter.power_off()
    pause_ms(seconds * 1000)
    lab.the_arbiter.boot()
    return Result(_lost_s(cluster, [2], start_ns))


def _slow_line(lab, round_trip_s, seconds=30):
    cluster = _one_node_off(lab)
    start_ns = now_ns()
    line = lab.bad_line("arb", "arbiter", round_trip_s * 500)
    pause_ms(seconds * 1000)
    line.delay(0)
    lab.note("the line is fast again")
    return Result(_lost_s(cluster, [2], start_ns))


def _pause(lab, seconds):
    """As a hypervisor does it: the host's kernel does not answer either, and its clock goes on."""
    cluster = _one_node_off(lab)
    host = cluster.nodes[2].host
    host.signal_all(signal.SIGSTOP)
    lab.note("node 2 is paused")
    start_ns = _unplug(lab, seconds, host.name)
    host.signal_all(signal.SIGCONT)
    return Result(_lost_s(cluster, [2], start_ns))


def _drop_in_split(lab, host, seconds, late_ms=0):
    cluster = _healthy(lab)
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.hold("a split cluster", [1], 1 + late_ms / 1000)
    lost_s = _lost_s(cluster, [1, 2], _unplug(lab, seconds, host, net="arb"))
    return Result(lost_s, happened=cluster.quorate() == [2])


def _reset(lab, seconds):
    cluster = _healthy(lab)
    start_ns = now_ns()
    cluster.nodes[1].power_off()
    pause_ms(seconds * 1000 - (now_ns() - start_ns) / 1e6)
    cluster.nodes[1].boot()
    lost_s = _lost_s(cluster, [2], start_ns)
    return Result(lost_s, happened=bool(_quorate_alone_ns(cluster.nodes[1], start_ns)))


def _switch(lab, late_ms):
    """`late_ms` shifts the outage against the daemons' timers. There is no figure: nobody can be quorate during the outage."""
    cluster = _healthy(lab)
    pause_ms(late_ms)
    start_ns = _unplug(lab, 8, "n1", "n2", "arbiter")
    for node in cluster.nodes.values():
        wait_for(
            "a new ring of both nodes",
            lambda watch=node.watch: watch.update().rings[-1][0] > start_ns and watch.ring_members == {1, 2},
            _RETURN_S,
        )
    cluster.wait_all()
    return Result(None, happened=any(_quorate_alone_ns(node, start_ns) for node in cluster.nodes.values()))


def _cold_start(lab, node_id):
    cluster = _healthy(lab)
    lab.wires.pull_out("n1", "n2", "arbiter")
    for host in (*cluster.nodes.values(), lab.the_arbiter):
        host.power_off()
    lab.the_arbiter.boot()
    start_ns = now_ns()
    cluster.nodes[node_id].boot()
    quorate_ns = _comes_true(lambda: _quorate_alone_ns(cluster.nodes[node_id], start_ns))
    return Result((quorate_ns - start_ns) / 1e9 if quorate_ns else FOR_GOOD)


def _arbiter_then_node(lab, how, node_id):
    """Node 1 is the one that gets elected, after a minute without the arbiter."""
    cluster = _healthy(lab, net=_ALWAYS)
    start_ns = now_ns()
    lab.the_arbiter.power_off()
    cluster.hold("a whole cluster without its arbiter", [1, 2], 120)
    if how == "shutdown":
        _shut_down(cluster.nodes[node_id])
    else:
        cluster.nodes[node_id].power_off()
    return Result(_lost_s(cluster, [3 - node_id], start_ns))


def _node_then_arbiter(lab, seconds):
    cluster = _one_node_off(lab, net=_ALWAYS)
    start_ns = now_ns()
    lab.the_arbiter.power_off()
    pause_ms(seconds * 1000)
    return Result(_lost_s(cluster, [2], start_ns))


def _failover(lab, how, late_ms=0):
    """Counts from the survivor's new ring. Totem's detection before that takes 6.6 s, give or take the token's phase."""
    cluster = _healthy(lab)
    survivor = cluster.nodes[2]
    pause_ms(late_ms)
    start_ns = now_ns()
    if how == "dies":
        cluster.nodes[1].power_off()
    else:
        cluster.isolate_host(1)
    quorate_ns = _comes_true(lambda: _quorate_alone_ns(survivor, start_ns))
    if not quorate_ns:
        return Result(FOR_GOOD)
    pause_ms(3000)  # so that the lab's verdict sees a node 1 that stays quorate
    return Result((quorate_ns - next(at for at, _ in survivor.watch.rings if at > start_ns)) / 1e9)


ROWS = [
    Row("blip", "one node off; arbiter silent for 3 s", _silence, [(3,)]),
    Row("silence", "the same for 10 s", _silence, [(10,)]),
    Row("long_silence", "the same for 4 minutes", _silence, [(240,)]),
    Row("reboot", "one node off; the arbiter's host reboots in 20 s", _reboot, [("clean",), ("reset",)]),
    Row("slow_line", "one node off; round trip to the arbiter 2 to 4 s, for 30 s", _slow_line, [(2,), (4,)]),
    Row("pause", "one node off; the survivor's VM pauses for 3 to 60 s", _pause, [(3,), (15,), (60,)], wanted_s=0.1),
    Row(
        "split",
        "split cluster; the holder's line, or the arbiter's, drops for 4 s",
        _drop_in_split,
        [(host, 4, late_ms) for host in ("n1", "arbiter") for late_ms in (0, 250)],
        mishap="the vote changes sides",
    ),
    Row(
        "reset",
        "node 1 is reset and is back in 3 to 5 s",
        _reset,
        [(3,), (4,), (4.5,), (5,)],
        mishap="it takes the survivor's vote",
    ),
    Row(
        "reset_upstream",
        "the same with upstream devices, back in 7 to 15 s",
        _reset,
        [(7,), (11,), (15,)],
        mishap="it takes the survivor's vote",
        device="upstream",
    ),
    Row(
        "switch",
        "a switch cuts off nodes and arbiter for 8 s: afterwards one node is quorate alone",
        _switch,
        [(late_ms,) for late_ms in range(0, 4000, 250)],
        mishap="one node is quorate alone",
    ),
    Row(
        "cold_start",
        "a healthy cluster loses all power; one node and the arbiter return: quorate after",
        _cold_start,
        [(1,), (2,)],
        wanted_s=8,
    ),
    Row(
        "election",
        "`always`: arbiter gone for 2 minutes, then either node is shut down, or the non-elected one crashes",
        _arbiter_then_node,
        [("shutdown", 1), ("shutdown", 2), ("crash", 2)],
    ),
    Row("for_good", "`always`: one node off, then the arbiter gone for good", _node_then_arbiter, [(310,)]),
    Row(
        "failover",
        "a node of a healthy cluster dies, or loses all networks: failover after Totem's detection",
        _failover,
        [(how, late_ms) for how in ("dies", "isolated") for late_ms in (0, 250)],
        wanted_s=0.7,
    ),
]
