# SPDX-License-Identifier: BSD-3-Clause
"""Turns the record of a round into seconds of split brain and of owed quorum. Pure functions; test_accounting.py has
examples.

Split brain: two nodes tell their clients "quorate" although one has dropped the other (lab/watch.py). A node whose core
is paused serves nobody and does not count, but its old answer counts again from the moment it wakes. Each instant of
split brain is either within the detection time (`_is_detecting`), or belongs to a case that docs/design/safety.md names
(`NAMED_CASES`), or is unexplained.

Owed quorum: a partition has had the votes for token + consensus + 3 s, and one of its nodes is not quorate (`owed`).
Waiting for the extended lease of a crashed survivor is the stated price of that lease, and is counted separately.
So is waiting for upstream's core to form the partition's ring, which no device can hasten.

Time is sampled in ticks of 50 ms. All times are nanoseconds of the monotonic clock.
"""

import dataclasses
import itertools
import math

from lab.cluster import TOLERANCE_MS
from lab.watch import overlaps

from .plan import ARBITER

MS = 10**6
SECOND = 10**9
TICK = 50 * MS

UNEXPLAINED = "unexplained"
LEASE_WAIT = "waiting for an extended lease"
RING_WAIT = "waiting for upstream's core to form the ring"

_DETECTION_MARGIN = SECOND
"""Two nodes start their token timeouts up to one token rotation apart, and an idle ring holds the token for up to 0.8
s."""
_OWED_MARGIN = 3 * SECOND
_DEVICE_TIMEOUT = 10 * SECOND
_SYNC_TIMEOUT = 30 * SECOND
_VERDICT = SECOND
"""The arbiter is up to 300 ms away."""
_FIRST_VERDICT = 21 * SECOND
_OVERDUE = 30 * SECOND
_RING_WAIT_MAX = 30 * SECOND
_EXTENDED_LEASE = 300 * SECOND
_EXTENDED_DELAY = 10 * SECOND
"""The survivor gets its extended lease when the arbiter has not heard the other node for this long."""
_HANG_NOTICED = 4100 * MS
"""Our device polls its core once a second, and leaves the arbiter when a poll has gone unanswered for 3.1 s."""
_ECHO_INTERVAL = SECOND // 2
_COMPARISON_MARGIN_S = 1
"""The mixes of a seed do not have their timers in the same phase."""


@dataclasses.dataclass
class Outage:
    """Something that did not work for a while.

    kind "loss": subject is (sender, receiver), both host numbers; packets in this direction were lost.
    kind "paused", "killed", "stopped", "exited" or "off" (power loss): subject is (host, daemon)."""

    kind: str
    subject: tuple
    start_ns: int
    end_ns: float = math.inf

    def covers(self, at_ns):
        return self.start_ns <= at_ns < self.end_ns


@dataclasses.dataclass
class Record:
    """What happened in a round. `core` and `device` are the lab's flavours."""

    config: object
    core: str
    device: str
    start_ns: int = 0
    end_ns: int = 0
    watches: list = dataclasses.field(default_factory=list)
    outages: list = dataclasses.field(default_factory=list)
    stalls: list = dataclasses.field(default_factory=list)
    exits: list = dataclasses.field(default_factory=list)
    """(host, daemon, exit status) of each daemon that exited by itself."""
    votes: list = dataclasses.field(default_factory=list)
    """(time, node, whether it casts the vote from then on), as our device has logged it."""
    not_healed: str = ""

    @property
    def ring_change_ns(self):
        """token + consensus."""
        return (self.config.token_timeout_ms + self.config.consensus_ms) * MS

    @property
    def quorum(self):
        return (self.config.nodes + self.config.device_votes) // 2 + 1

    def outages_of(self, subject, *kinds):
        """Of these kinds, or of any."""
        return [outage for outage in self.outages if outage.subject == subject and (not kinds or outage.kind in kinds)]

    def belief(self, node, at_ns):
        return [belief for belief in self.watches[node - 1].beliefs if belief.since_ns <= at_ns][-1]

    def ring(self, node, at_ns):
        """(when it was formed, members) of the node's newest ring."""
        return ([(0, frozenset())] + [ring for ring in self.watches[node - 1].rings if ring[0] <= at_ns])[-1]

    def is_paused(self, node, at_ns):
        return any(outage.covers(at_ns) for outage in self.outages_of((node, "core"), "paused"))

    def casts_vote(self, node, at_ns):
        """Whether our device does. While its main process is away, its voter casts NO, and nothing is logged."""
        votes = [is_cast for since_ns, voter, is_cast in self.votes if voter == node and since_ns <= at_ns]
        return (
            bool(votes) and votes[-1] and not any(outage.covers(at_ns) for outage in self.outages_of((node, "device")))
        )

    def stalled_ns(self, start_ns, end_ns):
        """For how long in this period the programs could not run because the machine was busy."""
        return sum(
            max(0, min(end_ns, stall.end_ns) - max(start_ns, stall.end_ns - stall.ms * MS))
            for stall in self.stalls
            if stall.who == "programs"
        )


