/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Extends arbiter_host.h for an arbiter that is one of several. The ownership logic (qnetd/logic/owner.h)
 * replaces the disk, and answers wait in a queue until the store has confirmed that the arbiter still owns
 * the cluster.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_OWNER_HOST_H
#define QUORATE_TESTS_SIM_CLUSTER_OWNER_HOST_H

#include "tests/sim/cluster/store.h"
#include "tests/sim/cluster/world.h"

void owner_host_start(struct arbiter_host *host);
/* Its process has ended. */
void owner_host_end(struct arbiter_host *host);
/* In order: its connections are closed, and others need not wait for its silence. */
void owner_host_leave(struct arbiter_host *host);

/* ACQUIRE, PERSIST or FORGET of the arbiter. */
void owner_host_on_action(struct arbiter_host *host, const struct arbiter_action *action);
void owner_host_on_answer(struct store_request *request);

/* Sends to a node that has introduced itself, once it is proven that the arbiter may. */
void owner_host_send(struct conn *conn, const struct wire_message *message, const uint8_t *bytes,
                     size_t size);
/* The connection is closed: what still waits will never leave. */
void owner_host_forget(struct conn *conn);

#endif
