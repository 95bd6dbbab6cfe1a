/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The first screen: the headline, nodes and arbiter, the votes, what happens if one part fails, and the worst
 * finding. Pure.
 */
#ifndef QUORATE_QUORATE_SCREEN_H
#define QUORATE_QUORATE_SCREEN_H

#include "common/base/buf.h"
#include "quorate/logic/doctor/findings.h"

/* Writes whatever is known as one sentence: "Cluster alpha has quorum: n1 and n2 ... have 3 of 3 votes". */
void screen_summary(const struct facts *facts, char *text, size_t size);

/* Appends the status, or the doctor's report. `colour` is for a terminal; nothing that is said needs it. */
void screen_put(const struct facts *facts, const struct findings *findings, bool colour, struct q_buf *out);
void screen_put_doctor(const struct facts *facts, const struct findings *findings, bool colour,
                       struct q_buf *out);

#endif
