/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests what quorate says about services, watchdogs and Proxmox VE, given an answer from the probe. */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "common/probe/probe.h"
#include "common/probe/service_log.h"
#include "quorate/logic/words/service_history.h"
#include "quorate/logic/doctor/can_stop.h"
#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/words/events.h"
#include "quorate/logic/words/services.h"
#include "tests/unit/support/unit.h"

#define NODES                                                                                                \
    "'nodes': [{'name': 'n1'}, {'name': 'n2', 'unavailable': 'is in standby'}, {'name': 'x', 'id': 3}]"
#define HA "{'without_quorum': 'reset', 'watchdog': {'kind': 'proxmox', 'timeout_s': 60}}"

static struct facts facts;

/*
 * Sets up the facts of n1 in a three-node cluster, with `answer` as the probe's JSON. For readability,
 * `answer` uses single quotes in place of double quotes.
 */
static void given(const char *answer)
{
    char json[1024] = "";

    memset(&facts, 0, sizeof(facts));
    facts.core.state = SOURCE_ANSWERS;
    facts.core.counts_votes = facts.core.quorate = facts.core.running.known = true;
    facts.core.own_id = 1;
    facts.core.node_count = facts.core.expected_votes = facts.core.total_votes = 3;
    facts.core.quorum = 2;
    facts.core.ring = (struct ring_facts){.token_ms = 3000, .consensus_ms = 3600};
    for (uint32_t i = 0; i < 3; i++) {
        facts.core.nodes[i] =
            (struct node_facts){.id = i + 1, .votes = 1, .is_configured = true, .is_member = true};
        SAY(facts.core.nodes[i].name, "n%u", i + 1);
    }
    for (size_t i = 0; answer[i] != '\0'; i++)
        json[i] = answer[i] == '\'' ? '"' : answer[i];
    services_decode(json, strlen(json), &facts.services);
}

static void assert_contains(const char *whole, const char *part)
{
    if (strstr(whole, part) == NULL)
        fail_msg("\"%s\" lacks \"%s\"", whole, part);
}

static const struct finding *finding(const char *name)
{
    static const struct finding none;
    static struct findings findings;

    findings_find(&facts, &findings);
    for (unsigned i = 0; i < findings.count; i++) {
        if (strcmp(findings.list[i].name, name) == 0)
            return &findings.list[i];
    }
    return &none;
}

TEST(invalid_probe_output_is_reported_and_keeps_only_a_valid_weight)
{
    static const char *const answers[] = {
        "",
        "7",
        "[]",
        "{'weight': 1",
        "{'weight': 1} x",
        "{'weight': '1'}",
        "{'weight': 1.5}",
        "{'weight': 1000000000000001}",
        "{'weight': 1, 'nodes': 3}",
        "{'weight': 1, 'nodes': [{}]}",
        "{'weight': 1, 'services': [{'name': 'a', 'node': 'n9'}]}",
        "{'weight': 1, 'issues': [{'name': 'a', 'cause': 'fate'}]}",
        "{'weight': 1, 'forecast': 'rain'}",
        "{'weight': 1, 'forecast_time': -1}",
        "{'weight': 1, 'forecast_s': -1}",
        "{'weight': 1, 'without_quorum': 'dance'}",
        "{'weight': 1, 'watchdog': {'kind': 'sbd', 'timeout_s': -1}}",
    };

    for (size_t i = 0; i < ARRAY_COUNT(answers); i++) {
        given(answers[i]);
        assert_contains(finding("services_unknown")->what, "printed no valid");
        assert_int_equal(facts.services.has_weight, text_starts_with(answers[i], "{'weight': 1, "));
        assert_int_equal(facts.services.service_count, 0);
    }
    given("{\n'weight': 1,\n}");
    assert_contains(facts.services.problem, "line 3");
    given("{'weight': 0, 'new': [], 'manager': 'a\\u001b'}");
    assert_true(facts.services.has_weight);
    assert_null(strchr(facts.services.manager, '\033'));
}

