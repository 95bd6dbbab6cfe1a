/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The interface between a node and its membership core. There are two cores: a modelled one, which also
 * represents the upstream daemon (model_totem.h, model_votequorum.h), and the real one (core_stack.c:
 * core/stack, with the bytes of its datagrams and clients). All nodes of a cluster have the same. A core
 * keeps the node's ring_state, members, ring, first_ring and view up to date, and reports changes by
 * node_on_nodelist and node_on_quorum.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CORE_H
#define QUORATE_TESTS_SIM_CLUSTER_CORE_H

#include "tests/sim/cluster/world.h"

struct core_ops {
    const char *name;
    void (*init)(struct node *node); /* called once, before the first boot */
    void (*fini)(struct node *node); /* at the end of the run */
    void (*boot)(struct node *node);
    void (*stop)(struct node *node); /* power off */
    /*
     * Called after the machine was paused from `since_ms` until now. Handles everything that is due, before
     * other nodes can see this node again.
     */
    void (*resumed)(struct node *node, uint64_t since_ms);
    /* Runs votequorum's expired timer after a pause. Called after `resumed`, once the voter has polled. */
    void (*resumed_later)(struct node *node);
    /* Called when nodes have started, stopped or paused, or when the network between them has changed. */
    void (*topology_changed)(struct sim_cluster *cluster);
    void (*burst)(struct node *node);     /* forms a new ring without any fault */
    void (*on_config)(struct node *node); /* the node has read a new configuration */

    /* Returns false in the moment when votequorum has a new ring, but has not told its clients yet. */
    bool (*has_told_ring)(const struct node *node);

    /* The device's access to votequorum. */
    bool (*attach)(struct node *node); /* registers the device; if false, try again later */
    /* Subscribes the device to ring and quorum notifications, starting with the current state. */
    void (*track)(struct node *node);
    void (*detach)(struct node *node); /* the device's process is gone */
    void (*unregister)(struct node *node);
    /* Casts the device's vote. Returns false if votequorum refuses the poll, as for a wrong ring ID. */
    bool (*poll)(struct node *node, bool cast, struct wire_ring_id ring);
};

extern const struct core_ops core_model;

#endif
