# SPDX-License-Identifier: BSD-3-Clause
"""Our core's transports in a ring with packaged cores: every kind, cut links, changed keys, and garbage."""

import json
import pathlib
import signal
import sys

from lab.cluster import program
from lab.cpg import Groups
from lab.net import Wires
from lab.our_device import watch_for
from lab.replay import Replay
from lab.wait import check, check_equal, now_ns, wait_for

from . import register

_LETTERS = {"o": "ours", "p": "packaged"}
_CRYPTO = {"crypto_cipher": "aes256", "crypto_hash": "sha256"}
_SPRAY = pathlib.Path(__file__).resolve().parent.parent / "lab" / "spray.py"
_FORGE_ICMP = _SPRAY.with_name("forge_icmp.py")
_FORGE_PONG = _SPRAY.with_name("forge_pong.py")
_RING_PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs" / "ring.md"
_KEYS = (b"a" * 256, b"b" * 300)
_LINK_UP_S = 10
_TRUSTED_S = 6
"""libknet trusts a link that has just come up for ten times its ping timeout, and less with each pong: after ten pings it notices
in time that the link is gone."""


def _cluster(lab, letters, transport, start=True, **options):
    cores = {i + 1: _LETTERS[letter] for i, letter in enumerate(letters)}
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
        check(not told, f"node {node.id} has been told of the memberships {told}")


# ---- every kind ----

def _kind(letters, transport, **options):
    """A scenario function: a ring forms, is cut, heals, and one of its nodes restarts."""
    def run(lab):
        cluster = _cluster(lab, letters, transport, **options)
        cluster.cut([1], [2, 3])
        cluster.wait_quorate([2, 3], not_quorate=[1])
        cluster.heal()
        cluster.wait_all()
        for i in (1, 2):
            cluster.nodes[i].kill_corosync()
            cluster.nodes[i].start_corosync()
            cluster.wait_all()
    return run


_KINDS = {
    "udp": ("udp", {}),
    "broadcast": ("udp", {"totem": {"interface": {"broadcast": "yes"}}}),
    "udp6": ("udp", {"family": 6, "totem": {"ip_version": "ipv6"}}),
    "udpu6": ("udpu", {"family": 6}),
    "knet6": ("knet", {"family": 6}),
    "zlib": ("knet", {"totem": {"knet_compression_model": "zlib", "knet_compression_threshold": 1}}),
    "openssl": ("knet", {"totem": {**_CRYPTO, "crypto_model": "openssl"}}),
    "active": ("knet", {"links": 2, "totem": {"link_mode": "active"}}),
    "rr": ("knet", {"links": 2, "totem": {"link_mode": "rr", **_CRYPTO}}),
}

for _name, (_transport, _options) in _KINDS.items():
    for _letters in ("opo", "pop"):
        if _options.get("links", 1) == 1:
            register(f"core_wires_{_name}_{_letters}",
                     f"Our cores and packaged ones ({_letters}) in a ring over {_name}.",
                     _kind(_letters, _transport, **_options))


# ---- links ----

def _connected(node, link):
    """Ids of the other nodes to which this link of the node is connected, according to corosync-cfgtool -s."""
    here, ids = None, []
    for line in node.host.run(["/usr/sbin/corosync-cfgtool", "-s"]).out.splitlines():
        words = line.split()
        if words[:2] == ["LINK", "ID"]:
            here = int(words[2])
        elif words[:1] == ["nodeid:"] and words[2] == "connected" and here == link:
            ids.append(int(words[1].rstrip(":")))
    return ids


def _wait_link(cluster, link, is_up):
    for node in cluster.nodes.values():
        wanted = [i for i in cluster.nodes if i != node.id] if is_up else []
        wait_for(f"node {node.id} to see link {link} {'up' if is_up else 'down'}",
                 lambda node=node, wanted=wanted: _connected(node, link) == wanted, _LINK_UP_S)


