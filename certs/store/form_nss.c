/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stores certificates in an NSS database, under upstream's nicknames (certificates.md 2).
 *
 * Changes are made in a copy, whose files are then renamed into place. The key file goes first, because extra
 * keys do no harm. The certificate file follows, and marks the database as existing. Unused keys are deleted
 * last, in a separate step.
 *
 * The database may hold more than we use. A change leaves all that as it is, with nicknames and trust.
 */
#include <fcntl.h>
#include <grp.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "certs/logic/name.h"
#include "certs/store/capacity.h"
#include "certs/store/form.h"
#include "certs/store/nss_db.h"
#include "common/tls/nss_objects.h"

/*
 * Detaches from the controlling terminal before root is dropped. Otherwise the unprivileged process could
 * inject input there, which root's shell would run. A session leader stays attached: no shell waits behind
 * it, and detaching would send it SIGHUP.
 */
static void leave_terminal(void)
{
    int terminal = getsid(0) == getpid() ? -1 : open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (terminal < 0)
        return;
    (void)ioctl(terminal, TIOCNOTTY);
    close(terminal);
}

/*
 * Drops root if another user can change the database, because NSS trusts the contents of its files. The whole
 * process then becomes that user, permanently.
 */
static enum q_err become_database_user(const char *dir, enum certs_access access, struct q_failure *why)
{
    struct nss_user user;

    if (!nss_find_user(dir, &user))
        return Q_OK;
    if (user.is_nobody && access != CERTS_READ) /* the private keys would belong to "nobody" afterwards */
        return q_fail(why, Q_ERR_ACCESS,
                      "Group %u can change the certificate database %s. Remove the group's write permission "
                      "there and on the parent directory (chmod -R g-w), then retry.",
                      (unsigned)user.gid, dir);
    leave_terminal();
    if (setgroups(0, NULL) != 0 || setgid(user.gid) != 0 || setuid(user.uid) != 0)
        return certs_fail_errno(why, "Cannot become the owner of", dir);
    certs_dropped_root = true;
    return Q_OK;
}

/* ---- reading ------------------------------------------------------------------------------------------- */

/*
 * Finds this host's certificate. One without its key is returned only if no nickname leads to a better one.
 */
static const struct store_entry *find_own(const struct certs_store *store)
{
    const struct store_entry *own = NULL;

    for (size_t i = 0; i < store->nicknames.count && (own == NULL || !own->has_key); i++) {
        EACH_ENTRY (entry, &store->entries) {
            if (entry_has_nickname(entry, store->nicknames.names[i]) && entry_is_better(entry, own))
                own = entry;
        }
    }
    return own;
}

/* Fills in material.own from the entries. The CA with the usual nickname comes first. */
static enum q_err sort_entries(struct certs_store *store, struct q_failure *why)
{
    const struct store_entry *found = find_own(store);
    struct certs_identity *own = &store->material.own;

    own->ca_certs = sk_X509_new_null();
    own->intermediates = sk_X509_new_null();
    if (own->ca_certs == NULL || own->intermediates == NULL)
        return certs_fail_memory(why);
    EACH_ENTRY (entry, &store->entries) {
        int flags =
            X509_ADD_FLAG_UP_REF | (entry_has_nickname(entry, CERTS_NICK_CA) ? X509_ADD_FLAG_PREPEND : 0);
        bool is_intermediate = entry->is_ca && !entry->has_key && entry != found;

        if ((entry->is_trusted || is_intermediate) &&
            X509_add_cert(entry->is_trusted ? own->ca_certs : own->intermediates, entry->cert, flags) != 1)
            return certs_fail_memory(why);
    }
    if (found == NULL)
        return Q_OK;
    store->nickname = found->nickname;
    own->cert = X509_up_ref(found->cert) == 1 ? found->cert : NULL;
    return found->has_key ? store_take_key(store, found, &own->key, why) : Q_OK;
}

static enum q_err load(struct certs_store *store, struct q_failure *why)
{
    struct nss_db *db;
    enum q_err err = nss_db_open(store->directory.path, NSS_DB_READ, &db, why);

    if (err == Q_OK)
        err = nss_db_close(db, nss_db_list(db, store->owner->trust, &store->entries, why), why);
    if (err == Q_OK)
        err = sort_entries(store, why);
    return err == Q_ERR_NOT_FOUND ? Q_OK : err;
}

