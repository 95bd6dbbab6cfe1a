/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The project's error codes. Functions that can fail because of their input or environment return one: zero
 * is success, and errors are negative. A peer's protocol error is not returned, but becomes an action such as
 * a reply or a close. Our own bugs are assertions.
 *
 * If people will read about a failure, the function also takes the caller's struct q_failure, and writes into
 * it what went wrong and what to do. It leaves the struct alone on success, unless its comment says
 * otherwise.
 *
 * A function's comment names the codes that callers may tell apart. Any other code just means failure.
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
    Q_ERR_EXPIRED = -10,  /* outside its validity period */
    Q_ERR_UNTRUSTED = -11 /* a CA is installed, but is not marked as trusted */
};

/* Returns a short lower-case text for a value of enum q_err; never NULL. */
const char *q_err_text(enum q_err err);

struct q_failure {
    char text[2048];
};

/*
 * Formats an error message into `why`, replacing control characters. Returns `err`, so that callers can write
 * "return q_fail(...)". `why` may be NULL if nobody needs the message.
 */
enum q_err q_fail(struct q_failure *why, enum q_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
