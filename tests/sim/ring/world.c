/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/ring/world.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/sim/mutations/mutations.h"
#include "tests/unit/core/support/ring_settings.h"

#define ANSWERS_PERMILLE 800 /* how often a client answers its own message at once */

enum message_stream { MESSAGE_OF_SYNC, MESSAGE_OF_APPLICATION };

/* The header of a test message. The remaining bytes are derived from it. */
struct content {
    struct check_message message;
    struct totem_ring_id ring; /* only for MESSAGE_OF_SYNC */
};

static void mix(struct ring_world *world, uint64_t value)
{
    world->hash = (world->hash ^ value) * UINT64_C(0x100000001b3);
}

static void tell(const struct ring_world *world, const struct ring_node *node, const char *what,
                 const char *text)
{
    if (world->verbose)
        printf("%12.3f  %u  %s %s\n", (double)world->now_us / 1000, node->id, what, text);
}

/* ---- what will happen ---------------------------------------------------------------------------------- */

static bool earlier(const struct ring_occurrence *a, const struct ring_occurrence *b)
{
    return a->at_us != b->at_us ? a->at_us < b->at_us : a->order < b->order;
}

static inline void plan(struct ring_world *world, struct ring_occurrence added)
{
    size_t i = world->heap_count++;

    if (world->heap_count > world->heap_capacity) {
        world->heap_capacity = world->heap_capacity > 0 ? 2 * world->heap_capacity : 1024;
        world->heap = realloc(world->heap, world->heap_capacity * sizeof(world->heap[0]));
        assert(world->heap != NULL);
    }
    added.order = world->next_order++;
    for (; i > 0 && earlier(&added, &world->heap[(i - 1) / 2]); i = (i - 1) / 2)
        world->heap[i] = world->heap[(i - 1) / 2];
    world->heap[i] = added;
}

static struct ring_occurrence take(struct ring_world *world)
{
    struct ring_occurrence first = world->heap[0];
    struct ring_occurrence last = world->heap[--world->heap_count];
    size_t i = 0;

    for (size_t child = 1; child < world->heap_count; child = 2 * i + 1) {
        if (child + 1 < world->heap_count && earlier(&world->heap[child + 1], &world->heap[child]))
            child++;
        if (!earlier(&world->heap[child], &last))
            break;
        world->heap[i] = world->heap[child];
        i = child;
    }
    if (world->heap_count > 0)
        world->heap[i] = last;
    return first;
}

void ring_world_plan(struct ring_world *world, uint64_t at_us, int kind, uint32_t node)
{
    plan(world, (struct ring_occurrence){.at_us = at_us, .kind = kind, .node = node});
}

/* ---- the network --------------------------------------------------------------------------------------- */

static struct datagram *new_datagram(size_t size)
{
    struct datagram *datagram = datagram_new(size);

    return datagram;
}

static void put_on_wire(struct ring_world *world, uint32_t to, struct datagram *datagram)
{
    uint64_t delay_us = prng_between(&world->prng, 40, 160 + world->jitter_us);

    if (prng_chance(&world->prng, world->late_permille))
        delay_us += prng_below(&world->prng, prng_chance(&world->prng, 100) ? 400000 : 4000);
    plan(world, (struct ring_occurrence){
                    .at_us = world->now_us + delay_us, .datagram = datagram_ref(datagram), .node = to});
}

static void send_to(struct ring_world *world, uint32_t from, uint32_t to, struct datagram *datagram)
{
    if (world->narrow[from][to] && datagram->size > RING_NARROW_SIZE)
        return;
    if (world->blocked[from][to] || world->now_us < world->up_at_us[from][to] ||
        prng_chance(&world->prng, world->loss_permille))
        return;
    put_on_wire(world, to, datagram);
    if (prng_chance(&world->prng, world->duplicate_permille))
        put_on_wire(world, to, datagram);
}

void ring_world_forge(struct ring_world *world, uint32_t to, const struct totem_message *message)
{
    struct datagram *datagram = new_datagram(totem_encoded_size(message));

    totem_encode(datagram->bytes, message);
    put_on_wire(world, to, datagram);
    datagram_unref(datagram);
}

