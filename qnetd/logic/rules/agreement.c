/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The agreement: a random ID that the arbiter and all nodes of a cluster have on their disks, together with
 * the length of an extended lease (docs/design/safety.md, "The extended lease").
 *
 * The ID tells the arbiter whether its own disk can be trusted. If a node comes with the recorded ID, no
 * other arbiter has offered an extended lease since the record was written, because that arbiter would first
 * have replaced the ID on every node. If a node comes with any other ID, the arbiter has lost its disk, or
 * has an old copy, and must assume that the absent nodes hold what was agreed. Each run of the arbiter renews
 * the ID, so that a disk which is reset at every boot is recognised by its old ID.
 *
 * A new agreement is made while all nodes are connected or confirmed off:
 *
 *   1. The arbiter writes its record. If it knows the present ID of every node, the record names the next ID
 *      too, so that nobody has to wait if the exchange is interrupted. No lease begins until step 3.
 *   2. It proposes the new ID. Each node stores it and reports it.
 *   3. It records the ID as the agreement, if no connection has ended in between.
 *
 * A node stores two lengths. `seconds` is an upper bound for every lease, and `common_s` a lower bound for
 * what the other nodes have stored. When the setting changes, the old agreement is valid until step 3, so the
 * proposal covers both the old length and the new one. The nodes learn the exact length afterwards.
 */
#include "qnetd/logic/rules/agreement.h"

#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "common/base/hash.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/bookkeeping/registry.h"
#include "qnetd/logic/bookkeeping/session.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/lease.h"
#include "qnetd/logic/rules/durable.h"
#include "qnetd/logic/rules/extended.h"
#include "qnetd/logic/rules/stale.h"

/* How long ACKs wait for a longer ordinary lease to reach the disk. A broken disk must not stop the vote. */
#define SAVE_TIMEOUT_MS 1000

bool agreement_is_known(const struct cluster *cluster, const struct member *member)
{
    return member_has_stored(member, cluster->agreement.id) ||
           member_has_stored(member, cluster->agreement.next_id);
}

/* Returns whether the member has agreed to extended leases under an ID that is not in the record. */
static bool is_foreign(const struct cluster *cluster, const struct member *member)
{
    return member->conn != 0 && member->state.stored.id != 0 && member->state.stored.seconds > 0 &&
           !agreement_is_known(cluster, member);
}

static void tell(struct arbiter *a, const struct member *member, struct wire_agreement terms)
{
    a->reply.type = WIRE_SET_OPTION_REPLY;
    a->reply.present = WIRE_HAS_AGREEMENT;
    a->reply.u.set_option.agreement = terms;
    emit_message(a, session_find(a, member->conn), &a->reply);
}

/* ---- nodes that bring an agreement unknown to this arbiter ---- */

/*
 * Notes that this run of the arbiter has dealt with an agreement. Returns false if that was already noted.
 * The note is deliberately not saved to disk: each time a spare host takes over, it must assume again that
 * absent nodes hold leases.
 */
static bool note_seen(struct cluster *cluster, struct wire_agreement agreement)
{
    for (size_t i = 0; i < ARRAY_COUNT(cluster->seen); i++)
        if (cluster->seen[i].id == agreement.id && cluster->seen[i].seconds >= agreement.seconds)
            return false;
    memmove(cluster->seen + 1, cluster->seen, sizeof(cluster->seen) - sizeof(cluster->seen[0]));
    cluster->seen[0] = agreement;
    return true;
}

/* Returns whether some node has the recorded agreement ID, which proves that the record is the newest. */
static bool record_is_confirmed(const struct cluster *cluster)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_reporting(cluster, m) && agreement_is_known(cluster, m))
            return true;
    return false;
}

static void allow_for_foreign(struct arbiter *a, struct cluster *cluster, struct member *member)
{
    const struct node_set *nodes = &member->reported.config;

    if (member->reported.reviewed_id == member->state.stored.id)
        return;
    member->reported.reviewed_id = member->state.stored.id;
    if (!note_seen(cluster, member->state.stored) || record_is_confirmed(cluster))
        return;
    stale_on_unknown_id(cluster, member->state.stored.id);
    if (member->state.stored.seconds == 0)
        return;
    cluster->lacked_record = true;
    emit_cluster_note(a, LOG_WARNING, cluster, member->node_id,
                      "this arbiter has no record of the node's agreement, so absent nodes may hold extended "
                      "leases");
    for (uint32_t i = 0; i < nodes->count; i++) {
        const struct extended_holder lease = {.node_id = nodes->ids[i],
                                              .seconds = member->state.stored.seconds,
                                              .withdrawal_ms =
                                                  nodes->count > 2 ? lease_ring_change_ms(member) : 0};
        const struct member *other = cluster_find_member(cluster, lease.node_id);

        if ((other != NULL && other->conn != 0) || node_set_has(&cluster->confirmed_off, lease.node_id))
            continue;
        extended_inherit(a, cluster, &lease);
    }
}

