/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The agent's private state. struct agent, at the end of this file, consists of parts.
 *
 * Any of the agent's files may read any part, but only X.c writes `struct X_part`. Another file that wants a
 * change tells X.c what has happened. agent.c writes the core's part, and the members outside the parts.
 * tests/lint/test_writers.py checks all that.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_STATE_H
#define QUORATE_QDEVICE_LOGIC_AGENT_STATE_H

#include "qdevice/logic/agent/contract.h"

/* The limit on unanswered echoes. It is higher than the number of echoes that are sent during one lease. */
#define ECHOES_MAX 32
/* The size of a connection problem's text, with room left for the sentence that quotes it. */
#define PROBLEM_SIZE (AGENT_TEXT_SIZE - 96)
/* The size of the arbiter's reason, with room left for the sentence that quotes it. */
#define REASON_SIZE (AGENT_TEXT_SIZE - 48)

/* ---- the core, and the end of the device ---- */

/* What the core says. */
struct core_part {
    bool hung; /* the core does not answer, so the agent stays disconnected from the arbiter */
    bool has_ring;
    bool in_sync; /* the ring is still synchronising: its quorum has not been reported yet */
    struct wire_ring_id ring;
    struct node_set members;
    bool has_quorum; /* the core has reported whether it is quorate */
    bool quorate;
    struct wire_node_info *quorum_nodes;
    uint32_t quorum_node_count;
};

/* How far the device's shutdown has got. */
struct shutdown_part {
    bool has_begun;    /* the device has been told to stop; this stays set */
    bool is_pending;   /* the withdrawal of the vote is under way */
    uint64_t until_ms; /* when to stop even if the withdrawal is not complete */
    bool is_done;      /* AGENT_ACT_STOP has been emitted */
};

/* ---- the decision ---- */

/* What the arbiter has said in this session, apart from its verdicts. */
struct conversation_part {
    bool knows_kap;              /* the arbiter supports keep-active-partition */
    uint32_t available_s;        /* see agent_status.available_s */
    struct wire_weights weights; /* all nodes' weights */
};

/* The messages that have to wait until the voter has carried out the present command. */
struct vote_part {
    uint64_t confirm_conn; /* the connection whose VOTE_INFO is to be confirmed, or 0 */
    uint32_t confirm_seq;
    enum wire_vote confirm_vote;
    bool init_pending; /* INIT waits until another arbiter's vote has been withdrawn */
};

/* ---- the connection ---- */

/* One address of one of the configured hosts. */
struct endpoint {
    size_t host;
    struct agent_address address;
};

/* The one connection that speaks the protocol. */
struct link_part {
    enum agent_link state;  /* AGENT_IDLE without a connection, otherwise AGENT_PREINIT or later */
    uint64_t conn;          /* the number of the present or latest connection */
    struct endpoint peer;   /* where that connection leads */
    uint64_t step_until_ms; /* the deadline for the present step of the handshake */
    bool has_certificate;   /* this node has a certificate, even if it is not usable */
    bool secured;           /* the connection uses TLS */
};

struct echo {
    uint32_t seq;
    uint64_t sent_ms;
};

/* The present or latest session. A session is a connection from the moment at which it becomes READY. */
struct session_part {
    uint64_t number; /* counts the sessions since the core was found; 0 before the first */
    bool ours;       /* the arbiter is Quorate's, and honours leases */
    uint64_t group;  /* the arbiter's etcd group; 0 for a single arbiter */
    uint64_t connected_ms;
    uint64_t answered_ms; /* when the newest echo reply arrived, or 0 */
    /* The lease in this session. Our arbiter may honour less than the device has stated. */
    uint32_t lease_ms;
    /* When this session's lease ends: lease_ms after the newest answered request was sent. */
    uint64_t heard_until_ms;
    uint64_t round_trip_ms;         /* how long the newest answer took */
    uint32_t slow_answers;          /* how many answers in a row have been slow, up to SLOW_ANSWERS */
    uint32_t echo_seq;              /* the number of the newest echo */
    struct echo echoes[ECHOES_MAX]; /* the unanswered echoes, the oldest first */
    uint32_t echo_count;
    uint64_t echo_due_ms;
};

/* An unbroken series of attempts that have failed because of a certificate. */
struct agent_refusals {
    uint32_t addresses; /* how many addresses of the present host have refused */
    uint32_t hosts;     /* how many hosts have refused in a row; a host counts again in each round */
    uint64_t since_ms;  /* when the first of these hosts refused */
    bool is_pausing;    /* rounds.next_ms is the end of a long pause */
};

struct known_address {
    struct agent_address address;
    bool is_due;        /* the host's present round has yet to try this address */
    uint64_t answer_ms; /* how long its last attempt took to be accepted or refused; 0 if it was neither */
};

struct lookup {
    uint64_t conn;
    uint64_t began_ms;
};

struct known_host {
    struct known_address addresses[AGENT_ADDRESSES_MAX]; /* from the last successful lookup */
    uint32_t count;
    struct lookup lookups[AGENT_LOOKUPS_MAX]; /* the running lookups, the oldest first */
    size_t lookup_count;
};

