/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests for how long a node keeps reporting the previous ring's quorum (core/stack/overdue.c). */
#include <string.h>

#include "common/base/array.h"
#include "core/services/ipc_wire.h"
#include "core/services/votequorum/votequorum.h"
#include "core/totem/wire.h"
#include "tests/unit/core/support/stack_cluster.h"
#include "tests/unit/support/unit.h"

#define DEVICE "device {\nmodel: net\nvotes: 1\nsync_timeout: 60000\nnet {\nhost: h\n}\n}\n"
#define EVENT_QUORUM 3 /* the same event ID in libquorum and libvotequorum */
#define WARNING "no ring was completed"

static struct stack_cluster cluster;
static uint64_t quorum_conn, votequorum_conn; /* tracking clients of node 2 */
static uint64_t device_conns[STACK_NODES_MAX + 1];

static int tear_down(void **state)
{
    (void)state;
    stack_cluster_fini(&cluster);
    return 0;
}

FIXTURE(NULL, tear_down);

static void ask(uint32_t id, uint64_t conn, uint32_t request, const void *body, size_t size)
{
    assert_int_equal(stack_cluster_ask(&cluster, id, conn, request, body, size), CS_ERROR_OK);
}

static void start(uint32_t count, const char *totem, const char *quorum)
{
    const uint32_t track[4] = {QUORUM_TRACK_CHANGES, 0, VOTEQUORUM_TRACK_CHANGES};

    stack_cluster_init(&cluster);
    for (uint32_t id = 1; id <= count; id++)
        stack_cluster_start(&cluster, id, stack_cluster_config(count, totem, quorum));
    stack_cluster_run_ms(&cluster, 5000);
    quorum_conn = stack_cluster_connect(&cluster, 2, SERVICE_QUORUM);
    ask(2, quorum_conn, QUORUM_TRACK_START, track, 8);
    votequorum_conn = stack_cluster_connect(&cluster, 2, SERVICE_VOTEQUORUM);
    ask(2, votequorum_conn, VOTEQUORUM_TRACK_START, track, sizeof(track));
}

static struct totem_status ring_of(uint32_t id)
{
    struct totem_status status;

    stack_get_ring(cluster.hosts[id].stack, &status);
    return status;
}

static bool was_told_quorate(uint64_t conn)
{
    return stack_message_u32(stack_cluster_event(&cluster, 2, conn, EVENT_QUORUM), 24) != 0;
}

/* Asserts that node 2 has quorum, or lacks it, in every interface through which a client can ask. */
static void expect_quorate(bool expected)
{
    const uint32_t own[2] = {0};
    const struct stack_message *info;

    assert_int_equal(stack_is_quorate(cluster.hosts[2].stack), expected);
    assert_int_equal(was_told_quorate(quorum_conn), expected);
    assert_int_equal(was_told_quorate(votequorum_conn), expected);
    info = stack_cluster_request(&cluster, 2, votequorum_conn, VOTEQUORUM_GET_INFO, own, sizeof(own));
    /* During a synchronisation, GET_INFO shows the running count of votes, and so may already lack quorum. */
    if (expected && ring_of(2).synchronising)
        return;
    assert_int_equal((stack_message_u32(info, 52) & VOTEQUORUM_INFO_IS_QUORATE) != 0, expected);
}

/*
 * Keeps node 2 in the gather state: it keeps receiving node 1's JOIN, but nothing else passes between them.
 */
static void keep_gathering(uint64_t duration_ms)
{
    static struct totem_message join = {
        .header = {.order = TOTEM_ORDER_OURS, .type = TOTEM_JOIN, .node_id = 1},
        .u.join = {.system_from = 1, .proc_count = 2, .proc = {1, 2}}};
    uint8_t bytes[128];
    struct stack_event event = {.type = STACK_EV_DATAGRAM, .u.datagram = {bytes, totem_encoded_size(&join)}};

    join.u.join.ring_seq = ring_of(2).ring.seq;
    totem_encode(bytes, &join);
    stack_cluster_partition(&cluster, 1);
    for (uint64_t ms = 0; ms < duration_ms; ms += 100) {
        stack_cluster_step(&cluster, 2, &event);
        stack_cluster_run_ms(&cluster, 100);
    }
    assert_int_equal(ring_of(2).state, TOTEM_GATHER);
}

