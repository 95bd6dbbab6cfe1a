/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two nodes, each with its own view of the ring (docs/design/safety.md, "The extended lease", rules 3 to 5).
 *
 * Each core installs a new ring at any time, whether or not the other does. Its agent learns of that later,
 * and may stall for ever. Until votequorum has a vote for the new ring, it shows the previous ring's answer.
 * The check: while a node is quorate alone by its vote, the other never shows quorum in a ring of its own.
 *
 * Assumed: a node that has been dropped from the ring notices that before its rival gets the vote (the known
 * gap "Detection"), and the arbiter's records are right (model.pml).
 */
#define OTHER (1 - i)

bool whole[2];                   /* core: both nodes are in its ring */
bool waiting[2];                 /* core: votequorum has no vote for that ring yet */
bool shows[2];                   /* core: what its clients see */

bool behind[2];                  /* agent: notifications of new rings are waiting in its socket, */
bool missed_whole[2];            /* and one of them has both nodes */
bool sees_whole[2];
bool ordinary[2];                /* agent: an ordinary lease runs, */
bool acked[2];                   /* and its ACK is for the ring that the agent sees */
bool promised[2], elected[2];

/* Only node 1 gets extended leases. They are numbered 1 to 3, which stands for random numbers. */
byte lease;                      /* agent, in memory */
byte newest;                     /* agent, on disk: the number of its newest lease */
byte relayed;                    /* node 0, on disk: that lease has ended */
byte record;                     /* arbiter */
byte offer;                      /* under way */

#define HAS_RIGHT(i) ((i == 1 && lease) || elected[i])
#define YES(i) (!promised[i] && (HAS_RIGHT(i) || (ordinary[i] && acked[i])))
#ifdef PROMISE_WAITS
#define MAY_WAIT(i) (HAS_RIGHT(i) || ordinary[i])
#else
#define MAY_WAIT(i) (!promised[i] && (HAS_RIGHT(i) || ordinary[i]))
#endif
#define HAS_NOTICED(i) (!whole[i] || !shows[i])
#define IS_UNUSED(n) (lease != n && newest != n && relayed != n && offer != n)

/* What the voter does by itself, without the agent. */
inline voter(n) {
    waiting[n] = waiting[n] && MAY_WAIT(n);
    shows[n] = shows[n] && (whole[n] || waiting[n] || YES(n))
}
#define i _pid
inline install(is_whole) {
    whole[i] = is_whole; waiting[i] = 1; behind[i] = 1; missed_whole[i] = missed_whole[i] || is_whole; voter(i)
}
inline end_lease() { lease = (i == 1 -> 0 : lease) }

active [2] proctype node() {
    do
    /* The core. A ring of both nodes needs no vote, but is complete only when neither waits for one. */
    :: d_step { install(0) }
    :: d_step { install(1) }
    :: d_step { whole[0] && whole[1] && !waiting[0] && !waiting[1] -> shows[i] = 1 }

    /* The agent. */
    :: d_step { behind[i] ->
#if defined(LEASE_SURVIVES_RING)
#elif defined(ONLY_NEWEST_RING)
                if :: whole[i] -> end_lease() :: else fi;
#else
                if :: missed_whole[i] -> end_lease() :: else fi;
#endif
                sees_whole[i] = whole[i]; behind[i] = 0; missed_whole[i] = 0; acked[i] = 0;
                offer = (i == 1 -> 0 : offer); voter(i) }
    :: d_step { !behind[i] && YES(i) && (whole[i] || !elected[i] || HAS_NOTICED(OTHER)) ->
                waiting[i] = 0; shows[i] = shows[i] || !whole[i] }
    :: d_step { waiting[i] -> waiting[i] = 0; shows[i] = shows[i] && whole[i] } /* the voter's command expires */
    :: d_step { ordinary[i] = 0; acked[i] = 0; voter(i) }
    :: d_step { end_lease(); elected[i] = 0; voter(i) } /* they expire, or the device restarts */

    /* The arbiter. Only an ACK for the ring that the agent sees has an effect. */
    :: d_step { sees_whole[i] -> ordinary[i] = 1; acked[i] = 1 }
    :: d_step { !sees_whole[i] && !ordinary[OTHER] && HAS_NOTICED(OTHER) &&
                (i == 1 || !record) -> ordinary[i] = 1; acked[i] = 1 }

    /* The election, whose messages are in model.pml. */
    :: d_step { whole[0] && whole[1] && !promised[OTHER] ->
                promised[i] = 1; elected[i] = 0; end_lease(); elected[OTHER] = 1; voter(i) }
    :: d_step { whole[0] && whole[1] && promised[i] && !elected[OTHER] -> promised[i] = 0 }
    od
#undef i
}

#define MAY_OFFER (acked[1] && !sees_whole[1] && !ordinary[0] && HAS_NOTICED(0) && !offer)
#ifdef SAME_NUMBER
#define NEW_LEASE(n) d_step { MAY_OFFER && !record -> record = 1; newest = 0 }
#else
#define NEW_LEASE(n) d_step { MAY_OFFER && !record && IS_UNUSED(n) -> record = n }
#endif

active proctype leases() {
    do
    :: NEW_LEASE(1) :: NEW_LEASE(2) :: NEW_LEASE(3)
    :: d_step { MAY_OFFER && record -> offer = record }
    :: d_step { offer ->
#ifndef ENDED_LEASE_RETURNS
                offer = (offer == newest && !lease -> 0 : offer);
#endif
                if :: offer && !promised[1] -> lease = offer; newest = offer :: else fi; offer = 0 }
    :: d_step { !lease && !offer -> record = 0 } /* the holder confirms the end, or the time is up */
    :: d_step { !lease && whole[0] && whole[1] -> relayed = newest }
    :: d_step { record && relayed == record ->
#ifdef SEE_RELAYED
                assert(false);
#endif
                record = 0 }
#ifdef REPORT_ENDS_LEASE
    :: d_step { sees_whole[0] -> record = 0 }
#endif
    od
}

#define BESIDE(i) (!whole[i] && !waiting[i] && shows[i] && !whole[1 - i] && shows[1 - i])
never { do :: assert(!BESIDE(0) && !BESIDE(1)) od }
