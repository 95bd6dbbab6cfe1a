/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Operations on an open NSS database: finding a certificate with its key, and converting NSS objects to
 * OpenSSL's. Call them only while an NSS context is open, and free all returned NSS objects before closing
 * it.
 */
#ifndef QUORATE_COMMON_TLS_NSS_OBJECTS_H
#define QUORATE_COMMON_TLS_NSS_OBJECTS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <certt.h>
#include <keythi.h>
#include <secmodt.h>

#include "common/base/err.h"

struct nss_user {
    uid_t uid;
    gid_t gid;
    bool is_nobody; /* only a group can write, and `uid` is the user "nobody" */
};

/*
 * Finds the user, other than root, who can change or replace the database in this directory. NSS trusts its
 * files, so root must open them with that user's rights. False: there is no such user, or the caller is not
 * root.
 */
bool nss_find_user(const char *dir, struct nss_user *user);

/* Appended to the error message if the database cannot be opened as the user from nss_find_user(). */
#define NSS_USER_HINT " Users other than root can change it, so they must be able to read it too."

/* Returns the reason of the last failure in NSS, in its words; never NULL. */
const char *nss_reason(void);

/*
 * Reads the first line of a password file as certutil takes it: a token name before the password is skipped.
 * False with errno: it cannot be opened. Clean the password after use.
 */
bool nss_read_password(const char *path, char *password, size_t size);

/*
 * Finds the newest valid certificate with this nickname that has its key: repeated requests and imports leave
 * several (certificates.md, pain point 6). True if there is any certificate of that name; *cert and *key stay
 * NULL if none has a key.
 */
bool nss_find_with_key(const char *nickname, CERTCertificate **cert, SECKEYPrivateKey **key);

/* Converts a certificate. Returns NULL if it is damaged or memory is lacking; see OpenSSL's error queue. */
X509 *nss_to_x509(const CERTCertificate *cert);

/*
 * Exports a private key of the database. It leaves NSS encrypted under a random password that exists only
 * during the call, since NSS gives keys out in no other way. Q_ERR_ACCESS: NSS does not give it (nss_reason);
 * Q_ERR_INVALID: OpenSSL cannot use it.
 */
enum q_err nss_key_export(PK11SlotInfo *slot, SECKEYPrivateKey *key, EVP_PKEY **out);

/*
 * Imports an RSA or EC key. It is passed encrypted under a random password, because NSS accepts no plain keys
 * in FIPS mode. `public_value` is its modulus or its point. On failure, see nss_reason().
 */
bool nss_key_import(PK11SlotInfo *slot, const EVP_PKEY *key, SECItem *nickname, SECItem *public_value);

#endif
