/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Logs what the clients of process groups receive, and checks the logs for virtual synchrony at the end of a
 * run. synchrony.c has the rules. Each client has one log, and each cluster has one group.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_SYNCHRONY_H
#define QUORATE_TESTS_SIM_CLUSTER_SYNCHRONY_H

#include "core/totem/wire.h"
#include "tests/sim/cluster/world.h"

#define SYNCHRONY_MEMBERS_MAX (2 * SIM_NODES_MAX)

/* Identifies a CPG client within its cluster. */
struct synchrony_member {
    uint32_t node_id;
    uint32_t pid;
};

struct synchrony_change {
    struct synchrony_member members[SYNCHRONY_MEMBERS_MAX];
    struct synchrony_member left[SYNCHRONY_MEMBERS_MAX];
    struct synchrony_member joined[SYNCHRONY_MEMBERS_MAX];
    unsigned member_count;
    unsigned left_count;
    unsigned joined_count;
    bool of_ring;  /* a new ring caused the change, not a message */
    bool of_death; /* a client has died; this may be reported during a synchronisation */
};

/* A delivered message, or a group change that a message caused. */
struct synchrony_item {
    struct synchrony_member sender; /* for a change: the member that joined or left */
    uint32_t number;                /* the message's number, or 0 for a change */
    uint32_t size;
    uint64_t since; /* number of the ring that the sender was in when it sent */
    uint64_t lists; /* for a change: a hash of its lists */
    bool of_death;
};

/* A client's time in one ring. */
struct synchrony_stay {
    struct totem_ring_id ring;
    node_mask nodes;
    node_mask came_with; /* nodes that came along from the client's last ring */
    uint64_t view;       /* a hash of the group's members at the start of the stay */
    bool from_start;     /* the client was already a member when the ring formed */
    size_t first;        /* items [first, end) */
    size_t end;
    /* The node has left this ring for the ring `next`, together with the nodes `went_with`. */
    bool left;
    node_mask went_with;
    struct totem_ring_id next;
};

struct synchrony_log {
    struct synchrony_log *next;
    struct node *node;
    struct synchrony_member self;
    bool died;
    bool joined;
    struct synchrony_item *items;
    size_t item_count;
    size_t item_capacity;
    struct synchrony_stay *stays;
    size_t stay_count;
    size_t stay_capacity;
    struct synchrony_member members[SYNCHRONY_MEMBERS_MAX]; /* the group, as last reported */
    unsigned member_count;
    uint32_t sent;                         /* numbers 1 .. sent were sent */
    uint32_t seen;                         /* how many of its own messages the client has received */
    node_mask came_with;                   /* the nodes that stayed since the last ring that was reported */
    uint64_t together_from[SIM_NODES_MAX]; /* see synchrony_new_log() */
    /*
     * The last transitional change: from the ring end_of to end_next, with the nodes end_with. It is kept
     * because the client may not have been told of end_of yet.
     */
    struct totem_ring_id end_of;
    struct totem_ring_id end_next;
    node_mask end_with;
};

/*
 * Starts a client's log. `together_from` has, for each node index, the number of the ring since which that
 * node has been with the client's node.
 */
struct synchrony_log *synchrony_new_log(struct node *node, uint32_t pid, const uint64_t *together_from);
void synchrony_free(struct world *world);

/* These three functions log the events that the client receives. */
void synchrony_on_message(struct synchrony_log *log, struct synchrony_member sender, uint32_t number,
                          uint32_t size, uint64_t since);
void synchrony_on_change(struct synchrony_log *log, const struct synchrony_change *change);
void synchrony_on_ring(struct synchrony_log *log, struct totem_ring_id ring, node_mask nodes);

/*
 * Logs that the node moves from the ring `from` to the ring `next`, together with the nodes `with`. The
 * client may learn of `from` only later in this step.
 */
void synchrony_on_transitional(struct synchrony_log *log, struct totem_ring_id from,
                               struct totem_ring_id next, node_mask with);

/* Checks all logs. Call it at the end of a run, when no message is in transit. */
void synchrony_check(struct world *world);

#endif
