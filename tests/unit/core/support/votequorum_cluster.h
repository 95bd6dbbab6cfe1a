/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A cluster of votequorum state machines. A test decides which nodes form a ring, what clients ask and how
 * time passes, and reads each node's reports as text. All members of a ring receive messages in the same
 * order. As in Totem, a synchronisation delivers only the messages that were sent since it began, and earlier
 * ones follow afterwards. The test allocates the struct vq_cluster, which owns the machines.
 */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_VOTEQUORUM_CLUSTER_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_VOTEQUORUM_CLUSTER_H

#include "core/services/votequorum/wire.h"
#include "tests/unit/core/support/votequorum_request.h"

#define VQ_NODES_MAX 5
#define VQ_QUEUE_MAX 64
#define VQ_TEXT_SIZE 4096
#define VQ_CONN 100 /* the client of node i has the connection VQ_CONN + i */
#define VQ_NO_KEY UINT64_MAX

/* The answer to GET_INFO. */
struct vq_info {
    uint32_t node_id;
    uint32_t state; /* enum votequorum_node_state */
    uint32_t votes;
    uint32_t expected_votes;
    uint32_t highest_expected;
    uint32_t total_votes;
    uint32_t quorum;
    uint32_t flags; /* enum votequorum_info_flag */
    uint32_t device_votes;
    char device_name[VOTEQUORUM_NAME_SIZE];
};

struct vq_message {
    uint8_t bytes[VOTEQUORUM_MESSAGE_SIZE_MAX];
    size_t size;
    bool for_this_ring;
};

struct vq_queue {
    struct vq_message items[VQ_QUEUE_MAX];
    size_t count;
};

struct vq_node {
    struct votequorum *machine; /* NULL if the node is not running */
    struct quorum *quorum;
    struct cmap_store keys;
    struct cmap_changes changes;
    struct votequorum_config config;
    struct vq_queue queue; /* the messages that were sent outside a synchronisation */
    struct vq_queue sync_queue;
    uint32_t members; /* the members of this node's ring, as a mask */
    struct totem_ring_id ring_id;
    bool synchronising;
    bool has_passed;
    bool is_stuck;         /* the token is lost, so nothing is delivered */
    bool reported_quorate; /* what the quorum service last told its client */
    enum cs_error answer;  /* the answer to the latest request; 0 if none has come */
    struct vq_info info;
    uint32_t stored;
    /*
     * A log of what the node has reported, such as "REPORT 1 1.5 [1 2]; QUORUM 1 [1/1 2/2]; ANSWER 1; PASS;
     * ".
     */
    char text[VQ_TEXT_SIZE];
    char notes[VQ_TEXT_SIZE];
};

struct vq_cluster {
    uint32_t count;
    struct votequorum_config_node list[VQ_NODES_MAX];
    struct vq_node nodes[VQ_NODES_MAX + 1]; /* indexed by node ID; [0] is unused */
    enum totem_order order[VQ_NODES_MAX + 1];
    /*
     * If this is set, a ring change does not drop the queued messages that were meant only for the old ring.
     */
    bool keeps_stale;
    uint64_t now_ms;
    uint64_t ring_seq;
    struct outbox out; /* the outbox of the latest step */
};

/*
 * Sets up `count` stopped nodes, each with one vote and the default configuration. A test may change
 * cluster->nodes[i].config before it starts them.
 */
void vq_cluster_init(struct vq_cluster *cluster, uint32_t count);
void vq_cluster_fini(struct vq_cluster *cluster);

/* Starts and configures a stopped node, as the daemon would. The node has no ring yet. */
void vq_cluster_start(struct vq_cluster *cluster, uint32_t node);
void vq_cluster_kill(struct vq_cluster *cluster, uint32_t node);
/* Tells the members of the node's ring that it is shutting down cleanly, and then stops it. */
void vq_cluster_stop(struct vq_cluster *cluster, uint32_t node);
/* Starts all nodes in the mask. In every mask here, bit 0 stands for node 1. */
void vq_cluster_start_all(struct vq_cluster *cluster, uint32_t mask);

/*
 * Makes these nodes form a ring and synchronise, unless they wait for a device. Other nodes keep their ring.
 */
void vq_cluster_form(struct vq_cluster *cluster, uint32_t mask);
/* Stops the delivery of messages to these nodes, until they form a new ring. */
void vq_cluster_lose_token(struct vq_cluster *cluster, uint32_t mask);
/* Aborts the synchronisation of these nodes. */
void vq_cluster_abort(struct vq_cluster *cluster, uint32_t mask);
/*
 * Delivers all queued messages, and completes the synchronisations that are ready. Most functions here call
 * this function themselves.
 */
void vq_cluster_run(struct vq_cluster *cluster);
/* Advances the time, and wakes each node at its deadlines. */
void vq_cluster_advance(struct vq_cluster *cluster, uint64_t ms);

/* Makes one node apply cluster->nodes[node].config again. */
void vq_cluster_reload(struct vq_cluster *cluster, uint32_t node);
void vq_cluster_event(struct vq_cluster *cluster, uint32_t node, enum service_event_type type);
void vq_cluster_cancel_wait(struct vq_cluster *cluster, uint32_t node);
/* Makes the node tell the others that it is about to leave. */
void vq_cluster_shutdown(struct vq_cluster *cluster, uint32_t node);
/* Sends a request from the node's client. Returns the answer's error code, or 0 if none has come yet. */
enum cs_error vq_cluster_ask(struct vq_cluster *cluster, uint32_t node, const struct vq_request *request);
/* Sends a poll from the device "D", for the node's current ring. */
enum cs_error vq_cluster_poll(struct vq_cluster *cluster, uint32_t node, bool vote);

/* Sends REGISTER, UNREGISTER or MASTER_WINS for the device "D". Only MASTER_WINS uses `value`. */
enum cs_error vq_cluster_device(struct vq_cluster *cluster, uint32_t node, enum votequorum_request_type type,
                                uint32_t value);
const struct vq_info *vq_cluster_info(struct vq_cluster *cluster, uint32_t node, uint32_t about);
/* Returns the value of a numeric cmap key on the node, or VQ_NO_KEY if it is not set. */
uint64_t vq_cluster_key(const struct vq_cluster *cluster, uint32_t node, const char *name);

/* Returns the mask of the running nodes that are quorate. */
uint32_t vq_cluster_quorate(const struct vq_cluster *cluster);
/* Returns and clears the node's log of reports (vq_node.text). */
const char *vq_cluster_told(struct vq_cluster *cluster, uint32_t node);

#endif
