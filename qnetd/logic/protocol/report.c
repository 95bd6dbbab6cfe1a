/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles the messages of a cluster member: node lists, heuristics, requests for the vote, and options
 * (docs/spec/qnet-protocol.md section 8, arbitration.md sections 3 to 6).
 *
 * Each report is validated and committed before the cluster is decided again, so no decision mixes old and
 * new data (defects U2, U11). A reply only repeats what has already been decided. A changed vote is always
 * sent as VOTE_INFO, which the device must confirm.
 */
#include "qnetd/logic/protocol/report.h"

#include <stdlib.h>

#include "common/base/alloc.h"
#include "qnetd/logic/algorithms/verdict.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/bookkeeping/session.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/decision/delivery.h"
#include "qnetd/logic/decision/explanation.h"
#include "qnetd/logic/decision/presence.h"
#include "qnetd/logic/decision/services.h"
#include "qnetd/logic/protocol/confirm_off.h"
#include "qnetd/logic/rules/extended.h"
#include "qnetd/logic/rules/grace.h"
#include "qnetd/logic/rules/incumbent.h"
#include "qnetd/logic/rules/view.h"

static const struct algorithm *algorithm_of(const struct session *session)
{
    return &algorithm_table[session->cluster->algorithm];
}

/* ---- replies ---- */

static void reply_vote(struct arbiter *a, struct session *session, enum wire_type type,
                       const struct wire_message *request, enum wire_vote vote)
{
    struct member *member = session->member;
    struct wire_message *reply = &a->reply;
    char wait[FIELDS_SIZE] = "";

    reply->type = type;
    reply->present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_VOTE) | WIRE_HAS(WIRE_TLV_RING_ID);
    reply->seq = request->seq;
    reply->u.vote.vote = vote;
    reply->u.vote.ring_id = member->reported.ring;
    if (type == WIRE_NODE_LIST_REPLY) {
        reply->present |= WIRE_HAS(WIRE_TLV_NODE_LIST_TYPE);
        reply->u.vote.list_type = request->u.node_list.list_type;
    }
    if (type == WIRE_HEURISTICS_CHANGE_REPLY) {
        reply->present |= WIRE_HAS(WIRE_TLV_HEURISTICS);
        reply->u.vote.heuristics = request->u.heuristics_change.heuristics;
    }
    explanation_add(a, session->cluster, member, reply, wait);
    member->vote.latest = vote;
    emit_message(a, session, reply);
}

/* Returns the vote to put into a reply to this member. */
static enum wire_vote current_vote(const struct session *session)
{
    const struct member *member = session->member;

    if (algorithm_of(session)->decide == NULL)
        return WIRE_VOTE_ACK;
    if (!member_is_reporting(session->cluster, member))
        return WIRE_VOTE_ASK_LATER;
    if (!member_has_current_verdict(member))
        return WIRE_VOTE_WAIT_FOR_REPLY;
    return algorithm_of(session)->pushes_votes ? WIRE_VOTE_NO_CHANGE : member->vote.verdict;
}

/* ---- committing ---- */

/* Checks a node list. Returns WIRE_ERROR_NONE, or `error` if the list cannot be accepted. */
static enum wire_error check_list(const struct arbiter *a, const struct session *session,
                                  const struct wire_node_list *list, enum wire_error error)
{
    bool own = false;

    if (list->node_count > a->settings.nodes_per_cluster_max)
        return error;
    if (!algorithm_of(session)->needs_config)
        return WIRE_ERROR_NONE;
    for (uint32_t i = 0; i < list->node_count; i++)
        own = own || list->nodes[i].node_id == session->member->node_id;
    return own ? WIRE_ERROR_NONE : error;
}

/*
 * Returns whether the cluster's lists, with this one, name too many nodes. Twice the limit is allowed,
 * because old and new lists are both in use while nodes are being replaced.
 */
