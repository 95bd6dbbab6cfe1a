/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device's logic, called the agent: a pure state machine that talks to the arbiter and decides the node's
 * vote at every moment. The shell turns what happens in votequorum, cmap, on the network, in the heuristics
 * worker and on the clock into events, and carries actions out in their order. Nothing here blocks, waits or
 * reads a clock.
 *
 * The vote is a lease. AGENT_ACT_CAST tells the *voter*, a small process of its own that alone polls
 * votequorum, what to cast, for which ring, and until when at most; the voter casts NO, for whichever ring
 * there is, when that time has passed or the agent has died. The time only moves on when the arbiter has
 * answered something: it is `lease_ms` after the moment at which the newest answered request was *sent*, so
 * the arbiter, which heard it later, can count on it.
 *
 * A NACK is confirmed to the arbiter only when votequorum has taken a NO for the ring it is on.
 *
 * States of the link to the arbiter:
 *
 *   IDLE ──► RESOLVING ──► CONNECTING ──► PREINIT ──► SECURING ──► INIT ──► READY
 *    ▲ pause      │             │             │           │          │        │
 *    └────────────┴─────────────┴─────────────┴───────────┴──────────┴────────┘  any failure: next address,
 *    then pause
 *
 * What is cast (YES always ends with the lease; "ride" = the arbiter is ours and honours the lease):
 *
 *   situation                              | cast
 *   start, no verdict yet                  | nothing, until the first attempt to reach an arbiter has failed:
 *   NO
 *   READY, verdict ACK for the ring        | YES
 *   READY, verdict NACK for the ring       | NO
 *   READY, new ring, no verdict yet        | nothing (votequorum waits), NO when the lease ends or the
 *                                          | verdict times out, or at once if a NACK for the former ring is
 *                                          | still to be confirmed
 *   READY, ACK, then ASK_LATER or the like | YES until the lease ends, which echoes do not prolong any more
 *   link lost, verdict ACK, ride           | YES until the lease ends
 *   link lost, verdict ACK, no ride        | NO
 *   link lost, new ring                    | ride: nothing until the lease ends, then NO; otherwise NO
 *
 * Two rules take precedence over that table (without_arbiter.c): with an extended lease, when elected, or
 * when forced by an administrator, the node casts YES; and after a promise (election.c) it casts NO in every
 * ring.
 *
 * While the core hangs, the agent stays away from the arbiter: what it could report is out of date, and the
 * healthy nodes would have to wait for this one. It leaves without a clean shutdown, since votequorum cannot
 * take a NO: the vote counts until its lease ends.
 *
 * (docs/spec/qdevice-daemon.md sections 9 to 13 describe the upstream device, qnet-protocol.md section 11
 * what arbiters expect.)
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_H
#define QUORATE_QDEVICE_LOGIC_AGENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <syslog.h>

#include "common/base/actions.h"
#include "common/base/err.h"
#include "common/base/fields.h"
#include "common/base/node_set.h"
#include "common/base/obstacle.h"
#include "common/wire/wire.h"
#include "qdevice/logic/timing.h"

struct agent;

#define AGENT_NEVER UINT64_MAX
#define AGENT_HOSTS_MAX 8
#define AGENT_TEXT_SIZE 512
#define AGENT_WITHOUT_ARBITER_DEFAULT_S 300
#define AGENT_ELECTION_DELAY_DEFAULT_MS 60000

/* quorum.device.net.tls. ON: plain text is accepted only by a node that has no certificate. */
enum agent_tls { AGENT_TLS_OFF, AGENT_TLS_ON, AGENT_TLS_REQUIRED };

