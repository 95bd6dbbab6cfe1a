/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A file of the outbox (queue.h). It holds one message as a JSON object, so that another version can deliver
 * the message after an upgrade. Unknown members are ignored. Both functions block.
 */
#ifndef QUORATE_QUORATE_NOTIFY_NOTICE_FILE_H
#define QUORATE_QUORATE_NOTIFY_NOTICE_FILE_H

#include "quorate/logic/notify/notice.h"

/* Writes the file atomically, and flushes it. Returns false with errno set. */
bool notice_file_write(const char *path, const struct notice *notice);

/* Reads the file. Returns NULL, or the reason why the file cannot be used. */
const char *notice_file_read(const char *path, struct notice *notice);

#endif
