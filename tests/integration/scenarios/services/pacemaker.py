# SPDX-License-Identifier: BSD-3-Clause
"""Under a real Pacemaker. tests/bench/recovery.py repeats the partitions, also on four nodes, beside upstream."""

import os
import pathlib

import pytest

from lab import admin, doctor, pacemaker
from lab.browser import Browser
from lab.our_device import split
from lab.pacemaker import PLAIN, PROMOTABLE, Pacemaker, dummy, location, tool
from lab.serve import Serve
from lab.services import FOLLOWS, PRIMARY, WAIT_S, wait_says, wait_weight, wait_weights
from lab.wait import now_ns, wait_for

from .. import ANY_CORE


def _start(lab, *arguments):
    lab.arbiter()
    cluster = lab.cluster()
    return cluster, Pacemaker(cluster, 2, *arguments), *cluster.nodes.values()


def _check_db_survives(cluster, manager):
    before = manager.interruptions(2)
    split(cluster, 2, 1)
    manager.wait_settled(2, [2])
    assert manager.interruptions(2) == before, "interruptions of db"


@pytest.mark.ci
@pytest.mark.mixes(*ANY_CORE)
def test_services_pacemaker__node_that_runs_the_service_wins_the_split(lab):
    """The link fails, and db keeps running on the node with the higher ID."""
    cluster, manager, one, two = _start(lab)
    wait_weights(cluster, 1, 1001)
    wait_says(one, "this node; runs no services", "; runs db", "only n2 keeps quorum", FOLLOWS)
    admin.quorate(two, "can-stop", says=["Another node can take db.", "not storage"])
    _check_db_survives(cluster, manager)
    wait_says(one, "The arbiter voted for n2, because it runs the services.", "The services here are stopped.")


def test_services_promoted__instance_outweighs_plain_resources(lab):
    """The promoted instance outweighs plain resources. With no-quorum-policy=freeze, the loser says that they go on."""
    cluster, manager, one, _ = _start(lab, PROMOTABLE, {"no-quorum-policy": "freeze"})
    small = f'<group id="g">{dummy("a")}{dummy("b")}{dummy("c")}</group>'
    for section, xml in (("resources", small), ("constraints", location("g", "n1", "INFINITY"))):
        one.host.run(["/usr/sbin/cibadmin", "--create", "-o", section, "-X", xml], ok=True)
    wait_weights(cluster, 4001, PRIMARY + 1)
    _check_db_survives(cluster, manager)
    wait_says(one, "The services here keep running")


def test_services_nowhere_to_run__can_stop_says_no_and_the_doctor_warns(lab):
    """Whatever keeps n1 from taking db, can-stop says no, the doctor warns, and a partition leaves db running."""
    cluster, manager, one, two = _start(lab)
    for why, check_name, harm in (
        ("n1 is in standby", "node_unavailable", "crm_attribute -N n1 -n standby -v on"),
        ("n1 is in maintenance mode", "node_unavailable", "crm_attribute -N n1 -n maintenance -v true"),
        ("n1 is in maintenance mode", "maintenance", "crm_attribute -n maintenance-mode -v true"),
        ("Pacemaker's scheduler", "no_takeover", "crm_resource -r db -N n1 --ban"),
    ):
        tool(two, *harm.split())
        wait_says(two, f"No. db would have nowhere to run: {why}", command="can-stop")
        finding = doctor.wait_finding(one, check_name)
        admin.quorate(one, "can-stop")
        if check_name == "no_takeover":
            tool(two, "crm_resource", "-r", "db", "--clear")
        else:
            doctor.follow(one, finding, "crm_")
        wait_says(two, "Yes.", command="can-stop")
    tool(two, "crm_resource", "-r", "db", "--meta", "-p", "migration-threshold", "-v", "1")
    manager.move(1)
    tool(one, "crm_resource", "-r", "db", "-N", "n1", "--fail")
    wait_says(two, "No. db would have nowhere to run: Pacemaker's scheduler", command="can-stop")
    manager.wait_settled(2)
    manager.daemons[1].stop()
    wait_says(two, "No. db would have nowhere to run: n1 is offline in Pacemaker.", command="can-stop")
    doctor.wait_finding(one, "services_unknown", "systemctl start pacemaker")
    admin.quorate(one, "can-stop")
    admin.quorate(one, "can-stop", "n2", status=2)
    wait_weights(cluster, 0, 1001)
    _check_db_survives(cluster, manager)


@pytest.mark.busy
def test_page_shows_services(lab):
    """The page says what runs on each node, and follows a change."""
    _, _, one, _ = _start(lab)
    with Browser(lab.host("viewer", {"arb": 100}), Serve(lab, one.host, "arb", 1).url) as browser:
        for words in ("runs db", "runs no services", FOLLOWS):
            browser.wait_text(words, WAIT_S)
        tool(one, "crm_attribute", "-N", "n1", "-n", "standby", "-v", "on")
        browser.wait_text("n1 cannot take services: it is in standby.", WAIT_S)
        browser.check_clean()


def _cpu_s(node, *names):
    """Of the node's processes with these names, and of the children that they have waited for."""
    pids = node.host.run(
        ["/usr/bin/pgrep", "--ns", node.host.pid, "--nslist", "net", "-x", "|".join(names)]
    ).out.split()
    assert len(pids) == len(names), f"processes {names}"
    stats = [pathlib.Path(f"/proc/{pid}/stat").read_text().split() for pid in pids]
    return sum(int(ticks) for stat in stats for ticks in stat[13:17]) / os.sysconf("SC_CLK_TCK")


