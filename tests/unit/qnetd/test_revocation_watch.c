/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests how the arbiter handles a list of revoked certificates that is missing, damaged or repaired, both at
 * startup and while it runs.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <qb/qbloop.h>
#include <qb/qbutil.h>

#include "certs/logic/serial.h"
#include "common/log/condition.h"
#include "qnetd/server/revocation.h"
#include "qnetd/settings.h"
#include "tests/unit/support/unit.h"

static char dir[] = "/tmp/quorate-revocation-XXXXXX";
static char cert_file[sizeof(dir) + 16], list_file[sizeof(dir) + 16];
static struct settings settings;
static struct revocation_watch watch;
static int changes;
static qb_loop_t *loop;
static struct tls_peer_names *peer;

static int set_up(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(dir));
    snprintf(cert_file, sizeof(cert_file), "%s/server.pem", dir);
    snprintf(list_file, sizeof(list_file), "%s/revoked", dir);
    settings.nss.dir = dir;
    settings.pem.cert_file = cert_file;
    loop = qb_loop_create();
    peer = calloc(1, sizeof(*peer) + sizeof(char *));
    assert_non_null(peer);
    peer->serial = certs_serial_new(1800000000, 0);
    peer->node = "";
    peer->count = 1;
    peer->names[0] = "alpha";
    return loop != NULL ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    free(peer);
    qb_loop_destroy(loop);
    unlink(list_file);
    return rmdir(dir);
}

GROUP_FIXTURE(set_up, tear_down);

static void put(const char *text)
{
    FILE *file = fopen(list_file, "w");

    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void on_change(void *data)
{
    (void)data;
    changes++;
}

#define GOOD "quorate-revocations 3\nuntil 1800000000 * /alpha\nend\n"
#define OTHER "quorate-revocations 3\nuntil 1700000000 * /alpha\nend\n"
#define EMPTY "quorate-revocations 3\nend\n"
#define DAMAGED "quorate-revocations 3\nuntil 1800000000 * /alpha\nen"

static void assert_reason(const char *words)
{
    const char *reason = revocation_reason(&watch, peer);

    assert_null(revocation_reason(&watch, NULL));
    if (words == NULL)
        assert_null(reason);
    else
        assert_non_null(reason != NULL ? strstr(reason, words) : NULL);
}

static bool has_condition(void)
{
    for (size_t i = 0; condition_at(i) != NULL; i++) {
        if (condition_at(i)->code == CONDITION_REVOCATIONS_UNREADABLE)
            return true;
    }
    return false;
}

TEST(missing_revocation_list_revokes_nothing)
{
    unlink(list_file);
    revocation_open(&watch, loop, &settings, on_change, NULL);
    assert_reason(NULL);
    revocation_close(&watch);
}

TEST(damaged_revocation_list_keeps_the_previous_list_in_force)
{
    put(GOOD);
    revocation_open(&watch, loop, &settings, on_change, NULL);
    assert_reason("has been revoked");
    put(DAMAGED);
    changes = 0;
    revocation_reload(&watch);
    assert_int_equal(changes, 0);
    assert_reason("has been revoked");
    put(OTHER);
    revocation_reload(&watch);
    assert_int_equal(changes, 1);
    assert_reason(NULL);
    put(DAMAGED);
    revocation_reload(&watch);
    assert_reason(NULL);
    revocation_close(&watch);
}

TEST(list_with_entries_stays_in_force_when_its_file_or_directory_goes_missing)
{
    put(GOOD);
    revocation_open(&watch, loop, &settings, on_change, NULL);
    assert_int_equal(unlink(list_file), 0);
    revocation_reload(&watch);
    assert_reason("has been revoked");
    assert_true(has_condition());
    assert_int_equal(rmdir(dir), 0);
    revocation_reload(&watch);
    assert_int_equal(mkdir(dir, 0700), 0);
    assert_reason("has been revoked");
    assert_true(has_condition());
    put(GOOD);
    revocation_reload(&watch);
    assert_reason("has been revoked");
    assert_false(has_condition());
    revocation_close(&watch);
}

TEST(valid_empty_list_ends_the_revocations_and_may_then_be_removed)
{
    put(GOOD);
    revocation_open(&watch, loop, &settings, on_change, NULL);
    put(EMPTY);
    revocation_reload(&watch);
    assert_reason(NULL);
    assert_int_equal(unlink(list_file), 0);
    revocation_reload(&watch);
    assert_reason(NULL);
    assert_false(has_condition());
    revocation_close(&watch);
}

TEST(damaged_revocation_list_at_startup_rejects_clients_until_fixed)
{
    put(DAMAGED);
    revocation_open(&watch, loop, &settings, on_change, NULL);
    assert_reason("cannot be read");
    revocation_reload(&watch);
    assert_reason("cannot be read");
    put(OTHER);
    revocation_reload(&watch);
    assert_reason(NULL);
    revocation_close(&watch);
}

static void give_up(void *data)
{
    (void)data;
    qb_loop_stop(loop);
}

static void on_awaited_change(void *data)
{
    on_change(data);
    qb_loop_stop(loop);
}

/* The log tells the administrator to remove or replace a damaged list, so rm or cp alone must be enough. */
TEST(removing_or_replacing_the_list_is_detected_without_a_reload)
{
    qb_loop_timer_handle timer;

    put(DAMAGED);
    revocation_open(&watch, loop, &settings, on_awaited_change, NULL);
    assert_reason("cannot be read");
    for (int round = 0; round < 2; round++) {
        changes = 0;
        if (round == 0)
            assert_int_equal(unlink(list_file), 0);
        else
            put(GOOD);
        assert_int_equal(qb_loop_timer_add(loop, QB_LOOP_MED, 10 * QB_TIME_NS_IN_SEC, NULL, give_up, &timer),
                         0);
        qb_loop_run(loop);
        (void)qb_loop_timer_del(loop, timer);
        assert_int_equal(changes, 1);
        assert_reason(round == 0 ? NULL : "has been revoked");
    }
    revocation_close(&watch);
}