TEST(a_member_of_the_wrong_type_is_named_and_leaves_the_services_unknown)
{
    static const struct {
        const char *members, *named;
    } cases[] = {
        {"'maintenance': 'true'", "\"maintenance\": it must be true or false"},
        {"'outdated': 1", "\"outdated\""},
        {"'stopped': true, 'promotable': 'true'", "\"promotable\""},
        {"'manager': 7", "\"manager\": it must be a string"},
        {"'fencing': {'wait_s': '10'}", "\"wait_s\" in \"fencing\": it must be an integer"},
        {"'nodes': [{'name': 'n1'}, {'name': 'n2', 'offline': 'yes'}]", "\"offline\" in \"nodes\""},
        {NODES ", 'services': [{'name': 'a', 'node': 'n1', 'found': 'no'}]", "\"found\" in \"services\""},
        {NODES ", 'failures': [{'name': 'a', 'node': 'n1', 'time': 1, 'ignored': 0}]", "\"ignored\""},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        char answer[512] = "";

        SAY(answer, "{'weight': 1001, %s}", cases[i].members);
        given(answer);
        assert_contains(facts.services.problem, cases[i].named);
        assert_true(facts_services_are_unknown(&facts));
        assert_true(facts.services.has_weight);
        assert_int_equal(facts.services.weight, 1001);
    }
    given("{'maintenance': null, 'time': 'unknown members have any type', 'stopped outdated': 1}");
    assert_string_equal(facts.services.problem, "");
}

TEST(an_invalid_answer_does_not_deny_a_promoted_resource)
{
    given(
        "{'weight': 1, 'promotable': 'true', 'services': [{'name': 'a', 'node': 'n1', 'promoted': 'true'}]}");
    assert_true(facts.services.has_promotable);
    assert_true(facts.services.hides_promoted);
    given("{'weight': 1, 'maintenance': 'true', 'services': [{'name': 'a', 'node': 'n1', 'action': "
          "'promote'}]}");
    assert_true(facts.services.hides_promoted);
    given(
        "{'weight': 1, 'maintenance': 'true', 'services': [{'name': 'a', 'node': 'n1', 'promoted': false}]}");
    assert_false(facts.services.hides_promoted);
}

TEST(an_invalid_answer_proves_replicated_data_or_nothing)
{
    given("{'manager': 'Proxmox VE', 'maintenance': 'true'}");
    assert_int_equal(services_data(&facts.services), SERVICES_DATA_REPLICATED);
    given("{'promotable': 'false'}");
    assert_int_equal(services_data(&facts.services), SERVICES_DATA_UNKNOWN);
}

TEST(only_a_manager_that_runs_and_has_quorum_shows_that_nothing_is_replicated)
{
    given("{'weight': 1}");
    assert_int_equal(services_data(&facts.services), SERVICES_DATA_NOT_REPLICATED);
    given("{'stopped': true}");
    assert_int_equal(services_data(&facts.services), SERVICES_DATA_UNKNOWN);
    given("{'outdated': true}");
    assert_int_equal(services_data(&facts.services), SERVICES_DATA_UNKNOWN);
    given("{'stopped': true, 'promotable': true}");
    assert_int_equal(services_data(&facts.services), SERVICES_DATA_REPLICATED);
}

/* Decodes an answer with `count` entries in one list. `rest` has the members after an entry's name. */
static void given_many(const char *list, const char *rest, unsigned count)
{
    struct q_buf answer = {0};

    text_append(&answer, "{\"weight\": 7, %s\"%s\": [",
                strcmp(list, "nodes") != 0 ? "\"nodes\": [{\"name\": \"n1\"}], " : "", list);
    for (unsigned i = 0; i < count; i++)
        text_append(&answer, "%s{\"name\": \"vm:%u\"%s}", i > 0 ? ", " : "", i, rest);
    text_append(&answer, "]}");
    services_decode(q_buf_bytes(&answer), answer.size, &facts.services);
    q_buf_fini(&answer);
}

TEST(an_answer_that_would_need_too_much_memory_is_not_parsed)
{
    struct q_buf answer = {0};

    text_append(&answer, "{\"unknown\": [");
    for (unsigned i = 0; i < 2000000; i++)
        q_buf_append(&answer, "{},", 3);
    text_append(&answer, "{}]}");
    services_decode(q_buf_bytes(&answer), answer.size, &facts.services);
    q_buf_fini(&answer);
    assert_non_null(strstr(facts.services.problem, "limit of 512 MiB"));
    assert_int_equal(services_data(&facts.services), SERVICES_DATA_UNKNOWN);
}

