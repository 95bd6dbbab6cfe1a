/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/logic/agent/base/act.h"

#include <stdarg.h>
#include <string.h>

static struct agent_action *add_action(struct agent *a, enum agent_action_type type)
{
    struct agent_action *action = actions_add(a->out);

    action->type = type;
    action->conn = a->link.conn;
    return action;
}

void agent_act_send(struct agent *a, const struct wire_message *message)
{
    size_t offset = a->out->data.size;

    wire_encode(&a->out->data, message);
    add_action(a, AGENT_ACT_SEND)->data = actions_since(a->out, offset);
}

void agent_act_resolve(struct agent *a, uint64_t conn)
{
    struct agent_action *action = add_action(a, AGENT_ACT_RESOLVE);

    action->conn = conn;
    action->host = a->rounds.host;
}

void agent_act_connect(struct agent *a, const struct attempt *attempt)
{
    struct agent_action *action = add_action(a, AGENT_ACT_CONNECT);
    size_t offset = a->out->data.size;

    q_buf_append(&a->out->data, attempt->to.address.text, strlen(attempt->to.address.text) + 1);
    action->conn = attempt->conn;
    action->host = attempt->to.host;
    action->data = actions_since(a->out, offset);
}

void agent_act_adopt(struct agent *a)
{
    add_action(a, AGENT_ACT_ADOPT);
}

void agent_act_start_tls(struct agent *a)
{
    add_action(a, AGENT_ACT_START_TLS);
}

void agent_act_close(struct agent *a, uint64_t conn, bool clean_shutdown)
{
    struct agent_action *action = add_action(a, AGENT_ACT_CLOSE);

    action->conn = conn;
    action->clean_shutdown = clean_shutdown;
}

void agent_act_cast(struct agent *a, bool poll)
{
    struct agent_action *action = add_action(a, AGENT_ACT_CAST);

    action->cast = a->cast.vote;
    action->poll = poll;
    action->ring_id = a->cast.ring;
    action->until_ms = a->cast.until_ms;
    action->next_ring_until_ms = a->cast.next_ring_until_ms;
    action->sequence = a->cast.sequence;
}

void agent_act_heuristics(struct agent *a, enum agent_run run)
{
    struct agent_action *action = add_action(a, AGENT_ACT_HEURISTICS);

    action->run = run;
    action->sequence = a->heuristics.sequence;
}

void agent_act_store(struct agent *a)
{
    add_action(a, AGENT_ACT_STORE)->stored = &a->store.writing;
}

void agent_act_join(struct agent *a)
{
    add_action(a, AGENT_ACT_JOIN);
}

void agent_act_multicast(struct agent *a, struct span bytes)
{
    add_action(a, AGENT_ACT_MULTICAST)->data = bytes;
}

void agent_act_stop(struct agent *a)
{
    add_action(a, AGENT_ACT_STOP);
}

void agent_act_note(struct agent *a, int priority, const char *format, ...)
{
    struct agent_action *action = add_action(a, AGENT_ACT_NOTE);
    va_list arguments;

    action->priority = priority;
    va_start(arguments, format);
    action->data = actions_put_text(a->out, format, arguments);
    va_end(arguments);
}

void agent_act_condition(struct agent *a, enum condition_code code, int priority, const char *format, ...)
{
    struct agent_action *action = add_action(a, AGENT_ACT_NOTE);
    va_list arguments;

    action->condition = code;
    action->priority = priority;
    va_start(arguments, format);
    action->data = actions_put_text(a->out, format, arguments);
    va_end(arguments);
}

void agent_act_resolved(struct agent *a, enum condition_code code)
{
    agent_act_condition(a, code, LOG_DEBUG, "%s", "");
}
