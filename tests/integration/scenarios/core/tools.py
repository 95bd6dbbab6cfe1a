# SPDX-License-Identifier: BSD-3-Clause
"""Compares corosync-quorumtool and the other tools with upstream's, in each state of a node and over either core.

Standard output and exit status must match, and errors must have the same cause. LINES lists the differences.
"""

import json
import os
import re
import shlex
import signal

import pytest

from lab.programs import program
from lab.cpg import Groups
from lab.wait import now_ns, wait_for

from .. import OUR_CORE
from .shutdown import Voter
from .tool_errors import same_error
from .twins import Follower

pytestmark = pytest.mark.busy

SETTLED_S = 20

LINES = r"""
corosync-quorumtool -e 3
corosync-quorumtool
corosync-quorumtool -s -n 2
corosync-quorumtool -p -i -H
corosync-quorumtool -l
corosync-quorumtool -s -l -o n
corosync-quorumtool -l -o i -i -a
words: corosync-quorumtool -o x
corosync-quorumtool -e 4; corosync-quorumtool -l; corosync-quorumtool -e 3
corosync-quorumtool -e 1
corosync-quorumtool -v 1 -n 1
corosync-quorumtool -v 1 -n 3
corosync-quorumtool -V
words: corosync-quorumtool -e 0
words: corosync-quorumtool -v x
words: corosync-quorumtool -n 0
words: corosync-quorumtool -x
corosync-cfgtool -s
corosync-cfgtool -sb
corosync-cfgtool -n
corosync-cfgtool -s -i 0
corosync-cfgtool -s -i "$(corosync-cfgtool -s 2>&1 | sed -n 's/.*addr.= //p' | grep . || echo 0)"
corosync-cfgtool -a 1; corosync-cfgtool -a 2
corosync-cfgtool -a 3
corosync-cfgtool -k 3
corosync-cfgtool -L
corosync-cfgtool -R
sed -i s/token:/tokem:/ $conf; corosync-cfgtool -R; s=$?; sed -i s/tokem:/token:/ $conf; exit $s
words: corosync-cfgtool -a x
words: corosync-cfgtool
corosync-cfgtool -x
corosync-cmapctl totem. quorum.
corosync-cmapctl none.such
corosync-cmapctl none.such totem.
corosync-cmapctl -m stats stats.knet.node2.link0.enabled
corosync-cmapctl -g totem.version totem.cluster_name
corosync-cmapctl -q -g totem.version
corosync-cmapctl -g none.such totem.version
corosync-cmapctl -g
corosync-cmapctl -s own.a u8 255; corosync-cmapctl -s own.b i8 -- -128
corosync-cmapctl -s own.c u64 18446744073709551615
corosync-cmapctl -s own.d i64 -- -9223372036854775808; corosync-cmapctl -s own.e flt 1.5
corosync-cmapctl -s own.f dbl 1e300
corosync-cmapctl -s own.g str 'a b'; corosync-cmapctl -s own.h str ''
printf 'a\0\n\\' | corosync-cmapctl -s own.i bin -
corosync-cmapctl own.; corosync-cmapctl -b own.; corosync-cmapctl -b -g own.i
corosync-cmapctl -s own.a u8 256
corosync-cmapctl -s own.a i8 128
corosync-cmapctl -s own.a u8 -- -1
corosync-cmapctl -s own.a flt x
corosync-cmapctl -s own.a u9 1
words: corosync-cmapctl -s own.a u8
corosync-cmapctl -s own.a bin /none
corosync-cmapctl -s 'own a' u8 1
corosync-cmapctl -s totem.version u32 3
corosync-cmapctl -d own.a; corosync-cmapctl -d own.a
corosync-cmapctl -d totem.version
corosync-cmapctl -D own.; corosync-cmapctl own.
printf 'own.a u8 7\n\nown.b str x\n^own.b\n^none.such\n' >/run/load
corosync-cmapctl -p /run/load; echo $?; corosync-cmapctl own.
printf '^^own.\nown.c u8\nown.d u8 1\n' >/run/load; corosync-cmapctl -p /run/load; echo $?; corosync-cmapctl own.
corosync-cmapctl -t own.a </dev/null
corosync-cmapctl -T own. totem. </dev/null
for what in totem knet ipc schedmiss all; do corosync-cmapctl -C $what; done
corosync-cpgtool
corosync-cpgtool -n
corosync-cpgtool -e
corosync-cpgtool -d ,
corosync-cpgtool -n -d ,
corosync-cpgtool -d
corosync-keygen -k /run/key; stat -c '%a %s' /run/key
corosync-keygen -k /run/key -s 128 -r /dev/zero; od /run/key
corosync-keygen -l --key-file=/run/none/key
corosync -t 2>/dev/null
sed -i s/token:/tokem:/ $conf; corosync -t >/dev/null 2>&1; s=$?; sed -i s/tokem:/token:/ $conf; exit $s
corosync -v | head -n 1
words: corosync-keygen -s 127
words: corosync-keygen -r /none
words: corosync-cmapctl -C none
words: corosync-cmapctl -m none
corosync-cmapctl -x
better: corosync-cmapctl -s own.a u8 7x
better: corosync-cmapctl -D totem.version
better: corosync-cfgtool -s -i 192.0.2.1
better: corosync-cmapctl -p /none
"""
"""Run by a shell, one after the other. "words:" status and stream are the same, the text is not. "better:" ours fails,
as it should. The first line undoes what the others leave behind."""


