# SPDX-License-Identifier: BSD-3-Clause
"""Services and fencing break under a real Pacemaker. tests/probe has more cases, without a cluster."""

import json
import os

import pytest

from lab import admin, doctor, pacemaker
from lab.pacemaker import FENCE_DEVICE, PLAIN, PROMOTABLE, Pacemaker
from lab.programs import program
from lab.services import WAIT_S, wait_says
from lab.wait import wait_for

_PROBE = "/usr/libexec/quorate-services"


def _start(lab, *arguments):
    """db runs on n2."""
    lab.arbiter()
    cluster = lab.cluster()
    for node in cluster.nodes.values():
        pacemaker.add_fence_agent(node, 0)
    return cluster, Pacemaker(cluster, 2, *arguments), *cluster.nodes.values()


def _run(node, command):
    return pacemaker.tool(node, *command.split())


def _with_operation(attributes):
    return PLAIN.replace("/>", f'><operations><op id="op" {attributes}/></operations></primitive>')


def test_outage_after_failures__is_reported_and_the_remedy_ends_it(lab):
    """db fails on n2, and later on n1. The remedy brings it back."""
    _, manager, one, two = _start(lab, _with_operation('name="monitor" interval="1s"'))
    _run(one, "crm_resource -r db --meta -p migration-threshold -v 1")
    for node in (two, one):
        manager.wait_settled(node.id)
        next(admin.root(node, "/run").glob("*-db.state")).unlink()
    wait_says(two, "db is down.", "db runs nowhere: it has failed")
    admin.quorate(two, status=2)
    doctor.follow(one, doctor.wait_finding(one, "service_down"), "crm_resource")
    doctor.wait_gone(one, "service_down")


def test_outage_with_endless_retries__is_reported_as_a_failing_service(lab):
    """Pacemaker is never idle, and db is always "starting"."""
    _, _, one, _ = _start(lab, PLAIN, {"start-failure-is-fatal": "false"})
    _run(one, "crm_resource -r db -p op_sleep -v 1")
    _run(one, "crm_resource -r db -p state -v /missing/state")
    wait_says(one, "db has failed on")
    wait_for("the outage", lambda: "db keeps failing on" in doctor.quorate(one, "status").out, 3 * WAIT_S)


def test_slow_start_is_an_outage_unless_it_is_accepted(lab):
    """db needs 170 s to start. Only n2 has accepted that, and it is not healthy meanwhile either."""
    _, manager, one, two = _start(lab, _with_operation('name="start" interval="0" timeout="10min"'))
    doctor.own_etc(two)
    admin.quorate(two, "silence", "service_pending", "db")
    _run(one, "crm_resource -r db --meta -p target-role -v Stopped")
    wait_for("db to stop", lambda: not manager.runs_on(2), WAIT_S)
    _run(one, "crm_resource -r db -p op_sleep -v 170")
    _run(one, "crm_resource -r db --meta -d target-role")
    wait_says(one, "is starting db")
    # The history knows no silences, so it shows when the two minutes are over on n2.
    wait_for("two minutes", lambda: "db went down." in admin.quorate(two, "log").out, 3 * WAIT_S)
    wait_says(one, "db is down.", "quorate silence service_pending db")
    admin.quorate(two, status=1, says=["waits for its services", "is starting db"])
    wait_says(one, "db went down.", "db runs again on n2", command="log")


_SLOW = _with_operation('name="start" interval="0" timeout="10min"').replace('"db"', '"slow"').replace('"op"', '"s"')


def _keep_busy(node):
    """Begins a start of the resource slow, which outlasts db's failure-timeout."""
    _run(node, "crm_resource -r db --meta -p failure-timeout -v 20")
    _run(node, "crm_resource -r slow --meta -p target-role -v Stopped")
    _run(node, "crm_resource --wait")
    _run(node, "crm_resource -r slow -p op_sleep -v 50")
    _run(node, "crm_resource -r slow --meta -d target-role")
    wait_says(node, "is starting slow")


@pytest.mark.parametrize("recovers", [True, False], ids=["recovers_by_itself", "stays_dead"])
def test_failure_expires_during_a_slow_start(lab, recovers):
    """Pacemaker is too busy to recover db, and then forgets the failure. The status follows what db really does."""
    _, manager, one, two = _start(lab, _with_operation('name="monitor" interval="2s"') + _SLOW)
    state = next(admin.root(two, "/run").glob("*-db.state"))
    _keep_busy(one)
    state.unlink()
    wait_says(one, "db has failed on n2")
    if recovers:
        state.touch()
    wait_for("the slow start", lambda: manager.is_idle([1, 2]), 2 * WAIT_S)
    assert manager.interruptions(2) == 0, "Pacemaker has recovered db, so it has not forgotten the failure"
    if not recovers:
        wait_for("the outage", lambda: "db is down." in doctor.quorate(one, "status").out, 3 * WAIT_S)
        doctor.follow(one, doctor.wait_finding(one, "service_down"), "crm_resource")
    wait_says(one, "db runs again on n2", command="log")
    assert manager.runs_on(2)


