/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/probe/tracker.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define PENDING_MS (SERVICES_PENDING_S * INT64_C(1000))
/* The time allowed for a monitor operation to run, and for its result to reach every node. */
#define MONITOR_MARGIN_S 10
/*
 * The interval to assume while an instance's monitor has not run yet. The first monitor normally follows the
 * start at once, but another service's slow action can delay it.
 */
#define FIRST_MONITOR_S 60
#define STOPS_MAX 32
#define FAILURE_TIMES_MAX (2 * SERVICES_NODES_MAX)

/* What one step has found out about one service. */
struct notes {
    struct tracked_service *entry;
    /* The instances that run now. They replace entry->runs. */
    tracked_runs next_runs;
    /* The longest monitor_s of the service's instances. */
    uint32_t monitor_s;
    /*
     * latest_failure is the newest failure that the manager lists. new_failure is the newest failure that no
     * earlier step has seen. Either may be NULL.
     */
    const struct service_failure *latest_failure, *new_failure;
    int64_t new_failure_ms;
    /* The masks of the nodes with a new failure, and with a failure in the last two minutes. */
    uint64_t failed_nodes, suspect_nodes;
    /* The primary, or a proven instance of a plain clone, has been running since the previous answer. */
    bool has_survivor;
    /* A start or promotion of this service is in flight. */
    bool is_in_flight;
};

struct step {
    struct services_report *report;
    struct tracker_record *record;
    /* An array that is indexed like report->summaries. */
    struct notes *notes;
    int64_t now_ms, wall_s;
    /* The start of the wait for any service that is pending for the first time in this answer. */
    int64_t pending_ms;
    bool awaits_fencing;
};

/* ---- the record ---- */

static void set_node(const struct step *step, char name[SERVICES_TEXT_SIZE], uint32_t node)
{
    memcpy(name, step->report->nodes[node].name, SERVICES_TEXT_SIZE);
}

static uint32_t get_node(const struct step *step, const char *name)
{
    return services_node_index(step->report, name);
}

/* Returns whether the service has failed, and has not been proven since. */
static bool has_failed(const struct tracked_service *entry)
{
    return entry->failed_on[0] != '\0';
}

/* Returns how the instance ran in its present role at the previous answer, or NULL if it did not. */
static const struct tracked_run *find_run(const struct tracked_service *entry, const struct service *instance)
{
    for (size_t i = 0; i < entry->runs.count; i++) {
        const struct tracked_run *run = &entry->runs.items[i];

        if (run->node_bit == instance->node_bit && run->is_promoted == instance->is_promoted &&
            strcmp(run->instance, instance->name) == 0)
            return run;
    }
    return NULL;
}

/* Finds or adds the results of an instance. */
static struct tracked_result *get_result(struct tracked_service *entry, const struct service *instance)
{
    struct tracked_result *result;

    for (size_t i = 0; i < entry->results.count; i++) {
        result = &entry->results.items[i];
        if (result->node_bit == instance->node_bit && strcmp(result->instance, instance->name) == 0)
            return result;
    }
    result = TRACKED_APPEND(entry->results);
    memcpy(result->instance, instance->name, sizeof(result->instance));
    result->node_bit = instance->node_bit;
    return result;
}

/* Finds or adds the start or promotion that the instance has in flight. */
static struct tracked_operation *get_operation(struct tracked_service *entry, const struct service *instance)
{
    bool is_promotion = instance->state == INSTANCE_PROMOTING;
    struct tracked_operation *operation;

    for (size_t i = 0; i < entry->operations.count; i++) {
        operation = &entry->operations.items[i];
        if (operation->is_promotion == is_promotion && strcmp(operation->instance, instance->name) == 0)
            return operation;
    }
    operation = TRACKED_APPEND(entry->operations);
    memcpy(operation->instance, instance->name, sizeof(operation->instance));
    operation->is_promotion = is_promotion;
    return operation;
}

