/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which clients may connect, and which of their requests may be executed now
 * (docs/spec/corosync-ipc.md sections 1.3 and 1.4).
 */
#include <stdio.h>

#include "core/services/ipc_wire.h"
#include "core/stack/stack_internal.h"

#define BIT(id) (1u << (id))

static const struct {
    uint32_t count;  /* the number of request IDs */
    uint32_t always; /* a bit for each request that does not need the ring */
    /*
     * A bit for each request that only root may make. cmap checks this itself, because it depends on the key.
     */
    uint32_t roots;
} rules[SERVICE_COUNT] = {
    [SERVICE_CMAP] = {10, UINT32_MAX, 0},
    /* Only root may kill a node, shut down, reload, or reopen the logs. */
    [SERVICE_CFG] = {12, BIT(5) | BIT(6) | BIT(8) | BIT(9), BIT(2) | BIT(3) | BIT(7) | BIT(8)},
    [SERVICE_CPG] = {13, BIT(3) | BIT(4) | BIT(5) | BIT(6) | BIT(7), 0},
    [SERVICE_QUORUM] = {5, UINT32_MAX, 0},
    /* Only root may set votes and expected votes, or act as the quorum device. */
    [SERVICE_VOTEQUORUM] = {10, UINT32_MAX, BIT(1) | BIT(2) | BIT(5) | BIT(6) | BIT(7) | BIT(8) | BIT(9)},
};

#define CPG_MCAST 2 /* the one request that is not answered */

/* ---- admission ----------------------------------------------------------------------------------------- */

bool stack_has_service(const struct stack *stack, enum service_id service)
{
    return service <= SERVICE_QUORUM || (service == SERVICE_VOTEQUORUM && stack->votequorum != NULL);
}

static bool is_listed(const struct stack *stack, const char *format, uint32_t id)
{
    char name[CMAP_NAME_MAX + 1];
    uint64_t number;

    snprintf(name, sizeof(name), format, id);
    return cmap_store_number(&stack->keys, name, CMAP_U8, &number) && number == 1;
}

static bool admits_user(const struct stack *stack, uint32_t uid, uint32_t gid)
{
    return uid == 0 || gid == 0 || is_listed(stack, "uidgid.uid.%u", uid) ||
           is_listed(stack, "uidgid.config.uid.%u", uid) || is_listed(stack, "uidgid.gid.%u", gid) ||
           is_listed(stack, "uidgid.config.gid.%u", gid);
}

enum stack_admission stack_admits(const struct stack *stack, enum service_id service, uint32_t uid,
                                  uint32_t gid)
{
    if (!stack->was_ready)
        return STACK_NOT_YET;
    if (!stack_has_service(stack, service))
        return STACK_NOT_LOADED;
    return admits_user(stack, uid, gid) ? STACK_ADMIT : STACK_REFUSE;
}

/* ---- requests ------------------------------------------------------------------------------------------ */

static void refuse(struct stack *stack, const struct stack_event *event, uint32_t id, enum cs_error error)
{
    uint64_t conn = event->u.client.conn;

    if (event->u.client.service == SERVICE_CPG && id == CPG_MCAST)
        outbox_note(&stack->out->services, SERVICE_CPG, LOG_DEBUG,
                    "a message of client %llu was dropped: error %d", (unsigned long long)conn, (int)error);
    else
        outbox_answer(&stack->out->services, conn, 0, error);
}

static bool has_room(const struct stack *stack, size_t size)
{
    return !stack->synchronising && stack->backlog.first == NULL &&
           totem_has_room(stack->totem, size + ENVELOPE_SIZE);
}

static void execute(struct stack *stack, const struct stack_event *event)
{
    uint64_t conn = event->u.client.conn;
    size_t size = event->u.client.size;
    struct service_event request = {
        .type = SERVICE_EV_REQUEST,
        .u.client = {.conn = conn,
                     .bytes = event->u.client.bytes,
                     .size = size,
                     .is_guest = event->u.client.is_guest,
                     .can_send = stack->backlog.first == NULL && totem_has_room(stack->totem, size)}};

    if (event->u.client.service == SERVICE_CMAP) {
        if (cmap_service_wants_statistics(stack->cmap, conn))
            statistics_refresh(stack);
        else
            keys_refresh_counters(stack);
    }
    stack->links = event->u.client.links;
    stack_service_step(stack, event->u.client.service, &request);
}

void requests_on_request(struct stack *stack, const struct stack_event *event)
{
    enum service_id service = event->u.client.service;
    size_t size = event->u.client.size;
    uint32_t id = size >= IPC_REQUEST_SIZE ? (uint32_t)ipc_request_id(event->u.client.bytes) : UINT32_MAX;

    if (id >= rules[service].count || size > IPC_MESSAGE_MAX)
        refuse(stack, event, id, CS_ERROR_INVALID_PARAM);
    else if (event->u.client.is_guest && (rules[service].roots >> id & 1) != 0)
        refuse(stack, event, id, CS_ERROR_ACCESS);
    else if ((rules[service].always >> id & 1) == 0 && !has_room(stack, size))
        refuse(stack, event, id, CS_ERROR_TRY_AGAIN);
    else
        execute(stack, event);
}

/* Also takes the next sample of the statistics early, because each connection has its own keys there. */
void requests_on_client(struct stack *stack, const struct stack_event *event, enum service_event_type type)
{
    cmap_service_hasten(stack->cmap);
    stack_service_step(stack, event->u.client.service,
                       &(struct service_event){
                           .type = type,
                           .u.client = {.conn = event->u.client.conn, .pid = event->u.client.pid},
                       });
}
