# SPDX-License-Identifier: BSD-3-Clause
"""The probe and Pacemaker's real tools, on small state files. No cluster runs, and nothing needs root."""

import time

import pytest

from lab.pacemaker import FENCE_DEVICE, PLAIN, PROMOTABLE, dummy, location, meta
from lab.services import PRIORITY

pytestmark = pytest.mark.ci

GUEST = '<node_state id="b-0" uname="b-0" remote_node="true" in_ccm="true"/>'
INJECT = "crm_simulate -x cib.xml -O cib.xml"
SETTLE = f"{INJECT} -S"
FENCING = {"stonith-enabled": "true"}
DB_AND_WEB = PLAIN + dummy("web")
ORDER = '<rsc_order id="o" first="db" then="web"/>'
COLOCATION = '<rsc_colocation id="c" rsc="web" with-rsc="db" score="INFINITY"/>'
IN_SET = """<rsc_order id="o"><resource_set id="s"><resource_ref id="db"/><resource_ref id="web"/></resource_set>
</rsc_order>"""
DISABLE = "crm_resource -r db --meta -p target-role -v Stopped"
MONITORED = PLAIN.replace("/>", '><operations><op id="m" name="monitor" interval="10s"/></operations></primitive>')
DRBD = PROMOTABLE.replace('provider="pacemaker" type="Stateful"', 'provider="linbit" type="drbd"')
KDUMP = FENCE_DEVICE.replace("fence_lab", "fence_kdump")
SCHEDULE = """<rsc_location id="l" rsc="db"><rule id="r" score="-INFINITY"><date_expression id="d"
operation="date_spec"><date_spec id="s" years="2000-2999"/></date_expression></rule></rsc_location>"""


def _set(node, name, value):
    return f"crm_attribute -N n{node} -l reboot -n {name} --update={value}"


def _give_up(name, *ids):
    failures = " ".join(f"-i {name}_start_0@n{i}=1" for i in ids)
    return [f"{INJECT} {failures}", *(_set(i, f"fail-count-{name}#start_0", "INFINITY") for i in ids), SETTLE]


def _has_failed(count, when="NOW"):
    """db has been restarted on n1."""
    return [_set(1, "fail-count-db#monitor_10000", count), _set(1, "last-failure-db#monitor_10000", when)]


def _ban(name, *ids):
    return "".join(location(name, f"n{i}", "-INFINITY") for i in ids)


def _cases(**named):
    return pytest.mark.parametrize("case", named.values(), ids=named.keys())


# ---- weights and options ----

_UNIQUE = meta("c", **{"globally-unique": "true"})
_TEMPLATE = dummy("t", priority=4).replace("primitive", "template")


@_cases(
    fence_device=(FENCE_DEVICE, 1),
    disabled=(dummy("a") + dummy("b", **{"target-role": "Stopped"}), 1001),
    priorities=(dummy("a", priority=3) + dummy("b", priority=-1), 2 * PRIORITY + 2001),
    infinite=(dummy("a", priority="INFINITY"), 999999 * PRIORITY + 1001),
    group=(f'<group id="g">{meta("g", priority=2)}{dummy("a")}{dummy("b", priority=5)}</group>', 7 * PRIORITY + 2001),
    clone=(f'<clone id="c"><group id="g">{meta("g", priority=2)}{dummy("a")}</group></clone>', 2 * PRIORITY + 1001),
    template=(f'{_TEMPLATE}<primitive id="a" template="t"/>', 4 * PRIORITY + 1001),
    template_in_unique_clone=(
        f'{_TEMPLATE}<clone id="c">{_UNIQUE}<primitive id="a" template="t"/></clone>',
        4 * PRIORITY + 1001,
    ),
)
def test_running_resources_determine_the_weight(probe, case):
    assert probe(case[0]).get("weight") == case[1]


def test_bundle_counts_for_its_host(probe):
    bundle = f"""<bundle id="b"><podman image="i"/><network control-port="3121"/>{dummy("a", priority=2)}</bundle>"""
    answer = probe(bundle, status=GUEST)
    assert answer["weight"] == 2 * PRIORITY + 3001
    assert not [one for one in answer["services"] if one.get("remote")]


def _ask_with_remote_node(probe, *then):
    """web runs on the remote node r1, whose connection is on n1. db is tied to n2."""
    resources = '<primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>' + DB_AND_WEB + FENCE_DEVICE
    places = location("r1", "n1", 9) + location("web", "r1", 9) + _ban("db", 1) + location("db", "r1", "-INFINITY")
    status = GUEST.replace("b-0", "r1")
    return probe(resources, (1, 2), then, "shutdown", constraints=places, status=status, options=FENCING)


def test_service_on_a_remote_node_is_marked_and_has_no_weight(probe):
    answer = _ask_with_remote_node(probe)
    assert [one["name"] for one in answer["services"] if one.get("remote")] == ["web"]
    assert answer["weight"] == 1001
    assert [(one["name"], one["node"]) for one in answer["issues"]] == [("db", "n2")]


def test_other_services_keep_their_forecast_while_a_remote_node_is_unclean(probe):
    answer = _ask_with_remote_node(probe, f"{INJECT} -i r1_monitor_30000@n1=1")
    assert ("db", "scheduler") in [(one["name"], one["cause"]) for one in answer["issues"]]


_GROUP = f'<group id="g">{dummy("a")}{dummy("b", **{"target-role": "Stopped"})}</group>'
_DISABLED = meta("c", **{"target-role": "Stopped"})


