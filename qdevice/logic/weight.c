/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses the weight that goes with the report of a ring (qnetd/logic/ranking.h).
 *
 * The partitions must be compared as they were before the network failed. Afterwards, resource managers stop
 * and start services because of the vote, and probes may hang. A ring forms token + consensus after the
 * failure, so it gets the weight from that long ago. It keeps that weight, also for an arbiter that has
 * restarted, so that a later change never moves the vote.
 */
#include <string.h>

#include "qdevice/logic/agent_machine.h"

bool weight_equal(struct wire_weight one, struct wire_weight other)
{
    return one.is_known == other.is_known && one.value == other.value;
}

struct wire_weight weight_now(const struct agent *a)
{
    return a->weighing.changes[0].weight;
}

/*
 * A device that starts during a partition has nothing from before. If its ring stayed without a weight, the
 * tie-breaker could take the vote from the side that runs the services. The arbiter lets a node that has just
 * connected wait for a few seconds (qnetd/logic/arrival.c), which is enough for the first measurement.
 */
static void take_first(struct agent *a, struct wire_weight weight)
{
    a->weighing.of_ring = weight;
    if (weight.is_known && a->ours && !a->run_pending && a->members.count < a->config.node_count)
        conversation_membership_list(a);
}

void weight_on_measured(struct agent *a, struct wire_weight weight)
{
    struct weighing *w = &a->weighing;

    if (w->change_count == 0)
        take_first(a, weight);
    else if (weight_equal(weight, weight_now(a)))
        return;
    if (w->change_count < WEIGHT_CHANGES_MAX)
        w->change_count++;
    memmove(&w->changes[1], &w->changes[0], (w->change_count - 1) * sizeof(w->changes[0]));
    w->changes[0] = (struct weight_change){a->now_ms, weight};
}

/* If no measurement is old enough, the oldest is the best there is. */
void weight_on_ring(struct agent *a)
{
    struct weighing *w = &a->weighing;
    uint32_t i = 0;

    if (a->in_sync) /* one failure can cause several rings in a row */
        return;
    while (i + 1 < w->change_count && w->changes[i].at_ms + a->config.timing.ring_change_ms > a->now_ms)
        i++;
    w->of_ring = w->changes[i].weight;
}
