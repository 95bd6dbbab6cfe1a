/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests confirm-off, by which an administrator tells node 1, perhaps wrongly, that other nodes are off. */
#include <string.h>

#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

#define NODE(id) ((struct wire_numbers){1, {id}})
#define NODES(one, other) ((struct wire_numbers){2, {one, other}})
#define NO_NODES ((struct wire_numbers){0})

static struct agent_driver d;

AGENT_DRIVER_FIXTURE(d, NULL);

/* Starts the device in ring 8, without an arbiter. `promised_to` is 0 if there is no promise on the disk. */
static void start(uint32_t node_count, const char *members, uint32_t promised_to)
{
    struct agent_event event = {
        .type = AGENT_EV_RESTORED,
        .u.restored.stored = {.promise = promised_to != 0 ? 77 : 0, .promised_to = promised_to}};

    agent_driver_init(&d, true);
    agent_driver_list_nodes(&d, node_count);
    agent_driver_step(&d, &event);
    agent_driver_nodelist(&d, members, 8);
    agent_driver_resolved(&d, 0);
}

/* Starts node 1 of two alone. Only its promise to node 2 keeps it from casting the arbiter's vote. */
static void start_with_promise(void)
{
    start(2, "1", 2);
    agent_driver_reconnect(&d);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
}

/* Confirms that `nodes` are off. Returns the reason for a refusal, or "". */
static const char *request(struct wire_numbers nodes, bool is_forced)
{
    struct agent_event event = {.type = AGENT_EV_CONFIRM_OFF, .u.confirm_off = {nodes, is_forced}};
    const char *refusal = agent_check_confirm_off(d.agent, &event.u.confirm_off);

    agent_driver_step(&d, &event);
    if (refusal == NULL)
        return "";
    assert_string_equal(d.output, "");
    return refusal;
}

static const char *confirm(struct wire_numbers nodes)
{
    return request(nodes, false);
}

static const char *force(struct wire_numbers nodes)
{
    return request(nodes, true);
}

static void reply(uint64_t present, uint32_t seq, struct wire_numbers running)
{
    d.message.type = WIRE_SET_OPTION_REPLY;
    d.message.present = present;
    d.message.seq = seq;
    d.message.u.set_option = (struct wire_set_option){.off = running};
    agent_driver_message(&d);
}

static void answer(uint32_t seq, struct wire_numbers running)
{
    reply(WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS_OFF, seq, running);
}

static void expect(enum agent_off_outcome outcome, enum agent_cast cast)
{
    assert_int_equal(agent_driver_status(&d).off_outcome, outcome);
    assert_int_equal(d.cast, cast);
}

/* ---- with the arbiter ---- */

TEST(confirm_off_is_refused_while_the_arbiter_sees_the_node_running)
{
    start_with_promise();
    assert_string_equal(confirm(NODE(2)), "");
    assert_true(wire_numbers_equal(&d.off, &NODE(2)));
    expect(AGENT_OFF_PENDING, AGENT_CAST_NO);
    answer(d.off_seq, NODE(2));
    expect(AGENT_OFF_RUNNING, AGENT_CAST_NO);

    confirm(NODE(2)); /* now it really is off */
    assert_string_equal(d.output, "SEND SET_OPTION");
    answer(d.off_seq, NO_NODES);
    expect(AGENT_OFF_DONE, AGENT_CAST_YES);
}

TEST(reply_to_an_older_confirm_off_request_is_ignored)
{
    uint32_t earlier;

    start_with_promise();
    confirm(NODE(2));
    earlier = d.off_seq;
    confirm(NODE(2));
    answer(earlier, NO_NODES);
    reply(WIRE_HAS_OFF, 0, NO_NODES);
    expect(AGENT_OFF_PENDING, AGENT_CAST_NO);
}

TEST(confirm_off_fails_if_the_arbiter_does_not_support_it)
{
    start_with_promise();
    confirm(NODE(2));
    reply(WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER), d.off_seq, NO_NODES);
    expect(AGENT_OFF_UNANSWERED, AGENT_CAST_NO);
}

TEST(confirm_off_request_is_not_resent_after_a_reconnect)
{
    start_with_promise();
    confirm(NODE(2));
    d.off = NO_NODES;
    agent_driver_reconnect(&d);
    assert_int_equal(d.off.count, 0);
    expect(AGENT_OFF_UNANSWERED, AGENT_CAST_NO);
}

TEST(confirm_off_reply_is_ignored_if_the_node_rejoined_meanwhile)
{
    start_with_promise();
    confirm(NODE(2));
    agent_driver_nodelist(&d, "1,2", 12);
    agent_driver_nodelist(&d, "1", 16);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 16);
    answer(d.off_seq, NO_NODES);
    expect(AGENT_OFF_UNANSWERED, AGENT_CAST_NO);
}

