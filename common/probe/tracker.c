/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The record is JSON, because several processes share it through a file. All times in it are monotonic.
 *
 *   answered_ms   the time of the previous answer
 *   current_ms    the time of the latest answer from a manager that knew the whole cluster
 *   services      an entry for each service, by name, with any of these members:
 *     last_node       where the service last ran
 *     pending_ms      since when the service has not been running
 *     failure_times   the set of failures that have been seen already
 *     failed_on       the node of the latest failure; present while the service is unproven
 *     failed_ms       the first failure since the service was last proven
 *     keeps_failing   see rule 2 in tracker.h
 *     hang_s          the timeout that a monitor has run into since the service was last proven
 *     observed_ms     when the service's state was last known
 *     monitor_s       the monitors' interval, once an instance has been seen with one
 *     ran_on          where the service has run since its last stop was counted
 *     is_restarting   the guest has stopped on that node, and HA is going to start it
 *     stops           the time and node of each of the latest stops (rule 5 in tracker.h)
 *     stopped_on      the node of the last of those
 *     often_until_ms  until when the service counts as stopping often
 *     instances       for each running instance, since when it is unproven; or true if it is proven
 *     success_ids     for each instance, its success_id when it was last seen to run
 *     refuted_ids     for each instance, its success_id before its latest failure (rule 6 in tracker.h)
 *     deadlines       when the start and the promotion of each of the service's resources time out
 *     is_forfeited    see rule 4 in tracker.h
 *     waits           the milliseconds spent waiting for each service's operations
 */
#include "common/probe/tracker.h"

#include <inttypes.h>
#include <stdio.h>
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
    json_t *entry, *next_instances;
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
    const json_t *record;
    /* An array that is indexed like report->summaries. */
    struct notes *notes;
    int64_t now_ms, wall_s;
    /* The start of the wait for any service that is pending for the first time in this answer. */
    int64_t pending_ms;
    bool awaits_fencing;
};

/* ---- the record ---- */

static bool has(const json_t *object, const char *key)
{
    return json_object_get(object, key) != NULL;
}

static int64_t get(const json_t *object, const char *key, int64_t otherwise)
{
    return has(object, key) ? json_integer_value(json_object_get(object, key)) : otherwise;
}

static void set(json_t *object, const char *key, int64_t value)
{
    json_object_set_new(object, key, json_integer(value));
}

static void set_flag(json_t *object, const char *key)
{
    json_object_set_new(object, key, json_true());
}

/* Returns the nested object under `key`, and creates it if necessary. */
static json_t *child(json_t *object, const char *key)
{
    if (!has(object, key))
        json_object_set_new(object, key, json_object());
    return json_object_get(object, key);
}

static void set_node(const struct step *step, json_t *entry, const char *key, uint32_t node)
{
    json_object_set_new(entry, key, json_string(step->report->nodes[node].name));
}

static uint32_t get_node(const struct step *step, const json_t *entry, const char *key)
{
    return services_node_index(step->report, json_string_value(json_object_get(entry, key)));
}

static void end_wait(json_t *entry)
{
    json_object_del(entry, "pending_ms");
    json_object_del(entry, "waits");
}

static void end_series_of_failures(json_t *entry)
{
    json_object_del(entry, "failed_ms");
    json_object_del(entry, "keeps_failing");
    json_object_del(entry, "is_forfeited");
}

/* ---- failures ---- */

/*
 * Remembers the failure, and returns whether it was already known. Old failures are kept too, because a
 * failure may vanish from the manager's list and then reappear.
 */
static bool remember_failure(json_t *entry, const struct service_failure *failure)
{
    json_t *times = child(entry, "failure_times");
    char key[24];
    bool was_known;

    snprintf(key, sizeof(key), "%" PRId64, failure->time);
    /*
     * Delete the key and add it again, which moves it to the end. The first key is then the failure that was
     * listed least recently, and is dropped if there are too many.
     */
    was_known = json_object_del(times, key) == 0;
    set_flag(times, key);
    if (json_object_size(times) > FAILURE_TIMES_MAX)
        json_object_del(times, json_object_iter_key(json_object_iter(times)));
    return was_known;
}

