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

/* The rate limit for lines about unauthenticated clients: a burst, and then one line per interval. */
#define NOTE_LOG_BURST 100
#define NOTE_LOG_REFILL_MS 100

/* The rate limit for each cluster. It lets all nodes of a large cluster connect and leave a few times. */
#define NOTE_LOG_CLUSTER_BURST 500
#define NOTE_LOG_CLUSTER_REFILL_MS 500
#define NOTE_LOG_CLUSTERS 1024

/* The rate limit for repeating the same line about the same address. */
#define NOTE_LOG_REPEAT_BURST 2
#define NOTE_LOG_REPEAT_REFILL_MS 600000
#define NOTE_LOG_REPEATS 256

struct note_log_source {
    uint64_t hash;
    struct log_budget budget;
};

/* The state of the rate limits. Initialise it with zeros. */
struct note_log {
    struct log_budget unauthenticated;
    /* The budgets of clusters, indexed by a hash of the name. On a collision, the newer cluster wins. */
    struct note_log_source clusters[NOTE_LOG_CLUSTERS];
    /* The budgets of repeated lines, indexed by a hash of address and text. */
    struct note_log_source repeats[NOTE_LOG_REPEATS];
};

/*
 * Logs an ARBITER_ACT_NOTE or ARBITER_ACT_CLOSE. `peer` is the address of the connection concerned, or NULL.
 * Returns false if the line is over the limit: then it should not be kept elsewhere either. Lines below the
 * log level do not count against the limit, except for decisions.
 */
bool note_log_write(struct note_log *log, const struct arbiter *arbiter, const struct actions *actions,
                    const struct arbiter_action *action, const char *peer, uint64_t now_ms);

/* Logs why the server itself, not the voting logic, has closed a connection. */
void note_log_closed(struct note_log *log, const char *peer, const char *why, uint64_t now_ms);

/*
 * Logs a client that hung up after PREINIT. A device does that if its TLS setting is incompatible with `tls`,
 * the arbiter's setting. Nothing is logged if the arbiter accepts both TLS and plain text.
 */
void note_log_tls_mismatch(struct note_log *log, const char *peer, enum wire_tls_supported tls,
                           uint64_t now_ms);

#endif
