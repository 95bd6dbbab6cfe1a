/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests which peers are accepted, in both roles, with our own channel and with plain OpenSSL. */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "common/base/array.h"
#include "common/tls/channel.h"
#include "common/tls/credentials.h"
#include "common/tls/peer_names.h"
#include "tests/unit/support/certs.h"
#include "tests/unit/support/tls_pair.h"
#include "tests/unit/support/unit.h"

#define DAY_S (24L * 60 * 60)

/* The certificates are made only once, because generating keys is slow. */
static struct test_cert ca, foreign_ca, server_cert, client_cert;
static struct tls_credentials *server_creds;

static int make_world(void **state)
{
    (void)state;
    ca = test_cert_ca("QNet CA");
    foreign_ca = test_cert_ca("QNet CA"); /* every arbiter's CA has this name */
    server_cert = test_cert_leaf("Qnetd Server", &ca);
    client_cert = test_cert_leaf("alpha", &ca);
    server_creds = test_credentials(&(struct tls_credentials_source){.client_cert_required = true},
                                    TLS_ROLE_SERVER, &server_cert, &ca);
    return 0;
}

static int drop_world(void **state)
{
    (void)state;
    test_cert_free(&ca);
    test_cert_free(&foreign_ca);
    test_cert_free(&server_cert);
    test_cert_free(&client_cert);
    tls_credentials_unref(server_creds);
    return 0;
}

GROUP_FIXTURE(make_world, drop_world);

/* ---- a plain OpenSSL client, which can misbehave ---- */

struct bare {
    SSL_CTX *ctx;
    SSL *ssl;
    struct tls_pair pair;
};

/* Sets up a client with the certificate `own`, or without one if that is NULL. */
static void bare_init(struct bare *b, struct tls_credentials *server, const struct test_cert *own,
                      int version)
{
    tls_pair_init(&b->pair, server, NULL);
    b->ctx = SSL_CTX_new(TLS_client_method());
    assert_non_null(b->ctx);
    SSL_CTX_set_cipher_list(b->ctx, "ALL:@SECLEVEL=0");
    SSL_CTX_set_min_proto_version(b->ctx, version);
    SSL_CTX_set_max_proto_version(b->ctx, version);
    if (own != NULL) {
        assert_int_equal(SSL_CTX_use_certificate(b->ctx, own->cert), 1);
        assert_int_equal(SSL_CTX_use_PrivateKey(b->ctx, own->key), 1);
    }
    b->ssl = SSL_new(b->ctx);
    assert_non_null(b->ssl);
    SSL_set_tlsext_host_name(b->ssl, "Qnetd Server");
    SSL_set_fd(b->ssl, b->pair.client_fd);
    SSL_set_connect_state(b->ssl);
}

static void bare_fini(struct bare *b)
{
    SSL_free(b->ssl);
    SSL_CTX_free(b->ctx);
    tls_pair_fini(&b->pair);
    ERR_clear_error();
}

/* Drives both sides until the server has finished its handshake. */
static enum q_err bare_handshake(struct bare *b)
{
    enum q_err err = Q_ERR_AGAIN;

    for (int i = 0; i < 20 && err == Q_ERR_AGAIN; i++) {
        (void)SSL_do_handshake(b->ssl);
        ERR_clear_error();
        err = tls_channel_handshake(&b->pair.server);
        assert_int_equal(ERR_peek_error(), 0);
    }
    return err;
}

static void expect_refusal(struct bare *b, const char *words)
{
    assert_int_equal(bare_handshake(b), Q_ERR_INVALID);
    assert_int_equal(tls_channel_end(&b->pair.server), TLS_END_REFUSED);
    if (strstr(tls_channel_error(&b->pair.server), words) == NULL)
        fail_msg("\"%s\" lacks \"%s\"", tls_channel_error(&b->pair.server), words);
    assert_null(tls_channel_peer(&b->pair.server));
}

/*
 * Returns the SSL_AD_* number of the alert that the client gets, or a negative value if there is none. The
 * alert's text would differ between OpenSSL releases.
 */
static int alert_seen(struct bare *b)
{
    char buf[16];
    size_t count;

    ERR_clear_error();
    if (SSL_read_ex(b->ssl, buf, sizeof(buf), &count) == 1)
        return -1;
    return ERR_GET_REASON(ERR_peek_error()) - SSL_AD_REASON_OFFSET;
}

/* --- The arbiter's side --------------------------------------------------------------------------- */

