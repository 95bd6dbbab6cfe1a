/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/logic/bookkeeping/emit.h"

#include <stdarg.h>
#include <string.h>

#include "qnetd/logic/grant_record.h"

static struct arbiter_action *add_action(struct arbiter *a, enum arbiter_action_type type)
{
    struct arbiter_action *action = actions_add(a->out);

    action->type = type;
    return action;
}

static void send_span(struct arbiter *a, const struct session *session, struct span span)
{
    struct arbiter_action *action = add_action(a, ARBITER_ACT_SEND);

    action->conn = session->conn;
    action->data = span;
}

void emit_message(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    size_t offset = a->out->data.size;
    struct span span;

    if (session->doomed)
        return;
    wire_encode(&a->out->data, message);
    span = actions_since(a->out, offset);
    if (span.size > a->settings.maximum_reply_size)
        emit_close(a, session, "%s does not fit into max_client_send_size", wire_type_name(message->type));
    else
        send_span(a, session, span);
}

void emit_echo(struct arbiter *a, struct session *session, struct wire_bytes request)
{
    struct span span;

    if (request.size > a->settings.maximum_reply_size) {
        emit_close(a, session, "ECHO_REPLY does not fit into max_client_send_size");
        return;
    }
    span = actions_put(a->out, request.data, request.size);
    q_buf_put_u16(&a->out->data, span.offset, WIRE_ECHO_REPLY);
    send_span(a, session, span);
}

static void send_error(struct arbiter *a, struct session *session, enum wire_error error,
                       const struct wire_message *about, const char *fields)
{
    struct wire_message *reply = &a->reply;

    reply->type = WIRE_SERVER_ERROR;
    reply->present = WIRE_HAS(WIRE_TLV_REPLY_ERROR_CODE);
    if (about != NULL && (about->present & WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER)) != 0) {
        reply->present |= WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
        reply->seq = about->seq;
    }
    reply->u.server_error.error = error;
    wire_set_fields(reply, fields);
    emit_message(a, session, reply);
}

void emit_error(struct arbiter *a, struct session *session, enum wire_error error,
                const struct wire_message *about)
{
    send_error(a, session, error, about, "");
}

void emit_node_limit(struct arbiter *a, struct session *session, enum wire_error error,
                     const struct wire_message *about)
{
    send_error(a, session, error, about, fields_of("max_nodes=%u", a->settings.nodes_per_cluster_max).line);
}

void emit_start_tls(struct arbiter *a, const struct session *session)
{
    add_action(a, ARBITER_ACT_START_TLS)->conn = session->conn;
}

static void name_cluster(struct arbiter *a, struct arbiter_action *action, const struct cluster *cluster)
{
    if (cluster == NULL)
        return;
    action->cluster_id = cluster->id;
    action->name = actions_put(a->out, cluster->name.data, cluster->name.size);
}

static struct arbiter_action *add_record(struct arbiter *a, enum arbiter_action_type type,
                                         const struct cluster *cluster, const struct grant_record *record)
{
    struct arbiter_action *action = add_action(a, type);
    size_t offset;

    name_cluster(a, action, cluster);
    offset = a->out->data.size;
    grant_record_encode(&a->out->data, record);
    action->data = actions_since(a->out, offset);
    return action;
}

void emit_persist(struct arbiter *a, const struct cluster *cluster, const struct grant_record *record)
{
    struct arbiter_action *action = add_record(a, ARBITER_ACT_PERSIST, cluster, record);

    action->generation = cluster->record.generation;
    action->is_rewrite = cluster->record.is_written;
}

void emit_save(struct arbiter *a, const struct cluster *cluster, const struct grant_record *record)
{
    add_record(a, ARBITER_ACT_SAVE, cluster, record)->generation = cluster->durable.generation;
}

void emit_forget(struct arbiter *a, const struct cluster *cluster)
{
    struct grant_record record = {
        .name = cluster->name, .incomplete = cluster->record.incomplete, .agreement = cluster->agreement};

    if (cluster->agreement.id != 0)
        record.active = cluster->granted.nodes;
    if (a->settings.shared)
        add_record(a, ARBITER_ACT_FORGET, cluster, &record);
    else
        name_cluster(a, add_action(a, ARBITER_ACT_FORGET), cluster);
}

