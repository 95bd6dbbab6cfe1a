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
 * Limits on the ring numbers that we accept. Ring numbers must keep rising, so a damaged number must not use
 * up their range. We accept any number up to RING_SEQ_FREE, because upstream nodes in the ring accept it too,
 * and we have to follow them. Beyond that, one message raises the number by at most RING_SEQ_STEP, so it
 * would take 2^40 messages to use up the rest.
 */
#define RING_SEQ_FREE (UINT64_MAX - (UINT64_C(1) << 56))
#define RING_SEQ_STEP (UINT64_C(1) << 16)
/*
 * The highest ring number that a node accepts from its own file. The other nodes accept such a number after
 * at most 1024 JOINs, which by default take less than a minute.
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

/*
 * What we remember about a node that we have heard. If the table is full, further nodes get only the rules of
 * upstream's protocol, without our additions (membership.c).
 */
struct heard {
    uint32_t node_id;
    uint64_t ring_seq; /* the ring number in the node's latest datagram */
    uint64_t at_ms;
    uint64_t shared_seq; /* the newest ring that had both that node and this node */
    /* When the ring `shared_seq` was replaced, or the node last sent a ring number at least that high. */
    uint64_t shared_ms;
    bool given_up;         /* the node was declared failed for its silence, and is still silent */
    uint64_t given_up_seq; /* ring_seq when the node was last declared failed, for any reason */
    bool is_avoided;       /* the node is ignored while a backoff lasts */
};

/* The state of backoff.c, which postpones further attempts to merge after several have failed. */
struct backoff {
    uint64_t until_ms;
    bool withdraws; /* during the backoff, this node also stays silent */
    /* How many rings in a row had the same members, and left out a node that we can hear. */
    uint32_t futile_rings;
    uint64_t futile_ms; /* when futile_rings was last incremented */
    /* How often a majority has excluded this node since it was last in a ring with others. */
    uint32_t exclusions;
    uint64_t excluded_seq; /* the ring number in the JOIN that announced the last exclusion */
    uint64_t excluded_ms;
};

/* What the node is waiting for while TIMER_CONSENSUS runs. */
enum blame_wait { WAIT_CONSENSUS, WAIT_TURN, WAIT_WITNESS };

/* The state of blame.c, which decides which node is expelled if members accuse each other. */
struct blame {
    uint64_t since_ms;           /* when this node last stopped passing the token of a ring */
    struct totem_nodes answered; /* this node, and the members that sent a JOIN after since_ms */
    struct totem_nodes punctual; /* the nodes that answered within blame_punctual_ms() */
    uint64_t doubted_ms;         /* when blame_doubts() first held back an accusation, or TOTEM_NEVER */
    enum blame_wait wait;
};

enum token_delay_kind { DELAY_NONE, DELAY_COLLECT, DELAY_ANSWER };

/* The state of token_delay.c, which keeps the token on this node for some microseconds. */
struct token_delay {
    enum token_delay_kind kind;
    /* The token as it arrived (DELAY_COLLECT), or as it will be passed on (DELAY_ANSWER). */
    struct totem_token token;
    uint32_t allowed; /* ANSWER: datagrams that may still be sent */
    unsigned answers; /* ANSWER: messages that were sent one by one */
};

struct totem {
    uint32_t me;
    struct totem_settings settings;
    enum totem_state state;
    bool started;

    /* ---- the current step ---- */
    uint64_t now_ms;
    uint32_t random;
    struct totem_actions *out;
    struct datagram_queue loopback; /* datagrams to ourselves that are not handled yet */
    struct totem_message received;  /* scratch space; too large for the call stack */
    struct totem_message sending;

    uint64_t deadlines_ms[TIMER_COUNT]; /* TOTEM_NEVER if the timer is not armed */
    uint64_t awake_ms;                  /* when the watchdog last ran */

