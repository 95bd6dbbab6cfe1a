/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks that a message is allowed in its session's state (see the table in arbiter.h), and passes it to its
 * handler. The steps before INIT are handled here: PREINIT, the TLS policy, and the check of the client's
 * certificate. See docs/spec/qnet-protocol.md sections 5.3, 6, 9, 10, and defects P3, P4, P9, P10 and P12.
 */
#include "qnetd/logic/protocol/dispatch.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/cert_names.h"
#include "common/base/hash.h"
#include "qnetd/logic/bookkeeping/applicants.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/decision/delivery.h"
#include "qnetd/logic/protocol/init.h"
#include "qnetd/logic/protocol/report.h"
#include "qnetd/logic/rules/arrival.h"
#include "qnetd/logic/rules/stale.h"

/*
 * Adds a field that tells independent arbiters apart. All arbiters with etcd send the same value, because a
 * standby does not know the ID of its group.
 */
static void identify(const struct arbiter *a, char line[FIELDS_SIZE])
{
    if (a->settings.shared)
        fields_add(line, "arbiter=shared");
    else
        fields_add(line, "arbiter=%x",
                   (uint32_t)hash_bytes(HASH_START, &a->settings.seed, sizeof(a->settings.seed)));
}

static void on_preinit(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    struct wire_bytes name = message->u.preinit.cluster_name;
    struct wire_message *reply = &a->reply;
    char line[FIELDS_SIZE] = "";

    if (session->state != SESSION_CONNECTED) {
        emit_error(a, session, WIRE_ERROR_UNEXPECTED_MESSAGE, message);
        return;
    }
    if (!wire_has_required(message)) {
        emit_error(a, session, WIRE_ERROR_MISSING_OPTION, message);
        return;
    }
    if (name.size > CLUSTER_NAME_SIZE_MAX) {
        emit_close(a, session, "a cluster name of %zu bytes (%u allowed)", name.size, CLUSTER_NAME_SIZE_MAX);
        return;
    }
    session->name = malloc(name.size > 0 ? name.size : 1);
    if (session->name == NULL) {
        emit_close(a, session, "out of memory");
        return;
    }
    if (name.size > 0)
        memcpy(session->name, name.data, name.size);
    session->name_size = name.size;
    session->state = SESSION_PREINITED;
    reply->type = WIRE_PREINIT_REPLY;
    reply->present = (message->present & WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER)) |
                     WIRE_HAS(WIRE_TLV_TLS_SUPPORTED) | WIRE_HAS(WIRE_TLV_TLS_CLIENT_CERT_REQUIRED);
    reply->seq = message->seq;
    reply->u.preinit_reply.tls_supported = a->settings.tls;
    reply->u.preinit_reply.tls_client_cert_required = a->settings.client_cert_required;
    if ((message->present & WIRE_HAS_FIELDS) != 0)
        identify(a, line);
    wire_set_fields(reply, line);
    emit_message(a, session, reply);
}

static void on_starttls(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    if (session->state == SESSION_CONNECTED) {
        emit_error(a, session, WIRE_ERROR_PREINIT_REQUIRED, message);
        return;
    }
    if (session->state == SESSION_READY || session->secured) {
        emit_error(a, session, WIRE_ERROR_UNEXPECTED_MESSAGE, message);
        return;
    }
    if (a->settings.tls == WIRE_TLS_UNSUPPORTED) {
        emit_close(a, session, "STARTTLS, but TLS is off (-s off)");
        return;
    }
    session->state = SESSION_SECURING;
    emit_start_tls(a, session);
}

void dispatch_on_tls(struct arbiter *a, struct session *session, const struct arbiter_event *event)
{
    const char *const *names = event->u.tls.names;
    size_t count = event->u.tls.name_count;
    const char *holder = count > 0 ? names[0] : "nobody";
    enum cert_names_match match;

    if (session->state != SESSION_SECURING)
        return;
    session->state = SESSION_PREINITED;
    session->secured = true;
    if (!a->settings.client_cert_required)
        return;
    match = cert_names_match(names, count, session->name, session->name_size);
    session->cert_verified = match == CERT_NAMES_EXACT;
    if (session->cert_verified) {
        session->identity = event->u.tls.cluster;
        applicants_add(a, session);
        return;
    }
    emit_close(
        a, session,
        "the client's certificate is for \"%s\", but the client says it belongs to another cluster%s", holder,
        match == CERT_NAMES_SAME
            ? ": make a certificate for totem.cluster_name exactly as it is spelled, with that name first"
            : "");
}

