/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests what happens to process groups when nodes come and go. */
#include "tests/unit/core/support/cpg_cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/services/cpg/wire.h"
#include "core/services/ipc_wire.h"

#define MEMBERS(...) ((const uint32_t[]){__VA_ARGS__, 0})

static struct cluster *nodes_up(uint32_t count)
{
    struct cluster *cluster = cluster_new();

    for (uint32_t id = 1; id <= count; id++) {
        cluster_start(cluster, id);
        RING(cluster, id);
    }
    return cluster;
}

/* Returns a ring of nodes 1, 2 and 3, each with one process in the group "g". */
static struct cluster *three_together(void)
{
    struct cluster *cluster = nodes_up(3);

    RING(cluster, 1, 2, 3);
    for (uint32_t id = 1; id <= 3; id++)
        cluster_join(cluster, id, 0, 10 * id, "g");
    cluster_hush(cluster);
    return cluster;
}

TEST(merging_nodes_exchange_their_group_members)
{
    struct cluster *cluster = nodes_up(2);

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_join(cluster, 2, 0, 20, "g");
    cluster_join(cluster, 2, 1, 21, "g");
    cluster_join(cluster, 2, 2, 22, "other");
    cluster_connect(cluster, 1, 1, 11);
    cluster_hush(cluster);
    RING(cluster, 1, 2);
    SAID(cluster, 1, 0, "change: 1:10 2:20 2:21 joined 2:20/4 2:21/4\nring 1: 1 2\n");
    SAID(cluster, 2, 0, "change: 1:10 2:20 2:21 joined 1:10/4\nring 1: 1 2\n");
    SAID(cluster, 2, 2, "ring 1: 1 2\n"); /* nothing new in its group */
    SAID(cluster, 1, 1, "ring 1: 1 2\n"); /* this client is in no group */
    cluster_ask_members(cluster, 1, 1, "other");
    SAID(cluster, 1, 1, "answer 3: 1 2:22\n");
    cluster_free(cluster);
}

TEST(members_on_failed_nodes_leave_in_a_single_event)
{
    struct cluster *cluster = three_together();

    cluster_join(cluster, 3, 1, 31, "g");
    cluster_hush(cluster);
    cluster_stop(cluster, 2);
    cluster_stop(cluster, 3);
    RING(cluster, 1);
    SAID(cluster, 1, 0, "change: 1:10 left 2:20/3 3:30/3 3:31/3\nring 1: 1\n");
    cluster_free(cluster);
}

TEST(both_sides_see_leaves_on_partition_and_joins_on_merge)
{
    struct cluster *cluster = three_together();

    RING(cluster, 1, 2);
    RING(cluster, 3);
    SAID(cluster, 1, 0, "change: 1:10 2:20 left 3:30/3\nring 1: 1 2\n");
    SAID(cluster, 2, 0, "change: 1:10 2:20 left 3:30/3\nring 1: 1 2\n");
    SAID(cluster, 3, 0, "change: 3:30 left 1:10/3 2:20/3\nring 3: 3\n");
    cluster_mcast(cluster, 1, 0, "here");
    cluster_mcast(cluster, 3, 0, "there");
    cluster_deliver(cluster);
    SAID(cluster, 2, 0, "mcast 1:10 here\n");
    SAID(cluster, 3, 0, "mcast 3:30 there\n");
    cluster_hush(cluster);
    RING(cluster, 1, 2, 3);
    SAID(cluster, 1, 0, "change: 1:10 2:20 3:30 joined 3:30/4\nring 1: 1 2 3\n");
    SAID(cluster, 3, 0, "change: 1:10 2:20 3:30 joined 1:10/4 2:20/4\nring 1: 1 2 3\n");
    cluster_free(cluster);
}

TEST(ring_change_reports_leaves_before_joins)
{
    struct cluster *cluster = nodes_up(4);

    RING(cluster, 1, 2);
    RING(cluster, 3, 4);
    for (uint32_t id = 1; id <= 4; id++)
        cluster_join(cluster, id, 0, 10 * id, "g");
    cluster_hush(cluster);
    RING(cluster, 1, 3);
    SAID(cluster, 1, 0, "change: 1:10 left 2:20/3\nchange: 1:10 3:30 joined 3:30/4\nring 1: 1 3\n");
    SAID(cluster, 3, 0, "change: 3:30 left 4:40/3\nchange: 1:10 3:30 joined 1:10/4\nring 1: 1 3\n");
    cluster_free(cluster);
}

