/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Splits a heuristics command into arguments (docs/spec/qdevice-daemon.md section 13). Pure.
 *
 * Quoting works as in a shell. Spaces separate arguments, and a newline ends the command. A backslash escapes
 * the next character. Double quotes allow \" and \\ inside them, single quotes allow no escapes, and an empty
 * pair of quotes is an empty argument. Nothing is expanded. An unterminated quote is an error, whereas
 * upstream's device runs the command anyway (docs/spec/defects.md, device 20).
 */
#ifndef QUORATE_QDEVICE_LOGIC_CONFIG_COMMAND_LINE_H
#define QUORATE_QDEVICE_LOGIC_CONFIG_COMMAND_LINE_H

#include <stddef.h>

#include "common/base/err.h"

#define COMMAND_LINE_ARGUMENTS_MAX 1024

struct command_line {
    char *storage;
    char **arguments; /* ended by NULL, as for execv */
    size_t count;     /* at least 1 */
};

/*
 * Splits a command into its words. Returns Q_ERR_INVALID if the command is empty, has an unterminated quote,
 * or ends in a backslash. Returns Q_ERR_LIMIT if it has too many words. May also fail with Q_ERR_NO_MEMORY.
 */
enum q_err command_line_parse(struct command_line *line, const char *text);
void command_line_fini(struct command_line *line);

#endif
