/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds the messages to the arbiter, and interprets its answers (docs/spec/qnet-protocol.md sections 3, 6,
 * 11; qdevice-daemon.md section 10). An unexpected message closes the connection, but never stops the device
 * (docs/spec/defects.md, device 3).
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "qdevice/logic/agent/agent_machine.h"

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

/* ---- PREINIT and INIT ---- */

static struct wire_device_state present_state(const struct agent *a)
{
    bool owes_report = a->heuristics.is_running || !a->request.lists_sent;

    return (struct wire_device_state){.stored = a->store.on_disk.agreement,
                                      .setting_s = a->config.without_arbiter_s,
                                      .device_timeout_ms = a->config.timing.device_timeout_ms,
                                      .ring_change_ms = a->config.timing.ring_change_ms,
                                      .heuristics_ms = owes_report ? a->config.heuristics_ms : 0,
                                      .promised = store_has_promise(a),
                                      .elected = a->election.is_elected,
                                      .forced = a->confirm_off.is_forced,
                                      .stale_waits = a->config.stale_waits,
                                      .promoted = a->weight.is_promoted};
}

void conversation_preinit(struct agent *a)
{
    struct wire_message *m = begin(a, WIRE_PREINIT, WIRE_HAS(WIRE_TLV_CLUSTER_NAME));

    if (claim_can_wait(a))
        m->present |= WIRE_HAS_CAN_WAIT;
    m->u.preinit.cluster_name =
        (struct wire_bytes){(const uint8_t *)a->cluster_name, strlen(a->cluster_name)};
    agent_act_send(a, m);
}

void conversation_init(struct agent *a)
{
    link_begin_step(a, AGENT_INIT);
    vote_introduce(a);
}

void conversation_send_init(struct agent *a)
{
    struct wire_message *m;

    a->request.init_sent_ms = a->now_ms;
    m = begin(a, WIRE_INIT,
              WIRE_HAS(WIRE_TLV_SUPPORTED_MESSAGES) | WIRE_HAS(WIRE_TLV_SUPPORTED_OPTIONS) |
                  WIRE_HAS(WIRE_TLV_NODE_ID) | WIRE_HAS(WIRE_TLV_DECISION_ALGORITHM) |
                  WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL) | WIRE_HAS(WIRE_TLV_TIE_BREAKER) |
                  WIRE_HAS(WIRE_TLV_RING_ID) | WIRE_HAS_LEASE | WIRE_HAS_INSTANCE | WIRE_HAS_DEVICE_STATE);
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

static void on_preinit_reply(struct agent *a, const struct wire_message *message)
{
    enum wire_tls_supported offered = message->u.preinit_reply.tls_supported;

    if (a->link.state != AGENT_PREINIT || message->seq != a->request.seq) {
        link_drop(a, OBSTACLE_UNKNOWN, "unexpected PREINIT_REPLY");
        return;
    }
    if (a->config.tls == DEVICE_TLS_REQUIRED && offered == WIRE_TLS_UNSUPPORTED) {
        link_drop(a, OBSTACLE_TLS_OFF_THERE,
                  "it does not offer TLS, but quorum.device.net.tls is required: start it with TLS");
        return;
    }
    /*
     * Refuse a downgrade: an attacker on the path could offer no TLS, and then grant every partition the
     * vote.
     */
    if (a->config.tls == DEVICE_TLS_ON && offered == WIRE_TLS_UNSUPPORTED && a->link.has_certificate) {
        link_drop(a, OBSTACLE_TLS_OFF_THERE,
                  "it offers no TLS, but this node has a certificate: start it with TLS, or set "
                  "quorum.device.net.tls: off, which lets anyone on the path forge votes");
        return;
    }
    if (a->config.tls == DEVICE_TLS_OFF && offered == WIRE_TLS_REQUIRED) {
        link_drop(a, OBSTACLE_TLS_OFF_HERE,
                  "it requires TLS, but quorum.device.net.tls is off: set that to on or required");
        return;
    }
    if (a->config.tls == DEVICE_TLS_OFF || offered == WIRE_TLS_UNSUPPORTED) {
        conversation_init(a);
        return;
    }
    link_begin_step(a, AGENT_SECURING);
    agent_act_send(a, begin(a, WIRE_STARTTLS, 0));
    agent_act_start_tls(a);
}

static bool lists_u16(struct wire_bytes list, uint16_t wanted)
{
    for (size_t i = 0; i + 1 < list.size; i += 2)
        if ((list.data[i] << 8 | list.data[i + 1]) == wanted)
            return true;
    return false;
}

