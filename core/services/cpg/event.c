/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/services/cpg/machine.h"
#include "core/services/ipc_wire.h"

#include <string.h>

/* The IDs and layouts of libcpg's events (docs/spec/corosync-ipc.md sections 4 and 6.6 to 6.8). */
#define EVENT_CHANGE 4
#define EVENT_MCAST 5
#define EVENT_RING 13
#define EVENT_FRAGMENT 17

#define EVENT_GROUP 24 /* the offset of the group's name, in all events except EVENT_RING */

#define CHANGE_MEMBERS 160
#define CHANGE_JOINED 168
#define CHANGE_LEFT 176
#define CHANGE_SIZE 184
#define ADDRESS_SIZE 24
#define ADDRESS_PID 8
#define ADDRESS_REASON 16

#define MCAST_LENGTH 160
#define MCAST_NODE 168
#define MCAST_PID 176
#define MCAST_SIZE 184

#define FRAGMENT_WHOLE 160
#define FRAGMENT_LENGTH 168
#define FRAGMENT_NODE 176
#define FRAGMENT_PID 184
#define FRAGMENT_TYPE 192
#define FRAGMENT_SIZE 200

#define RING_ID 24
#define RING_COUNT 40
#define RING_NODES 44 /* the list starts inside the padding of the fixed part */
#define RING_SIZE 48

/* Upstream's libcpg has room for this many entries in each list, and does not check for more. */
#define LIST_MAX 128

static size_t at_most(size_t count)
{
    return count < LIST_MAX ? count : LIST_MAX;
}

static bool listens(const struct cpg_conn *conn)
{
    return !conn->gone && !conn->silent && (conn->state == CPG_JOINED || conn->state == CPG_LEAVING);
}

/*
 * Returns the next connection after `conn` that receives the group's events and joined before `sequence`.
 * Pass NULL to get the first.
 */
static const struct cpg_conn *next_listener(const struct cpg_group *group, const struct cpg_conn *conn,
                                            uint64_t sequence)
{
    conn = conn == NULL ? TAILQ_FIRST(&group->conns) : TAILQ_NEXT(conn, in_group);
    while (conn != NULL && !(listens(conn) && conn->joined_at < sequence))
        conn = TAILQ_NEXT(conn, in_group);
    return conn;
}

/* Repeats the newest event for the listeners after `first`. */
static void repeat(struct cpg *cpg, const struct cpg_group *group, const struct cpg_conn *first,
                   uint64_t sequence)
{
    for (const struct cpg_conn *conn = next_listener(group, first, sequence); conn != NULL;
         conn = next_listener(group, conn, sequence))
        outbox_repeat(cpg->out, conn->id);
}

/*
 * Starts an event of `size` bytes, and returns its first `head_size` bytes. The caller adds any rest as the
 * body.
 */
static uint8_t *begin(struct cpg *cpg, uint64_t conn, int32_t id, size_t head_size, size_t size)
{
    uint8_t *head = outbox_to_client(cpg->out, OUTBOX_EVENT, conn, id, head_size, CS_ERROR_OK);

    ipc_put_answer(head, id, size, CS_ERROR_OK);
    return head;
}

/* ---- the ring ------------------------------------------------------------------------------------------ */

static void tell_ring(struct cpg *cpg, uint64_t conn)
{
    size_t count = at_most(cpg->node_count), size = RING_SIZE + 4 * count;
    uint8_t *head = begin(cpg, conn, EVENT_RING, size, size);

    ipc_put_ring_id(head, RING_ID, cpg->ring_id);
    ipc_put_u32(head, RING_COUNT, (uint32_t)count);
    for (size_t i = 0; i < count; i++)
        ipc_put_u32(head, RING_NODES + 4 * i, cpg->nodes[i].id);
}

void cpg_tell_ring(struct cpg *cpg)
{
    bool told = false;

    for (size_t i = 0; i < cpg->conn_count; i++) {
        if (cpg->conns[i]->silent)
            continue;
        if (told)
            outbox_repeat(cpg->out, cpg->conns[i]->id);
        else
            tell_ring(cpg, cpg->conns[i]->id);
        told = true;
    }
}

/* ---- changes of a group -------------------------------------------------------------------------------- */

