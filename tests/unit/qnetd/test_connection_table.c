/* SPDX-License-Identifier: BSD-3-Clause */
#include <sys/socket.h>

#include "qnetd/server/connection.h"
#include "tests/unit/support/unit.h"

/* All tests share this table, and must leave it empty. */
static struct connection_table table;

static uint64_t add(void)
{
    struct connection *connection = connection_new(&table, socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0),
                                                   &(struct listener_peer){.text = "peer"});

    assert_ptr_equal(connection_table_get(&table, connection->id), connection);
    return connection->id;
}

static void drop(uint64_t id)
{
    struct connection *connection = connection_table_get(&table, id);

    assert_true(connection->id == id);
    connection_close(&table, connection);
    connection_table_free_closed(&table);
    assert_null(connection_table_get(&table, id));
}

TEST(stale_id_does_not_find_the_connection_that_reuses_its_slot)
{
    uint64_t first = add(), again;

    assert_null(connection_table_get(&table, 0));
    assert_null(connection_table_get(&table, UINT64_MAX));
    drop(first);
    again = add();
    assert_true((uint32_t)again == (uint32_t)first);  /* the slot is reused */
    assert_null(connection_table_get(&table, first)); /* but the old ID is no longer valid */
    drop(again);
}

TEST(table_grows_while_slot_numbers_stay_compact)
{
    enum { COUNT = 500 };
    uint64_t ids[COUNT];

    table.serial = UINT32_MAX - 5;
    for (size_t i = 0; i < COUNT; i++) {
        ids[i] = add();
        assert_true((uint32_t)ids[i] < 2 * COUNT && ids[i] >> 32 != 0);
    }
    assert_int_equal(table.count, COUNT);
    for (size_t i = 0; i < COUNT; i++)
        drop(ids[i]);
    assert_int_equal(table.count, 0);
}

static int set_up(void **state)
{
    (void)state;
    return connection_table_init(&table, &(struct message_stream_limits){.receive_size = 4096}) != Q_OK;
}

static int tear_down(void **state)
{
    (void)state;
    connection_table_fini(&table);
    return 0;
}

GROUP_FIXTURE(set_up, tear_down);
