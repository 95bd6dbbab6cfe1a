/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Calls a function in a child process. Opening an NSS database may permanently switch the process to the user
 * who owns the database (certs/store/form.h). A command that still needs root afterwards therefore opens the
 * database in a child.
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
