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

/* What will happen: a datagram arrives, or something of the scenario. */
struct ring_occurrence {
    uint64_t at_us;
    uint64_t order;
    struct datagram *datagram; /* for `node`; NULL: `kind` says what happens */
    int kind;
    uint32_t node;
};

struct ring_node {
    uint32_t id;
    struct totem *totem; /* NULL: not running */
    uint32_t incarnation;
    uint64_t persisted_seq;
    uint64_t damaged_seq;        /* what its file holds at the first start; 0: there is none */
    uint64_t stopped_until_us;   /* the process stands still */
    uint64_t delay_end_us;       /* UINT64_MAX: the token is not kept */
    uint64_t timer_us;           /* the deadline of `totem` after its last step */
    struct datagram_queue inbox; /* what arrives while the process stands still */
    struct check_log *log;
    bool synchronised;
    struct totem_ring_id sync_ring;
    uint32_t sync_missing; /* members whose message has not come, as bits of their ids */
    bool sync_message_due;
    bool synced_due;
    bool answer_due;     /* to an own message that has just come back */
    uint32_t number;     /* of the next message */
    char last_join[128]; /* as the timeline showed it */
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
    struct ring_node nodes[CHECK_NODES_MAX + 1];                 /* by id, from 1 */
    bool blocked[CHECK_NODES_MAX + 1][CHECK_NODES_MAX + 1];      /* from, to */
    uint64_t up_at_us[CHECK_NODES_MAX + 1][CHECK_NODES_MAX + 1]; /* from, to: nothing passes before */
    uint32_t jitter_us; /* every datagram takes up to this much longer */
    uint32_t upstream;  /* nodes that gather like the upstream daemon, as bits of their ids */
    uint32_t healthy;   /* nodes that must never be in a ring without a majority (QUORUM), as bits */
    bool narrow[CHECK_NODES_MAX + 1][CHECK_NODES_MAX + 1]; /* from, to: only RING_NARROW_SIZE bytes pass */
    uint32_t loss_permille;
    uint32_t duplicate_permille;
    uint32_t late_permille;
    struct totem_actions actions;
    struct check check;
    uint64_t hash; /* of everything that was done */
    bool verbose;
};

void ring_world_init(struct ring_world *world, uint64_t seed, uint32_t node_count, bool verbose);
void ring_world_fini(struct ring_world *world);

/* Something of the scenario, for ring_world_run's caller. */
void ring_world_plan(struct ring_world *world, uint64_t at_us, int kind, uint32_t node);

/* Runs until something planned is due, which is put into *out, or until `until_us` (false). */
bool ring_world_run(struct ring_world *world, uint64_t until_us, struct ring_occurrence *out);

void ring_world_boot(struct ring_world *world, uint32_t id);
void ring_world_crash(struct ring_world *world, uint32_t id);
void ring_world_leave(struct ring_world *world, uint32_t id);
void ring_world_pause(struct ring_world *world, uint32_t id, uint64_t for_us);
/* The transport of this running node reports that a link has come up. */
void ring_world_reachable(struct ring_world *world, uint32_t id);
/* Delivers a datagram that no node has sent to one node. */
void ring_world_forge(struct ring_world *world, uint32_t to, const struct totem_message *message);
/* Sends a message of this size, if the node runs, has synchronised and has room; its content identifies the
 * sender. */
void ring_world_send(struct ring_world *world, uint32_t id, size_t size);
/* Whether all running nodes are one ring of exactly these, and have synchronised. */
bool ring_world_whole(const struct ring_world *world);

#endif
