/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Test messages. A command has another environment and sandbox than the sender, so only a message from the
 * sender shows that alerts will arrive. The request is a struct target, on a socket that only the sender's
 * user can open. The answer is that of a control socket.
 */
#ifndef QUORATE_QUORATE_NOTIFY_SAMPLE_H
#define QUORATE_QUORATE_NOTIFY_SAMPLE_H

#include "common/base/err.h"
#include "quorate/logic/notify/target.h"

/* Sends a test message. Blocks, and fails as notify_send() does. Q_ERR_NOT_FOUND: no sender listens. */
enum q_err sample_send_through_sender(const struct target *target, struct q_failure *why);
enum q_err sample_send_directly(const struct target *target, struct q_failure *why);

/* Listens for requests, in the holder of the sender's lock. Returns the socket, or -1. */
int sample_listen(void);

/* Answers a request, if one is waiting, in a child process. Never blocks. Call it about every second. */
void sample_answer(int listener);

#endif
