/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells our devices why they have or lack the vote. This is only for status: no vote depends on it. */
#ifndef QUORATE_QNETD_LOGIC_DECISION_EXPLANATION_H
#define QUORATE_QNETD_LOGIC_DECISION_EXPLANATION_H

#include "qnetd/logic/state.h"

/* Adds the verdict's reason and cause to a message that carries a vote, if the member has our device. */
void explanation_add_verdict(const struct cluster *cluster, struct member *member,
                             struct wire_message *message);

/*
 * Does the same, but describes the wait instead if the member has to wait for its verdict. The message then
 * points into `wait`, which must be empty at first.
 */
void explanation_add(const struct arbiter *a, const struct cluster *cluster, struct member *member,
                     struct wire_message *message, char wait[FIELDS_SIZE]);

/* Sends a notice to each device whose verdict stands, but whose explanation is out of date. */
void explanation_announce(struct arbiter *a, struct cluster *cluster);

#endif
