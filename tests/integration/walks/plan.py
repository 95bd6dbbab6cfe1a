# SPDX-License-Identifier: BSD-3-Clause
"""Draws a walk from its seed, and says what each of its acts does to the hosts and the network. Pure."""

import dataclasses
import random
import typing

ARBITER = 0
"""The arbiter's host. All other hosts are node IDs."""
_STEPS = 6
_SEEDS_PER_HEIR = 12
"""In one of so many walks, an heir has to yield the vote. Chance alone might leave that rule untried."""
FIXED_WALKS = {"heir": 24, "stale": 153}
"""{rule: the seed of a walk in which it must apply}. Every soak begins with these walks, however short it is."""


def names(hosts):
    return ",".join("arbiter" if host == ARBITER else f"n{host}" for host in sorted(hosts)) or "nobody"


class Act(typing.NamedTuple):
    """The hosts "crash", "stop" or "start". Or the nodes are moved to a LAN of their own ("split"), to the LAN of the
    first of them ("join"), or "lose" or "regain" their line to the arbiter."""

    verb: str
    hosts: tuple
    pause_s: int = 0
    """Before the act, within a step."""

    def __str__(self):
        return f"{f'{self.pause_s} s later ' if self.pause_s else ''}{self.verb} {names(self.hosts)}"


@dataclasses.dataclass(frozen=True)
class World:
    """What is really the case."""

    lans: dict
    """{node: the number of its LAN}"""
    off: dict = dataclasses.field(default_factory=dict)
    """{host: "crash" or "stop"}"""
    lineless: frozenset = frozenset()
    """The nodes whose line to the arbiter is broken."""
    parted: dict = dataclasses.field(default_factory=dict)
    """{(host, other): how the host lost its last contact with the other: "crash", "stop" or "cut"}. A host forgets that
    when it goes down, except for the arbiter, which has it on disk."""

    def reaches(self, host, other):
        if host in self.off or other in self.off:
            return False
        if ARBITER in (host, other):
            return not self.lineless & {host, other}
        return self.lans[host] == self.lans[other]

    def reached_by(self, host):
        """The nodes that this host reaches. For a node, that is its side."""
        return frozenset(node for node in self.lans if self.reaches(host, node))

    def sides(self):
        return {self.reached_by(node) for node in self.lans if node not in self.off}

    def after(self, act):
        lans, off, lineless = dict(self.lans), dict(self.off), self.lineless
        if act.verb in ("crash", "stop"):
            off.update(dict.fromkeys(act.hosts, act.verb))
        elif act.verb == "start":
            off = {host: how for host, how in off.items() if host not in act.hosts}
        elif act.verb == "split":
            lans.update(dict.fromkeys(act.hosts, max(lans.values()) + 1))
        elif act.verb == "join":
            lans.update(dict.fromkeys(act.hosts, lans[act.hosts[0]]))
        else:
            lineless = lineless | set(act.hosts) if act.verb == "lose" else lineless - set(act.hosts)
        new = World(lans, off, lineless)
        for pair in ((host, other) for host in (ARBITER, *lans) for other in (ARBITER, *lans)):
            if new.reaches(*pair) or (pair[0] in off and pair[0] != ARBITER):
                continue
            if self.reaches(*pair):
                new.parted[pair] = off.get(pair[1], "cut")
            elif pair in self.parted:
                new.parted[pair] = self.parted[pair]
        return new


class Plan(typing.NamedTuple):
    """A cluster, and its steps. A step is a list of acts, after which things settle."""

    nodes: int
    algorithm: str
    devices: str
    stale_node: str
    tie_breaker: str
    steps: list

    def __str__(self):
        setup = "{} nodes, {}, devices: {}, stale_node: {}, tie_breaker: {}".format(*self)
        return "\n".join([setup, *(f"  {i}. {'; '.join(map(str, step))}" for i, step in enumerate(self.steps, 1))])

    def needs_vote(self, side):
        return len(side) < self.nodes if self.algorithm == "lms" else 2 * len(side) <= self.nodes

    def can_use_vote(self, side):
        return self.algorithm == "lms" or 2 * len(side) >= self.nodes

    def first_world(self):
        return World(dict.fromkeys(range(1, self.nodes + 1), 0))


def _in_turn(chance, verb, hosts):
    pause_s = chance.choice((0, 1, 3))
    return [Act(verb, (host,), pause_s if i else 0) for i, host in enumerate(hosts)]


