# SPDX-License-Identifier: BSD-3-Clause
"""Our core in a ring, alone and mixed with upstream's: nodes come, go, die and lose each other."""

import re

import pytest

from lab.cpg import Groups
from lab.wait import now_ns, poll_pause, wait_for

from .. import OUR_CORE

_LETTERS = {"o": "ours", "p": "upstream"}

_CRYPTO = {"crypto_cipher": "aes256", "crypto_hash": "sha256", "key": "k" * 128}
_TRANSPORTS = {"udpu": ("udpu", {}), "knet": ("knet", {}), "crypto": ("knet", _CRYPTO)}


def _cores(letters):
    """{node id: flavour} of e.g. "opp"."""
    return {i + 1: _LETTERS[letter] for i, letter in enumerate(letters)}


def _cluster(lab, letters, transport, start=True, wait=True, **options):
    kind, totem = _TRANSPORTS[transport]
    return lab.cluster(
        nodes=len(letters),
        device=False,
        cores=_cores(letters),
        transport=kind,
        totem=totem,
        start=start,
        wait=wait,
        **options,
    )


def _members_seen(node, since_ns):
    """The memberships reported to this node's clients since then, in order, without repetitions."""
    seen = []
    for belief in node.watch.update().beliefs:
        if belief.since_ns >= since_ns and (not seen or seen[-1] != belief.members):
            seen.append(belief.members)
    return seen


def _tools_agree(cluster):
    """corosync-quorumtool says the same on all nodes, except for each node's own lines."""

    def status(node):
        out = node.host.run(["/usr/sbin/corosync-quorumtool", "-s"]).out
        return [line.replace(" (local)", "") for line in out.splitlines() if not line.startswith(("Date:", "Node ID:"))]

    def same():
        said = [status(node) for node in cluster.nodes.values()]
        return all(one == said[0] for one in said)

    wait_for("the same output of corosync-quorumtool on all nodes", same, 10)


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize(
    "letters, transport",
    [
        ("ooo", "udpu"),
        ("ooo", "knet"),
        ("ooo", "crypto"),
        pytest.param("opp", "udpu", marks=pytest.mark.check),
        pytest.param("opp", "knet", marks=pytest.mark.ci),
        pytest.param("opp", "crypto", marks=pytest.mark.sanitized),
        ("pop", "udpu"),
        ("pop", "knet"),
        ("pop", "crypto"),
        ("ppo", "udpu"),
        ("ppo", "knet"),
        ("ppo", "crypto"),
        ("oop", "udpu"),
        ("oop", "knet"),
        ("oop", "crypto"),
        ("poo", "udpu"),
        ("poo", "knet"),
        ("poo", "crypto"),
    ],
)
def test_core_life__every_membership_is_reported_once_and_in_order(lab, letters, transport):
    """Three cores boot one after the other, last first. Then come a partition, its healing, kill -9, a restart and a
    clean stop. Every membership is reported once and in order."""
    cluster = _cluster(lab, letters, transport, start=False)
    nodes = cluster.nodes
    for i in sorted(nodes, reverse=True):
        nodes[i].start_corosync()
    cluster.wait_all()
    _tools_agree(cluster)

    start = now_ns()
    cluster.partition([1], [2, 3])
    cluster.wait_quorate([2, 3], not_quorate=[1])
    cluster.heal()
    cluster.wait_all()
    cluster.check_quorate_since([2, 3], start)

    nodes[3].kill_corosync()
    cluster.wait_quorate([1, 2], not_quorate=[3])
    nodes[3].start_corosync()
    cluster.wait_all()

    nodes[1].stop_corosync()
    cluster.wait_quorate([2, 3], not_quorate=[1], deadline_s=5)
    nodes[1].start_corosync()
    cluster.wait_all()
    _tools_agree(cluster)
    # Node 2 was there all the time, whatever its core, so it saw all changes.
    seen = _members_seen(nodes[2], start)
    wanted = [frozenset(one) for one in ((2, 3), (1, 2, 3), (1, 2), (1, 2, 3), (2, 3), (1, 2, 3))]
    if [one for one in seen if one != frozenset((1, 2, 3))] != wanted[::2]:
        raise AssertionError(f"node 2 saw {[sorted(one) for one in seen]}")


