/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a fault of one of several arbiters costs the node that needs it most: of two nodes that have lost each
 * other, the one that is quorate by the arbiter's vote. The arbiter that serves them, or the store, fails in
 * one way, fifty times at different moments; measured is how long that node is without quorum.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_RIDE_H
#define QUORATE_TESTS_SIM_CLUSTER_RIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ride_result {
    const char *name; /* of the fault */
    uint32_t runs;
    uint32_t unharmed;   /* runs in which the node was quorate all the time */
    uint32_t longest_ms; /* without quorum */
    uint32_t allowed_ms;
    bool good;
    char failure[800];
};

size_t ride_count(void);
void ride_run_one(size_t index, struct ride_result *result);
/* All faults, with a line for each on stdout. */
bool ride_run(void);

#endif
