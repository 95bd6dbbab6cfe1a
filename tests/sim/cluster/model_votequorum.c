/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/model_votequorum.h"

#include "tests/sim/cluster/model_totem.h"
#include "tests/sim/cluster/node.h"

#define AGENT_RELAPSE_MS 100

uint32_t model_votequorum_device_votes(const struct node *node)
{
    return node->cluster->settings.algorithm == WIRE_ALGORITHM_FFSPLIT ? 1 : mask_count(node->config) - 1;
}

static uint32_t configured_expected(const struct node *node)
{
    uint32_t votes = mask_count(node->config);

    /* With quorum.device.votes set (ffsplit) the device is counted only once all nodes have been seen. */
    return node->cluster->settings.algorithm == WIRE_ALGORITHM_FFSPLIT ? votes : 2 * votes - 1;
}

static uint32_t total_votes(const struct node *node, bool cast)
{
    return mask_count(node->members) + (cast ? model_votequorum_device_votes(node) : 0);
}

static void recalculate(struct node *node, bool allow_decrease)
{
    struct model_core *model = &node->model;
    uint32_t all = mask_count(node->members) + model_votequorum_device_votes(node);
    uint32_t highest;
    uint32_t quorum;

    if (all > model->expected) {
        model->expected = all;
    }
    highest = model->expected;
    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        const struct node *other = &node->cluster->nodes[i];

        if ((node->members & node_bit(other)) && other->up && other->model.expected > highest) {
            highest = other->model.expected;
        }
    }
    quorum = (highest + 2) / 2;
    if (allow_decrease || quorum > node->view.quorum) {
        node->view.quorum = quorum;
    }
    node->view.quorate = total_votes(node, node->view.cast) >= node->view.quorum;
    node->cluster->dirty = true;
}

/*
 * Returns how long a relapse may last. Our agent repeats its poll as soon as it is told of the relapse. Any
 * other device may miss a poll, and then votequorum drops the vote.
 */
static uint32_t relapse_limit_ms(const struct node *node)
{
    if (node->ops->ours && node->device != NULL && !node->device_paused) {
        return AGENT_RELAPSE_MS;
    }
    return node->cluster->settings.timeout_ms;
}

/* Recounts the votes outside a synchronisation, and reports a change of quorum. */
static void refresh(struct node *node, bool allow_decrease)
{
    bool before = node->view.quorate;

    if (node->ring_state != RING_OPERATIONAL) {
        return;
    }
    recalculate(node, allow_decrease);
    /*
     * Our agent cannot see a relapse that does not make the node quorate, until a reload lowers the quorum.
     */
    if (node->view.relapsed && node->view.quorate && !before && node->ops->ours) {
        node->view.relapse_until_ms = node_clock_reaches(node, node_clock(node) + relapse_limit_ms(node));
    }
    if (node->view.quorate != before) {
        NOTE(node->world, node, "%s (%u of %u)", node->view.quorate ? "quorate" : "INQUORATE",
             total_votes(node, node->view.cast), node->view.quorum);
        node_on_quorum(node);
    }
}

static void lost_contact(void *owner)
{
    struct node *node = owner;

    if (!node->up) {
        return;
    }
    if (!node_responds(node)) {
        timer_set(&node->model.timer, node->world->now_ms,
                  node->paused ? node->resume_ms : node->core_resume_ms);
        return;
    }
    NOTE(node->world, node, "votequorum lost contact with the device");
    node->view.relapsed = false;
    node->model.alive = false;
    node->view.cast = false;
    node->view.sync_waiting = false;
    refresh(node, false);
    model_totem_check_barrier(node);
}

static void arm(struct node *node, uint32_t after_ms)
{
    timer_set(&node->model.timer, node->world->now_ms, node_clock_reaches(node, node_clock(node) + after_ms));
}

void model_votequorum_init(struct node *node)
{
    timer_init(&node->model.timer, &node->world->schedule, lost_contact, node);
}

void model_votequorum_boot(struct node *node)
{
    struct model_core *model = &node->model;

    timer_set(&model->timer, node->world->now_ms, SIM_NEVER);
    model->registered = model->alive = node->view.cast = node->view.sync_waiting = false;
    node->view.quorate = model->flag_queued = node->view.relapsed = false;
    model->stuck_until_ms = 0;
    model->reloaded = true;
    model->expected = configured_expected(node);
    node->view.quorum = 0;
}

void model_votequorum_register(struct node *node)
{
    node->model.registered = true;
}

void model_votequorum_unregister(struct node *node)
{
    struct model_core *model = &node->model;

    model->registered = model->alive = node->view.cast = node->view.sync_waiting = false;
    model->stuck_until_ms = 0; /* a known gap: docs/design/safety.md */
    timer_set(&model->timer, node->world->now_ms, SIM_NEVER);
    refresh(node, false);
    model_totem_check_barrier(node);
}

void model_votequorum_on_topology(struct node *node)
{
    if (node->model.stuck_until_ms != 0 && node_responds(node) && model_totem_delivers(node)) {
        node->model.stuck_until_ms = 0;
        refresh(node, false);
    }
}

