/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/form.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <openssl/err.h>

#include "certs/logic/name.h"
#include "certs/x509/encode.h"
#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "common/tls/peer_names.h"

#define EXPORT_NAME_SIZE (NICKNAME_SIZE + sizeof(CERTS_EXPORTED_NAMED_CA("")))

enum q_err store_exists(const struct certs_place *place, const struct store_owner *owner,
                        struct q_failure *why)
{
    errno = 0;
    if (certs_place_exists(place))
        return Q_OK;
    if (errno == EACCES)
        return certs_fail_errno(why, "Cannot look into", place->dir);
    return q_fail(why, Q_ERR_NOT_FOUND, "%s (there is none in %s).", owner->missing, place->dir);
}

enum q_err store_open(struct certs_store *store, const struct certs_place *place,
                      const struct store_owner *owner, enum certs_access access, struct q_failure *why)
{
    struct certs_directory *directory = &store->directory;
    enum q_err err = access == CERTS_CREATE ? Q_OK : store_exists(place, owner, why);
    struct shell_word quoted;

    *store = (struct certs_store){
        .owner = owner, .nickname = owner->nickname, .directory = CERTS_DIRECTORY_CLOSED};
    store->form = place->form == CERTS_PEM ? &store_form_pem : &store_form_nss;
    if (err == Q_OK && store->form->prepare != NULL)
        err = store->form->prepare(place->dir, access, why);
    if (err == Q_OK)
        err = certs_directory_open(directory, place->dir, access, owner->reader_group, why);
    if (err != Q_OK || place->form == CERTS_PEM || !certs_directory_has(directory, "cert8.db") ||
        certs_directory_has(directory, "cert9.db"))
        return err;
    quoted = shell_word(place->dir);
    return q_fail(
        why, Q_ERR_BUSY,
        "%s holds a database of the old format (cert8.db). The daemon can use it as it is; to change it, "
        "convert it first: certutil -N -d sql:%s -f %s/pwdfile.txt -@ %s/pwdfile.txt",
        place->dir, quoted.text, quoted.text, quoted.text);
}

enum q_err store_read(struct certs_store *store, struct q_failure *why)
{
    store_material_fini(&store->material);
    entries_fini(&store->entries);
    if (store->nicknames.count == 0)
        nicknames_add(&store->nicknames, store->owner->nickname);
    store->nickname = store->nicknames.names[0];
    return store->form->load(store, why);
}

enum q_err store_load(struct certs_store *store, const struct certs_place *place,
                      const struct store_owner *owner, enum certs_access access, struct q_failure *why)
{
    enum q_err err = store_open(store, place, owner, access, why);

    return err == Q_OK ? store_read(store, why) : err;
}

enum q_err store_save(struct certs_store *store, const struct store_material *m, struct q_failure *why)
{
    return store->form->save(store, m, why);
}

enum q_err store_take_key(const struct certs_store *store, const struct store_entry *entry, EVP_PKEY **key,
                          struct q_failure *why)
{
    if (entry->key == NULL || EVP_PKEY_up_ref(entry->key) != 1)
        return q_fail(why, Q_ERR_IO,
                      "Cannot export the private key of \"%s\" from the certificate database %s. It is "
                      "damaged, or of a type that this host's NSS or OpenSSL lacks, such as ML-DSA.",
                      entry->nickname, store->directory.path);
    *key = entry->key;
    return Q_OK;
}

void store_drop(struct certs_store *store, const struct store_entry *entry)
{
    store->entries.items[entry - store->entries.items].is_dropped = true;
}

static bool is_root(X509 *cert)
{
    bool is_self_signed = X509_self_signed(cert, 0) == 1;

    ERR_clear_error();
    return is_self_signed;
}