def _two_links(letters, **totem):
    """A scenario function: each link alone carries the ring, which does not notice; without both it breaks up."""
    def run(lab):
        cluster = _cluster(lab, letters, "knet", links=2, token_ms=2000, totem=totem)
        names = [node.host.name for node in cluster.nodes.values()]
        for link, net in enumerate(("lan", "arb")):
            _wait_link(cluster, 0, True)
            _wait_link(cluster, 1, True)
            start = now_ns()
            cluster.hold("until libknet trusts its links", list(cluster.nodes), _TRUSTED_S)
            lab.wires.split(net, [[name] for name in names])
            lab.note(f"{net} cut")
            _wait_link(cluster, link, False)
            cluster.hold("with one link", list(cluster.nodes), 2.5)
            _was_quiet_since(cluster, start)
            cluster.heal()
            _wait_link(cluster, link, True)
            _was_quiet_since(cluster, start)
        for net in ("lan", "arb"):
            lab.wires.split(net, [names[:1], names[1:]])
        lab.note("both cut")
        cluster.wait_quorate([2, 3], not_quorate=[1])
        cluster.heal()
        cluster.wait_all()
    return run


for _letters in ("oop", "pop"):
    register(f"core_links_{_letters}", f"Two encrypted links ({_letters}): one may be cut, then the other, unnoticed by "
             "the ring.", _two_links(_letters, **_CRYPTO))
register("core_links_active", "The same with both links in use at once, unencrypted.", _two_links("opo", link_mode="active"))
register("core_links_rr", "The same with the links in use in turn.", _two_links("opo", link_mode="rr", **_CRYPTO))


def _interface_goes(transport):
    """A scenario function: the interface of a node goes down and comes back."""
    def run(lab):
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
    return run


for _transport in ("udpu", "udp", "knet"):
    register(f"core_interface_{_transport}", f"The interface of a node of ours goes down and comes back, over {_transport}.",
             _interface_goes(_transport))


# ---- messages about links and senders ----

def _alone(lab):
    """A scenario: see its registration."""
    node = _cluster(lab, "o", "knet", links=2).nodes[1]
    told = node.host.run(["/usr/sbin/corosync-cfgtool", "-s"], ok=True).out
    check_equal(told.count("LINK ID"), 2, f"links in {told!r}")


register("core_links_alone", "The only node of a cluster shows all its links.", _alone)


def _other_key(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "oo", "knet", start=False, totem=_CRYPTO)
    cluster.nodes[2].host.path("etc", "authkey").write_bytes(_KEYS[1])
    cluster.start()
    node = cluster.nodes[1]

    def refused():
        return node.corosync.text().count(f"Unable to decrypt packet from {Wires.address('lan', 2)}")
    wait_for("the other's packets to be refused", refused, 20)
    watch_for("the log fills with them", lambda: refused() > 2, 8)


register("core_other_key", "A neighbour with another key does not fill the log.", _other_key)


def _garbage_during_changes(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "oo", "knet", token_ms=3000, totem=_CRYPTO)
    node = cluster.nodes[1]
    send = ("import socket, time\nout = socket.socket(type=socket.SOCK_DGRAM)\nwhile True:\n    time.sleep(0.01)\n"
            f"    for _ in range(50): out.sendto(bytes(80), ('{Wires.address('lan', 1)}', 5405))")
    lab.host("n9", {"lan": 9}).start([sys.executable, "-c", send], log="garbage")
    wait_for("libknet to log the garbage", lambda: "Unable to decrypt" in node.corosync.text(), 10)
    cluster.config.links = 2
    for one in cluster.nodes.values():
        cluster.write_config(one)
    _reload(node)
    _wait_link(cluster, 1, True)
    node.corosync.signal(signal.SIGTERM)
    check_equal(node.corosync.wait(12), 0, "exit status")


register("core_garbage_during_changes", "Each datagram of garbage makes libknet log a line: the core can still add a link and stop.",
         _garbage_during_changes)


