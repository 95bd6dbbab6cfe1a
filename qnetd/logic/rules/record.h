/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes the grant record, which must be stored before ACKs are sent, and tracks what it says. A write is
 * only requested during a step, and is emitted when the step ends. grant_record.h has the format.
 */
#ifndef QUORATE_QNETD_LOGIC_RULES_RECORD_H
#define QUORATE_QNETD_LOGIC_RULES_RECORD_H

#include "qnetd/logic/state.h"

/* How long to wait before a failed PERSIST is tried again. */
#define PERSIST_RETRY_MS 1000

/* Returns whether the stored record has all that a restart needs to know. */
bool record_is_in_place(const struct arbiter *a, const struct cluster *cluster);

/* Returns whether a write is in flight that has all that a restart needs to know. */
bool record_is_under_way(const struct arbiter *a, const struct cluster *cluster);

/*
 * Requests a new record, which is emitted when the step ends. PERSIST must be the last action of its step,
 * because its answer releases the ACKs. Otherwise a reply that says "wait" could be sent after those ACKs.
 */
void record_begin(struct arbiter *a, struct cluster *cluster);

/* Rewrites the record if it names a node whose grant has wholly ended. */
void record_prune(struct arbiter *a, struct cluster *cluster);

/*
 * Writes the durable record if that is needed. A single arbiter saves it separately. With etcd it is part of
 * the grant record, which is then rewritten when the step ends.
 */
void record_update_durable(struct arbiter *a, struct cluster *cluster);

/* Emits the records that were requested during this step. Call it last. */
void record_finish_step(struct arbiter *a);

/* Takes the answer to PERSIST. Returns false if that record has been replaced or removed since. */
bool record_on_persisted(const struct arbiter *a, struct cluster *cluster, uint64_t generation,
                         enum arbiter_persist_result result);

/* Returns when the record may have to be written again; may be ARBITER_NEVER. */
uint64_t record_deadline_ms(const struct arbiter *a, const struct cluster *cluster);

#endif
