# SPDX-License-Identifier: BSD-3-Clause
"""Under a real Pacemaker. tests/bench/recovery.py repeats the partitions, also on four nodes, beside upstream."""

import json
import os
import pathlib

from lab import admin, doctor, pacemaker
from lab.browser import Browser
from lab.our_device import split
from lab.pacemaker import PLAIN, PROMOTABLE, Pacemaker, tool
from lab.programs import program
from lab.services import FOLLOWS, PRIMARY, PRIORITY, WAIT_S, wait_says, wait_weight, wait_weights
from lab.wait import check, check_equal, now_ns, wait_for

from .. import ANY_CORE, scenario
from ..quorate.serve import Serve

GUEST = '<node_state id="b-0" uname="b-0" remote_node="true" in_ccm="true"/>'


def _start(lab, *arguments):
    lab.arbiter()
    cluster = lab.cluster()
    return cluster, Pacemaker(cluster, 2, *arguments), *cluster.nodes.values()


def _check_db_survives(cluster, manager):
    before = manager.interruptions(2)
    split(cluster, 2, 1)
    manager.wait_settled(2, [2])
    check_equal(manager.interruptions(2), before, "interruptions of db")


@scenario(ANY_CORE)
def services_pacemaker(lab):
    """The link fails, and db keeps running on the node with the higher ID."""
    cluster, manager, one, two = _start(lab)
    wait_weights(cluster, 1, 1001)
    wait_says(one, "this node; runs no services", "; runs db", "only n2 keeps quorum", FOLLOWS)
    admin.quorate(two, "can-stop", says=["Another node can take db.", "not other constraints"])
    _check_db_survives(cluster, manager)
    wait_says(one, "The arbiter voted for n2, because it runs the services.", "The services here are stopped.")


@scenario()
def services_promoted(lab):
    """The promoted instance outweighs plain resources. With no-quorum-policy=freeze, the loser says that they go on."""
    cluster, manager, one, _ = _start(lab, PROMOTABLE, {"no-quorum-policy": "freeze"})
    small = f'<group id="g">{_dummy("a")}{_dummy("b")}{_dummy("c")}</group>'
    for section, xml in (("resources", small), ("constraints", _location("g", "n1", "INFINITY"))):
        one.host.run(["/usr/sbin/cibadmin", "--create", "-o", section, "-X", xml], ok=True)
    wait_weights(cluster, 4001, PRIMARY + 1)
    _check_db_survives(cluster, manager)
    wait_says(one, "The services here keep running")


@scenario()
def services_nowhere_to_run(lab):
    """Whatever keeps n1 from taking db, can-stop says no, the doctor warns, and a partition leaves db running."""
    cluster, manager, one, two = _start(lab)
    for why, command, harm, cure in (
        ("is in standby", "crm_attribute -N n1 -n standby", "-v on", "-D"),
        ("is in maintenance mode", "crm_attribute -N n1 -n maintenance", "-v true", "-D"),
        ("is in maintenance mode", "crm_attribute -n maintenance-mode", "-v true", "-D"),
        ("is ruled out by a location", "crm_resource -r db -N n1", "--ban", "--clear"),
    ):
        tool(two, *f"{command} {harm}".split())
        wait_says(two, f"No. db would have nowhere to run: n1 {why}", command="can-stop")
        doctor.wait_finding(one, "no_takeover", why)
        admin.quorate(one, "can-stop")
        tool(two, *f"{command} {cure}".split())
        wait_says(two, "Yes.", command="can-stop")
    tool(two, "crm_resource", "-r", "db", "--meta", "-p", "migration-threshold", "-v", "1")
    manager.move(1)
    tool(one, "crm_resource", "-r", "db", "-N", "n1", "--fail")
    wait_says(two, "No. db would have nowhere to run: n1 is ruled out", command="can-stop")
    manager.wait_settled(2)
    manager.daemons[1].stop()
    wait_says(two, "No. db would have nowhere to run: n1 is offline in Pacemaker.", command="can-stop")
    doctor.wait_finding(one, "services_unknown", "systemctl start pacemaker")
    admin.quorate(one, "can-stop")
    admin.quorate(one, "can-stop", "n2", status=2)
    wait_weights(cluster, 0, 1001)
    _check_db_survives(cluster, manager)


@scenario()
def page_shows_services(lab):
    """The page says what runs on each node, and follows a change."""
    _, _, one, _ = _start(lab)
    with Browser(lab.host("viewer", {"arb": 100}), Serve(lab, one.host, "arb", 1).url) as browser:
        for words in ("runs db", "runs no services", FOLLOWS):
            browser.wait_text(words, WAIT_S)
        tool(one, "crm_attribute", "-N", "n1", "-n", "standby", "-v", "on")
        browser.wait_text("db would have nowhere to run: n1 is in standby.", WAIT_S)
        browser.check_clean()


