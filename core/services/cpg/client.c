/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "common/base/array.h"
#include "core/services/cpg/machine.h"
#include "core/services/ipc_wire.h"

/* The IDs of libcpg's requests (docs/spec/corosync-ipc.md sections 3, 4 and 6). */
enum request_id {
    REQUEST_JOIN = 0,
    REQUEST_LEAVE = 1,
    REQUEST_MCAST = 2,
    REQUEST_MEMBERSHIP = 3,
    REQUEST_LOCAL = 4,
    REQUEST_ITERATION_START = 5,
    REQUEST_ITERATION_NEXT = 6,
    REQUEST_ITERATION_FINISH = 7,
    REQUEST_FINALIZE = 8,
    REQUEST_BUFFER_ALLOC = 9,
    REQUEST_BUFFER_FREE = 10,
    REQUEST_BUFFER_SEND = 11,
    REQUEST_FRAGMENT = 12
};

/* For each request: the ID of its answer, and its minimum size. */
static const struct {
    int32_t answer_id;
    size_t size;
} requests[] = {
    [REQUEST_JOIN] = {0, 164},
    [REQUEST_LEAVE] = {1, IPC_REQUEST_SIZE},
    [REQUEST_MCAST] = {0, 40},
    [REQUEST_MEMBERSHIP] = {3, 152},
    [REQUEST_LOCAL] = {7, IPC_REQUEST_SIZE},
    [REQUEST_ITERATION_START] = {9, 156},
    [REQUEST_ITERATION_NEXT] = {10, 24},
    [REQUEST_ITERATION_FINISH] = {11, 24},
    [REQUEST_FINALIZE] = {12, IPC_REQUEST_SIZE},
    [REQUEST_BUFFER_ALLOC] = {0, 152},
    [REQUEST_BUFFER_FREE] = {0, IPC_REQUEST_SIZE},
    [REQUEST_BUFFER_SEND] = {2, IPC_REQUEST_SIZE},
    [REQUEST_FRAGMENT] = {18, 56},
};

#define REQUEST_COUNT (ARRAY_COUNT(requests))

#define GROUP 16 /* the offset of the group's name in JOIN and MEMBERSHIP */
#define HANDLE 16
#define JOIN_PID 152
#define JOIN_FLAGS 160
#define JOIN_WANTS_RING 1
#define MCAST_LENGTH 32
#define MCAST_DATA 40
#define FRAGMENT_WHOLE 32
#define FRAGMENT_LENGTH 40
#define FRAGMENT_TYPE 48
#define FRAGMENT_DATA 56
#define BUFFER_PATH 24
#define BUFFER_PATH_SIZE 128

#define MEMBERSHIP_SIZE 9248
#define MEMBERSHIP_COUNT 24
#define MEMBERSHIP_LIST 32
#define MEMBERSHIP_ROOM 384
#define ADDRESS_SIZE 24
#define ADDRESS_PID 8
#define LOCAL_SIZE 32
#define LOCAL_NODE 24

/* Upstream's libcpg has room for only this many members (docs/spec/corosync-ipc.md section 2.5). */
#define GROUP_MEMBERS_MAX 128

static void answer(struct cpg *cpg, const struct cpg_conn *conn, enum request_id id, enum cs_error error)
{
    outbox_answer(cpg->out, conn->id, requests[id].answer_id, error);
}

/* ---- joining and leaving ------------------------------------------------------------------------------- */

static enum cs_error may_join(const struct cpg *cpg, const struct cpg_conn *conn, struct cpg_name name,
                              uint32_t pid)
{
    const struct cpg_group *group = cpg_group_find(cpg, name);
    const struct cpg_conn *other = group == NULL ? NULL : cpg_group_conn(group, pid);

    if (conn->state == CPG_LEAVING)
        return CS_ERROR_BUSY;
    if (conn->state != CPG_UNJOINED || (other != NULL && other->state != CPG_LEAVING))
        return CS_ERROR_EXIST;
    if (other != NULL || (group != NULL && cpg_member_find(group, cpg->node_id, pid) != NULL))
        return CS_ERROR_TRY_AGAIN;
    if (cpg->local_count >= CPG_LOCAL_MEMBERS_MAX ||
        (group != NULL && group->member_count >= GROUP_MEMBERS_MAX))
        return CS_ERROR_NO_RESOURCES;
    return CS_ERROR_OK;
}

static void send_process(struct cpg *cpg, const struct cpg_conn *conn, enum cpg_message_type type,
                         enum cpg_reason reason)
{
    outbox_add(cpg->out, OUTBOX_MULTICAST);
    cpg_put_process(outbox_head(cpg->out, CPG_PROCESS_SIZE), type, cpg_group_name(conn->group), conn->pid,
                    reason);
}

