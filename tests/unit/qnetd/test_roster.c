/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests what the roster of clusters remembers and that it avoids needless writes. The tests use a real
 * directory.
 */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qnetd/state/roster.h"
#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

static struct driver driver;
static struct durable_dir durable;
static struct roster roster;
static qb_loop_t *loop;
static char path[64];
static durable_dir_written_fn tell_roster;
static unsigned writes;

static struct wire_bytes bytes_of(const char *name)
{
    return (struct wire_bytes){(const uint8_t *)name, strlen(name)};
}

static void on_written(void *context, int error)
{
    assert_int_equal(error, 0);
    writes++;
    tell_roster(context, error);
    qb_loop_stop(loop);
}

static void finish_writes(void)
{
    while (roster.writes_in_flight > 0)
        qb_loop_run(loop);
}

static void start(void)
{
    assert_int_equal(durable_dir_open(&durable, loop, path, NULL, NULL), Q_OK);
    roster_init(&roster, &durable, false);
    tell_roster = durable.on_written;
    durable.on_written = on_written;
    roster_restore(&roster);
    writes = 0;
}

static void stop_arbiter(void)
{
    roster_fini(&roster);
    durable_dir_close(&durable);
}

static void restart(void)
{
    stop_arbiter();
    start();
}

static int set_up(void **state)
{
    (void)state;
    strcpy(path, "/tmp/quorate-roster-XXXXXX");
    assert_non_null(mkdtemp(path));
    loop = qb_loop_create();
    driver_init(&driver);
    start();
    return 0;
}

static int remove_one(const char *name, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    (void)type;
    (void)place;
    return remove(name);
}

static int tear_down(void **state)
{
    (void)state;
    stop_arbiter();
    driver_fini(&driver);
    qb_loop_destroy(loop);
    return nftw(path, remove_one, 4, FTW_DEPTH);
}

FIXTURE(set_up, tear_down);

/*
 * Tells the roster about a node's INIT and node list, and waits for the writes. The arbiter logic must
 * already have processed both messages.
 */
static struct roster_node *arrive(const char *cluster, uint32_t id, bool is_verified)
{
    struct roster_node *node =
        roster_join(&roster, &(struct roster_arrival){bytes_of(cluster), id, id == 1 ? "n1" : NULL,
                                                      "::ffff:10.0.0.1:4711", is_verified,
                                                      .certificate_expires_s = 2000});

    roster_configure(&roster, driver.arbiter, node->cluster);
    finish_writes();
    return node;
}

static void leave(struct roster_node *node, int64_t time_s)
{
    roster_leave(&roster, driver.arbiter, node, time_s);
    finish_writes();
}

static struct roster_cluster *cluster_c(void)
{
    return roster_find(&roster, bytes_of("C"));
}

TEST(vanished_cluster_is_remembered_across_restarts_until_forgotten)
{
    const struct roster_node *last;

    driver_join(&driver, 1, 1, WIRE_ALGORITHM_FFSPLIT, "1,2");
    leave(arrive("C", 1, true), 1000);
    restart();
    assert_true(cluster_c()->is_vanished);
    last = roster_last_seen(cluster_c());
    assert_int_equal(last->last_seen_s, 1000);
    assert_false(last->is_before_restart);
    assert_string_equal(last->name, "n1");
    assert_string_equal(last->address, "10.0.0.1");
    assert_int_equal(last->certificate_expires_s, 2000);
    assert_int_equal(last->next->id, 2);
    roster_forget(&roster, cluster_c());
    restart();
    assert_null(cluster_c());
}

TEST(roster_is_not_rewritten_when_all_nodes_return_after_a_restart)
{
    driver_join(&driver, 1, 1, WIRE_ALGORITHM_FFSPLIT, "1,2");
    driver_join(&driver, 2, 2, WIRE_ALGORITHM_FFSPLIT, "1,2");
    for (int round = 0; round < 2; round++) {
        arrive("C", 1, true);
        arrive("C", 2, true);
        assert_int_equal(writes, round == 0 ? 2 : 0);
        restart();
        assert_true(roster_last_seen(cluster_c())->is_before_restart);
    }
}

TEST(flapping_nodes_cause_a_bounded_number_of_writes)
{
    struct roster_node *nodes[2];

    for (uint32_t i = 0; i < 2; i++) {
        driver_join(&driver, (int)i + 1, i + 1, WIRE_ALGORITHM_FFSPLIT, "1,2");
        nodes[i] = arrive("C", i + 1, true);
    }
    leave(nodes[0], 1);
    for (uint32_t i = 0; i < 200; i++) {
        leave(nodes[(i + 1) % 2], 2 + i);
        nodes[i % 2] = arrive("C", i % 2 + 1, true);
    }
    assert_in_range(writes, 10, 20);
    restart();
    assert_true(cluster_c()->nodes->is_before_restart && cluster_c()->nodes->next->is_before_restart);
}

TEST(node_removed_from_the_config_is_dropped_when_it_disconnects)
{
    driver_join(&driver, 1, 1, WIRE_ALGORITHM_FFSPLIT, "1,2");
    driver_join(&driver, 3, 3, WIRE_ALGORITHM_FFSPLIT, "1,2,3");
    arrive("C", 1, true);
    leave(arrive("C", 3, true), 1000);
    assert_null(cluster_c()->nodes->next->next);
}

TEST(client_that_sent_no_node_list_is_not_remembered)
{
    leave(arrive("C", 1, true), 1000);
    assert_null(cluster_c());
    assert_int_equal(writes, 0);
}

TEST(number_of_remembered_unauthenticated_clusters_is_limited)
{
    for (int i = 0; i < ROSTER_UNVERIFIED_MAX; i++) {
        char name[16];

        snprintf(name, sizeof(name), "other%d", i);
        arrive(name, 1, false);
    }
    driver_join(&driver, 1, 1, WIRE_ALGORITHM_FFSPLIT, "1,2");
    leave(arrive("C", 1, false), 1000);
    assert_null(cluster_c());
    assert_int_equal(writes, 0);
    leave(arrive("C", 1, true), 1000);
    assert_non_null(cluster_c());
}
