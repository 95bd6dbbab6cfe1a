/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A few nodes that run the real ring (core/totem) in virtual time, and the network between them.
 *
 * A stand-in for the services synchronises with one message per member after each regular membership change,
 * and sends uniquely numbered messages. ringsim.c owns the world and injects the faults; all output goes to
 * check.h. The same seed always gives the same run.
 */
#ifndef QUORATE_TESTS_SIM_RING_WORLD_H
#define QUORATE_TESTS_SIM_RING_WORLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/totem/totem.h"
#include "tests/sim/prng.h"
#include "tests/sim/ring/check.h"

#define RING_MESSAGE_MIN 48
#define RING_NARROW_SIZE 1000

/* A scheduled event: the arrival of a datagram, or an action of the scenario. */
struct ring_occurrence {
    uint64_t at_us;
    uint64_t order;
    struct datagram *datagram; /* arrives at `node`; if NULL, `kind` says what happens */
    int kind;
    uint32_t node;
};

struct ring_node {
    uint32_t id;
    struct totem *totem; /* NULL while the node is not running */
    uint32_t incarnation;
    uint64_t persisted_seq;
    uint64_t damaged_seq;        /* the ring number in the node's file at its first start, or 0 */
    uint64_t stopped_until_us;   /* the process is paused until then */
    uint64_t delay_end_us;       /* the end of TOTEM_ACT_DELAY, or UINT64_MAX */
    uint64_t timer_us;           /* the deadline of `totem` after its last step */
    struct datagram_queue inbox; /* the datagrams that arrived during a pause */
    struct check_log *log;
    bool synchronised;
    struct totem_ring_id sync_ring;
    uint32_t sync_missing; /* a bit for each member whose synchronisation message is missing */
    bool sync_message_due;
    bool synced_due;
    bool answer_due;     /* the client is to answer its own message, just delivered */
    uint32_t number;     /* the number of the next message */
    char last_join[128]; /* the last JOIN shown in the timeline */
};

struct ring_world {
    struct prng prng;
    uint64_t now_us;
    uint64_t quiet_until_us; /* no node acts on its own before this time */
    uint64_t next_order;
    struct ring_occurrence *heap;
    size_t heap_count;
    size_t heap_capacity;
    struct totem_settings settings;
    uint32_t node_count;
    struct ring_node nodes[CHECK_NODES_MAX + 1];            /* by id, from 1 */
    bool blocked[CHECK_NODES_MAX + 1][CHECK_NODES_MAX + 1]; /* indexed [from][to] */
    /* Nothing passes on the path [from][to] before this time. */
    uint64_t up_at_us[CHECK_NODES_MAX + 1][CHECK_NODES_MAX + 1];
    uint32_t jitter_us; /* every datagram takes up to this much longer */
    uint32_t upstream;  /* nodes that gather like the upstream daemon, as bits of their ids */
    uint32_t healthy;   /* nodes that must never be in a ring without a majority (QUORUM), as bits */
    /* The path [from][to] loses datagrams of more than RING_NARROW_SIZE bytes. */
    bool narrow[CHECK_NODES_MAX + 1][CHECK_NODES_MAX + 1];
    uint32_t loss_permille;
    uint32_t duplicate_permille;
    uint32_t late_permille;
    struct totem_actions actions;
    struct check check;
    uint64_t hash; /* a hash of all actions, to check determinism */
    bool verbose;
};

void ring_world_init(struct ring_world *world, uint64_t seed, uint32_t node_count, bool verbose);
void ring_world_fini(struct ring_world *world);

/* Schedules an action of the scenario. ring_world_run() returns it to the caller when it is due. */
void ring_world_plan(struct ring_world *world, uint64_t at_us, int kind, uint32_t node);

/*
 * Runs until a planned action is due, stores it in *out, and returns true. Returns false if `until_us` comes
 * first.
 */
bool ring_world_run(struct ring_world *world, uint64_t until_us, struct ring_occurrence *out);

void ring_world_boot(struct ring_world *world, uint32_t id);
void ring_world_crash(struct ring_world *world, uint32_t id);
void ring_world_leave(struct ring_world *world, uint32_t id);
void ring_world_pause(struct ring_world *world, uint32_t id, uint64_t for_us);
/* Tells a running node that a link has come up, as its transport would. */
void ring_world_reachable(struct ring_world *world, uint32_t id);
/* Sends a forged datagram to node `to`. */
void ring_world_forge(struct ring_world *world, uint32_t to, const struct totem_message *message);
/* Sends a message of this size, if the node runs, has synchronised and has room; its content identifies the
 * sender. */
void ring_world_send(struct ring_world *world, uint32_t id, size_t size);
/* Returns whether all nodes are running, are in one ring, and have synchronised. */
bool ring_world_whole(const struct ring_world *world);

#endif