void cpg_send_leave(struct cpg *cpg, const struct cpg_conn *conn, enum cpg_reason reason)
{
    send_process(cpg, conn, CPG_LEAVE, reason);
}

static enum cs_error join(struct cpg *cpg, struct cpg_conn *conn, const uint8_t *bytes)
{
    uint32_t pid = ipc_get_u32(bytes, JOIN_PID);
    struct cpg_group *group;
    struct cpg_name name;
    enum cs_error error;

    if (!cpg_get_name(bytes + GROUP, TOTEM_ORDER_OURS, &name))
        return CS_ERROR_NAME_TOO_LONG;
    error = may_join(cpg, conn, name, pid);
    if (error != CS_ERROR_OK)
        return error;
    group = cpg_group_get(cpg, name);
    if (group == NULL)
        return CS_ERROR_NO_MEMORY;
    conn->state = CPG_JOINING;
    conn->pid = pid;
    conn->wants_ring = (ipc_get_u32(bytes, JOIN_FLAGS) & JOIN_WANTS_RING) != 0;
    conn->group = group;
    TAILQ_INSERT_TAIL(&group->conns, conn, in_group);
    cpg->local_count++;
    send_process(cpg, conn, CPG_JOIN, CPG_REASON_JOIN);
    return CS_ERROR_OK;
}

static enum cs_error leave(struct cpg *cpg, struct cpg_conn *conn)
{
    if (conn->state == CPG_JOINING)
        return CS_ERROR_BUSY;
    if (conn->state != CPG_JOINED)
        return CS_ERROR_NOT_EXIST;
    conn->state = CPG_LEAVING;
    cpg_send_leave(cpg, conn, CPG_REASON_LEAVE);
    return CS_ERROR_OK;
}

/* ---- messages ------------------------------------------------------------------------------------------ */

static bool may_send(const struct cpg_conn *conn)
{
    return conn->state == CPG_JOINING || conn->state == CPG_JOINED;
}

static struct cpg_source source_of(const struct cpg *cpg, const struct cpg_conn *conn)
{
    return (struct cpg_source){cpg_group_name(conn->group), cpg->node_id, conn->pid, conn->id};
}

static void mcast(struct cpg *cpg, const struct cpg_conn *conn, const uint8_t *bytes, size_t size)
{
    uint32_t length = ipc_get_u32(bytes, MCAST_LENGTH);
    struct cpg_source source;

    if (length > size - MCAST_DATA || length > CPG_PAYLOAD_MAX) {
        cpg_complain(cpg, &cpg->clients, "message from a client with a wrong length");
        return;
    }
    if (!may_send(conn)) {
        cpg_complain(cpg, &cpg->clients, "message from a client that is in no group");
        return;
    }
    source = source_of(cpg, conn);
    outbox_add(cpg->out, OUTBOX_MULTICAST);
    cpg_put_mcast(outbox_head(cpg->out, CPG_MCAST_SIZE), &source, length);
    outbox_body(cpg->out, bytes + MCAST_DATA, length);
}

static enum cs_error fragment(struct cpg *cpg, struct cpg_conn *conn, const uint8_t *bytes, size_t size)
{
    uint32_t whole = ipc_get_u32(bytes, FRAGMENT_WHOLE);
    uint32_t length = ipc_get_u32(bytes, FRAGMENT_LENGTH);
    uint32_t type = ipc_get_u32(bytes, FRAGMENT_TYPE);
    struct cpg_source source;

    if (length > size - FRAGMENT_DATA || length > CPG_PAYLOAD_MAX || length > whole ||
        type < CPG_FRAGMENT_FIRST || type > CPG_FRAGMENT_LAST)
        return CS_ERROR_INVALID_PARAM;
    if (!may_send(conn))
        return CS_ERROR_NOT_EXIST;
    if (type == CPG_FRAGMENT_FIRST)
        conn->interrupted = false;
    else if (conn->sent.open && conn->interrupted)
        return CS_ERROR_INTERRUPT;
    if (!cpg_pieces_take(&conn->sent, (enum cpg_fragment)type, whole, length))
        return CS_ERROR_INVALID_PARAM;
    source = source_of(cpg, conn);
    outbox_add(cpg->out, OUTBOX_MULTICAST);
    cpg_put_fragment(outbox_head(cpg->out, CPG_FRAGMENT_SIZE), &source, (enum cpg_fragment)type, whole,
                     length);
    outbox_body(cpg->out, bytes + FRAGMENT_DATA, length);
    return CS_ERROR_OK;
}

/* ---- questions ----------------------------------------------------------------------------------------- */

