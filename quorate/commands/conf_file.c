/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/commands/conf_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <utime.h>

#include "common/base/well_known.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "quorate/gather/gather.h"
#include "quorate/programs.h"

/* How long staging waits for Proxmox's lock. On request, Proxmox breaks a lock after two minutes. */
#define LOCK_EXPIRY_MS 150000
/* The commit uses a shorter timeout for the lock, because the devices may be stopped by then. */
#define LOCK_COMMIT_MS 10000
#define LOCK_POLL_MS 500

static enum q_err fail(struct q_failure *why, const char *verb, const char *path)
{
    return q_fail(why, Q_ERR_IO, "Cannot %s %s: %s.", verb, path, strerror(errno));
}

/* ---- reading ---- */

static enum q_err read_text(const char *path, struct q_buf *text, struct q_failure *why)
{
    return file_read_path(path, text) ? Q_OK : fail(why, "read", path);
}

static bool is_same(const struct q_buf *one, const struct q_buf *other)
{
    return one->size == other->size && memcmp(q_buf_bytes(one), q_buf_bytes(other), one->size) == 0;
}

/*
 * Looks only for the directory, which counts as present unless the error is ENOENT. It is empty while
 * pve-cluster is stopped, and gives ENOTCONN after pve-cluster has crashed.
 */
bool conf_file_is_proxmox(void)
{
    return file_may_exist(PROXMOX);
}

enum q_err conf_file_plan(struct conf_file *file, const struct conf_request *request, struct q_failure *why)
{
    struct conf_request for_file = *request;
    enum q_err err;

    *file = (struct conf_file){.is_shared = conf_file_is_proxmox()};
    file->path = file->is_shared ? PROXMOX_FILE : COROSYNC_CONF;
    if (file->is_shared && access(file->path, F_OK) != 0)
        return q_fail(why, Q_ERR_IO,
                      "This node has " PROXMOX
                      ", but no corosync.conf in it. Run systemctl start pve-cluster.");
    /*
     * Raise config_version only on Proxmox, which distributes the file. Elsewhere, a node that still had the
     * old version could not start.
     */
    for_file.raise_version = file->is_shared;
    err = read_text(file->path, &file->old, why);
    if (err == Q_OK)
        err = conf_edit(q_buf_bytes(&file->old), file->old.size, &for_file, &file->edit, why);
    if (err != Q_OK)
        return err;
    gather_conf_values(q_buf_bytes(&file->old), file->old.size, &file->old_values);
    gather_conf_values(q_buf_bytes(&file->edit.text), file->edit.text.size, &file->new_values);
    return Q_OK;
}

void conf_file_fini(struct conf_file *file)
{
    conf_edit_fini(&file->edit);
    q_buf_fini(&file->old);
}

enum q_err conf_file_check(const struct conf_file *file, struct q_failure *why)
{
    struct q_buf now = {0};
    enum q_err err = read_text(file->path, &now, why);

    if (err == Q_OK && !is_same(&now, &file->old) && !is_same(&now, &file->edit.text))
        err = q_fail(why, Q_ERR_BUSY, "%s was edited after the command had checked it.", file->path);
    q_buf_fini(&now);
    return err;
}

/* ---- Proxmox's lock ---- */

/*
 * Takes Proxmox's lock on the shared file; does nothing elsewhere. The lock is a directory. Setting the
 * directory's times to 0 asks Proxmox to remove the lock if it has expired.
 */
static enum q_err lock(const struct conf_file *file, uint64_t timeout_ms, struct q_failure *why)
{
    uint64_t until_ms = clock_monotonic_ms() + timeout_ms;

    if (!file->is_shared)
        return Q_OK;
    (void)mkdir(PROXMOX "/priv", 0700);
    (void)mkdir(PROXMOX_LOCKS, 0700);
    for (unsigned tries = 0; mkdir(PROXMOX_LOCK, 0700) != 0; tries++) {
        if (errno != EEXIST)
            return q_fail(why, Q_ERR_IO,
                          "Cannot write to " PROXMOX ": %s. Proxmox allows that only with quorum.",
                          strerror(errno));
        if (clock_monotonic_ms() >= until_ms)
            return q_fail(why, Q_ERR_BUSY, "Another program holds the lock " PROXMOX_LOCK ".");
        if (tries == 1)
            printf("Another program has locked %s. Trying for up to %u s.\n", file->path,
                   (unsigned)(timeout_ms / 1000));
        (void)utime(PROXMOX_LOCK, &(struct utimbuf){0});
        poll(NULL, 0, LOCK_POLL_MS);
    }
    return Q_OK;
}

static void unlock(const struct conf_file *file)
{
    if (file->is_shared)
        (void)rmdir(PROXMOX_LOCK);
}

/* ---- writing ---- */

