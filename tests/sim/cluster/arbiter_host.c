/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/arbiter_host.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qnetd/logic/grant_record.h"
#include "tests/sim/cluster/campaign.h"
#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/check_restart.h"
#include "tests/sim/cluster/disk.h"
#include "tests/sim/cluster/owner_host.h"
#include "tests/sim/cluster/scenario_halves.h"

#define SEND_QUEUE_MAX 256 /* in chunks; the real daemon counts messages */

void arbiter_host_init(struct arbiter_host *host, struct world *world)
{
    struct actions actions = host->actions;

    memset(host, 0, sizeof *host);
    host->world = world;
    host->name = "the arbiter";
    host->actions = actions;
    host->host_up = true;
    host->disk_complete = true;
    host->restart_ms = 500;
    host->persist_ms_max = 10;
    arbiter_settings_default(&host->settings);
}

void arbiter_host_fini(struct arbiter_host *host)
{
    arbiter_free(host->arbiter);
    host->arbiter = NULL;
    disk_fini(host);
    owner_host_end(host);
    for (unsigned i = 0; i < SIM_CLUSTERS_MAX; i++) {
        free(host->records[i]);
        host->records[i] = NULL;
    }
}

bool arbiter_host_frozen(const struct arbiter_host *host, uint64_t *until_ms)
{
    *until_ms = host->resume_ms;
    return host->paused;
}

uint64_t arbiter_host_clock(const struct arbiter_host *host)
{
    return host->world->now_ms - host->clock_offset_ms;
}

uint32_t arbiter_host_address(struct world *world)
{
    for (unsigned i = 0; i < world->host_count && world->hosts[world->address].arbiter == NULL; i++) {
        world->address = (world->address + 1) % world->host_count;
    }
    return world->address;
}

/* ---- the timer ----------------------------------------------------------------------------------------- */

static void on_arbiter_timer(void *owner)
{
    struct arbiter_host *host = owner;
    struct arbiter_event event = {.type = ARBITER_EV_TIME};

    if (host->arbiter == NULL) {
        return;
    }
    if (host->paused) {
        timer_set(&host->timer, host->world->now_ms, host->resume_ms);
        return;
    }
    arbiter_host_step(host, &event, NULL);
}

static void arm(struct arbiter_host *host)
{
    uint64_t due_ms = arbiter_deadline_ms(host->arbiter);

    timer_set(&host->timer, host->world->now_ms,
              due_ms == ARBITER_NEVER ? SIM_NEVER : due_ms + host->clock_offset_ms);
}

/* ---- dying --------------------------------------------------------------------------------------------- */

static void on_restart(const struct occurrence *occurrence)
{
    struct arbiter_host *host = occurrence->who;

    if (host->arbiter == NULL && host->life == occurrence->a) {
        arbiter_host_start(host);
    }
}

static void forget_connections(struct arbiter_host *host, bool host_died)
{
    for (unsigned i = 0; i < SIM_SLOTS_MAX; i++) {
        struct conn *conn = host->slots[i];

        if (conn == NULL) {
            continue;
        }
        host->slots[i] = NULL;
        check_on_gone(conn, ARBITER_GONE_EOF, true);
        if (host_died) {
            conn->arbiter_open = false;
            conn->arbiter_end_lost = true;
        } else {
            network_arbiter_close(conn);
        }
    }
}

static void end(struct arbiter_host *host, bool host_died)
{
    forget_connections(host, host_died);
    arbiter_free(host->arbiter);
    host->arbiter = NULL;
    owner_host_end(host);
    host->paused = false;
    host->host_up = !host_died;
    host->crashes++;
    timer_set(&host->timer, host->world->now_ms, SIM_NEVER);
    schedule_add(&host->world->schedule, host->world->now_ms + host->restart_ms, on_restart, host, host->life,
                 0, 0);
}

