/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The real agent (qdevice/logic) behind device.h: this file is its shell. Its voter, a separate process, is
 * in voter.c.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "qdevice/logic/agent/agent.h"
#include "tests/sim/cluster/attempts.h"
#include "tests/sim/cluster/campaign.h"
#include "tests/sim/cluster/check_rights.h"
#include "tests/sim/cluster/core.h"
#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/disk.h"
#include "tests/sim/cluster/group.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/scenario_halves.h"
#include "tests/sim/cluster/site.h"
#include "tests/sim/cluster/voter.h"
#include "tests/sim/mutations/mutations.h"
#include "tests/sim/sockets.h"

#define STOP_STEPS_MAX 50

struct agent_device {
    struct node *node;
    struct agent *agent;
    struct actions actions;
    uint64_t instance;
    struct sockets sockets;
    uint64_t conn; /* the number of the connection that was adopted last */
    bool stopped;

    /* Heuristics: one run at a time. */
    uint32_t run; /* the number from device_run_heuristics(), or 0 */
    bool regular;
    enum agent_run run_kind;
    uint64_t run_sequence;
    enum wire_heuristics latest;
    uint64_t regular_ms;

    bool acked; /* the agent's newest verdict is an ACK, for acked_ring */
    struct wire_ring_id acked_ring;
};

static const struct cluster_settings *settings_of(const struct agent_device *device)
{
    return &device->node->cluster->settings;
}

static bool has_host_list(const struct agent_device *device)
{
    return device->node->world->several && device->node->world->host_list;
}

static struct timing timing_of(const struct cluster_settings *settings)
{
    struct timing_input input = {.token_ms = settings->token_ms,
                                 .consensus_ms = settings->consensus_ms,
                                 .device_timeout_ms = settings->timeout_ms,
                                 .sync_timeout_ms = settings->sync_timeout_ms,
                                 .heartbeat_ms_min = 1000,
                                 .heartbeat_ms_max = 120000};
    struct timing timing;

    timing_derive(&input, &timing);
    return timing;
}

uint32_t device_agent_heartbeat_ms(const struct node *node)
{
    return timing_of(&node->cluster->settings).heartbeat_ms;
}

/* ---- the voter ----------------------------------------------------------------------------------------- */

/* Checks the rule VOTE (README.md), using only the messages that the agent has received. */
static void check_cast(const struct agent_device *device, const struct agent_action *action)
{
    if (action->cast == AGENT_CAST_YES && !rights_may_vote(device->node) &&
        !(device->acked && wire_ring_id_equal(device->acked_ring, action->ring_id))) {
        world_fail(device->node->world, "VOTE", "%s: node %u casts YES for a ring for which it has no ACK",
                   device->node->cluster->name, device->node->id);
    }
}

static void note_verdict(struct agent_device *device, const struct wire_message *message)
{
    enum wire_vote vote = message->u.vote.vote;

    if ((message->present & WIRE_HAS(WIRE_TLV_VOTE)) == 0 ||
        (vote != WIRE_VOTE_ACK && vote != WIRE_VOTE_NACK)) {
        return;
    }
    device->acked = vote == WIRE_VOTE_ACK;
    device->acked_ring = message->u.vote.ring_id;
}

static void tell_voter(struct agent_device *device, const struct agent_action *action)
{
    struct voting_command command = {.sequence = action->sequence,
                                     .cast = action->cast,
                                     .poll = action->poll,
                                     .ring_id = action->ring_id,
                                     .until_ms = action->until_ms,
                                     .next_ring_until_ms = action->next_ring_until_ms,
                                     .poll_ms = timing_of(settings_of(device)).poll_ms};

    check_cast(device, action);
    voter_tell(device->node, &command);
}

/* ---- lookups and attempts ---- */

/* Counts the cases of overlap that the success of an attempt shows. The step's actions are still to come. */
static void count_connected(struct agent_device *device, const struct open_socket *attempt)
{
    const struct sockets *sockets = &device->sockets;
    uint64_t *counts = device->node->world->counts;
    bool is_newest = attempt == &sockets->attempts[sockets->attempt_count - 1];
    bool is_overdue = sockets->now_ms - attempt->began_ms > timing_of(settings_of(device)).attempt_ms;

    counts[COUNT_RUNNER_UP] += sockets->adopted.conn != 0 && !sockets->is_session;
    for (size_t i = 0; i < device->actions.count; i++) {
        const struct agent_action *action = actions_at(&device->actions, i);

        if (action->type == AGENT_ACT_ADOPT) {
            counts[COUNT_LATE_WINNER] += is_overdue && !is_newest;
            counts[COUNT_EARLY_SWITCH] += sockets->is_session;
        }
    }
}

