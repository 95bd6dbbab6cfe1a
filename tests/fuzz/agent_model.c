/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/fuzz/agent_model.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/base/printable.h"

#define ACTIONS_MAX 32 /* per step */
#define BYTES_MAX 65536
/* The agent's deadline must advance after this many AGENT_EV_TIME events at the same instant. */
#define TIMES_MAX 4

static struct wire_message message; /* the decoded message that the agent has sent */

static void hash_bytes(struct agent_model *model, const void *bytes, size_t size)
{
    const uint8_t *byte = bytes;

    for (size_t i = 0; i < size; i++)
        model->hash = (model->hash ^ byte[i]) * UINT64_C(0x100000001b3);
}

static void hash_number(struct agent_model *model, uint64_t number)
{
    hash_bytes(model, &number, sizeof(number));
}

/* ---- the basis of a vote ------------------------------------------------------------------------- */

static uint64_t earliest(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t grant_until_ms(const struct agent_model *model)
{
    uint64_t until_ms = model->grant.live ? model->line.heard_until_ms : model->grant.until_ms;

    if (model->line.ready)
        /* The arbiter applies the lease of the current session, even to a vote from an earlier one. */
        until_ms = earliest(until_ms, model->line.heard_until_ms);
    return earliest(until_ms, model->grant.undecided_until_ms);
}

/* Returns whether docs/design/safety.md allows a YES: it needs an unexpired ACK for the present ring. */
static bool may_cast_yes(const struct agent_model *model)
{
    return model->has_ring && !model->shutting_down && model->grant.ack &&
           wire_ring_id_equal(model->grant.ring, model->ring) && model->now_ms < grant_until_ms(model);
}

/* Ends the session. An ACK from Quorate's arbiter lasts until its lease ends, and upstream's ends at once. */
static void end_session(struct agent_model *model)
{
    struct agent_model_line *line = &model->line;

    if (line->ready && model->grant.live) {
        model->grant.live = false;
        model->grant.until_ms = line->ours ? line->heard_until_ms : 0;
    } else if (line->ready) {
        model->grant.until_ms = earliest(model->grant.until_ms, line->heard_until_ms);
    }
    line->ready = false;
    line->lists_said = false;
    line->stage = NO_CONNECTION;
    model->confirmation.due = false;
}

static void begin_session(struct agent_model *model, const struct wire_message *heard)
{
    struct agent_model_line *line = &model->line;

    assert(heard->type == WIRE_INIT_REPLY && line->said == WIRE_INIT && heard->seq == line->seq);
    assert(heard->u.init_reply.error == WIRE_ERROR_NONE);
    line->ready = true;
    line->group = heard->u.init_reply.group;
    /*
     * A vote from a group of arbiters must be withdrawn before a session with an arbiter outside the group.
     */
    if (model->grant.ack && model->grant.group != 0 && model->grant.group != line->group) {
        model->grant.ack = false;
        assert(model->vote.cast != AGENT_CAST_YES && model->vote.done >= model->vote.polled);
    }
    line->ours = (heard->present & WIRE_HAS_LEASE) != 0;
    if (line->ours && heard->u.init_reply.lease.lease_ms < line->lease_ms)
        line->lease_ms = heard->u.init_reply.lease.lease_ms;
    line->heard_until_ms = line->init_sent_ms + line->lease_ms;
    line->echo_seq = 0;
    line->echo_answered = 0;
}

/* Updates the model with a message from the arbiter, which may grant, refuse or extend the vote. */
static void note_message(struct agent_model *model, const struct wire_message *heard)
{
    struct agent_model_line *line = &model->line;
    bool vote = heard->type == WIRE_VOTE_INFO || heard->type == WIRE_NODE_LIST_REPLY ||
                heard->type == WIRE_ASK_FOR_VOTE_REPLY || heard->type == WIRE_HEURISTICS_CHANGE_REPLY;

    if (!line->ready || !wire_has_required(heard))
        return;
    if (heard->type == WIRE_ECHO_REPLY && heard->seq > line->echo_answered && heard->seq <= line->echo_seq) {
        uint64_t until_ms = line->echo_sent_ms[heard->seq] + line->lease_ms;

        line->echo_answered = heard->seq;
        sockets_note_echo(&model->sockets);
        if (until_ms > line->heard_until_ms)
            line->heard_until_ms = until_ms;
    }
    if (!vote || !line->lists_said)
        return;
    if (heard->type == WIRE_VOTE_INFO)
        model->confirmation = (struct agent_model_confirmation){
            .due = true, .nack = heard->u.vote.vote == WIRE_VOTE_NACK, .conn = line->conn, .seq = heard->seq};
    if (!wire_ring_id_equal(heard->u.vote.ring_id, model->ring))
        return;
    if (heard->u.vote.vote == WIRE_VOTE_ACK) {
        model->grant = (struct agent_model_grant){.ack = true,
                                                  .ring = model->ring,
                                                  .host = line->host,
                                                  .group = line->group,
                                                  .live = true,
                                                  .undecided_until_ms = AGENT_NEVER};
        model->hosts_changed = false;
    } else if (heard->u.vote.vote == WIRE_VOTE_NACK) {
        model->grant.ack = false;
    } else if (heard->u.vote.vote != WIRE_VOTE_NO_CHANGE &&
               wire_ring_id_equal(model->grant.ring, model->ring)) {
        model->grant.undecided_until_ms = grant_until_ms(model);
    }
}

/* ---- checking what the agent does ---------------------------------------------------------------- */

static void check_init(struct agent_model *model)
{
    struct agent_model_line *line = &model->line;

    assert(line->said == (line->stage == SECURE ? WIRE_STARTTLS : WIRE_PREINIT));
    assert(model->config->tls != DEVICE_TLS_REQUIRED || line->stage == SECURE);
    assert(wire_ring_id_equal(message.u.init.ring_id, model->ring));
    assert(message.u.init.node_id == model->config->node_id);
    assert(message.u.init.heartbeat_ms == model->config->timing.heartbeat_ms);
    assert(message.u.init.lease.lease_ms == model->config->timing.lease_ms);
    line->init_sent_ms = model->now_ms;
    /* The arbiter goes by the lease in INIT, even if a reload changes the setting before it has replied. */
    line->lease_ms = message.u.init.lease.lease_ms;
    /* The vote of the previous arbiter must be withdrawn before the agent sends INIT to another one. */
    if (model->grant.ack && model->grant.group == 0 && strcmp(model->grant.host, line->host) != 0) {
        model->grant.ack = false;
        assert(model->vote.done >= model->vote.polled);
    }
    assert(model->vote.cast != AGENT_CAST_YES || model->now_ms >= model->vote.until_ms || model->grant.ack);
}

static void check_echo(struct agent_model *model)
{
    struct agent_model_line *line = &model->line;

    assert(line->ready && message.seq == line->echo_seq + 1 && message.seq < AGENT_MODEL_ECHOES);
    assert(model->now_ms < line->heard_until_ms || line->echo_seq == 0);
    line->echo_seq = message.seq;
    line->echo_sent_ms[message.seq] = model->now_ms;
}

static void check_confirmation(struct agent_model *model)
{
    struct agent_model_confirmation *confirmation = &model->confirmation;

    assert(confirmation->due && confirmation->conn == model->line.conn && model->line.ready);
    assert(message.seq == confirmation->seq);
    /* A vote may be confirmed only after the voter has cast it, so never in the step in which it arrives. */
    assert(confirmation->cast_sequence != 0 && model->vote.done >= confirmation->cast_sequence);
    assert(!confirmation->nack ||
           (model->vote.cast == AGENT_CAST_NO && wire_ring_id_equal(model->vote.ring, model->ring)));
    confirmation->due = false;
}

static void check_order(struct agent_model *model)
{
    struct agent_model_line *line = &model->line;

    assert(!line->seq_known || message.seq == line->seq + 1);
    line->seq_known = true;
    line->seq = message.seq;
    if (message.type == WIRE_PREINIT)
        assert(line->said == WIRE_TYPE_COUNT && line->stage == PLAIN);
    else if (message.type == WIRE_STARTTLS)
        assert(line->said == WIRE_PREINIT && line->stage == PLAIN && model->config->tls != DEVICE_TLS_OFF);
    else if (message.type == WIRE_INIT)
        check_init(model);
    else
        assert(line->ready && (message.type == WIRE_NODE_LIST || message.type == WIRE_SET_OPTION ||
                               message.type == WIRE_HEURISTICS_CHANGE));
    if (message.type == WIRE_NODE_LIST && message.u.node_list.list_type == WIRE_LIST_MEMBERSHIP) {
        line->lists_said = true;
        assert(wire_ring_id_equal(message.u.node_list.ring_id, model->ring));
    }
    line->said = message.type;
}

static void check_send(struct agent_model *model, const struct agent_action *action)
{
    assert(agent_model_is_open(model) && action->conn == model->line.conn);
    assert(action->data.size <= WIRE_SIZE_DEFAULT);
    assert(wire_decode(actions_bytes(&model->actions, action->data), action->data.size, &message));
    assert(wire_has_required(&message));
    if (message.type == WIRE_ECHO_REQUEST)
        check_echo(model);
    else if (message.type == WIRE_VOTE_INFO_REPLY)
        check_confirmation(model);
    else
        check_order(model);
}

static void note_adoption(struct agent_model *model, const struct agent_action *action)
{
    struct agent_model_line *line = &model->line;

    line->stage = PLAIN;
    line->conn = action->conn;
    line->host = model->config->hosts[model->sockets.adopted.host];
    line->said = WIRE_TYPE_COUNT;
    line->seq_known = false;
}

static void check_close(struct agent_model *model, const struct agent_action *action)
{
    if (action->conn != model->line.conn)
        return; /* a lookup or an attempt */
    /* The agent may announce a clean shutdown only if its vote is withdrawn, or if the core has exited. */
    assert(!action->clean_shutdown || model->core_ended ||
           (model->shutting_down && (!model->has_ring || model->vote.done >= model->withdrawal)));
    end_session(model);
}

/* Checks a cast's until_ms, at which the voter acts by itself. It must be bounded while there is a ring. */
static void check_end(const struct agent_model *model, const struct agent_action *action)
{
    uint64_t heard_until_ms = model->line.ready ? model->line.heard_until_ms : 0;

    if (!model->has_ring) {
        assert(action->until_ms == AGENT_NEVER);
        return;
    }
    if (action->cast == AGENT_CAST_NO) {
        assert(action->until_ms <= heard_until_ms);
        return;
    }
    assert(action->until_ms > model->now_ms);
    if (action->cast == AGENT_CAST_YES || (model->grant.ack && !model->hosts_changed))
        assert(action->until_ms <= grant_until_ms(model));
    if (action->cast == AGENT_CAST_NOTHING)
        assert(action->until_ms <= model->ring_since_ms + model->verdict_timeout_ms);
    if (action->cast == AGENT_CAST_NOTHING && model->line.ready)
        assert(action->until_ms <= heard_until_ms);
}

static void check_cast(struct agent_model *model, const struct agent_action *action)
{
    struct agent_model_vote *vote = &model->vote;

    assert(action->sequence == vote->sequence + 1);
    assert(!model->has_ring || wire_ring_id_equal(action->ring_id, model->ring));
    assert(action->poll || action->cast == vote->cast);
    vote->sequence = action->sequence;
    vote->cast = action->cast;
    vote->ring = action->ring_id;
    vote->until_ms = action->until_ms;
    if (action->poll)
        vote->polled = action->sequence;
    assert(action->cast != AGENT_CAST_YES || may_cast_yes(model));
    check_end(model, action);
    assert(!model->shutting_down || !model->has_ring || action->cast == AGENT_CAST_NO);
    if (model->shutting_down && model->withdrawal == 0)
        model->withdrawal = action->sequence;
}

/* Checks that the agent stops only after the vote is withdrawn, or the voter has timed out. */
static void check_stop(struct agent_model *model)
{
    assert(model->shutting_down);
    assert(!model->has_ring || (model->vote.cast == AGENT_CAST_NO && model->withdrawal != 0));
    assert(!model->has_ring || model->vote.done >= model->withdrawal ||
           model->now_ms >= model->shutdown_ms + AGENT_MODEL_STOP_MS);
    model->stopped = true;
}

/* Checks that no rule of sockets.h has been broken. */
static void check_sockets(const struct sockets *sockets)
{
    if (sockets->broken_rule != NULL)
        fprintf(stderr, "%s: the agent %s\n", sockets->broken_rule, sockets->violation);
    assert(sockets->broken_rule == NULL);
}

static void check_action(struct agent_model *model, const struct agent_action *action)
{
    assert(!model->stopped); /* no action may follow AGENT_ACT_STOP */
    sockets_on_action(&model->sockets, &model->actions, action);
    check_sockets(&model->sockets);
    switch (action->type) {
    case AGENT_ACT_RESOLVE:
    case AGENT_ACT_CONNECT:
        assert(action->host < model->config->host_count);
        assert(!model->core_hangs && !model->shutting_down);
        /* Upstream's arbiter is never left early, because it would refuse the new connection. */
        assert(!model->line.ready || model->line.ours);
        return;
    case AGENT_ACT_ADOPT:
        note_adoption(model, action);
        return;
    case AGENT_ACT_START_TLS:
        assert(model->line.stage == PLAIN && model->line.said == WIRE_STARTTLS);
        model->line.stage = HANDSHAKE;
        return;
    case AGENT_ACT_SEND:
        check_send(model, action);
        return;
    case AGENT_ACT_CLOSE:
        check_close(model, action);
        return;
    case AGENT_ACT_CAST:
        check_cast(model, action);
        return;
    case AGENT_ACT_HEURISTICS:
        assert(action->sequence > model->run_sequence && action->run != AGENT_RUN_REGULAR);
        model->run_pending = true;
        model->run = action->run;
        model->run_sequence = action->sequence;
        return;
    case AGENT_ACT_NOTE:
        if (action->condition != CONDITION_NONE && action->data.size == 0) /* the condition has ended */
            return;
        assert(strlen((const char *)actions_bytes(&model->actions, action->data)) == action->data.size);
        assert(printable_is_plain(actions_bytes(&model->actions, action->data), action->data.size));
        return;
    case AGENT_ACT_JOIN:
    case AGENT_ACT_MULTICAST:
    case AGENT_ACT_STORE:
        return;
    case AGENT_ACT_STOP:
        check_stop(model);
        return;
    }
}

static void hash_action(struct agent_model *model, const struct agent_action *action)
{
    hash_number(model, action->type);
    hash_number(model, action->conn);
    hash_number(model, action->sequence);
    hash_number(model, action->until_ms);
    if (action->data.size > 0)
        hash_bytes(model, actions_bytes(&model->actions, action->data), action->data.size);
}

/* Checks the vote that is in force after a step. */
static void check_vote(struct agent_model *model)
{
    const struct agent_model_vote *vote = &model->vote;
    bool yes = vote->cast == AGENT_CAST_YES;

    /*
     * The agent casts NO before it sends INIT to another arbiter. If the ACK was for an older ring, the NO
     * may have another reason, so the model keeps that ACK.
     */
    if (vote->cast == AGENT_CAST_NO && agent_model_is_open(model) && !model->line.ready &&
        model->line.said != WIRE_INIT && model->grant.ack && model->grant.group == 0 &&
        strcmp(model->grant.host, model->line.host) != 0) {
        model->grant.ack = !wire_ring_id_equal(model->grant.ring, model->ring);
        model->hosts_changed = true;
    }
    assert(!yes || may_cast_yes(model));
    assert(!yes || (vote->until_ms > model->now_ms && vote->until_ms <= grant_until_ms(model)));
    assert(!model->has_ring || wire_ring_id_equal(vote->ring, model->ring));
    /* The agent must also cast YES whenever it may. */
    assert(yes || !may_cast_yes(model) || model->hosts_changed);
    /* The agent must not hold up a new ring beyond the verdict timeout. */
    assert(vote->cast != AGENT_CAST_NOTHING || !model->has_ring ||
           model->now_ms < model->ring_since_ms + model->verdict_timeout_ms);
}

static void check_status(const struct agent_model *model)
{
    struct agent_status status;

    agent_get_status(model->agent, &status);
    assert((status.link == AGENT_READY) == model->line.ready);
    assert(model->sockets.is_session == model->line.ready);
    assert(status.cast == model->vote.cast);
    assert(status.host < model->config->host_count);
    assert(strlen(status.why) < sizeof(status.why) && printable_is_plain(status.why, strlen(status.why)));
    assert(!model->has_ring || wire_ring_id_equal(status.ring_id, model->ring));
    assert((strncmp(status.why, "Yes", 3) == 0) == (status.cast == AGENT_CAST_YES));
}

/*
 * Checks that the agent has a deadline whenever it has a ring and a responsive core. In a session it must be
 * no later than the next echo, and during a shutdown no later than the stop.
 */
static void check_deadline(const struct agent_model *model)
{
    const struct agent_model_line *line = &model->line;
    uint64_t deadline_ms = agent_deadline_ms(model->agent);

    if (!model->has_ring || (model->core_hangs && !model->shutting_down))
        return;
    assert(deadline_ms != AGENT_NEVER);
    if (model->shutting_down)
        assert(deadline_ms <= model->shutdown_ms + AGENT_MODEL_STOP_MS);
    else if (line->ready)
        assert(deadline_ms <= line->echo_sent_ms[line->echo_seq] + model->config->timing.echo_ms);
}

/* ---- one step ------------------------------------------------------------------------------------ */

static bool same_hosts(const struct agent_config *one, const struct agent_config *other)
{
    if (one == NULL || one->host_count != other->host_count || one->port != other->port ||
        one->ip_version != other->ip_version)
        return false;
    for (size_t i = 0; i < one->host_count; i++)
        if (strcmp(one->hosts[i], other->hosts[i]) != 0)
            return false;
    return true;
}

static bool is_about_connection(enum agent_event_type type)
{
    return type == AGENT_EV_SECURED || type == AGENT_EV_MESSAGE || type == AGENT_EV_UNREADABLE ||
           type == AGENT_EV_DISCONNECTED;
}

static void note_ring(struct agent_model *model, struct wire_ring_id ring)
{
    model->has_ring = true;
    model->core_ended = false;
    model->ring = ring;
    model->ring_since_ms = model->now_ms;
    model->verdict_timeout_ms = model->config->timing.verdict_timeout_ms;
    /*
     * An unconfirmed ACK is void in the new ring. A NACK is still confirmed, once NO is cast for this ring.
     */
    model->confirmation.due = model->confirmation.due && model->confirmation.nack;
    model->confirmation.cast_sequence = 0;
}

/* Applies an event to the model, before the agent sees it. */
static void note_event(struct agent_model *model, const struct agent_event *event)
{
    sockets_on_event(&model->sockets, event);
    if (is_about_connection(event->type) &&
        (model->line.stage == NO_CONNECTION || event->conn != model->line.conn))
        return;
    switch (event->type) {
    case AGENT_EV_CONFIG:
        if (!same_hosts(model->config, event->u.config))
            sockets_forget_hosts(&model->sockets);
        model->config = event->u.config;
        model->hosts_changed = true;
        return;
    case AGENT_EV_CORE_NODELIST:
        note_ring(model, event->u.nodelist.ring_id);
        return;
    case AGENT_EV_CORE_HUNG:
        model->core_hangs = event->u.core_hung.hung;
        return;
    case AGENT_EV_CORE_LOST:
        model->core_ended = event->u.core_lost.ended;
        model->has_ring = false;
        model->grant.ack = false;
        model->confirmation.due = false;
        return;
    case AGENT_EV_SECURED:
        model->line.stage = SECURE;
        return;
    case AGENT_EV_MESSAGE:
        note_message(model, event->u.message.message);
        return;
    case AGENT_EV_DISCONNECTED:
        end_session(model);
        return;
    case AGENT_EV_CAST_DONE:
        model->vote.done = event->u.cast_done.sequence;
        return;
    case AGENT_EV_HEURISTICS:
        if (event->u.heuristics.sequence == model->run_sequence)
            model->run_pending = false;
        return;
    case AGENT_EV_SHUTDOWN:
        model->shutting_down = true;
        model->shutdown_ms = model->now_ms;
        return;
    case AGENT_EV_RESOLVED:
    case AGENT_EV_CONNECTED:
    case AGENT_EV_RESTORED:
    case AGENT_EV_STORED:
    case AGENT_EV_GROUP:
    case AGENT_EV_GROUP_MESSAGE:
    case AGENT_EV_WEIGHT:
    case AGENT_EV_PEER_VOTES:
    case AGENT_EV_CREDENTIALS:
    case AGENT_EV_CONFIRM_OFF:
    case AGENT_EV_CORE_QUORUM:
    case AGENT_EV_UNREADABLE:
    case AGENT_EV_TIME:
        return;
    }
}

/* Checks that the agent confirms a VOTE_INFO as soon as the voter has completed the present cast. */
static void check_due_confirmation(struct agent_model *model)
{
    struct agent_model_confirmation *confirmation = &model->confirmation;

    if (confirmation->due && confirmation->cast_sequence == 0)
        confirmation->cast_sequence = model->vote.sequence;
    if (!model->line.ready || (confirmation->nack && model->vote.cast != AGENT_CAST_NO))
        confirmation->due = false; /* the session is over, or a newer verdict counts */
    assert(!confirmation->due || model->vote.done < model->vote.polled);
}

static void check_actions(struct agent_model *model)
{
    assert(model->actions.count <= ACTIONS_MAX && model->actions.data.size <= BYTES_MAX);
    for (size_t i = 0; i < model->actions.count; i++) {
        hash_action(model, actions_at(&model->actions, i));
        check_action(model, actions_at(&model->actions, i));
    }
    sockets_after_step(&model->sockets);
    check_sockets(&model->sockets);
}

void agent_model_step(struct agent_model *model, struct agent_event *event)
{
    struct agent_status status;

    if (model->stopped)
        return;
    model->steps++;
    event->now_ms = model->now_ms;
    event->random = model->steps * UINT32_C(2654435761);
    note_event(model, event);
    actions_reset(&model->actions);
    agent_step(model->agent, event, &model->actions);
    agent_check(model->agent);
    agent_get_status(model->agent, &status);
    if (status.link == AGENT_READY && !model->line.ready) {
        assert(event->type == AGENT_EV_MESSAGE);
        begin_session(model, event->u.message.message);
    }
    check_actions(model);
    if (model->grant.ack && model->now_ms >= grant_until_ms(model))
        model->grant.ack = false; /* expired: only a new ACK restores the vote */
    if (model->stopped)
        return;
    check_due_confirmation(model);
    check_vote(model);
    check_status(model);
    check_deadline(model);
}

void agent_model_serve_time(struct agent_model *model)
{
    struct agent_event event = {.type = AGENT_EV_TIME};
    unsigned times = 0;

    do {
        assert(times++ < TIMES_MAX);
        agent_model_step(model, &event);
    } while (!model->stopped && agent_deadline_ms(model->agent) <= model->now_ms);
    assert(!model->shutting_down || model->stopped ||
           model->now_ms < model->shutdown_ms + AGENT_MODEL_STOP_MS);
}

bool agent_model_is_open(const struct agent_model *model)
{
    return model->line.stage == PLAIN || model->line.stage == SECURE;
}

void agent_model_init(struct agent_model *model, uint64_t now_ms)
{
    memset(model, 0, sizeof(*model));
    model->hash = UINT64_C(0xcbf29ce484222325);
    model->now_ms = now_ms;
    model->agent = agent_new();
    actions_init(&model->actions, sizeof(struct agent_action));
}

void agent_model_fini(struct agent_model *model)
{
    agent_free(model->agent);
    actions_fini(&model->actions);
}