static bool names_too_many(const struct arbiter *a, const struct cluster *cluster,
                           const struct node_set *list)
{
    return view_names_too_many(cluster, list, 2 * a->settings.nodes_per_cluster_max);
}

/* Answers a list with an error. If the list is too long, the log and our device are told the limit. */
static void refuse_list(struct arbiter *a, struct session *session, enum wire_error error,
                        const struct wire_message *message)
{
    uint32_t count = message->u.node_list.node_count, limit = a->settings.nodes_per_cluster_max;

    if (count > limit)
        emit_session_note(a, LOG_WARNING, session,
                          "its list has %u nodes, but a cluster may have only %u (max_nodes_per_cluster)",
                          count, limit);
    if (count > limit && session->member->is_our_device)
        emit_node_limit(a, session, error, message);
    else
        emit_error(a, session, error, message);
}

static bool names_two_nodes(const struct wire_node_list *list)
{
    return list->node_count == 2 && list->nodes[0].node_id != list->nodes[1].node_id;
}

/* Converts a node list to a set. The list must have passed check_list(), which limits its length. */
static void list_to_set(const struct wire_node_list *list, struct node_set *set)
{
    uint32_t *ids = q_malloc(list->node_count * sizeof(*ids));

    for (uint32_t i = 0; i < list->node_count; i++)
        ids[i] = list->nodes[i].node_id;
    node_set_assign(set, ids, list->node_count);
    free(ids);
}

/*
 * Handles a member's first report after INIT. An expiring grant becomes a held one again, which a confirmed
 * NACK can end. During the startup grace period, a new member also counts as a holder, since it may have a
 * vote from an earlier arbiter.
 */
static void on_reporting(struct arbiter *a, struct cluster *cluster, struct member *member)
{
    extended_on_reporting(member);
    if (member->grant.state == GRANT_EXPIRING) {
        member->grant.state = GRANT_HELD;
        member->grant.restored = false;
        cluster->expiring_count--;
    }
    if (member->grant.state == GRANT_NONE && grace_applies_to(a, cluster, member))
        member->grant.state = GRANT_HELD;
}

static void commit(struct arbiter *a, struct session *session, bool was_reporting)
{
    if (!member_is_reporting(session->cluster, session->member))
        return;
    if (!was_reporting)
        on_reporting(a, session->cluster, session->member);
    delivery_evaluate(a, session->cluster);
}

static void on_config(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    const struct wire_node_list *list = &message->u.node_list;
    struct member *member = session->member;
    bool was_reporting = member_is_reporting(session->cluster, member);
    enum wire_error error = check_list(a, session, list, WIRE_ERROR_INVALID_CONFIG_LIST);
    struct node_set config = {NULL, 0};

    if (algorithm_of(session)->two_nodes_only && !names_two_nodes(list))
        error = WIRE_ERROR_UNSUPPORTED_ALGORITHM;
    if (error != WIRE_ERROR_NONE) {
        refuse_list(a, session, error, message);
        return;
    }
    list_to_set(list, &config);
    if (names_too_many(a, session->cluster, &config)) {
        node_set_fini(&config);
        emit_error(a, session, WIRE_ERROR_INVALID_CONFIG_LIST, message);
        return;
    }
    free(member->reported.config_nodes);
    member->reported.config_nodes = q_memdup(list->nodes, list->node_count * sizeof(*list->nodes));
    if (!member->reported.has_config || !node_set_equal(&member->reported.config, &config))
        delivery_on_new_lists(a, session->cluster);
    node_set_move(&member->reported.config, &config);
    member->reported.config_node_count = list->node_count;
    member->reported.has_config = true;
    member->reported.has_config_version = wire_has(message, WIRE_TLV_CONFIG_VERSION);
    member->reported.config_version = list->config_version;
    commit(a, session, was_reporting);
    reply_vote(a, session, WIRE_NODE_LIST_REPLY, message,
               algorithm_of(session)->pushes_votes ? current_vote(session) : WIRE_VOTE_NO_CHANGE);
}

