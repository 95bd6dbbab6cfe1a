/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks that the administrator has silenced: one file for each in /etc/quorate/silenced (with --data, in
 * DIR/silenced), named after the check. What a file contains does not matter, so it can say why.
 */
#ifndef QUORATE_QUORATE_SILENCE_H
#define QUORATE_QUORATE_SILENCE_H

#include <stdbool.h>

#include "quorate/logic/facts/facts.h"

/* Fills in facts->silenced. */
void silence_read(struct facts *facts);

/* quorate silence and quorate unsilence. Both print the outcome; false: nothing was changed. */
bool silence_add(const char *name);
bool silence_remove(const char *name);

#endif
