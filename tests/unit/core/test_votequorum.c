/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests votequorum in the situations of docs/spec/votequorum.md, on rings that the test forms. Each test
 * checks what clients are told, and what `corosync-quorumtool` would show. Where upstream's daemon was
 * observed in the same situation, the test uses its numbers.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/core/support/votequorum_cluster.h"
#include "tests/unit/support/unit.h"

static struct vq_cluster cluster; /* too large for the stack */

static int tear_down(void **state)
{
    (void)state;
    vq_cluster_fini(&cluster);
    return 0;
}

FIXTURE(NULL, tear_down);

#define ALL(count) ((1u << (count)) - 1)

static void for_all(void (*change)(struct votequorum_config *config))
{
    for (uint32_t id = 1; id <= cluster.count; id++)
        change(&cluster.nodes[id].config);
}

/* Starts `count` nodes in one ring. `change`, unless NULL, first adjusts each node's configuration. */
static void bring_up(uint32_t count, void (*change)(struct votequorum_config *config))
{
    vq_cluster_init(&cluster, count);
    if (change != NULL)
        for_all(change);
    vq_cluster_start_all(&cluster, ALL(count));
    vq_cluster_form(&cluster, ALL(count));
}

static void split(uint32_t one, uint32_t other)
{
    vq_cluster_form(&cluster, one);
    vq_cluster_form(&cluster, other);
}

/* Returns a node's status as "expected highest total quorum flags", as in votequorum.md section 9.1. */
static const char *shown(uint32_t id)
{
    static char text[128];
    const struct vq_info *info = vq_cluster_info(&cluster, id, 0);

    snprintf(text, sizeof(text), "%u %u %u %u %#x", info->expected_votes, info->highest_expected,
             info->total_votes, info->quorum, info->flags);
    return text;
}

static enum cs_error ask_votes(uint32_t id, enum votequorum_request_type type, uint32_t node_id,
                               uint32_t votes)
{
    struct vq_request request = {.type = type, .node_id = node_id, .votes = votes};

    return vq_cluster_ask(&cluster, id, &request);
}

static enum cs_error track(uint32_t id, uint32_t flags)
{
    struct vq_request request = {.type = VOTEQUORUM_TRACK_START, .flags = flags, .context = 7};

    return vq_cluster_ask(&cluster, id, &request);
}

#define QUORATE VOTEQUORUM_INFO_IS_QUORATE
#define WFA VOTEQUORUM_INFO_WAITS_FOR_ALL

/* ---- membership ---------------------------------------------------------------------------------------- */

TEST(only_the_majority_partition_is_quorate)
{
    bring_up(3, NULL);
    assert_int_equal(vq_cluster_quorate(&cluster), 7);
    assert_string_equal(shown(1), "3 3 3 2 0x2");
    split(3, 4);
    assert_int_equal(vq_cluster_quorate(&cluster), 3);
    assert_string_equal(shown(2), "3 3 2 2 0x2");
    assert_string_equal(shown(3), "3 3 1 2 0");
    assert_int_equal(vq_cluster_info(&cluster, 1, 3)->state, VOTEQUORUM_DEAD);
    vq_cluster_form(&cluster, 7);
    assert_int_equal(vq_cluster_quorate(&cluster), 7);
    assert_int_equal(vq_cluster_info(&cluster, 1, 3)->state, VOTEQUORUM_MEMBER);
}

/* The events are those of votequorum.md section 6.3: node 1 of three sees node 3 leave and return. */
TEST(clients_get_events_in_the_same_order_as_upstream)
{
    bring_up(3, NULL);
    vq_cluster_told(&cluster, 1);
    assert_int_equal(track(1, VOTEQUORUM_TRACK_CHANGES), CS_ERROR_OK);
    assert_string_equal(vq_cluster_told(&cluster, 1),
                        "NODELIST 1.5 [1 2 3]; QUORUM 1 [1/1 2/1 3/1]; ANSWER 1; ");
    split(3, 4);
    assert_string_equal(vq_cluster_told(&cluster, 1),
                        "NODELIST 1.9 [1 2]; PASS; REPORT 1 1.9 [1 2]; QUORUM 1 [1/1 2/1 3/2]; ");
    vq_cluster_form(&cluster, 7);
    assert_string_equal(vq_cluster_told(&cluster, 1),
                        "NODELIST 1.17 [1 2 3]; PASS; REPORT 1 1.17 [1 2 3]; QUORUM 1 [1/1 2/1 3/1]; ");
    assert_int_equal(vq_cluster_key(&cluster, 1, "runtime.votequorum.highest_node_id"), 3);
}

