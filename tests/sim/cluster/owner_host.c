/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/owner_host.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/mutations/mutations.h"

/* ---- answers that wait for a successful keep-alive ---- */

struct held_back {
    struct held_back *next;
    uint64_t keepalive; /* the message may leave once this keep-alive has succeeded */
    bool was_evicted;   /* the arbiter was already evicted when it produced the message */
    size_t size;
    uint8_t bytes[];
};

static void step(struct arbiter_host *host, struct owner_event *event);

static void leave(struct conn *conn, const uint8_t *bytes, size_t size, bool was_evicted)
{
    check_on_proof(conn, was_evicted);
    network_arbiter_send(conn, CHUNK_DATA, bytes, size);
}

void owner_host_send(struct conn *conn, const struct wire_message *message, const uint8_t *bytes, size_t size)
{
    struct arbiter_host *host = conn->host;
    struct owner_event event = {.type = OWNER_EV_URGENT};
    bool nack = message->type == WIRE_VOTE_INFO && message->u.vote.vote == WIRE_VOTE_NACK;
    struct held_back *held;

    if (MUTATION(proof) || (MUTATION(overtaking) && nack)) {
        leave(conn, bytes, size, host->is_evicted && !nack);
        return;
    }
    held = malloc(sizeof *held + size);
    assert(held != NULL);
    *held = (struct held_back){
        .keepalive = owner_next_keepalive(host->owner), .was_evicted = host->is_evicted, .size = size};
    memcpy(held->bytes, bytes, size);
    if (conn->held_last != NULL) {
        conn->held_last->next = held;
    } else {
        conn->held_first = held;
    }
    conn->held_last = held;
    if (message->type != WIRE_ECHO_REPLY) {
        step(host, &event);
    }
}

static void release(struct conn *conn, uint64_t keepalive)
{
    while (conn->held_first != NULL && conn->held_first->keepalive <= keepalive) {
        struct held_back *held = conn->held_first;

        conn->held_first = held->next;
        if (held->next == NULL) {
            conn->held_last = NULL;
        }
        leave(conn, held->bytes, held->size, held->was_evicted);
        free(held);
    }
}

void owner_host_forget(struct conn *conn)
{
    while (conn->held_first != NULL) {
        struct held_back *next = conn->held_first->next;

        free(conn->held_first);
        conn->held_first = next;
    }
    conn->held_last = NULL;
}

/* ---- actions ------------------------------------------------------------------------------------------- */

static void acquire_done(struct arbiter_host *host, const struct owner_action *action,
                         const struct actions *list)
{
    struct arbiter_event event = {.type = ARBITER_EV_ACQUIRE_DONE};
    struct grant_record record;
    bool readable =
        action->record.size > 0 &&
        grant_record_decode(&record, actions_bytes(list, action->record), action->record.size) == Q_OK;

    event.u.acquire_done.name = (struct wire_bytes){actions_bytes(list, action->name), action->name.size};
    event.u.acquire_done.ours = action->owner != 0;
    event.u.acquire_done.group = host->group;
    event.u.acquire_done.record = readable ? &record : NULL;
    NOTE(host->world, NULL, "%s %s %.*s, %s", host->name,
         event.u.acquire_done.ours ? "takes" : "leaves another arbiter", (int)action->name.size,
         (const char *)event.u.acquire_done.name.data,
         readable ? "on record" : "of which there is no record");
    arbiter_host_step(host, &event, NULL);
    if (readable) {
        grant_record_fini(&record);
    }
}

static void persisted(struct arbiter_host *host, const struct owner_action *action)
{
    struct arbiter_event event = {.type = ARBITER_EV_PERSISTED};

    event.u.persisted.cluster_id = action->cluster_id;
    event.u.persisted.generation = action->generation;
    event.u.persisted.result = ARBITER_PERSIST_DONE;
    arbiter_host_step(host, &event, NULL);
}

