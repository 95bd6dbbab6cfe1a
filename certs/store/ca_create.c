/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates the arbiter's CAs and server certificates. Nothing here takes the place of an existing CA. */
#include <time.h>

#include "certs/logic/name.h"
#include "certs/store/ca_internal.h"
#include "certs/store/issued.h"
#include "certs/store/roll_over.h"
#include "common/os/clock.h"

/* --- New certificates ------------------------------------------------------------------------------ */

/* Issues a certificate for a key. If `signer` is NULL, the certificate is self-signed. */
static enum q_err certify(struct certs_order *order, const struct certs_signer *signer, EVP_PKEY *key,
                          X509 **cert, struct q_failure *why)
{
    const struct certs_signer self = {.cert = NULL, .key = key};
    enum q_err err = ca_draw_serial(clock_wall_ms(), NULL, &order->serial, why);

    order->now = time(NULL);
    order->public_key = key;
    return err == Q_OK ? certs_issue(order, signer != NULL ? signer : &self, cert, why) : err;
}

enum q_err ca_new_signer(struct store_material *m, const struct certs_ca_params *params, const X509 *former,
                         struct q_failure *why)
{
    struct certs_order order = {.kind = CERTS_KIND_CA,
                                .common_name = store_ca_nickname(m),
                                .numbered = former != NULL,
                                .lifetime_s = params->lifetime_s};
    EVP_PKEY *key;
    X509 *cert = NULL;
    enum q_err err = certs_key_new(CERTS_KIND_CA, &params->key, former, &key, why);

    if (err == Q_OK)
        err = certify(&order, NULL, key, &cert, why);
    if (m->own.ca_certs == NULL)
        m->own.ca_certs = sk_X509_new_null();
    if (err == Q_OK && X509_add_cert(m->own.ca_certs, cert, X509_ADD_FLAG_PREPEND) != 1)
        err = certs_fail_memory(why);
    if (err != Q_OK) {
        X509_free(cert);
        EVP_PKEY_free(key);
        return err;
    }
    EVP_PKEY_free(m->ca_key);
    m->ca_key = key;
    return Q_OK;
}

enum q_err ca_new_server(struct store_material *m, const struct certs_signer *signer,
                         const struct certs_ca_params *params, struct q_failure *why)
{
    const struct certs_signer usual = {.cert = sk_X509_value(m->own.ca_certs, 0), .key = m->ca_key};
    struct certs_order order = {.kind = CERTS_KIND_SERVER,
                                .common_name = CERTS_SERVER_NAME,
                                .alternatives = params->alternatives,
                                .former = params->alternatives == NULL ? m->own.cert : NULL,
                                .lifetime_s = params->lifetime_s};
    EVP_PKEY *key;
    X509 *cert;
    enum q_err err = certs_key_new(CERTS_KIND_SERVER, &params->key, m->own.cert, &key, why);

    if (err == Q_OK)
        err = certify(&order, signer != NULL ? signer : &usual, key, &cert, why);
    if (err != Q_OK) {
        EVP_PKEY_free(key);
        return err;
    }
    X509_free(m->own.cert);
    EVP_PKEY_free(m->own.key);
    m->own.cert = cert;
    m->own.key = key;
    return Q_OK;
}

/* Creates a CA under the name that is asked for, and a server certificate from it. */
static enum q_err new_pair(struct certs_store *store, const struct certs_ca_params *params,
                           struct q_failure *why)
{
    struct store_material *m = &store->material;
    enum q_err err;

    m->ca_nickname = params->ca_name;
    m->exports_nickname = params->ca_name != NULL;
    if (certs_name_same(store_ca_nickname(m), store->nickname))
        return q_fail(why, Q_ERR_INVALID, "The CA and the server certificate cannot both be named \"%s\".",
                      store->nickname);
    err = ca_new_signer(m, params, NULL, why);
    return err == Q_OK ? ca_new_server(m, NULL, params, why) : err;
}

/* --- Making a store -------------------------------------------------------------------------------- */

/* Fails if any certificates have been issued, because a new CA would lock out the nodes that hold them. */
static enum q_err check_nothing_issued(const struct certs_directory *directory, struct q_failure *why)
{
    STACK_OF(X509) * issued;
    size_t count = 0; /* issued certificates, including unreadable ones */
    enum q_err err = issued_all(directory, &issued, &count, why);

    if (err != Q_OK)
        return err;
    count += (size_t)sk_X509_num(issued);
    sk_X509_pop_free(issued, X509_free);
    if (count == 0)
        return Q_OK;
    return q_fail(why, Q_ERR_BUSY,
                  "The certificates in %s are damaged: certificates have been issued, but their CA or its "
                  "key is missing. Restore the directory from a backup. To start over, which locks out all "
                  "nodes, delete it first",
                  directory->path);
}

static bool has_server(const struct certs_store *store)
{
    EACH_ENTRY (entry, &store->entries) {
        if (ca_is_server(store, entry))
            return true;
    }
    return false;
}

/* Returns whether creating PEM files was interrupted before their last one, the list of trusted CAs. */
static bool lacks_only_ca_list(const struct certs_store *store, const struct store_entry *signer)
{
    X509 *own = store->material.own.cert;

    return store->form == &store_form_pem && signer != NULL &&
           !certs_directory_has(&store->directory, CERTS_PEM_CA) &&
           (own == NULL || certs_is_signed_by(own, signer->cert)) &&
           check_nothing_issued(&store->directory, NULL) == Q_OK;
}

