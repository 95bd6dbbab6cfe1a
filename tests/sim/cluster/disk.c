/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/disk.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "qnetd/logic/grant_record.h"
#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/node.h"

#define HANG_MS_MAX 40000
#define PLANTED_AGREEMENT_ID UINT64_MAX

void disk_roll_faults(struct world *world, struct disk_faults *faults)
{
    struct prng *prng = &world->prng;

    faults->write_ms_max = prng_chance(prng, 600) ? 20 : prng_below(prng, 4000);
    faults->fail_permille = prng_chance(prng, 750) ? 0 : prng_chance(prng, 500) ? 300 : 1000;
    faults->hang_permille = prng_chance(prng, 800) ? 0 : 300;
    faults->has_been_bad |=
        faults->write_ms_max > 20 || faults->fail_permille > 0 || faults->hang_permille > 0;
}

/* How and when one write ends. */
struct outcome {
    uint64_t answer_ms;
    bool ok;
    bool is_early; /* the data reaches the disk before the answer */
};

static struct outcome roll_outcome(struct world *world, const struct disk_faults *faults)
{
    struct prng *prng = &world->prng;
    uint32_t longest_ms = prng_chance(prng, faults->hang_permille) ? HANG_MS_MAX : faults->write_ms_max;
    struct outcome outcome = {.answer_ms = world->now_ms + prng_below(prng, longest_ms + 1)};

    outcome.ok = !prng_chance(prng, faults->fail_permille);
    outcome.is_early = prng_chance(prng, 300);
    return outcome;
}

/* ---- the arbiter's disk ---- */

static void file_assign(struct sim_file *file, const uint8_t *bytes, size_t size)
{
    free(file->bytes);
    *file = (struct sim_file){.size = size};
    if (size > 0) {
        file->bytes = malloc(size);
        assert(file->bytes != NULL);
        memcpy(file->bytes, bytes, size);
    }
}

static void finish_save(struct arbiter_host *host, unsigned index)
{
    file_assign(&host->durable[index], host->saving[index].bytes, host->saving[index].size);
    NOTE(host->world, NULL, "c%u durable record written", index);
}

/* Completes a write. `a` is the cluster's ID, `b` the generation, `c` life << 8 | cluster index << 1 | ok. */
static void on_saved(const struct occurrence *occurrence)
{
    struct arbiter_host *host = occurrence->who;
    struct arbiter_event event = {.type = ARBITER_EV_SAVED};
    bool ok = (occurrence->c & 1) != 0;

    if (host->arbiter == NULL || host->life != (uint32_t)(occurrence->c >> 8)) {
        return;
    }
    if (host->paused) {
        schedule_add(&host->world->schedule, host->resume_ms, on_saved, host, occurrence->a, occurrence->b,
                     occurrence->c);
        return;
    }
    if (ok) {
        finish_save(host, (occurrence->c & 0xff) >> 1);
    }
    event.u.persisted.cluster_id = occurrence->a;
    event.u.persisted.generation = occurrence->b;
    event.u.persisted.result = ok ? ARBITER_PERSIST_DONE : ARBITER_PERSIST_FAILED;
    arbiter_host_step(host, &event, NULL);
}

void disk_save(struct arbiter_host *host, const struct arbiter_action *action)
{
    struct world *world = host->world;
    int index = arbiter_host_cluster(world, actions_bytes(&host->actions, action->name), action->name.size);
    struct outcome outcome = roll_outcome(world, &host->disk_faults);

    assert(index >= 0);
    file_assign(&host->saving[index], actions_bytes(&host->actions, action->data), action->data.size);
    if (outcome.is_early) {
        finish_save(host, (unsigned)index);
    }
    schedule_add(&world->schedule, outcome.answer_ms, on_saved, host, action->cluster_id, action->generation,
                 (uint64_t)host->life << 8 | (uint64_t)index << 1 | outcome.ok);
}

void disk_restore(struct arbiter_host *host)
{
    for (unsigned i = 0; i < host->world->cluster_count && host->arbiter != NULL; i++) {
        const struct sim_file *file = &host->durable[i];
        struct grant_record record;
        struct arbiter_event event = {.type = ARBITER_EV_RESTORE, .u.record = &record};

        grant_record_init(&record);
        if (file->size > 0 && grant_record_decode(&record, file->bytes, file->size) == Q_OK) {
            NOTE(host->world, NULL, "c%u agreement %04x for %u s, extended lease of node %u", i,
                 (unsigned)(record.agreement.id >> 48), record.agreement.seconds,
                 record.extended_count > 0 ? record.extended[0].node_id : 0);
            arbiter_host_step(host, &event, NULL);
        }
        grant_record_fini(&record);
    }
}

void disk_fini(struct arbiter_host *host)
{
    for (unsigned i = 0; i < SIM_CLUSTERS_MAX; i++) {
        file_assign(&host->durable[i], NULL, 0);
        file_assign(&host->saving[i], NULL, 0);
        file_assign(&host->spare[i], NULL, 0);
    }
}

