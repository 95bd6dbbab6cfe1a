/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reassembles messages from frames, separately for each sender (docs/spec/totem-wire.md section 6.3). No I/O.
 *
 * The ring has two such tables, because frames delivered during a synchronisation must not be joined to an
 * earlier incomplete message.
 *
 * A node that joins a ring may miss the first fragments of a message. That message is dropped, and all others
 * are delivered. Upstream's daemon may drop the following messages too.
 */
#ifndef QUORATE_CORE_TOTEM_ASSEMBLY_H
#define QUORATE_CORE_TOTEM_ASSEMBLY_H

#include "core/totem/datagram.h"
#include "core/totem/frame.h"
#include "core/totem/nodes.h"

struct assembly;

struct assembly_table {
    struct assembly **items; /* by node id, ascending */
    uint32_t count;
    size_t capacity;
};

/* Receives a complete message from `sender`. Its bytes lie inside `holder`. */
typedef void assembly_deliver_fn(void *context, uint32_t sender, struct datagram *holder,
                                 const uint8_t *bytes, size_t size);

void assembly_table_fini(struct assembly_table *table);

/* Delivers the whole messages that end in this frame, which lies in `holder`. */
void assembly_add(struct assembly_table *table, uint32_t sender, const struct totem_frame *frame,
                  struct datagram *holder, assembly_deliver_fn *deliver, void *context);

/* Drops the incomplete messages of nodes that have left. */
void assembly_forget(struct assembly_table *table, const struct totem_nodes *left);

#endif
