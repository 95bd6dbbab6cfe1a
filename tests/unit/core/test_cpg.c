/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the requests and events of the cpg service while the membership is stable. */
#include "common/base/array.h"
#include "tests/unit/core/support/cpg_cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/services/ipc_wire.h"

static struct cluster *two_nodes(void)
{
    struct cluster *cluster = cluster_new();

    cluster_start(cluster, 1);
    cluster_start(cluster, 2);
    RING(cluster, 1, 2);
    return cluster;
}

TEST(all_members_see_joins_and_leaves_in_the_same_order)
{
    struct cluster *cluster = two_nodes();

    cluster_connect(cluster, 1, 0, 10);
    cluster_connect(cluster, 2, 0, 20);
    cluster_connect(cluster, 2, 1, 21);
    cluster_ask_join(cluster, 1, 0, "g", 0);
    SAID(cluster, 1, 0, "answer 0: 1\n"); /* answered before the join is delivered */
    cluster_ask_join(cluster, 2, 0, "g", 0);
    cluster_ask_join(cluster, 2, 1, "other", 0);
    SAID(cluster, 2, 0, "answer 0: 1\n");
    SAID(cluster, 2, 1, "answer 0: 1\n");
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "change: 1:10 joined 1:10/1\nchange: 1:10 2:20 joined 2:20/1\n");
    SAID(cluster, 2, 0, "change: 1:10 2:20 joined 2:20/1\n");
    SAID(cluster, 2, 1, "change: 2:21 joined 2:21/1\n");

    cluster_ask_leave(cluster, 1, 0);
    SAID(cluster, 1, 0, "answer 1: 1\n");
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "change: 2:20 left 1:10/2\n");
    SAID(cluster, 2, 0, "change: 2:20 left 1:10/2\n");

    cluster_gone(cluster, 2, 0);
    cluster_ask_members(cluster, 1, 0, "g");
    SAID(cluster, 1, 0, "answer 3: 1 2:20\n"); /* still a member until the leave is delivered */
    cluster_deliver(cluster);
    cluster_ask_members(cluster, 1, 0, "g");
    SAID(cluster, 1, 0, "answer 3: 1\n");
    cluster_free(cluster);
}

TEST(client_can_join_again_after_its_leave_is_delivered)
{
    struct cluster *cluster = two_nodes();

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_ask_leave(cluster, 1, 0);
    cluster_ask_join(cluster, 1, 0, "g", 0);
    SAID(cluster, 1, 0, "answer 1: 1\nanswer 0: 10\n"); /* the library tries again */
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "change: left 1:10/2\n");
    cluster_ask_join(cluster, 1, 0, "h", 0);
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "answer 0: 1\nchange: 1:10 joined 1:10/1\n");
    cluster_free(cluster);
}

TEST(requests_in_the_wrong_membership_state_are_rejected)
{
    struct cluster *cluster = two_nodes();

    cluster_connect(cluster, 1, 0, 10);
    cluster_ask_leave(cluster, 1, 0);
    cluster_fragment(cluster, 1, 0, 1, 1, "x");
    SAID(cluster, 1, 0, "answer 1: 12\nanswer 18: 12\n");
    cluster_mcast(cluster, 1, 0, "lost");
    SAID(cluster, 1, 0, "");

    cluster_ask_join(cluster, 1, 0, "g", 0);
    cluster_ask_join(cluster, 1, 0, "g", 0);
    cluster_ask_join(cluster, 1, 0, "h", 0);
    cluster_ask_leave(cluster, 1, 0);
    SAID(cluster, 1, 0, "answer 0: 1\nanswer 0: 14\nanswer 0: 14\nanswer 1: 10\n");
    cluster_mcast(cluster, 1, 0, "early");
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "change: 1:10 joined 1:10/1\nmcast 1:10 early\n");

    cluster_ask_leave(cluster, 1, 0);
    cluster_ask_leave(cluster, 1, 0);
    cluster_fragment(cluster, 1, 0, 1, 1, "x");
    cluster_mcast(cluster, 1, 0, "late");
    SAID(cluster, 1, 0, "answer 1: 1\nanswer 1: 12\nanswer 18: 12\n");
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "change: left 1:10/2\n");
    cluster_free(cluster);
}

