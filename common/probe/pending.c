/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/probe/pending.h"

#include <sys/param.h>

static uint64_t since_ms_of(const json_t *entry, uint64_t otherwise_ms)
{
    const json_t *since = json_object_get(entry, "since_ms");

    return since != NULL ? (uint64_t)json_integer_value(since) : otherwise_ms;
}

/*
 * Returns when a wait that is new in this answer has begun. A service was already waiting while no manager
 * ran. But if that has become an outage, the manager that has now been started gets its full time.
 */
static uint64_t start_of_wait(const json_t *record, const char *manager, uint64_t answered_ms)
{
    uint64_t since_ms = since_ms_of(json_object_get(record, manager), answered_ms);

    return answered_ms - since_ms < SERVICES_PENDING_S * 1000 ? since_ms : answered_ms;
}

json_t *pending_step(json_t *record, struct services_report *report, uint64_t answered_ms)
{
    json_t *next;

    /* A probe that has failed says nothing about the services. */
    if (report->problem[0] != '\0' && !report->is_stopped)
        return json_incref(record);
    next = json_object();
    for (const struct service *one = report->services; one < report->services + report->service_count; one++)
        json_object_set_new(next, one->name, json_pack("{s:s}", "node", report->nodes[one->node].name));
    for (struct service *issue = report->issues; issue < report->issues + report->issue_count; issue++) {
        const json_t *entry = json_object_get(record, issue->name);
        const char *node = json_string_value(json_object_get(entry, "node"));
        uint64_t since_ms = since_ms_of(entry, start_of_wait(record, report->manager, answered_ms));

        if (issue->node == report->node_count &&
            (issue->cause == CAUSE_STARTING || issue->cause == CAUSE_UNPLACED))
            issue->node = services_node_index(report, node);
        if (service_is_given_up(issue))
            json_object_set_new(next, issue->name, json_pack("{s:s*}", "node", node));
        if (!service_is_pending(issue))
            continue;
        since_ms = MIN(since_ms, answered_ms);
        issue->pending_s = MAX(issue->pending_s, (uint32_t)((answered_ms - since_ms) / 1000));
        json_object_set_new(next, issue->name,
                            json_pack("{s:s*, s:I}", "node", node, "since_ms", (json_int_t)since_ms));
    }
    return next;
}
