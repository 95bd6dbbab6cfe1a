# SPDX-License-Identifier: BSD-3-Clause
"""quorate confirm-off: the way out of a wait for an absent node, and out of the loss of a node and the arbiter."""

import json
import re
import shutil

import pytest

from lab.doctor import command_in, quorate, wait_finding, wait_first
from lab.our_device import check_no_overlap, our_cluster, split, wait_agreed, wait_cast, wait_extended
from lab.wait import now_ns, wait_for

from .. import ANY_CORE


def _says(where, status, words, *command):
    result = quorate(where, *command)
    assert result.status == status and words in " ".join((result.out + result.err).split()), f"'{words}': {result}"
    return result


@pytest.mark.ci
def test_remedy_confirm_off__ends_the_wait_for_a_crashed_holder(lab):
    """The last node crashes with an extended lease, the arbiter loses its disk, and the other node starts. Node and
    arbiter show the cause and the end of the wait, and the doctor's command ends it."""
    arbiter, cluster = our_cluster(lab)
    one, two = cluster.nodes.values()
    wait_agreed(cluster)
    two.stop()
    wait_extended(one)
    one.kill()
    arbiter.power_off()
    shutil.rmtree(arbiter.host.path("lib", "corosync-qnetd"))
    arbiter.boot()
    two.start()
    finding = wait_first(two, "no_quorum", "extended lease")
    for where in (two, arbiter):
        shown = " ".join(quorate(where).out.split())
        assert "has lost its records" in shown and "The wait ends in" in shown, shown
    assert "quorate confirm-off" in shown
    command = command_in(finding, "quorate confirm-off")[1:]
    _says(two, 3, "confirm with --yes", *command)
    _says(two, 0, "This node has quorum", *command, "--yes")
    for log in (arbiter.log, two.device.text()):
        assert "an administrator has confirmed that node 1 is off" in log, "the confirmation is not logged"
    _says(arbiter, 1, "/var/lib/corosync-qnetd must survive reboots", "doctor")


def test_confirm_off_site__nodes_wait_until_each_holder_is_confirmed_off(lab):
    """Two of four nodes hold extended leases, which outlast the arbiter and a reload. Both crash, and the other two
    start. They wait until each holder is confirmed off."""
    arbiter, cluster = our_cluster(lab, nodes=4)
    one, two, *holders = cluster.nodes.values()
    wait_agreed(cluster)
    for node in (one, two):
        node.stop()
    for node in holders:
        wait_extended(node)
    _says(holders[0], 2, "n3 and n4 keep quorum for 5 minutes")
    start = now_ns()
    arbiter.power_off()
    wait_for("node 3 to miss the arbiter", lambda: not holders[0].connected(), 20)
    holders[0].reload()
    cluster.hold("after a reload", [3, 4], 2)
    cluster.check_quorate_since([3, 4], start)
    for node in holders:
        node.power_off()
    arbiter.boot()
    for node in (one, two):
        node.start()
    wait_first(one, "no_quorum", "quorate confirm-off n3 n4")
    _says(one, 4, "still has no quorum", "confirm-off", "n3", "--yes")
    _says(one, 0, "This node has quorum", "confirm-off", "n4", "--yes")
    cluster.wait_quorate([1, 2])


@pytest.mark.mixes(*ANY_CORE)
def test_confirm_off_refusals__running_node_cannot_be_confirmed_off(lab):
    """It is refused for a node that this one or the arbiter knows to be running, even with --force."""
    _, cluster = our_cluster(lab)
    loser = cluster.nodes[2]
    for node, words in (("1", "member of the ring"), ("2", "is this node"), ("7", "has no node")):
        _says(loser, 3, words, "confirm-off", node, "--force")
    split(cluster, 1, 2)
    _says(loser, 3, "the arbiter is in contact with it", "confirm-off", "1", "--force")
    cluster.hold("nothing was changed", [1], 1)


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_confirm_off_without_arbiter__second_confirmation_forces_quorum(lab):
    """The holder of a lease and the arbiter are dead. A second confirmation forces quorum, which shows as a problem,
    and ends with the device or a larger ring. When the arbiter returns with its record of the lease, quorum stays."""
    arbiter, cluster = our_cluster(lab)
    one, two = cluster.nodes.values()

    def force():
        _says(two, 3, "add --force", "confirm-off", "1")
        _says(two, 3, "add --force", "confirm-off", "1", "--yes")
        cluster.hold("one confirmation is not enough", [], 1)
        _says(two, 0, "off until it can reach this node", "confirm-off", "1", "--force")
        cluster.wait_quorate([2])

    wait_agreed(cluster)
    two.stop()
    wait_extended(one)
    one.power_off()
    arbiter.power_off()
    two.start()
    wait_finding(two, "no_quorum", "quorate confirm-off")
    wait_cast(two, "no")
    force()
    for words in ("only because it was forced", "has forced quorum", "do not reboot", "counts 2 of 3 votes"):
        _says(two, 2, words)
    _says(two, 2, "has quorum only because it was forced", "doctor")
    _says(two, 2, "An administrator forced quorum on", "--format=json")
    two.device.stop()
    two.start_device()
    wait_cast(two, "no")
    force()
    start = now_ns()
    arbiter.boot()
    wait_extended(two)
    cluster.check_quorate_since([2], start)
    assert "forced" not in quorate(two).out, "the vote is still shown as forced"

    arbiter.power_off()
    wait_for("node 2 to miss the arbiter", lambda: not two.connected(), 20)
    _says(two, 0, "This node has quorum", "confirm-off", "1", "--force")
    one.boot()
    cluster.wait_quorate([1, 2])
    cluster.partition([1], [2])
    cluster.wait_quorate([], not_quorate=[1, 2])
    events = [event["name"] for event in json.loads(quorate(two, "--format=json").out)["events"]]
    vote_events = [name for name in events if "vote" in name]
    assert vote_events[-1] == "vote_forced", f"the arbiter seems to have voted: {events}"
    check_no_overlap(lab)


@pytest.mark.mixes(*ANY_CORE)
def test_confirm_off_by_hand__printed_steps_give_quorum_and_take_it_back(lab):
    """One node of four is left, which the arbiter's vote cannot help. The printed steps give quorum, and take it
    back."""
    _, cluster = our_cluster(lab, nodes=4)
    last, *others = cluster.nodes.values()
    for node in others:
        node.power_off()
    cluster.wait_quorate([], not_quorate=[1])
    cluster.wait_listed([1])
    _says(last, 3, "Other nodes are missing too", "confirm-off", "2", "--force")
    steps = _says(last, 3, "only 2 of the 3 votes", "confirm-off", "2", "3", "4", "--force").out
    give, *take_back = re.findall(r"(?m)^ *(corosync-quorumtool .*)$", steps)
    last.host.run(f"/usr/sbin/{give}".split(), ok=True)
    cluster.wait_quorate([1])
    advice = " ".join(quorate(last, "doctor").out.split())
    assert all(step in advice for step in take_back) and "do not reload" in advice, advice
    start = now_ns()
    for count, node in enumerate(others[:2], 2):
        node.boot()
        cluster.wait_quorate(list(range(1, count + 1)))
    for step in take_back:
        last.host.run(f"/usr/sbin/{step}".split(), ok=True)
    cluster.hold("three nodes are back", [1, 2, 3], 2)
    cluster.check_quorate_since([1], start)
    assert re.search(r"Expected votes: +5\n", last.host.run(["/usr/sbin/corosync-quorumtool"]).out), "expected votes"
