/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/services/cmap/service.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "core/services/cmap/machine.h"
#include "core/services/cmap/wire.h"
#include "core/services/ipc_wire.h"

#define MEMBER "runtime.members.%u."

/* ---- lifetime ---- */

struct cmap_service *cmap_service_new(uint32_t node_id, struct cmap_store *keys)
{
    struct cmap_service *service = q_calloc(1, sizeof(*service));
    uint64_t handle;

    service->node_id = node_id;
    service->keys = keys;
    service->sample_at_ms = SERVICE_NEVER;
    cmap_store_init(&service->statistics);
    cmap_store_init(&service->sampled);
    cmap_changes_init(&service->changes);
    node_set_init(&service->members);
    cmap_client_init(&service->self, 0);
    q_require_memory(cmap_tracker_add(keys, &service->self, "",
                                      CMAP_ON_ADD | CMAP_ON_MODIFY | CMAP_ON_DELETE | CMAP_ON_PREFIX, 0,
                                      &handle) == CS_ERROR_OK);
    return service;
}

static void connection_free(struct cmap_service *service, struct cmap_connection *connection)
{
    cmap_client_fini(service->keys, &connection->keys);
    cmap_client_fini(&service->statistics, &connection->statistics);
    cmap_client_fini(&service->sampled, &connection->sampled);
    free(connection);
}

void cmap_service_free(struct cmap_service *service)
{
    if (service == NULL)
        return;
    for (size_t i = 0; i < service->connection_count; i++)
        connection_free(service, service->connections[i]);
    free(service->connections);
    cmap_client_fini(service->keys, &service->self);
    cmap_store_fini(&service->statistics);
    cmap_store_fini(&service->sampled);
    cmap_changes_fini(&service->changes);
    node_set_fini(&service->members);
    free(service);
}

struct cmap_store *cmap_service_statistics(struct cmap_service *service)
{
    return &service->statistics;
}

/* ---- connections ---- */

/* Returns the index at which the connection is, or would be inserted. */
static size_t connection_place(const struct cmap_service *service, uint64_t conn)
{
    size_t i;

    ARRAY_BISECT(i, service->connection_count, service->connections[i]->conn < conn);
    return i;
}

struct cmap_connection *cmap_service_connection(const struct cmap_service *service, uint64_t conn)
{
    size_t place = connection_place(service, conn);

    return place < service->connection_count && service->connections[place]->conn == conn
               ? service->connections[place]
               : NULL;
}

static void connect_client(struct cmap_service *service, uint64_t conn)
{
    size_t place = connection_place(service, conn);
    struct cmap_connection *connection;

    assert(conn != 0 && cmap_service_connection(service, conn) == NULL);
    connection = q_calloc(1, sizeof(*connection));
    q_require_memory(
        ARRAY_INSERT(service->connections, service->connection_count, service->connection_capacity, place));
    connection->conn = conn;
    connection->map = CMAP_MAP_KEYS;
    cmap_client_init(&connection->keys, conn);
    cmap_client_init(&connection->statistics, conn);
    cmap_client_init(&connection->sampled, conn);
    service->connections[place] = connection;
}

static void client_gone(struct cmap_service *service, uint64_t conn)
{
    size_t place = connection_place(service, conn);

    assert(place < service->connection_count && service->connections[place]->conn == conn);
    connection_free(service, service->connections[place]);
    ARRAY_REMOVE(service->connections, service->connection_count, place);
    cmap_sample_tidy(service);
}

bool cmap_service_wants_statistics(const struct cmap_service *service, uint64_t conn)
{
    const struct cmap_connection *connection = cmap_service_connection(service, conn);

    if (conn == 0)
        return service->sample_at_ms != SERVICE_NEVER;
    return connection != NULL && connection->map == CMAP_MAP_STATISTICS;
}

/* ---- changes ---- */

#define EVENT_ID 9
#define EVENT_COOKIE 24
#define EVENT_NAME_LENGTH 32
#define EVENT_NAME 40
#define EVENT_EVENT 296
#define EVENT_NEW_TYPE 304
#define EVENT_OLD_TYPE 312
#define EVENT_NEW_SIZE 320
#define EVENT_OLD_SIZE 328
#define EVENT_VALUES 336

static void put_value(uint8_t *bytes, const struct cmap_value *value)
{
    if (value->size > 0)
        memcpy(bytes, value->bytes, value->size);
}

