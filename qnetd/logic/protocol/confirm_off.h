/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The administrator's override: a confirmation that an absent node is switched off, which ends that node's
 * grant at once.
 */
#ifndef QUORATE_QNETD_LOGIC_PROTOCOL_CONFIRM_OFF_H
#define QUORATE_QNETD_LOGIC_PROTOCOL_CONFIRM_OFF_H

#include "qnetd/logic/state.h"

/* Returns whether the node may be confirmed off, or why not. */
enum arbiter_node_off confirm_off_check(const struct cluster *cluster, uint32_t node_id);

/* Treats a node that is not connected as switched off. Call delivery_evaluate() afterwards. */
void confirm_off_apply(struct arbiter *a, struct cluster *cluster, uint32_t node_id);

/*
 * Handles a device's request to confirm that `nodes` are off. If any of them are still running, it changes
 * nothing and returns the running nodes. Otherwise it returns an empty list.
 */
struct wire_numbers confirm_off_on_message(struct arbiter *a, struct cluster *cluster,
                                           const struct member *sender, const struct wire_numbers *nodes);

#endif