def _all_at_once(lab, letters, transport):
    """All boot at the same time, then again."""
    cluster = _cluster(lab, letters, transport)
    for node in cluster.nodes.values():
        node.kill_corosync()
    for node in cluster.nodes.values():
        node.start_corosync()
    cluster.wait_all()
    _tools_agree(cluster)


@pytest.mark.mixes(*OUR_CORE)
def test_core_five_ours_knet__simultaneous_boots_form_one_ring(lab):
    """Five of our cores boot at once, die at once and boot again."""
    _all_at_once(lab, "ooooo", "knet")


@pytest.mark.mixes(*OUR_CORE)
def test_core_five_mixed_knet__simultaneous_boots_form_one_ring(lab):
    """Five cores, ours and upstream in turn, boot at once, die at once and boot again."""
    _all_at_once(lab, "opopo", "knet")


@pytest.mark.mixes(*OUR_CORE)
def test_core_five_mixed_udpu__simultaneous_boots_form_one_ring(lab):
    """The same over udpu."""
    _all_at_once(lab, "popop", "udpu")


@pytest.mark.mixes(*OUR_CORE)
def test_core_alone__serves_upstreams_tools_and_exits_cleanly(lab):
    """A lone core of ours serves every upstream tool and exits cleanly."""
    cluster = _cluster(lab, "o", "knet")
    host = cluster.nodes[1].host
    for command, words in (
        (["corosync-quorumtool", "-s"], "Quorate:          Yes"),
        (["corosync-cfgtool", "-s"], "Local node ID 1, transport knet"),
        (["corosync-cmapctl", "runtime.members.1.status"], "= joined"),
        (["corosync-cmapctl", "-m", "stats", "stats.ipcs.global.active"], "(u64) = 2"),
        (["corosync-cpgtool"], "Group Name"),
        (["corosync-cfgtool", "-R"], "Done"),
    ):
        out = host.run([f"/usr/sbin/{command[0]}", *command[1:]], ok=True).out
        if words not in out:
            raise AssertionError(f"{' '.join(command)} says {out!r}")
    cluster.nodes[1].stop_corosync()


@pytest.mark.mixes(*OUR_CORE)
def test_core_killed_by_order__exits_when_another_node_tells_it_to(lab):
    """Our node ends when another node tells it to, like upstream's."""
    cluster = _cluster(lab, "op", "knet", quorum={"two_node": 1})
    cluster.nodes[2].host.run(["/usr/sbin/corosync-cfgtool", "-k", "1"], ok=True)
    status = cluster.nodes[1].corosync.wait(10)
    cluster.nodes[1].watch.update().died(now_ns())
    if status != 255:
        raise AssertionError(f"told to die it ends with status {status}")
    cluster.wait_quorate([2], not_quorate=[1])


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_reload_token__new_timeout_reaches_all_nodes_and_the_ring_survives(lab):
    """A reload requested on an upstream node reaches ours, and the ring goes on."""
    cluster = _cluster(lab, "op", "knet", token_ms=1000, quorum={"two_node": 1})
    for node in cluster.nodes.values():
        path = node.host.path("etc", "corosync.conf")
        text = path.read_text(encoding="ascii").replace("token: 1000", "token: 1700")
        path.write_text(text, encoding="ascii")
    cluster.nodes[2].reload()

    def token(node):
        return node.host.run(["/usr/sbin/corosync-cmapctl", "-g", "runtime.config.totem.token"]).out.split()[-1:]

    for node in cluster.nodes.values():
        wait_for(f"node {node.id} to have read its configuration", lambda node=node: token(node) == ["1700"], 10)
    start = now_ns()
    while now_ns() - start < 2e9:
        if cluster.quorate() != [1, 2]:
            raise AssertionError("the ring did not survive the reload")
        poll_pause()


def _take_out(cluster, gone):
    """Remove these nodes from the node list of all others, which reload it while everybody is running. Returns the
    tool's result."""
    stay = [node for node in cluster.nodes.values() if node.id not in gone]
    for node in stay:
        path = node.host.path("etc", "corosync.conf")
        text = path.read_text(encoding="ascii")
        for node_id in gone:
            text = re.sub(rf"    node {{[^}}]*nodeid: {node_id}\n[^}}]*}}\n", "", text)
        path.write_text(text, encoding="ascii")
    return stay[0].reload(ok=False)


def _expected(node):
    return re.search(r"Expected votes:\s+(\d+)", node.host.run(["/usr/sbin/corosync-quorumtool", "-s"]).out)[1]