def _unsendable_node(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "ooo", "knet", token_ms=3000, totem=_CRYPTO)
    node, start = cluster.nodes[1], now_ns()
    lab.wires.clog("lan", "n1", "n3")
    lab.wires.unplug("lan", "n3")
    cluster.wait_quorate([1, 2], not_quorate=[3])
    wait_for("the log to explain it", lambda: "the kernel has no room for packets" in node.corosync.text(), 5)
    _reload(node)
    lab.wires.unclog("n1")
    lab.wires.heal("lan")
    cluster.wait_all()
    cluster.check_quorate_since([1, 2], start)


def _unsendable_probe(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "oo", "knet", token_ms=3000, start=False)
    lab.wires.set_port_mtu("lan", "n1", 1400)
    cluster.start()
    cluster.wait_all()
    _reload(cluster.nodes[1])
    wait_for("node 1 to measure the path", lambda: "Global data MTU changed to: 13" in cluster.nodes[1].corosync.text(), 60)


def _short_queue(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "oo", "knet", token_ms=3000, totem={"netmtu": 65000})
    node, groups, start = cluster.nodes[1], Groups(cluster), now_ns()
    node.host.run(["/usr/sbin/tc", *"qdisc add dev lan root tbf rate 10mbit burst 4k limit 8k".split()], ok=True)
    for node_id in cluster.nodes:
        groups.add(node_id, "group", 60000, 20000)
    groups.talk(100)
    groups.settle()
    groups.check()
    _was_quiet_since(cluster, start)


register("core_short_queue", "The queue of a slow interface is shorter than a datagram: libknet waits for room, and all messages arrive.", _short_queue)
register("core_unsendable_node", "The kernel refuses all packets for a lost node with ENOBUFS: the other two keep their quorum.", _unsendable_node)
register("core_unsendable_probe", "The kernel refuses libknet's largest probes with ENOBUFS, as in a container whose MTU is larger than its "
         "host's: the core does not hang, and finds the path's MTU.", _unsendable_probe)


def _garbage_named(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "oo", "udpu", start=False)
    node = cluster.nodes[1]
    node.start_corosync()
    wait_for("the daemon to serve", lambda: node.watch.update().connected, 10)
    send = f"import socket; socket.socket(type=socket.SOCK_DGRAM).sendto(bytes(60), ('{Wires.address('lan', 1)}', 5405))"
    cluster.nodes[2].host.run(["/usr/bin/python3", "-c", send], ok=True)
    wait_for("the sender in the log",
             lambda: f"dropped a datagram of 60 bytes from {Wires.address('lan', 2)}: " in node.corosync.text(), 5)


register("core_garbage_named", "The log names the sender of a datagram that is not a message of the ring.", _garbage_named)


# ---- reload ----

def _reload(node):
    node.host.run(["/usr/sbin/corosync-cfgtool", "-R"], ok=True)


def _key_changes(letters):
    """A scenario function: a new key, for all at once. Among ours no node notices; a packaged node forgets the old key
    before the others are sure to have stopped using it, so a slow node may be lost for a moment."""
    def run(lab):
        cluster = _cluster(lab, letters, "knet", totem=_CRYPTO)
        start = now_ns()
        for turn, key in enumerate((_KEYS[1], _KEYS[0])):
            for node in cluster.nodes.values():
                node.host.path("etc", "authkey").write_bytes(key)
            _reload(cluster.nodes[1 + turn])
            for node in _ours(cluster):
                wait_for(f"node {node.id} to forget the former key",
                         lambda node=node, turn=turn: node.corosync.text().count("previous key and cipher are discarded") == turn + 1, 20)
            cluster.wait_all()
        if letters == "ooo":
            _was_quiet_since(cluster, start)
        cluster.nodes[1].stop_corosync()
        cluster.wait_quorate([2, 3], not_quorate=[1])
        cluster.nodes[1].start_corosync()
        cluster.wait_all()
    return run


for _letters in ("ooo", "opo", "pop"):
    register(f"core_key_{_letters}", f"A new key for a running cluster ({_letters}), twice.", _key_changes(_letters))


