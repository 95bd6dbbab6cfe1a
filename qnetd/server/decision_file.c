/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/decision_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/printable.h"
#include "common/base/text.h"
#include "common/control/json.h"
#include "common/log/log.h"
#include "common/os/file.h"

/* A full file normally has more than DECISIONS_KEPT entries. */
#define FULL_SIZE ((off_t)384 * 1024)

/* ---- reading ---- */

static void read_line(struct decisions *decisions, const char *line, size_t size)
{
    json_t *entry = json_loadb(line, size, 0, NULL);
    const char *cluster, *cause, *text;
    json_int_t time_ms;

    if (entry != NULL && json_unpack(entry, "{s:I, s:s, s:s, s:s}", "time_ms", &time_ms, "cluster", &cluster,
                                     "cause", &cause, "text", &text) == 0)
        decisions_add(decisions, time_ms, (struct wire_bytes){(const uint8_t *)cluster, strlen(cluster)},
                      cause, text);
    json_decref(entry);
}

static void read_file(struct decisions *decisions, const char *path)
{
    struct q_buf bytes = {0};

    if (file_read_path(path, &bytes)) {
        const char *line = (const char *)q_buf_bytes(&bytes), *end = line + bytes.size;

        while (line < end) {
            const char *newline = memchr(line, '\n', (size_t)(end - line));
            size_t size = (size_t)((newline != NULL ? newline : end) - line);

            read_line(decisions, line, size);
            line += size + 1;
        }
    } else if (errno != ENOENT) {
        log_line(LOG_NOTICE, "Cannot read %s: %s. quorate log will lack earlier decisions", path,
                 strerror(errno));
    }
    q_buf_fini(&bytes);
}

void decision_file_open(struct decision_file *file, const char *directory)
{
    char old_path[sizeof(file->path) + sizeof(SAVED_LOG_OLD)];

    snprintf(file->path, sizeof(file->path), "%s/decisions", directory);
    snprintf(old_path, sizeof(old_path), "%s" SAVED_LOG_OLD, file->path);
    file->log = (struct saved_log){
        .path = file->path, .directory = directory, .directory_mode = 0700, .full_size = FULL_SIZE};
    read_file(&file->earlier, old_path);
    read_file(&file->earlier, file->path);
    saved_log_start(&file->log);
}

/* ---- writing ---- */

static void set_printable(json_t **entry, const char *key, const void *bytes, size_t size)
{
    char text[SAVED_LOG_PACKET_SIZE / 8];

    size = MIN(size, sizeof(text) - 1);
    memcpy(text, bytes, size);
    printable_disarm(text, size, false);
    text[size] = '\0';
    q_json_set_text(entry, key, text);
}

/* Appends an entry's line, unless memory runs out, or it is so long that the packet might overflow. */
static void append_line(struct q_buf *packet, const struct decision *decision)
{
    json_t *entry = json_object();
    char *line;

    q_json_set_integer(&entry, "time_ms", decision->wall_ms);
    set_printable(&entry, "cluster", decision->cluster_name.data, decision->cluster_name.size);
    set_printable(&entry, "cause", decision->cause, strlen(decision->cause));
    set_printable(&entry, "text", decision->text, strlen(decision->text));
    line = entry != NULL ? q_json_dumps(entry, JSON_COMPACT) : NULL;
    if (line != NULL && strlen(line) < SAVED_LOG_PACKET_SIZE / 2)
        text_append(packet, "\n%s", line);
    free(line);
    json_decref(entry);
}

/* Queues one packet, which begins with this entry. Returns false if it has to be tried again later. */
static bool send_packet(struct decision_file *file, const struct decisions *decisions,
                        const struct decision *next)
{
    struct q_buf packet = {0};
    uint64_t last_seq = file->saved_seq;
    bool is_sent;

    for (; next != NULL && packet.size <= SAVED_LOG_PACKET_SIZE / 2;
         next = decisions_after(decisions, last_seq)) {
        append_line(&packet, next);
        last_seq = next->seq;
    }
    /* An empty packet would end the thread. */
    is_sent =
        !packet.failed && (packet.size == 0 || saved_log_send(&file->log, q_buf_bytes(&packet), packet.size));
    if (is_sent)
        file->saved_seq = last_seq;
    q_buf_fini(&packet);
    return is_sent;
}

void decision_file_save(struct decision_file *file, const struct decisions *decisions)
{
    const struct decision *next = decisions_after(decisions, file->saved_seq);

    while (next != NULL && send_packet(file, decisions, next))
        next = decisions_after(decisions, file->saved_seq);
}

void decision_file_close(struct decision_file *file, const struct decisions *decisions)
{
    decision_file_save(file, decisions);
    saved_log_stop(&file->log);
    decisions_fini(&file->earlier);
}
