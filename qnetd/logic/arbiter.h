/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's logic, as a pure state machine that covers all connections and clusters. The shell turns what
 * happens on sockets, timers and disk into events, hands each to arbiter_step and carries out the actions
 * that come back, in their order. Nothing here reads a clock, a socket or a file.
 *
 * Contract of the shell:
 *  - The shell assigns an ID to each connection: a slot index in the low 32 bits (small and reused, the
 *    arbiter indexes an array by it) and a generation above (never the same twice for one slot, never 0).
 *  - Time is monotonic milliseconds and never goes back between events. arbiter_deadline_ms() says when
 *    ARBITER_EV_TIME is due at the latest; an early or late event is harmless.
 *  - After ARBITER_ACT_CLOSE for a connection no event of that id may follow (one that does is ignored).
 *    The shell still flushes what was sent before, as far as it can without blocking.
 *  - A failed or impossible send is reported as ARBITER_EV_DISCONNECTED of that connection.
 *  - ARBITER_ACT_PERSIST (always the last action of its step) must be answered by
 *    ARBITER_EV_PERSISTED, at once or later; no ACK that depends on it is sent until then.
 *  - ARBITER_ACT_SAVE must be answered by ARBITER_EV_SAVED, however late. The disk may hang, so the shell
 *    must not wait for it. An ACK waits for the answer for a second at most. Only the offer of an extended
 *    lease waits longer.
 *  - A step that lacks memory does not return, but aborts the process (common/base/alloc.h), and the
 *    service is restarted. The grants are on record, and our devices keep their votes meanwhile.
 *  - On orderly shutdown just close the sockets: grants stay recorded, clients keep their state.
 *
 * Session states (per connection):
 *
 *   state      | PREINIT          | STARTTLS         | INIT                    | others
 *   CONNECTED  | -> PREINITED     | error 6          | INIT_REPLY 6            | error 11
 *   PREINITED  | error 8          | -> SECURING      | -> READY or error, stay | error 11
 *   SECURING   | until ARBITER_EV_TLS_ESTABLISHED (-> PREINITED, secured) any message, decodable or not,
 *   closes
 *   READY      | error 8          | error 8          | INIT_REPLY 17           | handled
 *
 * One PREINIT, one STARTTLS, one successful INIT per connection; the certificate is bound to the cluster name
 * when the handshake completes. (docs/spec/qnet-protocol.md sections 5 to 8, defects P1 to P12.)
 */
#ifndef QUORATE_QNETD_LOGIC_ARBITER_H
#define QUORATE_QNETD_LOGIC_ARBITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <syslog.h>

#include "common/base/actions.h"
#include "common/base/cluster_identity.h"
#include "common/base/err.h"
#include "common/wire/wire.h"
#include "qnetd/logic/grant_record.h"

struct arbiter;
struct cluster;
struct member;
struct session;

#define ARBITER_NEVER UINT64_MAX

struct arbiter_settings {
    enum wire_tls_supported tls; /* option -s */
    bool client_cert_required;   /* option -c */
    /* The setting max_client_receive_size, which INIT_REPLY advertises. */
    uint32_t maximum_request_size;
    /* The setting max_client_send_size, which INIT_REPLY advertises. A larger reply closes its connection. */
    uint32_t maximum_reply_size;
    uint32_t heartbeat_ms_min;         /* the setting heartbeat_interval_min */
    uint32_t heartbeat_ms_max;         /* the setting heartbeat_interval_max */
    bool dpd_enabled;                  /* dead peer detection */
    uint32_t dpd_coefficient_permille; /* dpd_interval_coefficient x 1000, 1000 .. 1000000 */
    bool keep_active_partition;        /* the default for clients that do not send this option */
    /*
     * Each vote is a lease that is recorded, and that must end before the vote moves. This is false with
     * vote_lease=upstream: the vote then moves at once, which is safe only with fencing.
     */
    bool strict;
    /* A safety margin on the time for which upstream's device can keep its vote. */
    uint32_t lease_margin_ms;
    uint32_t init_timeout_ms; /* a connection must have completed INIT within this */
    uint32_t clients_max;     /* option -m; 0 means no limit */
    /* The limit on a cluster's members, including expiring grants, and on the nodes in a list. At least 1. */
    uint32_t nodes_per_cluster_max;
    /* Several arbiters share the records (owner.h): a cluster is acquired before its first node joins. Needs
     * `strict`. */
    bool shared;
    /* A random number, new for every start, from which agreement IDs and lease numbers are derived. */
    uint64_t seed;
};

/* Sets the defaults. They are upstream's where upstream has the setting, except that TLS is required. */
void arbiter_settings_default(struct arbiter_settings *settings);

/* ---- events -------------------------------------------------------------------------------------------- */

