/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The way out of a wait, for stale nodes whose copy of the data could be promoted: the steps of "Start a
 * cluster that has stopped" in docs/howto/replicated-data.md. Does no I/O.
 */
#ifndef QUORATE_QUORATE_LOGIC_DOCTOR_WAY_OUT_H
#define QUORATE_QUORATE_LOGIC_DOCTOR_WAY_OUT_H

#include "quorate/logic/doctor/finding.h"

/* Which nodes have to start first, and which have to stay out until then. */
struct sides {
    struct words current;
    struct words absent;      /* the current nodes that are not known to run */
    struct words apart;       /* the current nodes that reach the arbiter, but are not in this ring */
    struct words stale;       /* the stale nodes that run or, if corosync is stopped here, may run */
    struct words confirm_off; /* the command that gives up the current nodes, or "" if one is known to run */
    bool has_current_member;
    bool is_stale; /* this node is stale */
    bool is_pair;
};

/* Adds the choice and the steps that remain to the remedy. `named->stale` must not be empty. */
void way_out_say(const struct facts *facts, const struct sides *named, struct finding *f);

#endif
