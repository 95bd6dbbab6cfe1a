/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stores certificates in an NSS database, under upstream's nicknames (certificates.md 2).
 *
 * Changes are made in a copy, whose files are then renamed into place. The key file goes first, because extra
 * keys do no harm. The certificate file follows, and marks the database as existing. Unused keys are deleted
 * last, in a separate step.
 */
#include <fcntl.h>
#include <grp.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "certs/logic/name.h"
#include "certs/store/form.h"
#include "certs/store/nss_db.h"
#include "certs/x509/encode.h"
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

static enum q_err load_all(struct nss_db *db, const struct store_owner *owner, struct store_material *out,
                           struct q_failure *why)
{
    X509 *ca = NULL;
    enum q_err err = nss_db_find_own(db, owner->nickname, &out->own.cert, &out->own.key, why);

    if ((err == Q_OK || err == Q_ERR_NOT_FOUND) && owner->signs)
        err = nss_db_find_own(db, CERTS_NICK_CA, &ca, &out->ca_key, why);
    X509_free(ca);
    if (err == Q_OK || err == Q_ERR_NOT_FOUND)
        err = nss_db_list(db, owner->trust, CERTS_NICK_CA, &out->own.ca_certs, why);
    return err == Q_OK ? nss_db_list(db, 0, NULL, &out->own.intermediates, why) : err;
}

static enum q_err load(const struct certs_directory *directory, const struct store_owner *owner,
                       struct store_material *out, struct q_failure *why)
{
    struct nss_db *db;
    enum q_err err = nss_db_open(directory->path, NSS_DB_READ, &db, why);

    if (err == Q_OK)
        err = nss_db_close(db, load_all(db, owner, out, why), why);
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

static enum q_err put_own(struct nss_db *db, const struct certs_identity *own, const char *nickname,
                          struct q_failure *why)
{
    enum q_err err = nss_db_put_key(db, own->key, nickname, why);

    if (err == Q_OK)
        err = nss_db_put_cert(db, own->cert, nickname, "u,u,u", why);
    for (int i = 0; err == Q_OK && i < sk_X509_num(own->intermediates); i++) {
        X509 *cert = sk_X509_value(own->intermediates, i);

        /*
         * Skip our own certificate and the CAs. Storing them as intermediates would erase nickname and trust.
         */
        if (!certs_same(cert, own->cert) && !certs_on_list(cert, own->ca_certs))
            err = nss_db_put_cert(db, cert, NULL, ",,", why);
    }
    return err;
}

/* Stores the CAs. The first CA is stored last, because an older CA may still hold its nickname. */
static enum q_err put_ca_certs(struct nss_db *db, const struct store_material *m, struct q_failure *why)
{
    const char *trust = m->ca_key != NULL ? "CTu,u,u" : "CT,c,c";
    enum q_err err = m->ca_key != NULL ? nss_db_put_key(db, m->ca_key, CERTS_NICK_CA, why) : Q_OK;

    for (int i = 1; err == Q_OK && i < sk_X509_num(m->own.ca_certs); i++)
        err = nss_db_put_cert(db, sk_X509_value(m->own.ca_certs, i), NULL, "CT,c,c", why);
    return err == Q_OK ? nss_db_put_cert(db, sk_X509_value(m->own.ca_certs, 0), CERTS_NICK_CA, trust, why)
                       : err;
}

static enum q_err put_all(struct nss_db *db, const struct store_owner *owner, const struct store_material *m,
                          struct q_failure *why)
{
    STACK_OF(X509) *keep = sk_X509_dup(m->own.ca_certs);
    enum q_err err = Q_OK;

    if (keep == NULL || (m->own.cert != NULL && sk_X509_push(keep, m->own.cert) <= 0))
        err = certs_fail_memory(why);
    if (err == Q_OK)
        err = nss_db_drop_certs(db, keep, m->own.cert != NULL ? owner->nickname : NULL, why);
    sk_X509_free(keep);
    if (err == Q_OK)
        err = put_ca_certs(db, m, why);
    return err == Q_OK && m->own.cert != NULL ? put_own(db, &m->own, owner->nickname, why) : err;
}

/*
 * Deletes the keys that no certificate uses. This is a separate step after the certificates have been
 * replaced, so that a reader never sees a certificate without its key.
 */
static enum q_err drop_idle_keys(struct certs_directory *directory, struct q_failure *why)
{
    struct nss_db *db;
    unsigned count = 0;
    enum q_err err = open_copy(directory, &db, why);

    if (err == Q_OK)
        err = nss_db_close(db, nss_db_drop_idle_keys(db, &count, why), why);
    if (err != Q_OK || count == 0)
        return err;
    return certs_directory_publish(directory, "key4.db", CERTS_MODE_SHARED, why);
}

/*
 * Writes the password file, the serial counter and the exported CA. They must be written before the database,
 * whose presence marks the store as complete.
 */
static enum q_err save_texts(struct certs_directory *directory, const struct store_owner *owner,
                             const struct store_material *m, struct q_failure *why)
{
    STACK_OF(X509) *list = owner->signs ? store_exported(m) : NULL;
    enum q_err err = owner->signs && list == NULL ? certs_fail_memory(why) : Q_OK;
    struct q_buf text = {0};

    if (err == Q_OK && !certs_directory_has(directory, "pwdfile.txt"))
        err = certs_directory_write(directory, "pwdfile.txt", "", 0, CERTS_MODE_SHARED, why);
    if (err == Q_OK && owner->signs && !certs_directory_has(directory, CERTS_UPSTREAM_COUNT))
        err = certs_directory_write(directory, CERTS_UPSTREAM_COUNT, "100\n", 4, CERTS_MODE_SHARED, why);
    for (int i = 0; err == Q_OK && i < sk_X509_num(list); i++)
        err = certs_encode_exported(sk_X509_value(list, i), &text, why);
    if (err == Q_OK && owner->signs)
        err = certs_directory_write(directory, CERTS_EXPORTED_CA, q_buf_bytes(&text), text.size,
                                    CERTS_MODE_PUBLIC, why);
    q_buf_fini(&text);
    sk_X509_free(list);
    return err;
}

static enum q_err save(struct certs_directory *directory, const struct store_owner *owner,
                       const struct store_material *material, struct q_failure *why)
{
    struct nss_db *db;
    enum q_err err = save_texts(directory, owner, material, why);

    if (err == Q_OK)
        err = open_copy(directory, &db, why);
    if (err == Q_OK)
        err = publish(directory, nss_db_close(db, put_all(db, owner, material, why), why), why);
    return err == Q_OK && material->own.cert != NULL ? drop_idle_keys(directory, why) : err;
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
