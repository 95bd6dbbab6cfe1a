/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <grp.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "certs/x509/decode.h"
#include "certs/x509/encode.h"
#include "common/base/printable.h"
#include "common/os/file.h"

#define PARENT_MODE 0755
#define LOCK_RETRY_MS 50
#define HOLDER_SIZE 64

/* An NSS database normally has 40 KB. The limit is generous, in case it also holds other certificates. */
#define DATABASE_SIZE_MAX ((size_t)64 << 20)

unsigned certs_directory_lock_timeout_ms = 20000;

static enum q_err fail_at(const struct certs_directory *directory, const char *what, const char *name,
                          struct q_failure *why)
{
    char path[CERTS_PATH_SIZE];

    return certs_fail_errno(why, what, certs_path(directory->path, name, path));
}

/* --- Opening ---------------------------------------------------------------------------------------- */

/* Returns the last part of "SUB/NAME". */
static const char *leaf(const char *name)
{
    const char *slash = strrchr(name, '/');

    return slash != NULL ? slash + 1 : name;
}

/* Works like mkdir -p. New directories are world-readable, whatever the umask: only the store is secret. */
static enum q_err make_parents(const char *path, struct q_failure *why)
{
    enum q_err err = Q_OK;
    mode_t old = umask(S_IWGRP | S_IWOTH);
    char part[CERTS_PATH_SIZE];

    for (const char *end = path; err == Q_OK && *end != '\0';) {
        end = strchrnul(end + 1, '/');
        snprintf(part, sizeof(part), "%.*s", (int)(end - path), path);
        if (mkdir(part, PARENT_MODE) != 0 && errno != EEXIST)
            err = certs_fail_errno(why, "Cannot create the directory", part);
    }
    umask(old);
    return err;
}

/* Returns O_NOFOLLOW if users other than root can put links into that directory, or else 0. */
static int flag_for_links(const struct stat *st)
{
    mode_t others = st->st_gid != 0 ? S_IWGRP | S_IWOTH : S_IWOTH;

    return st->st_uid != 0 || (st->st_mode & others) != 0 ? O_NOFOLLOW : 0;
}

/* Opens a subdirectory, and closes `parent`. Returns -1 and sets errno on failure. */
static int descend(int parent, const char *name, int flags)
{
    struct stat st;
    int no_follow = fstat(parent, &st) == 0 ? flag_for_links(&st) : O_NOFOLLOW;
    int fd = openat(parent, name, flags | O_DIRECTORY | O_CLOEXEC | no_follow);
    int error = errno;

    if (fd < 0 && no_follow != 0 && fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
        S_ISLNK(st.st_mode))
        error = ELOOP; /* with O_DIRECTORY, the kernel reports a link as ENOTDIR */
    close(parent);
    errno = error;
    return fd;
}

int certs_directory_reach(const char *path)
{
    const char *start = path[0] == '/' ? "/" : ".", *data = arbiter_data_dir();
    char names[CERTS_PATH_SIZE], *rest = names;
    int fd;

    if (geteuid() != 0)
        return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* The administrator has named the data directory, so links in that part of the path are trusted. */
    if (data != NULL && strncmp(path, data, strlen(data)) == 0 && strcspn(path + strlen(data), "/") == 0) {
        start = data;
        path += strlen(data);
    }
    snprintf(names, sizeof(names), "%s", path);
    fd = open(start, O_PATH | O_CLOEXEC);
    for (const char *name; fd >= 0 && (name = strtok_r(rest, "/", &rest)) != NULL;)
        fd = descend(fd, name, O_PATH);
    return fd >= 0 ? descend(fd, ".", O_RDONLY) : -1;
}

static void choose_owner(struct certs_directory *directory, int parent, const char *reader_group)
{
    struct stat st;
    struct group *group;

    if (geteuid() != 0 || fstat(parent, &st) != 0)
        return;
    directory->give = true;
    directory->no_follow = flag_for_links(&st);
    directory->uid = st.st_uid;
    directory->gid = st.st_gid;
    if (st.st_gid == 0 && reader_group != NULL && (group = getgrnam(reader_group)) != NULL)
        directory->gid = group->gr_gid;
}

