# SPDX-License-Identifier: BSD-3-Clause
"""Checks the predictions of `quorate` against what really happens.

Each row of the table is a configuration and a state. The test takes every failure that `quorate` lists in that state,
and the clean shutdown of every node (`quorate can-stop`). For each, it restores the state, asks every member for its
prediction, causes the failure, and looks which nodes are quorate. The answer must be "unknown" exactly where the row
says so, so the table also documents what a node cannot know.
"""

import dataclasses
import fnmatch
import json

import pytest

from lab.doctor import quorate
from lab.our_device import reload, status, wait_agreed, wait_extended
from lab.wait import Failure, now_ns, pause_ms, wait_for


_OURS, _UP = "ours", "upstream"
_VOTES_MOVE_MS = {_OURS: 8000, _UP: 20000}
"""By then a silent device of this flavour has lost its vote, and the arbiter has given it to another node."""
_LEASE_S = 12
_ANSWERS = {"yes": 0, "no": 1, "unknown": 2}


@dataclasses.dataclass
class Row:
    """`mix`: whose core, device and arbiter; without the last two there is no device. `state` takes a healthy cluster
    to the state in question. `members` and `voters` (who has the arbiter's vote) say how that looks; the default is all
    nodes, and all members. `unknown`: patterns of "ASKED NODE: FAILURE" for which that is the right answer. `options`:
    for the devices."""

    name: str
    mix: tuple
    config: dict = dataclasses.field(default_factory=dict)
    state: object = None
    members: tuple | None = None
    voters: tuple | None = None
    unknown: tuple = ()
    options: tuple = ()


# ---- states ----


def _off(*ids):
    def state(cluster):
        for node_id in ids:
            _shut_down(cluster.nodes[node_id])
            left = [i for i, node in cluster.nodes.items() if node.corosync.running]
            cluster.wait_quorate(left)
            if cluster.config.quorum.get("last_man_standing"):
                wait_for(
                    "fewer expected votes",
                    lambda left=left: _ask(cluster.nodes[1])["cluster"]["expected_votes"] == len(left),
                    10,
                )

    return state


def _without_arbiter(*ids):
    return lambda cluster: cluster.block_arbiter(*ids)


def _one_off_and_one_without_arbiter(cluster):
    _off(4)(cluster)
    cluster.block_arbiter(3)


def _device_killed(cluster):
    cluster.nodes[2].kill_device()


def _split(*groups):
    def state(cluster):
        cluster.partition(*groups)
        cluster.wait_quorate(groups[0], not_quorate=groups[1])

    return state


def _alone_with_lease(cluster):
    wait_agreed(cluster)
    _off(2)(cluster)
    wait_extended(cluster.nodes[1])


def _can_elect(cluster):
    wait_for(
        "the devices to hear each other",
        lambda: all("No pre-election" not in node.device_tool("-s", "-v").out for node in cluster.nodes.values()),
        20,
    )


def _before_election(cluster):
    _can_elect(cluster)
    cluster.block_arbiter(1, 2)


def _elected(cluster):
    _before_election(cluster)
    wait_for("the election", lambda: status(cluster.nodes[1])["without_arbiter"]["elected"], 30)


def _removed(cluster):
    """n3 is stopped and removed from the node list of the others. Its own corosync.conf stays as it was."""
    _off(3)(cluster)
    three = cluster.nodes.pop(3)
    cluster.config.nodes = 2
    reload(cluster, 1)
    cluster.wait_listed([1, 2])
    cluster.config.nodes, cluster.nodes[3] = 3, three


def _removed_and_on(cluster):
    _removed(cluster)
    cluster.nodes[3].start()
    cluster.wait_listed([1, 2, 3])
    if cluster.lab.device_flavour == _OURS:
        wait_for(
            "the devices to report n3",
            lambda: all("node 3 does not" in cluster.nodes[i].device_tool("-s").out for i in (1, 2)),
            10,
        )
        assert "removed_node" in [
            one["name"] for one in _ask(cluster.nodes[1])["findings"]
        ], "the doctor does not name the removed node"


def _two_node_left(cluster):
    """n2 has not been given the configuration with the arbiter."""
    two = cluster.nodes[2]
    _shut_down(two)
    conf = two.host.path("etc", "corosync.conf")
    text = conf.read_text(encoding="ascii")
    conf.write_text(
        text[: text.index("    device {")] + "    two_node: 1\n" + text[text.index("}\nlogging") :], encoding="ascii"
    )
    two.start_corosync()


