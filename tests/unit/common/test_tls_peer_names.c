/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "common/tls/peer_names.h"
#include "tests/unit/support/certs.h"
#include "tests/unit/support/unit.h"

static struct test_cert issuer;

static int make_issuer(void **state)
{
    (void)state;
    issuer =
        test_cert_make(&(struct test_cert_params){.common_name = "CA", .key_kind = TEST_KEY_EC_P256}, NULL);
    return 0;
}

static int drop_issuer(void **state)
{
    (void)state;
    test_cert_free(&issuer);
    return 0;
}

GROUP_FIXTURE(make_issuer, drop_issuer);

static struct test_cert make(const char *common_name, size_t length, const char *const *alternatives)
{
    struct test_cert_params params = {.common_name = common_name,
                                      .common_name_length = length,
                                      .alternatives = alternatives,
                                      .key = issuer.key};

    return test_cert_make(&params, &issuer);
}

static void expect_names(struct test_cert cert, size_t count, const char *first)
{
    struct tls_peer_names *names;
    struct q_failure why;

    assert_int_equal(tls_peer_names_new(cert.cert, &names, &why), Q_OK);
    assert_int_equal(names->count, count);
    if (count > 0)
        assert_string_equal(names->names[0], first);
    assert_true(names->not_after > time(NULL));
    tls_peer_names_free(names);
    test_cert_free(&cert);
}

static void expect_refusal(struct test_cert cert, const char *words)
{
    struct tls_peer_names *names;
    struct q_failure why;

    assert_int_equal(tls_peer_names_new(cert.cert, &names, &why), Q_ERR_INVALID);
    assert_null(names);
    if (strstr(why.text, words) == NULL)
        fail_msg("\"%s\" lacks \"%s\"", why.text, words);
    test_cert_free(&cert);
    ERR_clear_error();
}

#define ALTERNATIVES(...) ((const char *const[]){__VA_ARGS__, NULL})

TEST(cluster_identity_uri_is_extracted_but_not_listed_as_a_name)
{
    static const char first[] = "3f2a9c04-5d1e-4b7a-9e02-8c6f1a2b3c4d";
    struct test_cert cert =
        make("alpha", 0,
             ALTERNATIVES("URI:spiffe://example/x", "URI:urn:uuid:00000000-0000-4000-8000-000000000001",
                          "URI:quorate-cluster:nonsense",
                          "URI:quorate-cluster:3f2a9c04-5d1e-4b7a-9e02-8c6f1a2b3c4d",
                          "URI:quorate-cluster:11111111-1111-1111-1111-111111111111"));
    struct q_failure why;
    char identity[CLUSTER_IDENTITY_TEXT_SIZE];
    struct tls_peer_names *names;

    assert_int_equal(tls_peer_names_new(cert.cert, &names, &why), Q_OK);
    cluster_identity_text(&names->cluster, identity);
    assert_string_equal(identity, first);
    tls_peer_names_free(names);
    expect_names(cert, 1, "alpha");
}

static void expect_number(const char *hex, uint64_t serial)
{
    struct test_cert cert = make("alpha", 0, NULL);
    BIGNUM *value = NULL;
    struct tls_peer_names *names;
    struct q_failure why;

    assert_true(BN_hex2bn(&value, hex) > 0);
    assert_non_null(BN_to_ASN1_INTEGER(value, X509_get_serialNumber(cert.cert)));
    BN_free(value);
    assert_int_equal(tls_peer_names_new(cert.cert, &names, &why), Q_OK);
    assert_true(names->serial == serial);
    tls_peer_names_free(names);
    test_cert_free(&cert);
}

TEST(oversized_or_negative_serial_number_is_read_as_zero)
{
    expect_number("69", 105);
    expect_number("FFFFFFFFFFFFFFFF", UINT64_MAX);
    expect_number("010000000000000000", 0);
    expect_number("-05", 0);
}

TEST(common_name_is_used_when_there_are_no_dns_alternative_names)
{
    expect_names(make("alpha", 0, NULL), 1, "alpha");
    expect_names(make("my_cluster 1", 0, NULL), 1, "my_cluster 1");
    expect_names(make("cl\xc3\xbcster", 0, NULL), 1, "cl\xc3\xbcster");
    expect_names(make("alpha", 0, ALTERNATIVES("IP:127.0.0.1")), 1, "alpha");
    expect_names(make(NULL, 0, NULL), 0, NULL);
    tls_peer_names_free(NULL);
}

