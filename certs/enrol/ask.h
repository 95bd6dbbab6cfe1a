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
    /* Why the arbiter has refused, for the user. */
    char reason[1024];
    /* The node's new certificate, followed by the CAs to trust. Empty unless a request was granted. */
    STACK_OF(X509) * certificates;
    /*
     * These times are in ms since 1970. before_ms is when we sent the request, or 0 if we never did.
     * arbiter_ms is the arbiter's clock, from its answer. after_ms is when the answer arrived.
     */
    int64_t before_ms, arbiter_ms, after_ms;
};

/*
 * Sends the arbiter a request in PKCS #10 PEM, and reads its answer. An empty request asks whether the
 * arbiter accepts our certificate. Returns Q_ERR_NOT_FOUND, Q_ERR_CLOSED or Q_ERR_AGAIN if no arbiter
 * answers. Returns Q_ERR_INVALID if the peer cannot be authenticated, or violates the protocol.
 */
enum q_err ask_arbiter(const char *host, uint16_t port, const struct exchange_side *side,
                       const struct q_buf *request, struct ask_answer *answer, struct q_failure *why);

void ask_answer_fini(struct ask_answer *answer);

#endif
