/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the TLS channel as a stream: plain text, the upgrade to TLS, data, back pressure and closing.
 * test_tls_handshake.c tests which peers are accepted.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/err.h>

#include "common/base/array.h"
#include "common/tls/channel.h"
#include "common/tls/credentials.h"
#include "common/tls/peer_names.h"
#include "tests/unit/support/certs.h"
#include "tests/unit/support/tls_pair.h"
#include "tests/unit/support/unit.h"

static struct tls_credentials *server_creds;
static struct tls_credentials *client_creds;

static int make_credentials(void **state)
{
    struct test_cert ca = test_cert_ca("QNet CA");
    struct test_cert server = test_cert_leaf("Qnetd Server", &ca);
    struct test_cert client = test_cert_leaf("alpha", &ca);

    (void)state;
    server_creds = test_credentials(&(struct tls_credentials_source){.client_cert_required = true},
                                    TLS_ROLE_SERVER, &server, &ca);
    client_creds = test_credentials(&(struct tls_credentials_source){.peer_name = "Qnetd Server"},
                                    TLS_ROLE_CLIENT, &client, &ca);
    test_cert_free(&ca);
    test_cert_free(&server);
    test_cert_free(&client);
    return 0;
}

static int drop_credentials(void **state)
{
    (void)state;
    tls_credentials_unref(server_creds);
    tls_credentials_unref(client_creds);
    return 0;
}

GROUP_FIXTURE(make_credentials, drop_credentials);

static void connect_pair(struct tls_pair *pair)
{
    tls_pair_init(pair, server_creds, client_creds);
    if (tls_pair_handshake(pair) != Q_OK)
        fail_msg("%s; %s", tls_channel_error(&pair->server), tls_channel_error(&pair->client));
}

/* Creates two connected TCP sockets on the loopback interface, for tests that need a TCP reset. */
static void tcp_sockets(int *one, int *other)
{
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);

    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    *one = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(*one, (struct sockaddr *)&address, size), 0);
    *other = accept(listener, NULL, NULL);
    assert_true(*other >= 0);
    fcntl(*one, F_SETFL, O_NONBLOCK);
    fcntl(*other, F_SETFL, O_NONBLOCK);
    close(listener);
}

/* Closes a socket so that the other end gets a reset. */
static void close_with_reset(int fd)
{
    struct linger linger = {.l_onoff = 1, .l_linger = 0};

    setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger));
    close(fd);
}

static void expect_text(struct tls_channel *ch, const char *expected)
{
    char buf[256] = "";
    enum q_err end;
    size_t count = tls_pair_read_all(ch, buf, sizeof(buf) - 1, &end);

    assert_int_equal(count, strlen(expected));
    assert_string_equal(buf, expected);
    assert_int_equal(end, Q_ERR_AGAIN);
    assert_int_equal(tls_channel_want(ch), TLS_WANT_READ);
}

/* --- Plain text ----------------------------------------------------------------------------------- */

TEST(plain_text_channel_carries_data_and_reports_a_clean_close)
{
    struct tls_pair pair;
    size_t count;

    tls_pair_init(&pair, NULL, NULL);
    expect_text(&pair.server, "");
    assert_int_equal(tls_channel_write(&pair.client, "one two", 7, &count), Q_OK);
    assert_int_equal(count, 7);
    expect_text(&pair.server, "one two");
    assert_int_equal(tls_channel_state(&pair.server), TLS_CHANNEL_PLAIN);
    assert_string_equal(tls_channel_version(&pair.server), "");
    assert_false(tls_channel_pending(&pair.server));
    assert_null(tls_channel_peer(&pair.server));
    shutdown(pair.client_fd, SHUT_WR);
    assert_int_equal(tls_channel_read(&pair.server, (char[8]){0}, 8, &count), Q_ERR_CLOSED);
    assert_int_equal(count, 0);
    assert_int_equal(tls_channel_end(&pair.server), TLS_END_CLEAN);
    assert_int_equal(tls_channel_state(&pair.server), TLS_CHANNEL_DEAD);
    tls_pair_fini(&pair);
}

