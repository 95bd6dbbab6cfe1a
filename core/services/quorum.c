/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/services/quorum.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "core/services/ipc_wire.h"

#define MODELS 2

struct quorum_client {
    uint64_t conn;
    uint32_t model;
    bool tracks;
};

struct quorum {
    bool has_provider;
    struct quorum_client *clients; /* in the order in which they connected */
    size_t client_count;
    size_t client_capacity;

    /* The arguments of the latest quorum_report(). */
    bool quorate;
    struct totem_ring_id view_ring_id;
    struct node_set view;

    /* The newest nodelist event. */
    struct totem_ring_id ring_id;
    struct node_set members;
    struct node_set joined;
    struct node_set left;

    /* The membership that is being synchronised. */
    struct totem_ring_id next_ring_id;
    struct node_set next_members;
    /* The nodes in `members` that have stayed in the ring since the last nodelist event. */
    struct node_set carried;
};

struct quorum *quorum_new(bool has_provider)
{
    struct quorum *quorum = q_calloc(1, sizeof(*quorum)); /* node sets are empty when they are zero */

    quorum->has_provider = has_provider;
    quorum->quorate = !has_provider;
    return quorum;
}

void quorum_free(struct quorum *quorum)
{
    if (quorum == NULL)
        return;
    node_set_fini(&quorum->view);
    node_set_fini(&quorum->members);
    node_set_fini(&quorum->joined);
    node_set_fini(&quorum->left);
    node_set_fini(&quorum->next_members);
    node_set_fini(&quorum->carried);
    free(quorum->clients);
    free(quorum);
}

bool quorum_is_quorate(const struct quorum *quorum)
{
    return quorum->quorate;
}

/* ---- events -------------------------------------------------------------------------------------------- */

#define ONLY_FIELD IPC_ANSWER_SIZE

/*
 * The layouts of the events. The node lists start inside the padding of the fixed part, so each message ends
 * with four unused bytes.
 */
#define QUORUM_0_ID 3 /* the quorum event for clients of model 0 */
#define QUORUM_0_SEQ 32
#define QUORUM_0_COUNT 40
#define QUORUM_0_NODES 44
#define QUORUM_0_SIZE 48
#define QUORUM_1_ID 6
#define QUORUM_1_RING 32
#define QUORUM_1_COUNT 48
#define QUORUM_1_NODES 52
#define QUORUM_1_SIZE 56
#define NODELIST_ID 7
#define NODELIST_RING 24
#define NODELIST_MEMBERS 40
#define NODELIST_JOINED 48
#define NODELIST_LEFT 56
#define NODELIST_NODES 60
#define NODELIST_SIZE 64

/* Writes the node IDs. Returns the offset after the list. */
static size_t put_nodes(uint8_t *bytes, size_t offset, const struct node_set *set)
{
    for (uint32_t i = 0; i < set->count; i++)
        ipc_put_u32(bytes, offset + 4 * (size_t)i, set->ids[i]);
    return offset + 4 * (size_t)set->count;
}

static void tell_quorum(const struct quorum *quorum, const struct quorum_client *client, struct outbox *out)
{
    size_t nodes_size = 4 * (size_t)quorum->view.count;
    uint8_t *bytes;

    if (client->model == 0) {
        bytes = outbox_to_client(out, OUTBOX_EVENT, client->conn, QUORUM_0_ID, QUORUM_0_SIZE + nodes_size,
                                 CS_ERROR_OK);
        ipc_put_u64(bytes, QUORUM_0_SEQ, quorum->view_ring_id.seq);
        ipc_put_u32(bytes, QUORUM_0_COUNT, quorum->view.count);
        put_nodes(bytes, QUORUM_0_NODES, &quorum->view);
    } else {
        bytes = outbox_to_client(out, OUTBOX_EVENT, client->conn, QUORUM_1_ID, QUORUM_1_SIZE + nodes_size,
                                 CS_ERROR_OK);
        ipc_put_ring_id(bytes, QUORUM_1_RING, quorum->view_ring_id);
        ipc_put_u32(bytes, QUORUM_1_COUNT, quorum->view.count);
        put_nodes(bytes, QUORUM_1_NODES, &quorum->view);
    }
    ipc_put_u32(bytes, ONLY_FIELD, quorum->quorate);
}