void arbiter_host_crash(struct arbiter_host *host, enum arbiter_crash kind)
{
    if (host->arbiter != NULL) {
        NOTE(host->world, NULL, "%s dies%s (point %llu)", host->name,
             kind == CRASH_HOST ? " with its host" : "", (unsigned long long)host->points);
        end(host, kind == CRASH_HOST);
    }
}

void arbiter_host_stop(struct arbiter_host *host)
{
    if (host->arbiter != NULL) {
        NOTE(host->world, NULL, "%s is stopped", host->name);
        if (host->owner != NULL) {
            owner_host_leave(host);
        }
        end(host, false);
    }
}

void arbiter_host_restart(struct arbiter_host *host)
{
    host->restart_ms = prng_below(&host->world->prng, 50);
    end(host, false);
}

bool arbiter_host_dies_here(struct arbiter_host *host)
{
    host->points++;
    if (host->points != host->crash_at_point) {
        return false;
    }
    arbiter_host_crash(host, host->crash_kind);
    return true;
}

static void on_arbiter_resume(const struct occurrence *occurrence)
{
    struct arbiter_host *host = occurrence->who;

    if (host->life == occurrence->a) {
        host->paused = false;
        host->clock_offset_ms += occurrence->b;
    }
}

void arbiter_host_pause(struct arbiter_host *host, uint32_t duration_ms, bool with_clock)
{
    if (host->arbiter == NULL || host->paused) {
        return;
    }
    NOTE(host->world, NULL, "%s stands still for %u ms%s", host->name, duration_ms,
         with_clock ? ", and so does its clock" : "");
    host->paused = true;
    host->resume_ms = host->world->now_ms + duration_ms;
    schedule_add(&host->world->schedule, host->resume_ms, on_arbiter_resume, host, host->life,
                 with_clock ? duration_ms : 0, 0);
}

/* ---- the disk ------------------------------------------------------------------------------------------ */

int arbiter_host_cluster(const struct world *world, const uint8_t *name, size_t size)
{
    for (unsigned i = 0; i < world->cluster_count; i++) {
        if (strlen(world->clusters[i].name) == size && memcmp(world->clusters[i].name, name, size) == 0) {
            return (int)i;
        }
    }
    return -1;
}

void arbiter_host_lose_disk(struct arbiter_host *host)
{
    NOTE(host->world, NULL, "the arbiter's state is lost");
    host->disk_complete = false;
    for (unsigned i = 0; i < SIM_CLUSTERS_MAX; i++) {
        free(host->records[i]);
        host->records[i] = NULL;
    }
}

void arbiter_host_damage_disk(struct arbiter_host *host)
{
    for (unsigned i = 0; i < SIM_CLUSTERS_MAX; i++) {
        if (host->records[i] != NULL && prng_chance(&host->world->prng, 500)) {
            size_t at = prng_below(&host->world->prng, (uint32_t)host->record_sizes[i]);

            NOTE(host->world, NULL, "the arbiter's record of c%u is damaged", i);
            host->records[i][at] ^= (uint8_t)prng_between(&host->world->prng, 1, 255);
        }
    }
}

static void write_record(struct arbiter_host *host, int index, const uint8_t *bytes, size_t size)
{
    free(host->records[index]);
    host->records[index] = malloc(size > 0 ? size : 1);
    assert(host->records[index] != NULL);
    memcpy(host->records[index], bytes, size);
    host->record_sizes[index] = size;
}

/*
 * Reports the result of a write. `a` is the cluster's ID, `b` the generation, `c` host->life << 8 | result.
 */
