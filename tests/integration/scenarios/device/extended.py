# SPDX-License-Identifier: BSD-3-Clause
"""The extended lease must never cause split brain, and where it is not available, status must say why
(docs/design/safety.md)."""

import shutil

import pytest

from lab.programs import program
from lab.group import Group
from lab.our_device import (
    check_no_overlap,
    lost_after_ms,
    our_cluster,
    reload,
    split,
    status,
    wait_agreed,
    wait_cast,
    wait_extended,
    without_arbiter,
)
from lab.wait import now_ns, wait_for

from .. import ANY_CORE

_LEASE_S = 30
"""Well above the 19 s startup grace period, which would otherwise hide an arbiter that has forgotten the lease."""
_SLACK_MS = 3000
_ORDINARY_S = 7
"""By then the ordinary lease has expired."""


def _cluster(lab, setting, **config):
    arbiter, cluster = our_cluster(lab, net={"without_arbiter": setting}, **config)
    wait_agreed(cluster)
    return arbiter, cluster


def _leave_alone(cluster):
    """Shut node 1, the tie-breaker's favourite, down. Returns node 2."""
    cluster.nodes[1].stop()
    cluster.nodes[1].power_off()
    cluster.wait_quorate([2])
    return cluster.nodes[2]


def _wait_refused(node, holder):
    wait_for(
        f"node {node.id} to wait for node {holder}", lambda: without_arbiter(node).get("waits_for_node") == holder, 25
    )


def _wait_says(node, words):
    wait_for(f"'{words}' in the status of node {node.id}", lambda: words in node.device_tool("-s", "-v").out, 20)


def _wait_lists(arbiter, words):
    wait_for(f"'{words}' in the arbiter's list", lambda: words in arbiter.tool("-l", "-v").out, 20)


def _check_only_ordinary_lease(cluster, node):
    """The node depends on the arbiter's vote, and must lose quorum soon after it has lost the arbiter."""
    cluster.hold("voting works", [node.id], 2)
    assert without_arbiter(node)["extended_lease"] == 0, "the extended lease"
    cluster.block_arbiter(node.id)
    cluster.wait_quorate([], not_quorate=[node.id], deadline_s=_ORDINARY_S + 5)


# ---- the survivor is cut off, and the other node boots ----