TEST(handshake_succeeds_with_tls_1_2_and_1_3)
{
    static const struct {
        int version;
        const char *name;
    } cases[] = {{TLS1_2_VERSION, "TLSv1.2"}, {TLS1_3_VERSION, "TLSv1.3"}};
    struct bare b;
    char buf[8];
    size_t count;

    for (size_t i = 0; i < 2; i++) {
        bare_init(&b, server_creds, &client_cert, cases[i].version);
        assert_int_equal(bare_handshake(&b), Q_OK);
        assert_string_equal(tls_channel_version(&b.pair.server), cases[i].name);
        assert_int_equal(tls_channel_peer(&b.pair.server)->count, 1);
        assert_string_equal(tls_channel_peer(&b.pair.server)->names[0], "alpha");
        (void)SSL_do_handshake(b.ssl);
        assert_int_equal(SSL_write(b.ssl, "ping", 4), 4);
        assert_int_equal(tls_channel_read(&b.pair.server, buf, sizeof(buf), &count), Q_OK);
        assert_int_equal(count, 4);
        tls_pair_write(&b.pair.server, "pong", 4);
        assert_int_equal(SSL_read(b.ssl, buf, sizeof(buf)), 4);
        bare_fini(&b);
    }
}

/* Every one of our cipher suites still works after the handshake's state is freed, in both directions. */
TEST(every_cipher_suite_carries_data)
{
    static const char *const tls12[] = {"ECDHE-RSA-AES128-GCM-SHA256", "ECDHE-RSA-AES256-GCM-SHA384",
                                        "ECDHE-RSA-CHACHA20-POLY1305"};
    static const char *const tls13[] = {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384",
                                        "TLS_CHACHA20_POLY1305_SHA256"};
    static char block[20000];
    static char got[20000];
    struct bare b;
    size_t count;

    for (size_t i = 0; i < 6; i++) {
        bare_init(&b, server_creds, &client_cert, i < 3 ? TLS1_2_VERSION : TLS1_3_VERSION);
        if (i < 3)
            assert_int_equal(SSL_set_cipher_list(b.ssl, tls12[i]), 1);
        else
            assert_int_equal(SSL_set_ciphersuites(b.ssl, tls13[i - 3]), 1);
        assert_int_equal(bare_handshake(&b), Q_OK);
        (void)SSL_do_handshake(b.ssl);
        for (int round = 0; round < 3; round++) {
            enum q_err end;

            memset(block, 'a' + round, sizeof(block));
            assert_int_equal(SSL_write(b.ssl, block, sizeof(block)), sizeof(block));
            count = tls_pair_read_all(&b.pair.server, got, sizeof(got), &end);
            assert_int_equal(count, sizeof(block));
            assert_memory_equal(got, block, sizeof(block));
            tls_pair_write(&b.pair.server, block, sizeof(block));
            assert_int_equal(SSL_read(b.ssl, got, sizeof(got)), 16384);
            assert_int_equal(SSL_read(b.ssl, got, sizeof(got)), sizeof(block) - 16384);
        }
        bare_fini(&b);
    }
}

TEST(tls_1_1_is_refused)
{
    struct bare b;

    bare_init(&b, server_creds, &client_cert, TLS1_1_VERSION);
    expect_refusal(&b, "unsupported protocol");
    assert_int_equal(alert_seen(&b), SSL_AD_PROTOCOL_VERSION);
    bare_fini(&b);
}

TEST(client_without_certificate_is_refused)
{
    struct bare b;

    bare_init(&b, server_creds, NULL, TLS1_2_VERSION);
    expect_refusal(&b, "did not return a certificate");
    bare_fini(&b);
    bare_init(&b, server_creds, NULL, TLS1_3_VERSION);
    expect_refusal(&b, "did not return a certificate");
    assert_int_equal(alert_seen(&b), SSL_AD_CERTIFICATE_REQUIRED);
    bare_fini(&b);
}

TEST(client_certificate_is_not_requested_unless_required)
{
    struct tls_credentials *creds =
        test_credentials(&(struct tls_credentials_source){0}, TLS_ROLE_SERVER, &server_cert, &ca);
    struct bare b;

    bare_init(&b, creds, &client_cert, TLS1_3_VERSION);
    assert_int_equal(bare_handshake(&b), Q_OK);
    assert_null(tls_channel_peer(&b.pair.server));
    bare_fini(&b);
    tls_credentials_unref(creds);
}

