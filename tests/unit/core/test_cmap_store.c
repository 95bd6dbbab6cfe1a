/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the key/value map (docs/spec/corosync-ipc.md section 5): every type with every operation, names,
 * iteration while the map changes, every combination of a tracker's bits, and the limits.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "core/cmap/store.h"
#include "tests/unit/support/unit.h"

static struct cmap_store store;
static struct cmap_changes changes;
static struct cmap_client one, other;

static int set_up(void **state)
{
    (void)state;
    cmap_store_init(&store);
    cmap_changes_init(&changes);
    cmap_client_init(&one, 1);
    cmap_client_init(&other, 2);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    cmap_client_fini(&store, &one);
    cmap_client_fini(&store, &other);
    cmap_changes_fini(&changes);
    cmap_store_fini(&store);
    return 0;
}

FIXTURE(set_up, tear_down);

static enum cs_error set(const char *name, enum cmap_type type, const void *bytes, size_t size)
{
    return cmap_client_set(&store, name, (struct cmap_value){type, size, bytes}, &changes);
}

static void set_text(const char *name, const char *text)
{
    assert_int_equal(set(name, CMAP_TEXT, text, strlen(text)), CS_ERROR_OK);
}

static void expect(const char *name, enum cmap_type type, const void *bytes, size_t size)
{
    struct cmap_value value;

    assert_int_equal(cmap_store_get(&store, name, &value), CS_ERROR_OK);
    assert_int_equal(value.type, type);
    assert_int_equal(value.size, size);
    assert_memory_equal(value.bytes, bytes, size);
}

/* ---- values ---- */

TEST(set_accepts_only_sizes_that_fit_the_type)
{
    static const size_t expected[] = {0, 1, 1, 2, 2, 4, 4, 8, 8, 4, 8};
    static char bytes[CMAP_VALUE_MAX + 2];

    memset(bytes, 'x', sizeof(bytes));
    for (int type = -1; type <= 20; type++)
        for (size_t size = 0; size <= CMAP_VALUE_MAX + 1; size += size < 20 ? 1 : size < 16000 ? 1000 : 1) {
            enum cs_error error = set("key", (enum cmap_type)type, bytes, size);
            bool good = type >= 1 && type <= 10    ? size == expected[type]
                        : type == 11 || type == 12 ? size <= CMAP_VALUE_MAX
                                                   : false;
            assert_int_equal(error, good ? CS_ERROR_OK : CS_ERROR_INVALID_PARAM);
            if (good && type != 11)
                expect("key", (enum cmap_type)type, bytes, size);
        }
}

TEST(text_values_are_nul_terminated_and_reject_embedded_nul)
{
    assert_int_equal(set("key", CMAP_TEXT, NULL, 0), CS_ERROR_OK);
    expect("key", CMAP_TEXT, "", 1);
    assert_int_equal(set("key", CMAP_TEXT, "", 1), CS_ERROR_OK);
    expect("key", CMAP_TEXT, "", 1);
    assert_int_equal(set("key", CMAP_TEXT, "abc", 3), CS_ERROR_OK);
    expect("key", CMAP_TEXT, "abc", 4);
    assert_int_equal(set("key", CMAP_TEXT, "abc", 4), CS_ERROR_OK);
    expect("key", CMAP_TEXT, "abc", 4);
    assert_int_equal(set("key", CMAP_TEXT, "abc\0x", 5), CS_ERROR_INVALID_PARAM);
    assert_int_equal(set("key", CMAP_TEXT, "\0x", 2), CS_ERROR_INVALID_PARAM);
    assert_int_equal(set("key", CMAP_TEXT, "abc\0\0", 5), CS_ERROR_INVALID_PARAM);
    expect("key", CMAP_TEXT, "abc", 4);
    assert_string_equal(cmap_store_text(&store, "key"), "abc");
    assert_int_equal(set("bin", CMAP_BINARY, "a\0b\0", 4), CS_ERROR_OK);
    expect("bin", CMAP_BINARY, "a\0b\0", 4);
    assert_int_equal(set("bin", CMAP_BINARY, NULL, 0), CS_ERROR_OK);
    expect("bin", CMAP_BINARY, "", 0);
    assert_null(cmap_store_text(&store, "bin"));
}

