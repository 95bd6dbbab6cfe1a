/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns trace lines of the form `n1: verb words` into events. Each function returns whether the line was
 * valid and whether its expectation, if any, was met.
 */
#ifndef QUORATE_TESTS_TRACE_DEVICES_H
#define QUORATE_TESTS_TRACE_DEVICES_H

#include "tests/trace/script.h"
#include "tests/trace/world.h"

struct act {
    struct world *world;
    struct world_conn *conn;
    char **words; /* the words after the verb */
    unsigned word_count;
    const char *verb_rest; /* the text attached to the verb, as "{1,2}@1.8" in "M{1,2}@1.8" */
};

bool run_device(struct world *world, struct script_line *line);

/* These run single verbs. commands.c uses them for commands that consist of several steps. */
bool do_joins(const struct act *act);
bool do_confirm(const struct act *act);
bool do_kap(const struct act *act);
bool do_config(const struct act *act);
bool do_membership(const struct act *act);

/* Applies one word such as "key=value" to an INIT message, and updates its mask of fields in *present. */
bool read_init_word(const char *word, struct wire_init *init, uint64_t *present);

#endif
