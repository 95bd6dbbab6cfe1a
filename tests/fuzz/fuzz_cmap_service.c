/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the cmap service with misbehaving clients and nodes. Besides the checks of service_world.h:
 *   - requests and synchronisation steps are answered immediately;
 *   - a key that a client changes is reported to the daemon, under a valid name;
 *   - clients cannot change read-only keys or statistics;
 *   - after a timer event, the next deadline is not in the past.
 * Every input runs twice. It is a sequence of events, each one byte followed by its data.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "core/services/cmap/service.h"
#include "core/services/ipc_wire.h"
#include "tests/fuzz/service_world.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define OWN 2
#define REQUEST_MAX 640
#define HANDLES 8
#define STATISTICS 3

struct run {
    struct service_world world;
    struct cmap_service *service;
    struct cmap_store keys;
    struct cmap_changes changes;
    uint8_t members; /* bit i: node i + 1 */
    uint64_t handles[HANDLES];
    unsigned handle_count;
};

static const char *const names[] = {"totem.version",
                                    "totem.config_version",
                                    "own.a",
                                    "own.b",
                                    "own.",
                                    "",
                                    "ab",
                                    "own b",
                                    "stats.srp.0",
                                    "stats.srp.1",
                                    "stats.",
                                    "stats.clear.all",
                                    "quorum.cancel_wait_for_all"};
#define NAMES ARRAY_COUNT(names)

static void step(void *service, const struct service_event *event, struct outbox *out)
{
    cmap_service_step(service, event, out);
}

static void statistic(struct run *run, unsigned index, uint64_t value)
{
    char name[32];

    (void)snprintf(name, sizeof(name), "stats.srp.%u", index);
    if (value == 0)
        (void)cmap_store_delete(cmap_service_statistics(run->service), name, NULL);
    else
        (void)cmap_store_set_number(cmap_service_statistics(run->service), name, CMAP_U64, value, NULL);
}

static void start(struct run *run, const uint8_t *data, size_t size)
{
    memset(run, 0, sizeof(*run));
    world_init(&run->world, SERVICE_CMAP, OWN, data, size);
    cmap_store_init(&run->keys);
    cmap_changes_init(&run->changes);
    assert(cmap_store_set_number(&run->keys, "totem.version", CMAP_U32, 2, NULL) == CS_ERROR_OK);
    run->service = cmap_service_new(OWN, &run->keys);
    static struct core_node own = {.id = OWN, .addresses = {{.family = 4, .text = "10.0.0.2"}}};
    static const struct core_config config = {.nodes = &own, .node_count = 1};
    cmap_service_set_config(run->service, &config);
    statistic(run, 0, 1);
    run->world.service = run->service;
    run->world.step = step;
}

static void stop(struct run *run)
{
    cmap_service_free(run->service);
    cmap_changes_fini(&run->changes);
    cmap_store_fini(&run->keys);
    world_fini(&run->world);
}

/* ---- clients ---- */

static void put_name(struct service_world *world, uint8_t *bytes)
{
    uint8_t which = world_take(world);
    const char *name = names[which % NAMES];

    ipc_put_u16(bytes, 16, (uint16_t)strlen(name));
    memcpy(bytes + 24, name, strlen(name));
    if (which >= 200) { /* take the name from the input instead */
        size_t size = world_take_bytes(world, bytes + 24, which - 199);

        ipc_put_u16(bytes, 16, (uint16_t)(which % 2 == 0 ? size : which * 7));
    }
}

static uint64_t some_handle(struct run *run)
{
    return run->handles[world_take(&run->world) % HANDLES];
}

/*
 * Saves the handle if the latest answer has created an iterator or a tracker. Both answers have the handle at
 * the same offset.
 */
static void remember_handle(struct run *run)
{
    uint32_t id = ipc_get_u32(run->world.answer, 0);

    if (id == 4 || id == 7)
        run->handles[run->handle_count++ % HANDLES] = ipc_get_u64(run->world.answer, 24);
}

static void fill_request(struct run *run, uint8_t *bytes, size_t *size)
{
    struct service_world *world = &run->world;
    uint32_t id = world_take(world) % 11;

    ipc_put_u32(bytes, 0, id);
    if (id == 5 || id == 6 || id == 8) {
        ipc_put_u64(bytes, 16, some_handle(run));
        *size = 24;
    } else if (id == 9) {
        ipc_put_u32(bytes, 16, world_take_number(world));
        *size = 24;
    } else {
        put_name(world, bytes);
        /* Depending on the request, this field is a size, an increment or the tracking flags. */
        ipc_put_u32(bytes, 280, world_take_number(world));
        ipc_put_u32(bytes, 284, world_take(world) > 250 ? UINT32_MAX : 0);
        /* Depending on the request, this field is a value type or a cookie. */
        ipc_put_u32(bytes, 288, world_take(world));
        *size = 296 + world_take_bytes(world, bytes + 296, world_take_number(world) % 64);
    }
}

