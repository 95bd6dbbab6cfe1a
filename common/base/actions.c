/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/actions.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"

#define TEXT_SIZE 1024

void actions_init(struct actions *actions, size_t item_size)
{
    *actions = (struct actions){.item_size = item_size};
}

void actions_fini(struct actions *actions)
{
    free(actions->items);
    q_buf_fini(&actions->data);
    actions_init(actions, actions->item_size);
}

void actions_reset(struct actions *actions)
{
    actions->count = 0;
    q_buf_reset(&actions->data);
}

void *actions_add(struct actions *actions)
{
    void *item;

    if (actions->count == actions->capacity)
        q_require_memory(array_grow(&actions->items, &actions->capacity, actions->item_size));
    item = (char *)actions->items + actions->item_size * actions->count++;
    return memset(item, 0, actions->item_size);
}

struct span actions_since(const struct actions *actions, size_t offset)
{
    q_require_memory(!actions->data.failed);
    return (struct span){offset, actions->data.size - offset};
}

struct span actions_put(struct actions *actions, const void *bytes, size_t size)
{
    size_t offset = actions->data.size;

    q_buf_append(&actions->data, bytes, size);
    return actions_since(actions, offset);
}

struct span actions_put_text(struct actions *actions, const char *format, va_list arguments)
{
    char text[TEXT_SIZE];
    struct span span;

    vsnprintf(text, sizeof(text), format, arguments);
    span = actions_put(actions, text, strlen(text) + 1);
    span.size--;
    return span;
}

const void *actions_at(const struct actions *actions, size_t index)
{
    assert(index < actions->count);
    return (const char *)actions->items + actions->item_size * index;
}

const uint8_t *actions_bytes(const struct actions *actions, struct span span)
{
    return span.size > 0 ? q_buf_bytes(&actions->data) + span.offset : NULL;
}

const char *actions_text(const struct actions *actions, struct span span)
{
    return span.size > 0 ? (const char *)q_buf_bytes(&actions->data) + span.offset : "";
}
