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
/* Dies at once. Comes back after host.restart_ms. */
void arbiter_host_crash(struct arbiter_host *host, enum arbiter_crash kind);
/* SIGTERM: closes its sockets, and comes back in the same way. */
void arbiter_host_stop(struct arbiter_host *host);
/* `with_clock`: as a virtual machine that its hypervisor pauses. */
void arbiter_host_pause(struct arbiter_host *host, uint32_t duration_ms, bool with_clock);
/* One of several has learned that its key is gone: it starts over. */
void arbiter_host_restart(struct arbiter_host *host);
/* While it is dead: what happens to its state. */
void arbiter_host_lose_disk(struct arbiter_host *host);
void arbiter_host_damage_disk(struct arbiter_host *host);

/* From the network. False: nobody listens. */
bool arbiter_host_on_syn(struct conn *conn);
void arbiter_host_on_chunk(struct conn *conn, const struct chunk *chunk);
bool arbiter_host_frozen(const struct arbiter_host *host, uint64_t *until_ms);

/* Of several arbiters: who has the address that moves when its arbiter is down. Upstream devices
 * know only one. */
uint32_t arbiter_host_address(struct world *world);

/* For owner_host.c. */
void arbiter_host_step(struct arbiter_host *host, struct arbiter_event *event, const struct conn *cause);
uint64_t arbiter_host_clock(const struct arbiter_host *host);
/* One more point at which it could die. True: it did. */
bool arbiter_host_dies_here(struct arbiter_host *host);
/* The index of the cluster of that name, -1: there is none. */
int arbiter_host_cluster(const struct world *world, const uint8_t *name, size_t size);

#endif
