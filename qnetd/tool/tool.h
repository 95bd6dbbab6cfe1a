/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Shared by the files of corosync-qnetd-tool (docs/spec/tools.md section 2). It runs one operation and exits.
 */
#ifndef QUORATE_QNETD_TOOL_TOOL_H
#define QUORATE_QNETD_TOOL_TOOL_H

#include "common/control/tool.h"

#define TOOL_PROGRAM "corosync-qnetd-tool"

/* The operations that only this tool has. The shared ones are in common/control/tool.h. */
enum { TOOL_LIST = 'l', TOOL_HISTORY = OPTION_LONG, TOOL_CONFIRM_OFF };

/* Prints the status or the list as JSON. */
enum tool_exit tool_run_json(const struct control_tool *options);

#endif
