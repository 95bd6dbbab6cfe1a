/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The codes in the cause of a vote, such as "vote=withheld wait=stale current=2". A cause travels as a line
 * of fields (fields.h). Its writer takes each code's name from here, and its reader parses it once, with
 * cause_read(). docs/reference/json.md lists the same codes for other programs. Pure.
 *
 * In each enum, NONE means that the line lacks the key, and OTHER that a newer program has sent a code which
 * this program does not know.
 */
#ifndef QUORATE_COMMON_BASE_CAUSE_H
#define QUORATE_COMMON_BASE_CAUSE_H

#include "common/base/fields.h"

/* Why a node has or lacks the vote. The device says this (qdevice/logic/agent/status/cause.c). */
enum cause_vote {
    VOTE_NONE,
    VOTE_GRANTED,            /* the arbiter is connected, and has granted the vote */
    VOTE_ON_LEASE,           /* the arbiter is lost, but its lease still lasts */
    VOTE_ELECTED,            /* this node has won a pre-election, without the arbiter */
    VOTE_FORCED,             /* an administrator has forced the vote */
    VOTE_REFUSED,            /* the arbiter has decided against this partition */
    VOTE_WITHHELD,           /* nobody gets the vote, because of an absent node; `wait` says why */
    VOTE_UNDECIDED,          /* the arbiter is connected, and has given no verdict yet */
    VOTE_MINORITY,           /* likewise, but the partition is too small to get the vote under ffsplit */
    VOTE_UNREACHABLE,        /* there is no connection to the arbiter */
    VOTE_DENIED,             /* the arbiter does not accept the connection */
    VOTE_PROMISED,           /* this node has promised the vote to a node that is absent */
    VOTE_PROMISED_TO_MEMBER, /* this node has promised the vote to a node in the same ring */
    VOTE_PROMISED_EARLIER,   /* this node made a promise before the node list changed */
    VOTE_NO_RING,            /* corosync has not formed a ring yet */
    VOTE_NEW_RING,           /* the other node must first have time to notice the new ring */
    VOTE_COROSYNC_HUNG,      /* corosync does not answer */
    VOTE_NOT_REGISTERED,     /* corosync has no device registered */
    VOTE_NOT_ACCEPTED,       /* corosync has not accepted the YES yet */
    VOTE_ZERO_VOTES,         /* corosync gives the device no votes */
    VOTE_STOPPED,            /* the device has exited; only in the event log */
    VOTE_OTHER
};

/* What the arbiter waits for before it grants the vote. */
enum cause_wait {
    WAIT_NONE,
    WAIT_EXTENDED_LEASE, /* an absent node may hold an extended lease */
    WAIT_NO_RECORD,      /* the arbiter has no record, so it cannot rule out an extended lease */
    WAIT_STALE,          /* an absent node may have newer data */
    WAIT_OTHER_VOTE,     /* another node's vote has to end */
    WAIT_GRACE_PERIOD,   /* votes from before the arbiter's start have to expire */
    WAIT_ARRIVAL,        /* the other nodes may be about to return */
    WAIT_REPORTS,        /* the nodes do not agree on the membership yet */
    WAIT_HEURISTICS,     /* another node's heuristics are still running */
    WAIT_DISK,           /* the grant record is being written */
    WAIT_OTHER
};

/* The rule that decided a verdict (qnetd/logic/algorithms/ranking.h). */
enum cause_rule {
    RULE_NONE,
    RULE_MAJORITY,       /* the winner has more than half of the nodes */
    RULE_NO_RIVAL,       /* no other partition reports */
    RULE_RAN_LAST,       /* the other side is stale */
    RULE_HELD_BEFORE,    /* the winner had the vote already */
    RULE_INCUMBENT,      /* under lms: the winner has the vote and works, so a better rank does not count */
    RULE_SCORE,          /* the winner has the best score of connected nodes and heuristics */
    RULE_MORE_CONNECTED, /* the winner has more nodes connected to the arbiter */
    RULE_SERVICES,       /* the winner's services weigh more */
    RULE_AVAILABLE,      /* the winner has more nodes that can take over services */
    RULE_LOWEST_ID,      /* tie-breaker: the winner has the lowest node ID */
    RULE_HIGHEST_ID,     /* tie-breaker: the winner has the highest node ID */
    RULE_NAMED_NODE,     /* tie-breaker: the winner has the node that tie_breaker names */
    RULE_SEVERAL,        /* no single rule is true of all the losers */
    RULE_DISPUTED,       /* nobody wins: the nodes disagree about the membership */
    RULE_NO_HALF,        /* nobody wins: every partition is too small */
    RULE_PROMISED,       /* nobody wins: the vote is promised to an absent node */
    RULE_OTHER
};

/* An entry of the arbiter's log of decisions that is neither a verdict nor a wait. */
enum cause_decided {
    DECIDED_NONE,
    DECIDED_LEASE,         /* a node gets an extended lease */
    DECIDED_LEASE_ENDED,   /* a node no longer holds its extended lease */
    DECIDED_REMOVED,       /* the holder of an extended lease was removed from the node list */
    DECIDED_CONFIRMED_OFF, /* an administrator has confirmed that a node is off */
    DECIDED_NACK_AGAIN,    /* a refused node still reports quorum */
    DECIDED_WAIT_OVER,     /* the winners get the vote */
    DECIDED_CONNECTED,     /* a node has connected */
    DECIDED_STOPPED,       /* a node has disconnected after announcing a clean shutdown */
    DECIDED_DISCONNECTED,  /* a node has closed its connection without saying why */
    DECIDED_LOST,          /* a node's connection has ended in any other way, as by silence */
    DECIDED_OTHER
};

/* The name of each code in a line of fields, such as "on_lease". NONE and OTHER have no name. */
extern const char *const cause_vote_names[VOTE_OTHER];
extern const char *const cause_wait_names[WAIT_OTHER];
extern const char *const cause_rule_names[RULE_OTHER];
extern const char *const cause_decided_names[DECIDED_OTHER];

struct cause {
    enum cause_vote vote;
    enum cause_wait wait;
    enum cause_rule rule;
    enum cause_decided decided;
    /* The whole line, from which numbers and node lists can be read. Empty if no cause is known. */
    char line[FIELDS_SIZE];
};

/* Parses a line, which may be empty or contain anything. What exceeds FIELDS_SIZE is cut off. */
struct cause cause_read(const char *line);

#endif
