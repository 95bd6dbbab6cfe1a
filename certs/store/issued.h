/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's record of the certificates that it has issued. Each is copied to issued/SERIAL.crt in the
 * store. Upstream's script keeps only cluster-NAME.crt, so those files count too. The caller must have opened
 * the directory.
 */
#ifndef QUORATE_CERTS_ISSUED_H
#define QUORATE_CERTS_ISSUED_H

#include <stdbool.h>
#include <stdint.h>

#include <openssl/x509.h>

#include "certs/failure.h"
#include "certs/store/directory.h"

enum q_err issued_add(struct certs_directory *directory, X509 *cert, struct q_failure *why);

/*
 * Returns whether a certificate's serial number is on record. It also returns true for a number of more
 * than 64 bits, which cannot be ours and needs no record.
 */
bool issued_has_number(const struct certs_directory *directory, const ASN1_INTEGER *number);

/* Reads the first certificate in a file, for the caller to free. NULL if there is none, or on an error. */
X509 *issued_read(const struct certs_directory *directory, const char *path);

/* Fails with Q_ERR_INVALID if a certificate was issued for a name that differs from this only in case. */
enum q_err issued_check_case(const struct certs_directory *directory, const char *cluster_name,
                             struct q_failure *why);

/* Lists the issued certificates, as certs_ca_issued describes. */
enum q_err issued_all(const struct certs_directory *directory, STACK_OF(X509) * *out, size_t *unreadable,
                      struct q_failure *why);

/* Lists the certificates of one cluster, as certs_ca_issued_to describes. */
enum q_err issued_to(const struct certs_directory *directory, const char *cluster_name, const char *identity,
                     STACK_OF(X509) * *out, struct q_failure *why);

#endif