@pytest.mark.busy
def test_services_probe_cost__stays_below_one_percent_of_a_cpu(lab):
    """With 100 resources, the probe and the daemon that answers it use less than 1 % of a processor."""
    _, _, _, two = _start(lab, PLAIN + "".join(PLAIN.replace("db", f"r{i}") for i in range(99)))
    wait_weight(two, 50001)
    answer, samples = admin.root(two, "/run/quorate/services"), []
    for _ in range(8):
        before = answer.stat().st_mtime_ns
        wait_for("the next run", lambda before=before: answer.stat().st_mtime_ns != before, 2 * WAIT_S)
        samples.append((_cpu_s(two, "qdevice-prober", "pacemaker-based"), now_ns() / 1e9))
    # The first runs after a change come sooner.
    used_s, passed_s = (last - first for first, last in zip(samples[4], samples[-1]))
    lab.note(f"the probe uses {used_s / passed_s:.2%}, and runs every {passed_s / 3:.0f} s")
    assert used_s < passed_s / 100, f"{used_s:.2f} s in {passed_s:.0f} s"


def test_services_failed__resource_has_no_weight_but_is_not_called_stopped(lab):
    """A resource that has failed and is left alone has no weight, but nobody says that it has stopped."""
    monitor = '><operations><op id="m" name="monitor" interval="1s" on-fail="block"/></operations></primitive>'
    cluster, _, _, two = _start(lab, PLAIN.replace("/>", monitor))
    next(admin.root(two, "/run").glob("*-db.state")).unlink()
    wait_weights(cluster, 1, 1)
    wait_says(two, "No. db (failed) would stop with n2", command="can-stop")
    split(cluster, 1, 2)
    wait_says(two, "should stop its services, but db (failed) may still be running.")


def test_services_left_running__can_stop_warns_of_unmanaged_services(lab):
    """A stopped Pacemaker may have left unmanaged services running."""
    lab.arbiter()
    two = lab.cluster().nodes[2]
    for resources, options, answer in (
        (PLAIN, {"maintenance-mode": "true"}, "unmanaged services may be"),
        (dummy("a", **{"is-managed": "true"}), {"maintenance-mode": "false"}, "Yes."),
        (dummy("a", **{"is-managed": "false"}), {}, "unmanaged services may be"),
    ):
        pacemaker.install(two, pacemaker.cib([1, 2], resources, options=options))
        wait_says(two, answer, command="can-stop")
    wait_weight(two, None)


def test_services_sbd__remedies_name_the_file_and_the_option(lab):
    """The remedies name SBD's file and the option that counts. Only diskless SBD resets a node without quorum."""
    lab.arbiter()
    cluster = lab.cluster()
    two = cluster.nodes[2]
    doctor.own_etc(two)
    options = {"dc-version": "3.0.3", "stonith-watchdog-timeout": 200, "fencing-watchdog-timeout": 10}
    pacemaker.install(two, pacemaker.cib([1, 2], options=options))
    admin.root(two, "/run/sbd.pid").touch()
    settings = admin.root(two, "/etc/sysconfig/sbd")
    settings.parent.mkdir(exist_ok=True)
    settings.write_text('SBD_DEVICE=""\n')
    doctor.wait_finding(two, "sbd_watchdog", "SBD_WATCHDOG_TIMEOUT=31 in /etc/sysconfig/sbd")
    settings.write_text("SBD_WATCHDOG_TIMEOUT=90\n")
    doctor.wait_finding(two, "sbd_fence_wait", "crm_attribute -n fencing-watchdog-timeout -v 180")
    split(cluster, 1, 2)
    wait_says(two, "SBD resets this node in about ")
    settings.write_text("SBD_DEVICE=/dev/sdb\nSBD_WATCHDOG_TIMEOUT=5\n")
    doctor.wait_gone(two, "sbd_watchdog")  # its remedy is for diskless SBD only
    doctor.wait_finding(two, "sbd_disk", "shorter sync_timeout")
    assert "SBD resets" not in wait_says(two, "no quorum"), "with a disk, SBD tolerates the loss"


def test_pacemaker_not_enabled__doctor_warns(lab):
    """It is a warning if systemd would start corosync at boot, but not Pacemaker."""
    site = admin.Site(lab)
    one = site.nodes[0]
    pacemaker.Pacemaker(site.cluster, on=2)
    doctor.wait_gone(one, "pacemaker_boot")
    admin.root(one, pacemaker.BOOT_LINK).unlink()
    doctor.wait_finding(one, "pacemaker_boot", "systemctl enable pacemaker")


@pytest.mark.ci
def test_services_cib_copy__is_not_taken_for_the_cluster(lab):
    """The shell has a copy of the CIB selected, in which n1 could take db. In the cluster, n1 is in standby."""
    cluster, _, one, two = _start(lab)
    copy = tool(two, "cibadmin", "--query")
    for name in ("copy.xml", "shadow.copy"):
        admin.root(two, f"/run/{name}").write_text(copy, encoding="utf-8")
    tool(one, "crm_attribute", "-N", "n1", "-n", "standby", "-v", "on")
    wait_says(two, "No. db would have nowhere to run", command="can-stop")
    for variables in (["CIB_file=/run/copy.xml"], ["CIB_shadow=copy", "CIB_shadow_dir=/run"]):
        answer = two.host.run(["/usr/bin/env", *variables, *admin.command("can-stop")], timeout_s=240)
        assert answer.out.startswith("No. db would have nowhere to run"), f"{variables}: {answer}"

    # By the copy, n1 would be idle, and have the weight 1.
    admin.root(one, "/run/copy.xml").write_text(copy, encoding="utf-8")
    one.kill_device()
    one.device_wrapper = ["/usr/bin/env", "CIB_file=/run/copy.xml"]
    one.start_device()
    one.wait_device_answers()
    wait_weights(cluster, 0, 1001)
