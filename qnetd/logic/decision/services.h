/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells the nodes the weights of each other's services. This is only for status and predictions: no vote
 * depends on it.
 */
#ifndef QUORATE_QNETD_LOGIC_DECISION_SERVICES_H
#define QUORATE_QNETD_LOGIC_DECISION_SERVICES_H

#include "qnetd/logic/state.h"

/* Sends each node what has changed since it was last told. */
void services_announce(struct arbiter *a, struct cluster *cluster);

#endif
