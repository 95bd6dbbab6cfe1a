/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The one set of error values of the project. Functions that can fail because of the environment or of their
 * input return one of these: zero is success, errors are negative. A *peer's* mistake is never an error here;
 * it becomes an action (reply, close). Our own bugs are assertions.
 *
 * Functions whose failures people read about also take a struct q_failure, owned by the caller, for the
 * sentences that say what is wrong and what to do. On success it is not touched, unless the function's
 * comment says so.
 */
#ifndef QUORATE_COMMON_BASE_ERR_H
#define QUORATE_COMMON_BASE_ERR_H

enum q_err {
    Q_OK = 0,
    Q_ERR_NO_MEMORY = -1, /* allocation failed */
    Q_ERR_INVALID = -2,   /* the input is not what the format allows */
    Q_ERR_LIMIT = -3,     /* a cap was reached */
    Q_ERR_IO = -4,        /* a system call failed; errno has been put into the accompanying text */
    Q_ERR_NOT_FOUND = -5, /* what was asked for does not exist */
    Q_ERR_ACCESS = -6,    /* permission denied */
    Q_ERR_BUSY = -7,      /* held by somebody else */
    Q_ERR_AGAIN = -8,     /* would block; wait for readiness */
    Q_ERR_CLOSED = -9,    /* the other side has disconnected */
    Q_ERR_EXPIRED = -10   /* outside its validity period */
};

/* A short lower-case text for a value of enum q_err; never NULL. */
const char *q_err_text(enum q_err err);

struct q_failure {
    char text[2048];
};

/*
 * Writes the sentences, without control characters, and returns err, so that "return q_fail(...)" reads well.
 * `why` may be NULL, here and where it is passed on: then nobody reads them.
 */
enum q_err q_fail(struct q_failure *why, enum q_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
