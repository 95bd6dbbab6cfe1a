/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/services_report.h"

#include <sys/param.h>

const char *const service_state_names[] = {"unknown", "running", "pending",  "unproven",
                                           "down",    "stopped", "disabled", NULL};

const struct service *service_issue(const struct services_report *report,
                                    const struct service_summary *service)
{
    return service->issue != SERVICES_NO_INDEX ? &report->issues[service->issue] : NULL;
}

void services_summarise(struct services_report *report)
{
    const struct service *end = report->services + report->service_count;

    for (uint32_t i = 0; i < report->summary_count; i++) {
        struct service_summary *service = &report->summaries[i];
        const struct service *issue = service_issue(report, service);

        memset(service->nodes, 0, sizeof(service->nodes));
        service->needs_promotion = issue != NULL && issue->is_promoted;
    }
    for (const struct service *instance = report->services; instance < end; instance++)
        report->summaries[instance->summary].needs_promotion |= instance->is_promoted;
    for (struct service *instance = report->services; instance < end; instance++) {
        struct service_summary *service = &report->summaries[instance->summary];
        bool has_wanted_role = instance->is_promoted == service->needs_promotion;

        service->was_found |= has_wanted_role && instance->was_found;
        if (has_wanted_role && instance->state == INSTANCE_RUNNING && service->issue != SERVICES_NO_INDEX)
            instance->state = INSTANCE_UNPROVEN;
        if (has_wanted_role || instance->state == INSTANCE_STARTING || instance->state == INSTANCE_PROMOTING)
            service->nodes[instance->state] |= instance->node_bit;
    }
}

enum service_state service_state(const struct services_report *report, const struct service_summary *service,
                                 struct service_context context)
{
    const struct service *issue = service_issue(report, service);
    int64_t limit_s = context.is_proxmox ? SERVICES_PROXMOX_PENDING_S : SERVICES_PENDING_S;

    if (issue == NULL && service->nodes[INSTANCE_RUNNING] != 0)
        return SERVICE_RUNNING;
    if (issue == NULL)
        return service->is_disabled ? SERVICE_DISABLED : SERVICE_UNKNOWN;
    if (issue->cause == CAUSE_MAYBE_INTENDED)
        return SERVICE_STOPPED;
    if (service_is_given_up(issue) || service->keeps_failing)
        return SERVICE_DOWN;
    if (MIN(issue->pending_s, context.quorate_s) - context.accepted_s >= limit_s)
        return SERVICE_DOWN;
    return issue->cause == CAUSE_RESTARTING ? SERVICE_UNPROVEN : SERVICE_PENDING;
}

uint64_t service_nodes(const struct service_summary *service)
{
    const uint64_t *nodes = service->nodes;

    if (service->issue != SERVICES_NO_INDEX)
        return nodes[INSTANCE_UNPROVEN] | nodes[INSTANCE_STARTING] | nodes[INSTANCE_PROMOTING];
    return nodes[INSTANCE_RUNNING] != 0 ? nodes[INSTANCE_RUNNING] : nodes[INSTANCE_UNMONITORED];
}

/*
 * An issue of a pending service is accepted too. While the manager is busy with any action, a service that
 * has no node to run on is reported as pending.
 */
bool service_has_no_place(const struct services_report *report, const struct service_summary *service)
{
    const struct service *issue = service_issue(report, service);

    if (issue == NULL || service->has_failure || service->keeps_failing)
        return false;
    for (int state = 0; state < INSTANCE_STATE_COUNT; state++) {
        if (service->nodes[state] != 0)
            return false;
    }
    return issue->cause == CAUSE_UNPLACED || issue->cause == CAUSE_STARTING ||
           issue->cause == CAUSE_RESTARTING;
}

/*
 * Proxmox VE counts even without a replication job, because each node has its own copy of /etc/pve.
 *
 * Only a manager that runs, and is in contact with the others, can show that nothing is replicated. Otherwise
 * the node may have an old or erased copy of the configuration.
 */
enum services_data services_data(const struct services_report *report)
{
    if (report->has_promotable || services_are_guests(report))
        return SERVICES_DATA_REPLICATED;
    if (report->problem[0] != '\0' || report->is_stopped || report->is_outdated)
        return SERVICES_DATA_UNKNOWN;
    return SERVICES_DATA_NOT_REPLICATED;
}