TEST(second_track_start_sends_the_state_and_then_fails)
{
    struct vq_request stop = {.type = VOTEQUORUM_TRACK_STOP};

    bring_up(2, NULL);
    vq_cluster_told(&cluster, 1);
    assert_int_equal(vq_cluster_ask(&cluster, 1, &stop), CS_ERROR_NOT_EXIST);
    assert_int_equal(track(1, 0), CS_ERROR_OK);
    assert_string_equal(vq_cluster_told(&cluster, 1), "ANSWER 12; ANSWER 1; ");
    assert_int_equal(track(1, VOTEQUORUM_TRACK_CURRENT), CS_ERROR_OK);
    assert_int_equal(vq_cluster_ask(&cluster, 1, &stop),
                     CS_ERROR_NOT_EXIST); /* CURRENT alone does not register */
    vq_cluster_told(&cluster, 1);
    assert_int_equal(track(1, VOTEQUORUM_TRACK_CHANGES_ONLY), CS_ERROR_OK);
    assert_string_equal(vq_cluster_told(&cluster, 1), "ANSWER 1; ");
    assert_int_equal(track(1, VOTEQUORUM_TRACK_CURRENT), CS_ERROR_EXIST);
    assert_string_equal(vq_cluster_told(&cluster, 1), "NODELIST 1.5 [1 2]; QUORUM 1 [1/1 2/1]; ANSWER 14; ");
    assert_int_equal(track(1, 0), CS_ERROR_EXIST);
    assert_int_equal(vq_cluster_ask(&cluster, 1, &stop), CS_ERROR_OK);
    assert_int_equal(track(1, VOTEQUORUM_TRACK_CHANGES), CS_ERROR_OK);
    vq_cluster_event(&cluster, 1, SERVICE_EV_GONE);
    vq_cluster_told(&cluster, 1);
    vq_cluster_form(&cluster, 3);
    assert_string_equal(vq_cluster_told(&cluster, 1), "PASS; REPORT 1 1.9 [1 2]; ");
}

TEST(info_request_for_an_unknown_node_fails_with_an_empty_reply)
{
    static const struct vq_info nothing;
    size_t without_padding = offsetof(struct vq_info, device_name) + sizeof(nothing.device_name);

    bring_up(2, NULL);
    assert_memory_equal(vq_cluster_info(&cluster, 1, 9), &nothing, without_padding);
    assert_int_equal(cluster.nodes[1].answer, CS_ERROR_NOT_EXIST);
    assert_int_equal(vq_cluster_info(&cluster, 1, 2)->node_id, 2);
    assert_int_equal(vq_cluster_info(&cluster, 2, 0)->node_id, 2);
}

/* An aborted synchronisation decides nothing, and leaves the earlier state unchanged. */
TEST(aborted_sync_leaves_quorum_unchanged)
{
    bring_up(3, NULL);
    vq_cluster_device(&cluster, 1, VOTEQUORUM_REGISTER, 0);
    vq_cluster_poll(&cluster, 1, true);
    vq_cluster_told(&cluster, 1);
    vq_cluster_form(&cluster, 1); /* this waits for the device's poll */
    assert_string_equal(vq_cluster_told(&cluster, 1), "");
    vq_cluster_abort(&cluster, 1);
    vq_cluster_poll(&cluster, 1, false);
    vq_cluster_form(&cluster, 7);
    vq_cluster_poll(&cluster, 1, false);
    assert_int_equal(vq_cluster_quorate(&cluster), 7);
}

/* ---- two_node, wait_for_all ---------------------------------------------------------------------------- */

static void two_node(struct votequorum_config *config)
{
    config->two_node = true;
}

static void two_node_without_wait(struct votequorum_config *config)
{
    config->two_node = true;
    config->has_wait_for_all = true;
}

static void wait_for_all(struct votequorum_config *config)
{
    config->has_wait_for_all = true;
    config->wait_for_all = true;
}

