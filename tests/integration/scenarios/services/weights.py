# SPDX-License-Identifier: BSD-3-Clause
"""Weights, with an administrator's own probe in place of a resource manager."""

import os
import re
import signal
import textwrap

import pytest

from build_info import SRC
from lab import admin, doctor
from lab.group import Group
from lab.host import wait_gone
from lab.our_device import reload, split, status
from lab.services import FOLLOWS, set_probe, set_weight, wait_says, wait_weight, wait_weights
from lab.wait import now_ns, wait_for

from .. import ANY_CORE


def _weigh(cluster, *weights):
    for node, weight in zip(cluster.nodes.values(), weights):
        doctor.own_etc(node)
        set_weight(node, weight)
    wait_weights(cluster, *weights)
    return cluster


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "algorithm, weights",
    [
        pytest.param("ffsplit", (1, 1001), id="ffsplit-2", marks=pytest.mark.ci),
        pytest.param("lms", (1, 1001), id="lms-2"),
        pytest.param("2nodelms", (1, 1001), id="2nodelms-2"),
        pytest.param("ffsplit", (1, 1, 0, 1001), id="ffsplit-4"),
        pytest.param("lms", (1, 1, 0, 1001), id="lms-4"),
    ],
)
def test_services_win__partition_that_runs_them_gets_the_vote(lab, algorithm, weights):
    """After a restart of the arbiter, the side with the services wins a partition, as the outlook has said."""
    arbiter = lab.arbiter()
    cluster = _weigh(lab.cluster(nodes=len(weights), algorithm=algorithm), *weights)
    losers, winners = ([1], [2]) if len(weights) == 2 else ([1, 2], [3, 4])
    arbiter.kill()
    arbiter.start()
    cluster.wait_all()
    names = " and ".join(f"n{i}" for i in winners)
    wait_says(cluster.nodes[1], FOLLOWS, f"only {names} keep")
    start = now_ns()
    cluster.partition(losers, winners)
    cluster.wait_quorate(winners, not_quorate=losers)
    cluster.check_quorate_since(winners, start)
    wait_says(
        cluster.nodes[1], f"voted for {names}, because {'it runs' if winners == [2] else 'they run'} the services."
    )


@pytest.mark.mixes(*ANY_CORE)
def test_services_without_device_section__status_promises_nothing_of_the_arbiter(lab):
    """The devices keep running after a reload has removed their section."""
    lab.arbiter()
    cluster = lab.cluster(nodes=2)
    for node in cluster.nodes.values():
        doctor.own_etc(node)
        set_probe(node, """echo '{"weight": 1, "promotable": true}'""")
    wait_says(cluster.nodes[1], FOLLOWS, "no vote until")
    cluster.config.device = False
    reload(cluster, 1)
    text = wait_says(cluster.nodes[1], "Add a node, or an arbiter")
    assert FOLLOWS not in text and "no vote until" not in text, text


def test_services_win_after_takeover__next_arbiter_knows_the_weights(lab):
    """Another arbiter of the group takes over just as the network splits."""
    group = Group(lab, members=1).start()
    cluster = _weigh(group.cluster(host=group.host_list), 1, 1001)
    group.serving().stop()
    split(cluster, 2, 1)


def test_services_manager_never_started__new_node_is_not_healthy(lab):
    """A new node is not healthy before Pacemaker has run there, unless no node uses it."""
    lab.arbiter()
    one, two = lab.cluster().nodes.values()
    two.host.path("lib", "pacemaker", "cib").mkdir(parents=True)
    wait_weight(two, 0)
    wait_says(two, "is healthy")
    doctor.own_etc(one)
    set_weight(one, 1001)
    wait_says(two, "has never run on this one", "systemctl start pacemaker")


def test_services_series_of_changes__expensive_probe_is_repeated_sooner(lab):
    """A probe that is expensive enough for a minute's pause is repeated sooner while its answer changes."""
    lab.arbiter()
    node = lab.cluster().nodes[1]
    doctor.own_etc(node)
    busy = "/usr/bin/python3 -c 'import time\nwhile time.process_time() < 0.3: pass'"
    set_probe(node, busy + """; echo >>/run/runs; printf '{"weight": %d}' $(head -n 3 /run/runs | wc -l)""")
    wait_weight(node, 3)


@pytest.mark.mixes(*ANY_CORE)
def test_services_later_change__does_not_move_the_vote_during_a_split(lab):
    """Even without keep_active_partition, new weights and restarts do not move the vote during a partition."""
    arbiter = lab.arbiter()
    cluster = _weigh(lab.cluster(keep_active_partition=False), 1, 1001)
    one, two = cluster.nodes.values()
    start = now_ns()
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    set_weight(one, 5001)
    set_weight(two, 0)
    wait_weights(cluster, 5001, 0)
    arbiter.kill()
    arbiter.start()
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    cluster.hold("after the arbiter's restart", [2], 7)
    set_weight(one, 1)
    one.device.stop()
    one.start_device()
    cluster.hold("after the restart of the loser's device", [2], 9)
    cluster.check_quorate_since([2], start)


def test_services_yield_to_named_node(lab):
    """A node ID as tie_breaker fixes the side."""
    lab.arbiter()
    cluster = _weigh(lab.cluster(tie_breaker="1"), 1, 1001)
    wait_says(cluster.nodes[2], "only n1 keeps quorum", "because tie_breaker names a side")
    split(cluster, 1, 2)


