/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/event_log.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/os/clock.h"
#include "common/os/thread.h"

#define LOCK_FILE EVENT_LOG_DIRECTORY "/events.lock"
#define FULL_SIZE (128 * 1024)
#define SAVED_LINE_SIZE 8192

/* Bytes of the lock file. All writers share the first; one recorder holds the second. */
enum { BYTE_WRITERS, BYTE_NOTIFICATIONS };

static int lock_fd = -1;
static enum event_log_role own_role;
static pthread_t saver;
static int unsaved[2] = {-1, -1}; /* one line per packet, from [1] to the thread at [0] */

static bool take(int byte, short type)
{
    struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

    return fcntl(lock_fd, F_SETLK, &lock) == 0;
}

static bool another_holds(int fd, int byte)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

    return fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

static bool logs_notifications(void)
{
    return own_role == EVENT_LOG_RECORDER ? take(BYTE_NOTIFICATIONS, F_WRLCK)
                                          : !another_holds(lock_fd, BYTE_NOTIFICATIONS);
}

static struct q_buf start_line(const char *words)
{
    struct q_buf line = {0};

    text_append(&line, "%" PRId64 " %s", clock_wall_ms(), words);
    return line;
}

/* One write(), so that the lines of several writers do not mix. */
static void append_to(const char *path, const char *old_path, const void *line, size_t size)
{
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);

    if (fd < 0)
        return;
    if (write(fd, line, size) > 0 && lseek(fd, 0, SEEK_CUR) > FULL_SIZE)
        (void)rename(path, old_path);
    if (strcmp(path, EVENT_LOG_SAVED) == 0)
        (void)fsync(fd);
    close(fd);
}

/* The newline comes first, so that a line that a power failure has cut short does not spoil the next. */
static void *save(void *unused)
{
    static char line[SAVED_LINE_SIZE];
    size_t start = (size_t)snprintf(line, sizeof(line), "\n%" PRId64 " ", event_log_boot_ms());
    ssize_t size;

    (void)mkdir(EVENT_LOG_SAVED_DIRECTORY, 0755);
    while ((size = recv(unsaved[0], line + start, sizeof(line) - start, 0)) > 0)
        append_to(EVENT_LOG_SAVED, EVENT_LOG_SAVED_OLD, line, start + (size_t)size);
    return unused;
}

static void start_saving(void)
{
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, unsaved) != 0 ||
        thread_start(&saver, save, NULL))
        return;
    close(unsaved[0]);
    close(unsaved[1]);
    unsaved[1] = -1;
}

/* Frees the line. */
static void append(struct q_buf line)
{
    q_buf_append_u8(&line, '\n');
    if (lock_fd >= 0 && !line.failed) {
        append_to(EVENT_LOG, EVENT_LOG_OLD, q_buf_bytes(&line), line.size);
        (void)send(unsaved[1], q_buf_bytes(&line), line.size - 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
    q_buf_fini(&line);
}

bool event_log_open(enum event_log_role role)
{
    (void)mkdir(EVENT_LOG_DIRECTORY, 0755);
    lock_fd = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock_fd < 0)
        return false;
    own_role = role;
    start_saving();
    if (!another_holds(lock_fd, BYTE_WRITERS))
        append(start_line("begin"));
    (void)take(BYTE_WRITERS, F_RDLCK);
    return true;
}

void event_log_close(void)
{
    struct timespec limit;

    /* Letting go first ensures that of two writers that end together, at least one finds itself the last. */
    if (take(BYTE_WRITERS, F_UNLCK) && !another_holds(lock_fd, BYTE_WRITERS))
        append(start_line("end"));
    if (shutdown(unsaved[1], SHUT_WR) != 0)
        return;
    clock_gettime(CLOCK_MONOTONIC, &limit);
    limit.tv_sec++;
    (void)pthread_clockjoin_np(saver, NULL, CLOCK_MONOTONIC, &limit);
}

void event_log_members(const uint32_t *ids, uint32_t count)
{
    struct q_buf line;

    if (!logs_notifications())
        return;
    line = start_line("members");
    for (uint32_t i = 0; i < count; i++)
        text_append(&line, " %" PRIu32, ids[i]);
    append(line);
}

void event_log_quorum(bool quorate)
{
    if (logs_notifications())
        append(start_line(quorate ? "quorum 1" : "quorum 0"));
}

void event_log_stopped(void)
{
    if (logs_notifications())
        append(start_line("stopped"));
}

void event_log_exited(void)
{
    append(start_line("exited"));
}

void event_log_arbiter_closed(void)
{
    append(start_line("closed"));
}

void event_log_vote(bool has_vote, const char *why)
{
    struct q_buf line = start_line(has_vote ? "vote 1" : "vote 0");

    text_append(&line, " %.*s", (int)strcspn(why, "\n"), why);
    append(line);
}

bool event_log_has_writer(void)
{
    int fd = open(LOCK_FILE, O_RDONLY | O_CLOEXEC);
    bool held = fd >= 0 && another_holds(fd, BYTE_WRITERS);

    if (fd >= 0)
        close(fd);
    return held;
}

/* Nobody writes to the lock file, so it keeps the time of its creation. */
int64_t event_log_boot_ms(void)
{
    struct stat st;

    return stat(LOCK_FILE, &st) == 0 ? (int64_t)st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000 : 0;
}
