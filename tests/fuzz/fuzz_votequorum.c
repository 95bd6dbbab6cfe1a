/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes votequorum with misbehaving peers, clients and configurations. After every step, votequorum_check
 * asserts the internal invariants, and this file checks that:
 *   - each synchronisation step and each request is answered once (a registration may be answered later);
 *   - peers can decode what is sent, and answers and events have the length that they state;
 *   - deadlines advance;
 *   - no device vote is reported unless the last poll cast it, whatever arrives from the ring.
 * Every input runs twice and must produce identical actions. It is a sequence of events, each one byte
 * followed by its data.
 */
#include <assert.h>
#include <string.h>

#include "core/services/votequorum/wire.h"
#include "tests/unit/core/support/votequorum_request.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define OWN 3
#define NODES 8

struct input {
    const uint8_t *bytes;
    size_t size;
};

struct world {
    struct votequorum *machine;
    struct quorum *quorum;
    struct cmap_store keys;
    struct cmap_changes changes;
    struct outbox out;
    struct votequorum_config config;
    struct votequorum_config_node nodes[NODES];
    uint64_t now_ms;
    struct totem_ring_id ring_id;
    uint8_t members; /* bit i - 1: node i */
    bool synchronising;
    bool has_turn; /* SERVICE_EV_SYNC_PROCESS has not been answered yet */
    bool votes;    /* the device's last accepted poll has cast its vote */
    unsigned answers;
    enum cs_error error; /* the error code of the latest answer */
    uint64_t hash;       /* a hash of all output */
};

static uint8_t take(struct input *input)
{
    if (input->size == 0)
        return 0;
    input->size--;
    return *input->bytes++;
}

/* Takes a number from the input: usually 0 to 9, and sometimes close to UINT32_MAX. */
static uint32_t take_number(struct input *input)
{
    uint8_t byte = take(input);

    return byte < 250 ? byte % 10 : UINT32_MAX - (255u - byte);
}

static const char *take_name(struct input *input)
{
    static const char *const names[] = {"D", "E", "", "Qdevice"};

    return names[take(input) % 4];
}

/* ---- checking the output ---- */

static void mix(struct world *world, const void *bytes, size_t size)
{
    const uint8_t *at = bytes;

    for (size_t i = 0; i < size; i++)
        world->hash = (world->hash ^ at[i]) * UINT64_C(1099511628211);
}

static void mix_number(struct world *world, uint64_t number)
{
    mix(world, &number, sizeof(number));
}

static void check_sent(const struct world *world, const uint8_t *bytes, size_t size)
{
    struct votequorum_message message;

    assert(votequorum_message_decode(bytes, size, TOTEM_LITTLE_ENDIAN, &message) == Q_OK);
    if (message.type == VOTEQUORUM_NODE_INFO && message.u.node_info.node_id != 0) {
        assert(message.u.node_info.node_id == OWN);
        assert(((message.u.node_info.flags & VOTEQUORUM_FLAG_DEVICE_CAST_VOTE) != 0) <= world->votes);
    }
}

static void check_item(struct world *world, const struct outbox_item *item)
{
    const uint8_t *bytes = outbox_head_of(&world->out, item);

    mix_number(world, item->type);
    mix_number(world, item->conn ^ item->number);
    mix_number(world, (uint64_t)item->task << 1 | item->for_this_ring);
    mix(world, bytes, item->head_size);
    if (item->type == OUTBOX_MULTICAST)
        check_sent(world, bytes, item->head_size);
    if (item->type == OUTBOX_ANSWER || item->type == OUTBOX_EVENT)
        assert(ipc_get_u32(bytes, 8) == item->head_size);
    if (item->type == OUTBOX_ANSWER) {
        world->answers++;
        world->error = (enum cs_error)ipc_get_u32(bytes, 16);
    }
    if (item->type == OUTBOX_SYNC_DONE) {
        assert(world->has_turn);
        world->has_turn = false;
    }
}

/* Checks and clears the outbox of the last call. */
static void check(struct world *world)
{
    world->answers = 0;
    for (size_t i = 0; i < world->out.list.count; i++)
        check_item(world, outbox_at(&world->out, i));
    outbox_reset(&world->out);
    votequorum_check(world->machine);
    assert(world->synchronising || quorum_is_quorate(world->quorum) == votequorum_is_quorate(world->machine));
    mix_number(world, votequorum_deadline_ms(world->machine));
}

static void step(struct world *world, struct service_event *event)
{
    event->now_ms = world->now_ms;
    votequorum_step(world->machine, event, &world->out);
    check(world);
}

static void step_plain(struct world *world, enum service_event_type type)
{
    struct service_event event = {.type = type};

    step(world, &event);
}

