/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The six messages of the Totem ring, as they are on the wire of udpu, udp and knet alike
 * (docs/spec/totem-wire.md sections 3 to 5), without the transports' own headers. Pure: bytes in, one struct
 * per message out, and back. A decoded MCAST points into the bytes it was decoded from; everything else is
 * copied.
 *
 * The decoder checks what the upstream daemon checks (section 12), and also rejects what no upstream sender
 * can produce: node ids of zero where a node is meant, an encapsulation or an index out of its range. Bytes
 * after the end of a message are ignored, as in the upstream daemon, except for MCAST, whose length is that
 * of the datagram, and for reports.
 */
#ifndef QUORATE_CORE_TOTEM_WIRE_H
#define QUORATE_CORE_TOTEM_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/totem/octets.h"

#define TOTEM_MAGIC 0xC070
#define TOTEM_VERSION 3
#define TOTEM_NODES_MAX 384       /* the most nodes in any list */
#define TOTEM_RETRANSMITS_MAX 30  /* entries in a token's retransmit list */
#define TOTEM_DATAGRAM_MAX 65536  /* largest datagram of any transport */
#define TOTEM_TOKEN_SIZE_MAX 1500 /* largest token datagram that is accepted, trailing bytes included */

#define TOTEM_HEADER_SIZE 13
#define TOTEM_MCAST_SIZE 45 /* header of an MCAST, before its payload */
#define TOTEM_TOKEN_SIZE 57 /* without retransmit list */
#define TOTEM_RETRANSMIT_SIZE 16
#define TOTEM_JOIN_SIZE 33 /* without lists */
#define TOTEM_MERGE_SIZE 29
#define TOTEM_HOLD_CANCEL_SIZE 25
#define TOTEM_REPORT_SIZE 29 /* without rows and padding */
#define TOTEM_REPORT_ROW_SIZE 14
#define TOTEM_REPORT_ROWS_MAX 32
#define TOTEM_COMMIT_SIZE 41 /* without list and entries */
#define TOTEM_COMMIT_ENTRY_SIZE 24
#define TOTEM_COMMIT_SIZE_MAX (TOTEM_COMMIT_SIZE + TOTEM_NODES_MAX * (4 + TOTEM_COMMIT_ENTRY_SIZE))

enum totem_type {
    TOTEM_TOKEN = 0, /* "ORF token": ordered, reliable, flow control */
    TOTEM_MCAST = 1,
    TOTEM_MERGE = 2,
    TOTEM_JOIN = 3,
    TOTEM_COMMIT = 4,
    TOTEM_HOLD_CANCEL = 5
};

/* The values of totem_header.encapsulated. The field is 0 in all messages other than MCAST. */
enum totem_encapsulation {
    TOTEM_NOT_MCAST = 0,
    TOTEM_OLD_RING = 1, /* the payload is a whole MCAST of an old ring, sent again during recovery */
    TOTEM_PLAIN = 2     /* the payload is a frame of messages, see frame.h */
};

struct totem_ring_id {
    uint32_t rep; /* the ring's representative: its lowest node ID */
    uint64_t seq;
};

struct totem_header {
    enum totem_order order; /* the sender's byte order; the other fields are in host order */
    enum totem_type type;
    enum totem_encapsulation encapsulated;
    /* The sender or, for an MCAST, the originator. It is 0 in the JOIN with which a node leaves. */
    uint32_t node_id;
    /* With knet, the destination node, or 0 for all. With udp and udpu, it may be garbage. */
    uint32_t target_id;
};

/* The offsets of the header's fields. The magic number is at offset 0. */
enum totem_header_offset {
    TOTEM_AT_VERSION = 2,
    TOTEM_AT_TYPE = 3,
    TOTEM_AT_ENCAPSULATED = 4,
    TOTEM_AT_NODE = 5,
    TOTEM_AT_TARGET = 9
};

/* These read single fields without decoding the rest. The datagram must be in this host's byte order. */
static inline enum totem_type totem_type_of(const uint8_t *bytes)
{
    return (enum totem_type)bytes[TOTEM_AT_TYPE];
}

static inline enum totem_encapsulation totem_encapsulation_of(const uint8_t *bytes)
{
    return (enum totem_encapsulation)bytes[TOTEM_AT_ENCAPSULATED];
}

static inline uint32_t totem_node_of(const uint8_t *bytes)
{
    return totem_get_u32(bytes + TOTEM_AT_NODE, TOTEM_ORDER_OURS);
}

static inline uint32_t totem_target_of(const uint8_t *bytes)
{
    return totem_get_u32(bytes + TOTEM_AT_TARGET, TOTEM_ORDER_OURS);
}

/* Returns the field system_from of an MCAST. */
static inline uint32_t totem_originator_of(const uint8_t *bytes)
{
    return totem_get_u32(bytes + TOTEM_HEADER_SIZE, TOTEM_ORDER_OURS);
}

struct totem_retransmit {
    struct totem_ring_id ring;
    uint32_t seq;
};

struct totem_token {
    uint32_t seq;       /* highest number given to a message on this ring */
    uint32_t token_seq; /* incremented at every hop */
    uint32_t aru;       /* "all received up to" this message number */
    uint32_t aru_node;  /* the node that lowered `aru`, or 0 */
    struct totem_ring_id ring;
    uint32_t backlog;
    uint32_t fcc; /* flow control count: messages sent during the last rotation */
    uint32_t retrans_flag;
    uint32_t retransmit_count; /* 0 .. TOTEM_RETRANSMITS_MAX */
    struct totem_retransmit retransmits[TOTEM_RETRANSMITS_MAX];
};

