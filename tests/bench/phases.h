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
    unsigned connect_s; /* the time for all devices to get their ACK */
    unsigned echo_s;    /* length of an echo phase */
    unsigned split_s;   /* the time limit of a "split" phase, and of each split or merge in a "storm" */
};

/*
 * Runs the named phase, or returns false if there is no such phase.
 *  - "connect" connects all devices.
 *  - "takeover=COUNT" replaces "connect". All devices arrive at once, and COUNT clusters are split.
 *  - "echo=RATE" sends RATE echoes per second, spread evenly over the devices.
 *  - "split=COUNT" splits COUNT clusters, one at a time.
 *  - "storm" splits all clusters at once, and then merges them again.
 *  - "rush=COUNT" keeps COUNT clusters voting (the voters), while all others (the crowd) reconnect at once.
 *  - "flood=COUNT" is like "rush", but the crowd uses a single address, and the voters reconnect too.
 *
 * After "rush" and "flood", the crowd stays disconnected.
 */
bool phase_run(struct fleet *fleet, const struct phase_limits *limits, const char *phase);

#endif