/* ---- what happens -------------------------------------------------------------------------------------- */

static void read_config(struct world *world, struct input *input)
{
    static const char *const lists[] = {NULL, "lowest", "highest", "1 2 3", "3", "x"};
    struct votequorum_config *config = &world->config;
    uint8_t bits = take(input);
    uint8_t more = take(input);

    votequorum_config_default(config);
    config->node_id = OWN;
    config->nodes = world->nodes;
    config->node_count = more % (NODES + 1);
    for (uint32_t i = 0; i < NODES; i++)
        world->nodes[i] = (struct votequorum_config_node){i + 1, (bits & 1) != 0 ? take_number(input) : 1};
    config->expected_votes = (bits & 2) != 0 ? take_number(input) : 0;
    config->two_node = (bits & 4) != 0;
    config->has_wait_for_all = (bits & 8) != 0;
    config->wait_for_all = (bits & 16) != 0;
    config->last_man_standing = (bits & 32) != 0;
    config->auto_tie_breaker = (bits & 64) != 0;
    config->auto_tie_breaker_node = lists[more / 16 % 6];
    config->allow_downscale = (bits & 128) != 0;
    config->has_device = (take(input) & 1) != 0;
    config->has_device_votes = (take(input) & 1) != 0;
    config->device_votes = take_number(input);
}

/* Starts the synchronisation of a new ring, with this node and others that the input selects. */
static void begin(struct world *world, struct input *input)
{
    uint32_t ids[NODES];
    struct node_set members = {ids, 0};
    struct service_event event = {.type = SERVICE_EV_SYNC_INIT, .u.init = {{0, 0}, &members, &members}};

    world->members = take(input) | 1 << (OWN - 1);
    world->ring_id.rep = take(input) % NODES + 1;
    world->ring_id.seq++;
    world->synchronising = true;
    world->has_turn = false;
    for (uint32_t id = 1; id <= NODES; id++)
        if ((world->members >> (id - 1) & 1) != 0)
            ids[members.count++] = id;
    event.u.init.ring_id = world->ring_id;
    step(world, &event);
}

static void go_on_with_sync(struct world *world, struct input *input)
{
    uint8_t what = take(input) % 4;

    if (what == 0 || !world->synchronising) {
        begin(world, input);
    } else if (what == 1) {
        world->has_turn = false;
        step_plain(world, SERVICE_EV_SYNC_ABORT);
        begin(world, input);
    } else if (!world->has_turn) {
        world->has_turn = true;
        step_plain(world, SERVICE_EV_SYNC_PROCESS);
        if (!world->has_turn) {
            world->synchronising = false;
            step_plain(world, SERVICE_EV_SYNC_ACTIVATE);
        }
    }
}

/* Activates the ring if the last step has completed a synchronisation that was waiting for the device. */
static void activate_if_passed(struct world *world, bool had_turn)
{
    if (!had_turn || world->has_turn || !world->synchronising)
        return;
    world->synchronising = false;
    step_plain(world, SERVICE_EV_SYNC_ACTIVATE);
}

static void make_message(struct input *input, uint32_t sender, struct votequorum_message *message)
{
    memset(message, 0, sizeof(*message));
    message->type = (enum votequorum_message_type)(take(input) % 4);
    switch (message->type) {
    case VOTEQUORUM_NODE_INFO:
        message->u.node_info.node_id = take(input) % 4 == 0 ? take(input) % 10 : sender;
        message->u.node_info.votes = take_number(input);
        message->u.node_info.expected_votes = take_number(input);
        message->u.node_info.flags = take(input);
        break;
    case VOTEQUORUM_ANNOUNCEMENT:
        message->u.announcement.what = (enum votequorum_announcement)(1 + take(input) % 3);
        message->u.announcement.node_id = take(input) % 10;
        message->u.announcement.value = take_number(input);
        break;
    case VOTEQUORUM_DEVICE_REGISTRATION:
        message->u.registration.registers = (take(input) & 1) != 0;
        strcpy(message->u.registration.name, (take(input) & 1) != 0 ? "D" : "E");
        break;
    case VOTEQUORUM_DEVICE_RENAME:
        strcpy(message->u.rename.old_name, (take(input) & 1) != 0 ? "D" : "E");
        strcpy(message->u.rename.new_name, (take(input) & 1) != 0 ? "D" : "E");
        break;
    }
}

