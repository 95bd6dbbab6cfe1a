/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The qnet protocol as data: message types, TLV types, enumerations and one struct per message, held in a
 * tagged union. Pure; used by the arbiter, the device, the simulator and the tests. Nothing here knows
 * about connections or votes. Numbers and rules: docs/spec/qnet-protocol.md sections 2 to 5.
 *
 * All integers on the wire are unsigned and big-endian.
 */
#ifndef QUORATE_COMMON_WIRE_WIRE_H
#define QUORATE_COMMON_WIRE_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"

#define WIRE_HEADER_SIZE 6        /* u16 type, u32 body length */
#define WIRE_TLV_HEADER_SIZE 4    /* u16 type, u16 value length */
#define WIRE_SIZE_DEFAULT 32768   /* largest message, header included, unless configured otherwise */
#define WIRE_NODES_MAX 2730       /* node infos in one message: what fits into WIRE_SIZE_DEFAULT */
#define WIRE_REASON_SIZE_MAX 1024 /* bytes in a reason text (our extension) */
#define WIRE_NODE_NAME_SIZE_MAX 255

enum wire_type {
    WIRE_PREINIT = 0,
    WIRE_PREINIT_REPLY = 1,
    WIRE_STARTTLS = 2,
    WIRE_INIT = 3,
    WIRE_INIT_REPLY = 4,
    WIRE_SERVER_ERROR = 5,
    WIRE_SET_OPTION = 6,
    WIRE_SET_OPTION_REPLY = 7,
    WIRE_ECHO_REQUEST = 8,
    WIRE_ECHO_REPLY = 9,
    WIRE_NODE_LIST = 10,
    WIRE_NODE_LIST_REPLY = 11,
    WIRE_ASK_FOR_VOTE = 12,
    WIRE_ASK_FOR_VOTE_REPLY = 13,
    WIRE_VOTE_INFO = 14,
    WIRE_VOTE_INFO_REPLY = 15,
    WIRE_HEURISTICS_CHANGE = 16,
    WIRE_HEURISTICS_CHANGE_REPLY = 17
};
#define WIRE_TYPE_COUNT 18