static void note_failure(struct step *step, const struct service_failure *failure)
{
    struct notes *notes = &step->notes[failure->summary];
    bool is_running = step->report->summaries[failure->summary].issue == SERVICES_NO_INDEX;
    bool is_simultaneous = notes->new_failure != NULL && notes->new_failure->time == failure->time;
    int64_t age_ms = MAX(step->wall_s - failure->time, 0) * 1000;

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
    if (has(step->record, "current_ms"))
        age_ms = MIN(age_ms, step->now_ms - get(step->record, "current_ms", 0));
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
    json_t *entry = notes->entry;
    int64_t first_ms = get(entry, "failed_ms", notes->new_failure_ms);

    if (notes->new_failure->is_of_start || has(entry, "deadlines") || has(entry, "failed_ms"))
        set_flag(entry, "is_forfeited");
    if (notes->new_failure_ms - first_ms >= PENDING_MS)
        set_flag(entry, "keeps_failing");
    set(entry, "failed_ms", first_ms);
    set(entry, "hang_s", MAX(get(entry, "hang_s", 0), notes->new_failure->timeout_s));
    set_node(step, entry, "failed_on", notes->new_failure->node);
}

/* ---- proving that a service works ---- */

static int64_t time_to_prove_ms(const json_t *entry, const struct service *instance)
{
    int64_t interval_s = instance->monitor_s;

    if (interval_s == 0 && has(entry, "monitor_s"))
        interval_s = FIRST_MONITOR_S;
    return (interval_s + get(entry, "hang_s", 0) + MONITOR_MARGIN_S) * 1000;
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
    char key[2 * SERVICES_NAME_SIZE];
    const json_t *before = NULL;
    int64_t since_ms = step->now_ms;
    bool needs_proof =
        has(notes->entry, "failed_on") || notes->new_failure != NULL || (notes->suspect_nodes & bit) != 0;

    snprintf(key, sizeof(key), "%d %s %" PRIx64, instance->is_promoted, instance->name, bit);
    if ((notes->failed_nodes & bit) == 0)
        before = json_object_get(json_object_get(notes->entry, "instances"), key);
    if (before != NULL) {
        needs_proof = !json_is_true(before);
        since_ms = json_integer_value(before);
        notes->has_survivor |= service->needs_promotion ? instance->is_promoted : !needs_proof;
    }
    if (needs_proof && step->now_ms - since_ms < time_to_prove_ms(notes->entry, instance)) {
        instance->state = INSTANCE_UNPROVEN;
        set(notes->next_instances, key, since_ms);
    } else {
        set_flag(notes->next_instances, key);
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
    char key[2 * SERVICES_NAME_SIZE];

    snprintf(key, sizeof(key), "%s %" PRIx64, instance->name, instance->node_bit);
    if (has_just_failed && instance->success_id == get(json_object_get(notes->entry, "success_ids"), key, 0))
        set(child(notes->entry, "refuted_ids"), key, instance->success_id);
    if (instance->state != INSTANCE_RUNNING || instance->success_id == 0)
        return;
    set(child(notes->entry, "success_ids"), key, instance->success_id);
    if (instance->success_id == get(json_object_get(notes->entry, "refuted_ids"), key, 0))
        instance->state = INSTANCE_FAILED;
}

static void follow_instance(struct step *step, struct service *instance)
{
    bool has_issue = step->report->summaries[instance->summary].issue != SERVICES_NO_INDEX;
    json_t *entry = step->notes[instance->summary].entry;

    keep_failure(&step->notes[instance->summary], instance);
    if (instance->monitor_s > 0)
        set(entry, "monitor_s", step->notes[instance->summary].monitor_s);
    if (!has_issue)
        set_node(step, entry, "last_node", instance->node);
    if (instance->state == INSTANCE_RUNNING)
        follow_running_instance(step, instance);
    else if (instance->state == INSTANCE_FAILED && has_issue)
        set_node(step, entry, "failed_on", instance->node);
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

    if (!has(notes->entry, "failed_on") && notes->latest_failure != NULL)
        set_node(step, notes->entry, "failed_on", notes->latest_failure->node);
    add_issue(step->report, index, CAUSE_RESTARTING, get_node(step, notes->entry, "failed_on"));
}

/* ---- stops that add up: rule 5 in tracker.h ---- */

/* Counts a stop on the node where the service has run. */
static void count_stop(const struct step *step, json_t *entry)
{
    bool is_guest = services_are_guests(step->report);
    unsigned count = 0, limit = is_guest ? SERVICES_GUEST_RESTARTS_MANY : SERVICES_STOPS_MANY;
    json_t *stops = child(entry, "stops"), *ran_on = json_object_get(entry, "ran_on"), *node;
    const char *time;
    char now[24];

    snprintf(now, sizeof(now), "%" PRId64, step->now_ms);
    json_object_set(stops, now, ran_on);
    json_object_set(entry, "stopped_on", ran_on);
    if (json_object_size(stops) > STOPS_MAX)
        json_object_del(stops, json_object_iter_key(json_object_iter(stops)));
    json_object_foreach(stops, time, node)
    {
        if (step->now_ms - strtoll(time, NULL, 10) <= SERVICES_STOPS_WINDOW_S * INT64_C(1000))
            count += !is_guest || json_equal(node, ran_on);
    }
    if (count >= limit || step->now_ms < get(entry, "often_until_ms", 0))
        set(entry, "often_until_ms", step->now_ms + SERVICES_STOPS_CALM_S * INT64_C(1000));
    json_object_del(entry, "ran_on");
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
    uint64_t ran_on = services_node_bit(get_node(step, notes->entry, "ran_on"));

    if (has(notes->entry, "is_restarting"))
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
    json_t *entry = step->notes[index].entry;

    if (has(entry, "ran_on") && has_stopped(step, service, &step->notes[index]))
        count_stop(step, entry);
    if (!has_issue && running != 0) {
        set_node(step, entry, "ran_on", first_node(report, running));
        json_object_del(entry, "is_restarting");
    } else if (!has_issue && service->is_disabled) {
        json_object_del(entry, "ran_on");
        return;
    } else if (has_issue && services_are_guests(report) &&
               report->nodes[get_node(step, entry, "ran_on")].unavailable[0] == '\0') {
        set_flag(entry, "is_restarting");
    }
    if (step->now_ms < get(entry, "often_until_ms", 0))
        add_issue(report, index, CAUSE_STOPS_OFTEN, get_node(step, entry, "stopped_on"));
}

/* ---- waiting ---- */

static void follow_issue(struct step *step, struct service *issue)
{
    json_t *entry = step->notes[issue->summary].entry;
    int64_t since_ms = get(entry, "pending_ms", step->pending_ms);

    if (issue->cause == CAUSE_STARTING && has(entry, "failed_on")) {
        issue->cause = CAUSE_RESTARTING;
        issue->node = get_node(step, entry, "failed_on");
    } else if (issue->node == step->report->node_count &&
               (issue->cause == CAUSE_STARTING || issue->cause == CAUSE_UNPLACED)) {
        issue->node = get_node(step, entry, "last_node");
    }
    if (issue->cause == CAUSE_UNPLACED && !step->report->summaries[issue->summary].has_failure)
        end_series_of_failures(entry);
    /* The manager has given up. Reset the pending time, so that its next attempt starts from zero. */
    if (!service_is_pending(issue)) {
        end_wait(entry);
        return;
    }
    set(entry, "pending_ms", since_ms);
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
    int64_t gap_ms = step->now_ms - get(notes->entry, "observed_ms", step->now_ms);

    if (gap_ms > PENDING_MS + notes->monitor_s * INT64_C(1000))
        end_series_of_failures(notes->entry);
    if (!step->report->is_outdated && (is_running || service->issue != SERVICES_NO_INDEX))
        set(notes->entry, "observed_ms", step->now_ms);
}

/* Returns whether the service has instances, but none that runs or may run. */
static bool has_only_inactive_instances(const struct service_summary *service)
{
    const uint64_t *nodes = service->nodes;

    return (nodes[INSTANCE_RUNNING] | nodes[INSTANCE_UNPROVEN] | nodes[INSTANCE_UNMONITORED]) == 0 &&
           (nodes[INSTANCE_STARTING] | nodes[INSTANCE_STOPPING] | nodes[INSTANCE_FAILED]) != 0;
}

static void follow_service(struct step *step, uint32_t index)
{
    struct service_summary *service = &step->report->summaries[index];
    struct notes *notes = &step->notes[index];

    json_object_set_new(notes->entry, "instances", notes->next_instances);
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
        json_object_del(notes->entry, "failed_on");
        json_object_del(notes->entry, "hang_s");
        end_series_of_failures(notes->entry);
    } else if (service->nodes[INSTANCE_UNPROVEN] != 0) {
        add_unproven_issue(step, index);
    } else if (service->is_disabled) {
        end_series_of_failures(notes->entry);
    }
    service->keeps_failing = has(notes->entry, "keeps_failing");
    service->monitor_s = (uint32_t)get(notes->entry, "monitor_s", 0);
}

