/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A cluster as the arbiter knows it: its members, what they have reported, and what they were granted. A
 * member is a connected client, or the expiring grant of a client that vanished while it held the vote.
 *
 * The arbiter creates a cluster at its first INIT or from a grant record. It frees the cluster when the last
 * client has left and the last grant has expired, unless there is something to remember (registry_keeps).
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
#include "qnetd/logic/algorithms/verdict.h"
#include "qnetd/logic/claimant.h"
#include "qnetd/logic/grant_record.h"

/*
 * An extended lease begins only when its half has had the vote for this long, and the other half has been
 * gone for this long or has shut down cleanly.
 */
#define EXTENDED_DELAY_MS 10000

/* What a client has reported since its INIT. */
struct report {
    bool keep_active_partition;
    bool has_config;
    bool has_config_version;
    uint64_t config_version;
    struct node_set config;
    /* The configured nodes as they were sent, with their order and data centers. Only for status. */
    struct wire_node_info *config_nodes;
    uint32_t config_node_count;
    bool has_membership;
    /* The members of the node's ring. The node itself is always among them. */
    struct node_set membership;
    /* The ring ID from the latest membership list, or from INIT before the first list. */
    struct wire_ring_id ring;
    /* The latest result, whether from a ring change or from a regular run. Decisions use this field. */
    enum wire_heuristics heuristics;
    enum wire_heuristics heuristics_membership;
    enum wire_heuristics heuristics_regular;
    /* The weight of the node's services before `ring` formed. Decisions use this field. */
    struct wire_weight ring_weight;
    /* The present weight of the node's services. Only for status. */
    struct wire_weight weight;
    /* A quorum list has arrived, so `quorate` is valid. */
    bool has_quorum;
    bool quorate;
    /* The agreement ID from this node that agreement_review() has handled last. */
    uint64_t reviewed_id;
    /*
     * These flags are only for status (presence.c).
     *  - wants_presence: the device wants to be told about the other nodes.
     *  - hosts_arbiter: the arbiter runs on the node's machine.
     *  - is_read_only: the node's corosync cannot write to disk.
     */
    bool wants_presence, hosts_arbiter, is_read_only;
    /* The node's expected votes and token timeout, for status. Each is 0 if it is unknown. */
    uint32_t expected_votes, token_ms;
    /* A digest of the node's quorum settings, for status, or 0 if it is unknown. */
    uint32_t quorum_digest;
};

/* What the arbiter has told a client on its present connection, and what became of it. */
struct member_vote {
    uint32_t seq;             /* the sequence number of the newest VOTE_INFO */
    enum wire_vote verdict;   /* newest ACK or NACK, else WIRE_VOTE_UNDEFINED */
    struct wire_ring_id ring; /* the ring that `verdict` applies to */
    uint64_t sent_ms;
    bool unconfirmed; /* the newest VOTE_INFO awaits its confirmation */
    /* The node has confirmed a NACK, but has not yet reported that it lost quorum. */
    bool withdrawing;
    /* The arbiter waits for the node to report its loss of quorum until this time at most. */
    uint64_t withdrawing_until_ms;
    /* The node has reported quorum after it had confirmed a NACK for this ring. */
    bool relapsed;
    /* A node with an ACK that still reports no quorum at this time does not use the vote (incumbent.c). */
    uint64_t quorum_due_ms;
    /* The node has only just regained the vote, and makes no other node stale before this time (stale.c). */
    uint64_t steady_from_ms;
    /* The node is owed a new verdict, because it has reported a membership or has relapsed. */
    bool is_due;
    /* The vote in the latest message of any type, for status. Initially WIRE_VOTE_UNDEFINED. */
    enum wire_vote latest;
    /*
     * The length of the extended lease that the newest VOTE_INFO granted. Until the first VOTE_INFO is sent,
     * this is the length that the device reported in INIT. It is 0 if there is no lease, or if the lease has
     * ended.
     */
    uint32_t extended_s;
    /* The number of the extended lease that the device reported in INIT. */
    uint64_t claimed_number;
    /* A hash of the wait that the newest NACK announced: its reason, and when it ends. */
    uint64_t wait_digest;
    /*
     * The length of the extended lease that this node's half would get if it were left alone. This is the
     * value that the device was last told.
     */
    uint32_t available_s;
    /* A hash of the service weights that the device was last sent. */
    uint64_t weights_digest;
    /* A hash of the explanation that the device was last given (explanation.c). */
    uint64_t explanation;
    /* A hash of what the device was last told about the other nodes (presence.c). */
    uint64_t presence;
};