enum wire_tlv {
    WIRE_TLV_MSG_SEQ_NUMBER = 0,
    WIRE_TLV_CLUSTER_NAME = 1,
    WIRE_TLV_TLS_SUPPORTED = 2,
    WIRE_TLV_TLS_CLIENT_CERT_REQUIRED = 3,
    WIRE_TLV_SUPPORTED_MESSAGES = 4,
    WIRE_TLV_SUPPORTED_OPTIONS = 5,
    WIRE_TLV_REPLY_ERROR_CODE = 6,
    WIRE_TLV_SERVER_MAXIMUM_REQUEST_SIZE = 7,
    WIRE_TLV_SERVER_MAXIMUM_REPLY_SIZE = 8,
    WIRE_TLV_NODE_ID = 9,
    WIRE_TLV_SUPPORTED_DECISION_ALGORITHMS = 10,
    WIRE_TLV_DECISION_ALGORITHM = 11,
    WIRE_TLV_HEARTBEAT_INTERVAL = 12,
    WIRE_TLV_RING_ID = 13,
    WIRE_TLV_CONFIG_VERSION = 14,
    WIRE_TLV_DATA_CENTER_ID = 15,
    WIRE_TLV_NODE_STATE = 16,
    WIRE_TLV_NODE_INFO = 17,
    WIRE_TLV_NODE_LIST_TYPE = 18,
    WIRE_TLV_VOTE = 19,
    WIRE_TLV_QUORATE = 20,
    WIRE_TLV_TIE_BREAKER = 21,
    WIRE_TLV_HEURISTICS = 22,
    WIRE_TLV_KEEP_ACTIVE_PARTITION = 23,
    /*
     * The remaining types are our extensions. Upstream's programs ignore unknown types. An "unsolicited"
     * SET_OPTION_REPLY is one that answers no request.
     *
     * LEASE (u32 lease_ms, u32 hold_ms). In INIT, the device promises to stop casting ACK lease_ms after it
     * sent the newest echo that was answered. Its vote is gone hold_ms after that, or hold_ms after the
     * device dies. In INIT_REPLY, the arbiter states the values that it will honour.
     *
     * REASON (UTF-8, at most WIRE_REASON_SIZE_MAX bytes) explains the vote in any message that has one. It is
     * sent only to a device that has sent LEASE.
     *
     * FIELDS (a line of common/base/fields.h) is only for status.
     *  - Next to REASON, it gives the same explanation to programs.
     *  - In SET_OPTION, the device describes its host.
     *  - In an unsolicited SET_OPTION_REPLY, the arbiter says what it sees of the cluster. Only a device that
     *    has sent FIELDS gets this.
     *  - In PREINIT_REPLY, it is "arbiter=ID", which tells independent arbiters apart. This is sent only if
     *    PREINIT had FIELDS.
     *  - In SERVER_ERROR, it is "max_nodes=N" if the cluster has too many nodes. This is sent only to a
     *    device that has sent LEASE.
     *
     * INSTANCE (u64), in INIT, is a random number that identifies the device's process. A new connection with
     * the same node and instance replaces the old connection, instead of being refused as a duplicate.
     *
     * GROUP (u64, not 0) is in INIT_REPLY to a device that has sent LEASE. Arbiters that send the same number
     * share their records, and honour each other's grants.
     *
     * CAN_WAIT (empty), in PREINIT, says that this node's quorum does not depend on the vote now. So the
     * arbiter may serve the TLS handshakes of other nodes first.
     *
     * AGREEMENT (struct wire_agreement as u64, u32, u32) is in an unsolicited SET_OPTION_REPLY. The device
     * must store it on disk, and then report it in DEVICE_STATE.
     *
     * DEVICE_STATE is in INIT, and in SET_OPTION whenever the state has changed. It encodes struct
     * wire_device_state as the agreement, u32 setting_s, u32 device_timeout_ms, u32 extended_s, u64
     * extended_number, u8 flags (bits 0 and 1: claim; 2: promised; 3: elected; 4: forced; 5: stale_waits; 6:
     * promoted; 7: stale_is_default), u32 ring_change_ms and u32 heuristics_ms.
     *
     * EXTENDED (u32 node ID, u32 seconds, u64 number) describes an extended lease.
     *  - In VOTE_INFO with ACK, it grants the lease. Any other VOTE_INFO ends the receiver's extended lease.
     *  - In VOTE_INFO with NACK, it says how long the receiver must wait for that node's lease or data.
     *  - In an unsolicited SET_OPTION_REPLY, it is the lease that the node would get if its half were left
     *    alone. This is only for status.
     *
     * ENDED (a list of u64), in SET_OPTION, has the numbers of extended leases that have ended for good.
     *
     * OFF (a list of u64), in SET_OPTION, has the nodes that an administrator has confirmed to be off. The
     * reply lists those that are still running. If there are any, the arbiter has changed nothing.
     *
     * NODE_NAME (text, at most WIRE_NODE_NAME_SIZE_MAX bytes), in INIT, is the node's name in corosync.conf.
     * It is only for status.
     *
     * REASON and FIELDS, in an unsolicited ASK_FOR_VOTE_REPLY with NO_CHANGE, replace the explanation of the
     * verdict in force. That is only for status.
     *
     * WEIGHT (u64) is the weight of the node's services. A value above WIRE_WEIGHT_MAX means unknown. A
     * membership list has the weight from before its ring formed, which decisions use. SET_OPTION has the
     * present weight, which is only for status.
     *
     * WEIGHTS (pairs of u32 node ID and u64 weight), in an unsolicited SET_OPTION_REPLY, has the present
     * weights that the arbiter knows. It is only for status, and goes to the nodes whose weight is known.
     */
    WIRE_TLV_LEASE = 0x5101,
    WIRE_TLV_REASON = 0x5102,
    WIRE_TLV_INSTANCE = 0x5103,
    WIRE_TLV_GROUP = 0x5104,
    WIRE_TLV_CAN_WAIT = 0x5105,
    WIRE_TLV_AGREEMENT = 0x5107,
    WIRE_TLV_EXTENDED = 0x5108,
    WIRE_TLV_NODE_NAME = 0x5109,
    WIRE_TLV_DEVICE_STATE = 0x510a,
    WIRE_TLV_ENDED = 0x510b,
    WIRE_TLV_OFF = 0x510c,
    WIRE_TLV_WEIGHT = 0x5110,
    WIRE_TLV_WEIGHTS = 0x5111,
    WIRE_TLV_FIELDS = 0x5118
};
#define WIRE_TLV_COUNT 24 /* standard TLV types 0..23 */