TEST(node_restarted_within_one_ring_change_is_reported_as_leave_and_join)
{
    struct cluster *cluster = three_together();

    cluster_stop(cluster, 2);
    cluster_start(cluster, 2);
    RING(cluster, 2);
    cluster_join(cluster, 2, 0, 22, "g");
    cluster_hush(cluster);
    RING(cluster, 1, 2, 3);
    SAID(cluster, 1, 0,
         "change: 1:10 3:30 left 2:20/3\nchange: 1:10 2:22 3:30 joined 2:22/4\nring 1: 1 2 3\n");
    SAID(cluster, 3, 0,
         "change: 1:10 3:30 left 2:20/3\nchange: 1:10 2:22 3:30 joined 2:22/4\nring 1: 1 2 3\n");
    SAID(cluster, 2, 0, "change: 1:10 2:22 3:30 joined 1:10/4 3:30/4\nring 1: 1 2 3\n");
    cluster_free(cluster);
}

TEST(aborted_ring_change_is_not_reported_to_clients)
{
    struct cluster *cluster = three_together();

    cluster_init_ring(cluster, MEMBERS(1, 2));
    cluster_process(cluster, MEMBERS(1, 2));
    cluster_abort(cluster, MEMBERS(1, 2));
    SAID(cluster, 1, 0, "");
    /* The same holds for an abort before any node has sent its lists. */
    cluster_init_ring(cluster, MEMBERS(1, 2));
    cluster_abort(cluster, MEMBERS(1, 2));
    /* Node 3 is back, but has missed a ring, so its process is reported as leaving and joining again. */
    RING(cluster, 1, 2, 3);
    SAID(cluster, 1, 0,
         "change: 1:10 2:20 left 3:30/3\nchange: 1:10 2:20 3:30 joined 3:30/4\nring 1: 1 2 3\n");
    SAID(cluster, 2, 0,
         "change: 1:10 2:20 left 3:30/3\nchange: 1:10 2:20 3:30 joined 3:30/4\nring 1: 1 2 3\n");
    cluster_free(cluster);
}

TEST(node_restarted_during_an_aborted_ring_change_loses_its_group_members)
{
    struct cluster *cluster = three_together();

    cluster_stop(cluster, 2);
    cluster_start(cluster, 2);
    cluster_init_ring(cluster, MEMBERS(1, 2, 3));
    cluster_abort(cluster, MEMBERS(1, 2, 3));
    RING(cluster, 1, 2, 3); /* node 2 no longer counts as new in this ring */
    SAID(cluster, 1, 0, "change: 1:10 3:30 left 2:20/3\nring 1: 1 2 3\n");
    SAID(cluster, 3, 0, "change: 1:10 3:30 left 2:20/3\nring 1: 1 2 3\n");
    cluster_free(cluster);
}

TEST(new_ring_change_supersedes_an_unfinished_one_without_abort)
{
    struct cluster *cluster = three_together();

    cluster_init_ring(cluster, MEMBERS(1, 2));
    cluster_process(cluster, MEMBERS(1, 2));
    RING(cluster, 1, 2);
    SAID(cluster, 1, 0, "change: 1:10 2:20 left 3:30/3\nring 1: 1 2\n");
    cluster_free(cluster);
}

TEST(requests_queued_before_a_ring_change_are_delivered_after_it)
{
    struct cluster *cluster = nodes_up(2);

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_connect(cluster, 2, 0, 20);
    cluster_ask_join(cluster, 2, 0, "g", 0);
    cluster_mcast(cluster, 2, 0, "first");
    cluster_mcast(cluster, 1, 0, "x");
    cluster_hush(cluster);
    RING(cluster, 1, 2);
    SAID(cluster, 1, 0, "ring 1: 1 2\nmcast 1:10 x\nchange: 1:10 2:20 joined 2:20/1\nmcast 2:20 first\n");
    SAID(cluster, 2, 0, "ring 1: 1 2\nchange: 1:10 2:20 joined 2:20/1\nmcast 2:20 first\n");
    cluster_free(cluster);
}

