# SPDX-License-Identifier: BSD-3-Clause
"""Outages of a cluster and its arbiter, at default timeouts and with certificates.

Each `Row` of `ROWS` causes one kind of outage in a fresh lab and measures what it costs. tests/bench/without_arbiter.py
prints the results for upstream's daemons and ours; scenarios/device/outages.py checks ours. So the rows must work with
any daemons, including builds of ours that have no extended lease.

Unless a row says otherwise, there are two nodes, and the one that remains is node 2, which the tie-breaker does not
favour.
"""

from __future__ import annotations

import dataclasses
import math
import pathlib
import shutil
from collections.abc import Callable, Collection
from typing import Any

from . import certs
from .cluster import Cluster, Lab, Node
from .our_device import split_brain_ms, wait_agreed, wait_extended, without_arbiter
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
    """`run(lab, *case)` returns a `Result` for each of `cases`. Ours must stay within `wanted_s`, and avoid the
    `mishap`. `device` is the flavour of the devices, if the row determines it. A row with `is_known_gap` shows a gap
    that docs/design/safety.md lists, so it is measured but not checked."""

    name: str
    title: str
    run: object
    cases: list
    wanted_s: float = 0
    mishap: str = ""
    device: str = ""
    is_known_gap: bool = False


# ---- steps ----


def _has_extended_lease(lab: Lab, node: Node) -> bool:
    """Whether the daemons of this lab have the feature."""
    return lab.arbiter_flavour == lab.device_flavour == "ours" and bool(without_arbiter(node))


def _healthy(lab: Lab, **config: Any) -> Cluster:
    """A cluster that has been running for a while."""
    lab.arbiter().know_all()
    cluster = lab.cluster(**config)
    cluster.wait_votes(dict.fromkeys(cluster.nodes, "ACK"))
    if len(cluster.nodes) == 2 and _has_extended_lease(lab, cluster.nodes[1]):
        wait_agreed(cluster)
    cluster.hold("a healthy cluster", cluster.nodes, 6)  # until the arbiter no longer treats the nodes as new
    return cluster


def _shut_down(node: Node) -> None:
    node.stop()
    node.power_off()


def _one_node_off(lab: Lab, **config: Any) -> Cluster:
    """A cluster in which node 1 has been shut down."""
    cluster = _healthy(lab, **config)
    _shut_down(cluster.nodes[1])
    cluster.wait_quorate([2])
    if _has_extended_lease(lab, cluster.nodes[2]):
        wait_extended(cluster.nodes[2])
    cluster.hold("one node off", [2], 1)
    return cluster


def _comes_true(condition: Callable[[], object]) -> bool:
    try:
        return wait_for("quorum", condition, _RETURN_S)
    except Failure:
        return False


def _lost_s(cluster: Cluster, ids: Collection[int], start_ns: int) -> float:
    """Watch the aftermath. Returns for how long since `start_ns` none of these nodes, which are not in one ring, was
    quorate."""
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


def _quorate_alone_ns(node: Node, start_ns: int) -> int | None:
    """When the node first became quorate by itself after `start_ns`; None if it has not."""
    return next(
        (
            belief.since_ns
            for belief in node.watch.update().beliefs
            if belief.since_ns > start_ns and belief.quorate and belief.members == {node.id}
        ),
        None,
    )


def _unplug(lab: Lab, seconds: float, *hosts: str, net: str | None = None) -> int:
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


def _silence(lab: Lab, seconds: float, algorithm: str = "ffsplit") -> Result:
    cluster = _one_node_off(lab, algorithm=algorithm)
    return Result(_lost_s(cluster, [2], _unplug(lab, seconds, "arbiter")))


def _reboot(lab: Lab, how: str, seconds: int = 20) -> Result:
    cluster = _one_node_off(lab)
    start_ns = now_ns()
    if how == "clean":
        lab.the_arbiter.stop()
    lab.the_arbiter.power_off()
    pause_ms(seconds * 1000)
    lab.the_arbiter.boot()
    return Result(_lost_s(cluster, [2], start_ns))


