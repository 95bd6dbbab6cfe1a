# SPDX-License-Identifier: BSD-3-Clause
"""On the imitation of Proxmox VE (lab/proxmox.py)."""

import os
import re

import pytest

from lab import admin, doctor, pacemaker
from lab.our_device import split
from lab.proxmox import Proxmox
from lab.services import PRIMARY, PRIORITY, WAIT_S, wait_says, wait_weight, wait_weights
from lab.wait import pause_ms, wait_for

from .. import ANY_CORE

HA = PRIORITY + PRIMARY  # the node would be reset, and has an HA guest
_MIGRATE = {"datacenter.cfg": "ha: shutdown_policy=migrate\n"}
_BIND = (
    "import signal, socket; s = socket.socket(socket.AF_UNIX); s.bind('\\0/var/lib/lxc/100/command'); signal.pause()"
)


def _start(lab):
    lab.arbiter()
    cluster = lab.cluster(totem={"config_version": 7})
    return cluster, Proxmox(cluster), *cluster.nodes.values()


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_proxmox_ha_guest_wins(lab):
    """A node that HA would reset wins against HA's master, which has more guests, and says that they keep running."""
    cluster, proxmox, one, two = _start(lab)
    proxmox.arm_watchdog(one)
    proxmox.start_guest(one, "vm:100")
    proxmox.start_guest(one, "ct:101")
    proxmox.start_guest(two, "vm:102", ha=True)
    wait_weights(cluster, 2001, HA + 1001)
    wait_says(two, "runs vm:100 and ct:101", "this node; runs vm:102", "only n2 keeps quorum")
    split(cluster, 2, 1)
    wait_says(
        one, "The services here keep running, so do not start them elsewhere.", "Permission denied", "pvecm expected 1"
    )
    wait_says(two, "after about three minutes")


def test_proxmox_master_in_maintenance__is_reset_only_with_an_ha_guest(lab):
    """In maintenance mode, HA's master would be reset only while it has an HA guest."""
    cluster, proxmox, one, two = _start(lab)
    proxmox.arm_watchdog(one)
    proxmox.lrm[1] = {"mode": "maintenance", "state": "maintenance"}
    proxmox.start_guest(one, "vm:100")
    proxmox.start_guest(one, "vm:101")
    proxmox.start_guest(two, "vm:102", ha=True)
    proxmox.lrm[2] = proxmox.lrm[1]
    wait_weights(cluster, 2000, HA + 1000)
    split(cluster, 2, 1)
    wait_says(one, "The services here keep running")


def test_proxmox_live_migration__owner_of_the_guest_wins_the_split(lab):
    """The link fails during a migration. The guest's owner wins, although the target is armed and has more guests."""
    cluster, proxmox, one, two = _start(lab)
    proxmox.start_guest(two, "vm:102", ha=True)
    proxmox.start_process(one, "vm:102", ha=True)
    proxmox.start_guest(one, "vm:100")
    proxmox.start_guest(one, "vm:101")
    wait_weights(cluster, PRIORITY + 2001, HA + 1001)
    split(cluster, 2, 1)


def test_proxmox_stopped_container__has_no_weight(lab):
    """A container's empty cgroup does not count, nor does its socket, which any user can create."""
    _, proxmox, one, _ = _start(lab)
    one.host.start(["/usr/bin/python3", "-c", _BIND], log="user")
    proxmox.start_guest(one, "ct:100")
    wait_weight(one, 1001)
    admin.root(one, "/sys/fs/cgroup/lxc/100/cgroup.events").write_text("populated 0\nfrozen 0\n")
    wait_weight(one, 1)


def test_proxmox_watchdog_counts_down(lab):
    """The node with fewer guests loses the partition, and says when it will be reset."""
    cluster, proxmox, one, two = _start(lab)
    for node, name in ((one, "vm:100"), (two, "ct:101"), (two, "vm:102")):
        proxmox.start_guest(node, name, ha=True)
    wait_weights(cluster, HA + 1001, HA + 2001)
    split(cluster, 2, 1)
    text = wait_says(one, "The watchdog resets this node in about")
    assert int(re.search(r"in about (\d+) s", text)[1]) <= 54, f"the time in which the ring formed counts: {text}"


def test_proxmox_after_reset__guest_does_not_count_as_running(lab):
    """HA still has the guest as started on a node that has come back without quorum, but it does not run there."""
    cluster, proxmox, _, two = _start(lab)
    split(cluster, 1, 2)
    guest = proxmox.start_guest(two, "vm:100", ha=True)
    proxmox.lrm[2] = {}
    wait_says(two, "runs vm:100")
    guest.kill()
    wait_says(two, "No services run here")
    cluster.heal()
    doctor.wait_finding(two, "service_pending", "vm:100 is not running yet")


