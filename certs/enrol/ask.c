/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/ask.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "certs/enrol/reach.h"
#include "certs/x509/decode.h"
#include "common/base/printable.h"
#include "common/os/clock.h"

#define REQUEST_TIMEOUT_MS 20000
/*
 * The timeout for an empty request. It is short because upstream's arbiter may never answer: that arbiter
 * takes the start of TLS for part of a message, and waits for the rest.
 */
#define QUESTION_TIMEOUT_MS 5000
#define ANSWER_SIZE_MAX 65536
/*
 * How long and how often to retry if the arbiter closes the connection at once, as it does when overloaded.
 */
#define OVERLOAD_TIMEOUT_MS 5000
#define OVERLOAD_PAUSE_MS 250
#define TIME_MS_MAX (INT64_MAX / 2) /* so that differences cannot overflow */

/*
 * Parses the arbiter's answer. Its first line is "TIME granted", "TIME refused WHY" or "TIME failed".
 * Certificates in PEM may follow.
 */
static enum q_err take_apart(const struct q_buf *text, struct ask_answer *answer, struct q_failure *why)
{
    static const char *const words[] = {
        [ASK_GRANTED] = " granted", [ASK_REFUSED] = " refused ", [ASK_FAILED] = " failed"};
    const char *at = (const char *)q_buf_bytes(text), *end = memchr(at, '\n', text->size);
    char line[sizeof(answer->reason) + 64], *word;
    size_t left;

    (void)q_fail(why, Q_ERR_INVALID, "it violates the protocol");
    if (end == NULL || !printable_is_plain(at, (size_t)(end - at)) || (size_t)(end - at) >= sizeof(line))
        return Q_ERR_INVALID;
    snprintf(line, sizeof(line), "%.*s", (int)(end - at), at);
    answer->arbiter_ms = strtoll(line, &word, 10);
    if (answer->arbiter_ms < 0 || answer->arbiter_ms > TIME_MS_MAX)
        return Q_ERR_INVALID;
    answer->outcome = ASK_GRANTED;
    while (strncmp(word, words[answer->outcome], strlen(words[answer->outcome])) != 0) {
        if (answer->outcome++ == ASK_FAILED)
            return Q_ERR_INVALID;
    }
    snprintf(answer->reason, sizeof(answer->reason), "%s", word + strlen(words[answer->outcome]));
    left = text->size - (size_t)(end + 1 - at);
    return left == 0 ? Q_OK
                     : certs_decode_certificates("its answer", end + 1, left, &answer->certificates, why);
}

static enum q_err talk(struct exchange *x, const struct q_buf *request, struct ask_answer *answer)
{
    struct q_buf text = {0};
    enum q_err err;

    answer->before_ms = clock_wall_ms();
    err = exchange_send(x, request);
    if (err == Q_OK)
        err = exchange_receive(x, &text, ANSWER_SIZE_MAX);
    answer->after_ms = clock_wall_ms();
    if (err == Q_OK)
        err = take_apart(&text, answer, &x->why);
    q_buf_fini(&text);
    return err;
}

/* Describes a failed exchange in `why`, with advice for the user. */
static enum q_err explain(const char *host, uint16_t port, enum q_err err, const struct exchange *x,
                          struct q_failure *why)
{
    bool has_answered = x->ssl != NULL && BIO_number_read(SSL_get_rbio(x->ssl)) > 0;

    /* The arbiter also closes the connection if the request does not reach it in time. */
    if (has_answered && (err == Q_ERR_AGAIN || err == Q_ERR_CLOSED))
        return q_fail(why, err,
                      "%s, port %u, began to answer, but did not finish. The line may be slow, or may lose "
                      "large packets. Or the arbiter is overloaded. Check the line's MTU, and the arbiter's "
                      "load and log.",
                      host, port);
    if (err == Q_ERR_AGAIN)
        return q_fail(
            why, err,
            "%s, port %u, accepts the connection, but does not answer. The line may be slow, or may "
            "lose large packets (check its MTU). Or the arbiter is overloaded, hangs, or is upstream's "
            "corosync-qnetd, which has no enrolment.",
            host, port);
    if (err == Q_ERR_CLOSED)
        return q_fail(why, err,
                      "%s, port %u, closes the connection. Either it has no enrolment (upstream's "
                      "corosync-qnetd, or -S "
                      "enrolment=off), or too many nodes are enrolling. Check the arbiter's log, then retry.",
                      host, port);
    return q_fail(why, err, "%s, port %u: %s", host, port, x->why.text);
}

enum q_err ask_arbiter(const char *host, uint16_t port, const struct exchange_side *side,
                       const struct q_buf *request, struct ask_answer *answer, struct q_failure *why)
{
    uint64_t until_ms = clock_monotonic_ms() + OVERLOAD_TIMEOUT_MS;
    struct exchange x;
    enum q_err err;
    int fd;

    memset(answer, 0, sizeof(*answer));
    signal(SIGPIPE, SIG_IGN);
    for (;;) {
        err = certs_reach(host, port, &fd, why);
        if (err != Q_OK)
            return err;
        err = exchange_open(&x, side, fd, request->size > 0 ? REQUEST_TIMEOUT_MS : QUESTION_TIMEOUT_MS);
        /* Do not retry an empty request: the peer may be upstream's arbiter, which always disconnects. */
        if (err != Q_ERR_CLOSED || request->size == 0 || clock_monotonic_ms() >= until_ms)
            break;
        exchange_close(&x);
        poll(NULL, 0, OVERLOAD_PAUSE_MS);
    }
    if (err == Q_OK)
        err = talk(&x, request, answer);
    if (err != Q_OK) {
        ask_answer_fini(answer);
        err = explain(host, port, err, &x, why);
    }
    exchange_close(&x);
    return err;
}

void ask_answer_fini(struct ask_answer *answer)
{
    sk_X509_pop_free(answer->certificates, X509_free);
    answer->certificates = NULL;
}
