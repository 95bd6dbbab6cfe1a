/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's certificate store: its CA, its server certificate, and a copy of every certificate that it
 * has issued. The store is an NSS database or PEM files, with the same operations.
 *
 * Changes are made under a lock, and each file is replaced atomically (directory.h). The file that marks a
 * store as existing is written last.
 *
 * With CERTS_READ, nothing is locked or written, and read permission is enough. That is how the enrolment
 * program issues certificates; the next command that root runs adds them to the record.
 *
 * NSS is used only while a store is read or saved. An open store consists of OpenSSL objects in
 * memory, and the descriptor that holds the lock.
 */
#ifndef QUORATE_CERTS_STORE_CA_H
#define QUORATE_CERTS_STORE_CA_H

#include <stdbool.h>

#include <openssl/x509.h>

#include "certs/failure.h"
#include "certs/logic/nicknames.h"
#include "certs/store/directory.h"
#include "certs/store/place.h"
#include "certs/x509/identity.h"
#include "certs/x509/issue.h"

struct certs_ca;

/* Settings for the arbiter's new certificates. */
struct certs_ca_params {
    /* The server's alternative names, as in struct certs_order. NULL keeps the present names. */
    const char *const *alternatives;
    int64_t lifetime_s;  /* 0: the default */
    struct key_kind key; /* unspecified: like the key that is replaced, or else the default */
    /* For certs_ca_create() and certs_ca_add(): the names of the CA and the server certificate, or NULL. */
    const char *ca_name, *nickname;
};

/*
 * Creates the store, with keys and certificates for the CA and the server, and exports the CA. Fails with
 * Q_ERR_BUSY if a complete store exists. If an interrupted run, of our tool or upstream's, has left an
 * incomplete store, this completes it. It never removes a CA or a key, and fails with Q_ERR_UNTRUSTED if the
 * store's CA only lacks its trust.
 */
enum q_err certs_ca_create(const struct certs_place *place, const struct certs_ca_params *params,
                           struct q_failure *why);

/*
 * Adds another CA and server certificate to an NSS database. Fails with Q_ERR_BUSY if a name is in use, or
 * during a rollover.
 */
enum q_err certs_ca_add(const struct certs_place *place, const struct certs_ca_params *params,
                        struct q_failure *why);

/*
 * Installs a server certificate from an external CA, with its key, intermediates and trusted CAs (all
 * borrowed). Creates the store if necessary. Fails with Q_ERR_BUSY if the store has its own CA, and with
 * Q_ERR_INVALID if devices would reject the certificate; `why` then names the field.
 */
enum q_err certs_ca_import(const struct certs_place *place, const struct certs_identity *server,
                           struct q_failure *why);

/*
 * Creates a store from the keys and certificates of a backup, which are borrowed. No store may exist at
 * `place` yet. `ca_key` may be NULL. The server certificate gets the first of the `nicknames`.
 */
enum q_err certs_ca_restore(const struct certs_place *place, const struct nicknames *nicknames,
                            const struct certs_identity *server, EVP_PKEY *ca_key, struct q_failure *why);

/*
 * Copies a whole store from NSS to PEM, or back. The target must not exist yet (certs_place_exists). Fails if
 * the target cannot hold all of it.
 */
enum q_err certs_ca_convert(const struct certs_place *source, const struct certs_place *target,
                            struct q_failure *why);

/*
 * Opens the arbiter's store, which borrows place->dir until it is closed. Returns Q_ERR_NOT_FOUND if there is
 * no store, or if it has no CA, and Q_ERR_UNTRUSTED if it trusts none of its CAs. In the arbiter's usual
 * database, it finds the server certificate by the arbiter's setting cert_nickname.
 */
enum q_err certs_ca_open(const struct certs_place *place, enum certs_access access, struct certs_ca **out,
                         struct q_failure *why);

/* Opens the store like certs_ca_open(), but goes by these nicknames, unless they are NULL. */
enum q_err certs_ca_open_as(const struct certs_place *place, const struct nicknames *nicknames,
                            enum certs_access access, struct certs_ca **out, struct q_failure *why);

/*
 * Makes the CA of this name the one that signs, until the store is closed. NULL stands for upstream's
 * default, if the store has that. Q_ERR_NOT_FOUND: no such CA has its key here. Q_ERR_UNTRUSTED: the arbiter
 * would reject what it signs.
 */
enum q_err certs_ca_choose(struct certs_ca *ca, const char *name, struct q_failure *why);

/* Fails with Q_ERR_UNTRUSTED if the CA of the arbiter's certificate has its key here, but is not trusted. */
enum q_err certs_ca_check_trust(const struct certs_ca *ca, struct q_failure *why);

