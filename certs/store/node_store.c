/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/node_store.h"

#include <stdlib.h>

#include "certs/x509/chain.h"
#include "certs/logic/name.h"
#include "certs/store/form.h"

static const struct store_owner node_owner = {
    .nickname = CERTS_NICK_CLUSTER,
    .file = CERTS_PEM_NODE,
    .missing = "This node has no certificates yet. Run quorate enrol with a code from the arbiter, or begin "
               "with corosync-qdevice-net-certutil -i -c CA_FILE",
    .trust = 'C'};

enum q_err certs_node_exists(const struct certs_place *place, struct q_failure *why)
{
    return store_exists(place, &node_owner, why);
}

/*
 * Fails if the store has a CA that is not trusted, and no other. The `given` CAs may repair that, but must
 * not replace it. `given` may be NULL.
 */
static enum q_err check_trust(const struct certs_store *store, const STACK_OF(X509) * given,
                              struct q_failure *why)
{
    EACH_ENTRY (entry, &store->entries) {
        if (certs_on_list(entry->cert, given))
            return Q_OK;
    }
    return store_check_trust(store, why);
}

/* --- Making a store -------------------------------------------------------------------------------- */

enum q_err certs_node_create(const struct certs_place *place, const STACK_OF(X509) * ca_certs,
                             struct q_failure *why)
{
    const struct store_material wanted = {.own.ca_certs = (STACK_OF(X509) *)(uintptr_t)ca_certs};
    struct certs_store store;
    enum q_err err = chain_check_ca_certs(ca_certs, why);

    if (err != Q_OK)
        return err;
    err = store_load(&store, place, &node_owner, CERTS_CREATE, why);
    if (err == Q_OK && sk_X509_num(store.material.own.ca_certs) > 0)
        err =
            q_fail(why, Q_ERR_BUSY,
                   "A CA certificate already exists in %s. To start over, remove that directory", place->dir);
    if (err == Q_OK)
        err = check_trust(&store, ca_certs, why);
    if (err == Q_OK)
        err = store_save(&store, &wanted, why);
    return store_close(&store, err);
}

/* --- Keys and certificates ------------------------------------------------------------------------- */

enum q_err certs_node_add_key(const struct certs_place *place, EVP_PKEY *key, struct q_failure *why)
{
    struct certs_store store;
    enum q_err err = store_open(&store, place, &node_owner, CERTS_CHANGE, why);

    if (err == Q_OK)
        err = store.form->add_key(&store.directory, key, why);
    return store_close(&store, err);
}

/* Checks own->cert against the CAs of the store, and finds its key there. */
static enum q_err find_key(const struct certs_store *store, struct certs_identity *own, struct q_failure *why)
{
    enum q_err err;

    if (sk_X509_num(own->ca_certs) < 1)
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "The certificates in %s are not complete: there is no CA. Run "
                      "corosync-qdevice-net-certutil -i -c with the arbiter's qnetd-cacert.crt.",
                      store->directory.path);
    err = chain_check_client(own, why);
    if (err == Q_OK)
        err = store->form->find_key(&store->directory, own->cert, &own->key, why);
    if (err == Q_ERR_NOT_FOUND)
        return q_fail(why, err,
                      "The certificate does not belong to any key in %s: it answers a request that was made "
                      "on another node, or for a database that has been recreated since. Make a new request "
                      "here (-r) and have it signed.",
                      store->directory.path);
    return err;
}

enum q_err certs_node_accept(const struct certs_place *place, X509 *cert,
                             const STACK_OF(X509) * intermediates, struct certs_identity *out,
                             struct q_failure *why)
{
    struct certs_store store;
    enum q_err err = store_load(&store, place, &node_owner, CERTS_CHANGE, why);
    struct certs_identity wanted = {.ca_certs = store.material.own.ca_certs};

