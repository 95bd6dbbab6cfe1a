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
    struct store_request *next; /* all of the run, for the end */
    struct arbiter_host *host;
    uint32_t life;
    uint64_t id;    /* of the arbiter in that life */
    unsigned wipes; /* of the store, before it */
    struct owner_action action;
    int cluster;     /* WRITE */
    uint8_t *record; /* WRITE */
    enum owner_answer answer;
    uint64_t revision; /* as in struct owner_event */
    uint64_t owner;
    void *read; /* KEEPALIVE, done: struct owner_peer; WRITE, refused: the record */
    size_t read_size;
};

/* Begins empty, and without faults. */
void store_init(struct world *world);
void store_fini(struct world *world);

/* All keys are lost, and whatever is under way. */
void store_wipe(struct world *world);

/* KEEPALIVE, WRITE or EVICT of `host`. Answered by owner_host_on_answer. */
void store_submit(struct arbiter_host *host, const struct owner_action *action, const struct actions *list);

/* Who serves the cluster according to its record: an arbiter whose key is there. NULL: nobody. */
const struct arbiter_host *store_serving(const struct sim_cluster *cluster);

#endif
