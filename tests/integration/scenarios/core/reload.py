# SPDX-License-Identifier: BSD-3-Clause
"""When our core refuses a reload, the command must fail, a key must hold the reason, and nothing may change."""

import pytest

from lab.cpg import Groups
from lab.names import Names
from lab.wait import now_ns, wait_for

from .. import OUR_CORE

_CFGTOOL = "/usr/sbin/corosync-cfgtool"
_CMAPCTL = "/usr/sbin/corosync-cmapctl"
_REASON = "config.reload_error_message"
_PLUGINS = "/usr/lib/x86_64-linux-gnu/kronosnet"


def _key(node, name):
    """The value of a key as text; None: there is no such key."""
    result = node.host.run([_CMAPCTL, "-g", name])
    return result.out.split(" = ", 1)[1].strip() if result.status == 0 else None


def _keys(node):
    """Everything in the map about the configuration and its consequences."""
    text = node.host.run([_CMAPCTL], ok=True).out
    return [
        line
        for line in text.splitlines()
        if not line.startswith(("config.", "runtime.services.", "runtime.members.", "stats."))
    ]


def _write(cluster, old, new):
    """Change the file of every node; returns what it was."""
    before = {}
    for node in cluster.nodes.values():
        path = node.host.path("etc", "corosync.conf")
        text = before[path] = path.read_text(encoding="ascii")
        assert old in text, f"{old!r} is not in the configuration"
        path.write_text(text.replace(old, new, 1), encoding="ascii")
    return before


def _reload(node):
    """Returns the reason why the reload was refused, None if it was not. (From corosync 3.1.9 on the tool's status does
    not show it.)"""
    result = node.reload(ok=False)
    reason = _key(node, _REASON)
    assert _key(node, "config.reload_status") == ("1" if reason is None else "7"), "config.reload_status"
    assert (
        reason is None or result.status != 0 or reason in result.out + result.err
    ), f"refused, but the tool says {result}"
    return reason


def _refused(cluster, old, new, *words):
    """A change of the configuration that must be refused, with these words in the reason."""
    node = cluster.nodes[1]
    keys, start = _keys(node), now_ns()
    before = _write(cluster, old, new)
    reason = _reload(node)
    cluster.lab.note(f"{new!r}: {reason}")
    assert reason is not None, f"{new!r} is not refused"
    for word in words:
        assert word in reason, f"{word!r} is not in {reason!r}"
    assert _keys(node) == keys, f"keys after {new!r} was refused"
    for path, text in before.items():
        path.write_text(text, encoding="ascii")
    assert _reload(node) == None, "reason after a good reload"
    cluster.check_quorate_since(list(cluster.nodes), start)


@pytest.mark.mixes(*OUR_CORE)
def test_core_reload_refused_by_libknet__changes_nothing(lab):
    """Ping timers and a cipher that libknet refuses, and a log file that cannot be opened: the reload fails with the
    reason, no key changes, and no node notices."""
    options = {"links": 2, "token_ms": 1000, "totem": {"secauth": "off"}}
    cluster = lab.cluster(nodes=2, device=False, cores={1: "ours", 2: "ours"}, start=False, **options)
    for node in cluster.nodes.values():
        node.host.path("etc", "authkey").write_bytes(b"k" * 256)
        node.host.run(["/usr/bin/mount", "--bind", "/dev/null", f"{_PLUGINS}/crypto_openssl.so"], ok=True)
    cluster.start()
    cluster.wait_all()
    timers = "interface {\n        linknumber: 1\n        knet_ping_interval: 5\n        knet_ping_timeout: 10\n    }"
    pongs = "interface {\n        linknumber: 1\n        knet_pong_count: 50000\n    }"  # a ping interval of 0
    crypto = "crypto_model: openssl\n    crypto_cipher: aes256\n    crypto_hash: sha256"
    _refused(cluster, "token: 1000", "token: 1200\n    " + timers, "knet_ping_timeout is 10 ms")
    _refused(cluster, "token: 1000", "token: 1200\n    " + pongs, "libknet cannot use knet_ping_interval 0")
    _refused(cluster, "token: 1000", "token: 1200\n    " + crypto, "openssl", "aes256")
    _refused(cluster, "to_syslog: no", "to_syslog: no\n    logfile: /nowhere/log", "/nowhere/log")

    # The rest of a refused file has no effect either: a link that goes, a node that comes.
    text = cluster.nodes[1].host.path("etc", "corosync.conf").read_text(encoding="ascii")
    node = text[text.index("    node {") : text.index("    }\n", text.index("    node {")) + 6]
    third = node.replace(".1\n", ".3\n").replace("nodeid: 1", "nodeid: 3").replace("name: n1", "name: n3")
    _refused(
        cluster,
        "token: 1000\n    token_coefficient: 0\n    secauth: off\n}\nnodelist {\n",
        f"token: 1200\n    {crypto}\n}}\nnodelist {{\n{third}",
        "openssl",
    )
    assert cluster.nodes[1].host.run([_CFGTOOL, "-n"], ok=True).out.count("nodeid") == 1, "a node is left behind"


