# SPDX-License-Identifier: BSD-3-Clause
"""Our device and `corosync-cfgtool -R`, while one node depends on the arbiter's vote: changes allowed at run time do
not cost the vote; invalid ones are refused and the former configuration stays."""

import re

import pytest

from lab.our_device import check_no_overlap, leases_ended, our_cluster, reload, split, status, wait_cast
from lab.wait import now_ns, pause_ms, wait_for

from .. import ANY_CORE

_CHANGING = {"timeout_ms": 5000}
"""For scenarios that change the timeout. The heartbeat interval is 0.8 of it, up to 4000 ms."""
_PASS = "/usr/bin/test -e /etc/corosync/corosync.conf"


def _session(lab, cluster, node_id):
    """What identifies the node's connection at the arbiter."""
    return lab.the_arbiter.client_addresses(cluster.config.name).get(node_id)


@pytest.mark.mixes(*ANY_CORE)
def test_device_reload_unchanged__keeps_the_connection_and_the_vote(lab):
    """Reloads that change nothing, ten in a row, and ten that only raise config_version: same connection, same vote,
    and the arbiter knows the newest version."""
    _, cluster = our_cluster(lab)
    start = split(cluster, 1, 2)
    session = _session(lab, cluster, 1)
    for _ in range(10):
        reload(cluster)
    for version in range(1, 11):
        cluster.config.totem["config_version"] = version
        reload(cluster)
    wait_for(
        "the newest version at the arbiter",
        lambda: "10" in lab.the_arbiter.listing(cluster.config.name, "-v")[1].get("Configuration version", ""),
        10,
    )
    cluster.hold("twenty reloads", [1], 1)
    cluster.check_quorate_since([1], start)
    assert _session(lab, cluster, 1) == session, "the connection of node 1"
    assert "keeping the previous one" not in cluster.nodes[1].device.text(), "nothing was refused"


@pytest.mark.ci
@pytest.mark.threads
@pytest.mark.mixes(*ANY_CORE)
def test_device_reload_tie_breaker__applies_to_the_next_split(lab):
    """The tie-breaker changes while the nodes are split: devices introduce themselves again, the holder keeps its vote
    (keep-active-partition); healed and partitioned again, the new one decides."""
    _, cluster = our_cluster(lab)
    start = split(cluster, 1, 2)
    cluster.config.tie_breaker = "highest"
    reload(cluster)
    wait_for("the new tie-breaker at the arbiter", lambda: "highest" in lab.the_arbiter.tool("-l", "-v").out, 20)
    cluster.wait_votes({1: "ACK", 2: "NACK"})
    cluster.hold("the tie-breaker was changed", [1], 1)
    cluster.check_quorate_since([1], start)
    cluster.heal()
    cluster.wait_all()
    split(cluster, 2, 1)
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_reload_tie_breaker_one_side__causes_no_split_brain(lab):
    """The tie-breaker changes on the holder only, as when an administrator has forgotten a node: the holder keeps its
    vote at least until its lease ends, the nodes never both have it, and the same change on the other node resolves
    it."""
    _, cluster = our_cluster(lab)
    start = split(cluster, 1, 2)
    cluster.config.tie_breaker = "highest"
    reload(cluster, 1)
    pause_ms(2000)
    cluster.check_quorate_since([1], start)
    check_no_overlap(lab)
    reload(cluster, 2)
    cluster.wait_one_quorate()
    cluster.heal()
    cluster.wait_all()
    check_no_overlap(lab)


