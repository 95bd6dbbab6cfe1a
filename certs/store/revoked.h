/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The file "revoked" beside an arbiter's certificates (certs/logic/revocations.h), and whom it concerns. Read
 * by the arbiter, the enrolment program and corosync-qnetd-certutil, which changes it (certs/enrol/revoke.h).
 */
#ifndef QUORATE_CERTS_STORE_REVOKED_H
#define QUORATE_CERTS_STORE_REVOKED_H

#include "certs/failure.h"
#include "certs/logic/revocations.h"
#include "common/tls/peer_names.h"

/* Reads the list in this directory; no file means an empty list. Q_ERR_INVALID: damaged; then *out is
 * empty. */
enum q_err revoked_read(const char *dir, struct revocations *out, struct q_failure *why);

/* Whether an entry covers the certificate with these names, under any of them. */
bool revoked_covers(const struct revocation *revocation, const struct tls_peer_names *peer);

/* When the certificate with these names was revoked; 0: it was not. */
int64_t revoked_when(const struct revocations *list, const struct tls_peer_names *peer);

#endif