def _directory(flavour):
    return os.path.dirname(program("corosync-core", flavour))


def _run(node, flavour):
    """{line: (status, stdout, stderr)}, all in one shell."""
    script = [f"export PATH={_directory(flavour)}:/usr/sbin:/usr/bin:/bin conf=/etc/corosync/corosync.conf"]
    lines = LINES.strip().splitlines()
    for line in lines:
        command = line.removeprefix("words: ").removeprefix("better: ")
        script.append(
            f"sh -c {shlex.quote(command)} </dev/null >/run/out 2>/run/err; printf '%s\\036' $?; cat /run/out; "
            "printf '\\036'; cat /run/err; printf '\\036'"
        )
    parts = node.host.run(["/bin/sh", "-c", "\n".join(script)]).out.split("\036")
    assert len(parts) == 3 * len(lines) + 1, "answers to the lines"
    return {line: (int(parts[3 * i]), _even(parts[3 * i + 1]), parts[3 * i + 2]) for i, line in enumerate(lines)}


def _even(text):
    return re.sub(r"^Date: .*$", "Date:", re.sub(r"\b3\.1\.\d+", "3.1.x", text), flags=re.MULTILINE)


def _same(line, upstream, ours):
    if line.startswith("better: "):
        return ours[0] != 0 and ours[2]
    if line.startswith("words: "):
        return upstream[0] == ours[0] and (ours[1] or ours[2])
    if upstream[0] == 0 and "not reload" in upstream[2] and ours[0] != 0:
        upstream = (ours[0], *upstream[1:])  # the tool of 3.1.9 ends with 0 after a reload that failed
    # Only ours names the nodes that a reload does not reach (core_key_unused).
    mine = re.sub(r"Warning: node \d is not in the ring and will not reload.*\n", "", ours[2])
    return upstream[:2] == ours[:2] and same_error(upstream[2], mine)


def _compare(lab, node, state):
    lab.note(f"tools on node {node.id}: {state}")

    def both():
        """What they say while one ring lasts."""
        ring = node.watch.update().ring
        said = _run(node, "upstream"), _run(node, "ours")
        return said if node.watch.update().ring == ring else None

    upstream, ours = wait_for("a ring that lasts while the tools are run", both, SETTLED_S)
    different = [
        f"{line}\n  upstream: {upstream[line]}\n  ours:     {ours[line]}"
        for line in upstream
        if not _same(line, upstream[line], ours[line])
    ]
    assert not different, f"{state}, node {node.id}:\n" + "\n".join(different)


def _follow(node, *command):
    """The upstream tool and ours at the same time."""
    return [Follower(node, *command, directory=_directory(flavour)) for flavour in ("upstream", "ours")]


