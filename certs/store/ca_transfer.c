/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates an arbiter's store from an external CA, from a backup, or by converting between NSS and PEM. */
#include <unistd.h>

#include "certs/store/ca_internal.h"
#include "certs/store/capacity.h"
#include "certs/store/issued.h"
#include "certs/x509/chain.h"

enum q_err certs_ca_import(const struct certs_place *place, const struct certs_identity *server,
                           struct q_failure *why)
{
    struct certs_ca ca;
    char more[CERTS_MORE_SIZE];
    enum q_err err = chain_check_ca_certs(server->ca_certs, why);

    if (err == Q_OK)
        err = chain_check_server(server, why);
    if (err != Q_OK)
        return err;
    err = store_open(&ca.store, place, &ca_owner, CERTS_CREATE, why);
    if (err == Q_OK)
        err = ca_read(&ca.store, NULL, why);
    if (err == Q_OK && ca_find_signer(&ca.store) != NULL)
        err = q_fail(why, Q_ERR_BUSY,
                     "The arbiter already has a CA of its own in %s. To switch to another CA, move that "
                     "directory away first. Every cluster will then need a new certificate.",
                     place->dir);
    if (err == Q_OK && certs_ca_has_more(&ca, more))
        err = q_fail(why, Q_ERR_BUSY,
                     "An import replaces the trusted CAs, but %s also has %s, which may need them. Use "
                     "NSS's pk12util, or move that directory away first.",
                     place->dir, more);
    if (err == Q_OK)
        err = store_replace(&ca.store, server, why);
    return store_close(&ca.store, err);
}

enum q_err certs_ca_restore(const struct certs_place *place, const struct nicknames *nicknames,
                            const struct certs_identity *server, EVP_PKEY *ca_key, struct q_failure *why)
{
    struct certs_store store;
    enum q_err err = store_open(&store, place, &ca_owner, CERTS_CREATE, why);

    if (err == Q_OK) {
        ca_set_nicknames(&store, nicknames);
        err = store_save(&store, &(struct store_material){.own = *server, .ca_key = ca_key}, why);
    }
    return store_close(&store, err);
}

/* --- Conversion ------------------------------------------------------------------------------------- */

/* Copies a file, or removes it from the target if the source does not have it. */
static enum q_err copy_file(const struct certs_directory *from, struct certs_directory *to, const char *name,
                            struct q_failure *why)
{
    enum q_err err;
    struct q_buf bytes = {0};

    if (!certs_directory_has(from, name))
        return certs_directory_remove(to, name, why);
    err = certs_directory_read(from, name, &bytes, why);
    if (err == Q_OK)
        err = certs_directory_write(to, name, q_buf_bytes(&bytes), bytes.size, CERTS_MODE_SHARED, why);
    q_buf_fini(&bytes);
    return err;
}

/* Copies the issued certificates, the revocations and upstream's serial counter to the converted store. */
static enum q_err copy_records(const struct certs_directory *from, struct certs_directory *to,
                               struct q_failure *why)
{
    STACK_OF(X509) * issued;
    enum q_err err = issued_all(from, &issued, NULL, why);

    for (int i = 0; err == Q_OK && i < sk_X509_num(issued); i++)
        err = issued_add(to, sk_X509_value(issued, i), why);
    sk_X509_pop_free(issued, X509_free);
    if (err == Q_OK)
        err = copy_file(from, to, CERTS_REVOKED, why);
    return err == Q_OK ? copy_file(from, to, CERTS_UPSTREAM_COUNT, why) : err;
}

static enum q_err check_convertible(const struct certs_ca *from, enum certs_form form, struct q_failure *why)
{
    const struct store_material *m = &from->store.material;
    const char *dir = from->store.directory.path;
    char more[CERTS_MORE_SIZE];

    if (store_check_trust(&from->store, why) != Q_OK || ca_check_signer_trust(&from->store, why) != Q_OK)
        return Q_ERR_UNTRUSTED;
    if (sk_X509_num(m->own.ca_certs) < 1)
        return q_fail(why, Q_ERR_NOT_FOUND, "The certificates in %s are not complete.", dir);
    if (certs_ca_check_own(from, why) != Q_OK)
        return Q_ERR_NOT_FOUND;
    if (certs_ca_has_more(from, more))
        return q_fail(
            why, Q_ERR_INVALID,
            "Nothing was copied. PEM files hold only one CA's key and one server certificate, but %s "
            "also has %s.",
            dir, more);
    return certs_form_check(form, &m->own, why);
}

enum q_err certs_ca_convert(const struct certs_place *source, const struct certs_place *target,
                            struct q_failure *why)
{
    struct certs_store to = {.directory = CERTS_DIRECTORY_CLOSED};
    struct certs_ca from;
    struct store_material *material = &from.store.material;
    enum q_err err = store_open(&from.store, source, &ca_owner, CERTS_READ, why);
    bool is_new = access(target->dir, F_OK) != 0;

    if (err == Q_OK)
        err = store_open(&to, target, &ca_owner, CERTS_CREATE, why);
    /* Load the source only now: the target's lock is on the common parent, so it covers both stores. */
    if (err == Q_OK)
        err = ca_read(&from.store, NULL, why);
    if (err == Q_OK)
        err = check_convertible(&from, target->form, why);
    if (err == Q_OK)
        err = copy_records(&from.store.directory, &to.directory, why);
    if (err == Q_OK) {
        ca_set_nicknames(&to, NULL);
        material->exports_nickname = store_has_named_export(&from.store, store_ca_nickname(material));
        err = store_save(&to, material, why);
    }
    store_close(&to, err);
    if (err != Q_OK && is_new)
        (void)rmdir(target->dir); /* only if it is still empty */
    return store_close(&from.store, err);
}
