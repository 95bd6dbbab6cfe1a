/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The extended lease lets the last running node of a two-node cluster keep the vote while the arbiter is away
 * (docs/design/safety.md, "The extended lease"; the rules are checked in tests/sim/model).
 *
 * It is part of the node's grant, and travels in the same VOTE_INFO as the ACK. The arbiter counts it from
 * the moment the offer is sent until one of these happens: the node confirms a later VOTE_INFO without it,
 * the node shuts down cleanly, its time has passed since the node was last heard, or an administrator says
 * that the node is off. It is in the durable record for all that time.
 */
#include "qnetd/logic/machine.h"

/* For the voter's hold time and for scheduling delays. Clock drift adds 1 %. */
#define MARGIN_MS 1000

static uint32_t shorter(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

/* The lease was renewed at from_ms at the latest. */
static void count_down(struct grant *grant, uint64_t from_ms)
{
    uint64_t until_ms = ARBITER_NEVER;

    if (grant->extended_s != WIRE_FOREVER_S)
        until_ms = from_ms + (uint64_t)grant->extended_s * 1010 + MARGIN_MS;
    if (until_ms > grant->extended_until_ms)
        grant->extended_until_ms = until_ms;
}

static void end_lease(struct grant *grant)
{
    grant->extended_s = 0;
    grant->extended_until_ms = 0;
}

/* A member that does not report yet, or any more, may hold this lease. */
static void add_lease(struct arbiter *a, struct cluster *cluster, struct member *member, uint32_t seconds)
{
    struct grant *grant = &member->grant;

    if (grant->state == GRANT_NONE) {
        grant->state = GRANT_EXPIRING;
        grant->until_ms = a->now_ms;
        cluster->expiring_count++;
    }
    if (seconds > grant->extended_s)
        grant->extended_s = seconds;
    count_down(grant, a->now_ms);
    cluster->granted.is_exclusive = false; /* the last grant was made without knowing of this one */
}

struct member *extended_assume(struct arbiter *a, struct cluster *cluster, uint32_t node_id, uint32_t seconds)
{
    struct member *member = cluster_add_member(cluster, node_id);

    if (member == NULL)
        return NULL;
    member->grant.restored = member->grant.restored || member->grant.state == GRANT_NONE;
    add_lease(a, cluster, member, seconds);
    return member;
}

bool extended_on_join(struct arbiter *a, struct cluster *cluster, struct member *member)
{
    if (!a->settings.strict || member->claim != WIRE_CLAIM_SOLE_HOLDER || member->state.extended_s == 0)
        return false;
    member->vote.extended_s = member->state.extended_s;
    add_lease(a, cluster, member, member->state.extended_s);
    return true;
}

/*
 * The sole holder had the vote after this arbiter began to serve the cluster, so what an old record says
 * about the other node is out of date. INIT alone does not prove that: it may have been delayed while another
 * arbiter of the group gave the vote to the other node. But a device sends no report if it has lost the vote
 * by the time that INIT is answered.
 */
void extended_on_reporting(struct cluster *cluster, const struct member *member)
{
    for (struct member *m = cluster->members; m != NULL && member->claim == WIRE_CLAIM_SOLE_HOLDER;
         m = m->next)
        if (m != member && m->grant.restored)
            end_lease(&m->grant);
}

void extended_on_departure(struct arbiter *a, struct cluster *cluster, struct member *member,
                           enum arbiter_disconnect how)
{
    bool is_clean = how == ARBITER_GONE_CLOSE_NOTIFY;

    cluster->extend_from_ms = is_clean ? a->now_ms : member->heard_ms + EXTENDED_DELAY_MS;
    cluster->proposal.is_open = false;
    member->grant.planned_s = 0;
    if (member->grant.state != GRANT_HELD || member->grant.extended_s == 0)
        return;
    if (is_clean)
        end_lease(&member->grant);
    else
        count_down(&member->grant, member->heard_ms);
}

bool extended_on_confirmation(struct arbiter *a, struct cluster *cluster, struct member *member)
{
    if (member->vote.extended_s >= member->grant.extended_s)
        return false;
    end_lease(&member->grant);
    member->grant.extended_s = member->vote.extended_s;
    if (member->grant.extended_s == 0)
        emit_decision(a, cluster, "node %u no longer holds an extended lease", member->node_id);
    return true;
}

/* The only member of a two-node cluster: it depends on the vote, and the other node holds none. */
static bool is_alone(const struct cluster *cluster, const struct member *member)
{
    return cluster->members == member && member->next == NULL && member->reported.config.count == 2 &&
           cluster->winner.count == 1 && delivery_is_winner(cluster, member);
}

static uint32_t wanted_s(const struct arbiter *a, const struct cluster *cluster, const struct member *member)
{
    uint32_t running_s = member->vote.extended_s;

    if (!a->settings.strict || !is_alone(cluster, member))
        return 0;
    /*
     * A lease that is running may be renewed without an agreement. It has run without a break since an
     * arbiter with the agreement recorded it, and that arbiter will count it again when it returns.
     */
    if (!member_has_agreement(cluster, member))
        return shorter(running_s, member->state.setting_s);
    if (running_s == 0 && (a->now_ms < cluster->extend_from_ms || member->grant.state != GRANT_HELD))
        return 0;
    return shorter(cluster->agreement.seconds, member->state.stored.seconds);
}

void extended_plan(const struct arbiter *a, struct cluster *cluster)
{
    for (struct member *m = cluster->members; m != NULL; m = m->next)
        m->grant.planned_s = wanted_s(a, cluster, m);
}

uint32_t extended_offer_s(const struct cluster *cluster, const struct member *member)
{
    /* Without the agreement, the other node makes any later start of this arbiter assume the lease anyway. */
    if (!member_has_agreement(cluster, member))
        return member->grant.planned_s;
    return shorter(member->grant.planned_s, member->grant.saved_s);
}

void extended_announce(struct arbiter *a, struct cluster *cluster)
{
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        bool is_saved = durable_is_current(cluster) || (m->vote.available_s > 0 && !cluster->durable.failed);
        uint32_t seconds = is_saved && member_has_agreement(cluster, m) ? cluster->agreement.seconds : 0;

        if (!member_is_reporting(cluster, m) || seconds == m->vote.available_s)
            continue;
        m->vote.available_s = seconds;
        a->reply.type = WIRE_SET_OPTION_REPLY;
        a->reply.present = WIRE_HAS_EXTENDED;
        a->reply.u.set_option.extended = (struct wire_extended){m->node_id, seconds};
        emit_message(a, session_find(a, m->conn), &a->reply);
    }
}

const struct member *extended_find_obstacle(const struct cluster *cluster)
{
    const struct member *holder = NULL;

    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (delivery_is_winner(cluster, m) && m->state.elected)
            return NULL; /* it would ignore a NACK, and the other node has promised to cast NO */
        if (m->grant.extended_s > 0 && !member_is_reporting(cluster, m) &&
            !node_set_has(&cluster->winner, m->node_id))
            holder = m;
    }
    return holder;
}

uint64_t extended_deadline_ms(const struct cluster *cluster, uint64_t now_ms)
{
    bool may_begin = cluster->connected_count == 1 && cluster->agreement.seconds > 0;

    return may_begin && cluster->extend_from_ms > now_ms ? cluster->extend_from_ms : ARBITER_NEVER;
}
