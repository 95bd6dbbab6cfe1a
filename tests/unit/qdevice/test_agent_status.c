/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests what the device tells the administrator about its vote, in the status and in the log. */
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

#define assert_why(text) assert_string_equal(agent_driver_status(&d).why, text)
#define assert_outlook(text) assert_string_equal(agent_driver_status(&d).without_arbiter, text)

static struct agent_driver d;

/* Starts each test with node 1 of two alone in ring 12. It is connected, but has no verdict yet. */
static int set_up(void **state)
{
    (void)state;
    agent_driver_ready(&d, true);
    d.config.without_arbiter_s = WIRE_FOREVER_S;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1", 12);
    return 0;
}

AGENT_DRIVER_FIXTURE(d, set_up);

static void decide(enum wire_vote vote, uint64_t ring_seq, const char *reason)
{
    d.message.type = WIRE_VOTE_INFO;
    d.message.present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_VOTE) |
                        WIRE_HAS(WIRE_TLV_RING_ID) | WIRE_HAS_REASON;
    d.message.u.vote = (struct wire_vote_message){
        .vote = vote, .ring_id = {1, ring_seq}, .reason = {(const uint8_t *)reason, strlen(reason)}};
    agent_driver_message(&d);
}

static void offer(uint32_t seconds)
{
    agent_driver_vote_extended(&d, WIRE_VOTE_ACK, 12, (struct wire_extended){1, seconds, 7});
}

TEST(arbiter_decision_is_logged_once_and_shown_only_for_its_ring)
{
    decide(WIRE_VOTE_ACK, 12, "alone");
    for (unsigned repeats = 0; repeats <= 1; repeats++) {
        decide(WIRE_VOTE_NACK, 12, "tie-breaker");
        assert_int_equal(agent_driver_logged(&d, "NACK for ring 1.c: tie-breaker"), 1 - repeats);
    }
    assert_why("No: the arbiter refused it (tie-breaker)");
    agent_driver_nodelist(&d, "1,2", 16);
    assert_why("No: the arbiter has not decided yet (no reason given)");
}

TEST(status_counts_down_the_extended_lease_of_another_node)
{
    decide(WIRE_VOTE_NACK, 12, "n2 may be running");
    agent_driver_vote_extended(&d, WIRE_VOTE_NACK, 12, (struct wire_extended){2, 30, 7});
    agent_driver_pass_answered(&d, 10000);
    assert_why("No, for at most another 20 s: n2 may be running");
    agent_driver_pass_answered(&d, 21000);
    assert_why("No: n2 may be running");
    agent_driver_vote_extended(&d, WIRE_VOTE_NACK, 12, (struct wire_extended){2, WIRE_FOREVER_S, 7});
    assert_why("No: n2 may be running");
}

TEST(status_counts_down_the_extended_lease_only_while_it_is_not_renewed)
{
    offer(100);
    assert_int_equal(agent_driver_logged(&d, "keeps the vote for 100 seconds"), 1);
    agent_driver_pass(&d, 1500);
    assert_why(
        "Yes: the arbiter granted it, and the extended lease holds for 100 seconds if the arbiter fails");
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_why(
        "Yes: the arbiter cannot be reached, but the extended lease holds for 98 seconds (connection reset)");
    agent_driver_reconnect(&d);
    assert_outlook("This node keeps the vote for 98 seconds without the arbiter.");
    offer(WIRE_FOREVER_S);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_outlook("This node keeps the vote indefinitely without the arbiter.");
}

TEST(status_explains_whether_an_extended_lease_is_available)
{
    assert_non_null(strstr(agent_driver_status(&d).without_arbiter, "the nodes have not agreed"));
    d.message.type = WIRE_SET_OPTION_REPLY;
    d.message.present = WIRE_HAS_EXTENDED;
    d.message.u.set_option = (struct wire_set_option){.extended = {1, 300, 0}};
    agent_driver_message(&d);
    assert_outlook("A node that is left alone keeps the vote for 5 minutes even if the arbiter fails.");
    agent_driver_list_nodes(&d, 4);
    assert_non_null(strstr(agent_driver_status(&d).without_arbiter, "A half of the cluster that"));
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_outlook("No extended lease: the arbiter cannot be reached.");
    d.config.without_arbiter_s = 0;
    agent_driver_config(&d);
    assert_outlook("No extended lease: quorum.device.net.without_arbiter is 0.");
}

