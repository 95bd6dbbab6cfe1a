/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/control/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/printable.h"
#include "common/os/clock.h"
#include "common/os/file.h"

/* The base cost of each answer, so that even an endless series of empty pages uses up the budget. */
#define ANSWER_COST 262144
#define CONTAINER_COST 256
#define VALUE_COST 128

uint64_t q_json_cost(const char *text, size_t size)
{
    uint64_t cost = size;

    for (size_t i = 0; i < size; i++) {
        if (text[i] == '{' || text[i] == '[')
            cost += CONTAINER_COST;
        else if (text[i] == ',')
            cost += VALUE_COST;
    }
    return cost;
}

json_t *q_json_parse(const void *text, size_t size, size_t flags, json_error_t *error)
{
    if (q_json_cost(text, size) <= CONTROL_JSON_BUDGET)
        return json_loadb(text, size, flags, error);
    if (error != NULL) {
        *error = (json_error_t){.line = 1};
        snprintf(error->text, sizeof(error->text), "it would need more than the limit of %zu MiB of memory",
                 CONTROL_JSON_BUDGET >> 20);
    }
    return NULL;
}

json_t *q_json_parse_file(const char *path)
{
    struct q_buf text = {0};
    json_t *json = file_read_path(path, &text) ? q_json_parse(q_buf_bytes(&text), text.size, 0, NULL) : NULL;

    q_buf_fini(&text);
    return json;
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

/*
 * Replaces the control characters in all strings of a value, and drops members whose keys have any. Returns
 * false if out of memory. Jansson's parser limits the depth of the recursion.
 */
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
    uint64_t cost = ANSWER_COST + q_json_cost(text, answer->body.size);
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

const char *q_json_string(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text == NULL ? "" : text;
}

/* ---- writing ---- */

void q_json_append(json_t **array, json_t *value)
{
    if (json_array_append_new(*array, value) != 0) {
        json_decref(*array);
        *array = NULL;
    }
}

void q_json_set(json_t **object, const char *key, json_t *value)
{
    if (json_object_set_new(*object, key, value) != 0) {
        json_decref(*object);
        *object = NULL;
    }
}

void q_json_set_integer(json_t **object, const char *key, int64_t value)
{
    q_json_set(object, key, json_integer(value));
}

void q_json_set_bool(json_t **object, const char *key, bool value)
{
    q_json_set(object, key, json_boolean(value));
}

void q_json_set_null(json_t **object, const char *key)
{
    q_json_set(object, key, json_null());
}

void q_json_set_text(json_t **object, const char *key, const char *text)
{
    q_json_set(object, key, json_string(text));
}

void q_json_set_text_or_null(json_t **object, const char *key, const char *text)
{
    if (text == NULL || text[0] == '\0')
        q_json_set_null(object, key);
    else
        q_json_set_text(object, key, text);
}

json_t *q_json_time(int64_t wall_ms)
{
    char text[CLOCK_TEXT_SIZE];

    clock_text(wall_ms, text);
    return json_string(text);
}

json_t *q_json_time_s(time_t wall_s)
{
    char text[CLOCK_TEXT_SIZE];

    clock_text_s(wall_s, text);
    return json_string(text);
}

json_t *q_json_nodes(const struct node_set *nodes)
{
    json_t *array = json_array();

    for (uint32_t i = 0; i < nodes->count; i++)
        q_json_append(&array, json_integer(nodes->ids[i]));
    return array;
}

json_t *q_json_weight(struct wire_weight weight)
{
    return weight.is_known ? json_integer((json_int_t)weight.value) : json_null();
}

json_t *q_json_ring(struct wire_ring_id ring)
{
    char text[40];
    json_t *object = json_object();

    snprintf(text, sizeof(text), "%" PRIx32 ".%" PRIx64, ring.node_id, ring.seq);
    q_json_set_integer(&object, "node_id", ring.node_id);
    q_json_set_integer(&object, "seq", (json_int_t)ring.seq);
    q_json_set_text(&object, "text", text);
    return object;
}

static int append_to_buffer(const char *bytes, size_t size, void *context)
{
    struct q_buf *text = context;

    q_buf_append(text, bytes, size);
    return text->failed ? -1 : 0;
}

char *q_json_dumps(const json_t *json, size_t flags)
{
    struct q_buf text = {0};
    bool is_whole = json != NULL && json_dump_callback(json, append_to_buffer, &text, flags) == 0;

    q_buf_append_u8(&text, '\0');
    if (is_whole && !text.failed)
        return (char *)text.data;
    q_buf_fini(&text);
    return NULL;
}

void q_json_write(json_t *json, size_t flags, struct q_buf *out)
{
    char *dump = q_json_dumps(json, flags);

    json_decref(json);
    if (dump == NULL) {
        out->failed = true;
        return;
    }
    q_buf_append(out, dump, strlen(dump));
    q_buf_append(out, "\n", 1);
    free(dump);
}

bool q_json_print(json_t *json, size_t flags)
{
    bool written = json != NULL && json_dumpf(json, stdout, flags) == 0 && putchar('\n') != EOF;

    json_decref(json);
    return fflush(stdout) == 0 && written;
}

json_t *q_json_lease(uint32_t seconds)
{
    return seconds == WIRE_FOREVER_S ? json_string("always") : json_integer(seconds);
}

int64_t q_json_read_time_ms(const json_t *object, const char *key)
{
    struct tm time = {0};
    const char *rest = strptime(q_json_string(object, key), "%Y-%m-%dT%H:%M:%S", &time);
    long offset_s;

    if (rest == NULL || strptime(rest + strspn(rest, ".0123456789"), "%z", &time) == NULL)
        return 0;
    offset_s = time.tm_gmtoff; /* timegm() ignores this field, and clears it */
    return (timegm(&time) - offset_s) * 1000 + (rest[0] == '.' ? atoi(rest + 1) : 0);
}

int64_t q_json_read_time_s(const json_t *object, const char *key)
{
    return q_json_read_time_ms(object, key) / 1000;
}