TEST(certificate_not_signed_by_the_trusted_ca_is_rejected)
{
    struct test_cert foreign = test_cert_leaf("alpha", &foreign_ca);
    struct test_cert self_signed = test_cert_leaf("alpha", NULL);
    struct bare b;

    bare_init(&b, server_creds, &foreign, TLS1_3_VERSION);
    expect_refusal(&b, "CN=alpha");
    assert_int_equal(alert_seen(&b), SSL_AD_DECRYPT_ERROR);
    bare_fini(&b);
    bare_init(&b, server_creds, &self_signed, TLS1_3_VERSION);
    expect_refusal(&b, "self-signed certificate");
    bare_fini(&b);
    test_cert_free(&foreign);
    test_cert_free(&self_signed);
}

TEST(rejection_message_names_the_unknown_issuer)
{
    struct test_cert other_ca = test_cert_ca("Other CA");
    struct test_cert foreign = test_cert_leaf("alpha", &other_ca);
    struct bare b;

    bare_init(&b, server_creds, &foreign, TLS1_3_VERSION);
    expect_refusal(&b, "CN=alpha (issued by CN=Other CA): it was not issued by a trusted CA: unable to get "
                       "local issuer certificate");
    assert_int_equal(alert_seen(&b), SSL_AD_UNKNOWN_CA);
    bare_fini(&b);
    test_cert_free(&other_ca);
    test_cert_free(&foreign);
}

TEST(expired_certificates_are_refused)
{
    struct test_cert_params past = {
        .common_name = "alpha", .not_before_offset_s = -9 * DAY_S, .not_after_offset_s = -DAY_S};
    struct test_cert expired = test_cert_make(&past, &ca);
    struct bare b;

    bare_init(&b, server_creds, &expired, TLS1_3_VERSION);
    expect_refusal(&b, "certificate has expired");
    assert_int_equal(alert_seen(&b), SSL_AD_CERTIFICATE_EXPIRED);
    bare_fini(&b);
    bare_init(&b, server_creds, &expired, TLS1_2_VERSION);
    expect_refusal(&b, "certificate has expired");
    bare_fini(&b);
    test_cert_free(&expired);
}

TEST(certificate_signed_by_a_leaf_certificate_is_rejected)
{
    struct test_cert sub = test_cert_leaf("victim", &client_cert);
    struct bare b;

    bare_init(&b, server_creds, &sub, TLS1_3_VERSION);
    assert_int_equal(SSL_add1_chain_cert(b.ssl, client_cert.cert), 1);
    expect_refusal(&b, "CN=");
    bare_fini(&b);
    test_cert_free(&sub);
}

TEST(elliptic_curve_certificates_are_accepted)
{
    struct test_cert_params params = {.common_name = "alpha", .key_kind = TEST_KEY_EC_P256};
    struct test_cert ec = test_cert_make(&params, &ca);
    struct bare b;

    bare_init(&b, server_creds, &ec, TLS1_2_VERSION);
    assert_int_equal(bare_handshake(&b), Q_OK);
    bare_fini(&b);
    bare_init(&b, server_creds, &ec, TLS1_3_VERSION);
    assert_int_equal(bare_handshake(&b), Q_OK);
    bare_fini(&b);
    test_cert_free(&ec);
}

TEST(certificate_with_a_nul_byte_in_its_name_is_rejected)
{
    struct test_cert_params params = {.common_name = "alpha\0.evil", .common_name_length = 11};
    struct test_cert bad = test_cert_make(&params, &ca);
    struct bare b;

    bare_init(&b, server_creds, &bad, TLS1_3_VERSION);
    expect_refusal(&b, "NUL");
    bare_fini(&b);
    test_cert_free(&bad);
}

TEST(renegotiation_is_refused)
{
    struct bare b;
    char buf[8];
    size_t count;

    bare_init(&b, server_creds, &client_cert, TLS1_2_VERSION);
    assert_int_equal(bare_handshake(&b), Q_OK);
    (void)SSL_do_handshake(b.ssl);
    assert_int_equal(SSL_renegotiate(b.ssl), 1);
    (void)SSL_do_handshake(b.ssl);
    assert_int_not_equal(tls_channel_read(&b.pair.server, buf, sizeof(buf), &count), Q_OK);
    (void)SSL_do_handshake(b.ssl);
    assert_int_equal(SSL_session_reused(b.ssl), 0);
    assert_int_equal(ERR_GET_REASON(ERR_peek_error()), SSL_R_NO_RENEGOTIATION);
    bare_fini(&b);
}

