/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells our devices what the arbiter sees of their cluster, such as which nodes are connected. This is only
 * for status: no vote depends on it.
 */
#ifndef QUORATE_QNETD_LOGIC_DECISION_PRESENCE_H
#define QUORATE_QNETD_LOGIC_DECISION_PRESENCE_H

#include "qnetd/logic/state.h"

/* Describes the cluster to each device that has asked for that, if the description has changed. */
void presence_announce(struct arbiter *a, struct cluster *cluster);

/* Stores what a device reports about its host. From then on, the device is told about the other nodes. */
void presence_on_report(struct arbiter *a, struct session *session, struct wire_bytes fields);

/* Raises or renews the alarm about a second machine with a node's ID, which has just been refused. */
void presence_on_duplicate(struct arbiter *a, struct cluster *cluster, const struct claimant *claimant,
                           bool is_original_connected);

/* Ends that alarm, because the machine is no longer refused. */
void presence_on_duplicate_admitted(struct arbiter *a, struct cluster *cluster);

#endif
