/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Creates keys, requests and certificates with OpenSSL. A certificate gets the extensions from
 * certs/logic/profile.h and the common name that the caller gives. Only the public key is taken from a
 * request. The caller frees the returned objects. No I/O.
 */
#ifndef QUORATE_CERTS_ISSUE_H
#define QUORATE_CERTS_ISSUE_H

#include <stdint.h>

#include <openssl/evp.h>
#include <openssl/x509.h>

#include "certs/failure.h"
#include "certs/logic/profile.h"
#include "common/base/cluster_identity.h"

/* The contents of a new certificate. */
struct certs_order {
    enum certs_kind kind;
    const char *common_name; /* CERTS_SERVER_NAME, the cluster, ...; checked by the caller */
    /* clients: the node, as an alternative name; NULL: one certificate for the whole cluster */
    const char *node_name;
    /* CAs: the subject has the serial number too, which tells it from others of that name */
    bool numbered;
    struct cluster_identity cluster; /* clients: which cluster of that name; may be none */
    /* servers: more names, "DNS:arbiter.example" or "IP:10.0.0.1"; NULL, or ended by NULL */
    const char *const *alternatives;
    /* the certificate that this one renews, or NULL; a server gets its alternative names instead */
    const X509 *former;
    EVP_PKEY *public_key; /* borrowed; certs_key_check must have accepted it */
    uint64_t serial;      /* 1 to CERTS_SERIAL_MAX */
    int64_t now;          /* seconds since 1970 */
    int64_t lifetime_s;   /* 0: the default */
};

/* Both fields are borrowed. NULL certificate: self-signed with this key. */
struct certs_signer {
    X509 *cert;
    EVP_PKEY *key;
};

/*
 * Generates a new private key. The arbiter signs in every handshake, so its key is on the curve P-256, which
 * signs thirty times as fast as RSA. It only verifies what the others sign, and there RSA is faster: they get
 * 2048 bits, which takes 0.1 s.
 */
enum q_err certs_key_new(enum certs_kind kind, EVP_PKEY **out, struct q_failure *why);

/*
 * Checks that a public key is RSA of 2048 to 8192 bits, or P-256, P-384 or P-521. Q_ERR_INVALID: it is too
 * weak, or of a kind that NSS or TLS 1.2 cannot use.
 */
enum q_err certs_key_check(EVP_PKEY *key, struct q_failure *why);

/* Makes a PKCS #10 request with CN=common_name ("": none) and OU=node_name (NULL: none), signed by key. */
enum q_err certs_request_new(EVP_PKEY *key, const char *common_name, const char *node_name, X509_REQ **out,
                             struct q_failure *why);

/*
 * Extracts the public key of a request, if its signature shows that the requester has the private one, and
 * certs_key_check accepts it. Nothing else of the request is looked at. Q_ERR_INVALID: the request is
 * refused.
 */
enum q_err certs_request_key(X509_REQ *request, EVP_PKEY **out, struct q_failure *why);

/*
 * Makes and signs the ordered certificate. Q_ERR_EXPIRED: the signer's own has ended. Q_ERR_INVALID: a
 * malformed alternative name.
 */
enum q_err certs_issue(const struct certs_order *order, const struct certs_signer *signer, X509 **out,
                       struct q_failure *why);

#endif