def _wait_logged(node, words, count=1):
    path = admin.root(node, "/run/quorate/service-events")
    wait_for(f"{count} lines with {words!r}", lambda: path.exists() and path.read_text().count(words) >= count, WAIT_S)


def test_proxmox_guest_keeps_dying__its_restarts_add_up(lab):
    """Each restart of an HA guest is in the history, and the fifth brings a warning."""
    _, proxmox, one, _ = _start(lab)
    guest = proxmox.start_guest(one, "vm:100", ha=True)
    for count in range(1, 6):
        _wait_logged(one, " running\tvm:100", count)
        assert "has restarted" not in doctor.quorate(one, "doctor").out
        guest.kill()
        wait_says(one, "vm:100 stopped running.", command="log")
        guest = proxmox.start_process(one, "vm:100", ha=True)
    doctor.wait_finding(one, "service_failing", "vm:100 has restarted at least 5 times")
    _wait_logged(one, " running\tvm:100", 6)
    assert admin.quorate(one, "log").out.count("vm:100 runs again on n1, after") == 5


def test_proxmox_fencing__is_in_the_history(lab):
    """HA has a lost node in the state "fence" until its watchdog must have reset it."""
    _, proxmox, one, two = _start(lab)
    proxmox.start_guest(two, "vm:100", ha=True)
    _wait_logged(one, " running\tvm:100")
    two.kill()
    wait_says(one, "vm:100 stopped running.", command="log")
    guests = {"service_status": {"vm:100": {"node": "n2", "state": "recovery"}}}
    proxmox.write({"ha/manager_status": {"node_status": {"n2": "fence"}, **guests}})
    wait_says(one, "vm:100 went down.", command="log")
    assert "fenced" not in admin.quorate(one, "log").out
    proxmox.write({"ha/manager_status": {"node_status": {"n2": "unknown"}, **guests}})
    wait_says(one, "n2 was fenced.", command="log")


def test_proxmox_ha_never_ran__its_running_guest_is_a_warning(lab):
    """A guest that runs and is in HA's resources is a warning on every node, until HA has taken it up."""
    _, proxmox, one, two = _start(lab)
    proxmox.start_guest(one, "vm:100")
    proxmox.write({"ha/resources.cfg": "vm: 100\n", "ha/manager_status": ""})
    for node in (one, two):
        doctor.wait_finding(node, "no_takeover", "vm:100 is unmanaged")
    proxmox.write({"ha/resources.cfg": "vm: 100\n\tstate ignored\n"})
    doctor.wait_gone(one, "no_takeover")
    proxmox.write({"ha/resources.cfg": "vm: 100\n", "ha/manager_status": {"service_status": {}}})
    doctor.wait_finding(one, "no_takeover", "pve-ha-crm")
    proxmox.write({"ha/manager_status": {"service_status": {"vm:100": {"node": "n1", "state": "started"}}}})
    doctor.wait_gone(one, "no_takeover")


def test_proxmox_beside_pacemaker__can_stop_does_not_know(lab):
    """Pacemaker's services are not seen. That matters once it runs, even if only on the other node."""
    _, _, one, two = _start(lab)
    pacemaker.install(one)
    wait_says(one, "Yes.", command="can-stop n2")
    pacemaker.start(two, pacemaker.cib([1, 2], pacemaker.PLAIN))
    for node in (one, two):
        wait_says(node, "Unknown. Pacemaker seems to run beside Proxmox VE", command="can-stop n2")


def test_proxmox_can_stop__only_if_ha_can_move_the_guests(lab):
    """Only HA guests fail over, and only to a node whose HA works."""
    _, proxmox, one, two = _start(lab)
    proxmox.start_guest(two, "vm:100", ha=True)
    wait_says(two, "No. HA would stop vm:100", "node-maintenance enable n2", command="can-stop")
    proxmox.write(_MIGRATE)
    for status, why in (
        ({"mode": "maintenance"}, "is in maintenance mode"),
        ({"mode": "restart"}, "has no working pve-ha-lrm"),
        ({"timestamp": 1}, "has no working pve-ha-lrm"),
    ):
        proxmox.lrm[1] = status
        wait_says(two, f"No. vm:100 would have nowhere to run: n1 {why}.", command="can-stop")
        wait_weight(one, 0)
        proxmox.lrm[1] = {}
        wait_says(two, "Another node can take vm:100.", command="can-stop")
    guest = proxmox.start_guest(one, "vm:101")
    wait_says(one, "No. vm:101 would stop with n1", command="can-stop")
    doctor.wait_gone(one, "no_takeover")
    with proxmox.stopped(one):
        doctor.wait_finding(one, "services_unknown", "systemctl start pve-cluster")
        admin.quorate(one, "can-stop", status=2)
        for name in (".members", "corosync.conf"):  # as if pmxcfs hung
            os.mkfifo(admin.root(one, f"/etc/pve/{name}"))
        wait_says(one, "has quorum", "counts 3 of 3 votes", "does not answer in time", command="--timeout=3")
    guest.kill()
    wait_says(one, "Yes.", command="can-stop")
    admin.quorate(one, "silence", "no_takeover", "vm:101")
    admin.quorate(one, "silence", "no_takeover", "101", status=admin.FAILED, says=["has no guest"])


