/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Loads credentials from an NSS database in upstream's layout (certificates.md 2). Each load opens the
 * database read-only, copies what it needs, and shuts NSS down again, so that the next load sees changed
 * files.
 */
#include "common/base/shell_word.h"
#include "common/tls/credentials_internal.h"
#include "common/tls/nss_objects.h"
#include "common/tls/vetting.h"

#include <errno.h>
#include <grp.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include <openssl/x509.h>

#include <cert.h>
#include <certdb.h>
#include <keyhi.h>
#include <nss.h>
#include <pk11pub.h>

#define PASSWORD_SIZE_MAX 512

struct nss_load {
    const struct tls_source_nss *src;
    struct q_failure *why;
    bool as_user; /* root reads the database as another user: see nss_find_user() */
    PK11SlotInfo *slot;
    CERTCertificate *cert;
    SECKEYPrivateKey *key;
    CERTCertList *all; /* every certificate of the database */
};

/* --- Files ---------------------------------------------------------------------------------------- */

static bool database_file(const char *dir, const char *name, char *path, size_t size)
{
    snprintf(path, size, "%s/%s", dir, name);
    return access(path, F_OK) == 0;
}

/* Detects the database's format, sets *prefix to match, and checks that its files are readable. */
static enum q_err check_files(struct nss_load *l, const char **prefix)
{
    static const char *const files[2][2] = {{"cert9.db", "key4.db"}, {"cert8.db", "key3.db"}};
    static const char *const prefixes[2] = {"sql:", "dbm:"};
    const char *dir = l->src->dir;
    char path[1024];

    if (access(dir, R_OK | X_OK) != 0 && errno == EACCES)
        return q_fail(l->why, Q_ERR_ACCESS,
                      "The certificate database directory %s cannot be read by this user. Give the user or "
                      "its group read and search permission.",
                      dir);
    for (size_t kind = 0; kind < 2; kind++) {
        if (!database_file(dir, files[kind][0], path, sizeof(path)))
            continue;
        for (size_t i = 0; i < 2; i++) {
            database_file(dir, files[kind][i], path, sizeof(path));
            if (access(path, R_OK) != 0)
                return q_fail(l->why, errno == EACCES ? Q_ERR_ACCESS : Q_ERR_NOT_FOUND,
                              "The certificate database file %s cannot be read: %s. Give the user or its "
                              "group read permission, or recreate the database.",
                              path, strerror(errno));
        }
        *prefix = prefixes[kind];
        return Q_OK;
    }
    return q_fail(
        l->why, Q_ERR_NOT_FOUND,
        "There is no certificate database (cert9.db or cert8.db) in %s. If an arbiter has lost it, use "
        "quorate restore, or else the migration's copy in /var/backups. On a new arbiter, create it with "
        "corosync-qnetd-certutil -i. On a node, run quorate enrol or corosync-qdevice-net-certutil.",
        dir);
}

/* --- Inside the database -------------------------------------------------------------------------- */

static enum q_err log_in(struct nss_load *l)
{
    const char *path = l->src->password_file;
    char password[PASSWORD_SIZE_MAX] = "";
    enum q_err err = Q_OK;
    const char *which = path != NULL ? "in " : "that is empty";

    if (path != NULL && !nss_read_password(path, password, sizeof(password)))
        err = q_fail(l->why, errno == EACCES ? Q_ERR_ACCESS : Q_ERR_NOT_FOUND,
                     "The password file %s of the certificate database %s cannot be opened: %s.", path,
                     l->src->dir, strerror(errno));
    if (err == Q_OK && PK11_NeedLogin(l->slot) && !nss_log_in(l->slot, password))
        err = q_fail(l->why, Q_ERR_ACCESS,
                     "The certificate database %s does not open with the password %s%s: %s.", l->src->dir,
                     which, path != NULL ? path : "; set a password file", nss_reason());
    OPENSSL_cleanse(password, sizeof(password));
    return err;
}

static enum q_err find_own(struct nss_load *l)
{
    bool any = nss_find_with_key(l->src->nickname, &l->cert, &l->key);

