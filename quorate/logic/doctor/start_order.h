/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Says how to get quorum back while some nodes are stale, without having an old copy of the data promoted.
 * These are the steps of "Start a cluster that has stopped" in docs/howto/replicated-data.md. Does no I/O.
 */
#ifndef QUORATE_QUORATE_LOGIC_DOCTOR_START_ORDER_H
#define QUORATE_QUORATE_LOGIC_DOCTOR_START_ORDER_H

#include "quorate/logic/doctor/finding.h"

/* Returns whether the order matters: this node has no vote, none is known elsewhere, and a node is stale. */
bool start_order_matters(const struct facts *facts);

/* Adds the steps to the finding's remedy. */
void start_order_say(const struct facts *facts, struct finding *f);

/* Writes the finding's short texts, for a notification. */
void start_order_say_briefly(const struct facts *facts, struct finding *f);

#endif