/* Fails with Q_ERR_NOT_FOUND, and advice, if the store has no certificate with the arbiter's nickname. */
enum q_err certs_ca_check_own(const struct certs_ca *ca, struct q_failure *why);

/* Returns the server certificates with other nicknames, one for each index from 0 on, and then NULL. */
X509 *certs_ca_other_server(const struct certs_ca *ca, size_t index);

/*
 * Returns whether the store has keys that are neither the arbiter's nor the signing CA's, and lists them in
 * words. The key of a former CA does not count, because nothing needs it.
 */
#define CERTS_MORE_SIZE 512
bool certs_ca_has_more(const struct certs_ca *ca, char text[CERTS_MORE_SIZE]);

/* Drops the lock and all keys. NULL is allowed. */
void certs_ca_close(struct certs_ca *ca);

/* Returns whether the store has the private key of its CA. */
bool certs_ca_can_sign(const struct certs_ca *ca);

/* Returns the private key of the CA that signs, for a backup, or NULL. It lives until the store is closed. */
const EVP_PKEY *certs_ca_key(const struct certs_ca *ca);

/* Returns the certificate of the signing CA. It is valid until the store is closed. */
X509 *certs_ca_certificate(const struct certs_ca *ca);

/* Returns the arbiter's certificate (may be NULL), key and trusted CAs. Valid until the store is closed. */
const struct certs_identity *certs_ca_identity(const struct certs_ca *ca);

/* Returns whether one of the arbiter's trusted CAs has signed `cert`. */
bool certs_ca_trusts(const struct certs_ca *ca, X509 *cert);

/*
 * Gets the timestamp for a new certificate or code. It is later than every revocation, so that none covers
 * it. The caller must hold a lock that prevents new revocations.
 */
enum q_err certs_ca_now_ms(const struct certs_ca *ca, int64_t *now_ms, struct q_failure *why);

/*
 * Signs a certificate for a cluster, or for one of its nodes. The caller frees *out. Of the order, it uses
 * common_name (the cluster's name), node_name, cluster, former, public_key and lifetime_s.
 *
 * If the store was opened with CERTS_CHANGE, a copy is saved as issued/SERIAL.crt. With CERTS_READ nothing is
 * written, so a process that may write must call certs_ca_record() later.
 *
 * Returns Q_ERR_INVALID if the name, key or lifetime is not allowed, and Q_ERR_EXPIRED if the CA has expired.
 */
enum q_err certs_ca_issue(struct certs_ca *ca, const struct certs_order *client, X509 **out,
                          struct q_failure *why);

/*
 * Fails with Q_ERR_INVALID if a certificate was issued for a name that differs from cluster_name only in
 * case, or if the signing CA has that name. certs_ca_issue() makes the same check.
 */
enum q_err certs_ca_check_case(const struct certs_ca *ca, const char *cluster_name, struct q_failure *why);

/* Copies an issued certificate to issued/SERIAL.crt (DER), unless it is there. Needs CERTS_CHANGE. */
enum q_err certs_ca_record(struct certs_ca *ca, X509 *cert, struct q_failure *why);
bool certs_ca_has_record(const struct certs_ca *ca, const X509 *cert);
bool certs_ca_has_number(const struct certs_ca *ca, const ASN1_INTEGER *serial);

/* Writes a file of that name into the store, readable for the daemon. Needs CERTS_CHANGE. */
enum q_err certs_ca_write(struct certs_ca *ca, const char *name, const void *bytes, size_t size,
                          struct q_failure *why);

/*
 * Writes `cert` to cluster-NAME.crt in DER (in a PEM store: cluster-NAME.pem), the file that upstream's
 * procedure copies to the nodes. `path` receives the absolute path. If the file exists, its certificate is
 * first recorded in issued/. Needs CERTS_CHANGE.
 */
enum q_err certs_ca_export(struct certs_ca *ca, const char *cluster_name, X509 *cert,
                           char path[CERTS_PATH_SIZE], struct q_failure *why);

/*
 * Lists the issued certificates, oldest first. They come from issued/, and from the files cluster-NAME.crt,
 * which are all that upstream's script keeps. The caller frees the list. Unreadable files are skipped, and
 * counted in *unreadable unless that is NULL.
 */
enum q_err certs_ca_issued(const struct certs_ca *ca, STACK_OF(X509) * *out, size_t *unreadable,
                           struct q_failure *why);

/*
 * Lists like certs_ca_issued, but is fast because it decodes little more than the certificates for this name,
 * in any case, and those whose identity begins with `identity`. That may be NULL. The list may have a few
 * other certificates, so the caller still has to compare the names.
 */
enum q_err certs_ca_issued_to(const struct certs_ca *ca, const char *cluster_name, const char *identity,
                              STACK_OF(X509) * *out, struct q_failure *why);

#endif
