/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/state/state_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "qnetd/state/state_marker.h"

#define MARKER_NAME "marker"
#define RECORD_PREFIX "cluster-"
#define TEMPORARY_NAME "writing"

/* Locking the directory is retried for two seconds, because an arbiter that is stopping may still hold it. */
#define TAKEOVER_TRIES 40
#define TAKEOVER_PAUSE_US 50000

static void read_boot_id(char boot_id[40])
{
    int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    ssize_t count = fd < 0 ? -1 : read(fd, boot_id, 36);

    boot_id[count == 36 ? 36 : 0] = '\0';
    if (fd >= 0)
        close(fd);
}

/* Checks and locks the open directory. Returns why it cannot be used, or NULL on success. */
static const char *check_and_lock(int fd)
{
    struct stat status;

    /*
     * Refuse a directory that others can write to. By removing a record, they could make the next arbiter
     * grant the vote too early.
     */
    if (fstat(fd, &status) != 0 || status.st_uid != geteuid() || (status.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        return "it belongs to another user, or others can write to it";
    for (int i = 0; i < TAKEOVER_TRIES; i++) {
        if (flock(fd, LOCK_EX | LOCK_NB) == 0)
            return NULL;
        usleep(TAKEOVER_PAUSE_US);
    }
    return "another instance uses it";
}

/* Creates, checks and locks the directory. Returns its descriptor, or logs why not and returns -1. */
static int take_directory(const char *path)
{
    bool exists = mkdir(path, 0700) == 0 || errno == EEXIST;
    int fd = exists ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW) : -1;
    const char *problem = fd < 0 ? strerror(errno) : check_and_lock(fd);

    if (problem == NULL)
        return fd;
    condition_set(CONDITION_STATE_DIR, LOG_WARNING,
                  "State directory %s cannot be used (%s): every restart will make clusters wait. Make it "
                  "writable for this daemon's user only, or set state_dir",
                  path, problem);
    if (fd >= 0)
        close(fd);
    return -1;
}

static bool read_file(int directory_fd, const char *name, size_t limit, struct q_buf *bytes)
{
    int fd = openat(directory_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);

    q_buf_reset(bytes);
    return fd >= 0 && file_read(fd, limit, bytes);
}

/* Reads and decodes the record in a file. The caller frees the record, even after a failure. */
static bool read_record(const struct state_dir *state, const char *file_name, struct q_buf *bytes,
                        struct grant_record *record)
{
    return read_file(state->fd, file_name, GRANT_RECORD_SIZE_MAX, bytes) &&
           grant_record_decode(record, q_buf_bytes(bytes), bytes->size) == Q_OK;
}

/* Called for each record file; `record` is NULL if the file is damaged. */
typedef void (*visit_fn)(struct state_dir *state, const char *file_name, struct grant_record *record,
                         void *context);

/* Calls `visit` for each record file. Returns false if the directory could not be listed to its end. */
static bool visit_records(struct state_dir *state, visit_fn visit, void *context)
{
    int fd = openat(state->fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *stream = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;
    struct q_buf bytes = {0};
    bool is_complete;

    if (stream == NULL) {
        if (fd >= 0)
            close(fd);
        return false;
    }
    for (errno = 0; (entry = readdir(stream)) != NULL; errno = 0) {
        struct grant_record record;

        if (strncmp(entry->d_name, RECORD_PREFIX, strlen(RECORD_PREFIX)) != 0)
            continue;
        grant_record_init(&record);
        visit(state, entry->d_name, read_record(state, entry->d_name, &bytes, &record) ? &record : NULL,
              context);
        grant_record_fini(&record);
    }
    is_complete = errno == 0;
    q_buf_fini(&bytes);
    closedir(stream);
    return is_complete;
}

/* A record file as it was found at the start. */
struct loaded_record {
    char *file_name;
    bool is_valid;
    struct grant_record record;
};

struct record_summary {
    uint64_t longest_lease_ms;
    unsigned damaged_count;
};

/* Moves a record to state->loaded, and adds it to the summary. */
static void load_record(struct state_dir *state, const char *file_name, struct grant_record *record,
                        void *context)
{
    struct record_summary *summary = context;
    struct loaded_record *loaded;

    q_require_memory(ARRAY_HAS_ROOM(state->loaded, state->loaded_count, state->loaded_capacity));
    loaded = &state->loaded[state->loaded_count++];
    *loaded = (struct loaded_record){.file_name = q_strdup(file_name), .is_valid = record != NULL};
    if (record == NULL) {
        log_line(LOG_WARNING, "State file %s/%s is damaged, or cannot be read", state->path, file_name);
        summary->damaged_count++;
        return;
    }
    for (uint32_t i = 0; i < record->holder_count; i++) {
        if (record->holders[i].lease_ms > summary->longest_lease_ms)
            summary->longest_lease_ms = record->holders[i].lease_ms;
    }
    loaded->record = *record;
    grant_record_init(record);
}

static void free_loaded(struct state_dir *state)
{
    for (size_t i = 0; i < state->loaded_count; i++) {
        free(state->loaded[i].file_name);
        grant_record_fini(&state->loaded[i].record);
    }
    free(state->loaded);
    state->loaded = NULL;
    state->loaded_count = state->loaded_capacity = 0;
}

/*
 * Loads the marker and the records. Returns why they cannot be trusted, or NULL if they have all that the
 * previous arbiter knew. The records are kept for state_dir_restore(): if it read them again, an error could
 * lose a grant after we had decided that all grants are known.
 */
static const char *load(struct state_dir *state, const struct pid_lock *lock, struct state_marker *marker)
{
    struct record_summary summary = {0};
    struct q_buf text = {0};
    bool known, is_listed;

    if (state->fd < 0)
        return "the state directory cannot be used";
    is_listed = visit_records(state, load_record, &summary);
    known = read_file(state->fd, MARKER_NAME, STATE_MARKER_SIZE_MAX, &text) &&
            state_marker_decode((const char *)q_buf_bytes(&text), text.size, marker);
    q_buf_fini(&text);
    if (!known)
        return "this arbiter has not run here since the machine booted";
    state->known_marker = strcmp(marker->boot_id, state->boot_id) == 0;
    if (!is_listed)
        return "the state directory cannot be read";
    if (summary.damaged_count > 0 && state->known_marker)
        return "a state file was damaged";
    return state_marker_doubt(marker, state->boot_id, clock_monotonic_ms(), summary.longest_lease_ms, lock);
}

static bool knows_everything(const struct state_dir *state)
{
    return state->unknown_since_ms == 0 ||
           clock_monotonic_ms() - state->unknown_since_ms > state->unknown_ms_max;
}

void state_dir_open(struct state_dir *state, const char *path, const struct pid_lock *lock,
                    uint64_t unknown_ms_max, bool records_grants)
{
    struct state_marker marker = {0};

    *state = (struct state_dir){.fd = -1,
                                .marker_fd = -1,
                                .lock = lock->own,
                                .alive_ms = clock_monotonic_ms(),
                                .records_grants = records_grants,
                                .unknown_ms_max = unknown_ms_max};
    read_boot_id(state->boot_id);
    state->path = strdup(path);
    state->fd = state->path == NULL ? -1 : take_directory(path);
    state->start_reason = load(state, lock, &marker);
    if (state->start_reason != NULL) {
        state->unknown_since_ms = clock_monotonic_ms();
        return;
    }
    state->unknown_since_ms = marker.unknown_since_ms;
    if (knows_everything(state))
        state->unknown_since_ms = 0;
    else
        state->start_reason = "the previous arbiter did not know them either";
}

/* Overwrites the marker. Returns false if that failed, which leaves its contents unknown. */
static bool write_marker(const struct state_dir *state, bool trusted, const struct pid_lock_trace *clean)
{
    struct state_marker marker = {
        .trusted = trusted,
        .unknown_since_ms = knows_everything(state) ? 0 : state->unknown_since_ms,
        .clean = clean != NULL,
        .alive_ms = state->alive_ms,
        .lock = state->lock,
        .directory = clean != NULL ? *clean : (struct pid_lock_trace){.pid = -1},
    };
    char text[STATE_MARKER_SIZE_MAX];
    size_t size;

    memcpy(marker.boot_id, state->boot_id, sizeof(marker.boot_id));
    size = state_marker_encode(&marker, text);
    /* A single write within one page is atomic, even if the process is killed. */
    return pwrite(state->marker_fd, text, size, 0) == (ssize_t)size;
}

static void create_marker(struct state_dir *state)
{
    int fd;

    if (state->boot_id[0] == '\0')
        return;
    fd = openat(state->fd, MARKER_NAME, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        condition_set(CONDITION_STATE_DIR, LOG_WARNING, "Cannot create %s/%s: %s", state->path, MARKER_NAME,
                      strerror(errno));
        return;
    }
    state->marker_fd = fd;
    if (!write_marker(state, false, NULL)) {
        condition_set(CONDITION_STATE_DIR, LOG_WARNING, "Cannot write %s/%s: %s", state->path, MARKER_NAME,
                      strerror(errno));
        unlinkat(state->fd, MARKER_NAME, 0);
        close(fd);
        state->marker_fd = -1;
    }
}

void state_dir_restore(struct state_dir *state, state_dir_record_fn on_record, void *context)
{
    if (state->fd < 0)
        return;
    for (size_t i = 0; i < state->loaded_count; i++) {
        const struct loaded_record *loaded = &state->loaded[i];

        /* Remove a record that is damaged, or that is not known to be from this boot. */
        if (!loaded->is_valid || !state->known_marker)
            unlinkat(state->fd, loaded->file_name, 0);
        else
            on_record(context, &loaded->record);
    }
    free_loaded(state);
    create_marker(state);
}

static void record_file_name(struct wire_bytes cluster_name, char name[STATE_DIR_NAME_SIZE])
{
    char encoded[GRANT_RECORD_FILE_NAME_SIZE];

    grant_record_file_name(cluster_name, encoded);
    snprintf(name, STATE_DIR_NAME_SIZE, "%s%s", RECORD_PREFIX, encoded);
}

static size_t find_failed(const struct state_dir *state, const char name[STATE_DIR_NAME_SIZE])
{
    size_t i = 0;

    while (i < state->failed_count && strcmp(state->failed_names[i], name) != 0)
        i++;
    return i;
}

static void add_failed(struct state_dir *state, const char name[STATE_DIR_NAME_SIZE])
{
    if (find_failed(state, name) < state->failed_count)
        return;
    if (!ARRAY_HAS_ROOM(state->failed_names, state->failed_count, state->failed_capacity)) {
        state->failed_list_lost = true;
        return;
    }
    memcpy(state->failed_names[state->failed_count++], name, sizeof(*state->failed_names));
}

static void remove_failed(struct state_dir *state, const char name[STATE_DIR_NAME_SIZE])
{
    size_t i = find_failed(state, name);

    if (i == state->failed_count)
        return;
    state->failed_count--;
    memmove(state->failed_names[i], state->failed_names[state->failed_count], sizeof(*state->failed_names));
    if (state->failed_count == 0 && !state->failed_list_lost) {
        condition_set(CONDITION_STATE_DIR, LOG_NOTICE, "State directory %s is up to date again", state->path);
        state_dir_touch(state);
    }
}

enum state_dir_status state_dir_status(const struct state_dir *state)
{
    if (state->fd < 0)
        return STATE_DIR_OFF;
    if (state->failed_count > 0 || state->failed_list_lost || state->marker_fd < 0)
        return STATE_DIR_FAILING;
    return STATE_DIR_WORKING;
}

/* Returns whether the records in the directory list every vote that this arbiter has granted. */
static bool records_are_complete(const struct state_dir *state)
{
    return state->records_grants && !state->is_deferring && state_dir_status(state) == STATE_DIR_WORKING;
}

bool state_dir_is_in_memory(const struct state_dir *state)
{
    struct statfs status;

    if (fstatfs(state->fd, &status) != 0)
        return false;
    return (uint32_t)status.f_type == TMPFS_MAGIC || (uint32_t)status.f_type == RAMFS_MAGIC;
}

/*
 * Moves a record from its file into memory. The file would go out of date, and after a kill it would make the
 * next arbiter favour a partition that has lost the vote since.
 */
static void defer_record(struct state_dir *state, const char *file_name, struct grant_record *record,
                         void *context)
{
    struct q_buf bytes = {0};
    bool *has_failed = context;

    if (record != NULL)
        grant_record_encode(&bytes, record);
    if (record != NULL && !bytes.failed && unlinkat(state->fd, file_name, 0) == 0)
        deferred_files_put(&state->deferred, file_name, q_buf_bytes(&bytes), bytes.size);
    else
        *has_failed = true;
    q_buf_fini(&bytes);
}

void state_dir_defer(struct state_dir *state)
{
    bool has_failed = false;

    if (state->marker_fd < 0 || !write_marker(state, false, NULL))
        return;
    state->is_deferring = true;
    log_line(LOG_INFO, "State directory %s is on a disk, so grants are written there only at a clean exit",
             state->path);
    if (visit_records(state, defer_record, &has_failed) && !has_failed)
        return;
    state->failed_list_lost = true;
    condition_set(CONDITION_STATE_DIR, LOG_WARNING,
                  "A record in %s cannot be read or removed, so the next restart will make clusters wait. "
                  "Check that directory and its disk",
                  state->path);
}

void state_dir_flush(struct state_dir *state)
{
    if (!state->is_deferring || !state->records_grants)
        return;
    if (deferred_files_write(&state->deferred, state->fd, TEMPORARY_NAME))
        state->is_deferring = false;
    else
        log_line(LOG_WARNING, "Cannot write the grants to %s (%s): the next start will make clusters wait",
                 state->path, strerror(errno));
}

/* Stores a record in its file, or in memory. On failure it returns false, with errno set. */
static bool store_record(struct state_dir *state, const char *name, const uint8_t *bytes, size_t size)
{
    if (!state->is_deferring)
        return file_replace(state->fd, name, TEMPORARY_NAME, bytes, size);
    deferred_files_put(&state->deferred, name, bytes, size);
    return true;
}

/* Makes sure that no later start trusts the records. */
static enum arbiter_persist_result revoke_trust(struct state_dir *state)
{
    if (state->marker_fd < 0 || write_marker(state, false, NULL) ||
        unlinkat(state->fd, MARKER_NAME, 0) == 0 || errno == ENOENT)
        return ARBITER_PERSIST_VOLATILE;
    condition_set(CONDITION_STATE_DIR, LOG_ERR,
                  "State directory %s holds outdated grants that can be neither replaced nor removed (%s): "
                  "votes are withheld until this is repaired",
                  state->path, strerror(errno));
    return ARBITER_PERSIST_FAILED;
}

enum arbiter_persist_result state_dir_persist(struct state_dir *state, struct wire_bytes cluster_name,
                                              const uint8_t *bytes, size_t size)
{
    char name[STATE_DIR_NAME_SIZE];
    bool was_working = state_dir_status(state) == STATE_DIR_WORKING;

    if (state->fd < 0)
        return ARBITER_PERSIST_VOLATILE;
    record_file_name(cluster_name, name);
    if (store_record(state, name, bytes, size)) {
        remove_failed(state, name);
        return ARBITER_PERSIST_DONE;
    }
    if (was_working)
        condition_set(CONDITION_STATE_DIR, LOG_WARNING,
                      "Cannot write %s/%s (%s): a restart will make clusters wait", state->path, name,
                      strerror(errno));
    add_failed(state, name);
    return revoke_trust(state);
}

enum arbiter_persist_result state_dir_rewrite(struct state_dir *state, struct wire_bytes cluster_name,
                                              const uint8_t *bytes, size_t size)
{
    char name[STATE_DIR_NAME_SIZE];

    record_file_name(cluster_name, name);
    if (store_record(state, name, bytes, size))
        return ARBITER_PERSIST_DONE;
    log_line(LOG_DEBUG, "Cannot rewrite %s/%s: %s", state->path, name, strerror(errno));
    return ARBITER_PERSIST_FAILED;
}

void state_dir_forget(struct state_dir *state, struct wire_bytes cluster_name)
{
    char name[STATE_DIR_NAME_SIZE];

    if (state->fd < 0)
        return;
    record_file_name(cluster_name, name);
    if (state->is_deferring)
        deferred_files_remove(&state->deferred, name);
    else if (unlinkat(state->fd, name, 0) == 0 || errno == ENOENT)
        remove_failed(state, name);
}

void state_dir_touch(struct state_dir *state)
{
    struct stat status;

    if (state->marker_fd < 0)
        return;
    state->alive_ms = clock_monotonic_ms();
    if (fstat(state->marker_fd, &status) != 0 || status.st_nlink > 0) {
        if (!state->is_deferring)
            (void)write_marker(state, records_are_complete(state), NULL);
        return;
    }
    condition_set(CONDITION_STATE_DIR, LOG_WARNING,
                  "The records in %s have been deleted, so the next restart will make clusters wait. Restart "
                  "the arbiter while all nodes are up",
                  state->path);
    close(state->marker_fd);
    state->marker_fd = -1;
}

void state_dir_close(struct state_dir *state, const struct pid_lock_trace *lock_directory)
{
    if (state->marker_fd >= 0) {
        (void)write_marker(state, records_are_complete(state), lock_directory);
        close(state->marker_fd);
    }
    if (state->fd >= 0)
        close(state->fd);
    free_loaded(state);
    deferred_files_fini(&state->deferred);
    free(state->failed_names);
    free(state->path);
    *state = (struct state_dir){.fd = -1, .marker_fd = -1};
}
