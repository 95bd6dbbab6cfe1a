/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Calls a function in a child process. Opening an NSS database may turn a process into the database's owner
 * for good (certs/store/form.h), so a command that still needs root afterwards opens it in a child.
 */
#ifndef QUORATE_QUORATE_CHILD_H
#define QUORATE_QUORATE_CHILD_H

#include "common/base/buf.h"
#include "common/base/err.h"

typedef enum q_err child_function(const void *context, struct q_buf *out, struct q_failure *why);

/*
 * Blocks, and returns the function's result. `out` must be empty, and gets what the function has appended;
 * free it after a failure too. The child has none of the caller's descriptors, so it cannot print.
 */
enum q_err child_call(child_function *function, const void *context, struct q_buf *out,
                      struct q_failure *why);

#endif
