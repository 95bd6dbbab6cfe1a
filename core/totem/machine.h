/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to core/totem: the ring's state (totem.h), and the functions that its files share, grouped by the
 * file that defines them.
 */
#ifndef QUORATE_CORE_TOTEM_MACHINE_H
#define QUORATE_CORE_TOTEM_MACHINE_H

#include "common/base/log_budget.h"
#include "core/totem/assembly.h"
#include "core/totem/frame.h"
#include "core/totem/packing.h"
#include "core/totem/store.h"
#include "core/totem/survey.h"
#include "core/totem/totem.h"

#define PAST_RINGS 16
/* The number of a new ring is this much above the highest one that its representative has heard of. */
#define RING_SEQ_INCREMENT 4

/*
 * Every ring has a higher number than those before it, so a damaged number must leave room above
 * it. Any number up to RING_SEQ_FREE is believed: an upstream node in the ring believes it as well, and this
 * node has to follow. Beyond that, one message raises the number by at most RING_SEQ_STEP, so it would
 * take 2^40 messages to use up the rest.
 */
#define RING_SEQ_FREE (UINT64_MAX - (UINT64_C(1) << 56))
#define RING_SEQ_STEP (UINT64_C(1) << 16)
/*
 * The highest number that a node accepts from its own file. Other nodes follow it there after 1024 JOINs,
 * within a minute.
 */
#define RING_SEQ_STORED_MAX (RING_SEQ_FREE + 1024 * RING_SEQ_STEP)

enum timer {
    TIMER_TOKEN_LOSS,
    TIMER_TOKEN_RETRANSMIT,
    TIMER_TOKEN_WARNING,
    TIMER_HOLD,
    TIMER_HEARTBEAT,
    TIMER_MERGE,
    TIMER_JOIN,
    TIMER_SEND_JOIN,
    TIMER_CONSENSUS,
    TIMER_RETREAT,
    TIMER_SURVEY,
    TIMER_WATCHDOG,
    TIMER_COUNT
};

/* What is remembered about a node that has been heard. The table can be full; a node that is not in it is
 * treated as the upstream daemon treats all nodes (membership.c). */
struct heard {
    uint32_t node_id;
    uint64_t ring_seq; /* the ring that it named last */
    uint64_t at_ms;
    uint64_t shared_seq;   /* the newest ring that both of us were in */
    uint64_t shared_ms;    /* when the next ring replaced it, or the node last used that count */
    bool given_up;         /* for its silence, and not heard since */
    uint64_t given_up_seq; /* ring_seq when it was last given up, for whatever reason */
    bool is_avoided;       /* while a backoff lasts */
};

/* Attempts to merge are put off (backoff.c). */
struct backoff {
    uint64_t until_ms;
    bool withdraws;        /* until then this node is silent, too */
    uint32_t futile_rings; /* with the same members in a row, that left out an audible node */
    uint64_t futile_ms;    /* when the last of them was counted */
    uint32_t exclusions;   /* of this node by a majority, since it was last in a ring with others */
    uint64_t excluded_seq; /* the ring number in the JOIN that announced the last one */
    uint64_t excluded_ms;
};

/* What TIMER_CONSENSUS is running for. */
enum blame_wait { WAIT_CONSENSUS, WAIT_TURN, WAIT_WITNESS };

/* Which node goes if members accuse each other (blame.c). */
struct blame {
    uint64_t since_ms;           /* when this node last stopped passing the token of a ring */
    struct totem_nodes answered; /* members whose JOIN has arrived since, and this node */
    struct totem_nodes punctual; /* those of them that answered at once */
    uint64_t doubted_ms;         /* the first accusation that was not believed at once; or TOTEM_NEVER */
    enum blame_wait wait;
};

enum token_delay_kind { DELAY_NONE, DELAY_COLLECT, DELAY_ANSWER };

/* The token stays (token_delay.c). */
struct token_delay {
    enum token_delay_kind kind;
    struct totem_token token; /* COLLECT: as it came; ANSWER: as it will be passed on */
    uint32_t allowed;         /* ANSWER: datagrams that may still be sent */
    unsigned answers;         /* ANSWER: messages that were sent one by one */
};

struct totem {
    uint32_t me;
    struct totem_settings settings;
    enum totem_state state;
    bool started;

    /* The current step. */
    uint64_t now_ms;
    uint32_t random;
    struct totem_actions *out;
    struct datagram_queue loopback; /* sent to this node itself, not handled yet */
    struct totem_message received;  /* large, therefore here */
    struct totem_message sending;

