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

#define GRANT_RECORD_HOLDERS_MAX 4096    /* more than WIRE_NODES_MAX; also of each set's ids */
#define GRANT_RECORD_SIZE_MAX (1u << 20) /* bytes of an encoded record */

struct grant_holder {
    uint32_t node_id;
    uint32_t lease_ms; /* its vote is gone this long after the arbiter last heard it, margins included */
};

struct extended_holder {
    uint32_t node_id;
    uint32_t seconds;       /* the whole length of its extended lease; not 0 */
    uint64_t number;        /* 0: not known */
    struct node_set half;   /* the ring in which the lease counts; empty: not known */
    uint32_t withdrawal_ms; /* how much longer that ring may take to withdraw the vote */
};

/* Which nodes have the latest data (stale.c). */
struct freshness {
    struct node_set current; /* empty: not known, and then the other fields are 0 */
    uint64_t ring_seq;       /* of their ring; an older one makes no node current */
    uint32_t since_s; /* when they began to run without the others, in seconds since 1970; 0: unknown */
    struct node_set displaced; /* were current until stale nodes took over, and have not rejoined */
};

/* What all nodes of a cluster have stored on their disks, and the arbiter has recorded (agreement.c). */
struct agreement {
    uint64_t id;           /* 0: there is none */
    uint64_t next_id;      /* of a renewal that not all nodes have confirmed; 0: there is none */
    uint32_t seconds;      /* of an extended lease; 0: none may be offered */
    uint32_t lease_ms;     /* the longest ordinary lease of any node, margins included */
    struct node_set nodes; /* the configured nodes */

    /* Only the arbiter keeps these. */
    uint64_t replaced_id; /* of the nodes that were confirmed off when `id` was made; 0: there were none */
    bool stale_waits;     /* all nodes have said "stale_node: wait", and none has said otherwise since */
    struct freshness freshness;
};

struct grant_record {
    struct wire_bytes name;           /* cluster */
    struct cluster_identity identity; /* to which the name is bound; may be none */
    struct node_set active;           /* the partition that was granted last */
    struct node_set config;           /* the configured nodes by which it was; empty: not known */
    struct grant_holder *holders;     /* ascending node id */
    uint32_t holder_count;
    bool incomplete; /* others may hold a vote, too: from before this arbiter served the cluster */
    struct agreement agreement;
    struct extended_holder *extended; /* ascending node id */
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
 * Appends the encoding; buf->failed without memory. What is written can be decoded, whatever clients have
 * said: a set with more ids than may be is written as not known. There must be no more than
 * GRANT_RECORD_HOLDERS_MAX holders of either kind.
 */
void grant_record_encode(struct q_buf *buf, const struct grant_record *record);

/*
 * Decodes exactly `size` bytes. The name is a view into memory owned by the record (freed by _fini).
 * Q_ERR_INVALID: damaged, truncated, unknown version or over a limit.
 */
enum q_err grant_record_decode(struct grant_record *record, const uint8_t *bytes, size_t size);

/* File name for a cluster's record: at most 255 bytes, [A-Za-z0-9._-] only, distinct for distinct names. */
#define GRANT_RECORD_FILE_NAME_SIZE 128
void grant_record_file_name(struct wire_bytes name, char file_name[GRANT_RECORD_FILE_NAME_SIZE]);

#endif