/* Returns whether this entry is one of the CAs or intermediates that `wanted` takes the place of. */
static bool is_replaced(const struct certs_store *store, const struct store_entry *entry,
                        const struct certs_identity *wanted)
{
    const struct certs_identity *present = &store->material.own;

    if (!entry->is_ca || entry->has_key || certs_on_list(entry->cert, wanted->ca_certs) ||
        certs_on_list(entry->cert, wanted->intermediates))
        return false;
    if (entry->is_trusted)
        return true;
    if (!is_root(entry->cert))
        return !entry->is_named || entry == entries_find_issuer(&store->entries, present->cert);
    /* An interrupted change can take the trust from a CA that it was about to remove. */
    return wanted->ca_certs != present->ca_certs &&
           (!entry->is_named || entry_has_nickname(entry, CERTS_NICK_CA));
}

enum q_err store_replace(struct certs_store *store, const struct certs_identity *wanted,
                         struct q_failure *why)
{
    EACH_ENTRY (entry, &store->entries) {
        if (is_replaced(store, entry, wanted))
            store_drop(store, entry);
    }
    return store_save(store, &(struct store_material){.own = *wanted}, why);
}

enum q_err store_close(struct certs_store *store, enum q_err err)
{
    store_material_fini(&store->material);
    entries_fini(&store->entries);
    certs_directory_close(&store->directory);
    return err;
}

void store_material_fini(struct store_material *material)
{
    certs_identity_fini(&material->own);
    EVP_PKEY_free(material->ca_key);
    *material = (struct store_material){0};
}

/* ---- CAs that are not trusted ---- */

/* An intermediate needs no trust, and neither does this host's certificate if it is self-signed. */
static bool lacks_trust(const struct certs_store *store, const struct store_entry *entry)
{
    return entry->is_ca && !entry->is_trusted && (entry->has_key || is_root(entry->cert)) &&
           !entry_has_nickname(entry, store->nickname);
}

/* Appends a command of NSS's certutil that applies to one certificate. */
static void append_certutil(const struct certs_store *store, const struct store_entry *entry,
                            const char *operation, struct q_buf *command)
{
    const char *dir = store->directory.path;
    char path[CERTS_PATH_SIZE];
    struct stat st;

    text_append(command, "certutil %s -d %s -n %s%s", operation, shell_word(dir).text,
                strchr(entry->nickname, ':') != NULL ? "'" NICKNAME_TOKEN "'" : "",
                shell_word(entry->nickname).text);
    /* Without a password, certutil would only print a puzzling note about the empty file. */
    if (stat(certs_path(dir, "pwdfile.txt", path), &st) == 0 && st.st_size > 0)
        text_append(command, " -f %s", shell_word(path).text);
}

static void append_repair(const struct certs_store *store, const struct store_entry *ca,
                          struct q_buf *command)
{
    const char *dir = store->directory.path;
    char path[CERTS_PATH_SIZE], other[CERTS_PATH_SIZE];

    if (store->form == &store_form_pem) {
        /* In a shell of its own, so that sudo before the command covers the redirection too. */
        text_append(command, "sh -c 'openssl x509 -in \"$0\" >>\"$1\"' %s %s",
                    shell_word(certs_path(dir, CERTS_PEM_CA_KEY, path)).text,
                    shell_word(certs_path(dir, CERTS_PEM_CA, other)).text);
        return;
    }
    append_certutil(store, ca, "-M", command);
    text_append(command, " -t CT,c,c");
}

void store_append_removal(const struct certs_store *store, const struct store_entry *ca,
                          struct q_buf *command)
{
    const char *dir = store->directory.path;
    char path[CERTS_PATH_SIZE], other[CERTS_PATH_SIZE];

    if (store->form == &store_form_pem)
        text_append(command, "openssl x509 -in %s -out %s",
                    shell_word(certs_path(dir, CERTS_PEM_CA_KEY, path)).text,
                    shell_word(certs_path(dir, CERTS_PEM_CA, other)).text);
    else
        append_certutil(store, ca, "-D", command);
}

enum q_err store_fail_untrusted(const struct certs_store *store, const struct store_entry *ca,
                                struct q_failure *why)
{
    struct q_buf names = {0}, commands = {0};
    unsigned count = 0;

