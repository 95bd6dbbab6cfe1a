# SPDX-License-Identifier: BSD-3-Clause
"""Our device with arbiters that restart, fall silent or refuse it; names that stop resolving; several hosts; clean
exits.
"""

import json

import pytest

from lab.arbiter import ARBITER_NUMBER
from lab.names import Names
from lab.our_device import (
    DEFAULT_LEASE_MS,
    HOLD_MS,
    check_no_overlap,
    leases_ended,
    lost_after_ms,
    our_cluster,
    split,
    status,
    wait_attached,
    watch_for,
)
from lab.wait import now_ns, wait_for

from .. import ANY_CORE

_NAME = "arbiter4"
_DEAD = "10.2.0.250"
_REFUSING = "10.2.0.2"
"""Node 2: no arbiter runs there."""


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_device_arbiter_restarted__holder_keeps_quorum(lab):
    """The arbiter is killed and comes back, twice, while one node depends on its vote: quorum is never lost."""
    arbiter, cluster = our_cluster(lab)
    start = split(cluster, 1, 2)
    for _ in range(2):
        arbiter.kill()
        arbiter.start()
        cluster.wait_votes({1: "ACK", 2: "NACK"})
        cluster.hold("the arbiter is back", [1], 2)
    arbiter.stop()
    arbiter.start()
    cluster.wait_votes({1: "ACK", 2: "NACK"})
    cluster.check_quorate_since([1], start)
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_last_node_rides_out_restart(lab):
    """Under lms, two of three nodes lose power in turn. After their grants have ended, the arbiter is killed and
    restarted: the last node keeps quorum."""
    arbiter, cluster = our_cluster(lab, nodes=3, algorithm="lms")
    cluster.nodes[3].power_off()
    cluster.wait_quorate([1, 2])
    cluster.wait_votes({1: "ACK", 2: "ACK"})
    cluster.nodes[2].power_off()
    cluster.wait_quorate([1])

    def only_one_grant_is_left():
        (listed,) = json.loads(arbiter.tool("-l", "--format=json").out)["clusters"]
        return [node["node_id"] for node in listed["nodes"]] == [1]

    wait_for("the end of node 2's grant", only_one_grant_is_left, 60)
    start = now_ns()
    arbiter.kill()
    arbiter.start()
    cluster.wait_votes({1: "ACK"})
    cluster.hold("the lease from before the restart runs out", [1], (DEFAULT_LEASE_MS + HOLD_MS) / 1000)
    cluster.check_quorate_since([1], start)