static void ask(struct run *run, bool is_whole)
{
    struct service_world *world = &run->world;
    unsigned client = world_take(world) % WORLD_CLIENTS;
    uint8_t bytes[REQUEST_MAX] = {0};
    size_t size;

    if (is_whole) {
        fill_request(run, bytes, &size);
    } else {
        size = IPC_REQUEST_SIZE + world_take(world) * 2;
        ipc_put_u32(bytes, 0, world_take_number(world));
        (void)world_take_bytes(world, bytes + IPC_REQUEST_SIZE, size - IPC_REQUEST_SIZE);
    }
    world_ask(world, client, bytes, size, is_whole);
    assert(world->clients[client].owed == 0);
    remember_handle(run);
}

/* ---- the cluster ---- */

static void fill_set(struct node_set *set, uint8_t bits)
{
    node_set_init(set);
    for (uint32_t i = 0; i < 8; i++)
        if ((bits & 1u << i) != 0)
            node_set_add(set, i + 1);
}

static void synchronise(struct run *run)
{
    struct service_world *world = &run->world;
    unsigned done = world->sync_done_count;
    struct node_set members, transitional;

    run->members = world_take(world) | 1u << (OWN - 1);
    fill_set(&members, run->members);
    fill_set(&transitional, world_take(world));
    world_step(world, (struct service_event){.type = SERVICE_EV_SYNC_INIT,
                                             .u.init = {{1, 4}, &members, &transitional}});
    node_set_fini(&members);
    node_set_fini(&transitional);
    if (world_take(world) % 4 == 0) {
        world_step(world, (struct service_event){.type = SERVICE_EV_SYNC_ABORT});
        return;
    }
    world_step(world, (struct service_event){.type = SERVICE_EV_SYNC_PROCESS});
    assert(world->sync_done_count == done + 1);
    world_deliver_own(world);
    world_step(world, (struct service_event){.type = SERVICE_EV_SYNC_ACTIVATE});
}

static void hear(struct run *run)
{
    struct service_world *world = &run->world;
    enum totem_order order = world_take_order(world);
    uint32_t sender = world_take(world) % 9 + 1;
    uint8_t bytes[REQUEST_MAX] = {0};
    size_t size = 336;

    totem_put_u32(bytes, service_message_id(SERVICE_CMAP, 0), order);
    bytes[24] = world_take(world) % 4;
    for (size_t at = 48; at <= 48 + 288; at += 288) {
        totem_put_u16(bytes + at, 20, order);
        memcpy(bytes + at + 8, "totem.config_version", 20);
        bytes[at + 264] = world_take(world) % 2 == 0 ? CMAP_U64 : world_take(world);
        totem_put_u64(bytes + at + 272, world_take(world) % 2 == 0 ? 8 : world_take_number(world), order);
        totem_put_u32(bytes + at + 280, world_take_number(world), order);
    }
    if (world_take(world) % 2 == 0)
        size = world_take(world) * 2 + 16;
    if (world_take(world) % 2 == 0)
        (void)world_take_bytes(world, bytes + 16, world_take(world));
    world_deliver(world, sender, order, bytes, size);
}

static void change_keys(struct run *run)
{
    const char *name = names[world_take(&run->world) % NAMES];

    if (strcmp(name, "totem.version") == 0)
        return;
    (void)cmap_store_set_number(&run->keys, name, CMAP_U64, world_take(&run->world), &run->changes);
    cmap_service_tell(run->service, &run->changes, &run->world.out);
    assert(run->changes.count == 0);
    world_check(&run->world);
}

static void time_passes(struct run *run)
{
    run->world.now_ms += (uint64_t)world_take(&run->world) * 10;
    world_step(&run->world, (struct service_event){.type = SERVICE_EV_TIME});
    assert(cmap_service_deadline_ms(run->service) > run->world.now_ms);
}

static void happen(struct run *run)
{
    struct service_world *world = &run->world;

    switch (world_take(world) % 12) {
    case 0:
        world_connect(world, world_take(world) % WORLD_CLIENTS);
        break;
    case 1:
        world_gone(world, world_take(world) % WORLD_CLIENTS);
        break;
    case 2:
    case 3:
    case 4:
    case 5:
        ask(run, true);
        break;
    case 6:
        ask(run, false);
        break;
    case 7:
        synchronise(run);
        break;
    case 8:
        hear(run);
        break;
    case 9:
        change_keys(run);
        break;
    case 10:
        statistic(run, world_take(world) % STATISTICS, world_take(world));
        break;
    case 11:
        time_passes(run);
        break;
    }
    world_make_room(world);
}

static void check(struct run *run)
{
    struct cmap_value value;
    uint64_t number;

    assert(cmap_store_number(&run->keys, "totem.version", CMAP_U32, &number) && number == 2);
    for (const char *name = ""; (name = cmap_store_next(&run->keys, "", name, &value)) != NULL;)
        assert(cmap_name_is_valid(name) && cmap_value_is_valid(&value));
    for (unsigned i = 0; i < WORLD_CLIENTS; i++)
        assert(run->world.clients[i].owed == 0);
}

static uint64_t run_once(const uint8_t *data, size_t size)
{
    struct run run;
    uint64_t hash;

    start(&run, data, size);
    while (run.world.input_size > 0)
        happen(&run);
    check(&run);
    hash = run.world.hash;
    stop(&run);
    return hash;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    return world_run_twice(run_once, data, size);
}
