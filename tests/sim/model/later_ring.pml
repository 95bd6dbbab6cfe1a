/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reports of a later ring end the lease of a half (docs/design/safety.md, "The extended lease", rule 5).
 *
 * Nodes 2 and 3 form the ring HALF, for which node 3 gets an extended lease. All other rings list nodes 0, 1
 * and 2, and one of them is older than HALF. Each node installs rings in their order, but may miss any of
 * them, and its reports may be late without limit. A ring works only while all its members are in it.
 * The check: the arbiter never forgets a lease whose ring still works, or can come to work.
 */
#define HALF 2
#define LAST 4

byte ring[3];          /* core */
byte wire[3];          /* a report under way */
byte reported[3];      /* arbiter */
bool lease, record;    /* of node 3: in its device, and in the arbiter */
bool was_granted;

#ifdef LISTED_IS_ENOUGH
#define EACH_REPORTS (reported[0] == reported[1])
#else
#define EACH_REPORTS (reported[0] == reported[1] && reported[0] == reported[2])
#endif
#ifdef ANY_AGE
#define IS_LATER(r) (r > 0)
#else
#define IS_LATER(r) (r > HALF)
#endif
#define INSTALL(r) d_step { ring[_pid] < r && (r != HALF || _pid == 2) -> ring[_pid] = r }

active [3] proctype node() {
    do
    :: INSTALL(1) :: INSTALL(HALF) :: INSTALL(3) :: INSTALL(LAST)
    :: d_step { !wire[_pid] -> wire[_pid] = ring[_pid] }
    :: d_step { wire[_pid] -> reported[_pid] = wire[_pid]; wire[_pid] = 0 }
    :: d_step { reported[_pid] = 0; wire[_pid] = 0 } /* the connection ends */
    od
}

active proctype arbiter() {
    do
    :: d_step { !was_granted -> was_granted = 1; record = 1; lease = 1 } /* on the report of node 3 alone */
    :: lease = 0                                                         /* a new ring there, or expiry */
    :: d_step { record && EACH_REPORTS && IS_LATER(reported[0]) -> record = 0 }
    od
}

#ifdef SEE_SUPERSEDED
never { do :: assert(!(lease && !record)) od }
#else
never { do :: assert(!(lease && !record && ring[2] <= HALF)) od }
#endif