/* Covers the two_node rows of the table in docs/spec/votequorum.md section 9.1. */
TEST(two_node_waits_for_both_nodes_at_start_and_then_survives_alone)
{
    vq_cluster_init(&cluster, 2);
    for_all(two_node);
    vq_cluster_start(&cluster, 1);
    vq_cluster_form(&cluster, 1);
    assert_string_equal(shown(1), "2 2 1 1 0x5");
    vq_cluster_start(&cluster, 2);
    vq_cluster_form(&cluster, 3);
    assert_string_equal(shown(1), "2 2 2 1 0x7");
    assert_int_equal(vq_cluster_key(&cluster, 1, "runtime.votequorum.wait_for_all_status"), 0);
    vq_cluster_kill(&cluster, 2);
    vq_cluster_form(&cluster, 1);
    assert_string_equal(shown(1), "2 2 1 1 0x7");
    vq_cluster_kill(&cluster, 1);
    vq_cluster_start(&cluster, 1);
    vq_cluster_form(&cluster, 1);
    assert_string_equal(shown(1), "2 2 1 1 0x5");
    assert_int_equal(vq_cluster_key(&cluster, 1, "runtime.votequorum.wait_for_all_status"), 1);
}

TEST(two_node_without_wait_for_all_is_quorate_at_startup)
{
    vq_cluster_init(&cluster, 2);
    for_all(two_node_without_wait);
    vq_cluster_start(&cluster, 1);
    assert_string_equal(vq_cluster_told(&cluster, 1), "REPORT 1 0.0 []; ");
    vq_cluster_form(&cluster, 1);
    assert_string_equal(shown(1), "2 2 1 1 0x3");
}

/* See docs/spec/votequorum.md sections 4.2 and 9.1. */
TEST(wait_for_all_applies_again_after_quorum_is_lost)
{
    vq_cluster_init(&cluster, 3);
    for_all(wait_for_all);
    vq_cluster_start_all(&cluster, 7);
    vq_cluster_form(&cluster, 3);
    assert_string_equal(shown(1), "3 3 2 2 0x4");
    vq_cluster_form(&cluster, 7);
    assert_string_equal(shown(1), "3 3 3 2 0x6");
    vq_cluster_kill(&cluster, 3);
    vq_cluster_form(&cluster, 3);
    assert_int_equal(vq_cluster_quorate(&cluster), 3);
    split(1, 2);
    assert_int_equal(vq_cluster_quorate(&cluster), 0);
    vq_cluster_form(&cluster, 3);
    assert_string_equal(shown(1), "3 3 2 2 0x4");
    vq_cluster_start(&cluster, 3);
    vq_cluster_form(&cluster, 7);
    assert_int_equal(vq_cluster_quorate(&cluster), 7);
}

TEST(node_that_joins_a_quorate_partition_skips_wait_for_all)
{
    vq_cluster_init(&cluster, 5);
    for_all(wait_for_all);
    vq_cluster_start_all(&cluster, 31);
    vq_cluster_form(&cluster, 31);
    split(7, 24);
    assert_int_equal(vq_cluster_quorate(&cluster), 7);
    vq_cluster_kill(&cluster, 5);
    vq_cluster_form(&cluster, 15);
    assert_int_equal(vq_cluster_quorate(&cluster), 15);
}

TEST(cancelling_wait_for_all_on_one_node_applies_to_all)
{
    vq_cluster_init(&cluster, 3);
    for_all(wait_for_all);
    vq_cluster_start_all(&cluster, 3);
    vq_cluster_form(&cluster, 3);
    assert_int_equal(vq_cluster_quorate(&cluster), 0);
    vq_cluster_cancel_wait(&cluster, 1);
    assert_int_equal(vq_cluster_quorate(&cluster), 3);
    assert_int_equal(vq_cluster_key(&cluster, 1, "quorum.cancel_wait_for_all"), 0);
    assert_true(vq_cluster_key(&cluster, 2, "quorum.cancel_wait_for_all") == VQ_NO_KEY);
}

/* ---- last_man_standing, auto_tie_breaker --------------------------------------------------------------- */

