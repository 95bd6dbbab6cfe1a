/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/json.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "common/base/printable.h"
#include "common/control/json.h"
#include "quorate/logic/status/headline.h"
#include "quorate/logic/status/screen.h"
#include "quorate/logic/words/polled.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/doctor/replication.h"
#include "quorate/logic/doctor/takeover.h"
#include "quorate/logic/words/service_lines.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/vote.h"

/* Returns a sanitised JSON string, or null for "". Names from the configuration may contain any bytes. */
static json_t *text(const char *bytes)
{
    char unmarked[REMEDY_SIZE] = "", plain[REMEDY_SIZE];

    if (bytes[0] == '\0')
        return json_null();
    SAY(unmarked, "%s", bytes);
    words_unmark(unmarked);
    printable_text(unmarked, strlen(unmarked), plain, sizeof(plain));
    return json_string(plain);
}

/* Returns a text that holds a command, like text(). Backslashes stay single, so that it can be pasted. */
static json_t *command_text(const char *bytes)
{
    json_t *string = text(bytes);
    char copy[REMEDY_SIZE] = "";

    if (!json_is_string(string))
        return string;
    SAY(copy, "%s", json_string_value(string));
    json_decref(string);
    return json_string(printable_undouble(copy));
}

static json_t *time_or_null(int64_t time_s)
{
    return time_s != 0 ? q_json_time_s((time_t)time_s) : json_null();
}

static json_t *links(const struct node_facts *node)
{
    json_t *array = json_array();

    for (int i = 0; i < FACTS_LINKS_MAX; i++) {
        const struct link_facts *link = &node->links[i];

        if (link->known) {
            json_t *object = json_object();

            q_json_set_integer(&object, "number", i);
            q_json_set(&object, "address", text(link->address));
            q_json_set_bool(&object, "up", link->up);
            q_json_set_integer(&object, "latency_us", link->latency_us);
            q_json_set_integer(&object, "times_down", link->down_count);
            q_json_append(&array, object);
        }
    }
    return array;
}

/* Returns whether the node has the arbiter's vote, or null if it is not a member or there is no arbiter. */
static json_t *arbiter_vote(const struct core_facts *core, const struct node_facts *node)
{
    return node->is_member && core->device_votes > 0 ? json_boolean(node->has_device_vote) : json_null();
}

static json_t *nodes(const struct core_facts *core)
{
    json_t *array = json_array();

    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];
        json_t *object = json_object();

        q_json_set_integer(&object, "node_id", node->id);
        q_json_set(&object, "name", text(node->name));
        q_json_set_bool(&object, "this_node", node->id == core->own_id);
        q_json_set_bool(&object, "configured", node->is_configured);
        q_json_set_bool(&object, "online", node->is_member);
        q_json_set_integer(&object, "votes", node->votes);
        q_json_set_bool(&object, "device", node->has_device);
        q_json_set(&object, "arbiter_vote", arbiter_vote(core, node));
        q_json_set(&object, "links", links(node));
        q_json_append(&array, object);
    }
    return array;
}

/* Returns the member "cluster", which is null if corosync does not answer. */
static json_t *cluster(const struct core_facts *core)
{
    json_t *object;

    if (core->state != SOURCE_ANSWERS)
        return json_null();
    object = json_object();
    q_json_set(&object, "name", text(core->running.value[CONF_CLUSTER_NAME]));
    q_json_set_bool(&object, "quorate", core->quorate);
    q_json_set_integer(&object, "all_votes", facts_all_votes(core));
    q_json_set_integer(&object, "expected_votes", core->expected_votes);
    q_json_set_integer(&object, "total_votes", core->total_votes);
    q_json_set_integer(&object, "quorum", core->quorum);
    q_json_set_integer(&object, "arbiter_votes", core->device_votes);
    q_json_set(&object, "nodes", nodes(core));
    return object;
}

static json_t *names(const struct core_facts *core, const bool *chosen)
{
    json_t *array = json_array();

    for (uint32_t i = 0; i < core->node_count; i++) {
        if (chosen[i])
            q_json_append(&array, text(core->nodes[i].name));
    }
    return array;
}

static json_t *vote_lasts(const struct device_facts *device)
{
    uint32_t seconds = facts_vote_lasts_s(device);

    return seconds > 0 ? q_json_lease(seconds) : json_null();
}