TEST(status_shows_when_the_arbiter_last_answered_an_echo)
{
    agent_driver_pass(&d, 100);
    agent_driver_echo_reply(&d, d.echo_seq);
    assert_int_equal(agent_driver_status(&d).answered_ms, d.now_ms);
}

TEST(reason_is_not_shown_in_the_next_session)
{
    decide(WIRE_VOTE_WAIT_FOR_REPLY, 12, "node 2 has not reported");
    assert_why("No: the arbiter has not decided yet (node 2 has not reported)");
    agent_driver_reconnect(&d);
    assert_why("No: the arbiter has not decided yet (no reason given)");
}

TEST(wait_that_the_arbiter_announces_is_counted_down_from_its_message)
{
    agent_driver_pass_answered(&d, 5000);
    decide(WIRE_VOTE_WAIT_FOR_REPLY, 12, "node 2 may still hold the vote");
    wire_set_fields(&d.message, "wait_ms=9000");
    agent_driver_message(&d);
    agent_driver_pass_answered(&d, 2000);
    assert_int_equal(fields_number(agent_driver_status(&d).cause, "left_s"), 7);
}

TEST(minority_says_why_it_casts_no_before_the_arbiter_has_answered)
{
    assert_string_equal(agent_driver_status(&d).cause, "vote=undecided");
    agent_driver_list_nodes(&d, 4);
    agent_driver_nodelist(&d, "1", 16);
    assert_string_equal(agent_driver_status(&d).cause, "vote=minority");
    assert_why("No: this node's partition has fewer than half of the nodes");
    decide(WIRE_VOTE_NACK, 16, "3 of 4 nodes");
    assert_string_equal(agent_driver_status(&d).cause, "vote=refused");
}

TEST(one_of_four_nodes_waits_for_the_arbiter_under_lms)
{
    d.config.algorithm = WIRE_ALGORITHM_LMS;
    agent_driver_list_nodes(&d, 4);
    agent_driver_reconnect(&d);
    assert_string_equal(agent_driver_status(&d).cause, "vote=undecided");
}

static const char *notify(const char *reason, const char *cause)
{
    d.message.type = WIRE_ASK_FOR_VOTE_REPLY;
    d.message.present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_VOTE) |
                        WIRE_HAS(WIRE_TLV_RING_ID) | WIRE_HAS_REASON;
    d.message.seq = 0;
    d.message.u.vote = (struct wire_vote_message){
        .vote = WIRE_VOTE_NO_CHANGE, .ring_id = {1, 12}, .reason = {(const uint8_t *)reason, strlen(reason)}};
    wire_set_fields(&d.message, cause);
    return agent_driver_message(&d);
}

TEST(notice_changes_the_explanation_and_nothing_else)
{
    decide(WIRE_VOTE_NACK, 12, "node 2 gets the vote");
    assert_string_equal(notify("nobody gets the vote", "rule=no_half"), "");
    assert_string_equal(agent_driver_status(&d).cause, "vote=refused rule=no_half");
    offer(100);
    assert_string_equal(notify("no rival reports", "rule=no_rival"), "");
    assert_string_equal(agent_driver_status(&d).cause, "vote=granted extended_s=100 rule=no_rival");
}

TEST(refused_node_that_only_waits_for_another_vote_to_end_is_undecided)
{
    decide(WIRE_VOTE_NACK, 12, "node 2 gets the vote");
    notify("node 2 may hold a vote", "wait=other_vote wait_ms=4000");
    assert_string_equal(agent_driver_status(&d).cause,
                        "vote=undecided left_s=4 wait=other_vote wait_ms=4000");
    assert_why("No: the arbiter has not decided yet (node 2 may hold a vote)");
    assert_int_equal(d.cast, AGENT_CAST_NO);
}

TEST(wait_for_an_absent_node_remains_a_refusal)
{
    static const char *const causes[] = {"wait=extended_lease", "wait=no_record", "wait=stale"};

    decide(WIRE_VOTE_NACK, 12, "node 2 gets the vote");
    for (size_t i = 0; i < ARRAY_COUNT(causes); i++) {
        notify("node 2 is absent", causes[i]);
        assert_true(fields_is(agent_driver_status(&d).cause, "vote", "refused"));
    }
}

TEST(refused_node_that_loses_the_arbiter_no_longer_says_who_has_the_vote)
{
    decide(WIRE_VOTE_NACK, 12, "node 2 gets the vote");
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_true(fields_is(agent_driver_status(&d).cause, "vote", "unreachable"));
}

