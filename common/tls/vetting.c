/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/vetting.h"

#include <stdbool.h>
#include <stdint.h>

#include <openssl/err.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>

#define CERTS_MAX 10 /* the longest chain that verify.c accepts */

/*
 * The limit on a peer's certificates, in bytes. A leaf and two intermediates with 4096-bit keys take 5 KiB.
 */
#define CERT_LIST_SIZE_MAX 16384

/*
 * The limit on name attributes and extensions in a peer's whole chain. An ordinary certificate has about 20.
 */
#define CERT_PARTS_MAX 200

/*
 * The limits on a ClientHello without its key shares, and on the key shares, in bytes. Real clients send up
 * to 700 bytes, plus up to 1,700 for each post-quantum key share.
 */
#define HELLO_SIZE_MAX 1536
#define KEY_SHARES_SIZE_MAX 6144

/*
 * This option is new in OpenSSL 3.2. Define it for older headers, since the library at run time may be newer.
 */
#ifndef SSL_OP_NO_RX_CERTIFICATE_COMPRESSION
#define SSL_OP_NO_RX_CERTIFICATE_COMPRESSION SSL_OP_BIT(33)
#endif

/* The functions below return why the peer is refused, or NULL. */
static const char malformed[] = "its certificates cannot be decoded";

/* ---- one certificate ---- */

/*
 * Returns a library context without algorithms, in which keys are left undecoded. Returns NULL if memory runs
 * out.
 */
static OSSL_LIB_CTX *without_algorithms(void)
{
    static OSSL_LIB_CTX *context; /* the context and the provider are never freed */
    static OSSL_PROVIDER *provider;

    if (context == NULL)
        context = OSSL_LIB_CTX_new();
    if (context != NULL && provider == NULL)
        provider = OSSL_PROVIDER_load(context, "null");
    return provider != NULL ? context : NULL;
}

static bool has_own_group(const X509 *cert)
{
    const ASN1_OBJECT *kind;
    X509_ALGOR *algorithm;
    int parameters;

    (void)X509_PUBKEY_get0_param(NULL, NULL, NULL, &algorithm, X509_get_X509_PUBKEY(cert));
    X509_ALGOR_get0(&kind, &parameters, NULL, algorithm);
    return parameters == V_ASN1_SEQUENCE && OBJ_obj2nid(kind) != NID_rsassaPss;
}

static bool has_relative_distribution_point(const X509 *cert)
{
    CRL_DIST_POINTS *points = X509_get_ext_d2i(cert, NID_crl_distribution_points, NULL, NULL);
    bool found = false;

    for (int i = 0; i < sk_DIST_POINT_num(points) && !found; i++) {
        const DIST_POINT_NAME *name = sk_DIST_POINT_value(points, i)->distpoint;

        found = name != NULL && name->type != 0;
    }
    CRL_DIST_POINTS_free(points);
    return found;
}

static int count_parts(const X509 *cert)
{
    return X509_NAME_entry_count(X509_get_subject_name(cert)) +
           X509_NAME_entry_count(X509_get_issuer_name(cert)) + X509_get_ext_count(cert);
}

const char *tls_vetting_certificate(const X509 *cert, int *parts)
{
    if (has_own_group(cert))
        return "a certificate's key has explicit parameters; use RSA or a named curve";
    if (has_relative_distribution_point(cert))
        return "a certificate's CRL distribution point has a relative name; use a full one";
    *parts += count_parts(cert);
    return *parts > CERT_PARTS_MAX ? "there are too many name attributes and extensions" : NULL;
}

static const char *vet_certificate(const uint8_t *bytes, size_t size, int *parts)
{
    OSSL_LIB_CTX *context = without_algorithms();
    X509 *cert = context == NULL ? NULL : X509_new_ex(context, NULL);
    const char *problem;

    if (cert == NULL)
        return "out of memory";
    problem = d2i_X509(&cert, &bytes, (long)size) == NULL ? malformed : tls_vetting_certificate(cert, parts);
    X509_free(cert);
    return problem;
}

/* ---- the message Certificate (RFC 5246 7.4.2, RFC 8446 4.4.2) ---- */

struct tls_span {
    const uint8_t *bytes;
    size_t size;
};

/*
 * Takes a TLS vector from the front of `rest`. A vector is a length of `width` bytes, followed by the data.
 */
static bool take_vector(struct tls_span *rest, size_t width, struct tls_span *vector)
{
    size_t size = 0;

    if (rest->size < width)
        return false;
    for (size_t i = 0; i < width; i++)
        size = size << 8 | rest->bytes[i];
    if (size > rest->size - width)
        return false;
    *vector = (struct tls_span){rest->bytes + width, size};
    *rest = (struct tls_span){vector->bytes + size, rest->size - width - size};
    return true;
}