static void expect_limit(uint64_t limit_ms)
{
    keep_gathering(limit_ms - 100);
    expect_quorate(true);
    keep_gathering(100);
    expect_quorate(false);
}

TEST(quorum_is_suspended_when_no_ring_forms_in_time)
{
    start(2, "token: 1000\n", "");
    for (int round = 0; round < 2; round++) {
        const char *warning;

        cluster.hosts[2].notes[0] = '\0';
        expect_limit(30000);
        keep_gathering(30000);
        expect_quorate(false);
        warning = strstr(cluster.hosts[2].notes, WARNING);
        assert_non_null(warning);
        assert_null(strstr(warning + 1, WARNING));
        stack_cluster_partition(&cluster, 0);
        stack_cluster_run_ms(&cluster, 5000);
        expect_quorate(true);
    }
}

TEST(time_until_quorum_is_suspended_grows_with_the_token_timeout)
{
    start(2, "token: 10000\n", "");
    expect_limit(88000);
    stack_cluster_fini(&cluster);
    start(2, "token: 10000\n", DEVICE);
    expect_limit(44000);
}

TEST(suspending_quorum_does_not_restart_wait_for_all)
{
    start(2, "token: 1000\n", "two_node: 1\n");
    expect_limit(30000);
    stack_cluster_run_ms(&cluster, 5000);
    assert_int_equal(ring_of(2).members->count, 1);
    expect_quorate(true);
}

/* Makes the node's device cast or withhold its vote for the present ring. */
static void vote(uint32_t id, bool yes)
{
    uint8_t body[296 - IPC_REQUEST_SIZE] = "Qdevice";

    ipc_put_u32(body, 272 - IPC_REQUEST_SIZE, yes);
    ipc_put_ring_id(body, 280 - IPC_REQUEST_SIZE, ring_of(id).ring);
    ask(id, device_conns[id], VOTEQUORUM_POLL, body, sizeof(body));
}

static void add_device(uint32_t id, bool yes)
{
    uint8_t name[272 - IPC_REQUEST_SIZE] = "Qdevice";

    device_conns[id] = stack_cluster_connect(&cluster, id, SERVICE_VOTEQUORUM);
    (void)stack_cluster_ask(&cluster, id, device_conns[id], VOTEQUORUM_REGISTER, name, sizeof(name));
    stack_cluster_run_ms(&cluster, 500);
    vote(id, yes);
}

/*
 * Splits four nodes in half, while nodes 1 and 2 have the device's vote. Returns once node 2 has its new
 * ring.
 */
static void split_evenly(void)
{
    start(4, "token: 1000\ntoken_coefficient: 0\n", DEVICE);
    add_device(1, true);
    add_device(2, true);
    stack_cluster_partition(&cluster, 3);
    while (ring_of(2).members->count != 2) {
        cluster.now_us += 50;
        stack_cluster_run_ms(&cluster, 0);
    }
}

static void keep_voting(uint32_t id, bool yes, uint32_t seconds)
{
    for (uint32_t i = 0; i < seconds; i++) {
        vote(id, yes);
        stack_cluster_run_ms(&cluster, 1000);
    }
}

TEST(quorum_is_kept_while_sync_waits_for_the_local_device)
{
    split_evenly();
    stack_cluster_run_ms(&cluster, 55000);
    assert_true(ring_of(2).synchronising);
    expect_quorate(true);
    vote(1, true);
    keep_voting(2, true, 1);
    assert_false(ring_of(2).synchronising);
    expect_quorate(true);
    assert_null(strstr(cluster.hosts[2].notes, WARNING));
}

TEST(waiting_for_a_remote_device_keeps_quorum_only_with_the_vote)
{
    for (int yes = 0; yes < 2; yes++) {
        split_evenly();
        keep_voting(2, yes, 50);
        assert_true(ring_of(2).synchronising);
        expect_quorate(yes);
        stack_cluster_fini(&cluster);
    }
}

static uint32_t messages_to_pass;

static const struct totem_message *decoded(const uint8_t *bytes, size_t size)
{
    static struct totem_message message;

    assert_int_equal(totem_decode(bytes, size, &message), TOTEM_WIRE_OK);
    return &message;
}

/* A loss filter: node 2 receives only the first `messages_to_pass` messages of each ring. */
static bool loses_later_messages(uint32_t from, uint32_t to, const uint8_t *bytes, size_t size)
{
    const struct totem_message *message = decoded(bytes, size);

    (void)from;
    return to == 2 && message->header.type == TOTEM_MCAST && message->header.encapsulated == TOTEM_PLAIN &&
           message->u.mcast.seq > messages_to_pass;
}

