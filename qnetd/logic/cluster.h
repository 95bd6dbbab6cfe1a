/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A cluster as the arbiter knows it: its members, what they have reported, and what they were granted. A
 * member is a connected client, or the expiring grant of one that vanished while it held the vote.
 *
 * The arbiter creates a cluster at its first INIT or from a grant record. It frees the cluster when the last
 * client has left and the last grant has expired, unless there is an agreement to remember (cluster_is_idle).
 * The shell may read these structs for status, but must not change them or keep a pointer across a step.
 */
#ifndef QUORATE_QNETD_LOGIC_CLUSTER_H
#define QUORATE_QNETD_LOGIC_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/cluster_identity.h"
#include "common/base/deadline_heap.h"
#include "common/base/node_set.h"
#include "common/wire/wire.h"
#include "qnetd/logic/grant_record.h"
#include "qnetd/logic/verdict.h"

/* What a client has reported since its INIT. */
struct report {
    bool keep_active_partition;
    bool has_config;
    bool has_config_version;
    uint64_t config_version;
    struct node_set config;
    struct wire_node_info *config_nodes; /* as sent: order and data centres, for status */
    uint32_t config_node_count;
    bool has_membership;
    struct node_set membership;      /* as reported; always contains the node */
    struct wire_ring_id ring;        /* of INIT, then of the latest membership list */
    enum wire_heuristics heuristics; /* latest of either kind: what decisions use */
    enum wire_heuristics heuristics_membership;
    enum wire_heuristics heuristics_regular;
    struct wire_weight ring_weight;                   /* from before that ring: what decisions use */
    struct wire_weight weight;                        /* the present one, for status */
    bool has_quorum;                                  /* a quorum list came */
    bool quorate;                                     /* as reported */
    uint64_t reviewed_id;                             /* the stored agreement that has been dealt with */
    bool wants_presence, hosts_arbiter, is_read_only; /* presence.c */
    uint32_t expected_votes, token_ms;                /* likewise; 0: not known */
};

/* What the arbiter has told a client on its present connection, and what became of it. */
struct member_vote {
    uint32_t seq;             /* of the newest VOTE_INFO */
    enum wire_vote verdict;   /* newest ACK or NACK, else WIRE_VOTE_UNDEFINED */
    struct wire_ring_id ring; /* for which it was */
    uint64_t sent_ms;
    bool unconfirmed; /* the newest VOTE_INFO awaits its confirmation */
    /* NACK is confirmed, but the node has not yet reported that it lost quorum */
    bool withdrawing;
    uint64_t withdrawing_until_ms; /* after this it is no longer waited for */
    bool relapsed;                 /* it said it was quorate after it had confirmed NACK for this ring */
    bool is_due;                   /* it reported a membership that no verdict has answered yet */
    enum wire_vote latest;         /* in any message, for status; WIRE_VOTE_UNDEFINED: none yet */
    /* The extended lease that the newest VOTE_INFO granted; before the first, the one that INIT reported. */
    uint32_t extended_s;
    uint64_t claimed_number; /* of the one that INIT reported */
    uint64_t wait_digest;    /* of the long wait that the newest NACK named */
    uint32_t available_s;    /* the extended lease that it was told it would get if it were alone */
    uint64_t weights_digest; /* of the weights that it was last sent */
    bool knows_of_dispute;   /* node lists differed when the newest VOTE_INFO was sent */
    bool knows_of_split;     /* cluster->is_split, when the verdict was sent */
    uint64_t presence;       /* a digest of what it was told of the other nodes */
    uint64_t contested_ms;   /* when another connection last claimed its node ID; 0: never */
};

enum grant_state {
    GRANT_NONE,    /* the node cannot be casting an ACK of ours */
    GRANT_HELD,    /* connected; an ACK is in force, or its revocation is not confirmed yet */
    GRANT_EXPIRING /* disconnected; the ACK may be in force until grant_end_ms() */
};

/* Whether a node may be casting an ACK of ours, connected or not, and what the record on disk says about
 * it. */
struct grant {
    enum grant_state state;
    uint64_t cast_until_ms;     /* GRANT_EXPIRING: the end of the ordinary lease, */
    uint64_t until_ms;          /* and when the node's ring has withdrawn that vote (lease_withdrawal_ms) */
    struct node_set ring;       /* GRANT_EXPIRING: the members of that ring; empty: not known */
    uint32_t lease_ms;          /* GRANT_EXPIRING: the whole lease it was given, for the record */
    bool restored;              /* this expiring grant was read from a record */
    uint32_t recorded_lease_ms; /* 0: the record does not name the node */

