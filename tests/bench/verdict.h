/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends the clusters' membership reports, and checks the arbiter's answers. The winner must be the
 * tie-breaker's choice, and no node may get an ACK before the other partition has confirmed its NACK.
 */
#ifndef QUORATE_TESTS_BENCH_VERDICT_H
#define QUORATE_TESTS_BENCH_VERDICT_H

#include "tests/bench/fleet.h"

/* A new membership for the cluster: each node alone, or both together again. The reports are still to be
 * sent. */
void cluster_change(struct cluster *cluster, bool split);

/* One node reports the present membership; records the time, because the last one counts. */
void cluster_report(struct fleet *fleet, struct cluster *cluster, unsigned node_index);

/* The device is on the losing side of a split. */
bool cluster_must_refuse(const struct device *device);

/* A device has accepted an ACK or NACK for its present ring, and confirmed it if it had to. */
void cluster_on_vote(struct fleet *fleet, struct cluster *cluster, struct device *device);

#endif
