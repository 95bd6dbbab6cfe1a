/* SPDX-License-Identifier: BSD-3-Clause */

#include "core/services/cfg/machine.h"
#include "core/services/ipc_wire.h"

/*
 * The offset of a request's first field: the node ID of KILL, NODE_ADDRESSES and NODE_STATUS, the flags of
 * TRY_SHUTDOWN and TRACK, or the reply of REPLY_SHUTDOWN.
 */
#define ONLY_FIELD 16
#define KILL_REASON_LENGTH 24
#define KILL_REASON 26
#define KILL_REASON_SIZE 256
#define NODE_STATUS_VERSION 24

#define LOCAL_ANSWER_NODE 24
#define LOCAL_ANSWER_SIZE 32

static const struct {
    /* The size of the request up to the end of the last field; anything after it is padding. */
    size_t request_size;
    int32_t answer_id;
} messages[CFG_REQUEST_COUNT] = {
    [CFG_RING_STATUS] = {IPC_REQUEST_SIZE, 0},
    [CFG_RING_REENABLE] = {IPC_REQUEST_SIZE, 1},
    [CFG_KILL] = {KILL_REASON + KILL_REASON_SIZE, 8},
    [CFG_TRY_SHUTDOWN] = {ONLY_FIELD + 4, 9},
    [CFG_REPLY_SHUTDOWN] = {ONLY_FIELD + 4, 13},
    [CFG_NODE_ADDRESSES] = {ONLY_FIELD + 4, 11},
    [CFG_LOCAL] = {IPC_REQUEST_SIZE, 12},
    [CFG_RELOAD] = {IPC_REQUEST_SIZE, 14},
    [CFG_REOPEN_LOGS] = {IPC_REQUEST_SIZE, 15},
    [CFG_NODE_STATUS] = {NODE_STATUS_VERSION + 4, 16},
    [CFG_TRACK] = {ONLY_FIELD + 1, 2},
    [CFG_TRACK_END] = {IPC_REQUEST_SIZE, 3},
};

uint8_t *cfg_answer(struct outbox *out, enum cfg_request_type type, uint64_t conn, enum cs_error error,
                    size_t size)
{
    return outbox_to_client(out, OUTBOX_ANSWER, conn, messages[type].answer_id, size, error);
}

void cfg_answer_short(struct outbox *out, enum cfg_request_type type, uint64_t conn, enum cs_error error)
{
    outbox_answer(out, conn, messages[type].answer_id, error);
}

static enum cs_error kill_node(const struct cfg *cfg, const uint8_t *request, struct outbox *out)
{
    uint32_t node_id = ipc_get_u32(request, ONLY_FIELD);

    if (!cfg_has_joined(cfg, node_id))
        return CS_ERROR_NOT_EXIST;
    cfg_send_kill(out, node_id, (const char *)request + KILL_REASON,
                  ipc_get_u16(request, KILL_REASON_LENGTH));
    return CS_ERROR_OK;
}

static void carry_out(struct cfg *cfg, const struct service_event *event, enum cfg_request_type type,
                      struct outbox *out)
{
    const uint8_t *bytes = event->u.client.bytes;
    uint64_t conn = event->u.client.conn;

    switch (type) {
    case CFG_RING_STATUS:
        cfg_tell_rings(cfg, conn, out);
        return;
    case CFG_RING_REENABLE:
        cfg_answer_short(out, type, conn, CS_ERROR_NOT_SUPPORTED);
        return;
    case CFG_KILL:
        cfg_answer_short(out, type, conn, kill_node(cfg, bytes, out));
        return;
    case CFG_TRY_SHUTDOWN:
        cfg_try_shutdown(cfg, conn, ipc_get_u32(bytes, ONLY_FIELD), event->now_ms, out);
        return;
    case CFG_REPLY_SHUTDOWN:
        cfg_answer_short(out, type, conn,
                         cfg_reply_shutdown(cfg, conn, ipc_get_u32(bytes, ONLY_FIELD) != 0, out));
        return;
    case CFG_NODE_ADDRESSES:
        cfg_tell_addresses(cfg, conn, ipc_get_u32(bytes, ONLY_FIELD), out);
        return;
    case CFG_LOCAL:
        ipc_put_u32(cfg_answer(out, type, conn, CS_ERROR_OK, LOCAL_ANSWER_SIZE), LOCAL_ANSWER_NODE,
                    cfg->node_id);
        return;
    case CFG_RELOAD:
        cfg_order_reload(cfg, conn, out);
        return;
    case CFG_REOPEN_LOGS:
        outbox_task(out, OUTBOX_REOPEN_LOGS, 0, NULL);
        cfg_answer_short(out, type, conn, CS_ERROR_OK);
        return;
    case CFG_NODE_STATUS:
        cfg_tell_node(cfg, conn, ipc_get_u32(bytes, ONLY_FIELD), ipc_get_u32(bytes, NODE_STATUS_VERSION),
                      out);
        return;
    case CFG_TRACK:
        cfg_track(cfg, conn, out);
        cfg_answer_short(out, type, conn, CS_ERROR_OK);
        return;
    case CFG_TRACK_END:
        cfg_untrack(cfg, conn, out);
        cfg_answer_short(out, type, conn, CS_ERROR_OK);
        return;
    case CFG_REQUEST_COUNT:
        break;
    }
}

void cfg_request(struct cfg *cfg, const struct service_event *event, struct outbox *out)
{
    const uint8_t *bytes = event->u.client.bytes;
    uint32_t id = (uint32_t)ipc_request_id(bytes);

    if (id >= CFG_REQUEST_COUNT) {
        outbox_answer(out, event->u.client.conn, 0, CS_ERROR_INVALID_PARAM);
        return;
    }
    if (!ipc_request_is_whole(bytes, event->u.client.size, messages[id].request_size)) {
        cfg_answer_short(out, (enum cfg_request_type)id, event->u.client.conn, CS_ERROR_INVALID_PARAM);
        return;
    }
    carry_out(cfg, event, (enum cfg_request_type)id, out);
}