/* Shows a JOIN in the timeline unless it repeats the node's previous one. Failed nodes are in brackets. */
static void tell_join(const struct ring_world *world, struct ring_node *node, const struct datagram *datagram)
{
    static struct totem_message message;
    const struct totem_join *join = &message.u.join;
    struct totem_nodes failed;
    char text[sizeof(node->last_join)];
    int used;

    if (totem_decode(datagram->bytes, datagram->size, &message) != TOTEM_WIRE_OK ||
        message.header.type != TOTEM_JOIN)
        return;
    totem_nodes_assign(&failed, join->failed, join->failed_count);
    used = snprintf(text, sizeof(text), "JOIN after %llu:", (unsigned long long)join->ring_seq);
    for (uint32_t i = 0; i < join->proc_count; i++)
        used += snprintf(text + used, sizeof(text) - (size_t)used,
                         totem_nodes_has(&failed, join->proc[i]) ? " [%u]" : " %u", join->proc[i]);
    if (strcmp(text, node->last_join) != 0)
        tell(world, node, "->", text);
    memcpy(node->last_join, text, sizeof(text));
}

/* Sends a datagram to its receivers, which all share one copy of it. */
static void send_datagram(struct ring_world *world, uint32_t from, const struct totem_action *action)
{
    struct datagram *datagram = new_datagram(action->size);

    assert(action->size <= world->settings.netmtu && action->node_id != from);
    memcpy(datagram->bytes, action->bytes, action->size);
    if (world->verbose)
        tell_join(world, &world->nodes[from], datagram);
    for (uint32_t to = 1; to <= world->node_count; to++) {
        if (to != from && (action->node_id == 0 || action->node_id == to))
            send_to(world, from, to, datagram);
    }
    datagram_unref(datagram);
}

/* ---- one node ------------------------------------------------------------------------------------------ */

/* Returns the bytes that follow `content` in its message. */
static const uint8_t *filling_of(const struct content *content)
{
    static uint8_t counting[TOTEM_MESSAGE_MAX + UINT8_MAX];

    if (counting[1] == 0) {
        for (size_t i = 0; i < sizeof(counting); i++)
            counting[i] = (uint8_t)i;
    }
    return &counting[(uint8_t)(content->message.number * 31 + content->message.sender * 7)];
}

static void on_deliver(struct ring_world *world, struct ring_node *node, const struct totem_action *action)
{
    struct content content;

    if (action->size < sizeof(content)) {
        check_fail(&world->check, "node %u delivers a message of %zu bytes", node->id, action->size);
        return;
    }
    memcpy(&content, action->bytes, sizeof(content));
    if (content.message.size != action->size || content.message.sender != action->node_id) {
        check_fail(&world->check, "node %u delivers a damaged message", node->id);
        return;
    }
    if (memcmp(action->bytes + sizeof(content), filling_of(&content), action->size - sizeof(content)) != 0) {
        check_fail(&world->check, "node %u delivers a message with other bytes than were sent", node->id);
        return;
    }
    if (world->verbose)
        printf("%12.3f  %u  <- %u:%u of %zu bytes\n", (double)world->now_us / 1000, node->id,
               content.message.sender, content.message.number, action->size);
    mix(world, node->id * 1000003 + content.message.sender * 101 + content.message.number);
    check_delivered(&world->check, node->log, content.message);
    if (content.message.stream == MESSAGE_OF_SYNC && totem_ring_equal(&content.ring, &node->sync_ring)) {
        node->sync_missing &= ~(UINT32_C(1) << content.message.sender);
        node->synced_due = node->sync_missing == 0;
    }
    if (content.message.stream == MESSAGE_OF_APPLICATION && action->node_id == node->id)
        node->answer_due = prng_chance(&world->prng, ANSWERS_PERMILLE);
}

