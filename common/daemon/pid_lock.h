/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The PID file, which also keeps a second instance from starting. It is locked with fcntl(), as upstream's
 * daemons do, so that theirs and ours exclude each other. The lock does not survive fork(). The file's
 * previous content is remembered, because it shows whether another daemon has run in the meantime
 * (qnetd/state/state_dir.h).
 */
#ifndef QUORATE_COMMON_DAEMON_PID_LOCK_H
#define QUORATE_COMMON_DAEMON_PID_LOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/base/err.h"

/* A fingerprint of a lock file or its directory. It changes whenever the file is written or created again. */
struct pid_lock_trace {
    bool exists;
    uint64_t device;
    uint64_t inode;
    int64_t modified_ns;
    int64_t pid; /* as written in the file; -1: none */
};

struct pid_lock {
    int fd;
    char *path;
    struct pid_lock_trace before; /* the lock file as we found it */
    /* The lock file's directory as we found it. Its `pid` is -1. */
    struct pid_lock_trace directory_before;
    struct pid_lock_trace own; /* the lock file after we wrote our PID */
};

/*
 * Locks the file, and writes our process ID into it. Creates the file (mode 0640) and its directory (0770) if
 * they are missing. Fails with Q_ERR_BUSY if another instance holds the lock, or with Q_ERR_IO or
 * Q_ERR_NO_MEMORY.
 */
enum q_err pid_lock_take(struct pid_lock *lock, const char *path, struct q_failure *why);

/*
 * Returns whether another process holds the lock, or false if the file is unreadable. The holder must not
 * call this: closing the file would release its lock.
 */
bool pid_lock_is_held(const char *path);

/* Like pid_lock_is_held(), but returns the holder: -1 for none, and 0 if it is in another PID namespace. */
pid_t pid_lock_holder(const char *path);

/* Removes the file without releasing the lock. *directory receives the directory's state afterwards. */
void pid_lock_remove(struct pid_lock *lock, struct pid_lock_trace *directory);

/* Releases the lock. */
void pid_lock_release(struct pid_lock *lock);

bool pid_lock_trace_equal(const struct pid_lock_trace *a, const struct pid_lock_trace *b);

#endif
