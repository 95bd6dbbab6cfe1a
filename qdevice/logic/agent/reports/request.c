/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds and sends the requests to the arbiter (docs/spec/qnet-protocol.md sections 3, 6, 11;
 * qdevice-daemon.md section 10). It remembers what it has sent, so that only changes are reported.
 * conversation.c handles the answers.
 */
#include "qdevice/logic/agent/reports/request.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/base/store.h"
#include "qdevice/logic/agent/reports/claim.h"
#include "qdevice/logic/agent/reports/replicas.h"
#include "qdevice/logic/agent/rights/confirm_off.h"

static const struct wire_bytes all_we_know = {NULL, 1};

/* Starts a new message of this type, with the next sequence number. */
static struct wire_message *begin(struct agent *a, enum wire_type type, uint64_t present)
{
    struct wire_message *m = &a->message;

    m->type = type;
    m->present = present | WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
    m->seq = ++a->request.seq;
    return m;
}

/* ---- the handshake ---- */

static struct wire_device_state present_state(const struct agent *a)
{
    bool owes_report = a->heuristics.is_running || !request_has_reported(a);

    return (struct wire_device_state){.stored = a->store.on_disk.agreement,
                                      .setting_s = a->config.without_arbiter_s,
                                      .device_timeout_ms = a->config.timing.device_timeout_ms,
                                      .ring_change_ms = a->config.timing.ring_change_ms,
                                      .heuristics_ms = owes_report ? a->config.heuristics_ms : 0,
                                      .promised = store_has_promise(a),
                                      .elected = a->election.is_elected,
                                      .forced = a->confirm_off.is_forced,
                                      .stale_waits = replicas_ask_for_wait(a),
                                      .stale_is_default = replicas_keep_default(a),
                                      .promoted = a->weight.is_promoted};
}

void request_preinit(struct agent *a)
{
    struct wire_message *m = begin(a, WIRE_PREINIT, WIRE_HAS(WIRE_TLV_CLUSTER_NAME));

    if (claim_can_wait(a))
        m->present |= WIRE_HAS_CAN_WAIT;
    m->u.preinit.cluster_name =
        (struct wire_bytes){(const uint8_t *)a->cluster_name, strlen(a->cluster_name)};
    agent_act_send(a, m);
}

void request_starttls(struct agent *a)
{
    agent_act_send(a, begin(a, WIRE_STARTTLS, 0));
}

void request_init(struct agent *a)
{
    struct wire_message *m;

    a->request.init_sent_ms = a->now_ms;
    m = begin(a, WIRE_INIT,
              WIRE_HAS(WIRE_TLV_SUPPORTED_MESSAGES) | WIRE_HAS(WIRE_TLV_SUPPORTED_OPTIONS) |
                  WIRE_HAS(WIRE_TLV_NODE_ID) | WIRE_HAS(WIRE_TLV_DECISION_ALGORITHM) |
                  WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL) | WIRE_HAS(WIRE_TLV_TIE_BREAKER) |
                  WIRE_HAS(WIRE_TLV_RING_ID) | WIRE_HAS_OUR_INIT);
    a->request.stated = a->config.timing;
    a->request.told_state = present_state(a);
    a->request.told_state.claim = (uint8_t)claim_to_vote(a);
    m->u.init.state = a->request.told_state;
    m->u.init.state.extended_s = a->now_ms < a->extended.until_ms ? a->extended.seconds : 0;
    m->u.init.state.extended_number = a->store.wanted.lease_number;
    m->u.init.instance = a->config.instance;
    m->u.init.node_id = a->config.node_id;
    m->u.init.node_name =
        (struct wire_bytes){(const uint8_t *)a->config.node_name, strlen(a->config.node_name)};
    if (m->u.init.node_name.size > 0)
        m->present |= WIRE_HAS_NODE_NAME;
    m->u.init.algorithm = a->config.algorithm;
    m->u.init.heartbeat_ms = a->config.timing.heartbeat_ms;
    m->u.init.tie_breaker = a->config.tie_breaker;
    m->u.init.ring_id = a->core.ring;
    m->u.init.lease = (struct wire_lease){a->config.timing.lease_ms, a->config.timing.hold_ms};
    m->u.init.supported_messages = all_we_know;
    m->u.init.supported_options = all_we_know;
    agent_act_send(a, m);
}

void request_ended_leases(struct agent *a)
{
    struct wire_message *m = begin(a, WIRE_SET_OPTION, WIRE_HAS_ENDED);

    m->u.set_option.ended = a->store.wanted.ended;
    agent_act_send(a, m);
}

void request_on_session_begin(struct agent *a)
{
    a->request.lists_sent = false;
    a->request.told_ended.count = 0;
    a->request.told_weight = (struct wire_weight){0};
}

/* ---- node lists ---- */

static void send_node_list(struct agent *a, enum wire_node_list_type type, uint64_t present,
                           const struct wire_node_info *nodes, uint32_t count)
{
    struct wire_message *m = begin(a, WIRE_NODE_LIST, present | WIRE_HAS(WIRE_TLV_NODE_LIST_TYPE));
    struct wire_node_list *list = &m->u.node_list;

    if (count > WIRE_NODES_MAX)
        count = WIRE_NODES_MAX;
    list->list_type = type;
    list->ring_id = a->core.ring;
    list->config_version = a->config.config_version;
    list->quorate = a->core.quorate;
    list->heuristics = type == WIRE_LIST_MEMBERSHIP ? a->heuristics.result : WIRE_HEURISTICS_UNDEFINED;
    list->weight = a->weight.of_ring;
    list->node_count = count;
    if (count > 0)
        memcpy(list->nodes, nodes, count * sizeof(*nodes));
    agent_act_send(a, m);
}

