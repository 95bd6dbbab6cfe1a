/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ring's knowledge of a half-deaf network (docs/design/ring.md), as part of struct totem (machine.h).
 * survey.c finds out who hears whom, and parting.c then decides which nodes to ignore. The state is zeroed
 * when a survey ends, so nothing carries over to the next one.
 */
#ifndef QUORATE_CORE_TOTEM_SURVEY_H
#define QUORATE_CORE_TOTEM_SURVEY_H

#include "core/totem/wire.h"

/* A survey runs in ticks, this many per consensus timeout. */
#define SURVEY_TICKS 16

/* A set of nodes: bit i stands for survey.nodes[i]. */
typedef uint32_t survey_set;
#define SURVEY_BIT(index) ((survey_set)1 << (index))
#define SURVEY_ME SURVEY_BIT(0)

struct survey_node {
    uint32_t id;
    /* The node's newest report row, received directly or forwarded by others. */
    survey_set hears;
    survey_set members;
    uint8_t flags;
    uint64_t row_until_ms;

    uint64_t heard_until_ms;  /* until then, the node counts as heard directly */
    uint64_t active_until_ms; /* until then, the node counts as active in the membership protocol */
    bool called_without_row;  /* the node had no valid row when it was last active */
    uint32_t unreported;      /* the ticks in which the node was active without a valid row */
};

struct survey {
    struct survey_node nodes[TOTEM_REPORT_ROWS_MAX]; /* the first is this node */
    uint32_t count;                                  /* 0 if no survey is running */
    bool overflowed;                                 /* some nodes did not fit into `nodes` */
    uint64_t degraded_until_ms;
    uint64_t stalled_until_ms;
    survey_set joining; /* the nodes that sent a JOIN since the last tick */

    /* These are computed at each tick. */
    survey_set live;   /* the nodes whose row is still valid */
    uint64_t grown_ms; /* when a node last became live */
    uint8_t flags;     /* the union of the live nodes' flags */
    uint32_t paths;    /* the number of working one-way paths between live nodes */

    /* The state of parting.c. */
    survey_set others;     /* nodes that do not belong in this node's group */
    uint32_t stable_ticks; /* ticks since `others` last changed */
    uint32_t deaf_ticks;   /* ticks since `others` was last empty */
    survey_set ignored;
};

#endif
