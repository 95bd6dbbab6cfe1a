/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The doctor's findings: what is wrong with this node or its cluster, the evidence, and the remedy. Each
 * check is a pure function of the facts, listed in a table. A healthy cluster has no findings other than
 * advice.
 */
#ifndef QUORATE_QUORATE_FINDINGS_H
#define QUORATE_QUORATE_FINDINGS_H

#include "common/base/buf.h"
#include "common/base/err.h"
#include "quorate/logic/doctor/checks.h"

extern const char *const severity_names[]; /* for programs: "warning" */

/* A terminal or a message shows at most this many findings of the same check in full. */
#define FINDINGS_SHOWN_MAX 3

/* A list of findings, valid as long as the facts are. Zero it once, and reuse it: it keeps its memory. */
struct findings {
    unsigned count;
    /* The number of problems and warnings that are not silenced. They come first in the list. */
    unsigned problems;
    /* Problems, warnings, advice, then whatever is silenced. Within each group, causes precede effects. */
    struct finding *list;
    size_t capacity;
    bool has_failed; /* see findings_fail() */
};

void findings_find(const struct facts *facts, struct findings *findings);

/*
 * Replaces the list with a single finding, which says that this host cannot be monitored. findings_find()
 * calls this if memory runs out.
 */
void findings_fail(struct findings *findings);

/* Returns the worst severity in the list. Returns SEVERITY_GOOD if every finding is advice or is silenced. */
enum severity findings_worst(const struct findings *findings);

/* Returns the exit status for these findings: 0, 1 or 2, as in quorate(8). */
int findings_exit_status(const struct findings *findings);

/* Returns the first finding of this check, silenced or not, or NULL. A `subject` of NULL matches any. */
const struct finding *findings_of_check(const struct findings *findings, enum check_id check,
                                        const char *subject);

/* Returns a finding like findings_of_check(), but by the name of its check or condition. */
const struct finding *findings_get(const struct findings *findings, const char *name, const char *subject);

/* Returns the check with this name, or CHECK_NONE. */
enum check_id findings_check_id(const char *name);

/* Returns the name of a check, or "" for CHECK_NONE. */
const char *findings_check_name(enum check_id check);

/*
 * Returns why a finding is no longer among the problems and warnings. `subject` is "" if the check has no
 * subjects.
 */
enum absence findings_absence(const struct facts *facts, const struct findings *findings, const char *name,
                              const char *subject);

/* Returns whether FINDINGS_SHOWN_MAX findings of the same check come before this one. */
bool findings_is_surplus(const struct findings *findings, unsigned index);

/*
 * Checks the arguments of `quorate silence`. Pass NULL as `subject` to silence the whole check. Fails with
 * Q_ERR_INVALID if the check does not exist or always reports a problem. Also fails if a subject is given for
 * a check without subjects, or is missing where it is required.
 */
enum q_err findings_can_silence(const char *name, const char *subject, struct q_failure *why);

/* Returns whether a silence names this subject, a group or clone that contains it, or the whole check. */
bool findings_is_silenced(const struct facts *facts, const char *name, const char *subject);

/* Like findings_is_silenced(), but ignores a silence for the whole check. */
bool findings_is_silenced_by_name(const struct facts *facts, const char *name, const char *subject);

struct check_scope {
    enum subject_kind subject;
    bool needs_node, needs_arbiter; /* the check applies only to a node, or only to an arbiter */
};

/* Describes where a check or a condition applies. */
struct check_scope findings_scope(const char *name);

/* Returns the name of a silence's file: "CHECK" or "CHECK:SUBJECT". A slash becomes %2F. */
struct words findings_silence_key(const char *name, const char *subject);

/* Appends one finding as a paragraph; with colour if it is for a terminal. */
void findings_put(const struct finding *finding, bool colour, struct q_buf *out);

/* Appends what quorate doctor prints below the summary. */
void findings_put_all(const struct facts *facts, const struct findings *findings, bool colour,
                      struct q_buf *out);

#endif
