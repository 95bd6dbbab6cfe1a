/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A line of fields in the style of logfmt: "vote=refused rule=lowest_id winners=1 losers=2,3". Our programs
 * exchange causes in this format, on the wire, in JSON and in the event log. So no program has to parse
 * sentences that are meant for people. A reader ignores keys that it does not know. Values contain no spaces.
 * docs/reference/json.md lists the keys, and cause.h the codes. Pure.
 */
#ifndef QUORATE_COMMON_BASE_FIELDS_H
#define QUORATE_COMMON_BASE_FIELDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FIELDS_SIZE 512 /* bytes in a line, including the terminator */

/* Appends one or more fields to a terminated line. If they do not fit, the line stays as it is. */
void fields_add(char line[FIELDS_SIZE], const char *format, ...) __attribute__((format(printf, 2, 3)));

/* A line that is returned by value, for use as an argument: fields_of("peers=%u", id).line. */
struct fields {
    char line[FIELDS_SIZE];
};

struct fields fields_of(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Appends a node ID to the list `key`, which must be new or the last field. Does nothing if it won't fit. */
void fields_add_id(char line[FIELDS_SIZE], const char *key, uint32_t id);

/*
 * Returns a pointer to the key's value within `line`, or NULL if there is no such key. The value ends at the
 * next space, or at the end of the line.
 */
const char *fields_find(const char *line, const char *key);

bool fields_is(const char *line, const char *key, const char *value);

/* Returns the key's value as a number, or the first number of a list. Returns 0 if there is none. */
uint32_t fields_number(const char *line, const char *key);

/*
 * Returns the next ID of a list, and advances *list. Returns 0 at the end. Start with the result of
 * fields_find(), even if that is NULL.
 */
uint32_t fields_next_id(const char **list);

bool fields_has_id(const char *line, const char *key, uint32_t id);

#endif
