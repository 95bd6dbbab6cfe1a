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

/* The limit on remembered clusters that have shown no certificate, since anybody can invent such clusters. */
#define ROSTER_UNVERIFIED_MAX 32
#define ROSTER_ADDRESS_SIZE 64

struct roster_node {
    struct roster_node *next; /* the list is sorted by ID */
    struct roster_cluster *cluster;
    uint32_t id;
    /* The node's open connections. There can be two for a moment, while one replaces the other. */
    uint32_t connections;
    /* The node is in the cluster's node list. Other nodes are dropped when they leave. */
    bool is_configured;
    /* The cluster's file says that the node is not connected. */
    bool is_saved_as_gone;
    /* The node has not returned since the arbiter restarted. last_seen_s holds the time of that restart. */
    bool is_before_restart;
    /* The node's device has announced a clean shutdown. */
    bool was_stopped;
    /* The node's device has announced that the cluster no longer uses this arbiter. */
    bool is_leaving;
    /* When a disconnected node was last heard, in seconds since 1970. 0 if it never was. */
    int64_t last_seen_s;
    int64_t certificate_expires_s;     /* 0 if the node has shown no certificate */
    char *name;                        /* printable; NULL: not known */
    char address[ROSTER_ADDRESS_SIZE]; /* without the port; "": never connected */

    /* These two come from the node's certificate, and are not saved across a restart. */
    char *certified; /* the node's name in the certificate; NULL: none */
    struct cluster_identity identity;
};

struct roster_cluster {
    /* When to write the cluster's file. This must be the first field: heap entries are cast to clusters. */
    struct deadline save;
    TAILQ_ENTRY(roster_cluster) all;
    TAILQ_ENTRY(roster_cluster) absent; /* link in roster.absent, while `connections` is 0 */
    struct wire_bytes name;
    struct roster_node *nodes;
    uint32_t connections;
    /* The cluster is remembered. Otherwise it has no file, and is dropped with its last connection. */
    bool is_kept;
    /* A node has shown a certificate for the cluster. */
    bool is_verified;
    /* No node of the cluster is connected, either here or to another arbiter of the group. */
    bool is_vanished;
    /* In a group, while no node is connected: when to ask etcd next who serves the cluster. */
    uint64_t ask_ms;
    bool has_file;   /* the cluster's file exists, or may exist */
    uint64_t digest; /* a hash of the file's contents; 0 if unknown */
    struct rate_limit writes;
};

struct roster {
    struct durable_dir *durable;           /* borrowed; NULL: nothing is stored */
    bool is_shared;                        /* this arbiter belongs to an etcd group */
    void *by_name;                         /* the clusters, in a tsearch(3) tree */
    TAILQ_HEAD(, roster_cluster) clusters; /* in order of appearance */
    TAILQ_HEAD(, roster_cluster) absent;
    size_t count;
    uint32_t unverified_count; /* remembered clusters that have shown no certificate */
    struct deadline_heap saves;
    uint64_t returned_ms; /* after a restart, nodes are expected back until then */
    uint32_t writes_in_flight;
    struct roster_cluster *writing; /* the cluster whose file is being written, or NULL */
};

/* What is known about a node whose INIT has been accepted. roster_join() copies the strings. */
struct roster_arrival {
    struct wire_bytes cluster_name;
    uint32_t node_id;
    const char *name; /* printable; NULL or "": not known */
    const char *peer; /* address and port */
    bool is_verified;
    int64_t certificate_expires_s;
    const char *certified; /* the node's name in its certificate; may be NULL */
    struct cluster_identity identity;
};

void roster_init(struct roster *roster, struct durable_dir *durable, bool is_shared);

/* Reads the files, before any client connects. This blocks on the disk. */
void roster_restore(struct roster *roster);

/* Queues the writes that are due, and frees everything. Also allowed on a zeroed struct. */
void roster_fini(struct roster *roster);

/*
 * Records a connected node. The result is valid until it is passed to roster_leave(). It is NULL if memory
 * runs out.
 */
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
 * Returns the next cluster to ask etcd about, or NULL. In a group, a cluster without connections may have
 * moved to another arbiter.
 */
const struct roster_cluster *roster_next_to_ask(struct roster *roster);

/* Takes etcd's answer: forgets the cluster if another arbiter serves it, and else marks it as vanished. */
void roster_on_answer(struct roster *roster, struct wire_bytes name, bool is_served_elsewhere);

#endif
