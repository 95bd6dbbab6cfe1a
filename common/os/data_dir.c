/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/data_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/shell_word.h"
#include "common/os/arbiter_paths.h"

/*
 * Entries that do not keep a directory from counting as empty: what file systems and NAS software put into a
 * new volume, and run/, which may be a tmpfs or a link to one.
 */
#define IN_NEW_VOLUME "@(.|..|lost+found|.zfs|.snapshot|@eaDir|#recycle|#snapshot|.DS_Store|run)"

static bool has_only(const char *path, const char *pattern)
{
    DIR *directory = opendir(path);
    const struct dirent *entry;
    bool matches = true;

    if (directory == NULL)
        return errno == ENOENT;
    while (matches && (entry = readdir(directory)) != NULL)
        matches = fnmatch(pattern, entry->d_name, FNM_EXTMATCH) == 0;
    closedir(directory);
    return matches;
}

enum q_err data_dir_check(bool may_be_new, struct q_failure *why)
{
    const char *directory = arbiter_data_dir();

    if (directory == NULL || access(arbiter_path(ARBITER_PATH_MARKER), F_OK) == 0)
        return Q_OK;
    if (errno == EACCES)
        return q_fail(why, Q_ERR_ACCESS, "Cannot read %s. Run this command as its owner, or with sudo.",
                      directory);
    if (errno != ENOENT)
        return q_fail(why, Q_ERR_IO, "Cannot read %s: %s.", directory, strerror(errno));
    if (!has_only(directory, IN_NEW_VOLUME) || !has_only(arbiter_path(ARBITER_PATH_RUN), "@(.|..)"))
        return q_fail(why, Q_ERR_INVALID,
                      "%s is not an arbiter's data directory, and is not empty. Name the arbiter's "
                      "directory, or a new one.",
                      directory);
    if (may_be_new)
        return Q_OK;
    return q_fail(why, Q_ERR_NOT_FOUND,
                  "There is no arbiter in %s. To create one, run quorate arbiter --data %s.", directory,
                  shell_word(directory).text);
}

enum q_err data_dir_create(struct q_failure *why)
{
    const char *directory = arbiter_data_dir();
    enum q_err err = data_dir_check(true, why);
    int fd;

    if (err != Q_OK || data_dir_check(false, NULL) == Q_OK)
        return err;
    if (mkdir(directory, 0700) != 0 && errno != EEXIST)
        return q_fail(why, Q_ERR_IO, "Cannot create %s: %s.", directory, strerror(errno));
    fd = open(arbiter_path(ARBITER_PATH_MARKER), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (fd < 0 && errno == EACCES)
        return q_fail(why, Q_ERR_ACCESS,
                      "Cannot write to %s. Give the directory to user %u, or run this command as its owner.",
                      directory, (unsigned)geteuid());
    if (fd < 0 || fsync(fd) != 0)
        err = q_fail(why, Q_ERR_IO, "Cannot write to %s: %s.", directory, strerror(errno));
    if (fd >= 0)
        close(fd);
    return err;
}