def _slow_line(lab: Lab, round_trip_s: float, seconds: int = 30) -> Result:
    cluster = _one_node_off(lab)
    start_ns = now_ns()
    line = lab.bad_line("arb", "arbiter", round_trip_s * 500)
    pause_ms(seconds * 1000)
    line.delay(0)
    lab.note("the line is fast again")
    return Result(_lost_s(cluster, [2], start_ns))


def _pause(lab: Lab, seconds: float) -> Result:
    """As a hypervisor does it: the host's kernel does not answer either, and its clock goes on."""
    cluster = _one_node_off(lab)
    host = cluster.nodes[2].host
    host.pause()
    lab.note("node 2 is paused")
    start_ns = _unplug(lab, seconds, host.name)
    host.resume()
    return Result(_lost_s(cluster, [2], start_ns))


def _drop_in_split(lab: Lab, host: str, seconds: float, late_ms: float = 0) -> Result:
    cluster = _healthy(lab)
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.hold("a split cluster", [1], 1 + late_ms / 1000)
    lost_s = _lost_s(cluster, [1, 2], _unplug(lab, seconds, host, net="arb"))
    return Result(lost_s, happened=cluster.quorate() == [2])


def _reset(lab: Lab, seconds: float) -> Result:
    cluster = _healthy(lab)
    start_ns = now_ns()
    cluster.nodes[1].power_off()
    pause_ms(seconds * 1000 - (now_ns() - start_ns) / 1e6)
    cluster.nodes[1].boot()
    lost_s = _lost_s(cluster, [2], start_ns)
    return Result(lost_s, happened=bool(_quorate_alone_ns(cluster.nodes[1], start_ns)))


def _switch(lab: Lab, late_ms: float) -> Result:
    """`late_ms` shifts the outage against the daemons' timers. There is no figure: nobody can be quorate during the
    outage."""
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


def _cold_start(lab: Lab, node_id: int) -> Result:
    cluster = _healthy(lab)
    lab.wires.pull_out("n1", "n2", "arbiter")
    for host in (*cluster.nodes.values(), lab.the_arbiter):
        host.power_off()
    lab.the_arbiter.boot()
    start_ns = now_ns()
    cluster.nodes[node_id].boot()
    quorate_ns = _comes_true(lambda: _quorate_alone_ns(cluster.nodes[node_id], start_ns))
    return Result((quorate_ns - start_ns) / 1e9 if quorate_ns else FOR_GOOD)


def _arbiter_then_node(lab: Lab, how: str, node_id: int) -> Result:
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


def _node_then_arbiter(lab: Lab, seconds: float) -> Result:
    cluster = _one_node_off(lab, net=_ALWAYS)
    start_ns = now_ns()
    lab.the_arbiter.power_off()
    pause_ms(seconds * 1000)
    return Result(_lost_s(cluster, [2], start_ns))


def _failover(lab: Lab, how: str, late_ms: float = 0) -> Result:
    """Counts from the survivor's new ring. Totem's detection before that takes 6.6 s, give or take the token's
    phase."""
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


# ---- two failures in a row ----


def _death_in_silence(lab: Lab, seconds: float, late_ms: float) -> Result:
    cluster = _healthy(lab)
    pause_ms(late_ms)
    cluster.nodes[1].power_off()
    return Result(_lost_s(cluster, [2], _unplug(lab, seconds, "arbiter")))


def _split_brain(lab: Lab, seconds: float) -> Result:
    pause_ms(seconds * 1000)
    return Result(split_brain_ms(lab) / 1000)


def _cut_off(lab: Lab, late_ms: float) -> Result:
    """Node 1 loses all its networks. `late_ms` shifts that against the device's heartbeat."""
    cluster = _healthy(lab)
    pause_ms(late_ms)
    cluster.isolate_host(1)
    return _split_brain(lab, 25)


def _cut_off_and_stall(lab: Lab, stall_s: float, after_s: float) -> Result:
    """Node 1 loses all its networks, and `after_s` later its processes stop for a while."""
    cluster = _healthy(lab)
    cluster.isolate_host(1)
    pause_ms(after_s * 1000)
    cluster.nodes[1].host.pause()
    pause_ms(stall_s * 1000)
    cluster.nodes[1].host.resume()
    return _split_brain(lab, 20)


