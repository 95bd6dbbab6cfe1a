/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Formats the output of plain `quorate`: the headline, the nodes and the arbiter, the votes, what would
 * happen after one failure, and the worst findings. Does no I/O.
 */
#ifndef QUORATE_QUORATE_SCREEN_H
#define QUORATE_QUORATE_SCREEN_H

#include "common/base/buf.h"
#include "quorate/logic/doctor/findings.h"

/* Writes the state as one sentence, such as "Cluster alpha has quorum: n1 and n2 have 3 of 3 votes; ...". */
void screen_summary(const struct facts *facts, char *text, size_t size);

/* Appends the status screen. `colour` adds terminal colours, which carry no information of their own. */
void screen_put(const struct facts *facts, const struct findings *findings, bool colour, struct q_buf *out);

/* Appends the report of `quorate doctor`: the headline and all findings. */
void screen_put_doctor(const struct facts *facts, const struct findings *findings, bool colour,
                       struct q_buf *out);

#endif
