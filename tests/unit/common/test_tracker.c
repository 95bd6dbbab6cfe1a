/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests how the tracker follows the state of a service from one answer of the probe to the next. */
#include <stdio.h>
#include <string.h>

#include "common/probe/probe.h"
#include "common/probe/tracker.h"
#include "tests/unit/support/unit.h"

#define NODES                                                                                                \
    "'manager': 'Pacemaker', 'nodes': [{'name': 'n1'}, {'name': 'n2'}, {'name': 'n3'}, {'name': 'n4'}], "
#define INSTANCE(node, interval) "{'name': 'db', 'node': '" #node "', 'monitor_s': " #interval "}"
#define PRIMARY(node) "{'name': 'db', 'node': '" #node "', 'monitor_s': 10, 'promoted': true}"
#define RUNS(instances) NODES "'services': [" instances "]"
#define ISSUE(cause) NODES "'issues': [{'name': 'db', 'cause': '" cause "'}]"
#define FAILED(node, time) ", 'failures': [{'name': 'db', 'node': '" #node "', 'time': " #time "}]"
#define NO_MANAGER                                                                                           \
    "'manager': 'Pacemaker', 'problem': 'Stopped.', 'stopped': true, "                                       \
    "'issues': [{'name': 'Pacemaker', 'cause': 'no_manager'}]"

static struct services_report report;
static struct tracker_record record;

static int start_record(void **state)
{
    (void)state;
    tracker_record_fini(&record);
    return 0;
}

FIXTURE(start_record, NULL);

/* Passes the record through its encoding, as happens between any two steps. */
static void save_and_load(void)
{
    struct q_buf bytes = {0};

    tracker_record_encode(&record, &bytes);
    tracker_record_fini(&record);
    tracker_record_decode(&record, q_buf_bytes(&bytes), bytes.size);
    q_buf_fini(&bytes);
}

/*
 * Tracks a probe answer at second `at_s`, and returns its first issue. `members` is JSON with ' for ". The
 * step runs twice, as it does when another process reuses a saved answer.
 */
static const struct service *answer(int at_s, const char *members)
{
    static struct services_report first;
    char json[1024];

    snprintf(json, sizeof(json), "{%s}", members);
    for (char *quote; (quote = strchr(json, '\'')) != NULL;)
        *quote = '"';
    services_decode(json, strlen(json), &first);
    tracker_step(&record, &first, (uint64_t)at_s * 1000, at_s);
    save_and_load();
    services_decode(json, strlen(json), &report);
    tracker_step(&record, &report, (uint64_t)at_s * 1000, at_s);
    assert_int_equal(first.issue_count, report.issue_count);
    return &report.issues[0];
}

/* Takes an answer, and returns the state of db. */
static const char *state_at(int at_s, const char *members)
{
    answer(at_s, members);
    return service_state_names[service_state(&report, report.summaries,
                                             (struct service_context){.quorate_s = at_s})];
}

TEST(damaged_or_truncated_record_is_empty)
{
    struct q_buf bytes = {0};

    answer(100, RUNS(INSTANCE(n1, 10)) FAILED(n1, 100));
    tracker_record_encode(&record, &bytes);
    tracker_record_fini(&record);
    for (size_t i = 0; i < bytes.size; i++) {
        tracker_record_decode(&record, q_buf_bytes(&bytes), i);
        bytes.data[i] ^= 1;
        tracker_record_decode(&record, q_buf_bytes(&bytes), bytes.size);
        bytes.data[i] ^= 1;
        assert_true(record.services.count == 0 && record.answered_ms == 0);
    }
    tracker_record_decode(&record, q_buf_bytes(&bytes), bytes.size);
    assert_int_equal(record.services.count, 1);
    q_buf_fini(&bytes);
}

TEST(pending_time_grows_until_the_service_runs)
{
    assert_int_equal(answer(100, ISSUE("starting"))->pending_s, 0);
    assert_int_equal(answer(130, ISSUE("restarting"))->pending_s, 30);
    answer(140, "'problem': 'The probe has failed.'");
    assert_int_equal(answer(150, ISSUE("starting"))->pending_s, 50);
    answer(160, RUNS(INSTANCE(n2, 10)));
    assert_int_equal(answer(170, ISSUE("starting"))->pending_s, 0);
}

