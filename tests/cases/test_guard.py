# SPDX-License-Identifier: BSD-3-Clause
"""Looks in every case for advice that lets this side take over, although it may have an old copy."""

import functools
import json
import re
import subprocess

import pytest

from build_info import BUILD, SRC

pytestmark = pytest.mark.quick

_TAKEOVERS = (
    "systemctl start [^`]*pacemaker",
    "Start the resource manager",
    "crm_standby -D",
    "crm_attribute -D -n maintenance-mode",
    "crm_attribute -D -n maintenance -N",
    "crm_resource --cleanup",
    "crm_resource --refresh",
    "stonith_admin --confirm",
    "Remove is-managed",
    "crm_simulate -Ls",  # whoever is shown the obstacle, such as a ban, removes it
)
_CONDITION = re.compile(
    r"known to be dead|given up|must start (?:on .* )?first|fully started|^If not:|^If no node has missed writes"
)
"""The conditions that are about the data. Others, such as "If that shows it as running", do not count."""

_HARMLESS = {
    ("varied: a web server has failed, while the database starts", "crm_resource --cleanup"),
    ("varied: the database has been disabled, so no repair gets it promoted", "crm_resource --cleanup"),
    ("the replica is in standby, and the primary cannot be fenced", "stonith_admin --confirm"),
    ("the replica has failed, and the primary cannot be fenced", "stonith_admin --confirm"),
    ("the replica has failed, and the primary cannot be fenced", "crm_resource --cleanup"),  # of the fence device
}
"""These commands get no copy promoted."""


def _run(facts, *command):
    argv = [BUILD / "tests/cases/run_case", *command]
    return subprocess.run(argv, input=facts, capture_output=True, text=True, timeout=60, check=True).stdout


def _all_cases():
    for path in sorted((SRC / "tests/cases").glob("*.cases")):
        yield from re.findall(r"(?ms)^=== (.*?)\n(.*?)^\$ ", path.read_text(encoding="utf-8"))


@functools.cache
def _dangerous_cases():
    """{title: facts} of the cases in which no primary runs, and the last one is awaited or unknown."""
    return {title: facts for title, facts in _all_cases() if _run(facts, "primary") in ("[awaited]\n", "[unknown]\n")}


def _takeovers(finding):
    """Yields each takeover in a remedy, with the text that precedes it in its paragraph, or introduces its list."""
    introduction = ""
    for block in finding["remedy_blocks"]:
        text = "`".join(block["parts"])
        for takeover in _TAKEOVERS:
            if match := re.search(takeover, text):
                yield takeover, (introduction if block["step"] else "") + text[: match.start()]
        if not block["step"]:
            introduction = text


def test_no_takeover_stands_without_its_condition():
    guarded, bare = set(), set()
    for title, facts in _dangerous_cases().items():
        for finding in json.loads(_run(facts, "json", "findings")):
            for takeover, before in _takeovers(finding):
                (guarded if _CONDITION.search(before) else bare).add((title, takeover))
    assert bare == _HARMLESS
    assert {takeover for _, takeover in guarded} == set(_TAKEOVERS)


def test_no_notification_has_a_takeover():
    messages = {title: " ".join(_run(facts, "notify").split()) for title, facts in _dangerous_cases().items()}
    found = {(title, one) for title, text in messages.items() for one in _TAKEOVERS if re.search(one, text)}
    assert found <= _HARMLESS
    assert any("before you let this side take over" in text for text in messages.values())


@pytest.mark.parametrize(
    "reasons",
    ["Leave this side idle", "To keep it, first read", "First see", "may have missed writes, and", "must start first"],
)
def test_reasons_are_given_once(reasons):
    counts = {
        title: sum(reasons in one["remedy"] for one in json.loads(_run(facts, "json", "findings")))
        for title, facts in _dangerous_cases().items()
    }
    assert max(counts.values()) == 1, counts


def test_issue_is_about_the_promoted_role_only_if_an_instance_is_listed():
    """The real probe never says otherwise. A case that did would hide that a clone which runs nowhere is promotable."""
    count = 0
    for title, facts in _all_cases():
        objects = [json.loads(text) for text in re.findall(r'\{"name"[^{}]*\}', facts.replace("\nprobe ", " "))]
        running = {one.get("service", one["name"]) for one in objects if "node" in one and "cause" not in one}
        for issue in objects:
            if issue.get("promoted") and issue.get("cause") in ("failed", "unplaced", "starting", "maybe_intended"):
                assert issue["name"] in running, title
                count += 1
    assert count > 5
