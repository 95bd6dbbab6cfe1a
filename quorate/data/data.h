/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An arbiter with all its files in one directory, which `quorate arbiter` runs. common/os/arbiter_paths.h has
 * the layout. All functions block; with anything but Q_OK, `why` says what is wrong.
 */
#ifndef QUORATE_QUORATE_DATA_DATA_H
#define QUORATE_QUORATE_DATA_DATA_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"

/*
 * Makes this the data directory of the process and its children. Call it before any other use of the
 * arbiter's paths. Without `may_be_new`, the directory must already hold an arbiter. Creates nothing.
 */
enum q_err data_select(const char *directory, bool may_be_new, struct q_failure *why);

/*
 * Permanently switches from root to the user who owns the data directory. The arbiter can then read all that
 * is written there, and the owner cannot redirect root's writes with a symbolic link. Does nothing for other
 * users, or without a data directory.
 */
enum q_err data_become_owner(struct q_failure *why);

/* Fails with Q_ERR_BUSY if an arbiter is running on these files. */
enum q_err data_check_stopped(struct q_failure *why);

/*
 * Creates the CA if the directory is new, and replaces this process with the arbiter. Returns only on
 * failure. A `port` of 0 selects the default. `options` are for corosync-qnetd, and end with NULL.
 */
enum q_err data_run_arbiter(uint32_t port, const char *const *options, struct q_failure *why);

#endif
