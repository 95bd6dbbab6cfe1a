/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/tools/connect_test.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "certs/enrol/reach.h"
#include "certs/logic/name.h"
#include "common/base/printable.h"
#include "common/os/clock.h"
#include "common/tls/credentials.h"
#include "common/tls/message_stream.h"
#include "common/tls/peer_names.h"

#define ANSWER_MS 5000
/* How long to wait for a refusal after the handshake. An arbiter rejects a certificate at once. */
#define OBJECTION_MS 700
#define BRIEF_OBJECTION_MS 100

struct connect_test {
    const struct connect_test_params *params;
    struct connect_test_result *result;
    struct q_failure *why;
    struct message_stream stream;
};

static const struct message_stream_limits limits = {
    .receive_size = WIRE_SIZE_DEFAULT, .queued_messages = 1, .queued_bytes = WIRE_SIZE_DEFAULT};

enum q_err connect_test_credentials(const struct certs_place *place, struct tls_credentials **out,
                                    struct q_failure *why)
{
    struct tls_credentials_source source = {.peer_name = CERTS_SERVER_NAME, .allow_expired = true};
    char own[4096], ca[4096];
    enum q_err err;

    snprintf(own, sizeof(own), "%s/%s", place->dir, CERTS_PEM_NODE);
    snprintf(ca, sizeof(ca), "%s/%s", place->dir, CERTS_PEM_CA);
    if (place->form == CERTS_PEM) {
        source.kind = TLS_SOURCE_PEM;
        source.pem = (struct tls_source_pem){.cert_file = own, .key_file = own, .ca_file = ca};
    } else {
        source.kind = TLS_SOURCE_NSS;
        source.nss = (struct tls_source_nss){.dir = place->dir, .nickname = CERTS_NICK_CLUSTER};
    }
    /* Use our certificate even if it has expired, to learn whether the arbiter still accepts it. */
    err = tls_credentials_load(&source, TLS_ROLE_CLIENT, out, why);
    return *out != NULL ? Q_OK : err;
}

static bool wait_for_channel(struct connect_test *p, uint64_t until_ms)
{
    return clock_poll_until(
        p->stream.fd, tls_channel_want(&p->stream.channel) == TLS_WANT_WRITE ? POLLOUT : POLLIN, until_ms);
}

static enum q_err silent(struct connect_test *p)
{
    if (p->result->has_greeted) {
        p->result->obstacle = OBSTACLE_NETWORK;
        return q_fail(p->why, Q_ERR_AGAIN,
                      "%s, port %u, began to answer, but then fell silent. The line may be slow, or may lose "
                      "large packets. Or the arbiter is overloaded. Check the line's MTU, and the arbiter's "
                      "load and log.",
                      p->params->host, p->params->port);
    }
    p->result->obstacle = OBSTACLE_PORT;
    return q_fail(p->why, Q_ERR_AGAIN,
                  "%s, port %u, accepts the connection but does not answer: it is not corosync-qnetd, it "
                  "is overloaded or hangs, or the line is slow.",
                  p->params->host, p->params->port);
}

static enum q_err say(struct connect_test *p, const struct wire_message *message)
{
    struct q_buf bytes = {0};
    enum q_err err;

    wire_encode(&bytes, message);
    err = bytes.failed ? Q_ERR_NO_MEMORY
                       : message_stream_send(&p->stream, &limits, q_buf_bytes(&bytes), bytes.size, false);
    q_buf_fini(&bytes);
    while (err == Q_OK && message_stream_has_output(&p->stream)) {
        if (!wait_for_channel(p, clock_monotonic_ms() + ANSWER_MS))
            return silent(p);
        err = message_stream_flush(&p->stream);
    }
    if (err == Q_ERR_NO_MEMORY)
        return certs_fail_memory(p->why);
    if (err != Q_OK)
        return q_fail(p->why, err, "The connection to %s broke: %s.", p->params->host,
                      tls_channel_error(&p->stream.channel));
    return Q_OK;
}

/*
 * Receives the next message. Returns Q_ERR_AGAIN on a timeout, Q_ERR_CLOSED if the arbiter disconnects, and
 * Q_ERR_INVALID for a malformed message or a TLS error. Other errors are local.
 */
static enum q_err hear(struct connect_test *p, uint64_t until_ms, struct wire_message *message)
{
    struct wire_frame_message frame;
    enum wire_frame kind;
    enum q_err err;

    do {
        struct message_stream_turn turn = {.steps_left = UINT32_MAX};

        err = message_stream_receive(&p->stream, &turn, &kind, &frame);
    } while (err == Q_ERR_AGAIN && wait_for_channel(p, until_ms));
    if (err != Q_OK)
        return err;
    return kind == WIRE_FRAME_MESSAGE && wire_decode(frame.bytes, frame.size, message) ? Q_OK : Q_ERR_INVALID;
}

/* Explains a SERVER_ERROR to the user. */
static enum q_err objected(struct connect_test *p, const struct wire_message *message)
{
    p->result->obstacle = OBSTACLE_REFUSED;
    return q_fail(p->why, Q_ERR_ACCESS,
                  "The arbiter refuses this node: %s. The arbiter's log says more; usually the certificate "
                  "is for another cluster, or from another CA.",
                  wire_error_text(message->u.server_error.error));
}