static void last_man(struct votequorum_config *config)
{
    config->last_man_standing = true;
    config->has_wait_for_all = true;
    config->wait_for_all = true;
}

static void last_man_and_tie_breaker(struct votequorum_config *config)
{
    last_man(config);
    config->auto_tie_breaker = true;
}

static void tie_breaker(struct votequorum_config *config)
{
    config->auto_tie_breaker = true;
}

static void tie_breaker_list(struct votequorum_config *config)
{
    config->auto_tie_breaker = true;
    config->auto_tie_breaker_node = "2 1";
}

TEST(last_man_standing_lowers_expected_votes_after_its_window)
{
    bring_up(3, last_man);
    track(1, VOTEQUORUM_TRACK_CHANGES);
    split(3, 4);
    assert_string_equal(shown(1), "3 3 2 2 0xe");
    vq_cluster_told(&cluster, 1);
    vq_cluster_advance(&cluster, 9999);
    assert_string_equal(shown(1), "3 3 2 2 0xe");
    vq_cluster_told(&cluster, 1);
    vq_cluster_advance(&cluster, 1);
    assert_string_equal(vq_cluster_told(&cluster, 1), ""); /* nobody is told */
    assert_string_equal(shown(1), "2 2 2 2 0xe");
    vq_cluster_told(&cluster, 1);
    vq_cluster_form(&cluster, 7);
    assert_string_equal(vq_cluster_told(&cluster, 1),
                        "NODELIST 1.17 [1 2 3]; PASS; EXPECTED 3; REPORT 1 1.17 [1 2 3]; "
                        "QUORUM 1 [1/1 2/1 3/1]; ");
    assert_string_equal(shown(1), "3 3 3 2 0xe");
}

TEST(last_man_standing_with_tie_breaker_keeps_quorum_down_to_one_node)
{
    bring_up(4, last_man_and_tie_breaker);
    for (uint32_t left = 3; left > 0; left--) {
        vq_cluster_kill(&cluster, left + 1);
        vq_cluster_form(&cluster, ALL(left));
        assert_int_equal(vq_cluster_quorate(&cluster), ALL(left));
        vq_cluster_advance(&cluster, 10000);
        assert_int_equal(vq_cluster_info(&cluster, 1, 0)->expected_votes, left);
    }
}

/* If the window ended during a ring change, the new quorum would be based on an incomplete count of votes. */
TEST(last_man_standing_does_not_lower_quorum_during_a_ring_change)
{
    bring_up(3, last_man);
    split(3, 4);
    vq_cluster_lose_token(&cluster, 3);
    vq_cluster_advance(&cluster, 9000);
    vq_cluster_form(&cluster, 1);
    assert_int_equal(vq_cluster_quorate(&cluster) & 1, 0);
    vq_cluster_advance(&cluster, 20000);
    assert_int_equal(vq_cluster_quorate(&cluster) & 1, 0);
}

TEST(last_man_standing_timer_is_suspended_during_sync)
{
    uint32_t ids[] = {1};
    struct node_set members = {ids, 1};
    struct service_event event = {.type = SERVICE_EV_SYNC_INIT, .u.init = {{1, 99}, &members, &members}};
    struct votequorum *machine;

    bring_up(3, last_man);
    split(3, 4);
    machine = cluster.nodes[1].machine;
    assert_int_equal(votequorum_deadline_ms(machine), cluster.now_ms + 10000);
    event.now_ms = cluster.now_ms;
    votequorum_step(machine, &event, &cluster.out);
    assert_true(votequorum_deadline_ms(machine) == SERVICE_NEVER);
    event = (struct service_event){.type = SERVICE_EV_TIME, .now_ms = cluster.now_ms + 20000};
    votequorum_step(machine, &event, &cluster.out);
    outbox_reset(&cluster.out);
    cluster.now_ms += 20000;
    assert_int_equal(vq_cluster_info(&cluster, 1, 0)->expected_votes, 3);
}

static void all_wait(struct votequorum_config *config)
{
    config->has_wait_for_all = true;
    config->wait_for_all = true;
}

