/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Scenarios with fixed faults, for mutations that hardly any random seed exposes. Such a seed is lost
 * whenever the device's timing changes. Each function resets the world, and sets world->failed.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_SCRIPTED_H
#define QUORATE_TESTS_SIM_CLUSTER_SCRIPTED_H

#include "tests/sim/cluster/world.h"

typedef void scripted_fn(struct world *world, uint64_t seed);

/* Cuts the winner of a partition off from the arbiter, whose last answer then arrives late. */
void scripted_late_answer(struct world *world, uint64_t seed);

/* Crashes nodes under lms, and restarts the arbiter long after their grants have ended. */
void scripted_restart_after_crash(struct world *world, uint64_t seed);

/* Splits three nodes under lms, and lets the majority lose the arbiter for a while. */
void scripted_majority_out_of_reach(struct world *world, uint64_t seed);

/*
 * Lets two of four nodes write alone, with "stale_node: wait". One of them crashes, the other shuts down
 * cleanly, and then the stale nodes return.
 */
void scripted_partial_shutdown(struct world *world, uint64_t seed);

#endif
