/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/ipc/server.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include <qb/qbdefs.h>

#include "common/base/array.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/loop_timer.h"
#include "common/os/qb_listener.h"
#include "core/ipc/watch.h"
#include "core/services/ipc_wire.h"
#include "core/services/message_queue.h"

/*
 * The range of the delay before queued messages are retried. Each retry can fill a client's 1 MiB ring
 * buffer, so the shortest delay keeps up with the fastest reader.
 */
#define RETRY_MS_MIN 1
#define RETRY_MS_MAX 16
/*
 * A client that reads nothing for this long is stuck, and no longer throttles its service. It may itself be
 * waiting for the answer to a throttled request.
 */
#define STUCK_MS 100
/* The largest buffer for users other than root. It is twice what libcpg and the other libraries ask for. */
#define USER_BUFFER_MAX (2 << 20)

/*
 * The low bits of a connection's ID are the index of its slot, for a direct lookup. The high bits are a
 * serial number, so IDs ascend and are never reused.
 */
#define IPC_SLOT_BITS 16
#define IPC_CONNECTIONS_MAX ((1u << IPC_SLOT_BITS) - 1)

struct ipc_connection {
    uint64_t id;       /* 0 once the connection has ended */
    bool is_announced; /* STACK_EV_CONNECT has been reported */
    enum service_id service;
    qb_ipcs_connection_t *qb;
    uid_t uid;
    uint32_t pid;
    int fd;                         /* watched by the loop */
    bool is_closing;                /* a later job of the loop will disconnect the client */
    bool is_stuck;                  /* the client has read nothing for STUCK_MS */
    uint64_t taken_ms;              /* when the client last read, or began to fall behind */
    struct message_queue queues[2]; /* indexed by enum ipc_message */
    uint64_t events_sent, invalid_requests, overloads;
    char process_name[16];
};

struct ipc_service {
    qb_ipcs_service_t *qb; /* NULL if the service is not open */
    /* The request rate in effect: what the stack allows, or STACK_FLOW_OFF while `is_behind`. */
    enum stack_flow flow;
    size_t backlog; /* bytes queued for the service's clients, except stuck clients */
    bool is_behind;
};

struct ipc_server {
    qb_loop_t *loop;
    const struct stack *stack;
    ipc_event_fn *on_event;
    void *context;
    struct ipc_service services[SERVICE_COUNT];
    struct ipc_connection **slots; /* a free slot is NULL */
    size_t slot_count, slot_capacity;
    uint64_t serial;
    uint64_t active_count, closed_count;
    size_t blocked_count; /* connections with something in a queue */
    uint64_t retry_ms;    /* the delay before the queues are tried again */
    struct loop_timer retry;
    bool job_is_set, closing;
    uint8_t *request; /* copy of the request that is passed on */
};

static const char *const service_names[SERVICE_COUNT] = {[SERVICE_CMAP] = "cmap",
                                                         [SERVICE_CFG] = "cfg",
                                                         [SERVICE_CPG] = "cpg",
                                                         [SERVICE_QUORUM] = "quorum",
                                                         [SERVICE_VOTEQUORUM] = "votequorum"};

/* Services are closed in upstream's order (docs/spec/corosync-ipc.md section 1.7). */
static const enum service_id closing_order[] = {SERVICE_VOTEQUORUM, SERVICE_CMAP, SERVICE_CFG, SERVICE_CPG,
                                                SERVICE_QUORUM};

static struct ipc_server *the_server; /* libqb's handlers have no context */

/* ---- connections ---- */

static struct ipc_connection *find(const struct ipc_server *server, uint64_t id)
{
    size_t slot = id & (IPC_CONNECTIONS_MAX);
    struct ipc_connection *connection = slot < server->slot_count ? server->slots[slot] : NULL;

    return connection != NULL && connection->id == id ? connection : NULL;
}

static bool is_blocked(const struct ipc_connection *connection)
{
    return connection->queues[IPC_ANSWER].first != NULL || connection->queues[IPC_EVENT].first != NULL;
}

