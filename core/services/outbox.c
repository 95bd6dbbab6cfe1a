/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/services/outbox.h"

#include <assert.h>
#include <stdarg.h>
#include <string.h>

#include "common/base/alloc.h"
#include "core/services/ipc_wire.h"

void outbox_init(struct outbox *out)
{
    actions_init(&out->list, sizeof(struct outbox_item));
}

void outbox_fini(struct outbox *out)
{
    actions_fini(&out->list);
}

void outbox_reset(struct outbox *out)
{
    actions_reset(&out->list);
}

struct outbox_item *outbox_add(struct outbox *out, enum outbox_type type)
{
    struct outbox_item *item = actions_add(&out->list);

    item->type = type;
    item->head_offset = out->list.data.size;
    return item;
}

static struct outbox_item *newest(struct outbox *out)
{
    assert(out->list.count > 0);
    return (struct outbox_item *)out->list.items + out->list.count - 1;
}

const struct outbox_item *outbox_at(const struct outbox *out, size_t index)
{
    return actions_at(&out->list, index);
}

uint8_t *outbox_head(struct outbox *out, size_t size)
{
    uint8_t *head = q_buf_reserve(&out->list.data, size);

    q_require_memory(head != NULL);
    memset(head, 0, size);
    q_buf_commit(&out->list.data, size);
    newest(out)->head_size += size;
    return head;
}

void outbox_body(struct outbox *out, const uint8_t *body, size_t size)
{
    if (size == 0)
        return;
    newest(out)->body = body;
    newest(out)->body_size = size;
}

void outbox_repeat(struct outbox *out, uint64_t conn)
{
    struct outbox_item item = *newest(out);

    item.conn = conn;
    *outbox_add(out, item.type) = item;
}

const uint8_t *outbox_head_of(const struct outbox *out, const struct outbox_item *item)
{
    return q_buf_bytes(&out->list.data) + item->head_offset;
}

uint8_t *outbox_to_client(struct outbox *out, enum outbox_type type, uint64_t conn, int32_t id, size_t size,
                          enum cs_error error)
{
    uint8_t *bytes;

    outbox_add(out, type)->conn = conn;
    bytes = outbox_head(out, size);
    ipc_put_answer(bytes, id, size, error);
    return bytes;
}

void outbox_answer(struct outbox *out, uint64_t conn, int32_t id, enum cs_error error)
{
    (void)outbox_to_client(out, OUTBOX_ANSWER, conn, id, IPC_ANSWER_SIZE, error);
}

void outbox_note(struct outbox *out, uint32_t service, int priority, const char *format, ...)
{
    struct outbox_item *item = outbox_add(out, OUTBOX_NOTE);
    va_list arguments;

    item->service = service;
    item->priority = priority;
    va_start(arguments, format);
    item->head_size = actions_put_text(&out->list, format, arguments).size;
    va_end(arguments);
}

struct outbox_item *outbox_task(struct outbox *out, enum outbox_task task, uint64_t number, const char *text)
{
    struct outbox_item *item = outbox_add(out, OUTBOX_TASK);

    item->task = task;
    item->number = number;
    item->head_size = text != NULL ? strlen(text) : 0;
    actions_put(&out->list, text != NULL ? text : "", item->head_size + 1);
    return item;
}

void outbox_sync_done(struct outbox *out, uint32_t service)
{
    outbox_add(out, OUTBOX_SYNC_DONE)->service = service;
}
