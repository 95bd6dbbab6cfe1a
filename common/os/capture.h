/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs a program and collects what it prints, within limits of time and size. It blocks, so a daemon calls it
 * only in a helper process.
 */
#ifndef QUORATE_COMMON_OS_CAPTURE_H
#define QUORATE_COMMON_OS_CAPTURE_H

#include "common/base/buf.h"
#include "common/base/err.h"

enum capture_mode {
    /*
     * Collects the output. The program is killed if the caller dies. After the run, any remaining processes
     * of its group are killed.
     */
    CAPTURE_OUTPUT,
    /*
     * The CAPTURE_SHOW modes are for programs that change something. These run in a session of their own, so
     * that Ctrl-C does not interrupt them, and they may leave processes behind, as sendmail does.
     */
    CAPTURE_SHOW_NOTHING,
    CAPTURE_SHOW_ERRORS, /* the program shares the caller's standard error */
    CAPTURE_SHOW_ALL     /* the program shares the caller's standard error and output */
};

#define CAPTURE_CANNOT_RUN 127 /* the exit status if exec fails */

struct capture {
    const char *const *argv; /* ends with NULL; argv[0] is looked up in $PATH */
    /* The program's standard input, or NULL. At most 8 KiB, so that it fits into a pipe. */
    const char *input;
    enum capture_mode mode;
    uint64_t timeout_ms;
    /* Closing the other end of this descriptor cancels the run like a timeout. -1 if not needed. */
    int cancel_fd;

    /* The results. */
    struct q_buf output; /* the caller frees it, after a failure too */
    int status;          /* as in the shell: 127 if it cannot be executed, 128 + N after signal N */
    uint64_t cpu_us;     /* CPU time of the program, and of the children that it waited for */
};

/*
 * Runs the program, and blocks until it has exited. Returns Q_ERR_AGAIN after a timeout, and Q_ERR_INVALID if
 * it prints more than 16 MiB. In both cases its process group is killed. Returns Q_ERR_IO if no process could
 * be started.
 */
enum q_err capture_run(struct capture *capture);

#endif
