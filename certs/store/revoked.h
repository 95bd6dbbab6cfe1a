/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the file "revoked" in the arbiter's store, and tells whether a certificate is on it. For the format,
 * see certs/logic/revocations.h; for changing it, certs/enrol/revoke.h.
 */
#ifndef QUORATE_CERTS_STORE_REVOKED_H
#define QUORATE_CERTS_STORE_REVOKED_H

#include "certs/failure.h"
#include "certs/logic/revocations.h"
#include "common/tls/peer_names.h"

/*
 * Reads the list in this directory. A missing file gives an empty list. If the file is damaged, it returns
 * Q_ERR_INVALID, and *out is empty.
 */
enum q_err revoked_read(const char *dir, struct revocations *out, struct q_failure *why);

/* Reads the list like revoked_read(), but returns Q_ERR_NOT_FOUND if the file or its directory is missing. */
enum q_err revoked_read_existing(const char *dir, struct revocations *out, struct q_failure *why);

/* Returns whether the revocation covers the peer's certificate, under any of the certificate's names. */
bool revoked_covers(const struct revocation *revocation, const struct tls_peer_names *peer);

/* Returns when the certificate with these names was revoked, in ms since 1970, or 0 if it was not. */
int64_t revoked_when(const struct revocations *list, const struct tls_peer_names *peer);

#endif
