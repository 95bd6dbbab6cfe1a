/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes certificates for tests and benchmarks with OpenSSL: CAs and leaves with chosen names, keys and
 * validity, which can be written as PEM files. Any failure here aborts the program.
 */
#ifndef QUORATE_TESTS_UNIT_SUPPORT_CERTS_H
#define QUORATE_TESTS_UNIT_SUPPORT_CERTS_H

#include <stdbool.h>
#include <stddef.h>

#include <openssl/evp.h>
#include <openssl/x509.h>

#include "common/tls/credentials.h"

enum test_key_kind { TEST_KEY_RSA_2048, TEST_KEY_EC_P256 };

/* A certificate and its key. test_cert_free() frees both. */
struct test_cert {
    X509 *cert;
    EVP_PKEY *key;
};

/* Describes a certificate. Fields that are zero give an RSA key, and ten years of validity from yesterday. */
struct test_cert_params {
    const char *common_name;   /* NULL omits the common name */
    size_t common_name_length; /* 0 means strlen(common_name) */
    /*
     * The subject's alternative names, such as "DNS:a", "URI:b" or "IP:127.0.0.1". The list ends with NULL.
     */
    const char *const *alternatives;
    enum test_key_kind key_kind;
    EVP_PKEY *key;            /* use this key instead of making one */
    long not_before_offset_s; /* relative to now; 0 means yesterday */
    long not_after_offset_s;  /* relative to now; 0 means in ten years */
    bool is_ca;
    int path_length; /* the pathlen constraint of a CA; upstream uses 0 */
    /* This extension is added if it has a value, which is in the syntax of x509v3_config(5). */
    struct {
        int nid;
        const char *value;
    } extension;
};

/* Makes a certificate that `issuer` signs. It is self-signed if `issuer` is NULL. */
struct test_cert test_cert_make(const struct test_cert_params *params, const struct test_cert *issuer);

/* Makes a self-signed CA with the default key and validity. */
struct test_cert test_cert_ca(const char *common_name);

/* Makes a leaf certificate with the default key and validity. */
struct test_cert test_cert_leaf(const char *common_name, const struct test_cert *issuer);

void test_cert_free(struct test_cert *cert);

/*
 * Makes a fresh directory, which test_dir_remove removes with everything in it. It is not below $TMPDIR,
 * because some tests become another user, who may be unable to enter that.
 */
char *test_dir_make(void);
void test_dir_remove(char *dir);

/* Returns "dir/name", which the caller frees. */
char *test_path(const char *dir, const char *name);

void test_write_text(const char *path, const char *text);

/* Writes a NULL-terminated list of certificates to one PEM file. */
void test_write_certs(const char *path, const struct test_cert *const *certs);

/* Writes a private key to a PEM file with mode 0600. */
void test_write_key(const char *path, EVP_PKEY *key);

/* Writes NAME.crt, NAME.key and NAME-ca.crt to `dir`, and returns their paths for test_pem_source_free(). */
struct tls_source_pem test_pem_source(const char *dir, const char *name, const struct test_cert *own,
                                      const struct test_cert *ca);
void test_pem_source_free(struct tls_source_pem *src);

/* Loads credentials from these certificates, through temporary PEM files. Other settings come from `like`. */
struct tls_credentials *test_credentials(const struct tls_credentials_source *like, enum tls_role role,
                                         const struct test_cert *own, const struct test_cert *ca);

/*
 * Runs a program with the file `input` as its standard input, and discards its output. Returns whether it
 * exited with status 0.
 */
bool test_run(const char *const *argv, const char *input);

#endif
