/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes the logic's notes to the log, each prefixed with its cluster, node and ring, or with the peer's
 * address. Each cluster has its own rate limit, and all unauthenticated clients share one, so that nobody can
 * flood the log or hide the lines of others. A device that is refused retries for ever, so a line that
 * repeats for one address soon goes to the debug log only.
 */
#ifndef QUORATE_QNETD_SERVER_NOTE_LOG_H
#define QUORATE_QNETD_SERVER_NOTE_LOG_H

#include <stdint.h>

#include "common/base/log_budget.h"
#include "qnetd/logic/arbiter.h"

/* Lines about unauthenticated clients: this many at once, then one more per so many milliseconds. */
#define NOTE_LOG_BURST 100
#define NOTE_LOG_REFILL_MS 100

/* Lines about one cluster. Enough for all nodes of a large cluster to connect, decide and leave a few
 * times. */
#define NOTE_LOG_CLUSTER_BURST 500
#define NOTE_LOG_CLUSTER_REFILL_MS 500
#define NOTE_LOG_CLUSTERS 1024

/* The same line about the same address. */
#define NOTE_LOG_REPEAT_BURST 2
#define NOTE_LOG_REPEAT_REFILL_MS 600000
#define NOTE_LOG_REPEATS 256

struct note_log_source {
    uint64_t hash;
    struct log_budget budget;
};

/* Initially zero. */
struct note_log {
    struct log_budget unauthenticated;
    struct note_log_source clusters[NOTE_LOG_CLUSTERS]; /* by hash, modulo; the most recent one */
    struct note_log_source repeats[NOTE_LOG_REPEATS];   /* likewise */
};

/*
 * Logs an ARBITER_ACT_NOTE or ARBITER_ACT_CLOSE. `peer` is the address of the connection concerned, or NULL.
 * Returns false if the line is over the limit: then it should not be kept elsewhere either. A line that the
 * log's level leaves out counts only if it is a decision.
 */
bool note_log_write(struct note_log *log, const struct arbiter *arbiter, const struct actions *actions,
                    const struct arbiter_action *action, const char *peer, uint64_t now_ms);

/* Logs why the shell closes a connection, for which no cluster is named. */
void note_log_closed(struct note_log *log, const char *peer, const char *why, uint64_t now_ms);

/* Logs a client that hung up after PREINIT, as a device does that cannot use the arbiter's `tls` mode. */
void note_log_tls_mismatch(struct note_log *log, const char *peer, enum wire_tls_supported tls,
                           uint64_t now_ms);

#endif
