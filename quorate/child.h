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
 * Calls `function` in a child, waits for it, and returns its result. `out` must be empty, and receives the
 * function's output. Free it even after a failure. The child inherits no descriptors, so it cannot print.
 */
enum q_err child_call(child_function *function, const void *context, struct q_buf *out,
                      struct q_failure *why);

#endif
