/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An arbiter's backup. It is one JSON object, and names neither paths nor owners, so it fits any layout. The
 * keys are PEM text even if they came from an NSS database, which the static executable could not open.
 *
 *     {"quorate_backup": 1, "host": "arbiter", "time": 1798761600, "wants_pem": false,
 *      "options": "the text of /etc/default/corosync-qnetd",
 *      "files": {"SECTION": {"NAME": "HEXADECIMAL BYTES", ...}, ...},      (see areas.h)
 *      "keys": {"trusted": "the CAs", "ca_key": "may be empty", "server": "certificates and key"}}
 *
 * A backup has no record of grants or agreements, because an old record could hide a lease that was granted
 * later. A restore leaves the host's own agreements in place, since they say which nodes are stale. To the
 * arbiter it is then a reboot, and an outdated agreement shows in its ID (qnetd/logic/rules/agreement.c).
 */
#ifndef QUORATE_QUORATE_DATA_BACKUP_H
#define QUORATE_QUORATE_DATA_BACKUP_H

#include <jansson.h>

#include "certs/logic/revocations.h"
#include "certs/store/ca.h"
#include "quorate/data/areas.h"
#include "quorate/logic/setup/restore_plan.h"

/* A backup in memory. Zero it before use, and call backup_fini() even after a failure. */
struct backup {
    json_t *json;
    /* Whether the store that backup_take() has read is NSS or PEM. */
    enum certs_form form;
    /* The keys in that store which the backup has no room for, in words. Empty if it has them all. */
    char left_out[CERTS_MORE_SIZE];
    /* The remaining fields are decoded from `json`. */
    char options[RESTORE_OPTIONS_SIZE];
    struct revocations revoked;
    struct certs_identity server;
    EVP_PKEY *ca_key; /* NULL if the CA is external */
};

void backup_fini(struct backup *backup);

/*
 * Reads the files of this host's arbiter into `backup`. Call areas_lock() first. If the keys are missing or
 * damaged, this fails, but the options and files have been read. `nicknames` are as for certs_ca_open_as().
 */
enum q_err backup_take(struct backup *backup, const struct nicknames *nicknames, struct q_failure *why);

/* Reads a file, or standard input for "-", and checks that an arbiter could work with its contents. */
enum q_err backup_load(const char *file, struct backup *backup, struct q_failure *why);

/*
 * Writes the backup to a new file. The file gets its final name only after it has been read back and checked.
 */
enum q_err backup_save(const struct backup *backup, const char *file, struct q_failure *why);

/* Returns a borrowed reference to the JSON object with the files of this area, or NULL if there is none. */
json_t *backup_files(const struct backup *backup, enum area_id id);

/* Appends the bytes of one member of backup_files(). Returns false if it is damaged, or without memory. */
bool backup_decode_file(const json_t *file, struct q_buf *bytes);

/* Adds entries to the backup's list of revocations. Fails if the list gets too long, or without memory. */
enum q_err backup_add_revocations(struct backup *backup, const struct revocations *more,
                                  struct q_failure *why);

/*
 * Fails with Q_ERR_INVALID if the arbiter's options set custom paths, which backup and restore do not cover.
 */
enum q_err backup_check_options(const struct backup *backup, struct q_failure *why);

/*
 * Writes a backup, for `quorate backup`. The file "-" is standard output. If the store has keys that a backup
 * has no room for, this writes the rest, and then fails with Q_ERR_LIMIT.
 */
enum q_err backup_run(const char *file, struct q_failure *why);

#endif