static void tell_nodelist(const struct quorum *quorum, const struct quorum_client *client,
                          const struct node_set *joined, const struct node_set *left, struct outbox *out)
{
    size_t count = (size_t)quorum->members.count + joined->count + left->count;
    uint8_t *bytes;
    size_t offset;

    if (client->model == 0)
        return;
    bytes = outbox_to_client(out, OUTBOX_EVENT, client->conn, NODELIST_ID, NODELIST_SIZE + 4 * count,
                             CS_ERROR_OK);
    ipc_put_ring_id(bytes, NODELIST_RING, quorum->ring_id);
    ipc_put_u32(bytes, NODELIST_MEMBERS, quorum->members.count);
    ipc_put_u32(bytes, NODELIST_JOINED, joined->count);
    ipc_put_u32(bytes, NODELIST_LEFT, left->count);
    offset = put_nodes(bytes, NODELIST_NODES, &quorum->members);
    offset = put_nodes(bytes, offset, joined);
    put_nodes(bytes, offset, left);
}

/* ---- memberships --------------------------------------------------------------------------------------- */

/* `to` becomes `all` minus `some`. */
static void subtract(struct node_set *to, const struct node_set *all, const struct node_set *some)
{
    node_set_fini(to);
    for (uint32_t i = 0; i < all->count; i++)
        if (!node_set_has(some, all->ids[i]))
            node_set_add(to, all->ids[i]);
}

/* Logs a list of nodes. The line has upstream's wording, because support tools search for it. */
static void log_nodes(const char *label, const struct node_set *nodes, struct outbox *out)
{
    char text[400];

    if (nodes->count == 0)
        return;
    node_set_join(nodes, ' ', text, sizeof(text));
    outbox_note(out, SERVICE_QUORUM, LOG_NOTICE, "%s[%u]: %s", label, nodes->count, text);
}

static void log_sync(const struct quorum *quorum, struct outbox *out)
{
    struct node_set changed = {NULL, 0};

    log_nodes("Sync members", &quorum->next_members, out);
    subtract(&changed, &quorum->next_members, &quorum->carried);
    log_nodes("Sync joined", &changed, out);
    subtract(&changed, &quorum->members, &quorum->carried);
    log_nodes("Sync left", &changed, out);
    node_set_fini(&changed);
}

/*
 * Notes the new membership. If this synchronisation is aborted, clients never hear of it. So we remove its
 * missing nodes from `carried` now, and the next nodelist event reports them as having left.
 */
static void on_sync_init(struct quorum *quorum, const struct service_event *event, struct outbox *out)
{
    quorum->next_ring_id = event->u.init.ring_id;
    node_set_copy(&quorum->next_members, event->u.init.members);
    node_set_intersect(&quorum->carried, event->u.init.transitional);
    node_set_intersect(&quorum->carried, event->u.init.members);
    log_sync(quorum, out);
}

static void on_sync_activate(struct quorum *quorum, struct outbox *out)
{
    subtract(&quorum->joined, &quorum->next_members, &quorum->carried);
    subtract(&quorum->left, &quorum->members, &quorum->carried);
    quorum->ring_id = quorum->next_ring_id;
    node_set_copy(&quorum->members, &quorum->next_members);
    node_set_copy(&quorum->carried, &quorum->next_members);
    for (size_t i = 0; i < quorum->client_count; i++)
        if (quorum->clients[i].tracks)
            tell_nodelist(quorum, &quorum->clients[i], &quorum->joined, &quorum->left, out);
}

static void publish(struct quorum *quorum, bool quorate, struct outbox *out)
{
    if (quorate != quorum->quorate)
        outbox_note(out, SERVICE_QUORUM, LOG_NOTICE,
                    quorate
                        ? "This node is within the primary component and will provide service."
                        : "This node is within the non-primary component and will NOT provide any services.");
    log_nodes("Members", &quorum->view, out);
    quorum->quorate = quorate;
    for (size_t i = 0; i < quorum->client_count; i++)
        if (quorum->clients[i].tracks)
            tell_quorum(quorum, &quorum->clients[i], out);
}

void quorum_report(struct quorum *quorum, bool quorate, struct totem_ring_id ring_id,
                   const struct node_set *members, struct outbox *out)
{
    quorum->view_ring_id = ring_id;
    node_set_copy(&quorum->view, members);
    publish(quorum, quorate, out);
}

void quorum_suspend(struct quorum *quorum, struct outbox *out)
{
    publish(quorum, false, out);
}

/* ---- clients ------------------------------------------------------------------------------------------- */

static void on_connect(struct quorum *quorum, uint64_t conn)
{
    q_require_memory(ARRAY_HAS_ROOM(quorum->clients, quorum->client_count, quorum->client_capacity));
    quorum->clients[quorum->client_count++] = (struct quorum_client){.conn = conn};
}

static struct quorum_client *find_client(const struct quorum *quorum, uint64_t conn)
{
    size_t i = 0;

    while (i < quorum->client_count && quorum->clients[i].conn != conn)
        i++;
    assert(i < quorum->client_count);
    return &quorum->clients[i];
}

