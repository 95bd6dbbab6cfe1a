/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses the weight that goes with the report of a ring (qnetd/logic/algorithms/ranking.h).
 *
 * The partitions must be compared as they were before the vote was decided, because the decision itself makes
 * resource managers stop and start services. So a ring gets the newest weight from before it formed. It keeps
 * that weight, also for an arbiter that has restarted, so that a later change never moves the vote.
 */
#include "qdevice/logic/agent/reports/weight.h"

#include "qdevice/logic/agent/reports/request.h"

/*
 * Uses the first measurement for the present ring. A device that starts during a partition has no earlier
 * weight. If its ring stayed without a weight, the tie-breaker could take the vote from the side that runs
 * the services. The arbiter lets a node that has just connected wait for a few seconds
 * (qnetd/logic/rules/arrival.c), which is enough for the first measurement.
 */
static void take_first(struct agent *a, struct wire_weight weight)
{
    a->weight.of_ring = weight;
    if (weight.is_known && a->session.ours && !a->heuristics.is_running &&
        a->core.members.count < a->config.node_count)
        request_membership_list(a);
}

void weight_on_measured(struct agent *a, struct wire_weight weight, bool is_promoted)
{
    struct weight_part *w = &a->weight;

    if (!w->has_measured)
        take_first(a, weight);
    w->has_measured = true;
    if (weight.is_known) {
        w->newest_known = weight;
        w->is_promoted = is_promoted;
    } else if (w->now.is_known) {
        w->failing_since_ms = a->now_ms;
    }
    w->now = weight;
}

/*
 * Withdraws the report of a promoted resource, which may be seconds old. When a whole cluster is stopped,
 * Pacemaker stops everywhere before the first node leaves. If the arbiter still took this node for a primary
 * when it grants the new ring, the other nodes would be stale although nothing was written without them
 * (qnetd/logic/rules/stale.c). A new ring makes the probe run at once, so a real primary is reported again.
 */
static void forget_promotion(struct agent *a)
{
    a->weight.is_promoted = false;
    request_state(a);
}

/*
 * If the probe has only just begun to fail, use its last known weight. A ring forms ring_change_ms after the
 * failure that caused it, and that same failure may have broken the probe.
 */
void weight_on_ring(struct agent *a)
{
    struct weight_part *w = &a->weight;

    forget_promotion(a);
    if (a->core.in_sync) /* one failure can cause several rings in a row; keep the first one's weight */
        return;
    w->of_ring = a->now_ms < w->failing_since_ms + a->config.timing.ring_change_ms ? w->newest_known : w->now;
}
