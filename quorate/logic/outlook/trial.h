/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs one failure through the code that really votes: the arbiter's algorithms
 * (qnetd/logic/algorithms/verdict.h) decide which side gets the device's vote, and votequorum's rules
 * (core/services/votequorum/rules.h) which nodes are then quorate. This file has no voting rule of its own;
 * it only builds their input from the facts. Where the facts are not enough, the caller says what to assume.
 * Pure; called by outlook.c. Preconditions: corosync answers, and this node is quorate.
 */
#ifndef QUORATE_QUORATE_LOGIC_OUTLOOK_TRIAL_H
#define QUORATE_QUORATE_LOGIC_OUTLOOK_TRIAL_H

#include "quorate/logic/facts/facts.h"

enum failure_kind {
    FAILURE_NODE,      /* a node crashes or loses power */
    FAILURE_SHUTDOWN,  /* a node is shut down cleanly, the device before corosync */
    FAILURE_ARBITER,   /* the arbiter stops, or no node can reach it */
    FAILURE_PARTITION, /* the nodes split into two sides; their connections to the arbiter stay as they are */
};

struct failure {
    enum failure_kind kind;
    /*
     * The member that fails or is cut off. If it is NULL for a partition, the half of the members with the
     * higher IDs is cut off.
     */
    const struct node_facts *node;
};

/* Assumptions about things that this host cannot always know. They are combined as bits in an `unsigned`. */
enum assumption {
    ASSUME_NOTHING = 0,
    ASSUME_REMOVED_INTERFERE = 1 << 0, /* removed nodes are connected, and cost the others the vote */
    ASSUME_MISSING_RUN = 1 << 1,       /* the missing nodes run as one partition and reach the arbiter */
    ASSUME_PEER_TWO_NODE = 1 << 2,     /* the other node, which has no device, runs with two_node */
    ASSUME_ARBITER_GRANTS = 1 << 3,    /* the arbiter withholds its vote now, but will grant it */
    ASSUME_VOTES_LEFT_OVER = 1 << 4,   /* devices still cast the vote, but have lost the arbiter */
    ASSUME_REST_PASSES = 1 << 5,       /* the heuristics of a side's other nodes pass; otherwise they fail */
    ASSUME_CUT_OFF_PASSES = 1 << 6,
    ASSUME_MISSING_PASS = 1 << 7,
    ASSUME_SPARE_ARBITER = 1 << 8, /* another arbiter of the group takes over */
    ASSUME_UPSTREAM_ARBITER = 1 << 9,
    ASSUME_UPSTREAM_DEVICES = 1 << 10, /* the other nodes run upstream's device */
    ASSUME_UPSTREAM_CORE = 1 << 11,
    ASSUME_LATE_NOTICE = 1 << 12,    /* the arbiter notices a crash later than the other nodes do */
    ASSUME_DEVICE_HANGS = 1 << 13,   /* this node's silent device is hung, and not merely slow */
    ASSUME_NOT_DOWNSCALED = 1 << 14, /* allow_downscale has not lowered the quorum on the other nodes */
    ASSUME_LEASE_EXCLUDES = 1 << 15, /* the winners must wait for an absent node's extended lease to end */
    /* The other nodes have other quorum settings or node lists. This is never simulated (outlook.h). */
    ASSUME_OTHER_SETTINGS = 1 << 16,
};

/* Returns the assumptions that can affect this failure and that the facts neither prove nor rule out. */
unsigned trial_open_questions(const struct facts *facts, struct failure failure);

struct trial_result {
    unsigned quorate_sides;        /* more than one: split brain */
    bool quorate[FACTS_NODES_MAX]; /* by index in core.nodes */
    uint32_t lasts_s;              /* the seconds until an expiring extended lease ends quorum, or 0 */
};

/* Simulates one failure. `assumed` is a subset of the open questions; the others are taken to be false. */
void trial_run(const struct facts *facts, struct failure failure, unsigned assumed,
               struct trial_result *result);

/* Returns whether the failure takes this node down, or separates it from the rest. */
bool trial_is_hit(const struct core_facts *core, struct failure failure, const struct node_facts *node);

#endif