_GUEST, _RULES, _JOBS = "nodes/n1/qemu-server/101.conf", "ha/rules.cfg", "replication.cfg"
_RULE = "node-affinity: r\n\tresources vm:7,vm:101\n\tnodes "
_GROUP = {"ha/resources.cfg": "vm: 101\n\tgroup g\n", "ha/groups.cfg": "group: g\n\tnodes n1:2\n\trestricted 1\n"}
_REPLICATED = {_GUEST: "scsi0: tank:disk\n", _JOBS: "local: 101-0\n\ttarget n2\n\tsource n1\n"}
_YES, _NO, _UNKNOWN = range(3)


def _job(target="n2", **changes):
    """The state of vm:101's job after a successful run, in the format of pve-guest-common 6."""
    times = dict.fromkeys(("last_iteration", "last_try", "last_sync"), 1700000000)
    state = {**times, "fail_count": 0, "duration": 2.5, "last_node": "n1", "storeid_list": ["tank"]}
    return {"101": {f"local/{target}": state | changes}}


def _check_guest(proxmox, node, cases):
    proxmox.write_job_states(node, _job())
    proxmox.write({**_MIGRATE, "ha/resources.cfg": "vm: 101\n"})
    guest = proxmox.start_guest(node, "vm:101", ha=True)
    wait_says(node, "Another node can take vm:101.", command="can-stop")
    for files, answer in cases:
        before = {name: proxmox.files.get(name, "") for name in files}
        node.lab.note(str(files))
        proxmox.write(files)
        admin.quorate(node, "can-stop", status=answer, says=["vm:101"])
        proxmox.write(before)
    return guest


@pytest.mark.ci
def test_proxmox_bound_guests__rules_disks_and_devices_prevent_a_takeover(lab):
    """Rules, disks and devices tie a guest to its node. HA's state says whether it is down."""
    _, proxmox, one, two = _start(lab)
    cases = (
        ({_RULES: f"{_RULE}n1,n22\n\tstrict 1\n"}, _NO),
        ({_RULES: f"{_RULE}n1:2,n2:1\n\tstrict 1\n"}, _YES),
        ({_RULES: f"{_RULE}n1\n\tstrict 0\n"}, _YES),
        ({_RULES: f"{_RULE}n1\n\tstrict 1\n\tdisable\n"}, _YES),
        ({_RULES: "resource-affinity: r\n\tresources vm:101,vm:7\n\taffinity negative\n"}, _UNKNOWN),
        (_GROUP, _NO),
        ({_GUEST: "scsi0: nas:disk\nefidisk0: thin:disk\n"}, _NO),
        ({_GUEST: "ide2: none,media=cdrom\nscsihw: lsi\nunused0: thin:disk\n\n[old]\nscsi0: thin:disk\n"}, _YES),
        ({_GUEST: "hostpci0: 0000:01:00\n"}, _UNKNOWN),
        ({_GUEST: "scsi1: /dev/sdb\n"}, _UNKNOWN),
        ({"storage.cfg": "nfs: nas\n\tnodes n1\n"}, _NO),
        (_REPLICATED, _YES),
        ({**_REPLICATED, _JOBS: ""}, _NO),
        ({**_REPLICATED, _GUEST: "scsi0: tank:disk,replicate=0\n"}, _NO),
        ({"datacenter.cfg": "ha: shutdown_policy=freeze\n"}, _NO),
        ({"datacenter.cfg": "#ha: shutdown_policy=migrate\n"}, _NO),  # the datacenter's notes are such lines
    )
    _check_guest(proxmox, one, cases).kill()
    proxmox.write({".rrd": "pve-vm-9.0/101:0:guest:stopped:0\n"})
    for state, wanted, finding in (
        ("error", "started", "service_down"),
        ("recovery", "started", "service_down"),
        ("recovery", "stopped", None),
        ("relocate", "started", "service_pending"),
        ("started", "started", "service_pending"),
        ("freeze", "started", "service_stopped"),
    ):
        status = {"service_status": {"vm:101": {"node": "n1", "state": state, "running": 1}}}
        proxmox.write({"ha/manager_status": status, "ha/resources.cfg": f"vm: 101\n\tstate {wanted}\n"})
        found = re.findall(r"(service_\w+) vm:101", doctor.quorate(two, "doctor").out)
        assert found == ([finding] if finding else []), f"{state}, and should be {wanted}"


