/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gathers the votes of the cluster and of each node from votequorum, for core.c, which owns the connection.
 * Each node takes a request of its own, and the votes can change between two requests.
 */
#ifndef QUORATE_QUORATE_GATHER_VOTES_H
#define QUORATE_QUORATE_GATHER_VOTES_H

#include <corosync/votequorum.h>

#include "quorate/logic/facts/facts.h"

/*
 * Adds the votes to `core`, which must have own_id and the nodes. Sets core->counts_votes if votequorum
 * answers. The totals and this node's flags come from one answer, so they agree even while a vote changes.
 */
void gather_votes(votequorum_handle_t votequorum, struct core_facts *core);

#endif
