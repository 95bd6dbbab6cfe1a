/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs one piece of work on the NSS database of a folder. NSS and SQLite trust their files: they follow
 * links, obey journals, and overflow buffers. So if another user can change the database, root never opens
 * it. A child process does, as that user, and root treats what the child returns as untrusted input.
 */
#ifndef QUORATE_CERTS_NSS_JOB_H
#define QUORATE_CERTS_NSS_JOB_H

#include "certs/store/form.h"
#include "certs/store/nss_db.h"

/* It may run in another process: only *out, *why and the database carry its effects. */
typedef enum q_err nss_job(struct nss_db *db, const void *input, struct store_material *out,
                           struct q_failure *why);

/* Q_ERR_NOT_FOUND if there is no database. The caller frees *out, even after a failure. */
enum q_err nss_job_read(const struct certs_folder *folder, nss_job *job, const void *input,
                        struct store_material *out, struct q_failure *why);

/* Works on a copy, or on a new database if there is none. After Q_OK its files are in ".new". */
enum q_err nss_job_change(const struct certs_folder *folder, nss_job *job, const void *input,
                          struct q_failure *why);

#endif
