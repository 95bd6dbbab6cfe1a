/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * "stale_node: wait" for N nodes (docs/design/safety.md, "Stale nodes"). A set of nodes is a bit mask.
 *
 * Taken from the other models: one ring at a time has the vote, and the agreement reveals an old disk. Here,
 * the record reaches the disk late or never, nodes are reinstalled, forced or confirmed off, and node 0 may be
 * paused and report its ring later. `latest` and `entitled` are the truth, which the arbiter cannot see.
 */
#define ALL ((1 << N) - 1)
#define SIZE(s) (((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1) + ((s) >> 3 & 1))

byte ring = ALL;          /* the one that asks for the vote; 0: none does */
bool acked, leased;
bool forced;              /* or elected: it runs without the arbiter's consent */
byte paused;              /* the ring that node 0 still believes in; 0: it is not paused */
bool paused_is_old;       /* that ring is older than the one in the record */
byte current = ALL, disk = ALL;

byte latest = ALL;        /* the nodes that have every protected write */
byte entitled = ALL;      /* the nodes that must not be refused */

byte r;
inline record(s) { paused_is_old = paused && (paused_is_old || s != ALL); current = s }
inline stop() { ring = 0; acked = 0; leased = 0; forced = 0 }
/* Nothing is promised about the writes so far. */
inline start_afresh(s) { latest = s; entitled = s; paused = 0; paused_is_old = 0; stop() }

active proctype cluster() {
    do
    :: atomic { select (r : 1 .. 15); r = r & ALL; stop();
                ring = (2 * SIZE(r) >= N && !(paused && (r & 1)) -> r : 0); r = 0;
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
                   assert(ring & latest); entitled = entitled | ring
#ifndef FORCED_REFUSED
                :: !(ring & current) && forced -> acked = 1; record(ring); entitled = ring
#endif
                :: else -> assert(!(ring & entitled) && !forced);
#ifdef SEE_REFUSAL
                   assert(false)
#endif
                fi }
    :: d_step { acked -> record(ring); entitled = ring }                    /* 10 s have passed */
    :: d_step { disk = current }
    :: d_step { acked && 2 * SIZE(ring) == N -> entitled = ring; leased = 1;
#ifndef LEASE_BEFORE_RECORD
                record(ring);
#endif
                disk = current }
    :: d_step { leased || (acked && current == ring && disk == ring) -> latest = ring }  /* a protected write */
    :: d_step { ring && !acked -> forced = 1; latest = latest | ring }
    :: d_step { ring && !(ring & current) -> record(ring); latest = latest | ring; entitled = ring } /* confirm-off */
    :: d_step { acked = 0; entitled = entitled & disk; current = disk }     /* the arbiter reboots */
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
                :: current == 1 -> start_afresh(ALL - 1); current = ALL - 1
                :: else -> latest = latest & ~1; entitled = entitled & ~1;
#ifndef REINSTALLED_COUNTS
                   current = current & ~1
#endif
                fi; disk = current }
    od
}
