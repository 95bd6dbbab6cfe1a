/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport's view of the other nodes and their links, as a plain table. The transport fills it in. The
 * services read it to answer cfg requests (docs/spec/corosync-ipc.md sections 9.1 and 9.9) and for
 * statistics.
 */
#ifndef QUORATE_CORE_SERVICES_LINK_STATUS_H
#define QUORATE_CORE_SERVICES_LINK_STATUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LINK_STATUS_LINKS 8
#define LINK_STATUS_ADDRESS_SIZE 256

struct link_status {
    bool exists; /* this link to the node is configured */
    bool enabled;
    bool connected;
    bool dynconnected;
    uint32_t mtu;
    char source[LINK_STATUS_ADDRESS_SIZE]; /* the local address in numeric form */
    char destination[LINK_STATUS_ADDRESS_SIZE];
};

struct node_link_status {
    uint32_t node_id;
    bool reachable;
    bool remote;
    bool external;
    uint8_t onwire_min, onwire_max, onwire_version; /* knet's protocol versions; 0 if unknown */
    struct link_status links[LINK_STATUS_LINKS];
};

struct link_status_table {
    const struct node_link_status *nodes; /* ascending by id, this node among them */
    size_t count;
};

#endif
