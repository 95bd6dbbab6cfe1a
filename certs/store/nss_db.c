/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/store/nss_db.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/core_names.h>
#include <openssl/x509.h>

#include <cert.h>
#include <certdb.h>
#include <keyhi.h>
#include <nss.h>
#include <pk11pub.h>
#include <secerr.h>
#include <secitem.h>
#include <secport.h>

#include "certs/x509/identity.h"
#include "certs/store/place.h"
#include "common/tls/nss_objects.h"

#define PASSWORD_SIZE_MAX 512
#define REPLACED_KEY "replaced key" /* the nickname of a key whose certificate has been removed */

const char *const nss_db_files[NSS_DB_FILE_COUNT] = {"pkcs11.txt", "key4.db", "cert9.db"};

struct nss_db {
    char *dir;
    NSSInitContext *context;
    PK11SlotInfo *slot;
};

static enum q_err fail_nss(struct q_failure *why, const struct nss_db *db, const char *what)
{
    char path[PATH_MAX];

    return q_fail(why, Q_ERR_IO, "%s the certificate database %s: %s.", what,
                  realpath(db->dir, path) != NULL ? path : db->dir, nss_reason());
}

/* --- Opening and closing --------------------------------------------------------------------------- */

static enum q_err log_in(struct nss_db *db, struct q_failure *why)
{
    char password[PASSWORD_SIZE_MAX] = "";
    char path[CERTS_PATH_SIZE];
    enum q_err err = Q_OK;

    if (!PK11_NeedLogin(db->slot))
        return Q_OK;
    (void)nss_read_password(certs_path(db->dir, "pwdfile.txt", path), password, sizeof(password));
    if (!nss_log_in(db->slot, password))
        err = q_fail(
            why, Q_ERR_ACCESS,
            "The certificate database %s does not open with the password in its file pwdfile.txt (the file "
            "that certutil's option -f names). Write the password there.",
            db->dir);
    explicit_bzero(password, sizeof(password));
    return err;
}

static enum q_err open_slot(struct nss_db *db, enum nss_db_access mode, struct q_failure *why)
{
    db->slot = PK11_GetInternalKeySlot();
    if (db->slot == NULL)
        return fail_nss(why, db, "Cannot use");
    if (mode == NSS_DB_CHANGE && PK11_NeedUserInit(db->slot)) {
        if (PK11_InitPin(db->slot, NULL, "") != SECSuccess)
            return fail_nss(why, db, "Cannot make");
        return Q_OK;
    }
    return log_in(db, why);
}

/*
 * Creates pkcs11.txt, as certutil -N does. Left to itself, NSS would record the path of our staging directory
 * in that file. The path can stay empty, since NSS ignores it for a database that is opened by path.
 */
static enum q_err write_module_list(const char *dir, struct q_failure *why)
{
    static const char text[] =
        "library=\nname=NSS Internal PKCS #11 Module\nparameters=configdir='' certPrefix='' keyPrefix='' "
        "secmod='secmod.db' flags= updatedir='' updateCertPrefix='' updateKeyPrefix='' updateid='' "
        "updateTokenDescription='' \nNSS=Flags=internal,critical trustOrder=75 cipherOrder=100 "
        "slotParams=(1={slotFlags=[ECC,RSA,DSA,DH,RC2,RC4,DES,RANDOM,SHA1,MD5,MD2,SSL,TLS,AES,Camellia,SEED,"
        "SHA256,SHA512] askpw=any timeout=30})\n\n";
    char path[CERTS_PATH_SIZE];
    FILE *file = fopen(certs_path(dir, "pkcs11.txt", path), "wxe");
    bool is_written;

    /* An existing file is kept. NSS reports a directory that it cannot use. */
    if (file == NULL)
        return Q_OK;
    is_written = fputs(text, file) != EOF;
    if (fclose(file) != 0 || !is_written)
        return certs_fail_errno(why, "Cannot write", path);
    return Q_OK;
}

enum q_err nss_db_open(const char *dir, enum nss_db_access mode, struct nss_db **out, struct q_failure *why)
{
    PRUint32 flags = NSS_INIT_NOROOTINIT | NSS_INIT_NOMODDB;
    struct nss_db *db = calloc(1, sizeof(*db));
    char path[CERTS_PATH_SIZE], *where = NULL;
    enum q_err err = Q_OK;