/* Counts the cases of overlap that an event shows. The step's actions are still to come. */
static void count_overlap(struct agent_device *device, const struct agent_event *event)
{
    const struct sockets *sockets = &device->sockets;
    uint64_t *counts = device->node->world->counts;

    counts[COUNT_OVERLAP] += device->node->attempt_count > 1;
    counts[COUNT_ATTEMPTS_FULL] += sockets->attempt_count == AGENT_ATTEMPTS_MAX;
    if (event->type == AGENT_EV_CONNECTED) {
        count_connected(device, sockets_attempt(sockets, event->conn));
    }
    if (event->type == AGENT_EV_RESOLVED && event->u.resolved->count > 0) {
        counts[COUNT_LATE_LOOKUP] += event->conn < sockets->last_conn;
        for (size_t i = 0; i < sockets->attempt_count; i++) {
            counts[COUNT_REMOVED] += !sockets_is_listed(sockets, &sockets->attempts[i]);
        }
    }
}

/* Checks a step against the rules of sockets.h. Returns false, and fails the run, if one is broken. */
static bool check_sockets(struct agent_device *device, const struct agent_event *event)
{
    struct sockets *sockets = &device->sockets;
    const struct node *node = device->node;

    sockets_on_event(sockets, event);
    if (event->type == AGENT_EV_MESSAGE && event->u.message.message->type == WIRE_ECHO_REPLY) {
        sockets_note_echo(sockets);
    }
    count_overlap(device, event);
    for (size_t i = 0; i < device->actions.count; i++) {
        sockets_on_action(sockets, &device->actions, actions_at(&device->actions, i));
    }
    sockets_after_step(sockets);
    if (sockets->broken_rule != NULL) {
        world_fail(node->world, sockets->broken_rule, "%s: node %u %s", node->cluster->name, node->id,
                   sockets->violation);
        return false;
    }
    return true;
}

/* ---- actions and events -------------------------------------------------------------------------------- */

static void carry_out(struct agent_device *device, const struct agent_action *action)
{
    const uint8_t *data = actions_bytes(&device->actions, action->data);
    struct node *node = device->node;

    switch (action->type) {
    case AGENT_ACT_RESOLVE:
        attempts_resolve(node, action->conn);
        break;
    case AGENT_ACT_CONNECT:
        attempts_connect(node, action->conn, (const char *)data);
        break;
    case AGENT_ACT_ADOPT:
        NOTE(node->world, node, "adopts attempt %llu", (unsigned long long)action->conn);
        device->conn = action->conn;
        node->conn = attempts_take(node, action->conn); /* NULL for a mute peer */
        break;
    case AGENT_ACT_START_TLS:
        device_start_tls(node);
        break;
    case AGENT_ACT_SEND:
        device_send_bytes(node, data, action->data.size);
        break;
    case AGENT_ACT_CLOSE:
        if (action->conn == device->conn) {
            device_close(node, action->clean_shutdown);
        } else {
            attempts_close(node, action->conn);
        }
        break;
    case AGENT_ACT_CAST:
        tell_voter(device, action);
        break;
    case AGENT_ACT_HEURISTICS:
        device->regular = false;
        device->run_kind = action->run;
        device->run_sequence = action->sequence;
        device->run = device_run_heuristics(node, settings_of(device)->sync_timeout_ms / 2);
        break;
    case AGENT_ACT_NOTE:
        NOTE(node->world, node, "(%s)", data != NULL ? (const char *)data : "");
        break;
    case AGENT_ACT_STORE:
        disk_store(node, action->stored);
        scenario_halves_strike(node);
        break;
    case AGENT_ACT_STOP:
        device->stopped = true;
        node_on_device_stopped(node);
        break;
    case AGENT_ACT_JOIN:
        group_join(node);
        break;
    case AGENT_ACT_MULTICAST:
        group_send(node, data, action->data.size);
        scenario_halves_strike(node);
        break;
    }
}

/*
 * Passes the agent's status to check_rights.c. Getting the status is slow, so this is skipped where it cannot
 * matter. For example, only clusters with an even number of nodes can vote without the arbiter.
 */
static void follow_status(struct agent_device *device, const struct agent_event *event)
{
    const struct rights *rights = &device->node->rights;
    bool is_routine = event->type == AGENT_EV_TIME ||
                      (event->type == AGENT_EV_MESSAGE && event->u.message.message->type == WIRE_ECHO_REPLY);
    struct agent_status status;

    if (rights->elected || rights->extended_until_ms > 0 || (rights->promised && !is_routine) ||
        (!is_routine && mask_count(rights->config) % 2 == 0)) {
        agent_get_status(device->agent, &status);
        rights_on_status(device->node, &status);
    }
}