def _unused_key(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "oo", "knet", totem=_CRYPTO)
    one, two = cluster.nodes.values()

    def give(node, key):
        cluster.config.totem = _CRYPTO if key else {}
        cluster.write_config(node)
        node.host.path("etc", "authkey").write_bytes(key)

    give(one, _KEYS[1])
    _reload(one)
    for turn, key in enumerate((b"", b"c" * 256)):
        give(one, key)
        give(two, key)
        _reload(one)
        wait_for("the change to end", lambda turn=turn: all(node.corosync.text().count("are discarded") > turn for node in (one, two)), 30)
    two.stop_corosync()
    cluster.wait_quorate([], not_quorate=[1])
    give(two, _KEYS[1])
    before = len(one.corosync.text())
    two.start_corosync()
    wait_for("node 1 to refuse the key", lambda: "Unable to decrypt" in one.corosync.text()[before:], 20)
    result = one.host.run([program("corosync-cfgtool", "ours"), "-R"], ok=True)
    check("node 2 is not in the ring" in result.err and "node 1" not in result.err, f"the reload says {result}")


register("core_key_unused", "A key that one node has loaded but never used is erased when encryption is switched off. A reload names the "
         "nodes that it does not reach.", _unused_key)


def _key_taken_back(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "ooo", "knet", totem=_CRYPTO)
    one, two, three = cluster.nodes.values()
    start = now_ns()
    for turn, (node, key) in enumerate(((one, _KEYS[1]), (one, _KEYS[0]), (two, _KEYS[1]), (three, _KEYS[1]))):
        node.host.path("etc", "authkey").write_bytes(key)
        _reload(node)
        wait_for("the reload", lambda turn=turn: all(each.corosync.text().count("has been reloaded") > turn for each in _ours(cluster)), 10)
    wait_for("node 2 to wait for node 1", lambda: "node 1 has not loaded it" in two.corosync.text(), 20)
    _was_quiet_since(cluster, start)
    cluster.cut([2, 3], [1])
    wait_for("the others to finish the change", lambda: "are discarded" in two.corosync.text(), 30)
    check("are used for sending" not in one.corosync.text(), "node 1 reports a change of its key")


register("core_key_taken_back", "One node loads a new key, and then its old one again. In the next change it neither claims to have the new "
         "key nor logs that the old one is discarded.", _key_taken_back)


def _key_and_refused_reload(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "ooo", "knet", totem=_CRYPTO)
    one, two, three = cluster.nodes.values()
    start = now_ns()
    one.host.path("etc", "authkey").write_bytes(_KEYS[1])
    _reload(one)
    wait_for("the reload", lambda: all("has been reloaded" in node.corosync.text() for node in _ours(cluster)), 10)
    one.host.path("etc", "authkey").unlink()
    for node in (two, three):
        node.host.path("etc", "authkey").write_bytes(_KEYS[1])
    _reload(two)
    wait_for("the change to end", lambda: all("are discarded" in node.corosync.text() for node in _ours(cluster)), 30)
    _was_quiet_since(cluster, start)


register("core_key_refused_reload", "The node that has a new key first refuses the reload that brings it to the others: all switch together.",
         _key_and_refused_reload)


def _node_comes_and_goes(transport, letters):
    """A scenario function: a third node is added to the list of two running ones, and removed again."""
    def run(lab):
        cluster = _cluster(lab, letters, transport, start=False)
        full = cluster.nodes[1].host.path("etc", "corosync.conf").read_text(encoding="ascii")
        cut = full.rindex("    node {")
        short = full[:cut] + full[full.index("    }\n", cut) + 6:]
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
        _reload(cluster.nodes[2])
        cluster.nodes[3].start_corosync()
        cluster.wait_all()
        cluster.check_quorate_since([1, 2], start)
        cluster.nodes[3].stop_corosync()
        cluster.wait_quorate([1, 2], not_quorate=[3])
        write(short)
        _reload(cluster.nodes[1])
        # Its messages are ignored now: the two stay among themselves.
        cluster.nodes[3].start_corosync()
        quiet = now_ns()
        cluster.hold("without the third node", [1, 2], 3)
        for node in both:
            told = [belief.members for belief in node.watch.update().beliefs if belief.since_ns > quiet]
            check(not any(3 in members for members in told), f"node {node.id} has been told of {told}")
    return run


