/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A certificate, its private key and the trusted CAs, as one immutable, reference-counted object with a ready
 * TLS context. They are loaded from PEM files or from an NSS database, which is only read. A server may have
 * several certificates from one database.
 *
 * A failed reload changes nothing, so the caller can keep using the object that it has. Each channel keeps
 * the object with which it was started. Not thread-safe.
 */
#ifndef QUORATE_COMMON_TLS_CREDENTIALS_H
#define QUORATE_COMMON_TLS_CREDENTIALS_H

#include <stdbool.h>
#include <stddef.h>
#include <time.h>

#include "common/base/err.h"
#include "common/base/expiry.h"

enum tls_role {
    TLS_ROLE_SERVER, /* the arbiter: answers handshakes, may ask for a client certificate */
    TLS_ROLE_CLIENT  /* the device: begins handshakes, checks the name in the server's certificate */
};

enum tls_source_kind { TLS_SOURCE_NSS, TLS_SOURCE_PEM };

struct tls_source_nss {
    const char *dir;           /* database directory, cert9.db/key4.db or the older cert8.db/key3.db */
    const char *nickname;      /* the nickname of this host's certificate, such as "QNetd Cert" */
    const char *password_file; /* NULL: the database has an empty password */
};

struct tls_source_pem {
    const char *cert_file; /* own certificate first, then intermediate CAs */
    const char *key_file;  /* unencrypted private key */
    const char *ca_file;   /* one or more trusted CAs */
};

/* Where credentials are loaded from, and how strictly peers are checked. All strings are borrowed. */
struct tls_credentials_source {
    enum tls_source_kind kind;
    union {
        struct tls_source_nss nss;
        struct tls_source_pem pem;
    };
    /*
     * Server with NSS: if there are several of these, they replace nss.nickname, the preferred one first. A
     * certificate is skipped with a warning if it cannot be loaded, or if an earlier one has its kind of key.
     */
    const char *const *nicknames;
    size_t nickname_count;
    /* Accept our own certificate even if it has expired. Daemons do that at startup, but not for a reload. */
    bool allow_expired;
    /* Server: ask for a client certificate and refuse clients that have none or an untrusted one. */
    bool client_cert_required;
    /* Client: the name the server's certificate must carry, such as "Qnetd Server"; sent as SNI too. */
    const char *peer_name;
    /* Client: accept a server certificate that has expired, like the upstream device does. */
    bool accept_expired_peer;
};

/* A certificate's details, for display. */
struct tls_cert_facts {
    char subject[256]; /* "CN=Qnetd Server"; cut off if longer */
    char issuer[256];
    char nickname[128]; /* "" unless it is one of several that the source names */
    time_t not_before;
    time_t not_after;
    unsigned char fingerprint[32]; /* SHA-256 */
};

struct tls_facts {
    /* Where the credentials came from: "NSS database /etc/corosync/qnetd/nssdb, certificate ...". */
    char *source;
    struct tls_cert_facts *offered; /* this host's certificates, at least one, the preferred one first */
    size_t offered_count;
    struct tls_cert_facts own; /* the one of them that expires first */
    struct tls_cert_facts *ca; /* the trusted CAs, at least one */
    size_t ca_count;
    char *warning; /* a warning about unsafe file modes or skipped certificates, or NULL */
};

struct tls_credentials;

/*
 * Loads credentials from `src` into *out, which the caller releases with tls_credentials_unref(). This blocks
 * for some milliseconds. On failure, *out is NULL, and `why` says in full sentences what is wrong and what to
 * do. The errors are:
 *  - Q_ERR_EXPIRED: all our own certificates have expired. With src->allow_expired, *out is set anyway, and
 *    `why` is a warning to log.
 *  - Q_ERR_NOT_FOUND: a file, the database, the nickname or the key is missing.
 *  - Q_ERR_ACCESS: a file may not be read, or the password is wrong.
 *  - Q_ERR_INVALID: the contents are unusable, for example because the key does not match.
 *  - Q_ERR_IO and Q_ERR_NO_MEMORY.
 * With several nicknames, loading fails only if all are skipped, and then with the last one's error.
 */
enum q_err tls_credentials_load(const struct tls_credentials_source *src, enum tls_role role,
                                struct tls_credentials **out, struct q_failure *why);

/* Takes another reference to creds, which is not NULL, and returns creds. */
struct tls_credentials *tls_credentials_ref(struct tls_credentials *creds);

/* Drops one reference, and frees the credentials with the last one. NULL is allowed. */
void tls_credentials_unref(struct tls_credentials *creds);

/* Returns details of the certificates, for status and log. They are valid as long as `creds` is. */
const struct tls_facts *tls_credentials_facts(const struct tls_credentials *creds);

struct tls_cert_label {
    char text[400];
};

/* Returns the subject, and any nickname, since a server's certificates all have the same subject. */
struct tls_cert_label tls_cert_label(const struct tls_cert_facts *facts);

/* Returns whether a certificate of ours, or a CA's, is not valid yet. If so, writes a warning to `text`. */
bool tls_facts_clock_warning(const struct tls_facts *facts, time_t now, char text[EXPIRY_CLOCK_WARNING_SIZE]);

#endif
