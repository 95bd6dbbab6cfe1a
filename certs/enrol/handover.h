/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Passes a client's connection from the arbiter to the enrolment program, as one datagram with the descriptor
 * (SCM_RIGHTS) and the peer's address. Neither side blocks.
 */
#ifndef QUORATE_CERTS_ENROL_HANDOVER_H
#define QUORATE_CERTS_ENROL_HANDOVER_H

#include <stdint.h>

#include "common/base/err.h"

struct handover {
    char peer[64];   /* address and port, as a C string */
    uint32_t origin; /* a hash of the IPv4 address, or of the IPv6 /64 prefix */
};

/*
 * Sends a copy of `fd` to the enrolment program; the caller must still close `fd`. Q_ERR_AGAIN: the program
 * is busy. Q_ERR_CLOSED: the program has exited.
 */
enum q_err handover_send(int channel, const struct handover *handover, int fd);

/*
 * Receives the next connection. Q_ERR_AGAIN: none is waiting. Q_ERR_CLOSED: the arbiter closed the channel.
 */
enum q_err handover_receive(int channel, struct handover *handover, int *fd);

#endif
