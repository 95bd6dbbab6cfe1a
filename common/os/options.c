/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/options.h"

#include <assert.h>
#include <getopt.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/text.h"
#include "common/os/kept_text.h"
#include "common/os/version.h"

#define OPTIONS_MAX 64

/* The words that the last command line has left unused, each in quotes and after a blank. */
static const char *unused = "";

static void note_unused(const char *word)
{
    if (word[strspn(word, ", \t")] != '\0')
        unused = kept_text("%s \"%s\"", unused, word);
}

const char *options_ignored(void)
{
    if (unused[0] == '\0')
        return NULL;
    return kept_text(
        "These words on the command line are not options, and have no effect:%.512s. Check for a "
        "wrong kind of dash, and for a blank or a second comma in a list of settings. Then restart "
        "the daemon",
        unused);
}

/* ---- values ---- */

/* Parses a decimal fraction, and multiplies it by 1000. Digits after the third decimal place are ignored. */
static bool parse_permille(const char *text, uint64_t minimum, uint64_t maximum, uint64_t *value)
{
    int whole = (int)strcspn(text, ".");
    const char *fraction = text[whole] == '.' ? text + whole + 1 : "0";
    char *digits = kept_text("%.*s%s00", whole, text, fraction);

    if (whole == 0 || fraction[0] == '\0' || digits[strspn(digits, "0123456789")] != '\0')
        return false;
    digits[whole + 3] = '\0';
    return text_parse_number(digits, minimum, maximum, value);
}

static bool parse_umask(const char *text, int64_t *value)
{
    *value = *text == '\0' ? -1 : strtoll(text, NULL, 8);
    return text[strspn(text, "01234567")] == '\0' && *value <= 0777;
}

static bool parse_group(const char *text, int64_t *value)
{
    const struct group *group;
    uint64_t number;

    if (*text == '\0' || strcmp(text, "-1") == 0) {
        *value = -1;
        return true;
    }
    if (text_parse_number(text, 0, UINT32_MAX, &number)) {
        *value = (int64_t)number;
        return true;
    }
    group = getgrnam(text);
    if (group == NULL)
        return false;
    *value = (int64_t)group->gr_gid;
    return true;
}

static bool has_argument(const struct option_row *row)
{
    return row->text || row->number || row->number32 || row->permille || row->on_off || row->json ||
           row->choice || row->umask || row->group || row->settings || row->take;
}

/* Parses an option's argument into the row's variable. Returns false if it is not valid. */
static bool store(const struct option_row *row, const char *argument)
{
    uint64_t number = 0, max = row->max != 0 ? row->max : UINT32_MAX;
    bool valid = true;

    if (row->text != NULL) {
        *row->text = argument;
        valid = strlen(argument) >= row->min && strlen(argument) <= max;
    } else if (row->number != NULL) {
        valid = text_parse_number(argument, row->min, max, row->number);
    } else if (row->number32 != NULL) {
        valid = text_parse_number(argument, row->min, max, &number);
        *row->number32 = (uint32_t)number;
    } else if (row->permille != NULL) {
        valid = parse_permille(argument, row->min, max, &number);
        *row->permille = (uint32_t)number;
    } else if (row->on_off != NULL) {
        valid = text_parse_bool(argument, row->on_off);
    } else if (row->json != NULL) {
        *row->json = strcasecmp(argument, "json") == 0;
        valid = *row->json || strcasecmp(argument, "text") == 0;
    } else if (row->choice != NULL) {
        valid = text_parse_choice(argument, row->choices, row->choice);
    } else if (row->umask != NULL) {
        valid = parse_umask(argument, row->umask);
    } else if (row->group != NULL) {
        valid = parse_group(argument, row->group);
    } else if (row->take != NULL) {
        row->take(row->context, argument);
    }
    return valid;
}

/* ---- tables ---- */

/* Returns `row` or, if that ends a table, the first row of the next table. NULL after the last table. */
static const struct option_row *follow(const struct option_row *row)
{
    while (row != NULL && row->key == 0 && row->name == NULL)
        row = row->more;
    return row;
}

static bool has_letter(const struct option_row *row)
{
    return row->key > 0 && row->key < OPTION_LONG;
}