/* Bits of wire_message.present: 1 << type for the standard ones, then the extensions. */
#define WIRE_HAS(tlv) (UINT64_C(1) << (tlv))
#define WIRE_HAS_LEASE (UINT64_C(1) << 24)
#define WIRE_HAS_REASON (UINT64_C(1) << 25)
#define WIRE_HAS_INSTANCE (UINT64_C(1) << 26)
#define WIRE_HAS_GROUP (UINT64_C(1) << 27)
#define WIRE_HAS_CAN_WAIT (UINT64_C(1) << 28)
#define WIRE_HAS_DEVICE_STATE (UINT64_C(1) << 29)
#define WIRE_HAS_AGREEMENT (UINT64_C(1) << 30)
#define WIRE_HAS_EXTENDED (UINT64_C(1) << 31)
#define WIRE_HAS_NODE_NAME (UINT64_C(1) << 32)
#define WIRE_HAS_FIELDS (UINT64_C(1) << 33)
#define WIRE_HAS_WEIGHT (UINT64_C(1) << 34)
#define WIRE_HAS_WEIGHTS (UINT64_C(1) << 35)
#define WIRE_HAS_ENDED (UINT64_C(1) << 36)
/* What our device adds to every INIT. */
#define WIRE_HAS_OUR_INIT (WIRE_HAS_LEASE | WIRE_HAS_INSTANCE | WIRE_HAS_DEVICE_STATE)
#define WIRE_HAS_OFF (UINT64_C(1) << 37)

enum wire_tls_supported { WIRE_TLS_UNSUPPORTED = 0, WIRE_TLS_SUPPORTED = 1, WIRE_TLS_REQUIRED = 2 };
enum wire_algorithm {
    WIRE_ALGORITHM_TEST = 0,
    WIRE_ALGORITHM_FFSPLIT = 1,
    WIRE_ALGORITHM_2NODELMS = 2,
    WIRE_ALGORITHM_LMS = 3
};
#define WIRE_ALGORITHM_COUNT 4
enum wire_node_state {
    WIRE_NODE_STATE_NOT_SET = 0, /* never on the wire */
    WIRE_NODE_STATE_MEMBER = 1,
    WIRE_NODE_STATE_DEAD = 2,
    WIRE_NODE_STATE_LEAVING = 3
};
enum wire_node_list_type {
    WIRE_LIST_INITIAL_CONFIG = 0,
    WIRE_LIST_CHANGED_CONFIG = 1,
    WIRE_LIST_MEMBERSHIP = 2,
    WIRE_LIST_QUORUM = 3
};
enum wire_vote {
    WIRE_VOTE_UNDEFINED = 0, /* never on the wire */
    WIRE_VOTE_ACK = 1,
    WIRE_VOTE_NACK = 2,
    WIRE_VOTE_ASK_LATER = 3,
    WIRE_VOTE_WAIT_FOR_REPLY = 4,
    WIRE_VOTE_NO_CHANGE = 5
};
enum wire_tie_breaker_mode {
    WIRE_TIE_BREAKER_LOWEST = 1,
    WIRE_TIE_BREAKER_HIGHEST = 2,
    WIRE_TIE_BREAKER_NODE_ID = 3
};
enum wire_heuristics {
    WIRE_HEURISTICS_UNDEFINED = 0, /* expressed by leaving the TLV out */
    WIRE_HEURISTICS_PASS = 1,
    WIRE_HEURISTICS_FAIL = 2
};
enum wire_error {
    WIRE_ERROR_NONE = 0,
    WIRE_ERROR_UNSUPPORTED_NEEDED_MESSAGE = 1,
    WIRE_ERROR_UNSUPPORTED_NEEDED_OPTION = 2,
    WIRE_ERROR_TLS_REQUIRED = 3,
    WIRE_ERROR_UNSUPPORTED_MESSAGE = 4,
    WIRE_ERROR_MESSAGE_TOO_LONG = 5,
    WIRE_ERROR_PREINIT_REQUIRED = 6,
    WIRE_ERROR_MISSING_OPTION = 7,
    WIRE_ERROR_UNEXPECTED_MESSAGE = 8,
    WIRE_ERROR_DECODING = 9,
    WIRE_ERROR_INTERNAL = 10,
    WIRE_ERROR_INIT_REQUIRED = 11,
    WIRE_ERROR_UNSUPPORTED_ALGORITHM = 12,
    WIRE_ERROR_INVALID_HEARTBEAT_INTERVAL = 13,
    WIRE_ERROR_UNSUPPORTED_BY_ALGORITHM = 14,
    WIRE_ERROR_TIE_BREAKER_DIFFERS = 15,
    WIRE_ERROR_ALGORITHM_DIFFERS = 16,
    WIRE_ERROR_DUPLICATE_NODE_ID = 17,
    WIRE_ERROR_INVALID_CONFIG_LIST = 18,
    WIRE_ERROR_INVALID_MEMBERSHIP_LIST = 19,
    /* Our extension, sent only to our devices: another cluster with this name is being served. */
    WIRE_ERROR_NAME_TAKEN = 0x5104
};

