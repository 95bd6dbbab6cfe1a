/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/event_log.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/services_report.h"
#include "common/base/text.h"
#include "common/os/clock.h"

#define LOCK_FILE EVENT_LOG_DIRECTORY "/events.lock"

/* The bytes of the lock file. Each comment says which processes lock that byte. */
enum {
    BYTE_WRITERS,          /* every writer of the event log */
    BYTE_NOTIFICATIONS,    /* the recorder that logs votequorum's notifications */
    BYTE_SERVICES_WRITERS, /* every process that is ready to write the service log */
    BYTE_DEVICE_SERVICES   /* the device's writer of the service log */
};

struct log {
    const char *path; /* under /run */
    struct saved_log saved;
};

static struct log events = {EVENT_LOG,
                            {.path = EVENT_LOG_SAVED,
                             .directory = EVENT_LOG_SAVED_DIRECTORY,
                             .directory_mode = 0755,
                             .full_size = 128 * 1024}};
static struct log services = {EVENT_LOG_SERVICES,
                              {.path = EVENT_LOG_SAVED_SERVICES,
                               .directory = EVENT_LOG_SAVED_DIRECTORY,
                               .directory_mode = 0755,
                               .full_size = SERVICES_LOG_SIZE}};
static int lock_fd = -1;
static enum event_log_role own_role;
/*
 * The process that opened lock_fd. A forked child must open the file again, because it inherits no locks, and
 * may have closed the descriptor.
 */
static pid_t lock_owner;
static bool may_write_services;

static bool open_lock_file(void)
{
    if (lock_owner == getpid())
        return true;
    (void)mkdir(EVENT_LOG_DIRECTORY, 0755);
    lock_fd = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock_fd >= 0)
        lock_owner = getpid();
    return lock_fd >= 0;
}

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

/*
 * Writes whole lines under /run, and queues them for the disk. In the file on disk, each line starts with its
 * newline. So if a power failure truncates a line, the next line is still intact.
 */
static void append_lines(const struct log *log, const struct q_buf *lines)
{
    const char *line = (const char *)q_buf_bytes(lines), *end = line + lines->size, *newline;
    int64_t boot_ms = event_log_boot_ms();
    struct q_buf packet = {0};

    saved_log_append_now(log->path, log->saved.full_size, line, lines->size);
    while ((newline = memchr(line, '\n', (size_t)(end - line))) != NULL) {
        text_append(&packet, "\n%" PRId64 " %.*s", boot_ms, (int)(newline - line), line);
        line = newline + 1;
        if (!packet.failed && (line == end || packet.size > SAVED_LOG_PACKET_SIZE / 2)) {
            (void)saved_log_send(&log->saved, q_buf_bytes(&packet), packet.size);
            q_buf_reset(&packet);
        }
    }
    q_buf_fini(&packet);
}

/* Appends a line to the event log, and frees it. */
static void append(struct q_buf line)
{
    q_buf_append_u8(&line, '\n');
    if (lock_fd >= 0 && !line.failed)
        append_lines(&events, &line);
    q_buf_fini(&line);
}

bool event_log_open(enum event_log_role role)
{
    if (!open_lock_file())
        return false;
    own_role = role;
    saved_log_start(&events.saved);
    if (!another_holds(lock_fd, BYTE_WRITERS))
        append(start_line("begin"));
    (void)take(BYTE_WRITERS, F_RDLCK);
    return true;
}

void event_log_close(void)
{
    /* Unlock before testing, so that if two writers exit together, at least one of them logs "end". */
    if (take(BYTE_WRITERS, F_UNLCK) && !another_holds(lock_fd, BYTE_WRITERS))
        append(start_line("end"));
    saved_log_stop(&events.saved);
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

void event_log_add_missing(struct missing_nodes *nodes, uint32_t id, bool had_device)
{
    if (had_device)
        fields_add_id(nodes->lost, "lost", id);
    else
        fields_add_id(nodes->shut_down, "shut_down", id);
}

void event_log_missing(const struct missing_nodes *nodes, const char *cause)
{
    struct q_buf line;

    if (nodes->shut_down[0] == '\0' && nodes->lost[0] == '\0')
        return;
    line = start_line("missing");
    text_append(&line, " %s %s %.*s", nodes->shut_down, nodes->lost, (int)strcspn(cause, "\n"), cause);
    append(line);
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

/* Returns whether another process holds this byte of the lock file. */
static bool is_locked(int byte)
{
    bool held;
    int fd;

    /*
     * Reuse our descriptor if we have one. Closing a second descriptor would release all our locks on the
     * file.
     */
    if (lock_owner == getpid())
        return another_holds(lock_fd, byte);
    fd = open(LOCK_FILE, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    held = another_holds(fd, byte);
    close(fd);
    return held;
}

bool event_log_has_writer(void)
{
    return is_locked(BYTE_WRITERS);
}

bool event_log_become_services_writer(enum event_log_role role)
{
    may_write_services = open_lock_file() && take(BYTE_SERVICES_WRITERS, F_RDLCK);
    if (!may_write_services)
        return false;
    if (role == EVENT_LOG_DEVICE)
        return take(BYTE_DEVICE_SERVICES, F_WRLCK);
    return !another_holds(lock_fd, BYTE_DEVICE_SERVICES);
}

void event_log_services(const struct q_buf *lines)
{
    if (!services.saved.is_started)
        saved_log_start(&services.saved);
    append_lines(&services, lines);
}

void event_log_close_services(void)
{
    saved_log_stop(&services.saved);
}

bool event_log_has_services_writer(void)
{
    return may_write_services || is_locked(BYTE_SERVICES_WRITERS);
}

/* Uses the lock file's modification time. Nobody writes to that file, so this is the time of its creation. */
int64_t event_log_boot_ms(void)
{
    struct stat st;

    return stat(LOCK_FILE, &st) == 0 ? (int64_t)st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000 : 0;
}
