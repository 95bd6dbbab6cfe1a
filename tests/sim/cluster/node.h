/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Starts, kills, pauses and resumes simulated machines and processes, and connects each device to the models
 * around it. Scenarios call this to inject faults; the network and votequorum call it to deliver events.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_NODE_H
#define QUORATE_TESTS_SIM_CLUSTER_NODE_H

#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/world.h"

void node_init(struct node *node);

void node_start(struct node *node);
/* Powers the node off, without telling any peer. */
void node_crash(struct node *node);
void node_pause(struct node *node, uint32_t duration_ms);
/* Makes the node's core hang while its device keeps running. With SIM_NEVER, the core never recovers. */
void node_core_hang(struct node *node, uint64_t duration_ms);
/* Kills a real core, but not its machine. It restarts after `away_ms`, but no sooner than a token timeout. */
void node_core_kill(struct node *node, uint32_t away_ms);

/* Starts the device after a delay, and retries until the node has a ring. */
void node_device_start(struct node *node, uint32_t delay_ms);
void node_device_stop(struct node *node);                        /* SIGTERM */
void node_device_kill(struct node *node);                        /* SIGKILL */
void node_device_pause(struct node *node, uint32_t duration_ms); /* SIGSTOP ... SIGCONT */

/* Gives the node a new node list. */
void node_set_config(struct node *node, node_mask config);
void node_set_heuristics(struct node *node, enum wire_heuristics result);

/* Returns whether events for this node must wait. If so, sets *until_ms to the end of the wait. */
bool node_frozen(const struct node *node, uint64_t *until_ms);
bool node_device_frozen(const struct node *node, uint64_t *until_ms);

/* These functions pass notifications from votequorum, the voter and the network to the device. */
void node_on_nodelist(struct node *node); /* also tells the voter */
void node_device_on_nodelist(struct node *node, struct wire_ring_id ring, node_mask members);
void node_on_quorum(struct node *node);
void node_device_on_quorum(struct node *node, bool quorate);
void node_on_cast_done(struct node *node, uint64_t sequence);
void node_on_connected(struct conn *conn);
void node_on_secured(struct conn *conn);
void node_on_bytes(struct conn *conn, const uint8_t *bytes, size_t size);
void node_on_closed(struct conn *conn);

/* Call this when our agent has emitted AGENT_ACT_STOP. */
void node_on_device_stopped(struct node *node);
void node_set_without_arbiter(struct node *node, uint32_t seconds);

/*
 * Returns whether an event can be given to the device now. `who` must be the node, and `a` its device_epoch.
 * If that process is paused, the occurrence is rescheduled for when it resumes.
 */
bool node_deliverable(const struct occurrence *occurrence);
void node_give(struct node *node, struct device_event *event);

#endif