TEST(get_into_a_too_small_buffer_fails_but_reports_the_size)
{
    struct cmap_value value;

    assert_int_equal(cmap_client_get(&store, "key", 0, &value), CS_ERROR_NOT_EXIST);
    for (int type = 1; type <= 12; type++) {
        size_t size = type < 11 ? cmap_type_size((enum cmap_type)type) : 5;
        size_t stored = size + (type == 11);
        assert_int_equal(set("key", (enum cmap_type)type, "abcdefgh", size), CS_ERROR_OK);
        for (size_t room = 0; room < 12; room++) {
            enum cs_error error = cmap_client_get(&store, "key", room, &value);
            assert_int_equal(error, room > 0 && room < stored ? CS_ERROR_INVALID_PARAM : CS_ERROR_OK);
            assert_int_equal(value.type, type);
            assert_int_equal(value.size, stored);
        }
    }
}

/* Truncates `number` to `size` bytes. */
static uint64_t narrow(uint64_t number, size_t size)
{
    return size == 8 ? number : number & (((uint64_t)1 << (size * 8)) - 1);
}

TEST(adjust_wraps_integers_and_rejects_other_types)
{
    static const int32_t steps[] = {1, -1, 0, 2, INT32_MAX, INT32_MIN, 300, -70000};
    static const uint64_t starts[] = {0,     1,         127,        128,       255,       32767,
                                      65535, INT32_MAX, UINT32_MAX, INT64_MAX, UINT64_MAX};
    struct cmap_value value;

    assert_int_equal(cmap_client_adjust(&store, "key", 1, &changes), CS_ERROR_NOT_EXIST);
    for (int t = CMAP_I8; t <= CMAP_U64; t++)
        for (size_t s = 0; s < ARRAY_COUNT(starts); s++)
            for (size_t i = 0; i < ARRAY_COUNT(steps); i++) {
                enum cmap_type type = (enum cmap_type)t;
                uint64_t after = starts[s] + (uint64_t)(int64_t)steps[i];
                assert_int_equal(cmap_store_set_number(&store, "key", type, starts[s], NULL), CS_ERROR_OK);
                assert_int_equal(cmap_client_adjust(&store, "key", steps[i], &changes), CS_ERROR_OK);
                assert_int_equal(cmap_store_get(&store, "key", &value), CS_ERROR_OK);
                assert_int_equal(value.type, type);
                assert_int_equal(cmap_value_unsigned(&value), narrow(after, value.size));
            }
    for (int t = CMAP_FLOAT; t <= CMAP_BINARY; t++) {
        enum cmap_type type = (enum cmap_type)t;
        size_t size = t < CMAP_TEXT ? cmap_type_size(type) : 1;
        assert_int_equal(set("key", type, "12345678", size), CS_ERROR_OK);
        assert_int_equal(cmap_client_adjust(&store, "key", 1, &changes), CS_ERROR_INVALID_PARAM);
    }
}

TEST(signed_integer_types_are_sign_extended)
{
    for (int t = CMAP_I8; t <= CMAP_U64; t++) {
        struct cmap_value value = CMAP_INTEGER((enum cmap_type)t, UINT64_MAX);
        bool has_sign = t % 2 == 1 || t == CMAP_U64; /* UINT64_MAX also becomes -1 as an int64_t */
        assert_int_equal(cmap_value_signed(&value), has_sign ? -1 : (int64_t)narrow(UINT64_MAX, value.size));
    }
}

