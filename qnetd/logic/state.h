/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The private state of the arbiter's logic: the arbiter as a whole, and each connection (a session). The
 * clusters are in cluster.h. This header declares no functions and includes no header of a higher layer, so
 * the includes of each file show what it calls.
 *
 * A step handles one event, and `now_ms` and `out` are valid only during it. A session that must be closed is
 * only marked, and is freed at the end of the step, so that no loop loses the entry that it is working on.
 */
#ifndef QUORATE_QNETD_LOGIC_STATE_H
#define QUORATE_QNETD_LOGIC_STATE_H

#include "qnetd/logic/cluster.h"
#include "qnetd/logic/contract.h"

enum session_state {
    SESSION_CONNECTED, /* PREINIT has not arrived yet */
    SESSION_PREINITED, /* the cluster's name is known */
    SESSION_SECURING,  /* the TLS handshake is under way */
    SESSION_READY      /* INIT was accepted, and the client is a member of a cluster */
};

/* The longest cluster name. No name in a certificate is longer. */
#define CLUSTER_NAME_SIZE_MAX 255u

/*
 * The limit on clusters that clients without certificates may create from one source address, since they can
 * invent any name. Clusters that have only expiring grants count too.
 */
#define UNVERIFIED_CLUSTERS_MAX 256u
#define ORIGIN_BUCKETS 1024u
#define APPLICANT_BUCKETS 4096u

struct session {
    uint64_t conn;
    enum session_state state;
    bool secured;                     /* TLS is up */
    bool cert_verified;               /* the peer's certificate names its cluster */
    struct cluster_identity identity; /* the cluster identity in the certificate; may be unset */
    bool doomed;                      /* to be closed at the end of the step */
    char peer[64];
    uint32_t origin; /* a hash of the peer's address or network */
    uint8_t *name;   /* the cluster's name from PREINIT; owned */
    size_t name_size;
    uint64_t connected_ms;
    struct cluster *cluster; /* set only in SESSION_READY, like `member` */
    struct member *member;
    /* The saved INIT, while etcd is asked which arbiter serves the cluster. The session owns it. */
    struct held_init *held;
    bool is_applicant;
    struct session *next_applicant;
    struct deadline deadline;
    /* Links in the list of sessions that have not completed INIT, in order of arrival. */
    struct session *older;
    struct session *younger;
    struct session *next_doomed;
};

struct arbiter {
    struct arbiter_settings settings;
    uint64_t start_ms;
    uint64_t group; /* the ID of the etcd group, or 0 */
    /* All grants from before the start are known. New clusters inherit this value. */
    bool restored_complete;
    /* For each origin, the number of clusters that were created without a certificate. */
    uint32_t unverified_clusters[ORIGIN_BUCKETS];

    struct session **sessions; /* indexed by the low 32 bits of the connection ID */
    size_t session_capacity;
    uint32_t client_count;
    struct session *oldest_uninitialised;
    struct session *youngest_uninitialised;
    /* No further sessions are closed for lack of INIT before this time. This spreads out a mass expiry. */
    uint64_t next_expiry_ms;
    /* For each origin, the number of sessions that have not completed INIT. */
    uint32_t uninitialised_count[ORIGIN_BUCKETS];
    /* The sessions that are waiting to join a cluster, by a hash of its name, oldest first. */
    struct session *applicants[APPLICANT_BUCKETS];
    struct session *doomed;        /* sessions to close when the step ends */
    struct cluster *persist_first; /* clusters whose records are written when the step ends */

    void *clusters_by_name; /* tsearch trees */
    void *clusters_by_id;
    struct cluster *first_cluster;
    struct cluster *last_cluster;
    uint32_t cluster_total;
    uint64_t next_cluster_id;

    struct deadline_heap deadlines; /* the deadlines of clusters, and of members' sessions */

    uint64_t now_ms;
    uint32_t wall_s;
    struct actions *out;
    /* Scratch space for messages, which are too large for the stack. */
    struct wire_message reply;
    struct wire_message held; /* a saved INIT, while it is replayed */
};

enum deadline_kind { DEADLINE_SESSION, DEADLINE_CLUSTER };

#endif
