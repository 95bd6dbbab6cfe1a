/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the answers and events of the quorum service: API models, tracking, views, and the lists of joined
 * and left nodes. See docs/spec/corosync-ipc.md sections 4 and 7, and votequorum.md section 6.3.
 */
#include <stdio.h>
#include <string.h>

#include "core/services/ipc_wire.h"
#include "core/services/quorum.h"
#include "tests/unit/core/support/service_driver.h"
#include "tests/unit/support/unit.h"

#define OLD 70 /* the connection of a client with API model 0 */
#define NEW 71 /* the connection of a client with API model 1 */

static struct quorum *quorum;
static struct service_driver driver;
static char text[1024];

static void step(void *service, const struct service_event *event, struct outbox *out)
{
    quorum_step(service, event, out);
}

static void start(bool has_provider)
{
    quorum = quorum_new(has_provider);
    driver_init(&driver, quorum, step);
    for (uint64_t conn = OLD; conn <= NEW + 1; conn++)
        driver_connect(&driver, conn);
}

static int set_up(void **state)
{
    (void)state;
    start(true);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    quorum_free(quorum);
    driver_fini(&driver);
    return 0;
}

FIXTURE(set_up, tear_down);

__attribute__((format(printf, 1, 2))) static void tell(const char *format, ...)
{
    size_t used = strlen(text);
    va_list args;

    va_start(args, format);
    vsnprintf(text + used, sizeof(text) - used, format, args);
    va_end(args);
}

/* Appends `count` node IDs from offset `at` to the text, and returns the offset after them. */
static size_t tell_nodes(const char *name, const uint8_t *bytes, size_t at, uint32_t count)
{
    tell(" %s%s", name, count == 0 ? "none" : "");
    for (uint32_t i = 0; i < count; i++)
        tell("%s%u", i == 0 ? "" : ",", ipc_get_u32(bytes, at + 4 * (size_t)i));
    return at + 4 * (size_t)count;
}

static void tell_event(const uint8_t *bytes, size_t size)
{
    uint32_t id = ipc_get_u32(bytes, 0);
    size_t end;

    if (id == 3) {
        tell("quorum model 0 %u ring %u", ipc_get_u32(bytes, 24), (unsigned)ipc_get_u64(bytes, 32));
        end = tell_nodes("view ", bytes, 44, ipc_get_u32(bytes, 40));
    } else if (id == 6) {
        tell("quorum model 1 %u ring %u.%u", ipc_get_u32(bytes, 24), ipc_get_u32(bytes, 32),
             (unsigned)ipc_get_u64(bytes, 40));
        end = tell_nodes("view ", bytes, 52, ipc_get_u32(bytes, 48));
    } else {
        assert_int_equal(id, 7);
        tell("nodelist ring %u.%u", ipc_get_u32(bytes, 24), (unsigned)ipc_get_u64(bytes, 32));
        end = tell_nodes("members ", bytes, 60, ipc_get_u32(bytes, 40));
        end = tell_nodes("joined ", bytes, end, ipc_get_u32(bytes, 48));
        end = tell_nodes("left ", bytes, end, ipc_get_u32(bytes, 56));
    }
    assert_int_equal(size, end + 4);
    assert_int_equal(ipc_get_u32(bytes, end), 0);
}

/* Returns the answers and events of the last step as text. */
static const char *told(void)
{
    text[0] = '\0';
    for (size_t i = 0; i < driver.out.list.count; i++) {
        const struct outbox_item *item = outbox_at(&driver.out, i);
        const uint8_t *bytes = outbox_head_of(&driver.out, item);

        if (item->type == OUTBOX_NOTE)
            continue;
        assert_int_equal(ipc_get_u32(bytes, 8), item->head_size);
        tell("%s%u: ", text[0] == '\0' ? "" : "; ", (unsigned)item->conn);
        if (item->type == OUTBOX_EVENT)
            tell_event(bytes, item->head_size);
        else
            tell("answer %u value %u", ipc_get_u32(bytes, 16),
                 item->head_size > 24 ? ipc_get_u32(bytes, 24) : 0);
    }
    return text;
}

static const char *ask(uint64_t conn, enum quorum_request_type type, uint32_t parameter)
{
    request_begin(&driver, (int32_t)type, 24);
    request_u32(&driver, 16, parameter);
    request_send(&driver, conn);
    return told();
}

/* Builds a node set from a string of one-digit IDs, such as "123". */
static void read_set(struct node_set *set, const char *digits)
{
    node_set_init(set);
    for (; *digits != '\0'; digits++)
        node_set_add(set, (uint32_t)(*digits - '0'));
}

static void init(uint64_t seq, const char *members, const char *transitional)
{
    struct node_set member_set;
    struct node_set transitional_set;

    read_set(&member_set, members);
    read_set(&transitional_set, transitional);
    driver_step(&driver, (struct service_event){.type = SERVICE_EV_SYNC_INIT,
                                                .u.init = {{1, seq}, &member_set, &transitional_set}});
    assert_string_equal(told(), "");
    node_set_fini(&member_set);
    node_set_fini(&transitional_set);
}

static const char *activate(void)
{
    driver_step(&driver, (struct service_event){.type = SERVICE_EV_SYNC_PROCESS});
    assert_int_equal(out_count(&driver, OUTBOX_SYNC_DONE), 1);
    driver_step(&driver, (struct service_event){.type = SERVICE_EV_SYNC_ACTIVATE});
    return told();
}

static const char *report(bool quorate, uint64_t seq, const char *members)
{
    struct node_set set;

    read_set(&set, members);
    outbox_reset(&driver.out);
    quorum_report(quorum, quorate, (struct totem_ring_id){1, seq}, &set, &driver.out);
    node_set_fini(&set);
    return told();
}

