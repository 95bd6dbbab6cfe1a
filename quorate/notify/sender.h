/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends a message when alerts change (logic/notify/alerts.h), and runs the hooks. `quorate notify
 * --run`, `quorate serve` and `quorate arbiter` can each act as the sender. A lock decides which of them
 * does.
 */
#ifndef QUORATE_QUORATE_NOTIFY_SENDER_H
#define QUORATE_QUORATE_NOTIFY_SENDER_H

#include "quorate/logic/doctor/findings.h"

#define SENDER_TICK_MS 1000

/*
 * Takes the sender's lock if it is free, and maintains the queues. Call it every SENDER_TICK_MS, with SIGPIPE
 * ignored. Returns whether the caller should gather facts now, which is never the case without targets or
 * hooks, or while another process is the sender.
 */
bool sender_tick(bool is_page);

/*
 * Computes the findings, and sends any alerts. Call it after every gather(), even if that has returned NULL.
 */
void sender_look(const struct facts *facts, struct findings *findings);

#endif
