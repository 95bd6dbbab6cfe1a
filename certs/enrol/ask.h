/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The node's side of the enrolment protocol (docs/design/enrolment.md), also for renewals. It
 * connects to the arbiter and parses the answer. Each step blocks, with a timeout.
 */
#ifndef QUORATE_CERTS_ENROL_ASK_H
#define QUORATE_CERTS_ENROL_ASK_H

#include <stdbool.h>
#include <stdint.h>

#include <openssl/x509.h>

#include "certs/enrol/exchange.h"
#include "certs/failure.h"

enum ask_outcome { ASK_GRANTED, ASK_REFUSED, ASK_FAILED };

struct ask_answer {
    enum ask_outcome outcome;
    char reason[1024]; /* of a refusal: a sentence without its end */
    /* the node's own, then the CAs to trust; free them. Empty unless a request was granted */
    STACK_OF(X509) * certificates;
    /* since 1970: when we asked (0: we did not), the arbiter's clock, when the answer had come */
    int64_t before_ms, arbiter_ms, after_ms;
};

/*
 * Sends the arbiter a request in PKCS #10 PEM, and reads its answer. An empty request asks what the arbiter
 * makes of our certificate. Q_ERR_NOT_FOUND, Q_ERR_CLOSED, Q_ERR_AGAIN: nobody answers there, or not now.
 * Q_ERR_INVALID: it is not our arbiter, or does not keep to the protocol.
 */
enum q_err ask_arbiter(const char *host, uint16_t port, const struct exchange_side *side,
                       const struct q_buf *request, struct ask_answer *answer, struct q_failure *why);

void ask_answer_fini(struct ask_answer *answer);

#endif