/* ---- keeping the recorded agreement true ---- */

static uint32_t setting_s(const struct cluster *cluster, const struct member *member)
{
    bool is_possible =
        member->tls_cert_verified && wire_has_halves(cluster->algorithm, member->reported.config.count);

    return is_possible ? member->state.setting_s : 0;
}

/* Returns the longest extended lease that this member still consents to under the recorded agreement. */
static uint32_t consent_s(const struct cluster *cluster, const struct member *member)
{
    if (!agreement_is_known(cluster, member) ||
        !node_set_equal(&member->reported.config, &cluster->agreement.nodes))
        return 0;
    return setting_s(cluster, member);
}

/*
 * Tells the nodes to store a common_s of 0. That field is a lower bound for what the other nodes have stored,
 * and a node with upstream's device stores nothing.
 */
static void allow_for_upstream(struct arbiter *a, struct cluster *cluster)
{
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!member_is_reporting(cluster, m) || m->state.stored.common_s == 0)
            continue;
        m->state.stored.common_s = 0;
        tell(a, m, m->state.stored);
    }
}

void agreement_review(struct arbiter *a, struct cluster *cluster)
{
    struct agreement *agreement = &cluster->agreement;
    bool has_upstream = false;

    if (!a->settings.strict)
        return;
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!member_is_reporting(cluster, m))
            continue;
        has_upstream = has_upstream || !m->is_our_device;
        if (m->reported.has_config)
            allow_for_foreign(a, cluster, m);
        if (agreement->id == 0)
            continue;
        if (consent_s(cluster, m) < agreement->seconds) {
            agreement->seconds = consent_s(cluster, m);
            cluster->proposal.was_adopted = false;
        }
        if (lease_bound_ms(m, &a->settings) > agreement->lease_ms) {
            agreement->lease_ms = lease_bound_ms(m, &a->settings);
            cluster->durable.awaited_until_ms = a->now_ms + SAVE_TIMEOUT_MS;
        }
    }
    if (has_upstream)
        allow_for_upstream(a, cluster);
}

/* ---- making a new agreement ---- */

/* What the connected nodes want, and what they have stored. */
struct summary {
    bool is_partial; /* some nodes are confirmed off */
    uint32_t wanted_s;
    uint32_t longest_stored_s;
    uint32_t shortest_stored_s;
    uint32_t longest_lease_ms;
    uint32_t longest_extended_s;
    bool all_have_certificates;
    bool all_have_agreement;
    bool all_have_proposal;
    bool all_are_exact;  /* each node's `seconds` and `common_s` equal the agreed length */
    bool all_say_wait;   /* all nodes ask that stale nodes wait */
    uint64_t foreign_id; /* some member's agreement ID that is not in the record, or 0 */
};

/* Replaces the low 16 bits of an ID with a hash of the node list, so that a changed list can be detected. */
static uint64_t with_node_list(uint64_t id, const struct node_set *nodes)
{
    return (id & ~UINT64_C(0xffff)) |
           (hash_bytes(HASH_START, nodes->ids, nodes->count * sizeof(*nodes->ids)) & 0xffff);
}

static void add_to_summary(const struct arbiter *a, const struct cluster *cluster,
                           const struct member *member, struct summary *summary)
{
    const struct wire_agreement *stored = &member->state.stored;

    summary->wanted_s = MIN(summary->wanted_s, setting_s(cluster, member));
    /*
     * Agree on no more than the switched-off nodes are known to have stored. If the arbiter loses its disk
     * again, they will wait only that long for the others' leases.
     */
    if (summary->is_partial)
        summary->wanted_s =
            MIN(summary->wanted_s,
                stored->id == with_node_list(stored->id, &cluster->config) ? stored->common_s : 0);
    summary->longest_stored_s = MAX(summary->longest_stored_s, stored->seconds);
    summary->shortest_stored_s = MIN(summary->shortest_stored_s, stored->seconds);
    summary->longest_lease_ms = MAX(summary->longest_lease_ms, lease_bound_ms(member, &a->settings));
    summary->longest_extended_s = MAX(summary->longest_extended_s, member->grant.extended_s);
    summary->all_have_certificates &= member->tls_cert_verified;
    summary->all_have_agreement &= member_has_agreement(cluster, member);
    summary->all_have_proposal &= member_has_stored(member, cluster->proposal.terms.id);
    summary->all_are_exact &=
        stored->seconds == cluster->agreement.seconds && stored->common_s == stored->seconds;
    summary->all_say_wait &= member->state.stale_waits;
    if (is_foreign(cluster, member))
        summary->foreign_id = stored->id;
}

