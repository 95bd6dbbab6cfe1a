/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to the cpg service: shared by cpg.c (connections and the step), group.c (the table of members),
 * client.c (requests), iteration.c, event.c (events for clients), delivered.c (messages from nodes), sync.c
 * and check.c.
 */
#ifndef QUORATE_CORE_SERVICES_CPG_MACHINE_H
#define QUORATE_CORE_SERVICES_CPG_MACHINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/log_budget.h"
#include "common/base/node_set.h"
#include "core/cmap/name_tree.h"
#include "core/services/cpg/cpg.h"
#include "core/services/cpg/wire.h"

struct cpg_iteration;

enum cpg_conn_state { CPG_UNJOINED, CPG_JOINING, CPG_JOINED, CPG_LEAVING };

/*
 * Tracks the fragments of a message from a local client or a member. Upstream's libcpg reassembles fragments
 * without any checks, so we must not pass on fragments that do not fit together.
 */
struct cpg_pieces {
    bool open;
    uint32_t whole_size;
    uint32_t done_size;
};

struct cpg_conn {
    uint64_t id;
    enum cpg_conn_state state;
    /* The client has disconnected. The struct is kept until the ring has delivered its LEAVE. */
    bool gone;
    /* The client has called cpg_finalize(), and gets no more events. */
    bool silent;
    /* The client wants to be told the ring's membership after the first change of its group. */
    bool wants_ring;
    /* The group's membership has changed since the client sent the first fragment of its current message. */
    bool interrupted;
    struct cpg_pieces sent;
    uint64_t joined_at;      /* cpg->sequence when the join was delivered */
    uint32_t pid;            /* as given by the client when it joined */
    struct cpg_group *group; /* NULL in CPG_UNJOINED */
    TAILQ_ENTRY(cpg_conn) in_group;
    struct cpg_iteration *iterations;
    uint32_t iteration_count;
};

struct cpg_member {
    uint32_t node_id;
    uint32_t pid;
    bool reported; /* its node has listed this member in the current synchronisation */
    bool fresh;    /* added by this synchronisation */
    struct cpg_pieces received;
    uint64_t first_at; /* cpg->sequence at the first fragment of the member's current message */
};

#define CPG_KEY_SIZE (2 * CPG_NAME_MAX + 1)

/* A process group. It exists while it has members, or connections that want to join. */
struct cpg_group {
    struct name_node node;      /* the entry in cpg->groups, under `key` */
    struct cpg_member *members; /* ascending by node and process */
    size_t member_count, member_capacity;
    TAILQ_HEAD(, cpg_conn) conns; /* the local connections, in the order of their joins */
    uint8_t name[CPG_NAME_SIZE];  /* in the messages' format, in this host's byte order */
    char key[CPG_KEY_SIZE];
};

/* A node of the last membership that was activated. */
struct cpg_node {
    uint32_t id;
    uint32_t member_count;
};

/* The join list that a node has sent in this synchronisation. */
struct cpg_report {
    uint32_t node_id;
    uint8_t *bytes; /* a copy of the CPG_JOIN_LIST message */
    size_t size;
    enum totem_order order;
};

struct cpg_address {
    uint32_t node_id;
    uint32_t pid;
    enum cpg_reason reason;
};

struct cpg_sync {
    bool running; /* between INIT and ACTIVATE or ABORT */
    struct totem_ring_id ring_id;
    struct node_set members;
    /* The nodes in cpg->nodes that have been in every ring since that membership was activated. */
    struct node_set carried;
    struct cpg_report *reports; /* ascending by node */
    size_t report_count, report_capacity;
};

/*
 * At most one warning about peers and one about clients is logged in this interval. The rest are only
 * counted.
 */
#define CPG_COMPLAINT_MS 10000

struct cpg {
    uint32_t node_id;
    struct cpg_conn **conns; /* the connected clients, ascending by ID */
    size_t conn_count, conn_capacity;
    /* The number of connections that are not CPG_UNJOINED, including disconnected clients. */
    size_t local_count;
    struct name_tree groups;
    struct cpg_node *nodes; /* ascending by ID */
    size_t node_count;
    struct totem_ring_id ring_id; /* the ring whose members are `nodes` */
    struct cpg_sync sync;
    uint64_t sequence; /* a counter that orders joins and first fragments */
    uint64_t next_iteration;
    size_t iteration_bytes;
    struct log_budget peers, clients;
    struct cpg_address *list; /* scratch: added or removed members */
    size_t list_count, list_capacity;
    /* These are valid only during a step. */
    uint64_t now_ms;
    struct outbox *out;
};

