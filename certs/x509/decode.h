/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decodes certificates, requests and keys from untrusted bytes: DER, PEM (also after other text, as certutil
 * exports it), or PKCS #12 with an empty password. If the bytes are something else that it recognises, the
 * error says what. The caller frees the returned objects. No I/O.
 *
 * All return Q_ERR_INVALID if the bytes are at fault, and otherwise Q_ERR_NO_MEMORY.
 */
#ifndef QUORATE_CERTS_DECODE_H
#define QUORATE_CERTS_DECODE_H

#include <stddef.h>

#include <openssl/x509.h>

#include "certs/failure.h"
#include "certs/x509/identity.h"

/* Larger files are rejected. */
#define CERTS_FILE_SIZE_MAX ((size_t)1 << 20)
/* The limit on certificates in one file. No real chain or list of CAs needs that many. */
#define CERTS_PER_FILE_MAX 32

/* Decodes one or more certificates, in the order of the file. `name` is the file's name, for messages. */
enum q_err certs_decode_certificates(const char *name, const void *bytes, size_t size, STACK_OF(X509) * *out,
                                     struct q_failure *why);

/*
 * Reads only the serial number of a certificate, from the start of its base64 text. That is much faster than
 * decoding the certificate, and checks nothing. Returns NULL if the number is not in the first line.
 */
ASN1_INTEGER *certs_peek_serial(const char *base64);

/* Fails if the file seems to hold a certificate that certs_decode_certificates() would pass over as text. */
enum q_err certs_check_nothing_skipped(const char *name, const void *bytes, size_t size,
                                       struct q_failure *why);

enum q_err certs_decode_request(const char *name, const void *bytes, size_t size, X509_REQ **out,
                                struct q_failure *why);

/* Decodes an unencrypted private key in PEM, with or without other blocks around it. */
enum q_err certs_decode_key(const char *name, const void *bytes, size_t size, EVP_PKEY **out,
                            struct q_failure *why);

/* Decodes the key and its certificate. Other certificates are CAs if self-signed, or else intermediates. */
enum q_err certs_decode_pkcs12(const char *name, const void *bytes, size_t size, struct certs_identity *out,
                               struct q_failure *why);

#endif
