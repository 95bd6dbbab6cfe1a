/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the files of the outbox in a real directory, and the order of messages and events. */
#include <fcntl.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/os/clock.h"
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
static struct notify_list list = {
    .entries = {{.target = {.kind = TARGET_HOOK, .address = "a", .label = "the phone"}}}};
static char parent[64];
static const char *outbox, *first_file;
static ino_t flushed[8];
static unsigned flush_count;

/* The target runs in another process. It announces each call, and succeeds once the test permits it. */
static struct {
    sem_t called, permitted;
    struct notice notice;
} * call;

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
    (void)why;
    call->notice = *notice;
    sem_post(&call->called);
    sem_wait(&call->permitted);
    return Q_OK;
}

static int set_up(void **state)
{
    (void)state;
    strcpy(parent, "/tmp/quorate-queue-XXXXXX");
    assert_non_null(mkdtemp(parent));
    outbox = kept_text("%s/outbox", parent);
    first_file = kept_text("%s/296230c0-00000000000000000001", outbox);
    flush_count = 0;
    call = mmap(NULL, sizeof(*call), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    sem_init(&call->called, 1, 0);
    sem_init(&call->permitted, 1, 0);
    list.count = 1;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    list.count = 0;
    queue_update(&list);
    munmap(call, sizeof(*call));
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

/* Calls queue_update(), and returns what it has logged. */
static const char *update_and_log(void)
{
    int real_stderr = dup(STDERR_FILENO), ends[2];
    static char logged[512];

    memset(logged, 0, sizeof(logged));
    assert_int_equal(pipe2(ends, O_NONBLOCK), 0);
    dup2(ends[1], STDERR_FILENO);
    queue_update(&list);
    dup2(real_stderr, STDERR_FILENO);
    assert_true(read(ends[0], logged, sizeof(logged) - 1) > 0);
    close(real_stderr);
    close(ends[0]);
    close(ends[1]);
    return logged;
}

TEST(damaged_file_is_reported_and_kept)
{
    const char *aside = kept_text("%s.damaged", first_file), *logged;

    assert_int_equal(mkdir(outbox, 0700), 0);
    assert_true(file_write(AT_FDCWD, first_file, "{", 1));
    logged = update_and_log();
    assert_non_null(strstr(logged, "Cannot read a message for the phone: it is damaged"));
    assert_non_null(strstr(logged, aside));
    assert_int_equal(unlink(aside), 0);
}

static void add_events(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct notice event = {.event = "cluster_vanished", .host = "alpha", .body = "the cause"};

        SAY(event.title, "%u", i);
        queue_add_event(&list.entries[0].target, &event);
    }
}

/* Waits until the target is called, and returns the title. The call lasts until the next one of these. */
static const char *next_call(bool is_first)
{
    struct timespec deadline = {.tv_sec = time(NULL) + 60};

    if (!is_first)
        sem_post(&call->permitted);
    assert_int_equal(sem_timedwait(&call->called, &deadline), 0);
    return call->notice.title;
}

TEST(burst_of_events_neither_displaces_a_message_nor_holds_it_up)
{
    uint64_t added_ms;

    queue_update(&list);
    add_events(100000);
    assert_string_equal(next_call(true), "0");
    queue_add(&list.entries[0].target, &example);
    added_ms = clock_monotonic_ms();
    assert_non_null(strstr(update_and_log(), " events for the phone, which does not keep up"));
    assert_int_equal(access(first_file, F_OK), 0);
    while (clock_monotonic_ms() <= added_ms + QUEUE_ORDER_MS) /* the hook hangs */
        usleep(10000);
    assert_string_equal(next_call(false), example.title);
    assert_string_equal(next_call(false), "1");
}

TEST(thousand_events_all_arrive_and_none_overtakes_a_message)
{
    queue_update(&list);
    add_events(1);
    assert_string_equal(next_call(true), "0");
    queue_add(&list.entries[0].target, &example);
    add_events(1000);
    assert_string_equal(next_call(false), example.title);
    for (unsigned i = 0; i < 1000; i++)
        assert_int_equal(atoi(next_call(false)), i);
    assert_string_equal(call->notice.event, "cluster_vanished");
    assert_string_equal(call->notice.host, "alpha");
    assert_string_equal(call->notice.body, "the cause");
}
