/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/entries.h"

#include <stdlib.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "certs/logic/name.h"
#include "certs/logic/nicknames.h"
#include "certs/x509/identity.h"
#include "common/base/array.h"
#include "common/tls/bare_ca.h"
#include "common/tls/peer_names.h"

enum q_err entries_add(struct store_entries *entries, struct store_entry like, const char *nickname,
                       struct q_failure *why)
{
    char *subject = X509_NAME_oneline(X509_get_subject_name(like.cert), NULL, 0);

    like.nickname = subject != NULL ? strdup(nickname != NULL ? nickname : subject) : NULL;
    like.is_named = like.nickname != NULL && strcmp(like.nickname, subject) != 0;
    like.is_ca = like.is_trusted || X509_check_ca(like.cert) != 0 || tls_ca_is_bare(like.cert);
    OPENSSL_free(subject);
    ERR_clear_error();
    if (like.nickname == NULL || !ARRAY_HAS_ROOM(entries->items, entries->count, entries->capacity)) {
        free(like.nickname);
        return certs_fail_memory(why);
    }
    X509_up_ref(like.cert);
    if (like.key != NULL)
        EVP_PKEY_up_ref(like.key);
    entries->items[entries->count++] = like;
    return Q_OK;
}

void entries_fini(struct store_entries *entries)
{
    EACH_ENTRY (entry, entries) {
        X509_free(entry->cert);
        EVP_PKEY_free(entry->key);
        free(entry->nickname);
    }
    free(entries->items);
    *entries = (struct store_entries){0};
}

bool entry_has_nickname(const struct store_entry *entry, const char *nickname)
{
    return strcmp(entry->nickname, nickname) == 0;
}

bool entry_has_common_name(const struct store_entry *entry, const char *name)
{
    char own[NICKNAME_SIZE];

    tls_name_field(X509_get_subject_name(entry->cert), NID_commonName, own, sizeof(own));
    return certs_name_same(own, name);
}

const struct store_entry *entries_find(const struct store_entries *entries, const X509 *cert)
{
    EACH_ENTRY (entry, entries) {
        if (cert != NULL && certs_same(entry->cert, cert))
            return entry;
    }
    return NULL;
}

bool entry_is_better(const struct store_entry *a, const struct store_entry *b)
{
    if (b == NULL)
        return true;
    if (a->has_key != b->has_key)
        return a->has_key;
    return tls_has_better_dates(a->cert, b->cert);
}

/* Returns the CA that is more useful for signing. Trust counts before the dates. `best` may be NULL. */
static const struct store_entry *better(const struct store_entry *best, const struct store_entry *other)
{
    if (best != NULL && best->has_key == other->has_key && best->is_trusted != other->is_trusted)
        return best->is_trusted ? best : other;
    return entry_is_better(other, best) ? other : best;
}

const struct store_entry *entries_find_nickname(const struct store_entries *entries, const char *nickname)
{
    const struct store_entry *found = NULL;

    EACH_ENTRY (entry, entries) {
        if (entry_has_nickname(entry, nickname))
            found = better(found, entry);
    }
    return found;
}

const struct store_entry *entries_find_issuer(const struct store_entries *entries, X509 *cert)
{
    const struct store_entry *found = NULL;

    EACH_ENTRY (entry, entries) {
        if (cert != NULL && entry->is_ca && !certs_same(entry->cert, cert) &&
            certs_is_signed_by(cert, entry->cert))
            found = better(found, entry);
    }
    return found;
}

const struct store_entry *entries_find_ca(const struct store_entries *entries, const char *name)
{
    const struct store_entry *by_nickname = NULL, *by_subject = NULL;

    EACH_ENTRY (entry, entries) {
        if (entry->is_ca && entry_has_nickname(entry, name))
            by_nickname = better(by_nickname, entry);
        else if (entry->is_ca && entry_has_common_name(entry, name))
            by_subject = better(by_subject, entry);
    }
    return by_nickname != NULL ? by_nickname : by_subject;
}
