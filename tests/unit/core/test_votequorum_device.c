/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests votequorum and its quorum device: registration, polls and timeouts, the synchronisation that waits
 * for a vote, and when a vote counts (docs/spec/votequorum.md 5.3, 6.2, 9.2; docs/spec/observed.md). Flags
 * and numbers are those of the upstream daemon.
 */
#include <stdio.h>
#include <string.h>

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

/* Configures a device with one vote, a timeout of 4 s, and a sync_timeout of 6 s. */
static void with_device(struct votequorum_config *config)
{
    config->has_device = true;
    config->has_device_votes = true;
    config->device_votes = 1;
    config->device_timeout_ms = 4000;
    config->device_sync_timeout_ms = 6000;
}

/* Configures a device with the default number of votes, which is the number of nodes minus one. */
static void with_strong_device(struct votequorum_config *config)
{
    with_device(config);
    config->has_device_votes = false;
}

static void bring_up(uint32_t count, void (*change)(struct votequorum_config *config))
{
    vq_cluster_init(&cluster, count);
    for (uint32_t id = 1; id <= count; id++)
        change(&cluster.nodes[id].config);
    vq_cluster_start_all(&cluster, ALL(count));
    vq_cluster_form(&cluster, ALL(count));
}

static void register_all(void)
{
    for (uint32_t id = 1; id <= cluster.count; id++)
        assert_int_equal(vq_cluster_device(&cluster, id, VOTEQUORUM_REGISTER, 0), CS_ERROR_OK);
}

static void poll_all(bool vote)
{
    for (uint32_t id = 1; id <= cluster.count; id++)
        assert_int_equal(vq_cluster_poll(&cluster, id, vote), CS_ERROR_OK);
}

static enum cs_error ask_name(uint32_t id, enum votequorum_request_type type, const char *name)
{
    struct vq_request request = {.type = type,
                                 .name = name,
                                 .new_name = "E",
                                 .value = true,
                                 .allow = 1,
                                 .ring_id = cluster.nodes[id].ring_id};

    return vq_cluster_ask(&cluster, id, &request);
}

/* Returns a node's status as "expected highest total quorum flags". */
static const char *shown(uint32_t id)
{
    static char text[128];
    const struct vq_info *info = vq_cluster_info(&cluster, id, 0);

    snprintf(text, sizeof(text), "%u %u %u %u %#x", info->expected_votes, info->highest_expected,
             info->total_votes, info->quorum, info->flags);
    return text;
}

/* ---- registration -------------------------------------------------------------------------------------- */

TEST(requests_of_an_unregistered_device_are_rejected)
{
    bring_up(2, with_device);
    assert_string_equal(shown(1), "3 3 2 2 0x2");
    assert_int_equal(ask_name(1, VOTEQUORUM_UNREGISTER, "D"), CS_ERROR_NOT_EXIST);
    assert_int_equal(ask_name(1, VOTEQUORUM_RENAME, "D"), CS_ERROR_NOT_EXIST);
    assert_int_equal(ask_name(1, VOTEQUORUM_POLL, "D"), CS_ERROR_NOT_EXIST);
    assert_int_equal(ask_name(1, VOTEQUORUM_MASTER_WINS, "D"), CS_ERROR_NOT_EXIST);
}