    /* The extended lease. All lengths are whole lengths in seconds, or 0, or WIRE_FOREVER_S. */
    uint32_t extended_s;        /* the node may hold this one */
    uint64_t extended_until_ms; /* GRANT_EXPIRING: its end; ARBITER_NEVER with WIRE_FOREVER_S */
    uint32_t withdrawal_ms;     /* is added to its length (lease_withdrawal_ms) */
    uint32_t planned_s;         /* to be offered as soon as it is in the durable record */
    uint32_t saving_s;          /* in the newest durable record that was emitted */
    uint32_t saved_s;           /* certainly on disk */
    uint64_t number;            /* of the lease that is held or planned; 0: not known */
    struct node_set half;       /* the ring in which it counts; empty: not known */
    bool is_inherited;          /* it was granted before this arbiter began to serve the cluster */
};

struct member {
    struct member *next; /* ascending node id */
    uint32_t node_id;

    /* The connection, meaningful while conn != 0. */
    uint64_t conn;
    char peer[64]; /* printable address */
    bool tls_active;
    bool tls_cert_verified;
    uint32_t heartbeat_ms;         /* H in force */
    uint32_t heartbeat_ms_longest; /* the longest H announced on this connection: bounds the lease */
    bool has_lease;                /* a device of ours: it stated its bounds */
    struct wire_lease lease;
    bool has_instance; /* and which process it is */
    uint64_t instance;
    uint64_t heard_ms; /* last complete message */
    uint64_t joined_ms;
    bool has_state; /* a device of ours that knows of extended leases */
    struct wire_device_state state;
    uint64_t heuristics_since_ms; /* while state.heuristics_ms is set: since when */
    enum wire_claim claim;        /* as in INIT; then by its verdicts */
    uint64_t new_until_ms;        /* it counts as having just arrived until then (arrival.c) */

    struct report reported;
    struct member_vote vote;
    struct grant grant;
};

enum cluster_phase {
    CLUSTER_EMPTY,      /* nobody reports */
    CLUSTER_UNSTABLE,   /* reports contradict each other; bounded wait until unstable_until_ms */
    CLUSTER_WAITING,    /* decided; losers must confirm or their leases end before winners are told */
    CLUSTER_PERSISTING, /* decided; the grant is being recorded */
    CLUSTER_SETTLED     /* every reporting client has its verdict */
};

/* To whom ACKs last went out. */
struct cluster_grant {
    struct node_set nodes;  /* the partition (keep-active-partition) */
    struct node_set config; /* the configured nodes by which it won; empty: not known */
    uint64_t since_ms;      /* when it went to these nodes, or this arbiter learned of that */
    bool is_exclusive;      /* it excluded all others (not a harmless strict majority) */
};

/* What the newest winner gives back if it shuts down cleanly right after its vote (stale.c). */
struct cluster_handback {
    uint64_t until_ms;       /* 0: it gives nothing back */
    struct node_set current; /* as in struct freshness, when it got the vote */
    uint32_t since_s;
    struct node_set left; /* the nodes that have shut down cleanly since, and have not returned */
};

/* What the grant record on disk says, or will say; also grant.recorded_lease_ms of each member. */
struct cluster_record {
    bool is_written;
    bool in_flight; /* emitted and not answered */
    bool is_due;    /* in the arbiter's list of PERSIST actions that end this step */
    struct cluster *next_due;
    uint64_t generation; /* of the newest PERSIST */
    uint64_t retry_ms;   /* a failed PERSIST is tried again then */
    /* The stored record names so many holders, and the newest PERSIST so many. */
    uint32_t stored_count;
    uint32_t emitted_count;
    /* After a failed rewrite, the record is not pruned before this time. */
    uint64_t prune_from_ms;
    struct node_set active;
    struct node_set config;
    struct cluster_identity identity;
    bool incomplete; /* as in struct grant_record */
};

/* The record that survives a reboot (durable.c). Its versions are compared by a digest of the contents. */
struct cluster_durable {
    uint64_t digest; /* of the newest that was emitted or restored; 0: it is empty */
    uint64_t generation;
    bool in_flight;
    bool failed;               /* the newest write failed */
    bool is_probing;           /* write it even if nothing has changed, to learn whether that works */
    uint64_t retry_ms;         /* failed: when to try again */
    uint64_t awaited_until_ms; /* ACKs wait for the write until then at most */
};

enum proposal_step {
    PROPOSAL_NONE,   /* also after a node has come or gone */
    PROPOSAL_SAVING, /* the arbiter writes its record first */
    PROPOSAL_SENT,   /* the nodes are storing the new ID */
    PROPOSAL_DONE    /* it was adopted, and the nodes have been told the exact length */
};

/* The newest agreement that this run of the arbiter has begun to make. */
struct cluster_proposal {
    struct wire_agreement terms;
    enum proposal_step step;
    uint64_t replaced_id; /* as in struct agreement */
    bool is_resumed;      /* it completes a renewal that was interrupted */
    bool was_adopted;     /* it became the cluster's agreement, whose length has not been lowered since */
};