enum grant_state {
    GRANT_NONE,    /* the node cannot be casting an ACK of ours */
    GRANT_HELD,    /* connected; an ACK may be in force, even one from before this session */
    GRANT_EXPIRING /* has not reported since it left; the ACK may last until grant_end_ms() */
};

/* Whether a node may be casting an ACK of ours, connected or not, and what the record on disk says about
 * it. */
struct grant {
    enum grant_state state;
    /* For an expiring grant: when the ordinary lease ends, and the device has stopped casting the vote. */
    uint64_t cast_until_ms;
    /* For an expiring grant: when the node's ring has also withdrawn the vote (lease_withdrawal_ms). */
    uint64_t until_ms;
    /* For an expiring grant: the members of the node's last ring. Empty if they are unknown. */
    struct node_set ring;
    /* For an expiring grant: the full length of its ordinary lease, for the record. */
    uint32_t lease_ms;
    bool restored; /* this expiring grant was read from a record */
    /* The lease that the grant record lists for the node, or 0 if the node is not in the record. */
    uint32_t recorded_lease_ms;

    /*
     * The remaining fields describe the extended lease. Lengths are full lengths in seconds, not the time
     * that is left. 0 means no lease, and WIRE_FOREVER_S a lease without end.
     */
    uint32_t extended_s; /* the length of the lease that the node may hold */
    /* For an expiring grant: when the extended lease ends. May be ARBITER_NEVER. */
    uint64_t extended_until_ms;
    /* The time that the ring needs to withdraw the vote after the lease has ended (lease_withdrawal_ms). */
    uint32_t withdrawal_ms;
    uint32_t planned_s;   /* the length to offer once it is in the durable record */
    uint32_t saving_s;    /* the length in the newest write of the durable record */
    uint32_t saved_s;     /* the length that is certainly on disk */
    uint64_t number;      /* the unique number of the held or planned lease; 0 if unknown */
    struct node_set half; /* the members of the ring for which the lease is valid; empty if unknown */
    bool is_inherited;    /* the lease was granted before this arbiter began to serve the cluster */
};

struct member {
    struct member *next; /* the list is sorted by node ID */
    uint32_t node_id;

    /* The member's connection, or 0 if only its expiring grant is left. */
    uint64_t conn;
    char peer[64]; /* printable address */
    bool tls_active;
    bool tls_cert_verified;
    uint32_t heartbeat_ms; /* the present heartbeat interval */
    /* The longest heartbeat interval on this connection. The lease of upstream's device follows from it. */
    uint32_t heartbeat_ms_longest;
    /* Only our device states a lease, identifies its process across reconnections, and reports its state. */
    bool is_our_device;
    struct wire_lease lease;
    uint64_t instance;
    struct wire_device_state state;
    uint64_t heard_ms; /* when the last complete message arrived */
    uint64_t joined_ms;
    /* When the device began to report that heuristics delay its next report (state.heuristics_ms). */
    uint64_t heuristics_since_ms;
    /* The device's hold on the vote. It comes from INIT, and each verdict updates it. */
    enum wire_claim claim;
    /* Until this time, the member counts as having just arrived (arrival.c). */
    uint64_t new_until_ms;

    struct report reported;
    struct member_vote vote;
    struct grant grant;
};

