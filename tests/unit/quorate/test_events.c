/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests how quorate turns lines of the event log into events with causes, and how the doctor reports past
 * losses.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/words/polled.h"
#include "tests/unit/support/unit.h"

#define NOW 1800000000
#define REFUSED "vote 0 vote=refused rule=lowest_id"

static struct facts facts;
static struct history history, arbiter_history;
static int64_t now_ms;
static uint64_t told;

static void log_line(int64_t later_ms, const char *words)
{
    char line[256];

    now_ms += later_ms;
    snprintf(line, sizeof(line), "%lld %s", (long long)now_ms, words);
    events_read_line(&history, line);
}

/* Starts a test on node n2 of a two-node cluster that has quorum and the arbiter's vote. */
static int start(void **state)
{
    (void)state;
    /* A compound literal would put a copy of these megabytes on the stack. */
    memset(&facts, 0, sizeof(facts));
    facts.now = NOW + 60;
    facts.history = &history;
    facts.core = (struct core_facts){.state = SOURCE_ANSWERS, .own_id = 2, .node_count = 2};
    facts.core.nodes[0] = (struct node_facts){.id = 1, .is_configured = true, .name = "n1"};
    facts.core.nodes[1] = (struct node_facts){.id = 2, .is_configured = true, .name = "n2"};
    history = (struct history){.is_recorded = true};
    now_ms = (int64_t)NOW * 1000;
    told = 0;
    events_name_nodes(&history, &facts.core);
    log_line(0, "begin");
    log_line(0, "members 1 2");
    log_line(0, "quorum 1");
    log_line(0, "vote 1 ");
    return 0;
}

FIXTURE(start, NULL);

static void expect(const char *name, const char *text, const char *cause)
{
    const struct event *event = events_get(&history, told++);

    assert_non_null(event);
    assert_string_equal(event_names[event->kind], name);
    assert_string_equal(event->text, text);
    assert_string_equal(event->cause, cause);
}

static void expect_no_more(void)
{
    assert_int_equal(history.count, told);
}

TEST(brief_quorum_loss_is_reported_with_cause_and_duration)
{
    log_line(5000, "members 2");
    log_line(10, REFUSED);
    log_line(1, "quorum 0");
    log_line(97, "vote 1 ");
    log_line(1, "quorum 1");
    expect("node_left", "n1 left the cluster.", "");
    expect("vote_lost", "n2 lost the arbiter's vote.",
           "The cluster was split, and the tie-breaker favoured the other side.");
    expect("quorum_lost", "n2 lost quorum.",
           "n1 was missing. The cluster was split, and the tie-breaker favoured the other side.");
    expect("vote_granted", "n2 got the arbiter's vote back after 98 ms.", "");
    expect("quorum_regained", "n2 regained quorum after 98 ms.", "");
    expect_no_more();
}

TEST(vote_lost_to_the_side_with_more_services_names_that_cause)
{
    log_line(5000, "vote 0 vote=refused rule=services winners=1 losers=2");
    expect("vote_lost", "n2 lost the arbiter's vote.",
           "The cluster was split, and the other side ran more of the services.");
}

TEST(same_change_logged_twice_becomes_one_event)
{
    log_line(5000, "vote 0 ");
    log_line(0, "quorum 0");
    log_line(2, "vote 0 vote=unreachable obstacle=network");
    log_line(0, "quorum 0");
    expect("vote_lost", "n2 lost the arbiter's vote.", "The arbiter did not answer.");
    expect("quorum_lost", "n2 lost quorum.", "The arbiter did not answer.");
    expect_no_more();
}

TEST(cause_of_an_earlier_vote_loss_is_not_reused)
{
    log_line(5000, REFUSED);
    log_line(5000, "vote 1 ");
    log_line(5000, "vote 0 ");
    told = 2;
    expect("vote_lost", "n2 lost the arbiter's vote.", "");
}

/*
 * The device and the recorder may log a forced vote in either order. A forced vote ends with a new ring, or
 * when the arbiter grants the vote.
 */
TEST(forced_vote_is_not_reported_as_granted_by_the_arbiter)
{
    log_line(5000, "vote 0 vote=unreachable obstacle=network");
    log_line(5000, "vote 1 ");
    log_line(1, "vote 1 vote=forced");
    log_line(5000, "vote 0 vote=unreachable obstacle=network");
    log_line(5000, "vote 1 vote=forced");
    log_line(200, "vote 1 ");
    log_line(5000, "vote 1 vote=granted");
    expect("vote_lost", "n2 lost the arbiter's vote.", "The arbiter did not answer.");
    expect("vote_forced", "An administrator forced quorum on n2.", "");
    expect("vote_forced", "An administrator forced quorum on n2.", "");
    expect("vote_granted", "n2 got the arbiter's vote back after 20 seconds.", "");
    expect_no_more();
}

