/* SPDX-License-Identifier: BSD-3-Clause */
/* Recognises copies of connected nodes, and keeps them out while the originals are away. */
#ifndef QUORATE_QNETD_LOGIC_PROTOCOL_COPIES_H
#define QUORATE_QNETD_LOGIC_PROTOCOL_COPIES_H

#include "qnetd/logic/state.h"

/* Forgets all copies if no node is connected. Call it for each INIT, before any connection is replaced. */
void copies_review(struct cluster *cluster);

/* Notes that this INIT is refused, because a member with its node ID is connected. */
void copies_on_duplicate(struct arbiter *a, struct cluster *cluster, const struct session *session,
                         const struct wire_message *init);

/* Returns whether this INIT, whose node ID is free, may join the cluster. It may not if it is from a copy. */
bool copies_admit(struct arbiter *a, struct cluster *cluster, const struct session *session,
                  const struct wire_message *init);

#endif