    uint64_t deadlines_ms[TIMER_COUNT]; /* TOTEM_NEVER: not armed */
    uint64_t awake_ms;                  /* when the watchdog last ran */

    /* Rings. */
    struct totem_ring_id ring;                   /* from COMMIT on the one that is being formed */
    struct totem_ring_id old_ring;               /* the last one that was complete */
    struct totem_ring_id past_rings[PAST_RINGS]; /* that this node was in, or had agreed to */
    size_t past_ring_next;
    struct heard heard[TOTEM_NODES_MAX];
    uint32_t heard_count;
    uint64_t ring_seq_max;   /* highest heard of */
    struct totem_nodes proc; /* candidates */
    struct totem_nodes failed;
    struct totem_nodes consensus;
    struct totem_nodes members; /* of the last complete ring */
    struct totem_nodes new_members;
    struct totem_nodes trans_members; /* also members of the last ring */
    struct totem_nodes leavers;       /* members whose leave message has arrived */
    struct totem_commit commit;       /* the commit token as it was complete */
    uint32_t target;                  /* the next node on the token's path */
    uint32_t commit_token_seq;        /* of the last commit token sent */
    bool first_token_sent;
    bool failed_to_receive; /* this node has put itself into `failed` */

    /* Half-deaf networks. */
    uint64_t gather_ms; /* when this node last stopped being OPERATIONAL */
    struct survey survey;
    struct backoff backoff;
    struct blame blame;

    /* Messages. */
    struct store *regular;  /* of old_ring; while OPERATIONAL of `ring`, which is the same then */
    struct store *recovery; /* of the ring that is being formed */
    uint32_t aru;           /* numbers of the current ring: of `recovery` in RECOVERY */
    uint32_t high_seq;
    uint32_t high_delivered;
    bool saved; /* aru and high_seq of old_ring are kept below; only resent messages advance them */
    uint32_t old_aru;
    uint32_t old_high;
    int32_t this_seqno;

    /* The token. */
    struct datagram *last_token; /* as it was sent or is held: token or commit token */
    uint32_t my_token_seq;
    uint32_t last_seq;
    uint32_t last_aru;
    uint32_t seq_passed; /* when this node passed the token on */
    struct token_delay delay;
    uint32_t seq_unchanged;    /* visits in a row without a new message */
    bool token_held;           /* the ring is idle: the representative holds the token */
    uint32_t aru_unchanged;    /* visits in a row in which the same message was missing somewhere */
    uint64_t aru_unchanged_ms; /* the first of them */
    uint32_t sent_last_visit;  /* "trc" */
    uint32_t backlog_last;     /* "pbl" */
    uint32_t backlog_now;      /* "cbl" */

    /* Recovery. */
    struct datagram_queue recovery_queue;
    uint32_t quiet_visits; /* in a row, in which no node had anything to resend */
    uint32_t install_seq;
    uint32_t rotations;
    bool flag_set_by_me;

    /* Outgoing and incoming messages. */
    bool waiting; /* between a transitional change and SYNCED */
    struct packing packing;
    uint32_t messages_since_visit;    /* from the services; not sent with the token yet */
    uint32_t messages_last_visit;     /* queued between the last two visits */
    struct datagram_queue queue;      /* while not waiting */
    struct datagram_queue sent;       /* the beginning of a message whose end is still in `queue` */
    struct datagram_queue sync_queue; /* while waiting */
    struct datagram_queue sync_sent;  /* like `sent`, for sync_queue */
    struct assembly_table assemblies;
    struct assembly_table sync_assemblies;
    bool sync_delivery;          /* frames belong to sync_assemblies */
    struct delivery *deliveries; /* ordered, and waiting for their turn; NULL: none */
    struct delivery *deliveries_last;
    uint32_t changes_in_line;
    bool delivery_paused; /* until the next event that may end the synchronisation */

    struct totem_counters counters;
    struct log_budget retransmit_lines, retransmit_advice;
};

/* ---- actions.c: appending to the step's actions ---- */

/* The datagram is held until the next step. Both count; target 0 means all others. */
void act_send(struct totem *m, uint32_t target, struct datagram *datagram);
/* Encodes m->sending, whose header.type and u are filled in. */
struct datagram *act_encode(struct totem *m, uint32_t node_id, uint32_t target);
/* act_encode and act_send to all others; `to_myself`: heard here too. */
void act_multicast(struct totem *m, uint32_t node_id, bool to_myself);
void act_deliver(struct totem *m, uint32_t sender, struct datagram *holder, const uint8_t *bytes,
                 size_t size);
void act_change(struct totem *m, enum totem_change_kind kind, const struct totem_ring_id *ring,
                const struct totem_nodes *members, const struct totem_nodes *left,
                const struct totem_nodes *joined);