static void send_event(struct outbox *out, uint64_t conn, uint64_t cookie, const struct cmap_change *change)
{
    size_t size = EVENT_VALUES + change->new_value.size + change->old_value.size;
    size_t length = strlen(change->name);
    uint8_t *bytes = outbox_to_client(out, OUTBOX_EVENT, conn, EVENT_ID, size, CS_ERROR_OK);

    ipc_put_u64(bytes, EVENT_COOKIE, cookie);
    ipc_put_u16(bytes, EVENT_NAME_LENGTH, (uint16_t)length);
    memcpy(bytes + EVENT_NAME, change->name, length);
    ipc_put_u32(bytes, EVENT_EVENT, change->event);
    ipc_put_u8(bytes, EVENT_NEW_TYPE, (uint8_t)change->new_value.type);
    ipc_put_u8(bytes, EVENT_OLD_TYPE, (uint8_t)change->old_value.type);
    ipc_put_u64(bytes, EVENT_NEW_SIZE, change->new_value.size);
    ipc_put_u64(bytes, EVENT_OLD_SIZE, change->old_value.size);
    put_value(bytes + EVENT_VALUES, &change->new_value);
    put_value(bytes + EVENT_VALUES + change->new_value.size, &change->old_value);
}

void cmap_service_send_events(struct cmap_service *service, const struct cmap_changes *changes,
                              struct outbox *out)
{
    for (size_t i = 0; i < changes->notice_count; i++) {
        const struct cmap_notice *notice = &changes->notices[i];

        if (cmap_service_connection(service, notice->client_id) != NULL)
            send_event(out, notice->client_id, notice->cookie, &changes->items[notice->change_index]);
    }
}

static void announce_version(struct cmap_service *service, enum cmap_wire_reason reason, struct outbox *out)
{
    uint8_t bytes[CMAP_WIRE_SIZE_MAX] = {0};
    uint64_t version = 0;
    bool has_version = cmap_store_number(service->keys, CMAP_VERSION_KEY, CMAP_U64, &version);
    size_t size = cmap_wire_encode(bytes, reason, has_version, version);

    outbox_add(out, OUTBOX_MULTICAST)->for_this_ring = reason == CMAP_WIRE_SYNC;
    memcpy(outbox_head(out, size), bytes, size);
}

/*
 * Tells the other nodes if config_version has changed. Before the first ring, that is left to the first
 * synchronisation.
 */
static void announce_changes(struct cmap_service *service, const struct cmap_changes *changes,
                             struct outbox *out)
{
    bool has_changed = false;

    for (size_t i = 0; i < changes->count; i++)
        has_changed = has_changed || strcmp(changes->items[i].name, CMAP_VERSION_KEY) == 0;
    if (has_changed && service->has_ring)
        announce_version(service, CMAP_WIRE_CHANGED, out);
}

void cmap_service_tell(struct cmap_service *service, struct cmap_changes *changes, struct outbox *out)
{
    cmap_service_send_events(service, changes, out);
    announce_changes(service, changes, out);
    cmap_changes_reset(changes);
}

void cmap_service_changed_by_client(struct cmap_service *service, struct outbox *out)
{
    for (size_t i = 0; i < service->changes.count; i++)
        outbox_task(out, OUTBOX_KEY_CHANGED, 0, service->changes.items[i].name);
    announce_changes(service, &service->changes, out);
    cmap_changes_reset(&service->changes);
}

/* ---- members ---- */

void cmap_service_set_config(struct cmap_service *service, const struct core_config *config)
{
    service->config = config;
}

static void member_arrived(const struct cmap_service *service, struct cmap_writer *w, uint32_t node_id)
{
    const struct core_node *node = core_config_node(service->config, node_id);
    char key[64], ip[CORE_LINKS_MAX * (CONF_ADDRESS_TEXT_SIZE + 16)] = "";
    uint64_t count = 0;
    size_t at = 0;

    for (unsigned link = 0; node != NULL && link < CORE_LINKS_MAX; link++)
        if (node->addresses[link].family != 0)
            at +=
                (size_t)snprintf(ip + at, sizeof(ip) - at, "r(%u) ip(%s) ", link, node->addresses[link].text);
    snprintf(key, sizeof(key), MEMBER "join_count", node_id);
    if (!cmap_store_number(service->keys, key, CMAP_U32, &count))
        cmap_write(w, cmap_text(ip), MEMBER "ip", node_id);
    cmap_write(w, CMAP_INTEGER(CMAP_U32, count + 1), "%s", key);
    cmap_write(w, cmap_text("joined"), MEMBER "status", node_id);
}