static bool loses_tokens_too(uint32_t from, uint32_t to, const uint8_t *bytes, size_t size)
{
    return loses_later_messages(from, to, bytes, size) ||
           (to == 2 && decoded(bytes, size)->header.type == TOTEM_TOKEN);
}

/* The network passes the token, but drops messages. The loop stalls the synchronisation at each message. */
TEST(stalled_sync_keeps_quorum_only_on_the_side_with_the_vote)
{
    bool is_stuck = true;

    for (messages_to_pass = 0; is_stuck; messages_to_pass++) {
        for (int yes = 0; yes < 2; yes++) {
            split_evenly();
            cluster.loses = loses_later_messages;
            stack_cluster_run_ms(&cluster, 10);
            vote(1, yes);
            keep_voting(2, yes, 29);
            is_stuck = ring_of(2).synchronising;
            if (yes)
                keep_voting(2, yes, 90);
            expect_quorate(yes);
            stack_cluster_fini(&cluster);
        }
    }
    assert_in_range(messages_to_pass, 8, 20);
}

/*
 * Cuts off nodes 1 and 2, and returns how long node 2 keeps its quorum, in ms. Their new ring passes the
 * token but no messages, as over a link whose MTU is too small.
 */
static uint64_t quorum_ms_in_stalled_ring(uint32_t count, const char *quorum)
{
    uint64_t ms = 0;

    start(count, "token: 1000\ntoken_coefficient: 0\n", quorum);
    messages_to_pass = 0;
    cluster.loses = loses_later_messages;
    stack_cluster_partition(&cluster, 3);
    for (; stack_is_quorate(cluster.hosts[2].stack) && ms < 60000; ms += 100)
        stack_cluster_run_ms(&cluster, 100);
    assert_true(ring_of(2).synchronising);
    expect_quorate(false);
    stack_cluster_fini(&cluster);
    return ms;
}

/* The clock starts when the token is missed, within 1000 ms. Token + consensus is 2200 ms. */
TEST(stalled_ring_that_cannot_get_quorum_is_suspended_after_token_and_consensus)
{
    assert_in_range(quorum_ms_in_stalled_ring(4, ""), 2200, 3300);
    assert_in_range(quorum_ms_in_stalled_ring(5, DEVICE), 2200, 3300);
    assert_in_range(quorum_ms_in_stalled_ring(4, "auto_tie_breaker: 1\nauto_tie_breaker_node: highest\n"),
                    2200, 3300);
}

TEST(stalled_ring_that_can_win_a_tie_keeps_the_long_limit)
{
    assert_in_range(quorum_ms_in_stalled_ring(4, DEVICE), 30000, 31100);
    assert_in_range(quorum_ms_in_stalled_ring(4, "auto_tie_breaker: 1\n"), 30000, 31100);
}

/* Node 1 replaces node 3 in node 2's ring. Node 2 cannot count node 1's vote until they synchronise. */
TEST(stalled_ring_with_a_new_member_keeps_the_long_limit)
{
    start(3, "token: 1000\ntoken_coefficient: 0\n", "");
    stack_cluster_partition(&cluster, 1);
    stack_cluster_run_ms(&cluster, 5000);
    messages_to_pass = 0;
    cluster.loses = loses_later_messages;
    stack_cluster_partition(&cluster, 3);
    stack_cluster_run_ms(&cluster, 20000);
    assert_true(ring_of(2).synchronising);
    expect_quorate(true);
}

/* With master_wins, the device's vote alone makes a ring quorate, so no ring is too small. */
TEST(stalled_minority_with_master_wins_keeps_the_long_limit)
{
    uint8_t body[280 - IPC_REQUEST_SIZE] = "Qdevice";

    start(5, "token: 1000\ntoken_coefficient: 0\n", DEVICE);
    add_device(2, true);
    ipc_put_u32(body, 272 - IPC_REQUEST_SIZE, 1);
    ask(2, device_conns[2], VOTEQUORUM_MASTER_WINS, body, sizeof(body));
    stack_cluster_run_ms(&cluster, 500);
    messages_to_pass = 0;
    cluster.loses = loses_later_messages;
    stack_cluster_partition(&cluster, 3);
    stack_cluster_run_ms(&cluster, 20000);
    assert_true(ring_of(2).synchronising);
    expect_quorate(true);
}