/* Describes the holder of a file's lock as "NAME (process PID)", or as "another program" if it is unknown. */
static void find_holder(int fd, char text[HOLDER_SIZE])
{
    FILE *locks = fopen("/proc/locks", "re");
    char line[256], path[64], name[32] = "";
    unsigned long long inode;
    struct stat st;
    int pid;

    snprintf(text, HOLDER_SIZE, "another program");
    while (locks != NULL && fstat(fd, &st) == 0 && fgets(line, sizeof(line), locks) != NULL) {
        FILE *comm;

        if (sscanf(line, "%*u: FLOCK %*s %*s %d %*x:%*x:%llu", &pid, &inode) != 2 || inode != st.st_ino ||
            pid <= 0)
            continue;
        snprintf(path, sizeof(path), "/proc/%d/comm", pid);
        comm = fopen(path, "re");
        if (comm != NULL && fgets(name, sizeof(name), comm) == NULL)
            name[0] = '\0';
        if (comm != NULL)
            fclose(comm);
        snprintf(text, HOLDER_SIZE, "%.*s (process %d)", (int)strcspn(name, "\n"), name, pid);
        printable_disarm(text, strlen(text), false);
    }
    if (locks != NULL)
        fclose(locks);
}

/* Takes the writers' lock. Gives up after a timeout, in case the lock's holder hangs. */
static enum q_err take_lock(const struct certs_directory *directory, struct q_failure *why)
{
    const struct timespec pause = {.tv_nsec = LOCK_RETRY_MS * 1000000L};
    char holder[HOLDER_SIZE];

    for (unsigned waited_ms = 0; flock(directory->lock, LOCK_EX | LOCK_NB) != 0; waited_ms += LOCK_RETRY_MS) {
        if (errno != EWOULDBLOCK && errno != EINTR)
            return certs_fail_errno(why, "Cannot lock the parent directory of", directory->path);
        find_holder(directory->lock, holder);
        if (waited_ms >= certs_directory_lock_timeout_ms)
            return q_fail(why, Q_ERR_BUSY,
                          "%s has been working on %s for more than %u s. Retry when it has finished, or kill "
                          "it if it hangs.",
                          holder, directory->path, certs_directory_lock_timeout_ms / 1000);
        if (waited_ms == 0)
            fprintf(stderr, "Waiting for %s, which is using %s\n", holder, directory->path);
        nanosleep(&pause, NULL);
    }
    return Q_OK;
}

/* Opens a directory for reading its entries. Returns NULL, with errno, on failure. */
static DIR *open_listing(int at, const char *name, int flags)
{
    int fd = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | flags);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;

    if (dir == NULL && fd >= 0)
        close(fd);
    return dir;
}

/* Removes ".new", which has no subdirectories, and closes its descriptor. */
static void remove_stage(const struct certs_directory *directory, int stage)
{
    DIR *dir = open_listing(stage, ".", 0);

    for (const char *name; (name = certs_directory_next(dir, "*")) != NULL;) {
        if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
            unlinkat(stage, name, 0);
    }
    close(stage);
    unlinkat(directory->fd, CERTS_STAGE, AT_REMOVEDIR);
}

/* Opens a directory that we have just created. Fails with -1 and errno if another user has replaced it. */
static int open_own(int at, const char *name)
{
    int fd = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    struct stat st;

    if (fd < 0 || (fstat(fd, &st) == 0 && st.st_uid == geteuid()))
        return fd;
    close(fd);
    errno = EPERM;
    return -1;
}

/*
 * Creates and opens a fresh ".new". An existing one is removed first: it was left by an interrupted run, or
 * planted by somebody who wants to read what we write.
 */
static enum q_err open_stage(struct certs_directory *directory, struct q_failure *why)
{
    int left = openat(directory->fd, CERTS_STAGE, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);

    if (left >= 0)
        remove_stage(directory, left);
    if (mkdirat(directory->fd, CERTS_STAGE, 0700) != 0)
        return fail_at(directory, "Cannot create", CERTS_STAGE, why);
    directory->stage = open_own(directory->fd, CERTS_STAGE);
    return directory->stage >= 0 ? Q_OK : fail_at(directory, "Cannot open", CERTS_STAGE, why);
}

/*
 * Creates the directory `name` in `at`, unless it exists. It is prepared under a temporary name, so that it
 * never appears with the wrong owner or mode.
 */
static enum q_err make_directory(const struct certs_directory *directory, int at, const char *name,
                                 struct q_failure *why)
{
    enum q_err err = Q_OK;
    struct stat st;
    char early[CERTS_PATH_SIZE];
    int fd;

    if (fstatat(at, name, &st, AT_SYMLINK_NOFOLLOW) == 0)
        return Q_OK;
    snprintf(early, sizeof(early), ".%s.new", name);
    unlinkat(at, early, AT_REMOVEDIR);
    fd = mkdirat(at, early, 0700) == 0 ? open_own(at, early) : -1;
    /* Ignore a failed chown, as upstream's script does: some file systems have no owners. */
    if (fd >= 0 && directory->give && fchown(fd, directory->uid, directory->gid) != 0)
        errno = 0;
    if (fd < 0 || fchmod(fd, CERTS_MODE_DIR) != 0 || renameat(at, early, at, name) != 0)
        err = certs_fail_errno(why, "Cannot create the directory", name);
    if (fd >= 0)
        close(fd);
    return err;
}