def _heuristics(passing):
    return {
        "heuristics": {
            "mode": "on",
            "interval": 1000,
            "timeout": 5000,
            "sync_timeout": 5000,
            "exec_host": f"/bin/grep -qx n{passing} /proc/sys/kernel/hostname",
        }
    }


_ALL_OURS, _ALL_UP = (_OURS, _OURS, _OURS), (_UP, _UP, _UP)
_CHANGE_CONFIG = (_removed, _removed_and_on, _two_node_left)
_ATB = {"auto_tie_breaker": 1}
_ALWAYS = {"net": {"without_arbiter": "always"}}
_LAST = ("n1: crash n1",)
"""The last node cannot see whether the missing ones are off, or would take over."""

ROWS = (
    # Without an arbiter.
    Row("two_plain", (_OURS,)),
    Row("two_node", (_UP,), {"quorum": {"two_node": 1}}),
    Row("two_node_ours", (_OURS,), {"quorum": {"two_node": 1}}),
    Row("two_node_of_three", (_UP,), {"nodes": 3, "quorum": {"two_node": 1}}),
    Row("tie_breaker", (_OURS,), {"quorum": _ATB}),
    Row("tie_breaker_highest", (_UP,), {"quorum": {**_ATB, "auto_tie_breaker_node": "highest"}}),
    Row("tie_breaker_list", (_OURS,), {"nodes": 4, "quorum": {**_ATB, "auto_tie_breaker_node": "3 1"}}),
    Row(
        "tie_breaker_odd",
        (_UP,),
        {"nodes": 3, "quorum": _ATB, "wait_for_all": True},
        _off(3),
        (1, 2),
        unknown=("*: crash n2", "*: stop n2", "*: cut n2"),
    ),
    Row("votes_2_1", (_UP,), {"votes": {1: 2, 2: 1}}),
    Row("votes_1_2", (_OURS,), {"votes": {1: 1, 2: 2}}),
    Row("votes_3_1_1", (_OURS,), {"nodes": 3, "votes": {1: 3}}),
    Row("three_one_off", (_UP,), {"nodes": 3, "wait_for_all": True}, _off(3), (1, 2)),
    Row("expected_votes", (_OURS,), {"nodes": 3, "quorum": {"expected_votes": 5}}),
    Row(
        "last_man_standing",
        (_UP,),
        {"nodes": 5, "quorum": {"last_man_standing": 1, "last_man_standing_window": 500}},
        _off(5, 4),
        (1, 2, 3),
    ),
    Row("downscale", (_OURS,), {"quorum": {"allow_downscale": 1, "expected_votes": 1}}),
    # Healthy, with an arbiter.
    Row("quick_start", (_UP, _OURS, _OURS)),
    Row("ffsplit", _ALL_OURS),
    Row("ffsplit_upstream", _ALL_UP, {"tie_breaker": "highest"}),
    Row("ffsplit_four", (_UP, _OURS, _OURS), {"nodes": 4, "tie_breaker": "3"}),
    Row("ffsplit_three", (_OURS, _UP, _OURS), {"nodes": 3}),
    Row("lms_three", (_OURS, _OURS, _UP), {"nodes": 3, "algorithm": "lms"}),
    Row("lms_two", (_UP, _UP, _OURS), {"algorithm": "lms", "tie_breaker": "2"}),
    Row("2nodelms", (_UP, _OURS, _OURS), {"algorithm": "2nodelms"}, wait_agreed),
    Row("heuristics", _ALL_OURS, _heuristics(1)),
    Row("heuristics_against_tie_breaker", (_UP, _UP, _OURS), _heuristics(2), unknown=("*: cut n2",)),
    Row("2nodelms_upstream", _ALL_UP, {"algorithm": "2nodelms"}, unknown=("*: crash n1", "n1: stop n1", "n2: * n2")),
    # Degraded.
    Row("one_without_vote", _ALL_OURS, {}, _without_arbiter(2), voters=(1,), unknown=("n2: stop n2",)),
    Row("favourite_without_vote", (_UP, _UP, _OURS), {}, _without_arbiter(1), voters=(2,)),
    Row("device_killed", (_UP, _OURS, _OURS), {}, _device_killed, voters=(1,), unknown=("n2: stop n2",)),
    Row("arbiter_gone", (_OURS, _UP, _OURS), {}, _without_arbiter(1, 2), voters=()),
    Row("lms_one_without_vote", _ALL_OURS, {"nodes": 3, "algorithm": "lms"}, _without_arbiter(3), voters=(1, 2)),
    Row(
        "master_wins",
        (_UP, _UP, _OURS),
        {"nodes": 4},
        _one_off_and_one_without_arbiter,
        (1, 2, 3),
        (1, 2),
        options=("-S", "master_wins=on"),
    ),
    Row("ffsplit_half_left", (_OURS, _UP, _UP), {"nodes": 4}, _off(4, 3), (1, 2), unknown=("*: crash n?", "*: cut n2")),
    Row(
        "lms_one_cut_off",
        _ALL_OURS,
        {"nodes": 3, "algorithm": "lms", "tie_breaker": "highest"},
        _split([1, 2], [3]),
        (1, 2),
    ),
    Row("split", (_UP, _OURS, _OURS), {}, _split([1], [2]), (1,), unknown=_LAST),
    Row("alone", (_OURS, _UP, _OURS), {}, _off(2), (1,), unknown=_LAST),
    Row(
        "2nodelms_upstream_without_arbiter", (_UP, _UP, _OURS), {"algorithm": "2nodelms"}, _off(2), (1,), unknown=_LAST
    ),
    Row(
        "two_node_left",
        (_OURS, _OURS, _OURS),
        {},
        _two_node_left,
        voters=(1,),
        unknown=("n1: crash n1", "n1: stop n1", "n1: cut n2"),
    ),
    Row("removed_and_off", _ALL_OURS, {"nodes": 3}, _removed, (1, 2)),
    Row("removed_and_on", _ALL_OURS, {"nodes": 3}, _removed_and_on, (1, 2)),
    Row(
        "removed_and_on_upstream",
        _ALL_UP,
        {"nodes": 3},
        _removed_and_on,
        (1, 2),
        unknown=("*: crash n?", "*: stop n?", "*: cut n2"),
    ),
    # Quorum without the arbiter.
    Row("lease", _ALL_OURS, {"net": {"without_arbiter": _LEASE_S}}, _alone_with_lease, (1,)),
    Row("lease_always", (_UP, _OURS, _OURS), _ALWAYS, _alone_with_lease, (1,)),
    Row("before_election", _ALL_OURS, _ALWAYS, _before_election, voters=()),
    Row("elected", (_UP, _OURS, _OURS), _ALWAYS, _elected, voters=(1,), options=("-S", "election_delay=1000")),
)


