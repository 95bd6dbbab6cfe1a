/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/notify/escape.h"

#include <string.h>
#include <strings.h>

#include "common/base/array.h"
#include "quorate/logic/words/words.h"

#define ZERO_WIDTH_SPACE "\xe2\x80\x8b"
/*
 * An encoded word ends once it has this many characters of text. With one more character of four bytes, the
 * word's own 12 and "Subject: ", the line stays within the 76 characters of RFC 2047.
 */
#define ENCODED_TEXT_MAX 43

/* Slack has entities for its three control characters. Its other markup is switched off in the message. */
static void escape_for_slack(char c, char *out, size_t size)
{
    if (c == '&')
        words_add(out, size, "&amp;");
    else if (c == '<')
        words_add(out, size, "&lt;");
    else if (c == '>')
        words_add(out, size, "&gt;");
    else
        words_add(out, size, "%c", c);
}

/* Returns whether the character at `at` may begin formatting, a link or an emoji in Discord's Markdown. */
static bool is_markdown(const char *text, const char *at)
{
    if (at == text || at[-1] == '\n') {
        if (strchr("#>-", *at) != NULL)
            return true;
    } else if (at[-1] == ']' && *at == '(') {
        return true;
    }
    return strchr("\\*_~`|<", *at) != NULL || (*at == ':' && at[1] != ' ');
}

/*
 * Returns whether a chat may see a mention here. Any webhook may be one that imitates Slack, such as
 * Mattermost or Google Chat. It may as well be a program, so all other text has to stay exact.
 */
static bool is_mention(const char *at)
{
    static const char *const starts[] = {"<!",   "<@",       "<#",        "<users/",
                                         "@all", "@channel", "@everyone", "@here"};

    for (size_t i = 0; i < ARRAY_COUNT(starts); i++) {
        if (strncasecmp(at, starts[i], strlen(starts[i])) == 0)
            return true;
    }
    return false;
}

void escape_for_chat(const struct target *target, const char *text, char *out, size_t size)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (target->kind == TARGET_SLACK)
            escape_for_slack(*at, out, size);
        else if (target->kind == TARGET_DISCORD)
            words_add(out, size, "%s%c", is_markdown(text, at) ? "\\" : "", *at);
        else
            words_add(out, size, "%c%s", *at, is_mention(at) ? ZERO_WIDTH_SPACE : "");
    }
}

/* Both receivers decode what looks like an encoded word. Beyond that, mail takes only ASCII. */
static bool needs_encoding(const struct target *target, const char *text)
{
    for (const char *at = text; target->kind == TARGET_MAIL && *at != '\0'; at++) {
        if ((unsigned char)*at >= 0x80)
            return true;
    }
    return strstr(text, "=?") != NULL;
}

void escape_for_header(const struct target *target, const char *text, char *out, size_t size)
{
    size_t length = 0;

    if (!needs_encoding(target, text)) {
        words_add(out, size, "%s", text);
        return;
    }
    words_add(out, size, "=?UTF-8?Q?");
    for (const char *at = text; *at != '\0'; at++) {
        unsigned char c = (unsigned char)*at;
        bool is_inside_character = (c & 0xc0) == 0x80;
        bool is_literal = c < 0x80 && strchr("=?_", c) == NULL;

        if (length >= ENCODED_TEXT_MAX && !is_inside_character) {
            words_add(out, size, "?=%s =?UTF-8?Q?", target->kind == TARGET_MAIL ? "\n" : "");
            length = 0;
        }
        if (is_literal)
            words_add(out, size, "%c", c == ' ' ? '_' : c);
        else
            words_add(out, size, "=%02X", c);
        length += is_literal ? 1 : 3;
    }
    words_add(out, size, "?=");
}