static void on_init_refused(struct agent *a, enum wire_error error)
{
    switch (error) {
    case WIRE_ERROR_DUPLICATE_NODE_ID:
        link_drop(a, OBSTACLE_DUPLICATE,
                  "another connection uses node id %u; if that is this node's previous connection, it will "
                  "time out",
                  a->config.node_id);
        return;
    case WIRE_ERROR_TIE_BREAKER_DIFFERS:
        link_drop(a, OBSTACLE_SETTINGS,
                  "other nodes use a different tie-breaker: set quorum.device.net.tie_breaker to the same "
                  "value on all nodes");
        return;
    case WIRE_ERROR_ALGORITHM_DIFFERS:
        link_drop(a, OBSTACLE_SETTINGS,
                  "other nodes use a different algorithm: set quorum.device.net.algorithm to the same "
                  "value on all nodes");
        return;
    case WIRE_ERROR_NAME_TAKEN:
        rounds_note_refused_certificate(a);
        link_drop(a, OBSTACLE_SETTINGS,
                  "it serves another cluster of this name, whose certificates have another identity: "
                  "rename one of them (totem.cluster_name) and enrol its nodes again; if they are the "
                  "same cluster, see the arbiter's log");
        return;
    case WIRE_ERROR_NONE:
    case WIRE_ERROR_UNSUPPORTED_NEEDED_MESSAGE:
    case WIRE_ERROR_UNSUPPORTED_NEEDED_OPTION:
    case WIRE_ERROR_TLS_REQUIRED:
    case WIRE_ERROR_UNSUPPORTED_MESSAGE:
    case WIRE_ERROR_MESSAGE_TOO_LONG:
    case WIRE_ERROR_PREINIT_REQUIRED:
    case WIRE_ERROR_MISSING_OPTION:
    case WIRE_ERROR_UNEXPECTED_MESSAGE:
    case WIRE_ERROR_DECODING:
    case WIRE_ERROR_INTERNAL:
    case WIRE_ERROR_INIT_REQUIRED:
    case WIRE_ERROR_UNSUPPORTED_ALGORITHM:
    case WIRE_ERROR_INVALID_HEARTBEAT_INTERVAL:
    case WIRE_ERROR_UNSUPPORTED_BY_ALGORITHM:
    case WIRE_ERROR_INVALID_CONFIG_LIST:
    case WIRE_ERROR_INVALID_MEMBERSHIP_LIST:
        break;
    }
    link_drop(a, OBSTACLE_SETTINGS, "it refuses this node: %s", wire_error_text(error));
}

/* Renews the leases, because the arbiter has answered a request that was sent at sent_ms. */
static void heard(struct agent *a, uint64_t sent_ms)
{
    uint64_t until = sent_ms + a->session.lease_ms;

    if (until > a->session.heard_until_ms)
        a->session.heard_until_ms = until;
    link_on_round_trip(a, a->now_ms - sent_ms);
    extended_on_answer(a);
}

void conversation_echo(struct agent *a)
{
    struct wire_message *m = &a->message;

    if (a->session.echo_count < ECHOES_MAX) {
        a->session.echoes[a->session.echo_count++] = (struct echo){++a->session.echo_seq, a->now_ms};
        m->type = WIRE_ECHO_REQUEST;
        m->present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
        m->seq = a->session.echo_seq;
        agent_act_send(a, m);
    }
    a->session.echo_due_ms = a->now_ms + a->config.timing.echo_ms;
}

static void become_ready(struct agent *a, const struct wire_message *message)
{
    const struct wire_init_reply *reply = &message->u.init_reply;
    const char *how = a->link.secured ? " over TLS" : " in plain text";

    link_on_ready(a);
    a->session.number++;
    a->session.connected_ms = a->now_ms;
    a->session.answered_ms = 0;
    a->session.ours = (message->present & WIRE_HAS_LEASE) != 0;
    a->session.group = reply->group;
    a->conversation.knows_kap = lists_u16(reply->supported_options, WIRE_TLV_KEEP_ACTIVE_PARTITION);
    a->request.lists_sent = false;
    verdict_on_session_begin(a);
    a->presence.seen[0] = '\0';
    a->presence.about_host_sent = false;
    a->conversation.available_s = 0;
    a->request.told_weight = (struct wire_weight){0};
    a->conversation.weights.count = 0;
    a->request.told_ended.count = 0;
    a->session.echo_count = 0;
    a->session.echo_seq = 0;
    a->session.heard_until_ms = 0;
    a->session.lease_ms = a->request.stated.lease_ms;
    if (a->session.ours && reply->lease.lease_ms < a->session.lease_ms)
        a->session.lease_ms = reply->lease.lease_ms;
    heard(a, a->request.init_sent_ms);
    if (!a->session.ours)
        extended_limit(a, 0, "this arbiter does not honour leases");
    agent_act_note(a, LOG_NOTICE, "arbiter %s: connected%s%s", a->hosts[a->rounds.host], how,
                   a->session.ours ? "; it honours leases" : "");
    conversation_echo(a);
}

