/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Simulates the shell around the arbiter's logic: sockets, one timer, and a disk with one record per cluster.
 *
 * The arbiter, or its whole host, can crash before or after any action or write, and restarts with what is on
 * the disk. The possible crash points are numbered, so that a test can try them all.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_ARBITER_HOST_H
#define QUORATE_TESTS_SIM_CLUSTER_ARBITER_HOST_H

#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/world.h"

void arbiter_host_init(struct arbiter_host *host, struct world *world);
void arbiter_host_fini(struct arbiter_host *host);

void arbiter_host_start(struct arbiter_host *host);
/* Kills the arbiter. It restarts after host->restart_ms. */
void arbiter_host_crash(struct arbiter_host *host, enum arbiter_crash kind);
/* Stops the arbiter as SIGTERM does, closing its sockets. It restarts after host->restart_ms. */
void arbiter_host_stop(struct arbiter_host *host);
/* Pauses the arbiter. `with_clock` also stops its clock, as when a hypervisor pauses a virtual machine. */
void arbiter_host_pause(struct arbiter_host *host, uint32_t duration_ms, bool with_clock);
/* Restarts an arbiter of a group, after it has learned that its key in the store is gone. */
void arbiter_host_restart(struct arbiter_host *host);
/* Deletes the arbiter's grant records. Call it while the arbiter is down. */
void arbiter_host_lose_disk(struct arbiter_host *host);

/* Corrupts some of the arbiter's grant records. Call it while the arbiter is down. */
void arbiter_host_damage_disk(struct arbiter_host *host);

/* Handles a connection request. Returns false if the arbiter is not running. */
bool arbiter_host_on_syn(struct conn *conn);
void arbiter_host_on_chunk(struct conn *conn, const struct chunk *chunk);
bool arbiter_host_frozen(const struct arbiter_host *host, uint64_t *until_ms);

/*
 * Returns the index of the arbiter that has the floating address, which moves when its arbiter is down.
 * Upstream devices know only that address.
 */
uint32_t arbiter_host_address(struct world *world);

/* Passes an event to the arbiter, and carries out its actions. `cause` is the event's connection, or NULL. */
void arbiter_host_step(struct arbiter_host *host, struct arbiter_event *event, const struct conn *cause);
uint64_t arbiter_host_clock(const struct arbiter_host *host);
/* Counts a possible crash point, and crashes the arbiter if it is the chosen point. Returns true if so. */
bool arbiter_host_dies_here(struct arbiter_host *host);
/* Returns the index of the cluster with this name, or -1. */
int arbiter_host_cluster(const struct world *world, const uint8_t *name, size_t size);

#endif