static void dispatch_ready(struct arbiter *a, struct session *session, const struct arbiter_event *event)
{
    const struct wire_message *message = event->u.message.message;

    switch (message->type) {
    case WIRE_ECHO_REQUEST:
        emit_echo(a, session, event->u.message.raw);
        return;
    case WIRE_SET_OPTION:
        report_on_set_option(a, session, message);
        return;
    case WIRE_NODE_LIST:
        report_on_node_list(a, session, message);
        return;
    case WIRE_ASK_FOR_VOTE:
        report_on_ask(a, session, message);
        return;
    case WIRE_VOTE_INFO_REPLY:
        delivery_on_confirmation(a, session, message->seq);
        return;
    case WIRE_HEURISTICS_CHANGE:
        report_on_heuristics(a, session, message);
        return;
    case WIRE_PREINIT:
    case WIRE_PREINIT_REPLY:
    case WIRE_STARTTLS:
    case WIRE_INIT:
    case WIRE_INIT_REPLY:
    case WIRE_SERVER_ERROR:
    case WIRE_SET_OPTION_REPLY:
    case WIRE_ECHO_REPLY:
    case WIRE_NODE_LIST_REPLY:
    case WIRE_ASK_FOR_VOTE_REPLY:
    case WIRE_VOTE_INFO:
    case WIRE_HEURISTICS_CHANGE_REPLY:
        return; /* dispatch_on_message() has handled these types */
    }
}

/*
 * Closes the session, and returns true, if its handshake is under way. Between STARTTLS and the end of the
 * handshake, plain text is refused: anyone could have sent it.
 */
static bool is_plain_text_behind_starttls(struct arbiter *a, struct session *session)
{
    if (session->state != SESSION_SECURING)
        return false;
    emit_close(a, session, "a plain-text message after STARTTLS");
    return true;
}

static void refuse_without_tls(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    if (message->type == WIRE_INIT)
        emit_session_note(a, LOG_WARNING, session,
                          "refused, because it did not start TLS, which this arbiter requires (-s req)");
    emit_error(a, session, WIRE_ERROR_TLS_REQUIRED, message);
}

void dispatch_on_message(struct arbiter *a, struct session *session, const struct arbiter_event *event)
{
    const struct wire_message *message = event->u.message.message;

    if (is_plain_text_behind_starttls(a, session))
        return;
    if (session->held != NULL) {
        emit_close(a, session, "%s before INIT was answered", wire_type_name(message->type));
        return;
    }
    if (session->member != NULL &&
        (arrival_on_message(session->member, a->now_ms) || stale_is_due(session->cluster, session->member)))
        delivery_evaluate(a, session->cluster);
    if (wire_type_is_server_only(message->type))
        emit_error(a, session, WIRE_ERROR_UNEXPECTED_MESSAGE, message);
    else if (message->type == WIRE_PREINIT)
        on_preinit(a, session, message);
    else if (message->type == WIRE_STARTTLS)
        on_starttls(a, session, message);
    else if (a->settings.tls == WIRE_TLS_REQUIRED && !session->secured)
        refuse_without_tls(a, session, message);
    else if (message->type == WIRE_INIT)
        init_on_message(a, session, message);
    else if (session->state != SESSION_READY)
        emit_error(a, session, WIRE_ERROR_INIT_REQUIRED, message);
    else if (!wire_has_required(message))
        emit_error(a, session, WIRE_ERROR_MISSING_OPTION, message);
    else
        dispatch_ready(a, session, event);
}

void dispatch_on_undecodable(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    if (is_plain_text_behind_starttls(a, session))
        return;
    if (session->member != NULL)
        session->member->heard_ms = a->now_ms;
    emit_error(a, session, WIRE_ERROR_DECODING, message);
}

void dispatch_on_skipped(struct arbiter *a, struct session *session, enum wire_error error)
{
    if (is_plain_text_behind_starttls(a, session))
        return;
    emit_error(a, session, error, NULL);
}
