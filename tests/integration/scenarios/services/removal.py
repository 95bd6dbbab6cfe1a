# SPDX-License-Identifier: BSD-3-Clause
"""Removes a node from a cluster with Pacemaker, as in docs/howto/nodes.md."""

import pytest

from lab import admin, doctor, pacemaker
from lab.admin import Site
from lab.pacemaker import FENCE_DEVICE, PLAIN, Pacemaker, tool
from lab.wait import wait_for


def _forgets(node, name):
    """One round of the guide's loop. crm_node exits without waiting for the controller, which may miss the request."""
    tool(node, "crm_node", "--force", "-R", name)
    return f" {name} " not in tool(node, "crm_node", "-l")


@pytest.mark.ci
def test_services_remove_node__doctor_names_it_until_pacemaker_has_forgotten_it(lab):
    """After the recipe, db starts again after a full stop, although fencing is on and n3 could not be fenced."""
    site = Site(lab, nodes=3)
    for node in site.nodes:
        pacemaker.add_fence_agent(node, 0)
    options = {"stonith-enabled": "true", "startup-fencing": "true", "dc-deadtime": "20s"}
    manager = Pacemaker(site.cluster, 1, PLAIN + FENCE_DEVICE, options)
    manager.daemons.pop(3).stop(pacemaker.WAIT_S)
    site.nodes[2].stop_corosync()
    site.list_nodes(2)
    for node in site.nodes:
        doctor.wait_finding(node, "leftover_node", "crm_node --force -R n3")
    for node in site.nodes:
        wait_for(f"n{node.id} to forget n3", lambda node=node: _forgets(node, "n3"), pacemaker.WAIT_S)
    for node in site.nodes:
        doctor.wait_gone(node, "leftover_node")

    for node in reversed(site.nodes):
        manager.daemons[node.id].stop(pacemaker.WAIT_S)
    for node in site.nodes:
        node.stop_corosync()
    assert not manager.runs_on(1), "db has stopped"
    for node in site.nodes:
        admin.boot(node)
        pacemaker.start(node)
    manager.wait_settled(1, [1, 2])
    assert "n3" not in tool(site.nodes[0], "crm_node", "--list")
