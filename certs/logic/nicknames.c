/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/logic/nicknames.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define SETTING "cert_nickname="
#define FLAGS "46df" /* the arbiter's options without a value, which can share a word with -S */
#define WORD_SIZE 4096

bool nicknames_have(const struct nicknames *list, const char *name)
{
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->names[i], name) == 0)
            return true;
    }
    return false;
}

void nicknames_add(struct nicknames *list, const char *name)
{
    if (strncmp(name, NICKNAME_TOKEN, strlen(NICKNAME_TOKEN)) == 0)
        name += strlen(NICKNAME_TOKEN);
    if (list->count < NICKNAMES_MAX && !nicknames_have(list, name))
        snprintf(list->names[list->count++], NICKNAME_SIZE, "%s", name);
}

void nicknames_read_word(struct nicknames *list, const char *word)
{
    if (word[0] == '-') {
        word += 1 + strspn(word + 1, FLAGS);
        if (*word++ != 'S')
            return;
    }
    /* As in the daemon, a list of settings ends at its first empty item. */
    for (size_t length; (length = strcspn(word, ",")) > 0; word += length + (word[length] == ',')) {
        char name[NICKNAME_SIZE];

        if (strncasecmp(word, SETTING, strlen(SETTING)) != 0)
            continue;
        snprintf(name, sizeof(name), "%.*s", (int)(length - strlen(SETTING)), word + strlen(SETTING));
        nicknames_add(list, name);
    }
}

/* Copies the first word without its quotes and backslashes, and returns where it ends. */
static const char *take_word(const char *at, char word[WORD_SIZE])
{
    size_t length = 0;
    char quote = '\0';

    for (; *at != '\0' && (*at != ' ' || quote != '\0'); at++) {
        if (quote == '\0' && (*at == '"' || *at == '\'')) {
            quote = *at;
        } else if (*at == quote) {
            quote = '\0';
        } else {
            at += at[0] == '\\' && at[1] != '\0';
            if (length < WORD_SIZE - 1)
                word[length++] = *at;
        }
    }
    word[length] = '\0';
    return at;
}

void nicknames_read_options(struct nicknames *list, const char *options)
{
    char word[WORD_SIZE];

    while (*options != '\0') {
        options = take_word(options + strspn(options, " "), word);
        nicknames_read_word(list, word);
    }
}
