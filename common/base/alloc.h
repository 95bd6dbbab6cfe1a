/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Allocation for the state machines' own structures. These functions never return NULL: without memory, they
 * log a line and end the process.
 *
 * A step that lacks memory has changed only part of its state, and has produced only part of its actions. So
 * the daemon must carry out none of the actions. Nor may it shut down cleanly, because peers trust the
 * messages of a clean shutdown. The peers see a crash instead, which the protocols survive.
 *
 * If a peer chooses a size or a count, check it against its limit before allocating. If a failure can be
 * limited to one connection or one answer, use malloc() or a q_buf, and handle the error.
 */
#ifndef QUORATE_COMMON_BASE_ALLOC_H
#define QUORATE_COMMON_BASE_ALLOC_H

#include <stdbool.h>
#include <stddef.h>

/*
 * These allocate like their namesakes in the C library, and accept a size of 0. Release the result with
 * free().
 */
void *q_malloc(size_t size) __attribute__((malloc, returns_nonnull, alloc_size(1)));
void *q_calloc(size_t count, size_t size) __attribute__((malloc, returns_nonnull, alloc_size(1, 2)));
void *q_realloc(void *old, size_t size) __attribute__((returns_nonnull, alloc_size(2)));
char *q_strdup(const char *text) __attribute__((malloc, returns_nonnull));

/* Returns a copy of `size` bytes. `bytes` may be NULL if `size` is 0. */
void *q_memdup(const void *bytes, size_t size) __attribute__((returns_nonnull));

/*
 * Sets the function that logs a lack of memory; the default writes to stderr. The handler must not use this
 * allocator. It may end the process itself, to choose the exit status.
 */
void q_set_out_of_memory_handler(void (*handler)(void));

/* Calls the handler, and aborts. */
_Noreturn void q_out_of_memory(void);

/* Ends the process if a call that allocates by other means, such as tsearch(), has failed. */
static inline void q_require_memory(bool has_succeeded)
{
    if (!has_succeeded)
        q_out_of_memory();
}

#endif
