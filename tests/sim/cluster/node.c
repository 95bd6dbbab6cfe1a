/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/node.h"

#include <string.h>

#include "tests/sim/cluster/attempts.h"
#include "tests/sim/cluster/core.h"
#include "tests/sim/cluster/core_stack.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/voter.h"
#include "tests/sim/mutations/mutations.h"

static void on_device_timer(void *owner);

void node_init(struct node *node)
{
    node->path_to_arbiter = node->path_to_device = true;
    node->config = cluster_all(node->cluster);
    timer_init(&node->device_timer, &node->world->schedule, on_device_timer, node);
    node->cluster->core->init(node);
    voter_init(node);
}

/* ---- what must wait ------------------------------------------------------------------------------------ */

bool node_frozen(const struct node *node, uint64_t *until_ms)
{
    *until_ms = node->resume_ms;
    return node->paused;
}

bool node_device_frozen(const struct node *node, uint64_t *until_ms)
{
    bool frozen = node->paused || (node->device != NULL && node->device_paused);

    *until_ms = node->paused ? node->resume_ms : 0;
    if (node->device != NULL && node->device_paused && node->device_resume_ms > *until_ms) {
        *until_ms = node->device_resume_ms;
    }
    return frozen;
}

/* ---- giving events to the device ----------------------------------------------------------------------- */

void node_give(struct node *node, struct device_event *event)
{
    uint64_t due_ms;

    if (node->device == NULL) {
        return;
    }
    event->now_ms = node_clock(node);
    node->ops->step(node->device, event);
    if (node->device == NULL) {
        return;
    }
    due_ms = node->ops->deadline_ms(node->device);
    timer_set(&node->device_timer, node->world->now_ms, node_clock_reaches(node, due_ms));
}

static void on_device_timer(void *owner)
{
    struct node *node = owner;
    struct device_event event = {.type = DEVICE_EV_TIME};
    uint64_t until_ms;

    if (node_device_frozen(node, &until_ms)) {
        timer_set(&node->device_timer, node->world->now_ms, until_ms);
        return;
    }
    node_give(node, &event);
}

bool node_deliverable(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    uint64_t until_ms;

    if (node->device == NULL || node->device_epoch != occurrence->a) {
        return false;
    }
    if (node_device_frozen(node, &until_ms)) {
        schedule_add(&node->world->schedule, until_ms, occurrence->fn, node, occurrence->a, occurrence->b,
                     occurrence->c);
        return false;
    }
    return true;
}

/* Delivers a new ring. `b` is representative << 32 | members, and `c` the ring's number. */
static void on_nodelist(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    struct device_event event = {.type = DEVICE_EV_NODELIST,
                                 .ring = {(uint32_t)(occurrence->b >> 32), occurrence->c},
                                 .members = (node_mask)occurrence->b};

    if (node_deliverable(occurrence)) {
        node_give(node, &event);
    }
}

/* Delivers a quorum notification. `b` is the members, and `c` says whether they are quorate. */
static void on_quorum(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    struct device_event event = {
        .type = DEVICE_EV_QUORUM, .members = (node_mask)occurrence->b, .quorate = occurrence->c != 0};

    if (node_deliverable(occurrence)) {
        node_give(node, &event);
    }
}

static void on_config(const struct occurrence *occurrence)
{
    struct device_event event = {.type = DEVICE_EV_CONFIG};

    if (node_deliverable(occurrence)) {
        node_give(occurrence->who, &event);
    }
}

/* Delivers the result `c` of the heuristics run with the number `b`. */
static void on_heuristics(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    struct device_event event = {.type = DEVICE_EV_HEURISTICS,
                                 .run = (uint32_t)occurrence->b,
                                 .heuristics = (enum wire_heuristics)occurrence->c};

    if (node_deliverable(occurrence)) {
        node_give(node, &event);
    }
}

