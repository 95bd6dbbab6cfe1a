/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/probe/service_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/text.h"

/*
 * After this long without an answer, the writer must have stalled, and the log starts over with "begin". The
 * normal pause between probes is a minute at most.
 */
#define STALL_MS 90000
/*
 * During an outage, at most one failure is logged per minute. Otherwise a restart loop would push the
 * outage's first lines out of the log. The failure that begins an outage is always logged.
 */
#define FAILURE_PAUSE_S 60
#define FIELDS_SIZE (2 * SERVICES_TEXT_SIZE)

struct update {
    struct service_log *log;
    const struct services_report *report;
    struct service_context context;
    json_t *next_states;
    /* Unchanged states are logged too, so that each of the log's files has all of them. */
    bool repeats_all;
    int64_t wall_ms;
    struct q_buf *lines;
};

void service_log_reset(struct service_log *log)
{
    json_decref(log->states);
    json_decref(log->failures);
    json_decref(log->unclean);
    log->states = log->failures = log->unclean = NULL;
}

static void log_state(struct update *update, const char *state, const char *service, const char *node)
{
    const char *logged = json_string_value(json_object_get(update->log->states, service));
    char fields[FIELDS_SIZE];

    snprintf(fields, sizeof(fields), "%s\t%s\t%s", state, service, node);
    json_object_set_new(update->next_states, service, json_string(fields));
    if (update->repeats_all || logged == NULL || strcmp(logged, fields) != 0)
        text_append(update->lines, "%" PRId64 " %s\n", update->wall_ms, fields);
}

static void log_service(struct update *update, const struct service_summary *service)
{
    const struct services_report *report = update->report;
    enum service_state state = service_state(report, service, update->context);
    char node[SERVICES_TEXT_SIZE + 16] = "";
    uint64_t running = 0;

    /*
     * A promotable service that is not meant to have a primary has only replicas, for example while it is
     * being disabled. Logging their nodes would look like a move.
     */
    if (state == SERVICE_RUNNING && service->is_promotable && !service->needs_promotion)
        state = SERVICE_DISABLED;
    if (service->may_still_run && state != SERVICE_DOWN)
        state = SERVICE_UNKNOWN;
    if (state == SERVICE_RUNNING)
        running = service->nodes[INSTANCE_RUNNING];
    else if (state == SERVICE_UNPROVEN)
        running = service->nodes[INSTANCE_UNPROVEN];
    /*
     * While a part of a bundle is still starting, the other parts are unproven, but the service does not run.
     */
    if (state == SERVICE_UNPROVEN && service_issue(report, service)->pending_s > 0)
        running = 0;
    if (running != 0)
        snprintf(node, sizeof(node), SERVICES_LOG_SOME_NODES);
    for (uint32_t i = 0; i < report->node_count; i++) {
        if (running == services_node_bit(i))
            snprintf(node, sizeof(node), "%s\t%" PRIu32, report->nodes[i].name, report->nodes[i].id);
    }
    if (state == SERVICE_DOWN && service_has_no_place(report, service))
        log_state(update, "unplaced", service->name, node);
    else if (state == SERVICE_PENDING && !update->context.is_proxmox &&
             service_has_no_place(report, service) && service->awaited == SERVICES_NO_INDEX)
        log_state(update, "unlisted", service->name, node);
    else if (state == SERVICE_RUNNING && service->was_found)
        log_state(update, "found", service->name, node);
    else
        log_state(update, service_state_names[state], service->name, node);
}

/* Returns whether the service is down, and the log says so already. */
static bool is_still_down(const struct update *update, const struct service_summary *service)
{
    const char *logged = json_string_value(json_object_get(update->log->states, service->name));

    if (logged == NULL || service_state(update->report, service, update->context) != SERVICE_DOWN)
        return false;
    return text_starts_with(logged, service_state_names[SERVICE_DOWN]) ||
           text_starts_with(logged, "unplaced");
}