@pytest.mark.sanitized
@pytest.mark.threads
@pytest.mark.mixes(*ANY_CORE)
def test_device_reload_heuristics__keeps_the_connection_and_the_vote(lab):
    """Heuristics are switched on, changed and switched off again by reloads: the connection stays, no vote is lost, and
    the arbiter learns every result, "undefined" too. (Undefined ranks below pass: on the node where they are on first
    and off last, the vote stays.)"""
    _, cluster = our_cluster(lab)
    start = split(cluster, 1, 2)
    session = _session(lab, cluster, 1)

    def wait_shown(node, result):
        wait_for(
            f"{result} of node {node} at the arbiter",
            lambda: lab.the_arbiter.listing("alpha").get(node, {}).get("Heuristics", "Undefined").startswith(result),
            10,
        )

    cluster.config.heuristics = {"mode": "on", "interval": 1000, "timeout": 4000, "sync_timeout": 4000, "exec_a": _PASS}
    for node in (1, 2):
        reload(cluster, node)
        wait_shown(node, "Pass")
    cluster.config.heuristics = {**cluster.config.heuristics, "exec_b": _PASS, "interval": 2000}
    reload(cluster)
    wait_for("the changed interval in force", lambda: status(cluster.nodes[1])["heuristics"]["mode"] == "on", 10)
    cluster.hold("heuristics were changed", [1], 2.5)
    cluster.config.heuristics = {}
    for node in (2, 1):
        reload(cluster, node)
        wait_shown(node, "Undefined")
    assert status(cluster.nodes[1])["heuristics"]["mode"] == "off", "mode"
    cluster.check_quorate_since([1], start)
    assert _session(lab, cluster, 1) == session, "the connection of node 1"
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_reload_invalid__keeps_the_old_settings_and_the_vote(lab):
    """Values out of range or unknown words in a reload are refused with a sentence; the device keeps running with the
    former configuration and its vote. (The upstream device ends, on every node at once.)"""
    _, cluster = our_cluster(lab)
    start = split(cluster, 1, 2)
    node, good = cluster.nodes[1], cluster.config
    invalid = (
        {"heuristics": {"mode": "on", "interval": 5, "exec_a": _PASS}},
        {"heuristics": {"mode": "sometimes", "exec_a": _PASS}},
        {"tie_breaker": "tallest"},
        {"algorithm": "majority"},
        {"net": {"port": 70000}},
    )
    for count, change in enumerate(invalid, 1):
        former = {name: getattr(good, name) for name in change}
        for name, value in change.items():
            setattr(good, name, value)
        reload(cluster)
        wait_for(f"a refusal of {change}", lambda: node.device.text().count("keeping the previous one") >= count, 10)
        for name, value in former.items():
            setattr(good, name, value)
        assert node.device.running, f"the device lives after {change}"
    reload(cluster)
    cluster.hold("invalid configurations were refused", [1], 1)
    cluster.check_quorate_since([1], start)
    assert status(node)["algorithm"] == "ffsplit", "the algorithm in force"
    wait_cast(node, "yes")
    check_no_overlap(lab)


@pytest.mark.threads
@pytest.mark.mixes(*ANY_CORE)
def test_device_reload_timeout__lease_follows_and_the_vote_is_kept(lab):
    """Reloads make quorum.device.timeout shorter and longer: the lease follows as far as the token allows, and the vote
    is kept."""
    _, cluster = our_cluster(lab, **_CHANGING)
    start = split(cluster, 1, 2)
    for timeout_ms, lease_ms in ((3000, 3000), (10000, 5500)):
        cluster.config.timeout_ms = timeout_ms
        reload(cluster)
        wait_for("the new timing", lambda: status(cluster.nodes[1])["timing"]["device_timeout_ms"] == timeout_ms, 10)
        cluster.wait_votes({1: "ACK", 2: "NACK"})
        timing = status(cluster.nodes[1])["timing"]
        assert timing["lease_ms"] == lease_ms, "lease"
        assert timing["poll_ms"] == 1000, "interval of polls"
        cluster.hold(f"the timeout is {timeout_ms} ms", [1], 2)
    cluster.check_quorate_since([1], start)
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_reload_timeout_appears__voter_repeats_the_vote_in_time(lab):
    """quorum.device.timeout, not set before (10 s), becomes 2500: the heartbeat interval stays the same, so the device
    need not introduce itself again, but votequorum now drops a vote that is not repeated for 2.5 s. The voter repeats
    it in time from the start.
    """
    _, cluster = our_cluster(lab, token_ms=1000)
    start = split(cluster, 1, 2)
    session = _session(lab, cluster, 1)
    cluster.config.timeout_ms, cluster.config.sync_timeout_ms = 2500, 30000
    reload(cluster)
    wait_for("the new timing", lambda: status(cluster.nodes[1])["timing"]["device_timeout_ms"] == 2500, 10)
    cluster.hold("the timeout is 2500 ms", [1], 8)
    cluster.check_quorate_since([1], start)
    assert _session(lab, cluster, 1) == session, "the connection of node 1"
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_reload_host__vote_is_withdrawn_before_reconnecting(lab):
    """The host changes from an address to a name while the nodes are split: another host may be another arbiter, so the
    vote is withdrawn before the device introduces itself there; then one node gets it again."""
    _, cluster = our_cluster(lab)
    split(cluster, 1, 2)
    cluster.config.host = "arbiter4"
    reload(cluster)
    wait_for(
        "the new host in use",
        lambda: status(cluster.nodes[1])["arbiter"]["host"] == "arbiter4"
        and status(cluster.nodes[1])["arbiter"]["state"] == "connected",
        10,
    )
    cluster.wait_one_quorate()
    cluster.heal()
    cluster.wait_all()
    check_no_overlap(lab)


def _begin_slow_read(cluster, node):
    """Reload with config_version 7, and make the device take about two seconds to read that. Returns strace, which
    delays the sendto() with which libqb announces each request."""
    delay = ["--trace=sendto", "--inject=sendto:delay_enter=10ms"]
    tracer = node.host.start(["/usr/bin/strace", "-f", *delay, "-p", node.device.pid])
    wait_for("strace to attach", lambda: "attached" in tracer.text(), 20)
    cluster.config.totem["config_version"] = 7
    reload(cluster, node.id)
    wait_for("the device's requests", lambda: tracer.text().count("sendto(") > 20, 20)
    return tracer