TEST(reading_a_number_as_the_wrong_type_fails)
{
    uint64_t number = 77;

    assert_int_equal(cmap_store_set_number(&store, "key", CMAP_U32, 5, NULL), CS_ERROR_OK);
    assert_false(cmap_store_number(&store, "key", CMAP_I32, &number));
    assert_false(cmap_store_number(&store, "no.key", CMAP_U32, &number));
    assert_int_equal(number, 77);
    assert_true(cmap_store_number(&store, "key", CMAP_U32, &number));
    assert_int_equal(number, 5);
    assert_null(cmap_store_text(&store, "key"));
}

TEST(changing_the_type_of_a_key_reports_old_and_new_value)
{
    uint64_t handle;

    assert_int_equal(cmap_tracker_add(&store, &one, "key", CMAP_ON_MODIFY, 9, &handle), CS_ERROR_OK);
    for (int from = 1; from <= 12; from++)
        for (int to = 1; to <= 12; to++) {
            size_t from_size = from < 11 ? cmap_type_size((enum cmap_type)from) : 4;
            size_t to_size = to < 11 ? cmap_type_size((enum cmap_type)to) : 4;
            assert_int_equal(set("key", (enum cmap_type)from, "abcdefgh", from_size), CS_ERROR_OK);
            cmap_changes_reset(&changes);
            assert_int_equal(set("key", (enum cmap_type)to, "abcdefgh", to_size), CS_ERROR_OK);
            assert_int_equal(changes.count, from != to);
            assert_int_equal(changes.notice_count, from != to);
            if (from == to)
                continue;
            assert_int_equal(changes.items[0].event, CMAP_ON_MODIFY);
            assert_int_equal(changes.items[0].old_value.type, from);
            assert_int_equal(changes.items[0].old_value.size, from_size + (from == 11));
            assert_memory_equal(changes.items[0].old_value.bytes, "abcdefgh", from_size);
            assert_int_equal(changes.items[0].new_value.type, to);
            assert_int_equal(changes.items[0].new_value.size, to_size + (to == 11));
            assert_memory_equal(changes.items[0].new_value.bytes, "abcdefgh", to_size);
        }
}

/* ---- names ---- */

TEST(key_names_of_invalid_length_or_characters_are_rejected)
{
    char name[300];

    memset(name, 'n', sizeof(name));
    for (size_t length = 0; length < 299; length++) {
        name[length] = '\0';
        assert_int_equal(set(name, CMAP_U8, "x", 1),
                         length < 3 || length > 255 ? CS_ERROR_NAME_TOO_LONG : CS_ERROR_OK);
        name[length] = 'n';
    }
    for (int c = 1; c < 256; c++) {
        const char text[] = {'a', (char)c, 'b', '\0'};
        bool good = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                    strchr("._-/:", c) != NULL;
        assert_int_equal(set(text, CMAP_U8, "x", 1), good ? CS_ERROR_OK : CS_ERROR_NAME_TOO_LONG);
    }
    /* The value is validated first. The name is validated only when a key is created. */
    assert_int_equal(set("a b", CMAP_U8, "x", 2), CS_ERROR_INVALID_PARAM);
    assert_int_equal(cmap_client_delete(&store, "a b", &changes), CS_ERROR_NOT_EXIST);
    assert_int_equal(cmap_client_adjust(&store, "a b", 1, &changes), CS_ERROR_NOT_EXIST);
}

