# SPDX-License-Identifier: BSD-3-Clause
"""quorate doctor: networks that work, but badly, or that fail together; machines that pause; files that differ."""

import ctypes
import re
import signal

import pytest

from lab import admin, pacemaker
from lab.cpg import Groups
from lab.doctor import findings, follow, healthy_cluster, own_etc, wait_first, wait_gone, wait_names
from lab.wait import pause_ms, wait_for

from .. import ANY_MIX

_LAN, _ARBITER_NET, _OTHER = "10.1.0.", "10.2.0.", "10.9.0."
_KEPT_S = 30


def _clock_is_free():
    """Whether nothing keeps this machine's clock right (adjtimex(2))."""
    timex = (ctypes.c_long * 64)()
    state = ctypes.CDLL(None).adjtimex(timex)
    return state == 5 and bool(timex[5] & 0x40)


def _move_addresses(cluster, old, new):
    """Give the links other addresses."""
    for node in cluster.nodes.values():
        conf = node.host.path("etc", "corosync.conf")
        conf.write_text(conf.read_text(encoding="ascii").replace(f"_addr: {old}", f"_addr: {new}"), encoding="ascii")


def _set_token(cluster, finding):
    """Follow a remedy that names a token timeout."""
    token = re.search(r"token: \d+", finding["remedy"])[0]
    for node in cluster.nodes.values():
        conf = node.host.path("etc", "corosync.conf")
        text = re.sub(r" *token: \d+\n", "", conf.read_text(encoding="ascii"))
        conf.write_text(text.replace("totem {\n", f"totem {{\n    {token}\n"), encoding="ascii")
    follow(cluster.nodes[1], finding, "corosync-cfgtool")
    wait_gone(cluster.nodes[1], finding["name"])


@pytest.mark.mixes(*ANY_MIX)
def test_doctor_slow_network__advises_a_longer_token_timeout(lab):
    """Nodes 120 ms apart, for whom the token timeout is short."""
    lab.arbiter()
    cluster = lab.cluster(start=False, token_ms=1000)
    lab.bad_line("lan", "n2", delay_ms=120)
    cluster.start()
    cluster.wait_all()
    _set_token(cluster, wait_first(cluster.nodes[1], "latency", "Set token: "))


@pytest.mark.busy
@pytest.mark.mixes(*ANY_MIX)
def test_doctor_lossy_network__reports_the_lost_packets(lab):
    """A network that loses every tenth packet."""
    lab.arbiter()
    # With the default timeout, two lost pings in a row take the link down, and the doctor then names that first.
    pings = {"linknumber": 0, "knet_ping_interval": 250, "knet_ping_timeout": 5000}
    # Each lost token stops the ring for a quarter of the token timeout. Without netmtu, corosync packs a backlog, as
    # after a change of the ring, into messages of up to 64 KiB. Such a message nearly always loses one of its 45
    # fragments, and the ring then delivers nothing more.
    cluster = lab.cluster(token_ms=1000, totem={"interface": pings, "netmtu": 1200})
    line = lab.bad_line("lan", "n2", delay_ms=0.1)
    line.lose(10)
    groups = Groups(cluster)
    groups.add(1, "talk", 500, 5000, pace=1)
    groups.add(2, "talk", 500, 5000, pace=1)
    groups.talk(1500)
    found = wait_first(cluster.nodes[1], "packets_lost", "retransmissions")
    line.lose(0)
    wait_for(
        "the counts to stay low after a reset",
        lambda: follow(cluster.nodes[1], found, "corosync-cmapctl")
        and "packets_lost" not in [one["name"] for one in findings(cluster.nodes[1])],
        _KEPT_S,
    )


@pytest.mark.mixes(*ANY_MIX)
def test_doctor_unstable_link__is_reported_until_the_counters_are_reset(lab):
    """A link that keeps going down, then works in one direction only."""
    lab.arbiter()
    cluster = healthy_cluster(lab)
    one = cluster.nodes[1]
    for _ in range(4):
        lab.wires.unplug("lan", "n2")
        wait_first(one, "link_down", "Link 0 to n2")
        lab.wires.heal("lan", "n2")
        wait_for(
            "the link to be up again", lambda: "link_down" not in [found["name"] for found in findings(one)], _KEPT_S
        )
    cluster.nodes[2].host.run(["/usr/sbin/iptables", "-A", "INPUT", "-i", "lan", "-j", "DROP"], ok=True)
    wait_first(one, "link_one_way", "n2 is heard here, but does not hear this node")
    cluster.nodes[2].host.run(["/usr/sbin/iptables", "-F"], ok=True)
    follow(one, wait_first(one, "link_unstable", "Link 0 to n2 (10.1.0.2) went down "), "corosync-cmapctl")
    wait_gone(one, "link_unstable")


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_doctor_shared_networks__reports_two_links_on_one_interface(lab):
    """Both links use one interface."""
    lab.arbiter()
    cluster = lab.cluster(start=False, links=2)
    _move_addresses(cluster, _ARBITER_NET, _OTHER)
    for number, node in cluster.nodes.items():
        node.host.run(["/usr/sbin/ip", "address", "add", f"{_OTHER}{number}/24", "dev", "lan"], ok=True)
    cluster.start()
    cluster.wait_all()
    wait_first(cluster.nodes[1], "shared_interface", "the same interface, lan")


