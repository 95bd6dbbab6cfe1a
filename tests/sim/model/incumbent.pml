/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Who gets the vote under lms, for three nodes (qnetd/logic/rules/incumbent.c). A set of nodes is a bit mask.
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
byte claims = ALL;        /* devices, in memory: the nodes that have not been refused since their vote */
byte latest = ALL;        /* the truth: the nodes that ran last */

#define SEEN(i) (side[i] && reaches[i])
#define DISPUTE (removed && SEEN(0) && SEEN(1))
#define CLAIMS(i) (SEEN(i) && (side[i] & claims))
#ifdef CLAIM_IGNORED
#define HAS(i) ((side[i] & granted) != 0)
#else
#define HAS(i) (granted -> (side[i] & granted) != 0 : CLAIMS(i) && !CLAIMS(1 - i))
#endif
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
active proctype cluster() {
    do
    :: atomic { !removed -> select (s : 0 .. 7); side[0] = s; select (s : 0 .. 7); side[1] = s & ~side[0];
                claims = claims & (side[0] | side[1]); s = 0 }
    :: atomic { select (w : 0 .. 1); reaches[w] = !reaches[w]; w = 0 }
    :: atomic { select (w : 0 .. 1); works[w] = !works[w]; w = 0 }
    :: d_step { side[0] == 1 && side[1] == 6 -> removed = 1 }
    :: d_step { granted = 0 }                                               /* the arbiter reboots */
    :: atomic { SEEN(0) || SEEN(1) ->                                       /* the arbiter decides */
                if
                :: SEEN(0) && (!SEEN(1) || KEEPS(0) || (!KEEPS(1) && SIZE(side[0]) >= SIZE(side[1]))) -> w = 0
                :: SEEN(1) && (!SEEN(0) || KEEPS(1) || (!KEEPS(0) && SIZE(side[1]) >= SIZE(side[0]))) -> w = 1
                fi;
                /* No split brain: nodes 1 and 2 are a whole ring by their list, and need no vote. */
                assert(!(DISPUTE && w == 0));
                /* No lost data: a working side that alone ran last does not lose, if the arbiter can know. */
                assert(!(SEEN(1 - w) && works[1 - w] && (side[1 - w] & latest) && !(side[w] & latest)) ||
                       DISPUTE || (!granted && (CLAIMS(w) || !CLAIMS(1 - w))));
                /* No blocking: a side that cannot use the vote does not keep it from a larger one. */
                assert(works[w] || !SEEN(1 - w) || SIZE(side[w]) >= SIZE(side[1 - w]));
                claims = (claims | side[w]) & ~(SEEN(1 - w) -> side[1 - w] : 0);
                granted = side[w]; latest = side[w]; w = 0 }
    od
}