static size_t queued_bytes(const struct ipc_connection *connection)
{
    return connection->queues[IPC_ANSWER].byte_count + connection->queues[IPC_EVENT].byte_count;
}

static void clear_queues(struct ipc_connection *connection)
{
    if (is_blocked(connection))
        the_server->blocked_count--;
    if (!connection->is_stuck)
        the_server->services[connection->service].backlog -= queued_bytes(connection);
    message_queue_clear(&connection->queues[IPC_ANSWER]);
    message_queue_clear(&connection->queues[IPC_EVENT]);
}

/*
 * Marks a client as stuck or not. A stuck client's bytes are left out of the backlog that throttles its
 * service.
 */
static void set_stuck(struct ipc_connection *connection, bool is_stuck)
{
    struct ipc_service *service = &the_server->services[connection->service];

    if (connection->is_stuck == is_stuck)
        return;
    connection->is_stuck = is_stuck;
    if (is_stuck)
        service->backlog -= queued_bytes(connection);
    else
        service->backlog += queued_bytes(connection);
}

/* Gives the connection a slot and an ID. Returns false if there is no room. */
static bool assign_id(struct ipc_server *server, struct ipc_connection *connection)
{
    size_t slot = 0;

    while (slot < server->slot_count && server->slots[slot] != NULL)
        slot++;
    if (slot == server->slot_count &&
        (slot == IPC_CONNECTIONS_MAX ||
         !ARRAY_INSERT(server->slots, server->slot_count, server->slot_capacity, slot)))
        return false;
    server->slots[slot] = connection;
    connection->id = ++server->serial << IPC_SLOT_BITS | slot;
    return true;
}

/* Passes a client's event to the daemon. `size` is the size of the request in server->request, or 0. */
static void report(const struct ipc_connection *connection, uint64_t id, enum stack_event_type type,
                   size_t size)
{
    struct stack_event event = {.type = type,
                                .u.client = {.conn = id,
                                             .service = connection->service,
                                             .is_guest = connection->uid != 0,
                                             .pid = connection->pid,
                                             .bytes = the_server->request,
                                             .size = size}};

    the_server->on_event(the_server->context, &event);
}

/* Releases the slot of a closed connection, and tells the daemon. libqb may still refer to the struct. */
static void forget(struct ipc_server *server, struct ipc_connection *connection)
{
    uint64_t id = connection->id;

    if (id == 0)
        return;
    clear_queues(connection);
    server->slots[id & IPC_CONNECTIONS_MAX] = NULL;
    connection->id = 0;
    if (!connection->is_announced)
        return;
    server->active_count--;
    server->closed_count++;
    if (!server->closing)
        report(connection, id, STACK_EV_GONE, 0);
}

static void read_process_name(struct ipc_connection *connection)
{
    char path[32];
    ssize_t length;
    int fd;

    snprintf(path, sizeof(path), "/proc/%" PRIu32 "/comm", connection->pid);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    length = fd < 0 ? 0 : read(fd, connection->process_name, sizeof(connection->process_name) - 1);
    if (fd >= 0)
        close(fd);
    connection->process_name[length < 0 ? 0 : length] = '\0';
    connection->process_name[strcspn(connection->process_name, "\n")] = '\0';
}

/* ---- disconnecting clients that do not read ---- */

static void on_disconnect_job(void *data)
{
    struct ipc_server *server = data;

    server->job_is_set = false;
    for (size_t i = 0; i < server->slot_count; i++) {
        if (server->slots[i] != NULL && server->slots[i]->is_closing)
            qb_ipcs_disconnect(server->slots[i]->qb);
    }
    /* Return the freed queues to the system. They would otherwise stay locked in memory. */
    malloc_trim(0);
}

/* Disconnects a client from a later job of the loop, because libqb may be using the connection now. */
static void disconnect_later(struct ipc_server *server, struct ipc_connection *connection, const char *why)
{
    log_line(LOG_WARNING, "Client %s (process %" PRIu32 ") of service %s is disconnected: %s",
             connection->process_name, connection->pid, service_names[connection->service], why);
    connection->is_closing = true;
    clear_queues(connection);
    if (!server->job_is_set && qb_loop_job_add(server->loop, QB_LOOP_MED, server, on_disconnect_job) == 0)
        server->job_is_set = true;
}

