/* SPDX-License-Identifier: BSD-3-Clause */
/* The state of this host in a few words, and its cause: the top of the screen and of the page. Pure. */
#ifndef QUORATE_QUORATE_HEADLINE_H
#define QUORATE_QUORATE_HEADLINE_H

#include "quorate/logic/doctor/findings.h"

enum headline_state { HEADLINE_OK, HEADLINE_DEGRADED, HEADLINE_DOWN, HEADLINE_UNKNOWN };

extern const char *const headline_state_names[]; /* for programs: "degraded" */

#define HEADLINE_FINDINGS_MAX 512 /* the headline ignores further findings */

struct headline {
    enum headline_state state;
    char text[2 * FACTS_TEXT_SIZE];        /* without a full stop */
    char cause[FACTS_WHY_SIZE];            /* whole sentences, or "" if all is well */
    uint32_t countdown_s;                  /* the time until this node loses quorum, or 0 */
    bool is_about_clusters;                /* `cause` only describes the worst clusters of this arbiter */
    const struct cluster_facts *explained; /* the cluster whose state `cause` explains, or NULL */

    /* What the headline already says, so that the rest of the screen need not repeat it. */
    bool tells_vote; /* why this node has or lacks the arbiter's vote */
    /*
     * Whether the headline already covers a finding's `what` and its `evidence`, indexed like the findings.
     */
    bool tells_what[HEADLINE_FINDINGS_MAX], tells_evidence[HEADLINE_FINDINGS_MAX];
};

void headline_find(const struct facts *facts, const struct findings *findings, struct headline *headline);

/* Returns the status like findings_exit_status(), but at least 1 if the state is unknown. */
int headline_exit_status(const struct facts *facts, const struct findings *findings);

/*
 * Writes those parts of a finding's `what` and `evidence` that the headline does not cover. The result may be
 * "".
 */
void headline_details(const struct headline *headline, const struct findings *findings, unsigned index,
                      char *text, size_t size);

/* Appends the headline and its cause as one line of plain text. That is the answer of /health. */
void headline_put(const struct facts *facts, const struct findings *findings, struct q_buf *out);

#endif
