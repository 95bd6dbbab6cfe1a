/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells the nodes each other's weights, so that quorate can predict who wins a partition, and name a node
 * whose weight is missing. No vote depends on this.
 */
#include "qnetd/logic/decision/services.h"

#include "common/base/hash.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/bookkeeping/session.h"
#include "qnetd/logic/cluster.h"

void services_announce(struct arbiter *a, struct cluster *cluster)
{
    struct wire_weights weights = {0};
    uint64_t digest = HASH_START;

    for (const struct member *m = cluster->members; m != NULL && weights.count < WIRE_WEIGHTS_MAX;
         m = m->next) {
        const uint64_t entry[] = {m->node_id, m->reported.weight.value};

        if (!m->reported.weight.is_known)
            continue;
        weights.node_ids[weights.count] = m->node_id;
        weights.values[weights.count++] = m->reported.weight.value;
        digest = hash_bytes(digest, entry, sizeof(entry));
    }
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!m->reported.weight.is_known || !member_is_reporting(cluster, m) ||
            m->vote.weights_digest == digest)
            continue;
        m->vote.weights_digest = digest;
        a->reply.type = WIRE_SET_OPTION_REPLY;
        a->reply.present = WIRE_HAS_WEIGHTS;
        a->reply.u.set_option.weights = weights;
        emit_message(a, session_find(a, m->conn), &a->reply);
    }
}