enum arbiter_event_type {
    ARBITER_EV_RESTORE,         /* at startup, before any connection: a record was found on disk */
    ARBITER_EV_RESTORED,        /* at startup: all records have been read */
    ARBITER_EV_CONNECTED,       /* a connection was accepted */
    ARBITER_EV_MESSAGE,         /* a message was received and decoded */
    ARBITER_EV_UNDECODABLE,     /* wire_decode() failed; only the type, and perhaps seq, are valid */
    ARBITER_EV_SKIPPED,         /* the framer threw a message away */
    ARBITER_EV_TLS_ESTABLISHED, /* handshake complete, chain verified */
    ARBITER_EV_DISCONNECTED,    /* disconnected, by the peer or because it could not be served */
    ARBITER_EV_PERSISTED,       /* outcome of ARBITER_ACT_PERSIST */
    ARBITER_EV_SAVED,           /* outcome of ARBITER_ACT_SAVE: u.persisted, with DONE or FAILED */
    ARBITER_EV_NODE_OFF,        /* the administrator says that a node is off; see arbiter_check_node_off */
    ARBITER_EV_ACQUIRE_DONE,    /* outcome of ARBITER_ACT_ACQUIRE */
    ARBITER_EV_TIME             /* a deadline may have passed */
};

enum arbiter_disconnect {
    ARBITER_GONE_EOF,          /* plain end of stream, reset, or local failure */
    ARBITER_GONE_CLOSE_NOTIFY, /* a clean shutdown: TLS close_notify came before the end of stream */
    ARBITER_GONE_SEND_FAILED   /* send queue full or message too large for it */
};

enum arbiter_persist_result {
    /* The record was written, and a restart will find it. */
    ARBITER_PERSIST_DONE,
    /*
     * The write failed, but the old records are marked as untrusted, so a restart will have a grace period.
     */
    ARBITER_PERSIST_VOLATILE,
    /* The write failed, and a restart would trust outdated records. The vote must not be granted. */
    ARBITER_PERSIST_FAILED
};

struct arbiter_event {
    enum arbiter_event_type type;
    uint64_t now_ms;
    uint32_t wall_s; /* seconds since 1970, only for people to read; 0: not known */
    uint64_t conn;   /* the connection that the event is about, if any */
    union {
        const struct grant_record *record; /* for ARBITER_EV_RESTORE */
        struct {
            /* The records name every earlier grant. False if they are missing, damaged or not trusted. */
            bool complete;
        } restored;
        struct {
            const char *peer; /* printable address, for logs and status; copied, at most 63 characters */
            /* A hash of the peer's IPv4 address or IPv6 network, for limits per source. */
            uint32_t origin;
        } connected;
        struct {
            const struct wire_message *message;
            struct wire_bytes raw; /* the message as received; an echo reply is a copy of it */
        } message;
        struct {
            enum wire_error error;
        } skipped;
        struct {
            const char *const *names; /* identity names of the peer certificate: SANs if any, else the CN */
            size_t name_count;        /* 0: no certificate */
            struct cluster_identity cluster; /* the cluster identity in the certificate; may be unset */
        } tls;
        struct {
            enum arbiter_disconnect how;
        } disconnected;
        struct {
            uint64_t cluster_id;
            uint64_t generation; /* copied from the action */
            enum arbiter_persist_result result;
        } persisted;
        struct {
            struct wire_bytes name; /* the cluster's name */
            uint32_t node_id;
        } node_off;
        struct {
            struct wire_bytes name;
            bool ours; /* false: another arbiter serves this cluster */
            /* The cluster's record in etcd, or NULL if there is no readable one. */
            const struct grant_record *record;
            /* The ID that all arbiters of this etcd group share, or 0 if it is unknown. */
            uint64_t group;
        } acquire_done;
    } u;
};

/* ---- actions ------------------------------------------------------------------------------------------- */

enum arbiter_action_type {
    /* Send `data` on the connection. */
    ARBITER_ACT_SEND,
    /* Flush the output, then begin the TLS handshake. Answer with TLS_ESTABLISHED or DISCONNECTED. */
    ARBITER_ACT_START_TLS,
    /* Close the connection. `data` is the reason, for the log. */
    ARBITER_ACT_CLOSE,
    /* Atomically replace the cluster's grant record with `data`. Answer with PERSISTED. */
    ARBITER_ACT_PERSIST,
    /*
     * Replace the cluster's durable record with `data`, and sync it. Answer with SAVED. Not used with etcd.
     */
    ARBITER_ACT_SAVE,
    /*
     * Remove the cluster's grant record. No answer is needed: if the record stays, the arbiter merely waits
     * longer than necessary after a restart.
     */
    ARBITER_ACT_FORGET,
    /*
     * Only with etcd: try to become the arbiter that serves this cluster, because nodes are waiting to join
     * it. One ACQUIRE_DONE answers for all those nodes.
     */
    ARBITER_ACT_ACQUIRE,
    /* Log the text in `data`. Decisions are also kept for the tools. */
    ARBITER_ACT_NOTE
};

enum arbiter_note_kind {
    ARBITER_NOTE_SESSION, /* about one connection */
    ARBITER_NOTE_CLUSTER, /* about a cluster: joined, left, differing settings */
    ARBITER_NOTE_DECISION /* a verdict, a vote, a wait: what an administrator wants to read afterwards */
};

