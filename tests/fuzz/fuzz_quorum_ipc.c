/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes client requests to the quorum and votequorum services. Every request must be answered once, though a
 * registration may be answered later. Answers and events must have the length that they state.
 *
 * The input is a sequence of requests. Each has one byte for its service and size, and then its content.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/services/ipc_wire.h"
#include "core/services/votequorum/votequorum.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define CONN 1
#define ID_MAX 7 /* the highest ID of an answer or event */

struct servers {
    struct votequorum *votequorum;
    struct quorum *quorum;
    struct cmap_store keys;
    struct cmap_changes changes;
    struct outbox out;
};

/* Checks and empties the outbox; returns the number of answers. */
static unsigned take_answers(struct servers *servers)
{
    unsigned answers = 0;

    for (size_t i = 0; i < servers->out.list.count; i++) {
        const struct outbox_item *item = outbox_at(&servers->out, i);
        const uint8_t *bytes = outbox_head_of(&servers->out, item);

        if (item->type != OUTBOX_ANSWER && item->type != OUTBOX_EVENT)
            continue;
        assert(item->conn == CONN && item->head_size >= IPC_ANSWER_SIZE);
        assert(ipc_get_u32(bytes, 0) <= ID_MAX && ipc_get_u32(bytes, 8) == item->head_size);
        answers += item->type == OUTBOX_ANSWER;
    }
    outbox_reset(&servers->out);
    return answers;
}

/* Sends a request from a heap copy of the exact size, so that a sanitizer catches any overread. */
static void ask(struct servers *servers, bool vote, const uint8_t *data, size_t size)
{
    uint8_t *bytes = malloc(size);
    struct service_event event = {.type = SERVICE_EV_REQUEST,
                                  .u.client = {.conn = CONN, .bytes = bytes, .size = size, .can_send = true}};
    unsigned answers;

    assert(bytes != NULL);
    memcpy(bytes, data, size);
    if (vote)
        votequorum_step(servers->votequorum, &event, &servers->out);
    else
        quorum_step(servers->quorum, &event, &servers->out);
    answers = take_answers(servers);
    assert(answers == 1 || (vote && answers == 0 && ipc_request_id(data) == VOTEQUORUM_REGISTER));
    votequorum_check(servers->votequorum);
    free(bytes);
}

static void start(struct servers *servers)
{
    static const struct votequorum_config_node nodes[] = {{1, 1}, {2, 1}};
    const struct service_event connect = {.type = SERVICE_EV_CONNECT, .u.client = {.conn = CONN}};
    struct votequorum_config config;

    cmap_store_init(&servers->keys);
    cmap_changes_init(&servers->changes);
    outbox_init(&servers->out);
    servers->quorum = quorum_new(true);
    quorum_step(servers->quorum, &connect, &servers->out);
    servers->votequorum =
        votequorum_new(TOTEM_ORDER_OURS,
                       &(struct votequorum_surroundings){servers->quorum, &servers->keys, &servers->changes});
    votequorum_config_default(&config);
    config.node_id = 1;
    config.nodes = nodes;
    config.node_count = 2;
    votequorum_configure(servers->votequorum, &config, &servers->out);
    outbox_reset(&servers->out);
}

static void stop(struct servers *servers)
{
    votequorum_free(servers->votequorum);
    quorum_free(servers->quorum);
    outbox_fini(&servers->out);
    cmap_changes_fini(&servers->changes);
    cmap_store_fini(&servers->keys);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct servers servers;

    start(&servers);
    while (size > 0) {
        bool vote = (data[0] & 1) != 0;
        size_t room = (size_t)(data[0] >> 1) * 8; /* up to 1016 */

        data++;
        size--;
        if (room > size)
            room = size;
        if (room >= IPC_REQUEST_SIZE) /* the stack never passes on a shorter request */
            ask(&servers, vote, data, room);
        data += room;
        size -= room;
    }
    stop(&servers);
    return 0;
}
