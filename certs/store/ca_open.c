/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens the arbiter's store, and finds out which of its certificates we work with.
 *
 * An NSS database may have several CAs and server certificates. Our commands use one of each: the server
 * certificate that the arbiter prefers, and the CA that has signed it. So whatever a backup holds belongs
 * together. During a rollover that CA has lost its nickname to its successor, which signs instead.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "certs/logic/name.h"
#include "certs/store/ca_internal.h"
#include "certs/store/daemon_options.h"

const struct store_owner ca_owner = {
    .nickname = CERTS_NICK_SERVER,
    .file = CERTS_PEM_SERVER,
    .reader_group = "coroqnetd",
    .missing =
        "The arbiter has no certificates. If they were lost, use quorate restore, or else the migration's "
        "copy in /var/backups. For a new arbiter, create them with corosync-qnetd-certutil -i",
    .trust = 'T',
    .signs = true};

/* ---- the CA that signs ---- */

static bool can_sign(const struct certs_store *store, const struct store_entry *entry)
{
    return entry != NULL && entry->is_ca && entry->has_key && !entry_has_nickname(entry, store->nickname);
}

/* Returns whether the entry's key has signed the arbiter's certificate. */
static bool is_issuer(const struct certs_store *store, const struct store_entry *entry)
{
    X509 *own = store->material.own.cert;

    return own != NULL && !certs_same(own, entry->cert) && certs_is_signed_by(own, entry->cert);
}

/* Rates a CA that can sign. A CA without a nickname of its own is a former one, and comes last. */
static int rate_signer(const struct certs_store *store, const struct store_entry *entry)
{
    return 8 * entry->is_named + 4 * entry->is_trusted + 2 * is_issuer(store, entry) +
           entry_has_nickname(entry, CERTS_NICK_CA);
}

const struct store_entry *ca_find_signer(const struct certs_store *store)
{
    const struct store_entry *best = NULL;

    EACH_ENTRY (entry, &store->entries) {
        int lead = best != NULL ? rate_signer(store, entry) - rate_signer(store, best) : 0;

        if (can_sign(store, entry) && (lead > 0 || (lead == 0 && entry_is_better(entry, best))))
            best = entry;
    }
    return best;
}

enum q_err ca_check_signer_trust(const struct certs_store *store, struct q_failure *why)
{
    const struct store_entry *signer = ca_find_signer(store);

    return signer != NULL && !signer->is_trusted ? store_fail_untrusted(store, signer, why) : Q_OK;
}

enum q_err ca_use_signer(struct certs_store *store, const struct store_entry *signer, struct q_failure *why)
{
    struct store_material *m = &store->material;

    certs_take_off_list(signer->cert, m->own.ca_certs);
    if (m->own.ca_certs == NULL)
        m->own.ca_certs = sk_X509_new_null();
    if (X509_add_cert(m->own.ca_certs, signer->cert, X509_ADD_FLAG_UP_REF | X509_ADD_FLAG_PREPEND) != 1)
        return certs_fail_memory(why);
    EVP_PKEY_free(m->ca_key);
    m->ca_key = NULL;
    m->ca_nickname = signer->is_named ? signer->nickname : NULL;
    return store_take_key(store, signer, &m->ca_key, why);
}

enum q_err certs_ca_choose(struct certs_ca *ca, const char *name, struct q_failure *why)
{
    struct certs_store *store = &ca->store;
    const struct store_entry *signer = name != NULL ? entries_find_ca(&store->entries, name)
                                                    : entries_find_nickname(&store->entries, CERTS_NICK_CA);

    if (!can_sign(store, signer) && name == NULL)
        return Q_OK;
    if (!can_sign(store, signer))
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "There is no CA \"%s\" with its private key in %s. Option --list shows the CAs.", name,
                      store->directory.path);
    return signer->is_trusted ? ca_use_signer(store, signer, why) : store_fail_untrusted(store, signer, why);
}

/* ---- opening ---- */

void ca_set_nicknames(struct certs_store *store, const struct nicknames *nicknames)
{
    if (nicknames != NULL)
        store->nicknames = *nicknames;
    else if (strcmp(store->directory.path, CERTS_ARBITER_NSS) == 0)
        daemon_options_nicknames(&store->nicknames);
    if (store->nicknames.count > 0)
        store->nickname = store->nicknames.names[0];
}

enum q_err ca_read(struct certs_store *store, const struct nicknames *nicknames, struct q_failure *why)
{
    const struct store_entry *signer;
    enum q_err err;

    ca_set_nicknames(store, nicknames);
    err = store_read(store, why);
    signer = err == Q_OK ? ca_find_signer(store) : NULL;
    return signer != NULL && signer->is_trusted ? ca_use_signer(store, signer, why) : err;
}