TEST(reset_or_broken_pipe_closes_a_plain_text_channel)
{
    struct tls_channel ch;
    int one, other;
    size_t count;

    tcp_sockets(&one, &other);
    tls_channel_init(&ch, one);
    close_with_reset(other);
    assert_int_equal(tls_channel_read(&ch, (char[8]){0}, 8, &count), Q_ERR_CLOSED);
    assert_int_equal(tls_channel_end(&ch), TLS_END_RESET);
    assert_string_not_equal(tls_channel_error(&ch), "");
    /* A dead channel keeps failing. */
    assert_int_equal(tls_channel_write(&ch, "x", 1, &count), Q_ERR_CLOSED);
    tls_channel_fini(&ch);
    close(one);

    tls_pair_sockets(&one, &other);
    close(other);
    tls_channel_init(&ch, one);
    assert_int_equal(tls_channel_write(&ch, "x", 1, &count), Q_ERR_CLOSED); /* and no SIGPIPE */
    assert_int_equal(tls_channel_end(&ch), TLS_END_RESET);
    tls_channel_fini(&ch);
    tls_channel_fini(&ch);
    close(one);
}

TEST(plain_text_write_to_a_full_socket_asks_to_retry)
{
    static const char block[65536];
    struct tls_pair pair;
    size_t count, total = 0;
    enum q_err err;

    tls_pair_init(&pair, NULL, NULL);
    while ((err = tls_channel_write(&pair.client, block, sizeof(block), &count)) == Q_OK)
        total += count;
    assert_int_equal(err, Q_ERR_AGAIN);
    assert_int_equal(tls_channel_want(&pair.client), TLS_WANT_WRITE);
    assert_true(total > 0);
    tls_pair_fini(&pair);
}

/* --- Upgrade -------------------------------------------------------------------------------------- */

TEST(tls_carries_data_both_ways)
{
    struct tls_pair pair;

    connect_pair(&pair);
    assert_int_equal(tls_channel_state(&pair.server), TLS_CHANNEL_SECURE);
    assert_string_equal(tls_channel_version(&pair.server), "TLSv1.3");
    assert_string_equal(tls_channel_peer(&pair.server)->names[0], "alpha");
    assert_string_equal(tls_channel_peer(&pair.client)->names[0], "Qnetd Server");
    tls_pair_write(&pair.client, "hello", 5);
    expect_text(&pair.server, "hello");
    tls_pair_write(&pair.server, "good day", 8);
    expect_text(&pair.client, "good day");
    assert_int_equal(ERR_peek_error(), 0);
    tls_pair_fini(&pair);
}

/* The ClientHello may be in the socket right after the STARTTLS message. */
TEST(client_hello_sent_together_with_starttls_is_accepted)
{
    char message[8];
    struct tls_pair pair;
    size_t count;

    tls_pair_init(&pair, NULL, NULL);
    tls_pair_write(&pair.client, "STARTTLS", 8);
    assert_int_equal(tls_channel_start(&pair.client, client_creds), Q_OK);
    assert_int_equal(tls_channel_handshake(&pair.client), Q_ERR_AGAIN);
    assert_int_equal(tls_channel_want(&pair.client), TLS_WANT_READ);

    assert_int_equal(tls_channel_read(&pair.server, message, 8, &count), Q_OK);
    assert_memory_equal(message, "STARTTLS", 8);
    assert_int_equal(tls_channel_start(&pair.server, server_creds), Q_OK);
    pair.server_err = Q_ERR_AGAIN;
    pair.client_err = Q_ERR_AGAIN;
    assert_int_equal(tls_pair_handshake(&pair), Q_OK);
    tls_pair_write(&pair.client, "INIT", 4);
    expect_text(&pair.server, "INIT");
    tls_pair_fini(&pair);
}

TEST(data_sent_right_after_the_finished_message_is_read)
{
    struct tls_pair pair;

    tls_pair_init(&pair, server_creds, client_creds);
    assert_int_equal(tls_channel_handshake(&pair.client), Q_ERR_AGAIN);
    assert_int_equal(tls_channel_handshake(&pair.server), Q_ERR_AGAIN);
    assert_int_equal(tls_channel_handshake(&pair.client), Q_OK); /* the client has sent Finished */
    tls_pair_write(&pair.client, "INIT", 4);                     /* and data right after it */
    assert_int_equal(tls_channel_handshake(&pair.server), Q_OK);
    expect_text(&pair.server, "INIT");
    tls_pair_fini(&pair);
}

/* Passes all bytes from one socket to the other, and lets the receiver handle each byte separately. */
static void pass_bytes(int from, int to, struct tls_channel *receiver, enum q_err *err)
{
    char byte;

    while (recv(from, &byte, 1, 0) == 1) {
        assert_int_equal(send(to, &byte, 1, MSG_NOSIGNAL), 1);
        if (*err == Q_ERR_AGAIN)
            *err = tls_channel_handshake(receiver);
    }
}

