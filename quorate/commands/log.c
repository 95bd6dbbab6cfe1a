/* SPDX-License-Identifier: BSD-3-Clause */
/* quorate log: the history of this node and its services, and the decisions of the arbiter on this host. */
#include <stdio.h>
#include <unistd.h>

#include "certs/enrol/daemon.h"
#include "common/os/clock.h"
#include "quorate/commands/commands.h"
#include "quorate/gather/gather.h"
#include "quorate/json.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/service_history.h"

/* ---- a node ---- */

static void print_event(json_t *event, bool json)
{
    const char *cause = q_json_string(event, "cause");

    if (json)
        (void)q_json_print(json_incref(event), JSON_COMPACT);
    else
        printf("%s  %s%s%s\n", q_json_string(event, "time"), q_json_string(event, "text"),
               cause[0] != '\0' ? " " : "", cause);
}

/* Reports gaps in the history on standard error, so that nobody mistakes a gap for a time without events. */
static void print_gaps(const struct facts *facts)
{
    const struct service_history *services = facts->service_history;
    char time[CLOCK_TEXT_SIZE];

    fflush(stdout);
    clock_text_s((time_t)(facts->history->since_ms / 1000), time);
    if (facts->history->is_recorded)
        fprintf(stderr, "Quorum has been recorded without a gap since %s.\n", time);
    else
        fputs("Nothing records quorum on this node now. To record it, run systemctl enable --now quorate.\n",
              stderr);
    if (service_history_is_current(services, facts->now))
        return;
    clock_text_s((time_t)(services->last_ms / 1000), time);
    if (services->last_ms != 0)
        fprintf(stderr, "The state of the services has been unknown since %s.\n", time);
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
        return q_fail(why, Q_ERR_IO, "Only root can read this node's history.");
    events = json_from_history(facts);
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
    const char *name = q_json_string(decision, "cluster");
    const struct cluster_facts *cluster = served_find(arbiter, name);
    const struct cause cause = cause_read(q_json_string(decision, "cause"));
    char text[4096] = "";

    if (!served_decision(cluster != NULL ? cluster : &forgotten, &cause, text, sizeof(text)))
        SAY(text, "%s", q_json_string(decision, "text"));
    if (json) {
        json_object_set_new(decision, "text", json_string(text));
        (void)q_json_print(json_incref(decision), JSON_COMPACT);
    } else {
        printf("%s  %s: %s\n", q_json_string(decision, "time"), words_name(name).text, text);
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
        fputs("There are no recent decisions. Older ones are in the arbiter's own log.\n", stderr);
    for (size_t i = 0; i < json_array_size(decisions); i++)
        print_decision(arbiter, json_array_get(decisions, i), call->json);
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
