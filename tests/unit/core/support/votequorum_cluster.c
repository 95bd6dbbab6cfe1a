/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "tests/unit/core/support/votequorum_cluster.h"

/* On every node, a client with this connection ID tracks the quorum service. */
#define WATCHER 1

/* ---- recording a node's output ---- */

__attribute__((format(printf, 2, 3))) static void tell(char text[VQ_TEXT_SIZE], const char *format, ...)
{
    size_t used = strlen(text);
    va_list args;

    va_start(args, format);
    vsnprintf(text + used, VQ_TEXT_SIZE - used, format, args);
    va_end(args);
}

static void tell_nodes(char text[VQ_TEXT_SIZE], const uint8_t *nodes, uint32_t count, bool states)
{
    tell(text, " [");
    for (uint32_t i = 0; i < count; i++) {
        tell(text, "%s%u", i == 0 ? "" : " ", ipc_get_u32(nodes, (states ? 8 : 4) * (size_t)i));
        if (states)
            tell(text, "/%u", ipc_get_u32(nodes, 8 * (size_t)i + 4));
    }
    tell(text, "]; ");
}

static void tell_ring(char text[VQ_TEXT_SIZE], const uint8_t *ring_id)
{
    tell(text, " %u.%u", ipc_get_u32(ring_id, 0), (unsigned)ipc_get_u64(ring_id, 8));
}

/* Decodes an event for a client, with the offsets of docs/spec/corosync-ipc.md section 4. */
static void read_event(struct vq_node *node, const struct outbox_item *item, const uint8_t *bytes)
{
    uint32_t id = ipc_get_u32(bytes, 0);
    uint32_t count;

    assert(ipc_get_u32(bytes, 16) == CS_ERROR_OK);
    if (item->conn == WATCHER) {
        count = ipc_get_u32(bytes, 48);
        assert(id == 6 && item->head_size == 56 + 4 * (size_t)count);
        node->reported_quorate = ipc_get_u32(bytes, 24) != 0;
        tell(node->text, "REPORT %d", node->reported_quorate);
        tell_ring(node->text, bytes + 32);
        tell_nodes(node->text, bytes + 52, count, false);
    } else if (id == 3) {
        count = ipc_get_u32(bytes, 40);
        assert(item->head_size == 48 + 8 * (size_t)count);
        tell(node->text, "QUORUM %u", ipc_get_u32(bytes, 24));
        tell_nodes(node->text, bytes + 48, count, true);
    } else if (id == 5) {
        count = ipc_get_u32(bytes, 48);
        assert(item->head_size == 56 + 4 * (size_t)count);
        tell(node->text, "NODELIST");
        tell_ring(node->text, bytes + 32);
        tell_nodes(node->text, bytes + 56, count, false);
    } else {
        assert(id == 4 && item->head_size == 40);
        tell(node->text, "EXPECTED %u; ", ipc_get_u32(bytes, 32));
    }
}

static void read_answer(struct vq_node *node, const struct outbox_item *item, const uint8_t *bytes)
{
    node->answer = (enum cs_error)ipc_get_u32(bytes, 16);
    tell(node->text, "ANSWER %d; ", node->answer);
    if (ipc_get_u32(bytes, 0) == 0) {
        assert(item->head_size == 24);
        return;
    }
    assert(ipc_get_u32(bytes, 0) == 1 && item->head_size == 320);
    node->info = (struct vq_info){ipc_get_u32(bytes, 24), ipc_get_u32(bytes, 28),
                                  ipc_get_u32(bytes, 32), ipc_get_u32(bytes, 36),
                                  ipc_get_u32(bytes, 40), ipc_get_u32(bytes, 44),
                                  ipc_get_u32(bytes, 48), ipc_get_u32(bytes, 52),
                                  ipc_get_u32(bytes, 56), ""};
    memcpy(node->info.device_name, bytes + 60, sizeof(node->info.device_name));
}