static void tell_fields(const char *line)
{
    d.message.type = WIRE_SET_OPTION_REPLY;
    d.message.present = 0;
    wire_set_fields(&d.message, line);
    agent_driver_message(&d);
}

TEST(status_shows_what_the_arbiter_sees_until_the_session_ends)
{
    agent_driver_pass_answered(&d, 1000);
    tell_fields("seen=1,2");
    assert_string_equal(agent_driver_status(&d).presence, "seen=1,2");
    assert_int_equal(agent_driver_status(&d).presence_ms, d.now_ms);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_string_equal(agent_driver_status(&d).presence, "");
    agent_driver_reconnect(&d);
    assert_string_equal(agent_driver_status(&d).presence, "");
}

TEST(status_gives_the_node_limit_of_the_arbiter_until_an_attempt_fails_differently)
{
    d.message.type = WIRE_SERVER_ERROR;
    d.message.present = WIRE_HAS(WIRE_TLV_REPLY_ERROR_CODE);
    d.message.u.server_error.error = WIRE_ERROR_INVALID_CONFIG_LIST;
    wire_set_fields(&d.message, "max_nodes=1");
    agent_driver_message(&d);
    assert_int_equal(fields_number(agent_driver_status(&d).cause, "max_nodes"), 1);
    assert_non_null(strstr(agent_driver_pass(&d, 2000), "CONNECT"));
    assert_null(fields_find(agent_driver_status(&d).cause, "max_nodes"));
}

TEST(status_keeps_the_weights_of_all_nodes_through_a_reply_without_them)
{
    agent_driver_step(&d, &(struct agent_event){.type = AGENT_EV_WEIGHT, .u.measured.weight = {true, 5}});
    d.message.type = WIRE_SET_OPTION_REPLY;
    d.message.present = WIRE_HAS_WEIGHTS;
    d.message.u.set_option = (struct wire_set_option){.weights = {2, {1, 2}, {5, 9}}};
    agent_driver_message(&d);
    tell_fields("seen=1,2");
    assert_non_null(agent_driver_status(&d).weights);
    assert_int_equal(agent_driver_status(&d).weights->values[1], 9);
}

TEST(control_characters_in_the_arbiters_fields_do_not_reach_the_status)
{
    tell_fields("seen=1\033[2J");
    assert_non_null(strstr(agent_driver_status(&d).presence, "seen=1"));
    assert_null(strchr(agent_driver_status(&d).presence, '\033'));
}

TEST(warning_about_a_duplicate_follows_the_original_and_ends_when_the_duplicate_is_admitted)
{
    tell_fields("duplicate=2 from=192.0.2.7 connected_from=192.0.2.1 left=1");
    assert_int_equal(agent_driver_logged(&d, "192.0.2.1 was connected to the arbiter"), 1);
    tell_fields("absent=2 connected=1");
    assert_true(d.has_condition[CONDITION_DUPLICATE_NODE]);
    tell_fields("duplicate=none absent=2 connected=1");
    assert_false(d.has_condition[CONDITION_DUPLICATE_NODE]);
}

TEST(report_of_a_duplicate_that_lacks_an_address_raises_no_warning)
{
    tell_fields("duplicate=1 from=192.0.2.7");
    tell_fields("duplicate=1 connected_from=192.0.2.1");
    assert_false(d.has_condition[CONDITION_DUPLICATE_NODE]);
}

TEST(duplicate_node_is_a_condition_until_the_arbiter_has_not_reported_it_for_20_s)
{
    tell_fields("seen=1,2");
    tell_fields("connected_from=192.0.2.1 from=192.0.2.7 duplicate=1");
    assert_int_equal(
        agent_driver_logged(
            &d,
            "node 1 of this cluster: 192.0.2.1 is connected to the arbiter, and 192.0.2.7 is being refused"),
        1);
    assert_string_equal(agent_driver_status(&d).presence, "seen=1,2");
    agent_driver_pass_answered(&d, 15000);
    tell_fields("duplicate=1 from=192.0.2.7 connected_from=192.0.2.1");
    agent_driver_pass_answered(&d, 19000);
    assert_true(d.has_condition[CONDITION_DUPLICATE_NODE]);
    agent_driver_pass_answered(&d, 3000);
    assert_false(d.has_condition[CONDITION_DUPLICATE_NODE]);
}
