/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Switches that turn off one safety rule of the arbiter or the device. Only the simulator uses them: it
 * compiles the logic with QUORATE_MUTATIONS, turns off one rule and must then find a violation, which shows
 * that its checks work. In every other build MUTATION(x) is the constant false and generates no code.
 *
 * MUTATION(rule) is true when the rule is to be ignored: `if (holds_conflict(cluster) &&
 * !MUTATION(lease_wait))`. Use it in .c files only, because the build searches for it there. The core does
 * not use it; its mutations are patches in tests/sim/mutations.
 */
#ifndef QUORATE_COMMON_BASE_MUTATION_H
#define QUORATE_COMMON_BASE_MUTATION_H

#include <stdbool.h>

#ifdef QUORATE_MUTATIONS

enum {
    MUTATION_none,

    /* The arbiter. */
    MUTATION_losers_first,  /* winners are told before connected losers have confirmed their NACK */
    MUTATION_lease_wait,    /* winners do not wait for the lease of a disconnected holder to expire */
    MUTATION_stable_view,   /* contradictory reports are decided at once */
    MUTATION_quarantine,    /* a start without trustworthy records has no grace period */
    MUTATION_accounted,     /* the grace period ends with the first report, not when all have reported */
    MUTATION_persist_first, /* ACKs are sent before the grant is recorded */

    /* A group of arbiters. */
    MUTATION_living_owner,    /* a cluster is taken over although its arbiter is alive */
    MUTATION_expiring_grants, /* after a takeover, the recorded holders are not waited for */
    MUTATION_given_back,      /* a cluster is served while its record is being released */

    /* The device. */
    MUTATION_echo_pacing, /* echoes are sent too rarely to renew the lease */
    MUTATION_lease_start, /* the lease begins with the answer, not with the request that was answered */
    MUTATION_lease_end,   /* the vote is cast for one heartbeat interval beyond the lease */
    MUTATION_stale_ring,  /* a verdict for an earlier ring counts for the current one */
    MUTATION_told_ring,   /* without the agent, the voter answers for the last ring that it was told of */
    MUTATION_hung_core,   /* the agent keeps its session although the core does not answer */
    MUTATION_hung_vote,   /* the agent then disconnects cleanly, as if the vote had been withdrawn */

    MUTATIONS_IN_PRODUCT /* tests/sim/mutations/mutations.h continues from here */
};

extern int mutation_active; /* defined by each simulator */

#define MUTATION(rule) (mutation_active == MUTATION_##rule)

#else

#define MUTATION(rule) false

#endif

#endif