TEST(client_that_disconnects_during_a_ring_change_leaves_after_it)
{
    struct cluster *cluster = three_together();

    cluster_init_ring(cluster, MEMBERS(1, 2));
    cluster_gone(cluster, 2, 0);
    cluster_process(cluster, MEMBERS(1, 2));
    cluster_activate(cluster, MEMBERS(1, 2));
    SAID(cluster, 1, 0, "change: 1:10 2:20 left 3:30/3\nring 1: 1 2\nchange: 1:10 left 2:20/5\n");
    cluster_free(cluster);
}

TEST(ring_change_interrupts_a_fragmented_message)
{
    struct cluster *cluster = nodes_up(2);

    cluster_join(cluster, 1, 0, 10, "g");
    cluster_join(cluster, 2, 0, 20, "g");
    cluster_fragment(cluster, 1, 0, 1, 6, "ab");
    cluster_deliver(cluster);
    cluster_fragment(cluster, 1, 0, 2, 6, "cd"); /* still undelivered when the rings merge */
    cluster_hush(cluster);
    RING(cluster, 1, 2);
    cluster_fragment(cluster, 1, 0, 3, 6, "ef");
    SAID(cluster, 1, 0, "change: 1:10 2:20 joined 2:20/4\nring 1: 1 2\npiece 1:10 2 2/6 cd\nanswer 18: 16\n");
    /* Node 2 has missed the first fragment, so its client does not get the second. */
    SAID(cluster, 2, 0, "change: 1:10 2:20 joined 1:10/4\nring 1: 1 2\n");
    cluster_fragment(cluster, 1, 0, 1, 4, "ab");
    cluster_fragment(cluster, 1, 0, 3, 4, "cd");
    cluster_deliver(cluster);
    SAID(cluster, 2, 0, "piece 1:10 1 2/4 ab\npiece 1:10 3 2/4 cd\n");
    cluster_free(cluster);
}

/* ---- peers that the test plays ------------------------------------------------------------------------- */

struct peer_message {
    uint8_t bytes[4096];
    size_t size;
    enum totem_order order;
};

static void put(struct peer_message *message, size_t offset, uint32_t value)
{
    totem_put_u32(message->bytes + offset, value, message->order);
}

/* Starts a peer's message. Unused bytes are filled with garbage, as they may be on upstream nodes. */
static void begin(struct peer_message *message, uint32_t function, size_t size)
{
    memset(message->bytes, 0xEE, size);
    message->size = size;
    put(message, 0, 2u << 16 | function);
    put(message, 8, (uint32_t)size);
}

static void put_name(struct peer_message *message, size_t offset, const char *name)
{
    put(message, offset, (uint32_t)strlen(name));
    memcpy(message->bytes + offset + 8, name, strlen(name));
}

static void make_process(struct peer_message *message, uint32_t function, const char *group, uint32_t pid,
                         uint32_t reason)
{
    begin(message, function, 168);
    put_name(message, 16, group);
    put(message, 152, pid);
    put(message, 160, reason);
}

static void make_list(struct peer_message *message, const char *group, uint32_t first_pid, uint32_t count)
{
    begin(message, 2, 24 + 144 * (size_t)count);
    for (uint32_t i = 0; i < count; i++) {
        put(message, 24 + 144 * (size_t)i, first_pid + i);
        put_name(message, 32 + 144 * (size_t)i, group);
    }
}

static void make_mcast(struct peer_message *message, const char *group, uint32_t pid, const char *text)
{
    begin(message, 3, 184 + strlen(text));
    put_name(message, 16, group);
    put(message, 152, (uint32_t)strlen(text));
    put(message, 160, pid);
    memcpy(message->bytes + 184, text, strlen(text));
}