def _rejoin(cluster: Cluster, away_s: float = 0) -> None:
    """Node 2 loses the arbiter, and node 1 returns. After `away_s`, node 1 reaches the arbiter and has the vote."""
    first = cluster.nodes[1]
    cluster.block_arbiter(2)
    pause_ms(20000)  # until every device has noticed
    cluster.lab.wires.plug_in(first.host.name)
    if away_s:
        cluster.block_arbiter(1)
    first.restart_watcher()
    first.start()
    cluster.wait_quorate([1, 2])
    pause_ms(away_s * 1000)
    cluster.heal_arbiter(1)
    cluster.wait_votes({1: "ACK"})
    pause_ms(3000)


def _rejoin_and_split(lab: Lab, role: str) -> Result:
    slow = {"mode": "sync", "exec_slow": '/bin/sh -c "test ! -e /run/slow || /bin/sleep 10"'}
    elected = {"net": _ALWAYS, "tie_breaker": "highest"} if role == "elected" else {}
    cluster = _one_node_off(lab, heuristics=slow, **elected)
    _rejoin(cluster, 65 if elected else 0)
    cluster.nodes[1].host.run(["/usr/bin/touch", "/run/slow"], ok=True)
    cluster.partition([1], [2])
    return _split_brain(lab, 25)


def _rejoin_and_leave(lab: Lab, how: str) -> Result:
    cluster = _one_node_off(lab)
    _rejoin(cluster)
    start_ns = now_ns()
    if how == "shutdown":
        cluster.nodes[2].stop()
    cluster.nodes[2].power_off()
    return Result(_lost_s(cluster, [1], start_ns))


def _records(lab: Lab) -> pathlib.Path:
    directory = lab.the_arbiter.host.path("lib", "corosync-qnetd")
    directory.mkdir(exist_ok=True)
    return directory


def _forgetful_arbiter(lab: Lab, kind: str) -> Result:
    cluster, arbiter, image = _healthy(lab), lab.the_arbiter, lab.scratch / "image"
    arbiter.stop()
    arbiter.power_off()
    shutil.copytree(_records(lab), image)
    arbiter.boot()
    cluster.wait_votes({1: "ACK", 2: "ACK"})
    pause_ms(3000)
    _shut_down(cluster.nodes[1])
    cluster.wait_quorate([2])
    if _has_extended_lease(lab, cluster.nodes[2]):
        wait_extended(cluster.nodes[2])
    cluster.isolate_host(2)
    arbiter.power_off()
    shutil.rmtree(_records(lab))
    if kind == "overlay":
        shutil.copytree(image, _records(lab), dirs_exist_ok=True)
    else:
        arbiter.options = ["-c", "off"]
    arbiter.boot()
    cluster.nodes[1].boot()
    return _split_brain(lab, 40)


def _ups(lab: Lab, arbiter: str, last_id: int) -> Result:
    """Each node stops its device after its services, as the units say. Only on one node do they take long."""
    cluster = _healthy(lab, net=_ALWAYS if arbiter == "first" else {})
    start_ns = now_ns()
    if arbiter == "first":
        lab.the_arbiter.stop()
    pause_ms(2000)
    _shut_down(cluster.nodes[3 - last_id])
    pause_ms(5000)
    if arbiter == "last":
        lab.the_arbiter.stop()
    lab.the_arbiter.power_off()
    pause_ms((90 - 7 - _AFTERMATH_S) * 1000)
    return Result(_lost_s(cluster, [last_id], start_ns))


def _after_ups(lab: Lab, arbiter: str, last_id: int) -> Result:
    _ups(lab, arbiter, last_id)
    node = lab.clusters[0].nodes[last_id]
    _shut_down(node)
    lab.the_arbiter.boot()
    start_ns = now_ns()
    node.boot()
    quorate_ns = _comes_true(lambda: _quorate_alone_ns(node, start_ns))
    return Result((quorate_ns - start_ns) / 1e9 if quorate_ns else FOR_GOOD)


