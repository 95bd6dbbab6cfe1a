/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the node's event log (common/os/event_log.h), and compares each look at the host with the last. */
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
#include "quorate/logic/words/events.h"

/* ---- reading ---- */

/* Reads the complete lines that have not been read yet. */
static void read_lines(int fd, struct history *history)
{
    char text[2 * EVENTS_LINE_SIZE];
    ssize_t size;

    while ((size = read(fd, text, sizeof(text))) > 0) {
        char *line = text, *end;

        while ((end = memchr(line, '\n', (size_t)(text + size - line))) != NULL) {
            *end = '\0';
            events_read_line(history, line);
            line = end + 1;
        }
        if (line == text && size == (ssize_t)sizeof(text))
            continue; /* too long to be ours */
        (void)lseek(fd, line - (text + size), SEEK_CUR);
        if (line == text)
            return;
    }
}

/* As tail -F does: the open file to its end, then the file that has taken its name. */
static void read_log(struct history *history)
{
    static int fd = -1;
    struct stat named, opened;
    bool is_replaced;

    if (fd < 0)
        fd = open(EVENT_LOG_OLD, O_RDONLY | O_CLOEXEC);
    is_replaced =
        stat(EVENT_LOG, &named) == 0 && (fd < 0 || fstat(fd, &opened) != 0 || opened.st_ino != named.st_ino);
    if (fd >= 0)
        read_lines(fd, history);
    if (!is_replaced)
        return;
    if (fd >= 0)
        close(fd);
    fd = open(EVENT_LOG, O_RDONLY | O_CLOEXEC);
    if (fd >= 0)
        read_lines(fd, history);
}

struct disk_request {
    const char *paths[3]; /* ends with NULL */
    unsigned timeout_s;
};

/* For child_call(), because the disk may hang. A file that cannot be read counts as empty. */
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
    const struct disk_request log = {{EVENT_LOG_SAVED_OLD, EVENT_LOG_SAVED}, timeout_s};
    struct q_buf text = {0};

    /* A node that was fenced often boots without starting corosync. */
    if (facts->core.state != SOURCE_ANSWERS && child_call(read_files, &conf, &text, NULL) == Q_OK)
        events_name_nodes_by_conf(history, (const char *)q_buf_bytes(&text), text.size, facts->host);
    q_buf_reset(&text);
    if (child_call(read_files, &log, &text, NULL) == Q_OK)
        events_read_saved(history, (const char *)q_buf_bytes(&text), text.size, event_log_boot_ms(),
                          clock_wall_ms() - (int64_t)clock_monotonic_ms());
    q_buf_fini(&text);
}

/* ---- comparing ---- */

/* A look that got no answer is skipped. */
static void compare_arbiter(struct history *history, const struct facts *facts)
{
    static struct arbiter_facts before;
    const struct arbiter_facts *now = &facts->arbiter;
    struct cluster_facts *copy;

    if (now->state == SOURCE_SILENT || (copy = calloc(now->cluster_count + 1, sizeof(*copy))) == NULL)
        return;
    if (before.state != SOURCE_SILENT)
        events_compare_arbiter(history, &before, facts, clock_wall_ms());
    for (uint32_t i = 0; i < now->cluster_count; i++) {
        copy[i] = now->clusters[i];
        copy[i].nodes = NULL;
    }
    free(before.clusters);
    before = *now;
    before.clusters = copy;
}

static bool is_following, is_following_arbiter_log;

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
    static struct history history;
    static bool has_read;

    history.time_text = clock_text;
    if (is_following && facts_is_node(facts))
        gather_keep_recording(facts->timeout_ms);
    if (history.core.state != SOURCE_ANSWERS && facts->core.state == SOURCE_ANSWERS)
        events_name_nodes(&history, &facts->core);
    if (!has_read && facts_is_node(facts))
        read_earlier_boots(&history, facts);
    if (gather_wants_node())
        read_log(&history);
    history.first_new = has_read ? history.first_unseen : history.count;
    has_read = true;
    if (is_following) {
        events_compare(&history, facts, clock_wall_ms());
        compare_arbiter(&history, facts);
    }
    if (is_following_arbiter_log)
        gather_arbiter_history(facts);
    history.first_unseen = history.count;
    history.is_recorded = event_log_has_writer();
    facts->history = &history;
}
