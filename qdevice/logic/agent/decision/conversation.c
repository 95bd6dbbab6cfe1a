/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Interprets the arbiter's messages (docs/spec/qnet-protocol.md sections 3, 6, 11; qdevice-daemon.md section
 * 10), and so leads the handshake from step to step. An unexpected message closes the connection, but never
 * stops the device (docs/spec/defects.md, device 3).
 */
#include "qdevice/logic/agent/decision/conversation.h"

#include "common/base/printable.h"
#include "qdevice/logic/agent/base/store.h"
#include "qdevice/logic/agent/connection/link.h"
#include "qdevice/logic/agent/connection/problem.h"
#include "qdevice/logic/agent/connection/rounds.h"
#include "qdevice/logic/agent/decision/vote.h"
#include "qdevice/logic/agent/reports/claim.h"
#include "qdevice/logic/agent/reports/heuristics.h"
#include "qdevice/logic/agent/reports/presence.h"
#include "qdevice/logic/agent/reports/request.h"
#include "qdevice/logic/agent/rights/confirm_off.h"
#include "qdevice/logic/agent/rights/verdict.h"

/* ---- the handshake ---- */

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
        link_begin_init(a, false);
        vote_introduce(a);
        return;
    }
    link_begin_tls(a);
}

void conversation_on_secured(struct agent *a)
{
    if (a->link.state != AGENT_SECURING)
        return;
    link_begin_init(a, true);
    vote_introduce(a);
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
        link_drop(
            a, OBSTACLE_DUPLICATE,
            "another connection uses node id %u, or did until recently; if that is this node's previous "
            "connection, it will time out, and otherwise one of the two machines is a copy",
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

/* Begins a session. Nothing that the previous session's arbiter has said, or was told, counts any longer. */
static void become_ready(struct agent *a, const struct wire_message *message)
{
    bool knows_kap = lists_u16(message->u.init_reply.supported_options, WIRE_TLV_KEEP_ACTIVE_PARTITION);

    a->conversation = (struct conversation_part){.knows_kap = knows_kap};
    verdict_on_session_begin(a);
    presence_on_session_begin(a);
    request_on_session_begin(a);
    link_on_ready(a, message);
    agent_heuristics_on_session_begin(a);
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
     * arbiter of the group may have served the cluster in the meantime (qnetd/logic/rules/extended.c).
     */
    if (reply->group != 0 && a->request.told_state.claim == WIRE_CLAIM_SOLE_HOLDER &&
        claim_to_vote(a) != WIRE_CLAIM_SOLE_HOLDER) {
        link_drop(a, OBSTACLE_UNKNOWN, "it answered only after this node had lost the vote");
        return;
    }
    /* Without a core, this connection only reports the end of a lease: see on_core_lost() in agent.c. */
    if (!a->core.has_ring) {
        request_ended_leases(a);
        return;
    }
    become_ready(a, message);
}

/* ---- all messages ---- */

static void on_server_error(struct agent *a, const struct wire_message *message)
{
    char line[FIELDS_SIZE] = "";
    uint32_t max_nodes;

    if ((message->present & WIRE_HAS_FIELDS) != 0)
        printable_text(message->fields.data, message->fields.size, line, sizeof(line));
    max_nodes = fields_number(line, "max_nodes");
    if (max_nodes == 0) {
        link_drop(a, OBSTACLE_UNKNOWN, "it reports an error: %s",
                  wire_error_text(message->u.server_error.error));
        return;
    }
    link_drop(a, OBSTACLE_SETTINGS,
              "it allows at most %u nodes in a cluster: raise max_nodes_per_cluster on the arbiter",
              max_nodes);
    problem_note_node_limit(a, max_nodes);
}

void conversation_on_message(struct agent *a, const struct wire_message *message)
{
    bool greeting = message->type == WIRE_PREINIT_REPLY || message->type == WIRE_INIT_REPLY;

    if (!wire_has_required(message)) {
        link_drop(a, OBSTACLE_UNKNOWN, "%s lacks a required field", wire_type_name(message->type));
        return;
    }
    if (message->type == WIRE_SERVER_ERROR) {
        on_server_error(a, message);
        return;
    }
    if (!a->core.has_ring && message->type == WIRE_SET_OPTION_REPLY) {
        link_leave(a, false); /* the arbiter knows that the extended lease has ended */
        return;
    }
    if (!greeting && !request_has_reported(a) && message->type != WIRE_ECHO_REPLY) {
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
            link_on_echo_reply(a, message->seq);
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
