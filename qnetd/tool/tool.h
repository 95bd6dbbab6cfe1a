/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Shared by the files of corosync-qnetd-tool (docs/spec/tools.md section 2). It runs one operation and exits.
 */
#ifndef QUORATE_QNETD_TOOL_TOOL_H
#define QUORATE_QNETD_TOOL_TOOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "common/base/buf.h"
#include "common/control/json.h"
#include "common/control/tool.h"

#define TOOL_PROGRAM "corosync-qnetd-tool"

/* In addition to the operations shared with the device's tool. */
enum {
    TOOL_LIST = 'l',
    TOOL_DECISIONS = TOOL_OPERATION_END,
    TOOL_HISTORY,
    TOOL_CONFIRM_OFF,
    TOOL_FORGET,
    TOOL_WHAT_IF
};

/*
 * The answer to one request that a daemon of ours answers in JSON; NULL after an explanation on stderr, with
 * the exit status in *status. `quiet`: no explanation.
 */
json_t *tool_ask_json(const struct control_tool *options, const char *words, bool quiet,
                      enum tool_exit *status);

/* All clusters, or the one asked for, collected page by page so that no single answer holds the arbiter
 * up. */
json_t *tool_ask_list(const struct control_tool *options, bool quiet, enum tool_exit *status);

/* The operations in JSON, and those that need it. */
enum tool_exit tool_run_json(const struct control_tool *options);
enum tool_exit tool_run_decisions(const struct control_tool *options);
enum tool_exit tool_run_watch(const struct control_tool *options);

/* One line per decision above *since to stdout (JSON lines if asked for); moves *since on. */
void tool_print_decisions(const struct control_tool *options, json_t *answer, json_int_t *since);

#endif