def _reboot_arbiter(chance):
    return [Act(chance.choice(("crash", "stop")), (ARBITER,)), Act("start", (ARBITER,), chance.choice((1, 15)))]


def _majority_loses_line(nodes):
    one, *others = nodes
    return [[Act("split", (one,))], [Act("lose", tuple(others))], [Act("regain", tuple(others))]]


def _majority_reboots(nodes):
    one, *others = nodes
    return [[Act("split", (one,))], [Act("crash", tuple(others))], [Act("start", tuple(others))]]


def _opening(chance, nodes):
    """Returns the first steps of a walk: ordinary stories that pure chance would rarely tell."""
    one, *others = order = tuple(chance.sample(nodes, len(nodes)))
    half, rest = order[: len(order) // 2], order[len(order) // 2 :]
    stories = {
        "nothing special": [],
        "the others return without a link to the survivor": [
            [Act("crash", rest)],
            [Act("split", rest), Act("start", rest)],
        ],
        "the switch reboots": [[Act("split", (node,)) for node in others], [Act("join", tuple(others))]],
        "a refused node outlives its rivals": [[Act("split", (one,))], _in_turn(chance, "stop", others)],
        "a stale node starts first": [
            _in_turn(chance, "stop", half),
            _in_turn(chance, "stop", rest[1:]),
            [Act("stop", rest[:1])],
            [Act("start", (one,))],
        ],
        "all are shut down, and not all return": [
            _in_turn(chance, "stop", order),
            _in_turn(chance, "start", others),
        ],
        "the majority loses its line for a while": _majority_loses_line(order),
        "three sides": [[Act("split", half), Act("split", rest[:1])]],
        "the arbiter reboots in a split": [[Act("split", half)], _reboot_arbiter(chance)],
    }
    return chance.choice(list(stories.values()))


def _step(chance, world):
    """Returns a random step that is possible in this world."""

    def some(nodes):
        return tuple(chance.sample(sorted(nodes), chance.choice((1, chance.randint(1, len(nodes))))))

    on, off = world.lans.keys() - world.off.keys(), world.lans.keys() & world.off.keys()
    side = sorted(max(sorted(world.sides(), key=sorted), key=len, default=()))
    steps = []
    if on:
        steps += [[Act("crash", some(on))], _in_turn(chance, "stop", some(on))]
    if off:
        steps += [_in_turn(chance, "start", some(off)), _in_turn(chance, "start", sorted(off))] * 2
    if len(side) > 1:
        steps += [[Act("split", some(side)[: len(side) - 1])], [Act("split", tuple(side[len(side) // 2 :]))]]
    if len(set(world.lans.values())) > 1:
        steps += [[Act("join", tuple(world.lans))], [Act("join", tuple(chance.sample(sorted(world.lans), 2)))]]
    if world.lineless:
        steps += [[Act("regain", tuple(world.lineless))]] * 2
    elif on and chance.random() < 0.5:
        steps.append([Act("lose", some(on))])
    if ARBITER in world.off:
        steps += [[Act("start", (ARBITER,))]] * 4
    else:
        steps.append(_reboot_arbiter(chance)[: chance.randint(1, 2)])
    return chance.choice(steps)


def draw(seed):
    chance = random.Random(seed)
    nodes, algorithm = chance.choice([(4, "ffsplit"), (4, "ffsplit"), (6, "ffsplit"), (3, "lms"), (5, "lms")])
    devices = chance.choice(("ours", "ours", "ours", "upstream"))
    stale_node = chance.choice(("wait", "vote")) if devices == "ours" else "vote"
    plan = Plan(nodes, algorithm, devices, stale_node, chance.choice(("lowest", "lowest", "highest")), [])
    world = plan.first_world()
    opening = _opening(chance, list(world.lans))
    if seed % _SEEDS_PER_HEIR == 0:
        plan = plan._replace(algorithm="lms", stale_node="vote")
        story = _majority_reboots if seed // _SEEDS_PER_HEIR % 2 else _majority_loses_line
        opening = story(chance.sample(list(world.lans), nodes))
    while len(plan.steps) < _STEPS:
        plan.steps.append(opening.pop(0) if opening else _step(chance, world))
        for act in plan.steps[-1]:
            world = world.after(act)
    return plan