static void on_persisted(const struct occurrence *occurrence)
{
    struct arbiter_host *host = occurrence->who;
    struct arbiter_event event = {.type = ARBITER_EV_PERSISTED};

    if (host->arbiter == NULL || host->life != (uint32_t)(occurrence->c >> 8)) {
        return;
    }
    if (host->paused) {
        schedule_add(&host->world->schedule, host->resume_ms, on_persisted, host, occurrence->a,
                     occurrence->b, occurrence->c);
        return;
    }
    event.u.persisted.cluster_id = occurrence->a;
    event.u.persisted.generation = occurrence->b;
    event.u.persisted.result = (enum arbiter_persist_result)(occurrence->c & 0xff);
    NOTE(host->world, NULL, "record of cluster #%u: %s", (unsigned)occurrence->a,
         event.u.persisted.result == ARBITER_PERSIST_DONE       ? "in place"
         : event.u.persisted.result == ARBITER_PERSIST_VOLATILE ? "volatile"
                                                                : "NOT written");
    arbiter_host_step(host, &event, NULL);
}

static bool persist(struct arbiter_host *host, const struct arbiter_action *action)
{
    int index =
        arbiter_host_cluster(host->world, actions_bytes(&host->actions, action->name), action->name.size);
    enum arbiter_persist_result result = ARBITER_PERSIST_DONE;

    assert(index >= 0);
    if (prng_chance(&host->world->prng, host->persist_fail_permille)) {
        result = ARBITER_PERSIST_FAILED;
    } else if (!action->is_rewrite && prng_chance(&host->world->prng, host->persist_volatile_permille)) {
        result = ARBITER_PERSIST_VOLATILE;
        host->disk_complete = false;
        host->disk_volatile = true;
    } else {
        write_record(host, index, actions_bytes(&host->actions, action->data), action->data.size);
        NOTE(host->world, NULL, "record of c%d written", index);
    }
    if (arbiter_host_dies_here(host)) { /* a crash after the write, but before its result is reported */
        return false;
    }
    schedule_add(&host->world->schedule,
                 host->world->now_ms + prng_below(&host->world->prng, host->persist_ms_max + 1), on_persisted,
                 host, action->cluster_id, action->generation, (uint64_t)host->life << 8 | (uint64_t)result);
    return true;
}

/* ---- starting ------------------------------------------------------------------------------------------ */

/*
 * Marks the state directory as complete, once all votes that the arbiter may not know of have ended. A
 * restart before then starts the wait again. `a` is host->life.
 */
static void on_knowledge_whole(const struct occurrence *occurrence)
{
    struct arbiter_host *host = occurrence->who;

    if (host->arbiter != NULL && host->life == occurrence->a && !host->disk_volatile) {
        host->disk_complete = true;
    }
}

static uint32_t longest_lease_ms(const struct arbiter_host *host)
{
    uint32_t longest_ms = 0;

    for (unsigned i = 0; i < host->world->cluster_count; i++) {
        uint32_t heartbeat_ms = host->world->clusters[i].settings.heartbeat_ms;

        longest_ms = heartbeat_ms > longest_ms ? heartbeat_ms : longest_ms;
    }
    return longest_ms * 9 / 4 + host->settings.lease_margin_ms;
}

static void restore(struct arbiter_host *host)
{
    bool complete = host->disk_complete;
    uint32_t life = host->life;
    bool is_durable_first = host->life % 2 == 0;

    if (is_durable_first) {
        disk_restore(host);
    }
    for (unsigned i = 0; i < host->world->cluster_count && host->arbiter != NULL && host->life == life; i++) {
        struct arbiter_event event = {.type = ARBITER_EV_RESTORE};
        struct grant_record record;

        if (host->records[i] == NULL) {
            continue;
        }
        grant_record_init(&record);
        if (grant_record_decode(&record, host->records[i], host->record_sizes[i]) == Q_OK) {
            event.u.record = &record;
            arbiter_host_step(host, &event, NULL);
        } else {
            complete = false;
        }
        grant_record_fini(&record);
    }
    if (!is_durable_first) {
        disk_restore(host);
    }
    if (host->arbiter != NULL && host->life == life) {
        struct arbiter_event event = {.type = ARBITER_EV_RESTORED};

        NOTE(host->world, NULL, "the arbiter starts, knowledge %s", complete ? "complete" : "INCOMPLETE");
        event.u.restored.complete = complete;
        host->disk_complete = complete;
        if (!complete) {
            schedule_add(&host->world->schedule, host->world->now_ms + longest_lease_ms(host),
                         on_knowledge_whole, host, life, 0, 0);
        }
        arbiter_host_step(host, &event, NULL);
    }
}

