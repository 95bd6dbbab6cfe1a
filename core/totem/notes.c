/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Log lines about lost nodes and lost packets. Support tools and runbooks search for upstream's phrases, so
 * these are an interface (docs/spec/observed.md). Our own explanation follows on a separate line.
 */
#include <inttypes.h>
#include <stdio.h>

#include "common/base/node_set.h"
#include "core/totem/machine.h"

#define LIST_SIZE 400
/* This many retransmit lists are logged at once, and then one per RETRANSMIT_REFILL_MS. */
#define RETRANSMIT_BURST 10
#define RETRANSMIT_REFILL_MS 5000
#define ADVICE_INTERVAL_MS 60000

/* Formats the node IDs as "1 2 7". */
static const char *list(const struct totem_nodes *nodes, char text[LIST_SIZE])
{
    text[0] = '\0';
    if (nodes->count > 0)
        node_set_join(&(struct node_set){(uint32_t *)(uintptr_t)nodes->ids, nodes->count}, ' ', text,
                      LIST_SIZE);
    return text;
}

void notes_on_ring(struct totem *m, const struct totem_nodes *left, const struct totem_nodes *joined)
{
    char text[LIST_SIZE], more[LIST_SIZE];
    struct totem_nodes failed;

    act_note(m, LOG_NOTICE, "A new membership (%x.%" PRIx64 ") was formed. Members%s%s%s%s", m->ring.rep,
             m->ring.seq, joined->count > 0 ? " joined: " : "", list(joined, text),
             left->count > 0 ? " left: " : "", list(left, more));
    totem_nodes_subtract(&failed, left, &m->leavers);
    totem_nodes_subtract(&m->leavers, &m->leavers, left);
    if (failed.count == 0)
        return;
    act_note(m, LOG_WARNING, "Failed to receive the leave message. failed: %s", list(&failed, text));
    act_note(m, LOG_WARNING,
             "%s %s left without a clean shutdown. Look for a crash, a pause or a network outage.",
             failed.count == 1 ? "Node" : "Nodes", text);
}

void notes_on_token(struct totem *m, const struct totem_token *token)
{
    char text[TOTEM_RETRANSMITS_MAX * sizeof(" ffffffff")];
    uint64_t left_out;
    size_t used = 0;

    if (token->retransmit_count == 0)
        return;
    if (log_budget_take(&m->retransmit_lines, RETRANSMIT_BURST, RETRANSMIT_REFILL_MS, m->now_ms, &left_out)) {
        for (uint32_t i = 0; i < token->retransmit_count; i++)
            used += (size_t)snprintf(text + used, sizeof(text) - used, " %x", token->retransmits[i].seq);
        act_note(m, LOG_NOTICE, "Retransmit List:%s", text);
    }
    if (log_budget_take(&m->retransmit_advice, 1, ADVICE_INTERVAL_MS, m->now_ms, &left_out))
        act_note(m, LOG_WARNING,
                 "Packets between the nodes are being lost (retransmit lists since the last warning: %" PRIu64
                 "). Check the network for errors and overload.",
                 left_out + 1);
}
