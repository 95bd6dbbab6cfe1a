/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device's certificates, from an NSS database or PEM files as its settings say.
 */
#ifndef QUORATE_QDEVICE_LINK_CREDENTIALS_H
#define QUORATE_QDEVICE_LINK_CREDENTIALS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/tls/credentials.h"
#include "common/tls/file_watch.h"
#include "qdevice/settings.h"

/* Returns whether this node has any certificates, usable or not. */
bool credentials_exist(const struct qdevice_settings *settings);

/*
 * Loads the certificates, and resets the watch on their files. On failure it returns NULL, and `why` says
 * what is wrong and what to do.
 */
struct tls_credentials *credentials_open(const struct qdevice_settings *settings,
                                         struct tls_file_watch *files, struct q_failure *why);

/* Returns whether the files have changed since they were loaded, and should be loaded again. */
bool credentials_are_old(const struct qdevice_settings *settings, struct tls_file_watch *files);

/* Returns whether some CA is trusted by both. */
bool credentials_share_ca(const struct tls_credentials *one, const struct tls_credentials *other);

#endif
