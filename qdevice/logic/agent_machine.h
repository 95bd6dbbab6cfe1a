/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal interface of the agent's files in qdevice/logic. A step handles one event, and `now_ms`, `random`
 * and `out` are valid only during it.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_MACHINE_H
#define QUORATE_QDEVICE_LOGIC_AGENT_MACHINE_H

#include "qdevice/logic/agent.h"

#define ECHOES_MAX 32                       /* in flight: more than fit into a lease */
#define PROBLEM_SIZE (AGENT_TEXT_SIZE - 96) /* likewise */
#define REASON_SIZE (AGENT_TEXT_SIZE - 48)  /* the sentence around it fits too */

struct echo {
    uint32_t seq;
    uint64_t sent_ms;
};

/* What a device tells the others (election.c). */
struct election_state {
    uint8_t flags;
    uint32_t partner;
    uint32_t favourite;
    uint64_t proposal;
    uint64_t promise;
    uint64_t released;
    uint64_t ended;
};

struct election {
    bool has_joined;       /* AGENT_ACT_JOIN has been given */
    struct node_set group; /* the nodes whose devices are in the process group */
    uint32_t partner;      /* the other node of the newest node list that had two; 0: there was none */
    bool knows_peer;
    struct election_state peer; /* the partner's newest message; all zero unless knows_peer */
    struct election_state announced;
    bool must_repeat;  /* announce even if nothing has changed */
    uint64_t proposal; /* this node's; 0: none */
    uint64_t proposal_count;
    uint64_t reached_ms; /* when the arbiter was last connected, or when the device started */
    bool
        was_holder; /* the partner's return has ended this node's extended lease, and no ACK has come since */
    bool has_logged_message;
    bool has_logged_failure;
};

struct weighing {
    bool has_measured;
    struct wire_weight now; /* unknown while the probe fails */
    struct wire_weight newest_known;
    bool is_promoted;           /* as of newest_known */
    uint64_t failing_since_ms;  /* when the weight last became unknown */
    struct wire_weight of_ring; /* goes with every report of the present ring */
    struct wire_weight told;    /* in this session */
    struct wire_weights all;    /* from the arbiter, in this session */
};

/* The newest confirmation that nodes are off (confirm_off.c). */
struct override {
    struct wire_numbers nodes;
    enum agent_off_outcome outcome;
    uint32_t seq; /* of the request to the arbiter in this session; 0: not sent */
    bool is_forced;
};

struct agent {
    /* Configuration, owned. */
    bool configured;
    struct agent_config config; /* its pointers are not used: the copies below are */
    char *cluster_name;
    char *hosts[AGENT_HOSTS_MAX];
    struct wire_node_info *nodes;

    /* What the core says. */
    bool hung; /* it does not answer: the agent stays away from the arbiter */
    bool has_ring;
    bool in_sync;
    struct wire_ring_id ring;
    struct node_set members;
    bool has_quorum;
    bool quorate;
    struct wire_node_info *quorum_nodes;
    uint32_t quorum_node_count;

    /* The link. */
    enum agent_link link;
    uint64_t conn; /* of the present or newest connection; 0: none yet */
    size_t host;
    size_t granted_host; /* the host whose verdict is in force */
    uint32_t address;
    uint32_t address_count;     /* of the newest lookup that brought any */
    uint32_t addresses_left;    /* to be tried in this attempt, the present one included */
    size_t resolved_host;       /* the host that they belong to; AGENT_HOSTS_MAX: unknown */
    bool remembering;           /* this attempt uses the result of an earlier lookup */
    bool waits_for_lookup;      /* wait for the next lookup all the same, unless there is a vote to lose */
    char problem[PROBLEM_SIZE]; /* why no arbiter can be reached, in words; "": nothing has failed */
    bool refused;               /* the problem was that an arbiter refuses this node */
    size_t lookup_problem_size; /* the part of it that is about the lookup, while `remembering` */
    enum obstacle obstacle;     /* the kind of problem */
    bool is_failing;            /* there has been a problem since the last working session */
    uint64_t idle_until_ms;     /* AGENT_IDLE */
    /* AGENT_RESOLVING: when to give up, or to continue with the result of an earlier lookup */
    uint64_t lookup_until_ms;
    uint64_t attempt_until_ms; /* AGENT_CONNECTING: give this address up */
    uint64_t connect_until_ms; /* the same, until INIT_REPLY */
    uint32_t attempt_ms;       /* grows until an address has answered once */
    uint32_t pause_ms;         /* the next one */
    uint32_t failures;         /* in a row */
    bool has_certificate;
    bool secured;
    bool ours;
    uint64_t group; /* of the arbiter of the present or newest session; 0: it is a single one */
    bool knows_kap;
    bool lists_sent;
    uint64_t connected_ms;
    uint64_t answered_ms;
    uint64_t session; /* counts READY sessions */

