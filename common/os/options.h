/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Table-driven command-line parsing, for all daemons and tools. Each row describes one option, and points to
 * the variable that it sets. It is based on getopt_long(3), so letters can be combined, long names can be
 * abbreviated, and options can follow operands. Afterwards, the operands begin at optind.
 *
 * The same kind of table describes the daemons' advanced settings, `-S name=value[,name2=value2...]`
 * (docs/spec/tools.md section 7, docs/spec/qdevice-daemon.md section 2). Their names are case-insensitive,
 * the last of a repeated name wins, and a list ends at its first empty item.
 */
#ifndef QUORATE_COMMON_OS_OPTIONS_H
#define QUORATE_COMMON_OS_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"

/* Keys from here on are not letters. */
#define OPTION_LONG 1000

struct option_row {
    int key;          /* the letter; without one 0, or for `select` a number from OPTION_LONG on */
    const char *name; /* NULL: a letter only */

    int *select; /* becomes the key */
    bool *flag;  /* becomes true */
    int *count;  /* is incremented */
    bool ends;   /* like --help: the rest of the line is ignored */

    /* An option with any of these takes an argument. */
    const char **text;                 /* min..max bytes; lives as long as argv and any kept_text() */
    uint64_t *number;                  /* decimal, min..max */
    uint32_t *number32;                /* decimal, min..max */
    uint32_t *permille;                /* a decimal fraction times 1000; min..max applies to the result */
    bool *on_off;                      /* on, yes, 1; off, no, 0 */
    bool *json;                        /* text or json */
    int *choice;                       /* an index into `choices` */
    int64_t *umask;                    /* octal 0..0777; empty: -1 */
    int64_t *group;                    /* name or number of a group; empty or -1: -1 */
    const struct option_row *settings; /* a list as for -S */
    void (*take)(void *context, const char *argument); /* anything else; exits if it is not valid */

    uint64_t min, max;          /* max 0: UINT32_MAX */
    const char *const *choices; /* ends with NULL */
    void *context;
    const char *expected; /* the error message is "'ARGUMENT' EXPECTED"; not for `json` or within -S */
    bool is_obsolete;     /* within -S: ignored with a warning */

    /* A table ends with {0}, or with {.more = table} to continue there. At most 64 options in all. */
    const struct option_row *more;
};

/* The rest of a row for a time that is given in seconds and stored in milliseconds. */
#define OPTION_SECONDS(ms)                                                                                   \
    .permille = (ms), .min = 100, .max = 86400000, .expected = "is not a number of seconds (0.1 to 86400)"

/*
 * Applies the options in order. Q_ERR_INVALID: why says what is wrong; if it is "", getopt has reported an
 * unknown option or a missing argument on stderr. With Q_OK, why is a warning or "".
 */
enum q_err options_parse(const struct option_row *rows, int argc, char **argv, struct q_failure *why);

struct option_program {
    const char *name;
    const char *help;  /* for --help, and -h unless that has a row; NULL: both have rows */
    const char *usage; /* printed on stdout after an unknown option; may be NULL */
    int usage_status;  /* exit status for wrong usage */
    bool like_script;  /* report unknown options in the words of the upstream shell scripts */
};

/* Calls options_parse for a tool. For the help, the version or an error, it prints that and exits. */
void options_read(const struct option_program *program, const struct option_row *rows, int argc, char **argv);

#endif