/* Returns the entry's wait for this service, or NULL. */
static struct tracked_wait *find_wait(const struct tracked_service *entry, const char *service)
{
    for (size_t i = 0; i < entry->waits.count; i++) {
        if (strcmp(entry->waits.items[i].service, service) == 0)
            return &entry->waits.items[i];
    }
    return NULL;
}

static void end_wait(struct tracked_service *entry)
{
    entry->pending_ms = 0;
    entry->waits.count = 0;
}

static void end_series_of_failures(struct tracked_service *entry)
{
    entry->failed_ms = 0;
    entry->keeps_failing = false;
    entry->is_forfeited = false;
}

/* ---- failures ---- */

/*
 * Remembers the failure, and returns whether it was already known. Old failures are kept too, because a
 * failure may vanish from the manager's list and then reappear.
 */
static bool remember_failure(struct tracked_service *entry, const struct service_failure *failure)
{
    size_t i = 0;
    bool was_known;

    while (i < entry->failure_times.count && entry->failure_times.items[i] != failure->time)
        i++;
    was_known = i < entry->failure_times.count;
    /* Move the failure to the end. If there are too many, drop the one that was listed least recently. */
    if (was_known)
        ARRAY_REMOVE(entry->failure_times.items, entry->failure_times.count, i);
    *TRACKED_APPEND(entry->failure_times) = failure->time;
    if (entry->failure_times.count > FAILURE_TIMES_MAX)
        ARRAY_REMOVE(entry->failure_times.items, entry->failure_times.count, 0);
    return was_known;
}

static void note_failure(struct step *step, const struct service_failure *failure)
{
    struct notes *notes = &step->notes[failure->summary];
    bool is_running = step->report->summaries[failure->summary].issue == SERVICES_NO_INDEX;
    bool is_simultaneous = notes->new_failure != NULL && notes->new_failure->time == failure->time;
    int64_t age_ms = MAX(step->wall_s - failure->time, 0) * 1000;

    /* An ignored failure is only remembered, so that it does not look new once the service has moved. */
    if (failure->is_ignored) {
        (void)remember_failure(notes->entry, failure);
        return;
    }
    if (notes->latest_failure == NULL || failure->time > notes->latest_failure->time)
        notes->latest_failure = failure;
    if (llabs(step->wall_s - failure->time) < SERVICES_PENDING_S)
        notes->suspect_nodes |= failure->node_bit;
    if (remember_failure(notes->entry, failure) && !is_simultaneous)
        return;
    /*
     * Limit the age, in case the other node's clock is wrong. The previous answer did not list this failure,
     * so it must have happened since.
     */
    if (step->record->current_ms != 0)
        age_ms = MIN(age_ms, step->now_ms - step->record->current_ms);
    if (is_running && age_ms > PENDING_MS + notes->monitor_s * INT64_C(1000))
        return;
    notes->failed_nodes |= failure->node_bit;
    if (notes->new_failure == NULL || failure->time > notes->new_failure->time) {
        notes->new_failure = failure;
        /*
         * Count an old failure as if it had happened now. The service may have run well since then, so a
         * series of failures must not start that early.
         */
        notes->new_failure_ms = age_ms < PENDING_MS ? step->now_ms - age_ms : step->now_ms;
    }
}

/* Applies rules 2 and 4 of tracker.h to a failure that has interrupted the whole service. */
static void count_failure(const struct step *step, const struct notes *notes)
{
    struct tracked_service *entry = notes->entry;
    int64_t first_ms = entry->failed_ms != 0 ? entry->failed_ms : notes->new_failure_ms;

    if (notes->new_failure->is_of_start || entry->operations.count > 0 || entry->failed_ms != 0)
        entry->is_forfeited = true;
    if (notes->new_failure_ms - first_ms >= PENDING_MS)
        entry->keeps_failing = true;
    entry->failed_ms = first_ms;
    entry->hang_s = MAX(entry->hang_s, notes->new_failure->timeout_s);
    set_node(step, entry->failed_on, notes->new_failure->node);
}