/* One consistent reading of the configuration. Strings and arrays are copied by the agent. */
struct agent_config {
    const char *cluster_name;
    uint32_t node_id;
    char node_name[WIRE_NODE_NAME_SIZE_MAX + 1]; /* for the arbiter's status; "": none */
    /* random, constant for the life of the process: tells our own reconnection from another device's */
    uint64_t instance;
    enum wire_algorithm algorithm;
    struct wire_tie_breaker tie_breaker;
    bool keep_active_partition;
    bool wait_for_all; /* quorum.wait_for_all: only shown to the administrator, see docs/design/safety.md */
    uint32_t without_arbiter_s; /* the longest extended lease; WIRE_FOREVER_S: "always" */
    bool stale_waits;           /* stale_node is "wait" */
    uint32_t election_delay_ms; /* "always": how long the arbiter must be away before a node is elected */
    enum agent_tls tls;
    const char *hosts[AGENT_HOSTS_MAX]; /* arbiters, used in turn */
    size_t host_count;                  /* 1 .. AGENT_HOSTS_MAX */
    /* of all of them; this and ip_version are only compared, to notice changes */
    uint16_t port;
    int ip_version;                     /* 4, 6, or 0 for either */
    const struct wire_node_info *nodes; /* nodelist, in order of appearance */
    uint32_t node_count;
    bool has_config_version;
    uint64_t config_version;
    bool heuristics_active; /* mode on or sync, with at least one command */
    uint32_t heuristics_ms; /* how long the arbiter should wait for a run of them; 0 unless they are active */
    struct timing timing;
};

/* What the node keeps on disk. All zero if nothing was ever stored. */
struct agent_stored {
    struct wire_agreement agreement;
    uint64_t
        promise; /* the number of the election in which it promised the vote to the other node; 0: none */
    uint32_t promised_to;  /* that node; 0: not known */
    uint64_t lease_number; /* of its newest extended lease, so that it can report the end after a restart */
    struct wire_numbers ended; /* the extended leases, of any node, that it has most recently seen end */
};

/* An administrator says that these nodes are off (confirm_off.c). */
struct agent_confirm_off {
    struct wire_numbers nodes;
    bool force; /* the arbiter is dead too: cast the vote without it */
};

enum agent_off_outcome {
    AGENT_OFF_DONE,
    AGENT_OFF_PENDING,   /* the arbiter is being asked */
    AGENT_OFF_RUNNING,   /* it knows that one of the nodes is running, so nothing was changed */
    AGENT_OFF_UNANSWERED /* it does not know the request, or the connection or the members changed first */
};

enum agent_event_type {
    AGENT_EV_CONFIG,        /* first: the configuration; later: it has changed */
    AGENT_EV_RESTORED,      /* what is on disk; once, right after the first CONFIG */
    AGENT_EV_STORED,        /* outcome of AGENT_ACT_STORE */
    AGENT_EV_CORE_NODELIST, /* votequorum: a new ring and its members */
    AGENT_EV_CORE_QUORUM,   /* votequorum: quorate or not, states of all nodes */
    AGENT_EV_CORE_LOST,     /* the connection to the core is lost: there is nothing to cast a vote for */
    AGENT_EV_CORE_HUNG,     /* the core has stopped answering, or answers again */
    AGENT_EV_RESOLVED,      /* outcome of AGENT_ACT_RESOLVE */
    AGENT_EV_CONNECTED,     /* TCP is up */
    AGENT_EV_SECURED,       /* TLS handshake done, the arbiter's identity verified */
    AGENT_EV_MESSAGE,
    AGENT_EV_UNREADABLE,   /* a message that cannot be decoded, is unknown or too long */
    AGENT_EV_DISCONNECTED, /* connect failed, connection lost, or TLS failed; text says why */
    /* votequorum has accepted the vote of the AGENT_ACT_CAST with that sequence number */
    AGENT_EV_CAST_DONE,
    AGENT_EV_HEURISTICS, /* outcome of AGENT_ACT_HEURISTICS, or a regular run's new result */
    AGENT_EV_WEIGHT,     /* the services probe has run */
    AGENT_EV_GROUP,      /* after AGENT_ACT_JOIN: the members of the devices' process group have changed */
    AGENT_EV_GROUP_MESSAGE,
    AGENT_EV_PEER_VOTES,  /* votequorum shows that the device of agent_watched_node casts a vote */
    AGENT_EV_CONFIRM_OFF, /* an administrator says that a node is off; see agent_check_confirm_off */
    AGENT_EV_SHUTDOWN,
    AGENT_EV_TIME
};

enum agent_run { AGENT_RUN_MEMBERSHIP, AGENT_RUN_CONNECT, AGENT_RUN_REGULAR };

