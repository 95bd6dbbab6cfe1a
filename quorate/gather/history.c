/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the node's event log (common/os/event_log.h), and finds further events by comparing each poll with
 * the previous one.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/well_known.h"
#include "common/os/clock.h"
#include "common/os/event_log.h"
#include "common/os/file.h"
#include "quorate/child.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/words/last_primary.h"
#include "quorate/logic/words/polled.h"
#include "quorate/logic/words/service_history.h"

static struct history events;
static struct service_history service_events = {.nodes = &events};

/* ---- reading ---- */

/* A log that is being followed, as by tail -F. */
struct tail {
    const char *path, *old_path;
    void (*read_line)(const char *line);
    int fd;
};

static void read_event(const char *line)
{
    events_read_line(&events, line);
}

static void read_service_event(const char *line)
{
    service_history_read_line(&service_events, line);
}

/* Reads the complete lines that have not been read yet. */
static void read_lines(const struct tail *tail)
{
    char text[2 * EVENTS_LINE_SIZE];
    ssize_t size;

    while ((size = read(tail->fd, text, sizeof(text))) > 0) {
        char *line = text, *end;

        while ((end = memchr(line, '\n', (size_t)(text + size - line))) != NULL) {
            *end = '\0';
            tail->read_line(line);
            line = end + 1;
        }
        if (line == text && size == (ssize_t)sizeof(text))
            continue; /* skip a line that is longer than any that we write */
        (void)lseek(tail->fd, line - (text + size), SEEK_CUR);
        if (line == text)
            return;
    }
}

/*
 * Reads the new lines of the log. If the log has been rotated, finishes the old file and then reads the new
 * file.
 */
static void read_log(struct tail *tail)
{
    struct stat named, opened;
    bool is_replaced;

    if (tail->fd < 0)
        tail->fd = open(tail->old_path, O_RDONLY | O_CLOEXEC);
    is_replaced = stat(tail->path, &named) == 0 &&
                  (tail->fd < 0 || fstat(tail->fd, &opened) != 0 || opened.st_ino != named.st_ino);
    if (tail->fd >= 0)
        read_lines(tail);
    if (!is_replaced)
        return;
    if (tail->fd >= 0)
        close(tail->fd);
    tail->fd = open(tail->path, O_RDONLY | O_CLOEXEC);
    if (tail->fd >= 0)
        read_lines(tail);
}

struct disk_request {
    const char *paths[3]; /* ends with NULL */
    unsigned timeout_s;
};

/* Reads files through child_call(), because the disk may hang. An unreadable file counts as empty. */
static enum q_err read_files(const void *context, struct q_buf *out, struct q_failure *why)
{
    const struct disk_request *request = context;

    (void)why;
    alarm(request->timeout_s);
    for (const char *const *path = request->paths; *path != NULL; path++)
        (void)file_read_path(*path, out);
    q_buf_append_u8(out, '\n');
    return Q_OK;
}

static void read_earlier_boots(struct history *history, const struct facts *facts)
{
    unsigned timeout_s = (unsigned)((facts->timeout_ms + 999) / 1000);
    const struct disk_request conf = {{COROSYNC_CONF}, timeout_s};
    const struct disk_request log = {{EVENT_LOG_SAVED EVENT_LOG_OLD, EVENT_LOG_SAVED}, timeout_s};
    struct q_buf text = {0};

    /*
     * Without corosync, take the node names from the file. A fenced node often boots without starting
     * corosync.
     */
    if (facts->core.state != SOURCE_ANSWERS && child_call(read_files, &conf, &text, NULL) == Q_OK)
        events_name_nodes_by_conf(history, (const char *)q_buf_bytes(&text), text.size, facts->host);
    q_buf_reset(&text);
    if (child_call(read_files, &log, &text, NULL) == Q_OK)
        events_read_saved(history, (const char *)q_buf_bytes(&text), text.size, event_log_boot_ms(),
                          clock_wall_ms() - (int64_t)clock_monotonic_ms());
    q_buf_fini(&text);
}

static void read_service_log(struct facts *facts)
{
    static struct tail tail = {EVENT_LOG_SERVICES, EVENT_LOG_SERVICES EVENT_LOG_OLD, read_service_event, -1};
    static bool has_read;
    const struct disk_request saved = {{EVENT_LOG_SAVED_SERVICES EVENT_LOG_OLD, EVENT_LOG_SAVED_SERVICES},
                                       (unsigned)((facts->timeout_ms + 999) / 1000)};
    struct q_buf text = {0};

    if (!has_read && child_call(read_files, &saved, &text, NULL) == Q_OK)
        service_history_read_saved(&service_events, (const char *)q_buf_bytes(&text), text.size,
                                   event_log_boot_ms());
    q_buf_fini(&text);
    has_read = true;
    read_log(&tail);
    service_events.has_writer = event_log_has_services_writer();
    facts->service_history = &service_events;
}

/* ---- comparing ---- */

/* Adds events for changes at the local arbiter. A poll in which the arbiter did not answer is skipped. */
static void compare_arbiter(struct history *history, const struct facts *facts)
{
    static struct arbiter_facts before;
    const struct arbiter_facts *now = &facts->arbiter;
    struct cluster_facts *copy;

    if (now->state == SOURCE_SILENT || (copy = calloc(now->cluster_count + 1, sizeof(*copy))) == NULL)
        return;
    if (before.state != SOURCE_SILENT)
        polled_compare_arbiter(history, &before, facts, clock_wall_ms());
    for (uint32_t i = 0; i < now->cluster_count; i++) {
        copy[i] = now->clusters[i];
        copy[i].nodes = NULL;
    }
    free(before.clusters);
    before = *now;
    before.clusters = copy;
}

static bool is_following, is_following_arbiter_log, is_following_service_log;

void gather_follow_service_log(void)
{
    is_following_service_log = true;
}

void gather_keep_all_events(void)
{
    static struct q_buf evicted;

    events.evicted = &evicted;
}

void gather_follow_events(void)
{
    is_following = true;
}

void gather_follow_arbiter_log(void)
{
    is_following_arbiter_log = true;
}

void gather_history(struct facts *facts)
{
    static struct tail tail = {EVENT_LOG, EVENT_LOG EVENT_LOG_OLD, read_event, -1};
    static bool has_read;

    if (is_following && facts_is_node(facts))
        gather_keep_recording(facts->timeout_ms);
    if (events.core.state != SOURCE_ANSWERS && facts->core.state == SOURCE_ANSWERS)
        events_name_nodes(&events, &facts->core);
    if (!has_read && facts_is_node(facts))
        read_earlier_boots(&events, facts);
    if (gather_wants_node())
        read_log(&tail);
    /*
     * The service log is large, so a healthy cluster is spared it. But once it is followed, no line may be
     * missed.
     */
    is_following_service_log |= last_primary_matters(facts);
    if (is_following_service_log && facts_is_node(facts))
        read_service_log(facts);
    events.first_new = has_read ? events.first_unseen : events.count;
    has_read = true;
    if (is_following) {
        polled_compare(&events, facts, clock_wall_ms());
        compare_arbiter(&events, facts);
    }
    if (is_following_arbiter_log)
        gather_arbiter_history(facts);
    events.first_unseen = events.count;
    events.is_recorded = event_log_has_writer();
    facts->history = &events;
    memcpy(facts->logged_wait, events.stale_wait, sizeof(facts->logged_wait));
}
