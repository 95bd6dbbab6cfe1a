/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The registry of clusters, and each cluster's list of members. Clusters are looked up by name with
 * tsearch(3). To keep the logic deterministic, they are iterated in the order in which they appeared, and
 * members in the order of their node IDs.
 */
#include "qnetd/logic/bookkeeping/registry.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/hash.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/grant_record.h"

static int compare_names(const void *a, const void *b)
{
    const struct wire_bytes *x = &((const struct cluster *)a)->name;
    const struct wire_bytes *y = &((const struct cluster *)b)->name;

    if (x->size != y->size)
        return x->size < y->size ? -1 : 1;
    return x->size > 0 ? memcmp(x->data, y->data, x->size) : 0;
}

static int compare_identifiers(const void *a, const void *b)
{
    uint64_t x = ((const struct cluster *)a)->id;
    uint64_t y = ((const struct cluster *)b)->id;

    return (x > y) - (x < y);
}

struct cluster *registry_find(const struct arbiter *a, struct wire_bytes name)
{
    struct cluster key = {.name = name};
    struct cluster **found = tfind(&key, (void *const *)&a->clusters_by_name, compare_names);

    return found != NULL ? *found : NULL;
}

struct cluster *registry_find_id(const struct arbiter *a, uint64_t id)
{
    struct cluster key = {.id = id};
    struct cluster **found = tfind(&key, (void *const *)&a->clusters_by_id, compare_identifiers);

    return found != NULL ? *found : NULL;
}

/* Builds the printable label from the name. Unsafe bytes become \xHH, and a long name ends in "...". */
static void make_label(struct cluster *cluster)
{
    size_t used = 0;

    for (size_t i = 0; i < cluster->name.size; i++) {
        uint8_t byte = cluster->name.data[i];
        bool plain = byte >= 0x20 && byte < 0x7f && byte != '\\' && byte != '"';

        if (used + sizeof("\\x00...") > sizeof(cluster->label)) {
            memcpy(cluster->label + used, "...", sizeof("..."));
            return;
        }
        if (plain)
            cluster->label[used++] = (char)byte;
        else
            used += (size_t)snprintf(cluster->label + used, sizeof("\\x00"), "\\x%02x", byte);
    }
    cluster->label[used] = '\0';
}

static void cluster_free(struct cluster *cluster)
{
    if (cluster->origin_count != NULL)
        --*cluster->origin_count;
    while (cluster->members != NULL)
        cluster_remove_member(cluster, cluster->members);
    node_set_fini(&cluster->winner);
    node_set_fini(&cluster->config);
    node_set_fini(&cluster->granted.config);
    node_set_fini(&cluster->accounted);
    node_set_fini(&cluster->record.config);
    node_set_fini(&cluster->granted.nodes);
    free(cluster->absences.entries);
    node_set_fini(&cluster->handback.current);
    node_set_fini(&cluster->handback.left);
    node_set_fini(&cluster->record.active);
    agreement_fini(&cluster->agreement);
    node_set_fini(&cluster->confirmed_off);
    node_set_fini(&cluster->unrivalled);
    node_set_fini(&cluster->superseded);
    free(cluster->claimants.items);
    free((void *)cluster->name.data);
    free(cluster);
}

static struct cluster *cluster_new(struct arbiter *a, struct wire_bytes name)
{
    struct cluster *cluster = q_calloc(1, sizeof(*cluster));

    cluster->name = (struct wire_bytes){q_memdup(name.data, name.size), name.size};
    cluster->id = a->next_cluster_id++;
    cluster->since_ms = a->start_ms;
    cluster->restored_complete = a->restored_complete;
    cluster->extend_from_ms = a->now_ms + EXTENDED_DELAY_MS;
    cluster->granted.since_ms = a->now_ms;
    cluster->phase = CLUSTER_EMPTY;
    cluster->verdict.winner = VERDICT_NOBODY;
    cluster->unstable_until_ms = ARBITER_NEVER;
    cluster->waiting_until_ms = ARBITER_NEVER;
    cluster->record.retry_ms = ARBITER_NEVER;
    deadline_init(&cluster->deadline, DEADLINE_CLUSTER);
    make_label(cluster);
    return cluster;
}

struct cluster *registry_add(struct arbiter *a, struct wire_bytes name)
{
    struct cluster *cluster = cluster_new(a, name);

