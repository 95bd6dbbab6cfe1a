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
 * files, so root must open them with that user's rights. Returns false if there is no such user, or the
 * caller is not root.
 */
bool nss_find_user(const char *dir, struct nss_user *user);

/* Appended to the error message if the database cannot be opened as the user from nss_find_user(). */
#define NSS_USER_HINT " Users other than root can change it, so they must be able to read it too."

/* Returns the reason of the last failure in NSS, in its words; never NULL. */
const char *nss_reason(void);

/*
 * Reads the password from the first line of a file. Returns false, with errno set, if the file cannot be
 * opened. Wipe the password after use.
 */
bool nss_read_password(const char *path, char *password, size_t size);

/*
 * Logs in with a line from nss_read_password(), which it may change. Like certutil, it skips a token name
 * before the password. It also skips a byte order mark.
 */
bool nss_log_in(PK11SlotInfo *slot, char *password);

/*
 * Finds a certificate with this nickname, and its private key. Repeated requests and imports can leave
 * several (certificates.md, pain point 6), so it prefers a valid one, and then the newest. Returns whether
 * any certificate has the nickname. If none of them has a key, *cert and *key are NULL.
 */
bool nss_find_with_key(const char *nickname, CERTCertificate **cert, SECKEYPrivateKey **key);

/* Converts a certificate. Returns NULL if it is damaged or memory is lacking; see OpenSSL's error queue. */
X509 *nss_to_x509(const CERTCertificate *cert);

/*
 * Exports a private key from the database. NSS exports keys only in encrypted form, so a random password is
 * used during the call. Returns Q_ERR_ACCESS if NSS refuses (see nss_reason), and Q_ERR_INVALID if OpenSSL
 * cannot use the key.
 */
enum q_err nss_key_export(PK11SlotInfo *slot, SECKEYPrivateKey *key, EVP_PKEY **out);

/*
 * Imports an RSA or EC key. It is passed encrypted under a random password, because NSS accepts no plain keys
 * in FIPS mode. `public_value` is its modulus or its point. On failure, see nss_reason().
 */
bool nss_key_import(PK11SlotInfo *slot, const EVP_PKEY *key, SECItem *nickname, SECItem *public_value);

#endif
