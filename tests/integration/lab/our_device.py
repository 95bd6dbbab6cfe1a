# SPDX-License-Identifier: BSD-3-Clause
"""Helpers for clusters with our device: reading its JSON status, and finding its helper processes."""

from __future__ import annotations

import json
import pathlib
from collections.abc import Callable, Sequence
from typing import Any

from .arbiter import Arbiter
from .bad_line import BadLine
from .cluster import TOLERANCE_MS, Cluster, Lab, Node
from .wait import Failure, check, now_ns, poll_pause, wait_for
from .watch import quorate_ms

NOISE_MS = 50
"""Measurement error of two notifications that travel through two corosyncs and two watchers."""

HOLD_MS = 200
"""Longest time between the end of the lease, or of the device, and the voter's NO."""

DEFAULT_LEASE_MS = 5500
"""The lease of two nodes with default timeouts."""


def our_cluster(
    lab: Lab, arbiter: str = "ours", wait: bool = True, start: bool = True, **config: Any
) -> tuple[Arbiter, Cluster]:
    """A cluster whose nodes run our device, with an arbiter of that flavour; (arbiter, cluster). The arbiter
    has been running for long: otherwise its startup grace period would be the longest part of every scenario."""
    lab.device_flavour = "ours"
    the_arbiter = lab.arbiter(arbiter)
    the_arbiter.know_all()
    return the_arbiter, lab.cluster(wait=wait, start=start, **config)


def wan(
    lab: Lab, arbiter: str = "ours", delay_ms: float = 25, seeds: Sequence[int] = (1, 2), **config: Any
) -> tuple[Arbiter, Cluster, dict[int, BadLine]]:
    """A cluster at default times, each node with its own bad line to the arbiter; settled; (arbiter, cluster, {node id:
    line}). The lines lose nothing yet; `seeds` determine which frames they will lose."""
    the_arbiter, cluster = our_cluster(lab, arbiter, start=False, **config)
    lines = cluster.bad_lines(delay_ms, seeds)
    cluster.start()
    cluster.wait_all()
    return the_arbiter, cluster, lines


def leases_ended(node: Node) -> int:
    """How often the device has withdrawn its vote because the arbiter seemed silent."""
    return node.device.text().count("the vote's lease has expired")


def reconnections(node: Node) -> int:
    """How often the device has reconnected."""
    return node.device.text().count(": connected over TLS") - 1


def split(cluster: Cluster, holder: int, other: int) -> int:
    """Partition two nodes; from here on `holder` depends on the arbiter's vote. Returns the time of the partition."""
    start = now_ns()
    cluster.partition([holder], [other])
    cluster.wait_quorate([holder], not_quorate=[other])
    cluster.check_quorate_since([holder], start)
    return start


def split_brain_ms(lab: Lab) -> float:
    """Returns the longest time for which two nodes were quorate apart, or 0 if the busy machine explains all of it.

    All scenarios share the processors, so one core may notice a partition a time slice (100 ms) later than another.
    Until then it counts every node, whatever the arbiter does ("Detection" in docs/design/safety.md). That may last for
    TOLERANCE_MS, and anything else only for NOISE_MS. The scenario's report shows the full time.
    """
    worst_ms = max((overlap.ms for overlap in lab.contradictions(relapses=False)), default=0)
    if worst_ms > TOLERANCE_MS:
        return worst_ms
    if any(overlap.ms > NOISE_MS for overlap in lab.contradictions(relapses=False, whole=False)):
        return worst_ms
    return 0


def check_no_overlap(lab: Lab) -> None:
    """Check that two nodes never believed in quorum apart, frozen beliefs included."""
    worst_ms = split_brain_ms(lab)
    check(worst_ms == 0, f"both quorate apart for {worst_ms:.0f} ms")


def lost_after_ms(cluster: Cluster, node_id: int, start_ns: int) -> float:
    """For how long after `start_ns` the node, which is not quorate now, was still quorate."""
    return quorate_ms(cluster.nodes[node_id].watch.update(), start_ns, now_ns())


def status(node: Node) -> dict[str, Any]:
    """The device's status as JSON; {} while it does not answer."""
    result = node.device_tool("-s", "--format=json")
    return json.loads(result.out) if result.status == 0 else {}