    /* Sequence numbers and echoes. */
    uint32_t seq;
    uint64_t init_sent_ms;
    struct timing stated;                /* the times that the newest INIT announced */
    struct wire_device_state told_state; /* as the arbiter knows it */
    struct wire_numbers told_ended;      /* likewise */
    bool init_pending;                   /* AGENT_INIT: to be sent when another arbiter's vote is withdrawn */
    uint32_t echo_seq;
    struct echo echoes[ECHOES_MAX];
    uint32_t echo_count;
    uint64_t echo_due_ms;
    /* in force in this session: an arbiter of ours may honour less than the device stated */
    uint32_t lease_ms;
    uint64_t heard_until_ms; /* newest answered request's sending time, plus the lease; this session only */

    /* The verdict. */
    enum wire_vote verdict; /* ACK, NACK or undefined */
    struct wire_ring_id verdict_ring;
    uint64_t verdict_session;
    uint64_t verdict_group;
    uint64_t ride_until_ms; /* end of the lease of a verdict of an earlier session */
    /* the arbiter has since announced a new decision: the lease is not extended; AGENT_NEVER */
    uint64_t undecided_until_ms;
    uint64_t verdict_deadline_ms; /* for a verdict on this ring */
    char reason[REASON_SIZE];     /* the arbiter's words, printable */
    char cause[FIELDS_SIZE];      /* the same as fields */
    uint64_t cause_ms;            /* when it came */

    struct wire_ring_id
        acked_ring; /* of the newest verdict if that was ACK, even after its lease has ended */

    /* The disk. */
    struct agent_stored stored;   /* is there */
    struct agent_stored to_store; /* is to be there */
    struct agent_stored storing;  /* is being written, if is_storing */
    bool is_storing;
    bool store_failed;
    uint64_t store_retry_ms;

    /* Voting without the arbiter. */
    uint32_t extended_s; /* the whole length of the extended lease; 0: none */
    uint64_t extended_until_ms;
    uint64_t extended_session; /* the session whose answers renew it */
    uint32_t available_s;      /* as in struct agent_status */
    bool elected;
    struct election election;
    uint64_t peer_notices_ms; /* when the node that has left the ring has noticed that too; 0: none has */
    uint64_t renewed_ms;      /* when the voter's YES was last prolonged */
    bool lapsed;              /* that YES ran out: NO must be cast before the next one */
    uint32_t waits_for;       /* as in struct agent_status */
    uint64_t waits_until_ms;
    struct override override;

    /* What the voter was told last. */
    enum agent_cast cast;
    struct wire_ring_id cast_ring;
    uint64_t cast_until_ms;
    uint64_t cast_next_ring_until_ms;
    uint64_t cast_sequence;
    uint64_t polled_sequence; /* the newest that asked for a poll */
    uint64_t done_sequence;   /* the newest that the voter has carried out */
    /* poll even if nothing has changed: votequorum may have lost the vote (docs/spec/observed.md) */
    bool cast_again;
    bool confirm_pending; /* VOTE_INFO to be confirmed when the voter has carried out what is cast */
    uint32_t confirm_seq;
    enum wire_vote confirm_vote;