static void on_change(struct ring_world *world, struct ring_node *node, const struct totem_action *change)
{
    char text[128];
    int used;

    check_changed(&world->check, node->log, change);
    mix(world, change->ring.seq * 2 + change->kind);
    node->synchronised = false;
    node->synced_due = false;
    node->sync_ring = change->ring;
    node->sync_missing = 0;
    node->sync_message_due = change->kind == TOTEM_REGULAR;
    used = snprintf(text, sizeof(text),
                    "%s %u.%llu:", change->kind == TOTEM_REGULAR ? "regular" : "transitional",
                    change->ring.rep, (unsigned long long)change->ring.seq);
    for (uint32_t i = 0; i < change->member_count; i++) {
        node->sync_missing |= UINT32_C(1) << change->members[i];
        used += snprintf(text + used, sizeof(text) - (size_t)used, " %u", change->members[i]);
    }
    if (change->kind == TOTEM_TRANSITIONAL)
        node->sync_ring = (struct totem_ring_id){0, 0};
    tell(world, node, "==", text);
    if (change->kind == TOTEM_REGULAR && (world->healthy >> node->id & 1) != 0 &&
        change->member_count <= world->node_count / 2)
        check_fail(&world->check, "QUORUM: healthy node %u is in a ring of %u of %u nodes", node->id,
                   change->member_count, world->node_count);
}

/* Returns when the node next acts by itself: for a timer, or for datagrams that arrived during a pause. */
static uint64_t node_due_us(const struct ring_world *world, const struct ring_node *node)
{
    uint64_t due_us = node->delay_end_us < node->timer_us ? node->delay_end_us : node->timer_us;

    if (node->totem == NULL)
        return UINT64_MAX;
    if (node->inbox.count > 0 || due_us < node->stopped_until_us)
        due_us = node->stopped_until_us;
    return due_us < world->now_us ? world->now_us : due_us;
}

/* Updates the node's timer, and the world's earliest deadline. */
static void reschedule(struct ring_world *world, struct ring_node *node)
{
    const uint64_t deadline_ms = totem_deadline_ms(node->totem);

    node->timer_us = deadline_ms == TOTEM_NEVER ? UINT64_MAX : deadline_ms * 1000;
    if (node_due_us(world, node) < world->quiet_until_us)
        world->quiet_until_us = node_due_us(world, node);
}

static enum q_err step(struct ring_world *world, struct ring_node *node, struct totem_event *event)
{
    const int mutation = mutation_active;
    enum q_err result;

    event->now_ms = world->now_us / 1000;
    event->random = (uint32_t)prng_next(&world->prng);
    totem_actions_reset(&world->actions);
    if ((world->upstream >> node->id & 1) != 0)
        mutation_active = MODEL_OF_UPSTREAM;
    result = totem_step(node->totem, event, &world->actions);
    mutation_active = mutation;
    totem_check(node->totem);
    for (size_t i = 0; i < world->actions.list.count; i++) {
        const struct totem_action *action = actions_at(&world->actions.list, i);

        mix(world, (uint64_t)action->type << 32 ^ action->size);
        switch (action->type) {
        case TOTEM_ACT_SEND:
            send_datagram(world, node->id, action);
            break;
        case TOTEM_ACT_DELIVER:
            on_deliver(world, node, action);
            break;
        case TOTEM_ACT_CHANGE:
            on_change(world, node, action);
            break;
        case TOTEM_ACT_PERSIST:
            if (action->ring_seq <= node->persisted_seq)
                check_fail(&world->check, "RING: node %u persists %llu after %llu", node->id,
                           (unsigned long long)action->ring_seq, (unsigned long long)node->persisted_seq);
            node->persisted_seq = action->ring_seq;
            break;
        case TOTEM_ACT_DELAY:
            /* Timers of a busy machine are late, at times very late. */
            node->delay_end_us = world->now_us + action->us;
            if (prng_chance(&world->prng, 100))
                node->delay_end_us +=
                    prng_below(&world->prng, prng_chance(&world->prng, 100) ? 400000 : 3000);
            break;
        case TOTEM_ACT_DRAIN:
            datagram_queue_clear(&node->inbox);
            break;
        case TOTEM_ACT_NOTE:
            tell(world, node, "--", actions_text(&world->actions.list, action->text));
            break;
        }
    }
    reschedule(world, node);
    return result;
}

static bool send_message(struct ring_world *world, struct ring_node *node, enum message_stream stream,
                         size_t size)
{
    struct content content = {.message = {node->id, node->incarnation, stream, node->number, (uint32_t)size}};
    const struct totem_part parts[] = {{(const uint8_t *)&content, sizeof(content)},
                                       {filling_of(&content), size - sizeof(content)}};
    struct totem_event event = {.type = TOTEM_EV_MESSAGE, .u.message = {parts, 2}};

    assert(size >= sizeof(content) && size <= TOTEM_MESSAGE_MAX);
    if (stream == MESSAGE_OF_SYNC)
        content.ring = node->sync_ring;
    if (!totem_has_room(node->totem, size))
        return false;
    node->number++;
    check_sent(node->log, content.message);
    if (step(world, node, &event) != Q_OK)
        check_fail(&world->check, "node %u had room and refuses a message", node->id);
    return true;
}

