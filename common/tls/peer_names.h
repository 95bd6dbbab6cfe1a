/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The names and expiry date in a peer's certificate, kept after the handshake so that the certificate can be
 * freed. The names are its dNSName alternative names or, if there are none, its last common name, as in NSS.
 * Each name is non-empty, has no control characters, and is at most TLS_PEER_NAME_LENGTH_MAX bytes long.
 */
#ifndef QUORATE_COMMON_TLS_PEER_NAMES_H
#define QUORATE_COMMON_TLS_PEER_NAMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "common/base/cluster_identity.h"
#include "common/base/err.h"

#define TLS_PEER_NAME_LENGTH_MAX 255
#define TLS_PEER_NAME_COUNT_MAX 64

struct asn1_string_st;
struct X509_name_st;
struct x509_st;

struct tls_peer_names {
    time_t not_before;
    time_t not_after;
    uint64_t serial; /* 0 if the serial number exceeds 64 bits */
    /* The node's name, from an alternative name CN=NODE; "" if it is missing or not plain text. */
    const char *node;
    /* Distinguishes clusters with the same name. Only certificates from enrolment have an identity. */
    struct cluster_identity cluster;
    size_t count;        /* the number of names; may be 0 */
    const char *names[]; /* NUL-terminated; in the same allocation */
};

/*
 * Reads the certificate's names into *out, which the caller frees with tls_peer_names_free(). If there are no
 * names, its `count` is 0. Returns Q_ERR_INVALID, with the reason in `why`, if there are too many names, or
 * if a name is empty, too long, wrongly encoded or contains a control character. May also fail with
 * Q_ERR_NO_MEMORY.
 */
enum q_err tls_peer_names_new(const struct x509_st *cert, struct tls_peer_names **out, struct q_failure *why);

/* Frees the names. NULL is allowed. */
void tls_peer_names_free(struct tls_peer_names *names);

/*
 * Copies the last field of type `nid` from an X.509 name, as UTF-8. NSS also uses the last one. The result is
 * "" if there is no such field, or if it does not fit or is not plain text.
 */
void tls_name_field(const struct X509_name_st *name, int nid, char *text, size_t size);

/* Converts an ASN1_TIME to seconds since 1970; 0 if it is invalid. */
time_t tls_time(const struct asn1_string_st *time);

/*
 * Returns whether certificate `a` has better dates than `b`: one that is valid now wins, and then the newer
 * one. The daemons and the tools all choose by this order, so that they agree.
 */
bool tls_has_better_dates(const struct x509_st *a, const struct x509_st *b);

#endif
