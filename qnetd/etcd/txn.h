/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Encodes the actions of qnetd/logic/owner.h as etcd transactions in JSON, and decodes etcd's answers into
 * events. This module does no I/O.
 *
 *   PREFIX/arbiters/ID     what the arbiter says about itself (view.h); ID is 16 hexadecimal digits
 *   PREFIX/clusters/NAME   a line "owner ID", then the grant record
 *   PREFIX/group           the ID of the first arbiter ever, by which devices recognise the group
 *
 * Functions that return JSON return NULL if memory runs out. If an answer is NULL, or a part that we need is
 * unreadable, the result is OWNER_UNANSWERED, which is always safe.
 */
#ifndef QUORATE_QNETD_ETCD_TXN_H
#define QUORATE_QNETD_ETCD_TXN_H

#include <jansson.h>

#include "qnetd/logic/owner.h"

/*
 * The most writes in one batch. By default, etcd allows 128 operations per transaction, nested ones included.
 */
#define ETCD_TXN_BATCH_MAX 64
#define ETCD_TXN_ARBITERS_MAX 1024

/* Builds the transaction for OWNER_ACT_KEEPALIVE of the arbiter `id`. */
json_t *etcd_txn_keepalive(const char *prefix, uint64_t id, uint64_t made, const char *value);
/* Builds the transaction for OWNER_ACT_WRITE of the arbiter `id`; `list` holds the bytes of the action. */
json_t *etcd_txn_write(const char *prefix, uint64_t id, const struct owner_action *action,
                       const struct actions *list);
/* Builds a transaction that reads a cluster's key. Its answer has the form of a refused write. */
json_t *etcd_txn_read(const char *prefix, struct wire_bytes name);
/* Builds the transaction for OWNER_ACT_EVICT. If `revision` is 0, the key is deleted unconditionally. */
json_t *etcd_txn_evict(const char *prefix, uint64_t id, uint64_t revision);
/* Combines `count` transactions into one, and takes ownership of them. Each succeeds or fails separately. */
json_t *etcd_txn_batch(json_t *const *txns, size_t count);

/*
 * Decodes an answer into OWNER_EV_KEEPALIVE_DONE. The event points into `peers`, and its now_ms is not set.
 */
struct owner_event etcd_txn_keepalive_done(const json_t *answer,
                                           struct owner_peer peers[ETCD_TXN_ARBITERS_MAX]);
/* Copies the value of the arbiter at `index` in a keep-alive's answer. Returns false if it is unreadable. */
bool etcd_txn_peer_value(const json_t *answer, size_t index, struct q_buf *value);
/* Returns the group's ID from the answer to the first keep-alive of the arbiter `id`; 0 if it has none. */
uint64_t etcd_txn_group(const json_t *answer, uint64_t id);
/*
 * Decodes the answer to one write of a batch into OWNER_EV_WRITTEN. The event points into `value`. The caller
 * sets its now_ms and `name`.
 */
struct owner_event etcd_txn_written(const json_t *answer, size_t index, struct q_buf *value);

#endif
