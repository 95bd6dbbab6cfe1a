# SPDX-License-Identifier: BSD-3-Clause
"""Each rule of the judge catches a lie, and lets the truth pass."""

import collections

import pytest

from . import judge

pytestmark = pytest.mark.quick


def _samples(is_down, explained=(), at_risk=()):
    return [
        judge.Sample(time, frozenset(["db"] * is_down(time)), frozenset(explained), {"n1"}, frozenset(at_risk))
        for time in range(600)
    ]


def _message(time, urgency="urgent", state="down", is_good_news=False):
    return judge.Message(time, "n1", urgency, state, is_good_news, "title")


def test_good_news():
    dies_after_each_start = _samples(lambda time: time >= 100 and time % 12 > 1)
    for time, wipe, lies, excused in ((150, 0, 0, 0), (170, 0, 2, 0), (170, 160, 0, 2), (182, 160, 2, 0)):
        claims = [judge.Answer(time, time + 1, "n1", True)], [_message(time, "default", "ok", True)]
        excuses = collections.Counter()
        assert len(list(judge.false_good_news(dies_after_each_start, *claims, [wipe], excuses))) == lies
        assert excuses.total() == excused


def test_missing_alarms():
    outage = _samples(lambda time: time >= 100)
    assert list(judge.missing_alarms(outage, [_message(200, "high", "degraded"), _message(400)]))
    assert not list(judge.missing_alarms(outage, [_message(330)]))
    assert not list(judge.missing_alarms(_samples(lambda time: time >= 100, explained=["db"]), []))


def test_false_alarms():
    excuses = collections.Counter()
    assert list(judge.false_alarms(_samples(lambda time: time < 100), [_message(230)], excuses))
    assert not list(judge.false_alarms(_samples(lambda time: time < 100), [_message(210)], excuses))
    assert not excuses
    assert not list(judge.false_alarms(_samples(lambda _: False, at_risk=["n1"]), [_message(230)], excuses))
    assert excuses.total() == 1


def test_floods():
    assert not list(judge.floods([0, 100], [_message(10), _message(20, "high"), _message(110)]))
    assert list(judge.floods([0, 100], [_message(10), _message(20)]))
