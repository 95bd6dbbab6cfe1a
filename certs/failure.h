/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Error messages that are common in certs/ (common/base/err.h). Each names the file or field, the reason, and
 * what to do.
 */
#ifndef QUORATE_CERTS_FAILURE_H
#define QUORATE_CERTS_FAILURE_H

#include <stdbool.h>

#include "common/base/err.h"

/* The process was root and has become another user, so messages must not advise running it as root. */
extern bool certs_dropped_root;

/*
 * Describes a failed system call as "WHAT PATH: REASON.", and adds advice for common values of errno. Returns
 * the code that matches errno: Q_ERR_NOT_FOUND, Q_ERR_ACCESS, Q_ERR_NO_MEMORY, or else Q_ERR_IO.
 */
enum q_err certs_fail_errno(struct q_failure *why, const char *what, const char *path);

/* Describes an OpenSSL error as "WHAT: REASON.", and clears OpenSSL's error queue. Returns Q_ERR_INVALID. */
enum q_err certs_fail_openssl(struct q_failure *why, const char *what);

enum q_err certs_fail_memory(struct q_failure *why);

#endif