TEST(all_nodes_must_register_the_same_device_name)
{
    bring_up(2, with_device);
    assert_int_equal(ask_name(1, VOTEQUORUM_REGISTER, "D"), CS_ERROR_OK);
    assert_string_equal(shown(1), "3 3 2 2 0x42");
    assert_string_equal(shown(2), "3 3 2 2 0x2");
    assert_string_equal(vq_cluster_info(&cluster, 2, 1)->device_name, "D");
    assert_int_equal(vq_cluster_info(&cluster, 2, 1)->flags, 0x42);
    assert_int_equal(ask_name(1, VOTEQUORUM_REGISTER, "D"), CS_ERROR_OK);
    assert_int_equal(ask_name(1, VOTEQUORUM_REGISTER, "E"), CS_ERROR_EXIST);
    assert_int_equal(ask_name(2, VOTEQUORUM_REGISTER, "E"), CS_ERROR_EXIST);
    assert_int_equal(vq_cluster_info(&cluster, 2, 0)->flags, 0x2);
    /* A synchronisation tells other nodes the device's name, but does not register a device on them. */
    vq_cluster_form(&cluster, 3);
    assert_int_equal(vq_cluster_info(&cluster, 2, 0)->flags, 0x2);
    assert_int_equal(ask_name(2, VOTEQUORUM_REGISTER, "D"), CS_ERROR_OK);
    assert_int_equal(vq_cluster_info(&cluster, 1, 2)->flags, 0x42);
}

TEST(device_name_is_cleared_when_the_last_node_unregisters)
{
    bring_up(2, with_device);
    register_all();
    assert_int_equal(ask_name(1, VOTEQUORUM_UNREGISTER, "E"), CS_ERROR_INVALID_PARAM);
    assert_int_equal(ask_name(1, VOTEQUORUM_UNREGISTER, "D"), CS_ERROR_OK);
    assert_string_equal(vq_cluster_info(&cluster, 1, 0)->device_name, "D");
    assert_int_equal(ask_name(2, VOTEQUORUM_UNREGISTER, "D"), CS_ERROR_OK);
    assert_string_equal(vq_cluster_info(&cluster, 1, 0)->device_name, "");
    assert_int_equal(ask_name(1, VOTEQUORUM_REGISTER, "E"), CS_ERROR_OK);
}

TEST(device_rename_applies_on_all_nodes)
{
    struct vq_request request = {.type = VOTEQUORUM_RENAME, .name = "D", .new_name = ""};

    bring_up(2, with_device);
    register_all();
    assert_int_equal(vq_cluster_ask(&cluster, 1, &request), CS_ERROR_INVALID_PARAM);
    assert_int_equal(ask_name(1, VOTEQUORUM_RENAME, "X"), CS_ERROR_INVALID_PARAM);
    assert_int_equal(ask_name(1, VOTEQUORUM_RENAME, "D"), CS_ERROR_OK);
    assert_string_equal(vq_cluster_info(&cluster, 2, 0)->device_name, "E");
    assert_int_equal(ask_name(2, VOTEQUORUM_POLL, "E"), CS_ERROR_OK);
    assert_int_equal(ask_name(2, VOTEQUORUM_POLL, "D"), CS_ERROR_INVALID_PARAM);
}

TEST(empty_or_too_long_device_name_is_rejected)
{
    char name[300];

    bring_up(2, with_device);
    memset(name, 'x', sizeof(name));
    name[255] = '\0';
    assert_int_equal(ask_name(1, VOTEQUORUM_REGISTER, name), CS_ERROR_INVALID_PARAM);
    assert_int_equal(ask_name(1, VOTEQUORUM_REGISTER, ""), CS_ERROR_INVALID_PARAM);
    name[254] = '\0';
    assert_int_equal(ask_name(1, VOTEQUORUM_REGISTER, name), CS_ERROR_OK);
    assert_string_equal(vq_cluster_info(&cluster, 2, 0)->device_name, name);
}

