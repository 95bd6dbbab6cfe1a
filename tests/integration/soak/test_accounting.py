# SPDX-License-Identifier: BSD-3-Clause
"""The soak's accounting on made-up rounds: each column can be non-zero, and each excuse has its limits. Times are in
seconds."""

import itertools
import math
import tempfile

import pytest

from lab.conf import ClusterConfig
from lab.stalls import Stall
from lab.watch import Watch
from soak import accounting, plan
from soak.plan import ARBITER

pytestmark = pytest.mark.quick

UPSTREAM = "upstream"


def ns(seconds):
    return seconds if seconds == math.inf else round(seconds * accounting.SECOND)


def outage(kind, subject, start, end=math.inf):
    return [accounting.Outage(kind, subject, ns(start), ns(end))]


def apart(one, other, start, end=math.inf):
    return outage("loss", (one, other), start, end) + outage("loss", (other, one), start, end)


def ring(at, members):
    return [f"{ns(at)} ring id=1.1 nodes={members}\n"]


def answer(at, members, quorate):
    return [f"{ns(at)} quorum quorate={int(quorate)} members={members}\n"]


def alone(node, at, quorate, answer_at=None):
    """The node forms a ring by itself, and tells its clients then or later."""
    return ring(at, node) + answer(answer_at or at, node, quorate)


def record(outages, *logs, core="ours", device="ours", nodes=2, **more):
    """100 s of a cluster that starts healthy; token + consensus is 6.6 s, or 9.5 s with four nodes. `logs` are those
    of the nodes' watchers."""
    watches, everyone = [], ",".join(map(str, range(1, nodes + 1)))
    for node, lines in enumerate(logs, 1):
        with tempfile.NamedTemporaryFile("w") as log:
            log.writelines(ring(1, everyone) + answer(1, everyone, True) + lines)
            log.flush()
            watches.append(Watch(node, log.name).update())
    return accounting.Record(
        ClusterConfig(nodes=nodes, token_ms=0, timeout_ms=0), core, device, ns(2), ns(100), watches, outages, **more
    )


def returning_node(outdated, **more):
    """n2 loses power, and n1 and n4 are cut off. n2 returns while n3 gathers. `outdated` is the log of n3."""
    outages = outage("off", (2, "core"), 10, 12)
    for one, other in itertools.product((1, 4), (2, 3)):
        outages += apart(one, other, 10.7)
    winners = ring(20, "1,4") + answer(20, "1,4", True)
    return record(outages, winners, answer(10, "", False), outdated, winners, nodes=4, **more)


def returning_node_examples():
    """The first and the fifth follow rounds of seed 371251."""
    case = "a node that is kept gathering"
    late = alone(3, 24.7, False)
    yield "upstream's core hears a returning node late", returning_node(late, core=UPSTREAM), True, {case: 3.5}
    yield (
        "but at most a token timeout late",
        returning_node(alone(3, 28.8, False), core=UPSTREAM),
        False,
        {case: 5.6, "split_brain_s": 2},
    )
    yield "our core does not get that time", returning_node(late), False, {case: 1.3, "split_brain_s": 2.2}
    yield (
        "nor does a node that still casts the vote",
        returning_node(late, core=UPSTREAM, votes=[(ns(1), 3, True)]),
        False,
        {"split_brain_s": 3.5},
    )
    yield (
        "the ring that ends the gathering waits for the returning node's verdict",
        returning_node(ring(21.2, "2,3") + answer(21.6, "2,3", False)),
        True,
        {case: 0.4},
    )
    yield (
        "a vote that is cast twice during that wait is not excused",
        returning_node(ring(21.2, "2,3") + answer(22.1, "2,3", False), votes=[(ns(21.6), 3, True)]),
        False,
        {case: 0.4, "split_brain_s": 0.5},
    )
    yield (
        "that wait is excused for one second",
        returning_node(ring(21.2, "2,3") + answer(24.2, "2,3", False)),
        False,
        {case: 1, "split_brain_s": 2},
    )
    yield (
        "and a ring of one node waits for nobody",
        returning_node(alone(3, 21.2, False, answer_at=21.6)),
        False,
        {"split_brain_s": 0.4},
    )


