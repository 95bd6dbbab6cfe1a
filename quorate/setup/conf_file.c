/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/setup/conf_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "certs/failure.h"
#include "common/os/file.h"

#define SIZE_MAX_BYTES (1 << 20)

bool conf_file_is_shared(void)
{
    return access(CONF_FILE_SHARED, F_OK) == 0;
}

static enum q_err read_and_plan(const char *path, const struct conf_request *request, struct q_buf *old,
                                struct conf_edit *edit, struct q_failure *why)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct conf_request for_path = *request;

    *edit = (struct conf_edit){0};
    if (fd < 0 || !file_read(fd, SIZE_MAX_BYTES, old))
        return certs_fail_errno(why, "Cannot read", path);
    /* Elsewhere, a node would refuse to start with the old version while the files are being edited. */
    for_path.raise_version = strcmp(path, CONF_FILE_SHARED) == 0;
    return conf_edit(q_buf_bytes(old), old->size, &for_path, edit, why);
}

enum q_err conf_file_plan(const char *path, const struct conf_request *request, struct conf_edit *edit,
                          struct q_failure *why)
{
    struct q_buf old = {0};
    enum q_err err = read_and_plan(path, request, &old, edit, why);

    q_buf_fini(&old);
    return err;
}

/* Proxmox's file system sets owner and mode by itself, and refuses to change them. */
static bool copy_permissions(int fd, const struct stat *like)
{
    struct stat has;

    return fstat(fd, &has) == 0 &&
           ((has.st_uid == like->st_uid && has.st_gid == like->st_gid) ||
            fchown(fd, like->st_uid, like->st_gid) == 0) &&
           (has.st_mode == like->st_mode || fchmod(fd, like->st_mode & ALLPERMS) == 0);
}

static bool replace_at(int directory, const char *name, const struct q_buf *text, const struct stat *like)
{
    static const char name_new[] = "corosync.conf.quorate-new";
    bool is_done;
    int fd;

    (void)unlinkat(directory, name_new, 0);
    if (!file_write(directory, name_new, q_buf_bytes(text), text->size))
        return false;
    fd = openat(directory, name_new, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    is_done =
        copy_permissions(fd, like) && fsync(fd) == 0 && renameat(directory, name_new, directory, name) == 0;
    close(fd);
    (void)fsync(directory);
    return is_done;
}

static enum q_err replace(const char *path, const struct q_buf *text, const struct stat *like,
                          struct q_failure *why)
{
    char parent[PATH_MAX];
    int directory;
    enum q_err err = Q_OK;

    snprintf(parent, sizeof(parent), "%s", path);
    directory = open(dirname(parent), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0 || !replace_at(directory, strrchr(path, '/') + 1, text, like))
        err = certs_fail_errno(why, "Cannot write", path);
    if (directory >= 0)
        close(directory);
    return err;
}

static enum q_err save(const char *path, const struct q_buf *old, const struct q_buf *text,
                       struct q_failure *why)
{
    char real[PATH_MAX], backup[sizeof(CONF_FILE_OWN) + 32];
    time_t now = time(NULL);
    struct stat like;
    enum q_err err;

    if (realpath(path, real) == NULL || stat(real, &like) != 0)
        return certs_fail_errno(why, "Cannot read", path);
    strftime(backup, sizeof(backup), CONF_FILE_OWN ".%Y%m%d-%H%M%S", localtime(&now));
    err = replace(backup, old, &like, why);
    if (err == Q_OK)
        err = replace(real, text, &like, why);
    if (err == Q_OK)
        printf("Changed %s. The old file is %s.\n", path, backup);
    return err;
}

enum q_err conf_file_change(const char *path, const struct conf_request *request, struct q_failure *why)
{
    struct q_buf old = {0};
    struct conf_edit edit;
    enum q_err err = read_and_plan(path, request, &old, &edit, why);

    if (err == Q_OK && edit.changes.size > 0)
        err = save(path, &old, &edit.text, why);
    conf_edit_fini(&edit);
    q_buf_fini(&old);
    return err;
}
