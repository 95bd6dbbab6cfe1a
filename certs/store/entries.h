/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Every certificate that a store holds, including those that we have no use for. An NSS database may have
 * several CAs and server certificates, and CAs that are not trusted. A command looks here before it creates
 * or removes anything. Internal to certs/store. No I/O.
 */
#ifndef QUORATE_CERTS_STORE_ENTRIES_H
#define QUORATE_CERTS_STORE_ENTRIES_H

#include <stdbool.h>

#include <openssl/x509.h>

#include "certs/failure.h"

struct store_entry {
    X509 *cert;
    EVP_PKEY *key; /* NULL without has_key, or if the key cannot be exported */
    char *nickname;
    /* Somebody has chosen the nickname. We name other certificates, such as a former CA, by their subject. */
    bool is_named;
    bool has_key;
    bool is_ca;
    bool is_trusted; /* it may sign the certificates of this host's peers */
    bool is_dropped; /* see store_drop() */
};

struct store_entries {
    struct store_entry *items;
    size_t count, capacity;
};

#define EACH_ENTRY(entry, entries)                                                                           \
    for (const struct store_entry *(entry) = (entries)->items;                                               \
         (entry) != NULL && (entry) < (entries)->items + (entries)->count; (entry)++)

/*
 * Adds a certificate, and takes its own references. Of `like`, it reads cert, key, has_key and is_trusted. If
 * `nickname` is NULL, the subject is used.
 */
enum q_err entries_add(struct store_entries *entries, struct store_entry like, const char *nickname,
                       struct q_failure *why);
void entries_fini(struct store_entries *entries);

/* Returns whether `a` is preferable to `b`, which may be NULL: by its key, and then by its dates. */
bool entry_is_better(const struct store_entry *a, const struct store_entry *b);

/*
 * These return NULL if there is no such entry. `cert` may be NULL. Several entries can match: a CA that was
 * extended is there twice, with the same key. One with a key is preferred, then a trusted one, and then the
 * one with the better dates.
 */
const struct store_entry *entries_find(const struct store_entries *entries, const X509 *cert);
const struct store_entry *entries_find_nickname(const struct store_entries *entries, const char *nickname);
/* Finds the CA that has signed `cert`, other than `cert` itself. */
const struct store_entry *entries_find_issuer(const struct store_entries *entries, X509 *cert);
/* Finds a CA by its nickname or else by its common name, which is all that PEM files and backups keep. */
const struct store_entry *entries_find_ca(const struct store_entries *entries, const char *name);

bool entry_has_nickname(const struct store_entry *entry, const char *nickname);
bool entry_has_common_name(const struct store_entry *entry, const char *name);

#endif