void disk_lose(struct arbiter_host *host)
{
    NOTE(host->world, NULL, "the arbiter gets a new disk");
    for (unsigned i = 0; i < SIM_CLUSTERS_MAX; i++) {
        file_assign(&host->durable[i], NULL, 0);
    }
}

void disk_damage(struct arbiter_host *host)
{
    NOTE(host->world, NULL, "the arbiter's disk is damaged");
    for (unsigned i = 0; i < SIM_CLUSTERS_MAX; i++) {
        struct sim_file *file = &host->durable[i];

        if (file->size > 0) {
            size_t at = prng_below(&host->world->prng, (uint32_t)file->size);

            file->bytes[at] ^= (uint8_t)prng_between(&host->world->prng, 1, 255);
        }
    }
}

static bool has_planted_agreement(const struct sim_file *file)
{
    struct grant_record record;
    bool is_planted;

    grant_record_init(&record);
    is_planted = file->size > 0 && grant_record_decode(&record, file->bytes, file->size) == Q_OK &&
                 record.agreement.id == PLANTED_AGREEMENT_ID;
    grant_record_fini(&record);
    return is_planted;
}

static bool all_nodes_have_agreement(const struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if ((cluster->config & (1u << i)) && cluster->nodes[i].disk.stored.agreement.id == 0) {
            return false;
        }
    }
    return true;
}

/*
 * An arbiter records an agreement only after the nodes have stored it. So a host that had served a cluster
 * before the run would have left an ID on the nodes' disks, and disk_fill_spare() plants none there. The
 * planted record is therefore plausible only once the nodes have stored a later agreement. Before that, it
 * would let the arbiter track the current nodes, while the rule LIVENESS sees no agreement on their disks.
 */
static void drop_implausible_spares(struct arbiter_host *host)
{
    for (unsigned i = 0; i < host->world->cluster_count; i++) {
        const struct sim_cluster *cluster = &host->world->clusters[i];

        if (has_planted_agreement(&host->spare[i]) && !all_nodes_have_agreement(cluster)) {
            disk_clear_spare(host, cluster);
        }
    }
}

void disk_swap(struct arbiter_host *host)
{
    NOTE(host->world, NULL, "the arbiter's other host takes over");
    drop_implausible_spares(host);
    for (unsigned i = 0; i < SIM_CLUSTERS_MAX; i++) {
        struct sim_file file = host->durable[i];

        host->durable[i] = host->spare[i];
        host->spare[i] = file;
    }
}

void disk_copy(struct sim_file to[SIM_CLUSTERS_MAX], const struct sim_file from[SIM_CLUSTERS_MAX])
{
    for (unsigned i = 0; i < SIM_CLUSTERS_MAX; i++) {
        file_assign(&to[i], from[i].bytes, from[i].size);
    }
}

void disk_clear_spare(struct arbiter_host *host, const struct sim_cluster *cluster)
{
    file_assign(&host->spare[cluster->index], NULL, 0);
}

void disk_fill_spare(struct arbiter_host *host, const struct sim_cluster *cluster)
{
    uint32_t ids[] = {cluster->nodes[0].id, cluster->nodes[1].id};
    const struct grant_record record = {.name = {(const uint8_t *)cluster->name, strlen(cluster->name)},
                                        .agreement = {.id = PLANTED_AGREEMENT_ID,
                                                      .seconds = WITHOUT_ARBITER_DEFAULT_S,
                                                      .lease_ms = 1000,
                                                      .nodes = {ids, 2}}};
    struct q_buf *bytes = &host->world->encoded;

    q_buf_reset(bytes);
    grant_record_encode(bytes, &record);
    file_assign(&host->spare[cluster->index], q_buf_bytes(bytes), bytes->size);
}

/* ---- a node's disk ---- */

static void finish_store(struct node *node)
{
    struct node_disk *disk = &node->disk;

    disk->stored = disk->storing;
    disk->damaged = false;
    NOTE(node->world, node, "stores agreement %04x for %u s, promise %04x",
         (unsigned)(disk->stored.agreement.id >> 48), disk->stored.agreement.seconds,
         (unsigned)(disk->stored.promise & 0xffff));
}

/* Completes a write. `a` is node->device_epoch, and `b` says whether the write succeeded. */
static void on_stored(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    struct device_event event = {.type = DEVICE_EV_STORED, .ok = occurrence->b != 0};

    if (!node_deliverable(occurrence)) {
        return;
    }
    if (event.ok) {
        finish_store(node);
    }
    node_give(node, &event);
}

void disk_store(struct node *node, const struct agent_stored *stored)
{
    struct outcome outcome = roll_outcome(node->world, &node->disk.faults);

    node->disk.storing = *stored;
    if (outcome.is_early) {
        finish_store(node);
    }
    schedule_add(&node->world->schedule, outcome.answer_ms, on_stored, node, node->device_epoch, outcome.ok,
                 0);
}
