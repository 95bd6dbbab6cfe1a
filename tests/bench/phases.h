/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The phases of a benchmark. Each drives the fleet, measures the server's resource usage, and prints one line
 * of JSON, from which tests/bench/run.py makes tables.
 *
 * Phases run in command-line order, and the first must connect the fleet. A phase that runs out of time
 * reports how far it got; that is not an error.
 */
#ifndef QUORATE_TESTS_BENCH_PHASES_H
#define QUORATE_TESTS_BENCH_PHASES_H

#include <stdbool.h>

#include "tests/bench/fleet.h"

struct phase_limits {
    unsigned connect_s; /* for all devices to get their ACK */
    unsigned echo_s;    /* length of an echo phase */
    unsigned split_s;   /* for all clusters that are split one at a time, and for a storm */
};

/*
 * Runs "connect", "echo=RATE" (per second, spread evenly over the devices), "split=COUNT" (clusters, one at a
 * time), "storm" (all clusters at once, then all merge again), "rush=COUNT" (all but so many clusters lose
 * their connections and return at once, while the others go on voting), or "flood=COUNT" (the same, but the
 * crowd returns from a single address, and nodes of the others leave and return, too). The last two end with
 * the crowd gone. "takeover=COUNT" takes the place of "connect": all arrive at once, and so many clusters
 * are split. False if that is none of these.
 */
bool phase_run(struct fleet *fleet, const struct phase_limits *limits, const char *phase);

#endif
