/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The contents of a certificate store, and the interface of its two on-disk formats, NSS and PEM. Internal to
 * certs/store.
 *
 * The caller opens the directory, and must open it for change before writing. Files are renamed in an order
 * that leaves a valid store after each step, so a change can be interrupted at any point.
 */
#ifndef QUORATE_CERTS_STORE_FORM_H
#define QUORATE_CERTS_STORE_FORM_H

#include "certs/store/directory.h"
#include "certs/store/place.h"
#include "certs/x509/identity.h"

/* The differences between the arbiter's store and a node's. */
struct store_owner {
    /* The nickname of this host's certificate in an NSS database. */
    const char *nickname;
    /* The PEM file with this host's certificate, intermediates and key. */
    const char *file;
    /* The group of the daemon that reads the store (see certs_directory_open), or NULL for root. */
    const char *reader_group;
    /* The error message if the store does not exist, without the final full stop. */
    const char *missing;
    /* The NSS trust flag that a CA needs: 'C' to sign for servers, or 'T' to sign for clients. */
    char trust;
    /* The store may have its own CA, and exports that CA's certificate. */
    bool signs;
};

/* The contents of a store; any part may be missing. `ca_key` belongs to the first of own.ca_certs. */
struct store_material {
    struct certs_identity own;
    EVP_PKEY *ca_key;
};

struct store_form {
    /* Runs before the directory is opened, and may refuse it. May be NULL. */
    enum q_err (*prepare)(const char *dir, enum certs_access access, struct q_failure *why);
    /* Loads whatever is present; an empty store is not an error. */
    enum q_err (*load)(const struct certs_directory *directory, const struct store_owner *owner,
                       struct store_material *out, struct q_failure *why);
    /*
     * Replaces the store's contents with `material`, which must have a CA. If `material` has a certificate
     * for this host, the keys of pending requests are deleted. If it has none, the store keeps its present
     * certificate. Repeating an interrupted call completes it.
     */
    enum q_err (*save)(struct certs_directory *directory, const struct store_owner *owner,
                       const struct store_material *material, struct q_failure *why);
    /*
     * Finds the private key of `cert`, which is the node's key or the key of a pending request. Returns
     * Q_ERR_NOT_FOUND if there is none.
     */
    enum q_err (*find_key)(const struct certs_directory *directory, X509 *cert, EVP_PKEY **key,
                           struct q_failure *why);
    /* Stores the private key of a pending certificate request. */
    enum q_err (*add_key)(struct certs_directory *directory, EVP_PKEY *key, struct q_failure *why);
};

extern const struct store_form store_form_nss;
extern const struct store_form store_form_pem;

/* An open store. */
struct certs_store {
    const struct store_form *form;
    const struct store_owner *owner;
    struct certs_directory directory;
    struct store_material material; /* empty unless it was loaded */
};

/* Returns Q_OK if the store exists, Q_ERR_NOT_FOUND if not, and Q_ERR_ACCESS if permission is denied. */
enum q_err store_exists(const struct certs_place *place, const struct store_owner *owner,
                        struct q_failure *why);

/*
 * Opens the directory of a store, which must exist unless `access` is CERTS_CREATE. Fails with Q_ERR_BUSY,
 * and advice in `why`, if there is nothing but an NSS database of the old format (cert8.db), which only the
 * daemons read. Close the store after a failure, too.
 *
 * If root opens an NSS database that another user can change, the process becomes that user for the rest of
 * its life. Do anything that needs root first.
 */
enum q_err store_open(struct certs_store *store, const struct certs_place *place,
                      const struct store_owner *owner, enum certs_access access, struct q_failure *why);
/* Opens a store like store_open, and loads what it holds. */
enum q_err store_load(struct certs_store *store, const struct certs_place *place,
                      const struct store_owner *owner, enum certs_access access, struct q_failure *why);
/* Writes the material into the store, as store_form.save describes. */
enum q_err store_save(struct certs_store *store, const struct store_material *m, struct q_failure *why);
/* Frees the material and drops the lock. Returns err. */
enum q_err store_close(struct certs_store *store, enum q_err err);

void store_material_fini(struct store_material *material);

/*
 * Lists the CAs in the order for export. The issuer of this host's certificate comes first, because
 * upstream's tools read only one CA from a file. Free the list, but not its elements. Returns NULL if out of
 * memory.
 */
STACK_OF(X509) * store_exported(const struct store_material *material);

#endif