/* ---- sending ---- */

static ssize_t send_now(struct ipc_connection *connection, enum ipc_message kind, const struct iovec *parts,
                        size_t count)
{
    if (kind == IPC_ANSWER)
        return count == 1 ? qb_ipcs_response_send(connection->qb, parts[0].iov_base, parts[0].iov_len)
                          : qb_ipcs_response_sendv(connection->qb, parts, count);
    return qb_ipcs_event_sendv(connection->qb, parts, count);
}

static bool is_full(ssize_t result)
{
    return result == -EAGAIN || result == -ETIMEDOUT;
}

/* Sends queued messages until the client's buffer is full. Returns whether any message left the queue. */
static bool flush_queue(struct ipc_connection *connection, enum ipc_message kind)
{
    struct message_queue *queue = &connection->queues[kind];
    bool any = false;

    while (queue->first != NULL) {
        struct iovec part = {queue->first->bytes, queue->first->size};

        if (is_full(send_now(connection, kind, &part, 1)))
            return any;
        /* Any other error also drops the message, because the client is about to disconnect. */
        any = true;
        if (!connection->is_stuck)
            the_server->services[connection->service].backlog -= queue->first->size;
        message_queue_remove_first(queue);
    }
    return any;
}

/* ---- flow ---- */

static void apply_flow(struct ipc_server *server, enum service_id service)
{
    static const enum qb_ipcs_rate_limit rates[] = {[STACK_FLOW_OFF] = QB_IPCS_RATE_OFF_2,
                                                    [STACK_FLOW_SLOW] = QB_IPCS_RATE_SLOW,
                                                    [STACK_FLOW_NORMAL] = QB_IPCS_RATE_NORMAL,
                                                    [STACK_FLOW_FAST] = QB_IPCS_RATE_FAST};
    struct ipc_service *own = &server->services[service];
    enum stack_flow flow;

    own->is_behind = own->backlog > (own->is_behind ? IPC_BACKLOG_MAX / 2 : IPC_BACKLOG_MAX);
    flow = own->is_behind ? STACK_FLOW_OFF : stack_flow(server->stack, service);
    if (own->qb == NULL || own->flow == flow)
        return;
    if ((own->flow == STACK_FLOW_OFF) != (flow == STACK_FLOW_OFF)) {
        for (size_t i = 0; i < server->slot_count; i++) {
            if (server->slots[i] != NULL && server->slots[i]->service == service)
                ipc_watch_pause(server->slots[i]->fd, flow == STACK_FLOW_OFF);
        }
    }
    own->flow = flow;
    qb_ipcs_request_rate_limit(own->qb, rates[flow]);
}

void ipc_server_update_flow(struct ipc_server *server)
{
    for (int id = 0; id < SERVICE_COUNT; id++)
        apply_flow(server, (enum service_id)id);
}

/* ---- trying again ---- */

static void set_retry(struct ipc_server *server)
{
    if (server->retry.at_ms == LOOP_TIMER_NEVER && server->blocked_count > 0)
        loop_timer_set(&server->retry, clock_monotonic_ms() + server->retry_ms);
}

/* Tries to send both queues of a connection, and updates is_stuck. Returns whether anything was sent. */
static bool retry(struct ipc_connection *connection, uint64_t now_ms)
{
    bool answers = flush_queue(connection, IPC_ANSWER);
    bool events = flush_queue(connection, IPC_EVENT);

    if (answers || events) {
        connection->taken_ms = now_ms;
        set_stuck(connection, false);
    } else if (now_ms >= connection->taken_ms + STUCK_MS) {
        set_stuck(connection, true);
    }
    return answers || events;
}