TEST(clients_cannot_change_read_only_keys)
{
    static const char *const always[] = {"internal_configuration.service.0.name",
                                         "runtime.services.cfg.0.tx",
                                         "runtime.config.totem.token",
                                         "runtime.totem.members.1.ip",
                                         "uidgid.config.uid.5",
                                         "system.sched_rr",
                                         "nodelist.local_node_pos",
                                         "nodelist.node.0.name",
                                         "totem.crypto_model",
                                         "totem.crypto_cipher",
                                         "totem.crypto_hash",
                                         "totem.keyfile",
                                         "totem.key",
                                         "totem.secauth",
                                         "totem.ip_version",
                                         "totem.rrp_mode",
                                         "totem.transport",
                                         "totem.cluster_name",
                                         "totem.knet_compression_level",
                                         "totem.knet_compression_model",
                                         "totem.knet_compression_threshold",
                                         "totem.netmtu",
                                         "totem.threads",
                                         "totem.version",
                                         "totem.nodeid",
                                         "totem.clear_node_high_bit",
                                         "config.reload_in_progress",
                                         "config.totemconfig_reload_in_progress"};
    static const char *const with_votequorum[] = {
        "quorum.allow_downscale",         "quorum.wait_for_all",
        "quorum.last_man_standing",       "quorum.last_man_standing_window",
        "quorum.expected_votes_tracking", "quorum.auto_tie_breaker",
        "quorum.auto_tie_breaker_node"};
    static const char *const never[] = {"quorum.expected_votes",
                                        "quorum.two_node",
                                        "totem.token",
                                        "totem.keys",
                                        "runtime.members.1.status",
                                        "uidgid.uid.5",
                                        "system",
                                        "nodelist",
                                        "own.key",
                                        "config.reload_status",
                                        "quorum.device.votes",
                                        "totem.interface.0.ttl"};

    for (int votequorum = 0; votequorum < 2; votequorum++) {
        store.votequorum_runs = votequorum;
        for (size_t i = 0; i < ARRAY_COUNT(always); i++) {
            assert_int_equal(set(always[i], CMAP_U8, "x", 1), CS_ERROR_ACCESS);
            assert_int_equal(set(always[i], CMAP_U8, "x", 99), CS_ERROR_ACCESS);
            assert_int_equal(cmap_client_delete(&store, always[i], &changes), CS_ERROR_ACCESS);
            assert_int_equal(cmap_client_adjust(&store, always[i], 1, &changes), CS_ERROR_ACCESS);
            assert_int_equal(cmap_store_set_text(&store, always[i], "the daemon may", &changes), CS_ERROR_OK);
        }
        for (size_t i = 0; i < ARRAY_COUNT(with_votequorum); i++)
            assert_int_equal(set(with_votequorum[i], CMAP_U8, "x", 1),
                             votequorum ? CS_ERROR_ACCESS : CS_ERROR_OK);
        for (size_t i = 0; i < ARRAY_COUNT(never); i++)
            assert_int_equal(set(never[i], CMAP_U8, "x", 1), CS_ERROR_OK);
    }
}

/* ---- iteration ---- */

static void expect_next(uint64_t handle, const char *name)
{
    struct cmap_value value;
    const char *next = NULL;
    enum cs_error error = cmap_iterator_next(&store, &one, handle, &next, &value);

    assert_int_equal(error, name == NULL ? CS_ERROR_NO_SECTIONS : CS_ERROR_OK);
    if (name != NULL)
        assert_string_equal(next, name);
}

TEST(iteration_returns_keys_with_the_prefix_in_byte_order)
{
    uint64_t all, ord, ord_dot, none;

    set_text("ord.x", "");
    set_text("ord", "");
    set_text("order", "");
    set_text("ORD", "");
    set_text("ord:x", "");
    set_text("ord.10", "");
    set_text("ord.9", "");
    assert_int_equal(cmap_iterator_add(&store, &one, "", &all), CS_ERROR_OK);
    assert_int_equal(cmap_iterator_add(&store, &one, "ord", &ord), CS_ERROR_OK);
    assert_int_equal(cmap_iterator_add(&store, &one, "ord.", &ord_dot), CS_ERROR_OK);
    assert_int_equal(cmap_iterator_add(&store, &one, "oro", &none), CS_ERROR_OK);
    expect_next(all, "ORD");
    expect_next(all, "ord");
    expect_next(ord, "ord");
    expect_next(ord, "ord.10");
    expect_next(ord, "ord.9");
    expect_next(ord, "ord.x");
    expect_next(ord, "ord:x");
    expect_next(ord, "order");
    expect_next(ord, NULL);
    expect_next(ord, NULL);
    expect_next(ord_dot, "ord.10");
    expect_next(ord_dot, "ord.9");
    expect_next(ord_dot, "ord.x");
    expect_next(ord_dot, NULL);
    expect_next(none, NULL);
    expect_next(all, "ord.10");
}

