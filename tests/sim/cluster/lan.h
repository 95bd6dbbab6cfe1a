/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The network between the real cores of one cluster. It loses, delays, duplicates and reorders datagrams.
 *
 * Nodes with the same colour are in the same partition, and a path can also be cut in one direction.
 * Datagrams for a paused machine wait in its socket. Each is freed when it is delivered, or at the end of the
 * run.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_LAN_H
#define QUORATE_TESTS_SIM_CLUSTER_LAN_H

#include "tests/sim/cluster/world.h"

struct lan_datagram {
    struct lan_datagram *next; /* links the datagram into world->datagrams, or into a socket */
    struct lan_datagram *previous;
    struct node *to;
    size_t size;
    uint8_t bytes[];
};

/* What is in a socket, oldest first. */
struct lan_socket {
    struct lan_datagram *first;
    struct lan_datagram *last;
    unsigned count;
};

/* Sends a datagram to the node `target`, or to all other nodes if `target` is 0. */
void lan_send(struct node *from, uint32_t target, const uint8_t *bytes, size_t size);

/* Frees the datagrams in transit. A datagram that has arrived belongs to world->receive(). */
void lan_free(struct world *world);

void lan_socket_put(struct lan_socket *socket, struct lan_datagram *datagram);
/* Removes and returns the oldest datagram, or NULL. */
struct lan_datagram *lan_socket_take(struct lan_socket *socket);
void lan_socket_drain(struct lan_socket *socket);

#endif