TEST(a_list_past_its_limit_names_the_limit_and_keeps_the_weight)
{
    static const struct {
        const char *list, *rest;
        unsigned limit;
        const char *refusal;
    } cases[] = {
        {"services", ", \"node\": \"n1\"", 4096, "more than 4096 running services"},
        {"issues", ", \"cause\": \"failed\"", 4096, "more than 4096 issues"},
        {"failures", ", \"node\": \"n1\", \"time\": 1", 4096, "more than 4096 services"},
        {"nodes", "", 64, "more than 64 nodes"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        given_many(cases[i].list, cases[i].rest, cases[i].limit);
        assert_string_equal(facts.services.problem, "");
        given_many(cases[i].list, cases[i].rest, cases[i].limit + 1);
        assert_contains(facts.services.problem, cases[i].refusal);
        assert_true(facts.services.has_weight);
        assert_int_equal(facts.services.weight, 7);
    }
}

TEST(can_stop_says_no_if_a_service_cannot_run_elsewhere)
{
    static const struct {
        const char *db, *wanted;
    } cases[] = {
        {"", "Another node can take db."},
        {", 'unmanaged': true", "No. db would stop with n1"},
        {", 'unmanaged': true}, {'name': 'db', 'node': 'x'", "Yes."},
        {", 'unmanaged': true}, {'name': 'db', 'node': 'x', 'failed': true", "No. db would stop"},
        {", 'unmanaged': true}, {'name': 'db', 'node': 'n2'", "No. db would stop"},
        {", 'unmanaged': true, 'promoted': true}, {'name': 'db', 'node': 'x'", "No. db (promoted) would"},
    };
    struct stop_advice advice;

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        char answer[512] = "";

        SAY(answer, "{" NODES ", 'services': [{'name': 'db', 'node': 'n1'%s}]}", cases[i].db);
        given(answer);
        can_stop_node(&facts, &facts.core.nodes[0], &advice);
        assert_contains(advice.text, cases[i].wanted);
    }
}

static void assert_can_stop(uint32_t id, enum can_stop wanted)
{
    struct stop_advice advice;

    can_stop_node(&facts, &facts.core.nodes[id - 1], &advice);
    assert_int_equal(advice.answer, wanted);
}

/* Sets up four available nodes. `instances` has the JSON members of db on each node, up to a NULL. */
static void given_clone(const char *const instances[4])
{
    char answer[1024] =
        "{'nodes': [{'name': 'n1'}, {'name': 'n2'}, {'name': 'n3'}, {'name': 'n4'}], 'services': [";

    for (int i = 0; i < 4 && instances[i] != NULL; i++)
        SAY(answer, "%s{%s 'name': 'db', 'node': 'n%d'}", i > 0 ? ", " : "", instances[i], i + 1);
    SAY(answer, "]}");
    given(answer);
    facts.core.nodes[3] =
        (struct node_facts){.id = 4, .name = "n4", .votes = 1, .is_configured = true, .is_member = true};
    facts.core.node_count = facts.core.expected_votes = facts.core.total_votes = 4;
    facts.core.quorum = 3;
}

#define PRIMARY "'promoted': true,"
#define FAILED "'failed': true,"
#define IN_MAINTENANCE "'unmanaged': true, 'unmonitored': true,"

TEST(can_stop_relies_only_on_instances_that_are_known_to_work)
{
    static const struct {
        const char *instances[4];
        enum can_stop wanted;
    } cases[] = {
        {{IN_MAINTENANCE, IN_MAINTENANCE}, CAN_STOP_UNKNOWN},
        {{PRIMARY IN_MAINTENANCE, PRIMARY IN_MAINTENANCE}, CAN_STOP_UNKNOWN},
        {{PRIMARY IN_MAINTENANCE, PRIMARY IN_MAINTENANCE FAILED}, CAN_STOP_NO},
        {{PRIMARY, FAILED}, CAN_STOP_UNKNOWN},
        {{"", "'action': 'start',", "'action': 'stop',", FAILED}, CAN_STOP_UNKNOWN},
        /* Pacemaker promotes no replica while it counts on another primary. */
        {{PRIMARY, PRIMARY IN_MAINTENANCE, "", ""}, CAN_STOP_UNKNOWN},
        /* One good instance is enough. */
        {{"", IN_MAINTENANCE, FAILED, ""}, CAN_STOP_YES},
        {{PRIMARY, IN_MAINTENANCE, FAILED, ""}, CAN_STOP_YES},
        /* The service does not depend on a replica, or on an instance that has failed. */
        {{IN_MAINTENANCE, PRIMARY IN_MAINTENANCE}, CAN_STOP_YES},
        {{IN_MAINTENANCE FAILED, IN_MAINTENANCE}, CAN_STOP_YES},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct stop_advice advice;

        given_clone(cases[i].instances);
        can_stop_node(&facts, &facts.core.nodes[0], &advice);
        if (advice.answer != cases[i].wanted)
            fail_msg("case %zu: %s", i, advice.text);
    }
}

TEST(can_stop_waits_until_a_restarted_replica_is_proven)
{
    given_clone((const char *[4]){PRIMARY, ""});
    assert_can_stop(1, CAN_STOP_YES);
    facts.services.services[1].state = INSTANCE_UNPROVEN;
    assert_can_stop(1, CAN_STOP_UNKNOWN);
}

