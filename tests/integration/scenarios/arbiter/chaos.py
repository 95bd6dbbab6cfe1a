# SPDX-License-Identifier: BSD-3-Clause
"""Faults in an order drawn from a seed: partitions, kills, restarts, pauses, some at the same time.

Two nodes must never be quorate apart; once everything is repaired, all must be quorate together. The seed alone
determines the faults, but their effect also depends on the timing of real processes: a failure is replayed by its seed
but may need several runs. More seeds: QUORATE_CHAOS_SEEDS="1 2 3" pytest -k chaos.
"""

import os
import random

import pytest

from lab.wait import pause_ms

from .. import ANY_NODES

_STEPS = 14
_PAUSES_MS = (0, 150, 600, 1800, 3600, 7500)
"""The longest is just enough for two nodes to form new rings."""
_SEEDS = [int(seed) for seed in os.environ.get("QUORATE_CHAOS_SEEDS", "1").split()]


class _Chaos:
    """Draws the next fault, and causes it."""

    def __init__(self, lab, cluster, seed):
        self.lab = lab
        self.cluster = cluster
        self.random = random.Random(seed)
        self.arbiter = lab.the_arbiter

    def step(self):
        """Cause one fault."""
        draws = (
            (self.partition, 5),
            (self.heal, 2),
            (self.block_arbiter, 5),
            (self.restart_arbiter, 2),
            (self.freeze_arbiter, 1),
            (self.restart_device, 4),
            (self.restart_node, 1),
        )
        self.random.choices([what for what, _ in draws], [weight for _, weight in draws])[0]()
        pause_ms(self.random.choice(_PAUSES_MS))

    def node(self):
        return self.random.choice(list(self.cluster.nodes))

    def partition(self):
        ids = list(self.cluster.nodes)
        self.random.shuffle(ids)
        at = self.random.randrange(1, len(ids))
        self.cluster.partition(sorted(ids[:at]), sorted(ids[at:]))

    def heal(self):
        self.cluster.heal()

    def block_arbiter(self):
        node = self.node()
        self.cluster.block_arbiter(node)
        pause_ms(self.random.choice(_PAUSES_MS))
        if self.random.random() < 0.7:
            self.cluster.heal_arbiter(node)

    def restart_arbiter(self):
        if self.random.random() < 0.5:
            self.arbiter.kill()
        else:
            self.arbiter.stop()
        pause_ms(self.random.choice(_PAUSES_MS))
        self.arbiter.start()

    def freeze_arbiter(self):
        self.arbiter.freeze()
        pause_ms(self.random.choice(_PAUSES_MS))
        self.arbiter.thaw()

    def restart_device(self):
        node = self.cluster.nodes[self.node()]
        node.kill_device()
        pause_ms(self.random.choice(_PAUSES_MS))
        node.start_device()

    def restart_node(self):
        node = self.cluster.nodes[self.node()]
        node.kill()
        pause_ms(self.random.choice(_PAUSES_MS))
        node.start()


@pytest.mark.mixes(*ANY_NODES)
@pytest.mark.parametrize("seed", _SEEDS)
@pytest.mark.parametrize(
    "algorithm, nodes", [pytest.param("ffsplit", 2, marks=pytest.mark.ci), ("lms", 2), ("ffsplit", 4), ("lms", 4)]
)
def test_chaos__random_faults_never_cause_split_brain(lab, seed, algorithm, nodes):
    """Random partitions, kills, restarts and pauses are drawn from the seed; then everything is repaired."""
    lab.arbiter()
    cluster = lab.cluster(nodes=nodes, algorithm=algorithm)
    # With majorities, lost arbiters and dying devices mixed, there is no bound for frozen beliefs.
    lab.frozen_allowed_ms = 60000
    chaos = _Chaos(lab, cluster, seed)
    for _ in range(_STEPS):
        chaos.step()
    cluster.heal()
    for node in cluster.nodes.values():
        if not node.device.running:
            node.start_device()
    cluster.wait_all()
