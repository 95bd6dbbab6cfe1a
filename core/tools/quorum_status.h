/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads and prints what corosync-quorumtool shows: the quorum, votes and members as this node sees them. It
 * uses the client libraries, and so works with our core and upstream's. The output is text
 * (docs/spec/votequorum.md section 9) or JSON (docs/reference/json.md).
 */
#ifndef QUORATE_CORE_TOOLS_QUORUM_STATUS_H
#define QUORATE_CORE_TOOLS_QUORUM_STATUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/quorum.h>
#include <corosync/votequorum.h>
#include <jansson.h>

struct quorum_connection {
    cmap_handle_t cmap;
    corosync_cfg_handle_t cfg;
    quorum_handle_t quorum;
    votequorum_handle_t votes;
    char *provider;
    uint32_t own_id;
};

struct quorum_member {
    uint32_t node_id;
    struct votequorum_info info;
    char name[4096];
};

struct quorum_status {
    bool known; /* a quorum notification has arrived */
    bool quorate;
    struct quorum_ring_id ring_id;
    struct votequorum_info own;
    struct quorum_member *members;
    size_t member_count;
};

enum quorum_order { QUORUM_AS_THEY_COME, QUORUM_BY_NAME, QUORUM_BY_ID };

/* How members are shown. */
struct quorum_view {
    int order;        /* enum quorum_order */
    bool hexadecimal; /* print node IDs in hexadecimal */
    bool numeric;     /* print addresses instead of names */
    bool all_links;   /* the names or addresses of all links */
    bool device;      /* show the Qdevice column even if there is no device */
};

/*
 * Connects to the core's services; there is no call to disconnect. If no core answers, or it has no quorum
 * provider, prints the reason and returns false.
 */
bool quorum_connect(struct quorum_connection *connection);

/*
 * Waits for the core's next quorum notification, and then reads the votes and names. The first notification
 * comes at once after quorum_trackstart() with CS_TRACK_CURRENT. On failure, prints the reason and returns
 * false.
 */
bool quorum_status_read(struct quorum_connection *connection, const struct quorum_view *view,
                        struct quorum_status *status);

void quorum_status_print(const struct quorum_connection *connection, const struct quorum_view *view,
                         const struct quorum_status *status);
void quorum_members_print(const struct quorum_connection *connection, const struct quorum_view *view,
                          const struct quorum_status *status);
json_t *quorum_status_json(const struct quorum_connection *connection, const struct quorum_status *status);

#endif
