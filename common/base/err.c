/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/err.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/base/printable.h"

const char *q_err_text(enum q_err err)
{
    switch (err) {
    case Q_OK:
        return "success";
    case Q_ERR_NO_MEMORY:
        return "out of memory";
    case Q_ERR_INVALID:
        return "invalid input";
    case Q_ERR_LIMIT:
        return "limit reached";
    case Q_ERR_IO:
        return "input/output error";
    case Q_ERR_NOT_FOUND:
        return "not found";
    case Q_ERR_ACCESS:
        return "permission denied";
    case Q_ERR_BUSY:
        return "in use";
    case Q_ERR_AGAIN:
        return "try again";
    case Q_ERR_CLOSED:
        return "closed";
    case Q_ERR_EXPIRED:
        return "expired";
    case Q_ERR_UNTRUSTED:
        return "not trusted";
    }
    return "unknown error";
}

enum q_err q_fail(struct q_failure *why, enum q_err err, const char *format, ...)
{
    va_list arguments;

    if (why == NULL)
        return err;
    va_start(arguments, format);
    vsnprintf(why->text, sizeof(why->text), format, arguments);
    va_end(arguments);
    printable_disarm(why->text, strlen(why->text), true); /* the text may quote untrusted names */
    return err;
}
