/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Table-driven command-line parsing, for all daemons and tools. Each row describes one option, and points to
 * the variable that it sets. It is based on getopt_long(3), so letters can be combined, long names can be
 * abbreviated, and options can follow operands. Afterwards, the operands begin at optind.
 *
 * The same kind of table describes the daemons' advanced settings, `-S name=value[,name2=value2...]`
 * (docs/spec/tools.md section 7, docs/spec/qdevice-daemon.md section 2). Their names are case-insensitive,
 * the last of a repeated name wins unless its row has `take`, and a list ends at its first empty item.
 */
#ifndef QUORATE_COMMON_OS_OPTIONS_H
#define QUORATE_COMMON_OS_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"

/* The first key for options that have no letter. */
#define OPTION_LONG 1000

struct option_row {
    /*
     * The option's letter. An option without a letter has 0 here, unless it uses `select`: it then needs a
     * key of OPTION_LONG or more.
     */
    int key;
    const char *name; /* the long name, or NULL if there is only a letter */

    int *select; /* the option sets this variable to `key` */
    bool *flag;  /* the option sets this variable to true */
    int *count;  /* the option increments this variable */
    bool ends;   /* like --help: the rest of the line is ignored */

    /* If one of the following pointers is set, the option takes an argument, which is stored there. */
    const char **text;                 /* a text of min..max bytes, in argv or a kept_text() */
    uint64_t *number;                  /* a decimal number in min..max */
    uint32_t *number32;                /* a decimal number in min..max */
    uint32_t *permille;                /* a decimal fraction times 1000; min..max applies to the result */
    bool *on_off;                      /* on, yes, 1; off, no, 0 */
    bool *json;                        /* true for the argument "json", false for "text" */
    int *choice;                       /* an index into `choices` */
    int64_t *umask;                    /* an octal number up to 0777; -1 if empty */
    int64_t *group;                    /* a group's name or number; -1 if empty or "-1" */
    const struct option_row *settings; /* the table for a list of name=value pairs, as for -S */
    /* A custom parser for the argument. It must exit if the argument is not valid. */
    void (*take)(void *context, const char *argument);

    uint64_t min, max;          /* a max of 0 means UINT32_MAX */
    const char *const *choices; /* ends with NULL */
    void *context;
    /*
     * The text that follows an invalid argument in the error message, such as "is not a node ID". It is not
     * used for `json`, or for settings of -S.
     */
    const char *expected;
    /* This setting of -S is ignored, with a warning. */
    bool is_obsolete;

    /* A table ends with {0}, or with {.more = table} to continue there. At most 64 options in all. */
    const struct option_row *more;
};

/* The rest of a row for a time that is given in seconds and stored in milliseconds. */
#define OPTION_SECONDS(ms)                                                                                   \
    .permille = (ms), .min = 100, .max = 86400000, .expected = "is not a number of seconds (0.1 to 86400)"

/*
 * Applies the options in order. After Q_ERR_INVALID, `why` says what is wrong. If `why` is empty, getopt has
 * already reported an unknown option or a missing argument on stderr. After Q_OK, `why` is empty or holds a
 * warning.
 */
enum q_err options_parse(const struct option_row *rows, int argc, char **argv, struct q_failure *why);

/*
 * For a program that takes no operands. Returns a warning that quotes what the last options_parse() has not
 * used, or NULL: operands, and the items of a list of settings that follow an empty one. Empty operands do
 * not count, because a unit may pass an empty variable.
 */
const char *options_ignored(void);

struct option_program {
    const char *name;
    /* The text for --help, and for -h unless a row defines that. NULL if the rows handle both. */
    const char *help;
    const char *usage; /* printed on stdout after an unknown option; may be NULL */
    int usage_status;  /* exit status for wrong usage */
    bool like_script;  /* report unknown options in the words of the upstream shell scripts */
};

/*
 * Parses a tool's options like options_parse(). After --help, --version or an error, it prints the matching
 * text and exits.
 */
void options_read(const struct option_program *program, const struct option_row *rows, int argc, char **argv);

#endif