void arbiter_host_start(struct arbiter_host *host)
{
    host->life++;
    host->host_up = true;
    host->disk_volatile = false;
    host->started_ms = host->world->now_ms;
    host->clock_offset_ms = host->world->now_ms - prng_between(&host->world->prng, 1, 900000);
    host->settings.seed = host->world->seed << 24 ^ host->world->events;
    host->arbiter = arbiter_new(&host->settings, arbiter_host_clock(host));
    timer_init(&host->timer, &host->world->schedule, on_arbiter_timer, host);
    if (host->settings.shared) {
        owner_host_start(host);
    } else {
        check_on_arbiter_start(host->world);
        restore(host);
    }
    if (host->arbiter != NULL) {
        network_arbiter_host_back(host);
    }
}

/* ---- carrying out actions ------------------------------------------------------------------------------ */

static struct conn *find(struct arbiter_host *host, uint64_t id)
{
    struct conn *conn = host->slots[(uint32_t)id % SIM_SLOTS_MAX];

    return conn != NULL && conn->arbiter_id == id ? conn : NULL;
}

static void drop(struct arbiter_host *host, struct conn *conn)
{
    host->slots[(uint32_t)conn->arbiter_id] = NULL;
    network_arbiter_close(conn);
}

static void disconnected(struct arbiter_host *host, struct conn *conn, enum arbiter_disconnect how)
{
    struct arbiter_event event = {.type = ARBITER_EV_DISCONNECTED, .conn = conn->arbiter_id};

    check_on_gone(conn, how, false);
    drop(host, conn);
    event.u.disconnected.how = how;
    arbiter_host_step(host, &event, conn);
}

static void note_sent(struct world *world, const struct conn *conn, const struct wire_message *message)
{
    if (world->tracing && message->type != WIRE_ECHO_REPLY) {
        bool vote = message->type == WIRE_VOTE_INFO || message->type == WIRE_NODE_LIST_REPLY ||
                    message->type == WIRE_HEURISTICS_CHANGE_REPLY || message->type == WIRE_ASK_FOR_VOTE_REPLY;

        world_note(world, conn->node, "< %s #%u %s%s", wire_type_name(message->type), message->seq,
                   vote ? wire_vote_name(message->u.vote.vote) : "",
                   (message->present & WIRE_HAS_EXTENDED) != 0 ? " EXTENDED" : "");
    }
}

static void send(struct arbiter_host *host, const struct arbiter_action *action)
{
    const uint8_t *bytes = actions_bytes(&host->actions, action->data);
    struct conn *conn = find(host, action->conn);
    size_t size = action->data.size;
    size_t offset = 0;

    if (conn == NULL) {
        world_fail(host->world, "CONTRACT", "SEND to a connection that is gone");
        return;
    }
    while (offset < size) {
        size_t length =
            WIRE_HEADER_SIZE + ((size_t)bytes[offset + 2] << 24 | (size_t)bytes[offset + 3] << 16 |
                                (size_t)bytes[offset + 4] << 8 | bytes[offset + 5]);

        if (length > size - offset || !wire_decode(bytes + offset, length, &host->world->out)) {
            world_fail(host->world, "CONTRACT", "the arbiter sends what cannot be decoded");
            return;
        }
        note_sent(host->world, conn, &host->world->out);
        check_on_sent(conn, &host->world->out);
        if (host->world->out.type == WIRE_VOTE_INFO && conn->node->ledger.extended.seconds > 0) {
            scenario_halves_strike(conn->node);
        }
        offset += length;
    }
    if (host->owner != NULL && conn->introduced) {
        owner_host_send(conn, &host->world->out, bytes, size);
    } else {
        network_arbiter_send(conn, CHUNK_DATA, bytes, size);
    }
}