static void step(struct agent_device *device, struct agent_event *event, uint64_t now_ms)
{
    event->now_ms = now_ms;
    event->random = device_random(device->node, UINT32_MAX);
    actions_reset(&device->actions);
    agent_step(device->agent, event, &device->actions);
    if (campaign_mutation() == NULL) {
        agent_check(device->agent); /* the simulator's own checks must find a mutation */
    }
    if (!check_sockets(device, event)) {
        return;
    }
    follow_status(device, event);
    if (event->type == AGENT_EV_MESSAGE) {
        rights_on_message(device->node, event->u.message.message, timing_of(settings_of(device)).lease_ms);
    }
    for (size_t i = 0; i < device->actions.count; i++) {
        carry_out(device, actions_at(&device->actions, i));
    }
}

static void on_resolved(struct agent_device *device, const struct device_event *from)
{
    struct agent_lookup result;
    struct agent_event event = {.type = AGENT_EV_RESOLVED, .conn = from->number, .u.resolved = &result};

    site_resolve(device->node, sockets_lookup(&device->sockets, from->number)->host, &result);
    NOTE(device->node->world, device->node, "lookup %llu returns %u addresses",
         (unsigned long long)from->number, result.count);
    step(device, &event, from->now_ms);
}

static void cast_done(struct agent_device *device, uint64_t sequence, uint64_t now_ms)
{
    struct agent_event event = {.type = AGENT_EV_CAST_DONE};

    event.u.cast_done.sequence = sequence;
    step(device, &event, now_ms);
}

static uint32_t list_nodes(const struct node *node, node_mask mask, enum wire_node_state state,
                           struct wire_node_info infos[SIM_NODES_MAX])
{
    uint32_t count = 0;

    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        if (mask & (1u << i)) {
            infos[count++] = (struct wire_node_info){node->cluster->nodes[i].id, 0, state};
        }
    }
    return count;
}

static void give_config(struct agent_device *device, uint64_t now_ms)
{
    const struct cluster_settings *settings = settings_of(device);
    struct agent_event event = {.type = AGENT_EV_CONFIG};
    struct wire_node_info nodes[SIM_NODES_MAX];
    struct agent_config config = {
        .cluster_name = device->node->cluster->name,
        .node_id = device->node->id,
        .instance = device->instance,
        .algorithm = settings->algorithm,
        .tie_breaker = settings->tie_breaker,
        .keep_active_partition = (settings->keep_active & node_bit(device->node)) != 0,
        .without_arbiter_s = device->node->without_arbiter_s,
        .stale_is_set = device->node->world->stale_waits,
        .stale_waits = device->node->world->stale_waits,
        .election_delay_ms = device->node->cluster->election_delay_ms,
        .tls = settings->tls ? DEVICE_TLS_REQUIRED : DEVICE_TLS_OFF,
        .hosts = {"arbiter", "second", "third"},
        .host_count = has_host_list(device) ? device->node->world->host_count : 1,
        .nodes = nodes,
        .node_count = list_nodes(device->node, device->node->config, WIRE_NODE_STATE_NOT_SET, nodes),
        .heuristics_active = settings->heuristics_used,
        .timing = timing_of(settings),
    };

    if (settings->heuristics_used) {
        config.heuristics_ms = timing_heuristics_ms(&config.timing, settings->sync_timeout_ms / 2);
    }
    rights_on_config(device->node);
    event.u.config = &config;
    step(device, &event, now_ms);
}

/* Reports a random weight, as if services had moved. One probe in ten fails. */
static void weigh(struct agent_device *device, uint64_t now_ms)
{
    uint32_t value = device_random(device->node, 10);
    bool is_promoted = device->node->world->stale_waits && value >= 7;
    struct agent_event event = {.type = AGENT_EV_WEIGHT,
                                .u.measured = {.weight = {value > 0, value / 2}, .is_promoted = is_promoted}};

    if (value > 0) {
        event.u.measured.data =
            device->node->world->stale_waits ? SERVICES_DATA_REPLICATED : SERVICES_DATA_NOT_REPLICATED;
    }
    step(device, &event, now_ms);
}

