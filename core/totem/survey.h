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
    /* Its newest row, from itself or passed on by others. */
    survey_set hears;
    survey_set members;
    uint8_t flags;
    uint64_t row_until_ms;

    uint64_t heard_until_ms;  /* its own reports arrive here */
    uint64_t active_until_ms; /* it has sent something else lately */
    bool called_without_row;  /* and had no valid row at that time */
    uint32_t unreported;      /* ticks since its last row in which it took part in the protocol */
};

struct survey {
    struct survey_node nodes[TOTEM_REPORT_ROWS_MAX]; /* the first is this node */
    uint32_t count;                                  /* 0: no survey is running */
    bool overflowed;                                 /* there are more nodes than that */
    uint64_t degraded_until_ms;
    uint64_t stalled_until_ms;
    survey_set joining; /* sent a JOIN since the last tick */

    /* As of the last tick. */
    survey_set live;   /* have a row that is still valid */
    uint64_t grown_ms; /* when a node last became live */
    uint8_t flags;     /* of all these rows together */
    uint32_t paths;    /* directions that work between them */

    /* parting.c */
    survey_set others;     /* nodes that do not belong in this node's group */
    uint32_t stable_ticks; /* since `others` last changed */
    uint32_t deaf_ticks;   /* since it was last empty */
    survey_set ignored;
};

#endif
