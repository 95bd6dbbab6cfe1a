/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/control/tool.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/base/text.h"
#include "common/control/request.h"

void control_tool_init(struct control_tool *tool, const struct option_row *own, int argc, char **argv)
{
    const struct option_row rows[] = {
        {TOOL_STATUS, "status", .select = &tool->operation},
        {TOOL_SHUTDOWN, "shutdown", .select = &tool->operation},
        {'h', .select = &tool->operation, .ends = true},
        {'v', "verbose", .flag = &tool->verbose},
        {'p', "socket", .text = &tool->socket_path},
        {0, "format", .json = &tool->json},
        {0, "timeout", OPTION_SECONDS(&tool->timeout_ms)},
        {.more = own},
    };

    tool->operation = 'h';
    tool->timeout_ms = 10000;
    options_read(&tool->program, rows, argc, argv);
    if (tool->operation == 'h') {
        fputs(tool->program.usage, stdout);
        exit(TOOL_EXIT_USAGE);
    }
}

void control_tool_ask(const struct control_tool *tool, const char *words, bool verbose,
                      struct control_answer *answer)
{
    struct q_buf request = {0};

    text_append(&request, "%s %s", words, verbose ? "verbose " : "");
    if (tool->cluster != NULL) {
        text_append(&request, "cluster ");
        control_request_append_quoted(&request, tool->cluster);
    }
    text_append(&request, "\n");
    if (request.failed)
        *answer = (struct control_answer){.outcome = CONTROL_INTERNAL, .error_text = "Out of memory"};
    else
        control_ask(tool->socket_path, (const char *)q_buf_bytes(&request), request.size, tool->timeout_ms,
                    answer);
    q_buf_fini(&request);
}

enum tool_exit control_tool_explain(const struct control_tool *tool, const struct control_answer *answer)
{
    const char *program = tool->program.name;

    switch (answer->outcome) {
    case CONTROL_OK:
        return TOOL_EXIT_OK;
    case CONTROL_REFUSED:
        fprintf(stderr, "Error: ");
        fwrite(q_buf_bytes(&answer->body), 1, answer->body.size, stderr);
        return TOOL_EXIT_REFUSED;
    case CONTROL_INTERNAL:
        fprintf(stderr, "%s: %s\n", program, answer->error_text);
        return TOOL_EXIT_INTERNAL;
    case CONTROL_CANNOT_CONNECT:
        fprintf(stderr, "%s: %s: %s\n", program, tool->cannot_connect, answer->error_text);
        if (answer->is_denied)
            fprintf(stderr, "This user may not use %s. Run the command with sudo.\n", tool->socket_path);
        return TOOL_EXIT_UNREACHABLE;
    case CONTROL_TIMED_OUT:
        fprintf(stderr, "%s: Timed out: %s\n", program, answer->error_text);
        return TOOL_EXIT_UNREACHABLE;
    case CONTROL_NO_REPLY:
    case CONTROL_UNKNOWN_REPLY:
        fprintf(stderr, "%s: %s\n", program, answer->error_text);
        return TOOL_EXIT_UNREACHABLE;
    }
    return TOOL_EXIT_INTERNAL;
}

int control_tool_finish(const struct control_tool *tool, enum tool_exit status)
{
    if (fflush(stdout) == 0 && !ferror(stdout))
        return (int)status;
    fprintf(stderr, "%s: Cannot write the output\n", tool->program.name);
    return TOOL_EXIT_INTERNAL;
}
