/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/state/durable_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/os/file.h"

#define RECORD_PREFIX "agreement-"

static void on_written(void *context, struct file_writer_tag tag, int error)
{
    struct durable_dir *dir = context;
    struct arbiter_event event = {
        .type = ARBITER_EV_SAVED,
        .u.persisted = {tag.id, tag.generation, error == 0 ? ARBITER_PERSIST_DONE : ARBITER_PERSIST_FAILED}};

    CONDITION_UPDATE(error != 0, CONDITION_DISK_UNWRITABLE, LOG_ERR,
                     "Cannot write to %s: %s. Make it writable for this daemon's user, or set durable_dir. "
                     "Until then, no extended leases are offered, and no stale node is refused",
                     dir->path, strerror(error));
    dir->error = error;
    if (tag.id == 0) /* the write came from durable_dir_write() */
        dir->on_written(dir->written_context, error);
    else
        dir->on_event(dir->context, &event);
}

enum q_err durable_dir_open(struct durable_dir *dir, qb_loop_t *loop, const char *path,
                            durable_dir_event_fn on_event, void *context)
{
    *dir = (struct durable_dir){.path = path, .on_event = on_event, .context = context};
    dir->writer = file_writer_new(loop, path, on_written, dir);
    return dir->writer != NULL ? Q_OK : Q_ERR_NO_MEMORY;
}

/* Reads a file, and passes it to on_file. Returns what is wrong with the file, or NULL. */
static const char *read_file(int directory_fd, const char *name, durable_dir_file_fn on_file, void *context)
{
    int fd = openat(directory_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    const char *problem = NULL;
    struct q_buf bytes = {0};

    if (fd < 0 || !file_read(fd, GRANT_RECORD_SIZE_MAX, &bytes))
        problem = strerror(errno);
    else if (!on_file(context, &bytes))
        problem = "it is damaged";
    q_buf_fini(&bytes);
    return problem;
}

void durable_dir_read(struct durable_dir *dir, const char *prefix, durable_dir_file_fn on_file, void *context,
                      const char *consequence)
{
    DIR *stream = opendir(dir->path);
    const struct dirent *entry;

    if (stream == NULL) {
        if (errno != ENOENT)
            log_line(LOG_ERR, "Cannot read %s: %s. %s", dir->path, strerror(errno), consequence);
        return;
    }
    for (errno = 0; (entry = readdir(stream)) != NULL; errno = 0) {
        const char *problem = strncmp(entry->d_name, prefix, strlen(prefix)) == 0
                                  ? read_file(dirfd(stream), entry->d_name, on_file, context)
                                  : NULL;

        if (problem != NULL)
            log_line(LOG_ERR, "Cannot read %s/%s: %s. %s", dir->path, entry->d_name, problem, consequence);
    }
    if (errno != 0)
        log_line(LOG_ERR, "Cannot read %s: %s. %s", dir->path, strerror(errno), consequence);
    closedir(stream);
}

static bool restore_record(void *context, const struct q_buf *bytes)
{
    struct durable_dir *dir = context;
    struct grant_record record;
    struct arbiter_event event = {.type = ARBITER_EV_RESTORE, .u.record = &record};
    bool is_valid;

    grant_record_init(&record);
    is_valid = grant_record_decode(&record, q_buf_bytes(bytes), bytes->size) == Q_OK;
    if (is_valid)
        dir->on_event(dir->context, &event);
    grant_record_fini(&record);
    return is_valid;
}

void durable_dir_restore(struct durable_dir *dir)
{
    durable_dir_read(dir, RECORD_PREFIX, restore_record, dir,
                     "Until all nodes of a cluster have connected, a node that connects alone may have to "
                     "wait for the vote");
}

static bool replace(struct durable_dir *dir, const char *prefix, struct wire_bytes cluster_name,
                    const void *bytes, size_t size, struct file_writer_tag tag)
{
    char encoded[GRANT_RECORD_FILE_NAME_SIZE], name[NAME_MAX + 1];

    grant_record_file_name(cluster_name, encoded);
    snprintf(name, sizeof(name), "%s%s", prefix, encoded);
    return file_writer_replace(dir->writer, name, bytes, size, tag);
}

bool durable_dir_save(struct durable_dir *dir, const struct actions *list,
                      const struct arbiter_action *action)
{
    return replace(dir, RECORD_PREFIX,
                   (struct wire_bytes){actions_bytes(list, action->name), action->name.size},
                   actions_bytes(list, action->data), action->data.size,
                   (struct file_writer_tag){action->cluster_id, action->generation});
}

bool durable_dir_write(struct durable_dir *dir, const char *prefix, struct wire_bytes cluster_name,
                       const void *bytes, size_t size)
{
    return replace(dir, prefix, cluster_name, bytes, size, (struct file_writer_tag){0});
}

void durable_dir_on_written(struct durable_dir *dir, durable_dir_written_fn on_result, void *context)
{
    dir->on_written = on_result;
    dir->written_context = context;
}

void durable_dir_close(struct durable_dir *dir)
{
    file_writer_free(dir->writer);
    dir->writer = NULL;
}