enum cluster_phase {
    CLUSTER_EMPTY,      /* nobody reports */
    CLUSTER_UNSTABLE,   /* the reports contradict each other; we wait until unstable_until_ms */
    CLUSTER_WAITING,    /* decided, but the winners must wait; waiting_code says for what */
    CLUSTER_PERSISTING, /* decided; the grant is being recorded */
    CLUSTER_SETTLED     /* every reporting client has its verdict */
};

/* The partition that was last granted the vote. */
struct cluster_grant {
    struct node_set nodes;  /* the members of the partition */
    struct node_set config; /* the configured nodes at the time of the grant; empty if unknown */
    uint64_t since_ms;      /* when these nodes got the vote, or when this arbiter learned of that */
    /*
     * No node outside `nodes` holds a grant. This is false if the winners did not have to wait for all other
     * grants to end, as with a majority, or if an extended lease has become known since.
     */
    bool is_exclusive;
    bool is_inherited; /* the partition is an heir (incumbent.c) */
    uint64_t ring_seq; /* the number of its ring; 0 if an earlier run of the arbiter gave the grant */
};

/* The current nodes that the vote had left out even before it went to its present holders (stale.c). */
struct cluster_absences {
    struct absence {
        uint32_t node_id;
        uint64_t since_ms; /* when the other nodes first got the vote without this one */
    } * entries;
    uint32_t count;
};

/*
 * The nodes that had the latest data before the newest grant. If the winners shut down cleanly right after
 * they got the vote, these nodes count as current again (stale.c).
 */
struct cluster_handback {
    /* The winners were current, have reported no promoted resource, and there has been no doubt since. */
    bool is_possible;
    /* The values of freshness.current and freshness.since_s when the winners got the vote. */
    struct node_set current;
    uint32_t since_s;
    /* The winners that have shut down cleanly, and have not returned. */
    struct node_set left;
};

/* What the grant record on disk says, or is about to. The leases are in grant.recorded_lease_ms. */
struct cluster_record {
    bool is_written;
    bool in_flight; /* a PERSIST has not been answered yet */
    bool is_due;    /* a PERSIST will be emitted at the end of this step */
    struct cluster *next_due;
    uint64_t generation; /* identifies the newest PERSIST */
    uint64_t retry_ms;   /* when to retry a failed PERSIST */
    /* The number of holders in the stored record, and in the newest PERSIST. */
    uint32_t stored_count;
    uint32_t emitted_count;
    /* After a failed rewrite, the record is not pruned before this time. */
    uint64_t prune_from_ms;
    struct node_set active;
    struct node_set config;
    struct cluster_identity identity;
    bool incomplete; /* nodes that the record does not name may hold a vote too */
};

/* The record that survives a reboot (durable.c). Its versions are compared by a digest of the contents. */
struct cluster_durable {
    uint64_t digest; /* the hash of the record last written or restored; 0 for an empty record */
    uint64_t generation;
    bool in_flight;
    bool failed;               /* the newest write failed */
    bool is_probing;           /* write the record even if it is unchanged, to test the disk */
    uint64_t retry_ms;         /* when to retry after a failed write */
    uint64_t awaited_until_ms; /* ACKs wait for the write until this time at most */
};

enum proposal_step {
    PROPOSAL_NONE,   /* no proposal, or it was abandoned because a node came or went */
    PROPOSAL_SAVING, /* the arbiter writes its record first */
    PROPOSAL_SENT,   /* the nodes are storing the new ID */
    PROPOSAL_DONE    /* the ID was adopted, and the nodes have been told the exact length */
};

/* The newest agreement that this run of the arbiter has begun to make. */
struct cluster_proposal {
    struct wire_agreement terms;
    enum proposal_step step;
    /* Becomes agreement.replaced_id when the proposal is adopted. */
    uint64_t replaced_id;
    /* The proposal completes an interrupted renewal of the ID. */
    bool is_resumed;
    /* The proposal has become the cluster's agreement, whose length has not been lowered since. */
    bool was_adopted;
};

