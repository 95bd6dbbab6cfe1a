/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends a message when alerts change (logic/notify/alerts.h), and runs the hooks. `quorate notify
 * --run`, `quorate serve` and `quorate arbiter` all can; a lock decides which of them does.
 */
#ifndef QUORATE_QUORATE_NOTIFY_SENDER_H
#define QUORATE_QUORATE_NOTIFY_SENDER_H

#include "quorate/logic/doctor/findings.h"

#define SENDER_TICK_MS 1000

/*
 * Takes the sender's lock if it can, and tends the queues. Call it every SENDER_TICK_MS, with SIGPIPE
 * ignored. Returns whether a look at the host is due. That is never so without targets or hooks, or while
 * another process sends.
 */
bool sender_tick(bool is_page);

/* Fills in the findings, and sends what is due. Call it after each gather(), due or not, even with NULL. */
void sender_look(const struct facts *facts, struct findings *findings);

#endif
