/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/alloc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void write_to_stderr(void)
{
    fputs("Out of memory; aborting\n", stderr);
}

static void (*out_of_memory_handler)(void) = write_to_stderr;

void q_set_out_of_memory_handler(void (*handler)(void))
{
    out_of_memory_handler = handler;
}

void q_out_of_memory(void)
{
    out_of_memory_handler();
    abort();
}

/* Turns 0 into 1, because the C library may answer a request for 0 bytes with NULL. */
static size_t at_least_one(size_t size)
{
    return size > 0 ? size : 1;
}

void *q_malloc(size_t size)
{
    void *memory = malloc(at_least_one(size));

    q_require_memory(memory != NULL);
    return memory;
}

void *q_calloc(size_t count, size_t size)
{
    void *memory = calloc(at_least_one(count), at_least_one(size));

    q_require_memory(memory != NULL);
    return memory;
}

void *q_realloc(void *old, size_t size)
{
    void *memory = realloc(old, at_least_one(size));

    q_require_memory(memory != NULL);
    return memory;
}

void *q_memdup(const void *bytes, size_t size)
{
    void *copy = q_malloc(size);

    if (size > 0)
        memcpy(copy, bytes, size);
    return copy;
}

char *q_strdup(const char *text)
{
    return q_memdup(text, strlen(text) + 1);
}