/* During the synchronisation, node 3 briefly counts too few votes. That must not restart wait_for_all. */
TEST(node_that_moves_to_another_majority_is_quorate_at_once)
{
    for (int i = 0; i < 2; i++) {
        vq_cluster_fini(&cluster);
        bring_up(3, i == 0 ? all_wait : last_man);
        split(0x1, 0x6);
        split(0x2, 0x5);
        assert_int_equal(vq_cluster_quorate(&cluster), 0x5);
    }
}

TEST(nodes_dropped_by_last_man_standing_cannot_form_a_second_quorum)
{
    static const struct {
        uint32_t count, rest, last;
        void (*change)(struct votequorum_config *config);
    } cases[] = {{5, 0x7, 0x3, last_man}, {3, 0x3, 0x1, last_man_and_tie_breaker}};

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        uint32_t all = ALL(cases[i].count);

        vq_cluster_fini(&cluster);
        bring_up(cases[i].count, cases[i].change);
        split(cases[i].rest, all & ~cases[i].rest);
        vq_cluster_advance(&cluster, 10000);
        split(cases[i].last, all & ~cases[i].last);
        assert_int_equal(vq_cluster_quorate(&cluster), cases[i].last);
        vq_cluster_form(&cluster, all);
        assert_int_equal(vq_cluster_quorate(&cluster), all);
    }
}

TEST(last_man_standing_is_disabled_if_votes_are_unequal)
{
    vq_cluster_init(&cluster, 3);
    for_all(last_man);
    cluster.list[1].votes = 2;
    vq_cluster_start_all(&cluster, 7);
    assert_int_equal(vq_cluster_info(&cluster, 1, 0)->flags & VOTEQUORUM_INFO_LMS, VOTEQUORUM_INFO_LMS);
    assert_int_equal(vq_cluster_info(&cluster, 2, 0)->flags & VOTEQUORUM_INFO_LMS, 0);
    vq_cluster_form(&cluster, 7);
    assert_int_equal(vq_cluster_info(&cluster, 1, 0)->flags & VOTEQUORUM_INFO_LMS, 0);
    split(3, 4);
    vq_cluster_advance(&cluster, 20000);
    assert_int_equal(vq_cluster_info(&cluster, 1, 0)->expected_votes, 4);
}

TEST(even_split_is_won_by_the_partition_with_the_tie_breaker_node)
{
    bring_up(2, tie_breaker);
    split(1, 2);
    assert_string_equal(shown(1), "2 2 1 2 0x12");
    assert_string_equal(shown(2), "2 2 1 2 0x10");
    /* The key still refers to the last membership that had a majority. */
    assert_int_equal(vq_cluster_key(&cluster, 1, "runtime.votequorum.highest_node_id"), 2);
    vq_cluster_kill(&cluster, 2);
    vq_cluster_start(&cluster, 2);
    vq_cluster_form(&cluster, 2);
    assert_int_equal(vq_cluster_quorate(&cluster), 1);
}

/*
 * With upstream's daemon, both nodes become quorate here. To reproduce that, set auto_tie_breaker_node to "2
 * 1", and force a new ring with runtime.force_gather.
 */
TEST(partition_that_lost_the_tie_does_not_win_it_by_forming_its_ring_again)
{
    bring_up(2, tie_breaker_list);
    split(1, 2);
    assert_int_equal(vq_cluster_quorate(&cluster), 2);
    for (int i = 0; i < 3; i++) {
        vq_cluster_form(&cluster, 1);
        assert_int_equal(vq_cluster_quorate(&cluster), 2);
    }
    vq_cluster_form(&cluster, 3);
    assert_int_equal(vq_cluster_quorate(&cluster), 3);
}

/* ---- expected votes and votes at run time -------------------------------------------------------------- */

/* The expected error codes are those of upstream's daemon. */
TEST(setting_expected_votes_succeeds_only_if_quorum_is_kept)
{
    static const enum cs_error wanted[] = {7, 7, 7, 1, 1, 1, 7};

    bring_up(3, NULL);
    track(2, VOTEQUORUM_TRACK_CHANGES);
    vq_cluster_told(&cluster, 2);
    for (uint32_t expected = 0; expected < 7; expected++)
        assert_int_equal(ask_votes(1, VOTEQUORUM_SET_EXPECTED, 0, expected), wanted[expected]);
    assert_string_equal(vq_cluster_told(&cluster, 2), "EXPECTED 3; EXPECTED 4; EXPECTED 5; ");
    assert_string_equal(shown(3), "5 5 3 3 0x2");
    assert_int_equal(vq_cluster_key(&cluster, 3, "runtime.votequorum.ev_barrier"), 5);
    /* Upstream's daemon accepts this value, because its arithmetic overflows. */
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_EXPECTED, 0, UINT32_MAX), CS_ERROR_INVALID_PARAM);
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_EXPECTED, 0, 3), CS_ERROR_OK);
    assert_string_equal(shown(3), "3 3 3 2 0x2");
}

