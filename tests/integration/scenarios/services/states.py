# SPDX-License-Identifier: BSD-3-Clause
"""The probe and Pacemaker's real tools, on small state files. No cluster runs."""

import json
import shlex

from lab import pacemaker
from lab.pacemaker import FENCE_DEVICE, PLAIN, PROMOTABLE, dummy, location, meta
from lab.programs import program
from lab.services import PRIORITY
from lab.wait import check_equal

from .. import scenario

GUEST = '<node_state id="b-0" uname="b-0" remote_node="true" in_ccm="true"/>'
INJECT = "crm_simulate -x /run/cib.xml -O /run/cib.xml"
SETTLE = f"{INJECT} -S"
FENCING = {"stonith-enabled": "true"}
DB_AND_WEB = PLAIN + dummy("web")
ORDER = '<rsc_order id="o" first="db" then="web"/>'
COLOCATION = '<rsc_colocation id="c" rsc="web" with-rsc="db" score="INFINITY"/>'
IN_SET = """<rsc_order id="o"><resource_set id="s"><resource_ref id="db"/><resource_ref id="web"/></resource_set>
</rsc_order>"""
DISABLE = "crm_resource -r db --meta -p target-role -v Stopped"


def _probe(host, resources="", ids=(1,), then=(), forecast=None, **more):
    """The probe's answer on n1, after Pacemaker's simulator has started these resources, and then these commands."""
    host.path("etc", "cib.xml").write_text(pacemaker.cib(ids, resources, **more), encoding="ascii")
    simulate = "/usr/sbin/crm_simulate -S --quorum=true -x /etc/corosync/cib.xml -O /run/cib.xml"
    host.run([*simulate.split(), *(f"--node-up=n{i}" for i in ids)], ok=True)
    # The simulator takes a guest node for a member of the cluster.
    host.run(["/usr/bin/sed", "-i", '/<node id="b-0"/d', "/run/cib.xml"], ok=True)
    environment = {"CIB_file": "/run/cib.xml", "QUORATE_NODE_ID": "1"}
    for command in then:
        host.run(shlex.split(f"/usr/sbin/{command}"), env=environment, ok=True)
    if forecast:
        environment["QUORATE_FORECAST"] = forecast
    return json.loads(host.run([program("probe/quorate-services", "ours")], env=environment, ok=True).out)


@scenario()
def services_pacemaker_configurations(lab):
    """Priorities, fence devices and renamed options, in the output of the real crm_mon."""
    host = lab.host("other-name", {})
    template = dummy("t", priority=4).replace("primitive", "template")
    bundle = f"""<bundle id="b"><podman image="i"/><network control-port="3121"/>{dummy("a", priority=2)}</bundle>"""
    for resources, weight in (
        (FENCE_DEVICE, 1),
        (dummy("a") + dummy("b", **{"target-role": "Stopped"}), 1001),
        (dummy("a", priority=3) + dummy("b", priority=-1), 2 * PRIORITY + 2001),
        (dummy("a", priority="INFINITY"), 999999 * PRIORITY + 1001),
        (f'<group id="g">{meta("g", priority=2)}{dummy("a")}{dummy("b", priority=5)}</group>', 7 * PRIORITY + 2001),
        (f'<clone id="c"><group id="g">{meta("g", priority=2)}{dummy("a")}</group></clone>', 2 * PRIORITY + 1001),
        (f'{template}<primitive id="a" template="t"/>', 4 * PRIORITY + 1001),
    ):
        check_equal(_probe(host, resources).get("weight"), weight, resources)
    check_equal(_probe(host, bundle, status=GUEST)["weight"], 2 * PRIORITY + 3001, "a bundle counts for its host")

    for resources, has_device in ((PLAIN, False), (FENCE_DEVICE, True)):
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
    tolerant = dummy("a", **{"allow-unhealthy-nodes": "true"})
    for resources, strategy, then, weight in (
        (dummy("a"), "none", [standby], 0),
        (dummy("a"), "none", [standby, "crm_resource -r a --meta -p is-managed -v false"], 1000),
        (dummy("a"), "none", ["crm_attribute -N n1 -n maintenance -v true"], 1000),
        (dummy("a"), "none", ["crm_attribute -n maintenance-mode -v true"], 1000),
        (dummy("a"), "none", [f"{health} red"], 1001),
        (dummy("a"), "migrate-on-red", [f"{health} yellow"], 1001),
        (dummy("a"), "only-green", [f"{health} yellow"], 0),
        (tolerant + dummy("b"), "migrate-on-red", [f"{health} red"], 1000),
        (tolerant, "migrate-on-red", [f"{health} red", standby], 0),
    ):
        answer = _probe(host, resources, then=then, options={"node-health-strategy": strategy})
        check_equal(answer["weight"], weight, f"{strategy}, {then}")


def _checker(lab, **common):
    """A function that compares the issues with those wanted, which are "NAME[*] CAUSE [NODE]". * is the promoted role."""
    host = lab.host("other-name", {})

    def expect(wanted, resources, *then, **more):
        answer = _probe(host, resources, then=then, **{"ids": (1, 2), **common, **more})
        found = {
            f"{one['name']}{'*' * one['promoted']} {one['cause']} {one.get('node', '')}".strip()
            for one in answer["issues"]
        }
        check_equal((sorted(found), answer.get("forecast_problem")), (wanted, None), f"{resources} {then} {more}")
        check_equal(answer["promotable"], PROMOTABLE in resources, "promotable")

    return expect


