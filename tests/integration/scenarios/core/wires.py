# SPDX-License-Identifier: BSD-3-Clause
"""Our core's transports in a ring with upstream cores: every kind, cut links, changed keys, and stray datagrams."""

import signal
import socket
import sys

import pytest

from lab.cpg import Groups
from lab.net import Wires
from lab.our_device import watch_for
from lab.wait import now_ns, wait_for

from .. import OUR_CORE

_LETTERS = {"o": "ours", "p": "upstream"}
_CRYPTO = {"crypto_cipher": "aes256", "crypto_hash": "sha256"}
_PLAIN = {"secauth": "off"}
_KEYS = (b"a" * 256, b"b" * 300)
_ETHERTYPE_ALL = 3
_TOKEN_HEADER = (0xC070).to_bytes(2, sys.byteorder) + bytes((3, 0, 0))
_TRUSTED_S = 6
"""libknet trusts a link that has just come up for ten times its ping timeout, and less with each pong: after ten pings
it notices in time that the link is gone."""


def _cluster(lab, letters, transport, start=True, **options):
    cores = {i + 1: _LETTERS[letter] for i, letter in enumerate(letters)}
    if transport == "knet":
        options["totem"] = {**_PLAIN, **options.get("totem", {})}  # the crypto_* keys override it
    cluster = lab.cluster(nodes=len(letters), device=False, cores=cores, transport=transport, start=False, **options)
    for node in cluster.nodes.values():
        node.host.path("etc", "authkey").write_bytes(_KEYS[0])
    if start:
        cluster.start()
        cluster.wait_all()
    return cluster


def _ours(cluster):
    return [node for node in cluster.nodes.values() if node.core_flavour == "ours"]


def _was_quiet_since(cluster, since_ns):
    """No client has been told of a new membership since then."""
    for node in cluster.nodes.values():
        told = [sorted(belief.members) for belief in node.watch.update().beliefs if belief.since_ns > since_ns]
        assert not told, f"node {node.id} has been told of the memberships {told}"


# ---- every kind ----


_KINDS = {
    "udp": ("udp", {}),
    "broadcast": ("udp", {"totem": {"interface": {"broadcast": "yes"}}}),
    "udp6": ("udp", {"family": 6, "totem": {"ip_version": "ipv6"}}),
    "udpu6": ("udpu", {"family": 6}),
    "knet6": ("knet", {"family": 6}),
    "zlib": ("knet", {"totem": {"knet_compression_model": "zlib", "knet_compression_threshold": 1}}),
    "openssl": ("knet", {"totem": {**_CRYPTO, "crypto_model": "openssl"}}),
}


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("letters", ["opo", "pop"])
@pytest.mark.parametrize("transport, options", _KINDS.values(), ids=list(_KINDS))
def test_core_wires__mixed_ring_survives_a_partition_and_a_restart(lab, letters, transport, options):
    """Our cores and upstream's form a ring. It is partitioned and heals, and one of its nodes restarts."""
    cluster = _cluster(lab, letters, transport, **options)
    cluster.partition([1], [2, 3])
    cluster.wait_quorate([2, 3], not_quorate=[1])
    cluster.heal()
    cluster.wait_all()
    for i in (1, 2):
        cluster.nodes[i].kill_corosync()
        cluster.nodes[i].start_corosync()
        cluster.wait_all()


# ---- links ----


def _two_links(lab, letters, **totem):
    """Each link alone carries the ring, which does not notice; without both it breaks up."""
    cluster = _cluster(lab, letters, "knet", links=2, token_ms=2000, totem=totem)
    names = [node.host.name for node in cluster.nodes.values()]
    for link, net in enumerate(("lan", "arb")):
        cluster.wait_link(0)
        cluster.wait_link(1)
        start = now_ns()
        cluster.hold("until libknet trusts its links", list(cluster.nodes), _TRUSTED_S)
        lab.wires.split(net, [[name] for name in names])
        lab.note(f"{net} cut")
        cluster.wait_link(link, is_up=False)
        cluster.hold("with one link", list(cluster.nodes), 2.5)
        _was_quiet_since(cluster, start)
        cluster.heal()
        cluster.wait_link(link)
        _was_quiet_since(cluster, start)
    for net in ("lan", "arb"):
        lab.wires.split(net, [names[:1], names[1:]])
    lab.note("both cut")
    cluster.wait_quorate([2, 3], not_quorate=[1])
    cluster.heal()
    cluster.wait_all()


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("letters", [pytest.param("oop", marks=pytest.mark.ci), "pop"])
def test_core_links__ring_survives_the_loss_of_either_link(lab, letters):
    """Of two encrypted links, one may fail, and then the other, unnoticed by the ring."""
    _two_links(lab, letters, **_CRYPTO)