def test_services_beside_upstream_device__tie_breaker_decides_instead(lab):
    """One upstream device brings the tie-breaker back, and both nodes say so."""
    lab.arbiter()
    cluster = _weigh(lab.cluster(), 1, 1001)
    one, two = cluster.nodes.values()
    one.device.stop()
    lab.device_flavour = "upstream"
    one.start_device()
    set_probe(one, """echo '{"manager": "mine"}'""")
    wait_says(one, "only n1 keeps quorum", "this node's device is upstream's")
    wait_says(two, "only n1 keeps quorum", "does not know what runs on n1")
    split(cluster, 1, 2)


def test_services_broken_probe__is_reported_and_costs_only_the_preference(lab):
    """A probe that crashes, prints garbage or hangs costs only the preference, is reported, and leaves nothing
    behind."""
    lab.arbiter()
    cluster = _weigh(lab.cluster(), 1, 1001)
    two, start = cluster.nodes[2], now_ns()
    for script, words in (
        ("kill -SEGV $$", "failed with status 139"),
        ("head -c 999 /dev/urandom", "printed no valid JSON"),
        ("""echo '{"weight": -1}'""", "printed no valid weight"),
        ("sleep 999 & echo $! >>/run/children; wait", "does not answer in time"),
    ):
        set_weight(two, 1001)
        wait_weight(two, 1001)
        set_probe(two, script)
        wait_weight(two, None)
        wait_says(two, words, "probe gives no weight", command="--timeout=3")
    wait_gone(int(admin.root(two, "/run/children").read_text().split()[0]), 10)
    admin.quorate(two, "--timeout=3", "can-stop", status=2)
    cluster.check_quorate_since([1, 2], start)
    split(cluster, 1, 2)
    assert two.device.stop() == 0, "the device stops while its probe hangs"
    for pid in admin.root(two, "/run/children").read_text().split():
        wait_gone(int(pid), 10)
    set_probe(two, "exec yes")
    wait_says(two, "prints too much", command="doctor")


def test_services_prober_dies__weight_is_unknown_until_it_is_replaced(lab):
    """The weight is unknown while the device's helper is stopped, and comes back after the helper was killed."""
    lab.arbiter()
    two = _weigh(lab.cluster(), 1, 1001).nodes[2]
    set_probe(two, """echo $PPID >>/run/helper; sleep 999 & echo '{"weight": 7}'""")
    wait_weight(two, 7)
    helper = int(admin.root(two, "/run/helper").read_text().split()[0])
    os.kill(helper, signal.SIGSTOP)
    wait_weight(two, None)
    os.kill(helper, signal.SIGKILL)
    wait_weight(two, 7)


@pytest.mark.mixes(*ANY_CORE)
def test_services_can_stop_arbiter__only_while_no_node_depends_on_it(lab):
    """The arbiter may be stopped while the cluster is whole, but not while a node depends on it."""
    arbiter = lab.arbiter()
    cluster = lab.cluster()
    one, two = cluster.nodes.values()
    wait_says(arbiter, "Yes. No cluster depends", command="can-stop")
    wait_says(one, "Yes. If the arbiter fails, n1 and n2 keep quorum.", command="can-stop arbiter")
    two.stop()
    cluster.wait_quorate([1])
    admin.quorate(arbiter, "can-stop", status=1, says=["No. A cluster depends on this arbiter. alpha: n2"])
    wait_says(one, "No. If the arbiter fails, n1 keeps quorum for 5 minutes", command="can-stop arbiter")
    arbiter.freeze()
    admin.quorate(arbiter, "--timeout=1", "can-stop", status=2)
    arbiter.thaw()


@pytest.mark.parametrize("idle, active", [([1], [2]), ([1, 2], [3, 4])], ids=["2", "4"])
def test_services_unreachable__node_that_reaches_the_clients_wins(lab, idle, active):
    """With the guide's heuristic, the active side loses if only the other one reaches the clients, and wins if neither
    does."""
    guide = (SRC / "docs/howto/failover.md").read_text()
    script, section = map(textwrap.dedent, re.findall(r"```\n(.*?) *```", guide, re.S))
    lab.arbiter()
    lab.host("router", {"lan": 100})
    cluster = _weigh(lab.cluster(nodes=2 * len(idle)), *[1] * len(idle), *[1001] * len(active))
    for node in cluster.nodes.values():
        node.host.path("etc", "ping-clients").write_text(script.replace("192.0.2.1", lab.wires.address("lan", 100)))
        node.host.path("etc", "ping-clients").chmod(0o755)
        admin.write_conf([node], admin.conf(node).replace("device {\n", f"device {{\n{section}"))
    cluster.nodes[1].reload()

    def all_have(key, value):
        return all(status(node).get("heuristics", {}).get(key) == value for node in cluster.nodes.values())

    wait_for("the reload", lambda: all_have("mode", "sync"), 30)
    lab.wires.split("lan", [["router", *(f"n{i}" for i in idle)], [f"n{i}" for i in active]])
    cluster.wait_quorate(idle, not_quorate=active)
    cluster.heal()
    cluster.wait_all()
    wait_for("the heuristics", lambda: all_have("result", "pass"), 30)
    lab.wires.unplug("lan", "router")
    cluster.partition(idle, active)
    cluster.wait_quorate(active, not_quorate=idle)