def _check_keys(node):
    """Both tell the same changes of keys."""
    followers = [follower.marked(node, "own.mark") for follower in _follow(node, "cmapctl", "-b", "-T", "own.")]
    for words in (
        ["-s", "own.a", "u8", "1"],
        ["-s", "own.a", "str", "b"],
        ["-s", "own.c", "bin", "/etc/hostname"],
        ["-D", "own."],
    ):
        node.host.run(["/usr/sbin/corosync-cmapctl", *words], ok=True)
    for follower in followers:
        follower.printed(1, "delete> own.c")
    by_upstream, by_ours = (follower.end() for follower in followers)
    assert by_upstream == by_ours, "changes of keys, as told by the upstream tool and by ours"


def _check_monitors(monitors):
    """Both have printed the node's last state, and they agree."""
    for monitor in monitors:
        wait_for(
            f"the whole status from {monitor.line}",
            lambda monitor=monitor: re.search(
                r"Nodes: +1\n.*\(local\)\n[ \d]+Qdevice\n\n\Z", monitor.process.text(), re.DOTALL
            ),
            SETTLED_S,
        )
    by_upstream, by_ours = (monitor.end().split("Quorum information")[-1] for monitor in monitors)
    assert by_upstream == by_ours, "status, as told by the upstream tool and by ours"


def _check_json(node):
    """The upstream tools have no JSON to compare with. This is node 1 of two, with devices and groups."""

    def ask(tool, *words):
        return json.loads(
            node.host.run([f"{_directory('ours')}/corosync-{tool}", "--format=json", *words], ok=True).out
        )

    quorum = ask("quorumtool")
    assert (quorum["quorate"], quorum["expected_votes"], [member["local"] for member in quorum["nodes"]]) == (
        True,
        3,
        [True, False],
    ), "quorum"
    assert [peer["links"][0]["connected"] for peer in ask("cfgtool", "-n")["nodes"] if not peer["local"]] == [
        True
    ], "links"
    assert ask("cmapctl", "-g", "totem.version")["keys"] == [
        {"key": "totem.version", "type": "u32", "value": 2}
    ], "keys"
    assert [
        member["node_id"] for group in ask("cpgtool")["groups"] if group["name"] == "d" for member in group["members"]
    ] == [1], "group d"


def _check_blackbox(node, core):
    """Only the upstream core keeps one. It grows with every question, so no two answers are the same."""
    for flavour, directory in (("upstream", "/usr/bin"), ("ours", _directory("ours"))):
        said = node.host.run([f"{directory}/corosync-blackbox"], env={"PATH": "/usr/sbin:/usr/bin:/bin"})
        if core == "upstream":
            assert (
                said.status == 0 and "Corosync Cluster Engine" in said.out
            ), f"the black box, by the {flavour} tool: {said}"
        elif flavour == "ours":
            assert said.status == 1 and "There is no black box" in said.err, f"no black box: {said}"


def _synchronising(node):
    return "CS_ERR_TRY_AGAIN" in node.host.run(["/usr/sbin/corosync-cfgtool", "-k", "3"]).err


def _hold_next_ring(cluster):
    """Heals the partition. The new ring waits for the devices, which first wait for their heuristics, and then are
    stopped."""
    for node in cluster.nodes.values():
        node.host.path("etc", "hold").write_text(": >/etc/corosync/held; exec /usr/bin/sleep 100\n", encoding="ascii")
    cluster.heal()
    for node in cluster.nodes.values():
        wait_for(f"heuristics of node {node.id}", node.host.path("etc", "held").exists, SETTLED_S)
        node.device.signal(signal.SIGSTOP)


def _unregister(node, flavour):
    said = repr(node.host.run([f"{_directory(flavour)}/corosync-quorumtool", "-f"]))
    wait_for(
        f"node {node.id} without a device",
        lambda: re.search(r"^Flags:(?!.*Qdevice)", node.host.run(["/usr/sbin/corosync-quorumtool"]).out, re.MULTILINE),
        SETTLED_S,
    )
    return said


