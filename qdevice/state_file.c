/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/hash.h"
#include "common/log/condition.h"
#include "common/os/file.h"

#define FILE_NAME "state"
#define FILE_SIZE_MAX 1024
#define NUMBERS_SIZE (WIRE_NUMBERS_MAX * 17 + 1)

/*
 * Encodes the state as text that ends with a hash. The fields after the promise are omitted if all are zero.
 */
static size_t encode(const struct agent_stored *stored, char text[FILE_SIZE_MAX])
{
    char ended[NUMBERS_SIZE] = "";
    size_t size =
        (size_t)snprintf(text, FILE_SIZE_MAX,
                         "quorate-device 1\nagreement %016" PRIx64 " %" PRIu32 "\npromise %016" PRIx64 "\n",
                         stored->agreement.id, stored->agreement.seconds, stored->promise);

    for (size_t i = 0; i < stored->ended.count; i++)
        snprintf(ended + 17 * i, sizeof(ended) - 17 * i, " %016" PRIx64, stored->ended.values[i]);
    if (stored->promised_to != 0 || stored->agreement.common_s != 0 || stored->lease_number != 0 ||
        stored->ended.count > 0)
        size +=
            (size_t)snprintf(text + size, FILE_SIZE_MAX - size,
                             "to %" PRIu32 "\ncommon %" PRIu32 "\nlease %016" PRIx64 "\nended%s\n",
                             stored->promised_to, stored->agreement.common_s, stored->lease_number, ended);
    return size + (size_t)snprintf(text + size, FILE_SIZE_MAX - size, "end %08" PRIx32 "\n",
                                   hash_bytes_32(text, size));
}

/*
 * Decodes the state file into *stored, which must be zeroed. It accepts only the exact bytes that encode()
 * would write.
 */
static bool decode(const struct q_buf *bytes, struct agent_stored *stored)
{
    char text[FILE_SIZE_MAX + 1], again[FILE_SIZE_MAX], *next;
    int used = 0;

    if (bytes->size == 0)
        return false;
    memcpy(text, q_buf_bytes(bytes), bytes->size);
    text[bytes->size] = '\0';
    if (sscanf(text,
               "quorate-device 1 agreement %16" SCNx64 " %10" SCNu32 " promise %16" SCNx64 " to %10" SCNu32
               " common %10" SCNu32 " lease %16" SCNx64 " ended%n",
               &stored->agreement.id, &stored->agreement.seconds, &stored->promise, &stored->promised_to,
               &stored->agreement.common_s, &stored->lease_number, &used) < 3)
        return false;
    for (next = text + used; *next == ' ' && stored->ended.count < WIRE_NUMBERS_MAX;)
        stored->ended.values[stored->ended.count++] = strtoull(next, &next, 16);
    return encode(stored, again) == bytes->size && memcmp(text, again, bytes->size) == 0;
}

void state_file_read(const struct state_file *file, struct agent_event *event)
{
    const char *problem = NULL;
    char path[PATH_MAX];
    struct q_buf bytes = {0};
    int fd;

    *event = (struct agent_event){.type = AGENT_EV_RESTORED};
    memset(&event->u.restored, 0, sizeof(event->u.restored));
    snprintf(path, sizeof(path), "%s/" FILE_NAME, file->directory);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
        return;
    if (fd < 0 || !file_read(fd, FILE_SIZE_MAX, &bytes))
        problem = strerror(errno);
    else if (!decode(&bytes, &event->u.restored.stored))
        problem = "it is damaged";
    q_buf_fini(&bytes);
    event->u.restored.damaged = problem != NULL;
    if (problem != NULL)
        condition_set(
            CONDITION_STATE_FILE, LOG_ERR,
            "Cannot read %s: %s. This node may have to wait for the vote while it is alone. The file is "
            "replaced once all nodes and the arbiter are connected",
            path, problem);
}

static void on_written(void *context, struct file_writer_tag tag, int error)
{
    struct state_file *file = context;
    struct agent_event event = {.type = AGENT_EV_STORED, .u.stored.ok = error == 0};

    (void)tag;
    CONDITION_UPDATE(error != 0, CONDITION_STATE_FILE, LOG_ERR,
                     "Cannot write %s/" FILE_NAME
                     ": %s. Until that works, a node that is left alone loses quorum "
                     "if the arbiter fails. Make the directory writable, or set durable_dir",
                     file->directory, strerror(error));
    file->on_event(file->context, &event);
}

enum q_err state_file_open(struct state_file *file, qb_loop_t *loop, const char *directory,
                           void (*on_event)(void *context, struct agent_event *event), void *context)
{
    *file = (struct state_file){.directory = directory, .on_event = on_event, .context = context};
    file->writer = file_writer_new(loop, directory, on_written, file);
    return file->writer != NULL ? Q_OK : Q_ERR_NO_MEMORY;
}

bool state_file_write(struct state_file *file, const struct agent_stored *stored)
{
    char text[FILE_SIZE_MAX];
    size_t size = encode(stored, text);

    return file_writer_replace(file->writer, FILE_NAME, text, size, (struct file_writer_tag){0});
}

void state_file_close(struct state_file *file)
{
    file_writer_free(file->writer);
    file->writer = NULL;
}
