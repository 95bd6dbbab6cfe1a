# SPDX-License-Identifier: BSD-3-Clause
"""Each rule of the judge catches a lie, and lets the truth pass."""

import collections
import math
import types

import pytest

from . import history, judge, truth

pytestmark = pytest.mark.quick


def _day(is_down, explained=(), at_risk=(), monitor_s=10, **more):
    """Ten minutes in which n1 runs db, or is starting it whenever `is_down(time)`."""
    samples = [
        judge.Sample(
            time,
            down=frozenset(["db"] * is_down(time)),
            explained=frozenset(explained),
            witnesses=frozenset(["n1"]),
            at_risk=frozenset(at_risk),
            roles=frozenset([("n1", "db", "starting" if is_down(time) else "promoted")]),
            recorders=frozenset(["n1"]),
        )
        for time in range(600)
    ]
    return judge.Record(monitor_s, samples, **more)


def _message(time, urgency="urgent", state="down", is_good_news=False, body=""):
    return judge.Message(time, "n1", urgency, state, is_good_news, "title", body)


@pytest.mark.parametrize(
    "time, more, lies, excused",
    [
        (150, {}, 0, 0),
        (170, {}, 2, 0),
        (170, {"monitor_s": 60}, 0, 0),
        (170, {"boots": [(160, "n1")]}, 0, 2),
        (170, {"boots": [(160, "n2")]}, 2, 0),
        (200, {"boots": [(160, "n1")]}, 2, 0),
        (170, {"noticed": []}, 0, 2),
    ],
)
def test_good_news_about_a_service_that_dies_after_each_start_is_a_lie(time, more, lies, excused):
    day = _day(lambda time: time >= 100 and time % 12 > 1, **{"noticed": [(105, "db")], **more})
    day.answers, day.messages = [judge.Answer(time, time + 1, "n1", True)], [_message(time, "default", "ok", True)]
    assert (len(list(judge.false_good_news(day))), day.excuses.total()) == (lies, excused)


def test_claims_are_read_from_wrapped_rows():
    text = "n1 online this node; runs no services\n n2 online 0.3 ms; runs db\n (promoted) and web"
    assert list(judge.read_claims(text)) == [("n2", "db", True), ("n2", "web", False)]


def test_only_the_primary_may_be_said_to_run_a_promotable_service():
    text = "n1 runs web and a replica\n of db. n2 runs db."
    assert list(judge.read_claims(text)) == [("n1", "web", False), ("n1", "db", False), ("n2", "db", True)]


@pytest.mark.parametrize(
    "time, body, lies",
    [(110, "n1 runs db.", 0), (135, "n1 runs db.", 1), (50, "n2 runs db.", 1), (135, "n1 is starting db.", 0)],
)
def test_only_a_node_that_runs_a_service_may_be_said_to(time, body, lies):
    assert len(list(judge.false_claims(_day(lambda time: time >= 100, messages=[_message(time, body=body)])))) == lies


def test_bad_news_must_not_be_the_last_word_of_a_quiet_day():
    day = _day(lambda time: time < 100, messages=[_message(50, "high", "degraded", body="No services run on n1.")])
    assert list(judge.false_last_words(day, 599))
    assert not list(judge.false_last_words(day, 150))
    day.messages.append(_message(120, "default", "ok", True, "n1 runs db."))
    assert not list(judge.false_last_words(day, 599))


@pytest.mark.parametrize(
    "outages, wrong",
    [
        ([(105, 420)], None),
        ([], "lacks"),
        ([(105, 200)], "lacks"),
        ([(300, 420)], "shortens"),
        ([(105, 340)], "shortens"),
        ([(105, math.inf)], "does not end"),
        ([(105, 420), (500, 510)], "invents"),
    ],
)
def test_history_must_match_the_outages_that_the_client_saw(outages, wrong):
    day = _day(lambda time: 100 <= time < 400, histories={"n1": [judge.Outage("db", *one) for one in outages]})
    assert [wrong in text for text in judge.wrong_histories(day)] == ([True] if wrong else [])


def _up(since, time, node="n1"):
    return history.Entry(time, "service_up", "db", node, since)


def _wrong_entries(day, entries):
    day.entries, day.read_times, day.histories = {"n1": entries}, {"n1": 599}, {"n1": []}
    return [text.split()[4] for text in history.wrong_entries(day)]


@pytest.mark.parametrize(
    "entries, wrongs",
    [
        ([_up(110, 195)], []),
        ([], ["lacks"]),
        ([_up(170, 195)], ["shortens"]),
        ([_up(110, 150)], ["shortens"]),
        ([_up(110, 240)], ["prolongs"]),
        ([_up(110, 195, "n2")], ["puts", "lacks"]),
        ([_up(110, 195), _up(400, 405)], ["invents"]),
    ],
)
def test_history_must_have_an_interruption_that_is_too_short_for_an_alarm(entries, wrongs):
    assert _wrong_entries(_day(lambda time: 100 <= time < 190), entries) == wrongs