/* A TCP connection that has not been answered yet. Its address is always a known one. */
struct attempt {
    uint64_t conn;
    struct endpoint to;
    uint64_t began_ms;
    uint64_t overdue_ms; /* when the round stops waiting for this attempt; AGENT_NEVER after that */
};

/* The search for an address that answers. */
struct rounds_part {
    size_t host;           /* the host of the connection, or else of the present or next round */
    enum agent_link phase; /* IDLE between two rounds, then RESOLVING, then CONNECTING */
    /*
     * Depending on the phase: when the pause ends, when to go on without the lookup, or when the next address
     * may be tried. AGENT_NEVER while the rounds are stopped.
     */
    uint64_t next_ms;
    uint32_t first_address; /* the index at which this round began */
    struct known_host hosts[AGENT_HOSTS_MAX];
    struct attempt attempts[AGENT_ATTEMPTS_MAX]; /* the oldest first */
    size_t attempt_count;
    uint64_t last_conn;   /* the number of the newest lookup or attempt */
    uint32_t pause_ms;    /* the next pause between rounds, before jitter */
    uint32_t failed;      /* how many rounds in a row have failed */
    bool has_asked_again; /* a winner has already been turned down for a new lookup */
    struct agent_refusals refusals;
};

/* How far a failed attempt has got, in ascending order. */
enum problem_rank {
    PROBLEM_NONE,       /* there is no problem, or a lookup has removed its address */
    PROBLEM_NO_ROUTE,   /* the network has reported an error */
    PROBLEM_SILENCE,    /* nothing has come back, or there is no address to try */
    PROBLEM_NO_ARBITER, /* a host has answered, but not as an arbiter */
    PROBLEM_ANSWER      /* an arbiter has answered */
};

/* Why no arbiter can be reached. */
struct problem_part {
    char text[PROBLEM_SIZE]; /* the whole explanation, or "" */
    enum obstacle obstacle;
    bool is_refusal;    /* the arbiter refuses this node */
    uint32_t max_nodes; /* the arbiter's limit, if the cluster exceeds it; otherwise 0 */
    enum problem_rank rank;
    struct endpoint at;
    char detail[PROBLEM_SIZE];          /* what went wrong at that endpoint */
    char lookups[AGENT_HOSTS_MAX][160]; /* why each host's latest lookup has failed, or "" */
    bool is_failing;                    /* there has been a problem since the last working session */
};

/* ---- the reports ---- */

/* What the arbiter was last sent. */
struct request_part {
    uint32_t seq; /* the number of the newest request, not counting echoes */
    uint64_t init_sent_ms;
    struct timing stated; /* the times that the newest INIT announced */
    bool lists_sent;      /* the latest session has had its first node lists */
    struct wire_device_state told_state;
    struct wire_numbers told_ended; /* the leases that have ended */
    struct wire_weight told_weight;
};

/* The runs of the heuristics. */
struct heuristics_part {
    uint64_t sequence; /* the number of the newest run that the agent has asked for */
    bool is_running;   /* that run has no result yet */
    enum wire_heuristics result;
    enum wire_heuristics by_run[3]; /* the newest result for each enum agent_run */
};

/* What this node's services weigh. */
struct weight_part {
    bool has_measured;
    struct wire_weight now; /* the latest weight; unknown while the probe fails */
    struct wire_weight newest_known;
    bool is_promoted;           /* the last successful probe in this ring saw a promoted resource */
    uint64_t failing_since_ms;  /* when the weight last became unknown */
    struct wire_weight of_ring; /* the weight that every report of the present ring carries */
};

/* What the probe has found out about replicated data. */
struct replicas_part {
    enum services_data data;
};

/* What the device and the arbiter tell each other for status. */
struct presence_part {
    char about_host[FIELDS_SIZE];
    bool about_host_sent;        /* the present about_host has been sent in this session */
    char seen[FIELDS_SIZE];      /* what the arbiter sees of the cluster */
    uint64_t seen_ms;            /* when `seen` arrived */
    uint64_t duplicate_until_ms; /* when the warning about a duplicate node expires, or 0 */
};

/* ---- the rights to vote ---- */

/* The arbiter's latest verdict, and the wait for the next. */
struct verdict_part {
    enum wire_vote vote; /* ACK, NACK or undefined */
    struct wire_ring_id ring;
    /* The session, etcd group and host from which the verdict came. */
    uint64_t session;
    uint64_t group;
    size_t host;
    /* The ring of the newest verdict if that was an ACK, even after its lease has ended. Otherwise zero. */
    struct wire_ring_id acked_ring;
    /* When the lease from an earlier session ends. The vote can outlast a lost connection until then. */
    uint64_t ride_until_ms;
    /*
     * When the arbiter announces a new decision, the lease is no longer renewed, and ends at this time.
     * Otherwise this is AGENT_NEVER.
     */
    uint64_t undecided_until_ms;
    /* When to stop waiting for a verdict on the present ring, and cast NO. */
    uint64_t deadline_ms;
    /* Before the first session: until when votequorum may wait for it. 0 once an attempt has failed. */
    uint64_t first_wait_until_ms;
    char reason[REASON_SIZE]; /* the arbiter's explanation, made printable */
    char cause[FIELDS_SIZE];  /* the arbiter's explanation, as a line of fields */
    uint64_t cause_ms;        /* when `cause` arrived */
};