static void on_retry(void *data)
{
    struct ipc_server *server = data;
    uint64_t now_ms = clock_monotonic_ms();
    bool any = false;

    for (size_t i = 0; i < server->slot_count; i++) {
        struct ipc_connection *connection = server->slots[i];

        if (connection == NULL || !is_blocked(connection))
            continue;
        any |= retry(connection, now_ms);
        if (!is_blocked(connection))
            server->blocked_count--;
    }
    if (any)
        server->retry_ms = RETRY_MS_MIN;
    else if (server->retry_ms < RETRY_MS_MAX)
        server->retry_ms *= 2;
    ipc_server_update_flow(server);
    set_retry(server);
}

static void enqueue(struct ipc_server *server, struct ipc_connection *connection, enum ipc_message kind,
                    const struct iovec *parts, size_t count)
{
    size_t size = parts[0].iov_len + (count > 1 ? parts[1].iov_len : 0);
    bool was_blocked = is_blocked(connection);

    connection->overloads++;
    if (size > (size_t)qb_ipcs_connection_get_buffer_size(connection->qb)) {
        disconnect_later(server, connection, "its buffer is too small for the event");
        return;
    }
    if (queued_bytes(connection) + size > IPC_QUEUE_MAX) {
        disconnect_later(server, connection, "it does not read what it is sent");
        return;
    }
    if (!message_queue_add(&connection->queues[kind], parts[0].iov_base, parts[0].iov_len,
                           count > 1 ? parts[1].iov_base : NULL, count > 1 ? parts[1].iov_len : 0, false)) {
        disconnect_later(server, connection, "there is no memory to queue what it does not read");
        return;
    }
    if (!connection->is_stuck)
        server->services[connection->service].backlog += size;
    if (!was_blocked) {
        server->blocked_count++;
        connection->taken_ms = clock_monotonic_ms();
    }
    server->retry_ms = was_blocked ? server->retry_ms : RETRY_MS_MIN;
    set_retry(server);
}

void ipc_server_send(struct ipc_server *server, uint64_t conn, enum ipc_message kind, const void *head,
                     size_t head_size, const void *body, size_t body_size)
{
    struct ipc_connection *connection = find(server, conn);
    struct iovec parts[2] = {{(void *)(uintptr_t)head, head_size}, {(void *)(uintptr_t)body, body_size}};
    size_t count = body == NULL || body_size == 0 ? 1 : 2;

    if (connection == NULL || connection->is_closing)
        return;
    if (kind == IPC_EVENT)
        connection->events_sent++;
    if (connection->queues[kind].first != NULL || is_full(send_now(connection, kind, parts, count)))
        enqueue(server, connection, kind, parts, count);
}

/* ---- libqb's callbacks ---- */

static int32_t on_accept(qb_ipcs_connection_t *qb, uid_t uid, gid_t gid)
{
    struct ipc_server *server = the_server;
    enum service_id service = (enum service_id)qb_ipcs_service_id_get(qb);
    enum stack_admission admission = stack_admits(server->stack, service, uid, gid);
    struct ipc_connection *connection;

    if (admission == STACK_NOT_YET)
        return -EAGAIN;
    if (admission == STACK_NOT_LOADED)
        return -ENOSYS;
    if (admission == STACK_REFUSE) {
        log_refusal("Denied connection of uid %ld, gid %ld to service %s: it is not allowed by uidgid",
                    (long)uid, (long)gid, service_names[service]);
        return -EACCES;
    }
    if (uid != 0 && qb_ipcs_connection_get_buffer_size(qb) > USER_BUFFER_MAX) {
        log_refusal("A client of uid %ld was refused: it asks for buffers of more than %d bytes", (long)uid,
                    USER_BUFFER_MAX);
        return -EMSGSIZE;
    }
    connection = calloc(1, sizeof(*connection));
    if (connection == NULL || !assign_id(server, connection)) {
        free(connection);
        return -ENOMEM;
    }
    connection->service = service;
    connection->qb = qb;
    connection->uid = uid;
    connection->fd = -1;
    qb_ipcs_context_set(qb, connection);
    /* Keep the connection's files private to the client's user; its group may include other users. */
    qb_ipcs_connection_auth_set(qb, uid, getegid(), 0600);
    return 0;
}

