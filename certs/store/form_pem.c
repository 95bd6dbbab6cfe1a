/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stores certificates as PEM files (certs/store/place.h): the trusted CAs, and this host's certificate and
 * key. An arbiter also has its signing CA and that CA's key. A node may have the key of a pending request.
 */

#include "certs/logic/name.h"
#include "certs/store/form.h"
#include "common/tls/peer_names.h"

/* ---- reading ------------------------------------------------------------------------------------------- */

/* Adds the CA that signs to the entries. Files have no nicknames, but its exported copy may show one. */
static enum q_err load_ca(struct certs_store *store, struct q_failure *why)
{
    STACK_OF(X509) *certs = NULL;
    struct store_entry ca = {.has_key = true};
    char name[NICKNAME_SIZE];
    enum q_err err = certs_directory_read_pem(&store->directory, CERTS_PEM_CA_KEY, &certs, &ca.key, why);

    if (err == Q_OK && certs != NULL) {
        ca.cert = sk_X509_value(certs, 0);
        ca.is_trusted = certs_on_list(ca.cert, store->material.own.ca_certs);
        tls_name_field(X509_get_subject_name(ca.cert), NID_commonName, name, sizeof(name));
        err =
            entries_add(&store->entries, ca, store_has_named_export(store, name) ? name : CERTS_NICK_CA, why);
    }
    sk_X509_pop_free(certs, X509_free);
    EVP_PKEY_free(ca.key);
    return err;
}

static enum q_err load(struct certs_store *store, struct q_failure *why)
{
    struct certs_identity *own = &store->material.own;
    enum q_err err =
        certs_directory_read_pem(&store->directory, store->owner->file, &own->intermediates, &own->key, why);

    own->cert = sk_X509_shift(own->intermediates);
    if (err == Q_OK)
        err = certs_directory_read_pem(&store->directory, CERTS_PEM_CA, &own->ca_certs, NULL, why);
    if (err == Q_OK && store->owner->signs)
        err = load_ca(store, why);
    for (int i = 0; err == Q_OK && i < sk_X509_num(own->ca_certs); i++) {
        const struct store_entry ca = {.cert = sk_X509_value(own->ca_certs, i), .is_trusted = true};

        if (entries_find(&store->entries, ca.cert) == NULL)
            err = entries_add(&store->entries, ca, NULL, why);
    }
    if (err == Q_OK && own->cert != NULL)
        err = entries_add(&store->entries,
                          (struct store_entry){.cert = own->cert, .key = own->key, .has_key = true},
                          store->nickname, why);
    return err;
}

static enum q_err find_key(const struct certs_directory *directory, X509 *cert, EVP_PKEY **key,
                           struct q_failure *why)
{
    static const char *const files[] = {CERTS_PEM_PENDING_KEY, CERTS_PEM_NODE};

    *key = NULL;
    for (size_t i = 0; i < 2; i++) {
        enum q_err err = certs_directory_read_pem(directory, files[i], NULL, key, why);

        if (err != Q_OK || (*key != NULL && EVP_PKEY_eq(*key, X509_get0_pubkey(cert)) == 1))
            return err;
        EVP_PKEY_free(*key);
        *key = NULL;
    }
    return q_fail(why, Q_ERR_NOT_FOUND, "There is no private key for this certificate in %s.",
                  directory->path);
}

/* ---- writing ------------------------------------------------------------------------------------------- */

static enum q_err write_ca_certs(struct certs_directory *directory, STACK_OF(X509) * list,
                                 struct q_failure *why)
{
    return certs_directory_write_pem(directory, CERTS_PEM_CA, (struct certs_identity){.intermediates = list},
                                     CERTS_MODE_PUBLIC, why);
}

/*
 * Adds the `coming` CAs to ca.pem. The old and the new certificate may come from different CAs, so the file
 * must hold both until the change is complete. A missing ca.pem is not created yet, because its presence
 * marks the store as complete.
 */
static enum q_err widen_ca_certs(struct certs_directory *directory, const STACK_OF(X509) * coming,
                                 struct q_failure *why)
{
    STACK_OF(X509) *there = NULL;
    enum q_err err = certs_directory_read_pem(directory, CERTS_PEM_CA, &there, NULL, why);
    int count = sk_X509_num(there);

    for (int i = 0; err == Q_OK && count > 0 && i < sk_X509_num(coming); i++) {
        X509 *cert = sk_X509_value(coming, i);

        if (!certs_on_list(cert, there) && X509_add_cert(there, cert, X509_ADD_FLAG_UP_REF) != 1)
            err = certs_fail_memory(why);
    }
    if (err == Q_OK && sk_X509_num(there) > count)
        err = write_ca_certs(directory, there, why);
    sk_X509_pop_free(there, X509_free);
    return err;
}

static enum q_err save(struct certs_store *store, const struct store_material *m, struct q_failure *why)
{
    struct certs_directory *directory = &store->directory;
    const struct store_owner *owner = store->owner;
    const struct certs_identity ca = {.cert = sk_X509_value(m->own.ca_certs, 0), .key = m->ca_key};
    STACK_OF(X509) *exported = store_exported(m);
    enum q_err err = exported != NULL ? Q_OK : certs_fail_memory(why);

    if (err == Q_OK && m->own.cert != NULL)
        err = widen_ca_certs(directory, m->own.ca_certs, why);
    if (err == Q_OK && m->ca_key != NULL)
        err = store_export(store, m, false, why);
    if (err == Q_OK && m->ca_key != NULL)
        err = certs_directory_write_pem(directory, CERTS_PEM_CA_KEY, ca, CERTS_MODE_SHARED, why);
    if (err == Q_OK && m->own.cert != NULL)
        err = certs_directory_write_pem(directory, owner->file, m->own, CERTS_MODE_SHARED, why);
    if (err == Q_OK)
        err = write_ca_certs(directory, exported, why);
    if (err == Q_OK && m->own.cert != NULL && !owner->signs)
        err = certs_directory_remove(directory, CERTS_PEM_PENDING_KEY, why);
    sk_X509_free(exported);
    return err;
}

static enum q_err add_key(struct certs_directory *directory, EVP_PKEY *key, struct q_failure *why)
{
    return certs_directory_write_pem(directory, CERTS_PEM_PENDING_KEY, (struct certs_identity){.key = key},
                                     CERTS_MODE_SHARED, why);
}

const struct store_form store_form_pem = {NULL, load, save, find_key, add_key};
