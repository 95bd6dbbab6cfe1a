# SPDX-License-Identifier: BSD-3-Clause
"""Our tools with upstream's daemon, and upstream's with ours, must give the same output and exit status."""

import json

import pytest

from lab import tooltext
from lab.admin import quorate
from lab.programs import program
from lab.wait import Failure, wait_for

from .. import ANY_MIX, ANY_NODES

_QUERIES = (
    ("-s",),
    ("-s", "-v"),
    ("-l",),
    ("-l", "-v"),
    ("-l", "-c", "alpha"),
    ("-l", "-v", "-c", "alpha"),
    ("-l", "-c", "nosuch"),
    ("-l", "-c", ""),
)

_RAW_REQUESTS = (
    b"\n",
    b"nonsense\n",
    b"STATUS\n",
    b"status verbose\n",
    b"status \t verbose junk\n",
    b'list cluster "alpha"\n',
    b'list verbose cluster "al"pha\n',
    b"list cluster nosuch\n",
    b"list junk verbose\n",
    b'list cluster ""\n',
    b"  status\r\nshutdown\n",
    b"list cluster alpha" + b" " * (4095 - 18) + b"\n",
)


def _answers(arbiter, tool):
    """{query: (status, shape of stdout)} for all queries with one tool. On stderr ours may say more."""
    answers = {}
    for query in _QUERIES:
        result = arbiter.tool(*query, flavour=tool)
        answers[query] = (result.status, tooltext.shape(result.out))
    return answers


def _compare(wanted, got, what):
    for key, value in wanted.items():
        assert got[key] == value, f"{what}, {key}"


def _without_additions(wanted, got):
    """`got` without our additional lines, if it has all of `wanted` in the same order; else `got` unchanged."""
    lines = iter(got.splitlines(keepends=True))
    return wanted if all(line in lines for line in wanted.splitlines(keepends=True)) else got


def _compare_daemons(wanted, got, what):
    """Compare answers to the same tool: verbose text may have additional lines of ours, all else must be equal."""
    for key, (status, out) in wanted.items():
        got_status, got_out = got[key]
        if "-v" in key:
            got_out = _without_additions(out, got_out)
        assert (got_status, got_out) == (status, out), f"{what}, {key}"


def _in_split(cluster):
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.wait_votes({1: "ACK", 2: "NACK"})


@pytest.mark.ci
@pytest.mark.mixes(*ANY_NODES)
def test_tools_crossed__ours_and_upstreams_print_the_same_with_either_arbiter(lab):
    """All four pairs of daemon and tool, before and during a split: text has the same shape line by line, the same exit
    status, and pcs can parse it."""
    arbiter = lab.arbiter("upstream", ["-s", "req"])
    cluster = lab.cluster()
    whole = _answers(arbiter, "upstream")
    _compare(whole, _answers(arbiter, "ours"), "our tool, upstream daemon, whole")
    _in_split(cluster)
    split = _answers(arbiter, "upstream")
    _compare(split, _answers(arbiter, "ours"), "our tool, upstream daemon, split")
    arbiter.stop()
    arbiter.start("ours")
    cluster.wait_quorate([1], not_quorate=[2])
    cluster.wait_votes({1: "ACK", 2: "NACK"})
    for tool in ("upstream", "ours"):
        _compare_daemons(split, _answers(arbiter, tool), f"{tool} tool, our daemon, split")
    cluster.heal()
    cluster.wait_all()
    for tool in ("upstream", "ours"):
        _compare_daemons(whole, _answers(arbiter, tool), f"{tool} tool, our daemon, whole")
    parsed = tooltext.clusters(arbiter.tool("-l", "-v", flavour="upstream").out)
    assert sorted(parsed["alpha"]["nodes"]) == [1, 2], "nodes as pcs would read them"


def test_tool_without_daemon__fails_like_upstreams(lab):
    """No daemon, a dead daemon's socket, usage errors: our tool has the upstream tool's words and exit status."""
    arbiter = lab.arbiter("upstream", start=False)
    cases = [("-s",), ("-l",), ("-H",), (), ("-h",), ("-Z",), ("-c",), ("-s", "-p", ""), ("-s", "-p", "/" + "x" * 120)]

    def compare(when):
        for case in cases:
            wanted = arbiter.tool(*case, flavour="upstream")
            got = arbiter.tool(*case, flavour="ours")
            assert got.status == wanted.status, f"exit status of {case} {when}"
            if wanted.status != 1:
                assert (got.out, got.err) == (wanted.out, wanted.err), f"words of {case} {when}"

    compare("without a daemon")
    assert arbiter.tool("-s", flavour="ours").status == 3, "exit status without a daemon"
    told = arbiter.tool("--help", flavour="ours")
    assert told.status == 0 and "--format" in told.out and not told.err, f"--help: {told}"
    arbiter.start()
    arbiter.kill()
    compare("after a crash")