/* While a registration is pending, a second one on the same node gets CS_ERROR_TRY_AGAIN. */
TEST(registration_is_answered_only_after_the_ring_delivers_it)
{
    bring_up(2, with_device);
    vq_cluster_lose_token(&cluster, 3);
    assert_int_equal(ask_name(1, VOTEQUORUM_REGISTER, "D"), 0);
    assert_int_equal(ask_name(1, VOTEQUORUM_REGISTER, "D"), CS_ERROR_TRY_AGAIN);
    vq_cluster_told(&cluster, 1);
    vq_cluster_form(&cluster, 3);
    assert_string_equal(vq_cluster_told(&cluster, 1), "PASS; REPORT 1 1.9 [1 2]; ANSWER 1; ");
    /* A client that has left gets no answer, but its request takes effect. */
    vq_cluster_lose_token(&cluster, 3);
    assert_int_equal(ask_name(2, VOTEQUORUM_REGISTER, "D"), 0);
    vq_cluster_event(&cluster, 2, SERVICE_EV_GONE);
    vq_cluster_told(&cluster, 2);
    vq_cluster_form(&cluster, 3);
    assert_string_equal(vq_cluster_told(&cluster, 2), "PASS; REPORT 1 1.13 [1 2]; ");
    assert_int_equal(vq_cluster_info(&cluster, 2, 0)->flags, 0x42);
}

/* ---- polls --------------------------------------------------------------------------------------------- */

TEST(poll_marks_the_device_alive_and_casts_its_vote)
{
    struct vq_request old = {.type = VOTEQUORUM_POLL, .name = "X", .ring_id = {1, 1}};

    bring_up(2, with_device);
    ask_name(1, VOTEQUORUM_REGISTER, "D");
    /* A wrong ring ID is reported in preference to a wrong name. */
    assert_int_equal(vq_cluster_ask(&cluster, 1, &old), CS_ERROR_MESSAGE_ERROR);
    assert_int_equal(ask_name(1, VOTEQUORUM_POLL, "X"), CS_ERROR_INVALID_PARAM);
    vq_cluster_poll(&cluster, 1, false);
    assert_string_equal(shown(1), "3 3 2 2 0xc2");
    vq_cluster_poll(&cluster, 1, true);
    assert_string_equal(shown(1), "3 3 3 2 0x1c2");
    assert_int_equal(vq_cluster_info(&cluster, 2, 1)->total_votes, 3);
    assert_int_equal(vq_cluster_info(&cluster, 2, 2)->total_votes, 2);
    vq_cluster_device(&cluster, 1, VOTEQUORUM_MASTER_WINS, 7);
    assert_string_equal(shown(1), "3 3 3 2 0x3c2");
    assert_int_equal(vq_cluster_key(&cluster, 1, "runtime.votequorum.qdevice_master_wins"), 7);
    vq_cluster_advance(&cluster, 3999);
    assert_string_equal(shown(1), "3 3 3 2 0x3c2");
    vq_cluster_advance(&cluster, 1);
    assert_string_equal(shown(1), "3 3 2 2 0x242"); /* timed out, but still registered with master_wins */
}

TEST(quorum_events_list_the_device_only_where_it_is_registered)
{
    struct vq_request track = {.type = VOTEQUORUM_TRACK_START, .flags = VOTEQUORUM_TRACK_CURRENT};

    bring_up(2, with_device);
    ask_name(1, VOTEQUORUM_REGISTER, "D");
    vq_cluster_told(&cluster, 1);
    vq_cluster_ask(&cluster, 1, &track);
    vq_cluster_ask(&cluster, 2, &track);
    assert_string_equal(vq_cluster_told(&cluster, 1),
                        "NODELIST 1.5 [1 2]; QUORUM 1 [1/1 2/1 0/0]; ANSWER 1; ");
    assert_non_null(strstr(vq_cluster_told(&cluster, 2), "QUORUM 1 [1/1 2/1]; "));
}

TEST(device_vote_counts_only_on_the_node_that_casts_it)
{
    bring_up(2, with_device);
    register_all();
    poll_all(false);
    vq_cluster_form(&cluster, 1);
    vq_cluster_form(&cluster, 2);
    vq_cluster_poll(&cluster, 1, true);
    vq_cluster_poll(&cluster, 2, false);
    assert_string_equal(shown(1), "3 3 2 2 0x1c2");
    assert_string_equal(shown(2), "3 3 1 2 0xc0");
}