/* A view into somebody else's bytes; not terminated. */
struct wire_bytes {
    const uint8_t *data;
    size_t size;
};

struct wire_ring_id {
    uint32_t node_id; /* the ring's representative */
    uint64_t seq;
};

struct wire_tie_breaker {
    enum wire_tie_breaker_mode mode;
    uint32_t node_id; /* 0 and ignored unless mode is WIRE_TIE_BREAKER_NODE_ID */
};

struct wire_lease {
    uint32_t lease_ms;
    uint32_t hold_ms;
};

/* The length of an extended lease that never ends (quorum.device.net.without_arbiter: always). */
#define WIRE_FOREVER_S UINT32_MAX

/* What the nodes of a cluster have agreed to (docs/design/safety.md, "The extended lease"). */
struct wire_agreement {
    uint64_t id;       /* a random ID, or 0 if there is no agreement */
    uint32_t seconds;  /* the longest extended lease that any node may hold */
    uint32_t common_s; /* every node has stored an agreement of at least this many seconds */
};

/* A claim is what a connecting device says about its present hold on the vote. */
enum wire_claim {
    WIRE_CLAIM_NONE = 0,
    /* The device's lease still runs, or its last verdict was an ACK for its present ring. */
    WIRE_CLAIM_LAST_HOLDER = 1,
    /* The device is casting YES now, in a ring of exactly half of the nodes. */
    WIRE_CLAIM_SOLE_HOLDER = 2
};

struct wire_device_state {
    struct wire_agreement stored; /* the agreement on the node's disk */
    uint32_t setting_s;           /* quorum.device.net.without_arbiter */
    uint32_t device_timeout_ms;   /* quorum.device.timeout */
    uint32_t ring_change_ms;      /* the token and consensus timeouts together; 0: not known */
    /* How long heuristics may delay the device's next report, or 0 if they do not. */
    uint32_t heuristics_ms;
    /* Only in INIT: the full length of the extended lease that the device holds, or 0. */
    uint32_t extended_s;
    /* Only in INIT: the number of the extended lease that the device holds. */
    uint64_t extended_number;
    /* Only in INIT: an enum wire_claim. */
    uint8_t claim;
    /* The device has promised the vote to the other node in a pre-election, and casts NO in every ring. */
    bool promised;
    /* The device has won a pre-election, and casts YES whatever the arbiter says. */
    bool elected;
    /* An administrator has forced the device's vote, until the next verdict. */
    bool forced;
    /* The device asks that stale nodes wait, because of stale_node or of replicated data. */
    bool stale_waits;
    /*
     * Nobody has set stale_node, and the device does not ask to end that rule. Without `stale_waits`, this
     * means that the device does not know whether there is replicated data.
     */
    bool stale_is_default;
    bool promoted; /* the services probe last saw a promoted resource on this node */
};

struct wire_extended {
    uint32_t node_id;
    uint32_t seconds;
    /* The lease's unique number, or 0 if the arbiter has lost its records and only assumes this lease. */
    uint64_t number;
};

#define WIRE_NUMBERS_MAX 32

struct wire_numbers {
    uint32_t count;
    uint64_t values[WIRE_NUMBERS_MAX];
};

/* The largest weight of a node, chosen so that the sum over WIRE_NODES_MAX nodes fits into an int64_t. */
#define WIRE_WEIGHT_MAX UINT64_C(1000000000000000)
#define WIRE_WEIGHTS_MAX 64 /* the most nodes in one WEIGHTS TLV */

struct wire_weight {
    bool is_known;
    uint64_t value; /* 0 unless is_known */
};

