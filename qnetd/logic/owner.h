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
 * The rate limit for requests to etcd. One large transaction is far cheaper than many small ones, so a busy
 * arbiter collects its work (group commit). After a burst of ten, it sends 40 keep-alives a second. The shell
 * applies the same limit to its batches of writes.
 */
#define OWNER_PACE_MS 25
#define OWNER_BURST_MS 225

enum owner_event_type {
    OWNER_EV_ACQUIRE, /* the arbiter has emitted ARBITER_ACT_ACQUIRE */
    OWNER_EV_PERSIST, /* the arbiter has emitted ARBITER_ACT_PERSIST */
    OWNER_EV_FORGET,  /* the arbiter has emitted ARBITER_ACT_FORGET */
    OWNER_EV_URGENT,  /* an urgent message is held back, so send a keep-alive as soon as possible */
    OWNER_EV_KEEPALIVE_DONE,
    OWNER_EV_WRITTEN,
    OWNER_EV_TIME
};

enum owner_answer {
    OWNER_DONE,
    OWNER_REFUSED,   /* the transaction's condition was not met */
    OWNER_UNANSWERED /* a timeout or an error, so the outcome is unknown */
};

struct owner_peer {
    uint64_t id;
    uint64_t revision;
};

struct owner_event {
    enum owner_event_type type;
    uint64_t now_ms; /* monotonic */
    /* The cluster's name, for ACQUIRE, PERSIST, FORGET and WRITTEN. */
    struct wire_bytes name;
    /* The record to store, for PERSIST and FORGET. After a refused write, the record found in etcd. */
    struct wire_bytes record;
    /* For PERSIST, this and `generation` are copied from the arbiter's action. */
    uint64_t cluster_id;
    uint64_t generation;
    /* The outcome, for KEEPALIVE_DONE and WRITTEN. */
    enum owner_answer answer;
    /*
     * The key's new revision after a success. After a refused write, its present revision, or 0 if missing.
     */
    uint64_t revision;
    /* After a refused write, the arbiter that the stored record names. */
    uint64_t owner;
    /* After a successful keep-alive, all registered arbiters, including this one. */
    const struct owner_peer *peers;
    size_t peer_count;
};

enum owner_action_type {
    /*
     * Write our key arbiters/ID, and read all keys in arbiters/. The condition is that our key was created at
     * revision `made` or, if that is 0, does not exist.
     */
    OWNER_ACT_KEEPALIVE,
    /*
     * Write `owner` and `record` to clusters/NAME if all of the following hold, and otherwise read that key:
     *  - our key arbiters/ID was created at revision `made`;
     *  - clusters/NAME has `revision`, where 0 means that it does not exist;
     *  - the arbiter `absent` has no key, unless `absent` is 0.
     */
    OWNER_ACT_WRITE,
    /* Delete the key of the arbiter `absent`, if it still has `revision`. There is no answer. */
    OWNER_ACT_EVICT,
    /* Send the messages that were held back for `keepalive`, or for an earlier keep-alive. */
    OWNER_ACT_PROVEN,
    /* Pass ARBITER_EV_ACQUIRE_DONE to the arbiter. `owner` is 0 if another arbiter serves the cluster. */
    OWNER_ACT_ACQUIRE_DONE,
    /* Pass a successful ARBITER_EV_PERSISTED to the arbiter. */
    OWNER_ACT_PERSISTED,
    /* Close all connections and start over, because other arbiters may be serving our clusters. */
    OWNER_ACT_END
};

struct owner_action {
    enum owner_action_type type;
    /* The cluster's name, for WRITE and ACQUIRE_DONE. */
    struct span name;
    /* The encoded grant record, for WRITE and ACQUIRE_DONE. Empty if the cluster has never had one. */
    struct span record;
    uint64_t made;
    uint64_t revision;
    uint64_t owner;
    uint64_t absent;
    uint64_t keepalive;
    /* For PERSISTED, this and `generation` are copied from the PERSIST event. */
    uint64_t cluster_id;
    uint64_t generation;
};

/* Creates the state machine. `id` is random, and not 0. */
struct owner *owner_new(uint64_t id, uint64_t now_ms);
void owner_free(struct owner *owner);

/* Applies one event, and appends what must be done to `out`, a list of struct owner_action. */
void owner_step(struct owner *owner, const struct owner_event *event, struct actions *out);

/* Returns when OWNER_EV_TIME is due; UINT64_MAX: no timer needed. */
uint64_t owner_deadline_ms(const struct owner *owner);

/* Returns the number of the next keep-alive. A message that is queued now must wait for its success. */
uint64_t owner_next_keepalive(const struct owner *owner);

#endif