@_cases(
    nothing=("", {}),
    fence_device=(FENCE_DEVICE, {"fence": ""}),
    group=(_GROUP, {"g": "", "a": "g", "b": "g"}),
    cloned_group=(f'<clone id="c">{_GROUP}</clone>', {"c": "", "g": "c", "a": "g", "b": "g"}),
    disabled_clone=(f'<clone id="c">{_DISABLED}{_GROUP}</clone>', {"c": "", "g": "c", "a": "g", "b": "g"}),
    unique_clone=(f'<clone id="c">{_UNIQUE}{dummy("a")}</clone>', {"c": "", "a": "c", "a:0": "a"}),
    bundle=('<bundle id="b"><podman image="i"/></bundle>', {"b": "", "b-podman-0": "b"}),
)
def test_each_configured_name_has_its_parent(probe, case):
    assert probe(case[0]).get("configured") == case[1]


_STANDBY, _HEALTH = "crm_attribute -N n1 -n standby -v on", "crm_attribute -N n1 -n #health-disk -v"
_TOLERANT = dummy("a", **{"allow-unhealthy-nodes": "true"})


@_cases(
    standby=(dummy("a"), "none", [_STANDBY], 0, "standby"),
    unmanaged=(dummy("a"), "none", [_STANDBY, "crm_resource -r a --meta -p is-managed -v false"], 1000, "standby"),
    node_maintenance=(dummy("a"), "none", ["crm_attribute -N n1 -n maintenance -v true"], 1000, "maintenance"),
    maintenance=(dummy("a"), "none", ["crm_attribute -n maintenance-mode -v true"], 1000, "maintenance"),
    health_ignored=(dummy("a"), "none", [f"{_HEALTH} red"], 1001, None),
    yellow=(dummy("a"), "migrate-on-red", [f"{_HEALTH} yellow"], 1001, None),
    only_green=(dummy("a"), "only-green", [f"{_HEALTH} yellow"], 0, None),
    tolerant=(_TOLERANT + dummy("b"), "migrate-on-red", [f"{_HEALTH} red"], 1000, None),
    tolerant_in_standby=(_TOLERANT, "migrate-on-red", [f"{_HEALTH} red", _STANDBY], 0, "standby"),
)
def test_unavailable_node_weighs_only_the_services_that_stay(probe, case):
    """On a node that cannot take services, those count that Pacemaker leaves there."""
    resources, strategy, then, weight, reason = case
    answer = probe(resources, then=then, options={"node-health-strategy": strategy})
    assert (answer["weight"], answer["nodes"][0].get("reason")) == (weight, reason)
    assert answer["maintenance"] == ("maintenance-mode" in then[0])


@_cases(standby=(_STANDBY, False), down=(f"{INJECT} --node-down n1", True))
def test_only_a_node_that_has_left_is_offline(probe, case):
    assert [one["offline"] for one in probe(PLAIN, (1, 2), [case[0]])["nodes"]] == [case[1], False]


@_cases(none=(PLAIN, False), real=(FENCE_DEVICE, True), kdump=(KDUMP, False))
def test_probe_reports_whether_there_is_a_fence_device(probe, case):
    assert probe(case[0])["fencing"]["device"] == case[1]


def _role(owner, role, rule=""):
    return meta(owner, **{"target-role": role}).replace("<nvpair", f"{rule}<nvpair")


def _fence_with(attributes):
    return FENCE_DEVICE.replace("</primitive>", f"{attributes}</primitive>")


_ALL_OFF = f"cibadmin --create -o configuration -X '<rsc_defaults>{_role('all', 'Stopped')}</rsc_defaults>'"
_PAST = '<rule id="r" score="0"><date_expression id="d" operation="lt" end="2001-01-01"/></rule>'
_TEMPLATE_OFF = f'<template id="t" class="stonith" type="fence_lab">{_role("t", "Stopped")}</template>'


@_cases(
    as_pcs_writes_it=(_fence_with(_role("fence", "Stopped")), [], False),
    lower_case=(_fence_with(_role("fence", "stopped")), [], False),
    by_default=(FENCE_DEVICE, [_ALL_OFF], False),
    by_template=(_TEMPLATE_OFF + '<primitive id="fence" template="t"/>', [], False),
    in_clone=(f'<clone id="c">{_role("c", "STOPPED")}{FENCE_DEVICE}</clone>', [], False),
    against_the_default=(_fence_with(_role("fence", "Started")), [_ALL_OFF], True),
    by_an_expired_rule=(_fence_with(_role("fence", "Stopped", _PAST)), [], True),
)
def test_pacemaker_decides_whether_a_fence_device_is_disabled(probe, case):
    assert probe(case[0], then=case[1])["fencing"]["device"] == case[2]


@pytest.mark.parametrize(
    "version,enabled,wait_s",
    [("2.1.5-a3f", False, 60), ("3.0.1", False, 60), ("3.0.2-1", True, 10), ("3.0.10", True, 10)],
)
def test_fencing_options_are_read_by_the_names_of_the_running_version(probe, version, enabled, wait_s):
    both = {"fencing-enabled": "true", "stonith-watchdog-timeout": "1min", "fencing-watchdog-timeout": "10s"}
    answer = probe(options={**both, "dc-version": version, "no-quorum-policy": "suicide"})
    assert answer["fencing"] == {"enabled": enabled, "device": True, "wait_s": wait_s, "new_names": enabled}
    assert answer["without_quorum"] == ("fence" if enabled else "stop")


