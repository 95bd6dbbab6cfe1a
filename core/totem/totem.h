/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ring of one node as a pure machine (docs/spec/totem-protocol.md): membership, the token, total order,
 * recovery of messages in flight when the membership changed, and configuration changes in their place among
 * the messages. The shell turns datagrams, time and the services' messages into events, hands each to
 * totem_step and carries out the actions that come back, in their order. Nothing here reads a clock, a socket
 * or a file.
 *
 *            JOIN, token lost, foreign traffic
 *  OPERATIONAL ────────────────► GATHER ── consensus: the lowest makes a commit token ──► COMMIT
 *      ▲                          ▲  ▲  ◄────── token lost, JOIN of a member ──────────────┘ │ it comes a
 *      second time
 *      │                          │  └───────── token lost, JOIN of a member ── RECOVERY ◄──┘
 *      └── all have what any of the old ring had, twice around with nothing to add ──┘
 *
 *  event                 | OPERATIONAL        | GATHER               | COMMIT           | RECOVERY
 *  token of the ring     | token.c            | dropped              | dropped          | token.c, recovery.c
 *  MCAST of the ring     | kept, delivered    | kept                 | dropped          | kept
 *  MCAST, MERGE, foreign | -> GATHER          | new node: GATHER     | ignored          | ignored
 *  JOIN                  | -> GATHER, unless old | membership.c      | member: GATHER   | member: GATHER
 *  COMMIT token          | ignored            | of these: -> COMMIT  | whole: -> RECOVERY | lowest: first
 *  token
 *  token lost            | -> GATHER          | silent ones failed   | -> GATHER        | -> GATHER
 *  LEAVE                 | -> LEFT from every state; nothing comes out of LEFT
 *
 * Contract of the shell:
 *  - START comes once, before any other event except TIME. Time never goes back between events.
 *  - What an action points to is valid until the actions are reset or ended, even if the machine is freed.
 *  - A datagram to target 0 goes to all other nodes; a node's messages to itself never leave its machine, and
 *    a copy that the transport brings back does no harm.
 *  - TOTEM_ACT_PERSIST must have succeeded before the actions after it are carried out. If it fails, stop the
 *    process.
 *  - Messages are handed over whole, with their groups in front (frame.h), and are delivered whole, to the
 *    node that sent them too. Between a transitional change and TOTEM_EV_SYNCED messages overtake those sent
 *    before: they belong to the synchronisation of the services, and nothing else may be sent during this
 *    time.
 *  - When a message that was delivered ends the synchronisation, TOTEM_EV_SYNCED comes before any other event
 *    but MESSAGE.
 *  - A step that lacks memory does not return, but ends the process (common/base/alloc.h).
 */
#ifndef QUORATE_CORE_TOTEM_TOTEM_H
#define QUORATE_CORE_TOTEM_TOTEM_H

#include <syslog.h>

#include "common/base/actions.h"
#include "common/base/err.h"
#include "core/totem/datagram.h"
#include "core/totem/frame.h"
#include "core/totem/nodes.h"
#include "core/totem/settings.h"
#include "core/totem/wire.h"

struct totem;

#define TOTEM_NEVER UINT64_MAX

enum totem_state { TOTEM_OPERATIONAL, TOTEM_GATHER, TOTEM_COMMITTING, TOTEM_RECOVERY, TOTEM_LEFT };
#define TOTEM_STATE_COUNT 5

/* ---- events -------------------------------------------------------------------------------------------- */

enum totem_event_type {
    /* The transport is up. u.ring_seq is the stored ring number, or 0; even a damaged number is safe. */
    TOTEM_EV_START,
    /* A datagram has arrived. The transport's own headers have been removed. */
    TOTEM_EV_DATAGRAM,
    /* Send a message to all nodes. If there is no room, the step returns Q_ERR_AGAIN and changes nothing. */
    TOTEM_EV_MESSAGE,
    TOTEM_EV_DELAY_ENDED, /* the time of TOTEM_ACT_DELAY is over */
    TOTEM_EV_SYNCED,      /* the services have synchronised after the last regular change */
    /* Apply new, complete settings. Running timers keep their deadlines, and netmtu does not change. */
    TOTEM_EV_SETTINGS,
    TOTEM_EV_LINK_UP,   /* udp, udpu: the interface has come back */
    TOTEM_EV_REACHABLE, /* knet: some node has become reachable */
    TOTEM_EV_LEAVE,     /* leave the ring; the machine cannot be used afterwards */
    TOTEM_EV_TIME
};

struct totem_event {
    enum totem_event_type type;
    uint64_t now_ms; /* monotonic */
    uint32_t random; /* a random number, to spread JOINs over send_join_ms */
    /* For DATAGRAM: the sender's address for the log, or NULL if the transport does not provide it. */
    const char *source;
    union {
        uint64_t ring_seq;
        struct {
            const uint8_t *bytes;
            size_t size;
        } datagram;
        struct {
            /*
             * The parts must add up to between 1 and TOTEM_MESSAGE_MAX bytes, or the step returns
             * Q_ERR_INVALID.
             */
            const struct totem_part *parts;
            size_t count;
        } message;
        const struct totem_settings *settings;
    } u;
};

