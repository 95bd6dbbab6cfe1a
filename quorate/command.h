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
    const char *arguments; /* as shown in the help; may be "" */
    const char *summary;
    command_function *run;
    int arguments_min, arguments_max;
    struct command_option options[COMMAND_OPTIONS_MAX]; /* besides --timeout and --help */
    const char *notes;                                  /* the last lines of the command's help, or NULL */
    /* If not NULL, this command starts a new group with this heading in the list of commands. */
    const char *heading;
    /* The command may be given a data directory that does not exist yet. */
    bool creates_data;
    /* For this command, Q_ERR_AGAIN is not a failure, and leads to the exit status EXIT_WAITING. */
    bool may_wait;
    /* main() does not switch to the user who owns the data directory before it runs this command. */
    bool keeps_root;
};

/* Returns the command of that name. If there is none, it returns NULL, and `why` says so. */
const struct command *command_find(const struct command *table, const char *name, struct q_failure *why);

/* Returns whether the command accepts this option. `name` has no dashes in front. */
bool command_has_option(const struct command *command, const char *name);

/*
 * Checks that the command accepts the given options and number of arguments. An option was given if its entry
 * in `rows` has a non-zero `count`. Fails with Q_ERR_INVALID.
 */
enum q_err command_check(const struct command *command, const struct option_row *rows,
                         const char *const *arguments, int argument_count, struct q_failure *why);

/* Prints the list of all commands to standard output. */
void command_print_list(const struct command *table);

/* Prints the help of one command to standard output. */
void command_print_help(const struct command *command);

#endif
