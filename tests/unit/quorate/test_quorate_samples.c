/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests that the logs and notifications which version 0.1.0 has saved still load (tests/samples). */
#include <string.h>

#include "common/base/array.h"
#include "common/os/file.h"
#include "quorate/logic/words/service_history.h"
#include "quorate/notify/notice_file.h"
#include "tests/unit/support/unit.h"

#define DIRECTORY SAMPLES "/0.1.0"
/* The time, in milliseconds since 1970, this many seconds after the boot that wrote the samples. */
#define AT(seconds) (INT64_C(1798600000000) + INT64_C(1000) * (seconds))

/* Returns the text of a file. It is valid until the next call. */
static const char *read_text(const char *path)
{
    static struct q_buf text;

    q_buf_reset(&text);
    assert_true(file_read_path(path, &text));
    return (const char *)q_buf_bytes(&text);
}

TEST(event_log_loads)
{
    static const struct {
        int64_t time_ms;
        const char *name;
    } expected[] = {
        {AT(100), "node_left"},     {AT(101), "vote_lost"},       {AT(102), "quorum_lost"},
        {AT(200), "vote_forced"},   {AT(201), "quorum_regained"}, {AT(500), "quorum_lost"},
        {AT(600), "node_rebooted"},
    };
    static struct history history;
    const char *text = read_text(DIRECTORY "/events");

    events_read_saved(&history, text, strlen(text), AT(600), AT(600));
    for (size_t i = 0; i < ARRAY_COUNT(expected); i++) {
        const struct event *event = events_get(&history, i);

        assert_non_null(event);
        assert_string_equal(event_names[event->kind], expected[i].name);
        assert_int_equal(event->time_ms, expected[i].time_ms);
    }
    assert_non_null(strstr(events_get(&history, 1)->cause, "tie-breaker"));
    assert_true(events_get(&history, 0)->is_planned);
    assert_true(events_get(&history, 5)->is_planned);
    assert_int_equal(history.since_ms, AT(300));
    assert_int_equal(history.closed_ms, AT(400));
}

TEST(service_log_loads)
{
    static const struct service_change expected[] = {
        {AT(0), SERVICE_RUNNING, false},   {AT(11), SERVICE_PENDING, false},
        {AT(20), SERVICE_UNPROVEN, false}, {AT(30), SERVICE_DOWN, false},
        {AT(40), SERVICE_STOPPED, false},  {AT(50), SERVICE_DOWN, true},
        {AT(60), SERVICE_DISABLED, false}, {AT(70), SERVICE_UNKNOWN, false},
        {AT(80), SERVICE_RUNNING, false},  {AT(90), SERVICE_UNKNOWN, false},
    };
    static struct service_history history;
    const char *text = read_text(DIRECTORY "/service-events");
    const struct service_timeline *db;

    service_history_read_saved(&history, text, strlen(text), AT(600));
    db = service_history_find(&history, "db");
    assert_non_null(db);
    assert_int_equal(db->count, ARRAY_COUNT(expected));
    for (size_t i = 0; i < ARRAY_COUNT(expected); i++) {
        assert_int_equal(db->changes[i].time_ms, expected[i].time_ms);
        assert_int_equal(db->changes[i].state, expected[i].state);
        assert_int_equal(db->changes[i].is_unplaced, expected[i].is_unplaced);
    }
    assert_int_equal(history.events[0].kind, EVENT_SERVICE_FAILED);
    assert_int_equal(history.events[0].time_ms, AT(10));
    assert_string_equal(history.events[0].node, "n1");
    assert_int_equal(db->latest.monitor_s, 60);
    assert_int_equal(service_history_find(&history, "ping")->changes[2].state, SERVICE_PENDING);
    assert_true(service_history_find(&history, "ping")->latest.was_found);
    assert_int_equal(history.events[history.event_count - 2].kind, EVENT_FENCING_FAILED);
    assert_int_equal(history.events[history.event_count - 1].kind, EVENT_NODE_FENCED);
    assert_int_equal(history.alive_ms[0], AT(99));
}

TEST(told_alerts_load)
{
    static struct alerts alerts;

    alerts_init(&alerts, read_text(DIRECTORY "/notified"), AT(600));
    assert_int_equal(alerts.event_told_ms[0], AT(1));
    assert_int_equal(alerts.event_told_ms[1], AT(2));
    assert_true(alerts.owes_follow_up);
    assert_int_equal(alerts.count, 2);
    assert_int_equal(alerts.list[0].check, CHECK_NO_QUORUM);
    assert_int_equal(alerts.list[0].told, PRIORITY_URGENT);
    assert_int_equal(alerts.list[1].check, CHECK_NODE_MISSING);
    assert_int_equal(alerts.list[1].told, PRIORITY_LOW);
    assert_int_equal(alerts.list[1].penalty, 2);
    assert_int_equal(alerts.list[1].began_ms, AT(3));
    assert_string_equal(alerts.list[1].title, "n2 was shut down");
    assert_string_equal(alerts.list[1].subject, "n2");
    alerts_fini(&alerts);
}

TEST(message_of_the_outbox_loads)
{
    struct notice notice;

    assert_null(notice_file_read(DIRECTORY "/message", &notice));
    assert_int_equal(notice.time_ms, AT(0));
    assert_int_equal(notice.priority, PRIORITY_DEFAULT);
    assert_int_equal(notice.worst, PRIORITY_HIGH);
    assert_true(notice.is_good_news);
    assert_string_equal(notice.event, NOTICE_EVENT);
    assert_string_equal(notice.host, "n1");
    assert_string_equal(notice.title, "n2 is back");
    assert_string_equal(notice.body, "db runs on n1.\nRun \001quorate doctor\001.");
}