/* ---- cpg.c --------------------------------------------------------------------------------------------- */

/* Resets a connection to CPG_UNJOINED, or frees it if the client has disconnected. */
void cpg_conn_unjoin(struct cpg *cpg, struct cpg_conn *conn);
void cpg_complain(struct cpg *cpg, struct log_budget *complaints, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- group.c --------------------------------------------------------------------------------------- */

struct cpg_node *cpg_node_find(struct cpg *cpg, uint32_t node_id);

struct cpg_name cpg_group_name(const struct cpg_group *group);
struct cpg_group *cpg_group_find(const struct cpg *cpg, struct cpg_name name);
/* Finds or creates a group. Returns NULL if memory runs out. */
struct cpg_group *cpg_group_get(struct cpg *cpg, struct cpg_name name);
/* Returns the next group in byte order of the names, or NULL at the end. Pass NULL for the first group. */
struct cpg_group *cpg_group_after(const struct cpg *cpg, const struct cpg_group *group);
/* Frees the group if it is empty. */
void cpg_group_tidy(struct cpg *cpg, struct cpg_group *group);

struct cpg_conn *cpg_group_conn(const struct cpg_group *group, uint32_t pid);

/* Returns the index of the first member at or after (node_id, pid), or member_count if there is none. */
size_t cpg_member_from(const struct cpg_group *group, uint32_t node_id, uint32_t pid);
struct cpg_member *cpg_member_find(const struct cpg_group *group, uint32_t node_id, uint32_t pid);
bool cpg_group_has_node(const struct cpg_group *group, uint32_t node_id);
/* Adds a member, which must not exist yet. */
struct cpg_member *cpg_member_add(struct cpg *cpg, struct cpg_group *group, uint32_t node_id, uint32_t pid);
void cpg_member_remove(struct cpg *cpg, struct cpg_group *group, size_t index);

/* ---- client.c, iteration.c ---- */

void cpg_on_request(struct cpg *cpg, struct cpg_conn *conn, const uint8_t *bytes, size_t size);
/* Tells all nodes that a local member leaves its group. */
void cpg_send_leave(struct cpg *cpg, const struct cpg_conn *conn, enum cpg_reason reason);

void cpg_iteration_start(struct cpg *cpg, struct cpg_conn *conn, const uint8_t *bytes);
void cpg_iteration_next(struct cpg *cpg, struct cpg_conn *conn, uint64_t handle);
void cpg_iteration_finish(struct cpg *cpg, struct cpg_conn *conn, uint64_t handle);
void cpg_iterations_free(struct cpg *cpg, struct cpg_conn *conn);

/* ---- event.c --------------------------------------------------------------------------------------- */

/* Tells the group's clients that the members in cpg->list have joined or left, and empties that list. */
void cpg_tell_change(struct cpg *cpg, struct cpg_group *group, bool joined);
void cpg_tell_ring(struct cpg *cpg);
void cpg_tell_mcast(struct cpg *cpg, const struct cpg_group *group, uint32_t sender,
                    const struct cpg_message *message);
/*
 * Passes a fragment to the group's clients, except those that joined after `first_at`, when the message's
 * first fragment arrived.
 */
void cpg_tell_fragment(struct cpg *cpg, const struct cpg_group *group, uint32_t sender,
                       const struct cpg_message *message, uint64_t first_at);

/* ---- delivered.c, sync.c ----------------------------------------------------------------------- */

void cpg_on_delivered(struct cpg *cpg, const struct service_event *event);

void cpg_on_sync_init(struct cpg *cpg, const struct service_event *event);
void cpg_on_sync_process(struct cpg *cpg);
void cpg_on_sync_activate(struct cpg *cpg);
void cpg_on_sync_abort(struct cpg *cpg);
void cpg_on_join_list(struct cpg *cpg, uint32_t sender, const uint8_t *bytes, size_t size,
                      enum totem_order order);
void cpg_sync_fini(struct cpg *cpg);

/* ---- shared helpers ---- */

/* Accounts for one more fragment. Returns false if it does not fit the fragments before it. */
bool cpg_pieces_take(struct cpg_pieces *pieces, enum cpg_fragment type, uint32_t whole_size, uint32_t size);
/* Appends to cpg->list. */
void cpg_list_add(struct cpg *cpg, uint32_t node_id, uint32_t pid, enum cpg_reason reason);

#endif