/* ---- proving that a service works ---- */

static int64_t time_to_prove_ms(const struct tracked_service *entry, const struct service *instance)
{
    int64_t interval_s = instance->monitor_s;

    if (interval_s == 0 && entry->monitor_s != 0)
        interval_s = FIRST_MONITOR_S;
    return (interval_s + entry->hang_s + MONITOR_MARGIN_S) * 1000;
}

/*
 * Checks an instance that the manager reports as running. It becomes INSTANCE_UNPROVEN if it has not run for
 * long enough since a failure (rule 1 in tracker.h).
 */
static void follow_running_instance(struct step *step, struct service *instance)
{
    const struct service_summary *service = &step->report->summaries[instance->summary];
    struct notes *notes = &step->notes[instance->summary];
    uint64_t bit = instance->node_bit;
    const struct tracked_run *before = NULL;
    struct tracked_run *run = TRACKED_APPEND(notes->next_runs);
    int64_t since_ms = step->now_ms;
    bool needs_proof =
        has_failed(notes->entry) || notes->new_failure != NULL || (notes->suspect_nodes & bit) != 0;

    *run = (struct tracked_run){.node_bit = bit, .is_promoted = instance->is_promoted};
    memcpy(run->instance, instance->name, sizeof(run->instance));
    if ((notes->failed_nodes & bit) == 0)
        before = find_run(notes->entry, instance);
    if (before != NULL) {
        needs_proof = before->unproven_ms != 0;
        since_ms = before->unproven_ms;
        notes->has_survivor |= service->needs_promotion ? instance->is_promoted : !needs_proof;
    }
    if (needs_proof && step->now_ms - since_ms < time_to_prove_ms(notes->entry, instance)) {
        instance->state = INSTANCE_UNPROVEN;
        run->unproven_ms = since_ms;
    }
}

/*
 * Applies rule 6 of tracker.h: a result from before a failure does not show that the instance runs. Answers
 * can arrive out of order, so a failure refutes only a result that is listed beside it, and only once.
 */
static void keep_failure(const struct notes *notes, struct service *instance)
{
    bool has_just_failed =
        instance->state == INSTANCE_FAILED && (notes->failed_nodes & instance->node_bit) != 0;
    struct tracked_result *result;

    if (instance->success_id == 0)
        return;
    result = get_result(notes->entry, instance);
    if (has_just_failed && instance->success_id == result->success_id)
        result->refuted_id = instance->success_id;
    if (instance->state != INSTANCE_RUNNING)
        return;
    result->success_id = instance->success_id;
    if (instance->success_id == result->refuted_id)
        instance->state = INSTANCE_FAILED;
}

static void follow_instance(struct step *step, struct service *instance)
{
    bool has_issue = step->report->summaries[instance->summary].issue != SERVICES_NO_INDEX;
    struct tracked_service *entry = step->notes[instance->summary].entry;

    keep_failure(&step->notes[instance->summary], instance);
    if (instance->is_promoted == step->report->summaries[instance->summary].needs_promotion)
        entry->was_unmanaged = instance->is_unmanaged;
    if (instance->monitor_s > 0)
        entry->monitor_s = step->notes[instance->summary].monitor_s;
    if (!has_issue)
        set_node(step, entry->last_node, instance->node);
    if (instance->state == INSTANCE_RUNNING)
        follow_running_instance(step, instance);
    else if (instance->state == INSTANCE_FAILED && has_issue)
        set_node(step, entry->failed_on, instance->node);
}

static void add_issue(struct services_report *report, uint32_t index, enum service_cause cause, uint32_t node)
{
    struct service *issue = &report->issues[report->issue_count];

    if (report->issue_count == SERVICES_MAX)
        return;
    *issue = (struct service){.node = node, .summary = index, .cause = cause};
    memcpy(issue->name, report->summaries[index].name, sizeof(issue->name));
    if (service_does_not_work(issue))
        report->summaries[index].issue = report->issue_count;
    report->issue_count++;
}

