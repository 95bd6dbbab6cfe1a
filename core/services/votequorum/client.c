/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "core/services/ipc_wire.h"
#include "core/services/votequorum/machine.h"

/* The offsets of fields in requests. */
#define ONLY_FIELD 16 /* the node ID in GET_INFO; the votes in SET_EXPECTED and SET_VOTES */
#define SET_VOTES_NODE 20
#define TRACK_CONTEXT 16
#define TRACK_FLAGS 24
#define NAME 16
#define NAME_END (NAME + VOTEQUORUM_NAME_SIZE)
#define RENAME_NEW NAME_END
#define POLL_VOTE 272
#define POLL_RING 280
#define MASTER_WINS_ALLOW 272

/* The minimum size of each request: up to the end of its last field, without padding. */
static const size_t request_sizes[] = {
    [VOTEQUORUM_GET_INFO] = ONLY_FIELD + 4,
    [VOTEQUORUM_SET_EXPECTED] = ONLY_FIELD + 4,
    [VOTEQUORUM_SET_VOTES] = SET_VOTES_NODE + 4,
    [VOTEQUORUM_TRACK_START] = TRACK_FLAGS + 4,
    [VOTEQUORUM_TRACK_STOP] = IPC_REQUEST_SIZE,
    [VOTEQUORUM_REGISTER] = NAME_END,
    [VOTEQUORUM_UNREGISTER] = NAME_END,
    [VOTEQUORUM_RENAME] = RENAME_NEW + VOTEQUORUM_NAME_SIZE,
    [VOTEQUORUM_POLL] = POLL_RING + IPC_RING_ID_SIZE,
    [VOTEQUORUM_MASTER_WINS] = MASTER_WINS_ALLOW + 4,
};

/* ---- get info ------------------------------------------------------------------------------------------ */

/* Returns the flags that describe the answering node, whichever node was asked about. */
static uint32_t local_flags(const struct votequorum *vq)
{
    const struct votequorum_options *options = &vq->settings.options;

    return (options->two_node ? VOTEQUORUM_INFO_TWO_NODE : 0u) |
           (votequorum_shows_quorate(vq) ? VOTEQUORUM_INFO_IS_QUORATE : 0u) |
           (options->wait_for_all ? VOTEQUORUM_INFO_WAITS_FOR_ALL : 0u) |
           (options->last_man_standing ? VOTEQUORUM_INFO_LMS : 0u) |
           (options->tie_breaker != VOTEQUORUM_TIE_BREAKER_NONE ? VOTEQUORUM_INFO_ATB : 0u) |
           (options->allow_downscale ? VOTEQUORUM_INFO_DOWNSCALE : 0u);
}

static uint32_t device_bits(uint32_t flags)
{
    return ((flags & VOTEQUORUM_FLAG_DEVICE_REGISTERED) != 0 ? VOTEQUORUM_INFO_DEVICE_REGISTERED : 0u) |
           ((flags & VOTEQUORUM_FLAG_DEVICE_ALIVE) != 0 ? VOTEQUORUM_INFO_DEVICE_ALIVE : 0u) |
           ((flags & VOTEQUORUM_FLAG_DEVICE_CAST_VOTE) != 0 ? VOTEQUORUM_INFO_DEVICE_CAST_VOTE : 0u) |
           ((flags & VOTEQUORUM_FLAG_DEVICE_MASTER_WINS) != 0 ? VOTEQUORUM_INFO_DEVICE_MASTER_WINS : 0u);
}

#define INFO_ID 1
#define INFO_FIELDS 24
#define INFO_DEVICE_NAME 60
#define INFO_SIZE 320

static void put_info(struct votequorum *vq, const struct votequorum_node *node, uint8_t *bytes)
{
    struct votequorum_view view = votequorum_view(vq);
    const uint32_t fields[] = {
        node->node_id,
        node->state,
        node->votes,
        node->expected_votes,
        votequorum_highest_expected(&view),
        votequorum_total_votes(&view, (node->flags & VOTEQUORUM_FLAG_DEVICE_CAST_VOTE) != 0),
        vq->quorum,
        local_flags(vq) | device_bits(node->flags),
        vq->device_votes,
    };

    for (size_t i = 0; i < ARRAY_COUNT(fields); i++)
        ipc_put_u32(bytes, INFO_FIELDS + 4 * i, fields[i]);
    memcpy(bytes + INFO_DEVICE_NAME, vq->device_name, VOTEQUORUM_NAME_SIZE);
}