/* Returns the member "arbiter", which is null if corosync-qdevice does not answer. */
static json_t *arbiter(const struct facts *facts)
{
    const struct device_facts *device = &facts->device;
    char sentence[FACTS_WHY_SIZE];
    bool holders[FACTS_NODES_MAX];
    const char *algorithm = device->has_rules ? wire_algorithm_name(device->rules.algorithm) : "";
    json_t *object;

    if (device->state != SOURCE_ANSWERS)
        return json_null();
    vote_describe(facts, sentence, sizeof(sentence));
    object = json_object();
    q_json_set(&object, "address", text(device->arbiter));
    q_json_set_bool(&object, "connected", device->connected);
    q_json_set_bool(&object, "vote", device->votes_yes);
    q_json_set(&object, "vote_text", text(sentence));
    q_json_set(&object, "vote_holders",
               vote_went_elsewhere(facts, holders) ? names(&facts->core, holders) : json_null());
    q_json_set_bool(&object, "saw_split", vote_saw_split(facts));
    q_json_set(&object, "vote_lasts_s", vote_lasts(device));
    q_json_set(&object, "algorithm", text(algorithm));
    q_json_set(&object, "why", text(device->why));
    q_json_set(&object, "without_arbiter", text(device->without_arbiter));
    return object;
}

static json_t *services_of(const struct facts *facts, const struct node_facts *node)
{
    const struct services_report *report = &facts->services;
    const struct services_node *place = services_node(facts, node);
    char sentence[FACTS_WHY_SIZE] = "";
    json_t *running = json_array();
    json_t *object = json_object();

    for (uint32_t i = 0; i < report->service_count; i++) {
        if (&report->nodes[report->services[i].node] == place &&
            report->services[i].state == INSTANCE_RUNNING)
            q_json_append(&running, text(report->services[i].name));
    }
    services_describe_node(facts, node, sentence, sizeof(sentence));
    q_json_set_integer(&object, "node_id", node->id);
    q_json_set(&object, "running", running);
    q_json_set(&object, "unavailable", text(place->unavailable));
    q_json_set(&object, "weight", q_json_weight(services_weight(facts, node->id)));
    q_json_set(&object, "text", text(sentence));
    return object;
}

static json_t *state_change(int64_t time_ms, enum service_state state)
{
    json_t *change = json_object();

    q_json_set(&change, "time", q_json_time_s((time_t)(time_ms / 1000)));
    q_json_set_text(&change, "state", service_state_names[state]);
    return change;
}

/* Returns whether the administrator has silenced the finding that this service has no node to run on. */
static bool may_be_unplaced(const struct facts *facts, const char *service)
{
    return findings_is_silenced_by_name(facts, findings_check_name(CHECK_SERVICE_STOPPED), service);
}

static enum service_view view_of(const struct facts *facts, const char *service)
{
    return may_be_unplaced(facts, service) ? SERVICE_VIEW_UNPLACED_ACCEPTED : SERVICE_VIEW_PLAIN;
}

static void append_interruption(const struct facts *facts, const struct service_interruption *one,
                                json_t **array)
{
    json_t *object;

    if (one->end_ms != 0 && one->end_ms / 1000 <= facts->now - DAY_S)
        return;
    object = json_object();
    q_json_set(&object, "start", time_or_null(one->start_ms / 1000));
    q_json_set(&object, "end", time_or_null(one->end_ms / 1000));
    q_json_set_integer(&object, "unknown_s", one->unknown_ms / 1000);
    q_json_set_integer(&object, "unnoticed_s", one->unnoticed_s);
    q_json_append(array, object);
}

/* Lists a service's interruptions that reach into the last 24 hours. */
static json_t *interruptions(const struct facts *facts, const char *service)
{
    const struct service_history *history = facts->service_history;
    const struct service_timeline *timeline = history != NULL ? service_history_find(history, service) : NULL;
    enum service_view view = view_of(facts, service);
    struct service_interruption ongoing;
    json_t *array = json_array();

    if (timeline == NULL)
        return array;
    for (size_t i = 0; i < timeline->views[view].count; i++)
        append_interruption(facts, &timeline->views[view].interruptions[i], &array);
    if (service_history_ongoing(history, timeline, view, facts->now, &ongoing))
        append_interruption(facts, &ongoing, &array);
    return array;
}