def _cpu_s(node, *names):
    """Of the node's processes with these names, and of the children that they have waited for."""
    pids = node.host.run(
        ["/usr/bin/pgrep", "--ns", node.host.pid, "--nslist", "net", "-x", "|".join(names)]
    ).out.split()
    check_equal(len(pids), len(names), f"processes {names}")
    stats = [pathlib.Path(f"/proc/{pid}/stat").read_text().split() for pid in pids]
    return sum(int(ticks) for stat in stats for ticks in stat[13:17]) / os.sysconf("SC_CLK_TCK")


@scenario()
def services_probe_cost(lab):
    """With 100 resources, the probe and the daemon that answers it use less than 1 % of a processor."""
    _, _, _, two = _start(lab, PLAIN + "".join(PLAIN.replace("db", f"r{i}") for i in range(99)))
    wait_weight(two, 50001)
    answer, samples = admin.root(two, "/run/quorate/services"), []
    for _ in range(6):
        before = answer.stat().st_mtime_ns
        wait_for("the next run", lambda before=before: answer.stat().st_mtime_ns != before, 2 * WAIT_S)
        samples.append((_cpu_s(two, "qdevice-prober", "pacemaker-based"), now_ns() / 1e9))
    used_s, passed_s = (last - first for first, last in zip(samples[0], samples[-1]))
    lab.note(f"the probe uses {used_s / passed_s:.2%}, and runs every {passed_s / 5:.0f} s")
    check(used_s < passed_s / 100, f"{used_s:.2f} s in {passed_s:.0f} s")


def _meta(owner, **values):
    pairs = "".join(f'<nvpair id="{owner}-{name}" name="{name}" value="{value}"/>' for name, value in values.items())
    return f'<meta_attributes id="{owner}-meta">{pairs}</meta_attributes>'


def _dummy(name, **meta):
    return f'<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy">{_meta(name, **meta)}</primitive>'


def _probe(host, resources="", ids=(1,), then=(), **more):
    """The probe's answer on n1, after Pacemaker's simulator has started these resources, and then these commands."""
    host.path("etc", "cib.xml").write_text(pacemaker.cib(ids, resources, **more), encoding="ascii")
    simulate = "/usr/sbin/crm_simulate -S --quorum=true -x /etc/corosync/cib.xml -O /run/cib.xml"
    host.run([*simulate.split(), *(f"--node-up=n{i}" for i in ids)], ok=True)
    # The simulator takes a guest node for a member of the cluster.
    host.run(["/usr/bin/sed", "-i", '/<node id="b-0"/d', "/run/cib.xml"], ok=True)
    environment = {"CIB_file": "/run/cib.xml", "QUORATE_NODE_ID": "1"}
    for command in then:
        host.run(f"/usr/sbin/{command}".split(), env=environment, ok=True)
    return json.loads(host.run([program("probe/quorate-services", "ours")], env=environment, ok=True).out)


@scenario()
def services_pacemaker_configurations(lab):
    """Priorities, fence devices and renamed options, in the output of the real crm_mon."""
    host = lab.host("other-name", {})
    template = _dummy("t", priority=4).replace("primitive", "template")
    bundle = f"""<bundle id="b"><podman image="i"/><network control-port="3121"/>{_dummy("a", priority=2)}</bundle>"""
    for resources, weight in (
        (pacemaker.FENCE_DEVICE, 1),
        (_dummy("a") + _dummy("b", **{"target-role": "Stopped"}), 1001),
        (_dummy("a", priority=3) + _dummy("b", priority=-1), 2 * PRIORITY + 2001),
        (_dummy("a", priority="INFINITY"), 999999 * PRIORITY + 1001),
        (f'<group id="g">{_meta("g", priority=2)}{_dummy("a")}{_dummy("b", priority=5)}</group>', 7 * PRIORITY + 2001),
        (f'<clone id="c"><group id="g">{_meta("g", priority=2)}{_dummy("a")}</group></clone>', 2 * PRIORITY + 1001),
        (f'{template}<primitive id="a" template="t"/>', 4 * PRIORITY + 1001),
    ):
        check_equal(_probe(host, resources).get("weight"), weight, resources)
    check_equal(_probe(host, bundle, status=GUEST)["weight"], 2 * PRIORITY + 3001, "a bundle counts for its host")

    for resources, has_device in ((PLAIN, False), (pacemaker.FENCE_DEVICE, True)):
        check_equal(_probe(host, resources)["fencing"]["device"], has_device, resources)

    both = {"fencing-enabled": "true", "stonith-watchdog-timeout": "1min", "fencing-watchdog-timeout": "10s"}
    for version, enabled, wait_s in (
        ("2.1.5-a3f", False, 60),
        ("3.0.1", False, 60),
        ("3.0.2-1", True, 10),
        ("3.0.10", True, 10),
    ):
        answer = _probe(host, options={**both, "dc-version": version, "no-quorum-policy": "suicide"})
        check_equal(
            answer["fencing"], {"enabled": enabled, "device": True, "wait_s": wait_s, "new_names": enabled}, version
        )
        check_equal(answer["without_quorum"], "fence" if enabled else "stop", version)