/* Atomically replaces the file `name`. If `name` is NULL, only writes a test file and removes it again. */
static bool replace_at(int directory, const char *name, const struct q_buf *text, const struct stat *like)
{
    const char *temporary = name != NULL ? "corosync.conf.quorate-new" : "corosync.conf.quorate-test";
    bool is_done = file_write_durably(directory, temporary, q_buf_bytes(text), text->size, like);
    int error;

    if (is_done && name != NULL)
        is_done = renameat(directory, temporary, directory, name) == 0;
    error = errno;
    (void)unlinkat(directory, temporary, 0);
    (void)fsync(directory);
    errno = error;
    return is_done;
}

enum mode { REHEARSE, REPLACE };

/* Writes `text` to `path`, following symbolic links. The file gets the owner and mode of the file `model`. */
static enum q_err write_text(const char *path, const char *model, const struct q_buf *text, enum mode mode,
                             struct q_failure *why)
{
    char real[PATH_MAX], parent[PATH_MAX];
    enum q_err err = Q_OK;
    struct stat like;
    int directory;
    const char *name = NULL;

    if (realpath(path, real) == NULL)
        snprintf(real, sizeof(real), "%s", path);
    else if (access(real, W_OK) != 0) /* the file is immutable, or is a read-only mount */
        return fail(why, "write", path);
    snprintf(parent, sizeof(parent), "%s", real);
    directory = open(dirname(parent), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (mode == REPLACE)
        name = strrchr(real, '/') + 1;
    if (directory < 0 || stat(model, &like) != 0 || !replace_at(directory, name, text, &like))
        err = fail(why, "write", path);
    if (directory >= 0)
        close(directory);
    return err;
}

/* Checks that corosync accepts the present file, and that the tool for the reload can be run. */
static enum q_err check_with_corosync(struct q_failure *why)
{
    int status = programs_run((const char *[]){"corosync", "-t", NULL}, CAPTURE_SHOW_NOTHING);

    if (status < 0)
        return q_fail(why, Q_ERR_INVALID, "Cannot run corosync -t. Check that corosync is in PATH.");
    if (status > 0)
        return q_fail(why, Q_ERR_INVALID, COROSYNC_CONF " has an error, which corosync -t shows.");
    if (programs_run((const char *[]){"corosync-cfgtool", "-h", NULL}, CAPTURE_SHOW_NOTHING) < 0)
        return q_fail(why, Q_ERR_INVALID, "Cannot run corosync-cfgtool. Check that it is in PATH.");
    return Q_OK;
}

/* On Proxmox, taking the lock proves that the shared file is writable. The local copy is tested too. */
enum q_err conf_file_stage(const struct conf_file *file, struct q_failure *why)
{
    enum q_err err;

    if (file->edit.changes.size == 0)
        return Q_OK;
    err = check_with_corosync(why);
    if (err == Q_OK)
        err = lock(file, LOCK_EXPIRY_MS, why);
    if (err != Q_OK)
        return err;
    unlock(file);
    return write_text(COROSYNC_CONF, COROSYNC_CONF, &file->edit.text, REHEARSE, why);
}

static enum q_err replace(const struct conf_file *file, const struct q_buf *text, struct q_failure *why)
{
    enum q_err err = lock(file, LOCK_COMMIT_MS, why);

    if (err != Q_OK)
        return err;
    err = conf_file_check(file, why);
    if (err == Q_OK)
        err = write_text(file->path, file->path, text, REPLACE, why);
    unlock(file);
    return err;
}

static void drop_backup(struct conf_file *file)
{
    (void)unlink(file->backup);
    file->backup[0] = '\0';
}

enum q_err conf_file_commit(struct conf_file *file, struct q_failure *why)
{
    time_t when = time(NULL);
    enum q_err err;

    if (file->edit.changes.size == 0)
        return Q_OK;
    do {
        strftime(file->backup, sizeof(file->backup), COROSYNC_CONF ".%Y%m%d-%H%M%S", localtime(&when));
        when++;
    } while (access(file->backup, F_OK) == 0);
    err = write_text(file->backup, file->path, &file->old, REPLACE, why);
    if (err == Q_OK)
        err = replace(file, &file->edit.text, why);
    if (err == Q_OK)
        printf("Changed %s. The old file is %s.\n", file->path, file->backup);
    else
        drop_backup(file);
    return err;
}

enum q_err conf_file_undo(struct conf_file *file, struct q_failure *why)
{
    const struct conf_request request = {.action = CONF_REVERT, .raise_version = file->is_shared};
    struct conf_edit back;
    enum q_err err;

    if (file->backup[0] == '\0')
        return Q_OK;
    err = conf_edit(q_buf_bytes(&file->old), file->old.size, &request, &back, why);
    if (err == Q_OK)
        err = replace(file, &back.text, why);
    if (err == Q_OK) {
        printf("Restored %s.\n", file->path);
        drop_backup(file);
    }
    conf_edit_fini(&back);
    return err;
}
