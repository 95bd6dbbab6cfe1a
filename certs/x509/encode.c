/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/x509/encode.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>

#include "certs/logic/name.h"
#include "certs/x509/fips.h"

/* Few rounds of key derivation suffice: the password is empty, and the file's mode protects the key. */
#define PKCS12_ROUNDS 2048

/* Appends the contents of `bio` to `out`, and frees `bio`. `good` says whether writing to it succeeded. */
static enum q_err finish(BIO *bio, bool good, struct q_buf *out, struct q_failure *why)
{
    char *bytes = NULL;
    long size = 0;

    if (bio == NULL)
        return certs_fail_memory(why);
    if (good)
        size = BIO_get_mem_data(bio, &bytes);
    if (size > 0)
        q_buf_append(out, bytes, (size_t)size);
    if (bytes != NULL)
        OPENSSL_cleanse(bytes, (size_t)size);
    BIO_free(bio);
    if (!good)
        return certs_fail_openssl(why, "Cannot encode a certificate or key");
    return out->failed ? certs_fail_memory(why) : Q_OK;
}

enum q_err certs_encode_der(const X509 *cert, struct q_buf *out, struct q_failure *why)
{
    BIO *bio = BIO_new(BIO_s_mem());

    return finish(bio, bio != NULL && i2d_X509_bio(bio, (X509 *)(uintptr_t)cert) == 1, out, why);
}

enum q_err certs_encode_pem(const X509 *cert, struct q_buf *out, struct q_failure *why)
{
    BIO *bio = BIO_new(BIO_s_mem());

    return finish(bio, bio != NULL && PEM_write_bio_X509(bio, cert) == 1, out, why);
}

enum q_err certs_encode_pem_list(const STACK_OF(X509) * list, struct q_buf *out, struct q_failure *why)
{
    enum q_err err = Q_OK;

    for (int i = 0; err == Q_OK && i < sk_X509_num(list); i++)
        err = certs_encode_pem(sk_X509_value(list, i), out, why);
    return err;
}

enum q_err certs_encode_pem_key(const EVP_PKEY *key, struct q_buf *out, struct q_failure *why)
{
    BIO *bio = BIO_new(BIO_s_secmem());

    return finish(bio, bio != NULL && PEM_write_bio_PKCS8PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL) == 1,
                  out, why);
}

enum q_err certs_encode_request(const X509_REQ *request, bool pem, struct q_buf *out, struct q_failure *why)
{
    BIO *bio = BIO_new(BIO_s_mem());
    bool good = bio != NULL && (pem ? PEM_write_bio_X509_REQ(bio, (X509_REQ *)(uintptr_t)request)
                                    : i2d_X509_REQ_bio(bio, (X509_REQ *)(uintptr_t)request)) == 1;

    return finish(bio, good, out, why);
}

enum q_err certs_encode_exported(const X509 *cert, struct q_buf *out, struct q_failure *why)
{
    BIO *bio = BIO_new(BIO_s_mem());
    bool good = bio != NULL && X509_print(bio, (X509 *)(uintptr_t)cert) == 1 && BIO_puts(bio, "\n") == 1;
    enum q_err err = finish(bio, good, out, why);
    struct q_buf pem = {0};

    if (err == Q_OK)
        err = certs_encode_pem(cert, &pem, why);
    for (size_t i = 0; err == Q_OK && i < pem.size; i++) {
        char byte = (char)q_buf_bytes(&pem)[i];

        if (byte == '\n')
            q_buf_append_u8(out, '\r');
        q_buf_append(out, &byte, 1);
    }
    q_buf_fini(&pem);
    if (err == Q_OK && out->failed)
        err = certs_fail_memory(why);
    return err;
}

/* Copies the CAs and intermediates for a PKCS #12 file, and labels the first CA. NULL if out of memory. */
static STACK_OF(X509) * other_certificates(const struct certs_identity *identity)
{
    STACK_OF(X509) *all = sk_X509_new_null();
    const STACK_OF(X509) * lists[] = {identity->ca_certs, identity->intermediates};

    for (size_t l = 0; all != NULL && l < 2; l++) {
        for (int i = 0; i < sk_X509_num(lists[l]); i++) {
            X509 *copy = X509_dup(sk_X509_value(lists[l], i));

            if (copy != NULL && l == 0 && i == 0)
                X509_alias_set1(copy, (const unsigned char *)CERTS_NICK_CA, -1);
            if (copy == NULL || sk_X509_push(all, copy) <= 0) {
                X509_free(copy);
                sk_X509_pop_free(all, X509_free);
                return NULL;
            }
        }
    }
    return all;
}

enum q_err certs_encode_pkcs12(const struct certs_identity *identity, struct q_buf *out,
                               struct q_failure *why)
{
    STACK_OF(X509) *others = other_certificates(identity);
    BIO *bio = BIO_new(BIO_s_secmem());
    bool was_fips = fips_suspend();
    PKCS12 *p12 = NULL;
    enum q_err err;

    if (others != NULL)
        p12 = PKCS12_create("", CERTS_NICK_CLUSTER, identity->key, identity->cert, others, NID_aes_256_cbc,
                            NID_aes_128_cbc, PKCS12_ROUNDS, PKCS12_ROUNDS, 0);
    fips_resume(was_fips);
    err = finish(bio, p12 != NULL && bio != NULL && i2d_PKCS12_bio(bio, p12) == 1, out, why);
    PKCS12_free(p12);
    sk_X509_pop_free(others, X509_free);
    return err;
}

void certs_buf_clean(struct q_buf *buf)
{
    if (buf->data != NULL)
        OPENSSL_cleanse(buf->data, buf->capacity);
    q_buf_fini(buf);
}
