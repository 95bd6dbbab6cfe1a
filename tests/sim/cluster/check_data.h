/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules STALE and CURRENT (README.md). Each node has a version of the data, which it passes on to the
 * members of its ring. Nothing here looks at the arbiter's record.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CHECK_DATA_H
#define QUORATE_TESTS_SIM_CLUSTER_CHECK_DATA_H

#include "tests/sim/cluster/world.h"

/* After each occurrence: nodes replicate and write. */
void data_follow(struct sim_cluster *cluster);
/* All listed nodes have been served together for a while, so the setting must have come into force. */
void data_on_all_served(struct sim_cluster *cluster);
/* An administrator confirms on this node that another one is off, and so accepts the loss of its data. */
void data_on_confirm_off(struct node *node);
/* The arbiter sends a VOTE_INFO. */
void data_on_verdict(const struct conn *conn, const struct wire_message *message);
/* The arbiter has received this message, or the clean shutdown of this connection. */
void data_on_received(const struct conn *conn, const struct wire_message *message);
void data_on_shutdown(const struct conn *conn);

#endif
