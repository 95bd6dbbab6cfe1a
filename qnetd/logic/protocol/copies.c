/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps copies of nodes from taking the places of the originals.
 *
 * A restored backup or a cloned VM has the certificate and node ID of its original, and so may a second
 * cluster of the same name. It is refused while the original is connected, but it retries every second. If it
 * got in when the original reboots, the arbiter would see a rival partition, and might take the vote from the
 * real survivor. No voting rule can prevent that safely, because a real partition reports the same.
 *
 * So each refused machine is remembered as a claimant, until it has been silent for CLAIMANT_SILENCE_MS:
 *
 *  1. A node that has crashed and restarted is refused too, until its old connection times out. There are two
 *     machines only if that connection is heard between two refusals. This raises the alarm.
 *  2. Either machine may be the copy. The claimant is marked only if the connected one shares a ring with
 *     another connected node. A lone copy that has got in first must not lock the real node out.
 *  3. A marked claimant stays refused when the original has left, unless it shows that it belongs to the
 *     connected nodes, as a replacement does by joining their ring.
 *  4. If no node is connected, there is no cluster left to protect, and all marks are cleared.
 *
 * A refused node has no vote, so a wrong mark can cost quorum, but never cause split brain. Nothing is
 * stored: after the arbiter's restart, the first machine to connect is the original.
 */
#include "qnetd/logic/protocol/copies.h"

#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "common/base/printable.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/decision/presence.h"

/* ---- telling machines apart ---- */

static struct machine machine_at(const char *peer, bool is_our_device, uint64_t instance)
{
    struct machine machine = {.is_our_device = is_our_device, .instance = instance};
    const char *port = strrchr(peer, ':');

    printable_text(peer, port != NULL ? (size_t)(port - peer) : strlen(peer), machine.host,
                   sizeof(machine.host));
    return machine;
}

static struct machine sender_of(const struct session *session, const struct wire_message *init)
{
    return machine_at(session->peer, wire_is_our_init(init), init->u.init.instance);
}

static bool is_same_process(const struct machine *one, const struct machine *other)
{
    return one->is_our_device && other->is_our_device && one->instance == other->instance;
}

static bool has_other_address(const struct claimant *claimant)
{
    return strcmp(claimant->machine.host, claimant->original.host) != 0;
}

/*
 * Returns whether the claimant is this sender. Its address also identifies a copy whose device has restarted,
 * or is upstream's, which has no instance. Behind the original's gateway, the address of upstream's device is
 * enough for the alarm, but not for a mark.
 */
static bool is_sender(const struct claimant *claimant, const struct machine *sender)
{
    if (is_same_process(&claimant->machine, sender))
        return true;
    if (is_same_process(&claimant->original, sender) || strcmp(claimant->machine.host, sender->host) != 0)
        return false;
    return has_other_address(claimant) || (!claimant->machine.is_our_device && !sender->is_our_device);
}

/* ---- the list of claimants ---- */

static void forget_silent(const struct arbiter *a, struct claimants *list)
{
    for (size_t i = list->count; i-- > 0;) {
        if (a->now_ms >= list->items[i].refused_ms + CLAIMANT_SILENCE_MS)
            ARRAY_REMOVE(list->items, list->count, i);
    }
}

static struct claimant *find(struct claimants *list, uint32_t node_id, const struct machine *sender)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].node_id == node_id && is_sender(&list->items[i], sender))
            return &list->items[i];
    }
    return NULL;
}

/* Adds a claimant. Returns NULL if there are as many as a cluster may have nodes. */
static struct claimant *add(const struct arbiter *a, struct claimants *list, uint32_t node_id)
{
    if (list->count >= a->settings.nodes_per_cluster_max)
        return NULL;
    q_require_memory(ARRAY_HAS_ROOM(list->items, list->count, list->capacity));
    list->items[list->count] = (struct claimant){.node_id = node_id};
    return &list->items[list->count++];
}

void copies_review(struct cluster *cluster)
{
    if (cluster->connected_count > 0)
        return;
    cluster->claimants.count = 0;
    cluster->duplicate.node_id = 0;
}

/* ---- rings ---- */

/* Returns whether another connected node reports this ring, with this node in it. */
static bool is_in_ring_of_peer(const struct cluster *cluster, uint32_t node_id, struct wire_ring_id ring)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (m->conn != 0 && m->node_id != node_id && wire_ring_id_equal(m->reported.ring, ring) &&
            node_set_has(&m->reported.membership, node_id))
            return true;
    }
    return false;
}