    /* presence.c */
    char about_host[FIELDS_SIZE];
    bool about_host_sent; /* in this session, and it has not changed since */
    char presence[FIELDS_SIZE];
    uint64_t presence_ms;
    uint64_t duplicate_until_ms; /* 0: none is reported */

    /* Heuristics. */
    uint64_t run_sequence;
    bool run_pending;
    enum agent_run run;
    enum wire_heuristics heuristics;
    enum wire_heuristics heuristics_by_run[3];

    struct weighing weighing;

    bool shutting_down;
    bool stopped;
    bool stop_pending;      /* the withdrawal of the vote is under way */
    uint64_t stop_until_ms; /* when to stop all the same */

    uint64_t now_ms;
    uint32_t random;
    struct actions *out;
    struct wire_message message; /* scratch for what is sent */
};

/* ---- act.c ---- */
void agent_act_send(struct agent *a, const struct wire_message *message);
void agent_act_resolve(struct agent *a);
void agent_act_connect(struct agent *a);
void agent_act_start_tls(struct agent *a);
void agent_act_close(struct agent *a, bool clean_shutdown);
void agent_act_cast(struct agent *a, bool poll);
void agent_act_heuristics(struct agent *a, enum agent_run run, uint32_t timeout_ms);
void agent_act_store(struct agent *a);
void agent_act_join(struct agent *a);
void agent_act_multicast(struct agent *a, struct span bytes);
void agent_act_stop(struct agent *a);
void agent_act_note(struct agent *a, int priority, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Begins or updates a lasting problem, and ends it (common/log/condition.h). */
void agent_act_condition(struct agent *a, const char *code, int priority, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void agent_act_resolved(struct agent *a, const char *code);

/* ---- presence.c: what the arbiter sees of the cluster ---- */
void presence_on_fields(struct agent *a, struct wire_bytes fields);
/* Describes this host to the arbiter if that is due, and expires a warning. Called after every step. */
void presence_update(struct agent *a);

/* ---- cause.c ---- */
/* Sets status->cause, once the rest of the status is filled in. */
void cause_of_vote(const struct agent *a, struct agent_status *status);

/* ---- link.c: reaching an arbiter ---- */
/* Starts to connect, from the first host on. Does nothing while the core hangs. */
void link_begin(struct agent *a);
void link_on_resolved(struct agent *a, uint32_t address_count, const char *text);
void link_on_connected(struct agent *a);
void link_on_secured(struct agent *a);
void link_on_disconnected(struct agent *a, enum obstacle obstacle, const char *text);
/* Notes that the arbiter has answered an echo. */
void link_on_answer(struct agent *a);
void link_on_time(struct agent *a);
uint64_t link_deadline_ms(const struct agent *a);
/* Closes the present connection, or gives up the attempt; the next attempt follows. */
void link_drop(struct agent *a, enum obstacle obstacle, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Returns whether there is another address for the arbiter of this session, or for its group. */
bool link_has_detour(const struct agent *a);
/* Ends the session and tries that address, without a pause. */
void link_take_detour(struct agent *a);
/* Ends the present connection, or attempt; no other follows before link_begin or link_return. */
void link_leave(struct agent *a, bool clean_shutdown);
/* Reconnects to the same host after link_leave. */
void link_return(struct agent *a);
/* Reconnects, because the configured arbiters have changed, or what this node tells them about itself. */
void link_restart(struct agent *a, const char *why);

/* ---- conversation.c: messages ---- */
void conversation_preinit(struct agent *a);
/* Sends INIT, at once or as soon as another arbiter's vote is withdrawn. */
void conversation_init(struct agent *a);
void conversation_send_init(struct agent *a);
void conversation_on_message(struct agent *a, const struct wire_message *message);
void conversation_on_unreadable(struct agent *a);
void conversation_on_time(struct agent *a);
uint64_t conversation_deadline_ms(const struct agent *a);
/* Sends one list, if the link is READY and the first lists are out. */
void conversation_config_list(struct agent *a);
void conversation_membership_list(struct agent *a);
void conversation_quorum_list(struct agent *a);
/* Sends a line of fields. Returns false if there is no arbiter of ours to send it to. */
bool conversation_fields(struct agent *a, const char *line);
void conversation_heuristics(struct agent *a);
void conversation_keep_active(struct agent *a);
/* Tells an arbiter of ours what has changed in this device's state. Called at the end of every step. */
void conversation_state(struct agent *a);
/* Sends this node's weight to an arbiter of ours, if it has changed. */
void conversation_weight(struct agent *a);
/* Sends everything that an arbiter has to know. Called once the heuristics have answered. */
void conversation_first_lists(struct agent *a);

/* ---- vote.c: what is cast ---- */
/* Handles the verdict in a message that arrived in this session. */
void vote_on_verdict(struct agent *a, enum wire_vote vote, struct wire_ring_id ring,
                     struct wire_bytes reason);
/* Handles VOTE_INFO, a verdict that is to be confirmed. */
void vote_on_info(struct agent *a, const struct wire_message *message);
/* Handles a new ring (a->ring). What was decided for the former one does not hold for it. */
void vote_on_ring(struct agent *a);
/* Works out what is to be cast now, and tells the voter if that has changed. Called at the end of every
 * step. */
void vote_update(struct agent *a);
void vote_on_cast_done(struct agent *a, uint64_t sequence);
/* Returns whether votequorum has accepted the vote that is to be cast. */
bool vote_is_carried_out(const struct agent *a);
/* Handles the end of the core, with which every vote ends. */
void vote_on_core_lost(struct agent *a);
/* Withdraws the vote, then shuts down cleanly and stops. */
void vote_begin_stop(struct agent *a);
/* Stops if the vote is withdrawn and the election handed over. Called at the end of every step. */
void vote_finish_stop(struct agent *a);
void vote_on_time(struct agent *a);
/* Handles the end of the session. What it granted lasts until the lease expires, or ends. */
void vote_on_session_end(struct agent *a);
/*
 * Gives up a vote that another arbiter has granted, before INIT is sent to a host: the two must not be used
 * at the same time. Sets init_pending if that vote has yet to be withdrawn. The vote of a group stays: see
 * vote_is_foreign.
 */
void vote_on_introduction(struct agent *a);
/* Returns whether this node may still cast the vote of a group other than `group`, which INIT_REPLY names. */
bool vote_is_foreign(const struct agent *a, uint64_t group);
/* Returns whether the lease of the previous session still runs, for either verdict. */
bool vote_resumes(const struct agent *a);
/* Returns whether this node is moving within a group, and would lose no quorum if that took a few seconds. */
bool vote_can_wait(const struct agent *a);
/* Returns what to tell an arbiter in INIT. */
enum wire_claim vote_claim(const struct agent *a);
uint64_t vote_lease_until_ms(const struct agent *a);
/* Returns whether the vote is an ACK that ends with the lease, unless the arbiter is reached by then. */
bool vote_rides(const struct agent *a);
uint64_t vote_deadline_ms(const struct agent *a);
void vote_explain(const struct agent *a, char *text, size_t size);

/* ---- weight.c: what this node's services weigh ---- */
void weight_on_measured(struct agent *a, struct wire_weight weight, bool is_promoted);
/* Chooses the weight that goes with a new ring. a->in_sync is still that of the previous one. */
void weight_on_ring(struct agent *a);
bool weight_equal(struct wire_weight one, struct wire_weight other);

/* ---- store.c: what is kept on disk ---- */
void store_on_restored(struct agent *a, const struct agent_stored *stored, bool damaged);
void store_on_stored(struct agent *a, bool ok);
/* Writes a->to_store if it differs from the disk. Called at the end of every step. */
void store_update(struct agent *a);
uint64_t store_deadline_ms(const struct agent *a);
/* Returns whether a change waits for an earlier write, so that it would be lost if the device stopped now. */
bool store_is_behind(const struct agent *a);
/* Remembers that the extended lease with this number has ended; 0 is ignored. */
void store_add_ended(struct agent *a, uint64_t number);

/* ---- confirm_off.c: the administrator's override ---- */
void confirm_off_on_request(struct agent *a, const struct agent_confirm_off *request);
/* Returns whether the arbiter has yet to be told in this session. */
bool confirm_off_is_due(const struct agent *a);
/* Looks for the answer to a confirmation. Called for every SET_OPTION_REPLY. */
void confirm_off_on_reply(struct agent *a, const struct wire_message *message);
void confirm_off_on_session_end(struct agent *a);
void confirm_off_on_members(struct agent *a);
/* Ends a forced vote, if there is one. */
void confirm_off_expire(struct agent *a, const char *why);

/* ---- election.c: which node continues if the nodes lose each other while the arbiter is away ---- */
void election_on_config(struct agent *a, bool is_first);
void election_on_group(struct agent *a, const uint32_t *members, uint32_t member_count);
void election_on_message(struct agent *a, uint32_t node_id, struct wire_bytes bytes);
void election_on_peer_votes(struct agent *a);
/* Returns whether confirming that these nodes are off would end a promise of this node. */
bool election_is_promised_to(const struct agent *a, const struct wire_numbers *nodes);
void election_on_confirm_off(struct agent *a);
/* Proposes, withdraws and promises. Called in every step, before the vote is worked out. */
void election_update(struct agent *a);
/* Tells the other device what has changed. Called at the end of every step. */
void election_announce(struct agent *a);
uint64_t election_deadline_ms(const struct agent *a);
/* Returns true from the moment of the promise, even before it is on disk. */
bool election_has_promised(const struct agent *a);
/* Returns the node that it was made to; 0: not known. */
uint32_t election_promised_to(const struct agent *a);
/* Returns whether a device that is stopping should stay, so that the other node can be elected. */
bool election_is_handing_over(const struct agent *a);
/* Returns why no node can be elected although the setting asks for it and the ring is whole, or NULL. */
const char *election_blocker(const struct agent *a);
void election_explain_promise(const struct agent *a, char *text, size_t size);

/* ---- without_arbiter.c: the extended lease, and what it means to be elected or to have promised ---- */
/* Applies a VOTE_INFO, each of which grants, shortens or ends the extended lease. */
void extended_on_info(struct agent *a, const struct wire_message *message);
/* Renews the extended lease, since the arbiter has answered a request. */
void extended_on_answer(struct agent *a);
/* Shortens the extended lease to at most this length; 0 ends it. `why` is logged if it ends. */
void extended_limit(struct agent *a, uint32_t seconds, const char *why);
/* Returns whether this node casts YES whatever the table in agent.h says, and whether it casts NO. */
bool without_arbiter_may_vote(const struct agent *a);
bool without_arbiter_must_yield(const struct agent *a);
/* Handles a new ring; the previous one had the members `former`. Called before vote_on_ring. */
void without_arbiter_on_ring(struct agent *a, const struct node_set *former);
/* Returns whether the ring has exactly half of the nodes, of a cluster that can have extended leases. */
bool without_arbiter_is_half(const struct agent *a);
/* Returns whether a YES without the arbiter must still wait for the node that has left the ring. */
bool without_arbiter_must_wait(const struct agent *a);
void without_arbiter_on_hung(struct agent *a);
/* Notices what has run out. Called before the vote is worked out. */
void without_arbiter_update(struct agent *a);
/* Returns until when the voter may cast such a YES without hearing from the agent. */
uint64_t without_arbiter_valid_until_ms(const struct agent *a);
uint64_t without_arbiter_deadline_ms(const struct agent *a);
/* Returns the other node of a two-node cluster; 0 in any other cluster. */
uint32_t without_arbiter_peer(const struct agent *a);
/* Returns what is left of the extended lease, in seconds; WIRE_FOREVER_S if it has no end. */
uint32_t extended_left_s(const struct agent *a);
void without_arbiter_explain(const struct agent *a, char *text, size_t size);

#endif