static void make_fragment(struct peer_message *message, const char *group, uint32_t pid, uint32_t type,
                          uint32_t whole, const char *text)
{
    begin(message, 6, 200 + strlen(text));
    put_name(message, 16, group);
    put(message, 152, whole);
    put(message, 160, (uint32_t)strlen(text));
    put(message, 168, pid);
    put(message, 176, type);
    memcpy(message->bytes + 200, text, strlen(text));
}

static void make_down_list(struct peer_message *message, uint32_t count)
{
    begin(message, 5, 1568);
    put(message, 16, 2);
    put(message, 24, count);
}

/* Starts node 1. The test plays node 2, which sends messages in this byte order. */
static struct cluster *with_peer(enum totem_order order, struct peer_message *message)
{
    struct cluster *cluster = nodes_up(1);

    message->order = order;
    cluster->order = order;
    return cluster;
}

static void hear(struct cluster *cluster, const struct peer_message *message)
{
    /* Copy to a block of the exact size, so that a sanitizer catches any overread. */
    uint8_t *copy = malloc(message->size > 0 ? message->size : 1);

    assert_non_null(copy);
    memcpy(copy, message->bytes, message->size);
    cluster_deliver_raw(cluster, 1, 2, copy, message->size);
    memset(copy, 0, message->size);
    free(copy);
}

static void meet(struct cluster *cluster, const struct peer_message *list)
{
    cluster_init_ring(cluster, MEMBERS(1, 2));
    cluster_process(cluster, MEMBERS(1, 2));
    if (list != NULL)
        hear(cluster, list);
    cluster_activate(cluster, MEMBERS(1, 2));
}

static void talk_in(enum totem_order order)
{
    struct peer_message message;
    struct cluster *cluster = with_peer(order, &message);

    cluster->order = TOTEM_ORDER_OURS;
    cluster_join(cluster, 1, 0, 10, "g");
    cluster_init_ring(cluster, MEMBERS(1, 2));
    cluster_process(cluster, MEMBERS(1, 2));
    cluster->order = order;
    make_down_list(&message, 0);
    hear(cluster, &message);
    make_list(&message, "g", 300, 2);
    hear(cluster, &message);
    cluster_activate(cluster, MEMBERS(1, 2));
    SAID(cluster, 1, 0, "change: 1:10 2:300 2:301 joined 2:300/4 2:301/4\nring 1: 1 2\n");
    make_process(&message, 0, "g", 400, 1);
    hear(cluster, &message);
    make_process(&message, 1, "g", 301, 2);
    hear(cluster, &message);
    make_mcast(&message, "g", 300, "hello");
    hear(cluster, &message);
    make_fragment(&message, "g", 300, 1, 7, "frag");
    hear(cluster, &message);
    make_fragment(&message, "g", 300, 3, 7, "ile");
    hear(cluster, &message);
    SAID(cluster, 1, 0,
         "change: 1:10 2:300 2:301 2:400 joined 2:400/1\nchange: 1:10 2:300 2:400 left 2:301/2\n"
         "mcast 2:300 hello\npiece 2:300 1 4/7 frag\npiece 2:300 3 3/7 ile\n");
    assert_string_equal(cluster_notes(cluster, 1), "");
    cluster_free(cluster);
}

TEST(messages_of_either_byte_order_are_decoded)
{
    talk_in(TOTEM_LITTLE_ENDIAN);
    talk_in(TOTEM_BIG_ENDIAN);
}

TEST(members_missing_from_the_join_list_of_their_node_are_removed)
{
    struct peer_message message;
    struct cluster *cluster = with_peer(TOTEM_ORDER_OURS, &message);

    cluster_join(cluster, 1, 0, 10, "g");
    make_list(&message, "g", 20, 3);
    meet(cluster, &message);
    cluster_hush(cluster);
    /* Node 2 must count as coming from the same ring, so start a real node for cluster_init_ring() only. */
    cluster_start(cluster, 2);
    cluster->nodes[2].ring = cluster->nodes[1].ring;
    cluster_init_ring(cluster, MEMBERS(1, 2));
    cluster_stop(cluster, 2);
    cluster_process(cluster, MEMBERS(1, 2));
    make_list(&message, "g", 20, 1);
    hear(cluster, &message);
    cluster_activate(cluster, MEMBERS(1, 2));
    SAID(cluster, 1, 0, "change: 1:10 2:20 2:22 left 2:21/5\nchange: 1:10 2:20 left 2:22/5\nring 1: 1 2\n");
    cluster_free(cluster);
}

