/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Drives an arbiter step by step. A test reports an event with one call, and gets the arbiter's output back
 * as text. Every message passes through the encoder and the decoder. A test names a connection by a slot
 * number from 1 to DRIVER_SLOTS - 1, from which the driver makes a unique connection ID.
 */
#ifndef QUORATE_TESTS_UNIT_QNETD_ARBITER_DRIVER_H
#define QUORATE_TESTS_UNIT_QNETD_ARBITER_DRIVER_H

#include "qnetd/logic/arbiter.h"
#include "qnetd/logic/cluster.h"

#define DRIVER_SLOTS 64
#define DRIVER_OUTPUT_SIZE 16384

struct driver {
    /* The ID of the source address that driver_connect() reports for a new connection. */
    uint32_t origin;
    struct arbiter_settings settings;
    struct arbiter *arbiter;
    struct actions actions;
    uint64_t now_ms;
    uint64_t generation[DRIVER_SLOTS];
    uint32_t vote_seq[DRIVER_SLOTS];   /* the number of each slot's latest VOTE_INFO */
    enum wire_vote vote[DRIVER_SLOTS]; /* the vote in each slot's latest VOTE_INFO */
    struct wire_extended extended[DRIVER_SLOTS];
    struct wire_agreement proposed[DRIVER_SLOTS]; /* the latest proposal to each slot */
    const struct wire_device_state *state;        /* sent in INIT, unless NULL */
    enum arbiter_persist_result persist_result;
    /*
     * If this is not 0, the driver sends INIT as Quorate's device does, with this instance ID and a lease of
     * 2.5 s.
     */
    uint64_t instance;
    struct wire_tie_breaker tie_breaker; /* sent in INIT; lowest by default */
    uint32_t heartbeat_ms;               /* sent in INIT; 8000 by default */
    bool hold_persist;                   /* PERSIST waits for driver_persisted() */
    uint32_t persist_count;              /* PERSIST actions so far */
    bool is_rewrite;                     /* copied from the latest PERSIST */
    uint32_t forget_count;               /* FORGET actions so far */
    char record[1024];                   /* the record of the latest PERSIST or FORGET */
    uint32_t save_count;                 /* SAVE actions so far */
    char saving[1024];                   /* the record of the latest SAVE; "" once it is answered */
    uint64_t save_cluster_id, save_generation;
    uint64_t held_cluster_id;
    uint64_t held_generation;
    uint64_t closed;             /* a mask of the slots that the arbiter has closed */
    struct wire_message message; /* the latest message from the arbiter, decoded */
    /* The arbiter's output in the last call, by slot, such as "1<VOTE_INFO ACK 1.8; 2<CLOSE". */
    char output[DRIVER_OUTPUT_SIZE];
    char notes[DRIVER_OUTPUT_SIZE]; /* the log lines of the last call */
};

/*
 * Starts an arbiter with the default settings, optional TLS, and a complete record of earlier grants. The
 * driver must be zeroed or previously initialised. Any arbiter that it already has is freed.
 */
void driver_init(struct driver *driver);
/* Like driver_init(), but with these settings. `complete` is passed in ARBITER_EV_RESTORED. */
void driver_init_with(struct driver *driver, const struct arbiter_settings *settings, bool complete);
void driver_fini(struct driver *driver);

/* Defines a FIXTURE() that calls driver_init() before each case, and driver_fini() after it. */
#define DRIVER_FIXTURE(driver)                                                                               \
    static int driver_set_up(void **state)                                                                   \
    {                                                                                                        \
        (void)state;                                                                                         \
        driver_init(&(driver));                                                                              \
        return 0;                                                                                            \
    }                                                                                                        \
    static int driver_tear_down(void **state)                                                                \
    {                                                                                                        \
        (void)state;                                                                                         \
        driver_fini(&(driver));                                                                              \
        return 0;                                                                                            \
    }                                                                                                        \
    FIXTURE(driver_set_up, driver_tear_down)

/* Restores a grant record for cluster "C", in which these nodes may hold the vote for another `lease_ms`. */
void driver_restore(struct driver *driver, const char *nodes, uint32_t lease_ms);

/*
 * Answers ARBITER_ACT_ACQUIRE (with settings.shared): the cluster is ours, with a record as in
 * driver_restore().
 */
const char *driver_acquired(struct driver *driver, const char *nodes, uint32_t lease_ms);

/* Answers ARBITER_ACT_ACQUIRE without a record. Unless `ours`, another arbiter owns the cluster. */
const char *driver_acquired_without(struct driver *driver, bool ours);

/* Each of the following functions gives the arbiter an event, and returns driver->output. */
const char *driver_connect(struct driver *driver, int slot);
const char *driver_disconnect(struct driver *driver, int slot, enum arbiter_disconnect how);
const char *driver_message(struct driver *driver, int slot, const struct wire_message *message);
/* Reports an undecodable message. A `seq` of 0 means that even its sequence number is unknown. */
const char *driver_undecodable(struct driver *driver, int slot, enum wire_type type, uint32_t seq);
const char *driver_skipped(struct driver *driver, int slot, enum wire_error error);
/* Completes TLS with a client certificate for `name`, or without a certificate if that is NULL. */
const char *driver_tls(struct driver *driver, int slot, const char *name);
/* Like driver_tls(), with a cluster identity that repeats the hex digit `digit`. 0 means no identity. */
const char *driver_tls_identity(struct driver *driver, int slot, const char *name, unsigned digit);
const char *driver_tls_names(struct driver *driver, int slot, const char *const *names, size_t count);
/* Advances the time by `ms`, and wakes the arbiter at each of its deadlines. */
const char *driver_pass(struct driver *driver, uint64_t ms);
const char *driver_persisted(struct driver *driver, enum arbiter_persist_result result);
/* Sends an event that does not concern a connection. */
const char *driver_event(struct driver *driver, struct arbiter_event *event);

/* These functions each send one message from the device in `slot`. A node list is a string such as "1,2". */
const char *driver_preinit(struct driver *driver, int slot, const char *name);
const char *driver_init_message(struct driver *driver, int slot, uint32_t node_id,
                                enum wire_algorithm algorithm);
const char *driver_config(struct driver *driver, int slot, const char *nodes);
const char *driver_membership(struct driver *driver, int slot, const char *nodes, uint32_t ring_node,
                              uint64_t ring_seq, enum wire_heuristics heuristics);
const char *driver_quorum(struct driver *driver, int slot, const char *nodes, bool quorate);
const char *driver_heuristics(struct driver *driver, int slot, enum wire_heuristics heuristics);
const char *driver_confirm(struct driver *driver, int slot);
const char *driver_echo(struct driver *driver, int slot);
const char *driver_keep_active(struct driver *driver, int slot, bool on);

const char *driver_list(struct driver *driver, int slot, enum wire_node_list_type type, const char *nodes);
const char *driver_ask(struct driver *driver, int slot);
const char *driver_heartbeat(struct driver *driver, int slot, uint32_t heartbeat_ms); /* SET_OPTION */

/* Connects a node of cluster "C", and sends PREINIT, INIT and its configured nodes, but no membership. */
void driver_join(struct driver *driver, int slot, uint32_t node_id, enum wire_algorithm algorithm,
                 const char *config);

/* Returns the arbiter's state of cluster "C", or NULL if it has none. */
const struct cluster *driver_cluster(const struct driver *driver);
enum grant_state driver_grant(const struct driver *driver, uint32_t node_id);

#endif
