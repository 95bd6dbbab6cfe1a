/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plans how `quorate confirm-off` can give this node quorum, once an administrator has said which nodes are
 * off. Pure.
 */
#ifndef QUORATE_QUORATE_RESCUE_H
#define QUORATE_QUORATE_RESCUE_H

#include "quorate/logic/words/words.h"

enum rescue_way {
    RESCUE_REFUSED, /* `text` says why */
    RESCUE_BY_HAND, /* the device cannot give this node quorum: `text` has the steps */
    RESCUE_CONFIRM, /* tell the device, which tells the arbiter */
    /* The arbiter is unreachable too, so the vote must be forced. `text` holds the warning. */
    RESCUE_FORCE
};

struct rescue {
    enum rescue_way way;
    char ids[FACTS_WHY_SIZE];   /* the IDs of the nodes that are off, each preceded by a space */
    char names[FACTS_WHY_SIZE]; /* their names, such as "n3 and n4" */
    uint32_t count;
    char loss[FACTS_WHY_SIZE];     /* what the command means for the data, or "" */
    char text[2 * FACTS_WHY_SIZE]; /* may have several lines */
};

/*
 * Plans how to get quorum without the nodes in `words`, a NULL-terminated array of names or IDs. `facts` must
 * include an answer from corosync.
 */
void rescue_plan(const struct facts *facts, const char *const *words, struct rescue *rescue);

/* Returns false if a node that would have to be confirmed off is known to run. */
bool rescue_is_possible(const struct facts *facts);

/* Returns "quorate confirm-off n3 n4", with all the nodes that this one may be waiting for. */
struct words rescue_command(const struct facts *facts);

/* Returns that command for a list of node IDs (common/base/fields.h). */
struct words rescue_command_for(const struct core_facts *core, const char *ids);

#endif