TEST(process_cannot_join_the_same_group_twice)
{
    struct cluster *cluster = two_nodes();

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_connect(cluster, 1, 1, 10);
    cluster_ask_join(cluster, 1, 1, "g", 0);
    SAID(cluster, 1, 1, "answer 0: 14\n");
    /* The second join also fails while the leave of the first connection is still undelivered. */
    cluster_gone(cluster, 1, 0);
    cluster_ask_join(cluster, 1, 1, "g", 0);
    SAID(cluster, 1, 1, "answer 0: 6\n");
    cluster_deliver(cluster);
    cluster_ask_join(cluster, 1, 1, "g", 0);
    cluster_gone(cluster, 1, 1); /* disconnect before the join is delivered */
    cluster_connect(cluster, 1, 0, 10);
    cluster_ask_join(cluster, 1, 0, "g", 0);
    SAID(cluster, 1, 0, "answer 0: 6\n");
    cluster_deliver(cluster);
    cluster_ask_join(cluster, 1, 0, "g", 0);
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "answer 0: 1\nchange: 1:10 joined 1:10/1\n");
    /* The same PID on another node is a different process. */
    cluster_connect(cluster, 2, 0, 10);
    cluster_ask_join(cluster, 2, 0, "g", 0);
    cluster_deliver(cluster);
    SAID(cluster, 2, 0, "answer 0: 1\nchange: 1:10 2:10 joined 2:10/1\n");
    cluster_free(cluster);
}

TEST(group_names_are_compared_as_raw_bytes)
{
    struct cluster *cluster = two_nodes();
    uint8_t bytes[168] = {0};

    ipc_put_u32(bytes, 8, sizeof(bytes));
    ipc_put_u32(bytes, 16, 4); /* the length includes the NUL, as with Pacemaker */
    memcpy(bytes + 24, "cib", 4);
    ipc_put_u32(bytes, 152, 10);
    cluster_connect(cluster, 1, 0, 10);
    cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "answer 0: 1\nchange: 1:10 joined 1:10/1\n");
    cluster_join(cluster, 1, 1, 11, "cib");
    SAID(cluster, 1, 0, "");

    ipc_put_u32(bytes, 16, 129);
    cluster_connect(cluster, 1, 2, 12);
    cluster_request(cluster, 1, 2, bytes, sizeof(bytes));
    SAID(cluster, 1, 2, "answer 0: 13\n");
    ipc_put_u32(bytes, 16, 128);
    memset(bytes + 24, 1, 128);
    cluster_request(cluster, 1, 2, bytes, sizeof(bytes));
    cluster_deliver(cluster);
    SAID(cluster, 1, 2, "answer 0: 1\nchange: 1:10 joined 1:10/1\n");
    cluster_free(cluster);
}

TEST(empty_group_name_works_like_any_other)
{
    struct cluster *cluster = two_nodes();

    cluster_join(cluster, 1, 0, 10, "");
    cluster_join(cluster, 2, 0, 20, "");
    cluster_gone(cluster, 1, 0);
    cluster_deliver(cluster);
    SAID(cluster, 2, 0, "change: 2:20 left 1:10/5\n");
    cluster_free(cluster);
}

TEST(all_members_receive_messages_in_the_same_order)
{
    struct cluster *cluster = two_nodes();
    static const char said[] = "mcast 1:10 a\nmcast 2:20 x\nmcast 1:10 b\nmcast 2:20 \n";

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_join(cluster, 1, 1, 11, "g");
    cluster_join(cluster, 2, 0, 20, "g");
    cluster_join(cluster, 2, 1, 21, "h");
    cluster_hush(cluster);
    cluster_mcast(cluster, 2, 0, "x");
    cluster_mcast(cluster, 1, 0, "a");
    cluster_mcast(cluster, 1, 0, "b");
    cluster_mcast(cluster, 2, 0, "");
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, said);
    SAID(cluster, 1, 1, said);
    SAID(cluster, 2, 0, said);
    SAID(cluster, 2, 1, "");
    cluster_free(cluster);
}

TEST(message_fragments_are_delivered_to_all_members)
{
    struct cluster *cluster = two_nodes();
    static const char said[] =
        "piece 1:10 1 3/8 abc\npiece 1:10 2 3/8 def\nmcast 2:20 between\npiece 1:10 3 2/8 gh\n";

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_join(cluster, 2, 0, 20, "g");
    cluster_hush(cluster);
    cluster_fragment(cluster, 1, 0, 1, 8, "abc");
    cluster_fragment(cluster, 1, 0, 2, 8, "def");
    cluster_deliver(cluster);
    cluster_mcast(cluster, 2, 0, "between");
    cluster_deliver(cluster);
    cluster_fragment(cluster, 1, 0, 3, 8, "gh");
    SAID(cluster, 1, 0,
         "answer 18: 1\nanswer 18: 1\npiece 1:10 1 3/8 abc\npiece 1:10 2 3/8 def\n"
         "mcast 2:20 between\nanswer 18: 1\n");
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "piece 1:10 3 2/8 gh\n");
    SAID(cluster, 2, 0, said);
    cluster_free(cluster);
}

