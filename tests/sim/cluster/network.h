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
    CHUNK_ACCEPTED, /* to the device: it is open */
    CHUNK_DATA,
    CHUNK_HELLO, /* TLS: the client's, the server's, the client's last flight */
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

/* The device's end. */
struct conn *network_connect(struct node *node, struct arbiter_host *host);
void network_device_send(struct conn *conn, enum chunk_kind kind, const void *bytes, size_t size);
/* `clean_shutdown`: TLS close_notify first, if TLS is on. */
void network_device_close(struct conn *conn, bool clean_shutdown);
/* The process died; its kernel closes. */
void network_device_died(struct conn *conn);

/* The arbiter's end. */
void network_arbiter_send(struct conn *conn, enum chunk_kind kind, const void *bytes, size_t size);
void network_arbiter_close(struct conn *conn);

/* A direction of a node's path went down or came up. */
void network_path(struct node *node, bool to_arbiter, bool to_device);
/* All nodes lose this arbiter, or reach it again. */
void network_host_path(struct arbiter_host *host, bool up);
/* Lets a held connection request through; false: there is none yet. */
bool network_release(struct node *node);
/* Both ends get a reset. */
void network_reset(struct conn *conn);
/* After a host came back: peers that still use connections of its former life get a reset. */
void network_arbiter_host_back(struct arbiter_host *host);
void network_node_host_back(struct node *node);

void network_free(struct world *world);

#endif
