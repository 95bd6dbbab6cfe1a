/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides what the log and the status say while no arbiter can be reached.
 *
 * Each address may fail in its own way, and many sites have one that never works, such as an IPv6 address
 * without a route. So the attempt that got furthest is reported (enum problem_rank). Its problem stands until
 * the same address fails differently, or another address gets at least as far.
 */
#include "qdevice/logic/agent/connection/problem.h"

#include <stdio.h>
#include <string.h>

#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/connection/endpoint.h"
#include "qdevice/logic/agent/rights/verdict.h"

/* Updates the status and the condition. If the host's lookup has failed too, they give both problems. */
static void publish(struct agent *a)
{
    struct problem_part *p = &a->problem;
    const char *host = a->hosts[p->at.host];
    const char *lookup = p->lookups[p->at.host];
    const char *refusal = p->is_refusal ? "it refuses this node: " : "";
    char text[PROBLEM_SIZE];

    if (lookup[0] != '\0' && p->obstacle != OBSTACLE_NAME)
        snprintf(text, sizeof(text), "%.120s; at its last known address: %.260s", lookup, p->detail);
    else
        snprintf(text, sizeof(text), "%s", p->detail);
    memcpy(p->text, text, sizeof(text));
    /* A network error already starts with "ADDRESS:PORT", so do not repeat the host if it is that address. */
    if (strncmp(text, host, strlen(host)) == 0 && text[strlen(host)] == ':')
        agent_act_condition(a, CONDITION_ARBITER_CONNECTION, LOG_WARNING,
                            "no connection to the arbiter at %s", text);
    else
        agent_act_condition(a, CONDITION_ARBITER_CONNECTION, LOG_WARNING,
                            "no connection to the arbiter at %s: %s%s", host, refusal, text);
    a->problem.is_failing = true;
}

/* Stores a problem, unless another address has got further. Returns whether it was stored. */
static bool store(struct agent *a, const struct endpoint *at, enum problem_rank rank, enum obstacle obstacle,
                  const char *text)
{
    struct problem_part *p = &a->problem;

    verdict_limit_first_wait(a, 0); /* the first failure ends the wait */
    if (rank < p->rank && !endpoint_equal(at, &p->at))
        return false;
    p->at = *at;
    p->rank = endpoint_is_known(a, at) || obstacle == OBSTACLE_NAME ? rank : PROBLEM_NONE;
    p->obstacle = obstacle;
    p->is_refusal = false;
    p->max_nodes = 0;
    snprintf(p->detail, sizeof(p->detail), "%s", text);
    return true;
}

void problem_note(struct agent *a, const struct endpoint *at, enum problem_rank rank, enum obstacle obstacle,
                  const char *text)
{
    if (store(a, at, rank, obstacle, text))
        publish(a);
}

void problem_note_refusal(struct agent *a, enum obstacle obstacle, const char *text)
{
    char words[AGENT_TEXT_SIZE];

    snprintf(words, sizeof(words), "quorate doctor shows why; %s", text);
    (void)store(a, &a->link.peer, PROBLEM_ANSWER, obstacle, words);
    a->problem.is_refusal = true;
    publish(a);
}

void problem_note_node_limit(struct agent *a, uint32_t max_nodes)
{
    a->problem.max_nodes = max_nodes;
}

void problem_on_failed_lookup(struct agent *a, size_t host, const char *error)
{
    struct problem_part *p = &a->problem;
    char *lookup = p->lookups[host];

    if (a->link.state != AGENT_IDLE)
        return;
    if (error == NULL)
        snprintf(lookup, sizeof(p->lookups[host]), "the name service does not answer");
    else
        snprintf(lookup, sizeof(p->lookups[host]), "name cannot be resolved: %s", error);
    if (a->rounds.hosts[host].count == 0)
        problem_note(a, &(struct endpoint){.host = host}, PROBLEM_SILENCE, OBSTACLE_NAME, lookup);
    else if (p->rank != PROBLEM_NONE && p->at.host == host)
        publish(a);
}

void problem_on_addresses(struct agent *a, size_t host)
{
    a->problem.lookups[host][0] = '\0';
    if (a->problem.at.host == host && !endpoint_is_known(a, &a->problem.at))
        a->problem.rank = PROBLEM_NONE;
}

void problem_clear(struct agent *a)
{
    a->problem = (struct problem_part){.is_failing = a->problem.is_failing};
}

void problem_on_working_session(struct agent *a)
{
    if (!a->problem.is_failing)
        return;
    a->problem.is_failing = false;
    agent_act_resolved(a, CONDITION_ARBITER_CONNECTION);
}