TEST(handshake_and_data_work_when_bytes_arrive_one_at_a_time)
{
    enum q_err server_err = Q_ERR_AGAIN;
    enum q_err client_err = Q_ERR_AGAIN;
    struct tls_channel server, client;
    int server_fd, near_server, client_fd, near_client;

    tls_pair_sockets(&server_fd, &near_server);
    tls_pair_sockets(&client_fd, &near_client);
    tls_channel_init(&server, server_fd);
    tls_channel_init(&client, client_fd);
    assert_int_equal(tls_channel_start(&server, server_creds), Q_OK);
    assert_int_equal(tls_channel_start(&client, client_creds), Q_OK);
    client_err = tls_channel_handshake(&client);
    for (int round = 0; round < 10; round++) {
        pass_bytes(near_client, near_server, &server, &server_err);
        pass_bytes(near_server, near_client, &client, &client_err);
    }
    assert_int_equal(server_err, Q_OK);
    assert_int_equal(client_err, Q_OK);
    tls_pair_write(&client, "slow", 4);
    for (char byte; recv(near_client, &byte, 1, 0) == 1;) {
        char buf[8];
        size_t count;
        enum q_err err;

        assert_int_equal(send(near_server, &byte, 1, 0), 1);
        err = tls_channel_read(&server, buf, sizeof(buf), &count);
        assert_true(err == Q_ERR_AGAIN || (err == Q_OK && count == 4));
        assert_false(tls_channel_pending(&server)); /* an incomplete record does not count as pending */
    }
    tls_channel_fini(&server);
    tls_channel_fini(&client);
    close(server_fd);
    close(near_server);
    close(client_fd);
    close(near_client);
}

TEST(plain_text_instead_of_a_handshake_fails_at_the_first_byte)
{
    static const char *const first[] = {"G", "\n", "\x17", "\x80", "\x14", "\x15"};
    struct tls_pair pair;
    size_t count;

    for (size_t i = 0; i < ARRAY_COUNT(first); i++) {
        tls_pair_init(&pair, server_creds, NULL);
        assert_int_equal(tls_channel_handshake(&pair.server), Q_ERR_AGAIN);
        assert_int_equal(send(pair.client_fd, first[i], 1, 0), 1);
        assert_int_equal(tls_channel_handshake(&pair.server), Q_ERR_INVALID);
        assert_int_equal(tls_channel_end(&pair.server), TLS_END_REFUSED);
        assert_non_null(strstr(tls_channel_error(&pair.server), "plain text"));
        assert_int_equal(tls_channel_handshake(&pair.server), Q_ERR_INVALID);
        assert_int_equal(tls_channel_read(&pair.server, (char[8]){0}, 8, &count), Q_ERR_INVALID);
        tls_channel_shutdown(&pair.server);
        assert_int_equal(ERR_peek_error(), 0);
        tls_pair_fini(&pair);
    }
}

TEST(garbage_that_begins_like_a_handshake_is_refused)
{
    static const char garbage[] = "\x16\x03\x01\x00\x08garbage!";
    struct tls_pair pair;

    tls_pair_init(&pair, server_creds, NULL);
    tls_pair_write(&pair.client, garbage, sizeof(garbage) - 1);
    assert_int_equal(tls_channel_handshake(&pair.server), Q_ERR_INVALID);
    assert_int_equal(tls_channel_end(&pair.server), TLS_END_REFUSED);
    assert_int_equal(ERR_peek_error(), 0);
    tls_pair_fini(&pair);
}

/* --- Writing -------------------------------------------------------------------------------------- */

TEST(data_larger_than_one_record_arrives_intact)
{
    static char big[40000];
    static char got[50000];
    size_t sent = 0, received = 0, count;
    struct tls_pair pair;
    enum q_err end;

    for (size_t i = 0; i < sizeof(big); i++)
        big[i] = (char)(i * 7);
    connect_pair(&pair);
    while (sent < sizeof(big)) {
        assert_int_equal(tls_channel_write(&pair.client, big + sent, sizeof(big) - sent, &count), Q_OK);
        sent += count;
        received += tls_pair_read_all(&pair.server, got + received, sizeof(got) - received, &end);
    }
    assert_int_equal(received, sizeof(big));
    assert_memory_equal(got, big, sizeof(big));
    tls_pair_fini(&pair);
}