static enum q_err apply_settings(const struct option_row *rows, char *list, struct q_failure *why)
{
    for (char *item; (item = strsep(&list, ",")) != NULL && *item != '\0';) {
        const char *name = strsep(&item, "="), *value = item != NULL ? item : "";
        const struct option_row *row = follow(rows);

        while (row != NULL && strcasecmp(row->name, name) != 0)
            row = follow(row + 1);
        if (row == NULL)
            return q_fail(why, Q_ERR_INVALID, "Option -S: there is no setting '%s'; see the manual page",
                          name);
        if (!store(row, value))
            return q_fail(why, Q_ERR_INVALID, "Option -S: %s cannot be '%s'; see the manual page", row->name,
                          value);
        if (row->is_obsolete)
            (void)q_fail(why, Q_OK, "Option '%s' is obsolete and has no effect", row->name);
    }
    if (list != NULL)
        note_unused(list);
    return Q_OK;
}

static enum q_err apply(const struct option_row *row, const char *argument, struct q_failure *why)
{
    const char *expected = row->json != NULL ? "must be text or json" : row->expected;

    if (row->select != NULL)
        *row->select = row->key;
    if (row->flag != NULL)
        *row->flag = true;
    if (row->count != NULL)
        ++*row->count;
    if (row->settings != NULL)
        return apply_settings(row->settings, kept_text("%s", argument), why);
    if (argument == NULL || store(row, argument))
        return Q_OK;
    if (has_letter(row))
        return q_fail(why, Q_ERR_INVALID, "Option -%c: '%s' %s", row->key, argument, expected);
    return q_fail(why, Q_ERR_INVALID, "--%s: '%s' %s", row->name, argument, expected);
}

/* ---- the command line ---- */

static enum q_err parse(const struct option_row *rows, bool like_script, int argc, char **argv,
                        struct q_failure *why)
{
    const struct option_row *by_key[OPTION_LONG + OPTIONS_MAX] = {
        /* If two rows have the same letter, the later one wins. */
        NULL};
    struct option longs[OPTIONS_MAX + 1] = {{0}}, *next_long = longs;
    char letters[2 * OPTIONS_MAX + 2], *end = stpcpy(letters, like_script ? ":" : "");
    int key, count = 0;

    for (const struct option_row *row = follow(rows); row != NULL; row = follow(row + 1), count++) {
        assert(count < OPTIONS_MAX);
        key = has_letter(row) ? row->key : OPTION_LONG + count;
        by_key[key] = row;
        if (has_letter(row))
            end += snprintf(end, 3, "%c%s", key, has_argument(row) ? ":" : "");
        if (row->name != NULL)
            *next_long++ = (struct option){row->name, has_argument(row), NULL, key};
    }
    kept_text_free_all();
    unused = "";
    why->text[0] = '\0';
    optind = 0; /* makes glibc's getopt start afresh, even if its last run ended early */
    while ((key = getopt_long(argc, argv, letters, longs, NULL)) != -1 && by_key[key] != NULL) {
        enum q_err result = apply(by_key[key], optarg, why);

        if (result != Q_OK || by_key[key]->ends)
            return result;
    }
    for (int i = optind; key == -1 && i < argc; i++)
        note_unused(argv[i]);
    if (key != -1 && like_script) {
        const char *option = optopt > 0 && optopt < 128 ? kept_text("-%c", optopt) : argv[optind - 1];

        fprintf(stderr, key == ':' ? "Give a value after %s.\n" : "There is no option %s.\n", option);
    }
    return key == -1 ? Q_OK : q_fail(why, Q_ERR_INVALID, "%s", "");
}

enum q_err options_parse(const struct option_row *rows, int argc, char **argv, struct q_failure *why)
{
    return parse(rows, false, argc, argv, why);
}

void options_read(const struct option_program *program, const struct option_row *rows, int argc, char **argv)
{
    bool help = false, version = false;
    const struct option_row with_version[] = {
        {0, "version", .flag = &version, .ends = true},
        {.more = rows},
    };
    const struct option_row with_help[] = {
        {'h', .flag = &help, .ends = true},
        {0, "help", .flag = &help, .ends = true},
        {.more = with_version},
    };
    struct q_failure why;
    const struct option_row *all = program->help != NULL ? with_help : with_version;

    if (parse(all, program->like_script, argc, argv, &why) != Q_OK) {
        if (why.text[0] != '\0')
            fprintf(stderr, "%s: %s\n", program->name, why.text);
        else if (program->usage != NULL)
            fputs(program->usage, stdout);
        exit(program->usage_status);
    }
    if (help || version) {
        fputs(help ? program->help : kept_text("%s %s (%s)\n", program->name, PACKAGE_VERSION, version_build),
              stdout);
        exit(EXIT_SUCCESS);
    }
}
