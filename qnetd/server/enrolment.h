/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hands nodes that want to enrol to the program corosync-qnetd-enrol, starting it if necessary
 * (docs/design/enrolment.md). Such a client begins with TLS instead of a message. The arbiter passes its
 * socket on without reading from it, and never waits for the program. Embedded in the daemon.
 */
#ifndef QUORATE_QNETD_SERVER_ENROLMENT_H
#define QUORATE_QNETD_SERVER_ENROLMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"
#include "qnetd/settings.h"

/* A program that does not come up, or dies, is tried again no sooner than this. */
#define ENROLMENT_RESTART_MS 2000

struct enrolment {
    const struct settings *settings;
    int channel; /* the socket to the enrolment program, or -1 */
    uint64_t started_ms;
};

/* Initialises the struct. Also ignores SIGCHLD, so that the kernel reaps child processes. */
void enrolment_init(struct enrolment *enrolment, const struct settings *settings);

/* Tells the enrolment program to take no more connections, and to exit. The next enrolment restarts it. */
void enrolment_end(struct enrolment *enrolment);

/* Returns whether clients may enrol here. */
bool enrolment_offered(const struct enrolment *enrolment);

/* Peeks at the socket, and returns whether its first byte begins a TLS handshake. */
bool enrolment_is_wanted(int fd);

/*
 * Passes the connection on; the caller closes its own descriptor in any case. Q_ERR_AGAIN: the program is
 * busy, or was started too recently to be started again. Q_ERR_IO: it cannot be started.
 */
enum q_err enrolment_pass_on(struct enrolment *enrolment, int fd, const char *peer, uint32_t origin);

#endif