def wait_cast(node: Node, cast: str, deadline_s: float = 20) -> None:
    """Wait until the device casts "yes", "no" or "nothing"."""
    wait_for(
        f"device of node {node.id} to cast {cast}", lambda: status(node).get("vote", {}).get("cast") == cast, deadline_s
    )


def wait_attached(node: Node, deadline_s: float = 20) -> None:
    """Wait until the device is connected to its arbiter and has a verdict."""

    def attached():
        found = status(node)
        return found and found["arbiter"]["state"] == "connected" and found["vote"]["verdict"] != "none"

    wait_for(f"device of node {node.id} with a verdict", attached, deadline_s)


def without_arbiter(node: Node) -> dict[str, Any]:
    """The object "without_arbiter" of the device's status; {} while it does not answer."""
    return status(node).get("without_arbiter", {})


def wait_agreed(cluster: Cluster, deadline_s: float = 30) -> None:
    """Wait until both nodes know that the one that is left alone will get an extended lease."""
    wait_for(
        "the agreement on an extended lease",
        lambda: all(without_arbiter(node).get("available") for node in cluster.nodes.values()),
        deadline_s,
    )


def wait_extended(node: Node, deadline_s: float = 30) -> None:
    """Wait until the node holds an extended lease."""
    wait_for(f"an extended lease for node {node.id}", lambda: without_arbiter(node).get("extended_lease"), deadline_s)
    node.lab.note(f"node {node.id} holds an extended lease")


def always_quorate(
    cluster: Cluster, node_id: int, what: str, condition: Callable[[], object], deadline_s: float = 20
) -> None:
    """Wait for a condition; the node must be quorate all the time."""
    start = now_ns()
    wait_for(what, condition, deadline_s)
    cluster.check_quorate_since([node_id], start)


def reload(cluster: Cluster, *ids: int) -> None:
    """Write the changed configuration on all nodes, and make corosync read it on these (default: all, one by one)."""
    for node in cluster.nodes.values():
        cluster.write_config(node)
    for i in ids or cluster.nodes:
        cluster.nodes[i].reload()
    cluster.lab.note("configuration reloaded")


# ---- processes ----


def _read(path: str | pathlib.Path) -> bytes:
    try:
        return pathlib.Path(path).read_bytes()
    except (FileNotFoundError, ProcessLookupError):
        return b""


def _stat(pid: int | str) -> tuple[str, str, int] | None:
    """(name, state, parent) of a process, or None."""
    text = _read(f"/proc/{pid}/stat").decode(errors="replace")
    if not text:
        return None
    name = text[text.index("(") + 1 : text.rindex(")")]
    fields = text[text.rindex(")") + 2 :].split()
    return name, fields[0], int(fields[1])


def processes() -> dict[int, tuple[str, str, int]]:
    """{pid: (name, state, parent)} of the sandbox."""
    found = {int(path.name): _stat(path.name) for path in pathlib.Path("/proc").iterdir() if path.name.isdigit()}
    return {pid: stat for pid, stat in found.items() if stat}


def helper(node: Node, name: str) -> int | None:
    """Pid of the device's child of that name, such as "qdevice-voter"; None if there is none."""
    for pid, (found, state, parent) in processes().items():
        if parent == node.device.pid and found == name and state != "Z":
            return pid
    return None


def zombies(node: Node) -> list[int]:
    """Zombie children of the device."""
    return [pid for pid, (_, state, parent) in processes().items() if parent == node.device.pid and state == "Z"]


def running_with(marker: str) -> list[int]:
    """Pids of living processes with this text in their command line."""
    return [
        pid
        for pid, (_, state, _) in processes().items()
        if state != "Z" and marker.encode() in _read(f"/proc/{pid}/cmdline")
    ]


def watch_for(what: str, bad: Callable[[], object], duration_s: float) -> None:
    """For this long `bad()` must stay false (time itself is tested here)."""
    end = now_ns() + int(duration_s * 1e9)
    while now_ns() < end:
        found = bad()
        if found:
            raise Failure(f"{what}: {found}")
        poll_pause()