for _transport in ("udpu", "knet"):
    register(f"core_node_added_{_transport}", f"Reloads add a node to the running cluster and remove it again, over "
             f"{_transport}.", _node_comes_and_goes(_transport, "opp"))


# ---- garbage ----

def _ring_ids(cluster):
    """The ring id that each node reports."""
    return [line.split()[-1] for node in cluster.nodes.values()
            for line in node.host.run(["/usr/sbin/corosync-quorumtool", "-s"]).out.splitlines() if line.startswith("Ring ID")]


def _sprayed(transport, **totem):
    """A scenario function: a stranger sprays node 1, also in the name of node 2, and the node stays with its members. With
    keys it even stays in its ring, whatever is done to a member's messages: without keys, anybody who speaks in the name of a member
    can make all of them gather again, and say anything."""
    def run(lab):
        cluster = _cluster(lab, "oop", transport, totem=totem)
        stranger = lab.host("n9", {"lan": 9})
        go = stranger.path("output", "go")
        kinds = ["rubbish", "headed"]
        sprays = [host.start([sys.executable, _SPRAY, "lan", Wires.address("lan", 1), "5405", "6", go, *kinds, *more], log="spray")
                  for host, more in ((cluster.nodes[2].host, ["replayed"] + (["altered"] if totem else [])), (stranger, []))]
        for spray in sprays:
            wait_for("the spray to listen", lambda spray=spray: "listening" in spray.text(), 10)
        # The stranger should hear something of every kind, so a node goes and comes.
        cluster.nodes[3].stop_corosync()
        cluster.wait_quorate([1, 2], not_quorate=[3])
        cluster.nodes[3].start_corosync()
        cluster.wait_all()
        rings = _ring_ids(cluster)
        start = now_ns()
        used = cluster.nodes[1].corosync.threads_in_user_s()
        go.touch()
        for spray in sprays:
            check(spray.wait(20) == 0, f"the spray failed: {spray.text()}")
        counts = [json.loads(spray.text().splitlines()[-1]) for spray in sprays]
        for count in counts:
            lab.note(f"sprayed: {count}")
        check(counts[0]["heard"] > 10, "the spray has heard nothing that it could send again")
        cluster.hold("after the spray", list(cluster.nodes), 2)
        _was_quiet_since(cluster, start)
        cluster.check_quorate_since(list(cluster.nodes), start)
        if totem:
            check(_ring_ids(cluster) == rings, f"the ring was {rings}, is {_ring_ids(cluster)}")
        lab.note(f"node 1 took {cluster.nodes[1].corosync.threads_in_user_s() - used:.2f} s of processor time")
    return run


def _forged(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "ooo", "udpu")
    go = cluster.nodes[2].host.path("output", "go")
    spray = cluster.nodes[2].host.start([sys.executable, _SPRAY, "lan", Wires.address("lan", 1), "5405", "4", go, "altered", "headed"],
                                        log="spray")
    wait_for("the spray to listen", lambda: "listening" in spray.text(), 10)
    cluster.nodes[3].stop_corosync()
    cluster.wait_quorate([1, 2], not_quorate=[3])
    cluster.nodes[3].start_corosync()
    cluster.wait_all()
    go.touch()
    check(spray.wait(20) == 0, f"the spray failed: {spray.text()}")
    wait_for("the same ring everywhere", lambda: len(set(_ring_ids(cluster))) == 1, 20)
    cluster.wait_all()
    cluster.hold("after the spray", list(cluster.nodes), 2)


register("core_sprayed_in_a_members_name", "Forged messages in the name of a member, unencrypted: they may break the ring, which re-forms "
         "when they end.", _forged)
register("core_sprayed_udpu", "Our node is sprayed with garbage and replayed datagrams over udpu.", _sprayed("udpu"))
register("core_sprayed_udp", "The same over udp.", _sprayed("udp"))
register("core_sprayed_knet", "The same over knet, unencrypted.", _sprayed("knet"))
register("core_sprayed_crypto", "The same over knet, encrypted.", _sprayed("knet", **_CRYPTO, token=5000))