/* Adds an issue for a service that the manager reports as running, but that is not yet known to work. */
static void add_unproven_issue(struct step *step, uint32_t index)
{
    const struct notes *notes = &step->notes[index];

    if (!has_failed(notes->entry) && notes->latest_failure != NULL)
        set_node(step, notes->entry->failed_on, notes->latest_failure->node);
    add_issue(step->report, index, CAUSE_RESTARTING, get_node(step, notes->entry->failed_on));
}

/* ---- stops that add up: rule 5 in tracker.h ---- */

/* Counts a stop on the node where the service has run. */
static void count_stop(const struct step *step, struct tracked_service *entry)
{
    bool is_guest = services_are_guests(step->report);
    unsigned count = 0, limit = is_guest ? SERVICES_GUEST_RESTARTS_MANY : SERVICES_STOPS_MANY;
    struct tracked_stop *stop;

    /* A step that is repeated must not count its stop twice. */
    if (entry->stops.count > 0 && entry->stops.items[entry->stops.count - 1].time_ms == step->now_ms)
        entry->stops.count--;
    stop = TRACKED_APPEND(entry->stops);
    stop->time_ms = step->now_ms;
    memcpy(stop->node, entry->ran_on, sizeof(stop->node));
    if (entry->stops.count > STOPS_MAX)
        ARRAY_REMOVE(entry->stops.items, entry->stops.count, 0);
    for (size_t i = 0; i < entry->stops.count; i++) {
        stop = &entry->stops.items[i];
        if (step->now_ms - stop->time_ms <= SERVICES_STOPS_WINDOW_S * INT64_C(1000))
            count += !is_guest || strcmp(stop->node, entry->ran_on) == 0;
    }
    if (count >= limit || step->now_ms < entry->often_until_ms)
        entry->often_until_ms = step->now_ms + SERVICES_STOPS_CALM_S * INT64_C(1000);
    entry->ran_on[0] = '\0';
}

/* Returns the first node in a mask, or node_count if the mask has only remote nodes. */
static uint32_t first_node(const struct services_report *report, uint64_t nodes)
{
    uint32_t node = 0;

    while (node < report->node_count && (nodes & services_node_bit(node)) == 0)
        node++;
    return node;
}

/* Returns whether the service has failed as a whole, or is a guest that has restarted on the same node. */
static bool has_stopped(const struct step *step, const struct service_summary *service,
                        const struct notes *notes)
{
    uint64_t ran_on = services_node_bit(get_node(step, notes->entry->ran_on));

    if (notes->entry->is_restarting)
        return (service->nodes[INSTANCE_RUNNING] & ran_on) != 0;
    if (service->issue != SERVICES_NO_INDEX && service->nodes[INSTANCE_FAILED] != 0)
        return true;
    return notes->new_failure != NULL && !notes->has_survivor;
}

/* Applies the rule. Call it before add_unproven_issue(), because an unproven service has run too. */
static void follow_stops(struct step *step, uint32_t index)
{
    struct services_report *report = step->report;
    const struct service_summary *service = &report->summaries[index];
    uint64_t running = service->nodes[INSTANCE_RUNNING] | service->nodes[INSTANCE_UNPROVEN];
    bool has_issue = service->issue != SERVICES_NO_INDEX;
    struct tracked_service *entry = step->notes[index].entry;

    if (entry->ran_on[0] != '\0' && has_stopped(step, service, &step->notes[index]))
        count_stop(step, entry);
    if (!has_issue && running != 0) {
        set_node(step, entry->ran_on, first_node(report, running));
        entry->is_restarting = false;
    } else if (!has_issue && service->is_disabled) {
        entry->ran_on[0] = '\0';
        return;
    } else if (has_issue && services_are_guests(report) &&
               report->nodes[get_node(step, entry->ran_on)].unavailable[0] == '\0') {
        entry->is_restarting = true;
    }
    if (entry->stops.count > 0 && step->now_ms < entry->often_until_ms)
        add_issue(report, index, CAUSE_STOPS_OFTEN,
                  get_node(step, entry->stops.items[entry->stops.count - 1].node));
}

