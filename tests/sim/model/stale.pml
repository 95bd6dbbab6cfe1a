/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * "stale_node: wait" for N nodes (docs/design/safety.md, "Stale nodes"). A set of nodes is a bit mask.
 *
 * Taken from the other models: one ring at a time has the vote, and the agreement reveals an old disk. Here,
 * the record reaches the disk late or never, nodes are reinstalled, forced or confirmed off, and node 0 may be
 * paused and report its ring later. A winner may be shut down, node by node, right after its vote. `latest`,
 * `entitled` and `owed` are the truth, which the arbiter cannot see.
 */
#define ALL ((1 << N) - 1)
#define SIZE(s) (((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1) + ((s) >> 3 & 1))

#ifdef LMS
#define MAY_WIN(s) 1
#else
#define MAY_WIN(s) (2 * SIZE(s) >= N)
#endif

byte ring = ALL;          /* the one that asks for the vote; 0: none does */
bool acked, leased;
bool forced;              /* or elected: it runs without the arbiter's consent */
byte paused;              /* the ring that node 0 still believes in; 0: it is not paused */
bool paused_is_old;       /* that ring is older than the one in the record */
byte current = ALL, disk = ALL;

byte latest = ALL;        /* the nodes that have every protected write */
byte entitled = ALL;      /* the nodes that must not be refused */

/* The winner's first 10 s. */
bool young;
bool promoted;            /* it has reported a primary */
byte winner = ALL;        /* the ring that got the vote last */
byte left;                /* its nodes that have shut down cleanly */
byte earlier;             /* the set that it would hand back */
byte owed;                /* the nodes that were entitled before its vote */

byte r;
inline grow_up() {
    young = 0; promoted = 0; owed = 0;
#ifndef LATE_HANDBACK
    earlier = 0; left = 0
#endif
}
inline record(s) { paused_is_old = paused && (paused_is_old || s != ALL); current = s }
inline stop() { ring = 0; acked = 0; leased = 0; forced = 0 }
/* Nothing is promised about the writes so far. */
inline start_afresh(s) { latest = s; entitled = s; paused = 0; paused_is_old = 0; stop(); grow_up() }

active proctype cluster() {
    do
    :: atomic { select (r : 1 .. 15); r = r & ALL; stop();
                ring = (MAY_WIN(r) && !(paused && (r & 1)) -> r : 0); r = 0;
                latest = (ring & latest -> latest | ring : latest) }
    :: d_step { ring && !acked ->                                           /* the arbiter decides */
                if
                :: ring & current -> acked = 1;
#ifndef NO_GROWTH
                   record((current | ring));
#endif
#ifdef SHRINKS_AT_ONCE
                   record(ring);
#endif
                   assert(ring & latest); entitled = entitled | ring;
                   if
                   :: ring != winner -> grow_up(); young = 1; earlier = current; owed = entitled
                   :: else
                   fi;
                   winner = ring; left = 0
#ifndef FORCED_REFUSED
                :: !(ring & current) && forced -> acked = 1; record(ring); entitled = ring;
                   grow_up(); winner = ring
#endif
                :: else -> assert(!(ring & entitled) && !forced);
#ifdef SEE_REFUSAL
                   assert(false)
#endif
                fi }
    :: atomic { acked -> select (r : 0 .. 3); r = (1 << r) & ~ring;         /* one absent node's 10 s have passed */
                record((current & ~r)); entitled = entitled & ~r; earlier = earlier & ~r; owed = owed & ~r; r = 0 }
    :: d_step { acked -> record(ring); entitled = ring; grow_up() }         /* 10 s have passed */
    :: d_step { young -> latest = (leased -> ring : latest); grow_up() }    /* also if the winner has vanished */
    :: d_step { young && acked -> promoted = 1; owed = 0;
#ifndef PRIMARY_HANDS_BACK
                earlier = 0
#endif
              }
    :: atomic { earlier || owed -> select (r : 0 .. 3); left = left | ((1 << r) & winner); r = 0;  /* a clean shutdown */
                if
                :: left == winner -> stop(); entitled = entitled | owed;
#ifndef NO_HANDBACK
                   current = current | earlier;
#endif
                   grow_up()
#ifdef ONE_HANDS_BACK
                :: left && left != winner -> current = current | earlier
#endif
                :: else
                fi }
    :: d_step { disk = current }
    :: d_step { acked && 2 * SIZE(ring) == N -> entitled = ring; leased = 1;
#ifndef LEASE_BEFORE_RECORD
                record(ring);
#endif
                disk = current }
    :: d_step { (leased || (acked && current == ring && disk == ring)) && (!young || promoted) ->
                latest = ring }                                             /* a protected write */
    :: d_step { ring && !acked -> forced = 1; latest = latest | ring }
    :: d_step { ring && !(ring & current) -> record(ring); latest = latest | ring; entitled = ring;
                grow_up() }                                                 /* confirm-off */
    :: d_step { acked = 0; entitled = entitled & disk; current = disk;      /* the arbiter reboots */
                grow_up(); winner = 0 }
    :: d_step { start_afresh(ALL);                                          /* and its disk is old, or read-only */
#ifndef NO_DOUBT
                current = ALL; disk = ALL
#endif
              }
    :: d_step { (ring & 1) && !paused -> paused = ring; stop() }
    :: d_step { paused && !leased ->
#ifdef OLD_RING_COUNTS
                paused_is_old = 0;
#endif
                current = ((paused & current) && !paused_is_old -> current | paused : current);
                paused = 0; paused_is_old = 0; stop() }
    :: d_step { !paused -> stop();                                          /* node 0 is reinstalled, and reports */
                if
                :: current == 1 -> start_afresh(ALL);
#ifdef LAST_REINSTALLED_WAITS
                   current = ALL - 1
#else
                   current = ALL
#endif
                :: else -> latest = latest & ~1; entitled = entitled & ~1; owed = owed & ~1;
#ifndef REINSTALLED_GETS_BACK
                   earlier = earlier & ~1;
#endif
#ifndef REINSTALLED_COUNTS
                   current = current & ~1
#endif
                fi; disk = current }
    od
}