static void tracked(struct votequorum_config *config)
{
    config->expected_votes_tracking = true;
}

/* As with upstream's daemon, the event reports the requested value, and not the one in effect. */
TEST(tracked_expected_votes_never_decrease)
{
    bring_up(3, tracked);
    track(2, VOTEQUORUM_TRACK_CHANGES);
    vq_cluster_told(&cluster, 2);
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_EXPECTED, 0, 5), CS_ERROR_OK);
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_EXPECTED, 0, 4), CS_ERROR_OK);
    assert_string_equal(vq_cluster_told(&cluster, 2), "EXPECTED 5; EXPECTED 4; ");
    assert_string_equal(shown(3), "5 5 3 3 0x2");
    assert_int_equal(vq_cluster_key(&cluster, 3, "runtime.votequorum.ev_barrier"), 4);
    assert_int_equal(vq_cluster_key(&cluster, 3, "runtime.votequorum.ev_tracking_barrier"), 5);
    vq_cluster_kill(&cluster, 3);
    vq_cluster_form(&cluster, 3);
    assert_int_equal(vq_cluster_quorate(&cluster), 0);
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_EXPECTED, 0, 2), CS_ERROR_OK);
    assert_string_equal(shown(2), "5 5 2 3 0");
}

TEST(inquorate_node_may_raise_expected_votes)
{
    bring_up(3, NULL);
    split(3, 4);
    assert_int_equal(ask_votes(3, VOTEQUORUM_SET_EXPECTED, 0, 0), CS_ERROR_INVALID_PARAM);
    assert_int_equal(ask_votes(3, VOTEQUORUM_SET_EXPECTED, 0, 9), CS_ERROR_OK);
    assert_string_equal(shown(3), "9 9 1 5 0");
}

/* Node 4 restarts with its configured 4 expected votes, while the others have raised theirs to 5. */
TEST(joining_node_adopts_the_expected_votes_of_a_quorate_partition)
{
    bring_up(4, NULL);
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_EXPECTED, 0, 5), CS_ERROR_OK);
    vq_cluster_kill(&cluster, 4);
    vq_cluster_form(&cluster, 7);
    vq_cluster_start(&cluster, 4);
    vq_cluster_form(&cluster, 8);
    assert_string_equal(shown(4), "4 4 1 3 0");
    vq_cluster_form(&cluster, 15);
    assert_string_equal(shown(4), "5 5 4 3 0x2");
    /* The partition's 5 expected votes override the 4 that node 4 has announced. */
    assert_int_equal(vq_cluster_info(&cluster, 1, 4)->expected_votes, 5);
}

TEST(setting_node_votes_succeeds_only_if_quorum_is_kept)
{
    bring_up(3, NULL);
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_VOTES, 9, 1), CS_ERROR_NAME_NOT_FOUND);
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_VOTES, 2, 5), CS_ERROR_OK);
    assert_string_equal(shown(3), "7 7 7 4 0x2");
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_VOTES, 2, 1),
                     CS_ERROR_INVALID_PARAM); /* 3 votes, quorum 4 */
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_VOTES, 2, UINT32_MAX), CS_ERROR_INVALID_PARAM);
    assert_string_equal(shown(3), "7 7 7 4 0x2");
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_VOTES, 0, 3), CS_ERROR_OK); /* node ID 0 is the device */
    assert_int_equal(vq_cluster_info(&cluster, 3, 0)->device_votes, 3);
}