def test_failure_of_a_replica_expires_during_a_slow_start(lab):
    """Pacemaker shows the dead replica as running. The status warns, and its remedy recovers the replica."""
    monitor = '<primitive id="db"><operations><op id="m" name="monitor" interval="2s"/></operations></primitive>'
    _, manager, one, _ = _start(lab, PROMOTABLE + _SLOW)
    pacemaker.tool(one, "cibadmin", "--modify", "--xml-text", monitor)
    state = next(admin.root(one, "/run").glob("*-db.state"))
    _keep_busy(one)
    state.unlink()
    wait_says(one, "has a failure of a replica of db")
    wait_for("the slow start", lambda: manager.is_idle([1, 2]), 2 * WAIT_S)
    assert not state.exists(), "Pacemaker has recovered the replica, so it has not forgotten the failure"
    doctor.follow(one, doctor.wait_finding(one, "service_failing", "has not been recovered"), "crm_resource")
    wait_for("the replica", state.exists, WAIT_S)
    doctor.wait_gone(one, "service_failing")
    assert manager.interruptions(2) == 0


def test_dead_former_primary_does_not_let_the_new_one_stop(lab):
    """db's restart on n2 times out in maintenance mode. When that failure expires, Pacemaker lists two primaries."""
    operations = """<primitive id="db"><operations><op id="m" name="monitor" interval="2s" role="Promoted"/>
    <op id="s" name="start" interval="0" timeout="40s"/></operations></primitive>"""
    _, manager, one, two = _start(lab, PROMOTABLE)
    pacemaker.tool(one, "cibadmin", "--modify", "--xml-text", operations)
    _run(one, "crm_resource -r db-clone --meta -p migration-threshold -v 1")
    _run(one, "crm_resource --wait")
    state = next(admin.root(two, "/run").glob("*-db.state"))
    state.unlink()
    os.mkfifo(state)  # the next start hangs when it writes its state
    wait_for("the failover", lambda: manager.runs_on(1), WAIT_S)
    pacemaker.tool(one, "cibadmin", "--modify", "--xml-text", '<rsc_location id="prefer" node="n1"/>')
    _run(one, "crm_resource -r db-clone --meta -p failure-timeout -v 20")
    wait_says(one, "is starting a replica of db")
    _run(one, "crm_resource -r db-clone --meta -p maintenance -v true")
    wait_for("the start to time out", lambda: manager.is_idle([1, 2]), WAIT_S)
    wait_for("the failure to expire", lambda: 'failed="true"' not in _run(one, "crm_mon --output-as=xml"), WAIT_S)
    assert _run(one, "crm_resource -r db-clone --locate").count("Promoted") == 2
    admin.quorate(one, "can-stop", "--replication-ok", status=1, says=["db (promoted) would stop with n1"])
    wait_says(one, "has a failure of db")


def test_failure_without_a_controller_is_logged_once(lab):
    """db fails just after the designated controller has lost power, so Pacemaker does not count the failure."""
    cluster, manager, one, two = _start(lab, _with_operation('name="monitor" interval="1s"'))
    controller, survivor = (one, two) if "n1" in _run(one, "crmadmin --dc_lookup") else (two, one)
    manager.move(survivor.id)
    _run(one, "crm_resource --wait")
    controller.power_off()
    next(admin.root(survivor, "/run").glob("*-db.state")).unlink()
    cluster.wait_quorate([survivor.id])
    wait_says(survivor, f"db runs again on n{survivor.id}", command="log")
    assert admin.quorate(survivor, "log", "--format=json").out.count('"service_failed"') == 1


def test_outage_without_manager__is_reported_when_no_node_runs_one(lab):
    """Pacemaker is stopped on one node, and then on the other."""
    _, manager, one, two = _start(lab)
    manager.daemons[1].stop()
    doctor.wait_finding(one, "services_unknown")
    doctor.wait_finding(two, "node_unavailable", "systemctl start pacemaker")
    manager.daemons[2].stop()
    doctor.wait_finding(one, "service_pending", "Pacemaker is not running on n1 and n2")
    wait_for("the outage", lambda: "Pacemaker is down." in doctor.quorate(one, "status").out, 3 * WAIT_S)


def test_outage_after_failed_stop__blocked_service_is_reported_as_down(lab):
    """Without fencing, Pacemaker blocks db. In maintenance mode, that is no outage."""
    _, _, one, _ = _start(lab, _with_operation('name="stop" interval="0" timeout="1s"'))
    _run(one, "crm_resource -r db -p op_sleep -v 5")
    _run(one, "crm_resource -r db -N n2 --ban")
    wait_says(one, "db is down.", "db is blocked: it has failed on n2")
    _run(one, "crm_attribute -n maintenance-mode -v true")
    doctor.wait_gone(one, "service_down")