static enum q_err prepare_change(struct certs_directory *directory, const char *parent,
                                 enum certs_access access, const char *reader_group, struct q_failure *why)
{
    int fd = certs_directory_reach(parent);
    enum q_err err;

    if (fd < 0)
        return certs_fail_errno(why, "Cannot open the directory", parent);
    choose_owner(directory, fd, reader_group);
    directory->lock = fd;
    err = take_lock(directory, why);
    if (err == Q_OK && access == CERTS_CREATE)
        err = make_directory(directory, fd, leaf(directory->path), why);
    return err;
}

static enum q_err open_parts(struct certs_directory *directory, const char *parent, enum certs_access access,
                             const char *reader_group, struct q_failure *why)
{
    enum q_err err = access == CERTS_CREATE ? make_parents(parent, why) : Q_OK;
    struct stat st;

    if (err == Q_OK && access != CERTS_READ)
        err = prepare_change(directory, parent, access, reader_group, why);
    else if (err == Q_OK && geteuid() == 0 && stat(parent, &st) == 0)
        directory->no_follow = flag_for_links(&st);
    if (err != Q_OK)
        return err;
    directory->fd = certs_directory_reach(directory->path);
    if (directory->fd < 0)
        return certs_fail_errno(why, "Cannot open the directory", directory->path);
    if (geteuid() == 0 && fstat(directory->fd, &st) == 0)
        directory->no_follow |= flag_for_links(&st);
    return access == CERTS_READ ? Q_OK : open_stage(directory, why);
}

enum q_err certs_directory_open(struct certs_directory *directory, const char *path, enum certs_access access,
                                const char *reader_group, struct q_failure *why)
{
    char copy[CERTS_PATH_SIZE];
    enum q_err err;

    *directory = (struct certs_directory){.path = path, .fd = -1, .stage = -1, .lock = -1};
    snprintf(copy, sizeof(copy), "%s", path);
    err = open_parts(directory, dirname(copy), access, reader_group, why);
    if (err != Q_OK)
        certs_directory_close(directory);
    return err;
}

enum q_err certs_directory_lock(struct certs_directory *directory, const char *parent, struct q_failure *why)
{
    enum q_err err;

    *directory = (struct certs_directory){.path = parent, .fd = -1, .stage = -1, .lock = -1};
    err = prepare_change(directory, parent, CERTS_CHANGE, NULL, why);
    if (err != Q_OK)
        certs_directory_close(directory);
    return err;
}

void certs_directory_close(struct certs_directory *directory)
{
    if (directory->stage >= 0)
        remove_stage(directory, directory->stage);
    if (directory->fd >= 0)
        close(directory->fd);
    if (directory->lock >= 0)
        close(directory->lock);
    *directory = (struct certs_directory){.fd = -1, .stage = -1, .lock = -1};
}

/* --- Reading ---------------------------------------------------------------------------------------- */

bool certs_directory_has(const struct certs_directory *directory, const char *name)
{
    struct stat st;

    return fstatat(directory->fd, name, &st, directory->no_follow != 0 ? AT_SYMLINK_NOFOLLOW : 0) == 0 &&
           S_ISREG(st.st_mode);
}

enum q_err certs_directory_list(const struct certs_directory *directory, const char *sub, DIR **dir,
                                struct q_failure *why)
{
    *dir = open_listing(directory->fd, sub, directory->no_follow);
    return *dir != NULL || errno == ENOENT ? Q_OK : certs_fail_errno(why, "Cannot list", directory->path);
}

const char *certs_directory_next(DIR *dir, const char *pattern)
{
    if (dir == NULL)
        return NULL;
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        if (fnmatch(pattern, entry->d_name, FNM_EXTMATCH) == 0)
            return entry->d_name;
    }
    closedir(dir);
    return NULL;
}

static enum q_err read_up_to(const struct certs_directory *directory, const char *name, size_t limit,
                             struct q_buf *bytes, struct q_failure *why)
{
    int fd = openat(directory->fd, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK | directory->no_follow);

    if (fd >= 0 && file_read(fd, limit, bytes))
        return Q_OK;
    return fail_at(directory, "Cannot read", name, why);
}

