# SPDX-License-Identifier: BSD-3-Clause
"""Goes through the states of n1 while n2 is missing, and compares what `quorate` says in them."""

import collections
import functools
import itertools
import json
import re
import subprocess

import pytest

from build_info import BUILD, SRC

pytestmark = pytest.mark.quick

State = collections.namedtuple("State", "corosync pacemaker standby enabled record arbiter log")

_WAITS = "vote=withheld peers=2 left_s=4294967295 wait=stale since=1798600000 current={current}"
_LOGS = {
    "none": [],
    "there": ["-900s running db n2 2"],
    "here before": ["-900s running db n1 1", "-700s unknown db"],
    "here after": ["-900s running db n2 2", "-500s running db n1 1"],
}
"""What the service log says about the primary. n2 has left at -600s."""


def _run(facts, *command):
    argv = [BUILD / "tests/cases/run_case", *command]
    return subprocess.run(argv, input="\n".join(facts), capture_output=True, text=True, timeout=60, check=True).stdout


def _findings(facts):
    return {one["id"]: one for one in json.loads(_run(facts, "json", "findings"))}


def _probe(state):
    answer = {"manager": "Pacemaker", "promotable": True, "weight": 0}
    if not state.pacemaker:
        issues = [{"name": "Pacemaker", "cause": "no_manager"}]
        return {**answer, "problem": "Pacemaker is not running on this node.", "stopped": True, "issues": issues}
    n1 = {"unavailable": "is in standby", "reason": "standby"} if state.standby else {}
    issue = {"name": "db", "promotable": True, "cause": "unplaced" if state.standby else "starting"}
    return {**answer, "nodes": [{"id": 1, "name": "n1", **n1}, {"id": 2, "name": "n2"}], "issues": [issue]}


def _facts(state):
    facts = [f"probe {json.dumps(_probe(state))[1:-1]}", "event -1000s members 1 2", "event -600s members 1"]
    facts += ["missing n2", "logged -1000s begin", *(f"logged {line}" for line in _LOGS[state.log])]
    facts.append(f"logged -100s {'pending' if state.pacemaker else 'unknown'} db")
    if state.record == "stale":
        facts += [f"event -50s vote 0 {_WAITS.format(current=2)}", f"no-vote {_WAITS.format(current=2)}"]
    if not state.arbiter:
        facts.append("no-arbiter network")
    elif state.record != "unknown":
        facts.append(f"device.presence = stale_node=wait current={2 if state.record == 'stale' else 1} connected=1")
    if not state.corosync:
        facts.append("corosync absent")
    if not state.enabled:
        facts += ["core_is_manual = yes", "pacemaker_is_manual = yes", "device_unit.starts_at_boot = no"]
    return facts


@functools.cache
def _all_states():
    both = (True, False)
    states = itertools.product(both, both, both, both, ("stale", "current", "unknown"), both, _LOGS)
    return {state: _findings(_facts(state)) for state in map(State._make, states) if state.corosync >= state.pacemaker}


def _lines(finding):
    return [(block["step"], "`".join(block["parts"])) for block in finding["remedy_blocks"]]


def _way_out(findings):
    """The lines from the choice on, or None."""
    for lines in map(_lines, findings.values()):
        if any("Switch " in text for step, text in lines if step):
            return tuple(itertools.dropwhile(lambda line: "must start" not in line[1], lines))
    return None


def _has_quorum(state):
    return state.corosync and state.arbiter and state.record != "stale"


def test_stale_node_always_gets_the_same_list():
    ways = {state: _way_out(findings) for state, findings in _all_states().items()}
    assert [state for state, way in ways.items() if (way is None) == (state.record == "stale")] == []
    (way,) = set(ways.values()) - {None}
    assert [step for step, _ in way] == [None, *range(1, 9), None, *range(1, 7)]
    assert ["disable" in way[1][1], "stop" in way[2][1], way[3][1]] == [True, True, "Switch n2 on."]


@pytest.mark.parametrize("pacemaker", [False, True], ids=["before_step_5", "after_step_5"])
def test_steps_for_giving_up_keep_their_numbers_after_confirm_off(pacemaker):
    before = _way_out(_all_states()[State(True, False, False, False, "stale", True, "there")])
    facts = _facts(State(True, pacemaker, False, False, "current", True, "there"))
    after = _lines(_findings([*facts, "device.cause = vote=granted winners=1 newer=2"])["may_be_stale"])
    assert f"go on with step {6 if pacemaker else 5}" in after[0][1]
    assert "start pacemaker" in after[5][1] and "systemctl enable" in after[6][1]
    assert tuple(after[1:7]) == before[-6:]


def test_way_out_of_a_pair_is_short():
    with_lease = _findings(_waiting(2, [2], "device.presence = stale_node=wait current=2 connected=1 extended=2"))
    for findings in filter(_way_out, [with_lease, *_all_states().values()]):
        finding = findings.get("no_quorum") or findings["corosync"]
        assert sum(len(text.split()) for _, text in _lines(finding)) <= 230


def test_guide_has_the_same_numbers_and_agents():
    guide = (SRC / "docs/howto/replicated-data.md").read_text(encoding="utf-8")
    section = guide[guide.index("## Start a cluster") : guide.index("### Find the last")]
    way = next(filter(None, map(_way_out, _all_states().values())))
    for step, text in way[1:9]:
        beginning = text[:-1] if step == 6 else re.match(r"[^,.]*(, run `[^`]*`)?", text)[0]
        assert f" {step}. {beginning}" in " ".join(section.replace("**", "").split())
    assert f"| {re.search('With (.*?), start all nodes', way[0][1])[1]} |" in section.replace("`", "")


