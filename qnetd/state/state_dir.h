/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stores the grant records: one file per cluster, replaced by rename. A marker file tells the next arbiter
 * whether it can trust them. It can if all of these hold:
 *
 *  - The marker was written during this boot.
 *  - The lock file is exactly as the marker's writer left it, so no other arbiter has run since.
 *  - The downtime was no longer than the longest recorded lease, or no longer than a minute.
 *  - The directory and every record could be read.
 *  - The writer knew all grants itself, and could record every one.
 *
 * Otherwise the arbiter starts with a grace period, which only costs time. If the writer was itself in a
 * grace period, that period continues; a restart does not extend it.
 *
 * Nothing is synced. What a killed process wrote is in the page cache, and after a crash of the machine the
 * boot ID differs. A failure to open or write the directory is never fatal.
 *
 * Even an unsynced write can wait for a busy or frozen disk, and would stop all votes. So the writes can be
 * deferred: the records are then kept in memory, and the marker says "not trusted" from before the first ACK
 * until a clean exit has written them all. A run that ends in any other way costs the next one a grace
 * period.
 */
#ifndef QUORATE_QNETD_STATE_STATE_DIR_H
#define QUORATE_QNETD_STATE_STATE_DIR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/daemon/pid_lock.h"
#include "qnetd/logic/arbiter.h"
#include "qnetd/state/deferred_files.h"

/* How often to call state_dir_touch(). The marker's time tells the next arbiter how long the downtime was. */
#define STATE_DIR_TOUCH_MS 5000

#define STATE_DIR_NAME_SIZE (GRANT_RECORD_FILE_NAME_SIZE + 8) /* "cluster-" plus the record's name */

enum state_dir_status {
    STATE_DIR_OFF,     /* the directory is unusable, so every start has a grace period */
    STATE_DIR_FAILING, /* some record could not be written: a restart now would have a grace period */
    STATE_DIR_WORKING
};

struct state_dir {
    char *path;
    int fd;        /* the directory, or -1 if it is unusable */
    int marker_fd; /* -1: no marker, so no later start will trust the records */
    char boot_id[40];
    struct pid_lock_trace lock;
    bool records_grants; /* the arbiter records every ACK before it sends it */
    bool known_marker;   /* the marker found at startup was readable, and from this boot */
    /* Grants from before this time (CLOCK_BOOTTIME) may be unknown. 0 if all grants are known. */
    uint64_t unknown_since_ms;
    /* The longest time that an unknown grant can last. */
    uint64_t unknown_ms_max;
    char (*failed_names)[STATE_DIR_NAME_SIZE]; /* records that could not be written */
    size_t failed_count, failed_capacity;
    bool failed_list_lost; /* some failure is missing from failed_names, so it cannot be repaired */
    bool is_deferring;     /* the records are in `deferred`, and not in the directory */
    struct deferred_files deferred;
    /* The records that state_dir_open() has read, until state_dir_restore() hands them over. */
    struct loaded_record *loaded;
    size_t loaded_count, loaded_capacity;
    uint64_t alive_ms; /* when this arbiter was last known to be serving (CLOCK_BOOTTIME) */
    /* Why the records were not complete at startup, or NULL if they were. */
    const char *start_reason;
};

typedef void (*state_dir_record_fn)(void *context, const struct grant_record *record);

/*
 * Opens and locks the directory, and creates it with mode 0700 if it is missing. Logs why if it is unusable.
 * Then reads the records, checks whether they can be trusted, and sets unknown_since_ms and start_reason.
 *
 * unknown_ms_max is the longest time that any vote can last. records_grants is false with vote_lease=upstream
 * or with etcd. The records here then go out of date, so no later start may trust them.
 */
void state_dir_open(struct state_dir *state, const char *path, const struct pid_lock *lock,
                    uint64_t unknown_ms_max, bool records_grants);

/* Hands every readable record to `on_record`, or removes them if they are of an earlier boot; from then on
 * this arbiter owns the directory. Called once, before anything is written. */
void state_dir_restore(struct state_dir *state, state_dir_record_fn on_record, void *context);

/* Returns whether the directory is on a file system in memory, such as /run under systemd. */
bool state_dir_is_in_memory(const struct state_dir *state);

/*
 * Moves the records into memory, and writes nothing more until state_dir_flush(). Call it after
 * state_dir_restore(). It does nothing unless the marker can be set to "not trusted".
 */
void state_dir_defer(struct state_dir *state);

/*
 * Writes the deferred records, if there are any, and logs a failure. Call it after the last ACK. Only
 * state_dir_close() then marks them as trusted.
 */
void state_dir_flush(struct state_dir *state);

/* Carries out ARBITER_ACT_PERSIST. */
enum arbiter_persist_result state_dir_persist(struct state_dir *state, struct wire_bytes cluster_name,
                                              const uint8_t *bytes, size_t size);

/* Carries out ARBITER_ACT_FORGET. */
void state_dir_forget(struct state_dir *state, struct wire_bytes cluster_name);

/* Carries out an ARBITER_ACT_PERSIST with is_rewrite. After a failure, the old record is still trusted. */
enum arbiter_persist_result state_dir_rewrite(struct state_dir *state, struct wire_bytes cluster_name,
                                              const uint8_t *bytes, size_t size);

/* Notes that this arbiter is alive, in the marker unless writes are deferred. Notices a deleted marker. */
void state_dir_touch(struct state_dir *state);

/*
 * Closes the directory at a clean exit, after the lock file was removed. `lock_directory` is the present
 * state of the directory that held the lock file.
 */
void state_dir_close(struct state_dir *state, const struct pid_lock_trace *lock_directory);

enum state_dir_status state_dir_status(const struct state_dir *state);

#endif
