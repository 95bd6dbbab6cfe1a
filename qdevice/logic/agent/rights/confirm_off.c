/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles an administrator's confirmation that other nodes are switched off (quorate confirm-off). It ends
 * this node's promise to them, and the arbiter's wait for their leases. The arbiter is asked first, because
 * it may know that one of them is running.
 *
 * If there is no arbiter, the administrator can also force the vote. Nothing then keeps the other nodes from
 * getting a vote of their own, so split brain is possible. A forced vote therefore ends as early as possible:
 * with the first verdict, with any change of the members, or with this process. Until then every arbiter that
 * is reached is told which nodes are off, so that its first verdict is not a refusal.
 */
#include "qdevice/logic/agent/rights/confirm_off.h"

#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/base/store.h"
#include "qdevice/logic/agent/rights/election.h"

static bool is_listed(const struct agent *a, uint64_t node_id)
{
    for (uint32_t i = 0; i < a->config.node_count; i++)
        if (a->nodes[i].node_id == node_id)
            return true;
    return false;
}

static const char *check_force(const struct agent *a, const struct wire_numbers *nodes)
{
    if (a->link.state == AGENT_READY)
        return "The arbiter can be reached, so quorum need not be forced";
    for (uint32_t i = 0; i < a->config.node_count; i++)
        if (!node_set_has(&a->core.members, a->nodes[i].node_id) &&
            !wire_numbers_have(nodes, a->nodes[i].node_id))
            return "Quorum can be forced only if all missing nodes are confirmed off";
    if (store_has_promise(a) && !election_is_promised_to(a, nodes))
        return "This node has promised the vote to a node that is not among those named";
    return NULL;
}

const char *confirm_off_why_not(const struct agent *a, const struct agent_confirm_off *request)
{
    if (!a->core.has_ring || a->core.hung)
        return "Corosync does not answer, so it is not known which nodes are in the ring";
    for (uint32_t i = 0; i < request->nodes.count; i++) {
        uint32_t node_id = (uint32_t)request->nodes.values[i];

        if (node_set_has(&a->core.members, node_id))
            return "That node is not off: it is a member of the ring";
        /* Also accept a node that is no longer in the node list, if this node is still waiting for it. */
        if (!is_listed(a, node_id) && node_id != a->extended.waits_for &&
            node_id != a->store.wanted.promised_to && !fields_has_id(a->verdict.cause, "current", node_id))
            return "The cluster has no such node";
    }
    if (request->force)
        return check_force(a, &request->nodes);
    return a->link.state == AGENT_READY ? NULL : "The arbiter cannot be reached. Try again";
}

static void take_effect(struct agent *a)
{
    a->confirm_off.outcome = AGENT_OFF_DONE;
    if (election_is_promised_to(a, &a->confirm_off.nodes))
        election_on_confirm_off(a);
}

void confirm_off_on_request(struct agent *a, const struct agent_confirm_off *request)
{
    if (confirm_off_why_not(a, request) != NULL)
        return;
    for (uint32_t i = 0; i < request->nodes.count; i++)
        agent_act_note(a, LOG_WARNING, "an administrator has confirmed that node %u is off",
                       (uint32_t)request->nodes.values[i]);
    if (!a->confirm_off.is_forced) /* a forced vote's list already has all missing nodes */
        a->confirm_off.nodes = request->nodes;
    a->confirm_off.seq = 0;
    if (a->link.state == AGENT_READY && a->session.ours) {
        a->confirm_off.outcome = AGENT_OFF_PENDING;
        return;
    }
    take_effect(a);
    if (!request->force || a->confirm_off.is_forced)
        return;
    a->confirm_off.is_forced = true;
    agent_act_condition(
        a, CONDITION_VOTE_FORCED, LOG_CRIT,
        "An administrator has forced quorum without the arbiter, so nothing prevents split brain. "
        "Keep the other nodes off until they can reach this one, and bring the arbiter back");
}

bool confirm_off_is_due(const struct agent *a)
{
    return (a->confirm_off.outcome == AGENT_OFF_PENDING || a->confirm_off.is_forced) &&
           a->confirm_off.seq == 0;
}

void confirm_off_on_sent(struct agent *a, uint32_t seq)
{
    a->confirm_off.seq = seq;
}

void confirm_off_on_reply(struct agent *a, const struct wire_message *message)
{
    const struct wire_numbers *running = &message->u.set_option.off;

    if (a->confirm_off.outcome != AGENT_OFF_PENDING || !wire_has(message, WIRE_TLV_MSG_SEQ_NUMBER) ||
        message->seq != a->confirm_off.seq)
        return;
    if ((message->present & WIRE_HAS_OFF) == 0) {
        a->confirm_off.outcome = AGENT_OFF_UNANSWERED;
    } else if (running->count > 0) {
        a->confirm_off.outcome = AGENT_OFF_RUNNING;
        agent_act_note(a, LOG_WARNING,
                       "the confirmation is refused: the arbiter knows that node %u is running",
                       (uint32_t)running->values[0]);
    } else {
        take_effect(a);
    }
}

/* Stops waiting for the arbiter's answer, if a request is pending. */
static void abandon_request(struct agent *a)
{
    if (a->confirm_off.outcome == AGENT_OFF_PENDING)
        a->confirm_off.outcome = AGENT_OFF_UNANSWERED;
}

void confirm_off_on_session_end(struct agent *a)
{
    a->confirm_off.seq = 0;
    abandon_request(a);
}

void confirm_off_expire(struct agent *a, const char *why)
{
    if (!a->confirm_off.is_forced)
        return;
    a->confirm_off.is_forced = false;
    agent_act_note(a, LOG_NOTICE, "the vote is no longer forced: %s", why);
    agent_act_resolved(a, CONDITION_VOTE_FORCED);
}

/*
 * When the members change, the nodes that were off may be back. A pending request is abandoned, so that its
 * late answer cannot end a newer promise.
 */
void confirm_off_on_members(struct agent *a)
{
    confirm_off_expire(a, "the members have changed");
    abandon_request(a);
}
