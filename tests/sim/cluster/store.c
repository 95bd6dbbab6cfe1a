/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/store.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/owner_host.h"
#include "tests/sim/mutations/mutations.h"

void store_init(struct world *world)
{
    world->store = (struct store){.revision = 1, .delay_ms_max = 5};
}

void store_fini(struct world *world)
{
    struct store *store = &world->store;

    while (store->requests != NULL) {
        struct store_request *next = store->requests->next;

        free(store->requests->record);
        free(store->requests->read);
        free(store->requests);
        store->requests = next;
    }
    for (unsigned i = 0; i < SIM_CLUSTERS_MAX; i++) {
        free(store->clusters[i].record);
        store->clusters[i].record = NULL;
    }
}

/* ---- transactions -------------------------------------------------------------------------------------- */

static struct store_arbiter *find_arbiter(struct store *store, uint64_t id)
{
    for (unsigned i = 0; i < store->arbiter_count; i++) {
        if (store->arbiters[i].id == id) {
            return &store->arbiters[i];
        }
    }
    return NULL;
}

static void *read_into(struct store_request *request, size_t size)
{
    free(request->read);
    request->read = malloc(size + 1);
    request->read_size = size;
    assert(request->read != NULL);
    return request->read;
}

static enum owner_answer keepalive(struct store *store, struct store_request *request)
{
    struct store_arbiter *arbiter = find_arbiter(store, request->id);
    struct owner_peer *peers;

    if (request->action.made != (arbiter != NULL ? arbiter->made : 0)) {
        return OWNER_REFUSED;
    }
    if (arbiter == NULL) {
        assert(store->arbiter_count < STORE_ARBITERS_MAX);
        arbiter = &store->arbiters[store->arbiter_count++];
        *arbiter = (struct store_arbiter){.id = request->id, .made = store->revision + 1};
        if (request->host->id == request->id && !request->host->has_key) {
            /* The arbiter never learned that its first key existed, so that key's eviction does not count. */
            request->host->is_evicted = false;
        }
    }
    arbiter->revision = request->revision = ++store->revision;
    peers = read_into(request, store->arbiter_count * sizeof *peers);
    for (unsigned i = 0; i < store->arbiter_count; i++) {
        peers[i] = (struct owner_peer){store->arbiters[i].id, store->arbiters[i].revision};
    }
    return OWNER_DONE;
}

static void evict(struct world *world, const struct store_request *request)
{
    struct store *store = &world->store;
    struct store_arbiter *arbiter = find_arbiter(store, request->action.absent);

    if (arbiter == NULL || (request->action.revision != 0 && arbiter->revision != request->action.revision)) {
        return;
    }
    for (unsigned i = 0; i < world->host_count; i++) {
        struct arbiter_host *host = &world->hosts[i];

        if (host->id == arbiter->id) {
            NOTE(world, NULL, "%s is evicted", host->name);
            check_on_eviction(host);
        }
    }
    store->revision++;
    *arbiter = store->arbiters[--store->arbiter_count];
}

void store_wipe(struct world *world)
{
    world->records_lost = true;
    struct store *store = &world->store;

    NOTE(world, NULL, "the store has lost everything");
    for (unsigned i = 0; i < world->host_count; i++) {
        if (find_arbiter(store, world->hosts[i].id) != NULL) {
            check_on_eviction(&world->hosts[i]);
        }
    }
    for (unsigned i = 0; i < SIM_CLUSTERS_MAX; i++) {
        free(store->clusters[i].record);
        store->clusters[i] = (struct store_cluster){0};
    }
    store->arbiter_count = 0;
    store->revision = 1;
    store->wipes++;
}

static void put(struct store_cluster *key, const struct store_request *request)
{
    size_t size = request->action.record.size;

    free(key->record);
    key->record = malloc(size + 1);
    assert(key->record != NULL);
    memcpy(key->record, request->record, size);
    key->size = size;
    key->owner = request->action.owner;
}

static enum owner_answer write_key(struct world *world, struct store_request *request)
{
    struct store *store = &world->store;
    struct store_cluster *key = &store->clusters[request->cluster];
    const struct owner_action *action = &request->action;
    const struct store_arbiter *writer = find_arbiter(store, request->id);

    if (MUTATION(bare_forget) && action->owner == 0) { /* delete the record without comparing revisions */
        free(key->record);
        *key = (struct store_cluster){0};
        request->revision = ++store->revision;
        return OWNER_DONE;
    }
    if (writer == NULL || writer->made != action->made ||
        (key->revision != action->revision && !(MUTATION(compare) && action->revision != 0)) ||
        (action->absent != 0 && find_arbiter(store, action->absent) != NULL)) {
        request->revision = key->revision;
        request->owner = key->owner;
        memcpy(read_into(request, key->size), key->size > 0 ? key->record : (uint8_t *)"", key->size);
        return OWNER_REFUSED;
    }
    if (action->owner != 0 && action->owner != key->owner) {
        check_on_takeover(&world->clusters[request->cluster]);
    }
    put(key, request);
    key->revision = request->revision = ++store->revision;
    return OWNER_DONE;
}