TEST(only_the_last_join_list_received_during_sync_is_used)
{
    struct peer_message message;
    struct cluster *cluster = with_peer(TOTEM_ORDER_OURS, &message);

    cluster_join(cluster, 1, 0, 10, "g");
    make_list(&message, "g", 70, 1);
    hear(cluster, &message); /* outside a synchronisation */
    cluster_init_ring(cluster, MEMBERS(1, 2));
    hear(cluster, &message);
    cluster_abort(cluster, MEMBERS(1, 2));
    make_list(&message, "g", 71, 1);
    hear(cluster, &message); /* after the abort */
    cluster_init_ring(cluster, MEMBERS(1, 2));
    make_list(&message, "g", 72, 1);
    hear(cluster, &message);
    make_list(&message, "g", 20, 2);
    hear(cluster, &message);
    cluster_deliver_raw(cluster, 1, 3, message.bytes, message.size); /* from a non-member */
    cluster_process(cluster, MEMBERS(1, 2));
    cluster_activate(cluster, MEMBERS(1, 2));
    SAID(cluster, 1, 0, "change: 1:10 2:20 2:21 joined 2:20/4 2:21/4\nring 1: 1 2\n");
    make_list(&message, "g", 90, 1);
    hear(cluster, &message); /* after the synchronisation */
    cluster_ask_members(cluster, 1, 0, "g");
    SAID(cluster, 1, 0, "answer 3: 1 1:10 2:20 2:21\n");
    cluster_free(cluster);
}

TEST(sent_member_lists_match_the_wire_format)
{
    struct cluster *cluster = nodes_up(1);
    struct cluster_node *node = &cluster->nodes[1];
    const uint8_t *bytes;

    cluster_join(cluster, 1, 0, 10, "grpA");
    cluster_join(cluster, 1, 1, 11, "b");
    cluster_init_ring(cluster, MEMBERS(1, 2));
    node->syncing = true;
    /* The node is synchronising, so this client's leave message stays in the queue. */
    cluster_gone(cluster, 1, 1);
    assert_int_equal(node->queue_count, 1);
    {
        struct service_event event = {.type = SERVICE_EV_SYNC_PROCESS};
        struct outbox out;

        outbox_init(&out);
        cpg_step(node->cpg, &event, &out);
        assert_int_equal(out.list.count, 3);
        assert_int_equal(outbox_at(&out, 0)->type, OUTBOX_MULTICAST);
        assert_true(outbox_at(&out, 0)->for_this_ring && outbox_at(&out, 1)->for_this_ring);
        assert_int_equal(outbox_at(&out, 0)->head_size, 1568);
        bytes = outbox_head_of(&out, outbox_at(&out, 0));
        assert_int_equal(ipc_get_u32(bytes, 0), 0x20005);
        assert_int_equal(ipc_get_u32(bytes, 8), 1568);
        assert_int_equal(ipc_get_u32(bytes, 16), 1); /* the number of members in the old ring */
        assert_int_equal(ipc_get_u32(bytes, 24), 0);
        assert_int_equal(outbox_at(&out, 1)->head_size, 24 + 2 * 144);
        bytes = outbox_head_of(&out, outbox_at(&out, 1));
        assert_int_equal(ipc_get_u32(bytes, 0), 0x20002);
        assert_int_equal(ipc_get_u32(bytes, 8), 24 + 2 * 144);
        assert_int_equal(ipc_get_u32(bytes, 16), 0);
        assert_int_equal(ipc_get_u32(bytes, 24), 11); /* its leave has not been delivered yet */
        assert_int_equal(ipc_get_u32(bytes, 32), 1);
        assert_memory_equal(bytes + 40, "b\0\0", 3);
        assert_int_equal(ipc_get_u32(bytes, 168), 10);
        assert_memory_equal(bytes + 184, "grpA", 5);
        assert_int_equal(outbox_at(&out, 2)->type, OUTBOX_SYNC_DONE);
        assert_int_equal(outbox_at(&out, 2)->service, SERVICE_CPG);
        outbox_fini(&out);
    }
    cluster_free(cluster);
}