static enum q_err find_key(const struct certs_directory *directory, X509 *cert, EVP_PKEY **key,
                           struct q_failure *why)
{
    struct nss_db *db;
    enum q_err err = nss_db_open(directory->path, NSS_DB_READ, &db, why);

    *key = NULL;
    return err == Q_OK ? nss_db_close(db, nss_db_find_key(db, cert, key, why), why) : err;
}

/* ---- writing ------------------------------------------------------------------------------------------- */

/* Opens a copy of the database in ".new", or a new database there if there is none. */
static enum q_err open_copy(const struct certs_directory *directory, struct nss_db **db,
                            struct q_failure *why)
{
    enum q_err err = Q_OK;
    char stage[CERTS_PATH_SIZE];

    for (size_t i = 0; err == Q_OK && i < NSS_DB_FILE_COUNT; i++)
        err = certs_directory_stage_copy(directory, nss_db_files[i], why);
    return err == Q_OK ? nss_db_open(certs_path(directory->path, CERTS_STAGE, stage), NSS_DB_CHANGE, db, why)
                       : err;
}

static enum q_err publish(struct certs_directory *directory, enum q_err err, struct q_failure *why)
{
    for (size_t i = 0; err == Q_OK && i < NSS_DB_FILE_COUNT; i++)
        err = certs_directory_publish(directory, nss_db_files[i], CERTS_MODE_SHARED, why);
    return err;
}

static enum q_err put_own(struct nss_db *db, const struct certs_store *store,
                          const struct certs_identity *own, struct q_failure *why)
{
    enum q_err err = nss_db_put_key(db, own->key, store->nickname, why);

    if (err == Q_OK && !certs_on_list(own->cert, own->ca_certs))
        err = nss_db_put_cert(db, own->cert, store->nickname, "u,u,u", why);
    for (int i = 0; err == Q_OK && i < sk_X509_num(own->intermediates); i++) {
        X509 *cert = sk_X509_value(own->intermediates, i);

        /* Storing a certificate again would erase its nickname and trust. */
        if (!certs_same(cert, own->cert) && !certs_on_list(cert, own->ca_certs) &&
            entries_find(&store->entries, cert) == NULL)
            err = nss_db_put_cert(db, cert, NULL, ",,", why);
    }
    return err;
}

/* Returns whether another certificate that stays in the database has the nickname for the first CA. */
static bool is_nickname_taken(const struct certs_store *store, const struct store_material *m)
{
    EACH_ENTRY (entry, &store->entries) {
        if (!entry->is_dropped && entry_has_nickname(entry, store_ca_nickname(m)) &&
            !certs_same(entry->cert, sk_X509_value(m->own.ca_certs, 0)))
            return true;
    }
    return false;
}

/*
 * Stores the first CA under the nickname that other tools look for. A CA that had that nickname is named by
 * its subject from now on. But no CA takes the nickname from another one if it has a nickname of its own.
 */
static enum q_err put_first_ca(struct nss_db *db, const struct certs_store *store,
                               const struct store_material *m, struct q_failure *why)
{
    X509 *cert = sk_X509_value(m->own.ca_certs, 0);
    const struct store_entry *there = entries_find(&store->entries, cert);
    bool keeps_nickname = there != NULL && there->is_named && (there->has_key || is_nickname_taken(store, m));
    const char *nickname = keeps_nickname ? there->nickname : store_ca_nickname(m);
    enum q_err err = m->ca_key != NULL ? nss_db_put_key(db, m->ca_key, nickname, why) : Q_OK;

    EACH_ENTRY (entry, &store->entries) {
        if (err == Q_OK && !keeps_nickname && entry != there && entry_has_nickname(entry, nickname))
            err = nss_db_rename_cert(db, entry->cert, NULL, why);
    }
    return err == Q_OK ? nss_db_put_cert(db, cert, nickname, m->ca_key != NULL ? "CTu,u,u" : "CT,c,c", why)
                       : err;
}

/* Returns whether the entry is an earlier certificate of this host, which the material's replaces. */
static bool is_superseded(const struct certs_store *store, const struct store_entry *entry,
                          const struct store_material *m)
{
    return m->own.cert != NULL && entry_has_nickname(entry, store->nickname) &&
           !certs_same(entry->cert, m->own.cert) && !certs_on_list(entry->cert, m->own.ca_certs);
}

static enum q_err put_all(struct nss_db *db, const struct certs_store *store, const struct store_material *m,
                          struct q_failure *why)
{
    enum q_err err = Q_OK;