static void enqueue(struct vq_node *node, const struct outbox_item *item, const uint8_t *bytes)
{
    struct vq_queue *queue = node->synchronising ? &node->sync_queue : &node->queue;
    struct vq_message *message = &queue->items[queue->count++];

    assert(queue->count <= VQ_QUEUE_MAX && item->head_size <= sizeof(message->bytes));
    message->size = item->head_size;
    message->for_this_ring = item->for_this_ring;
    memcpy(message->bytes, bytes, item->head_size);
}

static void carry_out_task(struct vq_node *node, const struct outbox_item *item, const char *text)
{
    if (item->task == OUTBOX_STORE_EXPECTED) {
        node->stored = (uint32_t)item->number;
        return;
    }
    assert(item->task == OUTBOX_DIE);
    tell(node->text, "REFUSE %.*s; ", (int)item->head_size, text);
}

static void carry_out_item(const struct vq_cluster *cluster, struct vq_node *node,
                           const struct outbox_item *item)
{
    const uint8_t *bytes = outbox_head_of(&cluster->out, item);

    switch (item->type) {
    case OUTBOX_ANSWER:
    case OUTBOX_EVENT:
        assert(ipc_get_u32(bytes, 8) == item->head_size);
        if (item->type == OUTBOX_ANSWER)
            read_answer(node, item, bytes);
        else
            read_event(node, item, bytes);
        break;
    case OUTBOX_MULTICAST:
        enqueue(node, item, bytes);
        break;
    case OUTBOX_SYNC_DONE:
        assert(node->synchronising && !node->has_passed);
        node->has_passed = true;
        tell(node->text, "PASS; ");
        break;
    case OUTBOX_NOTE:
        tell(node->notes, "%.*s\n", (int)item->head_size, (const char *)bytes);
        break;
    case OUTBOX_TASK:
        carry_out_task(node, item, (const char *)bytes);
        break;
    }
}

static void carry_out(struct vq_cluster *cluster, uint32_t id)
{
    for (size_t i = 0; i < cluster->out.list.count; i++)
        carry_out_item(cluster, &cluster->nodes[id], outbox_at(&cluster->out, i));
    outbox_reset(&cluster->out);
}

static void step(struct vq_cluster *cluster, uint32_t id, struct service_event *event)
{
    struct vq_node *node = &cluster->nodes[id];

    event->now_ms = cluster->now_ms;
    votequorum_step(node->machine, event, &cluster->out);
    votequorum_check(node->machine);
    assert(votequorum_deadline_ms(node->machine) > cluster->now_ms || event->type != SERVICE_EV_TIME);
    carry_out(cluster, id);
}

/* ---- rings --------------------------------------------------------------------------------------------- */

static bool runs(const struct vq_cluster *cluster, uint32_t id)
{
    return cluster->nodes[id].machine != NULL;
}

static void deliver(struct vq_cluster *cluster, uint32_t sender, struct vq_queue *queue)
{
    struct vq_message message = queue->items[0];
    uint32_t members = cluster->nodes[sender].members;
    struct totem_ring_id ring_id = cluster->nodes[sender].ring_id;

    queue->count--;
    memmove(&queue->items[0], &queue->items[1], queue->count * sizeof(queue->items[0]));
    for (uint32_t id = 1; id <= cluster->count; id++) {
        struct service_event event = {
            .type = SERVICE_EV_DELIVERED,
            .u.delivered = {sender, cluster->order[sender], message.bytes, message.size}};

        if ((members >> (id - 1) & 1) != 0 && runs(cluster, id) &&
            totem_ring_equal(&cluster->nodes[id].ring_id, &ring_id))
            step(cluster, id, &event);
    }
}

/*
 * Simulates one rotation of the token, in which each node sends one message. Returns false if none had any.
 */
static bool rotate(struct vq_cluster *cluster)
{
    bool any = false;

    for (uint32_t id = 1; id <= cluster->count; id++) {
        struct vq_node *node = &cluster->nodes[id];
        struct vq_queue *queue = node->synchronising ? &node->sync_queue : &node->queue;

        if (!runs(cluster, id) || node->members == 0 || node->is_stuck)
            continue;
        /*
         * First send what is left from a synchronisation that was aborted, or that other nodes have
         * completed.
         */
        if (!node->synchronising && node->sync_queue.count > 0)
            queue = &node->sync_queue;
        if (queue->count > 0) {
            deliver(cluster, id, queue);
            any = true;
        }
    }
    return any;
}