# ---- DRBD without a promotable resource ----


def _parameter(value, element="instance_attributes"):
    return f'<{element} id="set"><nvpair id="pair" name="device" value="{value}"/></{element}>'


def _mount(content, element="primitive", name="fs"):
    return f'<{element} id="{name}" class="ocf" provider="heartbeat" type="Filesystem">{content}</{element}>'


_DEVICE = _parameter("/dev/drbd0")
_UNUSED_TEMPLATE = _mount(_DEVICE, "template", "t")
_BUNDLE = '<bundle id="b"><docker image="i"/><network control-port="3121"/>{}</bundle>'


@_cases(
    minor=_mount(_DEVICE),
    partition=_mount(_parameter("/dev/drbd1000p1")),
    named=_mount(_parameter("/dev/drbd_mysql")),
    by_resource=_mount(_parameter("/dev/drbd/by-res/mysql/0")),
    by_disk=_mount(_parameter("/dev/drbd/by-disk/sdb1")),
    iscsi=_mount(_DEVICE.replace("device", "path")).replace("Filesystem", "iSCSILogicalUnit"),
    disabled=_mount(_DEVICE + meta("fs", **{"target-role": "Stopped"})),
    group=f'<group id="g">{_mount(_DEVICE)}{PLAIN}</group>',
    inherited=f'<group id="g">{_DEVICE}{_mount("")}</group>',
    clone=f'<clone id="c">{_mount(_DEVICE)}</clone>',
    bundle=_BUNDLE.format(_mount(_DEVICE)),
    template=_UNUSED_TEMPLATE + '<primitive id="fs" template="t"/>',
    reference_to_set=_UNUSED_TEMPLATE + _mount('<instance_attributes id-ref="set"/>'),
    reference_to_pair=_UNUSED_TEMPLATE
    + _mount('<instance_attributes id="s"><nvpair id-ref="pair"/></instance_attributes>'),
    attributes='<clone id="c"><primitive id="a" class="ocf" provider="linbit" type="drbd-attr"/></clone>',
)
def test_service_on_drbd_is_replicated_data(probe, case):
    answer = probe(case)
    assert (answer["promotable"], answer.get("node_storage")) == (True, "DRBD")


@_cases(
    disk=_mount(_parameter("/dev/sdb1")),
    backing_volume=_mount(_parameter("/dev/drbdpool/data")),
    other_path=_mount(_parameter("/srv/dev/drbd0")),
    sentence=_mount(_parameter("moved from /dev/drbd0")),
    meta_attribute=_mount(_parameter("/dev/drbd0", "meta_attributes")),
    description=PLAIN.replace("/>", ' description="/dev/drbd0"/>'),
    operation=_mount(f'<operations><op id="m" name="monitor" interval="10s">{_DEVICE}</op></operations>'),
    unused_template=_UNUSED_TEMPLATE + PLAIN,
    fence_device=f'<primitive id="f" class="stonith" type="fence_scsi">{_DEVICE}</primitive>',
)
def test_mention_of_drbd_is_no_replicated_data(probe, case):
    answer = probe(case)
    assert (answer["promotable"], answer.get("node_storage")) == (False, None)


def test_drbd_under_its_own_agent_is_judged_by_its_instances(probe):
    answer = probe(DRBD + _mount(_DEVICE))
    assert (answer["promotable"], answer.get("node_storage")) == (True, None)


# ---- issues ----


def _case(wanted, resources, *then, **more):
    """The issues that are wanted have the form "NAME[*] CAUSE [NODE]". * is the promoted role."""
    return wanted, {"resources": resources, "then": then, "ids": (1, 2), **more}


def _check(probe, case, **common):
    wanted, arguments = case
    answer = probe(**{**common, **arguments})
    found = [f"{one['name']}{'*' * one['promoted']} {one['cause']} {one.get('node', '')}" for one in answer["issues"]]
    assert (sorted(map(str.strip, found)), answer.get("forecast_problem")) == (wanted, None)
    assert answer["promotable"] == ("promotable" in arguments["resources"])


@_cases(
    failed=_case(["db failed", "web unplaced"], DB_AND_WEB, *_give_up("db", 1, 2), constraints=ORDER),
    of_four=_case(["db failed"], PLAIN, *_give_up("db", 1, 2), constraints=_ban("db", 3, 4), ids=(1, 2, 3, 4)),
    blocked=_case(["db blocked n1"], PLAIN, DISABLE, f"{INJECT} -i db_stop_0@n1=1"),
    standby=_case(["db unplaced"], PLAIN, _set(1, "standby", "on"), SETTLE, constraints=_ban("db", 2)),
    no_primary=_case(["db* unplaced"], PROMOTABLE),
    independent=_case(["web unplaced"], DB_AND_WEB, DISABLE, SETTLE, constraints=_ban("web", 1, 2)),
    advisory=_case(
        ["web failed"], DB_AND_WEB, DISABLE, *_give_up("web", 1, 2), constraints=COLOCATION.replace("INFINITY", "5")
    ),
    in_set=_case(["db failed"], DB_AND_WEB, DISABLE.replace("db", "web"), *_give_up("db", 1, 2), constraints=IN_SET),
    unfenced=_case(["db unfenced n1"], PLAIN + FENCE_DEVICE, f"{INJECT} --node-fail n1", options=FENCING),
    fence_device=_case(["fence fence_device n2"], FENCE_DEVICE, *_give_up("fence", 2), options=FENCING),
    unique_fence_device=_case(
        ["fence fence_device n2"],
        f'<clone id="c">{_UNIQUE}{FENCE_DEVICE}</clone>',
        *_give_up("fence:1", 2),
        options=FENCING,
    ),
    disabled_fence_device=_case(
        ["n2 unfenceable n2"],
        _fence_with(_role("fence", "stopped")) + FENCE_DEVICE.replace('"fence', '"other').replace(" n2", ""),
        options=FENCING,
    ),
    unfenceable=_case(["n2 unfenceable n2"], FENCE_DEVICE.replace("n2", "n2.example"), options=FENCING),
)
def test_abandoned_services_and_broken_fencing_are_issues(probe, case):
    """Services that Pacemaker has given up, and fencing that would not work."""
    _check(probe, case)


