/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Creates requests and certificates with OpenSSL. A certificate gets the extensions from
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
#include "certs/x509/key.h"
#include "common/base/cluster_identity.h"

/* The contents of a new certificate. */
struct certs_order {
    enum certs_kind kind;
    /* The name of the arbiter, the CA or the cluster. The caller must have validated it. */
    const char *common_name;
    /*
     * For a client: the node's name, stored as an alternative name. NULL if all nodes share the certificate.
     */
    const char *node_name;
    /* For a CA: put the serial number into the subject, to distinguish the CA from its predecessors. */
    bool numbered;
    /* For a client: the identity that distinguishes clusters with the same name. May be unset. */
    struct cluster_identity cluster;
    /* For a server: a NULL-terminated list of names like "DNS:arbiter.example" or "IP:10.0.0.1", or NULL. */
    const char *const *alternatives;
    /* The certificate that is being renewed, or NULL. A server inherits its alternative names. */
    const X509 *former;
    EVP_PKEY *public_key; /* borrowed; certs_key_check must have accepted it */
    uint64_t serial;      /* 1 to CERTS_SERIAL_MAX */
    int64_t now;          /* seconds since 1970 */
    int64_t lifetime_s;   /* 0: the default */
};

/* The CA that signs. Both fields are borrowed. If `cert` is NULL, the new certificate is self-signed. */
struct certs_signer {
    X509 *cert;
    EVP_PKEY *key;
};

/*
 * Creates a PKCS #10 request, signed with `key`. Its subject has CN=common_name, unless that is empty, and
 * OU=node_name, unless that is NULL.
 */
enum q_err certs_request_new(EVP_PKEY *key, const char *common_name, const char *node_name, X509_REQ **out,
                             struct q_failure *why);

/*
 * Extracts the public key from a request, and ignores the request's other contents. Fails with Q_ERR_INVALID
 * if certs_key_check() refuses the key, or if the request is not signed with the matching private key.
 */
enum q_err certs_request_key(X509_REQ *request, EVP_PKEY **out, struct q_failure *why);

/*
 * Creates and signs the certificate that `order` describes. Fails with Q_ERR_EXPIRED if the signer's
 * certificate has expired, and with Q_ERR_INVALID if an alternative name is malformed.
 */
enum q_err certs_issue(const struct certs_order *order, const struct certs_signer *signer, X509 **out,
                       struct q_failure *why);

/* Returns whether a CA was ordered as `numbered`, and so was made to replace another. */
bool certs_is_numbered(const X509 *ca);

#endif
