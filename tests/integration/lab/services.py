# SPDX-License-Identifier: BSD-3-Clause
"""An administrator's own services probe, and waiting for what the weights lead to."""

from __future__ import annotations

from . import admin, our_device
from .arbiter import Arbiter
from .cluster import Cluster, Node
from .wait import Failure, wait_for

PRIMARY, PRIORITY = 10**7, 10**9  # the upper steps of a weight
WAIT_S = 60
FOLLOWS = "In a tie, the arbiter votes for the side that runs the services."


def set_probe(node: Node, script: str) -> None:
    """After `doctor.own_etc`."""
    new = admin.root(node, "/etc/quorate/new")
    new.write_text(f"#!/bin/sh\n{script}\n", encoding="ascii")
    new.chmod(0o755)
    new.replace(new.with_name("services-probe"))


def set_weight(node: Node, weight: int) -> None:
    set_probe(node, f"""echo '{{"weight": {weight}}}'""")


def wait_weight(node: Node, weight: int | None) -> None:
    """Until the device has measured it. None stands for unknown."""
    wait_for(f"weight {weight} on n{node.id}", lambda: our_device.status(node).get("weight", -1) == weight, WAIT_S)


def wait_weights(cluster: Cluster, *weights: int | None) -> None:
    for node, weight in zip(cluster.nodes.values(), weights, strict=True):
        wait_weight(node, weight)


def wait_says(node: Node | Arbiter, *phrases: str, command: str = "status") -> str:
    """Until `quorate` says all these, however it wraps them. Returns its text."""
    seen = []

    def says():
        seen[:] = [" ".join(admin.quorate(node, *command.split(), status=None).out.split())]
        return all(phrase in seen[0] for phrase in phrases)

    try:
        wait_for(f"quorate {command} on {node.host.name} to say {phrases}", says, WAIT_S)
    except Failure as failure:
        raise Failure(f"{failure}; it says {seen}") from None
    node.lab.note(f"{node.host.name}: {seen[0]}")
    return seen[0]