static void log_failure(struct update *update, const struct service_failure *failure)
{
    const struct service_summary *service = &update->report->summaries[failure->summary];
    char fields[FIELDS_SIZE];
    int64_t logged;

    snprintf(fields, sizeof(fields), "%s\t%s", service->name, update->report->nodes[failure->node].name);
    logged = json_integer_value(json_object_get(update->log->failures, fields));
    if (failure->time == logged)
        return;
    if (is_still_down(update, service) && llabs(failure->time - logged) < FAILURE_PAUSE_S)
        return;
    json_object_set_new(update->log->failures, fields, json_integer(failure->time));
    text_append(update->lines, "%" PRId64 " failed\t%s\t%" PRId64 "\t%" PRIu32 "\n", update->wall_ms, fields,
                failure->time, service->monitor_s);
}

static void log_fencing(struct update *update, const struct services_node *node)
{
    json_t *unclean = update->log->unclean;
    const json_t *logged = json_object_get(unclean, node->name);

    if (node->fencing_has_failed && !json_is_true(logged)) {
        text_append(update->lines, "%" PRId64 " unfenced\t%s\n", update->wall_ms, node->name);
        json_object_set_new(unclean, node->name, json_true());
    } else if (node->is_unclean || node->is_being_fenced || node->fencing_has_failed) {
        json_object_set_new(unclean, node->name, json_boolean(json_is_true(logged)));
    } else if (logged != NULL) {
        /* The wait also ends if the node returns by itself, or fencing is disabled. */
        if (node->is_offline && !update->report->without_fencing)
            text_append(update->lines, "%" PRId64 " fenced\t%s\n", update->wall_ms, node->name);
        json_object_del(unclean, node->name);
    }
}

static void log_changes(struct update *update)
{
    const struct services_report *report = update->report;
    const char *name;
    json_t *logged;

    update->next_states = json_object();
    if (report->problem[0] == '\0' && report->manager[0] != '\0')
        log_state(update, service_state_names[SERVICE_RUNNING], report->manager, "");
    for (uint32_t i = 0; i < report->node_count; i++)
        log_fencing(update, &report->nodes[i]);
    for (uint32_t i = 0; i < report->failure_count; i++)
        log_failure(update, &report->failures[i]);
    for (uint32_t i = 0; i < report->summary_count; i++)
        log_service(update, &report->summaries[i]);
    json_object_foreach(update->log->states, name, logged)
    {
        if (json_object_get(update->next_states, name) == NULL)
            text_append(update->lines, "%" PRId64 " unknown\t%s\t\n", update->wall_ms, name);
    }
    json_decref(update->log->states);
    update->log->states = update->next_states;
}

void service_log_step(struct service_log *log, const struct services_report *report, bool quorate,
                      uint64_t now_ms, int64_t wall_ms, struct q_buf *lines)
{
    struct update update = {.log = log,
                            .report = report,
                            .wall_ms = wall_ms,
                            .lines = lines,
                            .repeats_all = log->size > SERVICES_LOG_SIZE / 4};
    size_t start = lines->size;

    if (now_ms - log->updated_ms > STALL_MS)
        service_log_reset(log);
    log->updated_ms = now_ms;
    if (!quorate)
        log->quorate_since_ms = 0;
    else if (log->quorate_since_ms == 0)
        log->quorate_since_ms = now_ms;
    if (!quorate || report->is_outdated || report->summary_count == 0) {
        if (log->states != NULL)
            text_append(lines, "%" PRId64 " end\n", wall_ms);
        service_log_reset(log);
    } else {
        if (log->states == NULL) {
            text_append(lines, "%" PRId64 " begin\n", wall_ms);
            service_log_reset(log);
            log->failures = json_object();
            log->unclean = json_object();
        } else if (update.repeats_all) {
            text_append(lines, "%" PRId64 " all\n", wall_ms);
        }
        update.context.quorate_s = (int64_t)(now_ms - log->quorate_since_ms) / 1000;
        update.context.is_proxmox = services_are_guests(report);
        log_changes(&update);
    }
    if (lines->size == start && now_ms - log->written_ms >= SERVICES_LOG_ALIVE_S * UINT64_C(1000))
        text_append(lines, "%" PRId64 " %s\n", wall_ms, log->states != NULL ? "alive" : "idle");
    if (lines->size > start)
        log->written_ms = now_ms;
    log->size = update.repeats_all ? 0 : log->size + lines->size - start;
}
