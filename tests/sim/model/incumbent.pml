/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Who gets the vote under lms without "stale_node: wait", for three nodes (qnetd/logic/rules/incumbent.c). A set
 * of nodes is a bit mask.
 *
 * The nodes form one side or two. Nodes crash and return, sides lose the arbiter or stop working, the arbiter
 * reboots, and node 0 may be removed from the others' node list while it runs. Taken from SAFE-L: one side at
 * a time has the vote. Each check applies once the arbiter has decided on what it can see.
 *
 * Ring numbers are left out. The arbiter knows exactly which rings it has refused, and after a reboot it may
 * take any ring that exists then for refused. It forgets a refusal when other nodes, or the same in a new ring,
 * get the vote while the refused side is out of sight. That side then no longer counts as an heir.
 */
#define ALL 7
#define SIZE(s) (((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1))

byte side[2] = {ALL, 0};
bool reaches[2] = 1, works[2] = 1;
bool removed;             /* the node list of nodes 1 and 2 lacks node 0 */

byte granted = ALL;       /* arbiter, in memory: the side that got the vote last */
bool inherited;           /* arbiter, in memory: that side is an heir */
bool refused[2];          /* arbiter, in memory: it takes this side's present ring for refused */
byte current = ALL;       /* arbiter, on disk: the current nodes */
byte displaced;           /* arbiter, on disk: the nodes that were current until stale ones took over */

byte latest = ALL;        /* the truth: the nodes that ran last */
bool was_told_no[2];      /* the truth: this run of the arbiter has refused this side's present ring */
bool is_heir;             /* the truth: `latest` is a refused minority that took over from other nodes */
bool is_guessed;          /* the truth: since a reboot, the arbiter has had to guess whether that is so */
bool has_new_ring[2];     /* the truth: this ring has formed since the last reboot */

#define SEEN(i) (side[i] && reaches[i])
#define DISPUTE (removed && SEEN(0) && SEEN(1))
#ifdef RECORD_IGNORED
#define HOLDERS granted
#else
#define HOLDERS (granted -> granted : current)
#endif
#ifdef VOTE_INHERITED
#define HEIR(i) 0
#else
#define HEIR(i) (inherited && side[i] == HOLDERS)
#endif
#define HAS(i) ((side[i] & HOLDERS) != 0 && !HEIR(i))
#ifdef KEPT_IN_DISPUTE
#define KEEPS(i) (HAS(i) && !HAS(1 - i) && works[i])
#elif defined(KEPT_WITHOUT_WORKING)
#define KEEPS(i) (HAS(i) && !HAS(1 - i) && !DISPUTE)
#elif defined(SIZE_DECIDES)
#define KEEPS(i) 0
#else
#define KEEPS(i) (HAS(i) && !HAS(1 - i) && works[i] && !DISPUTE)
#endif
/* Between sides of one size, the active partition wins. */
#define RANKS(i) (2 * SIZE(side[i]) + ((side[i] & HOLDERS) != 0))

byte w, s;

/* Side i forms a new ring, perhaps of the same nodes after a reboot. */
inline new_ring(i, nodes) {
    side[i] = nodes;
    refused[i] = 0; was_told_no[i] = 0; has_new_ring[i] = 1
}

/* incumbent_on_grant() */
inline note_heir() {
    if
    :: HOLDERS == side[w]
    :: else ->
#ifdef NEVER_REFUSED_INHERITS
       inherited = SIZE(side[w]) == 1 && !(HOLDERS & side[w])
#elif defined(SMALLER_INHERITS)
       inherited = SIZE(side[w]) < SIZE(HOLDERS) && refused[w] && !(HOLDERS & side[w])
#else
       inherited = SIZE(side[w]) == 1 && refused[w] && !(HOLDERS & side[w])
#endif
    fi
}

/* incumbent_on_restore() */
inline reboot() {
    granted = 0; is_guessed = 1;
#ifdef HEIR_FORGOTTEN
    inherited = 0;
#else
    inherited = SIZE(displaced) > SIZE(current);
#endif
    for (w : 0 .. 1) {
        if
        :: refused[w] = 0
        :: refused[w] = 1
        fi;
        was_told_no[w] = 0; has_new_ring[w] = 0
    };
    w = 0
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
    :: d_step { granted -> current = granted }                              /* 10 s have passed */
    :: atomic { reboot() }
    :: atomic { SEEN(0) || SEEN(1) ->                                       /* the arbiter decides */
                if
                :: SEEN(0) && (!SEEN(1) || KEEPS(0) || (!KEEPS(1) && RANKS(0) >= RANKS(1))) -> w = 0
                :: SEEN(1) && (!SEEN(0) || KEEPS(1) || (!KEEPS(0) && RANKS(1) >= RANKS(0))) -> w = 1
                fi;
                /* No split brain: nodes 1 and 2 are a whole ring by their list, and need no vote. */
                assert(!(DISPUTE && w == 0));
                /* No lost data: a working side that alone ran last loses only if it is an heir, or is taken for one. */
                assert(!(SEEN(1 - w) && works[1 - w] && (side[1 - w] & latest) && !(side[w] & latest)) ||
                       DISPUTE || (!granted && current != latest) ||
                       (side[1 - w] == latest && SIZE(side[w]) == 2 && (is_heir || is_guessed)));
                /* No blocking: a side that cannot use the vote does not keep it from a larger one. */
                assert(works[w] || !SEEN(1 - w) || SIZE(side[w]) >= SIZE(side[1 - w]));
                /* No inheritance: an heir loses against the majority. After a reboot, the record must show it. */
                assert(!(is_heir && side[w] == latest && SEEN(1 - w) && SIZE(side[1 - w]) == 2) ||
                       (is_guessed && (granted || SIZE(displaced) < 2)));
                if
                :: side[w] != latest ->
                   is_heir = SIZE(side[w]) == 1 && was_told_no[w] && !(side[w] & latest);
                   is_guessed = (!granted && current != latest) ||
                                (SIZE(side[w]) == 1 && !has_new_ring[w] && !was_told_no[w])
                :: else
                fi;
                note_heir();
                if
                :: SEEN(1 - w) -> refused[1 - w] = 1; was_told_no[1 - w] = 1
                :: !SEEN(1 - w) -> refused[1 - w] = 0; was_told_no[1 - w] = 0
                :: !SEEN(1 - w) && side[w] == granted                       /* in the same ring */
                fi;
                if
                :: !(side[w] & current) -> displaced = current; current = side[w]
                :: else -> current = current | side[w]; displaced = (displaced & side[w] -> 0 : displaced)
                fi;
                granted = side[w]; latest = side[w]; w = 0 }
    od
}
