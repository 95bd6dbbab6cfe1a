/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads and writes an NSS database (cert9.db and key4.db) in terms of OpenSSL objects: certificates with
 * nicknames and trust flags, and private keys. This is the only file in certs/ that calls NSS.
 *
 * A process may have one database open at a time. Writes happen in place, so the stores work on a copy in the
 * staging directory (directory.h), and publish it when it is complete.
 */
#ifndef QUORATE_CERTS_NSS_DB_H
#define QUORATE_CERTS_NSS_DB_H

#include <openssl/x509.h>

#include "certs/failure.h"
#include "certs/store/entries.h"

struct nss_db;

/* The files of a database, in the order of publishing. The last file marks the database as existing. */
#define NSS_DB_FILE_COUNT 3
extern const char *const nss_db_files[NSS_DB_FILE_COUNT];

enum nss_db_access {
    NSS_DB_READ,  /* a missing database is Q_ERR_NOT_FOUND */
    NSS_DB_CHANGE /* a missing database is created, with an empty password */
};

/* Opens the database in `dir`. If it has a password, that is the first line of dir/pwdfile.txt. */
enum q_err nss_db_open(const char *dir, enum nss_db_access mode, struct nss_db **out, struct q_failure *why);

/*
 * Closes the database, which flushes all changes to its files. `err` is the caller's result so far, and is
 * returned unchanged, except that Q_OK becomes Q_ERR_IO if NSS cannot shut down.
 */
enum q_err nss_db_close(struct nss_db *db, enum q_err err, struct q_failure *why);

/* ---- reading ------------------------------------------------------------------------------------------- */

/* Finds the private key of this certificate, for the caller to free. Q_ERR_NOT_FOUND if there is none. */
enum q_err nss_db_find_key(struct nss_db *db, const X509 *cert, EVP_PKEY **key, struct q_failure *why);

/*
 * Adds all certificates to `out`, with their keys. `flag` says which count as trusted: 'C' for CAs that may
 * sign servers, or 'T' for CAs that may sign clients.
 */
enum q_err nss_db_list(struct nss_db *db, char flag, struct store_entries *out, struct q_failure *why);

/* ---- writing ------------------------------------------------------------------------------------------- */

/*
 * Stores a certificate. If `nickname` is NULL, it is derived from the subject. Two subjects can never share a
 * nickname, not even for a moment. `trust` is a string such as "CTu,u,u"; see certutil(1).
 *
 * An existing certificate is updated in place, and not removed and added again. That matters because key4.db
 * holds the signatures of the trust flags in cert9.db. A reader that has the new key4.db and the old cert9.db
 * would not trust a certificate that was added again.
 */
enum q_err nss_db_put_cert(struct nss_db *db, X509 *cert, const char *nickname, const char *trust,
                           struct q_failure *why);

/* Stores a private key. Its nickname matters only to nss_db_drop_idle_keys(). */
enum q_err nss_db_put_key(struct nss_db *db, const EVP_PKEY *key, const char *nickname,
                          struct q_failure *why);

/* Changes a certificate's nickname. If `nickname` is NULL, it is derived from the subject. */
enum q_err nss_db_rename_cert(struct nss_db *db, X509 *cert, const char *nickname, struct q_failure *why);

/* Removes a certificate. Its key is only marked for nss_db_drop_idle_keys(). */
enum q_err nss_db_drop_cert(struct nss_db *db, X509 *cert, struct q_failure *why);

/*
 * Removes private keys that belong to no certificate, and sets *count to their number. Such a key may still
 * be precious, so it goes only if nss_db_drop_cert() has marked it, or if it has one of the `nicknames`. That
 * list ends with NULL.
 */
enum q_err nss_db_drop_idle_keys(struct nss_db *db, const char *const *nicknames, unsigned *count,
                                 struct q_failure *why);

#endif