@_cases(two=(1, 2), four=(1, 2, 3, 4))
def test_service_on_an_unclean_node_is_down_even_if_corosync_is_back_there(probe, case):
    booted = '<node_state id="1" in_ccm="true" crmd="offline" join="down" expected="member"/>'
    answer = probe(PLAIN + FENCE_DEVICE, case, [f"cibadmin --modify -o status -X '{booted}'"], options=FENCING)
    assert [(one["cause"], one["node"]) for one in answer["issues"] if one["name"] == "db"] == [("unfenced", "n1")]
    assert (answer["services"][0]["unmonitored"], answer["weight"]) == (True, 0)


_PENDING_START = """cibadmin --modify -o status -X
'<lrm_rsc_op id="db_last_0" call-id="-1" op-status="-1" rc-code="193"/>'"""


@_cases(
    being_started=_case(["db starting"], PLAIN, _PENDING_START, ids=(1,)),
    just_restarted=_case([], MONITORED, *_has_failed(1)),
    dies_after_each_start=_case(["db fails_often n1"], MONITORED, *_has_failed(3)),
    moved_after_failed_start=_case(["db banned n1"], PLAIN, *_give_up("db", 1)),
    one_instance=_case(["db banned n1"], f'<clone id="c">{PLAIN}</clone>', *_give_up("db", 1)),
    failed_long_ago=_case([], MONITORED, *_has_failed(3, 1000000000)),
)
def test_pending_services_are_reported_with_their_cause(probe, case):
    _check(probe, case)


@_cases(
    order=_case([], DB_AND_WEB, DISABLE, SETTLE, constraints=ORDER),
    colocation=_case([], DB_AND_WEB, DISABLE, SETTLE, constraints=COLOCATION),
    group=_case([], f'<group id="g">{DB_AND_WEB}</group>', DISABLE, SETTLE),
    unpromoted=_case([], PROMOTABLE, "crm_resource -r db-clone --meta -p target-role -v Unpromoted"),
    stop_all=_case([], PLAIN, options={"stop-all-resources": "true"}),
)
def test_disabled_services_are_no_issue(probe, case):
    """What the administrator has disabled, and what plainly needs that."""
    _check(probe, case)


@_cases(
    in_set=_case(["web maybe_intended"], DB_AND_WEB, DISABLE, SETTLE, constraints=IN_SET),
    maintenance=_case(["db maybe_intended"], PLAIN, options={"maintenance-mode": "true"}),
    ticket=_case(["db maybe_intended"], PLAIN, constraints='<rsc_ticket id="t" rsc="db" ticket="site"/>'),
    schedule=_case(["db maybe_intended", "web maybe_intended"], DB_AND_WEB, constraints=SCHEDULE + ORDER),
    unmanaged=_case(["db unmanaged"], PLAIN, "crm_resource -r db --meta -p is-managed -v false"),
    in_maintenance=_case(["db unmanaged"], PLAIN, "crm_resource -r db --meta -p maintenance -v true"),
    unmanaged_and_stopped=_case(["db maybe_intended", "db unmanaged"], dummy("db", **{"is-managed": "false"})),
)
def test_guess_never_removes_an_issue(probe, case):
    """A guess never removes an issue."""
    _check(probe, case)


def _scores(first, second):
    return _set(1, "master-db", first), _set(2, "master-db", second), SETTLE


@pytest.mark.parametrize("question", ["shutdown", "failure"])
@_cases(
    banned=_case(["db* replica n1"], PROMOTABLE, *_scores(10, "-INFINITY")),
    single_instance=_case(
        ["db* maybe_score n1", "web maybe_score n1"],
        PROMOTABLE.replace("<nvpair", '<nvpair id="max" name="clone-max" value="1"/><nvpair') + dummy("web"),
        _set(1, "master-db", 10),
        SETTLE,
        constraints=COLOCATION.replace('"db"', '"db-clone" with-rsc-role="Promoted"'),
    ),
    low_score=_case([], PROMOTABLE, *_scores(10, 5)),
    drbd_resynchronises=_case(["db* replica n1"], DRBD, *_scores(10000, 10)),
    drbd_disconnected=_case(["db* replica n1"], DRBD, *_scores(10000, 1000)),
    drbd_up_to_date=_case([], DRBD, *_scores(10000, 10000)),
)
def test_forecast_says_whether_a_replica_would_be_promoted(probe, case, question):
    _check(probe, case, forecast=question)


