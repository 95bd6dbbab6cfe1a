/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Explains to programs why this node has or lacks the vote. The line has "vote=CODE", followed by details
 * (common/base/cause.h). explain.c gives the same explanation to people, and quorate/logic/words/vote.c has
 * a sentence for each code.
 */
#include "qdevice/logic/agent/status/cause.h"

#include "common/base/cause.h"
#include "qdevice/logic/agent/base/nodes.h"
#include "qdevice/logic/agent/rights/election.h"
#include "qdevice/logic/agent/rights/extended.h"
#include "qdevice/logic/agent/rights/verdict.h"
#include "qdevice/logic/agent/rights/without_arbiter.h"

static enum cause_vote vote_code(const struct agent *a, const struct agent_status *status)
{
    bool is_connected = a->link.state == AGENT_READY;

    if (!a->core.has_ring)
        return VOTE_NO_RING;
    if (status->promised && election_promised_to(a) == 0)
        return VOTE_PROMISED_EARLIER;
    if (status->promised)
        return node_set_has(&a->core.members, election_promised_to(a)) ? VOTE_PROMISED_TO_MEMBER
                                                                       : VOTE_PROMISED;
    if (a->cast.vote == AGENT_CAST_NOTHING && without_arbiter_may_vote(a))
        return VOTE_NEW_RING;
    if (a->cast.vote == AGENT_CAST_YES && a->confirm_off.is_forced)
        return VOTE_FORCED;
    if (a->cast.vote == AGENT_CAST_YES && a->election.is_elected)
        return VOTE_ELECTED;
    if (a->cast.vote == AGENT_CAST_YES)
        return is_connected ? VOTE_GRANTED : VOTE_ON_LEASE;
    if (a->core.hung)
        return VOTE_COROSYNC_HUNG;
    /* Without the arbiter, this node cannot know whether those who won against it still have the vote. */
    if (verdict_is_refusal(a) && is_connected)
        return a->extended.waits_for != 0 ? VOTE_WITHHELD : VOTE_REFUSED;
    if (is_connected)
        return nodes_are_minority(a) ? VOTE_MINORITY : VOTE_UNDECIDED;
    return a->problem.is_refusal ? VOTE_DENIED : VOTE_UNREACHABLE;
}

/* Returns when the wait for the vote ends at the latest, or 0 if there is none or its end is unknown. */
static uint64_t wait_end_ms(const struct agent *a, enum cause_vote vote)
{
    if (vote == VOTE_PROMISED || vote == VOTE_PROMISED_EARLIER)
        return AGENT_NEVER;
    if (vote == VOTE_WITHHELD)
        return a->extended.waits_until_ms;
    if (vote == VOTE_UNDECIDED && a->verdict.reason[0] != '\0')
        return a->verdict.cause_ms + fields_number(a->verdict.cause, "wait_ms");
    return 0;
}

void cause_of_vote(const struct agent *a, struct agent_status *status)
{
    enum cause_vote vote = vote_code(a, status);
    char *cause = status->cause;
    uint64_t end_ms;

    fields_add(cause, "vote=%s", cause_vote_names[vote]);
    if (status->promised && election_promised_to(a) != 0)
        fields_add_id(cause, "peers", election_promised_to(a));
    if (vote == VOTE_WITHHELD)
        fields_add_id(cause, "peers", a->extended.waits_for);
    if (a->cast.vote == AGENT_CAST_YES && !a->election.is_elected && !a->confirm_off.is_forced &&
        a->extended.seconds > 0)
        fields_add(cause, "extended_s=%u", extended_left_s(a));
    end_ms = wait_end_ms(a, vote);
    if (end_ms > a->now_ms)
        fields_add(cause, "left_s=%u",
                   end_ms == AGENT_NEVER ? WIRE_FOREVER_S : (uint32_t)((end_ms - a->now_ms + 999) / 1000));
    if (a->link.state != AGENT_READY && a->problem.text[0] != '\0')
        fields_add(cause, "obstacle=%s", obstacle_name(a->problem.obstacle));
    if (a->link.state != AGENT_READY && a->problem.max_nodes != 0)
        fields_add(cause, "max_nodes=%u", a->problem.max_nodes);
    if (a->verdict.reason[0] != '\0')
        fields_add(cause, "%s", a->verdict.cause);
}