/*
 * Sums up what the nodes want and have stored. Returns true only if an agreement can be made now:
 *  - Each configured node is confirmed off, or runs our device and reports the cluster's node list.
 *  - No other node is a member.
 *  - No node holds a longer extended lease than the nodes now want.
 */
static bool summarise_members(const struct arbiter *a, const struct cluster *cluster, struct summary *summary)
{
    uint32_t off_count = cluster_count_off(cluster);

    *summary = (struct summary){.is_partial = off_count > 0,
                                .wanted_s = WIRE_FOREVER_S,
                                .shortest_stored_s = WIRE_FOREVER_S,
                                .all_have_certificates = true,
                                .all_have_agreement = true,
                                .all_have_proposal = true,
                                .all_are_exact = true,
                                .all_say_wait = true};
    if (cluster->connected_count == 0 || cluster->connected_count + off_count != cluster->config.count)
        return false;
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!member_is_reporting(cluster, m) || !m->is_our_device ||
            !node_set_has(&cluster->config, m->node_id) ||
            !node_set_equal(&m->reported.config, &cluster->config))
            return false;
        add_to_summary(a, cluster, m, summary);
    }
    return summary->longest_extended_s <= summary->wanted_s;
}

static bool needs_new_id(const struct arbiter *a, const struct cluster *cluster,
                         const struct summary *summary)
{
    const struct agreement *agreement = &cluster->agreement;

    /*
     * If some nodes are off or lack a certificate, the ID is not renewed as a matter of routine. But an ID
     * that the arbiter does not know is replaced, because it would make the nodes wait after every restart.
     */
    if (summary->is_partial)
        return summary->foreign_id != 0;
    if (!summary->all_have_certificates && summary->longest_stored_s == 0)
        return false;
    if (!summary->all_have_agreement)
        return true;
    if (agreement->seconds != summary->wanted_s || !node_set_equal(&agreement->nodes, &cluster->config))
        return true;
    if (cluster->proposal.was_adopted)
        return false;
    /*
     * The ID is from an earlier run of the arbiter. Renew it, so that an old copy of the disk can be
     * detected. With etcd the ID may stay, because etcd must never be restored from a copy.
     */
    return !summary->all_are_exact ||
           (!a->settings.shared && (agreement->seconds > 0 || agreement->stale_waits));
}

/*
 * Returns the agreement ID that the switched-off nodes will come back with. Usually that is the unknown ID
 * which the connected nodes brought. But if the connected nodes were themselves off when the recorded
 * agreement was made, the absent nodes have the recorded ID.
 */
static uint64_t id_of_absent(const struct agreement *agreement, const struct summary *summary)
{
    if (!summary->is_partial)
        return 0;
    return summary->foreign_id == agreement->replaced_id ? agreement->id : summary->foreign_id;
}

/*
 * Begins a proposal (step 1 at the top of this file).
 *
 * The record has room for only one next ID. If an earlier renewal was interrupted, some nodes may have stored
 * its ID already, so that ID is proposed again. An old copy of the disk may contain it too, so another
 * renewal follows at once.
 */
static void prepare(struct arbiter *a, struct cluster *cluster, const struct summary *summary)
{
    bool is_resumed = cluster->agreement.next_id != 0 && summary->foreign_id == 0;
    struct wire_agreement terms = {.id = cluster->agreement.next_id,
                                   .seconds = MAX(summary->wanted_s, summary->longest_stored_s)};

    if (!is_resumed)
        terms.id = with_node_list(cluster_new_number(a, cluster), &cluster->config);
    if (terms.id == with_node_list(terms.id, &cluster->config))
        terms.common_s = MIN(summary->wanted_s, summary->shortest_stored_s);
    if (summary->foreign_id == 0)
        cluster->agreement.next_id = terms.id;
    cluster->proposal = (struct cluster_proposal){.terms = terms,
                                                  .step = PROPOSAL_SAVING,
                                                  .replaced_id = id_of_absent(&cluster->agreement, summary),
                                                  .is_resumed = is_resumed};
    cluster->durable.is_probing = true;
}

