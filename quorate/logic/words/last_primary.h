/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which side has the latest data, while nodes are missing. Does no I/O.
 *
 * The arbiter's record says who had quorum, and a node can have quorum without receiving any data: in
 * standby, or with Pacemaker stopped. So the only evidence is the last primary in this node's service log.
 * Whatever names a side as the one to start first, or calls a copy old, asks this file.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_LAST_PRIMARY_H
#define QUORATE_QUORATE_LOGIC_WORDS_LAST_PRIMARY_H

#include "quorate/logic/words/words.h"

enum primary_place {
    PRIMARY_UNKNOWN,
    /* The last primary is missing, and this side is in standby or without Pacemaker. */
    PRIMARY_AWAITED,
    /* The last primary is missing, and this side is taking over. */
    PRIMARY_REPLACED,
    /* The last primary is on this side, and was still the primary after the missing nodes had left. */
    PRIMARY_HERE
};

struct last_primary {
    enum primary_place place;
    /* The missing nodes that were the last primary of some service, by index in events_nodes(). */
    bool is_node[FACTS_NODES_MAX];
    struct words names;
    bool is_side_idle; /* all members are in standby, or run no Pacemaker */
    /* This node runs no Pacemaker, so it cannot see whether the other members run the services. */
    bool is_side_unseen;
};

/* Returns whether an old copy could be promoted, and this node is apart from others, or stopped. */
bool last_primary_matters(const struct facts *facts);

struct last_primary last_primary_find(const struct facts *facts);

/* Returns whether this side may have no replica of a service that waits for a node to be fenced. */
bool last_primary_may_lack_replica(const struct facts *facts, const struct service *issue);

/* Returns a clause such as "n2 was the last primary". */
struct words last_primary_describe(const struct last_primary *last);

/* A clause for a format, whose argument is the path of GUIDE_REPLICATED_DATA. */
#define LAST_PRIMARY_FIND "see \"Find the last primary\" in %s"

#endif
