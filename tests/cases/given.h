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

/* Initialises `facts` as a healthy two-node cluster, and `restore` as a harmless restore. */
void given_init(void);

/*
 * Applies lines until "wait SECONDS", and returns the seconds. Returns GIVEN_RESTART at a line "restart", and
 * GIVEN_END at the end of the input. Exits with a message if a line is invalid.
 */
int given_read(FILE *lines);

/* Writes a corosync.conf that matches the facts. */
void given_conf(char text[GIVEN_TEXT_SIZE]);

#endif
