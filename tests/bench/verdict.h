/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends the clusters' membership reports, and checks the arbiter's answers. The winner must be the
 * tie-breaker's choice, and no node may get an ACK before the other partition has confirmed its NACK.
 */
#ifndef QUORATE_TESTS_BENCH_VERDICT_H
#define QUORATE_TESTS_BENCH_VERDICT_H

#include "tests/bench/fleet.h"

/* Starts a new ring, in which the two nodes are split or together. cluster_report() sends their reports. */
void cluster_change(struct cluster *cluster, bool split);

/* Makes one node report the present membership. Latency is measured from the cluster's latest report. */
void cluster_report(struct fleet *fleet, struct cluster *cluster, unsigned node_index);

/* Returns whether the device is on the losing side of a split. */
bool cluster_must_refuse(const struct device *device);

/* Checks a vote that a device has just received for its present ring, and counts wrong or early ACKs. */
void cluster_on_vote(struct fleet *fleet, struct cluster *cluster, struct device *device);

#endif