@pytest.mark.mixes(*OUR_CORE)
def test_core_links_active__ring_survives_the_loss_of_either_link(lab):
    """The same with both links in use at once, unencrypted."""
    _two_links(lab, "opo", link_mode="active")


@pytest.mark.mixes(*OUR_CORE)
def test_core_links_rr__ring_survives_the_loss_of_either_link(lab):
    """The same with the links in use in turn."""
    _two_links(lab, "opo", link_mode="rr", **_CRYPTO)


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("transport", ["udpu", "udp", "knet"])
def test_core_interface__node_rejoins_when_its_interface_comes_back(lab, transport):
    """The interface of a node with our core goes down and comes back."""
    cluster = _cluster(lab, "opo", transport)
    host = cluster.nodes[1].host
    for _ in range(2):
        host.run(["/usr/sbin/ip", "link", "set", "lan", "down"], ok=True)
        lab.note("interface of node 1 down")
        cluster.wait_quorate([2, 3], not_quorate=[1])
        host.run(["/usr/sbin/ip", "link", "set", "lan", "up"], ok=True)
        lab.note("interface of node 1 up")
        cluster.wait_all()
    host.run(["/usr/sbin/ip", "addr", "flush", "dev", "lan"], ok=True)
    cluster.wait_quorate([2, 3], not_quorate=[1])
    host.run(["/usr/sbin/ip", "addr", "add", f"{Wires.address('lan', 1)}/24", "dev", "lan"], ok=True)
    cluster.wait_all()
    # It may also be down when the core starts.
    cluster.nodes[1].kill_corosync()
    host.run(["/usr/sbin/ip", "link", "set", "lan", "down"], ok=True)
    cluster.nodes[1].start_corosync()
    wait_for("node 1 to serve clients alone", lambda: cluster.nodes[1].watch.update().connected, 15)
    host.run(["/usr/sbin/ip", "link", "set", "lan", "up"], ok=True)
    cluster.wait_all()


# ---- messages about links and senders ----


@pytest.mark.mixes(*OUR_CORE)
def test_core_links_alone__single_node_shows_all_its_links(lab):
    """The only node of a cluster shows all its links."""
    node = _cluster(lab, "o", "knet", links=2).nodes[1]
    told = node.host.run(["/usr/sbin/corosync-cfgtool", "-s"], ok=True).out
    assert told.count("LINK ID") == 2, f"links in {told!r}"


@pytest.mark.mixes(*OUR_CORE)
def test_core_other_key__node_cannot_join_the_ring(lab):
    """A node with another key, or with none, neither joins the ring nor fills the log."""
    cluster = _cluster(lab, "oooo", "knet", start=False, totem=_CRYPTO)
    one, _, three, four = cluster.nodes.values()
    three.host.path("etc", "authkey").write_bytes(_KEYS[1])
    cluster.config.totem = _PLAIN
    cluster.write_config(four)
    cluster.start()

    def refused(node_id):
        return one.corosync.text().count(f"Unable to decrypt packet from {Wires.address('lan', node_id)}")

    wait_for("the packets of nodes 3 and 4 to be refused", lambda: refused(3) and refused(4), 20)
    wait_for("nodes 1 and 2 to form a ring", lambda: {1, 2} in [seen for _, seen in one.watch.update().rings], 20)
    watch_for("the log fills with refusals", lambda: refused(3) > 2, 8)
    for node in cluster.nodes.values():
        allowed = {1, 2} if node.id <= 2 else {node.id}
        assert all(
            seen <= allowed for _, seen in node.watch.update().rings
        ), f"node {node.id} was in a ring with another key"


@pytest.mark.sanitized
@pytest.mark.mixes(*OUR_CORE)
def test_core_unreadable__encryption_hides_the_tokens_on_the_network(lab):
    """The ring's datagrams can be read on the network without encryption, but not with it."""

    def is_readable(totem):
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as tap:
            cluster.config.totem = totem
            for node in cluster.nodes.values():
                cluster.write_config(node)
            cluster.start()
            cluster.wait_all()
            tap.bind((lab.wires.plugs["lan"]["n2"], _ETHERTYPE_ALL))
            tap.settimeout(10)
            return any(_TOKEN_HEADER in tap.recv(65536) for _ in range(50))

    cluster = _cluster(lab, "oo", "knet", start=False)
    assert is_readable(_PLAIN), "the test does not find the tokens of an unencrypted ring"
    for node in cluster.nodes.values():
        node.kill_corosync()
    assert not is_readable(_CRYPTO), "the tokens of an encrypted ring can be read"