TEST(iteration_continues_while_keys_are_added_and_deleted)
{
    uint64_t handle;
    char name[16];

    for (int i = 0; i < 10; i++) {
        snprintf(name, sizeof(name), "key.%d", i);
        set_text(name, "");
    }
    assert_int_equal(cmap_iterator_add(&store, &one, "key.", &handle), CS_ERROR_OK);
    for (int i = 0; i < 9; i += 2) {
        snprintf(name, sizeof(name), "key.%d", i);
        expect_next(handle, name);
        assert_int_equal(cmap_client_delete(&store, name, &changes), CS_ERROR_OK);
        snprintf(name, sizeof(name), "key.%d", i + 1);
        assert_int_equal(cmap_client_delete(&store, name, &changes), CS_ERROR_OK);
    }
    expect_next(handle, NULL);
    set_text("key.9x", "");
    set_text("key.0", "");
    expect_next(handle, "key.9x");
    expect_next(handle, NULL);
}

TEST(handle_is_valid_only_for_the_client_that_created_it)
{
    struct cmap_value value;
    const char *name;
    uint64_t iterator, tracker, cookie;

    assert_int_equal(cmap_iterator_add(&store, &one, "", &iterator), CS_ERROR_OK);
    assert_int_equal(cmap_tracker_add(&store, &one, "key", CMAP_ON_ADD, 7, &tracker), CS_ERROR_OK);
    assert_int_equal(cmap_iterator_next(&store, &other, iterator, &name, &value), CS_ERROR_BAD_HANDLE);
    assert_int_equal(cmap_iterator_remove(&store, &other, iterator), CS_ERROR_BAD_HANDLE);
    assert_int_equal(cmap_iterator_remove(&store, &one, tracker), CS_ERROR_BAD_HANDLE);
    assert_int_equal(cmap_tracker_remove(&store, &one, iterator, &cookie), CS_ERROR_BAD_HANDLE);
    assert_int_equal(cmap_tracker_remove(&store, &other, tracker, &cookie), CS_ERROR_BAD_HANDLE);
    assert_int_equal(cmap_iterator_remove(&store, &one, 0), CS_ERROR_BAD_HANDLE);
    assert_int_equal(cmap_iterator_remove(&store, &one, UINT64_MAX), CS_ERROR_BAD_HANDLE);
    assert_int_equal(cmap_iterator_remove(&store, &one, iterator), CS_ERROR_OK);
    assert_int_equal(cmap_iterator_remove(&store, &one, iterator), CS_ERROR_BAD_HANDLE);
    assert_int_equal(cmap_tracker_remove(&store, &one, tracker, &cookie), CS_ERROR_OK);
    assert_int_equal(cookie, 7);
    assert_int_equal(cmap_tracker_remove(&store, &one, tracker, &cookie), CS_ERROR_BAD_HANDLE);
    /* A handle is never reused. */
    assert_int_equal(cmap_iterator_add(&store, &one, "", &cookie), CS_ERROR_OK);
    assert_int_not_equal(cookie, iterator);
    assert_int_not_equal(cookie, tracker);
}

/* ---- tracking ---- */