/* ---- actions ------------------------------------------------------------------------------------------- */

enum totem_action_type {
    TOTEM_ACT_SEND,    /* a datagram, to one node or to all others */
    TOTEM_ACT_DELIVER, /* a message, in the same order on all nodes */
    TOTEM_ACT_CHANGE,  /* a configuration change, at its place among the messages */
    TOTEM_ACT_PERSIST, /* keep ring_seq for the next start */
    /* Report TOTEM_EV_DELAY_ENDED after `us` microseconds. This replaces any earlier delay. */
    TOTEM_ACT_DELAY,
    /* Discard all datagrams that are waiting to be read. They are stale, because the process was paused. */
    TOTEM_ACT_DRAIN,
    TOTEM_ACT_NOTE /* text for the log */
};

enum totem_change_kind {
    /* The old ring ends. `members` are its nodes that remain, and `left` are the rest. */
    TOTEM_TRANSITIONAL,
    /*
     * The new ring begins, and the services must synchronise. `members` are all its nodes, and `joined` are
     * the nodes that were not in the transitional change.
     */
    TOTEM_REGULAR
};

struct totem_action {
    enum totem_action_type type;
    uint32_t node_id;     /* for SEND: the target, or 0 for all others; for DELIVER: the sender */
    const uint8_t *bytes; /* for SEND and DELIVER */
    size_t size;
    enum totem_change_kind kind;
    struct totem_ring_id ring; /* for both kinds of CHANGE: the new ring */
    const uint32_t *members;   /* for CHANGE; all three lists are ascending */
    const uint32_t *left;
    const uint32_t *joined;
    uint32_t member_count;
    uint32_t left_count;
    uint32_t joined_count;
    uint64_t ring_seq; /* for PERSIST */
    uint32_t us;       /* for DELAY: microseconds */
    int priority;      /* for NOTE: a priority of syslog(3) */
    struct span text;  /* for NOTE */
};

struct totem_actions {
    struct actions list;        /* holds struct totem_action */
    struct datagram_queue held; /* keeps alive the datagrams that the actions point to */
};

void totem_actions_init(struct totem_actions *actions);
void totem_actions_fini(struct totem_actions *actions);
void totem_actions_reset(struct totem_actions *actions);

/* ---- the machine --------------------------------------------------------------------------------------- */

/* Creates the ring's state machine. The settings must be complete, and node_id must not be 0. */
struct totem *totem_new(const struct totem_settings *settings, uint32_t node_id);
void totem_free(struct totem *totem);

/* Applies one event, and appends what must be done to `out`. Only TOTEM_EV_MESSAGE can fail. */
enum q_err totem_step(struct totem *totem, const struct totem_event *event, struct totem_actions *out);

/* Returns when the next TOTEM_EV_TIME is due. Delivering that event early or late is harmless. */
uint64_t totem_deadline_ms(const struct totem *totem);

/* Returns whether the send queue has room for a message of this size. */
bool totem_has_room(const struct totem *totem, size_t size);

/* Asserts the invariants. It is meant for tests, the simulator and fuzzers. */
void totem_check(const struct totem *totem);

/* ---- for status: valid until the next step ------------------------------------------------------------- */

struct totem_counters {
    uint64_t sent[TOTEM_HOLD_CANCEL + 1]; /* indexed by enum totem_type */
    uint64_t received[TOTEM_HOLD_CANCEL + 1];
    uint64_t retransmitted; /* MCASTs sent again for others */
    uint64_t dropped;       /* datagrams that could not be decoded */
    uint64_t entered[TOTEM_STATE_COUNT];
    uint64_t token_lost[TOTEM_STATE_COUNT];
    uint64_t consensus_timeouts;
    uint64_t partings;         /* decisions to ignore nodes because of broken paths */
    uint64_t gathers_in_a_row; /* since the last ring was complete */
    uint64_t token_at_ms;      /* when the last token was accepted */
};

struct totem_status {
    enum totem_state state;
    struct totem_ring_id ring;
    /* The members of the last complete ring. It is empty until the first ring has formed. */
    const struct totem_nodes *members;
    /* This node, and the members heard since the last ring broke. Not valid while OPERATIONAL. */
    const struct totem_nodes *answered;
    bool synchronising; /* between a transitional change and TOTEM_EV_SYNCED */
    uint32_t aru;
    uint32_t high_seq;
    uint32_t high_delivered;
    size_t queued; /* datagrams that wait for the token */
    size_t queue_max;
    const struct totem_counters *counters;
    const struct totem_settings *settings;
};

void totem_get_status(const struct totem *totem, struct totem_status *status);

#endif
