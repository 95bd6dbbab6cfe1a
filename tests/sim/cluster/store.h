/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Simulates the store that several arbiters share (qnetd/logic/owner.h): keys with revisions, changed by
 * compare-and-set transactions, one at a time.
 *
 * Requests and responses can be lost. A request can be executed twice, or long after its sender has given up.
 * The store can be unreachable for a while, for one arbiter or for all.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_STORE_H
#define QUORATE_TESTS_SIM_CLUSTER_STORE_H

#include "qnetd/logic/owner.h"
#include "tests/sim/cluster/world.h"

struct store_request {
    struct store_request *next; /* links all requests, so that they can be freed */
    struct arbiter_host *host;
    uint32_t life;
    uint64_t id;    /* the arbiter's ID when it sent the request */
    unsigned wipes; /* store.wipes when the request was sent */
    struct owner_action action;
    int cluster;     /* for WRITE: the cluster's index */
    uint8_t *record; /* for WRITE: the new record */
    enum owner_answer answer;
    uint64_t revision; /* as in struct owner_event */
    uint64_t owner;
    /*
     * The data in the answer: the peers after a successful KEEPALIVE, or the stored record after a refused
     * WRITE.
     */
    void *read;
    size_t read_size;
};

/* Initialises an empty store without faults. */
void store_init(struct world *world);
void store_fini(struct world *world);

/* Makes the store lose all keys, and all requests in transit. */
void store_wipe(struct world *world);

/* Sends an arbiter's KEEPALIVE, WRITE or EVICT. The first two are answered through owner_host_on_answer(). */
void store_submit(struct arbiter_host *host, const struct owner_action *action, const struct actions *list);

/* Returns the arbiter that the cluster's record names, provided that its key still exists. Otherwise NULL. */
const struct arbiter_host *store_serving(const struct sim_cluster *cluster);

#endif
