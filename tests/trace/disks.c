/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/trace/disks.h"

#include <assert.h>
#include <stdio.h>

#include "common/base/array.h"
#include "common/base/text.h"

void disks_fini(struct disks *disks)
{
    q_buf_fini(&disks->saved);
    q_buf_fini(&disks->saving);
    q_buf_fini(&disks->copy);
}

void disks_copy(struct q_buf *to, const struct q_buf *from)
{
    q_buf_reset(to);
    q_buf_append(to, q_buf_bytes(from), from->size);
}

char disks_letter(struct disks *disks, uint64_t id)
{
    size_t i = 0;

    if (id == 0)
        return '-';
    while (disks->ids[i] != 0 && disks->ids[i] != id) {
        i++;
        assert(i < ARRAY_COUNT(disks->ids));
    }
    disks->ids[i] = id;
    return (char)('A' + i);
}

static void add_lease(struct q_buf *words, const struct extended_holder *lease)
{
    text_append(words, " lease %u %us", lease->node_id, lease->seconds);
    for (uint32_t i = 0; i < lease->half.count; i++)
        text_append(words, "%s%u", i == 0 ? " of " : "+", lease->half.ids[i]);
}

void disks_describe(struct disks *disks, const struct q_buf *bytes, char *text, size_t size)
{
    struct grant_record record;
    const struct agreement *agreement = &record.agreement;
    struct q_buf words;

    snprintf(text, size, "nothing");
    if (bytes->size == 0 || grant_record_decode(&record, q_buf_bytes(bytes), bytes->size) != Q_OK)
        return;
    q_buf_init(&words);
    if (agreement->id != 0)
        text_append(&words, " %c %us %ums", disks_letter(disks, agreement->id), agreement->seconds,
                    agreement->lease_ms);
    if (agreement->next_id != 0)
        text_append(&words, " next %c", disks_letter(disks, agreement->next_id));
    for (uint32_t i = 0; i < record.extended_count; i++)
        add_lease(&words, &record.extended[i]);
    if (words.size > 0)
        snprintf(text, size, "%.*s", (int)words.size - 1, (const char *)q_buf_bytes(&words) + 1);
    q_buf_fini(&words);
    grant_record_fini(&record);
}