static void on_created(qb_ipcs_connection_t *qb)
{
    struct ipc_server *server = the_server;
    struct ipc_connection *connection = qb_ipcs_context_get(qb);
    struct qb_ipcs_connection_stats statistics;

    if (qb_ipcs_connection_stats_get(qb, &statistics, QB_FALSE) == 0)
        connection->pid = (uint32_t)statistics.client_pid;
    connection->fd = ipc_watch_find(qb);
    read_process_name(connection);
    connection->is_announced = true;
    server->active_count++;
    report(connection, connection->id, STACK_EV_CONNECT, 0);
}

static void refuse(struct ipc_connection *connection)
{
    uint8_t answer[IPC_ANSWER_SIZE] = {0};

    connection->invalid_requests++;
    ipc_put_answer(answer, 0, sizeof(answer), CS_ERROR_INVALID_PARAM);
    ipc_server_send(the_server, connection->id, IPC_ANSWER, answer, sizeof(answer), NULL, 0);
}

/*
 * Checks a request, and passes on a copy. libqb trusts the size that the client has written, so the size is
 * checked against the shared buffer here.
 */
static int32_t on_request(qb_ipcs_connection_t *qb, void *data, size_t size)
{
    struct ipc_server *server = the_server;
    struct ipc_connection *connection = qb_ipcs_context_get(qb);
    int32_t buffer_size = qb_ipcs_connection_get_buffer_size(qb);

    if (connection->id == 0 || connection->is_closing)
        return -1;
    if (size < IPC_REQUEST_SIZE || buffer_size < 0 || size > (size_t)buffer_size || size > IPC_MESSAGE_MAX) {
        refuse(connection);
        return ipc_watch_spend(0) ? 0 : -1;
    }
    memcpy(server->request, data, size);
    report(connection, connection->id, STACK_EV_REQUEST, size);
    /* Returning -1 ends this client's turn. Its other requests wait for the next turn. */
    return ipc_watch_spend(size) ? 0 : -1;
}

static int32_t on_closed(qb_ipcs_connection_t *qb)
{
    struct ipc_connection *connection = qb_ipcs_context_get(qb);

    if (connection != NULL)
        forget(the_server, connection);
    return 0;
}

static void on_destroyed(qb_ipcs_connection_t *qb)
{
    struct ipc_connection *connection = qb_ipcs_context_get(qb);

    if (connection == NULL)
        return;
    forget(the_server, connection);
    free(connection);
    qb_ipcs_context_set(qb, NULL);
}

/* ---- start, flow, end ---- */

struct ipc_server *ipc_server_new(qb_loop_t *loop, const struct stack *stack, ipc_event_fn *on_event,
                                  void *context)
{
    struct ipc_server *server = calloc(1, sizeof(*server));

    assert(the_server == NULL);
    if (server == NULL)
        return NULL;
    server->request = malloc(IPC_MESSAGE_MAX);
    if (server->request == NULL ||
        loop_timer_open(&server->retry, loop, QB_LOOP_MED, on_retry, server) != Q_OK) {
        free(server->request);
        free(server);
        return NULL;
    }
    server->loop = loop;
    server->stack = stack;
    server->on_event = on_event;
    server->context = context;
    server->retry_ms = RETRY_MS_MIN;
    the_server = server;
    ipc_watch_init(loop);
    return server;
}

enum q_err ipc_server_listen(struct ipc_server *server, enum service_id service, struct q_failure *why)
{
    struct qb_ipcs_service_handlers handlers = {.connection_accept = on_accept,
                                                .connection_created = on_created,
                                                .msg_process = on_request,
                                                .connection_closed = on_closed,
                                                .connection_destroyed = on_destroyed};
    struct ipc_service *own = &server->services[service];
    struct q_failure who;
    int32_t result;