/* While the peer does not read, the writer gets Q_ERR_AGAIN and must retry with the same bytes. */
TEST(blocked_write_resumes_without_losing_or_repeating_data)
{
    static unsigned char sent[8 << 20], got[8 << 20];
    size_t total = 0, received = 0, count;
    struct tls_pair pair;
    enum q_err err, end;
    int small = 4096;

    for (size_t i = 0; i < sizeof(sent); i++)
        sent[i] = (unsigned char)(i ^ (i >> 8) ^ (i >> 16));
    connect_pair(&pair);
    setsockopt(pair.server_fd, SOL_SOCKET, SO_SNDBUF, &small, sizeof(small));
    while ((err = tls_channel_write(&pair.server, sent + total, 1000, &count)) == Q_OK) {
        total += count;
        assert_true(total + 4000 < sizeof(sent));
    }
    assert_int_equal(err, Q_ERR_AGAIN);
    assert_int_equal(tls_channel_want(&pair.server), TLS_WANT_WRITE);
    assert_int_equal(tls_channel_write(&pair.server, sent + total, 1000, &count), Q_ERR_AGAIN);
    /* A retry may also be longer, because the caller has queued more data meanwhile. */
    assert_int_equal(tls_channel_write(&pair.server, sent + total, 3000, &count), Q_ERR_AGAIN);
    received = tls_pair_read_all(&pair.client, (char *)got, sizeof(got), &end);
    assert_int_equal(end, Q_ERR_AGAIN);
    for (size_t goal = total + 3000; total < goal; total += count)
        assert_int_equal(tls_channel_write(&pair.server, sent + total, goal - total, &count), Q_OK);
    received += tls_pair_read_all(&pair.client, (char *)got + received, sizeof(got) - received, &end);
    assert_int_equal(received, total);
    assert_memory_equal(got, sent, total);
    tls_pair_fini(&pair);
}

TEST(reading_goes_on_while_writing_is_blocked)
{
    static const char block[4096];
    struct tls_pair pair;
    size_t count;

    connect_pair(&pair);
    while (tls_channel_write(&pair.server, block, sizeof(block), &count) == Q_OK)
        ;
    tls_pair_write(&pair.client, "still here", 10);
    expect_text(&pair.server, "still here");
    tls_pair_fini(&pair);
}

/* --- Reading -------------------------------------------------------------------------------------- */

TEST(rest_of_a_partly_read_record_is_reported_as_pending)
{
    char buf[4];
    struct tls_pair pair;
    size_t count;

    connect_pair(&pair);
    tls_pair_write(&pair.client, "abcdef", 6);
    assert_false(tls_channel_pending(&pair.server));
    assert_int_equal(tls_channel_read(&pair.server, buf, 4, &count), Q_OK);
    assert_int_equal(count, 4);
    /* The socket is empty, so epoll would not wake us. */
    assert_int_equal(recv(pair.server_fd, buf, 1, MSG_PEEK), -1);
    assert_true(tls_channel_pending(&pair.server));
    assert_int_equal(tls_channel_read(&pair.server, buf, 4, &count), Q_OK);
    assert_memory_equal(buf, "ef", 2);
    assert_false(tls_channel_pending(&pair.server));
    tls_pair_fini(&pair);
}

/* --- Ends ----------------------------------------------------------------------------------------- */

TEST(clean_shutdown_is_distinguished_from_eof_and_reset)
{
    struct tls_channel server, client;
    struct tls_pair pair;
    int one, other;
    size_t count;
    char buf[8];

    connect_pair(&pair);
    tls_pair_write(&pair.client, "last", 4);
    tls_channel_shutdown(&pair.client);
    /* Data that was sent before the shutdown still arrives. */
    assert_int_equal(tls_channel_read(&pair.server, buf, 8, &count), Q_OK);
    assert_int_equal(tls_channel_read(&pair.server, buf, 8, &count), Q_ERR_CLOSED);
    assert_int_equal(tls_channel_end(&pair.server), TLS_END_CLEAN);
    assert_string_equal(tls_channel_version(&pair.server), "TLSv1.3");
    tls_channel_shutdown(&pair.server);
    assert_int_equal(ERR_peek_error(), 0);
    tls_pair_fini(&pair);

    connect_pair(&pair);
    shutdown(pair.client_fd, SHUT_WR);
    assert_int_equal(tls_channel_read(&pair.server, buf, 8, &count), Q_ERR_CLOSED);
    assert_int_equal(tls_channel_end(&pair.server), TLS_END_EOF);
    assert_int_equal(tls_channel_read(&pair.server, buf, 8, &count), Q_ERR_CLOSED);
    tls_pair_fini(&pair);

    tcp_sockets(&one, &other);
    tls_channel_init(&server, one);
    tls_channel_init(&client, other);
    assert_int_equal(tls_channel_start(&server, server_creds), Q_OK);
    assert_int_equal(tls_channel_start(&client, client_creds), Q_OK);
    assert_int_equal(tls_channel_handshake(&client), Q_ERR_AGAIN);
    assert_int_equal(tls_channel_handshake(&server), Q_ERR_AGAIN);
    assert_int_equal(tls_channel_handshake(&client), Q_OK);
    assert_int_equal(tls_channel_handshake(&server), Q_OK);
    tls_channel_fini(&client);
    close_with_reset(other);
    assert_int_equal(tls_channel_read(&server, buf, 8, &count), Q_ERR_CLOSED);
    assert_int_equal(tls_channel_end(&server), TLS_END_RESET);
    tls_channel_fini(&server);
    close(one);
}