struct agent_event {
    enum agent_event_type type;
    uint64_t now_ms; /* monotonic */
    uint32_t random; /* any value; jitter is drawn from it */
    /* CONNECTED .. DISCONNECTED: as in AGENT_ACT_CONNECT; others of old connections are ignored */
    uint64_t conn;
    union {
        const struct agent_config *config;
        struct {
            struct wire_weight weight;
            bool is_promoted; /* a promoted resource runs on this node */
        } measured;
        struct {
            struct agent_stored stored;
            bool damaged; /* there is a file, but it cannot be read: `stored` means nothing */
        } restored;
        struct {
            bool ok; /* it is flushed to the disk */
        } stored;
        struct {
            struct wire_ring_id ring_id;
            const uint32_t *members;
            uint32_t member_count;
        } nodelist;
        struct {
            bool quorate;
            const struct wire_node_info *nodes;
            uint32_t node_count;
        } quorum;
        struct {
            bool ended; /* its process is known to have ended, and the vote with it */
        } core_lost;
        struct {
            bool hung;
        } core_hung;
        struct {
            uint32_t address_count; /* 0: not resolved, text says why */
            const char *text;
        } resolved;
        struct {
            bool has_certificate; /* this node has a certificate, even if it is not usable */
        } connected;
        struct {
            const struct wire_message *message;
        } message;
        struct {
            const char *text;
            enum obstacle obstacle;
        } disconnected;
        struct {
            uint64_t sequence;
        } cast_done;
        struct {
            enum agent_run run;
            uint64_t sequence; /* as in the action; 0 for AGENT_RUN_REGULAR */
            enum wire_heuristics result;
        } heuristics;
        struct {
            const uint32_t *members; /* node IDs */
            uint32_t member_count;   /* 0: this device has dropped out of the group */
        } group;
        struct {
            uint32_t node_id; /* of the sender, which may be this node */
            struct wire_bytes bytes;
        } group_message;
        struct agent_confirm_off confirm_off;
        const char *stopping; /* for the arbiter's roster: "shutdown" or "leave"; NULL: it is not told */
    } u;
};

enum agent_action_type {
    AGENT_ACT_RESOLVE, /* look up hosts[host]; answer RESOLVED */
    /* connect to address number `address` of the last lookup that brought any; answer CONNECTED or
     * DISCONNECTED */
    AGENT_ACT_CONNECT,
    AGENT_ACT_START_TLS, /* flush, then handshake as client; answer SECURED or DISCONNECTED */
    AGENT_ACT_SEND,
    /* no event of that connection or lookup may follow; `clean_shutdown` tells to send close_notify */
    AGENT_ACT_CLOSE,
    AGENT_ACT_CAST,       /* to the voter; answer CAST_DONE when it is carried out (voting.h) */
    AGENT_ACT_HEURISTICS, /* run them now; answer HEURISTICS with the sequence */
    /* replace what is on disk, without blocking; answer STORED, however late. One at a time */
    AGENT_ACT_STORE,
    /* join the devices' process group (CPG), and again whenever the core has restarted. Comes only once */
    AGENT_ACT_JOIN,
    /* send to that group without blocking. A message that is still waiting may be replaced by the next */
    AGENT_ACT_MULTICAST,
    AGENT_ACT_NOTE, /* text for the log, or for a condition */
    AGENT_ACT_STOP  /* the vote is withdrawn: leave votequorum and end */
};

enum agent_cast { AGENT_CAST_NOTHING, AGENT_CAST_NO, AGENT_CAST_YES };

struct agent_action {
    enum agent_action_type type;
    uint64_t conn;
    size_t host;
    uint32_t address;
    bool clean_shutdown;
    /* SEND, MULTICAST: bytes; NOTE: terminated text (size without the terminator) */
    struct span data;
    enum agent_cast cast;        /* CAST */
    bool poll;                   /* CAST: poll votequorum now; false: only until_ms has moved */
    struct wire_ring_id ring_id; /* CAST */
    /* CAST: void from then on (voting.h), in the clock of the events; AGENT_NEVER */
    uint64_t until_ms;
    uint64_t next_ring_until_ms; /* CAST: as in struct voting_command */
    enum agent_run run;          /* HEURISTICS */
    uint64_t sequence;           /* CAST, HEURISTICS */
    uint32_t timeout_ms;
    const struct agent_stored *stored; /* STORE: valid until it is answered */
    int priority;                      /* NOTE: of syslog(3) */
    /* NOTE: the code of a condition (common/log/condition.h), which an empty text ends; NULL: a log line */
    const char *condition;
};

