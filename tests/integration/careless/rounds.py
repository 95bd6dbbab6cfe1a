# SPDX-License-Identifier: BSD-3-Clause
"""One round: make changes, ask `quorate`, test its answers, undo the changes, and ask again."""

import contextlib
import random
import typing

from lab.cluster import TOLERANCE_MS
from lab.wait import Failure, check, now_ns, pause_ms, wait_for

from .kinds import ARBITER, KINDS, NODE, NODES, RELOAD, SPARE

_NOTICE_S = 6
"""How long the daemons get to notice a change: a little more than the lease, in which a silent arbiter is noticed."""
_SETTLE_S = 20
"""A restart is not healthy for a moment, and that must not spare a change from being tested."""
_HOLD_S = 8
"""Longer than the lease."""


class Change(typing.NamedTuple):
    name: str
    machines: tuple
    takes_effect: bool

    def __str__(self):
        return f"{self.name} on {'+'.join(self.machines)}{', applied' if self.takes_effect else ''}"


def draw(seed):
    """The changes of a round. A seed is a number, or KIND:NUMBER for that kind alone, which odd numbers apply."""
    chance = random.Random(seed)
    alone, _, number = seed.rpartition(":")
    places = {NODE: [("n1",), ("n2",)], ARBITER: [("arbiter",)], SPARE: [("spare",)]}
    places[NODES] = [*places[NODE], ("n1", "n2"), ("n1", "n2")]
    changes = []
    for name in [alone] if alone else chance.sample(sorted(KINDS), chance.randint(1, 3)):
        applies = int(number) % 2 if alone else chance.randrange(2)
        changes.append(Change(name, chance.choice(places[KINDS[name].where]), bool(applies and KINDS[name].then)))
    return changes


def _script(site, machine, script):
    return f"cd /etc/corosync; LAB={site.lab.scratch} SELF={machine.name} PEER={site.other(machine).name}\n{script}"


def _machines(site, change):
    return [machine for machine in (*site.machines, site.spare) if machine.name in change.machines]


def make(site, change, must_work=True):
    """After another change a script may fail, for example because its file is gone."""
    kind, machines = KINDS[change.name], _machines(site, change)
    site.lab.note(str(change))
    site.spare.run(_script(site, site.spare, kind.on_spare), ok=must_work)
    for machine in machines:
        machine.run(_script(site, machine, kind.script), ok=must_work)
        if kind.at_boot:
            machine.at_boot.append(_script(site, machine, kind.script))
    if change.takes_effect:
        for machine in machines[:1] if kind.then == RELOAD else machines:
            machine.run(kind.then)
            machine.has_restarted |= kind.then != RELOAD


def undo(site, changes):
    """Restarts only daemons that were started with the change, so that a condition has to end by itself."""
    site.lab.note("the changes are undone")
    site.spare.run("systemctl stop corosync corosync-qnetd")
    for change in reversed(changes):
        for machine in _machines(site, change) if KINDS[change.name].undo != RELOAD else ():
            machine.run(_script(site, machine, KINDS[change.name].undo))
    changed = [machine for machine in site.machines if any(machine.name in change.machines for change in changes)]
    for machine in changed:
        machine.at_boot.clear()
        machine.restore()
    restarted = [machine for machine in changed if machine.has_restarted]
    reloaded = any(change.takes_effect and KINDS[change.name].then == RELOAD for change in changes)
    reloaded |= any(KINDS[change.name].undo == RELOAD for change in changes)
    if (reloaded or restarted) and any(KINDS[change.name].sticks for change in changes):
        restarted += site.nodes
    for machine in restarted:
        machine.run("systemctl stop corosync corosync-qnetd")
    for machine in reversed(site.machines):
        machine.start_units()
    for machine in site.nodes if reloaded else ():
        wait_for(f"{machine.name} to reload", lambda: "TRY_AGAIN" not in machine.run(RELOAD).err, 60)
    site.wait_healthy("after the changes were undone")


@contextlib.contextmanager
def _promise(site, what):
    """Names the promise in a failure, and checks for split brain from its beginning."""
    since_ns = now_ns()
    site.lab.note(f"testing: {what}")
    try:
        yield
        for overlap in site.lab.contradictions(relapses=False):
            check(overlap.end_ns < since_ns or overlap.ms <= TOLERANCE_MS, overlap)
    except Failure as failure:
        raise Failure(f"{what}, but: {failure}") from None


def _lose(site, machine, cleanly):
    """The other nodes must keep quorum all the time."""
    since_ns, others = now_ns(), [one.node.id for one in site.nodes if one is not machine]
    if machine is site.arbiter:
        others = site.cluster.quorate()
    (machine.shut_down if cleanly else machine.power_off)()
    if machine.node:
        site.cluster.wait_quorate(others)
    site.cluster.hold(f"without {machine.name}", others, _HOLD_S)
    site.cluster.check_quorate_since(others, since_ns)


def _partition(site):
    cluster, since_ns = site.cluster, now_ns()
    cluster.partition([1], [2])
    wait_for("both nodes to be alone", lambda: all(len(watch.members) < 2 for watch in cluster.watches()), 60)
    cluster.wait_one_quorate()
    cluster.hold("in a partition", cluster.quorate(), _HOLD_S)
    cluster.check_quorate_since(cluster.quorate(), since_ns)
    cluster.heal()
    cluster.wait_quorate([1, 2])


def _test_healthy(site, chance):
    with _promise(site, "healthy everywhere"):
        for machine in chance.sample(site.machines, len(site.machines)):
            _lose(site, machine, cleanly=chance.random() < 0.3)
            machine.boot()
            site.wait_healthy(f"after a reboot of {machine.name}")
        _partition(site)


def _test_can_stop(site, chance):
    """Takes one "Yes" at its word. Only the node itself can know how it would come back."""
    pairs = [(asker, target) for asker in site.nodes for target in site.nodes] + [(site.arbiter, site.arbiter)]
    for asker, target in chance.sample(pairs, len(pairs)):
        if asker.quorate("can-stop", *([] if asker is target else [target.name])).status != 0:
            continue
        with _promise(site, f"{asker.name} says that {target.name} can be stopped"):
            _lose(site, target, cleanly=True)
            if asker is target and target.node:
                target.boot()
                pause_ms(2000 * _HOLD_S)
                check(site.cluster.quorate(), "no node has quorum after its return")
        if asker is not target or not target.node:
            target.boot()
        return [f"stop {target.name}"]
    return []


def run(site, seed):
    """Raises `Failure`, or returns what was found and tested, in a few words."""
    changes, chance = draw(seed), random.Random(f"tests of {seed}")
    for change in changes:
        make(site, change, must_work=change is changes[0])
    pause_ms(1000 * _NOTICE_S)
    problems = site.ask_until_healthy(_SETTLE_S, every_s=_SETTLE_S)
    site.lab.note(f"quorate finds {problems or 'nothing'}")
    tested = []
    if not problems:
        _test_healthy(site, chance)
        tested += ["reboots", "partition"]
    else:
        if healthy := [node.name for node in site.nodes if node.name not in problems]:
            with _promise(site, f"healthy on {healthy[0]}"):
                _partition(site)
            tested += ["partition"]
        tested += _test_can_stop(site, chance)
    undo(site, changes)
    for host in site.lab.hosts:
        host.check_no_crash()
    found = "; ".join(f"{name}: {' '.join(names)}" for name, names in problems.items())
    return f"{found or 'healthy'}; tested: {', '.join(tested) or 'nothing'}"