_FOLLOWER = COLOCATION.replace('"db"', '"db-clone" with-rsc-role="Promoted"')
_HANDLER = """<rsc_location id="drbd-fence-by-handler-r0-db-clone" rsc="db-clone"><rule id="r" role="Master"
score="-INFINITY"><expression id="e" attribute="#uname" operation="ne" value="n1"/></rule></rsc_location>"""
_OWN_SCORES = """<template id="t" class="ocf" provider="linbit" type="drbd"><instance_attributes id="i">
<nvpair id="a" name="adjust_master_score" value="0 1 50 100"/></instance_attributes></template>"""
_DERIVED_DRBD = _OWN_SCORES + PROMOTABLE.replace('class="ocf" provider="pacemaker" type="Stateful"', 'template="t"')


@_cases(
    follower=_case(["db* replica n1"], DRBD + dummy("web"), *_scores(10000, 1000), constraints=_FOLLOWER),
    unrelated=_case(
        ["db* replica n1", "web scheduler n1"], DRBD + dummy("web"), *_scores(10000, 1000), constraints=_ban("web", 2)
    ),
    outdated_without_score=_case(["db* replica n1"], DRBD, _set(1, "master-db", 10000), SETTLE),
    own_scores_connected=_case([], _DERIVED_DRBD, *_scores(100, 100)),
    own_scores_disconnected=_case(["db* replica n1"], _DERIVED_DRBD, *_scores(100, 50)),
    permanent_score=_case(
        ["db* replica n1"],
        PROMOTABLE,
        _set(1, "master-db", 1001),
        "crm_attribute -N n2 -n master-db --update=-1000",
        SETTLE,
    ),
    one_good_of_four=_case([], DRBD, *_scores(10000, 1000), _set(4, "master-db", 10000), ids=(1, 2, 3, 4)),
    none_good_of_four=_case(["db* replica n1"], DRBD, *_scores(10000, 1000), ids=(1, 2, 3, 4)),
)
def test_bad_replica_is_reported_once_for_its_resource(probe, case):
    _check(probe, case, forecast="shutdown")


@_cases(disconnected=1000, left_over=10000)
def test_constraint_of_the_drbd_fence_handler_is_named(probe, case):
    answer = probe(DRBD + dummy("web"), (1, 2), _scores(10000, case), "shutdown", constraints=_HANDLER + _FOLLOWER)
    found = [(one["name"], one["cause"], one["constraint"]) for one in answer["issues"]]
    assert found == [("db", "replica", "drbd-fence-by-handler-r0-db-clone")]


@_cases(
    plain_clone=(f'<clone id="c">{PLAIN}</clone>', [], False),
    promoted=(PROMOTABLE, _scores(10, 5), True),
    drbd=(DRBD, _scores(10000, 10000), True),
    no_primary=(PROMOTABLE, ["crm_resource -r db-clone --meta -p target-role -v Unpromoted"], True),
    group=(f'<clone id="c">{meta("c", promotable="true")}<group id="g">{PLAIN}</group></clone>', [], True),
)
def test_instances_of_a_promotable_resource_are_marked_in_either_role(probe, case):
    resources, then, is_promotable = case
    instances = probe(resources, ids=(1, 2), then=then)["services"]
    assert [one.get("promotable", False) for one in instances] == [is_promotable] * 2


@_cases(standby=([_set(1, "standby", "on"), SETTLE], "unplaced"), failed=(_give_up("db", 1), "failed"))
def test_issue_of_a_clone_that_runs_nowhere_says_that_it_is_promotable(probe, case):
    answer = probe(PROMOTABLE + dummy("web"), constraints=_ban("web", 1), then=case[0])
    issues = {one["name"]: one for one in answer["issues"]}
    assert answer["services"] == [] and "promotable" not in issues["web"]
    assert issues["db"] == {"name": "db", "cause": case[1], "promoted": False, "promotable": True}


@_cases(
    ordered=_case(
        ["db scheduler n1", "web scheduler n1"],
        DB_AND_WEB,
        constraints=ORDER + _ban("db", 2) + location("web", "n2", 9),
    ),
    apart=_case(["web scheduler n1", "web scheduler n2"], DB_AND_WEB, constraints=COLOCATION.replace("INF", "-INF")),
    opt_in=_case(["db scheduler n1"], PLAIN, constraints=location("db", "n1", 9), options={"symmetric-cluster": "no"}),
    locked=_case(["db scheduler n1"], PLAIN, options={"shutdown-lock": "true"}),
    crash_of_locked=_case([], PLAIN + FENCE_DEVICE, options={**FENCING, "shutdown-lock": "true"}, forecast="failure"),
    old_request=_case([], PLAIN, _set(1, "shutdown", 0)),
    one_of_four=_case([], PLAIN, constraints=_ban("db", 2, 3), ids=(1, 2, 3, 4)),
    none_of_four=_case(
        ["db banned n4", "db scheduler n1"], PLAIN, *_give_up("db", 4), constraints=_ban("db", 2, 3), ids=(1, 2, 3, 4)
    ),
)
def test_forecast_names_what_a_shutdown_would_lose(probe, case):
    """What would be lost with a node."""
    _check(probe, case, forecast="shutdown")