/* Tells the agent that its voter has carried out the commands up to sequence number `b`. */
static void on_cast_done(const struct occurrence *occurrence)
{
    struct device_event event = {.type = DEVICE_EV_CAST_DONE, .sequence = occurrence->b};

    if (node_deliverable(occurrence)) {
        node_give(occurrence->who, &event);
    }
}

void node_on_cast_done(struct node *node, uint64_t sequence)
{
    if (node->device != NULL) {
        schedule_add(&node->world->schedule, node->world->now_ms + prng_below(&node->world->prng, 4),
                     on_cast_done, node, node->device_epoch, sequence, 0);
    }
}

void node_on_nodelist(struct node *node)
{
    voter_on_ring(node);
    node_device_on_nodelist(node, node->ring, node->members);
}

void node_device_on_nodelist(struct node *node, struct wire_ring_id ring, node_mask members)
{
    if (node->device != NULL) {
        schedule_add(&node->world->schedule, node->world->now_ms, on_nodelist, node, node->device_epoch,
                     (uint64_t)ring.node_id << 32 | members, ring.seq);
    }
}

void node_on_quorum(struct node *node)
{
    node_device_on_quorum(node, node->view.quorate);
}

void node_device_on_quorum(struct node *node, bool quorate)
{
    if (node->device != NULL) {
        schedule_add(&node->world->schedule, node->world->now_ms, on_quorum, node, node->device_epoch,
                     node->members, quorate);
    }
}

/* ---- the device's connection ---- */

static bool is_current(const struct conn *conn)
{
    return conn->node->device != NULL && conn->node->conn == conn;
}

static bool is_attempt(const struct conn *conn)
{
    for (size_t i = 0; i < conn->node->attempt_count; i++) {
        if (conn->node->attempts[i] == conn) {
            return true;
        }
    }
    return false;
}

void node_on_connected(struct conn *conn)
{
    struct device_event event = {.type = DEVICE_EV_CONNECTED, .number = conn->number};

    if (is_current(conn) || is_attempt(conn)) {
        node_give(conn->node, &event);
    }
}

void node_on_secured(struct conn *conn)
{
    struct device_event event = {.type = DEVICE_EV_SECURED};

    if (is_current(conn)) {
        node_give(conn->node, &event);
    }
}

void node_on_closed(struct conn *conn)
{
    struct device_event event = {.type = DEVICE_EV_CLOSED, .number = conn->number};

    if (is_current(conn)) {
        conn->node->conn = NULL;
        node_give(conn->node, &event);
    } else if (is_attempt(conn)) {
        (void)attempts_take(conn->node, conn->number);
        event.obstacle = OBSTACLE_PORT;
        node_give(conn->node, &event);
    }
}

static bool is_heard(const struct conn *conn)
{
    const struct node *node = conn->node;

    return is_current(conn) || (MUTATION(former_stream) && node->ops->ours && node->device != NULL &&
                                conn->device_epoch == node->device_epoch);
}

void node_on_bytes(struct conn *conn, const uint8_t *bytes, size_t size)
{
    struct node *node = conn->node;
    struct wire_message *message = &node->world->in;
    struct wire_frame_message frame;
    size_t room;

    while (size > 0 && is_heard(conn)) {
        size_t wanted = wire_framer_wanted(&conn->device_framer);
        uint8_t *into = wire_framer_room(&conn->device_framer, wanted < size ? wanted : size, &room);
        enum wire_frame got;

        room = room < size ? room : size;
        memcpy(into, bytes, room);
        wire_framer_fed(&conn->device_framer, room);
        bytes += room;
        size -= room;
        while (is_heard(conn) && (got = wire_framer_next(&conn->device_framer, &frame)) != WIRE_FRAME_MORE) {
            struct device_event event = {.type = DEVICE_EV_MESSAGE, .message = message};

            if (got != WIRE_FRAME_MESSAGE || !wire_decode(frame.bytes, frame.size, message)) {
                event.type = DEVICE_EV_UNREADABLE;
            }
            if (is_current(conn) || message->type == WIRE_VOTE_INFO) {
                node_give(node, &event);
            }
        }
    }
}