TEST(dns_alternative_names_replace_the_common_name)
{
    expect_names(make("zzz", 0, ALTERNATIVES("DNS:alpha")), 1, "alpha");
    expect_names(make("zzz", 0, ALTERNATIVES("IP:127.0.0.1", "DNS:alpha", "DNS:beta")), 2, "alpha");
    expect_names(make(NULL, 0, ALTERNATIVES("DNS:alpha")), 1, "alpha");
}

TEST(last_of_several_common_names_is_used)
{
    struct test_cert cert = make("first", 0, NULL);
    X509_NAME *name = X509_NAME_dup(X509_get_subject_name(cert.cert));

    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, (const unsigned char *)"last", -1, -1, 0);
    X509_set_subject_name(cert.cert, name);
    X509_NAME_free(name);
    expect_names(cert, 1, "last");
}

/* BMPString is a legacy ASN.1 string type with 16 bits per character. */
TEST(bmpstring_common_name_is_decoded)
{
    struct test_cert cert = make("x", 0, NULL);
    X509_NAME *name = X509_NAME_new();

    X509_NAME_add_entry_by_NID(name, NID_commonName, V_ASN1_BMPSTRING, (const unsigned char *)"\0a\0b", 4, -1,
                               0);
    X509_set_subject_name(cert.cert, name);
    X509_NAME_free(name);
    expect_names(cert, 1, "ab");
}

TEST(names_with_nul_control_or_invalid_characters_are_rejected)
{
    expect_refusal(make("alpha\0evil", 10, NULL), "NUL");
    expect_refusal(make("alpha\nevil", 0, NULL), "control character");
    expect_refusal(make("alpha\xc2\x9b", 0, NULL), "control character");
    expect_refusal(make("alpha\x7f", 0, NULL), "control character");
    expect_refusal(make("alpha", 0, ALTERNATIVES("DNS:alph\xc3\xa4")), "not ASCII");
    expect_refusal(make("alpha", 0, ALTERNATIVES("DNS:beta", "DNS:")), "empty");
}

TEST(too_long_or_too_many_names_are_rejected)
{
    const char *many[TLS_PEER_NAME_COUNT_MAX + 2];
    char longest[TLS_PEER_NAME_LENGTH_MAX + 2];

    memset(longest, 'a', sizeof(longest) - 1);
    longest[sizeof(longest) - 1] = '\0';
    expect_refusal(make(longest, 0, NULL), "too long");
    longest[sizeof(longest) - 2] = '\0';
    expect_names(make(longest, 0, NULL), 1, longest);

    for (size_t i = 0; i <= TLS_PEER_NAME_COUNT_MAX; i++)
        many[i] = "DNS:a";
    many[TLS_PEER_NAME_COUNT_MAX + 1] = NULL;
    expect_refusal(make("alpha", 0, many), "one too many");
    many[TLS_PEER_NAME_COUNT_MAX] = NULL;
    expect_names(make("alpha", 0, many), TLS_PEER_NAME_COUNT_MAX, "a");
}

TEST(malformed_alternative_name_extension_is_rejected)
{
    struct test_cert cert = make("alpha", 0, NULL);
    ASN1_OCTET_STRING *rubbish = ASN1_OCTET_STRING_new();
    X509_EXTENSION *extension;

    ASN1_OCTET_STRING_set(rubbish, (const unsigned char *)"rubbish", 7);
    extension = X509_EXTENSION_create_by_NID(NULL, NID_subject_alt_name, 0, rubbish);
    X509_add_ext(cert.cert, extension, -1);
    X509_EXTENSION_free(extension);
    ASN1_OCTET_STRING_free(rubbish);
    expect_refusal(cert, "cannot be read");
}

TEST(duplicate_alternative_name_extension_is_rejected)
{
    struct test_cert cert = make("alpha", 0, ALTERNATIVES("DNS:alpha"));
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, "DNS:beta");

    X509_add_ext(cert.cert, extension, -1);
    X509_EXTENSION_free(extension);
    expect_refusal(cert, "cannot be read");
}
