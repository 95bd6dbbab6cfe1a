/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/command.h"

#include <stdio.h>
#include <string.h>

#include "common/os/kept_text.h"

#define SEE_HELP " Run quorate help %s for the usage."

static const struct command_option common[COMMAND_OPTIONS_MAX] = {
    {"--timeout=SECONDS", "how long to wait for a daemon's answer (default: 2)"},
    {"--help", "this text; also -h"},
};

const struct command *command_find(const struct command *table, const char *name, struct q_failure *why)
{
    if (strcmp(name, "enroll") == 0) /* the American spelling */
        name = "enrol";
    for (const struct command *command = table; command->name != NULL; command++)
        if (strcmp(command->name, name) == 0)
            return command;
    (void)q_fail(why, Q_ERR_NOT_FOUND, "There is no command \"%s\". Run quorate help to list them.", name);
    return NULL;
}

static bool is_listed(const struct command_option *options, const char *name)
{
    for (size_t i = 0; i < COMMAND_OPTIONS_MAX && options[i].form != NULL; i++) {
        const char *listed = options[i].form + strlen("--");

        if (strcspn(listed, "=") == strlen(name) && strncmp(listed, name, strlen(name)) == 0)
            return true;
    }
    return false;
}

bool command_has_option(const struct command *command, const char *name)
{
    return is_listed(command->options, name) || is_listed(common, name);
}

enum q_err command_check(const struct command *command, const struct option_row *rows,
                         const char *const *arguments, int argument_count, struct q_failure *why)
{
    const char *name = command->name;

    for (const struct option_row *row = rows; row->name != NULL; row++)
        if (*row->count > 0 && !command_has_option(command, row->name))
            return q_fail(why, Q_ERR_INVALID, "%s has no option --%s." SEE_HELP, name, row->name, name);
    if (argument_count < command->arguments_min)
        return q_fail(why, Q_ERR_INVALID, "%s needs more arguments." SEE_HELP, name, name);
    if (argument_count > command->arguments_max)
        return q_fail(why, Q_ERR_INVALID, "Unexpected argument \"%s\"." SEE_HELP,
                      arguments[command->arguments_max], name);
    return Q_OK;
}

static void print_options(const struct command_option *options)
{
    for (size_t i = 0; i < COMMAND_OPTIONS_MAX && options[i].form != NULL; i++)
        printf("  %-22s  %s\n", options[i].form, options[i].help);
}

void command_print_list(const struct command *table)
{
    puts("usage: quorate [COMMAND] [OPTION...]\n"
         "       quorate --version\n"
         "\n"
         "Sets up, explains and monitors the quorum of a Corosync cluster.");
    for (const struct command *command = table; command->name != NULL; command++) {
        if (command->heading != NULL)
            printf("\n%s\n", command->heading);
        printf("  %-25s  %s\n", kept_text("%s %s", command->name, command->arguments), command->summary);
    }
    puts("\nFor the options of a command, run quorate COMMAND --help.");
}

void command_print_help(const struct command *command)
{
    printf("quorate %s: %s\n\n", command->name, command->summary);
    printf("usage: quorate %s [OPTION...]%s%s\n\n", command->name, command->arguments[0] != '\0' ? " " : "",
           command->arguments);
    print_options(command->options);
    print_options(common);
    if (command->notes != NULL)
        printf("\n%s\n", command->notes);
}