TEST(request_fails_if_its_multicast_cannot_be_queued)
{
    struct vq_request request = {.votes = 3, .node_id = 1, .name = "D"};
    uint8_t bytes[VQ_REQUEST_SIZE_MAX];
    struct service_event event = {.type = SERVICE_EV_REQUEST, .u.client = {.conn = VQ_CONN, .bytes = bytes}};

    bring_up(3, NULL);
    event.now_ms = cluster.now_ms;
    for (int i = 0; i < 3; i++) {
        static const enum votequorum_request_type types[] = {VOTEQUORUM_SET_EXPECTED, VOTEQUORUM_SET_VOTES,
                                                             VOTEQUORUM_REGISTER};
        static const enum cs_error wanted[] = {CS_ERROR_NO_RESOURCES, CS_ERROR_NO_RESOURCES,
                                               CS_ERROR_TRY_AGAIN};

        request.type = types[i];
        event.u.client.size = vq_request_encode(&request, bytes);
        outbox_reset(&cluster.out);
        votequorum_step(cluster.nodes[1].machine, &event, &cluster.out);
        assert_int_equal(cluster.out.list.count, 1);
        assert_int_equal(ipc_get_u32(outbox_head_of(&cluster.out, outbox_at(&cluster.out, 0)), 16),
                         wanted[i]);
    }
}

/* ---- allow_downscale ----------------------------------------------------------------------------------- */

static void downscale(struct votequorum_config *config)
{
    config->allow_downscale = true;
    config->has_wait_for_all = true;
    config->wait_for_all = true;
}

static void leave(uint32_t id, uint32_t rest)
{
    vq_cluster_shutdown(&cluster, id);
    vq_cluster_kill(&cluster, id);
    vq_cluster_form(&cluster, rest);
}

/* The expected numbers are those of upstream's daemon with allow_downscale and wait_for_all. */
TEST(allow_downscale_lowers_expected_votes_on_a_clean_leave)
{
    bring_up(3, downscale);
    track(1, VOTEQUORUM_TRACK_CHANGES);
    vq_cluster_told(&cluster, 1);
    leave(3, 3);
    assert_string_equal(vq_cluster_told(&cluster, 1),
                        "NODELIST 1.9 [1 2]; PASS; REPORT 1 1.9 [1 2]; QUORUM 1 [1/1 2/1 3/2]; ");
    assert_string_equal(shown(1), "2 2 2 2 0x26");
    vq_cluster_told(&cluster, 1);
    leave(2, 1); /* the barrier of 3 expected votes keeps the quorum at 2 */
    assert_string_equal(
        vq_cluster_told(&cluster, 1),
        "REPORT 0 1.9 [1 2]; QUORUM 0 [1/1 2/3 3/2]; NODELIST 1.13 [1]; PASS; REPORT 0 1.13 [1]; "
        "QUORUM 0 [1/1 2/2 3/2]; ");
    assert_string_equal(shown(1), "1 1 1 2 0x24");
    vq_cluster_start(&cluster, 2);
    vq_cluster_form(&cluster, 3);
    assert_string_equal(shown(1), "2 3 2 2 0x26");
    assert_string_equal(shown(2), "3 3 2 2 0x24");
    assert_int_equal(cluster.nodes[1].stored, 3); /* the highest value is saved for the next start */
}

/* Nodes 1 to 3 have only each other in their node lists. Nodes 4 and 5 list all five. */
TEST(allow_downscale_lowers_quorum_when_unlisted_nodes_leave)
{
    vq_cluster_init(&cluster, 5);
    for_all(downscale);
    for (uint32_t id = 1; id <= 3; id++)
        cluster.nodes[id].config.node_count = 3;
    vq_cluster_start_all(&cluster, 31);
    vq_cluster_form(&cluster, 31);
    assert_string_equal(shown(1), "5 5 5 3 0x26");
    leave(5, 15);
    assert_string_equal(shown(1), "4 4 4 3 0x26");
    leave(4, 7);
    assert_string_equal(shown(1), "3 3 3 2 0x26");
}

TEST(downscale_keeps_the_quorum_of_manually_set_expected_votes)
{
    bring_up(4, downscale);
    assert_int_equal(ask_votes(1, VOTEQUORUM_SET_EXPECTED, 0, 6), CS_ERROR_OK);
    assert_string_equal(shown(1), "6 6 4 4 0x26");
    leave(4, 7);
    assert_string_equal(shown(1), "3 3 3 4 0x24");
}

