/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/pem_text.h"

#include <stdbool.h>
#include <string.h>

#include "common/base/one_line.h"

#define DASHES "-----"
#define BEGIN DASHES "BEGIN "
#define END DASHES "END "

struct lines {
    const char *next, *end;
    /* The line that was read last, without the blanks around it. It is not terminated. */
    const char *text;
    size_t size;
    size_t breaks; /* the number of line breaks before `next` */
    size_t number;
};

static bool starts_with(const struct lines *lines, const char *start)
{
    return lines->size >= strlen(start) && memcmp(lines->text, start, strlen(start)) == 0;
}

static bool ends_with(const struct lines *lines, const char *end)
{
    return lines->size >= strlen(end) &&
           memcmp(lines->text + lines->size - strlen(end), end, strlen(end)) == 0;
}

static bool contains(const struct lines *lines, const char *part)
{
    return memmem(lines->text, lines->size, part, strlen(part)) != NULL;
}

/*
 * Returns whether the line is a whole END line. In a file without a last newline, the next file follows that.
 */
static bool is_end(const struct lines *lines)
{
    return starts_with(lines, END) && ends_with(lines, DASHES);
}

static bool is_begin(const struct lines *lines)
{
    return starts_with(lines, BEGIN) && ends_with(lines, DASHES) && !contains(lines, END);
}

/* Reads the next line, which may end with LF, CRLF or CR. Returns false at the end of the text. */
static bool next_line(struct lines *lines)
{
    const char *at = lines->next;

    if (at == lines->end)
        return false;
    lines->number = lines->breaks + 1;
    lines->text = at;
    lines->size = 0;
    while (at < lines->end && *at != '\r' && *at != '\n') {
        size_t blank = one_line_blank_size(at, (size_t)(lines->end - at));

        if (blank == 0 && is_end(lines)) {
            lines->next = at;
            return true;
        }
        at += blank > 0 ? blank : 1;
        if (blank == 0)
            lines->size = (size_t)(at - lines->text);
        else if (lines->size == 0)
            lines->text = at;
    }
    if (lines->end - at >= 2 && memcmp(at, "\r\n", 2) == 0)
        at++;
    lines->next = at < lines->end ? at + 1 : at;
    lines->breaks++;
    return true;
}

BIO *pem_text_open(const void *bytes, size_t size)
{
    struct lines lines = {.next = bytes, .end = (const char *)bytes + size};
    BIO *bio = BIO_new(BIO_s_secmem());
    bool follows_header = false; /* an empty line ends the headers of an encrypted key */

    while (bio != NULL && next_line(&lines)) {
        if (lines.size == 0 && !follows_header)
            continue;
        follows_header = contains(&lines, ":");
        if (BIO_write(bio, lines.text, (int)lines.size) != (int)lines.size || BIO_write(bio, "\n", 1) != 1) {
            BIO_free(bio);
            return NULL;
        }
    }
    if (bio != NULL)
        BIO_set_mem_eof_return(bio, 0);
    return bio;
}

/* Returns whether a line outside the blocks looks like part of a certificate. DER and UTF-16 have NULs. */
static bool is_stray(const struct lines *lines)
{
    if (starts_with(lines, "#"))
        return false;
    return contains(lines, "BEGIN CERTIFICATE") || contains(lines, "END CERTIFICATE") ||
           (lines->size > 1 && memchr(lines->text, '\0', lines->size) != NULL);
}

size_t pem_text_stray_line(const void *bytes, size_t size)
{
    struct lines lines = {.next = bytes, .end = (const char *)bytes + size};
    bool is_in_block = false;

    while (next_line(&lines)) {
        if (is_in_block)
            is_in_block = !is_end(&lines);
        else if (is_begin(&lines) &&
                 !contains(&lines, "PKCS7")) /* certificates in a form that we do not read */
            is_in_block = true;
        else if (is_begin(&lines) || is_stray(&lines))
            return lines.number;
    }
    return 0;
}