    /* ---- rings ---- */
    struct totem_ring_id ring;     /* the current ring; from COMMIT on, the ring being formed */
    struct totem_ring_id old_ring; /* the last complete ring */
    /* The most recent rings that this node was in, or had agreed to. */
    struct totem_ring_id past_rings[PAST_RINGS];
    size_t past_ring_next;
    struct heard heard[TOTEM_NODES_MAX];
    uint32_t heard_count;
    uint64_t ring_seq_max;   /* the highest ring number that this node has heard of */
    struct totem_nodes proc; /* the candidates for the next ring */
    struct totem_nodes failed;
    struct totem_nodes consensus;
    /* The members of the last complete ring. */
    struct totem_nodes members;
    struct totem_nodes new_members;
    struct totem_nodes trans_members; /* the new members that were also in our last ring */
    struct totem_nodes leavers;       /* members whose leave message has arrived */
    struct totem_commit commit;       /* the commit token, with all entries filled in */
    uint32_t target;                  /* the next node on the token's path */
    uint32_t commit_token_seq;        /* token_seq of the last commit token that we sent */
    bool first_token_sent;
    bool failed_to_receive; /* this node has put itself into `failed` */

    /* ---- networks in which some paths are broken ---- */
    uint64_t gather_ms; /* when this node last stopped being OPERATIONAL */
    struct survey survey;
    struct backoff backoff;
    struct blame blame;

    /* ---- messages ---- */
    /* The messages of old_ring, which is also the current ring while OPERATIONAL. */
    struct store *regular;
    /* The messages of the ring that is being formed. */
    struct store *recovery;
    /*
     * "All received up to": this node has every message up to this number. In RECOVERY, aru and high_seq
     * refer to the new ring.
     */
    uint32_t aru;
    uint32_t high_seq;
    uint32_t high_delivered;
    /*
     * Whether old_aru and old_high are valid. They hold old_ring's aru and high_seq, and only resent messages
     * advance them.
     */
    bool saved;
    uint32_t old_aru;
    uint32_t old_high;
    int32_t this_seqno;

    /* ---- the token ---- */
    /* The token or commit token that this node last sent or is holding, kept for retransmission. */
    struct datagram *last_token;
    uint32_t my_token_seq;
    uint32_t last_seq;
    uint32_t last_aru;
    uint32_t seq_passed; /* the token's seq when this node last passed it on */
    struct token_delay delay;
    uint32_t seq_unchanged;    /* token visits in a row without a new message */
    bool token_held;           /* the ring is idle: the representative holds the token */
    uint32_t aru_unchanged;    /* visits in a row in which the same message was missing somewhere */
    uint64_t aru_unchanged_ms; /* when aru_unchanged began to count */
    uint32_t sent_last_visit;  /* datagrams sent at the token's last visit ("trc" in Totem) */
    uint32_t backlog_last;     /* datagrams queued at the previous visit ("pbl" in Totem) */
    uint32_t backlog_now;      /* datagrams queued at this visit ("cbl" in Totem) */

    /* ---- recovery ---- */
    struct datagram_queue recovery_queue;
    uint32_t quiet_visits; /* token visits in a row at which no node had anything to resend */
    uint32_t install_seq;
    uint32_t rotations;
    bool flag_set_by_me;

    /* ---- outgoing and incoming messages ---- */
    /* The services are synchronising: from a transitional change until TOTEM_EV_SYNCED. */
    bool waiting;
    struct packing packing;
    uint32_t messages_since_visit;    /* messages queued since the token's last visit */
    uint32_t messages_last_visit;     /* messages queued between its last two visits */
    struct datagram_queue queue;      /* outgoing frames, outside a synchronisation */
    struct datagram_queue sent;       /* the beginning of a message whose end is still in `queue` */
    struct datagram_queue sync_queue; /* outgoing frames, during a synchronisation */
    struct datagram_queue sync_sent;  /* like `sent`, for sync_queue */
    struct assembly_table assemblies;
    struct assembly_table sync_assemblies;
    bool sync_delivery; /* incoming frames go to sync_assemblies */
    /* The frames and configuration changes that wait to be delivered, in order. NULL if there are none. */
    struct delivery *deliveries;
    struct delivery *deliveries_last;
    uint32_t changes_in_line;
    /* Delivery waits for the next event, because the last frame may have ended the synchronisation. */
    bool delivery_paused;

    struct totem_counters counters;
    struct log_budget retransmit_lines, retransmit_advice;
};

/* ---- actions.c: appending to the step's actions ---- */

/* Sends a datagram to `target`, or to all other nodes if that is 0. The action takes its own reference. */
void act_send(struct totem *m, uint32_t target, struct datagram *datagram);
/* Encodes m->sending into a new datagram. The caller must have filled in header.type and `u`. */
struct datagram *act_encode(struct totem *m, uint32_t node_id, uint32_t target);
/* Encodes m->sending, and sends it to all other nodes. With `to_myself`, this node receives it too. */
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