static void on_nodelist(struct agent_device *device, const struct device_event *from)
{
    struct agent_event event = {.type = AGENT_EV_CORE_NODELIST};
    struct wire_node_info nodes[SIM_NODES_MAX];
    uint32_t ids[SIM_NODES_MAX];
    uint32_t count = list_nodes(device->node, from->members, WIRE_NODE_STATE_NOT_SET, nodes);

    for (uint32_t i = 0; i < count; i++) {
        ids[i] = nodes[i].node_id;
    }
    rights_on_ring(device->node, from->members);
    event.u.nodelist.ring_id = from->ring;
    event.u.nodelist.members = ids;
    event.u.nodelist.member_count = count;
    step(device, &event, from->now_ms);
    if (settings_of(device)->has_weights) {
        weigh(device, from->now_ms);
    }
}

static void on_quorum(struct agent_device *device, const struct device_event *from)
{
    struct agent_event event = {.type = AGENT_EV_CORE_QUORUM};
    struct wire_node_info nodes[SIM_NODES_MAX];

    event.u.quorum.quorate = from->quorate;
    event.u.quorum.nodes = nodes;
    event.u.quorum.node_count = list_nodes(device->node, from->members, WIRE_NODE_STATE_MEMBER, nodes);
    step(device, &event, from->now_ms);
}

static void on_group(struct agent_device *device, const struct device_event *from)
{
    struct agent_event event = {.type = AGENT_EV_GROUP};
    struct wire_node_info nodes[SIM_NODES_MAX];
    uint32_t ids[SIM_NODES_MAX];

    event.u.group.members = ids;
    event.u.group.member_count =
        list_nodes(device->node, from->group->members, WIRE_NODE_STATE_NOT_SET, nodes);
    for (uint32_t i = 0; i < event.u.group.member_count; i++) {
        ids[i] = nodes[i].node_id;
    }
    if (from->group->size > 0) {
        event.type = AGENT_EV_GROUP_MESSAGE;
        event.u.group_message.node_id = from->group->sender;
        event.u.group_message.bytes = (struct wire_bytes){from->group->bytes, from->group->size};
    }
    step(device, &event, from->now_ms);
}

static void on_heuristics(struct agent_device *device, const struct device_event *from)
{
    struct agent_event event = {.type = AGENT_EV_HEURISTICS};
    bool is_update = !device->regular || from->heuristics != device->latest;

    if (from->run != device->run) {
        return;
    }
    device->run = 0;
    device->latest = from->heuristics;
    if (settings_of(device)->heuristics_on) {
        device->regular_ms = from->now_ms + settings_of(device)->heuristics_interval_ms;
    }
    event.u.heuristics.run = device->regular ? AGENT_RUN_REGULAR : device->run_kind;
    event.u.heuristics.sequence = device->regular ? 0 : device->run_sequence;
    event.u.heuristics.result = from->heuristics;
    if (is_update) {
        step(device, &event, from->now_ms);
    }
}

static void on_time(struct agent_device *device, uint64_t now_ms)
{
    struct agent_event event = {.type = AGENT_EV_TIME};

    if (now_ms >= device->regular_ms) {
        device->regular_ms = now_ms + settings_of(device)->heuristics_interval_ms;
        if (device->run == 0) {
            device->regular = true;
            device->run = device_run_heuristics(device->node, settings_of(device)->timeout_ms / 2);
        }
    }
    if (now_ms >= agent_deadline_ms(device->agent)) {
        step(device, &event, now_ms);
    }
}

static void shut_down(struct agent_device *device, uint64_t now_ms)
{
    struct agent_event event = {.type = AGENT_EV_SHUTDOWN};

    step(device, &event, now_ms);
    if (device->node->device_stopping) {
        return;
    }
    if (!device->stopped && !voter_has_done(device->node)) {
        /* The ring has just changed, and the agent must learn that before its last vote can be cast. */
        struct device_event ring = {
            .now_ms = now_ms, .ring = device->node->ring, .members = device->node->members};

        on_nodelist(device, &ring);
        if (!voter_has_done(device->node) && device->node->cluster->core == &core_model) {
            voter_on_ring_now(device->node);
        }
    }
    if (!device->stopped && voter_has_done(device->node)) {
        cast_done(device, UINT64_MAX, now_ms);
    }
    /*
     * The real votequorum may refuse the last vote, if it does not know the device yet. Skip ahead to the
     * agent's timeout.
     */
    for (int i = 0; i < STOP_STEPS_MAX && !device->stopped && device->node->cluster->core != &core_model;
         i++) {
        struct agent_event late = {.type = AGENT_EV_TIME};

        step(device, &late, agent_deadline_ms(device->agent));
    }
    if (!device->stopped) {
        world_fail(device->node->world, "CONTRACT", "the agent does not stop");
    }
    device_close(device->node, false);
    device_unregister(device->node);
}

