/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers the shell's questions for the status of the device. Nothing here changes the agent. */
#include "qdevice/logic/agent/agent.h"

#include <string.h>

#include "qdevice/logic/agent/base/store.h"
#include "qdevice/logic/agent/rights/election.h"
#include "qdevice/logic/agent/rights/verdict.h"
#include "qdevice/logic/agent/status/cause.h"
#include "qdevice/logic/agent/status/explain.h"

void agent_get_status(const struct agent *agent, struct agent_status *status)
{
    const struct agent *a = agent;
    bool is_ready = a->link.state == AGENT_READY;

    memset(status, 0, sizeof(*status));
    status->link = a->link.state != AGENT_IDLE ? a->link.state : a->rounds.phase;
    status->host = a->rounds.host;
    status->secured = a->link.secured;
    status->arbiter_is_ours = a->session.ours;
    status->arbiter_knows_kap = a->conversation.knows_kap;
    status->connected_ms = is_ready ? a->session.connected_ms : 0;
    status->answered_ms = a->session.answered_ms;
    status->lease_until_ms = verdict_ack_until_ms(a);
    status->next_attempt_ms = status->link == AGENT_IDLE ? a->rounds.next_ms : 0;
    status->cast = a->cast.vote;
    status->verdict = verdict_is_current(a) ? a->verdict.vote : WIRE_VOTE_UNDEFINED;
    status->in_sync = a->core.in_sync;
    status->ring_id = a->core.ring;
    status->members = &a->core.members;
    status->quorate = a->core.quorate;
    status->quorum_nodes = a->core.quorum_nodes;
    status->quorum_node_count = a->core.quorum_node_count;
    status->heuristics = a->heuristics.result;
    status->heuristics_membership = a->heuristics.by_run[AGENT_RUN_MEMBERSHIP];
    status->heuristics_connect = a->heuristics.by_run[AGENT_RUN_CONNECT];
    status->heuristics_regular = a->heuristics.by_run[AGENT_RUN_REGULAR];
    status->weight = a->weight.now;
    if (is_ready && status->weight.is_known && a->conversation.weights.count > 0)
        status->weights = &a->conversation.weights;
    status->stored = a->store.on_disk;
    status->store_failed = a->store.has_failed;
    status->available_s = is_ready ? a->conversation.available_s : 0;
    status->extended_s = a->extended.seconds;
    status->extended_until_ms = a->extended.until_ms;
    status->waits_for = is_ready && status->verdict == WIRE_VOTE_NACK ? a->extended.waits_for : 0;
    status->waits_until_ms = a->extended.waits_until_ms;
    status->off_outcome = a->confirm_off.outcome;
    status->elected = a->election.is_elected;
    status->promised = store_has_promise(a);
    explain_without_arbiter(a, status->without_arbiter, sizeof(status->without_arbiter));
    explain_own_vote(a, status->why, sizeof(status->why));
    status->presence = is_ready ? a->presence.seen : "";
    status->presence_ms = a->presence.seen_ms;
    cause_of_vote(a, status);
    status->election_is_blocked = election_blocker(a) != NULL && !a->election.is_elected;
}

bool agent_is_forced(const struct agent *a)
{
    return a->confirm_off.is_forced;
}
