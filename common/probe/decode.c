/* SPDX-License-Identifier: BSD-3-Clause */
/* Validates and decodes the JSON of docs/reference/services-probe.md. Unknown members are ignored. */
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "common/base/printable.h"
#include "common/base/text.h"
#include "common/probe/probe.h"
#include "common/wire/wire.h"

#define COPY(to, from) printable_text(from, strlen(from), to, sizeof(to))

static bool add_node(json_t *json, struct services_report *report)
{
    static const char *const reasons[] = {"other", "standby", "maintenance", "stopped", NULL};
    struct services_node *node = &report->nodes[report->node_count];
    const char *name, *unavailable = "", *reason = reasons[REASON_OTHER];
    json_int_t id = 0;
    int index, is_unclean = false, fencing_has_failed = false;

    if (report->node_count == SERVICES_NODES_MAX ||
        json_unpack(json, "{s:s, s?I, s?s, s?s, s?b, s?b}", "name", &name, "id", &id, "unavailable",
                    &unavailable, "reason", &reason, "unclean", &is_unclean, "fencing_failed",
                    &fencing_has_failed) != 0 ||
        !text_parse_choice(reason, reasons, &index))
        return false;
    node->reason = (enum services_reason)index;
    node->id = (uint32_t)id;
    node->is_unclean = is_unclean;
    node->fencing_has_failed = fencing_has_failed;
    COPY(node->name, name);
    COPY(node->unavailable, unavailable);
    report->node_count++;
    return true;
}

static bool add_service(json_t *json, struct services_report *report)
{
    struct service *service = &report->services[report->service_count];
    int is_promoted = false, has_failed = false, is_unmanaged = false;
    const char *name, *node;

    if (report->service_count == SERVICES_MAX ||
        json_unpack(json, "{s:s, s:s, s?b, s?b, s?b}", "name", &name, "node", &node, "promoted", &is_promoted,
                    "failed", &has_failed, "unmanaged", &is_unmanaged) != 0)
        return false;
    *service = (struct service){.node = services_node_index(report, node),
                                .is_promoted = is_promoted,
                                .has_failed = has_failed,
                                .is_unmanaged = is_unmanaged};
    COPY(service->name, name);
    report->service_count++;
    return service->node < report->node_count;
}

static bool add_issue(json_t *json, struct services_report *report)
{
    /* In the order of enum service_cause. */
    static const char *const causes[] = {"failed",      "blocked",    "unfenced",     "unplaced",
                                         "starting",    "restarting", "no_manager",   "maybe_intended",
                                         "fails_often", "unmanaged",  "fence_device", "unfenceable",
                                         "replica",     "scheduler",  "rule",         "storage",
                                         "policy",      "maybe_rule", "maybe_local",  NULL};
    struct service *issue = &report->issues[report->issue_count];
    const char *name, *cause, *node = NULL;
    int index, is_promoted = false, pending_s = 0;

    if (report->issue_count == SERVICES_MAX ||
        json_unpack(json, "{s:s, s:s, s?s, s?b, s?i}", "name", &name, "cause", &cause, "node", &node,
                    "promoted", &is_promoted, "pending_s", &pending_s) != 0 ||
        !text_parse_choice(cause, causes, &index) || pending_s < 0)
        return false;
    *issue = (struct service){.node = services_node_index(report, node),
                              .cause = (enum service_cause)(CAUSE_FAILED + index),
                              .pending_s = (uint32_t)pending_s,
                              .is_promoted = is_promoted};
    COPY(issue->name, name);
    report->issue_count++;
    return true;
}

static bool add_all(json_t *array, bool (*add)(json_t *, struct services_report *),
                    struct services_report *report)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        if (!add(json_array_get(array, i), report))
            return false;
    }
    return array == NULL || json_is_array(array);
}

/* Reads the configured names. Too many are no error, because the weight must not be lost over them. */
static bool read_configured(json_t *object, struct services_report *report)
{
    const char *name;
    json_t *parent;

    json_object_foreach(object, name, parent)
    {
        struct configured_service *service = &report->configured[report->configured_count];

        if (report->configured_count == SERVICES_MAX)
            return true;
        if (!json_is_string(parent))
            return false;
        COPY(service->name, name);
        COPY(service->parent, json_string_value(parent));
        report->configured_count++;
    }
    report->has_all_names = object != NULL;
    return object == NULL || json_is_object(object);
}

