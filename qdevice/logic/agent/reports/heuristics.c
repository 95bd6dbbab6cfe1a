/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides when the heuristics run. A membership list carries their result, so the report of a new ring, and
 * the first lists of a session, are sent from here: at once, or when the run has ended.
 */
#include "qdevice/logic/agent/reports/heuristics.h"

#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/reports/request.h"
#include "qdevice/logic/agent/rights/verdict.h"

static void start_run(struct agent *a, enum agent_run run)
{
    a->heuristics.is_running = true;
    a->heuristics.sequence++;
    agent_act_heuristics(a, run);
}

void agent_heuristics_on_ring(struct agent *a)
{
    if (a->config.heuristics_active)
        start_run(a, AGENT_RUN_MEMBERSHIP);
    else
        request_membership_list(a);
}

void agent_heuristics_on_session_begin(struct agent *a)
{
    if (!a->config.heuristics_active) {
        request_first_lists(a);
        return;
    }
    if (a->heuristics.is_running) /* the heuristics already run for a new ring, and that result will do */
        return;
    /* Report the previous heuristics result, because the running lease could end during a new run. */
    if (verdict_resumes(a) && a->heuristics.result != WIRE_HEURISTICS_UNDEFINED)
        request_first_lists(a);
    else
        start_run(a, AGENT_RUN_CONNECT);
}

void agent_heuristics_on_result(struct agent *a, const struct agent_event *event)
{
    enum agent_run run = event->u.heuristics.run;
    enum wire_heuristics result = event->u.heuristics.result;
    bool changed = a->heuristics.result != result;

    if (run != AGENT_RUN_REGULAR &&
        (!a->heuristics.is_running || event->u.heuristics.sequence != a->heuristics.sequence))
        return;
    if (run == AGENT_RUN_REGULAR && a->heuristics.is_running)
        return; /* outdated: a newer run is under way */
    if (!a->config.heuristics_active)
        result = WIRE_HEURISTICS_UNDEFINED;
    a->heuristics.by_run[run] = result;
    a->heuristics.result = result;
    if (run == AGENT_RUN_REGULAR) {
        if (changed)
            request_heuristics(a);
        return;
    }
    a->heuristics.is_running = false;
    if (a->link.state == AGENT_READY && !a->request.lists_sent)
        request_first_lists(a);
    else if (run == AGENT_RUN_MEMBERSHIP)
        request_membership_list(a);
}

bool agent_heuristics_on_switched_off(struct agent *a)
{
    bool had_result = a->heuristics.result != WIRE_HEURISTICS_UNDEFINED;

    a->heuristics.result = WIRE_HEURISTICS_UNDEFINED;
    return had_result;
}

void agent_heuristics_on_core_lost(struct agent *a)
{
    a->heuristics.is_running = false;
}
