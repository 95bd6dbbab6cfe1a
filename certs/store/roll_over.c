/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/roll_over.h"

#include <assert.h>

#include "certs/store/ca_internal.h"
#include "common/base/buf.h"

bool roll_over_has_begun(const struct certs_ca *a)
{
    X509 *own = a->store.material.own.cert;
    const struct store_entry *issuer;

    if (a->store.material.ca_key == NULL || own == NULL || certs_is_signed_by(own, certs_ca_certificate(a)))
        return false;
    /* A CA that was added beside an external one replaces nothing. */
    if (!certs_is_numbered(certs_ca_certificate(a)))
        return false;
    /* An issuer that has kept its nickname is no former CA, but one of several. */
    issuer = entries_find_issuer(&a->store.entries, own);
    return issuer == NULL || !issuer->is_named;
}

/* Saves the store, and reads it again, so that the next step sees what this one has done. */
static enum q_err save(struct certs_ca *a, struct q_failure *why)
{
    const struct nicknames nicknames = a->store.nicknames;
    enum q_err err;

    assert(a->access == CERTS_CHANGE);
    err = store_save(&a->store, &a->store.material, why);
    return err == Q_OK ? ca_read(&a->store, &nicknames, why) : err;
}

static enum q_err fail_external(const struct certs_ca *a, struct q_failure *why)
{
    return q_fail(why, Q_ERR_NOT_FOUND,
                  "The arbiter's certificate in %s comes from an external CA. Get a new one from that "
                  "CA, and install it with --import.",
                  a->store.directory.path);
}

enum q_err roll_over_renew(struct certs_ca *a, const struct certs_ca_params *params, struct q_failure *why)
{
    const struct store_entry *issuer = entries_find_issuer(&a->store.entries, a->store.material.own.cert);
    struct certs_signer signer = {0};
    enum q_err err = certs_ca_check_own(a, why);

    if (err != Q_OK)
        return err;
    if (roll_over_has_begun(a))
        return q_fail(
            why, Q_ERR_BUSY,
            "A CA rollover is in progress. --roll-over finish also renews the arbiter's certificate.");
    if (issuer == NULL || !issuer->has_key)
        return fail_external(a, why);
    signer.cert = issuer->cert;
    err = store_take_key(&a->store, issuer, &signer.key, why);
    if (err == Q_OK)
        err = ca_new_server(&a->store.material, &signer, params, why);
    EVP_PKEY_free(signer.key);
    return err == Q_OK ? save(a, why) : err;
}

/* ---- replacing the CA ---- */

/*
 * Returns whether the entry is a CA with its key, or a server certificate in use, that is not ours to
 * replace.
 */
static bool stands_in_the_way(const struct certs_ca *a, const struct store_entry *entry)
{
    const struct certs_store *store = &a->store;

    if (ca_is_server(store, entry))
        return nicknames_have(&store->nicknames, entry->nickname) &&
               !entry_has_nickname(entry, store->nickname);
    /* A copy of the signing CA is replaced with it, unless it has been given another nickname. */
    if (ca_is_current(store, entry))
        return entry->is_named && !entry_has_nickname(entry, store_ca_nickname(&store->material));
    return entry->has_key && entry->is_trusted && !ca_is_former(store, entry);
}

enum q_err roll_over_check(const struct certs_ca *a, struct q_failure *why)
{
    const struct store_entry *issuer = entries_find_issuer(&a->store.entries, a->store.material.own.cert);

