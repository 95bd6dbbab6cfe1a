# SPDX-License-Identifier: BSD-3-Clause
"""corosync ignores or rewrites some keys of corosync.conf. quorate must not take that for an edit."""

import json

import pytest

from lab import admin
from lab.doctor import quorate
from lab.wait import wait_for

from .. import ANY_CORE, mark_some

# For each file: the number of nodes, the lines that follow a line of the usual file, and a real edit with its evidence.
_FILES = {
    "keys": (
        2,
        {
            "version: 2": "knet_compression_level: -01; ip_dscp: af11; token: +04000; Token: 5; empty:; linknumber: 1;"
            "interface {; Bindnetaddr: 10.1.0.0; ringnumber: 1; knet_pong_count: 3; knet_unknown: 1;"
            "unknown {; linknumber: 1; ttl: 7; }; member {; memberaddr: 10.1.0.1; }; }",
            "name: n1": "ringnumber: 0; memberaddr: 10.1.0.1",
            "nodelist {": "local_node_pos: 1; node {; rack: 1; }; }; nodelist {",
        },
        ("level: -01", "level: -2", "knet_compression_level is -2 in the file, and -1 in corosync"),
    ),
    "broadcast": (
        2,
        {
            "transport: knet": "transport: udp; interface {; broadcast: yes; mcastaddr: 239.1.1.1; }",
            "name: n2": "nodeid: 0",
        },
        ("broadcast: yes", "broadcast: no", "totem.interface.0.broadcast is no in the file"),
    ),
    "odd_votes": (
        3,
        {"provider: corosync_votequorum": "auto_tie_breaker: 1"},
        ("breaker: 1", "breaker: 1\nwait_for_all: 1", "quorum.wait_for_all is 1 in the file"),
    ),
    "unequal_votes": (
        3,
        {"provider: corosync_votequorum": "last_man_standing: 1", "name: n1": "quorum_votes: 2"},
        ("standing: 1", "standing: 1\nauto_tie_breaker: 1", "quorum.auto_tie_breaker is 1 in the file"),
    ),
    "named_tie_breaker": (
        2,
        {"provider: corosync_votequorum": "auto_tie_breaker: 1; auto_tie_breaker_node: n1"},
        ("breaker_node: n1", "breaker_node: 1", "quorum.auto_tie_breaker"),
    ),
}
_NEED_RESTART = ("odd_votes", "unequal_votes", "named_tie_breaker")


def _differences(node):
    """Asks for the status, because the doctor would listen for the missing nodes."""
    findings = json.loads(quorate(node, "status", "--format=json").out)["findings"]
    return "".join(
        f"{one['what']} {one['evidence']}" for one in findings if one["name"] in ("file_not_read", "corosync")
    )


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("name", mark_some(_FILES, pytest.mark.ci, "keys", "odd_votes"))
def test_doctor_odd_file__only_a_real_edit_is_reported(lab, name):
    """corosync starts with the file, and reloads it. Then the file is edited."""
    nodes, additions, (old, new, evidence) = _FILES[name]
    node = lab.cluster(start=False, device=False, nodes=nodes).nodes[1]
    text = admin.conf(node)
    for line, more in additions.items():
        assert line in text
        text = text.replace(line, f"{line};{more}".replace(";", "\n"))
    admin.write_conf([node], text)
    node.start_corosync()
    wait_for("corosync", lambda: node.watch.update().connected and node.rings_formed(), 30)
    assert _differences(node) == ""
    node.reload()
    assert _differences(node) == "", "after a reload"

    admin.write_conf([node], text.replace(old, new))
    assert evidence in _differences(node)
    if name in _NEED_RESTART:
        node.reload()
        assert evidence in _differences(node)
