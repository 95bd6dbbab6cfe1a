/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Measures how long a node is without quorum when one of several arbiters, or their store, fails.
 *
 * The cluster is two partitioned nodes, one of which depends on the arbiter's vote. Each kind of failure is
 * injected fifty times, at different moments.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_RIDE_H
#define QUORATE_TESTS_SIM_CLUSTER_RIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ride_result {
    const char *name; /* the fault's name */
    uint32_t runs;
    uint32_t unharmed;   /* runs in which the node was quorate all the time */
    uint32_t longest_ms; /* the longest time without quorum */
    uint32_t allowed_ms;
    bool good;
    char failure[800];
};

size_t ride_count(void);
void ride_run_one(size_t index, struct ride_result *result);
/* Runs all faults, and prints a line for each. */
bool ride_run(void);

#endif