@pytest.mark.mixes(*OUR_CORE)
def test_core_reload_compression__removal_waits_for_the_next_start(lab):
    """A reload that removes compression would crash libknet, so the change waits for the next start."""
    cluster = lab.cluster(nodes=2, device=False, cores={1: "ours", 2: "ours"}, totem={"knet_compression_model": "zstd"})
    node, groups, start = cluster.nodes[1], Groups(cluster), now_ns()
    _write(cluster, "knet_compression_model: zstd", "")
    assert _reload(node) == None, "reason"
    groups.add(1, "group", 100, 50000)  # its announcement is long enough to be compressed
    groups.settle()
    assert _key(node, "runtime.config.totem.knet_compression_model") == "zstd", "the model in effect"
    wait_for("the warning", lambda: "knet_compression_model keeps its previous value" in node.corosync.text(), 10)
    cluster.check_quorate_since([1, 2], start)


@pytest.mark.mixes(*OUR_CORE)
def test_core_reload_two_node_and_device__combination_is_refused(lab):
    """A quorum device is added while two_node is still set: refused, with the remedy. With the device, a split has one
    quorate partition."""
    lab.device_flavour = "ours"
    lab.arbiter("ours").know_all()
    cluster = lab.cluster(nodes=2, cores={1: "ours", 2: "ours"}, start=False)
    path = cluster.nodes[1].host.path("etc", "corosync.conf")
    with_device = path.read_text(encoding="ascii")
    device = with_device[with_device.index("    device {") : with_device.index("}\nlogging")]
    for node in cluster.nodes.values():
        node.host.path("etc", "corosync.conf").write_text(
            with_device.replace(device, "    two_node: 1\n"), encoding="ascii"
        )
        node.start_corosync()
    cluster.wait_quorate([1, 2])

    _refused(cluster, "two_node: 1", "two_node: 1\n" + device, "two_node", "remove two_node")
    _write(cluster, "    two_node: 1\n", device)
    assert _reload(cluster.nodes[1]) == None, "reason after two_node was removed"
    for node in cluster.nodes.values():
        node.start_device()
    cluster.wait_all()

    # The other way around, and without the file: the device stays.
    _refused(cluster, "    device {", "    two_node: 1\n    device {", "remove two_node")
    for node in cluster.nodes.values():
        node.host.run([_CMAPCTL, "-s", "quorum.two_node", "u8", "1"], ok=True)
        wait_for(
            "the log to say that two_node is ignored",
            lambda node=node: "two_node is ignored" in node.corosync.text(),
            10,
        )
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])


@pytest.mark.ci
@pytest.mark.mixes(*OUR_CORE)
def test_core_reload_running_member__cannot_be_renumbered_or_removed(lab):
    """A file that renumbers or removes node 2, which must refuse it, is refused by node 1 too, until node 2 is
    stopped."""
    lab.device_flavour = "ours"
    lab.arbiter("ours").know_all()
    cluster = lab.cluster(nodes=2, cores={1: "ours", 2: "ours"})
    entry = (
        f"    node {{\n        ring0_addr: {lab.wires.address('lan', 2)}\n        nodeid: 2\n        name: n2\n    }}\n"
    )
    _refused(cluster, "nodeid: 2", "nodeid: 4", "n2", "from 2 to 4")
    _refused(cluster, entry, "", "n2", "still running")
    assert [node.watch.update().members for node in cluster.nodes.values()] == [{1, 2}] * 2, "members"

    cluster.nodes[2].stop()
    cluster.wait_quorate([1])
    _write(cluster, "nodeid: 2", "nodeid: 4")
    assert _reload(cluster.nodes[1]) == None, "reason once node 2 is stopped"


@pytest.mark.mixes(*OUR_CORE)
def test_core_reload_silent_names__dead_name_server_does_not_block_the_ring(lab):
    """The name server is silent: a reload keeps the addresses of known names, refuses new names, and does not hold up
    the ring."""
    cluster = lab.cluster(nodes=2, device=False, cores={1: "ours", 2: "ours"}, totem={"token": 8000}, start=False)
    address = lab.wires.address("lan", 2)
    servers = [Names(node.host, address) for node in cluster.nodes.values()]
    _write(cluster, f"ring0_addr: {address}", "ring0_addr: second.test")
    cluster.start()
    cluster.wait_all()
    node, start = cluster.nodes[1], now_ns()
    assert _reload(node) == None, "reason while the name server answers"

    for server in servers:
        server.say("silent")
    silent_ns = now_ns()
    for reload in [node.host.start([_CFGTOOL, "-R"], log=f"reload{i}") for i in range(8)]:
        assert reload.wait(60) == 0, "status of a reload"
    assert now_ns() - silent_ns < 10e9, "eight reloads took over 10 s, although only the first should wait its 2 s"
    assert _reload(node) == None, "reason for names that have an address already"
    _refused(
        cluster,
        "nodelist {",
        "nodelist {\n    node {\n        nodeid: 3\n        ring0_addr: third.test\n    }",
        "third.test",
        "a reload waits only",
    )
    assert [
        belief.members for belief in node.watch.update().beliefs if belief.since_ns > start
    ] == [], "new memberships"
    cluster.check_quorate_since([1, 2], start)
