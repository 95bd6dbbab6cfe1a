/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The way of a node that wants to enrol (docs/design/enrolment.md) past the arbiter: a client that begins
 * with TLS instead of a message is passed on, socket and all, to the program corosync-qnetd-enrol, which is
 * started when there is need of it. The arbiter reads none of that client's bytes and waits for nothing.
 * Embedded in main's daemon.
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
    int channel; /* to the program; -1: it does not run */
    uint64_t started_ms;
    bool failed; /* to start: logged once until it succeeds */
};

/* From then on the kernel collects children that have ended. */
void enrolment_init(struct enrolment *enrolment, const struct settings *settings);

/* The program takes no more connections, and ends. The next one, if there is one, has the settings of that
 * time. */
void enrolment_end(struct enrolment *enrolment);

/* Whether clients may enrol here. */
bool enrolment_offered(const struct enrolment *enrolment);

/* Whether the first byte that lies in the socket is one of TLS. False too if there is none. */
bool enrolment_is_wanted(int fd);

/*
 * Passes the connection on; the caller closes its own descriptor in any case. Q_ERR_AGAIN: the program is
 * busy, or was started too recently to be started again. Q_ERR_IO: it cannot be started.
 */
enum q_err enrolment_pass_on(struct enrolment *enrolment, int fd, const char *peer, uint32_t origin);

#endif
