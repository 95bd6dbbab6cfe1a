/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs whole nodes (core/stack) side by side in virtual time, on a network that a test can partition and
 * heal: datagrams arrive in order after 50 us, or never. A test starts nodes, lets time pass, connects
 * clients to them and reads what they received. The test allocates the struct stack_cluster, which owns the
 * nodes.
 */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_STACK_CLUSTER_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_STACK_CLUSTER_H

#include "core/stack/stack.h"

#define STACK_NODES_MAX 5
#define STACK_MESSAGES_MAX 4096

/* An answer or event that a node has sent to a client. */
struct stack_message {
    uint64_t conn;
    bool is_event;
    uint64_t at_ms;
    size_t size;
    uint8_t *bytes;
};

struct stack_flight;

struct stack_host {
    uint32_t id;
    struct config_host_loaded *loaded; /* NULL if the node is not running */
    struct stack *stack;
    struct stack_actions actions;
    uint64_t persisted_seq;
    uint64_t delay_end_us; /* when the delayed token is passed on; 0 if none is delayed */
    bool ready, left, died;
    uint32_t reloads; /* how often the stack has requested a reload */
    struct stack_message messages[STACK_MESSAGES_MAX];
    size_t message_count;
    char notes[65536];
};

struct stack_cluster {
    uint64_t now_us;
    uint64_t last_conn;
    bool blocked[STACK_NODES_MAX + 1][STACK_NODES_MAX + 1];
    /* An optional filter. It returns true to drop a datagram on a path that is not blocked. */
    bool (*loses)(uint32_t from, uint32_t to, const uint8_t *bytes, size_t size);
    struct stack_flight *first, *last;            /* the queue of datagrams in transit */
    struct stack_host hosts[STACK_NODES_MAX + 1]; /* indexed by node ID; [0] is unused */
};

void stack_cluster_init(struct stack_cluster *cluster);
void stack_cluster_fini(struct stack_cluster *cluster);

/*
 * Returns a corosync.conf for `count` udpu nodes at 10.4.0.N. `totem` and `quorum` are extra lines for those
 * sections. The text is valid until the next call.
 */
const char *stack_cluster_config(uint32_t count, const char *totem, const char *quorum);

/* Starts a node with this configuration. The node must not be running. */
void stack_cluster_start(struct stack_cluster *cluster, uint32_t id, const char *config);
void stack_cluster_kill(struct stack_cluster *cluster, uint32_t id);
/* Advances virtual time by `ms`, and handles all datagrams and timers that become due. */
void stack_cluster_run_ms(struct stack_cluster *cluster, uint64_t ms);
/* Advances time until the node is ready, and fails the test if that takes more than 20 s. */
void stack_cluster_run_until_ready(struct stack_cluster *cluster, uint32_t id);
/* Splits the network between the nodes in `mask` (bit 0 is node 1) and the others. A mask of 0 heals it. */
void stack_cluster_partition(struct stack_cluster *cluster, uint32_t mask);

/* Loads and checks a new configuration, and gives it to the node, as the daemon does for OUTBOX_RELOAD. */
void stack_cluster_reload(struct stack_cluster *cluster, uint32_t id, const char *config);

void stack_cluster_step(struct stack_cluster *cluster, uint32_t id, struct stack_event *event);
uint64_t stack_cluster_connect(struct stack_cluster *cluster, uint32_t id, enum service_id service);
uint64_t stack_cluster_connect_guest(struct stack_cluster *cluster, uint32_t id, enum service_id service);
void stack_cluster_disconnect(struct stack_cluster *cluster, uint32_t id, uint64_t conn);
/*
 * Sends node `id` a request of the type `request`, with this body. Returns the answer if it comes in the same
 * step, or else NULL.
 */
const struct stack_message *stack_cluster_request(struct stack_cluster *cluster, uint32_t id, uint64_t conn,
                                                  uint32_t request, const void *body, size_t body_size);
/* Like stack_cluster_request(), but returns the answer's error code, or 0 if there was no answer. */
uint32_t stack_cluster_ask(struct stack_cluster *cluster, uint32_t id, uint64_t conn, uint32_t request,
                           const void *body, size_t body_size);
/* Returns the latest event of type `event` that the client has received, or NULL. */
const struct stack_message *stack_cluster_event(const struct stack_cluster *cluster, uint32_t id,
                                                uint64_t conn, uint32_t event);
size_t stack_cluster_event_count(const struct stack_cluster *cluster, uint32_t id, uint64_t conn,
                                 uint32_t event);

uint32_t stack_message_u32(const struct stack_message *message, size_t offset);

#endif