/* Answers GET_INFO. A `node_id` of 0 means this node. */
static void on_get_info(struct votequorum *vq, uint64_t conn, uint32_t node_id)
{
    const struct votequorum_node *node = votequorum_find_node(vq, node_id != 0 ? node_id : vq->own_id);
    enum cs_error error = node != NULL ? CS_ERROR_OK : CS_ERROR_NOT_EXIST;
    uint8_t *bytes = outbox_to_client(vq->out, OUTBOX_ANSWER, conn, INFO_ID, INFO_SIZE, error);

    if (node != NULL)
        put_info(vq, node, bytes);
}

/* ---- expected votes, votes ----------------------------------------------------------------------------- */

static uint32_t total_votes(const struct votequorum *vq, const struct votequorum_view *view)
{
    return votequorum_total_votes(view, votequorum_device_has(vq, VOTEQUORUM_FLAG_DEVICE_CAST_VOTE));
}

static enum cs_error on_set_expected(struct votequorum *vq, bool can_send, uint32_t expected_votes)
{
    struct votequorum_view view = votequorum_view(vq);
    uint32_t total = total_votes(vq, &view);

    if (expected_votes < total)
        return CS_ERROR_INVALID_PARAM;
    if (votequorum_is_quorate(vq) && votequorum_quorum_if(&view, expected_votes) > total)
        return CS_ERROR_INVALID_PARAM;
    if (!can_send)
        return CS_ERROR_NO_RESOURCES;
    for (size_t i = 0; i < vq->node_count; i++)
        if (vq->nodes[i].state == VOTEQUORUM_MEMBER)
            vq->nodes[i].expected_votes = expected_votes;
    votequorum_send_announcement(vq, VOTEQUORUM_ANNOUNCE_EXPECTED, vq->own_id, expected_votes);
    return CS_ERROR_OK;
}

/* Returns whether, with *votes set to `value`, the quorum would be between half and all of the votes. */
static bool votes_make_sense(struct votequorum *vq, uint32_t *votes, uint32_t value)
{
    uint32_t kept = *votes;
    struct votequorum_view view;
    uint32_t quorum;
    uint32_t total;

    *votes = value;
    view = votequorum_view(vq);
    quorum = votequorum_quorum_if(&view, 0);
    total = total_votes(vq, &view);
    *votes = kept;
    return quorum >= total / 2 && quorum <= total && total < UINT32_MAX;
}

static enum cs_error on_set_votes(struct votequorum *vq, bool can_send, uint32_t node_id, uint32_t votes)
{
    struct votequorum_node *node = votequorum_find_node(vq, node_id);

    if (node_id != 0 && node == NULL)
        return CS_ERROR_NAME_NOT_FOUND;
    if (!votes_make_sense(vq, node_id == 0 ? &vq->device_votes : &node->votes, votes))
        return CS_ERROR_INVALID_PARAM;
    if (!can_send)
        return CS_ERROR_NO_RESOURCES;
    votequorum_send_announcement(vq, VOTEQUORUM_ANNOUNCE_VOTES, node_id, votes);
    return CS_ERROR_OK;
}

/* ---- trackers ------------------------------------------------------------------------------------------ */

/* Returns the index of the connection's tracker, or tracker_count if it has none. */
static size_t find_tracker(const struct votequorum *vq, uint64_t conn)
{
    size_t i = 0;

    while (i < vq->tracker_count && vq->trackers[i].conn != conn)
        i++;
    return i;
}

static void add_tracker(struct votequorum *vq, struct votequorum_tracker tracker)
{
    q_require_memory(ARRAY_HAS_ROOM(vq->trackers, vq->tracker_count, vq->tracker_capacity));
    vq->trackers[vq->tracker_count++] = tracker;
}

static bool remove_tracker(struct votequorum *vq, uint64_t conn)
{
    size_t i = find_tracker(vq, conn);

    if (i == vq->tracker_count)
        return false;
    ARRAY_REMOVE(vq->trackers, vq->tracker_count, i);
    return true;
}

