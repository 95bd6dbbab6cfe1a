/* SPDX-License-Identifier: BSD-3-Clause */
/* Shared by the files of the arbiter's store: an open store, and new certificates. Nobody else includes
 * this. */
#ifndef QUORATE_CERTS_AUTHORITY_INTERNAL_H
#define QUORATE_CERTS_AUTHORITY_INTERNAL_H

#include "certs/store/authority.h"
#include "certs/store/form.h"

extern const struct store_owner authority_owner;

struct certs_authority {
    struct certs_store store;
    enum certs_access access;
};

/*
 * Make a new authority, which signs from now on and comes first of those that are trusted; `another`: beside
 * others, so that it needs a subject of its own. Only in *m, as below.
 */
enum q_err authority_new_signer(struct store_material *m, const struct certs_authority_params *params,
                                bool another, struct q_failure *why);

/* Make a new key and certificate for the arbiter itself, by the authority that signs. */
enum q_err authority_new_server(struct store_material *m, const struct certs_authority_params *params,
                                struct q_failure *why);

#endif