/* From votequorum.md section 9.1: three nodes, a device with two votes, and only node 1 has the vote. */
TEST(master_wins_makes_a_partition_quorate_with_one_voting_device)
{
    bring_up(3, with_strong_device);
    assert_string_equal(shown(1), "5 5 3 3 0x2");
    register_all();
    for (uint32_t id = 1; id <= 3; id++)
        vq_cluster_device(&cluster, id, VOTEQUORUM_MASTER_WINS, 1);
    poll_all(false);
    vq_cluster_kill(&cluster, 3);
    vq_cluster_form(&cluster, 3);
    vq_cluster_poll(&cluster, 1, true);
    vq_cluster_poll(&cluster, 2, false);
    assert_string_equal(shown(1), "5 5 4 3 0x3c2");
    assert_string_equal(shown(2), "5 5 2 3 0x2c2");
    /* The master_wins setting of node 2 stays in force after its device has unregistered. */
    vq_cluster_device(&cluster, 2, VOTEQUORUM_UNREGISTER, 0);
    assert_string_equal(shown(2), "5 5 2 3 0x2");
    vq_cluster_poll(&cluster, 1, false);
    assert_int_equal(vq_cluster_quorate(&cluster), 0);
}

TEST(node_without_the_vote_loses_quorum_when_master_wins_is_cleared)
{
    bring_up(3, with_strong_device);
    register_all();
    for (uint32_t id = 1; id <= 3; id++)
        vq_cluster_device(&cluster, id, VOTEQUORUM_MASTER_WINS, 1);
    poll_all(true);
    vq_cluster_kill(&cluster, 3);
    vq_cluster_form(&cluster, 3);
    vq_cluster_poll(&cluster, 1, true);
    vq_cluster_poll(&cluster, 2, false);
    assert_int_equal(vq_cluster_quorate(&cluster), 3);
    vq_cluster_device(&cluster, 2, VOTEQUORUM_MASTER_WINS, 0);
    assert_int_equal(vq_cluster_quorate(&cluster), 1);
}

/* ---- the synchronisation ------------------------------------------------------------------------------- */

TEST(sync_waits_for_the_poll_of_a_live_device)
{
    bring_up(2, with_device);
    register_all();
    poll_all(false);
    vq_cluster_told(&cluster, 2);
    vq_cluster_form(&cluster, 2);
    assert_string_equal(vq_cluster_told(&cluster, 2), "");
    assert_true(cluster.nodes[2].reported_quorate); /* clients still see the old ring's quorum */
    vq_cluster_poll(&cluster, 2, true);
    assert_string_equal(vq_cluster_told(&cluster, 2), "PASS; ANSWER 1; REPORT 1 2.9 [2]; ");
    /* A poll without a vote also ends the wait. */
    vq_cluster_form(&cluster, 2);
    vq_cluster_told(&cluster, 2);
    vq_cluster_poll(&cluster, 2, false);
    assert_string_equal(vq_cluster_told(&cluster, 2), "PASS; ANSWER 1; REPORT 0 2.13 [2]; ");
}

TEST(sync_waits_for_a_silent_device_until_sync_timeout)
{
    bring_up(2, with_device);
    register_all();
    poll_all(true);
    vq_cluster_advance(&cluster, 3000);
    vq_cluster_form(&cluster, 2);
    vq_cluster_told(&cluster, 2);
    vq_cluster_advance(&cluster, 5999);
    assert_string_equal(vq_cluster_told(&cluster, 2), "");
    vq_cluster_advance(&cluster, 1);
    assert_string_equal(vq_cluster_told(&cluster, 2), "PASS; REPORT 0 2.9 [2]; ");
    assert_string_equal(shown(2), "3 3 1 2 0x40");
}

TEST(sync_does_not_wait_for_a_device_that_never_polled)
{
    bring_up(2, with_device);
    ask_name(1, VOTEQUORUM_REGISTER, "D");
    vq_cluster_told(&cluster, 1);
    vq_cluster_form(&cluster, 1);
    assert_string_equal(vq_cluster_told(&cluster, 1), "PASS; REPORT 0 1.9 [1]; ");
}

