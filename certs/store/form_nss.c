/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A store as an NSS database with the packaged nicknames (certificates.md 2). It is changed in a copy, whose
 * files are published one by one: first the keys, which are then more than are used, then the certificates,
 * by which the database counts as being there. Keys that nothing refers to any more go last, by themselves.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "certs/logic/name.h"
#include "certs/store/form.h"
#include "certs/store/nss_db.h"
#include "certs/x509/encode.h"
#include "common/file.h"

/* ---- reading ------------------------------------------------------------------------------------------- */

static enum q_err load_all(struct nss_db *db, const struct store_owner *owner, struct store_material *out,
                           struct q_failure *why)
{
    X509 *authority = NULL;
    enum q_err err = nss_db_find_own(db, owner->nickname, &out->own.cert, &out->own.key, why);

    if ((err == Q_OK || err == Q_ERR_NOT_FOUND) && owner->signs)
        err = nss_db_find_own(db, CERTS_NICK_AUTHORITY, &authority, &out->authority_key, why);
    X509_free(authority);
    if (err == Q_OK || err == Q_ERR_NOT_FOUND)
        err = nss_db_list(db, owner->trust, CERTS_NICK_AUTHORITY, &out->own.authorities, why);
    return err == Q_OK ? nss_db_list(db, 0, NULL, &out->own.intermediates, why) : err;
}

static enum q_err load(const struct certs_folder *folder, const struct store_owner *owner,
                       struct store_material *out, struct q_failure *why)
{
    struct nss_db *db;
    enum q_err err = nss_db_open(folder->path, NSS_DB_READ, &db, why);

    if (err != Q_OK)
        return err == Q_ERR_NOT_FOUND ? Q_OK : err;
    return nss_db_close(db, load_all(db, owner, out, why), why);
}

static enum q_err find_key(const struct certs_folder *folder, X509 *cert, EVP_PKEY **key,
                           struct q_failure *why)
{
    struct nss_db *db;
    enum q_err err = nss_db_open(folder->path, NSS_DB_READ, &db, why);

    return err == Q_OK ? nss_db_close(db, nss_db_find_key(db, cert, key, why), why) : err;
}

/* ---- writing ------------------------------------------------------------------------------------------- */

/*
 * SQLite resolves the database's path and opens journals by that name, and a forged journal makes it delete
 * any file. So where others could rename ".new", root works in a private directory instead.
 */
struct copy {
    struct nss_db *db;
    char path[40];
    int private_fd; /* -1: the copy is in ".new" */
};

/* The copy is empty if there is nothing to be copied. close_copy is needed in any case. */
static enum q_err open_copy(const struct certs_folder *folder, struct copy *copy, struct q_failure *why)
{
    struct certs_folder source = *folder;
    enum q_err err = Q_OK;

    *copy = (struct copy){.path = "/dev/shm/quorate-certs-XXXXXX", .private_fd = -1};
    if (folder->no_follow == 0)
        snprintf(copy->path, sizeof(copy->path), "/proc/self/fd/%d", folder->stage);
    else if (mkdtemp(copy->path) != NULL &&
             (copy->private_fd = open(copy->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) >= 0)
        source.stage = copy->private_fd;
    else
        return certs_fail_errno(why, "Cannot create the directory", copy->path);
    for (size_t i = 0; err == Q_OK && i < NSS_DB_FILE_COUNT; i++)
        err = certs_folder_stage_copy(&source, nss_db_files[i], why);
    return err == Q_OK ? nss_db_open(copy->path, NSS_DB_CHANGE, &copy->db, why) : err;
}

static bool copy_file(int from_fd, int to_fd, const char *name)
{
    struct q_buf bytes = {0};
    int fd = openat(from_fd, name, O_RDONLY | O_CLOEXEC);
    bool copied = fd >= 0 && file_read(fd, SIZE_MAX, &bytes) &&
                  file_write(to_fd, name, q_buf_bytes(&bytes), bytes.size);

    certs_buf_clean(&bytes);
    return copied;
}

/* `err`: the result so far. After Q_OK the files are in ".new". */
static enum q_err close_copy(const struct certs_folder *folder, struct copy *copy, enum q_err err,
                             struct q_failure *why)
{
    err = nss_db_close(copy->db, err, why);
    if (copy->private_fd < 0)
        return err;
    for (size_t i = 0; i < NSS_DB_FILE_COUNT; i++) {
        if (err == Q_OK && !copy_file(copy->private_fd, folder->stage, nss_db_files[i]))
            err = certs_fail_errno(why, "Cannot write to", folder->path);
        unlinkat(copy->private_fd, nss_db_files[i], 0);
    }
    close(copy->private_fd);
    rmdir(copy->path);
    return err;
}

static enum q_err publish(struct certs_folder *folder, enum q_err err, struct q_failure *why)
{
    for (size_t i = 0; err == Q_OK && i < NSS_DB_FILE_COUNT; i++)
        err = certs_folder_publish(folder, nss_db_files[i], CERTS_MODE_SHARED, why);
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

