# SPDX-License-Identifier: BSD-3-Clause
"""quorate doctor: it finds nothing in a healthy cluster; each fault is named first, with the right remedy."""

import re
import signal
import time

import pytest

from lab import admin, runner
from lab.programs import program
from lab.doctor import OF_THE_MACHINE, follow, healthy_cluster, quorate, wait_first, wait_gone, wait_names
from lab.services import wait_says
from lab.wait import wait_for

from .. import ANY_CORE, ANY_MIX

_DAY_S = 86400
_FILL_SHM = "mount -t tmpfs -o size=4k none /dev/shm; head -c 4096 /dev/zero >/dev/shm/filler"


@pytest.mark.check
@pytest.mark.mixes(*ANY_MIX)
def test_doctor_two_nodes__each_failure_is_named_with_its_remedy(lab):
    """Two nodes and an arbiter: healthy; then a link, files, a device, the arbiter, a node and a core fail, one after
    the other."""
    lab.arbiter()
    cluster = healthy_cluster(lab)
    one, two = cluster.nodes.values()
    for node in (one, two):
        wait_names(node, [])
    text = quorate(one).out
    assert "This node counts 3 of 3 votes, and needs 2." in " ".join(text.split()), text
    assert any(words in " ".join(text.split()) for words in ("is healthy.", *OF_THE_MACHINE.values())), text

    lab.wires.unplug("lan", "n2")
    wait_first(one, "link_down", "Link 0 to n2 (10.1.0.2) is down")
    lab.wires.heal("lan", "n2")
    wait_names(one, [])

    _files(lab, one)

    two.kill_device()
    found = wait_first(two, "device", "systemctl enable --now corosync-qdevice")
    wait_first(one, "neighbour_device", "casts no vote on n2")
    follow(two, found, "systemctl")
    wait_names(one, [])

    lab.the_arbiter.kill()  # after a clean shutdown, the node would not suspect its own network
    wait_first(one, "arbiter", "onnection refused")
    cluster.block_arbiter(1)
    wait_first(one, "arbiter", "does not answer")
    lab.wires.unplug("lan", "n2")
    wait_first(one, "no_quorum", "cannot reach any other host")
    assert "n1 has no quorum." in quorate(one).out, "the first screen without quorum"

    one.hang_corosync()
    result = one.host.run([program("quorate/quorate", "ours")])
    assert "does not answer" in result.out and result.status == 2, f"a core that hangs: {result}"
    one.wake_corosync()


