# SPDX-License-Identifier: BSD-3-Clause
"""A cluster has more nodes than the arbiter allows."""

import pytest

from lab.our_device import status
from lab.wait import wait_for


@pytest.mark.ci
def test_too_many_nodes__device_and_arbiter_name_the_limit(lab):
    """The limit is lowered to one node, which is the same as a 129th node by default."""
    arbiter = lab.arbiter(options=["-S", "max_nodes_per_cluster=1"])
    node = lab.cluster(wait=False).nodes[1]
    wait_for("the limit in the status", lambda: "max_nodes=1" in status(node).get("vote", {}).get("cause", ""), 30)
    assert "it allows at most 1 nodes in a cluster: raise max_nodes_per_cluster" in node.device.text()
    assert "max_nodes_per_cluster" in arbiter.log
