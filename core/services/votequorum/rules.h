/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides whether this node is quorate. These are votequorum's rules, written as pure functions of a view of
 * the cluster (docs/spec/votequorum.md section 3). The machine of votequorum.h builds the view, and acts on
 * the result.
 *
 * All sums are taken in 64 bits, so that no number of votes wraps. Clients and peers have only 32 bits, so
 * they see any larger number as UINT32_MAX.
 *
 * The rules in words. "Voters" are the nodes in the membership that have sent their votes. T is the sum of
 * their votes, and N is their number. Both include the device if our own device casts its vote.
 *
 *  expected     Our expected votes rise to the votes of all voters and of the device (whether it votes or
 *               not). When it is asked to count by nodes, everybody's expected votes become the number of
 *               nodes, plus one for a device.
 *  quorum       More than half of the highest expected votes of any voter, and more than half of T. It never
 *               falls unless that is allowed. With two_node it is 1 as long as N is at most 2, unless nodes
 *               that were taken out of the node list may still be quorate without us.
 *  waiting      A node that waits for all is not quorate until T equals the expected votes; then the wait is
 *               over. It begins again whenever a node is found not quorate.
 *  by votes     Quorate: T reaches the quorum.
 *  tie-breaker  Quorate: T is half of our expected votes, fewer nodes than the quorum have left since the
 *               voters were last quorate by votes, and we win the tie: the lowest (highest) node of that
 *               membership is here; or, with a list, its first listed node (if it had none, any listed
 *               node). And every member that has been away since ranks above all absent nodes.
 *  master wins  Quorate: our device has said that masters win, even if it has since stopped, and some voter
 *               whose device casts its vote says so too.
 *
 * The tie-breaker is stricter than the upstream daemon's, where both partitions can win
 * (docs/spec/observed.md). For a node that has never been quorate by votes, the previous ring stands in for
 * that membership, and all members count as having been away.
 */
#ifndef QUORATE_CORE_SERVICES_VOTEQUORUM_RULES_H
#define QUORATE_CORE_SERVICES_VOTEQUORUM_RULES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/node_set.h"
#include "core/config/votequorum_config.h"

/* A member that has reported its votes. */
struct votequorum_voter {
    uint32_t node_id;
    uint32_t votes;
    uint32_t expected_votes;
    uint32_t flags; /* enum votequorum_node_flag */
};

struct votequorum_view {
    const struct votequorum_options *options;
    const struct votequorum_voter *voters;
    size_t voter_count;
    size_t own;            /* index of this node among the voters */
    uint32_t device_votes; /* 0 if there is no device */
    uint32_t quorum;       /* the quorum before this decision */
    bool waiting;          /* the node is waiting because of wait_for_all */
    bool master_wins;      /* as last set by this node's device */
    /* With allow_downscale, a recount that may lower the quorum uses at least this many expected votes. */
    uint32_t expected_votes_barrier;
    /* The lowest and highest node IDs in `quorate_with`, or 0 if it is empty. */
    uint32_t lowest_node_id;
    uint32_t highest_node_id;
    /* Nodes that were removed from the node list may still be quorate, so two_node does not apply yet. */
    bool is_shrinking;
    const struct node_set *members;  /* the members of the current ring */
    const struct node_set *previous; /* the members of the previous ring */
    /* The voters when this node was last quorate by votes. Empty if it never was. */
    const struct node_set *quorate_with;
    /* The nodes in `quorate_with` that have been in all our rings since then. */
    const struct node_set *stayed;
    const struct node_set *listed; /* the node list */
};

struct votequorum_question {
    bool allow_decrease;   /* the quorum may become less than it was */
    bool by_current_nodes; /* expected votes are recounted from the present nodes */
};

enum votequorum_reason {
    VOTEQUORUM_BY_VOTES,
    VOTEQUORUM_BY_TIE_BREAKER,
    VOTEQUORUM_BY_MASTER_WINS,
    VOTEQUORUM_TOO_FEW,
    VOTEQUORUM_TIE_IN_DOUBT,
    VOTEQUORUM_WAITS_FOR_ALL /* no decision: the previous state remains */
};

struct votequorum_verdict {
    enum votequorum_reason reason;
    bool quorate; /* follows from `reason` */
    bool waiting; /* the node must now wait for all nodes */
    /* This node's new expected votes. If they have risen, clients are told. */
    uint32_t own_expected;
    /* If not 0, the new expected votes of all members. This overrides own_expected. */
    uint32_t everybodys_expected;
    uint32_t quorum;
    uint32_t total_votes; /* "T" in the rules above */
};

struct votequorum_verdict votequorum_decide(const struct votequorum_view *view,
                                            struct votequorum_question question);

/* Returns the sum of the voters' votes, plus the device's if `device_casts_vote`. */
uint32_t votequorum_total_votes(const struct votequorum_view *view, bool device_casts_vote);

/*
 * Returns what the quorum would be with these expected votes, if it were allowed to fall. Pass 0 to use the
 * current expected votes.
 */
uint32_t votequorum_quorum_if(const struct votequorum_view *view, uint32_t expected_votes);

/* Returns the highest expected votes of any voter, or 0 if there are no voters. */
uint32_t votequorum_highest_expected(const struct votequorum_view *view);

/* Returns whether the tie-breaker favours view->members. It does not check that there is a tie. */
bool votequorum_wins_tie(const struct votequorum_view *view);

/* Returns whether the tie-breaker node of the current ring differs from that of `quorate_with`. */
bool votequorum_ring_has_other_tie_breaker(const struct votequorum_view *view);

/*
 * Returns whether the change from `previous` to `members` starts the window of last_man_standing. In `view`,
 * the quorum and the remembered node IDs must still be those from before the change.
 */
bool votequorum_starts_window(const struct votequorum_view *view);

#endif