# ---- asking ----


def _ask(node):
    return json.loads(quorate(node, "--format=json").out)


def _name(prediction):
    """ "crash n1", "arbiter", "cut n3 n4"."""
    if prediction["failure"] == "partition":
        return " ".join(["cut", *prediction["cut_off"]])
    return f"crash {prediction['node']}" if prediction["failure"] == "node" else "arbiter"


def _ids(names):
    return [int(name[1:]) for name in names]


def _shows_state(answer, row, node_id):
    """Whether the node sees the state of the row, and its device agrees with its corosync."""
    if not answer["cluster"] or not answer["cluster"]["quorate"]:
        return False
    nodes, device = answer["cluster"]["nodes"], answer["arbiter"]
    has_vote = node_id in row.voters
    return (
        [node["node_id"] for node in nodes if node["online"]] == list(row.members)
        and [node["node_id"] for node in nodes if node["arbiter_vote"]] == list(row.voters)
        and (
            device is None
            or device["vote"] == has_vote
            and device["connected"] == (has_vote and row.state is not _elected)
        )
    )


def _answers(cluster, row, node_id, failure):
    """{failure: prediction} of one node. On a busy machine the ring may break meanwhile; then it is asked again."""
    node, seen, found = cluster.nodes[node_id], {}, {}

    def answered():
        events = len(node.watch.update().told)
        seen.update(_ask(node))
        if not _shows_state(seen, row, node_id):
            return False
        found.update({_name(prediction): prediction for prediction in seen["what_if"]})
        if failure.startswith("stop"):
            found[failure] = _can_stop(node, *_ids(failure.split()[1:]))
        return len(node.watch.update().told) == events

    try:
        wait_for(f"n{node_id} to see the state", answered, 40)
    except Failure as problem:
        raise Failure(f"{problem}; it sees {seen['cluster']}, {seen['arbiter']}") from None
    return found


