# SPDX-License-Identifier: BSD-3-Clause
"""The forecast for a shutdown lets the node return. It is compared with a reboot that the test plays by itself, in
which it sets the promotion scores as the agents do."""

import re

import pytest
from test_preferences import _GROUPED, _OPT_IN, _REDIS, _SET_VERSION, _allow, _prefer, _rule, _stickiness
from test_states import _FOLLOWER, FENCING, INJECT, SETTLE, _ban, _cases, _give_up, _set, _set_state

from lab.pacemaker import FENCE_DEVICE, PROMOTABLE, dummy, location

pytestmark = pytest.mark.ci

_FOUR = (1, 2, 3, 4)
_LEADER = '<rsc_colocation id="c" rsc="db-clone" rsc-role="Promoted" with-rsc="web" score="INFINITY"/>'
_NOT_N2 = 'attribute="#uname" operation="ne" value="n2"'
_PATTERN = '<rsc_location id="pattern" rsc-pattern="^db-" role="Promoted" node="n1" score="50"/>'
_IN_SET = """<rsc_location id="set" node="n1" score="50"><resource_set id="s" role="Promoted">
<resource_ref id="db-clone"/></resource_set></rsc_location>"""
_NEEDS_PING = _rule('attribute="pingd" operation="not_defined"', "", 'score="-INFINITY"').replace('id="', 'id="ping-')
_PING_WORKS = _NEEDS_PING.replace('operation="not_defined"', 'operation="ne" value="1"')
_BY_PING = _rule('attribute="pingd" operation="defined"', score='score-attribute="pingd"')
_WEB_ON_N1 = location("web", "n1", "INFINITY")

# For each agent, the scores of a primary, of a healthy replica, and of one that still lags.
_SCORES = {"redis": (2, 2, None), "valkey": (2, 2, None), "mysql": (2, 1, 1), "mariadb": (100, None, None)}


def _site(is_harmful, constraints="", *then, agent="redis", db=_REDIS, ids=(1, 2), pings=()):
    """None stands for a site that is harmful only before Pacemaker 3.0."""
    pinged = [_set(i, "pingd", value) for i, value in enumerate(pings, 1)]
    resources = db.replace("redis", agent) + dummy("web")
    return is_harmful, _SCORES[agent], pinged, [_SET_VERSION, *then], (resources, ids, constraints)


def _score(node, score):
    return [] if score is None else [_set(node, "master-db", score)]


def _objections(answer):
    assert "forecast_problem" not in answer
    found = answer["issues"] + answer["preferences"]
    return [one["name"] for one in found if one["cause"] == "preferred" and one["node"] == "n1"]


@_cases(
    ordinary=_site(False, _FOLLOWER),
    ordinary_of_four=_site(False, _FOLLOWER, ids=_FOUR),
    ordinary_with_voters=_site(False, _FOLLOWER + _ban("db-clone", 3, 4), ids=_FOUR),
    ordinary_opt_in=_site(False, _allow(100, 100), _OPT_IN, ids=_FOUR),
    ordinary_mysql=_site(False, _FOLLOWER, agent="mysql"),
    ordinary_mysql_of_four=_site(False, _FOLLOWER, agent="mysql", ids=_FOUR),
    ordinary_mariadb=_site(False, _FOLLOWER, agent="mariadb"),
    ordinary_group=_site(False, _FOLLOWER, db=_GROUPED),
    ordinary_with_ping=_site(False, _NEEDS_PING + _BY_PING, pings=(1000, 1000)),
    sticky_leader=_site(False, _LEADER, _stickiness(100)),
    preferred_leader=_site(True, _LEADER + _WEB_ON_N1),
    preferred_follower=_site(False, _FOLLOWER + _WEB_ON_N1),
    preferred_follower_of_mysql=_site(True, _FOLLOWER + _WEB_ON_N1, agent="mysql"),
    not_the_other_node=_site(True, _rule(_NOT_N2)),
    not_the_other_node_valkey=_site(True, _rule(_NOT_N2), agent="valkey"),
    not_the_other_node_mariadb=_site(True, _rule(_NOT_N2, score='score="150"'), agent="mariadb"),
    not_the_other_node_of_four=_site(True, _rule(_NOT_N2) + _ban("db-clone", 3, 4), ids=_FOUR),
    below_the_stickiness=_site(False, _FOLLOWER + _rule(_NOT_N2), _stickiness(100)),
    for_the_clone=_site(None, _rule(_NOT_N2, "", 'score="INFINITY"')),
    pattern=_site(True, _PATTERN),
    resource_set=_site(True, _IN_SET),
    needs_ping=_site(True, _NEEDS_PING + _rule(_NOT_N2), pings=(1000, 1000)),
    permanent_score=_site(True, "", "crm_attribute -N n1 -n master-db -v 1001"),
    permanent_score_disarmed=_site(False, "", "crm_attribute -N n1 -n master-db -v -1"),
    named=_site(True, _prefer(1, 50)),
)
def test_forecast_objects_only_if_the_scheduler_would_displace_the_primary(probe, tmp_path, case):
    is_harmful, (primary, replica, lagging), pinged, then, (resources, ids, constraints) = case
    healthy = [*then, *pinged, *_score(1, 1000), SETTLE, *_score(1, primary), *_score(2, replica), SETTLE]
    away = [*healthy, f"{SETTLE} --node-down n1", *_score(2, primary), SETTLE, SETTLE]
    back = [*away, f"{INJECT} --node-up n1", *pinged, *_score(1, lagging), f"sh -c '({SETTLE}; {SETTLE}) >return'"]

    probe(resources, ids, back, constraints=constraints)
    is_displaced = bool(re.search(r"db\S*\s+demote on n2", (tmp_path / "return").read_text()))
    assert is_harmful in (None, is_displaced), "the scheduler does something else"
    for steps in (healthy, away):
        answer = probe(resources, ids, steps, "shutdown", "1", constraints=constraints)
        assert _objections(answer) == ["db"] * is_displaced


