/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to votequorum.h: shared by votequorum.c (step, configuration, synchronisation, clock), count.c
 * (the table of nodes and their votes), shrink.c (removed nodes), grow.c (new nodes), delivered.c (messages),
 * device.c (the quorum device), client.c (requests and trackers) and output.c (messages, events and keys).
 *
 * The machine owns everything it points to, except its surroundings and `out`, which belongs to the current
 * call.
 *
 * votequorum_check asserts these invariants:
 *   - Nodes are sorted by ID, without duplicates, and this node is among them as a member.
 *   - This node's QUORATE and WAITING flags match its state.
 *   - A device that votes is alive, one that is alive is registered, and one that is registered has a name.
 */
#ifndef QUORATE_CORE_SERVICES_VOTEQUORUM_MACHINE_H
#define QUORATE_CORE_SERVICES_VOTEQUORUM_MACHINE_H

#include "core/services/votequorum/rules.h"
#include "core/services/votequorum/votequorum.h"
#include "core/services/votequorum/wire.h"

#define VOTEQUORUM_DEVICE_FLAGS                                                                              \
    (VOTEQUORUM_FLAG_DEVICE_REGISTERED | VOTEQUORUM_FLAG_DEVICE_ALIVE | VOTEQUORUM_FLAG_DEVICE_CAST_VOTE |   \
     VOTEQUORUM_FLAG_DEVICE_MASTER_WINS)

/* Every node ever heard of. */
struct votequorum_node {
    uint32_t node_id;
    enum votequorum_node_state state;
    uint32_t votes;
    uint32_t expected_votes;
    uint32_t flags;
    bool has_ended; /* it announced a clean stop, and has not been in another ring since */
};

struct votequorum_tracker {
    uint64_t conn;
    uint64_t context;
};

struct votequorum {
    enum totem_order order;
    struct votequorum_surroundings surroundings;
    struct votequorum_settings settings;
    bool configured;

    /* Nodes. */
    uint32_t own_id;
    struct votequorum_node *nodes;
    size_t node_count;
    size_t node_capacity, voter_capacity;
    struct votequorum_voter *voters; /* room for all nodes */
    uint32_t device_votes;
    uint32_t device_votes_sender; /* the node that last reported that number; 0: none */
    uint32_t quorum;
    bool waiting;
    uint32_t expected_votes_barrier;
    uint32_t tracking_barrier;
    uint32_t lowest_node_id; /* 0: never quorate by votes yet */
    uint32_t highest_node_id;
    struct node_set quorate_with;
    struct node_set stayed; /* struct votequorum_view */

    /* The node list (shrink.c). */
    struct votequorum_config_node *node_list;
    size_t node_list_count;
    struct node_set listed;
    struct node_set informed; /* listed nodes that have read the list too */
    /* expected votes before nodes were taken out of the list that may still run; 0: there are none */
    uint32_t former_votes;
    struct node_set counted; /* members since the expected votes were last lowered (grow.c) */

    /* The ring. */
    struct totem_ring_id ring_id;
    struct node_set members;
    struct node_set previous; /* of the last ring whose synchronisation was completed */
    struct node_set settled;  /* of this one, once it is completed; else as previous */
    bool ring_is_gone;
    bool synchronising;
    bool is_suspended;      /* votequorum_suspend() */
    bool pass_is_due;       /* PROCESS has not been answered yet */
    uint64_t window_end_ms; /* last_man_standing; NEVER: not running */

    /* The device. */
    char device_name[VOTEQUORUM_NAME_SIZE]; /* empty: none is known */
    bool master_wins;                       /* as last set by the device, which may have ended since */
    bool device_is_awaited;                 /* by this synchronisation */
    uint64_t device_deadline_ms;
    uint64_t polls_stale_until_ms; /* votequorum_was_paused() */
    bool registering;              /* this node's registration is under way */
    uint64_t registering_conn;     /* the requesting client; 0: it has disconnected */
    char registering_name[VOTEQUORUM_NAME_SIZE];

    bool correcting; /* an own broadcast that came back was out of date; the correction is under way */

    struct votequorum_tracker *trackers; /* in the order in which they came */
    size_t tracker_count;
    size_t tracker_capacity;