TEST(membership_change_interrupts_a_fragmented_message)
{
    struct cluster *cluster = two_nodes();

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_fragment(cluster, 1, 0, 1, 6, "ab");
    cluster_deliver(cluster);
    cluster_hush(cluster);
    /* The second fragment is still undelivered when node 2's clients ask to join. */
    cluster_connect(cluster, 2, 0, 20);
    cluster_ask_join(cluster, 2, 0, "g", 0);
    cluster_fragment(cluster, 1, 0, 2, 6, "cd");
    cluster_connect(cluster, 2, 1, 21);
    cluster_ask_join(cluster, 2, 1, "g", 0);
    cluster_deliver(cluster);
    SAID(cluster, 1, 0,
         "answer 18: 1\npiece 1:10 2 2/6 cd\nchange: 1:10 2:20 joined 2:20/1\n"
         "change: 1:10 2:20 2:21 joined 2:21/1\n");
    SAID(cluster, 2, 0,
         "answer 0: 1\nchange: 1:10 2:20 joined 2:20/1\nchange: 1:10 2:20 2:21 joined 2:21/1\n");
    cluster_fragment(cluster, 1, 0, 3, 6, "ef");
    SAID(cluster, 1, 0, "answer 18: 16\n");
    cluster_fragment(cluster, 1, 0, 3, 6, "ef");
    SAID(cluster, 1, 0, "answer 18: 16\n");
    cluster_fragment(cluster, 1, 0, 1, 4, "ab");
    cluster_fragment(cluster, 1, 0, 3, 4, "cd");
    cluster_deliver(cluster);
    SAID(cluster, 2, 0, "piece 1:10 1 2/4 ab\npiece 1:10 3 2/4 cd\n");
    cluster_free(cluster);
}

TEST(client_that_joins_during_a_fragmented_message_gets_no_fragment)
{
    struct cluster *cluster = two_nodes();

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_fragment(cluster, 1, 0, 1, 4, "ab");
    cluster_deliver(cluster);
    cluster_connect(cluster, 1, 1, 11);
    cluster_ask_join(cluster, 1, 1, "g", 0);
    cluster_fragment(cluster, 1, 0, 3, 4, "cd");
    cluster_hush(cluster);
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "change: 1:10 1:11 joined 1:11/1\npiece 1:10 3 2/4 cd\n");
    SAID(cluster, 1, 1, "change: 1:10 1:11 joined 1:11/1\n");
    cluster_free(cluster);
}

TEST(fragments_of_wrong_order_type_or_length_are_rejected)
{
    struct cluster *cluster = two_nodes();

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_fragment(cluster, 1, 0, 2, 4, "ab"); /* no first fragment yet */
    cluster_fragment(cluster, 1, 0, 1, 1, "ab"); /* longer than the whole */
    cluster_fragment(cluster, 1, 0, 0, 4, "ab"); /* no such type */
    cluster_fragment(cluster, 1, 0, 4, 4, "ab");
    cluster_fragment(cluster, 1, 0, 1, 4, "ab");  /* good */
    cluster_fragment(cluster, 1, 0, 2, 5, "ab");  /* a different total size */
    cluster_fragment(cluster, 1, 0, 2, 4, "abc"); /* exceeds the total size */
    cluster_fragment(cluster, 1, 0, 3, 4, "a");   /* a last fragment that falls short */
    cluster_fragment(cluster, 1, 0, 3, 4, "ab");
    SAID(cluster, 1, 0,
         "answer 18: 7\nanswer 18: 7\nanswer 18: 7\nanswer 18: 7\nanswer 18: 1\nanswer 18: 7\nanswer 18: 7\n"
         "answer 18: 7\nanswer 18: 7\n");
    cluster_free(cluster);
}

TEST(joining_client_gets_the_initial_ring_if_it_asks)
{
    struct cluster *cluster = two_nodes();

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_connect(cluster, 1, 1, 11);
    cluster_ask_join(cluster, 1, 1, "g", 1);
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "change: 1:10 1:11 joined 1:11/1\n");
    SAID(cluster, 1, 1, "answer 0: 1\nchange: 1:10 1:11 joined 1:11/1\nring 1: 1 2\n");
    cluster_join(cluster, 2, 0, 20, "g");
    cluster_free(cluster);
}

