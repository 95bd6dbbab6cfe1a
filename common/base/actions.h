/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The list of actions that a state machine's step returns. Each machine has its own action type, and actions
 * refer to their bytes and texts by spans in the list. The shell owns the list, passes it to the step,
 * carries out the actions in order, and resets it. Pure.
 *
 * A list is never incomplete: if memory runs out, the process ends before the step returns (alloc.h).
 */
#ifndef QUORATE_COMMON_BASE_ACTIONS_H
#define QUORATE_COMMON_BASE_ACTIONS_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/base/err.h"

/* A range of bytes in actions.data. A text is NUL-terminated, but `size` does not count the NUL. */
struct span {
    size_t offset;
    size_t size;
};

struct actions {
    void *items;
    size_t item_size;
    size_t count;
    size_t capacity;
    struct q_buf data;
};

void actions_init(struct actions *actions, size_t item_size);
void actions_fini(struct actions *actions);
void actions_reset(struct actions *actions);

/* Appends a zeroed action and returns it. The pointer is valid until the next action is added. */
void *actions_add(struct actions *actions);

/*
 * Returns the bytes appended to `data` since it had the size `offset`. Ends the process if an append has
 * failed, so code that encodes directly into `data` needs no check of its own.
 */
struct span actions_since(const struct actions *actions, size_t offset);
struct span actions_put(struct actions *actions, const void *bytes, size_t size);
/* Formats a text of at most 1023 bytes into `data`, and returns its span. */
struct span actions_put_text(struct actions *actions, const char *format, va_list arguments)
    __attribute__((format(printf, 2, 0)));

const void *actions_at(const struct actions *actions, size_t index);
/* Returns what a span refers to. An empty span gives NULL as bytes, and "" as a text. */
const uint8_t *actions_bytes(const struct actions *actions, struct span span);
const char *actions_text(const struct actions *actions, struct span span);

#endif