static bool all_have_passed(const struct vq_cluster *cluster, const struct vq_node *node)
{
    for (uint32_t id = 1; id <= cluster->count; id++)
        if ((node->members >> (id - 1) & 1) != 0 && runs(cluster, id) && !cluster->nodes[id].has_passed)
            return false;
    return true;
}

static bool activate(struct vq_cluster *cluster)
{
    bool any = false;

    for (uint32_t first = 1; first <= cluster->count; first++) {
        struct vq_node *node = &cluster->nodes[first];
        uint32_t members = node->members;

        if (!runs(cluster, first) || !node->synchronising || node->is_stuck ||
            !all_have_passed(cluster, node))
            continue;
        for (uint32_t id = 1; id <= cluster->count; id++) {
            struct service_event event = {.type = SERVICE_EV_SYNC_ACTIVATE};

            if ((members >> (id - 1) & 1) == 0 || !runs(cluster, id))
                continue;
            step(cluster, id, &event);
            cluster->nodes[id].synchronising = false;
        }
        any = true;
    }
    return any;
}

void vq_cluster_run(struct vq_cluster *cluster)
{
    int rounds = 0;

    while (rotate(cluster) || activate(cluster))
        assert(++rounds < 10000); /* catches nodes that answer each other for ever */
}

static void drop_stale(struct vq_queue *queue)
{
    size_t kept = 0;

    for (size_t i = 0; i < queue->count; i++)
        if (!queue->items[i].for_this_ring)
            queue->items[kept++] = queue->items[i];
    queue->count = kept;
}

static void begin(struct vq_cluster *cluster, uint32_t id, uint32_t mask, struct totem_ring_id ring_id)
{
    struct vq_node *node = &cluster->nodes[id];
    uint32_t ids[VQ_NODES_MAX];
    struct node_set members = {ids, 0};
    struct service_event event = {.type = SERVICE_EV_SYNC_INIT, .u.init = {ring_id, &members, &members}};

    for (uint32_t other = 1; other <= cluster->count; other++)
        if ((mask >> (other - 1) & 1) != 0)
            ids[members.count++] = other;
    if (!cluster->keeps_stale) {
        drop_stale(&node->queue);
        drop_stale(&node->sync_queue);
    }
    node->members = mask;
    node->ring_id = ring_id;
    node->synchronising = true;
    node->has_passed = false;
    node->is_stuck = false;
    step(cluster, id, &event);
}

void vq_cluster_form(struct vq_cluster *cluster, uint32_t mask)
{
    struct totem_ring_id ring_id = {(uint32_t)__builtin_ctz(mask) + 1, cluster->ring_seq += 4};

    for (uint32_t id = 1; id <= cluster->count; id++)
        if ((mask >> (id - 1) & 1) != 0) {
            assert(runs(cluster, id));
            begin(cluster, id, mask, ring_id);
        }
    for (uint32_t id = 1; id <= cluster->count; id++) {
        struct service_event event = {.type = SERVICE_EV_SYNC_PROCESS};

        if ((mask >> (id - 1) & 1) != 0)
            step(cluster, id, &event);
    }
    vq_cluster_run(cluster);
}

void vq_cluster_lose_token(struct vq_cluster *cluster, uint32_t mask)
{
    for (uint32_t id = 1; id <= cluster->count; id++)
        if ((mask >> (id - 1) & 1) != 0)
            cluster->nodes[id].is_stuck = true;
}

void vq_cluster_abort(struct vq_cluster *cluster, uint32_t mask)
{
    for (uint32_t id = 1; id <= cluster->count; id++)
        if ((mask >> (id - 1) & 1) != 0) {
            cluster->nodes[id].is_stuck = true;
            vq_cluster_event(cluster, id, SERVICE_EV_SYNC_ABORT);
        }
}

/* ---- nodes --------------------------------------------------------------------------------------------- */

