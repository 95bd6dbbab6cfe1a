/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the CPG service of node 1 with hostile clients and peers, in all states of a synchronisation. The
 * node's own messages are delivered back in order, when the input says so. It checks that:
 *  - cpg_check() passes after each step;
 *  - each request gets one answer, except a multicast, which gets none;
 *  - events go to connected clients, have the length that they state, and fit into a ring buffer;
 *  - messages to other nodes have the length that they state, and can be decoded;
 *  - the same input gives the same actions.
 *
 * The input is a sequence of operations, each one byte followed by its data. The low four bits select the
 * operation, and the high four bits a client or node.
 */
#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "core/services/cpg/cpg.h"
#include "core/services/cpg/wire.h"
#include "core/services/ipc_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define OWN 1
#define NODES 4
#define CLIENTS 6
#define QUEUE_MAX 64
#define REQUEST_MCAST 2

enum operation {
    OP_CONNECT,     /* connects or disconnects the client */
    OP_REQUEST,     /* sends a raw request; data: a length and the bytes */
    OP_JOIN,        /* joins a group; data: the group, a PID and flags */
    OP_MCAST,       /* multicasts; data: the length */
    OP_FRAGMENT,    /* sends a fragment; data: its type, the whole size and its length */
    OP_BACK,        /* delivers this node's oldest message */
    OP_DELIVER,     /* delivers a raw message from a peer; data: a length and the bytes */
    OP_DELIVER_ODD, /* like OP_DELIVER, in the opposite byte order */
    OP_PEER,        /* delivers a well-formed message from a peer */
    OP_INIT,        /* starts a synchronisation; data: bits that select the members */
    OP_PROCESS,
    OP_ACTIVATE,
    OP_ABORT,
    OP_TIME
};

struct own_message {
    bool for_this_ring;
    uint8_t *bytes;
    size_t size;
};

struct run {
    struct cpg *cpg;
    struct outbox out;
    const uint8_t *data;
    size_t size;
    uint64_t now_ms;
    uint64_t conns[CLIENTS]; /* 0 if the client is not connected */
    uint64_t next_conn;
    struct own_message queue[QUEUE_MAX];
    size_t queue_count;
    enum sync_state {
        SYNC_NONE,
        SYNC_INIT,
        SYNC_SAID,
        SYNC_ABORTED
    } sync; /* ordinary messages are sent only in SYNC_NONE */
    bool had_ring;
    uint64_t seq;
    unsigned answers, done;
    uint64_t hash; /* a hash of all actions */
};

static void hash_bytes(struct run *run, const uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++)
        run->hash = (run->hash ^ bytes[i]) * UINT64_C(1099511628211);
}

static uint8_t take(struct run *run)
{
    if (run->size == 0)
        return 0;
    run->size--;
    return *run->data++;
}

/* Copies input into a heap block of the exact size, so that a sanitizer catches any overread. */
static uint8_t *take_bytes(struct run *run, size_t size)
{
    uint8_t *bytes = calloc(1, size > 0 ? size : 1);
    size_t had = size < run->size ? size : run->size;

    assert(bytes != NULL);
    if (had > 0)
        memcpy(bytes, run->data, had);
    run->data += had;
    run->size -= had;
    return bytes;
}

/* ---- what comes out ------------------------------------------------------------------------------------ */

static bool is_there(const struct run *run, uint64_t conn)
{
    for (size_t i = 0; i < CLIENTS; i++)
        if (run->conns[i] == conn)
            return conn != 0;
    return false;
}

static void check_message(const struct outbox_item *item, const uint8_t *head)
{
    size_t size = item->head_size + item->body_size;

    assert(item->head_size >= IPC_ANSWER_SIZE && size <= IPC_MESSAGE_MAX);
    assert(ipc_get_u32(head, 8) == size);
}

