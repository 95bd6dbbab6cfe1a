/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * JSON between daemons, tools and scripts (docs/reference/json.md). Objects are built one member at a time:
 *
 *     json_t *node = json_object();
 *
 *     q_json_set_integer(&node, "node_id", id);
 *     q_json_set_text(&node, "name", name);
 *     q_json_append(&nodes, node);
 *
 * A value that could not be built, for lack of memory or because a text is not UTF-8, is NULL. The object or
 * array that should contain such a value is released and becomes NULL too, and later calls leave it NULL. So
 * an answer is never partial, and the caller checks only the outermost value.
 */
#ifndef QUORATE_COMMON_CONTROL_JSON_H
#define QUORATE_COMMON_CONTROL_JSON_H

#include <jansson.h>
#include <time.h>

#include "common/base/node_set.h"
#include "common/control/client.h"
#include "common/wire/wire.h"

/* The memory that a tool may use to decode all pages of one listing: enough for about 50,000 nodes. */
#define CONTROL_JSON_BUDGET ((size_t)512 << 20)

/*
 * Estimates the memory needed to parse a JSON text, or a piece of one. Three bytes of text can become
 * hundreds in memory.
 */
uint64_t q_json_cost(const char *text, size_t size);

/*
 * Parses like json_loadb(), but fails if that would need more than CONTROL_JSON_BUDGET. `error` may be NULL.
 * Use it for any text whose size has no small limit.
 */
json_t *q_json_parse(const void *text, size_t size, size_t flags, json_error_t *error);

/* Parses a file with q_json_parse(). Returns NULL if it cannot be read, is not JSON, or is too large. */
json_t *q_json_parse_file(const char *path);

/*
 * Parses a daemon's answer for a tool, which may run as root and does not trust the daemon. Control
 * characters in strings become '?'. Returns NULL if the answer is not JSON, or is too large. The answer's
 * estimated size in memory is subtracted from *budget. If the budget is too small, it becomes 0.
 */
json_t *control_json(const struct control_answer *answer, size_t *budget);

/* Returns a string member of an object; "" if there is none. */
const char *q_json_string(const json_t *object, const char *key);

/* Appends a value to *array. Takes over the caller's reference to the value, even on failure. */
void q_json_append(json_t **array, json_t *value);

/* Sets a member of *object. Takes over the caller's reference to the value, even on failure. */
void q_json_set(json_t **object, const char *key, json_t *value);
void q_json_set_integer(json_t **object, const char *key, int64_t value);
void q_json_set_bool(json_t **object, const char *key, bool value);
void q_json_set_null(json_t **object, const char *key);

/* Sets a member of *object to a copy of the text. A NULL text counts as a failure. */
void q_json_set_text(json_t **object, const char *key, const char *text);

/* Sets a member of *object to a copy of the text, or to null if the text is NULL or empty. */
void q_json_set_text_or_null(json_t **object, const char *key, const char *text);

json_t *q_json_time(int64_t wall_ms);
json_t *q_json_time_s(time_t wall_s);
json_t *q_json_nodes(const struct node_set *nodes);
json_t *q_json_ring(struct wire_ring_id ring);
json_t *q_json_weight(struct wire_weight weight); /* JSON null if the weight is unknown */

/*
 * Returns the value as a text that the caller frees, or NULL on failure. Use this instead of json_dumps(): if
 * an allocation fails while Jansson 2.14 writes a key, that function omits the key and reports success.
 */
char *q_json_dumps(const json_t *json, size_t flags);

/* Appends the value and a newline to `out`, and releases the value. A NULL value sets out->failed. */
void q_json_write(json_t *json, size_t flags, struct q_buf *out);

/*
 * Prints the value and a newline to stdout, flushes, and releases the value. Returns false if writing fails,
 * or if the value is NULL.
 */
bool q_json_print(json_t *json, size_t flags);

/*
 * Parses a member that q_json_time() has written. Returns seconds since 1970, or 0 if it is missing or
 * invalid.
 */
int64_t q_json_read_time_s(const json_t *object, const char *key);
int64_t q_json_read_time_ms(const json_t *object, const char *key);

/* Returns the conditions of this process (common/log/condition.h), as an array. */
json_t *q_json_conditions(void);

/* Returns the length of an extended lease: seconds, or "always" for WIRE_FOREVER_S. */
json_t *q_json_lease(uint32_t seconds);

#endif