/* Acts as the node's services until nothing is due. Each step can make more work due. */
static void services(struct ring_world *world, struct ring_node *node)
{
    struct totem_event synced = {.type = TOTEM_EV_SYNCED};

    while (node->sync_message_due || node->synced_due || (node->answer_due && node->synchronised)) {
        if (node->sync_message_due) {
            node->sync_message_due = false;
            if (!send_message(world, node, MESSAGE_OF_SYNC, prng_chance(&world->prng, 300) ? 2500 : 60))
                check_fail(&world->check, "node %u has no room for its synchronisation", node->id);
        } else if (node->synced_due) {
            node->synced_due = false;
            node->synchronised = true;
            step(world, node, &synced);
        } else {
            node->answer_due = false;
            (void)send_message(world, node, MESSAGE_OF_APPLICATION, 60);
        }
    }
}

static void act(struct ring_world *world, struct ring_node *node, struct totem_event *event)
{
    step(world, node, event);
    services(world, node);
}

void ring_world_boot(struct ring_world *world, uint32_t id)
{
    struct ring_node *node = &world->nodes[id];
    struct totem_event event = {.type = TOTEM_EV_START, .u.ring_seq = node->persisted_seq};

    if (node->totem != NULL)
        return;
    if (node->incarnation == 0)
        event.u.ring_seq = node->damaged_seq;
    node->incarnation++;
    node->number = 1;
    node->stopped_until_us = 0;
    node->delay_end_us = UINT64_MAX;
    node->totem = totem_new(&world->settings, id);
    node->log = check_new_log(&world->check, id, node->incarnation);
    node->synchronised = node->sync_message_due = node->synced_due = node->answer_due = false;
    tell(world, node, "**", "starts");
    act(world, node, &event);
}

void ring_world_crash(struct ring_world *world, uint32_t id)
{
    struct ring_node *node = &world->nodes[id];

    if (node->totem == NULL)
        return;
    tell(world, node, "**", "dies");
    totem_free(node->totem);
    node->totem = NULL;
    node->log->died = true;
    node->synchronised = false;
    datagram_queue_clear(&node->inbox);
}

void ring_world_leave(struct ring_world *world, uint32_t id)
{
    struct totem_event event = {.type = TOTEM_EV_LEAVE};

    if (world->nodes[id].totem == NULL)
        return;
    act(world, &world->nodes[id], &event);
    ring_world_crash(world, id);
}

void ring_world_pause(struct ring_world *world, uint32_t id, uint64_t for_us)
{
    struct ring_node *node = &world->nodes[id];

    tell(world, node, "**", "stands still");
    if (node->stopped_until_us < world->now_us + for_us)
        node->stopped_until_us = world->now_us + for_us;
}

void ring_world_reachable(struct ring_world *world, uint32_t id)
{
    act(world, &world->nodes[id], &(struct totem_event){.type = TOTEM_EV_REACHABLE});
}

void ring_world_send(struct ring_world *world, uint32_t id, size_t size)
{
    struct ring_node *node = &world->nodes[id];

    if (node->totem == NULL || !node->synchronised || node->stopped_until_us > world->now_us)
        return;
    (void)send_message(world, node, MESSAGE_OF_APPLICATION, size);
    services(world, node);
}

bool ring_world_whole(const struct ring_world *world)
{
    struct totem_ring_id ring = {0, 0};

    for (uint32_t id = 1; id <= world->node_count; id++) {
        const struct ring_node *node = &world->nodes[id];
        struct totem_status status;

        if (node->totem == NULL)
            return false;
        totem_get_status(node->totem, &status);
        if (status.state != TOTEM_OPERATIONAL || status.members->count != world->node_count ||
            status.synchronising || !node->synchronised || (id > 1 && !totem_ring_equal(&status.ring, &ring)))
            return false;
        ring = status.ring;
    }
    return true;
}

/* ---- time ---------------------------------------------------------------------------------------------- */

