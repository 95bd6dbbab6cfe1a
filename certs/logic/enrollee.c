/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Corosync gives a cluster no unique ID. Two clusters that were set up from the same instructions have the
 * same name, node names and node IDs, and on a direct link even the same addresses. So once a name is in use,
 * a node needs evidence that it belongs to that cluster, and is refused in case of doubt. A wrong refusal
 * costs the administrator one more command, whereas a wrong admission costs a cluster its failover.
 */
#include "certs/logic/enrollee.h"

#include <stdio.h>
#include <string.h>

#include "certs/logic/name.h"

/* ---- lists ---- */

/* Copies the first item, and moves *list past it. Returns false at the end of the list. */
static bool next_item(const char **list, char item[ENROLLEE_LIST_SIZE])
{
    const char *end = strchr(*list, '/');

    if (end == NULL)
        return false;
    snprintf(item, ENROLLEE_LIST_SIZE, "%.*s", (int)(end - *list), *list);
    *list = end + 1;
    return true;
}

static enum certs_match best_match(const char *list, const char *name)
{
    enum certs_match best = CERTS_MATCH_NONE;

    for (char item[ENROLLEE_LIST_SIZE]; next_item(&list, item);)
        if (certs_node_match(item, name) > best)
            best = certs_node_match(item, name);
    return best;
}

static bool has_item(const char *list, const char *item)
{
    return best_match(list, item) == CERTS_MATCH_FULL;
}

bool enrollee_lists_overlap(const char *list, const char *other)
{
    for (char item[ENROLLEE_LIST_SIZE]; next_item(&list, item);)
        if (has_item(other, item))
            return true;
    return false;
}

void enrollee_list_add(char list[ENROLLEE_LIST_SIZE], const char *item)
{
    size_t used = strlen(list);

    if (certs_node_name_problem(item) == NULL && !has_item(list, item) &&
        used + strlen(item) + 1 < ENROLLEE_LIST_SIZE)
        snprintf(list + used, ENROLLEE_LIST_SIZE - used, "%s/", item);
}

/* ---- identifying the node ---- */

/*
 * The host name is tried only if nothing in corosync.conf matches, since it may be another node's name there.
 */
bool enrollee_is_node(const struct enrollee *enrollee, const char *name)
{
    enum certs_match own = best_match(enrollee->names, name), other = best_match(enrollee->other_names, name);

    if (own == CERTS_MATCH_NONE && other == CERTS_MATCH_NONE)
        return best_match(enrollee->host_name, name) != CERTS_MATCH_NONE;
    return own > other;
}

/* ---- identifying the cluster ---- */

struct inquiry {
    const struct enrolment_record *wanted;
    const struct name_users *holders;
    bool is_new_node; /* no node of this name has enrolled */
    /* The source addresses that the arbiter sees can be used to tell hosts apart. */
    bool trusts_addresses;
};

static bool is_same_node(const struct enrolment_record *a, const struct enrolment_record *b)
{
    return certs_node_match(a->node, b->node) != CERTS_MATCH_NONE;
}

static bool can_compare(const struct enrolment_record *a, const struct enrolment_record *b)
{
    return a->ring->addresses[0] != '\0' && b->ring->addresses[0] != '\0';
}

static bool is_same_host(const struct inquiry *q, const struct enrolment_record *record)
{
    return q->trusts_addresses && strcmp(record->from, q->wanted->from) == 0;
}

/*
 * Returns whether the enrolling node is in the same cluster as the node of `record`.
 *
 * One common ring address is enough, because nodes come and go. The ring's key tells apart clusters with the
 * same private addresses. The key can be replaced, though, so a host that has enrolled before needs no
 * matching key. If neither cluster has a key, the only sign of a second cluster is that a known node name
 * enrols from another host.
 */