TEST(sessions_are_not_resumed)
{
    struct bare b;

    for (int version = TLS1_2_VERSION; version <= TLS1_3_VERSION; version++) {
        SSL_SESSION *session;

        bare_init(&b, server_creds, &client_cert, version);
        assert_int_equal(bare_handshake(&b), Q_OK);
        (void)SSL_do_handshake(b.ssl);
        session = SSL_get1_session(b.ssl);
        bare_fini(&b);
        bare_init(&b, server_creds, &client_cert, version);
        SSL_set_session(b.ssl, session);
        assert_int_equal(bare_handshake(&b), Q_OK);
        (void)SSL_do_handshake(b.ssl);
        assert_int_equal(SSL_session_reused(b.ssl), 0);
        bare_fini(&b);
        SSL_SESSION_free(session);
    }
}

/* A few key updates are normal, but a stream of them would keep the daemon busy for nothing. */
TEST(endless_key_updates_without_data_fail_the_connection)
{
    enum q_err err = Q_ERR_AGAIN;
    int updates = 0;
    struct bare b;
    char buf[8];
    size_t count;

    bare_init(&b, server_creds, &client_cert, TLS1_3_VERSION);
    assert_int_equal(bare_handshake(&b), Q_OK);
    (void)SSL_do_handshake(b.ssl);
    for (int i = 0; i < 100; i++) { /* key updates with data in between are unlimited */
        assert_int_equal(SSL_key_update(b.ssl, SSL_KEY_UPDATE_REQUESTED), 1);
        assert_int_equal(SSL_do_handshake(b.ssl), 1);
        assert_int_equal(SSL_write(b.ssl, "x", 1), 1);
        assert_int_equal(tls_channel_read(&b.pair.server, buf, sizeof(buf), &count), Q_OK);
        tls_pair_write(&b.pair.server, "y", 1);
        assert_int_equal(SSL_read(b.ssl, buf, sizeof(buf)), 1);
    }
    while (err == Q_ERR_AGAIN && updates < 1000) {
        assert_int_equal(SSL_key_update(b.ssl, SSL_KEY_UPDATE_NOT_REQUESTED), 1);
        assert_int_equal(SSL_do_handshake(b.ssl), 1);
        updates++;
        err = tls_channel_read(&b.pair.server, buf, sizeof(buf), &count);
    }
    assert_int_equal(err, Q_ERR_INVALID);
    assert_in_range(updates, 10, 100);
    assert_non_null(strstr(tls_channel_error(&b.pair.server), "control records"));
    bare_fini(&b);
}

/* A key update costs more CPU than a message, and one read from the socket can hold hundreds of them. */
TEST(burst_of_key_updates_fails_the_connection)
{
    const int updates_per_byte = 4;
    enum q_err err = Q_OK;
    struct bare b;
    char buf[8];
    size_t count;
    int bytes = 0;

    bare_init(&b, server_creds, &client_cert, TLS1_3_VERSION);
    assert_int_equal(bare_handshake(&b), Q_OK);
    for (int i = 0; i < 200; i++) {
        if (i % updates_per_byte == 0)
            assert_int_equal(SSL_write(b.ssl, "x", 1), 1);
        assert_int_equal(SSL_key_update(b.ssl, SSL_KEY_UPDATE_NOT_REQUESTED), 1);
        assert_int_equal(SSL_do_handshake(b.ssl), 1);
    }
    while (err == Q_OK) {
        err = tls_channel_read(&b.pair.server, buf, sizeof(buf), &count);
        bytes += err == Q_OK;
    }
    assert_int_equal(err, Q_ERR_INVALID);
    assert_in_range(bytes, 1, 20);
    bare_fini(&b);
}

/* --- The device's side ---------------------------------------------------------------------------- */

/* Connects our client to an arbiter with the certificate `own`. Returns the client's handshake result. */
static enum q_err client_meets(const struct test_cert *own, bool accept_expired, char *why, size_t size,
                               const char **server_why)
{
    static char server_text[256];
    struct tls_credentials *server, *client;
    struct tls_pair pair;
    enum q_err err;

    server = test_credentials(
        &(struct tls_credentials_source){.client_cert_required = true, .allow_expired = true},
        TLS_ROLE_SERVER, own, &ca);
    client = test_credentials(
        &(struct tls_credentials_source){.peer_name = "Qnetd Server", .accept_expired_peer = accept_expired},
        TLS_ROLE_CLIENT, &client_cert, &ca);
    tls_pair_init(&pair, server, client);
    (void)tls_pair_handshake(&pair);
    err = pair.client_err;
    snprintf(why, size, "%s", tls_channel_error(&pair.client));
    snprintf(server_text, sizeof(server_text), "%s", tls_channel_error(&pair.server));
    *server_why = server_text;
    tls_pair_fini(&pair);
    tls_credentials_unref(server);
    tls_credentials_unref(client);
    return err;
}

