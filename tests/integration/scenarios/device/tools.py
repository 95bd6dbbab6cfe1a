# SPDX-License-Identifier: BSD-3-Clause
"""corosync-qdevice-tool: ours and upstream's, against either device: same text, same exit statuses; JSON."""

import json
import re

import pytest

from lab import tooltext
from lab.programs import program
from lab.our_device import our_cluster
from lab.wait import wait_for

from .. import ANY_CORE

_QUERIES = (("-s",), ("-s", "-v"), ("-sv",))
_OURS_ONLY = ("Echo interval", "Vote lease", "Vote lease left", "Without arbiter", "Arbiter address", "Vote")


def _tool(node, flavour, *options):
    return node.host.run([program("corosync-qdevice-tool", flavour), *options], env={"LC_ALL": "C"})


def _shape(text):
    """Text with everything masked that differs between two moments."""
    text = re.sub(r"(Ring ID:\t+)\S+", r"\1RING", text)
    text = re.sub(r"(Connect timeout:\t+)\d+", r"\1N", text)  # ours is longer on purpose
    text = re.sub(r"(Vote lease left:\t+)\d+", r"\1N", text)
    text = re.sub(r"(Arbiter address:\t+\S+):\d+", r"\1:PORT", text)
    return re.sub(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d", "TIME", text)


def _wait_settled(node):
    """Wait until the device has heard the arbiter and casts its vote: the node may be quorate without it."""
    signs = ("Echo reply received", "Poll timer running:\tYes (cast vote)")

    def settled():
        text = _tool(node, "upstream", "-s", "-v").out
        return all(sign in text for sign in signs)

    wait_for("a device that casts a vote and has had an echo answered", settled, 10)


@pytest.mark.mixes(*ANY_CORE)
def test_device_tools_crossed__ours_and_upstreams_print_the_same_with_either_device(lab):
    """Both tools with both devices: each device gives both tools the same answer, and ours answers with all lines of
    upstream's, in its order and with its words; verbose text has additional lines."""
    lab.arbiter("upstream", ["-s", "req"])
    lab.device_flavour = "upstream"
    cluster = lab.cluster(timeout_ms=2000)  # the upstream device then polls every second, as ours does with any timeout
    node = cluster.nodes[1]
    _wait_settled(node)
    wanted = {query: _tool(node, "upstream", *query) for query in _QUERIES}
    for query, answer in wanted.items():
        ours = _tool(node, "ours", *query)
        assert (ours.status, _shape(ours.out)) == (
            answer.status,
            _shape(answer.out),
        ), f"our tool, upstream device, {query}"
    assert _tool(node, "ours", "-s", "--format=json").status == 4, "JSON asked of the upstream device"
    lab.device_flavour = "ours"
    for each in cluster.nodes.values():
        assert each.device.stop() == 0, "exit status of the upstream device"
        each.start_device()
    cluster.wait_all()
    _wait_settled(node)
    for query, answer in wanted.items():
        upstream, ours = _tool(node, "upstream", *query), _tool(node, "ours", *query)
        assert (ours.status, _shape(ours.out)) == (
            upstream.status,
            _shape(upstream.out),
        ), f"our device, both tools, {query}"
        lines = [line for line in _shape(upstream.out).splitlines() if line.split(":")[0] not in _OURS_ONLY]
        assert "\n".join(lines) == _shape(answer.out).rstrip("\n"), f"our device's text, {query}"
    fields = tooltext.fields(_tool(node, "upstream", "-s", "-v").out)
    for name, value in {
        "Model": "Net",
        "Node ID": "1",
        "Algorithm": "Fifty-Fifty split",
        "State": "Connected",
        "HB interval": "1600ms",
        "Quorate": "Yes",
        "TLS": "Supported",
        "TLS active": "Yes (client certificate sent)",
    }.items():
        assert fields.get(name) == value, name


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_device_tool_json__says_why_the_node_has_the_vote_or_not(lab):
    """The JSON status says what the text says, and more: timing, lease, and in one sentence why there is, or is not, a
    vote, on both sides of a split and without an arbiter."""
    arbiter, cluster = our_cluster(lab, tie_breaker="highest")
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    found = {i: json.loads(_tool(cluster.nodes[i], "ours", "-s", "--format=json").out) for i in (1, 2)}
    for i, (cast, verdict) in {1: ("no", "NACK"), 2: ("yes", "ACK")}.items():
        one = found[i]
        assert (one["node_id"], one["cluster"], one["algorithm"]) == (i, "alpha", "ffsplit"), "who it is"
        assert (one["vote"]["cast"], one["vote"]["verdict"]) == (cast, verdict), f"vote of node {i}"
        assert "ffsplit: 1 against 1" in one["vote"]["why"], f"the arbiter's reason: {one['vote']['why']}"
        assert (one["members"], one["quorate"]) == ([i], i == 2), f"members and quorum of node {i}"
        assert [entry["node_id"] for entry in one["configured_nodes"]] == [1, 2], "configured nodes"
        assert (one["arbiter"]["state"], one["arbiter"]["tls_active"], one["arbiter"]["honours_leases"]) == (
            "connected",
            True,
            True,
        ), "arbiter"
        assert (one["timing"]["heartbeat_ms"], one["timing"]["lease_ms"]) == (4000, 5500), "timing"
    assert 0 < found[2]["vote"]["lease_left_ms"] <= 5500, "what is left of the lease"
    arbiter.kill()
    wait_for(
        "the grant that still holds",
        lambda: "its grant still holds" in _tool(cluster.nodes[2], "ours", "-s", "-v").out,
        4,
    )
    wait_for("no arbiter", lambda: "no arbiter can be reached" in _tool(cluster.nodes[2], "ours", "-s", "-v").out, 15)


@pytest.mark.mixes(*ANY_CORE)
def test_device_tool_exits__with_the_same_statuses_as_upstreams(lab):
    """No device, a dead device's socket, usage errors: our tool has the upstream tool's exit status and cause; each
    tool shuts down the other flavour's device."""
    lab.arbiter("ours")
    cluster = lab.cluster()
    node = cluster.nodes[1]

    def compare(when):
        for case in (("-s",), ("-H",), (), ("-h",), ("-Z",), ("-p",), ("-s", "-p", ""), ("-s", "-p", "/" + "x" * 120)):
            wanted, got = _tool(node, "upstream", *case), _tool(node, "ours", *case)
            assert got.status == wanted.status, f"exit status of {case} {when}"
            if wanted.status != 1:
                assert got.out == wanted.out, f"output of {case} {when}"
                assert got.err.split(": ")[-1] == wanted.err.split(": ")[-1], f"cause of {case} {when}"

    node.kill_device()
    compare("after a crash")
    assert _tool(node, "ours", "-s").status == 3, "exit status without a device"
    told = _tool(node, "ours", "--help")
    assert told.status == 0 and "--format" in told.out and not told.err, f"--help: {told}"
    for device, tool in (("ours", "upstream"), ("upstream", "ours"), ("ours", "ours")):
        lab.device_flavour = device
        node.start_device()
        cluster.wait_all()
        options = ["--format=json"] if tool == "ours" else []
        assert _tool(node, tool, "-H", *options).status == 0, f"the {tool} tool shuts the {device} device down"
        assert node.device.wait(10) == 0, f"exit status of the {device} device"
    compare("without a device")