struct cluster {
    struct cluster *next; /* in order of appearance */
    struct cluster *previous;
    uint64_t id; /* never reused */
    struct wire_bytes name;
    char label[96]; /* the name made printable, for logs */
    /* The identity to which the cluster's name is bound. Unset until a node with an identity joins. */
    struct cluster_identity identity;
    /*
     * If a client without a certificate created this cluster, this points to the counter of that client's
     * origin in arbiter.unverified_clusters. Otherwise it is NULL.
     */
    uint32_t *origin_count;

    enum wire_algorithm algorithm;
    struct wire_tie_breaker tie_breaker;
    struct member *members; /* connected clients and expiring grants, ascending node id */
    uint32_t connected_count;
    uint32_t expiring_count;
    /* When this arbiter began to serve the cluster. The startup grace period counts from here. */
    uint64_t since_ms;
    /* Every grant from before since_ms is known, so no grace period is needed. */
    bool restored_complete;

    /* The verdict in force, and its delivery. */
    enum cluster_phase phase;
    struct verdict verdict;
    bool config_disputed;   /* the nodes had different node lists at the time of the verdict */
    bool is_split;          /* several partitions were reporting at the time of the verdict */
    uint64_t decided_ms;    /* when the verdict was reached */
    struct node_set winner; /* membership of the winning partition; empty: nobody */
    struct wire_ring_id winner_ring;
    struct node_set config; /* the configured nodes on which the verdict is based */
    /* While reports contradict each other: when the arbiter decides anyway. Otherwise ARBITER_NEVER. */
    uint64_t unstable_until_ms;
    /* In CLUSTER_WAITING: when the wait ends at the latest, or ARBITER_NEVER if that is unknown. */
    uint64_t waiting_until_ms;
    /* In CLUSTER_WAITING: what the winners wait for, as a code. */
    enum cause_wait waiting_code;
    /*
     * What the winners wait for, as text. It is empty if they do not wait, or wait only for the record to be
     * written.
     */
    char waiting_for[VERDICT_REASON_SIZE];
    /* The verdict has winners, and is not in the list of decisions yet. */
    bool is_grant_unlisted;
    /* A wait of the winners has been logged, so its end is to be logged too. */
    bool waited;
    /* Advice for the administrator after a node has lost quorum during a wait. Otherwise empty. */
    char warning[VERDICT_REASON_SIZE];

    struct cluster_grant granted;
    uint64_t refused_ring_seq; /* the highest ring number of the refusals that still count (incumbent.c) */
    struct cluster_absences absences;
    struct cluster_handback handback;
    struct cluster_record record;
    /* The nodes for which the startup grace period has ended early, since their votes are known (grace.c). */
    struct node_set accounted;

    struct agreement agreement;
    struct cluster_proposal proposal;
    /* The nodes' agreements that this run of the arbiter has already dealt with, newest first. */
    struct wire_agreement seen[4];
    /* A node has brought an agreement that this run of the arbiter did not know. */
    bool lacked_record;
    /* How often cluster_new_number() has been called. */
    uint64_t number_count;
    /* The nodes that an administrator has confirmed to be off, and that have not been seen since. */
    struct node_set confirmed_off;
    /*
     * A half that is known to have cast the vote since this arbiter began to serve the cluster. Extended
     * leases from an earlier arbiter do not block this half.
     */
    struct node_set unrivalled;
    /* Absent nodes whose extended lease was ended by a later ring. They may not know that yet. */
    struct node_set superseded;
    struct cluster_durable durable;
    /* No extended lease begins before this time, because a departed node may be about to return. */
    uint64_t extend_from_ms;
    /* No extended lease begins before this time, because the winners have only just regained the vote. */
    uint64_t steady_from_ms;
    /* If nobody gets the vote because of an absent node, this is that node's ID. Otherwise it is 0. */
    uint32_t waits_for;
    /* The node waits_for blocks the vote because it has newer data (stale.c), not because of a lease. */
    bool waits_for_data;