TEST(device_rejects_an_arbiter_certificate_with_the_wrong_name)
{
    static const char *const good_alternatives[] = {"DNS:arbiter.example", "DNS:qnetd server", NULL};
    static const char *const bad_alternatives[] = {"DNS:arbiter.example", NULL};
    static const char *const address_only[] = {"IP:127.0.0.1", NULL};
    const struct {
        struct test_cert_params params;
        bool good;
    } cases[] = {
        {{.common_name = "Qnetd Server"}, true},
        {{.common_name = "QNETD SERVER"}, true},
        {{.common_name = "Qnetd Server2"}, false},
        {{.common_name = "Qnetd"}, false},
        {{.common_name = "*"}, false},
        {{.common_name = NULL}, false},
        {{.common_name = "zzz", .alternatives = good_alternatives}, true},
        {{.common_name = "Qnetd Server", .alternatives = bad_alternatives}, false},
        {{.common_name = "Qnetd Server", .alternatives = address_only}, true},
    };
    const char *server_why;
    char why[256];

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct test_cert_params params = cases[i].params;
        struct test_cert own;

        params.key = server_cert.key;
        own = test_cert_make(&params, &ca);
        assert_int_equal(client_meets(&own, false, why, sizeof(why), &server_why),
                         cases[i].good ? Q_OK : Q_ERR_INVALID);
        if (!cases[i].good) {
            assert_non_null(strstr(why, "its name is not \"Qnetd Server\""));
            assert_non_null(strstr(server_why, "alert"));
        }
        test_cert_free(&own);
    }
}

TEST(not_yet_valid_certificate_is_accepted_only_from_the_trusted_ca)
{
    struct test_cert_params params = {
        .common_name = "Qnetd Server", .key = server_cert.key, .not_before_offset_s = 9 * DAY_S};
    struct test_cert early = test_cert_make(&params, &ca);
    struct test_cert forged = test_cert_make(&params, &foreign_ca);
    const char *server_why;
    char why[256];

    assert_int_equal(client_meets(&early, false, why, sizeof(why), &server_why), Q_OK);
    assert_int_equal(client_meets(&forged, false, why, sizeof(why), &server_why), Q_ERR_INVALID);
    test_cert_free(&early);
    test_cert_free(&forged);
}

TEST(device_rejects_an_expired_arbiter_certificate_unless_allowed)
{
    struct test_cert_params params = {.common_name = "Qnetd Server",
                                      .key = server_cert.key,
                                      .not_before_offset_s = -9 * DAY_S,
                                      .not_after_offset_s = -DAY_S};
    struct test_cert expired = test_cert_make(&params, &ca);
    const char *server_why;
    struct test_cert other;
    char why[256];

    assert_int_equal(client_meets(&expired, false, why, sizeof(why), &server_why), Q_ERR_INVALID);
    assert_non_null(strstr(why, "certificate has expired"));
    assert_non_null(strstr(server_why, "alert \"certificate expired\""));
    assert_int_equal(client_meets(&expired, true, why, sizeof(why), &server_why), Q_OK);
    test_cert_free(&expired);

    /* Accepting expired certificates must not also accept a wrong name or CA. */
    params.common_name = "Other";
    other = test_cert_make(&params, &ca);
    assert_int_equal(client_meets(&other, true, why, sizeof(why), &server_why), Q_ERR_INVALID);
    assert_non_null(strstr(why, "its name is not"));
    test_cert_free(&other);
    params.common_name = "Qnetd Server";
    other = test_cert_make(&params, &foreign_ca);
    assert_int_equal(client_meets(&other, true, why, sizeof(why), &server_why), Q_ERR_INVALID);
    test_cert_free(&other);
}