@_cases(east=("JST-9", ["db scheduler n1"]), utc=("UTC0", []), west=("PST8", []))
def test_forecast_evaluates_rules_in_the_hosts_time_zone(probe, case):
    """db is banned from n2 for this hour and the next, by the clocks at UTC+9."""
    rules = "".join(
        f"""<rsc_location id="l{i}" rsc="db"><rule id="r{i}" score="-INFINITY">
        <expression id="e{i}" attribute="#uname" operation="eq" value="n2"/>
        <date_expression id="d{i}" operation="date_spec">
        <date_spec id="s{i}" hours="{(time.gmtime().tm_hour + i) % 24}"/></date_expression></rule></rsc_location>"""
        for i in (9, 10)
    )
    _check(probe, _case(case[1], PLAIN, constraints=rules), forecast="shutdown", zone=case[0])


_BOTH_LOSSES = ["db scheduler n1", "web scheduler n2"]


@_cases(
    own_node=_case(["db scheduler n1"], DB_AND_WEB, about="1"),
    other_node=_case(["web scheduler n2"], DB_AND_WEB, about="2"),
    idle_node=_case([], DB_AND_WEB, about="4", ids=(1, 2, 3, 4)),
    unknown_node=_case(_BOTH_LOSSES, DB_AND_WEB, about="7"),
    offline_node=_case(_BOTH_LOSSES, DB_AND_WEB, f"{SETTLE} --node-down=n3", about="3", ids=(1, 2, 3)),
    for_the_status=_case(_BOTH_LOSSES, DB_AND_WEB, about="2", forecast="failure"),
    for_the_doctor=_case(_BOTH_LOSSES, DB_AND_WEB, about="2", forecast="doctor"),
)
def test_only_the_forecast_for_the_shutdown_of_a_known_node_skips_the_others(probe, case):
    _check(probe, case, forecast="shutdown", constraints=_ban("db", 2, 3, 4) + _ban("web", 1, 3, 4))


def _forget(node):
    return f"cibadmin --delete --xpath //node_state[@id={node}]/lrm"


def _set_state(node, crmd, join):
    state = f'<node_state id="{node}" in_ccm="true" crmd="{crmd}" join="{join}" expected="down"/>'
    return f"cibadmin --modify -o status -X '{state}'"


@_cases(
    stopped=([_set_state(3, "offline", "down")], FENCING, False),
    unseen=([_set_state(3, "offline", "down"), _forget(3)], FENCING, True),
    joining=([_set_state(3, "online", "pending"), _forget(3)], FENCING, True),
    without_fencing=([_set_state(3, "offline", "down"), _forget(3)], {}, False),
)
@pytest.mark.parametrize("ran_on", ["n1", "n3"])
def test_node_is_pending_only_if_the_scheduler_waits_for_it(probe, case, ran_on):
    """db is to start on n1. n3 has either run it, or only probed it."""
    leave, options, blocks = case
    then = [DISABLE, SETTLE, *leave, DISABLE.replace("Stopped", "Started"), SETTLE]
    more = {"constraints": location("db", ran_on, 9), "options": options}
    answer = probe(PLAIN + FENCE_DEVICE, (1, 2, 3), then, "shutdown", **more)
    assert (answer["services"] == []) == blocks, "the scheduler does something else"
    assert [node["pending"] for node in answer["nodes"]] == [False, False, blocks]
    assert answer["nodes"][2].get("reason") == (None if blocks else "stopped")
    assert answer.get("forecast_problem") == ("A node has not joined Pacemaker yet." if blocks else None)


# ---- instances and failures ----


def _with_operations(resource, operations):
    return resource.replace('"Stateful"/>', '"Stateful"></primitive>').replace(
        "</primitive>", f"<operations>{operations}</operations></primitive>"
    )


def test_failure_is_listed_with_its_time(probe):
    failures = probe(MONITORED, then=_has_failed(1, 1700000000))["failures"]
    assert failures == [{"name": "db", "node": "n1", "time": 1700000000, "start": False}]


_THEN = 1700000000


def _monitor_returns(code, when=_THEN):
    result = f'<lrm_rsc_op id="db_monitor_10000" rc-code="{code}" last-rc-change="{when}"/>'
    return f"cibadmin --modify -o status -X '{result}'"


@_cases(
    never_counted=([_monitor_returns(7)], [_THEN]),
    counted_a_second_later=([_monitor_returns(7), *_has_failed(1, _THEN + 1)], [_THEN]),
    only_an_earlier_one_counted=([_monitor_returns(7), *_has_failed(1, _THEN - 20)], [_THEN]),
    later_one_counted=([_monitor_returns(7), *_has_failed(2, _THEN + 60)], [_THEN + 60]),
    stop_fails_too=(
        [_monitor_returns(7), f"{INJECT} -i db_stop_0@n1=1", _set(1, "last-failure-db#stop_0", _THEN + 9)],
        [_THEN + 9],
    ),
    wrong_role=([_monitor_returns(8)], [_THEN]),
    degraded=([_monitor_returns(190)], []),
    expired=([_monitor_returns(7), "crm_resource -r db --meta -p failure-timeout -v 60"], []),
)
def test_failed_monitor_has_one_time_whether_or_not_it_was_counted(probe, case):
    failures = probe(MONITORED + dummy("d"), then=case[0])["failures"]
    assert [(one["name"], one["time"]) for one in failures] == [("db", when) for when in case[1]]


@_cases(east="JST-9", half_hour_west="NST3:30", summer="AEST-10AEDT,M10.1.0,M4.1.0")
def test_time_of_a_failure_does_not_depend_on_the_time_zone(probe, case):
    for then in ([_monitor_returns(7)], _has_failed(1, _THEN)):
        assert [one["time"] for one in probe(MONITORED, then=then, zone=case)["failures"]] == [_THEN]