/* ---- waiting ---- */

static void follow_issue(struct step *step, struct service *issue)
{
    struct tracked_service *entry = step->notes[issue->summary].entry;
    int64_t since_ms = entry->pending_ms != 0 ? entry->pending_ms : step->pending_ms;

    if (issue->cause == CAUSE_STARTING && has_failed(entry)) {
        issue->cause = CAUSE_RESTARTING;
        issue->node = get_node(step, entry->failed_on);
    } else if (issue->node == step->report->node_count &&
               (issue->cause == CAUSE_STARTING || issue->cause == CAUSE_UNPLACED)) {
        issue->node = get_node(step, entry->last_node);
    }
    if (issue->cause == CAUSE_UNPLACED && !step->report->summaries[issue->summary].has_failure)
        end_series_of_failures(entry);
    /* The manager has given up. Reset the pending time, so that its next attempt starts from zero. */
    if (!service_is_pending(issue)) {
        end_wait(entry);
        return;
    }
    entry->pending_ms = since_ms;
    issue->pending_s = MAX(issue->pending_s, (uint32_t)((step->now_ms - since_ms) / 1000));
}

/*
 * Notes when the service's state was last known. A long gap ends a series of failures, because the service
 * may have worked in the meantime.
 */
static void note_observation(const struct step *step, const struct service_summary *service,
                             const struct notes *notes)
{
    bool is_running = (service->nodes[INSTANCE_RUNNING] | service->nodes[INSTANCE_UNPROVEN]) != 0;
    int64_t gap_ms = step->now_ms - notes->entry->observed_ms;

    if (notes->entry->observed_ms != 0 && gap_ms > PENDING_MS + notes->monitor_s * INT64_C(1000))
        end_series_of_failures(notes->entry);
    if (!step->report->is_outdated && (is_running || service->issue != SERVICES_NO_INDEX))
        notes->entry->observed_ms = step->now_ms;
}

/* Returns whether the service has instances, but none that runs or may run. */
static bool has_only_inactive_instances(const struct service_summary *service)
{
    const uint64_t *nodes = service->nodes;

    return (nodes[INSTANCE_RUNNING] | nodes[INSTANCE_UNPROVEN] | nodes[INSTANCE_UNMONITORED]) == 0 &&
           (nodes[INSTANCE_STARTING] | nodes[INSTANCE_STOPPING] | nodes[INSTANCE_FAILED]) != 0;
}

/* Applies rule 7 of tracker.h. */
static bool may_still_run(const struct step *step, const struct service_summary *service,
                          const struct tracked_service *entry)
{
    const struct service *issue = service_issue(step->report, service);

    /* Guests are unmanaged without HA, but are always listed. */
    if (issue == NULL || services_are_guests(step->report))
        return false;
    if (has_failed(entry) || service_is_given_up(issue) || service->awaited != SERVICES_NO_INDEX ||
        step->awaits_fencing)
        return false;
    return entry->was_unmanaged || step->report->is_in_maintenance;
}

static void follow_service(struct step *step, uint32_t index)
{
    struct service_summary *service = &step->report->summaries[index];
    struct notes *notes = &step->notes[index];

    free(notes->entry->runs.items);
    notes->entry->runs = notes->next_runs;
    note_observation(step, service, notes);
    /* Add an issue if no instance runs. A custom probe may list a failed instance without an issue. */
    if (service->issue == SERVICES_NO_INDEX && !service->is_disabled && has_only_inactive_instances(service))
        add_issue(step->report, index, CAUSE_STARTING, step->report->node_count);
    follow_stops(step, index);
    if (notes->new_failure != NULL && !notes->has_survivor)
        count_failure(step, notes);
    if (service->issue == SERVICES_NO_INDEX)
        end_wait(notes->entry);

    if (service->issue != SERVICES_NO_INDEX) {
        follow_issue(step, &step->report->issues[service->issue]);
    } else if ((service->nodes[INSTANCE_RUNNING] & ~service->nodes[INSTANCE_UNPROVEN]) != 0) {
        /* On at least one node, every part of the service is known to work. So forget its failures. */
        notes->entry->failed_on[0] = '\0';
        notes->entry->hang_s = 0;
        end_series_of_failures(notes->entry);
    } else if (service->nodes[INSTANCE_UNPROVEN] != 0) {
        add_unproven_issue(step, index);
    } else if (service->is_disabled) {
        end_series_of_failures(notes->entry);
    }
    service->may_still_run = may_still_run(step, service, notes->entry);
    service->keeps_failing = notes->entry->keeps_failing;
    service->monitor_s = (uint32_t)notes->entry->monitor_s;
}