/* Completes the material of a store that has some certificates, if it has a CA that can sign. */
static enum q_err complete(struct certs_store *store, const struct certs_ca_params *params,
                           struct q_failure *why)
{
    const struct store_entry *signer = ca_find_signer(store);
    struct store_material *m = &store->material;
    bool is_other_ca =
        signer != NULL && params->ca_name != NULL && !entry_has_nickname(signer, params->ca_name);
    enum q_err err;

    if (lacks_only_ca_list(store, signer) && !is_other_ca) {
        err = ca_use_signer(store, signer, why);
        return err == Q_OK && m->own.cert == NULL ? ca_new_server(m, NULL, params, why) : err;
    }
    if (store_check_trust(store, why) != Q_OK || ca_check_signer_trust(store, why) != Q_OK)
        return Q_ERR_UNTRUSTED;
    if (sk_X509_num(m->own.ca_certs) > 0 && (has_server(store) || is_other_ca))
        return q_fail(why, Q_ERR_BUSY,
                      "A CA already exists in %s. To add a node, run quorate invite. Removing that directory "
                      "to start over locks out all nodes",
                      store->directory.path);
    if (signer == NULL)
        return q_fail(why, Q_ERR_BUSY,
                      "The certificates in %s are damaged: their CA or its key is missing. Restore the "
                      "directory from a backup. To start over, which locks out all nodes, move it away first",
                      store->directory.path);
    m->exports_nickname = params->ca_name != NULL;
    return ca_new_server(m, NULL, params, why);
}

/* Opens the store for a server certificate with the nickname that is asked for, or else the arbiter's. */
static enum q_err load(struct certs_store *store, const struct certs_place *place, enum certs_access access,
                       const char *nickname, struct q_failure *why)
{
    struct nicknames asked = {0};
    enum q_err err = store_open(store, place, &ca_owner, access, why);

    if (nickname != NULL)
        nicknames_add(&asked, nickname);
    return err == Q_OK ? ca_read(store, nickname != NULL ? &asked : NULL, why) : err;
}

enum q_err certs_ca_create(const struct certs_place *place, const struct certs_ca_params *params,
                           struct q_failure *why)
{
    struct certs_store store;
    enum q_err err = load(&store, place, CERTS_CREATE, params->nickname, why);

    if (err == Q_OK && store.entries.count > 0) {
        err = complete(&store, params, why);
    } else if (err == Q_OK) {
        err = check_nothing_issued(&store.directory, why);
        if (err == Q_OK)
            err = new_pair(&store, params, why);
    }
    if (err == Q_OK)
        err = store_save(&store, &store.material, why);
    return store_close(&store, err);
}

/* --- Adding to a store ----------------------------------------------------------------------------- */

/*
 * Checks that both names are new. That of the CA must differ in its subject too, by which NSS finds issuers.
 */
static enum q_err check_new(const struct certs_store *store, const char *ca_name, struct q_failure *why)
{
    const char *taken = NULL;

    if (entries_find_nickname(&store->entries, store->nickname) != NULL)
        taken = store->nickname;
    if (entries_find_nickname(&store->entries, ca_name) != NULL ||
        entries_find_ca(&store->entries, ca_name) != NULL)
        taken = ca_name;
    if (taken != NULL)
        return q_fail(
            why, Q_ERR_BUSY,
            "There is a certificate \"%s\" in %s already. Give new names to both the CA (-C) and the "
            "server certificate (-S).",
            taken, store->directory.path);
    return Q_OK;
}

/* A former CA with its key shows a rollover even if the arbiter's certificate has an unknown nickname. */
static bool is_in_rollover(const struct certs_ca *ca)
{
    EACH_ENTRY (entry, &ca->store.entries) {
        if (certs_ca_can_sign(ca) && entry->has_key && ca_is_former(&ca->store, entry))
            return true;
    }
    return roll_over_has_begun(ca);
}

enum q_err certs_ca_add(const struct certs_place *place, const struct certs_ca_params *params,
                        struct q_failure *why)
{
    struct certs_ca ca;
    struct certs_store *store = &ca.store;
    struct nicknames asked = {0};
    enum q_err err;

    if (place->form == CERTS_PEM)
        return q_fail(why, Q_ERR_INVALID,
                      "PEM files hold only one CA's key and one server certificate. For more, use an NSS "
                      "database.");
    nicknames_add(&asked, params->nickname != NULL ? params->nickname : CERTS_NICK_SERVER);
    err = load(store, place, CERTS_CHANGE, NULL, why);
    if (err == Q_OK && is_in_rollover(&ca))
        err = q_fail(why, Q_ERR_BUSY, "A CA rollover is in progress. Finish it first.");
    if (err == Q_OK)
        err = ca_read(store, &asked, why);
    if (err == Q_OK)
        err = check_new(store, params->ca_name != NULL ? params->ca_name : CERTS_NICK_CA, why);
    if (err == Q_OK)
        err = new_pair(store, params, why);
    if (err == Q_OK)
        err = store_save(store, &store->material, why);
    return store_close(store, err);
}
