# SPDX-License-Identifier: BSD-3-Clause
"""cmap keys that take effect when they are changed, and nodes with different configuration versions."""

import re

import pytest

from lab.wait import now_ns, wait_for

from .. import OUR_CORE
from .twins import Follower

SETTLED_S = 20
NOBODY = "65534"


def _cmapctl(node, *options):
    return node.host.run(["/usr/sbin/corosync-cmapctl", *options])


def _set(node, key, kind, value):
    result = _cmapctl(node, "-s", key, kind, value)
    assert result.status == 0, f"set {key}: {result}"


def _wait_value(node, key, value):
    wait_for(
        f"{key} to be {value} on node {node.id}",
        lambda: _cmapctl(node, "-g", key).out.rstrip("\n").endswith(f" = {value}"),
        SETTLED_S,
    )


def _wait_logged(node, words):
    wait_for(f"{words!r} in the log of node {node.id}", lambda: words in node.corosync.text(), SETTLED_S)


def _ring_id(node):
    out = node.host.run(["/usr/sbin/corosync-quorumtool", "-s"]).out
    return next(line for line in out.splitlines() if line.startswith("Ring ID:"))


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_keys_take_effect(lab):
    """Keys that a client sets take effect at once on our core: timers, version, transport, logging, access, a new ring,
    and the end of waiting while a tracker is watching."""
    cluster = lab.cluster(nodes=2, device=False, cores={1: "ours", 2: "upstream"})
    one = cluster.nodes[1]

    _set(one, "totem.token", "u32", "1500")
    _wait_value(one, "runtime.config.totem.token", "1500")
    _set(one, "totem.token", "u32", "1")
    _wait_logged(one, "the ring keeps its settings")
    _wait_value(one, "runtime.config.totem.token", "1500")

    _set(one, "totem.config_version", "u64", "9")
    for node in cluster.nodes.values():
        _wait_value(node, "runtime.members.1.config_version", "9")

    _set(one, "totem.token", "u32", "1500")
    _set(one, "totem.knet_mtu", "u32", "1200")
    _wait_logged(one, "MTU manually set to: 1200")

    assert " debug " not in one.corosync.text(), "debug messages though nobody wants them"
    _set(one, "logging.debug", "str", "on")
    _set(one, "totem.knet_mtu", "u32", "0")
    _wait_logged(one, " debug   [KNET  ] ")

    ask = [
        "/usr/bin/setpriv",
        "--reuid",
        NOBODY,
        "--regid",
        NOBODY,
        "--clear-groups",
        "/usr/sbin/corosync-cmapctl",
        "-g",
        "totem.version",
    ]
    assert one.host.run(ask).status != 0, "an unauthorised user is let in"
    _set(one, f"uidgid.uid.{NOBODY}", "u8", "1")
    result = one.host.run(ask)
    assert result.status == 0, f"an admitted user is refused: {result}"

    before = _ring_id(one)
    _set(one, "runtime.force_gather", "str", "yes")
    wait_for("another ring", lambda: _ring_id(one) != before, SETTLED_S)
    _wait_value(one, "runtime.force_gather", "no")
    cluster.wait_all()

    # A tracker is told of the change, and then of the reset.
    tracker = Follower(one, "cmapctl", "-T", "quorum.").marked(one, "quorum.mark")
    _set(one, "quorum.cancel_wait_for_all", "u8", "1")
    _wait_value(one, "quorum.cancel_wait_for_all", "0")
    tracker.printed(1, "quorum.cancel_wait_for_all (u8) = 1")
    tracker.printed(1, "quorum.cancel_wait_for_all (u8) = 0")
    tracker.end()
    cluster.wait_all()


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("letters", ["op", "po", "oo"])
def test_core_older_configuration__joining_node_says_so_and_exits(lab, letters):
    """Node 1 has a lower config_version than the cluster that it joins. It says so and leaves."""
    cores = {i + 1: {"o": "ours", "p": "upstream"}[letter] for i, letter in enumerate(letters)}
    cluster = lab.cluster(nodes=2, device=False, cores=cores, start=False)
    for node in cluster.nodes.values():
        path = node.host.path("etc", "corosync.conf")
        text = path.read_text(encoding="ascii")
        path.write_text(
            text.replace("version: 2\n", f"version: 2\n    config_version: {node.id + 2}\n", 1), encoding="ascii"
        )
    one, two = cluster.nodes[1], cluster.nodes[2]
    two.start_corosync()
    _wait_value(two, "runtime.members.2.status", "joined")
    one.start_corosync()
    status = one.corosync.wait(SETTLED_S)
    one.watch.update().died(now_ns())
    assert status == 0, f"it ends with status {status}"
    assert re.search(r"config.version\D+(3\D+4|4\D+3)\b", one.corosync.text()), one.corosync.text()
    _wait_value(two, "runtime.members.1.config_version", "3")
    _wait_value(two, "runtime.members.1.status", "left")
    assert two.corosync.running, "the newer one has ended too"