@pytest.mark.sanitized
@pytest.mark.mixes(*OUR_CORE)
def test_core_garbage_during_changes__reload_and_shutdown_still_work(lab):
    """While libknet logs the traffic of a misconfigured host, the core can still add a link and stop."""
    cluster = _cluster(lab, "oo", "knet", totem=_CRYPTO)
    node = cluster.nodes[1]
    send = (
        "import socket, time\nout = socket.socket(type=socket.SOCK_DGRAM)\nwhile True:\n    time.sleep(0.01)\n"
        f"    for _ in range(50): out.sendto(bytes(80), ('{Wires.address('lan', 1)}', 5405))"
    )
    lab.host("n9", {"lan": 9}).start([sys.executable, "-c", send], log="garbage")
    wait_for("libknet to log the garbage", lambda: "Unable to decrypt" in node.corosync.text(), 10)
    cluster.config.links = 2
    for one in cluster.nodes.values():
        cluster.write_config(one)
    node.reload()
    cluster.wait_link(1)
    node.corosync.signal(signal.SIGTERM)
    assert node.corosync.wait(12) == 0, "exit status"


@pytest.mark.mixes(*OUR_CORE)
def test_core_unsendable_node__enobufs_for_one_peer_costs_the_others_no_quorum(lab):
    """The kernel refuses all packets for a lost node with ENOBUFS: the other two keep their quorum."""
    cluster = _cluster(lab, "ooo", "knet", totem=_CRYPTO)
    node, start = cluster.nodes[1], now_ns()
    lab.wires.clog("lan", "n1", "n3")
    lab.wires.unplug("lan", "n3")
    cluster.wait_quorate([1, 2], not_quorate=[3])
    wait_for("the log to explain it", lambda: "the kernel has no room for packets" in node.corosync.text(), 10)
    node.reload()
    lab.wires.unclog("n1")
    lab.wires.heal("lan")
    cluster.wait_all()
    cluster.check_quorate_since([1, 2], start)


@pytest.mark.mixes(*OUR_CORE)
def test_core_unsendable_probe__path_mtu_is_found_despite_enobufs(lab):
    """The kernel refuses libknet's largest probes with ENOBUFS, as in a container whose MTU is larger than its host's:
    the core does not hang, and finds the path's MTU."""
    cluster = _cluster(lab, "oo", "knet", start=False)
    lab.wires.set_port_mtu("lan", "n1", 1400)
    cluster.start()
    cluster.wait_all()
    cluster.nodes[1].reload()
    wait_for(
        "node 1 to measure the path", lambda: "Global data MTU changed to: 13" in cluster.nodes[1].corosync.text(), 60
    )


@pytest.mark.mixes(*OUR_CORE)
def test_core_short_queue__all_messages_pass_a_slow_interface(lab):
    """The queue of a slow interface is shorter than a datagram: libknet waits for room, and all messages arrive."""
    cluster = _cluster(lab, "oo", "knet", totem={"netmtu": 65000})
    node, groups, start = cluster.nodes[1], Groups(cluster), now_ns()
    node.host.run(["/usr/sbin/tc", *"qdisc add dev lan root tbf rate 10mbit burst 4k limit 8k".split()], ok=True)
    for node_id in cluster.nodes:
        groups.add(node_id, "group", 60000, 20000)
    groups.talk(100)
    groups.settle()
    groups.check()
    _was_quiet_since(cluster, start)


@pytest.mark.mixes(*OUR_CORE)
def test_core_garbage_named__log_names_the_sender_of_a_bad_datagram(lab):
    """The log names the sender of a datagram that is not a message of the ring."""
    cluster = _cluster(lab, "oo", "udpu", start=False)
    node = cluster.nodes[1]
    node.start_corosync()
    wait_for("the daemon to serve", lambda: node.watch.update().connected, 10)
    send = (
        f"import socket; socket.socket(type=socket.SOCK_DGRAM).sendto(bytes(60), ('{Wires.address('lan', 1)}', 5405))"
    )
    cluster.nodes[2].host.run(["/usr/bin/python3", "-c", send], ok=True)
    wait_for(
        "the sender in the log",
        lambda: f"dropped a datagram of 60 bytes from {Wires.address('lan', 2)}: " in node.corosync.text(),
        10,
    )


