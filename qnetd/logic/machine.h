/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal interface of the files in qnetd/logic: the arbiter's state, the state of one connection (a
 * session), and the functions that they share.
 *
 * A step handles one event, and `now_ms` and `out` are valid only during it. A session that must be closed is
 * only marked, and is freed at the end of the step, so that no loop loses the entry that it is working on.
 */
#ifndef QUORATE_QNETD_LOGIC_MACHINE_H
#define QUORATE_QNETD_LOGIC_MACHINE_H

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

/* ---- emit.c: actions ---- */

void emit_message(struct arbiter *a, struct session *session, const struct wire_message *message);
void emit_echo(struct arbiter *a, struct session *session, struct wire_bytes request);
void emit_error(struct arbiter *a, struct session *session, enum wire_error error,
                const struct wire_message *about);
void emit_start_tls(struct arbiter *a, const struct session *session);
void emit_persist(struct arbiter *a, const struct cluster *cluster, const struct grant_record *record);
void emit_save(struct arbiter *a, const struct cluster *cluster, const struct grant_record *record);
void emit_forget(struct arbiter *a, const struct cluster *cluster);
void emit_acquire(struct arbiter *a, struct wire_bytes name);
void emit_session_note(struct arbiter *a, int priority, const struct session *session, const char *format,
                       ...) __attribute__((format(printf, 4, 5)));
void emit_cluster_note(struct arbiter *a, int priority, const struct cluster *cluster, uint32_t node_id,
                       const char *format, ...) __attribute__((format(printf, 5, 6)));
void emit_decision(struct arbiter *a, const struct cluster *cluster, const char *cause, const char *format,
                   ...) __attribute__((format(printf, 4, 5)));
/*
 * Logs a new verdict. One with winners is listed as a decision only by emit_grant(), once they get the vote.
 */