struct wire_weights {
    uint32_t count;
    uint32_t node_ids[WIRE_WEIGHTS_MAX];
    uint64_t values[WIRE_WEIGHTS_MAX];
};

struct wire_node_info {
    uint32_t node_id;        /* never 0 */
    uint32_t data_center_id; /* 0: not set */
    enum wire_node_state state;
};

struct wire_preinit {
    struct wire_bytes cluster_name; /* any bytes, NUL included */
};
struct wire_preinit_reply {
    enum wire_tls_supported tls_supported;
    uint8_t tls_client_cert_required; /* we send only 0 or 1, but a peer may send any byte */
};
struct wire_init {
    uint32_t node_id;
    uint32_t algorithm; /* any u16; the receiver checks it */
    uint32_t heartbeat_ms;
    struct wire_tie_breaker tie_breaker;
    struct wire_ring_id ring_id;
    struct wire_lease lease;        /* valid with WIRE_HAS_LEASE */
    uint64_t instance;              /* valid with WIRE_HAS_INSTANCE */
    struct wire_device_state state; /* valid with WIRE_HAS_DEVICE_STATE */
    struct wire_bytes node_name;    /* valid with WIRE_HAS_NODE_NAME; may hold any bytes */
    /*
     * Arrays of big-endian u16. If `data` is NULL and `size` is not 0, the encoder lists all standard types.
     */
    struct wire_bytes supported_messages;
    struct wire_bytes supported_options;
};
struct wire_init_reply {
    enum wire_error error;
    uint32_t maximum_request_size; /* bytes, header included */
    uint32_t maximum_reply_size;
    struct wire_lease lease; /* valid with WIRE_HAS_LEASE */
    uint64_t group;          /* valid with WIRE_HAS_GROUP */
    struct wire_bytes supported_messages;
    struct wire_bytes supported_options;
    struct wire_bytes supported_algorithms;
};
struct wire_server_error {
    uint32_t error; /* an enum wire_error, but a peer may send any u16 */
};
/* The body of SET_OPTION and SET_OPTION_REPLY. wire_message.present says which fields are valid. */
struct wire_set_option {
    uint32_t heartbeat_ms;
    bool keep_active_partition;
    struct wire_device_state state;  /* in the request, with WIRE_HAS_DEVICE_STATE */
    struct wire_agreement agreement; /* in the reply, with WIRE_HAS_AGREEMENT */
    struct wire_extended extended;   /* in the reply, with WIRE_HAS_EXTENDED */
    struct wire_weight weight;       /* in the request, with WIRE_HAS_WEIGHT */
    struct wire_weights weights;     /* in the reply, with WIRE_HAS_WEIGHTS */
    struct wire_numbers ended;       /* in the request, with WIRE_HAS_ENDED */
    struct wire_numbers off;         /* in request and reply, with WIRE_HAS_OFF */
};
struct wire_node_list {
    enum wire_node_list_type list_type;
    struct wire_ring_id ring_id; /* only in a membership list */
    uint64_t config_version;     /* optional, and only in configuration lists */
    bool quorate;                /* only in a quorum list */
    enum wire_heuristics heuristics;
    struct wire_weight weight; /* only in a membership list, with WIRE_HAS_WEIGHT */
    uint32_t node_count;
    struct wire_node_info nodes[WIRE_NODES_MAX]; /* in wire order, duplicates kept */
};
/* The body of NODE_LIST_REPLY, ASK_FOR_VOTE_REPLY, VOTE_INFO and HEURISTICS_CHANGE_REPLY. */
struct wire_vote_message {
    enum wire_vote vote;
    struct wire_ring_id ring_id;
    enum wire_node_list_type list_type; /* only in NODE_LIST_REPLY */
    enum wire_heuristics heuristics;    /* only in HEURISTICS_CHANGE_REPLY */
    struct wire_bytes reason;           /* valid with WIRE_HAS_REASON */
    struct wire_extended extended;      /* only in VOTE_INFO, with WIRE_HAS_EXTENDED */
};
struct wire_heuristics_change {
    enum wire_heuristics heuristics;
};

/*
 * One decoded (or to be encoded) message. `present` tells which TLVs are there; a field whose TLV is absent
 * is zero. STARTTLS, ECHO_REQUEST, ECHO_REPLY, ASK_FOR_VOTE and VOTE_INFO_REPLY have no fields besides seq.
 * The node list makes the struct about 33 KB large, so do not keep one for each connection.
 */
