/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a node with quorum knows about a missing one: whether it was shut down, has crashed, is cut off or is
 * starting, and when it may come back. check_node_missing() reports that. Does no I/O.
 */
#ifndef QUORATE_QUORATE_LOGIC_DOCTOR_MISSING_H
#define QUORATE_QUORATE_LOGIC_DOCTOR_MISSING_H

#include "quorate/logic/facts/facts.h"

/*
 * A node that boots reaches the arbiter before it has joined the other nodes, which looks like a split. It
 * gets this long to join, even on a busy machine.
 */
#define MISSING_JOIN_S 60

/* Returns whether a missing node has reached the arbiter since it left, and is not merely starting. */
bool missing_any_is_cut_off(const struct facts *facts);

#endif
