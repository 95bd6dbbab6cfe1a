/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stores what a node must remember across a restart: the sequence number of its latest ring, and the highest
 * expected votes that it has seen (docs/spec/totem-protocol.md section 14, corosync-conf.md section 6). The
 * files are the same as upstream's, so either daemon can continue after the other:
 *
 *   ringid_<node id>   u64 in host byte order
 *   ev_tracking        u32 in host byte order
 *
 * A file is written completely or not at all, because a truncated one could cause a ring ID to be reused. The
 * ring's file stays open and is overwritten in place, which needs neither a new descriptor nor disk space.
 *
 * Nothing is synced, so that a busy disk cannot delay the ring. That is safe: if the process is killed, its
 * writes survive in the page cache, and after a reboot no datagram of an old ring is left.
 */
#ifndef QUORATE_CORE_HOST_RING_STORE_H
#define QUORATE_CORE_HOST_RING_STORE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"

struct ring_store {
    char directory[PATH_MAX];
    int fd;      /* the state directory, or -1 */
    int ring_fd; /* the file ringid_<node id>, or -1 until it has been loaded or saved */
    char ring_name[32];
    char ring_name_new[40];
};

/* Opens the state directory. On Q_ERR_IO, `why` has the message. */
enum q_err ring_store_open(struct ring_store *store, const char *directory, uint32_t node_id,
                           struct q_failure *why);
void ring_store_close(struct ring_store *store);

/*
 * Loads the ring's sequence number; core/totem decides whether it is plausible. If the file is missing or
 * damaged, the number is 0, and a new file is written; Q_ERR_IO means that this failed. On Q_OK, `why` is
 * empty, or has a message for the log about the damaged file.
 */
enum q_err ring_store_load(struct ring_store *store, uint64_t *ring_seq, struct q_failure *why);
enum q_err ring_store_save(struct ring_store *store, uint64_t ring_seq, struct q_failure *why);

/*
 * Returns the stored expected votes, or 0 if the file is missing or damaged. `why` is empty, or has a message
 * for the log about the damaged file, which the next save replaces.
 */
uint32_t ring_store_load_expected(struct ring_store *store, struct q_failure *why);
enum q_err ring_store_save_expected(struct ring_store *store, uint32_t expected_votes, struct q_failure *why);

#endif