    if (l->cert != NULL)
        return Q_OK;
    if (any)
        return q_fail(l->why, Q_ERR_NOT_FOUND,
                      "The certificate \"%s\" in the database %s has no private key there: import it "
                      "together with its key (PKCS #12).",
                      l->src->nickname, l->src->dir);
    return q_fail(l->why, Q_ERR_NOT_FOUND,
                  "There is no certificate \"%s\" in the database %s: list its contents with \"certutil -L "
                  "-d %s\", then correct the setting or import the certificate.",
                  l->src->nickname, l->src->dir, shell_word(l->src->dir).text);
}

static bool is_trusted(const CERTCertificate *cert, enum tls_role role)
{
    CERTCertTrust trust;
    unsigned int wanted = role == TLS_ROLE_SERVER ? CERTDB_TRUSTED_CLIENT_CA : CERTDB_TRUSTED_CA;

    return CERT_GetCertTrust(cert, &trust) == SECSuccess && (trust.sslFlags & wanted) != 0;
}

/*
 * Applies the checks of vetting.h to *cert, a copy of `original`. A refused *cert is freed and set to NULL.
 */
static enum q_err vet(struct nss_load *l, const CERTCertificate *original, X509 **cert)
{
    const char *problem = tls_vetting_certificate(*cert, &(int){0});

    if (problem == NULL)
        return Q_OK;
    X509_free(*cert);
    *cert = NULL;
    return q_fail(l->why, Q_ERR_INVALID,
                  "The certificate \"%s\" in the database %s is refused: %s. Remove it with certutil -D.",
                  original->nickname != NULL ? original->nickname : "", l->src->dir, problem);
}

static enum q_err copy_trusted(struct nss_load *l, enum tls_role role, struct tls_material *m)
{
    const char *peer = role == TLS_ROLE_SERVER ? "client" : "server";

    for (CERTCertListNode *n = CERT_LIST_HEAD(l->all); !CERT_LIST_END(n, l->all); n = CERT_LIST_NEXT(n)) {
        X509 *cert;

        if (!is_trusted(n->cert, role))
            continue;
        cert = nss_to_x509(n->cert);
        if (cert == NULL)
            return q_fail(l->why, Q_ERR_INVALID, "A trusted CA in the database %s is damaged (%s).",
                          l->src->dir, tls_openssl_reason());
        if (vet(l, n->cert, &cert) != Q_OK)
            return Q_ERR_INVALID;
        if (sk_X509_push(m->trusted, cert) <= 0) {
            X509_free(cert);
            return q_fail(l->why, Q_ERR_NO_MEMORY, "Out of memory while loading credentials.");
        }
    }
    if (sk_X509_num(m->trusted) == 0)
        return q_fail(l->why, Q_ERR_INVALID,
                      "No CA in the database %s is trusted for %s certificates (flag %s in the list of "
                      "\"certutil -L -d %s\"): give the CA the trust CT,c,c with \"certutil -M\", or import "
                      "it if it is not listed.",
                      l->src->dir, peer, role == TLS_ROLE_SERVER ? "T" : "C", shell_word(l->src->dir).text);
    return Q_OK;
}

/* Builds the chain of intermediate CAs from the certificates in the database. */
static enum q_err copy_chain(struct nss_load *l, struct tls_material *m)
{
    STACK_OF(X509) *candidates = sk_X509_new_null();
    enum q_err err = candidates == NULL ? Q_ERR_NO_MEMORY : Q_OK;

    for (CERTCertListNode *n = CERT_LIST_HEAD(l->all); err == Q_OK && !CERT_LIST_END(n, l->all);
         n = CERT_LIST_NEXT(n)) {
        X509 *cert = nss_to_x509(n->cert);

        if (cert != NULL && vet(l, n->cert, &cert) == Q_OK && sk_X509_push(candidates, cert) <= 0) {
            X509_free(cert);
            err = Q_ERR_NO_MEMORY;
        }
    }
    if (err == Q_OK)
        err = tls_material_chain_from(m, candidates);
    sk_X509_pop_free(candidates, X509_free);
    if (err != Q_OK)
        return q_fail(l->why, err, "Out of memory while loading credentials.");
    return Q_OK;
}

static enum q_err copy_key(struct nss_load *l, EVP_PKEY **key)
{
    enum q_err err = nss_key_export(l->slot, l->key, key);

    if (err == Q_ERR_ACCESS)
        return q_fail(l->why, err,
                      "The private key of \"%s\" cannot be exported from the database %s: %s. Use PEM files.",
                      l->src->nickname, l->src->dir, nss_reason());
    if (err != Q_OK)
        return q_fail(l->why, err, "The private key of \"%s\" in the database %s cannot be used: %s.",
                      l->src->nickname, l->src->dir, tls_openssl_reason());
    return Q_OK;
}