@pytest.mark.mixes(*ANY_NODES)
def test_socket_requests__get_the_same_answers_as_from_upstream(lab):
    """Raw requests on the local socket, including odd ones: both daemons give the same answers."""
    arbiter = lab.arbiter("upstream", ["-s", "req"])
    cluster = lab.cluster()

    def answers():
        return {request: tooltext.shape(arbiter.ask(request).decode()) for request in _RAW_REQUESTS}

    wanted = answers()
    too_long = b"x" * 4096 + b"\n"
    assert arbiter.ask(too_long) == b"", "upstream daemon's answer to a request that is too long"
    arbiter.stop()
    arbiter.start("ours")
    cluster.wait_all()
    for request, answer in answers().items():
        if b"verbose" in request:
            answer = _without_additions(wanted[request], answer)
        assert answer == wanted[request], f"our daemon, {request}"
    assert arbiter.ask(too_long) == b"", "our daemon's answer to a request that is too long"
    assert arbiter.tool("-s").status == 0, "status afterwards"


def test_crossed_shutdown__our_tool_stops_upstreams_arbiter_and_vice_versa(lab):
    """Each tool shuts down the other flavour's daemon: exit status 0 on both sides, the socket is gone."""
    arbiter = lab.arbiter("upstream")
    for daemon, tool in (("upstream", "ours"), ("ours", "upstream"), ("ours", "ours")):
        if not arbiter.process.running:
            arbiter.start(daemon)
        arbiter.shut_down(tool)
        result = arbiter.tool("-s", flavour=tool)
        assert result.status == 3, "status of a daemon that is down"
        assert "No such file or directory" in result.err, f"socket gone: {result.err}"


@pytest.mark.ci
@pytest.mark.mixes(*ANY_NODES)
def test_json_and_decisions__tool_shows_votes_and_their_reasons(lab):
    """What the text leaves out: reasons, effective votes, partitions and certificates as JSON, and the decisions."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(tie_breaker="highest")
    cluster.partition([1], [2])
    cluster.wait_quorate([2], not_quorate=[1])
    cluster.wait_votes({1: "NACK", 2: "ACK"})
    reason = "ffsplit: 1 against 1, tie-breaker highest=2: node 2 gets the vote, node 1 does not"
    listed = json.loads(arbiter.tool("-l", "--format=json").out)
    assert listed["schema"] == 1, "schema"
    alpha = listed["clusters"][0]
    assert (alpha["name"], alpha["reason"], alpha["winner"]) == ("alpha", reason, [2]), "name, reason, winner"
    assert [node["effective_vote"] for node in alpha["nodes"]] == ["NACK", "ACK"], "votes"
    assert [(part["nodes"], part["winner"]) for part in alpha["partitions"]] == [([1], False), ([2], True)], "parts"
    status = json.loads(arbiter.tool("-s", "--format=json").out)
    assert (status["clients"], status["clusters"], status["tls"]["mode"]) == (2, 1, "required"), "status"
    assert status["tls"]["certificate"]["days_left"] > 30000, "expiry of the certificate"
    quorate(arbiter, "log", says=["because it has the highest node ID"])

    before = quorate(arbiter, "log").out
    arbiter.stop()
    arbiter.start()
    assert quorate(arbiter, "log").out.startswith(before), "the log survives a restart"
    news = json.loads(arbiter.ask(b"decisions since 0 json\n").partition(b"\n")[2])["decisions"]
    assert all(one["seq"] > 0 for one in news), "the page and the hooks do not get the old entries again"


@pytest.mark.mixes(*ANY_MIX)
def test_device_tool_against_arbiter__shows_the_device_as_connected(lab):
    """The upstream corosync-qdevice-tool shows its device connected, with the arbiter's algorithm and tie-breaker."""
    lab.arbiter()
    cluster = lab.cluster(tie_breaker="highest")
    fields = tooltext.fields(cluster.nodes[1].device_tool("-s", "-v").out)
    for name, value in {
        "State": "Connected",
        "Algorithm": "Fifty-Fifty split",
        "KAP Tie-breaker": "Enabled",
        "Tie-breaker": "Node with highest node ID",
        "TLS active": "Yes (client certificate sent)",
    }.items():
        assert fields.get(name) == value, name
    if "Echo reply received" not in fields:
        wait_for("an echo reply", lambda: "Echo reply received" in cluster.nodes[1].device_tool("-s", "-v").out, 10)


def test_tools_on_a_full_disk__report_the_lost_output_and_fail(lab):
    """A tool whose output is lost says so, and fails."""
    arbiter = lab.arbiter()
    node = lab.cluster().nodes[1]
    for host, tool in ((arbiter.host, "corosync-qnetd-tool"), (node.host, "corosync-qdevice-tool")):
        for form in ("text", "json"):
            result = host.run(["sh", "-c", '"$@" >/dev/full', "sh", program(tool, "ours"), "-s", f"--format={form}"])
            assert result.status == 2 and "Cannot write" in result.err, f"{tool}, {form}: {result}"


@pytest.mark.mixes(*ANY_MIX)
def test_daemonised__arbiter_serves_until_its_tool_stops_it(lab):
    """Without -f the parent exits 0 and the daemon serves; it can be shut down by its tool."""
    arbiter = lab.arbiter(start=False)
    arbiter.start_detached()
    lab.cluster()
    try:
        arbiter.shut_down_detached()
    except Failure:
        raise Failure("the detached daemon does not end") from None