enum q_err certs_ca_open_as(const struct certs_place *place, const struct nicknames *nicknames,
                            enum certs_access access, struct certs_ca **out, struct q_failure *why)
{
    struct certs_ca *a = calloc(1, sizeof(*a));
    enum q_err err;

    *out = NULL;
    if (a == NULL)
        return certs_fail_memory(why);
    a->access = access;
    err = store_open(&a->store, place, &ca_owner, access, why);
    if (err == Q_OK)
        err = ca_read(&a->store, nicknames, why);
    if (err == Q_OK)
        err = store_check_trust(&a->store, why);
    if (err == Q_OK && sk_X509_num(a->store.material.own.ca_certs) < 1)
        err = q_fail(why, Q_ERR_NOT_FOUND,
                     "The certificates in %s are not complete: there is no CA. If it was lost, use quorate "
                     "restore. For a new arbiter, run corosync-qnetd-certutil -i.",
                     place->dir);
    if (err != Q_OK) {
        certs_ca_close(a);
        return err;
    }
    *out = a;
    return Q_OK;
}

enum q_err certs_ca_open(const struct certs_place *place, enum certs_access access, struct certs_ca **out,
                         struct q_failure *why)
{
    return certs_ca_open_as(place, NULL, access, out, why);
}

void certs_ca_close(struct certs_ca *ca)
{
    if (ca != NULL)
        store_close(&ca->store, Q_OK);
    free(ca);
}

/* ---- the rest of the store ---- */

bool ca_is_server(const struct certs_store *store, const struct store_entry *entry)
{
    return entry->has_key && !can_sign(store, entry);
}

bool ca_is_current(const struct certs_store *store, const struct store_entry *entry)
{
    const X509 *current = sk_X509_value(store->material.own.ca_certs, 0);

    return EVP_PKEY_eq(X509_get0_pubkey(entry->cert), X509_get0_pubkey(current)) == 1;
}

bool ca_is_former(const struct certs_store *store, const struct store_entry *entry)
{
    const char *nickname = store_ca_nickname(&store->material);

    if (!entry->is_ca || ca_is_current(store, entry))
        return false;
    /* An administrator's CA has a nickname. It counts only if it is merely a trusted copy. */
    if (entry->is_named && (entry->has_key || !entry->is_trusted))
        return false;
    return entry_has_common_name(entry, CERTS_CA_NAME) || entry_has_nickname(entry, nickname) ||
           entry_has_common_name(entry, nickname) || is_issuer(store, entry);
}

X509 *certs_ca_other_server(const struct certs_ca *ca, size_t index)
{
    EACH_ENTRY (entry, &ca->store.entries) {
        if (ca_is_server(&ca->store, entry) && !entry_has_nickname(entry, ca->store.nickname) && index-- == 0)
            return entry->cert;
    }
    return NULL;
}

enum q_err certs_ca_check_trust(const struct certs_ca *ca, struct q_failure *why)
{
    const struct store_entry *issuer = entries_find_issuer(&ca->store.entries, ca->store.material.own.cert);

    if (can_sign(&ca->store, issuer) && !issuer->is_trusted)
        return store_fail_untrusted(&ca->store, issuer, why);
    return Q_OK;
}

enum q_err certs_ca_check_own(const struct certs_ca *ca, struct q_failure *why)
{
    const struct certs_store *store = &ca->store;
    const struct store_entry *other = entries_find(&store->entries, certs_ca_other_server(ca, 0));

    if (store->material.own.cert != NULL)
        return Q_OK;
    if (other == NULL)
        return q_fail(
            why, Q_ERR_NOT_FOUND,
            "The arbiter has no certificate of its own in %s; corosync-qnetd-certutil -i creates one.",
            store->directory.path);
    return q_fail(
        why, Q_ERR_NOT_FOUND,
        "There is no certificate \"%s\" in %s, but there is \"%s\". If the arbiter is to use that, name it "
        "with the setting cert_nickname in COROSYNC_QNETD_OPTIONS; see corosync-qnetd(8).",
        store->nickname, store->directory.path, other->nickname);
}

bool certs_ca_has_more(const struct certs_ca *ca, char text[CERTS_MORE_SIZE])
{
    const struct certs_store *store = &ca->store;
    const EVP_PKEY *ca_key = store->material.ca_key;

    text[0] = '\0';
    EACH_ENTRY (entry, &store->entries) {
        size_t used = strlen(text);

        if (!entry->has_key || entry_has_nickname(entry, store->nickname) ||
            (ca_key != NULL &&
             (ca_is_former(store, entry) || (entry->key != NULL && EVP_PKEY_eq(entry->key, ca_key) == 1))))
            continue;
        snprintf(text + used, CERTS_MORE_SIZE - used, "%s%s \"%s\"", used > 0 ? ", " : "",
                 entry->is_ca ? "the key of the CA" : "the server certificate", entry->nickname);
    }
    return text[0] != '\0';
}
