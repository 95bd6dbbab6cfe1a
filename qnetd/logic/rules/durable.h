/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The durable record: a cluster's agreement and extended leases, which must survive a reboot of the arbiter's
 * host. record.c calls for its writes.
 */
#ifndef QUORATE_QNETD_LOGIC_RULES_DURABLE_H
#define QUORATE_QNETD_LOGIC_RULES_DURABLE_H

#include "qnetd/logic/state.h"

/*
 * Returns whether the durable record is to be written now. That is so if it has changed or the disk is to be
 * tested, unless a write is under way or has just failed.
 */
bool durable_needs_write(const struct cluster *cluster, uint64_t now_ms);

/* Emits the durable record as a SAVE action. Not for arbiters that share etcd. */
void durable_save(struct arbiter *a, struct cluster *cluster);

/* Adds the durable part to a record that is about to be emitted. The caller frees record->extended. */
void durable_add_to(struct cluster *cluster, struct grant_record *record);

/* Takes the outcome of a write. After a success, the leases that it recorded may be offered. */
void durable_on_written(struct arbiter *a, struct cluster *cluster, bool ok);

/* Takes over the durable part of a record, if it has one. */
void durable_restore(struct arbiter *a, struct cluster *cluster, const struct grant_record *record);

/* Returns whether the disk has the present agreement and extended leases. */
bool durable_is_current(const struct cluster *cluster);

/* Returns whether ACKs have to wait for the disk. */
bool durable_is_awaited(const struct cluster *cluster, uint64_t now_ms);

/* Returns when a failed write is retried, or ACKs stop waiting for the disk; may be ARBITER_NEVER. */
uint64_t durable_deadline_ms(const struct cluster *cluster, uint64_t now_ms);

#endif
