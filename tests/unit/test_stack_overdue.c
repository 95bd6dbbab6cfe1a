/* SPDX-License-Identifier: BSD-3-Clause */
/* How long a node reports the former ring's quorum (core/stack/overdue.c). */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <string.h>
#include <cmocka.h>

#include "core/services/ipc_wire.h"
#include "core/services/votequorum.h"
#include "core/totem/wire.h"
#include "tests/unit/stack_cluster.h"

#define DEVICE "device {\nmodel: net\nvotes: 1\nsync_timeout: 60000\nnet {\nhost: h\n}\n}\n"
#define EVENT_QUORUM 3 /* of libquorum and of libvotequorum */
#define WARNING "no ring was completed"

static struct stack_cluster cluster;
static uint64_t quorum_conn, votequorum_conn; /* tracking clients of node 2 */

static int tear_down(void **state)
{
    (void)state;
    stack_cluster_fini(&cluster);
    return 0;
}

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

/* Checks every way in which a client of node 2 can find out. */
static void expect_quorate(bool expected)
{
    const uint32_t own[2] = {0};
    const struct stack_message *info;

    assert_int_equal(stack_is_quorate(cluster.hosts[2].stack), expected);
    assert_int_equal(was_told_quorate(quorum_conn), expected);
    assert_int_equal(was_told_quorate(votequorum_conn), expected);
    info = stack_cluster_request(&cluster, 2, votequorum_conn, VOTEQUORUM_GET_INFO, own, sizeof(own));
    assert_int_equal((stack_message_u32(info, 52) & VOTEQUORUM_INFO_IS_QUORATE) != 0, expected);
}

/* Cuts node 2 off from node 1, and repeats the JOIN that node 1 sent as the ring broke. */
static void replay(uint64_t duration_ms)
{
    static struct totem_message join = {
        .header = {.order = TOTEM_ORDER_OURS, .type = TOTEM_JOIN, .node_id = 1},
        .u.join = {.system_from = 1, .proc_count = 2, .proc = {1, 2}}};
    uint8_t bytes[128];
    struct stack_event event = {.type = STACK_EV_DATAGRAM, .u.datagram = {bytes, totem_encoded_size(&join)}};

    join.u.join.ring_seq = ring_of(2).ring.seq;
    totem_encode(bytes, &join);
    stack_cluster_cut(&cluster, 1);
    for (uint64_t ms = 0; ms < duration_ms; ms += 100) {
        stack_cluster_step(&cluster, 2, &event);
        stack_cluster_run_ms(&cluster, 100);
    }
    assert_int_equal(ring_of(2).state, TOTEM_GATHER);
}

static void expect_limit(uint64_t limit_ms)
{
    replay(limit_ms - 100);
    expect_quorate(true);
    replay(100);
    expect_quorate(false);
}

static void a_replay_suspends_the_quorum_until_the_next_ring(void **state)
{
    (void)state;
    start(2, "token: 1000\n", "");
    for (int round = 0; round < 2; round++) {
        const char *warning;

        cluster.hosts[2].notes[0] = '\0';
        expect_limit(30000);
        replay(30000);
        expect_quorate(false);
        warning = strstr(cluster.hosts[2].notes, WARNING);
        assert_non_null(warning);
        assert_null(strstr(warning + 1, WARNING));
        stack_cluster_cut(&cluster, 0);
        stack_cluster_run_ms(&cluster, 5000);
        expect_quorate(true);
    }
}

static void the_limit_grows_with_the_timeouts(void **state)
{
    (void)state;
    start(2, "token: 10000\n", "");
    expect_limit(88000);
    stack_cluster_fini(&cluster);
    start(2, "token: 10000\n", DEVICE);
    expect_limit(44000);
}

static void a_suspension_does_not_restart_wait_for_all(void **state)
{
    (void)state;
    start(2, "token: 1000\n", "two_node: 1\n");
    expect_limit(30000);
    stack_cluster_run_ms(&cluster, 5000);
    assert_int_equal(ring_of(2).members->count, 1);
    expect_quorate(true);
}

/* Registers a device that votes once and then falls silent. */
static void vote_once(uint32_t id)
{
    uint64_t conn = stack_cluster_connect(&cluster, id, SERVICE_VOTEQUORUM);
    uint8_t body[296 - IPC_REQUEST_SIZE] = "Qdevice";

    (void)stack_cluster_ask(&cluster, id, conn, VOTEQUORUM_REGISTER, body, 272 - IPC_REQUEST_SIZE);
    stack_cluster_run_ms(&cluster, 500);
    ipc_put_u32(body, 272 - IPC_REQUEST_SIZE, true);
    ipc_put_ring_id(body, 280 - IPC_REQUEST_SIZE, ring_of(id).ring);
    ask(id, conn, VOTEQUORUM_POLL, body, sizeof(body));
}

static void the_wait_for_any_members_device_does_not_count(void **state)
{
    (void)state;
    start(4, "token: 1000\ntoken_coefficient: 0\n", DEVICE);
    vote_once(1);
    stack_cluster_cut(&cluster, 3);
    stack_cluster_run_ms(&cluster, 50000);
    assert_true(ring_of(2).synchronising);
    assert_true(stack_is_quorate(cluster.hosts[1].stack));
    assert_true(stack_is_quorate(cluster.hosts[2].stack));
}

static void a_ring_that_does_not_synchronise_does_not_reset_the_clock(void **state)
{
    (void)state;
    start(2, "token: 1000\n", DEVICE);
    vote_once(2);
    replay(5000);
    stack_cluster_run_ms(&cluster, 5000);
    assert_int_equal(ring_of(2).state, TOTEM_OPERATIONAL);
    expect_quorate(true);
    replay(25000);
    expect_quorate(false);
}

/* Nodes 1 and 2 of `count` form a ring, and then stand still before they have synchronised. */
static void stall_synchronisation(uint32_t count)
{
    start(count, "token: 1000\n", "");
    stack_cluster_cut(&cluster, 3);
    while (ring_of(2).members->count != 2) {
        cluster.now_us += 50;
        stack_cluster_run_ms(&cluster, 0);
    }
    assert_true(ring_of(2).synchronising);
    cluster.now_us += 30000 * 1000;
    (void)stack_cluster_connect(&cluster, 2, SERVICE_QUORUM);
}

static void a_slow_synchronisation_counts_only_without_a_majority(void **state)
{
    (void)state;
    stall_synchronisation(3);
    expect_quorate(true);
    stack_cluster_fini(&cluster);
    stall_synchronisation(4);
    expect_quorate(false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_replay_suspends_the_quorum_until_the_next_ring, tear_down),
        cmocka_unit_test_teardown(the_limit_grows_with_the_timeouts, tear_down),
        cmocka_unit_test_teardown(a_suspension_does_not_restart_wait_for_all, tear_down),
        cmocka_unit_test_teardown(the_wait_for_any_members_device_does_not_count, tear_down),
        cmocka_unit_test_teardown(a_ring_that_does_not_synchronise_does_not_reset_the_clock, tear_down),
        cmocka_unit_test_teardown(a_slow_synchronisation_counts_only_without_a_majority, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
