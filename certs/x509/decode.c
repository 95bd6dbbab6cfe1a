/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/x509/decode.h"

#include <stdbool.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include "certs/x509/fips.h"
#include "certs/x509/key.h"
#include "common/base/text.h"
#include "common/tls/pem_text.h"
#include "common/tls/vetting.h"

/* A password callback that always fails, so that OpenSSL never prompts on the terminal. */
static int no_password(char *buf, int size, int writing, void *context)
{
    (void)buf;
    (void)size;
    (void)writing;
    (void)context;
    return -1;
}

/* Decodes one DER object of this type. Returns NULL if that fails, or if any bytes are left over. */
static void *der_object(const ASN1_ITEM *type, const void *bytes, size_t size)
{
    const unsigned char *at = bytes;
    ASN1_VALUE *object = ASN1_item_d2i(NULL, &at, (long)size, type);

    ERR_clear_error();
    if (at == (const unsigned char *)bytes + size)
        return object;
    ASN1_item_free(object, type);
    return NULL;
}

static PKCS12 *der_pkcs12(const void *bytes, size_t size)
{
    const unsigned char *at = bytes;
    PKCS12 *p12 = d2i_PKCS12(NULL, &at, (long)size);

    ERR_clear_error();
    return p12;
}

static bool contains(const void *bytes, size_t size, const char *text)
{
    return memmem(bytes, size, text, strlen(text)) != NULL;
}

/* Describes what a file really contains, for the error message when the user has named the wrong file. */
static const char *what_it_is(const void *bytes, size_t size)
{
    X509 *cert = der_object(ASN1_ITEM_rptr(X509), bytes, size);
    X509_REQ *request = der_object(ASN1_ITEM_rptr(X509_REQ), bytes, size);
    PKCS12 *p12 = der_pkcs12(bytes, size);
    const char *what = "neither PEM nor DER (PEM must be saved as ASCII or UTF-8)";

    if (size == 0)
        what = "empty";
    else if (cert != NULL || contains(bytes, size, "-----BEGIN CERTIFICATE-----"))
        what = "a certificate";
    else if (request != NULL || contains(bytes, size, "CERTIFICATE REQUEST-----"))
        what = "a certificate request";
    else if (p12 != NULL)
        what = "a PKCS #12 file (key and certificate)";
    else if (contains(bytes, size, "PRIVATE KEY-----"))
        what = "a private key";
    X509_free(cert);
    X509_REQ_free(request);
    PKCS12_free(p12);
    return what;
}

static enum q_err wrong(const char *name, const char *wanted, const void *bytes, size_t size,
                        struct q_failure *why)
{
    const char *what = what_it_is(bytes, size);

    /* If the file seems to be what is wanted, only its form can be at fault. */
    if (text_starts_with(what, "a ") && strcmp(what + strlen("a "), wanted) == 0)
        return q_fail(
            why, Q_ERR_INVALID,
            "The %s in %s cannot be read: it is damaged, or has other text in its lines. " PEM_TEXT_ADVICE,
            wanted, name);
    return q_fail(why, Q_ERR_INVALID, "%s does not contain a %s: it is %s.", name, wanted, what);
}

/* --- Certificates ---------------------------------------------------------------------------------- */

/*
 * Applies the daemons' checks (common/tls/vetting.h) to certificates from a file, because the daemons will
 * later load whatever the tools accept. `first` and `others` may each be NULL.
 */
static enum q_err vet(const char *name, const X509 *first, STACK_OF(X509) * others, struct q_failure *why)
{
    const char *problem = first == NULL ? NULL : tls_vetting_certificate(first, &(int){0});

    for (int i = 0; i < sk_X509_num(others) && problem == NULL; i++)
        problem = tls_vetting_certificate(sk_X509_value(others, i), &(int){0});
    ERR_clear_error();
    return problem == NULL ? Q_OK : q_fail(why, Q_ERR_INVALID, "%s is refused: %s.", name, problem);
}

static enum q_err push(STACK_OF(X509) * list, X509 *cert, struct q_failure *why)
{
    if (sk_X509_push(list, cert) > 0)
        return Q_OK;
    X509_free(cert);
    return certs_fail_memory(why);
}

static enum q_err pem_certificates(const char *name, BIO *bio, STACK_OF(X509) * list, struct q_failure *why)
{
    enum q_err err = Q_OK;
    unsigned long code;
    X509 *cert;