def _set(node, name, value):
    return f"crm_attribute -N n{node} -l reboot -n {name} --update={value}"


def _give_up(name, *ids):
    failures = " ".join(f"-i {name}_start_0@n{i}=1" for i in ids)
    return [f"{INJECT} {failures}", *(_set(i, f"fail-count-{name}#start_0", "INFINITY") for i in ids), SETTLE]


def _ban(name, *ids):
    return "".join(location(name, f"n{i}", "-INFINITY") for i in ids)


@scenario()
def states_outages(lab):
    """Services that are down, and fencing that would not work."""
    expect = _checker(lab)
    expect(["db failed", "web unplaced"], DB_AND_WEB, *_give_up("db", 1, 2), constraints=ORDER)
    expect(["db failed"], PLAIN, *_give_up("db", 1, 2), constraints=_ban("db", 3, 4), ids=(1, 2, 3, 4))
    expect(["db blocked n1"], PLAIN, DISABLE, f"{INJECT} -i db_stop_0@n1=1")
    expect(["db unplaced"], PLAIN, _set(1, "standby", "on"), SETTLE, constraints=_ban("db", 2))
    expect(["db* unplaced"], PROMOTABLE)
    expect(["web unplaced"], DB_AND_WEB, DISABLE, SETTLE, constraints=_ban("web", 1, 2))
    expect(["web failed"], DB_AND_WEB, DISABLE, *_give_up("web", 1, 2), constraints=COLOCATION.replace("INFINITY", "5"))
    expect(["db failed"], DB_AND_WEB, DISABLE.replace("db", "web"), *_give_up("db", 1, 2), constraints=IN_SET)
    expect(["db unfenced n1"], PLAIN + FENCE_DEVICE, f"{INJECT} --node-fail n1", options=FENCING)
    expect(["fence fence_device n2"], FENCE_DEVICE, *_give_up("fence", 2), options=FENCING)
    expect(["n2 unfenceable n2"], FENCE_DEVICE.replace("n2", "n2.example"), options=FENCING)


@scenario()
def states_no_outages(lab):
    """Services that are stopped on purpose or in maintenance, and a clone that has lost an instance."""
    expect = _checker(lab)
    for constraints in (ORDER, COLOCATION, IN_SET):
        expect([], DB_AND_WEB, DISABLE, SETTLE, constraints=constraints)
    expect([], f'<group id="g">{DB_AND_WEB}</group>', DISABLE, SETTLE)
    expect([], PROMOTABLE, "crm_resource -r db-clone --meta -p target-role -v Unpromoted")
    expect([], PLAIN, options={"stop-all-resources": "true"})
    expect([], PLAIN, options={"maintenance-mode": "true"})
    expect([], PLAIN, constraints='<rsc_ticket id="t" rsc="db" ticket="site"/>')
    expect([], f'<clone id="c">{PLAIN}</clone>', *_give_up("db", 1))


@scenario()
def states_forecasts(lab):
    """What would be lost with a node."""
    expect = _checker(lab, forecast="shutdown")
    primary, both = _set(1, "master-db", 10), ["db scheduler n1", "web scheduler n1"]
    for question in ("shutdown", "failure"):
        expect(["db* scheduler n1"], PROMOTABLE, primary, _set(2, "master-db", "-INFINITY"), SETTLE, forecast=question)
        expect([], PROMOTABLE, primary, _set(2, "master-db", 5), SETTLE, forecast=question)
    expect(both, DB_AND_WEB, constraints=ORDER + _ban("db", 2) + location("web", "n2", 9))
    expect(["web scheduler n1", "web scheduler n2"], DB_AND_WEB, constraints=COLOCATION.replace("INF", "-INF"))
    expect(["db scheduler n1"], PLAIN, constraints=location("db", "n1", 9), options={"symmetric-cluster": "false"})
    expect(["db scheduler n1"], PLAIN, options={"shutdown-lock": "true"})
    expect([], PLAIN + FENCE_DEVICE, options={**FENCING, "shutdown-lock": "true"}, forecast="failure")
    expect([], PLAIN, _set(1, "shutdown", 0))
    expect([], PLAIN, constraints=_ban("db", 2, 3), ids=(1, 2, 3, 4))
    expect(["db scheduler n1"], PLAIN, *_give_up("db", 4), constraints=_ban("db", 2, 3), ids=(1, 2, 3, 4))
    joining = '<node_state id="3" uname="n3" in_ccm="true" crmd="online" join="pending" expected="down"/>'
    then = [f"cibadmin --modify -o status -X '{joining}'"]
    answer = _probe(lab.host("joined", {}), PLAIN + FENCE_DEVICE, (1, 2, 3), then, "shutdown", options=FENCING)
    check_equal(answer.get("forecast_problem"), "A node has not joined Pacemaker yet.", "while n3 joins")