static void put_address(uint8_t *bytes, uint32_t node_id, uint32_t pid, enum cpg_reason reason)
{
    ipc_put_u32(bytes, 0, node_id);
    ipc_put_u32(bytes, ADDRESS_PID, pid);
    ipc_put_u32(bytes, ADDRESS_REASON, (uint32_t)reason);
}

static void tell_part(struct cpg *cpg, const struct cpg_group *group, bool joined, size_t start, size_t count)
{
    const struct cpg_conn *first = next_listener(group, NULL, UINT64_MAX);
    size_t member_count = at_most(group->member_count);
    size_t size = CHANGE_SIZE + (member_count + count) * ADDRESS_SIZE;
    uint8_t *head;
    uint8_t *address;

    if (first == NULL)
        return;
    head = begin(cpg, first->id, EVENT_CHANGE, size, size);
    memcpy(head + EVENT_GROUP, group->name, CPG_NAME_SIZE);
    ipc_put_u32(head, CHANGE_MEMBERS, (uint32_t)member_count);
    ipc_put_u32(head, joined ? CHANGE_JOINED : CHANGE_LEFT, (uint32_t)count);
    address = head + CHANGE_SIZE;
    for (size_t i = 0; i < member_count; i++, address += ADDRESS_SIZE)
        put_address(address, group->members[i].node_id, group->members[i].pid, (enum cpg_reason)0);
    for (size_t i = start; i < start + count; i++, address += ADDRESS_SIZE)
        put_address(address, cpg->list[i].node_id, cpg->list[i].pid, cpg->list[i].reason);
    repeat(cpg, group, first, UINT64_MAX);
}

void cpg_tell_change(struct cpg *cpg, struct cpg_group *group, bool joined)
{
    if (cpg->list_count == 0)
        return;
    for (size_t start = 0; start < cpg->list_count; start += LIST_MAX)
        tell_part(cpg, group, joined, start, at_most(cpg->list_count - start));
    cpg->list_count = 0;
    for (struct cpg_conn *conn = TAILQ_FIRST(&group->conns); conn != NULL;
         conn = TAILQ_NEXT(conn, in_group)) {
        conn->interrupted = true;
        if (!conn->wants_ring || !listens(conn))
            continue;
        conn->wants_ring = false;
        tell_ring(cpg, conn->id);
    }
}

/* ---- messages ------------------------------------------------------------------------------------------ */

void cpg_tell_mcast(struct cpg *cpg, const struct cpg_group *group, uint32_t sender,
                    const struct cpg_message *message)
{
    const struct cpg_conn *first = next_listener(group, NULL, UINT64_MAX);
    uint8_t *head;

    if (first == NULL)
        return;
    head = begin(cpg, first->id, EVENT_MCAST, MCAST_SIZE, MCAST_SIZE + (size_t)message->data_size);
    memcpy(head + EVENT_GROUP, group->name, CPG_NAME_SIZE);
    ipc_put_u32(head, MCAST_LENGTH, message->data_size);
    ipc_put_u32(head, MCAST_NODE, sender);
    ipc_put_u32(head, MCAST_PID, message->pid);
    outbox_body(cpg->out, message->data, message->data_size);
    repeat(cpg, group, first, UINT64_MAX);
}

void cpg_tell_fragment(struct cpg *cpg, const struct cpg_group *group, uint32_t sender,
                       const struct cpg_message *message, uint64_t first_at)
{
    const struct cpg_conn *first = next_listener(group, NULL, first_at);
    uint8_t *head;

    if (first == NULL)
        return;
    head = begin(cpg, first->id, EVENT_FRAGMENT, FRAGMENT_SIZE, FRAGMENT_SIZE + (size_t)message->data_size);
    memcpy(head + EVENT_GROUP, group->name, CPG_NAME_SIZE);
    ipc_put_u32(head, FRAGMENT_WHOLE, message->whole_size);
    ipc_put_u32(head, FRAGMENT_LENGTH, message->data_size);
    ipc_put_u32(head, FRAGMENT_NODE, sender);
    ipc_put_u32(head, FRAGMENT_PID, message->pid);
    ipc_put_u32(head, FRAGMENT_TYPE, (uint32_t)message->fragment);
    outbox_body(cpg->out, message->data, message->data_size);
    repeat(cpg, group, first, first_at);
}
