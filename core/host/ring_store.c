/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/host/ring_store.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/file.h"

#define EXPECTED_NAME "ev_tracking"

enum q_err ring_store_open(struct ring_store *store, const char *directory, uint32_t node_id,
                           struct q_failure *why)
{
    store->ring_fd = -1;
    store->fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (store->fd < 0)
        return q_fail(why, Q_ERR_IO, "Cannot open state directory %s. %s", directory, strerror(errno));
    snprintf(store->directory, sizeof(store->directory), "%s", directory);
    snprintf(store->ring_name, sizeof(store->ring_name), "ringid_%" PRIu32, node_id);
    snprintf(store->ring_name_new, sizeof(store->ring_name_new), "%s.new", store->ring_name);
    return Q_OK;
}

void ring_store_close(struct ring_store *store)
{
    if (store->fd >= 0)
        close(store->fd);
    if (store->ring_fd >= 0)
        close(store->ring_fd);
    store->fd = store->ring_fd = -1;
}

/*
 * Reads a file of exactly `size` bytes. Returns false if the file is missing or damaged. `why` gets a message
 * only if it is damaged.
 */
static bool read_file(int directory_fd, const char *name, void *bytes, size_t size, struct q_failure *why)
{
    int fd = openat(directory_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    uint8_t more;
    bool whole;

    why->text[0] = '\0';
    if (fd < 0 && errno == ENOENT)
        return false;
    whole = fd >= 0 && pread(fd, bytes, size, 0) == (ssize_t)size && pread(fd, &more, 1, (off_t)size) == 0;
    if (fd >= 0)
        close(fd);
    if (!whole)
        (void)q_fail(
            why, Q_ERR_INVALID,
            "%s in the state directory is damaged (it is not a readable file of %zu bytes): replacing it",
            name, size);
    return whole;
}

/* Opens the directory again. Purging Debian's corosync deletes it, and our package makes a new one. */
static void reopen_directory(struct ring_store *store)
{
    int fd = open(store->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0)
        return;
    close(store->fd);
    store->fd = fd;
}

static enum q_err replace_file(struct ring_store *store, const char *name, const char *name_new,
                               const void *bytes, size_t size, struct q_failure *why)
{
    reopen_directory(store);
    if (file_replace(store->fd, name, name_new, bytes, size))
        return Q_OK;
    return q_fail(why, Q_ERR_IO, "Cannot write %s in the state directory: %s", name, strerror(errno));
}

static void open_ring_file(struct ring_store *store)
{
    if (store->ring_fd >= 0)
        close(store->ring_fd);
    store->ring_fd = openat(store->fd, store->ring_name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
}

static bool overwrite(int fd, uint64_t ring_seq)
{
    struct stat status;

    return fd >= 0 && fstat(fd, &status) == 0 && status.st_nlink > 0 && status.st_size == sizeof(ring_seq) &&
           pwrite(fd, &ring_seq, sizeof(ring_seq), 0) == (ssize_t)sizeof(ring_seq);
}

enum q_err ring_store_load(struct ring_store *store, uint64_t *ring_seq, struct q_failure *why)
{
    if (read_file(store->fd, store->ring_name, ring_seq, sizeof(*ring_seq), why)) {
        open_ring_file(store);
        return Q_OK;
    }
    *ring_seq = 0;
    return ring_store_save(store, 0, why);
}

enum q_err ring_store_save(struct ring_store *store, uint64_t ring_seq, struct q_failure *why)
{
    enum q_err err;

    if (overwrite(store->ring_fd, ring_seq))
        return Q_OK;
    /* Overwriting has failed, because the file is missing or damaged. Create a new file. */
    err = replace_file(store, store->ring_name, store->ring_name_new, &ring_seq, sizeof(ring_seq), why);
    if (err == Q_OK)
        open_ring_file(store);
    return err;
}

uint32_t ring_store_load_expected(struct ring_store *store, struct q_failure *why)
{
    uint32_t expected_votes;

    return read_file(store->fd, EXPECTED_NAME, &expected_votes, sizeof(expected_votes), why) ? expected_votes
                                                                                             : 0;
}

enum q_err ring_store_save_expected(struct ring_store *store, uint32_t expected_votes, struct q_failure *why)
{
    return replace_file(store, EXPECTED_NAME, EXPECTED_NAME ".new", &expected_votes, sizeof(expected_votes),
                        why);
}
