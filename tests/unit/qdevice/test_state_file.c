/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the device's state file, and the background writer behind it. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "qdevice/state_file.h"
#include "tests/unit/support/unit.h"

static const struct agent_stored example = {
    {UINT64_C(0x8c01d2e3f4a5b6c7), WIRE_FOREVER_S, 300}, UINT64_MAX, 2, 9, {2, {7, 8}}};

static char parent[64], directory[80], path[96];
static struct state_file file;
static qb_loop_t *loop;
static bool was_stored;

static void on_event(void *context, struct agent_event *event)
{
    (void)context;
    was_stored = event->u.stored.ok;
    qb_loop_stop(loop);
}

static bool store(void)
{
    assert_true(state_file_write(&file, &example));
    qb_loop_run(loop);
    return was_stored;
}

static int set_up(void **state)
{
    (void)state;
    snprintf(parent, sizeof(parent), "/tmp/qr-state-XXXXXX");
    assert_non_null(mkdtemp(parent));
    snprintf(directory, sizeof(directory), "%s/device", parent);
    snprintf(path, sizeof(path), "%s/state", directory);
    loop = qb_loop_create();
    return state_file_open(&file, loop, directory, on_event, NULL) == Q_OK ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    state_file_close(&file);
    qb_loop_destroy(loop);
    unlink(path);
    rmdir(directory);
    return rmdir(parent);
}

FIXTURE(set_up, tear_down);

static void expect_example(void)
{
    struct agent_event event;

    state_file_read(&file, &event);
    assert_false(event.u.restored.damaged);
    assert_int_equal(event.u.restored.stored.agreement.id, example.agreement.id);
    assert_int_equal(event.u.restored.stored.agreement.seconds, example.agreement.seconds);
    assert_int_equal(event.u.restored.stored.promise, example.promise);
    assert_int_equal(event.u.restored.stored.promised_to, example.promised_to);
    assert_int_equal(event.u.restored.stored.agreement.common_s, example.agreement.common_s);
    assert_int_equal(event.u.restored.stored.lease_number, example.lease_number);
    assert_true(wire_numbers_equal(&event.u.restored.stored.ended, &example.ended));
}

TEST(missing_file_reads_as_empty_and_stored_state_is_read_back)
{
    struct agent_event event;

    state_file_read(&file, &event);
    assert_false(event.u.restored.damaged);
    assert_int_equal(event.u.restored.stored.agreement.id, 0);
    assert_true(store());
    expect_example();
}

TEST(state_file_from_version_0_1_0_still_loads)
{
    file.directory = SAMPLES "/0.1.0";
    expect_example();
}

TEST(any_truncation_or_changed_byte_is_detected_as_damage)
{
    struct agent_event event;
    struct stat status;
    int fd;

    assert_true(store());
    fd = open(path, O_RDWR | O_CLOEXEC);
    assert_int_equal(fstat(fd, &status), 0);
    for (off_t at = 0; at < status.st_size; at++) {
        char byte, other;

        assert_int_equal(pread(fd, &byte, 1, at), 1);
        other = byte == '1' ? '2' : '1';
        assert_int_equal(pwrite(fd, &other, 1, at), 1);
        state_file_read(&file, &event);
        assert_true(event.u.restored.damaged);
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
    }
    for (off_t size = status.st_size - 1; size >= 0; size--) {
        assert_int_equal(ftruncate(fd, size), 0);
        state_file_read(&file, &event);
        assert_true(event.u.restored.damaged);
    }
    close(fd);
}

TEST(failed_write_is_reported_and_a_later_write_can_succeed)
{
    close(open(directory, O_CREAT | O_WRONLY | O_CLOEXEC, 0600)); /* a file is in the way */
    assert_false(store());
    unlink(directory);
    assert_true(store());
}

TEST(closing_waits_for_queued_writes)
{
    assert_true(state_file_write(&file, &(struct agent_stored){0}));
    assert_true(state_file_write(&file, &example));
    state_file_close(&file);
    expect_example();
}