/* --- Loading --- */

static enum q_err copy_out(struct nss_load *l, enum tls_role role, struct tls_material *m)
{
    enum q_err err;

    l->slot = PK11_GetInternalKeySlot();
    if (l->slot == NULL)
        return q_fail(l->why, Q_ERR_IO, "The certificate database %s cannot be used: %s.", l->src->dir,
                      nss_reason());
    err = log_in(l);
    if (err != Q_OK)
        return err;
    err = find_own(l);
    if (err != Q_OK)
        return err;
    l->all = PK11_ListCertsInSlot(l->slot);
    if (l->all == NULL)
        return q_fail(l->why, Q_ERR_IO, "The certificates of the database %s cannot be listed: %s.",
                      l->src->dir, nss_reason());
    m->cert = nss_to_x509(l->cert);
    if (m->cert == NULL)
        return q_fail(l->why, Q_ERR_INVALID, "The certificate \"%s\" in the database %s is damaged (%s).",
                      l->src->nickname, l->src->dir, tls_openssl_reason());
    err = vet(l, l->cert, &m->cert);
    if (err == Q_OK)
        err = copy_key(l, &m->key);
    if (err != Q_OK)
        return err;
    err = copy_trusted(l, role, m);
    if (err != Q_OK)
        return err;
    return copy_chain(l, m);
}

static void let_go(struct nss_load *l)
{
    if (l->all != NULL)
        CERT_DestroyCertList(l->all);
    if (l->cert != NULL)
        CERT_DestroyCertificate(l->cert);
    SECKEY_DestroyPrivateKey(l->key);
    if (l->slot != NULL)
        PK11_FreeSlot(l->slot);
}

static void warn_about_files(const struct nss_load *l, struct tls_material *m)
{
    char path[1024];

    if (database_file(l->src->dir, "key4.db", path, sizeof(path)) ||
        database_file(l->src->dir, "key3.db", path, sizeof(path)))
        tls_material_warn_if_exposed(m, "private key database", path);
    if (l->src->password_file != NULL)
        tls_material_warn_if_exposed(m, "password file", l->src->password_file);
}

static enum q_err read_database(struct nss_load *l, const char *prefix, enum tls_role role,
                                struct tls_material *m)
{
    char where[1024];
    NSSInitContext *nss;
    enum q_err err;

    snprintf(where, sizeof(where), "%s%s", prefix, l->src->dir);
    nss = NSS_InitContext(where, "", "", SECMOD_DB, NULL,
                          NSS_INIT_READONLY | NSS_INIT_NOMODDB | NSS_INIT_NOROOTINIT);
    if (nss == NULL)
        return q_fail(l->why, Q_ERR_IO, "The certificate database %s cannot be opened: %s.%s", l->src->dir,
                      nss_reason(), l->as_user ? NSS_USER_HINT : "");
    err = copy_out(l, role, m);
    let_go(l);
    if (NSS_ShutdownContext(nss) != SECSuccess && err == Q_OK)
        err = q_fail(l->why, Q_ERR_IO, "NSS did not close the certificate database %s: %s.", l->src->dir,
                     nss_reason());
    return err;
}

enum q_err tls_material_from_nss(const struct tls_source_nss *src, enum tls_role role, struct tls_material *m,
                                 struct q_failure *why)
{
    struct nss_load l = {.src = src, .why = why};
    const char *prefix = NULL;
    struct nss_user user;
    enum q_err err;

    if (asprintf(&m->source, "NSS database %s, certificate \"%s\"", src->dir, src->nickname) < 0) {
        m->source = NULL;
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while loading credentials.");
    }
    err = check_files(&l, &prefix);
    if (err != Q_OK)
        return err;
    l.as_user = nss_find_user(src->dir, &user);
    if (l.as_user) {
        (void)setgroups(0, NULL); /* not restored later: root needs no supplementary groups */
        (void)setfsgid(user.gid);
        (void)setfsuid(user.uid);
    }
    err = read_database(&l, prefix, role, m);
    if (l.as_user) {
        (void)setfsuid(0);
        (void)setfsgid(getegid());
    }
    if (err == Q_OK)
        warn_about_files(&l, m);
    return err;
}
