/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Works out what a connecting device says about its hold on the vote. The arbiter uses that to keep the vote
 * where it was (qnetd/logic/rules/arrival.c), and to decide whom to serve first.
 */
#include "qdevice/logic/agent/reports/claim.h"

#include "qdevice/logic/agent/base/nodes.h"
#include "qdevice/logic/agent/rights/verdict.h"
#include "qdevice/logic/agent/rights/without_arbiter.h"

enum wire_claim claim_to_vote(const struct agent *a)
{
    bool is_leased = verdict_ack_holds(a);
    bool may_vote = without_arbiter_may_vote(a) || (is_leased && verdict_is_current(a));

    if (may_vote && nodes_half_in_ring(a) && !a->confirm_off.is_forced && !without_arbiter_must_yield(a))
        return WIRE_CLAIM_SOLE_HOLDER;
    if (may_vote || is_leased || wire_ring_id_equal(a->verdict.acked_ring, a->core.ring))
        return WIRE_CLAIM_LAST_HOLDER;
    return WIRE_CLAIM_NONE;
}

bool claim_can_wait(const struct agent *a)
{
    return a->session.group != 0 && verdict_resumes(a) && verdict_is_current(a) &&
           (nodes_all_in_ring(a) || a->verdict.vote == WIRE_VOTE_NACK);
}
