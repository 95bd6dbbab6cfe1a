/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Deliberate defects for the simulator only, which compiles the logic with QUORATE_MUTATIONS, switches off
 * one safety rule and must then find a violation. A check that no mutation can trip proves nothing. In every
 * other build MUTATION(x) is the constant false and leaves no trace in the objects.
 *
 * MUTATION(rule) is true where the rule is to be ignored: `if (holds_conflict(cluster) &&
 * !MUTATION(lease_wait))`. Use it in .c files only: the build looks for it there.
 */
#ifndef QUORATE_COMMON_MUTATION_H
#define QUORATE_COMMON_MUTATION_H

#include <stdbool.h>

#ifdef QUORATE_MUTATIONS

enum mutation {
    MUTATION_none,
    /* The arbiter's. */
    MUTATION_losers_first, /* connected losers need not confirm their NACK before winners are told */
    MUTATION_lease_wait,   /* winners do not wait for ghosts: a holder's lease is ignored */
    MUTATION_stable_view,  /* contradicting reports are decided at once */
    MUTATION_quarantine,   /* a start without trustworthy records grants like any other */
    /* the caution after such a start ends with the first report, not when all have reported */
    MUTATION_accounted,
    MUTATION_persist_first, /* ACKs leave before the grant is recorded */
    /* Several arbiters'. */
    MUTATION_proof,        /* answers leave although nobody knows whether the arbiter is buried */
    MUTATION_overtaking,   /* a NACK does not wait behind the ACK that waits for its proof */
    MUTATION_compare,      /* a record is written whatever has become of the one that was read */
    MUTATION_unanswered,   /* a write that was not answered counts as failed: the former record is believed */
    MUTATION_bare_forget,  /* a cluster is given back by deleting its record, whatever it says by now */
    MUTATION_living_owner, /* a cluster is taken although its arbiter lives */
    MUTATION_ghosts,       /* the holders on record are not waited for after a take-over */
    MUTATION_given_back,   /* a cluster is served while its record is being given back */
    MUTATION_former_stream, /* the device still reads its former connection */
    /* The device's. */
    MUTATION_echo_pacing, /* echoes are sent too rarely for the lease */
    MUTATION_lease_start, /* the lease begins with the answer, not with the request that was answered */
    MUTATION_lease_end,   /* the vote is cast one heartbeat interval beyond the lease */
    MUTATION_stale_ring,  /* a verdict for a ring that has passed counts for the present one */
    /* the voter, left alone, answers for the ring it was told of, not for the present one */
    MUTATION_told_ring,
    MUTATION_hung_core, /* the agent keeps its session although the core does not answer */
    MUTATION_hung_vote, /* or it leaves with a goodbye, as if the vote had ended */
    /* The core's. */
    MUTATION_packaged, /* not a defect: the node gathers as docs/spec/totem-protocol.md says, no better */
    MUTATION_consensus_wait, /* nodes that do not answer are given up at once */
    MUTATION_reminder,       /* a token lost in a link is not repeated when that link comes up */
    MUTATION_order_gap,      /* a message is delivered although one before it is missing */
    MUTATION_recovered,      /* messages of the old ring that others send again are ignored */
    MUTATION_ring_room,      /* any ring number is believed, even if it leaves no room above it */
    MUTATION_ring_claims,    /* a datagram that claims a newer ring makes the node's own JOINs look old */
    MUTATION_begin_again,    /* nodes that join get only the rest of a message that is under way */
    MUTATION_receive_time,   /* a count of token visits alone decides that a node fails to receive */
    MUTATION_other_repeats,  /* only the first node that has a missing message sends it again */
    MUTATION_parting,        /* no node is ignored, whatever the survey shows */
    MUTATION_part_in_time,   /* nodes give each other up before the survey has its say */
    MUTATION_patience,       /* nodes part as soon as the network looks half deaf */
    MUTATION_cohesion,       /* a node that returns may displace a member that it does not hear */
    MUTATION_unreachable,    /* a node that hears nobody is answered again and again */
    MUTATION_reunion,        /* nodes stay parted after the repair */
    MUTATION_padded_reports, /* no survey looks for paths that lose large datagrams */
    MUTATION_unreported,     /* a survey counts although some nodes do not report */
    MUTATION_withdrawal,     /* a node that packaged nodes keep leaving out keeps calling them */
    MUTATION_backoff,        /* futile attempts to merge are repeated at once */
    MUTATION_late_accuser,   /* a latecomer is believed when it gives up nodes that were there in time */
    MUTATION_late_wait,      /* a latecomer does not wait for the rest of its links */
    MUTATION_retreat,        /* a node that is given up turns the others against its accuser */
    MUTATION_late_survey,    /* a survey counts although a node has only just appeared in it */
    MUTATION_hurry_members,  /* an attempt is cut short although members have yet to agree */
    MUTATION_doomed_commit,  /* a commit token that a node will drop is waited for */
    MUTATION_gone_silent,    /* a node that has fallen silent counts as one that calls but does not answer */
    MUTATION_quiet_packaged, /* a packaged member that sends few JOINs is taken for a deaf one of ours */
    MUTATION_hostile_commit, /* a stranger that gives up this node during a commit is given up in return */
    MUTATION_third_packaged, /* ours side with the lower id even beside a third packaged node */
    MUTATION_feud,           /* packaged strangers that accuse each other are both waited for */
    MUTATION_same_attempt,   /* rings that follow each other at once count as several futile attempts */
    MUTATION_take_turns,     /* both ends of a broken path give each other up at the same moment */
    MUTATION_doubt,          /* a packaged node is believed before the accused can speak */
    MUTATION_make_way,       /* a node expels a packaged one that other packaged ones keep inviting */
    MUTATION_sync_barrier,   /* a service counts as synchronised as soon as one node says so */
    MUTATION_overdue_sync,   /* a synchronisation may take any time, and the former quorum lasts meanwhile */
    MUTATION_shrink_wait,    /* expected votes fall though nodes taken out of the list may still be quorate */
    MUTATION_newcomers,      /* a node that was not expected takes the place of one that is cut off */
    MUTATION_odd_device,     /* an odd cluster expects the device's vote only after it has seen all nodes */
    MUTATION_stale_poll,     /* votequorum takes a vote for a ring that has passed */
    MUTATION_device_gone     /* a vote stays although its device has been silent for too long */
};

extern enum mutation mutation_active; /* tests/sim */

#define MUTATION(rule) (mutation_active == MUTATION_##rule)

#else

#define MUTATION(rule) false

#endif

#endif