static enum q_err greet(struct connect_test *p)
{
    const char *name = p->params->cluster_name;
    struct wire_message hello = {.type = WIRE_PREINIT,
                                 .present =
                                     WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_CLUSTER_NAME),
                                 .seq = 1};
    struct wire_message start = {
        .type = WIRE_STARTTLS, .present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER), .seq = 2};
    struct wire_message answer;
    enum q_err err;

    hello.u.preinit.cluster_name = (struct wire_bytes){.data = (const uint8_t *)name, .size = strlen(name)};
    wire_set_fields(&hello, "probe=1");
    p->result->step = CONNECT_TEST_GREETING;
    err = say(p, &hello);
    if (err != Q_OK)
        return err;
    err = hear(p, clock_monotonic_ms() + ANSWER_MS, &answer);
    if (err == Q_ERR_AGAIN)
        return silent(p);
    if (err == Q_OK && answer.type == WIRE_SERVER_ERROR)
        return objected(p, &answer);
    p->result->obstacle = OBSTACLE_PORT;
    if (err != Q_OK || answer.type != WIRE_PREINIT_REPLY)
        return q_fail(p->why, Q_ERR_INVALID,
                      "%s, port %u, does not speak the arbiter's protocol: check host and port.",
                      p->params->host, p->params->port);
    p->result->has_greeted = true;
    printable_text(answer.fields.data, answer.fields.size, p->result->arbiter_id, CONNECT_TEST_ID_SIZE);
    p->result->obstacle = p->params->without_tls ? OBSTACLE_TLS_OFF_HERE : OBSTACLE_TLS_OFF_THERE;
    if (p->params->without_tls && answer.u.preinit_reply.tls_supported == WIRE_TLS_REQUIRED)
        return q_fail(p->why, Q_ERR_INVALID,
                      "The arbiter requires TLS, but quorum.device.net.tls is off on this node.");
    if (p->params->without_tls)
        return Q_OK;
    if (answer.u.preinit_reply.tls_supported == WIRE_TLS_UNSUPPORTED)
        return q_fail(p->why, Q_ERR_INVALID,
                      "The arbiter has TLS switched off (option -s off): certificates are not used "
                      "there. Switch it on, or "
                      "set quorum.device.net.tls: off on the nodes.");
    p->result->obstacle = OBSTACLE_UNKNOWN;
    return say(p, &start);
}

static enum q_err shake_hands(struct connect_test *p, struct tls_credentials *credentials)
{
    uint64_t until_ms = clock_monotonic_ms() + ANSWER_MS;
    enum q_err err;

    p->result->step = CONNECT_TEST_HANDSHAKE;
    if (tls_channel_start(&p->stream.channel, credentials) != Q_OK)
        return certs_fail_memory(p->why);
    while ((err = tls_channel_handshake(&p->stream.channel)) == Q_ERR_AGAIN) {
        if (!wait_for_channel(p, until_ms))
            return silent(p);
    }
    if (err != Q_OK && (tls_channel_obstacle(&p->stream.channel) == OBSTACLE_EXPIRED_HERE ||
                        tls_channel_obstacle(&p->stream.channel) == OBSTACLE_EXPIRED_THERE))
        return q_fail(p->why, err,
                      "%s. Check the clocks of this node and the arbiter; if both are right, renew the "
                      "expired certificate.",
                      tls_channel_error(&p->stream.channel));
    if (err != Q_OK)
        return q_fail(
            p->why, err,
            "%s. If the arbiter's certificates have been recreated, this node needs its new CA: begin "
            "again with -i, or run quorate enrol --replace.",
            tls_channel_error(&p->stream.channel));
    if (tls_channel_peer(&p->stream.channel) != NULL)
        p->result->arbiter_not_after = tls_channel_peer(&p->stream.channel)->not_after;
    return Q_OK;
}

static enum q_err await_objection(struct connect_test *p, struct tls_credentials *credentials)
{
    struct wire_message answer;
    enum q_err err;

    p->result->step = CONNECT_TEST_ACCEPTED;
    err = hear(p, clock_monotonic_ms() + (p->params->is_brief ? BRIEF_OBJECTION_MS : OBJECTION_MS), &answer);
    if (err == Q_ERR_AGAIN)
        return Q_OK;
    if (err == Q_OK && answer.type == WIRE_SERVER_ERROR)
        return objected(p, &answer);
    return q_fail(p->why, Q_ERR_ACCESS,
                  "The arbiter closed the connection after the handshake%s%s: it does not accept this node's "
                  "certificate, %s, for the cluster \"%s\". Its log (journalctl -u corosync-qnetd) says why.",
                  tls_channel_error(&p->stream.channel)[0] != '\0' ? ", " : "",
                  tls_channel_error(&p->stream.channel), tls_credentials_facts(credentials)->own.subject,
                  p->params->cluster_name);
}

enum q_err connect_test_run(const struct connect_test_params *params, struct connect_test_result *result,
                            struct q_failure *why)
{
    struct connect_test p = {.params = params, .result = result, .why = why};
    struct tls_credentials *credentials = NULL;
    enum q_err err;
    int fd;

    *result = (struct connect_test_result){.step = CONNECT_TEST_CONNECT};
    err = certs_reach(params->host, params->port, &fd, why);
    if (err != Q_OK) {
        result->obstacle = err == Q_ERR_NOT_FOUND ? OBSTACLE_NAME : obstacle_of_errno(errno);
        return err;
    }
    message_stream_init(&p.stream, fd, &limits);
    err = greet(&p);
    if (err == Q_OK && !params->without_tls) {
        err = connect_test_credentials(params->place, &credentials, why);
        result->obstacle = err == Q_OK ? OBSTACLE_REFUSED : OBSTACLE_NO_CERTIFICATE;
        if (err == Q_OK)
            err = shake_hands(&p, credentials);
        if (err == Q_OK)
            err = await_objection(&p, credentials);
    }
    if (tls_channel_obstacle(&p.stream.channel) != OBSTACLE_UNKNOWN)
        result->obstacle = tls_channel_obstacle(&p.stream.channel);
    message_stream_close(&p.stream, true);
    message_stream_fini(&p.stream);
    tls_credentials_unref(credentials);
    return err;
}