TEST(pending_time_restarts_after_the_manager_had_given_up)
{
    answer(100, ISSUE("starting"));
    answer(110, ISSUE("unplaced"));
    assert_int_equal(answer(900, ISSUE("starting"))->pending_s, 0);
}

TEST(pending_time_includes_a_short_stop_of_the_manager)
{
    answer(100, NO_MANAGER);
    assert_int_equal(answer(190, NO_MANAGER)->pending_s, 90);
    assert_int_equal(answer(200, ISSUE("starting"))->pending_s, 100);
    answer(300, NO_MANAGER);
    assert_int_equal(answer(300 + SERVICES_PENDING_S, ISSUE("starting"))->pending_s, 0);
}

TEST(pending_time_continues_when_the_manager_exits)
{
    answer(100, ISSUE("starting"));
    assert_int_equal(answer(210, NO_MANAGER)->pending_s, 110);
    assert_int_equal(answer(215, ISSUE("starting"))->pending_s, 115);
    answer(220, RUNS(INSTANCE(n1, 10)));
    assert_int_equal(answer(230, NO_MANAGER)->pending_s, 0);
}

TEST(issue_names_the_node_on_which_the_service_last_ran)
{
    assert_int_equal(answer(90, ISSUE("starting"))->node, 4);
    answer(100, RUNS(INSTANCE(n2, 10)));
    assert_int_equal(answer(110, ISSUE("starting"))->node, 1);
    assert_int_equal(answer(120, ISSUE("unplaced"))->node, 1);
    assert_int_equal(answer(130, ISSUE("unplaced"))->node, 1);
}

TEST(service_counts_as_running_at_once_after_a_planned_move)
{
    answer(100, RUNS(INSTANCE(n1, 10)));
    assert_string_equal(state_at(105, ISSUE("starting")), "pending");
    assert_string_equal(state_at(110, RUNS(INSTANCE(n4, 10))), "running");
}

TEST(failed_service_is_unproven_on_another_node_and_after_a_cleanup)
{
    answer(100, RUNS(INSTANCE(n1, 10)));
    assert_string_equal(state_at(105, ISSUE("failed") FAILED(n1, 103)), "down");
    assert_string_equal(state_at(900, RUNS(INSTANCE(n3, 10))), "unproven");
    assert_string_equal(state_at(915, RUNS(INSTANCE(n4, 10))), "unproven");
    assert_string_equal(state_at(934, RUNS(INSTANCE(n4, 10))), "unproven");
    assert_string_equal(state_at(935, RUNS(INSTANCE(n4, 10))), "running");
}

TEST(failed_service_stays_unproven_across_a_restart_of_the_manager)
{
    answer(105, ISSUE("starting") FAILED(n1, 103));
    answer(110, NO_MANAGER);
    answer(120, NODES "'outdated': true");
    assert_string_equal(state_at(130, RUNS(INSTANCE(n1, 10))), "unproven");
}

#define WITH(members) RUNS("{'name': 'db', 'node': 'n3', 'monitor_s': 10, " members "}")

TEST(failed_instance_stays_failed_until_it_has_a_new_successful_result)
{
    answer(100, WITH("'success_id': 7"));
    answer(110, WITH("'success_id': 7, 'failed': true") FAILED(n3, 108));
    answer(140, WITH("'success_id': 7"));
    assert_string_equal(state_at(240, WITH("'success_id': 7")), "down");
    assert_string_equal(state_at(250, WITH("'success_id': 8")), "unproven");
    assert_string_equal(state_at(275, WITH("'success_id': 8")), "running");
}

TEST(instance_whose_monitor_recovers_by_itself_runs_when_the_failure_expires)
{
    answer(100, WITH("'success_id': 7"));
    answer(110, WITH("'success_id': 8, 'failed': true") FAILED(n3, 108));
    answer(140, WITH("'success_id': 8"));
    assert_string_equal(state_at(165, WITH("'success_id': 8")), "running");
}

TEST(late_answer_with_a_failure_does_not_refute_the_recovery)
{
    answer(100, WITH("'success_id': 7"));
    answer(112, WITH("'success_id': 8"));
    answer(110, WITH("'success_id': 7, 'failed': true") FAILED(n3, 108));
    answer(111, WITH("'success_id': 8, 'failed': true") FAILED(n3, 108));
    answer(115, WITH("'success_id': 8"));
    assert_string_equal(state_at(140, WITH("'success_id': 8")), "running");
}