static void tell_all(struct arbiter *a, struct cluster *cluster, struct wire_agreement terms)
{
    (void)note_seen(cluster, terms);
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        tell(a, m, terms);
}

static void adopt(struct arbiter *a, struct cluster *cluster, const struct summary *summary)
{
    struct agreement *agreement = &cluster->agreement;
    char length[WIRE_DURATION_TEXT_SIZE];

    node_set_copy(&agreement->nodes, &cluster->config);
    agreement->id = cluster->proposal.terms.id;
    agreement->next_id = 0;
    agreement->replaced_id = cluster->proposal.replaced_id;
    agreement->seconds = summary->wanted_s;
    agreement->lease_ms = summary->longest_lease_ms;
    cluster->proposal.step = PROPOSAL_NONE;
    cluster->proposal.was_adopted = true;
    if (cluster->proposal.is_resumed)
        prepare(a, cluster, summary);
    else if (agreement->seconds > 0)
        emit_cluster_note(a, LOG_INFO, cluster, 0,
                          "the nodes agree that half of them may keep the vote %s without the arbiter",
                          wire_duration_text(agreement->seconds, length));
}

/*
 * Tells the nodes the exact lease length once the new agreement is on disk.
 *
 * This may lower the length that a node has stored, so it is done only for a newly adopted ID. An older ID
 * may once have stood for a longer lease, and an old copy of the record would still permit that lease.
 */
static void make_exact(struct arbiter *a, struct cluster *cluster, const struct summary *summary)
{
    const struct agreement *agreement = &cluster->agreement;

    if (summary->all_are_exact || !cluster->proposal.was_adopted || cluster->proposal.step != PROPOSAL_NONE ||
        !durable_is_current(cluster))
        return;
    cluster->proposal.step = PROPOSAL_DONE;
    tell_all(a, cluster, (struct wire_agreement){agreement->id, agreement->seconds, agreement->seconds});
}

void agreement_negotiate(struct arbiter *a, struct cluster *cluster)
{
    struct cluster_proposal *proposal = &cluster->proposal;
    bool is_under_way = proposal->step == PROPOSAL_SAVING || proposal->step == PROPOSAL_SENT;
    struct summary summary;
    bool must_begin;

    if (!a->settings.strict || !summarise_members(a, cluster, &summary))
        return;
    if (is_under_way)
        must_begin =
            summary.wanted_s > proposal->terms.seconds || summary.wanted_s < proposal->terms.common_s;
    else
        must_begin = needs_new_id(a, cluster, &summary);
    if (must_begin) {
        prepare(a, cluster, &summary);
    } else if (proposal->step == PROPOSAL_SAVING) {
        if (cluster->durable.is_probing || !durable_is_current(cluster))
            return;
        proposal->step = PROPOSAL_SENT;
        tell_all(a, cluster, proposal->terms);
    } else if (proposal->step == PROPOSAL_SENT) {
        if (summary.all_have_proposal)
            adopt(a, cluster, &summary);
    } else if (summary.all_have_agreement) {
        cluster->agreement.lease_ms = summary.longest_lease_ms;
        make_exact(a, cluster, &summary);
    }
    /* "stale_node: wait" comes into force here, and stale_review() ends it. */
    if (summary.all_say_wait && summary.all_have_certificates && cluster->agreement.id != 0)
        cluster->agreement.stale_waits = true;
}

void agreement_interrupt(struct cluster *cluster)
{
    cluster->proposal.step = PROPOSAL_NONE;
}

void agreement_announce(struct arbiter *a, struct cluster *cluster)
{
    bool is_current = durable_is_current(cluster);

    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        bool is_saved = is_current || (m->vote.available_s > 0 && !cluster->durable.failed);
        uint32_t seconds = is_saved && member_has_agreement(cluster, m) ? cluster->agreement.seconds : 0;

        if (!member_is_reporting(cluster, m) || seconds == m->vote.available_s)
            continue;
        m->vote.available_s = seconds;
        a->reply.type = WIRE_SET_OPTION_REPLY;
        a->reply.present = WIRE_HAS_EXTENDED;
        a->reply.u.set_option.extended = (struct wire_extended){.node_id = m->node_id, .seconds = seconds};
        emit_message(a, session_find(a, m->conn), &a->reply);
    }
}
