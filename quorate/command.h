/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A row of main.c's table of commands. The same row yields the command's help and says what the command
 * accepts, so the two cannot differ. Bash completion reads the help.
 */
#ifndef QUORATE_QUORATE_COMMAND_H
#define QUORATE_QUORATE_COMMAND_H

#include <stdbool.h>

#include "common/base/err.h"
#include "common/os/options.h"
#include "quorate/commands/commands.h"

#define COMMAND_OPTIONS_MAX 10

struct command_option {
    const char *form; /* "--name" or "--name=VALUE" */
    const char *help;
};

struct command {
    const char *name;      /* NULL ends the table */
    const char *arguments; /* for the help; may be "" */
    const char *summary;
    command_function *run;
    int arguments_min, arguments_max;
    struct command_option options[COMMAND_OPTIONS_MAX]; /* besides --timeout and --help */
    const char *notes;                                  /* the last lines of its help; may be NULL */
    const char *heading;                                /* starts a group in the list of commands */
    bool creates_data;                                  /* the data directory may be new */
    bool may_wait;   /* Q_ERR_AGAIN is not a failure, and means EXIT_WAITING */
    bool keeps_root; /* main does not become the owner of the data directory */
};

/* Returns the command of that name. If there is none, it returns NULL, and `why` says so. */
const struct command *command_find(const struct command *table, const char *name, struct q_failure *why);

/* Returns whether the command accepts this option. `name` has no dashes in front. */
bool command_has_option(const struct command *command, const char *name);

/*
 * Checks a parsed command line. Each of `rows` has a `count`, which shows whether the option was given.
 * Q_ERR_INVALID.
 */
enum q_err command_check(const struct command *command, const struct option_row *rows,
                         const char *const *arguments, int argument_count, struct q_failure *why);

/* Prints the list of commands, or the help of one, to standard output. */
void command_print_list(const struct command *table);
void command_print_help(const struct command *command);

#endif