@pytest.mark.mixes(*ANY_MIX)
def test_doctor_large_packets__reports_an_mtu_that_the_network_cannot_carry(lab):
    """The nodes' interfaces take larger packets than the network between them."""
    lab.arbiter()
    cluster = lab.cluster(start=False, totem={"knet_mtu": 0})  # libknet has to measure the path
    lab.wires.narrow("lan", ["n1"], ["n2"])
    cluster.start()
    cluster.wait_all()
    wait_first(cluster.nodes[1], "packet_size", "lan is set up for packets of 9000 bytes")


@pytest.mark.mixes(*ANY_MIX)
def test_doctor_arbiter_network__reports_that_ring_and_arbiter_share_a_network(lab):
    """The only network between the nodes leads to the arbiter, too."""
    lab.arbiter()
    cluster = lab.cluster(start=False)
    _move_addresses(cluster, _LAN, _ARBITER_NET)
    cluster.start()
    cluster.wait_all()
    wait_first(cluster.nodes[1], "arbiter_network", "the cluster's only network, arb")
    admin.quorate(cluster.nodes[1], "--format=json", status=None, says=['"arbiter_network"'])


@pytest.mark.mixes(*ANY_MIX)
def test_doctor_machines__finds_differing_files_pauses_and_unsafe_settings(lab):
    """Files that differ, a machine that pauses, SBD with a short watchdog, a device that is not started at boot, a
    clock that runs free."""
    lab.arbiter()
    cluster = healthy_cluster(lab, totem={"config_version": 3})
    one, two = cluster.nodes.values()
    wait_names(one, [])

    conf = two.host.path("etc", "corosync.conf")
    text = conf.read_text(encoding="ascii")
    conf.write_text(text.replace("config_version: 3", "config_version: 4"), encoding="ascii")
    two.reload()
    wait_first(one, "files_differ", "n2 runs with config_version 4")
    conf = one.host.path("etc", "corosync.conf")
    conf.write_text(text.replace("config_version: 3", "config_version: 4"), encoding="ascii")
    one.reload()
    wait_names(one, [])

    defaults = two.host.path("etc", "default")
    defaults.mkdir()
    defaults.joinpath("sbd").write_text(
        'SBD_WATCHDOG_TIMEOUT=60\n SBD_WATCHDOG_TIMEOUT="5"\n #SBD_WATCHDOG_TIMEOUT=70\nOLD_SBD_WATCHDOG_TIMEOUT=80\n',
        encoding="ascii",
    )
    two.host.run(["/usr/bin/mount", "--bind", defaults, "/etc/default"], ok=True)
    two.host.run(["/usr/bin/touch", "/run/sbd.pid"], ok=True)
    wait_first(two, "sbd_watchdog", "SBD_WATCHDOG_TIMEOUT=31")
    defaults.joinpath("sbd").write_text("SBD_WATCHDOG_TIMEOUT=31\n", encoding="ascii")
    cib = two.host.path("lib", "pacemaker", "cib", "cib.xml")
    cib.parent.mkdir(parents=True)
    for value in ("62s", "-1", "62000ms"):
        cib.write_text(pacemaker.cib([1, 2], options={"stonith-watchdog-timeout": value}), encoding="ascii")
        wait_first(two, "sbd_fence_wait", "It waits 62 s for that reset, and should wait 68 s.")
    cib.write_text(pacemaker.cib([1, 2], options={"stonith-watchdog-timeout": 68}), encoding="ascii")
    assert "sbd_fence_wait" not in [found["name"] for found in findings(two)], "the advised value is accepted"

    # After SBD, whose values depend on the token timeout: a busy machine makes the pause, and so that timeout, longer.
    one.corosync.signal(signal.SIGSTOP)
    pause_ms(2600)
    one.corosync.signal(signal.SIGCONT)
    _set_token(cluster, wait_first(one, "pauses", "Set token: "))

    one.host.run(["/usr/bin/mkdir", "-p", "/run/systemd/system"], ok=True)
    own_etc(one)
    one.host.run(
        ["/usr/bin/install", "-D", "/dev/null", "/etc/systemd/system/multi-user.target.wants/corosync.service"], ok=True
    )
    wait_first(one, "device_boot", "systemctl enable corosync-qdevice")
    assert (
        "clock" in [found["name"] for found in findings(one)]
    ) == _clock_is_free(), "whether the doctor warns of the clock"


def test_doctor_no_arbiter__warns_that_two_nodes_depend_on_fencing(lab):
    """Two nodes without an arbiter."""
    cluster = lab.cluster(device=False, quorum={"two_node": 1})
    wait_first(cluster.nodes[1], "even_without_device", "Only fencing then prevents")