TEST(sync_completes_only_after_all_devices_have_polled)
{
    bring_up(3, with_device);
    register_all();
    poll_all(true);
    vq_cluster_kill(&cluster, 3);
    vq_cluster_told(&cluster, 1);
    vq_cluster_form(&cluster, 3);
    vq_cluster_poll(&cluster, 1, true);
    assert_string_equal(vq_cluster_told(&cluster, 1), "PASS; ANSWER 1; ");
    vq_cluster_poll(&cluster, 2, true);
    assert_string_equal(vq_cluster_told(&cluster, 1), "REPORT 1 1.9 [1 2]; ");
}

TEST(sync_stops_waiting_for_a_device_that_unregisters)
{
    bring_up(2, with_device);
    register_all();
    poll_all(true);
    vq_cluster_form(&cluster, 1);
    vq_cluster_told(&cluster, 1);
    vq_cluster_device(&cluster, 1, VOTEQUORUM_UNREGISTER, 0);
    assert_string_equal(vq_cluster_told(&cluster, 1), "PASS; ANSWER 1; REPORT 0 1.9 [1]; ");
}

TEST(poll_with_the_previous_ring_id_is_rejected)
{
    struct vq_request request = {.type = VOTEQUORUM_POLL, .name = "D", .value = true};

    bring_up(2, with_device);
    register_all();
    poll_all(false);
    request.ring_id = cluster.nodes[1].ring_id;
    vq_cluster_form(&cluster, 1);
    assert_int_equal(vq_cluster_ask(&cluster, 1, &request), CS_ERROR_MESSAGE_ERROR);
    vq_cluster_told(&cluster, 1);
    vq_cluster_poll(&cluster, 1, false);
    assert_string_equal(vq_cluster_told(&cluster, 1), "PASS; ANSWER 1; REPORT 0 1.9 [1]; ");
}

/* ---- withdrawn votes ----------------------------------------------------------------------------------- */

/*
 * Checks the "relapse" of docs/spec/observed.md: the broadcast of a vote is still queued when the ring
 * splits, and must not undo the withdrawal of that vote in the new ring. With `keeps_stale`, the old
 * broadcast is delivered instead of dropped.
 */
static void check_no_relapse(bool keeps_stale)
{
    bring_up(2, with_device);
    cluster.keeps_stale = keeps_stale;
    register_all();
    poll_all(false);
    vq_cluster_lose_token(&cluster, 3);
    vq_cluster_poll(&cluster, 2, true); /* its broadcast stays queued */
    vq_cluster_form(&cluster, 2);
    vq_cluster_told(&cluster, 2);
    vq_cluster_poll(&cluster, 2, false);
    assert_string_equal(vq_cluster_told(&cluster, 2), "PASS; ANSWER 1; REPORT 0 2.9 [2]; ");
    assert_int_equal(cluster.nodes[2].queue.count, 0);
    assert_string_equal(shown(2), "3 3 1 2 0xc0");
}

TEST(stale_broadcast_does_not_restore_a_withdrawn_vote)
{
    check_no_relapse(false);
    vq_cluster_fini(&cluster);
    check_no_relapse(true);
}

/* Peers believe an old broadcast until they get a new one. */
TEST(stale_broadcast_does_not_leave_peers_with_a_withdrawn_vote)
{
    bring_up(3, with_device);
    cluster.keeps_stale = true;
    register_all();
    poll_all(false);
    vq_cluster_lose_token(&cluster, 7);
    vq_cluster_poll(&cluster, 2, true);
    vq_cluster_form(&cluster, 6);
    vq_cluster_poll(&cluster, 3, false);
    vq_cluster_poll(&cluster, 2, false);
    assert_int_equal(vq_cluster_info(&cluster, 3, 2)->flags, 0xc0);
    assert_int_equal(vq_cluster_info(&cluster, 2, 2)->flags, 0xc0);
}

