/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests loading credentials from PEM files: what is accepted, what is refused, and the messages. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "common/base/array.h"
#include "common/tls/credentials.h"
#include "tests/unit/support/certs.h"
#include "tests/unit/support/unit.h"

#define DAY_S (24L * 60 * 60)

static struct test_cert ca, own;
static struct q_failure why;

/* A valid set of files, of which a test then damages one. */
struct files {
    char *dir;
    struct tls_credentials_source src;
};

static int make_certs(void **state)
{
    (void)state;
    ca = test_cert_ca("QNet CA");
    own = test_cert_leaf("Qnetd Server", &ca);
    return 0;
}

static int drop_certs(void **state)
{
    (void)state;
    test_cert_free(&ca);
    test_cert_free(&own);
    return 0;
}

GROUP_FIXTURE(make_certs, drop_certs);

static struct files make_files(void)
{
    struct files f = {.dir = test_dir_make(), .src = {.kind = TLS_SOURCE_PEM}};

    f.src.pem = test_pem_source(f.dir, "server", &own, &ca);
    return f;
}

static void remove_files(struct files *f)
{
    test_pem_source_free(&f->src.pem);
    test_dir_remove(f->dir);
}

static void expect(const struct files *f, enum q_err expected, const char *file, const char *words)
{
    struct tls_credentials *creds = (struct tls_credentials *)(uintptr_t)1;

    assert_int_equal(tls_credentials_load(&f->src, TLS_ROLE_SERVER, &creds, &why), expected);
    assert_null(creds);
    if (strstr(why.text, file) == NULL || strstr(why.text, words) == NULL)
        fail_msg("\"%s\" lacks \"%s\" or \"%s\"", why.text, file, words);
    assert_int_equal(why.text[strlen(why.text) - 1] == '.' || strstr(why.text, "FILE.pem") != NULL, true);
    assert_int_equal(ERR_peek_error(), 0);
}

TEST(valid_pem_files_are_loaded)
{
    struct files f = make_files();
    struct tls_credentials *creds;
    const struct tls_facts *facts;

    assert_int_equal(tls_credentials_load(&f.src, TLS_ROLE_SERVER, &creds, &why), Q_OK);
    facts = tls_credentials_facts(creds);
    assert_string_equal(facts->own.subject, "CN=Qnetd Server");
    assert_string_equal(facts->own.issuer, "CN=QNet CA");
    assert_true(facts->own.not_before < time(NULL) && time(NULL) < facts->own.not_after);
    assert_int_equal(facts->ca_count, 1);
    assert_string_equal(facts->ca[0].subject, "CN=QNet CA");
    assert_non_null(strstr(facts->source, f.src.pem.cert_file));
    assert_null(facts->warning);
    assert_ptr_equal(tls_credentials_ref(creds), creds);
    tls_credentials_unref(creds);
    tls_credentials_unref(creds);
    tls_credentials_unref(NULL);
    remove_files(&f);
}

TEST(load_error_names_the_missing_file)
{
    struct files f = make_files();

    unlink(f.src.pem.ca_file);
    expect(&f, Q_ERR_NOT_FOUND, f.src.pem.ca_file, "does not exist");
    unlink(f.src.pem.key_file);
    expect(&f, Q_ERR_NOT_FOUND, f.src.pem.key_file, "does not exist");
    unlink(f.src.pem.cert_file);
    expect(&f, Q_ERR_NOT_FOUND, f.src.pem.cert_file, "does not exist");
    mkdir(f.src.pem.cert_file, 0700);
    expect(&f, Q_ERR_INVALID, f.src.pem.cert_file, "is not a file");
    remove_files(&f);
}

TEST(load_error_names_the_unreadable_file)
{
    struct files f = make_files();
    uid_t user = geteuid();

    chmod(f.src.pem.key_file, 0);
    if (user == 0) { /* permissions mean nothing to root */
        assert_int_equal(chmod(f.dir, 0755), 0);
        assert_int_equal(seteuid(65534), 0);
    }
    expect(&f, Q_ERR_ACCESS, f.src.pem.key_file, "Permission denied");
    if (user == 0)
        assert_int_equal(seteuid(0), 0);
    remove_files(&f);
}

TEST(key_that_does_not_match_the_certificate_is_rejected)
{
    struct files f = make_files();

    test_write_key(f.src.pem.key_file, ca.key);
    expect(&f, Q_ERR_INVALID, f.src.pem.key_file, "does not belong to");
    remove_files(&f);
}

TEST(encrypted_key_is_refused)
{
    struct files f = make_files();
    FILE *file = fopen(f.src.pem.key_file, "we");

    assert_int_equal(PEM_write_PrivateKey(file, own.key, EVP_aes_128_cbc(), (const unsigned char *)"secret",
                                          6, NULL, NULL),
                     1);
    fclose(file);
    expect(&f, Q_ERR_INVALID, f.src.pem.key_file, "is encrypted");
    remove_files(&f);
}

