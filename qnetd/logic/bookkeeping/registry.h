/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Creates, finds and frees the clusters and their members. The registry owns them all. Questions that change
 * nothing are in cluster.h.
 */
#ifndef QUORATE_QNETD_LOGIC_BOOKKEEPING_REGISTRY_H
#define QUORATE_QNETD_LOGIC_BOOKKEEPING_REGISTRY_H

#include "qnetd/logic/state.h"

/* Returns the cluster of this name, even if it is idle, or NULL. */
struct cluster *registry_find(const struct arbiter *a, struct wire_bytes name);

/* Returns the cluster with this ID, even if it is idle, or NULL. */
struct cluster *registry_find_id(const struct arbiter *a, uint64_t id);

/* Adds a cluster without members. The name is copied, and must not be in the registry yet. */
struct cluster *registry_add(struct arbiter *a, struct wire_bytes name);

/* Returns whether the cluster stays in memory while it is idle. */
bool registry_keeps(const struct arbiter *a, const struct cluster *cluster);

/* If the cluster is idle, removes its grant record, and frees it unless registry_keeps() it. */
void registry_collect(struct arbiter *a, struct cluster *cluster);

/* Frees all clusters, and leaves their records as they are. */
void registry_free_all(struct arbiter *a);

/* Returns the member of that id, and adds it if there is none. */
struct member *cluster_add_member(struct cluster *cluster, uint32_t node_id);

/* Frees the member. The caller keeps connected_count and expiring_count up to date. */
void cluster_remove_member(struct cluster *cluster, struct member *member);

/* Forgets what was reported and what was sent on a former connection; the grant stays. */
void member_forget_connection(struct member *member);

/* Returns a number for an agreement or an extended lease: unique, but not secret, and never 0 or small. */
uint64_t cluster_new_number(const struct arbiter *a, struct cluster *cluster);

#endif
