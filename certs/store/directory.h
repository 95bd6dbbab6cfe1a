/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Replaces the files of a certificate directory atomically.
 *
 * Each file is written to the subdirectory ".new" (mode 0700), gets its owner and mode, is synced, and is
 * then renamed into place. A reader sees either the old file or the new one. Opening the directory for
 * writing removes whatever an interrupted run left in ".new".
 *
 * Writers exclude each other with a lock on the parent directory, which stays in place even if the directory
 * itself is replaced.
 */
#ifndef QUORATE_CERTS_STORE_DIRECTORY_H
#define QUORATE_CERTS_STORE_DIRECTORY_H

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "certs/failure.h"
#include "certs/store/place.h"
#include "certs/x509/identity.h"
#include "common/base/buf.h"

#define CERTS_STAGE ".new"

/* File modes. Only the owner and the daemon's group may read private keys. */
#define CERTS_MODE_PUBLIC 0644
#define CERTS_MODE_SHARED 0640
#define CERTS_MODE_SECRET 0600
#define CERTS_MODE_DIR 0750

struct certs_directory {
    const char *path; /* borrowed until the directory is closed */
    int fd;           /* the directory; -1 if it is not open */
    int stage;        /* the subdirectory ".new"; -1 if opened for reading */
    int lock;         /* the locked parent directory; -1 if opened for reading */
    /* O_NOFOLLOW if we are root and other users can put links into the directory or its parent; else 0. */
    int no_follow;
    bool give; /* new files are given to `uid` and `gid` */
    uid_t uid;
    gid_t gid;
};

/* clang-format off */
/* Initialises a struct certs_directory so that certs_directory_close() is safe to call. */
#define CERTS_DIRECTORY_CLOSED {.fd = -1, .stage = -1, .lock = -1}
/* clang-format on */

enum certs_access {
    /* Read only, without a lock. Opening fails with Q_ERR_NOT_FOUND if the directory is missing. */
    CERTS_READ,
    /* Lock an existing directory for writing. */
    CERTS_CHANGE,
    /* Like CERTS_CHANGE, but create a missing directory with CERTS_MODE_DIR, and its parents with 0755. */
    CERTS_CREATE
};

/*
 * Opens a store's directory, and locks it unless `access` is CERTS_READ. Prints a note on stderr if it has to
 * wait for the lock.
 *
 * If run as root, new files get the owner and group of the parent directory, as with upstream's script
 * (certificates.md 3.1). If that group is root, they get `reader_group` (may be NULL) instead, so that the
 * daemon can read them.
 *
 * Q_ERR_BUSY: the lock stayed taken for certs_directory_lock_timeout_ms; `why` names its holder.
 * Q_ERR_NOT_FOUND: the directory is missing. Q_ERR_ACCESS: this user may not open it.
 */
enum q_err certs_directory_open(struct certs_directory *directory, const char *path, enum certs_access access,
                                const char *reader_group, struct q_failure *why);

/*
 * Opens a directory for the *at() calls. Returns its descriptor, or -1 with errno set. When run as root, it
 * fails with ELOOP at any symbolic link that another user could have made. All functions here open their
 * directories in this way.
 */
int certs_directory_reach(const char *path);

/*
 * Takes the writers' lock for all stores in `parent`, without opening any. Fails like certs_directory_open().
 */
enum q_err certs_directory_lock(struct certs_directory *directory, const char *parent, struct q_failure *why);

/* How long to wait for the lock. This is a variable so that tests can lower it. */
extern unsigned certs_directory_lock_timeout_ms;

/* Removes ".new" and drops the lock. Also allowed after a failed open, and a second time. */
void certs_directory_close(struct certs_directory *directory);

/*
 * Starts to list a subdirectory ("." for the directory itself). *dir is NULL if it is missing, or on failure.
 */
enum q_err certs_directory_list(const struct certs_directory *directory, const char *sub, DIR **dir,
                                struct q_failure *why);
/* Returns the next name that matches the extended glob. Call it until it returns NULL, which closes dir. */
const char *certs_directory_next(DIR *dir, const char *pattern);

/* Returns whether there is a regular file of that name. */
bool certs_directory_has(const struct certs_directory *directory, const char *name);

/* Reads a file like file_read(), up to CERTS_FILE_SIZE_MAX bytes. Q_ERR_NOT_FOUND: there is no such file. */
enum q_err certs_directory_read(const struct certs_directory *directory, const char *name,
                                struct q_buf *bytes, struct q_failure *why);

/*
 * Decodes the certificates and the key in a file. `certs` or `key` may be NULL if that part is not wanted. If
 * the file does not exist, it returns Q_OK and leaves both untouched.
 */
enum q_err certs_directory_read_pem(const struct certs_directory *directory, const char *name,
                                    STACK_OF(X509) * *certs, EVP_PKEY **key, struct q_failure *why);

/* Replaces or creates a file. This and the following functions need a directory that is open for change. */
enum q_err certs_directory_write(struct certs_directory *directory, const char *name, const void *bytes,
                                 size_t size, mode_t mode, struct q_failure *why);

/* Copies the file of that name, if there is one, into ".new", where NSS can then write it. */
enum q_err certs_directory_stage_copy(const struct certs_directory *directory, const char *name,
                                      struct q_failure *why);
/* Moves a file from ".new" into the directory. */
enum q_err certs_directory_publish(struct certs_directory *directory, const char *name, mode_t mode,
                                   struct q_failure *why);

/* Writes certificate, intermediates and key (each optional) into one file, so that they change together. */
enum q_err certs_directory_write_pem(struct certs_directory *directory, const char *name,
                                     struct certs_identity what, mode_t mode, struct q_failure *why);

/* Removes a file. A missing file is not an error. */
enum q_err certs_directory_remove(struct certs_directory *directory, const char *name, struct q_failure *why);

/* Creates a subdirectory with CERTS_MODE_DIR unless it exists. Its files are addressed as "SUB/NAME". */
enum q_err certs_directory_make_sub(struct certs_directory *directory, const char *name,
                                    struct q_failure *why);

#endif
