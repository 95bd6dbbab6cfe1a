/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests a CA without basicConstraints (common/tls/bare_ca.h). The arbiter, the device and the tools must
 * agree.
 */
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "certs/x509/chain.h"
#include "common/base/array.h"
#include "tests/unit/support/certs.h"
#include "tests/unit/support/tls_pair.h"
#include "tests/unit/support/unit.h"

#define SERVER_NAME "Qnetd Server"
#define LIST(...) ((const struct test_cert *const[]){__VA_ARGS__, NULL})
#define NOTHING LIST(NULL)

/* These certificates are freed after each test. */
static struct test_cert made[32];
static size_t made_count;

static int free_certificates(void **state)
{
    (void)state;
    while (made_count > 0)
        test_cert_free(&made[--made_count]);
    return 0;
}

FIXTURE(NULL, free_certificates);

/* Makes a certificate, which is self-signed if `issuer` is NULL. */
static const struct test_cert *make(struct test_cert_params params, const struct test_cert *issuer)
{
    assert_true(made_count < ARRAY_COUNT(made));
    params.key_kind = TEST_KEY_EC_P256;
    made[made_count] = test_cert_make(&params, issuer);
    return &made[made_count++];
}

static const struct test_cert *bare(const char *name, const struct test_cert *issuer)
{
    return make((struct test_cert_params){.common_name = name}, issuer);
}

static const struct test_cert *root_with(int nid, const char *value)
{
    return make((struct test_cert_params){.common_name = "QNet CA", .extension = {nid, value}}, NULL);
}

static STACK_OF(X509) * stack_of(const struct test_cert *const *list)
{
    STACK_OF(X509) *stack = sk_X509_new_null();

    for (; *list != NULL; list++)
        assert_true(sk_X509_push(stack, (*list)->cert) > 0);
    return stack;
}

static struct tls_credentials *trusting(enum tls_role role, const struct test_cert *const *installed)
{
    struct tls_credentials_source source = {.kind = TLS_SOURCE_PEM,
                                            .allow_expired = true,
                                            .client_cert_required = true,
                                            .peer_name = role == TLS_ROLE_CLIENT ? SERVER_NAME : NULL};
    struct tls_credentials *credentials;
    struct q_failure why;
    char *dir = test_dir_make();

    source.pem = test_pem_source(dir, "own", bare("own", installed[0]), installed[0]);
    test_write_certs(source.pem.ca_file, installed);
    (void)tls_credentials_load(&source, role, &credentials, &why);
    assert_non_null(credentials);
    test_pem_source_free(&source.pem);
    test_dir_remove(dir);
    return credentials;
}

/* Returns how a daemon's handshake ends. The peer is plain OpenSSL, since our channel never sends a root. */
static enum q_err handshake(enum tls_role role, const struct certs_identity *shown,
                            const struct test_cert *const *installed)
{
    struct tls_credentials *credentials = trusting(role, installed);
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    SSL *peer = SSL_new(context);
    enum q_err err = Q_ERR_AGAIN;
    struct tls_pair pair;

    assert_int_equal(SSL_use_cert_and_key(peer, shown->cert, shown->key, shown->intermediates, 1), 1);
    if (role == TLS_ROLE_SERVER) {
        tls_pair_init(&pair, credentials, NULL);
        SSL_set_fd(peer, pair.client_fd);
        SSL_set_connect_state(peer);
    } else {
        tls_pair_init(&pair, NULL, credentials);
        SSL_set_fd(peer, pair.server_fd);
        SSL_set_accept_state(peer);
    }
    for (int i = 0; i < 20 && err == Q_ERR_AGAIN; i++) {
        (void)SSL_do_handshake(peer);
        err = tls_channel_handshake(role == TLS_ROLE_SERVER ? &pair.server : &pair.client);
    }
    SSL_free(peer);
    SSL_CTX_free(context);
    tls_pair_fini(&pair);
    tls_credentials_unref(credentials);
    return err;
}

/*
 * Returns whether a peer that presents `leaf` and the chain `sent` is accepted when `installed` is trusted.
 * The test fails unless both chain checks and both handshake roles agree.
 */
static bool accepts(const struct test_cert *leaf, const struct test_cert *const *sent,
                    const struct test_cert *const *installed)
{
    struct certs_identity shown = {.cert = leaf->cert,
                                   .key = leaf->key,
                                   .intermediates = stack_of(sent),
                                   .ca_certs = stack_of(installed)};
    bool accepted = chain_check_client(&shown, NULL) == Q_OK;

    assert_int_equal(chain_check_server(&shown, NULL) == Q_OK, accepted);
    assert_int_equal(handshake(TLS_ROLE_SERVER, &shown, installed), accepted ? Q_OK : Q_ERR_INVALID);
    assert_int_equal(handshake(TLS_ROLE_CLIENT, &shown, installed), accepted ? Q_OK : Q_ERR_INVALID);
    sk_X509_free(shown.intermediates);
    sk_X509_free(shown.ca_certs);
    return accepted;
}