struct wire_message {
    enum wire_type type;
    uint64_t present;
    uint32_t seq;             /* valid with WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) */
    struct wire_bytes fields; /* valid with WIRE_HAS_FIELDS; may hold any bytes */
    union {
        struct wire_preinit preinit;
        struct wire_preinit_reply preinit_reply;
        struct wire_init init;
        struct wire_init_reply init_reply;
        struct wire_server_error server_error;
        struct wire_set_option set_option;
        struct wire_node_list node_list;
        struct wire_vote_message vote;
        struct wire_heuristics_change heuristics_change;
    } u;
};

/*
 * Decodes one whole message, including its header. The views in `out` point into `bytes`.
 *
 * Returns false if `size` does not match the header, the type is unknown, or the body breaks the rules of
 * section 5.2. The receiver then answers WIRE_ERROR_DECODING. In that case only out->type is valid, and
 * out->seq if out->present has its bit.
 *
 * The TLVs are handled as follows:
 *  - Unknown TLVs are ignored. If a TLV is repeated, the last one wins.
 *  - Node infos accumulate, and more than WIRE_NODES_MAX are an error. Only their node ID, data center and
 *    state are read.
 *  - Known TLVs that do not belong to the message's type are validated, and then dropped.
 *  - Missing TLVs are no error here; see wire_has_required().
 */
bool wire_decode(const uint8_t *bytes, size_t size, struct wire_message *out);

/* Returns whether the message has all TLVs that its receiver requires (see the table in section 3). */
bool wire_has_required(const struct wire_message *message);

/*
 * Appends the encoded message to `buf`, with the TLVs in upstream's order (section 3.1). Sets buf->failed if
 * memory runs out.
 *
 * A TLV is written if it belongs to the message's type and its bit is set in message->present. NODE_LIST has
 * two exceptions: it gets node_count node infos, and it gets HEURISTICS unless that field is undefined. A
 * reason longer than WIRE_REASON_SIZE_MAX is truncated at a character boundary. A value that a receiver would
 * refuse, such as an undefined vote, fails an assertion.
 */
void wire_encode(struct q_buf *buf, const struct wire_message *message);

/* Adds the FIELDS TLV to the message, unless `line` is empty. The message borrows the line. */
void wire_set_fields(struct wire_message *message, const char *line);

/* Returns whether a standard TLV was (or is to be) in the message. */
static inline bool wire_has(const struct wire_message *message, enum wire_tlv tlv)
{
    return (message->present & WIRE_HAS(tlv)) != 0;
}

bool wire_ring_id_equal(struct wire_ring_id a, struct wire_ring_id b);
bool wire_tie_breaker_equal(struct wire_tie_breaker a, struct wire_tie_breaker b);
bool wire_agreement_equal(struct wire_agreement a, struct wire_agreement b);
bool wire_numbers_equal(const struct wire_numbers *a, const struct wire_numbers *b);
bool wire_numbers_have(const struct wire_numbers *numbers, uint64_t value); /* the value 0 is never found */
/*
 * Returns whether a cluster can get extended leases: it has two nodes, or uses ffsplit with an even number.
 * Only in those clusters does the arbiter's vote always decide between two exact halves.
 */
bool wire_has_halves(enum wire_algorithm algorithm, uint32_t node_count);
/* Returns whether this INIT comes from our device. Any other client is treated like upstream's. */
bool wire_is_our_init(const struct wire_message *init);
bool wire_type_is_known(uint32_t type);
bool wire_type_is_server_only(enum wire_type type); /* types only an arbiter sends */

/* These return a name for logs, such as "NODE_LIST" or "ACK". An unknown value gives "unknown". */
const char *wire_type_name(enum wire_type type);
const char *wire_algorithm_name(uint32_t algorithm);
const char *wire_vote_name(enum wire_vote vote);
const char *wire_heuristics_name(enum wire_heuristics heuristics); /* "undefined", "pass", "fail" */
const char *wire_error_text(uint32_t error);

/* Writes the length of an extended lease, such as "for 5 minutes" or "indefinitely". Returns `text`. */
#define WIRE_DURATION_TEXT_SIZE 48
const char *wire_duration_text(uint32_t seconds, char text[WIRE_DURATION_TEXT_SIZE]);

#endif
