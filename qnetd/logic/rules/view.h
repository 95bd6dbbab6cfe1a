/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns the members' reports into the disjoint partitions that an algorithm chooses from (verdict.h). A view
 * is built for one decision, and then freed.
 */
#ifndef QUORATE_QNETD_LOGIC_RULES_VIEW_H
#define QUORATE_QNETD_LOGIC_RULES_VIEW_H

#include "qnetd/logic/state.h"

enum view_state {
    VIEW_EMPTY,    /* nobody reports */
    VIEW_STABLE,   /* the reports are consistent */
    VIEW_UNSTABLE, /* the reports contradict each other, as view_storage.why explains */
};

struct view_storage {
    struct view view;
    struct node_set config;
    struct view_partition *partitions;
    bool knows_all; /* no report names a node that is not configured: `config` is the whole cluster */
    char why[VERDICT_REASON_SIZE];
};

/*
 * Returns whether `list` and the lists of all connected members together name more than `max` nodes. The
 * limit exists because more nodes make each decision slower.
 */
bool view_names_too_many(const struct cluster *cluster, const struct node_set *list, uint32_t max);

/*
 * Builds the view from the committed reports. If they contradict each other, the result is VIEW_UNSTABLE.
 * With `forced`, the contradictions are resolved instead.
 */
enum view_state view_build(const struct cluster *cluster, bool forced, uint64_t now_ms,
                           struct view_storage *storage);

/* Frees what view_build() has allocated, whatever its result was. */
void view_fini(struct view_storage *storage);

/*
 * Warns once about ffsplit with an odd number of nodes, and about a tie-breaker that names an unknown node.
 */
void view_warn(struct arbiter *a, struct cluster *cluster, const struct view *view);

#endif
