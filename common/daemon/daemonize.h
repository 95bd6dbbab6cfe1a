/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Forks a daemon into the background. The parent exits only when the child has finished starting, or with the
 * child's exit status if that fails. main() calls this once.
 */
#ifndef QUORATE_COMMON_DAEMON_DAEMONIZE_H
#define QUORATE_COMMON_DAEMON_DAEMONIZE_H

#include "common/base/err.h"

/*
 * Forks. The child returns Q_OK in a new session, with its standard descriptors untouched, and goes on
 * starting up. The parent never returns: it exits with 0 once the child calls daemonize_completed(), or with
 * a failure status if the child exits first. Returns Q_ERR_IO, with errno, if the fork fails.
 */
enum q_err daemonize_begin(void);

/*
 * Lets the parent exit and redirects descriptors 0, 1 and 2 to the null device. Does nothing unless
 * daemonize_begin() was called.
 */
void daemonize_completed(void);

#endif
