/* SPDX-License-Identifier: BSD-3-Clause */
/* The facts of a case: a healthy cluster, changed by lines of text. README.md has the language. */
#ifndef QUORATE_TESTS_CASES_GIVEN_H
#define QUORATE_TESTS_CASES_GIVEN_H

#include <stdio.h>

#include "quorate/logic/setup/restore_plan.h"

#define GIVEN_TEXT_SIZE 4096

extern struct facts facts;
extern struct restore_plan restore;

#define GIVEN_END (-1)
#define GIVEN_RESTART (-2)

/* Fills in both. */
void given_init(void);

/*
 * Applies lines up to "wait SECONDS", and returns that number or one of the above. Exits with a message if a
 * line makes no sense.
 */
int given_read(FILE *lines);

/* The corosync.conf that goes with the facts. */
void given_conf(char text[GIVEN_TEXT_SIZE]);

#endif