def _site_off(lab: Lab, nodes: int, how: str, seconds: float, sync_timeout_ms: float = 0) -> Result:
    cluster = _healthy(lab, nodes=nodes, sync_timeout_ms=sync_timeout_ms)
    survivors = list(cluster.nodes)[nodes // 2 :]
    for node_id in list(cluster.nodes)[: nodes // 2]:
        _shut_down(cluster.nodes[node_id])
    cluster.wait_quorate(survivors)
    pause_ms(12000)
    start_ns = now_ns()
    if how == "reboot":
        lab.the_arbiter.power_off()
        pause_ms(seconds * 1000)
        lab.the_arbiter.boot()
    else:
        _unplug(lab, seconds, "arbiter")
    return Result(max(_lost_s(cluster, [node_id], start_ns) for node_id in survivors))


def _confirmed_off(lab: Lab, seconds: float) -> Result:
    cluster, arbiter = _healthy(lab), lab.the_arbiter
    arbiter.power_off()
    cluster.nodes[1].power_off()
    cluster.wait_quorate([], not_quorate=[2])
    shutil.rmtree(_records(lab))
    arbiter.boot()
    if _has_extended_lease(lab, cluster.nodes[2]):
        wait_for("the refusal", lambda: without_arbiter(cluster.nodes[2])["waits_for_node"], _RETURN_S)
        arbiter.tool("-c", "alpha", "--confirm-off", "1", "--yes")
    cluster.wait_quorate([2])
    pause_ms(13000)  # a regained vote gets its extended lease after 10 s
    start_ns = now_ns()
    arbiter.power_off()
    pause_ms(seconds * 1000)
    arbiter.boot()
    return Result(_lost_s(cluster, [2], start_ns))


def _slow_shutdown(lab: Lab, seconds: float) -> Result:
    cluster = _healthy(lab, net=_ALWAYS)
    start_ns = now_ns()
    lab.the_arbiter.power_off()
    pause_ms(20000)
    cluster.nodes[1].device.stop()
    pause_ms(seconds * 1000)
    cluster.nodes[1].stop_corosync()
    return Result(_lost_s(cluster, [2], start_ns))


def _replaced(lab: Lab, new_id: int) -> Result:
    """The new node then crashes, so that node 1 needs the vote."""
    cluster = _one_node_off(lab, net=_ALWAYS)
    cluster.nodes.pop(2).power_off()
    pause_ms(20000)
    cluster.config.ids = (1, new_id)
    new = cluster.nodes[new_id] = Node(lab, cluster, new_id)
    certs.install_device(new.host, lab.certificates, cluster.config.name)
    for node in cluster.nodes.values():
        cluster.write_config(node)
    cluster.nodes[1].boot()
    new.start()
    cluster.wait_all()
    pause_ms(6000)
    start_ns = now_ns()
    new.power_off()
    return Result(_lost_s(cluster, [1], start_ns))


def _device_restart(lab: Lab, seconds: float) -> Result:
    cluster = _healthy(lab, net=_ALWAYS)
    start_ns = now_ns()
    cluster.block_arbiter(2)
    pause_ms(20000)
    cluster.nodes[1].device.stop()
    cluster.nodes[1].start_device()
    pause_ms(seconds * 1000)
    cluster.nodes[2].power_off()
    return Result(_lost_s(cluster, [1], start_ns))


# ---- a half of several nodes ----


def _winners_part(lab: Lab, seconds: float) -> Result:
    cluster = _healthy(lab, nodes=4)
    cluster.partition([1, 2], [3, 4])
    cluster.wait_quorate([1, 2], not_quorate=[3, 4])
    cluster.block_arbiter(1, 2)
    pause_ms(seconds * 1000)
    cluster.partition([1], [2], [3, 4])
    cluster.wait_quorate([3, 4], not_quorate=[1, 2], deadline_s=_RETURN_S)
    return _split_brain(lab, 0)


def _hand_over(lab: Lab, nodes: int) -> Result:
    """The last node crashes with its lease. The first site takes over from the rest of the second."""
    cluster = _healthy(lab, nodes=nodes)
    first, (*rest, last) = list(cluster.nodes)[: nodes // 2], list(cluster.nodes)[nodes // 2 :]
    for node_id in first:
        _shut_down(cluster.nodes[node_id])
    cluster.wait_quorate([*rest, last])
    if _has_extended_lease(lab, cluster.nodes[last]):
        wait_extended(cluster.nodes[last])
    cluster.nodes[last].power_off()
    cluster.wait_quorate([], not_quorate=rest)
    for node_id in first:
        cluster.nodes[node_id].boot()
    cluster.wait_quorate(first + rest)
    cluster.wait_votes(dict.fromkeys(first + rest, "ACK"))
    start_ns = now_ns()
    for node_id in rest:
        _shut_down(cluster.nodes[node_id])
    return Result(_lost_s(cluster, [1], start_ns))


_UPS_CASES = [("last", 2), ("first", 1), ("first", 2)]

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
    Row(
        "double",
        "a node dies, and the arbiter is silent for 6 s at the same time",
        _death_in_silence,
        [(6, late_ms) for late_ms in (0, 250, 2000, 4000)],
        wanted_s=8,
    ),
    Row("cut_off", "**split brain:** n1 loses all networks", _cut_off, [(0,), (2000,), (4000,), (6000,)]),
    Row(
        "stall",
        "**split brain:** the same, and n1 then stalls for 2 s",
        _cut_off_and_stall,
        [(2, after_s) for after_s in (1, 2, 2.5)],
        is_known_gap=True,
    ),
    Row(
        "long_stall",
        "**split brain:** the same with a stall of 5 s",
        _cut_off_and_stall,
        [(5, after_s) for after_s in (1, 2, 2.5)],
        is_known_gap=True,
    ),
    Row(
        "rejoin_split",
        "**split brain:** n2 is alone and loses the arbiter; n1 rejoins; the ring splits; n1's heuristic takes 10 s",
        _rejoin_and_split,
        [("holder",), ("elected",)],
    ),
    Row(
        "overlay",
        "**split brain:** n1 is off, n2 cut off; the arbiter reboots and forgets its writes; n1 boots",
        _forgetful_arbiter,
        [("overlay",)],
    ),
    Row(
        "unchecked",
        "**split brain:** the same with a fresh arbiter that has `-c off`",
        _forgetful_arbiter,
        [("fresh",)],
    ),
    Row(
        "rejoin_leave",
        "n2 is alone and loses the arbiter; n1 rejoins; n2 is shut down, or crashes",
        _rejoin_and_leave,
        [("shutdown",), ("crash",)],
    ),
    Row(
        "ups",
        "a UPS stops one node, then the arbiter (`always`: the arbiter first); the other node takes 90 s",
        _ups,
        _UPS_CASES,
    ),
    Row("after_ups", "afterwards the arbiter and that node start: quorate after", _after_ups, _UPS_CASES, wanted_s=8),
    Row(
        "site_reboot",
        "four or six nodes, one site off; the arbiter reboots in 20 s",
        _site_off,
        [(4, "reboot", 20), (6, "reboot", 20)],
    ),
    Row(
        "site_silence",
        "the same; the arbiter is silent for 4 minutes",
        _site_off,
        [(4, "silent", 240), (6, "silent", 240)],
    ),
    Row(
        "site_sbd",
        "the same with our values for SBD; it is silent for 4 s",
        _site_off,
        [(4, "silent", 4, 4000), (6, "silent", 4, 4000)],
    ),
    Row(
        "confirmed",
        "a new arbiter; the absent node is confirmed off; the arbiter reboots in 20 s",
        _confirmed_off,
        [(20,)],
    ),
    Row(
        "slow_shutdown",
        "`always`: the arbiter is gone; a node's corosync stops 70 s after its device",
        _slow_shutdown,
        [(70,)],
    ),
    Row("replaced", "`always`: the dead holder is replaced by a new node, which then crashes", _replaced, [(3,)]),
    Row(
        "device_restart",
        "`always`: only n2 has lost the arbiter; n1's device restarts; n2 dies",
        _device_restart,
        [(5,)],
    ),
    Row(
        "winners_part",
        "**split brain:** four nodes are split; the winners lose the arbiter, and 0 to 6 s later each other",
        _winners_part,
        [(0,), (2,), (4,), (5,), (5.3,), (6,)],
    ),
    Row(
        "hand_over",
        "four or six nodes, one site off; a node crashes; that site starts, and the other is shut down",
        _hand_over,
        [(4,), (6,)],
    ),
]