TEST(quorum_loss_during_a_recording_gap_is_reported_without_a_time)
{
    log_line(9000, "begin");
    log_line(0, "members 2");
    log_line(0, "quorum 0");
    /* The vote is refused now, but that need not be why quorum was lost. */
    log_line(0, REFUSED);
    expect("quorum_lost", "n2 lost quorum at some time before this, while nothing was recording.", "");
    assert_int_equal(events_known_since_ms(&history), now_ms);
    history.is_recorded = false;
    assert_int_equal(events_known_since_ms(&history), 0);
}

TEST(corosync_stop_is_reported_as_quorum_loss)
{
    log_line(5000, "stopped");
    log_line(0, "vote 0 vote=no_ring");
    expect("quorum_lost", "n2 lost quorum.", "corosync was stopped, or crashed, on this node.");
    expect_no_more();
}

TEST(malformed_log_lines_are_ignored)
{
    static const char *const lines[] = {
        "",          "5",         "x quorum 0",  "-5 quorum 0",
        "5 quorum ", "5 members", "5 members x", "99999999999999999999 quorum 0"};

    for (size_t i = 0; i < ARRAY_COUNT(lines); i++)
        events_read_line(&history, lines[i]);
    expect_no_more();
}

TEST(link_changes_and_certificate_expiry_produce_events)
{
    struct link_facts *link = &facts.core.nodes[0].links[1];

    *link = (struct link_facts){.known = true, .up = true, .address = "10.0.0.1"};
    polled_compare(&history, &facts, now_ms);
    expect_no_more();
    link->down_count++; /* the link failed and recovered between two polls */
    polled_compare(&history, &facts, now_ms);
    expect("link_down", "Link 1 to n1 (10.0.0.1) is down.", "");
    expect("link_up", "Link 1 to n1 (10.0.0.1) is up again.", "");
    link->up = false;
    facts.core.state = SOURCE_SILENT;
    polled_compare(&history, &facts, now_ms);
    expect_no_more();
    facts.core.state = SOURCE_ANSWERS;
    facts.certificate = (struct certificate_facts){true, 0, facts.now + 29 * DAY_S};
    snprintf(facts.file.value[CONF_DEVICE_MODEL], FACTS_TEXT_SIZE, "net");
    polled_compare(&history, &facts, now_ms);
    polled_compare(&history, &facts, now_ms);
    expect("link_down", "Link 1 to n1 (10.0.0.1) is down.", "");
    expect("certificate_expires",
           "This node's certificate for the arbiter expires in 29 days. Run quorate doctor.", "");
    expect_no_more();
}

TEST(link_change_found_after_a_long_gap_is_no_event)
{
    struct link_facts *link = &facts.core.nodes[0].links[1];

    *link = (struct link_facts){.known = true, .up = true};
    polled_compare(&history, &facts, now_ms);
    link->up = false;
    polled_compare(&history, &facts, now_ms + 3600000);
    expect_no_more();
    link->up = true;
    polled_compare(&history, &facts, now_ms + 3605000);
    assert_string_equal(events_get(&history, history.count - 1)->text, "Link 1 to n1 is up again.");
}

static const struct finding *losses(void)
{
    static struct findings findings;

    findings_find(&facts, &findings);
    for (unsigned i = 0; i < findings.count; i++) {
        if (strcmp(findings.list[i].name, "quorum_losses") == 0)
            return &findings.list[i];
    }
    return NULL;
}

static void lose_quorum(unsigned times)
{
    while (times-- > 0) {
        log_line(10000, "quorum 0");
        log_line(98, "quorum 1");
    }
}

TEST(doctor_reports_quorum_losses_for_one_day)
{
    assert_null(losses());
    lose_quorum(1);
    assert_int_equal(losses()->severity, SEVERITY_ADVICE);
    assert_string_equal(losses()->evidence,
                        "At 08:00:10 n2 lost quorum. The cause is unknown. n2 regained quorum after 98 ms.");
    lose_quorum(3);
    assert_int_equal(losses()->severity, SEVERITY_WARNING);
    assert_string_equal(losses()->what, "This node lost quorum 4 times in the last hour.");
    assert_non_null(strstr(losses()->remedy.text, "this warning ends at 09:00:20."));
    facts.now += 3600;
    assert_int_equal(losses()->severity, SEVERITY_ADVICE);
    facts.now += DAY_S;
    assert_null(losses());
}

TEST(full_history_drops_its_oldest_events)
{
    lose_quorum(EVENTS_MAX);
    assert_null(events_get(&history, EVENTS_MAX - 1));
    assert_int_equal(events_first_of_day(&history, NOW), EVENTS_MAX);
    assert_int_equal(events_known_since_ms(&history), events_get(&history, EVENTS_MAX)->time_ms);
}