def _files(lab, node):
    """Faults in files."""
    conf, key = node.host.path("etc", "corosync.conf"), node.host.path("etc", "authkey")
    text = conf.read_text(encoding="ascii")
    conf.write_text(text.replace("version: 2", "version: 2\n    config_version: 7"), encoding="ascii")
    wait_first(node, "file_not_read", "totem.config_version is 7 in the file")
    conf.write_text(text.replace("quorum {", "quorum {\n    two_node: 1"), encoding="ascii")
    wait_first(node, "two_node_with_device", "Remove the two_node line")
    conf.write_text(text, encoding="ascii")
    key.chmod(0o444)
    follow(node, wait_first(node, "key_file", "chmod 400 /etc/corosync/authkey"), "chmod")
    wait_names(node, [])
    env = {"LD_PRELOAD": str(runner.clock_shift_path(lab.scratch.parent)), "ASAN_OPTIONS": "verify_asan_link_order=0"}
    wait_first(node, "certificate_expired", "--renew", env={**env, "CLOCK_SHIFT_S": str(120 * 365 * _DAY_S)})
    ends_s = int(re.search(r'expiry_timestamp_seconds{of="node"} (\d+)', quorate(node, "metrics").out)[1])
    wait_first(
        node,
        "certificate_expiry",
        "expires in 9 days",
        env={**env, "CLOCK_SHIFT_S": str(ends_s - int(time.time()) - 19 * _DAY_S // 2)},
    )


@pytest.mark.mixes(*ANY_MIX)
def test_doctor_three_nodes__finds_an_isolated_node_and_a_loopback_address(lab):
    """Three nodes under ffsplit on one plain network: what is found; then one is cut off, and one takes itself for
    127.0.1.1."""
    lab.arbiter()
    cluster = lab.cluster(nodes=3)
    three = cluster.nodes[3]
    wait_names(three, ["odd_with_ffsplit", "one_link", "not_encrypted"])
    cluster.partition([1, 2], [3])
    cluster.wait_quorate([1, 2], not_quorate=[3])
    wait_first(three, "no_quorum", "Do not force quorum on this node")
    wait_first(cluster.nodes[1], "node_missing", "n3 is missing")

    three.stop()
    conf = three.host.path("etc", "corosync.conf")
    conf.write_text(
        conf.read_text(encoding="ascii").replace("ring0_addr: 10.1.0.3", "ring0_addr: n3"), encoding="ascii"
    )
    three.host.hosts_file.write_text("127.0.0.1 localhost\n127.0.1.1 n3\n", encoding="ascii")
    three.start_corosync()
    wait_first(three, "loopback_address", "In /etc/hosts, give n3 the address")


def test_doctor_without_device__remedies_bring_quorum_back(lab):
    """Three nodes without an arbiter: one is off after a start with wait_for_all; then votes of nodes that
    are gone are expected. The remedies that it names bring quorum back."""
    cluster = lab.cluster(nodes=3, device=False, wait_for_all=True, start=False)
    one, two, three = cluster.nodes.values()
    one.start_corosync()
    wait_first(one, "no_quorum", "start n2 or n3")
    two.start_corosync()
    wait_first(one, "no_quorum", "quorum.cancel_wait_for_all")
    three.start_corosync()
    cluster.wait_quorate([1, 2, 3])
    wait_names(one, ["one_link", "not_encrypted", "priority"])
    one.host.run(["/usr/sbin/corosync-quorumtool", "-e", "5"], ok=True)
    three.stop_corosync()
    follow(one, wait_first(one, "no_quorum", "run corosync-quorumtool -e 3."), "corosync-quorumtool")
    follow(one, wait_first(one, "no_quorum", "quorum.cancel_wait_for_all"), "corosync-cmapctl")
    cluster.wait_quorate([1, 2], not_quorate=[3])


@pytest.mark.mixes(*ANY_MIX)
def test_doctor_two_node_left__finds_the_node_with_the_old_setting(lab):
    """An arbiter was added to one node's corosync.conf; the other still has two_node. On the arbiter's host: the
    cluster that lacks a node."""
    lab.arbiter()
    cluster = lab.cluster(start=False, wait=False)
    one, two = cluster.nodes.values()
    conf = two.host.path("etc", "corosync.conf")
    text = conf.read_text(encoding="ascii")
    conf.write_text(text[: text.index("    device {")] + "    two_node: 1\n}\n", encoding="ascii")
    one.start()
    two.start_corosync()
    cluster.wait_quorate([1, 2])
    wait_first(two, "two_node_with_device", "Copy corosync.conf from n1")
    wait_first(one, "neighbour_device", "does not set two_node")
    wait_first(lab.the_arbiter, "clusters_degraded", "alpha: node 2 is not connected")
    lab.the_arbiter.stop()
    follow(
        lab.the_arbiter,
        wait_first(lab.the_arbiter, "arbiter_daemon", "systemctl enable --now corosync-qnetd"),
        "systemctl",
    )
    wait_gone(lab.the_arbiter, "arbiter_daemon")


@pytest.mark.ci
def test_doctor_without_root_on_the_arbiter__says_to_use_sudo(lab):
    arbiter = lab.arbiter()
    as_nobody = ["/usr/bin/setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
    arbiter.host.run(["/usr/bin/chmod", "o=", "/etc/corosync/qnetd/nssdb", "/run/corosync-qnetd"], ok=True)

    def check_answers():
        for command in ("status", "doctor", "can-stop"):
            result = arbiter.host.run([*as_nobody, program("quorate/quorate", "ours"), command])
            assert result.status != 0 and "unknown" in result.out.lower(), result
            assert "sudo" in result.out and "corosync" not in result.out, result

    check_answers()
    assert "sudo" in arbiter.host.run([*as_nobody, program("quorate/quorate", "ours"), "silence", "pauses"]).err
    arbiter.stop()
    arbiter.host.run(["/usr/bin/rm", "-r", "/run/corosync-qnetd"], ok=True)  # as after a reboot
    check_answers()


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_doctor_full_shm__corosync_is_not_called_stopped(lab):
    """With /dev/shm full, corosync accepts no new client, but runs and has quorum."""
    lab.arbiter()
    cluster = healthy_cluster(lab)
    one = cluster.nodes[1]
    one.host.run(["/usr/bin/sh", "-ec", _FILL_SHM], ok=True)
    found = wait_first(one, "corosync", "refuses connections")
    assert "systemctl start" not in found["remedy"]
    assert "100%" in follow(one, found, "df").out
    assert quorate(one).out.startswith("It is unknown whether this node has quorum.")
    assert quorate(one, "can-stop").out.startswith("Unknown. corosync refuses connections")
    cluster.wait_quorate([1, 2])
    one.host.run(["/usr/bin/umount", "--lazy", "/dev/shm"], ok=True)
    wait_gone(one, "corosync")


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("provider", ["provider: corosync_votequorum", ""], ids=["votequorum", "no_provider"])
def test_doctor_corosync_stops_during_the_queries__provider_is_not_blamed(lab, provider):
    """strace holds quorate at one of its requests, until corosync has stopped."""
    node = lab.cluster(start=False, device=False).nodes[1]
    admin.write_conf([node], admin.conf(node).replace("provider: corosync_votequorum", provider))
    node.start_corosync()
    wait_says(node, "n1 has no quorum" if provider else "quorum.provider is not set")

    hold = ["/usr/bin/strace", "-f", "-e", "trace=sendto", "-e", "inject=sendto:signal=STOP:when=30"]
    command = [program("quorate/quorate", "ours"), "--timeout=60"]
    held = node.host.start([*hold, *command], log="held", env={"ASAN_OPTIONS": "detect_leaks=0"})
    wait_for("quorate to be held", lambda: "stopped by SIGSTOP" in held.text(), 30)
    node.stop_corosync()
    node.host.signal_all(signal.SIGCONT)
    held.wait(60)
    assert "corosync is stopped on this node" in held.text()