static bool works_as_ca(const struct test_cert *ca)
{
    return accepts(bare(SERVER_NAME, ca), NOTHING, LIST(ca));
}

static bool can_be_imported(const struct test_cert *ca)
{
    STACK_OF(X509) *list = stack_of(LIST(ca));
    enum q_err err = chain_check_ca_certs(list, NULL);

    sk_X509_free(list);
    return err == Q_OK;
}

TEST(trusted_root_without_extensions_is_accepted_as_ca)
{
    const struct test_cert *ca = bare("QNet CA", NULL);

    assert_true(works_as_ca(ca));
    assert_true(can_be_imported(ca));
    assert_true(accepts(bare(SERVER_NAME, ca), LIST(ca), LIST(bare("Other CA", NULL), ca)));
}

TEST(root_whose_only_extension_is_key_id_or_key_usage_is_accepted_as_ca)
{
    assert_true(works_as_ca(root_with(NID_subject_key_identifier, "01:02")));
    assert_true(works_as_ca(root_with(NID_key_usage, "keyCertSign")));
}

TEST(intermediate_ca_below_a_root_without_extensions_is_accepted)
{
    const struct test_cert *root = bare("Root", NULL);
    const struct test_cert *ca = make((struct test_cert_params){.common_name = "CA", .is_ca = true}, root);

    assert_true(accepts(bare(SERVER_NAME, ca), LIST(ca), LIST(root)));
}

TEST(root_whose_extensions_do_not_allow_signing_is_refused)
{
    const struct test_cert *roots[] = {
        root_with(NID_basic_constraints, "CA:FALSE"),
        root_with(NID_basic_constraints, "DER:05:00"), /* malformed */
        root_with(NID_key_usage, "digitalSignature,cRLSign"),
        root_with(NID_ext_key_usage, "codeSigning"),
        root_with(NID_netscape_cert_type, "client,server"),
    };

    for (size_t i = 0; i < ARRAY_COUNT(roots); i++) {
        assert_false(works_as_ca(roots[i]));
        assert_false(can_be_imported(roots[i]));
    }
}

TEST(untrusted_root_with_the_name_of_the_trusted_ca_is_rejected)
{
    const struct test_cert *ca = bare("QNet CA", NULL);
    const struct test_cert *look_alike = bare("QNet CA", NULL);
    const struct test_cert *unknown = bare("Other CA", NULL);

    assert_false(accepts(bare(SERVER_NAME, look_alike), LIST(look_alike), LIST(ca)));
    assert_false(accepts(bare(SERVER_NAME, look_alike), LIST(ca), LIST(ca)));
    assert_false(accepts(bare(SERVER_NAME, unknown), LIST(unknown), LIST(ca)));
}

TEST(node_certificate_is_rejected_as_issuer_even_if_trusted)
{
    const struct test_cert *ca = bare("QNet CA", NULL);
    const struct test_cert *node = bare("alpha", ca);
    const struct test_cert *as_root =
        make((struct test_cert_params){.common_name = "alpha", .key = node->key}, NULL);
    const struct test_cert *forged = bare(SERVER_NAME, node);

    assert_false(accepts(forged, LIST(node), LIST(ca)));
    assert_false(accepts(forged, LIST(node, ca), LIST(ca, node)));
    assert_false(accepts(forged, LIST(as_root), LIST(ca, node)));
    assert_false(works_as_ca(node));
    assert_false(can_be_imported(node));
}

TEST(node_certificate_named_like_its_ca_is_rejected_as_issuer)
{
    const struct test_cert *node = bare("QNet CA", bare("QNet CA", NULL));

    assert_false(works_as_ca(node));
    assert_false(can_be_imported(node));
}

TEST(chain_with_an_extensionless_root_still_fails_on_expiry_or_wrong_usage)
{
    const struct test_cert_params expired = {.common_name = "QNet CA", .not_after_offset_s = -60};
    const struct test_cert_params for_mail = {.common_name = SERVER_NAME,
                                              .extension = {NID_ext_key_usage, "emailProtection"}};
    const struct test_cert *ca = bare("QNet CA", NULL);

    assert_false(works_as_ca(make(expired, NULL)));
    assert_false(works_as_ca(root_with(NID_netscape_comment, "critical,unknown to the verifier")));
    assert_false(accepts(make(for_mail, ca), NOTHING, LIST(ca)));
}