def examples():
    """(what it shows, record, whether it passes, the columns that are not zero)."""
    partition, winner, loser = apart(1, 2, 10), alone(1, 16.6, True), alone(2, 16.6, False)
    frozen = alone(2, 16.6, False, answer_at=36.6)
    yield "a clean partition", record(partition, winner, loser), True, {}
    yield "a node may notice within the detection time", record(partition, winner, alone(2, 17.5, False)), True, {}
    yield "but no later", record(partition, winner, alone(2, 20.6, False)), False, {"split_brain_s": 3}
    yield "unless the machine was busy", record(
        partition, winner, alone(2, 20.6, False), stalls=[Stall(ns(15), "programs", 3000)]
    ), True, {}
    yield (
        "a new ring ends the detection time",
        record(partition, winner, alone(2, 16.6, False, answer_at=17.6)),
        False,
        {"split_brain_s": 1},
    )
    yield (
        "our core answers for a frozen answer beside a healthy upstream device",
        record(partition, winner, frozen, device=UPSTREAM),
        False,
        {"split_brain_s": 20},
    )
    yield (
        "but not if that device has lost the arbiter",
        record(partition + apart(2, ARBITER, 9), winner, frozen, device=UPSTREAM),
        True,
        {"split_brain_s": 20},
    )
    yield "upstream alone is only measured", record(partition, winner, frozen, core=UPSTREAM, device=UPSTREAM), True, {
        "split_brain_s": 20
    }
    yield (
        "only the outdated node's accidents explain a split brain",
        record(partition + outage("paused", (1, "core"), 20, 30), winner, frozen, core=UPSTREAM),
        False,
        {"split_brain_s": 10},
    )

    paused = outage("paused", (2, "core"), 10, 40)
    paused += apart(1, 2, 10)
    yield "a paused core serves nobody", record(paused, winner, answer(40.1, "1,2", False)), True, {}
    yield "its old answer counts when it wakes", record(paused, winner, alone(2, 43.6, False)), False, {
        "split_brain_s": 3.6
    }
    yield (
        "for upstream's core that is a named case, for the token timeout and two consensus timeouts",
        record(paused, winner, alone(2, 53.6, False), core=UPSTREAM),
        False,
        {"an upstream core that wakes from a pause": 11.2, "split_brain_s": 2.4},
    )
    yield (
        "but only once our device has withdrawn its vote",
        record(paused, winner, alone(2, 45, False), core=UPSTREAM, votes=[(ns(1), 2, True), (ns(42), 2, False)]),
        False,
        {"an upstream core that wakes from a pause": 3, "split_brain_s": 2},
    )
    briefly = outage("paused", (2, "core"), 10, 18) + apart(1, 2, 10)
    yield (
        "or while its lease can have outlasted the pause",
        record(briefly, winner, alone(2, 22, False), core=UPSTREAM, votes=[(ns(1), 2, True)]),
        False,
        {"an upstream core that wakes from a pause": 2.7, "split_brain_s": 1.3},
    )
    gains, loses = alone(1, 9, False) + answer(16.6, "1", True), alone(2, 9, True) + answer(20, "2", False)
    yield (
        "which excuses no quorum that depends on that vote",
        record(briefly, gains, loses, core=UPSTREAM, votes=[(ns(1), 2, True)]),
        False,
        {"split_brain_s": 2},
    )
    whole, without_2, healed = (
        ring(at, members) + answer(at, members, True) for at, members in ((2, "1,2,3"), (16.6, "1,3"), (53, "1,2,3"))
    )
    yield (
        "a node that its own ring has dropped is the outdated one, even if the other's answer is older",
        record(
            outage("paused", (2, "core"), 10, 45) + outage("paused", (1, "core"), 42, 50),
            whole + without_2 + healed,
            whole + ring(49, "2,3") + healed,
            whole + without_2 + ring(49, "2,3") + healed,
            core=UPSTREAM,
        ),
        True,
        {"an upstream core that wakes from a pause": 7},
    )
    yield "a short pause delays detection", record(
        partition + outage("paused", (2, "core"), 12, 14), winner, alone(2, 18.6, False)
    ), True, {}

    yield (
        "our core may be kept gathering until its ring is overdue",
        record(outage("loss", (1, 2), 10), winner, alone(2, 50.6, False)),
        False,
        {"a node that is kept gathering": 30, "split_brain_s": 3},
    )
    yield (
        "one-way loss excuses a frozen upstream core",
        record(outage("loss", (2, 1), 10), winner, frozen, core=UPSTREAM),
        True,
        {"an upstream core in a half-deaf network": 20},
    )
    merged = ring(36.6, "1,2") + answer(36.6, "1,2", True)
    yield (
        "also after the repair, but only for as long as a ring takes to form",
        record(outage("loss", (2, 1), 10, 25), winner + merged, ring(16.6, 2) + merged, core=UPSTREAM),
        False,
        {"an upstream core in a half-deaf network": 16, "split_brain_s": 4},
    )
    both_cast = [(ns(1), 1, True), (ns(1), 2, True)]
    yield (
        "one-way loss is no excuse if the winner needs the vote while the outdated node casts it",
        record(outage("loss", (1, 2), 10), winner, [], core=UPSTREAM, votes=both_cast),
        False,
        {"split_brain_s": 82.4},
    )
    yield (
        "nor is a frozen answer, until that vote is withdrawn",
        record(outage("loss", (2, 1), 10), winner, frozen, core=UPSTREAM, votes=[*both_cast, (ns(20.6), 2, False)]),
        False,
        {"split_brain_s": 4, "an upstream core in a half-deaf network": 16},
    )
    majority = ring(20, "1,3,4") + answer(20, "1,3,4", True)
    yield (
        "but a majority needs no vote, so the outdated node may cast it",
        record(outage("loss", (2, 3), 10), majority, [], majority, majority, core=UPSTREAM, nodes=4, votes=both_cast),
        True,
        {"a node that is kept gathering": 79.5},
    )
    yield from returning_node_examples()
    killed = partition + outage("killed", (2, "device"), 12)
    yield (
        "a killed upstream device",
        record(killed, winner, frozen, device=UPSTREAM),
        True,
        {"an upstream device killed before a membership change": 20},
    )
    yield "ours has no such excuse", record(killed, winner, frozen), False, {"split_brain_s": 20}
    yield (
        "a restarted upstream device",
        record(partition + outage("stopped", (2, "device"), 15, 16), winner, frozen, device=UPSTREAM),
        True,
        {"an upstream device that waits for its first verdict": 20},
    )
    yield (
        "a relapse",
        record(
            partition,
            winner,
            ring(16.5, 2) + answer(16.6, 2, False) + answer(16.6, 2, True) + answer(20.6, 2, False),
            core=UPSTREAM,
        ),
        True,
        {"relapse of upstream's votequorum": 4},
    )

    off, late = outage("off", (2, "core"), 10), alone(1, 16.6, False) + answer(30, 1, True)
    yield "quorum is owed after token + consensus + 3 s", record(off, late, answer(10, "", False)), True, {
        "owed_s": 10.4
    }
    yield (
        "counted from when the arbiter can be reached",
        record(off + outage("loss", (ARBITER, 1), 5, 15), late, answer(10, "", False)),
        True,
        {"owed_s": 5.4},
    )
    yield "two partitions are owed one vote", record(partition, late, loser), True, {"owed_s": 10.4}
    yield (
        "a majority is owed quorum without the arbiter",
        record(outage("off", (ARBITER, "arbiter"), 3), [], answer(90, "1,2", False)),
        True,
        {"owed_s": 10},
    )

    def merged(ring_at, quorum_at, core=UPSTREAM):
        """The link is back at 20, so node 2 is owed quorum from 29.6."""
        together = ring(ring_at, "1,2") + answer(quorum_at, "1,2", True)
        return record(apart(1, 2, 10, 20), winner + together, loser + together, core=core)

    yield "a late ring of upstream's core is counted separately", merged(40, 40), True, {"ring_wait_s": 10.4}
    yield "but not a late answer for that ring", merged(40, 45), True, {"ring_wait_s": 10.4, "owed_s": 5}
    yield "or more than 30 s", merged(70, 70), True, {"ring_wait_s": 30, "owed_s": 10.4}
    yield "or a late ring of our core", merged(40, 40, "ours"), True, {"owed_s": 10.4}
    in_old_ring = record(off, answer(15, "1,2", False) + alone(1, 30, True), answer(10, "", False), core=UPSTREAM)
    yield "or quorum that is lost in the old ring", in_old_ring, True, {"owed_s": 10.4}

    def late_vote(rings, outages=()):
        """Each node has its ring from 16.6, without quorum. The LAN is back at 17, and one ring has quorum at 40."""
        ids = range(1, len(rings) + 1)
        everyone = ",".join(map(str, ids))
        broken = [loss for pair in itertools.combinations(ids, 2) for loss in apart(*pair, 10, 17)]
        logs = [alone(members, 16.6, False) + alone(everyone, 40, True) for members in rings]
        return record([*broken, *outages], *logs, core=UPSTREAM, nodes=len(rings))

    no_arbiter = outage("off", (ARBITER, "arbiter"), 3)
    yield "or a late vote for a half whose own ring is complete", late_vote(["1", "2"]), True, {"owed_s": 13.4}
    yield "also of four nodes", late_vote(["1,2", "1,2", "3", "4"]), True, {"owed_s": 10.5}
    yield "a half that has lost a member is excused", late_vote(["1,2", "2", "3", "4"]), True, {"ring_wait_s": 10.5}
    yield "and so is one without the arbiter", late_vote(["1", "2"], no_arbiter), True, {"ring_wait_s": 13.4}

    def survivor_lost(kind, at, daemon="device", first="off", **more):
        """Node 2 goes down at 10 and is back at 40. Node 1 is alone from 16.6 until its own outage. Node 2 gets the
        vote at 70."""
        outages = outage(first, (2, "core"), 10, 40) + outage(kind, (1, daemon), at) + apart(1, 2, 10)
        return record(
            outages,
            winner + answer(at, "", False),
            answer(10, "", False) + alone(2, 41, False) + answer(70, 2, True),
            **more,
        )

    yield "waiting for a crashed survivor is counted separately", survivor_lost("off", 30), True, {"lease_wait_s": 20.4}
    yield "not if the survivor shut down cleanly", survivor_lost("stopped", 30), True, {"owed_s": 20.4}
    yield "or only its core died", survivor_lost("killed", 30, "core"), True, {"owed_s": 20.4}
    yield "or it crashed before it got the lease", survivor_lost("off", 18), True, {"owed_s": 20.4}
    yield "which it gets at once after a clean shutdown", survivor_lost("off", 18, first="stopped"), True, {
        "lease_wait_s": 20.4
    }
    yield "upstream's device has no such lease", survivor_lost("off", 30, device=UPSTREAM), True, {"owed_s": 20.4}
    late_vote = survivor_lost("off", 30)
    late_vote.end_ns, late_vote.watches[1].beliefs[-1:] = ns(340), []
    yield "the lease lasts five minutes", late_vote, True, {"lease_wait_s": 280.4, "owed_s": 10}

    yield "an exit", record([], [], [], exits=[(1, "device", 1)]), False, {"exits": 1}
    yield "of upstream's device, beside our core", record(
        [], [], [], device=UPSTREAM, exits=[(1, "device", 1)]
    ), True, {"exits": 1}
    yield "of our core, beside upstream's device", record(
        [], [], [], device=UPSTREAM, exits=[(1, "core", -11)]
    ), False, {"exits": 1}
    yield "a round that does not heal", record([], [], [], not_healed="why"), False, {"not_healed": 1}