@pytest.mark.mixes(*ANY_CORE)
def test_device_arbiter_refusing__vote_ends_with_the_lease_and_returns_later(lab):
    """The arbiter is stopped (connections are refused) while one node depends on its vote: the vote ends with the
    lease, and is back soon after the arbiter."""
    arbiter, cluster = our_cluster(lab)
    split(cluster, 1, 2)
    start = now_ns()
    arbiter.stop()
    wait_for("node 1 to lose quorum", lambda: 1 not in cluster.quorate(), 20)
    lost_ms = lost_after_ms(cluster, 1, start)
    lab.check_took("life of the vote without an arbiter", lost_ms, DEFAULT_LEASE_MS + HOLD_MS + 500, start)
    why = status(cluster.nodes[1])["vote"]["why"]
    assert "no arbiter can be reached" in why, f"the device says why it does not have the vote: {why}"
    arbiter.start()
    cluster.wait_one_quorate()
    check_no_overlap(lab)
    cluster.heal()
    cluster.wait_all()
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_no_route__vote_moves_when_the_lease_ends(lab):
    """The holder's host reports "no route" to the arbiter instead of silence: as with silence, the vote moves with the
    lease."""
    arbiter, cluster = our_cluster(lab)
    split(cluster, 1, 2)
    lab.wires.refuse("n1", [arbiter.address])
    lab.note("no route from node 1 to the arbiter")
    cluster.wait_quorate([2], not_quorate=[1])
    check_no_overlap(lab)
    lab.wires.accept("n1", [arbiter.address])
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    cluster.heal()
    cluster.wait_all()
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_arbiter_by_two_networks__loss_of_either_costs_no_quorum(lab):
    """The arbiter's name has an address in each of two networks. One after the other falls silent, twice, while one
    node depends on the arbiter's vote: the device switches to the other address before the lease ends, and quorum is
    never lost."""
    arbiter, cluster = our_cluster(lab, start=False, host="arbiter-twice")
    hosts = [arbiter.host, *(node.host for node in cluster.nodes.values())]
    for host, number in zip(hosts, [ARBITER_NUMBER, *cluster.nodes], strict=True):
        lab.wires.plug(host, "arb2", number)
        with open(host.hosts_file, "a", encoding="ascii") as names:
            names.writelines(f"{lab.wires.address(net, ARBITER_NUMBER)} arbiter-twice\n" for net in ("arb", "arb2"))
    cluster.start()
    cluster.wait_all()
    start = split(cluster, 1, 2)
    names = [node.host.name for node in cluster.nodes.values()]
    for _ in range(2):
        for silent, used in (("arb", "arb2"), ("arb2", "arb")):
            lab.wires.unplug(silent, *names)
            lab.note(f"{silent} is silent")
            address = lab.wires.address(used, 1) + ":"
            wait_for(
                f"node 1 to reach the arbiter over {used}",
                lambda: address in arbiter.client_addresses("alpha").get(1, ""),
                20,
            )
            cluster.hold(f"the vote is kept over {used}", [1], DEFAULT_LEASE_MS / 1000)
            lab.wires.heal(silent, *names)
    cluster.check_quorate_since([1], start)
    assert leases_ended(cluster.nodes[1]) == 0, "leases that have ended"
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("arbiter_flavour", ["ours", "upstream"])
def test_device_arbiter_frozen__nobody_has_the_vote_until_it_resumes(lab, arbiter_flavour):
    """SIGSTOP of the arbiter for more than the lease: nobody has the vote until it continues, after which one node has.
    (For less: frozen_arbiter_briefly.)"""
    arbiter, cluster = our_cluster(lab, arbiter_flavour)
    split(cluster, 1, 2)
    start = now_ns()
    arbiter.freeze()
    wait_for("the vote to end with the lease", lambda: not cluster.quorate(), 12)
    lost_ms = lost_after_ms(cluster, 1, start)
    lab.check_took("life of the vote", lost_ms, DEFAULT_LEASE_MS + HOLD_MS + 500, start)
    arbiter.thaw()
    cluster.wait_one_quorate()
    check_no_overlap(lab)


def _votequorum_status(node):
    """votequorum's flags for the node and its device: "A,NV" while NO is polled in time."""
    return node.host.run(["/usr/sbin/corosync-quorumtool", "-s"]).out


def _name_fails(lab, how, words):
    arbiter, cluster = our_cluster(lab, start=False, host=_NAME)
    node = cluster.nodes[1]
    names = Names(node.host, arbiter.address)
    cluster.start()
    cluster.wait_all()
    start = split(cluster, 1, 2)
    names.say(how)
    lab.note(f"name server of node 1: {how}")
    cluster.hold("the name does not resolve", [1], 1)
    assert names.asked(how) == 0, "questions of a device that is connected"
    # Reconnecting: the last known address is used, and the vote is kept.
    arbiter.kill()
    arbiter.start()
    cluster.wait_votes({1: "ACK", 2: "NACK"})
    assert names.asked(how), "the name was looked up"
    assert "trying the address that its name" in node.device.text(), "the log says what is done instead"
    cluster.hold("connected without the name", [1], 1)
    cluster.check_quorate_since([1], start)
    # The arbiter is gone too: the vote ends with its lease, NO is polled in time, and the status says why.
    gone = now_ns()
    arbiter.stop()
    wait_for("node 1 to lose quorum", lambda: 1 not in cluster.quorate(), 20)
    lost_ms = lost_after_ms(cluster, 1, gone)
    lab.check_took("life of the vote without an arbiter", lost_ms, DEFAULT_LEASE_MS + HOLD_MS + 500, gone)
    wait_for(
        "the reason in the status",
        lambda: f"No: no arbiter can be reached ({words}" in status(node)["vote"]["why"],
        20,
    )
    asked = now_ns()
    assert status(node), "the device answers its tool"
    assert now_ns() - asked < 2e9, "without waiting for the lookup"
    watch_for(
        "the device is not heard of",
        lambda: "A,NV" not in _votequorum_status(node),
        cluster.config.device_timeout_ms / 1000 + 0.5,
    )
    names.say(arbiter.address)
    lab.note("the name resolves again")
    arbiter.start()
    cluster.wait_connected([1], 20)
    cluster.wait_one_quorate()
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_name_server_silent__last_known_address_is_used(lab):
    """The name server for the arbiter's name falls silent: a connected device is not affected; one that reconnects uses
    the last known address and keeps the vote; without the arbiter the vote ends with the lease, votequorum gets NO in
    time, status says why, and all is well when the name resolves again."""
    _name_fails(lab, "silent", "the name service does not answer")