void vq_cluster_init(struct vq_cluster *cluster, uint32_t count)
{
    assert(count <= VQ_NODES_MAX);
    memset(cluster, 0, sizeof(*cluster));
    cluster->count = count;
    cluster->now_ms = 1000;
    cluster->ring_seq = 1;
    outbox_init(&cluster->out);
    for (uint32_t id = 1; id <= count; id++) {
        struct votequorum_config *config = &cluster->nodes[id].config;

        cluster->list[id - 1] = (struct votequorum_config_node){id, 1};
        votequorum_config_default(config);
        config->node_id = id;
        config->nodes = cluster->list;
        config->node_count = count;
        cluster->order[id] = TOTEM_LITTLE_ENDIAN;
    }
}

void vq_cluster_fini(struct vq_cluster *cluster)
{
    for (uint32_t id = 1; id <= cluster->count; id++)
        if (runs(cluster, id))
            vq_cluster_kill(cluster, id);
    outbox_fini(&cluster->out);
}

/* Connects the WATCHER client to the quorum service. It uses model 1, so that it sees rings and members. */
static void watch_reports(struct vq_cluster *cluster, struct vq_node *node)
{
    static const uint32_t requests[][2] = {{QUORUM_MODEL_GET_TYPE, 1},
                                           {QUORUM_TRACK_START, QUORUM_TRACK_CHANGES_ONLY}};
    struct service_event event = {.type = SERVICE_EV_CONNECT, .u.client = {.conn = WATCHER}};

    quorum_step(node->quorum, &event, &cluster->out);
    for (size_t i = 0; i < 2; i++) {
        uint8_t bytes[24] = {0};

        ipc_put_u32(bytes, 0, requests[i][0]);
        ipc_put_u32(bytes, 8, sizeof(bytes));
        ipc_put_u32(bytes, 16, requests[i][1]);
        event.type = SERVICE_EV_REQUEST;
        event.u.client.bytes = bytes;
        event.u.client.size = sizeof(bytes);
        quorum_step(node->quorum, &event, &cluster->out);
    }
    outbox_reset(&cluster->out);
}

void vq_cluster_start(struct vq_cluster *cluster, uint32_t id)
{
    struct vq_node *node = &cluster->nodes[id];

    assert(!runs(cluster, id));
    cmap_store_init(&node->keys);
    cmap_changes_init(&node->changes);
    node->quorum = quorum_new(true);
    node->machine = votequorum_new(
        cluster->order[id], &(struct votequorum_surroundings){node->quorum, &node->keys, &node->changes});
    watch_reports(cluster, node);
    votequorum_configure(node->machine, &node->config, &cluster->out);
    carry_out(cluster, id);
}

void vq_cluster_kill(struct vq_cluster *cluster, uint32_t id)
{
    struct vq_node *node = &cluster->nodes[id];
    struct votequorum_config config = node->config;

    votequorum_free(node->machine);
    quorum_free(node->quorum);
    cmap_changes_fini(&node->changes);
    cmap_store_fini(&node->keys);
    memset(node, 0, sizeof(*node));
    node->config = config;
}

void vq_cluster_stop(struct vq_cluster *cluster, uint32_t id)
{
    const uint32_t members = cluster->nodes[id].members;

    for (uint32_t other = 1; other <= cluster->count; other++)
        if ((members >> (other - 1) & 1) != 0 && runs(cluster, other))
            votequorum_peer_ends(cluster->nodes[other].machine, id);
    vq_cluster_kill(cluster, id);
}

void vq_cluster_start_all(struct vq_cluster *cluster, uint32_t mask)
{
    for (uint32_t id = 1; id <= cluster->count; id++)
        if ((mask >> (id - 1) & 1) != 0)
            vq_cluster_start(cluster, id);
}

void vq_cluster_reload(struct vq_cluster *cluster, uint32_t id)
{
    votequorum_configure(cluster->nodes[id].machine, &cluster->nodes[id].config, &cluster->out);
    carry_out(cluster, id);
}

void vq_cluster_event(struct vq_cluster *cluster, uint32_t id, enum service_event_type type)
{
    struct service_event event = {.type = type};

    if (type == SERVICE_EV_GONE)
        event.u.client.conn = VQ_CONN + id;
    step(cluster, id, &event);
    vq_cluster_run(cluster);
}

