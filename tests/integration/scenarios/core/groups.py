# SPDX-License-Identifier: BSD-3-Clause
"""Process groups on rings of our core and upstream's: which messages arrive, and in which order (lab/cpg.py)."""

import signal

import pytest

from lab.cpg import Groups
from lab.wait import now_ns, wait_for

from .. import OUR_CORE

_LETTERS = {"o": "ours", "p": "upstream"}

_LARGEST = 3 << 20
"""Above 1 MiB libcpg cuts a message into pieces."""


def _cluster(lab, letters, transport):
    cores = {i + 1: _LETTERS[letter] for i, letter in enumerate(letters)}
    # With a short token timeout the rings change quickly, while the clients keep a processor busy.
    return lab.cluster(nodes=len(letters), device=False, token_ms=1000, cores=cores, transport=transport)


def _check_tool(cluster, groups):
    """corosync-cpgtool lists all members on every node."""
    wanted = sorted((client.group, *client.lives()[-1].address.split(":")) for client in groups.present())
    for node in cluster.nodes.values():
        listed = []
        name = None
        for line in node.host.run(["/usr/sbin/corosync-cpgtool"], ok=True).out.splitlines()[1:]:
            fields = line.split()
            if not line.startswith("\t") and fields:
                name = fields[0]
            elif fields:
                listed.append((name, fields[1], fields[0]))
        assert sorted(listed) == wanted, f"corosync-cpgtool of node {node.id}"


@pytest.mark.busy
@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize(
    "letters, transport",
    [
        ("ooo", "udpu"),
        ("ooo", "knet"),
        pytest.param("opo", "udpu", marks=pytest.mark.ci),
        ("opo", "knet"),
        ("pop", "udpu"),
        ("pop", "knet"),
    ],
)
def test_core_groups__members_get_the_same_messages_in_the_same_order(lab, letters, transport):
    """All members of a process group receive the same messages, of all sizes, in the same order, while nodes are cut
    off, killed and stopped. In `letters`, o is our core and p is upstream's."""
    cluster = _cluster(lab, letters, transport)
    nodes = cluster.nodes
    groups = Groups(cluster)
    for node_id in nodes:
        groups.add(node_id, "g", _LARGEST, 10000)
        groups.add(node_id, "h", 1400, 2000)
    groups.settle()
    groups.talk(100)

    cluster.partition([1, 2], [3])
    cluster.wait_quorate([1, 2], not_quorate=[3])
    groups.talk(50)
    cluster.heal()
    cluster.wait_all()
    groups.talk(50)

    nodes[3].kill_corosync()
    cluster.wait_quorate([1, 2], not_quorate=[3])
    nodes[3].start_corosync()
    cluster.wait_all()
    groups.talk(50)

    nodes[2].stop_corosync()
    cluster.wait_quorate([1, 3], not_quorate=[2])
    nodes[2].start_corosync()
    cluster.wait_all()
    groups.talk(50)

    groups.settle()
    _check_tool(cluster, groups)
    compared = groups.check()
    assert compared > 500, f"only {compared} messages compared"


@pytest.mark.busy
@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("letters, transport", [("oo", "knet"), ("op", "udpu"), ("po", "knet")])
def test_core_group_members__all_see_the_same_joins_and_leaves(lab, letters, transport):
    """On two nodes, processes join a group, send, leave or are killed, in the middle of each other's messages; all
    receive the same changes and reasons."""
    cluster = _cluster(lab, letters, transport)
    groups = Groups(cluster)
    residents = [groups.add(node_id, "g", _LARGEST, 10000) for node_id in cluster.nodes]
    groups.settle()
    ends = {}
    for turn in range(6):
        guests = [groups.add(node_id, "g", _LARGEST, 5000) for node_id in cluster.nodes]
        for guest in guests:
            wait_for(f"{guest.name} to be a member", guest.is_settled, 20)
        groups.talk(10)
        for index, guest in enumerate(guests):
            address = guest.lives()[-1].address
            if (turn + index) % 2 == 0:
                guest.leave()
                ends[address] = 2
            else:
                guest.kill()
                ends[address] = 5
    groups.settle()
    _check_tool(cluster, groups)
    groups.check()
    for client in residents:
        lines = client.lines()
        for address, reason in ends.items():
            told = [
                line.split()[3] for line in lines if line.startswith("change ") and f"{address}/" in line.split()[3]
            ]
            assert told == [f"{address}/{reason}"], f"{client.name}: how {address} ended"


