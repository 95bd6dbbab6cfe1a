/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Code shared by the core's tools, such as corosync-quorumtool: explanations for the client libraries'
 * errors. The tools exit with CORE_TOOL_OK or CORE_TOOL_FAILED, unless their manual page says otherwise.
 */
#ifndef QUORATE_CORE_TOOLS_TOOL_H
#define QUORATE_CORE_TOOLS_TOOL_H

#include <stdbool.h>
#include <stddef.h>

#include <corosync/corotypes.h>
#include <jansson.h>

#include "common/os/options.h"

enum { CORE_TOOL_OK = 0, CORE_TOOL_FAILED = 1 };

/* Returns what the error means, and what to do where that is known. */
const char *core_tool_meaning(cs_error_t error);

/*
 * Says on stderr what failed, followed by the error's meaning and "(Error CS_ERR_...)", which pcs searches
 * for. Returns CORE_TOOL_FAILED.
 */
int core_tool_fail(cs_error_t error, const char *format, ...) __attribute__((format(printf, 2, 3)));

/*
 * Wrap this around each call that connects to a service. It returns the call's `result`, or exits with an
 * error message if the server that answered does not run as root.
 */
cs_error_t core_tool_connected(const char *service, cs_error_t result);

/*
 * Prints bytes with escapes. A backslash is doubled, and anything but printable ASCII is written like \x0A.
 */
void core_tool_print_bytes(const void *bytes, size_t size);

/* Prints the object on a line of its own, or indented, and releases it. Returns the exit status. */
int core_tool_print_json(json_t *root, size_t flags);

#endif
