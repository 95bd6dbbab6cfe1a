/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Prints the certificates and invitations for --list of both tools. Text is printed line by line as entries
 * are added, and JSON at the end.
 */
#ifndef QUORATE_CERTS_LISTING_H
#define QUORATE_CERTS_LISTING_H

#include <stdbool.h>

#include <openssl/x509.h>

#include "certs/enrol/invitations.h"
#include "certs/logic/revocations.h"

struct json_t;

struct listing {
    struct json_t *array; /* the JSON entries so far; NULL for text output */
    int64_t now;
    const struct revocations *revoked; /* borrowed; NULL: there is no list */
    /* The CAs among which the issuer of each certificate is looked up. Borrowed; may be NULL. */
    const STACK_OF(X509) * ca_certs;
    bool any;
    bool any_invitation;
};

void listing_begin(struct listing *listing, bool json);

/* Lists a certificate, unless it is NULL. `role` says what it is for, such as "arbiter" or "cluster". */
void listing_add(struct listing *listing, const char *role, X509 *cert);

/* Lists an invitation, with its cluster, node and state. Call it after all certificates have been added. */
void listing_add_invitation(struct listing *listing, const struct invitation *invitation);

/* Completes and flushes the listing. Returns false if it could not be printed in full. */
bool listing_end(struct listing *listing);

#endif