TEST(world_readable_key_loads_with_a_warning)
{
    struct files f = make_files();
    struct tls_credentials *creds;

    chmod(f.src.pem.key_file, 0644);
    assert_int_equal(tls_credentials_load(&f.src, TLS_ROLE_SERVER, &creds, &why), Q_OK);
    assert_non_null(strstr(tls_credentials_facts(creds)->warning, f.src.pem.key_file));
    assert_non_null(strstr(tls_credentials_facts(creds)->warning, "chmod"));
    tls_credentials_unref(creds);
    remove_files(&f);
}

TEST(files_that_are_not_pem_are_refused)
{
    struct files f = make_files();
    unsigned char *der = NULL;
    int size = i2d_X509(own.cert, &der);
    FILE *file;

    test_write_text(f.src.pem.key_file, "no key in here\n");
    expect(&f, Q_ERR_INVALID, f.src.pem.key_file, "no usable private key");
    test_write_text(f.src.pem.key_file, "");
    expect(&f, Q_ERR_INVALID, f.src.pem.key_file, "no usable private key");
    file = fopen(f.src.pem.cert_file, "we");
    assert_int_equal(fwrite(der, 1, (size_t)size, file), (size_t)size);
    fclose(file);
    OPENSSL_free(der);
    expect(&f, Q_ERR_INVALID, f.src.pem.cert_file, "inform DER");
    test_write_text(f.src.pem.cert_file, "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
    expect(&f, Q_ERR_INVALID, f.src.pem.cert_file, "damaged");
    test_write_text(f.src.pem.cert_file, "-----BEGIN CERTIFICATE-----\nMIIC");
    expect(&f, Q_ERR_INVALID, f.src.pem.cert_file, "damaged");
    remove_files(&f);
}

/* corosync-qnetd-certutil exports its CA like this: a description first, and PEM lines that end in CR LF. */
TEST(text_around_a_pem_block_is_ignored)
{
    struct files f = make_files();
    struct tls_credentials *creds;
    FILE *file = fopen(f.src.pem.ca_file, "we");
    BIO *bio = BIO_new(BIO_s_mem());
    char *data;
    long size;

    assert_int_equal(PEM_write_bio_X509(bio, ca.cert), 1);
    size = BIO_get_mem_data(bio, &data);
    fputs("Certificate:\n    Data:\n        Version: 3 (0x2)\n\n", file);
    for (long i = 0; i < size; i++) {
        if (data[i] == '\n')
            fputc('\r', file);
        fputc(data[i], file);
    }
    fclose(file);
    BIO_free(bio);
    assert_int_equal(tls_credentials_load(&f.src, TLS_ROLE_SERVER, &creds, &why), Q_OK);
    tls_credentials_unref(creds);
    remove_files(&f);
}

TEST(expired_certificate_is_loaded_only_if_allowed)
{
    struct test_cert_params params = {.common_name = "Qnetd Server",
                                      .key = own.key,
                                      .not_before_offset_s = -9 * DAY_S,
                                      .not_after_offset_s = -DAY_S - 60};
    struct test_cert expired = test_cert_make(&params, &ca);
    struct files f = make_files();
    struct tls_credentials *creds;

    test_write_certs(f.src.pem.cert_file, (const struct test_cert *[]){&expired, NULL});
    expect(&f, Q_ERR_EXPIRED, f.src.pem.cert_file, "(1 day ago)");
    f.src.allow_expired = true;
    assert_int_equal(tls_credentials_load(&f.src, TLS_ROLE_SERVER, &creds, &why), Q_ERR_EXPIRED);
    assert_non_null(creds);
    assert_non_null(strstr(why.text, "(1 day ago)"));
    tls_credentials_unref(creds);
    test_cert_free(&expired);
    remove_files(&f);
}

TEST(certificate_that_is_not_yet_valid_is_loaded_with_a_warning)
{
    struct test_cert_params params = {
        .common_name = "Qnetd Server", .key = own.key, .not_before_offset_s = 3 * DAY_S};
    struct test_cert early = test_cert_make(&params, &ca);
    char warning[EXPIRY_CLOCK_WARNING_SIZE];
    struct files f = make_files();
    struct tls_credentials *creds;

    test_write_certs(f.src.pem.cert_file, (const struct test_cert *[]){&early, NULL});
    assert_int_equal(tls_credentials_load(&f.src, TLS_ROLE_SERVER, &creds, &why), Q_OK);
    assert_false(tls_facts_clock_warning(tls_credentials_facts(creds), time(NULL) + 4 * DAY_S, warning));
    assert_true(tls_facts_clock_warning(tls_credentials_facts(creds), 3660, warning));
    assert_non_null(strstr(warning, "clock is behind: it shows 1970-01-01 01:01 UTC"));
    tls_credentials_unref(creds);
    test_cert_free(&early);
    remove_files(&f);
}

TEST(load_fails_only_if_all_cas_have_expired)
{
    struct test_cert_params params = {.common_name = "Old CA",
                                      .is_ca = true,
                                      .key = ca.key,
                                      .not_before_offset_s = -9 * DAY_S,
                                      .not_after_offset_s = -DAY_S};
    struct test_cert old = test_cert_make(&params, NULL);
    struct files f = make_files();
    struct tls_credentials *creds;

    test_write_certs(f.src.pem.ca_file, (const struct test_cert *[]){&old, NULL});
    expect(&f, Q_ERR_EXPIRED, "CN=Old CA", "expired");
    /* Loading succeeds as long as one of the CAs is still valid. */
    test_write_certs(f.src.pem.ca_file, (const struct test_cert *[]){&old, &ca, NULL});
    assert_int_equal(tls_credentials_load(&f.src, TLS_ROLE_SERVER, &creds, &why), Q_OK);
    assert_int_equal(tls_credentials_facts(creds)->ca_count, 2);
    tls_credentials_unref(creds);
    test_cert_free(&old);
    remove_files(&f);
}

/* The test acts like a daemon that reloads: it keeps its old credentials unless the load succeeds. */
TEST(failed_reload_leaves_the_old_credentials_usable)
{
    struct files f = make_files();
    struct tls_credentials *current, *fresh;

    assert_int_equal(tls_credentials_load(&f.src, TLS_ROLE_SERVER, &current, &why), Q_OK);
    test_write_text(f.src.pem.cert_file, "oops");
    assert_int_equal(tls_credentials_load(&f.src, TLS_ROLE_SERVER, &fresh, &why), Q_ERR_INVALID);
    assert_null(fresh);
    assert_string_equal(tls_credentials_facts(current)->own.subject, "CN=Qnetd Server");
    tls_credentials_unref(current);
    remove_files(&f);
}

TEST(failing_load_accepts_null_for_the_error_message)
{
    struct files f = make_files();
    struct tls_credentials *creds;

    unlink(f.src.pem.cert_file);
    assert_int_equal(tls_credentials_load(&f.src, TLS_ROLE_SERVER, &creds, NULL), Q_ERR_NOT_FOUND);
    remove_files(&f);
}

/* Appends a certificate to a file, with `before` and `after` around each of its lines. */
static void append_lines(const char *path, X509 *cert, const char *before, const char *after)
{
    FILE *file = fopen(path, "ae");
    BIO *bio = BIO_new(BIO_s_mem());
    char line[80];

    assert_int_equal(PEM_write_bio_X509(bio, cert), 1);
    while (BIO_gets(bio, line, sizeof(line)) > 0)
        fprintf(file, "%s%.*s%s", before, (int)strcspn(line, "\n"), line, after);
    fclose(file);
    BIO_free(bio);
}

static void expect_loaded(const struct files *f, size_t ca_count, const char *warning)
{
    struct tls_credentials *creds;
    const struct tls_facts *facts;

    if (tls_credentials_load(&f->src, TLS_ROLE_SERVER, &creds, &why) != Q_OK)
        fail_msg("%s", why.text);
    facts = tls_credentials_facts(creds);
    assert_int_equal(facts->ca_count, ca_count);
    if (warning == NULL)
        assert_null(facts->warning);
    else
        assert_non_null(strstr(facts->warning, warning));
    assert_int_equal(ERR_peek_error(), 0);
    tls_credentials_unref(creds);
}

TEST(second_ca_of_a_bundle_is_trusted_or_named)
{
    static const struct {
        const char *before, *after;
        size_t ca_count;
        const char *warning;
    } forms[] = {
        {"    ", "\n", 2, NULL},
        {"\t", " \r\n", 2, NULL},
        {"\302\240", "\302\240\n", 2, NULL},
        {"", "\n\n", 2, NULL},
        {"", "\r", 2, NULL},
        {"# ", "\n", 1, NULL},
        {"> ", "\n", 1, "of the CA file"},
        {"", " ", 1, "is skipped"},
    };
    struct test_cert second = test_cert_ca("Second CA");

    for (size_t i = 0; i < ARRAY_COUNT(forms); i++) {
        struct files f = make_files();

        append_lines(f.src.pem.ca_file, second.cert, forms[i].before, forms[i].after);
        expect_loaded(&f, forms[i].ca_count, forms[i].warning);
        remove_files(&f);
    }
    test_cert_free(&second);
}

TEST(bundle_of_files_without_a_last_newline_is_read)
{
    struct test_cert second = test_cert_ca("Second CA");
    struct files f = make_files();
    struct stat st;

    assert_int_equal(stat(f.src.pem.ca_file, &st), 0);
    assert_int_equal(truncate(f.src.pem.ca_file, st.st_size - 1), 0);
    append_lines(f.src.pem.ca_file, second.cert, "", "\n");
    expect_loaded(&f, 2, NULL);
    remove_files(&f);
    test_cert_free(&second);
}

TEST(damaged_indented_block_gives_only_a_warning)
{
    struct files f = make_files();
    FILE *file = fopen(f.src.pem.ca_file, "ae");

    fputs("  -----BEGIN CERTIFICATE-----\n  AAAA\n  -----END CERTIFICATE-----\n", file);
    fclose(file);
    expect_loaded(&f, 1, "damaged (certificate 2");
    remove_files(&f);
}
