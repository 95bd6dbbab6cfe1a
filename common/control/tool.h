/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Code shared by corosync-qnetd-tool and corosync-qdevice-tool: options, requests, error messages and exit
 * statuses. pcs reads one of these messages (docs/spec/tools.md section 2.1).
 */
#ifndef QUORATE_COMMON_CONTROL_TOOL_H
#define QUORATE_COMMON_CONTROL_TOOL_H

#include "common/control/client.h"
#include "common/os/options.h"

enum tool_exit {
    TOOL_EXIT_OK = 0,
    TOOL_EXIT_USAGE = 1,
    TOOL_EXIT_INTERNAL = 2,
    TOOL_EXIT_UNREACHABLE = 3, /* no connection, a timeout, or a malformed answer */
    TOOL_EXIT_REFUSED = 4
};

/* The operations that both tools have. A tool's own operations are letters, or start at OPTION_LONG. */
enum { TOOL_STATUS = 's', TOOL_SHUTDOWN = 'H' };

struct control_tool {
    /* The tool sets these three fields before it calls control_tool_init(). */
    struct option_program program;
    const char *cannot_connect; /* the error if nothing accepts the connection */
    const char *socket_path;

    int operation; /* the key of the option that selected the operation */
    bool verbose;
    bool json;
    const char *cluster; /* NULL for all clusters */
    uint32_t timeout_ms;
};

/*
 * Parses the shared options, and the tool's `own` options if that is not NULL. Like options_read(), it exits
 * after --help or a usage error.
 */
void control_tool_init(struct control_tool *tool, const struct option_row *own, int argc, char **argv);

/*
 * Sends `words` as a request with control_ask(). Appends "verbose" if wanted, and the cluster's name if set.
 */
void control_tool_ask(const struct control_tool *tool, const char *words, bool verbose,
                      struct control_answer *answer);

/*
 * Returns the exit status for an answer. Unless the answer is CONTROL_OK, it also prints the error to stderr.
 */
enum tool_exit control_tool_explain(const struct control_tool *tool, const struct control_answer *answer);

/* Flushes stdout, and returns the exit status: `status`, or an error if some of the output was lost. */
int control_tool_finish(const struct control_tool *tool, enum tool_exit status);

#endif
