/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the cfg service with misbehaving clients and nodes. Besides the checks of service_world.h:
 *   - each reload order causes exactly one reload;
 *   - the node leaves at most once;
 *   - after a timer event, the next deadline is not in the past;
 *   - once all messages, reloads and timers are done, every request has been answered.
 * Every input runs twice. It is a sequence of events, each one byte followed by its data.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "core/services/cfg/cfg.h"
#include "core/services/ipc_wire.h"
#include "tests/fuzz/service_world.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define OWN 2
#define NODES 3
#define MESSAGE_MAX 304

struct run {
    struct service_world world;
    struct cfg *cfg;
    struct cmap_store keys;
    struct core_config config;
    struct core_node nodes[NODES];
    struct node_link_status node_links[NODES];
    struct link_status_table links;
    unsigned reloads_done;
};

static void step(void *service, const struct service_event *event, struct outbox *out)
{
    cfg_step(service, event, out);
}

static void start(struct run *run, const uint8_t *data, size_t size)
{
    memset(run, 0, sizeof(*run));
    world_init(&run->world, SERVICE_CFG, OWN, data, size);
    cmap_store_init(&run->keys);
    for (uint32_t i = 0; i < NODES; i++) {
        run->nodes[i].id = i + 1;
        run->nodes[i].addresses[i].family = i == 1 ? 6 : 4;
        run->node_links[i].node_id = i + 1;
        run->node_links[i].links[i].exists = true;
        memset(run->node_links[i].links[i].source, 's', LINK_STATUS_ADDRESS_SIZE);
    }
    run->config = (struct core_config){.nodes = run->nodes, .node_count = NODES};
    run->links = (struct link_status_table){run->node_links, NODES};
    run->cfg = cfg_new(OWN, 7);
    cfg_set_view(run->cfg, &run->config, &run->keys, &run->links);
    run->world.service = run->cfg;
    run->world.step = step;
}

static void stop(struct run *run)
{
    cfg_free(run->cfg);
    cmap_store_fini(&run->keys);
    world_fini(&run->world);
}

/* ---- what happens ---- */

static void ask(struct run *run, bool is_whole)
{
    struct service_world *world = &run->world;
    unsigned client = world_take(world) % WORLD_CLIENTS;
    uint8_t bytes[MESSAGE_MAX] = {0};
    size_t size = 288;

    if (is_whole) {
        ipc_put_u32(bytes, 0, world_take(world) % 13);
        ipc_put_u32(bytes, 16, world_take_number(world));
        ipc_put_u32(bytes, 24, world_take_number(world)); /* version, or the length of a reason */
        memset(bytes + 26, 'x', world_take(world));
    } else {
        size = IPC_REQUEST_SIZE + world_take(world);
        ipc_put_u32(bytes, 0, world_take_number(world));
        (void)world_take_bytes(world, bytes + IPC_REQUEST_SIZE, size - IPC_REQUEST_SIZE);
    }
    world_ask(world, client, bytes, size, is_whole);
}

static void hear(struct run *run)
{
    struct service_world *world = &run->world;
    enum totem_order order = world_take_order(world);
    uint32_t sender = world_take(world) % 4 + 1;
    uint8_t bytes[MESSAGE_MAX] = {0};
    size_t size = world_take(world) % 2 == 0 ? MESSAGE_MAX : world_take(world);

    totem_put_u32(bytes, service_message_id(SERVICE_CFG, world_take(world) % 6), order);
    totem_put_u32(bytes + 16, world_take_number(world), order);
    (void)world_take_bytes(world, bytes + 24, world_take(world) % 32);
    world_deliver(world, sender, order, bytes, size);
}

static void reload_done(struct run *run, enum cs_error result)
{
    if (run->reloads_done == run->world.task_counts[OUTBOX_RELOAD])
        return;
    run->reloads_done++;
    cfg_reloaded(run->cfg, result, &run->world.out);
    world_check(&run->world);
}

static void time_passes(struct run *run, uint64_t ms)
{
    run->world.now_ms += ms;
    world_step(&run->world, (struct service_event){.type = SERVICE_EV_TIME});
    assert(cfg_deadline_ms(run->cfg) > run->world.now_ms);
}

static void set_keys(struct run *run)
{
    char name[64];

    (void)snprintf(name, sizeof(name), "runtime.members.%u.status", world_take_number(&run->world));
    (void)cmap_store_set_text(&run->keys, name, world_take(&run->world) % 2 == 0 ? "joined" : "left", NULL);
    (void)cmap_store_set_number(&run->keys, "cfg.shutdown_timeout", CMAP_U32, world_take_number(&run->world),
                                NULL);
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
        ask(run, true);
        break;
    case 5:
        ask(run, false);
        break;
    case 6:
        hear(run);
        break;
    case 7:
        world_deliver_own(world);
        break;
    case 8:
        reload_done(run, world_take(world) % 2 == 0 ? CS_ERROR_OK : CS_ERROR_INVALID_PARAM);
        break;
    case 9:
        time_passes(run, (uint64_t)world_take(world) * 40);
        break;
    case 10:
        set_keys(run);
        break;
    case 11:
        if (world_take(world) % 4 == 0)
            cfg_shutdown(run->cfg, &world->out);
        else if (world_take(world) % 4 == 0)
            cfg_crypto_cancel(run->cfg);
        else
            cfg_crypto_changed(run->cfg, &world->out);
        world_check(world);
        break;
    }
    world_make_room(world);
    assert(world->task_counts[OUTBOX_LEAVE] <= 1);
}

/* Completes all messages, reloads and timers, and then checks that every request has been answered. */
static void come_to_an_end(struct run *run)
{
    struct service_world *world = &run->world;

    for (unsigned i = 0; i < 4 * WORLD_MESSAGES && world->message_count > 0; i++)
        world_deliver_own(world);
    assert(world->message_count == 0);
    /* Remove all members, because a change of key waits until every member has loaded the new key. */
    for (size_t i = 0; i < run->config.node_count; i++) {
        char name[64];

        (void)snprintf(name, sizeof(name), "runtime.members.%u.status", run->config.nodes[i].id);
        (void)cmap_store_set_text(&run->keys, name, "left", NULL);
    }
    while (run->reloads_done < world->task_counts[OUTBOX_RELOAD])
        reload_done(run, CS_ERROR_OK);
    for (unsigned i = 0; i < 3; i++)
        time_passes(run, (uint64_t)UINT32_MAX + 1);
    while (world->message_count > 0)
        world_deliver_own(world);
    assert(cfg_deadline_ms(run->cfg) == SERVICE_NEVER);
    for (unsigned i = 0; i < WORLD_CLIENTS; i++)
        assert(world->clients[i].owed == 0);
    assert(world->task_counts[OUTBOX_LEAVE] <= 1);
    assert(world->task_counts[OUTBOX_CRYPTO_FORGET] <= world->task_counts[OUTBOX_CRYPTO_USE]);
}

static uint64_t run_once(const uint8_t *data, size_t size)
{
    struct run run;
    uint64_t hash;

    start(&run, data, size);
    while (run.world.input_size > 0)
        happen(&run);
    come_to_an_end(&run);
    hash = run.world.hash;
    stop(&run);
    return hash;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    return world_run_twice(run_once, data, size);
}