/* Logs a new ring. A node may be in both `left` and `joined`. */
void notes_on_ring(struct totem *m, const struct totem_nodes *left, const struct totem_nodes *joined);
/* Logs the retransmit list of a token that has arrived, at a limited rate. */
void notes_on_token(struct totem *m, const struct totem_token *token);

/* ---- totem.c ---- */

void timer_arm(struct totem *m, enum timer timer, uint32_t after_ms);
void timer_stop(struct totem *m, enum timer timer);
static inline bool timer_armed(const struct totem *m, enum timer timer)
{
    return m->deadlines_ms[timer] != TOTEM_NEVER;
}
/* Returns the highest ring number that this node currently accepts from others. */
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
/* Updates m->heard when the ring of m->members is complete. */
void membership_on_ring(struct totem *m);

/* ---- blame.c: which node is expelled if members accuse each other ---- */

enum blamed { BLAME_NOBODY, BLAME_ACCUSED, BLAME_SENDER, BLAME_ME };

/* Returns how soon after the ring broke a member must answer to count as punctual. */
uint32_t blame_punctual_ms(const struct totem *m);
/* Resets the state for a new attempt to form a ring. Call it before entering GATHER, from any state. */
void blame_on_gather(struct totem *m);
/* Notes that `sender` has answered with a JOIN that is not out of date. */
void blame_on_answer(struct totem *m, uint32_t sender);
/* Returns whether to ignore this JOIN for now, so that the accused can speak first. The sender repeats it. */
bool blame_doubts(struct totem *m, uint32_t sender, const struct totem_nodes *failed);
/* Decides which node is expelled because of this JOIN. Never returns BLAME_NOBODY. */
enum blamed blame_on_join(const struct totem *m, uint32_t sender, const struct totem_nodes *failed);
/*
 * Decides which node is expelled at the consensus timeout. BLAME_ACCUSED means the silent nodes. BLAME_NOBODY
 * means that the timer has been armed again.
 */
enum blamed blame_on_timeout(struct totem *m);
/* Returns whether this node is still waiting for some member's first JOIN. */
bool blame_misses_member(const struct totem *m);

/* ---- survey.c: who hears whom ---- */

/* Schedules a survey, in case the next ring is slow to form. Call it when the node leaves OPERATIONAL. */
void survey_on_gather(struct totem *m);
/* Starts a survey because a message has been stuck for a long time, although the token passes. */
void survey_on_stall(struct totem *m);
/* Notes that a node has sent a JOIN, or a datagram of another ring. */
void survey_on_activity(struct totem *m, uint32_t node_id, bool is_join);
/* Handles another node's report, which must have at least one row. */
void survey_on_report(struct totem *m, const struct totem_report *report, uint64_t ring_seq);
void survey_on_timer(struct totem *m);
/* Returns the set that contains only `node_id`, or the empty set if the survey does not know that node. */
survey_set survey_find(const struct survey *s, uint32_t node_id);

/* ---- parting.c: which nodes to ignore, if all report ---- */

void parting_on_tick(struct totem *m);
/*
 * Starts to ignore the nodes outside our group, if the survey is conclusive. Call it before declaring silent
 * nodes failed.
 */
void parting_on_giving_up(struct totem *m);
/*
 * Calls parting_on_giving_up() if a JOIN accuses a node that takes part in the survey. Call it before
 * handling the JOIN.
 */
void parting_on_join(struct totem *m, const struct totem_join *join);
bool parting_ignores(const struct totem *m, uint32_t node_id);

/* ---- backoff.c: which nodes to ignore, if some do not report ---- */

/*
 * Checks whether a new ring leaves out a node that we can hear, and starts a backoff if that keeps happening.
 * Pass `is_same` if the members have not changed.
 */
void backoff_on_ring(struct totem *m, bool is_same);
/* Checks whether a JOIN shows that a majority excludes this node. Call it before handling the JOIN. */
void backoff_on_join(struct totem *m, const struct totem_join *join, const struct totem_nodes *proc,
                     const struct totem_nodes *failed);
void backoff_end(struct totem *m);
bool backoff_is_active(const struct totem *m);
/* Returns whether this node has withdrawn, and sends nothing but reports. */
bool backoff_is_silent(const struct totem *m);
bool backoff_ignores(const struct totem *m, uint32_t node_id);

/* ---- commit.c: COMMIT ---- */