uint32_t device_run_heuristics(struct node *node, uint32_t timeout_ms)
{
    const struct cluster_settings *settings = &node->cluster->settings;
    enum wire_heuristics result = settings->heuristics_used ? node->heuristics : WIRE_HEURISTICS_UNDEFINED;
    uint32_t takes_ms = settings->heuristics_used ? prng_between(&node->world->prng, 0, 250) : 0;

    if (settings->heuristics_used && prng_chance(&node->world->prng, 10) && node->world->healed_ms == 0) {
        takes_ms = timeout_ms; /* a command that hangs, which is a fault */
        result = WIRE_HEURISTICS_FAIL;
    }
    node->heuristics_run++;
    schedule_add(&node->world->schedule, node->world->now_ms + takes_ms, on_heuristics, node,
                 node->device_epoch, node->heuristics_run, result);
    return node->heuristics_run;
}

/* ---- life and death ------------------------------------------------------------------------------------ */

static void on_device_start(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    struct world *world = node->world;
    struct device_event event = {.type = DEVICE_EV_START};
    uint64_t until_ms;

    if (!node->up || node->boot != occurrence->a || node->device != NULL || !node->device_wanted) {
        return;
    }
    if (node_frozen(node, &until_ms) || node->core_hangs || !node->first_ring ||
        !node->cluster->core->attach(node)) {
        schedule_add(&world->schedule, world->now_ms + 200, on_device_start, node, occurrence->a, 0, 0);
        return;
    }
    NOTE(world, node, "device starts (%s)", node->ops->name);
    node->device_epoch++;
    node->device = node->ops->create(node);
    node->device_paused = false;
    if (node->ops->ours) {
        voter_start(node);
    }
    node_give(node, &event);
    node->cluster->core->track(node);
}

void node_device_start(struct node *node, uint32_t delay_ms)
{
    node->device_wanted = true;
    schedule_add(&node->world->schedule, node->world->now_ms + delay_ms, on_device_start, node, node->boot, 0,
                 0);
}

static void destroy_device(struct node *node)
{
    if (node->device != NULL) {
        node->ops->destroy(node->device);
        node->device = NULL;
        node->cluster->core->detach(node);
        node->disk.rights = node->rights;
        node->rights = (struct rights){0};
        node->group = (struct group_member){0};
        node->device_stopping = false;
        node->device_paused = false;
        node->device_epoch++;
        timer_set(&node->device_timer, node->world->now_ms, SIM_NEVER);
    }
}

/* Retries a postponed stop of the device. `a` is node->device_epoch. */
static void on_device_stop(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (node->device != NULL && node->device_epoch == occurrence->a && !node->device_wanted) {
        node_device_stop(node);
    }
}

void node_device_stop(struct node *node)
{
    struct device_event event = {.type = DEVICE_EV_SHUTDOWN};
    uint64_t until_ms;

    node->device_wanted = false;
    if (node->device == NULL || node->device_stopping || node_device_frozen(node, &until_ms)) {
        return;
    }
    if (node->core_hangs || !node->cluster->core->has_told_ring(node)) {
        /* Postpone the stop, because the device's last poll would block, or would name an old ring. */
        schedule_add(&node->world->schedule, node->world->now_ms + 2, on_device_stop, node,
                     node->device_epoch, 0, 0);
        return;
    }
    NOTE(node->world, node, "device is stopped");
    node->device_stopping = node->group.joined || node->disk.storing.agreement.id != 0;
    node_give(node, &event);
    if (!node->device_stopping) {
        destroy_device(node);
        voter_end(node);
    }
}

/* Ends the process of an agent that has finished its shutdown. `a` is node->device_epoch. */
static void on_device_exit(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    bool is_wanted = node->device_wanted;

    if (!node_deliverable(occurrence)) {
        return;
    }
    if (node->core_hangs || node->ring_state == RING_DOWN) {
        node_device_kill(node);
    } else {
        device_close(node, false);
        device_unregister(node);
        destroy_device(node);
        voter_end(node);
    }
    if (is_wanted) {
        node_device_start(node, 300);
    }
}