def test_success_id_changes_only_with_a_new_successful_result(probe):
    def success_id(*then):
        date_start = f"""cibadmin --modify -o status -X '<lrm_rsc_op id="db_last_0" last-rc-change="{_THEN}"/>'"""
        return probe(MONITORED, then=[date_start, *then])["services"][0]["success_id"]

    first = success_id(_monitor_returns(0))
    assert success_id(_monitor_returns(0), f"{INJECT} -i db_monitor_10000@n1=7") == first
    assert success_id(_monitor_returns(0, _THEN + 20)) != first


@_cases(ignore=("ignore", True), restart=("restart", None))
def test_failure_that_pacemaker_ignores_is_marked(probe, case):
    answer = probe(MONITORED.replace('"10s"', f'"10s" on-fail="{case[0]}"'), then=[_monitor_returns(7)])
    assert [one.get("ignored") for one in answer["failures"]] == [case[1]]


def test_failure_by_a_hung_monitor_has_its_timeout(probe):
    time_out = """cibadmin --modify -o status -X '<lrm_rsc_op id="db_monitor_10000" op-status="2" rc-code="1"/>'"""
    answer = probe(MONITORED.replace('"10s"', '"10s" timeout="45s"'), then=[time_out, *_has_failed(1)])
    assert answer["failures"][0]["timeout_s"] == 45


def test_each_instance_has_the_shortest_monitor_of_its_role(probe):
    monitors = """<op id="a" name="monitor" interval="7s"/><op id="b" name="monitor" interval="2min" role="Promoted"/>
    <op id="c" name="monitor" interval="PT1H" role="Promoted"/>"""
    answer = probe(_with_operations(PROMOTABLE, monitors), ids=(1, 2), then=_scores(10, 5))
    assert {one["node"]: one["monitor_s"] for one in answer["services"]} == {"n1": 120, "n2": 7}


_SLOW_START = '<op id="s" name="start" interval="0" timeout="5min"/>'
_SLOW_TEMPLATE = _with_operations(dummy("t"), _SLOW_START).replace("primitive", "template")


@_cases(
    default=(PLAIN, [], 20),
    own=(_with_operations(dummy("db"), _SLOW_START), [], 300),
    template=(f'{_SLOW_TEMPLATE}<primitive id="db" template="t"/>', [], 300),
    op_defaults=(PLAIN, ["crm_attribute -N n1 -t op_defaults -n timeout -v 90s"], 90),
)
def test_start_in_flight_has_its_timeout(probe, case):
    resources, then, timeout_s = case
    (instance,) = probe(resources, then=[*then, _PENDING_START])["services"]
    assert (instance["action"], instance["timeout_s"]) == ("start", timeout_s)


@_cases(
    order=(DB_AND_WEB, ORDER, "db"),
    group=(f'<group id="g">{DB_AND_WEB}</group>', "", "db"),
    in_set=(DB_AND_WEB, IN_SET, "db"),
    unrelated=(DB_AND_WEB, "", None),
)
def test_only_a_dependent_service_waits_for_a_start(probe, case):
    resources, constraints, awaited = case
    answer = probe(resources, then=[f"{INJECT} -i web_stop_0@n1=0", _PENDING_START], constraints=constraints)
    assert {one["name"]: one.get("waits_for") for one in answer["issues"]} == {"db": "db", "web": awaited}


def test_promotion_in_flight_counts_for_the_weight_but_not_for_the_state(probe):
    answer = probe(PROMOTABLE, then=[_set(1, "master-db", 10), SETTLE, _PENDING_START])
    assert answer["weight"] == 10000001
    assert [(one["action"], one["promoted"]) for one in answer["services"]] == [("promote", False)]
    assert [(one["cause"], one["promoted"]) for one in answer["issues"]] == [("starting", True)]


def _in_flight(action, since=2000000000):
    """Returns the command that replaces the last operation of db on n1 with a pending one."""
    attributes = f'operation="{action}" operation_key="db_{action}_0" last-rc-change="{since}"'
    path = "//node_state[@uname='n1']//lrm_rsc_op[@id='db_last_0']"
    return _PENDING_START.replace("-o status", f'--xpath "{path}"').replace("call-id", f"{attributes} call-id")


_PRIMARY_MONITOR = _with_operations(PROMOTABLE, '<op id="m" name="monitor" interval="9s" role="Promoted"/>')
_EXPIRE = "crm_attribute -N n1 -t rsc_defaults -n failure-timeout -v 30"


@_cases(start="start", promote="promote", stop="stop")
def test_old_monitor_result_does_not_make_a_busy_instance_promoted(probe, case):
    answer = probe(_PRIMARY_MONITOR, then=[_set(1, "master-db", 10), SETTLE, _EXPIRE, _in_flight(case, since=_THEN)])
    assert [(one.get("action"), one["promoted"]) for one in answer["services"]] == [(case, False)]


def _expired_failure(action, call=99):
    """Returns the command that replaces the last operation of db on n1 with a failure that has expired."""
    result = f'call-id="{call}" op-status="0" rc-code="1"'
    return _in_flight(action, since=_THEN).replace('call-id="-1" op-status="-1" rc-code="193"', result)