static void on_init_reply(struct agent *a, const struct wire_message *message)
{
    const struct wire_init_reply *reply = &message->u.init_reply;

    if (a->link.state != AGENT_INIT || a->vote.init_pending || message->seq != a->request.seq) {
        link_drop(a, OBSTACLE_UNKNOWN, "unexpected INIT_REPLY");
        return;
    }
    if (reply->error != WIRE_ERROR_NONE) {
        on_init_refused(a, reply->error);
        return;
    }
    if (!lists_u16(reply->supported_algorithms, (uint16_t)a->config.algorithm)) {
        link_drop(a, OBSTACLE_SETTINGS, "it does not support the algorithm %s",
                  wire_algorithm_name(a->config.algorithm));
        return;
    }
    if (a->config.heuristics_active && !lists_u16(reply->supported_options, WIRE_TLV_HEURISTICS)) {
        link_drop(a, OBSTACLE_SETTINGS,
                  "it does not support heuristics: switch them off or use a newer arbiter");
        return;
    }
    if (vote_is_foreign(a, reply->group)) {
        link_drop(a, OBSTACLE_SETTINGS,
                  "it does not share its records with the arbiter that granted the vote: check that all "
                  "arbiters use the same etcd cluster and etcd_prefix");
        return;
    }
    /*
     * Reconnect if INIT claimed that this node is casting the vote, and that is no longer true. Another
     * arbiter of the group may have served the cluster in the meantime (qnetd/logic/extended.c).
     */
    if (reply->group != 0 && a->request.told_state.claim == WIRE_CLAIM_SOLE_HOLDER &&
        claim_to_vote(a) != WIRE_CLAIM_SOLE_HOLDER) {
        link_drop(a, OBSTACLE_UNKNOWN, "it answered only after this node had lost the vote");
        return;
    }
    /* Without a core, this connection only reports the end of a lease: see on_core_lost() in agent.c. */
    if (!a->core.has_ring) {
        begin(a, WIRE_SET_OPTION, WIRE_HAS_ENDED)->u.set_option.ended = a->store.wanted.ended;
        agent_act_send(a, &a->message);
        return;
    }
    become_ready(a, message);
    if (!a->config.heuristics_active) {
        conversation_first_lists(a);
        return;
    }
    if (a->heuristics.is_running) /* the heuristics already run for a new ring, and that result will do */
        return;
    /* Report the previous heuristics result, because the running lease could end during a new run. */
    if (verdict_resumes(a) && a->heuristics.result != WIRE_HEURISTICS_UNDEFINED) {
        conversation_first_lists(a);
        return;
    }
    a->heuristics.is_running = true;
    a->heuristics.sequence++;
    agent_act_heuristics(a, AGENT_RUN_CONNECT, 0);
}

/* ---- lists ---- */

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
    if (a->heuristics.result != WIRE_HEURISTICS_UNDEFINED)
        present |= WIRE_HAS(WIRE_TLV_HEURISTICS);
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

void conversation_first_lists(struct agent *a)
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

static bool talks(const struct agent *a)
{
    return a->link.state == AGENT_READY && a->request.lists_sent;
}

void conversation_config_list(struct agent *a)
{
    if (talks(a))
        send_config(a, WIRE_LIST_CHANGED_CONFIG);
}

void conversation_membership_list(struct agent *a)
{
    if (talks(a))
        send_membership(a);
}

void conversation_quorum_list(struct agent *a)
{
    if (talks(a))
        send_quorum(a);
}

void conversation_keep_active(struct agent *a)
{
    if (talks(a) && a->conversation.knows_kap)
        send_keep_active(a);
}

void conversation_state(struct agent *a)
{
    const struct wire_device_state state = present_state(a), *told = &a->request.told_state;
    struct wire_message *m;

    if (!talks(a) || !a->session.ours)
        return;
    send_endings(a);
    if (wire_agreement_equal(state.stored, told->stored) && state.setting_s == told->setting_s &&
        state.device_timeout_ms == told->device_timeout_ms && state.ring_change_ms == told->ring_change_ms &&
        state.heuristics_ms == told->heuristics_ms && state.promised == told->promised &&
        state.elected == told->elected && state.forced == told->forced &&
        state.stale_waits == told->stale_waits && state.promoted == told->promoted)
        return;
    m = begin(a, WIRE_SET_OPTION, WIRE_HAS_DEVICE_STATE);
    m->u.set_option.state = a->request.told_state = state;
    agent_act_send(a, m);
}

