/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The record that lets one cluster's grants survive a restart of the arbiter: which nodes may hold a vote,
 * for how long after the arbiter dies, and which partition was last active. Pure. One record is one small
 * file, replaced atomically before an ACK leaves (docs/design/safety.md). The encoding is text, with a
 * checksum at the end. A damaged record is rejected as a whole, and the arbiter then starts with a grace
 * period.
 *
 * The agreement and the extended leases must also survive a reboot. A single arbiter keeps them in a second
 * record of the same format (durable.c); in etcd, one record holds everything.
 */
#ifndef QUORATE_QNETD_LOGIC_GRANT_RECORD_H
#define QUORATE_QNETD_LOGIC_GRANT_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/base/cluster_identity.h"
#include "common/base/err.h"
#include "common/base/node_set.h"
#include "common/wire/wire.h"

/* The limit on a record's holders, and on the IDs in each of its sets. It exceeds WIRE_NODES_MAX. */
#define GRANT_RECORD_HOLDERS_MAX 4096
#define GRANT_RECORD_SIZE_MAX (1u << 20) /* bytes of an encoded record */

struct grant_holder {
    uint32_t node_id;
    /* How long the node's vote can last after the arbiter last heard from it, including margins. */
    uint32_t lease_ms;
};

struct extended_holder {
    uint32_t node_id;
    uint32_t seconds;       /* the full length of the extended lease; never 0 */
    uint64_t number;        /* the lease's unique number; 0 if unknown */
    struct node_set half;   /* the members of the ring for which the lease is valid; empty if unknown */
    uint32_t withdrawal_ms; /* how long the ring may take to withdraw the vote after the lease */
};

/* Which nodes have the latest data (stale.c). */
struct freshness {
    /* The nodes with the latest data. If this is empty, they are unknown, and the other fields are 0. */
    struct node_set current;
    /* The sequence number of the current nodes' ring. A report of an older ring makes no node current. */
    uint64_t ring_seq;
    /* When the current nodes began to run without the others, in seconds since 1970. 0 if unknown. */
    uint32_t since_s;
    /* The nodes that were current until stale nodes took over, and that have not rejoined since. */
    struct node_set displaced;
};

/* What all nodes of a cluster have stored on their disks, and the arbiter has recorded (agreement.c). */
struct agreement {
    uint64_t id;           /* 0 if there is no agreement */
    uint64_t next_id;      /* a proposed ID that not all nodes have confirmed yet, or 0 */
    uint32_t seconds;      /* the length of an extended lease; 0 if none may be offered */
    uint32_t lease_ms;     /* the longest ordinary lease of any node, margins included */
    struct node_set nodes; /* the configured nodes */

    /* The remaining fields are stored only by the arbiter, not by the nodes. */

    /*
     * If some nodes were confirmed off when `id` was made, this is the older ID that they have. Otherwise 0.
     */
    uint64_t replaced_id;
    bool stale_waits; /* all nodes have said "wait", and none has said "vote" since */
    struct freshness freshness;
};

struct grant_record {
    struct wire_bytes name;           /* the cluster's name */
    struct cluster_identity identity; /* the identity to which the name is bound; may be unset */
    struct node_set active;           /* the partition that was granted last */
    struct node_set config;           /* the configured nodes at the last grant; empty if unknown */
    struct grant_holder *holders;     /* sorted by node ID */
    uint32_t holder_count;
    /* Nodes other than `holders` may hold a vote too, from before this arbiter served the cluster. */
    bool incomplete;
    struct agreement agreement;
    struct extended_holder *extended; /* sorted by node ID */
    uint32_t extended_count;
};

/* Frees the sets, and leaves a zeroed struct. */
void freshness_fini(struct freshness *freshness);
void agreement_fini(struct agreement *agreement);
/* Replaces `agreement` with a copy of `from`. */
void agreement_copy(struct agreement *agreement, const struct agreement *from);

void grant_record_init(struct grant_record *record);
void grant_record_fini(struct grant_record *record);

/*
 * Appends the encoded record, or sets buf->failed if out of memory. The result can always be decoded: a set
 * with too many IDs is written as unknown. There must be no more than GRANT_RECORD_HOLDERS_MAX holders of
 * either kind.
 */
void grant_record_encode(struct q_buf *buf, const struct grant_record *record);

/*
 * Decodes a record of exactly `size` bytes. The record owns its name, which grant_record_fini() frees.
 * Returns Q_ERR_INVALID if the record is damaged or truncated, has an unknown version, or exceeds a limit.
 */
enum q_err grant_record_decode(struct grant_record *record, const uint8_t *bytes, size_t size);

/*
 * Builds the file name of a cluster's record from the characters [A-Za-z0-9._-]. Different clusters get
 * different file names.
 */
#define GRANT_RECORD_FILE_NAME_SIZE 128
void grant_record_file_name(struct wire_bytes name, char file_name[GRANT_RECORD_FILE_NAME_SIZE]);

#endif