TEST(can_stop_says_unknown_when_information_is_missing)
{
    given("{'weight': 0}");
    assert_can_stop(1, CAN_STOP_YES);
    assert_can_stop(2, CAN_STOP_UNKNOWN);
    facts.device.weights = (struct wire_weights){.count = 2, .node_ids = {2, 3}, .values = {0, 1001}};
    assert_can_stop(2, CAN_STOP_YES);
    assert_can_stop(3, CAN_STOP_UNKNOWN);

    given("{}");
    SAY(facts.examination.boot.found[BOOT_KEY_MISSING][0].evidence, "authkey");
    assert_can_stop(1, CAN_STOP_UNKNOWN);
    assert_can_stop(2, CAN_STOP_YES);
    facts.services.is_cached = true;
    assert_can_stop(2, CAN_STOP_UNKNOWN);
}

TEST(fencing_enabled_without_a_fence_device_is_reported)
{
    given("{'fencing': {'enabled': true, 'device': false}}");
    assert_false(facts.services.has_fencing);
    assert_contains(finding("no_fence_device")->what, "cannot fail over");
    given("{'fencing': {'enabled': true}}");
    assert_true(facts.services.has_fencing);
    assert_string_equal(finding("no_fence_device")->what, "");
}

TEST(time_until_the_watchdog_reset_counts_down)
{
    static struct history history = {.count = 1, .ring = {{.time_ms = 1000000, .kind = EVENT_QUORUM_LOST}}};
    static const struct {
        int64_t now, started;
        const char *wanted;
    } cases[] = {
        {1010, 5, "in about 44 s"}, {1054, 5, "at any moment"}, {1100, 1090, "If this node has had quorum"}};

    given(HA);
    facts.history = &history;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        char text[FACTS_WHY_SIZE] = "";

        facts.now = cases[i].now;
        facts.corosync_started = cases[i].started;
        services_without_quorum(&facts, text, sizeof(text));
        assert_contains(text, cases[i].wanted);
    }
}

TEST(stopping_the_only_node_is_predicted_to_stop_the_services)
{
    struct stop_advice advice;
    char text[OUTLOOK_TEXT_SIZE];

    given("{'without_quorum': 'freeze'}");
    facts.core.node_count = facts.core.expected_votes = facts.core.total_votes = facts.core.quorum = 1;
    can_stop_node(&facts, &facts.core.nodes[0], &advice);
    assert_contains(advice.text, "services stop");
    outlook_summary(&facts, " ", text, sizeof(text));
    assert_contains(text, "services stop");
}

TEST(service_still_running_without_quorum_is_reported_as_running)
{
    static const struct {
        const char *policy, *db, *wanted;
    } cases[] = {
        {"stop", "", "should stop its services, but db may still be running."},
        {"demote", "", "Promoted services here are demoted"},
        {"demote", ", 'promoted': true",
         "should stop or demote its services, but db (promoted) may still be running."},
        {"demote", ", 'unmanaged': true", "but db may still be running."},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        char answer[512] = "", text[FACTS_WHY_SIZE] = "";

        SAY(answer, "{'without_quorum': '%s', " NODES ", 'services': [{'name': 'db', 'node': 'n1'%s}]}",
            cases[i].policy, cases[i].db);
        given(answer);
        services_without_quorum(&facts, text, sizeof(text));
        assert_contains(text, cases[i].wanted);
    }
}

TEST(rotated_service_log_is_complete_only_from_its_first_list_of_all_states)
{
    static const char answer[] =
        "{\"nodes\": [{\"name\": \"n1\"}], \"services\": [{\"name\": \"db\", \"node\": \"n1\"}]}";
    static struct service_history history;
    struct service_log log = {0};
    struct q_buf lines = {0};

    services_decode(answer, strlen(answer), &facts.services);
    for (int64_t now_ms = 1; lines.size < SERVICES_LOG_SIZE; now_ms += 60000)
        service_log_step(&log, &facts.services, true, (uint64_t)now_ms, now_ms, &lines);
    q_buf_append_u8(&lines, '\0');
    /* Skip the first lines, which the rotation has dropped. */
    for (char *rest = strchr((char *)lines.data + 100, '\n'); rest != NULL;)
        service_history_read_line(&history, strsep(&rest, "\n"));
    assert_true(history.since_ms > DAY_S * INT64_C(1000));
    assert_int_equal(history.since_ms, service_history_find(&history, "db")->changes[0].time_ms);
    service_log_reset(&log);
    q_buf_fini(&lines);
}