    while (err == Q_OK && (cert = PEM_read_bio_X509(bio, NULL, no_password, NULL)) != NULL) {
        if (sk_X509_num(list) < CERTS_PER_FILE_MAX) {
            err = push(list, cert, why);
            continue;
        }
        X509_free(cert);
        err = q_fail(why, Q_ERR_INVALID, "%s holds more than %d certificates.", name, CERTS_PER_FILE_MAX);
    }
    if (err != Q_OK)
        return err;
    code = ERR_peek_last_error();
    ERR_clear_error();
    if (ERR_GET_LIB(code) == ERR_LIB_PEM && ERR_GET_REASON(code) == PEM_R_NO_START_LINE)
        return Q_OK;
    return q_fail(why, Q_ERR_INVALID, "Certificate %d in %s is damaged: replace it with a valid copy.",
                  sk_X509_num(list) + 1, name);
}

enum q_err certs_decode_certificates(const char *name, const void *bytes, size_t size, STACK_OF(X509) * *out,
                                     struct q_failure *why)
{
    STACK_OF(X509) *list = sk_X509_new_null();
    X509 *single = der_object(ASN1_ITEM_rptr(X509), bytes, size);
    BIO *bio = pem_text_open(bytes, size);
    enum q_err err;

    *out = NULL;
    if (list == NULL || bio == NULL) {
        X509_free(single);
        err = certs_fail_memory(why);
    } else if (single != NULL) {
        err = push(list, single, why);
    } else {
        err = pem_certificates(name, bio, list, why);
    }
    BIO_free(bio);
    if (err == Q_OK && sk_X509_num(list) == 0)
        err = wrong(name, "certificate", bytes, size, why);
    if (err == Q_OK)
        err = vet(name, NULL, list, why);
    if (err != Q_OK) {
        sk_X509_pop_free(list, X509_free);
        return err;
    }
    *out = list;
    return Q_OK;
}

enum q_err certs_check_nothing_skipped(const char *name, const void *bytes, size_t size,
                                       struct q_failure *why)
{
    X509 *single = der_object(ASN1_ITEM_rptr(X509), bytes, size);
    size_t line = single == NULL ? pem_text_stray_line(bytes, size) : 0;

    X509_free(single);
    if (line == 0)
        return Q_OK;
    return q_fail(why, Q_ERR_INVALID, "The certificate at line %zu of %s cannot be read. " PEM_TEXT_ADVICE,
                  line, name);
}

#define PEM_LINE_LENGTH 64

ASN1_INTEGER *certs_peek_serial(const char *base64)
{
    /* Two sequences begin, each with a length of two bytes. Then comes "version 3", and then the number. */
    static const unsigned char version_3[] = {0xa0, 3, V_ASN1_INTEGER, 1, 2};
    const size_t version_at = 8;
    unsigned char der[PEM_LINE_LENGTH / 4 * 3];
    const unsigned char *at = der + version_at + sizeof(version_3);
    ASN1_INTEGER *serial;

    if (strnlen(base64, PEM_LINE_LENGTH) < PEM_LINE_LENGTH ||
        EVP_DecodeBlock(der, (const unsigned char *)base64, PEM_LINE_LENGTH) != (int)sizeof(der) ||
        memcmp(der + version_at, version_3, sizeof(version_3)) != 0)
        return NULL;
    serial = d2i_ASN1_INTEGER(NULL, &at, der + sizeof(der) - at);
    if (serial == NULL)
        ERR_clear_error();
    return serial;
}

/* --- Requests and keys ----------------------------------------------------------------------------- */

enum q_err certs_decode_request(const char *name, const void *bytes, size_t size, X509_REQ **out,
                                struct q_failure *why)
{
    BIO *bio;

    *out = der_object(ASN1_ITEM_rptr(X509_REQ), bytes, size);
    if (*out != NULL)
        return Q_OK;
    bio = pem_text_open(bytes, size);
    if (bio == NULL)
        return certs_fail_memory(why);
    *out = PEM_read_bio_X509_REQ(bio, NULL, no_password, NULL);
    BIO_free(bio);
    ERR_clear_error();
    return *out != NULL ? Q_OK : wrong(name, "certificate request", bytes, size, why);
}

