/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Voting while the arbiter is away (docs/design/safety.md, "The extended lease"). A node may do that with an
 * extended lease, because it was elected, or because an administrator forces it. These rights exist only in
 * this process: a node that has restarted holds none of them. So an administrator only has to confirm that a
 * node has been switched off.
 *
 * extended.c, election.c and confirm_off.c each keep one of these rights. This file has what they share.
 *
 * The voter may never cast such a vote for longer than quorum.device.timeout at a time. So if the agent is
 * stopped or blocked, the voter still answers new rings with NO, and the other node is not kept waiting.
 */
#include "qdevice/logic/agent/rights/without_arbiter.h"

#include <sys/param.h>

#include "qdevice/logic/agent/base/cast.h"
#include "qdevice/logic/agent/base/store.h"
#include "qdevice/logic/agent/rights/confirm_off.h"
#include "qdevice/logic/agent/rights/election.h"
#include "qdevice/logic/agent/rights/extended.h"

/* A hung core is noticed this long after it has stopped, at the latest (supervisor.h). */
#define HUNG_NOTICED_MS 5000

/*
 * Returns whether this node must cast NO because of its promise. It must even while both nodes are in the
 * ring. If it cast YES there, votequorum would keep showing quorum after a split, until the agent had told
 * the voter about the new ring.
 */
bool without_arbiter_must_yield(const struct agent *a)
{
    return store_has_promise(a);
}

bool without_arbiter_may_vote(const struct agent *a)
{
    return (a->election.is_elected || a->confirm_off.is_forced || a->now_ms < a->extended.until_ms) &&
           !without_arbiter_must_yield(a);
}

/*
 * A new ring ends the extended lease even if it has the same members, since some of them may have been in
 * other rings meanwhile. The lease survives only if this node was alone and still is.
 */
void without_arbiter_on_ring(struct agent *a, const struct node_set *former)
{
    if (a->core.members.count > 1 || former->count > 1) {
        election_on_shared_ring(a);
        extended_limit(a, 0, "there is a new ring");
    }
    if (!node_set_equal(&a->core.members, former))
        confirm_off_on_members(a);
    if (a->core.members.count > 1)
        a->without_arbiter.peer_notices_ms = 0;
    else if (former->count > 1)
        a->without_arbiter.peer_notices_ms = a->now_ms + a->config.timing.skew_ms;
}

/*
 * After a network partition the other node still shows the whole ring's quorum until it has formed its own
 * ring. An arbiter would wait for its report. Without an arbiter, the elected node waits for the longest time
 * that this can take. Votequorum goes on showing the previous answer meanwhile, so quorum is not lost.
 */
bool without_arbiter_must_wait(const struct agent *a)
{
    return a->election.is_elected && a->now_ms < a->without_arbiter.peer_notices_ms;
}

void without_arbiter_on_verdict(struct agent *a)
{
    confirm_off_expire(a, "the arbiter has decided");
    if (a->verdict.vote == WIRE_VOTE_ACK)
        a->without_arbiter.peer_notices_ms = 0; /* the arbiter has waited for the other node */
}

void without_arbiter_on_hung(struct agent *a)
{
    a->without_arbiter.renewed_ms =
        MIN(a->without_arbiter.renewed_ms, a->now_ms - MIN(a->now_ms, HUNG_NOTICED_MS));
}

/*
 * Notices that the voter's permission has expired. If the machine or its core has stood still for
 * quorum.device.timeout, votequorum has dropped the vote. Our core then distrusts every YES until the device
 * has said NO, because an upstream device may be repeating an ACK that has long expired
 * (docs/design/safety.md, "An upstream device whose upstream core hangs"). So say NO once.
 */
static void notice_lapse(struct agent *a)
{
    if (a->cast.vote != AGENT_CAST_NO && a->now_ms >= a->cast.until_ms)
        a->without_arbiter.lapsed = true;
    else if (a->cast.vote == AGENT_CAST_NO && cast_is_carried_out(a) && !a->core.hung)
        a->without_arbiter.lapsed = false;
}

void without_arbiter_update(struct agent *a)
{
    if (a->now_ms >= a->extended.until_ms)
        extended_limit(a, 0, "the arbiter has not renewed it");
    if (!without_arbiter_may_vote(a)) {
        a->without_arbiter.lapsed = false;
        return;
    }
    notice_lapse(a);
    if (!a->core.hung && a->now_ms >= a->without_arbiter.renewed_ms + a->config.timing.poll_ms)
        a->without_arbiter.renewed_ms = a->now_ms;
}

uint64_t without_arbiter_valid_until_ms(const struct agent *a)
{
    uint64_t until_ms = a->without_arbiter.renewed_ms + a->config.timing.device_timeout_ms;

    return a->election.is_elected || a->confirm_off.is_forced ? until_ms
                                                              : MIN(until_ms, a->extended.until_ms);
}

uint64_t without_arbiter_deadline_ms(const struct agent *a)
{
    uint64_t at_ms = a->extended.seconds > 0 ? a->extended.until_ms : AGENT_NEVER;

    if (!without_arbiter_may_vote(a) || a->cast.vote == AGENT_CAST_NO)
        return at_ms;
    if (without_arbiter_must_wait(a))
        at_ms = MIN(at_ms, a->without_arbiter.peer_notices_ms);
    return MIN(at_ms,
               a->core.hung ? a->cast.until_ms : a->without_arbiter.renewed_ms + a->config.timing.poll_ms);
}