def _shut_down(node, flavour):
    said = repr(node.host.run([f"{_directory(flavour)}/corosync-cfgtool", "-H"])), node.corosync.wait(SETTLED_S)
    node.watch.update().died(now_ns())
    return said


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("core", ["upstream", "ours"])
def test_core_tools__print_the_same_as_upstreams_in_every_state(lab, core):
    """Our tools and upstream's say the same: quorate or not, with and without a device's vote, while the core
    synchronises, and where no core runs."""
    lab.device_flavour = "upstream"  # which holds up the synchronisation for as long as its heuristics run
    lab.arbiter()
    cluster = lab.cluster(
        start=False,
        sync_timeout_ms=300000,
        cores={1: core, 2: core},
        heuristics={
            "mode": "sync",
            "timeout": 1000,
            "sync_timeout": 100000,
            "exec_hold": "/bin/sh /etc/corosync/hold",
        },
    )
    one, two = cluster.nodes.values()
    for node in (one, two):
        node.host.path("etc", "hold").touch()
    _compare(lab, one, "no core")
    one.start_corosync()
    two.start_corosync()
    cluster.wait_quorate([1, 2])
    _check_blackbox(one, core)
    groups = Groups(cluster)
    for node in cluster.nodes:
        groups.add(node, "a\\b\tc", 100, 1000)
    groups.add(1, "d", 100, 1000)
    groups.settle()
    _compare(lab, one, "no device")
    one.start_device()
    two.start_device()
    cluster.wait_all()
    _check_json(one)
    _check_keys(one)
    monitors = _follow(one, "quorumtool", "-m")
    for monitor in monitors:
        monitor.printed(1, "Membership information")
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])
    _check_monitors(monitors)
    _compare(lab, one, "alone, with the device's vote")
    _compare(lab, two, "without quorum, without the device's vote")
    _hold_next_ring(cluster)
    _compare(lab, one, "synchronising")
    refusal = one.host.run([f"{_directory('ours')}/corosync-cfgtool", "-R"]).err
    assert "try again" in refusal, f"what to do about a reload that came too early: {refusal}"
    assert _synchronising(one), "node 1 was synchronising all the time"
    assert _unregister(one, "ours") == _unregister(two, "upstream"), "the end of a device"
    for node in (one, two):
        node.device.kill()
    assert _shut_down(one, "ours") == _shut_down(two, "upstream"), "the end of a node"


def _end_nodes(cluster, flavour):
    """Node 1 kills node 2, and then shuts itself down against the will of a client. Returns what the tool said and how
    the cores ended."""
    one, two = cluster.nodes.values()
    tool = f"{_directory(flavour)}/corosync-cfgtool"
    one.start_corosync()
    two.start_corosync()
    cluster.wait_belief(1, [1, 2])
    wait_for("the end of the synchronisation", lambda: not _synchronising(one), SETTLED_S)
    killed = repr(one.host.run([tool, "-k", "2"])), two.corosync.wait(SETTLED_S)
    two.watch.update().died(now_ns())
    wait_for("node 1 alone", lambda: one.watch.update().members == {1}, SETTLED_S)
    wait_for("the end of the synchronisation", lambda: not _synchronising(one), SETTLED_S)
    Voter(one, "no")
    refused = one.host.run([tool, "-H"])
    forced = repr(one.host.run([tool, "-H", "--force"])), one.corosync.wait(SETTLED_S)
    one.watch.update().died(now_ns())
    return (refused.status, refused.out, refused.err), killed, forced


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("core", ["upstream", pytest.param("ours", marks=pytest.mark.ci)])
def test_core_tools_end_nodes__kill_and_shutdown_work_as_with_upstreams_tool(lab, core):
    """corosync-cfgtool -k, -H and -H --force do the same as the upstream tool."""
    cluster = lab.cluster(start=False, device=False, cores={1: core, 2: core})
    upstream, ours = (_end_nodes(cluster, flavour) for flavour in ("upstream", "ours"))
    # The upstream tool ends with 0 although the node keeps running.
    assert _same("-H", (1, *upstream[0][1:]), ours[0]), f"a refused shutdown: {upstream[0]}, but ours says {ours[0]}"
    assert ours[1:] == upstream[1:], "a killed node and a forced shutdown"