struct arbiter_action {
    enum arbiter_action_type type;
    /* The connection for SEND, START_TLS and CLOSE, or the one that a NOTE is about. Otherwise 0. */
    uint64_t conn;
    /* The cluster that the action is about, or 0. Cluster IDs are never reused. */
    uint64_t cluster_id;
    /* The cluster's name, if there is a cluster. It may contain any bytes. */
    struct span name;
    /*
     * The bytes to send or store, or the text of CLOSE and NOTE. For FORGET with etcd, it is the record that
     * stays behind.
     */
    struct span data;
    /* For the NOTE of a decision: its cause as a line of fields (docs/reference/json.md). */
    struct span cause;
    /* For PERSIST and SAVE: identifies this write. The answer must repeat it. */
    uint64_t generation;
    /* For the CLOSE of a member's connection: when the member's last message arrived. */
    uint64_t heard_ms;
    /* For NOTE and CLOSE: the syslog(3) priority. */
    int priority;
    enum arbiter_note_kind kind;
    /* For NOTE and CLOSE: the node concerned, or 0. */
    uint32_t node_id;
    /*
     * For PERSIST: the record that is already stored covers every grant. So that record can still be trusted
     * if this write fails.
     */
    bool is_rewrite;
};

/* ---- the machine --------------------------------------------------------------------------------------- */

/* Creates an arbiter. The startup grace period is counted from `now_ms`. */
struct arbiter *arbiter_new(const struct arbiter_settings *settings, uint64_t now_ms);
void arbiter_free(struct arbiter *arbiter);

/* Forgets all connections and clusters, like a restart without records. Cluster ids are not reused. */
void arbiter_reset(struct arbiter *arbiter);

/* Applies one event; appends what must be done to `out`, a list of struct arbiter_action. */
void arbiter_step(struct arbiter *arbiter, const struct arbiter_event *event, struct actions *out);

/* Returns when ARBITER_EV_TIME is due, by the events' clock, or ARBITER_NEVER. Takes constant time. */
uint64_t arbiter_deadline_ms(const struct arbiter *arbiter);

enum arbiter_node_off {
    ARBITER_NODE_OFF_ACCEPTED,
    ARBITER_NODE_OFF_NO_GRANT,  /* this arbiter knows no such node, or no such cluster */
    ARBITER_NODE_OFF_CONNECTED, /* the node is connected */
    ARBITER_NODE_OFF_IN_RING    /* a connected node reports that the node is in its ring */
};

/* Returns whether ARBITER_EV_NODE_OFF would be accepted now, or why not. A refused event changes nothing. */
enum arbiter_node_off arbiter_check_node_off(const struct arbiter *arbiter, struct wire_bytes name,
                                             uint32_t node_id);

/* Asserts the safety invariants of the whole state (tests, simulator, fuzzers; linear in its size). */
void arbiter_check(const struct arbiter *arbiter);

/* ---- for status: read only, valid until the next step -------------------------------------------------- */

const struct arbiter_settings *arbiter_settings(const struct arbiter *arbiter);
uint32_t arbiter_client_count(const struct arbiter *arbiter);  /* connections, also before INIT */
uint32_t arbiter_cluster_count(const struct arbiter *arbiter); /* clusters with at least one READY client */
/* Returns when this cluster's startup grace period ends, or 0 if it is not in one. */
uint64_t arbiter_grace_period_end_ms(const struct arbiter *arbiter, const struct cluster *cluster);

/* Returns when the last cluster's startup grace period ends, or 0. This visits every client. */
uint64_t arbiter_last_grace_period_end_ms(const struct arbiter *arbiter);

/*
 * These iterate over the clusters in order of appearance, and return NULL at the end. They include clusters
 * that have only expiring grants. See cluster.h.
 */
const struct cluster *arbiter_first_cluster(const struct arbiter *arbiter);
const struct cluster *arbiter_next_cluster(const struct cluster *cluster);
const struct cluster *arbiter_find_cluster(const struct arbiter *arbiter, struct wire_bytes name);

/* Returns a cluster's agreement, or NULL if the cluster is unknown. Without etcd, idle clusters count too. */
const struct agreement *arbiter_find_agreement(const struct arbiter *arbiter, struct wire_bytes name);

/* Returns the connection's member, or NULL before INIT is accepted. Sets *cluster, unless that is NULL. */
const struct member *arbiter_member(const struct arbiter *arbiter, uint64_t conn,
                                    const struct cluster **cluster);

/*
 * Returns the connection of the node `node_id`, or 0 if it has none. The node is looked up in the cluster
 * that the client on `conn` has named in its PREINIT.
 */
uint64_t arbiter_node_connection(const struct arbiter *arbiter, uint64_t conn, uint32_t node_id);

/*
 * Returns the oldest connection that has not completed INIT, or 0 if there is none. The server closes that
 * connection when descriptors run out.
 */
uint64_t arbiter_oldest_uninitialised(const struct arbiter *arbiter);

#endif
