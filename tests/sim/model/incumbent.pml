/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Who gets the vote under lms without "stale_node: wait", for three nodes (qnetd/logic/rules/incumbent.c). A set
 * of nodes is a bit mask.
 *
 * The nodes form one side or two. Nodes crash and return, sides lose the arbiter or stop working, the arbiter
 * reboots, and node 0 may be removed from the others' node list while it runs. Taken from SAFE-L: one side at
 * a time has the vote. Each check applies once the arbiter has decided on what it can see.
 */
#define ALL 7
#define SIZE(s) (((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1))

byte side[2] = {ALL, 0};
bool reaches[2] = 1, works[2] = 1;
bool removed;             /* the node list of nodes 1 and 2 lacks node 0 */

byte granted = ALL;       /* arbiter, in memory: the side that got the vote last */
byte former;              /* arbiter, in memory: the side that has lost the vote to a smaller one */
byte current = ALL;       /* arbiter, on disk: the current nodes */
/* Whether the ring number that the arbiter has for each of those three is that of a side's present ring. */
bool is_granted[2], is_former[2], is_current[2];

byte latest = ALL;        /* the truth: the nodes that ran last */
bool has_held[2];         /* the truth: this very ring had the vote last */
bool is_owed[2];          /* the truth: it has lost the vote to a smaller ring, and neither has changed since */

#define SEEN(i) (side[i] && reaches[i])
#define DISPUTE (removed && SEEN(0) && SEEN(1))
#ifdef RECORD_IGNORED
#define HOLDERS granted
#else
#define HOLDERS (granted -> granted : current)
#endif
#ifdef VOTE_INHERITED
#define HAD(i) 0
#elif defined(REBOOTED_RING_COUNTS)
#define HAD(i) (side[i] == former)
#else
#define HAD(i) (side[i] == former && is_former[i])
#endif
#define HAS(i) ((side[i] & HOLDERS) != 0 || HAD(i))
#ifdef KEPT_IN_DISPUTE
#define KEEPS(i) (HAS(i) && !HAS(1 - i) && works[i])
#elif defined(KEPT_WITHOUT_WORKING)
#define KEEPS(i) (HAS(i) && !HAS(1 - i) && !DISPUTE)
#elif defined(SIZE_DECIDES)
#define KEEPS(i) 0
#else
#define KEEPS(i) (HAS(i) && !HAS(1 - i) && works[i] && !DISPUTE)
#endif

byte w, s;

/* Side i forms a new ring, perhaps of the same nodes after a reboot. */
inline new_ring(i, nodes) {
    is_owed[1 - (i)] = is_owed[1 - (i)] && side[i] == (nodes);
    side[i] = nodes;
    is_granted[i] = 0; is_former[i] = 0; is_current[i] = 0; has_held[i] = 0; is_owed[i] = 0
}

/* incumbent_on_grant() */
inline note_former() {
    if
    :: HOLDERS == side[w]
    :: HOLDERS != side[w] && !(HOLDERS & side[w]) && SIZE(HOLDERS) > SIZE(side[w]) ->
       former = HOLDERS; is_former[w] = 0;
#ifdef RING_NOT_REBUILT
       is_former[1 - w] = is_granted[1 - w]
#else
       is_former[1 - w] = (granted -> is_granted[1 - w] : is_current[1 - w])
#endif
    :: else -> former = ((HOLDERS | former) & side[w] -> 0 : former)
    fi
}

active proctype cluster() {
    do
    :: atomic { !removed -> select (w : 0 .. 1); select (s : 0 .. 7);
                if
                :: side[1 - w] & s -> new_ring(1 - w, side[1 - w] & ~s)
                :: else
                fi;
                new_ring(w, s); s = 0; w = 0 }
    :: atomic { select (w : 0 .. 1); reaches[w] = !reaches[w]; w = 0 }
    :: atomic { select (w : 0 .. 1); works[w] = !works[w]; w = 0 }
    :: d_step { side[0] == 1 && side[1] == 6 -> removed = 1 }
    :: d_step { granted -> current = granted;                               /* 10 s have passed */
                is_current[0] = is_granted[0]; is_current[1] = is_granted[1] }
    :: d_step { granted = 0; former = 0;                                    /* the arbiter reboots */
                for (w : 0 .. 1) {
                    is_granted[w] = 0; is_former[w] = 0; is_owed[w] = 0;
                    has_held[w] = has_held[w] && is_current[w] && current == side[w]
                }; w = 0 }
    :: atomic { SEEN(0) || SEEN(1) ->                                       /* the arbiter decides */
                if
                :: SEEN(0) && (!SEEN(1) || KEEPS(0) || (!KEEPS(1) && SIZE(side[0]) >= SIZE(side[1]))) -> w = 0
                :: SEEN(1) && (!SEEN(0) || KEEPS(1) || (!KEEPS(0) && SIZE(side[1]) >= SIZE(side[0]))) -> w = 1
                fi;
                /* No split brain: nodes 1 and 2 are a whole ring by their list, and need no vote. */
                assert(!(DISPUTE && w == 0));
                /* No lost data: a working side that alone ran last loses only to a ring that has had the vote. */
                assert(!(SEEN(1 - w) && works[1 - w] && (side[1 - w] & latest) && !(side[w] & latest)) ||
                       DISPUTE || (!granted && current != latest) || is_former[w]);
                /* No blocking: a side that cannot use the vote does not keep it from a larger one. */
                assert(works[w] || !SEEN(1 - w) || SIZE(side[w]) >= SIZE(side[1 - w]));
                /* No inheritance: a ring gets back the vote that it has lost to a smaller one. */
                assert(!(SEEN(1 - w) && is_owed[1 - w]));
                is_owed[1 - w] = is_owed[1 - w] || (has_held[1 - w] && SIZE(side[1 - w]) > SIZE(side[w]));
                is_owed[w] = 0; has_held[w] = 1; has_held[1 - w] = 0;
                note_former();
                if
                :: !(side[w] & current) -> current = side[w]; is_current[w] = 1; is_current[1 - w] = 0
                :: else -> current = current | side[w]; is_current[0] = 0; is_current[1] = 0
                fi;
                granted = side[w]; is_granted[w] = 1; is_granted[1 - w] = 0; latest = side[w]; w = 0 }
    od
}
