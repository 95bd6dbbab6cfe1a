/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the parts of quorate-services share to build its answer (docs/reference/services-probe.md): the parts
 * of a weight, issues, and sets of names.
 */
#ifndef QUORATE_PROBE_ANSWER_H
#define QUORATE_PROBE_ANSWER_H

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

#include "common/control/json.h"

/*
 * The parts of a node's weight. The arbiter adds up the weights in each partition. The values are far apart,
 * so that a smaller one matters only if the larger ones are tied.
 */
#define WEIGHT_AVAILABLE 1LL
#define WEIGHT_SERVICE 1000LL
#define WEIGHT_PRIMARY 10000000LL
#define WEIGHT_PRIORITY 1000000000LL

/*
 * Why a node cannot take services. The fields become the JSON members "unavailable" and "reason". Both are
 * NULL if the node is available.
 */
struct unavailability {
    const char *text, *reason;
};

/* Returns whether a list such as "n1 n2" or "n1:2,n2:1" has this name. */
static inline bool list_has(const char *list, const char *name)
{
    static const char separators[] = " \t,;:=";

    for (const char *at = list; *at != '\0' && (at = strcasestr(at, name)) != NULL; at++) {
        if ((at == list || strchr(separators, at[-1]) != NULL) &&
            strchr(separators, at[strlen(name)]) != NULL)
            return true;
    }
    return false;
}

/* Sets a member to a string, unless `text` is NULL. */
static inline void answer_set(json_t *answer, const char *key, const char *text)
{
    json_object_set_new(answer, key, json_string(text));
}

/* Returns a new issue. `node` may be NULL. */
static inline json_t *issue_new(const char *name, const char *cause, const char *node, bool promoted)
{
    json_t *issue = json_object();

    q_json_set_text(&issue, "name", name);
    q_json_set_text(&issue, "cause", cause);
    if (node != NULL)
        q_json_set_text(&issue, "node", node);
    q_json_set_bool(&issue, "promoted", promoted);
    return issue;
}

static inline void issue_add(json_t *issues, const char *name, const char *cause, const char *node,
                             bool promoted)
{
    json_array_append_new(issues, issue_new(name, cause, node, promoted));
}

/* Adds a key to a set, which is an object whose values do not matter. */
static inline void set_add(json_t *set, const char *key)
{
    json_object_set_new(set, key, json_true());
}

static inline bool set_has(const json_t *set, const char *key)
{
    return json_object_get(set, key) != NULL;
}

#endif
