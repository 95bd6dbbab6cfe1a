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
    const char *nickname;     /* of its own certificate, in a database */
    const char *file;         /* with its own certificate, intermediates and key, as PEM */
    const char *reader_group; /* of the daemon that reads it, see certs_directory_open; NULL: root */
    const char *missing;      /* what to say where there is no store: a sentence without its end */
    /* CAs count in a database if they are trusted to sign for servers (C) or clients (T) */
    char trust;
    bool signs; /* it may have a CA of its own, and exports it */
};

/* Any part may be missing. The first CA is the one that signs, if its key is there. */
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
     * All of it, which has a CA, in place of what there is; without an own certificate the present
     * one stays, with one the keys of requests go. Done again, it completes what an interrupted one left.
     */
    enum q_err (*save)(struct certs_directory *directory, const struct store_owner *owner,
                       const struct store_material *material, struct q_failure *why);
    /* The private key of this certificate, be it the node's own or that of a request. Q_ERR_NOT_FOUND. */
    enum q_err (*find_key)(const struct certs_directory *directory, X509 *cert, EVP_PKEY **key,
                           struct q_failure *why);
    /* Keep the key of a request. */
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

/* Returns whether there is a store. Q_ERR_NOT_FOUND: no. Q_ERR_ACCESS: the caller may not look. */
enum q_err store_exists(const struct certs_place *place, const struct store_owner *owner,
                        struct q_failure *why);

/*
 * Opens the directory of a store, which must exist unless CERTS_CREATE is said. Q_ERR_BUSY, with the way out,
 * if there is nothing but an NSS database of the old format (cert8.db), which only the daemons read. Close
 * the store after a failure, too.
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
 * Lists the CAs as nodes are given them: first the one that has signed the own certificate, since upstream
 * tools take one from a file. Free the list only. NULL: no memory.
 */
STACK_OF(X509) * store_exported(const struct store_material *material);

#endif