static void answer_hello(struct conn *conn)
{
    if (conn->arbiter_handshake && conn->hello_seen) {
        network_arbiter_send(conn, CHUNK_SERVER_HELLO, NULL, 0);
    }
}

static void forget(struct arbiter_host *host, const struct arbiter_action *action)
{
    int index =
        arbiter_host_cluster(host->world, actions_bytes(&host->actions, action->name), action->name.size);

    assert(index >= 0);
    free(host->records[index]);
    host->records[index] = NULL;
}

static void carry_out(struct arbiter_host *host, const struct arbiter_action *action)
{
    struct conn *conn;

    switch (action->type) {
    case ARBITER_ACT_SEND:
        send(host, action);
        break;
    case ARBITER_ACT_START_TLS:
        conn = find(host, action->conn);
        if (conn != NULL) {
            conn->arbiter_handshake = true;
            answer_hello(conn);
        }
        break;
    case ARBITER_ACT_CLOSE:
        conn = find(host, action->conn);
        if (conn != NULL) {
            NOTE(host->world, conn->node, "closed by the arbiter: %s",
                 actions_text(&host->actions, action->data));
            check_on_gone(conn, ARBITER_GONE_EOF, true);
            drop(host, conn);
        }
        break;
    case ARBITER_ACT_SAVE:
        disk_save(host, action);
        break;
    case ARBITER_ACT_PERSIST:
    case ARBITER_ACT_FORGET:
    case ARBITER_ACT_ACQUIRE:
        if (host->owner != NULL) {
            owner_host_on_action(host, action);
        } else if (action->type == ARBITER_ACT_PERSIST) {
            (void)persist(host, action);
        } else {
            forget(host, action);
        }
        break;
    case ARBITER_ACT_NOTE:
        NOTE(host->world, NULL, "[%.*s n%u] %s", (int)action->name.size,
             (const char *)actions_bytes(&host->actions, action->name), action->node_id,
             actions_text(&host->actions, action->data));
        break;
    }
}

/* Checks ISOLATION: an event on one connection must not affect another cluster. */
static void check_isolation(struct arbiter_host *host, const struct arbiter_action *action,
                            const struct conn *cause)
{
    bool to_conn = action->type == ARBITER_ACT_SEND || action->type == ARBITER_ACT_CLOSE ||
                   action->type == ARBITER_ACT_START_TLS;
    const struct conn *conn = to_conn ? find(host, action->conn) : NULL;

    if (cause != NULL && conn != NULL && conn->node->cluster != cause->node->cluster) {
        world_fail(host->world, "ISOLATION", "an event of %s makes the arbiter act on %s",
                   cause->node->cluster->name, conn->node->cluster->name);
    }
}

void arbiter_host_step(struct arbiter_host *host, struct arbiter_event *event, const struct conn *cause)
{
    uint32_t life = host->life;

    event->now_ms = arbiter_host_clock(host);
    actions_reset(&host->actions);
    arbiter_step(host->arbiter, event, &host->actions);
    if (campaign_mutation() == NULL) {
        /*
         * Under a mutation these assertions are skipped, because the simulator's own checks must find the
         * bug.
         */
        arbiter_check(host->arbiter);
    }
    check_restart(host, event);
    for (size_t i = 0; i < host->actions.count; i++) {
        const struct arbiter_action *action = actions_at(&host->actions, i);

        if (action->type != ARBITER_ACT_NOTE && arbiter_host_dies_here(host)) {
            return;
        }
        check_isolation(host, action, cause);
        carry_out(host, action);
        if (host->arbiter == NULL || host->life != life || host->world->failed) {
            return;
        }
    }
    if (host->actions.count > 0 && arbiter_host_dies_here(host)) {
        return;
    }
    /* A peer that does not read is dropped. */
    for (unsigned i = 0; i < SIM_SLOTS_MAX && host->actions.count > 0; i++) {
        struct conn *conn = host->slots[i];

        if (conn != NULL && conn->to_device.count > SEND_QUEUE_MAX) {
            disconnected(host, conn, ARBITER_GONE_DROPPED);
            return;
        }
    }
    arm(host);
}