    if (ca_check_signer_trust(&a->store, why) != Q_OK)
        return Q_ERR_UNTRUSTED;
    if (a->store.material.ca_key == NULL)
        return fail_external(a, why);
    if (certs_ca_check_own(a, why) != Q_OK)
        return Q_ERR_NOT_FOUND;
    EACH_ENTRY (entry, &a->store.entries) {
        if (stands_in_the_way(a, entry))
            return q_fail(why, Q_ERR_INVALID,
                          "Nothing was changed. A rollover replaces one CA and one server certificate, but "
                          "the arbiter also uses \"%s\". See \"Use several CAs\" in " Q_DOCDIR
                          "/howto/certificates.md.",
                          entry->nickname);
    }
    if (roll_over_has_begun(a) || certs_is_signed_by(a->store.material.own.cert, certs_ca_certificate(a)))
        return Q_OK;
    return issuer != NULL && issuer->has_key ? certs_ca_check_trust(a, why) : fail_external(a, why);
}

/* Fails if a repeated step is asked for another kind of key than the one that it has made. */
static enum q_err check_repeated(const X509 *made, const struct certs_ca_params *params, const char *advice,
                                 struct q_failure *why)
{
    if (certs_key_fits(X509_get0_pubkey(made), &params->key))
        return Q_OK;
    return q_fail(why, Q_ERR_BUSY, "This step is done already, with another kind of key. %s", advice);
}

/* Creates the new CA, with a name unlike all former ones, since NSS tells CAs apart only by their names. */
enum q_err roll_over_begin(struct certs_ca *a, const struct certs_ca_params *params, struct q_failure *why)
{
    enum q_err err = roll_over_check(a, why);

    if (err == Q_OK && roll_over_has_begun(a))
        err =
            check_repeated(certs_ca_certificate(a), params, "Finish this rollover, then begin another.", why);
    else if (err == Q_OK)
        err = ca_new_signer(&a->store.material, params, certs_ca_certificate(a), why);
    return err == Q_OK ? save(a, why) : err;
}

/*
 * Removes the former CAs. The signing CA stays, and so does any unrelated CA. Trust does not matter here,
 * because an interrupted run may have removed it.
 */
static void drop_former(struct certs_store *store)
{
    struct certs_identity *own = &store->material.own;

    EACH_ENTRY (entry, &store->entries) {
        if (!ca_is_former(store, entry))
            continue;
        store_drop(store, entry);
        certs_take_off_list(entry->cert, own->ca_certs);
        certs_take_off_list(entry->cert, own->intermediates);
    }
}

bool roll_over_locks_out(const struct certs_ca *a, X509 *cert)
{
    const struct store_entry *issuer = entries_find_issuer(&a->store.entries, cert);

    if (issuer == NULL || ca_is_current(&a->store, issuer) || !certs_ca_trusts(a, cert))
        return false;
    /* Even if the node's CA stays, the node may not trust the arbiter's next certificate. */
    return roll_over_has_begun(a) || ca_is_former(&a->store, issuer);
}

enum q_err roll_over_finish(struct certs_ca *a, const struct certs_ca_params *params, struct q_failure *why)
{
    enum q_err err = roll_over_check(a, why);

    if (err != Q_OK)
        return err;
    drop_former(&a->store);
    if (roll_over_has_begun(a))
        err = ca_new_server(&a->store.material, NULL, params, why);
    else
        err = check_repeated(a->store.material.own.cert, params, "To change the arbiter's key, use --renew.",
                             why);
    return err == Q_OK ? save(a, why) : err;
}

bool roll_over_other_ca(const struct certs_ca *a, size_t index, struct q_failure *advice)
{
    const struct certs_store *store = &a->store;
    struct q_buf command = {0};

    EACH_ENTRY (entry, &store->entries) {
        if (!entry->is_trusted || ca_is_current(store, entry) || ca_is_server(store, entry) || index-- > 0)
            continue;
        store_append_removal(store, entry, &command);
        (void)q_fail(advice, Q_ERR_BUSY,
                     "The arbiter still accepts the nodes of the CA \"%s\". If only the current CA's nodes "
                     "are to get in, run: %.*s",
                     entry->nickname, (int)command.size, (const char *)q_buf_bytes(&command));
        q_buf_fini(&command);
        return true;
    }
    return false;
}
