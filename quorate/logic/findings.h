/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What is wrong with this node and its cluster, how it shows, and what to do. Pure: each check is a function
 * of the facts, and a row in a table. A healthy cluster has no finding.
 */
#ifndef QUORATE_QUORATE_FINDINGS_H
#define QUORATE_QUORATE_FINDINGS_H

#include "common/base/buf.h"
#include "quorate/logic/checks.h"

extern const char *const severity_names[]; /* for programs: "warning" */

#define FINDINGS_MAX 48

struct findings {
    unsigned count;
    struct finding list[FINDINGS_MAX]; /* the worst first, and of equal ones causes before effects */
};

void findings_find(const struct facts *facts, struct findings *findings);

/* The worst severity of all. */
enum severity findings_worst(const struct findings *findings);

/* One finding as a paragraph of 80 columns; with colour if it is for a terminal. */
void findings_put(const struct finding *finding, bool colour, struct q_buf *out);

#endif