TEST(device_reports_the_alert_when_the_arbiter_rejects_its_certificate)
{
    struct test_cert other_ca = test_cert_ca("Other CA");
    struct test_cert foreign = test_cert_leaf("alpha", &other_ca);
    struct tls_credentials *client;
    struct tls_pair pair;
    char dir_text[16];
    size_t count;

    /* The client trusts the arbiter, but its own certificate is from another CA. */
    client = test_credentials(&(struct tls_credentials_source){.peer_name = "Qnetd Server"}, TLS_ROLE_CLIENT,
                              &foreign, &ca);
    tls_pair_init(&pair, server_creds, client);
    (void)tls_pair_handshake(&pair);
    assert_int_equal(pair.server_err, Q_ERR_INVALID);
    /* In TLS 1.3, the client finishes its handshake before the server has checked its certificate. */
    assert_int_equal(pair.client_err, Q_OK);
    assert_int_equal(tls_channel_read(&pair.client, dir_text, sizeof(dir_text), &count), Q_ERR_INVALID);
    assert_int_equal(tls_channel_end(&pair.client), TLS_END_REFUSED);
    assert_non_null(strstr(tls_channel_error(&pair.client), "alert \"unknown CA\""));
    tls_pair_fini(&pair);
    tls_credentials_unref(client);
    test_cert_free(&other_ca);
    test_cert_free(&foreign);
}

/* --- Both ----------------------------------------------------------------------------------------- */

TEST(channel_keeps_working_after_its_credentials_are_released)
{
    struct tls_credentials *client = test_credentials(
        &(struct tls_credentials_source){.peer_name = "Qnetd Server"}, TLS_ROLE_CLIENT, &client_cert, &ca);
    struct tls_credentials *server = test_credentials(
        &(struct tls_credentials_source){.client_cert_required = true}, TLS_ROLE_SERVER, &server_cert, &ca);
    struct tls_pair pair;
    char buf[8];
    size_t count;

    tls_pair_init(&pair, server, client);
    tls_credentials_unref(server); /* in the middle of a handshake */
    tls_credentials_unref(client);
    assert_int_equal(tls_pair_handshake(&pair), Q_OK);
    tls_pair_write(&pair.client, "hello", 5);
    assert_int_equal(tls_channel_read(&pair.server, buf, sizeof(buf), &count), Q_OK);
    tls_pair_fini(&pair);
}

TEST(handshake_succeeds_through_an_intermediate_ca)
{
    struct test_cert_params root_params = {.common_name = "Root", .is_ca = true, .path_length = 1};
    struct test_cert_params middle_params = {.common_name = "Middle", .is_ca = true};
    struct test_cert root = test_cert_make(&root_params, NULL);
    struct test_cert middle = test_cert_make(&middle_params, &root);
    struct test_cert server_leaf = test_cert_leaf("Qnetd Server", &middle);
    struct test_cert client_leaf = test_cert_leaf("alpha", &middle);
    struct tls_credentials_source src = {.kind = TLS_SOURCE_PEM, .client_cert_required = true};
    struct tls_credentials *server, *client, *partial;
    struct q_failure why;
    char *dir = test_dir_make();
    struct tls_pair pair;

    src.pem = test_pem_source(dir, "server", &server_leaf, &root);
    test_write_certs(src.pem.cert_file, (const struct test_cert *[]){&server_leaf, &middle, &root, NULL});
    assert_int_equal(tls_credentials_load(&src, TLS_ROLE_SERVER, &server, &why), Q_OK);
    test_pem_source_free(&src.pem);
    src = (struct tls_credentials_source){.kind = TLS_SOURCE_PEM, .peer_name = "Qnetd Server"};
    src.pem = test_pem_source(dir, "client", &client_leaf, &root);
    test_write_certs(src.pem.cert_file, (const struct test_cert *[]){&client_leaf, &middle, NULL});
    assert_int_equal(tls_credentials_load(&src, TLS_ROLE_CLIENT, &client, &why), Q_OK);
    tls_pair_init(&pair, server, client);
    assert_int_equal(tls_pair_handshake(&pair), Q_OK);
    tls_pair_fini(&pair);

    /* Trusting only the intermediate is enough. */
    test_write_certs(src.pem.ca_file, (const struct test_cert *[]){&middle, NULL});
    assert_int_equal(tls_credentials_load(&src, TLS_ROLE_CLIENT, &partial, &why), Q_OK);
    tls_pair_init(&pair, server, partial);
    assert_int_equal(tls_pair_handshake(&pair), Q_OK);
    tls_pair_fini(&pair);

    test_pem_source_free(&src.pem);
    test_dir_remove(dir);
    tls_credentials_unref(server);
    tls_credentials_unref(client);
    tls_credentials_unref(partial);
    test_cert_free(&root);
    test_cert_free(&middle);
    test_cert_free(&server_leaf);
    test_cert_free(&client_leaf);
}
