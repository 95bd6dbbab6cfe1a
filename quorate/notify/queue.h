/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Delivers messages in order, and retries. Each target has its own process, with a pipe as its queue, so one
 * that hangs delays neither the others nor the caller. Failures go to standard error. SIGPIPE must be
 * ignored.
 */
#ifndef QUORATE_QUORATE_NOTIFY_QUEUE_H
#define QUORATE_QUORATE_NOTIFY_QUEUE_H

#include "quorate/logic/notify/notice.h"
#include "quorate/notify/store.h"

/* Never blocks. */
void queue_add(const struct target *target, const struct notice *notice);

/* Whether no message is waiting or being delivered. */
bool queue_is_done(void);

/* Drops the queues of targets that are not in the list, and of processes that were killed. */
void queue_prune(const struct notify_list *list);

#endif