static void on_commit(const struct occurrence *occurrence)
{
    struct store_request *request = occurrence->who;
    struct world *world = request->host->world;

    if (request->wipes != world->store.wipes) {
        request->answer = OWNER_UNANSWERED;
    } else if (request->action.type == OWNER_ACT_KEEPALIVE) {
        request->answer = keepalive(&world->store, request);
    } else if (request->action.type == OWNER_ACT_EVICT) {
        evict(world, request);
    } else {
        request->answer = write_key(world, request);
        NOTE(world, NULL, "%s %s the record of c%d%s", request->host->name,
             request->answer == OWNER_DONE ? "writes" : "does not get to write", request->cluster,
             request->action.owner == 0 ? ", without owner" : "");
        check_on_record(&world->clusters[request->cluster]);
    }
}

/* ---- on the way ---------------------------------------------------------------------------------------- */

/* Delivers the store's answer, or a timeout if `a` is set. */
static void on_answer(const struct occurrence *occurrence)
{
    struct store_request *request = occurrence->who;
    struct arbiter_host *host = request->host;

    if (host->arbiter == NULL || host->life != request->life) {
        return;
    }
    if (host->paused) {
        schedule_add(&host->world->schedule, host->resume_ms, on_answer, request, occurrence->a, 0, 0);
        return;
    }
    if (occurrence->a != 0 || host->store_blocked) {
        request->answer = OWNER_UNANSWERED;
    }
    owner_host_on_answer(request);
}

/*
 * Implements the mutation "unanswered": a write is skipped if the store already has the same record. That is
 * wrong, because an earlier write without an answer may still be carried out.
 */
static bool seems_written(const struct store_request *request)
{
    const struct store_cluster *key = &request->host->world->store.clusters[request->cluster];

    return MUTATION(unanswered) && key->owner == request->action.owner &&
           key->size == request->action.record.size && memcmp(key->record, request->record, key->size) == 0;
}

static uint32_t travel_ms(struct world *world)
{
    return prng_below(&world->prng, world->store.delay_ms_max + 1);
}

void store_submit(struct arbiter_host *host, const struct owner_action *action, const struct actions *list)
{
    struct world *world = host->world;
    struct store *store = &world->store;
    struct store_request *request = calloc(1, sizeof *request);
    uint64_t commit_ms = world->now_ms + travel_ms(world);
    uint64_t answer_ms = commit_ms + 1 + travel_ms(world); /* at least 1 ms, so that time advances */
    bool late = prng_chance(&world->prng, store->late_permille);
    bool down = commit_ms < store->down_until_ms;

    assert(request != NULL);
    *request = (struct store_request){.next = store->requests,
                                      .host = host,
                                      .life = host->life,
                                      .id = host->id,
                                      .wipes = store->wipes,
                                      .action = *action,
                                      .cluster = -1};
    store->requests = request;
    if (action->type == OWNER_ACT_WRITE) {
        request->cluster = arbiter_host_cluster(world, actions_bytes(list, action->name), action->name.size);
        request->record = malloc(action->record.size + 1);
        assert(request->cluster >= 0 && request->record != NULL);
        if (action->record.size > 0) {
            memcpy(request->record, actions_bytes(list, action->record), action->record.size);
        }
        if (seems_written(request)) {
            request->revision = store->clusters[request->cluster].revision;
            schedule_add(&world->schedule, answer_ms, on_answer, request, 0, 0, 0);
            return;
        }
    }
    if (late || down) {
        commit_ms += prng_below(&world->prng, prng_chance(&world->prng, 700) ? 1000 : 20000);
        commit_ms = commit_ms < store->down_until_ms ? store->down_until_ms + travel_ms(world) : commit_ms;
    }
    if (!host->store_blocked && !prng_chance(&world->prng, store->lose_permille)) {
        schedule_add(&world->schedule, commit_ms, on_commit, request, 0, 0, 0);
        if (prng_chance(&world->prng, store->lose_permille)) {
            /*
             * The request is executed twice, as if the sender's library had retried it on a new connection.
             */
            schedule_add(&world->schedule, commit_ms + prng_below(&world->prng, 3000), on_commit, request, 0,
                         0, 0);
        }
    } else {
        late = true;
    }
    if (action->type == OWNER_ACT_EVICT) {
        return;
    }
    if (late || down || prng_chance(&world->prng, store->lose_permille)) {
        schedule_add(&world->schedule, world->now_ms + OWNER_REQUEST_TIMEOUT_MS, on_answer, request, 1, 0, 0);
    } else {
        schedule_add(&world->schedule, answer_ms, on_answer, request, 0, 0, 0);
    }
}

const struct arbiter_host *store_serving(const struct sim_cluster *cluster)
{
    struct world *world = cluster->world;
    uint64_t id = world->store.clusters[cluster->index].owner;

    for (unsigned i = 0; i < world->host_count; i++) {
        if (world->hosts[i].id == id && find_arbiter(&world->store, id) != NULL) {
            return &world->hosts[i];
        }
    }
    return NULL;
}