@dataclasses.dataclass(frozen=True)
class Period:
    """Consecutive ticks of split brain or owed quorum."""

    start_ns: int
    end_ns: int
    nodes: tuple
    case: str = UNEXPLAINED


def _ticks(start_ns, end_ns):
    return range(-(-start_ns // TICK) * TICK, end_ns, TICK)


def _runs(ticks, key):
    """(start, end, value) of each run of ticks for which `key` has the same value."""
    for value, run in itertools.groupby(ticks, key):
        run = list(run)
        yield run[0], run[-1] + TICK, value


def seconds(periods):
    """Their total length; periods that overlap count once."""
    return len({tick for period in periods for tick in _ticks(period.start_ns, period.end_ns)}) * TICK / SECOND


# ---- detection time ----


def _ring_breaks(record, node, at_ns):
    """When the node's newest ring lost a member or a path between two members, as a list of times up to `at_ns`."""
    formed_ns, members = record.ring(node, at_ns)
    subjects = {(member, "core") for member in members} | set(itertools.permutations(members, 2))
    return [
        max(outage.start_ns, formed_ns)
        for outage in record.outages
        if outage.subject in subjects and outage.start_ns <= at_ns and outage.end_ns > formed_ns
    ]


def _pauses(record, node, start_ns, at_ns):
    """The pauses of the node's core that ended in this period."""
    return [pause for pause in record.outages_of((node, "core"), "paused") if start_ns < pause.end_ns <= at_ns]


def _long_pauses(record, node, at_ns):
    """The pauses since the node's newest ring that were so long that the others must have dropped the node."""
    return [
        pause
        for pause in _pauses(record, node, record.ring(node, at_ns)[0], at_ns)
        if pause.end_ns - pause.start_ns >= record.ring_change_ns
    ]


def _within(record, node, since_ns, limit_ns, at_ns):
    """Whether the node's core has been able to run for less than `limit_ns` since then."""
    paused_ns = sum(pause.end_ns - max(pause.start_ns, since_ns) for pause in _pauses(record, node, since_ns, at_ns))
    return since_ns <= at_ns < since_ns + limit_ns + _DETECTION_MARGIN + paused_ns + record.stalled_ns(since_ns, at_ns)


def _is_detecting(record, node, began_ns, at_ns):
    """Whether Totem cannot yet have told the node that its ring is broken.

    That takes token + consensus from the accident that broke the ring, and ends early if the node forms its next ring.
    An accident after the split brain began (`began_ns`) does not extend it. A core that wakes from a long pause gets no
    time, because its clock tells it at once."""
    return not _long_pauses(record, node, at_ns) and any(
        _within(record, node, break_ns, record.ring_change_ns, at_ns)
        for break_ns in _ring_breaks(record, node, at_ns)
        if break_ns <= began_ns
    )


# ---- the cases that docs/design/safety.md names; each tests the node whose answer is outdated ----


def _one_way_loss_on_lan(record, at_ns):
    lost = {
        outage.subject
        for outage in record.outages
        if outage.kind == "loss" and outage.covers(at_ns) and ARBITER not in outage.subject
    }
    return any((receiver, sender) not in lost for sender, receiver in lost)


def _is_frozen(record, node, at_ns):
    """Whether the node has formed a new ring, but still shows its answer for the previous one."""
    return record.ring(node, at_ns)[1] != record.belief(node, at_ns).members


def _is_vote_cast_twice(record, node, at_ns):
    """Whether our device casts the vote on this node, while a partition without the node depends on that vote. The
    arbiter must prevent that, however bad the links between the nodes are."""
    beliefs = [record.belief(other, at_ns) for other in record.config.node_ids]
    return record.casts_vote(node, at_ns) and any(
        belief.quorate and node not in belief.members and len(belief.members) < record.quorum for belief in beliefs
    )


def _kept_gathering(record, node, began_ns, at_ns):
    """The node has not replaced its broken ring, because it hears only some members, or because the LAN or its members
    changed again within the last token + consensus. Our core must give up its quorum once the ring is overdue. After a
    long pause it must do so at once, and our device must give up its vote.

    The case lasts while the new ring synchronises, because another member's device may have to ask the arbiter first.
    """
    if _is_vote_cast_twice(record, node, at_ns):
        return False
    formed_ns, members = record.ring(node, at_ns)
    if len(members) > 1 and _is_frozen(record, node, at_ns) and at_ns < formed_ns + _VERDICT:
        at_ns = formed_ns - 1
    breaks = _ring_breaks(record, node, at_ns)
    if not breaks:
        return False
    if _long_pauses(record, node, at_ns) and (record.core == "ours" or record.casts_vote(node, at_ns)):
        return False
    if record.core == "ours" and not _within(record, node, began_ns, _OVERDUE, at_ns):
        return False
    return _one_way_loss_on_lan(record, at_ns) or any(
        _within(record, node, change_ns, limit_ns, at_ns)
        for change_ns, limit_ns in _ring_changes(record)
        if change_ns > min(breaks)
    )


def _ring_changes(record):
    """(when the LAN or its members changed, how long the next ring may then take).

    knet needs several pings, at most a token timeout, to bring a link up. Upstream's core may gather for two consensus
    timeouts if a node returns that late."""
    link_up_ns = 0 if record.core == "ours" else record.config.token_timeout_ms * MS
    for outage in filter(_affects_rings, record.outages):
        yield outage.start_ns, record.ring_change_ns
        yield outage.end_ns, link_up_ns + record.ring_change_ns


def _affects_rings(outage):
    return ARBITER not in outage.subject and "device" not in outage.subject


def _upstream_core_half_deaf(record, node, _, at_ns):
    """One-way loss on the LAN keeps interrupting the synchronisation of upstream's core. After the repair, the node has
    token + consensus to leave the ring in which it is stuck."""
    if record.core == "ours" or not _is_frozen(record, node, at_ns) or _is_vote_cast_twice(record, node, at_ns):
        return False
    formed_ns = record.ring(node, at_ns)[0]
    repairs = [
        outage.end_ns
        for outage in record.outages
        if outage.kind == "loss" and formed_ns < outage.end_ns <= at_ns and ARBITER not in outage.subject
    ]
    return _one_way_loss_on_lan(record, at_ns) or any(
        _one_way_loss_on_lan(record, repair_ns - 1) and _within(record, node, repair_ns, record.ring_change_ns, at_ns)
        for repair_ns in repairs
    )


def _may_still_vote(record, node, at_ns):
    """Whether our device's lease can have outlasted a long pause of its core, in a ring that is quorate without it.

    The device renews its lease until it notices the pause, and the lease is shorter than token + consensus."""
    if len(record.belief(node, at_ns).members) < record.quorum:
        return False
    limit_ns = _HANG_NOTICED + record.ring_change_ns
    return all(at_ns < pause.start_ns + limit_ns for pause in _long_pauses(record, node, at_ns))


def _upstream_core_woke(record, node, _, at_ns):
    """Upstream's core shows its old quorum when it wakes from a long pause. It may first wait for the token, and then
    gathers for one consensus timeout, or two if a node is missing. That is no excuse for our device once its lease has
    run out."""
    if record.core == "ours":
        return False
    if record.casts_vote(node, at_ns) and not _may_still_vote(record, node, at_ns):
        return False
    limit_ns = record.ring_change_ns + record.config.consensus_ms * MS
    return any(_within(record, node, pause.end_ns, limit_ns, at_ns) for pause in _long_pauses(record, node, at_ns))


def _upstream_device_killed(record, node, _, at_ns):
    """Upstream's device was killed within its timeout before the ring changed and is still dead, so votequorum waits
    for its poll."""
    formed_ns = record.ring(node, at_ns)[0]
    return (
        record.device != "ours"
        and _is_frozen(record, node, at_ns)
        and _within(record, node, formed_ns, _SYNC_TIMEOUT, at_ns)
        and any(
            outage.covers(at_ns) and outage.start_ns > formed_ns - _DEVICE_TIMEOUT
            for outage in record.outages_of((node, "device"), "killed")
        )
    )


def _upstream_device_without_verdict(record, node, _, at_ns):
    """Upstream's device does not poll while it waits for the first verdict after its own start or the arbiter's."""
    starts = [
        outage.end_ns
        for subject in ((node, "device"), (ARBITER, "arbiter"))
        for outage in record.outages_of(subject, "killed", "stopped", "exited", "off")
        if outage.end_ns <= at_ns
    ]
    return (
        record.device != "ours"
        and _is_frozen(record, node, at_ns)
        and any(_within(record, node, start_ns, _FIRST_VERDICT, at_ns) for start_ns in starts)
    )


def _relapse(record, node, _, at_ns):
    """Upstream's votequorum has turned a withdrawn vote on again, until the device's next poll."""
    belief = record.belief(node, at_ns)
    return (
        record.core != "ours" and belief.relapse and _within(record, node, belief.since_ns, _DEVICE_TIMEOUT // 2, at_ns)
    )


NAMED_CASES = {
    "an upstream core that wakes from a pause": _upstream_core_woke,
    "a node that is kept gathering": _kept_gathering,
    "an upstream core in a half-deaf network": _upstream_core_half_deaf,
    "an upstream device killed before a membership change": _upstream_device_killed,
    "an upstream device that waits for its first verdict": _upstream_device_without_verdict,
    "relapse of upstream's votequorum": _relapse,
}


# ---- the columns ----


def split_brain(record):
    """The periods of split brain beyond the detection time, each with its case. Those within the error of measurement
    are left out."""
    periods = []
    for overlap in overlaps(record.watches, record.end_ns):
        pair = (overlap.a, overlap.b)
        ticks = _ticks(max(overlap.start_ns, record.start_ns), overlap.end_ns)
        for start_ns, end_ns, case in _runs(
            ticks, lambda at_ns, pair=pair, began_ns=overlap.start_ns: _case(record, pair, began_ns, at_ns)
        ):
            if case and end_ns - start_ns > TOLERANCE_MS * MS + record.stalled_ns(start_ns, end_ns):
                periods.append(Period(start_ns, end_ns, pair, case))
    return periods


def _outdated(record, pair, at_ns):
    """Which of two contradicting nodes has the outdated answer: one that a member of its ring has since dropped, one
    that still counts the other as a member, one in a relapse, or else the one whose answer is older. Only this node's
    circumstances can explain the split brain."""

    def rank(node):
        belief, (formed_ns, members) = record.belief(node, at_ns), record.ring(node, at_ns)
        rings = [record.ring(member, at_ns) for member in members]
        is_dropped = any(since_ns > formed_ns and node not in ring for since_ns, ring in rings)
        return not is_dropped, not belief.members.issuperset(pair), not belief.relapse, belief.since_ns

    return min(pair, key=rank)


def _case(record, pair, began_ns, at_ns):
    """What this instant of split brain counts as; None if it does not count."""
    node = _outdated(record, pair, at_ns)
    if any(record.is_paused(one, at_ns) for one in pair) or _is_detecting(record, node, began_ns, at_ns):
        return None
    return next((name for name, applies in NAMED_CASES.items() if applies(record, node, began_ns, at_ns)), UNEXPLAINED)


def only_lan_failed(record, until_ns):
    """Whether all daemons ran and all devices reached the arbiter until then. In that case upstream's device has its
    verdict at once, so a split brain cannot be blamed on it."""
    return all(
        outage.kind == "loss" and ARBITER not in outage.subject
        for outage in record.outages
        if outage.start_ns < until_ns
    )


def _has_votes(record, nodes, at_ns):
    """Whether these nodes have enough votes for quorum, by themselves or with an arbiter that they all reach."""
    failed = {outage.subject for outage in record.outages if outage.covers(at_ns)}
    vote_depends_on = {(ARBITER, "arbiter")}.union(*map(_path_to_arbiter, nodes))
    return len(nodes) + (0 if failed & vote_depends_on else record.config.device_votes) >= record.quorum


def _partitions_with_votes(record, at_ns):
    """{partition: whether it needs the arbiter's vote}. A partition is a set of running cores that all hear each other,
    and neither hear nor are heard by any other. So a half-deaf network has none, and is owed nothing."""
    config = record.config
    failed = {outage.subject for outage in record.outages if outage.covers(at_ns)}
    running = [node for node in config.node_ids if (node, "core") not in failed]
    contacts = {
        node: frozenset(other for other in running if not {(node, other), (other, node)} <= failed) for node in running
    }
    found = {}
    for nodes in set(contacts.values()):
        if any(contacts[node] != nodes for node in nodes) or failed & set(itertools.permutations(nodes, 2)):
            continue
        if _has_votes(record, nodes, at_ns):
            found[nodes] = len(nodes) < record.quorum
    return found


def _absence(record, subjects, at_ns):
    """The first of the outages of these subjects that have lasted until `at_ns` without a gap; None if all work."""
    first = None
    while found := [outage for outage in record.outages if outage.subject in subjects and outage.covers(at_ns)]:
        first = min(found, key=lambda outage: outage.start_ns)
        at_ns = first.start_ns - 1
    return first


def _path_to_arbiter(node):
    return {(node, "core"), (node, "device"), (node, ARBITER), (ARBITER, node)}


def _is_clean_departure(outage):
    """Our device also takes leave of the arbiter when its core has died."""
    return ARBITER not in outage.subject and (
        outage.kind == "stopped" or outage.kind == "killed" and "core" in outage.subject
    )


def _waits_for_extended_lease(record, node, at_ns):
    """Whether the other node of two may hold an extended lease: it was the lone survivor when it lost contact with the
    arbiter, it did not shut down cleanly, it has not been back since, and the lease has not run out."""
    if record.device != "ours" or record.config.nodes != 2:
        return False
    other = 3 - node
    lost = _absence(record, _path_to_arbiter(other) | {(ARBITER, "arbiter")}, at_ns)
    if not lost or _is_clean_departure(lost) or at_ns >= lost.start_ns + _EXTENDED_LEASE:
        return False
    belief, left = record.belief(other, lost.start_ns - 1), _absence(record, _path_to_arbiter(node), lost.start_ns)
    return bool(
        belief.quorate
        and belief.members == {other}
        and left
        and (_is_clean_departure(left) or left.start_ns + _EXTENDED_DELAY - _ECHO_INTERVAL <= lost.start_ns)
    )


def _could_be_quorate(record, node, at_ns):
    """Whether the node's present ring is enough for quorum: all its members are in it, they have the votes, and no
    node outside it is quorate."""
    members = record.ring(node, at_ns)[1]
    others = set(record.config.node_ids) - members
    if any(record.ring(member, at_ns)[1] != members for member in members):
        return False
    if any(record.belief(other, at_ns).quorate for other in others):
        return False
    return _has_votes(record, members, at_ns)


def _waits_for_upstream_ring(record, nodes, since_ns, at_ns):
    """Whether each node of the partition that lacks quorum is missing one of the others in its ring, and needs it.

    With the same accidents, upstream's core sometimes needs several more consensus timeouts to form that ring."""
    if record.core == "ours" or at_ns - since_ns >= record.ring_change_ns + _OWED_MARGIN + _RING_WAIT_MAX:
        return False
    waiting = [node for node in nodes if not record.belief(node, at_ns).quorate]
    if any(_could_be_quorate(record, node, at_ns) for node in waiting):
        return False
    return not any(record.ring(node, at_ns)[1].issuperset(nodes) for node in waiting)


def owed(record):
    """The periods of owed quorum, and those of the cases LEASE_WAIT and RING_WAIT. The arbiter has only one vote, so it
    owes none while a node outside the partition is quorate."""
    since = {}

    def creditor(at_ns):
        nonlocal since
        partitions = _partitions_with_votes(record, at_ns)
        since = {nodes: since.get(nodes, at_ns) for nodes in partitions}
        quorate = {
            node
            for node in record.config.node_ids
            if record.belief(node, at_ns).quorate and not record.is_paused(node, at_ns)
        }
        return min(
            (
                tuple(sorted(nodes))
                for nodes, needs_vote in partitions.items()
                if at_ns - since[nodes] >= record.ring_change_ns + _OWED_MARGIN
                and not nodes <= quorate
                and not (needs_vote and quorate - nodes)
            ),
            default=None,
        )

    def debt(at_ns):
        nodes = creditor(at_ns)
        if not nodes:
            return None
        if len(nodes) == 1 and _waits_for_extended_lease(record, *nodes, at_ns):
            return nodes, LEASE_WAIT
        if _waits_for_upstream_ring(record, nodes, since[frozenset(nodes)], at_ns):
            return nodes, RING_WAIT
        return nodes, UNEXPLAINED

    return [
        Period(start_ns, end_ns, *found)
        for start_ns, end_ns, found in _runs(_ticks(record.start_ns, record.end_ns), debt)
        if found
    ]


@dataclasses.dataclass
class Row:
    """A line of the table: the sum of a mix's rounds."""

    split_brain_s: float = 0
    named_s: dict = dataclasses.field(default_factory=lambda: dict.fromkeys(NAMED_CASES, 0))
    owed_s: float = 0
    lease_wait_s: float = 0
    ring_wait_s: float = 0
    exits: int = 0
    not_healed: int = 0
    rounds: int = 0

    def add(self, record):
        periods = split_brain(record)
        counted = [period for period in periods if period.case == UNEXPLAINED]
        self.split_brain_s += seconds(counted)
        for (
            case
        ) in NAMED_CASES:  # with several pairs of nodes, an instant may have several cases; it counts for the first
            before_s = seconds(counted)
            counted += [period for period in periods if period.case == case]
            self.named_s[case] += seconds(counted) - before_s
        debts = owed(record)
        self.owed_s += seconds(period for period in debts if period.case == UNEXPLAINED)
        self.lease_wait_s += seconds(period for period in debts if period.case == LEASE_WAIT)
        self.ring_wait_s += seconds(period for period in debts if period.case == RING_WAIT)
        self.exits += len(record.exits)
        self.not_healed += bool(record.not_healed)
        self.rounds += 1


def passes(record):
    """With our device: no unexplained split brain, no exit, and the cluster heals. Our core with upstream's device
    answers only for what that device cannot have caused. Nothing is demanded of upstream alone."""
    unexplained = [period for period in split_brain(record) if period.case == UNEXPLAINED]
    if record.device == "ours":
        return not (unexplained or record.exits or record.not_healed)
    return record.core != "ours" or not (
        any(only_lan_failed(record, period.start_ns) for period in unexplained)
        or any(daemon != "device" for _, daemon, _ in record.exits)
    )


def compare_owed(ours, upstream, core):
    """Returns whether our mix owes no more in total than upstream, and the seeds in which it owes more.

    `ours` and `upstream` are {seed: Row}, and only the seeds that both have run count. `core` is the flavour in our
    mix. Our core owes the time that it takes to form a ring, so upstream's then does too."""
    excess = {}
    for seed in sorted(ours.keys() & upstream.keys()):
        excess[seed] = ours[seed].owed_s - upstream[seed].owed_s
        if core == "ours":
            excess[seed] -= upstream[seed].ring_wait_s
    return sum(excess.values()) <= _COMPARISON_MARGIN_S, [
        seed for seed, more_s in excess.items() if more_s > _COMPARISON_MARGIN_S
    ]
