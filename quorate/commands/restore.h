/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `quorate restore`: check, stage, commit, verify, and undo on failure. The arbiter keeps running until the
 * commit. swap.h says what holds if the command is killed.
 */
#ifndef QUORATE_QUORATE_COMMANDS_RESTORE_H
#define QUORATE_QUORATE_COMMANDS_RESTORE_H

#include "quorate/commands/setup.h"

/* The file "-" is standard input. Root reads the file, and then becomes the owner of a data directory. */
enum q_err restore_run(const struct setup_options *options, const char *file, struct q_failure *why);

#endif
