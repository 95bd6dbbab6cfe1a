/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles an administrator's confirmation that a node is switched off, given on the arbiter or on another
 * node of its cluster.
 *
 * Leases exist only in a device's memory, so such a node holds none until it connects again. Its grant ends,
 * the startup grace period does not wait for it, and the other nodes can make an agreement without it.
 * A confirmation that is given on a node also gives up the absent node's newer data (stale.c). A confirmation
 * on the arbiter does not, because only the quorate command warns of that loss.
 */
#include "qnetd/logic/protocol/confirm_off.h"

#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/bookkeeping/registry.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/decision/delivery.h"
#include "qnetd/logic/rules/stale.h"

enum arbiter_node_off confirm_off_check(const struct cluster *cluster, uint32_t node_id)
{
    const struct member *member = cluster_find_member(cluster, node_id);

    if (member != NULL && member->conn != 0)
        return ARBITER_NODE_OFF_CONNECTED;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_reporting(cluster, m) && node_set_has(&m->reported.membership, node_id))
            return ARBITER_NODE_OFF_IN_RING;
    if (member == NULL && (cluster->connected_count == 0 || !node_set_has(&cluster->config, node_id)))
        return ARBITER_NODE_OFF_NO_GRANT;
    return ARBITER_NODE_OFF_ACCEPTED;
}

void confirm_off_apply(struct arbiter *a, struct cluster *cluster, uint32_t node_id)
{
    struct member *member = cluster_find_member(cluster, node_id);

    emit_decision(a, cluster,
                  fields_of("decided=%s node=%u", cause_decided_names[DECIDED_CONFIRMED_OFF], node_id).line,
                  "an administrator has confirmed that node %u is off: its grant has ended", node_id);
    if (member != NULL) {
        cluster->expiring_count--;
        cluster_remove_member(cluster, member);
    }
    cluster->extend_from_ms = a->now_ms;
    if (cluster->connected_count > 0 && cluster->confirmed_off.count < a->settings.nodes_per_cluster_max)
        node_set_add(&cluster->confirmed_off, node_id);
}

/*
 * Nodes that the arbiter does not know are accepted here. A device that has forced quorum sends this request
 * before its first report, so the node list may not be known yet.
 */
struct wire_numbers confirm_off_on_message(struct arbiter *a, struct cluster *cluster,
                                           const struct member *sender, const struct wire_numbers *nodes)
{
    struct wire_numbers running = {0};

    for (uint32_t i = 0; i < nodes->count; i++) {
        enum arbiter_node_off answer = confirm_off_check(cluster, (uint32_t)nodes->values[i]);

        if (answer == ARBITER_NODE_OFF_CONNECTED || answer == ARBITER_NODE_OFF_IN_RING)
            running.values[running.count++] = nodes->values[i];
    }
    if (running.count > 0)
        return running;
    for (uint32_t i = 0; i < nodes->count; i++)
        confirm_off_apply(a, cluster, (uint32_t)nodes->values[i]);
    stale_on_confirm_off(a, cluster, sender);
    delivery_evaluate(a, cluster);
    return running;
}