void conversation_weight(struct agent *a)
{
    struct wire_message *m;

    if (!talks(a) || !a->session.ours || weight_equal(a->request.told_weight, a->weight.now))
        return;
    m = begin(a, WIRE_SET_OPTION, WIRE_HAS_WEIGHT);
    m->u.set_option.weight = a->request.told_weight = a->weight.now;
    agent_act_send(a, m);
}

bool conversation_fields(struct agent *a, const char *line)
{
    if (!talks(a) || !a->session.ours)
        return false;
    wire_set_fields(begin(a, WIRE_SET_OPTION, 0), line);
    agent_act_send(a, &a->message);
    return true;
}

void conversation_heuristics(struct agent *a)
{
    struct wire_message *m;

    if (!talks(a) || a->heuristics.result == WIRE_HEURISTICS_UNDEFINED)
        return;
    m = begin(a, WIRE_HEURISTICS_CHANGE, WIRE_HAS(WIRE_TLV_HEURISTICS));
    m->u.heuristics_change.heuristics = a->heuristics.result;
    agent_act_send(a, m);
}

/* ---- answers ---- */

static void on_echo_reply(struct agent *a, uint32_t seq)
{
    uint32_t kept = 0;

    if (seq > a->session.echo_seq)
        return; /* we never sent this echo, so do not let it discard the pending ones */
    for (uint32_t i = 0; i < a->session.echo_count; i++) {
        if (a->session.echoes[i].seq == seq) {
            heard(a, a->session.echoes[i].sent_ms);
            a->session.answered_ms = a->now_ms;
        }
        if (a->session.echoes[i].seq > seq)
            a->session.echoes[kept++] = a->session.echoes[i];
    }
    a->session.echo_count = kept;
    link_on_answer(a);
}

void conversation_on_message(struct agent *a, const struct wire_message *message)
{
    bool greeting = message->type == WIRE_PREINIT_REPLY || message->type == WIRE_INIT_REPLY;

    if (!wire_has_required(message)) {
        link_drop(a, OBSTACLE_UNKNOWN, "%s lacks a required field", wire_type_name(message->type));
        return;
    }
    if (message->type == WIRE_SERVER_ERROR) {
        link_drop(a, OBSTACLE_UNKNOWN, "it reports an error: %s",
                  wire_error_text(message->u.server_error.error));
        return;
    }
    if (!a->core.has_ring && message->type == WIRE_SET_OPTION_REPLY) {
        link_leave(a, false); /* the arbiter knows that the extended lease has ended */
        return;
    }
    if (!greeting && !talks(a) && message->type != WIRE_ECHO_REPLY) {
        link_drop(a, OBSTACLE_UNKNOWN, "unexpected %s", wire_type_name(message->type));
        return;
    }
    switch (message->type) {
    case WIRE_PREINIT_REPLY:
        on_preinit_reply(a, message);
        return;
    case WIRE_INIT_REPLY:
        on_init_reply(a, message);
        return;
    case WIRE_ECHO_REPLY:
        if (a->link.state == AGENT_READY)
            on_echo_reply(a, message->seq);
        else
            link_drop(a, OBSTACLE_UNKNOWN, "unexpected ECHO_REPLY");
        return;
    case WIRE_VOTE_INFO:
    case WIRE_NODE_LIST_REPLY:
    case WIRE_ASK_FOR_VOTE_REPLY:
    case WIRE_HEURISTICS_CHANGE_REPLY:
        vote_on_message(a, message);
        return;
    case WIRE_SET_OPTION_REPLY:
        if ((message->present & WIRE_HAS_WEIGHTS) != 0)
            a->conversation.weights = message->u.set_option.weights;
        if ((message->present & WIRE_HAS_FIELDS) != 0)
            presence_on_fields(a, message->fields);
        if ((message->present & WIRE_HAS_AGREEMENT) != 0)
            store_on_agreement(a, message->u.set_option.agreement);
        if ((message->present & WIRE_HAS_EXTENDED) != 0)
            a->conversation.available_s = message->u.set_option.extended.seconds;
        confirm_off_on_reply(a, message);
        return;
    case WIRE_PREINIT:
    case WIRE_STARTTLS:
    case WIRE_INIT:
    case WIRE_SERVER_ERROR:
    case WIRE_SET_OPTION:
    case WIRE_ECHO_REQUEST:
    case WIRE_NODE_LIST:
    case WIRE_ASK_FOR_VOTE:
    case WIRE_VOTE_INFO_REPLY:
    case WIRE_HEURISTICS_CHANGE:
        link_drop(a, OBSTACLE_UNKNOWN, "unexpected %s", wire_type_name(message->type));
        return;
    }
}

void conversation_on_unreadable(struct agent *a)
{
    link_drop(a, OBSTACLE_PORT, "it sent a message that cannot be read");
}
