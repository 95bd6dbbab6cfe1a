/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests how a message stream ends. test_framer and test_tls_channel cover its normal operation. */
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/tls/message_stream.h"
#include "tests/unit/support/tls_pair.h"
#include "tests/unit/support/unit.h"

static const struct message_stream_limits limits = {
    .receive_size = 1024, .queued_messages = 4, .queued_bytes = 4096};

/* An empty qnet message. */
static const uint8_t message[6] = {0, 1, 0, 0, 0, 0};

/* Closing a socket with unread bytes resets the connection, and the last bytes sent may never arrive. */
TEST(clean_shutdown_with_unread_input_does_not_reset_the_connection)
{
    struct message_stream stream;
    uint8_t got[sizeof(message)];
    int own, peer;

    tls_pair_sockets(&own, &peer);
    message_stream_init(&stream, own, &limits);
    assert_int_equal(send(peer, "unread", 6, 0), 6);
    assert_int_equal(message_stream_send(&stream, &limits, message, sizeof(message), false), Q_OK);
    message_stream_close(&stream, true);
    message_stream_fini(&stream);
    assert_int_equal(recv(peer, got, sizeof(got), 0), sizeof(message));
    assert_memory_equal(got, message, sizeof(message));
    assert_int_equal(recv(peer, got, sizeof(got), 0), 0);
    close(peer);
}

/*
 * An abrupt close neither reads input nor sends queued output, so the peer cannot take it for a clean exit.
 */
TEST(abrupt_close_discards_queued_output)
{
    struct message_stream stream;
    uint8_t got[sizeof(message)];
    int own, peer;

    tls_pair_sockets(&own, &peer);
    message_stream_init(&stream, own, &limits);
    assert_int_equal(send(peer, "unread", 6, 0), 6);
    assert_int_equal(message_stream_send(&stream, &limits, message, sizeof(message), true), Q_OK);
    message_stream_close(&stream, false);
    message_stream_fini(&stream);
    assert_int_equal(recv(peer, got, sizeof(got), 0), -1);
    assert_int_equal(errno, ECONNRESET);
    close(peer);
}

/* A peer that sends as fast as we read must not starve the other connections. */
TEST(receiving_an_endless_message_yields_when_the_step_budget_is_spent)
{
    static const uint8_t endless[4096] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    struct message_stream_turn turn = {.steps_left = 3};
    struct wire_frame_message bytes;
    struct message_stream stream;
    enum wire_frame frame;
    int own, peer;

    tls_pair_sockets(&own, &peer);
    message_stream_init(&stream, own, &limits);
    while (send(peer, endless, sizeof(endless), 0) > 0)
        continue;
    assert_int_equal(message_stream_receive(&stream, &turn, &frame, &bytes), Q_ERR_BUSY);
    assert_true(recv(own, (char[1]){0}, 1, 0) == 1);
    message_stream_close(&stream, false);
    message_stream_fini(&stream);
    close(peer);
}
