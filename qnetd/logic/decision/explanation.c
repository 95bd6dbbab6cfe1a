/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Each vote comes with its explanation, which can change while the vote stays the same: other nodes win,
 * nobody wins any more, or a rival leaves. Repeating the verdict would be wrong, because a NACK must be
 * confirmed, and the winners would wait for that.
 *
 * So the device gets a notice instead: an ASK_FOR_VOTE_REPLY that it has not asked for, with the vote
 * NO_CHANGE. It takes the explanation from that message as from any reply, and neither casts nor confirms
 * anything. Like presence, a notice goes only to a device that has described its host.
 */
#include "qnetd/logic/decision/explanation.h"

#include <string.h>

#include "common/base/hash.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/bookkeeping/session.h"
#include "qnetd/logic/cluster.h"

/* Returns whether the member is told what the arbiter waits for, instead of the verdict. */
static bool is_kept_waiting(const struct cluster *cluster, const struct member *member)
{
    bool is_undecided = cluster->phase == CLUSTER_UNSTABLE && !member_has_current_verdict(member);

    return cluster->waiting_for[0] != '\0' && (is_undecided || member_awaits_ack(cluster, member));
}

static uint64_t digest_of_verdict(const struct cluster *cluster)
{
    const struct verdict *verdict = &cluster->verdict;
    uint64_t digest = hash_bytes(HASH_START, verdict->reason, strlen(verdict->reason));

    return hash_bytes(digest, verdict->cause, strlen(verdict->cause));
}

/* Hashes the wait, but not its text, which counts the seconds down. */
static uint64_t digest_of_wait(const struct cluster *cluster)
{
    const uint64_t wait[] = {cluster_awaited(cluster), cluster->waiting_until_ms};

    return hash_bytes(HASH_START, wait, sizeof(wait));
}

static void set_explanation(struct wire_message *message, const char *reason, const char *cause)
{
    message->present |= WIRE_HAS_REASON;
    message->u.vote.reason = (struct wire_bytes){(const uint8_t *)reason, strlen(reason)};
    wire_set_fields(message, cause);
}

void explanation_add_verdict(const struct cluster *cluster, struct member *member,
                             struct wire_message *message)
{
    if (!member->is_our_device || cluster->verdict.reason[0] == '\0')
        return;
    set_explanation(message, cluster->verdict.reason, cluster->verdict.cause);
    member->vote.explanation = digest_of_verdict(cluster);
}

void explanation_add(const struct arbiter *a, const struct cluster *cluster, struct member *member,
                     struct wire_message *message, char wait[FIELDS_SIZE])
{
    if (!member->is_our_device || !is_kept_waiting(cluster, member)) {
        explanation_add_verdict(cluster, member, message);
        return;
    }
    fields_add(wait, "wait=%s", cause_wait_names[cluster_awaited(cluster)]);
    if (cluster->waiting_until_ms != ARBITER_NEVER && cluster->waiting_until_ms > a->now_ms)
        fields_add(wait, "wait_ms=%u", (uint32_t)(cluster->waiting_until_ms - a->now_ms));
    set_explanation(message, cluster->waiting_for, wait);
    member->vote.explanation = digest_of_wait(cluster);
}

static void send_notice(struct arbiter *a, const struct cluster *cluster, struct member *member)
{
    struct wire_message *message = &a->reply;
    char wait[FIELDS_SIZE] = "";

    message->type = WIRE_ASK_FOR_VOTE_REPLY;
    message->present =
        WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_VOTE) | WIRE_HAS(WIRE_TLV_RING_ID);
    message->seq = 0;
    message->u.vote.vote = WIRE_VOTE_NO_CHANGE;
    message->u.vote.ring_id = member->reported.ring;
    explanation_add(a, cluster, member, message, wait);
    emit_message(a, session_find(a, member->conn), message);
}

void explanation_announce(struct arbiter *a, struct cluster *cluster)
{
    uint64_t of_verdict, of_wait;

    /* While the reports contradict each other, there is nothing new to tell. */
    if (cluster->phase == CLUSTER_UNSTABLE)
        return;
    of_verdict = digest_of_verdict(cluster);
    of_wait = digest_of_wait(cluster);
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        bool is_waiting;

        if (!m->is_our_device || !m->reported.wants_presence || !member_has_current_verdict(m))
            continue;
        is_waiting = is_kept_waiting(cluster, m);
        if (!is_waiting && member_awaits_ack(cluster, m))
            continue; /* its ACK follows as soon as the grant is recorded */
        if (m->vote.explanation != (is_waiting ? of_wait : of_verdict))
            send_notice(a, cluster, m);
    }
}
