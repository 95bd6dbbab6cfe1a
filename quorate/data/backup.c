/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Backup and restore of a data directory. They need no other program, because a container has none; for the
 * system's directories there is quorate/setup/backup.sh. A backup is one JSON object:
 *
 *     {"quorate_backup": 1, "files": {"certificates/pem/ca.pem": "HEXADECIMAL BYTES", ...}}
 *
 * It has no record of grants or agreements, and a restore deletes those in the directory. An old record could
 * hide a lease that was granted later. Without any, the arbiter waits for every lease that may exist.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <jansson.h>
#include <openssl/crypto.h>

#include "certs/enrol/invite.h"
#include "common/daemon/pid_lock.h"
#include "common/os/arbiter_paths.h"
#include "common/os/file.h"
#include "quorate/data/data.h"

#define FORMAT_KEY "quorate_backup"
#define FORMAT_VERSION 1
#define FILE_SIZE_MAX ((size_t)64 << 20)
/* A store exists only while this file does. A restore removes it first and writes it last. */
#define CA_FILE "certificates/pem/" CERTS_PEM_CA

/* Whether a backup has the file with this path, relative to the data directory. */
static bool belongs_in_backup(const char *name)
{
    static const char *const left_out[] = {"lib/agreement-*", "*.new", "*/" CERTS_STAGE "/*", "*/../*"};

    for (size_t i = 0; i < sizeof(left_out) / sizeof(left_out[0]); i++) {
        if (fnmatch(left_out[i], name, 0) == 0)
            return false;
    }
    return fnmatch("certificates/*", name, 0) == 0 || fnmatch("lib/*", name, 0) == 0;
}

/* Returns false with errno. */
typedef bool visitor(const char *path, bool is_directory, void *context);

/*
 * Visits what is below this directory, if it exists; a subdirectory comes after its contents. Links below it
 * are not followed. A running arbiter may remove a file at any time, so ENOENT is not an error.
 *
 * This does not use fts(3), which finds nothing on 32-bit ARM with glibc 2.36 and a 64-bit time_t.
 */
static enum q_err walk(const char *directory, visitor *visit, void *context, const char *failure,
                       struct q_failure *why)
{
    struct dirent **entries;
    int count = scandir(directory, &entries, NULL, alphasort);
    enum q_err err = Q_OK;

    if (count < 0)
        return errno == ENOENT ? Q_OK : certs_fail_errno(why, failure, directory);
    for (int i = 0; i < count && err == Q_OK; i++) {
        const char *name = entries[i]->d_name;
        char path[CERTS_PATH_SIZE];
        struct stat status;
        bool is_directory;

        if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
            continue;
        is_directory = lstat(certs_path(directory, name, path), &status) == 0 && S_ISDIR(status.st_mode);
        if (is_directory)
            err = walk(path, visit, context, failure, why);
        if (err == Q_OK && !visit(path, is_directory, context) && errno != ENOENT)
            err = certs_fail_errno(why, failure, path);
    }
    while (count > 0)
        free(entries[--count]);
    free(entries);
    return err;
}

/* ---- backup ---- */

static bool add_file(const char *path, bool is_directory, void *files)
{
    const char *name = path + strlen(arbiter_data_dir()) + 1;
    struct q_buf bytes = {0};
    char *text = NULL;
    bool added = false;
    int fd;

    if (is_directory || !belongs_in_backup(name))
        return true;
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0 && file_read(fd, FILE_SIZE_MAX, &bytes) && (text = calloc(bytes.size + 1, 2)) != NULL) {
        errno = EILSEQ; /* if JSON cannot hold the name */
        added = OPENSSL_buf2hexstr_ex(text, 2 * bytes.size + 2, NULL, q_buf_bytes(&bytes), bytes.size,
                                      '\0') == 1 &&
                json_object_set_new(files, name, json_string(text)) == 0;
    }
    free(text);
    q_buf_fini(&bytes);
    return added;
}

static enum q_err write_backup(int fd, const char *file, struct q_failure *why)
{
    json_t *files = json_object();
    json_t *backup = json_pack("{s:i, s:o}", FORMAT_KEY, FORMAT_VERSION, "files", files);
    enum q_err err = backup != NULL ? Q_OK : certs_fail_memory(why);