struct agent *agent_new(void);
void agent_free(struct agent *agent);

/*
 * Applies one event, and appends what must be done to `out`, a list of struct agent_action. A step that lacks
 * memory aborts the process (common/base/alloc.h). The voter, left alone, then casts NO.
 */
void agent_step(struct agent *agent, const struct agent_event *event, struct actions *out);

/*
 * Sets what to tell our arbiter about this host, from the next step on. In return, the arbiter says what it
 * sees of the cluster (qnetd/logic/presence.c). Neither affects a vote.
 */
void agent_describe_host(struct agent *agent, bool hosts_arbiter, bool is_read_only, uint32_t expected_votes);

/* Returns when AGENT_EV_TIME is due; AGENT_NEVER: no timer needed. */
uint64_t agent_deadline_ms(const struct agent *agent);

/* Returns why AGENT_EV_CONFIRM_OFF would be ignored, as a sentence; NULL: see off_outcome afterwards. */
const char *agent_check_confirm_off(const struct agent *agent, const struct agent_confirm_off *request);

/* Returns whether an administrator has forced the vote without the arbiter. */
bool agent_is_forced(const struct agent *agent);

/* Returns the node whose device the shell must look at once a second, for AGENT_EV_PEER_VOTES; 0: none. */
uint32_t agent_watched_node(const struct agent *agent);

/* ---- for status: valid until the next step ---- */

enum agent_link {
    AGENT_IDLE,
    AGENT_RESOLVING,
    AGENT_CONNECTING,
    AGENT_PREINIT,
    AGENT_SECURING,
    AGENT_INIT,
    AGENT_READY
};

struct agent_status {
    enum agent_link link;
    size_t host; /* in use, or to be tried next */
    bool secured;
    bool arbiter_is_ours;     /* it honours leases and gives reasons */
    bool arbiter_knows_kap;   /* it supports keep-active-partition */
    uint64_t connected_ms;    /* time at which the link became READY; 0: it is not */
    uint64_t answered_ms;     /* newest answer to an echo; 0: none */
    uint64_t lease_until_ms;  /* 0: none */
    uint64_t next_attempt_ms; /* IDLE: when */
    enum agent_cast cast;
    enum wire_vote verdict; /* newest ACK or NACK for the present ring, else WIRE_VOTE_UNDEFINED */
    bool in_sync;           /* between a nodelist and the next quorum notification */
    struct wire_ring_id ring_id;
    const struct node_set *members;
    bool quorate;
    const struct wire_node_info *quorum_nodes;
    uint32_t quorum_node_count;
    enum wire_heuristics heuristics;
    enum wire_heuristics heuristics_membership;
    enum wire_heuristics heuristics_connect;
    enum wire_heuristics heuristics_regular;
    struct wire_weight weight;          /* of this node's services */
    const struct wire_weights *weights; /* of all nodes, as the arbiter knows them; NULL: it has not said */
    struct agent_stored stored;         /* on disk */
    bool store_failed;                  /* the newest write failed */
    uint32_t available_s;       /* the extended lease that the arbiter would offer if the node were alone */
    uint32_t extended_s;        /* the whole length of the extended lease that it holds; 0: none */
    uint64_t extended_until_ms; /* its end unless it is renewed; AGENT_NEVER */
    uint32_t waits_for;      /* the arbiter refuses the vote because of this node's extended lease; 0: no */
    uint64_t waits_until_ms; /* its end; AGENT_NEVER */
    enum agent_off_outcome off_outcome; /* of the newest AGENT_EV_CONFIRM_OFF */
    bool elected;  /* it keeps the vote without the arbiter, and the other node has promised to yield */
    bool promised; /* it casts NO, because the other node may be elected */
    char without_arbiter[AGENT_TEXT_SIZE]; /* what happens to the vote if the arbiter is away */
    char why[AGENT_TEXT_SIZE];             /* why the node does, or does not, have the vote: one sentence */
    char cause[FIELDS_SIZE];               /* the same for programs (cause.c) */
    const char *presence;                  /* what the arbiter sees, as fields; "": it does not say */
    uint64_t presence_ms;                  /* when that last changed */
    bool election_is_blocked;              /* the setting asks for a pre-election, but there can be none */
};

void agent_get_status(const struct agent *agent, struct agent_status *status);

#endif
