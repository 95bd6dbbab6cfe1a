/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the files of the outbox in a real directory, with a target that never answers. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/file.h"
#include "common/os/kept_text.h"
#include "quorate/notify/notice_file.h"
#include "quorate/notify/queue.h"
#include "quorate/notify/send.h"
#include "tests/unit/support/unit.h"

static const struct notice example = {.time_ms = 1798761600000,
                                      .priority = PRIORITY_HIGH,
                                      .event = NOTICE_EVENT,
                                      .title = "n2 is missing",
                                      .body = "Run \001quorate\001.\n\303\266\303"};
static struct notify_list list = {.entries = {{.target = {.address = "a", .label = "the phone"}}}};
static char parent[64];
static const char *outbox, *first_file;
static ino_t flushed[8];
static unsigned flush_count;

int __wrap_fsync(int fd);

int __wrap_fsync(int fd)
{
    struct stat st;

    assert_int_equal(fstat(fd, &st), 0);
    assert_true(flush_count < 8);
    flushed[flush_count++] = st.st_ino;
    return 0;
}

const char *notify_path(enum notify_path which)
{
    assert_int_equal(which, NOTIFY_PATH_OUTBOX);
    return outbox;
}

void notify_note_failure(const struct target *target, const char *sentence)
{
    (void)target;
    (void)sentence;
}

enum q_err notify_send(const struct target *target, const struct notice *notice, uint64_t *retry_after_s,
                       struct q_failure *why)
{
    *retry_after_s = 0;
    (void)target;
    (void)notice;
    pause();
    return q_fail(why, Q_ERR_AGAIN, "No answer.");
}

static int set_up(void **state)
{
    (void)state;
    strcpy(parent, "/tmp/quorate-queue-XXXXXX");
    assert_non_null(mkdtemp(parent));
    outbox = kept_text("%s/outbox", parent);
    first_file = kept_text("%s/296230c0-00000000000000000001", outbox);
    flush_count = 0;
    list.count = 1;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    list.count = 0;
    queue_update(&list);
    assert_int_equal(rmdir(outbox), 0);
    return rmdir(parent);
}

FIXTURE(set_up, tear_down);

static ino_t inode_of(const char *path)
{
    struct stat st;

    assert_int_equal(stat(path, &st), 0);
    return st.st_ino;
}

TEST(message_is_flushed_with_its_directories)
{
    queue_update(&list);
    queue_add(&list.entries[0].target, &example);
    assert_int_equal(flush_count, 3);
    assert_int_equal(flushed[0], inode_of(parent));
    assert_int_equal(flushed[1], inode_of(first_file));
    assert_int_equal(flushed[2], inode_of(outbox));
}

TEST(saved_message_survives_a_restart_even_with_a_split_character)
{
    struct notice notice;

    assert_int_equal(mkdir(outbox, 0700), 0);
    assert_true(notice_file_write(first_file, &example));
    queue_update(&list);
    queue_add(&list.entries[0].target, &(struct notice){.event = NOTICE_EVENT, .title = "n2 is back"});
    assert_null(notice_file_read(first_file, &notice));
    assert_int_equal(notice.priority, PRIORITY_HIGH);
    assert_string_equal(notice.body, "Run \001quorate\001.\n\303\266?");
}

TEST(damaged_file_is_reported_and_kept)
{
    const char *aside = kept_text("%s.damaged", first_file);
    int real_stderr = dup(STDERR_FILENO), ends[2];
    char logged[512] = "";

    assert_int_equal(mkdir(outbox, 0700), 0);
    assert_true(file_write(AT_FDCWD, first_file, "{", 1));
    assert_int_equal(pipe2(ends, O_NONBLOCK), 0);
    dup2(ends[1], STDERR_FILENO);
    queue_update(&list);
    dup2(real_stderr, STDERR_FILENO);
    assert_true(read(ends[0], logged, sizeof(logged) - 1) > 0);
    assert_non_null(strstr(logged, "Cannot read a message for the phone: it is damaged"));
    assert_non_null(strstr(logged, aside));
    assert_int_equal(unlink(aside), 0);
    close(real_stderr);
    close(ends[0]);
    close(ends[1]);
}
