/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The doctor's findings: what is wrong with this node or its cluster, the evidence, and the remedy. Each
 * check is a pure function of the facts, listed in a table. A healthy cluster has no findings other than
 * advice.
 */
#ifndef QUORATE_QUORATE_FINDINGS_H
#define QUORATE_QUORATE_FINDINGS_H

#include "common/base/buf.h"
#include "quorate/logic/doctor/checks.h"

extern const char *const severity_names[]; /* for programs: "warning" */

#define FINDINGS_MAX 160

struct findings {
    unsigned count;
    unsigned problems; /* how many are problems or warnings, and not silenced; they come first */
    /* Problems, warnings, advice, then whatever is silenced. Within each group, causes precede effects. */
    struct finding list[FINDINGS_MAX];
};

void findings_find(const struct facts *facts, struct findings *findings);

/* The worst severity among the problems; SEVERITY_GOOD if there is only advice, or all are silenced. */
enum severity findings_worst(const struct findings *findings);

/* 0, 1 or 2, as in quorate(8). */
int findings_exit_status(const struct findings *findings);

/* Whether there is a check of this name that is not always a problem. */
bool findings_can_silence(const char *name);

/* One finding as a paragraph; with colour if it is for a terminal. */
void findings_put(const struct finding *finding, bool colour, struct q_buf *out);

/* What quorate doctor prints below the summary. */
void findings_put_all(const struct facts *facts, const struct findings *findings, bool colour,
                      struct q_buf *out);

#endif
