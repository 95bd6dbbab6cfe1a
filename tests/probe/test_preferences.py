# SPDX-License-Identifier: BSD-3-Clause
"""The constraints that the probe reports as preferences, compared with what Pacemaker's scheduler would do."""

import re

import pytest
from test_states import _FOLLOWER, DISABLE, SETTLE, _ban, _cases, _scores, _set

from lab.pacemaker import PROMOTABLE, dummy, location

pytestmark = pytest.mark.ci

_REDIS = PROMOTABLE.replace('provider="pacemaker" type="Stateful"', 'provider="heartbeat" type="redis"')
_GROUPED = _REDIS.replace("<primitive", f'<group id="g">{dummy("fs")}<primitive').replace(
    "</clone>", "</group></clone>"
)
_SET_VERSION = """sh -c 'crm_attribute -n dc-version -v $(crm_simulate --version | awk "{ print \\$2; exit }")'"""
_OPT_IN = "crm_attribute -n symmetric-cluster -v false"
_IS_N1 = 'attribute="#uname" operation="eq" value="n1"'
_MOVE = "crm_resource --move -r db-clone -N n1 --promoted"
_EXPIRED = """<rsc_location id="old" rsc="db-clone" role="Promoted"><rule id="r" score="INFINITY" role="Promoted">
<expression id="e" attribute="#uname" operation="eq" value="n1"/>
<date_expression id="d" operation="lt" end="2020-01-01 00:00:00 +09:00"/></rule></rsc_location>"""


def _prefer(node, score, role="Promoted", resource="db-clone"):
    return location(resource, f"n{node}", score).replace('id="', f'role="{role}" id="{role}-')


def _rule(expression, role='role="Promoted"', score='score="50"', resource="db-clone"):
    return f"""<rsc_location id="by-rule" rsc="{resource}"><rule id="rule" {role} {score}>
<expression id="expression" {expression}/></rule></rsc_location>"""


def _allow(*scores):
    """What lets the clone run on n1, n2 and so on, in an opt-in cluster."""
    return "".join(location("db-clone", f"n{i}", score) for i, score in enumerate(scores, 1))


def _stickiness(score):
    return f"crm_attribute -N n1 -t rsc_defaults -n resource-stickiness -v {score}"


def _return(probe, tmp_path, constraints="", *then, db=_REDIS, score=2, ids=(1, 2)):
    """n2 is the primary, and n1 is away. Returns the probe's preferences, and whether the scheduler would touch the
    primary at n1's return."""
    away = [f"{SETTLE} --node-down n1", _set(2, "master-db", score), SETTLE]
    returns = "sh -c 'crm_simulate -x cib.xml -O next.xml -S --node-up n1 >transition'"
    answer = probe(db + dummy("web"), ids, [_SET_VERSION, *then, *away, returns], constraints=constraints)
    assert [one["node"] for one in answer["services"] if one["name"] == "db" and one["promoted"]] == ["n2"]
    is_displaced = re.search(r"\* (Demote|Move|Stop) +db", (tmp_path / "transition").read_text())
    return [(one["name"], one["node"]) for one in answer["preferences"] if one["node"] == "n1"], bool(is_displaced)


def _preference(is_harmful, *arguments, **more):
    """None stands for a preference that is harmful only before Pacemaker 3.0."""
    return is_harmful, arguments, more