def test_outage_without_fencing__is_reported_and_the_remedy_ends_it(lab):
    """The fence device has a wrong password, and then the active node loses power."""
    cluster, manager, one, two = _start(lab, PLAIN + FENCE_DEVICE, {"stonith-enabled": "true"})
    _run(one, "crm_resource -r fence -p password -v wrong")
    doctor.wait_finding(one, "fence_device_failed", "The fence device fence has failed")
    two.power_off()
    cluster.wait_quorate([1])
    wait_says(one, "db is down.", "Pacemaker cannot fence n2, and recovers no services")
    admin.quorate(
        one, "confirm-off", "n2", "--yes", status=4, says=["still down", "stonith_admin --confirm n2", "destroy data"]
    )
    doctor.follow(one, doctor.wait_finding(one, "cannot_fence"), "stonith_admin")
    manager.wait_settled(1, [1])
    admin.quorate(one, "confirm-off", "n2", "--yes")
    doctor.wait_gone(one, "cannot_fence")


@pytest.mark.ci
def test_outage_without_primary__is_reported_with_its_cause(lab):
    """The replica may not be promoted."""
    _, _, one, two = _start(lab, PROMOTABLE)
    wait_says(two, "Yes.", "Another node can take db (promoted).", command="can-stop --replication-ok")
    for node in (one, two):
        admin.quorate(node, "can-stop", status=2, says=["replication of db is not checked", "--replication-ok"])
    wait_says(one, "The replication of db is not checked.")
    _run(one, "crm_attribute -N n1 -l reboot -n master-db --update=-INFINITY")
    wait_says(two, "No. Pacemaker would promote db only on n2", command="can-stop --replication-ok")
    doctor.wait_finding(one, "replication", "only on n2")
    _run(two, "crm_attribute -N n2 -n standby -v on")
    wait_says(one, "db is down.", "n2 cannot take services: it is in standby.")
    doctor.follow(one, doctor.wait_finding(one, "node_unavailable"), "crm_standby")
    doctor.wait_gone(one, "node_unavailable")


def test_no_outage_while_moving(lab):
    """A group moves back and forth. Its last member is stopped meanwhile, even if Pacemaker records no pending
    actions."""
    others = "".join(PLAIN.replace("db", name) for name in ("ip", "fs"))
    _, manager, one, _ = _start(lab, f'<group id="g">{others}{PLAIN}</group>')

    def has_arrived(on):
        issues = json.loads(one.host.run([_PROBE], ok=True).out)["issues"]
        assert [issue for issue in issues if issue["cause"] != "starting"] == [], "outages"
        return manager.runs_on(on) and manager.is_idle([1, 2])

    for records in ("true", "false"):
        _run(one, f"crm_attribute -t op_defaults -n record-pending -v {records}")
        for on in (1, 2, 1, 2):
            _run(one, f"crm_resource -r g --move -N n{on}")
            wait_for(f"db on n{on}", lambda on=on: has_arrived(on), WAIT_S)
        _run(one, "crm_resource -r fs -p op_sleep -v 1")


def test_forecast_changes_nothing(lab):
    """A command that keeps running asks in the background. Only the doctor has a fence agent run."""
    _, manager, one, _ = _start(lab, PLAIN + FENCE_DEVICE, {"stonith-enabled": "true"})
    _run(one, "crm_resource -r fence -N n1 --ban")
    wait_for("the fencer to notice", lambda: "fence\n" not in _run(one, "stonith_admin -L"), WAIT_S)
    watch = one.host.start([program("quorate/quorate", "ours"), "watch"], log="watch")
    wait_for("the forecast", lambda: "unfenceable" in one.host.run([_PROBE], ok=True).out, WAIT_S)
    watch.kill()
    doctor.wait_finding(one, "cannot_fence", "No fence device can fence n2")
    _run(one, "crm_resource -r fence --clear")
    doctor.wait_gone(one, "cannot_fence")

    _run(one, "crm_resource -r fence -p pcmk_host_check -v dynamic-list")
    _run(one, "crm_resource -r fence -d pcmk_host_list")
    _run(one, "crm_resource --wait")
    manager.wait_settled(2)
    before = _run(one, "cibadmin --query")
    for command in ("status", "metrics", "can-stop"):
        doctor.quorate(one, command)
    assert "action=list" not in admin.root(one, "/run/fence_lab.log").read_text(), "no agent was asked"
    doctor.wait_finding(one, "cannot_fence", "No fence device can fence n2")
    assert _run(one, "cibadmin --query") == before, "the CIB"