TEST(finalized_client_receives_no_more_events)
{
    struct cluster *cluster = two_nodes();

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_join(cluster, 2, 0, 20, "g");
    cluster_hush(cluster);
    cluster_ask_header(cluster, 1, 0, 8);
    SAID(cluster, 1, 0, "answer 12: 1\n");
    cluster_mcast(cluster, 2, 0, "x");
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "");
    SAID(cluster, 2, 0, "mcast 2:20 x\n");
    cluster_gone(cluster, 1, 0);
    cluster_deliver(cluster);
    SAID(cluster, 2, 0, "change: 2:20 left 1:10/5\n");
    cluster_free(cluster);
}

TEST(iteration_returns_a_snapshot_of_the_groups)
{
    struct cluster *cluster = two_nodes();

    cluster_join(cluster, 2, 0, 20, "b");
    cluster_join(cluster, 1, 0, 10, "b");
    cluster_join(cluster, 1, 1, 11, "a");
    cluster_connect(cluster, 1, 2, 12);
    cluster_ask_join(cluster, 1, 2, "none yet", 0);
    cluster_hush(cluster);
    cluster_ask_iteration(cluster, 1, 2, 3, "");
    cluster_ask_iteration(cluster, 1, 2, 1, "");
    cluster_ask_iteration(cluster, 1, 2, 2, "b");
    cluster_ask_iteration(cluster, 1, 2, 2, "c");
    SAID(cluster, 1, 2, "answer 9: 1 1\nanswer 9: 1 2\nanswer 9: 1 3\nanswer 9: 1 4\n");
    cluster_gone(cluster, 2, 0);
    cluster_deliver(cluster);
    cluster_hush(cluster);
    for (int i = 0; i < 5; i++)
        cluster_ask_handle(cluster, 1, 2, 6, 1);
    SAID(cluster, 1, 2,
         "answer 10: 1 a 1:11\nanswer 10: 1 b 1:10\nanswer 10: 1 b 2:20\nanswer 10: 27\n"
         "answer 10: 1 a 1:11\n");
    for (int i = 0; i < 3; i++)
        cluster_ask_handle(cluster, 1, 2, 6, 2);
    SAID(cluster, 1, 2, "answer 10: 1 a 0:0\nanswer 10: 1 b 0:0\nanswer 10: 27\n");
    cluster_ask_handle(cluster, 1, 2, 6, 3);
    cluster_ask_handle(cluster, 1, 2, 6, 4);
    cluster_ask_handle(cluster, 1, 2, 7, 3);
    cluster_ask_handle(cluster, 1, 2, 7, 3);
    cluster_ask_handle(cluster, 1, 2, 6, 3);
    cluster_ask_handle(cluster, 1, 0, 6, 1); /* another client's handle */
    SAID(cluster, 1, 2, "answer 10: 1 b 1:10\nanswer 10: 27\nanswer 11: 1\nanswer 11: 2\nanswer 10: 2\n");
    SAID(cluster, 1, 0, "answer 10: 2\n");
    cluster_ask_iteration(cluster, 1, 2, 4, "");
    SAID(cluster, 1, 2, "answer 9: 7 0\n");
    for (int i = 0; i < CPG_ITERATIONS_MAX; i++)
        cluster_ask_iteration(cluster, 1, 0, 3, "");
    cluster_hush(cluster);
    cluster_ask_iteration(cluster, 1, 0, 3, "");
    SAID(cluster, 1, 0, "answer 9: 18 0\n");
    cluster_free(cluster);
}

TEST(node_id_and_membership_can_be_queried_without_joining)
{
    struct cluster *cluster = two_nodes();

    cluster_connect(cluster, 2, 0, 20);
    cluster_ask_header(cluster, 2, 0, 4);
    cluster_ask_members(cluster, 2, 0, "nobody");
    SAID(cluster, 2, 0, "answer 7: 1 2\nanswer 3: 1\n");
    cluster_free(cluster);
}

TEST(zero_copy_buffers_are_refused_and_their_files_removed)
{
    struct cluster *cluster = two_nodes();
    static const char good[] = "/dev/shm/corosync_zerocopy-a1B2c3";
    static const char *const bad[] = {"/dev/shm/corosync_zerocopy-", "/dev/shm/corosync_zerocopy-x/../y",
                                      "/etc/passwd", "/dev/shm/x"};
    uint8_t bytes[152] = {9};

    cluster_connect(cluster, 1, 0, 10);
    ipc_put_u32(bytes, 8, sizeof(bytes));
    memcpy(bytes + 24, good, sizeof(good));
    cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
    SAID(cluster, 1, 0, "answer 0: 19\n");
    assert_string_equal(cluster_tasks(cluster, 1), "10 0 /dev/shm/corosync_zerocopy-a1B2c3\n");
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        memcpy(bytes + 24, bad[i], strlen(bad[i]) + 1);
        cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
        SAID(cluster, 1, 0, "answer 0: 19\n");
    }
    memset(bytes + 24, 'x', 128); /* no terminator */
    memcpy(bytes + 24, good, strlen(good));
    cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
    SAID(cluster, 1, 0, "answer 0: 19\n");
    assert_string_equal(cluster_tasks(cluster, 1), "");
    cluster_ask_handle(cluster, 1, 0, 10, 7);
    cluster_ask_handle(cluster, 1, 0, 11, 7);
    SAID(cluster, 1, 0, "answer 0: 19\nanswer 2: 19\n");
    cluster_free(cluster);
}