TEST(answer_is_overtaken_only_by_a_later_probe_that_has_succeeded)
{
    answer(100, RUNS(INSTANCE(n1, 10)));
    answer(110, "'problem': 'The probe has failed.'");
    assert_true(tracker_has_later_answer(&record, 99000));
    assert_false(tracker_has_later_answer(&record, 100000));
}

TEST(good_recovery_with_an_hourly_monitor_is_no_outage)
{
    assert_string_equal(state_at(105, RUNS(INSTANCE(n1, 3600)) FAILED(n1, 103)), "unproven");
    assert_string_equal(state_at(3700, RUNS(INSTANCE(n1, 3600)) FAILED(n1, 103)), "unproven");
    assert_string_equal(state_at(3715, RUNS(INSTANCE(n1, 3600)) FAILED(n1, 103)), "running");
}

TEST(service_that_fails_again_after_two_minutes_is_down_until_it_outlasts_a_monitor_interval)
{
    answer(100, RUNS(INSTANCE(n1, 300)) FAILED(n1, 100));
    assert_string_equal(state_at(219, RUNS(INSTANCE(n2, 300)) FAILED(n1, 219)), "unproven");
    assert_string_equal(state_at(225, RUNS(INSTANCE(n3, 300)) FAILED(n2, 220)), "down");
    assert_string_equal(state_at(534, RUNS(INSTANCE(n3, 300))), "down");
    assert_string_equal(state_at(535, RUNS(INSTANCE(n3, 300))), "running");
    assert_string_equal(state_at(600, RUNS(INSTANCE(n3, 300)) FAILED(n3, 599)), "unproven");
}

TEST(failure_of_a_replica_leaves_the_service_running)
{
    answer(100, RUNS(PRIMARY(n1) "," INSTANCE(n2, 10)));
    assert_string_equal(state_at(105, RUNS(PRIMARY(n1) "," INSTANCE(n2, 10)) FAILED(n2, 103)), "running");
    assert_int_equal(report.services[1].state, INSTANCE_UNPROVEN);
    assert_string_equal(state_at(300, RUNS(PRIMARY(n1) "," INSTANCE(n2, 10)) FAILED(n2, 299)), "running");
}

TEST(replica_promoted_after_a_failure_does_not_count_as_running_at_once)
{
    answer(100, RUNS(PRIMARY(n1) "," INSTANCE(n2, 10)));
    assert_string_equal(state_at(105, RUNS(PRIMARY(n2)) FAILED(n1, 103)), "unproven");
}

TEST(clone_whose_instances_die_in_turn_is_an_outage)
{
    answer(100, RUNS(INSTANCE(n1, 100) "," INSTANCE(n2, 100)) FAILED(n1, 100));
    answer(150, RUNS(INSTANCE(n1, 100) "," INSTANCE(n2, 100)) FAILED(n2, 150));
    answer(200, RUNS(INSTANCE(n1, 100) "," INSTANCE(n2, 100)) FAILED(n1, 200));
    assert_string_equal(state_at(250, RUNS(INSTANCE(n1, 100) "," INSTANCE(n2, 100)) FAILED(n2, 250)), "down");
}

TEST(old_failure_is_ignored_at_first_sight_and_when_it_is_listed_again)
{
    assert_string_equal(state_at(900, RUNS(INSTANCE(n1, 10)) FAILED(n1, 100)), "running");
    answer(910, RUNS(INSTANCE(n1, 10)));
    assert_string_equal(state_at(920, RUNS(INSTANCE(n1, 10)) FAILED(n1, 100)), "running");
}

TEST(new_failure_counts_even_if_the_managers_clock_is_behind)
{
    answer(900, RUNS(INSTANCE(n1, 10)));
    assert_string_equal(state_at(910, RUNS(INSTANCE(n1, 10)) FAILED(n1, 100)), "unproven");
}

TEST(recovered_service_counts_as_running_only_after_its_delayed_first_monitor)
{
    answer(100, RUNS(INSTANCE(n1, 10)));
    answer(105, RUNS(INSTANCE(n1, 0)) FAILED(n1, 103));
    assert_string_equal(state_at(150, RUNS(INSTANCE(n1, 0))), "unproven");
    assert_string_equal(state_at(155, RUNS(INSTANCE(n1, 10))), "running");
}

