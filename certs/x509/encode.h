/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Encodes certificates, requests and keys, and appends them to the caller's buffer. If that then holds a key,
 * the caller must wipe it with OPENSSL_cleanse(). No I/O.
 */
#ifndef QUORATE_CERTS_ENCODE_H
#define QUORATE_CERTS_ENCODE_H

#include <openssl/x509.h>

#include "certs/failure.h"
#include "certs/x509/identity.h"
#include "common/base/buf.h"

enum q_err certs_encode_der(const X509 *cert, struct q_buf *out, struct q_failure *why);
enum q_err certs_encode_pem(const X509 *cert, struct q_buf *out, struct q_failure *why);
enum q_err certs_encode_pem_list(const STACK_OF(X509) * list, struct q_buf *out, struct q_failure *why);

/* Appends the key as unencrypted PKCS #8 in PEM. */
enum q_err certs_encode_pem_key(const EVP_PKEY *key, struct q_buf *out, struct q_failure *why);

enum q_err certs_encode_request(const X509_REQ *request, bool pem, struct q_buf *out, struct q_failure *why);

/*
 * Appends the certificate as certutil exports it: readable text, an empty line, and PEM with CR LF line ends.
 * The line ends matter, because pcs compares this PEM with an export from the database.
 */
enum q_err certs_encode_exported(const X509 *cert, struct q_buf *out, struct q_failure *why);

/* Appends PKCS #12 with an empty password. Key and certificate are named "Cluster Cert", CAs "QNet CA". */
enum q_err certs_encode_pkcs12(const struct certs_identity *identity, struct q_buf *out,
                               struct q_failure *why);

/* Frees the buffer's memory after overwriting it. */
void certs_buf_clean(struct q_buf *buf);

#endif
