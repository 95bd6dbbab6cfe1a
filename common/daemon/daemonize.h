/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Forks a daemon into the background. The parent exits only when the child has finished starting, or with the
 * child's exit status if that fails. main() calls this once.
 */
#ifndef QUORATE_COMMON_DAEMON_DAEMONIZE_H
#define QUORATE_COMMON_DAEMON_DAEMONIZE_H

#include "common/base/err.h"

/*
 * Forks. In the child returns with Q_OK, in a session of its own, standard descriptors untouched; the caller
 * goes on starting up. The parent does not return: it exits with 0 after daemonize_completed, with the exit
 * status of the child if that ends before. Q_ERR_IO (with errno) if there was no child.
 */
enum q_err daemonize_begin(void);

/*
 * Lets the parent exit and redirects descriptors 0, 1 and 2 to the null device. Does nothing without
 * daemonize_begin.
 */
void daemonize_completed(void);

#endif