    uint64_t now_ms;
    struct outbox *out;
};

/* ---- output.c: the output of a step ---- */

void votequorum_send(struct votequorum *vq, const struct votequorum_message *message);
void votequorum_send_own_info(struct votequorum *vq);
void votequorum_send_device_info(struct votequorum *vq);
void votequorum_send_announcement(struct votequorum *vq, enum votequorum_announcement what, uint32_t node_id,
                                  uint32_t value);
void votequorum_send_registration(struct votequorum *vq, bool registers, const char *name);
/* The answer for clients. */
bool votequorum_shows_quorate(const struct votequorum *vq);
/* Whether the node is quorate: to the service quorum, then to all trackers. */
void votequorum_report(struct votequorum *vq);
void votequorum_tell_quorum(struct votequorum *vq, const struct votequorum_tracker *tracker);
void votequorum_tell_nodelist(struct votequorum *vq, const struct votequorum_tracker *tracker);
/* To all trackers. */
void votequorum_tell_expected(struct votequorum *vq);
void votequorum_publish(struct votequorum *vq, const char *name, enum cmap_type type, uint32_t value);

/* ---- count.c: nodes and their votes --------------------------------------------------------- */

/* NULL: not known. Valid until the next votequorum_add_node. */
struct votequorum_node *votequorum_find_node(const struct votequorum *vq, uint32_t node_id);
struct votequorum_node *votequorum_add_node(struct votequorum *vq, uint32_t node_id);
struct votequorum_node *votequorum_own(const struct votequorum *vq);
/* The cluster as the rules see it; valid until the table changes. */
struct votequorum_view votequorum_view(struct votequorum *vq);
/* Recounts and applies the result. Reports a change at once, unless a synchronisation is running. */
void votequorum_count(struct votequorum *vq, struct votequorum_question question);
void votequorum_set_waiting(struct votequorum *vq, bool waiting);

/* ---- shrink.c: nodes are removed from the node list ---- */

/* A new configuration is in effect; `expected_votes`: the previous value. */
void votequorum_on_list(struct votequorum *vq, const struct votequorum_config *config,
                        uint32_t expected_votes);
/* A member reports the expected votes that it uses. */
void votequorum_on_told_expected(struct votequorum *vq, uint32_t node_id, uint32_t expected_votes);
/* Announces the configured expected votes if that is safe; else returns false. */
bool votequorum_end_shrink(struct votequorum *vq);
/* The same; tells the administrator why it has to wait. */
void votequorum_settle_shrink(struct votequorum *vq);

/* ---- grow.c: nodes join that were not expected ---- */

/* A synchronisation begins. Call it before this node reports its expected votes, which new nodes adopt. */
void votequorum_expect_new_nodes(struct votequorum *vq);

/* ---- the others ---------------------------------------------------------------------------------------- */

void votequorum_on_delivered(struct votequorum *vq, const struct service_event *event);
void votequorum_on_request(struct votequorum *vq, const struct service_event *event);
void votequorum_on_gone(struct votequorum *vq, uint64_t conn);

bool votequorum_device_has(const struct votequorum *vq, uint32_t flags);
/* Requests about the device; names are terminated. REGISTER is answered now or later, for the others the
 * answer is returned. */
void votequorum_register(struct votequorum *vq, uint64_t conn, bool can_send, const char *name);
enum cs_error votequorum_unregister(struct votequorum *vq, const char *name);
enum cs_error votequorum_rename(struct votequorum *vq, const char *name, const char *new_name);
enum cs_error votequorum_poll(struct votequorum *vq, const char *name, struct totem_ring_id ring_id,
                              bool vote);
enum cs_error votequorum_master_wins(struct votequorum *vq, const char *name, uint32_t allow);
void votequorum_on_registration(struct votequorum *vq, uint32_t sender,
                                const struct votequorum_message *message);
void votequorum_on_rename(struct votequorum *vq, const struct votequorum_message *message);
/* A synchronisation begins: the device must cast its vote for the new ring. */
void votequorum_await_device(struct votequorum *vq);
void votequorum_on_device_time(struct votequorum *vq);

#endif