/*
 * Tells our arbiter which leases have ended and which nodes are off. This precedes every membership list, so
 * that the verdict takes it into account.
 */
static void send_endings(struct agent *a)
{
    uint64_t present =
        (wire_numbers_equal(&a->request.told_ended, &a->store.wanted.ended) ? 0 : WIRE_HAS_ENDED) |
        (confirm_off_is_due(a) ? WIRE_HAS_OFF : 0);
    struct wire_message *m;

    if (!a->session.ours || present == 0)
        return;
    m = begin(a, WIRE_SET_OPTION, present);
    m->u.set_option.ended = a->request.told_ended = a->store.wanted.ended;
    m->u.set_option.off = a->confirm_off.nodes;
    if (confirm_off_is_due(a))
        confirm_off_on_sent(a, m->seq);
    agent_act_send(a, m);
}

static void send_config(struct agent *a, enum wire_node_list_type type)
{
    send_node_list(a, type, a->config.has_config_version ? WIRE_HAS(WIRE_TLV_CONFIG_VERSION) : 0, a->nodes,
                   a->config.node_count);
}

static void send_membership(struct agent *a)
{
    struct wire_node_info *nodes = q_calloc(a->core.members.count, sizeof(*nodes));
    uint64_t present = WIRE_HAS(WIRE_TLV_RING_ID);

    for (uint32_t i = 0; i < a->core.members.count; i++)
        nodes[i].node_id = a->core.members.ids[i];
    if (a->session.ours && a->weight.of_ring.is_known)
        present |= WIRE_HAS_WEIGHT;
    send_endings(a);
    send_node_list(a, WIRE_LIST_MEMBERSHIP, present, nodes, a->core.members.count);
    free(nodes);
}

static void send_quorum(struct agent *a)
{
    send_node_list(a, WIRE_LIST_QUORUM, WIRE_HAS(WIRE_TLV_QUORATE), a->core.quorum_nodes,
                   a->core.quorum_node_count);
}

static void send_keep_active(struct agent *a)
{
    struct wire_message *m = begin(a, WIRE_SET_OPTION, WIRE_HAS(WIRE_TLV_KEEP_ACTIVE_PARTITION));

    m->u.set_option.keep_active_partition = a->config.keep_active_partition;
    agent_act_send(a, m);
}

void request_first_lists(struct agent *a)
{
    if (a->link.state != AGENT_READY || a->request.lists_sent)
        return;
    a->request.lists_sent = true;
    if (a->conversation.knows_kap)
        send_keep_active(a);
    send_config(a, WIRE_LIST_INITIAL_CONFIG);
    send_membership(a);
    if (a->core.has_quorum)
        send_quorum(a);
}

bool request_has_reported(const struct agent *a)
{
    return a->link.state == AGENT_READY && a->request.lists_sent;
}

void request_config_list(struct agent *a)
{
    if (request_has_reported(a))
        send_config(a, WIRE_LIST_CHANGED_CONFIG);
}

void request_membership_list(struct agent *a)
{
    if (request_has_reported(a))
        send_membership(a);
}

void request_quorum_list(struct agent *a)
{
    if (request_has_reported(a))
        send_quorum(a);
}

/* ---- other changes ---- */

void request_keep_active(struct agent *a)
{
    if (request_has_reported(a) && a->conversation.knows_kap)
        send_keep_active(a);
}

void request_state(struct agent *a)
{
    const struct wire_device_state state = present_state(a), *told = &a->request.told_state;
    struct wire_message *m;

    if (!request_has_reported(a) || !a->session.ours)
        return;
    send_endings(a);
    if (wire_agreement_equal(state.stored, told->stored) && state.setting_s == told->setting_s &&
        state.device_timeout_ms == told->device_timeout_ms && state.ring_change_ms == told->ring_change_ms &&
        state.heuristics_ms == told->heuristics_ms && state.promised == told->promised &&
        state.elected == told->elected && state.forced == told->forced &&
        state.stale_waits == told->stale_waits && state.stale_is_default == told->stale_is_default &&
        state.promoted == told->promoted)
        return;
    m = begin(a, WIRE_SET_OPTION, WIRE_HAS_DEVICE_STATE);
    m->u.set_option.state = a->request.told_state = state;
    agent_act_send(a, m);
}

static bool weight_equal(struct wire_weight one, struct wire_weight other)
{
    return one.is_known == other.is_known && one.value == other.value;
}

void request_weight(struct agent *a)
{
    struct wire_message *m;

    if (!request_has_reported(a) || !a->session.ours || weight_equal(a->request.told_weight, a->weight.now))
        return;
    m = begin(a, WIRE_SET_OPTION, WIRE_HAS_WEIGHT);
    m->u.set_option.weight = a->request.told_weight = a->weight.now;
    agent_act_send(a, m);
}

bool request_fields(struct agent *a, const char *line)
{
    if (!request_has_reported(a) || !a->session.ours)
        return false;
    wire_set_fields(begin(a, WIRE_SET_OPTION, 0), line);
    agent_act_send(a, &a->message);
    return true;
}

void request_heuristics(struct agent *a)
{
    struct wire_message *m;

    if (!request_has_reported(a) || a->heuristics.result == WIRE_HEURISTICS_UNDEFINED)
        return;
    m = begin(a, WIRE_HEURISTICS_CHANGE, WIRE_HAS(WIRE_TLV_HEURISTICS));
    m->u.heuristics_change.heuristics = a->heuristics.result;
    agent_act_send(a, m);
}