static void on_membership(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    const struct wire_node_list *list = &message->u.node_list;
    struct member *member = session->member;
    bool was_reporting = member_is_reporting(session->cluster, member);
    enum wire_error error = check_list(a, session, list, WIRE_ERROR_INVALID_MEMBERSHIP_LIST);
    struct node_set membership = {NULL, 0};

    if (error != WIRE_ERROR_NONE) {
        refuse_list(a, session, error, message);
        return;
    }
    list_to_set(list, &membership);
    node_set_add(&membership, member->node_id);
    if (names_too_many(a, session->cluster, &membership)) {
        node_set_fini(&membership);
        emit_error(a, session, WIRE_ERROR_INVALID_MEMBERSHIP_LIST, message);
        return;
    }
    if (!wire_ring_id_equal(member->reported.ring, list->ring_id) ||
        !node_set_equal(&member->reported.membership, &membership))
        delivery_on_new_lists(a, session->cluster);
    /*
     * A node may have claimed in INIT to be the sole holder. That claim ends if it joins a new ring with
     * others.
     */
    if (member->claim == WIRE_CLAIM_SOLE_HOLDER && membership.count > 1 &&
        !wire_ring_id_equal(member->reported.ring, list->ring_id))
        member->claim = WIRE_CLAIM_LAST_HOLDER;
    for (uint32_t i = 0; i < membership.count; i++)
        node_set_remove(&session->cluster->confirmed_off, membership.ids[i]);
    node_set_move(&member->reported.membership, &membership);
    member->reported.has_membership = true;
    member->reported.ring = list->ring_id;
    member->reported.heuristics = list->heuristics;
    member->reported.heuristics_membership = list->heuristics;
    member->reported.ring_weight = list->weight;
    member->vote.is_due = true;
    member->vote.relapsed = false;
    member->vote.withdrawing = false; /* the node will get a new verdict for its new ring */
    /*
     * Ignore a confirmation that is still on its way. It is for the former ring, and upstream's device
     * confirms such a vote without casting it.
     */
    member->vote.unconfirmed = false;
    if (algorithm_of(session)->decide == NULL) {
        member->vote.verdict = WIRE_VOTE_ACK;
        member->vote.ring = member->reported.ring;
        member->vote.is_due = false;
    }
    commit(a, session, was_reporting);
    reply_vote(a, session, WIRE_NODE_LIST_REPLY, message, current_vote(session));
}

static void on_quorum(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    struct member *member = session->member;
    bool told_nack = member_has_current_verdict(member) && member->vote.verdict == WIRE_VOTE_NACK &&
                     !member->vote.unconfirmed;
    bool was_quorate = member->reported.has_quorum && member->reported.quorate;

    member->reported.has_quorum = true;
    member->reported.quorate = message->u.node_list.quorate;
    if (was_quorate && !member->reported.quorate) {
        incumbent_expect_quorum(member, a->now_ms);
        delivery_advise_on_timeouts(a, session);
    }
    if (!member->reported.quorate)
        delivery_on_inquorate(a, session);
    else if (told_nack && !member->vote.withdrawing)
        delivery_on_relapse(a, session);
    reply_vote(a, session, WIRE_NODE_LIST_REPLY, message,
               algorithm_of(session)->votes_on_quorum ? current_vote(session) : WIRE_VOTE_NO_CHANGE);
}

void report_on_node_list(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    switch (message->u.node_list.list_type) {
    case WIRE_LIST_INITIAL_CONFIG:
    case WIRE_LIST_CHANGED_CONFIG:
        on_config(a, session, message);
        return;
    case WIRE_LIST_MEMBERSHIP:
        on_membership(a, session, message);
        return;
    case WIRE_LIST_QUORUM:
        on_quorum(a, session, message);
        return;
    }
}

