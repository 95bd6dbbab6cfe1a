/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which clusters this arbiter serves, when several share their records in etcd. This is a pure state
 * machine with the same contract as the arbiter's (arbiter.h), and it takes the place of a single arbiter's
 * disk. The arbiter's ACQUIRE, PERSIST and FORGET are its events, ACQUIRE_DONE and PERSISTED its actions.
 *
 * The store keeps two kinds of keys. Each has the revision at which it was last written; revisions only grow.
 *
 *   arbiters/ID     an arbiter's keep-alive, written every 100 ms. ID is random, and new with every start
 *   clusters/NAME   the ID of the arbiter that serves the cluster, or 0, and the grant record. Never deleted
 *
 * The rules (docs/design/safety.md says why they suffice):
 *  - An arbiter may have been paused, so its clock cannot tell it whether it was evicted. The shell therefore
 *    holds back each message to a member, in order, until a later keep-alive has succeeded. It notes
 *    owner_next_keepalive() when it queues the message, and sends it on OWNER_ACT_PROVEN.
 *  - An arbiter evicts another, by deleting its key, if six of its own keep-alives have succeeded since the
 *    other's last one. The evicted arbiter learns that from its next keep-alive, and starts over with a new
 *    ID.
 *  - A cluster can be acquired only if its record names no arbiter, this one, or an evicted one. As after a
 *    restart, all recorded holders then count until their leases have ended.
 *  - A write succeeds only if the record's revision is the expected one and the writer's key still exists.
 *    There is one write at a time. A write that was refused or not answered proves nothing, and is repeated.
 *
 * Contract of the shell: each KEEPALIVE and WRITE is answered exactly once, by KEEPALIVE_DONE and WRITTEN. If
 * the store has not answered after OWNER_REQUEST_TIMEOUT_MS, the result is OWNER_UNANSWERED, and the next
 * request goes to another member. The store may still carry out an unanswered request at any time, even
 * twice.
 */
#ifndef QUORATE_QNETD_LOGIC_OWNER_H
#define QUORATE_QNETD_LOGIC_OWNER_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/actions.h"
#include "common/base/err.h"
#include "common/wire/wire.h"

struct owner;

#define OWNER_KEEPALIVE_MS 100
#define OWNER_REQUEST_TIMEOUT_MS 250
/*
 * A transaction costs the store far more than an operation in it. So a busy arbiter lets work gather: after a
 * burst of ten, it sends 40 keep-alives a second, and its shell as many batches of writes (group commit).
 */
#define OWNER_PACE_MS 25
#define OWNER_BURST_MS 225

enum owner_event_type {
    OWNER_EV_ACQUIRE, /* ARBITER_ACT_ACQUIRE */
    OWNER_EV_PERSIST, /* ARBITER_ACT_PERSIST */
    OWNER_EV_FORGET,  /* ARBITER_ACT_FORGET */
    OWNER_EV_URGENT,  /* something other than an echo is kept back: a keep-alive leaves as soon as possible */
    OWNER_EV_KEEPALIVE_DONE,
    OWNER_EV_WRITTEN,
    OWNER_EV_TIME
};

enum owner_answer {
    OWNER_DONE,
    OWNER_REFUSED,   /* the condition was not met */
    OWNER_UNANSWERED /* or answered by an error: nobody knows */
};

struct owner_peer {
    uint64_t id;
    uint64_t revision;
};

struct owner_event {
    enum owner_event_type type;
    uint64_t now_ms;          /* monotonic */
    struct wire_bytes name;   /* ACQUIRE, PERSIST, FORGET, WRITTEN: cluster */
    struct wire_bytes record; /* PERSIST, FORGET; WRITTEN, refused: what is there */
    uint64_t cluster_id;      /* PERSIST: as in the arbiter's action */
    uint64_t generation;
    enum owner_answer answer;       /* KEEPALIVE_DONE, WRITTEN */
    uint64_t revision;              /* done: of the key now; WRITTEN, refused: of what is there, 0: nothing */
    uint64_t owner;                 /* WRITTEN, refused: whom it names */
    const struct owner_peer *peers; /* KEEPALIVE_DONE, done: all keys below arbiters/, the own one included */
    size_t peer_count;
};

enum owner_action_type {
    /* If arbiters/ID was made at `made` (0: if it is not there), write it, and read all of arbiters/. */
    OWNER_ACT_KEEPALIVE,
    /*
     * If arbiters/ID was made at `made`, clusters/NAME has `revision` (0: is not there), and arbiters/ABSENT
     * is not there (0: no such condition), write `owner` and `record`; otherwise read it.
     */
    OWNER_ACT_WRITE,
    OWNER_ACT_EVICT,        /* if arbiters/ABSENT has `revision`, delete it; no answer */
    OWNER_ACT_PROVEN,       /* what was kept back for this `keepalive`, or an earlier one, may leave */
    OWNER_ACT_ACQUIRE_DONE, /* ARBITER_EV_ACQUIRE_DONE: `owner` is 0 if another arbiter serves the cluster */
    OWNER_ACT_PERSISTED,    /* ARBITER_EV_PERSISTED, done */
    OWNER_ACT_END           /* others may serve the clusters: close all connections, start over */
};

struct owner_action {
    enum owner_action_type type;
    struct span name; /* WRITE, ACQUIRE_DONE */
    struct span
        record; /* WRITE, ACQUIRE_DONE: as given by PERSIST or FORGET; empty: there has never been one */
    uint64_t made;
    uint64_t revision;
    uint64_t owner;
    uint64_t absent;
    uint64_t keepalive;
    uint64_t cluster_id; /* PERSISTED */
    uint64_t generation;
};

/* Creates the state machine. `id` is random, and not 0. */
struct owner *owner_new(uint64_t id, uint64_t now_ms);
void owner_free(struct owner *owner);

/* Applies one event, and appends what must be done to `out`, a list of struct owner_action. */
void owner_step(struct owner *owner, const struct owner_event *event, struct actions *out);

/* Returns when OWNER_EV_TIME is due; UINT64_MAX: no timer needed. */
uint64_t owner_deadline_ms(const struct owner *owner);

/* Returns the number of the keep-alive that proves what is said now: the next to leave. */
uint64_t owner_next_keepalive(const struct owner *owner);

#endif
