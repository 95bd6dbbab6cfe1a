/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the cluster's key from its file, for the transport, at start and at reloads. The caller must wipe the
 * bytes.
 */
#ifndef QUORATE_CORE_TRANSPORT_KEY_FILE_H
#define QUORATE_CORE_TRANSPORT_KEY_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "core/config/core_config.h"

/*
 * Reads up to CORE_KEY_SIZE_MAX bytes. Fails with Q_ERR_IO, or with Q_ERR_INVALID if the file has fewer than
 * CORE_KEY_SIZE_MIN. The message in `why` names the file.
 */
enum q_err key_file_read(const char *path, uint8_t key[CORE_KEY_SIZE_MAX], size_t *size,
                         struct q_failure *why);

#endif
