/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looks up a node's configured name and its addresses for the tools, through the caller's cmap and cfg
 * handles. It keeps no state.
 */
#ifndef QUORATE_CORE_TOOLS_NODES_H
#define QUORATE_CORE_TOOLS_NODES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <corosync/cfg.h>
#include <corosync/cmap.h>

#define NODE_LINKS_MAX 8
#define NODE_ADDRESS_SIZE 1025 /* for a numeric address or a host name */

struct node_addresses {
    size_t count;
    char text[NODE_LINKS_MAX][NODE_ADDRESS_SIZE];
};

/* Gets a node's address on each link, resolved to a name unless `numeric`. Returns libcfg's result. */
cs_error_t node_addresses_get(corosync_cfg_handle_t cfg, uint32_t node_id, bool numeric,
                              struct node_addresses *addresses);

/* Gets a node's name from the node list. Returns false if it has none. */
bool node_name_get(cmap_handle_t cmap, uint32_t node_id, char *name, size_t size);

#endif