/* With upstream's core, a withdrawn vote still counts while the token is lost (docs/spec/observed.md). */
TEST(vote_withdrawal_takes_effect_even_without_the_token)
{
    bring_up(4, with_device);
    register_all();
    poll_all(true);
    vq_cluster_form(&cluster, 3);
    vq_cluster_poll(&cluster, 1, true);
    vq_cluster_poll(&cluster, 2, true);
    assert_int_equal(vq_cluster_quorate(&cluster) & 3, 3);
    vq_cluster_kill(&cluster, 2);
    vq_cluster_lose_token(&cluster, 1);
    vq_cluster_told(&cluster, 1);
    vq_cluster_poll(&cluster, 1, false);
    assert_string_equal(vq_cluster_told(&cluster, 1), "REPORT 0 1.9 [1 2]; ANSWER 1; ");
}

TEST(new_vote_counts_only_after_the_ring_delivers_it)
{
    bring_up(2, with_device);
    register_all();
    poll_all(false);
    vq_cluster_form(&cluster, 1);
    vq_cluster_poll(&cluster, 1, false);
    vq_cluster_lose_token(&cluster, 1);
    vq_cluster_told(&cluster, 1);
    vq_cluster_poll(&cluster, 1, true);
    assert_string_equal(vq_cluster_told(&cluster, 1), "ANSWER 1; ");
    cluster.nodes[1].is_stuck = false;
    vq_cluster_run(&cluster);
    assert_string_equal(vq_cluster_told(&cluster, 1), "REPORT 1 1.9 [1]; ");
}

TEST(device_timeout_removes_the_vote_even_without_the_token)
{
    bring_up(2, with_device);
    register_all();
    poll_all(true);
    vq_cluster_form(&cluster, 1);
    vq_cluster_poll(&cluster, 1, true);
    vq_cluster_lose_token(&cluster, 1);
    vq_cluster_told(&cluster, 1);
    vq_cluster_advance(&cluster, 4000);
    assert_string_equal(vq_cluster_told(&cluster, 1), "REPORT 0 1.9 [1]; ");
}

/* ---- reload -------------------------------------------------------------------------------------------- */

static void reload_all(void)
{
    for (uint32_t id = 1; id <= cluster.count; id++)
        vq_cluster_reload(&cluster, id);
    vq_cluster_run(&cluster);
}

/* A client may set two_node at run time. If that overrode the device, a partition would cause split brain. */
TEST(two_node_is_ignored_while_a_device_is_configured)
{
    bring_up(3, with_device);
    ask_name(1, VOTEQUORUM_REGISTER, "D");
    for (uint32_t id = 1; id <= 3; id++)
        cluster.nodes[id].config.two_node = true;
    reload_all();
    assert_string_equal(shown(1), "4 4 3 3 0x42");
    assert_string_equal(shown(2), "4 4 3 3 0x2");
    assert_int_equal(vq_cluster_key(&cluster, 1, "runtime.votequorum.qdevice_can_operate"), 1);
    assert_int_equal(vq_cluster_key(&cluster, 2, "runtime.votequorum.qdevice_can_operate"), 1);
    assert_int_equal(ask_name(1, VOTEQUORUM_POLL, "D"), CS_ERROR_OK);
}

/* The expected error codes are those of upstream's daemon. */
TEST(device_that_conflicts_with_expected_votes_is_disabled)
{
    bring_up(3, with_device);
    cluster.nodes[2].config.expected_votes = 4;
    cluster.nodes[2].config.has_device_votes = false;
    vq_cluster_reload(&cluster, 2);
    vq_cluster_run(&cluster);
    assert_int_equal(vq_cluster_key(&cluster, 2, "runtime.votequorum.qdevice_can_operate"), 0);
    assert_int_equal(ask_name(2, VOTEQUORUM_REGISTER, "D"), CS_ERROR_ACCESS);
    assert_int_equal(ask_name(2, VOTEQUORUM_POLL, "D"), CS_ERROR_ACCESS);
    assert_int_equal(ask_name(2, VOTEQUORUM_MASTER_WINS, "D"), CS_ERROR_ACCESS);
}