def test_stopped_node_that_does_not_know_is_told_how_to_stay_out():
    states = [state for state in _all_states() if not state.corosync and state.record != "stale"]
    assert states
    for state in states:
        remedy = _all_states()[state]["corosync"]["remedy"]
        assert re.search("systemctl disable .* systemctl stop .* systemctl enable .* systemctl start", remedy), state


def _expected_beginning(state):
    if state.log == "there":
        return "This side is taking over" if state.pacemaker and not state.standby else "n2 was the last primary"
    return "n2 may have missed writes" if state.log == "here after" else "It is unknown which node"


def test_last_primary_decides_what_comes_first():
    seen = set()
    for state in filter(_has_quorum, _all_states()):
        remedy = _all_states()[state]["node_missing n2"]["remedy"]
        assert remedy.startswith(_expected_beginning(state)), (state, remedy)
        seen.add(_expected_beginning(state))
    assert len(seen) == 4


def test_no_copy_is_called_old_against_the_facts():
    for state, findings in _all_states().items():
        said = json.dumps(findings)
        if _has_quorum(state) and state.enabled:
            said += " ".join(_run(_facts(state), "notify").split())
        assert "n1 may have missed" not in said and "the data here is old" not in said, state
        assert "n2 may have missed" not in said or state.log == "here after", state
        if _expected_beginning(state) == "n2 was the last primary":
            assert not re.search("n2 must stay out|[Kk]eep n2 out", said), state


def test_current_node_without_quorum_also_waits_for_the_last_primary():
    state = State(True, False, False, True, "current", True, "there")
    for loss in ("no-arbiter network", "no-vote vote=undecided"):
        facts = [*_facts(state), loss]
        assert _findings(facts)["no_quorum"]["remedy"].startswith("n2 was the last primary")
        assert "Bring n2 back" in " ".join(_run(facts, "notify").split())


def test_idle_node_is_started_only_on_a_condition():
    count = 0
    for state, findings in _all_states().items():
        for step, text in (line for finding in findings.values() for line in _lines(finding)):
            if not step and state.log != "here after" and re.search("`(systemctl start|crm_standby)", text):
                assert text.startswith("If "), (state, text)
                count += 1
    assert count > 100


# ---- other clusters ----


def _waiting(nodes, current, *more, probe='"manager": "Pacemaker", "promotable": true'):
    ids = ",".join(map(str, current))
    return [
        f"nodes {nodes} ffsplit",
        f"probe {probe}",
        f"missing {' '.join(f'n{i}' for i in current)}",
        f"no-vote {_WAITS.format(current=ids)}",
        f"device.presence = stale_node=wait current={ids} connected=1",
        *more,
    ]


@pytest.mark.parametrize("length", [60, 250])
@pytest.mark.parametrize("nodes, stale", [(16, 8), (32, 16), (32, 1)])
def test_large_cluster_has_every_node_and_the_whole_command(nodes, stale, length):
    current = range(stale + 1, nodes + 1)
    lines = _lines(_findings(_waiting(nodes, current, f"names {length}"))["no_quorum"])
    named = [int(number) for number in re.findall(r"\b(?:n0+)?(\d+)\b", lines[0][1] + lines[2][1])]
    (operands,) = re.findall(r"`quorate confirm-off ([^`]*)`", str(lines))
    assert set(named) == set(range(1, nodes + 1))
    assert [int(word.lstrip("n")) for word in operands.split()] == list(current)
    assert " more" not in str(lines) and "systemctl enable" in lines[-1][1]


def test_steps_of_four_nodes_do_not_depend_on_which_run():
    def steps(*facts):
        return [line for line in _way_out(_findings(_waiting(4, (3, 4), *facts))) if line[0]]

    n4_runs = steps("device.presence = stale_node=wait current=3,4 connected=1,2,4")
    stopped = steps(f"event -9s vote 0 {_WAITS.format(current='3,4')}", "corosync absent")
    assert steps() == steps("missing n2") == stopped
    assert n4_runs == steps()[:8], "a current node runs, so nothing can be given up"


@pytest.mark.parametrize("name", ["2. floor", "1. floor"])
def test_name_is_never_taken_for_a_step(name):
    facts = _waiting(2, [2], f"n2.name = {name}", f"event -9s vote 0 {_WAITS.format(current=2)}", "corosync absent")
    lines = _lines(_findings(facts)["corosync"])
    assert lines[0] == (None, f"{name} may have newer data.")
    assert [step for step, _ in lines if step] == [*range(1, 9), *range(1, 7)]


@pytest.mark.parametrize(
    "probe, unit, has_pacemaker",
    [('"manager": "Own", "promotable": true', "no", False), ('"problem": "The probe has failed."', "yes", True)],
)
def test_list_names_the_units_that_the_host_has(probe, unit, has_pacemaker):
    way = _way_out(_findings(_waiting(2, [2], f"has_pacemaker_unit = {unit}", probe=probe)))
    commands = re.findall(r"`(systemctl (?:disable|stop|enable)[^`]*|crm_[^`]*)`", str(way))
    assert len(commands) == (6 if has_pacemaker else 4)
    assert all(("pacemaker" in command or "crm_" in command) == has_pacemaker for command in commands)