/*
 * Tracks the deadline of a start or promotion, counted from when the operation is first seen. Another
 * attempt, even on another node, does not get a new deadline.
 */
static void follow_operation(struct step *step, const struct service *instance)
{
    struct notes *notes = &step->notes[instance->summary];
    bool is_retry = (notes->suspect_nodes & instance->node_bit) != 0 && notes->latest_failure->is_of_start;
    char key[2 * SERVICES_NAME_SIZE];
    json_t *deadlines;

    if (instance->state != INSTANCE_STARTING && instance->state != INSTANCE_PROMOTING)
        return;
    notes->is_in_flight = true;
    deadlines = child(notes->entry, "deadlines");
    snprintf(key, sizeof(key), "%s %s", instance->state == INSTANCE_STARTING ? "start" : "promote",
             instance->name);
    if (is_retry)
        set(deadlines, key, step->now_ms);
    else if (!has(deadlines, key))
        set(deadlines, key, step->now_ms + instance->timeout_s * INT64_C(1000));
    if (step->now_ms >= get(deadlines, key, 0))
        set_flag(notes->entry, "is_forfeited");
}

/* Adds the time since the previous answer to the service's wait for an operation (rule 4 in tracker.h). */
static void count_wait(struct step *step, uint32_t index)
{
    struct service_summary *service = &step->report->summaries[index];
    json_t *entry = step->notes[index].entry;
    uint32_t awaited = step->notes[index].is_in_flight ? index : service->awaited;
    int64_t since_ms = MAX(get(entry, "pending_ms", 0), get(step->record, "answered_ms", 0));
    const char *name;

    service->awaited = SERVICES_NO_INDEX;
    if (awaited == SERVICES_NO_INDEX || !has(entry, "pending_ms") || step->awaits_fencing ||
        step->report->is_outdated)
        return;
    if (!step->notes[awaited].is_in_flight || has(step->notes[awaited].entry, "is_forfeited") ||
        has(entry, "is_forfeited"))
        return;
    service->awaited = awaited;
    name = step->report->summaries[awaited].name;
    set(child(entry, "waits"), name, get(json_object_get(entry, "waits"), name, 0) + step->now_ms - since_ms);
}