@pytest.mark.mixes(*OUR_CORE)
def test_core_shrink_by_half__remaining_nodes_keep_quorum(lab):
    """A reload removes two of four running nodes from the node list: the other two stay quorate."""
    cluster = _cluster(lab, "oooo", "knet")
    assert _take_out(cluster, (3, 4)).status == 0, "status of the reload"
    cluster.wait_quorate([1, 2], members=[1, 2], not_quorate=[3, 4])
    for node_id in (3, 4):
        cluster.nodes[node_id].stop_corosync()
    assert [_expected(cluster.nodes[node_id]) for node_id in (1, 2)] == ["2", "2"], "expected votes"
    assert cluster.quorate() == [1, 2], "quorate nodes"


@pytest.mark.mixes(*OUR_CORE)
def test_core_shrink_by_more__removing_a_majority_causes_no_split_brain(lab):
    """A reload removes three of five running nodes from the node list: both parts are never quorate. The three could go
    on without the other two, which wait until told otherwise."""
    cluster = _cluster(lab, "ooooo", "knet")
    _take_out(cluster, (3, 4, 5))
    wait_for(
        "node 1 to refuse while they are members",
        lambda: "n3 is still running and could" in cluster.nodes[1].corosync.text(),
        10,
    )
    cluster.partition([1, 2], [3, 4, 5])
    cluster.wait_quorate([3, 4, 5], members=[3, 4, 5], not_quorate=[1, 2])
    assert _take_out(cluster, (3, 4, 5)).status == 0, "status of the reload in a partition"
    wait_for("node 1 to say what to do", lambda: "run corosync-quorumtool -e 2" in cluster.nodes[1].corosync.text(), 10)
    for node_id in (3, 4, 5):
        cluster.nodes[node_id].stop_corosync()
    assert cluster.quorate() == [], "quorate nodes"
    cluster.nodes[1].host.run(["/usr/sbin/corosync-quorumtool", "-e", "2"], ok=True)
    cluster.wait_quorate([1, 2])


@pytest.mark.mixes(*OUR_CORE)
def test_core_damaged_state__node_replaces_its_ringid_file_and_joins(lab):
    """A node with a damaged ringid file says so, replaces the file and joins the ring. The damage is eight bytes of
    garbage in place of the ring's number, or a truncated file."""
    cluster = _cluster(lab, "ooo", "knet", start=False)
    files = {1: b"\xff" * 8, 2: b"\x05\x00\x00"}
    for node_id, content in files.items():
        cluster.nodes[node_id].host.path("lib", "corosync", f"ringid_{node_id}").write_bytes(content)
    cluster.start()
    cluster.wait_all()
    for node_id in files:
        said = cluster.nodes[node_id].corosync.text()
        assert f"ringid_{node_id} in the state directory is damaged" in said
        stored = cluster.nodes[node_id].host.path("lib", "corosync", f"ringid_{node_id}").read_bytes()
        assert (len(stored), int.from_bytes(stored, "little") < 1000) == (
            8,
            True,
        ), f"what node {node_id} keeps now: {stored}"


@pytest.mark.mixes(*OUR_CORE)
def test_core_paused_long_token__ring_resumes_without_waiting_for_a_retransmit(lab):
    """A core is paused until its knet links are down. When it resumes, the ring goes on without waiting for
    token_retransmit. The token is repeated only every 71 s here, which is longer than `settle` waits."""
    pings = {"linknumber": 0, "knet_ping_interval": 200, "knet_ping_timeout": 1000}
    cluster = lab.cluster(
        nodes=3, device=False, cores=_cores("ooo"), token_ms=300000, totem={"hold": 180, "interface": pings}
    )
    groups = Groups(cluster)
    groups.add(1, "paused", 100, 20000)
    for paused, witness in ((cluster.nodes[2], cluster.nodes[3]), (cluster.nodes[3], cluster.nodes[1])):
        groups.talk(3)
        paused.hang_corosync()
        ask = ["/usr/sbin/corosync-cmapctl", "-m", "stats", "-g", f"stats.knet.node{paused.id}.link0.connected"]
        wait_for(
            "the link to go down", lambda witness=witness, ask=ask: witness.host.run(ask).out.split()[-1:] == ["0"], 30
        )
        paused.wake_corosync()
        groups.settle()