/* ---- reload -------------------------------------------------------------------------------------------- */

static void reload_all(void)
{
    for (uint32_t id = 1; id <= cluster.count; id++)
        vq_cluster_reload(&cluster, id);
    vq_cluster_run(&cluster);
}

static void expect_four(struct votequorum_config *config)
{
    config->expected_votes = 4;
}

/*
 * Each node whose value changes announces it, so clients get one event per node (votequorum.md section 4.7).
 */
TEST(reload_announces_votes_only_if_they_changed)
{
    bring_up(3, NULL);
    track(1, VOTEQUORUM_TRACK_CHANGES);
    vq_cluster_told(&cluster, 1);
    reload_all();
    assert_string_equal(vq_cluster_told(&cluster, 1), "");
    for_all(expect_four);
    reload_all();
    assert_string_equal(vq_cluster_told(&cluster, 1), "EXPECTED 4; EXPECTED 4; EXPECTED 4; ");
    assert_string_equal(shown(2), "4 4 3 3 0x2");
    cluster.list[1].votes = 2;
    reload_all();
    assert_int_equal(vq_cluster_info(&cluster, 3, 2)->votes, 2);
    assert_int_equal(vq_cluster_info(&cluster, 3, 0)->total_votes, 4);
}

static void expect_five(struct votequorum_config *config)
{
    config->expected_votes = 5;
}

/*
 * Node 1 reloads a lower number first, while the others keep announcing the old one. No node may keep a lower
 * quorum at that point, and all must lower it once every node has reloaded.
 */
TEST(expected_votes_drop_only_after_all_nodes_have_reloaded)
{
    bring_up(3, expect_five);
    assert_string_equal(shown(1), "5 5 3 3 0x2");
    cluster.nodes[1].config.expected_votes = 3;
    vq_cluster_reload(&cluster, 1);
    for (int words = 0; words < 2; words++) {
        vq_cluster_reload(&cluster, 2);
        vq_cluster_reload(&cluster, 3);
    }
    vq_cluster_run(&cluster);
    assert_string_equal(shown(1), "3 5 3 3 0x2");
    assert_string_equal(shown(2), "5 5 3 3 0x2");
    assert_string_equal(shown(3), "5 5 3 3 0x2");
    cluster.nodes[2].config.expected_votes = 3;
    cluster.nodes[3].config.expected_votes = 3;
    reload_all();
    for (uint32_t id = 1; id <= 3; id++)
        assert_string_equal(shown(id), "3 3 3 2 0x2");
}

static void not_two_node(struct votequorum_config *config)
{
    config->two_node = false;
}

TEST(disabling_two_node_also_disables_the_implied_wait_for_all)
{
    vq_cluster_init(&cluster, 2);
    for_all(two_node);
    vq_cluster_start(&cluster, 1);
    vq_cluster_form(&cluster, 1);
    assert_string_equal(shown(1), "2 2 1 1 0x5");
    for_all(not_two_node);
    vq_cluster_reload(&cluster, 1);
    vq_cluster_run(&cluster);
    assert_string_equal(shown(1), "2 2 1 2 0");
    assert_int_equal(vq_cluster_key(&cluster, 1, "runtime.votequorum.wait_for_all_status"), 0);
    assert_int_equal(vq_cluster_key(&cluster, 1, "runtime.votequorum.two_node"), 0);
}

TEST(reload_of_a_nodelist_without_the_local_node_is_ignored)
{
    bring_up(3, NULL);
    cluster.nodes[3].config.node_count = 2;
    vq_cluster_reload(&cluster, 3);
    vq_cluster_run(&cluster);
    assert_int_equal(vq_cluster_quorate(&cluster), 7);
    assert_string_equal(shown(3), "3 3 3 2 0x2");
    assert_non_null(strstr(cluster.nodes[3].notes, "this node is missing from the nodelist"));
}

/* A node that is a majority by itself has quorum before it has a ring. */
TEST(log_shows_no_ring_id_before_the_first_ring)
{
    bring_up(1, NULL);
    assert_non_null(strstr(cluster.nodes[1].notes,
                           "before the first ring: quorate (votes 1, quorum 1, expected 1): by votes\n"));
    assert_null(strstr(cluster.nodes[1].notes, "ring 0"));
}
