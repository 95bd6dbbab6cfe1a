/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the change to a new key for the ring: which node announces what, and when the key is used
 * (docs/spec/totem-protocol.md section 15.5).
 */
#include <string.h>

#include "core/services/cfg/cfg.h"
#include "core/services/ipc_wire.h"
#include "tests/unit/core/support/service_driver.h"
#include "tests/unit/support/unit.h"

#define ME 2
#define MESSAGE_SIZE 24

static struct cfg *cfg;
static struct cmap_store keys;
static struct core_node nodes[] = {{.id = 1}, {.id = 2}, {.id = 3}};
static const struct core_config config = {.nodes = nodes, .node_count = 3};
static const struct link_status_table links;
static struct service_driver driver;

static void step(void *stepped, const struct service_event *event, struct outbox *out)
{
    cfg_step(stepped, event, out);
}

static int setup(void **state)
{
    (void)state;
    cmap_store_init(&keys);
    cfg = cfg_new(ME, 1);
    cfg_set_view(cfg, &config, &keys, &links);
    driver_init(&driver, cfg, step);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    driver_fini(&driver);
    cfg_free(cfg);
    cmap_store_fini(&keys);
    return 0;
}

FIXTURE(setup, teardown);

static struct outbox *fresh(void)
{
    outbox_reset(&driver.out);
    return &driver.out;
}

/* Asserts that the outbox has exactly one multicast, and returns its bytes. */
static const uint8_t *announcement(void)
{
    const struct outbox_item *item = out_item(&driver, OUTBOX_MULTICAST, 0);

    assert_int_equal(out_count(&driver, OUTBOX_MULTICAST), 1);
    assert_int_equal(item->head_size, MESSAGE_SIZE);
    return out_bytes(&driver, item);
}

static void deliver(uint32_t sender, const uint8_t *bytes)
{
    driver_deliver(&driver, sender, TOTEM_ORDER_OURS, bytes, MESSAGE_SIZE);
}

TEST(key_change_first_activates_the_new_key_and_then_discards_the_old)
{
    uint8_t first[MESSAGE_SIZE], second[MESSAGE_SIZE];

    cfg_crypto_changed(cfg, fresh());
    memcpy(first, announcement(), MESSAGE_SIZE);
    assert_int_equal(ipc_get_u32(first, 16), 1);
    deliver(1, first);
    assert_int_equal(driver.out.list.count, 0);
    driver_deliver(&driver, ME, TOTEM_ORDER_OURS, first, 23);
    assert_int_equal(driver.out.list.count, 0);
    deliver(ME, first);
    (void)out_task(&driver, 0, OUTBOX_CRYPTO_USE);
    memcpy(second, announcement(), MESSAGE_SIZE);
    assert_int_equal(ipc_get_u32(second, 16), 2);
    deliver(3, second);
    assert_int_equal(driver.out.list.count, 0);
    deliver(ME, first); /* a stray repeat of the first phase */
    assert_int_equal(driver.out.list.count, 0);
    deliver(ME, second);
    (void)out_task(&driver, 0, OUTBOX_CRYPTO_FORGET);
    deliver(ME, second);
    assert_int_equal(driver.out.list.count, 0);
}

/* A member that has not loaded the new key could not decrypt this node's messages. */
TEST(new_key_is_not_used_until_all_members_have_loaded_it)
{
    uint8_t first[MESSAGE_SIZE];

    assert_int_equal(cmap_store_set_text(&keys, "runtime.members.1.status", "joined", NULL), CS_ERROR_OK);
    assert_int_equal(cmap_store_set_text(&keys, "runtime.members.2.status", "joined", NULL), CS_ERROR_OK);
    assert_int_equal(cmap_store_set_text(&keys, "runtime.members.3.status", "left", NULL), CS_ERROR_OK);
    cfg_crypto_changed(cfg, fresh());
    memcpy(first, announcement(), MESSAGE_SIZE);
    deliver(ME, first);
    assert_int_equal(driver.out.list.count, 0);
    for (uint64_t now_ms = 10000; now_ms < 16000; now_ms += 1000) {
        driver_time(&driver, now_ms);
        assert_int_equal(cfg_deadline_ms(cfg), now_ms + 1000);
        if (now_ms == 10000)
            continue;
        assert_memory_equal(announcement(), first, MESSAGE_SIZE); /* repeated */
        if (now_ms == 15000)
            assert_non_null(
                strstr(out_text(&driver, out_item(&driver, OUTBOX_NOTE, 0)), "node 1 has not loaded it"));
        deliver(ME, first);
        assert_int_equal(driver.out.list.count, 0);
    }
    deliver(1, first);
    (void)out_task(&driver, 0, OUTBOX_CRYPTO_USE);
    assert_int_equal(cfg_deadline_ms(cfg), SERVICE_NEVER);
}

/* The reload may replace the key or take it back, so the node neither announces nor uses it meanwhile. */
TEST(new_key_is_not_used_while_a_reload_is_in_progress)
{
    uint8_t first[MESSAGE_SIZE], reload[MESSAGE_SIZE] = {0};

    service_header_put(reload, service_message_id(SERVICE_CFG, CFG_MESSAGE_RELOAD), MESSAGE_SIZE,
                       TOTEM_ORDER_OURS);
    assert_int_equal(cmap_store_set_text(&keys, "runtime.members.1.status", "joined", NULL), CS_ERROR_OK);
    cfg_crypto_changed(cfg, fresh());
    memcpy(first, announcement(), MESSAGE_SIZE);
    deliver(ME, first);

    deliver(1, reload);
    assert_int_equal(out_count(&driver, OUTBOX_MULTICAST), 0);
    deliver(1, first);
    assert_int_equal(driver.out.list.count, 0);
    cfg_reloaded(cfg, CS_ERROR_OK, fresh());
    cfg_crypto_changed(cfg, fresh());
    deliver(ME, first);
    (void)out_task(&driver, 0, OUTBOX_CRYPTO_USE);
}

TEST(cancelled_key_is_neither_announced_nor_used)
{
    uint8_t first[MESSAGE_SIZE];

    cfg_crypto_changed(cfg, fresh());
    memcpy(first, announcement(), MESSAGE_SIZE);
    cfg_crypto_cancel(cfg);
    assert_int_equal(cfg_deadline_ms(cfg), SERVICE_NEVER);
    deliver(ME, first);
    assert_int_equal(driver.out.list.count, 0);
}

TEST(key_replaced_during_a_key_change_is_not_used)
{
    uint8_t first[MESSAGE_SIZE], second[MESSAGE_SIZE];

    cfg_crypto_changed(cfg, fresh());
    memcpy(first, announcement(), MESSAGE_SIZE);
    cfg_crypto_changed(cfg, fresh());
    deliver(ME, first);
    assert_int_equal(driver.out.list.count, 0);
    deliver(ME, first);
    (void)out_task(&driver, 0, OUTBOX_CRYPTO_USE);
    memcpy(second, announcement(), MESSAGE_SIZE);
    cfg_crypto_changed(cfg, fresh()); /* before the old key has been discarded */
    deliver(ME, second);
    assert_int_equal(driver.out.list.count, 0);
    deliver(ME, first);
    (void)out_task(&driver, 0, OUTBOX_CRYPTO_USE);
    deliver(ME, second);
    (void)out_task(&driver, 0, OUTBOX_CRYPTO_FORGET);
}