TEST(reload_can_add_and_remove_the_device)
{
    vq_cluster_init(&cluster, 3);
    vq_cluster_start_all(&cluster, 7);
    vq_cluster_form(&cluster, 7);
    assert_string_equal(shown(1), "3 3 3 2 0x2");
    for (uint32_t id = 1; id <= 3; id++)
        with_strong_device(&cluster.nodes[id].config);
    reload_all();
    assert_string_equal(shown(1), "5 5 3 3 0x2");
    ask_name(1, VOTEQUORUM_REGISTER, "D");
    vq_cluster_poll(&cluster, 1, true);
    assert_string_equal(shown(1), "5 5 5 3 0x1c2");
    for (uint32_t id = 1; id <= 3; id++)
        cluster.nodes[id].config.has_device = false;
    reload_all();
    assert_string_equal(shown(1), "3 3 3 2 0x1c2");
    assert_int_equal(vq_cluster_info(&cluster, 1, 0)->device_votes, 0);
}

/*
 * Lowers the device's votes from 2 to `votes` on three nodes, while messages with the old number are still in
 * transit from the nodes in the mask `senders`.
 */
static void lower_votes_behind_old_messages(uint32_t senders, uint32_t votes)
{
    bring_up(3, with_strong_device);
    for (uint32_t id = 1; id <= 3; id++) {
        if (senders & 1u << (id - 1))
            vq_cluster_reload(&cluster, id); /* changes nothing, but sends the device's votes */
        with_device(&cluster.nodes[id].config);
        cluster.nodes[id].config.has_device = votes > 0;
    }
    reload_all();
    for (uint32_t id = 1; id <= 3; id++) {
        assert_int_equal(vq_cluster_info(&cluster, id, 0)->device_votes, votes);
        assert_string_equal(shown(id), votes > 0 ? "4 4 3 3 0x2" : "3 3 3 2 0x2");
    }
}

TEST_WITH(stale_message_does_not_undo_votes_lowered_by_a_reload, NULL, NULL)
{
    for (uint32_t senders = 0; senders <= ALL(3); senders++) {
        for (uint32_t votes = 0; votes <= 1; votes++) {
            lower_votes_behind_old_messages(senders, votes);
            vq_cluster_fini(&cluster);
        }
    }
}

TEST_WITH(highest_device_votes_win_if_configurations_differ, NULL, NULL)
{
    for (uint32_t edited = 1; edited < ALL(3); edited++) {
        bring_up(3, with_strong_device);
        for (uint32_t id = 1; id <= 3; id++)
            if (edited & 1u << (id - 1))
                with_device(&cluster.nodes[id].config);
        reload_all();
        for (uint32_t id = 1; id <= 3; id++)
            assert_int_equal(vq_cluster_info(&cluster, id, 0)->device_votes, 2);
        vq_cluster_fini(&cluster);
    }
}

static void all_wait_with_device(struct votequorum_config *config)
{
    with_device(config);
    config->has_wait_for_all = true;
    config->wait_for_all = true;
}

/* The test uses a device because the wait for its poll keeps the synchronisation open until it is aborted. */
TEST(quorum_lost_in_an_aborted_sync_restarts_wait_for_all)
{
    bring_up(4, all_wait_with_device);
    register_all();
    poll_all(true);
    assert_int_equal(vq_cluster_key(&cluster, 1, "runtime.votequorum.wait_for_all_status"), 0);
    vq_cluster_form(&cluster, 0x1);
    vq_cluster_abort(&cluster, 0x1);
    assert_int_equal(vq_cluster_key(&cluster, 1, "runtime.votequorum.wait_for_all_status"), 1);
}