static void agent_device_step(void *self, const struct device_event *from)
{
    struct agent_device *device = self;
    struct agent_event event = {.conn = device->conn};

    if (from->number != 0) {
        if (!sockets_is_open(&device->sockets, from->number)) {
            return;
        }
        event.conn = from->number;
    }
    switch (from->type) {
    case DEVICE_EV_START:
        give_config(device, from->now_ms);
        if (MUTATION(lease_on_disk)) { /* satisfy VOTE, so that another rule must find the real harm */
            mutation_lease_until_ms = device->node->disk.rights.extended_until_ms;
            device->node->rights.offered_s = device->node->disk.rights.offered_s;
            device->node->rights.allowed_until_ms = device->node->disk.rights.allowed_until_ms;
        }
        event.type = AGENT_EV_RESTORED;
        event.u.restored.damaged = device->node->disk.damaged;
        if (!event.u.restored.damaged) {
            event.u.restored.stored = device->node->disk.stored;
        }
        break;
    case DEVICE_EV_GROUP:
        on_group(device, from);
        return;
    case DEVICE_EV_CONFIRM_OFF:
        event.type = AGENT_EV_CONFIRM_OFF;
        event.u.confirm_off = (struct agent_confirm_off){.nodes = {1, {from->node_id}}};
        break;
    case DEVICE_EV_STORED:
        event.type = AGENT_EV_STORED;
        event.u.stored.ok = from->ok;
        break;
    case DEVICE_EV_CONFIG:
        give_config(device, from->now_ms);
        return;
    case DEVICE_EV_TIME:
        on_time(device, from->now_ms);
        return;
    case DEVICE_EV_NODELIST:
        on_nodelist(device, from);
        return;
    case DEVICE_EV_QUORUM:
        on_quorum(device, from);
        return;
    case DEVICE_EV_HEURISTICS:
        on_heuristics(device, from);
        return;
    case DEVICE_EV_CORE_LOST:
        event.type = AGENT_EV_CORE_LOST;
        event.u.core_lost.ended = device_random(device->node, 4) != 0; /* false: the core is slow to exit */
        break;
    case DEVICE_EV_CORE_HUNG:
        event.type = AGENT_EV_CORE_HUNG;
        event.u.core_hung.hung = from->hung;
        break;
    case DEVICE_EV_CAST_DONE:
        cast_done(device, from->sequence, from->now_ms);
        return;
    case DEVICE_EV_SHUTDOWN:
        shut_down(device, from->now_ms);
        return;
    case DEVICE_EV_RESOLVED:
        on_resolved(device, from);
        return;
    case DEVICE_EV_CONNECTED:
        event.type = AGENT_EV_CONNECTED;
        break;
    case DEVICE_EV_SECURED:
        event.type = AGENT_EV_SECURED;
        break;
    case DEVICE_EV_MESSAGE:
        event.type = AGENT_EV_MESSAGE;
        event.u.message.message = from->message;
        note_verdict(device, from->message);
        break;
    case DEVICE_EV_UNREADABLE:
        event.type = AGENT_EV_UNREADABLE;
        break;
    case DEVICE_EV_CLOSED:
        event.type = AGENT_EV_DISCONNECTED;
        event.u.disconnected.text = "closed";
        event.u.disconnected.obstacle = from->obstacle;
        break;
    }
    step(device, &event, from->now_ms);
}

static uint64_t earlier(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

static uint64_t agent_device_deadline_ms(const void *self)
{
    const struct agent_device *device = self;

    return earlier(agent_deadline_ms(device->agent), device->regular_ms);
}

static uint32_t agent_device_hold_ms(const struct node *node)
{
    return timing_of(&node->cluster->settings).hold_ms;
}

static void *agent_device_create(struct node *node)
{
    struct agent_device *device = calloc(1, sizeof *device);

    assert(device != NULL);
    device->node = node;
    device->agent = agent_new();
    actions_init(&device->actions, sizeof(struct agent_action));
    device->instance = prng_next(&node->world->prng);
    device->regular_ms = SIM_NEVER;
    return device;
}

static void agent_device_destroy(void *self)
{
    struct agent_device *device = self;

    actions_fini(&device->actions);
    agent_free(device->agent);
    free(device);
}

const struct device_ops device_agent = {
    .name = "the agent",
    .ours = true,
    .create = agent_device_create,
    .step = agent_device_step,
    .deadline_ms = agent_device_deadline_ms,
    .hold_ms = agent_device_hold_ms,
    .destroy = agent_device_destroy,
};
