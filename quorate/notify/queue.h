/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Delivers messages in order, and retries. Each target has its own process, with a pipe as its queue, so a
 * target that hangs delays neither the other targets nor the caller. Failures go to standard error. SIGPIPE
 * must be ignored. logic/notify/backlog.h decides when a message is tried.
 *
 * A hook's events have a second pipe, so that a burst of them can neither displace a message nor hold it up
 * for long. They are not retried.
 *
 * Until a message is delivered, it also has a file in the outbox, so that it survives a restart. Delivery
 * does not depend on that file, and so works even with a full disk.
 */
#ifndef QUORATE_QUORATE_NOTIFY_QUEUE_H
#define QUORATE_QUORATE_NOTIFY_QUEUE_H

#include "quorate/logic/notify/notice.h"
#include "quorate/notify/store.h"

/* How long a message waits for the events that were queued before it. */
#define QUEUE_ORDER_MS 2000

/* Starts a process for each listed target that has none, and drops the queues of unlisted targets. */
void queue_update(const struct notify_list *list);

/* Queues a message for a target that queue_update() has seen. Blocks only to write the outbox. */
void queue_add(const struct target *target, const struct notice *notice);

/* Queues an event for a hook. If too many are waiting, it is dropped, which the next queue_update() logs. */
void queue_add_event(const struct target *hook, const struct notice *event);

#endif