/* Creates the commit token and enters COMMIT. This node must be the lowest candidate that has not failed. */
void commit_create(struct totem *m);
void commit_on_token(struct totem *m, struct totem_commit *commit);

/* ---- recovery.c: RECOVERY ---- */

void recovery_enter(struct totem *m, struct totem_commit *commit);
/*
 * Unwraps and frees the resent messages up to `seq`, which all members have. Unlike
 * docs/spec/totem-protocol.md section 9, we do not keep them to the end, because the members may resend more
 * than a store holds.
 */
void recovery_release(struct totem *m, uint32_t seq);
/* Advances the recovery at the end of a token's visit. This may complete the new ring. */
void recovery_on_visit(struct totem *m, struct totem_token *token);
/* Restores the old ring's sequence numbers. Call it when going from RECOVERY back to GATHER. */
void recovery_abandon(struct totem *m);

/* ---- token.c ---- */

void token_on_receive(struct totem *m, struct totem_token *token);
/* Accepts the token, and carries out its visit to this node. */
void token_take(struct totem *m, struct totem_token *token);
/* Creates a new ring's first token. Only the representative calls this, in RECOVERY. */
void token_create(struct totem *m);
/* Sends m->last_token to the next node, for the first time or again. */
void token_resend(struct totem *m);
/* Sends up to `allowed` queued datagrams as part of the current visit; returns how many. */
uint32_t token_visit_on(struct totem *m, struct totem_token *token, uint32_t allowed);
/* Releases the held token, because some node, perhaps this node, has a message to send. */
void token_on_hold_cancel(struct totem *m);
void token_cancel_hold(struct totem *m);
/*
 * Asks all nodes, including this node, to repeat their last token. Called when a link comes up, because the
 * token may have been lost on it.
 */
void token_on_reachable(struct totem *m);
void token_on_reminder(struct totem *m);
void token_on_merge_timer(struct totem *m);
/*
 * Keeps the token for retransmission, and takes over the caller's reference. With `forward`, also sends it to
 * the next node now.
 */
void token_pass(struct totem *m, struct datagram *token, bool forward);

/* ---- token_delay.c ---- */

/* Decides whether to collect more messages first. Returns true if the token's visit is postponed. */
bool token_delay_before_visit(struct totem *m, const struct totem_token *token);
/*
 * Decides whether to keep the token for a client's next message, and returns true if so. Call it at the end
 * of a visit, if no other node has sent since the previous visit. `sent` is the number of datagrams sent in
 * this visit, and `allowed` is how many more may be sent.
 */
bool token_delay_after_visit(struct totem *m, const struct totem_token *token, uint32_t sent,
                             uint32_t allowed);
/* Reacts to a newly queued message while the token is delayed. */
void token_delay_on_message(struct totem *m);
/* Ends the delay: begins the postponed visit, or passes the token on. */
void token_delay_on_end(struct totem *m);

/* ---- flow.c ---- */

/* Returns how many datagrams may be sent at this visit (docs/spec/totem-protocol.md section 5.5). */
uint32_t flow_allowance(const struct totem_settings *settings, uint32_t fcc, uint32_t backlog,
                        uint32_t backlog_now, uint32_t backlog_last);
/*
 * Returns `allowed`, or 0 if that many more messages plus a whole window might overfill the store. The
 * unreleased messages may use 1/`shares` of the store; `shares` is at least 1.
 */
uint32_t flow_window_guard(const struct totem_settings *settings, uint32_t shares, uint32_t released,
                           uint32_t seq, uint32_t allowed);

/* ---- ordering.c ---- */

/* Handles a received MCAST. `bytes` is the whole datagram. */
void ordering_on_mcast(struct totem *m, const struct totem_mcast *mcast, const uint8_t *bytes, size_t size);
/*
 * Multicasts a datagram in the current ring; fills in the datagram's first TOTEM_MCAST_SIZE bytes. Takes over
 * the reference.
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
/* Delivers a configuration change of m->ring. `others` have left (transitional) or joined (regular). */
void delivery_change(struct totem *m, enum totem_change_kind kind, const struct totem_nodes *members,
                     const struct totem_nodes *others);
/* Resumes delivery in a new step. By now the services have said whether their synchronisation has ended. */
void delivery_continue(struct totem *m);
void delivery_fini(struct totem *m);

/* ---- queueing of messages: packing.c ---- */

static inline struct datagram_queue *outgoing_queue(struct totem *m)
{
    return m->waiting ? &m->sync_queue : &m->queue;
}

#endif
