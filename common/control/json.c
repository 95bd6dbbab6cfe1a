/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/control/json.h"

#include <string.h>

#include "common/printable.h"

#define ANSWER_COST 262144 /* so that empty pages come to an end too */
#define CONTAINER_COST 256
#define VALUE_COST 128

/* Three bytes of text can become hundreds in memory. */
static uint64_t cost_of(const char *text, size_t size)
{
    uint64_t cost = ANSWER_COST + size;

    for (size_t i = 0; i < size; i++) {
        if (text[i] == '{' || text[i] == '[')
            cost += CONTAINER_COST;
        else if (text[i] == ',')
            cost += VALUE_COST;
    }
    return cost;
}

/* Jansson's parser limits the depth. */
static void disarm(json_t *value)
{
    const char *key;
    json_t *inner;
    size_t index;
    void *next;

    if (json_is_string(value)) /* in place: the length stays, and the value is not shared yet */
        printable_disarm((void *)(uintptr_t)json_string_value(value), json_string_length(value), false);
    json_array_foreach(value, index, inner)
    {
        disarm(inner);
    }
    json_object_foreach_safe(value, next, key, inner)
    {
        if (printable_is_plain(key, strlen(key)))
            disarm(inner);
        else
            json_object_del(value, key);
    }
}

json_t *control_json(const struct control_answer *answer, size_t *budget)
{
    const char *text = (const char *)q_buf_bytes(&answer->body);
    uint64_t cost = cost_of(text, answer->body.size);
    json_t *value;

    *budget = cost < *budget ? *budget - (size_t)cost : 0;
    if (*budget == 0 || answer->body.size == 0)
        return NULL;
    value = json_loadb(text, answer->body.size, 0, NULL);
    disarm(value);
    return value;
}
