/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client of process groups on a node with the real core: joins the only group, sends numbered messages, and
 * logs what it receives (synchrony.h). Uses the bytes of libcpg (docs/spec/corosync-ipc.md section 6).
 * Owned by its stack_host; dies with it.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CPG_CLIENT_H
#define QUORATE_TESTS_SIM_CLUSTER_CPG_CLIENT_H

#include "tests/sim/cluster/synchrony.h"

struct cpg_client {
    uint64_t conn; /* 0 if the client is not connected */
    uint32_t pid;
    bool joining; /* the client has asked to join the group */
    struct synchrony_log *log;
};

/* These two functions build a request in a static buffer, which the next call overwrites. */
const uint8_t *cpg_client_join(const struct cpg_client *client, size_t *size);
const uint8_t *cpg_client_message(struct cpg_client *client, uint32_t payload_size, uint64_t ring_seq,
                                  size_t *size);

/* The smallest payload, which leaves room for the message's number, size and ring. */
#define CPG_CLIENT_PAYLOAD_MIN 32

/* Handles an event from the core. `of_ring` marks a change that a new ring caused, rather than a message. */
void cpg_client_on_event(struct cpg_client *client, const uint8_t *head, size_t head_size,
                         const uint8_t *body, size_t body_size, bool of_ring);

#endif
