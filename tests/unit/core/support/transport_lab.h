/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the transports of several nodes in one process and on one loop, with loopback addresses that are
 * derived from the PID. A test names a condition, and the loop runs until it holds or a deadline passes. The
 * state is global, so a program has one lab.
 */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_TRANSPORT_LAB_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_TRANSPORT_LAB_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/transport/transport.h"

#define LAB_NODES 4 /* with the node IDs 1 to 4 */
#define LAB_PORT 5405
#define LAB_DATAGRAMS_MAX 4096

struct lab_node {
    struct core_config config;
    struct core_node list[LAB_NODES];
    struct transport *transport; /* NULL if the node is not running */
    /* While the node is stopped, these sockets swallow its traffic, like a host that is switched off. */
    int sinks[CORE_LINKS_MAX];
    struct {
        uint32_t sender, target, number;
        size_t size;
        bool is_intact;
    } heard[LAB_DATAGRAMS_MAX];
    size_t heard_count;
    size_t link_up_count;
    bool drains; /* the node drains the transport from within on_datagram */
    void (*on_heard)(struct lab_node *node);
};

extern struct lab_node lab_nodes[LAB_NODES + 1]; /* indexed by node ID; [0] is unused */
extern qb_loop_t *lab_loop;

/* Configures nodes 1 to `count` as one cluster with `links` links. No node is started yet. */
void lab_init(enum core_transport kind, uint32_t count, size_t links);
void lab_fini(void);

/* Computes the address 127.x.y.z of a node on a link. It depends on the PID, so tests can run in parallel. */
void lab_address(uint32_t id, size_t link, struct conf_address *address);
/* Sets the node list in the configuration of `node`. The list must include the node itself. */
void lab_set_list(struct lab_node *node, const uint32_t *ids, size_t count);

void lab_start(uint32_t id);
void lab_start_all(uint32_t count);
void lab_stop(uint32_t id);
/* Makes a running node apply its changed configuration, for example after lab_set_list(). */
void lab_reconfigure(uint32_t id);

/* Sends one datagram from node `id`, and flushes it. A `target` of 0 sends it to all nodes. */
void lab_send(uint32_t id, uint32_t target, uint32_t number, size_t size);
/* Fills a buffer with the datagram that lab_send() would send. */
void lab_fill(uint8_t *bytes, size_t size, uint32_t sender, uint32_t target, uint32_t number);

/* Returns how many intact datagrams with this sender and number node `id` has received. */
size_t lab_heard(uint32_t id, uint32_t sender, uint32_t number);

/* Runs the loop until `is_so` returns true. Returns false if that has not happened after 20 s. */
bool lab_wait(bool (*is_so)(void *context), void *context);
/* Runs the loop until `id` has heard this datagram. */
bool lab_wait_heard(uint32_t id, uint32_t sender, uint32_t number);
/* Sends datagrams between two nodes until one has arrived in each direction. Returns false on a timeout. */
bool lab_wait_connected(uint32_t one, uint32_t other);
/* Runs the loop for this long. */
void lab_run_ms(uint32_t ms);

#endif