    own->qb = qb_ipcs_create(service_names[service], (int32_t)service, QB_IPC_SHM, &handlers);
    if (own->qb == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Cannot create the service %s: %s", service_names[service],
                      strerror(errno));
    own->flow = STACK_FLOW_NORMAL;
    qb_ipcs_poll_handlers_set(own->qb, ipc_watch_handlers());
    result = qb_ipcs_run(own->qb);
    if (result == 0)
        return Q_OK;
    own->qb = NULL; /* libqb has destroyed it */
    if (result != -EADDRINUSE || qb_listener_check(service_names[service], &who) != Q_ERR_BUSY)
        (void)q_fail(&who, Q_ERR_IO, "%s", strerror(-result));
    return q_fail(why, Q_ERR_IO, "Cannot listen for clients of the service %s: %s", service_names[service],
                  who.text);
}

void ipc_server_free(struct ipc_server *server)
{
    if (server == NULL)
        return;
    server->closing = true;
    for (size_t i = 0; i < ARRAY_COUNT(closing_order); i++) {
        if (server->services[closing_order[i]].qb != NULL)
            qb_ipcs_destroy(server->services[closing_order[i]].qb);
    }
    ipc_watch_fini();
    loop_timer_close(&server->retry);
    free(server->slots);
    free(server->request);
    free(server);
    the_server = NULL;
}

/* ---- statistics (docs/spec/corosync-ipc.md section 5.9) ---- */

/*
 * Writes a connection's statistics. The keys contain the connection's ID where upstream's have a memory
 * address.
 */
static void write_statistics(struct cmap_writer *w, const struct ipc_connection *connection)
{
    const struct message_queue *events = &connection->queues[IPC_EVENT];
    struct qb_ipcs_connection_stats qb = {0};
    char prefix[96];

    (void)qb_ipcs_connection_stats_get(connection->qb, &qb, QB_FALSE);
    snprintf(prefix, sizeof(prefix), "stats.ipcs.service%d.%" PRIu32 ".0x%" PRIx64, (int)connection->service,
             connection->pid, connection->id);
    cmap_write(w, cmap_text(connection->process_name), "%s.procname", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U64, connection->events_sent), "%s.dispatched", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U32, (uint32_t)qb.flow_control_state), "%s.flow_control", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U64, qb.flow_control_count), "%s.flow_control_count", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U64, connection->invalid_requests), "%s.invalid_request", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U64, connection->overloads), "%s.overload", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U32, events->count), "%s.queued", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_I32, events->first != NULL), "%s.queueing", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U64, qb.recv_retries), "%s.recv_retries", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U64, qb.requests), "%s.requests", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U64, qb.responses), "%s.responses", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U64, qb.send_retries), "%s.send_retries", prefix);
    cmap_write(w, CMAP_INTEGER(CMAP_U32, qb.events), "%s.sent", prefix);
}

static bool is_of_live_connection(const void *server, const char *key)
{
    const char *id = strstr(key, ".0x");

    return id == NULL || find(server, strtoull(id + 1, NULL, 16)) != NULL;
}

void ipc_server_statistics(struct ipc_server *server, struct cmap_store *keys)
{
    struct cmap_writer w = {keys, NULL, CS_ERROR_OK};

    cmap_store_prune(keys, "stats.ipcs.service", is_of_live_connection, server, NULL);
    cmap_write(&w, CMAP_INTEGER(CMAP_U64, server->active_count), "stats.ipcs.global.active");
    cmap_write(&w, CMAP_INTEGER(CMAP_U64, server->closed_count), "stats.ipcs.global.closed");
    for (size_t i = 0; i < server->slot_count; i++)
        if (server->slots[i] != NULL && server->slots[i]->is_announced)
            write_statistics(&w, server->slots[i]);
}

void ipc_server_clear_statistics(struct ipc_server *server)
{
    server->closed_count = 0;
    for (size_t i = 0; i < server->slot_count; i++) {
        struct ipc_connection *connection = server->slots[i];
        struct qb_ipcs_connection_stats statistics;

        if (connection == NULL)
            continue;
        (void)qb_ipcs_connection_stats_get(connection->qb, &statistics, QB_TRUE);
        connection->events_sent = connection->invalid_requests = connection->overloads = 0;
    }
}