/*
 * Handles TRACK_START. A client that already has a tracker is refused, but still gets the present state, as
 * in upstream's daemon.
 */
static enum cs_error on_track_start(struct votequorum *vq, struct votequorum_tracker tracker, uint32_t flags)
{
    if ((flags & (VOTEQUORUM_TRACK_CURRENT | VOTEQUORUM_TRACK_CHANGES)) != 0) {
        votequorum_tell_nodelist(vq, &tracker);
        votequorum_tell_quorum(vq, &tracker);
    }
    if (find_tracker(vq, tracker.conn) < vq->tracker_count)
        return CS_ERROR_EXIST;
    if ((flags & (VOTEQUORUM_TRACK_CHANGES | VOTEQUORUM_TRACK_CHANGES_ONLY)) != 0)
        add_tracker(vq, tracker);
    return CS_ERROR_OK;
}

void votequorum_on_gone(struct votequorum *vq, uint64_t conn)
{
    remove_tracker(vq, conn);
    if (vq->registering_conn == conn)
        vq->registering_conn = 0;
}

static bool is_terminated(const uint8_t *name)
{
    return memchr(name, '\0', VOTEQUORUM_NAME_SIZE) != NULL;
}

static bool is_valid(const uint8_t *bytes, size_t size, enum votequorum_request_type type)
{
    return type < ARRAY_COUNT(request_sizes) && ipc_request_is_whole(bytes, size, request_sizes[type]) &&
           (type < VOTEQUORUM_REGISTER || is_terminated(bytes + NAME)) &&
           (type != VOTEQUORUM_RENAME || is_terminated(bytes + RENAME_NEW));
}

void votequorum_on_request(struct votequorum *vq, const struct service_event *event)
{
    const uint8_t *bytes = event->u.client.bytes;
    uint64_t conn = event->u.client.conn;
    bool can_send = event->u.client.can_send;
    enum votequorum_request_type type = (enum votequorum_request_type)ipc_request_id(bytes);
    const char *name = (const char *)bytes + NAME;
    enum cs_error error = CS_ERROR_INVALID_PARAM;

    if (!is_valid(bytes, event->u.client.size, type)) {
        outbox_answer(vq->out, conn, 0, CS_ERROR_INVALID_PARAM);
        return;
    }
    switch (type) {
    case VOTEQUORUM_GET_INFO:
        on_get_info(vq, conn, ipc_get_u32(bytes, ONLY_FIELD));
        return;
    case VOTEQUORUM_SET_EXPECTED:
        error = on_set_expected(vq, can_send, ipc_get_u32(bytes, ONLY_FIELD));
        break;
    case VOTEQUORUM_SET_VOTES:
        error =
            on_set_votes(vq, can_send, ipc_get_u32(bytes, SET_VOTES_NODE), ipc_get_u32(bytes, ONLY_FIELD));
        break;
    case VOTEQUORUM_TRACK_START:
        error = on_track_start(vq, (struct votequorum_tracker){conn, ipc_get_u64(bytes, TRACK_CONTEXT)},
                               ipc_get_u32(bytes, TRACK_FLAGS));
        break;
    case VOTEQUORUM_TRACK_STOP:
        error = remove_tracker(vq, conn) ? CS_ERROR_OK : CS_ERROR_NOT_EXIST;
        break;
    case VOTEQUORUM_REGISTER:
        votequorum_register(vq, conn, can_send, name);
        return;
    case VOTEQUORUM_UNREGISTER:
        error = votequorum_unregister(vq, name);
        break;
    case VOTEQUORUM_RENAME:
        error = votequorum_rename(vq, name, (const char *)bytes + RENAME_NEW);
        break;
    case VOTEQUORUM_POLL:
        error =
            votequorum_poll(vq, name, ipc_get_ring_id(bytes, POLL_RING), ipc_get_u32(bytes, POLL_VOTE) != 0);
        break;
    case VOTEQUORUM_MASTER_WINS:
        error = votequorum_master_wins(vq, name, ipc_get_u32(bytes, MASTER_WINS_ALLOW));
        break;
    }
    outbox_answer(vq->out, conn, 0, error);
}
