/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Derives a random run from a seed: the clusters, and which faults happen when.
 *
 * At the end all faults are repaired, except that some nodes may stay partitioned or cut off from the
 * arbiter. Every node that should then be quorate must become so within RECOVERY_BOUND, and stay so.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_SCENARIO_H
#define QUORATE_TESTS_SIM_CLUSTER_SCENARIO_H

#include "tests/sim/cluster/world.h"

/* Builds the world of this seed and runs it to its end; world->failed says whether it failed. */
void scenario_run(struct world *world, uint64_t seed, bool tracing);

/* Fills in a cluster's settings from quorum.device.timeout, deriving the other timeouts as upstream does. */
void scenario_settings(struct cluster_settings *settings, enum wire_algorithm algorithm, uint32_t timeout_ms);

/* Returns the longest that recovery may take after the last fault. */
uint64_t scenario_recovery_bound_ms(const struct sim_cluster *cluster);

/* Begins the last phase, without faults: checks that the clusters recover, and then ends the run. */
void scenario_settle(struct world *world);

/* Returns a random duration, from 1 ms up to a few heartbeat intervals. */
uint32_t scenario_some_time(struct world *world, const struct sim_cluster *cluster);
void scenario_note_state(struct world *world);

#endif