def test_maintenance_does_not_excuse_an_invented_interruption():
    assert _wrong_entries(_day(lambda _: False, explained=["db"]), [_up(100, 200)]) == ["invents"]


def test_history_must_invent_no_failure_and_no_fencing():
    entries = [history.Entry(102, "service_failed", "db", "n1"), history.Entry(110, "node_fenced", "n2")]
    day = _day(lambda _: False, failed_actions=[(100, "n2", "db")], fencings=[(105, "n1"), (300, "n2")])
    assert _wrong_entries(day, entries) == ["invents", "invents"]
    day.failed_actions, day.fencings = [(100, "n1", "db")], [(105, "n2")]
    assert not _wrong_entries(day, entries)


def test_history_must_have_a_move_without_an_interruption():
    day = _day(lambda _: False)
    day.samples[300:] = [one._replace(roles={("n2", "db", "promoted")}) for one in day.samples[300:]]
    assert _wrong_entries(day, []) == ["lacks"]
    assert not _wrong_entries(day, [history.Entry(310, "service_moved", "db", "n2")])


def test_history_must_have_a_failure_unless_a_cleanup_has_erased_it():
    day = _day(lambda time: 100 <= time < 103, failures=[(102, "n1", "db")])
    assert _wrong_entries(day, []) == ["lacks"]
    assert not _wrong_entries(day, [history.Entry(102, "service_failed", "db", "n1")])
    day.cleanups = [105]
    assert (_wrong_entries(day, []), day.excuses.total()) == ([], 1)


def test_dead_instance_that_is_found_again_needs_its_first_failure_and_its_interruption():
    day = _day(lambda time: 100 <= time < 190, failures=[(102, "n1", "db"), (170, "n1", "db")])
    first, interruption = history.Entry(102, "service_failed", "db", "n1"), _up(102, 195)
    assert (_wrong_entries(day, [first, interruption]), day.excuses.total()) == ([], 1)
    assert _wrong_entries(day, [first]) == _wrong_entries(day, [interruption]) == ["lacks"]
    day.stops = [(130, "db")]
    assert _wrong_entries(day, [first, interruption]) == ["lacks"]


def test_an_unexplained_outage_needs_an_urgent_message_in_time():
    late = [_message(200, "high", "degraded"), _message(400)]
    assert list(judge.missing_alarms(_day(lambda time: time >= 100, messages=late)))
    assert not list(judge.missing_alarms(_day(lambda time: time >= 100, messages=[_message(330)])))
    assert not list(judge.missing_alarms(_day(lambda time: time >= 100, explained=["db"])))


def test_an_urgent_message_needs_an_outage_or_a_lost_vote():
    assert list(judge.false_alarms(_day(lambda time: time < 100, messages=[_message(230)])))
    assert not list(judge.false_alarms(_day(lambda time: time < 100, messages=[_message(210)])))
    day = _day(lambda _: False, at_risk=["n1"], messages=[_message(230)])
    assert not list(judge.false_alarms(day))
    assert day.excuses.total() == 1


def test_two_alerts_of_one_priority_for_one_step_are_a_flood():
    assert not list(judge.floods([0, 100], [_message(10), _message(20, "high"), _message(110)]))
    assert list(judge.floods([0, 100], [_message(10), _message(20)]))


def test_an_excuse_must_be_rare():
    assert truth.too_common(collections.Counter(rare=7), days=18) == []
    assert len(truth.too_common(collections.Counter(rare=2, common=8), days=18)) == 1


def _count_days(tmp_path, shown):
    """Counts days that have all planted one fault on both nodes. `shown` is {seed: the nodes on which it has shown}."""
    (tmp_path / "web.start").write_text("is slow\n")
    host = types.SimpleNamespace(path=lambda *_: tmp_path)
    nodes = [types.SimpleNamespace(name=name, host=host) for name in ("n1", "n2")]
    counts = collections.Counter()
    for seed, names in shown.items():
        day = types.SimpleNamespace(nodes=nodes, record=judge.Record(10))
        day.has_shown = lambda machine, _, names=names: machine.name in names
        counts.update(truth.count_faults(day, seed) | set(day.record.excuses))
    return counts


@pytest.mark.parametrize("planting", range(13))
def test_hidden_faults_exceed_their_limit_in_the_gate_but_never_by_chance(tmp_path, planting):
    """The gate has 6 fixed days and 12 random ones. Of the random days, `planting` plant a fault that stays hidden."""
    hidden = {f"day{number}": [] for number in range(planting)}
    fixed = ["day-of-a-slow-start", "day-of-a-crash-loop", "day-of-a-slow-crash-loop"]
    assert truth.too_common(_count_days(tmp_path, hidden | dict.fromkeys(fixed, ["n1"])), days=18) == []
    assert truth.too_common(_count_days(tmp_path, hidden | dict.fromkeys(fixed, [])), days=18) == [
        f'"{truth.HIDDEN_FAULTS}" was excused on {planting + 3} days; the limit is {planting}'
    ]
