/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests requests to the quorum and votequorum services that are truncated, state a wrong size, or have
 * unterminated names. Also checks the ID and size of each answer (docs/spec/corosync-ipc.md sections 4, 7,
 * 8).
 */
#include <string.h>

#include "tests/unit/core/support/service_driver.h"
#include "tests/unit/core/support/votequorum_request.h"
#include "tests/unit/support/unit.h"

#define CONN 5

static struct quorum *quorum;
static struct votequorum *votequorum;
static struct cmap_store keys;
static struct cmap_changes changes;
static struct service_driver driver;

static void step_quorum(void *service, const struct service_event *event, struct outbox *out)
{
    quorum_step(service, event, out);
}

static void step_votequorum(void *service, const struct service_event *event, struct outbox *out)
{
    votequorum_step(service, event, out);
}

static int set_up(void **state)
{
    static const struct votequorum_config_node nodes[] = {{1, 1}, {2, 1}};
    struct votequorum_config config;

    (void)state;
    cmap_store_init(&keys);
    cmap_changes_init(&changes);
    quorum = quorum_new(true);
    votequorum = votequorum_new(TOTEM_ORDER_OURS, &(struct votequorum_surroundings){quorum, &keys, &changes});
    driver_init(&driver, quorum, step_quorum);
    driver_connect(&driver, CONN);
    votequorum_config_default(&config);
    config.node_id = 1;
    config.nodes = nodes;
    config.node_count = 2;
    votequorum_configure(votequorum, &config, &driver.out);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    votequorum_free(votequorum);
    quorum_free(quorum);
    driver_fini(&driver);
    cmap_changes_fini(&changes);
    cmap_store_fini(&keys);
    return 0;
}

FIXTURE(set_up, tear_down);

/*
 * Asserts that the request is refused at every length below `whole`, whether its header states the actual or
 * the full size. Then sends it at its full length.
 */
static void refuse_every_length_below(size_t whole)
{
    for (size_t size = IPC_REQUEST_SIZE; size < whole; size++)
        for (int honest = 0; honest < 2; honest++) {
            request_u32(&driver, 8, (uint32_t)(honest == 1 ? size : whole));
            request_send_part(&driver, CONN, size);
            (void)out_answer(&driver, CONN, 0, 24, CS_ERROR_INVALID_PARAM);
        }
    request_u32(&driver, 8, 15); /* less than its own header */
    request_send(&driver, CONN);
    (void)out_answer(&driver, CONN, 0, 24, CS_ERROR_INVALID_PARAM);
    request_u32(&driver, 8, (uint32_t)whole);
    request_send_part(&driver, CONN, whole);
}

TEST(truncated_quorum_requests_are_rejected)
{
    static const size_t sizes[] = {16, 20, 16, 16, 20};
    static const int32_t answer_ids[] = {0, 1, 2, 4, 5};
    static const size_t answer_sizes[] = {32, 24, 24, 32, 32};

    for (int32_t id = 0; id < 5; id++) {
        request_begin(&driver, id, 24);
        request_u32(&driver, 16, 0);
        refuse_every_length_below(sizes[id]);
        (void)out_answer(&driver, CONN, answer_ids[id], answer_sizes[id], CS_ERROR_OK);
    }
}

TEST(truncated_votequorum_requests_are_rejected)
{
    static const size_t sizes[] = {20, 20, 24, 28, 16, 271, 271, 526, 296, 276};

    driver.service = votequorum;
    driver.step = step_votequorum;
    for (uint32_t type = 0; type < 10; type++) {
        struct vq_request request = {.type = (enum votequorum_request_type)type,
                                     .node_id = 1,
                                     .votes = 1,
                                     .flags = VOTEQUORUM_TRACK_CHANGES_ONLY,
                                     .name = "Qdevice",
                                     .new_name = "new"};

        driver.request_size = vq_request_encode(&request, driver.request);
        refuse_every_length_below(sizes[type]);
        if (type == VOTEQUORUM_REGISTER) /* answered when the registration comes back */
            assert_int_equal(out_count(&driver, OUTBOX_ANSWER), 0);
        else
            (void)out_answer(&driver, CONN, type == VOTEQUORUM_GET_INFO ? 1 : 0,
                             type == VOTEQUORUM_GET_INFO ? 320 : 24,
                             type < VOTEQUORUM_REGISTER ? CS_ERROR_OK : CS_ERROR_NOT_EXIST);
    }
}

TEST(unterminated_device_names_are_rejected)
{
    driver.service = votequorum;
    driver.step = step_votequorum;
    for (int32_t id = VOTEQUORUM_REGISTER; id <= VOTEQUORUM_MASTER_WINS; id++) {
        request_begin(&driver, id, 528); /* the body is garbage without a NUL */
        request_send(&driver, CONN);
        (void)out_answer(&driver, CONN, 0, 24, CS_ERROR_INVALID_PARAM);
    }
    request_begin(&driver, VOTEQUORUM_RENAME, 528);
    request_bytes(&driver, 16, "old", 4);
    request_send(&driver, CONN);
    (void)out_answer(&driver, CONN, 0, 24, CS_ERROR_INVALID_PARAM);
}