@_cases(
    plain=(MONITORED, "start"),
    primary=(_PRIMARY_MONITOR, "start"),
    promotion=(_PRIMARY_MONITOR, "promote"),
    demotion=(_PRIMARY_MONITOR, "demote"),
    stop=(MONITORED, "stop"),
)
def test_old_monitor_result_does_not_hide_a_failed_action(probe, case):
    resources, action = case
    maintenance = "crm_attribute -n maintenance-mode -v true"
    answer = probe(resources, then=[_set(1, "master-db", 10), SETTLE, _EXPIRE, maintenance, _expired_failure(action)])
    assert ([one["failed"] for one in answer["services"]], answer["weight"]) == ([True], 0)
    assert [one["cause"] for one in answer["issues"]] == ["maybe_intended"]


def test_failed_action_concerns_only_its_own_instance(probe):
    answer = probe(
        f'<clone id="c">{MONITORED}</clone>' + dummy("web"), (1, 2, 3, 4), [_EXPIRE, _expired_failure("start")]
    )
    assert [(one["name"], one["node"]) for one in answer["services"] if one["failed"]] == [("db", "n1")]


@_cases(
    newer_monitor=[_expired_failure("start", call=1)],
    retry=[f"{INJECT} -i db_start_0@n1=1", f"{INJECT} -i db_stop_0@n1=0", f"{INJECT} -i db_start_0@n1=0"],
)
def test_later_success_overrides_a_failed_action(probe, case):
    assert [one["failed"] for one in probe(MONITORED, then=[_EXPIRE, *case])["services"]] == [False]


def _recorded(node, *operations):
    """Returns the command that sets db's history on a node. An operation is (ID, action, interval, call, result).

    This reproduces what a running Pacemaker 2.1.5 has written, where its simulator would write something else."""
    history = ""
    for name, action, ms, call, result in operations:
        status, order = (-1, 99) if call == -1 else (0, call)
        expected = 7 if (action, ms) == ("monitor", 0) else 0
        key = f"1:{order}:{expected}:{'0' * 36}"
        history += f"""<lrm_rsc_op id="db_{name}_{ms}" operation_key="db_{action}_{ms}" operation="{action}"
        call-id="{call}" rc-code="{result}" op-status="{status}" interval="{ms}" last-rc-change="{_THEN + order}"
        transition-key="{key}" transition-magic="{status}:{result};{key}" on_node="n{node}"
        migrate_source="n1" migrate_target="n2"/>"""
    resource = f'<lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">{history}</lrm_resource>'
    return f"""cibadmin --replace --xpath "//node_state[@id={node}]//lrm_resource" -X '{resource}'"""


@_cases(refreshed=(("last", "monitor", 0, 52, 0), True), restarted_later=(("last", "start", 0, 55, 0), None))
def test_instance_is_found_only_if_pacemaker_has_not_started_it(probe, case):
    answer = probe(PLAIN, then=[_recorded(1, ("last_failure", "monitor", 0, 52, 0), case[0])])
    assert [one.get("found") for one in answer["services"]] == [case[1]]


_STOPPING = ("last", "stop", 0, -1, 193)


@_cases(
    runs=([], None, []),
    stops_there_too=([_STOPPING], "stop", ["starting"]),
)
def test_migrated_service_that_is_listed_on_both_nodes_goes_by_the_new_one(probe, case):
    on_target, action, causes = case
    then = [
        _recorded(1, ("monitor", "monitor", 10000, 53, 0), ("migrate_to", "migrate_to", 0, 61, 0), _STOPPING),
        _recorded(2, ("migrate_from", "migrate_from", 0, 62, 0), *on_target),
    ]
    answer = probe(dummy("db", **{"allow-migrate": "true"}), ids=(1, 2), then=then)
    assert {one.get("action") for one in answer["services"]} == {action}
    assert action or [one["node"] for one in answer["services"]] == ["n2"]
    assert [one["cause"] for one in answer["issues"]] == causes


def test_service_runs_while_its_old_node_cleans_up_after_a_live_migration(probe):
    then = ["crm_resource -r db --move -N n2", SETTLE, _in_flight("stop")]
    answer = probe(dummy("db", **{"allow-migrate": "true"}), ids=(1, 2), then=then)
    assert [(one["node"], one.get("action")) for one in answer["services"]] == [("n2", None)]
    assert not answer["issues"]


@_cases(
    cluster="crm_attribute -n maintenance-mode -v true",
    node="crm_attribute -N n1 -n maintenance -v true",
    resource="crm_resource -r db --meta -p maintenance -v true",
)
def test_instance_in_maintenance_mode_is_unmonitored(probe, case):
    assert probe(MONITORED, then=[case])["services"][0]["unmonitored"]


def test_disabled_service_is_listed_with_what_needs_it(probe):
    assert probe(DB_AND_WEB, then=[DISABLE, SETTLE], constraints=ORDER)["disabled"] == ["db", "web"]


def test_unmanaged_last_member_of_a_group_behind_a_promotion_is_reported(probe):
    constraints = """<rsc_colocation id="c" rsc="g" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
    <rsc_order id="o" first="db-clone" first-action="promote" then="g" then-action="start"/>"""
    resources = f'{PROMOTABLE}{FENCE_DEVICE}<group id="g">{dummy("ip")}{dummy("web")}</group>'
    then = [*_scores(10, 5), "crm_resource -r web --meta -p is-managed -v false"]
    answer = probe(resources, (1, 2), then, "failure", constraints=constraints, options=FENCING)
    assert ("web", "unmanaged") in [(one["name"], one["cause"]) for one in answer["issues"]]
