# SPDX-License-Identifier: BSD-3-Clause
"""Stale nodes, under "stale_node: wait" and without it. tests/bench/database.py counts the rows of a real database."""

import json
import re
import time

import pytest

from lab import admin, doctor, pacemaker
from lab.group import Group
from lab.our_device import split, status, wait_agreed, wait_extended
from lab.proxmox import Proxmox
from lab.services import WAIT_S, set_probe, wait_says, wait_weight
from lab.wait import now_ns, wait_for

WAIT = {"stale_node": "wait"}
HANDBACK_S = 10
"""A winner without a primary that is shut down sooner makes nobody stale."""
_PRIMARY = json.dumps(
    {"weight": 7, "nodes": [{"id": 1, "name": "n1"}], "services": [{"name": "db", "node": "n1", "promoted": True}]}
)


def _wait_presence(node, field):
    wait_for(field, lambda: field in (status(node).get("arbiter", {}).get("presence") or "").split(), WAIT_S)


def _wait_current(nodes):
    _wait_presence(nodes[0], "current=" + ",".join(str(node.id) for node in nodes))


def _run_alone(cluster, nodes):
    wait_extended(nodes[0])
    cluster.hold("the remaining nodes", [node.id for node in nodes], HANDBACK_S)


def _stop_in_turn(cluster):
    """Returns the half that has stopped first, and the other one."""
    nodes = list(cluster.nodes.values())
    early, late = nodes[: len(nodes) // 2], nodes[len(nodes) // 2 :]
    _wait_presence(nodes[0], "stale_node=wait")
    for node in early:
        node.stop()
    _run_alone(cluster, late)
    for node in late:
        node.stop()
    return early, late


@pytest.mark.ci
def test_stale_standby_is_not_promoted(lab):
    """A promotable resource is protected by default. The standby stops first and starts alone: it waits until n2 is
    confirmed off."""
    site = admin.Site(lab)
    one, two = site.nodes
    manager = pacemaker.Pacemaker(site.cluster, 2, pacemaker.PROMOTABLE)
    site.join()
    _wait_presence(one, "stale_node=wait")
    before = time.gmtime(time.time() - 1)
    manager.daemons[1].stop()
    admin.shut_down(one)
    wait_extended(two)
    manager.daemons[2].stop()
    admin.shut_down(two)
    wait_says(site.arbiter, "n2 first")
    admin.boot(one)
    pacemaker.start(one)
    for where in (one, site.arbiter):
        since = re.search(r"from (\S+ \S+) on", wait_says(where, "n2 had quorum last"))[1]
        assert before[:5] <= time.strptime(since, "%Y-%m-%d %H:%M")[:5] <= time.localtime()[:5], f"since {since}"
    site.cluster.hold("a stale node", [], 6)
    assert not manager.runs_on(1), "the standby was promoted"
    assert site.arbiter.tool("-c", "alpha", "--confirm-off", "2", "--yes").status != 0, "the arbiter's tool refuses"
    admin.quorate(one, "confirm-off", "n2", "--yes", says=["may be lost", "This node has quorum"])
    manager.wait_settled(1, [1])


def test_stale_hidden_copy__current_node_starts_first(lab):
    """Only the setting says that db has a copy on each node. If the nodes met first, db would start on the stale n1."""
    lab.arbiter()
    cluster = lab.cluster(net=WAIT)
    one, two = cluster.nodes.values()
    manager = pacemaker.Pacemaker(cluster, 1)
    pacemaker.tool(one, "cibadmin", "--delete", "--xml-text", '<rsc_location id="prefer"/>')
    _wait_presence(one, "stale_node=wait")
    manager.daemons[1].stop()
    one.stop()
    manager.wait_settled(2, [2])
    _run_alone(cluster, [two])
    manager.daemons[2].stop()
    two.stop()

    one.start()
    waiting = pacemaker.start(one)
    wait_says(one, "Unless n2 is known to be dead, it must start first", "3. Switch n2 on.")
    waiting.stop()
    one.stop()
    wait_says(one, "corosync is stopped", "it must start first", "3. Switch n2 on.")
    two.start()
    wait_says(two, "n1 may have missed writes", "n1 must stay out")
    pacemaker.start(two)
    wait_says(two, "The services have fully started.")
    assert manager.runs_on(2)

    one.start()
    pacemaker.start(one)
    cluster.wait_all()
    manager.wait_settled(2)


def test_stale_unless_all_stop__node_is_stale_only_if_its_peer_was_promoted(lab):
    """n1 is shut down right after n2. That makes n2 stale only if n1 has been promoted, even just before."""
    lab.arbiter()
    cluster = lab.cluster(net=WAIT)
    one, two = cluster.nodes.values()
    doctor.own_etc(one)
    _wait_presence(one, "stale_node=wait")
    two.stop()
    wait_extended(one)
    one.stop()
    two.start()
    cluster.wait_quorate([2])
    one.start()
    cluster.wait_all()
    set_probe(one, f"echo '{_PRIMARY}'")
    two.stop()
    wait_extended(one)
    wait_weight(one, 7)
    one.stop()
    two.start()
    wait_says(two, "n1 had quorum last")


@pytest.mark.ci
@pytest.mark.parametrize(
    "config",
    [pytest.param({}, id="2"), pytest.param({"nodes": 4}, id="4"), pytest.param({"algorithm": "lms"}, id="lms")],
)
def test_stale_all_stop_at_once__replica_does_not_wait_for_the_stopped_primary(lab, config):
    """The order of "pcs cluster stop --all": the services stop everywhere, and then the nodes, the primary last.

    To force the timing, n1's probe fails from then on. So its last answer dates from before the stop."""
    lab.arbiter()
    cluster = lab.cluster(net=WAIT, **config)
    nodes = list(cluster.nodes.values())
    primaries, replicas = nodes[: len(nodes) // 2], nodes[len(nodes) // 2 :]
    doctor.own_etc(nodes[0])
    _wait_presence(nodes[0], "stale_node=wait")
    set_probe(nodes[0], f"echo '{_PRIMARY}'")
    wait_weight(nodes[0], 7)
    set_probe(nodes[0], "exit 1")
    wait_weight(nodes[0], None)
    for node in replicas:
        node.stop()
    wait_extended(nodes[0])
    for node in primaries:
        node.stop()
    for node in replicas:
        node.start()
    cluster.wait_quorate([node.id for node in replicas])


@pytest.mark.parametrize("coordinator", [1, 2])
def test_stale_primary_runs_on__replica_waits(lab, coordinator):
    """The replica n1 is shut down, and the primary 3 s later. If n1 was Pacemaker's coordinator, n2 elects one."""
    lab.arbiter()
    cluster = lab.cluster(net=WAIT)
    one, two = cluster.nodes.values()
    manager = pacemaker.Pacemaker(cluster, 2, pacemaker.PROMOTABLE)
    other = 3 - coordinator
    if f"n{coordinator}" not in pacemaker.tool(one, "crmadmin", "--dc_lookup"):
        manager.daemons[other].stop()
        manager.daemons[other] = pacemaker.start(cluster.nodes[other])
        manager.wait_settled(2)
    _wait_presence(one, "stale_node=wait")
    manager.daemons[1].stop()
    one.stop()
    wait_extended(two)
    cluster.hold("the primary", [2], 3)
    manager.daemons[2].stop()
    two.stop()
    one.start()
    wait_says(one, "n2 had quorum last")
    cluster.hold("a stale node", [], 6)


def test_stale_setting__changes_without_a_loss_of_quorum(lab):
    """The option of join overrides its choice, and set changes the rule in both directions without a loss of quorum."""
    site = admin.Site(lab)
    one = site.nodes[0]
    for node in site.nodes:
        doctor.own_etc(node)
        set_probe(node, """echo '{"weight": 1, "promotable": true}'""")
    admin.quorate(one, *site.joining, "--stale-node=yes", status=admin.FAILED, says=["must be wait or vote"])
    admin.in_turn(site.nodes, *site.joining, "--yes", "--stale-node=vote", votes=3, codes=site.invite())
    admin.quorate(one, *site.joining, "--stale-node=wait", status=admin.FAILED, says=["quorate set stale_node wait"])
    admin.in_turn(site.nodes, "set", "stale_node", "wait", "--yes", votes=3)
    _wait_presence(one, "stale_node=wait")
    assert "wait (current: 1,2)" in site.arbiter.tool("-l", "-v").out, "the arbiter shows the rule"
    admin.in_turn(site.nodes, "set", "stale_node", "vote", "--yes", votes=3)
    wait_for("the end of the rule", lambda: "Stale nodes" not in site.arbiter.tool("-l", "-v").out, WAIT_S)
    site.check_kept_quorum()


@pytest.mark.ci
def test_stale_slow_probe__join_waits_for_it_or_asks(lab):
    """With the default timeout, a probe that takes 3 s on one node still counts. One that hangs stops the command."""
    site = admin.Site(lab)
    one, two = site.nodes
    joining, answer = [*site.joining, "--yes", "--timeout=2"], """echo '{"weight": 1, "promotable": true}'"""
    for node, script in ((one, "exec sleep 600"), (two, answer)):
        doctor.own_etc(node)
        set_probe(node, script)
    before = site.states()
    admin.quorate(one, *joining, status=admin.FAILED, says=["add --stale-node=wait"])
    assert site.states() == before
    set_probe(one, f"sleep 3; {answer}")
    for node in site.nodes:
        admin.quorate(node, *joining, "--dry-run", says=["gets no vote until it has rejoined"])
    site.join()
    _wait_presence(one, "stale_node=wait")


def test_stale_rival_gets_nothing(lab):
    """The winner of a split keeps quorum while its line to the arbiter is silent."""
    lab.arbiter()
    cluster = lab.cluster(net=WAIT)
    split(cluster, 1, 2)
    wait_extended(cluster.nodes[1])
    start = now_ns()
    cluster.block_arbiter(1)
    wait_says(cluster.nodes[2], "n1 had quorum last")
    cluster.heal_arbiter(1)
    cluster.wait_votes({1: "ACK", 2: "NACK"})
    cluster.check_quorate_since([1], start)
    cluster.check_not_quorate_since([2], start)


def test_stale_but_forced__keeps_quorum_and_makes_the_other_node_stale(lab):
    """Forced quorum on a stale node survives the arbiter's return, and makes the other node stale."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(net=WAIT)
    (one,), (two,) = _stop_in_turn(cluster)
    arbiter.power_off()
    one.start()
    wait_says(one, "quorate confirm-off n2")
    admin.quorate(one, "confirm-off", "n2", "--force", says=["may be lost", "may never learn", "This node has quorum"])
    cluster.wait_quorate([1])
    start = now_ns()
    arbiter.boot()
    wait_extended(one)
    cluster.check_quorate_since([1], start)
    one.stop()
    two.start()
    wait_says(two, "n1 had quorum last")


def test_stale_on_read_only_disk__arbiter_refuses_nobody_and_says_so(lab):
    """An arbiter that cannot write its record refuses nobody, and both sides say that the rule is not in force."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(net=WAIT)
    (one,), _ = _stop_in_turn(cluster)
    arbiter.stop()
    arbiter.host.run(["/usr/bin/mount", "-o", "remount,bind,ro", "/var/lib"], ok=True)
    arbiter.start()
    one.start()
    cluster.wait_quorate([1])
    for where in (one, arbiter):
        wait_says(where, "stale_node: wait is not in force", command="doctor")


def test_stale_minority__is_told_to_start_the_current_nodes_first(lab):
    """A stale node of four starts alone. It gets the safe steps, and the current nodes are enough for quorum."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(nodes=4, net=WAIT)
    one = cluster.nodes[1]
    doctor.own_etc(one)
    set_probe(one, """echo '{"weight": 1, "promotable": true}'""")
    _, late = _stop_in_turn(cluster)
    one.start()
    wait_says(one, "n3 and n4 had quorum last", "3. Switch n3 and n4 on.", "systemctl disable")
    wait_says(arbiter, "no partition has half", "n3 and n4 had quorum last")
    wait_says(arbiter, "It refused n1. The latest data may be only on n3 and n4.", command="log")
    one.stop()
    late[0].start()
    wait_says(late[0], "n3 and n4 had quorum last, so start n4")
    late[1].start()
    cluster.wait_quorate([3, 4])


def test_stale_site_with_etcd__waits_until_a_current_node_joins(lab):
    """A group of arbiters keeps a stale half of four nodes waiting, until one current node joins it."""
    group = Group(lab, members=1).start()
    cluster = group.cluster(host=group.host_list, nodes=4, net=WAIT)
    early, late = _stop_in_turn(cluster)
    for arbiter in group.arbiters:
        arbiter.stop()
    group.repair()
    for node in early:
        node.start()
    wait_says(early[0], "n3 and n4 had quorum last")
    late[0].start()
    cluster.wait_quorate([1, 2, 3])
    late[0].stop()
    cluster.wait_quorate([1, 2])


# ---- without the setting, the rule follows the data ----

_PROMOTABLE = """echo '{"weight": 1, "promotable": true}'"""


def _set_probes(cluster, script):
    for node in cluster.nodes.values():
        doctor.own_etc(node)
        set_probe(node, script)


@pytest.mark.ci
def test_stale_by_default__begins_with_the_database_and_outlasts_an_erased_configuration(lab):
    """The database comes after the arbiter. The stale node then starts alone, and no longer knows of any database."""
    lab.arbiter()
    cluster = lab.cluster()
    _set_probes(cluster, _PROMOTABLE)
    (one,), (two,) = _stop_in_turn(cluster)
    set_probe(one, """echo '{"weight": 1}'""")
    one.start()
    wait_weight(one, 1)
    wait_says(one, "n2 had quorum last")
    cluster.hold("a stale node", [], 6)
    set_probe(two, """echo '{"weight": 1}'""")
    two.start()
    cluster.wait_all()
    wait_for("the end of the rule", lambda: "Stale nodes" not in lab.the_arbiter.tool("-l", "-v").out, WAIT_S)


def test_stale_on_proxmox__waits_without_a_replication_job(lab):
    lab.arbiter()
    cluster = lab.cluster(totem={"config_version": 7})
    Proxmox(cluster)
    (one,), _ = _stop_in_turn(cluster)
    one.start()
    wait_says(one, "n2 had quorum last")
    cluster.hold("a stale node", [], 6)


def test_stale_with_failing_probes__plain_cluster_does_not_wait(lab):
    lab.arbiter()
    cluster = lab.cluster(start=False)
    one, two = cluster.nodes.values()
    _set_probes(cluster, "exit 1")
    cluster.start()
    cluster.wait_all()
    wait_agreed(cluster)
    one.stop()
    _run_alone(cluster, [two])
    two.stop()
    one.start()
    cluster.wait_quorate([1])


@pytest.mark.ci
def test_stale_under_lms__first_of_three_that_stop_8_s_apart_waits(lab):
    """n1 is 16 s behind the last node, although no ring has lasted for 10 s. confirm-off ends its wait."""
    lab.arbiter()
    cluster = lab.cluster(nodes=3, algorithm="lms")
    one, two, three = cluster.nodes.values()
    _set_probes(cluster, _PROMOTABLE)
    _wait_presence(one, "stale_node=wait")
    for node, rest in ((one, [2, 3]), (two, [3])):
        node.stop()
        cluster.wait_quorate(rest)
        cluster.hold("the remaining nodes", rest, 8)
    three.stop()
    one.start()
    wait_says(one, "n3 had quorum last")
    cluster.hold("a stale node", [], 6)
    admin.quorate(one, "confirm-off", "n2", "n3", "--yes", says=["may be lost", "This node has quorum"])


def test_stale_pair_removes_the_holder__holder_loses_quorum(lab):
    """n1 and n2 are stale, and take n3 out of their node list while it runs. They then need no vote."""
    lab.arbiter()
    cluster = lab.cluster(nodes=3, algorithm="lms", net=WAIT, tie_breaker="highest")
    one, two, three = cluster.nodes.values()
    _wait_presence(one, "stale_node=wait")
    cluster.partition([1], [2], [3])
    _wait_current([three])
    one.stop()
    two.stop()
    cluster.partition([1, 2], [3])
    cluster.config.nodes = 2
    lab.safety_demanded = False  # until the arbiter has decided, which takes 8 s while the node lists differ
    for node in (one, two):
        cluster.write_config(node)
        node.start()
    cluster.wait_quorate([1, 2], not_quorate=[3])
    cluster.hold("the pair", [1, 2], 6)


# ---- without replicated data ----


def _check_stale(cluster, restart_arbiter):
    """The first half stops first, and later runs alone."""
    nodes = list(cluster.nodes.values())
    early, late = nodes[: len(nodes) // 2], nodes[len(nodes) // 2 :]
    warning = f"This node may be stale: {' and '.join(node.host.name for node in late)} may have newer data"

    def start(some):
        for node in some:
            node.start()
        cluster.wait_quorate([node.id for node in some])

    def stop(some):
        for node in some:
            node.stop()

    stop(early)
    _wait_current(late)
    assert "stale" not in wait_says(late[0], "has quorum", "MISSING"), "the survivor is not stale"
    cluster.hold("the remaining nodes", [node.id for node in late], HANDBACK_S)
    stop(late)
    restart_arbiter()
    start(early)
    wait_says(early[0], warning, "First save the replicated data")
    stop(early)
    restart_arbiter()
    start(early)
    wait_says(early[0], warning)
    for node in late:
        node.start()
    cluster.wait_all()
    wait_says(early[0], f"counts {len(nodes) + 1} of")
    stop(late)
    assert "stale" not in wait_says(early[0], "has quorum", "MISSING"), "the nodes have met since"


@pytest.mark.parametrize(
    "config",
    [
        pytest.param({}, id="2"),
        pytest.param({"nodes": 4}, id="4"),
        pytest.param({"algorithm": "lms", "net": {"without_arbiter": 0}}, id="no_lease"),
    ],
)
def test_services_stale__nodes_that_ran_apart_are_stale_until_they_meet(lab, config):
    """Nodes that run alone after others have are stale until they meet, also after reboots of the arbiter."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(**config)
    records = arbiter.host.path("lib", "corosync-qnetd")
    wait_for(
        "the agreement",
        lambda: any("\nagreement " in path.read_text() for path in records.glob("agreement-*.grants")),
        30,
    )

    def reboot():
        arbiter.stop()
        arbiter.power_off()
        arbiter.boot()

    _check_stale(cluster, reboot)


def test_services_stale_after_restore__arbiter_still_knows_the_stale_nodes(lab):
    """The same if the arbiter is restored from a backup that was made while no node was stale."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(tls="required")
    wait_for("the agreement", lambda: status(cluster.nodes[1])["without_arbiter"]["available"], 30)
    arbiter.host.run(["/usr/bin/mount", "--bind", "/usr/bin/false", "/usr/bin/systemctl"], ok=True)
    arbiter.host.run(admin.command("backup", "/var/log/backup"), ok=True)

    def restore():
        arbiter.stop()
        arbiter.host.run(admin.command("restore", "/var/log/backup", "--replace", "--yes"), timeout_s=180, ok=True)
        arbiter.start()

    _check_stale(cluster, restore)


def test_services_stale_after_takeover__next_arbiter_knows_the_stale_nodes(lab):
    """The same with a group of arbiters."""
    group = Group(lab, members=1).start()
    cluster = group.cluster(host=group.host_list)
    wait_for("the agreement", lambda: status(cluster.nodes[1])["without_arbiter"]["available"], 30)

    def restart():
        for arbiter in group.arbiters:
            arbiter.stop()
        group.repair()

    _check_stale(cluster, restart)