TEST(doctor_does_not_count_a_clean_shutdown_as_quorum_loss)
{
    log_line(5000, "stopped");
    assert_non_null(losses());
    log_line(200, "exited");
    assert_null(losses());
    log_line(5000, "vote 1");
    log_line(0, "quorum 1");
    log_line(5000, "vote 0 vote=stopped");
    log_line(1, "quorum 0");
    assert_non_null(losses());
    log_line(3000, "stopped");
    assert_null(losses());
    log_line(5000, "quorum 1");
    log_line(5000, "quorum 0");
    log_line(5000, "stopped");
    log_line(200, "exited"); /* a clean shutdown does not cancel an earlier loss */
    assert_non_null(losses());
}

TEST(events_of_earlier_boots_are_read_from_a_damaged_log)
{
    static const char saved[] = "\n1000 1000 quorum 1\n1000 2000 end"
                                "\n3000 3000 members 2\n3000 3000 quorum 1\n3000 4000 quorum 0\n30\0\0\0"
                                "\n9000 9000 quorum 1\n9000 9500 quorum 0\n";

    events_read_saved(&history, saved, sizeof(saved) - 1, 9000, 8000);
    expect("node_rebooted", "n2 was rebooted.", "");
    expect("quorum_lost", "n2 lost quorum.", "n1 was missing.");
    expect("node_reset", "n2 started after it was fenced, crashed or lost power.",
           "It had lost quorum at 00:00:04. n1 was missing.");
    expect_no_more();
}

TEST(wait_for_the_current_nodes_outlasts_reboots_and_ends_with_quorum)
{
    static const char saved[] = "1000 1000 vote 0 vote=undecided\n"
                                "1000 2000 vote 0 vote=withheld wait=stale current=1\n"
                                "3000 3000 quorum 0\n3000 3000 vote 0 vote=unreachable\n";

    events_read_saved(&history, saved, sizeof(saved) - 1, 9000, 8000);
    assert_true(fields_has_id(history.stale_wait, "current", 1));
    log_line(10000, "quorum 1");
    assert_string_equal(history.stale_wait, "");
}

/*
 * Adds an arbiter log entry about the cluster alpha, dated `second` seconds after NOW, to the arbiter's
 * history.
 */
static void read_entry(uint64_t number, int64_t second, const char *cause)
{
    polled_read_entry(&arbiter_history, &facts.arbiter,
                      &(struct arbiter_entry){number, (NOW + second) * 1000, "alpha", cause});
}

/* Starts a test as start() does, with an arbiter on the same host that has been running since NOW. */
static int start_arbiter(void **state)
{
    static struct served_node node = {.id = 2, .name = "a2"};
    static struct cluster_facts cluster = {.name = "alpha", .node_count = 1, .nodes = &node};

    start(state);
    arbiter_history = (struct history){.is_recorded = true};
    facts.arbiter_history = &arbiter_history;
    facts.arbiter = (struct arbiter_facts){.state = SOURCE_ANSWERS,
                                           .started = NOW,
                                           .started_text = "first",
                                           .cluster_count = 1,
                                           .clusters = &cluster};
    assert_int_equal(polled_follow_arbiter(&arbiter_history, &facts), 0);
    return 0;
}

TEST_WITH(arbiter_log_entries_replace_events_inferred_by_polling, start_arbiter, NULL)
{
    static const struct arbiter_facts before = {.state = SOURCE_ABSENT};
    const struct event *list[EVENTS_LISTED_MAX];

    log_line(20000, "quorum 0");
    polled_compare_arbiter(&history, &before, &facts, facts.now * 1000);
    read_entry(1, 10, "decided=lost node=2");
    read_entry(2, 30, "decided=stopped node=2");
    assert_int_equal(polled_list_day(&facts, list), 4);
    assert_true(list[0]->is_planned);
    assert_string_equal(event_names[list[1]->kind], "quorum_lost");
    assert_string_equal(list[2]->text, "alpha: The arbiter lost a2.");
    assert_int_equal(list[2]->time_ms / 1000, NOW + 10);
    assert_string_equal(event_names[list[3]->kind], "arbiter_started");
    facts.arbiter_history = NULL;
    assert_int_equal(polled_list_day(&facts, list), 3);
    assert_string_equal(event_names[list[0]->kind], "cluster_healthy");
}

TEST_WITH(history_is_known_only_since_the_last_log_gap_or_arbiter_restart, start_arbiter, NULL)
{
    read_entry(1, 10, "decided=connected node=2");
    assert_int_equal(events_known_since_ms(&arbiter_history) / 1000, NOW);
    read_entry(7, 20, "decided=lost node=2");
    assert_int_equal(polled_follow_arbiter(&arbiter_history, &facts), 7);
    assert_int_equal(events_known_since_ms(&arbiter_history) / 1000, NOW + 20);
    facts.arbiter.started = NOW + 30;
    strcpy(facts.arbiter.started_text, "second");
    assert_int_equal(polled_follow_arbiter(&arbiter_history, &facts), 0);
    assert_int_equal(events_known_since_ms(&arbiter_history) / 1000, NOW + 30);
}
