/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The location and format of a certificate store. Paths are absolute. By default, NSS databases are where
 * upstream keeps them, and PEM files are in a directory "pem" next to each. Functions only borrow these
 * values.
 */
#ifndef QUORATE_CERTS_PLACE_H
#define QUORATE_CERTS_PLACE_H

#include <limits.h>
#include <stdbool.h>

#include "common/os/arbiter_paths.h"
#include "common/tls/credentials.h"

enum certs_form {
    CERTS_NSS, /* cert9.db and key4.db, nicknames as in certificates.md 2 */
    CERTS_PEM  /* files, see docs/howto/certificates.md */
};

struct certs_place {
    enum certs_form form;
    const char *dir;
};

#define CERTS_ARBITER_NSS arbiter_path(ARBITER_PATH_NSS)
#define CERTS_ARBITER_PEM arbiter_path(ARBITER_PATH_PEM)
#define CERTS_NODE_PARENT Q_CONFDIR "/qdevice/net"
#define CERTS_NODE_NSS CERTS_NODE_PARENT "/nssdb"
#define CERTS_NODE_PEM CERTS_NODE_PARENT "/pem"

/* The CA as certutil exports it, in the arbiter's database directory. */
#define CERTS_EXPORTED_CA "qnetd-cacert.crt"
/* The same for a CA that was given a name, in either form of store. */
#define CERTS_EXPORTED_NAMED_CA(name) "qnetd-cacert-" name ".crt"

/* The list of what an arbiter has revoked, beside its certificates (certs/store/revoked.h). */
#define CERTS_REVOKED "revoked"

/* The serial number counter of upstream's script. We do not use it, but keep it so that the script works. */
#define CERTS_UPSTREAM_COUNT "serial.txt"

/* The files of a PEM store. A certificate and its key share a file, so that they are replaced together. */
#define CERTS_PEM_CA "ca.pem"            /* both sides: one or more CAs to trust */
#define CERTS_PEM_CA_KEY "ca.key"        /* arbiter: the CA that signs, certificate and key */
#define CERTS_PEM_SERVER "server.pem"    /* arbiter: certificate, then intermediates, then key */
#define CERTS_PEM_NODE "node.pem"        /* node: certificate, then intermediates, then key */
#define CERTS_PEM_PENDING_KEY "node.key" /* node: the key of a pending request */

/*
 * certs_path() writes "DIR/NAME" into `path`, and returns `path`. Truncation needs no check, because a
 * truncated path is still too long for any system call.
 */
#define CERTS_PATH_SIZE (PATH_MAX + 1)
const char *certs_path(const char *dir, const char *name, char path[CERTS_PATH_SIZE]);

/* Returns whether the store exists: a database with cert8.db or cert9.db, or PEM files with ca.pem. */
bool certs_place_exists(const struct certs_place *place);

/* Chooses PEM if that was asked for, or if there are PEM files and no database; otherwise the database. */
void certs_place_choose(bool pem, const char *nss_dir, const char *pem_dir, struct certs_place *place);

/*
 * Determines where a daemon loads its credentials from. Files that `pem` names take precedence. Otherwise the
 * source is the database `nss`. But if that is the default database and is missing, the default PEM files are
 * used if they exist. `source` borrows the paths.
 */
void certs_place_source(enum tls_role role, const struct tls_source_nss *nss,
                        const struct tls_source_pem *pem, struct tls_credentials_source *source);

#endif