/* Returns whether a claimant of another node ID is in the ring of this one, as in a copy of a cluster. */
static bool has_refused_peer(const struct claimants *list, const struct claimant *claimant)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].node_id != claimant->node_id &&
            wire_ring_id_equal(list->items[i].ring, claimant->ring))
            return true;
    }
    return false;
}

/*
 * Returns whether a marked claimant has shown that it is the connected nodes' real peer.
 *
 * Ring IDs are not unique: two new clusters may both have the ring 1.9. So the original's ring proves nothing
 * at first. But that ring should end when the original does. If it is still there long afterwards, and the
 * claimant has no other peers to be in it with, then the machine that has left was the copy.
 */
static bool is_real_peer(const struct arbiter *a, const struct cluster *cluster,
                         const struct claimant *claimant)
{
    if (!is_in_ring_of_peer(cluster, claimant->node_id, claimant->ring))
        return false;
    if (!wire_ring_id_equal(claimant->ring, claimant->original_ring))
        return true;
    return a->now_ms >= claimant->original_ms + CLAIMANT_SILENCE_MS &&
           !has_refused_peer(&cluster->claimants, claimant);
}

/* ---- INIT ---- */

static void note_attempt(const struct arbiter *a, struct claimant *claimant, const struct machine *sender,
                         const struct wire_message *init)
{
    claimant->machine = *sender;
    claimant->ring = init->u.init.ring_id;
    claimant->refused_ms = a->now_ms;
}

static void update_mark(struct arbiter *a, const struct cluster *cluster, struct claimant *claimant,
                        const struct member *original)
{
    bool is_recognisable = claimant->machine.is_our_device || has_other_address(claimant);

    if (!is_recognisable || !is_in_ring_of_peer(cluster, original->node_id, original->reported.ring)) {
        claimant->is_marked = claimant->is_marked && is_recognisable && !is_real_peer(a, cluster, claimant);
        return;
    }
    if (!claimant->is_marked)
        emit_cluster_note(a, LOG_WARNING, cluster, claimant->node_id,
                          "a second machine with this node ID, at %s, is taken for a copy, and stays refused "
                          "if the one at %s disconnects",
                          claimant->machine.host, claimant->original.host);
    claimant->is_marked = true;
    claimant->original_ring = original->reported.ring;
}

void copies_on_duplicate(struct arbiter *a, struct cluster *cluster, const struct session *session,
                         const struct wire_message *init)
{
    const struct member *original = cluster_find_member(cluster, init->u.init.node_id);
    const struct machine sender = sender_of(session, init);
    struct claimant *claimant;

    forget_silent(a, &cluster->claimants);
    claimant = find(&cluster->claimants, original->node_id, &sender);
    if (claimant == NULL)
        claimant = add(a, &cluster->claimants, original->node_id);
    if (claimant == NULL)
        return;
    if (claimant->original_conn == original->conn && original->heard_ms > claimant->refused_ms)
        claimant->is_proven = true;
    note_attempt(a, claimant, &sender, init);
    claimant->original = machine_at(original->peer, original->is_our_device, original->instance);
    claimant->original_conn = original->conn;
    claimant->original_ms = a->now_ms;
    if (!claimant->is_proven)
        return;
    update_mark(a, cluster, claimant, original);
    presence_on_duplicate(a, cluster, claimant, true);
}

bool copies_admit(struct arbiter *a, struct cluster *cluster, const struct session *session,
                  const struct wire_message *init)
{
    struct claimants *list = &cluster->claimants;
    const struct machine sender = sender_of(session, init);
    struct claimant *claimant;

    forget_silent(a, list);
    claimant = find(list, init->u.init.node_id, &sender);
    if (claimant == NULL)
        return true;
    note_attempt(a, claimant, &sender, init);
    if (claimant->is_marked && !is_real_peer(a, cluster, claimant)) {
        presence_on_duplicate(a, cluster, claimant, false);
        return false;
    }
    if (claimant->is_proven && cluster->duplicate.node_id == claimant->node_id)
        presence_on_duplicate_admitted(a, cluster);
    ARRAY_REMOVE(list->items, list->count, (size_t)(claimant - list->items));
    return true;
}
