/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs the lines of a trace file. Lines that begin with the name of a device are passed on to devices.h. */
#ifndef QUORATE_TESTS_TRACE_COMMANDS_H
#define QUORATE_TESTS_TRACE_COMMANDS_H

#include "tests/trace/script.h"
#include "tests/trace/world.h"

/*
 * Runs one line. Returns false if it is invalid or its assertion fails, and may print why as a TAP comment.
 */
bool run_command(struct world *world, struct script_line *line);

#endif
