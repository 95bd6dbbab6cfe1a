/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells an arbiter's data directory (arbiter_paths.h) from any other directory. Names like lib/ and
 * certificates/ are common, so a marker file decides, and only an empty directory gets that file.
 *
 * Both functions do nothing if the arbiter uses the system's directories.
 */
#ifndef QUORATE_COMMON_OS_DATA_DIR_H
#define QUORATE_COMMON_OS_DATA_DIR_H

#include <stdbool.h>

#include "common/base/err.h"

/* Checks that the data directory has the marker. With `may_be_new`, an empty or missing one passes too. */
enum q_err data_dir_check(bool may_be_new, struct q_failure *why);

/* Creates and marks the directory if it is new. Fails if it holds somebody else's files. */
enum q_err data_dir_create(struct q_failure *why);

#endif