static const char *vet_message(struct tls_span body, bool is_tls13)
{
    struct tls_span list, cert, ignored;
    const char *problem = NULL;
    int parts = 0;

    if ((is_tls13 && !take_vector(&body, 1, &ignored)) || !take_vector(&body, 3, &list))
        return malformed;
    for (unsigned count = 0; list.size > 0 && problem == NULL; count++) {
        if (count == CERTS_MAX)
            return "it sent too many certificates";
        if (!take_vector(&list, 3, &cert) || (is_tls13 && !take_vector(&list, 2, &ignored)))
            return malformed;
        problem = vet_certificate(cert.bytes, cert.size, &parts);
    }
    return problem;
}

/* ---- the message ClientHello (RFC 8446 4.2.8) ---- */

/* Checks a ClientHello of `size` bytes. `shares` is its key_share extension, whose syntax OpenSSL checks. */
static const char *vet_hello(size_t size, struct tls_span shares)
{
    struct tls_span list, ignored;
    bool has_more;

    if (shares.size > KEY_SHARES_SIZE_MAX || size > HELLO_SIZE_MAX + shares.size)
        return "its ClientHello is too long";
    has_more = take_vector(&shares, 2, &list);
    while (has_more && list.size >= 2) {
        if (list.bytes[0] == 1) /* 256 to 511 are the finite-field groups (RFC 7919) */
            return "it offers a finite-field key exchange; use an elliptic curve";
        list = (struct tls_span){list.bytes + 2, list.size - 2};
        has_more = take_vector(&list, 2, &ignored);
    }
    return NULL;
}

/* ---- the handshake ---- */

/* State for the callbacks, valid only during one call of tls_vetting_handshake(). */
static size_t message_size; /* the size of the latest handshake message */
static const char *refusal;
static OSSL_LIB_CTX *usual_context;

/*
 * Vets the peer's certificate message. This is OpenSSL's only callback between receiving a message and
 * decoding it, and it cannot fail. To refuse a peer, it switches to a library context without algorithms.
 * OpenSSL then leaves the keys undecoded, and asks the verify callback next.
 */
static void on_message(int is_sent, int version, int type, const void *bytes, size_t size, SSL *ssl,
                       void *unused)
{
    const uint8_t *message = bytes;

    (void)ssl;
    (void)unused;
    message_size = size;
    if (is_sent || type != SSL3_RT_HANDSHAKE || size < SSL3_HM_HEADER_LENGTH ||
        message[0] != SSL3_MT_CERTIFICATE || refusal != NULL)
        return;
    (void)ERR_set_mark();
    refusal = vet_message((struct tls_span){message + SSL3_HM_HEADER_LENGTH, size - SSL3_HM_HEADER_LENGTH},
                          version == TLS1_3_VERSION);
    (void)ERR_pop_to_mark();
    if (refusal != NULL)
        usual_context = OSSL_LIB_CTX_set0_default(without_algorithms());
}

/* Vets the ClientHello. Called right after on_message, and before OpenSSL parses the extensions. */
static int on_client_hello(SSL *ssl, int *alert, void *unused)
{
    struct tls_span shares = {0};

    (void)unused;
    (void)SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_key_share, &shares.bytes, &shares.size);
    refusal = vet_hello(message_size, shares);
    if (refusal == NULL)
        return SSL_CLIENT_HELLO_SUCCESS;
    *alert = SSL_AD_HANDSHAKE_FAILURE;
    return SSL_CLIENT_HELLO_ERROR;
}

void tls_vetting_install(SSL_CTX *ctx)
{
    SSL_CTX_set_client_hello_cb(ctx, on_client_hello, NULL);
    SSL_CTX_set_options(ctx, SSL_OP_NO_RX_CERTIFICATE_COMPRESSION);
    SSL_CTX_set_max_cert_list(ctx, CERT_LIST_SIZE_MAX);
}

int tls_vetting_handshake(SSL *ssl, const char **why)
{
    int result;

    SSL_set_msg_callback(ssl, on_message);
    result = SSL_do_handshake(ssl);
    SSL_set_msg_callback(ssl, NULL);
    if (usual_context != NULL)
        (void)OSSL_LIB_CTX_set0_default(usual_context);
    usual_context = NULL;
    *why = refusal;
    refusal = NULL;
    return result;
}

bool tls_vetting_refuses(X509_STORE_CTX *store)
{
    if (refusal != NULL)
        X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
    return refusal != NULL;
}
