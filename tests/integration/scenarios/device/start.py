# SPDX-License-Identifier: BSD-3-Clause
"""Our device's startup and exit, in the cases that upstream's reports wrongly or not at all."""

import re
import signal

import pytest

from lab import certs
from lab.programs import program
from lab.doctor import wait_first
from lab.our_device import our_cluster, reload, status, wait_attached
from lab.wait import wait_for

from .. import ANY_CORE

_RUN = "/run/corosync-qdevice"


def _run_files(node):
    return node.host.run(["/usr/bin/ls", "-A", _RUN]).out.split()


@pytest.mark.mixes(*ANY_CORE)
def test_device_stopped_early__exits_cleanly_during_startup(lab):
    """SIGTERM while there is no core yet, and while the device waits for the first heuristics: exit status 0, no file
    is left."""
    lab.device_flavour = "ours"
    lab.arbiter("ours")
    cluster = lab.cluster(
        start=False,
        heuristics={"mode": "on", "timeout": 20000, "sync_timeout": 20000, "exec_a": "/usr/bin/sleep 864217"},
    )
    node = cluster.nodes[1]
    node.start_device_alone()
    node.wait_device_answers()
    assert node.device.stop() == 0, "exit status without a core"
    assert _run_files(node) == [], "files left"
    node.start_corosync()
    node.start_device()
    wait_for("a device that knows its configuration", lambda: status(node), 10)
    assert node.device.stop() == 0, "exit status while heuristics run"
    assert _run_files(node) == [], "files left"


@pytest.mark.mixes(*ANY_CORE)
def test_device_bad_configuration__exits_with_the_reason(lab):
    """An invalid configuration at the start: status 1 and a sentence, in the foreground and for the caller that starts
    it as a daemon; the device does not stay registered on the node."""
    lab.device_flavour = "ours"
    lab.arbiter("ours")
    cluster = lab.cluster(start=False, algorithm="majority")
    node = cluster.nodes[1]
    node.start_corosync()
    node.start_device()
    assert node.device.wait(10) == 1, "exit status"
    assert "quorum.device.net.algorithm" in node.device.text(), f"a sentence: {node.device.text()[-300:]}"
    result = node.host.run([program("corosync-qdevice", "ours")])
    assert result.status != 0, "exit status of a daemonising start"
    assert "quorum.device.net.algorithm" in result.err, f"a sentence for whoever starts it: {result.err}"
    quorum = node.host.run(["/usr/sbin/corosync-quorumtool", "-s"]).out
    assert "Qdevice" not in quorum.split("Membership information")[0], f"no device registered: {quorum}"


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("core", [pytest.param("ours", marks=pytest.mark.ci), "upstream"])
def test_device_first__says_what_to_do_until_corosync_is_configured_for_it(lab, core):
    """A cluster of two nodes gets its first device: started before corosync has read the section, or while two_node is
    1, it ends at once and says what to do; after that, it gets the vote."""
    lab.device_flavour = "ours"
    lab.arbiter("ours").know_all()
    cluster = lab.cluster(start=False, quorum={"two_node": 1}, cores={1: core, 2: core})
    cluster.config.device = False
    node = cluster.nodes[1]

    def refused(*words):
        node.start_device()
        assert node.device.wait(10) == 1, "exit status"
        for word in words:
            assert word in node.device.text(), f"{word} is named: {node.device.text()[-400:]}"
        assert "Corosync is not running" not in node.device.text(), "a core that runs is not called missing"

    for each in cluster.nodes.values():
        cluster.write_config(each)
        each.start_corosync()
    cluster.wait_quorate([1, 2])
    lab.note("two_node is 1, and there is no device yet")
    refused("the running corosync has no quorum.device section", "corosync-cfgtool -R")
    if core == "upstream":  # ours does not accept such a configuration
        cluster.config.device = True
        reload(cluster, 1)
        lab.note("both")
        refused("corosync does not accept a quorum device while quorum.two_node is set", "corosync-cfgtool -R")
    cluster.config.device = True
    cluster.config.quorum = {}
    reload(cluster, 1)
    for each in cluster.nodes.values():
        each.start_device()
    cluster.wait_all()


@pytest.mark.mixes(*ANY_CORE)
def test_device_log_messages__say_why_a_connection_failed(lab):
    """The log says correctly what is wrong with a connection: refused, or a certificate of another cluster."""
    lab.device_flavour = "ours"
    arbiter = lab.arbiter("ours", start=False)
    cluster = lab.cluster(wait=False)
    node = cluster.nodes[1]
    wait_for("refused in the log", lambda: "Connection refused" in node.device.text(), 10)
    assert "in use" not in node.device.text(), "and nothing about an address in use"
    arbiter.start()
    cluster.wait_all()
    assert node.device.stop() == 0, "exit status"
    certs.install_device(node.host, lab.certificates, "beta")
    node.start_device()
    wait_for(
        "the arbiter's objection in the log",
        lambda: "it refuses this node: quorate doctor shows why" in node.device.text(),
        10,
    )
    wait_for(
        "it in the status, which says so without being asked for more",
        lambda: re.search(
            r"^Vote:\t+No: the arbiter refuses this node \(quorate doctor shows why",
            node.device_tool("-s").out,
            re.M,
        ),
        30,
    )
    wait_for(
        "the refusal in the arbiter's status",
        lambda: "(the certificate is for another cluster)" in arbiter.tool("-s").out,
        10,
    )
    wait_first(node, "arbiter", "quorate invite alpha")
    cluster.hold("one device is refused", [1, 2], 1)
    assert node.device.running, "the device goes on trying"


@pytest.mark.mixes(*ANY_CORE)
def test_device_daemonised__detaches_when_ready_and_obeys_signals(lab):
    """Without -f the parent returns 0 once the device is ready, and the caller's pipes are closed; SIGHUP reloads,
    SIGTERM ends it, its files vanish."""
    _, cluster = our_cluster(lab)
    node = cluster.nodes[1]
    assert node.device.stop() == 0, "exit status"
    node.host.run([program("corosync-qdevice", "ours")], ok=True)
    wait_attached(node)
    pid = int(node.host.run(["/usr/bin/cat", f"{_RUN}/corosync-qdevice.pid"], ok=True).out)
    for number in (signal.SIGHUP, signal.SIGTERM):
        node.host.run(["/usr/bin/kill", f"-{number.name[3:]}", str(pid)], ok=True)
        if number == signal.SIGHUP:
            wait_attached(node)
    wait_for("the files to vanish", lambda: not _run_files(node), 10)