    *out = NULL;
    if (db == NULL)
        return certs_fail_memory(why);
    if ((db->dir = strdup(dir)) == NULL || asprintf(&where, "sql:%s", dir) < 0)
        err = certs_fail_memory(why);
    else if (mode == NSS_DB_CHANGE)
        err = write_module_list(dir, why);
    else if (access(certs_path(dir, "cert9.db", path), F_OK) != 0)
        err = q_fail(why, Q_ERR_NOT_FOUND, "There is no certificate database (cert9.db) in %s.", dir);
    if (err == Q_OK) {
        db->context = NSS_InitContext(where, "", "", SECMOD_DB, NULL,
                                      mode == NSS_DB_READ ? flags | NSS_INIT_READONLY : flags);
        err = db->context == NULL ? fail_nss(why, db, "Cannot open") : open_slot(db, mode, why);
    }
    free(where);
    if (err != Q_OK)
        return nss_db_close(db, err, why);
    *out = db;
    return Q_OK;
}

enum q_err nss_db_close(struct nss_db *db, enum q_err err, struct q_failure *why)
{
    if (db == NULL)
        return err;
    if (db->slot != NULL)
        PK11_FreeSlot(db->slot);
    if (db->context != NULL && NSS_ShutdownContext(db->context) != SECSuccess && err == Q_OK)
        err = fail_nss(why, db, "NSS cannot close");
    free(db->dir);
    free(db);
    return err;
}

/* --- Certificates ---------------------------------------------------------------------------------- */

static CERTCertificate *to_nss(X509 *cert)
{
    unsigned char *der = NULL;
    int length = i2d_X509(cert, &der);
    SECItem item = {.type = siBuffer, .data = der, .len = (unsigned int)length};
    CERTCertificate *out = NULL;

    if (length > 0)
        out = CERT_NewTempCertificate(CERT_GetDefaultCertDB(), &item, NULL, PR_FALSE, PR_TRUE);
    OPENSSL_free(der);
    return out;
}

/*
 * Returns whether `cert` is a CA that already has the wanted trust flags. Setting them again would renew
 * their signature in key4.db, and so invalidate the previous cert9.db.
 */
static bool is_trusted(CERTCertificate *cert, const CERTCertTrust *wanted)
{
    const unsigned ca = CERTDB_TRUSTED_CA | CERTDB_TRUSTED_CLIENT_CA;
    CERTCertTrust trust;

    return (wanted->sslFlags & ca) != 0 && CERT_GetCertTrust(cert, &trust) == SECSuccess &&
           (wanted->sslFlags & ca & ~trust.sslFlags) == 0;
}

static bool same(const CERTCertificate *a, X509 *b)
{
    X509 *copy = nss_to_x509(a);
    bool equal = copy != NULL && certs_same(copy, b);

    X509_free(copy);
    return equal;
}

/* Returns the database's copy of a certificate, for the caller to destroy, or NULL. */
static CERTCertificate *find_cert(struct nss_db *db, X509 *cert)
{
    CERTCertList *all = PK11_ListCertsInSlot(db->slot);
    CERTCertificate *found = NULL;

    if (all == NULL)
        return NULL;
    for (CERTCertListNode *n = CERT_LIST_HEAD(all); found == NULL && !CERT_LIST_END(n, all);
         n = CERT_LIST_NEXT(n)) {
        if (same(n->cert, cert))
            found = CERT_DupCertificate(n->cert);
    }
    CERT_DestroyCertList(all);
    return found;
}

/* NSS puts the name of its token, and a colon, before a nickname that has a colon itself. */
static const char *nickname_of(const CERTCertificate *cert)
{
    const char *colon = cert->nickname != NULL ? strchr(cert->nickname, ':') : NULL;

    return colon != NULL ? colon + 1 : cert->nickname;
}

enum q_err nss_db_rename_cert(struct nss_db *db, X509 *cert, const char *nickname, struct q_failure *why)
{
    char *subject = X509_NAME_oneline(X509_get_subject_name(cert), NULL, 0);
    const char *name = nickname != NULL ? nickname : subject;
    CERTCertificate *found = find_cert(db, cert);
    enum q_err err = Q_OK;

    if (name == NULL)
        err = certs_fail_memory(why);
    else if (found != NULL && (found->nickname == NULL || strcmp(nickname_of(found), name) != 0) &&
             __PK11_SetCertificateNickname(found, name) != SECSuccess)
        err = fail_nss(why, db, "Cannot rename a certificate in");
    if (found != NULL)
        CERT_DestroyCertificate(found);
    OPENSSL_free(subject);
    return err;
}