/*
 * Updates the keys runtime.members.*. A node that left and came back at once is recorded as having left, and
 * then as having joined.
 */
static void record_members(struct cmap_service *service, const struct node_set *members,
                           const struct node_set *transitional)
{
    struct cmap_writer w = {service->keys, &service->changes, CS_ERROR_OK};

    for (uint32_t i = 0; i < service->members.count; i++) {
        uint32_t id = service->members.ids[i];

        if (id != service->node_id && !(node_set_has(members, id) && node_set_has(transitional, id)))
            cmap_write(&w, cmap_text("left"), MEMBER "status", id);
    }
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t id = members->ids[i];

        if (!node_set_has(&service->members, id) ||
            (id != service->node_id && !node_set_has(transitional, id)))
            member_arrived(service, &w, id);
    }
    cmap_require_memory(w.error);
    node_set_copy(&service->members, members);
}

/* ---- synchronisation ---- */

static uint64_t own_version(const struct cmap_service *service)
{
    uint64_t version = 0;

    (void)cmap_store_number(service->keys, CMAP_VERSION_KEY, CMAP_U64, &version);
    return version;
}

static void on_init(struct cmap_service *service, const struct service_event *event, struct outbox *out)
{
    record_members(service, event->u.init.members, event->u.init.transitional);
    service->came_along = service->has_ring && event->u.init.transitional->count > 0;
    service->has_ring = true;
    service->version_highest = own_version(service);
    cmap_service_tell(service, &service->changes, out);
}

static void on_delivered(struct cmap_service *service, const struct service_event *event, struct outbox *out)
{
    uint32_t sender = event->u.delivered.sender;
    struct cmap_writer w = {service->keys, &service->changes, CS_ERROR_OK};
    uint64_t version;

    if (!node_set_has(&service->members, sender) ||
        !cmap_wire_decode(event->u.delivered.bytes, event->u.delivered.size, event->u.delivered.order,
                          &version))
        return;
    cmap_write(&w, CMAP_INTEGER(CMAP_U64, version), MEMBER "config_version", sender);
    if (sender != service->node_id && version > service->version_highest)
        service->version_highest = version;
    cmap_service_tell(service, &service->changes, out);
    cmap_require_memory(w.error);
}

/*
 * Leaves the ring if another node has a higher config_version. This is checked only once, when the node first
 * joins others (docs/spec/totem-protocol.md section 15.1). Upstream makes its only check in the second ring,
 * even if the node is still alone.
 */
static void on_activate(struct cmap_service *service, struct outbox *out)
{
    uint64_t version = own_version(service);

    if (!service->came_along || service->members.count < 2 || service->version_checked || version == 0)
        return;
    service->version_checked = true;
    if (service->version_highest == version)
        return;
    outbox_note(out, SERVICE_CMAP, LOG_ERR,
                "Exiting, because totem.config_version is %llu here, but %llu on another node. Copy "
                "corosync.conf from there, and start corosync again",
                (unsigned long long)version, (unsigned long long)service->version_highest);
    outbox_task(out, OUTBOX_LEAVE, 1, NULL);
}

/* ---- steps ---- */

static void apply(struct cmap_service *service, const struct service_event *event, struct outbox *out)
{
    switch (event->type) {
    case SERVICE_EV_SYNC_INIT:
        on_init(service, event, out);
        return;
    case SERVICE_EV_SYNC_PROCESS:
        announce_version(service, CMAP_WIRE_SYNC, out);
        outbox_sync_done(out, SERVICE_CMAP);
        return;
    case SERVICE_EV_SYNC_ACTIVATE:
        on_activate(service, out);
        return;
    case SERVICE_EV_SYNC_ABORT:
        return;
    case SERVICE_EV_DELIVERED:
        on_delivered(service, event, out);
        return;
    case SERVICE_EV_CONNECT:
        connect_client(service, event->u.client.conn);
        return;
    case SERVICE_EV_REQUEST:
        cmap_request(service, event, out);
        return;
    case SERVICE_EV_GONE:
        client_gone(service, event->u.client.conn);
        return;
    case SERVICE_EV_TIME:
        cmap_require_memory(cmap_sample(service, event->now_ms, out));
        return;
    }
}

void cmap_service_step(struct cmap_service *service, const struct service_event *event, struct outbox *out)
{
    apply(service, event, out);
    assert(service->changes.count == 0);
}

uint64_t cmap_service_deadline_ms(const struct cmap_service *service)
{
    return service->sample_at_ms;
}