def _wait_version(lab, cluster, node, version):
    def shown():
        return lab.the_arbiter.listing(cluster.config.name, "-v").get(node.id, {}).get("Configuration version")

    wait_for(f"version {version} at the arbiter", lambda: shown() == str(version), 30)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("nodes", [pytest.param(2, marks=pytest.mark.ci), 4])
def test_device_reading_in_ring_change__keeps_the_vote(lab, nodes):
    """A ring forms while the device is reading a reloaded configuration. Upstream corosync holds the read back until
    the device has voted. The node depends on that vote and keeps quorum, and the reload takes effect."""
    _, cluster = our_cluster(lab, nodes=nodes)
    node, ids = cluster.nodes[1], list(cluster.nodes)
    holders, others = ids[: nodes // 2], ids[nodes // 2 :]
    cluster.partition(holders, others)
    cluster.wait_quorate(holders, not_quorate=others)
    start, ring = now_ns(), node.watch.update().ring
    _begin_slow_read(cluster, node)
    node.host.run(["/usr/sbin/corosync-cmapctl", "-s", "runtime.force_gather", "str", "yes"], ok=True)
    wait_for("a new ring", lambda: node.watch.update().ring != ring, 20)
    _wait_version(lab, cluster, node, 7)
    cluster.check_quorate_since(holders, start)
    assert leases_ended(node) == 0, "leases that have expired"


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("event", ["reload", "core_crash"])
def test_device_reading_is_overtaken__newest_configuration_takes_effect(lab, event):
    """While the device is reading one configuration, corosync reloads the next, or crashes and starts with it."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    tracer = _begin_slow_read(cluster, node)
    cluster.config.totem["config_version"] = 8
    if event == "reload":
        reload(cluster, 1)
    else:
        node.kill_corosync()
        reload(cluster, 2)
        node.start_corosync()
    tracer.stop()
    _wait_version(lab, cluster, node, 8)
    wait_cast(node, "yes")
    assert node.device.stop() == 0, "exit status"


def _under_load(lab, arbiter, groups, changes, config):
    """Reload five times a second, with these changes of the configuration in turn, while the LAN is partitioned and
    healed."""
    _, cluster = our_cluster(lab, arbiter, nodes=sum(map(len, groups)), **config)
    favourites, others = groups
    start, reloads = now_ns(), []
    losers = [cluster.nodes[node_id] for node_id in others]
    for node in losers:
        if node.core_flavour == "upstream":
            node.watch.relapse_within_ms = 1000  # it may come anywhere in the backlog of reloads

    def reload_without_waiting():
        reloads.extend(one.host.start(["/usr/sbin/corosync-cfgtool", "-R"]) for one in cluster.nodes.values())

    for change in changes:
        change(cluster.config)
        for one in cluster.nodes.values():
            cluster.write_config(one)
        reload_without_waiting()
        cluster.partition(*groups)
        while set(others) & set(cluster.quorate()):
            reload_without_waiting()
            pause_ms(200)
        cluster.wait_quorate(favourites, not_quorate=others)
        for node in losers:
            verdicts = re.findall(rf"(N?ACK) for ring {re.escape(node.watch.ring)}\b", node.device.text())
            assert set(verdicts) == {"NACK"}, f"the verdicts of node {node.id}"
        cluster.heal()
        reload_without_waiting()
        cluster.wait_all()
    for one in reloads:
        one.wait(20)
    reload(cluster)
    cluster.check_quorate_since(favourites, start)
    for node in cluster.nodes.values():
        assert "keeping the previous one" not in node.device.text(), "nothing was refused"
    check_no_overlap(lab)
    return cluster


def _timeout(timeout_ms):
    return lambda config: setattr(config, "timeout_ms", timeout_ms)


def _version(version):
    return lambda config: config.totem.update(config_version=version)


@pytest.mark.busy
@pytest.mark.mixes(*ANY_CORE)
def test_device_reload_under_load__favourite_keeps_quorum_through_partitions(lab):
    """Reloads while the LAN is partitioned and healed: rings form, synchronise and ask for votes meanwhile. The
    favourite never loses quorum, nobody is refused, and the device never delays a ring."""
    cluster = _under_load(lab, "ours", ([1], [2]), [_timeout(3000), _timeout(6000)], _CHANGING)
    wait_for("the last timing", lambda: status(cluster.nodes[1])["timing"]["device_timeout_ms"] == 6000, 10)


# With a new timeout the device introduces itself again, which costs the vote with an upstream arbiter.
@pytest.mark.busy
@pytest.mark.mixes(*ANY_CORE)
def test_device_reload_under_load_four__favourites_keep_quorum_through_partitions(lab):
    """The same with four nodes, two and two, the upstream arbiter, and reloads that raise config_version."""
    _under_load(lab, "upstream", ([1, 2], [3, 4]), [_version(1), _version(2)], {})
