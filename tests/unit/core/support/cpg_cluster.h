/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A cluster of CPG services on a bus that delivers in order, for the tests of core/services/cpg/cpg.h. It
 * stands in for the stack, the ring and the clients. Each message to a client becomes a line of text:
 *
 *   answer 0: 1                      an answer, with its ID and error code
 *   change: 1:10 2:20 left 3:30/3    the members as NODE:PID, and who has left or joined for which reason
 *   mcast 1:10 hello                 a message, with its sender
 *   piece 1:10 1 4/8 abcd            a fragment, with its type, its size and the size of the whole message
 *   ring 1: 1 2                      a ring, with its representative and members
 *
 * Events are checked against the layouts of docs/spec/corosync-ipc.md section 4, unused bytes included.
 */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_CPG_CLUSTER_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_CPG_CLUSTER_H

#include <stdbool.h>

#include "common/base/buf.h"
#include "core/services/cpg/cpg.h"
#include "tests/unit/support/unit.h"

#define CLUSTER_NODES_MAX 5
#define CLUSTER_CLIENTS_MAX 1024

struct cluster_client {
    uint64_t conn; /* 0 if this client is not connected */
    uint32_t pid;
    struct q_buf text; /* the lines received since the last cluster_said() */
};

struct cluster_message {
    uint32_t sender;
    bool for_this_ring;
    uint8_t *bytes;
    size_t size;
};

struct cluster_node {
    uint32_t id;
    struct cpg *cpg; /* NULL if the node is down */
    uint32_t ring;   /* nodes with the same number receive each other's messages */
    uint32_t seq;    /* the ring's sequence number */
    bool syncing;
    bool done;                     /* the service has finished SERVICE_EV_SYNC_PROCESS */
    struct cluster_message *queue; /* the messages that wait to be sent */
    size_t queue_count, queue_capacity;
    struct cluster_client clients[CLUSTER_CLIENTS_MAX];
    struct q_buf notes, tasks; /* the service's log notes and tasks, one per line */
};

struct cluster {
    struct cluster_node nodes[CLUSTER_NODES_MAX + 1]; /* indexed by node ID; [0] is unused */
    struct outbox out;
    uint64_t now_ms;
    uint64_t next_conn;
    uint32_t next_ring;
    bool unchecked; /* skips the cpg_check() after each step */
    /* The byte order that deliveries claim to have. A test that changes it must build its own messages. */
    enum totem_order order;
};

struct cluster *cluster_new(void);
void cluster_free(struct cluster *cluster);

/* Starts a node that is alone on the bus. Its CPG service has not been told of any ring yet. */
void cluster_start(struct cluster *cluster, uint32_t node);

/* Stops a node, and drops all its clients. */
void cluster_stop(struct cluster *cluster, uint32_t node);

/*
 * The first four functions each run one step of a ring change, and cluster_ring() runs a whole change.
 * `members` is a list of node IDs that ends with 0. The test itself plays members that have not been started,
 * and they always count as new. cluster_init_ring() also accepts IDs above CLUSTER_NODES_MAX for them.
 */
void cluster_init_ring(struct cluster *cluster, const uint32_t *members);
void cluster_process(struct cluster *cluster, const uint32_t *members);
void cluster_activate(struct cluster *cluster, const uint32_t *members);
void cluster_abort(struct cluster *cluster, const uint32_t *members);
void cluster_ring(struct cluster *cluster, const uint32_t *members);
#define RING(cluster, ...) cluster_ring(cluster, (const uint32_t[]){__VA_ARGS__, 0})

/* Delivers all queued messages, except ordinary messages of a node that is still synchronising. */
void cluster_deliver(struct cluster *cluster);
/* Delivers a message from `sender` directly to one node, regardless of rings and queues. */
void cluster_deliver_raw(struct cluster *cluster, uint32_t node, uint32_t sender, const uint8_t *bytes,
                         size_t size);

/* Clients are numbered from 0 on each node. */
struct cluster_client *cluster_connect(struct cluster *cluster, uint32_t node, uint32_t client, uint32_t pid);
void cluster_gone(struct cluster *cluster, uint32_t node, uint32_t client);
void cluster_request(struct cluster *cluster, uint32_t node, uint32_t client, const uint8_t *bytes,
                     size_t size);

void cluster_ask_join(struct cluster *cluster, uint32_t node, uint32_t client, const char *group,
                      uint32_t flags);
void cluster_ask_leave(struct cluster *cluster, uint32_t node, uint32_t client);
void cluster_ask_header(struct cluster *cluster, uint32_t node, uint32_t client, uint32_t id);
void cluster_ask_handle(struct cluster *cluster, uint32_t node, uint32_t client, uint32_t id,
                        uint64_t handle);
void cluster_ask_iteration(struct cluster *cluster, uint32_t node, uint32_t client, uint32_t type,
                           const char *group);
void cluster_ask_members(struct cluster *cluster, uint32_t node, uint32_t client, const char *group);
void cluster_mcast(struct cluster *cluster, uint32_t node, uint32_t client, const char *text);
void cluster_fragment(struct cluster *cluster, uint32_t node, uint32_t client, uint32_t type, uint32_t whole,
                      const char *text);
/* Connects a client, joins the group, delivers the messages, and then discards what all clients received. */
void cluster_join(struct cluster *cluster, uint32_t node, uint32_t client, uint32_t pid, const char *group);

/*
 * Returns the lines that the client has received since the last call. They are valid until it receives more.
 */
const char *cluster_said(struct cluster *cluster, uint32_t node, uint32_t client);
#define SAID(cluster, node, client, text) assert_string_equal(cluster_said(cluster, node, client), text)
const char *cluster_notes(struct cluster *cluster, uint32_t node);
const char *cluster_tasks(struct cluster *cluster, uint32_t node);
/* Discards the lines that all clients have received. */
void cluster_hush(struct cluster *cluster);

#endif
