/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/tools/tool.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/control/json.h"
#include "common/os/qb_listener.h"

const char *core_tool_meaning(cs_error_t error)
{
    switch ((int)error) {
    case CS_ERR_LIBRARY:
        return "corosync is not running on this node, or has just exited";
    case CS_ERR_TIMEOUT:
    case CS_ERR_TRY_AGAIN:
        return "corosync is busy, or has not joined its cluster yet; try again";
    case CS_ERR_INVALID_PARAM:
        return "corosync does not accept this value";
    case CS_ERR_NO_MEMORY:
        return "out of memory";
    case CS_ERR_BUSY:
        return "another program on this node objects";
    case CS_ERR_ACCESS:
        return "not permitted: try as root; some keys cannot be changed at all";
    case CS_ERR_NOT_EXIST:
    case CS_ERR_NAME_NOT_FOUND:
        return "it does not exist";
    case CS_ERR_NAME_TOO_LONG:
        return "a name must have 3 to 255 letters, digits and . _ - / :";
    case CS_ERR_NOT_SUPPORTED:
        return "this corosync does not support it";
    default:
        return "the request failed; see the corosync log";
    }
}

int core_tool_fail(cs_error_t error, const char *format_, ...)
{
    va_list arguments;

    fflush(stdout);
    va_start(arguments, format_);
    vfprintf(stderr, format_, arguments);
    va_end(arguments);
    fprintf(stderr, ": %s (Error %s)\n", core_tool_meaning(error), cs_strerror(error));
    return CORE_TOOL_FAILED;
}

cs_error_t core_tool_connected(const char *service, cs_error_t result)
{
    struct q_failure why;

    if (result != CS_OK || qb_connections_check(service, NULL, &why) == Q_OK)
        return result;
    fflush(stdout);
    fprintf(stderr, "Not connected to corosync: %s\n", why.text);
    exit(CORE_TOOL_FAILED);
}

int core_tool_print_json(json_t *root, size_t flags)
{
    if (q_json_print(root, flags))
        return CORE_TOOL_OK;
    fprintf(stderr, "Cannot print the answer\n");
    return CORE_TOOL_FAILED;
}

void core_tool_print_bytes(const void *bytes, size_t size)
{
    for (const unsigned char *at = bytes, *end = at + size; at < end; at++) {
        if (*at == '\\')
            printf("\\\\");
        else if (*at < ' ' || *at > '~')
            printf("\\x%02X", *at);
        else
            putchar(*at);
    }
}
