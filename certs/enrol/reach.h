/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A TCP connection from a node to its arbiter, for tools: tries each address of the name, with a timeout.
 * Blocks; used by enrolment and by quorate doctor.
 */
#ifndef QUORATE_CERTS_ENROL_REACH_H
#define QUORATE_CERTS_ENROL_REACH_H

#include <stdbool.h>
#include <stdint.h>

#include "certs/failure.h"

/*
 * Connects to a host, and sets *fd to the non-blocking socket. Q_ERR_NOT_FOUND: the name has no address;
 * Q_ERR_CLOSED: none of them answers.
 */
enum q_err certs_reach(const char *host, uint16_t port, int *fd, struct q_failure *why);

#endif