void node_on_device_stopped(struct node *node)
{
    if (node->device_stopping) {
        schedule_add(&node->world->schedule, node->world->now_ms, on_device_exit, node, node->device_epoch, 0,
                     0);
    }
}

void node_device_kill(struct node *node)
{
    struct world *world = node->world;
    struct conn *conn = node->conn;

    node->device_wanted = false;
    if (node->device == NULL) {
        return;
    }
    NOTE(world, node, "device is killed");
    if (node->ops->ours) {
        destroy_device(node);
        voter_orphan(node);
    } else {
        node->tainted = node->view.cast;
        destroy_device(node);
    }
    if (conn != NULL) {
        node->conn = NULL;
        network_device_died(conn);
    }
    attempts_close_all(node);
}

/* Ends the device's pause. `a` is node->device_epoch, `b` node->boot, and `c` the end of the pause. */
static void on_device_resume(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (node->device != NULL && node->device_epoch == occurrence->a && node->boot == occurrence->b &&
        node->device_resume_ms == occurrence->c) {
        NOTE(node->world, node, "device goes on");
        node->device_paused = false;
    }
}

void node_device_pause(struct node *node, uint32_t duration_ms)
{
    struct world *world = node->world;

    if (node->device == NULL || node->device_paused) {
        return;
    }
    NOTE(world, node, "device stands still for %u ms", duration_ms);
    node->device_paused = true;
    node->device_resume_ms = world->now_ms + duration_ms;
    schedule_add(&world->schedule, node->device_resume_ms, on_device_resume, node, node->device_epoch,
                 node->boot, node->device_resume_ms);
    if (!node->ops->ours) { /* our voter keeps running, and withdraws the vote in time */
        node->tainted = node->view.cast;
    }
}

/* Carries out a postponed boot. `a` is node->boot. */
static void on_boot(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (node->boot == occurrence->a) {
        node_start(node);
    }
}

void node_start(struct node *node)
{
    if (node->up) {
        return;
    }
    if (node->world->now_ms < node->away_until_ms) {
        schedule_add(&node->world->schedule, node->away_until_ms, on_boot, node, node->boot, 0, 0);
        return;
    }
    NOTE(node->world, node, "boots");
    node->up = true;
    node->paused = false;
    node->boot++;
    node->config = node->cluster->config;
    node->tainted = false;
    node->cluster->core->boot(node);
    network_node_host_back(node);
    node->cluster->core->topology_changed(node->cluster);
    node_device_start(node, prng_between(&node->world->prng, 100, 1500));
}

void node_crash(struct node *node)
{
    if (!node->up) {
        return;
    }
    NOTE(node->world, node, "loses power");
    node->up = false;
    node->paused = node->core_hangs = node->device_polls = false;
    node->boot++;
    node->device_wanted = false;
    destroy_device(node);
    voter_on_crash(node);
    for (struct conn *conn = node->world->conns; conn != NULL; conn = conn->next) {
        if (conn->node == node && conn->device_open) {
            conn->device_open = false;
            conn->device_end_lost = true;
        }
    }
    node->conn = NULL;
    node->attempt_count = 0;
    node->tainted = false;
    node->away_until_ms = node->world->now_ms + node->cluster->settings.token_ms + 100;
    node->cluster->core->stop(node);
    node->cluster->core->topology_changed(node->cluster);
}

/* Ends the machine's pause. `b` is node->boot, and `c` the start of the pause. */
static void on_node_resume(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    struct device_event event = {.type = DEVICE_EV_TIME};
    uint64_t until_ms;

    if (!node->paused || node->boot != occurrence->b) {
        return;
    }
    NOTE(node->world, node, "the machine goes on");
    node->paused = false;
    node->cluster->core->resumed(node, occurrence->c);
    if (node->ops->ours) {
        voter_on_resume(node);
    }
    /* Everything that is due runs before anybody else sees this node. */
    node->cluster->core->resumed_later(node);
    if (node->device != NULL && !node_device_frozen(node, &until_ms)) {
        node_give(node, &event);
    }
    node->cluster->core->topology_changed(node->cluster);
}