static void on_gone(struct quorum *quorum, uint64_t conn)
{
    struct quorum_client *client = find_client(quorum, conn);

    ARRAY_REMOVE(quorum->clients, quorum->client_count, (size_t)(client - quorum->clients));
}

static enum cs_error start_tracking(const struct quorum *quorum, struct quorum_client *client, uint32_t flags,
                                    struct outbox *out)
{
    const struct node_set nobody = {NULL, 0};

    if ((flags & (QUORUM_TRACK_CURRENT | QUORUM_TRACK_CHANGES)) != 0) {
        tell_nodelist(quorum, client, &nobody, &nobody, out);
        tell_quorum(quorum, client, out);
    }
    if (client->tracks)
        return CS_ERROR_EXIST;
    client->tracks = (flags & (QUORUM_TRACK_CHANGES | QUORUM_TRACK_CHANGES_ONLY)) != 0;
    return CS_ERROR_OK;
}

/* The offset of a request's only parameter: the flags of TRACK_START, or the model of MODEL_GET_TYPE. */
#define PARAMETER 16
#define ANSWER_VALUE_SIZE 32
#define REQUEST_COUNT (ARRAY_COUNT(messages))

static const struct {
    /* The size of the request up to the end of the last field; anything after it is padding. */
    size_t request_size;
    int32_t answer_id;
} messages[] = {
    [QUORUM_GET_QUORATE] = {IPC_REQUEST_SIZE, 0}, [QUORUM_TRACK_START] = {PARAMETER + 4, 1},
    [QUORUM_TRACK_STOP] = {IPC_REQUEST_SIZE, 2},  [QUORUM_GET_TYPE] = {IPC_REQUEST_SIZE, 4},
    [QUORUM_MODEL_GET_TYPE] = {PARAMETER + 4, 5},
};

static void answer_value(struct outbox *out, uint64_t conn, enum quorum_request_type type,
                         enum cs_error error, uint32_t value)
{
    ipc_put_u32(
        outbox_to_client(out, OUTBOX_ANSWER, conn, messages[type].answer_id, ANSWER_VALUE_SIZE, error),
        ONLY_FIELD, value);
}

static void on_request(struct quorum *quorum, const struct service_event *event, struct outbox *out)
{
    const uint8_t *bytes = event->u.client.bytes;
    uint64_t conn = event->u.client.conn;
    struct quorum_client *client = find_client(quorum, conn);
    enum quorum_request_type type = (enum quorum_request_type)ipc_request_id(bytes);
    enum cs_error error = CS_ERROR_OK;

    if (type >= REQUEST_COUNT ||
        !ipc_request_is_whole(bytes, event->u.client.size, messages[type].request_size)) {
        outbox_answer(out, conn, 0, CS_ERROR_INVALID_PARAM);
        return;
    }
    switch (type) {
    case QUORUM_GET_QUORATE:
        answer_value(out, conn, type, CS_ERROR_OK, quorum->quorate);
        return;
    case QUORUM_TRACK_START:
        error = start_tracking(quorum, client, ipc_get_u32(bytes, PARAMETER), out);
        break;
    case QUORUM_TRACK_STOP: /* succeeds even if the client was not tracking */
        client->tracks = false;
        break;
    case QUORUM_GET_TYPE:
        client->model = 0;
        answer_value(out, conn, type, CS_ERROR_OK, quorum->has_provider);
        return;
    case QUORUM_MODEL_GET_TYPE:
        if (ipc_get_u32(bytes, PARAMETER) < MODELS)
            client->model = ipc_get_u32(bytes, PARAMETER);
        else
            error = CS_ERROR_INVALID_PARAM;
        answer_value(out, conn, type, error, quorum->has_provider);
        return;
    }
    outbox_answer(out, conn, messages[type].answer_id, error);
}

void quorum_step(struct quorum *quorum, const struct service_event *event, struct outbox *out)
{
    switch (event->type) {
    case SERVICE_EV_SYNC_INIT:
        on_sync_init(quorum, event, out);
        break;
    case SERVICE_EV_SYNC_PROCESS:
        outbox_sync_done(out, SERVICE_QUORUM);
        break;
    case SERVICE_EV_SYNC_ACTIVATE:
        on_sync_activate(quorum, out);
        break;
    case SERVICE_EV_CONNECT:
        on_connect(quorum, event->u.client.conn);
        break;
    case SERVICE_EV_REQUEST:
        on_request(quorum, event, out);
        break;
    case SERVICE_EV_GONE:
        on_gone(quorum, event->u.client.conn);
        break;
    case SERVICE_EV_SYNC_ABORT:
    case SERVICE_EV_DELIVERED:
    case SERVICE_EV_TIME:
        break;
    }
}