/*
 * Copies the service's longest waits into the report. Waits for an operation that has failed or timed out are
 * left out (rule 4 in tracker.h).
 */
static void report_waits(struct step *step, uint32_t index)
{
    struct service_summary *service = &step->report->summaries[index];
    const json_t *entry = step->notes[index].entry, *waits = json_object_get(entry, "waits");

    if (waits == NULL || has(entry, "is_forfeited") || step->awaits_fencing)
        return;
    for (uint32_t other = 0; other < step->report->summary_count; other++) {
        uint32_t seconds = (uint32_t)(get(waits, step->report->summaries[other].name, 0) / 1000);
        int shortest = 0;

        for (int i = 1; i < SERVICES_WAITS_MAX; i++) {
            if (service->waits[i].seconds < service->waits[shortest].seconds)
                shortest = i;
        }
        if (seconds > service->waits[shortest].seconds && !has(step->notes[other].entry, "is_forfeited")) {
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
static int64_t start_of_wait(const struct step *step, json_t *entries)
{
    int64_t start_ms = step->now_ms;
    const char *name;
    json_t *entry;

    json_object_foreach(entries, name, entry)
    {
        int64_t since_ms = get(entry, "pending_ms", step->now_ms);
        bool is_taken_over = step->report->is_stopped || strcmp(name, step->report->manager) == 0;

        if (is_taken_over && step->now_ms - since_ms < PENDING_MS)
            start_ms = MIN(start_ms, since_ms);
    }
    return start_ms;
}

/*
 * Finds or adds the entry of each service, and returns a new object of all entries to keep. While the manager
 * is stopped or starting, it lists no services. Their entries are then kept too, so that their failures are
 * not forgotten.
 */
static json_t *find_entries(struct step *step, json_t *entries)
{
    const struct services_report *report = step->report;
    json_t *kept = json_object(), *entry;
    const char *name;

    for (uint32_t i = 0; i < report->summary_count; i++) {
        json_object_set(kept, report->summaries[i].name, child(entries, report->summaries[i].name));
        step->notes[i].entry = json_object_get(kept, report->summaries[i].name);
        step->notes[i].next_instances = json_object();
    }
    json_object_foreach(entries, name, entry)
    {
        if (has(kept, name) || !(report->is_stopped || report->is_outdated))
            continue;
        end_wait(entry);
        json_object_del(entry, "deadlines");
        json_object_del(entry, "instances");
        json_object_set(kept, name, entry);
    }
    return kept;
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
        if (!step->notes[i].is_in_flight && !has(step->notes[i].entry, "pending_ms"))
            json_object_del(step->notes[i].entry, "deadlines");
        count_wait(step, i);
        report_waits(step, i);
    }
}

void tracker_step(json_t *record, struct services_report *report, uint64_t answered_ms, int64_t wall_s)
{
    /*
     * Never let the time go back. Another process may have recorded a later answer while our probe was
     * running.
     */
    struct step step = {.report = report,
                        .record = record,
                        .wall_s = wall_s,
                        .now_ms = MAX((int64_t)answered_ms, get(record, "answered_ms", 0))};
    json_t *entries = child(record, "services");

    /* If the probe has failed, leave the record alone: the answer says nothing about the services. */
    if (report->problem[0] != '\0' && !report->is_stopped)
        return;
    step.notes = calloc(report->summary_count + 1, sizeof(*step.notes));
    if (step.notes == NULL || entries == NULL) {
        snprintf(report->problem, sizeof(report->problem),
                 "There is not enough memory to follow the services.");
        free(step.notes);
        return;
    }
    step.pending_ms = start_of_wait(&step, entries);
    entries = find_entries(&step, entries);
    apply_rules(&step);
    json_object_set_new(record, "services", entries);
    set(record, "answered_ms", step.now_ms);
    if (!report->is_stopped && !report->is_outdated)
        set(record, "current_ms", step.now_ms);
    free(step.notes);
}

bool tracker_has_later_answer(const json_t *record, uint64_t answered_ms)
{
    return get(record, "answered_ms", 0) > (int64_t)answered_ms;
}