static bool was_ever_told_quorate(size_t first_message)
{
    const struct stack_host *host = &cluster.hosts[2];

    for (size_t i = first_message; i < host->message_count; i++)
        if (host->messages[i].is_event && stack_message_u32(&host->messages[i], 0) == EVENT_QUORUM &&
            stack_message_u32(&host->messages[i], 24) != 0)
            return true;
    return false;
}

/*
 * Four nodes split before node 2 has received the last messages of their synchronisation. Much later, nodes 1
 * and 2 form a ring, and node 1 passes those messages on. By then node 2 has no quorum: it has either lost
 * it, or was alone before the synchronisation.
 */
TEST(late_sync_messages_of_a_former_ring_do_not_grant_quorum)
{
    bool is_stuck = true;

    for (messages_to_pass = 0; is_stuck; messages_to_pass++) {
        for (int was_alone = 0; was_alone < 2; was_alone++) {
            size_t first_message;

            start(4, "token: 1000\ntoken_coefficient: 0\n", "");
            stack_cluster_partition(&cluster, was_alone ? 2 : 8);
            stack_cluster_run_ms(&cluster, 5000);
            cluster.loses = loses_later_messages;
            stack_cluster_partition(&cluster, 0);
            stack_cluster_run_ms(&cluster, 2000);
            is_stuck = ring_of(2).synchronising;
            stack_cluster_partition(&cluster, 3);
            cluster.loses = loses_tokens_too;
            stack_cluster_run_ms(&cluster, was_alone && is_stuck ? 5000 : 32000);
            expect_quorate(false);
            first_message = cluster.hosts[2].message_count;
            cluster.loses = loses_later_messages;
            stack_cluster_run_ms(&cluster, 5000);
            assert_int_equal(ring_of(2).members->count, 2);
            assert_false(was_ever_told_quorate(first_message));
            stack_cluster_fini(&cluster);
        }
    }
    assert_in_range(messages_to_pass, 16, 40);
}

static uint32_t deaf_partition; /* a mask of the nodes that lose messages; bit 0 is node 1 */

static bool partition_loses_later_messages(uint32_t from, uint32_t to, const uint8_t *bytes, size_t size)
{
    return (deaf_partition >> (to - 1) & 1) != 0 && loses_later_messages(from, 2, bytes, size);
}

/*
 * Isolates node `before`, and then node `after` instead (0 for none). The resulting ring is split while it
 * synchronises. Asserts that at most one side has quorum.
 */
static void interrupt_ring(uint32_t before, uint32_t after)
{
    uint32_t quorate = 0;

    start(4, "token: 1000\ntoken_coefficient: 0\n", "auto_tie_breaker: 1\n");
    stack_cluster_partition(&cluster, 1u << before >> 1);
    stack_cluster_run_ms(&cluster, 4000);
    cluster.loses = partition_loses_later_messages;
    stack_cluster_partition(&cluster, 1u << after >> 1);
    stack_cluster_run_ms(&cluster, 3000);
    cluster.loses = NULL;
    stack_cluster_partition(&cluster, deaf_partition);
    stack_cluster_run_ms(&cluster, 6000);
    for (uint32_t id = 1; id <= 4; id++)
        quorate |= (uint32_t)stack_is_quorate(cluster.hosts[id].stack) << (id - 1);
    assert_true((quorate & deaf_partition) == 0 || (quorate & ~deaf_partition) == 0);
    stack_cluster_fini(&cluster);
}

/* Only one side learns that the interrupted ring was a majority, which changes its tie-breaker node. */
TEST(interrupted_ring_does_not_let_both_partitions_win_the_tie)
{
    static const uint32_t sides[] = {3, 5, 6, 9, 10, 12};

    for (size_t side = 0; side < ARRAY_COUNT(sides); side++) {
        deaf_partition = sides[side];
        for (messages_to_pass = 0; messages_to_pass < 30; messages_to_pass++) {
            interrupt_ring(0, 1);
            interrupt_ring(1, 0);
            interrupt_ring(2, 0);
        }
    }
}