# ---- what the key does not cover ----

def _replayed_after_restart(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "oo", "knet", totem={**_CRYPTO, "seqno_unchanged_const": 300})
    one, two = cluster.nodes.values()
    go = two.host.path("output", "go")
    spray = two.host.start([sys.executable, _SPRAY, "lan", Wires.address("lan", 1), "5405", "1", go, "repeated"], log="spray")
    wait_for("the spray to listen", lambda: "listening" in spray.text(), 10)

    def has_sent_enough():
        two.host.run(["/usr/sbin/corosync-quorumtool", "-v", "1"])
        told = two.host.run(["/usr/sbin/corosync-cmapctl", "-m", "stats", "-g", "stats.knet.node1.link0.tx_data_packets"], ok=True)
        return int(told.out.split()[-1]) > 3000
    wait_for("traffic to record", has_sent_enough, 30)
    spray.signal(signal.SIGSTOP)
    go.touch()
    two.stop_corosync()
    two.start_corosync()
    cluster.wait_all()
    spray.signal(signal.SIGCONT)
    check(spray.wait(30) == 0, f"the spray failed: {spray.text()}")
    two.host.run(["/usr/sbin/corosync-quorumtool", "-v", "1"])
    wait_for("the replay to break the ring", lambda: not cluster.quorate(), 20)
    cluster.wait_all(20)
    check("resetting its links" in one.corosync.text(), "the log does not explain it")


register("core_replayed_after_restart", "Encrypted datagrams from before a node's restart are replayed, so that libknet drops its new "
         "ones: the ring is back within seconds.", _replayed_after_restart)


def _replayed_in_split(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "ooo", "knet", start=False, totem=_CRYPTO)
    with Replay(lab, cluster.nodes[1]) as replay:
        cluster.start()
        cluster.wait_all()
        cluster.hold("the ring is recorded", [1, 2, 3], 1)
        cluster.cut([2, 3], [1])
        replay.begin()
        check(replay.frames, "nothing was recorded")
        cluster.wait_quorate([2, 3], not_quorate=[1])


register("core_replayed_in_split", "The encrypted datagrams of a cluster's start are replayed to a node that has been cut off: it loses "
         "its quorum in time.", _replayed_in_split)


def _stray_pongs(lab):
    """A scenario: see its registration."""
    # Without a key, the test need not wait for a recorded pong's time to come. Without access lists, a placeholder accepts the pongs.
    cluster = _cluster(lab, "oo", "knet", token_ms=3000, totem={"block_unlisted_ips": "no"})
    one, two = cluster.nodes.values()
    start = now_ns()
    for links in (2, 1, 2):
        if cluster.config.links == 1:
            two.host.run([sys.executable, _FORGE_PONG, Wires.address("lan", 1), "2", "1"], ok=True)
            check(one.corosync.running, "the pongs have ended node 1")
        cluster.config.links = links
        for node in cluster.nodes.values():
            cluster.write_config(node)
        _reload(one)
        _wait_link(cluster, 1, links == 2)
    cluster.check_quorate_since([1, 2], start)


register("core_stray_pongs", "Pongs for a link that was never configured, or has been removed, do not crash the core, and the link can "
         "still be added.", _stray_pongs)


def _plain_text_taken_back(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "oo", "knet", totem=_CRYPTO)
    one, two = cluster.nodes.values()
    for totem, logged in (({}, "a new key or cipher is loaded"), (_CRYPTO, "is cancelled")):
        cluster.config.totem = totem
        cluster.write_config(one)
        one.host.run(["/usr/sbin/corosync-cfgtool", "-R"], ok=True)
        wait_for("the reload", lambda logged=logged: logged in one.corosync.text(), 10)
    two.stop_corosync()
    cluster.config.totem = {}
    cluster.write_config(two)

    def pings():
        return one.host.run(["/usr/sbin/corosync-cmapctl", "-m", "stats", "-g", "stats.knet.node2.link0.rx_ping_packets"], ok=True).out
    before = pings()
    two.start_corosync()
    watch_for("node 1 accepts plain text", lambda: pings() != before, 3)