struct totem_mcast {
    uint32_t system_from; /* originator of this MCAST */
    uint32_t seq;
    int32_t this_seqno;
    struct totem_ring_id ring;
    uint32_t node_id;   /* always 0 */
    uint32_t guarantee; /* 0 or 1; receivers ignore it */
    const uint8_t *payload;
    size_t payload_size;
};

struct totem_merge {
    uint32_t system_from;
    struct totem_ring_id ring;
};

struct totem_join {
    uint32_t system_from;
    uint64_t ring_seq;
    uint32_t proc_count;
    uint32_t failed_count;
    uint32_t proc[TOTEM_NODES_MAX];   /* in any order */
    uint32_t failed[TOTEM_NODES_MAX]; /* in a leave message, the last one is the node that leaves */
};

struct totem_commit_entry {
    struct totem_ring_id ring; /* the member's previous ring */
    uint32_t aru;
    uint32_t high_delivered;
    uint32_t received_flag;
};

struct totem_commit {
    uint32_t token_seq;
    struct totem_ring_id ring; /* the ring that is being formed */
    uint32_t retrans_flag;     /* always 0 */
    uint32_t filled_count;     /* members that have filled in their entry, 0 .. member_count */
    uint32_t member_count;     /* 1 .. TOTEM_NODES_MAX */
    uint32_t members[TOTEM_NODES_MAX];
    struct totem_commit_entry entries[TOTEM_NODES_MAX];
};

enum totem_row_flag {
    TOTEM_ROW_DEGRADED = 1,   /* the node asks all nodes for reports */
    TOTEM_ROW_STALLED = 2,    /* the node's messages are stuck, so it also asks for padded reports */
    TOTEM_ROW_INCOMPLETE = 4, /* the node knows of another that sends no reports */
    TOTEM_ROW_MISSING = 8     /* the node is gathering, and a member has not answered */
};

/* What one node says about itself. Bit i of a set stands for the node of row i. */
struct totem_report_row {
    uint32_t node_id;
    uint32_t hears;
    uint32_t members; /* the members of the node's last complete ring */
    uint8_t flags;
    uint8_t life; /* what is left of the row's lifetime, in 255ths */
};

/*
 * A survey report (survey.c), our extension of the protocol. It is appended to a HOLD cancel for
 * representative 0, which the upstream daemon ignores.
 */
struct totem_report {
    uint32_t row_count;                                  /* 0 if there is no report */
    uint32_t padding;                                    /* bytes after the rows */
    struct totem_report_row rows[TOTEM_REPORT_ROWS_MAX]; /* the first is the sender's */
};

struct totem_hold_cancel {
    struct totem_ring_id ring;
    struct totem_report report;
};

struct totem_message {
    struct totem_header header;
    union {
        struct totem_token token;
        struct totem_mcast mcast;
        struct totem_merge merge;
        struct totem_join join;
        struct totem_commit commit;
        struct totem_hold_cancel hold_cancel;
    } u;
};

enum totem_wire_error {
    TOTEM_WIRE_OK = 0,
    TOTEM_WIRE_SHORT, /* too short for its type */
    TOTEM_WIRE_LONG,  /* longer than any message of its type */
    TOTEM_WIRE_MAGIC, /* not a Totem message of Corosync 3 */
    TOTEM_WIRE_VERSION,
    TOTEM_WIRE_TYPE,
    TOTEM_WIRE_COUNT, /* a list is longer than it may be */
    TOTEM_WIRE_VALUE  /* a field has a value that no sender uses */
};

/* Describes an error in a few lower-case words, for the log. */
const char *totem_wire_error_text(enum totem_wire_error error);

/*
 * Decodes one datagram. After an error, the message must not be used. Unused entries of lists are not
 * cleared, because the struct is large.
 */
enum totem_wire_error totem_decode(const uint8_t *bytes, size_t size, struct totem_message *message);

/* Returns how many bytes totem_encode writes. */
size_t totem_encoded_size(const struct totem_message *message);

/*
 * Encodes the message in the byte order that its header names. `out` must have room for totem_encoded_size()
 * bytes, and the counts of all lists must be within their limits.
 */
void totem_encode(uint8_t *out, const struct totem_message *message);

/* Encodes only the TOTEM_MCAST_SIZE bytes of an MCAST's header, for a payload that is already in place. */
void totem_encode_mcast_header(uint8_t *out, const struct totem_header *header,
                               const struct totem_mcast *mcast);

/*
 * Returns whether sequence number `a` comes before `b`. The numbers of messages and tokens wrap around
 * (docs/spec/totem-protocol.md section 3).
 */
static inline bool totem_seq_before(uint32_t a, uint32_t b)
{
    const uint32_t half = UINT32_C(0x80000000);
    const uint32_t shift = UINT32_C(0x10000);

    return a > half || b > half ? a - shift < b - shift : a < b;
}

static inline bool totem_seq_not_after(uint32_t a, uint32_t b)
{
    return a == b || totem_seq_before(a, b);
}

static inline bool totem_ring_equal(const struct totem_ring_id *a, const struct totem_ring_id *b)
{
    return a->rep == b->rep && a->seq == b->seq;
}

#endif
