/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs three scenarios of docs/spec/arbitration.md section 8: S2 (two nodes partitioned), S4 (two against
 * two) and S8 (the arbiter restarts during a partition).
 *
 * The arbiter, or its host, is killed at every point of the decision, and the devices reconnect in every
 * order. Two partitions must never hold the vote together, and after a restart the previous holder must get
 * it first. Our devices must keep their vote through a quick restart.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CANON_H
#define QUORATE_TESTS_SIM_CLUSTER_CANON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct canon_result {
    const char *name;
    uint64_t runs;
    uint64_t points; /* the number of points at which the arbiter can be killed */
    bool good;
    char failure[900];
};

size_t canon_count(void);
/*
 * Runs one family of scenarios, with every order of reconnection and every `stride`-th crash point. Prints
 * the timeline of a failure.
 */
void canon_run_one(size_t index, unsigned stride, struct canon_result *result);
/* Runs all families with all crash points, and prints a line for each family. */
bool canon_run(void);

#endif