/* ---- from the network ---------------------------------------------------------------------------------- */

bool arbiter_host_on_syn(struct conn *conn)
{
    struct arbiter_host *host = conn->host;
    struct arbiter_event event = {.type = ARBITER_EV_CONNECTED};
    uint32_t slot = 0;

    if (host->arbiter == NULL) {
        return false;
    }
    while (host->slots[slot] != NULL) {
        slot++;
        assert(slot < SIM_SLOTS_MAX);
    }
    host->slots[slot] = conn;
    conn->arbiter_id = ++host->generation << 32 | slot;
    conn->arbiter_open = conn->accepted = true;
    network_arbiter_send(conn, CHUNK_ACCEPTED, NULL, 0);
    event.conn = conn->arbiter_id;
    event.u.connected.peer = "192.0.2.1:5403";
    arbiter_host_step(host, &event, conn);
    return true;
}

static void on_bytes(struct conn *conn, const uint8_t *bytes, size_t size)
{
    struct arbiter_host *host = conn->host;
    uint64_t id = conn->arbiter_id;

    while (size > 0 && find(host, id) == conn) {
        size_t wanted = wire_framer_wanted(&conn->arbiter_framer);
        struct wire_frame_message frame;
        enum wire_frame got;
        size_t room;
        uint8_t *into = wire_framer_room(&conn->arbiter_framer, wanted < size ? wanted : size, &room);

        room = room < size ? room : size;
        memcpy(into, bytes, room);
        wire_framer_fed(&conn->arbiter_framer, room);
        bytes += room;
        size -= room;
        while (find(host, id) == conn &&
               (got = wire_framer_next(&conn->arbiter_framer, &frame)) != WIRE_FRAME_MORE) {
            struct arbiter_event event = {.type = ARBITER_EV_MESSAGE, .conn = id};

            if (got != WIRE_FRAME_MESSAGE || !wire_decode(frame.bytes, frame.size, &host->world->in)) {
                world_fail(host->world, "CODEC", "a good message arrives broken at the arbiter");
                return;
            }
            conn->introduced = conn->introduced || host->world->in.type == WIRE_INIT;
            check_on_received(conn, &host->world->in);
            event.u.message.message = &host->world->in;
            event.u.message.raw = (struct wire_bytes){frame.bytes, frame.size};
            arbiter_host_step(host, &event, conn);
            if (host->world->failed) {
                return;
            }
        }
    }
}

void arbiter_host_on_chunk(struct conn *conn, const struct chunk *chunk)
{
    struct arbiter_host *host = conn->host;
    const char *name = conn->node->cluster->name;
    struct arbiter_event event = {.type = ARBITER_EV_TLS_ESTABLISHED, .conn = conn->arbiter_id};

    if (find(host, conn->arbiter_id) != conn) {
        return;
    }
    switch (chunk->kind) {
    case CHUNK_DATA:
        on_bytes(conn, chunk->bytes, chunk->size);
        break;
    case CHUNK_HELLO:
        conn->hello_seen = true;
        answer_hello(conn);
        break;
    case CHUNK_FINISHED:
        conn->tls = true;
        event.u.tls.names = &name;
        event.u.tls.name_count = 1;
        arbiter_host_step(host, &event, conn);
        break;
    case CHUNK_CLOSE_NOTIFY:
        disconnected(host, conn, ARBITER_GONE_CLOSE_NOTIFY);
        break;
    case CHUNK_FIN:
    case CHUNK_RESET:
        disconnected(host, conn, ARBITER_GONE_EOF);
        break;
    case CHUNK_SYN:
    case CHUNK_ACCEPTED:
    case CHUNK_SERVER_HELLO:
        break;
    }
}