def _can_stop(node, target):
    """As a prediction. A node asks about itself in text, and about others in JSON, by name or by ID."""
    if target == node.id:
        result = quorate(node, "can-stop")
        assert result.out.count("\n") == 1, f"lines of {result}"
        answer = {"answer": result.out.split(".")[0].lower(), "text": result.out.strip()}
    else:
        result = quorate(node, "can-stop", "--format=json", f"n{target}" if target < node.id else str(target))
        answer = json.loads(result.out)
    assert result.status == _ANSWERS[answer["answer"]], f"exit status of {result}"
    return {**answer, "outcome": answer["answer"]}


# ---- causing ----


def _shut_down(node):
    if node.device and node.device.running:
        node.stop()
    else:
        node.stop_corosync()


def _revive(cluster):
    """Start whatever is not running. Upstream's corosync sometimes aborts when several nodes join at once."""
    for node in cluster.nodes.values():
        if not node.corosync or not node.corosync.running:
            if node.device:
                node.device.kill()
            wait_for("the old core to be gone", lambda node=node: not node.watch.update().connected, 10)
            node.start_corosync()
    for node in cluster.nodes.values() if cluster.config.device else ():
        if not node.device or not node.device.running:
            wait_for("the core", lambda node=node: node.watch.update().connected or not node.corosync.running, 10)
            node.start_device_alone()


def _gets_vote(node, row):
    """With the lms algorithms, upstream's arbiter refuses the node that reports a merged ring first, and never revises
    that (docs/spec/defects.md U12). The device has to ask again. Upstream's arbiter can also crash when nodes come and
    go while they connect; it is then restarted."""
    config, arbiter = node.cluster.config, node.lab.the_arbiter
    if row.mix[2] == _UP and not arbiter.process.running:
        node.lab.note(f"upstream's arbiter has exited with status {arbiter.process.popen.returncode}")
        arbiter.start()
    if "(cast vote)" in node.device_tool("-s", "-v").out:
        return True
    if row.mix[2] == _UP and config.algorithm != "ffsplit" and arbiter.votes(config.name).get(node.id) == "NACK":
        node.lab.note(f"upstream's arbiter refuses n{node.id} in a whole ring: restarting its device")
        node.device.stop()
        node.start_device_alone()
    return False


def _start(cluster, row):
    """From any state to that of the row."""

    def is_whole():
        _revive(cluster)
        return all(watch.quorate and watch.members == frozenset(cluster.nodes) for watch in cluster.watches())

    for node in cluster.nodes.values():
        cluster.write_config(node)
        if row.state in _CHANGE_CONFIG and node.corosync:
            node.kill()
    cluster.heal()
    cluster.lab.wires.heal("arb")
    wait_for("all nodes in one ring", is_whole, 40)
    for node in cluster.nodes.values() if cluster.config.device else ():
        wait_for(f"the vote on n{node.id}", lambda node=node: _gets_vote(node, row), 20)
    if row.state:
        row.state(cluster)


def _cause(cluster, row, failure):
    """Returns the partitions that the members form afterwards."""
    kind, *names = failure.split()
    hit = _ids(names)
    rest = [i for i in row.members if i not in hit]
    if kind == "arbiter":
        cluster.lab.wires.unplug("arb", "arbiter")
    elif kind == "cut":
        cluster.partition(rest, hit, [i for i in cluster.nodes if i not in row.members])
        return [rest, hit]
    elif kind == "stop":
        _shut_down(cluster.nodes[hit[0]])
    else:
        cluster.nodes[hit[0]].power_off()
        cluster.nodes[hit[0]].restart_watcher()
    return [rest]


# ---- comparing ----


def _is_true(prediction, sides, quorate_ids):
    """Whether the prediction fits the nodes that are quorate now."""
    outcome = prediction["outcome"]
    if outcome in ("yes", "no"):
        return (outcome == "yes") == (bool(sides[0]) and set(sides[0]) <= set(quorate_ids))
    members = [i for side in sides for i in side]
    count = sum(bool(set(side) & set(quorate_ids)) for side in (*sides, set(quorate_ids) - set(members)))
    return count == {"stops": 0, "continues": 1, "stops_later": 1, "split_brain": 2}[outcome] and prediction[
        "quorate_nodes"
    ] in (None, [f"n{i}" for i in quorate_ids])