TEST(service_that_hung_counts_as_running_only_after_monitor_interval_plus_timeout)
{
    answer(100, RUNS(INSTANCE(
                    n1, 10)) ", 'failures': [{'name': 'db', 'node': 'n1', 'time': 100, 'timeout_s': 20}]");
    assert_string_equal(state_at(139, RUNS(INSTANCE(n1, 10))), "unproven");
    assert_string_equal(state_at(140, RUNS(INSTANCE(n1, 10))), "running");
}

TEST(two_failures_with_a_long_unobserved_time_between_them_are_no_outage)
{
    answer(100, RUNS(INSTANCE(n1, 10)) FAILED(n1, 100));
    assert_string_equal(state_at(700, RUNS(INSTANCE(n1, 10)) FAILED(n1, 690)), "unproven");
}

#define REMOTE(node) "{'name': 'db', 'node': '" #node "', 'remote': true}"

TEST(failure_on_one_remote_node_leaves_a_clone_running_on_another)
{
    answer(100, RUNS(REMOTE(r1) "," REMOTE(r2)));
    assert_string_equal(state_at(105, RUNS(REMOTE(r1) "," REMOTE(r2)) FAILED(r1, 103)), "running");
}

TEST(failed_instance_without_an_issue_becomes_an_outage)
{
    answer(100, RUNS("{'name': 'db', 'node': 'n1', 'failed': true}"));
    assert_string_equal(state_at(220, RUNS("{'name': 'db', 'node': 'n1', 'failed': true}")), "down");
}

/* ---- stops that add up ---- */

#define GUEST ", 'manager': 'Proxmox VE'"

static bool stops_often(int at_s, const char *members)
{
    answer(at_s, members);
    for (uint32_t i = 0; i < report.issue_count; i++) {
        if (report.issues[i].cause == CAUSE_STOPS_OFTEN)
            return true;
    }
    return false;
}

TEST(failures_add_up_across_nodes_until_ten_calm_minutes)
{
    answer(100, RUNS(INSTANCE(n1, 10)));
    answer(200, RUNS(INSTANCE(n2, 10)) FAILED(n1, 199));
    assert_false(stops_often(300, RUNS(INSTANCE(n3, 10)) FAILED(n2, 299)));
    assert_true(stops_often(1000, RUNS(INSTANCE(n4, 10)) FAILED(n3, 999)));
    assert_true(stops_often(1500, RUNS(INSTANCE(n4, 10)) FAILED(n4, 1499)));
    assert_true(stops_often(2099, RUNS(INSTANCE(n4, 10))));
    assert_false(stops_often(2100, RUNS(INSTANCE(n4, 10))));
}

TEST(failures_that_are_far_apart_do_not_add_up)
{
    answer(100, RUNS(INSTANCE(n1, 10)));
    answer(200, RUNS(INSTANCE(n1, 10)) FAILED(n1, 199));
    answer(700, RUNS(INSTANCE(n1, 10)) FAILED(n1, 699));
    assert_false(stops_often(1101, RUNS(INSTANCE(n1, 10)) FAILED(n1, 1100)));
}

TEST(failures_during_one_recovery_count_once)
{
    answer(100, RUNS(INSTANCE(n1, 10)));
    answer(200, ISSUE("starting") FAILED(n1, 199));
    answer(210, ISSUE("starting") FAILED(n1, 209));
    answer(220, ISSUE("starting") FAILED(n2, 219));
    assert_false(stops_often(230, RUNS(INSTANCE(n4, 10)) FAILED(n3, 229)));
}

TEST(failures_of_a_replica_do_not_add_up)
{
    answer(100, RUNS(PRIMARY(n1)));
    answer(200, RUNS(PRIMARY(n1)) FAILED(n2, 199));
    answer(300, RUNS(PRIMARY(n1)) FAILED(n2, 299));
    assert_false(stops_often(400, RUNS(PRIMARY(n1)) FAILED(n2, 399)));
}

TEST(guest_that_is_relocated_or_stopped_on_purpose_has_not_restarted)
{
    for (int at_s = 100; at_s < 700; at_s += 60) {
        answer(at_s, RUNS(INSTANCE(n1, 0)) GUEST);
        answer(at_s + 10, ISSUE("starting") GUEST);
        answer(at_s + 20, RUNS(INSTANCE(n2, 0)) GUEST);
        answer(at_s + 30, NODES "'disabled': ['db']" GUEST);
        answer(at_s + 40, ISSUE("starting") GUEST);
        assert_false(stops_often(at_s + 50, RUNS(INSTANCE(n2, 0)) GUEST));
    }
}
