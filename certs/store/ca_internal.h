/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to the arbiter's store (ca.h): the definition of an open store, and the functions that its files
 * share.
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

/* Sets the nicknames of an open store, as certs_ca_open_as() describes. */
void ca_set_nicknames(struct certs_store *store, const struct nicknames *nicknames);

/* Sets the nicknames, reads the store, and takes up its signing CA if that is trusted. */
enum q_err ca_read(struct certs_store *store, const struct nicknames *nicknames, struct q_failure *why);

/* Returns the CA that signs, or would if it were trusted. NULL if no CA has its key here. */
const struct store_entry *ca_find_signer(const struct certs_store *store);

/* Fails with Q_ERR_UNTRUSTED if that CA is not trusted. */
enum q_err ca_check_signer_trust(const struct certs_store *store, struct q_failure *why);

/* Makes this entry the material's signing CA, and its first trusted one. */
enum q_err ca_use_signer(struct certs_store *store, const struct store_entry *signer, struct q_failure *why);

/* Returns whether the entry is a server certificate with its key, under any nickname. */
bool ca_is_server(const struct certs_store *store, const struct store_entry *entry);

/* Returns whether the entry is the signing CA, or a copy with other dates. The store must trust a CA. */
bool ca_is_current(const struct certs_store *store, const struct store_entry *entry);

/* Returns whether the entry is a CA that a rollover replaces. The store must have a trusted CA. */
bool ca_is_former(const struct certs_store *store, const struct store_entry *entry);

/* Generates a serial number. `former` is the client certificate that is being renewed, or NULL. */
enum q_err ca_draw_serial(int64_t made_ms, const X509 *former, uint64_t *serial, struct q_failure *why);

/*
 * Creates a CA in *m, in memory only. It becomes the signing CA, and the first trusted one. `former` is the
 * CA that it replaces, or NULL. The two get the same kind of key, but different subjects.
 */
enum q_err ca_new_signer(struct store_material *m, const struct certs_ca_params *params, const X509 *former,
                         struct q_failure *why);

/*
 * Creates a key and certificate for the arbiter in *m, in memory only. A `signer` of NULL is the signing CA.
 */
enum q_err ca_new_server(struct store_material *m, const struct certs_signer *signer,
                         const struct certs_ca_params *params, struct q_failure *why);

#endif
