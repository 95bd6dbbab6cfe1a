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

#include "certs/logic/nicknames.h"
#include "certs/store/directory.h"
#include "certs/store/entries.h"
#include "certs/store/place.h"
#include "certs/x509/identity.h"

/* The differences between the arbiter's store and a node's. */
struct store_owner {
    /* The default nickname of this host's certificate in an NSS database. */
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

/* The part of a store that we work with. Any member may be missing. */
struct store_material {
    struct certs_identity own;
    /* The key of the first of own.ca_certs, and that CA's nickname unless it is the default (borrowed). */
    EVP_PKEY *ca_key;
    const char *ca_nickname;
    /* That CA is to be exported under its nickname, even if it has not been so far. */
    bool exports_nickname;
};

struct certs_store;

struct store_form {
    /* Runs before the directory is opened, and may refuse it. May be NULL. */
    enum q_err (*prepare)(const char *dir, enum certs_access access, struct q_failure *why);
    /* Loads `entries` and material.own, as store_read() describes. An empty store is not an error. */
    enum q_err (*load)(struct certs_store *store, struct q_failure *why);
    /*
     * Writes `material`, which must have a CA. If it has a certificate for this host, that replaces the
     * present one, and the keys of pending requests are deleted. Apart from those, only the entries that were
     * passed to store_drop() are removed. Repeating an interrupted command completes it.
     */
    enum q_err (*save)(struct certs_store *store, const struct store_material *material,
                       struct q_failure *why);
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
    /* The nicknames that this host's certificate may have, and the one that it has or will get. */
    struct nicknames nicknames;
    const char *nickname;
    /* These are empty unless the store was loaded. Saving does not update them. */
    struct store_entries entries;
    struct store_material material;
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
/*
 * Loads what an open store holds, but chooses no signing CA. This host's certificate is the first of the
 * store's `nicknames` that is there with its key.
 */
enum q_err store_read(struct certs_store *store, struct q_failure *why);
/* Opens a store like store_open, and reads it. */
enum q_err store_load(struct certs_store *store, const struct certs_place *place,
                      const struct store_owner *owner, enum certs_access access, struct q_failure *why);
/* Gets a new reference to the key of an entry that has one. Fails if that key cannot be read. */
enum q_err store_take_key(const struct certs_store *store, const struct store_entry *entry, EVP_PKEY **key,
                          struct q_failure *why);
/* Has the next save remove this entry, and its key. */
void store_drop(struct certs_store *store, const struct store_entry *entry);
/*
 * Saves a certificate that was made elsewhere, with its intermediates and the CAs to trust. Those replace the
 * present ones, but no CA that has its key here.
 */
enum q_err store_replace(struct certs_store *store, const struct certs_identity *wanted,
                         struct q_failure *why);
/* Writes the material into the store, as store_form.save describes. */
enum q_err store_save(struct certs_store *store, const struct store_material *m, struct q_failure *why);
/* Frees the material and drops the lock. Returns err. */
enum q_err store_close(struct certs_store *store, enum q_err err);

void store_material_fini(struct store_material *material);

/*
 * Fails with Q_ERR_UNTRUSTED, and says how to mark `ca` as trusted. If that is NULL, it does so for all CAs.
 */
enum q_err store_fail_untrusted(const struct certs_store *store, const struct store_entry *ca,
                                struct q_failure *why);
/* Fails with Q_ERR_UNTRUSTED if the store has a CA, but trusts none. */
enum q_err store_check_trust(const struct certs_store *store, struct q_failure *why);

/* Appends the shell command that removes a CA. With PEM files, it leaves only the CA that signs. */
void store_append_removal(const struct certs_store *store, const struct store_entry *ca,
                          struct q_buf *command);

/* Returns the nickname that the first of the material's CAs gets if it is new. */
const char *store_ca_nickname(const struct store_material *material);

/*
 * Lists the CAs in the order for export. The issuer of this host's certificate comes first, because
 * upstream's tools read only one CA from a file. Free the list, but not its elements. Returns NULL if out of
 * memory.
 */
STACK_OF(X509) * store_exported(const struct store_material *material);

/* Returns whether the store has the file to which a CA with this nickname is exported. */
bool store_has_named_export(const struct certs_store *store, const char *nickname);

/*
 * Writes the signing CA to the files that nodes are given: to the one with its nickname if that is asked for
 * or exists, and, with `as_default`, to CERTS_EXPORTED_CA.
 */
enum q_err store_export(struct certs_store *store, const struct store_material *material, bool as_default,
                        struct q_failure *why);

#endif