enum q_err nss_db_put_cert(struct nss_db *db, X509 *cert, const char *nickname, const char *trust,
                           struct q_failure *why)
{
    char *subject = X509_NAME_oneline(X509_get_subject_name(cert), NULL, 0);
    const char *name = nickname != NULL ? nickname : subject;
    CERTCertificate *item = to_nss(cert);
    CERTCertTrust flags;
    enum q_err err = name != NULL ? nss_db_rename_cert(db, cert, name, why) : certs_fail_memory(why);

    memset(&flags, 0, sizeof(flags));
    if (err == Q_OK && (item == NULL || CERT_DecodeTrustString(&flags, trust) != SECSuccess ||
                        PK11_ImportCert(db->slot, item, CK_INVALID_HANDLE, name, PR_FALSE) != SECSuccess))
        err = fail_nss(why, db, "Cannot add a certificate to");
    if (err == Q_OK && !is_trusted(item, &flags) &&
        CERT_ChangeCertTrust(CERT_GetDefaultCertDB(), item, &flags) != SECSuccess)
        err = fail_nss(why, db, "Cannot set the trust of a certificate in");
    if (item != NULL)
        CERT_DestroyCertificate(item);
    OPENSSL_free(subject);
    return err;
}

enum q_err nss_db_drop_cert(struct nss_db *db, X509 *cert, struct q_failure *why)
{
    CERTCertificate *found = find_cert(db, cert);
    SECKEYPrivateKey *key = found != NULL ? PK11_FindKeyByAnyCert(found, NULL) : NULL;
    enum q_err err = Q_OK;

    if (found == NULL || (key != NULL && PK11_SetPrivateKeyNickname(key, REPLACED_KEY) != SECSuccess) ||
        SEC_DeletePermCertificate(found) != SECSuccess)
        err = fail_nss(why, db, "Cannot remove a certificate from");
    SECKEY_DestroyPrivateKey(key);
    if (found != NULL)
        CERT_DestroyCertificate(found);
    return err;
}

static enum q_err list_one(struct nss_db *db, CERTCertificate *cert, char flag, struct store_entries *out,
                           struct q_failure *why)
{
    const unsigned wanted = flag == 'C' ? CERTDB_TRUSTED_CA : CERTDB_TRUSTED_CLIENT_CA;
    SECKEYPrivateKey *key = PK11_FindKeyByAnyCert(cert, NULL);
    struct store_entry entry = {.cert = nss_to_x509(cert), .has_key = key != NULL};
    CERTCertTrust trust;
    enum q_err err = Q_OK;

    entry.is_trusted = CERT_GetCertTrust(cert, &trust) == SECSuccess && (trust.sslFlags & wanted) != 0;
    if (key != NULL)
        (void)nss_key_export(db->slot, key, &entry.key); /* a failure matters only if the key is needed */
    if (entry.cert != NULL)
        err = entries_add(out, entry, nickname_of(cert), why);
    else if (key != NULL)
        err = q_fail(why, Q_ERR_INVALID, "The certificate \"%s\" in the database %s is damaged.",
                     cert->nickname != NULL ? cert->nickname : "", db->dir);
    SECKEY_DestroyPrivateKey(key);
    X509_free(entry.cert);
    EVP_PKEY_free(entry.key);
    return err;
}

enum q_err nss_db_list(struct nss_db *db, char flag, struct store_entries *out, struct q_failure *why)
{
    CERTCertList *all = PK11_ListCertsInSlot(db->slot);
    enum q_err err = Q_OK;

    if (all == NULL)
        return fail_nss(why, db, "Cannot list");
    for (CERTCertListNode *n = CERT_LIST_HEAD(all); err == Q_OK && !CERT_LIST_END(n, all);
         n = CERT_LIST_NEXT(n))
        err = list_one(db, n->cert, flag, out, why);
    CERT_DestroyCertList(all);
    return err;
}

/* --- Keys -------------------------------------------------------------------------------------------- */