/* This node's extended lease, and another node's that it has to wait for. */
struct extended_part {
    uint32_t seconds;   /* the whole length of the extended lease; 0: none */
    uint64_t until_ms;  /* when the lease ends unless it is renewed; 0: none */
    uint64_t session;   /* only answers in this session renew the lease */
    uint32_t waits_for; /* see agent_status.waits_for */
    uint64_t waits_until_ms;
};

/* The message that a device sends to the other devices. election.c describes its fields. */
struct election_state {
    uint8_t flags;
    uint32_t partner;
    uint32_t favourite;
    uint64_t proposal;
    uint64_t promise;
    uint64_t released;
    uint64_t ended;
};

/* The pre-election. */
struct election_part {
    bool is_elected;
    bool has_joined;       /* AGENT_ACT_JOIN has been emitted */
    struct node_set group; /* the nodes whose devices are in the process group */
    uint32_t partner;      /* the other node in the latest two-node configuration, or 0 */
    bool knows_peer;
    struct election_state peer; /* the partner's newest message; all zero unless knows_peer */
    struct election_state announced;
    bool must_repeat;  /* send our state even if it has not changed */
    uint64_t proposal; /* the number with which this node proposes itself, or 0 */
    uint64_t proposal_count;
    uint64_t reached_ms; /* when the arbiter was last connected, or when the device started */
    /* A new ring has ended this node's extended lease, and neither node has had an ACK for its ring since. */
    bool was_holder;
    bool has_logged_message;
    bool has_logged_failure;
};

/* The newest confirmation that nodes are off. */
struct confirm_off_part {
    struct wire_numbers nodes;
    enum agent_off_outcome outcome;
    uint32_t seq; /* the sequence number of the request to the arbiter; 0 if not sent in this session */
    bool is_forced;
};

/* What limits a YES that is cast without the arbiter. */
struct without_arbiter_part {
    /*
     * When a node that has left our ring must have noticed the split too. An elected node does not cast YES
     * before then. 0 if there is nothing to wait for.
     */
    uint64_t peer_notices_ms;
    /* When the voter's permission to cast YES without the arbiter was last renewed. */
    uint64_t renewed_ms;
    /* The voter's permission has expired, so a NO must be cast before the next YES. */
    bool lapsed;
};

/* ---- the voter and the disk ---- */

/* What the voter was told last. */
struct cast_part {
    enum agent_cast vote;
    struct wire_ring_id ring;
    uint64_t until_ms;
    uint64_t next_ring_until_ms;
    uint64_t sequence;        /* the number of that command */
    uint64_t polled_sequence; /* the newest command that asked for a poll */
    uint64_t done_sequence;   /* the newest command that the voter has carried out */
    /* Poll even if nothing has changed, since votequorum may have lost the vote (docs/spec/observed.md). */
    bool must_repeat;
};

/* The state file. */
struct store_part {
    struct agent_stored on_disk; /* what the file holds */
    struct agent_stored wanted;  /* what the file should hold */
    struct agent_stored writing; /* what is being written, while is_writing */
    bool is_writing;
    bool has_failed; /* the newest write has failed */
    uint64_t retry_ms;
};

/* ---- the whole ---- */

struct agent {
    /* The present step. `random` and `out` are valid only during it. */
    uint64_t now_ms;
    uint32_t random;
    struct actions *out;

    /* The configuration. Do not use the pointers in `config`, but the agent's own copies below it. */
    bool configured;
    struct agent_config config;
    char *cluster_name;
    char *hosts[AGENT_HOSTS_MAX];
    struct wire_node_info *nodes;

    struct core_part core;

    struct shutdown_part shutdown;
    struct conversation_part conversation;
    struct vote_part vote;

    struct link_part link;
    struct session_part session;
    struct rounds_part rounds;
    struct problem_part problem;

    struct heuristics_part heuristics;
    struct weight_part weight;
    struct replicas_part replicas;
    struct presence_part presence;
    struct request_part request;

    struct without_arbiter_part without_arbiter;
    struct confirm_off_part confirm_off;
    struct election_part election;
    struct extended_part extended;
    struct verdict_part verdict;

    struct cast_part cast;
    struct store_part store;

    /* Scratch space for an outgoing message. It holds no state, so any file may write it. */
    struct wire_message message;
};

/* Returns whether there is a connection that has no session yet. */
static inline bool link_is_in_handshake(const struct agent *a)
{
    return a->link.state != AGENT_IDLE && a->link.state != AGENT_READY;
}

#endif
