/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stores certificates as PEM files (certs/store/place.h): the trusted CAs, and this host's certificate and
 * key. An arbiter also has its signing CA and that CA's key. A node may have the key of a pending request.
 */

#include "certs/store/form.h"

/* ---- reading ------------------------------------------------------------------------------------------- */

/* Loads the signing CA's key, and moves that CA to the front of the trusted CAs. */
static enum q_err load_ca(const struct certs_directory *directory, struct store_material *out,
                          struct q_failure *why)
{
    STACK_OF(X509) *trusted = out->own.ca_certs, *signing = NULL;
    EVP_PKEY *key = NULL;
    enum q_err err = certs_directory_read_pem(directory, CERTS_PEM_CA_KEY, &signing, &key, why);

    for (int i = 0; err == Q_OK && signing != NULL && i < sk_X509_num(trusted); i++) {
        if (!certs_same(sk_X509_value(trusted, i), sk_X509_value(signing, 0)))
            continue;
        sk_X509_unshift(trusted, sk_X509_delete(trusted, i)); /* cannot fail: the list does not grow */
        out->ca_key = key;
        key = NULL;
        break;
    }
    sk_X509_pop_free(signing, X509_free);
    EVP_PKEY_free(key);
    return err;
}

static enum q_err load(const struct certs_directory *directory, const struct store_owner *owner,
                       struct store_material *out, struct q_failure *why)
{
    enum q_err err =
        certs_directory_read_pem(directory, owner->file, &out->own.intermediates, &out->own.key, why);

    out->own.cert = sk_X509_shift(out->own.intermediates);
    if (err == Q_OK)
        err = certs_directory_read_pem(directory, CERTS_PEM_CA, &out->own.ca_certs, NULL, why);
    return err == Q_OK && owner->signs ? load_ca(directory, out, why) : err;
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

static enum q_err save(struct certs_directory *directory, const struct store_owner *owner,
                       const struct store_material *m, struct q_failure *why)
{
    const struct certs_identity ca = {.cert = sk_X509_value(m->own.ca_certs, 0), .key = m->ca_key};
    STACK_OF(X509) *exported = store_exported(m);
    enum q_err err = exported != NULL ? Q_OK : certs_fail_memory(why);

    if (err == Q_OK && m->own.cert != NULL)
        err = widen_ca_certs(directory, m->own.ca_certs, why);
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