        /* These would lose their nickname and their trust. */
        if (!certs_same(cert, own->cert) && !certs_on_list(cert, own->authorities))
            err = nss_db_put_cert(db, cert, NULL, ",,", why);
    }
    return err;
}

/* The first authority comes after the others, since one of them may have its nickname. */
static enum q_err put_authorities(struct nss_db *db, const struct store_material *m, struct q_failure *why)
{
    const char *trust = m->authority_key != NULL ? "CTu,u,u" : "CT,c,c";
    enum q_err err =
        m->authority_key != NULL ? nss_db_put_key(db, m->authority_key, CERTS_NICK_AUTHORITY, why) : Q_OK;

    for (int i = 1; err == Q_OK && i < sk_X509_num(m->own.authorities); i++)
        err = nss_db_put_cert(db, sk_X509_value(m->own.authorities, i), NULL, "CT,c,c", why);
    return err == Q_OK
               ? nss_db_put_cert(db, sk_X509_value(m->own.authorities, 0), CERTS_NICK_AUTHORITY, trust, why)
               : err;
}

static enum q_err put_all(struct nss_db *db, const struct store_owner *owner, const struct store_material *m,
                          struct q_failure *why)
{
    STACK_OF(X509) *keep = sk_X509_dup(m->own.authorities);
    enum q_err err = Q_OK;

    if (keep == NULL || (m->own.cert != NULL && sk_X509_push(keep, m->own.cert) <= 0))
        err = certs_fail_memory(why);
    if (err == Q_OK)
        err = nss_db_drop_certs(db, keep, m->own.cert != NULL ? owner->nickname : NULL, why);
    sk_X509_free(keep);
    if (err == Q_OK)
        err = put_authorities(db, m, why);
    return err == Q_OK && m->own.cert != NULL ? put_own(db, &m->own, owner->nickname, why) : err;
}

/* After the change that made them idle, never with it: no certificate is ever there without its key. */
static enum q_err drop_idle_keys(struct certs_folder *folder, struct q_failure *why)
{
    struct copy copy;
    unsigned count = 0;
    enum q_err err = open_copy(folder, &copy, why);

    if (err == Q_OK)
        err = nss_db_drop_idle_keys(copy.db, &count, why);
    err = close_copy(folder, &copy, err, why);
    return err == Q_OK && count > 0 ? certs_folder_publish(folder, "key4.db", CERTS_MODE_SHARED, why) : err;
}

/* A store exists as soon as its database does, so these files come before it. */
static enum q_err save_texts(struct certs_folder *folder, const struct store_owner *owner,
                             const struct store_material *m, struct q_failure *why)
{
    STACK_OF(X509) *list = owner->signs ? store_exported(m) : NULL;
    enum q_err err = owner->signs && list == NULL ? certs_fail_memory(why) : Q_OK;
    struct q_buf text = {0};

    if (err == Q_OK && !certs_folder_has(folder, "pwdfile.txt"))
        err = certs_folder_write(folder, "pwdfile.txt", "", 0, CERTS_MODE_SHARED, why);
    if (err == Q_OK && owner->signs && !certs_folder_has(folder, CERTS_PACKAGED_COUNT))
        err = certs_folder_write(folder, CERTS_PACKAGED_COUNT, "100\n", 4, CERTS_MODE_SHARED, why);
    for (int i = 0; err == Q_OK && i < sk_X509_num(list); i++)
        err = certs_encode_exported(sk_X509_value(list, i), &text, why);
    if (err == Q_OK && owner->signs)
        err = certs_folder_write(folder, CERTS_EXPORTED_AUTHORITY, q_buf_bytes(&text), text.size,
                                 CERTS_MODE_PUBLIC, why);
    q_buf_fini(&text);
    sk_X509_free(list);
    return err;
}

static enum q_err save(struct certs_folder *folder, const struct store_owner *owner,
                       const struct store_material *material, struct q_failure *why)
{
    struct copy copy;
    enum q_err err = save_texts(folder, owner, material, why);

    if (err != Q_OK)
        return err;
    err = open_copy(folder, &copy, why);
    if (err == Q_OK)
        err = put_all(copy.db, owner, material, why);
    err = publish(folder, close_copy(folder, &copy, err, why), why);
    return err == Q_OK && material->own.cert != NULL ? drop_idle_keys(folder, why) : err;
}

static enum q_err add_key(struct certs_folder *folder, EVP_PKEY *key, struct q_failure *why)
{
    struct copy copy;
    enum q_err err = open_copy(folder, &copy, why);

    if (err == Q_OK)
        err = nss_db_put_key(copy.db, key, CERTS_NICK_CLUSTER, why);
    return publish(folder, close_copy(folder, &copy, err, why), why);
}

const struct store_form store_form_nss = {load, save, find_key, add_key};
