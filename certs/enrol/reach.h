/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens a TCP connection from a node to its arbiter, for enrolment and quorate doctor. As in the device, the
 * attempts at the host's addresses overlap (RFC 8305, section 5). Blocks until one has succeeded, or all have
 * failed or timed out.
 */
#ifndef QUORATE_CERTS_ENROL_REACH_H
#define QUORATE_CERTS_ENROL_REACH_H

#include <stdbool.h>
#include <stdint.h>

#include "certs/failure.h"

/*
 * Connects to a host, and sets *fd to the non-blocking socket. Returns Q_ERR_NOT_FOUND if the name does not
 * resolve, and Q_ERR_CLOSED, with errno set, if no address accepts the connection.
 */
enum q_err certs_reach(const char *host, uint16_t port, int *fd, struct q_failure *why);

/*
 * Fails with Q_ERR_INVALID if a host that the user has typed is a URL, is in brackets, or has a port or an
 * invisible character.
 */
enum q_err certs_check_host(const char *host, struct q_failure *why);

#endif
