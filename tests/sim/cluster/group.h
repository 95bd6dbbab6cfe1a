/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The process group in which our agents hold their election, for either core. A message waits while the ring
 * delivers nothing, and may be replaced by the next. It is lost if its receiver leaves the group. Messages
 * and changes of the group reach an agent in order, but possibly seconds late, and so in any order relative
 * to what votequorum reports.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_GROUP_H
#define QUORATE_TESTS_SIM_CLUSTER_GROUP_H

#include "tests/sim/cluster/world.h"

void group_join(struct node *node);
void group_send(struct node *node, const uint8_t *bytes, size_t size);
/* Updates the group's members from the rings, and passes on waiting messages. Call it after every event. */
void group_follow(struct sim_cluster *cluster);

#endif