@pytest.mark.parametrize("example, passes, columns", [pytest.param(*rest, id=name) for name, *rest in examples()])
def test_round_gets_the_expected_verdict_and_counts(example, passes, columns):
    row = accounting.Row()
    row.add(example)
    found = {
        column: round(value, 2) for column, value in (vars(row) | row.named_s).items() if value and column != "named_s"
    }
    assert found == columns | {"rounds": 1}
    assert accounting.passes(example) == passes


def test_ours_may_owe_no_more_than_upstream_in_the_seeds_that_both_have_run():
    def rounds(*debts):
        return {seed: accounting.Row(owed_s=owed_s) for seed, owed_s in enumerate(debts, 1)}

    assert accounting.compare_owed(rounds(5, 0, 9), rounds(0, 6), UPSTREAM) == (True, [1])
    assert accounting.compare_owed(rounds(5, 0), rounds(0, 3, 9), UPSTREAM) == (False, [1])


def test_a_late_ring_of_upstream_is_weighed_only_against_our_core():
    ours, upstream = {1: accounting.Row(owed_s=5)}, {1: accounting.Row(ring_wait_s=5)}
    assert accounting.compare_owed(ours, upstream, "ours") == (True, [])
    assert accounting.compare_owed(ours, upstream, UPSTREAM) == (False, [1])


def test_a_seed_always_gives_the_same_plan():
    assert [plan.draw(seed) for seed in range(200)] == [plan.draw(seed) for seed in range(200)]