/* Lists the changes of a service's state that cover the last 24 hours. */
static json_t *state_changes(const struct facts *facts, const char *service)
{
    const struct service_history *history = facts->service_history;
    const struct service_timeline *timeline = history != NULL ? service_history_find(history, service) : NULL;
    json_t *array = json_array();

    if (timeline == NULL)
        return array;
    for (size_t i = 0; i < timeline->count; i++) {
        struct service_change change = timeline->changes[i];

        if (change.is_unplaced && may_be_unplaced(facts, service))
            change.state = SERVICE_DISABLED;
        if (i + 1 == timeline->count || timeline->changes[i + 1].time_ms / 1000 > facts->now - DAY_S)
            q_json_append(&array, state_change(change.time_ms, change.state));
    }
    if (history->is_known && !service_history_is_current(history, facts->now))
        q_json_append(&array, state_change(history->last_ms, SERVICE_UNKNOWN));
    return array;
}

static json_t *service_row(const struct facts *facts, const char *name, enum service_state state,
                           uint64_t nodes)
{
    json_t *row = json_object(), *node_names = json_array();

    for (uint32_t i = 0; i < facts->services.node_count && state != SERVICE_UNKNOWN; i++) {
        if ((nodes & services_node_bit(i)) != 0)
            q_json_append(&node_names, text(facts->services.nodes[i].name));
    }
    q_json_set(&row, "name", text(name));
    q_json_set_text(&row, "state", service_state_names[state]);
    q_json_set(&row, "nodes", node_names);
    q_json_set(&row, "history", state_changes(facts, name));
    q_json_set(&row, "interruptions", interruptions(facts, name));
    return row;
}

/*
 * Lists all services. If the probe cannot name them, the services of the last day's history are listed. The
 * manager stands in for them only while it is an outage that it runs nowhere.
 */
static json_t *service_rows(const struct facts *facts)
{
    const struct service_history *history = facts->service_history;
    const struct services_report *report = &facts->services;
    json_t *array = json_array();

    for (const struct service_summary *one = report->summaries;
         one < report->summaries + report->summary_count; one++) {
        enum service_state state = outages_state(facts, one);

        if (state == SERVICE_DOWN || !service_history_is_manager(one->name))
            q_json_append(&array, service_row(facts, one->name, state, services_present_nodes(facts, one)));
    }
    for (size_t i = 0; history != NULL && report->problem[0] != '\0' && i < history->timeline_count; i++) {
        const struct service_timeline *timeline = &history->timelines[i];

        if (timeline->count > 0 &&
            timeline->changes[timeline->count - 1].time_ms / 1000 > facts->now - DAY_S &&
            !service_history_is_manager(timeline->name) && strcmp(timeline->name, report->manager) != 0)
            q_json_append(&array, service_row(facts, timeline->name, SERVICE_UNKNOWN, 0));
    }
    return array;
}

static json_t *services(const struct facts *facts)
{
    char rule[FACTS_WHY_SIZE] = "";
    json_t *object = json_object(), *array = json_array();

    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (services_node(facts, &facts->core.nodes[i]) != NULL)
            q_json_append(&array, services_of(facts, &facts->core.nodes[i]));
    }
    services_rule(facts, rule, sizeof(rule));
    if (facts->core.quorate)
        stale_add_rule(facts, rule, sizeof(rule));
    q_json_set(&object, "manager", text(facts->services.manager));
    q_json_set(&object, "problem", text(facts->services.problem));
    q_json_set(&object, "rule", text(rule));
    q_json_set(&object, "replication", text(replication_describe_unchecked(facts).text));
    q_json_set(&object, "forecast", text(services_describe_forecast(facts).text));
    q_json_set(&object, "nodes", array);
    q_json_set(&object, "list", service_rows(facts));
    return object;
}

