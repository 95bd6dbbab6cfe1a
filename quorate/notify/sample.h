/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends test messages. A command's environment and sandbox differ from the sender's, so only a message from
 * the sender proves that alerts will arrive. The command sends a struct target over a socket that only the
 * sender's user can open. The answer has the format of the daemons' control sockets.
 */
#ifndef QUORATE_QUORATE_NOTIFY_SAMPLE_H
#define QUORATE_QUORATE_NOTIFY_SAMPLE_H

#include "common/base/err.h"
#include "quorate/logic/notify/target.h"

/*
 * Asks the sender to deliver a test message, and waits for the result. Fails with Q_ERR_NOT_FOUND if no
 * sender is running.
 */
enum q_err sample_send_through_sender(const struct target *target, struct q_failure *why);

/* Sends a test message from this process. Blocks, and fails as notify_send() does. */
enum q_err sample_send_directly(const struct target *target, struct q_failure *why);

/* Opens the socket for test requests, or returns -1. Only the holder of the sender's lock may call this. */
int sample_listen(void);

/* Answers a request, if one is waiting, in a child process. Never blocks. Call it about every second. */
void sample_answer(int listener);

#endif
