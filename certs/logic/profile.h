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
    CERTS_KIND_CA,     /* signs server and client certificates */
    CERTS_KIND_SERVER, /* the arbiter's certificate */
    CERTS_KIND_CLIENT  /* the certificate of one node, or of a whole cluster */
};

/* One extension, for OpenSSL's parser of extensions. */
struct certs_extension {
    const char *name;
    const char *value;
};

/*
 * Returns the extensions, ended by a NULL name. The issuer adds key identifiers and alternative names. is_rsa
 * is about the key in the certificate, not the issuer's.
 */
const struct certs_extension *certs_extensions(enum certs_kind kind, bool is_rsa);

/* The default lifetime of a certificate is 100 years, as with upstream's scripts. */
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
 * Computes the validity period of a certificate that is issued at `now`. lifetime_s is 0 for the default, or
 * else between CERTS_LIFETIME_MIN_S and _MAX_S. The period never ends after issuer_not_after, which is
 * INT64_MAX for a self-signed certificate. Returns false if the issuer has already expired.
 */
bool certs_validity(int64_t now, int64_t lifetime_s, int64_t issuer_not_after, struct certs_validity *out);

#endif