# ---- reload ----


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("letters", ["ooo", pytest.param("opo", marks=pytest.mark.ci), "pop"])
def test_core_key_change__running_cluster_switches_to_the_new_key(lab, letters):
    """A running cluster gets a new key, twice. Among our cores no node notices. An upstream node forgets the old key
    before the others are sure to have stopped using it, so a slow node may be lost for a moment."""
    cluster = _cluster(lab, letters, "knet", totem=_CRYPTO)
    start = now_ns()
    for turn, key in enumerate((_KEYS[1], _KEYS[0])):
        for node in cluster.nodes.values():
            node.host.path("etc", "authkey").write_bytes(key)
        cluster.nodes[1 + turn].reload()
        for node in _ours(cluster):
            wait_for(
                f"node {node.id} to forget the former key",
                lambda node=node, turn=turn: node.corosync.text().count("previous key and cipher are discarded")
                == turn + 1,
                20,
            )
        cluster.wait_all()
    if letters == "ooo":
        _was_quiet_since(cluster, start)
    cluster.nodes[1].stop_corosync()
    cluster.wait_quorate([2, 3], not_quorate=[1])
    cluster.nodes[1].start_corosync()
    cluster.wait_all()


@pytest.mark.mixes(*OUR_CORE)
def test_core_key_unused__is_erased_when_encryption_is_switched_off(lab):
    """A key that one node has loaded but never used is erased when encryption is switched off. A reload names the nodes
    that it does not reach."""
    cluster = _cluster(lab, "oo", "knet", totem=_CRYPTO)
    one, two = cluster.nodes.values()

    def give(node, key):
        cluster.config.totem = _CRYPTO if key else _PLAIN
        cluster.write_config(node)
        node.host.path("etc", "authkey").write_bytes(key)

    give(one, _KEYS[1])
    one.reload()
    for turn, key in enumerate((b"", b"c" * 256)):
        give(one, key)
        give(two, key)
        one.reload()
        wait_for(
            "the change to end",
            lambda turn=turn: all(node.corosync.text().count("are discarded") > turn for node in (one, two)),
            30,
        )
    two.stop_corosync()
    cluster.wait_quorate([], not_quorate=[1])
    give(two, _KEYS[1])
    before = len(one.corosync.text())
    two.start_corosync()
    wait_for("node 1 to refuse the key", lambda: "Unable to decrypt" in one.corosync.text()[before:], 20)
    result = one.reload("ours")
    assert "node 2 is not in the ring" in result.err and "node 1" not in result.err, f"the reload says {result}"


@pytest.mark.mixes(*OUR_CORE)
def test_core_key_taken_back__node_no_longer_claims_to_have_it(lab):
    """One node loads a new key, and then its old one again. In the next change it neither claims to have the new key
    nor logs that the old one is discarded."""
    cluster = _cluster(lab, "ooo", "knet", totem=_CRYPTO)
    one, two, three = cluster.nodes.values()
    start = now_ns()
    for turn, (node, key) in enumerate(((one, _KEYS[1]), (one, _KEYS[0]), (two, _KEYS[1]), (three, _KEYS[1]))):
        node.host.path("etc", "authkey").write_bytes(key)
        node.reload()
        wait_for(
            "the reload",
            lambda turn=turn: all(each.corosync.text().count("has been reloaded") > turn for each in _ours(cluster)),
            10,
        )
    wait_for("node 2 to wait for node 1", lambda: "node 1 has not loaded it" in two.corosync.text(), 20)
    _was_quiet_since(cluster, start)
    cluster.partition([2, 3], [1])
    wait_for("the others to finish the change", lambda: "are discarded" in two.corosync.text(), 30)
    assert "are used for sending" not in one.corosync.text(), "node 1 reports a change of its key"


@pytest.mark.mixes(*OUR_CORE)
def test_core_key_refused_reload__all_nodes_still_switch_together(lab):
    """The node that has a new key first refuses the reload that brings it to the others: all switch together."""
    cluster = _cluster(lab, "ooo", "knet", totem=_CRYPTO)
    one, two, three = cluster.nodes.values()
    start = now_ns()
    one.host.path("etc", "authkey").write_bytes(_KEYS[1])
    one.reload()
    wait_for("the reload", lambda: all("has been reloaded" in node.corosync.text() for node in _ours(cluster)), 10)
    one.host.path("etc", "authkey").unlink()
    for node in (two, three):
        node.host.path("etc", "authkey").write_bytes(_KEYS[1])
    two.reload()
    wait_for("the change to end", lambda: all("are discarded" in node.corosync.text() for node in _ours(cluster)), 30)
    _was_quiet_since(cluster, start)