/*
 * Tracks the deadline of a start or promotion, counted from when the operation is first seen. Another
 * attempt, even on another node, does not get a new deadline.
 */
static void follow_operation(struct step *step, const struct service *instance)
{
    struct notes *notes = &step->notes[instance->summary];
    bool is_retry = (notes->suspect_nodes & instance->node_bit) != 0 && notes->latest_failure->is_of_start;
    struct tracked_operation *operation;

    if (instance->state != INSTANCE_STARTING && instance->state != INSTANCE_PROMOTING)
        return;
    notes->is_in_flight = true;
    operation = get_operation(notes->entry, instance);
    if (is_retry)
        operation->deadline_ms = step->now_ms;
    else if (operation->deadline_ms == 0)
        operation->deadline_ms = step->now_ms + instance->timeout_s * INT64_C(1000);
    if (step->now_ms >= operation->deadline_ms)
        notes->entry->is_forfeited = true;
}

/* Adds the time since the previous answer to the service's wait for an operation (rule 4 in tracker.h). */
static void count_wait(struct step *step, uint32_t index)
{
    struct service_summary *service = &step->report->summaries[index];
    struct tracked_service *entry = step->notes[index].entry;
    uint32_t awaited = step->notes[index].is_in_flight ? index : service->awaited;
    int64_t since_ms = MAX(entry->pending_ms, step->record->answered_ms);
    struct tracked_wait *wait;

    service->awaited = SERVICES_NO_INDEX;
    if (awaited == SERVICES_NO_INDEX || entry->pending_ms == 0 || step->awaits_fencing ||
        step->report->is_outdated)
        return;
    if (!step->notes[awaited].is_in_flight || step->notes[awaited].entry->is_forfeited || entry->is_forfeited)
        return;
    service->awaited = awaited;
    wait = find_wait(entry, step->report->summaries[awaited].name);
    if (wait == NULL) {
        wait = TRACKED_APPEND(entry->waits);
        memcpy(wait->service, step->report->summaries[awaited].name, sizeof(wait->service));
    }
    wait->length_ms += step->now_ms - since_ms;
}

/*
 * Copies the service's longest waits into the report. Waits for an operation that has failed or timed out are
 * left out (rule 4 in tracker.h).
 */
static void report_waits(struct step *step, uint32_t index)
{
    struct service_summary *service = &step->report->summaries[index];
    const struct tracked_service *entry = step->notes[index].entry;

    if (entry->waits.count == 0 || entry->is_forfeited || step->awaits_fencing)
        return;
    for (uint32_t other = 0; other < step->report->summary_count; other++) {
        const struct tracked_wait *wait = find_wait(entry, step->report->summaries[other].name);
        uint32_t seconds = wait != NULL ? (uint32_t)(wait->length_ms / 1000) : 0;
        int shortest = 0;

        for (int i = 1; i < SERVICES_WAITS_MAX; i++) {
            if (service->waits[i].seconds < service->waits[shortest].seconds)
                shortest = i;
        }
        if (seconds > service->waits[shortest].seconds && !step->notes[other].entry->is_forfeited) {
            service->waits[shortest].summary = other;
            service->waits[shortest].seconds = seconds;
        }
    }
}