struct cluster {
    struct cluster *next; /* in order of appearance */
    struct cluster *previous;
    uint64_t id; /* never reused */
    struct wire_bytes name;
    char label[96]; /* the name made printable, for logs */
    /* the identity that owns the name as long as this cluster exists; none: nobody does yet */
    struct cluster_identity identity;
    /* of the clusters opened without a certificate from the same place; NULL: not so opened */
    uint32_t *origin_count;

    enum wire_algorithm algorithm;
    struct wire_tie_breaker tie_breaker;
    struct member *members; /* connected clients and expiring grants, ascending node id */
    uint32_t connected_count;
    uint32_t expiring_count;
    uint64_t since_ms;      /* this arbiter serves it since then, */
    bool restored_complete; /* and knows every grant from before */

    /* The verdict in force, and its delivery. */
    enum cluster_phase phase;
    struct verdict verdict;
    bool config_disputed;   /* the nodes had different node lists when that was decided */
    bool is_split;          /* several partitions reported for that verdict */
    uint64_t decided_ms;    /* when it was reached */
    struct node_set winner; /* membership of the winning partition; empty: nobody */
    struct wire_ring_id winner_ring;
    struct node_set config; /* the configured nodes it was reached by */
    /* reports contradict each other: the arbiter decides anyway from then on; else ARBITER_NEVER */
    uint64_t unstable_until_ms;
    /* CLUSTER_WAITING: latest end of what is waited for; ARBITER_NEVER if unknown */
    uint64_t waiting_until_ms;
    enum cause_wait waiting_code; /* CLUSTER_WAITING: the cause, for programs */
    /* what is being waited for, in words; "": nothing, or only the record being written */
    char waiting_for[VERDICT_REASON_SIZE];
    bool waited;                       /* it had to wait for a lease: its delivery is logged */
    char warning[VERDICT_REASON_SIZE]; /* what went wrong in the newest wait, and what to set; "": nothing */

    struct cluster_grant granted;
    struct cluster_handback handback;
    struct cluster_record record;
    /* nodes whose votes from before the start are known, since all of them reported at once */
    struct node_set accounted;

    struct agreement agreement;
    struct cluster_proposal proposal;
    struct wire_agreement seen[4]; /* those that this run has allowed for, the newest first */
    bool lacked_record;            /* a node has come with an agreement that this run did not know */
    uint64_t number_count;         /* of cluster_new_number */
    struct node_set confirmed_off; /* by an administrator, and not seen since */
    struct node_set unrivalled;    /* a half that no inherited lease can exclude */
    struct node_set superseded;    /* a later ring has ended their last extended lease, unknown to them */
    struct cluster_durable durable;
    uint64_t extend_from_ms; /* no extended lease begins earlier: the other node may be about to return */
    uint64_t steady_from_ms; /* nor earlier than this: the winners have only just regained the vote */
    uint32_t waits_for;      /* nobody gets the vote because of this absent node; 0: none */
    bool waits_for_data;     /* because that node is current (stale.c), not for its extended lease */

    /* For status: the latest refusal of a second machine with a member's node ID. */
    struct {
        uint32_t node_id; /* 0: none */
        uint64_t seen_ms;
        char host[64];
    } duplicate;
    /* The same for a node whose algorithm or tie-breaker differs from the members'. */
    struct {
        uint32_t node_id; /* 0: none */
        uint64_t seen_ms;
        enum wire_error error;
    } dissenter;
    uint64_t namesake_ms; /* when another cluster of this name was last refused; 0: never */

    bool warned_odd;         /* said once: an odd number of nodes under ffsplit */
    bool warned_tie_breaker; /* said once: the tie-breaker is not a configured node */

    struct deadline deadline; /* in the arbiter's heap */
};

/* Returns whether no node is connected and no grant is left. Only the logic ever sees such a cluster. */
bool cluster_is_idle(const struct cluster *cluster);

/* Returns when an expiring grant's ordinary and extended lease have both ended; may be ARBITER_NEVER. */
uint64_t grant_end_ms(const struct grant *grant);

/* Returns whether "stale_node: wait" is in force. */
bool cluster_refuses_stale(const struct cluster *cluster);

/* Adds the fields "since" and "current", if a listed node is stale. */
void cluster_add_current(const struct cluster *cluster, char line[FIELDS_SIZE]);

/* Returns when the wait for cluster->waits_for ends; may be ARBITER_NEVER; 0: there is none. */
uint64_t cluster_refusal_end_ms(const struct cluster *cluster);

/* Returns whether this connected member has stored the cluster's agreement, and no renewal has begun. */
bool member_has_agreement(const struct cluster *cluster, const struct member *member);

/* Takes part in decisions: connected, and has sent what its algorithm needs since INIT. */
bool member_is_reporting(const struct cluster *cluster, const struct member *member);

/* Hashes a name, never to 0. Unlike a cluster's id, it stays the same when all nodes leave and return. */
uint64_t cluster_name_hash(struct wire_bytes name);

struct member *cluster_find_member(const struct cluster *cluster, uint32_t node_id);

#endif
