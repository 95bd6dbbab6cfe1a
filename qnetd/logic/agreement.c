/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The agreement: a random ID that the arbiter and all nodes of a cluster have on their disks, together with
 * the length of an extended lease (docs/design/safety.md, "The extended lease").
 *
 * The ID tells the arbiter whether its own disk can be trusted. If a node comes with the recorded ID, no
 * other arbiter has offered an extended lease since the record was written, because that arbiter would first
 * have replaced the ID on every node. If a node comes with any other ID, the arbiter has lost its disk, or
 * has an old copy, and must assume that the absent node holds what was agreed.
 *
 * A new agreement is made while all nodes are connected:
 *
 *   1. The arbiter makes sure that it can write its record. Otherwise the nodes would store an ID that the
 *      arbiter does not know after a restart, and would wait for a lease that was never offered.
 *   2. It proposes a new ID. Each node stores it and reports it.
 *   3. It records the ID, if no connection has ended in between.
 *
 * The length on a node's disk is an upper bound. When the setting is lowered, the nodes store the new ID with
 * the old length, since the old agreement is valid until step 3. They learn the new length afterwards.
 */
#include "common/base/hash.h"
#include "qnetd/logic/lease.h"
#include "qnetd/logic/machine.h"

/* How long ACKs wait for a longer ordinary lease to reach the disk. A broken disk must not stop the vote. */
#define SAVE_TIMEOUT_MS 1000

static bool can_agree(const struct member *member)
{
    return member->conn != 0 && member->has_state && member->tls_cert_verified;
}

bool member_has_agreement(const struct cluster *cluster, const struct member *member)
{
    return can_agree(member) && cluster->agreement.id != 0 &&
           member->state.stored.id == cluster->agreement.id;
}

static bool has_proposal(const struct cluster *cluster, const struct member *member)
{
    return can_agree(member) && cluster->proposal.terms.id != 0 &&
           member->state.stored.id == cluster->proposal.terms.id;
}

/* ---- a node with a foreign agreement ---- */

/*
 * Remembers that the node has come with its agreement. False if that was already known. This is deliberately
 * not in the record: a spare host must be suspicious again each time it takes over.
 */
static bool note_foreign(struct cluster *cluster, const struct member *member)
{
    struct foreign_agreement *known = cluster->foreign;

    for (size_t i = 0; i < 2; i++)
        if (known[i].node_id == member->node_id && known[i].id == member->state.stored.id)
            return false;
    if (known[0].node_id != member->node_id)
        known[1] = known[0];
    known[0] = (struct foreign_agreement){member->node_id, member->state.stored.id};
    return true;
}

static void allow_for_foreign(struct arbiter *a, struct cluster *cluster, const struct member *member)
{
    const struct node_set *nodes = &member->reported.config;

    if (!can_agree(member) || member->state.stored.id == 0 || member->state.stored.seconds == 0 ||
        member_has_agreement(cluster, member) || has_proposal(cluster, member) ||
        !note_foreign(cluster, member))
        return;
    if (member->claim == WIRE_CLAIM_SOLE_HOLDER) /* then the other node holds nothing */
        return;
    for (uint32_t i = 0; i < nodes->count; i++) {
        const struct member *other = cluster_find_member(cluster, nodes->ids[i]);

        if (other != NULL && other->conn != 0)
            continue;
        emit_decision(a, cluster,
                      "node %u has an agreement that this arbiter has no record of, so node %u may hold an "
                      "extended lease",
                      member->node_id, nodes->ids[i]);
        if (extended_assume(a, cluster, nodes->ids[i], member->state.stored.seconds) == NULL)
            a->out->failed = true;
    }
}

/* ---- keeping the recorded agreement true ---- */

/* The longest extended lease that this member still consents to under the recorded agreement. */
static uint32_t consent_s(const struct cluster *cluster, const struct member *member)
{
    if (!member_has_agreement(cluster, member) && !has_proposal(cluster, member))
        return 0;
    return node_set_equal(&member->reported.config, &cluster->agreement.nodes) ? member->state.setting_s : 0;
}

void agreement_review(struct arbiter *a, struct cluster *cluster)
{
    struct agreement *agreement = &cluster->agreement;

    if (!a->settings.strict)
        return;
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!member_is_reporting(cluster, m))
            continue;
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
}

/* ---- making a new one ---- */

/* What the connected nodes want, and what they have stored. */
struct survey {
    uint32_t wanted_s;
    uint32_t longest_stored_s;
    uint32_t longest_lease_ms;
    bool all_have_agreement;
    bool all_have_proposal;
};