@scenario()
def services_that_stay(lab):
    """On a node that cannot take services, those count that Pacemaker leaves there."""
    host = lab.host("other-name", {})
    standby, health = "crm_attribute -N n1 -n standby -v on", "crm_attribute -N n1 -n #health-disk -v"
    tolerant = _dummy("a", **{"allow-unhealthy-nodes": "true"})
    for resources, strategy, then, weight in (
        (_dummy("a"), "none", [standby], 0),
        (_dummy("a"), "none", [standby, "crm_resource -r a --meta -p is-managed -v false"], 1000),
        (_dummy("a"), "none", ["crm_attribute -N n1 -n maintenance -v true"], 1000),
        (_dummy("a"), "none", ["crm_attribute -n maintenance-mode -v true"], 1000),
        (_dummy("a"), "none", [f"{health} red"], 1001),
        (_dummy("a"), "migrate-on-red", [f"{health} yellow"], 1001),
        (_dummy("a"), "only-green", [f"{health} yellow"], 0),
        (tolerant + _dummy("b"), "migrate-on-red", [f"{health} red"], 1000),
        (tolerant, "migrate-on-red", [f"{health} red", standby], 0),
    ):
        answer = _probe(host, resources, then=then, options={"node-health-strategy": strategy})
        check_equal(answer["weight"], weight, f"{strategy}, {then}")


def _location(resource, node, score):
    return f'<rsc_location id="{resource}-{node}" rsc="{resource}" node="{node}" score="{score}"/>'


@scenario()
def services_barred(lab):
    """An opt-in cluster bars the nodes that no constraint names. What runs in a guest moves with the guest."""
    host = lab.host("other-name", {})
    here, group = _location("g", "n1", 9), f'<group id="g">{_dummy("a")}</group>'
    rule = '<rule id="r" score="1"><expression id="e" attribute="#uname" operation="defined"/></rule>'
    for constraints, barred in (
        (here, ["n2"]),
        (here + _location("g", "n2", 0), []),
        (here + f'<rsc_location id="l" rsc="g">{rule}</rsc_location>', []),
        (here + '<rsc_location id="l" rsc-pattern="g" node="n2" score="0"/>', []),
    ):
        answer = _probe(host, group, (1, 2), constraints=constraints, options={"symmetric-cluster": "false"})
        check_equal(answer["services"][0]["barred"], barred, constraints)
    bans = "".join(_location("a", node, "-INFINITY") for node in ("n1", "n2"))
    answer = _probe(host, _dummy("vm", **{"remote-node": "b-0"}) + _dummy("a"), (1, 2), constraints=bans, status=GUEST)
    check_equal({one["name"]: one["barred"] for one in answer["services"]}, {"vm": [], "a": [], "b-0": []}, "a guest")


@scenario()
def services_failed(lab):
    """A resource that has failed and is left alone has no weight, but nobody says that it has stopped."""
    monitor = '><operations><op id="m" name="monitor" interval="1s" on-fail="block"/></operations></primitive>'
    cluster, _, _, two = _start(lab, PLAIN.replace("/>", monitor))
    next(admin.root(two, "/run").glob("*-db.state")).unlink()
    wait_weights(cluster, 1, 1)
    wait_says(two, "No. db (failed) would stop with n2", command="can-stop")
    split(cluster, 1, 2)
    wait_says(two, "should stop its services, but still runs db (failed).")


@scenario()
def services_left_running(lab):
    """A stopped Pacemaker may have left unmanaged services running."""
    lab.arbiter()
    two = lab.cluster().nodes[2]
    for resources, options, answer in (
        (PLAIN, {"maintenance-mode": "true"}, "unmanaged services may be"),
        (_dummy("a", **{"is-managed": "true"}), {"maintenance-mode": "false"}, "Yes."),
        (_dummy("a", **{"is-managed": "false"}), {}, "unmanaged services may be"),
    ):
        pacemaker.install(two, pacemaker.cib([1, 2], resources, options=options))
        wait_says(two, answer, command="can-stop")
    wait_weight(two, None)


@scenario()
def services_sbd(lab):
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
    check("SBD resets" not in wait_says(two, "no quorum"), "with a disk, SBD tolerates the loss")
