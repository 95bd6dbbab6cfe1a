/* SPDX-License-Identifier: BSD-3-Clause */
/* Says which kinds of key a store can hold. PEM files take any, but an NSS database takes no ML-DSA. */
#ifndef QUORATE_CERTS_STORE_CAPACITY_H
#define QUORATE_CERTS_STORE_CAPACITY_H

#include "certs/logic/key_kind.h"
#include "certs/store/place.h"
#include "certs/x509/identity.h"

/* Fails with Q_ERR_INVALID if a store of this form cannot hold such a key. */
enum q_err certs_form_check_key(enum certs_form form, enum certs_key_type type, struct q_failure *why);

/* Checks the same for the key of `identity`, and for those of its CAs. */
enum q_err certs_form_check(enum certs_form form, const struct certs_identity *identity,
                            struct q_failure *why);

#endif