TEST(tracker_is_notified_only_if_its_name_and_flags_match)
{
    static const char *const tracked[] = {"", "key", "key.a", "key.a.b", "key.b"};
    struct {
        const char *name;
        uint32_t bits;
    } trackers[5 * 16];

    for (uint32_t i = 0; i < 5 * 16; i++) {
        uint64_t handle;
        trackers[i].name = tracked[i / 16];
        trackers[i].bits = i % 16;
        assert_int_equal(
            cmap_tracker_add(&store, i % 2 ? &one : &other, trackers[i].name, trackers[i].bits, i, &handle),
            CS_ERROR_OK);
    }
    for (int event = 1; event <= 4; event *= 2) {
        bool told[5 * 16] = {false};
        size_t expected = 0;
        if (event == CMAP_ON_DELETE || event == CMAP_ON_MODIFY)
            set_text("key.a", "old");
        cmap_changes_reset(&changes);
        if (event == CMAP_ON_DELETE)
            assert_int_equal(cmap_client_delete(&store, "key.a", &changes), CS_ERROR_OK);
        else
            set_text("key.a", "new");
        if (event == CMAP_ON_MODIFY)
            assert_int_equal(cmap_store_delete(&store, "key.a", NULL), CS_ERROR_OK);
        assert_int_equal(changes.count, 1);
        assert_int_equal(changes.items[0].event, event);
        assert_string_equal(changes.items[0].name, "key.a");
        assert_int_equal(changes.items[0].new_value.type, event == CMAP_ON_DELETE ? CMAP_NONE : CMAP_TEXT);
        assert_int_equal(changes.items[0].new_value.size, event == CMAP_ON_DELETE ? 0 : 4);
        assert_int_equal(changes.items[0].old_value.type, event == CMAP_ON_ADD ? CMAP_NONE : CMAP_TEXT);
        assert_int_equal(changes.items[0].old_value.size, event == CMAP_ON_ADD ? 0 : 4);
        for (size_t i = 0; i < changes.notice_count; i++) {
            uint64_t cookie = changes.notices[i].cookie;
            assert_false(told[cookie]);
            told[cookie] = true;
            assert_int_equal(changes.notices[i].client_id, cookie % 2 ? 1 : 2);
        }
        for (size_t i = 0; i < 5 * 16; i++) {
            bool exact = strcmp(trackers[i].name, "key.a") == 0;
            bool prefix = strncmp("key.a", trackers[i].name, strlen(trackers[i].name)) == 0;
            bool matches = (trackers[i].bits & CMAP_ON_PREFIX) ? prefix : exact;
            assert_int_equal(told[i], matches && (trackers[i].bits & (uint32_t)event));
            expected += told[i];
        }
        assert_int_equal(changes.notice_count, expected);
    }
}

static void track(const char *name, uint32_t bits, uint64_t cookie)
{
    uint64_t handle;

    assert_int_equal(cmap_tracker_add(&store, &one, name, bits, cookie, &handle), CS_ERROR_OK);
}

TEST(most_specific_tracker_is_notified_first)
{
    const uint32_t all = CMAP_ON_ADD | CMAP_ON_MODIFY | CMAP_ON_DELETE;

    track("", all | CMAP_ON_PREFIX, 5);
    track("key", all | CMAP_ON_PREFIX, 4);
    track("key.a", all | CMAP_ON_PREFIX, 2);
    track("key.a", all, 0);
    track("key.", all | CMAP_ON_PREFIX, 3);
    track("key.a", all, 1);
    set_text("key.a", "x");
    assert_int_equal(changes.notice_count, 6);
    for (size_t i = 0; i < 6; i++) {
        assert_int_equal(changes.notices[i].cookie, i);
        assert_int_equal(changes.notices[i].change_index, 0);
    }
    set_text("key.b", "x");
    assert_int_equal(changes.count, 2);
    assert_int_equal(changes.notice_count, 9);
    assert_int_equal(changes.notices[6].change_index, 1);
}

