/* SPDX-License-Identifier: BSD-3-Clause */
/* For how long services have been pending, from one answer of the probe to the next. */
#include <stdio.h>
#include <string.h>

#include "common/probe/pending.h"
#include "common/probe/probe.h"
#include "tests/unit/support/unit.h"

#define NODES "'manager': 'Pacemaker', 'nodes': [{'name': 'n1'}, {'name': 'n2'}], "
#define RUNS NODES "'services': [{'name': 'db', 'node': 'n2'}]"
#define ISSUE(cause) NODES "'issues': [{'name': 'db', 'cause': '" cause "'}]"
#define NO_MANAGER                                                                                           \
    "'manager': 'Pacemaker', 'problem': 'Stopped.', 'stopped': true, "                                       \
    "'issues': [{'name': 'Pacemaker', 'cause': 'no_manager'}]"

static struct services_report report;
static json_t *record;

static int forget(void **state)
{
    (void)state;
    json_decref(record);
    record = NULL;
    return 0;
}

FIXTURE(NULL, forget);

/* Takes an answer, with ' in place of ", at this second. Returns the first issue. */
static const struct service *answer(uint64_t at_s, const char *members)
{
    char json[512];
    json_t *next;

    snprintf(json, sizeof(json), "{%s}", members);
    for (char *quote; (quote = strchr(json, '\'')) != NULL;)
        *quote = '"';
    services_decode(json, strlen(json), &report);
    next = pending_step(record, &report, at_s * 1000);
    json_decref(record);
    record = next;
    return &report.issues[0];
}

TEST(pending_time_accumulates_until_the_service_runs)
{
    assert_int_equal(answer(100, ISSUE("starting"))->pending_s, 0);
    assert_int_equal(answer(130, ISSUE("restarting"))->pending_s, 30);
    answer(140, "'problem': 'The probe has failed.'");
    assert_int_equal(answer(150, ISSUE("starting"))->pending_s, 50);
    answer(160, RUNS);
    assert_int_equal(answer(170, ISSUE("starting"))->pending_s, 0);
}

TEST(pending_time_restarts_with_a_new_start_attempt)
{
    answer(100, ISSUE("starting"));
    answer(110, ISSUE("unplaced"));
    assert_int_equal(answer(900, ISSUE("starting"))->pending_s, 0);
}

TEST(short_absence_of_the_resource_manager_counts_as_pending_time)
{
    answer(100, NO_MANAGER);
    assert_int_equal(answer(190, NO_MANAGER)->pending_s, 90);
    assert_int_equal(answer(200, ISSUE("starting"))->pending_s, 100);
    answer(300, NO_MANAGER);
    assert_int_equal(answer(300 + SERVICES_PENDING_S, ISSUE("starting"))->pending_s, 0);
}

TEST(pending_service_reports_the_node_it_last_ran_on)
{
    assert_int_equal(answer(90, ISSUE("starting"))->node, 2);
    answer(100, RUNS);
    assert_int_equal(answer(110, ISSUE("starting"))->node, 1);
    assert_int_equal(answer(120, ISSUE("unplaced"))->node, 1);
    assert_int_equal(answer(130, ISSUE("unplaced"))->node, 1);
}
