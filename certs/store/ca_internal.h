/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to the arbiter's store (ca.h): the definition of an open store, and the functions that issue
 * certificates.
 */
#ifndef QUORATE_CERTS_STORE_CA_INTERNAL_H
#define QUORATE_CERTS_STORE_CA_INTERNAL_H

#include "certs/store/ca.h"
#include "certs/store/form.h"

extern const struct store_owner ca_owner;

struct certs_ca {
    struct certs_store store;
    enum certs_access access;
};

/*
 * Makes a new CA, which signs from now on and comes first of those that are trusted; `another`: beside
 * others, so that it needs a subject of its own. Only in *m, as below.
 */
enum q_err ca_new_signer(struct store_material *m, const struct certs_ca_params *params, bool another,
                         struct q_failure *why);

/* Makes a new key and certificate for the arbiter itself, by the CA that signs. */
enum q_err ca_new_server(struct store_material *m, const struct certs_ca_params *params,
                         struct q_failure *why);

#endif
