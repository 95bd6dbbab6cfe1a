/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the node list from the keys nodelist.node.POSITION.NAME (docs/spec/qdevice-daemon.md section 5.2).
 * Pure.
 */
#ifndef QUORATE_QDEVICE_LOGIC_CONFIG_NODE_KEYS_H
#define QUORATE_QDEVICE_LOGIC_CONFIG_NODE_KEYS_H

#include "common/base/err.h"
#include "common/wire/wire.h"
#include "qdevice/logic/config/keys.h"

/*
 * Lists all configured nodes in order of appearance, without duplicate IDs. The caller owns the array.
 * Returns Q_ERR_INVALID, with the reason in `why`, if there are no nodes or a node has no ID. May also fail
 * with Q_ERR_NO_MEMORY.
 */
enum q_err node_keys_parse(const struct keys *keys, struct wire_node_info **nodes, uint32_t *count,
                           struct q_failure *why);

/*
 * Returns a node's name, or its first address if it has no name. The result points into `keys`. It is "" if
 * there is no such node.
 */
const char *node_keys_name(const struct keys *keys, uint32_t id);

/* A node whose quorum_votes is not 1. */
struct node_votes {
    uint32_t node_id;
    const char *name; /* points into the keys; NULL if the node has no name */
    uint64_t votes;
};

/* Finds the first node whose quorum_votes is not 1. Returns false if there is none. */
bool node_keys_find_unequal_votes(const struct keys *keys, struct node_votes *found);

#endif
