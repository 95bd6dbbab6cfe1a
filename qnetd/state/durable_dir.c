/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/state/durable_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "common/log/log.h"
#include "common/os/file.h"

#define RECORD_PREFIX "agreement-"

static void on_written(void *context, struct file_writer_tag tag, int error)
{
    struct durable_dir *dir = context;
    struct arbiter_event event = {
        .type = ARBITER_EV_SAVED,
        .u.persisted = {tag.id, tag.generation, error == 0 ? ARBITER_PERSIST_DONE : ARBITER_PERSIST_FAILED}};

    if (error != 0 && error != dir->error)
        log_line(LOG_ERR,
                 "Cannot write to %s: %s. Make it writable for this daemon's user, or set durable_dir",
                 dir->path, strerror(error));
    dir->error = error;
    dir->on_event(dir->context, &event);
}

enum q_err durable_dir_open(struct durable_dir *dir, qb_loop_t *loop, const char *path,
                            durable_dir_event_fn on_event, void *context)
{
    *dir = (struct durable_dir){.path = path, .on_event = on_event, .context = context};
    dir->writer = file_writer_new(loop, path, on_written, dir);
    return dir->writer != NULL ? Q_OK : Q_ERR_NO_MEMORY;
}

static void restore_file(struct durable_dir *dir, int directory_fd, const char *name)
{
    int fd = openat(directory_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    struct grant_record record;
    struct arbiter_event event = {.type = ARBITER_EV_RESTORE, .u.record = &record};
    const char *problem = NULL;
    struct q_buf bytes;

    q_buf_init(&bytes);
    grant_record_init(&record);
    if (fd < 0 || !file_read(fd, GRANT_RECORD_SIZE_MAX, &bytes))
        problem = strerror(errno);
    else if (grant_record_decode(&record, q_buf_bytes(&bytes), bytes.size) != Q_OK)
        problem = "it is damaged";
    if (problem == NULL)
        dir->on_event(dir->context, &event);
    else
        log_line(
            LOG_ERR,
            "Cannot read %s/%s: %s. Until all nodes of that cluster have connected, a node that comes alone "
            "may have to wait for the vote",
            dir->path, name, problem);
    grant_record_fini(&record);
    q_buf_fini(&bytes);
}

void durable_dir_restore(struct durable_dir *dir)
{
    DIR *stream = opendir(dir->path);
    const struct dirent *entry;

    if (stream == NULL) {
        if (errno != ENOENT)
            log_line(LOG_ERR, "Cannot read %s: %s. A node that comes alone may have to wait for the vote",
                     dir->path, strerror(errno));
        return;
    }
    while ((entry = readdir(stream)) != NULL)
        if (strncmp(entry->d_name, RECORD_PREFIX, strlen(RECORD_PREFIX)) == 0)
            restore_file(dir, dirfd(stream), entry->d_name);
    closedir(stream);
}

bool durable_dir_save(struct durable_dir *dir, const struct actions *list,
                      const struct arbiter_action *action)
{
    char encoded[GRANT_RECORD_FILE_NAME_SIZE], name[sizeof(RECORD_PREFIX) + GRANT_RECORD_FILE_NAME_SIZE];

    grant_record_file_name((struct wire_bytes){actions_bytes(list, action->name), action->name.size},
                           encoded);
    snprintf(name, sizeof(name), RECORD_PREFIX "%s", encoded);
    return file_writer_replace(dir->writer, name, actions_bytes(list, action->data), action->data.size,
                               (struct file_writer_tag){action->cluster_id, action->generation});
}

void durable_dir_close(struct durable_dir *dir)
{
    file_writer_free(dir->writer);
    dir->writer = NULL;
}
