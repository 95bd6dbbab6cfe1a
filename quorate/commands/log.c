/* SPDX-License-Identifier: BSD-3-Clause */
/* quorate log: the history of this node and its services, and the decisions of the arbiter on this host. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "certs/enrol/daemon.h"
#include "common/base/printable.h"
#include "quorate/commands/commands.h"
#include "quorate/gather/gather.h"
#include "quorate/json.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/service_history.h"

/* The time of the latest line that has been printed. It is zeroed at the start of a log. */
static struct local_time printed;

/* Begins a line with the time of an event or decision. The date comes first, if it is a new one. */
static void print_time(const json_t *entry)
{
    struct local_time time = words_time(q_json_read_time_s(entry, "time"));

    if (strcmp(time.date, printed.date) != 0)
        printf("%s%s\n", printed.date[0] != '\0' ? "\n" : "", time.date);
    printed = time;
    printf("  %s  ", time.second);
}

/* Prints a remark that ends with "since" and a time. */
static void print_since(const char *words, int64_t time_s)
{
    struct local_time time = words_time(time_s);

    fflush(stdout);
    fprintf(stderr, "%s since %s %s.\n", words, time.date, time.second);
}

/* ---- a node ---- */

static void print_event(json_t *event, bool json)
{
    const char *cause = q_json_string(event, "cause");

    if (json) {
        (void)q_json_print(json_incref(event), JSON_COMPACT);
        return;
    }
    print_time(event);
    printf("%s%s%s\n", q_json_string(event, "text"), cause[0] != '\0' ? " " : "", cause);
}

/* Reports gaps in the history on standard error, so that nobody mistakes a gap for a time without events. */
static void print_gaps(const struct facts *facts)
{
    const struct service_history *services = facts->service_history;

    fflush(stdout);
    if (facts->history->is_recorded)
        print_since("Every change of quorum has been recorded", facts->history->since_ms / 1000);
    else
        fputs("Nothing records quorum on this node now. To record it, run systemctl enable --now quorate.\n",
              stderr);
    if (services->last_ms != 0)
        print_since("Interruptions of the services are on record only",
                    (services->since_ms != 0 ? services->since_ms : services->last_ms) / 1000);
    if (services->event_count > 0)
        fputs("The services are polled, so their times can be several seconds late, and a move may hide a "
              "brief interruption.\n",
              stderr);
    if (service_history_is_current(services, facts->now))
        return;
    if (services->last_ms != 0)
        print_since("The state of the services has been unknown", services->last_ms / 1000);
    else if (facts->services.summary_count > 0)
        fputs("The services have not been recorded. That needs quorum, and either Quorate's corosync-qdevice "
              "or a "
              "target of quorate notify.\n",
              stderr);
}

static enum q_err print_history(const struct facts *facts, bool json, struct q_failure *why)
{
    json_t *events;

    if (geteuid() != 0)
        return q_fail(why, Q_ERR_IO, "Only root can read this node's history. Use sudo.");
    events = json_from_history(facts, !json);
    if (events == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "There is not enough memory for this node's history.");
    for (size_t i = 0; i < json_array_size(events); i++)
        print_event(json_array_get(events, i), json);
    json_decref(events);
    print_gaps(facts);
    return Q_OK;
}

/* ---- an arbiter ---- */

static void print_decision(const struct arbiter_facts *arbiter, json_t *decision, bool json)
{
    static const struct cluster_facts forgotten;
    const struct cluster_facts *cluster;
    const struct cause cause = cause_read(q_json_string(decision, "cause"));
    char name[2 * FACTS_TEXT_SIZE] = "", text[4096] = "";

    SAY(name, "%s", q_json_string(decision, "cluster"));
    cluster = served_find(arbiter, printable_undouble(name));
    if (!served_decision(cluster != NULL ? cluster : &forgotten, &cause, text, sizeof(text)))
        SAY(text, "%s", q_json_string(decision, "text"));
    if (json) {
        json_object_set_new(decision, "text", json_string(text));
        (void)q_json_print(json_incref(decision), JSON_COMPACT);
    } else {
        print_time(decision);
        printf("%s: %s\n", words_name(name).text, text);
    }
}

static enum q_err print_decisions(const struct arbiter_facts *arbiter, const struct call *call,
                                  struct q_failure *why)
{
    const char *cluster = call->words[1];
    const struct daemon_request request = {NULL, "decisions json", cluster, call->timeout_ms};
    json_t *answer, *decisions;
    enum q_err err = daemon_ask_json(&request, &answer, why);

    if (err != Q_OK)
        return err;
    decisions = json_object_get(answer, "decisions");
    if (json_array_size(decisions) == 0 && cluster != NULL && served_find(arbiter, cluster) == NULL)
        err = q_fail(why, Q_ERR_NOT_FOUND,
                     "The arbiter knows no cluster \"%s\". Run quorate to see its clusters.", cluster);
    else if (json_array_size(decisions) == 0)
        fputs("There are no recent decisions.\n", stderr);
    printed = (struct local_time){0};
    for (size_t i = 0; i < json_array_size(decisions); i++)
        print_decision(arbiter, json_array_get(decisions, i), call->json);
    if (err == Q_OK && q_json_read_time_s(answer, "since") != 0) {
        print_since("The arbiter has kept this record", q_json_read_time_s(answer, "since"));
        fputs("Older decisions are in its own log.\n", stderr);
    }
    json_decref(answer);
    return err;
}

/* A host that is both a node and an arbiter prints both logs, unless a cluster is named. */
enum q_err run_log(struct call *call, struct q_failure *why)
{
    const struct facts *facts;
    enum q_err err = Q_OK;
    bool is_about_node;

    gather_keep_all_events();
    gather_follow_service_log();
    facts = gather(call->timeout_ms, GATHER_DAEMONS);
    if (facts == NULL)
        return q_fail(why, Q_ERR_IO, "Cannot start the processes that ask the daemons.");
    is_about_node = facts_is_node(facts) && call->words[1] == NULL;
    if (is_about_node)
        err = print_history(facts, call->json, why);
    if (err == Q_OK && (!is_about_node || facts->arbiter.state == SOURCE_ANSWERS))
        err = print_decisions(&facts->arbiter, call, why);
    gather_free(facts);
    return err;
}
