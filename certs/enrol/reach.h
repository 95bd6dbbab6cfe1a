/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens a TCP connection from a node to its arbiter, for enrolment and quorate doctor. It tries each address
 * of the host in turn, and blocks until one answers or all have failed or timed out.
 */
#ifndef QUORATE_CERTS_ENROL_REACH_H
#define QUORATE_CERTS_ENROL_REACH_H

#include <stdbool.h>
#include <stdint.h>

#include "certs/failure.h"

/*
 * Connects to a host, and sets *fd to the non-blocking socket. Returns Q_ERR_NOT_FOUND if the name does not
 * resolve, and Q_ERR_CLOSED if no address accepts the connection.
 */
enum q_err certs_reach(const char *host, uint16_t port, int *fd, struct q_failure *why);

#endif