def _form_anew(cluster):
    """All go together from their ring to the next one, so that everything they received in it is compared."""
    rings = {watch: len(watch.rings) for watch in cluster.watches()}
    cluster.nodes[1].host.run(["/usr/sbin/corosync-cmapctl", "-s", "runtime.force_gather", "str", "yes"], ok=True)

    def formed():
        return all(
            len(watch.rings) > rings[watch] and len(watch.rings[-1][1]) == len(rings) for watch in cluster.watches()
        )

    wait_for("a new ring of all", formed, 20)


@pytest.mark.busy
@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("letters, transport", [("opo", "knet"), ("ppo", "udpu")])
def test_core_group_pauses__paused_node_misses_only_earlier_messages(lab, letters, transport):
    """Node 2's core is paused again and again, for so long that the others form a ring without it. All nodes have more
    to send than the ring can carry, so fragmented messages are under way whenever node 2 comes back. It misses only the
    messages that began before."""
    lab.safety_demanded = False  # a paused node still believes what it did before
    cluster = _cluster(lab, letters, transport)
    core = cluster.nodes[2].corosync
    groups = Groups(cluster)
    for node_id in cluster.nodes:
        groups.add(node_id, "g", _LARGEST, 1000)
        groups.add(node_id, "h", 1400, 300)
    groups.settle()
    for _ in range(5):
        groups.talk(20)
        core.signal(signal.SIGSTOP)
        lab.note("core of node 2 stopped (SIGSTOP)")
        cluster.wait_belief(1, [1, 3])
        core.signal(signal.SIGCONT)
        cluster.wait_belief(1, [1, 2, 3])
        groups.talk(20)
        _form_anew(cluster)
    groups.settle()
    compared = groups.check()
    assert compared > 500, f"only {compared} messages compared"


def _members_on(node):
    """The nodes where corosync-cpgtool lists a process."""
    lines = node.host.run(["/usr/sbin/corosync-cpgtool"], ok=True).out.splitlines()[1:]
    return {int(line.split()[1]) for line in lines if line.startswith("\t")}


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("letters", ["ppo", "poo"])
def test_core_groups_outdated__node_with_an_old_config_leaves_no_members_behind(lab, letters):
    """Node 3 has an older config_version, and has group members when it meets the others and leaves them: none of these
    members stays behind."""
    cores = {i + 1: _LETTERS[letter] for i, letter in enumerate(letters)}
    cluster = lab.cluster(nodes=3, device=False, cores=cores, start=False)
    for node in cluster.nodes.values():
        path = node.host.path("etc", "corosync.conf")
        text = path.read_text(encoding="ascii")
        version = 3 if node.id == 3 else 4
        path.write_text(
            text.replace("version: 2\n", f"version: 2\n    config_version: {version}\n", 1), encoding="ascii"
        )
    cluster.partition([1, 2], [3])
    for node in cluster.nodes.values():
        node.start_corosync()
    cluster.wait_quorate([1, 2], not_quorate=[3])
    groups = Groups(cluster)
    for node_id in cluster.nodes:
        for group in "ghi":
            groups.add(node_id, group, 1400, 10000)
    wait_for(
        "members on both sides",
        lambda: _members_on(cluster.nodes[1]) == {1, 2} and _members_on(cluster.nodes[3]) == {3},
        20,
    )

    cluster.heal()
    status = cluster.nodes[3].corosync.wait(30)
    cluster.nodes[3].watch.update().died(now_ns())
    assert status == 0, "how the outdated node ends"
    cluster.wait_belief(1, [1, 2])
    cluster.wait_belief(2, [1, 2])
    for node_id in (1, 2):
        assert _members_on(cluster.nodes[node_id]) == {1, 2}, f"nodes with members of groups, on node {node_id}"