enum q_err certs_decode_key(const char *name, const void *bytes, size_t size, EVP_PKEY **out,
                            struct q_failure *why)
{
    BIO *bio = pem_text_open(bytes, size);

    *out = NULL;
    if (bio == NULL)
        return certs_fail_memory(why);
    *out = PEM_read_bio_PrivateKey(bio, NULL, no_password, NULL);
    BIO_free(bio);
    ERR_clear_error();
    if (*out != NULL)
        return Q_OK;
    if (contains(bytes, size, "ENCRYPTED"))
        return q_fail(why, Q_ERR_INVALID,
                      "The private key in %s is encrypted: a daemon cannot ask for its passphrase. Store it "
                      "unencrypted (openssl pkey -in FILE -out FILE.new); its file mode protects it.",
                      name);
    return wrong(name, "private key", bytes, size, why);
}

/* --- PKCS #12 -------------------------------------------------------------------------------------- */

/* Moves the certificates from `others` into `out`: self-signed ones as CAs, the rest as intermediates. */
static enum q_err sort_others(STACK_OF(X509) * others, struct certs_identity *out, struct q_failure *why)
{
    enum q_err err = Q_OK;
    X509 *cert;

    out->ca_certs = sk_X509_new_null();
    out->intermediates = sk_X509_new_null();
    if (out->ca_certs == NULL || out->intermediates == NULL)
        return certs_fail_memory(why);
    while (err == Q_OK && (cert = sk_X509_shift(others)) != NULL) {
        bool root = X509_self_signed(cert, 0) == 1;

        ERR_clear_error();
        err = push(root ? out->ca_certs : out->intermediates, cert, why);
    }
    return err;
}

#define KEY_BITS_MAX 8192

/* Returns whether the private half of the key matches its public half, and is not oversized. */
static bool is_consistent(EVP_PKEY *key)
{
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(key, NULL);
    bool good = context != NULL && i2d_PrivateKey(key, NULL) < KEY_BITS_MAX * 5 / 8 &&
                EVP_PKEY_pairwise_check(context) == 1;

    EVP_PKEY_CTX_free(context);
    ERR_clear_error();
    return good;
}

static bool open_pkcs12(PKCS12 *p12, struct certs_identity *out, STACK_OF(X509) * *others)
{
    bool was_fips = fips_suspend();
    bool good = PKCS12_parse(p12, "", &out->key, &out->cert, others) == 1;

    fips_resume(was_fips);
    return good;
}

enum q_err certs_decode_pkcs12(const char *name, const void *bytes, size_t size, struct certs_identity *out,
                               struct q_failure *why)
{
    PKCS12 *p12 = der_pkcs12(bytes, size);
    STACK_OF(X509) *others = NULL;
    enum q_err err;

    *out = (struct certs_identity){0};
    if (p12 == NULL)
        return wrong(name, "PKCS #12 (key and certificate)", bytes, size, why);
    if (!open_pkcs12(p12, out, &others)) {
        ERR_clear_error();
        err = q_fail(
            why, Q_ERR_INVALID,
            "%s cannot be opened with an empty password: it is damaged, or was made with a password. Create "
            "it again with corosync-qdevice-net-certutil -M.",
            name);
    } else if (out->key == NULL || out->cert == NULL) {
        err = q_fail(why, Q_ERR_INVALID,
                     "%s does not contain a %s. Create it again with corosync-qdevice-net-certutil -M.", name,
                     out->key == NULL ? "private key" : "certificate that belongs to its key");
    } else if (sk_X509_num(others) >= CERTS_PER_FILE_MAX) {
        err = q_fail(why, Q_ERR_INVALID, "%s holds more than %d certificates.", name, CERTS_PER_FILE_MAX);
    } else if ((EVP_PKEY_get_bits(out->key) > KEY_BITS_MAX && certs_key_kind(out->key).type != KEY_MLDSA) ||
               !is_consistent(out->key)) {
        err = q_fail(why, Q_ERR_INVALID,
                     "The private key in %s is damaged or too long. Create the file again with "
                     "corosync-qdevice-net-certutil -M.",
                     name);
    } else {
        err = vet(name, out->cert, others, why);
        if (err == Q_OK)
            err = sort_others(others, out, why);
    }
    sk_X509_pop_free(others, X509_free);
    PKCS12_free(p12);
    if (err != Q_OK)
        certs_identity_fini(out);
    return err;
}