static void keep_own(struct run *run, const struct outbox_item *item, const uint8_t *head)
{
    struct own_message *own;
    struct cpg_message message;

    if (run->queue_count == QUEUE_MAX)
        return; /* drop it; has_room() keeps space for joins and leaves */
    own = &run->queue[run->queue_count++];
    own->size = item->head_size + item->body_size;
    own->for_this_ring = item->for_this_ring;
    own->bytes = malloc(own->size);
    assert(own->bytes != NULL);
    memcpy(own->bytes, head, item->head_size);
    if (item->body_size > 0)
        memcpy(own->bytes + item->head_size, item->body, item->body_size);
    assert(ipc_get_u32(own->bytes, 8) == own->size);
    assert(cpg_message_decode(own->bytes, own->size, TOTEM_ORDER_OURS, &message) == Q_OK);
}

static void carry_out(struct run *run, const struct outbox_item *item)
{
    const uint8_t *head = outbox_head_of(&run->out, item);

    hash_bytes(run, head, item->head_size);
    hash_bytes(run, item->body, item->body_size);
    switch (item->type) {
    case OUTBOX_ANSWER:
        run->answers++;
        [[fallthrough]];
    case OUTBOX_EVENT:
        assert(is_there(run, item->conn));
        check_message(item, head);
        break;
    case OUTBOX_MULTICAST:
        keep_own(run, item, head);
        break;
    case OUTBOX_SYNC_DONE:
        run->done++;
        break;
    case OUTBOX_NOTE:
        assert(item->head_size > 0);
        break;
    case OUTBOX_TASK:
        assert(item->task == OUTBOX_UNLINK_FILE && item->head_size < 128);
        assert(memchr(head, '\0', item->head_size) == NULL);
        break;
    }
}

static void step(struct run *run, struct service_event *event)
{
    event->now_ms = run->now_ms;
    run->answers = 0;
    run->done = 0;
    outbox_reset(&run->out);
    cpg_step(run->cpg, event, &run->out);
    for (size_t i = 0; i < run->out.list.count; i++)
        carry_out(run, outbox_at(&run->out, i));
    cpg_check(run->cpg);
}

/* Returns whether the queue can take two messages from a step, and a leave message for each client. */
static bool has_room(const struct run *run)
{
    return run->queue_count + 2 + CLIENTS < QUEUE_MAX;
}

/* ---- what goes in -------------------------------------------------------------------------------------- */

static void connect_or_not(struct run *run, size_t client)
{
    struct service_event event = {.type = SERVICE_EV_CONNECT};

    if (run->conns[client] == 0) {
        run->conns[client] = ++run->next_conn;
        event.u.client.conn = run->conns[client];
        event.u.client.pid = (uint32_t)client;
    } else {
        if (!has_room(run))
            return;
        event.type = SERVICE_EV_GONE;
        event.u.client.conn = run->conns[client];
        run->conns[client] = 0;
    }
    step(run, &event);
}

static bool is_gated(uint32_t id)
{
    return id < 3 || id >= 8;
}

static void ask(struct run *run, size_t client, const uint8_t *bytes, size_t size)
{
    struct service_event event = {.type = SERVICE_EV_REQUEST};
    uint32_t id = ipc_get_u32(bytes, 0);

    if (run->conns[client] == 0 || !run->had_ring || !has_room(run) ||
        (is_gated(id) && run->sync != SYNC_NONE))
        return;
    event.u.client.conn = run->conns[client];
    event.u.client.bytes = bytes;
    event.u.client.size = size;
    step(run, &event);
    assert(run->answers == (id == REQUEST_MCAST ? 0 : 1));
}

static void ask_raw(struct run *run, size_t client)
{
    size_t size = IPC_REQUEST_SIZE + take(run);
    uint8_t *bytes = take_bytes(run, size);

    ask(run, client, bytes, size);
    free(bytes);
}

static void put_group(struct run *run, uint8_t *bytes, size_t offset)
{
    uint8_t which = take(run);

    ipc_put_u32(bytes, offset, which % 4);
    memcpy(bytes + offset + 8, "aab", 3);
    bytes[offset + 8] = which / 4 % 2;
}

