/* SPDX-License-Identifier: BSD-3-Clause */
/* Explains to people why this node has or lacks the vote, and what happens to it without the arbiter. */
#include "qdevice/logic/agent/status/explain.h"

#include <stdio.h>
#include <string.h>

#include "qdevice/logic/agent/base/nodes.h"
#include "qdevice/logic/agent/base/store.h"
#include "qdevice/logic/agent/rights/election.h"
#include "qdevice/logic/agent/rights/extended.h"
#include "qdevice/logic/agent/rights/verdict.h"
#include "qdevice/logic/agent/rights/without_arbiter.h"

/* ---- the vote ---- */

static void explain_promise(const struct agent *a, char *text, size_t size)
{
    uint32_t partner = election_promised_to(a);

    if (partner == 0)
        snprintf(text, size,
                 "No: this node promised the vote to another node before the node list changed. Start all "
                 "nodes, or if that node is switched off, run quorate confirm-off NODE");
    else if (node_set_has(&a->core.members, partner))
        snprintf(text, size,
                 "No: this node has promised the vote to node %u, and needs none while both are up", partner);
    else
        snprintf(text, size,
                 "No: this node has promised the vote to node %u, which may be running without the arbiter. "
                 "If node %u is switched off, run quorate confirm-off %u",
                 partner, partner, partner);
}

static void explain_absence(const struct agent *a, char *text, size_t size)
{
    const char *open = a->problem.text[0] != '\0' ? " (" : "";
    const char *close = a->problem.text[0] != '\0' ? ")" : "";
    const char *state = a->problem.is_refusal ? "refuses this node" : "cannot be reached";

    if (a->cast.vote == AGENT_CAST_YES)
        snprintf(text, size, "Yes, for another %llu ms: the arbiter %s%s%s%s, its grant still holds",
                 (unsigned long long)(a->cast.until_ms - a->now_ms), state, open, a->problem.text, close);
    else
        snprintf(text, size, "No: %s%s%s%s",
                 a->problem.is_refusal ? "the arbiter refuses this node" : "no arbiter can be reached", open,
                 a->problem.text, close);
}

static void explain_extended(const struct agent *a, char *text, size_t size)
{
    char length[WIRE_DURATION_TEXT_SIZE];
    const char *state = a->problem.is_refusal ? "refuses this node" : "cannot be reached";

    wire_duration_text(extended_left_s(a), length);
    if (a->link.state == AGENT_READY)
        snprintf(text, size,
                 "Yes: the arbiter granted it, and the extended lease holds %s if the arbiter fails", length);
    else
        snprintf(text, size, "Yes: the arbiter %s, but the extended lease holds %s (%.384s)", state, length,
                 a->problem.text[0] != '\0' ? a->problem.text : "reconnecting");
}

static void explain_refusal(const struct agent *a, const char *reason, char *text, size_t size)
{
    if (a->extended.waits_for != 0 && a->extended.waits_until_ms != AGENT_NEVER &&
        a->extended.waits_until_ms > a->now_ms)
        snprintf(text, size, "No, for at most another %llu s: %.440s",
                 (unsigned long long)((a->extended.waits_until_ms - a->now_ms) / 1000), reason);
    else if (a->extended.waits_for != 0)
        snprintf(text, size, "No: %s", reason);
    else
        snprintf(text, size, "No: the arbiter refused it (%s)", reason);
}

void explain_own_vote(const struct agent *a, char *text, size_t size)
{
    const char *reason = a->verdict.reason[0] != '\0' ? a->verdict.reason : "no reason given";

    if (!a->core.has_ring)
        snprintf(text, size, "No: corosync has not formed a ring yet");
    else if (store_has_promise(a))
        explain_promise(a, text, size);
    else if (a->cast.vote == AGENT_CAST_NOTHING && without_arbiter_may_vote(a))
        snprintf(text, size, "No, not yet: the other node may not have noticed that the ring has changed");
    else if (a->cast.vote == AGENT_CAST_YES && a->confirm_off.is_forced)
        snprintf(text, size, "Yes: an administrator has forced it without the arbiter");
    else if (a->cast.vote == AGENT_CAST_YES && a->election.is_elected)
        snprintf(text, size, "Yes: this node was elected to continue without the arbiter");
    else if (a->cast.vote == AGENT_CAST_YES && a->extended.seconds > 0)
        explain_extended(a, text, size);
    else if (a->cast.vote == AGENT_CAST_YES && a->link.state != AGENT_READY)
        explain_absence(a, text, size);
    else if (a->cast.vote == AGENT_CAST_YES)
        snprintf(text, size, "Yes: the arbiter granted it (%s)", reason);
    else if (a->core.hung)
        snprintf(
            text, size,
            "No: corosync does not answer; the device stays disconnected from the arbiter until it does");
    else if (verdict_is_refusal(a))
        explain_refusal(a, reason, text, size);
    else if (a->link.state == AGENT_READY && nodes_are_minority(a))
        snprintf(text, size, "No: this node's partition has fewer than half of the nodes");
    else if (a->link.state == AGENT_READY)
        snprintf(text, size, "No: the arbiter has not decided yet (%s)", reason);
    else
        explain_absence(a, text, size);
}

/* ---- what happens if the arbiter is away ---- */

static const char *why_no_extended_lease(const struct agent *a)
{
    if (!wire_has_halves(a->config.algorithm, a->config.node_count))
        return "it requires two nodes, or ffsplit with an even number";
    if (a->config.without_arbiter_s == 0)
        return "quorum.device.net.without_arbiter is 0";
    if (a->link.state != AGENT_READY)
        return "the arbiter cannot be reached";
    if (!a->session.ours)
        return "the arbiter is upstream's qnetd";
    if (!a->link.secured)
        return "it requires TLS with certificates";
    if (a->store.has_failed)
        return "this node cannot write to its disk; see the log";
    return "the nodes have not agreed to one; corosync-qnetd-tool -l -v on the arbiter shows why";
}

void explain_without_arbiter(const struct agent *a, char *text, size_t size)
{
    uint32_t own = a->config.node_id, peer = nodes_other_of_two(a);
    const char *blocker = election_blocker(a);
    char length[WIRE_DURATION_TEXT_SIZE];
    uint32_t elected = a->election.is_elected ? own : peer, other = a->election.is_elected ? peer : own;

    if (peer != 0 && (a->election.is_elected || (store_has_promise(a) && blocker == NULL)))
        snprintf(
            text, size,
            "Node %u was elected. If node %u fails, node %u continues; if node %u fails, the cluster stops.",
            elected, other, elected, elected);
    else if (a->confirm_off.is_forced)
        snprintf(text, size, "The vote is forced until the arbiter or another node returns.");
    else if (a->extended.seconds > 0)
        snprintf(text, size, "This node keeps the vote %s without the arbiter.",
                 wire_duration_text(extended_left_s(a), length));
    else if (a->link.state == AGENT_READY && a->conversation.available_s > 0)
        snprintf(text, size, "%s that is left alone keeps the vote %s even if the arbiter fails.",
                 peer != 0 ? "A node" : "A half of the cluster",
                 wire_duration_text(a->conversation.available_s, length));
    else
        snprintf(text, size, "No extended lease: %s.", why_no_extended_lease(a));
    if (blocker != NULL && !a->election.is_elected)
        snprintf(text + strlen(text), size - strlen(text), " No pre-election: %s.", blocker);
}