/* One of three votes is not a tie, because the other two nodes can form a majority. */
TEST(tie_breaker_does_not_make_one_of_three_nodes_quorate)
{
    start(3, "token: 1000\n", "auto_tie_breaker: 1\nwait_for_all: 1\n");
    stack_cluster_partition(&cluster, 3);
    stack_cluster_run_ms(&cluster, 10000);
    stack_cluster_partition(&cluster, 1);
    stack_cluster_run_ms(&cluster, 10000);
    expect_quorate(true);
    assert_false(stack_is_quorate(cluster.hosts[1].stack));
}

/*
 * The arbiter waits 30 s for the loser to give up quorum. Meanwhile the loser may enter a ring with enough
 * votes, unknown to the arbiter. If that ring breaks before it has synchronised, the time spent in it must
 * count towards the 30 s.
 */
TEST(stalled_sync_does_not_extend_the_quorum_of_the_losing_side)
{
    start(2, "token: 1000\n", DEVICE);
    add_device(2, false);
    keep_gathering(5000);
    messages_to_pass = 0;
    cluster.loses = loses_later_messages;
    stack_cluster_partition(&cluster, 0);
    stack_cluster_run_ms(&cluster, 20000);
    assert_int_equal(ring_of(2).members->count, 2);
    assert_true(ring_of(2).synchronising);
    expect_quorate(true);
    keep_gathering(5100);
    expect_quorate(false);
}

/*
 * The device does not know the new ring yet, so its NO has a wrong ring ID. The arbiter's wait still begins.
 */
TEST(device_that_casts_no_for_the_previous_ring_starts_the_quorum_timeout)
{
    uint8_t body[296 - IPC_REQUEST_SIZE] = "Qdevice";

    messages_to_pass = 0;
    split_evenly();
    cluster.loses = loses_later_messages;
    assert_int_equal(stack_cluster_ask(&cluster, 2, device_conns[2], VOTEQUORUM_POLL, body, sizeof(body)),
                     CS_ERROR_MESSAGE_ERROR);
    stack_cluster_run_ms(&cluster, 30000);
    expect_quorate(false);
}

static uint32_t tokens_passed;

/* A loss filter: each new ring loses its token after four rotations, before any node can send a message. */
static bool loses_later_tokens(uint32_t from, uint32_t to, const uint8_t *bytes, size_t size)
{
    enum totem_type type = decoded(bytes, size)->header.type;

    if (type == TOTEM_COMMIT)
        tokens_passed = 0;
    return from == 1 && to == 2 && type == TOTEM_TOKEN && ++tokens_passed > 4;
}

/* Each ring adds the first message of its synchronisation to the queue, which holds 64 frames here. */
TEST(node_recovers_after_failed_rings_have_filled_its_send_queue)
{
    struct totem_status status;

    start(3, "token: 1000\ntoken_coefficient: 0\nnetmtu: 65000\n", "");
    cluster.loses = loses_later_tokens;
    tokens_passed = 4;
    stack_cluster_run_ms(&cluster, 300000);
    status = ring_of(2);
    assert_true(status.queued + 2 >= status.queue_max);
    cluster.loses = NULL;
    stack_cluster_run_ms(&cluster, 10000);
    assert_int_equal(ring_of(2).members->count, 3);
    assert_false(ring_of(2).synchronising);
    expect_quorate(true);
}

/* With a window of 10 s, nodes 1 and 2 would lower the quorum for a ring of three that no longer exists. */
TEST(last_man_standing_does_not_lower_quorum_for_a_broken_ring)
{
    start(4, "token: 1000\ntoken_coefficient: 0\n", "last_man_standing: 1\n");
    stack_cluster_partition(&cluster, 8);
    stack_cluster_run_ms(&cluster, 5000);
    stack_cluster_partition(&cluster, 3);
    cluster.loses = loses_tokens_too;
    stack_cluster_run_ms(&cluster, 15000);
    cluster.loses = NULL;
    stack_cluster_run_ms(&cluster, 15000);
    assert_int_equal(ring_of(2).members->count, 2);
    expect_quorate(false);
}

/*
 * Each new ring restarts votequorum's wait for the device, so without a limit the old quorum would never end.
 */
TEST(new_rings_do_not_prolong_the_wait_for_the_device)
{
    split_evenly();
    for (uint32_t round = 0; round < 3; round++) {
        expect_quorate(true);
        stack_cluster_run_ms(&cluster, 30000);
        stack_cluster_partition(&cluster, round % 2 == 0 ? 6 : 3); /* with node 3, or with node 1 */
    }
    assert_true(ring_of(2).synchronising);
    expect_quorate(false);
}

