/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Predicts and describes what happens if one part of the cluster fails. Pure.
 *
 * Some inputs cannot be checked from this host, so each failure is simulated (trial.h) under every
 * combination of assumptions about them. If all results agree, that is the prediction. Otherwise it is
 * "unknown", and the text names the command that would settle the deciding assumption.
 */
#ifndef QUORATE_QUORATE_OUTLOOK_H
#define QUORATE_QUORATE_OUTLOOK_H

#include <stddef.h>

#include "quorate/logic/outlook/trial.h"

#define OUTLOOK_TEXT_SIZE 2048
#define OUTLOOK_FAILURES_MAX (2 * FACTS_NODES_MAX + 2)

enum outcome { OUTCOME_CONTINUES, OUTCOME_STOPS_LATER, OUTCOME_STOPS, OUTCOME_SPLIT_BRAIN, OUTCOME_UNKNOWN };

extern const char *const outcome_names[]; /* for programs: "split_brain" */

struct outlook {
    struct failure failure;
    enum outcome outcome;
    uint32_t after_s;               /* for OUTCOME_STOPS_LATER: when quorum ends */
    bool surely[FACTS_NODES_MAX];   /* the nodes that are sure to be quorate, by index in core.nodes */
    bool possibly[FACTS_NODES_MAX]; /* the nodes that are quorate under some assumption */
    /*
     * The assumption that decides the outcome. If the outcome is certain, this is the assumption that decides
     * which nodes are quorate, if any.
     */
    enum assumption doubt;
};

/*
 * Lists the failures to consider: a member fails, the arbiter fails, a member is cut off, or the cluster
 * splits into halves. Returns their number, which is 0 unless this node is quorate.
 */
size_t outlook_failures(const struct facts *facts, struct failure failures[OUTLOOK_FAILURES_MAX]);

/*
 * Predicts the outcome of one failure, as if all nodes had this node's settings. That is enough to warn of a
 * failure, but not to promise anything. This node must be quorate.
 */
void outlook_find(const struct facts *facts, struct failure failure, struct outlook *outlook);

/* Return whether the arbiter says that the nodes differ in their node lists, or in their quorum settings. */
bool outlook_node_lists_differ(const struct facts *facts);
bool outlook_settings_differ(const struct facts *facts);

/*
 * Predicts one failure for display. The result is that of outlook_find(), or "unknown" if the nodes differ,
 * because the arbiter does not say how they differ.
 */
void outlook_forecast(const struct facts *facts, struct failure failure, struct outlook *outlook);

/*
 * Writes a prediction: "If n1 fails, n2 keeps quorum." If the outlook is uncertain, further sentences say
 * what is not known and what to run.
 */
void outlook_sentence(const struct facts *facts, const struct outlook *outlook, char *text, size_t size);

/* Returns the command that would resolve the doubt; "" if there is no doubt, or no such command. */
const char *outlook_command(const struct outlook *outlook);

/*
 * Describes a failure that is known to cause split brain or to stop the cluster. Returns false if there is no
 * such failure.
 */
bool outlook_weakness(const struct facts *facts, char *text, size_t size);

/*
 * Returns whether the cluster is known to survive each failure with one quorate partition. With `is_fenced`,
 * two quorate partitions are acceptable too. On false, `text` describes a failure that it may not survive.
 */
bool outlook_is_proven(const struct facts *facts, bool is_fenced, char *text, size_t size);

/*
 * Describes all failures in a few sentences, with `separator` between them; "" unless this node is quorate.
 */
void outlook_summary(const struct facts *facts, const char *separator, char *text, size_t size);

/*
 * Returns whether this node is quorate, and is known to lose quorum, at once or when a lease ends, if one
 * other node or the arbiter fails.
 */
bool outlook_is_fragile(const struct facts *facts);

/*
 * Returns in how many seconds this node will lose quorum if nothing changes. Returns 0 if it will keep
 * quorum, or has no quorum now.
 */
uint32_t outlook_countdown_s(const struct facts *facts);

/* The values are the exit statuses of `quorate can-stop`. */
enum can_stop { CAN_STOP_YES, CAN_STOP_NO, CAN_STOP_UNKNOWN };

/* Returns whether `answer` overrides `other`. "No" overrides "unknown", which overrides "yes". */
static inline bool can_stop_is_worse(enum can_stop answer, enum can_stop other)
{
    return answer != other && (answer == CAN_STOP_NO || other == CAN_STOP_YES);
}

struct stop_advice {
    enum can_stop answer;
    char text[OUTLOOK_TEXT_SIZE]; /* one line, which begins with "Yes.", "No." or "Unknown." */
    /* The sentences about quorum. They are appended if another objection replaces `text`. */
    char quorum[OUTLOOK_TEXT_SIZE];
    const char *command; /* the command that would resolve a doubt, or "" */
};

/*
 * Decides whether all other members keep quorum if `node` is shut down cleanly. If `node` is NULL, the
 * arbiter is shut down.
 */
void outlook_can_stop(const struct facts *facts, const struct node_facts *node, struct stop_advice *advice);

#endif