/* Gets the value by which NSS looks up a key: the RSA modulus, or the public point on the curve. */
static bool public_value(const EVP_PKEY *key, SECItem *value)
{
    unsigned char *bytes = NULL;
    size_t size = 0;

    if (EVP_PKEY_is_a(key, "RSA")) {
        BIGNUM *modulus = NULL;

        if (EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_RSA_N, &modulus) != 1)
            return false;
        size = (size_t)BN_num_bytes(modulus);
        bytes = OPENSSL_malloc(size);
        if (bytes != NULL)
            BN_bn2bin(modulus, bytes);
        BN_free(modulus);
    } else {
        size = EVP_PKEY_get1_encoded_public_key((EVP_PKEY *)(uintptr_t)key, &bytes);
    }
    *value = (SECItem){.type = siBuffer, .data = bytes, .len = (unsigned int)size};
    return bytes != NULL && size > 0;
}

/* Finds the private key for a result of public_value(). Returns NULL if the database has none. */
static SECKEYPrivateKey *find_private(struct nss_db *db, SECItem *value)
{
    SECItem *id = PK11_MakeIDFromPubKey(value);
    SECKEYPrivateKey *found = id != NULL ? PK11_FindKeyByKeyID(db->slot, id, NULL) : NULL;

    SECITEM_FreeItem(id, PR_TRUE);
    return found;
}

enum q_err nss_db_put_key(struct nss_db *db, const EVP_PKEY *key, const char *nickname, struct q_failure *why)
{
    SECItem name = {.type = siBuffer,
                    .data = (unsigned char *)(uintptr_t)nickname,
                    .len = (unsigned int)strlen(nickname)};
    SECItem value = {0};
    SECKEYPrivateKey *there = NULL;
    enum q_err err = Q_OK;

    if (!public_value(key, &value))
        err = certs_fail_openssl(why, "Cannot encode a private key");
    else if ((there = find_private(db, &value)) == NULL && !nss_key_import(db->slot, key, &name, &value))
        err = fail_nss(why, db, "Cannot add a private key to");
    SECKEY_DestroyPrivateKey(there);
    OPENSSL_free(value.data);
    return err;
}

enum q_err nss_db_find_key(struct nss_db *db, const X509 *cert, EVP_PKEY **key, struct q_failure *why)
{
    SECItem value = {0};
    SECKEYPrivateKey *found = public_value(X509_get0_pubkey(cert), &value) ? find_private(db, &value) : NULL;
    enum q_err err = Q_OK;

    *key = NULL;
    OPENSSL_free(value.data);
    if (found == NULL)
        return q_fail(why, Q_ERR_NOT_FOUND, "The database %s has no private key for this certificate.",
                      db->dir);
    if (nss_key_export(db->slot, found, key) != Q_OK)
        err = fail_nss(why, db, "Cannot export a private key from");
    SECKEY_DestroyPrivateKey(found);
    return err;
}

static bool may_be_dropped(SECKEYPrivateKey *key, const char *const *nicknames)
{
    char *own = PK11_GetPrivateKeyNickname(key);
    bool is_listed = own != NULL && strcmp(own, REPLACED_KEY) == 0;

    for (; own != NULL && *nicknames != NULL; nicknames++)
        is_listed |= strcmp(own, *nicknames) == 0;
    PORT_Free(own);
    return is_listed;
}

enum q_err nss_db_drop_idle_keys(struct nss_db *db, const char *const *nicknames, unsigned *count,
                                 struct q_failure *why)
{
    SECKEYPrivateKeyList *keys = PK11_ListPrivateKeysInSlot(db->slot);
    enum q_err err = Q_OK;

    *count = 0;
    if (keys == NULL)
        return Q_OK;
    for (SECKEYPrivateKeyListNode *n = PRIVKEY_LIST_HEAD(keys); err == Q_OK && !PRIVKEY_LIST_END(n, keys);
         n = PRIVKEY_LIST_NEXT(n)) {
        CERTCertificate *cert;

        if (!may_be_dropped(n->key, nicknames))
            continue;
        cert = PK11_GetCertFromPrivateKey(n->key);
        if (cert != NULL)
            CERT_DestroyCertificate(cert);
        else if (PK11_DeleteTokenPrivateKey(SECKEY_CopyPrivateKey(n->key), PR_TRUE) !=
                 SECSuccess) /* the call frees its argument, hence the copy */
            err = fail_nss(why, db, "Cannot remove a private key from");
        else
            (*count)++;
    }
    SECKEY_DestroyPrivateKeyList(keys);
    return err;
}