/* Node 5 was elected, and has since been removed from the node list. */
TEST(confirm_off_restores_the_vote_only_if_it_names_the_elected_node)
{
    start(4, "1,2", 5);
    assert_non_null(strstr(force(NODES(3, 4)), "not among those named"));
    agent_driver_reconnect(&d);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    assert_string_equal(confirm(NODES(3, 4)), "");
    answer(d.off_seq, NO_NODES);
    expect(AGENT_OFF_DONE, AGENT_CAST_NO);
    assert_string_equal(confirm(NODE(5)), "");
    answer(d.off_seq, NO_NODES);
    expect(AGENT_OFF_DONE, AGENT_CAST_YES);
}

TEST(confirm_off_accepts_an_unlisted_node_only_if_the_arbiter_waits_for_it)
{
    start(4, "1,2", 0);
    agent_driver_reconnect(&d);
    assert_non_null(strstr(confirm(NODES(3, 5)), "no such node"));
    agent_driver_vote_extended(&d, WIRE_VOTE_NACK, 8, (struct wire_extended){5, 300, 7});
    assert_string_equal(confirm(NODES(3, 5)), "");
    assert_non_null(strstr(confirm(NODES(5, 6)), "no such node"));
    d.message.type = WIRE_VOTE_INFO;
    d.message.present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_VOTE) |
                        WIRE_HAS(WIRE_TLV_RING_ID) | WIRE_HAS_REASON;
    d.message.u.vote = (struct wire_vote_message){
        .vote = WIRE_VOTE_NACK, .ring_id = {1, 8}, .reason = {(const uint8_t *)"stale", 5}};
    wire_set_fields(&d.message, "wait=stale current=5,6");
    agent_driver_message(&d);
    assert_string_equal(confirm(NODES(5, 6)), "");
}

TEST(confirm_off_does_not_override_a_nack_from_an_upstream_arbiter)
{
    start(2, "1", 0);
    d.ours = false;
    agent_driver_reconnect(&d);
    agent_driver_vote(&d, WIRE_VOTE_NACK, 8);
    assert_string_equal(confirm(NODE(2)), "");
    expect(AGENT_OFF_DONE, AGENT_CAST_NO);
}

/* ---- forcing the vote without the arbiter ---- */

TEST(vote_cannot_be_forced_while_corosync_hangs_or_is_down)
{
    start(2, "1", 0);
    agent_driver_core_hung(&d, true);
    assert_non_null(strstr(force(NODE(2)), "Corosync does not answer"));
    agent_driver_core_hung(&d, false);
    agent_driver_core_ended(&d);
    assert_non_null(strstr(force(NODE(2)), "Corosync does not answer"));
    assert_false(agent_is_forced(d.agent));
}

TEST(forcing_the_vote_requires_naming_exactly_the_missing_nodes)
{
    start(4, "1,2", 0);
    assert_non_null(strstr(force(NODE(3)), "all missing nodes"));
    assert_non_null(strstr(force(NODES(3, 2)), "member of the ring"));
    assert_string_equal(force(NODES(3, 4)), "");
    expect(AGENT_OFF_DONE, AGENT_CAST_YES);
    assert_string_equal(agent_driver_status(&d).why,
                        "Yes: an administrator has forced it without the arbiter");
    agent_driver_nodelist(&d, "1", 12); /* nobody has said that node 2 is off */
    assert_int_equal(d.cast, AGENT_CAST_NO);
}

TEST(nodes_confirmed_off_are_resent_on_reconnect_until_the_arbiter_decides)
{
    start(4, "1,2", 0);
    force(NODES(3, 4));
    for (int session = 0; session < 2; session++) {
        agent_driver_reconnect(&d);
        assert_true(wire_numbers_equal(&d.off, &NODES(3, 4)));
        /* Force does not prove that there is no rival. */
        assert_int_equal(d.init.state.claim, WIRE_CLAIM_LAST_HOLDER);
        d.off = NO_NODES;
    }
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    agent_driver_reconnect(&d);
    assert_int_equal(d.off.count, 0);
}

TEST(forced_vote_survives_lease_expiry_without_a_warning)
{
    start_with_promise();
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    force(NODE(2));
    assert_null(strstr(agent_driver_pass(&d, 5000), "NO"));
    expect(AGENT_OFF_DONE, AGENT_CAST_YES);
    assert_int_equal(agent_driver_logged(&d, "lease ends"), 0);
}

TEST(forced_vote_ends_when_corosync_exits)
{
    start(2, "1", 0);
    force(NODE(2));
    agent_driver_core_ended(&d);
    assert_false(agent_is_forced(d.agent));
    agent_driver_nodelist(&d, "1", 12);
    assert_int_not_equal(d.cast, AGENT_CAST_YES);
}

TEST(forced_flag_is_reported_until_the_arbiter_decides)
{
    start(2, "1", 0);
    assert_string_equal(force(NODE(2)), "");
    agent_driver_reconnect(&d);
    assert_true(d.state.forced);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    assert_false(d.state.forced);
    assert_int_equal(agent_driver_logged(&d, "no longer forced"), 1);
}