@pytest.mark.ci
def test_proxmox_replication__only_a_job_that_has_succeeded_gives_a_yes(lab):
    """Each state of a job gives its answer on the guest's node. The target can stop, and refers to the source."""
    _, proxmox, one, two = _start(lab)
    guest = _check_guest(proxmox, one, ())
    failing, shared = _job(fail_count=3, error="no space"), {_GUEST: "scsi0: nas:disk\n"}
    for states, files, answer, warns in (
        (_job(), {}, _YES, False),
        (_job(last_sync="1700000000"), {}, _YES, False),
        (_job(fail_count=2), {}, _UNKNOWN, False),
        (failing, {}, _NO, True),
        (_job(last_sync=0), {}, _UNKNOWN, False),
        (_job("n3"), {}, _UNKNOWN, False),
        (None, {}, _UNKNOWN, False),
        ("", {}, _UNKNOWN, False),
        ('{"101": {"local/n2": {"last_s', {}, _UNKNOWN, True),
        ({"101": []}, {}, _UNKNOWN, True),
        (_job(fail_count="many"), {}, _UNKNOWN, True),
        (failing, {**shared, _JOBS: _REPLICATED[_JOBS] + "\tdisable\n"}, _YES, False),
        (failing, {**shared, _JOBS: _REPLICATED[_JOBS] + "\tremove_job full\n"}, _YES, False),
        (failing, {_JOBS: "local: 101-0\n\ttarget n1\n\tsource n2\n"}, _NO, True),
    ):
        lab.note(f"{states} {files}")
        proxmox.write(_REPLICATED | files)
        proxmox.write_job_states(one, states)
        says = [] if answer == _YES else ["pvesr schedule-now 101-0"]
        admin.quorate(one, "can-stop", "--replication-ok", status=answer, says=says)
        assert ("pvesr status" in doctor.quorate(one, "--format=json").out) == warns
    admin.quorate(two, "can-stop", "n1", status=_UNKNOWN, says=["Run quorate can-stop there"])
    admin.quorate(two, "can-stop")
    guest.kill()
    proxmox.write({"ha/resources.cfg": "vm: 101\n\tstate stopped\n"})
    admin.quorate(one, "can-stop", status=_NO, says=["has failed 3 times"])
    proxmox.write({"ha/resources.cfg": "", "ha/manager_status": {"service_status": {"vm:7": {"node": "n2"}}}})
    admin.quorate(one, "can-stop")


def test_proxmox_bound_guests_of_four__takeover_is_certain_only_with_a_rule(lab):
    """HA may choose a node that has no replica, unless a rule leads it there."""
    lab.arbiter()
    cluster = lab.cluster(nodes=4, totem={"config_version": 7})
    cases = (
        (_REPLICATED, _UNKNOWN),
        ({**_REPLICATED, _RULES: f"{_RULE}n1,n2\n"}, _YES),
        ({**_REPLICATED, _RULES: f"{_RULE}n1,n3\n"}, _NO),
    )
    _check_guest(Proxmox(cluster), cluster.nodes[1], cases)


@pytest.mark.ci
def test_proxmox_storage_on_the_nodes__every_node_needs_replication_ok(lab):
    """Ceph on other machines is no doubt. DRBD is one, but does not tie a guest to its node."""
    lab.arbiter()
    cluster = lab.cluster(nodes=4, totem={"config_version": 7})
    proxmox, one, four = Proxmox(cluster), cluster.nodes[1], cluster.nodes[4]
    _check_guest(proxmox, one, [({"storage.cfg": "rbd: nas\n\tmonhost 10.9.0.1\n"}, _YES)])
    for files, name in (
        ({"storage.cfg": "drbd: nas\n\tresourcegroup pve\n"}, "(DRBD)"),
        ({"ceph.conf": "[global]\n"}, "(Ceph and DRBD)"),
        ({"storage.cfg": "rbd: nas\n"}, "(Ceph)"),
    ):
        proxmox.write(files)
        for node in (one, four):
            admin.quorate(node, "can-stop", status=_UNKNOWN, says=[name, "--replication-ok"])
            admin.quorate(node, "can-stop", "--replication-ok", says=["not storage"])
        assert "no_takeover" not in doctor.quorate(one, "doctor").out