void report_on_heuristics(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    struct member *member = session->member;
    enum wire_vote vote = WIRE_VOTE_NO_CHANGE;

    member->reported.heuristics = message->u.heuristics_change.heuristics;
    member->reported.heuristics_regular = member->reported.heuristics;
    commit(a, session, true);
    if (algorithm_of(session)->pushes_votes && !member_is_reporting(session->cluster, member))
        vote = WIRE_VOTE_ASK_LATER;
    reply_vote(a, session, WIRE_HEURISTICS_CHANGE_REPLY, message, vote);
}

void report_on_ask(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    enum wire_vote vote = current_vote(session);

    if (algorithm_of(session)->pushes_votes) {
        emit_error(a, session, WIRE_ERROR_UNSUPPORTED_BY_ALGORITHM, message);
        return;
    }
    if (algorithm_of(session)->asks_again && vote == WIRE_VOTE_WAIT_FOR_REPLY)
        vote = WIRE_VOTE_ASK_LATER;
    reply_vote(a, session, WIRE_ASK_FOR_VOTE_REPLY, message, vote);
}

/*
 * Changes the heartbeat interval. A longer one can lengthen the lease, so the record is checked again. That
 * is needed even if the member has no grant, because its grant may be on its way to the disk.
 */
static void set_heartbeat(struct arbiter *a, struct session *session, uint32_t heartbeat_ms)
{
    struct member *member = session->member;
    bool longer = heartbeat_ms > member->heartbeat_ms_longest;

    member->heartbeat_ms = heartbeat_ms;
    if (longer)
        member->heartbeat_ms_longest = heartbeat_ms;
    session_schedule(a, session);
    if (longer)
        delivery_evaluate(a, session->cluster);
}

void report_on_set_option(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    const struct wire_set_option *option = &message->u.set_option;
    struct member *member = session->member;
    struct wire_message *reply = &a->reply;
    struct wire_numbers still_running = {0};

    if (wire_has(message, WIRE_TLV_HEARTBEAT_INTERVAL)) {
        if (option->heartbeat_ms < a->settings.heartbeat_ms_min ||
            option->heartbeat_ms > a->settings.heartbeat_ms_max) {
            emit_error(a, session, WIRE_ERROR_INVALID_HEARTBEAT_INTERVAL, message);
            return;
        }
        set_heartbeat(a, session, option->heartbeat_ms);
    }
    if (wire_has(message, WIRE_TLV_KEEP_ACTIVE_PARTITION))
        member->reported.keep_active_partition = option->keep_active_partition;
    if ((message->present & WIRE_HAS_WEIGHT) != 0) {
        member->reported.weight = option->weight;
        member->vote.weights_digest = 0;
        services_announce(a, session->cluster);
    }
    if (member->is_our_device && (message->present & WIRE_HAS_DEVICE_STATE) != 0) {
        if (member->state.heuristics_ms == 0)
            member->heuristics_since_ms = a->now_ms;
        member->state = option->state;
        commit(a, session, true);
    }
    if ((message->present & WIRE_HAS_ENDED) != 0 &&
        extended_on_ended(a, session->cluster, member, &option->ended))
        delivery_evaluate(a, session->cluster);
    if ((message->present & WIRE_HAS_OFF) != 0)
        still_running = confirm_off_on_message(a, session->cluster, member, &option->off);
    /* Fill in the reply only now, because the calls above build their own messages in a->reply. */
    reply->type = WIRE_SET_OPTION_REPLY;
    reply->seq = message->seq;
    reply->present =
        message->present & (WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL) |
                            WIRE_HAS(WIRE_TLV_KEEP_ACTIVE_PARTITION) | WIRE_HAS_OFF);
    reply->u.set_option.off = still_running;
    reply->u.set_option.heartbeat_ms = member->heartbeat_ms;
    reply->u.set_option.keep_active_partition = member->reported.keep_active_partition;
    emit_message(a, session, reply);
    if ((message->present & WIRE_HAS_FIELDS) != 0) {
        presence_on_report(a, session, message->fields);
        explanation_announce(a, session->cluster);
    }
}
