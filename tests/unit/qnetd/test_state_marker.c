/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the state marker, from which the arbiter decides whether the grant records on disk are complete. */
#include <string.h>

#include "qnetd/state/state_marker.h"
#include "tests/unit/support/unit.h"

#define BOOT "93b05ff5-167a-442c-9cf0-c203082ee37b"

/* Sets up the state that a recent crash leaves, in which the lock file is unchanged. */
static void after_crash(struct state_marker *marker, struct pid_lock *lock)
{
    static const struct pid_lock_trace trace = {true, 65024, 77, INT64_C(1795338740776484051), 1234};

    *marker = (struct state_marker){.boot_id = BOOT, .trusted = true, .alive_ms = 100000, .lock = trace};
    *lock = (struct pid_lock){.fd = -1, .before = trace};
}

/*
 * Sets up the state that a recent clean shutdown leaves: the lock file is gone, and its directory is
 * unchanged since.
 */
static void after_stop(struct state_marker *marker, struct pid_lock *lock)
{
    after_crash(marker, lock);
    marker->clean = true;
    marker->directory = (struct pid_lock_trace){true, 65024, 2, 5000, -1};
    lock->before = (struct pid_lock_trace){.pid = -1};
    lock->directory_before = marker->directory;
}

static const char *doubt(const struct state_marker *marker, const struct pid_lock *lock)
{
    return state_marker_doubt(marker, BOOT, 101000, 19000, lock);
}

TEST(marker_survives_encoding_and_decoding)
{
    struct state_marker marker, again;
    struct pid_lock lock;
    char text[STATE_MARKER_SIZE_MAX];
    size_t size;

    after_stop(&marker, &lock);
    marker.unknown_since_ms = 42;
    size = state_marker_encode(&marker, text);
    assert_true(state_marker_decode(text, size, &again));
    assert_string_equal(again.boot_id, BOOT);
    assert_true(again.trusted && again.clean);
    assert_int_equal(again.alive_ms, 100000);
    assert_int_equal(again.unknown_since_ms, 42);
    assert_true(pid_lock_trace_equal(&again.lock, &marker.lock));
    assert_true(pid_lock_trace_equal(&again.directory, &marker.directory));
    /* The marker is overwritten in place, so its length must not depend on the values. */
    marker = (struct state_marker){.boot_id = "x"};
    assert_int_equal(state_marker_encode(&marker, text), size);
}

TEST(damaged_marker_is_refused)
{
    struct state_marker marker, again;
    struct pid_lock lock;
    char text[STATE_MARKER_SIZE_MAX];
    size_t size;

    after_crash(&marker, &lock);
    size = state_marker_encode(&marker, text);
    for (size_t cut = 0; cut + 1 < size; cut++)
        assert_false(state_marker_decode(text, cut, &again));
    memset(text, 'x', sizeof(text));
    assert_false(state_marker_decode(text, sizeof(text), &again));
}

TEST(records_are_trusted_after_a_quick_restart)
{
    struct state_marker marker;
    struct pid_lock lock;

    after_crash(&marker, &lock);
    assert_null(doubt(&marker, &lock));
    after_stop(&marker, &lock);
    assert_null(doubt(&marker, &lock));
}

TEST(records_are_not_trusted_after_a_reboot)
{
    struct state_marker marker;
    struct pid_lock lock;

    after_crash(&marker, &lock);
    marker.boot_id[0] = 'a';
    assert_non_null(doubt(&marker, &lock));
    after_crash(&marker, &lock);
    assert_non_null(state_marker_doubt(&marker, "", 101000, 19000, &lock));
}

TEST(records_are_not_trusted_if_another_arbiter_ran_in_between)
{
    struct state_marker marker;
    struct pid_lock lock;

    after_crash(&marker, &lock);
    lock.before.pid = 99; /* another arbiter wrote its process ID */
    assert_non_null(doubt(&marker, &lock));
    after_crash(&marker, &lock);
    lock.before.modified_ns++; /* another arbiter happened to have the same process ID */
    assert_non_null(doubt(&marker, &lock));
    after_crash(&marker, &lock);
    lock.before.exists = false; /* the lock file was removed */
    assert_non_null(doubt(&marker, &lock));
    after_stop(&marker, &lock);
    lock.before.exists = true; /* another arbiter left its lock file */
    assert_non_null(doubt(&marker, &lock));
    after_stop(&marker, &lock);
    lock.directory_before.modified_ns++; /* another arbiter created and removed a lock file */
    assert_non_null(doubt(&marker, &lock));
    after_stop(&marker, &lock);
    lock.directory_before.inode++; /* the directory was recreated */
    assert_non_null(doubt(&marker, &lock));
}

TEST(records_are_not_trusted_after_a_long_downtime)
{
    struct state_marker marker;
    struct pid_lock lock;

    after_crash(&marker, &lock);
    assert_null(state_marker_doubt(&marker, BOOT, 160000, 0, &lock));
    assert_non_null(state_marker_doubt(&marker, BOOT, 160001, 0, &lock));
    assert_null(state_marker_doubt(&marker, BOOT, 370000, 270000, &lock));
    assert_non_null(state_marker_doubt(&marker, BOOT, 370001, 270000, &lock));
    assert_non_null(state_marker_doubt(&marker, BOOT, 99999, 270000, &lock));
}

TEST(records_are_not_trusted_if_the_marker_notes_a_write_failure)
{
    struct state_marker marker;
    struct pid_lock lock;

    after_crash(&marker, &lock);
    marker.trusted = false;
    assert_non_null(doubt(&marker, &lock));
}
