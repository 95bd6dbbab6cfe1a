# SPDX-License-Identifier: BSD-3-Clause
"""A core hangs (SIGSTOP) while its device keeps running: the healthy nodes go on, or take over, whatever the core and
device."""

import pytest

from lab.wait import now_ns

from .. import ANY_MIX


@pytest.mark.mixes(*ANY_MIX)
@pytest.mark.parametrize(
    "algorithm, nodes, hung", [("ffsplit", 2, 1), ("ffsplit", 2, 2), ("lms", 2, 1), ("lms", 3, 1), ("lms", 3, 3)]
)
def test_hung_core__other_nodes_keep_quorum(lab, algorithm, nodes, hung):
    """The core of node `hung` hangs; the others keep quorum, and all have it again when the core continues."""
    lab.arbiter()
    cluster = lab.cluster(algorithm=algorithm, nodes=nodes)
    healthy = [i for i in cluster.nodes if i != hung]
    start = now_ns()
    cluster.nodes[hung].hang_corosync()
    cluster.wait_quorate(healthy)
    cluster.hold("a core hangs", healthy, 8)
    cluster.check_quorate_since(healthy, start)
    cluster.nodes[hung].wake_corosync()
    cluster.wait_all()


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_hung_core_of_holder__other_node_takes_over(lab):
    """Two nodes split, the holder's core hangs: the other takes over. When it continues, the former holder no longer
    has the vote."""
    lab.arbiter()
    cluster = lab.cluster()
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.nodes[1].hang_corosync()
    cluster.wait_quorate([2])
    cluster.nodes[1].wake_corosync()
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    cluster.hold("the core goes on", [2], 1)
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_MIX)
def test_hung_core_in_losing_partition__winners_keep_quorum(lab):
    """Four nodes split two and two; a core in the partition without the vote hangs: the other partition does not
    notice."""
    lab.arbiter()
    cluster = lab.cluster(nodes=4)
    cluster.partition([1, 2], [3, 4])
    cluster.wait_quorate([1, 2], not_quorate=[3, 4])
    start = now_ns()
    cluster.nodes[4].hang_corosync()
    cluster.hold("a core of the other partition hangs", [1, 2], 15)
    cluster.check_quorate_since([1, 2], start)
    cluster.nodes[4].wake_corosync()
    cluster.heal()
    cluster.wait_all()
