/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Secrets are detected generously. A key's path can be split between sections and a dotted name in any way.
 * Also, reports are made when something is wrong, so a secret key may be misspelt or in the wrong section. We
 * therefore check each part of the path separately, and also hide any value that looks like a command or a
 * key.
 */
#include "quorate/logic/facts/redact.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/conf_reader.h"
#include "common/base/text.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/"
/* Anything longer than this is hidden, since it may be totem.key, which has at least 127 characters. */
#define PLAIN_LENGTH_MAX 100
#define INDENT 4

static bool has_part(const char *name, const char *wanted)
{
    for (const char *part = name;; part++) {
        size_t length = strcspn(part, ".");

        if (length == strlen(wanted) && strncasecmp(part, wanted, length) == 0)
            return true;
        part += length;
        if (*part == '\0')
            return false;
    }
}

static bool is_command(const char *name)
{
    return strstr(name, "exec_") != NULL;
}

bool redact_is_secret(const char *name)
{
    return has_part(name, "key") || is_command(name) || strstr(name, "passw") != NULL ||
           strstr(name, "secret") != NULL;
}

/*
 * Returns whether this looks like a real name. If a line lacks its colon, the parser may return part of a
 * secret value as the name.
 */
static bool is_name(const char *name)
{
    return name[strspn(name, NAME_CHARACTERS)] == '\0' && strlen(name) <= PLAIN_LENGTH_MAX;
}

static void put_value(const char *name, const char *value, bool in_secret_section, struct q_buf *out)
{
    int program = (int)strspn(value, NAME_CHARACTERS);

    if (is_command(name) && value[0] == '/')
        text_append(out, "%.*s%s\n", program, value, value[program] != '\0' ? " (arguments left out)" : "");
    else if (in_secret_section || redact_is_secret(name) || value[strcspn(value, " \t\r")] != '\0' ||
             strlen(value) > PLAIN_LENGTH_MAX)
        text_append(out, "(left out)\n");
    else
        text_append(out, "%s\n", value);
}

void redact_conf(const char *text, size_t size, struct q_buf *out)
{
    uint32_t secret_depth = 0; /* the depth of the outermost open secret section, or 0 */
    struct conf_reader reader;
    enum conf_event event;

    conf_reader_init(&reader, text, size);
    while ((event = conf_reader_next(&reader)) != CONF_EVENT_END_OF_TEXT) {
        int indent = (int)reader.depth * INDENT;

        if (event == CONF_EVENT_ERROR || !is_name(reader.name)) {
            q_buf_consume(out, out->size);
            text_append(out, "# Left out, because of an error in line %" PRIu32 ": %s\n", reader.line,
                        event == CONF_EVENT_ERROR ? reader.error : "Invalid name");
            return;
        }
        if (event == CONF_EVENT_SECTION) {
            text_append(out, "%*s%s {\n", indent - INDENT, "", reader.name);
            if (secret_depth == 0 && redact_is_secret(reader.name))
                secret_depth = reader.depth;
        } else if (event == CONF_EVENT_END) {
            text_append(out, "%*s}\n", indent, "");
            if (reader.depth < secret_depth)
                secret_depth = 0;
        } else {
            text_append(out, "%*s%s: ", indent, "", reader.name);
            put_value(reader.name, reader.value, secret_depth != 0, out);
        }
    }
}