    /* For status: the latest refusal of a second machine with a member's node ID. */
    struct {
        uint32_t node_id; /* 0 if no duplicate was refused */
        uint64_t seen_ms;
        char refused_host[64];
        char connected_host[64];
        bool has_left; /* the machine at connected_host is no longer connected */
    } duplicate;
    struct claimants claimants;
    /* For status: the latest refusal of a node whose algorithm or tie-breaker differs from the members'. */
    struct {
        uint32_t node_id; /* 0 if no such node was refused */
        uint64_t seen_ms;
        enum wire_error error;
    } dissenter;
    uint64_t namesake_ms; /* when another cluster of this name was last refused; 0: never */

    bool warned_odd;         /* the warning about an odd number of nodes has been logged */
    bool warned_tie_breaker; /* the warning about an unknown tie-breaker node has been logged */

    struct deadline deadline; /* the cluster's entry in arbiter.deadlines */
};

/* ---- the cluster ---- */

/*
 * Returns a hash of a cluster's name, which is never 0. Unlike the cluster's ID, the hash stays the same when
 * all nodes leave and return.
 */
uint64_t cluster_name_hash(struct wire_bytes name);

/* Returns the member with this node ID, connected or not, or NULL. */
struct member *cluster_find_member(const struct cluster *cluster, uint32_t node_id);

/* Returns whether no node is connected and no grant is left. The shell's lookups skip such a cluster. */
bool cluster_is_idle(const struct cluster *cluster);

/* Returns how many of the configured nodes are confirmed off. */
uint32_t cluster_count_off(const struct cluster *cluster);

/* Returns whether "stale_node: wait" is in force. */
bool cluster_refuses_stale(const struct cluster *cluster);

/* Returns what the arbiter waits for. Valid only while cluster->waiting_for says the same in words. */
enum cause_wait cluster_awaited(const struct cluster *cluster);

/* Adds the fields "since" and "current" to `line`, if some configured node is stale. */
void cluster_add_current(const struct cluster *cluster, char line[FIELDS_SIZE]);

/*
 * Returns when the wait for the node cluster->waits_for ends. The result is ARBITER_NEVER if the wait has no
 * end, and 0 if there is no wait.
 */
uint64_t cluster_refusal_end_ms(const struct cluster *cluster);

/* ---- a member and the vote ---- */

/* Returns whether the member takes part in decisions: it is connected, and has sent the required lists. */
bool member_is_reporting(const struct cluster *cluster, const struct member *member);

/* Returns whether this member reports what the winning partition reports. */
bool member_is_winner(const struct cluster *cluster, const struct member *member);

/* Returns whether the member was sent a verdict for its present ring, and is not owed a new one. */
bool member_has_current_verdict(const struct member *member);

/* Returns whether the member was sent this vote for its present ring, and is not owed a new verdict. */
bool member_has_verdict(const struct member *member, enum wire_vote vote);

/* Returns whether this member is among the winners and has not been told ACK yet. */
bool member_awaits_ack(const struct cluster *cluster, const struct member *member);

/* Returns whether the member is connected, and has reported that it has no quorum. */
bool member_lacks_quorum(const struct member *member);

/* Returns whether an ACK would give the member a vote, or quorum, that it does not have now. */
bool member_would_regain_vote(const struct member *member);

/* Returns whether the member is connected, and has not yet confirmed the NACK that it was sent last. */
bool member_owes_confirmation(const struct member *member);

/* Returns when an unconfirmed NACK makes the arbiter close this member's connection, or ARBITER_NEVER. */
uint64_t member_confirmation_deadline_ms(const struct member *member);

/* ---- a member and its leases ---- */

/* Returns whether the member is connected, and has stored the agreement with this ID. False for the ID 0. */
bool member_has_stored(const struct member *member, uint64_t id);

/* Returns whether this connected member has stored the cluster's agreement, and no renewal has begun. */
bool member_has_agreement(const struct cluster *cluster, const struct member *member);

/* Returns the length of the extended lease that the member holds for its present ring, or 0. */
uint32_t member_running_extended_s(const struct member *member);

/* Returns when an expiring grant's ordinary and extended lease have both ended; may be ARBITER_NEVER. */
uint64_t grant_end_ms(const struct grant *grant);

#endif
