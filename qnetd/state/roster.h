/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The clusters that use this arbiter, and their nodes: names, addresses, and when each was last seen. The
 * voting logic drops a cluster when its last vote has ended. The roster keeps it, also across restarts,
 * until the administrator runs leave or forget, so that a cluster that has vanished is noticed. The roster is
 * for status only: no vote depends on it, and it never changes the logic.
 *
 * Each cluster has a small file in the durable directory. The file says of each node either when it left,
 * or that it is connected, so nothing is written while nothing changes. A node that was connected when the
 * arbiter stopped was last seen "before the restart".
 *
 * If memory runs out, a node is not listed, or not remembered.
 */
#ifndef QUORATE_QNETD_STATE_ROSTER_H
#define QUORATE_QNETD_STATE_ROSTER_H

#include <sys/queue.h>

#include "common/base/deadline_heap.h"
#include "common/base/rate_limit.h"
#include "qnetd/logic/arbiter.h"
#include "qnetd/state/durable_dir.h"

/* Anybody can invent clusters where no certificate is required, so only this many of them are remembered. */
#define ROSTER_UNVERIFIED_MAX 32
#define ROSTER_ADDRESS_SIZE 64

struct roster_node {
    struct roster_node *next; /* ascending by ID */
    struct roster_cluster *cluster;
    uint32_t id;
    uint32_t connections;   /* 2 for a moment, while a connection replaces another */
    bool is_configured;     /* a node list of the cluster names it; others are dropped when they leave */
    bool is_saved_as_gone;  /* its file has a time at which it left */
    bool is_before_restart; /* last_seen_s is only the start of an arbiter to which it has not returned */
    bool was_stopped;       /* its device has announced a clean shutdown, */
    bool is_leaving;        /* because the cluster no longer uses this arbiter */
    int64_t last_seen_s;    /* while it is not connected; seconds since 1970; 0: never */
    int64_t certificate_expires_s;     /* 0: it has shown none */
    char *name;                        /* printable; NULL: not known */
    char address[ROSTER_ADDRESS_SIZE]; /* without the port; "": never connected */

    /* From the certificate that it has shown since the arbiter's start. */
    char *certified; /* the node's name in the certificate; NULL: none */
    struct cluster_identity identity;
};

struct roster_cluster {
    struct deadline save; /* when its file is to be written; first, so that the heap leads back here */
    TAILQ_ENTRY(roster_cluster) all;
    TAILQ_ENTRY(roster_cluster) absent; /* while connections is 0 */
    struct wire_bytes name;
    struct roster_node *nodes;
    uint32_t connections;
    bool is_kept;     /* false: it is dropped with its last connection, and has no file */
    bool is_verified; /* a node has shown a certificate for it */
    bool is_vanished; /* it has no connection, neither here nor to another arbiter of the group */
    uint64_t ask_ms;  /* in a group, while it is absent: from when to ask who serves it */
    bool has_file;    /* or may have one */
    uint64_t digest;  /* of its file; 0: not known */
    struct rate_limit writes;
};

struct roster {
    struct durable_dir *durable;           /* borrowed; NULL: nothing is stored */
    bool is_shared;                        /* one of several arbiters */
    void *by_name;                         /* tsearch(3) */
    TAILQ_HEAD(, roster_cluster) clusters; /* in order of appearance */
    TAILQ_HEAD(, roster_cluster) absent;
    size_t count;
    uint32_t unverified_count; /* of those that are kept */
    struct deadline_heap saves;
    uint64_t returned_ms; /* after a restart, nodes are expected back until then */
    uint32_t writes_in_flight;
    struct roster_cluster *writing; /* NULL: none, or it has been dropped since */
};

/* What is known about a node whose INIT has been accepted. All is copied. */
struct roster_arrival {
    struct wire_bytes cluster_name;
    uint32_t node_id;
    const char *name; /* printable; NULL or "": not known */
    const char *peer; /* address and port */
    bool is_verified;
    int64_t certificate_expires_s;
    const char *certified; /* may be NULL */
    struct cluster_identity identity;
};

void roster_init(struct roster *roster, struct durable_dir *durable, bool is_shared);

/* Reads the files, before any client connects. Blocks. */
void roster_restore(struct roster *roster);

/* Queues the writes that are due, and frees everything. Also allowed on a zeroed struct. */
void roster_fini(struct roster *roster);

/* Records a connected node. The result, NULL without memory, is valid until roster_leave() gets it. */
struct roster_node *roster_join(struct roster *roster, const struct roster_arrival *arrival);
void roster_leave(struct roster *roster, const struct arbiter *arbiter, struct roster_node *node,
                  int64_t last_seen_s);

/* Updates the cluster's nodes. Call it when one of them has sent its list of configured nodes. */
void roster_configure(struct roster *roster, const struct arbiter *arbiter, struct roster_cluster *cluster);

/* Starts a write that has become due. Call it every second. */
void roster_tick(struct roster *roster);

/* Returns the cluster of that name, or NULL. */
struct roster_cluster *roster_find(const struct roster *roster, struct wire_bytes name);

/* Drops a cluster that has no connections, and removes its file in the background. */
void roster_forget(struct roster *roster, struct roster_cluster *cluster);

/* Returns the node that was seen last, in a cluster without connections. */
const struct roster_node *roster_last_seen(const struct roster_cluster *cluster);

/*
 * Returns the next cluster to ask etcd about, in turn, or NULL. In a group, a cluster without connections may
 * have moved. If another arbiter serves it, that one remembers it from then on, and this one forgets it.
 * Otherwise it has vanished.
 */
const struct roster_cluster *roster_next_to_ask(struct roster *roster);
void roster_on_answer(struct roster *roster, struct wire_bytes name, bool is_served_elsewhere);

#endif