static void ask_join(struct run *run, size_t client)
{
    uint8_t bytes[168] = {0};

    ipc_put_u32(bytes, 8, sizeof(bytes));
    put_group(run, bytes, 16);
    ipc_put_u32(bytes, 152, take(run) % 3);
    ipc_put_u32(bytes, 160, take(run));
    ask(run, client, bytes, sizeof(bytes));
}

static void ask_mcast(struct run *run, size_t client)
{
    size_t size = 40 + (size_t)take(run);
    uint8_t *bytes = calloc(1, size);

    assert(bytes != NULL);
    bytes[0] = REQUEST_MCAST;
    ipc_put_u32(bytes, 8, (uint32_t)size);
    ipc_put_u32(bytes, 32, (uint32_t)size - 40);
    ask(run, client, bytes, size);
    free(bytes);
}

static void ask_fragment(struct run *run, size_t client)
{
    uint8_t bytes[56 + 16] = {12};
    uint32_t type = take(run) % 5;
    uint32_t whole = take(run);
    uint32_t length = take(run) % 17;

    ipc_put_u32(bytes, 8, 56 + length);
    ipc_put_u32(bytes, 32, whole);
    ipc_put_u32(bytes, 40, length);
    ipc_put_u32(bytes, 48, type);
    ask(run, client, bytes, 56 + (size_t)length);
}

static void deliver(struct run *run, uint32_t sender, enum totem_order order, const uint8_t *bytes,
                    size_t size)
{
    struct service_event event = {.type = SERVICE_EV_DELIVERED};

    event.u.delivered.sender = sender;
    event.u.delivered.order = order;
    event.u.delivered.bytes = bytes;
    event.u.delivered.size = size;
    step(run, &event);
    assert(run->answers == 0 && run->done == 0);
}

static void deliver_raw(struct run *run, uint32_t sender, enum totem_order order)
{
    size_t size = SERVICE_MESSAGE_HEADER_SIZE + 2 * (size_t)take(run);
    uint8_t *bytes = take_bytes(run, size);

    deliver(run, sender, order, bytes, size);
    free(bytes);
}

static void deliver_peer(struct run *run, uint32_t sender)
{
    uint8_t bytes[512] = {0};
    uint32_t function = take(run) % 7;
    static const uint32_t sizes[] = {168, 168, 24 + 2 * 144, 184 + 16, 1560, 1568, 200 + 8};

    if (function == 4 || function == 5)
        return;
    ipc_put_u32(bytes, 0, service_message_id(SERVICE_CPG, function));
    ipc_put_u32(bytes, 8, sizes[function]);
    if (function == 2) {
        for (size_t i = 0; i < 2; i++) {
            ipc_put_u32(bytes, 24 + 144 * i, take(run) % 4);
            put_group(run, bytes, 32 + 144 * i);
        }
    } else {
        put_group(run, bytes, 16);
        ipc_put_u32(bytes, 152, function == 3 ? 16 : take(run) % 32);
        ipc_put_u32(bytes, 160, function == 6 ? 8 : take(run) % 6);
        ipc_put_u32(bytes, 168, take(run) % 4);
        ipc_put_u32(bytes, 176, take(run) % 4);
    }
    deliver(run, sender, TOTEM_ORDER_OURS, bytes, sizes[function]);
}

/* Delivers this node's oldest message that may be sent in the present state of synchronisation. */
static void deliver_own(struct run *run)
{
    for (size_t i = 0; i < run->queue_count; i++) {
        struct own_message own = run->queue[i];

        if (run->sync != SYNC_NONE && !own.for_this_ring)
            continue;
        run->queue_count--;
        memmove(run->queue + i, run->queue + i + 1, (run->queue_count - i) * sizeof(own));
        deliver(run, OWN, TOTEM_ORDER_OURS, own.bytes, own.size);
        free(own.bytes);
        return;
    }
}