@pytest.mark.mixes(*OUR_CORE)
@pytest.mark.parametrize("transport, letters", [("udpu", "opp"), ("knet", "opp")])
def test_core_node_added__reloads_add_and_remove_a_third_node(lab, transport, letters):
    """Reloads add a third node to a running cluster of two, and remove it again."""
    cluster = _cluster(lab, letters, transport, start=False)
    full = cluster.nodes[1].host.path("etc", "corosync.conf").read_text(encoding="ascii")
    last = full.rindex("    node {")
    short = full[:last] + full[full.index("    }\n", last) + 6 :]
    both = (cluster.nodes[1], cluster.nodes[2])

    def write(text):
        for node in both:
            node.host.path("etc", "corosync.conf").write_text(text, encoding="ascii")

    write(short)
    for node in both:
        node.start_corosync()
    cluster.wait_quorate([1, 2])
    start = now_ns()
    write(full)
    cluster.nodes[2].reload()
    cluster.nodes[3].start_corosync()
    cluster.wait_all()
    cluster.check_quorate_since([1, 2], start)
    cluster.nodes[3].stop_corosync()
    cluster.wait_quorate([1, 2], not_quorate=[3])
    write(short)
    cluster.nodes[1].reload()
    # Its messages are ignored now: the two stay among themselves.
    cluster.nodes[3].start_corosync()
    quiet = now_ns()
    cluster.hold("without the third node", [1, 2], 3)
    for node in both:
        told = [belief.members for belief in node.watch.update().beliefs if belief.since_ns > quiet]
        assert not any(3 in members for members in told), f"node {node.id} has been told of {told}"


# ---- encryption ----


@pytest.mark.mixes(*OUR_CORE)
def test_core_plain_text_taken_back__node_accepts_only_encrypted_traffic(lab):
    """One node reads a file without encryption by mistake, and then the right one again: it accepts no plain text."""
    cluster = _cluster(lab, "oo", "knet", totem=_CRYPTO)
    one, two = cluster.nodes.values()
    for totem, logged in ((_PLAIN, "a new key or cipher is loaded"), (_CRYPTO, "is cancelled")):
        cluster.config.totem = totem
        cluster.write_config(one)
        one.reload()
        wait_for("the reload", lambda logged=logged: logged in one.corosync.text(), 10)
    two.stop_corosync()
    cluster.config.totem = _PLAIN
    cluster.write_config(two)

    def pings():
        return one.host.run(
            ["/usr/sbin/corosync-cmapctl", "-m", "stats", "-g", "stats.knet.node2.link0.rx_ping_packets"], ok=True
        ).out

    before = pings()
    two.start_corosync()
    watch_for("node 1 accepts plain text", lambda: pings() != before, 3)


@pytest.mark.mixes(*OUR_CORE)
def test_core_stuck_in_split__loser_gives_up_quorum_before_the_vote_moves(lab):
    """Packet loss keeps the losing partition from finishing its synchronisation: it loses its quorum before the other
    partition gets the vote."""
    lab.arbiter()
    lab.device_flavour = "ours"
    cluster = lab.cluster(nodes=4, transport="udpu", totem={"token_coefficient": 0})
    # Votequorum's part of each synchronisation contains the device's name.
    cluster.nodes[4].host.run(
        [
            "/usr/sbin/iptables",
            "-A",
            "INPUT",
            "-p",
            "udp",
            "-m",
            "string",
            "--algo",
            "bm",
            "--string",
            "Qdevice",
            "-j",
            "DROP",
        ],
        ok=True,
    )
    cluster.partition([1, 2], [3, 4])
    cluster.wait_quorate([1, 2], not_quorate=[3, 4], deadline_s=45)
    wait_for("the reason in the log", lambda: "no ring was completed" in cluster.nodes[4].corosync.text(), 10)


@pytest.mark.mixes(*OUR_CORE)
def test_core_not_encrypted__causes_a_warning_at_startup(lab):
    """The core warns at its start if the ring has no key, and only then."""
    cluster = _cluster(lab, "o", "knet")
    node = cluster.nodes[1]
    node.stop_corosync()
    assert "The ring is not encrypted" in node.corosync.text(), "the log has no warning"
    cluster.config.totem.update(_CRYPTO)
    cluster.write_config(node)
    node.start_corosync()
    cluster.wait_all()
    node.stop_corosync()
    assert "not encrypted" not in node.corosync.text(), "the log warns although the ring is encrypted"
