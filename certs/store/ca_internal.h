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
 * Creates a CA in *m, in memory only. It becomes the signing CA, and the first trusted one. Set `another` if
 * other CAs remain trusted, so that the new CA gets a unique subject.
 */
enum q_err ca_new_signer(struct store_material *m, const struct certs_ca_params *params, bool another,
                         struct q_failure *why);

/* Creates a key and certificate for the arbiter in *m, in memory only. The signing CA issues it. */
enum q_err ca_new_server(struct store_material *m, const struct certs_ca_params *params,
                         struct q_failure *why);

#endif