static json_t *prediction(const struct facts *facts, struct failure failure)
{
    static const char *const kinds[] = {
        [FAILURE_NODE] = "node", [FAILURE_ARBITER] = "arbiter", [FAILURE_PARTITION] = "partition"};
    const struct core_facts *core = &facts->core;
    char sentence[OUTLOOK_TEXT_SIZE];
    bool cut_off[FACTS_NODES_MAX] = {0};
    struct outlook outlook;
    const char *node = failure.node != NULL ? failure.node->name : "";
    json_t *side, *after_s;
    json_t *object = json_object();

    outlook_forecast(facts, failure, &outlook);
    outlook_sentence(facts, &outlook, sentence, sizeof(sentence));
    for (uint32_t i = 0; i < core->node_count; i++)
        cut_off[i] = trial_is_hit(core, failure, &core->nodes[i]);
    side = failure.kind == FAILURE_PARTITION ? names(core, cut_off) : json_null();
    after_s = outlook.outcome == OUTCOME_STOPS_LATER ? json_integer(outlook.after_s) : json_null();
    q_json_set_text(&object, "failure", kinds[failure.kind]);
    q_json_set(&object, "node", text(node));
    q_json_set(&object, "cut_off", side);
    q_json_set_text(&object, "outcome", outcome_names[outlook.outcome]);
    q_json_set(&object, "after_s", after_s);
    q_json_set(&object, "quorate_nodes",
               outlook.doubt == ASSUME_NOTHING ? names(core, outlook.surely) : json_null());
    q_json_set(&object, "text", text(sentence));
    q_json_set(&object, "obstacle", text(takeover_describe_obstacle(facts, &outlook).text));
    q_json_set(&object, "command", text(outlook_command(&outlook)));
    return object;
}

static json_t *what_if(const struct facts *facts)
{
    struct failure failures[OUTLOOK_FAILURES_MAX];
    size_t count = outlook_failures(facts, failures);
    json_t *array = json_array();

    for (size_t i = 0; i < count; i++)
        q_json_append(&array, prediction(facts, failures[i]));
    return array;
}

static json_t *headline(const struct headline *found)
{
    const char *explained = found->explained != NULL ? found->explained->name : "";
    json_t *object = json_object();

    q_json_set_text(&object, "state", headline_state_names[found->state]);
    q_json_set(&object, "text", text(found->text));
    q_json_set(&object, "cause", text(found->cause));
    q_json_set(&object, "explains", text(explained));
    q_json_set(&object, "countdown_s",
               found->countdown_s > 0 ? json_integer(found->countdown_s) : json_null());
    return object;
}

static json_t *served_nodes(const struct cluster_facts *cluster)
{
    json_t *array = json_array();

    for (uint32_t i = 0; i < cluster->node_count; i++) {
        const struct served_node *node = &cluster->nodes[i];
        json_t *partition = node->partition != 0 ? json_integer(node->partition) : json_null();
        json_t *object = json_object();

        q_json_set_integer(&object, "node_id", node->id);
        q_json_set(&object, "name",
                   text(node->name[0] != '\0' ? node->name : served_name(cluster, node->id).text));
        q_json_set(&object, "address", text(node->address));
        q_json_set_bool(&object, "connected", node->connected);
        q_json_set_bool(&object, "vote", node->has_vote);
        q_json_set(&object, "extended_lease", q_json_lease(node->extended_s));
        q_json_set(&object, "partition", partition);
        q_json_set(&object, "last_contact", time_or_null(node->last_contact));
        q_json_set_bool(&object, "before_restart", node->before_restart);
        q_json_set(&object, "certificate_expires", time_or_null(node->certificate_expires));
        q_json_append(&array, object);
    }
    return array;
}

/* Returns the clusters of the arbiter on this host, or null if no arbiter answers here. */
static json_t *served_clusters(const struct arbiter_facts *arbiter)
{
    json_t *array;

    if (arbiter->state != SOURCE_ANSWERS)
        return json_null();
    array = json_array();
    for (uint32_t i = 0; i < arbiter->cluster_count; i++) {
        const struct cluster_facts *one = &arbiter->clusters[i];
        const struct served_node *last = one->connected == 0 ? served_last_heard(one) : NULL;
        char reason[FACTS_WHY_SIZE] = "";
        json_t *object = json_object();

        served_explain(one, reason, sizeof(reason));
        q_json_set(&object, "name", text(one->name));
        q_json_set_text(&object, "state", served_state_names[one->state]);
        q_json_set(&object, "last_seen", time_or_null(last != NULL ? last->last_contact : 0));
        q_json_set_integer(&object, "configured_nodes", one->node_count);
        q_json_set_integer(&object, "connected_nodes", one->connected);
        q_json_set_integer(&object, "nodes_with_vote", one->voting);
        q_json_set(&object, "decision", text(one->decision));
        q_json_set(&object, "reason", text(reason));
        q_json_set(&object, "nodes", served_nodes(one));
        q_json_append(&array, object);
    }
    return array;
}