enum q_err certs_directory_read(const struct certs_directory *directory, const char *name,
                                struct q_buf *bytes, struct q_failure *why)
{
    return read_up_to(directory, name, CERTS_FILE_SIZE_MAX, bytes, why);
}

enum q_err certs_directory_read_pem(const struct certs_directory *directory, const char *name,
                                    STACK_OF(X509) * *certs, EVP_PKEY **key, struct q_failure *why)
{
    char path[CERTS_PATH_SIZE];
    struct q_buf bytes = {0};
    enum q_err err;

    if (!certs_directory_has(directory, name))
        return Q_OK;
    certs_path(directory->path, name, path);
    err = certs_directory_read(directory, name, &bytes, why);
    if (err == Q_OK && certs != NULL)
        err = certs_decode_certificates(path, q_buf_bytes(&bytes), bytes.size, certs, why);
    if (err == Q_OK && key != NULL)
        err = certs_decode_key(path, q_buf_bytes(&bytes), bytes.size, key, why);
    certs_buf_clean(&bytes);
    return err;
}

/* --- Writing ---------------------------------------------------------------------------------------- */

/* Opens the directory that contains the file `name`, without following a link. Returns -1 on failure. */
static int open_holder(const struct certs_directory *directory, const char *name)
{
    const char *slash = strrchr(name, '/');
    char sub[64] = ".";

    if (slash != NULL)
        snprintf(sub, sizeof(sub), "%.*s", (int)(slash - name), name);
    return openat(directory->fd, sub, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
}

static bool complete(const struct certs_directory *directory, int fd, mode_t mode)
{
    if (directory->give && fchown(fd, directory->uid, directory->gid) != 0)
        errno = 0; /* ignored: some file systems have no owners */
    return fchmod(fd, mode) == 0 && fsync(fd) == 0;
}

enum q_err certs_directory_publish(struct certs_directory *directory, const char *name, mode_t mode,
                                   struct q_failure *why)
{
    int fd = openat(directory->stage, leaf(name), O_RDONLY | O_CLOEXEC | O_NOFOLLOW),
        holder = open_holder(directory, name);
    enum q_err err = Q_OK;

    if (fd < 0 || holder < 0 || !complete(directory, fd, mode) ||
        renameat(directory->stage, leaf(name), holder, leaf(name)) != 0)
        err = fail_at(directory, "Cannot replace", name, why);
    else
        fsync(holder); /* may fail: some file systems cannot sync directories */
    if (fd >= 0)
        close(fd);
    if (holder >= 0)
        close(holder);
    return err;
}

enum q_err certs_directory_write(struct certs_directory *directory, const char *name, const void *bytes,
                                 size_t size, mode_t mode, struct q_failure *why)
{
    if (!file_write(directory->stage, leaf(name), bytes, size))
        return fail_at(directory, "Cannot write", name, why);
    return certs_directory_publish(directory, name, mode, why);
}

enum q_err certs_directory_write_pem(struct certs_directory *directory, const char *name,
                                     struct certs_identity what, mode_t mode, struct q_failure *why)
{
    struct q_buf text = {0};
    enum q_err err = what.cert != NULL ? certs_encode_pem(what.cert, &text, why) : Q_OK;

    if (err == Q_OK)
        err = certs_encode_pem_list(what.intermediates, &text, why);
    if (err == Q_OK && what.key != NULL)
        err = certs_encode_pem_key(what.key, &text, why);
    if (err == Q_OK)
        err = certs_directory_write(directory, name, q_buf_bytes(&text), text.size, mode, why);
    certs_buf_clean(&text);
    return err;
}

enum q_err certs_directory_stage_copy(const struct certs_directory *directory, const char *name,
                                      struct q_failure *why)
{
    struct q_buf bytes = {0};
    enum q_err err;

    if (!certs_directory_has(directory, name))
        return Q_OK;
    err = read_up_to(directory, name, DATABASE_SIZE_MAX, &bytes, why);
    if (err == Q_OK && !file_write(directory->stage, leaf(name), q_buf_bytes(&bytes), bytes.size))
        err = fail_at(directory, "Cannot write", name, why);
    certs_buf_clean(&bytes);
    return err;
}

enum q_err certs_directory_remove(struct certs_directory *directory, const char *name, struct q_failure *why)
{
    if (unlinkat(directory->fd, name, 0) != 0 && errno != ENOENT)
        return fail_at(directory, "Cannot remove", name, why);
    return Q_OK;
}

enum q_err certs_directory_make_sub(struct certs_directory *directory, const char *name,
                                    struct q_failure *why)
{
    return make_directory(directory, directory->fd, name, why);
}
