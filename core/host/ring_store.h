/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a node must remember across a restart, kept in its state directory: the sequence of the newest ring
 * it has entered, and the highest expected votes it has seen (docs/spec/totem-protocol.md section 14,
 * corosync-conf.md section 6). The same files as the upstream daemon's, in the same format, so that each
 * continues where the other stopped:
 *
 *   ringid_<node id>   8 bytes, u64 in the order of this machine
 *   ev_tracking        4 bytes, u32 likewise
 *
 * A file is written completely or not at all: a truncated one could lead to a ring id being used twice. The
 * ring's file stays open and its 8 bytes are overwritten, which needs neither a descriptor nor disk space; if
 * that failed, the node could not continue. Nothing is synced, so that a busy disk does not hold up the ring:
 * a reboot outlasts every ring that could be confused (but not a recording: docs/design/safety.md), and a
 * killed process leaves the page cache.
 */
#ifndef QUORATE_CORE_HOST_RING_STORE_H
#define QUORATE_CORE_HOST_RING_STORE_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"

struct ring_store {
    int fd;      /* of the directory; -1: not open */
    int ring_fd; /* of the ring's file, once it has been loaded or saved; -1: not open */
    char ring_name[32];
    char ring_name_new[40];
};

/* Q_ERR_IO: `why` is a sentence. */
enum q_err ring_store_open(struct ring_store *store, const char *directory, uint32_t node_id,
                           struct q_failure *why);
void ring_store_close(struct ring_store *store);

/*
 * 0 if there is no file, or a damaged one; a file with 0 is then written. Q_ERR_IO: it cannot be written.
 * Q_OK: `why` is empty, or a sentence for the log about the damaged file. Any 8 bytes are a number;
 * core/totem decides whether it is plausible.
 */
enum q_err ring_store_load(struct ring_store *store, uint64_t *ring_seq, struct q_failure *why);
enum q_err ring_store_save(struct ring_store *store, uint64_t ring_seq, struct q_failure *why);

/* 0: nothing is stored, or the file is damaged; `why` as above. The next one to be saved replaces it. */
uint32_t ring_store_load_expected(struct ring_store *store, struct q_failure *why);
enum q_err ring_store_save_expected(struct ring_store *store, uint32_t expected_votes, struct q_failure *why);

#endif