TEST(encoded_multicast_matches_an_upstream_capture)
{
    /* As captured from an upstream node (docs/spec/totem-wire.md section 13 no. 11). */
    static const uint8_t captured[] = {3, 0, 2, 0, 0, 0, 0, 0, 0xcc, 0, 0,    0,    0,    0,
                                       0, 0, 4, 0, 0, 0, 0, 0, 0,    0, 0x67, 0x72, 0x70, 0x41};
    static const uint8_t captured_end[] = {0x14, 0, 0,    0,    0,    0,    0,    0,    0x8d, 0x44, 0,
                                           0,    0, 0,    0,    0,    1,    0,    0,    0,    0,    0,
                                           0,    0, 0x20, 0x39, 0x66, 0x70, 0xe8, 0x55, 0,    0};
    const struct cpg_source source = {{(const uint8_t *)"grpA", 4}, 1, 17549, 0x55e870663920};
    uint8_t bytes[CPG_MCAST_SIZE] = {0};
    struct cpg_message message;

    cpg_put_mcast(bytes, &source, 20);
    if (TOTEM_ORDER_OURS == TOTEM_LITTLE_ENDIAN) {
        assert_memory_equal(bytes, captured, sizeof(captured));
        assert_memory_equal(bytes + 152, captured_end, sizeof(captured_end));
    }
    assert_int_equal(cpg_message_decode(bytes, sizeof(bytes), TOTEM_ORDER_OURS, &message), Q_ERR_INVALID);
}

TEST(malformed_peer_messages_are_ignored)
{
    struct peer_message message;
    struct cluster *cluster = with_peer(TOTEM_ORDER_OURS, &message);
    struct peer_message kinds[8];

    cluster_join(cluster, 1, 0, 10, "g");
    make_list(&message, "g", 20, 1);
    meet(cluster, &message);
    cluster_hush(cluster);
    for (size_t i = 0; i < 8; i++)
        kinds[i].order = TOTEM_ORDER_OURS;
    make_process(&kinds[0], 0, "g", 21, 1);
    make_process(&kinds[1], 1, "g", 20, 5);
    make_list(&kinds[2], "g", 20, 2);
    make_mcast(&kinds[3], "g", 20, "hello");
    make_fragment(&kinds[4], "g", 20, 1, 5, "hello");
    make_down_list(&kinds[5], 1);
    begin(&kinds[6], 4, 1560);
    begin(&kinds[7], 7, 64);
    for (size_t i = 0; i < 8; i++) {
        message = kinds[i];
        for (message.size = 0; message.size < kinds[i].size; message.size++)
            hear(cluster, &message); /* cut off */
        for (uint32_t said = 0; said < kinds[i].size; said++) {
            message = kinds[i];
            put(&message, 8, said);
            if (i != 2 && i != 5 && i != 6)
                hear(cluster, &message);
        }
    }
    /* Now corrupt single fields in messages of the right size. */
    message = kinds[0];
    put(&message, 16, 129);
    hear(cluster, &message);
    message = kinds[1];
    put(&message, 160, 6);
    hear(cluster, &message);
    message = kinds[3];
    put(&message, 152, 6);
    hear(cluster, &message);
    put(&message, 152, UINT32_MAX);
    hear(cluster, &message);
    message = kinds[4];
    put(&message, 160, 6);
    hear(cluster, &message);
    message = kinds[4];
    put(&message, 152, 4);
    hear(cluster, &message);
    message = kinds[4];
    put(&message, 176, 2);
    hear(cluster, &message);
    make_mcast(&message, "not in", 20, "x");
    hear(cluster, &message);
    make_process(&message, 1, "not in", 20, 5);
    hear(cluster, &message);
    make_process(&message, 1, "g", 99, 5);
    hear(cluster, &message);
    SAID(cluster, 1, 0, "");
    cluster_ask_members(cluster, 1, 0, "g");
    SAID(cluster, 1, 0, "answer 3: 1 1:10 2:20\n");
    /* The rate limit lets only the first of these errors into the log. */
    assert_string_equal(cluster_notes(cluster, 1), "node 2: bad cpg message: invalid input: ignored\n");
    cluster_free(cluster);
}