    if (err == Q_OK)
        err = walk(arbiter_path(ARBITER_PATH_CERTIFICATES), add_file, files, "Cannot read", why);
    if (err == Q_OK)
        err = walk(arbiter_path(ARBITER_PATH_DURABLE), add_file, files, "Cannot read", why);
    /* A pipe cannot be flushed. */
    if (err == Q_OK && (json_dumpfd(backup, fd, JSON_INDENT(1)) != 0 || (fsync(fd) != 0 && errno != EINVAL)))
        err = certs_fail_errno(why, "Cannot write", file);
    json_decref(backup);
    return err;
}

static enum q_err create(const char *file, int *fd, struct q_failure *why)
{
    *fd = open(file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (*fd < 0 && errno == EEXIST)
        return q_fail(why, Q_ERR_BUSY, "%s exists. Choose another name.", file);
    return *fd >= 0 ? Q_OK : certs_fail_errno(why, "Cannot create", file);
}

/* Holds the locks of the certificate tools meanwhile. Opening the stores also shows that they are sound. */
static enum q_err write_consistent_backup(int fd, const char *file, struct q_failure *why)
{
    const struct certs_place place = {CERTS_PEM, CERTS_ARBITER_PEM};
    struct arbiter_stores stores;
    enum q_err err = data_become_owner(why);

    if (err != Q_OK)
        return err;
    err = arbiter_stores_open(&place, &stores, why);
    if (err == Q_OK)
        err = write_backup(fd, file, why);
    arbiter_stores_close(&stores);
    return err;
}

enum q_err data_backup(const char *file, struct q_failure *why)
{
    enum q_err err;
    int fd;

    if (strcmp(file, "-") == 0)
        return write_consistent_backup(STDOUT_FILENO, "the backup", why);
    err = create(file, &fd, why);
    if (err != Q_OK)
        return err;
    err = write_consistent_backup(fd, file, why);
    close(fd);
    if (err == Q_OK)
        printf("%s has the arbiter's keys and certificates. Keep it secret, on another machine.\n", file);
    else
        unlink(file);
    return err;
}

/* ---- restore ---- */

static bool is_hexadecimal(const char *text)
{
    return text != NULL && strlen(text) % 2 == 0 && text[strspn(text, "0123456789ABCDEF")] == '\0';
}

/* The object of files, which the caller owns; NULL: this is not a backup. */
static json_t *read_backup(FILE *stream)
{
    json_t *backup = json_loadf(stream, 0, NULL), *files = json_object_get(backup, "files"), *text;
    bool is_valid = json_integer_value(json_object_get(backup, FORMAT_KEY)) == FORMAT_VERSION &&
                    json_object_get(files, CA_FILE) != NULL;
    const char *name;

    json_object_foreach(files, name, text)
    {
        is_valid = is_valid && belongs_in_backup(name) && is_hexadecimal(json_string_value(text));
    }
    files = is_valid ? json_incref(files) : NULL;
    json_decref(backup);
    return files;
}

static bool note_file(const char *path, bool is_directory, void *found)
{
    (void)path;
    *(bool *)found |= !is_directory;
    return true;
}

/* Keeps what the restore is going to replace, even if it is damaged. */
static enum q_err save_previous(bool replace, struct q_failure *why)
{
    char name[64], path[CERTS_PATH_SIZE];
    bool has_certificates = false;
    enum q_err err =
        walk(arbiter_path(ARBITER_PATH_CERTIFICATES), note_file, &has_certificates, "Cannot read", why);
    int fd;

    if (err != Q_OK || !has_certificates)
        return err;
    if (!replace)
        return q_fail(
            why, Q_ERR_BUSY,
            "%s already has an arbiter's certificates. To replace them, add --replace. Nothing was changed.",
            arbiter_data_dir());
    snprintf(name, sizeof(name), "before-restore-%lld-XXXXXX", (long long)time(NULL));
    certs_path(arbiter_data_dir(), name, path);
    fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0)
        return certs_fail_errno(why, "Cannot create", path);
    err = write_backup(fd, path, why);
    close(fd);
    if (err == Q_OK)
        printf("The previous state is in %s.\n", path);
    return err;
}

static bool remove_entry(const char *path, bool is_directory, void *context)
{
    (void)is_directory;
    (void)context;
    return remove(path) == 0;
}

static enum q_err remove_previous(struct q_failure *why)
{
    char path[CERTS_PATH_SIZE];
    enum q_err err = Q_OK;

