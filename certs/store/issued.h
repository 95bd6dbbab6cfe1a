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
 * Returns whether the record has a certificate of this one's number; true too for numbers too large to be
 * given out here.
 */
bool issued_has_number(const struct certs_directory *directory, const X509 *cert);

/*
 * Reads the first certificate in a file of the directory. The caller frees it. Returns NULL if there is none,
 * or the file is unreadable.
 */
X509 *issued_read(const struct certs_directory *directory, const char *path);

/*
 * Checks that no certificate was issued for a name that differs from this one only in the case of letters.
 * Otherwise Q_ERR_INVALID.
 */
enum q_err issued_check_case(const struct certs_directory *directory, const char *cluster_name,
                             struct q_failure *why);

/* Lists the issued certificates, as certs_ca_issued describes. */
enum q_err issued_all(const struct certs_directory *directory, STACK_OF(X509) * *out, size_t *unreadable,
                      struct q_failure *why);

#endif
