/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "core/services/cpg/machine.h"

#define NOTE_SIZE 256

/* ---- shared helpers ------------------------------------------------------------------------------------ */

void cpg_list_add(struct cpg *cpg, uint32_t node_id, uint32_t pid, enum cpg_reason reason)
{
    q_require_memory(ARRAY_HAS_ROOM(cpg->list, cpg->list_count, cpg->list_capacity));
    cpg->list[cpg->list_count++] = (struct cpg_address){node_id, pid, reason};
}

void cpg_complain(struct cpg *cpg, struct log_budget *complaints, const char *format, ...)
{
    char text[NOTE_SIZE];
    va_list arguments;
    uint64_t left_out;

    if (!log_budget_take(complaints, 1, CPG_COMPLAINT_MS, cpg->now_ms, &left_out))
        return;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (left_out == 0)
        outbox_note(cpg->out, SERVICE_CPG, LOG_WARNING, "%s: ignored", text);
    else
        outbox_note(cpg->out, SERVICE_CPG, LOG_WARNING, "%s: ignored, and %" PRIu64 " others before", text,
                    left_out);
}

/* ---- connections --------------------------------------------------------------------------------------- */

static size_t find_place(const struct cpg *cpg, uint64_t id)
{
    size_t i;

    ARRAY_BISECT(i, cpg->conn_count, cpg->conns[i]->id < id);
    return i;
}

static struct cpg_conn *find_conn(const struct cpg *cpg, uint64_t id)
{
    size_t index = find_place(cpg, id);

    assert(index < cpg->conn_count && cpg->conns[index]->id == id);
    return cpg->conns[index];
}

static void on_connect(struct cpg *cpg, uint64_t id)
{
    size_t index = find_place(cpg, id);
    struct cpg_conn *conn = q_calloc(1, sizeof(*conn));

    assert(id != 0 && (index == cpg->conn_count || cpg->conns[index]->id != id));
    q_require_memory(ARRAY_INSERT(cpg->conns, cpg->conn_count, cpg->conn_capacity, index));
    conn->id = id;
    cpg->conns[index] = conn;
}

void cpg_conn_unjoin(struct cpg *cpg, struct cpg_conn *conn)
{
    TAILQ_REMOVE(&conn->group->conns, conn, in_group);
    conn->group = NULL;
    cpg->local_count--;
    if (conn->gone) {
        free(conn);
        return;
    }
    conn->state = CPG_UNJOINED;
    conn->wants_ring = false;
    conn->sent = (struct cpg_pieces){0};
}

static void on_gone(struct cpg *cpg, uint64_t id)
{
    size_t index = find_place(cpg, id);
    struct cpg_conn *conn = find_conn(cpg, id);

    ARRAY_REMOVE(cpg->conns, cpg->conn_count, index);
    cpg_iterations_free(cpg, conn);
    conn->gone = true;
    switch (conn->state) {
    case CPG_UNJOINED:
        free(conn);
        break;
    case CPG_JOINING:
    case CPG_JOINED:
        cpg_send_leave(cpg, conn, CPG_REASON_PROCESS_DOWN);
        conn->state = CPG_LEAVING;
        break;
    case CPG_LEAVING:
        break;
    }
}

/* ---- the machine --------------------------------------------------------------------------------------- */

struct cpg *cpg_new(uint32_t node_id)
{
    struct cpg *cpg = q_calloc(1, sizeof(*cpg));

    cpg->node_id = node_id;
    node_set_init(&cpg->sync.members);
    node_set_init(&cpg->sync.carried);
    return cpg;
}

static void free_group(struct cpg *cpg, struct cpg_group *group)
{
    for (struct cpg_conn *conn = TAILQ_FIRST(&group->conns), *next; conn != NULL; conn = next) {
        next = TAILQ_NEXT(conn, in_group);
        cpg_conn_unjoin(cpg, conn);
    }
    group->member_count = 0;
    cpg_group_tidy(cpg, group);
}

void cpg_free(struct cpg *cpg)
{
    struct cpg_group *group;

    if (cpg == NULL)
        return;
    while ((group = cpg_group_after(cpg, NULL)) != NULL)
        free_group(cpg, group);
    for (size_t i = 0; i < cpg->conn_count; i++) {
        cpg_iterations_free(cpg, cpg->conns[i]);
        free(cpg->conns[i]);
    }
    cpg_sync_fini(cpg);
    free(cpg->conns);
    free(cpg->nodes);
    free(cpg->list);
    free(cpg);
}

void cpg_step(struct cpg *cpg, const struct service_event *event, struct outbox *out)
{
    uint64_t conn = event->u.client.conn;

    cpg->out = out;
    cpg->now_ms = event->now_ms;
    switch (event->type) {
    case SERVICE_EV_SYNC_INIT:
        cpg_on_sync_init(cpg, event);
        break;
    case SERVICE_EV_SYNC_PROCESS:
        cpg_on_sync_process(cpg);
        break;
    case SERVICE_EV_SYNC_ACTIVATE:
        cpg_on_sync_activate(cpg);
        break;
    case SERVICE_EV_SYNC_ABORT:
        cpg_on_sync_abort(cpg);
        break;
    case SERVICE_EV_DELIVERED:
        cpg_on_delivered(cpg, event);
        break;
    case SERVICE_EV_CONNECT:
        on_connect(cpg, conn);
        break;
    case SERVICE_EV_REQUEST:
        cpg_on_request(cpg, find_conn(cpg, conn), event->u.client.bytes, event->u.client.size);
        break;
    case SERVICE_EV_GONE:
        on_gone(cpg, conn);
        break;
    case SERVICE_EV_TIME:
        break;
    }
    cpg->out = NULL;
}