TEST(requests_that_are_too_short_are_refused)
{
    static const struct {
        uint32_t id, size, answer;
    } short_ones[] = {{0, 163, 0}, {3, 151, 3}, {5, 155, 9}, {6, 23, 10},
                      {7, 23, 11}, {9, 151, 0}, {12, 55, 18}};
    struct cluster *cluster = two_nodes();
    uint8_t bytes[256] = {0};
    char said[64];

    cluster_connect(cluster, 1, 0, 10);
    for (size_t i = 0; i < ARRAY_COUNT(short_ones); i++) {
        ipc_put_u32(bytes, 0, short_ones[i].id);
        ipc_put_u32(bytes, 8, short_ones[i].size); /* the header states a size that is too small */
        cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
        ipc_put_u32(bytes, 8, sizeof(bytes)); /* the header states more than arrives */
        cluster_request(cluster, 1, 0, bytes, short_ones[i].size);
        (void)snprintf(said, sizeof(said), "answer %u: 7\nanswer %u: 7\n", short_ones[i].answer,
                       short_ones[i].answer);
        SAID(cluster, 1, 0, said);
    }
    ipc_put_u32(bytes, 0, 13);
    cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
    ipc_put_u32(bytes, 0, UINT32_MAX);
    cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
    SAID(cluster, 1, 0, "answer 0: 7\nanswer 0: 7\n");
    cluster_free(cluster);
}

TEST(message_shorter_than_its_declared_length_is_dropped)
{
    struct cluster *cluster = two_nodes();
    uint8_t bytes[64] = {2};

    cluster_join(cluster, 1, 0, 10, "g");
    ipc_put_u32(bytes, 8, 44);
    ipc_put_u32(bytes, 32, 5);
    cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
    ipc_put_u32(bytes, 32, UINT32_MAX);
    cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
    ipc_put_u32(bytes, 8, 39);
    cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "");
    /* Only the first bad message is logged. The next log line says how many were suppressed. */
    assert_string_equal(cluster_notes(cluster, 1), "message from a client with a wrong length: ignored\n");
    cluster->now_ms += 10000;
    cluster_request(cluster, 1, 0, bytes, sizeof(bytes));
    assert_string_equal(cluster_notes(cluster, 1),
                        "truncated message from a client: ignored, and 2 others before\n");
    cluster_free(cluster);
}

TEST(message_at_the_size_limit_is_delivered_and_a_larger_one_dropped)
{
    struct cluster *cluster = two_nodes();
    size_t size = 40 + CPG_PAYLOAD_MAX + 1;
    uint8_t *bytes = calloc(1, size);

    assert_non_null(bytes);
    cluster_join(cluster, 1, 0, 10, "g");
    bytes[0] = 2;
    ipc_put_u32(bytes, 8, (uint32_t)size);
    ipc_put_u32(bytes, 32, CPG_PAYLOAD_MAX + 1);
    cluster_request(cluster, 1, 0, bytes, size);
    ipc_put_u32(bytes, 32, CPG_PAYLOAD_MAX);
    cluster_request(cluster, 1, 0, bytes, size);
    cluster_deliver(cluster);
    SAID(cluster, 1, 0, "mcast 1:10 (1047552 bytes)\n");
    free(bytes);
    cluster_free(cluster);
}

TEST(join_fails_when_the_group_has_128_members)
{
    struct cluster *cluster = two_nodes();

    for (uint32_t i = 0; i < 128; i++)
        cluster_join(cluster, 1, i, 100 + i, "g");
    cluster_connect(cluster, 2, 0, 20);
    cluster_ask_join(cluster, 2, 0, "g", 0);
    SAID(cluster, 2, 0, "answer 0: 18\n");
    cluster_gone(cluster, 1, 0);
    cluster_deliver(cluster);
    cluster_ask_join(cluster, 2, 0, "g", 0);
    SAID(cluster, 2, 0, "answer 0: 1\n");
    cluster_free(cluster);
}