void node_pause(struct node *node, uint32_t duration_ms)
{
    struct world *world = node->world;

    if (!node_responds(node)) {
        return;
    }
    NOTE(world, node, "the machine stands still for %u ms", duration_ms);
    node->paused = true;
    node->resume_ms = world->now_ms + duration_ms;
    if (!node->ops->ours) {
        node->tainted = node->view.cast;
    }
    schedule_add(&world->schedule, node->resume_ms, on_node_resume, node, 0, node->boot, world->now_ms);
    node->cluster->core->topology_changed(node->cluster);
}

/* ---- the core alone ------------------------------------------------------------------------------------ */

/*
 * The agent detects a hung core after five voters in a row got no answer, which takes HANG_SEEN_MS. The first
 * of them polls within HANG_POLL_MS.
 */
#define HANG_SEEN_MS 3100
#define HANG_POLL_MS 1000

/* Tells the agent whether the core hangs (`c`). `a` is node->device_epoch, and `b` node->core_hang. */
static void on_hang_told(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    struct device_event event = {.type = DEVICE_EV_CORE_HUNG, .hung = occurrence->c != 0};

    if (node->core_hang == occurrence->b && node->core_hangs == event.hung && node_deliverable(occurrence)) {
        node_give(node, &event);
    }
}

static void tell_hang(struct node *node, uint32_t after_ms)
{
    if (node->device != NULL && node->ops->ours) {
        schedule_add(&node->world->schedule, node->world->now_ms + after_ms, on_hang_told, node,
                     node->device_epoch, node->core_hang, node->core_hangs);
    }
}

static void answer_late_poll(struct node *node)
{
    if (node->device_polls) {
        node->device_polls = false;
        node->device_paused = node->device_paused && node->device_resume_ms != node->core_resume_ms;
        node->cluster->core->poll(node, node->late_cast, node->late_ring);
    }
}

/*
 * Ends the core's hang. The device's waiting poll is handled before or after the core's timers, at random.
 * `a` is node->core_hang, `b` node->boot, and `c` the start of the hang.
 */
static void on_core_resume(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    struct device_event event = {.type = DEVICE_EV_TIME};
    uint64_t until_ms;

    if (!node->core_hangs || node->core_hang != occurrence->a || node->boot != occurrence->b) {
        return;
    }
    NOTE(node->world, node, "its core goes on");
    node->core_hangs = false;
    if (prng_chance(&node->world->prng, 500)) {
        answer_late_poll(node);
    }
    node->cluster->core->resumed(node, occurrence->c);
    answer_late_poll(node);
    if (node->ops->ours) {
        voter_on_resume(node);
    }
    node->cluster->core->resumed_later(node);
    if (node->device != NULL && !node_device_frozen(node, &until_ms)) {
        node_give(node, &event);
    }
    tell_hang(node, prng_below(&node->world->prng, 5));
    node->cluster->core->topology_changed(node->cluster);
}

void node_core_hang(struct node *node, uint64_t duration_ms)
{
    struct world *world = node->world;

    if (!node_responds(node) || node->ring_state == RING_DOWN) {
        return;
    }
    NOTE(world, node, "its core hangs for %lld ms", (long long)duration_ms); /* -1: for good */
    node->core_hangs = true;
    node->core_hang++;
    node->core_resume_ms = duration_ms == SIM_NEVER ? SIM_NEVER : world->now_ms + duration_ms;
    if (duration_ms == SIM_NEVER) {
        core_stack_client_give_up(node);
    } else {
        schedule_add(&world->schedule, node->core_resume_ms, on_core_resume, node, node->core_hang,
                     node->boot, world->now_ms);
    }
    tell_hang(node, HANG_SEEN_MS + prng_below(&world->prng, HANG_POLL_MS));
    node->cluster->core->topology_changed(node->cluster);
}