static void receive(struct ring_world *world, struct ring_node *node, struct datagram *datagram)
{
    struct totem_event event = {.type = TOTEM_EV_DATAGRAM, .u.datagram = {datagram->bytes, datagram->size}};

    act(world, node, &event);
    datagram_unref(datagram);
}

static void arrive(struct ring_world *world, struct ring_node *node, struct datagram *datagram)
{
    if (node->totem == NULL) {
        datagram_unref(datagram);
    } else if (node->stopped_until_us > world->now_us || node->inbox.count > 0) {
        datagram_queue_push(&node->inbox, datagram);
        reschedule(world, node);
    } else {
        receive(world, node, datagram);
    }
}

/* Handles one due timer or waiting datagram. If several are due, as after a pause, the choice is random. */
static void run_node(struct ring_world *world, struct ring_node *node)
{
    bool has_datagram = node->inbox.count > 0;
    bool timer_due = node->timer_us <= world->now_us;
    bool delay_due = node->delay_end_us <= world->now_us;

    if (delay_due && !((timer_due || has_datagram) && prng_chance(&world->prng, 500))) {
        struct totem_event event = {.type = TOTEM_EV_DELAY_ENDED};

        node->delay_end_us = UINT64_MAX;
        act(world, node, &event);
    } else if (has_datagram && !(timer_due && prng_chance(&world->prng, 500))) {
        receive(world, node, datagram_queue_pop(&node->inbox));
    } else {
        struct totem_event event = {.type = TOTEM_EV_TIME};

        act(world, node, &event);
    }
}

/*
 * Returns the node that is due first, and leaves its due time in world->quiet_until_us. Returns NULL if no
 * node is due before `before_us`.
 */
static struct ring_node *first_due(struct ring_world *world, uint64_t before_us)
{
    struct ring_node *first = NULL;

    if (before_us <= world->quiet_until_us)
        return NULL;
    world->quiet_until_us = UINT64_MAX;
    for (uint32_t id = 1; id <= world->node_count; id++) {
        uint64_t due_us = node_due_us(world, &world->nodes[id]);

        if (due_us < world->quiet_until_us) {
            world->quiet_until_us = due_us;
            first = &world->nodes[id];
        }
    }
    return world->quiet_until_us < before_us ? first : NULL;
}

bool ring_world_run(struct ring_world *world, uint64_t until_us, struct ring_occurrence *out)
{
    world->quiet_until_us = 0; /* the caller may have ended a pause */
    while (world->check.failure[0] == '\0') {
        uint64_t next_us = world->heap_count > 0 ? world->heap[0].at_us : UINT64_MAX;
        struct ring_node *first = first_due(world, next_us);

        if (first != NULL)
            next_us = world->quiet_until_us;
        if (next_us > until_us)
            break;
        world->now_us = next_us > world->now_us ? next_us : world->now_us;
        if (first != NULL) {
            run_node(world, first);
            continue;
        }
        *out = take(world);
        if (out->datagram == NULL)
            return true;
        arrive(world, &world->nodes[out->node], out->datagram);
    }
    world->now_us = until_us > world->now_us ? until_us : world->now_us;
    return false;
}

/* ---- life ---------------------------------------------------------------------------------------------- */

void ring_world_init(struct ring_world *world, uint64_t seed, uint32_t node_count, bool verbose)
{
    *world = (struct ring_world){.node_count = node_count, .verbose = verbose, .hash = 1};
    assert(node_count <= CHECK_NODES_MAX);
    prng_seed(&world->prng, seed);
    world->settings = ring_settings(1000);
    world->now_us = 1000000;
    for (uint32_t id = 1; id <= node_count; id++)
        world->nodes[id].id = id;
    totem_actions_init(&world->actions);
    check_init(&world->check);
}

void ring_world_fini(struct ring_world *world)
{
    for (uint32_t id = 1; id <= world->node_count; id++) {
        if (world->nodes[id].totem != NULL)
            totem_free(world->nodes[id].totem);
        datagram_queue_fini(&world->nodes[id].inbox);
    }
    for (size_t i = 0; i < world->heap_count; i++)
        datagram_unref(world->heap[i].datagram);
    free(world->heap);
    totem_actions_fini(&world->actions);
    check_fini(&world->check);
}