/* False unless all configured nodes, and no others, are connected, can agree, and hold no extended lease. */
static bool take_survey(const struct arbiter *a, const struct cluster *cluster, struct survey *survey)
{
    *survey = (struct survey){.wanted_s = cluster->config.count == 2 ? WIRE_FOREVER_S : 0,
                              .all_have_agreement = true,
                              .all_have_proposal = true};
    if (cluster->connected_count == 0 || cluster->connected_count != cluster->config.count)
        return false;
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!can_agree(m) || !member_is_reporting(cluster, m) || m->grant.extended_s > 0 ||
            !node_set_has(&cluster->config, m->node_id) ||
            !node_set_equal(&m->reported.config, &cluster->config))
            return false;
        if (m->state.setting_s < survey->wanted_s)
            survey->wanted_s = m->state.setting_s;
        if (m->state.stored.seconds > survey->longest_stored_s)
            survey->longest_stored_s = m->state.stored.seconds;
        if (lease_bound_ms(m, &a->settings) > survey->longest_lease_ms)
            survey->longest_lease_ms = lease_bound_ms(m, &a->settings);
        survey->all_have_agreement = survey->all_have_agreement && member_has_agreement(cluster, m);
        survey->all_have_proposal = survey->all_have_proposal && has_proposal(cluster, m);
    }
    return true;
}

static void propose(struct arbiter *a, struct cluster *cluster, struct wire_agreement terms)
{
    cluster->proposal.terms = terms;
    cluster->proposal.is_open = true;
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        a->reply.type = WIRE_SET_OPTION_REPLY;
        a->reply.present = WIRE_HAS_AGREEMENT;
        a->reply.u.set_option.agreement = terms;
        emit_message(a, session_find(a, m->conn), &a->reply);
    }
}

/* IDs need to be unique, not secret. The highest bit keeps them apart from 0 and other small numbers. */
static uint64_t new_id(const struct arbiter *a, const struct cluster *cluster)
{
    const uint64_t parts[] = {a->settings.seed, cluster->id, cluster->proposal.terms.id, a->now_ms};

    return hash_bytes(HASH_START, parts, sizeof(parts)) | UINT64_C(1) << 63;
}

static void adopt(struct arbiter *a, struct cluster *cluster, const struct survey *survey)
{
    struct agreement *agreement = &cluster->agreement;
    char length[WIRE_DURATION_TEXT_SIZE];

    if (node_set_copy(&agreement->nodes, &cluster->config) != Q_OK) {
        a->out->failed = true;
        return;
    }
    agreement->id = cluster->proposal.terms.id;
    agreement->seconds = survey->wanted_s;
    agreement->lease_ms = survey->longest_lease_ms;
    cluster->proposal.is_open = false;
    cluster->proposal.was_adopted = true;
    if (agreement->seconds > 0)
        emit_cluster_note(a, LOG_INFO, cluster, 0,
                          "both nodes agree that a node which is left alone may keep the vote %s without the "
                          "arbiter",
                          wire_duration_text(agreement->seconds, length));
}

/*
 * The nodes may lower the length on their disks only under an ID that never stood for a longer lease, since
 * an old copy of the record would still permit that one.
 */
static bool is_up_to_date(const struct cluster *cluster, const struct survey *survey)
{
    const struct agreement *agreement = &cluster->agreement;

    return survey->all_have_agreement && agreement->seconds == survey->wanted_s &&
           node_set_equal(&agreement->nodes, &cluster->config) &&
           (survey->longest_stored_s <= agreement->seconds || cluster->proposal.was_adopted);
}

void agreement_negotiate(struct arbiter *a, struct cluster *cluster)
{
    const struct cluster_proposal *proposal = &cluster->proposal;
    struct agreement *agreement = &cluster->agreement;
    struct survey survey;
    bool is_pending;

    if (!a->settings.strict || !take_survey(a, cluster, &survey))
        return;
    is_pending = proposal->is_open && proposal->terms.id != agreement->id;
    if (is_pending && proposal->terms.seconds >= survey.wanted_s) {
        if (survey.all_have_proposal)
            adopt(a, cluster, &survey);
    } else if (!is_pending && is_up_to_date(cluster, &survey)) {
        agreement->lease_ms = survey.longest_lease_ms;
        if (survey.longest_stored_s > agreement->seconds && !proposal->is_open && durable_is_current(cluster))
            propose(a, cluster, (struct wire_agreement){agreement->id, agreement->seconds});
    } else if (cluster->durable.works) {
        uint32_t seconds =
            survey.wanted_s > survey.longest_stored_s ? survey.wanted_s : survey.longest_stored_s;

        propose(a, cluster, (struct wire_agreement){new_id(a, cluster), seconds});
    } else {
        cluster->durable.is_probing = true;
    }
}
