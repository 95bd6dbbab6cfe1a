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
/* Frees the ownership logic when the arbiter's process has ended. */
void owner_host_end(struct arbiter_host *host);
/* Deletes the arbiter's key at a clean shutdown, so that the other arbiters need not wait for a timeout. */
void owner_host_leave(struct arbiter_host *host);

/* Passes the arbiter's ACQUIRE, PERSIST or FORGET action to the ownership logic. */
void owner_host_on_action(struct arbiter_host *host, const struct arbiter_action *action);
void owner_host_on_answer(struct store_request *request);

/* Queues a message for a node, until the next keep-alive proves that the arbiter has not been evicted. */
void owner_host_send(struct conn *conn, const struct wire_message *message, const uint8_t *bytes,
                     size_t size);
/* Discards the queued messages of a closed connection. */
void owner_host_forget(struct conn *conn);

#endif