static void deliver(struct world *world, struct input *input)
{
    uint8_t bytes[VOTEQUORUM_MESSAGE_SIZE_MAX];
    uint32_t sender = take(input) % 10;
    enum totem_order order = (take(input) & 1) != 0 ? TOTEM_BIG_ENDIAN : TOTEM_LITTLE_ENDIAN;
    struct service_event event = {.type = SERVICE_EV_DELIVERED, .u.delivered = {sender, order, bytes, 0}};
    struct votequorum_message message;

    make_message(input, sender, &message);
    event.u.delivered.size = votequorum_message_encode(&message, order, bytes);
    if (take(input) == 255)
        event.u.delivered.size /= 2;
    step(world, &event);
}

/* Returns whether the request is one whose answer may come later. */
static bool is_answered_later(const struct vq_request *request)
{
    return request->type == VOTEQUORUM_REGISTER;
}

static void ask(struct world *world, struct input *input)
{
    struct vq_request request = {.type = (enum votequorum_request_type)(take(input) % 10)};
    uint8_t bytes[VQ_REQUEST_SIZE_MAX];
    struct service_event event = {.type = SERVICE_EV_REQUEST, .u.client = {.bytes = bytes}};
    uint8_t bits = take(input);
    bool had_turn = world->has_turn;
    bool voted;

    event.u.client.conn = 1 + (bits & 3);
    event.u.client.can_send = (bits & 4) == 0;
    request.value = (bits & 8) != 0;
    request.node_id = take(input) % 10;
    request.votes = take_number(input);
    request.flags = bits >> 4;
    request.name = take_name(input);
    request.new_name = take_name(input);
    request.allow = bits >> 6;
    request.ring_id = world->ring_id;
    if ((bits & 32) != 0)
        request.ring_id.seq--;
    event.u.client.size = vq_request_encode(&request, bytes);
    voted = world->votes;
    if (request.type == VOTEQUORUM_POLL)
        world->votes = voted || request.value; /* allow either vote during the step */
    step(world, &event);
    if (request.type == VOTEQUORUM_POLL)
        world->votes = world->error == CS_ERROR_OK ? request.value : voted;
    assert(world->answers == 1 || (world->answers == 0 && is_answered_later(&request)));
    activate_if_passed(world, had_turn);
}

static void pass_time(struct world *world, struct input *input)
{
    uint64_t deadline_ms = votequorum_deadline_ms(world->machine);
    bool had_turn = world->has_turn;

    if ((take(input) & 1) != 0 && deadline_ms != SERVICE_NEVER && deadline_ms > world->now_ms)
        world->now_ms = deadline_ms;
    else
        world->now_ms += take(input) * 100u;
    step_plain(world, SERVICE_EV_TIME);
    assert(votequorum_deadline_ms(world->machine) > world->now_ms);
    activate_if_passed(world, had_turn);
}

static void happen(struct world *world, struct input *input)
{
    struct service_event event = {.type = SERVICE_EV_GONE};

    switch (take(input) % 16) {
    case 0:
        read_config(world, input);
        votequorum_configure(world->machine, &world->config, &world->out);
        check(world);
        break;
    case 1:
        votequorum_cancel_wait(world->machine, &world->out);
        check(world);
        break;
    case 2:
        event.u.client.conn = 1 + take(input) % 4;
        step(world, &event);
        break;
    case 3:
        votequorum_shutdown(world->machine, &world->out);
        check(world);
        break;
    case 4:
    case 5:
        pass_time(world, input);
        break;
    case 6:
    case 7:
    case 8:
        go_on_with_sync(world, input);
        break;
    case 9:
    case 10:
    case 11:
    case 12:
        ask(world, input);
        break;
    default:
        deliver(world, input);
        break;
    }
}

/* Runs one input, and returns the hash of all output. */
static uint64_t run(struct input input)
{
    struct world world = {.now_ms = 1000, .ring_id = {OWN, 1}, .hash = UINT64_C(14695981039346656037)};

    cmap_store_init(&world.keys);
    cmap_changes_init(&world.changes);
    outbox_init(&world.out);
    world.quorum = quorum_new(true);
    world.machine = votequorum_new(
        TOTEM_LITTLE_ENDIAN, &(struct votequorum_surroundings){world.quorum, &world.keys, &world.changes});
    read_config(&world, &input);
    votequorum_configure(world.machine, &world.config, &world.out);
    if (outbox_at(&world.out, 0)->type != OUTBOX_TASK || outbox_at(&world.out, 0)->task != OUTBOX_DIE) {
        check(&world);
        while (input.size > 0)
            happen(&world, &input);
    }
    outbox_fini(&world.out);
    votequorum_free(world.machine);
    quorum_free(world.quorum);
    cmap_changes_fini(&world.changes);
    cmap_store_fini(&world.keys);
    return world.hash;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};

    if (size > 2048)
        return 0;
    assert(run(input) == run(input));
    return 0;
}
