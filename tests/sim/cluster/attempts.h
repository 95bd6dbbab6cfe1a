/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Carries out our agent's lookups and TCP attempts, which overlap. `number` is the agent's `conn`, and comes
 * back in the device's events. Each attempt at an arbiter is a connection of its own in network.h.
 *
 * A scheduled event cannot be cancelled, so device_agent.c drops the events of numbers that it has closed.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_ATTEMPTS_H
#define QUORATE_TESTS_SIM_CLUSTER_ATTEMPTS_H

#include "tests/sim/cluster/world.h"

/* Starts a lookup. DEVICE_EV_RESOLVED follows. */
void attempts_resolve(struct node *node, uint64_t number);

/* Starts an attempt. DEVICE_EV_CONNECTED or DEVICE_EV_CLOSED follows, or nothing. */
void attempts_connect(struct node *node, uint64_t number, const char *address);

/* Removes an attempt from node->attempts, and returns its connection. NULL if it is not listed. */
struct conn *attempts_take(struct node *node, uint64_t number);

/* Closes an attempt, if it is in node->attempts. */
void attempts_close(struct node *node, uint64_t number);

/* Closes all attempts, as the kernel does when the process dies. */
void attempts_close_all(struct node *node);

#endif
