/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Simulates TCP between the devices (node.h) and the arbiter (arbiter_host.h).
 *
 * Bytes arrive in order, but late and in arbitrary pieces. While a direction is down they are held back, as
 * if they were being retransmitted. A connection ends with FIN, with a reset, or silently. TLS is reduced to
 * marker bytes for the handshake and for close_notify. Both ends use the real framer and codec.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_NETWORK_H
#define QUORATE_TESTS_SIM_CLUSTER_NETWORK_H

#include "tests/sim/cluster/world.h"

enum chunk_kind {
    CHUNK_SYN,      /* to the arbiter: connection request */
    CHUNK_ACCEPTED, /* to the device: the connection is open */
    CHUNK_DATA,
    CHUNK_HELLO, /* the TLS handshake: HELLO, SERVER_HELLO, FINISHED */
    CHUNK_SERVER_HELLO,
    CHUNK_FINISHED,
    CHUNK_CLOSE_NOTIFY,
    CHUNK_FIN,
    CHUNK_RESET
};

struct chunk {
    struct chunk *next;
    uint64_t at_ms;
    enum chunk_kind kind;
    uint32_t size;
    uint8_t bytes[];
};

/* Opens a connection from the node's device to an arbiter. struct route (site.h) explains the delays. */
struct conn *network_connect(struct node *node, struct arbiter_host *host, uint32_t distance_ms,
                             uint32_t syn_delay_ms);
void network_device_send(struct conn *conn, enum chunk_kind kind, const void *bytes, size_t size);
/* Closes the device's end. With `clean_shutdown` and TLS, close_notify is sent first. */
void network_device_close(struct conn *conn, bool clean_shutdown);
/* Closes the device's end as the kernel does after the process has died. */
void network_device_died(struct conn *conn);

/* Sends from the arbiter's end. */
void network_arbiter_send(struct conn *conn, enum chunk_kind kind, const void *bytes, size_t size);
void network_arbiter_close(struct conn *conn);

/* Sets which directions of the path between a node and the arbiters work. */
void network_path(struct node *node, bool to_arbiter, bool to_device);
/* Cuts this arbiter off from all nodes, or reconnects it. */
void network_host_path(struct arbiter_host *host, bool up);
/* Lets through the connection requests that connect_held has blocked. Returns false if none is waiting. */
bool network_release(struct node *node);
/* Sends a reset to both ends of the connection. */
void network_reset(struct conn *conn);
/* After the arbiter's host has rebooted, resets the old connections that devices still use. */
void network_arbiter_host_back(struct arbiter_host *host);

/* After a node has rebooted, resets its old connections that the arbiter still uses. */
void network_node_host_back(struct node *node);

void network_free(struct world *world);

#endif