def _mac(host):
    return host.run(["/usr/bin/ip", "-brief", "link", "show", "arb"], ok=True).out.split()[2].upper()


def test_proxmox_arbiter_in_guest__status_and_join_warn(lab):
    """The status warns of it, and so does a join to a host that this node has never talked to."""
    arbiter = lab.arbiter()
    cluster = lab.cluster(totem={"config_version": 7})
    proxmox, one = Proxmox(cluster), cluster.nodes[1]
    card = f"net0: virtio={_mac(arbiter.host)},bridge=vmbr0\n"
    proxmox.write({"nodes/n2/qemu-server/105.conf": card})
    doctor.wait_finding(one, "arbiter_in_guest")
    wait_says(one, "The arbiter runs in vm:105", command="--format=json")
    proxmox.write({"nodes/n2/qemu-server/105.conf": f"#{card}\n[snapshot]\n{card}"})
    doctor.wait_gone(one, "arbiter_in_guest")
    proxmox.write({"nodes/n1/lxc/106.conf": f"net0: name=eth0,hwaddr={_mac(lab.host('guest', {'arb': 106}))}\n"})
    admin.quorate(one, "join", "10.2.0.106", "--replace", "--dry-run", says=["The arbiter runs in ct:106"])


def test_proxmox_timeouts__doctor_advises_only_what_ha_survives(lab):
    """After a long pause, the doctor does not advise a token timeout that HA cannot survive, and objects to one."""
    cluster, proxmox, one, two = _start(lab)
    proxmox.start_guest(two, "vm:100", ha=True)
    lab.safety_demanded = False  # upstream's corosync wakes up with its old quorum
    one.hang_corosync()
    pause_ms(14000)
    one.wake_corosync()
    cluster.wait_all()
    doctor.wait_finding(one, "pauses", "Do not raise the token timeout above 13000 ms")
    proxmox.rewrite(one, lambda text: text.replace("totem {", "totem {\ntoken: 29000"))
    doctor.wait_finding(one, "ha_watchdog", "Edit only /etc/pve/corosync.conf")
    proxmox.rewrite(one, lambda text: text.replace("29000", "13000"))
    doctor.wait_finding(one, "ha_watchdog", "Set sync_timeout: 16000")
    proxmox.rewrite(one, lambda text: text.replace("device {", "device {\nsync_timeout: 16000"))
    doctor.wait_gone(one, "ha_watchdog")


def test_proxmox_pitfalls__common_mistakes_are_reported(lab):
    """An edit of the wrong file, a value with a space, an old lock, upstream's unit, and a node that missed a
    change."""
    _, proxmox, one, two = _start(lab)
    admin.write_conf([one], admin.conf(one).replace("totem {", "totem {\ntoken: 5000"))
    doctor.wait_finding(one, "proxmox_file", "will overwrite it")
    admin.write_conf([one], admin.conf(one).replace("config_version: 7", "config_version: 20"))
    doctor.wait_finding(one, "proxmox_file", "/etc/pve/corosync.conf, with config_version: 21")
    proxmox.rewrite(one, lambda text: text.replace("config_version: 7", "config_version: 20"))
    doctor.wait_gone(one, "proxmox_file")

    proxmox.lock.mkdir()
    os.utime(proxmox.lock, (1, 1))
    doctor.follow(one, doctor.wait_finding(one, "proxmox_lock"), "rmdir")
    doctor.wait_gone(one, "proxmox_lock")

    proxmox.start_guest(one, "vm:100", ha=True)
    units = admin.root(one, "/etc/systemd/system")
    (units / "corosync-qdevice.service.d").mkdir(parents=True)
    (units / "corosync-qdevice.service").write_text("[Unit]\nAfter=pve-ha-lrm.service\n#Before=pve-ha-lrm.service\n")
    line = re.search(r"Before=.*\.service", doctor.wait_finding(one, "proxmox_order")["remedy"])[0]
    (units / "corosync-qdevice.service.d/override.conf").write_text(f"[Unit]\n{line}\n")
    doctor.wait_gone(one, "proxmox_order")

    two.stop()
    proxmox.rewrite(one, lambda text: text.replace("device {", "device {\nheuristics {\nexec_a: /bin/true x\n}"))
    doctor.wait_finding(one, "proxmox_value", "exec_a")
    doctor.wait_finding(two, "corosync", "copy /etc/corosync/corosync.conf from a running node")