static void init_sync(struct run *run)
{
    struct service_event event = {.type = SERVICE_EV_SYNC_INIT};
    uint8_t bits = take(run);
    uint32_t members[NODES] = {OWN};
    uint32_t together[NODES] = {OWN};
    size_t member_count = 1;
    size_t together_count = 1;
    size_t kept = 0;
    struct node_set member_set;
    struct node_set together_set;

    for (uint32_t id = 2; id <= NODES; id++) {
        if ((bits >> id & 1) == 0)
            continue;
        members[member_count++] = id;
        if ((bits >> (id + 3) & 1) != 0)
            together[together_count++] = id;
    }
    for (size_t i = 0; i < run->queue_count; i++)
        if (run->queue[i].for_this_ring)
            free(run->queue[i].bytes);
        else
            run->queue[kept++] = run->queue[i];
    run->queue_count = kept;
    node_set_init(&member_set);
    node_set_init(&together_set);
    node_set_assign(&member_set, members, member_count);
    node_set_assign(&together_set, together, together_count);
    event.u.init.ring_id = (struct totem_ring_id){OWN, ++run->seq};
    event.u.init.members = &member_set;
    event.u.init.transitional = &together_set;
    run->sync = SYNC_INIT;
    step(run, &event);
    node_set_fini(&member_set);
    node_set_fini(&together_set);
}

static void sync_step(struct run *run, enum operation op)
{
    struct service_event event = {.type = SERVICE_EV_SYNC_ABORT};

    if (run->sync == SYNC_NONE || run->sync == SYNC_ABORTED || !has_room(run))
        return;
    if (op == OP_PROCESS) {
        if (run->sync != SYNC_INIT)
            return;
        event.type = SERVICE_EV_SYNC_PROCESS;
        step(run, &event);
        assert(run->done == 1);
        run->sync = SYNC_SAID;
        return;
    }
    if (op == OP_ACTIVATE) {
        if (run->sync != SYNC_SAID)
            return;
        event.type = SERVICE_EV_SYNC_ACTIVATE;
        run->had_ring = true;
    }
    run->sync = op == OP_ABORT ? SYNC_ABORTED : SYNC_NONE;
    step(run, &event);
}

static void run_event(struct run *run)
{
    uint8_t byte = take(run);
    size_t client = (size_t)(byte >> 4) % CLIENTS;
    uint32_t node = 2 + (uint32_t)(byte >> 4) % NODES; /* nodes 2 to 5; node 5 is never a member */

    switch ((enum operation)(byte % 16)) {
    case OP_CONNECT:
        connect_or_not(run, client);
        break;
    case OP_REQUEST:
        ask_raw(run, client);
        break;
    case OP_JOIN:
        ask_join(run, client);
        break;
    case OP_MCAST:
        ask_mcast(run, client);
        break;
    case OP_FRAGMENT:
        ask_fragment(run, client);
        break;
    case OP_BACK:
        deliver_own(run);
        break;
    case OP_DELIVER:
        deliver_raw(run, node, TOTEM_ORDER_OURS);
        break;
    case OP_DELIVER_ODD:
        deliver_raw(run, node,
                    TOTEM_ORDER_OURS == TOTEM_LITTLE_ENDIAN ? TOTEM_BIG_ENDIAN : TOTEM_LITTLE_ENDIAN);
        break;
    case OP_PEER:
        deliver_peer(run, node);
        break;
    case OP_INIT:
        init_sync(run);
        break;
    case OP_PROCESS:
        sync_step(run, OP_PROCESS);
        break;
    case OP_ACTIVATE:
        sync_step(run, OP_ACTIVATE);
        break;
    case OP_ABORT:
        sync_step(run, OP_ABORT);
        break;
    case OP_TIME:
        run->now_ms += 1000 * (uint64_t)client;
        break;
    default:
        break;
    }
}

static uint64_t run_once(const uint8_t *data, size_t size)
{
    struct run run = {.data = data, .size = size, .hash = UINT64_C(14695981039346656037)};

    run.cpg = cpg_new(OWN);
    outbox_init(&run.out);
    while (run.size > 0)
        run_event(&run);
    for (size_t i = 0; i < run.queue_count; i++)
        free(run.queue[i].bytes);
    outbox_fini(&run.out);
    cpg_free(run.cpg);
    return run.hash;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    assert(run_once(data, size) == run_once(data, size));
    return 0;
}
