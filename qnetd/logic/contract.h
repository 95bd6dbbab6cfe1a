/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The types of the arbiter's step: its settings, the events that go in, and the actions that come out.
 * arbiter.h has the step itself, and the rules for the shell.
 *
 * The shell includes arbiter.h. The files that arbiter.c calls include this header instead, so that no
 * include points upward.
 */
#ifndef QUORATE_QNETD_LOGIC_CONTRACT_H
#define QUORATE_QNETD_LOGIC_CONTRACT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <syslog.h>

#include "common/base/actions.h"
#include "common/base/cluster_identity.h"
#include "common/base/err.h"
#include "common/wire/wire.h"
#include "qnetd/logic/grant_record.h"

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
    ARBITER_GONE_DROPPED       /* the arbiter closed the connection, as after a timeout or a failed send */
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

/* Whether ARBITER_EV_NODE_OFF is accepted, or why not. */
enum arbiter_node_off {
    ARBITER_NODE_OFF_ACCEPTED,
    ARBITER_NODE_OFF_NO_GRANT,  /* this arbiter knows no such node, or no such cluster */
    ARBITER_NODE_OFF_CONNECTED, /* the node is connected */
    ARBITER_NODE_OFF_IN_RING    /* a connected node reports that the node is in its ring */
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

#endif