static void tell_members(struct cpg *cpg, const struct cpg_conn *conn, const uint8_t *bytes)
{
    const struct cpg_group *group;
    struct cpg_name name;
    uint8_t *head;
    size_t count = 0;

    if (!cpg_get_name(bytes + GROUP, TOTEM_ORDER_OURS, &name)) {
        answer(cpg, conn, REQUEST_MEMBERSHIP, CS_ERROR_INVALID_PARAM);
        return;
    }
    group = cpg_group_find(cpg, name);
    if (group != NULL)
        count = group->member_count < MEMBERSHIP_ROOM ? group->member_count : MEMBERSHIP_ROOM;
    head = outbox_to_client(cpg->out, OUTBOX_ANSWER, conn->id, requests[REQUEST_MEMBERSHIP].answer_id,
                            MEMBERSHIP_SIZE, CS_ERROR_OK);
    ipc_put_u32(head, MEMBERSHIP_COUNT, (uint32_t)count);
    for (size_t i = 0; i < count; i++) {
        ipc_put_u32(head, MEMBERSHIP_LIST + i * ADDRESS_SIZE, group->members[i].node_id);
        ipc_put_u32(head, MEMBERSHIP_LIST + i * ADDRESS_SIZE + ADDRESS_PID, group->members[i].pid);
    }
}

static void tell_local(struct cpg *cpg, const struct cpg_conn *conn)
{
    ipc_put_u32(outbox_to_client(cpg->out, OUTBOX_ANSWER, conn->id, requests[REQUEST_LOCAL].answer_id,
                                 LOCAL_SIZE, CS_ERROR_OK),
                LOCAL_NODE, cpg->node_id);
}

/* ---- buffers that clients share with the daemon -------------------------------------------------------- */

static const char buffer_prefix[] = "/dev/shm/corosync_zerocopy-";

/*
 * Refuses a zero-copy buffer, as newer upstream releases do. The client has already created a file for it,
 * which the daemon is expected to remove.
 */
static void refuse_buffer(struct cpg *cpg, const struct cpg_conn *conn, const uint8_t *bytes)
{
    const char *path = (const char *)bytes + BUFFER_PATH;
    size_t prefix_size = sizeof(buffer_prefix) - 1;

    answer(cpg, conn, REQUEST_BUFFER_ALLOC, CS_ERROR_NOT_SUPPORTED);
    if (memchr(path, '\0', BUFFER_PATH_SIZE) == NULL || strncmp(path, buffer_prefix, prefix_size) != 0 ||
        path[prefix_size] == '\0' || strchr(path + prefix_size, '/') != NULL)
        return;
    outbox_task(cpg->out, OUTBOX_UNLINK_FILE, 0, path);
}

/* ---- dispatching ---- */

static void execute(struct cpg *cpg, struct cpg_conn *conn, enum request_id id, const uint8_t *bytes,
                    size_t size)
{
    switch (id) {
    case REQUEST_JOIN:
        answer(cpg, conn, id, join(cpg, conn, bytes));
        break;
    case REQUEST_LEAVE:
        answer(cpg, conn, id, leave(cpg, conn));
        break;
    case REQUEST_MCAST:
        mcast(cpg, conn, bytes, size);
        break;
    case REQUEST_MEMBERSHIP:
        tell_members(cpg, conn, bytes);
        break;
    case REQUEST_LOCAL:
        tell_local(cpg, conn);
        break;
    case REQUEST_ITERATION_START:
        cpg_iteration_start(cpg, conn, bytes);
        break;
    case REQUEST_ITERATION_NEXT:
        cpg_iteration_next(cpg, conn, ipc_get_u64(bytes, HANDLE));
        break;
    case REQUEST_ITERATION_FINISH:
        cpg_iteration_finish(cpg, conn, ipc_get_u64(bytes, HANDLE));
        break;
    case REQUEST_FINALIZE:
        conn->silent = true;
        answer(cpg, conn, id, CS_ERROR_OK);
        break;
    case REQUEST_BUFFER_ALLOC:
        refuse_buffer(cpg, conn, bytes);
        break;
    case REQUEST_BUFFER_FREE:
    case REQUEST_BUFFER_SEND:
        answer(cpg, conn, id, CS_ERROR_NOT_SUPPORTED);
        break;
    case REQUEST_FRAGMENT:
        answer(cpg, conn, id, fragment(cpg, conn, bytes, size));
        break;
    }
}

void cpg_on_request(struct cpg *cpg, struct cpg_conn *conn, const uint8_t *bytes, size_t size)
{
    uint32_t id = ipc_get_u32(bytes, 0);

    if (id >= REQUEST_COUNT) {
        outbox_answer(cpg->out, conn->id, 0, CS_ERROR_INVALID_PARAM);
        return;
    }
    if (ipc_request_is_whole(bytes, size, requests[id].size))
        execute(cpg, conn, (enum request_id)id, bytes, ipc_request_size(bytes));
    else if (id == REQUEST_MCAST)
        cpg_complain(cpg, &cpg->clients, "truncated message from a client");
    else
        answer(cpg, conn, (enum request_id)id, CS_ERROR_INVALID_PARAM);
}