def _damage(path):
    text = path.read_bytes()
    path.write_bytes(text[: len(text) // 2])


def _check_rival_waits(cluster, cut_ns):
    """Node 2 was cut off from everything at `cut_ns`. It keeps the vote for its lease, and only then node 1 gets it."""
    cluster.nodes[1].boot()
    _wait_refused(cluster.nodes[1], 2)
    cluster.wait_quorate([1], not_quorate=[2], deadline_s=_LEASE_S + 30)
    kept_ms = lost_after_ms(cluster, 2, cut_ns)
    cluster.lab.check_took(
        "the part of its lease that node 2 did not use", _LEASE_S * 1000 - kept_ms, _SLACK_MS, cut_ns
    )
    cluster.lab.check_took("node 2 stayed quorate", kept_ms, _LEASE_S * 1000 + _SLACK_MS, cut_ns)
    cluster.heal()
    cluster.wait_all()
    wait_agreed(cluster)
    check_no_overlap(cluster.lab)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize(
    "disk, algorithm",
    [
        pytest.param("kept", "ffsplit", marks=pytest.mark.ci),
        ("lost", "ffsplit"),
        ("damaged", "ffsplit"),
        ("kept", "lms"),
        ("lost", "2nodelms"),
    ],
)
def test_device_extended_disk__rebooted_arbiter_waits_for_the_lease_even_without_its_record(lab, disk, algorithm):
    """The survivor is cut off from everything. The arbiter reboots with its disk, without it or with a damaged record,
    and the other node boots. The survivor keeps quorum until its extended lease ends. The other node gets the vote
    after that, and not before."""
    arbiter, cluster = _cluster(lab, _LEASE_S, algorithm=algorithm)
    wait_extended(_leave_alone(cluster))
    cut_ns = now_ns()
    cluster.isolate_host(2)
    arbiter.power_off()
    directory = arbiter.host.path("lib", "corosync-qnetd")
    (record,) = directory.glob("agreement-*")
    if disk == "lost":
        shutil.rmtree(directory)
    elif disk == "damaged":
        _damage(record)
        _damage(cluster.nodes[1].host.path("lib", "corosync-qdevice", "state"))
    arbiter.boot()
    _check_rival_waits(cluster, cut_ns)
    if disk == "damaged":
        assert f"{record.name}: it is damaged" in arbiter.log, "the arbiter's log names the damaged record"
        assert "state: it is damaged" in cluster.nodes[1].device.text(), "the device's log names the damaged file"


@pytest.mark.mixes(*ANY_CORE)
def test_device_extended_several_arbiters__lease_survives_a_takeover(lab):
    """With arbiters on etcd, the survivor keeps quorum through a takeover, and while all arbiters are away. Then it is
    cut off and the arbiters boot: they know its lease from etcd, and make the other node wait."""
    group = Group(lab, members=1).start()
    cluster = group.cluster(host=group.host_list, net={"without_arbiter": _LEASE_S})
    wait_agreed(cluster)
    wait_extended(_leave_alone(cluster))
    start = now_ns()
    first = group.serving()
    second = group.other(first)
    first.power_off()
    wait_for("the takeover", lambda: second.votes("alpha") == {2: "ACK"}, 30)
    _wait_lists(second, "Node 2 keeps the vote")
    cut_ns = now_ns()
    second.power_off()
    cluster.hold("all arbiters are away", [2], _ORDINARY_S)
    cluster.check_quorate_since([2], start)
    cluster.isolate_host(2)
    for arbiter in group.arbiters:
        arbiter.boot()
    _check_rival_waits(cluster, cut_ns)


@pytest.mark.mixes(*ANY_CORE)
@pytest.mark.parametrize("core", ["ours", "upstream"])
def test_device_extended_ends_in_pause__resumed_node_gives_up_quorum_at_once(lab, core):
    """The survivor's VM is paused until its extended lease has ended and the other node has the vote. When it resumes,
    still cut off, it gives up its quorum at once."""
    lab.core_flavour = core
    _, cluster = _cluster(lab, 12)
    survivor = _leave_alone(cluster)
    wait_extended(survivor)
    cluster.isolate_host(2)
    survivor.hang_corosync()
    survivor.host.pause()
    cluster.nodes[1].boot()
    cluster.wait_quorate([1])
    told = len(survivor.watch.update().told)
    survivor.host.resume()
    wait_for(
        "node 2 to withdraw its quorum",
        lambda: any(values.get("quorate") == "0" for _, values in survivor.watch.update().told[told:]),
        3,
    )
    wait_cast(survivor, "no")
    cluster.hold("the lease ended during the pause", [1], 2)
    check_no_overlap(lab)


# ---- the administrator's override ----


def _check_override_refused(arbiter, words, *options):
    result = arbiter.tool("-c", "alpha", "--confirm-off", "2", *options)
    assert result.status != 0 and words in result.err, f"--confirm-off must be refused with '{words}': {result}"


@pytest.mark.ci
@pytest.mark.threads
@pytest.mark.mixes(*ANY_CORE)
def test_device_extended_confirm_off__ends_the_wait_for_a_crashed_holder(lab):
    """With `always`, the other node waits for a crashed survivor, also across a reboot of the arbiter, until an
    administrator confirms that the survivor is off. That is refused while the node is connected or in the ring, and
    without --yes or a terminal.
    """
    arbiter, cluster = _cluster(lab, "always")
    _check_override_refused(arbiter, "it is connected", "--yes")
    survivor, other = _leave_alone(cluster), cluster.nodes[1]
    wait_extended(survivor)
    cluster.block_arbiter(2)
    survivor.kill_device()  # so that it cannot report the end of its lease
    other.boot()
    cluster.wait_quorate([1, 2])
    cluster.wait_listed([1])
    wait_for("node 1 to report the ring", lambda: arbiter.listing("alpha")[1].get("Membership node list") == "1, 2", 10)
    _check_override_refused(arbiter, "reports it as a member", "--yes")

    survivor.power_off()
    cluster.wait_quorate([], not_quorate=[1])
    start = now_ns()
    arbiter.power_off()
    arbiter.boot()
    cluster.wait_listed([1])
    _wait_refused(other, 2)
    assert "quorate confirm-off 2" in status(other)["vote"]["why"], "the waiting node shows the command"
    _check_override_refused(arbiter, "--yes")
    cluster.hold("nobody has confirmed anything", [], 2 * _ORDINARY_S)
    cluster.check_not_quorate_since([1], start)

    assert arbiter.tool("-c", "alpha", "--confirm-off", "2", "--yes").status == 0, "exit status of --confirm-off"
    cluster.wait_quorate([1])
    assert "an administrator has confirmed that node 2 is off" in arbiter.log, "the override is logged"
    survivor.boot()
    cluster.wait_all()
    check_no_overlap(lab)


# ---- where there is no extended lease ----


def _mount_read_only(host, directory):
    host.run(["/usr/bin/mount", "--mkdir", "-t", "tmpfs", "-o", "ro", "tmpfs", directory], ok=True)


@pytest.mark.threads
@pytest.mark.mixes(*ANY_CORE)
def test_device_extended_unwritable__read_only_disks_are_reported_and_voting_continues(lab):
    """The arbiter's disk is read-only, and so is a node's. Log and status name each problem, and voting is not
    affected. Once both are repaired, the nodes agree on an extended lease without a restart. If the arbiter's disk
    fails after that, it offers none.
    """
    arbiter, cluster = our_cluster(lab, start=False)
    node = cluster.nodes[2]
    _mount_read_only(arbiter.host, "/var/lib/corosync-qnetd")
    _mount_read_only(node.host, "/var/lib/corosync-qdevice")
    cluster.start()
    cluster.wait_all()
    _wait_lists(arbiter, "the arbiter cannot write to its disk")
    assert "/var/lib/corosync-qnetd: Read-only file system" in arbiter.log, "the arbiter's log names the directory"
    assert (
        "Cannot write to /var/lib/corosync-qnetd" in arbiter.tool("-s", "-v").out
    ), "the arbiter's status names the directory"

    arbiter.host.run(["/usr/bin/umount", "/var/lib/corosync-qnetd"], ok=True)
    _wait_says(node, "this node cannot write to its disk")
    assert (
        "/var/lib/corosync-qdevice/state: Read-only file system" in node.device.text()
    ), "the device's log names the file"
    assert not any(without_arbiter(one)["available"] for one in cluster.nodes.values()), "there is no agreement"
    split(cluster, 1, 2)
    cluster.heal()
    cluster.wait_all()

    node.host.run(["/usr/bin/umount", "/var/lib/corosync-qdevice"], ok=True)
    wait_agreed(cluster)

    _mount_read_only(arbiter.host, "/var/lib/corosync-qnetd")
    _leave_alone(cluster)
    _wait_lists(arbiter, "the arbiter cannot write to its disk")
    _check_only_ordinary_lease(cluster, node)


@pytest.mark.mixes(*ANY_CORE)
def test_device_extended_setting__bad_value_is_refused_and_zero_disables_the_lease(lab):
    """A bad value of without_arbiter is refused with the valid ones, in a reload and at the start. With 0 there is no
    extended lease."""
    valid = "it must be 0 (off), a number of seconds up to 86400, or always"
    _, cluster = _cluster(lab, 60)
    node = cluster.nodes[2]
    for value in ("forever", "-1", "5m", "86401"):
        cluster.config.net["without_arbiter"] = value
        reload(cluster, 2)
        wait_for(
            f"the refusal of {value}",
            lambda value=value: f'without_arbiter is "{value}": {valid}' in node.device.text(),
            10,
        )
        assert without_arbiter(node)["setting"] == 60, "the setting in force"
    assert node.device.stop() == 0, "exit status"
    result = node.host.run([program("corosync-qdevice", "ours"), "-f"])
    assert result.status == 1 and valid in result.err, f"a start with a bad value: {result}"

    cluster.config.net["without_arbiter"] = 0
    reload(cluster, 2)
    node.start_device()
    cluster.wait_all()
    _wait_says(node, "No extended lease: quorum.device.net.without_arbiter is 0")
    _check_only_ordinary_lease(cluster, _leave_alone(cluster))


@pytest.mark.mixes(*ANY_CORE)
def test_device_extended_beside_upstream_device__lease_is_not_extended(lab):
    """One node's device is replaced by upstream's, which knows of no agreement. Status says so, and the other node gets
    no extended lease when it is left alone."""
    arbiter, cluster = _cluster(lab, 60)
    assert cluster.nodes[1].device.stop() == 0, "exit status"
    lab.device_flavour = "upstream"
    cluster.nodes[1].start_device()
    lab.device_flavour = "ours"
    cluster.wait_all()
    _wait_lists(arbiter, "No extended lease: a node runs the upstream device")
    _wait_says(cluster.nodes[2], "No extended lease")
    cluster.nodes[1].device.wait_asleep()
    _check_only_ordinary_lease(cluster, _leave_alone(cluster))


@pytest.mark.mixes(*ANY_CORE)
def test_device_extended_upstream_arbiter__lease_is_not_extended(lab):
    """The arbiter is replaced by upstream's. Status says so, and the node that is left alone has only the ordinary
    lease."""
    arbiter, cluster = _cluster(lab, 60)
    arbiter.stop()
    arbiter.start("upstream")
    cluster.wait_all()
    _wait_says(cluster.nodes[2], "No extended lease: the arbiter is upstream's qnetd")
    _check_only_ordinary_lease(cluster, _leave_alone(cluster))


@pytest.mark.mixes(*ANY_CORE)
def test_device_extended_corosync_dies_slowly__other_node_waits_only_seconds(lab):
    """The holder's corosync stalls, and dies only after its device has left the arbiter. The other node waits
    seconds."""
    _, cluster = _cluster(lab, 300)
    holder = _leave_alone(cluster)
    wait_extended(holder)
    holder.hang_corosync()
    wait_for("the device to leave the arbiter", lambda: status(holder)["arbiter"]["state"] != "connected", 20)
    holder.kill_corosync()
    cluster.nodes[1].boot()
    cluster.wait_quorate([1], deadline_s=30)
