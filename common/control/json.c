/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/control/json.h"

#include <stdlib.h>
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

static bool disarm_string(json_t *string)
{
    char *copy;
    bool done;

    if (printable_is_plain(json_string_value(string), json_string_length(string)))
        return true;
    copy = strdup(json_string_value(string));
    if (copy == NULL)
        return false;
    printable_disarm(copy, strlen(copy), false);
    done = json_string_set(string, copy) == 0;
    free(copy);
    return done;
}

/* False: no memory. Jansson's parser limits the depth. */
static bool disarm(json_t *value)
{
    const char *key;
    json_t *inner;
    size_t index;
    void *next;

    if (json_is_string(value) && !disarm_string(value))
        return false;
    json_array_foreach(value, index, inner)
    {
        if (!disarm(inner))
            return false;
    }
    json_object_foreach_safe(value, next, key, inner)
    {
        if (!printable_is_plain(key, strlen(key)))
            json_object_del(value, key);
        else if (!disarm(inner))
            return false;
    }
    return true;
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
    if (disarm(value))
        return value;
    json_decref(value);
    return NULL;
}