TEST(failed_or_no_op_writes_notify_no_tracker)
{
    uint64_t handle, cookie;

    set_text("key", "x");
    assert_int_equal(changes.count, 0);
    track("key", CMAP_ON_MODIFY | CMAP_ON_DELETE, 1);
    set_text("key", "x");
    assert_int_equal(set("key", CMAP_TEXT, "x", 2), CS_ERROR_OK);
    assert_int_equal(set("key", CMAP_U16, "x", 1), CS_ERROR_INVALID_PARAM);
    set_text("keys", "x");
    assert_int_equal(changes.count, 0);
    assert_int_equal(cmap_store_set_number(&store, "key", CMAP_U8, 5, &changes), CS_ERROR_OK);
    assert_int_equal(cmap_client_adjust(&store, "key", 0, &changes), CS_ERROR_OK);
    assert_int_equal(changes.count, 1);
    assert_int_equal(cmap_tracker_add(&store, &one, "key", 16, 1, &handle), CS_ERROR_INVALID_PARAM);
    assert_int_equal(cmap_tracker_add(&store, &one, "key", 0x80000001, 1, &handle), CS_ERROR_INVALID_PARAM);
    /* A tracker that was removed gets no notification. */
    cmap_client_fini(&store, &one);
    set_text("key", "z");
    assert_int_equal(changes.count, 1);
    assert_int_equal(cmap_tracker_remove(&store, &one, handle, &cookie), CS_ERROR_BAD_HANDLE);
}

/* ---- limits ---- */

TEST(new_key_beyond_the_key_limit_is_refused)
{
    char name[32];

    for (int i = 0; i < CMAP_KEYS_MAX; i++) {
        snprintf(name, sizeof(name), "key.%d", i);
        assert_int_equal(set(name, CMAP_U8, "x", 1), CS_ERROR_OK);
    }
    assert_int_equal(set("one.more", CMAP_U8, "x", 1), CS_ERROR_NO_RESOURCES);
    assert_int_equal(set("key.0", CMAP_U8, "y", 1), CS_ERROR_OK);
    assert_int_equal(cmap_client_delete(&store, "key.1", &changes), CS_ERROR_OK);
    assert_int_equal(set("one.more", CMAP_U8, "x", 1), CS_ERROR_OK);
}

TEST(value_beyond_the_memory_limit_is_refused)
{
    static char bytes[CMAP_VALUE_MAX];
    char name[32];
    int count = 0;

    for (;; count++) {
        enum cs_error error;
        snprintf(name, sizeof(name), "key.%d", count);
        error = set(name, CMAP_BINARY, bytes, sizeof(bytes));
        if (error == CS_ERROR_NO_RESOURCES)
            break;
        assert_int_equal(error, CS_ERROR_OK);
    }
    assert_true(count >= 2000 && (size_t)count <= CMAP_BYTES_MAX / sizeof(bytes));
    assert_true(store.byte_count <= CMAP_BYTES_MAX);
    assert_int_equal(set("key.0", CMAP_U8, bytes, 1), CS_ERROR_OK);
    assert_int_equal(set("key.x", CMAP_BINARY, bytes, sizeof(bytes) / 2), CS_ERROR_OK);
}

TEST(handles_beyond_the_per_client_limit_are_refused)
{
    uint64_t handle, cookie;

    for (int i = 0; i < CMAP_HANDLES_PER_CLIENT_MAX; i++)
        if (i % 2)
            assert_int_equal(cmap_iterator_add(&store, &one, "", &handle), CS_ERROR_OK);
        else
            assert_int_equal(cmap_tracker_add(&store, &one, "", 15, 0, &handle), CS_ERROR_OK);
    assert_int_equal(cmap_iterator_add(&store, &one, "", &cookie), CS_ERROR_NO_RESOURCES);
    assert_int_equal(cmap_tracker_add(&store, &one, "", 15, 0, &cookie), CS_ERROR_NO_RESOURCES);
    assert_int_equal(cmap_iterator_add(&store, &other, "", &cookie), CS_ERROR_OK);
    assert_int_equal(cmap_iterator_remove(&store, &one, handle), CS_ERROR_OK);
    assert_int_equal(cmap_tracker_add(&store, &one, "", 15, 0, &cookie), CS_ERROR_OK);
}
