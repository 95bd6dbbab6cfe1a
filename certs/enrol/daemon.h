/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends requests to the arbiter on this host over its control socket, for enrolment and for quorate's
 * commands. The calls block.
 */
#ifndef QUORATE_CERTS_ENROL_DAEMON_H
#define QUORATE_CERTS_ENROL_DAEMON_H

#include "common/base/err.h"
#include "common/control/json.h"

struct daemon_request {
    const char *socket; /* NULL for the default path */
    const char *words;
    const char *cluster; /* may be NULL */
    uint64_t timeout_ms;
};

/*
 * Sends a request to the arbiter's control socket, and waits for the answer. Call control_answer_fini
 * afterwards. Q_ERR_CLOSED: the arbiter does not run. Q_ERR_ACCESS: this user may not ask. Q_ERR_AGAIN: it
 * does not answer. Q_ERR_INVALID: it refuses.
 */
enum q_err daemon_ask(const struct daemon_request *request, struct control_answer *answer,
                      struct q_failure *why);

/*
 * Does the same as daemon_ask, and parses the answer as JSON. The caller owns *out, which is NULL after an
 * error. Q_ERR_INVALID: the arbiter is upstream's. Q_ERR_CLOSED, Q_ERR_ACCESS and Q_ERR_AGAIN are as above.
 */
enum q_err daemon_ask_json(const struct daemon_request *request, json_t **out, struct q_failure *why);

#endif