#define REATTACH_MS 100

/* Lets the agent try to attach to a restarted core. `a` is node->device_epoch, and `b` node->boot. */
static void on_reattach(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    uint64_t until_ms;

    if (node->device == NULL || node->device_epoch != occurrence->a || node->boot != occurrence->b) {
        return;
    }
    if (node->first_ring && !node_device_frozen(node, &until_ms) && node->cluster->core->attach(node)) {
        NOTE(node->world, node, "device has found the core again");
        node->cluster->core->track(node);
        return;
    }
    schedule_add(&node->world->schedule, node->world->now_ms + REATTACH_MS, on_reattach, node, occurrence->a,
                 occurrence->b, 0);
}

/* Restarts a killed core. `a` is node->boot. */
static void on_core_back(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (!node->up || node->boot != occurrence->a || node->ring_state != RING_DOWN) {
        return;
    }
    if (node->paused) {
        schedule_add(&node->world->schedule, node->resume_ms, on_core_back, node, node->boot, 0, 0);
        return;
    }
    NOTE(node->world, node, "its core is started again");
    node->cluster->core->boot(node);
    node->cluster->core->topology_changed(node->cluster);
}

static void on_core_lost(const struct occurrence *occurrence)
{
    struct device_event event = {.type = DEVICE_EV_CORE_LOST};

    if (node_deliverable(occurrence)) {
        node_give(occurrence->who, &event);
    }
}

/*
 * Handles the exit of the node's core. Our agent waits for the core to return. Upstream's device exits too,
 * and is restarted.
 */
static void lose_core(struct node *node)
{
    const struct occurrence lost = {.fn = on_core_lost, .who = node, .a = node->device_epoch};
    uint64_t until_ms;

    if (node->device == NULL) {
        return;
    }
    if (node->ops->ours) {
        on_core_lost(&lost);
        schedule_add(&node->world->schedule, node->world->now_ms + REATTACH_MS, on_reattach, node,
                     node->device_epoch, node->boot, 0);
        return;
    }
    if (node->ops->ours || node_device_frozen(node, &until_ms)) {
        node_device_kill(node);
    } else {
        device_close(node, true);
        destroy_device(node);
    }
    node->tainted = false;
    node_device_start(node, prng_between(&node->world->prng, 100, 2000));
}

void node_core_kill(struct node *node, uint32_t away_ms)
{
    uint32_t least_ms = node->cluster->settings.token_ms + 100;

    if (!node_responds(node) || node->ring_state == RING_DOWN) {
        return;
    }
    NOTE(node->world, node, "its core is killed");
    node->cluster->core->stop(node);
    node->cluster->core->topology_changed(node->cluster);
    voter_on_core_lost(node);
    lose_core(node);
    schedule_add(&node->world->schedule, node->world->now_ms + (away_ms > least_ms ? away_ms : least_ms),
                 on_core_back, node, node->boot, 0, 0);
}

void node_set_config(struct node *node, node_mask config)
{
    char text[64];

    if (!node->up || node->config == config) {
        return;
    }
    NOTE(node->world, node, "reads configuration {%s}", mask_text(node->cluster, config, text));
    node->config = config;
    node->cluster->core->on_config(node);
    if (node->device != NULL) {
        schedule_add(&node->world->schedule, node->world->now_ms, on_config, node, node->device_epoch, 0, 0);
    }
}

void node_set_without_arbiter(struct node *node, uint32_t seconds)
{
    NOTE(node->world, node, "without_arbiter becomes %u", seconds);
    node->without_arbiter_s = seconds;
    if (node->device != NULL && node->ops->ours) {
        schedule_add(&node->world->schedule, node->world->now_ms, on_config, node, node->device_epoch, 0, 0);
    }
}

void node_set_heuristics(struct node *node, enum wire_heuristics result)
{
    if (node->heuristics != result) {
        NOTE(node->world, node, "heuristics would %s now", wire_heuristics_name(result));
        node->heuristics = result;
    }
}
