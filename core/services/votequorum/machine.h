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
 *   - A voting device is alive, a live device is registered, and a registered device has a name.
 */
#ifndef QUORATE_CORE_SERVICES_VOTEQUORUM_MACHINE_H
#define QUORATE_CORE_SERVICES_VOTEQUORUM_MACHINE_H

#include "core/services/votequorum/rules.h"
#include "core/services/votequorum/votequorum.h"
#include "core/services/votequorum/wire.h"

#define VOTEQUORUM_DEVICE_FLAGS                                                                              \
    (VOTEQUORUM_FLAG_DEVICE_REGISTERED | VOTEQUORUM_FLAG_DEVICE_ALIVE | VOTEQUORUM_FLAG_DEVICE_CAST_VOTE |   \
     VOTEQUORUM_FLAG_DEVICE_MASTER_WINS)

/* An entry in the table of all nodes that this node has ever heard of. */
struct votequorum_node {
    uint32_t node_id;
    enum votequorum_node_state state;
    uint32_t votes;
    uint32_t expected_votes;
    uint32_t flags;
    bool has_ended; /* the node announced a clean shutdown, and has not rejoined since */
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
    struct votequorum_voter *voters; /* scratch space for votequorum_view() */
    uint32_t device_votes;
    uint32_t device_votes_sender; /* the node that last reported device_votes, or 0 */
    uint32_t quorum;
    bool waiting;
    uint32_t expected_votes_barrier;
    uint32_t tracking_barrier;
    /* These four describe the last membership that was quorate by votes; see struct votequorum_view. */
    uint32_t lowest_node_id;
    uint32_t highest_node_id;
    struct node_set quorate_with;
    struct node_set stayed;

    /* The node list (shrink.c). */
    struct votequorum_config_node *node_list;
    size_t node_list_count;
    struct node_set listed;
    struct node_set informed; /* the listed nodes that have loaded the new list too */
    /*
     * The expected votes from before nodes were removed from the list, while those nodes may still be
     * running. Otherwise 0.
     */
    uint32_t former_votes;
    /* All nodes that have been members since the expected votes were last lowered (grow.c). */
    struct node_set counted;

    /* The ring. */
    struct totem_ring_id ring_id;
    struct node_set members;
    /* The members of the last earlier ring that completed its synchronisation. */
    struct node_set previous;
    /* Equal to `members` once this ring has synchronised, and to `previous` until then. */
    struct node_set settled;
    bool ring_is_gone;
    bool synchronising;
    bool is_suspended;      /* clients see "not quorate"; see votequorum_suspend() */
    bool pass_is_due;       /* SERVICE_EV_SYNC_PROCESS has not been answered yet */
    uint64_t window_end_ms; /* the end of last_man_standing_window, or SERVICE_NEVER */

    /* The device. */
    char device_name[VOTEQUORUM_NAME_SIZE]; /* "" if no device is known */
    bool master_wins;                       /* as last set by the device, which may have exited since */
    bool device_is_awaited;                 /* the synchronisation waits for the device's poll */
    uint64_t device_deadline_ms;
    /* Until this time, the device's polls count as NO; see votequorum_was_paused(). */
    uint64_t polls_stale_until_ms;
    bool registering;          /* this node's registration is under way */
    uint64_t registering_conn; /* the requesting client, or 0 if it has disconnected */
    char registering_name[VOTEQUORUM_NAME_SIZE];

    /* Our own NODE_INFO was out of date when it was delivered, and a newer message has been sent. */
    bool correcting;

    struct votequorum_tracker *trackers; /* oldest first */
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
/* Returns whether clients are told "quorate": the node is quorate, and is not suspended. */
bool votequorum_shows_quorate(const struct votequorum *vq);
/* Tells the quorum service, and then all trackers, whether the node is quorate. */
void votequorum_report(struct votequorum *vq);
void votequorum_tell_quorum(struct votequorum *vq, const struct votequorum_tracker *tracker);
void votequorum_tell_nodelist(struct votequorum *vq, const struct votequorum_tracker *tracker);
/* Tells all trackers the expected votes. */
void votequorum_tell_expected(struct votequorum *vq);
void votequorum_publish(struct votequorum *vq, const char *name, enum cmap_type type, uint32_t value);

/* ---- count.c: nodes and their votes --------------------------------------------------------- */

/* Returns a node's entry, or NULL. The pointer is valid until the next votequorum_add_node(). */
struct votequorum_node *votequorum_find_node(const struct votequorum *vq, uint32_t node_id);
struct votequorum_node *votequorum_add_node(struct votequorum *vq, uint32_t node_id);
struct votequorum_node *votequorum_own(const struct votequorum *vq);
/* Returns the cluster as the rules see it; valid until the table changes. */
struct votequorum_view votequorum_view(struct votequorum *vq);
/* Recounts and applies the result. Reports a change at once, unless a synchronisation is running. */
void votequorum_count(struct votequorum *vq, struct votequorum_question question);
void votequorum_set_waiting(struct votequorum *vq, bool waiting);

/* ---- shrink.c: nodes are removed from the node list ---- */

/* Takes over the node list of a new configuration. `expected_votes` is the value from before the change. */
void votequorum_on_list(struct votequorum *vq, const struct votequorum_config *config,
                        uint32_t expected_votes);
/* Notes the expected votes that a member reports, which show whether it has read the new node list. */
void votequorum_on_told_expected(struct votequorum *vq, uint32_t node_id, uint32_t expected_votes);
/* Announces the configured expected votes, if that is safe. Returns false if it is not safe yet. */
bool votequorum_end_shrink(struct votequorum *vq);
/* Like votequorum_end_shrink(), but logs why the expected votes cannot fall yet. */
void votequorum_settle_shrink(struct votequorum *vq);

/* ---- grow.c: nodes join that were not expected ---- */

/*
 * Raises the expected votes for new members, when a synchronisation begins. Call it before this node reports
 * its expected votes, which new nodes adopt.
 */
void votequorum_expect_new_nodes(struct votequorum *vq);

/* ---- delivered.c, client.c, device.c ---- */

void votequorum_on_delivered(struct votequorum *vq, const struct service_event *event);
void votequorum_on_request(struct votequorum *vq, const struct service_event *event);
void votequorum_on_gone(struct votequorum *vq, uint64_t conn);

bool votequorum_device_has(const struct votequorum *vq, uint32_t flags);
/* Handles a request to register the device, and answers it now or later. Names are NUL-terminated. */
void votequorum_register(struct votequorum *vq, uint64_t conn, bool can_send, const char *name);

/* These four handle the device's other requests, and return the result for the caller to send. */
enum cs_error votequorum_unregister(struct votequorum *vq, const char *name);
enum cs_error votequorum_rename(struct votequorum *vq, const char *name, const char *new_name);
enum cs_error votequorum_poll(struct votequorum *vq, const char *name, struct totem_ring_id ring_id,
                              bool vote);
enum cs_error votequorum_master_wins(struct votequorum *vq, const char *name, uint32_t allow);
void votequorum_on_registration(struct votequorum *vq, uint32_t sender,
                                const struct votequorum_message *message);
void votequorum_on_rename(struct votequorum *vq, const struct votequorum_message *message);
/* Makes a new synchronisation wait until the device, if it is alive, has voted for the new ring. */
void votequorum_await_device(struct votequorum *vq);
void votequorum_on_device_time(struct votequorum *vq);

#endif