static void carry_out(struct arbiter_host *host, const struct owner_action *action,
                      const struct actions *list)
{
    switch (action->type) {
    case OWNER_ACT_KEEPALIVE:
    case OWNER_ACT_WRITE:
    case OWNER_ACT_EVICT:
        store_submit(host, action, list);
        break;
    case OWNER_ACT_PROVEN:
        for (unsigned i = 0; i < SIM_SLOTS_MAX; i++) {
            if (host->slots[i] != NULL) {
                release(host->slots[i], action->keepalive);
            }
        }
        break;
    case OWNER_ACT_ACQUIRE_DONE:
        acquire_done(host, action, list);
        break;
    case OWNER_ACT_PERSISTED:
        persisted(host, action);
        break;
    case OWNER_ACT_END:
        NOTE(host->world, NULL, "%s learns that it is evicted", host->name);
        arbiter_host_restart(host);
        break;
    }
}

static void arm(struct arbiter_host *host)
{
    uint64_t due_ms = owner_deadline_ms(host->owner);

    timer_set(&host->owner_timer, host->world->now_ms,
              due_ms == UINT64_MAX ? SIM_NEVER : due_ms + host->clock_offset_ms);
}

static void step(struct arbiter_host *host, struct owner_event *event)
{
    uint32_t life = host->life;
    struct actions list;

    event->now_ms = arbiter_host_clock(host);
    actions_init(&list, sizeof(struct owner_action));
    owner_step(host->owner, event, &list);
    for (size_t i = 0; i < list.count && host->owner != NULL && host->life == life; i++) {
        if (!host->world->failed && !arbiter_host_dies_here(host)) {
            carry_out(host, actions_at(&list, i), &list);
        }
    }
    actions_fini(&list);
    if (host->owner != NULL && host->life == life) {
        arm(host);
    }
}

/* ---- events -------------------------------------------------------------------------------------------- */

static void on_timer(void *who)
{
    struct arbiter_host *host = who;
    struct owner_event event = {.type = OWNER_EV_TIME};

    if (host->owner == NULL) {
        return;
    }
    if (host->paused) {
        timer_set(&host->owner_timer, host->world->now_ms, host->resume_ms);
        return;
    }
    step(host, &event);
}

void owner_host_start(struct arbiter_host *host)
{
    struct owner_event event = {.type = OWNER_EV_TIME};

    host->id = prng_next(&host->world->prng) | 1;
    host->has_key = host->is_evicted = false;
    host->owner = owner_new(host->id, arbiter_host_clock(host));
    timer_init(&host->owner_timer, &host->world->schedule, on_timer, host);
    NOTE(host->world, NULL, "%s starts", host->name);
    step(host, &event);
}

void owner_host_end(struct arbiter_host *host)
{
    owner_free(host->owner);
    host->owner = NULL;
}

void owner_host_leave(struct arbiter_host *host)
{
    struct owner_action action = {.type = OWNER_ACT_EVICT, .absent = host->id};

    store_submit(host, &action, NULL);
}

void owner_host_on_action(struct arbiter_host *host, const struct arbiter_action *action)
{
    const struct actions *list = &host->actions;
    struct owner_event event = {
        .type = action->type == ARBITER_ACT_ACQUIRE   ? OWNER_EV_ACQUIRE
                : action->type == ARBITER_ACT_PERSIST ? OWNER_EV_PERSIST
                                                      : OWNER_EV_FORGET,
        .name = {actions_bytes(list, action->name), action->name.size},
        .record = {actions_bytes(list, action->data), action->data.size},
        .cluster_id = action->cluster_id,
        .generation = action->generation,
    };

    step(host, &event);
}

void owner_host_on_answer(struct store_request *request)
{
    bool keepalive = request->action.type == OWNER_ACT_KEEPALIVE;
    struct owner_event event = {
        .type = keepalive ? OWNER_EV_KEEPALIVE_DONE : OWNER_EV_WRITTEN,
        .answer = request->answer,
        .revision = request->revision,
        .owner = request->owner,
    };

    if (keepalive) {
        if (!request->host->has_key) {
            request->host->group = 1 + request->wipes;
        }
        request->host->has_key = request->host->has_key || request->answer == OWNER_DONE;
        event.peers = request->read;
        event.peer_count = request->read_size / sizeof(struct owner_peer);
    } else {
        const char *text = request->host->world->clusters[request->cluster].name;

        event.name = (struct wire_bytes){(const uint8_t *)text, strlen(text)};
        event.record = (struct wire_bytes){request->read, request->read_size};
    }
    step(request->host, &event);
}