/* A close_notify may be unread when writing fails: it must not be lost, because a vote depends on it. */
TEST(last_data_of_the_peer_is_still_read_after_a_failed_write)
{
    struct tls_pair pair;
    enum q_err end;
    size_t count;
    char buf[8];

    connect_pair(&pair);
    tls_pair_write(&pair.client, "last", 4);
    tls_channel_shutdown(&pair.client);
    close(pair.client_fd);
    assert_int_equal(tls_channel_write(&pair.server, "x", 1, &count), Q_ERR_AGAIN);
    assert_int_equal(tls_channel_write(&pair.server, "x", 1, &count), Q_ERR_AGAIN);
    assert_int_equal(tls_pair_read_all(&pair.server, buf, sizeof(buf), &end), 4);
    assert_memory_equal(buf, "last", 4);
    assert_int_equal(end, Q_ERR_CLOSED);
    assert_int_equal(tls_channel_end(&pair.server), TLS_END_CLEAN);
    tls_channel_shutdown(&pair.server);
    pair.client_fd = dup(pair.server_fd);
    tls_pair_fini(&pair);
}

TEST(abrupt_close_by_the_peer_is_read_as_eof_after_a_failed_write)
{
    struct tls_pair pair;
    size_t count;
    char buf[8];

    connect_pair(&pair);
    close(pair.client_fd);
    assert_int_equal(tls_channel_write(&pair.server, "x", 1, &count), Q_ERR_AGAIN);
    assert_int_equal(tls_channel_read(&pair.server, buf, 8, &count), Q_ERR_CLOSED);
    assert_int_equal(tls_channel_end(&pair.server), TLS_END_EOF);
    pair.client_fd = dup(pair.server_fd);
    tls_pair_fini(&pair);
}

TEST(disconnect_during_the_handshake_is_reported_as_eof)
{
    struct tls_pair pair;

    tls_pair_init(&pair, server_creds, client_creds);
    assert_int_equal(tls_channel_handshake(&pair.client), Q_ERR_AGAIN);
    assert_int_equal(tls_channel_handshake(&pair.server), Q_ERR_AGAIN);
    shutdown(pair.client_fd, SHUT_WR);
    assert_int_equal(tls_channel_handshake(&pair.server), Q_ERR_CLOSED);
    assert_int_equal(tls_channel_end(&pair.server), TLS_END_EOF);
    assert_non_null(strstr(tls_channel_error(&pair.server), "during the TLS handshake"));
    tls_pair_fini(&pair);
}

TEST(damaged_records_are_refused)
{
    struct tls_pair pair;
    char wire[256];
    ssize_t size;
    size_t count;

    connect_pair(&pair);
    tls_pair_write(&pair.client, "hello", 5);
    size = recv(pair.server_fd, wire, sizeof(wire), 0);
    assert_true(size > 0);
    wire[size - 1] ^= 1;
    assert_int_equal(send(pair.client_fd, wire, (size_t)size, 0), size);
    assert_int_equal(tls_channel_read(&pair.server, wire, sizeof(wire), &count), Q_ERR_INVALID);
    assert_int_equal(tls_channel_end(&pair.server), TLS_END_REFUSED);
    assert_string_not_equal(tls_channel_error(&pair.server), "");
    assert_int_equal(ERR_peek_error(), 0);
    tls_pair_fini(&pair);
}
