/* SPDX-License-Identifier: BSD-3-Clause */
/* The parts of quorate-services. Each one adds members to the answer (docs/reference/services-probe.md). */
#ifndef QUORATE_PROBE_MANAGERS_H
#define QUORATE_PROBE_MANAGERS_H

#include <jansson.h>
#include <stdbool.h>

/*
 * The arbiter adds up the weights of a partition. The steps are far apart, so that a lower one matters
 * only if the higher ones are equal.
 */
#define WEIGHT_AVAILABLE 1LL
#define WEIGHT_SERVICE 1000LL
#define WEIGHT_PRIMARY 10000000LL
#define WEIGHT_PRIORITY 1000000000LL

/* False: this host does not have that manager, and the answer is unchanged. */
bool proxmox_describe(json_t *answer);
bool pacemaker_describe(json_t *answer);

/* Whether this is one of Pacemaker's words for "false", which SBD shares. */
bool pacemaker_is_false(const char *word);

/* Call it last: a reset by SBD overrides what the manager would do without quorum. */
void sbd_describe(json_t *answer);

static inline void answer_set(json_t *answer, const char *key, const char *text)
{
    json_object_set_new(answer, key, json_string(text));
}

/* `node` may be NULL. */
static inline void issue_add(json_t *issues, const char *name, const char *cause, const char *node,
                             bool promoted)
{
    json_array_append_new(issues, json_pack("{s:s, s:s, s:s*, s:b}", "name", name, "cause", cause, "node",
                                            node, "promoted", promoted));
}

/* A set is an object whose values do not matter. */
static inline void set_add(json_t *set, const char *key)
{
    json_object_set_new(set, key, json_true());
}

static inline bool set_has(const json_t *set, const char *key)
{
    return json_object_get(set, key) != NULL;
}

#endif
