/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The contents of each kind of certificate: purposes, extensions in OpenSSL's syntax, and validity period.
 * Pure: the time is an argument. Everything that a certificate says is decided here and by the signer,
 * nothing by the request (certificates.md, pain point 1). All times are seconds since 1970 UTC.
 */
#ifndef QUORATE_CERTS_LOGIC_PROFILE_H
#define QUORATE_CERTS_LOGIC_PROFILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum certs_kind {
    CERTS_KIND_CA,     /* signs the other two */
    CERTS_KIND_SERVER, /* the arbiter's own */
    CERTS_KIND_CLIENT  /* of a cluster, or of a node of it */
};

/* One extension, for OpenSSL's parser of extensions. */
struct certs_extension {
    const char *name;
    const char *value;
};

/* Returns the extensions, ended by a NULL name. The issuer adds key identifiers and alternative names. */
const struct certs_extension *certs_extensions(enum certs_kind kind);

/* As the upstream scripts have it: 1200 months. Certificates that renew themselves are given less. */
#define CERTS_LIFETIME_DEFAULT_S ((int64_t)36525 * 86400)
#define CERTS_LIFETIME_MIN_S 60
#define CERTS_LIFETIME_MAX_S CERTS_LIFETIME_DEFAULT_S

/* A certificate is valid from this long before it was made, for nodes whose clocks are behind. */
#define CERTS_CLOCK_TOLERANCE_S 3600

struct certs_validity {
    int64_t not_before;
    int64_t not_after;
};

/*
 * Computes the validity of a certificate made at `now` for lifetime_s (0: the default; else
 * CERTS_LIFETIME_MIN_S to _MAX_S, which the caller has checked), never beyond the issuer's end.
 * issuer_not_after: INT64_MAX for a self-signed one. False if the issuer itself has ended by now.
 */
bool certs_validity(int64_t now, int64_t lifetime_s, int64_t issuer_not_after, struct certs_validity *out);

#endif