@pytest.mark.mixes(*ANY_CORE)
def test_device_name_unknown__last_known_address_is_used(lab):
    """The same with a name server that says there is no such name."""
    _name_fails(lab, "unknown", "name cannot be resolved")


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "first",
    [
        pytest.param(_DEAD, id="silent", marks=pytest.mark.ci),
        pytest.param(_REFUSING, id="refusing"),
        pytest.param("nobody.invalid", id="unknown"),
    ],
)
def test_device_second_host__is_used_when_the_first_fails(lab, first):
    """With "host: a,b", the first host fails. The second is used, again after its restart, and the node that depends on
    its vote keeps quorum."""
    arbiter, cluster = our_cluster(lab, host=f"{first}, {_NAME}")
    assert status(cluster.nodes[1])["arbiter"]["host"] == _NAME, "the host in use"
    start = split(cluster, 1, 2)
    arbiter.kill()
    arbiter.start()
    cluster.wait_votes({1: "ACK", 2: "NACK"})
    cluster.hold("the second host is back", [1], 1)
    cluster.check_quorate_since([1], start)
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("arbiter_flavour", ["ours", "upstream"])
def test_device_orderly_stop__vote_moves_at_once(lab, arbiter_flavour):
    """Two nodes are split, and the holder's device is stopped. It casts NO and then shuts down cleanly, so the rival
    has the vote at once."""
    arbiter, cluster = our_cluster(lab, arbiter_flavour)
    arbiter.wait_all_known()
    split(cluster, 1, 2)
    start = now_ns()
    assert cluster.nodes[1].device.stop() == 0, "exit status of the device"
    lab.note("device of node 1 stopped (SIGTERM)")
    cluster.wait_quorate([2], not_quorate=[1])
    took_ms = (now_ns() - start) / 1e6
    lab.check_took(
        "the rival's wait for the vote of a device that shut down cleanly",
        took_ms,
        1000,
        start,
    )
    check_no_overlap(lab)
    cluster.nodes[1].start_device()
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    cluster.heal()
    cluster.wait_all()
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_device_never_reached__says_why_and_connects_when_the_arbiter_appears(lab):
    """There is no arbiter from the start: nodes become quorate without it if they have enough votes, and the device
    says why it has no vote; when the arbiter appears, it is used within seconds."""
    lab.device_flavour = "ours"
    arbiter = lab.arbiter("ours", start=False)
    cluster = lab.cluster(wait=False)
    cluster.wait_quorate([1, 2])
    wait_for(
        "an explanation",
        lambda: "no arbiter can be reached" in status(cluster.nodes[1]).get("vote", {}).get("why", ""),
        20,
    )
    watch_for("a device without an arbiter ends", lambda: not cluster.nodes[1].device.running, 1)
    arbiter.start()
    wait_attached(cluster.nodes[1], 5)
    cluster.wait_all()


@pytest.mark.mixes(*ANY_CORE)
def test_device_upstream_short_sync_timeout__arbiter_names_the_value_to_set(lab):
    """Upstream devices with our arbiter: a node dies, and the other's votequorum gives up waiting for its device before
    the dead node's vote has ended. The arbiter says so in log and status, with the value to set; quorum comes back."""
    lab.device_flavour = "upstream"
    arbiter = lab.arbiter("ours")
    cluster = lab.cluster(token_ms=1000, timeout_ms=5000, sync_timeout_ms=3000)
    arbiter.wait_all_known()
    cluster.nodes[1].kill()
    wait_for("node 2 to lose quorum", lambda: not cluster.quorate(), 20)
    advice = "quorum.device.sync_timeout to 10000 or more"
    wait_for("advice in the log", lambda: "node 2 lost quorum" in arbiter.log and advice in arbiter.log, 10)
    cluster.wait_quorate([2], not_quorate=[1])
    assert advice in arbiter.tool("-l", "-v").out, "the status says so afterwards"