register("core_plain_text_taken_back", "One node reads a file without encryption by mistake, and then the right one again: it accepts no "
         "plain text.", _plain_text_taken_back)


def _stuck_in_split(lab):
    """A scenario: see its registration."""
    lab.arbiter()
    lab.device_flavour = "ours"
    cluster = lab.cluster(nodes=4, transport="udpu", totem={"token_coefficient": 0})
    # Votequorum's part of each synchronisation contains the device's name. Encryption would not hide the size of that datagram.
    cluster.nodes[4].host.run(["/usr/sbin/iptables", "-A", "INPUT", "-p", "udp", "-m", "string", "--algo", "bm", "--string", "Qdevice",
                               "-j", "DROP"], ok=True)
    cluster.cut([1, 2], [3, 4])
    cluster.wait_quorate([1, 2], not_quorate=[3, 4], deadline_s=45)
    wait_for("the reason in the log", lambda: "no ring was completed" in cluster.nodes[4].corosync.text(), 10)


register("core_stuck_in_split", "Someone on the path keeps the losing half from finishing its synchronisation: it loses its quorum "
         "before the other half gets the vote.", _stuck_in_split)


def _forged_icmp(family):
    """A scenario function: see the registration."""
    def run(lab):
        cluster = _cluster(lab, "oo", "knet", family=family, token_ms=3000, totem=_CRYPTO)
        node = cluster.nodes[1]
        tool = "iptables" if family == 4 else "ip6tables"
        for rule in map(str.split, _RING_PAGE.read_text(encoding="utf-8").splitlines()):
            if rule[:1] == [tool]:
                node.host.run([f"/usr/sbin/{tool}", *rule[1:]], ok=True)
        forger = lab.host("n9", {"lan": 9}).start([sys.executable, _FORGE_ICMP, *(Wires.address("lan", i, family) for i in (1, 2))],
                                                  log="forger")
        wait_for("the forger to send", lambda: "sending" in forger.text(), 10)

        def link_went_down():
            return "link: 0 is down" in node.corosync.text()
        watch_for("the link goes down in spite of the firewall", link_went_down, 3)
        node.host.run([f"/usr/sbin/{tool}", "-F"], ok=True)
        wait_for("the link to go down without the firewall", link_went_down, 10)
    return run


for _family in (4, 6):
    register(f"core_forged_icmp{_family}", f"The firewall rules of docs/ring.md keep forged ICMP errors from taking a link over "
             f"IPv{_family} down.", _forged_icmp(_family))


def _fixed_mtu(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "oo", "knet", start=False, totem=_CRYPTO)
    cluster.config.totem = {**_CRYPTO, "knet_mtu": 1200}
    cluster.write_config(cluster.nodes[1])
    cluster.start()
    cluster.wait_all()

    def probes(node_id):
        key = f"stats.knet.node{3 - node_id}.link0.tx_pmtu_packets"
        return int(cluster.nodes[node_id].host.run(["/usr/sbin/corosync-cmapctl", "-m", "stats", "-g", key], ok=True).out.split()[-1])
    check(probes(2) > 0, "node 2 has sent no probe, although its MTU is not fixed")
    check(probes(1) == 0, "node 1 has sent a probe")


register("core_fixed_mtu", "With knet_mtu set, libknet sends no MTU probes, so nobody can hang it by dropping them.", _fixed_mtu)


def _not_encrypted(lab):
    """A scenario: see its registration."""
    cluster = _cluster(lab, "o", "knet")
    node = cluster.nodes[1]
    node.stop_corosync()
    check("The ring is not encrypted" in node.corosync.text(), "the log has no warning")
    cluster.config.totem.update(_CRYPTO)
    cluster.write_config(node)
    node.start_corosync()
    cluster.wait_all()
    node.stop_corosync()
    check("not encrypted" not in node.corosync.text(), "the log warns although the ring is encrypted")


register("core_not_encrypted", "The core warns at its start if the ring has no key, and only then.", _not_encrypted)
