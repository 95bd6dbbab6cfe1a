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
 * Nothing is synced, so that a busy disk cannot delay the ring. What a killed process wrote is in the page
 * cache, and no datagram of an old ring outlives a reboot.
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
