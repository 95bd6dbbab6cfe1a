/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/nss_objects.h"

#include <grp.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pkcs12.h>

#include <cert.h>
#include <keyhi.h>
#include <pk11pub.h>
#include <prerror.h>
#include <secasn1.h>
#include <secerr.h>
#include <secitem.h>

#include "common/base/array.h"
#include "common/base/one_line.h"
#include "common/base/text.h"
#include "common/tls/peer_names.h"

/*
 * Parameters for encrypting a key on its way into or out of NSS. The password is as random as an AES key, so
 * the rounds add no security, but FIPS mode requires them.
 */
#define TRANSPORT_PASSWORD_RANDOM_SIZE 32
#define TRANSPORT_ROUNDS 1000
#define TRANSPORT_SALT_SIZE 16

#define NOBODY 65534

/* Returns the user with the same name as the group, such as coroqnetd; NULL if there is none. */
static const struct passwd *user_of_group(gid_t gid)
{
    const struct group *group = getgrgid(gid);
    const struct passwd *user = group != NULL ? getpwnam(group->gr_name) : NULL;

    return user != NULL && user->pw_uid != 0 ? user : NULL;
}

static bool find_writer(const char *path, struct nss_user *user)
{
    const struct passwd *entry;
    struct stat st;

    if (stat(path, &st) != 0 || (st.st_uid == 0 && (st.st_gid == 0 || (st.st_mode & S_IWGRP) == 0)))
        return false;
    if (st.st_uid != 0) {
        entry = getpwuid(st.st_uid);
        *user = (struct nss_user){.uid = st.st_uid, .gid = NOBODY};
        if (entry != NULL)
            user->gid = entry->pw_gid;
        else if (st.st_gid != 0)
            user->gid = st.st_gid;
    } else {
        entry = user_of_group(st.st_gid);
        *user = (struct nss_user){
            .uid = entry != NULL ? entry->pw_uid : NOBODY, .gid = st.st_gid, .is_nobody = entry == NULL};
    }
    return true;
}

bool nss_find_user(const char *dir, struct nss_user *user)
{
    static const char *const names[] = {".", "cert9.db", "key4.db", "cert8.db", "key3.db"};
    char path[PATH_MAX];
    struct stat st;
    bool found;

    if (geteuid() != 0)
        return false;
    snprintf(path, sizeof(path), "%s", dir);
    found = find_writer(dirname(path), user);
    /* If only root can enter the directory, it does not matter who owns the files in it. */
    if (!found && stat(dir, &st) == 0 && st.st_uid == 0 && st.st_gid == 0 && (st.st_mode & S_IXOTH) == 0)
        return false;
    for (size_t i = 0; !found && i < ARRAY_COUNT(names); i++) {
        snprintf(path, sizeof(path), "%s/%s", dir, names[i]);
        found = find_writer(path, user);
    }
    return found;
}

const char *nss_reason(void)
{
    PRErrorCode code = PR_GetError();
    const char *text = PR_ErrorToString(code, PR_LANGUAGE_I_DEFAULT);

    return text != NULL && text[0] != '\0' ? text : "unknown NSS error";
}

bool nss_read_password(const char *path, char *password, size_t size)
{
    FILE *file = fopen(path, "re");

    password[0] = '\0';
    if (file == NULL)
        return false;
    if (fgets(password, (int)size, file) == NULL)
        password[0] = '\0';
    fclose(file);
    password[strcspn(password, "\r\n")] = '\0';
    return true;
}

static bool opens_with(PK11SlotInfo *slot, const char *line)
{
    static const char token[] = "NSS Certificate DB:";

    return PK11_CheckUserPassword(slot, text_starts_with(line, token) ? line + strlen(token) : line) ==
           SECSuccess;
}

bool nss_log_in(PK11SlotInfo *slot, char *password)
{
    /* If the database was made with this very file, certutil has taken a BOM for part of the password. */
    if (text_starts_with(password, ONE_LINE_BOM) && opens_with(slot, password))
        return true;
    return opens_with(slot, one_line_password(password));
}

/* Returns whether certificate `a` is preferable to `b`, which may be NULL. A damaged one comes last. */
static bool better(const CERTCertificate *a, const CERTCertificate *b)
{
    X509 *first = nss_to_x509(a);
    X509 *second = b != NULL ? nss_to_x509(b) : NULL;
    bool is_better = second == NULL || (first != NULL && tls_has_better_dates(first, second));

    X509_free(first);
    X509_free(second);
    ERR_clear_error();
    return is_better;
}

bool nss_find_with_key(const char *nickname, CERTCertificate **cert, SECKEYPrivateKey **key)
{
    CERTCertList *list = PK11_FindCertsFromNickname(nickname, NULL);
    bool any = false;

    *cert = NULL;
    *key = NULL;
    if (list == NULL)
        return false;
    for (CERTCertListNode *n = CERT_LIST_HEAD(list); !CERT_LIST_END(n, list); n = CERT_LIST_NEXT(n)) {
        SECKEYPrivateKey *its_key = PK11_FindKeyByAnyCert(n->cert, NULL);

        any = true;
        if (its_key == NULL || !better(n->cert, *cert)) {
            SECKEY_DestroyPrivateKey(its_key);
            continue;
        }
        SECKEY_DestroyPrivateKey(*key);
        if (*cert != NULL)
            CERT_DestroyCertificate(*cert);
        *key = its_key;
        *cert = CERT_DupCertificate(n->cert);
    }
    CERT_DestroyCertList(list);
    return any;
}