static bool read_fencing(json_t *root, struct services_report *report)
{
    static const char *const policies[] = {"", "stop", "demote", "freeze", "ignore", "fence", "reset", NULL};
    static const char *const watchdogs[] = {"", "sbd", "proxmox", NULL};
    const char *policy_name = "", *kind = "", *file = "";
    int policy, watchdog, timeout_s = 0, is_enabled = -1, wait_s = 0, has_new_names = false,
                          has_device = true;

    if (json_unpack(root, "{s?s, s?{s:s, s:i, s?s}, s?{s?b, s?i, s?b, s?b}}", "without_quorum", &policy_name,
                    "watchdog", "kind", &kind, "timeout_s", &timeout_s, "file", &file, "fencing", "enabled",
                    &is_enabled, "wait_s", &wait_s, "new_names", &has_new_names, "device",
                    &has_device) != 0 ||
        !text_parse_choice(policy_name, policies, &policy) ||
        !text_parse_choice(kind, watchdogs, &watchdog) || timeout_s < 0)
        return false;
    report->without_quorum = (enum services_policy)policy;
    report->watchdog = (enum services_watchdog)watchdog;
    report->watchdog_s = (uint32_t)timeout_s;
    COPY(report->watchdog_file, file);
    report->has_fencing = is_enabled == 1 && has_device;
    report->lacks_fence_device = is_enabled == 1 && !has_device;
    report->without_fencing = is_enabled == 0;
    report->fence_wait_s = wait_s;
    report->has_fencing_names = has_new_names;
    return true;
}

static bool read_forecast(json_t *root, struct services_report *report)
{
    static const char *const ages[] = {"", "current", "recent", "due", NULL};
    const char *age = "", *problem = "";
    int index;

    if (json_unpack(root, "{s?s, s?s}", "forecast", &age, "forecast_problem", &problem) != 0 ||
        !text_parse_choice(age, ages, &index))
        return false;
    report->forecast = (enum services_forecast)index;
    COPY(report->forecast_problem, problem);
    return true;
}

/* Returns the part that is not valid, or NULL. */
static const char *read_report(json_t *root, struct services_report *report)
{
    const char *manager = "", *problem = "", *checked = "";
    json_t *weight = json_object_get(root, "weight");
    int is_stopped = false;

    if (json_unpack(root, "{s?s, s?s, s?b, s?s}", "manager", &manager, "problem", &problem, "stopped",
                    &is_stopped, "checked", &checked) != 0)
        return "JSON object";
    COPY(report->manager, manager);
    COPY(report->problem, problem);
    COPY(report->checked, checked);
    report->is_stopped = is_stopped;
    report->has_promotable = json_is_true(json_object_get(root, "promotable"));
    report->is_in_maintenance = json_is_true(json_object_get(root, "maintenance"));
    report->shutdown_waits = json_is_true(json_object_get(root, "shutdown_waits"));
    report->has_weight = weight != NULL && !json_is_null(weight);
    report->weight = (uint64_t)json_integer_value(weight);
    if (report->has_weight && (!json_is_integer(weight) || report->weight > WIRE_WEIGHT_MAX))
        return "weight";
    if (!add_all(json_object_get(root, "nodes"), add_node, report))
        return "list of nodes";
    if (!add_all(json_object_get(root, "services"), add_service, report))
        return "list of services";
    if (!add_all(json_object_get(root, "issues"), add_issue, report))
        return "list of issues";
    if (!read_configured(json_object_get(root, "configured"), report))
        return "object of configured services";
    if (!read_forecast(root, report))
        return "forecast";
    return read_fencing(root, report) ? NULL : "without_quorum, watchdog or fencing";
}

void services_decode(const void *text, size_t size, struct services_report *report)
{
    json_t *root = json_loadb(text, size, 0, NULL);
    const char *invalid;

    /* The lists are large and mostly unused, so their pages stay untouched. */
    memset(report, 0, offsetof(struct services_report, nodes));
    invalid = read_report(root, report);
    json_decref(root);
    if (invalid == NULL)
        return;
    memset(report, 0, offsetof(struct services_report, nodes));
    snprintf(report->problem, sizeof(report->problem), "The services probe printed no valid %s.", invalid);
}
