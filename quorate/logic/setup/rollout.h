/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The order in which `quorate join`, `leave` and `set` change a running cluster. Pure.
 *
 * The command runs once on every node. Each run reports its stage to the others, and works towards the next
 * stage only when all have reached the present one. This is a two-phase commit with extra barriers, because
 * the old and the new configuration must never vote side by side: neither two arbiters, nor an arbiter and
 * two_node. So no file changes until all devices are stopped and disabled, and no device starts until every
 * corosync has reloaded. A power cut in between leaves nodes without a device, which is safe.
 *
 * If a run fails, it reports why, and all runs pass through the same stages again, towards the old state.
 *
 * If a run disappears after reporting STOPPED, nobody knows which file its node has. As in any two-phase
 * commit, the others must then neither finish nor undo. They wait until the command is repeated there.
 */
#ifndef QUORATE_QUORATE_LOGIC_ROLLOUT_H
#define QUORATE_QUORATE_LOGIC_ROLLOUT_H

#include "quorate/logic/facts/facts.h"

#define ROLLOUT_STEP_MS 40000 /* how long an action may take to have its effect */

enum rollout_stage {
    ROLLOUT_NOT_STARTED,
    ROLLOUT_STAGED,  /* checked, confirmed and rehearsed; nothing has changed */
    ROLLOUT_STOPPED, /* the device is stopped, if the change requires that and quorum allows it */
    ROLLOUT_WRITTEN, /* corosync.conf and the certificate are in place */
    ROLLOUT_LOADED,  /* corosync uses that file */
    ROLLOUT_VERIFIED /* the device is connected, or gone, whichever is wanted */
};

/* What a run of the command tells the other nodes. All fields are bytes, so the struct is sent as it is. */
struct rollout_report {
    uint8_t stage;
    /*
     * All nodes must take part. It is false if this node already has the configuration, and can finish alone.
     */
    uint8_t needs_all;
    uint8_t is_undoing;  /* the stages now lead back to the old state */
    uint8_t cannot_undo; /* the run does not know the old state, or would lose quorum going back */
    char command[FACTS_COMMAND_SIZE];
    /* A hash of plan_digest() and the ring's key, in hexadecimal. All nodes must agree on it. */
    char digest[17];
    char failure[FACTS_WHY_SIZE]; /* what has failed on the reporting node, or "" */
};

struct rollout_peer {
    uint32_t id;
    bool is_required;  /* the peer has been a member during this run, so it must take part */
    bool is_present;   /* a command is running on the peer */
    bool has_reported; /* the peer has told us which command it runs */
    bool has_stopped;  /* the peer has reported STOPPED at some time */
    /* An earlier run on the peer has vanished, and may have written the peer's file. */
    bool was_interrupted;
    bool has_heard_of_failure; /* the peer has reported that it is undoing */
    /* The peer's latest report for our command. It is kept after that run has ended. */
    struct rollout_report report;
    /* The peer's latest command, if the command or its digest differs from ours. Otherwise it is "". */
    char other_command[FACTS_COMMAND_SIZE];
    bool other_is_over;
};

struct rollout {
    uint32_t own_id;
    struct rollout_report own;
    bool is_delivered;  /* `own` has come back through the ring */
    bool has_acted;     /* the action that leads to the next stage has been started */
    bool has_arrived;   /* that action has taken effect */
    bool has_withdrawn; /* STOPPED was taken back, but the device is still stopped */
    bool undo_has_failed;
    bool is_cancelled;    /* a signal or a newer command has cancelled this run */
    bool is_in_long_wait; /* the user has been told to run the command elsewhere */
    uint64_t waited_ms;   /* the time since the latest action or change of stage */
    uint32_t peer_count;
    struct rollout_peer peers[FACTS_NODES_MAX];
};

enum rollout_step {
    ROLLOUT_WAIT,
    ROLLOUT_WAIT_LONG, /* wait for the administrator to run the command on other nodes */
    ROLLOUT_ACT,       /* do what leads to the next stage */
    ROLLOUT_ADVANCE,   /* report the next stage */
    ROLLOUT_WITHDRAW,  /* report STAGED again, because a run has disappeared before it reported STOPPED */
    ROLLOUT_STEP_BACK, /* restore the device after a withdrawal; no file has changed yet */
    ROLLOUT_TIME_OUT,  /* report a failure */
    ROLLOUT_UNDO,      /* start going back to the old state */
    /* The remaining steps end the run. */
    ROLLOUT_CONFLICT,
    ROLLOUT_CANCEL,
    ROLLOUT_ABANDON, /* stop half-way; the command must be repeated */
    ROLLOUT_END      /* finish in the new state, or in the old state if is_undoing */
};

enum rollout_step rollout_next(const struct rollout *rollout);

/* Updates the rollout for a step that the caller takes. */
void rollout_take(struct rollout *rollout, enum rollout_step step);

/* Returns whether this run has changed nothing so far. */
bool rollout_is_untouched(const struct rollout *rollout);

/* Finds or adds the entry for another node. Returns NULL for this node's own ID, or if there is no room. */
struct rollout_peer *rollout_peer(struct rollout *rollout, uint32_t id);

/* Processes another node's report. The report's strings must be NUL-terminated. */
void rollout_hear(struct rollout *rollout, struct rollout_peer *peer, const struct rollout_report *report);

/* Returns whether this node writes first. It is also the only one that writes a shared file. */
bool rollout_is_leader(const struct rollout *rollout);

/* Returns whether the run must wait for this peer before it goes on to the next stage. */
bool rollout_awaits(const struct rollout *rollout, const struct rollout_peer *peer);

/* Returns whether this run has failed, and a node that would wait for us has not heard of the failure yet. */
bool rollout_has_failure_to_tell(const struct rollout *rollout);

#endif