@_cases(
    move=_preference(True, _FOLLOWER, _MOVE),
    move_under_stickiness=_preference(True, _FOLLOWER, _MOVE, _stickiness(100)),
    expired_move=_preference(False, _EXPIRED),
    rule=_preference(True, _EXPIRED.replace("2020", "2037")),
    score_50=_preference(True, _prefer(1, 50)),
    mysql=_preference(True, _prefer(1, 50), db=_REDIS.replace("redis", "mysql")),
    mariadb=_preference(True, _prefer(1, 150), db=_REDIS.replace("redis", "mariadb"), score=100),
    valkey=_preference(True, _prefer(1, 50), db=_REDIS.replace("redis", "valkey")),
    role_in_small_letters=_preference(True, _rule(_IS_N1, 'role="master"'), _stickiness(100)),
    old_role_name=_preference(True, _prefer(1, 50, "Master")),
    of_the_primitive=_preference(True, _prefer(1, 50, resource="db")),
    in_group=_preference(True, _prefer(1, 5000), db=_GROUPED),
    below_the_agents_score=_preference(False, _prefer(1, 50), score=101),
    sticky_follower=_preference(False, _FOLLOWER + _prefer(1, 150), _stickiness(100)),
    less_sticky_follower=_preference(True, _FOLLOWER + _prefer(1, 250), _stickiness(100)),
    sticky_without_follower=_preference(True, _prefer(1, 50), _stickiness(100)),
    disabled_follower=_preference(True, _FOLLOWER + _prefer(1, 50), _stickiness(100), DISABLE.replace("db", "web")),
    follower_adds_to_it=_preference(True, _FOLLOWER + _prefer(1, 10) + location("web", "n1", 200), _stickiness(100)),
    equal_scores=_preference(False, _prefer(1, 100) + _prefer(2, 100)),
    unequal_scores=_preference(True, _prefer(1, 100) + _prefer(2, 50)),
    other_node=_preference(False, _prefer(2, "INFINITY")),
    banned_voters=_preference(False, _prefer(1, 50) + _ban("db-clone", 3, 4), score=101, ids=(1, 2, 3, 4)),
    opt_in=_preference(False, _allow(100, 100), _OPT_IN, ids=(1, 2, 3, 4)),
    opt_in_with_role=_preference(True, _allow(0, 0) + _prefer(1, 50), _OPT_IN, ids=(1, 2, 3, 4)),
    role_allows_no_copy=_preference(False, _allow(100, 100) + _prefer(3, 0), _OPT_IN, ids=(1, 2, 3, 4)),
    move_to_the_other_node=_preference(False, _allow(100, 100) + _prefer(2, "INFINITY"), _OPT_IN),
    address=_preference(False, _FOLLOWER + location("web", "n1", "INFINITY")),
    unrelated=_preference(False, location("web", "n1", "INFINITY")),
    clone=_preference(None, location("db-clone", "n1", "INFINITY")),
    sticky_clone=_preference(False, location("db-clone", "n1", 100), _stickiness(100)),
)
def test_preference_is_reported_only_if_the_scheduler_would_displace_the_primary(probe, tmp_path, case):
    is_harmful, arguments, more = case
    found, is_displaced = _return(probe, tmp_path, *arguments, **more)
    assert is_harmful in (None, is_displaced), "the scheduler does something else"
    assert found == [("db", "n1")] * is_displaced


def test_move_is_reported_while_its_lifetime_runs(probe, tmp_path):
    found, is_displaced = _return(probe, tmp_path, _FOLLOWER, f"{_MOVE} --lifetime PT1H")
    assert found == [("db", "n1")] * is_displaced


@_cases(paf="pgsqlms", galera="galera", similar_name="mysql-proxy")
def test_preference_of_another_agent_is_not_reported(probe, tmp_path, case):
    assert _return(probe, tmp_path, _prefer(1, "INFINITY"), db=_REDIS.replace("redis", case))[0] == []


def test_strongest_preference_is_named_on_a_healthy_day(probe):
    """The score of a replica of mysql does not count, because it is gone after a promotion."""
    constraints = _prefer(1, 50) + location("db-clone", "n1", 1)
    answer = probe(_REDIS.replace("redis", "mysql"), (1, 2), _scores(3601, 3600), constraints=constraints)
    assert [(one["node"], one["constraint"]) for one in answer["preferences"]] == [("n1", "Promoted-db-clone-n1")]


def test_weaker_preference_is_named_beside_the_stronger(probe):
    answer = probe(_REDIS, (1, 2), _scores(2, 2), constraints=_prefer(1, 50) + _prefer(2, 100))
    assert [one["constraint"] for one in answer["preferences"]] == ["Promoted-db-clone-n1", "Promoted-db-clone-n2"]
