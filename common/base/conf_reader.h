/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Parses the text of corosync.conf into sections and keys, one line at a time (docs/spec/corosync-conf.md
 * section 2). Pure. The caller owns the text; a name, value or error is valid until the next call. After a
 * syntax error, the parser continues with what was most likely meant, so that one typo gives one error.
 */
#ifndef QUORATE_COMMON_BASE_CONF_READER_H
#define QUORATE_COMMON_BASE_CONF_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CONF_LINE_MAX 510 /* bytes in a line, without the newline */

enum conf_event {
    CONF_EVENT_SECTION, /* a section begins; see `name` */
    CONF_EVENT_END,     /* the innermost section ends */
    CONF_EVENT_KEY,     /* a key was read; see `name` and `value` */
    CONF_EVENT_ERROR,   /* a syntax error; see `error` and `advice` */
    CONF_EVENT_END_OF_TEXT
};

struct conf_reader {
    const char *next, *end;
    /* The number of the line that was read last, counted from 1. */
    uint32_t line;
    uint32_t depth;
    /* After an error, the event that the bad line was probably meant to be; CONF_EVENT_ERROR if none. */
    enum conf_event pending;
    /* `next` is the line of the latest error, which is to be read a second time. */
    bool reads_again;
    char name[CONF_LINE_MAX + 1];
    char value[CONF_LINE_MAX + 1];
    const char *error, *advice;
    char error_text[64]; /* `error` may point here */
};

void conf_reader_init(struct conf_reader *reader, const void *text, size_t size);
/* Returns the next event. Every CONF_EVENT_SECTION gets its CONF_EVENT_END, even in a malformed file. */
enum conf_event conf_reader_next(struct conf_reader *reader);

#endif