    q_require_memory(deadline_heap_reserve(&a->deadlines, a->client_count + a->cluster_total + 1u) == Q_OK);
    q_require_memory(tsearch(cluster, &a->clusters_by_name, compare_names) != NULL);
    q_require_memory(tsearch(cluster, &a->clusters_by_id, compare_identifiers) != NULL);
    cluster->previous = a->last_cluster;
    if (a->last_cluster != NULL)
        a->last_cluster->next = cluster;
    else
        a->first_cluster = cluster;
    a->last_cluster = cluster;
    a->cluster_total++;
    return cluster;
}

static void unlink_cluster(struct arbiter *a, struct cluster *cluster)
{
    if (cluster->previous != NULL)
        cluster->previous->next = cluster->next;
    else
        a->first_cluster = cluster->next;
    if (cluster->next != NULL)
        cluster->next->previous = cluster->previous;
    else
        a->last_cluster = cluster->previous;
    for (struct cluster **due = &a->persist_first; cluster->record.is_due && *due != NULL;
         due = &(*due)->record.next_due)
        if (*due == cluster) {
            *due = cluster->record.next_due;
            break;
        }
    tdelete(cluster, &a->clusters_by_name, compare_names);
    tdelete(cluster, &a->clusters_by_id, compare_identifiers);
    deadline_clear(&a->deadlines, &cluster->deadline);
    a->cluster_total--;
}

/*
 * Returns whether it matters who had the vote last, even after all nodes have been out of reach
 * (incumbent.c). Upstream's devices leave no record of that. Without certificates, anybody could fill the
 * memory with such clusters.
 */
static bool remembers_holder(const struct cluster *cluster)
{
    return algorithm_table[cluster->algorithm].keeps_incumbent && cluster->config.count > 2 &&
           cluster->origin_count == NULL;
}

/*
 * A single arbiter reads durable records only at startup, because the disk may hang later, so it keeps each
 * cluster that has one. With etcd, the record is read again with the next ACQUIRE.
 */
bool registry_keeps(const struct arbiter *a, const struct cluster *cluster)
{
    bool has_record = cluster->agreement.id != 0 || cluster->agreement.next_id != 0 ||
                      cluster->durable.generation > 0 || cluster->seen[0].id != 0;

    return !a->settings.shared && (has_record || remembers_holder(cluster));
}

void registry_collect(struct arbiter *a, struct cluster *cluster)
{
    if (!cluster_is_idle(cluster))
        return;
    /* Remove the record even if its write may still be under way, which a generation above 0 indicates. */
    if (cluster->record.is_written || cluster->record.generation > 0)
        emit_forget(a, cluster);
    if (registry_keeps(a, cluster)) {
        cluster->identity = (struct cluster_identity){0}; /* another cluster may now use the name */
        cluster->record.is_written = false;
        cluster->record.in_flight = false;
        return;
    }
    unlink_cluster(a, cluster);
    cluster_free(cluster);
}

void registry_free_all(struct arbiter *a)
{
    while (a->first_cluster != NULL) {
        struct cluster *cluster = a->first_cluster;

        unlink_cluster(a, cluster);
        cluster_free(cluster);
    }
}

struct member *cluster_add_member(struct cluster *cluster, uint32_t node_id)
{
    struct member **place = &cluster->members;
    struct member *member;

    while (*place != NULL && (*place)->node_id < node_id)
        place = &(*place)->next;
    if (*place != NULL && (*place)->node_id == node_id)
        return *place;
    member = q_calloc(1, sizeof(*member));
    member->node_id = node_id;
    member->next = *place;
    *place = member;
    return member;
}

static void free_report(struct member *member)
{
    node_set_fini(&member->reported.config);
    node_set_fini(&member->reported.membership);
    free(member->reported.config_nodes);
}

void cluster_remove_member(struct cluster *cluster, struct member *member)
{
    struct member **place = &cluster->members;

    while (*place != member)
        place = &(*place)->next;
    *place = member->next;
    free_report(member);
    node_set_fini(&member->grant.ring);
    node_set_fini(&member->grant.half);
    free(member);
}

void member_forget_connection(struct member *member)
{
    free_report(member);
    member->reported = (struct report){.keep_active_partition = member->reported.keep_active_partition,
                                       .ring = member->reported.ring}; /* end_superseded() still needs it */
    member->vote = (struct member_vote){0};
}

uint64_t cluster_new_number(const struct arbiter *a, struct cluster *cluster)
{
    const uint64_t parts[] = {a->settings.seed, cluster->id, ++cluster->number_count, a->now_ms};

    return hash_bytes(HASH_START, parts, sizeof(parts)) | UINT64_C(1) << 63;
}