TEST(ring_that_fails_to_sync_does_not_reset_the_quorum_timeout)
{
    start(2, "token: 1000\n", DEVICE);
    add_device(2, false);
    keep_gathering(5000);
    stack_cluster_run_ms(&cluster, 5000);
    assert_int_equal(ring_of(2).state, TOTEM_OPERATIONAL);
    expect_quorate(true);
    keep_gathering(20000);
    expect_quorate(false);
}

/* Lets nodes 1 and 2 of `count` nodes form a ring, and stalls them before they have synchronised. */
static void stall_synchronisation(uint32_t count)
{
    start(count, "token: 1000\n", "");
    stack_cluster_partition(&cluster, 3);
    while (ring_of(2).members->count != 2) {
        cluster.now_us += 50;
        stack_cluster_run_ms(&cluster, 0);
    }
    assert_true(ring_of(2).synchronising);
    for (int i = 0; i < 60; i++) { /* each step is too short to count as a pause */
        cluster.now_us += 500 * 1000;
        stack_cluster_disconnect(&cluster, 2, stack_cluster_connect(&cluster, 2, SERVICE_QUORUM));
    }
}

TEST(slow_sync_suspends_quorum_only_without_a_majority)
{
    stall_synchronisation(3);
    expect_quorate(true);
    stack_cluster_fini(&cluster);
    stall_synchronisation(4);
    expect_quorate(false);
}

/* ---- pauses: with token: 1000, the others drop a node after 2200 ms ---- */

#define PAUSE_TOTEM "token: 1000\ntoken_coefficient: 0\n"

/* Simulates a pause of all nodes, after which the first event at node 2 is a client's connection. */
static void pause_ms(uint64_t ms)
{
    cluster.now_us += ms * 1000;
    (void)stack_cluster_connect(&cluster, 2, SERVICE_QUORUM);
}

TEST(node_reports_no_quorum_right_after_a_long_pause)
{
    start(3, PAUSE_TOTEM, "");
    pause_ms(2200);
    expect_quorate(false);
    stack_cluster_run_ms(&cluster, 3000);
    expect_quorate(true);
}

TEST(short_pause_keeps_quorum_if_the_other_nodes_answer)
{
    size_t told;

    start(3, PAUSE_TOTEM, "");
    told = stack_cluster_event_count(&cluster, 2, quorum_conn, EVENT_QUORUM);
    pause_ms(1500);
    stack_cluster_run_ms(&cluster, 5000);
    expect_quorate(true);
    assert_int_equal(stack_cluster_event_count(&cluster, 2, quorum_conn, EVENT_QUORUM), told + 1);
}

/* Nodes 1 and 2 form their next ring only after the consensus timeout for node 3. */
TEST(majority_that_was_paused_together_keeps_its_quorum)
{
    start(3, PAUSE_TOTEM, "");
    stack_cluster_kill(&cluster, 3);
    pause_ms(1500);
    for (int i = 0; i < 3000; i++) {
        assert_true(stack_is_quorate(cluster.hosts[2].stack));
        stack_cluster_run_ms(&cluster, 1);
    }
    assert_int_equal(ring_of(2).members->count, 2);
}

TEST(short_pause_does_not_delay_the_detection_of_a_partition)
{
    start(3, PAUSE_TOTEM, "");
    stack_cluster_partition(&cluster, 2);
    pause_ms(1800);
    expect_quorate(true);
    stack_cluster_run_ms(&cluster, 400);
    assert_int_equal(ring_of(2).state, TOTEM_GATHER);
    expect_quorate(false);
}

TEST(node_that_is_quorate_on_its_own_keeps_quorum_after_a_pause)
{
    static const char *const options[] = {"two_node: 1\n",
                                          "auto_tie_breaker: 1\nauto_tie_breaker_node: highest\n"};

    for (size_t i = 0; i < 2; i++) {
        start(2, PAUSE_TOTEM, options[i]);
        pause_ms(30000);
        expect_quorate(true);
        stack_cluster_fini(&cluster);
    }
    start(2, PAUSE_TOTEM, DEVICE);
    stack_cluster_partition(&cluster, 2);
    stack_cluster_run_ms(&cluster, 5000);
    add_device(2, true);
    stack_cluster_run_ms(&cluster, 100);
    pause_ms(5000);
    expect_quorate(true);
}
