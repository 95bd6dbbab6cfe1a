/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates an arbiter's store from an external CA, from a backup, or by converting between NSS and PEM. */
#include <stdlib.h>

#include "certs/store/ca_internal.h"
#include "certs/store/issued.h"
#include "certs/x509/chain.h"

enum q_err certs_ca_import(const struct certs_place *place, const struct certs_identity *server,
                           struct q_failure *why)
{
    struct store_material material = {.own = *server};
    struct certs_store store;
    enum q_err err = chain_check_ca_certs(server->ca_certs, why);

    if (err == Q_OK)
        err = chain_check_server(server, why);
    if (err != Q_OK)
        return err;
    err = store_load(&store, place, &ca_owner, CERTS_CREATE, why);
    if (err == Q_OK && store.material.ca_key != NULL)
        err = q_fail(why, Q_ERR_BUSY,
                     "The arbiter already has a CA of its own in %s. To switch to another CA, move that "
                     "directory away first. Every cluster will then need a new certificate.",
                     place->dir);
    if (err == Q_OK)
        err = store_save(&store, &material, why);
    return store_close(&store, err);
}

enum q_err certs_ca_restore(const struct certs_place *place, const struct certs_identity *server,
                            EVP_PKEY *ca_key, struct q_failure *why)
{
    struct certs_store store;
    enum q_err err = store_open(&store, place, &ca_owner, CERTS_CREATE, why);

    if (err == Q_OK)
        err = store_save(&store, &(struct store_material){*server, ca_key}, why);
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

enum q_err certs_ca_convert(const struct certs_place *source, const struct certs_place *target,
                            struct q_failure *why)
{
    struct certs_store from, to = {.directory = CERTS_DIRECTORY_CLOSED};
    enum q_err err = store_open(&from, source, &ca_owner, CERTS_READ, why);

    if (err == Q_OK)
        err = store_open(&to, target, &ca_owner, CERTS_CREATE, why);
    /* Load the source only now: the target's lock is on the common parent, so it covers both stores. */
    if (err == Q_OK)
        err = from.form->load(&from.directory, &ca_owner, &from.material, why);
    if (err == Q_OK && (sk_X509_num(from.material.own.ca_certs) < 1 || from.material.own.cert == NULL))
        err = q_fail(why, Q_ERR_NOT_FOUND, "The certificates in %s are not complete.", source->dir);
    if (err == Q_OK)
        err = copy_records(&from.directory, &to.directory, why);
    if (err == Q_OK)
        err = store_save(&to, &from.material, why);
    store_close(&to, err);
    return store_close(&from, err);
}