    if (unlink(certs_path(arbiter_data_dir(), CA_FILE, path)) != 0 && errno != ENOENT)
        err = certs_fail_errno(why, "Cannot remove", path);
    if (err == Q_OK)
        err = walk(certs_path(arbiter_path(ARBITER_PATH_RUN), "state", path), remove_entry, NULL,
                   "Cannot remove", why);
    if (err == Q_OK)
        err = walk(arbiter_path(ARBITER_PATH_DURABLE), remove_entry, NULL, "Cannot remove", why);
    if (err == Q_OK)
        err = walk(arbiter_path(ARBITER_PATH_CERTIFICATES), remove_entry, NULL, "Cannot remove", why);
    return err;
}

static enum q_err restore_file(int directory, const char *name, const char *text, struct q_failure *why)
{
    size_t size = strlen(text) / 2;
    unsigned char *bytes = malloc(size + 1);
    char path[CERTS_PATH_SIZE];
    enum q_err err = Q_OK;

    for (const char *slash = name; (slash = strchr(slash + 1, '/')) != NULL;) {
        snprintf(path, sizeof(path), "%.*s", (int)(slash - name), name);
        (void)mkdirat(directory, path, 0700); /* writing the file reports a failure */
    }
    snprintf(path, sizeof(path), "%s.new", name);
    if (bytes == NULL || OPENSSL_hexstr2buf_ex(bytes, size + 1, NULL, text, '\0') != 1 ||
        !file_replace(directory, name, path, bytes, size))
        err = certs_fail_errno(why, "The restore is incomplete; repeat it. Cannot write",
                               certs_path(arbiter_data_dir(), name, path));
    free(bytes);
    return err;
}

static enum q_err flush(int directory, struct q_failure *why)
{
    return syncfs(directory) == 0 ? Q_OK : certs_fail_errno(why, "Cannot flush", arbiter_data_dir());
}

static enum q_err restore_files(json_t *files, struct q_failure *why)
{
    int directory = open(arbiter_data_dir(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    enum q_err err = Q_OK;
    const char *name;
    json_t *text;

    if (directory < 0)
        return certs_fail_errno(why, "Cannot open", arbiter_data_dir());
    json_object_foreach(files, name, text)
    {
        if (err == Q_OK && strcmp(name, CA_FILE) != 0)
            err = restore_file(directory, name, json_string_value(text), why);
    }
    if (err == Q_OK)
        err = flush(directory, why);
    if (err == Q_OK)
        err = restore_file(directory, CA_FILE, json_string_value(json_object_get(files, CA_FILE)), why);
    if (err == Q_OK)
        err = flush(directory, why);
    close(directory);
    return err;
}

/* Takes the arbiter's own lock, so that no arbiter runs or starts meanwhile. */
static enum q_err restore_while_locked(json_t *files, bool replace, struct q_failure *why)
{
    struct pid_lock lock;
    enum q_err err = pid_lock_take(&lock, arbiter_path(ARBITER_PATH_LOCK), why);

    if (err == Q_ERR_BUSY)
        return q_fail(why, err,
                      "The arbiter is running. Stop it, then run this command again. Nothing was changed.");
    if (err == Q_OK)
        err = save_previous(replace, why);
    if (err == Q_OK)
        err = remove_previous(why);
    if (err == Q_OK)
        err = restore_files(files, why);
    pid_lock_release(&lock);
    return err;
}

enum q_err data_restore(const char *file, bool replace, struct q_failure *why)
{
    FILE *stream = strcmp(file, "-") == 0 ? stdin : fopen(file, "re");
    json_t *files;
    enum q_err err;

    if (stream == NULL)
        return certs_fail_errno(why, "Cannot open", file);
    files = read_backup(stream);
    fclose(stream);
    if (files == NULL)
        return q_fail(why, Q_ERR_INVALID, "%s is not a backup of a data directory. Nothing was changed.",
                      strcmp(file, "-") == 0 ? "The input" : file);
    umask(077);
    err = data_become_owner(why);
    if (err == Q_OK)
        err = data_make_subdirectories(why);
    if (err == Q_OK)
        err = restore_while_locked(files, replace, why);
    json_decref(files);
    if (err == Q_OK)
        puts("The arbiter is restored. Start it; nodes reconnect once it has its old name or address.");
    return err;
}