/* Splits a text at each WORDS_MARK, into an array in which prose and commands alternate. */
static json_t *parts(const char *marked)
{
    json_t *array = json_array();

    for (const char *start = marked, *end;; start = end + 1) {
        char plain[REMEDY_SIZE];

        end = strchrnul(start, WORDS_MARK);
        printable_text(start, (size_t)(end - start), plain, sizeof(plain));
        q_json_append(&array, json_string(printable_undouble(plain)));
        if (*end == '\0')
            return array;
    }
}

/* Returns the remedy's paragraphs and steps. It takes a copy, because it cuts the text into lines. */
static json_t *remedy_blocks(struct remedy remedy)
{
    json_t *array = json_array();
    char *rest = NULL;

    for (const char *line = strtok_r(remedy.text, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        struct step_label label = words_step_label(line);
        json_t *object = json_object();

        q_json_set(&object, "step", label.number != 0 ? json_integer(label.number) : json_null());
        q_json_set(&object, "parts", parts(line + label.length));
        q_json_append(&array, object);
    }
    return array;
}

static void set_remedy(json_t **object, const struct remedy *remedy)
{
    char one_line[sizeof(remedy->text)], *end = one_line;

    for (const char *at = remedy->text; *at != '\0'; at++) {
        if (*at != WORDS_STEP && !text_starts_with(at, "\n\n"))
            *end++ = *at == '\n' ? ' ' : *at;
    }
    *end = '\0';
    q_json_set(object, "remedy", command_text(one_line));
    q_json_set(object, "remedy_parts", parts(one_line));
    q_json_set(object, "remedy_blocks", remedy_blocks(*remedy));
}

static json_t *all_findings(const struct findings *findings, const struct headline *top)
{
    static const char *const kinds[] = {"", "node", "service", "cluster", "file", "host"};
    static const char *const actions[] = {"", "edit", "reload", "edit_and_reload", "stop_cluster"};
    json_t *array = json_array();

    for (unsigned i = 0; i < findings->count; i++) {
        const struct finding *f = &findings->list[i];
        char details[sizeof(f->what) + sizeof(f->evidence)];
        json_t *object = json_object();

        headline_details(top, findings, i, details, sizeof(details));
        q_json_set(&object, "id", command_text(finding_id(f).text));
        q_json_set_text(&object, "name", f->name);
        q_json_set(&object, "subject", text(f->subject.name));
        q_json_set(&object, "subject_kind", text(kinds[f->subject.kind]));
        q_json_set_text(&object, "severity", severity_names[f->severity]);
        q_json_set_bool(&object, "silenced", f->silenced);
        q_json_set(&object, "what", text(f->what));
        q_json_set(&object, "evidence", text(f->evidence));
        q_json_set(&object, "details", text(details));
        set_remedy(&object, &f->remedy);
        q_json_set(&object, "action", text(actions[f->remedy.action]));
        q_json_append(&array, object);
    }
    return array;
}

json_t *json_from_event(const struct event *event)
{
    json_t *object = json_object();

    q_json_set(&object, "time", q_json_time(event->time_ms));
    q_json_set_text(&object, "name", event_names[event->kind]);
    q_json_set(&object, "node", text(event->node));
    q_json_set(&object, "text", text(event->text));
    q_json_set(&object, "cause", text(event->cause));
    q_json_set_bool(&object, "planned", event->is_planned);
    return object;
}

static json_t *service_event(const struct service_line *line)
{
    const struct service_event *event = &line->event;
    struct event described;
    json_t *object;

    service_lines_describe(line, &described);
    object = json_from_event(&described);
    if (event->service[0] == '\0')
        return object;
    q_json_set(&object, "on", text(event->node));
    q_json_set(&object, "from", text(event->from));
    q_json_set(&object, "since", event->since_ms != 0 ? q_json_time(event->since_ms) : json_null());
    q_json_set_integer(&object, "unknown_s", event->unknown_ms / 1000);
    return object;
}

/* Merges this node's events with the lines about its services. */
struct merger {
    const struct facts *facts;
    struct service_lines lines;
    /* The index of the first line that is not in the array yet. */
    size_t next;
    json_t *array;
};

static void start_merger(struct merger *merger, const struct facts *facts, int64_t since_ms)
{
    *merger = (struct merger){.facts = facts};
    if (service_lines_list(facts, view_of, since_ms, &merger->lines))
        merger->array = json_array();
}

static void merge_lines(struct merger *merger, int64_t before_ms)
{
    const struct service_line *list = merger->lines.list;

    for (; merger->next < merger->lines.count && list[merger->next].event.time_ms < before_ms;
         merger->next++) {
        if (!list[merger->next].is_shared)
            q_json_append(&merger->array, service_event(&list[merger->next]));
    }
}

static void merge_event(struct merger *merger, struct event event)
{
    merge_lines(merger, event.time_ms);
    if (event.kind == EVENT_NODE_RESET || event.kind == EVENT_NODE_REBOOTED)
        service_history_date_boot(merger->facts->service_history, &event);
    q_json_append(&merger->array, json_from_event(&event));
}

static json_t *finish_merger(struct merger *merger)
{
    merge_lines(merger, INT64_MAX);
    free(merger->lines.list);
    return merger->array;
}

/* Lists the events of the last day. Of the lines about services, the latest EVENTS_MAX are listed. */
static json_t *events(const struct facts *facts)
{
    const struct event *list[EVENTS_LISTED_MAX];
    struct merger merger;

    start_merger(&merger, facts, (facts->now - DAY_S) * 1000);
    service_lines_share(&merger.lines);
    merger.next = merger.lines.count;
    for (size_t count = 0; merger.next > 0 && count < EVENTS_MAX; merger.next--)
        count += !merger.lines.list[merger.next - 1].is_shared;
    for (size_t i = polled_list_day(facts, list); i-- > 0;)
        merge_event(&merger, *list[i]);
    return finish_merger(&merger);
}

json_t *json_from_history(const struct facts *facts, bool shares_lines)
{
    struct merger merger;

    start_merger(&merger, facts, 0);
    if (shares_lines)
        service_lines_share(&merger.lines);
    for (uint64_t i = 0; i < facts->history->count; i++) {
        if (events_recall(facts->history, i) != NULL)
            merge_event(&merger, *events_recall(facts->history, i));
    }
    return finish_merger(&merger);
}

static json_t *events_since(const struct facts *facts)
{
    bool is_only_arbiter = facts->arbiter_history != NULL && !facts_is_node(facts);
    int64_t since_ms = events_known_since_ms(is_only_arbiter ? facts->arbiter_history : facts->history);

    return since_ms != 0 ? q_json_time(since_ms) : json_null();
}

json_t *json_from(const struct facts *facts, const struct findings *findings)
{
    char summary[1024], outlook[OUTLOOK_TEXT_SIZE];
    struct headline top;
    json_t *object = json_object();

    headline_find(facts, findings, &top);
    screen_summary(facts, summary, sizeof(summary));
    outlook_summary(facts, " ", outlook, sizeof(outlook));
    q_json_set_integer(&object, "schema", 1);
    q_json_set(&object, "host", text(facts->host));
    q_json_set_text(&object, "version", PACKAGE_VERSION);
    q_json_set(&object, "time", q_json_time_s((time_t)facts->now));
    q_json_set(&object, "headline", headline(&top));
    q_json_set(&object, "summary", text(summary));
    q_json_set(&object, "cluster", cluster(&facts->core));
    q_json_set(&object, "arbiter", arbiter(facts));
    q_json_set(&object, "outlook", text(outlook));
    q_json_set(&object, "what_if", what_if(facts));
    q_json_set(&object, "services", services(facts));
    q_json_set(&object, "served_clusters", served_clusters(&facts->arbiter));
    q_json_set(&object, "findings", all_findings(findings, &top));
    q_json_set(&object, "events", events(facts));
    q_json_set(&object, "events_since", events_since(facts));
    return object;
}

void json_put(const struct facts *facts, const struct findings *findings, bool colour, struct q_buf *out)
{
    (void)colour;
    q_json_write(json_from(facts, findings), JSON_INDENT(2), out);
}

void json_put_stop_advice(const struct node_facts *node, const struct stop_advice *advice, struct q_buf *out)
{
    static const char *const answers[] = {"yes", "no", "unknown"};
    json_t *object = json_object();

    q_json_set_integer(&object, "schema", 1);
    q_json_set(&object, "node", text(node != NULL ? node->name : ""));
    q_json_set_text(&object, "answer", answers[advice->answer]);
    q_json_set(&object, "text", text(advice->text));
    q_json_set(&object, "command", text(advice->command));
    q_json_write(object, JSON_INDENT(2), out);
}
