/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The tools' end of a daemon's control socket: one request, one reply, within a time limit
 * (docs/spec/tools.md sections 2 and 3). Works with our daemons and with upstream's. Blocking; used by
 * the tools only.
 */
#ifndef QUORATE_COMMON_CONTROL_CLIENT_H
#define QUORATE_COMMON_CONTROL_CLIENT_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"

#define CONTROL_REQUEST_SIZE_MAX 4096
#define CONTROL_ANSWER_SIZE_MAX (32u << 20) /* three times the arbiter's default ipc_max_send_size */
#define CONTROL_STATUS_LINE_MAX 511
#define CONTROL_ERR_SIZE 256

enum control_outcome {
    CONTROL_OK,             /* `body` is the reply after the line "OK" */
    CONTROL_REFUSED,        /* `body` is the daemon's error text */
    CONTROL_INTERNAL,       /* the request is too long, cannot be sent, or the status line is too long */
    CONTROL_CANNOT_CONNECT, /* error_text is from strerror() */
    CONTROL_NO_REPLY,       /* the daemon closed the connection without a reply */
    CONTROL_UNKNOWN_REPLY,  /* neither OK nor Error, or larger than CONTROL_ANSWER_SIZE_MAX */
    CONTROL_TIMED_OUT
};

struct control_answer {
    enum control_outcome outcome;
    bool is_denied; /* with CONTROL_CANNOT_CONNECT: permission was denied */
    bool is_busy;   /* with CONTROL_NO_REPLY: the daemon runs, but has turned us away again and again */
    /* The body is safe for a terminal: printable_disarm() has been applied to its lines. */
    struct q_buf body;
    char error_text[CONTROL_ERR_SIZE]; /* what went wrong, without the program's name */
};

/*
 * Sends the request (with its final newline) to the socket at `path`. Always call control_answer_fini
 * afterwards.
 *
 * A daemon with too many clients hangs up without reading the request, which is therefore safe to repeat.
 * That is tried for half of the timeout, so that a caller with the same timeout still learns that it is busy.
 */
void control_ask(const char *path, const char *request, size_t size, uint64_t timeout_ms,
                 struct control_answer *answer);
void control_answer_fini(struct control_answer *answer);

#endif