void vq_cluster_cancel_wait(struct vq_cluster *cluster, uint32_t id)
{
    votequorum_cancel_wait(cluster->nodes[id].machine, &cluster->out);
    carry_out(cluster, id);
    vq_cluster_run(cluster);
}

void vq_cluster_shutdown(struct vq_cluster *cluster, uint32_t id)
{
    votequorum_shutdown(cluster->nodes[id].machine, &cluster->out);
    carry_out(cluster, id);
    vq_cluster_run(cluster);
}

void vq_cluster_advance(struct vq_cluster *cluster, uint64_t ms)
{
    uint64_t end_ms = cluster->now_ms + ms;

    for (;;) {
        uint64_t next_ms = SERVICE_NEVER;

        for (uint32_t id = 1; id <= cluster->count; id++)
            if (runs(cluster, id) && votequorum_deadline_ms(cluster->nodes[id].machine) < next_ms)
                next_ms = votequorum_deadline_ms(cluster->nodes[id].machine);
        if (next_ms > end_ms)
            break;
        if (next_ms > cluster->now_ms)
            cluster->now_ms = next_ms;
        for (uint32_t id = 1; id <= cluster->count; id++) {
            struct service_event event = {.type = SERVICE_EV_TIME};

            if (runs(cluster, id) && votequorum_deadline_ms(cluster->nodes[id].machine) <= cluster->now_ms)
                step(cluster, id, &event);
        }
        vq_cluster_run(cluster);
    }
    cluster->now_ms = end_ms;
}

/* ---- clients ------------------------------------------------------------------------------------------- */

enum cs_error vq_cluster_ask(struct vq_cluster *cluster, uint32_t id, const struct vq_request *request)
{
    uint8_t bytes[VQ_REQUEST_SIZE_MAX];
    size_t size = vq_request_encode(request, bytes);
    struct service_event event = {
        .type = SERVICE_EV_REQUEST,
        .u.client = {.conn = VQ_CONN + id, .bytes = bytes, .size = size, .can_send = true}};

    cluster->nodes[id].answer = 0;
    step(cluster, id, &event);
    vq_cluster_run(cluster);
    return cluster->nodes[id].answer;
}

enum cs_error vq_cluster_poll(struct vq_cluster *cluster, uint32_t id, bool vote)
{
    struct vq_request request = {
        .type = VOTEQUORUM_POLL, .name = "D", .value = vote, .ring_id = cluster->nodes[id].ring_id};

    return vq_cluster_ask(cluster, id, &request);
}

enum cs_error vq_cluster_device(struct vq_cluster *cluster, uint32_t id, enum votequorum_request_type type,
                                uint32_t value)
{
    struct vq_request request = {.type = type, .name = "D", .allow = value};

    return vq_cluster_ask(cluster, id, &request);
}

const struct vq_info *vq_cluster_info(struct vq_cluster *cluster, uint32_t id, uint32_t about)
{
    struct vq_request request = {.type = VOTEQUORUM_GET_INFO, .node_id = about};

    vq_cluster_ask(cluster, id, &request);
    return &cluster->nodes[id].info;
}

uint64_t vq_cluster_key(const struct vq_cluster *cluster, uint32_t id, const char *name)
{
    const struct cmap_store *keys = &cluster->nodes[id].keys;
    uint64_t number = VQ_NO_KEY;

    if (!cmap_store_number(keys, name, CMAP_U8, &number))
        (void)cmap_store_number(keys, name, CMAP_U32, &number);
    return number;
}

uint32_t vq_cluster_quorate(const struct vq_cluster *cluster)
{
    uint32_t mask = 0;

    for (uint32_t id = 1; id <= cluster->count; id++)
        if (runs(cluster, id) && votequorum_is_quorate(cluster->nodes[id].machine))
            mask |= 1u << (id - 1);
    return mask;
}

const char *vq_cluster_told(struct vq_cluster *cluster, uint32_t id)
{
    static char text[VQ_TEXT_SIZE];

    memcpy(text, cluster->nodes[id].text, sizeof(text));
    cluster->nodes[id].text[0] = '\0';
    return text;
}
