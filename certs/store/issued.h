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

/* Whether the record has a certificate of this one's number; true too for numbers too large to be given out
 * here. */
bool issued_has_number(const struct certs_directory *directory, const X509 *cert);

/* The first certificate in a file of the directory (free it); NULL: none, or unreadable. */
X509 *issued_read(const struct certs_directory *directory, const char *path);

/* Q_ERR_INVALID: a certificate is out for a cluster whose name differs from this one in nothing but the case
 * of letters. */
enum q_err issued_check_case(const struct certs_directory *directory, const char *cluster_name,
                             struct q_failure *why);

/* See certs_ca_issued. */
enum q_err issued_all(const struct certs_directory *directory, STACK_OF(X509) * *out, size_t *unreadable,
                      struct q_failure *why);

#endif