    wanted.intermediates = X509_chain_up_ref((STACK_OF(X509) *)(uintptr_t)intermediates);
    if (X509_up_ref(cert) == 1)
        wanted.cert = cert;
    if (err == Q_OK)
        err = store_check_trust(&store, why);
    if (err == Q_OK)
        err = find_key(&store, &wanted, why);
    if (err == Q_OK)
        err = store_replace(&store, &wanted, why);
    store.material.own.ca_certs = NULL; /* they belong to `wanted` */
    if (err == Q_OK && out != NULL)
        *out = wanted;
    else
        certs_identity_fini(&wanted);
    return store_close(&store, err);
}

/* --- Installing a certificate with its key --- */

/* Sets *wanted to the given identity, with either the given CAs or those that the store already has. */
static enum q_err choose_ca_certs(const struct certs_place *place, const struct certs_identity *there,
                                  const struct certs_identity *given, enum certs_replace replace,
                                  struct certs_identity *wanted, struct q_failure *why)
{
    bool any_given = sk_X509_num(given->ca_certs) > 0;

    *wanted = *given;
    if (any_given && (replace == CERTS_REPLACE_CA_CERTS || sk_X509_num(there->ca_certs) < 1))
        return Q_OK;
    if (any_given && certs_count_on_list(given->ca_certs, there->ca_certs) < sk_X509_num(given->ca_certs))
        return q_fail(why, Q_ERR_BUSY,
                      "The CA in the file is not the one that %s trusts: the file is for another "
                      "arbiter, or the "
                      "arbiter's certificates have been recreated. In the latter case remove that "
                      "directory and begin again "
                      "with -i.",
                      place->dir);
    if (sk_X509_num(there->ca_certs) < 1)
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "There is no CA, neither in %s nor with the certificate. Run "
                      "corosync-qdevice-net-certutil -i -c "
                      "with the arbiter's qnetd-cacert.crt first.",
                      place->dir);
    wanted->ca_certs = there->ca_certs;
    return Q_OK;
}

enum q_err certs_node_install(const struct certs_place *place, const struct certs_identity *identity,
                              enum certs_replace replace, struct q_failure *why)
{
    struct certs_identity wanted = {0};
    bool may_make = sk_X509_num(identity->ca_certs) > 0;
    struct certs_store store;
    enum q_err err;

    if (EVP_PKEY_eq(identity->key, X509_get0_pubkey(identity->cert)) != 1)
        return q_fail(why, Q_ERR_INVALID, "The private key does not belong to the certificate.");
    err = store_load(&store, place, &node_owner, may_make ? CERTS_CREATE : CERTS_CHANGE, why);
    if (err == Q_OK && replace == CERTS_KEEP_CA_CERTS)
        err = check_trust(&store, identity->ca_certs, why);
    if (err == Q_OK)
        err = choose_ca_certs(place, &store.material.own, identity, replace, &wanted, why);
    if (err == Q_OK)
        err = chain_check_client(&wanted, why);
    if (err == Q_OK)
        err = store_replace(&store, &wanted, why);
    return store_close(&store, err);
}

enum q_err certs_node_write(const struct certs_place *place, const char *name, const struct q_buf *bytes,
                            mode_t mode, struct q_failure *why)
{
    struct certs_store store;
    enum q_err err = store_open(&store, place, &node_owner, CERTS_CHANGE, why);

    if (err == Q_OK)
        err = certs_directory_write(&store.directory, name, q_buf_bytes(bytes), bytes->size, mode, why);
    return store_close(&store, err);
}

enum q_err certs_node_load(const struct certs_place *place, struct certs_identity *out, struct q_failure *why)
{
    struct certs_store store;
    enum q_err err = store_load(&store, place, &node_owner, CERTS_READ, why);

    if (err == Q_OK)
        err = store_check_trust(&store, why);
    *out = store.material.own;
    store.material.own = (struct certs_identity){0};
    if (err != Q_OK)
        certs_identity_fini(out);
    return store_close(&store, err);
}
