/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs a program and collects what it prints, within limits of time and size. It blocks, so a daemon calls it
 * only in a helper process.
 */
#ifndef QUORATE_COMMON_OS_CAPTURE_H
#define QUORATE_COMMON_OS_CAPTURE_H

#include "common/base/buf.h"
#include "common/base/err.h"

struct capture {
    const char *const *argv; /* ends with NULL; argv[0] is looked up in $PATH */
    uint64_t timeout_ms;
    int cancel_fd; /* if it becomes readable, the time is up; -1: none */

    /* The results. */
    struct q_buf output; /* the caller frees it, after a failure too */
    int status;          /* as in the shell: 127 if it cannot be executed, 128 + N after signal N */
    uint64_t cpu_us;     /* including the children that it has waited for */
};

/*
 * Blocks until the program has exited, and then kills the rest of its process group. The program also dies
 * with the caller. Its standard input and error are /dev/null. Q_ERR_AGAIN: the time is up. Q_ERR_INVALID: it
 * printed more than 16 MiB. Q_ERR_IO: no process could be started.
 */
enum q_err capture_run(struct capture *capture);

#endif