_HEALTHY = [_set(1, "master-db", 2), _set(2, "master-db", 2), SETTLE]


def _switch_and_set(*attributes):
    """n2 has become the primary although n1 is preferred, and stays that only because of an attribute."""
    return [_set(2, "master-db", 99), SETTLE, *attributes, *_HEALTHY]


@_cases(
    failure=_give_up("db", 1),
    standby=["crm_attribute -N n1 -n standby -v on"],
    standby_until_the_reboot=[_set(1, "standby", "on")],
    unhealthy=["crm_attribute -n node-health-strategy -v migrate-on-red", _set(1, "#health-memory", "red")],
    lost_ping=[_set(1, "pingd", 0)],
    never_seen=[f"{SETTLE} --node-down n1", "cibadmin --delete --xpath //node_state[@id=1]"],
    maintenance=_switch_and_set("crm_attribute -n maintenance-mode -v true"),
    primary_in_maintenance=_switch_and_set("crm_attribute -N n2 -n maintenance -v true"),
    unmanaged=_switch_and_set("crm_resource -r db-clone --meta -p is-managed -v false"),
)
@pytest.mark.parametrize("preference", ["", _rule(_NOT_N2)], ids=["ordinary", "preferred"])
def test_what_holds_a_copy_back_for_now_hides_no_preference(probe, case, preference):
    then = [_set(1, "pingd", 1), _set(2, "pingd", 1), *_HEALTHY, *case, SETTLE]
    answer = probe(_REDIS, (1, 2), then, "shutdown", "1", constraints=preference + _PING_WORKS)
    assert [one["node"] for one in answer["services"] if one["promoted"]] == ["n2"]
    assert _objections(answer) == ["db"] * bool(preference)


@_cases(interleaved=("true", []), not_interleaved=("false", ["db"]))
def test_restart_of_the_primary_at_a_return_is_an_objection(probe, case):
    resources = f'{_REDIS}<clone id="ping-clone">{dummy("ping")}</clone>'
    order = '<rsc_order id="o" first="ping-clone" then="db-clone"/>'
    then = [f"crm_resource -r db-clone --meta -p interleave -v {case[0]}", *_HEALTHY]
    assert _objections(probe(resources, (1, 2), then, "shutdown", "1", constraints=order)) == case[1]


@pytest.mark.parametrize("constraints", ["", _NEEDS_PING + _rule(_NOT_N2)], ids=["ordinary", "preferred"])
def test_node_whose_pacemaker_is_stopped_returns_under_fencing(probe, constraints):
    """The node is still in the ring, and has lost its attributes."""
    stop = [f"{SETTLE} --node-down n1", f"{INJECT} --node-up n1", SETTLE, _set_state(1, "offline", "down")]
    then = [_set(2, "pingd", 1000), _set(2, "master-db", 2), _set(2, "shutdown", 0), *stop, SETTLE]
    answer = probe(_REDIS + FENCE_DEVICE, (1, 2), then, "shutdown", "1", constraints=constraints, options=FENCING)
    assert [one["node"] for one in answer["services"] if one["promoted"]] == ["n2"]
    assert _objections(answer) == ["db"] * bool(constraints)


def test_score_from_an_attribute_is_a_preference(probe):
    then = [_set(1, "pingd", 2000), _set(2, "pingd", 1000), *_HEALTHY]
    assert _objections(probe(_REDIS, (1, 2), then, "shutdown", "1", constraints=_BY_PING)) == ["db"]


def test_high_score_of_a_mysql_replica_is_no_protection(probe):
    """With a test table, a replica has up to 3600. It gets 2 once it is the primary."""
    then = [_set(1, "master-db", 3601), _set(2, "master-db", 3600), SETTLE]
    answer = probe(_REDIS.replace("redis", "mysql"), (1, 2), then, "shutdown", "1", constraints=_rule(_NOT_N2))
    assert _objections(answer) == ["db"]


_BUNDLE = """<bundle id="b"><podman image="i" replicas="2" promoted-max="1"/><network control-port="3121"/>
<primitive id="db" class="ocf" provider="heartbeat" type="redis"/></bundle>"""
_GUESTS = "".join(f'<node_state id="b-{i}" uname="b-{i}" remote_node="true" in_ccm="true"/>' for i in (0, 1))


@pytest.mark.parametrize(
    "constraints", ["", _prefer(0, 50, resource="b").replace("n0", "b-0")], ids=["ordinary", "preferred"]
)
def test_return_of_a_bundle_is_simulated(probe, constraints):
    scores = [_set(0, "master-db", score).replace("n0", guest) for guest, score in (("b-0", 1000), ("b-1", 2))]
    answer = probe(_BUNDLE, (1, 2), [*scores, SETTLE], "shutdown", "1", constraints=constraints, status=_GUESTS)
    assert [one["node"] for one in answer["services"] if one["promoted"]] == ["n1"]
    assert _objections(answer) == ["b"] * bool(constraints)


@pytest.mark.parametrize("question", ["shutdown", "failure"])
@_cases(redis=_REDIS, other=PROMOTABLE)
def test_return_is_simulated_only_for_the_shutdown_of_these_agents(probe, case, question):
    answer = probe(case, (1, 2), _HEALTHY, question, "1", constraints=_rule(_NOT_N2))
    assert _objections(answer) == ["db"] * (case == _REDIS and question == "shutdown")