X509 *nss_to_x509(const CERTCertificate *cert)
{
    const unsigned char *der = cert->derCert.data;

    return d2i_X509(NULL, &der, (long)cert->derCert.len);
}

/* --- The private key ------------------------------------------------------------------------------ */

static void random_password(unsigned char *text, size_t random_size)
{
    unsigned char random[TRANSPORT_PASSWORD_RANDOM_SIZE];

    if (PK11_GenerateRandom(random, (int)random_size) != SECSuccess)
        abort(); /* there is no way to continue without random numbers */
    for (size_t i = 0; i < random_size; i++)
        snprintf((char *)text + 2 * i, 3, "%02x", random[i]);
    OPENSSL_cleanse(random, sizeof(random));
}

static EVP_PKEY *decrypt_key(const SECItem *der, const unsigned char *password, size_t length)
{
    const unsigned char *data = der->data;
    X509_SIG *encrypted = d2i_X509_SIG(NULL, &data, (long)der->len);
    PKCS8_PRIV_KEY_INFO *info = NULL;
    EVP_PKEY *key = NULL;

    if (encrypted != NULL)
        info = PKCS8_decrypt(encrypted, (const char *)password, (int)length);
    if (info != NULL)
        key = EVP_PKCS82PKEY(info);
    PKCS8_PRIV_KEY_INFO_free(info);
    X509_SIG_free(encrypted);
    return key;
}

enum q_err nss_key_export(PK11SlotInfo *slot, SECKEYPrivateKey *key, EVP_PKEY **out)
{
    unsigned char password[2 * TRANSPORT_PASSWORD_RANDOM_SIZE + 1];
    SECItem item = {.type = siBuffer, .data = password, .len = sizeof(password) - 1};
    SECKEYEncryptedPrivateKeyInfo *info;
    SECItem *der = NULL;

    *out = NULL;
    random_password(password, TRANSPORT_PASSWORD_RANDOM_SIZE);
    info = PK11_ExportEncryptedPrivKeyInfoV2(slot, SEC_OID_AES_256_CBC, SEC_OID_UNKNOWN, SEC_OID_HMAC_SHA256,
                                             &item, key, TRANSPORT_ROUNDS, NULL);
    if (info != NULL)
        der = SEC_ASN1EncodeItem(NULL, NULL, info, SEC_ASN1_GET(SECKEY_EncryptedPrivateKeyInfoTemplate));
    if (der != NULL)
        *out = decrypt_key(der, password, item.len);
    OPENSSL_cleanse(password, sizeof(password));
    if (info != NULL)
        SECKEY_DestroyEncryptedPrivateKeyInfo(info, PR_TRUE);
    if (der == NULL)
        return Q_ERR_ACCESS;
    SECITEM_ZfreeItem(der, PR_TRUE);
    return *out != NULL ? Q_OK : Q_ERR_INVALID;
}

bool nss_key_import(PK11SlotInfo *slot, const EVP_PKEY *key, SECItem *nickname, SECItem *public_value)
{
    unsigned char password[2 * TRANSPORT_PASSWORD_RANDOM_SIZE + 1];
    SECItem item = {.type = siBuffer, .data = password, .len = sizeof(password) - 1}, der = {0};
    PKCS8_PRIV_KEY_INFO *plain = EVP_PKEY2PKCS8(key);
    PLArenaPool *arena = PORT_NewArena(DER_DEFAULT_CHUNKSIZE);
    SECKEYEncryptedPrivateKeyInfo info = {0};
    X509_SIG *encrypted = NULL;
    int length;
    bool good;

    random_password(password, TRANSPORT_PASSWORD_RANDOM_SIZE);
    if (plain != NULL)
        encrypted = PKCS8_encrypt(-1, EVP_aes_256_cbc(), (const char *)password, (int)item.len, NULL,
                                  TRANSPORT_SALT_SIZE, TRANSPORT_ROUNDS, plain);
    length = encrypted != NULL ? i2d_X509_SIG(encrypted, &der.data) : 0;
    der.len = (unsigned)length;
    good = length > 0 && arena != NULL &&
           SEC_ASN1DecodeItem(arena, &info, SEC_ASN1_GET(SECKEY_EncryptedPrivateKeyInfoTemplate), &der) ==
               SECSuccess &&
           PK11_ImportEncryptedPrivateKeyInfo(slot, &info, &item, nickname, public_value, PR_TRUE, PR_TRUE,
                                              EVP_PKEY_is_a(key, "RSA") ? rsaKey : ecKey, KU_ALL,
                                              NULL) == SECSuccess;
    OPENSSL_cleanse(password, sizeof(password));
    OPENSSL_free(der.data);
    PORT_FreeArena(arena, PR_FALSE);
    X509_SIG_free(encrypted);
    PKCS8_PRIV_KEY_INFO_free(plain);
    return good;
}
