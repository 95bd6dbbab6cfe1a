/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks that the arbiter's work does not explode with the number of clusters or nodes. The test links its
 * own copy of the logic, which is instrumented to count the basic blocks executed. Unlike elapsed time, that
 * count is the same in every run.
 */
#include <stdio.h>
#include <string.h>

#include "qnetd/logic/owner.h"
#include "qnetd/logic/rules/view.h"
#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

static struct driver d;
static uint64_t blocks;

void __sanitizer_cov_trace_pc(void);
void __sanitizer_cov_trace_pc(void)
{
    blocks++;
}

#define CROWD 30000

static struct wire_bytes crowd_name(unsigned index)
{
    static char name[16];

    snprintf(name, sizeof(name), "c%05u", index);
    return (struct wire_bytes){(const uint8_t *)name, strlen(name)};
}

static void crowd_step(struct arbiter_event event)
{
    event.now_ms = d.now_ms;
    actions_reset(&d.actions);
    arbiter_step(d.arbiter, &event, &d.actions);
}

/* Admitting the waiting nodes may take at most 30 times the work of handling their connection and INIT. */
TEST(admitting_many_waiting_nodes_takes_linear_work)
{
    static struct wire_message preinit = {.type = WIRE_PREINIT, .present = WIRE_HAS(WIRE_TLV_CLUSTER_NAME)};
    static const struct wire_message init = {
        .type = WIRE_INIT,
        .present = WIRE_HAS(WIRE_TLV_NODE_ID) | WIRE_HAS(WIRE_TLV_DECISION_ALGORITHM) |
                   WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL) | WIRE_HAS(WIRE_TLV_TIE_BREAKER) |
                   WIRE_HAS(WIRE_TLV_RING_ID),
        .u.init = {.node_id = 1, .algorithm = WIRE_ALGORITHM_FFSPLIT, .heartbeat_ms = 8000}};
    uint64_t start = blocks, arrived;
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_SUPPORTED;
    settings.shared = true;
    driver_init_with(&d, &settings, false);
    for (unsigned i = 0; i < CROWD; i++) {
        uint64_t conn = UINT64_C(1) << 32 | (DRIVER_SLOTS + i);

        preinit.u.preinit.cluster_name = crowd_name(i);
        crowd_step((struct arbiter_event){ARBITER_EV_CONNECTED, .conn = conn, .u.connected.peer = "peer"});
        crowd_step((struct arbiter_event){ARBITER_EV_MESSAGE, .conn = conn, .u.message.message = &preinit});
        crowd_step((struct arbiter_event){ARBITER_EV_MESSAGE, .conn = conn, .u.message.message = &init});
    }
    arrived = blocks;
    for (unsigned i = 0; i < CROWD; i++)
        crowd_step(
            (struct arbiter_event){ARBITER_EV_ACQUIRE_DONE, .u.acquire_done = {crowd_name(i), .ours = true}});
    assert_in_range(blocks - arrived, 1, 30 * (arrived - start));
    assert_int_equal(arbiter_cluster_count(d.arbiter), CROWD);
    driver_fini(&d);
}

/* Passes an event to the `owner` state machine and returns the number of resulting actions. */
static size_t step(struct owner *owner, struct owner_event event)
{
    struct actions list;
    size_t count;

    event.now_ms = 1000;
    actions_init(&list, sizeof(struct owner_action));
    owner_step(owner, &event, &list);
    count = list.count;
    actions_fini(&list);
    return count;
}

static uint64_t for_all_clusters(struct owner *owner, enum owner_event_type type)
{
    uint64_t start = blocks;

    for (unsigned i = 0; i < CROWD; i++) {
        struct owner_event event = {.type = type, .name = crowd_name(i), .revision = 11};

        assert_int_equal(step(owner, event), 1);
    }
    return blocks - start;
}

TEST(acquiring_many_clusters_takes_linear_work)
{
    struct owner *owner = owner_new(1, 1000);
    struct owner_peer self = {1, 10};
    uint64_t acquired;

    step(owner, (struct owner_event){.type = OWNER_EV_TIME});
    step(owner, (struct owner_event){
                    .type = OWNER_EV_KEEPALIVE_DONE, .revision = 10, .peers = &self, .peer_count = 1});
    acquired = for_all_clusters(owner, OWNER_EV_ACQUIRE);
    assert_in_range(for_all_clusters(owner, OWNER_EV_WRITTEN), 1, 20 * acquired);
    owner_free(owner);
}

static uint64_t work_of_view(const struct cluster *cluster, bool forced)
{
    uint64_t start = blocks;
    struct view_storage storage;

    assert_int_equal(view_build(cluster, forced, ARBITER_NEVER, &storage),
                     forced ? VIEW_STABLE : VIEW_UNSTABLE);
    view_fini(&storage);
    return blocks - start;
}

/*
 * Building a cluster's view must be cheap. If all its nodes time out together, the view is rebuilt once per
 * node, and no other cluster is served meanwhile.
 */
TEST(resolving_many_overlapping_memberships_takes_bounded_work)
{
    enum { COUNT = 128 };
    static struct member members[COUNT];
    static uint32_t ids[COUNT][COUNT];
    struct cluster cluster = {.algorithm = WIRE_ALGORITHM_LMS, .members = members};

    for (uint32_t i = 0; i < COUNT; i++) {
        for (uint32_t j = 0; j < COUNT; j++)
            ids[i][j] = j == 0 ? i + 1 : 1000 + j;
        members[i] = (struct member){
            .node_id = i + 1,
            .conn = i + 1,
            .next = i + 1 < COUNT ? &members[i + 1] : NULL,
            .reported = {.has_membership = true, .membership = {ids[i], COUNT}, .ring = {i + 1, 1}}};
    }
    assert_in_range(work_of_view(&cluster, true), 1, 30 * work_of_view(&cluster, false));
}