void model_votequorum_on_ring(struct node *node)
{
    struct model_core *model = &node->model;

    model->stuck_until_ms = 0;
    node->view.sync_waiting = model->registered && model->alive;
    if (node->view.sync_waiting) {
        arm(node, node->cluster->settings.sync_timeout_ms);
    }
}

/* Models a relapse: the new ring delivers an old vote flag. `a` is node->boot, `b` the ring's number. */
static void on_late_flag(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    struct model_core *model = &node->model;

    if (node->boot != occurrence->a || node->ring.seq != occurrence->b ||
        node->ring_state != RING_OPERATIONAL || !model->flag_queued) {
        return;
    }
    model->flag_queued = false;
    if (model->queued_cast != node->view.cast && model->alive) {
        NOTE(node->world, node, "votequorum relapses to %s", model->queued_cast ? "ACK" : "NACK");
        node->view.cast = model->queued_cast;
        node->view.relapsed = true;
        node->view.relapse_until_ms = node_clock_reaches(node, node_clock(node) + relapse_limit_ms(node));
        refresh(node, false);
    }
}

static bool ring_agrees_on_config(const struct node *node)
{
    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        const struct node *other = &node->cluster->nodes[i];

        if ((node->members & node_bit(other)) && other->config != node->config) {
            return false;
        }
    }
    return true;
}

/*
 * Applies the reloaded expected votes once the whole ring has the same configuration. A node that was between
 * two rings may have missed the reload's announcement, but the new ring's node infos carry the same values.
 */
static void take_over_reload(struct node *node)
{
    for (unsigned i = 0; i < node->cluster->node_count && ring_agrees_on_config(node); i++) {
        struct node *other = &node->cluster->nodes[i];

        if ((node->members & node_bit(other)) && other->model.reloaded) {
            other->model.reloaded = false;
            other->model.expected = configured_expected(other);
            other->view.quorum = 0;
        }
    }
}

void model_votequorum_commit(struct node *node)
{
    node->model.has_paused = false;
    take_over_reload(node);
    recalculate(node, false);
    if (node->model.flag_queued) {
        schedule_add(&node->world->schedule, node->world->now_ms + 1, on_late_flag, node, node->boot,
                     node->ring.seq, 0);
    }
    NOTE(node->world, node, "%s in its new ring (%u of %u)", node->view.quorate ? "quorate" : "INQUORATE",
         total_votes(node, node->view.cast), node->view.quorum);
    node_on_quorum(node);
}

void model_votequorum_on_config(struct node *node)
{
    struct sim_cluster *cluster = node->cluster;
    uint32_t expected = configured_expected(node);

    /* The node announces the new expected votes to its ring, and all members adopt them. */
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *other = &cluster->nodes[i];

        if (other == node || (node_responds(other) && wire_ring_id_equal(other->ring, node->ring))) {
            other->model.reloaded = true;
            other->model.expected = expected;
            other->view.quorum = 0; /* the next computation may lower it */
        }
    }
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *other = &cluster->nodes[i];

        if (other == node || (node_responds(other) && wire_ring_id_equal(other->ring, node->ring))) {
            refresh(other, true);
        }
    }
}

/*
 * Notes until when a NO is stuck in a broken ring. Upstream's votequorum acts on a NO only when the ring has
 * delivered it (docs/spec/observed.md), so clients see the old quorum until the next ring has formed.
 *
 * This is modelled only with our agent, since no other device tells the arbiter how long that takes. A vote
 * that has come back by a relapse is skipped, as a known gap (docs/design/safety.md).
 */
static void note_withdrawal(struct node *node)
{
    const struct cluster_settings *settings = &node->cluster->settings;
    uint64_t gather_ms =
        node->ring_state == RING_GATHER ? node->model.gather_ms : node->world->now_ms + settings->token_ms;

    if (node->view.quorate && node_needs_device(node) && mask_count(node->members) > 1 &&
        !model_totem_delivers(node) && !node->view.relapsed) {
        node->model.stuck_until_ms = gather_ms + settings->consensus_ms;
    }
}

bool model_votequorum_poll(struct node *node, bool cast, struct wire_ring_id ring)
{
    struct model_core *model = &node->model;

    if (!model->registered || !wire_ring_id_equal(ring, node->ring)) {
        return false;
    }
    if (cast != node->view.cast) {
        NOTE(node->world, node, "casts %s", cast ? "ACK" : "NACK");
    }
    if (!cast && node->view.cast && node->ops->ours) {
        note_withdrawal(node);
    }
    if (cast != node->view.cast && !model_totem_delivers(node)) {
        model->flag_queued = true;
        model->queued_cast = cast;
    } else if (node->ring_state == RING_OPERATIONAL) {
        model->flag_queued = false; /* this vote supersedes the queued flag */
    }
    model->alive = true;
    node->view.cast = cast;
    node->view.relapsed = false;
    arm(node, node->cluster->settings.timeout_ms);
    if (node->world->now_ms >= model->stuck_until_ms || model_totem_delivers(node)) {
        model->stuck_until_ms = 0;
        refresh(node, false);
    }
    if (node->view.sync_waiting) {
        node->view.sync_waiting = false;
        model_totem_check_barrier(node);
    }
    return true;
}