TEST(client_gets_events_in_the_format_of_its_api_model)
{
    init(5, "123", "");
    activate();
    report(true, 5, "123");
    assert_string_equal(ask(OLD, QUORUM_GET_TYPE, 0), "70: answer 1 value 1");
    assert_string_equal(ask(NEW, QUORUM_MODEL_GET_TYPE, 1), "71: answer 1 value 1");
    assert_string_equal(ask(NEW, QUORUM_MODEL_GET_TYPE, 2), "71: answer 7 value 1");
    assert_string_equal(ask(OLD, QUORUM_TRACK_START, QUORUM_TRACK_CURRENT | QUORUM_TRACK_CHANGES),
                        "70: quorum model 0 1 ring 5 view 1,2,3; 70: answer 1 value 0");
    assert_string_equal(ask(NEW, QUORUM_TRACK_START, QUORUM_TRACK_CHANGES),
                        "71: nodelist ring 1.5 members 1,2,3 joined none left none; "
                        "71: quorum model 1 1 ring 1.5 view 1,2,3; 71: answer 1 value 0");
    init(9, "12", "12");
    assert_string_equal(activate(), "71: nodelist ring 1.9 members 1,2 joined none left 3");
    /* A client that connects now sees the old view and the new nodes, as long as votequorum has not
     * reported. */
    assert_string_equal(ask(NEW + 1, QUORUM_MODEL_GET_TYPE, 1), "72: answer 1 value 1");
    assert_string_equal(ask(NEW + 1, QUORUM_TRACK_START, QUORUM_TRACK_CURRENT),
                        "72: nodelist ring 1.9 members 1,2 joined none left none; "
                        "72: quorum model 1 1 ring 1.5 view 1,2,3; 72: answer 1 value 0");
    assert_string_equal(report(false, 9, "12"),
                        "70: quorum model 0 0 ring 9 view 1,2; 71: quorum model 1 0 ring 1.9 view 1,2");
    assert_string_equal(ask(OLD, QUORUM_GET_QUORATE, 0), "70: answer 1 value 0");
    assert_false(quorum_is_quorate(quorum));
}

TEST(starting_tracking_twice_fails_but_stopping_is_always_allowed)
{
    assert_string_equal(ask(OLD, QUORUM_TRACK_STOP, 0), "70: answer 1 value 0");
    assert_string_equal(ask(OLD, QUORUM_TRACK_START, 0), "70: answer 1 value 0");
    assert_string_equal(report(true, 5, "1"), "");
    assert_string_equal(ask(OLD, QUORUM_TRACK_START, QUORUM_TRACK_CURRENT),
                        "70: quorum model 0 1 ring 5 view 1; 70: answer 1 value 0");
    assert_string_equal(report(true, 5, "1"), "");
    assert_string_equal(ask(OLD, QUORUM_TRACK_START, QUORUM_TRACK_CHANGES_ONLY), "70: answer 1 value 0");
    assert_string_equal(report(true, 5, "1"), "70: quorum model 0 1 ring 5 view 1");
    assert_string_equal(ask(OLD, QUORUM_TRACK_START, QUORUM_TRACK_CURRENT),
                        "70: quorum model 0 1 ring 5 view 1; 70: answer 14 value 0");
    assert_string_equal(ask(OLD, QUORUM_TRACK_STOP, 0), "70: answer 1 value 0");
    assert_string_equal(report(true, 5, "1"), "");
}

TEST(disconnected_client_gets_no_notifications)
{
    ask(OLD, QUORUM_TRACK_START, QUORUM_TRACK_CHANGES);
    ask(NEW, QUORUM_TRACK_START, QUORUM_TRACK_CHANGES);
    driver_gone(&driver, OLD);
    assert_string_equal(told(), "");
    assert_string_equal(report(true, 5, "1"), "71: quorum model 0 1 ring 5 view 1");
}

static void start_model_1(void)
{
    ask(NEW, QUORUM_MODEL_GET_TYPE, 1);
    ask(NEW, QUORUM_TRACK_START, QUORUM_TRACK_CHANGES_ONLY);
    init(5, "123", "");
    assert_string_equal(activate(), "71: nodelist ring 1.5 members 1,2,3 joined 1,2,3 left none");
}

TEST(quickly_restarted_node_is_reported_as_both_left_and_joined)
{
    start_model_1();
    init(9, "123", "12");
    assert_string_equal(activate(), "71: nodelist ring 1.9 members 1,2,3 joined 3 left 3");
    init(13, "1234", "123");
    assert_string_equal(activate(), "71: nodelist ring 1.13 members 1,2,3,4 joined 4 left none");
}

TEST(node_lost_in_an_aborted_ring_is_reported_with_the_next_ring)
{
    start_model_1();
    init(9, "12", "12"); /* this ring without node 3 is never activated */
    init(13, "123", "123");
    assert_string_equal(activate(), "71: nodelist ring 1.13 members 1,2,3 joined 3 left 3");
}

TEST(node_without_a_quorum_provider_is_always_quorate)
{
    (void)tear_down(state);
    start(false);
    assert_string_equal(ask(OLD, QUORUM_GET_TYPE, 0), "70: answer 1 value 0");
    assert_string_equal(ask(OLD, QUORUM_GET_QUORATE, 0), "70: answer 1 value 1");
    assert_string_equal(ask(OLD, QUORUM_TRACK_START, QUORUM_TRACK_CHANGES),
                        "70: quorum model 0 1 ring 0 view none; 70: answer 1 value 0");
    init(5, "12", "1");
    assert_string_equal(activate(), "");
}