    EACH_ENTRY (entry, &store->entries) {
        if (ca != NULL ? entry != ca : !lacks_trust(store, entry))
            continue;
        text_append(&names, "%s\"%s\"", count > 0 ? " and " : "", entry->nickname);
        text_append(&commands, "%s", count > 0 ? " && " : "");
        append_repair(store, entry, &commands);
        count++;
    }
    (void)q_fail(why, Q_ERR_UNTRUSTED,
                 count > 1
                     ? "The CAs %.*s are in %s, but are not trusted. If you use them all, run: %.*s"
                     : "The CA %.*s is in %s, but is not trusted. If it is the one that you use, run: %.*s",
                 (int)names.size, (const char *)q_buf_bytes(&names), store->directory.path,
                 (int)commands.size, (const char *)q_buf_bytes(&commands));
    q_buf_fini(&names);
    q_buf_fini(&commands);
    return Q_ERR_UNTRUSTED;
}

enum q_err store_check_trust(const struct certs_store *store, struct q_failure *why)
{
    EACH_ENTRY (entry, &store->entries) {
        if (sk_X509_num(store->material.own.ca_certs) < 1 && lacks_trust(store, entry))
            return store_fail_untrusted(store, NULL, why);
    }
    return Q_OK;
}

/* ---- the CA's certificate, for the nodes ---- */

const char *store_ca_nickname(const struct store_material *material)
{
    return material->ca_nickname != NULL ? material->ca_nickname : CERTS_NICK_CA;
}

STACK_OF(X509) * store_exported(const struct store_material *material)
{
    STACK_OF(X509) *list = sk_X509_dup(material->own.ca_certs);
    X509 *own = material->own.cert;

    for (int i = 1; own != NULL && i < sk_X509_num(list); i++) {
        const X509 *first = sk_X509_value(list, 0), *ca = sk_X509_value(list, i);

        if (certs_is_signed_by(own, ca) &&
            (!certs_is_signed_by(own, first) || tls_has_better_dates(ca, first)))
            sk_X509_unshift(list, sk_X509_delete(list, i)); /* cannot fail: the list does not grow */
    }
    return list;
}

/*
 * Builds the name of a CA's file. Returns false if the nickname, which may be made by hand, does not allow
 * one.
 */
static bool name_export(const char *nickname, char name[EXPORT_NAME_SIZE])
{
    snprintf(name, EXPORT_NAME_SIZE, CERTS_EXPORTED_NAMED_CA("%s"), nickname);
    return certs_nickname_problem(nickname) == NULL;
}

bool store_has_named_export(const struct certs_store *store, const char *nickname)
{
    char name[EXPORT_NAME_SIZE];

    return name_export(nickname, name) && certs_directory_has(&store->directory, name);
}

enum q_err store_export(struct certs_store *store, const struct store_material *m, bool as_default,
                        struct q_failure *why)
{
    const char *nickname = store_ca_nickname(m);
    STACK_OF(X509) *list = store_exported(m);
    enum q_err err = list != NULL ? Q_OK : certs_fail_memory(why);
    char name[EXPORT_NAME_SIZE];
    struct q_buf text = {0};

    for (int i = 0; err == Q_OK && i < sk_X509_num(list); i++) {
        const struct store_entry *entry = entries_find(&store->entries, sk_X509_value(list, i));

        /* Leave out the store's other signing CAs, which have files of their own. */
        if (entry == NULL || !entry->has_key || !entry->is_named || entry_has_nickname(entry, nickname))
            err = certs_encode_exported(sk_X509_value(list, i), &text, why);
    }
    if (err == Q_OK && as_default)
        err = certs_directory_write(&store->directory, CERTS_EXPORTED_CA, q_buf_bytes(&text), text.size,
                                    CERTS_MODE_PUBLIC, why);
    if (err == Q_OK && name_export(nickname, name) &&
        (m->exports_nickname || certs_directory_has(&store->directory, name)))
        err = certs_directory_write(&store->directory, name, q_buf_bytes(&text), text.size, CERTS_MODE_PUBLIC,
                                    why);
    q_buf_fini(&text);
    sk_X509_free(list);
    return err;
}
