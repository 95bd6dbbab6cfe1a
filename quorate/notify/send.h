/* SPDX-License-Identifier: BSD-3-Clause */
/* Delivers one message: with libcurl, through sendmail, or to a hook. Retries are in queue.h. */
#ifndef QUORATE_QUORATE_NOTIFY_SEND_H
#define QUORATE_QUORATE_NOTIFY_SEND_H

#include "common/base/err.h"
#include "quorate/logic/notify/notice.h"
#include "quorate/logic/notify/target.h"

/*
 * Makes one attempt at delivery, which blocks for 30 s at most. After a failure, `why` is a sentence that
 * does not contain the URL, and the result is one of these:
 *  - Q_ERR_INVALID: the target has refused, perhaps only this message.
 *  - Q_ERR_AGAIN: nothing was sent.
 *  - Q_ERR_IO: any other failure.
 * With Q_ERR_AGAIN, *retry_after_s is the pause that the target has asked for. In all other cases it is 0.
 */
enum q_err notify_send(const struct target *target, const struct notice *notice, uint64_t *retry_after_s,
                       struct q_failure *why);

#endif