/* ---- one step ---- */

/*
 * Returns the start time for an issue that is newly pending in this answer. A wait continues across a stop of
 * the manager: the manager takes over the longest wait of its services, and they take over the manager's when
 * it is back. But if a wait was long enough to be an outage itself, the next one starts anew.
 */
static int64_t start_of_wait(const struct step *step)
{
    int64_t start_ms = step->now_ms;

    for (size_t i = 0; i < step->record->services.count; i++) {
        const struct tracked_service *entry = step->record->services.items[i];
        bool is_taken_over = step->report->is_stopped || strcmp(entry->name, step->report->manager) == 0;

        if (is_taken_over && entry->pending_ms != 0 && step->now_ms - entry->pending_ms < PENDING_MS)
            start_ms = MIN(start_ms, entry->pending_ms);
    }
    return start_ms;
}

/*
 * Finds or adds the entry of each service, and removes the other entries. While the manager is stopped or
 * starting, it lists no services. Their entries are then kept, so that their failures are not forgotten.
 */
static void find_entries(struct step *step)
{
    const struct services_report *report = step->report;

    for (uint32_t i = 0; i < report->summary_count; i++) {
        step->notes[i].entry = tracker_record_get(step->record, report->summaries[i].name);
        step->notes[i].entry->is_listed = true;
    }
    for (size_t i = step->record->services.count; i-- > 0;) {
        struct tracked_service *entry = step->record->services.items[i];

        if (entry->is_listed) {
            entry->is_listed = false;
        } else if (report->is_stopped || report->is_outdated) {
            end_wait(entry);
            entry->operations.count = 0;
            entry->runs.count = 0;
        } else {
            tracker_record_remove(step->record, i);
        }
    }
}

static void apply_rules(struct step *step)
{
    struct services_report *report = step->report;

    for (uint32_t i = 0; i < report->node_count; i++)
        step->awaits_fencing |= report->nodes[i].is_unclean;
    for (uint32_t i = 0; i < report->service_count; i++) {
        struct notes *notes = &step->notes[report->services[i].summary];

        notes->monitor_s = MAX(notes->monitor_s, report->services[i].monitor_s);
    }
    for (uint32_t i = 0; i < report->failure_count; i++)
        note_failure(step, &report->failures[i]);
    for (uint32_t i = 0; i < report->service_count; i++)
        follow_instance(step, &report->services[i]);
    services_summarise(report);
    for (uint32_t i = 0; i < report->summary_count; i++)
        follow_service(step, i);
    for (uint32_t i = 0; i < report->service_count; i++)
        follow_operation(step, &report->services[i]);
    for (uint32_t i = 0; i < report->summary_count; i++) {
        if (!step->notes[i].is_in_flight && step->notes[i].entry->pending_ms == 0)
            step->notes[i].entry->operations.count = 0;
        count_wait(step, i);
        report_waits(step, i);
    }
}

void tracker_step(struct tracker_record *record, struct services_report *report, uint64_t answered_ms,
                  int64_t wall_s)
{
    /*
     * Never let the time go back. Another process may have recorded a later answer while our probe was
     * running.
     */
    struct step step = {.report = report,
                        .record = record,
                        .wall_s = wall_s,
                        .now_ms = MAX((int64_t)answered_ms, record->answered_ms)};

    /* If the probe has failed, leave the record alone: the answer says nothing about the services. */
    if (report->problem[0] != '\0' && !report->is_stopped)
        return;
    step.notes = q_calloc(report->summary_count, sizeof(*step.notes));
    step.pending_ms = start_of_wait(&step);
    find_entries(&step);
    apply_rules(&step);
    record->answered_ms = step.now_ms;
    if (!report->is_stopped && !report->is_outdated)
        record->current_ms = step.now_ms;
    free(step.notes);
}

bool tracker_has_later_answer(const struct tracker_record *record, uint64_t answered_ms)
{
    return record->answered_ms > (int64_t)answered_ms;
}