TEST(forged_joins_and_leaves_are_ignored)
{
    struct peer_message message;
    struct cluster *cluster = with_peer(TOTEM_ORDER_OURS, &message);

    cluster_join(cluster, 1, 0, 10, "g");
    meet(cluster, NULL);
    cluster_hush(cluster);
    make_process(&message, 0, "g", 30, 1);
    cluster_deliver_raw(cluster, 1, 3, message.bytes, message.size); /* from a non-member */
    cluster_deliver_raw(cluster, 1, 1, message.bytes, message.size); /* no local process has this PID */
    make_process(&message, 1, "g", 10, 5);
    cluster_deliver_raw(cluster, 1, 1, message.bytes, message.size); /* the client has not asked to leave */
    SAID(cluster, 1, 0, "");
    cluster_free(cluster);
}

TEST(joins_beyond_the_per_node_member_limit_are_ignored)
{
    struct peer_message message;
    struct cluster *cluster = with_peer(TOTEM_ORDER_OURS, &message);

    cluster_connect(cluster, 1, 0, 10);
    meet(cluster, NULL);
    cluster->unchecked = true; /* cpg_check() after each join would be too slow */
    for (uint32_t pid = 1; pid <= CPG_NODE_MEMBERS_MAX + 1; pid++) {
        char group[16];

        (void)snprintf(group, sizeof(group), "g%u", pid);
        make_process(&message, 0, group, pid, 1);
        cluster_deliver_raw(cluster, 1, 2, message.bytes, message.size);
    }
    cluster_hush(cluster);
    cluster_ask_members(cluster, 1, 0, "g7281");
    cluster_ask_members(cluster, 1, 0, "g7282");
    SAID(cluster, 1, 0, "answer 3: 1 2:7281\nanswer 3: 1\n");
    cluster_free(cluster);
}

TEST(change_of_more_than_128_members_is_split_into_several_events)
{
    struct cluster *cluster = nodes_up(4);
    const char *said;

    for (uint32_t node = 2; node <= 3; node++)
        for (uint32_t i = 0; i < 100; i++)
            cluster_join(cluster, node, i, 1 + i, "g");
    cluster_join(cluster, 1, 0, 10, "g");
    cluster_hush(cluster);
    RING(cluster, 1, 2, 3);
    said = cluster_said(cluster, 1, 0);
    assert_non_null(strstr(said, " joined 2:1/4 "));
    assert_non_null(strstr(said, "3:28/4\nchange: 1:10 2:1 "));
    assert_non_null(strstr(said, " joined 3:29/4 "));
    assert_null(strstr(said, " 3:28 ")); /* the list of members is cut off at 128 */
    RING(cluster, 1);
    said = cluster_said(cluster, 1, 0);
    assert_non_null(strstr(said, "change: 1:10 left 2:1/3 "));
    assert_non_null(strstr(said, "3:28/3\nchange: 1:10 left 3:29/3 "));
    cluster_free(cluster);
}

/* Only a forged message can cause a ring of more than 128 nodes. */
TEST(ring_event_is_truncated_to_128_nodes)
{
    struct cluster *cluster = nodes_up(1);
    uint32_t members[130] = {0};

    for (uint32_t i = 0; i < 129; i++)
        members[i] = i + 1;
    cluster_join(cluster, 1, 0, 10, "g");
    cluster_init_ring(cluster, members);
    cluster_process(cluster, MEMBERS(1));
    cluster_activate(cluster, MEMBERS(1));
    assert_non_null(strstr(cluster_said(cluster, 1, 0), " 127 128\n"));
    cluster_free(cluster);
}

/* ---- random sequences of events ---- */

#define RANDOM_NODES 4
#define RANDOM_CLIENTS 3
#define RANDOM_STEPS 400

