/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hands nodes that want to enrol to the program corosync-qnetd-enrol, starting it if necessary
 * (docs/design/enrolment.md). Such a client begins with TLS instead of a message. The arbiter passes its
 * socket on without reading from it, and never waits for the program. The state is a field of struct daemon
 * in main.c.
 */
#ifndef QUORATE_QNETD_SERVER_ENROLMENT_H
#define QUORATE_QNETD_SERVER_ENROLMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"
#include "qnetd/settings.h"

/* The shortest time between two starts of the enrolment program, in case it fails to start or dies. */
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
 * Passes the connection to the enrolment program. The caller closes its own descriptor in any case. Returns
 * Q_ERR_AGAIN if the program is busy, or if it is too soon to restart it. Returns Q_ERR_IO if the program
 * cannot be started.
 */
enum q_err enrolment_pass_on(struct enrolment *enrolment, int fd, const char *peer, uint32_t origin);

#endif