void emit_verdict(struct arbiter *a, struct cluster *cluster, const struct verdict *verdict);
void emit_grant(struct arbiter *a, struct cluster *cluster);
/* Closes the session when the step ends, and logs the formatted reason with it. */
void emit_close(struct arbiter *a, struct session *session, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- session.c: the table of sessions, and their timeouts ---- */

void session_open(struct arbiter *a, const struct arbiter_event *event);
struct session *session_find(const struct arbiter *a, uint64_t conn);
void session_on_deadline(struct arbiter *a, struct session *session);
/* Returns when the next connection times out for lack of INIT, or ARBITER_NEVER. */
uint64_t session_init_deadline_ms(const struct arbiter *a);

/* Closes a limited batch of the connections that have not sent INIT in time. */
void session_expire_uninitialised(struct arbiter *a);
/* Moves the session's entry in the deadline heap to an earlier time, if that is needed. */
void session_schedule(struct arbiter *a, struct session *session);
/* Removes a session from the list of those without INIT, when it joins a cluster or ends. */
void session_leave_uninitialised(struct arbiter *a, struct session *session);
/* Takes a session that is ending out of the table, and cancels its timeout. */
void session_unregister(struct arbiter *a, struct session *session);
/* Frees a session that has been unregistered. */
void session_free(struct session *session);

/* ---- applicants.c: the sessions that wait to join a cluster ---- */

/*
 * Returns the head of the list that holds this cluster's applicants, oldest first. The list is linked by
 * next_applicant, and may hold applicants of other clusters too.
 */
struct session **applicants_of(struct arbiter *a, const uint8_t *name, size_t size);
/* Returns whether the session has named this cluster in its PREINIT. */
bool applicant_wants_cluster(const struct session *session, const uint8_t *name, size_t size);
/*
 * Adds the session to the applicants, which are the sessions that wait to join a cluster. Each applicant uses
 * the memory of a TLS connection. So if a cluster has more than nodes_per_cluster_max applicants, the oldest
 * is closed. Adding a session again has no effect.
 */
void applicants_add(struct arbiter *a, struct session *session);
/* Removes the session from the applicants, if it is one. */
void applicants_remove(struct arbiter *a, struct session *session);

/* ---- dispatch.c: which message is allowed when ---- */

void dispatch_on_message(struct arbiter *a, struct session *session, const struct arbiter_event *event);
void dispatch_on_undecodable(struct arbiter *a, struct session *session, const struct wire_message *message);
void dispatch_on_skipped(struct arbiter *a, struct session *session, enum wire_error error);
void dispatch_on_tls(struct arbiter *a, struct session *session, const struct arbiter_event *event);

/* ---- departure.c: the end of a session ---- */

/* Takes the session out of its cluster and frees it. */
void departure_end_session(struct arbiter *a, struct session *session, enum arbiter_disconnect how);
/* Closes a member's old session at once, so that the session being handled can take its node ID. */
void departure_replace_session(struct arbiter *a, struct session *session, const char *why);

/* ---- init.c: the INIT message ---- */

void init_on_message(struct arbiter *a, struct session *session, const struct wire_message *message);
/* Lets the waiting nodes join the cluster, or sends them away, now that its arbiter is known. */
void init_on_acquire_done(struct arbiter *a, struct wire_bytes name, bool ours);

/* ---- presence.c ---- */
void presence_announce(struct arbiter *a, struct cluster *cluster);
void presence_on_report(struct arbiter *a, struct session *session, struct wire_bytes fields);
/* Notes that an INIT from `peer` was refused because this member is connected. */
void presence_on_duplicate(struct arbiter *a, struct cluster *cluster, uint32_t node_id, const char *peer);

/* ---- report.c: what a member tells and asks ---- */

void report_on_node_list(struct arbiter *a, struct session *session, const struct wire_message *message);
void report_on_heuristics(struct arbiter *a, struct session *session, const struct wire_message *message);
void report_on_ask(struct arbiter *a, struct session *session, const struct wire_message *message);
void report_on_set_option(struct arbiter *a, struct session *session, const struct wire_message *message);

/* ---- registry.c: the clusters and their members ---- */

struct cluster *registry_find(const struct arbiter *a, struct wire_bytes name);
struct cluster *registry_find_id(const struct arbiter *a, uint64_t id);
struct cluster *registry_add(struct arbiter *a, struct wire_bytes name);
/* If the cluster is idle, removes its grant record, and frees it unless it has an agreement to remember. */
void registry_collect(struct arbiter *a, struct cluster *cluster);
void registry_free_all(struct arbiter *a);

/* Returns the member of that id, and adds it if there is none. */
struct member *cluster_add_member(struct cluster *cluster, uint32_t node_id);
void cluster_remove_member(struct cluster *cluster, struct member *member);
/* Forgets what was reported and what was sent on a former connection; the grant stays. */
void member_forget_connection(struct member *member);

/* Returns a number for an agreement or an extended lease: unique, but not secret, and never 0 or small. */
uint64_t cluster_new_number(const struct arbiter *a, struct cluster *cluster);

/* ---- services.c: what the nodes learn about each other's services ---- */
/* Sends each node what has changed since it was last told. */
void services_announce(struct arbiter *a, struct cluster *cluster);

/* ---- view.c: what the algorithms see ---- */

enum view_state {
    VIEW_EMPTY,    /* nobody reports */
    VIEW_STABLE,   /* the reports are consistent */
    VIEW_UNSTABLE, /* the reports contradict each other, as view_storage.why explains */
};

struct view_storage {
    struct view view;
    struct node_set config;
    struct view_partition *partitions;
    bool knows_all; /* no report names a node that is not configured: `config` is the whole cluster */
    char why[VERDICT_REASON_SIZE];
};

/*
 * Returns whether `list` and the lists of all connected members together name more than `max` nodes. The
 * limit exists because more nodes make each decision slower.
 */
bool view_names_too_many(const struct cluster *cluster, const struct node_set *list, uint32_t max);
/*
 * Builds the view from the committed reports. If they contradict each other, the result is VIEW_UNSTABLE.
 * With `forced`, the contradictions are resolved instead.
 */
enum view_state view_build(const struct cluster *cluster, bool forced, uint64_t now_ms,
                           struct view_storage *storage);
void view_fini(struct view_storage *storage);
/*
 * Warns once about ffsplit with an odd number of nodes, and about a tie-breaker that names an unknown node.
 */
void view_warn(struct arbiter *a, struct cluster *cluster, const struct view *view);

/* ---- delivery.c: from reports to votes ---- */

/* Decides again from the committed reports and sends the resulting votes. */
void delivery_evaluate(struct arbiter *a, struct cluster *cluster);
void delivery_on_confirmation(struct arbiter *a, struct session *session, uint32_t seq);
/* Handles a member that has just lost quorum. Logs advice if it was waiting for another grant to expire. */
void delivery_on_lost_quorum(struct arbiter *a, struct session *session);
/* Handles a member that reports that it is not quorate. If it was withdrawing its vote, that is now done. */
void delivery_on_inquorate(struct arbiter *a, struct session *session);
/*
 * Handles a member that reports a changed list. If the wait for contradicting reports to agree had already
 * run out, a new wait may begin.
 */
void delivery_on_new_lists(const struct arbiter *a, struct cluster *cluster);
/* Handles a member that is quorate after a NACK: votequorum has brought its former vote back. */
void delivery_on_relapse(struct arbiter *a, struct session *session);
void delivery_on_persisted(struct arbiter *a, struct cluster *cluster, uint64_t generation,
                           enum arbiter_persist_result result);
void delivery_on_deadline(struct arbiter *a, struct cluster *cluster);
/*
 * Handles a member that has disconnected. Its grant begins to expire; if it can hold no vote, the member is
 * removed. Call delivery_evaluate() afterwards.
 */
void delivery_on_departure(struct arbiter *a, struct cluster *cluster, struct member *member,
                           enum arbiter_disconnect how);

/* ---- grace.c: the startup grace period ---- */

/* Ends this cluster's grace period if the reports show that every earlier grant is known. */
void grace_note_reports(struct cluster *cluster, const struct view_storage *storage);
/*
 * Returns whether the arbiter started without complete records, and so recently that earlier grants may still
 * be in force. Unlike grace_applies(), this ignores which nodes have reported since.
 */
bool grace_is_early(const struct arbiter *a, const struct cluster *cluster);
/* Returns whether this cluster may have unknown grants from before the arbiter's start. */
bool grace_applies(const struct arbiter *a, const struct cluster *cluster);

/* Returns whether this member may hold an unknown grant from before the arbiter's start. */
bool grace_applies_to(const struct arbiter *a, const struct cluster *cluster, const struct member *member);
/*
 * Returns when all grants from before the arbiter's start have expired, judging by the leases of the
 * connected clients. Without clients, it returns cluster->since_ms.
 */
uint64_t grace_end_ms(const struct arbiter *a, const struct cluster *cluster);

/* ---- record.c: what must be on disk before ACKs leave ---- */

#define PERSIST_RETRY_MS 1000

/* Returns whether the stored record has all that a restart needs to know. */
bool record_is_in_place(const struct arbiter *a, const struct cluster *cluster);

/* Returns whether a write is in flight that has all that a restart needs to know. */
bool record_is_under_way(const struct arbiter *a, const struct cluster *cluster);
/*
 * Requests a new record, which is emitted when the step ends. PERSIST must be the last action of its step,
 * because its answer releases the ACKs. Otherwise a reply that says "wait" could be sent after those ACKs.
 */
void record_begin(struct arbiter *a, struct cluster *cluster);
/* Refreshes the record if it names a node whose grant has wholly ended. */
void record_prune(struct arbiter *a, struct cluster *cluster);
/*
 * Writes the durable record if that is needed. A single arbiter saves it separately. With etcd it is part of
 * the grant record, which is then rewritten when the step ends.
 */
void record_update_durable(struct arbiter *a, struct cluster *cluster);
/* Emits the records that were requested during this step. Call it last. */
void record_finish_step(struct arbiter *a);
/* Takes the answer to PERSIST. Returns false if that record has been replaced or removed since. */
bool record_on_persisted(const struct arbiter *a, struct cluster *cluster, uint64_t generation,
                         enum arbiter_persist_result result);
/* Returns when the record may have to be written again; may be ARBITER_NEVER. */
uint64_t record_deadline_ms(const struct arbiter *a, const struct cluster *cluster);

/* ---- arrival.c: which of several returning nodes comes first ---- */

/* Takes note of the claim of a member that has completed INIT. */
void arrival_on_join(struct member *member, uint64_t now_ms);
/* Notes a message from the member. Returns true if it was silent before: the cluster must decide again. */
bool arrival_on_message(struct member *member, uint64_t now_ms);
void arrival_on_verdict(struct member *member, enum wire_vote vote);
/*
 * Updates the partition's claim to the vote (`resumes`, `held` and `defers`). Call it for each reporting
 * member, before incrementing partition->reporting.
 */
void arrival_add_member(struct view_partition *partition, const struct cluster *cluster,
                        const struct member *member, uint64_t now_ms);
/*
 * Returns until when the winner waits for other nodes to return, or 0 if it need not. ARBITER_NEVER means
 * that the winner is silent, and waits until it is heard again.
 */
uint64_t arrival_wait_until_ms(const struct cluster *cluster, const struct view_partition *winner,
                               uint64_t now_ms);
/* Returns until when running heuristics may delay a node's report. The time may be 0 or in the past. */
uint64_t arrival_report_due_ms(const struct cluster *cluster);
/*
 * Returns until when a winner with failing heuristics waits for a rival's first report. If it need not wait,
 * the result is 0 or in the past.
 */
uint64_t arrival_rival_due_ms(const struct cluster *cluster, const struct view_partition *winner);
/* Returns when a member stops counting as new, if that can change the verdict; otherwise ARBITER_NEVER. */
uint64_t arrival_deadline_ms(const struct cluster *cluster, uint64_t now_ms);

/* ---- agreement.c: what the nodes have stored on their disks ---- */

/* Brings the agreement into line with the connected nodes. Called before a decision. */
void agreement_review(struct arbiter *a, struct cluster *cluster);
/* Takes the next step towards a new agreement, if one is needed. Called after a decision. */
void agreement_negotiate(struct arbiter *a, struct cluster *cluster);
/*
 * Abandons the proposal, because a node has come or gone. All nodes must confirm an ID on the connections on
 * which it was proposed.
 */
void agreement_interrupt(struct cluster *cluster);
/*
 * Returns whether the member's agreement ID is in the arbiter's record. If it is, the record is up to date,
 * and lists all extended leases.
 */
bool agreement_is_known(const struct cluster *cluster, const struct member *member);
/* Tells the devices which extended lease they would be offered, if that has changed. */
void agreement_announce(struct arbiter *a, struct cluster *cluster);

/* ---- confirm_off.c: the administrator's override ---- */

enum arbiter_node_off confirm_off_check(const struct cluster *cluster, uint32_t node_id);
/* Treats a node that is not connected as switched off. Call delivery_evaluate() afterwards. */
void confirm_off_apply(struct arbiter *a, struct cluster *cluster, uint32_t node_id);
/*
 * Handles a device's request to confirm that `nodes` are off. If any of them are still running, it changes
 * nothing and returns the running nodes. Otherwise it returns an empty list.
 */
struct wire_numbers confirm_off_on_message(struct arbiter *a, struct cluster *cluster,
                                           const struct member *sender, const struct wire_numbers *nodes);

/* ---- extended.c: who holds an extended lease ---- */

/*
 * Records that an absent node may hold this lease from an earlier arbiter. The lease is assumed to run for
 * its full length from now. Returns the node's member, which is added if necessary.
 */
struct member *extended_inherit(struct arbiter *a, struct cluster *cluster,
                                const struct extended_holder *lease);
/* Forgets the member's extended lease, since it can no longer hold one. */
void extended_end(struct member *member);
/*
 * Counts the extended lease that a member has named in its INIT. Returns true if it counted one, in which
 * case the cluster must be decided again.
 */
bool extended_on_join(struct arbiter *a, struct cluster *cluster, struct member *member);
/* Limits the member's extended lease to what its INIT named. Called at the member's first report. */
void extended_on_reporting(struct member *member);
/*
 * Ends the extended leases whose numbers a node has reported as ended. Returns true if the arbiter was still
 * counting any of them.
 */
bool extended_on_ended(struct arbiter *a, struct cluster *cluster, const struct member *reporter,
                       const struct wire_numbers *ended);
/* Takes note of what the reports prove about the leases of absent nodes. Called before a decision. */
void extended_review(struct arbiter *a, struct cluster *cluster);
/* Handles the end of the member's connection. Called before its grant begins to expire. */
void extended_on_departure(struct arbiter *a, struct cluster *cluster, struct member *member,
                           enum arbiter_disconnect how);
/* Handles the confirmation of the newest VOTE_INFO. Returns true if that shortens the extended lease. */
bool extended_on_confirmation(struct arbiter *a, struct cluster *cluster, struct member *member);
/* Postpones extended leases if the member has just regained the vote. Called before a new ACK is sent. */
void extended_on_grant(const struct arbiter *a, struct cluster *cluster, const struct member *member);
/* Decides who is to be offered an extended lease: sets planned_s of all members. */
void extended_plan(struct arbiter *a, struct cluster *cluster);
/* Returns the extended lease that an ACK for this member may carry now, in seconds; 0: none. */
uint32_t extended_offer_s(const struct member *member);
/*
 * Adds an extended lease to a VOTE_INFO, if one applies. An ACK carries the lease that it grants. A NACK
 * names the absent node that blocks the vote, and how long the wait lasts.
 */
void extended_add_to(struct arbiter *a, const struct cluster *cluster, struct member *member,
                     struct wire_message *message);
/*
 * Returns whether the holder's extended lease keeps the vote from `partition`. node_count is the number of
 * configured nodes, or 0 if that is unknown.
 */
bool extended_excludes(const struct cluster *cluster, const struct member *holder,
                       const struct node_set *partition, uint32_t node_count);
/*
 * Returns an absent node whose extended lease keeps the vote from this member's partition, or NULL. If there
 * are several, it returns the node whose lease ends last.
 */
const struct member *extended_find_blocker(const struct cluster *cluster, const struct member *member);
/* Fills in the reason and the cause of a verdict that refuses everybody because of this holder's lease. */
void extended_explain_refusal(const struct member *holder, struct verdict *verdict);
uint64_t extended_deadline_ms(const struct cluster *cluster, uint64_t now_ms);

/* ---- stale.c: which nodes have the latest data ---- */

/*
 * Ends "stale_node: wait" if a node no longer asks for it, and forgets the set of current nodes if it may be
 * wrong. Called before a decision.
 */
void stale_review(struct cluster *cluster);
/* Handles a node that has come with an agreement that the record does not know. */
void stale_on_unknown_id(struct cluster *cluster, uint64_t id);
/*
 * Returns whether this member is stale: it is not current, shares no recent ring with a current node, and is
 * not already casting the vote. A partition is stale if all its reporting members are.
 */
bool stale_applies_to(const struct cluster *cluster, const struct member *member);
/* Returns whether every partition but cluster->winner would be refused as stale. */
bool stale_leaves_no_rival(const struct cluster *cluster);
/* Brings the set of current nodes into line with cluster->winner. May be called at any time. */
void stale_follow_winner(struct arbiter *a, struct cluster *cluster);
/* Prepares a handback after the vote has moved. cluster->granted already holds the new winners. */
void stale_on_grant(struct arbiter *a, struct cluster *cluster);
/* Notes that the member's connection has ended with a clean shutdown. */
void stale_on_shutdown(struct arbiter *a, struct cluster *cluster, const struct member *member);
/* Returns whether this member has had the vote for long enough to make the other current nodes stale. */
bool stale_is_due(const struct cluster *cluster, const struct member *member);
/* Makes the sender's stale partition current, if all current nodes have now been confirmed off. */
void stale_on_confirm_off(struct arbiter *a, struct cluster *cluster, const struct member *sender);
/* Fills in the reason and the cause of a verdict that refuses everybody because the winner is stale. */
void stale_explain_refusal(const struct cluster *cluster, struct verdict *verdict);
/* Adds a field to the verdict's cause that lists the nodes which may have newer data than cluster->winner. */
void stale_add_newer(const struct cluster *cluster, struct verdict *verdict);

/* ---- durable.c: what must survive a reboot ---- */

/*
 * Returns whether the durable record is to be written now. That is so if it has changed or the disk is to be
 * tested, unless a write is under way or has just failed.
 */
bool durable_needs_write(const struct cluster *cluster, uint64_t now_ms);
/* Emits the durable record as a SAVE action. Not for arbiters that share etcd. */
void durable_save(struct arbiter *a, struct cluster *cluster);
/* Adds the durable part to a record that is about to be emitted. The caller frees record->extended. */
void durable_add_to(struct cluster *cluster, struct grant_record *record);
void durable_on_written(struct arbiter *a, struct cluster *cluster, bool ok);
/* Takes over the durable part of a record, if it has one. */
void durable_restore(struct arbiter *a, struct cluster *cluster, const struct grant_record *record);
/* Returns whether the disk has the present agreement and extended leases. */
bool durable_is_current(const struct cluster *cluster);
/* Returns whether ACKs have to wait for the disk. */
bool durable_is_awaited(const struct cluster *cluster, uint64_t now_ms);
uint64_t durable_deadline_ms(const struct cluster *cluster, uint64_t now_ms);

#endif