def _is_unknown(prediction):
    return prediction["outcome"] == "unknown" or prediction.get("quorate_nodes", []) is None


def _compare(cluster, sides, known, caused_ns):
    def has_settled():
        return all(cluster.nodes[i].watch.update().members == frozenset(side) for side in sides for i in side)

    def wrong():
        quorate_ids = cluster.quorate()
        return [f"{asked} said: {one['text']}" for asked, one in known.items() if not _is_true(one, sides, quorate_ids)]

    wait_for(f"the partitions {sides}", has_settled, 40)
    if cluster.config.device:
        pause_ms(_VOTES_MOVE_MS[cluster.lab.device_flavour] - (now_ns() - caused_ns) / 1e6)
    later = [one["after_s"] for one in known.values() if one["outcome"] == "stops_later"]
    if later:
        _check_stops_later(cluster, sides[0][0], later[0], caused_ns)
        return
    try:
        wait_for("the predictions to come true", lambda: has_settled() and not wrong(), 10)
    except Failure:
        raise Failure(f"quorate are {cluster.quorate()}, but {wrong()}") from None


def _check_stops_later(cluster, node_id, after_s, caused_ns):
    assert after_s in (_LEASE_S - 1, _LEASE_S), f"the predicted length of the lease: {after_s} s"
    wait_for("the end of the lease", lambda: not cluster.quorate(), _LEASE_S + 5)
    lasted_s = (cluster.nodes[node_id].watch.beliefs[-1].since_ns - caused_ns) / 1e9
    assert lasted_s > after_s - 2, f"quorum lasted for {lasted_s:.1f} s, not {after_s} s"


def _try(cluster, row, failure):
    """Ask every member, cause the failure, compare. Returns all failures that the members list, and whether it caused
    this one."""
    known, listed = {}, set()
    for node_id in row.members:
        predictions = _answers(cluster, row, node_id, failure)
        listed |= set(predictions)
        one = predictions[failure]
        asked = f"n{node_id}: {failure}"
        cluster.lab.note(f"{asked}: {one['text']}")
        may_be_unknown = any(fnmatch.fnmatch(asked, pattern) for pattern in row.unknown)
        assert _is_unknown(one) == may_be_unknown, f"whether it is unknown ({asked}: {one['text']})"
        if may_be_unknown:
            assert f"To find out, run {one.get('command', '')}" in one["text"], f"{asked} names no command: {one}"
        if one["outcome"] != "unknown":
            known[asked] = one
    if known:
        caused_ns = now_ns()
        _compare(cluster, _cause(cluster, row, failure), known, caused_ns)
    return listed, bool(known)


@pytest.mark.parametrize(
    "row", [pytest.param(row, id=row.name, marks=pytest.mark.ci if row.name == "quick_start" else ()) for row in ROWS]
)
def test_predictions__come_true_for_every_listed_failure(lab, row):
    """What quorate predicts comes true."""
    lab.core_flavour, *others = row.mix
    # Many rows are unsafe on purpose, and say so. The safety page vouches only for our device with our arbiter.
    lab.safety_demanded = others == [_OURS, _OURS] and row.state is not _two_node_left
    if others:
        lab.device_flavour = others[0]
        lab.arbiter(others[1], quiet=True)
    cluster = lab.cluster(start=False, device=bool(others), **row.config)
    for node in cluster.nodes.values():
        node.device_options = row.options
    row.members = row.members or tuple(cluster.nodes)
    if row.voters is None:
        row.voters = row.members if others else ()
    waiting, done, has_changed = {f"{kind} n{i}" for kind in ("crash", "stop") for i in row.members}, set(), True
    while waiting:
        if has_changed:
            _start(cluster, row)
        failure = min(waiting)
        listed, has_changed = _try(cluster, row, failure)
        done.add(failure)
        waiting = (waiting | listed) - done
    assert ("arbiter" in done or not others) and any(one.startswith("cut") for one in done) == (
        len(row.members) > 1
    ), f"the failures that quorate lists: {sorted(done)}"
