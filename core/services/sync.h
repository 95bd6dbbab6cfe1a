/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Synchronises the services after a membership change. Pure. The members go through every service that any of
 * them has, in the order of the service IDs. No member starts the next service until all have finished the
 * current service (docs/spec/totem-protocol.md section 13). The shell reports what the ring delivers and
 * services answer, and calls services and sends messages in the order of the actions. Nothing here blocks or
 * knows what a service does.
 *
 *   state   | BEGIN | SERVICES of all members | service says DONE | BARRIER of all members       | ABORT
 *   IDLE    | BUILD | -                       | -                 | -                            | IDLE
 *   BUILD   | BUILD | PROCESS of the first    | -                 | -                            | IDLE
 *   PROCESS | BUILD | -                       | BARRIER           | (counted: peers are faster)  | IDLE (1)
 *   BARRIER | BUILD | -                       | -                 | PROCESS of the next, or IDLE | IDLE (1)
 *   (1) the current service gets an ABORT
 *
 *  - A service takes part if it is in `services`: INIT before anything of the new ring is delivered, PROCESS
 *    when its turn has come, answered by DONE at once or later, ACTIVATE when all members have answered. For
 *    a service that only other nodes have, this node answers at once.
 *  - COMPLETE ends it: messages held back during the synchronisation may be sent.
 *  - ABORT comes with the transitional configuration; a BEGIN during a synchronisation implies an abort. A
 *    service is told about it even while it waits at the barrier (unlike in the upstream daemon 3.1.7).
 *  - Messages of other rings, from nodes that are not members, and duplicates change nothing.
 */
#ifndef QUORATE_CORE_SERVICES_SYNC_H
#define QUORATE_CORE_SERVICES_SYNC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/actions.h"
#include "common/base/err.h"
#include "common/base/node_set.h"
#include "core/services/sync_wire.h"

enum sync_state { SYNC_IDLE, SYNC_BUILD, SYNC_PROCESS, SYNC_BARRIER_WAIT };

enum sync_event_type { SYNC_EV_BEGIN, SYNC_EV_DELIVERED, SYNC_EV_DONE, SYNC_EV_ABORT };

struct sync_event {
    enum sync_event_type type;
    union {
        struct {
            struct totem_ring_id ring_id;
            const uint32_t *members; /* includes this node */
            uint32_t member_count;
            /* The members of the preceding transitional configuration. */
            const uint32_t *transitional;
            uint32_t transitional_count;
        } begin;
        struct {
            uint32_t sender;
            enum totem_order order; /* the sender's byte order */
            const uint8_t *bytes;   /* the message with its header */
            size_t size;
        } delivered;
    } u;
};

enum sync_action_type {
    SYNC_ACT_SEND, /* multicast `bytes` to the group "sync" */
    SYNC_ACT_INIT, /* tell `service` the new membership, which is in struct sync */
    SYNC_ACT_PROCESS,
    SYNC_ACT_ACTIVATE,
    SYNC_ACT_ABORT,
    SYNC_ACT_COMPLETE,
    SYNC_ACT_IGNORED /* log that a message was invalid, or came from a non-member */
};

struct sync_action {
    enum sync_action_type type;
    uint32_t service;  /* for INIT, PROCESS, ACTIVATE and ABORT */
    uint32_t node_id;  /* IGNORED: the sender */
    struct span bytes; /* for SEND: the message */
};

/* The state of the synchronisation. The caller embeds it, and it owns its node sets. */
struct sync {
    enum totem_order order; /* this host's byte order */
    uint64_t services;      /* bit i is set if this node has service i */
    enum sync_state state;
    struct totem_ring_id ring_id;
    struct node_set members;
    struct node_set transitional; /* the members that were also in the previous ring */
    uint64_t all_services;        /* the union of all members' services */
    uint32_t current;             /* in PROCESS and BARRIER_WAIT: the current service */
    struct node_set heard;        /* the nodes that have sent the expected message */
};

void sync_init(struct sync *sync, enum totem_order order, uint64_t services);
void sync_fini(struct sync *sync);

/* Applies one event. Overwrites `out`, a list of struct sync_action, with what must be done. */
void sync_step(struct sync *sync, const struct sync_event *event, struct actions *out);

#endif