    EACH_ENTRY (entry, &store->entries) {
        if (err == Q_OK && (entry->is_dropped || is_superseded(store, entry, m)))
            err = nss_db_drop_cert(db, entry->cert, why);
    }
    for (int i = 1; err == Q_OK && i < sk_X509_num(m->own.ca_certs); i++) {
        X509 *cert = sk_X509_value(m->own.ca_certs, i);
        const struct store_entry *there = entries_find(&store->entries, cert);

        if (there == NULL || !there->is_trusted)
            err = nss_db_put_cert(db, cert, there != NULL ? there->nickname : NULL, "CT,c,c", why);
    }
    if (err == Q_OK)
        err = put_first_ca(db, store, m, why);
    return err == Q_OK && m->own.cert != NULL ? put_own(db, store, &m->own, why) : err;
}

/*
 * Deletes the keys of removed certificates and of pending requests. This is a separate step after the
 * certificates have been replaced, so that a reader never sees a certificate without its key.
 *
 * A key that has a CA's nickname but no certificate goes only when a rollover replaces the CA of that
 * nickname. It is then left from an interrupted attempt.
 */
static enum q_err drop_idle_keys(struct certs_store *store, const struct store_material *m,
                                 struct q_failure *why)
{
    bool replaces_ca = m->ca_key != NULL && is_nickname_taken(store, m) &&
                       entries_find(&store->entries, sk_X509_value(m->own.ca_certs, 0)) == NULL;
    const char *const nicknames[] = {store->nickname, replaces_ca ? store_ca_nickname(m) : NULL, NULL};
    struct nss_db *db;
    unsigned count = 0;
    enum q_err err = open_copy(&store->directory, &db, why);

    if (err == Q_OK)
        err = nss_db_close(db, nss_db_drop_idle_keys(db, nicknames, &count, why), why);
    if (err != Q_OK || count == 0)
        return err;
    return certs_directory_publish(&store->directory, "key4.db", CERTS_MODE_SHARED, why);
}

/* Returns whether CERTS_EXPORTED_CA is for the material's CA. Of several CAs, it is for the usual one. */
static bool has_default_export(const struct certs_store *store, const struct store_material *m)
{
    const char *nickname = store_ca_nickname(m);

    EACH_ENTRY (entry, &store->entries) {
        if (entry->is_ca && entry->is_named && (entry->has_key || entry->is_trusted) &&
            !entry_has_nickname(entry, nickname))
            return strcmp(nickname, CERTS_NICK_CA) == 0;
    }
    return true;
}

/*
 * Writes the password file, the serial counter and the exported CA. They must be written before the database,
 * whose presence marks the store as complete.
 */
static enum q_err save_texts(struct certs_store *store, const struct store_material *m, struct q_failure *why)
{
    struct certs_directory *directory = &store->directory;
    enum q_err err = Q_OK;

    if (!certs_directory_has(directory, "pwdfile.txt"))
        err = certs_directory_write(directory, "pwdfile.txt", "", 0, CERTS_MODE_SHARED, why);
    if (err != Q_OK || !store->owner->signs)
        return err;
    if (!certs_directory_has(directory, CERTS_UPSTREAM_COUNT))
        err = certs_directory_write(directory, CERTS_UPSTREAM_COUNT, "100\n", 4, CERTS_MODE_SHARED, why);
    return err == Q_OK ? store_export(store, m, has_default_export(store, m), why) : err;
}

static enum q_err save(struct certs_store *store, const struct store_material *m, struct q_failure *why)
{
    struct nss_db *db;
    enum q_err err = certs_form_check(CERTS_NSS, &m->own, why);

    if (err == Q_OK)
        err = save_texts(store, m, why);
    if (err == Q_OK)
        err = open_copy(&store->directory, &db, why);
    if (err == Q_OK)
        err = publish(&store->directory, nss_db_close(db, put_all(db, store, m, why), why), why);
    return err == Q_OK && m->own.cert != NULL ? drop_idle_keys(store, m, why) : err;
}

static enum q_err add_key(struct certs_directory *directory, EVP_PKEY *key, struct q_failure *why)
{
    struct nss_db *db;
    enum q_err err = open_copy(directory, &db, why);

    if (err == Q_OK)
        err = nss_db_close(db, nss_db_put_key(db, key, CERTS_NICK_CLUSTER, why), why);
    return publish(directory, err, why);
}

const struct store_form store_form_nss = {become_database_user, load, save, find_key, add_key};
