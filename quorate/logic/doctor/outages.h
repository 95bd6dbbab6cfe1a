/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides what it means that a service does not work. Pure.
 *
 * The probe names every such service, unless the administrator has disabled it. So the burden of proof lies
 * on the good news: each of these issues leads to a finding, and only its weight is decided here.
 */
#ifndef QUORATE_QUORATE_LOGIC_OUTAGES_H
#define QUORATE_QUORATE_LOGIC_OUTAGES_H

#include "quorate/logic/words/words.h"

enum outage {
    OUTAGE_NONE,     /* the issue is about something else, or this node has no quorum and cannot know */
    OUTAGE_PENDING,  /* the manager may still bring the service up */
    OUTAGE_INTENDED, /* perhaps: it waits for its node, or may have been stopped on purpose */
    OUTAGE_DOWN
};

/* Lists the services in that state: "db and web". */
struct words outages_list(const struct facts *facts, enum outage outage);

#endif