static uint32_t next_random(uint32_t *seed)
{
    *seed = *seed * 1664525u + 1013904223u;
    return *seed >> 16;
}

/* Divides the running nodes into up to three random rings. Some rings form only after an aborted attempt. */
static void shuffle(struct cluster *cluster, uint32_t *seed)
{
    uint32_t side_of[RANDOM_NODES + 1];

    for (uint32_t id = 1; id <= RANDOM_NODES; id++)
        side_of[id] = next_random(seed) % 3;
    for (uint32_t side = 0; side < 3; side++) {
        uint32_t members[RANDOM_NODES + 1];
        size_t count = 0;
        uint32_t how = next_random(seed) % 4;

        for (uint32_t id = 1; id <= RANDOM_NODES; id++)
            if (side_of[id] == side && cluster->nodes[id].cpg != NULL)
                members[count++] = id;
        members[count] = 0;
        if (count == 0)
            continue;
        if (how == 0) {
            cluster_init_ring(cluster, members);
            cluster_abort(cluster, members);
        } else if (how == 1) {
            cluster_init_ring(cluster, members);
            cluster_process(cluster, members);
            cluster_abort(cluster, members);
        }
        cluster_ring(cluster, members);
    }
}

static void restart(struct cluster *cluster, uint32_t id)
{
    cluster_stop(cluster, id);
    cluster_start(cluster, id);
    RING(cluster, id);
}

static void act(struct cluster *cluster, uint32_t *seed, uint32_t id, uint32_t client)
{
    static const char *const groups[] = {"", "g", "h"};
    const char *group = groups[next_random(seed) % 3];

    if (cluster->nodes[id].clients[client].conn == 0) {
        cluster_connect(cluster, id, client, 100 * id + client);
        return;
    }
    switch (next_random(seed) % 6) {
    case 0:
    case 1:
        cluster_ask_join(cluster, id, client, group, next_random(seed) % 2);
        break;
    case 2:
        cluster_ask_leave(cluster, id, client);
        break;
    case 3:
        cluster_mcast(cluster, id, client, "text");
        break;
    case 4:
        cluster_fragment(cluster, id, client, 1 + next_random(seed) % 3, 6, "abc");
        break;
    default:
        cluster_gone(cluster, id, client);
        break;
    }
}

/* Asserts that the nodes of each ring agree on the members of every group. */
static void compare(struct cluster *cluster)
{
    static const char *const groups[] = {"", "g", "h"};
    uint32_t last = CLUSTER_CLIENTS_MAX - 1; /* a client slot that is reserved for these queries */

    cluster_deliver(cluster);
    for (uint32_t id = 1; id <= RANDOM_NODES; id++)
        cluster_connect(cluster, id, last, 9);
    for (size_t i = 0; i < 3; i++)
        for (uint32_t a = 1; a <= RANDOM_NODES; a++)
            for (uint32_t b = a + 1; b <= RANDOM_NODES; b++) {
                if (cluster->nodes[a].ring != cluster->nodes[b].ring)
                    continue;
                cluster_ask_members(cluster, a, last, groups[i]);
                cluster_ask_members(cluster, b, last, groups[i]);
                assert_string_equal(cluster_said(cluster, a, last), cluster_said(cluster, b, last));
            }
    for (uint32_t id = 1; id <= RANDOM_NODES; id++)
        cluster_gone(cluster, id, last);
}

static void run_seed(uint32_t seed)
{
    struct cluster *cluster = nodes_up(RANDOM_NODES);

    for (int i = 0; i < RANDOM_STEPS; i++) {
        uint32_t id = 1 + next_random(&seed) % RANDOM_NODES;
        uint32_t what = next_random(&seed) % 40;

        if (what == 0)
            shuffle(cluster, &seed);
        else if (what == 1)
            restart(cluster, id);
        else if (what < 8)
            compare(cluster);
        else
            act(cluster, &seed, id, next_random(&seed) % RANDOM_CLIENTS);
    }
    cluster_free(cluster);
}

TEST(all_nodes_agree_on_group_membership_after_random_events)
{
    for (uint32_t seed = 1; seed <= 50; seed++)
        run_seed(seed);
}