static bool is_same_ring(const struct inquiry *q, const struct enrolment_record *record)
{
    const struct enrollee_ring *ring = q->wanted->ring;

    if (!enrollee_lists_overlap(ring->addresses, record->ring->addresses))
        return false;
    if (is_same_host(q, record))
        return true;
    return strcmp(ring->key, record->ring->key) == 0 &&
           (ring->key[0] != '\0' || q->is_new_node || record->invited_ms == q->wanted->invited_ms);
}

/*
 * Guesses whether two nodes belong to the same cluster. This is used when their rings cannot be compared,
 * because one node enrolled before it had a corosync.conf.
 */
static bool is_same_setup(const struct inquiry *q, const struct enrolment_record *record)
{
    return record->invited_ms == q->wanted->invited_ms || is_same_host(q, record) ||
           (q->is_new_node && q->holders->seen_at[0] == '\0');
}

/*
 * Returns whether there is evidence that the node belongs to the cluster for which the code was made. A
 * cluster that was set up with upstream's procedure has no enrolment records, so the only evidence is the
 * addresses of its devices.
 */
static bool fits_code(const struct inquiry *q)
{
    const struct name_users *holders = q->holders;
    bool has_compared = false;

    for (size_t i = 0; i < holders->record_count; i++) {
        const struct enrolment_record *record = &holders->records[i];

        if (!cluster_identity_equal(&record->identity, &q->wanted->identity))
            continue;
        if (can_compare(record, q->wanted) && is_same_ring(q, record))
            return true;
        if (!can_compare(record, q->wanted) && is_same_setup(q, record))
            return true;
        has_compared |= can_compare(record, q->wanted);
    }
    return !has_compared && q->trusts_addresses &&
           (has_item(holders->seen_at, q->wanted->from) ||
            enrollee_lists_overlap(holders->seen_at, q->wanted->ring->addresses));
}

/* Finds a node of the same ring that has enrolled with an identity other than the code's, or returns NULL. */
static const struct enrolment_record *find_other_identity(const struct inquiry *q)
{
    const struct enrolment_record *peer = NULL;
    bool is_same = false;

    for (size_t i = 0; i < q->holders->record_count; i++) {
        const struct enrolment_record *record = &q->holders->records[i];

        if (cluster_identity_equal(&record->identity, &q->wanted->identity) ||
            !enrollee_lists_overlap(record->ring->addresses, q->wanted->ring->addresses))
            continue;
        is_same |= is_same_ring(q, record);
        if (!is_same_node(record, q->wanted)) /* the node's own certificate is about to be replaced */
            peer = record;
    }
    return is_same ? peer : NULL;
}

enum enrollee_verdict enrollee_check(const struct enrollee *enrollee, const struct enrolment_record *wanted,
                                     bool is_vouched, const struct name_users *holders,
                                     struct cluster_identity *identity)
{
    /*
     * Do not trust source addresses if devices are connected under this name while this node's cluster uses
     * no device. Those devices belong to another cluster, so an equal address only means that both are behind
     * one NAT.
     */
    struct inquiry q = {wanted, holders, .is_new_node = true,
                        .trusts_addresses = enrollee->has_device || !holders->is_connected};
    const struct enrolment_record *peer;

    for (size_t i = 0; i < holders->record_count; i++)
        q.is_new_node &= !is_same_node(&holders->records[i], wanted);
    peer = find_other_identity(&q);
    *identity = wanted->identity;
    if (holders->is_connected && cluster_identity_conflict(&holders->served, &wanted->identity)) {
        *identity = holders->served;
        return peer != NULL ? ENROLLEE_OTHER_IDENTITY : ENROLLEE_NAME_TAKEN;
    }
    if (peer != NULL && !(is_vouched && fits_code(&q))) {
        *identity = peer->identity;
        return ENROLLEE_OTHER_IDENTITY;
    }
    if (!holders->has_certificates && !holders->is_connected)
        return ENROLLEE_FITS;
    return is_vouched || enrollee->is_served || fits_code(&q) ? ENROLLEE_FITS : ENROLLEE_NAME_TAKEN;
}
