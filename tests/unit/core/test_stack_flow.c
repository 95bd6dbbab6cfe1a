/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests a whole node whose application sends more than the ring can carry. */
#include "core/services/ipc_wire.h"
#include "tests/unit/core/support/stack_cluster.h"
#include "tests/unit/support/unit.h"

#define CPG_JOIN_REQUEST 0
#define CPG_MCAST_REQUEST 2
#define LARGEST 1047552 /* libcpg splits longer messages into smaller pieces */

static struct stack_cluster cluster;
static uint64_t sender; /* a cpg client of node 1 */

static int tear_down(void **state)
{
    (void)state;
    stack_cluster_fini(&cluster);
    return 0;
}

FIXTURE(NULL, tear_down);

static struct totem_status ring(void)
{
    struct totem_status status;

    stack_get_ring(cluster.hosts[1].stack, &status);
    return status;
}

static bool is_served(enum service_id service)
{
    return stack_flow(cluster.hosts[1].stack, service) != STACK_FLOW_OFF;
}

static void start(void)
{
    const uint8_t join[164 - IPC_REQUEST_SIZE] = {1, 0, 0, 0, 0, 0, 0, 0, 'g'};

    stack_cluster_init(&cluster);
    for (uint32_t id = 1; id <= 2; id++)
        stack_cluster_start(&cluster, id, stack_cluster_config(2, "token: 1000\n", ""));
    stack_cluster_run_ms(&cluster, 5000);
    sender = stack_cluster_connect(&cluster, 1, SERVICE_CPG);
    assert_int_equal(stack_cluster_ask(&cluster, 1, sender, CPG_JOIN_REQUEST, join, sizeof(join)),
                     CS_ERROR_OK);
    stack_cluster_run_ms(&cluster, 100);
}

/* Sends a message; returns whether the ring's queue has grown. */
static bool multicast(uint32_t length)
{
    static uint8_t body[IPC_MESSAGE_MAX - IPC_REQUEST_SIZE];
    size_t before = ring().queued;

    ipc_put_u32(body, 32 - IPC_REQUEST_SIZE, length);
    (void)stack_cluster_request(&cluster, 1, sender, CPG_MCAST_REQUEST, body, 40 - IPC_REQUEST_SIZE + length);
    return ring().queued > before;
}

/* Sends messages until cpg's clients have to wait, but at most `most`; returns how many. */
static uint32_t fill_queue(uint32_t most)
{
    uint32_t count = 0;

    for (; count < most && is_served(SERVICE_CPG); count++)
        (void)multicast(1300);
    return count;
}

/* CPG messages get no answer, so a message that did not fit into the queue would be lost unnoticed. */
TEST(flow_control_leaves_room_for_the_largest_message)
{
    uint32_t count;

    start();
    count = fill_queue(UINT32_MAX);
    assert_true(count > 100);
    stack_cluster_fini(&cluster);
    start();
    assert_int_equal(fill_queue(count - 1), count - 1);
    assert_true(is_served(SERVICE_CPG));
    assert_true(multicast(LARGEST));
}

TEST(full_send_queue_blocks_only_cpg_requests)
{
    start();
    (void)fill_queue(UINT32_MAX);
    assert_false(is_served(SERVICE_CPG));
    assert_true(is_served(SERVICE_VOTEQUORUM));
    assert_true(is_served(SERVICE_QUORUM));
    assert_true(is_served(SERVICE_CMAP));
    assert_true(is_served(SERVICE_CFG));
}

TEST(busy_application_does_not_delay_a_shutdown)
{
    uint64_t start_us;

    start();
    start_us = cluster.now_us;
    stack_cluster_step(&cluster, 1, &(struct stack_event){.type = STACK_EV_SHUTDOWN});
    while (!cluster.hosts[1].left) {
        if (ring().queued < 200 && is_served(SERVICE_CPG))
            (void)multicast(500000);
        cluster.now_us += 50;
        stack_cluster_run_ms(&cluster, 0);
        assert_true(cluster.now_us < start_us + 50 * 1000);
    }
}