void emit_acquire(struct arbiter *a, struct wire_bytes name)
{
    add_action(a, ARBITER_ACT_ACQUIRE)->name = actions_put(a->out, name.data, name.size);
}

__attribute__((format(printf, 7, 0))) static struct arbiter_action *
note(struct arbiter *a, int priority, enum arbiter_note_kind kind, const struct session *session,
     const struct cluster *cluster, uint32_t node_id, const char *format, va_list arguments)
{
    struct arbiter_action *action = add_action(a, ARBITER_ACT_NOTE);

    action->priority = priority;
    action->kind = kind;
    action->node_id = node_id;
    action->conn = session != NULL ? session->conn : 0;
    name_cluster(a, action, cluster);
    action->data = actions_put_text(a->out, format, arguments);
    return action;
}

void emit_session_note(struct arbiter *a, int priority, const struct session *session, const char *format,
                       ...)
{
    va_list arguments;

    va_start(arguments, format);
    note(a, priority, ARBITER_NOTE_SESSION, session, session->cluster,
         session->member ? session->member->node_id : 0, format, arguments);
    va_end(arguments);
}

void emit_cluster_note(struct arbiter *a, int priority, const struct cluster *cluster, uint32_t node_id,
                       const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    note(a, priority, ARBITER_NOTE_CLUSTER, NULL, cluster, node_id, format, arguments);
    va_end(arguments);
}

void emit_decision(struct arbiter *a, const struct cluster *cluster, const char *cause, const char *format,
                   ...)
{
    struct arbiter_action *action;
    va_list arguments;

    va_start(arguments, format);
    action = note(a, LOG_NOTICE, ARBITER_NOTE_DECISION, NULL, cluster, 0, format, arguments);
    va_end(arguments);
    action->cause = actions_put(a->out, cause, strlen(cause) + 1);
}

void emit_verdict(struct arbiter *a, struct cluster *cluster, const struct verdict *verdict)
{
    struct fields cause = fields_of("node=%u %s", cluster->waits_for, verdict->cause);

    cluster->is_grant_unlisted = verdict->winner != VERDICT_NOBODY;
    if (cluster->is_grant_unlisted) {
        emit_cluster_note(a, LOG_NOTICE, cluster, 0, "%s", verdict->reason);
        return;
    }
    if (!cluster->waits_for_data) /* otherwise the verdict names the current nodes already */
        cluster_add_current(cluster, cause.line);
    emit_decision(a, cluster, cause.line, "%s", verdict->reason);
}

void emit_grant(struct arbiter *a, struct cluster *cluster)
{
    struct arbiter_action *action;

    if (!cluster->is_grant_unlisted)
        return;
    cluster->is_grant_unlisted = false;
    action = add_action(a, ARBITER_ACT_NOTE);
    action->priority = LOG_DEBUG; /* emit_verdict() has logged the same words */
    action->kind = ARBITER_NOTE_DECISION;
    name_cluster(a, action, cluster);
    action->cause = actions_put(a->out, cluster->verdict.cause, strlen(cluster->verdict.cause) + 1);
    action->data = actions_put(a->out, cluster->verdict.reason, strlen(cluster->verdict.reason) + 1);
    action->data.size--; /* as with actions_put_text(), the terminator does not count */
}

void emit_close(struct arbiter *a, struct session *session, const char *format, ...)
{
    struct arbiter_action *action;
    va_list arguments;

    if (session->doomed)
        return;
    session->doomed = true;
    session->next_doomed = a->doomed;
    a->doomed = session;
    action = add_action(a, ARBITER_ACT_CLOSE);
    action->conn = session->conn;
    action->priority = LOG_WARNING;
    action->node_id = session->member != NULL ? session->member->node_id : 0;
    action->heard_ms = session->member != NULL ? session->member->heard_ms : 0;
    name_cluster(a, action, session->cluster);
    va_start(arguments, format);
    action->data = actions_put_text(a->out, format, arguments);
    va_end(arguments);
}