void act_persist(struct totem *m, uint64_t ring_seq);
void act_drain(struct totem *m);
void act_delay(struct totem *m, uint32_t us);
void act_note(struct totem *m, int priority, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* ---- notes.c: log lines that support tools search for ---- */

/* A new ring is complete; `left` and `joined` may overlap. */
void notes_on_ring(struct totem *m, const struct totem_nodes *left, const struct totem_nodes *joined);
/* A token has arrived. */
void notes_on_token(struct totem *m, const struct totem_token *token);

/* ---- totem.c ---- */

void timer_arm(struct totem *m, enum timer timer, uint32_t after_ms);
void timer_stop(struct totem *m, enum timer timer);
static inline bool timer_armed(const struct totem *m, enum timer timer)
{
    return m->deadlines_ms[timer] != TOTEM_NEVER;
}
/* The highest ring number that is currently believed. */
uint64_t ring_seq_limit(const struct totem *m);
static inline bool i_am_representative(const struct totem *m)
{
    return m->ring.rep == m->me;
}

/* ---- membership.c: GATHER ---- */

void membership_gather(struct totem *m, const char *why);
void membership_on_join(struct totem *m, const struct totem_header *header, const struct totem_join *join);
void membership_on_foreign(struct totem *m, uint32_t node_id, const struct totem_ring_id *ring,
                           const char *why);
void membership_on_token_lost(struct totem *m, const char *how, uint32_t timeout_ms);
void membership_on_consensus_timer(struct totem *m);
void membership_on_retreat_timer(struct totem *m);
void membership_on_join_timer(struct totem *m);
void membership_send_join(struct totem *m);
void membership_fail_to_receive(struct totem *m);
void membership_leave(struct totem *m);
/* A ring of m->members is complete. */
void membership_on_ring(struct totem *m);

/* ---- blame.c: which node goes if members accuse each other ---- */

enum blamed { BLAME_NOBODY, BLAME_ACCUSED, BLAME_SENDER, BLAME_ME };

/* A member that answers later than this after the ring broke is a latecomer. */
uint32_t blame_punctual_ms(const struct totem *m);
/* Before this node enters GATHER, from any state. */
void blame_on_gather(struct totem *m);
/* A JOIN has arrived that is not out of date. */
void blame_on_answer(struct totem *m, uint32_t sender);
/* True: treat this JOIN as lost. Its sender repeats it. */
bool blame_doubts(struct totem *m, uint32_t sender, const struct totem_nodes *failed);
/* Who goes because of this JOIN? Never BLAME_NOBODY. */
enum blamed blame_on_join(const struct totem *m, uint32_t sender, const struct totem_nodes *failed);
/* There is no consensus in time. BLAME_ACCUSED: the silent nodes go. BLAME_NOBODY: the timer runs again. */
enum blamed blame_on_timeout(struct totem *m);
/* Is this node waiting for the first JOIN of a member? */
bool blame_misses_member(const struct totem *m);

/* ---- survey.c: who hears whom ---- */

/* This node stops being OPERATIONAL. */
void survey_on_gather(struct totem *m);
/* The token passes, but some message has not for a long time. */
void survey_on_stall(struct totem *m);
/* A JOIN, or a datagram of another ring. */
void survey_on_activity(struct totem *m, uint32_t node_id, bool is_join);
/* It has at least one row. */
void survey_on_report(struct totem *m, const struct totem_report *report, uint64_t ring_seq);
void survey_on_timer(struct totem *m);
/* Empty if the node is unknown. */
survey_set survey_find(const struct survey *s, uint32_t node_id);

/* ---- parting.c: which nodes to ignore, if all report ---- */

void parting_on_tick(struct totem *m);
/* Before this node gives up those that have not agreed. */
void parting_on_giving_up(struct totem *m);
/* Before a JOIN is handled: its sender may have given up others. */
void parting_on_join(struct totem *m, const struct totem_join *join);
bool parting_ignores(const struct totem *m, uint32_t node_id);

/* ---- backoff.c: which nodes to ignore, if some do not report ---- */

/* A ring is complete; `is_same`: it has the members of the one before. */
void backoff_on_ring(struct totem *m, bool is_same);
/* Before a JOIN is handled. */
void backoff_on_join(struct totem *m, const struct totem_join *join, const struct totem_nodes *proc,
                     const struct totem_nodes *failed);
void backoff_end(struct totem *m);
bool backoff_is_active(const struct totem *m);
/* This node has withdrawn, and sends nothing but reports. */
bool backoff_is_silent(const struct totem *m);
bool backoff_ignores(const struct totem *m, uint32_t node_id);

/* ---- commit.c: COMMIT ---- */

/* As the lowest of proc without failed. */
void commit_create(struct totem *m);
void commit_on_token(struct totem *m, struct totem_commit *commit);

/* ---- recovery.c: RECOVERY ---- */

void recovery_enter(struct totem *m, struct totem_commit *commit);
/*
 * All members have the messages up to seq: unwraps and frees those that were resent, because the members may
 * resend more than a store holds. (Beyond docs/spec/totem-protocol.md section 9, which keeps all to the end.)
 */
void recovery_release(struct totem *m, uint32_t seq);
/* At the end of a token's visit; may complete the ring. */
void recovery_on_visit(struct totem *m, struct totem_token *token);
/* Back to GATHER: restores the sequence numbers of the old ring. */
void recovery_abandon(struct totem *m);

/* ---- token.c ---- */

void token_on_receive(struct totem *m, struct totem_token *token);
/* Its visit begins. */
void token_take(struct totem *m, struct totem_token *token);
/* As the representative, in RECOVERY. */
void token_create(struct totem *m);
/* Passes on what is kept: the visit is over. */
void token_resend(struct totem *m);
/* Sends up to `allowed` queued datagrams as part of the current visit; returns how many. */
uint32_t token_visit_on(struct totem *m, struct totem_token *token, uint32_t allowed);
/* A node, perhaps this one, has a message to send while the token is held. */
void token_on_hold_cancel(struct totem *m);
void token_cancel_hold(struct totem *m);
/* A link has come up, into which the token may have been lost: reminds all nodes, this one included. */
void token_on_reachable(struct totem *m);
void token_on_reminder(struct totem *m);
void token_on_merge_timer(struct totem *m);
/* Keeps the token for resending; `forward`: also sends it to the target now. Takes over the reference. */
void token_pass(struct totem *m, struct datagram *token, bool forward);

/* ---- token_delay.c ---- */

/* True: the token is kept, and its visit begins later. */
bool token_delay_before_visit(struct totem *m, const struct totem_token *token);
/*
 * The visit is complete except for passing on the token, and no other node has sent anything since the
 * previous visit. `sent` and `allowed`: datagrams sent in this visit, and how many more are allowed. True:
 * the token stays.
 */
bool token_delay_after_visit(struct totem *m, const struct totem_token *token, uint32_t sent,
                             uint32_t allowed);
/* A message has been queued. */
void token_delay_on_message(struct totem *m);
/* There is nothing left to wait for. */
void token_delay_on_end(struct totem *m);

/* ---- flow.c ---- */

/* How many datagrams may be sent at this visit (docs/spec/totem-protocol.md section 5.5). */
uint32_t flow_allowance(const struct totem_settings *settings, uint32_t fcc, uint32_t backlog,
                        uint32_t backlog_now, uint32_t backlog_last);
/*
 * 0 if that many, and a whole window, might not fit between the last released and the newest message. They
 * may fill one of `shares` (1 or more) equal parts of the store.
 */
uint32_t flow_window_guard(const struct totem_settings *settings, uint32_t shares, uint32_t released,
                           uint32_t seq, uint32_t allowed);

/* ---- ordering.c ---- */

/* `bytes` is the whole datagram. */
void ordering_on_mcast(struct totem *m, const struct totem_mcast *mcast, const uint8_t *bytes, size_t size);
/*
 * Sends it in the current ring; fills in the datagram's first TOTEM_MCAST_SIZE bytes. Takes over the
 * reference.
 */
void ordering_send(struct totem *m, struct datagram *datagram, enum totem_encapsulation encapsulated,
                   uint32_t seq);
void ordering_advance_aru(struct totem *m);
void ordering_deliver(struct totem *m);
static inline struct store *ordering_store(struct totem *m)
{
    return m->state == TOTEM_RECOVERY ? m->recovery : m->regular;
}

/* ---- delivery.c: passes ordered messages up, at once or in their turn ---- */

void delivery_frame(struct totem *m, struct datagram *mcast);
/* In m->ring; `others` have left (transitional) or joined (regular). */
void delivery_change(struct totem *m, enum totem_change_kind kind, const struct totem_nodes *members,
                     const struct totem_nodes *others);
/* A new step: the services have seen everything that was passed on, and have said whether they are done. */
void delivery_continue(struct totem *m);
void delivery_fini(struct totem *m);

/* ---- queueing of messages: packing.c ---- */

static inline struct datagram_queue *outgoing_queue(struct totem *m)
{
    return m->waiting ? &m->sync_queue : &m->queue;
}

#endif
